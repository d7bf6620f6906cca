import { type Composition, type Element, flattened } from "./composition";

/** Source durations in seconds, by URL. */
export type Lengths = Record<string, number | undefined>;

/** Start and end times in seconds. The composition must be valid, which rules out cycles. */
export class Timing {
  readonly elements: Element[];
  private readonly all: Element[];
  private readonly starts = new Map<Element, number>();
  private readonly ends = new Map<Element, number | undefined>();

  constructor(
    private readonly composition: Composition,
    private readonly lengths: Lengths,
  ) {
    this.elements = composition.elements ?? [];
    this.all = flattened(this.elements);
  }

  /** Audio decides the duration only if there is nothing else. */
  total(): number {
    const { duration } = this.composition;
    if (typeof duration === "number") return duration;
    if (duration) return Math.max(0, (this.end(this.byId(duration.until)) ?? 0) + (duration.offset ?? 0)) || 1;
    const counted = extending(this.elements);
    const visual = counted.filter((element) => element.type !== "audio");
    return Math.max(0, ...(visual.length ? visual : counted).map((element) => this.end(element) ?? 0)) || 1;
  }

  start(element: Element): number {
    return memoized(this.starts, element, () => {
      const { time } = element;
      const scene = this.sceneOf(element);
      const origin = scene ? this.start(scene) : 0;
      if (typeof time === "number") return origin + time;
      if (!time) {
        const list = scene?.elements ?? this.elements;
        const earlier = element.type === "scene" ? list.slice(0, list.indexOf(element)) : [];
        const previous = earlier.filter(({ type, visible }) => type === "scene" && visible !== false).pop();
        return (previous && this.end(previous)) ?? origin;
      }
      const base = time.with ? this.start(this.byId(time.with)) : this.end(this.byId(time.after));
      return Math.max(origin, (base ?? 0) + (time.offset ?? 0));
    });
  }

  /** Undefined if it depends on a source that is not probed. */
  end(element: Element): number | undefined {
    return memoized(this.ends, element, () => {
      const { duration } = element;
      const start = this.start(element);
      const scene = this.sceneOf(element);
      if (duration === "end") return scene ? this.end(scene) : this.total();
      if (typeof duration === "number") return start + duration;
      if (duration) {
        const other = this.byId(duration.of ?? duration.until);
        const end = this.end(other);
        const own = end && (duration.until ? end : start + (end - this.start(other)) * (duration.factor ?? 1));
        return own && own + (duration.offset ?? 0);
      }
      if (element.audio_source) return this.end(this.byId(element.audio_source));
      if (element.elements) return Math.max(start, ...extending(element.elements).map((one) => this.end(one) ?? 0));
      const out = element.out_point ?? this.lengths[element.source_url ?? ""];
      return out && start + (out - (element.in_point ?? 0)) / (element.speed ?? 1);
    });
  }

  private byId(id: string | null | undefined): Element {
    return this.all.find((element) => element.id === id) ?? { type: "" };
  }

  private sceneOf(element: Element): Element | undefined {
    return this.all.find((scene) => scene.elements?.includes(element));
  }
}

function extending(elements: Element[]): Element[] {
  return elements.filter((element) => element.visible !== false && element.duration !== "end");
}

function memoized<T>(cache: Map<Element, T>, element: Element, compute: () => T): T {
  if (!cache.has(element)) cache.set(element, compute());
  return cache.get(element) as T;
}
