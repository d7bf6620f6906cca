//! The node's side of range reads: which spans of which sources are wanted, and the excerpts in its source cache.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;
use std::sync::atomic::AtomicU64;

use cluster::model::{Digest, ObjectRef};
use futures::FutureExt as _;
use futures::future::BoxFuture;
use quick_cache::sync::Cache;

use super::stage::Unfinished;
use super::{Shared, previews};
use crate::composition::Composition;
use crate::order::{self, Made, Order};
use crate::plan::{self, Plan, Spans};
use crate::store::digest;
use crate::store::fetch::{MIN_EXCERPTED, Wanted};
use crate::store::source_cache::Pinned;

/// Excerpts that are remembered.
const CAPACITY: usize = 1000;

/// Spans of one source. The preview worker finds their byte ranges.
pub(super) struct WantedSpans<'a>(pub(super) &'a Shared, pub(super) &'a Spans);

impl Wanted for WantedSpans<'_> {
    fn digest(&self) -> Digest {
        digest(format!("{:?}", self.1).as_bytes())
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
                spans: self.1.clone(),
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

/// The spans that a composition uses of large stored sources, by their digests.
#[derive(Debug, Default)]
pub(super) struct UsedSpans(BTreeMap<Digest, Spans>);

impl UsedSpans {
    /// Those of a render. `object` gives the stored file of a URL.
    pub(super) fn of<'a>(
        composition: &Composition,
        object: impl Fn(&str) -> Option<&'a ObjectRef>,
    ) -> Self {
        Self::by(composition, object, |is_source| {
            plan::render_excerpt(composition, is_source)
        })
    }

    /// Those of a preview at any time.
    pub(super) fn of_preview<'a>(
        composition: &Composition,
        object: impl Fn(&str) -> Option<&'a ObjectRef>,
    ) -> Self {
        Self::by(composition, object, |is_source| {
            plan::excerpt(composition, is_source)
        })
    }

    fn by<'a>(
        composition: &Composition,
        object: impl Fn(&str) -> Option<&'a ObjectRef>,
        excerpt: impl Fn(&dyn Fn(&str) -> bool) -> Option<Spans>,
    ) -> Self {
        let uses = composition.source_urls();
        let large = uses
            .iter()
            .filter_map(|used| object(&used.url))
            .filter(|object| object.size >= MIN_EXCERPTED);
        let spans =
            |digest| excerpt(&|url: &str| object(url).is_some_and(|other| other.sha256 == digest));
        Self(
            large
                .filter_map(|object| Some((object.sha256, spans(object.sha256)?)))
                .collect(),
        )
    }

    pub(super) fn of_plan(plan: &Plan) -> Self {
        let composition = &plan.timeline.composition;
        let urls = composition.source_urls().into_iter().map(|used| used.url);
        let objects: BTreeMap<_, _> = urls.zip(&plan.sources).collect();
        Self::of(composition, |url| objects.get(url).copied())
    }

    pub(super) fn get(&self, object: &ObjectRef) -> Option<&Spans> {
        self.0.get(&object.sha256)
    }
}

/// The excerpts of stored sources that this node has made, by source and spans. `None`: the whole source is needed.
#[derive(Debug)]
pub(super) struct Excerpts(Cache<(Digest, Spans), Option<ObjectRef>>);

impl Default for Excerpts {
    fn default() -> Self {
        Self(Cache::new(CAPACITY))
    }
}

/// Whether the source cache has an excerpt of `object` for `spans`.
pub(super) fn is_cached(shared: &Shared, object: &ObjectRef, spans: &Spans) -> bool {
    let excerpt = shared
        .excerpts
        .0
        .get(&(object.sha256, spans.clone()))
        .flatten();
    excerpt
        .zip(shared.fetcher.cache())
        .is_some_and(|(excerpt, cache)| cache.has(&excerpt))
}

/// An excerpt of `object` in the source cache, read from the store if necessary. Concurrent callers share the reads.
pub(super) async fn cached(
    shared: &Shared,
    object: &ObjectRef,
    spans: &Spans,
    progress: &AtomicU64,
) -> Option<Pinned> {
    let (cache, key) = (shared.fetcher.cache()?, (object.sha256, spans.clone()));
    shared.excerpts.0.remove_if(&key, |excerpt| {
        excerpt.as_ref().is_some_and(|excerpt| !cache.has(excerpt))
    });
    match shared.excerpts.0.get_value_or_guard_async(&key).await {
        Ok(excerpt) => cache.get(&shared.store, &excerpt?).await.ok(),
        Err(guard) => {
            let scratch = shared.scratch.own("excerpt").ok()?;
            let made = shared
                .fetcher
                .cache_excerpt(
                    object,
                    &WantedSpans(shared, spans),
                    scratch.path(),
                    progress,
                )
                .await;
            let (excerpt, pinned) = made.unzip();
            // It fails only if the entry was removed meanwhile.
            let _ = guard.insert(excerpt);
            pinned
        }
    }
}
