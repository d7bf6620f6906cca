/** Keeps a cover, such as a blur, on the frames of its clip and above them, whichever command changes the clip. */
import { clipsOf, isSingle, named } from "../document/clips";
import {
  type Composition,
  type Element,
  type Values,
  childrenOf,
  compositionOf,
  elementsOf,
  indexOf,
  isObject,
  labelOf,
  parentOf,
  parse,
  steps,
  timingOf,
} from "../document/composition";
import { withFields } from "../document/json";
import { type Keyframe, isAt, sample, tracksOf } from "../document/keyframes";
import type { Span } from "../document/layout";
import { clipUnder, coveredId, coversOf } from "../document/references";
import { duplicated } from "./arrange";
import { type MotionRoles, itemsOf, roleOf } from "./catalogue";
import { type Context, type Edit, layoutOf, rounded, spanOf } from "./command";
import { levelOf } from "./presets";
import { removed } from "./removal";

/** In seconds. Times are written in milliseconds. */
const TOLERANCE = 0.002;

/** Seconds from the start of a clip. */
interface Range {
  start: number;
  end: number;
}

/** The range of a clip that plays after an edit, and how much faster it does. */
interface Part extends Range {
  rate: number;
}

function offsetOf(value: unknown): number {
  return isObject(value) ? Number(value.offset ?? 0) : 0;
}

function rangeOf({ time, duration }: Element, length: number): Range {
  const seconds = isObject(duration) ? length * Number(duration.factor ?? 1) + offsetOf(duration) : Number(duration);
  return { start: offsetOf(time), end: offsetOf(time) + seconds };
}

/** The `time` and `duration` of a cover that starts and ends so many seconds after its clip does. */
export function tiedTo(id: unknown, startOffset = 0, endOffset = 0): Values {
  return {
    time: { with: id, offset: rounded(startOffset) || undefined },
    duration: { of: id, offset: rounded(rounded(endOffset) - rounded(startOffset)) || undefined },
  };
}

function pathOfId(text: string, id: unknown): string {
  return [...elementsOf(parse(text))].find(([, element]) => element.id === id)?.[0] ?? "";
}

/** The keyframes of a cover that has lost its first `skipped` seconds. Throws if they would move it differently. */
function keyframesFrom(cover: Element, length: number, skipped: number, rate: number): Values {
  const tracks = tracksOf(cover, length);
  const moment = { elapsed: skipped, length, frame: TOLERANCE };
  const written = ({ seconds, ...keyframe }: Keyframe): Values => ({
    ...keyframe,
    time: Math.max(0, rounded((seconds - skipped) / rate)),
  });
  function continued(name: string, items: unknown): unknown {
    const track = tracks.get(name);
    if (!track && !skipped && rate === 1) return items;
    const first = track && sample(track, moment);
    if (!track || !first?.isExact)
      throw new Error(
        `“${labelOf(cover)}” would miss its footage: its keyframes of ${name} cannot continue there. Cut at a keyframe, or make them linear.`,
      );
    if (track.every(({ seconds }) => seconds > skipped)) return track.map(written);
    const later = track.filter((keyframe) => keyframe.seconds > skipped && !isAt(keyframe, moment));
    return [{ time: 0, value: first.value }, ...later.map(written)];
  }
  return Object.fromEntries(
    Object.entries(cover.keyframes ?? {}).map(([name, items]) => [name, continued(name, items)]),
  );
}

/** The fields with which a cover shows during `shown` in a part of its clip, which lasted `length` seconds. */
function fitted(cover: Element, length: number, shown: Range, part: Part): Values {
  const { start, end } = rangeOf(cover, length);
  return {
    ...tiedTo(coveredId(cover), (shown.start - part.start) / part.rate, (shown.end - part.end) / part.rate),
    ...(cover.keyframes && { keyframes: keyframesFrom(cover, end - start, shown.start - start, part.rate) }),
  };
}

