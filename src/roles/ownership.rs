//! Which cluster owns the object store. A cluster deletes what its state does not name, so two must never share one.
//!
//! The owner has a marker, and its leader writes a heartbeat. A restore ends the ownership with a [takeover] record. Every
//! server checks for one before it deletes, and exits when it finds one. A missing marker proves nothing.

mod fence;
mod hold;
pub(crate) mod takeover;
#[cfg(test)]
mod tests;

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, bail, ensure};
use bytes::Bytes;
use cluster::Coordinator;
use cluster::coordinator::{MachineClock as _, SystemClock};
use cluster::model::ObjectKey;
use tokio::sync::{Mutex, watch};
use tokio_util::sync::CancellationToken;

use self::takeover::Clusters;
use super::coordinator::Rounds;
use super::{ClusterLog, storage};
use crate::settings::Settings;
use crate::store::{ObjectStore, StoreError, fail_fast, keys};
use crate::telemetry::metrics::operations as metrics;

pub(crate) use hold::Hold;

/// The interval of ownership checks and heartbeats.
const PERIOD: Duration = Duration::from_secs(5);

/// How long the result of a check covers deletions.
const LEASE: Duration = Duration::from_secs(1);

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
    /// The last check for a deletion: its start by the boot clock, which runs while a machine is suspended, and its result.
    lease: Mutex<Option<(Duration, Result<(), String>)>>,
    /// Why the store is another cluster's.
    lost: watch::Sender<Option<String>>,
}

enum Standing {
    Marked,
    /// No cluster has a marker.
    Unmarked,
    /// The store is another cluster's, for this reason.
    Lost(String),
}

impl std::fmt::Debug for Ownership {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Ownership").finish_non_exhaustive()
    }
}

impl Ownership {
    pub(crate) fn new(store: Arc<dyn ObjectStore>, cluster: &str, settings: &Settings) -> Self {
        Self(Arc::new(Inner {
            store,
            cluster: cluster.to_owned(),
            place: storage::place(settings),
            lease: Mutex::default(),
            lost: watch::Sender::new(None),
        }))
    }

    /// The store, whose deletions fail unless the cluster still owns it.
    pub(crate) fn fenced(&self) -> Arc<dyn ObjectStore> {
        Arc::new(fence::Fenced::new(self.clone()))
    }

    /// Waits until the store turns out to be another cluster's, and returns the reason.
    pub(crate) async fn lost(&self) -> String {
        let mut lost = self.0.lost.subscribe();
        let reason = lost.wait_for(Option::is_some).await.ok();
        reason.and_then(|reason| reason.clone()).unwrap_or_default()
    }

    async fn standing(&self, store: &dyn ObjectStore) -> Result<Standing, StoreError> {
        let Inner { cluster, place, .. } = &*self.0;
        let marker = keys::cluster(cluster);
        let (successor, marker) =
            tokio::try_join!(takeover::successor(store, cluster), store.head(&marker))?;
        let reason = if let Some(successor) = successor {
            takeover::reason(place, cluster, &successor)
        } else if marker.is_some() {
            return Ok(Standing::Marked);
        } else if let Some(other) = Clusters::read(store).await?.other_owner(cluster) {
            format!(
                "the object store `{place}` contains the marker of another cluster, {other}, whose files this \
                 one would delete. If that cluster is running, set a separate storage.url, or join it: move \
                 `raft/` out of the data directory, and set cluster.peers. If it is lost, run `framelane cluster \
                 restore FILE --replace` with its newest backup"
            )
        } else {
            return Ok(Standing::Unmarked);
        };
        self.0.lost.send_replace(Some(reason.clone()));
        Ok(Standing::Lost(reason))
    }

    /// Succeeds if the store was this cluster's a moment ago.
    async fn permit_deletion(&self) -> Result<(), StoreError> {
        let mut lease = self.0.lease.lock().await;
        let now = SystemClock.boot();
        let permit = match &*lease {
            Some((checked, permit)) if now.saturating_sub(*checked) < LEASE => permit.clone(),
            _ => match self.standing(fail_fast(&*self.0.store)).await {
                Ok(Standing::Marked | Standing::Unmarked) => lease.insert((now, Ok(()))).1.clone(),
                Ok(Standing::Lost(reason)) => lease.insert((now, Err(reason))).1.clone(),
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

    /// Waits at the start of a coordinator until the leader has marked the store, or marks it as the leader.
    ///
    /// # Errors
    /// Those of the store; that it is another cluster's, or not the leader's.
    pub(crate) async fn claim(&self, coordinator: &Coordinator) -> anyhow::Result<()> {
        for _ in 0..MARKER_CHECKS {
            match self.standing(&*self.0.store).await? {
                Standing::Marked => return self.detect_older_copy(coordinator).await,
                Standing::Lost(reason) => bail!(reason),
                Standing::Unmarked if coordinator.leads() => return self.mark(coordinator).await,
                Standing::Unmarked => tokio::time::sleep(MARKER_PAUSE).await,
            }
        }
        bail!(
            "the object store `{}` differs from the other coordinators': storage.url must point to the same \
             store on all of them",
            self.0.place
        )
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

    /// Restarts the [`Hold`] if the heartbeat is ahead of the state, as after a data directory was replaced by an older copy.
    async fn detect_older_copy(&self, coordinator: &Coordinator) -> anyhow::Result<()> {
        let Inner { store, cluster, .. } = &*self.0;
        let Some(seen) = read_number(&**store, &keys::heartbeat(cluster)).await? else {
            return Ok(());
        };
        // After the heartbeat, so that a state without a gap is at least as new.
        if let Ok(state) = coordinator.read().await
            && state.applied.0 < seen
        {
            tracing::warn!(
                applied = state.applied.0,
                seen,
                "this data directory is older than the object store, so keys that were revoked since work \
                 again. To repeat such acts, stop the server, and restore a backup made with --from-disk"
            );
            let renewed = store.put(keys::cluster(cluster), Bytes::from_static(b"marker"));
            renewed
                .await
                .context("failed to renew the cluster marker")?;
        }
        Ok(())
    }

    /// Checks the ownership until `stop` is cancelled. The leader also writes the heartbeat and a missing marker, and
    /// publishes the time of the last backup.
    pub(crate) async fn watch(self, log: ClusterLog, stop: CancellationToken) {
        let mut rounds = Rounds::new(PERIOD, stop);
        while rounds.next().await {
            // A request that hangs must not stop the heartbeat.
            match tokio::time::timeout(PERIOD, self.round(&log)).await {
                Ok(Ok(())) => {}
                failed => tracing::debug!(?failed, "failed to check who owns the object store"),
            }
        }
    }

    async fn round(&self, log: &ClusterLog) -> Result<(), StoreError> {
        let store = fail_fast(&*self.0.store);
        let cluster = &self.0.cluster;
        let standing = self.standing(store).await?;
        if matches!(standing, Standing::Lost(_)) || !log.leads() {
            metrics::last_backup(None);
            return Ok(());
        }
        if matches!(standing, Standing::Unmarked) {
            storage::mark(store, cluster).await?;
            tracing::warn!("the cluster marker was missing from the object store: wrote it again");
        }
        let applied = log.state().applied.to_string();
        let beat = store.put(keys::heartbeat(cluster), applied.into()).await;
        let backup = read_number(store, &keys::last_backup()).await?;
        metrics::last_backup(backup.map(Duration::from_millis));
        beat.map(drop)
    }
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
