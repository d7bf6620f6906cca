//! The node's side of range reads: the excerpts in its source cache.

use std::ops::Range;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::time::Duration;

use cluster::model::{Digest, ObjectRef};
use futures::FutureExt as _;
use futures::future::BoxFuture;
use quick_cache::sync::Cache;
use tokio::time::{Instant, timeout_at};

use super::previews::PreviewWorker;
use super::stage::Unfinished;
use super::turns::Turn;
use super::{Shared, previews};
use crate::order::{self, Envelope, Made, Order};
use crate::plan::Spans;
use crate::store::blocks::BlockIndex;
use crate::store::digest;
use crate::store::fetch::Wanted;
use crate::store::source_cache::Pinned;

/// Excerpts that are remembered.
const CAPACITY: usize = 1000;
/// Block indexes that stay in memory, each of up to 512 KiB.
const INDEXES: usize = 32;
/// How long a render's range lookup waits behind previews, before the source is read whole.
const MAX_WAIT: Duration = Duration::from_secs(2);
/// How long a failed excerpt is not retried. Its cause, such as a busy worker, may pass.
const RETRY_AFTER: Duration = Duration::from_secs(60);

/// Who needs an excerpt.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Reader {
    Render,
    /// Its range lookups wait without a timeout: it needs the preview worker in any case, so reading the whole source
    /// would not shorten its wait.
    Preview,
}

/// What an excerpt holds.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) struct Excerpt {
    /// Empty: only the index and the first frame.
    pub(super) spans: Spans,
    /// A worker has confirmed that they can be decoded from it.
    pub(super) is_checked: bool,
}

impl Excerpt {
    const BASE: Self = Self {
        spans: Spans::new(),
        is_checked: true,
    };

    fn covers(&self, other: &Self) -> bool {
        let has = |span: &(i64, i64)| {
            self.spans
                .iter()
                .any(|own| own.0 <= span.0 && span.1 <= own.1)
        };
        // A span beyond the end of a source stands for its last frames, depending on its length.
        self == other || !other.is_checked && other.spans.iter().all(has)
    }
}

/// Spans of one source. The preview worker finds their byte ranges.
pub(super) struct WantedSpans<'a> {
    pub(super) shared: &'a Shared,
    pub(super) excerpt: Excerpt,
    pub(super) reader: Reader,
}

impl Wanted for WantedSpans<'_> {
    fn digest(&self) -> Digest {
        digest(format!("{:?}", self.excerpt.spans).as_bytes())
    }

    fn needs_check(&self) -> bool {
        self.excerpt.is_checked
    }

    fn missing<'a>(&'a self, excerpt: &'a Path) -> BoxFuture<'a, Option<Vec<Range<u64>>>> {
        async move {
            let single = self.shared.single.get()?.upgrade()?;
            if self.reader == Reader::Preview {
                let turn = single.turns.worker().await;
                return self.look_up(&single, &turn, excerpt).await;
            }
            let deadline = Instant::now() + MAX_WAIT;
            // Renders alone never cause a fallback: a free worker is taken even after the deadline.
            let _first = single.turns.first_of_renders().await;
            let Ok(turn) = timeout_at(deadline, single.turns.worker()).await else {
                tracing::debug!("the preview worker is busy; fetching the whole source");
                return None;
            };
            self.look_up(&single, &turn, excerpt).await
        }
        .boxed()
    }
}

impl WantedSpans<'_> {
    /// Asks the worker for the missing ranges, during the caller's turn.
    async fn look_up(
        &self,
        single: &PreviewWorker,
        turn: &Arc<Turn>,
        excerpt: &Path,
    ) -> Option<Vec<Range<u64>>> {
        let dirs = self.shared.scratch.fresh(single.slot, "ranges").ok()?;
        let file = dirs.input.join("excerpt");
        let files = Arc::new(Unfinished(Some(dirs)));
        std::fs::hard_link(excerpt, &file).ok()?;
        let spans = self.excerpt.spans.clone();
        let order = order::encode(&Envelope::new(Order::Ranges { file, spans })).ok()?;
        let outputs = single
            .worker
            .carry_out(order, &files, turn, previews::LIMIT)
            .await;
        let outputs = outputs.inspect_err(|failure| {
            tracing::debug!(reason = failure.message, "fetching the whole source");
        });
        match order::decode(outputs.ok()?.first()?) {
            Ok(Made::Ranges(ranges)) => Some(ranges),
            _ => None,
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Hash)]
struct Key {
    source: Digest,
    excerpt: Excerpt,
    /// A render does not join a preview's read, which may wait long. Finished excerpts are shared.
    reader: Reader,
}

