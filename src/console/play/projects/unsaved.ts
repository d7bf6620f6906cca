/** Unsaved work, in the browser's local storage. A tab never overwrites what another has stored. */
import type { Values } from "../document/composition";
import type { Origin } from "../state/store";

/** The version of `Unsaved`. */
const FORMAT = 1;

export interface Work {
  origin: Origin;
  text: string;
  entered: Values;
}

export interface Unsaved {
  /** Its key in the storage. */
  id: string;
  changedAt: string;
  work: Work;
}

let prefix = "";
/** This tab's item, and its content as the tab last read or wrote it. */
let own: { id: string; json?: string } = { id: "" };

export function setWorkspace(workspace: string): void {
  prefix = `unsaved:${FORMAT}:${JSON.stringify([location.pathname, workspace])}:`;
}

/** Whether an ID belongs to the workspace. */
export function isOurs(id: string): boolean {
  return id.startsWith(prefix);
}

export function isOpen(id: string): boolean {
  return id === own.id;
}

export function read(id: string): Unsaved | undefined {
  try {
    const stored = JSON.parse(localStorage.getItem(id) ?? "") as Unsaved;
    return typeof stored.work.text === "string" ? stored : undefined;
  } catch {
    return undefined;
  }
}

/** The newest first. */
export function list(): Unsaved[] {
  return Object.keys(localStorage)
    .filter(isOurs)
    .flatMap((id) => read(id) ?? [])
    .sort((one, other) => other.changedAt.localeCompare(one.changedAt));
}

export function discard(id: string): void {
  localStorage.removeItem(id);
}

/** Continues stored work, or else starts an item. */
export function adopt(unsaved?: Unsaved): void {
  own = { id: unsaved?.id ?? prefix + Math.random().toString(36).slice(2), json: JSON.stringify(unsaved?.work) };
}

/** Stores this tab's work, or removes it if there is none. Returns its ID, and false if the storage is full. */
export function keep(work?: Work): { id: string; isStored: boolean } {
  if (JSON.stringify(read(own.id)?.work) !== own.json) adopt();
  const { id } = own;
  const json = JSON.stringify(work);
  try {
    if (!work) discard(id);
    else if (json !== own.json) localStorage.setItem(id, JSON.stringify({ id, changedAt: new Date(), work }));
    own = { id, json };
    return { id, isStored: true };
  } catch {
    return { id, isStored: false };
  }
}
