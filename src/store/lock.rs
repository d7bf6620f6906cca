//! An advisory lock in the object store, which saves processes from doing the same work. Correctness must not depend on it.

use std::time::Duration;

use bytes::Bytes;
use framelane_types::ObjectKey;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep, timeout};

use crate::ObjectStore;

/// The holder rewrites the lock at this interval.
const HEARTBEAT: Duration = Duration::from_secs(3);
/// A lock that stays the same for this long has lost its holder.
const STALE: Duration = Duration::from_secs(15);
const POLL: Duration = Duration::from_millis(250);
const MAX_WAIT: Duration = Duration::from_secs(600);

/// Runs `work` while holding the lock `key`, or without it if the store fails or the wait is too long.
pub(crate) async fn holding<T>(
    store: &dyn ObjectStore,
    key: ObjectKey,
    work: impl Future<Output = T>,
) -> T {
    if timeout(MAX_WAIT, acquire(store, &key)).await != Ok(Some(())) {
        return work.await;
    }
    let done = Notify::new();
    let work = async {
        let result = work.await;
        done.notify_one();
        result
    };
    // If these fail, the lock becomes stale.
    let hold = async {
        while timeout(HEARTBEAT, done.notified()).await.is_err() {
            let _ = store.put(key.clone(), token()).await;
        }
        let _ = store.delete(&key).await;
    };
    futures::join!(work, hold).0
}

fn token() -> Bytes {
    rand::random::<u64>().to_string().into()
}

async fn acquire(store: &dyn ObjectStore, key: &ObjectKey) -> Option<()> {
    while !store.put_if_absent(key.clone(), token()).await.ok()? {
        let mut seen = (Bytes::new(), Instant::now());
        loop {
            sleep(POLL).await;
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
        let store = LocalStore::open(directory.path()).unwrap();
        let key = ObjectKey("locks/a".to_owned());
        let is_held = Cell::new(false);
        let work = async || {
            assert!(!is_held.replace(true));
            sleep(2 * STALE).await;
            is_held.set(false);
        };
        futures::future::join_all((0..3).map(|_| holding(&store, key.clone(), work()))).await;
        store.put(key.clone(), token()).await.unwrap();
        let start = Instant::now();
        holding(&store, key.clone(), async {}).await;
        assert!((STALE..2 * STALE).contains(&start.elapsed()));
        assert_eq!(store.head(&key).await.unwrap(), None);
    }
}
