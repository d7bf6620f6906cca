/** Adds, changes and deletes the regions of `redact`. They belong to the source, so no other command needs to know them. */
import type { SourceBox } from "../../shared/api";
import { FOOTAGE, clipsOf } from "../document/clips";
import { type Values, elementsOf, inline, labelOf, parentOf, parse, scenesAbove, steps } from "../document/composition";
import { AXES, type Quad, type Vector, boundsOf, perAxis, pointAt, pointsOf, scaled } from "../document/geometry";
import { withFields, withItem, withValue, without } from "../document/json";
import { isAt, tracksOf } from "../document/keyframes";
import type { Box } from "../document/layout";
import { areaOf, fieldsOfArea, projectionOf, regionsOf, sourceMoment } from "../document/regions";
import { type Command, type Context, type Edit, layoutOf, rounded } from "./command";
import { rowsOf } from "./stacking";

/** In shares of what an element shows of its source. */
const NEW_SIZE: Vector = [0.3, 0.2];
/** In shares of the source. */
const MIN_SIDE = 0.002;
const MILLISECOND = 0.001;

/** A region in the middle of what `box` shows, or else of the source. */
export function newRegion(box?: Box): Values {
  const whole = pointsOf([0, 0, 1, 1]);
  const shown = box?.source ? pointsOf(box.corners).map(projectionOf(box.source).toSource) : whole;
  return fieldsOfArea(scaled(boundsOf(shown), NEW_SIZE, [0.5, 0.5]));
}

/** Of the footage at the playhead: the selected one, else the uppermost clip, video or image. Else the selected one. */
function footageInView(context: Context): string | undefined {
  const composition = parse(context.text);
  const elements = elementsOf(composition);
  const layout = layoutOf(context);
  // At the end of the video, the preview shows the last frame.
  const time = Math.min(context.time, layout.duration - 1 / layout.frame_rate) + MILLISECOND;
  const playing = layout.elements.filter(({ start, end }) => start <= time && time < end).map(({ path }) => path);
  const footage = rowsOf(composition).filter((path) => FOOTAGE.includes(elements.get(path)?.type ?? ""));
  const shown = footage.filter((path) => [...scenesAbove(path), path].every((one) => playing.includes(one)));
  return (
    shown.find((path) => path === context.selected) ??
    shown.find((path) => clipsOf(composition, parentOf(path)).has(path)) ??
    shown.find((path) => elements.get(path)?.type === "video") ??
    shown[0] ??
    footage.find((path) => path === context.selected)
  );
}

export function addRegion(context: Context): Edit {
  const path = footageInView(context);
  if (!path) throw new Error("Blur hides a region of a video or an image. Move the playhead to one, or select it.");
  const element = elementsOf(parse(context.text)).get(path);
  if (typeof element?.redact === "string") throw new Error(`A formula sets the regions of “${labelOf(element)}”.`);
  const region = newRegion(layoutOf(context).boxes.find((box) => box.path === path));
  const index = regionsOf(element).length;
  return {
    text: withItem(context.text, [...steps(path), "redact"], index, inline(region)),
    selected: path,
    region: index,
    note: `Drag the region over what you want to hide. It stays on that part of “${labelOf(element)}”.`,
  };
}

export function removeRegion(index: number): Command {
  return ({ text, selected }) => {
    const isLast = regionsOf(elementsOf(parse(text)).get(selected)).length === 1;
    const list = [...steps(selected), "redact"];
    return { text: without(text, isLast ? list : [...list, index]), selected, region: null };
  };
}

/** Moves the edges at the fractions `grip`, or without one the whole area. Neither leaves the source. */
export function draggedArea(area: Quad, grip: Vector | undefined, by: Vector): Quad {
  const inSource = (fraction: number): number => Math.max(0, Math.min(1, fraction));
  if (!grip) return { ...area, centre: perAxis((axis) => inSource(area.centre[axis] + by[axis])) };
  const near = pointAt(area, [0, 0]);
  const far = pointAt(area, [1, 1]);
  for (const axis of AXES) {
    if (grip[axis] === 0) near[axis] = Math.min(inSource(near[axis] + by[axis]), far[axis] - MIN_SIDE);
    if (grip[axis] === 1) far[axis] = Math.max(inSource(far[axis] + by[axis]), near[axis] + MIN_SIDE);
  }
  return boundsOf([near, far]);
}

/** Gives a region of the selected element another area. A field with keyframes gets one at the frame of `source`. */
export function placeRegion(index: number, source: SourceBox, area: Quad): Command {
  return ({ text: original, selected }) => {
    const region = regionsOf(elementsOf(parse(original)).get(selected))[index] ?? {};
    const location = [...steps(selected), "redact", index];
    const previous = fieldsOfArea(areaOf(region, source) ?? area);
    const moment = sourceMoment(source);
    let text = original;
    for (const [name, value] of Object.entries(fieldsOfArea(area))) {
      if (value === previous[name]) continue;
      const track = tracksOf(region, 0).get(name);
      if (!track) {
        text = withValue(text, [...location, name], value);
        continue;
      }
      const list = [...location, "keyframes", name];
      const current = track.findIndex((keyframe) => isAt(keyframe, moment));
      const earlier = track.filter(({ seconds }) => seconds < moment.elapsed);
      text =
        current < 0
          ? withItem(text, list, earlier.length, inline({ time: rounded(moment.elapsed), value }))
          : withValue(text, [...list, current, "value"], value);
    }
    return { text, selected };
  };
}

/** Makes the source frame at `time` the first or the last of a region. Its other edge goes if it is in the way. */
export function trimRegion(index: number, edge: "start" | "end", time: number): Command {
  return ({ text, selected }) => {
    const { start, end } = regionsOf(elementsOf(parse(text)).get(selected))[index] ?? {};
    const first = rounded(time);
    // A region hides every frame that it touches.
    const last = rounded(first + MILLISECOND);
    const fields =
      edge === "start"
        ? { start: first, ...(Number(end) <= first && { end: undefined }) }
        : { end: last, ...(Number(start) >= last && { start: undefined }) };
    return { text: withFields(text, [...steps(selected), "redact", index], fields), selected };
  };
}
