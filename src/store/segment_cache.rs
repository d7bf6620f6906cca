//! Encoded segments and audio mixes in the object store, by workspace and content key.
//!
//! An entry is a data object and a small index with its digest. A hit is copied to the attempt's own key without being
//! read, so eviction never affects a running job. The join verifies every input: a damaged one is rendered again, which
//! overwrites the entry.

use std::collections::BTreeMap;

use framelane_types::{Digest, JobId, LogTime, ObjectKey, ObjectRef};
use serde::{Deserialize, Serialize};

use crate::sweep::Sweep;
use crate::{Listed, ObjectStore, Purpose, StoreError, fail_fast, keys};

/// Format of the index. Any other version is a miss.
const VERSION: u32 = 1;
/// The least that an entry counts for, which bounds the number of objects.
const MIN_ENTRY_BYTES: u64 = 64 << 10;
/// The entries that fill one bulk request to S3. An interrupted purge resumes after the last such chunk.
const PURGE_CHUNK: usize = 250;

#[derive(Debug, Serialize, Deserialize)]
struct Index {
    version: u32,
    key: Digest,
    sha256: Digest,
    size: u64,
    /// Set if the data is valid in this context only.
    context: Option<Digest>,
}

/// One job's access to one entry.
#[derive(Debug, Clone, Copy)]
pub struct Entry<'a> {
    /// The owner of the job and of the entry.
    pub workspace: &'a str,
    /// The job.
    pub job: JobId,
    /// Digest of everything that decides the encoded bytes.
    pub key: Digest,
    /// Digest of what warnings inside the file refer to: element indices and output times.
    pub context: Digest,
}

impl Entry<'_> {
    /// Copies the cached file to `to`. `None`: a miss.
    ///
    /// # Errors
    /// When the store fails.
    pub async fn restore(
        &self,
        store: &dyn ObjectStore,
        to: ObjectKey,
    ) -> Result<Option<ObjectRef>, StoreError> {
        let [index_key, data] = keys::cached_segment(self.workspace, self.key);
        let restored = async {
            let index = serde_json::from_slice::<Index>(&store.get(&index_key).await?).ok();
            let is_valid = |index: &Index| {
                (index.version, index.key) == (VERSION, self.key)
                    && index.context.is_none_or(|context| context == self.context)
            };
            let Some(Index { sha256, size, .. }) = index.filter(is_valid) else {
                return Ok(None);
            };
            let touch = async {
                // At worst the entry is evicted early.
                if let Err(error) = store.touch(&index_key).await {
                    tracing::debug!(%error, key = %index_key, "failed to record a cache hit");
                }
                Ok::<_, StoreError>(())
            };
            futures::try_join!(
                self.record_use(store),
                store.copy_sized(&data, &to, size),
                touch
            )?;
            Ok(Some(ObjectRef {
                key: to,
                sha256,
                size,
            }))
        };
        match restored.await {
            Err(StoreError::NotFound(_)) => Ok(None),
            result => result,
        }
    }

    /// Caches a stored output, replacing any previous entry.
    ///
    /// # Errors
    /// When the store fails, or is short of space.
    pub async fn save(
        &self,
        store: &dyn ObjectStore,
        output: &ObjectRef,
        has_warnings: bool,
    ) -> Result<(), StoreError> {
        store.admit(Purpose::Source, output.size)?;
        let [index_key, data] = keys::cached_segment(self.workspace, self.key);
        // First, so that a purge finds even a half-written entry.
        self.record_use(store).await?;
        store.copy_sized(&output.key, &data, output.size).await?;
        let index = Index {
            version: VERSION,
            key: self.key,
            sha256: output.sha256,
            size: output.size,
            context: has_warnings.then_some(self.context),
        };
        let json = serde_json::to_vec(&index).map_err(std::io::Error::from)?;
        store.put(index_key, json.into()).await.map(drop)
    }

    async fn record_use(&self, store: &dyn ObjectStore) -> Result<(), StoreError> {
        record_use(store, self.job, self.key).await
    }
}

