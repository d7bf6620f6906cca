/** Keeps `define` in step with the uses, as elements are copied and deleted. */
import type { JSONPath } from "jsonc-parser";
import {
  type Composition,
  type Values,
  isObject,
  isTemplate,
  parse,
  unusedName,
  valueAt,
} from "../document/composition";
import { nodeAt, withValue, without } from "../document/json";
import { readsIn } from "../document/names";
import { asTemplate } from "./declare";

export interface Use {
  name: string;
  /** That of the item or definition that has `use`. */
  location: JSONPath;
}

export function definitionsIn({ define }: Composition): Map<string, Values> {
  return new Map(
    Object.entries(isObject(define) ? define : {}).filter((one): one is [string, Values] => isObject(one[1])),
  );
}

/** The objects at `location` and within it that may have `use`, and their locations. */
function itemsIn(value: unknown, location: JSONPath): [JSONPath, Values][] {
  if (Array.isArray(value)) return value.flatMap((item, index) => itemsIn(item, [...location, index]));
  if (!isObject(value) || ["values", "variables", "metadata"].includes(String(location[0]))) return [];
  const isItem = typeof location.at(-1) === "number" || (location.length === 2 && location[0] === "define");
  const inner = Object.entries(value).flatMap(([name, one]) => itemsIn(one, [...location, name]));
  return isItem ? [[location, value], ...inner] : inner;
}

export function usesIn(composition: Composition, root: JSONPath = []): Use[] {
  return itemsIn(valueAt(composition, root), root).flatMap(([location, { use }]) =>
    typeof use === "string" ? { name: use, location } : [],
  );
}

/** The names of the definitions that some uses need, also through others. */
function neededBy(composition: Composition, uses: Use[]): Set<string> {
  const names = new Set(uses.map(({ name }) => name));
  // The loop also visits the names that it adds.
  for (const name of names) for (const inner of usesIn(composition, ["define", name])) names.add(inner.name);
  return names;
}

function neededIn(composition: Composition): Set<string> {
  const outside = usesIn(composition).filter(({ location }) => location[0] !== "define");
  return neededBy(composition, outside);
}

/** The names of the definitions whose last use an edit has removed. One that had none before keeps those that it uses. */
export function abandonedBy(before: Composition, after: Composition): string[] {
  const wasNeeded = neededIn(before);
  const remaining = usesIn(after).filter(
    ({ location: [root, name] }) => root !== "define" || !wasNeeded.has(String(name)),
  );
  const isNeeded = neededBy(after, remaining);
  return [...wasNeeded].filter((name) => !isNeeded.has(name));
}

/** An empty `define` stays, because the escaped braces of a template need it. */
export function withoutAbandoned(before: Composition, text: string): string {
  return abandonedBy(before, parse(text)).reduce((text, name) => without(text, ["define", name]), text);
}

/** Equal for values that differ only in the order of their keys, as those of a stored project do. */
function canonical(value: unknown): string {
  return JSON.stringify(value, (_, inner: unknown) =>
    isObject(inner)
      ? Object.fromEntries(Object.entries(inner).sort(([one], [other]) => (one < other ? -1 : 1)))
      : inner,
  );
}

/**
 * Gives the uses at `root` the definitions that they have in `source`. A definition that the text lacks is added, under
 * another name if its own stands for something else.
 */
export function withDefinitionsOf(source: Composition, original: string, root: JSONPath): string {
  const names = new Map<string, string>();
  let text = original;
  function imported(name: string): string {
    const definition = structuredClone(definitionsIn(source).get(name));
    if (!definition || names.has(name)) return names.get(name) ?? name;
    // This also ends a cycle.
    names.set(name, name);
    for (const [, item] of itemsIn(definition, [0])) if (typeof item.use === "string") item.use = imported(item.use);
    const present = definitionsIn(parse(text));
    const equal = [name, ...present.keys()].find((other) => canonical(present.get(other)) === canonical(definition));
    const next = equal ?? unusedName(name, "-", new Set(present.keys()));
    if (!equal) text = withValue(text, ["define", next], definition);
    names.set(name, next);
    return next;
  }
  for (const { name, location } of usesIn(parse(original), root)) {
    const next = imported(name);
    if (next !== name) text = withValue(text, [...location, "use"], next);
  }
  return text;
}

/** Whether anything at `root` needs a template. */
function needsTemplate(text: string, root: JSONPath): boolean {
  const composition = parse(text);
  if (!isTemplate(composition)) return false;
  const fields = ["use", "variants", "repeat", "let", "if", "unless"];
  const items = itemsIn(valueAt(composition, root), root);
  return (
    JSON.stringify(valueAt(composition, root)).includes("{{") ||
    items.some(([, item]) => fields.some((name) => item[name]))
  );
}

/** Makes a template of a design that is about to get elements of `source`, if they need one. */
export function readyFor(source: string, roots: JSONPath[], text: string): string {
  if (isTemplate(parse(text)) || !roots.some((root) => needsTemplate(source, root))) return text;
  return withValue(asTemplate(text), ["define"], {});
}

/** Adds the variables, names and animations of `source` that are read at `root` or in its definitions, and are missing. */
export function withNamesOf(source: Composition, original: string, root: JSONPath): string {
  let text = original;
  const definitions = neededBy(parse(text), usesIn(parse(text), root));
  const readers = [root, ...[...definitions].map((name) => ["define", name])];
  function add(table: string, name: string): void {
    const value = valueAt(source, [table, name]);
    if (!isObject(source[table]) || !Object.hasOwn(source[table], name) || nodeAt(text, [table, name])) return;
    const shared = table === "variables" ? source.values?.[name] : undefined;
    text = withValue(
      text,
      [table, name],
      isObject(value) && shared !== undefined ? { ...value, default: shared } : value,
    );
    readers.push([table, name]);
  }
  // The loop also visits the readers that it adds.
  for (const reader of readers) {
    for (const [, { custom }] of itemsIn(valueAt(parse(text), reader), reader))
      if (typeof custom === "string") add("custom_animations", custom);
    for (const { name, binder } of readsIn(text, reader)) {
      if (binder.length || nodeAt(text, ["variables", name]) || nodeAt(text, ["let", name])) continue;
      add("variables", name);
      add("let", name);
    }
  }
  return text;
}
