/** The section of a template's variables: the form, its CSV file, and the cells of an opened row. */
import type { JSX } from "preact";
import { download } from "../../shared/api";
import { asCsv, shapeOf, withoutColumns } from "../batches/csv";
import { rowNumber } from "../batches/rows";
import { changeValues } from "../commands/command";
import type { Composition } from "../document/composition";
import { wordsOf } from "../document/labels";
import { sharedValues, without } from "../document/values";
import { addFiles } from "../shell/drops";
import { run } from "../state/dispatch";
import * as store from "../state/store";
import * as ui from "../state/ui";
import { sampleFile } from "../state/upload";
import { browse } from "../widgets/media";
import { Fields, withFontOptions } from "./variables";

async function downloadRows(template: Composition, omitted: string[]): Promise<void> {
  const variables = template.variables ?? {};
  const { sample } = store.origin.value;
  const path = sample?.variables === shapeOf(variables) && sample.rows;
  const rows = path && (await withoutColumns(await sampleFile(path), variables, omitted));
  const file = rows || asCsv(variables, store.values.value ?? {}, omitted);
  download(file, file.name);
}

export function Form({ template, fonts }: { template: Composition; fonts: string[] }): JSX.Element {
  const variables = withFontOptions(template.variables ?? {}, store.text.value, fonts);
  const row = store.row.value;
  const editable = without(variables, Object.keys(row?.values ?? {}));
  const names = Object.keys(sharedValues(template, store.entered.value));
  return (
    <section class="form variables" aria-label="Variables" data-tab="Variables">
      <p class="row">
        <button title="Choose a CSV file and its media" onClick={() => browse({ multiple: true }, addFiles)}>
          Try rows…
        </button>
        <button onClick={() => ui.task(() => downloadRows(template, names))}>Download CSV</button>
        <small class="muted">Each row of a CSV file becomes a video.</small>
      </p>
      {row && (
        <fieldset class="cells" disabled>
          <legend>Row {rowNumber(row)}: edit these cells in the file</legend>
          <Fields variables={without(variables, Object.keys(editable))} location={[]} />
        </fieldset>
      )}
      <Fields variables={editable} location={[]} />
      {names.length > 0 && (
        <div class="row entered" role="group" aria-label="Entered values">
          <span class="muted">Changed:</span>
          {names.map((name) => (
            <button
              key={name}
              title={`Reset ${wordsOf(name)}`}
              onClick={() => run(changeValues((entered) => without(entered, [name])))}
            >
              {wordsOf(name)} <span aria-hidden="true">×</span>
            </button>
          ))}
        </div>
      )}
    </section>
  );
}
