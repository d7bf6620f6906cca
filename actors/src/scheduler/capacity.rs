//! What the nodes have room for, as their last polls show it.

use std::collections::BTreeMap;
use std::time::Instant;

use cluster::State;
use cluster::command::Grant;
use cluster::model::{Fingerprint, Incarnation, NodeId, NodeInfo, NodeState, RunNumber, TaskKind};
use cluster::state::Job;

use super::core::SchedulerCore;
use super::facts::NodeFacts;
use super::fair;

/// A node that takes work, and its slots that could begin something.
#[derive(Debug, Clone, Copy)]
pub(super) struct FreeSlots {
    pub(super) node: NodeId,
    pub(super) incarnation: Incarnation,
    pub(super) fingerprint: Fingerprint,
    pub(super) free: u32,
    /// Transfers that could begin; they take no slot.
    pub(super) transfers: u32,
    /// It has a worker that renders, if only later.
    pub(super) can_render: bool,
    /// It does transfers, if only later.
    pub(super) can_transfer: bool,
    /// It has polled this leader.
    pub(super) has_polled: bool,
    /// Its inventory is still to be expected.
    pub(super) is_unannounced: bool,
    /// Its disk has lately failed a download.
    pub(super) has_failed_download: bool,
    /// It is for one task alone.
    pub(super) is_reserved: bool,
}

impl FreeSlots {
    /// Whether it could do such a task once it has room.
    pub(super) fn can_do(&self, kind: TaskKind) -> bool {
        if kind.is_transfer() {
            self.can_transfer
        } else {
            self.can_render
        }
    }

    /// Whether it has the `fingerprint` that a job is bound to, if any.
    pub(super) fn fits(&self, fingerprint: Option<Fingerprint>) -> bool {
        fingerprint.is_none_or(|wanted| wanted == self.fingerprint)
    }

    pub(super) fn reserve(&mut self) {
        self.free = 0;
        self.is_reserved = true;
    }

    /// A run of `tasks` for a slot of this node, or a transfer without one.
    pub(super) fn grant(&self, job: &Job, tasks: Vec<TaskKind>, extra: bool) -> Grant {
        Grant {
            job: job.id,
            tasks,
            node: self.node,
            incarnation: self.incarnation,
            fingerprint: self.fingerprint,
            extra,
        }
    }
}

/// What the nodes that take work have in all, free or not.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Capacity {
    pub(super) slots: u32,
    /// Transfers at one time.
    pub(super) transfers: u32,
}

