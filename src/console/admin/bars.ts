/** Lays a job's attempts out in time. */
import type { Attempt, Task } from "../shared/api";

export interface Bar extends Attempt {
  id: string;
  task: string;
  /** The outcome, `cached` or `running`. */
  tone: string;
  start: number;
  end: number;
}

/** The attempts that were started. A run's segments are leased together, but each starts when the previous one ends. */
export function startedAttempts(tasks: Task[], now: number): Bar[] {
  const lastOfRun = new Map<number, Bar>();
  return tasks.flatMap(({ kind, index, stage, parent, from_cache, attempts }) =>
    attempts.flatMap((attempt) => {
      const { outcome } = attempt;
      const previous = lastOfRun.get(attempt.run);
      const end = attempt.finished_at ? Date.parse(attempt.finished_at) : now;
      const wasReported = outcome === "done" || outcome === "failed";
      if (!wasReported && previous && (previous.outcome !== "done" || previous.end >= end)) return [];
      const task = kind === "segment" || parent ? `${kind} ${index}` : kind;
      const bar: Bar = {
        ...attempt,
        id: `${task}${stage == null ? "" : ` of stage ${stage}`}, attempt ${attempt.attempt}`,
        task,
        tone: outcome === "done" && from_cache ? "cached" : (outcome ?? "running"),
        start: Math.min(end, previous?.end ?? Date.parse(attempt.started_at)),
        end,
      };
      lastOfRun.set(attempt.run, bar);
      return [bar];
    }),
  );
}

/** Packs bars into the fewest rows without overlaps. */
export function lanes(bars: Bar[]): Bar[][] {
  const rows: Bar[][] = [];
  for (const bar of [...bars].sort((a, b) => a.start - b.start)) {
    const row = rows.find((row) => (row.at(-1)?.end ?? 0) <= bar.start);
    if (row) row.push(bar);
    else rows.push([bar]);
  }
  return rows;
}
