/** The bars of the elements, and the playhead. */
import type { EditorView } from "@codemirror/view";
import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import type { ElementSpan, FrameLayout } from "../shared/api";
import { Ruler } from "../shared/components";
import { percent } from "../shared/format";
import { type Composition, type Element, elementsOf } from "./composition";
import { drag } from "./drag";
import { isDraggable, select, set } from "./edits";

/** The fields that each part of a bar changes. */
const GRIPS = { body: ["time"], start: ["time", "duration"], end: ["duration"] };
type Grip = keyof typeof GRIPS;

interface TimelineProps {
  view: EditorView;
  composition: Composition;
  layout: FrameLayout;
  selected: string;
  isCurrent: boolean;
  time: number;
  onSeek: (time: number) => void;
}

function scenesAbove(path: string): string[] {
  return [...path.matchAll(/\./g)].map(({ index }) => path.slice(0, index));
}

export function Timeline({ view, composition, layout, selected, isCurrent, time, onSeek }: TimelineProps): JSX.Element {
  const { duration, frame_rate } = layout;
  const tracks = useRef<HTMLDivElement>(null);
  const [open, setOpen] = useState<Record<string, boolean>>({});
  const [moved, setMoved] = useState<{ span: ElementSpan; start: number; end: number }>();
  useEffect(
    () => setOpen((open) => ({ ...open, ...Object.fromEntries(scenesAbove(selected).map((path) => [path, true])) })),
    [selected],
  );
  const elements = elementsOf(composition);
  const rows = layout.elements
    .filter(({ path }) => scenesAbove(path).every((scene) => open[scene]))
    .map((span) => ({ span, element: elements.get(span.path) ?? { type: "" } }));
  const position = (seconds: number): number => Math.min(1, seconds / duration);
  const canDrag = (element: Element, grip: Grip): boolean => GRIPS[grip].every((field) => isDraggable(element, field));

  function press(event: PointerEvent, span: ElementSpan, element: Element, grip: Grip): void {
    event.stopPropagation();
    select(view, span.path);
    if (!isCurrent || !canDrag(element, grip)) return;
    const snap = (seconds: number): number => Math.round(seconds * frame_rate) / frame_rate;
    // The start of its scene.
    const origin = span.start - Number(element.time ?? 0);
    drag(event, (right, _, isDone) => {
      const by = (right / (tracks.current?.clientWidth ?? 1)) * duration;
      let { start, end } = span;
      if (grip === "end") end = Math.max(snap(end + by), start + 1 / frame_rate);
      else start = Math.max(origin, Math.min(snap(start + by), grip === "start" ? end - 1 / frame_rate : Infinity));
      if (grip === "body") end += start - span.start;
      setMoved({ span, start, end });
      const values = Object.entries({ time: start - origin, duration: end - start }).filter(([field]) =>
        GRIPS[grip].includes(field),
      );
      if (isDone && right)
        set(view, span.path, Object.fromEntries(values.map(([field, seconds]) => [field, Number(seconds.toFixed(3))])));
    });
  }
  return (
    <section class="card timeline" aria-label="Timeline">
      <div class="names">
        <code>
          {Math.min(time, duration).toFixed(2)} / {duration.toFixed(2)} s
        </code>
        {rows.map(({ span: { path }, element: { name, id, text, type } }) => (
          <div style={{ paddingLeft: 12 * scenesAbove(path).length }}>
            {type === "scene" && (
              <button
                aria-label={`Elements of ${name || id || path}`}
                aria-expanded={!!open[path]}
                onClick={() => setOpen({ ...open, [path]: !open[path] })}
              />
            )}
            <button aria-current={path === selected} onClick={() => select(view, path)}>
              {name || id || text || type}
            </button>
          </div>
        ))}
      </div>
      <div class="tracks" ref={tracks} data-current={isCurrent}>
        <Ruler milliseconds={duration * 1000} />
        <input
          type="range"
          aria-label="Time in seconds"
          max={duration}
          step={1 / frame_rate}
          value={time}
          onInput={(event) => onSeek(event.currentTarget.valueAsNumber)}
        />
        {rows.map(({ span, element }) => {
          const { start, end } = moved?.span === span ? moved : span;
          return (
            <div class="track">
              <span
                data-type={element.type}
                data-path={span.path}
                data-selected={span.path === selected}
                data-draggable={canDrag(element, "body")}
                style={{ left: percent(position(start)), right: percent(1 - position(end)) }}
                onPointerDown={(event) => press(event, span, element, "body")}
              >
                {element.type}
                {(["start", "end"] as const).map(
                  (grip) =>
                    canDrag(element, grip) && (
                      <i class={grip} onPointerDown={(event) => press(event, span, element, grip)} />
                    ),
                )}
              </span>
            </div>
          );
        })}
        <i class="playhead" style={{ left: percent(position(time)) }} />
      </div>
    </section>
  );
}
