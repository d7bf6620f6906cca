/** What moving and resizing write, and where they snap. Distances are in canvas pixels. */
import { FOOTAGE } from "../document/clips";
import { type Values, isObject } from "../document/composition";
import {
  AXES,
  type Axis,
  type Quad,
  type Vector,
  add,
  dot,
  fromBasis,
  linesOf,
  perAxis,
  pointAt,
  rotated,
  scaled,
  times,
  toBasis,
} from "../document/geometry";
import { momentOf } from "../document/keyframes";
import { DEFAULT_FONT_SIZE, inUnitOf, quantity, toPixels } from "../document/lengths";
import { MARGINS, POSITION, type Placement, SIZE, isDraggable, isGroup, marginsOf } from "../document/placement";
import { MOTION_SECONDS, itemsOf } from "./catalogue";

/** A drag with a smaller slope stays on its axis. */
const AXIS_SLOPE = 0.1;
/** An element is at an edge within this share of the canvas. */
const EDGE_SHARE = 0.12;
const MIN_SIZE = 4;
/** In degrees. */
const ANGLE_STEP = 45;
const ANGLE_SNAP = 3;

/** These turn or scale about the anchor, or give its copies other sizes. */
const PIVOTING = "z_rotation x_rotation y_rotation scale x_scale y_scale keyframes repeat".split(" ");

export const HANDLES: Record<string, Vector> = {
  n: [0.5, 0],
  e: [1, 0.5],
  s: [0.5, 1],
  w: [0, 0.5],
  nw: [0, 0],
  ne: [1, 0],
  sw: [0, 1],
  se: [1, 1],
};

export interface Snapping {
  others: Quad[];
  /** 0 turns snapping off. */
  distance: number;
}

export interface Guide {
  axis: Axis;
  line: number;
  /** The movement that reaches the line. */
  offset: number;
}

export interface Outcome {
  /** The gesture takes `from` to `quad`. */
  from: Quad;
  quad: Quad;
  guides: Guide[];
  fields: Values;
}

export interface Handle {
  name: string;
  quad: Quad;
  /** The handle and the point that stays in place, in fractions of `quad`. */
  at: Vector;
  pivot: Vector;
  axes: Axis[];
  /** The field that it multiplies, instead of setting the size. */
  scales?: "font_size" | "scale";
}

/** The line nearest to one of `moving`. Those of the canvas take precedence. */
function snap({ layout }: Placement, moving: number[], axis: Axis, { others, distance }: Snapping): Guide | undefined {
  const nearest = (lines: number[]): Guide | undefined =>
    lines
      .flatMap((line) => moving.map((from) => ({ axis, line, offset: line - from })))
      .filter(({ offset }) => Math.abs(offset) < distance)
      .sort((one, other) => Math.abs(one.offset) - Math.abs(other.offset))[0];
  const side = layout[SIZE[axis]];
  return nearest([side / 2, 0, side]) ?? nearest(others.flatMap((quad) => linesOf(quad, axis)));
}

/** Opposite margins change by opposite amounts, so the element moves and its siblings stay. */
function marginFields({ box, element, layout, isFree }: Placement, by: Vector): Values {
  const margins = marginsOf(element);
  const axes = AXES.filter((axis) => isFree[axis] && Math.abs(by[axis]) >= 0.5);
  for (const axis of axes) {
    for (const [index, side] of MARGINS[axis].entries()) {
      const pixels = toPixels(margins[side], box.container[0] ?? 0, layout);
      if (pixels === undefined) continue;
      const length = inUnitOf(
        pixels ? margins[side] : "0vmin",
        pixels + (index ? -by[axis] : by[axis]),
        box.container[0] ?? 0,
        layout,
      );
      margins[side] = String(length);
    }
  }
  return axes.length ? { margin: margins.join(" ") } : {};
}

/** The fields that move an element by a distance in its container. */
export function positionFields(placement: Placement, by: Vector): Values {
  const { box, element, layout, isFree } = placement;
  if (box.in_flow) return marginFields(placement, by);
  const fields: Values = {};
  for (const axis of AXES.filter((axis) => isFree[axis] && Math.abs(by[axis]) >= 0.5)) {
    const pixels = (box.position[axis] ?? 0) + by[axis];
    fields[POSITION[axis]] = inUnitOf(element[POSITION[axis]], pixels, box.container[axis] ?? 0, layout);
  }
  return fields;
}

/** Whether its words decide its size. Without a background, the layout has only the height of a text's letters. */
function fitsWords({ box, element, stated }: Placement, axis: Axis): boolean {
  const isText = element.type === "text" && Boolean(element.text ?? element.spans) && (!axis || !!element.background);
  return !box.in_flow && stated[axis] === "auto" && (isText || (element.type === "box" && !isGroup(element)));
}

