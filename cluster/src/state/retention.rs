//! Retention of jobs and their idempotency rows: what is old enough goes, by log time alone.

use super::State;
use super::delivery_order::Turn;
use crate::command::{Outcome, RecordId, Retention};
use crate::model::{JobId, LogTime};

impl State {
    /// Drops what is older than it is to be kept, as of now.
    pub(super) fn retain(&mut self, retention: Retention) -> Outcome {
        let before = |age: u64| self.now.minus_millis(age);
        let trim = retention.trim_at(self.now);
        let (idempotency, jobs) = (before(retention.idempotency), before(retention.jobs));
        self.sweep(idempotency, jobs);
        self.trim(trim)
    }

    pub(super) fn sweep(&mut self, idempotency_before: LogTime, jobs_before: LogTime) -> Outcome {
        for (_, id) in self.finished_within(LogTime(0)..jobs_before) {
            // Its key is passed on only when the delivery ends.
            if !self.has_turn(id, Turn::Running) {
                self.forget_job(id);
            }
        }
        self.sweep_batches(jobs_before);
        self.sweep_delivered_keys();
        let keys = self.index.job_keys.by_age();
        for (_, key) in keys.take_while(|(at, _)| *at < idempotency_before) {
            self.idempotency.remove(key);
        }
        Outcome::Accepted
    }

    /// The only way in which a job leaves the state. It sends no event, and leaves its files and its batch's row.
    pub(super) fn forget_job(&mut self, id: JobId) {
        self.note_job(id);
        if let Some(job) = self.jobs.remove(&id) {
            Self::note_place(&mut self.touched, &job);
        }
        self.active.remove(&id);
        self.setbacks.remove(&id);
        self.readers.remove(&RecordId::Job(id));
        self.forget_delivery(id);
        self.deletions.purged.remove(&id);
        self.erased.remove(&id);
        self.library.origins.remove(&id);
        if let Some(key) = self.index.job_keys.of(id) {
            self.idempotency.remove(key);
        }
    }
}
