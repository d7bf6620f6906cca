/** Follows a batch, and offers its files. */
import type { JSX } from "preact";
import {
  type Batch,
  type BatchRow,
  type BatchRowList,
  type Download,
  type Problem,
  download,
  isActive,
  reachableUrl,
  request,
  send,
} from "../../shared/api";
import { Alert, Badge, Progress, RowCounts, Thumbnail } from "../../shared/components";
import { useAction, usePoll } from "../../shared/hooks";
import type { Composition } from "../document/composition";
import { Warnings } from "../widgets/warnings";
import { type Source, UNKNOWN_SOURCE, inFileTerms } from "./advice";
import { firstText, rowNumber } from "./rows";

/** The output's file name. Until there is one, or if it is only the render's ID, the row's first text. */
function labelOf({ values, render }: Pick<BatchRow, "values" | "render">, template?: Composition): string {
  if (!template) return render?.output?.filename ?? "";
  return render?.output && template.output_filename ? render.output.filename : firstText(template, values);
}

export function Running({ id, source }: { id: string; source: Source }): JSX.Element {
  const { data: batch, error, reload } = usePoll<Batch>(`v1/batches/${id}`, (batch) => !isActive(batch.status), 1000);
  return (
    <>
      {batch && <BatchStatus batch={batch} onChange={reload} />}
      <Alert error={error} />
      <BatchRows id={id} source={source} />
      <p class="muted">
        <code>{id}</code> {isActive(batch?.status) ? "continues" : "stays"} under Recent if you close this.
      </p>
    </>
  );
}

export function BatchStatus({ batch, onChange }: { batch: Batch; onChange: () => void }): JSX.Element {
  const path = `v1/batches/${batch.id}`;
  const action = useAction(onChange);
  async function downloadManifest(): Promise<void> {
    download(await (await send("GET", `${path}/manifest?format=csv`)).blob(), "manifest.csv");
  }
  /** The URL expires, so each click signs one. The browser streams it to disk. */
  async function downloadArchive(): Promise<void> {
    const { url } = await request<Download>("GET", `${path}/download?redirect=false`);
    Object.assign(document.createElement("a"), { href: reachableUrl(url), download: "" }).click();
  }
  return (
    <>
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
        {!batch.purged && <button onClick={() => action.run(downloadManifest)}>Download manifest</button>}
        {!isActive(batch.status) && batch.rows.completed > 0 && !batch.purged && (
          <button class="primary" onClick={() => action.run(downloadArchive)}>
            Download ZIP
          </button>
        )}
      </div>
      <Alert error={action.error ?? batch.error} />
    </>
  );
}

export function BatchRows({ id, source }: { id: string; source?: Source }): JSX.Element {
  const restated = (problem: Problem): Problem => inFileTerms(problem, source ?? UNKNOWN_SOURCE);
  const page = usePoll<BatchRowList>(
    `v1/batches/${id}/rows?limit=100`,
    ({ data }) => data.every((row) => !isActive(row.status)),
    1000,
  );
  return (
    <>
      <ul class="batch-rows">
        {page.data?.data.map(({ row, file_row, status, values, errors, render }) => (
          <li class="row" key={row}>
            <Thumbnail output={render?.output} />
            <span class="grow clipped">
              Row {rowNumber({ row, file_row })}: {labelOf({ values, render }, source?.template)}
            </span>
            {render?.output?.url ? (
              <a href={reachableUrl(render.output.url)} download>
                Download
              </a>
            ) : (
              <Badge state={status} />
            )}
            <Alert error={render?.error ?? (errors?.[0] && restated(errors[0]))} />
            <Warnings warnings={render?.warnings.map(restated) ?? []} />
          </li>
        ))}
      </ul>
      {page.data?.has_more && <p class="muted">The manifest has all rows.</p>}
    </>
  );
}
