//! Sources as local files, through the node's source cache.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::time::Duration;

use actors::Inventory;
use actors::ports::{Assignment, SourceDownload, SourcePins};
use cluster::model::{ObjectRef, TaskKind};
use futures::{StreamExt as _, TryStreamExt as _};

use super::excerpts::{self, Excerpt, Reader};
use super::needs::Needs;
use super::transfer::{self, Fetched, SOURCES_AT_ONCE};
use super::{Shared, audio, goes_on, segment_cache, stage, stages};
use crate::failure;
use crate::store::fetch::MIN_EXCERPTED;
use crate::store::source_cache::{Pinned, SourceCache};
use crate::store::{StoreError, keys, moving_file};
use crate::telemetry::metrics;

/// Sources that the leader is told about.
const MAX_ANNOUNCED: usize = 512;

/// Interval at which the node deletes purged sources from its cache.
const PURGE_CHECK: Duration = Duration::from_secs(30);

/// Starts deleting purged sources from the cache, if that is due.
pub(super) fn follow_purges(shared: &Shared) {
    let Some(cache) = shared.fetcher.cache().cloned() else {
        return;
    };
    let Ok(turn) = Arc::clone(&shared.purge_check).try_lock_owned() else {
        return;
    };
    let store = Arc::clone(&shared.store);
    tokio::spawn(async move {
        if let Err(error) = cache.follow_purges(&*store).await {
            metrics::operations::loop_item_failed("node_cache");
            tracing::warn!(%error, "failed to check the source cache for purged files");
        }
        tokio::time::sleep(PURGE_CHECK).await;
        drop(turn);
    });
}

/// A verified file with the object's bytes, or an excerpt with its `spans`. It lasts as long as the pin and `scratch`.
pub(super) async fn local_file(
    shared: &Shared,
    (object, spans): (&ObjectRef, Option<&Excerpt>),
    reader: Reader,
    scratch: &Path,
    progress: &AtomicU64,
) -> Result<(PathBuf, Option<Pinned>), StoreError> {
    let cache = shared
        .fetcher
        .cache()
        .filter(|_| object.key.0.starts_with(keys::SOURCES));
    let file = async {
        let Some(cache) = cache else {
            return Ok((shared.store.local_file(object, scratch).await?, None));
        };
        if cache.has(object) {
            metrics::cache_hit("source", object.size);
        }
        let pinned = pin(shared, cache, (object, spans), reader, progress).await?;
        Ok((pinned.path(), Some(pinned)))
    };
    moving_file(object.size, goes_on(progress), file).await
}

/// The object in the cache. If it is not there, an excerpt is preferred to a download.
async fn pin(
    shared: &Shared,
    cache: &Arc<SourceCache>,
    (object, spans): (&ObjectRef, Option<&Excerpt>),
    reader: Reader,
    progress: &AtomicU64,
) -> Result<Pinned, StoreError> {
    if let Some(spans) = spans.filter(|_| !cache.has(object))
        && let Some(pinned) = excerpts::cached(shared, object, spans, reader, progress).await
    {
        return Ok(pinned);
    }
    cache.get(&shared.store, object).await
}

/// The download of what a run needs of its sources, unless that is cached. Staging reports whatever cannot be read here.
pub(super) async fn missing(
    shared: Arc<Shared>,
    run: Vec<Assignment>,
    progress: Arc<AtomicU64>,
) -> Option<SourceDownload> {
    let cache = Arc::clone(shared.fetcher.cache()?);
    let (mut sources, needs) = of_run(&shared, &run, &cache).await?;
    let assignment = run.into_iter().next()?;
    // Speech belongs to its render, and must not outlive a purge in this cache.
    sources.retain(|source| !needs.is_unused(source) && !source.key.0.starts_with(keys::JOBS));
    let has_excerpt = |source| {
        needs
            .excerpt(source)
            .is_some_and(|wanted| excerpts::find(&shared, source, wanted).is_some())
    };
    if sources
        .iter()
        .all(|source| cache.has(source) || has_excerpt(source))
    {
        return None;
    }
    let meter = assignment.extension.meter.clone();
    let download = async move {
        let (cache, shared, progress, assignment) = (&cache, &shared, &progress, &assignment);
        let needs = &needs;
        let downloads = futures::stream::iter(sources).map(|source| async move {
            let pinned = moving_file(
                source.size,
                goes_on(progress),
                pin(
                    shared,
                    cache,
                    (&source, needs.excerpt(&source)),
                    Reader::Render,
                    progress,
                ),
            )
            .await;
            let is_fetched = assignment.fetched.is_some()
                && assignment.assets.iter().all(|(_, asset)| *asset != source);
            pinned.map_err(|error| {
                if is_fetched {
                    transfer::lost(&error)
                } else {
                    failure::of_store(&error)
                }
            })
        });
        let pins: Vec<Pinned> = downloads
            .buffer_unordered(SOURCES_AT_ONCE)
            .try_collect()
            .await?;
        Ok(Box::new(pins) as SourcePins)
    };
    Some(super::metering::metered(meter, download))
}

async fn of_run(
    shared: &Shared,
    run: &[Assignment],
    cache: &SourceCache,
) -> Option<(Vec<ObjectRef>, Needs)> {
    let assignment = run.first()?;
    let task = assignment.granted.task;
    match task.kind {
        TaskKind::Prepare => {
            let fetched = match assignment.fetched {
                Some(epoch) => Some(transfer::fetched(shared, task.job, epoch).await.ok()?),
                None => None,
            };
            let remote = fetched
                .iter()
                .flat_map(|fetched| fetched.by_url.values().map(Fetched::object));
            let sources: Vec<_> = assignment
                .assets
                .iter()
                .map(|(_, object)| object)
                .chain(remote)
                .cloned()
                .collect();
            if sources
                .iter()
                .all(|source| source.size < MIN_EXCERPTED || cache.has(source))
            {
                return Some((sources, Needs::default()));
            }
            let composition = super::request::composition(&*shared.store, &assignment.request)
                .await
                .ok()?;
            Some((
                sources,
                Needs::of_prepare(assignment, &composition, |url| {
                    stage::stored(url, &assignment.assets, fetched.as_ref())
                }),
            ))
        }
        TaskKind::Audio | TaskKind::Segment(_) | TaskKind::Auxiliary(_) => {
            if stages::work(assignment).is_some_and(|(label, _)| label != audio::MIX) {
                return None;
            }
            let known = segment_cache::plan(shared, assignment.plan.as_ref()?).await?;
            let plan = known.hasher.plan();
            let mut sources = plan.sources.clone();
            match task.kind {
                TaskKind::Segment(_) => {
                    sources.extend(plan.fonts.iter().map(|font| font.object.clone()));
                }
                TaskKind::Audio if plan.parallel_audio => return None,
                _ => {}
            }
            Some((sources, Needs::of_run(shared, run).await))
        }
        _ => None,
    }
}

/// Trims the cache, and lists what the node has then.
pub(super) fn inventory(shared: &Shared) -> Inventory {
    let contents = shared.fetcher.cache().map_or_else(Vec::new, |cache| {
        cache.trim(0);
        cache.contents()
    });
    let cache_bytes = contents.iter().map(|(_, size)| size).sum();
    metrics::cache_size("source", cache_bytes);
    Inventory {
        cache_bytes,
        sources: contents
            .iter()
            .take(MAX_ANNOUNCED)
            .map(|(digest, _)| Inventory::source_id(*digest))
            .collect(),
        services: shared.voices.services(),
        ..shared.inventory.clone()
    }
}
