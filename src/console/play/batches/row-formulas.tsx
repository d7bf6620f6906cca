/** The expressions that select a file's rows, and compute variables from their cells. */
import type { JSX } from "preact";
import type { Composition } from "../document/composition";
import { wordsOf } from "../document/labels";
import { type Choices, targetsOf } from "./mapping";

interface FormulaFieldsProps {
  template: Composition;
  choices: Choices;
  onChange: (changes: Partial<Choices>) => void;
}

/** A field applies when it loses the focus, or on Enter, because each change validates the whole file. */
export function FormulaFields({ template, choices, onChange }: FormulaFieldsProps): JSX.Element {
  const { where, formulas } = choices;
  const names = targetsOf(template, choices, Object.keys(formulas));
  const setColumn = (name: string, text: string): void => onChange({ formulas: { ...formulas, [name]: text } });
  return (
    <div class="row-formulas">
      <label>
        Only rows where
        <input
          placeholder='status == "Active"'
          spellcheck={false}
          defaultValue={where}
          onChange={(event) => onChange({ where: event.currentTarget.value })}
        />
      </label>
      {Object.entries(formulas).map(([name, text]) => (
        <label key={name}>
          Formula for {wordsOf(name)}
          <input
            placeholder='{{ row["Distance"] / 1000 }}'
            spellcheck={false}
            defaultValue={text}
            onChange={(event) => setColumn(name, event.currentTarget.value)}
          />
        </label>
      ))}
      <select aria-label="Compute a variable" value="" onChange={(event) => setColumn(event.currentTarget.value, "")}>
        <option value="">Compute a variable…</option>
        {names
          .filter((name) => !Object.hasOwn(formulas, name))
          .map((name) => (
            <option key={name} value={name}>
              {wordsOf(name)}
            </option>
          ))}
      </select>
    </div>
  );
}
