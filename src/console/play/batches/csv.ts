/** The CSV file that a template offers for download. */
import { type Values, type Variable, asText } from "../document/composition";
import { without } from "../document/values";

/** A cell of the examples' comma-separated files, and what ends it. */
const EXAMPLE_CELL = /((?:"[^"]*")+|[^,\r\n]*)(,|\r?\n)/g;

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

/** Excel needs the BOM to read UTF-8. */
function csvFile(lines: string[][], name: string): File {
  return new File(["\uFEFF", ...lines.map((cells) => `${cells.join()}\r\n`)], name);
}

/** A header and one row, without the `omitted` variables, unless that leaves a blank row. */
export function asCsv(variables: Record<string, Variable>, values: Values, omitted: string[]): File {
  const remaining = columnsOf(without(variables, omitted), values);
  const columns = remaining.some(([, cell]) => cell) ? remaining : columnsOf(variables, values);
  const header = columns.map(([name]) => name);
  const row = columns.map(([, cell]) => (/[",;\t\r\n]/.test(cell) ? `"${cell.replaceAll('"', '""')}"` : cell));
  return csvFile([header, row], "rows.csv");
}

/** An example's file without the `omitted` variables, or nothing if it has no others. */
export async function withoutColumns(
  example: File,
  variables: Record<string, Variable>,
  omitted: string[],
): Promise<File | undefined> {
  const lines: string[][] = [];
  const cells: string[] = [];
  for (const [, cell = "", end] of `${(await example.text()).trimEnd()}\n`.matchAll(EXAMPLE_CELL)) {
    cells.push(cell);
    if (end !== ",") lines.push(cells.splice(0));
  }
  const names = (lines[0] ?? []).map((column) => column.replace(/\..*/, ""));
  const isKept = names.map((name) => !omitted.includes(name));
  if (isKept.every(Boolean)) return example;
  if (!names.some((name, index) => isKept[index] && Object.hasOwn(variables, name))) return undefined;
  const kept = lines.map((line) => line.filter((_, index) => isKept[index]));
  return csvFile(kept, example.name);
}

/** The declarations without the values that saving changes. */
export function shapeOf(variables: unknown): string {
  return JSON.stringify(variables, (name, value: unknown) =>
    ["example", "default"].includes(name) ? undefined : value,
  );
}
