/** New elements: their fields, and their place next to the selection. */
import { inserted } from "./arrange";
import { type Composition, type Element, type Values, childPath, childrenOf, elementsOf } from "./composition";
import { indexOf, inline, isContainer, parentOf, parse } from "./composition";
import type { Edit } from "./edits";
import { inheritedValue } from "./fields";

const SECONDS = 3;
const TEXT = { type: "text", text: "Your text", font_size: "6vmin" };
/** Readable on any background. */
const LABEL = {
  text_color: "#ffffff",
  background: true,
  background_color: "#16161d",
  x_padding: "2vmin",
  y_padding: "1vmin",
};

export const PRESETS = {
  text: TEXT,
  shape: { type: "shape", shape: "rectangle", fill: "#4f46e5", width: "20vmin", height: "20vmin" },
  image: { type: "image", fit: "cover", width: "30vmin", height: "20vmin" },
  box: {
    type: "box",
    flex_direction: "column",
    padding: "3vmin",
    gap: "2vmin",
    background_color: "#16161d",
    elements: [{ ...TEXT, text_color: "#ffffff" }],
  },
  scene: { type: "scene", duration: SECONDS, elements: [{ ...TEXT, ...LABEL, duration: "end" }] },
} satisfies Record<string, Element>;

/** The font and colour of a sibling. The names that `repeat` and `let` declare are not visible outside their element. */
function textStyle(composition: Composition, path: string, siblings: Element[]): Values {
  const model = siblings.find((one) => one.type === "text" && !one.repeat && !one.let && !one.background);
  if (model) return { font_family: model.font_family, font_url: model.font_url, text_color: model.text_color };
  return parentOf(path) && inheritedValue(composition, path, "text_color") ? {} : LABEL;
}

/** Adds an element to the selected box or scene, or else to the selection's list. A scene follows the selected one. */
export function added(text: string, selected: string, preset: Element): Edit {
  const composition = parse(text);
  const elements = elementsOf(composition);
  if (preset.type === "scene") {
    const [outermost] = selected.split(".");
    const index = outermost ? indexOf(outermost) + 1 : childrenOf(composition, "").size;
    return inserted(text, childPath("", index), inline(preset));
  }
  const parent = isContainer(elements.get(selected)) ? selected : parentOf(selected);
  const container = elements.get(parent) ?? composition;
  const siblings = [...childrenOf(composition, parent).values()];
  const element = { ...preset };
  let index = 0;
  if (container.type === "box") {
    index = parent === selected ? siblings.length : indexOf(selected) + 1;
  } else {
    element.duration = container.duration || siblings.length ? "end" : SECONDS;
    // At equal `z_index`, the first element is on top.
    const level = ({ type, z_index }: Element): number => Number(z_index ?? ["text", "box"].includes(type)) || 0;
    const top = Math.max(...siblings.map(level));
    if (top > level(element)) element.z_index = top;
  }
  const path = childPath(parent, index);
  return inserted(
    text,
    path,
    inline({ ...element, ...(preset.type === "text" && textStyle(composition, path, siblings)) }),
  );
}
