/** A dropped table, and the media that its cells name. The server reads it. */
import { type BatchDryRunRow, type BatchLocalFile, asApiError, send } from "../../shared/api";
import { type Composition, type Values, asText } from "../document/composition";
import { type OnProgress, sampleUrl, upload } from "../state/upload";
import { groupBy } from "../widgets/warnings";

const SAMPLE_PATH = /^media\/[\w-]+\.\w+$/;
const WEB_URL = /https?:\/\//i;
/** Each path that is not among the examples costs a request. */
const MAX_UNKNOWN = 10;

export interface Rows {
  /** CSV, also if its name is that of a workbook. */
  file: File;
  /** The files that came with it. */
  media: File[];
  /** The files that came with earlier tables. Its cells need not name them. */
  earlier?: File[];
}

/** How the cells and the files match. */
export interface Media {
  /** By the path in a cell. */
  urls: Record<string, string>;
  /** The paths that stand for the examples' media. */
  samples: string[];
  /** The paths that match no file. */
  missing: string[];
  /** The names of the files that no cell names. */
  unused: string[];
  /** The names of the files that cells name in several folders. A browser does not reveal a file's folder. */
  ambiguous: string[];
}

export const NO_MEDIA: Media = { urls: {}, samples: [], missing: [], unused: [], ambiguous: [] };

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

/** The number that a spreadsheet shows. Rows from JSON have only their position in the batch. */
export function rowNumber({ row, file_row }: Pick<BatchDryRunRow, "row" | "file_row">): number {
  return file_row ?? row;
}

/** Whether it is CSV, or a workbook that becomes CSV. */
export function isCsv(file: File): boolean {
  return /\.([ct]sv|xlsx)$/i.test(file.name);
}

/** A copy of CSV, which survives a change on the disk, or the first sheet of a workbook with what its cells show. */
export async function converted(file: File, options = ""): Promise<File> {
  if (!/\.xlsx$/i.test(file.name)) return new File([await file.arrayBuffer()], file.name);
  try {
    const response = await send("POST", `v1/workbooks/csv?annotated=true${options}`, file, { accept: "text/csv" });
    return new File([await response.blob()], file.name);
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

/** Uploads what `cells` name, from the files of `rows` or else from the examples. */
export async function mediaOf(cells: BatchLocalFile[], rows: Rows, onProgress: OnProgress): Promise<Media> {
  const files = rows.media;
  const findOwn = finderOf(files);
  const findEarlier = finderOf(rows.earlier ?? []);
  const find = (name: string): File | undefined => findOwn(name) ?? findEarlier(name);
  const paths = cells
    .map(({ path, link }) => (link && !find(splitPath(path).name) ? link : path))
    .filter((path) => !WEB_URL.test(path));
  const urls = new Map<string, string>();
  const folders = new Map<File, string[]>();
  const samples: string[] = [];
  const missing: string[] = [];
  for (const path of new Set(paths)) {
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
  const used = new Set([...folders.keys()].map(({ name }) => name));
  return {
    urls: Object.fromEntries(urls),
    samples,
    missing,
    unused: [...new Set(files.map(({ name }) => name))].filter((name) => !used.has(name)),
    ambiguous: [...folders].filter(([, names]) => new Set(names).size > 1).map(([file]) => file.name),
  };
}
