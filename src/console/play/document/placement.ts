/** An element's box, from its fields and the server's layout, which bounds only what the element draws. */
import { type Composition, type Element, asText, elementsOf, isContainer, isObject } from "./composition";
import { resolved } from "./formulas";
import {
  AXES,
  type Axis,
  type Basis,
  type Quad,
  type Vector,
  boundsOf,
  cornersOf,
  linesOf,
  mapping,
  pointsOf,
  perAxis,
  quadOf,
  scaled,
  toBasis,
} from "./geometry";
import { posed, tracksOf } from "./keyframes";
import type { Box, Layout } from "./layout";
import { quantity, toPixels } from "./lengths";
import { groupsOf } from "./references";

export const POSITION = ["x", "y"] as const;
export const SIZE = ["width", "height"] as const;

/** For each axis, the indices of the margins before and after an element. */
export const MARGINS = [
  [3, 1],
  [0, 2],
] as const;

/** In canvas pixels. */
const TOLERANCE = 1;
const ALIGNMENTS: Record<string, number> = { left: 0, start: 0, top: 0, right: 1, bottom: 1 };

export interface Placement {
  box: Box;
  /** Its effective fields, with the literals that its conditions choose. */
  element: Element;
  layout: Layout;
  /** The movement on the canvas for one pixel of `x`, and of `y`. */
  axes: Basis;
  /** The box that `width` and `height` describe. */
  quad: Quad;
  /** What snaps: a text's letters, otherwise `quad`. */
  outline: Quad;
  /** `width` and `height` as written, or their defaults. */
  stated: [unknown, unknown];
  /** The same in pixels. */
  size: Vector;
  /** The share of a change of size that falls before the anchor. */
  anchor: Vector;
  /** The hosted dialect ignores the anchor's fields. */
  isAnchorFixed: boolean;
  /** Whether a drag may move it horizontally, and vertically. */
  isFree: [boolean, boolean];
  fillsCanvas: boolean;
  /** A use of a transparent box that fills its container. `quad`, `outline` and `anchor` are then those of its content. */
  isFrame?: boolean;
  /** The fields of `element` that have their keyframes' value at the playhead. */
  animated: string[];
}

/** Top, right, bottom and left. Nothing if a formula sets them. */
export function marginsOf({ margin }: Element): string[] {
  const [top = "0", right = top, bottom = top, left = right] = asText(margin).match(/\S+/g) ?? [];
  return asText(margin).includes("{{") ? [] : [top, right, bottom, left];
}

/** The pixels that a drag changes: `x` or `y`, or in a layout a margin. */
export function offsetOf(element: Element, box: Box, layout: Layout, axis: Axis): number | undefined {
  if (!box.in_flow) return toPixels(element[POSITION[axis]] ?? "50%", box.container[axis] ?? 0, layout);
  const [before, after] = MARGINS[axis].map((side) =>
    toPixels(marginsOf(element)[side], box.container[0] ?? 0, layout),
  );
  return before ?? (after && -after);
}

/** A box that lays nothing out, and only holds elements together. */
export function isGroup(element?: Element): boolean {
  const children = element?.type === "box" && Array.isArray(element.elements) ? element.elements : [];
  return children.length > 0 && children.every((child) => isObject(child) && child.position === "absolute");
}

/** Whether a click on it means it. One on a transparent layout or scene means what is behind that. */
export function isSolid({ box, element, fillsCanvas }: Placement): boolean {
  return (
    !isContainer(element) ||
    Boolean(element.background_color ?? element.border_width ?? element.backdrop_blur) ||
    ((isGroup(element) || box.parts !== undefined) && !fillsCanvas)
  );
}

function defaultSize(element: Element, box: Box, axis: Axis): string {
  if (box.in_flow || element.type === "box") return "auto";
  if (element.type === "waveform") return axis ? "25%" : "80%";
  if (element.type === "text" && (axis || element.max_width)) return "auto";
  return element.transcript_source ? "80%" : "100%";
}

export function anchorOf(element: Element, axis: Axis): number {
  const length = quantity(element[`${POSITION[axis]}_anchor`]) ?? { amount: 50, unit: "%" };
  return length.unit === "%" ? length.amount / 100 : 0;
}

