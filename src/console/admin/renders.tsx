import type { JSX } from "preact";
import { useContext } from "preact/hooks";
import { Badge, Progress, Thumbnail } from "../shared/components";
import { dateTime, duration, plural } from "../shared/format";
import { usePoll } from "../shared/hooks";
import { HasQuorum } from "./access";
import { BatchSummary } from "./batches";
import { Loaded, Metadata, PAGE_SIZE, Pages, STATUSES, StatusFilter, Table, filter } from "./layout";
import { waitingReason } from "./waiting";
import type { Job, JobFile, JobFileList, JobList } from "../shared/api";

export function useFiles(jobId: string | undefined): JobFile[] {
  const path = jobId && `admin/v1/jobs/${encodeURIComponent(jobId)}/files`;
  return usePoll<JobFileList>(path, () => true).data?.data ?? [];
}

export function jobLink(job: Job): JSX.Element {
  return (
    <>
      <a href={`#/renders/${job.id}`}>
        <code>{job.id}</code>
      </a>{" "}
      {job.kind !== "render" && <Badge state={job.kind} />}
    </>
  );
}

/** The output's file name, unless it is the default, which repeats the ID. */
function FileName({ job }: { job: Job }): JSX.Element | null {
  const output = job.render?.output;
  if (!output || output.filename === `${job.id}.${output.format}`) return null;
  return (
    <div class="summary file-name" title={output.filename}>
      {output.filename}
    </div>
  );
}

export function elapsed({ started_at, finished_at }: Job): string {
  return started_at ? duration((finished_at ? Date.parse(finished_at) : Date.now()) - Date.parse(started_at)) : "–";
}

export function Renders({ query }: { query: URLSearchParams }): JSX.Element {
  const jobs = usePoll<JobList>(`admin/v1/jobs?limit=${PAGE_SIZE}&tasks=false&renders=true&${query}`);
  const batchId = query.get("batch_id");
  // Without a quorum each download first waits for a leader, and a page of thumbnails would hold up the polls.
  const hasQuorum = useContext(HasQuorum);
  const whole = query.size === 1 && !jobs.data?.next_cursor ? jobs.data?.data : undefined;
  const listed = whole?.filter(({ status }) => !["failed", "cancelled"].includes(status)).length;
  return (
    <>
      <div class="row" role="search">
        <input
          class="grow"
          type="search"
          aria-label="Search by ID"
          placeholder="Search by ID (press /)"
          {...filter(query, "search")}
        />
        <input aria-label="Workspace" placeholder="Workspace" {...filter(query, "workspace")} />
        <StatusFilter query={query} name="state" statuses={STATUSES} />
      </div>
      {batchId && <BatchSummary key={batchId} id={batchId} listed={listed} />}
      <Loaded resource={jobs}>
        {({ data, next_cursor }) => (
          <>
            <Table
              rows={data}
              empty={
                query.size
                  ? "No render matches these filters."
                  : "No renders yet. Submit one to /v1/renders, or try the playground at /play."
              }
              columns={{
                Render: (job) => (
                  <div class="row unbroken">
                    <Thumbnail output={hasQuorum ? job.render?.output : undefined} />
                    <div>
                      <FileName job={job} />
                      {jobLink(job)}
                      {batchId && job.batch && <div class="muted summary">Batch row {job.batch.row}</div>}
                      <Metadata of={job.render} />
                    </div>
                  </div>
                ),
                Status: ({ status, render }) => (
                  <>
                    <Badge state={status} />{" "}
                    {!!render?.warnings.length && (
                      <span class="badge warn" title={render.warnings.map(({ message }) => message).join("\n")}>
                        {plural(render.warnings.length, "warning")}
                      </span>
                    )}
                  </>
                ),
                Details: (job) => (
                  <>
                    {job.status === "processing" && <Progress fraction={job.progress} />}
                    <span class="muted">{waitingReason(job) ?? job.error?.code}</span>
                  </>
                ),
                Workspace: (job) => job.workspace,
                Created: (job) => dateTime(job.created_at),
                Duration: ({ render }) => (render?.output ? duration(render.output.duration * 1000) : "–"),
                "Render time": elapsed,
              }}
            />
            <Pages query={query} next={next_cursor} />
          </>
        )}
      </Loaded>
    </>
  );
}
