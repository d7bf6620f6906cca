//! One scheduling round: reports, then releases, then grants, so that what a report opens
//! can be granted by the same command.

use super::State;
use super::job::task_mut;
use super::usage::CPU_MILLIS;
use crate::command::{AttemptCost, Outcome, Round, RoundOutcome};
use crate::model::Level;

impl State {
    pub(super) fn round(&mut self, round: Round) -> Outcome {
        let reports = round
            .reports
            .into_iter()
            .map(|report| {
                let retry_at = self.ran.plus_millis(report.retry_after_millis);
                self.report(report, retry_at)
            })
            .collect();
        for release in &round.releases {
            self.release(release);
        }
        let grants = round.grants.iter().map(|grant| self.grant(grant)).collect();
        Outcome::Round(RoundOutcome { reports, grants })
    }

    /// Records the costs of attempts that have not ended yet.
    pub(super) fn record_costs(&mut self, costs: &[AttemptCost]) {
        for &(task, epoch, cost) in costs {
            if let Some((job, _)) = self.open_job(task.job)
                && let Some(task) = task_mut(&mut job.tasks, task.kind)
                && task.attempt(epoch).is_some()
                && task.cost(epoch).is_none()
            {
                task.costs.reserve_exact(1);
                task.costs.push((epoch, cost));
                let workspace = job.workspace.clone();
                if self.level >= Level::CPU_USAGE && cost.cpu_micros > 0 {
                    self.add_to_counter(workspace, CPU_MILLIS, cost.cpu_micros.div_ceil(1000));
                }
            }
        }
    }
}
