//! How a restored cluster takes the object store over from the earlier ones.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use bytes::Bytes;
use cluster::model::{LogTime, ObjectKey};
use tokio::time::Instant;

use super::{PERIOD, read_text};
use crate::roles::storage;
use crate::roles::store_time::store_time;
use crate::settings::Settings;
use crate::store::{ObjectStore, StoreError, fail_fast, keys};

/// A cluster whose last heartbeat is this old has stopped. It also covers the time that a running one takes to read a
/// takeover and to drain.
pub(super) const SILENCE: Duration = Duration::from_secs(15);

/// The same for a release without heartbeats, whose leader touches the clock marker once a minute.
const SILENCE_WITHOUT_HEARTBEAT: Duration = Duration::from_secs(90);

const POLL: Duration = Duration::from_millis(500);

/// The IDs of the clusters that have used a store.
#[derive(Debug)]
pub(crate) struct Clusters {
    marked: BTreeSet<String>,
    with_heartbeat: BTreeSet<String>,
    taken_over: BTreeSet<String>,
}

impl Clusters {
    pub(crate) async fn read(store: &dyn ObjectStore) -> Result<Self, StoreError> {
        let markers = store.list(keys::MARKERS).await?;
        let ids = |prefix: &str| -> BTreeSet<String> {
            let keys = markers.iter().map(|marker| &marker.key.0);
            // A beat's key continues with its position in the ring.
            keys.filter_map(|key| key.strip_prefix(prefix)?.split('.').next())
                .map(str::to_owned)
                .collect()
        };
        Ok(Self {
            marked: ids(keys::CLUSTERS),
            with_heartbeat: ids(keys::HEARTBEATS),
            taken_over: ids(keys::TAKEOVERS),
        })
    }

    /// A cluster other than `own` that has a marker, and was not taken over.
    pub(crate) fn other_owner(&self, own: &str) -> Option<&str> {
        let mut owners = self.marked.difference(&self.taken_over);
        owners.find(|id| *id != own).map(String::as_str)
    }

    /// Whether `cluster` has left a trace in the store.
    pub(crate) fn knows(&self, cluster: &str) -> bool {
        [&self.marked, &self.with_heartbeat, &self.taken_over]
            .iter()
            .any(|ids| ids.contains(cluster))
    }

    /// Whether a cluster other than `own` may still use the store.
    pub(super) fn has_other(&self, own: &str) -> bool {
        self.current().any(|id| id != own)
    }

    fn current(&self) -> impl Iterator<Item = &String> {
        let used = self.marked.union(&self.with_heartbeat);
        used.filter(|id| !self.taken_over.contains(*id))
    }
}

/// The cluster that took the store over from `cluster`.
pub(super) async fn successor(
    store: &dyn ObjectStore,
    cluster: &str,
) -> Result<Option<String>, StoreError> {
    read_text(store, &keys::takeover(cluster)).await
}

/// `cluster` and its successors, in order.
pub(crate) async fn succession(
    store: &dyn ObjectStore,
    cluster: &str,
) -> Result<Vec<String>, StoreError> {
    let mut clusters = Vec::new();
    let mut next = Some(cluster.to_owned());
    while let Some(cluster) = next.filter(|cluster| !clusters.contains(cluster)) {
        next = successor(store, &cluster).await?;
        clusters.push(cluster);
    }
    Ok(clusters)
}

pub(super) fn reason(place: &str, cluster: &str, successor: &str) -> String {
    format!(
        "the object store `{place}` was taken over by cluster {successor}, which was restored from a backup. \
         This process belongs to the previous cluster, {cluster}, and would delete the new one's files. To join \
         the new cluster, move `raft/` out of the data directory, and list its servers in cluster.peers. To \
         continue from this state instead, stop both clusters, run `framelane cluster backup FILE --from-disk` on \
         one of this cluster's coordinators, and then `framelane cluster restore FILE --replace`. Add \
         --successor-acts ignore, unless the new cluster's revocations, suspensions and erasures were meant"
    )
}

/// Waits for a takeover of `cluster`, and returns the reason. For a coordinator that waits for a quorum, which it may
/// never get.
pub(crate) async fn while_starting(settings: &Settings, cluster: &str) -> String {
    let marks = storage::marks(settings, &settings.objects_dir());
    loop {
        tokio::time::sleep(PERIOD).await;
        if let Ok(store) = storage::connect(settings, &marks)
            && let Ok(Some(successor)) = successor(fail_fast(&*store), cluster).await
        {
            return reason(&storage::place(settings), cluster, &successor);
        }
    }
}

