//! Batches. The leader admits their rows a few at a time; each row is admitted once, whichever leader proposes it.

use std::sync::Arc;

use imbl::OrdMap;
use serde::{Deserialize, Serialize};

use super::{Deletion, State};
use crate::command::{Outcome, RecordId, Rejection};
use crate::model::{
    BatchId, DestinationStatus, EventKind, JobError, JobId, JobStatus, Level, LogTime, NewBatch,
    NewRender, ObjectRef, Origin, Seq, Subject, Target,
};

/// Unfinished batches of one workspace.
pub const MAX_OPEN_BATCHES: usize = 100;
/// Failed rows that end a batch in which none has completed.
const MAX_EARLY_FAILURES: u32 = 10;
/// The failures that the values of one row cause, which say nothing about the others. A change needs a new level.
const ROW_FAILURES: [&str; 15] = [
    "speech_cut_off",
    "words_unspoken",
    "speech_truncated",
    "text_too_long",
    "text_empty",
    "placeholder_unfilled",
    "glyph_unavailable",
    "unit_mistaken",
    "preset_not_found",
    "cuts_after_end",
    "qr_unreadable",
    "source_incomplete",
    "image_incomplete",
    "audio_undecodable",
    "person_not_found",
];

/// A batch, as applied.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RenderBatch {
    /// What it was created with.
    pub new: Arc<NewBatch>,
    /// `Completed`: every row has finished, successfully or not.
    pub status: JobStatus,
    /// Rises with every change.
    pub sequence: Seq,
    /// When it was accepted.
    pub created_at: LogTime,
    /// When it reached its final status.
    pub finished_at: Option<LogTime>,
    /// Why it failed.
    pub error: Option<JobError>,
    /// The render and status of each admitted row, by index. Retention may remove the render first.
    pub rows: OrdMap<u32, (JobId, JobStatus)>,
    /// The first row that has not been admitted.
    pub next_row: u32,
    /// The renders that are not finished.
    pub running: Vec<JobId>,
    /// Rows that completed.
    pub completed: u32,
    /// Rows that failed.
    pub failed: u32,
    /// Segments of the completed rows.
    pub segments: u64,
    /// Those of them that came from the cache.
    pub segments_from_cache: u64,
    /// Whether its input and outputs were deleted.
    pub is_purged: bool,
}

impl RenderBatch {
    /// Whether it has a row left to admit.
    pub fn has_waiting_rows(&self) -> bool {
        !self.status.is_terminal() && self.next_row < self.new.rows
    }

    /// Whether the row at `index` is invalid, and is never admitted. It counts as cancelled.
    pub fn skips(&self, index: u32) -> bool {
        self.rows.get(&index) == Some(&(JobId::NIL, JobStatus::Cancelled))
    }

    /// The number of admitted rows with `status`. Reads no row before the first unfinished one.
    pub fn count_rows(&self, status: JobStatus) -> usize {
        let completed = self.completed as usize;
        let failed = self.failed as usize;
        let running = self.running.len();
        match status {
            JobStatus::Completed => completed,
            JobStatus::Failed => failed,
            JobStatus::Cancelled => self.rows.len().saturating_sub(completed + failed + running),
            JobStatus::Queued | JobStatus::Processing => {
                let unfinished = self.rows.values().rev().filter(|row| !row.1.is_terminal());
                unfinished
                    .take(running)
                    .filter(|row| row.1 == status)
                    .count()
            }
        }
    }

    /// Its input, unless purged, and its details.
    pub(super) fn objects(&self) -> impl Iterator<Item = &ObjectRef> {
        let input = (!self.is_purged).then_some(&self.new.input);
        input.into_iter().chain(&self.new.details)
    }

    fn add_row(&mut self, row: u32, job: JobId, status: JobStatus) {
        self.rows.insert(row, (job, status));
        while self.rows.contains_key(&self.next_row) {
            self.next_row += 1;
        }
    }
}

impl State {
    /// Whether a render sends webhook events. The rows of a batch do only on request.
    pub fn sends_events(&self, job: JobId) -> bool {
        let batch = self
            .library
            .origins
            .get(&job)
            .and_then(|origin| self.library.batches.get(&origin.batch?.0));
        batch.is_none_or(|batch| batch.new.row_events)
    }

