//! The stored plans of recent tasks, so that a node downloads each only once.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use bytes::Bytes;
use cluster::model::{ObjectKey, ObjectRef};
use quick_cache::Weighter;
use quick_cache::sync::Cache;

use crate::store::{ObjectStore, StoreError, digest};

/// A larger plan is downloaded for every use.
const MAX_BYTES: u64 = 32 << 20;
/// The least that a plan counts for, which bounds their number.
const MIN_WEIGHT: u64 = 256 << 10;
/// So few that the cache has one shard, whose capacity is [`MAX_BYTES`].
const EXPECTED_PLANS: usize = 32;
/// Longer than most segments take, and shorter than the five minutes in which purged data must leave the node.
const IDLE: Duration = Duration::from_secs(180);

#[derive(Debug)]
pub(super) struct PlanBytes(Cache<ObjectKey, Arc<Entry>, BySize>);

struct Entry {
    bytes: Bytes,
    used: Mutex<Instant>,
}

impl Entry {
    fn used(&self) -> MutexGuard<'_, Instant> {
        self.used.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[derive(Clone)]
struct BySize;

impl Weighter<ObjectKey, Arc<Entry>> for BySize {
    fn weight(&self, _key: &ObjectKey, entry: &Arc<Entry>) -> u64 {
        MIN_WEIGHT.max(entry.bytes.len() as u64)
    }
}

impl PlanBytes {
    pub(super) fn new() -> Self {
        Self(Cache::with_weighter(EXPECTED_PLANS, MAX_BYTES, BySize))
    }

    /// The verified bytes of `plan`. Concurrent callers share one download.
    pub(super) async fn get(
        &self,
        store: &dyn ObjectStore,
        plan: &ObjectRef,
    ) -> Result<Bytes, StoreError> {
        let download = async {
            let bytes = store.get(&plan.key).await?;
            let hash = tokio::task::spawn_blocking(move || (digest(&bytes), bytes));
            let (sha256, bytes) = hash.await.map_err(std::io::Error::from)?;
            if sha256 != plan.sha256 {
                return Err(StoreError::Damaged(plan.key.clone()));
            }
            let used = Mutex::new(Instant::now());
            Ok(Arc::new(Entry { bytes, used }))
        };
        let entry = self.0.get_or_insert_async(&plan.key, download).await?;
        *entry.used() = Instant::now();
        Ok(entry.bytes.clone())
    }

    pub(super) fn evict(&self, plan: &ObjectRef) {
        self.0.remove(&plan.key);
    }

    pub(super) fn evict_idle(&self, now: Instant) {
        self.0
            .retain(|_, entry| now.saturating_duration_since(*entry.used()) < IDLE);
    }
}
