/** Estimates the layout of an edited composition from the last one that the server has drawn. */
import {
  type Composition,
  type Element,
  asText,
  elementsOf,
  isWithin,
  parentOf,
  scenesAbove,
  timingOf,
} from "./composition";
import { type SourceLength, estimateTimes } from "./estimate-times";
import { resolved } from "./formulas";
import {
  type Vector,
  add,
  cornersOf,
  fromBasis,
  mapping,
  perAxis,
  pointAt,
  pointsOf,
  rotated,
  scaled,
} from "./geometry";
import { posed } from "./keyframes";
import type { Box, Known, Layout, Span } from "./layout";
import { DEFAULT_FONT_SIZE, quantity, toPixels } from "./lengths";
import { successorsOf } from "./matching";
import { POSITION, type Placement, SIZE, anchorOf, offsetOf, placementsOf } from "./placement";

const NOTHING: Known = {
  composition: {},
  layout: { width: 1280, height: 720, frame_rate: 30, duration: 0, elements: [], boxes: [] },
};
/** The width of an average letter, in em. */
const LETTER_WIDTH = 0.55;

type Move = (point: Vector) => Vector;

/** How the change of an element to `edited` moves and scales it. */
function changeOf(placement: Placement, edited: Element): { by: Vector; move: Move } {
  const { box, element, layout, quad, size, anchor, axes } = placement;
  const by = perAxis(
    (axis) => (offsetOf(edited, box, layout, axis) ?? NaN) - (offsetOf(element, box, layout, axis) ?? NaN) || 0,
  );
  const ratio = (field: string, fallback?: number): number =>
    Number(toPixels(edited[field] ?? fallback, 100, layout)) /
      Number(toPixels(element[field] ?? fallback, 100, layout)) || 1;
  const growth = perAxis((axis) => {
    if (element.type === "text") return ratio("font_size");
    if (edited[SIZE[axis]] === element[SIZE[axis]]) return undefined;
    return Number(toPixels(edited[SIZE[axis]], box.container[axis] ?? 0, layout)) / size[axis] || 1;
  });
  const factors = perAxis((axis) => {
    const derived = edited[SIZE[axis]] === "auto" ? growth[axis ? 0 : 1] : 1;
    return (growth[axis] ?? derived ?? 1) * ratio("scale", 100);
  });
  const turn = (quantity(edited.z_rotation)?.amount ?? 0) - (quantity(element.z_rotation)?.amount ?? 0);
  const { centre, sides } = rotated(scaled(quad, factors, anchor), turn, pointAt(quad, anchor));
  const slide = perAxis((axis) => (box.in_flow ? 0 : anchorOf(element, axis) - anchorOf(edited, axis)));
  return { by, move: mapping(quad, { centre: add(add(centre, fromBasis(sides, slide)), fromBasis(axes, by)), sides }) };
}

function movedBoxes(
  known: Known,
  elements: Map<string, Element>,
  successors: Map<string, string>,
  layout: Layout,
): Box[] {
  // Copies share a path, and each precedes its children.
  const moves = new Map<string, Move>();
  return placementsOf(known.composition, known.layout).flatMap((placement) => {
    const { box } = placement;
    const path = successors.get(box.path) ?? "";
    const element = elements.get(path);
    if (!element) return [];
    const own = changeOf(placement, posed(resolved(element, box.span?.branches), layout, path));
    const outer = moves.get(parentOf(path));
    const move: Move = outer ? (point) => outer(own.move(point)) : own.move;
    moves.set(path, move);
    const position = perAxis((axis) => (box.position[axis] ?? 0) + own.by[axis]);
    const moved = (corners: number[]): number[] => pointsOf(corners).flatMap(move);
    const source = box.source && { ...box.source, corners: moved(box.source.corners) };
    return [{ ...box, path, position, source, corners: moved(box.corners), parts: box.parts?.map(moved) }];
  });
}

/** A duplicated scene looks like its original. It takes over the original's boxes until it is drawn. */
function withCopyInView(
  known: Known,
  elements: Map<string, Element>,
  successors: Map<string, string>,
  inView: Span[],
): Map<string, string> {
  const old = new Set(successors.values());
  const copy = inView.find(({ path }) => elements.get(path)?.type === "scene" && !old.has(path))?.path;
  if (!copy) return successors;
  const structureOf = (element?: Element): string => JSON.stringify(element, ["type", "elements"]);
  const drawn = elementsOf(known.composition);
  const original = known.layout.boxes.find(
    ({ path }) => structureOf(drawn.get(path)) === structureOf(elements.get(copy)),
  )?.path;
  if (!original || inView.some(({ path }) => path === successors.get(original))) return successors;
  return new Map(
    [...successors].map(([from, to]) => [from, isWithin(from, original) ? copy + from.slice(original.length) : to]),
  );
}

/** The box of a new element of the canvas or a scene, from its fields alone. */
function roughBox(span: Span, element: Element, canvas: Layout): Box {
  const container = perAxis((axis) => canvas[SIZE[axis]]);
  const pixels = (value: unknown, axis: 0 | 1): number | undefined => toPixels(value, container[axis], canvas);
  const lines = asText(element.text ?? element.name).split("\n");
  const ems: Vector = [LETTER_WIDTH * Math.max(1, ...lines.map((line) => line.length)), lines.length];
  const size = perAxis((axis) =>
    element.type === "text"
      ? Math.min(container[axis], ems[axis] * (pixels(element.font_size, axis) ?? DEFAULT_FONT_SIZE))
      : (pixels(element[SIZE[axis]] ?? "100%", axis) ?? pixels(element.width, 0) ?? 1),
  );
  const position = perAxis((axis) => pixels(element[POSITION[axis]], axis) ?? container[axis] / 2);
  const anchor = perAxis((axis) => (quantity(element[`${POSITION[axis]}_anchor`])?.amount ?? 50) / 100);
  const centre = perAxis((axis) => position[axis] + (0.5 - anchor[axis]) * size[axis]);
  const corners = cornersOf({
    centre,
    sides: [
      [size[0], 0],
      [0, size[1]],
    ],
  }).flat();
  return { path: span.path, axes: [1, 0, 0, 1], container, position, corners, span };
}

export function estimate(
  composition: Composition,
  drawn: Known | undefined,
  time: number,
  lengthOf: SourceLength,
): Layout {
  const known = drawn ?? NOTHING;
  const elements = elementsOf(composition);
  const successors = successorsOf(known.composition, composition);
  const hasSameTimes =
    drawn &&
    timingOf(composition) === timingOf(known.composition) &&
    [...successors].every(([from, to]) => from === to);
  const layout = {
    ...known.layout,
    time,
    ...(!hasSameTimes && estimateTimes(composition, known, successors, lengthOf)),
  };
  // The boxes lie on the image, so its size counts until the next one arrives.
  for (const side of drawn ? [] : SIZE) layout[side] = Math.abs(Number(composition[side])) || layout[side];
  const inView = layout.elements.filter(({ start, end }) => start <= time && time < end);
  const shown = withCopyInView(known, elements, successors, inView);
  const old = new Set(shown.values());
  const added = inView.toReversed().flatMap((span) => {
    const element = elements.get(span.path);
    const isFree = scenesAbove(span.path).every((path) => elements.get(path)?.type === "scene");
    return element && element.type !== "audio" && !old.has(span.path) && isFree
      ? [roughBox(span, element, layout)]
      : [];
  });
  // A scene is behind its elements.
  added.sort((one, other) => scenesAbove(one.path).length - scenesAbove(other.path).length);
  return { ...layout, boxes: [...movedBoxes(known, elements, shown, layout), ...added] };
}
