/** Chooses the variable that each column of a CSV file fills. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { wordsOf } from "../document/labels";
import type { BatchInput, Mapping } from "./rows";
import { canonical } from "./sheet";

export function Columns({
  input: { template, rows },
  onMap,
}: {
  input: BatchInput;
  onMap: (mapping: Mapping) => void;
}): JSX.Element {
  const names = Object.entries(template.variables ?? {}).flatMap(([name, variable]) =>
    variable?.fields ? Object.keys(variable.fields).map((field) => `${name}.${field}`) : name,
  );
  // A header may also name a list's field by an alias, or with an item's number.
  const automatic = rows.headers.map(({ text, isMatched }) =>
    isMatched ? (names.find((name) => !name.includes(".") && canonical(name) === canonical(text)) ?? text) : "",
  );
  const chosen = automatic.map((name, column) => rows.mapping[column] ?? name);
  const [startsOpen] = useState(chosen.includes(""));
  function choose(column: number, name: string): void {
    const wanted = chosen.map((other) => (other === name ? "" : other)).with(column, name);
    onMap(Object.fromEntries([...wanted.entries()].filter(([index, one]) => one !== automatic[index])));
  }
  return (
    <details class="columns" open={startsOpen}>
      <summary>
        {chosen.filter(Boolean).length} of {chosen.length} columns fill a variable
      </summary>
      <div class="fields">
        {rows.headers.map(({ text, sample }, column) => (
          <div class="field">
            <b class="clipped">{text || column + 1}</b>
            <small class="muted clipped">{sample || "–"}</small>
            <select
              aria-label={`Column ${text || column + 1}`}
              value={chosen[column]}
              onChange={(event) => choose(column, event.currentTarget.value)}
            >
              {[...new Set(["", automatic[column] ?? "", ...names])].map((name) => (
                <option value={name}>{wordsOf(name) || "Not used"}</option>
              ))}
            </select>
          </div>
        ))}
      </div>
    </details>
  );
}
