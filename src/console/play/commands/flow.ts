/** Which element a press in the preview means, and how its new place is written. */
import {
  type Values,
  elementsOf,
  isObject,
  isWithin,
  labelOf,
  parentOf,
  parse,
  scenesAbove,
  steps,
} from "../document/composition";
import { withBranch } from "../document/formulas";
import { withFields } from "../document/json";
import { momentOf } from "../document/keyframes";
import { type Placement, isGroup, isSolid } from "../document/placement";
import { withTwinsRestyled } from "../document/twins";
import type { PoseWriter } from "./posing";

/** With one of these, a box cuts off what leaves it. */
const ISOLATING =
  "motion keyframes opacity z_rotation x_rotation y_rotation scale blend_mode effects shadow_color".split(" ");

/** The boxes and scenes around a placement, the innermost first. Copies share a path, and each precedes its children. */
export function ancestorsOf(placements: Placement[], placement: Placement): Placement[] {
  const parent = placements
    .slice(0, placements.indexOf(placement))
    .findLast(({ box }) => box.path === parentOf(placement.box.path));
  return parent ? [parent, ...ancestorsOf(placements, parent)] : [];
}

/** What moves when an element is dragged: the element, or the box whose only content it is. */
export function moverOf(placements: Placement[], placement: Placement): Placement {
  const [parent] = ancestorsOf(placements, placement);
  if (!placement.box.in_flow || !parent || parent.fillsCanvas || !parent.isFree.includes(true)) return placement;
  // No margin takes a child off the baseline that it shares.
  const isOnBaseline = (placement.element.align_self ?? parent.element.align_items) === "baseline";
  return isOnBaseline || parent.element.elements?.length === 1 ? moverOf(placements, parent) : placement;
}

/** A selected box or an unopened group around the pressed element, or else that element. */
export function grabbed(placements: Placement[], pressed: Placement, selection: string[]): Placement {
  const holds = ({ box: { path }, element, fillsCanvas }: Placement): boolean =>
    !fillsCanvas &&
    (selection.includes(path) || (isGroup(element) && !selection.some((other) => isWithin(other, path))));
  return ancestorsOf(placements, pressed).findLast(holds) ?? pressed;
}

/** What a marquee or "select all" takes: one copy of each visible thing, without the backgrounds. */
export function selectable(placements: Placement[]): Placement[] {
  const solid = new Map(placements.filter((one) => isSolid(one) && !one.fillsCanvas).map((one) => [one.box.path, one]));
  return [...solid.values()].filter(({ box }) => !scenesAbove(box.path).some((path) => solid.has(path)));
}

/** The movers of selected elements, without those that move with another. */
export function moversOf(placements: Placement[], selection: string[]): Placement[] {
  const chosen = selection.flatMap((path) => placements.find(({ box }) => box.path === path) ?? []);
  const movers = [...new Set(chosen.map((one) => moverOf(placements, one)))];
  return movers.filter((one) => !movers.some((other) => other !== one && isWithin(one.box.path, other.box.path)));
}

/** Why it does not move in every direction. */
export function obstacleOf({ box, element, isFree }: Placement): string | undefined {
  if (!isFree.includes(false)) return undefined;
  let cause = "a stack in Groups places it";
  if ([element.x, element.y].some((value) => typeof value === "string" && value.includes("{{")))
    cause = "the template computes its position from the data";
  if (element.keyframes?.x ?? element.keyframes?.y) cause = "its Keyframes set its position";
  if ([element.x, element.y].some(isObject))
    cause = "it aims at another element; an anchor such as -30% sets its distance";
  if (element.offset_path) cause = "it follows its Offset path";
  if (box.in_flow) cause = "its Margin is automatic or computed";
  const direction = isFree[0] ? " up or down" : isFree[1] ? " sideways" : "";
  return `“${labelOf(element)}” cannot move${direction}, because ${cause}.`;
}

/** Writes the fields of a gesture. */
export function withPlace(original: string, { box, layout }: Placement, fields: Values, writer: PoseWriter): string {
  const elements = elementsOf(parse(original));
  const written = Object.entries(fields).map(
    ([name, value]) => [name, withBranch(elements.get(box.path)?.[name], box.span?.branches?.[name], value)] as const,
  );
  let text = writer(original, box.path, momentOf(layout, box.path), Object.fromEntries(written));
  for (const path of (fields.margin ?? fields.x ?? fields.y) === undefined ? [] : scenesAbove(box.path)) {
    const outer = elements.get(path);
    if (outer?.type === "box" && !outer.clip && ISOLATING.some((field) => outer[field]))
      text = withFields(text, steps(path), { overflow: "visible" });
  }
  return withTwinsRestyled(original, text, box.path);
}
