/** The rows of a dropped CSV file, and the media that they name. */
import {
  ApiError,
  type BatchDryRun,
  type Problem,
  type Project,
  type SendOptions,
  asApiError,
  request,
  send,
} from "../../shared/api";
import { type Composition, type Values, type Variable, asText } from "../document/composition";
import { without } from "../document/values";
import { type OnProgress, sampleUrl, upload } from "../state/upload";
import { groupBy } from "../widgets/warnings";
import { filledBy, readSheet } from "./sheet";

const SAMPLE_PATH = /^media\/[\w-]+\.\w+$/;
const WEB_URL = /https?:\/\//i;
/** Each path that is not among the examples costs a request. */
const MAX_UNKNOWN = 10;
/** Proxies commonly limit a URL to 8 kB. Longer values are sent as the template's own. */
const MAX_QUERY_VALUES = 6000;
/** The proofs may have exhausted the rate limit. */
const RETRY: SendOptions = { retryOn: ["rate_limited"] };
const GROUP_COLUMN = "__playground";

/** Variables by column index. "" leaves a column unused. */
export type Mapping = Record<number, string>;

export interface Header {
  text: string;
  /** Its cell in the first row. */
  sample: string;
  /** Whether its text names a variable or a list's field. */
  isMatched: boolean;
}

export interface Rows {
  /** `original` with the URLs of its media. */
  file: File;
  original: File;
  /** The files that came with it. */
  media: File[];
  columns: string[];
  /** The columns of `original`, and the variables that the user has chosen for them. */
  headers: Header[];
  mapping: Mapping;
  /** The paths that stand for the examples' media. */
  samples: string[];
  /** The paths that match no file. */
  missing: string[];
  /** The names of the files that no cell names. */
  unused: string[];
  /** The names of the files that cells name in several folders. A browser does not reveal a file's folder. */
  ambiguous: string[];
}

export interface BatchInput {
  template: Composition;
  /** The form's values for every row. */
  shared: Values;
  rows: Rows;
}

export function firstText({ variables }: Composition, values?: Values | null): string {
  const texts = Object.entries(variables ?? {}).filter(([, { type }]) => type === "text");
  return texts.map(([name]) => asText(values?.[name])).find(Boolean) ?? "";
}

/** Names the files by their row's first text, if the template does not name them. */
export function withFileNames(input: BatchInput): BatchInput {
  const { template, rows } = input;
  const variables = template.variables ?? {};
  const name = filledBy(rows.columns, variables).find((name) => variables[name]?.type === "text");
  if (template.output_filename || !name) return input;
  // Without dots, no cell can end in an extension.
  const output_filename = `{{ (${name} or '')|replace('.', ' ')|truncate(40, true, '')|trim or 'video' }}`;
  return { ...input, template: { ...template, output_filename } };
}

/** Whether it is CSV, or a workbook that becomes CSV. */
export function isCsv(file: File): boolean {
  return /\.([ct]sv|xlsx)$/i.test(file.name);
}

/** The file itself, or the first sheet of a workbook with what its cells show. Unlike a workbook, that can be edited. */
async function converted(file: File, options = ""): Promise<File> {
  if (!/\.xlsx$/i.test(file.name)) return file;
  try {
    const response = await send("POST", `v1/workbooks/csv?annotated=true${options}`, file, { accept: "text/csv" });
    return new File([await response.blob()], file.name.replace(/xlsx$/i, "csv"));
  } catch (error) {
    if (options || asApiError(error).details[0]?.path !== "filtered_rows") throw error;
    if (confirm(`A filter hides rows of ${file.name}. Leave them out?`)) return converted(file, "&filtered_rows=skip");
    if (confirm("Read the hidden rows too?")) return converted(file, "&filtered_rows=read");
    throw new Error(`${file.name} was not read, because a filter hides some of its rows.`, { cause: error });
  }
}

const uploads = new WeakMap<File, Promise<string>>();

function uploadOnce(file: File, onProgress: OnProgress): Promise<string> {
  const url = uploads.get(file) ?? upload(file, onProgress).then(({ source_url }) => source_url);
  uploads.set(file, url);
  url.catch(() => uploads.delete(file));
  return url;
}

function folded(name: string): string {
  return name
    .normalize()
    .toLowerCase()
    .replace(/(\s|%20)+/g, " ")
    .trim();
}

