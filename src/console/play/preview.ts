/** Validation and previews that follow the editor and the playhead. */
import type { Diagnostic } from "@codemirror/lint";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { type ApiError, type Problem, asApiError, request } from "../shared/api";
import { sleep } from "../shared/hooks";
import { type Composition, flattened } from "./composition";
import type { Lengths } from "./timing";
import { type Violation, locate, syntaxError } from "./diagnostics";

const TYPING_PAUSE_MS = 200;
const RETRY_MS = 3000;

interface Validation {
  text: string;
  diagnostics: Diagnostic[];
  composition?: Composition;
}

interface Drawn {
  image: string;
  content_type: string;
  warnings: Problem[];
}

interface Frame {
  validation: Validation;
  url?: string;
  violations: Violation[];
}

export interface Preview {
  checked?: string;
  diagnostics: Diagnostic[];
  /** The last valid composition, and its last image. */
  composition?: Composition;
  url?: string;
  error?: ApiError;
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

async function validate(text: string): Promise<Validation> {
  const syntax = syntaxError(text);
  if (syntax) return { text, diagnostics: [syntax] };
  const composition = JSON.parse(text) as Composition;
  const { valid, violations } = await request<{ valid: boolean; violations: Violation[] }>("POST", "v1/preview", {
    ...composition,
    dry_run: true,
  });
  return { text, diagnostics: locate(text, violations), composition: valid ? composition : undefined };
}

async function draw(validation: Validation | undefined, at: number): Promise<Frame | undefined> {
  if (!validation?.composition) return undefined;
  if (["mp3", "m4a", "wav"].includes(validation.composition.output_format ?? "")) return { validation, violations: [] };
  try {
    const drawn = await request<Drawn>("POST", "v1/preview", { ...validation.composition, at });
    const violations = drawn.warnings.map((warning): Violation => ({ ...warning, severity: "warning" }));
    const bytes = Uint8Array.from(atob(drawn.image), (character) => character.charCodeAt(0));
    return { validation, violations, url: URL.createObjectURL(new Blob([bytes], { type: drawn.content_type })) };
  } catch (error) {
    const { status, details } = asApiError(error);
    if (status !== 422) throw error;
    return { validation, violations: details.map((detail) => ({ ...detail, severity: "error" })) };
  }
}

export function usePreview(text: string, time: number): Preview {
  const { value: validation, error } = useLatest(() => validate(text), [text], TYPING_PAUSE_MS);
  const { value: frame, error: frameError } = useLatest(() => draw(validation, time), [validation, time], 0);
  useEffect(() => () => URL.revokeObjectURL(frame?.url ?? ""), [frame]);
  const diagnostics = useMemo(() => {
    if (!validation) return [];
    const drawn = frame?.validation === validation ? locate(validation.text, frame.violations) : [];
    const isNew = (found: Diagnostic): boolean =>
      validation.diagnostics.every((known) => known.source !== found.source || known.message !== found.message);
    return [...validation.diagnostics, ...drawn.filter(isNew)];
  }, [validation, frame]);
  return {
    checked: validation?.text,
    diagnostics,
    composition: frame?.validation.composition,
    url: frame?.url,
    error: error ?? frameError,
  };
}

/** Probes the clips whose duration the composition does not state. The preview reports sources that fail. */
export function useLengths(composition?: Composition): Lengths {
  const [lengths, setLengths] = useState<Lengths>({});
  useLatest(
    async () => {
      const clips = flattened(composition?.elements).filter(
        (clip) => ["video", "audio"].includes(clip.type) && !clip.duration && !clip.out_point,
      );
      for (const source_url of new Set(clips.map((clip) => clip.source_url))) {
        if (!source_url || source_url in lengths) continue;
        const { report } = await request<{ report: { duration: number | null } | null }>("POST", "v1/probe", {
          source_url,
        });
        setLengths((known) => ({ ...known, [source_url]: report?.duration ?? undefined }));
      }
    },
    [composition],
    TYPING_PAUSE_MS,
  );
  return lengths;
}