    pub(super) fn create_batch(&mut self, mut new: NewBatch, erased: &[(u32, JobId)]) -> Outcome {
        let id = new.id;
        if let Some(known) = self.library.batches.get(&id) {
            // The proposal sent twice.
            return if known.new.input == new.input {
                Outcome::Accepted
            } else {
                Outcome::Rejected(Rejection::IdempotencyConflict)
            };
        }
        let is_full = self
            .library
            .unfinished()
            .filter(|batch| batch.new.workspace == new.workspace)
            .count()
            >= MAX_OPEN_BATCHES;
        if let Err(outcome) = self.claim_key(&new.workspace, new.idempotency.take(), id.0, is_full)
        {
            return outcome;
        }
        self.retain_own(&mut new.assets, &new.workspace);
        let inherited = std::mem::take(&mut new.inherited);
        let mut batch = RenderBatch {
            new: Arc::new(new),
            status: JobStatus::Queued,
            sequence: Seq(1),
            created_at: self.now,
            finished_at: None,
            error: None,
            rows: OrdMap::new(),
            next_row: 0,
            running: Vec::new(),
            completed: 0,
            failed: 0,
            segments: 0,
            segments_from_cache: 0,
            is_purged: false,
        };
        for (row, job) in inherited {
            if job == JobId::NIL && self.level >= Level::INVALID_ROWS {
                batch.add_row(row, job, JobStatus::Cancelled);
            } else {
                batch.add_row(row, job, JobStatus::Completed);
                batch.completed += 1;
            }
        }
        for &(row, job) in erased {
            batch.add_row(row, job, JobStatus::Cancelled);
        }
        self.library.batches.insert(id, Arc::new(batch));
        self.library.open_batches.insert(id, ());
        self.note_accepted(RecordId::Batch(id));
        self.complete_if_done(id);
        Outcome::Accepted
    }

    pub(super) fn admit_from(&mut self, render: NewRender, origin: Origin) -> Outcome {
        let job = render.admission.submission.job;
        if self.jobs.contains_key(&job) {
            return self.submit(render.admission, render.has_remote_sources);
        }
        if let Some((id, row)) = origin.batch {
            let batch = self.library.batches.get(&id);
            if !batch.is_some_and(|batch| batch.has_waiting_rows() && batch.next_row == row) {
                return Outcome::Rejected(Rejection::RowNotOpen);
            }
        }
        let outcome = self.submit(render.admission, render.has_remote_sources);
        if outcome == Outcome::Submitted(job) {
            self.library.origins.insert(job, origin);
            if let Some((batch, _)) = origin.batch {
                self.inherit_age(RecordId::Job(job), RecordId::Batch(batch));
            }
        }
        outcome
    }

    /// Updates the batch, if any, of a render that has reached `status`.
    pub(super) fn row_reached(&mut self, job: JobId, status: JobStatus) {
        let Some((id, row)) = self
            .library
            .origins
            .get(&job)
            .and_then(|origin| origin.batch)
        else {
            return;
        };
        let Some((batch, render)) = self
            .library
            .batches
            .get_mut(&id)
            .map(Arc::make_mut)
            .zip(self.jobs.get(&job))
        else {
            return;
        };
        batch.sequence.0 += 1;
        batch.add_row(row, job, status);
        batch.running.retain(|other| *other != job);
        match status {
            JobStatus::Queued | JobStatus::Processing => batch.running.push(job),
            JobStatus::Completed => {
                batch.completed += 1;
                batch.segments += u64::from(render.segment_count);
                batch.segments_from_cache += u64::from(render.segments_from_cache);
            }
            JobStatus::Failed => batch.failed += 1,
            JobStatus::Cancelled => {}
        }
        if batch.status == JobStatus::Queued && status != JobStatus::Queued {
            batch.status = JobStatus::Processing;
        }
        let is_of_row = |job: &JobId| {
            let error = self.jobs.get(job).and_then(|job| job.error.as_ref());
            self.level >= Level::ROW_FAILURES
                && error.is_some_and(|error| ROW_FAILURES.contains(&error.code.as_str()))
        };
        let excused = || {
            let rows = batch.rows.values().filter(|(job, _)| is_of_row(job));
            u32::try_from(rows.count()).unwrap_or(u32::MAX)
        };
        let is_hopeless = render.error.is_some()
            && batch.completed == 0
            && !is_of_row(&job)
            && batch.failed.saturating_sub(excused()) >= MAX_EARLY_FAILURES;
        match &render.error {
            Some(error) if is_hopeless => {
                let message = format!(
                    "{MAX_EARLY_FAILURES} rows failed before any completed; the last: {}",
                    error.message
                );
                self.finish_batch(
                    id,
                    JobStatus::Failed,
                    Some(JobError {
                        message,
                        ..error.clone()
                    }),
                );
            }
            _ => self.complete_if_done(id),
        }
    }

