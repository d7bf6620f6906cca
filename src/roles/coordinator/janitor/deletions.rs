//! Carries out queued deletions. The edge deletes most files within the request; this covers a crash or a store failure
//! there, and the sources. Also deletes the sources of failed uploads and imports.

mod erasures;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use cluster::State;
use cluster::command::Command;
use cluster::model::{Arrival, AssetId, AssetKind, JobId, LogIndex, ObjectKey, ObjectRef};
use cluster::state::Deletion;
use tokio::time::Instant;

use super::sources::{Sources, needs};
use crate::edge::purge_render;
use crate::roles::coordinator::source_marks::Mark;
use crate::roles::ownership::Hold;
use crate::store::fetch::Undeleted;
use crate::store::sweep::Sweep;
use crate::store::{Listed, ObjectStore, StoreError, fail_fast, keys};
use crate::telemetry::metrics::operations::deletion_overdue;

/// The leader's progress with the queue.
pub(super) struct Deletions {
    sweep: Sweep,
    /// Deletions up to this index were queued in the previous round.
    seen: LogIndex,
    /// The finished renders of queued deletions, so that one row does not make every round repeat its batch.
    finished: BTreeSet<(LogIndex, JobId)>,
    failing_since: BTreeMap<LogIndex, Instant>,
}

impl Deletions {
    pub(super) fn new() -> Self {
        Self {
            sweep: Sweep::new("deletions"),
            seen: LogIndex(0),
            finished: BTreeSet::new(),
            failing_since: BTreeMap::new(),
        }
    }

    /// Leaves the queue, and its gauge, to another leader.
    pub(super) fn stand_by(&mut self) {
        self.finished.clear();
        self.set_failing(&BTreeSet::new());
    }

    fn set_failing(&mut self, failing: &BTreeSet<LogIndex>) {
        self.failing_since
            .retain(|index, _| failing.contains(index));
        for index in failing {
            self.failing_since
                .entry(*index)
                .or_insert_with(Instant::now);
        }
        let oldest = self.failing_since.values().min();
        deletion_overdue("purges", oldest.map_or(Duration::ZERO, Instant::elapsed));
    }
}

/// The parts of the queued deletions, each with the index of its deletion.
#[derive(Default)]
struct Parts {
    renders: Vec<(LogIndex, JobId)>,
    workspaces: BTreeMap<JobId, String>,
    objects: Vec<(LogIndex, ObjectKey)>,
    uploads: Vec<(LogIndex, String)>,
    /// Each with the render that downloaded it, unless it is an asset's.
    sources: Vec<(LogIndex, ObjectRef, Option<JobId>)>,
}

impl Parts {
    fn of(state: &State, finished: &BTreeSet<(LogIndex, JobId)>) -> Self {
        let mut parts = Self::default();
        for (&index, deletion) in &state.deletions.queued {
            let (jobs, workspace) = match deletion {
                Deletion::Render { job, workspace } => (std::slice::from_ref(job), workspace),
                Deletion::Batch {
                    batch,
                    jobs,
                    workspace,
                } => {
                    parts.objects.push((index, keys::batch_input(*batch)));
                    (jobs.as_slice(), workspace)
                }
                Deletion::Asset { asset, source } => {
                    parts.uploads.push((index, keys::upload_prefix(*asset)));
                    parts
                        .sources
                        .extend(source.clone().map(|source| (index, source, None)));
                    continue;
                }
            };
            for &job in jobs {
                if !finished.contains(&(index, job)) {
                    parts.renders.push((index, job));
                    parts.workspaces.insert(job, workspace.clone());
                }
            }
        }
        parts
    }
}

/// What a round leaves to the next: deletions, each with the render concerned, if any.
#[derive(Default)]
struct Remainder {
    failed: BTreeSet<(LogIndex, Option<JobId>)>,
    waiting: BTreeSet<(LogIndex, Option<JobId>)>,
}

