//! Which cluster owns the object store. A cluster deletes what its state does not name, so two must never share one.
//!
//! The owner has a marker, and its leader writes a heartbeat. A restore ends the ownership with a [takeover] record. Every
//! server checks for one before it deletes, and exits when it finds one. A missing marker alone proves nothing.
//!
//! [`Ownership::standing`] decides whether the state matches the store: at startup, in every round and before a deletion.

pub(crate) mod duplicate;
mod fence;
mod heartbeat;
mod hold;
mod outages;
pub(crate) mod presence;
mod rollback;
pub(crate) mod takeover;
#[cfg(test)]
mod tests;
mod writer;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use anyhow::{bail, ensure};
use cluster::Coordinator;
use cluster::coordinator::{MachineClock as _, SystemClock};
use cluster::model::ObjectKey;
use tokio::sync::{Mutex, watch};
use tokio_util::sync::CancellationToken;

use self::outages::Probe;
use self::presence::Presence;
use self::takeover::Clusters;
use self::writer::Writer;
use super::coordinator::Rounds;
use super::{ClusterLog, storage};
use crate::settings::Settings;
use crate::store::sweep::Sweep;
use crate::store::{ObjectStore, StoreError, fail_fast, keys};
use crate::telemetry::metrics::operations as metrics;

pub(crate) use hold::Hold;

/// The interval of ownership checks and heartbeats.
const PERIOD: Duration = Duration::from_secs(5);

/// How long the result of a check covers deletions.
const LEASE: Duration = Duration::from_secs(1);

/// How long a stopping server waits for its last beat.
const LAST_ROUND: Duration = Duration::from_secs(1);

/// Checks for the leader's marker at a start, and the pause between two: in all more than the leader may take to check its
/// workers and its store.
const MARKER_CHECKS: u32 = 600;
const MARKER_PAUSE: Duration = Duration::from_millis(200);

/// A process's knowledge of who owns its store. Clones share it.
#[derive(Clone)]
pub(crate) struct Ownership(Arc<Inner>);

struct Inner {
    store: Arc<dyn ObjectStore>,
    cluster: String,
    /// The store's name in messages.
    place: String,
    /// `None`: the process is no coordinator.
    writer: Option<Writer>,
    /// `None`: the process has no state.
    presence: Option<Presence>,
    is_directory: bool,
    probe: Probe,
    /// Whether the store was searched for a sign of a former API key.
    has_recalled_key: AtomicBool,
    /// The last check for a deletion: its start by the boot clock, which runs while a machine is suspended, and its result.
    lease: Mutex<Option<(Duration, Result<(), String>)>>,
    /// Why the store is another cluster's.
    lost: watch::Sender<Option<String>>,
}

#[derive(Debug, PartialEq, Eq)]
enum Standing {
    Marked,
    /// A second writer with a copy of the state is using the store, or just was.
    Contested,
    /// The heartbeat could not be compared with the state, because no quorum confirmed this leader.
    Unconfirmed,
    /// No cluster has a marker.
    Unmarked,
    /// No cluster has a marker, and neither the state's files nor its heartbeats are there. It has the message for the operator.
    Missing(String),
    /// The store is another cluster's, for this reason.
    Lost(String),
}

impl Standing {
    /// Whether files may be deleted, or why not.
    fn permit(self) -> Result<(), String> {
        match self {
            Self::Marked | Self::Unmarked => Ok(()),
            Self::Contested => Err("a second writer is using the object store".to_owned()),
            Self::Unconfirmed => Err("no quorum has confirmed the state".to_owned()),
            Self::Missing(reason) | Self::Lost(reason) => Err(reason),
        }
    }
}

impl std::fmt::Debug for Ownership {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Ownership").finish_non_exhaustive()
    }
}

impl Ownership {
    pub(crate) fn new(
        store: Arc<dyn ObjectStore>,
        cluster: &str,
        settings: &Settings,
        log: Option<&ClusterLog>,
    ) -> Self {
        let writer = match log {
            Some(ClusterLog::Member(coordinator)) => {
                Some(Writer::new(coordinator.clone(), settings))
            }
            _ => None,
        };
        Self(Arc::new(Inner {
            store,
            cluster: cluster.to_owned(),
            place: storage::place(settings),
            writer,
            presence: log.cloned().map(Presence::new),
            is_directory: settings.bucket().is_none(),
            probe: Probe::default(),
            has_recalled_key: AtomicBool::new(false),
            lease: Mutex::default(),
            lost: watch::Sender::new(None),
        }))
    }

    /// The store, whose deletions fail unless it matches the state, and which reports faults of all objects as outages.
    pub(crate) fn fenced(&self) -> Arc<dyn ObjectStore> {
        Arc::new(fence::Fenced::new(self.clone()))
    }

