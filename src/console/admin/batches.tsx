import type { JSX } from "preact";
import { type Batch, isActive, request } from "../shared/api";
import { Alert, Badge, Progress, RowCounts } from "../shared/components";
import { dateTime } from "../shared/format";
import { useAction } from "../shared/hooks";
import { Controls } from "./access";
import { List, Metadata, STATUSES } from "./layout";

const WAITING: Record<string, string> = {
  first_row: "The first row runs alone",
  capacity: "Earlier rows fill the slots",
  earlier_batch: "An older batch goes first",
  speech_provider: "Rows wait for a speech provider",
  provider_unavailable: "A speech provider is unavailable",
  provider_rate_limited: "A speech provider limits the rate",
  source_unavailable: "Rows wait for the origin of a source",
  quota_exceeded: "The workspace has used its quota",
  queue_full: "The queue is full",
  storage_full: "The storage is full",
  suspended: "The workspace is suspended",
};

function CancelButton({ id }: { id: string }): JSX.Element {
  const action = useAction();
  function cancel(): void {
    if (confirm(`Cancel the unfinished rows of ${id}?`))
      action.run(() => request("POST", `admin/v1/batches/${id}/cancel`));
  }
  return (
    <Controls>
      <button class="danger" disabled={action.isBusy} onClick={cancel}>
        Cancel
      </button>
      <Alert error={action.error} />
    </Controls>
  );
}

export function Batches({ query }: { query: URLSearchParams }): JSX.Element {
  return (
    <List<Batch>
      path="admin/v1/batches"
      query={query}
      statuses={STATUSES}
      empty="No batches."
      columns={{
        Batch: (batch) => (
          <>
            <a href={`#/renders?batch_id=${batch.id}`}>
              <code>{batch.id}</code>
            </a>
            <Metadata of={batch} />
          </>
        ),
        Status: (batch) => <Badge state={batch.status} />,
        Rows: (batch) => <RowCounts batch={batch} />,
        Details: (batch) => (
          <div class="row muted">
            {isActive(batch.status) && <Progress fraction={batch.progress} />}
            {batch.waiting_reason ? (WAITING[batch.waiting_reason] ?? batch.waiting_reason) : batch.error?.code}
          </div>
        ),
        "Cache hits": (batch) => `${batch.segments_from_cache} of ${batch.segments}`,
        Workspace: (batch) => batch.workspace_id,
        Created: (batch) => dateTime(batch.created_at),
        Actions: (batch) => isActive(batch.status) && <CancelButton id={batch.id} />,
      }}
    />
  );
}
