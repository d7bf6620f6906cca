//! Carries out queued deletions. The edge deletes most files within the request; this covers a crash or a store failure
//! there, and the sources. Also deletes the sources of failed uploads and imports.

use std::collections::{BTreeMap, BTreeSet};

use cluster::State;
use cluster::command::Command;
use cluster::model::{Arrival, AssetKind, JobId, ObjectKey, ObjectRef};
use cluster::state::Deletion;
use futures::stream::{self, StreamExt as _, TryStreamExt as _};

use super::sources::{Sources, needs};
use crate::edge::purge_render;
use crate::roles::coordinator::source_marks::Mark;
use crate::store::{Listed, StoreError, keys};

const CONCURRENT_DELETIONS: usize = 8;

impl Sources {
    /// Deletes the files of the deletions queued in `state`, and dequeues those that are complete.
    pub(super) async fn finish_deletions(
        &mut self,
        state: &State,
        mark: Mark,
    ) -> Result<(), StoreError> {
        let queued = &state.deletions.queued;
        // A render's files are deleted in two rounds, because a cancelled attempt may still be writing in the first.
        let previous_round = std::mem::replace(&mut self.deletions_seen, state.applied);
        if queued.is_empty() {
            return Ok(());
        }
        let downloads = self.downloads_of_purged(state).await?;
        let of_renders = downloads.values().flatten();
        let sources: Vec<_> = deleted_sources(state).chain(of_renders).collect();
        let in_use = self.delete_sources(&sources, state, mark).await?;
        let (store, in_use, downloads) = (&*self.store, &in_use, &downloads);
        let results: Vec<Result<_, StoreError>> = stream::iter(queued.clone())
            .map(|(index, deletion)| async move {
                let (jobs, workspace) = match deletion {
                    Deletion::Render { job, workspace } => (vec![job], workspace),
                    Deletion::Batch {
                        batch,
                        jobs,
                        workspace,
                    } => {
                        store.delete(&keys::batch_input(batch)).await?;
                        (jobs, workspace)
                    }
                    Deletion::Asset { asset, source } => {
                        store.delete_prefix(&keys::upload_prefix(asset)).await?;
                        return Ok(source
                            .is_none_or(|source| !in_use.contains(&source.key))
                            .then_some(index));
                    }
                };
                let mut is_complete = index <= previous_round;
                for job in jobs {
                    purge_render(store, state.level, &workspace, job).await?;
                    for source in downloads.get(&job).into_iter().flatten() {
                        if in_use.contains(&source.key) {
                            is_complete = false;
                        } else {
                            store.delete(&keys::source_use(job, source.sha256)).await?;
                        }
                    }
                }
                Ok(is_complete.then_some(index))
            })
            .buffer_unordered(CONCURRENT_DELETIONS)
            .collect()
            .await;
        // A failed upload has no source in its deletion, but nodes may have cached it.
        let is_asset = |deletion: &Deletion| matches!(deletion, Deletion::Asset { .. });
        if !sources.is_empty() || queued.values().any(is_asset) {
            let nonce = rand::random::<u64>().to_string();
            self.store.put(keys::purges(), nonce.into()).await?;
        }
        let finished: Vec<_> = results.iter().flatten().flatten().copied().collect();
        if !finished.is_empty()
            && let Err(error) = self
                .coordinator
                .propose(Command::FinishDeletions(finished))
                .await
        {
            tracing::debug!(%error, "failed to commit finished deletions");
        }
        results.into_iter().try_for_each(|result| result.map(drop))
    }

    /// The downloads that each render in the queue made. Their sizes are not recorded.
    async fn downloads_of_purged(
        &self,
        state: &State,
    ) -> Result<BTreeMap<JobId, Vec<ObjectRef>>, StoreError> {
        let queued = state.deletions.queued.values();
        let jobs: Vec<_> = queued
            .flat_map(|deletion| match deletion {
                Deletion::Render { job, .. } => std::slice::from_ref(job),
                Deletion::Batch { jobs, .. } => jobs,
                Deletion::Asset { .. } => &[],
            })
            .copied()
            .collect();
        stream::iter(jobs)
            .map(|job| async move {
                let objects = self.store.list(&keys::job_prefix(job)).await?;
                let digests = objects
                    .iter()
                    .filter_map(|object| keys::source_used(job, &object.key));
                let source = |sha256| ObjectRef {
                    key: keys::source(sha256),
                    sha256,
                    size: 0,
                };
                Ok((job, digests.map(source).collect()))
            })
            .buffer_unordered(CONCURRENT_DELETIONS)
            .try_collect()
            .await
    }

