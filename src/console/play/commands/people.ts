/** Puts an element behind the people in the footage. No command edits the cutouts: they are derived again after each. */
import { FOOTAGE, fillsCanvas, isSingle } from "../document/clips";
import {
  type Composition,
  type Element,
  type Values,
  asText,
  childPath,
  childrenOf,
  compositionOf,
  elementsOf,
  indexOf,
  inline,
  isObject,
  labelOf,
  parentOf,
  parse,
  steps,
  unusedName,
} from "../document/composition";
import { withFields, withItem, without } from "../document/json";
import { effectiveItem, variantsIn } from "../document/layers";
import { PEOPLE_MASK, isBehindPeople, peopleMasksOf, withoutCutoutSpans } from "../document/people";
import { idsOf, masksOf, transitionsOf } from "../document/references";
import { itemsOf } from "./catalogue";
import { type Command, type Context, type Edit, type Inspection, rounded, validated } from "./command";
import { stackOf } from "./stacking";

/** The fields that decide what shows of a source, and where. Colour and audio do not move a person. */
const FRAMING =
  `type use values if unless repeat let visible source_url time duration in_point out_point speed fit_speed loop hold freeze_at
  keep remove remove_silence follow redact fit focus zoom crop_top crop_bottom crop_left crop_right x y x_anchor y_anchor width
  height aspect_ratio scale x_scale y_scale x_rotation y_rotation z_rotation flip_horizontal flip_vertical opacity z_index
  border_radius mask_shape motion motion_blur`.split(/\s+/);
/** A scene without elements needs a duration. */
const EMPTY = { duration: "end", elements: [], transitions: undefined };

/** Of an element, a variant or keyframes. */
function framingOf(values: Values): Values {
  const framing = Object.fromEntries(Object.entries(values).filter(([name]) => FRAMING.includes(name)));
  const keyframes = isObject(values.keyframes) ? framingOf(values.keyframes) : {};
  if (Object.keys(keyframes).length) framing.keyframes = keyframes;
  if (values.letterbox === "blur") framing.fit = "contain";
  if (values.variants) framing.variants = variantsIn(values).map(framingOf);
  return framing;
}

/** The videos and full-canvas photos that are stacked below an element. */
function footageBelow(composition: Composition, path: string): Element[] {
  const siblings = childrenOf(composition, parentOf(path));
  const stack = stackOf(composition, parentOf(path));
  const below = stack.slice(stack.indexOf(path) + 1);
  const masks = [...siblings.values()].flatMap(({ mask }) => mask ?? []);
  function isFootage(element: Element): boolean {
    if (element.visible === false || element.offset_path || masks.includes(asText(element.id))) return false;
    return element.type === "video" || (FOOTAGE.includes(element.type) && fillsCanvas(composition, element));
  }
  return [...siblings]
    .filter(([other, element]) => below.includes(other) && isFootage(effectiveItem(composition, element)))
    .map(([, element]) => element);
}

/** In a scene, the times of motions count from the element's start, and no longer from that of the output. */
function motionsInScene({ motion, time }: Element): Values[] {
  return itemsOf(motion).map((one) =>
    typeof one.time === "number" && typeof time === "number" ? { ...one, time: rounded(one.time - time) } : one,
  );
}

function cutoutOf(composition: Composition, parent: string, clip: Element, id?: string): Values {
  return {
    ...framingOf(clip),
    id,
    name: "People in front",
    ...(!parent && Array.isArray(clip.motion) && { motion: motionsInScene(clip) }),
    ...(effectiveItem(composition, clip).type !== "image" && { muted: true }),
    remove_background: true,
  };
}

/** The fields with which a mask mirrors the footage below its element, and the transitions of that. */
function contentOf(composition: Composition, mask: string): Values {
  const parent = parentOf(mask);
  const siblings = childrenOf(composition, parent);
  const maskId = siblings.get(mask)?.id;
  const [owner] = [...siblings].find(([, element]) => element.mask === maskId) ?? [];
  const clips = owner ? footageBelow(composition, owner) : [];
  if (!clips.length) return EMPTY;
  const cutoutId = (id: unknown): string | undefined => (id ? `${maskId}:${asText(id)}` : undefined);
  const isMirrored = (id: unknown): boolean => clips.some((clip) => clip.id === id);
  const transitions = transitionsOf(composition, parent)
    .map(({ transition }) => transition)
    .filter(({ from_id, to_id }) => (from_id ? isMirrored(from_id) && isMirrored(to_id) : clips.length > 1))
    .map((one) => ({ ...one, from_id: cutoutId(one.from_id), to_id: cutoutId(one.to_id), audio: undefined }));
  // Otherwise it ends with its last cutout, which would be held over whatever follows.
  const isOpenEnded = !clips.some(isSingle) || clips.some(({ duration, hold }) => duration === "end" || hold);
  return {
    duration: isOpenEnded ? "end" : undefined,
    elements: clips.map((clip) => cutoutOf(composition, parent, clip, cutoutId(clip.id))),
    transitions: transitions.length ? transitions : undefined,
  };
}

