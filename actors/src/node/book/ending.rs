//! How runs end other than by finishing: standing still, revoked, failed; and how what is
//! left of them is forgotten.

use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use cluster::model::{Epoch, Failure, RunNumber, TaskRef};

use super::{Book, Effect, Phase, Piece, PieceState, Run, engine_error};
use crate::node::slots::RunId;

/// Beyond its own limits a slot gets this long before the node kills its child.
const WATCHDOG_GRACE: Duration = Duration::from_secs(15);

impl Book {
    /// The task that a run's worker is on, and whether its lease was revoked.
    pub(crate) fn current_task(&self, id: RunId) -> Option<(TaskRef, bool)> {
        let run = self.runs.get(&id)?;
        let piece = run.pieces.get(run.current).or(run.pieces.last())?;
        Some((
            piece.lease().0,
            run.phase == Phase::WithChild { is_killed: true },
        ))
    }

    /// Looks for runs that stand still where no slot can see it: while inputs are fetched,
    /// and when a slot itself hangs in a write to its child. Polls when a slot is no longer kept
    /// for what follows from its run.
    pub(crate) fn tick(&mut self, now: Instant) -> Vec<Effect> {
        let mut effects = Vec::new();
        let mut stalled = Vec::new();
        let watchdog = self.timings.stall + self.timings.ready + WATCHDOG_GRACE;
        for (&id, run) in &mut self.runs {
            if run.has_settled(now) {
                effects.push(Effect::Poll);
            }
            let quiet = now.saturating_duration_since(run.last_sign);
            match run.phase {
                Phase::Transferring | Phase::Downloading | Phase::Staging => {
                    let fetched = run.fetched.load(Ordering::Relaxed);
                    if fetched != run.fetched_seen {
                        run.fetched_seen = fetched;
                        run.last_sign = now;
                    } else if quiet >= self.timings.files_stall {
                        stalled.push((id, run.phase));
                    }
                }
                Phase::WithChild { .. } if quiet >= watchdog => {
                    run.last_sign = now;
                    effects.extend(run.slot.map(Effect::Kill));
                }
                // Probes have limits of their own, so a slot for this one comes free.
                Phase::AwaitingProbe
                | Phase::LookingUp
                | Phase::AwaitingSlot
                | Phase::WithChild { .. }
                | Phase::Over => {}
            }
        }
        for (id, phase) in stalled {
            let seconds = self.timings.files_stall.as_secs();
            effects.push(Effect::Abort(id));
            let failure = engine_error(format!("fetching inputs stalled for {seconds} s"));
            effects.extend(if phase == Phase::Transferring {
                self.transferred(id, Err(failure), now)
            } else if phase == Phase::Downloading {
                self.downloaded(id, Err(failure))
            } else {
                self.staged(id, Err(failure), now)
            });
        }
        let is_refused = |run: &Run| run.is_call() && !run.close_billing();
        if self.is_draining && self.runs.values().any(is_refused) {
            effects.extend(self.stop_without_blame(is_refused));
        }
        effects
    }

    /// Takes nothing new from now on. Transfers without a slot are handed back at once: a slow
    /// source could use up any grace. They are done elsewhere, or after the next start. A call whose request
    /// was sent continues, because it would be paid for twice.
    pub(crate) fn drain(&mut self) -> Vec<Effect> {
        self.is_draining = true;
        self.stop_without_blame(|run| run.slot.is_none() && !run.close_billing())
    }

    /// Hands back everything unfinished, without blame, and stops it.
    pub(crate) fn hand_back_all(&mut self) -> Vec<Effect> {
        self.stop_without_blame(|_| true)
    }

    /// Hands back a delivery that was stopped because the leader did not respond.
    pub(crate) fn fenced(&mut self, lease: (TaskRef, Epoch)) -> Vec<Effect> {
        self.stop_without_blame(|run| run.pieces.iter().any(|piece| piece.lease() == lease))
    }

    fn stop_without_blame(&mut self, is_meant: impl Fn(&Run) -> bool) -> Vec<Effect> {
        let waiting: Vec<_> = self
            .runs
            .values()
            .filter(|run| is_meant(run))
            .flat_map(|run| &run.pieces)
            .filter(|piece| piece.state == PieceState::Waiting)
            .map(Piece::lease)
            .collect();
        let mut effects = self.revoke(&waiting);
        self.handed_back.extend(waiting);
        effects.push(Effect::Poll);
        effects
    }

