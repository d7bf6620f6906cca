//! What the scheduler asks of the jobs that have begun, looked up anew only where they have changed: a render may have
//! tens of thousands of tasks, and a round changes a few hundred.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cluster::State;
use cluster::model::{AttemptOutcome, JobId, RanTime, TaskKind, TaskRef};
use cluster::state::{Job, Task, TaskPhase, Tasks};
use imbl::ordmap::DiffItem;
use imbl::{OrdMap, OrdSet};

/// The jobs that have begun, as they were last looked into.
#[derive(Debug, Default)]
pub(super) struct SeenJobs {
    jobs: BTreeMap<JobId, SeenTasks>,
    /// Those that count as changed the next time.
    stale: BTreeSet<TaskRef>,
}

/// One job's tasks by what is asked of them. Copies share what they have in common.
#[derive(Debug, Clone, Default)]
pub(super) struct SeenTasks {
    /// As they were last looked into.
    tasks: Tasks,
    /// Open tasks that nobody works on, and from when on each may be granted.
    open: OrdMap<TaskKind, RanTime>,
    /// Tasks of which an attempt failed or was lost.
    failed: OrdSet<TaskKind>,
}

impl SeenJobs {
    /// Looks into the jobs that have changed since the last call, and gives their changed tasks and those of jobs that
    /// have ended.
    pub(super) fn follow(&mut self, state: &State) -> BTreeSet<TaskRef> {
        let mut changed = std::mem::take(&mut self.stale);
        let mut before = std::mem::take(&mut self.jobs);
        for job in state.leasing() {
            let mut seen = before.remove(&job.id).unwrap_or_default();
            seen.follow(&job.tasks, |kind| {
                changed.insert(TaskRef { job: job.id, kind });
            });
            self.jobs.insert(job.id, seen);
        }
        for (job, seen) in before {
            changed.extend(seen.tasks.keys().map(|&kind| TaskRef { job, kind }));
        }
        changed
    }

    /// Has [`Self::follow`] name `task` the next time, whether it changes or not.
    pub(super) fn look_again(&mut self, task: TaskRef) {
        self.stale.insert(task);
    }

    /// The tasks of `job`, which may have changed since.
    pub(super) fn tasks(&self, job: &Job) -> SeenTasks {
        let mut seen = self.jobs.get(&job.id).cloned().unwrap_or_default();
        seen.follow(&job.tasks, |_| {});
        seen
    }
}

impl SeenTasks {
    /// Those that may be granted at `ran` as a first attempt, in order.
    pub(super) fn grantable(&self, ran: RanTime) -> impl Iterator<Item = TaskKind> {
        let open = self.open.iter();
        open.filter_map(move |(&kind, &from)| (from <= ran).then_some(kind))
    }

    /// Those of which an attempt failed or was lost.
    pub(super) fn failed(&self) -> impl Iterator<Item = TaskKind> {
        self.failed.iter().copied()
    }

    fn follow(&mut self, tasks: &Tasks, mut changed: impl FnMut(TaskKind)) {
        let before = std::mem::replace(&mut self.tasks, tasks.clone());
        for change in before.diff(tasks) {
            let (kind, task) = match change {
                DiffItem::Add(&kind, task)
                | DiffItem::Update {
                    new: (&kind, task), ..
                } => (kind, Some(task)),
                DiffItem::Remove(&kind, _) => (kind, None),
            };
            self.look_at(kind, task);
            changed(kind);
        }
    }

    fn look_at(&mut self, kind: TaskKind, task: Option<&Arc<Task>>) {
        match task.filter(|task| task.phase == TaskPhase::Open && task.live.is_empty()) {
            Some(task) => self.open.insert(kind, task.not_before),
            None => self.open.remove(&kind),
        };
        match task.filter(|task| has_failed(task)) {
            Some(_) => self.failed.insert(kind),
            None => self.failed.remove(&kind),
        };
    }
}

fn has_failed(task: &Task) -> bool {
    let mut ends = task.history.iter().map(|(.., outcome)| outcome);
    task.losses > 0
        || ends.any(|outcome| matches!(outcome, AttemptOutcome::Failed(_) | AttemptOutcome::Lost))
}

#[cfg(test)]
mod tests {
    use cluster::command::{Command, Release, ReleaseCause, Round, Stamped};
    use cluster::model::{LogIndex, LogTime};

    use super::*;
    use crate::testkit::planned;

    const JOB: JobId = JobId(1);

    fn segment(number: u32) -> TaskRef {
        let kind = TaskKind::Segment(number);
        TaskRef { job: JOB, kind }
    }

    #[test]
    fn only_tasks_that_have_changed_are_looked_at() {
        let (mut state, epochs) = planned(JOB, 200, 30);
        let mut seen = SeenJobs::default();
        let ran = RanTime(5_000);
        let grantable = |seen: &SeenJobs, state: &State| -> Vec<TaskKind> {
            seen.tasks(&state.jobs[&JOB]).grantable(ran).collect()
        };
        let failed = |seen: &SeenJobs, state: &State| -> Vec<TaskKind> {
            seen.tasks(&state.jobs[&JOB]).failed().collect()
        };
        assert_eq!(seen.follow(&state).len(), state.jobs[&JOB].tasks.len());
        assert_eq!(seen.follow(&state), [].into());
        assert_eq!(grantable(&seen, &state), [], "all is leased");

        let release = |number: u32, cause| Release {
            task: segment(number),
            epoch: epochs[number as usize],
            cause,
        };
        let round = Round {
            releases: vec![
                release(7, ReleaseCause::HandedBack),
                release(150, ReleaseCause::Expired { is_charged: true }),
            ],
            ..Round::default()
        };
        let stamped = Stamped {
            at: LogTime(2_000),
            ran: Some(RanTime(2_000)),
            command: Command::Round(round),
        };
        state.apply(LogIndex(state.applied.0 + 1), stamped);
        let released = [segment(7), segment(150)];
        let kinds = released.map(|task| task.kind);
        for _ in 0..2 {
            // Before it is followed, and after.
            assert_eq!(grantable(&seen, &state), kinds);
            assert_eq!(failed(&seen, &state), kinds[1..]);
            assert_eq!(seen.follow(&state), released.into());
            seen.look_again(segment(7));
            seen.look_again(segment(150));
        }
        seen.follow(&state);

        let mut job = Job::clone(&state.jobs[&JOB]);
        let task = job.tasks.get_mut(&kinds[0]).map(Arc::make_mut);
        task.expect("it has many segments").not_before = RanTime(5_001);
        state.jobs.insert(JOB, Arc::new(job));
        assert_eq!(seen.follow(&state), [segment(7)].into());
        assert_eq!(grantable(&seen, &state), kinds[1..], "one is for later");

        let all = state.jobs[&JOB].tasks.len();
        assert_eq!(seen.follow(&State::default()).len(), all, "the job is gone");
    }
}
