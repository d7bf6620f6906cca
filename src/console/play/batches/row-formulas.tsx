/** The expressions that select a file's rows, and compute variables from their cells. */
import type { JSX } from "preact";
import type { Composition } from "../document/composition";
import { wordsOf } from "../document/labels";

export interface RowFormulas {
  where: string;
  /** By variable or list field. */
  columns: Record<string, string>;
}

/** The parameters of a batch, each with a leading `&`. */
export function queryOf({ where, columns }: RowFormulas): string {
  const computed = Object.entries(columns).filter(([, text]) => text.trim());
  const parameters = computed.map(([name, text]) => `&column=${encodeURIComponent(`${name}=${text}`)}`);
  return parameters.join("") + (where.trim() && `&where=${encodeURIComponent(where)}`);
}

interface FormulaFieldsProps {
  template: Composition;
  /** Whether each row adds an item to the lists. Otherwise a formula fills the first item. */
  isGrouped: boolean;
  formulas: RowFormulas;
  onChange: (formulas: RowFormulas) => void;
}

/** A field applies when it loses the focus, or on Enter, because each change validates the whole file. */
export function FormulaFields({ template, isGrouped, formulas, onChange }: FormulaFieldsProps): JSX.Element {
  const names = Object.entries(template.variables ?? {}).flatMap(([name, variable]) =>
    variable?.fields ? Object.keys(variable.fields).map((field) => `${name}${isGrouped ? "" : ".1"}.${field}`) : name,
  );
  const setColumn = (name: string, text: string): void =>
    onChange({ ...formulas, columns: { ...formulas.columns, [name]: text } });
  return (
    <div class="row-formulas">
      <label>
        Only rows where
        <input
          placeholder='status == "Active"'
          spellcheck={false}
          defaultValue={formulas.where}
          onChange={(event) => onChange({ ...formulas, where: event.currentTarget.value })}
        />
      </label>
      {Object.entries(formulas.columns).map(([name, text]) => (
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
          .filter((name) => !Object.hasOwn(formulas.columns, name))
          .map((name) => (
            <option key={name} value={name}>
              {wordsOf(name)}
            </option>
          ))}
      </select>
    </div>
  );
}
