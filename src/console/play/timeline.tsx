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

type Grip = "body" | "start" | "end";

/** The fields that a part of a bar changes, or none if one of them is no plain number. The ends of a clip trim it too. */
function fieldsOf(element: Element, grip: Grip): string[] {
  const isClip = ["video", "audio"].includes(element.type) && !element.loop && typeof element.freeze_at !== "number";
  const fields = {
    body: ["time"],
    start: ["time", "duration", ...(isClip ? ["in_point"] : [])],
    end: ["duration", ...(isClip && !element.hold && element.out_point ? ["out_point"] : [])],
  }[grip];
  return [...fields, ...(grip === "body" ? [] : ["speed"])].every((field) => isDraggable(element, field)) ? fields : [];
}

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

  function press(event: PointerEvent, span: ElementSpan, element: Element, grip: Grip): void {
    event.stopPropagation();
    select(view, span.path);
    const fields = fieldsOf(element, grip);
    if (!isCurrent || !fields.length) return;
    const [inPoint, speed] = [Number(element.in_point ?? 0), Number(element.speed ?? 1)];
    const snap = (seconds: number): number => Math.round(seconds * frame_rate) / frame_rate;
    // The start of its scene.
    const origin = span.start - Number(element.time ?? 0);
    const earliest = fields.includes("in_point") ? Math.max(origin, span.start - inPoint / speed) : origin;
    drag(event, (right, _, isDone) => {
      const by = (right / (tracks.current?.clientWidth ?? 1)) * duration;
      let { start, end } = span;
      if (grip === "end") end = Math.max(snap(end + by), start + 1 / frame_rate);
      else start = Math.max(earliest, Math.min(snap(start + by), grip === "start" ? end - 1 / frame_rate : Infinity));
      if (grip === "body") end += start - span.start;
      setMoved({ span, start, end });
      const source = (time: number): number => inPoint + (time - span.start) * speed;
      const all = { time: start - origin, duration: end - start, in_point: source(start), out_point: source(end) };
      const values = Object.entries(all).filter(([field]) => fields.includes(field));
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
            {["scene", "box"].includes(type) && (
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
                data-draggable={fieldsOf(element, "body").length > 0}
                style={{ left: percent(position(start)), right: percent(1 - position(end)) }}
                onPointerDown={(event) => press(event, span, element, "body")}
              >
                {element.type}
                {(["start", "end"] as const).map((grip) => (
                  <i
                    class={grip}
                    data-draggable={fieldsOf(element, grip).length > 0}
                    onPointerDown={(event) => press(event, span, element, grip)}
                  />
                ))}
              </span>
            </div>
          );
        })}
        <i class="playhead" style={{ left: percent(position(time)) }} />
      </div>
    </section>
  );
}
