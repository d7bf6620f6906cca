/** Validation and frames that follow the store and the playhead. */
import { type Signal, batch, computed, effect, signal } from "@preact/signals";
import { type ApiError, type DryRun, type PreviewImage, type Problem, asApiError, request } from "../../shared/api";
import { sleep } from "../../shared/hooks";
import { type Composition, type Values, asVideo, parse } from "../document/composition";
import { estimateWritten } from "../document/kept";
import { type Known, type Layout, joined } from "../document/layout";
import { PEOPLE_MASK, withoutCutoutSpans } from "../document/people";
import { placementsOf } from "../document/placement";
import { type Diagnostic, type Violation, locate, syntaxError } from "./diagnostics";
import { AS_JPEG, RETRY, imageOf } from "./images";
import { lengthOf } from "./sources";
import * as store from "./store";
import { time } from "./ui";

const TYPING_PAUSE_MS = 150;
const RETRY_MS = 3000;
const MIN_WIDTH = 16;

interface Validation {
  /** The document's. */
  serial: number;
  text: string;
  values?: Values;
  diagnostics: Diagnostic[];
  /** What the composition expands to, if it is valid. */
  expanded?: Composition;
}

/** A valid composition at one time. */
export interface Frame extends Validation, Known {
  time: number;
  url: string;
  /** The `preview_width` of its request. */
  width: number;
  warnings: PreviewImage["warnings"];
  corrections: PreviewImage["corrections"];
}

/** What the server says about a text. An invalid one has no layout. */
export interface Answer {
  layout?: Layout;
  problems: Problem[];
}

const validation = signal<Validation>();
const lastFrame = signal<Frame>();
/** The problems that drawing has found, which include those of validation. */
const findings = signal<Validation>();
const redraws = signal(0);
const validationError = signal<ApiError>();
const drawingError = signal<ApiError>();

/** The space for the preview, in device pixels. */
export const viewSize = signal({ width: 640, height: 360 });
/** Why the latest validation, or else the latest drawing, got no answer. */
export const error = computed(() => validationError.value ?? drawingError.value);
/** Whether that request is not sent again until something changes. */
export const isRejected = computed(() => error.value !== undefined && !isTransient(error.value));
/** The last one that was drawn of this document. */
export const frame = computed(() => (lastFrame.value?.serial === store.serial.value ? lastFrame.value : undefined));
export const isCurrent = computed(() => isOfPresent(frame.value));
export const checked = computed(() => {
  const latest =
    findings.value && findings.value.expanded === validation.value?.expanded ? findings.value : validation.value;
  return latest?.serial === store.serial.value ? latest : undefined;
});
/** What the text and values expand to, once they are known to be valid. */
export const expanded = computed(() => (isOfPresent(validation.value) ? validation.value?.expanded : undefined));
/** The layout of the store's text: the server's, or until that arrives an estimate. */
const wholeLayout = computed(() => {
  const composition = store.written.value;
  const isAnimated = store.text.value.includes('"keyframes"');
  if (frame.value?.text === store.text.value && (!isAnimated || frame.value.time === time.value))
    return frame.value.layout;
  return composition && estimateWritten(composition, frame.value, store.viewpoint.value, lengthOf);
});
export const layout = computed(() => {
  const whole = wholeLayout.value;
  if (!whole || !store.text.value.includes(PEOPLE_MASK)) return whole;
  return { ...whole, elements: withoutCutoutSpans(store.composition.value, whole.elements) };
});
export const placements = computed(() =>
  layout.value ? placementsOf(store.composition.value ?? {}, layout.value) : [],
);

function isOfPresent(result?: Validation): boolean {
  return result?.text === store.text.value && result.values === store.values.value;
}

function isTransient({ status }: ApiError): boolean {
  return [0, 409, 429, 502, 503].includes(status);
}

/** Draws the frame again, with what a render has cached since. */
export function redraw(): void {
  redraws.value++;
}

/** Runs `work` for the latest inputs, one request at a time, and retries transient failures. Returns how to stop. */
function follow<T>(
  inputs: () => T,
  work: (inputs: T) => Promise<void>,
  failure: Signal<ApiError | undefined>,
  delayMs: number,
): () => void {
  let queue = Promise.resolve();
  return effect(() => {
    const latest = inputs();
    let isStale = false;
    async function run(): Promise<void> {
      while (!isStale) {
        try {
          await work(latest);
          failure.value = undefined;
          return;
        } catch (cause) {
          failure.value = asApiError(cause);
          if (!isTransient(failure.value)) return;
          await sleep(RETRY_MS);
        }
      }
    }
    setTimeout(() => {
      queue = queue.then(run);
    }, delayMs);
    return () => {
      isStale = true;
    };
  });
}

