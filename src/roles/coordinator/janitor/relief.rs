//! Room for others on a disk that one workspace fills, and the removal of fetched sources.
//! Renders stop at a mark; those that have begun then hold what they have made, and none of them
//! could ever end. A join that does not fit above the mark writes nothing and waits too. So, while
//! the disk is below the mark or a join waits for room, each round takes the next of these steps that
//! frees anything:
//!
//! 1. the working files of ended renders, however recently they ended, and the bodies of renders'
//!    events, which are made again when they are sent;
//! 2. cached segments, and fetched sources that no render under way uses;
//! 3. of the workspace whose renders under way hold most, if it keeps more than its share, the
//!    render that holds most: it fails.
//!
//! Renders of other workspaces wait meanwhile and are charged nothing. Where one workspace is
//! alone, or nothing it has under way holds anything, only the operator can free space.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use actors::ports::{Clock, Coordinator};
use cluster::State;
use cluster::command::Command;
use cluster::model::{AttemptOutcome, JobError, JobId, LogTime, TaskKind};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::before;
use super::ended::Files;
use super::overuse::to_be_failed;
use super::pace::Listing;
use super::segments::Segments;
use super::sources::Sources;
use crate::roles::coordinator::event_bodies;
use crate::roles::coordinator::orphans::Barrier;
use crate::roles::coordinator::policy::Policy;
use crate::roles::coordinator::rounds::{Rounds, leads};
use crate::settings::Settings;
use crate::store::fetch::Fetcher;
use crate::store::sweep::Sweep;
use crate::store::{ObjectStore, Purpose, StoreError, keys};

/// Between two rounds.
const ROUND: Duration = Duration::from_secs(2);

/// Between two looks at the fetched sources, and the same while the disk has no room for more of
/// them, or a join waits for room. Each look lists them all.
const TRIM_EVERY: Duration = Duration::from_secs(60);
const TRIM_SOON: Duration = Duration::from_secs(10);

/// A join that waits for room has been tried again within this.
const JOIN_TRIED: Duration = Duration::from_secs(10);

/// Makes room.
pub(in crate::roles) struct Relief {
    coordinator: Arc<dyn Coordinator>,
    clock: Arc<dyn Clock>,
    store: Arc<dyn ObjectStore>,
    sources: Sources,
    segments: Segments,
    sweep: Sweep,
    /// When sources were last looked at. `None`: not since a render was failed for room, or since
    /// the disk became full.
    trimmed: Option<Listing>,
    is_full: bool,
    attempt_files: Duration,
    artifacts: Duration,
    /// Ended renders whose working files were removed since the disk became full.
    relieved: BTreeSet<JobId>,
    /// Since when joins have waited for room, or since a render was last failed for them.
    joins_wait_since: Option<Instant>,
}

impl Relief {
    pub(in crate::roles::coordinator) fn new(
        coordinator: Arc<dyn Coordinator>,
        clock: Arc<dyn Clock>,
        store: Arc<dyn ObjectStore>,
        fetcher: Arc<Fetcher>,
        barrier: Arc<dyn Barrier>,
        policy: Arc<dyn Policy>,
        settings: &Settings,
    ) -> Self {
        let sources = Sources::new(
            Arc::clone(&coordinator),
            Arc::clone(&store),
            fetcher,
            barrier,
            policy,
            settings,
        );
        Self {
            coordinator,
            clock,
            store,
            sources,
            segments: Segments::new(settings),
            sweep: Sweep::new("relief"),
            trimmed: None,
            is_full: false,
            attempt_files: settings.retention.attempt_files,
            artifacts: settings.retention.artifacts,
            relieved: BTreeSet::new(),
            joins_wait_since: None,
        }
    }

    async fn round(&mut self) -> Result<(), StoreError> {
        if !leads(&*self.coordinator) {
            self.sources.deletions.stand_by();
            return Ok(());
        }
        let state = self.coordinator.state();
        let since = self.joins_wait_since.take();
        if has_waiting_join(&state) {
            self.joins_wait_since = since.or_else(|| Some(Instant::now()));
        }
        if self.has_room(Purpose::Render) && self.joins_wait_since.is_none() {
            self.relieved.clear();
            self.is_full = false;
            let every = if self.has_room(Purpose::Source) {
                TRIM_EVERY
            } else {
                TRIM_SOON
            };
            return self.trim(every).await;
        }
        if !std::mem::replace(&mut self.is_full, true) {
            self.trimmed = None;
        }
        let has_removed = self.remove_working_files(&state).await;
        match event_bodies::remove_renewable(&self.sweep, &state, &*self.store).await {
            Ok(0) => {}
            Ok(_) => return Ok(()),
            Err(error) => self.sweep.report("list", &keys::EVENT_BODIES, error),
        }
        if has_removed {
            return Ok(());
        }
        let trimmed = self.trim(TRIM_SOON).await;
        let has_join_waited = self
            .joins_wait_since
            .is_some_and(|since| since.elapsed() >= JOIN_TRIED);
        if self.has_room(Purpose::Render) && !has_join_waited {
            return trimmed;
        }
        self.fail_one().await;
        // What that freed may do for the others.
        self.joins_wait_since = None;
        self.trimmed = None;
        trimmed
    }

