/** Keeps titles, shapes and audio with the footage that they were placed on, whichever command moves the clips. */
import type { FrameLayout } from "../../shared/api";
import { clipsOf } from "../document/clips";
import { type Element, childrenOf, compositionOf, parentOf, steps, timingOf } from "../document/composition";
import { nodeAt, withValue } from "../document/json";
import { successorsOf } from "../document/matching";
import { referencesOf } from "../document/references";
import { itemsOf } from "./catalogue";
import { type Context, type Edit, rounded, spanOf, withoutBrokenTransitions } from "./command";
import { withCoversRaised, withCoversRetimed } from "./covers";

/** Lists whose times are those of the output, unless the element's `time` is relative or it is in a scene. */
const OUTPUT_TIMED = [["motion"], ["trim_keyframes"], ["words"], ["word_animation", "words"]];
/** An overlay whose footage is gone still shows for this long. */
const MIN_SECONDS = 1;
export const FADE_SECONDS = 1;

interface Shot {
  clip: Element;
  path: string;
  start: number;
  end: number;
}

/** Shifts the times of an element's motions and words, where they do not count from its start. */
export function withInnerTimesShifted(original: string, path: string, element: Element, by: number): string {
  if (parentOf(path) || typeof (element.time ?? 0) !== "number") return original;
  let text = original;
  for (const list of OUTPUT_TIMED.filter((list) => !(element.follow && list.includes("words")))) {
    const items = itemsOf(list.reduce((value: unknown, name) => itemsOf([value])[0]?.[name], element));
    for (const location of items.flatMap((_, index) =>
      ["time", "start", "end"].map((name) => [...steps(path), ...list, index, name]),
    )) {
      const seconds: unknown = nodeAt(text, location)?.value;
      if (typeof seconds === "number") text = withValue(text, location, Math.max(0, rounded(seconds + by)));
    }
  }
  return text;
}

function shotsOf(clips: Map<string, Element>, layout?: FrameLayout): Shot[] {
  const shots = (layout?.elements ?? []).flatMap((span) => {
    const clip = clips.get(span.path);
    return clip ? [{ ...span, clip }] : [];
  });
  return shots.sort((one, other) => one.start - other.start);
}

/** The time at which the frame that was at `time` now plays. */
function followed(time: number, before: Shot[], after: Shot[]): number {
  const was = before.findLast(({ start }) => rounded(start) <= time);
  // The times of repeated clips differ between rows.
  if (!was || was.clip.repeat) return time;
  const sourceTime = Number(was.clip.in_point ?? 0) + (time - was.start) * Number(was.clip.speed ?? 1);
  const isSplitOff = ({ clip }: Shot): boolean =>
    clip.source_url === was.clip.source_url &&
    Number(clip.in_point) > Number(was.clip.in_point ?? 0) &&
    Number(clip.in_point) <= sourceTime &&
    before.every((shot) => shot.clip.in_point !== clip.in_point);
  const now =
    after.find(isSplitOff) ??
    after.find(({ clip, path }) => (was.clip.id ? clip.id === was.clip.id : path === was.path));
  if (!now) return was.start + Math.max(0, time - was.end);
  const elapsed = (sourceTime - Number(now.clip.in_point ?? 0)) / Number(now.clip.speed ?? 1);
  return now.start + Math.max(0, Number.isFinite(elapsed) ? elapsed : time - was.start);
}

/** Whether the same clips play in the same order, and one of them at another speed. */
function hasNewSpeed(before: Shot[], after: Shot[]): boolean {
  const isSameCut = before.length === after.length && before.every(({ path }, index) => path === after[index]?.path);
  return isSameCut && before.some(({ clip }, index) => (clip.speed ?? 1) !== (after[index]?.clip.speed ?? 1));
}

/** Gives a visual overlay's end and keyframes the times that `moved` gives their frames. */
function withFramesKept(original: string, path: string, element: Element, moved: (time: number) => number): string {
  const start = Number(element.time ?? 0);
  const keyframes = Object.entries(element.keyframes ?? {}).flatMap(([name, track]) =>
    itemsOf(track).map((_, index) => [...steps(path), "keyframes", name, index, "time"]),
  );
  let text = original;
  for (const location of [[...steps(path), "duration"], ...keyframes]) {
    const seconds: unknown = nodeAt(text, location)?.value;
    if (typeof seconds === "number") text = withValue(text, location, rounded(moved(start + seconds) - moved(start)));
  }
  return text;
}