/// Notes that a purge of `job` is to remove the entry `key`.
pub(crate) async fn record_use(
    store: &dyn ObjectStore,
    job: JobId,
    key: impl std::fmt::Display,
) -> Result<(), StoreError> {
    let key = ObjectKey(format!("{}{key}", keys::cache_uses(job)));
    // Identical segments of a job share this key.
    if store.head(&key).await?.is_some() {
        return Ok(());
    }
    store.put(key, bytes::Bytes::new()).await.map(drop)
}

/// Removes the entries that `job` wrote or used. Safe to repeat.
///
/// # Errors
/// When the store fails.
pub async fn purge(store: &dyn ObjectStore, workspace: &str, job: JobId) -> Result<(), StoreError> {
    let objects = store.list(&keys::job_prefix(job)).await?;
    purge_listed(store, workspace, job, &objects).await
}

/// The same with a listing of the job's `objects`.
pub(crate) async fn purge_listed(
    store: &dyn ObjectStore,
    workspace: &str,
    job: JobId,
    objects: &[Listed],
) -> Result<(), StoreError> {
    let prefix = keys::cache_uses(job);
    let markers: Vec<_> = objects
        .iter()
        .filter(|object| object.key.0.starts_with(&prefix))
        .map(|object| object.key.clone())
        .collect();
    let mut result = Ok(());
    for chunk in markers.chunks(PURGE_CHUNK) {
        let entries: Vec<_> = chunk
            .iter()
            .flat_map(|marker| keys::cached_segment(workspace, &marker.0[prefix.len()..]))
            .collect();
        let mut deleted = store.delete_all(&entries).await;
        // A retry finds the entries by their markers.
        if deleted.is_ok() {
            deleted = store.delete_all(chunk).await;
        }
        result = result.and(deleted);
    }
    result
}

/// An entry as it is listed.
#[derive(Debug, Default)]
struct Stored {
    used_at: LogTime,
    size: u64,
    objects: Vec<ObjectKey>,
}

/// Evicts the entries among the cache's `objects`, least recently used first, until the rest fit `max_bytes`, none was last
/// used before `used_since` by the store's clock, and the disk has space for uploads. Returns the bytes that remain. An
/// entry that `sweep` cannot delete displaces others only if the disk is short of space.
pub async fn trim(
    sweep: &Sweep,
    store: &dyn ObjectStore,
    objects: Vec<Listed>,
    max_bytes: u64,
    used_since: LogTime,
) -> u64 {
    let mut entries: BTreeMap<String, Stored> = BTreeMap::new();
    for object in objects {
        let stem = object
            .key
            .0
            .rsplit_once('.')
            .map_or(&*object.key.0, |(stem, _)| stem);
        let entry = entries.entry(stem.to_owned()).or_default();
        entry.used_at = entry.used_at.max(object.used_at);
        entry.size += object.size;
        entry.objects.push(object.key);
    }
    let mut names: Vec<String> = entries.keys().cloned().collect();
    names.sort_by_cached_key(|name| entries[name].used_at);
    let mut counted: u64 = entries
        .values()
        .map(|entry| entry.size.max(MIN_ENTRY_BYTES))
        .sum();
    let mut due = Vec::new();
    let mut within_bounds = Vec::new();
    for name in names {
        let entry = &entries[&name];
        if counted > max_bytes || entry.used_at < used_since {
            counted -= entry.size.max(MIN_ENTRY_BYTES);
            due.push(name);
        } else {
            within_bounds.push(name);
        }
    }
    let entries = &entries;
    let evict = |name: String| async move {
        let entry = &entries[&name];
        fail_fast(store)
            .delete_all(&entry.objects)
            .await
            .map(|()| entry.size)
    };
    let mut evicted = sweep.each("evict", due, evict).await;
    for name in within_bounds {
        if store.admit(Purpose::Source, 0).is_ok() {
            break;
        }
        evicted.extend(sweep.each("evict", vec![name], evict).await);
    }
    let total: u64 = entries.values().map(|entry| entry.size).sum();
    total - evicted.values().sum::<u64>()
}

#[cfg(test)]
mod tests {
    use futures::StreamExt as _;

    use super::*;
    use crate::LocalStore;

