//! Which nodes suit a job by what they have: its sources in their cache, its encoders and its fonts.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Instant;

use cluster::State;
use cluster::model::{
    Fingerprint, JobId, NodeId, NodeInfo, NodeState, ObjectRef, RunNumber, TaskKind,
};
use cluster::state::{Job, Setbacks};

use super::capacity::FreeSlots;
use super::core::SchedulerCore;
use super::facts::Lease;
use super::failures::Failures;
use crate::inventory::{Inventories, Lack, Needs};

/// Queued renders per workspace whose needs are read ahead.
const READ_AHEAD: usize = 32;

/// The needs of renders that have begun or are about to; `None` while they are being read.
pub(super) type JobNeeds = BTreeMap<JobId, Option<Needs>>;

/// What placement needs while nodes differ in their fonts or encoders.
pub(super) struct ByNeeds<'a> {
    jobs: &'a JobNeeds,
    /// The nodes that take no work, and may be restarting. A render that only they suit waits for them.
    absent: Vec<&'a NodeInfo>,
}

/// The facts that placement uses in one round.
pub(super) struct Locality<'a> {
    state: &'a State,
    inventories: &'a Inventories,
    /// `None`: all nodes meet the same needs.
    needs: Option<ByNeeds<'a>>,
    backlogged: &'a Backlogged,
    pools: BTreeMap<Fingerprint, u32>,
}

/// Nodes that hold a run of a job for each of their slots and have started none: they are downloading its sources. Their
/// slots are free for other jobs only.
pub(super) type Backlogged = BTreeSet<(NodeId, JobId)>;

impl<'a> Locality<'a> {
    pub(super) fn new(
        state: &'a State,
        inventories: &'a Inventories,
        needs: Option<ByNeeds<'a>>,
        backlogged: &'a Backlogged,
        slots: &[FreeSlots],
    ) -> Self {
        let mut pools = BTreeMap::new();
        for node in slots {
            *pools.entry(node.fingerprint).or_default() += node.free;
        }
        Self {
            state,
            inventories,
            needs,
            backlogged,
            pools,
        }
    }

    pub(super) fn is_backlogged(&self, job: &Job, node: NodeId) -> bool {
        self.backlogged.contains(&(node, job.id))
    }

    /// Whether `node` may prepare the job and render its segments.
    pub(super) fn meets_pin(&self, job: &Job, node: NodeId) -> bool {
        self.inventories.meets_pin(node, job)
    }

    /// Whether `node` has what the task's stage, or its job's pin, requires.
    pub(super) fn is_capable(&self, job: &Job, kind: TaskKind, node: &FreeSlots) -> bool {
        let Some(stage) = job.stage_of(kind) else {
            return !matches!(kind, TaskKind::Prepare | TaskKind::Segment(_))
                || self.meets_pin(job, node.node);
        };
        let requirement = stage.requirement.as_ref();
        requirement.is_none_or(|requirement| {
            self.inventories
                .of(node.node)
                .serves(requirement, &job.workspace)
        })
    }

    /// The test whether a node, busy or not, can do a task of a job with this `fingerprint`.
    pub(super) fn suits<'b>(
        &'b self,
        job: &'b Job,
        kind: TaskKind,
        fingerprint: Option<Fingerprint>,
        failures: &Failures,
        slots: &[FreeSlots],
    ) -> impl Fn(&FreeSlots) -> bool + use<'a, 'b> {
        let fingerprint = fingerprint.filter(|_| job.is_bound(kind));
        // The node that prepares a job decides its fingerprint, and so its encoders and fonts.
        let best = (kind == TaskKind::Prepare && fingerprint.is_none())
            .then(|| self.best_to_prepare(job, failures, slots))
            .flatten();
        move |node| {
            node.fits(fingerprint)
                && best.as_ref().is_none_or(|best| best.contains(&node.node))
                && self.is_capable(job, kind, node)
        }
    }

    /// The concurrent requests that `node` sends to a service. `None`: its build does not announce that.
    pub(super) fn concurrency(&self, node: NodeId, service: &str) -> Option<u32> {
        Some(self.inventories.of(node).services.get(service)?.concurrency)
    }

    /// Free slots that could share a job with `node`.
    pub(super) fn pool(&self, node: &FreeSlots) -> u32 {
        self.pools.get(&node.fingerprint).copied().unwrap_or(0)
    }

    /// Bytes of the job's uploads and imports that `node` would have to download.
    pub(super) fn missing_bytes(&self, job: &Job, node: NodeId) -> u64 {
        if job.assets.is_empty() {
            return 0;
        }
        let assets = job
            .assets
            .iter()
            .filter_map(|used| self.state.assets.get(&used.asset)?.ingested.as_ref());
        self.inventories
            .of(node)
            .missing_bytes(assets.map(|asset| &asset.object))
    }

    /// The nodes, busy or not, that lack the least of the job's needs, outside a fingerprint that it has left. There
    /// are none while its needs are unknown, or a node that has not announced itself may be better. `None`: all.
    fn best_to_prepare(
        &self,
        job: &Job,
        failures: &Failures,
        slots: &[FreeSlots],
    ) -> Option<BTreeSet<NodeId>> {
        let left = self.state.setbacks(job.id).and_then(Setbacks::left);
        if left.is_none() && self.needs.is_none() {
            return None;
        }
        let mut nodes: Vec<_> = slots.iter().filter(|node| node.can_render).collect();
        nodes.retain(|node| self.meets_pin(job, node.node));
        if nodes.iter().any(|node| Some(node.fingerprint) != left) {
            nodes.retain(|node| Some(node.fingerprint) != left);
        }
        let Some(ByNeeds { jobs, absent }) = &self.needs else {
            return Some(nodes.iter().map(|node| node.node).collect());
        };
        let Some(Some(needs)) = jobs.get(&job.id) else {
            return Some(BTreeSet::new());
        };
        // The only node with its fonts may be the one that fails it.
        let ignores_fonts = failures.has_reported(TaskKind::Prepare) && left.is_none();
        let announced = nodes.iter().filter(|node| !node.is_unannounced);
        let absent = absent
            .iter()
            .filter(|node| Some(node.fingerprint) != left && self.meets_pin(job, node.id));
        let mut by_lack: BTreeMap<Lack, BTreeSet<NodeId>> = BTreeMap::new();
        for node in announced
            .map(|node| node.node)
            .chain(absent.map(|node| node.id))
        {
            let mut lack = self.inventories.of(node).lack(needs);
            if ignores_fonts {
                lack.fonts = 0;
            }
            by_lack.entry(lack).or_default().insert(node);
        }
        let is_settled = nodes.iter().all(|node| !node.is_unannounced);
        let best = by_lack
            .pop_first()
            .filter(|(lack, _)| is_settled || *lack == Lack::default());
        Some(best.map(|(_, nodes)| nodes).unwrap_or_default())
    }
}

