/** A template's CSV file. */
import { asApiError } from "../shared/api";
import { type Values, type Variable, asText } from "./composition";
import { type OnProgress, sampleUrl } from "./upload";

/** A whole cell, quoted or not, such as `media/photo.jpg`. */
const SAMPLE_CELL = /(?<=(?:^|[,;\t])"?)media\/[\w-]+\.\w+(?="?(?:$|[,;\t]))/gm;
/** Each path that is not among the examples costs a request. */
const MAX_UNKNOWN = 10;

export interface Rows {
  file: File;
  /** The paths that were replaced by the examples' media. */
  samples: string[];
}

export function download(content: Blob, name: string): void {
  Object.assign(document.createElement("a"), { href: URL.createObjectURL(content), download: name }).click();
}

function columnsOf(variables: Record<string, Variable | null>, values: Values | null, prefix = ""): [string, string][] {
  return Object.entries(variables).flatMap(([name, variable]): [string, string][] => {
    const value = values?.[name] ?? variable?.default;
    if (variable?.type !== "list") return [[prefix + name, asText(value)]];
    if (prefix) return [[prefix + name, Array.isArray(value) ? JSON.stringify(value) : asText(value)]];
    const fields = variable.fields ?? {};
    if (!Array.isArray(value) || !value.length) return Object.keys(fields).map((field) => [`${name}.1.${field}`, ""]);
    return value.flatMap((item: Values | null, index) => columnsOf(fields, item, `${name}.${index + 1}.`));
  });
}

/** A header and one row. Excel needs the BOM to read UTF-8. */
export function asCsv(variables: Record<string, Variable>, values: Values): File {
  const columns = columnsOf(variables, values);
  const header = columns.map(([name]) => name);
  const row = columns.map(([, cell]) => (/[",;\t\r\n]/.test(cell) ? `"${cell.replaceAll('"', '""')}"` : cell));
  return new File([`\uFEFF${header.join()}\r\n${row.join()}\r\n`], "rows.csv");
}

/** Replaces the paths of the examples' media with uploads. All other bytes stay, as the server detects the encoding. */
export async function withSamples(file: File, onProgress: OnProgress): Promise<Rows> {
  const parts: BlobPart[] = [];
  const samples = new Set<string>();
  const bytes = new Uint8Array(await file.arrayBuffer());
  const unknown = new Set<string>();
  let copied = 0;
  for (const { 0: path, index } of new TextDecoder("latin1").decode(bytes).matchAll(SAMPLE_CELL)) {
    if (unknown.has(path)) continue;
    if (unknown.size >= MAX_UNKNOWN) break;
    try {
      parts.push(bytes.subarray(copied, index), await sampleUrl(path, onProgress));
    } catch (error) {
      // Validation reports the path with its row.
      if (asApiError(error).status !== 404) throw error;
      unknown.add(path);
      continue;
    }
    samples.add(path);
    copied = index + path.length;
  }
  return { file: new File([...parts, bytes.subarray(copied)], file.name), samples: [...samples] };
}