    fn complete_if_done(&mut self, id: BatchId) {
        if self
            .library
            .batches
            .get(&id)
            .is_some_and(|batch| !batch.has_waiting_rows() && batch.running.is_empty())
        {
            self.finish_batch(id, JobStatus::Completed, None);
        }
    }

    /// Sets the final status, once, and cancels the unfinished rows.
    fn finish_batch(&mut self, id: BatchId, status: JobStatus, error: Option<JobError>) {
        let (Some(()), Some(batch)) = (
            self.library.open_batches.remove(&id),
            self.library.batches.get_mut(&id),
        ) else {
            return;
        };
        let batch = Arc::make_mut(batch);
        (batch.status, batch.error, batch.finished_at) = (status, error, Some(self.now));
        batch.sequence.0 += 1;
        let (new, sequence) = (Arc::clone(&batch.new), batch.sequence);
        for job in batch.running.clone() {
            self.cancel(job, &new.workspace);
        }
        let kind = match status {
            JobStatus::Failed => EventKind::BatchFailed,
            JobStatus::Cancelled => EventKind::BatchCancelled,
            _ => EventKind::BatchCompleted,
        };
        self.announce(
            &new.workspace,
            kind,
            Subject::Batch(id),
            sequence,
            new.webhook_url.clone().map(Target::Url),
        );
    }

    fn batch_of(&self, id: BatchId, workspace: &str) -> Option<&Arc<RenderBatch>> {
        self.library
            .batches
            .get(&id)
            .filter(|batch| batch.new.workspace == workspace)
    }

    pub(super) fn stop_batch(
        &mut self,
        id: BatchId,
        workspace: &str,
        error: Option<JobError>,
    ) -> Outcome {
        let status = if error.is_some() {
            JobStatus::Failed
        } else {
            JobStatus::Cancelled
        };
        match self.batch_of(id, workspace).map(|batch| batch.status) {
            None => Outcome::Rejected(Rejection::UnknownBatch),
            Some(reached) if reached.is_terminal() && reached != status => {
                Outcome::Rejected(Rejection::JobEnded)
            }
            Some(_) => {
                self.finish_batch(id, status, error);
                Outcome::Accepted
            }
        }
    }

    pub(super) fn purge_batch(&mut self, id: BatchId, workspace: String) -> Outcome {
        let Some(batch) = self.batch_of(id, &workspace) else {
            return Outcome::Rejected(Rejection::UnknownBatch);
        };
        if !batch.status.is_terminal() {
            return Outcome::Rejected(Rejection::Unfinished);
        }
        let renders = batch
            .rows
            .values()
            .filter_map(|(job, _)| self.jobs.get(job));
        let renders: Vec<_> = renders.filter(|job| !self.is_purged(job.id)).collect();
        if renders.iter().any(|job| {
            job.status == JobStatus::Completed
                && job.destination == Some(DestinationStatus::Pending)
        }) {
            return Outcome::Rejected(Rejection::DestinationPending);
        }
        let jobs: Vec<_> = renders.iter().map(|job| job.id).collect();
        if let Some(rejection) = self.file_in_use(&jobs.iter().copied().collect()) {
            return Outcome::Rejected(rejection);
        }
        if let Some(batch) = self
            .library
            .batches
            .get_mut(&id)
            .filter(|batch| !batch.is_purged)
            .map(Arc::make_mut)
        {
            batch.is_purged = true;
            batch.sequence.0 += 1;
            jobs.iter().for_each(|job| _ = self.mark_purged(*job));
            self.queue_deletion(Deletion::Batch {
                batch: id,
                jobs,
                workspace,
            });
        }
        Outcome::Accepted
    }

    /// Removes the batches that finished before `time`.
    pub(super) fn sweep_batches(&mut self, time: LogTime) {
        for id in self.batches_finished_before(time) {
            self.forget_batch(id);
        }
        self.sweep_library_keys();
    }

    /// The only way in which a batch leaves the state.
    pub(super) fn forget_batch(&mut self, id: BatchId) {
        self.library.batches.remove(&id);
        self.readers.remove(&RecordId::Batch(id));
        self.order.accepted.remove(&RecordId::Batch(id));
    }
}
