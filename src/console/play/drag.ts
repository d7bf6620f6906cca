/** Pointer drags. */

/** Smaller movements, in CSS pixels, are clicks. */
const THRESHOLD = 3;

/** Follows the pointer that `down` pressed. `onMove` gets the distance so far, and whether the drag has ended. */
export function drag(
  down: PointerEvent,
  onMove: (x: number, y: number, isDone: boolean, event: PointerEvent) => void,
): void {
  if (down.button !== 0) return;
  const end = new AbortController();
  let hasMoved = false;
  function follow(event: PointerEvent): void {
    const [x, y] = [event.clientX - down.clientX, event.clientY - down.clientY];
    hasMoved ||= Math.hypot(x, y) > THRESHOLD;
    if (event.type !== "pointermove") end.abort();
    if (event.type === "pointercancel") onMove(0, 0, true, event);
    else if (hasMoved) onMove(x, y, event.type === "pointerup", event);
  }
  for (const type of ["pointermove", "pointerup", "pointercancel"] as const)
    addEventListener(type, follow, { signal: end.signal });
}
