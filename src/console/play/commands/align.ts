/** Commands that nudge, align and distribute the selection. Distances are in canvas pixels. */
import { type Values, parse } from "../document/composition";
import {
  AXES,
  type Axis,
  type Quad,
  type Vector,
  boundsOf,
  cornersOf,
  linesOf,
  perAxis,
  toBasis,
} from "../document/geometry";
import { momentOf } from "../document/keyframes";
import { type Placement, placementsOf } from "../document/placement";
import { type Command, type Context, type Edit, layoutOf } from "./command";
import { moversOf, obstacleOf, withPlace } from "./flow";
import { movedFields } from "./gestures";
import { posing } from "./posing";

/** The axis, and the index in `linesOf`. */
export const ALIGNMENTS = {
  left: { axis: 0, line: 1 },
  centre: { axis: 0, line: 0 },
  right: { axis: 0, line: 2 },
  top: { axis: 1, line: 1 },
  middle: { axis: 1, line: 0 },
  bottom: { axis: 1, line: 2 },
} as const;
export type Alignment = keyof typeof ALIGNMENTS;

function placing(changes: { placement: Placement; fields: Values }[]): Command {
  const poses = changes.map(({ placement: { box, layout }, fields }) => ({
    path: box.path,
    moment: momentOf(layout, box.path),
    fields,
  }));
  return posing(poses, ({ text, selected }, writer) => ({
    text: changes.reduce((text, { placement, fields }) => withPlace(text, placement, fields, writer), text),
    selected,
    kind: "gesture",
  }));
}

function moved(context: Context, movers: Placement[], distanceOf: (mover: Placement) => Vector): Edit {
  const moves = movers.map((placement) => ({ placement, by: toBasis(placement.axes, distanceOf(placement)) }));
  const edit = placing(moves.map(({ placement, by }) => ({ placement, fields: movedFields(placement, by) })))(context);
  const held = moves.findLast(({ placement, by }) =>
    AXES.some((axis) => !placement.isFree[axis] && Math.abs(by[axis]) >= 1),
  );
  return held ? { ...edit, note: obstacleOf(held.placement) } : edit;
}

/** All placements, if those of the selection are among them. */
export function placementsFor(context: Context): Placement[] {
  const placements = placementsOf(parse(context.text), layoutOf(context));
  if (!context.selection.every((path) => placements.some(({ box }) => box.path === path)))
    throw new Error("Move the playhead to a time at which every selected element shows.");
  return placements;
}

/** Writes the fields of a drag, a resize or a rotation. */
export function place(placement: Placement, fields: Values): Command {
  return placing([{ placement, fields }]);
}

export function nudge(placements: Placement[], selection: string[], by: Vector): Command {
  return (context) => moved(context, moversOf(placements, selection), () => by);
}

/** Several elements align with each other, and a single one with the canvas. */
export function align(alignment: Alignment): Command {
  const { axis, line } = ALIGNMENTS[alignment];
  const lineOf = (quad: Quad): number => linesOf(quad, axis)[line] ?? 0;
  return (context) => {
    const movers = moversOf(placementsFor(context), context.selection);
    const { width, height } = layoutOf(context);
    const bounds = boundsOf(
      movers.length > 1
        ? movers.flatMap(({ outline }) => cornersOf(outline))
        : [
            [0, 0],
            [width, height],
          ],
    );
    return moved(context, movers, ({ outline }) =>
      perAxis((one) => (one === axis ? lineOf(bounds) - lineOf(outline) : 0)),
    );
  };
}

/** Makes the gaps between the elements equal. The outer two stay. */
export function distribute(axis: Axis): Command {
  const near = ({ outline }: Placement): number => Math.min(...linesOf(outline, axis));
  const far = ({ outline }: Placement): number => Math.max(...linesOf(outline, axis));
  const total = (some: Placement[]): number => some.reduce((sum, one) => sum + far(one) - near(one), 0);
  return (context) => {
    const movers = moversOf(placementsFor(context), context.selection).sort((one, other) => near(one) - near(other));
    const start = Math.min(...movers.map(near));
    const gap = (Math.max(...movers.map(far)) - start - total(movers)) / Math.max(1, movers.length - 1);
    return moved(context, movers, (mover) => {
      const earlier = movers.slice(0, movers.indexOf(mover));
      return perAxis((one) => (one === axis ? start + total(earlier) + gap * earlier.length - near(mover) : 0));
    });
  };
}
