/** Changes to JSON text that keep its formatting. `modify` of jsonc-parser reformats whole lines. */
import { type JSONPath, type Node, findNodeAtLocation, parseTree } from "jsonc-parser";
import { type Values, inline } from "./composition";

interface Change {
  from: number;
  to: number;
  insert: string;
}

export function nodeAt(text: string, path: JSONPath): Node | undefined {
  const root = parseTree(text);
  return root && findNodeAtLocation(root, path);
}

function endOf(node: Node): number {
  return node.offset + node.length;
}

function apply(text: string, { from, to, insert }: Change): string {
  return text.slice(0, from) + insert + text.slice(to);
}

/** The white space before a field or item, which a new neighbour gets too. */
function gapBefore(text: string, node: Node): string {
  return text.slice(text.slice(0, node.offset).trimEnd().length, node.offset) || " ";
}

/** Applies changes that do not overlap. */
export function withChanges(text: string, changes: Change[]): string {
  return changes.toSorted((one, other) => other.from - one.from).reduce(apply, text);
}

/** The changes that set fields of an object to JSON texts, and remove those that are `undefined`. */
export function fieldChanges(text: string, object: Node, sources: Map<string, string | undefined>): Change[] {
  const fields = object.children ?? [];
  const nameOf = (field: Node): string => String(field.children?.[0]?.value);
  const stays = (field: Node): boolean => !sources.has(nameOf(field)) || sources.get(nameOf(field)) !== undefined;
  const changes = fields.flatMap((field, index): Change[] => {
    const source = sources.get(nameOf(field));
    const value = field.children?.[1];
    if (stays(field)) return value && source ? [{ from: value.offset, to: endOf(value), insert: source }] : [];
    const previous = fields[index - 1];
    if (previous && fields.slice(0, index).some(stays))
      return [{ from: endOf(previous), to: endOf(field), insert: "" }];
    return [{ from: field.offset, to: fields[index + 1]?.offset ?? endOf(field), insert: "" }];
  });
  const last = fields.at(-1);
  const added = [...sources]
    .filter(([name, source]) => source !== undefined && !fields.some((field) => nameOf(field) === name))
    .map(([name, source]) => `,${last ? gapBefore(text, last) : ""}${JSON.stringify(name)}: ${source}`);
  const end = last ? endOf(last) : object.offset + 1;
  return [...changes, { from: end, to: end, insert: added.join("").slice(fields.some(stays) ? 0 : 1) }];
}

export function sourceOfNode(text: string, node: Node): string {
  return text.slice(node.offset, endOf(node));
}

/** The value at `path` as it is written. */
export function sourceAt(text: string, path: JSONPath): string {
  const node = nodeAt(text, path);
  return node ? sourceOfNode(text, node) : "";
}

/** Sets a value. A new field or item follows the last one. */
function change(text: string, path: JSONPath, value: unknown): Change {
  const node = nodeAt(text, path);
  if (node) return { from: node.offset, to: endOf(node), insert: inline(value) };
  const key = path.at(-1) ?? "";
  const above = path.slice(0, -1);
  const last = nodeAt(text, above)?.children?.at(-1);
  if (!last) return change(text, above, typeof key === "number" ? [value] : { [key]: value });
  const insert = `,${gapBefore(text, last)}${typeof key === "number" ? "" : `${JSON.stringify(key)}: `}${inline(value)}`;
  return { from: endOf(last), to: endOf(last), insert };
}

export function withValue(text: string, path: JSONPath, value: unknown): string {
  return apply(text, change(text, path, value));
}

/** Sets a value to JSON text. */
export function withSource(original: string, path: JSONPath, source: string): string {
  const text = withValue(original, path, null);
  const node = nodeAt(text, path);
  return node ? apply(text, { from: node.offset, to: endOf(node), insert: source }) : text;
}

export function withKeyRenamed(text: string, path: JSONPath, to: string): string {
  const key = nodeAt(text, path)?.parent?.children?.[0];
  return key && key.value !== to ? apply(text, { from: key.offset, to: endOf(key), insert: JSON.stringify(to) }) : text;
}

/** Removes a field or item, if it exists. */
export function without(text: string, path: JSONPath): string {
  const value = nodeAt(text, path);
  const node = value?.parent?.type === "property" ? value.parent : value;
  const siblings = node?.parent?.children;
  if (!node?.parent || !siblings) return text;
  const cut = (from: number, to: number): string => apply(text, { from, to, insert: "" });
  const previous = siblings[siblings.indexOf(node) - 1];
  const next = siblings[siblings.indexOf(node) + 1];
  // Of the two separators, a line break stays.
  if (next && !(previous && gapBefore(text, next).includes("\n"))) return cut(node.offset, next.offset);
  return previous ? cut(endOf(previous), endOf(node)) : cut(node.parent.offset + 1, endOf(node.parent) - 1);
}

/** Sets fields of the object at `path`, and removes those that are `undefined`. */
export function withFields(original: string, path: JSONPath, fields: Values): string {
  return Object.entries(fields).reduce(
    (text, [name, value]) =>
      value === undefined ? without(text, [...path, name]) : withValue(text, [...path, name], value),
    original,
  );
}

/** Inserts JSON text into an array, which is created if necessary. */
export function withItem(text: string, list: JSONPath, index: number, source: string): string {
  const items = nodeAt(text, list)?.children ?? [];
  const neighbour = items[index - 1] ?? items[0];
  if (!neighbour) {
    const created = withValue(text, list, []);
    const node = nodeAt(created, list);
    // If the field starts a line, so does each item.
    const gap = node?.parent ? gapBefore(created, node.parent) : "";
    const from = (node?.offset ?? 0) + 1;
    return apply(created, { from, to: from, insert: gap.includes("\n") ? `${gap}  ${source}${gap}` : source });
  }
  const separator = `,${gapBefore(text, items[Math.max(1, index)] ?? neighbour)}`;
  const from = index ? endOf(neighbour) : neighbour.offset;
  return apply(text, { from, to: from, insert: index ? separator + source : source + separator });
}

/** Moves an item of an array. The separators stay where they are. */
export function withItemMoved(text: string, list: JSONPath, from: number, to: number): string {
  const items = nodeAt(text, list)?.children ?? [];
  const sources = items.map((item) => text.slice(item.offset, endOf(item)));
  sources.splice(to, 0, ...sources.splice(from, 1));
  return items.reduceRight(
    (text, item, index) => apply(text, { from: item.offset, to: endOf(item), insert: sources[index] ?? "" }),
    text,
  );
}

/** The shortest single change between two texts. */
export function difference(before: string, after: string): Change {
  const shorter = Math.min(before.length, after.length);
  let prefix = 0;
  while (prefix < shorter && before[prefix] === after[prefix]) prefix++;
  let suffix = 0;
  while (prefix + suffix < shorter && before.at(-1 - suffix) === after.at(-1 - suffix)) suffix++;
  return { from: prefix, to: before.length - suffix, insert: after.slice(prefix, after.length - suffix) };
}

/** The path of the innermost element at an offset, or "". */
export function elementAt(text: string, offset: number): string {
  const path = [];
  for (let node = parseTree(text); node;) {
    const elements: Node[] = findNodeAtLocation(node, ["elements"])?.children ?? [];
    const index = elements.findIndex((element) => element.offset <= offset && offset < element.offset + element.length);
    node = elements[index];
    if (node) path.push(`elements[${index}]`);
  }
  return path.join(".");
}
