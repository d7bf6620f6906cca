//! Fetched sources: which of them renders under way use, and the removal of others.
//!
//! What a fetch brought is listed in an object of its render, so that a source is kept for the
//! renders that use it and for nobody else, whoever has long renders under way. Only while an
//! attempt takes sources into use, and they are not listed yet, must those stay that were used
//! since it began.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use actors::ports::Coordinator;
use cluster::State;
use cluster::model::{AssetKind, Epoch, JobId, ObjectKey, ObjectRef, TaskKind};
use cluster::state::Job;

use super::deletions::Deletions;
use crate::roles::coordinator::orphans::Barrier;
use crate::roles::coordinator::policy::Policy;
use crate::roles::coordinator::source_marks::{Mark, SourceMarks};
use crate::roles::ownership::Hold;
use crate::settings::Settings;
use crate::store::fetch::{Fetcher, Needs};
use crate::store::sweep::Sweep;
use crate::store::{Listed, ObjectStore, Purpose, StoreError, blocks, fail_fast, keys};
use crate::worker::host::fetched_sources;

/// The fetched sources in the store.
pub(super) struct Sources {
    pub(super) coordinator: Arc<dyn Coordinator>,
    pub(super) store: Arc<dyn ObjectStore>,
    pub(super) fetcher: Arc<Fetcher>,
    pub(super) barrier: Arc<dyn Barrier>,
    pub(super) policy: Arc<dyn Policy>,
    /// Bytes of sources that are kept though no render uses them.
    pub(super) most: u64,
    pub(super) marks: SourceMarks,
    pub(super) lists: Lists,
    pub(super) eviction: Sweep,
    pub(super) deletions: Deletions,
}

/// What the fetch of each render under way brought, and which fetch that was.
pub(super) type Lists = BTreeMap<JobId, (Epoch, Vec<ObjectRef>)>;

impl Sources {
    pub(super) fn new(
        coordinator: Arc<dyn Coordinator>,
        store: Arc<dyn ObjectStore>,
        fetcher: Arc<Fetcher>,
        barrier: Arc<dyn Barrier>,
        policy: Arc<dyn Policy>,
        settings: &Settings,
    ) -> Self {
        Self {
            coordinator,
            store,
            fetcher,
            barrier,
            policy,
            most: settings.cache.max_bytes.as_u64(),
            marks: SourceMarks::default(),
            lists: Lists::new(),
            eviction: Sweep::new("eviction"),
            deletions: Deletions::new(),
        }
    }

    /// Removes sources that are not needed, as far as there are too many or the disk is short of
    /// room, and the files that clients have deleted. Returns the number of listed sources.
    pub(super) async fn trim(&mut self) -> Result<usize, StoreError> {
        let mark = self.marks.take(&*self.store).await;
        let ingests = self.store.list(keys::INGESTS).await;
        let stored = self.store.list(keys::SOURCES).await;
        // So that every job of another leader's time is seen.
        let state = match self.barrier.read().await {
            Ok(state) => state,
            Err(error) => {
                tracing::debug!(%error, "source cleanup deferred to the next sweep");
                return Ok(0);
            }
        };
        self.read_lists(&state).await;
        let hold = self.policy.hold().await;
        let inherited = self.inherited_downloads(stored.as_deref().unwrap_or_default(), hold);
        let (coordinator, marks, lists) = (&self.coordinator, &mut self.marks, &self.lists);
        let needs = || {
            let mut needs = needs(&coordinator.state(), lists, marks, mark);
            needs.named.extend(inherited);
            needs
        };
        let trimmed = self.fetcher.trim(&self.eviction, self.most, needs).await;
        if let Ok(stored) = &stored {
            self.delete_unowned(stored, &state, hold).await;
        }
        self.finish_deletions(&state, mark).await;
        if let Ok(markers) = &ingests {
            self.finish_ingests(markers, &state, mark, hold).await;
        }
        let indexes = blocks::delete_orphans(&self.eviction, &*self.store).await;
        let count = stored?.len();
        ingests.and(trimmed).and(indexes).map(|()| count)
    }

    /// The shared sources that are held, because an older release's upload cannot be told from a download. On a disk
    /// without room for sources none is, or the cluster could fetch nothing until the hold ends.
    fn inherited_downloads(&self, stored: &[Listed], hold: Option<Hold>) -> Vec<ObjectKey> {
        let hold = hold.filter(|_| self.store.admit(Purpose::Source, 0).is_ok());
        stored
            .iter()
            .filter(|source| hold.is_some_and(|hold| hold.predates(source)))
            .map(|source| source.key.clone())
            .collect()
    }

    /// The fetched sources that a render under way uses, as far as they are known.
    pub(super) fn of(&self, job: JobId) -> &[ObjectRef] {
        self.lists.get(&job).map_or(&[], |(_, listed)| listed)
    }

    pub(super) async fn read_lists(&mut self, state: &State) {
        let begun = state.queues.begun().filter_map(|id| state.jobs.get(&id));
        let fetches: BTreeMap<JobId, Epoch> = begun
            .filter_map(|job| Some((job.id, job.fetched_by()?.epoch)))
            .collect();
        self.lists
            .retain(|job, (epoch, _)| fetches.get(job) == Some(epoch));
        let unread: Vec<JobId> = fetches
            .keys()
            .filter(|job| !self.lists.contains_key(job))
            .copied()
            .collect();
        let store = fail_fast(&*self.store);
        let read = |job: JobId| {
            let epoch = fetches[&job];
            async move {
                fetched_sources(store, job, epoch)
                    .await
                    .map(|listed| (epoch, listed))
            }
        };
        let read = self.eviction.each("read sources", unread, read).await;
        self.lists.extend(read);
    }
}

