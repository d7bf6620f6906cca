/** New elements: their fields, and their place next to the selection. */
import { clipsOf } from "../document/clips";
import {
  type Composition,
  type Element,
  type Values,
  childPath,
  childrenOf,
  elementsOf,
  indexOf,
  inline,
  isContainer,
  isWithin,
  parentOf,
  parse,
  steps,
} from "../document/composition";
import { inheritedValue } from "../document/fields";
import { linesOf } from "../document/geometry";
import { withFields } from "../document/json";
import type { Layout } from "../document/layout";
import { isClosed } from "../document/layers";
import { placementsOf } from "../document/placement";
import { inserted } from "./arrange";
import { type Command, type Context, type Edit, layoutOf, rounded, spanOf } from "./command";

const SECONDS = 3;
/** In percent of the canvas's height. */
const ROWS = [50, 62, 74, 38, 26, 86, 14];
const HALF_ROW = 5;
const TEXT = { type: "text", text: "Your text", font_size: "6vmin", max_width: "88vw" };
/** Readable on any background. */
const LABEL = {
  text_color: "#ffffff",
  background: true,
  background_color: "#16161d",
  x_padding: "2vmin",
  y_padding: "1vmin",
};

const SHAPE = { type: "shape", fill: "#4f46e5", width: "20vmin", height: "20vmin" };
export const SHAPES: Element[] = [
  { ...SHAPE, name: "Rectangle", shape: "rectangle" },
  { ...SHAPE, name: "Circle", shape: "ellipse" },
  { ...SHAPE, name: "Line", shape: "rectangle", width: "40vmin", height: "1vmin" },
  { ...SHAPE, name: "Arrow", path: "M0 35H60V0L100 50L60 100V65H0Z", height: "12vmin" },
  { ...SHAPE, name: "Star", path: "M50 0L62 38H100L69 62L81 100L50 76L19 100L31 62L0 38H38Z" },
];

export const PRESETS = {
  text: TEXT,
  image: { type: "image", width: "40vmin", height: "auto" },
  box: {
    type: "box",
    flex_direction: "column",
    padding: "3vmin",
    gap: "2vmin",
    background_color: "#16161d",
    elements: [{ ...TEXT, text_color: "#ffffff" }],
  },
  scene: {
    type: "scene",
    duration: SECONDS,
    background_color: "#1e1b4b",
    elements: [{ ...TEXT, text_color: "#ffffff", duration: "end" }],
  },
} satisfies Record<string, Element>;

/** The font and colour of a sibling. The names that `repeat` and `let` declare are not visible outside their element. */
function textStyle(composition: Composition, path: string, siblings: Element[]): Values {
  const model = siblings.find((one) => one.text && !one.repeat && !one.let && !one.background);
  if (model) return { font_family: model.font_family, font_url: model.font_url, text_color: model.text_color };
  return parentOf(path) && inheritedValue(composition, path, "text_color") ? {} : LABEL;
}

export function levelOf({ type, z_index }: Element): number {
  return Number(z_index ?? ["text", "box"].includes(type)) || 0;
}

/** The highest `z_index`. */
export function topLevel(elements: Element[]): number {
  return Math.max(0, ...elements.map(levelOf));
}

/** The `y` of the first row that no text covers; nothing for the middle. */
function freeRow(composition: Composition, layout: Layout): string | undefined {
  const texts = placementsOf(composition, layout).filter(({ element }) => element.type === "text");
  const row = ROWS.find((row) =>
    texts.every(({ outline }) => {
      const [, top = 0, bottom = 0] = linesOf(outline, 1).map((line) => (100 * line) / layout.height);
      return row < top - HALF_ROW || row > bottom + HALF_ROW;
    }),
  );
  return row && row !== 50 ? `${row}%` : undefined;
}

