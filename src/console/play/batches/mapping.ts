/** Which column of a file fills which variable. The server finds the header, and matches its names. */
import type { BatchHeader } from "../../shared/api";
import { type Composition, steps } from "../document/composition";

/** How a file is read, as far as the user has said. */
export interface Choices {
  /** By default, the server chooses it. */
  headerRow?: number;
  /** Targets by column index. "" leaves a column unused. */
  mapping: Record<number, string>;
  /** Expressions by target. */
  formulas: Record<string, string>;
  where: string;
  /** A column's name, `WHOLE_FILE`, or "" for a video of each row. */
  groupBy: string;
}

export const WHOLE_FILE = "*";
export const NO_CHOICES: Choices = { mapping: {}, formulas: {}, where: "", groupBy: "" };

/** What a column fills: `price`, `slides.1.photo`, or in grouped rows `slides.photo`. `path` is like `slides[0].photo`. */
export function targetAt(path: string, { groupBy }: Choices): string {
  const [name = "", index, field] = steps(path);
  if (typeof index !== "number" || field === undefined) return String(name);
  return groupBy ? `${name}.${field}` : `${name}.${index + 1}.${field}`;
}

export function variableOf(target: string): string {
  return target.replace(/\..*/, "");
}

/** All that a column can fill. Of a list, that is the items among `taken`, and the next. */
export function targetsOf({ variables }: Composition, { groupBy }: Choices, taken: string[]): string[] {
  return Object.entries(variables ?? {}).flatMap(([name, variable]) => {
    const fields = Object.keys(variable?.fields ?? {});
    if (!fields.length) return name;
    if (groupBy) return fields.map((field) => `${name}.${field}`);
    const numbers = taken.filter((target) => variableOf(target) === name).map((target) => Number(target.split(".")[1]));
    const items = Array.from({ length: Math.max(0, ...numbers.filter(Boolean)) + 1 }, (_, index) => index + 1);
    return items.flatMap((item) => fields.map((field) => `${name}.${item}.${field}`));
  });
}

/** The target that each column's name matches, or "". */
export function matchedTargets(header: BatchHeader | undefined, choices: Choices): string[] {
  return (header?.columns ?? []).map(({ matches }) => (matches ? targetAt(matches, choices) : ""));
}

/** The target of each column, or "". */
export function chosenTargets(header: BatchHeader | undefined, choices: Choices): string[] {
  return matchedTargets(header, choices).map((target, column) => choices.mapping[column] ?? target);
}

/** The formulas that are not blank. */
export function formulasOf({ formulas }: Choices): Record<string, string> {
  return Object.fromEntries(Object.entries(formulas).filter(([, text]) => text.trim()));
}

/** The variables that the file fills, in the order of its columns. */
export function filledBy(header: BatchHeader | undefined, choices: Choices): string[] {
  const targets = [...chosenTargets(header, choices), ...Object.keys(formulasOf(choices))];
  return [...new Set(targets.filter(Boolean).map(variableOf))];
}

/** A batch's `columns`: the formulas, and the targets for which the user has overruled the names. */
export function columnsOf(header: BatchHeader | undefined, choices: Choices): Record<string, string> {
  const names = (header?.columns ?? []).map(({ name }) => name);
  const matched = matchedTargets(header, choices);
  const chosen = chosenTargets(header, choices);
  const overruled = chosen.flatMap((target, column) =>
    target === matched[column] ? [] : [target, matched[column] ?? ""],
  );
  function sourceOf(target: string): string {
    const column = chosen.indexOf(target);
    const name = names[column];
    if (name === undefined) return "{{ none }}";
    // A name finds the first column that has it.
    return name.trim() && names.indexOf(name) === column ? name : `{{ row[${column}] }}`;
  }
  const mapped = overruled.filter(Boolean).map((target) => [target, sourceOf(target)] as const);
  return { ...Object.fromEntries(mapped), ...formulasOf(choices) };
}

/** A column's name, or else its letters in a spreadsheet. */
export function columnLabel(header: BatchHeader | undefined, column: number): string {
  const lettersOf = (index: number): string =>
    index < 0 ? "" : lettersOf(Math.floor(index / 26) - 1) + String.fromCodePoint(65 + (index % 26));
  return header?.columns[column]?.name.trim() || lettersOf(column);
}

/** The choices for a file whose columns had `names`, as far as they apply to another. Nothing if no name recurs. */
export function carriedOver(
  choices: Choices,
  names: string[],
  header: BatchHeader,
  { variables }: Composition,
): Choices | undefined {
  const own = { file_row: header.file_row, cells: header.columns.map(({ name }) => name) };
  const named = names.map((name) => name.trim()).filter(Boolean);
  const recurring = (cells: string[]): number =>
    named.filter((name) => cells.some((cell) => cell.trim() === name)).length;
  const best = header.first_rows.reduce(
    (best, row) => (recurring(row.cells) > recurring(best.cells) ? row : best),
    own,
  );
  if (!recurring(best.cells)) return undefined;
  // Columns of one name are told apart by their order.
  const keysOf = (all: string[]): string[] =>
    all.map(
      (name, column) => `${name.trim()} ${all.slice(0, column).filter((one) => one.trim() === name.trim()).length}`,
    );
  const before = keysOf(names);
  const previous = keysOf(best.cells).map((key) => before.indexOf(key));
  const isSame = recurring(best.cells) === named.length;
  const kept = isSame ? choices : NO_CHOICES;
  const exists = (target: string): boolean => Object.hasOwn(variables ?? {}, variableOf(target));
  // A new column with a variable's name fills it.
  const taken = best === own ? matchedTargets(header, kept).filter((_, column) => previous[column] === -1) : [];
  const mapping = previous.flatMap((old, column) => {
    const target = choices.mapping[old];
    const applies = target === "" || (target && exists(target) && !taken.includes(target));
    return applies && (isSame || best.cells[column]?.trim()) ? [[column, target] as const] : [];
  });
  return {
    headerRow: best.file_row,
    mapping: Object.fromEntries(mapping),
    formulas: Object.fromEntries(Object.entries(kept.formulas).filter(([target]) => exists(target))),
    where: kept.where,
    groupBy: kept.groupBy,
  };
}
