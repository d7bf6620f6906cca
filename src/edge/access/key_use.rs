//! Records `last_used_at` of API keys, without a log entry for each request.

use std::collections::BTreeSet;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use cluster::State;
use cluster::command::Command;
use cluster::model::{KeyId, LogTime};
use tokio_util::sync::CancellationToken;

use crate::context::Edge;

/// The time between two proposals of one edge.
const PERIOD: Duration = Duration::from_secs(10);

/// The age at which `last_used_at` is updated.
const RESOLUTION_MILLIS: u64 = 3_600_000;

/// The keys that were used in this period while their `last_used_at` was due.
#[derive(Debug, Default)]
pub(crate) struct UsedKeys(Mutex<BTreeSet<KeyId>>);

impl UsedKeys {
    pub(super) fn note(&self, state: &State, key: KeyId, now: LogTime) {
        if is_due(state, key, now) {
            self.lock().insert(key);
        }
    }

    /// Empties the set, and returns the keys that no edge has recorded meanwhile.
    fn take(&self, state: &State, now: LogTime) -> Vec<KeyId> {
        let keys = std::mem::take(&mut *self.lock());
        keys.into_iter()
            .filter(|key| is_due(state, *key, now))
            .collect()
    }

    fn lock(&self) -> MutexGuard<'_, BTreeSet<KeyId>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn is_due(state: &State, key: KeyId, now: LogTime) -> bool {
    let last = state.key_last_used(key);
    last.is_none_or(|last| now.millis_since(last) >= RESOLUTION_MILLIS)
}

/// Commits the use of keys, until `stop` is cancelled.
pub async fn record_key_use(edge: Edge, stop: CancellationToken) {
    let rounds = async {
        loop {
            tokio::time::sleep(PERIOD).await;
            let keys = edge.used_keys.take(&edge.state(), edge.now());
            if !keys.is_empty() {
                // After a failure the keys stay due, so their next use is recorded.
                let _ = edge.propose(Command::RecordKeyUse(keys)).await;
            }
        }
    };
    let _: Option<()> = stop.run_until_cancelled(rounds).await;
}
