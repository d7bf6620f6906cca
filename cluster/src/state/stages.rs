//! Auxiliary tasks. Instead of its output, a prepare, audio or join task may report stages. It is then blocked until
//! their tasks are done, and runs again with their outputs, after which it may ask for further stages.

use std::borrow::Cow;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::job::{Job, Task, TaskPhase, task_mut};
use super::reopen::MAX_REOPENS;
use crate::model::{
    Cause, Failure, Label, Level, LogTime, ObjectRef, Requirement, Stage, StageTask, TaskKind,
};

/// The most tasks in one stage.
pub(super) const MAX_STAGE_TASKS: u32 = 20_000;
/// The most stages of one job, which ends a task that defers forever.
const MAX_STAGES: usize = 1_000;

/// A stage of a job.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct JobStage {
    /// The task that asked for it.
    pub parent: TaskKind,
    /// Its tasks.
    pub stage: Stage,
    /// How many of them are not done.
    pub open: u32,
    number: u16,
}

impl JobStage {
    /// Its tasks, in order.
    pub fn kinds(&self) -> impl DoubleEndedIterator<Item = TaskKind> {
        (0..self.stage.tasks).map(|index| {
            TaskKind::Auxiliary(StageTask {
                stage: self.number,
                index,
                takes_slot: self.stage.takes_slot,
            })
        })
    }
}

