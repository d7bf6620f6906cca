//! How a restored cluster takes the object store over from the earlier ones.

use std::collections::BTreeSet;
use std::time::Duration;

use bytes::Bytes;
use cluster::model::LogTime;
use tokio::time::Instant;

use super::{PERIOD, read_text};
use crate::roles::storage;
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
    if !remaining_silence(store).await?.1.is_zero() {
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
    let (before, wait) = remaining_silence(store).await?;
    let wait = wait.min(limit);
    if !wait.is_zero() {
        let seconds = wait.as_secs_f64().ceil();
        tracing::info!("the object store was in use just now: watching it for {seconds} s");
    }
    let deadline = Instant::now() + wait;
    while Instant::now() < deadline {
        tokio::time::sleep(POLL).await;
        if LastWrites::read(store).await? != before {
            return Ok(true);
        }
    }
    Ok(false)
}

/// When leaders last wrote, by the store's clock.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct LastWrites {
    heartbeat: Option<LogTime>,
    clock_marker: Option<LogTime>,
}

impl LastWrites {
    async fn read(store: &dyn ObjectStore) -> Result<Self, StoreError> {
        let markers = store.list(keys::MARKERS).await?;
        let newest = |prefix: &str| {
            let matching = markers.iter().filter(|it| it.key.0.starts_with(prefix));
            matching.map(|marker| marker.used_at).max()
        };
        Ok(Self {
            heartbeat: newest(keys::HEARTBEATS),
            clock_marker: newest(&keys::marker().0),
        })
    }
}

async fn remaining_silence(store: &dyn ObjectStore) -> Result<(LastWrites, Duration), StoreError> {
    let writes = LastWrites::read(store).await?;
    let Some(last) = writes.heartbeat.max(writes.clock_marker) else {
        return Ok((writes, Duration::ZERO));
    };
    let age = |time: LogTime, at: LogTime| Duration::from_millis(at.millis_since(time));
    let silence = match writes.heartbeat {
        Some(heartbeat) if age(heartbeat, last) <= SILENCE => SILENCE,
        _ => SILENCE_WITHOUT_HEARTBEAT,
    };
    let now = store_time(store).await?.unwrap_or(last);
    Ok((writes, silence.saturating_sub(age(last, now))))
}

/// The store's clock; `None` if the store is full.
async fn store_time(store: &dyn ObjectStore) -> Result<Option<LogTime>, StoreError> {
    let key = keys::probe();
    match store.put(key.clone(), Bytes::new()).await {
        Err(StoreError::Full) => return Ok(None),
        written => written?,
    };
    let probes = store.list(keys::START_PROBES).await?;
    store.delete(&key).await?;
    let own = probes.into_iter().find(|probe| probe.key == key);
    Ok(own.map(|probe| probe.used_at))
}
