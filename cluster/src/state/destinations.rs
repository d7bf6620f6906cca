//! The outcome of a completed render's delivery to its destination, and its retry.

use std::sync::Arc;

use super::{Job, RenderBatch, State};
use crate::command::{Outcome, Rejection};
use crate::model::{
    DestinationStatus, EventKind, JobError, JobId, JobStatus, Level, Subject, Target,
};

impl Job {
    /// Whether it is completed, and its delivery to a destination is pending or has failed.
    pub(super) fn is_undelivered(&self) -> bool {
        self.status == JobStatus::Completed
            && matches!(
                self.destination,
                Some(DestinationStatus::Pending | DestinationStatus::Failed(_))
            )
    }

    /// Why its delivery to a destination has failed.
    pub fn delivery_error(&self) -> Option<&JobError> {
        match &self.destination {
            Some(DestinationStatus::Failed(error)) => Some(error),
            _ => None,
        }
    }
}

impl State {
    /// The completed renders of `batch` whose delivery is pending or has failed, inherited ones included.
    pub fn undelivered_rows<'a>(
        &'a self,
        batch: &'a RenderBatch,
    ) -> impl Iterator<Item = &'a Arc<Job>> {
        let workspace = self.index.workspaces.get(&batch.new.workspace);
        let undelivered = workspace
            .map(|own| &own.undelivered)
            .filter(|jobs| !jobs.is_empty());
        undelivered.into_iter().flat_map(|undelivered| {
            batch
                .rows
                .values()
                .filter(|(job, status)| {
                    *status == JobStatus::Completed && undelivered.contains(job)
                })
                .filter_map(|(job, _)| self.jobs.get(job))
        })
    }

    pub(super) fn settle_destination(&mut self, render: JobId, error: Option<JobError>) {
        let Some((job, mut editor)) = self.open_job(render) else {
            return;
        };
        if job.destination != Some(DestinationStatus::Pending) {
            return;
        }
        job.destination = Some(match error {
            None => DestinationStatus::Delivered { at: editor.now },
            Some(error) => DestinationStatus::Failed(error),
        });
        editor.touch(job);
        if editor.level < Level::REDELIVERY {
            return;
        }
        if job.delivery_error().is_none() {
            job.webhook_url = None;
        } else {
            // Also for a batch's row without `row_events`: the batch's own event may have been sent already.
            let workspace = job.workspace.clone();
            let sequence = job.sequence;
            let own_url = job.webhook_url.clone().map(Target::Url);
            let kind = EventKind::RenderDeliveryFailed;
            self.announce(&workspace, kind, Subject::Job(render), sequence, own_url);
        }
        self.touch_batches_of(render);
    }

    pub(super) fn redeliver(&mut self, render: JobId, workspace: &str) -> Outcome {
        let job = self.jobs.get(&render);
        let Some(job) = job.filter(|job| job.workspace == workspace) else {
            return Outcome::Rejected(Rejection::UnknownJob);
        };
        if job.delivery_error().is_none() || self.is_purged(render) {
            return Outcome::Rejected(Rejection::NothingToRedeliver);
        }
        if let Some((job, mut editor)) = self.open_job(render) {
            job.destination = Some(DestinationStatus::Pending);
            editor.touch(job);
        }
        self.queue_delivery(render);
        self.touch_batches_of(render);
        Outcome::Accepted
    }

    /// Raises the sequence of the render's batch and of the retries that inherited it, which count its delivery.
    fn touch_batches_of(&mut self, render: JobId) {
        let origin = self.library.origins.get(&render);
        let Some((first, row)) = origin.and_then(|origin| origin.batch) else {
            return;
        };
        let later = self.library.batches.range(first..);
        let ids: Vec<_> = later
            .filter(|(_, batch)| batch.rows.get(&row) == Some(&(render, JobStatus::Completed)))
            .map(|(id, _)| *id)
            .collect();
        for id in ids {
            if let Some(batch) = self.library.batches.get_mut(&id) {
                Arc::make_mut(batch).sequence.0 += 1;
            }
        }
    }
}
