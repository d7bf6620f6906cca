//! The results of models, by workspace and source: speech regions, transcribed chunks, recordings and faces. They are entries of
//! the segment cache, which evicts and purges them. Their format's version is part of their keys.

use bytes::Bytes;
use framelane_types::{Digest, JobId};
use futures::StreamExt as _;

pub use crate::lock::Lock;
use crate::segment_cache::record_use;
use crate::{ObjectStore, Purpose, StoreError, keys};

const CONCURRENT: usize = 16;
/// Raised when all entries are outdated, paid recordings too. Entries of earlier versions are not read, but are purged.
const VERSION: u32 = 2;

/// The entries of one source.
#[derive(Clone, Copy)]
pub struct Entries<'a> {
    /// Where they are.
    pub store: &'a dyn ObjectStore,
    /// Their owner.
    pub workspace: &'a str,
    /// The digest of the source's bytes, or of a synthesis request.
    pub source: Digest,
    /// The job whose purge removes what is read or written.
    pub job: Option<JobId>,
}

impl std::fmt::Debug for Entries<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("Entries").field(&self.source).finish()
    }
}

impl Entries<'_> {
    fn key(&self, version: u32, name: &str) -> String {
        format!("speech-{version}/{}/{name}", self.source)
    }

    async fn names(&self, version: u32) -> Result<Vec<String>, StoreError> {
        let prefix = format!(
            "{}{}/{}",
            keys::SEGMENTS,
            self.workspace,
            self.key(version, "")
        );
        let listed = self.store.list(&prefix).await?;
        let mut names: Vec<_> = listed
            .iter()
            .filter_map(|object| {
                Some(
                    object
                        .key
                        .0
                        .strip_prefix(&prefix)?
                        .strip_suffix(".json")?
                        .to_owned(),
                )
            })
            .collect();
        names.sort_unstable();
        Ok(names)
    }

    async fn used(&self, name: &str) -> Result<framelane_types::ObjectKey, StoreError> {
        if let Some(job) = self.job {
            record_use(self.store, job, self.key(VERSION, name)).await?;
        }
        let [key, _] = keys::cached_segment(self.workspace, self.key(VERSION, name));
        Ok(key)
    }

    /// One entry. Any failure is a miss.
    pub async fn get(&self, name: &str) -> Option<Bytes> {
        let key = self.used(name).await.ok()?;
        let bytes = self.store.get(&key).await.ok()?;
        // At worst it is evicted early.
        let _ = self.store.touch(&key).await;
        Some(bytes)
    }

    /// The entries whose name `is_wanted`. Any failure is a miss.
    pub async fn read(&self, is_wanted: impl Fn(&str) -> bool) -> Vec<Bytes> {
        let mut names = self.names(VERSION).await.unwrap_or_default();
        names.retain(|name| is_wanted(name));
        let read = |name: String| async move { self.get(&name).await };
        futures::stream::iter(names)
            .map(read)
            .buffered(CONCURRENT)
            .filter_map(std::future::ready)
            .collect()
            .await
    }

    /// Adds or replaces an entry.
    ///
    /// # Errors
    /// When the store fails, or is short of space.
    pub async fn save(&self, name: &str, json: Bytes) -> Result<(), StoreError> {
        self.store.admit(Purpose::Source, json.len() as u64)?;
        self.store.put(self.used(name).await?, json).await.map(drop)
    }

    /// Waits until no other caller in the cluster is producing the entry `name`. `store` is that of the entries.
    pub async fn lock(&self, store: std::sync::Arc<dyn ObjectStore>, name: &str) -> Option<Lock> {
        let [key, _] =
            keys::cached_segment(self.workspace, self.key(VERSION, &format!("lock-{name}")));
        crate::lock::lock(store, key).await
    }

    /// Removes them all.
    ///
    /// # Errors
    /// When the store fails.
    pub async fn purge(&self) -> Result<(), StoreError> {
        let mut objects = Vec::new();
        for version in 1..=VERSION {
            for name in self.names(version).await? {
                let [key, _] = keys::cached_segment(self.workspace, self.key(version, &name));
                objects.push(key);
            }
        }
        self.store.delete_all(&objects).await
    }
}