    fn entry(job: u128, key: u8) -> Entry<'static> {
        Entry {
            workspace: "one",
            job: JobId(job),
            key: Digest([key; 32]),
            context: Digest([0; 32]),
        }
    }

    /// A store in which job 1 has cached keys 1 to 3, in that order; the last one has warnings.
    async fn filled() -> (tempfile::TempDir, LocalStore) {
        let dir = tempfile::tempdir().unwrap();
        let store = LocalStore::open(dir.path()).unwrap();
        for key in 1..=3 {
            let output = store
                .put(ObjectKey(format!("jobs/{key}")), vec![key].into())
                .await
                .unwrap();
            entry(1, key).save(&store, &output, key == 3).await.unwrap();
            // Longer than a tick of the file system's clock.
            tokio::time::sleep(std::time::Duration::from_millis(15)).await;
        }
        (dir, store)
    }

    async fn restored(store: &LocalStore, entry: Entry<'_>) -> Option<u8> {
        let copy = entry
            .restore(store, ObjectKey("jobs/copy".into()))
            .await
            .unwrap()?;
        Some(store.get(&copy.key).await.unwrap()[0])
    }

    async fn cached(store: &LocalStore) -> Vec<u8> {
        futures::stream::iter(1..=3)
            .filter_map(|key| restored(store, entry(9, key)))
            .collect()
            .await
    }

    #[tokio::test]
    async fn hits_need_the_same_workspace_and_warnings_the_same_context() {
        let (_dir, store) = filled().await;
        assert_eq!(cached(&store).await, [1, 2, 3]);
        assert_eq!(
            restored(
                &store,
                Entry {
                    workspace: "two",
                    ..entry(2, 1)
                }
            )
            .await,
            None
        );
        let moved = |key| Entry {
            context: Digest([7; 32]),
            ..entry(2, key)
        };
        assert_eq!(restored(&store, moved(1)).await, Some(1));
        assert_eq!(restored(&store, moved(3)).await, None);
    }

    #[tokio::test]
    async fn version_1_is_read_and_anything_else_is_a_miss() {
        let (_dir, store) = filled().await;
        let [index, data] = keys::cached_segment("one", Digest([1; 32]));
        let fixture = format!(
            r#"{{"version":1,"key":{0:?},"sha256":{0:?},"size":1,"context":null}}"#,
            [1; 32]
        );
        for (json, expected) in [
            (fixture.replacen('1', "2", 1), None),
            ("{".into(), None),
            (fixture, Some(1)),
        ] {
            store.put(index.clone(), json.into()).await.unwrap();
            assert_eq!(restored(&store, entry(2, 1)).await, expected);
        }
        store.delete(&data).await.unwrap();
        assert_eq!(cached(&store).await, [2, 3]);
    }

    #[tokio::test]
    async fn a_purge_removes_what_the_job_used_or_wrote() {
        let (_dir, store) = filled().await;
        restored(&store, entry(2, 2)).await;
        purge(&store, "one", JobId(2)).await.unwrap();
        assert_eq!(cached(&store).await, [1, 3]);
        purge(&store, "one", JobId(1)).await.unwrap();
        assert_eq!(store.list(keys::SEGMENTS).await.unwrap(), []);
    }

    async fn trimmed(store: &LocalStore, max_bytes: u64, used_since: LogTime) -> u64 {
        let sweep = Sweep::new("eviction");
        let objects = store.list(keys::SEGMENTS).await.unwrap();
        trim(&sweep, store, objects, max_bytes, used_since).await
    }

    #[tokio::test]
    async fn trimming_evicts_by_last_use_and_by_age() {
        let (_dir, store) = filled().await;
        restored(&store, entry(2, 1)).await;
        assert!(trimmed(&store, 2 * MIN_ENTRY_BYTES, LogTime(0)).await > 0);
        assert_eq!(cached(&store).await, [1, 3]);
        assert_eq!(trimmed(&store, u64::MAX, LogTime(u64::MAX)).await, 0);
        assert_eq!(store.list(keys::SEGMENTS).await.unwrap(), []);
    }
}
