//! The tasks of a job and the attempts at them, as operators read them.

use cluster::model::{Attempt, AttemptOutcome, LogTime, TaskKind};
use cluster::state::{Job, Task, TaskPhase};
use serde::Serialize;
use utoipa::ToSchema;

use crate::timestamp::rfc3339;

/// A task: the unit of work leased to a node.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Task)]
pub(crate) struct TaskBody {
    /// `fetch`, `prepare`, `segment`, `audio`, `join`, `ingest`, `deliver`, or an auxiliary task's label: `transcribe`,
    /// `audio_mix` or `audio_encode`.
    kind: String,
    /// Index of a segment, or of an auxiliary task in its stage; otherwise 0.
    index: u32,
    /// For an auxiliary task, the number of its stage in the job.
    stage: Option<u16>,
    /// For an auxiliary task, the kind of the task that waits for it.
    parent: Option<&'static str>,
    /// Frame range of the segment: start (inclusive) and end (exclusive).
    frames: Option<[u64; 2]>,
    /// `blocked`, `open`, `running` or `done`.
    state: &'static str,
    /// Fencing token of the running or accepted attempt.
    epoch: Option<u64>,
    /// Whether its output came from the segment cache.
    from_cache: bool,
    /// Recent and running attempts, oldest first.
    attempts: Vec<AttemptBody>,
}

/// One attempt at a task.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Attempt)]
struct AttemptBody {
    /// Attempt number, from 1.
    attempt: u32,
    /// The node that ran it.
    node: u64,
    /// Attempts with the same run number are leased together, and run in order in one slot.
    run: u64,
    /// Time at which it was leased.
    started_at: String,
    /// End time.
    finished_at: Option<String>,
    /// `done`, `failed`, `lost` or `released`; null while it runs.
    outcome: Option<&'static str>,
    /// Failure reason.
    error: Option<FailureBody>,
    /// CPU time in milliseconds: the worker's, and a share of its node's. Null unless the attempt has reported.
    cpu_ms: Option<u64>,
    /// Bytes read from the object store and from URLs.
    bytes_in: Option<u64>,
    /// Bytes written to the object store.
    bytes_out: Option<u64>,
}

/// Why an attempt failed.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = AttemptFailure)]
struct FailureBody {
    /// Machine-readable code.
    code: String,
    /// Human-readable message.
    message: String,
}

/// The tasks of `job`, in the order in which a job needs them.
pub(super) fn tasks(job: &Job) -> Vec<TaskBody> {
    job.tasks
        .iter()
        .map(|(kind, task)| {
            let (index, frames) = match kind {
                TaskKind::Segment(segment) => (*segment, job.segment_frames(*segment)),
                _ => (kind.auxiliary_index().unwrap_or(0), None),
            };
            TaskBody {
                kind: job.label(*kind).into(),
                stage: match kind {
                    TaskKind::Auxiliary(task) => Some(task.stage),
                    _ => None,
                },
                parent: job.parent_of(*kind).map(TaskKind::name),
                index,
                frames: frames.map(|frames| [frames.start, frames.end]),
                state: state(task),
                epoch: epoch(task),
                from_cache: task.mark().is_some_and(|mark| mark.from_cache),
                attempts: attempts(task),
            }
        })
        .collect()
}

fn state(task: &Task) -> &'static str {
    match task.phase {
        TaskPhase::Blocked => "blocked",
        TaskPhase::Open if task.live.is_empty() => "open",
        TaskPhase::Open => "running",
        TaskPhase::Done(_) => "done",
    }
}

fn epoch(task: &Task) -> Option<u64> {
    let accepted = task.mark().map(|mark| mark.epoch);
    let running = task.live.last().map(|attempt| attempt.epoch);
    accepted.or(running).map(|epoch| epoch.0)
}

fn attempts(task: &Task) -> Vec<AttemptBody> {
    let ended = task
        .history
        .iter()
        .map(|(attempt, at, outcome)| body(task, attempt, Some((*at, outcome))));
    let running = task.live.iter().map(|attempt| body(task, attempt, None));
    ended.chain(running).collect()
}

fn body(task: &Task, attempt: &Attempt, end: Option<(LogTime, &AttemptOutcome)>) -> AttemptBody {
    let outcome = end.map(|(_, outcome)| outcome);
    let cost = task.cost(attempt.epoch);
    AttemptBody {
        attempt: attempt.number,
        cpu_ms: cost.map(|cost| cost.cpu_micros.div_ceil(1000)),
        bytes_in: cost.map(|cost| cost.bytes_in),
        bytes_out: cost.map(|cost| cost.bytes_out),
        node: attempt.node.0,
        run: attempt.run.0,
        started_at: rfc3339(attempt.granted_at),
        finished_at: end.map(|(at, _)| rfc3339(at)),
        outcome: outcome.map(|outcome| match outcome {
            AttemptOutcome::Done => "done",
            AttemptOutcome::Failed(_) => "failed",
            AttemptOutcome::Lost => "lost",
            AttemptOutcome::Released => "released",
        }),
        error: outcome.and_then(|outcome| match outcome {
            AttemptOutcome::Failed(failure) => Some(FailureBody {
                code: failure.code.clone(),
                message: failure.message.clone(),
            }),
            AttemptOutcome::Done | AttemptOutcome::Lost | AttemptOutcome::Released => None,
        }),
    }
}