function pair(numbers: number[], index: number): Vector {
  return perAxis((axis) => numbers[2 * index + axis] ?? 0);
}

function place(served: Box, written: Element, composition: Composition, layout: Layout): Placement {
  const element = posed(written, layout, served.path);
  const animated = [...tracksOf(written, 0).keys()];
  // The server's position leaves keyframes out.
  const position = perAxis(
    (axis) =>
      (animated.includes(POSITION[axis]) ? offsetOf(element, served, layout, axis) : served.position[axis]) ?? 0,
  );
  const box = { ...served, position };
  const axes = perAxis((axis) => pair(box.axes, axis));
  const drawn = quadOf(box.corners);
  const scale = (field: string): number => Math.abs(quantity(element[field])?.amount ?? 100) / 100;
  const drawnSize = perAxis(
    (axis) => Math.hypot(...toBasis(axes, drawn.sides[axis])) / scale("scale") / scale(`${POSITION[axis]}_scale`) || 1,
  );
  const stated = perAxis((axis) => element[SIZE[axis]] ?? defaultSize(element, box, axis));
  const size = perAxis((axis) => {
    // Flexbox and keyframes override the stated size.
    const isOverridden = box.in_flow || written.keyframes?.[SIZE[axis]];
    return (!isOverridden && toPixels(stated[axis], box.container[axis] ?? 0, layout)) || drawnSize[axis];
  });
  const alignment = perAxis((axis) => ALIGNMENTS[String(element[axis ? "vertical_align" : "text_align"])] ?? 0.5);
  const growth = perAxis((axis) => size[axis] / drawnSize[axis]);
  // A flip mirrors the corners, but not the anchor.
  const mirror = perAxis((axis) => (element[axis ? "flip_vertical" : "flip_horizontal"] === true ? -1 : 1));
  const quad = scaled(scaled(drawn, growth, alignment), mirror, [0.5, 0.5]);
  const isAnchorFixed = composition.dialect === "hosted";
  const anchor = perAxis((axis) => (isAnchorFixed ? 0.5 : anchorOf(element, axis)));
  const isStacked = groupsOf(composition).some(
    (group) => group.layout && [group.member_ids].flat().includes(element.id),
  );
  const isFree = perAxis((axis) =>
    box.in_flow
      ? offsetOf(element, box, layout, axis) !== undefined
      : !isStacked && isDraggable(element, POSITION[axis]),
  );
  const outline = element.type === "text" ? drawn : quad;
  const fillsCanvas = AXES.every((axis) => {
    const lines = linesOf(outline, axis);
    return Math.min(...lines) <= TOLERANCE && Math.max(...lines) >= layout[SIZE[axis]] - TOLERANCE;
  });
  return framed({
    box,
    element,
    layout,
    axes,
    quad,
    outline,
    stated,
    size,
    anchor,
    isAnchorFixed,
    isFree,
    fillsCanvas,
    animated,
  });
}

function framed(placement: Placement): Placement {
  const { box, element, quad, stated } = placement;
  const isFrame = element.type === "box" && !element.background_color && stated.every((side) => side === "100%");
  if (!isFrame || !box.parts || box.in_flow) return placement;
  const unit = boundsOf([
    [0, 0],
    [1, 1],
  ]);
  const bounds = boundsOf(box.parts.flatMap(pointsOf).map(mapping(quad, unit)));
  const content = quadOf(cornersOf(bounds).flatMap(mapping(unit, quad)));
  const anchor = mapping(bounds, unit)(placement.anchor);
  return { ...placement, quad: content, outline: content, anchor, fillsCanvas: false, isFrame };
}

/** From bottom to top. */
export function placementsOf(composition: Composition, layout: Layout): Placement[] {
  const elements = elementsOf(composition);
  return layout.boxes.flatMap((box) => {
    const element = elements.get(box.path);
    return element ? [place(box, resolved(element, box.span?.branches), composition, layout)] : [];
  });
}

/** Whether a field is absent or a plain quantity: not relative, keyframed, set by a path or a placeholder. */
export function isDraggable(element: Element | undefined, field: string): boolean {
  const value = element?.[field];
  if (!element || element.keyframes?.[field]) return false;
  if (element.offset_path && (field === "x" || field === "y")) return false;
  return quantity(value ?? 0) !== undefined;
}
