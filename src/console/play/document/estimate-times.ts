/** The common rules of the server's timing. What they do not cover keeps the time that it was last drawn with. */
import { isSingle } from "./clips";
import { type Composition, type Element, type Values, asText, childrenOf, elementsOf, isObject } from "./composition";
import type { Known, Layout, Span } from "./layout";

/** Seconds of a source, if they are known. */
export type SourceLength = (url: string) => number | undefined;

/** Each pass resolves one more reference to an element that is listed later. */
const PASSES = 3;
const UNKNOWN_SECONDS = 3;
const TRIM = ["source_url", "in_point", "out_point", "speed", "duration"];

/** A copy of an element as it was drawn. */
interface Previous {
  span: Span;
  element?: Element;
  children: Previous[];
}

function treeOf({ composition, layout }: Known): Previous {
  const elements = elementsOf(composition);
  const root: Previous = { span: { path: "", start: 0, end: layout.duration }, children: [] };
  const ancestors = [root];
  for (const span of layout.elements) {
    const node = { span, element: elements.get(span.path), children: [] };
    const depth = span.path.split(".").length;
    ancestors[depth - 1]?.children.push(node);
    ancestors[depth] = node;
  }
  return root;
}

/** The latest end that does not depend on the container's. */
function lastEnd(spans: Span[]): number | undefined {
  const ends = spans.map(({ end }) => end).filter(Number.isFinite);
  return ends.length ? Math.max(...ends) : undefined;
}

export function estimateTimes(
  composition: Composition,
  known: Known,
  successors: Map<string, string>,
  sourceLength: SourceLength,
): Pick<Layout, "elements" | "duration"> {
  const old = new Set(successors.values());
  const byId = new Map<unknown, Span>();

  const clips = new Map<unknown, Element>([...elementsOf(composition).values()].map((one) => [one.id, one]));

  /** When a clip plays a `source_time`, if it has no cuts. */
  function playedAt(id: unknown, { source_time }: Values): number | undefined {
    const span = byId.get(id);
    const { in_point, speed } = clips.get(id) ?? { type: "" };
    const elapsed = (Number(source_time) - Number(in_point ?? 0)) / Number(speed ?? 1);
    return span && Number.isFinite(elapsed) ? Math.min(span.start + Math.max(0, elapsed), span.end) : undefined;
  }
  function startOf({ time }: Element, origin: number): number | undefined {
    if (!isObject(time)) return typeof time === "number" ? origin + time : undefined;
    const anchor =
      playedAt(time.with ?? time.after, time) ?? (time.after ? byId.get(time.after)?.end : byId.get(time.with)?.start);
    return time.phrase || !Number.isFinite(anchor) ? undefined : Number(anchor) + (Number(time.offset) || 0);
  }
  /** Infinity stands for the container's end. */
  function statedEnd(duration: unknown, start: number): number | undefined {
    if (duration === "end") return Infinity;
    if (!isObject(duration)) return typeof duration === "number" ? start + duration : undefined;
    const other = byId.get(duration.of ?? duration.until);
    if (!other || duration.phrase) return undefined;
    const end = duration.of
      ? start + (other.end - other.start) * (Number(duration.factor) || 1)
      : (playedAt(duration.until, duration) ?? other.end);
    return end + (Number(duration.offset) || 0);
  }
  function naturalEnd(element: Element, start: number, children: Span[], was?: Previous): number {
    const previous = was && start + was.span.end - was.span.start;
    if (element.duration) return previous ?? start + UNKNOWN_SECONDS;
    if (element.type === "scene") return lastEnd(children) ?? Infinity;
    if (!["video", "audio"].includes(element.type))
      return (
        byId.get(element.follow ?? element.transcript_source)?.end ??
        ((element.captions_url ? previous : 0) || Infinity)
      );
    if (previous && TRIM.every((field) => element[field] === was.element?.[field])) return previous;
    const played =
      Number(element.out_point ?? sourceLength(asText(element.source_url))) - Number(element.in_point ?? 0);
    const seconds = played / (Number(element.speed) || 1);
    // A trim that leaves nothing is rejected.
    return seconds > 0 ? start + seconds : (previous ?? start + UNKNOWN_SECONDS);
  }
  function spansIn(parent: string, origin: number, container?: Previous): Span[] {
    let nextScene = origin;
    return [...childrenOf(composition, parent)].flatMap(([path, element]) => {
      const copies = container?.children.filter(({ span }) => successors.get(span.path) === path) ?? [];
      const isDropped = !copies.length && old.has(path) && !isSingle(element);
      if (isDropped || element.visible === false) return [];
      return (copies.length ? copies : [undefined]).flatMap((was) => {
        const isScene = element.type === "scene";
        const delay = element.time && was && container ? was.span.start - container.span.start : 0;
        const start = startOf(element, origin) ?? (isScene && !element.time ? nextScene : origin + delay);
        const children = spansIn(path, start, was);
        const end = statedEnd(element.duration, start) ?? naturalEnd(element, start, children, was);
        const span = { ...was?.span, path, start, end, parts: undefined };
        for (const child of children) child.end = Math.min(child.end, end);
        if (isScene && Number.isFinite(end)) nextScene = end;
        if (element.id) byId.set(element.id, span);
        return [span, ...children];
      });
    });
  }

  const root = treeOf(known);
  let spans: Span[] = [];
  for (let pass = 0; pass < PASSES; pass++) spans = spansIn("", 0, root);
  const elements = elementsOf(composition);
  const visual = spans.filter(({ path }) => elements.get(path)?.type !== "audio");
  const end = composition.duration
    ? (statedEnd(composition.duration, 0) ?? known.layout.duration)
    : (lastEnd(visual) ?? lastEnd(spans) ?? 0);
  const duration = end > 0 && Number.isFinite(end) ? end : UNKNOWN_SECONDS;
  return { duration, elements: spans.map((span) => (Number.isFinite(span.end) ? span : { ...span, end: duration })) };
}
