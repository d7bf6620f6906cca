/** Where the change of an effective field is written: in the item, in one of its variants, or in a parameter's value. */
import type { JSONPath } from "jsonc-parser";
import { namesIn } from "./bindings";
import {
  type Composition,
  type Values,
  asText,
  inline,
  isObject,
  parse,
  pathOf,
  steps,
  valueAt,
  variableIn,
} from "./composition";
import { changedLiteral } from "./formulas";
import { nodeAt, withItem, withValue, without } from "./json";
import { wordsOf } from "./labels";
import { type Kept, UNMERGED, applying, definitionsOf, layersOf, mergedFields, variantsIn } from "./layers";
import { type Shapes, conditionOf, dependenceOf, splitCondition, within } from "./shapes";

/** These say what an element is and when it plays, which is the same in every shape. */
const CONTENT =
  `type name morph_name text spans words speech script source_url redact captions_url time duration in_point
  out_point speed`.split(/\s+/);
/** If a definition takes one of these from a parameter, an edit changes that parameter's value. */
const PASSED = ["text", "source_url"];

/** The shapes that an edit covers. "automatic" follows the field: its last kept variant, or else the item. */
export type Reach = "automatic" | "shape" | "all";

export interface Rules {
  shapes?: Shapes;
  reach: Reach;
  /** Whether a removal only drops the item's own value, so that the one beneath applies again. */
  reverts?: boolean;
}

/** An item of a composition. */
export interface Owner {
  location: JSONPath;
  /** The conditions of its own kept variants. */
  kept: string[];
}

export function canVaryByShape(name: string): boolean {
  return !CONTENT.includes(name) && !UNMERGED.includes(name);
}

/** The index of the item's last kept variant that sets a field, or -1. */
function setterOf(item: Values, kept: string[], name: string): number {
  return variantsIn(item).findLastIndex((one) => Object.hasOwn(one, name) && kept.includes(conditionOf(one)));
}

function itemAt(composition: Composition, location: JSONPath): Values {
  const item = valueAt(composition, location);
  return isObject(item) ? item : {};
}

/** Removes a field of a variant, and the variant if that was its last. */
function withoutInVariant(original: string, location: JSONPath, index: number, name: string): string {
  const list = [...location, "variants"];
  const text = without(original, [...list, index, name]);
  const variants = variantsIn(itemAt(parse(text), location));
  if (!Object.keys(variants[index] ?? {}).every((key) => UNMERGED.includes(key))) return text;
  return without(text, variants.length > 1 ? [...list, index] : list);
}

/** Finds or adds the variant in which a field changes for the current shape alone. */
function withShapeVariant(
  text: string,
  { location, kept }: Owner,
  name: string,
  shapes: Shapes,
): { text: string; index: number } {
  const composition = parse(text);
  const item = itemAt(composition, location);
  const variants = variantsIn(item);
  const setter = setterOf(item, kept, name);
  const readsData = (variant?: Values): boolean =>
    dependenceOf(composition, shapes, pathOf(location), `{{ ${conditionOf(variant)} }}`).onData;
  if (splitCondition(shapes, conditionOf(variants[setter])).shape) return { text, index: setter };
  // The variants for other data, such as a longer name, keep their effect in this shape too.
  const condition = within(shapes.current, readsData(variants[setter]) ? conditionOf(variants[setter]) : "");
  const next = variants.findIndex((one, index) => index > setter && Object.hasOwn(one, name) && readsData(one));
  const end = next < 0 ? variants.length : next;
  const index = variants.findIndex((one, index) => index > setter && index < end && conditionOf(one) === condition);
  if (index >= 0) return { text, index };
  return { text: withItem(text, [...location, "variants"], end, inline({ if: condition })), index: end };
}

function withoutShapeVariants(original: string, location: JSONPath, name: string, shapes?: Shapes): string {
  const composition = parse(original);
  return variantsIn(itemAt(composition, location)).reduceRight((text, variant, index) => {
    const { onShape } = dependenceOf(composition, shapes, pathOf(location), `{{ ${conditionOf(variant)} }}`);
    return onShape && Object.hasOwn(variant, name) ? withoutInVariant(text, location, index, name) : text;
  }, original);
}

/** The placeholders of an inherited value that mean nothing, or something else, outside its definition. */
function localFormulasOf(composition: Composition, item: Values, inherited: unknown): string[] {
  const locals = [...definitionsOf(composition, item).values()]
    .flatMap((definition) => [definition.variables, definition.let].filter(isObject).flatMap(Object.keys))
    .filter((name) => variableIn(valueAt(item, ["values", name])) !== name);
  const formulas = JSON.stringify(inherited ?? null).match(/\{\{.*?\}\}/gs) ?? [];
  return formulas.filter((formula) => namesIn({}, "", formula).some((name) => locals.includes(name)));
}

