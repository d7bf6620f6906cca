/** Locates the cells of a CSV file, so that text can be inserted. The server reads their values. */
import type { Variable } from "../document/composition";

/** Rows that may precede the header. */
const MAX_TITLE_ROWS = 100;

/** It ends each note that precedes a value in a workbook's annotated CSV. A note starts with its kind. */
const NOTE_END = "\ufdd4";

export interface Cell {
  text: string;
  /** The target of a workbook's link. */
  link?: string;
  /** Whether a workbook's filter hides its row, which is not read. */
  isSkipped: boolean;
  isBlank: boolean;
  start: number;
  /** The offset of its closing quote or delimiter. */
  end: number;
  isQuoted: boolean;
}

export interface Sheet {
  delimiter: string;
  header: Cell[];
  /** The type of each column's variable or list field. */
  types: (string | undefined)[];
  rows: Cell[][];
  /** A copy of the file with ASCII text inserted at ascending offsets, replacing the bytes up to `to`. */
  withInserted: (insertions: { at: number; to?: number; text: string }[]) => File;
}

/** Decodes UTF-8, or UTF-16 with a byte order mark. Anything else has one character for each byte. */
export function decode(bytes: Uint8Array): { text: string; isUnicode: boolean } {
  const encoding = { "255,254": "utf-16le", "254,255": "utf-16be" }[bytes.subarray(0, 2).join()];
  try {
    return { text: new TextDecoder(encoding, { fatal: true }).decode(bytes), isUnicode: true };
  } catch {
    return { text: new TextDecoder("windows-1252").decode(bytes), isUnicode: false };
  }
}

/** The records that are not blank. */
function recordsOf(text: string, delimiter: string, limit = Infinity): Cell[][] {
  const pattern = new RegExp(`(?:"([^"]*(?:""[^"]*)*)")?([^${delimiter}\r\n]*)([^]|$)`, "g");
  const records: Cell[][] = [];
  let cells: Cell[] = [];
  for (const match of text.matchAll(pattern)) {
    const [whole, quoted, plain = "", terminator = ""] = match;
    const closingQuotes = quoted !== undefined && !plain ? 1 : 0;
    const end = match.index + whole.length - terminator.length - closingQuotes;
    const notes = ((quoted ?? "").replaceAll('""', '"') + plain).split(NOTE_END);
    const value = notes.pop()?.trim() ?? "";
    cells.push({
      text: value,
      link: notes.find((note) => note.startsWith("l"))?.slice(1),
      isSkipped: notes.includes("x"),
      isBlank: !value && !notes.length,
      start: match.index,
      end,
      isQuoted: closingQuotes > 0,
    });
    if (terminator === delimiter) continue;
    if (cells.some(({ isBlank }) => !isBlank)) records.push(cells);
    if (records.length >= limit) break;
    cells = [];
  }
  return records;
}

/** A header without its item number and the differences in spelling that the server ignores. */
export function canonical(header: string): string {
  return header
    .replace(/^[\s*:?]+|[\s*:?]+$/g, "")
    .replace(/\s*\.\s*\d+\s*\.\s*|[\s./-]/g, "_")
    .toLowerCase();
}

function typesByHeader(variables: Record<string, Variable | null>): Map<string, string | undefined> {
  const types = new Map<string, string | undefined>();
  for (const [list, variable] of Object.entries(variables)) {
    for (const [name, field] of Object.entries<Variable & { aliases?: unknown }>(variable?.fields ?? {})) {
      const aliases = Array.isArray(field?.aliases) ? field.aliases.map(String) : [];
      const free = aliases.filter((alias) => !types.has(canonical(alias)));
      for (const header of [...free, name, `${list}.${name}`]) types.set(canonical(header), field?.type);
    }
  }
  for (const [name, variable] of Object.entries(variables))
    if (variable?.type !== "list") types.set(canonical(name), variable?.type);
  return types;
}

/** The variables that these headers fill, in their order. */
export function filledBy(headers: string[], variables: Record<string, Variable | null>): string[] {
  const entries = Object.entries(variables).map(([name, variable]) => ({
    name,
    isList: variable?.type === "list",
    known: typesByHeader({ [name]: variable }),
  }));
  return headers.flatMap((header) => {
    const matches = entries.filter(({ known }) => known.has(canonical(header)));
    return (matches.find(({ isList }) => !isList) ?? matches[0])?.name ?? [];
  });
}

/** As on the server, the header and its delimiter are those that name the most variables. */
export async function readSheet(file: File, variables: Record<string, Variable>): Promise<Sheet> {
  const bytes = new Uint8Array(await file.arrayBuffer());
  const { text, isUnicode } = decode(bytes);
  const known = typesByHeader(variables);
  const declared = /^"?sep=([^\\\]])/i.exec(text)?.[1];
  // A `sep=` line is no row.
  const read = (delimiter: string, limit?: number): Cell[][] =>
    recordsOf(text, delimiter, limit)
      .slice(declared ? 1 : 0)
      .filter(([first]) => !first?.isSkipped);
  const candidates = [...(declared ?? ",;\t")].flatMap((delimiter) =>
    read(delimiter, MAX_TITLE_ROWS).map((header, index) => {
      const types = header.map((cell) => known.get(canonical(cell.text)));
      return { delimiter, header, types, index, matches: types.filter(Boolean).length };
    }),
  );
  const [best] = candidates.sort(
    (one, other) =>
      other.matches - one.matches ||
      (one.matches ? 0 : one.index - other.index || other.header.length - one.header.length),
  );
  const { delimiter = ",", header = [], types = [], index = 0 } = best ?? {};
  return {
    delimiter,
    header,
    types,
    rows: read(delimiter).slice(index + 1),
    withInserted(insertions) {
      if (!insertions.length) return file;
      // The bytes of a code page stay as they are, and the server detects it.
      const content = isUnicode ? text : bytes;
      const ends = insertions.map(({ at, to = at }) => to);
      const parts = insertions.flatMap(({ at, text }, index) => [content.slice(ends[index - 1], at), text]);
      return new File([...parts, content.slice(ends.at(-1))], file.name);
    },
  };
}
