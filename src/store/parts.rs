//! Concurrent parts of large transfers, in bounded memory.

use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use framelane_types::{ObjectKey, ObjectRef};
use futures::{FutureExt as _, StreamExt as _, TryStreamExt as _, stream};
use tokio::sync::{Semaphore, SemaphorePermit};

use crate::landing::blocking;
use crate::sha256::Sha256;
use crate::{ByteStream, ObjectStore, StoreError, traffic};

/// Bytes in one range request.
pub(crate) const PART: u64 = 8 << 20;
/// Concurrent range requests of one download.
const MAX_READS: usize = 8;

/// Memory for one more part, if the process has some to spare. A transfer never waits for it, and works without.
pub(crate) fn spare() -> Option<SemaphorePermit<'static>> {
    static SPARE: Semaphore = Semaphore::const_new(16);
    SPARE.try_acquire().ok()
}

/// The bytes of an object, unverified. A large one is read in concurrent ranges.
pub(crate) async fn read(
    store: Arc<dyn ObjectStore>,
    object: &ObjectRef,
) -> Result<ByteStream, StoreError> {
    let count = object.size.div_ceil(PART);
    let wanted = usize::try_from(count).unwrap_or(usize::MAX).min(MAX_READS);
    let permits: Vec<_> = std::iter::from_fn(spare).take(wanted).collect();
    if permits.len() < 2 {
        drop(permits);
        return store.read(&object.key, None).await;
    }
    let concurrency = permits.len();
    let ObjectRef { key, size, .. } = object.clone();
    let parts = stream::iter(0..count).map(move |part| {
        let _held = &permits;
        // One byte more shows an object that is too long.
        let end = if part + 1 == count {
            size + 1
        } else {
            (part + 1) * PART
        };
        let read = read_part(Arc::clone(&store), key.clone(), part * PART..end);
        // A task continues while the consumer is busy, and ends when its handle is dropped.
        let (task, handle) = traffic::metered(traffic::meter(), read).remote_handle();
        tokio::spawn(task);
        handle
    });
    Ok(parts.buffered(concurrency).boxed())
}

async fn read_part(
    store: Arc<dyn ObjectStore>,
    key: ObjectKey,
    range: Range<u64>,
) -> Result<Bytes, StoreError> {
    let mut part = Vec::with_capacity(usize::try_from(range.end - range.start).unwrap_or(0));
    let mut chunks = store.read(&key, Some(range)).await?;
    while let Some(chunk) = chunks.try_next().await? {
        part.extend_from_slice(&chunk);
    }
    Ok(part.into())
}

/// The bytes of an object. Unless they match its digest, the stream ends with [`StoreError::Damaged`].
///
/// # Errors
/// When the store fails.
pub async fn read_verified(
    store: Arc<dyn ObjectStore>,
    object: ObjectRef,
) -> Result<ByteStream, StoreError> {
    let bytes = read(store, &object).await?;
    let verified = stream::try_unfold(
        (bytes, Sha256::default(), object),
        |(mut bytes, mut hasher, object)| async move {
            let Some(chunk) = bytes.try_next().await? else {
                let is_intact = hasher.finish() == object.sha256;
                return if is_intact {
                    Ok(None)
                } else {
                    Err(StoreError::Damaged(object.key))
                };
            };
            let hash = move || {
                hasher.update(&chunk);
                Ok((chunk, hasher))
            };
            let (chunk, hasher) = blocking(hash).await?;
            Ok(Some((chunk, (bytes, hasher, object))))
        },
    );
    Ok(verified.fuse().boxed())
}
