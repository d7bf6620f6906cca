//! The leader admits the rows of batches a few at a time. Queuing all of them would fill the workspace's queue, and start
//! every render's deadline.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use actors::ports::Leadership;
use cluster::State;
use cluster::command::Command;
use cluster::model::{JobError, JobStatus, NodeState, Origin};
use cluster::state::RenderBatch;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use crate::context::Edge;
use crate::error::{ApiError, Code};
use crate::renders::admit;
use crate::telemetry::metrics;

/// A workspace's unfinished rows: twice the cluster's slots, but at least this many.
const MIN_WINDOW: usize = 16;
/// The pause after a row was not admitted, and the longest wait for a change.
const RETRY: Duration = Duration::from_secs(1);
/// The only reason for a [`hold`] that more slots do not shorten.
const FIRST_ROW: &str = "first_row";

/// Feeds batches whenever this process leads, until `stop` is cancelled.
pub async fn feed_batches(edge: Edge, stop: CancellationToken) {
    let mut applied = edge.parts.coordinator.applied();
    let mut paused = BTreeMap::<String, Instant>::new();
    loop {
        applied.mark_unchanged();
        let state = edge.state();
        let library = &state.library;
        edge.inputs.retain(|id| {
            library
                .batches
                .get(id)
                .is_some_and(|batch| !batch.is_purged)
        });
        let waiting = library.unfinished().map(|batch| waiting_rows(batch));
        metrics::operations::library(
            library.projects.len(),
            library.open_batches.len(),
            waiting.sum(),
        );
        paused.retain(|_, since| since.elapsed() < RETRY);
        let leads = matches!(
            *edge.parts.coordinator.leadership().borrow(),
            Leadership::Leader { .. }
        );
        // One row for each workspace, from its oldest batch that can take one.
        let mut next = BTreeMap::new();
        for batch in library
            .unfinished()
            .filter(|batch| leads && batch.has_waiting_rows())
        {
            let workspace = &batch.new.workspace;
            if !paused.contains_key(workspace)
                && !next.contains_key(workspace)
                && hold(&edge, &state, batch).is_none()
            {
                next.insert(workspace, batch);
            }
        }
        for (workspace, batch) in next {
            if let Err(error) = admit_row(&edge, batch).await {
                fail_if_lasting(&edge, batch, &error).await;
                paused.insert(workspace.clone(), Instant::now());
            }
        }
        drop(state);
        tokio::select! {
            () = stop.cancelled() => return,
            Ok(()) = applied.changed() => {}
            () = tokio::time::sleep(RETRY) => {}
        }
    }
}

/// The rows that have no render yet.
fn waiting_rows(batch: &RenderBatch) -> usize {
    (batch.new.rows as usize).saturating_sub(batch.rows.len())
}

/// The rows that more slots would admit sooner.
pub(crate) fn rows_awaiting_capacity(edge: &Edge, state: &State, batch: &RenderBatch) -> usize {
    match hold(edge, state, batch) {
        None | Some(FIRST_ROW) => 0,
        Some(_) => waiting_rows(batch),
    }
}

/// Why the batch's next row has to wait for other rows.
pub(super) fn hold(edge: &Edge, state: &State, batch: &RenderBatch) -> Option<&'static str> {
    // Concurrent cache misses would each render the segments that all rows share.
    if batch.completed == 0 && !batch.running.is_empty() {
        return Some(FIRST_ROW);
    }
    let own = || {
        state
            .library
            .unfinished()
            .filter(|other| other.new.workspace == batch.new.workspace)
    };
    let running = || {
        own()
            .flat_map(|batch| &batch.running)
            .filter_map(|id| state.jobs.get(id))
    };
    let slots = state
        .nodes
        .values()
        .filter(|node| node.state == NodeState::Ready)
        .map(|node| node.slots as usize);
    let is_full = running().count() >= MIN_WINDOW.max(2 * slots.sum::<usize>())
        || running()
            .filter(|job| job.status == JobStatus::Queued)
            .count()
            >= (edge.config().limits.queued_per_workspace / 2).max(1);
    let has_earlier = || own().any(|other| other.new.id < batch.new.id && other.has_waiting_rows());
    is_full.then(|| {
        if has_earlier() {
            "earlier_batch"
        } else {
            "capacity"
        }
    })
}

async fn admit_row(edge: &Edge, batch: &Arc<RenderBatch>) -> Result<(), ApiError> {
    let (new, index) = (Arc::clone(&batch.new), batch.next_row);
    let window = edge.window(batch, index).await?;
    let shared = edge.clone();
    let check = move || {
        let row = window.row(index).ok_or_else(ApiError::internal)?;
        let mut checked = shared.check_render(
            &new.workspace,
            &window.template,
            &[row, &window.values],
            window.base.clone(),
        )?;
        let composition = &mut checked.composition;
        composition.priority = window.priority;
        composition.webhook_url = composition
            .webhook_url
            .take()
            .or_else(|| new.webhook_url.clone());
        Ok::<_, ApiError>(checked)
    };
    let new = &batch.new;
    let checked = edge.pool.run(&new.workspace, check).await??;
    let origin = Origin {
        project: new.project,
        batch: Some((new.id, index)),
    };
    admit(edge, &new.workspace, checked, None, Some(origin))
        .await
        .map(drop)
}

/// Fails a batch whose input is lost, or whose rows are invalid under changed settings.
async fn fail_if_lasting(edge: &Edge, batch: &RenderBatch, error: &ApiError) {
    let (id, message) = (
        batch.new.id,
        format!(
            "failed to submit row {}: {}",
            batch.next_row + 1,
            error.reason()
        ),
    );
    if !matches!(error.code(), Code::ValidationFailed | Code::Internal) {
        return tracing::debug!(batch = %id, message, "batch paused");
    }
    tracing::warn!(batch = %id, message, "batch failed");
    let error = JobError {
        code: error.code().as_str().to_owned(),
        message: message.chars().take(500).collect(),
        path: None,
    };
    let command = Command::StopBatch {
        batch: id,
        workspace: batch.new.workspace.clone(),
        error: Some(error),
    };
    // If this is not committed, the next attempt fails in the same way.
    let _ = edge.propose(command).await;
}
