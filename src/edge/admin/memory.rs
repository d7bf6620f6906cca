//! What ended jobs looked like just before their end. Applied state drops the tasks of a
//! job with its last command; operators still want to know which attempts it took. Memory
//! of this process only: after a restart an ended job lists no tasks.

use std::sync::Arc;

use cluster::model::{Attempt, AttemptOutcome, JobId, JobStatus, LogIndex, LogTime};
use cluster::state::{Job, JobEvent, Task, TaskPhase};
use quick_cache::Weighter;
use quick_cache::sync::Cache;
use tokio_util::sync::CancellationToken;

use super::super::context::Edge;

/// Bytes of jobs that are remembered.
const BYTES: u64 = 16 << 20;

/// Jobs that this is expected to hold: sizes the table.
const JOBS: usize = 1024;

/// Jobs with their tasks, as last seen.
pub(crate) type JobMemory = Cache<JobId, Seen, Bytes>;

/// A job as last seen, and about how many bytes of memory it takes.
#[derive(Debug, Clone)]
pub(crate) struct Seen {
    job: Arc<Job>,
    bytes: u64,
}

impl Seen {
    fn new(job: &Arc<Job>) -> Self {
        // Nearly every task has one attempt, and a render may have thousands of them.
        let each = size_of::<Task>() + size_of::<(Attempt, LogTime, AttemptOutcome)>();
        let bytes = size_of::<Job>() + job.tasks.len() * each;
        Self {
            job: Arc::clone(job),
            bytes: u64::try_from(bytes).unwrap_or(u64::MAX),
        }
    }
}

/// Weighs jobs by the memory they take.
#[derive(Debug, Clone)]
pub(crate) struct Bytes;

impl Weighter<JobId, Seen> for Bytes {
    fn weight(&self, _: &JobId, seen: &Seen) -> u64 {
        seen.bytes
    }
}

/// An empty memory.
pub(crate) fn empty() -> JobMemory {
    Cache::with_weighter(JOBS, BYTES, Bytes)
}

/// Follows applied state and keeps the tasks of finished renders, until `stop` is cancelled.
pub async fn remember_jobs(edge: Edge, stop: CancellationToken) {
    let mut applied = edge.parts.coordinator.applied();
    let mut seen = LogIndex(0);
    loop {
        let state = edge.state();
        for job in finished_after(&state, seen) {
            edge.jobs.insert(job.id, Seen::new(job));
        }
        seen = state.applied;
        drop(state);
        tokio::select! {
            () = stop.cancelled() => return,
            moved = applied.changed() => if moved.is_err() {
                return;
            },
        }
    }
}

fn finished_after(state: &cluster::State, index: LogIndex) -> impl Iterator<Item = &Arc<Job>> {
    state.events_after(index).filter_map(|event| match event {
        JobEvent::Finished(job) => Some(job),
        _ => None,
    })
}

/// `job` with its tasks: its own while it is active, the remembered ones after its end.
pub(super) fn with_tasks(memory: &JobMemory, state: &cluster::State, job: &Arc<Job>) -> Arc<Job> {
    if !job.status.is_terminal() || !job.tasks.is_empty() {
        return Arc::clone(job);
    }
    let just_finished = || {
        finished_after(state, LogIndex(job.changed_at.0.saturating_sub(1)))
            .find(|other| other.id == job.id)
            .cloned()
    };
    let Some(mut last) = memory
        .get(&job.id)
        .map(|seen| seen.job)
        .or_else(just_finished)
    else {
        return Arc::clone(job);
    };
    let seen = Arc::make_mut(&mut last);
    let ended = job.finished_at.unwrap_or(job.submitted_at);
    let outcome = match job.status {
        JobStatus::Completed => AttemptOutcome::Done,
        _ => AttemptOutcome::Released,
    };
    let kinds: Vec<_> = seen.tasks.keys().copied().collect();
    for kind in kinds {
        let Some(task) = seen.tasks.get_mut(&kind).map(Arc::make_mut) else {
            continue;
        };
        for attempt in std::mem::take(&mut task.live) {
            task.history.push((attempt, ended, outcome.clone()));
        }
        if job.status == JobStatus::Completed && !task.is_done() {
            task.phase = TaskPhase::Done(None);
        }
    }
    last
}
