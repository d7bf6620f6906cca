//! The payloads and outputs of stages, as the task that asks for them writes and reads them.

use std::collections::BTreeMap;

use actors::ports::Assignment;
use cluster::model::{Cause, Failure, Label, ObjectRef, Stage, TaskKind, TaskOutput};
use framelane_composition::capability::Capability;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::Shared;
use super::auxiliary::Attempt;
use super::speech::json;
use crate::failure;
use crate::store::{StoreError, digest};

/// The bytes of payload that a stage aims at. Each of its tasks reads all of them.
const PAYLOAD_BYTES: usize = 64 << 10;
/// The most stages that one list of tasks is split into. A job may have 1,000.
const MAX_PARTS: usize = 200;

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

/// The same for stages from [`of_tasks`], each output with its task.
pub(super) async fn results<T: DeserializeOwned>(
    shared: &Shared,
    parent: &Assignment,
    label: Label,
) -> Result<Vec<(T, ObjectRef)>, Failure> {
    let mut results = Vec::new();
    for (stage, outputs) in &parent.extension.finished {
        if stage.label == label {
            let tasks: Vec<T> = read_json(shared, &stage.payload).await?;
            results.extend(tasks.into_iter().zip(outputs.iter().cloned()));
        }
    }
    Ok(results)
}

/// The stages for `tasks`, whose payloads are lists of them. `needs` gives what a task requires of its node.
pub(super) async fn of_tasks<T: Serialize + Sync>(
    parent: Attempt<'_>,
    label: Label,
    tasks: &[T],
    needs: fn(&T) -> Option<Capability>,
) -> Result<TaskOutput, Failure> {
    let parts = json(&tasks)?.len().div_ceil(PAYLOAD_BYTES).min(MAX_PARTS);
    let size = tasks.len().div_ceil(parts);
    let mut groups: BTreeMap<Option<Capability>, Vec<&T>> = BTreeMap::new();
    for task in tasks {
        groups.entry(needs(task)).or_default().push(task);
    }
    let mut stages = Vec::new();
    for (needed, group) in groups {
        for part in group.chunks(size) {
            let payload = parent
                .shared
                .store
                .put(parent.key("json"), json(&part)?)
                .await;
            let payload = payload.map_err(|error| failure::of_store(&error))?;
            let mut stage = Stage::new(
                label,
                payload,
                u32::try_from(part.len()).unwrap_or(u32::MAX),
            );
            stage.requirement = needed.as_ref().map(Capability::requirement);
            stage.takes_slot = !matches!(needed, Some(Capability::Provider(_)));
            stages.push(stage);
        }
    }
    Ok(TaskOutput::Deferred(stages))
}

/// One of the tasks that [`of_tasks`] has stored.
pub(super) async fn task<T: DeserializeOwned>(
    attempt: Attempt<'_>,
    index: u32,
) -> Result<T, Failure> {
    let invalid = || failure::engine("the task is not in its stage");
    let stage = attempt
        .assignment
        .extension
        .stage
        .as_ref()
        .ok_or_else(invalid)?;
    let tasks: Vec<T> = read_json(attempt.shared, &stage.payload).await?;
    tasks.into_iter().nth(index as usize).ok_or_else(invalid)
}

/// A stage's JSON payload or output.
pub(super) async fn read_json<T: DeserializeOwned>(
    shared: &Shared,
    object: &ObjectRef,
) -> Result<T, Failure> {
    let bytes = verified(shared, object).await?;
    serde_json::from_slice(&bytes).map_err(|_| lost(&StoreError::Damaged(object.key.clone())))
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
        failure.path = Some(Cause::Stages.path());
    }
    failure
}
