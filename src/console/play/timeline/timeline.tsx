/** The bars of the elements, their cuts and gaps, and the playhead. */
import { PinchGesture } from "@use-gesture/vanilla";
import type { CSSProperties, JSX } from "preact";
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { Ruler } from "../../shared/components";
import { percent } from "../../shared/format";
import { editWords } from "../canvas/words";
import { type MotionRoles, itemsOf } from "../commands/catalogue";
import { forEach } from "../commands/command";
import { type Grip, canDrag, freeze, obstacleToDrag, retimed, sourceTime, split, withoutGap } from "../commands/retime";
import { displace, overlay, remove } from "../commands/sequence";
import { chainOf } from "../document/clips";
import { type Composition, asText, isContainer, labelOf, scenesAbove } from "../document/composition";
import { type Cut, cutsOf, gapsOf } from "../document/cuts";
import { wordsOf } from "../document/labels";
import type { Layout } from "../document/layout";
import { isShortcut } from "../shell/shortcuts";
import * as dispatch from "../state/dispatch";
import { isCurrent } from "../state/preview";
import { shownLabel } from "../state/shown";
import * as store from "../state/store";
import { tell } from "../state/ui";
import { type Pointer, useDrag } from "../widgets/drag";
import { Icon, IconButton, iconOf } from "../widgets/icons";
import { Thumb } from "../widgets/media";
import { KeyframeButton, Keyframes } from "./keyframes";
import { type Bar, type Landing, landingOf, lanesOf } from "./lanes";
import { Waveform } from "./waveform";
import "./timeline.css";

/** In CSS pixels. */
const SNAP_DISTANCE = 7;
const MAX_ZOOM = 256;
const TICKS = 12;
const EDGES = ["start", "end"] as const;

interface TimelineProps {
  roles: MotionRoles;
  composition: Composition;
  layout: Layout;
  time: number;
  onSeek: (time: number) => void;
  onCut: (cut: Cut) => void;
}

interface Dragged extends Landing {
  bar: Bar;
  grip: Grip;
  /** The bar's place in the layout. */
  index: number;
  /** In CSS pixels of the viewport. */
  pointer: { left: number; top: number };
}

/** The time of a trimmed edge, and a video's frame there. */
function TrimTip({
  dragged: { bar, grip, start, end, pointer },
  frameRate,
}: {
  dragged: Dragged;
  frameRate: number;
}): JSX.Element {
  const time = grip === "end" ? end : start;
  const video = bar.element.type === "video" ? bar.footage : undefined;
  const at = video && sourceTime(video, time - bar.span.start);
  return (
    <div class="trim-tip card" role="tooltip" style={{ "--left": `${pointer.left}px`, top: `${pointer.top}px` }}>
      {video && (
        <Thumb
          url={asText(video.source_url)}
          at={Number(video.freeze_at ?? Number(at) - (grip === "end" ? 1 / frameRate : 0))}
        />
      )}
      {grip === "end" ? "Ends" : "Starts"} at {(at ?? time).toFixed(2)} s{video && " of its source"}
    </div>
  );
}

