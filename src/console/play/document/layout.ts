/** The server's layout, joined with what the template expands to. */
import type { ElementBox, ElementSpan, FrameLayout } from "../../shared/api";
import { type Composition, type Element, type Values, elementsOf, isContainer } from "./composition";
import { INHERITED } from "./fields";
import { type Branches, branchesOf } from "./formulas";
import { effectiveItem } from "./layers";

export interface Span extends ElementSpan {
  /** The element after the template's expansion, with what it inherits. */
  copy?: Element;
  branches?: Branches;
}

export interface Box extends ElementBox {
  /** Its corners in the image. They differ from `corners` in an estimate, and a new element has none. */
  drawn?: number[];
  span?: Span;
  /** For a use: the corners of the innermost elements of its definition. */
  parts?: number[][];
}

export interface Layout extends FrameLayout {
  elements: Span[];
  boxes: Box[];
  /** The time of the boxes. */
  time?: number;
}

/** A layout, and the composition that it belongs to. */
export interface Known {
  composition: Composition;
  layout: Layout;
}

/** The elements that have a span, in the layout's order. */
function copiesOf(container: Composition | Element): Element[] {
  const inherited = Object.fromEntries(INHERITED.map((name) => [name, container[name]]));
  return (container.elements ?? [])
    .filter(({ visible }) => visible !== false)
    .map((element) => ({ ...inherited, ...element }))
    .flatMap((copy) => [copy, ...copiesOf(copy)]);
}

/** Of an element's copies that show at `time`, the one with `index`; otherwise any. */
export function copyAt(spans: Span[], path: string, time: number, index: number): Span | undefined {
  const copies = spans.filter((span) => span.path === path);
  const shown = copies.filter(({ start, end }) => start <= time && time < end);
  return shown[index] ?? shown[0] ?? copies.findLast(({ start }) => start <= time) ?? copies[0];
}

/** `composition` is as it is written. The elements within a definition are left out, so that a use is one element. */
export function joined(layout: FrameLayout, composition: Composition, expanded: Composition, time: number): Layout {
  const written = elementsOf(composition);
  const copies = copiesOf(expanded);
  const elements = layout.elements.flatMap((span, index): Span[] => {
    if (span.used_at) return [];
    const copy = copies.length === layout.elements.length ? copies[index] : undefined;
    const element = effectiveItem<Values>(composition, written.get(span.path) ?? {}, span.path, span.variants);
    return [{ ...span, copy, branches: copy && branchesOf(element, copy) }];
  });
  const counts = new Map<string, number>();
  const containers = new Set(layout.elements.filter((_, index) => isContainer(copies[index])).map(({ path }) => path));
  const boxes: Box[] = [];
  for (const box of layout.boxes) {
    // A use precedes the elements of its definition.
    const use = box.used_at ? boxes.findLast(({ path }) => path === box.used_at) : undefined;
    if (use && !containers.has(box.path)) (use.parts ??= []).push(box.corners);
    if (box.used_at) continue;
    const index = counts.get(box.path) ?? 0;
    counts.set(box.path, index + 1);
    boxes.push({ ...box, drawn: box.corners, span: copyAt(elements, box.path, time, index) });
  }
  return { ...layout, elements, boxes, time };
}
