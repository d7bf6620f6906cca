/** Pastes copied or cut elements, into the scene in view. */
import { clipsOf } from "../document/clips";
import {
  type Composition,
  type Values,
  childPath,
  childrenOf,
  elementsOf,
  inline,
  isContainer,
  parentOf,
  parse,
  scenesAbove,
  steps,
  unusedName,
} from "../document/composition";
import { INHERITED, inheritedValue } from "../document/fields";
import { withFields, withValue, without } from "../document/json";
import { listOf } from "../document/labels";
import type { Layout } from "../document/layout";
import { successorsOf } from "../document/matching";
import { captionsOf, idsOf, mapIds, masksOf, referencesOf, targetsOf } from "../document/references";
import { inserted } from "./arrange";
import { withOnTop } from "./captions";
import {
  type Command,
  type Context,
  type Edit,
  forEach,
  layoutOf,
  outermost,
  rounded,
  spanOf,
  validated,
} from "./command";
import { rejectIfCovered } from "./covers";
import { readyFor, withDefinitionsOf, withNamesOf } from "./definitions";
import { withInnerTimesShifted } from "./ties";
import { sceneInView, selectedScene } from "./presets";
import { covers, duplicate, withClip } from "./sequence";
import { rowsOf } from "./stacking";

/** The document at the time of the copy, with its effective fields. */
export interface Copied {
  text: string;
  selection: string[];
  layout?: Layout;
  /** Whether the open document may still have the originals. */
  hasOriginals: boolean;
}

/** The paths of the masks and captions that are copied with an element. */
function companionsOf(source: Composition, path: string): string[] {
  return [...masksOf(source, path), ...captionsOf(source, path)];
}

/** An element with its companions, with IDs that `target` lacks, and without times that depend on other elements. */
function extracted(source: Composition, path: string, target: Composition): Composition {
  const roots = [path, ...companionsOf(source, path)];
  const fragment = { define: source.define, elements: roots.flatMap((root) => elementsOf(source).get(root) ?? []) };
  const ids = idsOf(fragment);
  const names = new Map<string, string>();
  for (const id of ids) names.set(id, unusedName(id, "-", new Set([...idsOf(target), ...names.values()])));
  let text = JSON.stringify(fragment);
  for (const [owner, { id }] of elementsOf(fragment)) {
    if (id) text = withValue(text, [...steps(owner), "id"], names.get(id));
  }
  for (const { field, location, value } of referencesOf(fragment)) {
    if (targetsOf(value, ids).length)
      text = withValue(
        text,
        location,
        mapIds(value, ids, (id) => names.get(id) ?? id),
      );
    else if (field[0] === "time") text = without(text, location.slice(0, -1));
    else if (field[0] === "duration") text = withValue(text, location.slice(0, -1), "end");
  }
  return parse(text);
}

/** It keeps its time within its scene if that fits, and still lasts to the end if it did. */
function timingOn(context: Context, scene: string, { layout }: Copied, path: string): Values {
  const span = spanOf(layout, path);
  const [root = ""] = scenesAbove(path);
  const from = spanOf(layout, root) ?? { start: 0, end: layout?.duration ?? 0 };
  const to = spanOf(layoutOf(context), scene, context.time) ?? { start: 0, end: layoutOf(context).duration };
  if (!span) return { time: undefined, duration: "end" };
  const delay = span.start - (root ? from : to).start;
  const time = delay > 0 && to.start + delay < to.end ? rounded(delay) : 0;
  const duration = rounded(span.end - span.start);
  const reachesEnd = span.end >= from.end || to.start + time + duration >= to.end;
  return { time: time || undefined, duration: reachesEnd && layoutOf(context).elements.length ? "end" : duration };
}

function transplanted(context: Context, copied: Copied, path: string, scene: string): Edit {
  const original = elementsOf(parse(copied.text)).get(path) ?? { type: "" };
  const source = parse(withInnerTimesShifted(copied.text, path, original, -Number(original.time ?? 0)));
  rejectIfCovered(source, path);
  const target = parse(context.text);
  // In its own design, a use follows the present definition.
  const define = { ...(source.define as Values), ...(copied.hasOriginals && (target.define as Values)) };
  const fragment = extracted({ ...source, define }, path, target);
  const [element = { type: "" }, ...companions] = fragment.elements ?? [];
  let edit: Edit;
  if (clipsOf(source, "").has(path)) {
    const span = spanOf(copied.layout, path);
    const duration = element.duration === "end" && span ? rounded(span.end - span.start) : element.duration;
    edit = withClip({ ...context, selected: scene }, { ...element, time: undefined, duration });
  } else {
    const fields = { ...element, position: undefined, ...timingOn(context, scene, copied, path) };
    // A background stays behind.
    edit = covers(source, element)
      ? inserted(context.text, childPath(scene, childrenOf(target, scene).size), inline(fields))
      : withOnTop(context.text, scene, fields);
    for (const name of element.type === "text" || isContainer(element) ? INHERITED : []) {
      const value = inheritedValue(source, path, name);
      if (element[name] === undefined && value !== inheritedValue(target, edit.selected, name))
        edit.text = withFields(edit.text, steps(edit.selected), { [name]: value });
    }
  }
  const placed = elementsOf(parse(edit.text)).get(edit.selected) ?? element;
  edit.text = withInnerTimesShifted(edit.text, edit.selected, placed, Number(placed.time ?? 0));
  const parent = parentOf(edit.selected);
  const roots = [edit.selected];
  for (const companion of companions) {
    const place = childPath(parent, childrenOf(parse(edit.text), parent).size);
    edit.text = inserted(edit.text, place, inline(companion)).text;
    roots.push(place);
  }
  for (const root of roots.map(steps))
    edit.text = withNamesOf(source, withDefinitionsOf(fragment, edit.text, root), root);
  return edit;
}

export function paste(copied: Copied): Command {
  return (context) => {
    const source = parse(copied.text);
    const scene = sceneInView(context);
    const successors = successorsOf(source, parse(context.text));
    const paths = outermost(copied.selection);
    const selection = paths.flatMap((path) => successors.get(path) ?? []);
    const isOnPage = (selected: string): boolean => selectedScene({ ...context, selected }) === scene;
    if (copied.hasOriginals && selection.length === paths.length && selection.every(isOnPage))
      return forEach(duplicate)({ ...context, selection });
    // Clips in the order of play, and the others from back to front.
    const clips = [...clipsOf(source, "").keys()].filter((path) => paths.includes(path));
    const others = rowsOf(source)
      .filter((path) => paths.includes(path) && !clips.includes(path))
      .reverse();
    const companions = paths.flatMap((path) => companionsOf(source, path));
    let edit: Edit = { text: readyFor(copied.text, paths.map(steps), context.text), selected: "", selection: [] };
    let page = scene;
    for (const path of [...others, ...clips].filter((path) => !companions.includes(path))) {
      const next = transplanted({ ...context, text: edit.text }, copied, path, page);
      if (clips.includes(path)) page = next.selected;
      edit = { ...next, selection: [...(edit.selection ?? []), next.selected] };
    }
    const known = parse(context.text).variables ?? {};
    const added = Object.keys(parse(edit.text).variables ?? {}).filter((name) => !Object.hasOwn(known, name));
    if (added.length) edit.note = `Variables now has ${listOf(added)}.`;
    return validated(context, edit);
  };
}
