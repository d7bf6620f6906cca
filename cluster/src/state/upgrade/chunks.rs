//! Transcription as logs below level 13 have it. Each chunk that prepare asks for becomes a task, and prepare
//! runs again when all are done. Meanwhile its mark is their list. Readers see the chunks as a stage.

use std::sync::Arc;

use crate::model::{ObjectRef, Stage, TaskKind};
use crate::state::job::{Job, Task, TaskPhase, task_mut};

impl Job {
    /// The transcription tasks, in order.
    pub fn chunks(&self) -> impl Iterator<Item = &Task> {
        self.tasks
            .range(TaskKind::Transcribe(0)..=TaskKind::Transcribe(u32::MAX))
            .map(|(_, task)| task.as_ref())
    }

    /// The words of the chunks that are done.
    pub fn transcribed(&self) -> Vec<ObjectRef> {
        self.chunks()
            .filter_map(|task| Some(task.mark()?.object.clone()))
            .collect()
    }

    /// The chunks that prepare waits for.
    pub(in crate::state) fn speech_stage(&self) -> Option<Stage> {
        let list = self.tasks.get(&TaskKind::Prepare)?.mark()?;
        let (last, _) = self.tasks.get_prev(&TaskKind::Transcribe(u32::MAX))?;
        Some(Stage::transcription(
            list.object.clone(),
            last.auxiliary_index()? + 1,
        ))
    }

    pub(in crate::state) fn drop_chunks(&mut self) {
        let mut chunk = 0;
        while self.tasks.remove(&TaskKind::Transcribe(chunk)).is_some() {
            chunk += 1;
        }
    }

    pub(in crate::state) fn add_chunks(&mut self, count: u32) {
        let first = u32::try_from(self.chunks().count()).unwrap_or(u32::MAX);
        for chunk in first..first.saturating_add(count) {
            self.tasks.insert(
                TaskKind::Transcribe(chunk),
                Arc::new(Task::new(TaskPhase::Open)),
            );
        }
    }

    /// Opens prepare again if no chunk is left.
    pub(in crate::state) fn resume_prepare(&mut self) {
        if self.chunks().all(Task::is_done)
            && let Some(prepare) = task_mut(&mut self.tasks, TaskKind::Prepare)
        {
            prepare.phase = TaskPhase::Open;
        }
    }
}
