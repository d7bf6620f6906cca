import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { Empty, Ruler } from "../shared/components";
import { bytes, duration, percent, plural } from "../shared/format";
import { usePoll } from "../shared/hooks";
import { lanes, startedAttempts } from "./bars";
import { withFileNames } from "./files";
import { Card, Legend, Table } from "./layout";
import type { Job, JobFile, NodeList } from "../shared/api";

export function Gantt({ job, files }: { job: Job; files: JobFile[] }): JSX.Element {
  const nodes = usePoll<NodeList>("admin/v1/nodes", () => true).data?.data;
  const [showsAll, setShowsAll] = useState(false);
  const bars = startedAttempts(job.tasks, Date.now());
  if (bars.length === 0)
    return (
      <Card title="Tasks">
        <Empty>{job.started_at ? "This server no longer has the task history." : "No task has started."}</Empty>
      </Card>
    );

  const start = Math.min(...bars.map((bar) => bar.start));
  const span = Math.max(1, ...bars.map((bar) => bar.end - start));
  const listed = bars.filter((bar) => showsAll || bar.tone === "failed" || bar.tone === "lost");
  return (
    <Card
      title="Tasks"
      aside={
        <>
          <Legend tones={[...new Set(bars.map((bar) => bar.tone))]} />
          <button aria-expanded={showsAll} onClick={() => setShowsAll(!showsAll)}>
            {showsAll ? "Hide" : "List"} attempts
          </button>
        </>
      }
    >
      <div class="gantt" role="img" aria-label={`Gantt chart of ${plural(bars.length, "attempt")} by node`}>
        <span />
        <Ruler milliseconds={span} />
        {[...new Set(bars.map((bar) => bar.node))].map((id) => (
          <>
            <div class="node">
              {nodes?.find((node) => node.id === id)?.name}
              <code class="muted">{id}</code>
            </div>
            <div>
              {lanes(bars.filter((bar) => bar.node === id)).map((lane) => (
                <div class="lane">
                  {lane.map((bar) => (
                    <span
                      data-tone={bar.tone}
                      title={`${bar.id}: ${bar.tone}, ${duration(bar.end - bar.start)}`}
                      style={{
                        left: percent((bar.start - start) / span),
                        width: percent((bar.end - bar.start) / span),
                      }}
                    >
                      {[bar.task, bar.task.replace(/^(segment |audio_)/, "")].find(
                        (label) => (bar.end - bar.start) / span > (label.length + 1.5) / 140,
                      )}
                    </span>
                  ))}
                </div>
              ))}
            </div>
          </>
        ))}
      </div>
      {listed.length > 0 && (
        <Table
          rows={listed}
          empty=""
          columns={{
            Task: (bar) => bar.id,
            Node: (bar) => <code>{bar.node}</code>,
            Outcome: (bar) => bar.tone,
            Duration: (bar) => duration(bar.end - bar.start),
            "CPU time": (bar) => (bar.cpu_ms == null ? "" : duration(bar.cpu_ms)),
            Read: (bar) => (bar.bytes_in == null ? "" : bytes(bar.bytes_in)),
            Written: (bar) => (bar.bytes_out == null ? "" : bytes(bar.bytes_out)),
            Error: (bar) => (
              <p>
                {bar.tone === "lost"
                  ? "The node stopped responding or was restarted."
                  : bar.error && withFileNames(bar.error, files).message}
              </p>
            ),
          }}
        />
      )}
    </Card>
  );
}
