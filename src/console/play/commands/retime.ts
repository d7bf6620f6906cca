/** Commands of the timeline: move, trim, split, freeze and close a gap. */
import type { ElementSpan, FrameLayout } from "../../shared/api";
import { chainOf, chainedAfter, clipsOf, isInClip, isSingle, named } from "../document/clips";
import {
  type Composition,
  type Element,
  type Values,
  childPath,
  childrenOf,
  elementsOf,
  indexOf,
  inline,
  isContainer,
  isObject,
  isWithin,
  labelOf,
  parentOf,
  parse,
  steps,
} from "../document/composition";
import type { Gap } from "../document/cuts";
import { frameAt, shotsOf } from "../document/footage";
import { nodeAt, withFields, withValue, without } from "../document/json";
import { wordsOf } from "../document/labels";
import { isBehindPeople } from "../document/people";
import { referencesOf } from "../document/references";
import { captionStyleOf } from "../document/twins";
import { duplicated, inserted } from "./arrange";
import { withCaptionsCopied } from "./captions";
import { type MotionRoles, type Role, itemsOf, roleOf } from "./catalogue";
import {
  type Context,
  type Edit,
  layoutOf,
  rippled,
  rounded,
  spanOf,
  withRoom,
  withoutBrokenTransitions,
} from "./command";
import { rejectIfCovered } from "./covers";
import { inSeconds, untied, withInnerTimesShifted, withTiesSplit } from "./ties";

export type Grip = "body" | "start" | "end";
/** The field that was typed. A drag of the end chooses one itself. */
type EndField = "out_point" | "duration";

/** With these, a time in the output does not give the time in the source. */
const NONLINEAR = ["keep", "remove", "remove_silence", "follow", "fit_speed"];
/** These run from the element's start, and would restart in its second part. */
const UNSPLITTABLE = `keyframes loop hold captions_url transcript_source word_animation counter marquee trim_keyframes
  mask`.split(/\s+/);

/** A freeze frame has the other fields of its video. */
const PLAYBACK = "id in_point out_point speed motion duck fade_out_duration".split(" ");
const FREEZE_SECONDS = 2;

/** Whether seconds can be added to a value: it is absent, a number or relative, but no expression. */
function isShiftable(value: unknown): boolean {
  return typeof (isObject(value) ? value.offset : value) !== "string";
}

function shifted(value: unknown, by: number): unknown {
  if (!isObject(value)) return Math.max(0, rounded(Number(value ?? 0) + by));
  return { ...value, offset: rounded(Number(value.offset ?? 0) + by) || undefined };
}

/** Whether its ends trim a source. */
export function playsSource({ type, loop, freeze_at, fit_speed }: Element): boolean {
  return ["video", "audio"].includes(type) && !loop && !fit_speed && (freeze_at ?? null) === null;
}

export function isLinear(element: Element): boolean {
  const isPlain = [element.in_point, element.out_point, element.speed].every(isShiftable);
  return isPlain && !element.keyframes?.speed && !NONLINEAR.some((field) => element[field]);
}

export function sourceTime({ in_point, speed }: Element, elapsed: number): number {
  return Math.max(0, rounded(Number(in_point ?? 0) + elapsed * Number(speed ?? 1)));
}

export function canDrag(element: Element, grip: Grip): boolean {
  // A scene without a time follows the previous one.
  const canMove = isShiftable(element.time) && (element.type !== "scene" || (element.time ?? null) !== null);
  const canResize = element.duration === "end" || isShiftable(element.duration);
  // These would restart later instead of losing their beginning.
  const restarts = element.type === "media" || (element.captions_url && !element.follow);
  if (grip === "start") return canMove && canResize && !restarts && (!playsSource(element) || isLinear(element));
  return grip === "body" ? canMove : canResize;
}

export function obstacleToDrag(element: Element): string {
  if (element.type === "scene" && (element.time ?? null) === null)
    return "A scene starts when the previous one ends. Drag its end, or its row under Elements.";
  return `That time of “${labelOf(element)}” depends on a formula or on its source. Change it under Timing.`;
}

/** Whether trimming its start leaves no gap: it is the first clip, or follows one. */
export function staysInPlace(composition: Composition, path: string): boolean {
  const clip = clipsOf(composition, parentOf(path)).get(path);
  return clip !== undefined && (isObject(clip.time) ? Boolean(clip.time.after && !isInClip(clip.time)) : !clip.time);
}

/** The seconds of source before its start. */
export function headroom(element: Element): number {
  return playsSource(element) ? Number(element.in_point ?? 0) / Number(element.speed ?? 1) : Infinity;
}

function startTrimmed(element: Element, by: number): Values {
  const { duration } = element;
  const isLength = typeof duration === "number" || (isObject(duration) && "of" in duration);
  return {
    ...(isLength && { duration: shifted(duration, -by) }),
    ...(playsSource(element) && { in_point: sourceTime(element, by) }),
  };
}

