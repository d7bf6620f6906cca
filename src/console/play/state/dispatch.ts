/**
 * Runs commands on the store. A command takes effect immediately, with estimates for the layouts that the server has
 * not computed yet. It runs again once they have arrived, and if its result differs, so do the commands after it.
 */
import { batch, effect, signal } from "@preact/signals";
import { type Command, type Context, type Edit, type Inspection, spanOf } from "../commands/command";
import { onEffectiveFields } from "../commands/effective";
import { repaired } from "../commands/overlays";
import { keepingPeopleInFront } from "../commands/people";
import { type Composition, compositionOf, elementsOf, parse } from "../document/composition";
import { estimateWritten, keptIn } from "../document/kept";
import type { Known } from "../document/layout";
import { type Answer, answerOf, frame, inspect, isCurrent, layout } from "./preview";
import { lengthOf } from "./sources";
import * as store from "./store";
import * as ui from "./ui";

interface Attempt {
  edit?: Edit;
  error?: unknown;
  /** Fetches what it had to estimate. */
  requests: (() => Promise<unknown>)[];
}

/** The commands that may have to run again, by step. */
const replays = new Map<number, (text: string) => Attempt>();
/** Nothing stands for a failed request, after which the estimate stays. */
const answers = new Map<string, Answer | undefined>();
let reconciling = Promise.resolve();

export const isReconciling = signal(false);

/** Resolves when no step rests on an estimate that the server may still correct. */
export function settled(): Promise<void> {
  return reconciling;
}

/** Binds a command to the present selection, values and playhead. */
function bound(command: Command, { isWholeText }: Options): (text: string) => Attempt {
  const drawn = frame.value;
  const values = store.values.value;
  const time = ui.time.value;
  const scope = {
    selected: store.selected.value,
    selection: store.selection.value,
    time,
    earlier: store.earlier.value,
    isKeyframing: ui.keyframing.value === store.selected.value,
  };
  const viewpoint = store.viewpoint.value;
  const coverage = { shapes: viewpoint.shapes, reach: ui.reach.value };
  const keyOf = (text: string): string => JSON.stringify([time, values]) + text;
  return (text) => {
    const missing = new Set<string>();
    function inspectNow(text: string): Inspection {
      const isDrawn = drawn?.text === text && drawn.values === values && drawn.time === time;
      const answer = isDrawn ? answerOf(drawn) : answers.get(keyOf(text));
      if (!isDrawn && !answers.has(keyOf(text))) missing.add(text);
      return {
        layout: answer?.layout ?? estimateWritten(parse(text), drawn, viewpoint, lengthOf),
        isValid: !answer || answer.layout !== undefined,
        problems: answer?.problems ?? [],
      };
    }
    /** The last frame tells which variants are kept, unless the values or the elements have changed since. */
    function knownFor(composition: Composition): Known | undefined {
      const hasSameValues = JSON.stringify(drawn?.values) === JSON.stringify(values);
      if (drawn && hasSameValues && structureOf(drawn.text) === structureOf(text)) return drawn;
      inspectNow(text);
      const layout = answers.get(keyOf(text))?.layout;
      return layout ? { composition, layout } : drawn;
    }
    const context: Context = { ...scope, text, inspect: inspectNow };
    const attempt: Attempt = { requests: [] };
    try {
      const composition = text.includes('"variants"') ? compositionOf(text) : undefined;
      const kept = composition ? keptIn(composition, knownFor(composition), viewpoint) : {};
      const written = onEffectiveFields(command, kept, coverage);
      attempt.edit = (isWholeText ? command : keepingPeopleInFront(written))(context);
    } catch (error) {
      attempt.error = error;
    }
    attempt.requests = [...missing].map(
      (text) => async () => answers.set(keyOf(text), await inspect(text, values, time).catch(() => undefined)),
    );
    return attempt;
  };
}

/** Equal for texts in which a path means the same element. */
function structureOf(text: string): string {
  return JSON.stringify([...elementsOf(compositionOf(text))].map(([path, { type, use }]) => [path, type, use]));
}

/** Gives a step its exact text. The estimate stays if the later steps cannot be repeated on that. */
function correct(step: store.Step, later: store.Step[], text: string): boolean {
  const texts = new Map([[step.id, text]]);
  let previous = { estimated: step.text, exact: text };
  for (const next of later) {
    const exact = replays.get(next.id)?.(previous.exact).edit?.text;
    if (exact === undefined || structureOf(previous.estimated) !== structureOf(previous.exact)) return false;
    texts.set(next.id, exact);
    previous = { estimated: next.text, exact };
  }
  store.rewrite(texts);
  return true;
}