impl SchedulerCore {
    pub(super) fn backlogged(
        &self,
        state: &State,
        slots: &[FreeSlots],
        ended: &BTreeSet<Lease>,
    ) -> Backlogged {
        let mut backlogged = Backlogged::new();
        let with_room = slots.iter().filter(|node| node.free > 0);
        for node in with_room.filter_map(|node| state.nodes.get(&node.node)) {
            let mut jobs: BTreeMap<JobId, BTreeMap<RunNumber, bool>> = BTreeMap::new();
            for (lease, facts) in self
                .leases
                .of_node(node.id)
                .filter(|((task, _), _)| !task.kind.is_transfer())
            {
                let has_started = facts.began.is_some() || ended.contains(&lease);
                *jobs
                    .entry(lease.0.job)
                    .or_default()
                    .entry(facts.run)
                    .or_default() |= has_started;
            }
            jobs.retain(|_, runs| {
                runs.values().filter(|has_started| !**has_started).count() >= node.slots as usize
            });
            backlogged.extend(jobs.into_keys().map(|job| (node.id, job)));
        }
        backlogged
    }

    /// `None`: all nodes meet the same needs. `slots` are the nodes that take work.
    pub(super) fn by_needs<'a>(
        &'a self,
        state: &'a State,
        slots: &[FreeSlots],
        now: Instant,
    ) -> Option<ByNeeds<'a>> {
        if !self.places_by_needs(state, now) {
            return None;
        }
        let present: BTreeSet<NodeId> = slots.iter().map(|node| node.node).collect();
        let is_recent = |node: NodeId| {
            let last_poll = self
                .nodes
                .get(&node)
                .map_or(self.started, |facts| facts.last_poll);
            now.saturating_duration_since(last_poll) <= self.timings.fingerprint_gone
        };
        let absent = state.nodes.values().filter(|node| {
            node.state == NodeState::Ready && !present.contains(&node.id) && is_recent(node.id)
        });
        Some(ByNeeds {
            jobs: &self.job_needs,
            absent: absent.collect(),
        })
    }

    /// Whether nodes differ in their fonts or encoders, or may: both are a part of the fingerprint.
    fn places_by_needs(&self, state: &State, now: Instant) -> bool {
        let ready = || {
            state
                .nodes
                .values()
                .filter(|node| node.state == NodeState::Ready)
        };
        let may_differ = || {
            let first = ready().next().map(|node| node.fingerprint);
            ready().any(|node| Some(node.fingerprint) != first)
                && ready().any(|node| self.is_unannounced(node.id, now))
        };
        self.inventories.reader().is_some() && (self.inventories.differ() || may_differ())
    }

    /// The requests whose needs are to be read now. They count as being read from here on.
    pub(super) fn needs_to_read(&mut self, state: &State, now: Instant) -> Vec<(JobId, ObjectRef)> {
        let mut known = std::mem::take(&mut self.job_needs);
        let mut unread = Vec::new();
        if !self.places_by_needs(state, now) {
            return unread;
        }
        // A planned job may have to leave its fingerprint.
        let upcoming = state.queues.begun().chain(state.queues.ready(READ_AHEAD));
        for job in upcoming.filter_map(|id| state.jobs.get(&id)) {
            self.job_needs.entry(job.id).or_insert_with(|| {
                known.remove(&job.id).unwrap_or_else(|| {
                    unread.push((job.id, job.request.clone()));
                    None
                })
            });
        }
        unread
    }

    pub(super) fn needs_read(&mut self, job: JobId, needs: Needs) {
        self.job_needs.insert(job, Some(needs));
        self.wake();
    }
}
