/** Inserts, duplicates and reorders elements, and keeps the references between them valid. */
import {
  type Element,
  asText,
  childPath,
  childrenOf,
  elementsOf,
  indexOf,
  isObject,
  isWithin,
  parentOf,
  parse,
  steps,
  unusedName,
} from "../document/composition";
import { sourceAt, withItem, withItemMoved, withValue } from "../document/json";
import { groupsOf, idsOf, mapIds, masksOf, referencesOf, targetsOf } from "../document/references";
import type { Edit } from "./command";
import { withDefinitionsOf } from "./definitions";
import { withCopyPaired } from "./morph";

/** The scenes of a list, in the order in which they play. */
function scenesOf(text: string, parent: string): { path: string; scene: Element }[] {
  const children = [...childrenOf(parse(text), parent)];
  const masks = children.flatMap(([, { mask }]) => mask ?? []);
  return children
    .filter(([, { type, id, visible }]) => type === "scene" && visible !== false && !masks.includes(asText(id)))
    .map(([path, scene]) => ({ path, scene }));
}

/**
 * A transition between consecutive scenes stays at its cut when others take their places, as it cannot span a gap.
 * `added` is the path of a new element.
 */
function withCutsKept(before: string, after: string, parent: string, added?: string): string {
  const previous = scenesOf(before, parent).map(({ scene }) => scene);
  const list = [...steps(parent), "transitions"];
  const transitions: unknown = JSON.parse(sourceAt(before, list) || "null");
  if (!Array.isArray(transitions)) return after;
  const addedAt = scenesOf(after, parent).findIndex(({ path }) => path === added);
  let text = after;
  for (const [index, transition] of transitions.entries()) {
    if (!isObject(transition) || !transition.from_id || !transition.to_id) continue;
    let cut = previous.findIndex(({ id, time }) => id === transition.to_id && (time ?? null) === null);
    if (previous[cut - 1]?.id !== transition.from_id) continue;
    if (addedAt >= 0 && addedAt <= cut) cut++;
    for (const [side, { path, scene }] of scenesOf(text, parent)
      .slice(cut - 1, cut + 1)
      .entries()) {
      const id = scene.id || unusedName("scene", "-", idsOf(parse(text)));
      text = withValue(text, [...steps(path), "id"], id);
      text = withValue(text, [...list, index, side ? "to_id" : "from_id"], id);
    }
  }
  return text;
}

/** Inserts an element's JSON text, so that it gets `path`. */
export function inserted(text: string, path: string, source: string): Edit {
  const longer = withItem(text, steps(path).slice(0, -1), indexOf(path), source);
  return { text: withCutsKept(text, longer, parentOf(path), path), selected: path };
}

/** Moves an element to another index of its list. */
export function reordered(text: string, path: string, index: number): Edit {
  const moved = withItemMoved(text, steps(path).slice(0, -1), indexOf(path), index);
  return { text: withCutsKept(text, moved, parentOf(path)), selected: childPath(parentOf(path), index) };
}

/** The IDs of the copies, by those of the originals. A group inside a copied scene is copied too. */
function idsOfCopies(text: string, roots: string[]): Map<string, string> {
  const composition = parse(text);
  const ids = idsOf(composition);
  const copies = new Map<string, string>();
  const inner = new Set<string>();
  function copy(id: string): void {
    if (id && !copies.has(id)) copies.set(id, unusedName(id, "-", new Set([...ids, ...copies.values()])));
  }
  for (const [path, { id }] of elementsOf(composition)) {
    if (!roots.some((root) => isWithin(path, root))) continue;
    copy(asText(id));
    if (!roots.includes(path)) inner.add(asText(id));
  }
  // The loop also visits the groups that it adds, which may be members of others.
  for (const member of inner) {
    for (const { id, member_ids } of groupsOf(composition)) {
      if (![member_ids].flat().some((one) => targetsOf(one, ids).includes(member))) continue;
      copy(asText(id));
      inner.add(asText(id));
    }
  }
  return copies;
}

/** Inserts a copy after an element. A mask cannot be shared, so it is copied too. */
export function duplicated(original: string, path: string): Edit {
  const composition = parse(original);
  const roots = [path, ...masksOf(composition, path)];
  const ids = idsOf(composition);
  const copies = idsOfCopies(original, roots);
  const copiedGroups = groupsOf(composition).flatMap(({ id }, index) => (copies.has(asText(id)) ? [index] : []));

  // The copies are taken from `renamed`, in which the originals have the new IDs.
  let renamed = original;
  let text = original;
  const groups = groupsOf(composition).map((group, index) => [`groups[${index}]`, group] as const);
  for (const [owner, { id }] of [...elementsOf(composition), ...groups]) {
    if (copies.has(asText(id))) renamed = withValue(renamed, [...steps(owner), "id"], copies.get(asText(id)));
  }
  for (const { owner, field, location, value } of referencesOf(composition).reverse()) {
    const copy = mapIds(value, ids, (id) => copies.get(id) ?? id);
    if (copy === value) continue;
    renamed = withValue(renamed, location, copy);
    const isCopied =
      field[0] === "groups" ? copiedGroups.includes(Number(field[1])) : roots.some((root) => isWithin(owner, root));
    // The copy joins its original in a group or under a `duck`.
    const index = field.at(-1);
    if (!isCopied && typeof index === "number")
      text = withItem(text, location.slice(0, -1), index + 1, JSON.stringify(copy));
  }
  for (const index of copiedGroups.toReversed())
    text = withItem(text, ["groups"], index + 1, sourceAt(renamed, ["groups", index]));
  const after = (offset: number): string => childPath(parentOf(path), indexOf(path) + 1 + offset);
  for (const [offset, root] of roots.entries())
    text = inserted(text, after(offset), sourceAt(renamed, steps(root))).text;
  // A definition that names a copied element is copied too.
  for (const offset of roots.keys()) text = withDefinitionsOf(parse(renamed), text, steps(after(offset)));
  return { text: withCopyPaired(text, path, after(0)), selected: after(0) };
}
