/** What a command of the editor gets, and the repairs that several of them share. */
import type { ElementSpan, FrameLayout, Problem } from "../shared/api";
import { chainOf, clipsOf, isSingle, named } from "./clips";
import { elementsOf, parentOf, parse, steps } from "./composition";
import type { Edit } from "./edits";
import { nodeAt, withValue, without } from "./json";

export interface Inspection {
  /** Absent if the composition is invalid, or the request has failed. */
  layout?: FrameLayout;
  problems: Problem[];
}

export interface Context {
  text: string;
  selected: string;
  /** The playhead, in seconds. */
  time: number;
  /** Asks the server, unless the preview shows that text. */
  inspect: (text: string) => Promise<Inspection>;
}

/** Throws to tell the user why it does not apply. */
export type Command = (context: Context) => Edit | Promise<Edit>;

export async function layoutOf({ text, inspect }: Context): Promise<FrameLayout> {
  const { layout, problems } = await inspect(text);
  if (!layout) throw new Error(`This edit needs a preview, which has failed: ${problems[0]?.message}`);
  return layout;
}

/** Of a repeated element, the copy at `time`, or else the first. */
export function spanOf(layout: FrameLayout | undefined, path: string, time = 0): ElementSpan | undefined {
  const spans = layout?.elements.filter((span) => span.path === path) ?? [];
  return spans.find(({ start, end }) => start <= time && time < end) ?? spans[0];
}

/** To milliseconds, which the server maps to frames. */
export function rounded(seconds: number): number {
  return Number(seconds.toFixed(3));
}

/** Moves the clips that have a fixed time after the end of `clip`, as those of its chain move by themselves. */
export function rippled(original: string, layout: FrameLayout, clip: ElementSpan, by: number): string {
  const origin = spanOf(layout, parentOf(clip.path), clip.start)?.start ?? 0;
  let text = original;
  for (const [path, { time }] of clipsOf(parse(original), parentOf(clip.path))) {
    if (path !== clip.path && typeof time === "number" && origin + time > clip.end - 0.5 / layout.frame_rate)
      text = withValue(text, [...steps(path), "time"], Math.max(0, rounded(time + by)));
  }
  return text;
}

/** For combinations that only the server knows: throws its error if the edit makes the composition invalid. */
export async function validated({ text, inspect }: Context, edit: Edit): Promise<Edit> {
  const { layout, problems } = await inspect(edit.text);
  if (!layout && (await inspect(text)).layout) throw new Error(`Not applied: ${problems[0]?.message}.`);
  return edit;
}

/** Extends a `duration` that would cut off the selected element, or the clips that follow it. */
export async function withRoom({ inspect }: Context, edit: Edit): Promise<Edit> {
  const composition = parse(edit.text);
  if (!composition.duration) return edit;
  const [outermost = ""] = edit.selected.split(".");
  const last = chainOf(composition, outermost).at(-1) ?? outermost;
  const { layout } = await inspect(edit.text);
  const end = layout?.elements.findLast(({ path }) => path === last)?.end ?? 0;
  if (!layout || end < layout.duration + 1 / layout.frame_rate) return edit;
  const { text, id } = named(edit.text, last);
  const duration = isSingle(elementsOf(composition).get(last)) ? { until: id } : rounded(end);
  if (typeof duration === "number" && typeof composition.duration === "string")
    return { ...edit, note: "The template's duration cuts it off. Change that in the canvas's properties." };
  return { ...edit, text: withValue(text, ["duration"], duration), note: `The video now lasts ${end.toFixed(1)} s.` };
}

/** Removes the transitions whose elements no longer touch. */
export async function withoutBrokenTransitions(context: Context, edit: Edit): Promise<Edit> {
  if (!edit.text.includes('"from_id"')) return edit;
  const { problems } = await context.inspect(edit.text);
  const broken = problems
    .filter(({ code }) => code === "conflict" || code === "transition_ignored")
    .flatMap(({ path }) => /^.*transitions\[\d+\]/.exec(path ?? "") ?? [])
    .find((path) => nodeAt(edit.text, [...steps(path), "from_id"]));
  if (!broken) return edit;
  const note = "Removed a transition, because its elements no longer touch.";
  return withoutBrokenTransitions(context, { ...edit, text: without(edit.text, steps(broken)), note });
}