    /// Deletes the files of uploads and imports that failed, expired or were purged, and those of superseded attempts.
    /// `stored` was listed before `state` was read, and a settled or deleted asset never changes again, so no such file
    /// can come back into use.
    pub(super) async fn delete_unowned(
        &self,
        stored: &[Listed],
        state: &State,
    ) -> Result<(), StoreError> {
        let is_unowned = |key: &&ObjectKey| {
            keys::owner_of(key).is_some_and(|owner| {
                let ingested = state
                    .assets
                    .get(&owner)
                    .and_then(|asset| asset.ingested.as_ref());
                !state.open_assets.contains_key(&owner)
                    && ingested.is_none_or(|ingested| ingested.object.key != **key)
            })
        };
        let unowned: Vec<_> = stored
            .iter()
            .map(|source| &source.key)
            .filter(is_unowned)
            .cloned()
            .collect();
        stream::iter(unowned)
            .map(Ok)
            .try_for_each_concurrent(CONCURRENT_DELETIONS, |key| async move {
                self.store.delete(&key).await
            })
            .await
    }

    /// Deletes the shared sources of assets that did not become ready, and the markers of all finished ingests. `markers` were
    /// listed before `state` was read, so an asset that it lacks has been deleted.
    pub(super) async fn finish_ingests(
        &mut self,
        markers: &[ObjectKey],
        state: &State,
        mark: Mark,
    ) -> Result<(), StoreError> {
        let finished: Vec<_> = markers
            .iter()
            .filter_map(keys::ingest_of)
            .filter(|(asset, _)| !state.open_assets.contains_key(asset))
            .collect();
        if finished.is_empty() {
            return Ok(());
        }
        let sources: Vec<_> = finished.iter().map(|(_, source)| source).collect();
        let in_use = self.delete_sources(&sources, state, mark).await?;
        let store = &*self.store;
        stream::iter(finished)
            .map(Ok)
            .try_for_each_concurrent(CONCURRENT_DELETIONS, |(asset, source)| {
                let is_in_use = in_use.contains(&source.key);
                async move {
                    if is_in_use {
                        return Ok(());
                    }
                    store.delete(&keys::ingest(asset, &source)).await
                }
            })
            .await
    }

    /// Deletes `sources`, unless an asset owns them. Returns those that are still in use.
    async fn delete_sources(
        &mut self,
        sources: &[&ObjectRef],
        state: &State,
        mark: Mark,
    ) -> Result<BTreeSet<ObjectKey>, StoreError> {
        let mut unwanted: BTreeSet<_> = sources.iter().map(|source| source.key.clone()).collect();
        let owners = state
            .assets
            .values()
            .filter(|asset| asset.id().kind != AssetKind::Probe);
        for ingested in owners.filter_map(|asset| asset.ingested.as_ref()) {
            unwanted.remove(&ingested.object.key);
        }
        let needs = || {
            let state = self.coordinator.state();
            let mut needs = needs(&state, &self.lists, &mut self.marks, mark);
            // An ingest of the same size may be a probe of the file, or the file uploaded again.
            let open = state.open_assets.keys();
            let sizes: BTreeSet<u64> = open
                .filter_map(|id| state.assets.get(id)?.arrival.as_ref())
                .map(|(Arrival::Whole { size, .. } | Arrival::Parts { size })| *size)
                .collect();
            let similar = sources.iter().filter(|source| sizes.contains(&source.size));
            needs.named.extend(similar.map(|source| source.key.clone()));
            needs
        };
        self.fetcher.delete(&unwanted, needs).await
    }
}

fn deleted_sources(state: &State) -> impl Iterator<Item = &ObjectRef> {
    let queued = state.deletions.queued.values();
    queued.filter_map(|deletion| match deletion {
        Deletion::Asset { source, .. } => source.as_ref(),
        Deletion::Render { .. } | Deletion::Batch { .. } => None,
    })
}

#[cfg(test)]
mod races;
#[cfg(test)]
mod tests;
