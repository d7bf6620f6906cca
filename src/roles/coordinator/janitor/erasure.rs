//! Erases workspaces: cancels their work, deletes each record's files before the record, and then clears the caches.
//! Every step follows from applied state, so a new leader resumes where the previous one stopped.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use actors::ports::Coordinator;
use cluster::State;
use cluster::command::{Command, ErasureStep, Outcome, RecordId};
use cluster::model::{AssetId, LogTime, ObjectKey, ObjectRef, WorkspaceStatus};
use cluster::state::Deletion;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::sources::Sources;
use crate::roles::coordinator::orphans::{Barrier, Orphans};
use crate::roles::coordinator::policy::Policy;
use crate::roles::coordinator::rounds::{Rounds, leads};
use crate::settings::Settings;
use crate::store::fetch::Fetcher;
use crate::store::sweep::Sweep;
use crate::store::{Listed, ObjectStore, StoreError, blocks, keys};

const ROUND: Duration = Duration::from_secs(1);

/// The time that cancelled attempts and requests in flight get to stop writing.
const GRACE: Duration = Duration::from_secs(10);

/// The interval between attempts to clear the caches, each of which lists them.
const RETRY: Duration = Duration::from_secs(5);

/// The leader's part in erasures.
pub(in crate::roles) struct Eraser {
    sources: Sources,
    orphans: Orphans,
    sweep: Sweep,
    /// The erasing workspaces that have no unfinished work.
    progress: BTreeMap<String, Progress>,
}

struct Progress {
    not_before: Instant,
    /// The downloads that were stored when its last record was removed, each with its last use.
    downloads: Option<BTreeMap<ObjectKey, LogTime>>,
}

impl Eraser {
    pub(in crate::roles::coordinator) fn new(
        coordinator: Arc<dyn Coordinator>,
        store: Arc<dyn ObjectStore>,
        fetcher: Arc<Fetcher>,
        barrier: Arc<dyn Barrier>,
        policy: Arc<dyn Policy>,
        settings: &Settings,
    ) -> Self {
        Self {
            orphans: Orphans {
                store: Arc::clone(&store),
                barrier: Arc::clone(&barrier),
                policy: Arc::clone(&policy),
                deletions: Sweep::new("orphans"),
            },
            sources: Sources::new(coordinator, store, fetcher, barrier, policy, settings),
            sweep: Sweep::new("erasure"),
            progress: BTreeMap::new(),
        }
    }

    /// Erases until `stop` is cancelled.
    pub(in crate::roles) async fn run(mut self, stop: CancellationToken) {
        let mut rounds = Rounds::new(ROUND, stop);
        while rounds.next().await {
            self.round().await;
        }
    }

    async fn round(&mut self) {
        let mut previous = std::mem::take(&mut self.progress);
        if !leads(&*self.sources.coordinator) {
            return;
        }
        let state = self.sources.coordinator.state();
        for workspace in state.workspaces_in_status(WorkspaceStatus::Erasing) {
            if state.has_unfinished(&workspace) {
                self.commit(&workspace, ErasureStep::Cancel).await;
                continue;
            }
            let mut progress = previous.remove(&workspace).unwrap_or_else(|| Progress {
                not_before: Instant::now() + GRACE,
                downloads: None,
            });
            if self.advance(&state, &workspace, &mut progress).await {
                tracing::info!(workspace, "erased a workspace");
            } else {
                self.progress.insert(workspace, progress);
            }
        }
    }

    /// Takes the next step, and returns whether it was the last.
    async fn advance(&mut self, state: &State, workspace: &str, progress: &mut Progress) -> bool {
        if Instant::now() < progress.not_before {
            return false;
        }
        let mut records: Vec<RecordId> = state
            .records_of(workspace)
            .take(ErasureStep::MAX_RECORDS)
            .collect();
        if !records.is_empty() {
            let prefixes: Vec<String> = records.iter().copied().map(prefix_of).collect();
            let deleted = self
                .sweep
                .delete_prefixes(&*self.sources.store, prefixes)
                .await;
            records.retain(|record| deleted.contains_key(&prefix_of(*record)));
            self.delete_asset_files(&mut records).await;
            if records.is_empty() {
                // A file that cannot be deleted must not keep the cached segments and speech.
                let cache = vec![keys::cache_prefix(workspace)];
                self.sweep
                    .delete_prefixes(&*self.sources.store, cache)
                    .await;
            } else {
                self.commit(workspace, ErasureStep::Forget(records)).await;
            }
            return false;
        }
        match self.clear_caches(workspace, progress).await {
            Ok(true) => return self.commit(workspace, ErasureStep::Finish).await,
            Ok(false) => {}
            Err(error) => self.sweep.report("clear caches", &workspace, error),
        }
        progress.not_before = Instant::now() + RETRY;
        false
    }

