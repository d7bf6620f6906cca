//! Reads outputs and rows for a download. A client cannot resume that, so a failed read resumes here. Unlike the
//! store's `read_verified`, it does not read ahead: a slow client would hold the memory that renders use for that.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use cluster::model::ObjectRef;
use futures::{StreamExt, TryStreamExt, stream};
use sha2::{Digest as _, Sha256};

use crate::store::{ByteStream, ObjectStore, StoreError};

/// Seconds before each retry of a read that makes no progress.
const RETRY_DELAYS: [u64; 4] = [0, 1, 2, 4];

/// The bytes of an object. Unless they match its digest, the stream ends with [`StoreError::Damaged`].
pub(super) fn read(store: Arc<dyn ObjectStore>, object: ObjectRef) -> ByteStream {
    read_part(store, object, 0)
}

/// The same for the bytes from `start` on, whose size and digest `object` has.
pub(super) fn read_part(store: Arc<dyn ObjectStore>, object: ObjectRef, start: u64) -> ByteStream {
    let reader = Reader {
        store,
        offset: start,
        end: start + object.size,
        object,
        chunks: None,
        hasher: Sha256::new(),
    };
    stream::try_unfold(reader, Reader::advance).boxed()
}

struct Reader {
    store: Arc<dyn ObjectStore>,
    object: ObjectRef,
    offset: u64,
    end: u64,
    /// The open read, at `offset`.
    chunks: Option<ByteStream>,
    hasher: Sha256,
}

impl Reader {
    async fn advance(mut self) -> Result<Option<(Bytes, Self)>, StoreError> {
        if let Some(chunk) = self.chunk_with_retries().await? {
            self.offset += chunk.len() as u64;
            self.hasher.update(&chunk);
            return Ok(Some((chunk, self)));
        }
        let digest: [u8; 32] = self.hasher.finalize().into();
        if digest != self.object.sha256.0 {
            return Err(StoreError::Damaged(self.object.key));
        }
        Ok(None)
    }

    async fn chunk_with_retries(&mut self) -> Result<Option<Bytes>, StoreError> {
        for delay in RETRY_DELAYS {
            match self.chunk().await {
                Err(error) if error.is_outage() => {
                    tokio::time::sleep(Duration::from_secs(delay)).await;
                }
                result => return result,
            }
        }
        self.chunk().await
    }

    async fn chunk(&mut self) -> Result<Option<Bytes>, StoreError> {
        let rest = self.offset..self.end;
        let mut chunks = match self.chunks.take() {
            Some(chunks) => chunks,
            None if rest.is_empty() => return Ok(None),
            None => self.store.read(&self.object.key, Some(rest)).await?,
        };
        let chunk = chunks.try_next().await?;
        self.chunks = Some(chunks);
        Ok(chunk)
    }
}
