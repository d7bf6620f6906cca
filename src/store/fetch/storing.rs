//! Puts downloads into the store, with their block indexes.

use std::fs::File;
use std::path::Path;

use framelane_types::{AssetId, Digest, ObjectKey, ObjectRef, SizeLimit};

use super::download::Body;
use super::progress::Meter;
use super::{FetchError, Fetcher, MIN_EXCERPTED};
use crate::blocks::BlockIndex;
use crate::landing::blocking;
use crate::{Purpose, StoreError, keys, moving_file};

pub(super) fn key_of(owner: Option<AssetId>, name: Digest) -> ObjectKey {
    match owner {
        Some(asset) => keys::asset_source(asset, name),
        None => keys::source(name),
    }
}

impl Fetcher {
    /// [`Self::put`] for a download, unless it was stored while it arrived.
    pub(super) async fn put_body(
        &self,
        owner: Option<AssetId>,
        body: &Body,
        file: &Path,
        meter: &dyn Meter,
    ) -> Result<ObjectRef, FetchError> {
        match &body.stored {
            Some(object) => Ok(object.clone()),
            None => self.put(owner, (body.sha256, body.size), file, meter).await,
        }
    }

    /// Stores a file under `owner`'s key, or else under its digest, unless the object exists. Concurrent writes of the
    /// same bytes are idempotent, and a new object is not evicted while its task runs.
    pub(super) async fn put(
        &self,
        owner: Option<AssetId>,
        (sha256, size): (Digest, u64),
        file: &Path,
        meter: &dyn Meter,
    ) -> Result<ObjectRef, FetchError> {
        let object = ObjectRef {
            key: key_of(owner, sha256),
            sha256,
            size,
        };
        if let Some(cache) = &self.cache {
            cache.adopt(&object, file);
        }
        if !self.holds(&object).await? {
            let put = async {
                // It is never closed.
                let _turn = self.puts.acquire().await;
                self.store.put_hashed(&object, file).await
            };
            moving_file(size, || meter.waiting(), self.indexing(&object, file, put)).await?;
            self.note_use(&object.key);
        }
        Ok(object)
    }

    /// Stores a copy of `original` as a download of its bytes would be. The original must exist even if the copy does;
    /// `None` if it does not.
    ///
    /// # Errors
    /// When it is too large, or the store fails.
    pub async fn copy_of(
        &self,
        owner: Option<AssetId>,
        original: &ObjectRef,
        limit: Option<SizeLimit>,
        is_alive: impl Fn(),
    ) -> Result<Option<ObjectRef>, FetchError> {
        if let Some(limit) = limit.filter(|limit| original.size > limit.bytes) {
            return Err(FetchError::TooLargeForKind(limit));
        }
        if original.size > self.limits.bytes {
            return Err(FetchError::TooLarge(self.limits.bytes));
        }
        if self.store.head(&original.key).await?.is_none() {
            return Ok(None);
        }
        let copy = ObjectRef {
            key: key_of(owner, original.sha256),
            ..original.clone()
        };
        if !self.holds(&copy).await? {
            self.store.admit(Purpose::Source, copy.size)?;
            let copying = self.store.copy_sized(&original.key, &copy.key, copy.size);
            match moving_file(copy.size, is_alive, copying).await {
                Err(StoreError::NotFound(_)) => return Ok(None),
                copied => copied?,
            }
            // A hard link has the age of the original, by which it could be evicted immediately.
            self.holds(&copy).await?;
        }
        Ok(Some(copy))
    }

    /// Waits for `put`, which stores `file` as `object`, and records its block digests. A node whose store is on its own
    /// disk records none. Without them, other nodes read the source whole.
    ///
    /// # Errors
    /// Those of `put`.
    pub async fn indexing<T>(
        &self,
        object: &ObjectRef,
        file: &Path,
        put: impl Future<Output = Result<T, StoreError>>,
    ) -> Result<T, StoreError> {
        if self.cache.is_none() || object.size < MIN_EXCERPTED {
            return put.await;
        }
        // The put may move it.
        let file = File::open(file);
        let (stored, index) = tokio::join!(put, blocking(move || Ok(BlockIndex::of(&file?)?)));
        let stored = stored?;
        if let Err(error) = async { index?.save(&*self.store, object).await }.await {
            tracing::warn!(%error, key = %object.key, "failed to record block digests; the source will be read whole");
        }
        Ok(stored)
    }
}