    /// Stops and forgets attempts. The output being worked on is stopped by killing the
    /// child: simple, and certain however deep in native code it is.
    pub(super) fn revoke(&mut self, leases: &[(TaskRef, Epoch)]) -> Vec<Effect> {
        if leases.is_empty() {
            return Vec::new();
        }
        self.reports
            .retain(|report| !leases.contains(&(report.task, report.epoch)));
        self.handed_back.retain(|lease| !leases.contains(lease));
        let mut effects = Vec::new();
        let mut over = Vec::new();
        for (&id, run) in &mut self.runs {
            let (current, mut hit_current, mut hit) = (run.current, false, false);
            for (index, piece) in run.pieces.iter_mut().enumerate() {
                if piece.state == PieceState::Ended || !leases.contains(&piece.lease()) {
                    continue;
                }
                hit = true;
                hit_current |= index == current && piece.state == PieceState::Waiting;
                piece.state = PieceState::Ended;
            }
            if !hit {
                continue;
            }
            match run.phase {
                Phase::Transferring
                | Phase::AwaitingProbe
                | Phase::LookingUp
                | Phase::AwaitingSlot
                | Phase::Downloading
                | Phase::Staging
                    if !run.has(PieceState::Waiting) =>
                {
                    run.phase = Phase::Over;
                    self.slots.release(id, true);
                    effects.push(Effect::Abort(id));
                }
                Phase::WithChild { is_killed: false } if hit_current => {
                    run.phase = Phase::WithChild { is_killed: true };
                    effects.extend(run.slot.map(Effect::Kill));
                    for piece in &mut run.pieces {
                        if piece.state == PieceState::Waiting {
                            piece.state = PieceState::Ended;
                            self.handed_back.push(piece.lease());
                        }
                    }
                }
                Phase::WithChild { is_killed: false } => effects.extend(stop_before(id, run)),
                Phase::Transferring
                | Phase::AwaitingProbe
                | Phase::LookingUp
                | Phase::AwaitingSlot
                | Phase::Downloading
                | Phase::Staging
                | Phase::WithChild { is_killed: true }
                | Phase::Over => {}
            }
            over.push(id);
        }
        for id in over {
            effects.extend(self.sweep(id));
        }
        effects.push(Effect::Poll);
        effects
    }

    /// Hands back what these runs have not begun, without blame: the output being worked on
    /// is finished, then the slot is free. One that the child has begun meanwhile is dropped.
    pub(super) fn hand_back(&mut self, runs: &[RunNumber]) -> Vec<Effect> {
        let mut effects = Vec::new();
        let mut has_any = false;
        for (&id, run) in &mut self.runs {
            let is_asked = run
                .pieces
                .first()
                .is_some_and(|piece| runs.contains(&piece.assignment.granted.run));
            // Before the child starts, a revoked first output would leave the run with nothing to do.
            let is_headless = run.staged.is_none()
                && run
                    .pieces
                    .first()
                    .is_some_and(|piece| piece.state == PieceState::Ended);
            if !is_asked || run.phase == Phase::Over || is_headless {
                continue;
            }
            let mut hit = false;
            for piece in run.pieces.iter_mut().skip(run.current + 1) {
                if piece.state == PieceState::Waiting {
                    piece.state = PieceState::Ended;
                    self.handed_back.push(piece.lease());
                    hit = true;
                }
            }
            if !hit {
                continue;
            }
            if run.phase == (Phase::WithChild { is_killed: false }) {
                effects.extend(stop_before(id, run));
            }
            has_any = true;
        }
        if has_any {
            effects.push(Effect::Poll);
        }
        effects
    }

    /// Blames output `blamed` of an ended run and hands back the rest of what waits.
    pub(super) fn fail(&mut self, id: RunId, blamed: usize, failure: Failure) -> Vec<Effect> {
        if let Some(run) = self.runs.get_mut(&id) {
            let mut failure = Some(failure);
            for (index, piece) in run.pieces.iter_mut().enumerate() {
                if piece.state != PieceState::Waiting {
                    continue;
                }
                piece.state = PieceState::Ended;
                match failure.take_if(|_| index >= blamed) {
                    Some(failure) => self.reports.push(piece.report(Err(failure))),
                    None => self.handed_back.push(piece.lease()),
                }
            }
        }
        let mut effects = self.sweep(id);
        effects.push(Effect::Poll);
        effects
    }

    /// Removes a run that is no longer needed.
    pub(super) fn sweep(&mut self, id: RunId) -> Vec<Effect> {
        let is_over = self
            .runs
            .get(&id)
            .is_some_and(|run| run.phase == Phase::Over && !run.has(PieceState::Publishing));
        if !is_over {
            return Vec::new();
        }
        let staged = self.runs.remove(&id).and_then(|run| run.staged);
        staged
            .map(|staged| Effect::Clean(id, staged))
            .into_iter()
            .collect()
    }
}

/// The order to the child to end its run early, if the tail of the run was taken away.
pub(super) fn stop_before(id: RunId, run: &Run) -> Option<Effect> {
    let last = run
        .pieces
        .iter()
        .rposition(|piece| piece.state == PieceState::Waiting);
    let end = last.map_or(run.current, |last| last + 1);
    let output = u32::try_from(end).ok()?;
    let slot = run.slot.filter(|_| end < run.pieces.len())?;
    Some(Effect::StopBefore {
        slot,
        run: id,
        output,
    })
}