impl Sources {
    /// Deletes the files of the deletions queued in `state`, and dequeues those that are complete.
    pub(super) async fn finish_deletions(&mut self, state: &State, mark: Mark) {
        let queued = &state.deletions.queued;
        self.deletions
            .finished
            .retain(|(index, _)| queued.contains_key(index));
        let mut parts = Parts::of(state, &self.deletions.finished);
        let mut remainder = Remainder::default();
        let downloads = self.purge_files(&parts, &mut remainder).await;
        self.purge_erased(state, &mut remainder).await;
        parts.sources.extend(downloads);
        self.purge_sources(&parts, state, mark, &mut remainder)
            .await;

        let Remainder {
            failed,
            mut waiting,
        } = remainder;
        let failing: BTreeSet<LogIndex> = failed.iter().map(|(index, _)| *index).collect();
        self.deletions.set_failing(&failing);
        waiting.extend(failed);
        // A render's files are deleted in two rounds, because a cancelled attempt may still be writing in the first.
        let previous_round = std::mem::replace(&mut self.deletions.seen, state.applied);
        for (index, job) in parts.renders {
            if index > previous_round {
                waiting.insert((index, Some(job)));
            } else if !waiting.contains(&(index, Some(job))) {
                self.deletions.finished.insert((index, job));
            }
        }
        let unfinished: BTreeSet<LogIndex> = waiting.iter().map(|(index, _)| *index).collect();
        let finished: Vec<_> = queued
            .keys()
            .filter(|index| !unfinished.contains(index))
            .copied()
            .collect();
        if !finished.is_empty()
            && let Err(error) = self
                .coordinator
                .propose(Command::FinishDeletions(finished))
                .await
        {
            tracing::debug!(%error, "failed to commit finished deletions");
        }
    }

    /// Deletes all parts but the sources. Returns the renders' downloads, which are further sources.
    async fn purge_files(
        &self,
        parts: &Parts,
        remainder: &mut Remainder,
    ) -> Vec<(LogIndex, ObjectRef, Option<JobId>)> {
        let sweep = &self.deletions.sweep;
        let store = fail_fast(&*self.store);
        let objects: Vec<_> = parts.objects.iter().map(|(_, key)| key.clone()).collect();
        let deleted = sweep.delete(store, objects).await;
        for (index, key) in &parts.objects {
            if !deleted.contains_key(key) {
                remainder.failed.insert((*index, None));
            }
        }
        let prefixes: Vec<_> = parts
            .uploads
            .iter()
            .map(|(_, prefix)| prefix.clone())
            .collect();
        let deleted = sweep.delete_prefixes(store, prefixes).await;
        for (index, prefix) in &parts.uploads {
            if !deleted.contains_key(prefix) {
                remainder.failed.insert((*index, None));
            }
        }
        let jobs: Vec<JobId> = parts.workspaces.keys().copied().collect();
        let work = |job: JobId| purge_render(store, &parts.workspaces[&job], job);
        let purged = sweep.each("purge", jobs.clone(), work).await;
        let list = |job: JobId| downloads_of(store, job);
        let listed = sweep.each("list downloads", jobs, list).await;
        let mut sources = Vec::new();
        for &(index, job) in &parts.renders {
            if let Some(downloads) = listed.get(&job) {
                sources.extend(
                    downloads
                        .iter()
                        .map(|source| (index, source.clone(), Some(job))),
                );
            }
            if !purged.contains_key(&job) || !listed.contains_key(&job) {
                remainder.failed.insert((index, Some(job)));
            }
        }
        sources
    }

    /// Deletes the sources that are not in use, tells the nodes, and then deletes the markers that name those sources.
    async fn purge_sources(
        &mut self,
        parts: &Parts,
        state: &State,
        mark: Mark,
        remainder: &mut Remainder,
    ) {
        // A failed upload has no source in its deletion, but nodes may have cached it.
        if parts.sources.is_empty() && parts.uploads.is_empty() {
            return;
        }
        let sources: Vec<_> = parts.sources.iter().map(|(_, source, _)| source).collect();
        let kept = self.delete_sources(&sources, state, mark).await;
        let sweep = &self.deletions.sweep;
        let nonce = rand::random::<u64>().to_string();
        if let Err(error) = self.store.put(keys::purges(), nonce.into()).await {
            sweep.report("write", &keys::purges(), error);
            let failed = &mut remainder.failed;
            failed.extend(parts.sources.iter().map(|(index, _, job)| (*index, *job)));
            failed.extend(parts.uploads.iter().map(|(index, _)| (*index, None)));
            return;
        }
        let mut markers: BTreeMap<JobId, Vec<ObjectKey>> = BTreeMap::new();
        for (index, source, job) in &parts.sources {
            if kept.failed.contains(&source.key) {
                remainder.failed.insert((*index, *job));
            } else if kept.in_use.contains(&source.key) {
                remainder.waiting.insert((*index, *job));
            } else if let Some(job) = *job {
                markers
                    .entry(job)
                    .or_default()
                    .push(keys::source_use(job, source.sha256));
            }
        }
        let store = fail_fast(&*self.store);
        let markers = &markers;
        let jobs: Vec<JobId> = markers.keys().copied().collect();
        let delete = |job: JobId| async move { store.delete_all(&markers[&job]).await };
        let deleted = sweep.each("delete source markers", jobs, delete).await;
        for (index, job) in &parts.renders {
            if markers.contains_key(job) && !deleted.contains_key(job) {
                remainder.failed.insert((*index, Some(*job)));
            }
        }
    }

