/** Points a field at another element. */
import type { JSONPath } from "jsonc-parser";
import { named } from "../document/clips";
import {
  type Composition,
  containerAt,
  elementsOf,
  isObject,
  isWithin,
  parentOf,
  parse,
  steps,
} from "../document/composition";
import { withValue } from "../document/json";
import { type Moment, poseOf } from "../document/keyframes";
import { wordsOf } from "../document/labels";
import { withPose } from "./animate";

/** These name an element of the same list. */
const AMONG_SIBLINGS = ["mask", "offset_path"];

/** The paths of the elements that a field of the element at `path` may name. `field` is relative to that element. */
export function candidatesFor(composition: Composition, path: string, field: JSONPath): string[] {
  const name = String(field[0] === "keyframes" ? field[1] : field[0]);
  const parent = parentOf(path);
  const isAim = ["x", "y", "focus"].includes(name);
  function suits(other: string): boolean {
    if (name === "focus") return isWithin(other, path);
    if (name === "transitions") return parentOf(other) === path;
    if (AMONG_SIBLINGS.includes(name)) return parentOf(other) === parent;
    return !isAim || ((!parent || isWithin(parentOf(other), parent)) && !isWithin(other, path));
  }
  return [...elementsOf(composition)]
    .filter(
      ([other, { type, visible }]) =>
        other !== path && suits(other) && !(isAim && (type === "audio" || visible === false)),
    )
    .map(([other]) => other);
}

/** The element at `target` gets an ID if it has none. */
export function withTarget(original: string, location: JSONPath, target: string): string {
  const { text, id } = named(original, target);
  return withValue(text, location, id);
}

/** Aims `x` or `y`: at the target of the other one, or else at a neighbour. If it is animated, that sets a keyframe. */
export function withAim(original: string, path: string, name: string, moment: Moment): string {
  const composition = parse(original);
  const element = containerAt(composition, path);
  const other = { ...element, ...poseOf(element, moment) }[name === "x" ? "y" : "x"];
  const candidates = candidatesFor(composition, path, [name]);
  const target = candidates.find((one) => parentOf(one) === parentOf(path)) ?? candidates[0];
  if (!target) throw new Error(`${wordsOf(name)} can aim at another element of the same box or scene. Add one first.`);
  const { text, id } = isObject(other) && other.of ? { text: original, id: other.of } : named(original, target);
  if (name in poseOf(element, moment)) return withPose(text, path, moment, { [name]: { of: id } });
  return withValue(text, [...steps(path), name], { of: id });
}