function withMasksSet(original: string, fieldsOf: (composition: Composition, mask: string) => Values): string {
  const composition = compositionOf(original) ?? {};
  return peopleMasksOf(composition).reduce(
    (text, mask) => withFields(text, steps(mask), fieldsOf(composition, mask)),
    original,
  );
}

function withCutouts(text: string): string {
  return withMasksSet(text, (composition, mask) => ({ time: 0, ...contentOf(composition, mask) }));
}

/** A deletion selects the next element, which may be a mask. That has no row, so the last one that has is selected. */
function withoutMaskSelected(edit: Edit): Edit {
  const composition = compositionOf(edit.text) ?? {};
  const masks = peopleMasksOf(composition);
  const listed = (path: string): string =>
    masks.includes(path) ? (stackOf(composition, parentOf(path)).at(-1) ?? parentOf(path)) : path;
  const selection = edit.selection && [...new Set(edit.selection.map(listed))];
  return { ...edit, selected: listed(edit.selected), selection };
}

/** The command sees empty masks, so it takes no cutout for a clip. Its result gets the cutouts of its own clips. */
export function keepingPeopleInFront(command: Command): Command {
  return (context) => {
    const bare = context.text.includes(PEOPLE_MASK) ? withMasksSet(context.text, () => EMPTY) : context.text;
    const completed = (text: string): string => (text === bare ? context.text : withCutouts(text));
    function inspect(text: string): Inspection {
      if (!text.includes(PEOPLE_MASK)) return context.inspect(text);
      const inspection = context.inspect(completed(text));
      const elements = withoutCutoutSpans(compositionOf(text), inspection.layout.elements);
      return { ...inspection, layout: { ...inspection.layout, elements } };
    }
    const edit = command({ ...context, text: bare, inspect });
    return edit.text.includes(PEOPLE_MASK) ? withoutMaskSelected({ ...edit, text: completed(edit.text) }) : edit;
  };
}

/** The element that takes the mask. A box lays out its children, so it goes behind as a whole. */
export function layerOf(composition: Composition, path: string): string {
  const parent = parentOf(path);
  return elementsOf(composition).get(parent)?.type === "box" ? layerOf(composition, parent) : path;
}

/** Whether the element is over footage, or has been put behind people. */
export function canGoBehindPeople(composition: Composition, selected: string): boolean {
  const path = layerOf(composition, selected);
  const element = effectiveItem(composition, elementsOf(composition).get(path) ?? { type: "" });
  if (isBehindPeople(element)) return true;
  if (!["text", "box", "shape", "image"].includes(element.type) || element.repeat) return false;
  const isCover = element.backdrop_blur ?? element.backdrop_pixelate;
  return !isCover && !element.mask && !fillsCanvas(composition, element) && footageBelow(composition, path).length > 0;
}

function withoutMask({ text: original, selected }: Context, path: string): Edit {
  const composition = parse(original);
  const [mask] = masksOf(composition, path);
  const unmasked = withFields(original, steps(path), { mask: undefined, mask_mode: undefined });
  const text = mask ? without(unmasked, steps(mask)) : unmasked;
  const hasMovedUp = mask && indexOf(mask) < indexOf(path);
  const moved = childPath(parentOf(path), indexOf(path) - 1) + selected.slice(path.length);
  return { text, selected: hasMovedUp ? moved : selected };
}

/** Puts the selected element behind the people, or in front of them again. */
export function toggleBehindPeople(context: Context): Edit {
  const { text, selected } = context;
  const composition = parse(text);
  const path = layerOf(composition, selected);
  const element = elementsOf(composition).get(path);
  if (isBehindPeople(element)) return withoutMask(context, path);
  if (!canGoBehindPeople(composition, selected))
    throw new Error("Select a text, shape or image that is over a clip, and has no mask.");
  const id = unusedName(PEOPLE_MASK, "-", idsOf(composition));
  const mask = { type: "scene", id, name: "People in front", time: 0, ...EMPTY };
  const masked = withFields(text, steps(path), { mask: id, mask_mode: "alpha_inverted" });
  const last = childrenOf(composition, parentOf(path)).size;
  return validated(context, {
    text: withItem(masked, [...steps(parentOf(path)), "elements"], last, inline(mask)),
    selected,
    note: `“${labelOf(element)}” is now behind the people near the camera. If they hide it, enlarge or move it.`,
  });
}
