//! Overflow slots: a workspace that holds no slot starts one task on a full node, so it never waits for another
//! workspace's segment to end.

use cluster::State;
use cluster::model::TaskRef;

use super::capacity::FreeSlots;
use super::core::SchedulerCore;

impl SchedulerCore {
    /// `slots`, with only the overflow slots that are free.
    pub(super) fn overflow_slots(&self, state: &State, slots: &[FreeSlots]) -> Vec<FreeSlots> {
        let is_free = |node: &FreeSlots| {
            let is_live = |task: &TaskRef| {
                let task = state
                    .jobs
                    .get(&task.job)
                    .and_then(|job| job.tasks.get(&task.kind));
                task.is_some_and(|task| task.live.iter().any(|attempt| attempt.node == node.node))
            };
            // A node that renders nothing and has no free slot is not full: its workers are down.
            let is_rendering = self
                .leases
                .of_node(node.node)
                .any(|((task, _), _)| !task.kind.is_transfer());
            is_rendering
                && !node.is_reserved
                && self
                    .nodes
                    .get(&node.node)
                    .is_some_and(|facts| !facts.overflow.as_ref().is_some_and(is_live))
                && self.inventories.of(node.node).has_overflow_slot
        };
        let overflow = slots.iter().map(|node| FreeSlots {
            free: is_free(node).into(),
            ..*node
        });
        overflow.collect()
    }
}
