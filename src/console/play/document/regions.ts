/** The regions of `redact`, and where a source is on the canvas. Points of a source are fractions of its sides. */
import type { SourceBox } from "../../shared/api";
import { type Values, isObject } from "./composition";
import { type Basis, type Quad, type Vector, add, fromBasis, perAxis, times, toBasis } from "./geometry";
import { type Moment, poseOf } from "./keyframes";
import { quantity } from "./lengths";
import { POSITION, SIZE } from "./placement";

export function regionsOf(element?: Values): Values[] {
  return Array.isArray(element?.redact) ? element.redact.map((region) => (isObject(region) ? region : {})) : [];
}

/** For keyframes in source time, which is written in milliseconds. */
export function sourceMoment({ time }: SourceBox): Moment {
  return { elapsed: time ?? 0, length: 0, frame: 0.002 };
}

/** Nothing if a formula or an invalid value sets it. */
export function areaOf(region: Values, source: SourceBox): Quad | undefined {
  const posed = { ...region, ...poseOf(region, sourceMoment(source)) };
  const lengths = [...POSITION, ...SIZE].map((name) => quantity(posed[name]));
  if (lengths.some((length) => length?.unit !== "%")) return undefined;
  const [x = 0, y = 0, width = 0, height = 0] = lengths.map((length) => Number(length?.amount) / 100);
  return {
    centre: [x + width / 2, y + height / 2],
    sides: [
      [width, 0],
      [0, height],
    ],
  };
}

/** The inverse of `areaOf`. */
export function fieldsOfArea({ centre, sides }: Quad): Values {
  const percent = (fraction: number): string => `${Number((100 * fraction).toFixed(2))}%`;
  const [x, y] = perAxis((axis) => percent(centre[axis] - sides[axis][axis] / 2));
  const [width, height] = perAxis((axis) => percent(sides[axis][axis]));
  return { x, y, width, height };
}

/** The homography of a source's corners, which has perspective under a 3D rotation, and its inverse. */
export function projectionOf({ corners }: SourceBox): Record<"toCanvas" | "toSource", (point: Vector) => Vector> {
  const origin = perAxis((axis) => corners[axis] ?? 0);
  const corner = (index: number): Vector => perAxis((axis) => (corners[2 * index + axis] ?? 0) - origin[axis]);
  const edges = perAxis((axis) => corner(axis ? 3 : 1));
  const diagonal = corner(2);
  const farEdges = perAxis((axis) => add(edges[axis], times(diagonal, -1)));
  const perspective = toBasis(farEdges, add(diagonal, fromBasis(edges, [-1, -1])));
  const basisAt = (point: Vector): Basis =>
    perAxis((axis) => add(times(edges[axis], 1 + perspective[axis]), times(point, -perspective[axis])));
  return {
    toCanvas([x, y]) {
      const weight = 1 + perspective[0] * x + perspective[1] * y;
      return add(origin, times(fromBasis(basisAt([0, 0]), [x, y]), 1 / weight));
    },
    toSource(point) {
      const offset = add(point, times(origin, -1));
      return toBasis(basisAt(offset), offset);
    },
  };
}