    fn has_room(&self, purpose: Purpose) -> bool {
        self.store.admit(purpose, 0).is_ok()
    }

    /// Removes sources that are not needed, unless that was done less than `every` ago.
    async fn trim(&mut self, every: Duration) -> Result<(), StoreError> {
        let state = self.coordinator.state();
        let is_due = |last: Listing| {
            // Another program can fill the disk while the cluster is idle.
            last.is_stale(every, &state)
                || !self.has_room(Purpose::Source) && last.ended.elapsed() >= every
        };
        if !self.trimmed.is_none_or(is_due) {
            return Ok(());
        }
        let segments = self.segments.trim(&*self.store, &state).await;
        let sources = self.sources.trim().await;
        let listed = sources.and_then(|sources| Ok(sources + segments?));
        let objects = listed.as_ref().copied().unwrap_or(0);
        self.trimmed = Some(Listing::after(self.trimmed, state.applied, objects));
        listed.map(drop)
    }

    async fn fail_one(&self) {
        let state = self.coordinator.state();
        let artifacts_before = before(self.clock.log_time(), self.artifacts);
        let sources = |job| self.sources.of(job);
        let Some(job) = to_be_failed(&state, artifacts_before, sources) else {
            return;
        };
        tracing::warn!(%job, "the disk is full: failing a render of the workspace whose renders use the most space");
        let error = JobError {
            code: "storage_unavailable".to_owned(),
            message: "storage is full, and this workspace's renders use the most space".to_owned(),
            path: None,
        };
        let proposal = self.coordinator.propose(Command::FailJob { job, error });
        if let Err(error) = proposal.await {
            tracing::debug!(%error, "failed to abort a render to free disk space");
        }
    }

    /// Removes the working files of ended renders; those of old ones are removed in any case.
    /// Whether any render was cleaned: a worker that has not stopped yet may leave more, which
    /// the ordinary rounds remove.
    async fn remove_working_files(&mut self, state: &State) -> bool {
        let age = self.attempt_files.saturating_add(2 * super::ROUND);
        let since = before(self.clock.log_time(), age);
        let ended: Vec<JobId> = state
            .finished_within(since..LogTime(u64::MAX))
            .into_iter()
            .map(|(_, job)| job)
            .filter(|job| !state.jobs[job].is_transfer() && !self.relieved.contains(job))
            .collect();
        if ended.is_empty() {
            return false;
        }
        let hold = self.sources.policy.hold().await;
        let cleaned = Files::Working
            .remove(&self.sweep, &*self.store, state, ended, hold)
            .await;
        self.relieved.extend(cleaned.keys());
        !cleaned.is_empty()
    }
}

/// Makes room until `stop` is cancelled.
pub(in crate::roles) async fn run(mut relief: Relief, stop: CancellationToken) {
    let mut rounds = Rounds::new(ROUND, stop);
    while rounds.next().await {
        if let Err(error) = relief.round().await {
            relief.sources.eviction.report("list", &"the caches", error);
        }
    }
}

/// Whether a join that there was no room for is to be tried again. It writes nothing before there is
/// room for all of it, so that the disk itself does not show the want.
fn has_waiting_join(state: &State) -> bool {
    let begun = state.queues.begun().filter_map(|id| state.jobs.get(&id));
    let joins = begun.filter_map(|job| job.tasks.get(&TaskKind::Join));
    let mut last = joins.filter_map(|join| join.history.last());
    last.any(|(_, _, outcome)| match outcome {
        AttemptOutcome::Failed(failure) => failure.is_for_want_of_space(),
        AttemptOutcome::Done | AttemptOutcome::Lost | AttemptOutcome::Released => false,
    })
}

#[cfg(test)]
mod tests {
    use actors::ports::Leadership;
    use cluster::model::Failure;

    use super::super::overuse::tests::{render, segment};
    use super::super::tests::{Counted, Log, Still, apply, tried, world};
    use super::*;
    use crate::store::LocalStore;
    use crate::store::fetch::{FetchLimits, Guard};

