//! Retention of everything beside jobs, by log time alone.

use std::collections::BTreeSet;
use std::ops::Bound;

use imbl::OrdMap;

use super::State;
use crate::command::{Outcome, RecordId, Trim};
use crate::model::{Asset, AssetId, AssetKind, AssetStatus, Day};

/// Whether an asset has the retention of failed assets. Probes do, because their results are of no use later.
pub(super) fn is_transient(asset: &Asset) -> bool {
    asset.status == AssetStatus::Failed || asset.id().kind == AssetKind::Probe
}

/// The keys of the days before `day`. Reads one later day of each workspace.
fn days_before<V>(days: &OrdMap<(String, Day), V>, day: Day) -> Vec<(String, Day)> {
    let mut old = Vec::new();
    let mut next = days.keys().next();
    while let Some(key) = next {
        let after = if key.1 < day {
            old.push(key.clone());
            key.clone()
        } else {
            (key.0.clone(), Day(u32::MAX))
        };
        let mut later = days.range((Bound::Excluded(after), Bound::Unbounded));
        next = later.next().map(|(key, _)| key);
    }
    old
}

fn trim_days<V: Clone>(days: &mut OrdMap<(String, Day), V>, before: Day) {
    for key in days_before(days, before) {
        days.remove(&key);
    }
}

impl State {
    pub(super) fn trim(&mut self, trim: Trim) -> Outcome {
        for id in self.deliveries_settled_before(trim.deliveries_before) {
            self.deliveries.remove(&id);
        }
        for id in self.expired_assets(&trim) {
            self.forget_asset(id);
        }
        for (at, key) in self.index.asset_keys.by_age() {
            if self.is_replayable(at) {
                break;
            }
            self.asset_keys.remove(key);
        }
        trim_days(&mut self.usage, trim.usage_before);
        trim_days(&mut self.task_counts, trim.usage_before);
        trim_days(&mut self.counters, trim.usage_before);
        Outcome::Accepted
    }

    /// Whether `trim` would remove an asset, a delivery, an idempotency key or a day of renders.
    pub fn needs_trim(&self, trim: &Trim) -> bool {
        let oldest_key = self.index.asset_keys.by_age().next();
        oldest_key.is_some_and(|(at, _)| !self.is_replayable(at))
            || !self.expired_assets(trim).is_empty()
            || !self
                .deliveries_settled_before(trim.deliveries_before)
                .is_empty()
            || !days_before(&self.usage, trim.usage_before).is_empty()
    }

    /// The only way in which an asset leaves the state. It sends no event, and leaves its files.
    pub(super) fn forget_asset(&mut self, id: AssetId) {
        if let Some(ingest) = self.assets.remove(&id).and_then(|asset| asset.job) {
            self.forget_job(ingest);
        }
        self.open_assets.remove(&id);
        self.readers.remove(&RecordId::Asset(id));
        if let Some(key) = self.index.asset_keys.of(id) {
            self.asset_keys.remove(key);
        }
    }

    /// The assets that unfinished jobs and batches, and the retained versions of projects, use.
    pub fn assets_in_use(&self) -> BTreeSet<AssetId> {
        self.active
            .keys()
            .filter_map(|id| self.jobs.get(id))
            .flat_map(|job| job.assets.iter().map(|used| used.asset))
            .chain(self.library.assets())
            .collect()
    }
}