async function reconcile(): Promise<void> {
  // The loop also visits the steps that are added while it waits.
  for (const [id, replay] of replays) {
    for (;;) {
      const index = store.steps.value.findIndex((step) => step.id === id);
      const [before, step, ...later] = index > 0 ? store.steps.value.slice(index - 1) : [];
      if (!before || !step) break;
      const { edit, error, requests } = replay(before.text);
      if (requests.length) {
        await Promise.all(requests.map((request) => request()));
        continue;
      }
      const text = edit?.text ?? before.text;
      if (text !== step.text && correct(step, later, text)) {
        if (!edit) ui.report(error);
        else if (edit.note || !later.length) announce(edit);
      }
      break;
    }
  }
  replays.clear();
  answers.clear();
  isReconciling.value = false;
}

function announce({ note, offers = [] }: Edit): void {
  const buttons = offers.map(({ label, command, isInstead }) => ({
    label,
    accept(): void {
      if (isInstead) store.undo();
      run(command, { reveals: true });
    },
  }));
  ui.message.value = { note, offers: buttons, isOfEdit: true };
}

/** Makes one undo step of a command, or throws. */
function commit(command: Command, options: Options): Edit {
  const { group } = options;
  const replay = bound(command, options);
  const before = store.startOf(group);
  const { edit, error, requests } = replay(before.text);
  if (!edit) throw error;
  const keepsSelection = edit.selected === store.selected.value;
  const selection = edit.selection ?? (keepsSelection ? store.selection.value : [edit.selected]);
  batch(() => {
    announce(edit);
    if (!keepsSelection && edit.selected && !group) ui.side.value = "Properties";
    if (edit.text === store.text.value && !edit.enter) return store.amend({ selection });
    const id = store.push(
      { text: edit.text, entered: edit.enter?.(before.entered) ?? before.entered, selection },
      group,
    );
    if (requests.length || isReconciling.value) replays.set(id, replay);
  });
  if (replays.size && !isReconciling.value) {
    isReconciling.value = true;
    reconciling = reconcile();
  }
  if (edit.startsKeyframing) ui.keyframing.value = edit.selected;
  else if (!keepsSelection) ui.keyframing.value = undefined;
  if (edit.region !== undefined || !keepsSelection) ui.regionIndex.value = edit.region ?? undefined;
  if (edit.typing) ui.typing.value = edit.typing;
  if (edit.time !== undefined) ui.time.value = edit.time;
  return edit;
}

function seekInto(path: string): void {
  const time = ui.time.value;
  const duration = layout.value?.duration ?? 0;
  const span = spanOf(layout.value, path, time);
  if (!span || span.start >= duration || store.elements.value.get(path)?.type === "audio") return;
  if (time < span.start || time >= span.end) ui.time.value = (span.start + Math.min(span.end, duration)) / 2;
}

/** Moves the playhead into an element, and again with the exact times, unless the user has gone on by then. */
function reveal(path: string): void {
  seekInto(path);
  const { id } = store.present.value;
  const time = ui.time.value;
  effect(function () {
    const isWanted = store.present.value.id === id && store.selected.value === path && ui.time.value === time;
    if (isWanted && (!isCurrent.value || isReconciling.value)) return;
    this.dispose();
    if (isWanted) seekInto(path);
  });
}

interface Options {
  /** Skips the repairs that follow a command, as typed input needs. */
  isVerbatim?: boolean;
  /** The command gets and gives the text as it is written, which is stored as it is. */
  isWholeText?: boolean;
  /** A step of the same group directly before this one is replaced. */
  group?: string;
  /** Moves the playhead into the element that the command selects. */
  reveals?: boolean;
}

/** Runs a command, for a caller that shows its error itself. */
export function runOrThrow(command: Command, options: Options = {}): void {
  const { isVerbatim, isWholeText, reveals } = options;
  const edit = commit(isVerbatim || isWholeText ? command : repaired(command), options);
  if (reveals && edit.time === undefined) reveal(edit.selected);
}

export function run(command: Command, options?: Options): void {
  try {
    runOrThrow(command, options);
  } catch (error) {
    ui.report(error);
  }
}

export function travel(direction: "undo" | "redo"): void {
  ui.message.value = {};
  ui.regionIndex.value = undefined;
  store[direction]();
}

export function select(selection: string[]): void {
  batch(() => {
    const path = selection.at(-1);
    if (path && path !== ui.keyframing.value) ui.keyframing.value = undefined;
    if (path && !store.selection.value.includes(path) && ui.message.value.isOfEdit) ui.message.value = {};
    ui.regionIndex.value = undefined;
    store.amend({ selection, group: undefined });
    ui.side.value = selection.length ? "Properties" : "Variables";
  });
}

/** Selects an element, and moves the playhead into it. */
export function focus(path: string): void {
  select([path]);
  reveal(path);
}

/** Whether a click adds to the selection. */
export function isAdding({ shiftKey, ctrlKey, metaKey }: MouseEvent): boolean {
  return shiftKey || ctrlKey || metaKey;
}

export function toggle(path: string): void {
  const selection = store.selection.value;
  select(selection.includes(path) ? selection.filter((other) => other !== path) : [...selection, path]);
}
