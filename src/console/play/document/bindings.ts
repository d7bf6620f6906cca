/** The variable that a field shows. */
import type { JSONPath } from "jsonc-parser";
import {
  type Composition,
  type Values,
  type Variable,
  asText,
  containerAt,
  isObject,
  scenesAbove,
  valueAt,
} from "./composition";
import { valuesOf } from "./values";

const NAME = String.raw`[\p{L}_][\p{L}\p{M}\p{N}_]*`;
/** `{{ name }}` or `{{ item.name }}`, with filters or a unit. */
const PLACEHOLDER = new RegExp(
  String.raw`^\{\{\s*(${NAME})(?:\.(${NAME}))?\s*((?:\|\s*\w+(?:\([^()]*\))?\s*)*)\}\}(?:%|px|v\w+)?$`,
  "u",
);

export interface Binding {
  /** In the values: a variable, or a field of a list's item. */
  location: JSONPath;
  variable: Variable;
}

/** Tells which item of a list a repeated element stands for. */
export interface Instance {
  /** Its number among the copies. */
  ordinal: number;
  /** What the field was last drawn as, and with which values. */
  shown: unknown;
  values?: Values;
}

/** The element at `path` and what surrounds it, the innermost first. */
function scopesOf(composition: Composition, path: string): Values[] {
  return ["", ...scenesAbove(path), path].reverse().map((one) => containerAt(composition, one) ?? {});
}

/** The names that a formula reads. One from `let` stands for those that it reads, and a repeat's item adds its list's. */
export function namesIn(composition: Composition, path: string, formula: string): string[] {
  const wordsIn = (expression: string): string[] =>
    expression.replace(/'[^']*'|[.|]\s*\w+/g, " ").match(new RegExp(NAME, "gu")) ?? [];
  const names = new Set(formula.match(/\{\{.*?\}\}/gs)?.flatMap(wordsIn));
  // The loop also visits the names that it adds.
  for (const name of names) {
    for (const scope of scopesOf(composition, path)) {
      const definition = valueAt(scope, valueAt(scope, ["repeat", "as"]) === name ? ["repeat", "over"] : ["let", name]);
      for (const used of wordsIn(asText(definition))) names.add(used);
    }
  }
  const isLet = (name: string): boolean => scopesOf(composition, path).some((scope) => valueAt(scope, ["let", name]));
  return [...names].filter((name) => isObject(composition.variables?.[name]) || !isLet(name));
}

/** The variables that a formula reads, also through `let` and `repeat`. */
export function variablesIn(composition: Composition, path: string, formula: string): string[] {
  return namesIn(composition, path, formula).filter((name) => isObject(composition.variables?.[name]));
}

/** `field` has `formula` in the element at `path`. A filter formats a text, but makes any other value a different one. */
export function bindingOf(
  composition: Composition,
  path: string,
  field: string,
  formula: unknown,
  instance: Instance,
): Binding | undefined {
  const [, name, member, filters] = PLACEHOLDER.exec(asText(formula)) ?? [];
  if (!name || (filters && field !== "text")) return undefined;
  const variable = composition.variables?.[name];
  if (!member) return isObject(variable) && variable.type !== "list" ? { location: [name], variable } : undefined;
  const repeat = scopesOf(composition, path).find((scope) => valueAt(scope, ["repeat", "as"]) === name);
  for (const list of variablesIn(composition, path, `{{${name}}}`)) {
    const { fields, default: fallback } = composition.variables?.[list] ?? {};
    const items = instance.values?.[list] ?? fallback;
    const variable = fields?.[member];
    if (!variable || variable.type === "list" || !Array.isArray(items)) continue;
    const matches = [...items.keys()].filter(
      (index) => asText(valueAt(items, [index, member])) === asText(instance.shown),
    );
    const isOnePerItem =
      valueAt(repeat, ["repeat", "over"]) === list &&
      scopesOf(composition, path).every((scope) => !scope.if && !scope.unless);
    const index = isOnePerItem || matches.includes(instance.ordinal) ? instance.ordinal % items.length : matches[0];
    if (index !== undefined && items.length) return { location: [list, index, member], variable };
  }
  return undefined;
}

function withInner(outer: unknown, [step, ...rest]: JSONPath, value: unknown): unknown {
  if (step === undefined) return value;
  const inner = withInner(valueAt(outer, [step]), rest, value);
  if (typeof step === "string") return { ...(isObject(outer) && outer), [step]: inner };
  return (Array.isArray(outer) ? outer : []).toSpliced(step, 1, inner);
}

/** The change of the entered values that sets one of them, or a field within it. */
export function entering(
  template: Composition,
  [name = "", ...rest]: JSONPath,
  value: unknown,
): (entered: Values) => Values {
  return (entered) => {
    const whole = valuesOf(template, entered)[name] ?? template.variables?.[name]?.default;
    return { ...entered, [name]: withInner(whole, rest, value) };
  };
}
