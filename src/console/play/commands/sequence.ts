/** Commands that add, copy and move clips, so that they stay visible and touch. */
import {
  chainOf,
  chainedAfter,
  clipsOf,
  fillsCanvas,
  isSingle,
  rechained,
  timeAfter,
  unchained,
} from "../document/clips";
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
  isContainer,
  parentOf,
  parse,
  scenesAbove,
  steps,
} from "../document/composition";
import { withFields, without } from "../document/json";
import { quantity } from "../document/lengths";
import { isDraggable } from "../document/placement";
import { transitionsOf } from "../document/references";
import { duplicated, inserted, reordered } from "./arrange";
import { withCaptionsCopied } from "./captions";
import {
  type Command,
  type Context,
  type Edit,
  layoutOf,
  rippled,
  rounded,
  spanOf,
  withRoom,
  withoutBrokenTransitions,
} from "./command";
import { rejectIfCovered } from "./covers";
import { levelOf, topLevel } from "./presets";
import { removed } from "./removal";

/** The top right corner. The anchor stays in the middle, as it is also the pivot. */
const INSET = { width: "36%", height: "36%", x: "78%", y: "24%" };

/** Whether the scene at `path` is timed by its place among the scenes. */
function isSequenced(text: string, path: string): boolean {
  const composition = parse(text);
  const element = elementsOf(composition).get(path);
  return element?.type === "scene" && (element.time ?? null) === null && chainOf(composition, path).length < 2;
}

/** Whether an element would hide a clip beneath it. */
export function covers(composition: Composition, element: Element): boolean {
  return fillsCanvas(composition, element) && (element.type !== "scene" || !!element.background_color);
}

/** The first clip goes beneath the titles. After a design that would hide it, it plays at the end and on top. */
function withFirstClip(context: Context, clip: Element): Edit {
  const composition = parse(context.text);
  const siblings = [...childrenOf(composition, "").values()];
  const path = childPath("", siblings.length);
  const wouldHide = (one: Element): boolean =>
    clip.type === "scene" ? one.type !== "audio" : covers(composition, one);
  if (!siblings.some(wouldHide)) return inserted(context.text, path, inline(clip));
  const time = timeAfter(composition.duration) ?? rounded(layoutOf(context).duration);
  return withRoom(context, inserted(context.text, path, inline({ ...clip, time, z_index: topLevel(siblings) + 1 })));
}

/** Adds footage after the last clip, and a scene after the selected one. */
export function withClip(context: Context, element: Element): Edit {
  const { text, selected } = context;
  const composition = parse(text);
  const clips = clipsOf(composition, "");
  const spans = clips.size ? layoutOf(context).elements.filter(({ path }) => clips.has(path)) : [];
  const isScene = element.type === "scene";
  const chosen = spans.findLast(({ path }) => isScene && path === selected.split(".")[0]);
  const last = spans.toSorted((one, other) => one.end - other.end).at(-1);
  // Clips with fixed times would not make room.
  const makesRoom = chosen && (isSequenced(text, chosen.path) || chainOf(composition, chosen.path).length > 1);
  const previous = makesRoom ? chosen : last;
  if (!previous) return withFirstClip(context, element);

  const { z_index } = clips.get(previous.path) ?? element;
  const path = childPath("", indexOf(previous.path) + 1);
  const insert = (clip: Element): Edit =>
    inserted(text, path, inline({ ...clip, z_index: typeof z_index === "number" ? z_index : undefined }));
  if (isSequenced(text, previous.path)) {
    if (isScene) return withRoom(context, insert(element));
    // A template's scenes vary in number, and only a scene follows whichever is last.
    const wrapper = { type: "scene", name: element.name, elements: [element] };
    if (composition.variables) return withRoom(context, { ...insert(wrapper), selected: childPath(path, 0) });
  }
  const edit = insert({ ...element, time: rounded(previous.end) });
  if (isSingle(clips.get(previous.path))) edit.text = chainedAfter(edit.text, path, previous.path);
  else edit.note = "It starts at a fixed time, although the clip before it depends on the template's values.";
  return withRoom(context, edit);
}

/** A copy is listed after its original, which would hide it. */
function raised(composition: Composition, path: string): Values {
  const element = elementsOf(composition).get(path);
  if (!element || element.type === "audio" || containerAt(composition, parentOf(path))?.type === "box") return {};
  const y = quantity(element.y ?? "50%");
  const moves =
    y?.unit === "%" &&
    isDraggable(element, "y") &&
    element.type !== "scene" &&
    // A component's box may fill the canvas, and draw only in a part of it.
    (!fillsCanvas(composition, element) || Boolean(element.use && element.y_anchor));
  return { z_index: levelOf(element) + 1, ...(moves && { y: `${rounded(y.amount + (y.amount > 50 ? -5 : 5))}%` }) };
}