/** The scene that fills the canvas at the playhead, or "". */
export function sceneInView(context: Context): string {
  const clips = clipsOf(parse(context.text), "");
  if (![...clips.values()].some(({ type }) => type === "scene")) return "";
  const { elements, duration } = layoutOf(context);
  const shown = elements.filter(
    ({ path, start, end }) => clips.has(path) && start <= context.time && (context.time < end || end >= duration),
  );
  const path = shown.findLast(({ path }) => clips.get(path)?.type === "scene")?.path ?? "";
  return isClosed(parse(context.text), clips.get(path)) ? "" : path;
}

/** Scenes are pages: `add` gets the one in view as its selection, unless that is within it already. */
export function onPage(add: Command): Command {
  return (context) => {
    const scene = sceneInView(context);
    const isInOtherBox =
      !selectedScene(context) && isContainer(elementsOf(parse(context.text)).get(context.selected.split(".")[0] ?? ""));
    if (!scene || isInOtherBox) return add(context);
    const selected = isWithin(context.selected, scene) ? context.selected : scene;
    const command: Command = (context) => add({ ...context, selected: "" });
    return {
      ...add({ ...context, selected }),
      note: "It is part of this scene.",
      offers: [{ label: "Put it over the scenes", command, isInstead: true }],
    };
  };
}

/** The outermost scene around the selection, or "". */
export function selectedScene({ text, selected }: Context): string {
  const [root = ""] = selected.split(".");
  return clipsOf(parse(text), "").get(root)?.type === "scene" ? root : "";
}

/** Over clips, an element starts at the playhead. It is not added to a container that is hidden. */
export function withPreset(context: Context, preset: Element): Edit {
  const { text } = context;
  const { layout } = context.inspect(text);
  let { selected } = context;
  while (selected && (spanOf(layout, selected)?.start ?? Infinity) >= layout.duration) selected = parentOf(selected);
  const edit = added(text, selected, preset);
  if (!parentOf(edit.selected) && preset.type === "text")
    edit.text = withFields(edit.text, steps(edit.selected), { y: freeRow(parse(text), layout) });
  if (preset.type === "text") edit.typing = edit.selected;
  if (parentOf(edit.selected) || !clipsOf(parse(text), "").size) return edit;
  // On a single photo, it is part of one design.
  const [clip, ...others] = clipsOf(parse(text), "").values();
  if (clip?.type === "image" && !others.length) return edit;
  // It must not start after the frame that the preview shows.
  const frame = Math.floor(rounded(Math.max(0, Math.min(context.time, layout.duration - 1)) * layout.frame_rate));
  const time = Math.floor((1000 * frame) / layout.frame_rate) / 1000;
  const duration = rounded(Math.min(SECONDS, Math.floor(rounded(1000 * (layout.duration - time))) / 1000));
  return { ...edit, text: withFields(edit.text, steps(edit.selected), { duration, time }) };
}

/** Adds an element to the selected box or scene, or else to the selection's list. */
export function added(text: string, selected: string, preset: Element): Edit {
  const composition = parse(text);
  const elements = elementsOf(composition);
  const takesChildren = isContainer(elements.get(selected)) && !isClosed(composition, elements.get(selected));
  const parent = takesChildren ? selected : parentOf(selected);
  const container = elements.get(parent) ?? composition;
  const siblings = [...childrenOf(composition, parent).values()];
  const element = { ...preset };
  let index = 0;
  if (container.type === "box") {
    index = parent === selected ? siblings.length : indexOf(selected) + 1;
    if (preset.type === "text") Object.assign(element, { max_width: "100%", text_fit: "shrink" });
  } else {
    element.duration = container.duration || siblings.length ? "end" : SECONDS;
    // At equal `z_index`, the first element is on top.
    if (topLevel(siblings) > levelOf(element)) element.z_index = topLevel(siblings);
  }
  const path = childPath(parent, index);
  return inserted(
    text,
    path,
    inline({ ...element, ...(preset.type === "text" && textStyle(composition, path, siblings)) }),
  );
}
