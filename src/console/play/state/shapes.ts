/** Small frames of a template's other shapes, with their problems. They wait for the preview, and go one at a time. */
import { computed, effect, signal } from "@preact/signals";
import { type DryRun, type PreviewImage, request } from "../../shared/api";
import { sleep } from "../../shared/hooks";
import { type Values, parse } from "../document/composition";
import type { Shape } from "../document/shapes";
import { type Diagnostic, locate } from "./diagnostics";
import { AS_JPEG, RETRY, imageOf } from "./images";
import { checked, frame, frameRequest, isCurrent, isDrawable, violationsIn, violationsOf } from "./preview";
import * as store from "./store";
import * as ui from "./ui";

/** The preview has been idle for this long before the first request. */
const PAUSE_MS = 500;
const WIDTH = 160;

interface Subject {
  serial: number;
  text: string;
  values?: Values;
  time: number;
}

export interface ShapeFrame extends Subject {
  /** Absent if the shape is invalid. */
  url?: string;
  diagnostics: Diagnostic[];
}

/** By the shape's condition. */
const frames = signal(new Map<string, ShapeFrame>());

/** A batch needs the server's previews for its proofs. */
export const shownShapes = computed(() => {
  const all = store.shapes.value?.all ?? [];
  return all.length > 1 && !ui.batch.value ? all : [];
});

/** Each has the last frame of this document, and those of its problems that the current shape lacks. */
export const otherShapes = computed(() => {
  const keyOf = ({ code, source, severity }: Diagnostic): string => [code, source, severity].join();
  const known = new Set(checked.value?.diagnostics.map(keyOf));
  return shownShapes.value
    .filter(({ condition }) => condition !== store.shapes.value?.current.condition)
    .map((shape) => {
      const last = frames.value.get(shape.condition);
      const drawn = last?.serial === store.serial.value ? last : undefined;
      const isChecked = drawn?.text === store.text.value && hasValues(drawn, valuesIn(shape));
      return { shape, drawn, isChecked, problems: drawn?.diagnostics.filter((one) => !known.has(keyOf(one))) ?? [] };
    });
});

function valuesIn({ value }: Shape): Values {
  return { ...store.values.value, [store.shapes.value?.variable ?? ""]: value };
}

function hasValues({ values }: Subject, others?: Values): boolean {
  return JSON.stringify(values) === JSON.stringify(others);
}

/** Nothing if it is no longer wanted. `previous` saves the requests whose response would be the same. */
async function draw(
  subject: Subject,
  previous: ShapeFrame | undefined,
  isWanted: () => boolean,
): Promise<ShapeFrame | undefined> {
  const { serial, text, values, time } = subject;
  const isKnown = previous?.serial === serial && previous.text === text && hasValues(previous, values);
  if (isKnown && (previous.time === time || !previous.url)) return undefined;
  if (!isKnown) {
    const { violations } = await request<DryRun>(
      "POST",
      "v1/preview",
      { ...parse(text), values, dry_run: true },
      RETRY,
    );
    if (!isDrawable(violations)) return { ...subject, diagnostics: locate(text, violations) };
  }
  if (!isWanted()) return undefined;
  try {
    const body = frameRequest(text, values, time, WIDTH);
    const drawn = await request<PreviewImage>("POST", "v1/preview", body, { ...RETRY, ...AS_JPEG });
    return { ...subject, url: URL.createObjectURL(imageOf(drawn)), diagnostics: locate(text, violationsIn(drawn)) };
  } catch (error) {
    return { ...subject, diagnostics: locate(text, violationsOf(error)) };
  }
}

/** Returns how to stop. */
export function startShapePreviews(): () => void {
  let queue = Promise.resolve();
  return effect(() => {
    const time = ui.time.value;
    if (!isCurrent.value || frame.value?.time !== time) return undefined;
    const subject = { serial: store.serial.value, text: store.text.value, time };
    const wanted = shownShapes.value
      .filter(({ condition }) => condition !== store.shapes.value?.current.condition)
      .map((shape) => [shape.condition, { ...subject, values: valuesIn(shape) }] as const);
    let isStale = false;
    async function drawAll(): Promise<void> {
      for (const [key, subject] of wanted) {
        const previous = frames.peek().get(key);
        // After a failed request, the shape counts as not checked.
        const next = isStale ? undefined : await draw(subject, previous, () => !isStale).catch(() => undefined);
        if (!next) continue;
        frames.value = new Map(frames.peek()).set(key, next);
        // An image element may still be loading it.
        void sleep(PAUSE_MS).then(() => URL.revokeObjectURL(previous?.url ?? ""));
      }
    }
    const timer = setTimeout(() => {
      queue = queue.then(drawAll);
    }, PAUSE_MS);
    return () => {
      isStale = true;
      clearTimeout(timer);
    };
  });
}
