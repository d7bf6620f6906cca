/** Says what the blank cells of an optional variable become, and lets the user choose. */
import type { JSX } from "preact";
import type { Variable } from "../document/composition";
import { wordsOf } from "../document/labels";
import { NamedValue } from "../widgets/value";
import { type Blank, type BlankRule, isEmpty } from "./blanks";
import { listed } from "./matches";

interface BlankCellsProps {
  blank: Blank;
  variable?: Variable;
  onChoose: (rule: BlankRule) => void;
}

export function BlankCells({ blank, variable, onChoose }: BlankCellsProps): JSX.Element {
  const { name, rows, isShared, rule } = blank;
  const value = rule === "unshare" ? variable?.default : blank.value;
  const takesValue = rule !== "invalid" && !isEmpty(value);
  const numbers = `${rows.length === 1 ? "row" : "rows"} ${listed(rows.map(String))}`;
  const origin = isShared && rule !== "unshare" ? "the shared value" : "the design's default";
  const refusal = rule === "invalid" ? "makes its row invalid." : "stays empty.";
  const choice = (one: BlankRule, label: string): JSX.Element => (
    <button aria-pressed={rule === one} onClick={() => onChoose(one)}>
      {label}
    </button>
  );
  return (
    <div class={`notice row blanks ${rule ? "" : "warn"}`} role="group" aria-label={`Blank cells of ${wordsOf(name)}`}>
      <span>
        <b>{rows.length ? `${wordsOf(name)} is blank in ${numbers}.` : `${wordsOf(name)}:`}</b> A blank cell{" "}
        {takesValue ? `takes ${origin}:` : refusal}
      </span>
      {takesValue && (
        <dl>
          <NamedValue name={name} variable={variable} value={value} />
        </dl>
      )}
      <span class="row">
        {choice("keep", "Keep the value")}
        {(isShared || rule === "unshare") && choice("unshare", "Stop sharing it")}
        {choice("invalid", "Treat as invalid")}
      </span>
    </div>
  );
}
