//! A job starts over under another fingerprint: nothing rendered so far counts. From level 6 on it is
//! prepared anew, too; before, the plan stands and its generation rises.

use super::job::task_mut;
use super::{State, Tally, TaskPhase, plan};
use crate::command::{Outcome, Rejection};
use crate::model::{Generation, JobId, Level, RanTime, TaskKind};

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
        if editor.level > Level(5) {
            plan::start_over(job, &mut editor);
            return Outcome::Accepted;
        }
        let kinds: Vec<TaskKind> = job.tasks.keys().copied().collect();
        for kind in kinds {
            let phase = match kind {
                TaskKind::Audio | TaskKind::Segment(_) => TaskPhase::Open,
                TaskKind::Join => TaskPhase::Blocked,
                _ => continue,
            };
            if let Some(task) = task_mut(&mut job.tasks, kind) {
                task.drop_attempts(editor.now);
                task.phase = phase;
                // Failures under the old fingerprint are no evidence about the new one.
                task.failures = 0;
                task.losses = 0;
                task.not_before = RanTime::default();
            }
        }
        job.generation = Generation(generation.0 + 1);
        job.fingerprint = None;
        job.rendered_at = None;
        job.segments_from_cache = 0;
        job.tally = Tally::default();
        job.accepted.clear();
        editor.touch(job);
        Outcome::Accepted
    }
}
