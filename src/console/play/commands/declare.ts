/** Turns a field's value into a variable, whose default it becomes. */
import { type JSONPath, visit } from "jsonc-parser";
import { type Composition, type Values, asText, isTemplate, parse, steps, valueAt } from "../document/composition";
import { type Field, amountOf, isExpression } from "../document/fields";
import { AXES } from "../document/geometry";
import { withValue } from "../document/json";
import { wordsOf } from "../document/labels";
import { DEFAULT_FONT_SIZE, quantity, toPixels } from "../document/lengths";
import { type Placement, SIZE } from "../document/placement";
import type { Edit } from "./command";

/** The fields of an element that take a `text` variable. */
const TEXT_FIELDS = ["text", "script", "font_family", "name", "qr"];
const KEYWORDS = "loop true false none True False None and or not in is if else".split(" ");
const NAME = /^[\p{L}_][\p{L}\p{M}\p{N}_]*$/u;
const TYPED = /(?<!\\)\{\{\s*(\p{L}[\p{L}\p{M}\p{N}_ ]*?)\s*\}\}/gu;
const FILE_NAME = /\.[a-z][a-z\d]{1,3}$/i;
const MAX_NAME_BYTES = 64;
/** The space around a fitted text: in lines, and in canvas widths. */
const FIT_SLACK = 0.1;
const FIT_MARGIN = 0.08;

export interface Declaration {
  field: string;
  variable: Values;
  /** Follows the placeholder, as in `{{size}}vmin`. */
  unit?: string;
}

/** Nothing if no type of variable can stand for the value. */
export function declarationOf(composition: Composition, field: Field, value: unknown): Declaration | undefined {
  const { name, kind, options, range } = field;
  if (!asText(value) || isExpression(composition, value)) return undefined;
  const declare = (fields?: Values): Declaration => ({
    field: name,
    variable: { type: kind, default: value, ...fields },
  });
  switch (kind) {
    case "number": {
      const number = amountOf(value);
      const limits = number?.unit ? {} : { min: range?.minimum, max: range?.maximum };
      return number && { ...declare({ default: number.amount, ...limits }), unit: number.unit };
    }
    case "text": {
      const literal = isTemplate(composition) ? asText(value).replaceAll("\\{{", "{{") : value;
      return TEXT_FIELDS.includes(name) || field.isParameter ? declare({ default: literal }) : undefined;
    }
    case "color":
      return CSS.supports("color", asText(value)) ? declare() : undefined;
    case "enum":
      // The value may be an alias, such as `space-between`.
      return declare({ options: [...new Set([...options, value])] });
    case "boolean":
    case "url":
      return declare();
    case "group":
      return undefined;
  }
}

