//! The live attempts as the leader watches them, in order of task and by node: a cluster may have tens of
//! thousands, and a poll is about those of one node.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::time::Instant;

use cluster::model::{Attempt, Epoch, JobId, NodeId, RunNumber, TaskRef};
use cluster::state::JobStage;

use super::facts::{Lease, LeaseFacts};

/// All leases.
#[derive(Debug, Default)]
pub(super) struct Leases {
    all: BTreeMap<Lease, LeaseFacts>,
    of_nodes: BTreeMap<NodeId, BTreeSet<Lease>>,
    /// The number of leases in each run, except calls.
    runs: BTreeMap<RunKey, usize>,
}

/// Whether a run is a transfer, its job and its number.
type RunKey = (bool, JobId, RunNumber);

impl Leases {
    /// All of them, in order of job, task and attempt.
    pub(super) fn all(&self) -> &BTreeMap<Lease, LeaseFacts> {
        &self.all
    }

    /// Watches a lease from now on.
    pub(super) fn insert(&mut self, lease: Lease, node: NodeId, run: RunNumber, now: Instant) {
        self.remove(lease);
        self.all.insert(lease, LeaseFacts::new(node, run, now));
        let key = (lease.0.kind.is_transfer(), lease.0.job, run);
        if !lease.0.kind.is_call() {
            *self.runs.entry(key).or_default() += 1;
        }
        self.of_nodes.entry(node).or_default().insert(lease);
    }

    /// Whether any of them is a transfer.
    pub(super) fn has_transfers(&self) -> bool {
        let last = self.runs.last_key_value();
        last.is_some_and(|((is_transfer, ..), _)| *is_transfer)
    }

    /// The job of each transfer, or of each other run.
    pub(super) fn jobs_of_runs(&self, transfers: bool) -> impl Iterator<Item = JobId> {
        let runs = self.runs.keys().filter(move |key| key.0 == transfers);
        runs.map(|key| key.1)
    }

    /// Those of one stage of `job`.
    pub(super) fn of_stage(
        &self,
        job: JobId,
        stage: &JobStage,
    ) -> impl Iterator<Item = (&Lease, &LeaseFacts)> {
        let lease = move |kind, epoch| (TaskRef { job, kind }, Epoch(epoch));
        let ends = stage.kinds().next().zip(stage.kinds().next_back());
        ends.into_iter()
            .flat_map(move |(first, last)| self.all.range(lease(first, 0)..=lease(last, u64::MAX)))
    }

    /// Those of one node.
    pub(super) fn of_node(&self, node: NodeId) -> impl Iterator<Item = (Lease, &LeaseFacts)> {
        let own = self.of_nodes.get(&node).into_iter().flatten();
        own.filter_map(|lease| Some((*lease, self.all.get(lease)?)))
    }

    /// For each node with leases, the earliest of their renewal times.
    pub(super) fn oldest_renewals(&self) -> BTreeMap<NodeId, Instant> {
        let mut oldest = BTreeMap::new();
        let mut previous = None;
        for facts in self.all.values() {
            // The leases of a run are adjacent, and usually renewed together.
            let renewal = Some((facts.node, facts.renewed));
            if std::mem::replace(&mut previous, renewal) != renewal {
                let earliest = oldest.entry(facts.node).or_insert(facts.renewed);
                *earliest = facts.renewed.min(*earliest);
            }
        }
        oldest
    }

    /// Changes what is known of those of one node.
    pub(super) fn update_node(
        &mut self,
        node: NodeId,
        mut change: impl FnMut(Lease, &mut LeaseFacts),
    ) {
        for lease in self.of_nodes.get(&node).into_iter().flatten() {
            if let Some(facts) = self.all.get_mut(lease) {
                change(*lease, facts);
            }
        }
    }

    /// Has every lease count as renewed at `now`.
    pub(super) fn renew_all(&mut self, now: Instant) {
        for facts in self.all.values_mut() {
            facts.renewed = now;
        }
    }

