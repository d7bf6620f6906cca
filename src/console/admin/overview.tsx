import type { JSX } from "preact";
import { Empty } from "../shared/components";
import { dateTime, duration, percent, plural } from "../shared/format";
import { type Resource, usePoll } from "../shared/hooks";
import { withFileNames } from "./files";
import { Card, Legend, Loaded, Stat, Table } from "./layout";
import { QuorumStat } from "./raft";
import { jobLink, useFiles } from "./renders";
import type {
  Job,
  JobList,
  Node,
  NodeList,
  Overview as Figures,
  Raft,
  ThroughputMinute as Minute,
} from "../shared/api";

const STALLED = "Waiting for a quorum";

function sum<K extends string>(rows: Record<NoInfer<K>, number>[], key: K): number {
  return rows.reduce((total, row) => total + row[key], 0);
}

export function Overview({ raft }: { raft: Resource<Raft> }): JSX.Element {
  const figures = usePoll<Figures>("admin/v1/overview");
  const nodes = usePoll<NodeList>("admin/v1/nodes");
  const failures = usePoll<JobList>("admin/v1/jobs?state=failed&limit=5&tasks=false");
  // The cluster's clock stops too, and with it the age of the oldest job.
  const isStalled = raft.data?.has_quorum === false;
  return (
    <>
      <Loaded resource={figures}>
        {({ queued, processing, oldest_queued_seconds, throughput }) => (
          <>
            <div class="stats">
              {raft.data && <QuorumStat raft={raft.data} />}
              <Loaded resource={nodes}>
                {({ data, has_quorum }) =>
                  has_quorum ? <NodeStats nodes={data} /> : <Stat label="Nodes ready">Unknown</Stat>
                }
              </Loaded>
              <Stat label="Processing" note={isStalled && processing ? STALLED : ""}>
                {processing.toLocaleString()}
              </Stat>
              <Stat
                label="Queued"
                note={queued ? (isStalled ? STALLED : `Oldest: ${duration(oldest_queued_seconds * 1000)}`) : ""}
              >
                {queued.toLocaleString()}
              </Stat>
            </div>
            <Card title="Throughput" aside={<Legend tones={["completed", "failed"]} />}>
              <Throughput minutes={throughput} />
            </Card>
          </>
        )}
      </Loaded>
      <div class="row">
        <h2 class="grow">Recent failures</h2>
        <a href="#/renders?state=failed">All failures</a>
      </div>
      <Loaded resource={failures}>
        {({ data }) => (
          <Table
            rows={data}
            empty="No failed renders."
            columns={{
              Render: jobLink,
              Workspace: (job) => job.workspace,
              Error: (job) => <Failure job={job} />,
              Failed: (job) => dateTime(job.finished_at ?? job.created_at),
            }}
          />
        )}
      </Loaded>
    </>
  );
}

function Failure({ job: { id, error } }: { job: Job }): JSX.Element {
  const files = useFiles(error?.details.length ? id : undefined);
  return (
    <p>
      <code class="bad">{error?.code}</code> {error && withFileNames(error, files).message}
    </p>
  );
}

function NodeStats({ nodes }: { nodes: Node[] }): JSX.Element {
  const count = (state: string): number => nodes.filter((node) => node.state === state).length;
  const others = ["suspect", "draining", "quarantined", "dead"]
    .filter(count)
    .map((state) => `${count(state)} ${state}`);
  const slots = nodes.filter((node) => node.state !== "dead").map((node) => node.slots);
  return (
    <>
      <Stat label="Nodes ready" note={others.join(", ")}>
        <span class={others.length || !nodes.length ? "warn" : ""}>
          {count("ready")} of {nodes.length}
        </span>
      </Stat>
      <Stat label="Slots busy">
        {sum(slots, "busy")} of {sum(slots, "total")}
      </Stat>
    </>
  );
}

function Throughput({ minutes }: { minutes: Minute[] }): JSX.Element {
  const peak = Math.max(...minutes.map((minute) => minute.completed + minute.failed));
  if (peak === 0) return <Empty>No render has finished in the last hour.</Empty>;
  // Not relative to now: the cluster's clock stops without a quorum.
  const label = (minute?: Minute): string | undefined =>
    minute && new Date(minute.start).toLocaleTimeString([], { timeStyle: "short" });
  const summary = `${sum(minutes, "completed")} completed, ${sum(minutes, "failed")} failed, ${plural(sum(minutes, "frames"), "frame")}`;
  return (
    <div>
      <small class="muted">{plural(peak, "render")} per minute</small>
      <div class="chart" role="img" aria-label={summary}>
        {minutes.map(({ start, completed, failed }) => (
          <div title={`${dateTime(start)}: ${completed} completed, ${failed} failed`}>
            <i data-tone="failed" style={{ height: percent(failed / peak) }} />
            <i data-tone="completed" style={{ height: percent(completed / peak) }} />
          </div>
        ))}
      </div>
      <small class="row muted axis">
        <span>{label(minutes.at(0))}</span>
        <span>{summary}</span>
        <span>{label(minutes.at(-1))}</span>
      </small>
    </div>
  );
}
