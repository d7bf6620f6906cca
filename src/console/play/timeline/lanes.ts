/** The timeline's rows, and where a drag of a bar leads. */
import type { ElementSpan, FrameLayout } from "../../shared/api";
import { type Grip, headroom, staysInPlace } from "../commands/retime";
import { stackOf } from "../commands/stacking";
import { chainOf, chainsOf } from "../document/clips";
import {
  type Composition,
  type Element,
  elementsOf,
  isContainer,
  isObject,
  isWithin,
  parentOf,
} from "../document/composition";
import { isExpression } from "../document/fields";
import type { Layout } from "../document/layout";
import { captionStyleOf } from "../document/twins";

export interface Bar {
  span: ElementSpan;
  /** As it is written. */
  element: Element;
  /** The footage that its thumbnail shows, after the template's expansion. */
  footage?: Element;
  /** Likewise for its waveform. */
  audio?: Element;
}

/** In stacking order. The footage of a chain shares a row, and so do its captions. */
export function lanesOf(composition: Composition, layout: Layout): [Bar, ...Bar[]][] {
  const elements = elementsOf(composition);
  const parents = new Set(layout.elements.map(({ path }) => parentOf(path)));
  const chains = [...parents].flatMap((parent) => chainsOf(composition, parent));
  const lanes = new Map<unknown, [Bar, ...Bar[]]>();
  for (const span of layout.elements) {
    const element = elements.get(span.path) ?? { type: "" };
    const isComputed = isContainer(element) || isExpression(composition, element.source_url);
    const copy = (isComputed && span.copy) || element;
    const candidates = copy.type === "scene" ? [...elementsOf(copy).values()] : [copy];
    const footage = candidates.findLast(({ type, source_url }) => type !== "audio" && source_url);
    const bar = { span, element, footage, audio: copy.type === "audio" ? copy : undefined };
    const chain = chains.find((chain) => chain.length > 1 && chain.includes(span.path) && !isContainer(element));
    const style = isObject(element.time) && captionStyleOf(element);
    const key = chain ?? (style ? parentOf(span.path) + style : span);
    const lane = lanes.get(key);
    if (lane) lane.push(bar);
    else lanes.set(key, [bar]);
  }
  const stack = stackOf(composition, "");
  const rank = ([{ span }]: [Bar, ...Bar[]]): number => stack.indexOf(span.path.replace(/\..*/, ""));
  return [...lanes.values()].sort((one, other) => rank(one) - rank(other));
}

export interface Pull {
  bar: Bar;
  grip: Grip;
  /** The pointer's movement, in seconds. */
  by: number;
  playhead: number;
  /** The distance at which an edge snaps, in seconds. */
  reach: number;
}

export interface Landing {
  start: number;
  end: number;
  /** The time that it has snapped to. */
  guide?: number;
  /** The clip of its chain whose place it takes. */
  displaced?: string;
}

export function landingOf(composition: Composition, layout: FrameLayout, pull: Pull): Landing {
  const { bar, grip, playhead, reach } = pull;
  const { span, element } = bar;
  const frame = 1 / layout.frame_rate;
  const chain = chainOf(composition, span.path);
  const others = layout.elements.filter(({ path }) => !isWithin(path, span.path));
  const neighbours = others.filter(({ path }) => chain.includes(path)).sort((one, other) => one.start - other.start);
  const middle = ({ start, end }: ElementSpan): number => (start + end) / 2;
  const passed =
    neighbours.find((one) => one.start < span.start && span.start + pull.by < middle(one)) ??
    neighbours.findLast((one) => one.start > span.start && span.end + pull.by > middle(one));
  if (grip === "body" && passed) {
    const guide = pull.by < 0 ? passed.start : passed.end;
    return { start: span.start + pull.by, end: span.end + pull.by, guide, displaced: passed.path };
  }

  // The bar and its trim handle are clamped to the output's duration.
  const end = Math.min(span.end, Math.max(layout.duration, span.start));
  const edges = { body: [span.start, span.end], start: [span.start], end: [end] }[grip];
  const [edge = 0] = edges;
  const [snap] = [playhead, 0, layout.duration, ...others.flatMap(({ start, end }) => [start, end])]
    .flatMap((guide) => edges.map((edge) => ({ guide, by: guide - edge })))
    .filter(({ by }) => Math.abs(by - pull.by) < reach)
    .sort((one, other) => Math.abs(one.by - pull.by) - Math.abs(other.by - pull.by));
  const wanted = snap ? edge + snap.by : Math.round((edge + pull.by) / frame) * frame;
  const guide = snap?.guide;
  if (grip === "end") return { start: span.start, end: Math.max(wanted, span.start + frame), guide };

  const container = layout.elements
    .slice(0, layout.elements.indexOf(span))
    .findLast(({ path }) => path === parentOf(span.path));
  const origin = container?.start ?? 0;
  if (grip === "start") {
    const earliest = Math.max(
      span.start - headroom(element),
      staysInPlace(composition, span.path) ? -Infinity : origin,
    );
    return { start: Math.max(earliest, Math.min(wanted, end - frame)), end: span.end, guide };
  }
  // A clip stops at the previous one, and what lasts to the end stays before it.
  const slack =
    chain.indexOf(span.path) > 0 && isObject(element.time) ? Math.max(0, Number(element.time.offset ?? 0)) : Infinity;
  const isBounded = element.duration === "end" || container || composition.duration;
  const latest = isBounded ? (container?.end ?? layout.duration) - frame : Infinity;
  const start = Math.max(origin, span.start - slack, Math.min(wanted, latest));
  return { start, end: span.end + start - span.start, guide };
}