export function isDrawable(violations: DryRun["violations"]): boolean {
  return violations.every((one) => one.severity !== "error" || one.fails);
}

async function validate(input: Omit<Validation, "diagnostics">): Promise<void> {
  const { text, values } = input;
  const syntax = syntaxError(text);
  if (syntax) return void (validation.value = { ...input, diagnostics: [syntax] });
  const body = { ...parse(text), ...(values && { values }), dry_run: true };
  const { violations, expanded } = await request<DryRun>("POST", "v1/preview", body);
  validation.value = {
    ...input,
    diagnostics: locate(text, violations),
    ...(isDrawable(violations) && { expanded: expanded ?? parse(text) }),
  };
}

export function frameRequest(text: string, values: Values | undefined, at: number, width: number): Composition {
  return { ...asVideo(parse(text)), ...(values && { values }), at, layout: true, preview_width: width };
}

export function violationsIn({ warnings }: PreviewImage): Violation[] {
  return warnings.map((one) => ({ ...one, severity: one.fails ? "error" : "warning" }));
}

/** The details of an error that is about the composition. Others are thrown again. */
export function violationsOf(error: unknown): Violation[] {
  const { status, details } = asApiError(error);
  if ((status !== 422 && status !== 404) || !details.length) throw error;
  return details.map((detail) => ({ ...detail, severity: "error" }));
}

/** The width at which the view shows the canvas. The size may be that of an earlier frame, unless it is stated. */
const displayWidth = computed(() => {
  const { width, height } = { ...frame.value?.layout, ...validation.value?.expanded };
  const ratio = Number(width) / Number(height) || 16 / 9;
  return Math.max(MIN_WIDTH, Math.ceil(Math.min(viewSize.value.width, viewSize.value.height * ratio)));
});

async function draw({ valid, time, width }: { valid?: Validation; time: number; width: number }): Promise<void> {
  if (!valid?.expanded) return;
  // An edit has moved the playhead, and the earlier text has something else there.
  if (valid.text !== store.text.value && frame.value && frame.value.time !== time) return;
  const { text, values, expanded } = valid;
  try {
    const drawn = await request<PreviewImage>("POST", "v1/preview", frameRequest(text, values, time, width), AS_JPEG);
    if (!drawn.layout) throw new Error("The preview has no layout.");
    const { warnings, corrections } = drawn;
    const composition = parse(text);
    const layout = joined(drawn.layout, composition, expanded, time);
    const url = URL.createObjectURL(imageOf(drawn));
    const previous = lastFrame.value?.url ?? "";
    // An image element may still be loading it.
    setTimeout(() => URL.revokeObjectURL(previous), RETRY_MS);
    batch(() => {
      lastFrame.value = { ...valid, composition, layout, time, width, warnings, corrections, url };
      store.drawn.value = lastFrame.value;
    });
    findings.value = { ...valid, diagnostics: locate(text, violationsIn(drawn)) };
  } catch (error) {
    findings.value = { ...valid, diagnostics: locate(text, violationsOf(error)) };
  }
}

export function answerOf({ layout, warnings }: Frame): Answer {
  return { layout, problems: warnings };
}

export async function inspect(text: string, values: Values | undefined, time: number): Promise<Answer> {
  const body = frameRequest(text, values, time, MIN_WIDTH);
  const { valid, violations, expanded } = await request<DryRun>(
    "POST",
    "v1/preview",
    { ...body, dry_run: true },
    RETRY,
  );
  if (!valid) return { problems: violations.filter(({ severity }) => severity === "error") };
  try {
    const { layout, warnings } = await request<PreviewImage>("POST", "v1/preview", body, { ...RETRY, ...AS_JPEG });
    return { layout: layout ? joined(layout, body, expanded ?? body, time) : undefined, problems: warnings };
  } catch (error) {
    return { problems: violationsOf(error) };
  }
}

/** Returns how to stop. */
export function startPreviews(): () => void {
  const stops = [
    follow(
      () => ({ serial: store.serial.value, text: store.text.value, values: store.values.value }),
      validate,
      validationError,
      TYPING_PAUSE_MS,
    ),
    follow(
      () => ({ valid: validation.value, time: time.value, width: displayWidth.value, redraws: redraws.value }),
      draw,
      drawingError,
      0,
    ),
  ];
  return () => stops.forEach((stop) => stop());
}
