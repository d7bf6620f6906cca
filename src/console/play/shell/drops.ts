/** What becomes of dropped and chosen files. */
import { signal } from "@preact/signals";
import { visit } from "jsonc-parser";
import { type Upload, asApiError } from "../../shared/api";
import { type Rows, converted, finderOf, isCsv, splitPath } from "../batches/rows";
import type { Command, Context } from "../commands/command";
import { isLogo, withFile, withInset, withSource, withTypeFor } from "../commands/files";
import { withFontFor } from "../commands/fonts";
import { onPage, sceneInView } from "../commands/presets";
import { covers } from "../commands/sequence";
import { entering } from "../document/bindings";
import { FOOTAGE, clipsOf } from "../document/clips";
import {
  type Composition,
  type Element,
  asText,
  childrenOf,
  compositionOf,
  elementsOf,
  isContainer,
  isObject,
  isWithin,
  labelOf,
  parse,
  valueAt,
} from "../document/composition";
import type { Vector } from "../document/geometry";
import { parameterAt } from "../document/items";
import { listOf, wordsOf } from "../document/labels";
import { successorsOf } from "../document/matching";
import { described } from "../document/media";
import { isSolid } from "../document/placement";
import { sharedValues } from "../document/values";
import { open } from "../projects/documents";
import { run, runOrThrow } from "../state/dispatch";
import { placements } from "../state/preview";
import { type Shown, shownAt } from "../state/shown";
import * as store from "../state/store";
import * as ui from "../state/ui";
import { decode } from "../widgets/decode";
import { uploadForDocument } from "../widgets/media";

/** Captions and audio are added after the footage that comes with them. */
const CAPTIONS = /\.(srt|vtt|ass|ssa)$/i;
const LOCAL_PATH = /^(?!https?:|data:)[^{}\n]+\.\w{2,5}$/i;
const MAX_JSON_BYTES = 16 << 20;

/** An element whose source a file may replace, as it was when the file was dropped. */
export interface Slot extends Shown {
  composition: Composition;
  path: string;
}

/** Where files were dropped. */
interface Target {
  slot?: Slot;
  /** The point in the preview, in shares of the canvas. */
  at?: Vector;
  fillsCanvas?: boolean;
  /** The playhead, if one file was pasted, or dropped on the preview. */
  time?: number;
  /** For a font: the variable whose field it was dropped on, or else the text or card under the pointer. */
  fontVariable?: string;
  fontOwner?: string;
}

/** What a drop at the pointer would do. */
export const dropTarget = signal<{ path?: string; hint: string }>();

export function slotAt(path: string, copyIndex?: number): Slot {
  return { ...shownAt(path, ["source_url"], copyIndex), path, composition: store.composition.value ?? {} };
}

/** The command that puts an upload into a slot: into its variable, if it has one. */
export function replacing({ composition, path: previous, binding, isCell }: Slot, upload: Upload): Command {
  return (context) => {
    const template = parse(context.text);
    const path = successorsOf(composition, template).get(previous);
    if (!path) throw new Error("The element was deleted during the upload.");
    if (isCell) throw new Error("That source is a cell of the row. Change it in the CSV file.");
    if (!binding) return withSource(context, path, upload);
    return {
      text: withTypeFor(context, path, upload),
      selected: context.selected,
      enter: entering(template, binding.location, upload.source_url),
    };
  };
}

