/** Pairs the elements of two scenes for a morph between them. */
import {
  type Composition,
  type Element,
  asText,
  containerAt,
  elementsOf,
  labelOf,
  parentOf,
  parse,
  pathOf,
  steps,
  unusedName,
  valueAt,
} from "../document/composition";
import { withFields, withValue } from "../document/json";
import { MAX_USE_DEPTH, definitionsOf, effectiveItem, isClosed } from "../document/layers";
import { successorsOf } from "../document/matching";
import { clipUnder, masksOf, transitionsOf } from "../document/references";
import { type MotionRoles, itemsOf, roleOf } from "./catalogue";
import type { Command, Edit } from "./command";

/** A pair with one of these cannot move. */
const PINNING = ["mask", "x_rotation", "y_rotation"];
const MAX_NAME_LENGTH = 24;
const PARAMETER = "morph_name";

/** An element of a scene. */
interface Side {
  path: string;
  element: Element;
}

/** The paths, within a scene, of what a morph must leave in place: masks, what they cut, covers and what they hide. */
function pinnedIn(scene: Composition): string[] {
  return [...elementsOf(scene)].flatMap(([path, element]) => {
    const clip = clipUnder(scene, path);
    if (clip) return [path, clip];
    const isPinned = element.type === "audio" || PINNING.some((field) => element[field] ?? element.keyframes?.[field]);
    return isPinned ? [path, ...(element.mask ? masksOf(scene, path) : [])] : [];
  });
}

/** The path of the scene itself, or of the definition that has its elements. */
function contentOf(composition: Composition, path: string): string {
  const scene = containerAt(composition, path);
  const [name] = [...definitionsOf(composition, scene)].find(([, { elements }]) => elements) ?? [];
  return name && isClosed(composition, scene) ? `define${pathOf([name])}` : path;
}

/** The elements of the scene `from` with their counterparts in the scene `to`. */
function counterpartsOf(composition: Composition, from: string, to: string): [Side, Side][] {
  if ([from, to].some((path) => containerAt(composition, path)?.type !== "scene")) return [];
  const outgoing = contentOf(composition, from);
  const incoming = contentOf(composition, to);
  function sidesOf(root: string): Map<string, Side> {
    const scene = valueAt(composition, steps(root)) as Composition;
    const pinned = pinnedIn(scene);
    const movable = [...elementsOf(scene)].filter(([path]) => !pinned.includes(path));
    return new Map(movable.map(([path, element]) => [path, { path: `${root}.${path}`, element }]));
  }
  const firsts = sidesOf(outgoing);
  const seconds = sidesOf(incoming);
  const [before = {}, after = {}] = [outgoing, incoming].map(
    (root) => valueAt(composition, steps(root)) as Composition,
  );
  return [...successorsOf(before, after)].flatMap(([earlier, later]): [Side, Side][] => {
    const first = firsts.get(earlier);
    const second = seconds.get(later);
    return first && second ? [[first, second]] : [];
  });
}

function namesIn(value: unknown): Set<string> {
  const names = new Set<string>();
  JSON.stringify(value, (key, inner: unknown) => {
    if (key === "morph_name") names.add(asText(inner));
    return inner;
  });
  return names;
}

function stemOf(element: Element): string {
  const words = labelOf(element)
    .toLowerCase()
    .match(/[\p{L}\p{N}]+/gu) ?? ["pair"];
  return [...words.join("-")].slice(0, MAX_NAME_LENGTH).join("");
}

/**
 * The children of a paired box keep their size, unless they are paired too. Those of a definition take their names from
 * a parameter, so that each use pairs with its own counterpart alone.
 */
function withPartsNamed(original: string, path: string, name: string, depth = 0): string {
  const composition = parse(original);
  const item = valueAt(composition, steps(path)) as Element;
  const [used] = definitionsOf(composition, item);
  if (!used || !isClosed(composition, item) || depth > MAX_USE_DEPTH) return original;
  const [use, definition] = used;
  const root = `define${pathOf([use])}`;
  const parameter = [...steps(root), "variables", PARAMETER];
  let text = original;
  if (!valueAt(composition, parameter)) {
    if (!definition.elements) text = withPartsNamed(text, root, `{{${PARAMETER}}}`, depth + 1);
    const pinned = pinnedIn(definition);
    for (const [index, [part, element]] of [...elementsOf(definition)].entries()) {
      if (pinned.includes(part) || "morph_name" in effectiveItem(composition, element)) continue;
      const partName = `{{ ${PARAMETER} ~ '/${index + 1}' if ${PARAMETER} }}`;
      text = withValue(text, [...steps(`${root}.${part}`), "morph_name"], partName);
      text = withPartsNamed(text, `${root}.${part}`, partName, depth + 1);
    }
    if (text === original) return original;
    text = withValue(text, parameter, { type: "text", description: "Pairs its elements in a morph", default: null });
  }
  return withValue(text, [...steps(path), "values", PARAMETER], name);
}

