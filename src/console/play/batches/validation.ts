/** Sends a template and a file to `POST /v1/batches`. */
import {
  ApiError,
  type Batch,
  type BatchDryRun,
  type BatchHeader,
  type Problem,
  type SendOptions,
  createOnce,
  request,
} from "../../shared/api";
import type { Composition, Values, Variable } from "../document/composition";
import { without } from "../document/values";
import type { OnProgress } from "../state/upload";
import { inFileTerms } from "./advice";
import type { BlankRules } from "./blanks";
import { type Choices, NO_CHOICES, WHOLE_FILE, columnsOf, filledBy } from "./mapping";
import { type BatchInput, type Media, NO_MEDIA, type Rows, mediaOf } from "./rows";

/** The proofs may have exhausted the rate limit. */
const RETRY: SendOptions = { retryOn: ["rate_limited"] };

export interface BatchOptions extends Choices {
  blanks?: BlankRules;
  skipsInvalid?: boolean;
  numbersDuplicates?: boolean;
}

/** What a dry run has told about a file. The request depends on it. */
export interface Reading {
  header?: BatchHeader;
  media: Media;
}

export interface Validation extends Reading {
  checked: BatchDryRun;
}

export const UNREAD: Reading = { media: NO_MEDIA };

/** The required variables that the file fills. Each row needs its own value. */
export function requiredCells({ variables }: Composition, filled: string[]): string[] {
  return filled.filter((name) => variables?.[name]?.default === undefined);
}

/** The input without the values that were only tried: they would stand in for the blank cells of required variables. */
export function withoutTrials({ template, shared, rows }: BatchInput, filled: string[]): BatchInput {
  const required = requiredCells(template, filled);
  // An emptied field means the default, not the template's own value.
  const values = without(template.values ?? {}, [...required, ...Object.keys(shared)]);
  return { template: { ...template, values }, shared: without(shared, required), rows };
}

/** Names the files by their row's first text, if the template does not name them. */
function fileNameOf({ variables, output_filename }: Composition, filled: string[]): string | undefined {
  const name = filled.find((name) => variables?.[name]?.type === "text");
  if (output_filename || !name) return undefined;
  // Without dots, no cell can end in an extension.
  return `{{ (${name} or '')|replace('.', ' ')|truncate(40, true, '')|trim or 'video' }}`;
}

function fieldsOf(input: BatchInput, options: BatchOptions, { header, media }: Reading): Values {
  const filled = filledBy(header, options);
  const { template, shared } = withoutTrials(input, filled);
  const output_filename = fileNameOf(template, filled);
  return {
    render_request: { ...template, ...(output_filename && { output_filename }) },
    values: shared,
    header_row: options.headerRow,
    columns: columnsOf(header, options),
    files: media.urls,
    where: options.where.trim() || undefined,
    group_by: options.groupBy || undefined,
    skip_invalid: options.skipsInvalid,
    number_duplicates: !!options.numbersDuplicates || !!output_filename,
  };
}

function formOf({ file }: Rows, fields: Values): FormData {
  const form = new FormData();
  for (const [name, value] of Object.entries(fields))
    if (value !== undefined) form.set(name, typeof value === "string" ? value : JSON.stringify(value));
  form.set("rows", file);
  return form;
}

/** A dry run, which is repeated if its header or its media change the request. `known` is the previous reading. */
export async function validate(
  input: BatchInput,
  options: BatchOptions,
  known: Reading,
  onProgress: OnProgress,
): Promise<Validation> {
  function dryRun(fields: Values): Promise<BatchDryRun> {
    const form = formOf(input.rows, { ...fields, dry_run: true, include_rows: true });
    return request("POST", "v1/batches", form, RETRY);
  }
  const assumed = fieldsOf(input, options, known);
  const first = await dryRun(assumed);
  const media = await mediaOf(first.local_files ?? [], input.rows, onProgress);
  const reading = { header: first.header ?? known.header, media };
  const fields = fieldsOf(input, options, reading);
  const checked = JSON.stringify(fields) === JSON.stringify(assumed) ? first : await dryRun(fields);
  return { ...reading, checked };
}

/** If the response is lost, the next call returns the batch that this one has created. */
export function startBatch(input: BatchInput, options: BatchOptions, reading: Reading): Promise<Batch> {
  const form = formOf(input.rows, { ...fieldsOf(input, options, reading), metadata: { file: input.rows.file.name } });
  const conflictMessage =
    "Your previous Start has created a batch, although its response was lost: see Recent. This one differs from it. Click Start again to create it too.";
  return createOnce("v1/batches", form, { ...RETRY, conflictMessage });
}

/** The items of a list, as the server reads them: a dry run in which all rows are one group. None while files are missing. */
export async function itemsOf(
  rows: Rows,
  name: string,
  list: Variable,
  locale: string | undefined,
  onProgress: OnProgress,
): Promise<{ items?: unknown; media: Media; warnings: Problem[] }> {
  const template = { variables: { [name]: list }, locale, duration: 1 };
  const choices = { ...NO_CHOICES, groupBy: WHOLE_FILE };
  const { checked, header, media } = await validate({ template, shared: {}, rows }, choices, UNREAD, onProgress);
  if (header && !filledBy(header, choices).length) {
    const fields = Object.keys(list.fields ?? {}).join(", ");
    throw new Error(`${rows.file.name} needs a header row with the list's fields: ${fields}.`);
  }
  if (media.missing.length) return { media, warnings: [] };
  const problems = checked.violations
    .filter(({ code, path }) => code !== "quota_exceeded" && path.startsWith("rows"))
    .map((problem) => inFileTerms(problem, { template, header, choices, isList: true }));
  const items = checked.rows?.[0]?.values[name];
  if (!items)
    throw new ApiError(`Failed to read ${rows.file.name}.`, 422, problems.length ? problems : checked.violations);
  // The preview reports invalid items, which can be corrected in the form.
  return { items, media, warnings: problems.filter(({ severity }) => severity !== "error") };
}
