//! What the leader adds to a failure or a loss before the state counts it, from its knowledge of the nodes. Pure.

use std::cmp::Reverse;
use std::time::{Duration, Instant};

use cluster::State;
use cluster::command::Report;
use cluster::model::fault::Fault;
use cluster::model::{AttemptOutcome, Cause, Failure, NodeId, Requirement, TaskKind};
use cluster::state::{Job, MAX_FAILURES, suspects};

use super::core::SchedulerCore;
use super::facts::Lease;
use super::failures::is_of_node;
use crate::backoff;
use crate::inventory::Needs;

/// Least delay before a task that the store was full or away for is tried again.
const STORE_DELAY: Duration = Duration::from_secs(5);

impl SchedulerCore {
    /// Sets the retry delay of a failure, and marks one that is not to count.
    pub(super) fn judge(
        &self,
        state: &State,
        node: NodeId,
        report: &mut Report,
        now: Instant,
        jitter: &mut dyn FnMut() -> f64,
    ) {
        let Err(failure) = &mut report.result else {
            return;
        };
        let asked = Duration::from_millis(report.retry_after_millis);
        if !asked.is_zero() {
            Failure::ORIGIN.clone_into(&mut failure.code);
            return;
        }
        let kind = report.task.kind;
        let job = state.jobs.get(&report.task.job);
        let task = job.and_then(|job| job.tasks.get(&kind));
        let failures = task.map_or(0, |task| task.failures);
        if let Some(job) = job
            && failures + 1 >= MAX_FAILURES
            && may_depend_on_fingerprint(state, job, kind, failure)
            && self.has_other_fingerprint(state, job, node, now)
        {
            failure.path = Some(Cause::Fingerprint.path());
        }
        let base = match failure.fault(kind) {
            // Not charged, so the number of failures does not slow it down.
            Fault::Store | Fault::Space => self.timings.retry_base.max(STORE_DELAY),
            _ => self.timings.retry_base,
        };
        let delay = backoff::delay(base, self.timings.retry_cap, failures, jitter());
        let delay = delay.max(asked.min(self.timings.retry_cap));
        report.retry_after_millis = u64::try_from(delay.as_millis()).unwrap_or(u64::MAX);
    }

    /// Whether a node of another fingerprint takes work, and meets the job's needs as well as `node` does.
    fn has_other_fingerprint(&self, state: &State, job: &Job, node: NodeId, now: Instant) -> bool {
        let own = self.inventories.of(node);
        let needs = self
            .job_needs
            .get(&job.id)
            .cloned()
            .flatten()
            .unwrap_or_else(|| Needs {
                fonts: own.fonts.clone(),
                ..Needs::default()
            });
        let pin = job.pin().map(Requirement::of_any_version);
        self.takers(state, now).any(|(facts, other)| {
            let inventory = self.inventories.of(other.id);
            let lack = inventory.lack(&needs);
            Some(other.fingerprint) != job.fingerprint
                && facts.can_render(now, &self.timings)
                && pin.as_ref().is_none_or(|pin| inventory.meets(pin))
                && lack.encoders == 0
                && lack.fonts <= own.lack(&needs).fonts
        })
    }

    /// Whether an expired lease counts against its task. A grant that never reached the node cannot have killed it.
    pub(super) fn is_suspect(&self, node: NodeId, lease: Lease) -> bool {
        // What a node has listed to an earlier leader is unknown.
        let has_polled = self.nodes.contains_key(&node);
        let mut held: Vec<_> = self
            .leases
            .of_node(node)
            .filter(|(_, facts)| facts.is_listed || !has_polled)
            .collect();
        // The last task that a run has begun goes first: the outputs before it were only being stored.
        held.sort_by_key(|(lease, facts)| Reverse((facts.units > 0).then_some(*lease)));
        let held = held
            .iter()
            .map(|((task, epoch), facts)| (task.kind, facts.run, *epoch));
        suspects(held).contains(&lease.1)
    }
}

/// Whether the job may leave its fingerprint after this failure. One that is short of memory or has been lost would
/// harm those nodes too.
fn may_depend_on_fingerprint(state: &State, job: &Job, kind: TaskKind, failure: &Failure) -> bool {
    let history = job
        .tasks
        .get(&kind)
        .into_iter()
        .flat_map(|task| &task.history);
    let earlier = history.filter_map(|(.., outcome)| match outcome {
        AttemptOutcome::Failed(failure) => Some(failure),
        _ => None,
    });
    let setbacks = state.setbacks(job.id);
    job.plan.is_some()
        && job.is_bound(kind)
        && !failure.permanent
        && is_of_node(failure, kind)
        && !earlier.chain([failure]).any(Failure::is_of_memory)
        && setbacks.is_none_or(|setbacks| setbacks.left().is_none() && !setbacks.was_lost())
}
