//! The files that a backup names and the store lacks, and those that only the store has.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use bytesize::ByteSize;
use cluster::State;
use cluster::model::{AssetId, AssetKind, JobId, LogTime, ObjectKey};
use humantime_serde::re::humantime::format_duration;

use crate::settings::Retention;
use crate::store::{ObjectStore, StoreError, keys};

/// The sizes of the stored objects that records own.
#[derive(Debug)]
pub(super) struct Inventory(BTreeMap<ObjectKey, u64>);

/// The renders and assets that have files and no record.
#[derive(Debug, Default)]
pub(super) struct Unknown {
    jobs: BTreeSet<JobId>,
    assets: BTreeSet<AssetId>,
    /// Project versions and batch inputs.
    documents: usize,
    bytes: u64,
}

fn is_expired(time: Option<LogTime>, retention: Duration, now: LogTime) -> bool {
    time.is_some_and(|time| Duration::from_millis(now.millis_since(time)) >= retention)
}

impl Inventory {
    pub(super) async fn list(store: &dyn ObjectStore) -> Result<Self, StoreError> {
        let mut sizes = BTreeMap::new();
        for prefix in [keys::JOBS, keys::SOURCES, keys::PROJECTS, keys::BATCHES] {
            let listed = store.list(prefix).await?;
            sizes.extend(listed.into_iter().map(|object| (object.key, object.size)));
        }
        Ok(Self(sizes))
    }

    /// Counts objects as stored.
    pub(super) fn add(&mut self, keys: Vec<ObjectKey>) {
        for key in keys {
            self.0.entry(key).or_default();
        }
    }

    fn lacks(&self, key: &ObjectKey) -> bool {
        !self.0.contains_key(key)
    }

    /// The jobs whose output is neither stored, purged, erased nor expired.
    pub(super) fn lost_outputs(
        &self,
        state: &State,
        retention: &Retention,
        now: LogTime,
    ) -> Vec<JobId> {
        let lost = state.jobs.values().filter(|job| {
            !job.is_transfer()
                && job
                    .artifact
                    .as_ref()
                    .is_some_and(|output| self.lacks(&output.object.key))
                && !state.is_purged(job.id)
                && !state.workspace_status(&job.workspace).is_closed()
                && !is_expired(state.retained_from(job), retention.artifacts, now)
                && !is_expired(job.finished_at, retention.jobs, now)
        });
        lost.map(|job| job.id).collect()
    }

    /// A line for each upload, import, batch and render whose file is not in the store.
    pub(super) fn missing(
        &self,
        state: &State,
        retention: &Retention,
        now: LogTime,
    ) -> Vec<String> {
        let mut lines = Vec::new();
        let mut report = |subject: String, workspace: &str, loss: &str| {
            if !state.workspace_status(workspace).is_closed() {
                lines.push(format!("{subject} of workspace {workspace}: {loss}"));
            }
        };
        let in_use = state.assets_in_use();
        for asset in state.assets.values() {
            let id = asset.id();
            if id.kind != AssetKind::Probe
                && asset
                    .ingested
                    .as_ref()
                    .is_some_and(|file| self.lacks(&file.object.key))
                && (in_use.contains(&id)
                    || !is_expired(asset.retained_from(), retention.assets, now))
            {
                let name = asset.new.filename.as_deref().unwrap_or_default();
                let loss = "its file is missing; upload or import it again";
                report(format!("{id} ({name:?})"), &asset.new.workspace, loss);
            }
        }
        for (id, batch) in &state.library.batches {
            if !batch.is_purged
                && self.lacks(&batch.new.input.key)
                && !is_expired(batch.finished_at, retention.jobs, now)
            {
                let loss = "its template and rows are missing";
                report(id.to_string(), &batch.new.workspace, loss);
            }
        }
        for job in state.active.keys().filter_map(|id| state.jobs.get(id)) {
            if !job.is_transfer() && self.lacks(&job.request.key) {
                let loss = "its request is missing; it will fail";
                report(job.id.to_string(), &job.workspace, loss);
            }
        }
        for id in self.lost_outputs(state, retention, now) {
            let loss = "its output is missing; render it again";
            report(id.to_string(), &state.jobs[&id].workspace, loss);
        }
        lines
    }

    pub(super) fn unknown(&self, state: &State) -> Unknown {
        let documents: BTreeSet<&ObjectKey> = state
            .library
            .objects()
            .map(|(_, object)| &object.key)
            .collect();
        let mut unknown = Unknown::default();
        for (key, size) in &self.0 {
            let job = key
                .0
                .strip_prefix(keys::JOBS)
                .and_then(|name| name.split('/').next()?.parse().ok());
            let is_document = key.0.starts_with(keys::PROJECTS) || key.0.starts_with(keys::BATCHES);
            if let Some(job) = job.filter(|job: &JobId| !state.jobs.contains_key(job)) {
                unknown.jobs.insert(job);
            } else if let Some(asset) =
                keys::owner_of(key).filter(|id| !state.assets.contains_key(id))
            {
                unknown.assets.insert(asset);
            } else if is_document && !documents.contains(key) {
                unknown.documents += 1;
            } else {
                continue;
            }
            unknown.bytes += size;
        }
        unknown
    }
}

impl Unknown {
    pub(super) fn describe(&self, retention: &Retention) -> String {
        if self.jobs.is_empty() && self.assets.is_empty() && self.documents == 0 {
            return "unknown files: none".to_owned();
        }
        format!(
            "unknown files: renders and tasks {}, uploads and imports {}, project versions and batch inputs {}, in \
             all {}. They are deleted {} after a restore (retention.orphans), unless a newer backup is restored first",
            self.jobs.len(),
            self.assets.len(),
            self.documents,
            ByteSize(self.bytes),
            format_duration(retention.orphans),
        )
    }
}
