/** Rejects the edits that would move footage from under a shape that is tied to it, such as a saved design's blur. */
import {
  type Composition,
  type Element,
  compositionOf,
  elementsOf,
  isObject,
  labelOf,
  parentOf,
} from "../document/composition";
import { successorsOf } from "../document/matching";
import { clipUnder, coveredId } from "../document/references";
import type { Context, Edit } from "./command";
import { stackOf } from "./stacking";

/** These decide which frame plays how long after a clip's start, or before its end. */
const PLAYBACK = ["in_point", "out_point", "speed", "duration"];

function isAbove(composition: Composition, cover: string, clip: string): boolean {
  const stack = stackOf(composition, parentOf(cover));
  return stack.indexOf(cover) < stack.indexOf(clip);
}

/** The paths of the covers and of their clips. */
function pairsOf(composition: Composition): { cover: string; clip: string }[] {
  return [...elementsOf(composition)].flatMap(([cover, element]) => {
    const clip = coveredId(element) && clipUnder(composition, cover);
    return clip && isAbove(composition, cover, clip) ? [{ cover, clip }] : [];
  });
}

/** Whether its relative times alone keep it on its frames. */
function isWhole({ time, duration, keyframes }: Element): boolean {
  return !keyframes && isObject(time) && !time.offset && isObject(duration) && !duration.offset && !duration.factor;
}

function separationOf(cover?: Element): Error {
  return new Error(
    `Not applied: “${labelOf(cover)}” would no longer cover its clip. Hide that region with Blur instead, and delete the shape.`,
  );
}

/** For a command that copies, divides or shrinks the element at `path`. */
export function rejectIfCovered(composition: Composition, path: string): void {
  const pair = pairsOf(composition).find(({ clip }) => clip === path);
  if (pair) throw separationOf(elementsOf(composition).get(pair.cover));
}

/** Throws if an edit puts a cover below its clip, or moves the frames under one that is trimmed or has keyframes. */
export function withCoversKept({ text }: Context, edit: Edit): Edit {
  const before = compositionOf(text) ?? {};
  const pairs = pairsOf(before);
  const after = pairs.length ? compositionOf(edit.text) : undefined;
  if (!after) return edit;
  const successors = successorsOf(before, after);
  for (const pair of pairs) {
    const coverPath = successors.get(pair.cover);
    const clipPath = successors.get(pair.clip);
    const cover = elementsOf(after).get(coverPath ?? "");
    if (!cover || !coverPath || !clipPath) continue;
    const playbackOf = (composition: Composition, path: string): string =>
      JSON.stringify(PLAYBACK.map((name) => elementsOf(composition).get(path)?.[name]));
    const isRetimed = playbackOf(before, pair.clip) !== playbackOf(after, clipPath);
    if (!isAbove(after, coverPath, clipPath) || (isRetimed && !isWhole(cover))) throw separationOf(cover);
  }
  return edit;
}