/** During an entrance or an exit, the layout may have another size than the element's own. */
function isAtRest({ box, element, layout }: Placement): boolean {
  const { elapsed, length } = momentOf(layout, box.path);
  return itemsOf(box.span?.copy?.motion ?? element.motion).every(({ time, delay, duration = MOTION_SECONDS }) => {
    const end = (Number(time) || 0) + (Number(delay) || 0) + Number(duration);
    return Math.min(elapsed, length - elapsed) >= end;
  });
}

/** Whether another anchor would change nothing but the side to which it grows. */
function canReanchor(placement: Placement, axis: Axis): boolean {
  const { box, element, layout, anchor } = placement;
  const stated = element[`${POSITION[axis]}_anchor`];
  return (
    fitsWords(placement, axis) &&
    isAtRest(placement) &&
    !placement.isAnchorFixed &&
    !PIVOTING.some((field) => element[field]) &&
    box.span?.branches?.[POSITION[axis]] === undefined &&
    Math.abs((box.container[axis] ?? 0) - layout[SIZE[axis]]) < 1 &&
    (!stated || (quantity(stated)?.unit === "%" && [0, 0.5, 1].includes(anchor[axis])))
  );
}

/** As `positionFields`. What fits its words is anchored at the edge that it is near, so that it grows away from it. */
export function movedFields(placement: Placement, by: Vector): Values {
  const { box, layout, size, anchor, isFree } = placement;
  const anchors = perAxis((axis) => {
    if (!isFree[axis] || Math.abs(by[axis]) < 0.5 || !canReanchor(placement, axis)) return anchor[axis];
    const side = layout[SIZE[axis]];
    const before = (box.position[axis] ?? 0) + by[axis] - anchor[axis] * size[axis];
    const after = side - before - size[axis];
    if (Math.abs(before - after) < 2) return 0.5;
    const isAtEdge = Math.min(before, after) < Math.min(EDGE_SHARE * side, Math.max(before, after) / 2);
    return isAtEdge ? Number(after < before) : anchor[axis];
  });
  const fields: Values = positionFields(placement, by);
  for (const axis of AXES.filter((axis) => anchors[axis] !== anchor[axis])) {
    const name = POSITION[axis];
    const pixels = (box.position[axis] ?? 0) + by[axis] + (anchors[axis] - anchor[axis]) * size[axis];
    fields[name] = inUnitOf(placement.element[name], pixels, box.container[axis] ?? 0, layout);
    fields[`${name}_anchor`] = `${100 * anchors[axis]}%`;
  }
  return fields;
}

export function move(placement: Placement, pointer: Vector, snapping: Snapping): Outcome {
  const { box, element, layout, axes, outline, isFree } = placement;
  const longer = Math.max(...pointer.map(Math.abs));
  const drift = snapping.distance && Math.min(longer, Math.max(snapping.distance, longer * AXIS_SLOPE));
  const straight = perAxis((axis) => (Math.abs(pointer[axis]) < drift ? 0 : pointer[axis]));
  const dragged = { ...outline, centre: add(outline.centre, straight) };
  const guides = perAxis((axis) =>
    straight[axis] && isFree[axis] ? snap(placement, linesOf(dragged, axis), axis, snapping) : undefined,
  );
  const snapped = perAxis((axis) => {
    const distance = straight[axis] + (guides[axis]?.offset ?? 0);
    if (element.type !== "text" || !snapping.distance) return distance;
    // A text stops at the edges of the canvas.
    const [, near = 0, far = 0] = linesOf(outline, axis);
    return Math.max(Math.min(0, -near), Math.min(distance, Math.max(0, layout[SIZE[axis]] - far)));
  });
  const local = toBasis(axes, snapped);
  const by = perAxis((axis) => {
    if (!isFree[axis]) return 0;
    // Letters are not quite centred in their box, but a centred text should say 50%.
    const toMiddle = (box.container[axis] ?? 0) / 2 - (box.position[axis] ?? 0);
    const isCentredText = !box.in_flow && element.type === "text" && guides[axis]?.line === layout[SIZE[axis]] / 2;
    const isNear = Math.abs(toMiddle - local[axis]) < Math.hypot(...outline.sides[1]) / 4;
    return isCentredText && isNear ? toMiddle : local[axis];
  });
  return {
    from: outline,
    quad: { ...outline, centre: add(outline.centre, fromBasis(axes, by)) },
    guides: guides.filter((guide) => guide !== undefined),
    fields: movedFields(placement, by),
  };
}

