/** Commands that put elements into a box, and take them out again, so that they look as before. */
import {
  type Element,
  type Values,
  asText,
  childPath,
  childrenOf,
  elementsOf,
  indexOf,
  inline,
  isObject,
  labelOf,
  parentOf,
  parse,
  steps,
} from "../document/composition";
import { fieldNamesOf } from "../document/flat";
import { AXES, type Vector, add, boundsOf, cornersOf, perAxis, pointAt, times, toBasis } from "../document/geometry";
import { sourceAt, withFields, withItem, without } from "../document/json";
import { listOf, wordsOf } from "../document/labels";
import { inUnitOf, quantity, toPixels } from "../document/lengths";
import { POSITION, type Placement, SIZE, isGroup } from "../document/placement";
import { clipUnder, referencesOf } from "../document/references";
import { placementsFor } from "./align";
import { inserted } from "./arrange";
import { type Context, type Edit, outermost, rounded, validated } from "./command";
import { ancestorsOf, obstacleOf } from "./flow";
import { untied, withInnerTimesShifted } from "./ties";
import { levelOf } from "./presets";
import { stackOf } from "./stacking";

/** References that hold only within one list. */
const AMONG_SIBLINGS = ["transitions", "mask", "offset_path", "groups"];
/** The fields that `group` gives a box. */
const PLAIN = "type id name elements x y width height overflow position z_index time duration".split(" ");

/** Percentages would refer to another container. */
function sizesOnCanvas({ box, element, layout, stated }: Placement): Values {
  const lengths = [
    { name: "width", axis: 0, value: stated[0] },
    { name: "height", axis: 1, value: stated[1] },
    { name: "max_width", axis: 0, value: element.max_width },
  ];
  const relative = lengths.filter(({ value }) => quantity(value)?.unit === "%");
  return Object.fromEntries(
    relative.map(({ name, axis, value }) => [
      name,
      inUnitOf("0vmin", toPixels(value, box.container[axis] ?? 0, layout) ?? 0, 0, layout),
    ]),
  );
}

function expectMovable(member: Placement): void {
  const obstacle = obstacleOf(member);
  if (obstacle) throw new Error(obstacle);
  if ([...POSITION, ...SIZE].some((name) => member.animated.includes(name)))
    throw new Error(`“${labelOf(member.element)}” cannot be grouped, because keyframes place it.`);
}

/** The time from the first start to the last end, as far as they are numbers. */
export function timesOf(members: Element[]): { time?: number; duration?: number } {
  if (members.some(({ time = 0 }) => typeof time !== "number")) return {};
  const time = Math.min(...members.map(({ time = 0 }) => Number(time)));
  const end = Math.max(...members.map(({ time = 0, duration }) => Number(time) + Number(duration)));
  return { time: time || undefined, duration: rounded(end - time) || undefined };
}

/** A box around free elements, and the text in which they are placed within it. */
function enclosed(
  original: string,
  first: Placement,
  members: Placement[],
  parent?: Placement,
): { box: Values; text: string } {
  const { layout, axes } = first;
  const origin: Vector = parent ? pointAt(parent.quad, [0, 0]) : [0, 0];
  const corners = members.flatMap(({ outline }) => cornersOf(outline));
  const bounds = boundsOf(corners.map((corner) => toBasis(axes, add(corner, times(origin, -1)))));
  const timing = timesOf(members.map(({ element }) => element));
  const box: Values = {
    ...timing,
    overflow: "visible",
    position: first.element.position,
    z_index: levelOf(first.element),
  };
  for (const axis of AXES) {
    box[POSITION[axis]] = inUnitOf("0%", bounds.centre[axis], first.box.container[axis] ?? 0, layout);
    box[SIZE[axis]] = inUnitOf("0vmin", bounds.sides[axis][axis], 0, layout);
  }
  let text = original;
  for (const member of members) {
    const {
      element,
      box: { path, position },
    } = member;
    expectMovable(member);
    const [x, y] = perAxis((axis) =>
      inUnitOf("0vmin", (position[axis] ?? 0) - pointAt(bounds, [0, 0])[axis], 0, layout),
    );
    text = withFields(text, steps(path), { ...sizesOnCanvas(member), position: "absolute", x, y });
    text = withInnerTimesShifted(text, path, element, -Number(element.time ?? 0));
    if (timing.time)
      text = withFields(text, steps(path), { time: rounded(Number(element.time) - timing.time) || undefined });
  }
  return { box, text };
}

