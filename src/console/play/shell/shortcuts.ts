/** The keys that act on the document and its selection. Those of playback are the monitor's. */
import { editWords, renameElement } from "../canvas/words";
import { nudge } from "../commands/align";
import { removeKeyframe } from "../commands/animate";
import { forEach } from "../commands/command";
import { selectable } from "../commands/flow";
import { group, ungroup } from "../commands/grouping";
import { type Copied, paste } from "../commands/paste";
import { removeRegion } from "../commands/redact";
import { duplicate, remove } from "../commands/sequence";
import { stackOf, stepped } from "../commands/stacking";
import { EMPHASES, withStyle } from "../commands/word-styles";
import { flattened } from "../document/flat";
import { type Vector, times } from "../document/geometry";
import { saveOrAsk } from "../projects/dialogs";
import { run, select, travel } from "../state/dispatch";
import { layout, placements } from "../state/preview";
import * as store from "../state/store";
import * as ui from "../state/ui";
import { addFiles } from "./drops";
import { submit } from "./result";

const ARROWS: Record<string, Vector> = { ArrowLeft: [-1, 0], ArrowRight: [1, 0], ArrowUp: [0, -1], ArrowDown: [0, 1] };
const LONG_STEP = 10;

let copied: (Copied & { serial: number }) | undefined;
/** Whether something else may have been copied since, in another window. */
let hasLeft = false;

/** Whether a key acts on the selection, and not on a control. */
export function isShortcut(event: Event): boolean {
  const target = document.activeElement ?? document.body;
  if (event.defaultPrevented || document.querySelector("dialog[open]") || target.closest(".typing")) return false;
  return target === document.body || target.closest(".stage, .timeline, .elements, .toolbar") !== null;
}

function copy({ hasOriginals = true } = {}): void {
  copied = {
    serial: store.serial.value,
    text: flattened(store.text.value, store.kept.value),
    selection: store.selection.value,
    layout: layout.value,
    hasOriginals,
  };
  hasLeft = false;
}

function cut(): void {
  copy({ hasOriginals: false });
  run(forEach(remove));
}

/** These also work while a field has the focus, as fields share the document's history. */
function documentAction({
  key,
  ctrlKey,
  metaKey,
  altKey,
  shiftKey,
  target,
}: KeyboardEvent): (() => unknown) | undefined {
  // Windows reports AltGr as Ctrl and Alt.
  if ((!ctrlKey && !metaKey) || altKey) return undefined;
  const hasOwnHistory = (target as HTMLElement).closest("dialog, .typing, .naming, .cm-panels, [type=search]");
  const letter = key.toLowerCase();
  if (letter === "s") return () => document.querySelector("dialog[open]") ?? saveOrAsk();
  if (hasOwnHistory) return undefined;
  if (letter === "z" || letter === "y") return () => travel(letter === "y" || shiftKey ? "redo" : "undo");
  return key === "Enter" ? submit : undefined;
}

/** The list and the timeline also have what the preview does not offer: backgrounds, audio and other times. */
function selectAll(target: Element): void {
  const inView = target.closest(".elements, .timeline") ? [] : selectable(placements.value);
  const paths = inView.length ? inView.map(({ box }) => box.path) : stackOf(store.composition.value ?? {}, "");
  select(paths);
}

function selectionAction(event: KeyboardEvent): (() => unknown) | undefined {
  const { key, altKey, shiftKey } = event;
  const target = event.target as HTMLElement;
  const chord = (event.ctrlKey || event.metaKey) && key.toLowerCase();
  const selected = store.selected.value;
  const arrow = ARROWS[key];
  if (event.repeat && !arrow) return undefined;
  if (chord === "a") return () => selectAll(target);
  if (!selected) return undefined;
  if (chord === "c" && !getSelection()?.toString()) return copy;
  if (chord === "x") return cut;
  if (chord === "d") return () => run(forEach(duplicate), { reveals: true });
  const emphasis = chord && store.elements.value.get(selected)?.type === "text" && EMPHASES[chord];
  if (emphasis) return () => run(({ text }) => ({ text: withStyle(text, selected, emphasis), selected }));
  if (key === "F2") return () => renameElement(selected);
  if (chord === "g") return () => run(shiftKey ? ungroup : group);
  const isKeyframe = ui.keyframe.value?.step === store.present.value && ui.keyframe.value.time === ui.time.value;
  const region = store.region.value;
  const deletion = region === undefined ? forEach(remove) : removeRegion(region);
  if (key === "Delete" || key === "Backspace") return () => run(isKeyframe ? removeKeyframe : deletion);
  if (key === "Escape") return () => select([]);
  if (key === "Enter" && !target.closest("button")) return () => editWords(selected);
  if (arrow?.[1] && altKey) return () => run(stepped(arrow[1]));
  // In the timeline, on footage that fills the canvas and on a region, the arrows step through frames.
  const isMovable = placements.value.some(({ box, fillsCanvas }) => box.path === selected && !fillsCanvas);
  if (!arrow || altKey || !isMovable || region !== undefined || target.closest(".timeline, .outline")) return undefined;
  return () => run(nudge(placements.value, store.selection.value, times(arrow, shiftKey ? LONG_STEP : 1)));
}

/** Returns how to stop. */
export function watchKeys(): () => void {
  function onKeyDown(event: KeyboardEvent): void {
    const action = documentAction(event) ?? (isShortcut(event) && !ui.typing.value && selectionAction(event));
    if (!action) return;
    event.preventDefault();
    event.stopPropagation();
    action();
  }
  function onPaste(event: ClipboardEvent): void {
    const files = [...(event.clipboardData?.files ?? [])];
    if (!isShortcut(event)) return;
    event.preventDefault();
    if (files.length && (hasLeft || !copied)) addFiles(files, files.length === 1 ? { time: ui.time.value } : {});
    else if (copied)
      run(paste({ ...copied, hasOriginals: copied.hasOriginals && copied.serial === store.serial.value }), {
        reveals: true,
      });
  }
  const listeners = new AbortController();
  const options = { capture: true, signal: listeners.signal };
  addEventListener("keydown", onKeyDown, options);
  addEventListener("paste", onPaste, options);
  addEventListener("blur", ({ target }) => target === window && (hasLeft = true), options);
  return () => listeners.abort();
}
