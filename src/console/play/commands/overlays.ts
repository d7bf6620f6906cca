/**
 * The steps around a command that may move clips. Ties keep the overlays on their footage; these steps are for those whose
 * footage is gone, and for what belongs to the end of the video.
 */
import { clipsOf } from "../document/clips";
import { type Element, childrenOf, compositionOf, labelOf, parse, steps, timingOf } from "../document/composition";
import {
  type Shot,
  TOLERANCE,
  endOf,
  endTieOf,
  frameAt,
  overlaysOf,
  shotsOf,
  startTieOf,
  timeOf,
} from "../document/footage";
import { nodeAt, withValue } from "../document/json";
import type { Span } from "../document/layout";
import { successorsOf } from "../document/matching";
import { itemsOf } from "./catalogue";
import { type Command, type Context, type Edit, layoutOf, rounded, spanOf, withoutBrokenTransitions } from "./command";
import { withCoversKept } from "./covers";
import { isThroughout, withSameLayout, withStart, withTies, withoutTies } from "./ties";

/** An overlay that would start after the end still shows for this long. */
const MIN_SECONDS = 1;
export const FADE_SECONDS = 1;
/** The other fields that decide which frame a clip plays when. */
const PLAYBACK = ["source_url", "keep", "remove", "remove_silence", "freeze_at", "visible"];

function clipsIn(text: string): Element[] {
  return [...clipsOf(compositionOf(text) ?? {}, "").values()];
}

function movesClips(original: string, edited: string): boolean {
  const before = clipsIn(original);
  // A clip that only gets an ID has not moved.
  const after = clipsIn(edited).map((clip, index) => (before[index]?.id ? clip : { ...clip, id: before[index]?.id }));
  const playbackOf = (clips: Element[]): string =>
    timingOf(clips) +
    JSON.stringify(clips.map((clip) => [clip.keyframes?.speed, ...PLAYBACK.map((name) => clip[name])]));
  return playbackOf(before) !== playbackOf(after);
}

/** The IDs of the clips whose frames an edit has taken away: by a deletion, another source, a freeze or by hiding them. */
function retiredIds(original: string, edited: string): unknown[] {
  const remaining = [...childrenOf(parse(edited), "").values()];
  const isKept = (clip: Element): boolean =>
    remaining.some((one) => ["id", "source_url", "freeze_at", "visible"].every((name) => one[name] === clip[name]));
  return clipsIn(original).flatMap((clip) => (clip.id && !isKept(clip) ? [clip.id] : []));
}

/** Runs a command. If that moves clips, it runs again with the overlays tied to them. */
export function keepingOverlays(command: Command): Command {
  return (context) => {
    const plain = command(context);
    if (!compositionOf(context.text) || !compositionOf(plain.text)) return plain;
    if (!movesClips(context.text, plain.text)) return withMusicFaded(context, plain);
    const { layout, isValid } = context.inspect(context.text);
    const tied = withSameLayout(context, withTies(context.text, layout));
    const first = tied.text === context.text ? plain : command(tied);
    const overlays = [...overlaysOf(parse(tied.text)).keys()];
    const freed = withoutTies(tied.text, layout, overlays, retiredIds(tied.text, first.text));
    const edit = freed === tied.text ? first : command(withSameLayout(context, freed));
    // A tie may have closed a cycle. A wrong value keeps the ties, for the edit that corrects it.
    if (!context.inspect(edit.text).isValid) return context.inspect(plain.text).isValid ? plain : edit;
    return isValid ? withMusicFaded(context, withOverlaysPlaced(tied, edit)) : edit;
  };
}

/** A command with all its repairs: overlays follow their clips, and transitions across a new gap go. */
export function repaired(command: Command): Command {
  const joined = (context: Context, edit: Edit): Edit =>
    movesClips(context.text, edit.text) ? withoutBrokenTransitions(context, edit) : edit;
  const checked: Command = (context) => joined(context, withCoversKept(context, command(context)));
  // The overlays may have transitions of their own.
  return (context) => joined(context, keepingOverlays(checked)(context));
}

/** Audio that the end of the video newly cuts off fades out there. */
function withMusicFaded({ text: original, inspect }: Context, edit: Edit): Edit {
  const before = parse(original);
  const after = parse(edit.text);
  const unfaded = [...childrenOf(after, "")].filter(
    ([, { type, speech, fade_out_duration }]) => type === "audio" && !speech && fade_out_duration === undefined,
  );
  if (!unfaded.length || timingOf(before) === timingOf(after)) return edit;
  const was = inspect(original).layout;
  const { layout, isValid } = inspect(edit.text);
  const frame = 1 / layout.frame_rate;
  const previous = successorsOf(after, before);
  function isNewlyCut(path: string): boolean {
    const old = spanOf(was, previous.get(path) ?? "");
    const span = spanOf(layout, path);
    if (!old || !span || old.end > was.duration + frame) return false;
    const oldEnd = span.start + old.end - old.start;
    return span.end > layout.duration - frame && Math.max(span.end, oldEnd) > layout.duration + frame;
  }
  const text = unfaded
    .filter(([path]) => isValid && previous.has(path) && isNewlyCut(path))
    .reduce((text, [path]) => withValue(text, [...steps(path), "fade_out_duration"], FADE_SECONDS), edit.text);
  return { ...edit, text };
}

/** The clips before an edit, and after it. */
interface Shots {
  before: Shot[];
  after: Shot[];
}

