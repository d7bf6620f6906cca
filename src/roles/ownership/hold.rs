//! The hold on inherited files. A new cluster's state may be an old backup, or empty by mistake, so the files that it does
//! not name may be all that is left of a newer state. They stay for `retention.orphans`, which is the time to restore that.

use std::time::Duration;

use cluster::model::LogTime;
use ulid::Ulid;

use crate::store::{Listed, ObjectStore, StoreError, keys};

/// Tells inherited files from the cluster's own, while they are held.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Hold {
    /// When the cluster's marker was written or last touched, by the store's clock.
    pub(crate) marked: LogTime,
    /// When the cluster's ID was drawn.
    pub(crate) created: LogTime,
}

impl Hold {
    /// Covers every file, for a round that cannot tell.
    pub(crate) const ALL: Self = Self {
        marked: LogTime(u64::MAX),
        created: LogTime(u64::MAX),
    };

    /// The hold of `cluster`; `None` once it has lasted for `duration`. The store's clock decides, so that a server's
    /// cannot shorten it.
    pub(crate) async fn read(
        store: &dyn ObjectStore,
        cluster: &str,
        duration: Duration,
    ) -> Result<Option<Self>, StoreError> {
        let markers = store.list(keys::MARKERS).await?;
        let own = keys::cluster(cluster);
        let Some(marker) = markers.iter().find(|marker| marker.key == own) else {
            return Ok(Some(Self::ALL));
        };
        let times = markers.iter().map(|marker| marker.used_at);
        let now = times.fold(marker.used_at, Ord::max);
        let hold = Self {
            marked: marker.used_at,
            created: LogTime(Ulid::from_string(cluster).map_or(0, |id| id.timestamp_ms())),
        };
        Ok((Duration::from_millis(now.millis_since(hold.marked)) < duration).then_some(hold))
    }

    /// Whether `file` was there before the cluster.
    pub(crate) fn predates(self, file: &Listed) -> bool {
        file.used_at < self.marked
    }

    /// Whether `file`, of the record with the ULID `owner`, may be an earlier cluster's. A cluster that was frozen during
    /// the takeover can still finish a file afterwards.
    pub(crate) fn covers(self, file: &Listed, owner: u128) -> bool {
        self.predates(file) || Ulid(owner).timestamp_ms() < self.created.0
    }
}
