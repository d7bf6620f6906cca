/** Requests a proof of each row of a batch. */
import { useEffect, useMemo, useState } from "preact/hooks";
import { type BatchDryRun, type DryRun, type PreviewImage, asApiError, request } from "../../shared/api";
import { WARNING_SEVERITIES } from "../../shared/warnings";
import type { Composition } from "../document/composition";
import { rowValues } from "../document/values";
import { AS_JPEG, RETRY, imageOf } from "../state/images";
import { type Finding, type Proof, ranked } from "./ranking";
import type { BatchInput } from "./rows";

const CONCURRENT_PREVIEWS = 2;
/** This many failed requests in succession stop the proofs. */
const MAX_REQUEST_FAILURES = 4;
const REQUEST_FAILED = "request_failed";
/** Errors whose details are about a row's values or sources. `framelane batch --proof` has the same list. */
const ROW_ERRORS = ["validation_failed", "not_found", "invalid_state"];
/** Every update ranks all rows. */
const UPDATE_MS = 300;

export interface Proofs {
  /** In row order. */
  all: Proof[];
  isDrawing: boolean;
  /** Present if requests have failed. */
  retry?: () => void;
}

function requestOf({ template, shared }: BatchInput, { values }: Proof): Composition {
  return { ...template, values: rowValues(template, shared, values) };
}

/** Whether the server has drawn or rejected the row. */
function isSettled({ findings }: Proof): boolean {
  return findings !== undefined && findings[0]?.code !== REQUEST_FAILED;
}

async function draw(input: BatchInput, row: Proof, signal: AbortSignal): Promise<Proof> {
  const body = { ...requestOf(input, row), proof: true };
  try {
    const preview = await request<PreviewImage>("POST", "v1/preview", body, { ...RETRY, ...AS_JPEG, signal });
    const findings = preview.warnings.map((warning): Finding => ({
      ...warning,
      severity: warning.fails ? "failure" : (WARNING_SEVERITIES.get(warning.code) ?? "warning"),
    }));
    const { layout, corrections } = preview;
    const video = layout ? { width: layout.width, height: layout.height, duration: layout.duration } : undefined;
    return { ...row, findings, corrections, image: imageOf(preview), video };
  } catch (error) {
    const { code, details, message } = asApiError(error);
    const isRejected = ROW_ERRORS.includes(code) && details.length > 0;
    const problems = isRejected ? details : [{ code: REQUEST_FAILED, message }];
    return { ...row, findings: problems.map((problem) => ({ ...problem, severity: "failure" })) };
  }
}

/** The rows before any request. Those that the batch skips have failed already. */
function undrawn(checked: BatchDryRun | undefined): Proof[] {
  const invalid = new Map(checked?.invalid_rows?.map(({ row, errors }) => [row, errors]));
  return (checked?.rows ?? []).map((row) => {
    const findings = invalid.get(row.row)?.map((error): Finding => ({
      ...error,
      path: error.path.replace(/^rows\[\d+\]/, "values"),
      message: error.message.replace(/^file row \d+: /, ""),
      severity: "failure",
    }));
    return findings ? { ...row, findings } : row;
  });
}

/** Draws the rows of `checked`, the dry run of `input`, while `isWanted`. It resumes where it has paused. */
export function useProofs(input: BatchInput, checked: BatchDryRun | undefined, isWanted: boolean): Proofs {
  const all = useMemo(() => undrawn(checked), [checked]);
  const [isDrawing, setDrawing] = useState(false);
  const [retries, setRetries] = useState(0);
  const [, setDrawnCount] = useState(0);
  useEffect(() => {
    // The extremes come first, so that the grid is useful early.
    const missing = ranked(all, checked?.extremes ?? []).filter((proof) => !isSettled(proof));
    setDrawing(isWanted && missing.length > 0);
    if (!isWanted || !missing.length) return undefined;
    // Failed requests come last: they may stop the proofs again.
    const queue = missing.sort((one, other) => Number("findings" in one) - Number("findings" in other)).values();
    const controller = new AbortController();
    let failures = 0;
    let drawnCount = all.length - missing.length;
    async function drain(): Promise<void> {
      for (const row of queue) {
        const proof = await draw(input, row, controller.signal);
        if (controller.signal.aborted) return;
        all[row.row - 1] = proof;
        drawnCount++;
        failures = isSettled(proof) ? 0 : failures + 1;
        if (failures >= MAX_REQUEST_FAILURES) return stop();
      }
    }
    const updates = setInterval(() => setDrawnCount(drawnCount), UPDATE_MS);
    function stop(): void {
      if (controller.signal.aborted) return;
      controller.abort();
      clearInterval(updates);
      setDrawing(false);
    }
    void Promise.all(Array.from({ length: CONCURRENT_PREVIEWS }, drain)).finally(stop);
    return stop;
  }, [all, isWanted, retries]);
  const canRetry = !isDrawing && all.some((proof) => proof.findings && !isSettled(proof));
  return { all, isDrawing, retry: canRetry ? () => setRetries(retries + 1) : undefined };
}

/** The time of a proof's frame, in seconds. An expression may compute it from the row. */
export async function timeOf(input: BatchInput, proof: Proof): Promise<number> {
  const body = { ...requestOf(input, proof), dry_run: true };
  const { expanded } = await request<DryRun>("POST", "v1/preview", body, RETRY);
  const { output_format, encoding, thumbnail_time } = (expanded ?? {}) as Composition;
  const isStill = output_format === "png" || output_format === "jpg";
  const time = isStill ? ((encoding as { at?: unknown } | null)?.at ?? 0) : thumbnail_time;
  return typeof time === "number" ? time : (proof.video?.duration ?? 0) / 2;
}