/// What must stay: uploads and imports, what renders under way use, and what an attempt may have
/// taken into use that is not listed yet. A probe needs its file until it has its answer.
pub(super) fn needs(state: &State, lists: &Lists, marks: &mut SourceMarks, mark: Mark) -> Needs {
    let assets = state.assets.values();
    let mut named: BTreeSet<ObjectKey> = assets
        .filter(|asset| asset.id().kind != AssetKind::Probe)
        .filter_map(|asset| asset.ingested.as_ref())
        .map(|taken| taken.object.key.clone())
        .collect();
    let mut unlisted = Vec::new();
    for job in state.leasing() {
        let fetch = job.fetched_by().map(|attempt| attempt.epoch);
        match lists.get(&job.id) {
            Some((epoch, listed)) if fetch == Some(*epoch) => {
                named.extend(listed.iter().map(|object| object.key.clone()));
            }
            _ if fetch.is_some() || takes_sources(job) => unlisted.push(job.id),
            _ => {}
        }
    }
    let Mark { store, here } = marks.needed_from(mark, unlisted.into_iter());
    Needs {
        used_from: store,
        used_here_from: here,
        named,
    }
}

/// Whether an attempt of the job may be taking sources into use. What was planned at level 0 of
/// the log was prepared without a fetch, so its sources are in no list.
fn takes_sources(job: &Job) -> bool {
    let kinds = [TaskKind::Fetch, TaskKind::Prepare, TaskKind::Ingest];
    let mut tasks = kinds.iter().filter_map(|kind| job.tasks.get(kind));
    let is_old = job.plan.is_some() && job.findings.is_none();
    is_old || tasks.any(|task| !task.live.is_empty() || task.lingering.is_some())
}

#[cfg(test)]
pub(super) mod tests {
    use bytes::Bytes;
    use cluster::command::Command;
    use cluster::model::{
        Admission, Arrival, AssetId, Digest, Ingested, Level, NewRender, TaskOutput,
    };

    use super::super::tests::{Counted, Log, apply, done, new_asset, submission, world};
    use super::*;
    use crate::store::LocalStore;
    use crate::store::fetch::{FetchLimits, Guard};

    pub(in super::super) fn source(number: u8) -> ObjectRef {
        let sha256 = Digest([number; 32]);
        ObjectRef {
            key: keys::source(sha256),
            sha256,
            size: 1,
        }
    }

    /// Takes in an upload, or a probe of one, whose bytes become `object`.
    pub(in super::super) fn take_in(state: &mut State, kind: AssetKind, object: ObjectRef) {
        let asset = AssetId { kind, ulid: 1 };
        apply(state, Command::CreateAsset(new_asset(asset, "w")));
        let arrival = Arrival::Whole {
            key: object.key.clone(),
            size: 1,
        };
        apply(state, Command::AssetArrived { asset, arrival });
        let job = state.assets[&asset].job.unwrap();
        let ingested = Ingested {
            object,
            content_type: "video/mp4".to_owned(),
            filename: None,
            probe: "{}".to_owned(),
        };
        done(state, job, TaskKind::Ingest, TaskOutput::Ingested(ingested));
        assert!(state.assets[&asset].ingested.is_some());
    }

    #[tokio::test]
    async fn a_long_render_keeps_its_own_sources_and_no_others() {
        let directory = tempfile::tempdir().unwrap();
        let store = Arc::new(LocalStore::open(directory.path().join("objects")).unwrap());
        let [used, uploaded, probed, unused] = [1, 2, 3, 4].map(source);
        for object in [&used, &uploaded, &probed, &unused] {
            let bytes = Bytes::from_static(b"x");
            store.put(object.key.clone(), bytes).await.unwrap();
        }
        let mut state = world();
        let long = JobId(1);
        let admission = Admission {
            submission: submission(long, "w"),
            assets: Vec::new(),
            webhook_url: None,
            has_destination: false,
        };
        let new = NewRender {
            admission,
            has_remote_sources: true,
        };
        apply(&mut state, Command::AdmitRender(new));
        let fetch = done(&mut state, long, TaskKind::Fetch, TaskOutput::Fetched);
        let list = serde_json::json!({"by_url": {"http://a.example/": used}}).to_string();
        let key = keys::fetched(long, fetch);
        store.put(key, Bytes::from(list)).await.unwrap();
        take_in(&mut state, AssetKind::Upload, uploaded.clone());
        take_in(&mut state, AssetKind::Probe, probed.clone());
        assert_eq!(state.level, Level::NEWEST);

        let log = Arc::new(Log::new(state));
        let memory = directory.path().join("sources.json");
        let limits = FetchLimits::default();
        let fetcher = Fetcher::new(store.clone(), Guard::new(true), limits, &memory).unwrap();
        let mut sources = Sources {
            coordinator: log.clone(),
            store: store.clone(),
            fetcher: Arc::new(fetcher),
            barrier: Arc::new(Counted::new(log)),
            policy: super::super::tests::policy(None),
            most: 0,
            marks: SourceMarks::default(),
            lists: Lists::new(),
            eviction: Sweep::new("eviction"),
            deletions: Deletions::new(),
        };
        // What was used in the same millisecond as the first mark may be needed.
        tokio::time::sleep(std::time::Duration::from_millis(20)).await;
        sources.trim().await.unwrap();
        for (object, stays) in [
            (&used, true),
            (&uploaded, true),
            (&probed, false),
            (&unused, false),
        ] {
            let found = store.head(&object.key).await.unwrap();
            assert_eq!(found.is_some(), stays, "{}", object.key);
        }
        assert_eq!(sources.of(long), [used]);
    }
}