/** Gives each element of the scene `from` the same `morph_name` as its counterpart in the scene `to`. Existing pairs stay. */
export function withPairs(original: string, from: string, to: string): string {
  const composition = parse(original);
  const taken = namesIn(composition);
  let text = original;
  for (const [first, second] of counterpartsOf(composition, from, to)) {
    const names = [first, second].flatMap(({ element }) =>
      typeof element.morph_name === "string" ? element.morph_name : [],
    );
    const [own] = names;
    // A name that the other scene has already belongs to another pair, and an empty one asks for none.
    const other = containerAt(composition, first.element.morph_name ? to : from);
    if (names.length === 2 || own === "" || (own && namesIn(other).has(own))) continue;
    const name = own ?? unusedName(stemOf(first.element), "-", taken);
    taken.add(name);
    for (const { path } of [first, second]) {
      text = withValue(text, [...steps(path), "morph_name"], name);
      if (first.element.use === second.element.use) text = withPartsNamed(text, path, name);
    }
  }
  return text;
}

/** For the copy of a scene, if a morph plays at every cut of its list. */
export function withCopyPaired(text: string, original: string, copy: string): string {
  const general = transitionsOf(parse(text), parentOf(copy)).find(({ transition }) => !transition.from_id);
  return general?.transition.type === "morph" ? withPairs(text, original, copy) : text;
}

/** Keeps the pairs in view across the cut: without an exit or an early end before it, and an entrance or a delay after it. */
function withPairsHeld(original: string, from: string, to: string, roles: MotionRoles): string {
  const motionsWithout = (role: string, { motion }: Element): { motion?: unknown } => {
    const kept = itemsOf(motion).filter((one) => roleOf(one, roles) !== role);
    return kept.length === itemsOf(motion).length ? {} : { motion: kept.length ? kept : undefined };
  };
  const composition = parse(original);
  const length = containerAt(composition, from)?.duration;
  let text = original;
  for (const [first, second] of counterpartsOf(composition, from, to)) {
    // Both sides may be one element: of a repeated scene, or of a definition.
    if (first.path === second.path || first.element.morph_name !== second.element.morph_name) continue;
    const { time, duration } = first.element;
    const endsEarly = Number(time ?? 0) + Number(duration ?? NaN) < Number(length);
    text = withFields(text, steps(first.path), {
      ...motionsWithout("exit", first.element),
      ...(endsEarly && { duration: "end" }),
    });
    const { time: delay, duration: lasts } = second.element;
    const earlier = typeof delay === "number" &&
      delay > 0 && { time: undefined, duration: typeof lasts === "number" ? delay + lasts : lasts };
    text = withFields(text, steps(second.path), { ...motionsWithout("entrance", second.element), ...earlier });
  }
  return text;
}

/** Completes an edit that has put a morph at some cuts, each of which is the paths of two scenes. */
export function morphed(edit: Edit, cuts: [string, string][], roles: MotionRoles): Edit {
  const text = cuts.reduce((text, [from, to]) => withPairs(text, from, to), edit.text);
  const held = (text: string): string => cuts.reduce((text, [from, to]) => withPairsHeld(text, from, to, roles), text);
  const note = "An element that both scenes have glides to its new place and size.";
  if (!cuts.some(([from, to]) => counterpartsOf(parse(text), from, to).length)) return edit;
  if (held(text) === text) return { ...edit, text, note };
  const command: Command = ({ text, selected }) => ({ text: held(text), selected });
  return {
    ...edit,
    text,
    note: `${note} Some of them leave before the cut, or enter after it.`,
    offers: [{ label: "Keep them in view", command }],
  };
}