impl SchedulerCore {
    /// The nodes that may be given work: live, ready, current incarnation.
    pub(super) fn takers<'a>(
        &'a self,
        state: &'a State,
        now: Instant,
    ) -> impl Iterator<Item = (&'a NodeFacts, &'a NodeInfo)> {
        self.nodes.iter().filter_map(move |(id, facts)| {
            let info = state.nodes.get(id)?;
            let is_eligible = info.incarnation == facts.incarnation
                && info.state == NodeState::Ready
                && !facts.is_draining
                && now.saturating_duration_since(facts.last_poll) <= self.timings.suspect;
            is_eligible.then_some((facts, info))
        })
    }

    /// When a registered node last polled; for one that has not polled this leader, when this leader began.
    pub(super) fn last_heard(&self, node: &NodeInfo) -> Instant {
        let facts = self.nodes.get(&node.id);
        let facts = facts.filter(|facts| facts.incarnation == node.incarnation);
        facts.map_or(self.started, |facts| facts.last_poll)
    }

    /// Whether a node's inventory is still to be expected: it or this leader has just started.
    pub(super) fn is_unannounced(&self, node: NodeId, now: Instant) -> bool {
        let since = self
            .nodes
            .get(&node)
            .map_or(self.started, |facts| facts.first_poll);
        now.saturating_duration_since(since) <= self.timings.suspect
            && !self.inventories.knows(node)
    }

    pub(super) fn capacity(&self, state: &State, now: Instant) -> Capacity {
        let mut all = Capacity::default();
        for (facts, info) in self.takers(state, now) {
            let held = facts
                .held
                .iter()
                .filter(|one| one.task.kind.is_transfer() && !one.task.kind.is_call());
            let under_way = u32::try_from(held.count()).unwrap_or(u32::MAX);
            all.slots = all.slots.saturating_add(info.slots);
            all.transfers = all
                .transfers
                .saturating_add(facts.free_transfers)
                .saturating_add(under_way);
        }
        all
    }

    /// The nodes that may be given work, each with its free slots less the runs that it does not
    /// know of yet. The one that has waited longest for a grant comes first and wins ties, so that a slow node does
    /// not get every render of an idle cluster.
    pub(super) fn free_slots(&self, state: &State, now: Instant) -> Vec<FreeSlots> {
        let is_shared = fair::is_shared(state);
        let mut takers: Vec<_> = self.takers(state, now).collect();
        takers.sort_unstable_by_key(|(facts, info)| (facts.last_turn, info.id));
        let polling = takers.into_iter().map(|(facts, info)| {
            let unknown = |is_transfer| self.unknown_runs(info.id, is_transfer);
            // Given away before its run's outputs are reported, a slot would go to others
            // between any two tasks of a short render.
            let settling = if is_shared { facts.settling_slots } else { 0 };
            let free = match facts.free_slots {
                0 => 0,
                slots => slots.saturating_sub(unknown(false).max(settling)),
            };
            let is_transferring = facts.held.iter().any(|one| one.task.kind.is_transfer());
            FreeSlots {
                node: info.id,
                incarnation: info.incarnation,
                fingerprint: info.fingerprint,
                free,
                transfers: if self.leases.has_transfers() {
                    facts.free_transfers.saturating_sub(unknown(true))
                } else {
                    facts.free_transfers
                },
                can_render: facts.can_render(now, &self.timings),
                can_transfer: facts.free_transfers > 0 || is_transferring,
                has_polled: true,
                is_unannounced: self.is_unannounced(info.id, now),
                has_failed_download: facts.has_failed_download(now),
                is_reserved: false,
            }
        });
        polling.chain(self.expected(state, now)).collect()
    }

    /// Runs that were granted to a node, or transfers, and that it does not know of yet.
    fn unknown_runs(&self, node: NodeId, are_transfers: bool) -> u32 {
        let own = || {
            let own = self.leases.of_node(node);
            own.filter(move |((task, _), _)| {
                task.kind.is_transfer() == are_transfers && !task.kind.is_call()
            })
        };
        if own().all(|(_, facts)| facts.is_known()) {
            return 0;
        }
        let mut runs = BTreeMap::<RunNumber, bool>::new();
        for (_, facts) in own() {
            *runs.entry(facts.run).or_default() |= facts.is_known();
        }
        let unknown = runs.values().filter(|&&is_known| !is_known);
        u32::try_from(unknown.count()).unwrap_or(u32::MAX)
    }

    /// The nodes whose first poll a new leader still waits for.
    fn expected(&self, state: &State, now: Instant) -> impl Iterator<Item = FreeSlots> {
        let is_new = now.saturating_duration_since(self.started) <= self.timings.suspect;
        let ready = state
            .nodes
            .values()
            .filter(move |info| is_new && info.state == NodeState::Ready);
        ready
            .filter(|info| !self.nodes.contains_key(&info.id))
            .map(move |info| FreeSlots {
                node: info.id,
                incarnation: info.incarnation,
                fingerprint: info.fingerprint,
                free: 0,
                transfers: 0,
                can_render: true,
                can_transfer: true,
                has_polled: false,
                is_unannounced: self.is_unannounced(info.id, now),
                has_failed_download: false,
                is_reserved: false,
            })
    }

    /// Slots each workspace keeps busy, or transfers of it that go on: runs, not attempts, or
    /// long runs would look greedy.
    pub(super) fn busy(&self, state: &State, transfers: bool) -> BTreeMap<String, u32> {
        let mut runs: BTreeMap<&str, u32> = BTreeMap::new();
        let jobs = self.leases.jobs_of_runs(transfers);
        for job in jobs.filter_map(|id| state.jobs.get(&id)) {
            *runs.entry(&job.workspace).or_default() += 1;
        }
        runs.into_iter()
            .map(|(workspace, runs)| (workspace.to_owned(), runs))
            .collect()
    }
}
