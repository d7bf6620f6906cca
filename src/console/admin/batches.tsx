import type { JSX } from "preact";
import { type Batch, isActive } from "../shared/api";
import { Badge, Progress, RowCounts } from "../shared/components";
import { dateTime } from "../shared/format";
import { List, Metadata, STATUSES } from "./layout";

const WAITING: Record<string, string> = {
  first_row: "The first row runs alone",
  capacity: "Earlier rows fill the slots",
  earlier_batch: "An older batch goes first",
  speech_provider: "Rows wait for a speech provider",
  provider_unavailable: "A speech provider is unavailable",
  provider_rate_limited: "A speech provider limits the rate",
  quota_exceeded: "The workspace has used its quota",
  queue_full: "The queue is full",
  storage_full: "The storage is full",
  suspended: "The workspace is suspended",
};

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
      }}
    />
  );
}
