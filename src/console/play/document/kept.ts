/** Which variants apply. Only the server evaluates conditions, so its last layout tells, also of an edited composition. */
import { type Composition, containerAt, elementsOf } from "./composition";
import { estimate } from "./estimate";
import type { SourceLength } from "./estimate-times";
import { type Kept, type Layer, applying, effective, isLayered, layersOf } from "./layers";
import { type Known, type Layout, type Span, copyAt } from "./layout";
import { type Shapes, conditionOf, splitCondition } from "./shapes";

export interface Viewpoint {
  shapes?: Shapes;
  /** These choose among the copies of a repeated element. */
  time: number;
  copyIndex: number;
}

function variantLayers(composition: Composition, path: string): Layer[] {
  const element = containerAt(composition, path);
  return isLayered(element) ? layersOf(composition, element, path).filter(({ variant }) => variant) : [];
}

/** It identifies a variant although edits change its path. */
function keyOf({ definition }: Layer, condition: string): string {
  return JSON.stringify([definition, condition]);
}

/** Whether each variant of a span is kept, by key. */
function decisionsOf({ composition }: Known, { path, variants = [] }: Span): [string, boolean][] {
  const layers = variantLayers(composition, path);
  const kept = applying(layers, variants);
  return layers.map((layer) => [keyOf(layer, conditionOf(layer.variant)), kept.includes(layer)]);
}

export function keptIn(composition: Composition, known: Known | undefined, viewpoint: Viewpoint): Kept {
  const { shapes, time, copyIndex } = viewpoint;
  const spans = known?.layout.elements ?? [];
  // An element that is new, has moved or is hidden follows the others with that condition.
  const anywhere = new Map(known && spans.flatMap((span) => decisionsOf(known, span)).filter(([, isKept]) => isKept));
  const kept: Kept = {};
  for (const path of elementsOf(composition).keys()) {
    const layers = variantLayers(composition, path);
    if (!layers.length) continue;
    const span = copyAt(spans, path, time, copyIndex);
    const own = new Map(known && span && decisionsOf(known, span));
    function isKept(layer: Layer): boolean {
      const { shape, rest } = splitCondition(layer.definition ? undefined : shapes, conditionOf(layer.variant));
      if (shape && shape.condition !== shapes?.current.condition) return false;
      if (!rest) return shape !== undefined;
      const keys = [keyOf(layer, conditionOf(layer.variant)), keyOf(layer, rest)];
      const decisions = [own, anywhere].flatMap((decisions) => keys.map((key) => decisions.get(key)));
      return decisions.find((decision) => decision !== undefined) ?? false;
    }
    kept[path] = layers.filter(isKept).map((layer) => layer.path);
  }
  return kept;
}

/** A written composition with its effective fields. */
function effectiveIn(composition: Composition, known: Known | undefined, viewpoint: Viewpoint): Composition {
  return effective(composition, keptIn(composition, known, viewpoint));
}

/** `estimate` for compositions as they are written. */
export function estimateWritten(
  composition: Composition,
  known: Known | undefined,
  viewpoint: Viewpoint,
  lengthOf: SourceLength,
): Layout {
  const drawn = known && { layout: known.layout, composition: effectiveIn(known.composition, known, viewpoint) };
  return estimate(effectiveIn(composition, known, viewpoint), drawn, viewpoint.time, lengthOf);
}