function endTrimmed(element: Element, { start, end }: ElementSpan, time: number, typed?: EndField): Values {
  const { type, duration, hold, out_point } = element;
  // An `out_point` survives a change of speed, but on audio it would extend the output.
  const prefersOutPoint = typed ? typed === "out_point" : type === "video" && !duration;
  const setsOutPoint = playsSource(element) && isLinear(element) && !hold && (out_point ?? prefersOutPoint);
  const fields: Values = setsOutPoint ? { out_point: sourceTime(element, time - start) } : {};
  if (duration || !setsOutPoint || typed === "duration")
    fields.duration =
      isObject(duration) && typed !== "duration" ? shifted(duration, time - end) : rounded(time - start);
  return fields;
}

/** Whether it can last for any time. */
function canStretch(element: Element): boolean {
  return typeof element.duration === "number" && !playsSource(element) && !element.repeat;
}

/** What has lasted to the end of a box or scene continues to. */
export function withContentToEnd(original: string, layout: FrameLayout, container: ElementSpan): string {
  let text = original;
  for (const [path, child] of childrenOf(parse(original), container.path)) {
    const span = spanOf(layout, path, container.start);
    if (!span || container.end - span.end > 0.5 / layout.frame_rate) continue;
    if (
      canStretch(child) &&
      !referencesOf(parse(text)).some(({ value, field }) => value === child.id && field[0] === "transitions")
    )
      text = withValue(text, [...steps(path), "duration"], "end");
    text = withContentToEnd(text, layout, span);
  }
  return text;
}

/** An overlay that ends with its scene or the video does so whatever their length. One on the last video alone ends with that. */
function withEndKept(context: Context, text: string, { path, start }: ElementSpan, end: number): string {
  const layout = layoutOf(context);
  const element = elementsOf(parse(text)).get(path);
  const isAtEnd = (time = Infinity): boolean => Math.abs(time - end) < 0.99 / layout.frame_rate;
  const ends = [
    layout.duration,
    ...layout.elements.filter((span) => !isWithin(span.path, path)).map((span) => span.end),
  ];
  if (!element || !canStretch(element) || clipsOf(parse(text), parentOf(path)).has(path) || !ends.some(isAtEnd))
    return text;
  const shot = parentOf(path) ? undefined : frameAt(shotsOf(parse(text), layout), start)?.shot;
  if (shot?.clip.type === "video" && isSingle(shot.clip) && isAtEnd(shot.end) && isAtEnd(layout.duration)) {
    const clip = named(text, shot.path);
    return withValue(clip.text, [...steps(path), "duration"], { until: clip.id });
  }
  const open = withValue(text, [...steps(path), "duration"], "end");
  const inspection = context.inspect(open);
  return inspection.isValid && isAtEnd(spanOf(inspection.layout, path, start)?.end) ? open : text;
}

/** Moves a grip to `time`. That of the body is the element's start. */
export function retimed(context: Context, span: ElementSpan, grip: Grip, time: number, typed?: EndField): Edit {
  return inSeconds(context, span.path, (context) => withGripAt(context, span, grip, time, typed));
}

function withGripAt(context: Context, span: ElementSpan, grip: Grip, time: number, typed?: EndField): Edit {
  const { path } = span;
  const composition = parse(context.text);
  const element = elementsOf(composition).get(path) ?? { type: "" };
  const by = time - span.start;
  const moves = grip === "body" || (grip === "start" && !staysInPlace(composition, path));
  const fields = {
    ...(moves && { time: shifted(element.time, by) }),
    ...(grip === "start" && startTrimmed(element, by)),
    ...(grip === "end" && endTrimmed(element, span, time, typed)),
  };
  const edit: Edit = { text: withFields(context.text, steps(path), fields), selected: path };
  if (grip === "body") edit.text = withInnerTimesShifted(edit.text, path, element, by);
  if (isContainer(element) && "duration" in fields) edit.text = withContentToEnd(edit.text, layoutOf(context), span);
  if (grip === "end") edit.text = withEndKept(context, edit.text, span, time);
  let growth = grip === "end" ? time - span.end : -by;
  // A typed duration may be meant for a loop.
  const isLimited = playsSource(element) && !element.hold && isLinear(element) && typed !== "duration";
  if (grip === "end" && growth > 0 && isLimited) {
    const whole = withFields(context.text, steps(path), { duration: undefined, out_point: undefined });
    const limit = spanOf(context.inspect(whole).layout, path, span.start)?.end ?? Infinity;
    if (time > limit) Object.assign(edit, { text: whole, note: "Its source ends there." });
    growth = Math.min(growth, limit - span.end);
  }
  if (!moves && staysInPlace(composition, path) && isSingle(element))
    edit.text = rippled(edit.text, layoutOf(context), span, growth);
  if (grip === "body" && chainOf(composition, path).length > 1)
    edit.text = rippled(edit.text, layoutOf(context), { ...span, end: span.start }, by);
  return withoutBrokenTransitions(context, edit);
}

