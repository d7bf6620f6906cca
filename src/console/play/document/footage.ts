/** Which frame of which clip plays at a time, and the elements that are tied to one. */
import type { ElementSpan, FrameLayout } from "../../shared/api";
import { clipsOf } from "./clips";
import { type Composition, type Element, type Values, childrenOf, isObject, parentOf } from "./composition";
import { coveredId } from "./references";

/** In seconds. Times are written in milliseconds. */
export const TOLERANCE = 0.002;

/** A clip on the timeline. */
export interface Shot extends ElementSpan {
  clip: Element;
}

/** A place in a clip: `sourceTime` if its source plays there, and otherwise only the seconds since its start. */
export interface Frame {
  shot: Shot;
  elapsed: number;
  sourceTime?: number;
}

/** A clip's end without the hold that a longer element gives it. */
function ownEndOf({ start, end, parts }: ElementSpan, { duration, hold, loop }: Element): number {
  const played = hold === true || loop ? undefined : parts?.at(-1)?.[1];
  return played ?? (typeof duration === "number" ? Math.min(end, start + duration) : end);
}

/** In the order of their starts. */
export function shotsOf(composition: Composition, layout: FrameLayout): Shot[] {
  const clips = clipsOf(composition, "");
  const shots = layout.elements.flatMap((span) => {
    const clip = clips.get(span.path);
    return clip ? [{ ...span, end: ownEndOf(span, clip), clip }] : [];
  });
  return shots.sort((one, other) => one.start - other.start);
}

export function endOf(shots: Shot[]): number {
  return Math.max(0, ...shots.map(({ end }) => end));
}

/** An estimated span has no `parts`, and is taken to play without cuts. */
function partsOf({ clip, parts, start, end }: Shot): number[][] {
  if (parts || clip.type !== "video" || (clip.freeze_at ?? null) !== null) return parts ?? [];
  const inPoint = Number(clip.in_point ?? 0);
  const outPoint = inPoint + (end - start) * Number(clip.speed ?? 1);
  return Number.isFinite(outPoint) ? [[start, end, inPoint, outPoint]] : [];
}

/** The frame that starts at `time`, or for an `end` the one that ends there. A gap belongs to the clip before it. */
export function frameAt(shots: Shot[], time: number, edge: "start" | "end" = "start"): Frame | undefined {
  const inside = edge === "start" ? time + TOLERANCE : time - TOLERANCE;
  const started = shots.filter(({ start }) => start <= inside);
  const shot = started.findLast(({ end }) => inside < end) ?? started.at(-1);
  if (!shot) return undefined;
  const elapsed = Math.max(0, time - shot.start);
  const part = partsOf(shot).find(([start = 0, end = 0]) => start <= inside && inside < end);
  if (!part) return { shot, elapsed };
  const [start = 0, end = 0, from = 0, to = 0] = part;
  const share = Math.max(0, Math.min(1, (time - start) / (end - start)));
  return { shot, elapsed, sourceTime: from + share * (to - from) };
}

/** When `shot` plays a frame that another version of it did. Nothing if it no longer does. */
export function timeOf(shot: Shot, { elapsed, sourceTime }: Frame): number | undefined {
  if (sourceTime === undefined) return shot.start + elapsed;
  const part = partsOf(shot).find(
    ([, , from = 0, to = 0]) => from - TOLERANCE <= sourceTime && sourceTime <= to + TOLERANCE,
  );
  if (!part) return undefined;
  const [start = 0, end = 0, from = 0, to = 0] = part;
  return start + ((sourceTime - from) / (to - from)) * (end - start);
}

/** The top-level elements that are no clips. */
export function overlaysOf(composition: Composition): Map<string, Element> {
  const clips = clipsOf(composition, "");
  return new Map([...childrenOf(composition, "")].filter(([path]) => !clips.has(path)));
}

function isPlain({ phrase, offset, source_time }: Values): boolean {
  return !phrase && typeof offset !== "string" && typeof source_time !== "string";
}

/** The ID of the clip that an element's start is tied to. Captions, waveforms and covers go with theirs by other rules. */
export function startTieOf(element: Element): unknown {
  const { time, follow, transcript_source, audio_source } = element;
  if (!isObject(time) || !isPlain(time) || coveredId(element) || (follow ?? transcript_source ?? audio_source))
    return undefined;
  return time.with ?? (time.source_time === undefined ? undefined : time.after);
}

export function endTieOf({ duration }: Element): unknown {
  return isObject(duration) && isPlain(duration) && duration.source_time !== undefined ? duration.until : undefined;
}

/** The seconds that a property panel shows in place of an element's source times. */
export function secondsOf(element: Element, span?: ElementSpan): Values {
  if (!span || parentOf(span.path)) return {};
  const hasSourceTime = isObject(element.time) && element.time.source_time !== undefined;
  const seconds = (value: number): number => Number(value.toFixed(3));
  return {
    ...(Boolean(startTieOf(element) && (hasSourceTime || endTieOf(element))) && { time: seconds(span.start) }),
    ...(Boolean(endTieOf(element)) && { duration: seconds(span.end - span.start) }),
  };
}
