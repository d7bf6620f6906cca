//! The hold on inherited files. A new cluster's state may be an old backup, or empty by mistake, so the files that it does
//! not name may be all that is left of a newer state. They stay for `retention.orphans`, which is the time to restore that.

use std::time::Duration;

use cluster::model::LogTime;
use ulid::Ulid;

use super::takeover::SILENCE;
use crate::roles::store_time::store_time;
use crate::store::{Listed, ObjectStore, StoreError, keys};

/// How far a right date can be ahead of the store's time: a bucket dates a use by the end of its lease.
const DATE_TOLERANCE_MILLIS: u64 = 60_000;

/// Tells inherited files from the cluster's own, while they are held.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Hold {
    /// The latest date of an inherited file: when the cluster's marker was written or last touched, unless an earlier
    /// cluster's clock was ahead.
    marked: LogTime,
    /// Only a wrong clock has given later dates.
    present: LogTime,
    /// When the cluster's ID was drawn.
    created: LogTime,
}

impl Hold {
    /// Covers every file, for a round that cannot tell.
    pub(crate) const ALL: Self = Self {
        marked: LogTime(u64::MAX),
        present: LogTime(u64::MAX),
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
        let now = store_time(store).await?;
        if Duration::from_millis(now.millis_since(marker.used_at)) >= duration {
            return Ok(None);
        }
        let own_beats = keys::heartbeat(cluster).0;
        let silence = u64::try_from(SILENCE.as_millis()).unwrap_or(u64::MAX);
        let later_ends = markers
            .iter()
            .filter(|beat| beat.key.0.starts_with(keys::HEARTBEATS))
            .filter(|beat| !beat.key.0.starts_with(&own_beats) && beat.used_at > marker.used_at)
            .map(|beat| beat.used_at.plus_millis(silence));
        Ok(Some(Self {
            marked: later_ends.fold(marker.used_at, Ord::max),
            present: now.plus_millis(DATE_TOLERANCE_MILLIS),
            created: LogTime(Ulid::from_string(cluster).map_or(0, |id| id.timestamp_ms())),
        }))
    }

    /// Whether `file` may have been there before the cluster.
    pub(crate) fn predates(self, file: &Listed) -> bool {
        file.used_at < self.marked || file.used_at > self.present
    }

    /// Whether `file`, of the record with the ULID `owner`, may be an earlier cluster's. A cluster that was frozen during
    /// the takeover can still finish a file afterwards.
    pub(crate) fn covers(self, file: &Listed, owner: u128) -> bool {
        self.predates(file) || Ulid(owner).timestamp_ms() < self.created.0
    }
}
