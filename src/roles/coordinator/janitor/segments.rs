//! Eviction from the segment cache.

use std::collections::BTreeMap;
use std::time::Duration;

use cluster::State;
use cluster::model::{JobId, LogTime};

use super::before;
use super::erasure::delete_late_entries;
use crate::roles::store_time::store_time;
use crate::settings::Settings;
use crate::store::sweep::Sweep;
use crate::store::{ObjectStore, StoreError, fail_fast, keys, segment_cache};
use crate::telemetry::metrics;

/// How far back a new leader looks for failed renders.
const LOOK_BACK: Duration = Duration::from_secs(600);

pub(super) struct Segments {
    max_bytes: u64,
    max_age: Duration,
    /// Renders that failed up to this time have lost their entries, or are in `failed`.
    checked_until: LogTime,
    /// Failed renders that may still have entries, with their workspaces.
    failed: BTreeMap<JobId, String>,
    sweep: Sweep,
}

impl Segments {
    pub(super) fn new(settings: &Settings) -> Self {
        Self {
            max_bytes: settings.cache.segment_bytes(),
            max_age: settings.retention.artifacts,
            checked_until: LogTime(0),
            failed: BTreeMap::new(),
            sweep: Sweep::new("eviction"),
        }
    }

    /// Enforces the bounds. Also evicts the entries of renders that failed with `engine_error`: a faulty node's segment
    /// may be the cause, and would fail every retry. Returns the number of listed objects.
    pub(super) async fn trim(
        &mut self,
        store: &dyn ObjectStore,
        state: &State,
    ) -> Result<usize, StoreError> {
        let since = self.checked_until.max(before(state.now, LOOK_BACK));
        for (_, id) in state.finished_within(since.plus_millis(1)..LogTime(u64::MAX)) {
            let job = &state.jobs[&id];
            if job
                .error
                .as_ref()
                .is_some_and(|error| error.code == "engine_error")
            {
                self.failed.insert(id, job.workspace.clone());
            }
        }
        self.checked_until = state.now;
        let failed = &self.failed;
        let jobs: Vec<JobId> = failed.keys().copied().collect();
        let evict = |job: JobId| segment_cache::purge(fail_fast(store), &failed[&job], job);
        let evicted = self.sweep.each("evict", jobs, evict).await;
        self.failed
            .retain(|job, _| !evicted.contains_key(job) && state.jobs.contains_key(job));
        // A full disk may not tell its time; eviction by size must work then.
        let used_since = store_time(store)
            .await
            .map_or(LogTime(0), |now| before(now, self.max_age));
        let objects = store.list(keys::SEGMENTS).await?;
        let count = objects.len();
        metrics::cache_size(
            "segment",
            segment_cache::trim(&self.sweep, store, objects, self.max_bytes, used_since).await,
        );
        delete_late_entries(&self.sweep, store, state).await?;
        Ok(count)
    }
}
