//! A job is prepared again under another fingerprint: nothing rendered so far counts.

use super::{State, plan, upgrade};
use crate::command::{Outcome, Rejection};
use crate::model::{Generation, JobId, Level};

impl State {
    pub(super) fn replan(&mut self, job: JobId, generation: Generation) -> Outcome {
        let Some((job, mut editor)) = self.open_job(job) else {
            return Outcome::Rejected(Rejection::UnknownJob);
        };
        if job.status.is_terminal() {
            return Outcome::Rejected(Rejection::JobEnded);
        }
        if job.generation != generation {
            return Outcome::Rejected(Rejection::StaleGeneration);
        }
        if job.plan.is_none() {
            // It was to be prepared by nodes that are gone.
            let was_pinned = job.unpin_version();
            return if job.fingerprint.take().is_some() || was_pinned {
                Outcome::Accepted
            } else {
                Outcome::Rejected(Rejection::TaskNotOpen)
            };
        }
        if editor.level >= Level::FRESH_PLANS {
            plan::start_over(job, &mut editor);
        } else {
            upgrade::replan_in_place(job, &mut editor);
        }
        Outcome::Accepted
    }
}