    /// Deletes the files of uploads and imports that failed, expired or were purged, and those of superseded attempts.
    /// `stored` was listed before `state` was read, and a settled or deleted asset never changes again, so no such file
    /// can come back into use. Returns how many could not be deleted.
    pub(super) async fn delete_unowned(
        &self,
        stored: &[Listed],
        state: &State,
        hold: Option<Hold>,
    ) -> usize {
        let is_held = held_files(state, hold);
        let is_unowned = |source: &&Listed| {
            keys::owner_of(&source.key).is_some_and(|owner| {
                let ingested = state
                    .assets
                    .get(&owner)
                    .and_then(|asset| asset.ingested.as_ref());
                !state.open_assets.contains_key(&owner)
                    && ingested.is_none_or(|ingested| ingested.object.key != source.key)
                    && !is_held(source, owner)
            })
        };
        let unowned: Vec<_> = stored
            .iter()
            .filter(is_unowned)
            .map(|source| source.key.clone())
            .collect();
        let count = unowned.len();
        let deleted = self.deletions.sweep.delete(&*self.store, unowned).await;
        count - deleted.len()
    }

    /// Deletes the shared sources of assets that did not become ready, and the markers of all finished ingests. `markers` were
    /// listed before `state` was read, so an asset that it lacks has been deleted.
    pub(super) async fn finish_ingests(
        &mut self,
        markers: &[Listed],
        state: &State,
        mark: Mark,
        hold: Option<Hold>,
    ) {
        let is_held = held_files(state, hold);
        let finished: Vec<_> = markers
            .iter()
            .filter_map(|marker| {
                keys::ingest_of(&marker.key).filter(|(asset, _)| !is_held(marker, *asset))
            })
            .filter(|(asset, _)| !state.open_assets.contains_key(asset))
            .collect();
        if finished.is_empty() {
            return;
        }
        let sources: Vec<_> = finished.iter().map(|(_, source)| source).collect();
        let Undeleted { in_use, failed } = self.delete_sources(&sources, state, mark).await;
        let obsolete: Vec<_> = finished
            .iter()
            .filter(|(_, source)| !in_use.contains(&source.key) && !failed.contains(&source.key))
            .map(|(asset, source)| keys::ingest(*asset, source))
            .collect();
        self.deletions.sweep.delete(&*self.store, obsolete).await;
    }

    /// Deletes `sources`, unless an asset owns them.
    pub(super) async fn delete_sources(
        &mut self,
        sources: &[&ObjectRef],
        state: &State,
        mark: Mark,
    ) -> Undeleted {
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
        let sweep = &self.deletions.sweep;
        let kept = self.fetcher.delete(sweep, &unwanted, needs).await;
        kept.unwrap_or_else(|error| {
            sweep.report("list", &keys::SOURCES, error);
            Undeleted {
                in_use: BTreeSet::new(),
                failed: unwanted,
            }
        })
    }
}

/// Whether a file of an asset is held. Those of a purged asset never are.
fn held_files(state: &State, hold: Option<Hold>) -> impl Fn(&Listed, AssetId) -> bool + use<> {
    let mut purged = BTreeSet::new();
    for deletion in state.deletions.queued.values() {
        if let Deletion::Asset { asset, .. } = deletion {
            purged.insert(*asset);
        }
    }
    move |file, owner| {
        hold.is_some_and(|hold| hold.covers(file, owner.ulid)) && !purged.contains(&owner)
    }
}

/// The downloads that a render made. Their sizes are not recorded.
async fn downloads_of(store: &dyn ObjectStore, job: JobId) -> Result<Vec<ObjectRef>, StoreError> {
    let objects = store.list(&keys::job_prefix(job)).await?;
    let digests = objects
        .iter()
        .filter_map(|object| keys::source_used(job, &object.key));
    let source = |sha256| ObjectRef {
        key: keys::source(sha256),
        sha256,
        size: 0,
    };
    Ok(digests.map(source).collect())
}

#[cfg(test)]
mod batches;
#[cfg(test)]
mod races;
#[cfg(test)]
mod tests;
