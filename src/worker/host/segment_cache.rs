//! The node's side of the segment cache. The node computes every key from the plan; workers never see one.

use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::{Duration, Instant};

use actors::ports::Assignment;
use cluster::model::{Digest, Fingerprint, ObjectRef, TaskKind, TaskOutput};
use quick_cache::sync::Cache;

use super::Shared;
use super::auxiliary::Attempt;
use crate::damage::Damage;
use crate::plan::{ContentDigest, ContentHasher, Plan, Reads};
use crate::segment::{encode_settings, image_settings};
use crate::settings::WorkerSettings;
use crate::store::segment_cache::Entry;
use crate::telemetry::metrics;

/// Parsed plans that stay in memory.
const PLANS: usize = 16;
/// How long one stays after its last use. A plan with many cues takes tens of MiB.
const PLAN_IDLE: Duration = Duration::from_secs(15);

/// The segment cache as one node uses it.
#[derive(Debug)]
pub struct SegmentCache {
    max_bytes: u64,
    /// What this node contributes to the bytes: its fingerprint, `render.frame_digests` and `limits.pixels`.
    salt: (Fingerprint, bool, u64),
}

impl SegmentCache {
    /// `None`: it is turned off.
    pub fn new(max_bytes: u64, fingerprint: Fingerprint, workers: &WorkerSettings) -> Option<Self> {
        (max_bytes > 0).then_some(Self {
            max_bytes,
            salt: (fingerprint, workers.frame_digests, workers.pixels),
        })
    }
}

/// The plans of recent tasks, by digest.
#[derive(Debug)]
pub(super) struct Plans(Cache<Digest, Arc<KnownPlan>>);

#[derive(Debug)]
pub(super) struct KnownPlan {
    pub(super) hasher: ContentHasher,
    segments: Vec<OnceLock<ContentDigest>>,
    reads: Vec<OnceLock<Option<Reads>>>,
    used: Mutex<Instant>,
}

impl Default for Plans {
    fn default() -> Self {
        Self(Cache::new(PLANS))
    }
}

impl Plans {
    pub(super) fn evict_idle(&self, now: Instant) {
        self.0
            .retain(|_, known| now.saturating_duration_since(*known.used()) < PLAN_IDLE);
    }
}

impl KnownPlan {
    /// [`Plan::segment_reads`], computed once.
    pub(super) fn segment_reads(&self, index: usize) -> Option<&Reads> {
        self.reads
            .get(index)?
            .get_or_init(|| self.hasher.plan().segment_reads(index))
            .as_ref()
    }