/** Sets fields of each cover of a clip. A cover for which `change` gives nothing is deleted. */
function withCoversChanged(original: string, id: unknown, change: (cover: Element) => Values | undefined): string {
  const composition = parse(original);
  return coversOf(composition, pathOfId(original, id)).reduceRight((text, path) => {
    const fields = change(elementsOf(composition).get(path) ?? { type: "" });
    return fields ? withFields(text, steps(path), fields) : removed(text, path).text;
  }, original);
}

/** Gives the copy of a clip the covers of its original, each next to the one that it copies. Selects the copy. */
export function withCoversCopied(original: string, path: string, copy: string): Edit {
  const covers = coversOf(parse(original), path);
  if (!covers.length) return { text: original, selected: copy };
  const { text: withId, id } = named(original, copy);
  const text = covers.reduceRight((text, cover) => {
    const { time, duration } = elementsOf(parse(text)).get(cover) ?? { type: "" };
    const edit = duplicated(text, cover);
    return withFields(edit.text, steps(edit.selected), {
      time: { ...(isObject(time) && time), with: id },
      duration: isObject(duration) ? { ...duration, of: id } : duration,
    });
  }, withId);
  return { text, selected: pathOfId(text, id) };
}

/** Divides the covers of a clip that was split after `cut` of its `length` seconds. Selects the second part. */
export function withCoversSplit(
  original: string,
  paths: { first: string; second: string },
  { cut, length }: { cut: number; length: number },
  roles: MotionRoles,
): Edit {
  const elements = elementsOf(parse(original));
  const secondId = elements.get(paths.second)?.id;
  const inPart = (isFirst: boolean) => (cover: Element) => {
    const { start, end } = rangeOf(cover, length);
    const shown = isFirst ? { start, end: Math.min(end, cut) } : { start: Math.max(start, cut), end };
    if (shown.end - shown.start < TOLERANCE) return undefined;
    const part = isFirst ? { start: 0, end: cut, rate: 1 } : { start: cut, end: length, rate: 1 };
    const fields = fitted(cover, length, shown, part);
    if (shown.start === start && shown.end === end) return fields;
    // It would lift at the cut.
    const motion = itemsOf(cover.motion).filter((one) => roleOf(one, roles) !== (isFirst ? "exit" : "entrance"));
    return { ...fields, motion: motion.length ? motion : undefined };
  };
  let { text } = withCoversCopied(original, paths.first, paths.second);
  text = withCoversChanged(text, elements.get(paths.first)?.id, inPart(true));
  text = withCoversChanged(text, secondId, inPart(false));
  return { text, selected: pathOfId(text, secondId) };
}

/** Gives a freeze frame the covers of the first frame of `clip`, at rest. Selects the freeze frame. */
export function withCoversFrozen(original: string, clip: string, still: string): Edit {
  const copied = withCoversCopied(original, clip, still);
  const id = elementsOf(parse(original)).get(still)?.id;
  const text = withCoversChanged(copied.text, id, (cover) => {
    if (offsetOf(cover.time) > TOLERANCE) return undefined;
    const tracks = Object.entries(cover.keyframes ?? {});
    const keyframes = tracks.map(([name, track]) => [name, [{ time: 0, value: itemsOf(track)[0]?.value }]] as const);
    return { ...tiedTo(id), motion: undefined, keyframes: tracks.length ? Object.fromEntries(keyframes) : undefined };
  });
  return { text, selected: pathOfId(text, id) };
}

/** A cover whose middle was dragged off its clip and onto another belongs to that one. */
export function withCoverMoved(context: Context, original: string, { path, start, end }: Span): string {
  const composition = parse(original);
  const own = clipUnder(composition, path);
  if (!own) return original;
  const clips = clipsOf(composition, parentOf(path));
  const middle = (start + end) / 2;
  const below = layoutOf(context).elements.filter((span) => span.start <= middle && middle < span.end);
  const other = below.find((span) => clips.has(span.path) && clips.get(span.path)?.type !== "scene");
  if (!other || !isSingle(clips.get(other.path)) || below.some((span) => span.path === own)) return original;
  const { text, id } = named(original, other.path);
  return withFields(text, steps(path), tiedTo(id, start - other.start, end - other.end));
}

