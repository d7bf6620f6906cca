//! Carries out the book's effects: tasks round the host, orders to the slots.

use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::time::Duration;

use cluster::model::{Cause, Failure, TaskKind, TaskOutput, longest_transfer};
use futures::FutureExt as _;
use ractor::ActorRef;

use super::book::{Effect, engine_error};
use super::slots::{RunId, SlotIndex};
use super::{NodeActorState, NodeMsg};
use crate::ports::Assignment;
use crate::slot::{Execute, SlotEvent};

impl NodeActorState {
    pub(super) fn carry_out(&mut self, effect: Effect, myself: &ActorRef<NodeMsg>) {
        let myself = myself.clone();
        match effect {
            Effect::Transfer {
                run,
                assignment,
                moved,
            } => {
                let task = assignment.granted.task;
                let epoch = assignment.granted.epoch;
                let fence = self.fence.clone();
                let transfer = caught(self.args.host.transfer(*assignment, moved));
                self.spawn(run, async move {
                    let result = match task.kind {
                        TaskKind::Deliver => fence.guard(transfer).await,
                        _ => Some(transfer.await),
                    };
                    let _ = myself.cast(match result {
                        Some(result) => NodeMsg::Transferred(run, result),
                        None => NodeMsg::Fenced(task, epoch),
                    });
                });
            }
            Effect::Stage {
                run,
                slot,
                assignments,
                to_probe,
                fetched,
            } => {
                let host = Arc::clone(&self.args.host);
                self.spawn(run, async move {
                    let missing = async {
                        host.missing_sources(&assignments, Arc::clone(&fetched))
                            .await
                    };
                    let _ = if let Ok(Some(download)) = caught(missing.map(Ok)).await {
                        let _ = myself.cast(NodeMsg::Downloading(run));
                        myself.cast(NodeMsg::Downloaded(run, caught(download).await))
                    } else {
                        let staging =
                            async { host.stage(slot, assignments, to_probe, fetched).await };
                        myself.cast(NodeMsg::Staged(run, caught(staging).await))
                    };
                });
            }
            Effect::LookUp(run, assignment) => self.look_up(run, *assignment, myself),
            Effect::Proceed { slot, run, output } => {
                if let Some(slot) = self.slots.get(slot) {
                    slot.proceed(run, output);
                }
            }
            Effect::Abort(run) => self.abort(run),
            Effect::Start {
                slot,
                run,
                order,
                limits,
            } => {
                if let Some(slot) = self.slots.get(slot) {
                    let is_gated = self.book.caches_outputs && limits.len() > 1;
                    slot.execute(Execute {
                        run,
                        job: self.book.job_of(run),
                        order,
                        limits,
                        is_gated,
                    });
                }
            }
            Effect::StopBefore { slot, run, output } => {
                if let Some(slot) = self.slots.get(slot) {
                    slot.stop_before(run, output);
                }
            }
            Effect::Kill(slot) => {
                if let Some(slot) = self.slots.get(slot) {
                    slot.kill();
                }
            }
            Effect::Publish {
                run,
                output,
                assignment,
                scratch,
                body,
            } => {
                // A film is about as large as its parts.
                let parts = assignment.inputs.iter().map(|input| input.size);
                let moving = longest_transfer(parts.sum());
                let limit = self.args.timings.publish_limit + moving;
                let publishing = self.args.host.publish(*assignment, scratch, body);
                self.spawn(run, async move {
                    let result = stored(publishing, limit).await;
                    let _ = myself.cast(NodeMsg::Published(run, output, result));
                });
            }
            Effect::Clean(run, staged) => {
                self.abort(run);
                let host = Arc::clone(&self.args.host);
                // Not one of the run's tasks: it must outlive them.
                self.tasks
                    .spawn(async move { host.clean(staged.scratch).await });
            }
            Effect::Poll => self.polls.is_wanted = true,
        }
    }

    /// A lookup that fails or is slow is a miss: a worker that waits for it must not count as stalled.
    fn look_up(&mut self, run: RunId, assignment: Assignment, myself: ActorRef<NodeMsg>) {
        let lease = (assignment.granted.task, assignment.granted.epoch);
        let lookup = caught(self.args.host.cached_output(assignment).map(Ok));
        let lookup = tokio::time::timeout(self.args.timings.stall / 4, lookup);
        self.spawn(run, async move {
            let hit = lookup.await.ok().and_then(Result::ok).flatten();
            let _ = myself.cast(NodeMsg::LookedUp(run, lease, hit));
        });
    }

    /// Adds a worker's CPU time to the attempt that `event` is about. Its start-up counts for none.
    pub(super) fn charge_worker(&mut self, slot: SlotIndex, event: &SlotEvent) {
        let attempt = match *event {
            SlotEvent::Progress { run, output, .. }
            | SlotEvent::Output { run, output, .. }
            | SlotEvent::Failed { run, output, .. } => self.book.epoch_of(run, output),
            SlotEvent::Ready => None,
            _ => return,
        };
        if let Some(pid) = self.slots.get(slot).and_then(crate::slot::SlotHandle::pid) {
            self.costs.sample(slot, pid, attempt);
        }
    }

    /// Logs and counts a worker's death, if `event` is one.
    pub(super) fn report_worker_death(&self, slot: SlotIndex, event: &SlotEvent) {
        let (task, reason) = match event {
            SlotEvent::Down { reason } => (None, reason),
            SlotEvent::Died { run, reason } => (self.book.current_task(*run), reason),
            _ => return,
        };
        let node = self.args.info.id.0;
        let cause = match task {
            Some((task, true)) => {
                tracing::info!(node, slot, job = %task.job, task = ?task.kind, "worker killed: its task was revoked");
                "revoked"
            }
            Some((task, false)) => {
                tracing::warn!(node, slot, job = %task.job, task = ?task.kind, reason, "worker died");
                "task"
            }
            None => {
                tracing::warn!(node, slot, reason, "worker is down");
                "idle"
            }
        };
        self.args.host.worker_died(cause);
    }

    fn spawn(&mut self, run: RunId, work: impl Future<Output = ()> + Send + 'static) {
        let handle = self.tasks.spawn(work);
        let handles = self.work.entry(run).or_default();
        handles.retain(|handle| !handle.is_finished());
        handles.push(handle);
    }

    fn abort(&mut self, run: RunId) {
        for handle in self.work.remove(&run).into_iter().flatten() {
            handle.abort();
        }
    }
}

/// The result of what the host does for a task. A panic is a failure: without any result the task would stay leased
/// until the deadline of its job.
async fn caught<T>(work: impl Future<Output = Result<T, Failure>>) -> Result<T, Failure> {
    let result = AssertUnwindSafe(work).catch_unwind().await;
    result.unwrap_or_else(|_| {
        let message = "the server panicked while transferring this task's files";
        Err(engine_error(message.to_owned()))
    })
}

/// The result of storing an output, which may take `limit`.
async fn stored(
    publishing: impl Future<Output = Result<TaskOutput, Failure>>,
    limit: Duration,
) -> Result<TaskOutput, Failure> {
    let result = tokio::time::timeout(limit, caught(publishing)).await;
    result.unwrap_or_else(|_| {
        Err(Failure {
            code: "storage_unavailable".to_owned(),
            path: Some(Cause::Store.path()),
            ..engine_error("timed out storing an output".to_owned())
        })
    })
}
