/** The keyframes of a bar, and the button that adds one. */
import type { JSX, TargetedPointerEvent } from "preact";
import { useState } from "preact/hooks";
import { percent } from "../../shared/format";
import { addKeyframe, moveKeyframe, removeKeyframe } from "../commands/animate";
import { labelOf } from "../document/composition";
import { isAt, momentOf, tracksOf } from "../document/keyframes";
import type { Layout } from "../document/layout";
import { run, select } from "../state/dispatch";
import * as store from "../state/store";
import * as ui from "../state/ui";
import type { Drag, Pointer } from "../widgets/drag";
import { IconButton } from "../widgets/icons";
import type { Bar } from "./lanes";

export function KeyframeButton({ layout, time }: { layout: Layout; time: number }): JSX.Element {
  const selected = store.selected.value;
  const moment = momentOf(layout, selected, time);
  const keyframes = [...tracksOf(store.elements.value.get(selected), moment.length).values()].flat();
  const isOnOne = keyframes.some((keyframe) => isAt(keyframe, moment));
  return (
    <IconButton
      icon="keyframe"
      label={isOnOne ? "Remove keyframe" : "Add keyframe"}
      caption="Keyframe"
      isPressed={isOnOne}
      isDisabled={!selected}
      onClick={() => run((context) => (isOnOne ? removeKeyframe : addKeyframe)({ ...context, time }))}
    />
  );
}

interface KeyframesProps {
  bar: Bar;
  layout: Layout;
  drag: (event: PointerEvent, drag: Drag) => void;
  onSeek: (time: number) => void;
}

export function Keyframes({ bar: { span, element }, layout, drag, onSeek }: KeyframesProps): JSX.Element {
  const [moved, setMoved] = useState<{ from: number; to: number }>();
  const onFrame = (time: number): number => Math.round(time * layout.frame_rate) / layout.frame_rate;
  const keyframes = [...tracksOf(element, span.end - span.start).values()].flat();
  const times = new Set(keyframes.map(({ seconds }) => onFrame(span.start + seconds)));

  function open(time: number): void {
    select([span.path]);
    onSeek(time);
    ui.keyframe.value = { step: store.present.value, time };
  }

  function press(event: TargetedPointerEvent<HTMLElement>, from: number): void {
    const perPixel = layout.duration / (event.currentTarget.parentElement?.clientWidth ?? 1);
    const landing = ({ by }: Pointer): number => onFrame(from + by[0] * perPixel);
    drag(event, {
      onMove: (pointer) => setMoved(pointer && { from, to: landing(pointer) }),
      onEnd: (pointer) => run((context) => moveKeyframe(context, span.path, from, landing(pointer))),
      onClick: () => open(from),
    });
  }

  return (
    <>
      {[...times]
        .filter((time) => time <= onFrame(Math.min(span.end, layout.duration)))
        .map((time) => (
          <button
            class="keyframe"
            aria-current={span.path === store.selected.value && time === onFrame(ui.time.value)}
            aria-label={`Keyframe of ${labelOf(element)} at ${time.toFixed(2)} s`}
            style={{ left: percent((moved?.from === time ? moved.to : time) / layout.duration) }}
            onPointerDown={(event) => press(event, time)}
            onClick={({ detail }) => detail === 0 && open(time)}
          />
        ))}
    </>
  );
}
