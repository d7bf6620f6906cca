/** The shapes of a template whose aspect ratio is a variable, and the conditions of its variants. */
import { namesIn, variablesIn } from "./bindings";
import { type Composition, type Values, asText, isObject } from "./composition";

/** Among the variables that a size reads, these options tell a choice of shapes from one of resolutions. */
const SHAPE_OPTION = /^\d+[:x_]\d{1,2}$|portrait|landscape|square|vertical|horizontal|wide|tall|story|reel/i;
const KEYWORDS = "and or not in is if else true false none".split(" ");

export interface Shape {
  label: string;
  /** The variable's value. */
  value: unknown;
  /** The `if` of a variant for this shape alone. */
  condition: string;
}

export interface Shapes {
  variable: string;
  all: Shape[];
  current: Shape;
}

function equality(name: string, value: unknown): string {
  const isPlain = typeof value === "string" && !/['\\]/.test(value);
  return `${name} == ${isPlain ? `'${value}'` : value === null ? "none" : JSON.stringify(value)}`;
}

function variableOf(composition: Composition): string | undefined {
  const { aspect_ratio, width, height, variables } = composition;
  const [ofRatio] = variablesIn(composition, "", asText(aspect_ratio));
  const choosesShape = (name: string): boolean =>
    [variables?.[name]?.options].flat().some((option) => SHAPE_OPTION.test(asText(option))) ||
    (variables?.[name]?.type === "boolean" && SHAPE_OPTION.test(name));
  return ofRatio ?? variablesIn(composition, "", asText(width) + asText(height)).find(choosesShape);
}

/** Nothing if the composition has one shape. A variable without options has only its current one. */
export function shapesOf(composition: Composition, values: Values | undefined): Shapes | undefined {
  const variable = variableOf(composition);
  if (!variable) return undefined;
  const { type, options, default: fallback = null } = composition.variables?.[variable] ?? {};
  const shapeOf = (value: unknown): Shape => ({
    label: typeof value === "boolean" ? `${value ? "" : "not "}${variable}` : asText(value) || "default",
    value,
    condition: equality(variable, value),
  });
  const current = shapeOf(values?.[variable] ?? fallback);
  const choices: unknown[] = type === "boolean" ? [true, false] : Array.isArray(options) ? options : [];
  return { variable, current, all: choices.includes(current.value) ? choices.map(shapeOf) : [current] };
}

function expressionOf(condition: unknown): string {
  if (!isObject(condition)) return asText(condition).replace(/^\s*\{\{\s*(.*?)\s*\}\}\s*$/s, "$1");
  return Object.entries(condition)
    .map(([name, value]) => equality(name, value))
    .join(" and ");
}

/** A variant's `if` and `unless` as one expression. */
export function conditionOf(variant: Values = {}): string {
  const wanted = expressionOf(variant.if);
  const unwanted = expressionOf(variant.unless);
  return unwanted ? `${wanted && `(${wanted}) and `}not (${unwanted})` : wanted;
}

/** The condition that holds in `shape` wherever `rest` does. */
export function within({ condition }: Shape, rest: string): string {
  return rest ? `${condition} and (${rest})` : condition;
}

/** The inverse of `within`. */
export function splitCondition(shapes: Shapes | undefined, condition: string): { shape?: Shape; rest: string } {
  for (const shape of shapes?.all ?? []) {
    const rest = condition.slice(`${shape.condition} and (`.length, -1);
    // The last bracket must close the first.
    if (condition === within(shape, rest) && isBalanced(rest)) return { shape, rest };
  }
  return { rest: condition };
}

function isBalanced(expression: string): boolean {
  let depth = 0;
  for (const character of expression.replace(/'[^']*'/g, "")) {
    depth += { "(": 1, ")": -1 }[character] ?? 0;
    if (depth < 0) return false;
  }
  return depth === 0;
}

/** What a formula of the element at `path` reads, also through `let`. */
export function dependenceOf(
  composition: Composition,
  shapes: Shapes | undefined,
  path: string,
  formula: string,
): { onShape: boolean; onData: boolean } {
  const isShape = (name: string): boolean => name === "canvas" || name === shapes?.variable;
  const names = namesIn(composition, path, formula).filter((name) => !KEYWORDS.includes(name));
  return { onShape: names.some(isShape), onData: !names.every(isShape) };
}
