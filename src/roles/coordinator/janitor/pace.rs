//! When a loop lists the store again. A listing costs a request for every 1,000 objects, so an idle cluster waits one
//! interval more for each of those. It still lists, because previews fill the caches and entries age without a commit.

use std::time::Duration;

use cluster::State;
use cluster::model::LogIndex;
use tokio::time::Instant;

/// The objects in one page of an S3 listing.
const PAGE: usize = 1000;

/// The last listing of a loop.
#[derive(Debug, Clone, Copy)]
pub(super) struct Listing {
    pub(super) ended: Instant,
    objects: usize,
    /// The applied index at its start.
    applied: LogIndex,
    /// Whether nothing was committed since the listing before. Files that were in use in one round go in the next.
    is_settled: bool,
}

impl Listing {
    /// One that started at `applied`, and has just ended.
    pub(super) fn after(previous: Option<Self>, applied: LogIndex, objects: usize) -> Self {
        Self {
            ended: Instant::now(),
            objects,
            applied,
            is_settled: previous.is_some_and(|previous| previous.applied == applied),
        }
    }

    /// Whether the next is due, in a loop that lists once per `interval` while the cluster works.
    pub(super) fn is_stale(self, interval: Duration, state: &State) -> bool {
        let is_idle =
            self.is_settled && self.applied == state.applied && state.deletions.queued.is_empty();
        let intervals = if is_idle { 1 + self.objects / PAGE } else { 1 };
        self.ended.elapsed()
            >= interval.saturating_mul(u32::try_from(intervals).unwrap_or(u32::MAX))
    }
}
