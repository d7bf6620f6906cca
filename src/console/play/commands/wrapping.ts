/**
 * Puts a selection into one box without any change of the video. Unlike a group, the box fills its container, so that
 * percentages keep their meaning in every shape, and for all values.
 */
import { clipsOf } from "../document/clips";
import {
  type Composition,
  type Element,
  type Values,
  childPath,
  childrenOf,
  containerAt,
  elementsOf,
  indexOf,
  inline,
  isWithin,
  labelOf,
  parentOf,
  parse,
  steps,
} from "../document/composition";
import { AXES, boundsOf, linesOf, pointsOf, quadOf } from "../document/geometry";
import { sourceAt, withFields, withItem, without } from "../document/json";
import { variantsIn } from "../document/layers";
import { clipUnder, idsOf, masksOf, referencesOf, targetsOf, transitionsOf } from "../document/references";
import { inserted } from "./arrange";
import { type Context, type Edit, layoutOf, outermost, rounded } from "./command";
import { timesOf } from "./grouping";
import { withInnerTimesShifted } from "./ties";
import { levelOf } from "./presets";
import { stackOf } from "./stacking";

/** With one of these, an element may be anywhere at another time. */
const MOVING = ["keyframes", "motion", "offset_path", "repeat"];

/** Throws if a member is tied to its list. */
function expectSeparable(composition: Composition, paths: string[]): void {
  const elements = elementsOf(composition);
  const members = paths.flatMap((path) => elements.get(path) ?? []);
  const innerIds = idsOf({ elements: members });
  const ownIds = new Set(members.flatMap(({ id }) => id ?? []));
  function reject(path: string, reason: string): never {
    throw new Error(`“${labelOf(elements.get(path))}” ${reason}.`);
  }
  const parent = parentOf(paths[0] ?? "");
  const joinsAll = transitionsOf(composition, parent).some(({ transition }) => !transition.from_id);
  for (const [path, { type }] of childrenOf(composition, parent)) {
    if (joinsAll && paths.includes(path) && clipsOf(composition, parent).has(path) && type !== "scene")
      reject(path, "is a clip with a transition. Leave it out");
    const clip = clipUnder(composition, path);
    if (clip && paths.includes(clip) !== paths.includes(path)) reject(path, "belongs to its clip. Select both");
    if (type === "scene" && paths.includes(path)) reject(path, "is a scene, which can only become a component alone");
  }
  for (const { owner, field, value } of referencesOf(composition)) {
    const name = String(field[0]);
    const [target] = targetsOf(value, ownIds);
    const targetPath = paths.find((path) => target && elements.get(path)?.id === target);
    const isInside = paths.some((path) => isWithin(owner, path));
    if (targetPath && !isInside && ["transitions", "groups", "mask", "offset_path"].includes(name))
      reject(targetPath, "is in a transition or a stack, or is another element's mask or path. Leave it out");
    if (
      paths.includes(owner) &&
      ["x", "y", "keyframes", "offset_path"].includes(name) &&
      !targetsOf(value, innerIds).length
    )
      reject(owner, "follows an element that is not selected. Select that too");
  }
}

/** Whether two elements may overlap at some time. */
function mayOverlap(context: Context, elements: Map<string, Element>, pair: string[]): boolean {
  const layout = layoutOf(context);
  const [spans = [], others = []] = pair.map((path) => layout.elements.filter((span) => span.path === path));
  const isConcurrent = spans.some((span) => others.some(({ start, end }) => start < span.end && span.start < end));
  if (!isConcurrent && spans.length && others.length) return false;
  const [one, other] = pair.map((path) => layout.boxes.find((box) => box.path === path));
  const moves = pair.some((path) => MOVING.some((field) => elements.get(path)?.[field]));
  if (!one || !other || moves) return true;
  return AXES.every((axis) => {
    const lines = linesOf(quadOf(one.corners), axis);
    const otherLines = linesOf(quadOf(other.corners), axis);
    return Math.min(...lines) < Math.max(...otherLines) && Math.min(...otherLines) < Math.max(...lines);
  });
}