    fn used(&self) -> MutexGuard<'_, Instant> {
        self.used.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The task's plan. `None` if it cannot be read, which staging then reports.
pub(super) async fn plan(shared: &Shared, object: &ObjectRef) -> Option<Arc<KnownPlan>> {
    let read = async {
        let bytes = shared.plan_bytes.get(&*shared.store, object).await.ok()?;
        let people_model = shared.people_model;
        let parse = move || {
            let plan = Plan::from_bytes(&bytes).ok()?;
            Some(Arc::new(KnownPlan {
                segments: vec![OnceLock::new(); plan.segments.len()],
                reads: vec![OnceLock::new(); plan.segments.len()],
                hasher: ContentHasher::new(plan)?.with_people_model(people_model),
                used: Mutex::new(Instant::now()),
            }))
        };
        tokio::task::spawn_blocking(parse).await.ok()?
    };
    shared
        .plans
        .0
        .get_or_insert_async(&object.sha256, async { read.await.ok_or(()) })
        .await
        .ok()
        .inspect(|known| *known.used() = Instant::now())
}

/// What this node contributes to cache keys. `None`: it caches nothing.
pub(super) fn salt(shared: &Shared) -> Option<(Fingerprint, bool, u64)> {
    let cache = shared.segments.as_ref()?;
    // After a library upgrade, new workers no longer match the fingerprint.
    shared.libraries.replaced().is_none().then_some(cache.salt)
}

/// The cache key of a segment or an audio mix.
pub(super) async fn key(shared: &Shared, assignment: &Assignment) -> Option<ContentDigest> {
    let salt = salt(shared)?;
    let (known, task) = (
        plan(shared, assignment.plan.as_ref()?).await?,
        assignment.granted.task,
    );
    // Dropped with this future, which stops the hashing of a cancelled task.
    let waiter = Arc::new(());
    let is_wanted = {
        let waiter = Arc::downgrade(&waiter);
        move || waiter.strong_count() > 0
    };
    let hash = move || match task.kind {
        TaskKind::Segment(index) => {
            let (plan, digest) = (known.hasher.plan(), known.segments.get(index as usize)?);
            // A copy is as cheap as a cache hit.
            let (index, reuse) = (index as usize, &plan.reuse);
            let frames = *plan
                .segments
                .get(index)
                .filter(|_| !reuse.copies.contains_key(&index))?;
            digest.get().copied().or_else(|| {
                let settings = (
                    salt,
                    encode_settings(plan, frames),
                    image_settings(plan),
                    plan.allows_skip_frames(),
                    plan.has_auto_rate_control(),
                    &reuse.avc_config,
                    reuse.duplicates.contains_key(&index),
                );
                let computed = known.hasher.segment(frames, &settings, is_wanted)?;
                Some(*digest.get_or_init(|| computed))
            })
        }
        TaskKind::Audio => known.hasher.audio(&salt),
        _ => None,
    };
    tokio::task::spawn_blocking(hash).await.ok()?
}

fn entry(assignment: &Assignment, key: ContentDigest) -> Entry<'_> {
    Entry {
        workspace: &assignment.workspace,
        job: assignment.granted.task.job,
        key: key.content,
        context: key.context,
    }
}

/// A segment or an audio mix from the cache. Any failure is a miss.
pub(super) async fn restore(shared: &Shared, assignment: &Assignment) -> Option<TaskOutput> {
    // A task that resumes after its stages has missed already.
    if !assignment.extension.finished.is_empty() {
        return None;
    }
    let kind = assignment.granted.task.kind;
    let key = key(shared, assignment).await;
    let object = restore_as(Attempt { shared, assignment }, kind.name(), key).await?;
    let from_cache = true;
    Some(match kind {
        TaskKind::Audio => TaskOutput::Audio { object, from_cache },
        _ => TaskOutput::Segment { object, from_cache },
    })
}

/// A copy of the entry `key` for an attempt. `cache` labels the metrics.
pub(super) async fn restore_as(
    attempt: Attempt<'_>,
    cache: &'static str,
    key: Option<ContentDigest>,
) -> Option<ObjectRef> {
    let entry = entry(
        attempt.assignment,
        key.filter(|_| !attempt.assignment.no_cache)?,
    );
    let restored = entry
        .restore(&*attempt.shared.store, attempt.key("mp4"))
        .await;
    let Ok(Some(object)) = restored.inspect_err(|_| metrics::store_error("segment_cache")) else {
        metrics::cache_miss(cache);
        return None;
    };
    metrics::cache_hit(cache, object.size);
    Some(object)
}

/// Whether a worker's output carries warnings about damaged sources.
pub(super) fn has_warnings(file: &Path) -> bool {
    !Damage::of(file).is_ok_and(|damage| damage == Damage::default())
}

/// Caches a stored output. The task succeeds even if that fails.
pub(super) async fn save_as(
    attempt: Attempt<'_>,
    cache: &'static str,
    key: Option<ContentDigest>,
    output: &ObjectRef,
    has_warnings: bool,
) {
    let Attempt { shared, assignment } = attempt;
    if shared
        .segments
        .as_ref()
        .is_some_and(|cache| output.size <= cache.max_bytes)
        && let Some(entry) = key.map(|key| entry(assignment, key))
    {
        match entry.save(&*shared.store, output, has_warnings).await {
            Ok(()) => metrics::cache_filled(cache, output.size),
            Err(error) => tracing::debug!(%error, job = %entry.job, "failed to cache an output"),
        }
    }
}
