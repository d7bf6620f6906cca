//! The overflow slot. A grant does not say which slot it is for: a run takes this one if no other is free.

use std::time::Instant;

use super::{Book, Effect, Phase, Run};
use crate::node::slots::{RunId, SlotClass, SlotIndex};
use crate::ports::Assignment;

impl Book {
    pub(super) fn take_overflow(&mut self, id: RunId, run: &[Assignment]) -> Option<SlotIndex> {
        self.may_overflow(run)
            .then(|| self.slots.take(id, SlotClass::Overflow))?
    }

    /// The overflow slot's worker may still be ending its last task. Handing the run back would have the leader grant it
    /// again immediately.
    pub(super) fn await_overflow_or_refuse(&mut self, run: &[Assignment], now: Instant) -> Effect {
        if !self.may_overflow(run) {
            return self.refuse(run);
        }
        self.runs.insert(
            RunId(self.next_run),
            Run::new(run, None, Phase::AwaitingSlot, now),
        );
        self.next_run += 1;
        Effect::Poll
    }

    /// Whether `run` is one task, and only other workspaces hold render slots.
    fn may_overflow(&self, run: &[Assignment]) -> bool {
        let [task] = run else {
            return false;
        };
        let holders = self.runs.iter().filter(|(id, _)| self.slots.holds(**id));
        let mut held = holders.flat_map(|(_, run)| run.pieces.first()).peekable();
        self.slots.has_overflow()
            && held.peek().is_some()
            && held.all(|piece| piece.assignment.workspace != task.workspace)
    }
}