/** When the frame that played at `time` plays now, if its clip still has it. */
function followed({ before, after }: Shots, time: number): number | undefined {
  const frame = frameAt(before, time);
  const shot = after.find(({ clip }) => clip.id && clip.id === frame?.shot.clip.id);
  return frame && shot && timeOf(shot, frame);
}

/** At another speed, the keyframes of an overlay that ends on a frame stay on theirs. */
function withKeyframesKept(original: string, shots: Shots, element: Element, was: Span, span: Span): string {
  const speedOf = (shots: Shot[]): string => JSON.stringify(shots.map(({ clip }) => [clip.id, clip.speed ?? 1]));
  const isSameCut = shots.before.every(({ clip }, index) => clip.id === shots.after[index]?.clip.id);
  if (!endTieOf(element) || !isSameCut || speedOf(shots.before) === speedOf(shots.after)) return original;
  let text = original;
  for (const [name, track] of Object.entries(element.keyframes ?? {})) {
    for (const [index, { time }] of itemsOf(track).entries()) {
      const location = [...steps(span.path), "keyframes", name, index, "time"];
      if (typeof time !== "number" || !nodeAt(text, location)) continue;
      const moved = followed(shots, was.start + time) ?? span.end + was.start + time - was.end;
      text = withValue(text, location, rounded(moved - span.start));
    }
  }
  return text;
}

/** The start and the length that an overlay should have, where its own times do not give them. */
function placeOf(
  shots: Shots,
  old: Element,
  element: Element,
  was: Span,
  span: Span,
): { start: number; length: number } {
  const { before, after } = shots;
  const growth = endOf(after) - endOf(before);
  const previousLength = was.end - was.start;
  const indexIn = (shots: Shot[], id: unknown): number => shots.findIndex(({ clip }) => id && clip.id === id);
  const own = before[indexIn(before, startTieOf(old))];
  const shot = after[indexIn(after, startTieOf(element))];
  let { start } = span;
  let length = span.end - span.start;
  if (shot) {
    const frame = frameAt(before, was.start);
    const isOnItsFrame = frame && Math.abs((timeOf(shot, frame) ?? Infinity) - start) < 5 * TOLERANCE;
    const clipsBetween = (shots: Shot[], one: Element): number =>
      indexIn(shots, endTieOf(one)) - indexIn(shots, startTieOf(one));
    if (endTieOf(element) && (!isOnItsFrame || clipsBetween(before, old) !== clipsBetween(after, element)))
      length = previousLength;
    // Its frame is trimmed off the end of its clip.
    if (own && was.start < own.end - TOLERANCE && start > shot.end - TOLERANCE)
      start = Math.max(shot.start, shot.end - previousLength);
    if (start !== span.start) length = previousLength;
  } else if (typeof (element.time ?? 0) === "number") {
    // An end card follows the last clip, and the overlay of a deleted clip goes to the cut.
    if (was.start > endOf(before) - TOLERANCE) start += growth;
    else if (own && indexIn(after, own.clip.id) < 0) start = own.start;
    else if (element.type !== "audio" && isThroughout(before, was)) length += growth;
  }
  if (was.start < endOf(before) - TOLERANCE && start > endOf(after) - TOLERANCE)
    start = Math.max(0, endOf(after) - (element.duration === "end" ? MIN_SECONDS : length));
  // It would outlast the footage, and play on black.
  if (was.end < endOf(before) + TOLERANCE) length = Math.min(length, endOf(after) - start);
  return { start, length };
}

/** `context` has the ties from before the edit. */
function withOverlaysPlaced(context: Context, edit: Edit): Edit {
  const before = parse(context.text);
  const after = parse(edit.text);
  const previous = successorsOf(after, before);
  const oldOverlays = overlaysOf(before);
  if (!oldOverlays.size) return edit;
  const oldLayout = layoutOf(context);
  const { layout } = context.inspect(edit.text);
  const shots = { before: shotsOf(before, oldLayout), after: shotsOf(after, layout) };
  if (!shots.before.length || !shots.after.length) return edit;
  let { text } = edit;
  const moved = [];
  for (const [path, element] of overlaysOf(after)) {
    const old = oldOverlays.get(previous.get(path) ?? "");
    const was = spanOf(oldLayout, previous.get(path) ?? "");
    const span = spanOf(layout, path);
    const hasOwnStart =
      startTieOf(element) ?? typeof (element.time ?? (element.type === "scene" ? undefined : 0)) === "number";
    if (!old || !was || !span || !hasOwnStart || element.repeat) continue;
    const { start, length } = placeOf(shots, old, element, was, span);
    const movesStart = Math.abs(start - span.start) > TOLERANCE && (element.time ?? null) !== null;
    const hasOwnLength = typeof element.duration === "number" || endTieOf(element);
    if (movesStart) text = withStart(text, path, element, start);
    if (hasOwnLength && length > TOLERANCE && (movesStart || Math.abs(length - span.end + span.start) > TOLERANCE))
      text = withValue(text, [...steps(path), "duration"], rounded(length));
    else text = withKeyframesKept(text, shots, element, was, span);
    if (movesStart && startTieOf(old)) moved.push(`“${labelOf(element)}”`);
  }
  const note =
    moved.length > 0 && `The footage under ${moved.join(" and ")} is gone, so it is on the nearest that is left.`;
  return { ...edit, text, note: [edit.note, note].filter(Boolean).join(" ") || undefined };
}
