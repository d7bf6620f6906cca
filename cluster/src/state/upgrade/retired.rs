//! What `apply` does only for the logs of earlier levels.

use crate::command::{Batch, BatchOutcome, Grant, Outcome, Release, ReleaseCause, Report};
use crate::model::{Generation, RanTime, TaskKind};
use crate::state::job::task_mut;
use crate::state::job_editor::JobEditor;
use crate::state::{Job, State, Tally, TaskPhase};

impl State {
    /// A round of level 0. There running time follows log time, so its moments are the same.
    pub(in crate::state) fn batch(&mut self, batch: Batch) -> Outcome {
        let reports = batch
            .reports
            .into_iter()
            .map(|report| {
                let retry_at = RanTime(report.retry_at.0);
                let report = Report {
                    task: report.task,
                    epoch: report.epoch,
                    generation: report.generation,
                    result: report.result,
                    retry_after_millis: 0,
                };
                self.report(report, retry_at)
            })
            .collect();
        for release in batch.releases {
            let cause = if release.lost {
                ReleaseCause::Expired { is_charged: true }
            } else {
                ReleaseCause::HandedBack
            };
            self.release(&Release {
                task: release.task,
                epoch: release.epoch,
                cause,
            });
        }
        let grants = batch
            .grants
            .into_iter()
            .flat_map(|grant| {
                self.grant(&Grant {
                    job: grant.task.job,
                    tasks: vec![grant.task.kind],
                    node: grant.node,
                    incarnation: grant.incarnation,
                    fingerprint: grant.fingerprint,
                    extra: grant.extra,
                })
            })
            .collect();
        Outcome::Batch(BatchOutcome { reports, grants })
    }
}

/// A replan below [`crate::model::Level::FRESH_PLANS`]: the plan stays, and its generation rises.
pub(in crate::state) fn replan_in_place(job: &mut Job, editor: &mut JobEditor<'_>) {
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
    job.generation = Generation(job.generation.0 + 1);
    job.fingerprint = None;
    job.rendered_at = None;
    job.segments_from_cache = 0;
    job.tally = Tally::default();
    job.accepted.clear();
    editor.touch(job);
}