export function Timeline({ roles, composition, layout, time, onSeek, onCut }: TimelineProps): JSX.Element {
  const selected = store.selected.value;
  const { duration, frame_rate } = layout;
  const scroller = useRef<HTMLDivElement>(null);
  const tracks = useRef<HTMLDivElement>(null);
  /** The point of the tracks that stays under the pointer during a pinch. */
  const pivot = useRef<{ x: number; fraction: number }>(undefined);
  const [open, setOpen] = useState<Record<string, boolean>>({});
  const [zoom, setZoom] = useState(1);
  const [moved, setDragged] = useState<Dragged>();
  const drag = useDrag(tracks);
  const allLanes = useMemo(() => lanesOf(composition, layout), [layout]);
  const cuts = useMemo(() => cutsOf(composition, layout), [layout]);
  const gaps = useMemo(() => gapsOf(composition, layout), [layout]);
  const isChained = useMemo(() => chainOf(composition, selected).length > 1, [composition, selected]);
  const lanes = allLanes.filter(([{ span }]) => scenesAbove(span.path).every((scene) => open[scene]));
  const position = (seconds: number): number => Math.min(1, seconds / duration);
  const between = (start: number, end: number): CSSProperties => ({
    left: percent(position(start)),
    right: percent(1 - position(end)),
  });
  const zoomBy = (factor: number): void => setZoom((zoom) => Math.max(1, Math.min(MAX_ZOOM, zoom * factor)));
  const splitHere = (): void => dispatch.run((context) => split({ ...context, time }, roles));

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
  // The playhead stays in view, except during a pinch.
  useLayoutEffect(() => {
    if (!scroller.current || !tracks.current) return;
    const visible = scroller.current.clientWidth - tracks.current.offsetLeft;
    const x = position(time) * tracks.current.clientWidth - scroller.current.scrollLeft;
    const { left, width } = tracks.current.getBoundingClientRect();
    if (pivot.current) scroller.current.scrollLeft += left + pivot.current.fraction * width - pivot.current.x;
    else if (x < 0 || x > visible) scroller.current.scrollLeft += x - visible / 2;
    pivot.current = undefined;
  }, [zoom, time]);
  useLayoutEffect(() => {
    function onKeyDown(event: KeyboardEvent): void {
      if (event.key === "s" && !event.ctrlKey && !event.metaKey && !event.repeat && isShortcut(event)) splitHere();
    }
    addEventListener("keydown", onKeyDown);
    return () => removeEventListener("keydown", onKeyDown);
  });

  useEffect(() => {
    if (!scroller.current) return undefined;
    // The wheel with Ctrl is a pinch too.
    const pinch = new PinchGesture(
      scroller.current,
      ({ origin: [x], offset: [scale], delta: [growth], last }) => {
        const { left = 0, width = 1 } = tracks.current?.getBoundingClientRect() ?? {};
        pivot.current = last ? undefined : { x, fraction: (x - left) / width };
        if (!last) zoomBy(Math.max(0.5, Math.min(2, scale / (scale - growth) || 1)));
      },
      {
        eventOptions: { passive: false },
        modifierKey: ["ctrlKey", "metaKey"],
        scaleBounds: { min: 1 / MAX_ZOOM },
        from: [1, 0],
      },
    );
    return () => pinch.destroy();
  }, []);

  function press(event: PointerEvent, bar: Bar): void {
    const { span, element } = bar;
    const grip = EDGES.find((edge) => (event.target as Element).classList.contains(edge)) ?? "body";
    if (dispatch.isAdding(event)) return dispatch.toggle(span.path);
    dispatch.select([span.path]);
    if (!canDrag(element, grip)) return drag(event, { onEnd: () => tell(obstacleToDrag(element)) });
    const perPixel = duration / (tracks.current?.clientWidth ?? 1);
    const index = layout.elements.indexOf(span);
    const { top } = (event.currentTarget as Element).getBoundingClientRect();
    const landingAt = ({ by, altKey }: Pointer): Landing =>
      landingOf(composition, layout, {
        bar,
        grip,
        by: by[0] * perPixel,
        playhead: time,
        reach: altKey ? 0 : SNAP_DISTANCE * perPixel,
      });
    drag(event, {
      onMove: (pointer) =>
        setDragged(pointer && { ...landingAt(pointer), bar, grip, index, pointer: { left: pointer.at[0], top } }),
      onEnd(pointer) {
        const { start, end, displaced } = landingAt(pointer);
        if (!pointer.by[0] || Math.abs(start - span.start) + Math.abs(end - span.end) < 0.001) return;
        if (displaced) dispatch.run(({ text }) => displace(text, span.path, displaced));
        else dispatch.run((context) => retimed(context, span, grip, grip === "end" ? end : start));
      },
      onClick: () => dispatch.focus(span.path),
    });
  }

  function nameOf([{ span, element }, ...others]: [Bar, ...Bar[]]): JSX.Element {
    const { path } = span;
    return (
      <div style={{ "--level": scenesAbove(path).length }}>
        {isContainer(element) && element.elements ? (
          <button
            class="fold"
            aria-label={`Elements of ${labelOf(element)}`}
            aria-expanded={!!open[path]}
            onClick={() => setOpen({ ...open, [path]: !open[path] })}
          />
        ) : (
          <Icon name={iconOf(element.type)} />
        )}
        <button aria-current={path === selected && !others.length} onClick={() => dispatch.focus(path)}>
          {others.length && element.type !== "text" ? "Clips" : shownLabel(path)}
        </button>
      </div>
    );
  }
  function barOf(bar: Bar): JSX.Element {
    const { span, element, footage, audio } = bar;
    const isMoved = moved && layout.elements[moved.index] === span;
    const { start, end } = isMoved ? moved : span;
    return (
      <span
        class="bar"
        title={`${labelOf(element)}: ${start.toFixed(2)} to ${end.toFixed(2)} s`}
        data-type={element.type}
        data-path={span.path}
        data-selected={store.selection.value.includes(span.path)}
        data-draggable={canDrag(element, "body")}
        style={{
          ...between(start, end),
          ...(isMoved && end > span.end && { right: percent(1 - end / duration) }),
        }}
        onPointerDown={(event) => press(event, bar)}
        onDblClick={() => editWords(span.path)}
      >
        {footage && <Thumb url={asText(footage.source_url)} at={Number(footage.in_point) || 0} />}
        <span class="clipped">{isMoved ? `${(end - start).toFixed(2)} s` : shownLabel(span.path)}</span>
        {itemsOf(element.motion).length > 0 && <Icon name="motion" />}
        {audio && (
          <Waveform
            audio={audio}
            from={isMoved && moved.grip === "start" ? start - span.start : 0}
            seconds={Math.min(end, duration) - start}
          />
        )}
        {EDGES.map((grip) => (
          <i class={grip} data-draggable={canDrag(element, grip)} />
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
        <IconButton icon={transition ? "transition" : "plus"} label={label} onClick={() => onCut(cut)} />
      </span>
    );
  }
  const holds = (lane: Bar[], span: unknown): boolean => lane.some((bar) => bar.span === span);
  const rows = {
    gridTemplateRows: [
      "24px",
      ...lanes.map(([{ footage, audio }]) => (footage ? "48px" : audio ? "36px" : "28px")),
    ].join(" "),
  };
  return (
    <>
      <div class="row heading">
        <code class="grow">
          {Math.min(time, duration).toFixed(2)} / {duration.toFixed(2)} s
        </code>
        <KeyframeButton {...{ layout, time }} />
        <IconButton icon="split" label="Split" caption="Split" shortcut="S" onClick={splitHere} />
        <IconButton
          icon="pause"
          label="Freeze"
          caption="Freeze"
          onClick={() => dispatch.run((context) => freeze({ ...context, time }, roles))}
        />
        <IconButton
          icon="overlay"
          label="Overlay"
          caption="Overlay"
          isDisabled={!isChained}
          onClick={() => dispatch.run(overlay, { reveals: true })}
        />
        <IconButton
          icon="bin"
          label="Delete selection"
          isDisabled={!selected}
          onClick={() => dispatch.run(forEach(remove))}
        />
        <IconButton icon="minus" label="Zoom out" isDisabled={zoom === 1} onClick={() => zoomBy(0.5)} />
        <IconButton icon="plus" label="Zoom in" isDisabled={zoom === MAX_ZOOM} onClick={() => zoomBy(2)} />
      </div>
      <div
        class="lanes"
        ref={scroller}
        style={{ "--zoom": zoom }}
        onClick={({ target, currentTarget }) => target === currentTarget && dispatch.select([])}
      >
        <div class="names" style={rows}>
          <span />
          {lanes.map(nameOf)}
        </div>
        <div class="tracks" ref={tracks} data-current={isCurrent.value} style={rows}>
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
              {lane.map((bar) => bar.element.keyframes && <Keyframes {...{ bar, layout, drag, onSeek }} />)}
              {cuts.filter(({ to }) => holds(lane, to)).map(markerOf)}
              {gaps
                .filter(({ next }) => lane.some(({ span, element }) => span === next && canDrag(element, "body")))
                .map((gap) => (
                  <span class="gap" style={between(gap.start, gap.next.start)}>
                    <button
                      class="clipped"
                      title="Close gap"
                      onClick={() => dispatch.run((context) => withoutGap(context, gap))}
                    >
                      Close gap
                    </button>
                  </span>
                ))}
            </div>
          ))}
          <i class="playhead" style={{ left: percent(position(time)) }} />
          {moved?.guide !== undefined && <i class="snap" style={{ left: percent(position(moved.guide)) }} />}
        </div>
      </div>
      {moved && moved.grip !== "body" && <TrimTip dragged={moved} frameRate={frame_rate} />}
    </>
  );
}