    /// Waits until the store turns out to be another cluster's, and returns the reason.
    pub(crate) async fn lost(&self) -> String {
        let mut lost = self.0.lost.subscribe();
        let reason = lost.wait_for(Option::is_some).await.ok();
        reason.and_then(|reason| reason.clone()).unwrap_or_default()
    }

    /// Whether the state matches the store.
    async fn standing(&self, store: &dyn ObjectStore) -> Result<Standing, StoreError> {
        match (self.standing_by_markers(store).await?, &self.0.writer) {
            // A request that hangs must not keep the writer's lock.
            (Standing::Marked, Some(writer)) => in_time(Box::pin(writer.check(store))).await,
            (standing, _) => Ok(standing),
        }
    }

    async fn standing_by_markers(&self, store: &dyn ObjectStore) -> Result<Standing, StoreError> {
        let Inner {
            cluster,
            place,
            presence,
            ..
        } = &*self.0;
        let marker = keys::cluster(cluster);
        let (successor, marker) =
            tokio::try_join!(takeover::successor(store, cluster), store.head(&marker))?;
        let reason = if let Some(successor) = successor {
            takeover::reason(place, cluster, &successor)
        } else if marker.is_some() {
            if let Some(presence) = presence {
                presence.note_marker();
            }
            return Ok(Standing::Marked);
        } else if let Some(other) = Clusters::read(store).await?.other_owner(cluster) {
            format!(
                "the object store `{place}` contains the marker of another cluster, {other}, whose files this \
                 one would delete. If that cluster is running, set a separate storage.url, or join it: move \
                 `raft/` out of the data directory, and set cluster.peers. If it is lost, run `framelane cluster \
                 restore FILE --replace` with its newest backup"
            )
        } else if let Some(presence) = presence
            && presence.lacks_files(store, cluster).await?
        {
            return Ok(Standing::Missing(presence::reason(place)));
        } else {
            return Ok(Standing::Unmarked);
        };
        self.0.lost.send_replace(Some(reason.clone()));
        Ok(Standing::Lost(reason))
    }

    /// The hold on the files that were listed before this call, if it has lasted less than `duration`.
    pub(crate) async fn hold(&self, duration: Duration) -> Option<Hold> {
        let store = fail_fast(&*self.0.store);
        // Not by the lease: the clocks of a resumed snapshot can show that no time has passed.
        if !matches!(self.standing(store).await, Ok(Standing::Marked)) {
            return Some(Hold::ALL);
        }
        let hold = Hold::read(store, &self.0.cluster, duration).await;
        hold.unwrap_or(Some(Hold::ALL))
    }

    /// Succeeds if the state matched the store a moment ago.
    async fn permit_deletion(&self) -> Result<(), StoreError> {
        let mut lease = self.0.lease.lock().await;
        let now = SystemClock.boot();
        let permit = match &*lease {
            Some((checked, permit)) if now.saturating_sub(*checked) < LEASE => permit.clone(),
            _ => match self.standing(fail_fast(&*self.0.store)).await {
                Ok(standing) => lease.insert((now, standing.permit())).1.clone(),
                Err(error) => {
                    // The deletions that waited for this check share its failure.
                    let reason = format!("failed to check who owns the object store: {error:?}");
                    *lease = Some((SystemClock.boot(), Err(reason)));
                    return Err(error);
                }
            },
        };
        permit.map_err(|reason| StoreError::Io(std::io::Error::other(reason)))
    }

    /// Checks at the start of an edge or a render node that it has the store of its coordinators.
    ///
    /// # Errors
    /// Those of the store; that it is another one.
    pub(crate) async fn ensure_shared(&self) -> anyhow::Result<()> {
        let Inner {
            store,
            cluster,
            place,
            ..
        } = &*self.0;
        if let Some(successor) = takeover::successor(&**store, cluster).await? {
            bail!(takeover::reason(place, cluster, &successor));
        }
        ensure!(
            store.head(&keys::cluster(cluster)).await?.is_some(),
            "the object store `{place}` is not the coordinator's: storage.url must point to the same store \
             on both machines"
        );
        Ok(())
    }

    /// Waits at the start of a coordinator until the leader has marked the store, or marks it as the leader. A sole
    /// coordinator that was rolled back also repeats its lost revocations and suspensions.
    ///
    /// # Errors
    /// Those of the store; that it is another cluster's, or not the leader's; that a copy of this server is running.
    pub(crate) async fn claim(
        &self,
        coordinator: &Coordinator,
        settings: &Settings,
    ) -> anyhow::Result<()> {
        let store = &*self.0.store;
        for _ in 0..MARKER_CHECKS {
            let standing = self.standing_by_markers(store).await?;
            let is_marked = standing == Standing::Marked;
            standing.permit().map_err(anyhow::Error::msg)?;
            if !is_marked && !coordinator.leads() {
                tokio::time::sleep(MARKER_PAUSE).await;
                continue;
            }
            if coordinator.is_alone() {
                duplicate::ensure_only_copy(settings, store, &self.0.cluster).await?;
            }
            if !is_marked {
                self.mark(coordinator).await?;
            } else if let Some(writer) = &self.0.writer {
                // Before new entries can hide that the state is older than the store.
                writer.check(store).await?;
                if coordinator.is_alone()
                    && let Some(lost) = writer.take_lost_log().await
                {
                    lost.repeat(coordinator, store).await?;
                }
            }
            if coordinator.is_alone() {
                self.recall_former_key(coordinator, store).await?;
            }
            return Ok(());
        }
        bail!(
            "the object store `{}` differs from the other coordinators': storage.url must point to the same \
             store on all of them",
            self.0.place
        )
    }

