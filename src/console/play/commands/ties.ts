/** Ties an overlay to the frames of the clip that it is on, by `source_time`, and gives it seconds again. */
import type { FrameLayout } from "../../shared/api";
import { clipsOf, isSingle, named } from "../document/clips";
import { type Element, type Values, childrenOf, isObject, parentOf, parse, steps } from "../document/composition";
import {
  type Frame,
  type Shot,
  TOLERANCE,
  endOf,
  endTieOf,
  frameAt,
  overlaysOf,
  shotsOf,
  startTieOf,
} from "../document/footage";
import { nodeAt, withFields, withValue } from "../document/json";
import { variantsIn } from "../document/layers";
import { referencesOf } from "../document/references";
import { itemsOf } from "./catalogue";
import { type Command, type Context, type Edit, rounded, spanOf } from "./command";

/** Lists whose times are those of the output, unless the element's `time` is relative or it is in a scene. */
const OUTPUT_TIMED = [["motion"], ["trim_keyframes"], ["words"], ["word_animation", "words"]];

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

/** Gives an overlay a start in seconds. Its motions and words keep their distance from it. */
export function withStart(text: string, path: string, element: Element, time: number): string {
  const origin = isObject(element.time) ? 0 : Number(element.time ?? 0);
  const moved = withValue(text, [...steps(path), "time"], rounded(time));
  return withInnerTimesShifted(moved, path, { ...element, time }, time - origin);
}

/** Whether it plays from the first clip to the last, as a watermark does. */
export function isThroughout(shots: Shot[], { start, end }: { start: number; end: number }): boolean {
  return shots.length > 1 && start < TOLERANCE && end > endOf(shots) - TOLERANCE;
}

/** Whether an overlay was placed on particular footage. Music, end cards and what lasts to the end were not. */
function isOnFootage(shots: Shot[], element: Element, span: { start: number; end: number }): boolean {
  const { type, time, duration } = element;
  const isMusic = type === "audio" && (span.start < TOLERANCE || span.end > endOf(shots) - TOLERANCE);
  // A scene without a time follows the previous one, and captions without one have their own.
  const isPlaced = (time ?? null) !== null || (type !== "scene" && typeof duration === "number");
  const hasVariants = variantsIn(element).some((variant) => "time" in variant || "duration" in variant);
  return (
    isPlaced &&
    !isMusic &&
    !hasVariants &&
    typeof duration !== "string" &&
    span.start < endOf(shots) - TOLERANCE &&
    !isThroughout(shots, span)
  );
}

/** A tenth of a millisecond, which slow motion makes a millisecond. */
function written(sourceTime: number): number {
  return Number(sourceTime.toFixed(4));
}

/** On the first frame of a source, it starts with the clip, however much of that is trimmed off later. */
function startOn(id: string, { elapsed, sourceTime }: Frame): Values {
  if (sourceTime === undefined) return { with: id, offset: rounded(elapsed) || undefined };
  return { with: id, source_time: sourceTime < TOLERANCE ? undefined : written(sourceTime) };
}

/** Ties the numeric times of overlays, by default of all, to the frames that play then. `layout` is that of `original`. */
export function withTies(original: string, layout: FrameLayout, paths?: string[]): string {
  const composition = parse(original);
  const shots = shotsOf(composition, layout);
  const clipIds = shots.map(({ clip }) => clip.id);
  // A clip that is timed by an overlay cannot also time it.
  const anchors = referencesOf(composition)
    .filter(
      ({ owner, field }) => shots.some(({ path }) => path === owner) && ["time", "duration"].includes(String(field[0])),
    )
    .map(({ value }) => value);
  let text = original;
  function idOf({ shot }: Frame): string {
    const result = named(text, shot.path);
    text = result.text;
    return result.id;
  }
  for (const [path, element] of overlaysOf(composition)) {
    const span = spanOf(layout, path);
    if (!span || paths?.includes(path) === false || anchors.includes(element.id ?? "")) continue;
    const first = frameAt(shots, span.start);
    if (!first || !isSingle(first.shot.clip) || !isOnFootage(shots, element, span)) continue;
    if (typeof (element.time ?? 0) === "number") {
      const time = startOn(idOf(first), first);
      text = withValue(withInnerTimesShifted(text, path, element, -span.start), [...steps(path), "time"], time);
    } else if (!startTieOf(element) || !clipIds.some((id) => id === startTieOf(element))) {
      continue;
    }
    // Audio and videos play at their own speed.
    if (typeof element.duration !== "number" || ["audio", "video", "media"].includes(element.type)) continue;
    const last = frameAt(shots, span.start + element.duration, "end");
    if (last?.sourceTime === undefined || !isSingle(last.shot.clip)) continue;
    const duration = { until: idOf(last), source_time: written(last.sourceTime) };
    text = withValue(text, [...steps(path), "duration"], duration);
  }
  return text;
}

