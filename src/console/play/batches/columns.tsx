/** Chooses a file's header row, and the variable that each column fills. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { BatchHeader } from "../../shared/api";
import type { Composition } from "../document/composition";
import { wordsOf } from "../document/labels";
import { type Choices, WHOLE_FILE, chosenTargets, columnLabel, matchedTargets, targetsOf } from "./mapping";

/** The characters of a row in the list of header rows. */
const MAX_SHOWN = 60;

interface ColumnsProps {
  template: Composition;
  header: BatchHeader;
  choices: Choices;
  /** While another header row is being read, `header` is the previous one. */
  isStale: boolean;
  onChange: (changes: Partial<Choices>) => void;
}

function excerptOf(cells: string[]): string {
  const text = cells.filter(Boolean).join(", ");
  return text.length > MAX_SHOWN ? `${text.slice(0, MAX_SHOWN)}…` : text;
}

export function HeaderRow({ header, choices, onChange }: ColumnsProps): JSX.Element {
  const own = { file_row: header.file_row, cells: header.columns.map(({ name }) => name) };
  const isListed = header.first_rows.some(({ file_row }) => file_row === own.file_row);
  return (
    <label class="row">
      Header
      <select
        value={choices.headerRow ?? header.file_row}
        onChange={(event) => onChange({ headerRow: Number(event.currentTarget.value), mapping: {}, groupBy: "" })}
      >
        {[...header.first_rows, ...(isListed ? [] : [own])].map(({ file_row, cells }) => (
          <option value={file_row}>
            Row {file_row}: {excerptOf(cells)}
          </option>
        ))}
      </select>
    </label>
  );
}

/** Only for a template with a list whose items have no columns of their own. */
export function Grouping({ template, header, choices, onChange }: ColumnsProps): JSX.Element | null {
  const hasList = Object.values(template.variables ?? {}).some((variable) => variable?.type === "list");
  if (!hasList || header.columns.some(({ name }) => /\.\d+\./.test(name))) return null;
  function group(groupBy: string): void {
    if (!groupBy === !choices.groupBy) return onChange({ groupBy });
    // The fields of a list change their names.
    const renamed = (target: string): string => target.replace(/\.(\d+\.)?/, groupBy ? "." : ".1.");
    const mapping = Object.entries(choices.mapping).map(([column, target]) => [column, renamed(target)] as const);
    const formulas = Object.entries(choices.formulas).map(([target, text]) => [renamed(target), text] as const);
    onChange({ groupBy, mapping: Object.fromEntries(mapping), formulas: Object.fromEntries(formulas) });
  }
  return (
    <label class="row">
      One video for each
      <select value={choices.groupBy} onChange={(event) => group(event.currentTarget.value)}>
        <option value="">row</option>
        <option value={WHOLE_FILE}>file</option>
        {header.columns.map(({ name }) => name.trim() && <option value={name}>value of {name}</option>)}
      </select>
    </label>
  );
}

export function Columns({ template, header, choices, isStale, onChange }: ColumnsProps): JSX.Element {
  const matched = matchedTargets(header, choices);
  const chosen = chosenTargets(header, choices);
  const targets = targetsOf(template, choices, chosen);
  const [startsOpen] = useState(chosen.includes(""));
  function choose(column: number, target: string): void {
    const wanted = chosen.map((other) => (other === target ? "" : other)).with(column, target);
    const mapping = Object.fromEntries([...wanted.entries()].filter(([index, one]) => one !== matched[index]));
    onChange({ mapping, headerRow: header.file_row });
  }
  return (
    <details class="columns" open={startsOpen}>
      <summary>
        {chosen.filter(Boolean).length} of {chosen.length} columns fill a variable
      </summary>
      <div class="fields">
        {header.columns.map(({ sample }, column) => (
          <div class="field">
            <b class="clipped">{columnLabel(header, column)}</b>
            <small class="muted clipped">{sample || "–"}</small>
            <select
              aria-label={`Column ${columnLabel(header, column)}`}
              value={chosen[column]}
              disabled={isStale}
              onChange={(event) => choose(column, event.currentTarget.value)}
            >
              {[...new Set(["", ...targets, matched[column] ?? "", chosen[column] ?? ""])].map((target) => (
                <option value={target}>{wordsOf(target) || "Not used"}</option>
              ))}
            </select>
          </div>
        ))}
      </div>
    </details>
  );
}
