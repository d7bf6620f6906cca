//! Committed inputs of a join turned out missing or damaged, or fetched sources are gone with
//! their node: the tasks that made them are open again. Lost files count as no failure.

use super::job::task_mut;
use super::job_editor::JobEditor;
use super::{Job, State, Tally, TaskPhase, fail};
use crate::command::{Outcome, Rejection};
use crate::model::{Generation, JobError, JobId, Level, TaskKind};

/// Times one task may be opened again; a store that keeps losing its file fails the job.
pub(super) const MAX_REOPENS: u32 = 3;

impl State {
    pub(super) fn reopen(
        &mut self,
        job: JobId,
        generation: Generation,
        kinds: &[TaskKind],
    ) -> Outcome {
        let Some((job, mut editor)) = self.open_job(job) else {
            return Outcome::Rejected(Rejection::UnknownJob);
        };
        if job.status.is_terminal() {
            return Outcome::Rejected(Rejection::JobEnded);
        }
        if job.generation != generation {
            return Outcome::Rejected(Rejection::StaleGeneration);
        }
        let mut is_changed = false;
        for &kind in kinds {
            if kind == TaskKind::Fetch {
                if fetch_again(job, &editor) {
                    editor.fail(job, lost_too_often(job, kind));
                    return Outcome::Accepted;
                }
                continue;
            }
            if kind == TaskKind::Prepare || kind.auxiliary_index().is_some() {
                continue;
            }
            // Only what leaves a file can have lost it; an open task is being done again.
            let Some(task) = task_mut(&mut job.tasks, kind).filter(|task| task.mark().is_some())
            else {
                continue;
            };
            if editor.level >= Level::REOPEN_LIMIT {
                task.reopens += 1;
                if task.reopens > MAX_REOPENS {
                    editor.fail(job, lost_too_often(job, kind));
                    return Outcome::Accepted;
                }
            }
            task.phase = TaskPhase::Open;
            task.no_cache = true;
            if let TaskKind::Segment(segment) = kind {
                job.accepted.remove(&segment);
            }
            is_changed = true;
        }
        if is_changed {
            job.drop_stages(TaskKind::Join);
            if let Some(join) = task_mut(&mut job.tasks, TaskKind::Join) {
                join.drop_attempts(editor.now);
                join.phase = TaskPhase::Blocked;
                if editor.level >= Level::REOPEN_LIMIT {
                    // It failed for its inputs' sake.
                    join.failures = 0;
                }
            }
            job.rendered_at = None;
            job.segments_from_cache = job.count_from_cache();
            job.tally = Tally::default();
            editor.touch(job);
        }
        Outcome::Accepted
    }
}

/// The sources are to be fetched once more, before the job is prepared. From level 3 on that
/// takes back what was charged to the prepare; whether it has done so too often.
fn fetch_again(job: &mut Job, editor: &JobEditor<'_>) -> bool {
    let is_lost = job.plan.is_none()
        && job.open_stages().next().is_none()
        && job
            .tasks
            .get(&TaskKind::Fetch)
            .is_some_and(|fetch| fetch.is_done());
    if !is_lost {
        return false;
    }
    let mut has_failed = false;
    if let Some(prepare) = task_mut(&mut job.tasks, TaskKind::Prepare) {
        prepare.drop_attempts(editor.now);
        prepare.phase = TaskPhase::Blocked;
        if editor.level >= Level::REFETCH {
            // It failed for want of them.
            has_failed = std::mem::take(&mut prepare.failures) > 0;
        }
    }
    let Some(fetch) = task_mut(&mut job.tasks, TaskKind::Fetch) else {
        return false;
    };
    fetch.phase = TaskPhase::Open;
    // Sources that go with their node, before anything failed, are nobody's fault.
    fetch.reopens += u32::from(has_failed);
    fetch.reopens > MAX_REOPENS
}

fn lost_too_often(job: &Job, kind: TaskKind) -> JobError {
    JobError {
        code: "storage_unavailable".to_owned(),
        message: format!(
            "what came of {} was found damaged {} times",
            fail::work_of(job, kind),
            MAX_REOPENS + 1
        ),
        path: None,
    }
}
