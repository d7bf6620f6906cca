//! The object store's clock. Its dates are compared only with each other, because a server's clock may differ.

use bytes::Bytes;
use cluster::model::LogTime;

use crate::store::{ObjectStore, StoreError, keys};

/// The date of a write that this call makes. No existing object shows the present: a wrong clock may have dated it.
pub(crate) async fn store_time(store: &dyn ObjectStore) -> Result<LogTime, StoreError> {
    let mut key = keys::next_probe();
    match store.put(key.clone(), Bytes::new()).await {
        // A touch needs no space.
        Err(StoreError::Full) => {
            let mut probes = store.list(keys::START_PROBES).await?;
            key = probes.pop().ok_or(StoreError::Full)?.key;
            store.touch(&key).await?;
        }
        written => drop(written?),
    }
    let probes = store.list(keys::START_PROBES).await?;
    let written = probes.into_iter().find(|probe| probe.key == key);
    written
        .map(|probe| probe.used_at)
        .ok_or(StoreError::NotFound(key))
}
