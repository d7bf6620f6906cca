//! Erased rows of batches. An erasure and a retry both name the input that they read, so neither can bring back the cells
//! that a concurrent erasure has removed.

use std::sync::Arc;

use super::{Deletion, State};
use crate::command::{InputReplacement, Outcome, RecordId, Rejection};
use crate::model::{BatchId, DestinationStatus, JobId, Level, NewBatch, ObjectKey};

/// Replaces an error's message, which may quote a cell.
const ERASED: &str = "the message was erased with its row";

impl State {
    /// Whether the render's row has been erased.
    pub fn is_erased(&self, job: JobId) -> bool {
        self.erased.contains_key(&job)
    }

    pub(super) fn erase_row(
        &mut self,
        job: JobId,
        workspace: String,
        replacement: Option<InputReplacement>,
    ) -> Outcome {
        let origin = self.library.origins.get(&job);
        let Some((id, _)) = origin.and_then(|origin| origin.batch) else {
            return Outcome::Rejected(Rejection::UnknownJob);
        };
        if self.is_erased(job) {
            return self.purge_render(job, workspace);
        }
        if self.library.open_batches.contains_key(&id) {
            return Outcome::Rejected(Rejection::Unfinished);
        }
        if self.input_of(id) != replacement.as_ref().map(|new| &new.previous) {
            return Outcome::Rejected(Rejection::StaleVersion);
        }
        let outcome = self.purge_even_if_used(job, workspace.clone());
        if outcome != Outcome::Accepted {
            return outcome;
        }
        self.erased.insert(job, ());
        let message = self.erase_record(job);
        if let Some(batch) = self.library.batches.get_mut(&id).map(Arc::make_mut) {
            batch.sequence.0 += 1;
            if let Some(error) = &mut batch.error
                && let Some(message) = message
                && let Some(start) = error.message.strip_suffix(message.as_str())
            {
                error.message = format!("{start}{ERASED}");
            }
            if let Some(replacement) = replacement {
                let new = Arc::make_mut(&mut batch.new);
                new.input = replacement.input;
                new.details = replacement.details;
            }
        }
        // It takes the place of the purge's deletion, which has the same index.
        self.queue_deletion(Deletion::Batch {
            batch: id,
            jobs: vec![job],
            workspace,
        });
        outcome
    }

    /// Removes the texts of a render's record. Returns its error's message.
    fn erase_record(&mut self, id: JobId) -> Option<String> {
        let (job, mut editor) = self.open_job(id)?;
        editor.touch(job);
        job.webhook_url = None;
        if let Some(DestinationStatus::Failed(error)) = &mut job.destination {
            ERASED.clone_into(&mut error.message);
        }
        let error = job.error.as_mut()?;
        Some(std::mem::replace(&mut error.message, ERASED.to_owned()))
    }

    pub(super) fn retry_batch(
        &mut self,
        new: NewBatch,
        source: &(BatchId, ObjectKey),
        erased: &[(u32, JobId)],
    ) -> Outcome {
        let (source, input) = source;
        let is_repeated = self.library.batches.contains_key(&new.id);
        if !is_repeated && self.input_of(*source) != Some(input) {
            return Outcome::Rejected(Rejection::StaleVersion);
        }
        let workspace = new.workspace.clone();
        let inherited = new.inherited.clone();
        let id = new.id;
        let outcome = self.create_batch(new, erased);
        if outcome == Outcome::Accepted && !is_repeated && self.level >= Level::READERS {
            self.inherit_links(id, *source);
            self.inherit_age(RecordId::Batch(id), RecordId::Batch(*source));
        }
        if outcome == Outcome::Accepted && !is_repeated && self.level >= Level::REDELIVERY {
            for (_, render) in inherited {
                // It rejects all but the failed deliveries.
                self.redeliver(render, &workspace);
            }
        }
        outcome
    }

    /// `None`: the batch was purged or has expired.
    fn input_of(&self, id: BatchId) -> Option<&ObjectKey> {
        let batch = self.library.batches.get(&id)?;
        (!batch.is_purged).then_some(&batch.new.input.key)
    }
}
