/** The bars of the elements, their cuts and gaps, and the playhead. */
import type { EditorView } from "@codemirror/view";
import type { JSX } from "preact";
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import type { FrameLayout } from "../shared/api";
import { Ruler } from "../shared/components";
import { percent } from "../shared/format";
import type { MotionRoles } from "./catalogue";
import { chainOf } from "./clips";
import { type Composition, asText, isContainer, labelOf, scenesAbove } from "./composition";
import { type Cut, cutsOf, gapsOf } from "./cuts";
import { drag } from "./drag";
import { type Editing, onlyFor } from "./editing";
import { select } from "./edits";
import { Icon, IconButton, iconOf } from "./icons";
import { isShortcut } from "./inspector";
import { wordsOf } from "./labels";
import { type Bar, type Landing, landingOf, lanesOf } from "./lanes";
import { Thumb } from "./media";
import { type Grip, canDrag, freeze, retimed, split, withoutGap } from "./retime";
import { displace, overlay, remove } from "./sequence";
import "./timeline.css";

/** In CSS pixels. */
const SNAP_DISTANCE = 7;
const MAX_ZOOM = 256;
const TICKS = 12;

interface TimelineProps {
  view: EditorView;
  editing: Editing;
  roles: MotionRoles;
  /** The text of `composition`. */
  text: string;
  composition: Composition;
  expanded?: Composition;
  layout: FrameLayout;
  selected: string;
  isCurrent: boolean;
  time: number;
  onSeek: (time: number) => void;
  onCut: (cut: Cut) => void;
}

