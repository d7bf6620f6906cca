//! What the kinds of auxiliary work share on a node. A task's label selects the module that stages and publishes it.

use actors::ports::Assignment;
use cluster::model::{Failure, Label, ObjectRef, Stage, TaskKind};
use framelane_model::capability::Capability;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::Shared;
use crate::failure;
use crate::store::{StoreError, digest, keys};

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

/// A stage of `parent` whose payload is the list of its `tasks`.
pub(super) async fn of_tasks<T: Serialize + Sync>(
    shared: &Shared,
    parent: &Assignment,
    label: Label,
    needed: &Capability,
    tasks: &[T],
) -> Result<Stage, Failure> {
    let granted = &parent.granted;
    let key = keys::attempt(granted.task.job, granted.task.kind, granted.epoch, "json");
    let payload = shared.store.put(key, super::speech::json(&tasks)?).await;
    let payload = payload.map_err(|error| failure::of_store(&error))?;
    let mut stage = Stage::new(
        label,
        payload,
        u32::try_from(tasks.len()).unwrap_or(u32::MAX),
    );
    stage.requirement = Some(needed.requirement());
    Ok(stage)
}

/// The assigned one of the tasks that [`of_tasks`] has stored.
pub(super) async fn task<T: DeserializeOwned>(
    shared: &Shared,
    assignment: &Assignment,
) -> Result<T, Failure> {
    let invalid = || failure::engine("the task is not in its stage");
    let (_, index) = work(assignment).ok_or_else(invalid)?;
    let tasks: Vec<T> = payload(
        shared,
        assignment.extension.stage.as_ref().ok_or_else(invalid)?,
    )
    .await?;
    tasks.into_iter().nth(index as usize).ok_or_else(invalid)
}

/// The JSON payload of a stage.
pub(super) async fn payload<T: DeserializeOwned>(
    shared: &Shared,
    stage: &Stage,
) -> Result<T, Failure> {
    let bytes = verified(shared, &stage.payload).await?;
    serde_json::from_slice(&bytes)
        .map_err(|_| lost(&StoreError::Damaged(stage.payload.key.clone())))
}

/// The bytes of a stage's payload or output.
pub(super) async fn verified(shared: &Shared, object: &ObjectRef) -> Result<bytes::Bytes, Failure> {
    match shared.store.get(&object.key).await {
        Ok(bytes) if digest(&bytes) == object.sha256 => Ok(bytes),
        Ok(_) => Err(lost(&StoreError::Damaged(object.key.clone()))),
        Err(error) => Err(lost(&error)),
    }
}

/// A payload or output of a stage cannot be read. If it is missing or damaged, the stages run again.
pub(super) fn lost(error: &StoreError) -> Failure {
    let mut failure = failure::of_store(error);
    if matches!(error, StoreError::NotFound(_) | StoreError::Damaged(_)) {
        failure.path = Some(Failure::STAGES.to_owned());
    }
    failure
}
