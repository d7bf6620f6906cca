/** The cuts and gaps between clips, and the transitions at the cuts. */
import type { JSONPath } from "jsonc-parser";
import type { ElementSpan, FrameLayout } from "../../shared/api";
import { clipsOf, isSingle, named } from "./clips";
import { type Composition, type Values, childrenOf, elementsOf, inline, parentOf, parse, steps } from "./composition";
import { withFields, withItem } from "./json";
import { transitionsOf } from "./references";

export interface Cut {
  from: ElementSpan;
  to: ElementSpan;
  /** The transition that plays there. Without IDs, it also plays at other cuts. */
  transition?: Values;
  location?: JSONPath;
}

export interface Gap {
  start: number;
  next: ElementSpan;
}

function clipSpans(composition: Composition, layout: FrameLayout, parent: string): ElementSpan[] {
  const clips = clipsOf(composition, parent);
  return layout.elements.filter(({ path }) => clips.has(path)).sort((one, other) => one.start - other.start);
}

function cutsIn(composition: Composition, layout: FrameLayout, parent: string): Cut[] {
  const children = childrenOf(composition, parent);
  const transitions = transitionsOf(composition, parent);
  const spanOf = (id: unknown): ElementSpan | undefined =>
    layout.elements.find(({ path }) => id && children.get(path)?.id === id);
  const explicit = transitions.flatMap((found) => {
    const from = spanOf(found.transition.from_id);
    const to = spanOf(found.transition.to_id);
    return from && to ? [{ from, to, ...found }] : [];
  });
  const general = transitions.find(({ transition }) => !transition.from_id);
  const others = clipSpans(composition, layout, parent).flatMap((to, index, spans) => {
    const from = spans[index - 1];
    if (!from || explicit.some((cut) => cut.to.path === to.path || cut.from.path === from.path)) return [];
    // These are in different copies of a repeated scene.
    if (parent && layout.elements.some(({ path, start }) => path === parent && from.start < start && start <= to.start))
      return [];
    const touches = from.start < to.start && from.end < to.end && to.start - from.end < 1 / layout.frame_rate;
    return touches ? [{ from, to, ...general }] : [];
  });
  return [...explicit, ...others];
}

export function cutsOf(composition: Composition, layout: FrameLayout): Cut[] {
  const parents = new Set(layout.elements.map(({ path }) => parentOf(path)));
  return [...parents].flatMap((parent) => cutsIn(composition, layout, parent));
}

/** The times before a clip at which no other plays. */
export function gapsOf(composition: Composition, layout: FrameLayout): Gap[] {
  const spans = clipSpans(composition, layout, "");
  const gaps = [];
  // A clip with a `z_index` plays over a design, which shows until then.
  let start = spans[0] && elementsOf(composition).get(spans[0].path)?.z_index ? spans[0].start : 0;
  for (const next of spans) {
    if (next.start - start > 0.5 / layout.frame_rate) gaps.push({ start, next });
    start = Math.max(start, next.end);
  }
  return gaps;
}

/** Sets the transition at a cut. Repeated and conditional elements get one without IDs. */
export function withTransition(original: string, { from, to }: Cut, fields: Values): string {
  const composition = parse(original);
  const pair = [from, to].map(({ path }) => elementsOf(composition).get(path));
  const parent = parentOf(to.path);
  const transitions = transitionsOf(composition, parent);
  const isGeneral = !pair.every(isSingle);
  const existing =
    transitions.find(
      ({ transition: { from_id, to_id } }) => to_id && to_id === pair[1]?.id && from_id === pair[0]?.id,
    ) ?? transitions.find(({ transition }) => isGeneral && !transition.from_id);
  if (existing) return withFields(original, existing.location, fields);
  const list = [...steps(parent), "transitions"];
  if (isGeneral) return withItem(original, list, transitions.length, inline(fields));
  const outgoing = named(original, from.path);
  const incoming = named(outgoing.text, to.path);
  const audio = pair.every((clip) => clip?.type === "video") ? "crossfade" : undefined;
  const transition = { ...fields, from_id: outgoing.id, to_id: incoming.id, audio };
  return withItem(incoming.text, list, transitions.length, inline(transition));
}
