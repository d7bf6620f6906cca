//! Transcription. Prepare may ask for chunks instead of making a plan: each becomes a task, and prepare runs again when
//! all are done. Meanwhile its mark is the object with their audio.

use std::sync::Arc;

use super::job::task_mut;
use super::{Job, State, Task, TaskPhase};
use crate::model::{Day, EventKind, JobId, JobStatus, ObjectRef, Seq, Subject, Target, TaskKind};

/// The most chunks that one prepare may ask for.
pub(super) const MAX_CHUNKS: u32 = 20_000;

impl Job {
    /// The transcription tasks, in order.
    pub fn chunks(&self) -> impl Iterator<Item = &Task> {
        self.tasks
            .range(TaskKind::Transcribe(0)..)
            .map(|(_, task)| task.as_ref())
    }

    /// The words of the chunks that are done.
    pub fn transcribed(&self) -> Vec<ObjectRef> {
        self.chunks()
            .filter_map(|task| Some(task.mark()?.object.clone()))
            .collect()
    }

    pub(super) fn add_chunks(&mut self, count: u32) {
        let first = u32::try_from(self.chunks().count()).unwrap_or(u32::MAX);
        for chunk in first..first.saturating_add(count) {
            self.tasks.insert(
                TaskKind::Transcribe(chunk),
                Arc::new(Task::new(TaskPhase::Open)),
            );
        }
    }

    /// Opens prepare again if no chunk is left.
    pub(super) fn resume_prepare(&mut self) {
        if self.chunks().all(Task::is_done)
            && let Some(prepare) = task_mut(&mut self.tasks, TaskKind::Prepare)
        {
            prepare.phase = TaskPhase::Open;
        }
    }
}

impl State {
    /// The events and usage of a transcription task. `url` receives the event instead of the workspace's endpoints.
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
