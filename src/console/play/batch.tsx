/** Validates a CSV file, starts its batch and follows it. */
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import {
  type Batch,
  type BatchDryRun,
  type BatchRow,
  type BatchRowList,
  type Project,
  isActive,
  reachableUrl,
  request,
  send,
} from "../shared/api";
import { Alert, Badge, Dialog, Problems, Progress, RowCounts, Thumbnail } from "../shared/components";
import { plural } from "../shared/format";
import { useAction, usePoll } from "../shared/hooks";
import { type Composition, asText } from "./composition";
import { type Rows, download } from "./rows";

/** CSV needs a project. A temporary one leaves the open project unchanged; the batch has its own copy of the template. */
async function post<T>(text: string, rows: File, query: string): Promise<T> {
  const { id } = await request<Project>("POST", "v1/projects", `{"render_request": ${text}}`);
  return request<T>("POST", `v1/batches?project_id=${id}${query}`, rows).finally(() =>
    send("DELETE", `v1/projects/${id}`),
  );
}

export function BatchDialog({ text, rows, onClose }: { text: string; rows: Rows; onClose: () => void }): JSX.Element {
  const [checked, setChecked] = useState<BatchDryRun>();
  const [id, setId] = useState("");
  const [numbersDuplicates, setNumbersDuplicates] = useState(false);
  const action = useAction();
  const query = numbersDuplicates ? "&number_duplicates=true" : "";
  useEffect(() => action.run(async () => setChecked(await post(text, rows.file, `${query}&dry_run=true`))), [query]);
  const start = (): void => action.run(async () => setId((await post<Batch>(text, rows.file, query)).id));
  function numberDuplicates(): void {
    setChecked(undefined);
    setNumbersDuplicates(true);
  }
  return (
    <Dialog
      title={`Batch of ${rows.file.name}`}
      onClose={onClose}
      actions={
        checked?.valid &&
        !id && (
          <button class="primary" disabled={action.isBusy} onClick={start}>
            Start {plural(checked.row_count, "render")}
          </button>
        )
      }
    >
      <Alert error={action.error} />
      {!id && !action.error && (
        <p role="status">{checked ? (checked.valid ? "Every row is valid." : "Nothing was queued.") : "Validating…"}</p>
      )}
      {!!checked?.violations.length && (
        <div class={`notice ${checked.valid ? "warn" : "bad"}`}>
          <Problems problems={checked.violations} />
        </div>
      )}
      {checked?.violations.some(({ message }) => message.includes("number_duplicates")) && (
        <button onClick={numberDuplicates}>Number duplicate file names</button>
      )}
      {!id && rows.samples.length > 0 && <p class="muted">From the examples: {rows.samples.join(", ")}</p>}
      {id && <Running id={id} template={JSON.parse(text) as Composition} />}
    </Dialog>
  );
}

/** The output's file name. Until there is one, or if it is only the render's ID, the row's first text. */
function labelOf(
  { values, render }: Pick<BatchRow, "values" | "render">,
  { variables, output_filename }: Composition,
): string {
  if (render?.output && output_filename) return render.output.filename;
  const texts = Object.entries(variables ?? {}).filter(([, { type }]) => type === "text");
  return texts.map(([name]) => asText(values?.[name])).find(Boolean) ?? "";
}

function Running({ id, template }: { id: string; template: Composition }): JSX.Element {
  const path = `v1/batches/${id}`;
  const { data: batch, error, reload } = usePoll<Batch>(path, (batch) => !isActive(batch.status), 1000);
  const page = usePoll<BatchRowList>(
    `${path}/rows?limit=100`,
    ({ data }) => data.every((row) => !isActive(row.status)),
    1000,
  );
  const action = useAction(reload);
  async function downloadManifest(): Promise<void> {
    download(await (await send("GET", `${path}/manifest?format=csv`)).blob(), "manifest.csv");
  }
  return (
    <>
      {batch && (
        <div class="row">
          <span role="status">
            <Badge state={batch.status} /> <RowCounts batch={batch} />
          </span>
          <span class="grow">{isActive(batch.status) && <Progress fraction={batch.progress} />}</span>
          {isActive(batch.status) && (
            <button class="danger" onClick={() => action.run(() => request("DELETE", path))}>
              Cancel batch
            </button>
          )}
          <button onClick={() => action.run(downloadManifest)}>Download manifest</button>
        </div>
      )}
      <Alert error={error ?? action.error ?? batch?.error} />
      <ul>
        {page.data?.data.map(({ row, status, values, render }) => (
          <li class="row" key={row}>
            <Thumbnail output={render?.output} />
            <span class="grow clipped">
              {row}. {labelOf({ values, render }, template)}
            </span>
            {render?.output?.url ? (
              <a href={reachableUrl(render.output.url)} download>
                Download
              </a>
            ) : (
              <Badge state={status} />
            )}
            <Alert error={render?.error} />
          </li>
        ))}
      </ul>
      <p class="muted">
        <code>{id}</code>
        {isActive(batch?.status) && " continues if you close this."}
        {page.data?.has_more && " The manifest has all rows."}
      </p>
    </>
  );
}