    /// Deletes the ingested files of the assets among `records`, and removes those assets that still have one. Without
    /// its record such a file could be held as an inherited one.
    async fn delete_asset_files(&self, records: &mut Vec<RecordId>) {
        let asset_of = |record: &RecordId| match record {
            RecordId::Asset(id) => Some(*id),
            _ => None,
        };
        let mut assets: BTreeSet<AssetId> = records.iter().filter_map(asset_of).collect();
        if assets.is_empty() {
            return;
        }
        let store = &*self.sources.store;
        match store.list(keys::SOURCES).await {
            Ok(stored) => {
                let files = stored.into_iter().map(|source| source.key);
                let files: Vec<ObjectKey> = files
                    .filter(|key| keys::owner_of(key).is_some_and(|id| assets.contains(&id)))
                    .collect();
                let deleted = self.sweep.delete(store, files.clone()).await;
                let left = files.iter().filter(|key| !deleted.contains_key(key));
                assets = left.filter_map(keys::owner_of).collect();
            }
            Err(error) => self.sweep.report("list", &keys::SOURCES, error),
        }
        records.retain(|record| asset_of(record).is_none_or(|id| !assets.contains(&id)));
    }

    /// Deletes what is stored outside the records' prefixes, and returns whether all of it is gone.
    async fn clear_caches(
        &mut self,
        workspace: &str,
        progress: &mut Progress,
    ) -> Result<bool, StoreError> {
        let store = Arc::clone(&self.sources.store);
        let mark = self.sources.marks.take(&*store).await;
        let stored = store.list(keys::SOURCES).await?;
        let bodies = store.list(keys::EVENT_BODIES).await?;
        // After the listings, so that the state has the owner of every listed object.
        let Ok(state) = self.sources.barrier.read().await else {
            return Ok(false);
        };
        self.sources.read_lists(&state).await;
        let downloads = self.unclaimed_downloads(&stored, progress);
        let downloads: Vec<&ObjectRef> = downloads.iter().collect();
        let kept = self.sources.delete_sources(&downloads, &state, mark).await;
        let mut remaining = kept.in_use.len() + kept.failed.len();
        let hold = self.sources.policy.hold().await;
        remaining += self.sources.delete_unowned(&stored, &state, hold).await;

        let mut objects = unreferenced_bodies(bodies, &state);
        objects.push(keys::speech_swept(workspace));
        remaining += objects.len();
        remaining -= self.sweep.delete(&*store, objects).await.len();

        let mut prefixes = vec![keys::cache_prefix(workspace)];
        // A purged upload no longer names its workspace.
        for deletion in state.deletions.queued.values() {
            if let Deletion::Asset { asset, .. } = deletion {
                prefixes.push(keys::upload_prefix(*asset));
            }
        }
        remaining += prefixes.len();
        remaining -= self.sweep.delete_prefixes(&*store, prefixes).await.len();
        if remaining > 0 {
            return Ok(false);
        }
        // The files of expired records.
        self.orphans.sweep().await?;
        blocks::delete_orphans(&self.sweep, &*store).await?;
        let nonce = rand::random::<u64>().to_string();
        store.put(keys::purges(), nonce.into()).await?;
        Ok(true)
    }

    /// The downloads that may be the workspace's alone. Nothing records those of previews and expired jobs, so these are
    /// all that no unfinished render uses, and that nobody has used since the first call.
    fn unclaimed_downloads(&self, stored: &[Listed], progress: &mut Progress) -> Vec<ObjectRef> {
        let downloads = progress.downloads.get_or_insert_with(|| {
            stored
                .iter()
                .filter(|source| keys::owner_of(&source.key).is_none())
                .map(|source| (source.key.clone(), source.used_at))
                .collect()
        });
        for used in self.sources.lists.values().flat_map(|(_, listed)| listed) {
            downloads.remove(&used.key);
        }
        stored
            .iter()
            .filter(|source| downloads.get(&source.key) == Some(&source.used_at))
            .filter_map(|source| {
                Some(ObjectRef {
                    key: source.key.clone(),
                    sha256: keys::digest_of(&source.key)?,
                    size: source.size,
                })
            })
            .collect()
    }

    /// Returns whether the step was applied. Otherwise the next round repeats it.
    async fn commit(&self, workspace: &str, step: ErasureStep) -> bool {
        let command = Command::ContinueErasure {
            workspace: workspace.to_owned(),
            step,
        };
        match self.sources.coordinator.propose(command).await {
            Ok(Outcome::Accepted) => true,
            outcome => {
                tracing::debug!(workspace, ?outcome, "failed to commit a step of an erasure");
                false
            }
        }
    }
}

fn prefix_of(record: RecordId) -> String {
    match record {
        RecordId::Job(id) => keys::job_prefix(id),
        RecordId::Asset(id) => keys::upload_prefix(id),
        RecordId::Project(id) => keys::project_prefix(id),
        RecordId::Batch(id) => keys::batch_prefix(id),
    }
}

