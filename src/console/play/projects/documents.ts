/** Opens documents. Each has an entry in the browser's history, and a project has a URL. */
import { batch, effect, signal } from "@preact/signals";
import { asApiError } from "../../shared/api";
import { type Values, compositionOf, typeFirst, valueAt } from "../document/composition";
import { STILL_TIME } from "../document/requests";
import { without } from "../document/values";
import { expanded } from "../state/preview";
import * as store from "../state/store";
import * as ui from "../state/ui";
import example from "./example.json";
import * as unsaved from "./unsaved";
import { conflict, earlier, fetchProject, replaceText, synchronise, watchOtherTabs } from "./versions";

export const STARTER = JSON.stringify(example, null, 2);
/** By then, most entrances have ended. */
const OPENING_SECONDS = 1.5;

/** The state of an entry of the history: the ID of its unsaved work, and the document as it is without any. */
interface Entry {
  id: string;
  origin: store.Origin;
  entered: Values;
}

/** False while the browser's storage is too full for the unsaved work. */
export const isKept = signal(true);
let isSigningOut = false;

export function urlOf(project?: store.Opened): string {
  return location.pathname + (project ? `?project=${project.id}` : "");
}

function remember(): void {
  const origin = store.origin.value;
  const entered = store.typed.value;
  const work = store.isUnsaved.value ? { origin, text: store.text.value, entered } : undefined;
  if (isSigningOut) return;
  const { id, isStored } = unsaved.keep(work);
  isKept.value = isStored;
  const entry: Entry = { id, origin, entered: work ? {} : without(entered, store.viewVariables.value) };
  // Browsers limit the rate of these calls.
  if (JSON.stringify(entry) !== JSON.stringify(history.state)) history.replaceState(entry, "", urlOf(origin.project));
  document.title = `${work ? "• " : ""}${store.title.value ?? "Untitled"} – framelane playground`;
}

/** Moves the playhead to a computed `thumbnail_time` once the server has expanded it, unless the user acts first. */
function seekToThumbnail(text: string): void {
  effect(function () {
    const isUntouched = store.text.value === text && ui.time.value === OPENING_SECONDS;
    if (isUntouched && !expanded.value) return;
    this.dispose();
    const time = expanded.value?.thumbnail_time;
    if (isUntouched && typeof time === "number") ui.time.value = time;
  });
}

function show({ origin, text, entered }: unsaved.Work, stored?: unsaved.Unsaved): void {
  const { thumbnail_time, elements } = compositionOf(text) ?? {};
  const time = valueAt(compositionOf(text), STILL_TIME) ?? thumbnail_time;
  unsaved.adopt(stored);
  batch(() => {
    store.reset({ ...origin }, text, entered);
    ui.time.value = typeof time === "number" ? time : elements?.length ? OPENING_SECONDS : 0;
    ui.batch.value = undefined;
    ui.typing.value = undefined;
    ui.keyframing.value = undefined;
    ui.message.value = {};
    ui.closeDialog();
    ui.showPane("Variables");
  });
  if (typeof time === "string") seekToThumbnail(text);
}

function showSaved(origin: store.Origin, entered: Values = {}): void {
  show({ origin, text: origin.base, entered });
}

function resume(stored: unsaved.Unsaved): void {
  show(stored.work, stored);
  const { base } = stored.work.origin;
  ui.tell(
    "Your unsaved changes are back.",
    base ? [{ label: "Discard them", accept: () => replaceText(base) }] : undefined,
  );
  void synchronise();
}

/** Adds an entry to the history, so that Back returns to the open document. */
function leave(): void {
  if (!isKept.value && !confirm("The browser has no space for your unsaved changes. Discard them?"))
    throw new Error("Nothing was opened. Save your changes first.");
  history.pushState(null, "");
}

export function open(origin: store.Origin, text = origin.base): void {
  const hasWork = store.isUnsaved.value && isKept.value;
  leave();
  show({ origin, text, entered: {} });
  if (hasWork) ui.tell("Your previous design is kept, unsaved, under Projects.");
}

