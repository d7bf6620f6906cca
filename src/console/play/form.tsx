/** The section of a template's variables: the form, its CSV file, and the cells of an opened row. */
import type { JSX } from "preact";
import type { BatchDryRunRow } from "../shared/api";
import type { Values, Variable } from "./composition";
import { wordsOf } from "./labels";
import { without } from "./values";
import { Fields } from "./variables";

interface FormProps {
  variables: Record<string, Variable>;
  values: Values;
  /** The entered values that apply to every row of a batch. */
  shared: Values;
  row?: BatchDryRunRow;
  onEnter: (update: (entered: Values) => Values) => void;
  onDownload: () => void;
}

export function Form({ variables, values, shared, row, onEnter, onDownload }: FormProps): JSX.Element {
  const editable = without(variables, Object.keys(row?.values ?? {}));
  const names = Object.keys(shared);
  const enter = (name: string, value: unknown): void => onEnter((entered) => ({ ...entered, [name]: value }));
  return (
    <section class="variables" aria-label="Variables">
      <p class="row">
        <button onClick={onDownload}>Download CSV</button>
        <span class="muted">Drop a CSV file and its media to render each row.</span>
      </p>
      {row && (
        <fieldset class="cells" disabled>
          <legend>Row {row.row}: edit these cells in the file</legend>
          <Fields variables={without(variables, Object.keys(editable))} values={values} onChange={enter} />
        </fieldset>
      )}
      <Fields variables={editable} values={values} onChange={enter} />
      {names.length > 0 && (
        <div class="row entered" role="group" aria-label="Entered values">
          <span class="muted">For every row:</span>
          {names.map((name) => (
            <button
              key={name}
              title={`Reset ${wordsOf(name)}`}
              onClick={() => onEnter((entered) => without(entered, [name]))}
            >
              {wordsOf(name)} <span aria-hidden="true">×</span>
            </button>
          ))}
        </div>
      )}
    </section>
  );
}
