/** Why jobs and batches wait, in words. */
import { type Batch, type Job, type NodeList, isActive } from "../shared/api";

const JOB_REASONS: Record<string, string> = {
  no_quorum: "The cluster has no quorum",
  upload_pending: "An upload or import is not ready",
  retry_delay: "A failed task is in backoff",
  nodes_quarantined: "All live nodes are quarantined or drained",
  nodes_drained: "All live nodes are drained",
  no_node: "No render node is running",
  fingerprint: "No available node has its fingerprint",
  quota: "The workspace is at its concurrency limit",
  provider: "It waits for a speech provider",
  source_unavailable: "A source's host is overloaded or down",
  node_lost: "It was lost with a node, and backs off or waits for a node of its own",
  no_slot: "All slots are busy",
};

/** These pass by themselves as long as nodes render. */
const ORDINARY_HOLDS: Record<string, string> = {
  first_row: "The first row runs alone",
  capacity: "Earlier rows fill the slots",
  earlier_batch: "An older batch goes first",
};

const BATCH_REASONS: Record<string, string> = {
  ...ORDINARY_HOLDS,
  speech_provider: "Rows wait for a speech provider",
  provider_unavailable: "A speech provider is unavailable",
  provider_rate_limited: "A speech provider limits the rate",
  source_unavailable: "Rows wait for the origin of a source",
  quota_exceeded: "The workspace has used its quota",
  queue_full: "The queue is full",
  storage_full: "The storage is full",
  suspended: "The workspace is suspended",
};

export function waitingReason({ waiting_reason }: Job): string | null | undefined {
  return waiting_reason && (JOB_REASONS[waiting_reason] ?? waiting_reason);
}

function whyNoNodeRenders({ data }: NodeList): string | undefined {
  const states = new Set(data.map((node) => node.state));
  if (states.has("ready")) return undefined;
  if (states.has("quarantined")) return JOB_REASONS.nodes_quarantined;
  return states.has("draining") ? JOB_REASONS.nodes_drained : JOB_REASONS.no_node;
}

/** A batch's own reason says only why it submits no further row. The nodes say why its submitted rows do not run. */
export function batchWaitingReason({ status, waiting_reason }: Batch, nodes?: NodeList): string | null | undefined {
  if (!isActive(status)) return undefined;
  if (nodes?.has_quorum === false) return JOB_REASONS.no_quorum;
  const own = waiting_reason && (BATCH_REASONS[waiting_reason] ?? waiting_reason);
  if (waiting_reason && !(waiting_reason in ORDINARY_HOLDS)) return own;
  return (nodes && whyNoNodeRenders(nodes)) ?? own;
}
