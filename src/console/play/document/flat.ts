/**
 * The text that commands work on. Each item has its effective fields written out, so a command needs to know nothing
 * of definitions and variants. A note in the item has what it replaces, and travels with it when it is moved or copied.
 */
import { type JSONPath, type Node, findNodeAtLocation, getNodePath, parseTree } from "jsonc-parser";
import {
  type Composition,
  type Values,
  asText,
  compositionOf,
  elementsOf,
  inline,
  isObject,
  parse,
  steps,
  valueAt,
} from "./composition";
import { fieldChanges, sourceOfNode, withChanges } from "./json";
import { type Kept, applying, isClosed, isLayered, layersOf, listsOf, mergedFields, variantsIn } from "./layers";
import { conditionOf } from "./shapes";
import { type FieldChange, type Owner, type Rules, canVaryByShape, withChange } from "./targets";

/** The keys of the notes: of an element, and of an item in another list, such as a motion. */
const OF_ELEMENT = "$element";
const OF_ITEM = "$item";

interface Note {
  /** The fields that a definition or a variant sets. */
  names: string[];
  /** Their effective values, and those that the item itself has. */
  shown: Values;
  own: Values;
  kept: string[];
  isUse: boolean;
  isClosed: boolean;
}

/** The fields that an element of a flattened text has in any shape, apart from those that say where they come from. */
export function fieldNamesOf(element: Values): string[] {
  const names = [...Object.keys(element), ...((element[OF_ELEMENT] as Note | undefined)?.names ?? [])];
  return [...new Set(names)].filter((name) => ![OF_ELEMENT, "use", "values", "variants", "comment"].includes(name));
}

function keptConditions(item: Values, path: string, kept: Kept): string[] {
  return variantsIn(item)
    .filter((_, index) => kept[path]?.includes(`${path}.variants[${index}]`))
    .map(conditionOf);
}

function withItemsFlattened(text: string, composition: Composition, paths: string[], key: string, kept: Kept): string {
  const root = paths.length ? parseTree(text) : undefined;
  const changes = paths.flatMap((path) => {
    const item = valueAt(composition, steps(path));
    const node = root && findNodeAtLocation(root, steps(path));
    if (!node || !isLayered(item)) return [];
    const layers = layersOf(composition, item, path);
    const fields = mergedFields(applying(layers, kept[path]));
    const names = Object.keys(mergedFields(layers.filter((layer) => layer.path !== path)));
    const entry = (name: string, source: string): string => `${JSON.stringify(name)}: ${source}`;
    // The item's own values keep their formatting.
    const own = names.flatMap((name) => {
      const value = findNodeAtLocation(node, [name]);
      return value ? [entry(name, sourceOfNode(text, value))] : [];
    });
    const note: Omit<Note, "own"> = {
      names,
      shown: Object.fromEntries(names.map((name) => [name, fields[name]])),
      kept: keptConditions(item, path, kept),
      isUse: typeof item.use === "string",
      isClosed: isClosed(composition, item),
    };
    const sources = names.filter((name) => name in fields).map((name) => [name, inline(fields[name])] as const);
    const noteSource = `{${entry("own", `{${own.join()}}`)}, ${inline(note).slice(1)}`;
    return fieldChanges(text, node, new Map([...sources, [key, noteSource]]));
  });
  return withChanges(text, changes);
}

function withElementsFlattened(text: string, kept: Kept): string {
  const composition = compositionOf(text);
  if (!composition?.define && !composition?.variables) return text;
  const paths = [...elementsOf(composition)].filter(([, element]) => isLayered(element)).map(([path]) => path);
  return withItemsFlattened(text, composition, paths, OF_ELEMENT, kept);
}

/** Invalid JSON, and a composition without uses and variants, stay as they are. */
export function flattened(original: string, kept: Kept): string {
  const text = withElementsFlattened(original, kept);
  const composition = compositionOf(text);
  if (!composition?.define) return text;
  const paths = [["", composition] as const, ...elementsOf(composition)].flatMap(([path, owner]) =>
    listsOf(owner).flatMap((name) =>
      (owner[name] as unknown[]).flatMap((item, index) =>
        isLayered(item) ? [`${path && `${path}.`}${name}[${index}]`] : [],
      ),
    ),
  );
  return withItemsFlattened(text, composition, paths, OF_ITEM, {});
}

