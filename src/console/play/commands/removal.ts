/** Deletes an element, and resolves the references to it. */
import type { JSONPath } from "jsonc-parser";
import type { FrameLayout } from "../../shared/api";
import {
  type Composition,
  childrenOf,
  elementsOf,
  indexOf,
  isWithin,
  labelOf,
  parentOf,
  parse,
  pathOf,
  steps,
} from "../document/composition";
import { nodeAt, withFields, withValue, without } from "../document/json";
import { type Reference, captionsOf, idsOf, masksOf, referencesOf, targetsOf } from "../document/references";
import type { Edit } from "./command";
import { abandonedBy, withoutAbandoned } from "./definitions";

/** The references that an element can do without, and the fields that need them. */
const OPTIONAL: Record<string, string[]> = {
  mask: ["mask_mode"],
  offset_path: ["offset_distance", "offset_rotate", "keyframes.offset_distance"],
  follow: [],
};

/** What a relative `time` or `duration` amounts to. Copies must agree on a time, and the longest gives the duration. */
function secondsOf({ owner, field }: Reference, layout: FrameLayout): number | undefined {
  const seconds = owner ? [] : [layout.duration];
  let origin = 0;
  for (const { path, start, end } of layout.elements) {
    if (path === parentOf(owner)) origin = start;
    if (path === owner) seconds.push(field[0] === "time" ? start - origin : end - start);
  }
  const distinct = new Set(seconds.map((value) => Number(value.toFixed(3))));
  return distinct.size === 0 || (field[0] === "time" && distinct.size > 1) ? undefined : Math.max(...distinct);
}

/** What is removed with a reference: nothing if its owner needs it. */
function dependants(text: string, { owner, field, location }: Reference): JSONPath[] {
  const name = String(field[0]);
  if (["transitions", "x", "y", "focus"].includes(name)) return [location.slice(0, -1)];
  if (typeof field.at(-1) === "number") {
    const isLastMember = nodeAt(text, location.slice(0, -1))?.children?.length === 1;
    return [isLastMember ? location.slice(0, -2) : location];
  }
  const others = OPTIONAL[name]?.map((other) => [...steps(owner), ...steps(other)]);
  return others ? [location, ...others] : [];
}

/** The masks that no other element uses. They would be drawn without their element. */
function ownMasks(composition: Composition, path: string): string[] {
  const ids = idsOf(composition);
  const others = referencesOf(composition).filter(({ owner, field }) => owner !== path && field[0] === "mask");
  const shared = others.flatMap(({ value }) => targetsOf(value, ids));
  return masksOf(composition, path).filter((mask) => !shared.includes(elementsOf(composition).get(mask)?.id ?? ""));
}

/** `layout` is that of `original`, if it has been drawn. Throws if another element needs this one. */
export function removed(original: string, path: string, layout?: FrameLayout): Edit {
  const composition = parse(original);
  const elements = elementsOf(composition);
  const ids = idsOf(composition);
  const masks = ownMasks(composition, path);
  const captions = captionsOf(composition, path);
  const roots = [path, ...masks, ...captions].sort((one, other) => indexOf(other) - indexOf(one));
  const withoutRoots = (text: string): string => roots.reduce((text, root) => without(text, steps(root)), text);
  function quoted(path: string): string {
    if (path.startsWith("define")) return `the component “${steps(path)[1]}”`;
    return path ? `“${labelOf(elements.get(path))}”` : "the composition";
  }
  function dangling(text: string): Reference | undefined {
    const rest = parse(withoutRoots(text));
    const remaining = idsOf(rest);
    const gone = [...roots, ...abandonedBy(composition, rest).map((name) => `define${pathOf([name])}`)];
    return referencesOf(parse(text))
      .filter(({ owner }) => !gone.some((root) => isWithin(owner, root)))
      .find(({ value }) => targetsOf(value, ids).some((id) => !remaining.has(id)));
  }

  const deleted = [quoted(path), masks.length && "its mask", captions.length && "its captions"];
  const notes = new Set([`Deleted ${deleted.filter(Boolean).join(" and ")}.`]);
  let text = original;
  // The elements are removed last, so that paths match the layout. An emptied group leaves further references.
  for (let reference = dangling(text); reference; reference = dangling(text)) {
    const name = String(reference.field[0]);
    if (name === "format_source" && layout) {
      const { width = layout.width, height = layout.height } = composition;
      const frame_rate = composition.frame_rate ?? Number(layout.frame_rate.toFixed(3));
      text = withFields(text, [], { format_source: undefined, width, height, frame_rate });
      notes.add(`The canvas stays ${layout.width}×${layout.height}.`);
      continue;
    }
    const subject = `${name} of ${quoted(reference.owner)}`;
    const isTiming = name === "time" || name === "duration";
    const seconds = isTiming && layout ? secondsOf(reference, layout) : undefined;
    const resolved =
      seconds === undefined
        ? dependants(text, reference).reduce(without, text)
        : withValue(text, reference.location.slice(0, -1), seconds);
    if (resolved === text) {
      const remedy = isTiming && !layout ? "Wait for the preview, or change that field" : "Change or delete that first";
      throw new Error(`Cannot delete ${quoted(path)}: the ${subject} refers to it. ${remedy}.`);
    }
    notes.add(seconds === undefined ? `Removed it from the ${subject}.` : `The ${subject} is now ${seconds} s.`);
    text = resolved;
  }
  text = withoutAbandoned(composition, withoutRoots(text));
  const siblings = [...childrenOf(parse(text), parentOf(path)).keys()];
  const index = indexOf(path) - roots.filter((root) => indexOf(root) < indexOf(path)).length;
  return { text, selected: siblings[index] ?? siblings.at(-1) ?? parentOf(path), note: [...notes].join(" ") };
}