/** The slot of a template's variable whose name says what it is for. */
function namedSlot(name: RegExp): Slot | undefined {
  const [path] =
    [...store.elements.value].find(([, { source_url }]) => name.test(/^\{\{.*/.exec(asText(source_url))?.[0] ?? "")) ??
    [];
  return path ? slotAt(path) : undefined;
}

function fontCommand(upload: Upload, { fontVariable, fontOwner }: Target): Command {
  return (context) => {
    if (fontVariable) {
      const note = `${described(upload).name} now replaces “${wordsOf(fontVariable)}” wherever that is used.`;
      return { text: withFontFor(context.text, fontVariable, upload.source_url), selected: context.selected, note };
    }
    const isElsewhere = fontOwner && !context.selection.some((path) => isWithin(fontOwner, path));
    return withFile(isElsewhere ? { ...context, selected: fontOwner, selection: [fontOwner] } : context, upload);
  };
}

async function commandFor(file: File, upload: Upload, target: Target): Promise<Command> {
  const { name, kind } = described(upload);
  if (kind === "font") return fontCommand(upload, target);
  const role = kind === "image" && (await isLogo(file)) ? "logo" : undefined;
  const composition = store.composition.value ?? {};
  const isDesign =
    !clipsOf(composition, "").size && [...childrenOf(composition, "").values()].some((one) => covers(composition, one));
  const { at, time } = target;
  const inView = (context: Context): Context => ({ ...context, selected: "", time: time ?? context.time });
  const inset: Command = (context) =>
    onPage((context) => withInset(context, upload, at ?? [0.5, 0.5]))(inView(context));
  const isPicture = ["image", "video"].includes(kind);
  const overlay = at && !role && isPicture ? inset : undefined;
  const add: Command = (context) => withFile(role ? inView(context) : context, upload, role);
  const elementOf = (slot?: Slot): Element | undefined => elementsOf(slot?.composition).get(slot?.path ?? "");
  const kinds = elementOf(target.slot)?.type === "audio" ? ["audio"] : ["image", "video"];
  // A logo is not meant to replace the footage that fills the canvas.
  let slot = kinds.includes(kind) && !(role && target.fillsCanvas) ? target.slot : undefined;
  if (target.at && role && (!slot || /logo/i.test(name))) slot = namedSlot(/logo/i) ?? slot;
  if (target.at && kind === "audio") slot = namedSlot(/audio|voice/i) ?? namedSlot(/music/i);
  if (!slot)
    return (context) => {
      if (time === undefined || !isPicture || !sceneInView(inView(context)))
        return ((isDesign && overlay) || add)(context);
      return role ? onPage((context) => withFile(context, upload, role))(inView(context)) : inset(context);
    };
  const replace = replacing(slot, upload);
  const note = `${name} has replaced “${labelOf(elementOf(slot))}”.`;
  const offers = [{ label: overlay ? "Play it afterwards" : "Add it instead", command: add, isInstead: true }];
  if (overlay) offers.push({ label: "Put it on top", command: overlay, isInstead: true });
  return (context) => ({ ...replace(context), note, offers });
}

/** The sources that name a file on someone's disk, as the CLI accepts them. */
export function localPaths(text: string): string[] {
  const composition = compositionOf(text);
  const paths = new Set<string>();
  visit(text, {
    onLiteralValue(value, _offset, _length, _line, _column, location) {
      const [root, name = "", ...rest] = location();
      const field = location().at(-1) ?? "";
      const variable = root === "values" || root === "variables" ? composition?.variables?.[name] : undefined;
      const isValue =
        rest[0] !== "description" && [variable?.type, valueAt(variable, ["fields", field, "type"])].includes("url");
      const isArgument = composition && valueAt(parameterAt(composition, location()), ["type"]) === "url";
      if ((isValue || isArgument || String(field).endsWith("_url")) && LOCAL_PATH.test(asText(value)))
        paths.add(asText(value));
    },
  });
  return [...paths];
}

function missingFiles(text: string): string | undefined {
  const paths = localPaths(text);
  return paths.length ? `Drop the files that this composition names: ${listOf(paths)}.` : undefined;
}

/** A file that fails does not stop the others. */
async function addMedia(files: File[], target: Target): Promise<void> {
  parse(store.text.value);
  const serial = store.serial.value;
  const find = finderOf(files);
  const isLate = ({ name, type }: File): number => Number(type.startsWith("audio/") || CAPTIONS.test(name));
  const failures = [];
  for (const [index, file] of files.toSorted((one, other) => isLate(one) - isLate(other)).entries()) {
    try {
      const step = store.present.value.id;
      const upload = await uploadForDocument(file, serial);
      const paths = localPaths(store.text.value).filter((path) => find(splitPath(path).name) === file);
      const command = await commandFor(file, upload, target);
      // The playhead stays at the first file, and a field that the user is typing in stays too.
      const isTyping =
        document.activeElement?.matches(".properties :is(input, textarea)") && store.present.value.id !== step;
      if (!paths.length)
        runOrThrow(
          (context) => {
            const edit = command(context);
            const kept = isTyping
              ? successorsOf(parse(context.text), parse(edit.text)).get(context.selected)
              : undefined;
            return { ...edit, selected: kept ?? edit.selected, time: index || isTyping ? context.time : undefined };
          },
          { reveals: true },
        );
      else
        run(({ text: original, selected }) => {
          const text = paths.reduce(
            (text, path) => text.replaceAll(JSON.stringify(path), JSON.stringify(upload.source_url)),
            original,
          );
          return { text, selected, note: missingFiles(text) };
        });
    } catch (error) {
      const { message } = asApiError(error);
      failures.push(message.includes(file.name) ? message : `${file.name}: ${message}`);
    }
  }
  if (failures.length) throw new Error(failures.join(" "));
}

/** Also takes the body of a project. Invalid JSON opens too, so that its error is shown in its place. */
async function openJson(file: File): Promise<void> {
  if (file.size > MAX_JSON_BYTES) throw new Error(`${file.name} is too large for a composition.`);
  const bytes = new Uint8Array(await file.arrayBuffer());
  const content = decode(bytes).text.replace(/\r\n?/g, "\n");
  if (/^\s*(\[|$)/.test(content))
    throw new Error(`${file.name} is no composition, which is a JSON object. Rows need a CSV file.`);
  const inner = compositionOf(content)?.render_request;
  const text = isObject(inner) ? JSON.stringify(inner, null, 2) : content;
  open({ base: "", title: file.name.replace(/\.json$/i, "") }, text);
  if (!store.composition.value) ui.showsJson.value = true;
  ui.tell(missingFiles(text) ?? `Opened ${file.name}.`);
}

/** The media of a document's batches, which a corrected file still finds. */
const batchMedia = new Map<number, File[]>();

export function showBatch(rows: Rows): void {
  const template = parse(store.text.value);
  if (!template.variables) throw new Error("A batch needs variables. Select a text, and click { } beside it.");
  ui.batch.value = { input: { template, shared: sharedValues(template, store.entered.value), rows } };
}

/** Files that come with a CSV file, or while its dialog is open, are the media of its rows. */
export function addFiles(files: File[], target: Target = {}): void {
  const json = files.find(({ name }) => /\.json$/i.test(name));
  const rows = json ? undefined : ui.batch.value?.input.rows;
  const csv = files.find(isCsv) ?? (store.row.value ? undefined : rows?.file);
  const media = files.filter((file) => file !== csv && file !== json);
  if (!store.row.value && files.some(isCsv)) ui.batch.value = undefined;
  ui.closeDialog();
  ui.task(async () => {
    if (json) await openJson(json);
    if (!csv) return media.length && addMedia(media, target);
    const file = csv === rows?.file ? csv : await converted(csv);
    const earlier = batchMedia.get(store.serial.value) ?? [];
    batchMedia.clear();
    batchMedia.set(store.serial.value, [...earlier, ...media]);
    showBatch({ file, media: [...(file === rows?.file ? rows.media : []), ...media], earlier });
  });
}

/** A drop on a text of a card means the card. */
function fontTargetOf({ target, clientX, clientY }: DragEvent): Target {
  const dataOf = (selector: string): DOMStringMap | undefined =>
    (target as HTMLElement).closest<HTMLElement>(selector)?.dataset;
  const hits = document
    .elementsFromPoint(clientX, clientY)
    .flatMap((hit) => placements.value[Number((hit as SVGElement).dataset.index)] ?? []);
  const text = hits.find(({ element }) => element.type === "text");
  const card = placements.value.findLast(
    (one) =>
      isContainer(one.element) &&
      isSolid(one) &&
      !one.fillsCanvas &&
      isWithin((text ?? hits[0])?.box.path ?? "", one.box.path),
  );
  return {
    fontVariable: dataOf("[data-font-variable]")?.fontVariable,
    fontOwner: dataOf("[role=treeitem]")?.path ?? (card ?? text)?.box.path,
  };
}

/** One file replaces the picture under the pointer, also through a text, or the source of a row of the list. */
function targetOf({ target, clientX, clientY, dataTransfer }: DragEvent): Target {
  const canvas = (target as HTMLElement).closest(".frame")?.querySelector(".boxes")?.getBoundingClientRect();
  const at: Vector | undefined = canvas && [(clientX - canvas.x) / canvas.width, (clientY - canvas.y) / canvas.height];
  if (dataTransfer?.items.length !== 1) return { at };
  const row = (target as HTMLElement).closest<HTMLElement>("[role=treeitem]")?.dataset.path ?? "";
  if (store.elements.value.get(row)?.source_url) return { slot: slotAt(row) };
  const picture = document
    .elementsFromPoint(clientX, clientY)
    .map((hit) => placements.value[Number((hit as SVGElement).dataset.index)])
    .find((one) => one && FOOTAGE.includes(one.element.type));
  const time = at && ui.time.value;
  if (!picture || !at) return { at, time };
  const copyIndex = placements.value.filter(({ box }) => box.path === picture.box.path).indexOf(picture);
  return { at, time, slot: slotAt(picture.box.path, copyIndex), fillsCanvas: picture.fillsCanvas };
}

export function onDragOver(event: DragEvent): void {
  if (!event.dataTransfer?.types.includes("Files")) return;
  event.preventDefault();
  const path = targetOf(event).slot?.path;
  let hint = (event.target as HTMLElement).closest(".media-input") ? "Drop to replace this file." : "Drop to add.";
  if (path) hint = `Drop to replace “${labelOf(store.elements.value.get(path))}”, or on the timeline to add.`;
  if (hint !== dropTarget.value?.hint || path !== dropTarget.value.path) dropTarget.value = { path, hint };
}

export function onDragLeave(): void {
  dropTarget.value = undefined;
}

/** A media field takes its own drops first. */
export function onDrop(event: DragEvent): void {
  onDragLeave();
  if (!event.dataTransfer?.files.length || event.defaultPrevented) return;
  event.preventDefault();
  addFiles([...event.dataTransfer.files], { ...targetOf(event), ...fontTargetOf(event) });
}
