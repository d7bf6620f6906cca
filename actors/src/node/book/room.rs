//! What the leader may add to a node's work.

use std::time::{Duration, Instant};

use cluster::model::TaskKind;

use super::{Book, Phase, PieceState, Run};
use crate::node::slots::{RunId, SlotClass};

/// Longest time that a slot is kept free for what follows from an output that is being stored. A
/// large one may take minutes, and the slot would stand idle.
const SETTLING: Duration = Duration::from_secs(1);

impl Book {
    /// Slots the leader may fill.
    pub(crate) fn free_slots(&self) -> usize {
        if self.is_draining {
            0
        } else {
            let free = self.slots.free(SlotClass::Render) + self.ending().count();
            free.saturating_sub(self.awaiting_slots())
        }
    }

    /// Of [`Self::free_slots`], those whose last run is not reported yet, but will be soon.
    pub(crate) fn settling_slots(&self) -> usize {
        let settling = self.runs.values().filter(|run| run.is_settling());
        settling.count().min(self.free_slots())
    }

    /// Transfers the leader may add.
    pub(crate) fn free_transfers(&self) -> usize {
        if self.is_draining {
            return 0;
        }
        let under_way = self
            .runs
            .values()
            .filter(|run| run.is_transfer() && !run.is_call())
            .count();
        self.transfers.saturating_sub(under_way)
    }

    /// Runs whose outputs are all made: their child is ready again in a moment, and the
    /// inputs of the next run can be fetched meanwhile.
    pub(super) fn ending(&self) -> impl Iterator<Item = RunId> {
        self.runs
            .iter()
            .filter(|(id, run)| {
                !run.is_transfer()
                    && run.phase == Phase::WithChild { is_killed: false }
                    && !run.has(PieceState::Waiting)
                    && self.slots.holds(**id)
            })
            .map(|(&id, _)| id)
    }
}

impl Run {
    /// Its outputs are made and being stored, and other tasks of the job follow from them.
    fn is_settling(&self) -> bool {
        self.settles_until.is_some()
            && self.has(PieceState::Publishing)
            && !self.has(PieceState::Waiting)
    }

    /// An output of this kind was made at `now`.
    pub(super) fn settle(&mut self, kind: TaskKind, now: Instant) {
        // Nothing that needs a slot follows from the others.
        let is_followed = kind != TaskKind::Join && !kind.is_transfer();
        self.settles_until = is_followed.then_some(now + SETTLING);
    }

    /// Whether its slot has just been kept free for long enough.
    pub(super) fn has_settled(&mut self, now: Instant) -> bool {
        let was_settling = self.is_settling();
        let is_over = self.settles_until.take_if(|until| now >= *until);
        was_settling && is_over.is_some()
    }
}
