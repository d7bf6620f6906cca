/** The keyframes that the playground edits in place: those of plain numbers, lengths and aims. */
import { type Element, type Values, isObject } from "./composition";
import { DIRECTIVES, amountOf } from "./fields";
import { type Layout, copyAt } from "./layout";
import { quantity } from "./lengths";

export interface Keyframe extends Values {
  /** From the element's start. */
  seconds: number;
}

/** The playhead within an element, in seconds. */
export interface Moment {
  elapsed: number;
  length: number;
  frame: number;
}

export function momentOf(layout: Layout | undefined, path: string, time = layout?.time ?? 0): Moment {
  const { start = 0, end = 0 } = copyAt(layout?.elements ?? [], path, time, 0) ?? {};
  const frame = 1 / (layout?.frame_rate ?? 30);
  const elapsed = Math.max(0, Math.min(Math.round(time / frame) * frame, end) - start);
  return { elapsed, length: end - start, frame };
}

export function isAt({ seconds }: Keyframe, { elapsed, frame }: Moment): boolean {
  return Math.abs(seconds - elapsed) <= frame / 2;
}

function isAim(value: unknown): boolean {
  return isObject(value) && "of" in value;
}

function isPlain(item: unknown): item is Values {
  if (!isObject(item) || DIRECTIVES.some((name) => name in item) || !quantity(item.time)) return false;
  return isAim(item.value) || !!quantity(item.value);
}

/** By field. */
export function tracksOf(element: Values | undefined, length: number): Map<string, Keyframe[]> {
  const tracks = new Map<string, Keyframe[]>();
  for (const [name, items] of Object.entries(isObject(element?.keyframes) ? element.keyframes : {})) {
    if (!Array.isArray(items) || !items.length || !items.every(isPlain)) continue;
    tracks.set(
      name,
      items.map((item) => {
        const { amount = 0, unit } = quantity(item.time) ?? {};
        return { ...item, seconds: unit === "%" ? (amount * length) / 100 : amount };
      }),
    );
  }
  return tracks;
}

/** Between keyframes with an easing or with different units, it is only an approximation. Next to an aim, it is that aim. */
export function sample(track: Keyframe[], moment: Moment): { value: unknown; isExact: boolean } {
  const previous = track.findLast((keyframe) => keyframe.seconds < moment.elapsed || isAt(keyframe, moment));
  const next = track.find(({ seconds }) => seconds > moment.elapsed);
  if (!previous || !next || isAt(previous, moment) || previous.value === next.value || next.easing === "hold")
    return { value: (previous ?? next)?.value, isExact: true };
  const aim = [next, previous].find(({ value }) => isAim(value));
  if (aim) return { value: aim.value, isExact: false };
  const from = amountOf(previous.value);
  const to = amountOf(next.value);
  if (!from || from.unit !== to?.unit) return { value: previous.value, isExact: false };
  const progress = (moment.elapsed - previous.seconds) / (next.seconds - previous.seconds);
  const amount = Number((from.amount + progress * (to.amount - from.amount)).toFixed(2));
  return { value: from.unit ? `${amount}${from.unit}` : amount, isExact: (next.easing ?? "linear") === "linear" };
}

/** The values of the animated fields. */
export function poseOf(element: Values | undefined, moment: Moment): Values {
  return Object.fromEntries(
    [...tracksOf(element, moment.length)].map(([name, track]) => [name, sample(track, moment).value]),
  );
}

/** The element as if its animated fields were plain ones. */
export function posed(element: Element, layout: Layout, path: string): Element {
  if (!element.keyframes) return element;
  const pose = poseOf(element, momentOf(layout, path));
  const others = Object.entries(element.keyframes).filter(([name]) => !(name in pose));
  return { ...element, ...pose, keyframes: Object.fromEntries(others) };
}