export function Timeline(props: TimelineProps): JSX.Element {
  const { view, editing, roles, text, composition, expanded, layout, selected, isCurrent, time, onSeek, onCut } = props;
  const { duration, frame_rate } = layout;
  const scroller = useRef<HTMLDivElement>(null);
  const tracks = useRef<HTMLDivElement>(null);
  /** The point of the tracks that stays under the pointer while the wheel zooms. */
  const pivot = useRef<{ x: number; fraction: number; time: number }>();
  const [open, setOpen] = useState<Record<string, boolean>>({});
  const [zoom, setZoom] = useState(1);
  const [dragged, setDragged] = useState<Landing & { bar: Bar; isDone: boolean }>();
  // A finished drag stays in view until its layout arrives.
  const moved = dragged?.isDone && isCurrent && !editing.isBusy ? undefined : dragged;
  const allLanes = useMemo(() => lanesOf(composition, expanded, layout), [layout]);
  const cuts = useMemo(() => cutsOf(composition, layout), [layout]);
  const gaps = useMemo(() => gapsOf(composition, layout), [layout]);
  const isChained = useMemo(() => chainOf(composition, selected).length > 1, [composition, selected]);
  const lanes = allLanes.filter(([{ span }]) => scenesAbove(span.path).every((scene) => open[scene]));
  const position = (seconds: number): number => Math.min(1, seconds / duration);
  const between = (start: number, end: number): JSX.CSSProperties => ({
    left: percent(position(start)),
    right: percent(1 - position(end)),
  });
  const zoomBy = (factor: number): void => setZoom(Math.max(1, Math.min(MAX_ZOOM, zoom * factor)));
  const splitHere = (): void => editing.run((context) => split({ ...context, time }, roles));

  useEffect(
    () => setOpen((open) => ({ ...open, ...Object.fromEntries(scenesAbove(selected).map((path) => [path, true])) })),
    [selected],
  );
  useEffect(() => {
    const row = tracks.current?.querySelector("[data-selected=true]")?.parentElement;
    if (!row || !scroller.current) return;
    const least = row.offsetTop + row.offsetHeight - scroller.current.clientHeight;
    scroller.current.scrollTop = Math.min(
      row.offsetTop - row.offsetHeight,
      Math.max(least, scroller.current.scrollTop),
    );
  }, [selected, lanes.length]);
  // The playhead stays in view, unless the wheel zooms.
  useLayoutEffect(() => {
    if (!scroller.current || !tracks.current) return;
    const visible = scroller.current.clientWidth - tracks.current.offsetLeft;
    const x = position(time) * tracks.current.clientWidth - scroller.current.scrollLeft;
    const { left, width } = tracks.current.getBoundingClientRect();
    if (pivot.current?.time === time)
      scroller.current.scrollLeft += left + pivot.current.fraction * width - pivot.current.x;
    else if (x < 0 || x > visible) scroller.current.scrollLeft += x - visible / 2;
    pivot.current = undefined;
  }, [zoom, time]);
  useLayoutEffect(() => {
    function onKeyDown(event: KeyboardEvent): void {
      if (event.key === "s" && !event.ctrlKey && !event.metaKey && isShortcut(event)) splitHere();
    }
    addEventListener("keydown", onKeyDown);
    return () => removeEventListener("keydown", onKeyDown);
  });

  function onWheel(event: WheelEvent): void {
    if (!event.ctrlKey && !event.metaKey) return;
    event.preventDefault();
    const { left = 0, width = 1 } = tracks.current?.getBoundingClientRect() ?? {};
    pivot.current = { x: event.clientX, fraction: (event.clientX - left) / width, time };
    zoomBy(Math.exp(-event.deltaY / 200));
  }
  function press(event: PointerEvent, bar: Bar, grip: Grip): void {
    const { span, element } = bar;
    event.stopPropagation();
    select(view, span.path);
    if (!isCurrent || !canDrag(element, grip)) return;
    const perPixel = duration / (tracks.current?.clientWidth ?? 1);
    drag(event, (right, _, isDone, { altKey, type }) => {
      if (type === "pointercancel") return setDragged(undefined);
      const reach = altKey ? 0 : SNAP_DISTANCE * perPixel;
      const landing = landingOf(composition, layout, { bar, grip, by: right * perPixel, playhead: time, reach });
      const { start, end, displaced } = landing;
      setDragged({ ...landing, bar, isDone });
      if (!isDone || !right || Math.abs(start - span.start) + Math.abs(end - span.end) < 0.001) return;
      if (displaced) editing.run(onlyFor(text, ({ text }) => displace(text, span.path, displaced)));
      else editing.run(onlyFor(text, (context) => retimed(context, span, grip, grip === "end" ? end : start)));
    });
  }

  function nameOf([{ span, element }, ...others]: [Bar, ...Bar[]]): JSX.Element {
    const { path } = span;
    return (
      <div style={{ "--level": scenesAbove(path).length }}>
        {isContainer(element) ? (
          <button
            class="fold"
            aria-label={`Elements of ${labelOf(element)}`}
            aria-expanded={!!open[path]}
            onClick={() => setOpen({ ...open, [path]: !open[path] })}
          />
        ) : (
          <Icon name={iconOf(element.type)} />
        )}
        <button aria-current={path === selected && !others.length} onClick={() => editing.select(path)}>
          {others.length && element.type !== "text" ? "Clips" : labelOf(element)}
        </button>
      </div>
    );
  }
  function barOf(bar: Bar): JSX.Element {
    const { span, element, footage } = bar;
    const { start, end } = moved?.bar === bar ? moved : span;
    return (
      <span
        class="bar"
        title={`${labelOf(element)}: ${start.toFixed(2)} to ${end.toFixed(2)} s`}
        data-type={element.type}
        data-path={span.path}
        data-selected={span.path === selected}
        data-draggable={canDrag(element, "body")}
        style={{
          ...between(start, end),
          ...(moved?.bar === bar && end > span.end && { right: percent(1 - end / duration) }),
        }}
        onPointerDown={(event) => press(event, bar, "body")}
      >
        {footage && <Thumb url={asText(footage.source_url)} at={Number(footage.in_point) || 0} />}
        <span class="clipped">{moved?.bar === bar ? `${(end - start).toFixed(2)} s` : labelOf(element)}</span>
        {(["start", "end"] as const).map((grip) => (
          <i class={grip} data-draggable={canDrag(element, grip)} onPointerDown={(event) => press(event, bar, grip)} />
        ))}
      </span>
    );
  }
  function markerOf(cut: Cut): JSX.Element {
    const { from, to, transition } = cut;
    const seconds = Number(transition?.duration) || 0;
    const overlap = from.end - to.start;
    const end = overlap > 1 / frame_rate ? from.end : to.start + seconds / 2;
    const start = end - (overlap > 1 / frame_rate ? Math.min(overlap, seconds) : seconds);
    const label = `${transition ? wordsOf(asText(transition.type)) : "Add a transition"} at ${to.start.toFixed(1)} s`;
    return (
      <span class="cut" data-set={!!transition} style={between(start, end)}>
        <IconButton
          icon={transition ? "transition" : "plus"}
          label={label}
          isDisabled={!isCurrent}
          onClick={() => onCut(cut)}
        />
      </span>
    );
  }
  const holds = (lane: Bar[], span: unknown): boolean => lane.some((bar) => bar.span === span);
  const rows = { gridTemplateRows: ["24px", ...lanes.map(([{ footage }]) => (footage ? "48px" : "28px"))].join(" ") };
  return (
    <>
      <div class="row heading">
        <code class="grow">
          {Math.min(time, duration).toFixed(2)} / {duration.toFixed(2)} s
        </code>
        <IconButton icon="split" label="Split" caption="Split" shortcut="S" onClick={splitHere} />
        <IconButton
          icon="pause"
          label="Freeze"
          caption="Freeze"
          onClick={() => editing.run((context) => freeze({ ...context, time }, roles))}
        />
        <IconButton
          icon="overlay"
          label="Overlay"
          caption="Overlay"
          isDisabled={!isChained}
          onClick={() => editing.show(overlay)}
        />
        <IconButton
          icon="bin"
          label="Delete selection"
          isDisabled={!selected}
          onClick={() => editing.run(onlyFor(view.state.sliceDoc(), remove, selected))}
        />
        <IconButton icon="minus" label="Zoom out" isDisabled={zoom === 1} onClick={() => zoomBy(0.5)} />
        <IconButton icon="plus" label="Zoom in" isDisabled={zoom === MAX_ZOOM} onClick={() => zoomBy(2)} />
      </div>
      <div
        class="lanes"
        ref={scroller}
        style={{ "--zoom": zoom }}
        onWheel={onWheel}
        onClick={({ target, currentTarget }) => target === currentTarget && editing.select("")}
      >
        <div class="names" style={rows}>
          <span />
          {lanes.map(nameOf)}
        </div>
        <div class="tracks" ref={tracks} data-current={isCurrent} style={rows}>
          <div class="scrubber">
            <Ruler milliseconds={duration * 1000} maxTicks={Math.min(TICKS * zoom, duration * 10)} />
            <input
              type="range"
              aria-label="Time in seconds"
              max={duration}
              step={1 / frame_rate}
              value={time}
              onInput={(event) => onSeek(event.currentTarget.valueAsNumber)}
            />
          </div>
          {lanes.map((lane) => (
            <div
              class="track"
              onClick={({ target, currentTarget, offsetX }) =>
                target === currentTarget && onSeek((offsetX / currentTarget.clientWidth) * duration)
              }
            >
              {lane.map(barOf)}
              {cuts.filter(({ to }) => holds(lane, to)).map(markerOf)}
              {gaps
                .filter(({ next }) => lane.some(({ span, element }) => span === next && canDrag(element, "body")))
                .map((gap) => (
                  <span class="gap" style={between(gap.start, gap.next.start)}>
                    <button
                      class="clipped"
                      title="Close gap"
                      disabled={!isCurrent}
                      onClick={() => editing.run(onlyFor(text, (context) => withoutGap(context, gap)))}
                    >
                      Close gap
                    </button>
                  </span>
                ))}
            </div>
          ))}
          <i class="playhead" style={{ left: percent(position(time)) }} />
          {moved?.guide !== undefined && !moved.isDone && (
            <i class="snap" style={{ left: percent(position(moved.guide)) }} />
          )}
        </div>
      </div>
    </>
  );
}
