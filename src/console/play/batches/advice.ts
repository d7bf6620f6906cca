/** Restates the server's messages, which are for programs and the CLI, by a file's rows and columns and the dialog's controls. */
import type { BatchHeader, Problem } from "../../shared/api";
import { type Composition, steps, valueAt } from "../document/composition";
import { listOf, wordsOf } from "../document/labels";
import { type Choices, NO_CHOICES, chosenTargets, columnLabel, formulasOf, targetAt, variableOf } from "./mapping";

/** The file that a problem is about. */
export interface Source {
  template: Composition;
  header?: BatchHeader;
  choices: Choices;
  /** Whether it fills a list of the form, which has none of the dialog's controls. */
  isList?: boolean;
}

/** For the rows of a batch whose file is no longer open. */
export const UNKNOWN_SOURCE: Source = { template: {}, choices: NO_CHOICES };

const ROWS = /^((?:first in )?file rows? [^:]*): /;
const VALUE_PATH = /^(?:rows\[\d+\]|rows|values|columns)\.(.+)/;
/** The design's field and its formula, which precede the cause. */
const DESIGN_FIELD = /^(?:(?:[\w.]+\[\d+\][\w.[\]]*|[a-z]+[_.][\w.]+): )?(?:\{\{(.*?)\}\}: )?/s;

/** Advice for other clients, with what replaces it in the dialog, and in a list if that differs. */
const REMEDIES: [advice: RegExp, inDialog: string, inList?: string][] = [
  [
    /^(no header row names|row \d+ names no variable).*/s,
    "no column has a variable's name; choose each column's variable above, or another header row",
  ],
  [
    /; (if a column is meant|columns or --column).*/s,
    "; choose each column's variable above",
    "; name the columns like the fields",
  ],
  [/(?<=^unknown variable .*did you mean .*\?)$/, " Choose that column's variable above", ""],
  [
    /; use a placeholder that differs in every row, or set number_dup.*/s,
    "; change the cell, or number duplicate file names",
  ],
  [
    /exclude (it|them|that row|such rows) with where( \(--where in the CLI\))?/,
    "exclude $1 with “Only rows where”",
    "delete $1",
  ],
  [/^(must be an absolute URL.*); to use a local file.*/s, "the cell needs a URL, or the name of a file that you add"],
  [/^an operand is null.*/s, "the design calculates with a blank cell; fill it in"],
  [/^unable to calculate (.*)/s, "the design cannot calculate $1; correct the cell"],
  [/^(\d+ characters exceed the limit of \d+)$/, "$1; shorten the text"],
  [/remove it with the filter striptags.*/s, "remove it from the cell"],
  [/convert the amount in columns/, "convert the amount"],
  [/choose one in columns.*/s, "leave one"],
  [/set charset, or save it as UTF-8/, "save it as CSV in UTF-8"],
  [/set charset if that is wrong/, "if its letters look wrong, save it as CSV in UTF-8"],
  [/the group_by column/, "the column of “One video for each”"],
  [/^it has more cells than the header.*/s, "$&, or choose another header row", "$&"],
];

function targetOf({ path }: Problem, { choices }: Source): string | undefined {
  const value = VALUE_PATH.exec(path ?? "")?.[1];
  if (value === undefined) return undefined;
  return value.includes("[") ? targetAt(value, choices) : value;
}

/** The columns that fill one of `targets`, or a field of it. */
function columnsFor(targets: string[], { header, choices }: Source): string[] {
  const fills = (target: string): boolean => targets.includes(target) || targets.includes(variableOf(target));
  return chosenTargets(header, choices).flatMap((target, column) =>
    target && fills(target) ? `“${columnLabel(header, column)}”` : [],
  );
}

/** What to look at: a formula, the columns, or else the variable. `formula` is the design's that has failed. */
export function placeOf(problem: Problem, source: Source, formula = ""): string {
  if (problem.path === "where") return "“Only rows where”";
  const target = targetOf(problem, source);
  if (target && Object.hasOwn(formulasOf(source.choices), target)) return `formula for ${wordsOf(target)}`;
  const columns = columnsFor(target ? [target] : (formula.match(/\w+/g) ?? []), source);
  if (columns.length) return `${columns.length === 1 ? "column" : "columns"} ${listOf(columns)}`;
  return target ? wordsOf(target) : "";
}

/** Whether a path such as `rows[0].shots[1].photo` is that of a `url` variable or field. */
export function isMediaCell({ variables }: Composition, path: string): boolean {
  const location = steps(path)
    .slice(2)
    .map((step) => (typeof step === "number" ? "fields" : step));
  return valueAt(variables, [...location, "type"]) === "url";
}

function sentence(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1) + (/[.?]$/.test(text) ? "" : ".");
}

/** A problem of the file as a sentence without a path. One of the design keeps both. */
export function inFileTerms<T extends Problem>(problem: T, source: Source): T {
  if (!/^(rows|values|columns|where|header_row|group_by)\b/.test(problem.path ?? "")) {
    return { ...problem, message: problem.message.replace(/\bfile (?=rows? \d)/g, "") };
  }
  const rows = ROWS.exec(problem.message)?.[1]?.replace("file ", "") ?? "";
  const detail = problem.message.replace(ROWS, "").replace(/\bfile (?=rows? \d)/g, "");
  const [prefix = "", formula] = DESIGN_FIELD.exec(detail) ?? [];
  const place = placeOf(problem, source, formula);
  const target = targetOf(problem, source);
  let cause = detail.slice(prefix.length);
  if (problem.code === "required" && target) {
    const name = wordsOf(target);
    if (source.header && place === name) {
      const isShown = source.template.variables?.[target]?.example !== undefined;
      const forAllRows = isShown ? "tick its shown value below" : "give all rows one value under Variables";
      const remedy = source.isList ? "Add its column." : `Choose its column above, or ${forAllRows}.`;
      return { ...problem, path: "", message: `No column fills ${name}. ${remedy}` };
    }
    cause = `${place.startsWith("formula") ? "the result" : "the cell"} is blank, but the design needs ${name}; fill it in`;
  }
  for (const [advice, inDialog, inList = inDialog] of REMEDIES)
    cause = cause.replace(advice, source.isList ? inList : inDialog);
  const location = [rows, place].filter(Boolean).join(", ");
  return { ...problem, path: "", message: sentence(location ? `${location}: ${cause}` : cause) };
}

/** Without repeats: a cell that several elements show has an error for each. */
export function allInFileTerms<T extends Problem>(problems: T[], source: Source): T[] {
  const restated = problems.map((problem) => inFileTerms(problem, source));
  return [...new Map(restated.map((problem) => [`${problem.path} ${problem.message}`, problem])).values()];
}
