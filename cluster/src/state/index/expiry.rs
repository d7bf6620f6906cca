//! Records by age, for retention and cleanup.

use std::ops::Range;

use imbl::OrdSet;

use crate::command::Trim;
use crate::model::{AssetId, AssetKind, BatchId, DeliveryId, JobId, LogTime};
use crate::state::State;

const LOWEST_ASSET: AssetId = AssetId {
    kind: AssetKind::Upload,
    ulid: 0,
};

impl State {
    /// The jobs that finished within `times`, each with its finish time, oldest first.
    pub fn finished_within(&self, times: Range<LogTime>) -> Vec<(LogTime, JobId)> {
        let Range { start, end } = times;
        let workspaces = self.index.workspaces.values();
        let mut jobs: Vec<_> = workspaces
            .flat_map(|own| own.finished_jobs.range((start, JobId(0))..(end, JobId(0))))
            .copied()
            .collect();
        jobs.sort_unstable();
        jobs
    }

    /// The same for the outputs whose [retention starts](Self::retained_from) within `times`.
    pub fn outputs_within(&self, times: Range<LogTime>) -> Vec<(LogTime, JobId)> {
        let Range { start, end } = times;
        let workspaces = self.index.workspaces.values();
        let mut jobs: Vec<_> = workspaces
            .flat_map(|own| {
                own.outputs
                    .range((start, 0_u64, JobId(0))..(end, 0_u64, JobId(0)))
            })
            .map(|(at, _, id)| (*at, *id))
            .collect();
        jobs.sort_unstable();
        jobs
    }

    /// The batches that finished before `time`.
    pub fn batches_finished_before(&self, time: LogTime) -> Vec<BatchId> {
        older(&self.index.finished_batches, time).collect()
    }

    /// The deliveries that settled before `time`.
    pub fn deliveries_settled_before(&self, time: LogTime) -> Vec<DeliveryId> {
        let workspaces = self.index.workspaces.values();
        workspaces
            .flat_map(|own| older(&own.settled_deliveries, time))
            .collect()
    }

    /// The settled deliveries of each workspace but the latest `kept`, oldest first.
    pub fn deliveries_beyond(&self, kept: usize) -> impl Iterator<Item = DeliveryId> {
        self.index.workspaces.values().flat_map(move |own| {
            let excess = own.settled_deliveries.len().saturating_sub(kept);
            own.settled_deliveries
                .iter()
                .take(excess)
                .map(|(_, id)| *id)
        })
    }

    /// The assets that `trim` removes.
    pub fn expired_assets(&self, trim: &Trim) -> Vec<AssetId> {
        let ready = older(&self.index.ready_assets, trim.assets_before);
        let transient = older(&self.index.transient_assets, trim.failed_assets_before);
        let mut expired: Vec<_> = ready.chain(transient).collect();
        if !expired.is_empty() {
            let used = self.assets_in_use();
            expired.retain(|id| !used.contains(id));
        }
        expired
    }

    /// The times at which uploads settled, and at which their URLs expire after that, in order from `start` on. No new
    /// entry is earlier than the log time.
    pub fn upload_deadlines(&self, start: LogTime) -> impl Iterator<Item = (LogTime, AssetId)> {
        self.index
            .upload_deadlines
            .range((start, LOWEST_ASSET)..)
            .copied()
    }

    /// The creation times of the idempotency keys of jobs, oldest first.
    pub fn idempotency_times(&self) -> impl Iterator<Item = LogTime> {
        self.index.job_keys.by_age().map(|(at, _)| at)
    }
}

fn older<Id: Ord + Copy>(
    records: &OrdSet<(LogTime, Id)>,
    time: LogTime,
) -> impl Iterator<Item = Id> {
    records
        .iter()
        .take_while(move |(at, _)| *at < time)
        .map(|(_, id)| *id)
}
