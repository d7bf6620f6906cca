/** The open document and its undo history. Every pane reads it here; `dispatch.ts` changes it. */
import { computed, signal } from "@preact/signals";
import type { Project } from "../../shared/api";
import { type Values, compositionOf, elementsOf } from "../document/composition";
import { keptIn } from "../document/kept";
import { type Kept, effective } from "../document/layers";
import type { Known } from "../document/layout";
import { regionsOf } from "../document/regions";
import { shapesOf } from "../document/shapes";
import { rowValues, valuesOf, without, withoutStaleCaptions } from "../document/values";
import { withEntered } from "../projects/saving";
import { batch, copyIndex, regionIndex, time } from "./ui";

const UNDO_STEPS = 1000;

export type Opened = Pick<Project, "id" | "name" | "version">;

/** Where a document comes from. */
export interface Origin {
  /** The text that was opened or last saved, or "" if it is stored nowhere. */
  base: string;
  project?: Opened;
  /** Its name until it is a project. */
  title?: string;
  /** An example's CSV file, and the declarations that it suits. */
  sample?: { rows?: string; variables: string };
}

/** What undo restores. */
export interface Snapshot {
  text: string;
  /** The values that the user has changed. */
  entered: Values;
  /** Paths of elements. The panels show the last one. */
  selection: string[];
}

export interface Step extends Snapshot {
  id: number;
  /** The next step of the same group replaces this one, as each keystroke in a field does. */
  group?: string;
}

interface State {
  /** Counts the opened documents, so that a late response can tell whether its own is still open. */
  serial: number;
  origin: Origin;
  past: Step[];
  present: Step;
  future: Step[];
}

let lastId = 0;
const state = signal<State>({
  serial: 0,
  origin: { base: "" },
  past: [],
  present: { id: 0, text: "", entered: {}, selection: [] },
  future: [],
});

export const serial = computed(() => state.value.serial);
export const origin = computed(() => state.value.origin);
export const title = computed(
  () => origin.value.project?.name?.trim() || origin.value.project?.id || origin.value.title,
);
export const canUndo = computed(() => state.value.past.length > 0);
export const canRedo = computed(() => state.value.future.length > 0);
export const present = computed(() => state.value.present);
export const steps = computed(() => [...state.value.past, state.value.present, ...state.value.future]);
export const earlier = computed(() => state.value.past.map(({ text }) => text));
export const text = computed(() => present.value.text);
/** The composition as it is written, which requests need. */
export const written = computed(() => compositionOf(text.value));
export const template = computed(() => (written.value?.variables ? written.value : undefined));
export const typed = computed(() => present.value.entered);
export const entered = computed(() => withoutStaleCaptions(template.value, typed.value));
/** The row of a batch that the preview shows. */
export const row = computed(() => batch.value?.row);
export const values = computed(() => {
  if (!template.value) return undefined;
  const cells = row.value?.values;
  return cells ? rowValues(template.value, entered.value, cells) : valuesOf(template.value, entered.value);
});
export const shapes = computed(() => template.value && shapesOf(template.value, values.value));
/** The frame that was drawn last, of any document. It tells which variants are kept. */
export const drawn = signal<Known & { serial: number }>();
export const viewpoint = computed(() => ({ shapes: shapes.value, time: time.value, copyIndex: copyIndex.value }));
/** As JSON, so that a move of the playhead that changes no variant renews nothing. */
const keptJson = computed(() => {
  const known = drawn.value?.serial === serial.value ? drawn.value : undefined;
  return JSON.stringify(text.value.includes('"variants"') ? keptIn(written.value ?? {}, known, viewpoint.value) : {});
});
export const kept = computed(() => JSON.parse(keptJson.value) as Kept);
/** The composition with the effective fields of its elements. */
export const composition = computed(() => written.value && effective(written.value, kept.value));
export const elements = computed(() => elementsOf(composition.value));
export const selection = computed(() => present.value.selection.filter((path) => elements.value.has(path)));
export const selected = computed(() => selection.value.at(-1) ?? "");
/** The index of the chosen region, if the selected element still has it. */
export const region = computed(() => {
  const index = regionIndex.value;
  return index !== undefined && regionsOf(elements.value.get(selected.value))[index] ? index : undefined;
});
/** The variable that chooses the shape in view is no part of the design, if that has a shape to open in. */
export const viewVariables = computed(() => {
  const { variable = "", all = [] } = shapes.value ?? {};
  const declared = template.value?.variables?.[variable];
  return all.length > 1 && (declared?.example ?? declared?.default) !== undefined ? [variable] : [];
});
/** What Save would store. */
export const toSave = computed(() => withEntered(text.value, without(entered.value, viewVariables.value)));
export const isUnsaved = computed(() => toSave.value.text !== origin.value.base);

function update(fields: Partial<State>): void {
  state.value = { ...state.value, ...fields };
}

/** Replaces the document, and starts a new history. */
export function reset(origin: Origin, text: string, entered: Values): void {
  const present = { id: ++lastId, text, entered, selection: [] };
  state.value = { serial: serial.value + 1, origin, past: [], present, future: [] };
}

export function setOrigin(fields: Partial<Origin>): void {
  update({ origin: { ...origin.value, ...fields } });
}

/** Changes the present without an undo step. */
export function amend(fields: Partial<Step>): void {
  update({ present: { ...present.value, ...fields } });
}

/** The snapshot that the next step of `group` starts from. */
export function startOf(group?: string): Snapshot {
  const { past, present } = state.value;
  return (group && present.group === group && past.at(-1)) || present;
}

/** Adds an undo step, and returns its ID. */
export function push(snapshot: Snapshot, group?: string): number {
  const { past, present } = state.value;
  const closed = startOf(group) === present ? [{ ...present, group: undefined }] : [];
  update({ past: [...past, ...closed].slice(-UNDO_STEPS), present: { ...snapshot, id: ++lastId, group }, future: [] });
  return lastId;
}

export function endGroup(): void {
  if (present.value.group) amend({ group: undefined });
}

/** Gives steps other texts, by their IDs. */
export function rewrite(texts: Map<number, string>): void {
  const { past, present, future } = state.value;
  const rewritten = (step: Step): Step => ({ ...step, text: texts.get(step.id) ?? step.text });
  update({ past: past.map(rewritten), present: rewritten(present), future: future.map(rewritten) });
}

export function undo(): void {
  endGroup();
  const { past, present, future } = state.value;
  const previous = past.at(-1);
  if (previous) update({ past: past.slice(0, -1), present: previous, future: [present, ...future] });
}

export function redo(): void {
  const { past, present, future } = state.value;
  const [next, ...later] = future;
  if (next) update({ past: [...past, present], present: next, future: later });
}
