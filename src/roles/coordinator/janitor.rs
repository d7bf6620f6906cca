//! Removes what retention no longer keeps: files of ended renders, old renders, idempotency
//! rows, and orphaned files. Runs on the leader; a lost round is made up for by the next. Fetched
//! sources, and room on a full disk, are the work of [`Relief`], a task of its own: cleaning up
//! may take long.
//!
//! Both delete files only by facts that stay true after a change of leader: a job that has ended
//! and is old, an id that is unknown behind a read barrier and old, a source that no job can have
//! used.

mod deletions;
mod ended;
#[cfg(test)]
mod late_purges;
mod overuse;
mod relief;
mod segments;
mod sources;
mod speech_sweep;
#[cfg(test)]
pub(super) mod tests;

use std::sync::Arc;
use std::time::Duration;

use actors::ports::{Clock, Coordinator};
use cluster::command::{Command, Retention};
use cluster::model::{JobId, LogTime};
use cluster::state::Job;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

pub(super) use relief::{Relief, run as run_relief};

use self::ended::{EndedRenders, Files};
use self::speech_sweep::SpeechSweep;
use super::orphans::{Barrier, Orphans};
use super::rounds::{Rounds, leads};
use crate::settings::Settings;
use crate::store::sweep::Sweep;
use crate::store::{ObjectStore, StoreError, keys};

/// Between two rounds.
const ROUND: Duration = Duration::from_secs(60);

/// Longest time between two sweeps for orphans: each lists every job's directory.
const ORPHANS_EVERY: Duration = Duration::from_secs(3600);

/// How long an idempotency key is remembered (docs/api.md).
const IDEMPOTENCY: Duration = Duration::from_secs(24 * 3600);

/// Cleans up.
pub(super) struct Janitor {
    coordinator: Arc<dyn Coordinator>,
    clock: Arc<dyn Clock>,
    store: Arc<dyn ObjectStore>,
    orphans: Orphans,
    /// When orphans were last looked for.
    swept: Option<Instant>,
    working_files: EndedRenders,
    finished_files: EndedRenders,
    speech: SpeechSweep,
    sweep: Sweep,
    jobs: Duration,
}

impl Janitor {
    pub(super) fn new(
        coordinator: Arc<dyn Coordinator>,
        clock: Arc<dyn Clock>,
        store: Arc<dyn ObjectStore>,
        barrier: Arc<dyn Barrier>,
        settings: &Settings,
    ) -> Self {
        let retention = &settings.retention;
        let orphans = Orphans {
            store: Arc::clone(&store),
            barrier,
            age: retention.orphans,
            deletions: Sweep::new("orphans"),
        };
        Self {
            coordinator,
            clock,
            store,
            orphans,
            swept: None,
            working_files: EndedRenders::new(Files::Working, retention.attempt_files),
            finished_files: EndedRenders::new(Files::Finished, retention.artifacts),
            speech: SpeechSweep::new(),
            sweep: Sweep::new("retention"),
            jobs: retention.jobs,
        }
    }

    async fn round(&mut self) -> Result<(), StoreError> {
        if !leads(&*self.coordinator) {
            self.working_files.stand_by();
            self.finished_files.stand_by();
            return Ok(());
        }
        let now = self.clock.log_time();
        let state = self.coordinator.state();
        // Each goes on for itself: what is in the way of one must not keep the disk full.
        let working = self.working_files.clean(&*self.store, &state, now).await;
        let finished = self.finished_files.clean(&*self.store, &state, now).await;
        // Before retention drops the records that show who has purged.
        self.speech.run(&*self.store, &*self.coordinator).await;
        self.retain().await;
        self.sweep_orphans().await;
        working.and(finished)
    }

    async fn sweep_orphans(&mut self) {
        let every = self.orphans.age.min(ORPHANS_EVERY);
        if self.swept.is_some_and(|at| at.elapsed() < every) {
            return;
        }
        match self.orphans.sweep().await {
            Ok(_) => self.swept = Some(Instant::now()),
            Err(error) => self.orphans.deletions.report("list", &"the store", error),
        }
    }

    /// Drops old renders and idempotency rows.
    async fn retain(&self) {
        let now = self.clock.log_time();
        let state = self.coordinator.state();
        let jobs_before = before(now, self.jobs);
        let expired: Vec<JobId> = state
            .jobs
            .values()
            .filter(|job| ended_before(job, jobs_before))
            .map(|job| job.id)
            .collect();
        // The rows go first: a row without its files could be asked for, files without a
        // row are only removed twice. What is too old is decided where it is applied.
        let retain = Command::Retain(Retention {
            idempotency: millis(IDEMPOTENCY),
            jobs: millis(self.jobs),
            ..Retention::NONE
        });
        let has_old_keys = state
            .idempotency
            .values()
            .any(|(_, _, at)| *at < before(now, IDEMPOTENCY));
        let has_old_batches = state
            .library
            .batches
            .values()
            .any(|batch| batch.finished_at.is_some_and(|at| at < jobs_before));
        if !has_old_keys && !has_old_batches && expired.is_empty() {
            return;
        }
        if let Err(error) = self.coordinator.propose(retain).await {
            tracing::debug!(%error, "failed to commit the retention sweep");
            return;
        }
        let state = self.coordinator.state();
        let prefixes: Vec<String> = expired
            .into_iter()
            .filter(|job| !state.jobs.contains_key(job))
            .map(keys::job_prefix)
            .collect();
        // Those that fail are retried as orphans.
        self.sweep.delete_prefixes(&*self.store, prefixes).await;
    }
}

/// Cleans until `stop` is cancelled.
pub(super) async fn run(mut janitor: Janitor, stop: CancellationToken) {
    let mut rounds = Rounds::new(ROUND, stop);
    while rounds.next().await {
        if let Err(error) = janitor.round().await {
            janitor.sweep.report("read", &keys::cleaned("*"), error);
        }
    }
}

fn before(now: LogTime, age: Duration) -> LogTime {
    now.minus_millis(millis(age))
}

/// An age as commands carry it.
pub(super) fn millis(age: Duration) -> u64 {
    u64::try_from(age.as_millis()).unwrap_or(u64::MAX)
}

fn ended_before(job: &Job, time: LogTime) -> bool {
    job.finished_at.is_some_and(|finished| finished < time)
}