/** An edit may have changed one literal of a formula. That literal stands alone where the formula cannot stay. */
function writable(composition: Composition, owner: Owner, { name, from, to }: FieldChange, rules: Rules): unknown {
  const item = itemAt(composition, owner.location);
  const isInherited = !Object.hasOwn(item, name) && setterOf(item, owner.kept, name) < 0;
  const locals = isInherited ? localFormulasOf(composition, item, from) : [];
  const { onShape, onData } = dependenceOf(composition, rules.shapes, pathOf(owner.location), asText(from));
  const isSettled = rules.reach === "all" ? onShape : rules.reach === "shape" && !onData;
  const value = locals.length || isSettled ? (changedLiteral(from, to) ?? to) : to;
  if (!locals.some((formula) => JSON.stringify(value ?? null).includes(formula))) return value;
  throw new Error(
    `Not applied: ${wordsOf(name)} is computed in the component “${asText(item.use)}”. Change it under “Edit all uses”.`,
  );
}

/** The parameter that alone fills a field of the item's definition. */
function parameterOf(composition: Composition, item: Values, name: string): string | undefined {
  const [definition] = definitionsOf(composition, item).values();
  const parameter = variableIn(definition?.[name]);
  const isOverridden = [item, ...variantsIn(item), ...variantsIn(definition)].some((one) => Object.hasOwn(one, name));
  return PASSED.includes(name) && !isOverridden && valueAt(definition, ["variables", parameter])
    ? parameter
    : undefined;
}

/** `undefined` stands for an absent field. */
export interface FieldChange {
  name: string;
  from: unknown;
  to: unknown;
}

/** A position means the same in all shapes only if they have the same anchor. */
function withAnchorShared(text: string, owner: Owner, name: string, rules: Rules): string {
  const item = itemAt(parse(text), owner.location);
  const variants = variantsIn(item);
  if (!variants.some((variant) => Object.hasOwn(variant, name))) return text;
  const value = variants[setterOf(item, owner.kept, name)]?.[name];
  return value === undefined
    ? withoutShapeVariants(text, owner.location, name, rules.shapes)
    : withChange(text, owner, { name, from: value, to: value }, rules);
}

/** Writes one change. `written` has the item as it is written. */
export function withChange(written: string, owner: Owner, change: FieldChange, rules: Rules): string {
  const sharesAnchor = rules.reach === "all" && ["x", "y"].includes(change.name);
  const original = sharesAnchor ? withAnchorShared(written, owner, `${change.name}_anchor`, rules) : written;
  const { location, kept } = owner;
  const { name } = change;
  const { shapes, reach, reverts } = rules;
  const before = parse(original);
  const value = writable(before, owner, change, rules);
  const parameter = parameterOf(before, itemAt(before, location), name);
  if (parameter && value !== undefined) return withValue(original, [...location, "values", parameter], value);

  const cleared = reach === "all" ? withoutShapeVariants(original, location, name, shapes) : original;
  const { text, index } =
    reach === "shape" && shapes
      ? withShapeVariant(cleared, owner, name, shapes)
      : { text: cleared, index: setterOf(itemAt(parse(cleared), location), kept, name) };
  const field = index < 0 ? [...location, name] : [...location, "variants", index, name];
  if (value !== undefined) return withValue(text, field, value);

  const composition = parse(text);
  const layers = layersOf(composition, itemAt(composition, location), "");
  const own = layers.findIndex(({ path }) => path === (index < 0 ? "" : `.variants[${index}]`));
  const isSetBeneath = Object.hasOwn(mergedFields(layers.slice(0, own)), name);
  const dropsOwn = reverts && (cleared !== original || nodeAt(text, field) !== undefined);
  if (isSetBeneath && !dropsOwn) return withValue(text, field, null);
  return index < 0 ? without(text, field) : withoutInVariant(text, location, index, name);
}

export interface Origin {
  /** The definition that has the value. An edit then goes to the element. */
  definition?: string;
  /** Under which the value applies, or "". */
  condition: string;
  /** A few words for either. */
  label: string;
}

/** Where a field of the element at `path` has its value from. Nothing if it is the element's own in every shape. */
export function originOf(
  composition: Composition,
  path: string,
  name: string,
  kept: Kept,
  shapes?: Shapes,
): Origin | undefined {
  const layers = applying(layersOf(composition, itemAt(composition, steps(path)), path), kept[path]);
  const { definition, variant, fields } = layers.findLast(({ fields }) => Object.hasOwn(fields, name)) ?? {};
  const condition = conditionOf(variant);
  if (definition) return { definition, condition, label: `from ${definition}` };
  const label = splitCondition(shapes, condition).shape?.label ?? condition.replaceAll("canvas.", "");
  if (variant) return { condition, label };
  // An edit changes only the literal in effect.
  const formula = asText(fields?.[name]);
  const chooses = /\bif\b/.test(formula) && dependenceOf(composition, shapes, path, formula).onShape;
  return chooses && shapes ? { condition: "its formula chooses it", label: "by shape" } : undefined;
}
