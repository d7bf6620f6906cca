/** The names that a template's expressions read, and where each is declared. */
import { type JSONPath, type Node, getNodePath } from "jsonc-parser";
import { type Composition, type Values, asText, isObject, parse, valueAt } from "./composition";
import { nodeAt, withKeyRenamed, withValue } from "./json";

const WORD = String.raw`[\p{L}\p{M}\p{N}_]+`;
/** A string, a member, a filter, a test, a function or a keyword argument. Or else, in the groups, a name and its member. */
const TOKEN = new RegExp(
  String.raw`'[^']*'|"[^"]*"|(?:[.|]\s*|\bis\s+(?:not\s+)?)${WORD}|${WORD}(?=\s*(?:\(|=(?!=)))|(${WORD})(?:\.(${WORD}))?`,
  "gu",
);
const PLACEHOLDER = /(?<!\\)\{\{(.*?)\}\}/gs;
const PLAIN_NAME = new RegExp(String.raw`^[\p{L}_][\p{L}\p{M}\p{N}_.]*$`, "u");
const CONDITIONS: unknown[] = ["if", "unless"];
const CONSTANTS = ["true", "false", "none"];

export interface Read {
  name: string;
  /** As in `slide.photo`. */
  member?: string;
  /** That of the string, or of the condition's key. */
  location: JSONPath;
  /** The location of the item or definition that declares the name. It is empty for the composition, and for keywords. */
  binder: JSONPath;
}

/** What takes the place of a name and its member. Without `expression`, they stay. */
export interface Replacement {
  expression?: string;
  /** Replaces a whole placeholder that has nothing else. */
  value?: unknown;
}

export function startsWith(location: JSONPath, prefix: JSONPath): boolean {
  return prefix.every((step, index) => location[index] === step);
}

function declares(object: unknown, name: string): boolean {
  return isObject(object) && Object.hasOwn(object, name);
}

export function binderOf(composition: Composition, location: JSONPath, name: string): JSONPath {
  for (let length = location.length - 1; length > 0; length--) {
    const binder = location.slice(0, length);
    const item = valueAt(composition, binder);
    const isDefinition = length === 2 && location[0] === "define";
    // A repeat's list is evaluated before the item's names exist.
    if (!isObject(item) || location[length] === "repeat" || (!isDefinition && typeof binder.at(-1) !== "number"))
      continue;
    const isOfRepeat = isObject(item.repeat) && (name === "loop" || name === item.repeat.as);
    if (isOfRepeat || declares(item.let, name) || (isDefinition && declares(item.variables, name))) return binder;
  }
  return [];
}

/** Whether a string is an expression without braces. */
function isBare(location: JSONPath): boolean {
  const [owner, field] = ["", ...location].slice(-2);
  if (owner === "values") return false;
  return owner === "let" || CONDITIONS.includes(field) || (field === "over" && owner === "repeat");
}

function isLiteral(location: JSONPath): boolean {
  const declarations = location[0] === "define" ? location[2] : location[0];
  // Of a declaration, only a date's `order` reads a variable.
  if (declarations === "variables")
    return location.at(-1) !== "order" || location.includes("example") || location.includes("default");
  return location[0] === "values" || location.at(-1) === "comment";
}

/** The expression that amounts to a value, which may have placeholders. */
export function expressionOf(value: unknown): string {
  if (typeof value !== "string") return asText(value) || "none";
  const quoted = (text: string): string =>
    `'${text.replaceAll("\\{{", "{{").replace(/['\\\n{}]/g, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, "0")}`)}'`;
  // As a condition, a bare name holds for 0.
  const enclosed = (expression: string): string => (PLAIN_NAME.test(expression) ? expression : `(${expression})`);
  const parts = value
    .split(PLACEHOLDER)
    .flatMap((part, index) => (index % 2 ? enclosed(part.trim()) : part ? quoted(part) : []));
  return parts.length > 1 ? `(${parts.join(" ~ ")})` : (parts[0] ?? "''");
}

function leavesOf(node?: Node): Node[] {
  if (node?.type === "property") return leavesOf(node.children?.[1]);
  if (!node?.children) return node?.type === "string" ? [node] : [];
  const isCondition = node.type === "object" && CONDITIONS.includes(node.parent?.children?.[0]?.value);
  return isCondition ? [node] : node.children.flatMap(leavesOf);
}

/** Replaces the names that are read at `root` and within it. */
export function withNamesReplaced(
  original: string,
  root: JSONPath,
  replace: (read: Read) => Replacement | undefined,
): string {
  const composition = parse(original);
  function replacementOf(location: JSONPath, name: string, member?: string): Replacement | undefined {
    return replace({ name, member, location, binder: binderOf(composition, location, name) });
  }
  function inExpression(expression: string, location: JSONPath): string {
    return expression.replace(
      TOKEN,
      (token, name?: string, member?: string) => (name && replacementOf(location, name, member)?.expression) || token,
    );
  }
  function inString(written: string, location: JSONPath): unknown {
    if (isBare(location) && !written.includes("{{")) return inExpression(written, location);
    const valueOf = (expression: string): unknown =>
      PLAIN_NAME.test(expression.trim()) && !isBare(location)
        ? replacementOf(location, ...(expression.trim().split(".") as [string, string?]))?.value
        : undefined;
    const [before, sole = "", after, ...others] = written.split(PLACEHOLDER);
    if (!before && !after && !others.length && valueOf(sole) !== undefined) return valueOf(sole);
    return written.replace(PLACEHOLDER, (_, expression: string) =>
      valueOf(expression) === undefined ? `{{${inExpression(expression, location)}}}` : asText(valueOf(expression)),
    );
  }
  /** A key can only be a name, so anything else makes an expression of the condition. */
  function withCondition(text: string, expected: Values, location: JSONPath): string {
    const keys = Object.keys(expected).map((from) => ({ from, to: inExpression(from, [...location, from]) }));
    if (keys.every(({ to }) => PLAIN_NAME.test(to) && !CONSTANTS.includes(to)))
      return keys.reduce((text, { from, to }) => withKeyRenamed(text, [...location, from], to), text);
    const comparisons = keys.map(({ from, to }) => `${to} == ${expressionOf(expected[from])}`);
    return withValue(text, location, comparisons.join(" and "));
  }
  let text = original;
  for (const location of leavesOf(nodeAt(original, root)).map(getNodePath)) {
    if (isLiteral(location)) continue;
    const written = valueAt(composition, location);
    const replaced = typeof written === "string" ? inString(written, location) : written;
    if (isObject(written)) text = withCondition(text, written, location);
    else if (replaced !== written) text = withValue(text, location, replaced);
  }
  return text;
}

export function readsIn(text: string, root: JSONPath): Read[] {
  const reads: Read[] = [];
  withNamesReplaced(text, root, (read) => void reads.push(read));
  return reads;
}
