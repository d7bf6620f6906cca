/** Validation and previews that follow the editor and the playhead. */
import { useEffect, useRef, useState } from "preact/hooks";
import { type ApiError, type DryRun, type FrameLayout, type PreviewImage, type SendOptions } from "../shared/api";
import { asApiError, request } from "../shared/api";
import { sleep } from "../shared/hooks";
import type { Inspection } from "./commands";
import { type Composition, type Values, parse } from "./composition";
import { type Diagnostic, type Violation, locate, syntaxError } from "./diagnostics";

const TYPING_PAUSE_MS = 200;
const RETRY_MS = 3000;
const NONE: Diagnostic[] = [];

interface Validation {
  text: string;
  values?: Values;
  diagnostics: Diagnostic[];
  /** Only if it is valid: the composition as written, and what it expands to. */
  composition?: Composition;
  expanded?: Composition;
}

/** A valid composition at one time. */
export interface Frame extends Validation {
  url?: string;
  layout?: FrameLayout;
  /** The codes of its warnings. */
  warnings?: string[];
}

export interface Preview {
  checked?: string;
  diagnostics: Diagnostic[];
  /** The last one that was drawn. */
  frame?: Frame;
  /** What the text and values expand to, once they are known to be valid. */
  expanded?: Composition;
  error?: ApiError;
  /** Draws the frame again, with what a render has cached since. */
  redraw: () => void;
}

/** Runs `work` for the latest `inputs`, one request at a time, and retries transient failures. */
function useLatest<T>(
  work: () => Promise<T | undefined>,
  inputs: unknown[],
  delayMs: number,
): { value?: T; error?: ApiError } {
  const [state, setState] = useState<{ value?: T; error?: ApiError }>({});
  const queue = useRef(Promise.resolve());
  useEffect(() => {
    let isStale = false;
    async function run(): Promise<void> {
      while (!isStale) {
        try {
          const value = await work();
          return setState((last) => ({ value: value ?? last.value }));
        } catch (cause) {
          const error = asApiError(cause);
          setState((last) => ({ ...last, error }));
          if (![0, 409, 429, 502, 503].includes(error.status)) return;
          await sleep(RETRY_MS);
        }
      }
    }
    setTimeout(() => {
      queue.current = queue.current.then(run);
    }, delayMs);
    return () => {
      isStale = true;
    };
  }, inputs);
  return state;
}

async function validate(text: string, values?: Values): Promise<Validation> {
  const syntax = syntaxError(text);
  if (syntax) return { text, values, diagnostics: [syntax] };
  const composition = JSON.parse(text) as Composition;
  const { valid, violations, expanded } = await request<DryRun>("POST", "v1/preview", {
    ...composition,
    ...(values && { values }),
    dry_run: true,
  });
  return {
    text,
    values,
    diagnostics: locate(text, violations),
    ...(valid && { composition, expanded: expanded ?? composition }),
  };
}

export function isAudio({ output_format }: Composition): boolean {
  return ["mp3", "m4a", "wav"].includes(output_format ?? "");
}

/** An audio format has no frames, but its timeline is that of a video. */
export function asVideo(composition: Composition): Composition {
  return isAudio(composition) ? { ...composition, output_format: null, encoding: null } : composition;
}

export function imageOf({ image, content_type }: PreviewImage): Blob {
  return new Blob([Uint8Array.from(atob(image), (character) => character.charCodeAt(0))], { type: content_type });
}

async function draw(validation: Validation | undefined, at: number): Promise<Frame | undefined> {
  if (!validation?.composition) return undefined;
  const { text, values, composition } = validation;
  try {
    const drawn = await request<PreviewImage>("POST", "v1/preview", {
      ...asVideo(composition),
      ...(values && { values }),
      at,
      layout: true,
    });
    const warnings = drawn.warnings.map((warning): Violation => ({ ...warning, severity: "warning" }));
    const url = URL.createObjectURL(imageOf(drawn));
    return {
      ...validation,
      diagnostics: locate(text, warnings),
      warnings: warnings.map(({ code }) => code),
      url,
      layout: drawn.layout ?? undefined,
    };
  } catch (error) {
    const { status, details } = asApiError(error);
    if (status !== 422 && status !== 404) throw error;
    return {
      ...validation,
      diagnostics: locate(
        text,
        details.map((detail) => ({ ...detail, severity: "error" })),
      ),
    };
  }
}

/** The layout and the problems of a text. `known` saves the requests if it shows that text. */
export async function inspect(text: string, values: Values | undefined, known?: Frame): Promise<Inspection> {
  if (known?.text === text && known.values === values)
    return {
      layout: known.layout,
      problems: known.diagnostics.map(({ code = "", source, message }) => ({ code, path: source, message })),
    };
  const body = { ...asVideo(parse(text)), ...(values && { values }) };
  const options: SendOptions = { retryOn: ["rate_limited", "queue_full"] };
  const { valid, violations } = await request<DryRun>("POST", "v1/preview", { ...body, dry_run: true }, options);
  if (!valid) return { problems: violations.filter(({ severity }) => severity === "error") };
  try {
    const { layout, warnings } = await request<PreviewImage>("POST", "v1/preview", { ...body, proof: true }, options);
    return { layout: layout ?? undefined, problems: warnings };
  } catch (error) {
    const { status, details } = asApiError(error);
    if (status !== 422 && status !== 404) throw error;
    return { problems: details };
  }
}

export function usePreview(text: string, values: Values | undefined, time: number): Preview {
  const [redraws, setRedraws] = useState(0);
  const { value: validation, error } = useLatest(() => validate(text, values), [text, values], TYPING_PAUSE_MS);
  const { value: frame, error: frameError } = useLatest(() => draw(validation, time), [validation, time, redraws], 0);
  useEffect(() => () => URL.revokeObjectURL(frame?.url ?? ""), [frame]);
  // A frame's warnings include those of validation.
  const latest = frame && frame.composition === validation?.composition ? frame : validation;
  const isCurrent = validation?.text === text && validation.values === values;
  return {
    checked: latest?.text,
    diagnostics: latest?.diagnostics ?? NONE,
    frame,
    expanded: isCurrent ? validation.expanded : undefined,
    error: error ?? frameError,
    redraw: () => setRedraws((count) => count + 1),
  };
}
