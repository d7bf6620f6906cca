//! Indexes and totals, so that no request, command or periodic task scans the retained records. They are derived from
//! the records: snapshots omit them, and decoding rebuilds them.
//!
//! Each kind of record has one function that adds it to every index or removes it. After a command, the old version of
//! each changed record is removed and the new one added. A diff of the persistent maps finds those records. Jobs are
//! too many and too large for that, so [`State::note_job`] must precede every change of a job.

mod change;
mod expiry;
mod jobs;
mod keys;
mod lists;
mod records;

use std::collections::BTreeMap;
use std::sync::Arc;

use imbl::{OrdMap, OrdSet};

pub use self::jobs::JobClass;
pub use self::lists::ListRange;
pub use self::records::{AssetGroup, DeliveryGroup};

use self::change::{Change, changes};
use self::jobs::JobEntry;
use self::keys::KeyIndex;
use super::delivery_order::Accepted;
use super::{RenderBatch, State};
use crate::command::RecordId;
use crate::model::{
    Asset, AssetId, BatchId, Delivery, DeliveryId, Digest, EndpointId, EventId, JobId, JobStatus,
    LogTime, Project, ProjectId,
};

/// The period of [`Workspace::output_bytes`], in milliseconds.
pub(super) const HOUR: u64 = 3_600_000;

/// The ULIDs of records, grouped by the values that lists filter on.
type Groups<G> = OrdMap<G, OrdSet<u128>>;

/// Totals are `u128`, so that no sum of sizes overflows and every addition can be undone.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct Index {
    pub(super) workspaces: OrdMap<String, Workspace>,
    /// The number of attempted deliveries of each event of a job. Such an event has a stored body.
    event_bodies: OrdMap<(JobId, EventId), u128>,
    finished_batches: OrdSet<(LogTime, BatchId)>,
    /// Ready uploads and imports, by the start of their retention.
    ready_assets: OrdSet<(LogTime, AssetId)>,
    /// The same of failed assets and probes, which have a retention of their own.
    transient_assets: OrdSet<(LogTime, AssetId)>,
    /// See [`State::upload_deadlines`].
    upload_deadlines: OrdSet<(LogTime, AssetId)>,
    pub(super) job_keys: KeyIndex<JobId>,
    pub(super) asset_keys: KeyIndex<AssetId>,
    /// Renders with a destination whose key is not known yet.
    pub(super) unadopted: OrdSet<JobId>,
    /// Batches and renders with a destination, oldest first.
    pub(super) accepted: OrdSet<(Accepted, RecordId)>,
    /// The keys of destinations, by the age of their files.
    pub(super) delivered_keys: OrdSet<(Accepted, Digest)>,
    indexed: Indexed,
    /// The jobs that the current command may have changed, as they are indexed; empty between commands.
    noted_jobs: BTreeMap<JobId, Option<JobEntry>>,
}

/// The state's maps as of the last update. They share their memory with the state.
#[derive(Debug, Clone, Default, PartialEq)]
struct Indexed {
    assets: OrdMap<AssetId, Arc<Asset>>,
    deliveries: OrdMap<DeliveryId, Arc<Delivery>>,
    batches: OrdMap<BatchId, Arc<RenderBatch>>,
    projects: OrdMap<ProjectId, Arc<Project>>,
    accepted: OrdMap<RecordId, Accepted>,
    delivered: OrdMap<Digest, (Accepted, JobId)>,
}

/// The indexes and totals of a workspace that has any record.
#[derive(Debug, Clone, Default, PartialEq)]
pub(super) struct Workspace {
    pub(super) jobs: Groups<(JobClass, JobStatus)>,
    project_jobs: Groups<(ProjectId, JobStatus)>,
    /// The finish time and ID of each finished job.
    finished_jobs: OrdSet<(LogTime, JobId)>,
    /// The start of its retention, the bytes and the job of each output.
    pub(super) outputs: OrdSet<(LogTime, u64, JobId)>,
    purged_jobs: u128,
    /// Completed renders whose delivery to a destination is pending or has failed.
    pub(super) undelivered: OrdSet<JobId>,
    assets: Groups<AssetGroup>,
    batches: Groups<JobStatus>,
    pub(super) projects: OrdSet<u128>,
    deliveries: Groups<DeliveryGroup>,
    settled_deliveries: OrdSet<(LogTime, DeliveryId)>,
    /// The start of each delivery's latest attempt.
    last_attempts: OrdMap<EndpointId, OrdSet<(LogTime, DeliveryId)>>,
    /// Outputs and thumbnails, by the hour in which their retention starts.
    pub(super) output_bytes: OrdMap<u64, u128>,
    /// What had arrived of failed assets, by the time of the failure.
    pub(super) failed_bytes: OrdMap<LogTime, u128>,
    /// All other assets, projects, batches, and the requests of jobs that are not purged.
    pub(super) input_bytes: u128,
    /// Event bodies, and what a purge leaves of a request. Each counts as long as its job's request, whose bulk may be the
    /// client's metadata.
    pub(super) summary_bytes: u128,
}

impl Index {
    /// Builds the index from the records alone.
    pub(super) fn of(state: &State) -> Self {
        let mut index = Self::default();
        for job in state.jobs.values() {
            index.job(Change::Add, &JobEntry::of(state, job));
        }
        index.update(state);
        index
    }

    fn update(&mut self, state: &State) {
        for (id, old) in std::mem::take(&mut self.noted_jobs) {
            let new = state.jobs.get(&id).map(|job| JobEntry::of(state, job));
            if old == new {
                continue;
            }
            if let Some(old) = old {
                self.job(Change::Remove, &old);
            }
            if let Some(new) = new {
                self.job(Change::Add, &new);
            }
        }
        let current = Indexed {
            assets: state.assets.clone(),
            deliveries: state.deliveries.clone(),
            batches: state.library.batches.clone(),
            projects: state.library.projects.clone(),
            accepted: state.order.accepted.clone(),
            delivered: state.order.delivered.clone(),
        };
        let old = std::mem::replace(&mut self.indexed, current);
        changes(&old.assets, &state.assets, |change, _, asset| {
            self.asset(change, asset);
        });
        changes(&old.deliveries, &state.deliveries, |change, _, delivery| {
            self.delivery(change, delivery);
            self.event_body(change, delivery, state);
        });
        changes(&old.batches, &state.library.batches, |change, _, batch| {
            self.batch(change, batch);
        });
        changes(
            &old.projects,
            &state.library.projects,
            |change, _, project| {
                self.project(change, project);
            },
        );
        let order = &state.order;
        changes(&old.accepted, &order.accepted, |change, record, at| {
            change.member(&mut self.accepted, (*at, *record));
        });
        changes(&old.delivered, &order.delivered, |change, key, (at, _)| {
            change.member(&mut self.delivered_keys, (*at, *key));
        });
        self.job_keys.update(&state.idempotency);
        self.asset_keys.update(&state.asset_keys);
    }
}

impl State {
    /// Must be called before a job is inserted, changed, purged or removed.
    pub(super) fn note_job(&mut self, id: JobId) {
        if self.index.noted_jobs.contains_key(&id) {
            return;
        }
        let entry = self.jobs.get(&id).map(|job| JobEntry::of(self, job));
        self.index.noted_jobs.insert(id, entry);
    }

    /// Indexes the changes of a command. Until then, the index describes the state before it.
    pub(super) fn update_index(&mut self) {
        let mut index = std::mem::take(&mut *self.index);
        index.update(self);
        *self.index = index;
    }
}
