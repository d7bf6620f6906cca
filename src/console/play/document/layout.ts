/** The server's layout, joined with what the template expands to. */
import type { ElementBox, ElementSpan, FrameLayout } from "../../shared/api";
import { type Composition, type Element, elementsOf } from "./composition";
import { INHERITED } from "./fields";
import { type Branches, branchesOf } from "./formulas";

export interface Span extends ElementSpan {
  /** The element after the template's expansion, with what it inherits. */
  copy?: Element;
  branches?: Branches;
}

export interface Box extends ElementBox {
  /** Its corners in the image. They differ from `corners` in an estimate, and a new element has none. */
  drawn?: number[];
  span?: Span;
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

export function joined(layout: FrameLayout, composition: Composition, expanded: Composition, time: number): Layout {
  const written = elementsOf(composition);
  const copies = copiesOf(expanded);
  const elements = layout.elements.map((span, index): Span => {
    const copy = copies.length === layout.elements.length ? copies[index] : undefined;
    return { ...span, copy, branches: copy && branchesOf(written.get(span.path) ?? {}, copy) };
  });
  const counts = new Map<string, number>();
  const boxes = layout.boxes.map((box): Box => {
    const index = counts.get(box.path) ?? 0;
    counts.set(box.path, index + 1);
    return { ...box, drawn: box.corners, span: copyAt(elements, box.path, time, index) };
  });
  return { ...layout, elements, boxes, time };
}
