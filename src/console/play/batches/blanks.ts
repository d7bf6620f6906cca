/** The blank cells of optional variables, which take the shared value or the default. */
import type { BatchDryRun } from "../../shared/api";
import { type Variable, asText } from "../document/composition";
import { without } from "../document/values";
import { type BatchInput, rowNumber } from "./rows";

/** What the user wants for a variable's blank cells: the value that they take, its default, or an error. */
export type BlankRule = "keep" | "unshare" | "invalid";
export type BlankRules = Record<string, BlankRule>;

export interface Blank {
  name: string;
  /** As the file numbers them. */
  rows: number[];
  /** What the rows take unless a rule says otherwise. */
  value: unknown;
  isShared: boolean;
  rule?: BlankRule;
}

export function isEmpty(value: unknown): boolean {
  return Array.isArray(value) ? !value.length : value === false || !asText(value);
}

/** The variables whose blank cells take no shared value. */
export function unsharedBy(rules: BlankRules = {}): string[] {
  return Object.keys(rules).filter((name) => rules[name] !== "keep");
}

/** The input of one batch. The design and the form stay as they are. */
export function withBlankRules(input: BatchInput, rules: BlankRules = {}): BatchInput {
  const { template, shared, rows } = input;
  const names = unsharedBy(rules);
  if (!names.length) return input;
  const variables = Object.entries(template.variables ?? {}).map(([name, variable]): [string, Variable] => [
    name,
    rules[name] === "invalid" ? { ...variable, default: undefined } : variable,
  ]);
  return {
    template: { ...template, variables: Object.fromEntries(variables), values: without(template.values ?? {}, names) },
    shared: without(shared, names),
    rows,
  };
}

/** Those of the `filled` variables whose blank cells take a value, and all that have a rule, so that it can be changed. */
export function blanksOf(
  { template, shared }: BatchInput,
  filled: string[],
  checked: BatchDryRun | undefined,
  rules: BlankRules = {},
): Blank[] {
  const given = { ...template.values, ...shared };
  const skipped = new Set(checked?.invalid_rows?.map(({ row }) => row));
  const ruleOf = new Map(Object.entries(rules));
  return [...new Set([...filled, ...ruleOf.keys()])].flatMap((name) => {
    const fallback = template.variables?.[name]?.default;
    const rule = ruleOf.get(name);
    const value = given[name] ?? fallback;
    const rows = (checked?.rows ?? [])
      .filter(({ row, values }) => !Object.hasOwn(values, name) && (rule === "invalid" || !skipped.has(row)))
      .map(rowNumber);
    const isShared = JSON.stringify(value) !== JSON.stringify(fallback);
    const matters = rule ?? (rows.length > 0 && !isEmpty(value));
    return fallback !== undefined && matters ? [{ name, rows, value, isShared, rule }] : [];
  });
}
