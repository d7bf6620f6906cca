//! Uploads a large download to a remote store while it arrives.
//!
//! Its digest is not known yet, and S3 cannot rename, so the object gets a random name. Its block index, which is filed
//! by content, lets a later download of the same bytes find it. Whenever anything is amiss, the finished file is stored.

use std::fs::File;
use std::path::Path;
use std::time::Duration;

use bytes::Bytes;
use framelane_types::{AssetId, Digest, ObjectKey, ObjectRef};
use futures::future::maybe_done;
use futures::{Stream, StreamExt as _, stream};
use tokio_util::sync::CancellationToken;

use super::download::{Body, Downloaded};
use super::progress::Meter;
use super::storing::key_of;
use super::{FetchError, Fetcher};
use crate::landing::read_chunk;
use crate::{StoreError, keys, moving_file};

/// The upload starts once so much has arrived: two parts.
const MIN_RELAYED: u64 = 16 << 20;
/// Interval between checks whether the file has grown.
const POLL: Duration = Duration::from_millis(20);

impl Fetcher {
    /// Waits for `download`, which writes `file`. Sets [`Body::stored`] if the bytes are in the store by then.
    pub(super) async fn relaying(
        &self,
        owner: Option<AssetId>,
        file: &Path,
        meter: &dyn Meter,
        download: impl Future<Output = Result<Downloaded, FetchError>>,
    ) -> Result<Downloaded, FetchError> {
        let Some(cache) = &self.cache else {
            return download.await;
        };
        let key = key_of(owner, Digest(rand::random()));
        let complete = CancellationToken::new();
        let mut upload = Box::pin(maybe_done(self.relay(key.clone(), file, &complete)));
        let uploading = async {
            upload.as_mut().await;
            std::future::pending().await
        };
        let downloaded =
            tokio::select! { downloaded = download => downloaded?, never = uploading => never };
        let mut body = match downloaded {
            Downloaded::Body(body) if body.size >= MIN_RELAYED => body,
            other => return Ok(other),
        };
        if owner.is_none() {
            body.stored = self.find_equal(&body).await;
        }
        if body.stored.is_none() {
            let object = ObjectRef {
                key,
                sha256: body.sha256,
                size: body.size,
            };
            let finish = async {
                complete.cancel();
                upload.as_mut().await;
                // A download that restarted may have changed what was read.
                let is_same =
                    matches!(upload.as_mut().take_output(), Some(Ok(stored)) if stored == object);
                is_same
                    .then_some(())
                    .ok_or_else(|| StoreError::Damaged(object.key.clone()))
            };
            if moving_file(
                body.size,
                || meter.waiting(),
                self.indexing(&object, file, finish),
            )
            .await
            .is_ok()
            {
                self.note_use(&object.key);
                body.stored = Some(object);
            } else if let Err(error) = crate::fail_fast(&*self.store).delete(&object.key).await {
                tracing::warn!(%error, key = %object.key, "failed to delete an unused copy of a source");
            }
        }
        if let Some(object) = &body.stored {
            cache.adopt(object, file);
        }
        Ok(Downloaded::Body(body))
    }

    async fn relay(
        &self,
        key: ObjectKey,
        file: &Path,
        complete: &CancellationToken,
    ) -> Result<ObjectRef, StoreError> {
        let _turn = loop {
            if file.metadata().is_ok_and(|file| file.len() >= MIN_RELAYED)
                && let Ok(turn) = self.relays.try_acquire()
            {
                break turn;
            }
            // Slow downloads may hold all turns for long.
            if complete
                .run_until_cancelled(tokio::time::sleep(POLL))
                .await
                .is_none()
            {
                return Err(StoreError::NotFound(key));
            }
        };
        self.store
            .put_stream(key, growing(File::open(file)?, complete).fuse().boxed())
            .await
    }

    /// A shared source with the same bytes.
    async fn find_equal(&self, body: &Body) -> Option<ObjectRef> {
        let indexes = crate::fail_fast(&*self.store)
            .list(&keys::block_indexes(body.sha256))
            .await
            .ok()?;
        for index in indexes {
            let (sha256, key) = keys::indexed_source(&index.key)?;
            let object = ObjectRef {
                key,
                sha256,
                size: body.size,
            };
            if keys::owner_of(&object.key).is_none() && self.holds(&object).await.ok()? {
                return Some(object);
            }
        }
        None
    }
}

/// The bytes of a file that is written until `complete`.
fn growing(
    file: File,
    complete: &CancellationToken,
) -> impl Stream<Item = Result<Bytes, StoreError>> {
    stream::try_unfold(file, move |mut file| async move {
        loop {
            let was_complete = complete.is_cancelled();
            let chunk;
            (chunk, file) = read_chunk(file, 1 << 20).await?;
            if !chunk.is_empty() {
                return Ok(Some((chunk, file)));
            }
            if was_complete {
                return Ok(None);
            }
            complete.run_until_cancelled(tokio::time::sleep(POLL)).await;
        }
    })
}