fn unreferenced_bodies(bodies: Vec<Listed>, state: &State) -> Vec<ObjectKey> {
    let deliveries = state.deliveries.values();
    let events: BTreeSet<_> = deliveries.map(|delivery| delivery.event.id).collect();
    bodies
        .into_iter()
        .map(|body| body.key)
        .filter(|key| keys::event_of(key).is_some_and(|event| !events.contains(&event)))
        .collect()
}

/// Deletes cache entries that were written after their workspace was erased, as by a slow preview or provider call.
pub(super) async fn delete_late_entries(
    sweep: &Sweep,
    store: &dyn ObjectStore,
    state: &State,
) -> Result<(), StoreError> {
    let mut erased = state.workspaces_in_status(WorkspaceStatus::Erased);
    if !erased.is_empty() {
        let cached = BTreeSet::from_iter(store.children(keys::SEGMENTS).await?);
        erased.retain(|workspace| cached.contains(workspace));
        let prefixes: Vec<String> = erased
            .iter()
            .map(String::as_str)
            .map(keys::cache_prefix)
            .collect();
        sweep.delete_prefixes(store, prefixes).await;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use cluster::model::{
        Admission, AssetKind, JobId, NewRender, TaskKind, TaskOutput, WorkspaceChange,
    };

    use super::super::segments::Segments;
    use super::super::sources::tests::source;
    use super::super::tests::{Counted, Log, apply, done, new_asset, policy, submission, world};
    use super::*;
    use crate::roles::ownership::Hold;
    use crate::store::LocalStore;
    use crate::store::fetch::{FetchLimits, Guard};

    #[tokio::test]
    async fn another_workspace_keeps_what_it_uses_and_late_entries_are_deleted() {
        let mut state = world();
        let running = JobId(1);
        let admission = Admission {
            submission: submission(running, "ab"),
            assets: Vec::new(),
            webhook_url: None,
            has_destination: false,
        };
        apply(
            &mut state,
            Command::AdmitRender(NewRender {
                admission,
                has_remote_sources: true,
            }),
        );
        let fetch = done(&mut state, running, TaskKind::Fetch, TaskOutput::Fetched);
        let [erased, inherited] = [1, 2].map(|ulid| AssetId {
            kind: AssetKind::Upload,
            ulid,
        });
        apply(&mut state, Command::CreateAsset(new_asset(erased, "a")));
        let [erased, inherited] =
            [erased, inherited].map(|id| keys::asset_source(id, source(3).sha256));
        let change = WorkspaceChange {
            suspended: Some(true),
            ..WorkspaceChange::default()
        };
        apply(
            &mut state,
            Command::UpdateWorkspace {
                workspace: "a".to_owned(),
                change,
            },
        );
        apply(
            &mut state,
            Command::EraseWorkspace {
                workspace: "a".to_owned(),
            },
        );

        let directory = tempfile::tempdir().unwrap();
        let store = Arc::new(LocalStore::open(directory.path().join("objects")).unwrap());
        let entry = |workspace| ObjectKey(keys::cache_prefix(workspace) + "entry.bin");
        let shared = source(1);
        let of_expired_job = source(2);
        for key in [
            &shared.key,
            &of_expired_job.key,
            &entry("ab"),
            &erased,
            &inherited,
        ] {
            store.put(key.clone(), "x".into()).await.unwrap();
        }
        let validators = directory.path().join("sources.json");
        let fetcher = Fetcher::new(
            store.clone(),
            Guard::new(true),
            FetchLimits::default(),
            &validators,
        );
        let log = Arc::new(Log::new(state));
        let barrier = Arc::new(Counted::new(log.clone()));
        let settings = Settings::default();
        let mut eraser = Eraser::new(
            log.clone(),
            store.clone(),
            Arc::new(fetcher.unwrap()),
            barrier,
            policy(Some(Hold::ALL)),
            &settings,
        );
        eraser
            .sources
            .lists
            .insert(running, (fetch, vec![shared.clone()]));
        // Longer than a tick of the file system's clock.
        tokio::time::sleep(Duration::from_millis(20)).await;
        // The upload is cancelled, the grace starts, its record is removed, and the caches are cleared.
        for _ in 0..4 {
            if let Some(progress) = eraser.progress.get_mut("a") {
                progress.not_before = Instant::now();
            }
            eraser.round().await;
        }
        assert_eq!(log.state().workspace_status("a"), WorkspaceStatus::Erased);

        store.put(entry("a"), "x".into()).await.unwrap();
        Segments::new(&settings)
            .trim(&*store, &log.state())
            .await
            .unwrap();
        for (key, is_kept) in [
            (shared.key, true),
            (of_expired_job.key, false),
            (entry("ab"), true),
            (entry("a"), false),
            (erased, false),
            (inherited, true),
        ] {
            assert_eq!(store.head(&key).await.unwrap().is_some(), is_kept, "{key}");
        }
    }
}