    /// What follows `ended` in its run.
    pub(super) fn next_of_run(&mut self, ended: Lease) -> Option<&mut LeaseFacts> {
        let run = self.all.get(&ended)?.run;
        let after = (Bound::Excluded(ended), Bound::Unbounded);
        let mut of_job = self
            .all
            .range_mut(after)
            .take_while(|((task, _), _)| task.job == ended.0.job);
        let (_, next) = of_job.find(|(_, facts)| facts.run == run)?;
        Some(next)
    }

    /// Watches exactly the `live` attempts at a task.
    pub(super) fn follow(&mut self, task: TaskRef, live: &[Attempt], now: Instant) {
        let known = self.all.range((task, Epoch(0))..=(task, Epoch(u64::MAX)));
        let is_live = |epoch: Epoch| live.iter().any(|attempt| attempt.epoch == epoch);
        let gone = known.map(|(lease, _)| *lease);
        let gone: Vec<Lease> = gone.filter(|&(_, epoch)| !is_live(epoch)).collect();
        for lease in gone {
            self.remove(lease);
        }
        for attempt in live {
            let lease = (task, attempt.epoch);
            if !self.all.contains_key(&lease) {
                self.insert(lease, attempt.node, attempt.run, now);
            }
        }
    }

    fn remove(&mut self, lease: Lease) {
        let Some(facts) = self.all.remove(&lease) else {
            return;
        };
        let key = (lease.0.kind.is_transfer(), lease.0.job, facts.run);
        if let Some(count) = self.runs.get_mut(&key) {
            *count -= 1;
            if *count == 0 {
                self.runs.remove(&key);
            }
        }
        let node = facts.node;
        if let Some(own) = self.of_nodes.get_mut(&node) {
            own.remove(&lease);
            if own.is_empty() {
                self.of_nodes.remove(&node);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use cluster::model::{Generation, Incarnation, LogTime, TaskKind};

    use super::*;

    fn lease(job: u128, segment: u32, epoch: u64) -> Lease {
        let kind = TaskKind::Segment(segment);
        let job = JobId(job);
        (TaskRef { job, kind }, Epoch(epoch))
    }

    #[test]
    fn the_oldest_renewal_of_each_node_is_found() {
        let start = Instant::now();
        let at = |seconds| start + std::time::Duration::from_secs(seconds);
        let mut leases = Leases::default();
        for (segment, (node, renewed)) in (0..).zip([(1, 5), (1, 5), (2, 5), (1, 3), (1, 4)]) {
            leases.insert(
                lease(1, segment, 1),
                NodeId(node),
                RunNumber(node),
                at(renewed),
            );
        }
        let expected = [(NodeId(1), at(3)), (NodeId(2), at(5))];
        assert_eq!(leases.oldest_renewals(), expected.into());
    }

    #[test]
    fn only_the_live_attempts_at_a_task_are_watched() {
        let now = Instant::now();
        let mut leases = Leases::default();
        for (segment, epoch) in [(0, 9), (1, 1), (2, 8)] {
            leases.insert(lease(2, segment, epoch), NodeId(2), RunNumber(9), now);
        }
        let attempt = |epoch| Attempt {
            epoch: Epoch(epoch),
            number: 1,
            node: NodeId(1),
            incarnation: Incarnation(1),
            run: RunNumber(1),
            generation: Generation(1),
            granted_at: LogTime(0),
        };
        let (task, _) = lease(2, 1, 0);
        leases.follow(task, &[attempt(2), attempt(3)], now);
        leases.follow(task, &[attempt(3), attempt(4)], now);
        let own: Vec<Lease> = leases.of_node(NodeId(1)).map(|(lease, _)| lease).collect();
        assert_eq!(own, [3, 4].map(|epoch| lease(2, 1, epoch)));
        assert!(leases.next_of_run(lease(2, 1, 3)).is_some());
        assert!(leases.next_of_run(lease(2, 1, 4)).is_none());
        leases.follow(task, &[], now);
        assert_eq!(leases.of_node(NodeId(1)).count(), 0);
        let others: Vec<Lease> = leases.all().keys().copied().collect();
        assert_eq!(others, [lease(2, 0, 9), lease(2, 2, 8)]);
    }
}
