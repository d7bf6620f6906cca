/** Saves, renames and deletes the open project, and notices when someone else has. */
import { batch, computed, signal } from "@preact/signals";
import { type EditResult, type Project, type ProjectList, asApiError, request, send } from "../../shared/api";
import { compositionOf, parse } from "../document/composition";
import { listOf, wordsOf } from "../document/labels";
import { run, settled } from "../state/dispatch";
import * as store from "../state/store";
import * as ui from "../state/ui";
import { breakage, checkChanges } from "./breakage";
import { type Change, changedDefaults, shownOnly, withDefault } from "./saving";

export interface Version {
  base: string;
  project: store.Opened;
}

const otherTabs = new BroadcastChannel(`projects:${location.pathname}`);
const newest = signal<Version>();
let queue: Promise<unknown> = Promise.resolve();
/** The texts that the open document has sent without getting a response. The server may have stored them. */
let unconfirmed = { serial: 0, texts: [] as string[] };

/** A version that was saved elsewhere, and that the document does not have. */
export const conflict = computed(() => {
  const { id, version = 0 } = store.origin.value.project ?? {};
  return newest.value && newest.value.project.id === id && newest.value.project.version > version
    ? newest.value
    : undefined;
});

/** The earlier version that was opened last. */
export const earlier = signal<Version>();

/** It names an earlier version for as long as the document is that one. */
export function versionLabel({ id, version }: store.Opened): string {
  const { base, project } = earlier.value ?? {};
  const isShown = project?.id === id && base === store.text.value && store.isUnsaved.value;
  return isShown ? `Version ${project.version} of ${version}` : `Version ${version}`;
}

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
  run(() => ({ text, selected: "", enter: () => ({}), note }), { isWholeText: true });
}

function unconfirmedTexts(): string[] {
  return unconfirmed.serial === store.serial.value ? unconfirmed.texts : [];
}

/** The one of `texts` that a version holds. */
function textOf({ base }: Version, texts: string[]): string | undefined {
  return texts.find((text) => JSON.stringify(compositionOf(text), null, 2) === base);
}

/** Runs a request that stores `text`, and notes if its outcome is unknown. */
async function sending<T>(text: string, response: Promise<T>): Promise<T> {
  const serial = store.serial.value;
  const texts = unconfirmedTexts();
  try {
    const result = await response;
    unconfirmed = { serial, texts: [] };
    return result;
  } catch (error) {
    const { status } = asApiError(error);
    if (status === 0 || status >= 500) unconfirmed = { serial, texts: [...texts, text] };
    throw error;
  }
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
  // It was only renamed, or has what this tab would save or has sent.
  const same = textOf(stored, [store.toSave.value.text, base, ...unconfirmedTexts()]);
  if (same) return store.setOrigin({ base: same, project: stored.project });
  newest.value = stored;
  if (project.name !== stored.project.name) store.setOrigin({ project: { ...project, name: stored.project.name } });
}

/** Looks for a newer version. A failure is ignored, because saving checks again. */
export function synchronise(): Promise<void> {
  return inTurn(compare).catch(() => undefined);
}

export function watchOtherTabs(signal: AbortSignal): void {
  const check = (): void => void synchronise();
  otherTabs.addEventListener("message", ({ data }) => data === store.origin.value.project?.id && check(), { signal });
  addEventListener("focus", check, { signal });
}

/** Fails with 409 unless `project` is the newest version. */
async function storeAfter(project: store.Opened, text: string): Promise<store.Opened> {
  const edit = { if_version: project.version, ops: [{ op: "replace_request", render_request: parse(text) }] };
  const { version } = await sending(text, request<EditResult>("POST", `v1/projects/${project.id}/ops`, edit));
  return { ...project, version };
}

async function storeVersion(text: string, isOpen: () => boolean, replaced?: Version): Promise<store.Opened> {
  const { project } = store.origin.value;
  if (!project || !isOpen())
    throw new Error("Nothing was saved, because the project is gone or closed. Save it again.");
  try {
    return await storeAfter(replaced?.project ?? project, text);
  } catch (error) {
    if (![404, 409].includes(asApiError(error).status)) throw error;
    await compare(isOpen);
    if (conflict.value) throw new Error("Nothing was saved, because there is a newer version.", { cause: error });
    const { project: current, base } = store.origin.value;
    if (current === project) throw error;
    return current && base === text && isOpen() ? current : storeVersion(text, isOpen);
  }
}

/** The project that an earlier attempt has created, although its response was lost. */
async function createdBefore(name: string): Promise<Version | undefined> {
  if (!unconfirmedTexts().length) return undefined;
  const { data } = await request<ProjectList>("GET", "v1/projects?limit=50");
  const openId = store.origin.value.project?.id;
  const namesake = data.find((project) => project.name === name && project.id !== openId);
  const stored = namesake && (await fetchProject(namesake.id));
  return stored && textOf(stored, unconfirmedTexts()) ? stored : undefined;
}

async function create(name: string, text: string): Promise<store.Opened> {
  const created = await createdBefore(name);
  if (created) return textOf(created, [text]) ? created.project : storeAfter(created.project, text);
  const body = { name, render_request: parse(text) };
  const { id, version } = await sending(text, request<Project>("POST", "v1/projects", body));
  return { id, name, version };
}

function announceSaved(version: number, defaults: string[], changes: Change[]): void {
  const saved = [`Saved version ${version}.`, ...defaults.map((name) => `${wordsOf(name)} has a new default.`)].join(
    " ",
  );
  const shown = shownOnly(store.composition.value ?? {}, store.entered.value).filter(({ name }) =>
    changes.some((change) => change.name === name),
  );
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
    `${saved} What you entered for ${names} is only an example: API calls and later batches use the default.`,
    offers,
  );
}

/** Stores the next version, or with a name a new project. `replaced` is someone else's version that it may follow. */
export function save(name?: string, replaced?: Version): Promise<void> {
  return inTurn(async (isOpen) => {
    if (!name && !replaced && !store.isUnsaved.value && !unconfirmedTexts().length) return;
    const { text, changes } = store.toSave.value;
    const saved = name ? undefined : compositionOf((replaced ?? store.origin.value).base);
    const [risks] = await Promise.all([
      saved && breakage(saved, parse(text), store.entered.value),
      checkChanges(text, changes),
    ]);
    if (
      risks?.length &&
      !confirm(`This version may break the project's calls.\n\n${risks.join("\n")}\n\nSave it anyway?`)
    )
      return ui.tell("Nothing was saved. The menu can save a copy instead.");
    const project = await (name ? create(name, text) : storeVersion(text, isOpen, replaced));
    otherTabs.postMessage(project.id);
    if (!isOpen()) return;
    batch(() => {
      if (store.toSave.value.text === text) store.amend({ text, group: undefined });
      store.setOrigin({ base: text, project });
      announceSaved(project.version, saved ? changedDefaults(saved, parse(text)) : [], changes);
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
