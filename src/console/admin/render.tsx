import type { JSX } from "preact";
import { type Job, type JobFile, type Render, isActive, request } from "../shared/api";
import { Alert, Badge, CopyButton, Empty, Player, Problems, Progress } from "../shared/components";
import { bytes, dateTime, duration, plural } from "../shared/format";
import { useAction, usePoll } from "../shared/hooks";
import { OTHER_PAGE } from "../shared/session";
import { Controls } from "./access";
import { batchLink, canRetry, retryBatch, useBatch } from "./batches";
import { withFileNames } from "./files";
import { Gantt } from "./gantt";
import { Card, Loaded, Stat } from "./layout";
import { elapsed, useFiles } from "./renders";
import { waitingReason } from "./waiting";

const PRIORITIES = Array.from({ length: 21 }, (_, index) => 10 - index);

export function RenderDetail({ id }: { id: string }): JSX.Element {
  const path = `admin/v1/jobs/${encodeURIComponent(id)}`;
  const resource = usePoll<Job>(path, (job) => !isActive(job.status));
  const action = useAction(resource.reload);
  const files = useFiles(resource.data?.id);
  const failure = resource.data?.error ?? resource.data?.delivery_error;
  const batch = useBatch(resource.data?.batch?.id);
  // A row that is retried alone never reaches its batch. That is all that is left once the batch has expired.
  const retriesBatch = !!resource.data?.batch && !resource.data.delivery_error && batch.error?.status !== 404;
  function cancel(): void {
    if (confirm(`Cancel ${id}?`)) action.run(() => request("POST", `${path}/cancel`));
  }
  async function retry(): Promise<void> {
    if (retriesBatch && batch.data) return retryBatch(batch.data);
    location.hash = `/renders/${(await request<Job>("POST", `${path}/retry`)).id}`;
  }
  return (
    <Loaded resource={resource}>
      {(job) => (
        <>
          <header class="row">
            <h1>{job.id}</h1>
            <span class="grow" role="status">
              <Badge state={job.status} />
            </span>
            <Controls>
              {isActive(job.status) ? (
                <>
                  <label class="row">
                    Priority
                    <select
                      value={job.priority}
                      onChange={(event) =>
                        action.run(() => request("PATCH", path, { priority: Number(event.currentTarget.value) }))
                      }
                    >
                      {PRIORITIES.map((priority) => (
                        <option value={priority}>{priority}</option>
                      ))}
                    </select>
                  </label>
                  <button class="danger" disabled={action.isBusy} onClick={cancel}>
                    Cancel
                  </button>
                </>
              ) : (
                (job.status !== "completed" || job.delivery_error) && (
                  <button
                    class="primary"
                    disabled={action.isBusy || (retriesBatch && !(batch.data && canRetry(batch.data)))}
                    onClick={() => action.run(retry)}
                  >
                    {job.delivery_error ? "Retry delivery" : retriesBatch ? "Retry batch" : "Retry"}
                  </button>
                )
              )}
            </Controls>
          </header>
          {job.batch && (
            <p>
              Row {job.batch.row} of {batchLink(job.batch.id)}, not counting a file's header and blank rows.{" "}
              {["failed", "cancelled"].includes(job.status) &&
                isActive(batch.data?.status) &&
                "It can be retried once the batch has finished or is cancelled."}
            </p>
          )}
          <Alert error={action.error} />
          <Alert error={failure && withFileNames(failure, files)} />
          {job.waiting_reason && <p class="notice warn">Waiting: {waitingReason(job)}.</p>}
          <div class="stats">
            <Stat label="Workspace" note={dateTime(job.created_at)}>
              {job.workspace}
            </Stat>
            <Stat label="Progress">
              <Progress fraction={job.progress} />
            </Stat>
            <Stat
              label="Render time"
              note={`Queued for ${duration(job.timing.queued_ms ?? Date.now() - Date.parse(job.created_at))}`}
            >
              {elapsed(job)}
            </Stat>
            <Stat label="Segments" note={plural(job.timing.segments_from_cache, "cache hit")}>
              {job.timing.segments}
            </Stat>
            <Cost job={job} />
          </div>
          <Gantt job={job} files={files} />
          {job.kind === "render" && (
            <div class="columns">
              <Result path={path} files={files} />
              <Composition path={path} />
            </div>
          )}
        </>
      )}
    </Loaded>
  );
}

function Cost({ job }: { job: Job }): JSX.Element | null {
  const attempts = job.tasks.flatMap((task) => task.attempts).filter((attempt) => attempt.cpu_ms != null);
  if (attempts.length === 0) return null;
  const total = (field: "cpu_ms" | "bytes_in" | "bytes_out"): number =>
    attempts.reduce((sum, attempt) => sum + (attempt[field] ?? 0), 0);
  return (
    <Stat label="CPU time" note={`${bytes(total("bytes_in"))} read, ${bytes(total("bytes_out"))} written`}>
      {duration(total("cpu_ms"))}
    </Stat>
  );
}

function Result({ path, files }: { path: string; files: JobFile[] }): JSX.Element {
  const render = usePoll<Render>(`${path}/render`, (render) => !isActive(render.status));
  return (
    <div class="stack">
      <Loaded resource={render}>
        {({ status, output, warnings, metadata }) => (
          <>
            <Card title="Output">
              {output ? (
                <Player key={render.data?.id} output={output} />
              ) : (
                <Empty>{isActive(status) ? "Not rendered yet." : "No output."}</Empty>
              )}
            </Card>
            {warnings.length > 0 && (
              <Card title="Warnings">
                <div class="notice warn">
                  <Problems problems={warnings.map((warning) => withFileNames(warning, files))} />
                </div>
              </Card>
            )}
            {Object.keys(metadata).length > 0 && (
              <Card title="Metadata">
                <dl>
                  {Object.entries(metadata).map(([key, value]) => (
                    <>
                      <dt class="muted">{key}</dt>
                      <dd>{value}</dd>
                    </>
                  ))}
                </dl>
              </Card>
            )}
          </>
        )}
      </Loaded>
    </div>
  );
}

function Composition({ path }: { path: string }): JSX.Element {
  const composition = usePoll<object>(`${path}/composition`, () => true);
  const json = JSON.stringify(composition.data, null, 2);
  return (
    <Card
      title="Composition"
      aside={
        json && (
          <>
            <a
              href={`${OTHER_PAGE}#${encodeURIComponent(JSON.stringify(composition.data))}`}
              target="_blank"
              rel="noopener"
            >
              Open in playground
            </a>
            <CopyButton text={json} />
          </>
        )
      }
    >
      <Loaded resource={composition}>{() => <pre tabIndex={0}>{json}</pre>}</Loaded>
    </Card>
  );
}