/** "Product name" is `product_name`. A valid name stays as it is. */
export function nameOf(words: string): string {
  const name = words.trim();
  if (NAME.test(name) && !/^\p{Lu}\p{Ll}*$/u.test(name)) return name;
  const parts =
    name
      .toLowerCase()
      .replace(/['’]/g, "")
      .match(/[\p{L}\p{M}\p{N}]+/gu) ?? [];
  return parts.join("_").replace(/^(?=\p{N})/u, "_");
}

/** The variables that could fill the field. */
export function suitableNames({ variables }: Composition, { field, variable }: Declaration): string[] {
  const types = field === "text" ? ["text", "number", "date"] : [variable.type];
  const allowed = [variable.options].flat();
  return Object.entries(variables ?? {})
    .filter(
      ([, one]) =>
        types.includes(one?.type) && (one.type !== "enum" || one.options?.every((option) => allowed.includes(option))),
    )
    .map(([name]) => name);
}

export function withPlaceholder(text: string, path: string, name: string, { field, unit }: Declaration): string {
  const bound = withValue(text, [...steps(path), field], `{{${name}}}${unit ?? ""}`);
  const label = [...steps(path), "name"];
  // An added file gives its name to the element, which now shows any file.
  const isStale = field === "source_url" && FILE_NAME.test(asText(valueAt(parse(text), label)));
  return isStale ? withValue(bound, label, wordsOf(name)) : bound;
}

/** The fields that keep any value of a text within the lines that it has now, and on the canvas. */
export function fitFields({ box, element, layout, outline }: Placement): Values {
  if (element.text_fit || element.marquee) return {};
  if (box.in_flow) return { text_fit: "shrink", max_width: element.max_width ?? "100%" };
  const pixels = (value: unknown): number => toPixels(value, 0, layout) ?? 0;
  const font = pixels(element.font_size) || pixels(box.span?.copy?.font_size) || DEFAULT_FONT_SIZE;
  const line = font * (Number(element.leading) || 1.2);
  const frame = 2 * (pixels(element.background && element.y_padding) + font * (Number(element.stroke_width) || 0));
  const lines = Math.max(1, Math.round((Math.hypot(...outline.sides[1]) - frame) / line));
  const height = Math.ceil((1000 * ((lines + FIT_SLACK) * line + frame)) / Math.min(layout.width, layout.height)) / 10;
  const fields: Values = {
    text_fit: "shrink",
    height: (element.height ?? "auto") === "auto" ? `${height}vmin` : element.height,
  };
  if (element.width || element.x_anchor !== undefined || (element.text_align && !element.max_width)) return fields;
  const [centre] = outline.centre;
  const room = Math.max(
    2 * Math.min(centre, layout.width - centre) - FIT_MARGIN * layout.width,
    Math.hypot(...outline.sides[0]) + font / 2,
  );
  const limit = toPixels(element.max_width, box.container[0] ?? 0, layout) ?? Infinity;
  return room < limit ? { ...fields, max_width: `${Math.ceil((100 * room) / layout.width)}vw` } : fields;
}

/** The fields that keep any picture, whole, within the box that this one has. */
export function pictureFields({ element, layout, stated, size, animated }: Placement): Values {
  const open = AXES.filter((axis) => stated[axis] === "auto");
  if (!open.length || SIZE.some((side) => animated.includes(side))) return {};
  const sides = open.map((axis): [string, unknown] => {
    // In the other side's measure, the box keeps its proportions on another canvas.
    const other = quantity(stated[axis ? 0 : 1])?.unit ?? "vmin";
    const relative = axis ? "vw" : "vh";
    const unit = other === "%" ? relative : other || "px";
    const amount = Number((size[axis] / (toPixels(`1${unit}`, 0, layout) ?? 1)).toFixed(2));
    return [SIZE[axis], unit === "px" ? amount : `${amount}${unit}`];
  });
  return { ...Object.fromEntries(sides), fit: element.fit ?? "contain" };
}

/** The names of variables and parameters, of `let` and `repeat` at any depth, and of the expression language. */
export function takenNames(text: string): Set<string> {
  const names = new Set([...KEYWORDS, ...Object.keys(parse(text).variables ?? {})]);
  visit(text, {
    onObjectProperty(name, _offset, _length, _line, _column, path) {
      const owner = path();
      if (owner.at(-1) === "let" || (owner[0] === "define" && owner.slice(2).join() === "variables")) names.add(name);
    },
    onLiteralValue(value, _offset, _length, _line, _column, path) {
      if (path().slice(-2).join(".") === "repeat.as") names.add(asText(value));
    },
  });
  return names;
}

/** The first variable or definition makes a template, in which literal braces need a backslash. */
export function asTemplate(text: string): string {
  if (isTemplate(parse(text))) return text;
  const strings = new Map<JSONPath, string>();
  visit(text, {
    onLiteralValue(value, _offset, _length, _line, _column, path) {
      if (asText(value).includes("{{")) strings.set(path(), asText(value));
    },
  });
  return [...strings].reduce((text, [path, value]) => withValue(text, path, value.replaceAll("{{", "\\{{")), text);
}

/** Throws if a name is invalid or taken. */
export function expectFree(original: string, name: string, taken = takenNames(original)): void {
  if (!NAME.test(name) || new Blob([name]).size > MAX_NAME_BYTES)
    throw new Error(
      `A name has up to ${MAX_NAME_BYTES} letters, digits and underscores, and does not start with a digit.`,
    );
  if (taken.has(name) || KEYWORDS.includes(name))
    throw new Error(`The name “${name}” is taken by a variable or a keyword. Choose another.`);
}

/** `path` is that of the object that has the field. */
export function declared(original: string, path: string, name: string, declaration: Declaration): Edit {
  expectFree(original, name);
  let text = asTemplate(original);
  text = withPlaceholder(text, path, name, declaration);
  return { text: withValue(text, ["variables", name], declaration.variable), selected: path };
}

/** Declares the placeholders that were typed into a text, such as `Hello {{First name}}`. */
export function withTypedVariables(original: string, location: JSONPath): { text: string; names: string[] } {
  const taken = takenNames(original);
  const examples = new Map<string, string>();
  const written = asText(valueAt(parse(original), location)).replace(TYPED, (placeholder, words: string) => {
    const parts = words.split(" ");
    const isFormula = parts.length > 1 ? parts.some((part) => KEYWORDS.includes(part)) : taken.has(words);
    if (isFormula) return placeholder;
    if (!taken.has(nameOf(words))) examples.set(nameOf(words), wordsOf(words));
    return `{{${nameOf(words)}}}`;
  });
  if (!examples.size) return { text: original, names: [] };
  let text = withValue(asTemplate(original), location, written);
  for (const [name, example] of examples) text = withValue(text, ["variables", name], { type: "text", example });
  return { text, names: [...examples.keys()] };
}