    /// Once in a process, as soon as the level allows it.
    async fn recall_former_key(
        &self,
        coordinator: &Coordinator,
        store: &dyn ObjectStore,
    ) -> anyhow::Result<()> {
        let is_done = &self.0.has_recalled_key;
        if !is_done.load(Ordering::Relaxed) {
            let has_checked = Box::pin(rollback::recall_former_key(coordinator, store)).await?;
            is_done.store(has_checked, Ordering::Relaxed);
        }
        Ok(())
    }

    async fn mark(&self, coordinator: &Coordinator) -> anyhow::Result<()> {
        let Inner {
            store,
            cluster,
            place,
            ..
        } = &*self.0;
        // Its marker may just have been deleted.
        if Clusters::read(&**store).await?.has_other(cluster) {
            ensure!(
                !takeover::is_running(&**store).await?,
                "another cluster is still running on the object store `{place}`: set a separate storage.url"
            );
        }
        match storage::mark(&**store, cluster).await {
            // Other coordinators would wait for it.
            Err(StoreError::Full) if coordinator.is_alone() => {
                tracing::error!("failed to write the cluster marker: the object store is full");
                Ok(())
            }
            marked => Ok(marked?),
        }
    }

    /// Checks the ownership until `stop` is cancelled. The leader also writes the heartbeat and a missing marker, and
    /// publishes the time of the last backup.
    pub(crate) async fn watch(self, stop: CancellationToken) {
        let failures = Sweep::new("heartbeat");
        let mut rounds = Rounds::new(PERIOD, stop);
        while rounds.next().await {
            if let Err(error) = self.round().await {
                failures.report("check", &keys::MARKERS, error);
            }
        }
    }

    /// Writes a last beat, so that a later rollback to just before the stop is detected too.
    pub(crate) async fn finish(&self) {
        if self.0.writer.is_some() {
            let outcome = tokio::time::timeout(LAST_ROUND, Box::pin(self.round())).await;
            tracing::debug!(?outcome, "the last ownership round has ended");
        }
    }

    async fn round(&self) -> Result<(), StoreError> {
        let store = fail_fast(&*self.0.store);
        let standing = in_time(self.standing(store)).await?;
        let Some(leader) = self
            .0
            .writer
            .as_ref()
            .filter(|writer| writer.coordinator.leads())
        else {
            metrics::last_backup(None);
            return Ok(());
        };
        match standing {
            Standing::Marked | Standing::Contested => leader.beat(store).await,
            Standing::Unmarked => {
                in_time(storage::mark(store, &self.0.cluster)).await?;
                tracing::warn!(
                    "the cluster marker was missing from the object store: wrote it again"
                );
            }
            Standing::Unconfirmed | Standing::Missing(_) | Standing::Lost(_) => return Ok(()),
        }
        let backup = in_time(read_number(store, &keys::last_backup())).await?;
        metrics::last_backup(backup.map(Duration::from_millis));
        // Several coordinators reach the level only after their start.
        in_time(async {
            let recalled = self.recall_former_key(&leader.coordinator, store).await;
            recalled.map_err(|error| StoreError::Io(std::io::Error::other(format!("{error:#}"))))
        })
        .await
    }
}

/// Limits a step to one [`PERIOD`], because a request that hangs must not stop the heartbeat.
async fn in_time<T>(step: impl Future<Output = Result<T, StoreError>>) -> Result<T, StoreError> {
    let result = tokio::time::timeout(PERIOD, step).await;
    result.map_err(|elapsed| StoreError::Io(elapsed.into()))?
}

/// The number in a marker; `None` if there is no such marker.
async fn read_number(store: &dyn ObjectStore, key: &ObjectKey) -> Result<Option<u64>, StoreError> {
    let text = read_text(store, key).await?;
    Ok(text.and_then(|text| text.parse().ok()))
}

async fn read_text(store: &dyn ObjectStore, key: &ObjectKey) -> Result<Option<String>, StoreError> {
    match store.get(key).await {
        Ok(bytes) => Ok(Some(String::from_utf8_lossy(&bytes).trim().to_owned())),
        Err(StoreError::NotFound(_)) => Ok(None),
        Err(error) => Err(error),
    }
}
