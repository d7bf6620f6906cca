/**
 * Clips are the footage and scenes that fill the canvas. In a chain, each starts `after` the previous one, so that they
 * touch whatever changes their lengths.
 */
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
  parse,
  steps,
  unusedName,
} from "./composition";
import { withFields, withValue } from "./json";
import { toPixels } from "./lengths";
import { idsOf, transitionsOf } from "./references";

export const FOOTAGE = ["video", "image", "media"];

export function fillsCanvas(composition: Composition, element: Element): boolean {
  const canvas = {
    width: Number(composition.width ?? 1280) || 1920,
    height: Number(composition.height ?? 720) || 1920,
  };
  const fallback = [...FOOTAGE, "scene", "shape"].includes(element.type) ? "100%" : "auto";
  const isFull = (side: "width" | "height"): boolean =>
    Math.round(toPixels(element[side] ?? fallback, canvas[side], canvas) ?? 0) >= canvas[side];
  return isFull("width") && isFull("height");
}

/** Whether a template always yields exactly one of it, so that others can refer to it. */
export function isSingle(element?: Element): boolean {
  return !element?.repeat && !element?.if && !element?.unless;
}

/** Whether a relative time means a moment within its clip, and not an end of it. */
export function isInClip({ phrase, source_time }: Values): boolean {
  return Boolean(phrase) || source_time !== undefined;
}

/** A scene that is only a voice and its captions. */
export function isNarration(element: Element): boolean {
  const inner = [...elementsOf(element).values()];
  return !element.background_color && inner.length > 0 && inner.every((one) => one.speech ?? one.transcript_source);
}

export function clipsOf(composition: Composition, parent: string): Map<string, Element> {
  if (containerAt(composition, parent)?.type === "box") return new Map();
  const children = [...childrenOf(composition, parent)];
  const masks = children.flatMap(([, { mask }]) => mask ?? []);
  function isClip(element: Element): boolean {
    if (element.visible === false || element.duration === "end" || masks.includes(asText(element.id))) return false;
    return [...FOOTAGE, "scene"].includes(element.type) && fillsCanvas(composition, element) && !isNarration(element);
  }
  return new Map(children.filter(([, element]) => isClip(element)));
}

/** The paths of a list's clips, by chain and in the order of play. A clip may be a chain by itself. */
export function chainsOf(composition: Composition, parent: string): string[][] {
  const clips = clipsOf(composition, parent);
  const paths = new Map([...clips].flatMap(([path, clip]) => (clip.id && isSingle(clip) ? [[clip.id, path]] : [])));
  const successors = new Map<string, string>();
  for (const [path, clip] of clips) {
    const previous =
      isObject(clip.time) && !isInClip(clip.time) && isSingle(clip) && paths.get(asText(clip.time.after));
    if (previous && !successors.has(previous)) successors.set(previous, path);
  }
  const later = new Set(successors.values());
  const from = (path?: string): string[] => (path ? [path, ...from(successors.get(path))] : []);
  return [...clips.keys()].filter((path) => !later.has(path)).map(from);
}

/** Empty if the element is no clip. */
export function chainOf(composition: Composition, path: string): string[] {
  return chainsOf(composition, parentOf(path)).find((chain) => chain.includes(path)) ?? [];
}

/** Gives an element an ID, unless it has one. */
export function named(text: string, path: string): { text: string; id: string } {
  const composition = parse(text);
  const element = elementsOf(composition).get(path);
  if (element?.id) return { text, id: element.id };
  const id = unusedName(asText(element?.type), "-", idsOf(composition));
  return { text: withValue(text, [...steps(path), "id"], id), id };
}

/** The `time` at which a composition with this `duration` ends. */
export function timeAfter(duration: unknown): unknown {
  if (!isObject(duration)) return duration;
  const { until, ...rest } = duration;
  return { after: until, ...rest };
}

function durationUntil(time: unknown): unknown {
  if (!isObject(time)) return time || undefined;
  const { after, ...rest } = time;
  return after && { until: after, ...rest };
}

/** Makes the chain `before` into `after`. It keeps its start, its transitions, and a `duration` that ends with it. */
export function rechained(original: string, before: string[], after: string[]): string {
  const [head = ""] = before;
  const siblings = childrenOf(parse(original), parentOf(head));
  const scenes = [...siblings]
    .filter(([, { type, visible }]) => type === "scene" && visible !== false)
    .map(([path]) => path);
  // A scene without a time starts after the previous one.
  const leader = scenes.slice(0, Math.max(0, scenes.indexOf(head))).findLast((path) => !before.includes(path));
  const follows = after.length && after[0] !== head && isSingle(siblings.get(leader ?? "")) ? leader : undefined;
  let text = [...before, ...after, ...(follows ? [follows] : [])]
    .filter((path) => !siblings.get(path)?.id)
    .reduce((text, path) => named(text, path).text, original);
  const composition = parse(text);
  const elements = elementsOf(composition);
  const idOf = (path = ""): string | undefined => elements.get(path)?.id ?? undefined;
  const start = elements.get(head)?.time ?? (follows ? { after: idOf(follows) } : 0);
  for (const [index, path] of after.entries()) {
    const previous = after[index - 1];
    if (before.includes(path) && before[before.indexOf(path) - 1] === previous) continue;
    text = withValue(text, [...steps(path), "time"], previous ? { after: idOf(previous) } : start);
  }
  for (const { location, transition } of transitionsOf(composition, parentOf(head))) {
    const incoming = before.findIndex((path) => idOf(path) === transition.to_id);
    if (incoming < 1 || idOf(before[incoming - 1]) !== transition.from_id) continue;
    const cut = before.length === after.length ? incoming : after.indexOf(before[incoming] ?? "");
    if (cut > 0) text = withFields(text, location, { from_id: idOf(after[cut - 1]), to_id: idOf(after[cut]) });
  }
  if (!isObject(composition.duration) || composition.duration.until !== idOf(before.at(-1))) return text;
  if (isInClip(composition.duration)) return text;
  if (after.length) return withValue(text, ["duration", "until"], idOf(after.at(-1)));
  return parentOf(head) ? text : withFields(text, [], { duration: durationUntil(start) });
}

/** Puts the element at `path` into the chain of `previous`, directly after that clip. */
export function chainedAfter(original: string, path: string, previous: string): string {
  const text = withValue(original, [...steps(path), "time"], 0);
  const chain = chainOf(parse(text), previous);
  return rechained(text, chain, chain.toSpliced(chain.indexOf(previous) + 1, 0, path));
}

/** Takes a clip out of its chain, which closes up. */
export function unchained(text: string, path: string): string {
  const chain = chainOf(parse(text), path);
  return chain.length ? rechained(text, chain, chain.toSpliced(chain.indexOf(path), 1)) : text;
}