    /// A join of the job fails: for want of space at the path `storage`.
    fn fail_join(state: &mut State, job: JobId, path: &str) {
        let failure = Failure {
            code: "storage_unavailable".to_owned(),
            message: String::new(),
            path: Some(path.to_owned()),
            permanent: false,
        };
        tried(state, job, TaskKind::Join, Err(failure));
    }

    #[test]
    fn a_join_that_waits_for_room_is_seen_until_it_ends() {
        let mut state = world();
        let job = JobId(1);
        render(&mut state, job.0, "w", 400);
        segment(&mut state, job, 1, 400);
        assert!(!has_waiting_join(&state));
        for (path, is_waiting) in [("elsewhere", false), ("storage", true)] {
            fail_join(&mut state, job, path);
            assert_eq!(has_waiting_join(&state), is_waiting, "{path}");
        }
        let workspace = "w".to_owned();
        apply(&mut state, Command::CancelJob { job, workspace });
        assert!(!has_waiting_join(&state));
    }

    #[tokio::test(start_paused = true)]
    async fn a_render_fails_for_a_join_once_that_was_tried_again() {
        let directory = tempfile::tempdir().unwrap();
        let store = Arc::new(LocalStore::open(directory.path().join("objects")).unwrap());
        let mut state = world();
        let (waits, fills) = (JobId(1), JobId(2));
        for (job, workspace, bytes) in [(waits, "waits", 10), (fills, "fills", 900)] {
            render(&mut state, job.0, workspace, bytes);
        }
        segment(&mut state, waits, 1, 10);
        fail_join(&mut state, waits, "storage");
        let log = Arc::new(Log::new(state));
        let barrier = Arc::new(Counted::new(log.clone()));
        let memory = directory.path().join("sources.json");
        let limits = FetchLimits::default();
        let fetcher = Fetcher::new(store.clone(), Guard::new(true), limits, &memory).unwrap();
        let mut relief = Relief::new(
            log.clone(),
            Arc::new(Still(LogTime(1))),
            store,
            Arc::new(fetcher),
            barrier.clone(),
            super::super::tests::policy(None),
            &Settings::default(),
        );
        let has_ended = |job| log.state().jobs[&job].finished_at.is_some();
        log.leadership.send_replace(Leadership::Other);
        relief.round().await.unwrap();
        assert_eq!(barrier.reads(), 0, "another process leads");
        log.leadership.send_replace(Leadership::Leader { term: 3 });
        for _ in 0..5 {
            relief.round().await.unwrap();
            assert!(!has_ended(fills) && !has_ended(waits));
            assert_eq!(barrier.reads(), 1, "sources are listed once in ten seconds");
            tokio::time::advance(ROUND).await;
        }
        relief.round().await.unwrap();
        assert!(has_ended(fills) && !has_ended(waits));
        assert_eq!(barrier.reads(), 2);
        // Its working files go first, then the sources that it used.
        for _ in 0..2 {
            relief.round().await.unwrap();
        }
        assert_eq!(barrier.reads(), 3);
    }

    #[tokio::test(start_paused = true)]
    async fn an_idle_cluster_lists_a_larger_cache_less_often() {
        for (entries, listings) in [(0, 14), (3000, 5)] {
            let directory = tempfile::tempdir().unwrap();
            let store = Arc::new(LocalStore::open(directory.path()).unwrap());
            let cache = directory.path().join("segments/w");
            std::fs::create_dir_all(&cache).unwrap();
            for entry in 0..entries {
                std::fs::write(cache.join(format!("{entry}.json")), "").unwrap();
            }
            let log = Arc::new(Log::new(world()));
            let barrier = Arc::new(Counted::new(log.clone()));
            let validators = directory.path().join("sources.json");
            let fetcher = Fetcher::new(
                store.clone(),
                Guard::new(true),
                FetchLimits::default(),
                &validators,
            );
            let mut relief = Relief::new(
                log.clone(),
                Arc::new(Still(LogTime(1))),
                store,
                Arc::new(fetcher.unwrap()),
                barrier.clone(),
                super::super::tests::policy(None),
                &Settings::default(),
            );
            let mut run = async |minutes| {
                for _ in 0..minutes {
                    relief.round().await.unwrap();
                    tokio::time::advance(TRIM_EVERY).await;
                }
            };
            run(14).await;
            assert_eq!(barrier.reads(), listings);
            log.propose(Command::ExpireUploads).await.unwrap();
            run(2).await;
            assert_eq!(barrier.reads(), listings + 2);
        }
    }
}
