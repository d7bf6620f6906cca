/** Vectors and parallelograms on the canvas. */

export type Axis = 0 | 1;
export type Vector = [number, number];
export type Basis = [Vector, Vector];

/** A transformed rectangle. `sides` lead from left to right, and from top to bottom. */
export interface Quad {
  centre: Vector;
  sides: Basis;
}

export const AXES = [0, 1] as const;

export function perAxis<T>(value: (axis: Axis) => T): [T, T] {
  return [value(0), value(1)];
}

export function add(one: Vector, other: Vector): Vector {
  return perAxis((axis) => one[axis] + other[axis]);
}

export function times(vector: Vector, factor: number): Vector {
  return perAxis((axis) => vector[axis] * factor);
}

export function dot(one: Vector, other: Vector): number {
  return one[0] * other[0] + one[1] * other[1];
}

export function fromBasis(basis: Basis, [x, y]: Vector): Vector {
  return add(times(basis[0], x), times(basis[1], y));
}

/** The coordinates of a vector in a basis; zero if the basis is degenerate. */
export function toBasis([[a, b], [c, d]]: Basis, [x, y]: Vector): Vector {
  const determinant = a * d - b * c;
  return determinant ? [(d * x - c * y) / determinant, (a * y - b * x) / determinant] : [0, 0];
}

/** The point at fractions of the width and height. */
export function pointAt({ centre, sides }: Quad, [x, y]: Vector): Vector {
  return add(centre, fromBasis(sides, [x - 0.5, y - 0.5]));
}

export function cornersOf(quad: Quad): Vector[] {
  return [pointAt(quad, [0, 0]), pointAt(quad, [1, 0]), pointAt(quad, [1, 1]), pointAt(quad, [0, 1])];
}

/** Scales around the point at the fractions `pivot`. */
export function scaled(quad: Quad, factors: Vector, pivot: Vector): Quad {
  const centre = perAxis((axis) => pivot[axis] + (0.5 - pivot[axis]) * factors[axis]);
  return { centre: pointAt(quad, centre), sides: perAxis((axis) => times(quad.sides[axis], factors[axis])) };
}

/** Turns clockwise about a point. */
export function rotated({ centre, sides }: Quad, degrees: number, pivot: Vector): Quad {
  const cos = Math.cos((degrees * Math.PI) / 180);
  const sin = Math.sin((degrees * Math.PI) / 180);
  const turned = ([x, y]: Vector): Vector => [x * cos - y * sin, x * sin + y * cos];
  return { centre: add(pivot, turned(add(centre, times(pivot, -1)))), sides: perAxis((axis) => turned(sides[axis])) };
}

/** The centre and both edges of the bounding box. */
export function linesOf({ centre, sides }: Quad, axis: Axis): number[] {
  const half = (Math.abs(sides[0][axis]) + Math.abs(sides[1][axis])) / 2;
  return [centre[axis], centre[axis] - half, centre[axis] + half];
}

export function pointsOf(coordinates: number[]): Vector[] {
  return coordinates.flatMap((x, index): Vector[] => (index % 2 ? [] : [[x, coordinates[index + 1] ?? 0]]));
}

/** From the coordinates of four corners, clockwise from the top left. */
export function quadOf(corners: number[]): Quad {
  const corner = (index: number): Vector => perAxis((axis) => corners[2 * index + axis] ?? 0);
  return {
    centre: times(add(corner(0), corner(2)), 0.5),
    sides: perAxis((axis) => add(corner(axis ? 3 : 1), times(corner(0), -1))),
  };
}

/** The affine map that takes one parallelogram to another. */
export function mapping(from: Quad, to: Quad): (point: Vector) => Vector {
  return (point) => add(to.centre, fromBasis(to.sides, toBasis(from.sides, add(point, times(from.centre, -1)))));
}

/** The upright rectangle around points. */
export function boundsOf(points: Vector[]): Quad {
  const near = perAxis((axis) => Math.min(...points.map((point) => point[axis])));
  const far = perAxis((axis) => Math.max(...points.map((point) => point[axis])));
  return quadOf([...near, far[0], near[1], ...far, near[0], far[1]]);
}
