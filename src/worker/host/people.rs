//! Pins a render with `remove_background` to the nodes whose model gives the same results, so that its segments match.

use actors::ports::Assignment;
use cluster::model::{Digest, Failure, Requirement, Stage, TaskOutput};
use framelane_composition::capability::{Capability, REMOVE_BACKGROUND};

use super::Shared;
use crate::composition::Composition;
use crate::failure;

/// The requirement that only nodes with this digest of the model meet.
pub(super) fn requirement(model: Digest) -> Requirement {
    Capability::People.requirement().of_version(model)
}

/// What a prepare reports before it can plan: a pin to this node's model, or without one to any. `None`: it can plan.
pub(super) fn pin(
    shared: &Shared,
    prepare: &Assignment,
    composition: &Composition,
) -> Result<Option<TaskOutput>, Failure> {
    if composition.first_cutout().is_none() {
        return Ok(None);
    }
    let wanted = shared
        .people_model
        .map_or_else(|| Capability::People.requirement(), requirement);
    let mut stages = prepare.extension.finished.iter().rev();
    let current = stages.find_map(|(stage, _)| stage.as_pin());
    if current.is_none_or(|pin| pin.capability != wanted.capability) {
        let pin = Stage::pin(REMOVE_BACKGROUND, prepare.request.clone(), wanted);
        return Ok(Some(TaskOutput::Deferred(vec![pin])));
    }
    // Without the model, the leader has an inventory from before this node's restart.
    shared
        .people_model
        .map(|_| None)
        .ok_or_else(|| failure::engine(wanted.advice))
}