/** Whether footage covers its box, and so can slide within it. */
export function canReframe({ element }: Placement): boolean {
  const fit = element.fit ?? (element.type === "image" ? "contain" : "cover");
  return FOOTAGE.includes(element.type) && fit === "cover" && typeof element.focus !== "string";
}

/** Whether footage covers the canvas, so that moving it would uncover the background. */
export function isPannable(placement: Placement): boolean {
  const { box, element } = placement;
  const isPlaced = [...POSITION, ...SIZE, "scale", "keyframes"].some((field) => element[field] !== undefined);
  return canReframe(placement) && !isPlaced && !box.in_flow;
}

/** The box of a mask shape, which is square. */
export function squareFields({ size, layout }: Placement): Values {
  const side = inUnitOf("0vmin", Math.min(...size), 0, layout);
  return { width: side, height: side, fit: "cover" };
}

/** Slides footage within its box. `ratio` is that of the source. The outline is the whole source. */
export function pan({ element, quad, size }: Placement, pointer: Vector, ratio: number): Outcome {
  const height = (Math.max(size[1], size[0] / ratio) * (quantity(element.zoom)?.amount ?? 100)) / 100;
  const whole: Vector = [height * ratio, height];
  const focusAfter = (pointer: Vector): Vector =>
    perAxis((axis) => {
      const margin = size[axis] / whole[axis] / 2;
      const within = (fraction: number): number => Math.max(margin, Math.min(1 - margin, fraction));
      const previous = isObject(element.focus) && element.focus[POSITION[axis]];
      const direction = element[axis ? "flip_vertical" : "flip_horizontal"] ? -1 : 1;
      return Number(
        within(
          within(typeof previous === "number" ? previous : 0.5) - (direction * pointer[axis]) / whole[axis],
        ).toFixed(3),
      );
    });
  const { sides } = scaled(
    quad,
    perAxis((axis) => whole[axis] / size[axis]),
    [0.5, 0.5],
  );
  const quadAt = (focus: Vector): Quad => ({
    sides,
    centre: add(
      quad.centre,
      perAxis((axis) => (0.5 - focus[axis]) * whole[axis]),
    ),
  });
  const previous = focusAfter([0, 0]);
  const focus = focusAfter(pointer);
  const fields = focus.join() === previous.join() ? {} : { focus: { x: focus[0], y: focus[1] } };
  return { from: quadAt(previous), quad: quadAt(focus), guides: [], fields };
}

/** The handles whose fields are plain values. */
export function handlesOf({
  box,
  element,
  quad,
  outline,
  stated,
  anchor,
  isFree,
  isFrame,
  animated,
}: Placement): Handle[] {
  const isText = element.type === "text";
  function isResizable(axis: Axis): boolean {
    if (element.keyframes?.[SIZE[axis]]) return false;
    return stated[axis] === "auto" ? !(isText && axis) : quantity(stated[axis]) !== undefined;
  }
  // The default size of a transcript's captions depends on the canvas.
  const hasFontSize = isDraggable(element, "font_size") && (element.font_size ?? !element.transcript_source);
  return Object.entries(HANDLES).flatMap(([name, at]): Handle[] => {
    const axes = AXES.filter((axis) => at[axis] !== 0.5);
    if (animated.includes("scale") && axes.length === 2) {
      const pivot = perAxis((axis) => (isText ? 0.5 : 1 - at[axis]));
      return [{ name, at, axes, quad: outline, pivot, scales: "scale" }];
    }
    if (isGroup(element) || isFrame)
      return axes.length === 2 && isDraggable(element, "scale")
        ? [{ name, at, axes, quad, pivot: isFrame ? anchor : [0.5, 0.5], scales: "scale" }]
        : [];
    if (isText && axes.length === 2)
      return hasFontSize ? [{ name, at, axes, quad: outline, pivot: [0.5, 0.5], scales: "font_size" }] : [];
    const pivot = perAxis((axis) => (isFree[axis] || box.in_flow ? 1 - at[axis] : anchor[axis]));
    const isUsable = axes.every((axis) => isResizable(axis) && at[axis] !== pivot[axis]);
    return isUsable ? [{ name, at, axes, quad, pivot }] : [];
  });
}

export function canRotate({ element, animated, fillsCanvas }: Placement): boolean {
  return !fillsCanvas && (animated.includes("z_rotation") || isDraggable(element, "z_rotation"));
}

