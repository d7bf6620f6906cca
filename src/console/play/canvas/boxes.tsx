/**
 * The elements' boxes over the preview: a click or a marquee selects, a drag moves, handles resize and rotate, and a double click
 * edits a text or reframes a picture.
 */
import type { JSX } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { percent } from "../../shared/format";
import { nudge, place } from "../commands/align";
import { grabbed, moverOf, moversOf, obstacleOf, selectable } from "../commands/flow";
import {
  type Handle,
  type Outcome,
  type Snapping,
  canReframe,
  canRotate,
  handlesOf,
  isPannable,
  move,
  pan,
  resize,
  rotate,
} from "../commands/gestures";
import { asText, isContainer, isWithin, labelOf } from "../document/composition";
import {
  AXES,
  type Quad,
  type Vector,
  add,
  boundsOf,
  cornersOf,
  linesOf,
  mapping,
  pointAt,
  pointsOf,
  times,
} from "../document/geometry";
import type { Layout } from "../document/layout";
import { type Placement, isSolid } from "../document/placement";
import { dropTarget } from "../shell/drops";
import { isAdding, run, select, toggle } from "../state/dispatch";
import * as preview from "../state/preview";
import { probeOf, sourceOf } from "../state/sources";
import * as store from "../state/store";
import * as ui from "../state/ui";
import { type Drag, type Pointer, useDrag } from "../widgets/drag";
import { Grip } from "./grip";
import { Regions } from "./regions";
import { type Motion, Sprites } from "./sprites";
import { editWords } from "./words";

/** In CSS pixels. */
const SNAP_DISTANCE = 6;
const KNOB_DISTANCE = 26;
const REFRAMING =
  "A drag moves this picture within its frame. Raise its Zoom for more room, or hold Alt to move the frame.";

function urlOf({ box, element }: Placement): string {
  return asText(box.span?.copy?.source_url ?? element.source_url);
}

function overlap(one: Quad, other: Quad): boolean {
  const isBefore = (first: number[], second: number[]): boolean => Math.max(...first) < Math.min(...second);
  return !AXES.some(
    (axis) => isBefore(linesOf(one, axis), linesOf(other, axis)) || isBefore(linesOf(other, axis), linesOf(one, axis)),
  );
}