/// Makes the store `new`'s, which was restored from a backup of `previous`.
pub(crate) async fn take_over(
    store: &dyn ObjectStore,
    previous: &str,
    new: &str,
) -> Result<(), StoreError> {
    let clusters = Clusters::read(store).await?;
    let mut ended: BTreeSet<String> = clusters.current().cloned().collect();
    // A takeover is never rewritten, so that the clusters of a store form one line.
    ended.extend(succession(store, previous).await?.pop());
    for cluster in &ended {
        let successor = Bytes::from(new.to_owned());
        store.put(keys::takeover(cluster), successor).await?;
    }
    for cluster in &clusters.marked {
        store.delete(&keys::cluster(cluster)).await?;
    }
    // The marker dates the hold, so it follows the last file that a cluster which is still running may write.
    let writes = LastWrites::read(store).await?;
    if !writes.remaining_silence(store).await?.is_zero() {
        tracing::info!("waiting {SILENCE:?} for the previous cluster to stop");
        tokio::time::sleep(SILENCE).await;
    }
    storage::mark(store, new).await
}

/// Watches the store until it has been silent for long enough, or a cluster writes to it.
pub(crate) async fn is_running(store: &dyn ObjectStore) -> Result<bool, StoreError> {
    is_written_within(store, SILENCE_WITHOUT_HEARTBEAT).await
}

/// The same, for no longer than `limit`.
pub(super) async fn is_written_within(
    store: &dyn ObjectStore,
    limit: Duration,
) -> Result<bool, StoreError> {
    let before = LastWrites::read(store).await?;
    let wait = before.remaining_silence(store).await?.min(limit);
    if !wait.is_zero() {
        let seconds = wait.as_secs_f64().ceil();
        tracing::info!("the object store was in use just now: watching it for {seconds} s");
    }
    let deadline = Instant::now() + wait;
    while Instant::now() < deadline {
        tokio::time::sleep(POLL).await;
        if LastWrites::read(store).await?.has_changed_since(&before) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// The dates of the objects that leaders write regularly: heartbeats and the clock marker.
#[derive(Debug)]
struct LastWrites(BTreeMap<ObjectKey, LogTime>);

impl LastWrites {
    async fn read(store: &dyn ObjectStore) -> Result<Self, StoreError> {
        let markers = store.list(keys::MARKERS).await?;
        let dates = markers
            .into_iter()
            .map(|marker| (marker.key, marker.used_at))
            .filter(|(key, _)| key.0.starts_with(keys::HEARTBEATS) || *key == keys::marker());
        Ok(Self(dates.collect()))
    }

    /// Whether any of them was written. The newest date does not tell, because it may be in the future.
    fn has_changed_since(&self, before: &Self) -> bool {
        self.0
            .iter()
            .any(|(key, date)| before.0.get(key) != Some(date))
    }

    /// How long a running leader could still take to write again. A date in the future counts as the present.
    async fn remaining_silence(&self, store: &dyn ObjectStore) -> Result<Duration, StoreError> {
        if self.0.is_empty() {
            return Ok(Duration::ZERO);
        }
        let now = match store_time(store).await {
            // Every date counts as the present.
            Err(StoreError::Full) => LogTime(0),
            now => now?,
        };
        let between = |from: LogTime, to: LogTime| Duration::from_millis(to.millis_since(from));
        let remaining = |silence: Duration, date| silence.saturating_sub(between(date, now));
        let beats = || {
            let beats = self.0.iter().filter(|(key, _)| **key != keys::marker());
            beats.map(|(_, date)| *date)
        };
        // A leader that writes heartbeats wrote one near its clock marker, by the same clock.
        let is_beside_beat = |marker: &LogTime| {
            beats().any(|beat| between(beat, *marker) <= SILENCE && (beat <= now || *marker > now))
        };
        let of_clock_marker = self.0.get(&keys::marker()).map(|marker| {
            let silence = if is_beside_beat(marker) {
                SILENCE
            } else {
                SILENCE_WITHOUT_HEARTBEAT
            };
            remaining(silence, *marker)
        });
        let of_beats = beats().map(|beat| remaining(SILENCE, beat));
        Ok(of_beats.chain(of_clock_marker).max().unwrap_or_default())
    }
}
