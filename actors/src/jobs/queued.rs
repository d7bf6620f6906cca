//! Limits in time of jobs that have not begun. They have no actor of their own, however
//! many wait: only the oldest are looked at.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use cluster::State;
use cluster::command::Command;
use cluster::model::{JobId, JobStatus, RanTime};

use crate::availability::Availability;
use crate::config::Timings;
use crate::job::limits;

/// Jobs that are ended in one look, at most.
const AT_ONCE: usize = 64;

/// What is remembered between looks.
#[derive(Debug, Default)]
pub(super) struct QueuedLimits {
    without_node_since: Option<Instant>,
    /// Jobs whose end is proposed.
    ending: BTreeSet<JobId>,
}

impl QueuedLimits {
    /// The commands that end jobs which have waited too long, oldest first.
    pub(super) fn look(
        &mut self,
        applied: &State,
        nodes: &Availability,
        (ran, now): (RanTime, Instant),
        timings: &Timings,
    ) -> Vec<(JobId, Command)> {
        limits::since(&mut self.without_node_since, nodes.ready.is_empty(), now);
        // Ids are in order of age, but for the moment an edge took to propose them.
        let oldest = applied
            .active
            .keys()
            .filter_map(|id| applied.jobs.get(id))
            .filter(|job| job.status == JobStatus::Queued)
            .filter(|job| !self.ending.contains(&job.id))
            .take(AT_ONCE);
        let due: Vec<(JobId, Command)> = oldest
            .filter_map(|job| {
                let starved = || {
                    let is_ready = job.waits_on.is_empty();
                    // Each job gets the whole wait, however long the cluster has been without nodes.
                    let age = Duration::from_millis(ran.millis_since(job.submitted_ran));
                    let since = self
                        .without_node_since
                        .filter(|_| is_ready && age >= timings.no_node);
                    limits::without_node(job, since, now, nodes, timings)
                };
                let command = limits::past_deadline(job, ran, timings).or_else(starved)?;
                Some((job.id, command))
            })
            .collect();
        self.ending.extend(due.iter().map(|(job, _)| *job));
        due
    }

    /// A proposal has an outcome, or none: if the job still waits, it is looked at again.
    pub(super) fn settled(&mut self, job: JobId) {
        self.ending.remove(&job);
    }
}

#[cfg(test)]
mod tests {
    use cluster::command::Stamped;
    use cluster::model::{LogIndex, LogTime};

    use super::*;
    use crate::testkit::{new_import, newest, node, submission};

    fn apply(state: &mut State, command: Command) {
        let stamped = Stamped {
            at: LogTime(1_000),
            ran: Some(RanTime(1_000)),
            command,
        };
        state.apply(LogIndex(state.applied.0 + 1), stamped);
    }

    fn queued(count: u128) -> State {
        let mut state = newest();
        for id in 1..=count {
            apply(&mut state, Command::SubmitJob(submission(JobId(id))));
        }
        state
    }

    /// Of one node, or of none.
    fn nodes(has_node: bool) -> Availability {
        let ready = has_node.then(|| node(1, 1, 1).fingerprint);
        Availability {
            ready: ready.into_iter().collect(),
            ..Availability::default()
        }
    }

    /// The running time at which the jobs have this age.
    fn ran_after(age: Duration) -> RanTime {
        RanTime(1_000 + u64::try_from(age.as_millis()).unwrap())
    }

    fn ended(due: &[(JobId, Command)]) -> Vec<u128> {
        due.iter().map(|(job, _)| job.0).collect()
    }

    #[test]
    fn a_job_that_never_begins_ends_at_the_deadline_by_running_time() {
        let timings = Timings::default();
        let deadline = u64::try_from(timings.job_deadline.as_millis()).unwrap();
        let (mut state, now) = (queued(1), Instant::now());
        apply(&mut state, Command::CreateAsset(new_import(2, "w")));
        let mut limits = QueuedLimits::default();
        let before = (RanTime(1_000 + deadline - 1), now);
        assert!(
            limits
                .look(&state, &nodes(true), before, &timings)
                .is_empty()
        );
        let at = (RanTime(1_000 + deadline), now);
        assert_eq!(
            ended(&limits.look(&state, &nodes(true), at, &timings)),
            [1, 2]
        );
        assert!(
            limits.look(&state, &nodes(true), at, &timings).is_empty(),
            "proposed already"
        );
        limits.settled(JobId(2));
        assert_eq!(ended(&limits.look(&state, &nodes(true), at, &timings)), [2]);
    }

    #[test]
    fn a_job_gets_the_whole_wait_in_a_cluster_that_has_long_had_no_node() {
        let timings = Timings::default();
        let none = Availability::default();
        let start = Instant::now();
        let mut limits = QueuedLimits::default();
        limits.look(&queued(0), &none, (RanTime(0), start), &timings);
        let submitted = start + timings.no_node * 3;
        let mut failed_at = |age| {
            let times = (ran_after(age), submitted + age);
            limits.look(&queued(1), &none, times, &timings).len()
        };
        assert_eq!(failed_at(timings.no_node - Duration::from_millis(1)), 0);
        assert_eq!(failed_at(timings.no_node), 1);
    }

    #[test]
    fn renders_end_when_no_node_takes_work_for_long_and_a_few_at_a_time() {
        let timings = Timings::default();
        let (state, now) = (queued(100), Instant::now());
        let mut limits = QueuedLimits::default();
        let at = |later: Duration| (ran_after(later), now + later);
        let mut look = |has_node, later| {
            let due = limits.look(&state, &nodes(has_node), at(later), &timings);
            due.len()
        };
        assert_eq!(look(false, Duration::ZERO), 0);
        assert_eq!(look(true, timings.no_node), 0, "one came back");
        assert_eq!(look(false, timings.no_node), 0);
        assert_eq!(look(false, timings.no_node * 2), AT_ONCE);
        assert_eq!(look(false, timings.no_node * 2), 100 - AT_ONCE);
    }
}
