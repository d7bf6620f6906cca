//! A store for callers whose clients wait: what is small is done soon, or has failed.

use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use framelane_types::{ObjectKey, ObjectRef};
use futures::future::BoxFuture;
use futures::stream::{self, BoxStream};
use futures::{FutureExt, StreamExt};
use tokio::sync::watch;
use tokio::time::Instant;

use super::{
    ByteStream, Listed, ObjectAbout, ObjectStore, Presign, Purpose, StoreError, fail_fast,
};

/// The longest that a request without many bytes takes. A store repeats what fails for longer, which
/// helps those who work in the background.
const LIMIT: Duration = Duration::from_secs(10);

/// The deletions that share one [`LIMIT`].
const DELETES_PER_LIMIT: usize = 500;

/// The longest that a store may take for one piece of a stream, or to finish after the last one.
/// Without this limit, a network file system whose server is gone would hold the client for ever. It
/// covers the wait for other large files that are being written, too.
const STALL_LIMIT: Duration = Duration::from_secs(600);

/// The same store with a limit on its answers. Files take as long as they need. A stream takes as long
/// as its client, but the store must not stall.
pub struct PromptStore(pub Arc<dyn ObjectStore>);

impl std::fmt::Debug for PromptStore {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("PromptStore").finish_non_exhaustive()
    }
}

fn in_time<'a, T: 'a>(
    answer: BoxFuture<'a, Result<T, StoreError>>,
) -> BoxFuture<'a, Result<T, StoreError>> {
    async move {
        let answer = tokio::time::timeout(LIMIT, answer).await;
        answer.unwrap_or_else(|_| Err(late(LIMIT)))
    }
    .boxed()
}

/// What a client sends, as it comes.
type Pieces<'a> = BoxStream<'a, Result<Bytes, StoreError>>;

fn late(limit: Duration) -> StoreError {
    let late = format!("timed out after {limit:?}");
    std::io::Error::new(std::io::ErrorKind::TimedOut, late).into()
}

/// Has `put` store `bytes`, and fails once the store has neither asked for the next piece nor finished
/// for [`STALL_LIMIT`]. Time in which it waits for the client does not count.
async fn with_stall_limit<'a, T>(
    mut bytes: Pieces<'a>,
    put: impl FnOnce(Pieces<'a>) -> BoxFuture<'a, Result<T, StoreError>>,
) -> Result<T, StoreError> {
    // Since when the store is at work; `None` while it waits for the next piece.
    let busy = Arc::new(watch::Sender::new(Some(Instant::now())));
    let noted = Arc::clone(&busy);
    let bytes = stream::poll_fn(move |context| {
        let piece = bytes.poll_next_unpin(context);
        noted.send_replace(piece.is_ready().then(Instant::now));
        piece
    });
    tokio::select! {
        put = put(bytes.boxed()) => put,
        () = stalled(busy.subscribe()) => Err(late(STALL_LIMIT)),
    }
}

/// Waits until the store has been at work for [`STALL_LIMIT`] without a pause.
async fn stalled(mut busy: watch::Receiver<Option<Instant>>) {
    loop {
        let since = *busy.borrow_and_update();
        let limit = async {
            match since {
                Some(since) => tokio::time::sleep_until(since + STALL_LIMIT).await,
                None => std::future::pending().await,
            }
        };
        tokio::select! {
            () = limit => return,
            // The sender lives as long as this wait.
            _ = busy.changed() => {}
        }
    }
}

impl ObjectStore for PromptStore {
    fn admit(&self, purpose: Purpose, bytes: u64) -> Result<(), StoreError> {
        self.0.admit(purpose, bytes)
    }

    fn used(&self) -> Option<u64> {
        self.0.used()
    }