/** The box takes the place of its front member, so the others rise past what is between them. */
function expectSameStacking(context: Context, composition: Composition, paths: string[]): void {
  const elements = elementsOf(composition);
  const stack = stackOf(composition, parentOf(paths[0] ?? "")).filter((path) => elements.get(path)?.type !== "audio");
  const behind = stack.slice(stack.indexOf(paths[0] ?? ""));
  for (const [index, other] of behind.entries()) {
    const rising = paths.includes(other) ? [] : behind.slice(index).filter((path) => paths.includes(path));
    if (rising.some((path) => mayOverlap(context, elements, [path, other])))
      throw new Error(
        `“${labelOf(elements.get(other))}” is stacked between the selected elements. Select it too, or move it in the list.`,
      );
  }
}

/** The box turns and scales about the middle of its members. An anchor that equals the position does not move it. */
function pivotOf(context: Context, paths: string[]): Values {
  if (parse(context.text).dialect === "hosted") return {};
  const boxes = layoutOf(context).boxes.filter(({ path }) => paths.includes(path));
  const { width, height } = layoutOf(context);
  const [first] = boxes;
  if (first?.container[0] !== width || first.container[1] !== height) return {};
  const { centre } = boundsOf(boxes.flatMap(({ corners }) => pointsOf(corners)));
  const x = `${Math.round((100 * centre[0]) / width)}%`;
  const y = `${Math.round((100 * centre[1]) / height)}%`;
  return { x, y, x_anchor: x, y_anchor: y };
}

/** Selects one element that holds the selection: the only one, the box that it fills, or a new box with that name. */
export function wrapped(context: Context, name: string): Edit {
  const composition = parse(context.text);
  const elements = elementsOf(composition);
  const chosen = outermost(context.selection);
  const [first = "", second] = chosen;
  if (!first) throw new Error("Select the elements of the component.");
  if (!second) return { text: context.text, selected: first };
  const parent = parentOf(first);
  if (chosen.some((path) => parentOf(path) !== parent))
    throw new Error("Only elements of the same box or scene can become one component.");
  const isInBox = containerAt(composition, parent)?.type === "box";
  if (isInBox && chosen.length === childrenOf(composition, parent).size)
    return { text: context.text, selected: parent };
  if (isInBox && chosen.some((path) => elements.get(path)?.position !== "absolute"))
    throw new Error("Their box lays these elements out among others. Group them first, and check the result.");

  const masks = chosen.flatMap((path) => masksOf(composition, path));
  const paths = stackOf(composition, parent).filter((path) => chosen.includes(path) || masks.includes(path));
  const members = paths.flatMap((path) => elements.get(path) ?? []);
  expectSeparable(composition, paths);
  expectSameStacking(context, composition, paths);
  const hasFixedTimes = members.every(
    (one) => !variantsIn(one).some((variant) => "time" in variant || "duration" in variant),
  );
  const timing = hasFixedTimes ? timesOf(members) : {};
  let text = context.text;
  for (const path of paths) {
    const element = elements.get(path) ?? { type: "" };
    const start = Number(element.time ?? 0);
    if (element.type !== "audio") text = withFields(text, steps(path), { position: "absolute" });
    text = withInnerTimesShifted(text, path, element, -start);
    if (timing.time) text = withFields(text, steps(path), { time: rounded(start - timing.time) });
  }
  const box = {
    type: "box",
    name,
    ...timing,
    position: isInBox ? "absolute" : undefined,
    z_index: levelOf(members[0] ?? { type: "" }),
    width: "100%",
    height: "100%",
    ...pivotOf(context, paths),
    overflow: "visible",
  };
  const listed = paths.toSorted((one, other) => indexOf(one) - indexOf(other));
  const source = listed.reduce(
    (source, path, index) => withItem(source, ["elements"], index, sourceAt(text, steps(path))),
    inline(box),
  );
  const front = indexOf(paths[0] ?? "");
  const index = front - paths.filter((path) => indexOf(path) < front).length;
  return inserted(listed.toReversed().map(steps).reduce(without, text), childPath(parent, index), source);
}
