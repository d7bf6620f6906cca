//! Which nodes suit a job by what they have: its sources in their cache, and its fonts.

use std::collections::{BTreeMap, BTreeSet};

use cluster::State;
use cluster::model::{Fingerprint, JobId, NodeId, ObjectRef, RunNumber, TaskKind};
use cluster::state::Job;

use super::capacity::FreeSlots;
use super::core::SchedulerCore;
use super::facts::Lease;
use super::failures::Failures;
use crate::inventory::Inventories;

/// Queued renders per workspace whose fonts are read ahead.
const FONT_READ_AHEAD: usize = 32;

/// The font families of renders that are about to be prepared; `None` while they are being read.
pub(super) type JobFonts = BTreeMap<JobId, Option<BTreeSet<String>>>;

/// The facts that placement uses in one round.
pub(super) struct Locality<'a> {
    state: &'a State,
    inventories: &'a Inventories,
    fonts: &'a JobFonts,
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
        fonts: &'a JobFonts,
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
            fonts,
            backlogged,
            pools,
        }
    }

    pub(super) fn is_backlogged(&self, job: &Job, node: NodeId) -> bool {
        self.backlogged.contains(&(node, job.id))
    }

    /// Whether `node` has what the task's stage requires.
    pub(super) fn is_capable(&self, job: &Job, kind: TaskKind, node: &FreeSlots) -> bool {
        let Some(stage) = job.stage_of(kind) else {
            return true;
        };
        let is_understood = node.supports_stages || !matches!(kind, TaskKind::Auxiliary(_));
        let requirement = stage.requirement.as_ref();
        is_understood
            && requirement.is_none_or(|requirement| {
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
        // The node that prepares a job decides its fingerprint, and so its fonts. After a failure, any node will do.
        let best =
            (kind == TaskKind::Prepare && fingerprint.is_none() && !failures.has_reported(kind))
                .then(|| self.best_for_fonts(job, slots))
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

    /// The nodes, busy or not, that lack the fewest of the job's fonts; none while its fonts are unknown. `None`: all
    /// nodes have the same fonts.
    fn best_for_fonts(&self, job: &Job, slots: &[FreeSlots]) -> Option<BTreeSet<NodeId>> {
        self.inventories.font_reader()?;
        let Some(Some(families)) = self.fonts.get(&job.id) else {
            return Some(BTreeSet::new());
        };
        let mut by_missing: BTreeMap<usize, BTreeSet<NodeId>> = BTreeMap::new();
        for node in slots.iter().filter(|node| node.can_render) {
            let missing = self.inventories.of(node.node).missing_fonts(families);
            by_missing.entry(missing).or_default().insert(node.node);
        }
        by_missing.into_values().next()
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

    /// The requests whose fonts are to be read now. They count as being read from here on.
    pub(super) fn fonts_to_read(&mut self, state: &State) -> Vec<(JobId, ObjectRef)> {
        let upcoming = state
            .queues
            .begun()
            .chain(state.queues.ready(FONT_READ_AHEAD));
        let mut known = std::mem::take(&mut self.job_fonts);
        let mut unread = Vec::new();
        for job in upcoming
            .filter_map(|id| state.jobs.get(&id))
            .filter(|job| job.plan.is_none())
        {
            self.job_fonts.entry(job.id).or_insert_with(|| {
                known.remove(&job.id).unwrap_or_else(|| {
                    unread.push((job.id, job.request.clone()));
                    None
                })
            });
        }
        unread
    }

    pub(super) fn fonts_read(&mut self, job: JobId, families: BTreeSet<String>) {
        self.job_fonts.insert(job, Some(families));
        self.wake();
    }
}