/// The excerpts of stored sources that this node has made.
#[derive(Debug)]
pub(super) struct Excerpts {
    /// An error is the time until which the whole source is read instead.
    made: Cache<Key, Result<ObjectRef, Instant>>,
    indexes: Cache<Digest, Arc<BlockIndex>>,
}

impl Default for Excerpts {
    fn default() -> Self {
        Self {
            made: Cache::new(CAPACITY),
            indexes: Cache::new(INDEXES),
        }
    }
}

/// A file in the source cache that has all that is `wanted` of `object`.
pub(super) fn find(shared: &Shared, object: &ObjectRef, wanted: &Excerpt) -> Option<ObjectRef> {
    let cache = shared.fetcher.cache()?;
    shared.excerpts.made.iter().find_map(|(key, file)| {
        file.ok().filter(|file| {
            key.source == object.sha256 && key.excerpt.covers(wanted) && cache.has(file)
        })
    })
}

/// An excerpt of `object` in the source cache, read from the store if necessary. All start from one with the index.
pub(super) async fn cached(
    shared: &Shared,
    object: &ObjectRef,
    wanted: &Excerpt,
    reader: Reader,
    progress: &AtomicU64,
) -> Option<Pinned> {
    if let Some(file) = find(shared, object, wanted) {
        return shared.fetcher.cache()?.get(&shared.store, &file).await.ok();
    }
    let base = Box::pin(make(shared, object, &Excerpt::BASE, None, reader, progress)).await?;
    if wanted.spans.is_empty() {
        return Some(base);
    }
    Box::pin(make(
        shared,
        object,
        wanted,
        Some(&base.path()),
        reader,
        progress,
    ))
    .await
}

/// Concurrent callers share the reads.
async fn make(
    shared: &Shared,
    object: &ObjectRef,
    wanted: &Excerpt,
    base: Option<&Path>,
    reader: Reader,
    progress: &AtomicU64,
) -> Option<Pinned> {
    let Excerpts { made, indexes } = &shared.excerpts;
    let cache = shared.fetcher.cache()?;
    if let Some(file) = find(shared, object, wanted) {
        return cache.get(&shared.store, &file).await.ok();
    }
    let key = Key {
        source: object.sha256,
        excerpt: wanted.clone(),
        reader,
    };
    made.remove_if(&key, |excerpt| match excerpt {
        Ok(excerpt) => !cache.has(excerpt),
        Err(until) => *until <= Instant::now(),
    });
    let guard = match made.get_value_or_guard_async(&key).await {
        Ok(excerpt) => return cache.get(&shared.store, &excerpt.ok()?).await.ok(),
        Err(guard) => guard,
    };
    let load = async {
        BlockIndex::load(&*shared.store, object)
            .await
            .map(Arc::new)
            .ok_or(())
    };
    let index = indexes
        .get_or_insert_async(&object.sha256, load)
        .await
        .ok()?;
    let scratch = shared.scratch.own("excerpt").ok()?;
    let wanted = WantedSpans {
        shared,
        excerpt: wanted.clone(),
        reader,
    };
    let read =
        shared
            .fetcher
            .cache_excerpt(object, &index, base, &wanted, scratch.path(), progress);
    let (excerpt, pinned) = read.await.unzip();
    // It fails only if the entry was removed meanwhile.
    let _ = guard.insert(excerpt.ok_or_else(|| Instant::now() + RETRY_AFTER));
    pinned
}
