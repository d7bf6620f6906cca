//! How many unfinished rows a workspace may have.
//!
//! A row is stalled while it waits for a provider, a model or an upload. Such rows are limited separately, so that they
//! hold up only the batches that would add more of them. A row that waits for an origin may just have a broken link, so
//! it counts only against the queue.

use cluster::State;
use cluster::model::{JobStatus, NodeState, WorkspaceStatus};
use cluster::state::{Job, RenderBatch, Wait};

use crate::access::{awaits_provider, awaits_stage, will_call_provider};
use crate::context::Edge;

/// A workspace's unfinished rows: twice the cluster's slots, but at least this many.
const MIN_WINDOW: usize = 16;

/// Why a batch's next row has to wait.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Hold {
    Suspended,
    FirstRow,
    Capacity,
    EarlierBatch,
    SpeechProvider,
    Origin,
}

impl Hold {
    /// The `waiting_reason`.
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Suspended => "suspended",
            Self::FirstRow => "first_row",
            Self::Capacity => "capacity",
            Self::EarlierBatch => "earlier_batch",
            Self::SpeechProvider => "speech_provider",
            Self::Origin => Wait::Origin.name(),
        }
    }
}

#[derive(Debug, Default)]
struct Count {
    rows: usize,
    /// Those that count against `limits.queued_per_workspace`.
    queued: usize,
}

/// A workspace's unfinished rows, as one of its batches sees them.
#[derive(Debug, Default)]
struct Unfinished {
    all: Count,
    /// Rows that are not stalled.
    runnable: Count,
    /// Rows that are stalled or will call a provider, and all of the batch's own. Those that wait for an origin are only
    /// `queued`.
    slow: Count,
    awaiting_provider: usize,
    awaiting_origin: usize,
    /// Whether a row of this batch waits for an origin.
    has_own_origin_wait: bool,
    /// Whether the batch's next row is likely to stall.
    is_slow_batch: bool,
}

impl Unfinished {
    fn of(edge: &Edge, state: &State, batch: &RenderBatch) -> Self {
        let next = edge.inputs.next_rows.get(batch);
        let mut rows = Self {
            is_slow_batch: next.is_some_and(|row| row.cost.provider_characters > 0),
            ..Self::default()
        };
        for other in batches_of(state, &batch.new.workspace) {
            let is_own = other.new.id == batch.new.id;
            for job in other.running.iter().filter_map(|id| state.jobs.get(id)) {
                if awaits_origin(state, job) {
                    rows.all.queued += 1;
                    rows.slow.queued += 1;
                    rows.awaiting_origin += 1;
                    rows.has_own_origin_wait |= is_own;
                    continue;
                }
                let is_stalled = !job.waits_on.is_empty() || awaits_stage(job);
                let is_slow = is_stalled || will_call_provider(edge, job);
                let add_to = |count: &mut Count| {
                    count.rows += 1;
                    count.queued += usize::from(is_slow || job.status == JobStatus::Queued);
                };
                add_to(&mut rows.all);
                if !is_stalled {
                    add_to(&mut rows.runnable);
                }
                if is_slow || is_own {
                    add_to(&mut rows.slow);
                }
                rows.awaiting_provider += usize::from(awaits_provider(job));
                rows.is_slow_batch |= is_slow && is_own;
            }
        }
        rows
    }
}

/// Whether the job, or an import that it uses, was refused by an origin. That holds during its retries too.
fn awaits_origin(state: &State, job: &Job) -> bool {
    state.wait_of(job) == Some(Wait::Origin)
}

fn batches_of<'a>(state: &'a State, workspace: &'a str) -> impl Iterator<Item = &'a RenderBatch> {
    let batches = state.library.unfinished().map(|batch| &**batch);
    batches.filter(move |batch| batch.new.workspace == workspace)
}

/// The rows that have no render yet.
pub(super) fn waiting_rows(batch: &RenderBatch) -> usize {
    (batch.new.rows as usize).saturating_sub(batch.rows.len())
}

/// The rows that more slots would admit sooner.
pub(crate) fn rows_awaiting_capacity(edge: &Edge, state: &State, batch: &RenderBatch) -> usize {
    if edge.inputs.next_rows.is_over_quota(batch) {
        return 0;
    }
    match hold(edge, state, batch) {
        None | Some(Hold::Suspended | Hold::FirstRow | Hold::SpeechProvider | Hold::Origin) => 0,
        Some(Hold::Capacity | Hold::EarlierBatch) => waiting_rows(batch),
    }
}

/// Why the batch's next row has to wait, if it does.
pub(super) fn hold(edge: &Edge, state: &State, batch: &RenderBatch) -> Option<Hold> {
    if state.workspace_status(&batch.new.workspace) != WorkspaceStatus::Active {
        return Some(Hold::Suspended);
    }
    // Concurrent cache misses would each render the segments that all rows share.
    let mut running = batch.running.iter().filter_map(|id| state.jobs.get(id));
    if batch.completed == 0 && running.any(|job| !awaits_origin(state, job)) {
        return Some(Hold::FirstRow);
    }
    let slots = state
        .nodes
        .values()
        .filter(|node| node.state == NodeState::Ready)
        .map(|node| node.slots as usize);
    let window = MIN_WINDOW.max(2 * slots.sum::<usize>());
    let queue = edge.config().limits.queued_per_workspace.max(1);
    let half_queue = (queue / 2).max(1);
    let is_full = |count: &Count| count.rows >= window || count.queued >= half_queue;
    let rows = Unfinished::of(edge, state, batch);
    if rows.has_own_origin_wait && rows.awaiting_origin >= half_queue {
        return Some(Hold::Origin);
    }
    let is_behind_slow_rows = rows.is_slow_batch && is_full(&rows.slow);
    if is_behind_slow_rows && 2 * rows.awaiting_provider > rows.slow.rows + rows.awaiting_origin {
        return Some(Hold::SpeechProvider);
    }
    // The last quarter of the queue is for single renders.
    let fills_queue = rows.all.queued >= queue - queue / 4;
    if !(is_behind_slow_rows || is_full(&rows.runnable) || fills_queue) {
        return None;
    }
    let has_earlier = batches_of(state, &batch.new.workspace).any(|other| {
        other.new.id < batch.new.id
            && other.has_waiting_rows()
            && !edge.inputs.next_rows.is_over_quota(other)
    });
    Some(if has_earlier {
        Hold::EarlierBatch
    } else {
        Hold::Capacity
    })
}
