/** Commands that add, change, move and remove an element's keyframes. */
import type { JSONPath } from "jsonc-parser";
import {
  type Element,
  type Values,
  containerAt,
  elementsOf,
  inline,
  isContainer,
  parentOf,
  parse,
  steps,
} from "../document/composition";
import { AXES } from "../document/geometry";
import { nodeAt, withFields, withItem, withValue, without } from "../document/json";
import { type Keyframe, type Moment, isAt, momentOf, sample, tracksOf } from "../document/keyframes";
import { inUnitOf, quantity } from "../document/lengths";
import { POSITION, SIZE, placementsOf } from "../document/placement";
import { type Context, type Edit, layoutOf, rounded, spanOf, validated } from "./command";

function trackAt(path: string, name: string): JSONPath {
  return [...steps(path), "keyframes", name];
}

/** Among percentages, seconds would be out of order at another duration. */
function timeIn(track: Keyframe[], { elapsed, length }: Moment): number | string {
  const isRelative = track.some(({ time }) => quantity(time)?.unit === "%");
  return isRelative ? `${rounded((100 * elapsed) / length)}%` : rounded(elapsed);
}

function withKeyframe(text: string, path: string, moment: Moment, name: string, value: unknown): string {
  const track = tracksOf(containerAt(parse(text), path), moment.length).get(name) ?? [];
  const index = track.findIndex((keyframe) => isAt(keyframe, moment));
  if (index >= 0) return withValue(text, [...trackAt(path, name), index, "value"], value);
  const earlier = track.filter(({ seconds }) => seconds < moment.elapsed).length;
  return withItem(text, trackAt(path, name), earlier, inline({ time: timeIn(track, moment), value }));
}

/** A keyframe holds every animated field, so that a later change starts from it. */
function withAllHeld(original: string, path: string, moment: Moment): string {
  let text = original;
  for (const [name, track] of tracksOf(containerAt(parse(text), path), moment.length)) {
    const { value, isExact } = sample(track, moment);
    if (isExact) text = withKeyframe(text, path, moment, name, value);
  }
  return text;
}

/** Sets fields: an animated one at the playhead, and another for good. */
export function withPose(original: string, path: string, moment: Moment, fields: Values): string {
  const tracks = tracksOf(containerAt(parse(original), path), moment.length);
  return Object.entries(fields).reduce(
    (text, [name, value]) =>
      tracks.has(name)
        ? withKeyframe(text, path, moment, name, value)
        : withFields(text, steps(path), { [name]: value }),
    Object.keys(fields).some((name) => tracks.has(name)) ? withAllHeld(original, path, moment) : original,
  );
}

/** Position, size and opacity. */
function animatable(context: Context, element: Element): Values {
  if (element.type === "audio") return { volume: element.volume ?? 100 };
  const { selected } = context;
  const composition = parse(context.text);
  const hasSize = element.type !== "text" && !isContainer(element) && SIZE.every((side) => quantity(element[side]));
  const isInFlow = containerAt(composition, parentOf(selected))?.type === "box" && element.position !== "absolute";
  const size =
    hasSize && !isInFlow
      ? { width: element.width, height: element.height }
      : { scale: quantity(element.scale)?.amount ?? element.scale ?? 100 };
  const fields: Values = { ...size, opacity: element.opacity ?? 100 };
  const placement = placementsOf(composition, layoutOf(context)).find(({ box }) => box.path === selected);
  for (const axis of AXES.filter((axis) => !isInFlow && !element.offset_path && placement?.isFree[axis] !== false)) {
    const drawn =
      placement &&
      inUnitOf("0%", placement.box.position[axis] ?? 0, placement.box.container[axis] ?? 0, placement.layout);
    fields[POSITION[axis]] = element[POSITION[axis]] ?? drawn ?? "50%";
  }
  return fields;
}

/** Adds a keyframe at the playhead, which changes nothing in the video. */
export function addKeyframe(context: Context): Edit {
  const { selected, time } = context;
  const element = elementsOf(parse(context.text)).get(selected);
  const span = spanOf(layoutOf(context), selected, time);
  if (!element || !span || rounded(time - span.start) < 0 || rounded(time - span.end) > 0)
    throw new Error("Select an element, and move the playhead into it.");
  if (typeof element.keyframes === "string") throw new Error("An expression sets this element's keyframes.");
  const moment = momentOf(layoutOf(context), selected, time);
  let { text } = context;
  for (const [name, value] of Object.entries(animatable(context, element))) {
    if (!element.keyframes?.[name] && quantity(value)) text = withKeyframe(text, selected, moment, name, value);
  }
  text = withAllHeld(text, selected, moment);
  return validated(context, {
    text,
    selected,
    kind: "gesture",
    startsKeyframing: true,
    note: "Move the playhead, and drag the element or change a field marked ◆.",
  });
}

/** A field whose last keyframe goes keeps that value. */
export function removeKeyframe(context: Context): Edit {
  const { selected } = context;
  const moment = momentOf(layoutOf(context), selected, context.time);
  let { text } = context;
  for (const [name, track] of tracksOf(containerAt(parse(text), selected), moment.length)) {
    const index = track.findIndex((keyframe) => isAt(keyframe, moment));
    if (index < 0) continue;
    if (track.length > 1) text = without(text, [...trackAt(selected, name), index]);
    else text = withValue(without(text, trackAt(selected, name)), [...steps(selected), name], track[0]?.value);
  }
  const keyframes = [...steps(selected), "keyframes"];
  return {
    text: nodeAt(text, keyframes)?.children?.length ? text : without(text, keyframes),
    selected,
    kind: "gesture",
  };
}

/** Both times are those of the output. */
export function moveKeyframe(context: Context, path: string, from: number, to: number): Edit {
  const source = momentOf(layoutOf(context), path, from);
  const elapsed = Math.max(0, Math.min(source.length, source.elapsed + to - from));
  let { text } = context;
  for (const [name, track] of tracksOf(containerAt(parse(text), path), source.length)) {
    const index = track.findIndex((keyframe) => isAt(keyframe, source));
    if (index < 0) continue;
    if (
      elapsed < (track[index - 1]?.seconds ?? -Infinity) + source.frame / 2 ||
      elapsed > (track[index + 1]?.seconds ?? Infinity) - source.frame / 2
    )
      throw new Error("A keyframe cannot pass its neighbours.");
    text = withValue(text, [...trackAt(path, name), index, "time"], timeIn(track, { ...source, elapsed }));
  }
  return { text, selected: path, kind: "gesture", startsKeyframing: true, time: from + elapsed - source.elapsed };
}