/** Turns an element as the pointer moves by `pointer` from `start`: about its anchor, or its centre if it fits its words. */
export function rotate(placement: Placement, start: Vector, pointer: Vector, { distance }: Snapping): Outcome {
  const { element, quad, outline, anchor } = placement;
  const origin = pointAt(quad, anchor);
  const isCentred =
    AXES.some((axis) => fitsWords(placement, axis) && anchor[axis] !== 0.5) &&
    !placement.isFree.includes(false) &&
    !placement.animated.length;
  const pivot = isCentred ? quad.centre : origin;
  function degreesOf(point: Vector): number {
    const [x, y] = add(point, times(pivot, -1));
    return (Math.atan2(y, x) * 180) / Math.PI;
  }
  const previous = quantity(element.z_rotation)?.amount ?? 0;
  const turn = ((degreesOf(add(start, pointer)) - degreesOf(start) + 540) % 360) - 180;
  const nearest = Math.round((previous + turn) / ANGLE_STEP) * ANGLE_STEP;
  const angle = distance && Math.abs(previous + turn - nearest) < ANGLE_SNAP ? nearest : Math.round(previous + turn);
  const shift = add(pointAt(rotated(quad, angle - previous, pivot), anchor), times(origin, -1));
  const fields = { z_rotation: angle, ...positionFields(placement, toBasis(placement.axes, shift)) };
  return { from: outline, quad: rotated(outline, angle - previous, pivot), guides: [], fields };
}

function sizeFields({ box, element, layout, stated, size }: Placement, axes: Axis[], factor: number): Values {
  const hasRatio = ["video", "image", "media"].includes(element.type) || element.aspect_ratio;
  const derived = axes.length === 2 && hasRatio ? stated.lastIndexOf("auto") : -1;
  const fields: Values = {};
  for (const axis of axes.filter((axis) => axis !== derived)) {
    // In a box, percentages refer to the space inside the padding, which the layout does not report.
    const percent = box.in_flow && element.type !== "text" && quantity(stated[axis])?.amount;
    const container = percent ? (100 * size[axis]) / percent : (box.container[axis] ?? 0);
    // A percentage follows a change of the canvas's size.
    const previous = stated[axis] === "auto" && !box.in_flow ? "0%" : stated[axis];
    fields[SIZE[axis]] = inUnitOf(previous, size[axis] * factor, container, layout);
  }
  return fields;
}

/** A handle moves along the line from its pivot, so a corner keeps the aspect ratio. */
export function resize(placement: Placement, handle: Handle, pointer: Vector, snapping: Snapping): Outcome {
  const { box, element, layout, size, anchor } = placement;
  const { at, pivot, axes, scales } = handle;
  const fractions = perAxis((axis) => (axes.includes(axis) ? at[axis] - pivot[axis] : 0));
  const lever = fromBasis(handle.quad.sides, fractions);
  const growth = dot(pointer, lever) / dot(lever, lever) || 0;
  const start = pointAt(handle.quad, at);
  // A line at a shallow angle to the handle's path would make it jump.
  const guide = AXES.filter((axis) => !scales && Math.abs(lever[axis]) > Math.hypot(...lever) / 3)
    .flatMap((axis) => snap(placement, [start[axis] + lever[axis] * growth], axis, snapping) ?? [])
    .sort((one, other) => Math.abs(one.offset) - Math.abs(other.offset))[0];
  const fontSize = element.font_size ?? box.span?.copy?.font_size ?? DEFAULT_FONT_SIZE;
  const fontPixels = toPixels(fontSize, 0, layout) ?? 0;
  const shortest = scales === "font_size" ? fontPixels : Math.min(...axes.map((axis) => size[axis]));
  const wanted = 1 + growth + (guide ? guide.offset / lever[guide.axis] : 0);
  const factor = Math.max(wanted, Math.min(1, MIN_SIZE / shortest));
  const factors = perAxis((axis) => (axes.includes(axis) ? factor : 1));
  const outcome = {
    from: handle.quad,
    quad: scaled(handle.quad, factors, pivot),
    guides: guide && factor === wanted ? [guide] : [],
  };
  if (Math.abs(factor - 1) * Math.hypot(...lever) < 0.5) return { ...outcome, fields: {} };
  const shift = perAxis((axis) => (anchor[axis] - pivot[axis]) * (factors[axis] - 1));
  const moved = !box.in_flow && positionFields(placement, toBasis(placement.axes, fromBasis(handle.quad.sides, shift)));
  if (scales === "scale")
    return { ...outcome, fields: { scale: Math.round((quantity(element.scale)?.amount ?? 100) * factor), ...moved } };
  if (scales) {
    // A text that shrinks to fit would not grow without its box.
    const height = element.text_fit === "shrink" && quantity(element.height) ? sizeFields(placement, [1], factor) : {};
    return { ...outcome, fields: { font_size: inUnitOf(fontSize, fontPixels * factor, 0, layout), ...height } };
  }
  return {
    ...outcome,
    fields: { ...sizeFields(placement, axes, factor), ...moved },
  };
}
