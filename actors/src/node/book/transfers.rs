//! Transfers in the book: bytes that move without a slot, and the wait of an ingest for a slot
//! whose child looks at what came.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Instant;

use cluster::model::Failure;

use super::{Book, Effect, Phase, PieceState, Run};
use crate::node::slots::{RunId, SlotClass};
use crate::ports::{Assignment, Transferred};

impl Book {
    /// Begins to move the bytes of a transfer; `run` is that one task.
    pub(super) fn begin_transfer(&mut self, run: Vec<Assignment>, now: Instant) -> Option<Effect> {
        let is_call = run.iter().all(|one| one.granted.task.kind.is_call());
        if self.free_transfers() == 0 && !is_call {
            return Some(self.refuse(&run));
        }
        let assignment = run.into_iter().next()?;
        let id = RunId(self.next_run);
        self.next_run += 1;
        let known = Run::new(
            std::slice::from_ref(&assignment),
            None,
            Phase::Transferring,
            now,
        );
        let moved = Arc::clone(&known.fetched);
        self.runs.insert(id, known);
        Some(Effect::Transfer {
            run: id,
            assignment: Box::new(assignment),
            moved,
        })
    }

    /// The bytes of a transfer were moved, or cannot be.
    pub(crate) fn transferred(
        &mut self,
        id: RunId,
        result: Result<Transferred, Failure>,
        now: Instant,
    ) -> Vec<Effect> {
        let run = self.runs.get_mut(&id);
        // Else it was given up at the moment at which it ended.
        let Some(run) = run.filter(|run| run.phase == Phase::Transferring) else {
            return Vec::new();
        };
        let output = match result {
            Ok(Transferred::ToProbe(to_probe)) => {
                run.phase = Phase::AwaitingProbe;
                run.to_probe = Some(to_probe);
                return self.start_probes(now);
            }
            Ok(Transferred::Done(output)) => *output,
            Err(failure) => {
                run.phase = Phase::Over;
                return self.fail(id, 0, failure);
            }
        };
        run.phase = Phase::Over;
        if let Some(piece) = run
            .pieces
            .first_mut()
            .filter(|piece| piece.state == PieceState::Waiting)
        {
            piece.state = PieceState::Ended;
            self.outputs_made += 1;
            self.reports.push(piece.report(Ok(output)));
        }
        let mut effects = self.sweep(id);
        effects.push(Effect::Poll);
        effects
    }

    /// Gives free slots for probing to the transfers that wait for one.
    pub(super) fn start_probes(&mut self, now: Instant) -> Vec<Effect> {
        let runs = &self.runs;
        self.probed
            .retain(|workspace| runs.values().any(|run| run.workspace() == workspace));
        let mut effects = Vec::new();
        while let Some(id) = self.next_to_probe()
            && let Some(slot) = self.slots.take(id, SlotClass::Probe)
            && let Some(run) = self.runs.get_mut(&id)
        {
            self.probed.note(run.workspace());
            effects.push(run.stage(id, slot, now));
        }
        effects
    }

    /// Of the transfers that wait for a slot: of the workspace with fewest such slots, then of the
    /// one that has waited longest for one, the oldest.
    fn next_to_probe(&self) -> Option<RunId> {
        let mut probing: BTreeMap<&str, usize> = BTreeMap::new();
        for run in self.runs.values() {
            if run.is_transfer() && run.slot.is_some() && run.phase != Phase::Over {
                *probing.entry(run.workspace()).or_default() += 1;
            }
        }
        let waiting = self.runs.iter();
        waiting
            .filter(|(_, run)| run.phase == Phase::AwaitingProbe)
            .min_by_key(|(id, run)| {
                let workspace = run.workspace();
                let load = probing.get(workspace).copied().unwrap_or(0);
                (load, self.probed.rank(workspace), **id)
            })
            .map(|(id, _)| *id)
    }
}