/** Gives the tied times of overlays their seconds in `layout`: those of all of `paths`, or only the ties to `clipIds`. */
export function withoutTies(original: string, layout: FrameLayout, paths: string[], clipIds?: unknown[]): string {
  const composition = parse(original);
  const ids = clipIds ?? [...clipsOf(composition, "").values()].map(({ id }) => id);
  const isTied = (id: unknown): boolean => Boolean(id) && ids.includes(id);
  let text = original;
  for (const [path, element] of overlaysOf(composition)) {
    const span = paths.includes(path) ? spanOf(layout, path) : undefined;
    if (!span) continue;
    const freesStart = isTied(startTieOf(element));
    if (freesStart) text = withStart(text, path, element, span.start);
    if (isTied(endTieOf(element)) || (freesStart && endTieOf(element)))
      text = withValue(text, [...steps(path), "duration"], rounded(span.end - span.start));
  }
  return text;
}

/** The context of a command that needs the times of `paths` in seconds. They are the same times, so it has the same layout. */
export function untied(context: Context, paths: string[]): Context {
  const overlays = [...overlaysOf(parse(context.text))].filter(([path]) => paths.includes(path));
  if (!overlays.some(([, one]) => startTieOf(one) ?? endTieOf(one))) return context;
  return withSameLayout(context, withoutTies(context.text, context.inspect(context.text).layout, paths));
}

/** Runs a command on an overlay's times in seconds. If it was tied, it is then tied to the frames where it has landed. */
export function inSeconds(context: Context, path: string, command: Command): Edit {
  const free = untied(context, [path]);
  const edit = command(free);
  if (free.text === context.text) return edit;
  const { layout, isValid } = context.inspect(edit.text);
  return isValid ? { ...edit, text: withTies(edit.text, layout, [path]) } : edit;
}

/** The context for another spelling of the same composition. */
export function withSameLayout(context: Context, text: string): Context {
  return { ...context, text, inspect: (other) => context.inspect(other === text ? context.text : other) };
}

/** Hands the ties to the frames after a split, which is `elapsed` into the clip `first`, over to its second part. */
export function withTiesSplit(original: string, first: string, second: Element, elapsed: number): string {
  const cut = Number(second.in_point ?? 0);
  let text = original;
  for (const [path, element] of childrenOf(parse(original), "")) {
    const { time, duration } = element;
    if (isObject(duration) && endTieOf(element) === first && Number(duration.source_time) > cut + TOLERANCE)
      text = withValue(text, [...steps(path), "duration", "until"], second.id);
    if (!isObject(time) || startTieOf(element) !== first) continue;
    const offset = Number(time.offset ?? 0) - elapsed;
    if (time.source_time !== undefined) {
      if (Number(time.source_time) > cut - TOLERANCE)
        text = withFields(text, [...steps(path), "time"], { after: undefined, with: second.id });
    } else if (offset > -TOLERANCE) {
      text = withFields(text, [...steps(path), "time"], { with: second.id, offset: rounded(offset) || undefined });
    }
  }
  return text;
}