/** The paths of the covers and of their clips. */
function pairsOf(composition: Composition): { cover: string; clip: string }[] {
  return [...elementsOf(composition)].flatMap(([cover, element]) => {
    const clip = coveredId(element) && clipUnder(composition, cover);
    return clip ? [{ cover, clip }] : [];
  });
}

/** Whether its relative times alone keep it on its frames. */
function isWhole({ time, duration, keyframes }: Element): boolean {
  return !keyframes && !offsetOf(time) && isObject(duration) && !offsetOf(duration) && (duration.factor ?? 1) === 1;
}

/** After a trim or a change of speed, a cover hides the same frames. An edge that it shares with its clip stays there. */
export function withCoversRetimed({ text: original, inspect }: Context, edit: Edit): Edit {
  const before = compositionOf(original) ?? {};
  const after = compositionOf(edit.text) ?? {};
  const previous = elementsOf(before);
  const elements = elementsOf(after);
  const previousPairs = pairsOf(before);
  let { text } = edit;
  for (const pair of pairsOf(after)) {
    const cover = elements.get(pair.cover);
    const clip = elements.get(pair.clip);
    if (!cover || !clip || isWhole(cover)) continue;
    // A cover that the command has changed is where the command wants it.
    const was = previousPairs.find((one) => JSON.stringify(previous.get(one.cover)) === JSON.stringify(cover))?.clip;
    const old = previous.get(was ?? "");
    if (!was || !old || old.source_url !== clip.source_url || timingOf([old]) === timingOf([clip])) continue;
    const { layout, isValid } = inspect(edit.text);
    const oldSpan = spanOf(inspect(original).layout, was);
    const span = spanOf(layout, pair.clip);
    const rate = Number(clip.speed ?? 1) / Number(old.speed ?? 1);
    const from = (Number(clip.in_point ?? 0) - Number(old.in_point ?? 0)) / Number(old.speed ?? 1);
    if (!isValid || !oldSpan || !span || !(rate > 0) || !Number.isFinite(from + rate)) continue;
    const length = oldSpan.end - oldSpan.start;
    const part = { start: from, end: from + (span.end - span.start) * rate, rate };
    if (!from && rate === 1 && Math.abs(part.end - length) < TOLERANCE) continue;
    // One whose frames are gone keeps a frame at that edge, so that it grows with them when they return.
    const frame = rate / layout.frame_rate;
    const range = rangeOf(cover, length);
    const start =
      range.start < TOLERANCE
        ? part.start + range.start * rate
        : Math.max(part.start, Math.min(range.start, part.end - frame));
    const end = range.end > length - TOLERANCE ? part.end + (range.end - length) * rate : Math.min(range.end, part.end);
    text = withFields(
      text,
      steps(pair.cover),
      fitted(cover, length, { start, end: Math.max(end, start + frame) }, part),
    );
  }
  return { ...edit, text };
}

/** The covers that are stacked below their clips, with the `z_index` that would put them above. */
function buriedOf(composition: Composition): { path: string; cover: Element; z_index: number }[] {
  return pairsOf(composition).flatMap((pair) => {
    const siblings = childrenOf(composition, parentOf(pair.cover));
    const cover = siblings.get(pair.cover);
    const clip = siblings.get(pair.clip);
    if (!cover || !clip || [cover, clip].some(({ z_index }) => typeof z_index === "string")) return [];
    const z_index = levelOf(clip) + Number(indexOf(pair.cover) > indexOf(pair.clip));
    return levelOf(cover) < z_index ? [{ path: pair.cover, cover, z_index }] : [];
  });
}

/** Raises the covers that an edit has put below their clips. */
export function withCoversRaised({ text: original }: Context, edit: Edit): Edit {
  const known = buriedOf(compositionOf(original) ?? {}).map(({ cover }) => JSON.stringify(cover));
  return buriedOf(compositionOf(edit.text) ?? {})
    .filter(({ cover }) => !known.includes(JSON.stringify(cover)))
    .reduce(
      (edit, { path, cover, z_index }) => ({
        ...edit,
        text: withFields(edit.text, steps(path), { z_index }),
        note: edit.note ?? `“${labelOf(cover)}” stays above its clip.`,
      }),
      edit,
    );
}
