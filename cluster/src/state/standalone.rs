//! Events and usage of standalone tasks.

use super::State;
use crate::model::{Day, EventKind, JobId, JobStatus, Seq, Subject, Target};

impl State {
    /// The events and usage of a task. `url` receives the event instead of the workspace's endpoints.
    pub(super) fn task_reached(
        &mut self,
        workspace: &str,
        (id, status, sequence): (JobId, JobStatus, Seq),
        url: Option<String>,
    ) {
        let kind = match status {
            JobStatus::Completed => EventKind::TaskCompleted,
            JobStatus::Failed => EventKind::TaskFailed,
            JobStatus::Queued | JobStatus::Processing | JobStatus::Cancelled => return,
        };
        self.announce(
            workspace,
            kind,
            Subject::Job(id),
            sequence,
            url.map(Target::Url),
        );
        if status == JobStatus::Completed {
            *self
                .task_counts
                .entry((workspace.to_owned(), Day::of(self.now)))
                .or_default() += 1;
        }
    }

    /// The tasks that `workspace` has completed from `day` on.
    pub fn tasks_since(&self, workspace: &str, day: Day) -> u64 {
        let days = self.task_counts.range((workspace.to_owned(), day)..);
        days.take_while(|((owner, _), _)| owner == workspace)
            .map(|(_, count)| count)
            .sum()
    }
}
