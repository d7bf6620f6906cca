/** An element's box, from its fields and the server's layout, which bounds only what the element draws. */
import type { ElementBox, FrameLayout } from "../shared/api";
import { type Composition, type Element, elementsOf } from "./composition";
import { isDraggable } from "./edits";
import { type Axis, type Basis, type Quad, type Vector, add, perAxis, scaled, times, toBasis } from "./geometry";
import { quantity, toPixels } from "./lengths";

export const POSITION = ["x", "y"] as const;
export const SIZE = ["width", "height"] as const;

const ALIGNMENTS: Record<string, number> = { left: 0, start: 0, top: 0, right: 1, bottom: 1 };

export interface Placement {
  box: ElementBox;
  element: Element;
  layout: FrameLayout;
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
  /** Whether a drag may set `x`, and `y`. */
  isFree: [boolean, boolean];
}

function defaultSize(element: Element, box: ElementBox, axis: Axis): string {
  if (box.in_flow || element.type === "box") return "auto";
  if (element.type === "waveform") return axis ? "25%" : "80%";
  if (element.type === "text" && (axis || element.max_width)) return "auto";
  return element.transcript_source ? "80%" : "100%";
}

function pair(numbers: number[], index: number): Vector {
  return perAxis((axis) => numbers[2 * index + axis] ?? 0);
}

function place(box: ElementBox, element: Element, composition: Composition, layout: FrameLayout): Placement {
  const axes = perAxis((axis) => pair(box.axes, axis));
  const origin = pair(box.corners, 0);
  const drawn: Quad = {
    centre: times(add(origin, pair(box.corners, 2)), 0.5),
    sides: perAxis((axis) => add(pair(box.corners, axis ? 3 : 1), times(origin, -1))),
  };
  const scale = (field: string): number => Math.abs(quantity(element[field])?.amount ?? 100) / 100;
  const drawnSize = perAxis(
    (axis) => Math.hypot(...toBasis(axes, drawn.sides[axis])) / scale("scale") / scale(`${POSITION[axis]}_scale`) || 1,
  );
  const stated = perAxis((axis) => element[SIZE[axis]] ?? defaultSize(element, box, axis));
  const size = perAxis((axis) => {
    // Flexbox and keyframes override the stated size.
    const isOverridden = box.in_flow || element.keyframes?.[SIZE[axis]];
    return (!isOverridden && toPixels(stated[axis], box.container[axis] ?? 0, layout)) || drawnSize[axis];
  });
  const alignment = perAxis((axis) => ALIGNMENTS[String(element[axis ? "vertical_align" : "text_align"])] ?? 0.5);
  const growth = perAxis((axis) => size[axis] / drawnSize[axis]);
  // A flip mirrors the corners, but not the anchor.
  const mirror = perAxis((axis) => (element[axis ? "flip_vertical" : "flip_horizontal"] === true ? -1 : 1));
  const quad = scaled(scaled(drawn, growth, alignment), mirror, [0.5, 0.5]);
  const anchor = perAxis((axis) => {
    if (composition.dialect === "hosted") return 0.5;
    const length = quantity(element[`${POSITION[axis]}_anchor`]) ?? { amount: 50, unit: "%" };
    return length.unit === "%" ? length.amount / 100 : 0;
  });
  const isStacked = composition.groups?.some((group) => group.layout && group.member_ids?.includes(element.id));
  const isFree = perAxis((axis) => !box.in_flow && !isStacked && isDraggable(element, POSITION[axis]));
  const outline = element.type === "text" ? drawn : quad;
  return { box, element, layout, axes, quad, outline, stated, size, anchor, isFree };
}

/** From bottom to top. */
export function placementsOf(composition: Composition, layout: FrameLayout): Placement[] {
  const elements = elementsOf(composition);
  return layout.boxes.flatMap((box) => {
    const element = elements.get(box.path);
    return element ? [place(box, element, composition, layout)] : [];
  });
}
