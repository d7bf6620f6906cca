//! What the leader adds to a failure or a loss before the state counts it, from its knowledge of the nodes. Pure.

use std::cmp::Reverse;
use std::time::Duration;

use cluster::State;
use cluster::command::Report;
use cluster::model::fault::Fault;
use cluster::model::{Failure, Level, NodeId};
use cluster::state::suspects;

use super::core::SchedulerCore;
use super::facts::Lease;
use crate::backoff;

/// Least delay before a task that the store was full or away for is tried again.
const STORE_DELAY: Duration = Duration::from_secs(5);

impl SchedulerCore {
    /// Sets the retry delay of a failure, and marks one that is not to count.
    pub(super) fn judge(
        &self,
        state: &State,
        report: &mut Report,
        jitter: &mut dyn FnMut() -> f64,
    ) {
        let Err(failure) = &mut report.result else {
            return;
        };
        let asked = Duration::from_millis(report.retry_after_millis);
        if !asked.is_zero() && state.level >= Level::FAULTS {
            Failure::ORIGIN.clone_into(&mut failure.code);
            return;
        }
        let kind = report.task.kind;
        let job = state.jobs.get(&report.task.job);
        let task = job.and_then(|job| job.tasks.get(&kind));
        let failures = task.map_or(0, |task| task.failures);
        let base = match failure.fault(kind) {
            // Not charged, so the number of failures does not slow it down.
            Fault::Store | Fault::Space => self.timings.retry_base.max(STORE_DELAY),
            _ => self.timings.retry_base,
        };
        let delay = backoff::delay(base, self.timings.retry_cap, failures, jitter());
        let delay = delay.max(asked.min(self.timings.retry_cap));
        report.retry_after_millis = u64::try_from(delay.as_millis()).unwrap_or(u64::MAX);
    }

    /// Whether an expired lease counts against its task. A grant that never reached the node cannot have killed it.
    pub(super) fn is_suspect(&self, node: NodeId, lease: Lease, level: Level) -> bool {
        if level < Level::FAULTS {
            return self.begun_alone(node) == Some(lease);
        }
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

    /// Of a node that works on one run alone, the lease that it works on. Below level 19 no other loss counts, because
    /// nothing would tell the cause from its neighbours.
    fn begun_alone(&self, node: NodeId) -> Option<Lease> {
        let mut runs = self.leases.of_node(node).map(|(_, facts)| facts.run);
        let first = runs.next();
        if runs.any(|run| Some(run) != first) {
            return None;
        }
        let begun = self
            .leases
            .of_node(node)
            .filter(|(_, facts)| facts.units > 0);
        begun.last().map(|(lease, _)| lease)
    }
}