export function group(given: Context): Edit {
  const context = untied(given, given.selection);
  const composition = parse(context.text);
  const chosen = outermost(context.selection);
  const parent = parentOf(chosen[0] ?? "");
  const paths = stackOf(composition, parent).filter((path) => chosen.includes(path));
  const placements = placementsFor(context);
  const members = paths.flatMap((path) => placements.find(({ box }) => box.path === path) ?? []);
  const [first] = members;
  if (!first || members.length < chosen.length || members.some(({ box }) => box.in_flow !== first.box.in_flow))
    throw new Error("Only elements of the same box or scene can be grouped.");
  for (const [path, cover] of childrenOf(composition, parent)) {
    const clip = clipUnder(composition, path);
    if (clip && paths.includes(clip) !== paths.includes(path))
      throw new Error(`“${labelOf(cover)}” and its clip can only be grouped together.`);
  }
  const ties = referencesOf(composition).filter(({ field }) => AMONG_SIBLINGS.includes(String(field[0])));
  // A target may be inside the new box, but its follower may not.
  const aims = referencesOf(composition).filter(({ field }) => ["x", "y", "keyframes"].includes(String(field[0])));
  for (const { box, element } of members) {
    if (aims.some(({ owner }) => owner === box.path))
      throw new Error(`“${labelOf(element)}” cannot be grouped, because it aims at another element.`);
    const isTied = ties.some(({ owner, value }) => value === element.id || (owner === box.path && !element.elements));
    if (isTied || element.type === "scene")
      throw new Error(
        `“${labelOf(element)}” cannot be grouped: it is a scene, or has a transition, mask, path or stack.`,
      );
  }
  const { flex_direction, gap, align_items } = elementsOf(composition).get(parent) ?? composition;
  const { box, text: placed } = first.box.in_flow
    ? { box: { flex_direction, gap, align_items, align_self: "stretch", overflow: "visible" }, text: context.text }
    : enclosed(context.text, first, members, ancestorsOf(placements, first)[0]);
  const source = paths.reduce(
    (source, path, index) => withItem(source, ["elements"], index, sourceAt(placed, steps(path))),
    inline({ type: "box", name: "Group", ...box }),
  );
  const text = paths
    .toSorted((one, other) => indexOf(other) - indexOf(one))
    .map(steps)
    .reduce(without, placed);
  const top = indexOf(first.box.path);
  const index = top - paths.filter((path) => indexOf(path) < top).length;
  const edit = inserted(text, childPath(parent, index), source);
  // The positions that other shapes had mean nothing in the new box.
  return validated(context, { ...edit, selection: [edit.selected], reach: "all" });
}

export function ungroup(context: Context): Edit {
  const { selected } = context;
  const composition = parse(context.text);
  const outer = placementsFor(context).find(({ box }) => box.path === selected);
  if (!outer || !isGroup(outer.element) || outer.box.in_flow)
    throw new Error("Select a group of freely placed elements.");
  const { box, element, layout, size } = outer;
  const own = fieldNamesOf(element).filter(
    (name) => !PLAIN.includes(name) || (name === "time" && typeof element.time !== "number"),
  );
  if (own.length)
    throw new Error(`Reset the group's ${listOf(own.map(wordsOf))} first, which its elements would lose.`);
  let text = without(context.text, steps(selected));
  const selection: string[] = [];
  for (const path of stackOf(composition, selected)) {
    const child = childrenOf(composition, selected).get(path) ?? { type: "" };
    const offsets = perAxis((axis) => Number(toPixels(child[POSITION[axis]] ?? "50%", size[axis], layout)));
    if (offsets.includes(NaN) || asText(child.time).includes("{{") || child.keyframes?.x || child.keyframes?.y)
      throw new Error(`“${labelOf(child)}” needs its group, because its position or time is computed.`);
    const [x, y] = perAxis((axis) =>
      inUnitOf("0%", (box.position[axis] ?? 0) - size[axis] / 2 + offsets[axis], box.container[axis] ?? 0, layout),
    );
    const delay = Number(child.time) || 0;
    const time = isObject(child.time) ? child.time : rounded(Number(element.time ?? 0) + delay) || undefined;
    const duration =
      child.duration === "end" && typeof element.duration === "number"
        ? rounded(element.duration - delay)
        : child.duration;
    const place = childPath(parentOf(selected), indexOf(selected) + selection.length);
    text = inserted(text, place, sourceAt(context.text, steps(path))).text;
    text = withFields(text, steps(place), {
      x,
      y,
      time,
      duration,
      position: element.position,
      z_index: levelOf(element),
    });
    text = withInnerTimesShifted(text, place, child, Number(time) || 0);
    selection.push(place);
  }
  return validated(context, { text, selected: selection.at(-1) ?? "", selection, reach: "all" });
}
