/** A month's usage by day, as a chart and as CSV. Days are UTC, like the API's. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { type AdminUsage, type AdminUsageDay, download, send } from "../shared/api";
import { Alert, Empty } from "../shared/components";
import { bytes, decimal, percent } from "../shared/format";
import { useAction, usePoll } from "../shared/hooks";
import { Card, Loaded, filter } from "./layout";

interface Metric {
  id: string;
  label: string;
  amount: (day: AdminUsageDay) => number;
  format: (amount: number) => string;
}

const MINUTE_MS = 60_000;
const METRICS: [Metric, ...Metric[]] = [
  { id: "minutes", label: "Render minutes", amount: (day) => day.output_ms / MINUTE_MS, format: decimal },
  { id: "renders", label: "Renders", amount: (day) => day.renders, format: decimal },
  { id: "cpu", label: "CPU minutes", amount: (day) => (day.counters.cpu_ms ?? 0) / MINUTE_MS, format: decimal },
  { id: "bytes", label: "Output size", amount: (day) => day.bytes_out, format: bytes },
  { id: "tasks", label: "Tasks", amount: (day) => day.tasks, format: decimal },
  {
    id: "transcribed",
    label: "Transcribed minutes",
    amount: (day) => (day.counters.transcribed_ms ?? 0) / MINUTE_MS,
    format: decimal,
  },
  { id: "voice", label: "Voice characters", amount: (day) => day.counters.voice_characters ?? 0, format: decimal },
  {
    id: "provider",
    label: "Provider characters",
    amount: (day) => day.counters.provider_characters ?? 0,
    format: decimal,
  },
];

/** The whole months within the 400 days of usage that the server stores. */
const MONTHS = 13;
/** A response has up to 31 rows for each workspace. */
const REFRESH_MS = 30_000;

function monthsAgo(count: number): string {
  const now = new Date();
  return new Date(Date.UTC(now.getUTCFullYear(), now.getUTCMonth() - count)).toISOString().slice(0, 7);
}

function datesOf(month: string): string[] {
  const last = new Date(month);
  last.setUTCMonth(last.getUTCMonth() + 1, 0);
  return Array.from({ length: last.getUTCDate() }, (_, index) => `${month}-${String(index + 1).padStart(2, "0")}`);
}

function monthName(month: string): string {
  return new Date(month).toLocaleDateString([], {
    timeZone: "UTC",
    calendar: "gregory",
    month: "long",
    year: "numeric",
  });
}

function dayName(date: string): string {
  return new Date(date).toLocaleDateString([], {
    timeZone: "UTC",
    calendar: "gregory",
    month: "short",
    day: "numeric",
  });
}

/** Without `workspace`, the sum of all workspaces. */
export function Usage({ query, workspace }: { query: URLSearchParams; workspace?: string }): JSX.Element {
  const months = Array.from({ length: MONTHS }, (_, count) => monthsAgo(count));
  const month = months.find((month) => month === query.get("month")) ?? monthsAgo(0);
  const metric = METRICS.find(({ id }) => id === query.get("metric")) ?? METRICS[0];
  const dates = datesOf(month);
  const path = `admin/v1/usage?from=${dates.at(0)}&to=${dates.at(-1)}${workspace ? `&workspace=${workspace}` : ""}`;
  const usage = usePoll<AdminUsage>(path, undefined, REFRESH_MS);
  const action = useAction();
  async function downloadCsv(): Promise<void> {
    const response = await send("GET", `${path}&format=csv`, undefined, { accept: "text/csv" });
    download(await response.blob(), workspace ? `usage-${workspace}-${month}.csv` : `usage-${month}.csv`);
  }
  return (
    <Card
      title={workspace ? "Daily usage" : "Daily usage of all workspaces"}
      aside={
        <div class="row toolbar">
          <select aria-label="Metric" {...filter(query, "metric")} value={metric.id}>
            {METRICS.map(({ id, label }) => (
              <option value={id}>{label}</option>
            ))}
          </select>
          <select aria-label="Month" {...filter(query, "month")} value={month}>
            {months.map((month) => (
              <option value={month}>{monthName(month)}</option>
            ))}
          </select>
          <button disabled={action.isBusy} onClick={() => action.run(downloadCsv)}>
            Download CSV
          </button>
        </div>
      }
    >
      <Alert error={action.error} />
      <div class="usage">
        <Loaded resource={usage}>
          {({ data }) =>
            data.length === 0 ? (
              <Empty>No usage in {monthName(month)}.</Empty>
            ) : (
              <Chart rows={data} month={month} metric={metric} />
            )
          }
        </Loaded>
      </div>
    </Card>
  );
}

/** The top of an axis with two round steps. Counts get integer steps. */
function axisTop(amounts: number[], metric: Metric): number {
  const half = Math.max(...amounts, amounts.every(Number.isInteger) ? 2 : 0.02) / 2;
  if (metric.format === bytes) return 2 * 2 ** Math.ceil(Math.log2(half));
  const power = 10 ** Math.floor(Math.log10(half));
  return 2 * Math.ceil(half / power) * power;
}

function Chart({ rows, month, metric }: { rows: AdminUsageDay[]; month: string; metric: Metric }): JSX.Element {
  const [pointed, setPointed] = useState<string>();
  const days = new Map(datesOf(month).map((date) => [date, 0]));
  let total = 0;
  for (const row of rows) {
    days.set(row.date, (days.get(row.date) ?? 0) + metric.amount(row));
    total += metric.amount(row);
  }
  const top = axisTop([...days.values()], metric);
  return (
    <>
      <p class="stat">
        <strong>{metric.format(pointed ? (days.get(pointed) ?? 0) : total)}</strong>
        <small class="muted">
          {metric.label} {pointed ? `on ${dayName(pointed)}` : `in ${monthName(month)}`} (UTC)
        </small>
      </p>
      <div class="plot">
        <div class="ticks" aria-hidden="true">
          {[top, top / 2, 0].map((tick) => (
            <span>{metric.format(tick)}</span>
          ))}
        </div>
        <div
          class="chart"
          role="group"
          aria-label={`${metric.label} by day`}
          onMouseLeave={() => setPointed(undefined)}
        >
          {[...days].map(([date, amount], index) => (
            <div
              role="img"
              aria-label={`${dayName(date)}: ${metric.format(amount)}`}
              onMouseEnter={() => setPointed(date)}
            >
              {amount > 0 && <i data-tone="used" style={{ height: percent(amount / top) }} />}
              {index % 7 === 0 && <span>{dayName(date)}</span>}
            </div>
          ))}
        </div>
      </div>
    </>
  );
}