function changesOf(before: Values, after: Values, names: string[]): FieldChange[] {
  return names
    .map((name) => ({ name, from: before[name], to: after[name] }))
    .filter(({ from, to }) => JSON.stringify(from) !== JSON.stringify(to));
}

function notedNodes(node: Node | undefined, key: string): Node[] {
  const inner = node?.children?.flatMap((child) => notedNodes(child, key)) ?? [];
  return node?.type === "object" && findNodeAtLocation(node, [key, "shown"]) ? [node, ...inner] : inner;
}

type Pending = Owner & { changes: FieldChange[] };

function withPending(original: string, pending: Pending[], rules: Rules): string {
  let text = original;
  for (const owner of pending) for (const change of owner.changes) text = withChange(text, owner, change, rules);
  return text;
}

/** Gives each item with a note its written form again, and then writes what has changed in it. */
function withItemsRestored(text: string, key: string, rules: Rules): string {
  const composition = text.includes(JSON.stringify(key)) && compositionOf(text);
  if (!composition) return text;
  const pending: Pending[] = [];
  const changes = notedNodes(parseTree(text), key).flatMap((node) => {
    const location: JSONPath = getNodePath(node);
    const item = valueAt(composition, location) as Values;
    const note = item[key] as Note;
    if (note.isClosed && item.use && item.elements)
      throw new Error(`Not applied: the component “${asText(item.use)}” has its own content, and takes no other.`);
    // An item that no longer uses its definition keeps the fields that it had from it.
    const names = note.isUse && !item.use ? [] : note.names;
    pending.push({ location, kept: note.kept, changes: changesOf(note.shown, item, names) });
    const sources = names.map((name) => {
      const own = findNodeAtLocation(node, [key, "own", name]);
      return [name, own && sourceOfNode(text, own)] as const;
    });
    return fieldChanges(text, node, new Map([...sources, [key, undefined]]));
  });
  return withPending(withChanges(text, changes), pending, rules);
}

/**
 * The inverse of `flattened`, for a text that a command has made of `flattened(original, kept)`. Unless the reach is
 * automatic, the command has left every element at its path, or has changed their number.
 */
export function restored(edited: string, original: string, kept: Kept, rules: Rules): string {
  const automatic: Rules = { ...rules, reach: "automatic" };
  const text = withItemsRestored(edited, OF_ITEM, automatic);
  if (rules.reach === "automatic" || !rules.shapes) return withItemsRestored(text, OF_ELEMENT, automatic);

  const before = withElementsFlattened(original, kept);
  const after = parse(text);
  if (elementsOf(after).size !== elementsOf(parse(before)).size) return withItemsRestored(text, OF_ELEMENT, rules);

  // The changes that the reach directs are taken back, and then written where they belong.
  const beforeRoot = parseTree(before);
  const afterRoot = parseTree(text);
  const pending: Pending[] = [];
  const reverts = [...elementsOf(parse(before))].flatMap(([path, element]) => {
    const location = steps(path);
    const changed = valueAt(after, location);
    const node = afterRoot && findNodeAtLocation(afterRoot, location);
    if (!node || !isObject(changed)) return [];
    const names = Object.keys({ ...element, ...changed }).filter((name) => name !== OF_ELEMENT && canVaryByShape(name));
    const changes = changesOf(element, changed, names);
    pending.push({ location, kept: keptConditions(element, path, kept), changes });
    const sources = changes.map(({ name }) => {
      const previous = beforeRoot && findNodeAtLocation(beforeRoot, [...location, name]);
      return [name, previous && sourceOfNode(before, previous)] as const;
    });
    return fieldChanges(text, node, new Map(sources));
  });
  return withPending(withItemsRestored(withChanges(text, reverts), OF_ELEMENT, automatic), pending, rules);
}
