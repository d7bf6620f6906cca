/** The rows of a dropped CSV file. */
import { asApiError } from "../shared/api";
import { type Composition, type Values, asText } from "./composition";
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
