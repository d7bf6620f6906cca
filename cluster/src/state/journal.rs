//! Recent events of jobs, for logs, metrics and the admin API.
//!
//! A job drops its tasks in the command that ends it, so comparing states would miss its last attempts. The journal is
//! local to a process: it is not in snapshots, and no command reads it.

use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;

use imbl::Vector;

use super::{Job, State};
use crate::model::{Attempt, Failure, JobId, Label, LogIndex, LogTime, TaskKind, TaskRef};

/// Readers wake on every applied entry, so they are never far behind.
const MAX_AGE_MILLIS: u64 = 10_000;
const MAX_EVENTS: usize = 16_384;

/// Something that happened to a job.
#[derive(Debug)]
pub enum JobEvent {
    /// A render was accepted.
    Accepted {
        /// The render.
        job: JobId,
        /// Its workspace.
        workspace: String,
    },
    /// An attempt has ended, other than by being handed back.
    AttemptEnded {
        /// Its task.
        task: TaskRef,
        /// The task's name in metrics.
        label: Label,
        /// The attempt.
        attempt: Attempt,
        /// How it ended.
        end: AttemptEnd,
    },
    /// A render has its final status. This copy still has its tasks.
    Finished(Arc<Job>),
}

/// How an attempt ended.
#[derive(Debug)]
pub enum AttemptEnd {
    /// It succeeded after this many milliseconds.
    Done(u64),
    /// Its output came from the segment cache.
    Cached,
    /// It reported a failure.
    Failed(Failure),
    /// Its node stopped renewing the lease.
    LeaseExpired,
    /// Its node was restarted.
    NodeRestarted,
}

#[derive(Clone, Default)]
pub(crate) struct Journal(Vector<(LogIndex, LogTime, Arc<JobEvent>)>);

impl Journal {
    pub(super) fn push(&mut self, index: LogIndex, now: LogTime, event: JobEvent) {
        if self.0.len() >= MAX_EVENTS {
            self.0.pop_front();
        }
        self.0.push_back((index, now, Arc::new(event)));
    }

    /// Drops the events of erased jobs.
    pub(super) fn forget(&mut self, jobs: &BTreeSet<JobId>) {
        let job_of = |event: &JobEvent| match event {
            JobEvent::Accepted { job, .. } => *job,
            JobEvent::AttemptEnded { task, .. } => task.job,
            JobEvent::Finished(job) => job.id,
        };
        let events = std::mem::take(&mut self.0).into_iter();
        self.0 = events
            .filter(|(.., event)| !jobs.contains(&job_of(event)))
            .collect();
    }

    /// Drops old events, and with them the last references to jobs that retention has removed.
    pub(super) fn expire(&mut self, now: LogTime) {
        while self
            .0
            .front()
            .is_some_and(|(_, at, _)| now.millis_since(*at) > MAX_AGE_MILLIS)
        {
            self.0.pop_front();
        }
    }
}

/// A state equals its snapshot.
impl PartialEq for Journal {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl fmt::Debug for Journal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Journal").finish_non_exhaustive()
    }
}

impl State {
    /// The events of the last few seconds that were applied after `index`, oldest first.
    pub fn events_after(&self, index: LogIndex) -> impl Iterator<Item = &JobEvent> {
        let newer = self
            .journal
            .0
            .iter()
            .rev()
            .take_while(|(at, ..)| *at > index);
        let events: Vec<_> = newer.map(|(.., event)| &**event).collect();
        events.into_iter().rev()
    }
}

/// When work on an attempt started. The segments of a run are leased together and rendered in order.
pub(super) fn start_of(job: &Job, kind: TaskKind, attempt: &Attempt) -> LogTime {
    let previous = match kind {
        TaskKind::Segment(index @ 1..) => job.tasks.get(&TaskKind::Segment(index - 1)),
        _ => None,
    };
    let mut ended = previous.into_iter().flat_map(|task| &task.history);
    let same_run = ended.find(|(other, ..)| (other.node, other.run) == (attempt.node, attempt.run));
    same_run.map_or(attempt.granted_at, |(_, end, _)| *end)
}
