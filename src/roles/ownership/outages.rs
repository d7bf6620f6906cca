//! Tells a fault of the whole store from a fault of one object. Tasks wait for the first, and fail of the second.

use std::time::Duration;

use bytes::Bytes;
use tokio::sync::Mutex;
use tokio::time::Instant;

use super::presence::Presence;
use super::{Ownership, Standing, in_time};
use crate::store::{ObjectStore, Outage, StoreError, fail_fast, keys};

/// How long the result of a probe applies.
const PROBE_LEASE: Duration = Duration::from_secs(1);

/// The end of the last probe, and its failure.
#[derive(Default)]
pub(super) struct Probe(Mutex<Option<(Instant, Option<Outage>)>>);

impl Probe {
    async fn outage(&self, store: &dyn ObjectStore) -> Option<Outage> {
        let mut last = self.0.lock().await;
        if let Some((ended, outage)) = &*last
            && ended.elapsed() < PROBE_LEASE
        {
            return outage.clone();
        }
        let key = keys::next_probe();
        let round_trip = async {
            store.put(key.clone(), Bytes::from_static(b"ready")).await?;
            store.get(&key).await
        };
        let outage = match in_time(round_trip).await {
            Err(StoreError::Io(cause)) => {
                tracing::error!(%cause, "the object store rejects requests: tasks wait until it works again");
                Some(Outage::Rejecting(cause.to_string()))
            }
            _ => None,
        };
        *last = Some((Instant::now(), outage.clone()));
        outage
    }
}

impl Ownership {
    /// Fails if the last check found the store missing.
    pub(super) fn permit_read(&self) -> Result<(), StoreError> {
        if self.0.presence.as_ref().is_some_and(Presence::is_missing) {
            return Err(Outage::Missing.into());
        }
        Ok(())
    }

    /// Fails if the store is a directory whose mount has vanished. This is cheap enough to precede every write.
    pub(super) async fn ensure_mounted(&self) -> Result<(), StoreError> {
        let store = &*self.0.store;
        if !self.0.is_directory
            || !matches!(store.head(&keys::cluster(&self.0.cluster)).await, Ok(None))
        {
            return Ok(());
        }
        match Box::pin(self.standing_by_markers(store)).await? {
            Standing::Missing(_) => Err(Outage::Missing.into()),
            // A render node has no state to sample, so it waits for the leader's marker.
            Standing::Unmarked if self.0.presence.is_none() => Err(Outage::Missing.into()),
            _ => Ok(()),
        }
    }

    /// `error`, or the outage that explains it.
    pub(super) async fn diagnose(&self, error: StoreError) -> StoreError {
        match &error {
            StoreError::NotFound(_) => self.ensure_mounted().await.err().unwrap_or(error),
            StoreError::Io(_) if !error.is_outage() => {
                let outage = self.0.probe.outage(fail_fast(&*self.0.store)).await;
                outage.map_or(error, StoreError::from)
            }
            _ => error,
        }
    }
}