    fn put(&self, key: ObjectKey, bytes: Bytes) -> BoxFuture<'_, Result<ObjectRef, StoreError>> {
        in_time(fail_fast(&*self.0).put(key, bytes))
    }

    fn put_if_absent(
        &self,
        key: ObjectKey,
        bytes: Bytes,
    ) -> BoxFuture<'_, Result<bool, StoreError>> {
        in_time(fail_fast(&*self.0).put_if_absent(key, bytes))
    }

    fn put_stream<'a>(
        &'a self,
        key: ObjectKey,
        bytes: BoxStream<'a, Result<Bytes, StoreError>>,
    ) -> BoxFuture<'a, Result<ObjectRef, StoreError>> {
        with_stall_limit(bytes, move |bytes| self.0.put_stream(key, bytes)).boxed()
    }

    fn put_file<'a>(
        &'a self,
        key: ObjectKey,
        file: &'a Path,
        about: Option<&'a ObjectAbout>,
    ) -> BoxFuture<'a, Result<ObjectRef, StoreError>> {
        self.0.put_file(key, file, about)
    }

    fn put_hashed<'a>(
        &'a self,
        object: &'a ObjectRef,
        file: &'a Path,
    ) -> BoxFuture<'a, Result<ObjectRef, StoreError>> {
        self.0.put_hashed(object, file)
    }

    fn get<'a>(&'a self, key: &'a ObjectKey) -> BoxFuture<'a, Result<Bytes, StoreError>> {
        in_time(fail_fast(&*self.0).get(key))
    }

    fn read<'a>(
        &'a self,
        key: &'a ObjectKey,
        range: Option<Range<u64>>,
    ) -> BoxFuture<'a, Result<ByteStream, StoreError>> {
        in_time(fail_fast(&*self.0).read(key, range))
    }

    fn copy<'a>(
        &'a self,
        from: &'a ObjectKey,
        to: &'a ObjectKey,
    ) -> BoxFuture<'a, Result<(), StoreError>> {
        self.0.copy(from, to)
    }

    fn copy_sized<'a>(
        &'a self,
        from: &'a ObjectKey,
        to: &'a ObjectKey,
        size: u64,
    ) -> BoxFuture<'a, Result<(), StoreError>> {
        self.0.copy_sized(from, to, size)
    }

    fn object_ref<'a>(
        &'a self,
        key: &'a ObjectKey,
    ) -> BoxFuture<'a, Result<Option<ObjectRef>, StoreError>> {
        self.0.object_ref(key)
    }

    fn presign(&self, request: &Presign) -> Option<BoxFuture<'_, Result<String, StoreError>>> {
        fail_fast(&*self.0).presign(request).map(in_time)
    }

    fn presign_download(
        &self,
        key: ObjectKey,
        ttl: Duration,
        about: ObjectAbout,
    ) -> Option<BoxFuture<'_, Result<String, StoreError>>> {
        fail_fast(&*self.0)
            .presign_download(key, ttl, about)
            .map(in_time)
    }

    fn local_file<'a>(
        &'a self,
        object: &'a ObjectRef,
        scratch: &'a Path,
    ) -> BoxFuture<'a, Result<PathBuf, StoreError>> {
        self.0.local_file(object, scratch)
    }

    fn head<'a>(&'a self, key: &'a ObjectKey) -> BoxFuture<'a, Result<Option<u64>, StoreError>> {
        in_time(fail_fast(&*self.0).head(key))
    }

    fn delete<'a>(&'a self, key: &'a ObjectKey) -> BoxFuture<'a, Result<(), StoreError>> {
        in_time(fail_fast(&*self.0).delete(key))
    }

    /// Stops after a chunk that times out, because a client is waiting.
    fn delete_all<'a>(&'a self, keys: &'a [ObjectKey]) -> BoxFuture<'a, Result<(), StoreError>> {
        async move {
            let mut result = Ok(());
            for chunk in keys.chunks(DELETES_PER_LIMIT) {
                let attempt = fail_fast(&*self.0).delete_all(chunk).map(Ok).boxed();
                let deleted = in_time(attempt).await?;
                result = result.and(deleted);
            }
            result
        }
        .boxed()
    }

    fn list<'a>(&'a self, prefix: &'a str) -> BoxFuture<'a, Result<Vec<Listed>, StoreError>> {
        in_time(fail_fast(&*self.0).list(prefix))
    }

    fn children<'a>(&'a self, prefix: &'a str) -> BoxFuture<'a, Result<Vec<String>, StoreError>> {
        in_time(fail_fast(&*self.0).children(prefix))
    }

    fn touch<'a>(&'a self, key: &'a ObjectKey) -> BoxFuture<'a, Result<(), StoreError>> {
        in_time(fail_fast(&*self.0).touch(key))
    }

    fn delete_prefix<'a>(&'a self, prefix: &'a str) -> BoxFuture<'a, Result<(), StoreError>> {
        in_time(fail_fast(&*self.0).delete_prefix(prefix))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn an_answer_that_never_comes_is_a_failure() {
        let never = in_time::<()>(std::future::pending().boxed()).await;
        assert!(matches!(never, Err(StoreError::Io(_))), "{never:?}");
        let at_once = in_time(std::future::ready(Ok(7)).boxed()).await;
        assert_eq!(at_once.unwrap(), 7);
    }

    #[tokio::test(start_paused = true)]
    async fn a_slow_client_is_waited_for_and_a_store_that_hangs_is_not() {
        let slow = || {
            let pieces = stream::iter([b"a", b"b", b"c"]).then(|piece| async move {
                tokio::time::sleep(2 * STALL_LIMIT).await;
                Ok(Bytes::from_static(piece))
            });
            pieces.boxed()
        };
        // How many pieces the store takes before it hangs, and whether it does.
        for (taken, is_late) in [(usize::MAX, false), (0, true), (1, true), (3, true)] {
            let begun = Instant::now();
            let put = with_stall_limit(slow(), |mut bytes| {
                async move {
                    let mut count = 0;
                    while count < taken && bytes.next().await.transpose()?.is_some() {
                        count += 1;
                    }
                    if taken == usize::MAX {
                        return Ok(count);
                    }
                    std::future::pending().await
                }
                .boxed()
            });
            let put = put.await;
            assert_eq!(put.is_err(), is_late, "{taken}: {put:?}");
            let waited = begun.elapsed();
            let pieces = u32::try_from(taken.min(3)).unwrap();
            let held = if is_late { STALL_LIMIT } else { Duration::ZERO };
            assert_eq!(
                waited.as_secs(),
                (2 * STALL_LIMIT * pieces + held).as_secs()
            );
        }
    }
}
