/** Saves, renames and deletes the open project, and notices when someone else has. */
import { batch, computed, signal } from "@preact/signals";
import { type EditResult, type Project, asApiError, request, send } from "../../shared/api";
import { compositionOf, parse } from "../document/composition";
import { listOf, wordsOf } from "../document/labels";
import { run, settled } from "../state/dispatch";
import * as store from "../state/store";
import * as ui from "../state/ui";
import { breakage, checkChanges } from "./breakage";
import { changedDefaults, shownOnly, withDefault } from "./saving";

export interface Version {
  base: string;
  project: store.Opened;
}

const otherTabs = new BroadcastChannel(`projects:${location.pathname}`);
const newest = signal<Version>();
let queue: Promise<unknown> = Promise.resolve();

/** A version that was saved elsewhere, and that the document does not have. */
export const conflict = computed(() => {
  const { id, version = 0 } = store.origin.value.project ?? {};
  return newest.value && newest.value.project.id === id && newest.value.project.version > version
    ? newest.value
    : undefined;
});

export async function fetchProject(id: string, number?: number): Promise<Version> {
  const path = `v1/projects/${encodeURIComponent(id)}?view=full${number ? `&version=${number}` : ""}`;
  const { name, version, render_request } = await request<Project>("GET", path);
  return { base: JSON.stringify(render_request, null, 2), project: { id, name, version } };
}

/** Runs requests about the project in order, so that each knows the version that the previous one has stored. */
function inTurn(work: (isOpen: () => boolean) => Promise<void>): Promise<void> {
  const serial = store.serial.value;
  const isOpen = (): boolean => store.serial.value === serial;
  const done = queue.then(settled).then(() => {
    if (!isOpen())
      throw new Error("Nothing was stored, because you opened another design. Projects has your unsaved work.");
    return work(isOpen);
  });
  queue = done.catch(() => undefined);
  return done;
}

/** Replaces the composition and the entered values, as an undo step. */
export function replaceText(text: string, note?: string): void {
  run(() => ({ text, selected: "", enter: () => ({}), note }), { isVerbatim: true });
}

export function takeVersion(version: Version): void {
  batch(() => {
    replaceText(version.base, `This is version ${version.project.version}. Undo brings back what you had.`);
    store.setOrigin(version);
  });
}

function detach(note: string): void {
  store.setOrigin({ base: "", project: undefined, title: store.title.value });
  ui.tell(note);
}

async function compare(isOpen: () => boolean): Promise<void> {
  const { project, base } = store.origin.value;
  if (!project) return;
  const stored = await fetchProject(project.id).catch((error: unknown) => {
    if (asApiError(error).code !== "not_found") throw error;
  });
  if (!isOpen()) return;
  if (!stored) return detach("This project was deleted elsewhere. Save creates a new one.");
  if (stored.project.version <= project.version) return;
  // It was only renamed, or has what this tab would save.
  const same = [store.toSave.value.text, base].find(
    (text) => JSON.stringify(compositionOf(text), null, 2) === stored.base,
  );
  if (same) return store.setOrigin({ base: same, project: stored.project });
  newest.value = stored;
  if (project.name !== stored.project.name) store.setOrigin({ project: { ...project, name: stored.project.name } });
}

/** Looks for a newer version. A failure is ignored, because saving checks again. */
export function synchronise({ takesNewer = false } = {}): Promise<void> {
  return inTurn(async (isOpen) => {
    await compare(isOpen);
    if (takesNewer && conflict.value && !store.isUnsaved.value) takeVersion(conflict.value);
  }).catch(() => undefined);
}

export function watchOtherTabs(signal: AbortSignal): void {
  const check = (): void => void synchronise();
  otherTabs.addEventListener("message", ({ data }) => data === store.origin.value.project?.id && check(), { signal });
  addEventListener("focus", check, { signal });
}

async function storeVersion(text: string, isOpen: () => boolean): Promise<store.Opened> {
  const { project } = store.origin.value;
  if (!project || !isOpen())
    throw new Error("Nothing was saved, because the project is gone or closed. Save it again.");
  try {
    const edit = { if_version: project.version, ops: [{ op: "replace_request", render_request: parse(text) }] };
    return { ...project, version: (await request<EditResult>("POST", `v1/projects/${project.id}/ops`, edit)).version };
  } catch (error) {
    if (![404, 409].includes(asApiError(error).status)) throw error;
    await compare(isOpen);
    if (conflict.value) throw new Error("Nothing was saved, because there is a newer version.", { cause: error });
    if (store.origin.value.project === project) throw error;
    return storeVersion(text, isOpen);
  }
}

async function create(name: string, text: string): Promise<store.Opened> {
  const { id, version } = await request<Project>("POST", "v1/projects", { name, render_request: parse(text) });
  return { id, name, version };
}

function announceSaved(version: number, defaults: string[]): void {
  const saved = [`Saved version ${version}.`, ...defaults.map((name) => `${wordsOf(name)} has a new default.`)].join(
    " ",
  );
  const shown = shownOnly(store.composition.value ?? {}, store.entered.value);
  if (!shown.length) return ui.tell(saved);
  const names = listOf(shown.map(({ name }) => wordsOf(name)));
  const offers = shown.map((change) => ({
    label: shown.length > 1 ? `Make default: ${wordsOf(change.name)}` : "Make default",
    accept(): void {
      run(({ text, selected }) => ({ text: withDefault(text, change), selected }));
      ui.task(save);
    },
  }));
  ui.tell(
    `${saved} A call or a later batch does not get the shown ${names} unless it sends ${shown.length > 1 ? "them" : "it"}.`,
    offers,
  );
}

/** Stores the next version, or with a name a new project. */
export function save(name?: string): Promise<void> {
  return inTurn(async (isOpen) => {
    if (!name && !store.isUnsaved.value) return;
    const { text, changes } = store.toSave.value;
    const saved = name ? undefined : compositionOf(store.origin.value.base);
    const [risks] = await Promise.all([
      saved && breakage(saved, parse(text), store.entered.value),
      checkChanges(text, changes),
    ]);
    if (
      risks?.length &&
      !confirm(`This version may break the project's calls.\n\n${risks.join("\n")}\n\nSave it anyway?`)
    )
      return ui.tell("Nothing was saved. The menu can save a copy instead.");
    const project = await (name ? create(name, text) : storeVersion(text, isOpen));
    otherTabs.postMessage(project.id);
    if (!isOpen()) return;
    batch(() => {
      if (store.toSave.value.text === text) store.amend({ text, group: undefined });
      store.setOrigin({ base: text, project });
      announceSaved(project.version, saved ? changedDefaults(saved, parse(text)) : []);
    });
  });
}

export function rename(id: string, name: string): Promise<void> {
  return inTurn(async (isOpen) => {
    await request("PATCH", `v1/projects/${id}`, { name });
    otherTabs.postMessage(id);
    await compare(isOpen);
  });
}

export function remove(id: string): Promise<void> {
  return inTurn(async () => {
    await send("DELETE", `v1/projects/${id}`);
    otherTabs.postMessage(id);
    if (store.origin.value.project?.id === id) detach("The project is deleted. Its design stays open, unsaved.");
  });
}
