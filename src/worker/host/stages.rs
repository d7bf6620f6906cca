//! What the kinds of auxiliary work share on a node. A task's label selects the module that stages and publishes it.

use actors::ports::Assignment;
use cluster::model::{Failure, Label, ObjectRef, TaskKind};

use crate::failure;

/// The label of an auxiliary task, and its position in its stage.
pub(super) fn work(assignment: &Assignment) -> Option<(Label, u32)> {
    match assignment.granted.task.kind {
        TaskKind::Auxiliary(task) => Some((assignment.extension.stage.as_ref()?.label, task.index)),
        TaskKind::Transcribe(number) => Some((Label::TRANSCRIBE, number)),
        _ => None,
    }
}

/// The outputs of the stages with this label that a task has asked for.
pub(super) fn outputs(parent: &Assignment, label: Label) -> impl Iterator<Item = &ObjectRef> {
    let finished = parent.extension.finished.iter();
    finished
        .filter(move |(stage, _)| stage.label == label)
        .flat_map(|(_, outputs)| outputs)
}

pub(super) fn unknown(label: Label) -> Failure {
    failure::engine(format!("this node cannot run `{label}` tasks; upgrade it"))
}
