/** Drags of a box's children: they move the outermost box, or change places if that fills the canvas. */
import { indexOf, parentOf } from "./composition";
import { AXES, type Axis, type Vector, add, linesOf } from "./geometry";
import type { Outcome } from "./gestures";
import { type Placement, SIZE } from "./placement";

/** In canvas pixels. */
const TOLERANCE = 1;

export interface Draggable {
  placement: Placement;
  /** If a drag reorders it: the children of its box, itself included. */
  siblings?: Placement[];
}

function fillsCanvas({ quad, layout }: Placement): boolean {
  return AXES.every((axis) => {
    const lines = linesOf(quad, axis);
    return Math.min(...lines) <= TOLERANCE && Math.max(...lines) >= layout[SIZE[axis]] - TOLERANCE;
  });
}

/** For each placement, what a drag on it acts on. An only child stands for its box. */
export function draggablesOf(placements: Placement[]): (Draggable | undefined)[] {
  // Copies share a path, and each precedes its children.
  const latest = new Map<string, Placement>();
  const parents = new Map<Placement, Placement>();
  const children = new Map<Placement, Placement[]>();
  for (const placement of placements) {
    latest.set(placement.box.path, placement);
    children.set(placement, []);
    const parent = latest.get(parentOf(placement.box.path));
    if (!parent || !placement.box.in_flow) continue;
    parents.set(placement, parent);
    children.get(parent)?.push(placement);
  }
  return placements.map((pressed) => {
    let placement = pressed;
    let reorderable: Draggable | undefined;
    for (let parent = parents.get(placement); parent; parent = parents.get(placement)) {
      const siblings = children.get(parent);
      if (siblings?.some(({ box }) => box.path !== placement.box.path)) reorderable ??= { placement, siblings };
      placement = parent;
    }
    if (placement !== pressed && fillsCanvas(placement)) return reorderable;
    return placement.isFree.includes(true) ? { placement } : undefined;
  });
}

function distance({ outline }: Placement, point: Vector, axis: Axis): number {
  const lines = linesOf(outline, axis);
  return Math.max(0, Math.min(...lines) - point[axis], point[axis] - Math.max(...lines));
}

/** A child that is dragged from the point `start` takes the place of the nearest sibling. */
export function reorder(placement: Placement, siblings: Placement[], start: Vector, pointer: Vector): Outcome {
  // The direction may be an expression, so the layout decides. Wrapped lines have no single axis.
  const separating = AXES.filter((axis) =>
    siblings.every((one) => siblings.every((other) => one === other || distance(one, other.outline.centre, axis) > 0)),
  );
  const axes = separating.length ? separating : AXES;
  const remoteness = (one: Placement): number =>
    Math.hypot(...axes.map((axis) => distance(one, add(start, pointer), axis)));
  const target = siblings.reduce((nearest, one) => (remoteness(one) < remoteness(nearest) ? one : nearest), placement);
  const { outline } = placement;
  const outcome = { quad: { ...outline, centre: add(outline.centre, pointer) }, guides: [], fields: {} };
  if (target.box.path === placement.box.path) return outcome;
  const towards = (axis: Axis): number => target.outline.centre[axis] - outline.centre[axis];
  const axis = axes.reduce((one, other) => (Math.abs(towards(other)) > Math.abs(towards(one)) ? other : one));
  // The copies of a repeated element stay together.
  const lines = siblings
    .filter(({ box }) => box.path === target.box.path)
    .flatMap((copy) => linesOf(copy.outline, axis));
  const line = towards(axis) > 0 ? Math.max(...lines) : Math.min(...lines);
  return { ...outcome, guides: [{ axis, line, offset: 0 }], index: indexOf(target.box.path) };
}
