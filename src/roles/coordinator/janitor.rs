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
mod erasure;
#[cfg(test)]
mod inherited;
#[cfg(test)]
mod late_purges;
mod overuse;
mod pace;
mod relief;
mod segments;
mod sources;
mod speech_sweep;
#[cfg(test)]
pub(super) mod tests;

use std::sync::Arc;
use std::time::Duration;

use actors::ports::{Clock, Coordinator, ProposeError};
use cluster::command::{Command, Retention};
use cluster::model::{JobId, LogTime};
use tokio_util::sync::CancellationToken;

pub(super) use erasure::Eraser;
pub(super) use relief::{Relief, run as run_relief};

use self::ended::{EndedRenders, Files};
use self::pace::Listing;
use self::speech_sweep::SpeechSweep;
use super::orphans::{Barrier, Orphans};
use super::policy::Policy;
use super::rounds::{Rounds, leads};
use crate::store::sweep::Sweep;
use crate::store::{ObjectStore, StoreError, keys};

/// Between two rounds.
const ROUND: Duration = Duration::from_secs(60);

/// Longest time between two sweeps for orphans, unless the cluster is idle: each lists every job's directory.
const ORPHANS_EVERY: Duration = Duration::from_secs(3600);

/// How long an idempotency key is remembered (docs/api.md).
const IDEMPOTENCY: Duration = Duration::from_secs(24 * 3600);

/// The longest time without a log entry. A start trusts the wall clock only near the last entry's time.
const TIME_COMMIT: Duration = Duration::from_secs(24 * 3600);

/// Records that one log entry expires, roughly. Other commands wait while it is applied.
const EXPIRY_STEP: usize = 1_000;

/// Cleans up.
pub(super) struct Janitor {
    coordinator: Arc<dyn Coordinator>,
    clock: Arc<dyn Clock>,
    store: Arc<dyn ObjectStore>,
    orphans: Orphans,
    /// When orphans were last looked for.
    swept: Option<Listing>,
    working_files: EndedRenders,
    finished_files: EndedRenders,
    speech: SpeechSweep,
    sweep: Sweep,
    policy: Arc<dyn Policy>,
}

impl Janitor {
    pub(super) fn new(
        coordinator: Arc<dyn Coordinator>,
        clock: Arc<dyn Clock>,
        store: Arc<dyn ObjectStore>,
        barrier: Arc<dyn Barrier>,
        policy: Arc<dyn Policy>,
    ) -> Self {
        let orphans = Orphans {
            store: Arc::clone(&store),
            barrier,
            policy: Arc::clone(&policy),
            deletions: Sweep::new("orphans"),
        };
        Self {
            coordinator,
            clock,
            store,
            orphans,
            swept: None,
            working_files: EndedRenders::new(Files::Working),
            finished_files: EndedRenders::new(Files::Finished),
            speech: SpeechSweep::new(),
            sweep: Sweep::new("retention"),
            policy,
        }
    }

    async fn round(&mut self) -> Result<(), StoreError> {
        if !leads(&*self.coordinator) {
            self.working_files.stand_by();
            self.finished_files.stand_by();
            return Ok(());
        }
        self.commit_time().await;
        let Some(retention) = self.policy.retention().await else {
            return Ok(());
        };
        let hold = self.policy.hold().await;
        let now = self.clock.log_time();
        let state = self.coordinator.state();
        // Each goes on for itself: what is in the way of one must not keep the disk full.
        let due = before(now, retention.attempt_files);
        let working = self
            .working_files
            .clean(&*self.store, &state, due, hold)
            .await;
        let due = before(now, retention.artifacts);
        let finished = self
            .finished_files
            .clean(&*self.store, &state, due, hold)
            .await;
        // Before retention drops the records that show who has purged.
        self.speech.run(&*self.store, &*self.coordinator).await;
        self.retain(retention.jobs).await;
        self.sweep_orphans(retention.orphans).await;
        working.and(finished)
    }

    async fn commit_time(&self) {
        if self.coordinator.state().now < before(self.clock.log_time(), TIME_COMMIT)
            && let Err(error) = self
                .coordinator
                .propose(Command::Retain(Retention::NONE))
                .await
        {
            tracing::debug!(%error, "failed to commit the time");
        }
    }

    async fn sweep_orphans(&mut self, age: Duration) {
        let every = age.min(ORPHANS_EVERY);
        let state = self.coordinator.state();
        if self.swept.is_some_and(|last| !last.is_stale(every, &state)) {
            return;
        }
        match self.orphans.sweep().await {
            Ok(Some(_)) => {
                let objects =
                    state.jobs.len() + state.deliveries.len() + state.library.objects().count();
                self.swept = Some(Listing::after(self.swept, state.applied, objects));
            }
            Ok(None) => {}
            Err(error) => self.orphans.deletions.report("list", &"the store", error),
        }
    }

    /// Drops old renders and idempotency rows.
    async fn retain(&self, jobs: Duration) {
        let now = self.clock.log_time();
        let state = self.coordinator.state();
        let jobs_before = before(now, jobs);
        let (job_times, expired): (Vec<LogTime>, Vec<JobId>) = state
            .finished_within(LogTime(0)..jobs_before)
            .into_iter()
            .unzip();
        let key_times: Vec<LogTime> = state
            .idempotency_times()
            .take_while(|at| *at < before(now, IDEMPOTENCY))
            .collect();
        if expired.is_empty()
            && key_times.is_empty()
            && state.batches_finished_before(jobs_before).is_empty()
        {
            return;
        }
        // The rows go first: a row without its files could be asked for, files without a
        // row are only removed twice.
        if let Err(error) = self.expire(jobs, &job_times, &key_times).await {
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

    /// Expires the jobs and idempotency keys with these sorted times, [`EXPIRY_STEP`] of each in one entry. Commands
    /// carry ages, never below the retention, so this node's clock cannot expire anything early.
    async fn expire(
        &self,
        jobs: Duration,
        job_times: &[LogTime],
        key_times: &[LogTime],
    ) -> Result<(), ProposeError> {
        let steps = job_times.len().max(key_times.len()).div_ceil(EXPIRY_STEP);
        if steps > 1 {
            // The steps' ages count from the log time, which stands still in an idle cluster.
            self.coordinator
                .propose(Command::Retain(Retention::NONE))
                .await?;
        }
        for step in 1..=steps.max(1) {
            let now = self.coordinator.state().now;
            let age = |times: &[LogTime], retention: Duration| {
                let first_kept = times.get(step * EXPIRY_STEP);
                millis(retention).max(first_kept.map_or(0, |at| now.millis_since(*at)))
            };
            let retention = Retention {
                idempotency: age(key_times, IDEMPOTENCY),
                jobs: age(job_times, jobs),
                ..Retention::NONE
            };
            self.coordinator.propose(Command::Retain(retention)).await?;
        }
        Ok(())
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