/** A copy that is meant for another time. */
function inPlace(path: string): Command {
  return ({ text }) => {
    const edit = duplicated(text, path);
    const { z_index } = raised(parse(text), path);
    return { ...edit, text: withFields(edit.text, steps(edit.selected), { z_index }) };
  };
}

/** The copy of a clip plays after it. */
export function duplicate(context: Context): Edit {
  const { text, selected } = context;
  rejectIfCovered(parse(text), selected);
  const clip = clipsOf(parse(text), parentOf(selected)).get(selected);
  const edit = duplicated(text, selected);
  if (!clip) {
    const fields = raised(parse(text), selected);
    const copy = { ...edit, text: withFields(edit.text, steps(edit.selected), fields) };
    if (!fields.y) return copy;
    const offers = [{ label: "Keep it in place", command: inPlace(selected), isInstead: true }];
    return { ...copy, offers, note: "The copy has moved a little, so that both show." };
  }
  if (isSingle(clip) && !isSequenced(text, selected))
    edit.text = withCaptionsCopied(chainedAfter(edit.text, edit.selected, selected), selected, edit.selected);
  return withRoom(context, withoutBrokenTransitions(context, edit));
}

/** Moves an element in its list. A chain that played in the order of the list continues to. */
export function move(text: string, path: string, index: number): Edit {
  const inListOrder = (chain: string[]): string[] => chain.toSorted((one, other) => indexOf(one) - indexOf(other));
  const before = chainOf(parse(text), path);
  const edit = reordered(text, path, index);
  if (before.length < 2 || before.join() !== inListOrder(before).join()) return edit;
  const chain = chainOf(parse(edit.text), edit.selected);
  return { ...edit, text: rechained(edit.text, chain, inListOrder(chain)) };
}

/** Makes a clip play in the place of another of its chain. */
export function displace(original: string, path: string, other: string): Edit {
  const before = chainOf(parse(original), path);
  const after = before.filter((one) => one !== path).toSpliced(before.indexOf(other), 0, path);
  return reordered(rechained(original, before, after), path, indexOf(other));
}

function withoutElement({ text: original, selected, inspect }: Context): Edit {
  const layout = chainOf(parse(original), selected).length > 1 ? inspect(original).layout : undefined;
  const span = spanOf(layout, selected);
  const text = unchained(layout && span ? rippled(original, layout, span, span.start - span.end) : original, selected);
  try {
    return removed(text, selected);
  } catch {
    // Times that refer to it need the layout.
    return removed(text, selected, inspect(original).layout);
  }
}

/** What follows a deleted clip of a chain moves up. A scene that took its length from it keeps that, or goes if it is empty. */
export function remove(context: Context): Edit {
  const edit = withoutElement(context);
  const elements = elementsOf(parse(edit.text));
  const scene = scenesAbove(context.selected).findLast((path) => elements.get(path)?.type === "scene");
  if (!scene || elements.get(scene)?.duration) return edit;
  if (!elements.get(scene)?.elements?.length) return remove({ ...context, selected: scene });
  if (context.inspect(edit.text).isValid) return edit;
  const span = spanOf(context.inspect(context.text).layout, scene);
  return span
    ? { ...edit, text: withFields(edit.text, steps(scene), { duration: rounded(span.end - span.start) }) }
    : edit;
}

/** Makes the selected clip a picture in picture over its neighbour. */
export function overlay(context: Context): Edit {
  const { selected } = context;
  const composition = parse(context.text);
  const chain = chainOf(composition, selected);
  const clip = elementsOf(composition).get(selected);
  if (chain.length < 2 || isContainer(clip)) throw new Error("Select one of several clips to put it over the others.");
  rejectIfCovered(composition, selected);
  const layout = layoutOf(context);
  const lengthOf = (path: string): number => (spanOf(layout, path)?.end ?? 0) - (spanOf(layout, path)?.start ?? 0);
  const below = chain.filter((path) => path !== selected).slice(Math.max(0, chain.indexOf(selected) - 1));
  const room = below.reduce((sum, path) => sum + lengthOf(path), 0);
  let text = unchained(context.text, selected);
  for (const { location, transition } of transitionsOf(parse(text), parentOf(selected)).reverse()) {
    if (clip?.id && [transition.from_id, transition.to_id].includes(clip.id)) text = without(text, location);
  }
  const fields = {
    ...INSET,
    time: { with: elementsOf(parse(text)).get(below[0] ?? "")?.id },
    z_index: (Number(clip?.z_index) || 0) + 1,
    ...(lengthOf(selected) > room && { duration: rounded(room) }),
  };
  return { text: withFields(text, steps(selected), fields), selected };
}
