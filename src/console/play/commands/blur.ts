/** Adds a cover, such as a blur, to the footage in view. */
import { FOOTAGE, clipsOf, named } from "../document/clips";
import {
  type Composition,
  type Element,
  childPath,
  childrenOf,
  containerAt,
  elementsOf,
  inline,
  labelOf,
  parentOf,
  parse,
  scenesAbove,
  steps,
} from "../document/composition";
import { withFields } from "../document/json";
import { inserted } from "./arrange";
import { type Context, type Edit, layoutOf } from "./command";
import { tiedTo } from "./covers";
import { onPage, topLevel, withPreset } from "./presets";
import { stackOf } from "./stacking";

function hasFootage(element: Element): boolean {
  return [element, ...elementsOf(element).values()].some(({ type }) => FOOTAGE.includes(type));
}

/** The paths of the elements at the playhead. At the end of the video, the preview shows the last frame. */
function inView(context: Context): Set<string> {
  const { elements, duration, frame_rate } = layoutOf(context);
  const time = Math.min(context.time, duration - 1 / frame_rate) + 0.001;
  return new Set(elements.filter(({ start, end }) => start <= time && time < end).map(({ path }) => path));
}

/** The uppermost clip that shows, or else a video. It is a scene if that hides the others, and has no such clip. */
function uppermost(composition: Composition, parent: string, shown: Set<string>): string | undefined {
  const clips = clipsOf(composition, parent);
  const stack = stackOf(composition, parent).filter((path) => shown.has(path));
  for (const path of stack) {
    const clip = clips.get(path);
    if (clip?.type === "scene" && (clip.background_color || hasFootage(clip)))
      return uppermost(composition, path, shown) ?? path;
    if (clip && clip.type !== "scene") return path;
  }
  return stack.find((path) => childrenOf(composition, parent).get(path)?.type === "video");
}

/** The selected video or clip if it shows, else the footage that does, else the selected one. */
export function footageInView(context: Context): string | undefined {
  const { selected } = context;
  const composition = parse(context.text);
  const elements = elementsOf(composition);
  const shown = inView(context);
  const isFootage =
    (elements.get(selected)?.type === "video" || clipsOf(composition, parentOf(selected)).has(selected)) &&
    containerAt(composition, parentOf(selected))?.type !== "box" &&
    elements.get(selected)?.type !== "scene";
  const chosen = isFootage ? selected : undefined;
  const isShown = [...scenesAbove(selected), selected].every((path) => shown.has(path));
  const path = (isShown && chosen) || (uppermost(composition, "", shown) ?? chosen);
  const footage = elements.get(path ?? "");
  // Copies have no common ID, and the end of a list would depend on the cover.
  return footage?.type === "scene" || footage?.repeat || footage?.duration === "end" ? undefined : path;
}

/** Without footage to tie it to, it lasts for the whole scene or video. */
function withCoverThroughout(context: Context, cover: Element): Edit {
  const edit = withPreset(context, cover);
  if (parentOf(edit.selected) || !clipsOf(parse(context.text), "").size) return edit;
  const text = withFields(edit.text, steps(edit.selected), { time: undefined, duration: "end" });
  return { ...edit, text, note: "It lasts for the whole video." };
}

/** It is above all footage in view, and stays below the texts above that. */
export function withCover(context: Context, cover: Element): Edit {
  const path = footageInView(context);
  if (!path) return onPage((context) => withCoverThroughout(context, cover))(context);
  const siblings = childrenOf(parse(context.text), parentOf(path));
  const clip = siblings.get(path);
  const shown = inView(context).add(path);
  const below = [...siblings].filter(([path, one]) => shown.has(path) && hasFootage(one)).map(([, one]) => one);
  const { text, id } = named(context.text, path);
  const fields = { ...tiedTo(id), z_index: topLevel(below) || undefined, if: clip?.if, unless: clip?.unless };
  // At equal `z_index`, the first element is on top.
  const edit = inserted(text, childPath(parentOf(path), 0), inline({ ...cover, ...fields }));
  return { ...edit, note: `It lasts as long as “${labelOf(clip)}”, and stays with it.` };
}
