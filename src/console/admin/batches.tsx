import type { JSX } from "preact";
import { type Batch, type NodeList, isActive, request } from "../shared/api";
import { Alert, Badge, Progress, RowCounts } from "../shared/components";
import { dateTime, plural } from "../shared/format";
import { type Resource, useAction, usePoll } from "../shared/hooks";
import { Controls } from "./access";
import { List, Loaded, Metadata, STATUSES } from "./layout";
import { batchWaitingReason } from "./waiting";

export function useBatch(id: string | undefined): Resource<Batch> {
  return usePoll<Batch>(id && `admin/v1/batches/${encodeURIComponent(id)}`);
}

export function batchLink(id: string): JSX.Element {
  return (
    <a href={`#/renders?batch_id=${id}`}>
      <code>{id}</code>
    </a>
  );
}

export function canRetry({ status, purged, rows, deliveries }: Batch): boolean {
  return !isActive(status) && !purged && rows.failed + rows.cancelled + deliveries.failed > 0;
}

/** Asks first, and then opens the new batch. */
export async function retryBatch({ id, rows }: Batch): Promise<void> {
  const question =
    `Retry ${id}? A new batch keeps its ${plural(rows.completed, "completed row")} and renders the others. ` +
    "The client gets the complete manifest and ZIP archive under the new batch's ID.";
  if (!confirm(question)) return;
  const retry = await request<Batch>("POST", `admin/v1/batches/${id}/retry`);
  location.hash = `/renders?batch_id=${retry.id}`;
}

function BatchActions({ batch }: { batch: Batch }): JSX.Element {
  const action = useAction();
  function cancel(): void {
    if (confirm(`Cancel the unfinished rows of ${batch.id}?`))
      action.run(() => request("POST", `admin/v1/batches/${batch.id}/cancel`));
  }
  return (
    <Controls>
      {isActive(batch.status) && (
        <button class="danger" disabled={action.isBusy} onClick={cancel}>
          Cancel
        </button>
      )}
      {canRetry(batch) && (
        <button disabled={action.isBusy} onClick={() => action.run(() => retryBatch(batch))}>
          Retry batch
        </button>
      )}
      <Alert error={action.error} />
    </Controls>
  );
}

function Details({ batch, nodes }: { batch: Batch; nodes?: NodeList }): JSX.Element {
  return (
    <div class="row muted">
      {isActive(batch.status) && <Progress fraction={batch.progress} />}
      {batchWaitingReason(batch, nodes) ?? batch.error?.code}
    </div>
  );
}

/** Heads the list of a batch's renders. `listed` counts those that have not failed or been cancelled, if the list is whole. */
export function BatchSummary({ id, listed = Infinity }: { id: string; listed?: number }): JSX.Element {
  const resource = useBatch(id);
  const nodes = usePoll<NodeList>("admin/v1/nodes").data;
  return (
    <Loaded resource={resource}>
      {(batch) => (
        <section class="card stack" aria-label="Batch">
          <div class="row">
            <code>{batch.id}</code>
            <Badge state={batch.status} />
            <RowCounts batch={batch} />
            <div class="grow">
              <Details batch={batch} nodes={nodes} />
            </div>
            <BatchActions batch={batch} />
          </div>
          {batch.project && (
            <p>
              Project {batch.project.id}, version {batch.project.version}
            </p>
          )}
          <small class="muted">
            Row numbers count the batch's rows, without a file's header and blank rows.
            {!isActive(batch.status) &&
              !batch.purged &&
              batch.rows.completed > listed &&
              " Rows that a retry has kept are listed under the batch that rendered them."}
          </small>
        </section>
      )}
    </Loaded>
  );
}

export function Batches({ query }: { query: URLSearchParams }): JSX.Element {
  const nodes = usePoll<NodeList>("admin/v1/nodes").data;
  return (
    <List<Batch>
      path="admin/v1/batches"
      query={query}
      statuses={STATUSES}
      empty="No batches."
      columns={{
        Batch: (batch) => (
          <>
            {batchLink(batch.id)}
            <Metadata of={batch} />
          </>
        ),
        Status: (batch) => <Badge state={batch.status} />,
        Rows: (batch) => <RowCounts batch={batch} />,
        Details: (batch) => <Details batch={batch} nodes={nodes} />,
        "Cache hits": (batch) => `${batch.segments_from_cache} of ${batch.segments}`,
        Workspace: (batch) => batch.workspace_id,
        Created: (batch) => dateTime(batch.created_at),
        Actions: (batch) => <BatchActions batch={batch} />,
      }}
    />
  );
}