/** The step after every command: if it has moved clips, their overlays follow, and transitions across a new gap go. */
export function repaired(context: Context, original: Edit): Edit {
  const edit = withCoversRaised(context, original);
  const [before = [], after = []] = [context, edit].map(({ text }) => [
    ...clipsOf(compositionOf(text) ?? {}, "").values(),
  ]);
  // A clip that only gets an ID has not moved.
  const asBefore = after.map((clip, index) => (before[index]?.id ? clip : { ...clip, id: before[index]?.id }));
  if (timingOf(before) === timingOf(asBefore)) return withCoversRetimed(context, edit);
  // The overlays need the layout of a valid composition, and may have transitions of their own.
  const valid = withCoversRetimed(context, withoutBrokenTransitions(context, edit));
  return withMusicFaded(context, withoutBrokenTransitions(context, withOverlaysKept(context, valid)));
}

/** Audio that the end of the video newly cuts off fades out there. */
function withMusicFaded({ text: original, inspect }: Context, edit: Edit): Edit {
  const unfaded = [...childrenOf(compositionOf(edit.text) ?? {}, "")].filter(
    ([, { type, speech, fade_out_duration }]) => type === "audio" && !speech && fade_out_duration === undefined,
  );
  if (!unfaded.length) return edit;
  const before = inspect(original).layout;
  const after = inspect(edit.text).layout;
  const isCut = (layout: FrameLayout, path = ""): boolean =>
    (spanOf(layout, path)?.end ?? 0) > layout.duration + 1 / layout.frame_rate;
  const previous = successorsOf(compositionOf(edit.text) ?? {}, compositionOf(original) ?? {});
  const text = unfaded
    .filter(([path]) => isCut(after, path) && !isCut(before, previous.get(path)))
    .reduce((text, [path]) => withValue(text, [...steps(path), "fade_out_duration"], FADE_SECONDS), edit.text);
  return { ...edit, text };
}

function withOverlaysKept({ text: original, inspect }: Context, edit: Edit): Edit {
  const composition = compositionOf(edit.text) ?? {};
  const previous = clipsOf(compositionOf(original) ?? {}, "");
  const clips = clipsOf(composition, "");
  // Moving what a clip is timed by would move that clip again.
  const anchors = referencesOf(composition).flatMap(({ owner, value }) => (clips.has(owner) ? [value] : []));
  const overlays = [...childrenOf(composition, "")].filter(
    ([path, { id, type, time }]) =>
      !clips.has(path) &&
      !anchors.includes(id ?? "") &&
      typeof (time ?? (type === "scene" ? undefined : 0)) === "number",
  );
  if (!overlays.length) return edit;
  const successors = successorsOf(compositionOf(original) ?? {}, composition);
  const before = shotsOf(previous, inspect(original).layout).map((shot) => ({
    ...shot,
    path: successors.get(shot.path) ?? shot.path,
  }));
  const after = shotsOf(clips, inspect(edit.text).layout);
  if (!before.length || !after.length) return edit;
  const previousEnd = rounded(Math.max(...before.map(({ end }) => end)));
  const end = Math.max(...after.map(({ end }) => end));

  let { text } = edit;
  for (const [path, element] of overlays) {
    const start = Number(element.time ?? 0);
    const previousLength = Number(element.duration) || 0;
    // Audio and videos play at their own speed.
    if (hasNewSpeed(before, after) && !["audio", "video"].includes(element.type) && start < previousEnd)
      text = withFramesKept(text, path, element, (time) =>
        time < previousEnd ? followed(time, before, after) : time + end - previousEnd,
      );
    if (typeof element.time !== "number" && element.type !== "audio") continue;
    const length = Number(nodeAt(text, [...steps(path), "duration"])?.value) || 0;
    // An opening title stays at the start, and an end card after the last clip.
    let time = start && followed(start, before, after);
    if (start >= previousEnd) time = start + end - previousEnd;
    else if (time >= end) time = Math.max(0, end - (length || MIN_SECONDS));
    if (rounded(time - start)) {
      text = withValue(text, [...steps(path), "time"], rounded(time));
      text = withInnerTimesShifted(text, path, element, time - start);
    }
    // It would outlast the footage, and play on black.
    if (rounded(start + previousLength) <= previousEnd && rounded(time + length - end) > 0)
      text = withValue(text, [...steps(path), "duration"], rounded(end - time));
  }
  return { ...edit, text };
}
