/** What a command of the editor gets, and the repairs that several of them share. */
import type { ElementSpan, FrameLayout, Problem } from "../../shared/api";
import { chainOf, clipsOf, isSingle, named } from "../document/clips";
import { type Values, elementsOf, isWithin, parentOf, parse, steps } from "../document/composition";
import { nodeAt, withValue, without } from "../document/json";
import type { Layout } from "../document/layout";
import { successorsOf } from "../document/matching";
import type { Reach } from "../document/targets";

export interface Inspection {
  /** An estimate until the server has responded, and if it has rejected the composition. */
  layout: Layout;
  /** False only once the server has said so. */
  isValid: boolean;
  problems: Problem[];
}

export interface Context {
  /** Its elements have their effective fields: see `effective.ts`. */
  text: string;
  selection: string[];
  /** The last of `selection`, or "". */
  selected: string;
  /** The playhead, in seconds. */
  time: number;
  /** The texts that undo would restore, the newest last. */
  earlier?: string[];
  /** Whether the user has set or moved a keyframe since selecting the element. */
  isKeyframing?: boolean;
  /** The layout of a text at the playhead. */
  inspect: (text: string) => Inspection;
}

export interface Edit {
  text: string;
  /** The path of the element to select in `text`, or "". */
  selected: string;
  /** Replaces `selected` with any number of elements. */
  selection?: string[];
  /** Only for an edit that leaves every element at its path. It may then be for one shape, or for all. */
  kind?: "gesture" | "field";
  /** Replaces the reach that the user has chosen. */
  reach?: Reach;
  /** Changes the entered values. */
  enter?: (entered: Values) => Values;
  /** Tells the user what else has changed. */
  note?: string;
  /** Buttons beside the note. A command follows this edit, or with `isInstead` replaces it. */
  offers?: { label: string; command: Command; isInstead?: boolean }[];
  /** Later changes of the selected element then set keyframes too. */
  startsKeyframing?: boolean;
  /** A time at which the change shows. */
  time?: number;
  /** The path of a text that the user is about to type. */
  typing?: string;
  /** The index of the region to choose in the selected element's `redact`, or null for none. */
  region?: number | null;
}

/** It may run several times, so it has no side effects. It throws to tell the user why it does not apply. */
export type Command = (context: Context) => Edit;

export function changeValues(enter: Edit["enter"]): Command {
  return ({ text, selected }) => ({ text, selected, enter });
}

export function layoutOf({ text, inspect }: Context): Layout {
  return inspect(text).layout;
}

/** The paths that are not within another of them. */
export function outermost(paths: string[]): string[] {
  return paths.filter((path) => !paths.some((other) => other !== path && isWithin(path, other)));
}

/** Applies a command to each selected element. */
export function forEach(command: Command): Command {
  return (context) => {
    let remaining = outermost(context.selection);
    let edit: Edit = { text: context.text, selected: "" };
    const notes = [];
    for (let selected = remaining.pop(); selected; selected = remaining.pop()) {
      const next = command({ ...context, text: edit.text, selected });
      const successors = successorsOf(parse(edit.text), parse(next.text));
      const followed = (paths: string[] = []): string[] => paths.flatMap((path) => successors.get(path) ?? []);
      remaining = followed(remaining);
      notes.push(next.note);
      edit = { ...next, selection: [...new Set([...followed(edit.selection), next.selected])] };
    }
    // An offer would apply to the last element alone.
    const offers = notes.length > 1 ? undefined : edit.offers;
    return { ...edit, offers, note: [...new Set(notes)].filter(Boolean).join(" ") || undefined };
  };
}

/** Applies a command that keeps the paths to every selected element, or to those of `types`. The selection stays. */
export function forAll(command: Command, types?: string[]): Command {
  return (context) => {
    const { selected, selection } = context;
    const elements = elementsOf(parse(context.text));
    const paths = selection.filter((path) => !types || types.includes(elements.get(path)?.type ?? ""));
    if (selection.length < 2 || !paths.length) return command(context);
    let edit: Edit = { text: context.text, selected };
    for (const path of paths) edit = command({ ...context, text: edit.text, selected: path });
    return { ...edit, selected, selection };
  };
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
export function validated({ text, inspect }: Context, edit: Edit): Edit {
  const { isValid, problems } = inspect(edit.text);
  if (!isValid && inspect(text).isValid) throw new Error(`Not applied: ${problems[0]?.message}.`);
  return edit;
}

/** Extends a `duration` that would cut off the selected element, or the clips that follow it. */
export function withRoom({ inspect }: Context, edit: Edit): Edit {
  const composition = parse(edit.text);
  if (!composition.duration) return edit;
  const [root = ""] = edit.selected.split(".");
  const last = chainOf(composition, root).at(-1) ?? root;
  const { layout } = inspect(edit.text);
  const end = layout.elements.findLast(({ path }) => path === last)?.end ?? 0;
  if (end < layout.duration + 1 / layout.frame_rate) return edit;
  const { text, id } = named(edit.text, last);
  const duration = isSingle(elementsOf(composition).get(last)) ? { until: id } : rounded(end);
  if (typeof duration === "number" && typeof composition.duration === "string")
    return { ...edit, note: "The template's duration cuts it off. Change that in the canvas's properties." };
  return { ...edit, text: withValue(text, ["duration"], duration), note: `The video now lasts ${end.toFixed(1)} s.` };
}

/** Removes the transitions whose elements no longer touch. */
export function withoutBrokenTransitions(context: Context, edit: Edit): Edit {
  if (!edit.text.includes('"from_id"')) return edit;
  const { problems } = context.inspect(edit.text);
  const broken = problems
    .filter(({ code }) => code === "conflict" || code === "transition_ignored")
    .flatMap(({ path }) => /^.*transitions\[\d+\]/.exec(path ?? "") ?? [])
    .find((path) => nodeAt(edit.text, [...steps(path), "from_id"]));
  if (!broken) return edit;
  const note = "Removed a transition, because its elements no longer touch.";
  return withoutBrokenTransitions(context, { ...edit, text: without(edit.text, steps(broken)), note });
}