/** Opens another version of the project as a document of its own, so that Undo cannot mix the two. */
function openVersion(origin: store.Origin, text: string, note: string): void {
  const { id } = history.state as Entry;
  const hasWork = store.isUnsaved.value && isKept.value;
  open(origin, text);
  if (!hasWork) return ui.tell(note);
  function returnToWork(): void {
    const stored = unsaved.read(id);
    if (!stored) throw new Error("That work has been saved or discarded since.");
    openUnsaved(stored);
  }
  ui.tell(`${note} Your unsaved work is kept under Projects.`, [
    { label: "Back to mine", accept: () => ui.task(returnToWork) },
  ]);
}

/** Opens the version that was saved elsewhere, or one that has followed it since. */
export async function openNewest(): Promise<void> {
  const serial = store.serial.value;
  await synchronise();
  const newest = conflict.value;
  if (newest && store.serial.value === serial)
    openVersion(newest, newest.base, `This is version ${newest.project.version}.`);
}

export async function openEarlier(id: string, version: number): Promise<void> {
  const { base, project } = await fetchProject(id, version);
  if (store.origin.value.project?.id !== id) return;
  earlier.value = { base, project: { ...project, version } };
  const note = `This is version ${version}. Save makes it the newest.`;
  if (store.isUnsaved.value) openVersion(store.origin.value, base, note);
  else replaceText(base, `${note} Undo brings back what you had.`);
}

/** Replaces a document that was only remembered, and is still untouched, with its newest version. */
async function showNewest(): Promise<void> {
  const { id } = store.present.value;
  await synchronise();
  const newest = conflict.value;
  if (!newest || store.present.value.id !== id || store.isUnsaved.value) return;
  showSaved(newest);
  ui.tell(`This is version ${newest.project.version}, which was saved meanwhile.`);
}

export function openUnsaved(stored: unsaved.Unsaved): void {
  leave();
  resume(stored);
}

export async function openProject(id: string): Promise<void> {
  if (id === store.origin.value.project?.id) return ui.closeDialog();
  const stored = unsaved.list().find(({ work }) => work.origin.project?.id === id);
  if (stored) openUnsaved(stored);
  else open(await fetchProject(id));
}

/** The composition of the console's "Open in playground". */
function handedOver(): unsaved.Work | undefined {
  const linked = location.hash.slice(1);
  if (!linked) return undefined;
  const text = JSON.stringify(JSON.parse(decodeURIComponent(linked), typeFirst), null, 2);
  return { origin: { base: "" }, text, entered: {} };
}

/** Shows the document of the history's current entry. Only a project's URL in a new tab needs the server. */
async function restore(): Promise<void> {
  const state = history.state as Entry | null;
  const entry = state && unsaved.isOurs(state.id) ? state : undefined;
  const id = new URLSearchParams(location.search).get("project");
  const stored = entry
    ? unsaved.read(entry.id)
    : unsaved.list().find(({ work }) => !id || work.origin.project?.id === id);
  try {
    const work = handedOver();
    if (work) show(work);
    else if (stored) resume(stored);
    else if (entry?.origin.base) {
      showSaved(entry.origin, entry.entered);
      void showNewest();
    } else showSaved(id ? await fetchProject(id) : { base: STARTER });
  } catch (error) {
    if (id && asApiError(error).status !== 404) throw error;
    showSaved({ base: STARTER });
    ui.report(error);
  }
}

export function loadDocument(workspace: string): Promise<void> {
  unsaved.setWorkspace(workspace);
  return restore();
}

/** Keeps the storage, the URL and the document in step. Returns how to stop. */
export function watchDocument(): () => void {
  const listeners = new AbortController();
  const { signal } = listeners;
  signal.addEventListener("abort", effect(remember));
  addEventListener("storage", remember, { signal });
  addEventListener("popstate", () => ui.task(restore), { signal });
  addEventListener("beforeunload", (event) => (!isKept.value || ui.uploading.value) && event.preventDefault(), {
    signal,
  });
  watchOtherTabs(signal);
  return () => listeners.abort();
}

/** Removes the workspace's unsaved work from the browser, unless the user declines. */
export function forgetWorkspace(): boolean {
  const stored = unsaved.list();
  if (stored.length && !confirm("Signing out removes this workspace's unsaved work from the browser.")) return false;
  isSigningOut = true;
  for (const { id } of stored) unsaved.discard(id);
  history.replaceState(null, "");
  return true;
}