export function Boxes({ layout }: { layout: Layout }): JSX.Element {
  const surface = useRef<HTMLDivElement>(null);
  const drag = useDrag(surface);
  const [gesture, setGesture] = useState<Outcome & Motion>();
  const [marquee, setMarquee] = useState<Quad>();
  /** No estimate has a finished pan, so it stays in view until its frame arrives. */
  const [panned, setPanned] = useState<Motion & { frame?: preview.Frame; step: number }>();
  /** The path of the picture that a double click has opened. */
  const [reframed, setReframed] = useState<string>();
  useLayoutEffect(() => setReframed(undefined), [store.selected.value]);
  const frame = preview.frame.value;
  let placements = preview.placements.value;
  const selection = store.selection.value;
  const copiesOf = (path: string): Placement[] => placements.filter(({ box }) => box.path === path);
  const copies = selection.length === 1 ? copiesOf(store.selected.value) : [];
  const chosen = copies[ui.copyIndex.value] ?? copies[0];
  useEffect(() => placements.filter(canReframe).forEach((one) => void sourceOf(urlOf(one))), [frame]);

  function zoom(): number {
    return (surface.current?.getBoundingClientRect().width ?? 1) / layout.width;
  }
  /** The drag of a handle, or of the elements at `paths` by one of them. */
  function dragOf(placement: Placement, paths: string[], handle?: Handle): Drag {
    const held = handle ? paths : moversOf(placements, paths).map(({ box }) => box.path);
    const others = placements
      .filter((one) => isSolid(one) && !held.some((path) => isWithin(one.box.path, path)))
      .map(({ outline }) => outline);
    const scale = zoom();
    function outcomeOf({ by, altKey }: Pointer): Outcome & Motion {
      const pointer = times(by, 1 / scale);
      const snapping: Snapping = { others, distance: altKey ? 0 : SNAP_DISTANCE / scale };
      const probe = probeOf(urlOf(placement));
      const ratio = Number(probe?.width) / Number(probe?.height);
      const isPan =
        !handle &&
        held.length === 1 &&
        (isPannable(placement) || placement.box.path === reframed) &&
        ratio > 0 &&
        !altKey;
      let outcome: Outcome;
      if (handle) outcome = resize(placement, handle, pointer, snapping);
      else outcome = isPan ? pan(placement, pointer, ratio) : move(placement, pointer, snapping);
      // The side of a text changes where it wraps, which only the server can show.
      const rewraps = handle && !handle.scales && (placement.element.type === "text" || isContainer(placement.element));
      return { ...outcome, isPan, paths: rewraps ? [] : held, move: mapping(outcome.from, outcome.quad) };
    }
    function onEnd(pointer: Pointer): void {
      const outcome = outcomeOf(pointer);
      if (held.length > 1) run(nudge(placements, paths, outcome.move([0, 0])));
      else run(place(placement, outcome.fields));
      if (outcome.isPan && outcome.fields.focus)
        setPanned({ ...outcome, frame: preview.frame.value, step: store.present.value.id });
      const note = outcome.isPan ? REFRAMING : !handle && obstacleOf(placement);
      if (note) ui.tell(note);
    }
    return { onMove: (pointer) => setGesture(pointer && outcomeOf(pointer)), onEnd };
  }
  /** The rotation handle is above the element, or below it at the edge of the canvas. */
  function knobOf({ outline }: Placement): Vector {
    const [, down] = outline.sides;
    const [x, y] = add(pointAt(outline, [0.5, 0]), times(down, -KNOB_DISTANCE / zoom() / (Math.hypot(...down) || 1)));
    const isAbove = x > 0 && x < layout.width && y > 0 && y < layout.height;
    return isAbove ? [x, y] : add(times(outline.centre, 2), [-x, -y]);
  }
  function turnOf(placement: Placement): Drag {
    const scale = zoom();
    const knob = knobOf(placement);
    function outcomeOf({ by, altKey }: Pointer): Outcome & Motion {
      const outcome = rotate(placement, knob, times(by, 1 / scale), { others: [], distance: altKey ? 0 : 1 });
      return { ...outcome, isPan: false, paths: [placement.box.path], move: mapping(outcome.from, outcome.quad) };
    }
    return {
      onMove: (pointer) => setGesture(pointer && outcomeOf(pointer)),
      onEnd(pointer) {
        run(place(placement, outcomeOf(pointer).fields));
      },
    };
  }
  function startMarquee(down: PointerEvent, onClick: () => void): void {
    const { left = 0, top = 0 } = surface.current?.getBoundingClientRect() ?? {};
    const onCanvas = (point: Vector): Vector => times(add(point, [-left, -top]), 1 / zoom());
    const areaOf = ({ at }: Pointer): Quad => boundsOf([onCanvas([down.clientX, down.clientY]), onCanvas(at)]);
    function onEnd(pointer: Pointer): void {
      const touched = selectable(placements).filter(({ outline }) => overlap(outline, areaOf(pointer)));
      select([...new Set([...(isAdding(down) ? selection : []), ...touched.map(({ box }) => box.path)])]);
    }
    drag(down, { onMove: (pointer) => setMarquee(pointer && areaOf(pointer)), onEnd, onClick });
  }
  function press(down: PointerEvent, clicked: Placement): void {
    ui.copyIndex.value = copiesOf(clicked.box.path).indexOf(clicked);
    // That copy may have other variants than the previous one.
    const index = placements.indexOf(clicked);
    placements = preview.placements.value;
    const pressed = placements[index] ?? clicked;
    const target = grabbed(placements, pressed, selection);
    const { path } = target.box;
    const wasSelected = selection.includes(path);
    if (isAdding(down)) return startMarquee(down, () => toggle(path));
    if (target.fillsCanvas && !urlOf(target) && !down.altKey) return startMarquee(down, () => select([path]));
    select(wasSelected ? selection : [path]);
    // A second click goes into a group, or picks one of several.
    const onClick = (): void => select([wasSelected && selection.length === 1 ? pressed.box.path : path]);
    drag(down, { ...dragOf(path === reframed ? target : moverOf(placements, target), store.selection.value), onClick });
  }
  function open(placement: Placement): void {
    if (canReframe(placement)) {
      setReframed(placement.box.path);
      ui.tell(REFRAMING);
    } else if (urlOf(placement)) ui.tell("To crop this picture, set its Fit to Cover, and resize its frame.");
    else editWords(placement.box.path);
  }
  const extent = marquee ?? (gesture ?? chosen)?.quad;
  const knob = chosen && canRotate(chosen) ? knobOf(chosen) : undefined;
  const isPanPending = panned && panned.frame === frame && panned.step === store.present.value.id;
  return (
    <div class="boxes" ref={surface}>
      {frame && (
        <Sprites
          key={frame.url}
          frame={frame}
          boxes={layout.boxes}
          motion={gesture ?? (isPanPending ? panned : undefined)}
        />
      )}
      <svg
        viewBox={`0 0 ${layout.width} ${layout.height}`}
        aria-hidden="true"
        data-current={preview.isCurrent.value}
        onPointerDown={(event) => event.target === event.currentTarget && startMarquee(event, () => select([]))}
      >
        {placements.map((placement, index) => {
          const { path, corners, parts = [] } = placement.box;
          const isSelected = selection.includes(path);
          // A use that fills the canvas is taken by what it draws.
          const drawn = isSolid(placement) ? [] : parts;
          return [
            <polygon
              points={(placement.isFrame ? cornersOf(placement.quad) : pointsOf(corners)).join(" ")}
              data-index={index}
              data-path={path}
              data-selected={isSelected && !gesture}
              data-solid={isSolid(placement) || (isSelected && !placement.fillsCanvas)}
              data-drop={dropTarget.value?.path === path}
              data-draggable={placement.isFree.includes(true)}
              onPointerDown={(event) => press(event, placement)}
              onDblClick={() => open(placement)}
            >
              <title>{labelOf(placement.element)}</title>
            </polygon>,
            ...drawn.map((part) => (
              <polygon
                points={pointsOf(part).join(" ")}
                data-index={index}
                data-part-of={path}
                data-solid
                onPointerDown={(event) => press(event, placement)}
              >
                <title>{labelOf(placement.element)}</title>
              </polygon>
            )),
          ];
        })}
        {extent && <path class="extent" d={`M${cornersOf(extent).join(" ")}Z`} />}
        {gesture?.guides.map(({ axis, line }) => (
          <path class="guide" d={axis ? `M0 ${line}H${layout.width}` : `M${line} 0V${layout.height}`} />
        ))}
      </svg>
      {chosen?.box.source && Boolean(chosen.element.redact) && !gesture && (
        <Regions placement={chosen} source={chosen.box.source} {...{ zoom, drag }} />
      )}
      {chosen && store.region.value === undefined && (
        <div class="handles" hidden={gesture !== undefined}>
          {handlesOf(chosen).map((handle) => (
            <Grip
              name={handle.name}
              layout={layout}
              point={pointAt(handle.quad, handle.at)}
              centre={handle.quad.centre}
              onPress={(event) => drag(event, dragOf(chosen, selection, handle))}
            />
          ))}
          {knob && (
            <b
              class="knob"
              title="Rotate"
              style={{ left: percent(knob[0] / layout.width), top: percent(knob[1] / layout.height) }}
              onPointerDown={(event) => drag(event, turnOf(chosen))}
            />
          )}
        </div>
      )}
    </div>
  );
}
