//! An advisory lock in the object store, which saves processes from doing the same work. Correctness must not depend on it.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use framelane_types::ObjectKey;
use tokio::sync::oneshot;
use tokio::time::{Instant, sleep, timeout};

use crate::ObjectStore;

/// The holder rewrites the lock at this interval.
const HEARTBEAT: Duration = Duration::from_secs(3);
/// A lock that stays the same for this long has lost its holder.
const STALE: Duration = Duration::from_secs(15);
const POLL: Duration = Duration::from_millis(250);

/// A held lock. Dropping it releases the lock, also when its holder is cancelled.
#[derive(Debug)]
pub struct Lock {
    _release: oneshot::Sender<()>,
}

/// Waits for the lock `key`, for as long as its holder is alive. `None`: the store has failed.
pub(crate) async fn lock(store: Arc<dyn ObjectStore>, key: ObjectKey) -> Option<Lock> {
    let (grant, granted) = oneshot::channel();
    // A task of its own is not cancelled between taking the lock and releasing it.
    tokio::spawn(async move {
        acquire(&*store, &key, || grant.is_closed()).await?;
        let (release, mut released) = oneshot::channel();
        drop(grant.send(Lock { _release: release }));
        // If these fail, the lock becomes stale.
        while timeout(HEARTBEAT, &mut released).await.is_err() {
            let _ = store.put(key.clone(), token()).await;
        }
        store.delete(&key).await.ok()
    });
    granted.await.ok()
}

fn token() -> Bytes {
    rand::random::<u64>().to_string().into()
}

async fn acquire(
    store: &dyn ObjectStore,
    key: &ObjectKey,
    is_cancelled: impl Fn() -> bool,
) -> Option<()> {
    while !store.put_if_absent(key.clone(), token()).await.ok()? {
        let mut seen = (Bytes::new(), Instant::now());
        loop {
            sleep(POLL).await;
            if is_cancelled() {
                return None;
            }
            let Ok(content) = store.get(key).await else {
                break;
            };
            if content != seen.0 {
                seen = (content, Instant::now());
            } else if seen.1.elapsed() > STALE {
                store.delete(key).await.ok()?;
                break;
            }
        }
    }
    Some(())
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::*;
    use crate::LocalStore;

    #[tokio::test(start_paused = true)]
    async fn holders_take_turns_and_a_dead_one_is_replaced() {
        let directory = tempfile::tempdir().unwrap();
        let store: Arc<dyn ObjectStore> = Arc::new(LocalStore::open(directory.path()).unwrap());
        let key = ObjectKey("locks/a".to_owned());
        let take = async || lock(store.clone(), key.clone()).await.unwrap();
        let is_held = Cell::new(false);
        let work = async || {
            let _lock = take().await;
            assert!(!is_held.replace(true));
            sleep(2 * STALE).await;
            is_held.set(false);
        };
        futures::future::join_all((0..3).map(|_| work())).await;

        timeout(STALE, work()).await.unwrap_err();
        drop(
            timeout(HEARTBEAT, take())
                .await
                .expect("a cancelled holder releases it"),
        );
        sleep(POLL).await;
        assert_eq!(store.head(&key).await.unwrap(), None);

        store.put(key.clone(), token()).await.unwrap();
        let start = Instant::now();
        take().await;
        assert!((STALE..2 * STALE).contains(&start.elapsed()));
    }
}
