//! The node's side of range reads: the excerpts in its source cache.

use std::ops::Range;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use cluster::model::{Digest, ObjectRef};
use futures::FutureExt as _;
use futures::future::BoxFuture;
use quick_cache::sync::Cache;

use super::stage::Unfinished;
use super::{Shared, previews};
use crate::order::{self, Made, Order};
use crate::plan::Spans;
use crate::store::blocks::BlockIndex;
use crate::store::digest;
use crate::store::fetch::Wanted;
use crate::store::source_cache::Pinned;

/// Excerpts that are remembered.
const CAPACITY: usize = 1000;
/// Block indexes that stay in memory, each of up to 512 KiB.
const INDEXES: usize = 32;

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
pub(super) struct WantedSpans<'a>(pub(super) &'a Shared, pub(super) Excerpt);

impl Wanted for WantedSpans<'_> {
    fn digest(&self) -> Digest {
        digest(format!("{:?}", self.1.spans).as_bytes())
    }

    fn needs_check(&self) -> bool {
        self.1.is_checked
    }

    fn missing<'a>(&'a self, excerpt: &'a Path) -> BoxFuture<'a, Option<Vec<Range<u64>>>> {
        async move {
            let single = self.0.single.get()?.upgrade()?;
            let (_turn, contention) = single.turns.worker().await;
            let dirs = self.0.scratch.fresh(single.slot, "ranges").ok()?;
            let (file, _removed) = (dirs.input.join("excerpt"), Unfinished(Some(dirs)));
            std::fs::hard_link(excerpt, &file).ok()?;
            let order = order::encode(&Order::Ranges {
                file,
                spans: self.1.spans.clone(),
            })
            .ok()?;
            let outputs = single
                .worker
                .carry_out(order, contention, previews::LIMIT)
                .await;
            let outputs = outputs.inspect_err(|failure| {
                tracing::debug!(reason = failure.message, "fetching the whole source");
            });
            match order::decode(outputs.ok()?.first()?) {
                Ok(Made::Ranges(ranges)) => Some(ranges),
                _ => None,
            }
        }
        .boxed()
    }
}

/// The excerpts of stored sources that this node has made.
#[derive(Debug)]
pub(super) struct Excerpts {
    /// By the source's digest. `None`: the whole source is needed.
    made: Cache<(Digest, Excerpt), Option<ObjectRef>>,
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
    shared
        .excerpts
        .made
        .iter()
        .find_map(|((source, excerpt), file)| {
            file.filter(|file| source == object.sha256 && excerpt.covers(wanted) && cache.has(file))
        })
}

/// An excerpt of `object` in the source cache, read from the store if necessary. All start from one with the index.
pub(super) async fn cached(
    shared: &Shared,
    object: &ObjectRef,
    wanted: &Excerpt,
    progress: &AtomicU64,
) -> Option<Pinned> {
    if let Some(file) = find(shared, object, wanted) {
        return shared.fetcher.cache()?.get(&shared.store, &file).await.ok();
    }
    let base = Box::pin(make(shared, object, &Excerpt::BASE, None, progress)).await?;
    if wanted.spans.is_empty() {
        return Some(base);
    }
    Box::pin(make(shared, object, wanted, Some(&base.path()), progress)).await
}

/// Concurrent callers share the reads.
async fn make(
    shared: &Shared,
    object: &ObjectRef,
    wanted: &Excerpt,
    base: Option<&Path>,
    progress: &AtomicU64,
) -> Option<Pinned> {
    let Excerpts { made, indexes } = &shared.excerpts;
    let cache = shared.fetcher.cache()?;
    let key = (object.sha256, wanted.clone());
    made.remove_if(&key, |excerpt| {
        excerpt.as_ref().is_some_and(|excerpt| !cache.has(excerpt))
    });
    let guard = match made.get_value_or_guard_async(&key).await {
        Ok(excerpt) => return cache.get(&shared.store, &excerpt?).await.ok(),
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
    let wanted = WantedSpans(shared, wanted.clone());
    let read =
        shared
            .fetcher
            .extend_excerpt(object, &index, base, &wanted, scratch.path(), progress);
    let (excerpt, pinned) = read.await.unzip();
    // It fails only if the entry was removed meanwhile.
    let _ = guard.insert(excerpt);
    pinned
}
