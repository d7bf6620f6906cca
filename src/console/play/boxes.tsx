/**
 * The elements' boxes over the preview: a click selects one, a drag moves or reorders it, handles resize it, and a
 * double click edits its text.
 */
import type { EditorView } from "@codemirror/view";
import type { JSX } from "preact";
import { useMemo, useRef, useState } from "preact/hooks";
import type { FrameLayout } from "../shared/api";
import { percent } from "../shared/format";
import { reordered } from "./arrange";
import { type Composition, asText, labelOf } from "./composition";
import { drag } from "./drag";
import { commit, select, set } from "./edits";
import { type Draggable, draggablesOf, reorder } from "./flow";
import { type Vector, cornersOf, pointAt } from "./geometry";
import { type Handle, type Outcome, type Snapping, handlesOf, isPannable, move, pan, resize } from "./gestures";
import { type Placement, placementsOf } from "./placement";
import { sourceOf } from "./sources";

/** In CSS pixels. */
const SNAP_DISTANCE = 6;

interface BoxesProps {
  view: EditorView;
  composition: Composition;
  layout: FrameLayout;
  selected: string;
  /** Whether the layout is that of the editor's text. */
  isCurrent: boolean;
  onEdit: (path: string) => void;
}

export function Boxes({ view, composition, layout, selected, isCurrent, onEdit }: BoxesProps): JSX.Element {
  const svg = useRef<SVGSVGElement>(null);
  const [dragged, setDragged] = useState<Outcome & { placement: Placement; isDone: boolean }>();
  /** The index of the last pressed box, which tells the copies of a repeated element apart. */
  const [pressed, setPressed] = useState(0);
  const placements = useMemo(() => placementsOf(composition, layout), [composition, layout]);
  const draggables = useMemo(() => draggablesOf(placements), [placements]);
  const chosen = [placements[pressed], ...placements].find((placement) => placement?.box.path === selected);
  // A finished drag stays in view until its frame arrives.
  const shown = dragged?.placement.layout === layout && !(dragged.isDone && isCurrent) ? dragged : undefined;

  function follow(down: PointerEvent, { placement, siblings }: Draggable, handle?: Handle): void {
    const toScreen = svg.current?.getScreenCTM();
    if (!isCurrent || !toScreen?.a) return;
    const zoom = toScreen.a;
    const start: Vector = [(down.clientX - toScreen.e) / zoom, (down.clientY - toScreen.f) / zoom];
    const { doc } = view.state;
    const { path } = placement.box;
    const others = placements.filter(({ box }) => !`${box.path}.`.startsWith(`${path}.`)).map(({ outline }) => outline);
    let ratio = 0;
    if (isPannable(placement))
      void sourceOf(asText(placement.element.source_url)).then(
        ({ probe }) => (ratio = Number(probe?.width) / Number(probe?.height)),
      );
    drag(down, (x, y, isDone, { altKey, type }) => {
      // A shortcut during the drag may have given the path to another element.
      if (type === "pointercancel" || view.state.doc !== doc) return setDragged(undefined);
      const pointer: Vector = [x / zoom, y / zoom];
      const snapping: Snapping = { others, distance: altKey ? 0 : SNAP_DISTANCE / zoom };
      let outcome: Outcome;
      if (handle) outcome = resize(placement, handle, pointer, snapping);
      else if (siblings) outcome = reorder(placement, siblings, start, pointer);
      else if (ratio && !altKey) outcome = pan(placement, pointer, ratio);
      else outcome = move(placement, pointer, snapping);
      setDragged({ ...outcome, placement, isDone });
      if (isDone && Object.keys(outcome.fields).length) set(view, path, outcome.fields);
      if (isDone && outcome.index !== undefined) commit(view, reordered(doc.toString(), path, outcome.index));
    });
  }
  /** Handles are offset outwards, so that they do not cover the element, and are clamped to the canvas. */
  function handleStyle({ quad, at }: Handle): JSX.CSSProperties {
    const [x, y] = pointAt(quad, at);
    const within = (fraction: number): string => percent(Math.max(0, Math.min(1, fraction)));
    const outwards = (distance: number): string => percent((Math.sign(Math.round(distance)) - 1) / 2);
    const translate = `${outwards(x - quad.centre[0])} ${outwards(y - quad.centre[1])}`;
    return { left: within(x / layout.width), top: within(y / layout.height), translate };
  }
  return (
    <>
      <svg ref={svg} viewBox={`0 0 ${layout.width} ${layout.height}`} aria-hidden="true" data-current={isCurrent}>
        {placements.map((placement, index) => {
          const { path, corners, in_flow } = placement.box;
          const target = draggables[index];
          const obstacle = in_flow ? "is placed by its box" : "has a relative, keyframed or placeholder position";
          function press(event: PointerEvent): void {
            select(view, path);
            setPressed(index);
            if (target) follow(event, target);
          }
          return (
            <polygon
              points={corners.join(" ")}
              data-path={path}
              data-selected={path === selected && !shown}
              data-draggable={target !== undefined}
              onPointerDown={press}
              onDblClick={() => onEdit(path)}
            >
              <title>{`${labelOf(placement.element)} ${target ? "" : obstacle}`}</title>
            </polygon>
          );
        })}
        {chosen && <path class="extent" d={`M${cornersOf((shown ?? chosen).quad).join(" ")}Z`} />}
        {!shown?.isDone &&
          shown?.guides.map(({ axis, line }) => (
            <path class="guide" d={axis ? `M0 ${line}H${layout.width}` : `M${line} 0V${layout.height}`} />
          ))}
      </svg>
      {chosen && isCurrent && (
        <div class="handles" hidden={shown !== undefined}>
          {handlesOf(chosen).map((handle) => (
            <i
              data-handle={handle.name}
              style={{ ...handleStyle(handle), cursor: `${handle.name}-resize` }}
              onPointerDown={(event) => follow(event, { placement: chosen }, handle)}
            />
          ))}
        </div>
      )}
    </>
  );
}