/** Moves up the clip after a gap, and everything that starts later. */
export function withoutGap(context: Context, { start, next }: Gap): Edit {
  const by = start - next.start;
  const time = shifted(elementsOf(parse(context.text)).get(next.path)?.time, by);
  const moved = withValue(context.text, [...steps(next.path), "time"], time);
  const text = rippled(moved, layoutOf(context), { ...next, end: next.start }, by);
  return withoutBrokenTransitions(context, { text, selected: next.path });
}

function obstacleToSplit(element: Element, parent?: Element): string | undefined {
  if (isContainer(element)) return "split the elements in it instead";
  if (parent?.type === "box") return "its box lays it out";
  if (element.type === "media") return "it may be a video or an image";
  const field = [...NONLINEAR, ...UNSPLITTABLE].find(
    (field) => element[field] && !(field === "mask" && isBehindPeople(element)),
  );
  if (field) return `its second part cannot continue “${wordsOf(field)}”`;
  if (itemsOf(element.effects).some((effect) => effect.keyframes)) return "one of its effects has keyframes";
  if (itemsOf(element.motion).some((motion) => "time" in motion)) return "one of its motions has a time";
  return isSingle(element) && isLinear(element) && canDrag(element, "end") ? undefined : "the template computes it";
}

/** Splits the selected element at the playhead, or else the clip there. Selects the second part. */
export function split(given: Context, roles: MotionRoles): Edit {
  const context = untied(given, [given.selected]);
  const layout = layoutOf(context);
  const time = Math.round(context.time * layout.frame_rate) / layout.frame_rate;
  const composition = parse(context.text);
  const elements = elementsOf(composition);
  const spans = layout.elements.filter(
    ({ start, end }) => Math.min(time - start, end - time) > 0.9 / layout.frame_rate,
  );
  const span =
    spans.find(({ path }) => path === context.selected && !captionStyleOf(elements.get(path))) ??
    spans.findLast(({ path }) => clipsOf(composition, parentOf(path)).has(path));
  const element = span && elements.get(span.path);
  if (!span || !element) throw new Error("Move the playhead into the element that you want to split.");
  const first = span.path;
  const { text: original, id } = named(context.text, first);
  rejectIfCovered(composition, first);
  const isNeededWhole = referencesOf(composition).some(
    ({ field, value, hasPhrase }) =>
      value === id && (hasPhrase || ["mask", "of", "audio_source"].includes(String(field.at(-1)))),
  );
  const obstacle = isNeededWhole
    ? "a phrase, a mask, a waveform, a duration or a position needs all of it"
    : obstacleToSplit(element, elements.get(parentOf(first)));
  if (obstacle) throw new Error(`Cannot split “${labelOf(element)}”: ${obstacle}.`);

  const { text: copied, selected: second } = duplicated(original, first);
  let text = copied;
  // What refers to the element's end now means that of the second part.
  for (const { field, location, value } of referencesOf(parse(copied))) {
    const isEnd = ["after", "until", "from_id"].includes(String(field.at(-1)));
    if (value === id && isEnd && !nodeAt(copied, [...location.slice(0, -1), "source_time"]))
      text = withValue(text, location, named(copied, second).id);
  }
  function edit(path: string, fields: Values, dropped: Role): void {
    for (const [index, motion] of [...itemsOf(element?.motion).entries()].reverse()) {
      if (roleOf(motion, roles) === dropped) text = without(text, [...steps(path), "motion", index]);
    }
    text = withFields(text, steps(path), fields);
  }
  edit(first, { ...endTrimmed(element, span, time), fade_out_duration: undefined }, "exit");
  const entrance = { fade_in_duration: undefined, animation_preset: undefined };
  edit(second, { time: { after: id }, ...startTrimmed(element, time - span.start), ...entrance }, "entrance");
  text = withTiesSplit(text, id, elementsOf(parse(text)).get(second) ?? element, time - span.start);
  text = withCaptionsCopied(text, first, second);
  return withoutBrokenTransitions(context, { text, selected: second });
}

/** Pauses the video at the playhead: it plays, holds that frame, and resumes. */
export function freeze(context: Context, roles: MotionRoles): Edit {
  const { text, selected } = split({ ...context, selected: "" }, roles);
  const rest = elementsOf(parse(text)).get(selected);
  if (rest?.type !== "video") throw new Error("Move the playhead into the video that you want to freeze.");
  const look = Object.fromEntries(Object.entries(rest).filter(([name]) => !PLAYBACK.includes(name)));
  const still = { ...look, name: "Freeze frame", freeze_at: rest.freeze_at ?? rest.in_point, duration: FREEZE_SECONDS };
  const first = childPath(parentOf(selected), indexOf(selected) - 1);
  const chained = chainedAfter(inserted(text, selected, inline(still)).text, selected, first);
  return withRoom(context, { text: chained, selected });
}
