/** Opens the right editor for what an element says. */
import type { JSONPath } from "jsonc-parser";
import type { Command } from "../commands/command";
import { type Element, asText, labelOf, steps, valueAt } from "../document/composition";
import { isExpression } from "../document/fields";
import { withFields } from "../document/json";
import { run, select } from "../state/dispatch";
import { shownAt } from "../state/shown";
import * as store from "../state/store";
import * as ui from "../state/ui";
import { CueEditor } from "./cues";
import { Transcript, transcribedBy } from "./transcript";

export function wordsField(element?: Element): JSONPath {
  return element?.speech ? ["speech", "text"] : ["text"];
}

/** Whether a text is one placeholder, without words of its own. */
export function isComputed(text: unknown): boolean {
  return /^\{\{[^{}]*\}\}$/.test(asText(text)) && store.template.value !== undefined;
}

function apply(command: Command): void {
  ui.closeDialog();
  run(command);
}

export function editWords(path: string): void {
  const composition = store.composition.value ?? {};
  const elements = [...store.elements.value];
  const element = store.elements.value.get(path);
  const clip = transcribedBy(composition, element) ?? element?.elements?.find((child) => child?.speech);
  const clipPath = elements.find(([, one]) => one === clip)?.[0] ?? "";
  if (clip?.speech) return editWords(clipPath);
  if (element?.type !== "text" && !element?.speech) return;
  select([path]);
  const written = valueAt(element, wordsField(element));
  const { binding, isCell } = shownAt(path, wordsField(element));
  if (isCell) ui.tell("This text is a cell of the row. Change it in the CSV file.");
  else if (typeof written === "string" && (binding || !isComputed(written))) ui.typing.value = path;
  else if (clip && isExpression(composition, clip.source_url))
    ui.tell("The clip is a variable, so each video has other words. To help with names, set Word boost under More.");
  else if (clip)
    ui.dialog.value = <Transcript clip={clip} captions={element} onApply={apply} onClose={ui.closeDialog} />;
  else if (element.captions_url) ui.dialog.value = <CueEditor path={path} />;
  else ui.tell("This text is put together from other fields. Change it under Properties.");
}

export function renameElement(path: string): void {
  const name = prompt("Name", labelOf(store.elements.value.get(path)))?.trim();
  if (name !== undefined)
    run(({ text }) => ({ text: withFields(text, steps(path), { name: name || undefined }), selected: path }));
}
