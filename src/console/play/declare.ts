/** Turns a field's value into a variable, whose default it becomes. */
import { type JSONPath, visit } from "jsonc-parser";
import { type Composition, type Values, asText, parse, steps } from "./composition";
import type { Edit } from "./edits";
import { type Field, amountOf, isExpression } from "./fields";
import { withValue } from "./json";

/** The fields of an element that take a `text` variable. */
const TEXT_FIELDS = ["text", "script", "font_family", "name", "qr"];
const KEYWORDS = "loop true false none True False None and or not in is if else".split(" ");
const NAME = /^[\p{L}_][\p{L}\p{M}\p{N}_]*$/u;
const MAX_NAME_BYTES = 64;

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
      const literal = composition.variables ? asText(value).replaceAll("\\{{", "{{") : value;
      return TEXT_FIELDS.includes(name) ? declare({ default: literal }) : undefined;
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

/** The names of variables, of `let` and `repeat` at any depth, and of the expression language. */
export function takenNames(text: string): Set<string> {
  const names = new Set([...KEYWORDS, ...Object.keys(parse(text).variables ?? {})]);
  visit(text, {
    onObjectProperty(name, _offset, _length, _line, _column, path) {
      if (path().at(-1) === "let") names.add(name);
    },
    onLiteralValue(value, _offset, _length, _line, _column, path) {
      if (path().slice(-2).join(".") === "repeat.as") names.add(asText(value));
    },
  });
  return names;
}

/** The first variable makes a template, in which literal braces need a backslash. */
function withBracesEscaped(text: string): string {
  const strings = new Map<JSONPath, string>();
  visit(text, {
    onLiteralValue(value, _offset, _length, _line, _column, path) {
      if (asText(value).includes("{{")) strings.set(path(), asText(value));
    },
  });
  return [...strings].reduce((text, [path, value]) => withValue(text, path, value.replaceAll("{{", "\\{{")), text);
}

/** `path` is that of the object that has the field. Throws if the name is invalid or taken. */
export function declared(original: string, path: string, name: string, { field, variable, unit }: Declaration): Edit {
  if (!NAME.test(name) || new Blob([name]).size > MAX_NAME_BYTES)
    throw new Error(
      `A name has up to ${MAX_NAME_BYTES} letters, digits and underscores, and does not start with a digit.`,
    );
  if (takenNames(original).has(name)) throw new Error(`The name “${name}” is taken. Choose another.`);
  let text = parse(original).variables ? original : withBracesEscaped(original);
  text = withValue(text, [...steps(path), field], `{{${name}}}${unit ?? ""}`);
  return { text: withValue(text, ["variables", name], variable), selected: path };
}
