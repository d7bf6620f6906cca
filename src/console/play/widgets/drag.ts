/** Pointer drags. */
import { DragGesture } from "@use-gesture/vanilla";
import type { RefObject } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import type { Vector } from "../document/geometry";
import * as store from "../state/store";

/** Smaller movements, in CSS pixels, are clicks. */
const THRESHOLD = 4;

/** In CSS pixels. */
export interface Pointer {
  at: Vector;
  by: Vector;
  altKey: boolean;
}

export interface Drag {
  /** It gets nothing once the drag has ended or is cancelled. */
  onMove?: (pointer?: Pointer) => void;
  onEnd?: (pointer: Pointer) => void;
  onClick?: () => void;
}

/** Returns the function with which a `pointerdown` handler within `surface` says what its drag does. */
export function useDrag(surface: RefObject<Element | null>): (down: PointerEvent, drag: Drag) => void {
  const current = useRef<Drag & { step: number }>(undefined);
  useLayoutEffect(() => {
    if (!surface.current) return undefined;
    const gesture = new DragGesture(
      surface.current,
      ({ xy, initial, intentional, altKey, type }) => {
        const drag = current.current;
        const pointer: Pointer = { at: xy, by: [xy[0] - initial[0], xy[1] - initial[1]], altKey };
        // An edit during the drag may have given its path to another element.
        const isCancelled = type === "pointercancel" || drag?.step !== store.present.value.id;
        if (!isCancelled && type !== "pointerup") return void (intentional && drag.onMove?.(pointer));
        current.current = undefined;
        drag?.onMove?.();
        if (isCancelled) return;
        if (intentional) drag.onEnd?.(pointer);
        else drag.onClick?.();
      },
      { threshold: THRESHOLD, triggerAllEvents: true, delay: false, pointer: { capture: false, keys: false } },
    );
    return () => gesture.destroy();
  }, []);
  return (down, drag) => {
    current.current = down.button === 0 ? { ...drag, step: store.present.value.id } : undefined;
  };
}
