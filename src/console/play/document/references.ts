/** The IDs of a composition's elements and groups, and the references to them. */
import type { JSONPath } from "jsonc-parser";
import {
  type Composition,
  type Element,
  type Values,
  asText,
  childrenOf,
  containerAt,
  elementsOf,
  isObject,
  parentOf,
  pathOf,
  steps,
  valueAt,
} from "./composition";
import { definitionsOf, variantsIn } from "./layers";

/** The fields of a composition or element that hold an ID. `*` is any index. */
export const REFERRING_FIELDS = [
  "time.after",
  "time.with",
  "duration.of",
  "duration.until",
  ...["x", "y", "focus"].flatMap((field) => [`${field}.of`, `keyframes.${field}.*.value.of`]),
  "transitions.*.from_id",
  "transitions.*.to_id",
  "groups.*.member_ids.*",
  "duck.under.*",
  "mask",
  "offset_path",
  "follow",
  "audio_source",
  "transcript_source",
  "format_source",
];

/** What a repeat appends to an ID, as in `bar.2` or `say.{{ loop.index }}`. */
const COPY_NUMBER = /\.(\d+|\{\{[^{}]*\}\})$/;
/** An element within a use, as in `first/bar`. */
const PART = /\/[^/{}]+$/;
const STRING_LITERAL = /(['"])(.*?)\1/g;

export interface Reference {
  /** The path of the referring element, also in a definition, or "" for the composition. */
  owner: string;
  /** Relative to the owner, or to its variant. */
  field: JSONPath;
  /** Relative to the composition. */
  location: JSONPath;
  value: string;
  /** Whether it means words that the element speaks. */
  hasPhrase: boolean;
}

function stringsAt(value: unknown, pattern: string[], field: JSONPath): Pick<Reference, "field" | "value">[] {
  const [step, ...rest] = pattern;
  if (!step) return typeof value === "string" ? [{ field, value }] : [];
  if (step !== "*") return isObject(value) ? stringsAt(value[step], rest, [...field, step]) : [];
  return Array.isArray(value) ? value.flatMap((item, index) => stringsAt(item, rest, [...field, index])) : [];
}

function referencesIn(owner: string, item: Values): Reference[] {
  const variants = variantsIn(item).map((variant, index) => ({ layer: variant, within: ["variants", index] }));
  return [{ layer: item, within: [] }, ...variants].flatMap(({ layer, within }) =>
    REFERRING_FIELDS.flatMap((pattern) => stringsAt(layer, pattern.split("."), [])).map((found) => ({
      ...found,
      owner,
      location: [...steps(owner), ...within, ...found.field],
      hasPhrase: stringsAt(layer, [String(found.field[0]), "phrase"], []).length > 0,
    })),
  );
}

/** A definition's references to its own IDs are left out, also where a use shows them among its effective fields. */
export function referencesOf(composition: Composition): Reference[] {
  const definitions = Object.entries(isObject(composition.define) ? composition.define : {});
  function outward(owner: string, item: Values): Reference[] {
    const used = [...definitionsOf(composition, item).values()];
    const isInner = ({ field, value }: Reference): boolean =>
      used.some((definition) => valueAt(definition, field) === value && targetsOf(value, idsOf(definition)).length);
    return referencesIn(owner, item).filter((reference) => !isInner(reference));
  }
  function ofDefinition([name, definition]: [string, unknown]): Reference[] {
    if (!isObject(definition)) return [];
    const root = `define${pathOf([name])}`;
    const ids = idsOf(definition);
    return [[root, definition] as const, ...elementsOf(definition, `${root}.`)]
      .flatMap(([owner, item]) => referencesIn(owner, item))
      .filter(({ value }) => !targetsOf(value, ids).length);
  }
  return [
    ...[["", composition] as const, ...elementsOf(composition)].flatMap(([owner, item]) => outward(owner, item)),
    ...definitions.flatMap(ofDefinition),
  ];
}

export function groupsOf({ groups }: Composition): Values[] {
  return Array.isArray(groups) ? groups.map((group) => (isObject(group) ? group : {})) : [];
}

export function idsOf(composition: Composition): Set<string> {
  const named = [...elementsOf(composition).values(), ...groupsOf(composition)];
  return new Set(named.map(({ id }) => asText(id)).filter(Boolean));
}

/** Replaces each of `ids` that a reference names: directly, by one of its copies or parts, or as a choice of an expression. */
export function mapIds(reference: string, ids: Set<string>, replace: (id: string) => string): string {
  let id = reference;
  while (!ids.has(id) && (COPY_NUMBER.test(id) || PART.test(id)))
    id = id.replace(COPY_NUMBER.test(id) ? COPY_NUMBER : PART, "");
  if (ids.has(id)) return replace(id) + reference.slice(id.length);
  if (!reference.includes("{{")) return reference;
  return reference.replace(STRING_LITERAL, (literal, quote: string, content: string, offset: number) =>
    /[=!]=\s*$/.test(reference.slice(0, offset)) ? literal : quote + mapIds(content, ids, replace) + quote,
  );
}

/** Those of `ids` that a reference names. */
export function targetsOf(reference: unknown, ids: Set<string>): string[] {
  const targets: string[] = [];
  mapIds(asText(reference), ids, (id) => {
    targets.push(id);
    return id;
  });
  return targets;
}

/** The paths of an element's mask. Siblings with conditions may share its ID. */
export function masksOf(composition: Composition, path: string): string[] {
  const elements = elementsOf(composition);
  const targets = targetsOf(elements.get(path)?.mask, idsOf(composition));
  const siblings = [...elements.keys()].filter((other) => other !== path && parentOf(other) === parentOf(path));
  return siblings.filter((sibling) => targets.includes(asText(elements.get(sibling)?.id)));
}

/** The paths of the siblings that caption a clip. */
export function captionsOf(composition: Composition, path: string): string[] {
  const siblings = childrenOf(composition, parentOf(path));
  const id = siblings.get(path)?.id;
  // Siblings with conditions may share an ID, and so their captions.
  if (!id || [...siblings].some(([other, element]) => other !== path && element.id === id)) return [];
  return [...siblings]
    .filter(([, { type, follow, transcript_source }]) => type === "text" && (follow ?? transcript_source) === id)
    .map(([captions]) => captions);
}

/**
 * The ID of the clip that an element covers. A cover is a shape that starts with its clip, and either takes its duration
 * from that or has a backdrop filter. Formulas and phrases do not tell which frames it hides.
 */
export function coveredId({ type, time, duration, backdrop_blur, backdrop_pixelate }: Element): string | undefined {
  if (type !== "shape" || !isObject(time) || time.phrase || "source_time" in time || typeof time.offset === "string")
    return undefined;
  const isTied = isObject(duration)
    ? duration.of === time.with && ![duration.offset, duration.factor].some((value) => typeof value === "string")
    : typeof duration === "number" && (backdrop_blur ?? backdrop_pixelate);
  return isTied ? asText(time.with) || undefined : undefined;
}

/** The path of the footage that the element at `path` covers. Siblings with conditions may share an ID. */
export function clipUnder(composition: Composition, path: string): string | undefined {
  const siblings = childrenOf(composition, parentOf(path));
  const cover = siblings.get(path);
  const id = cover && coveredId(cover);
  if (!id || [...siblings.values()].some(({ mask, offset_path }) => cover.id && [mask, offset_path].includes(cover.id)))
    return undefined;
  const clips = [...siblings].filter(([, one]) => one.id === id && ["video", "image", "media"].includes(one.type));
  const conditionOf = (element: Element): string => JSON.stringify([element.if, element.unless]);
  return clips.find(([, clip]) => clips.length === 1 || conditionOf(clip) === conditionOf(cover))?.[0];
}

/** The transitions between the children of `parent`. */
export function transitionsOf(composition: Composition, parent: string): { location: JSONPath; transition: Values }[] {
  const { transitions } = containerAt(composition, parent) ?? {};
  return (Array.isArray(transitions) ? transitions : []).map((transition, index) => ({
    location: [...steps(parent), "transitions", index],
    transition: isObject(transition) ? transition : {},
  }));
}
