//! Which store to use, and whether it works.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use framelane_types::ObjectKey;

use super::s3::{S3Options, S3Store};
use super::{LocalStore, ObjectStore, StoreError, fail_fast, keys};

/// A probe that is older than this was left by a process that has ended.
const LEFT_MILLIS: u64 = 600_000;

/// Stale probes that one start deletes, so that those of a large cluster do not exhaust its deadline.
const MAX_DELETES: usize = 256;

const RETRY_PAUSE: Duration = Duration::from_secs(1);

/// Where objects live.
#[derive(Debug, Clone)]
pub enum Location {
    /// A directory of this machine.
    Directory(PathBuf),
    /// A bucket.
    S3(Box<S3Options>),
}

/// Opens the store. A bucket is not spoken to before it is used: see [`probe`].
///
/// # Errors
/// [`StoreError::Io`] when the directory cannot be made, or the bucket's description cannot be
/// used.
pub fn open(location: Location) -> Result<Arc<dyn ObjectStore>, StoreError> {
    Ok(match location {
        Location::Directory(directory) => Arc::new(LocalStore::open(directory)?),
        Location::S3(options) => Arc::new(S3Store::open(*options)?),
    })
}

/// Repeats [`probe_once`] during an outage, until `deadline`.
///
/// # Errors
/// The first error that is no outage. After `deadline`, the last error or else a timeout.
pub async fn probe(store: &dyn ObjectStore, deadline: Duration) -> Result<(), StoreError> {
    let key = keys::start_probe();
    let mut last_error = timed_out(deadline);
    let attempts = async {
        loop {
            match round_trip(store, key.clone(), deadline).await {
                Err(error) if error.is_outage() => {
                    tracing::warn!(
                        error = &error as &dyn std::error::Error,
                        "the object store is unavailable; retrying"
                    );
                    last_error = error;
                }
                result => return result,
            }
            tokio::time::sleep(RETRY_PAUSE).await;
        }
    };
    let result = tokio::time::timeout(deadline, attempts).await;
    result.unwrap_or(Err(last_error))
}

/// Puts, gets and deletes a small object, and removes the probes of processes that have ended.
///
/// # Errors
/// The first that fails, or [`StoreError::Io`] after `deadline`.
pub async fn probe_once(store: &dyn ObjectStore, deadline: Duration) -> Result<(), StoreError> {
    within(deadline, round_trip(store, keys::start_probe(), deadline)).await
}

async fn round_trip(
    store: &dyn ObjectStore,
    key: ObjectKey,
    deadline: Duration,
) -> Result<(), StoreError> {
    let store = fail_fast(store);
    let bytes = Bytes::from(format!("probe {key}"));
    store.put(key.clone(), bytes.clone()).await?;
    let got = store.get(&key).await;
    // While the object is there: its time is the store's present one.
    let left = within(deadline / 3, left_probes(store, &key)).await;
    store.delete(&key).await?;
    if got? != bytes {
        return Err(StoreError::Damaged(key));
    }
    match left {
        Ok(left) => {
            let left = &left[..left.len().min(MAX_DELETES)];
            if let Err(error) = within(deadline / 3, store.delete_all(left)).await {
                tracing::warn!(?error, "failed to delete stale probe objects");
            }
        }
        // The next start looks again.
        Err(error) => tracing::debug!(%error, "failed to list stale probe objects"),
    }
    Ok(())
}

/// The probes that are much older than the one at `own`.
async fn left_probes(
    store: &dyn ObjectStore,
    own: &ObjectKey,
) -> Result<Vec<ObjectKey>, StoreError> {
    let listed = store.list(keys::START_PROBES).await?;
    let now = listed.iter().find(|probe| probe.key == *own);
    let Some(now) = now.map(|probe| probe.used_at) else {
        return Ok(Vec::new());
    };
    let left = listed
        .into_iter()
        .filter(|probe| now.millis_since(probe.used_at) > LEFT_MILLIS);
    Ok(left.map(|probe| probe.key).collect())
}

pub(super) async fn within<T>(
    deadline: Duration,
    attempt: impl Future<Output = Result<T, StoreError>>,
) -> Result<T, StoreError> {
    tokio::time::timeout(deadline, attempt)
        .await
        .unwrap_or_else(|_| Err(timed_out(deadline)))
}

fn timed_out(deadline: Duration) -> StoreError {
    let message = format!("timed out after {} s", deadline.as_secs());
    StoreError::Io(io::Error::new(io::ErrorKind::TimedOut, message))
}

#[cfg(test)]
mod tests {
    use std::fs::File;
    use std::time::SystemTime;

    use super::*;

    #[tokio::test]
    async fn a_start_removes_what_killed_starts_left() {
        let directory = tempfile::tempdir().unwrap();
        let store = LocalStore::open(directory.path()).unwrap();
        let (left, under_way) = (keys::probe(), keys::start_probe());
        for key in [&left, &under_way] {
            store.put(key.clone(), Bytes::from("probe")).await.unwrap();
        }
        let path = directory.path().join(&left.0);
        let file = File::options().write(true).open(path).unwrap();
        let long_ago = SystemTime::now() - Duration::from_secs(3600);
        file.set_modified(long_ago).unwrap();
        probe(&store, Duration::from_secs(10)).await.unwrap();
        let listed = store.list(keys::START_PROBES).await.unwrap();
        let stays: Vec<_> = listed.into_iter().map(|probe| probe.key).collect();
        assert_eq!(stays, [under_way]);
    }
}
