/** The state of the page that is not part of the document, and that undo leaves alone. */
import { signal } from "@preact/signals";
import type { JSX } from "preact";
import { type ApiError, asApiError } from "../../shared/api";
import type { Proof } from "../batches/ranking";
import type { BatchInput } from "../batches/rows";
import type { Reach } from "../document/targets";
import type { Tab } from "../widgets/panes";

export interface Message {
  note?: string;
  offers?: { label: string; accept: () => void }[];
  error?: ApiError;
  /** It goes when another element is selected. */
  isOfEdit?: boolean;
}

/** The playhead, in seconds. */
export const time = signal(0);
/** Which of the visible copies of a repeated element was clicked. */
export const copyIndex = signal(0);
/** The shapes that edits cover. */
export const reach = signal<Reach>("automatic");
/** The path of the text or speech that is being edited in the preview. */
export const typing = signal<string>();
/** The keyframe that was clicked last. It is chosen until the selection, the document or the playhead changes. */
export const keyframe = signal<{ step: object; time: number }>();
/** The path of the element whose keyframes the user is setting, until another is selected. */
export const keyframing = signal<string>();
/** Which region of the selected element's `redact` was clicked or added. */
export const regionIndex = signal<number>();
export const dialog = signal<JSX.Element>();
/** The outcome of the last action. */
export const message = signal<Message>({});
/** The dropped CSV file, and the row of it that the preview shows. */
export const batch = signal<{ input: BatchInput; row?: Proof }>();
export const uploading = signal<{ name: string; fraction: number }>();
/** The number of running tasks. */
export const tasks = signal(0);
/** The pane that a narrow screen shows, and the one that a wide screen has on the right. */
export const tab = signal<Tab>("Variables");
export const side = signal<Tab>("Variables");
export const showsJson = signal(localStorage.getItem("json") === "shown");

export function closeDialog(): void {
  dialog.value = undefined;
}

export function showPane(pane: Tab): void {
  tab.value = pane;
  if (pane === "Variables" || pane === "Properties") side.value = pane;
}

export function tell(note: string, offers?: Message["offers"]): void {
  message.value = { note, offers };
}

export function report(error: unknown): void {
  message.value = { error: asApiError(error) };
}

export function onProgress(name: string, fraction: number): void {
  uploading.value = { name, fraction };
}

/** Runs work that needs the server, while the page stays usable. */
export function task(work: () => unknown): void {
  async function run(): Promise<void> {
    await work();
  }
  message.value = {};
  tasks.value++;
  void run()
    .catch(report)
    .finally(() => {
      if (!--tasks.value) uploading.value = undefined;
    });
}