export function splitPath(path: string): { folder: string; name: string } {
  const segments = path.replace(/^["'“‘](.*)["'”’]$/, "$1").split(/[\\/]/);
  return { name: segments.pop() ?? "", folder: folded(segments.filter((segment) => segment !== ".").join("/")) };
}

/** Prefers the exact name, and of equal names the last. The extension may be omitted if that leaves one file. */
export function finderOf(files: File[]): (name: string) => File | undefined {
  const stemOf = (file: File): string => folded(file.name.replace(/\.\w+$/, ""));
  const exact = new Map(files.map((file) => [file.name, file]));
  const loose = new Map(files.map((file) => [folded(file.name), file]));
  const unique = groupBy([...exact.values()], stemOf).filter((group) => group.length === 1);
  const stems = new Map(unique.map(([file]) => [stemOf(file), file]));
  return (name) => exact.get(name) ?? loose.get(folded(name)) ?? stems.get(folded(name));
}

/** Uploads what the cells of `url` variables name, from `files` or else from the examples. */
export async function withMedia(
  table: File,
  files: File[],
  template: Composition,
  onProgress: OnProgress,
  mapping: Mapping = {},
): Promise<Rows> {
  const csv = await converted(table);
  const original = await readSheet(csv, template.variables ?? {});
  const renamed = original.header.flatMap(({ start, end, isQuoted }, column) =>
    column in mapping
      ? [{ at: start, to: end + Number(isQuoted), text: mapping[column] || `unused_${column + 1}` }]
      : [],
  );
  const sheet = renamed.length ? await readSheet(original.withInserted(renamed), template.variables ?? {}) : original;
  const find = finderOf(files);
  const cells = sheet.rows
    .flatMap((row) => row.filter((_, column) => sheet.types[column] === "url"))
    .filter(({ text }) => !WEB_URL.test(text))
    .map((cell) => (cell.link && !find(splitPath(cell.text).name) ? { ...cell, text: cell.link } : cell))
    .filter(({ text }) => text && !WEB_URL.test(text));
  const urls = new Map<string, string>();
  const folders = new Map<File, string[]>();
  const samples: string[] = [];
  const missing: string[] = [];
  for (const path of new Set(cells.map(({ text }) => text))) {
    const { folder, name } = splitPath(path);
    const file = find(name);
    if (file) {
      urls.set(path, await uploadOnce(file, onProgress));
      folders.set(file, [...(folders.get(file) ?? []), folder].filter(Boolean));
    } else if (SAMPLE_PATH.test(path) && missing.length < MAX_UNKNOWN) {
      try {
        urls.set(path, await sampleUrl(path, onProgress));
        samples.push(path);
      } catch (error) {
        if (asApiError(error).status !== 404) throw error;
      }
    }
    if (!urls.has(path)) missing.push(path);
  }
  // The attachment format, `name.png (URL)`, keeps the user's path in the manifest.
  const matched = cells.filter(({ text }) => urls.has(text));
  const used = new Set([...folders.keys()].map(({ name }) => name));
  return {
    file: sheet.withInserted(matched.map(({ text, end }) => ({ at: end, text: ` (${urls.get(text)})` }))),
    original: csv,
    media: files,
    columns: sheet.header.map(({ text }) => text).filter(Boolean),
    headers: original.header.map(({ text }, column) => ({
      text,
      sample: original.rows[0]?.[column]?.text ?? "",
      isMatched: original.types[column] !== undefined,
    })),
    mapping,
    samples,
    missing,
    unused: [...new Set(files.map(({ name }) => name))].filter((name) => !used.has(name)),
    ambiguous: [...folders].filter(([, names]) => new Set(names).size > 1).map(([file]) => file.name),
  };
}

/** CSV needs a project. A temporary one leaves the open project unchanged; the batch has its own copy of the template. */
export async function postBatch<T>({ template, shared, rows }: BatchInput, options: string): Promise<T> {
  const encoded = new URLSearchParams({ values: JSON.stringify(shared) }).toString();
  const fits = encoded.length <= MAX_QUERY_VALUES;
  // An emptied field means the default, not the template's own value.
  const values = { ...without(template.values ?? {}, Object.keys(shared)), ...(!fits && shared) };
  const { id } = await request<Project>("POST", "v1/projects", { render_request: { ...template, values } }, RETRY);
  const query = `project_id=${id}${options}${fits ? `&${encoded}` : ""}`;
  try {
    return await request<T>("POST", `v1/batches?${query}`, rows.file, RETRY);
  } finally {
    // An error here would hide that the batch has started.
    await send("DELETE", `v1/projects/${id}`, undefined, RETRY).catch(() => undefined);
  }
}

/** The items of a list, as the server reads them: a dry run of a batch in which all rows are one group. */
export async function itemsOf(
  rows: Rows,
  name: string,
  list: Variable,
  locale?: string,
): Promise<{ items: unknown; warnings: Problem[] }> {
  const variables = { [name]: list };
  const sheet = await readSheet(rows.file, variables);
  if (!sheet.types.some(Boolean)) {
    const fields = Object.keys(list.fields ?? {}).join(", ");
    throw new Error(`${rows.file.name} needs a header row with the list's fields: ${fields}.`);
  }
  const text = GROUP_COLUMN + sheet.delimiter;
  const file = sheet.withInserted([sheet.header, ...sheet.rows].map(([first]) => ({ at: first?.start ?? 0, text })));
  const checked = await postBatch<BatchDryRun>(
    { template: { variables, locale, duration: 1 }, shared: {}, rows: { ...rows, file } },
    `&group_by=${GROUP_COLUMN}&dry_run=true&include_rows=true`,
  );
  const problems = checked.violations
    .filter(({ code, path }) => code !== "quota_exceeded" && path.startsWith("rows"))
    .map((problem) => ({ ...problem, path: problem.path.replace(/^rows(\[0\]\.?)?/, "") }));
  const items = checked.rows?.[0]?.values[name];
  if (!items) throw new ApiError(`Failed to read ${file.name}.`, 422, problems.length ? problems : checked.violations);
  // The preview reports invalid items, which can be corrected in the form.
  return { items, warnings: problems.filter(({ severity }) => severity !== "error") };
}
