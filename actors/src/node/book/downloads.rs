//! Runs whose sources are not on the node yet: they give their slot to other work until the download ends.

use std::sync::Arc;
use std::time::Instant;

use cluster::model::Failure;

use super::{Book, Effect, Phase, PieceState, Run};
use crate::node::slots::{RunId, SlotClass, SlotIndex};
use crate::ports::{Assignment, SourcePins};

/// Runs per slot that may wait for sources. Further ones keep their slot, or a node with a slow network would collect the
/// whole queue.
const MAX_PARKED_PER_SLOT: usize = 8;

impl Book {
    /// Staging has found sources missing.
    pub(crate) fn downloading(&mut self, id: RunId) -> Vec<Effect> {
        let parked = self
            .runs
            .values()
            .filter(|run| run.slot.is_none() && !run.is_transfer());
        let may_park = parked.count() < MAX_PARKED_PER_SLOT * self.slots.states().len();
        let Some(run) = self
            .runs
            .get_mut(&id)
            .filter(|run| run.phase == Phase::Staging)
        else {
            return Vec::new();
        };
        run.phase = Phase::Downloading;
        if may_park && !run.is_transfer() {
            run.slot = None;
            self.slots.release(id, true);
        }
        vec![Effect::Poll]
    }

    /// The sources are on the node, or cannot be had.
    pub(crate) fn downloaded(
        &mut self,
        id: RunId,
        result: Result<SourcePins, Failure>,
    ) -> Vec<Effect> {
        let Some(run) = self
            .runs
            .get_mut(&id)
            .filter(|run| run.phase == Phase::Downloading)
        else {
            return Vec::new();
        };
        match result {
            Ok(pins) => {
                run.pins = Some(pins);
                run.phase = Phase::AwaitingSlot;
                Vec::new()
            }
            Err(failure) => {
                run.phase = Phase::Over;
                self.slots.release(id, true);
                self.fail(id, 0, failure)
            }
        }
    }

    /// Gives free slots to the runs whose sources have arrived, oldest first.
    pub(crate) fn resume(&mut self, now: Instant) -> Vec<Effect> {
        let awaiting = self
            .runs
            .iter()
            .filter(|(_, run)| run.phase == Phase::AwaitingSlot);
        let awaiting: Vec<_> = awaiting
            .map(|(&id, run)| (id, run.slot, run.waiting()))
            .collect();
        let mut effects = Vec::new();
        for (id, slot, tasks) in awaiting {
            let slot = slot
                .or_else(|| self.slots.take(id, SlotClass::Render))
                .or_else(|| self.take_overflow(id, &tasks));
            if let Some((slot, run)) = slot.zip(self.runs.get_mut(&id)) {
                effects.extend([run.stage(id, slot, now), Effect::Poll]);
            }
        }
        effects
    }

    pub(super) fn awaiting_slots(&self) -> usize {
        self.runs
            .values()
            .filter(|run| run.phase == Phase::AwaitingSlot)
            .count()
    }
}

impl Run {
    fn waiting(&self) -> Vec<Assignment> {
        let waiting = self
            .pieces
            .iter()
            .filter(|piece| piece.state == PieceState::Waiting);
        waiting.map(|piece| piece.assignment.clone()).collect()
    }

    /// Starts staging the outputs that are still wanted.
    pub(super) fn stage(&mut self, id: RunId, slot: SlotIndex, now: Instant) -> Effect {
        self.pieces
            .retain(|piece| piece.state == PieceState::Waiting);
        self.slot = Some(slot);
        self.phase = Phase::Staging;
        self.last_sign = now;
        Effect::Stage {
            run: id,
            slot,
            assignments: self.waiting(),
            to_probe: self.to_probe.take(),
            fetched: Arc::clone(&self.fetched),
        }
    }
}
