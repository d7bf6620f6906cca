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