impl Job {
    /// The stage of an auxiliary task.
    pub fn stage_of(&self, kind: TaskKind) -> Option<Cow<'_, Stage>> {
        match kind {
            TaskKind::Transcribe(_) => self.speech_stage().map(Cow::Owned),
            _ => Some(Cow::Borrowed(&self.own_stage(kind)?.stage)),
        }
    }

    /// The stages that have unfinished tasks.
    pub fn open_stages(&self) -> impl Iterator<Item = Cow<'_, Stage>> {
        let open = self.stages.iter().filter(|stage| stage.open > 0);
        open.map(|stage| Cow::Borrowed(&stage.stage))
            .chain(self.speech_stage().map(Cow::Owned))
    }

    /// Its unfinished stages that call an external service.
    pub fn open_calls(&self) -> impl Iterator<Item = &JobStage> {
        self.stages
            .iter()
            .filter(|stage| stage.open > 0 && !stage.stage.takes_slot)
    }

    /// What its prepare and segments need of a node: the requirement of its latest [`Stage::pin`].
    pub fn pin(&self) -> Option<&Requirement> {
        self.stages.iter().rev().find_map(|own| own.stage.as_pin())
    }

    /// Whether it is pinned to a capability, but no node that has it has prepared it yet.
    pub fn seeks_capable_node(&self) -> bool {
        self.pin().is_some_and(|pin| *pin == pin.of_any_version())
    }

    /// Lets any version of its pinned capability prepare it. Returns whether it was pinned to one.
    pub(super) fn unpin_version(&mut self) -> bool {
        let latest = self.stages.iter_mut().rfind(|own| own.stage.tasks == 0);
        latest
            .and_then(|own| own.stage.requirement.as_mut())
            .is_some_and(|pin| std::mem::replace(pin, pin.of_any_version()) != *pin)
    }

    /// The auxiliary tasks of all stages.
    pub fn auxiliary_tasks(&self) -> impl Iterator<Item = (TaskKind, &Task)> {
        let tasks = self.tasks.range(TaskKind::Transcribe(0)..);
        tasks.map(|(kind, task)| (*kind, task.as_ref()))
    }

    /// The stages that `parent` has asked for, each with the outputs of its tasks that are done.
    pub fn stage_outputs(&self, parent: TaskKind) -> Vec<(Stage, Vec<ObjectRef>)> {
        let output = |kind| Some(self.tasks.get(&kind)?.mark()?.object.clone());
        let own = self.stages.iter().filter(|stage| stage.parent == parent);
        own.map(|stage| {
            (
                stage.stage.clone(),
                stage.kinds().filter_map(output).collect(),
            )
        })
        .collect()
    }

    /// A task's name in metrics and the admin API.
    pub fn label(&self, kind: TaskKind) -> Label {
        match self.own_stage(kind) {
            Some(stage) => stage.stage.label,
            None => Label::new(kind.name()).expect("the names of kinds are labels"),
        }
    }

    /// The task that asked for `kind`.
    pub fn parent_of(&self, kind: TaskKind) -> Option<TaskKind> {
        match kind {
            TaskKind::Transcribe(_) => Some(TaskKind::Prepare),
            _ => Some(self.own_stage(kind)?.parent),
        }
    }

    /// Whether only nodes with the job's fingerprint may run the task. Stages before planning are not bound.
    pub fn is_bound(&self, kind: TaskKind) -> bool {
        !kind.is_transfer() && self.parent_of(kind) != Some(TaskKind::Prepare)
    }

    fn own_stage(&self, kind: TaskKind) -> Option<&JobStage> {
        match kind {
            TaskKind::Auxiliary(task) => self.stages.get(usize::from(task.stage)),
            _ => None,
        }
    }

    /// Whether `parent` waits for auxiliary tasks.
    pub(super) fn is_deferred(&self, parent: TaskKind) -> bool {
        self.stages
            .iter()
            .any(|stage| stage.parent == parent && stage.open > 0)
    }

    pub(super) fn may_defer(&self, parent: TaskKind, stages: &[Stage], level: Level) -> bool {
        let may_pin = parent == TaskKind::Prepare && level >= Level::PINS;
        matches!(parent, TaskKind::Prepare | TaskKind::Audio | TaskKind::Join)
            && (1..=MAX_STAGES - self.stages.len()).contains(&stages.len())
            && stages.iter().all(|stage| {
                (1..=MAX_STAGE_TASKS).contains(&stage.tasks) || may_pin && stage.as_pin().is_some()
            })
    }

    pub(super) fn defer(&mut self, parent: TaskKind, stages: Vec<Stage>) {
        let Some(task) = task_mut(&mut self.tasks, parent) else {
            return;
        };
        if stages.iter().any(|stage| stage.tasks > 0) {
            task.phase = TaskPhase::Blocked;
        }
        // What prepare's stages have cached does not depend on how it read its sources.
        let no_cache = task.no_cache && parent != TaskKind::Prepare;
        let untried = Arc::new(Task {
            no_cache,
            ..Task::new(TaskPhase::Open)
        });
        for stage in stages {
            let number = u16::try_from(self.stages.len()).unwrap_or(u16::MAX);
            let stage = JobStage {
                parent,
                open: stage.tasks,
                stage,
                number,
            };
            self.tasks
                .extend(stage.kinds().map(|kind| (kind, Arc::clone(&untried))));
            self.stages.push(stage);
        }
    }

    /// Counts an auxiliary task as done, and opens its parent after the last one.
    pub(super) fn finish_auxiliary(&mut self, kind: TaskKind) {
        let TaskKind::Auxiliary(task) = kind else {
            return;
        };
        let Some(stage) = self.stages.get_mut(usize::from(task.stage)) else {
            return;
        };
        stage.open -= 1;
        let parent = stage.parent;
        if !self.is_deferred(parent)
            && let Some(task) = task_mut(&mut self.tasks, parent)
        {
            task.phase = TaskPhase::Open;
        }
    }

    /// Removes the stages of `parent`, which must be the last ones. Prepare's come first, then audio's, then join's.
    pub(super) fn drop_stages(&mut self, parent: TaskKind) {
        while let Some(stage) = self.stages.pop_if(|stage| stage.parent == parent) {
            for kind in stage.kinds() {
                self.tasks.remove(&kind);
            }
        }
    }

    /// Starts over without caches after a failure of `kind` that asks for it. `false`: the failure counts after all.
    pub(super) fn restart(&mut self, kind: TaskKind, failure: &Failure, now: LogTime) -> bool {
        if failure.cause() == Some(Cause::Shortcut) {
            let task = task_mut(&mut self.tasks, kind);
            return task.is_some_and(|task| !std::mem::replace(&mut task.no_cache, true));
        }
        let parent = self.own_stage(kind).map_or(kind, |stage| stage.parent);
        let task = task_mut(&mut self.tasks, parent);
        let Some(task) = task.filter(|task| task.reopens < MAX_REOPENS) else {
            return false;
        };
        task.reopens += 1;
        task.no_cache = true;
        task.phase = TaskPhase::Open;
        task.drop_attempts(now);
        self.drop_stages(parent);
        true
    }
}
