//! The leader admits the rows of batches a few at a time. Queuing all of them would fill the workspace's queue, and start
//! every render's deadline.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use actors::ports::Leadership;
use cluster::State;
use cluster::command::Command;
use cluster::model::{BatchId, JobError, Origin};
use cluster::state::RenderBatch;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::hold::{hold, waiting_rows};
use crate::context::Edge;
use crate::error::{ApiError, Code};
use crate::renders::admit;
use crate::telemetry::metrics;

/// The pause after a row was not admitted, and the longest wait for a change.
const RETRY: Duration = Duration::from_secs(1);

/// Feeds batches whenever this process leads, until `stop` is cancelled.
pub async fn feed_batches(edge: Edge, stop: CancellationToken) {
    let mut applied = edge.parts.coordinator.applied();
    let mut paused = BTreeMap::<BatchId, Instant>::new();
    while !stop.is_cancelled() {
        applied.mark_unchanged();
        let state = edge.state();
        let library = &state.library;
        edge.inputs.retain(|id| {
            library
                .batches
                .get(id)
                .is_some_and(|batch| !batch.is_purged)
        });
        edge.inputs.next_rows.evict_finished(&state);
        let waiting = library.unfinished().map(|batch| waiting_rows(batch));
        metrics::operations::library(
            library.projects.len(),
            library.open_batches.len(),
            waiting.sum(),
        );
        paused.retain(|id, _| library.open_batches.contains_key(id));
        let leads = matches!(
            *edge.parts.coordinator.leadership().borrow(),
            Leadership::Leader { .. }
        );
        if leads && feed_round(&edge, &state, &mut paused).await {
            // A rejected row changes no state, and the next batch must not wait for a change.
            tokio::task::yield_now().await;
            continue;
        }
        drop(state);
        tokio::select! {
            () = stop.cancelled() => return,
            Ok(()) = applied.changed() => {}
            () = tokio::time::sleep(RETRY) => {}
        }
    }
}

/// Tries up to two rows for each workspace: one of the batch that has been `paused` longest, and one of the oldest that
/// is not paused. So no number of paused batches holds up the others. Returns whether any row was tried.
async fn feed_round(edge: &Edge, state: &State, paused: &mut BTreeMap<BatchId, Instant>) -> bool {
    let mut due: Vec<&RenderBatch> = Vec::new();
    let mut others: Vec<&RenderBatch> = Vec::new();
    for batch in state.library.unfinished() {
        match paused.get(&batch.new.id) {
            None => others.push(batch),
            Some(since) if since.elapsed() >= RETRY => due.push(batch),
            Some(_) => {}
        }
    }
    due.sort_by_key(|batch| paused.get(&batch.new.id).copied());
    let mut has_tried = false;
    for batches in [due, others] {
        let mut served = BTreeSet::new();
        for batch in batches {
            if !batch.has_waiting_rows()
                || served.contains(&batch.new.workspace)
                || hold(edge, state, batch).is_some()
            {
                continue;
            }
            served.insert(&batch.new.workspace);
            has_tried = true;
            paused.remove(&batch.new.id);
            if let Err(error) = admit_row(edge, batch).await {
                fail_if_lasting(edge, batch, &error).await;
                paused.insert(batch.new.id, Instant::now());
            }
        }
    }
    has_tried
}

/// Submits the next row, unless it turns out to be held.
async fn admit_row(edge: &Edge, batch: &RenderBatch) -> Result<(), ApiError> {
    if edge.inputs.next_rows.get(batch).is_some() {
        edge.would_admit_next_row(batch).await?;
    }
    let checked = edge.expand_next_row(batch).await?;
    // Only now is it known whether the row calls a provider.
    if hold(edge, &edge.state(), batch).is_some() {
        return Ok(());
    }
    let new = &batch.new;
    let origin = Origin {
        project: new.project,
        batch: Some((new.id, batch.next_row)),
    };
    admit(edge, &new.workspace, checked, None, Some(origin))
        .await
        .map(drop)
}

/// Fails a batch whose input is lost, or whose next row is invalid or exceeds a whole quota under changed settings.
async fn fail_if_lasting(edge: &Edge, batch: &RenderBatch, error: &ApiError) {
    let (id, message) = (
        batch.new.id,
        format!(
            "failed to submit row {}: {}",
            batch.next_row + 1,
            error.reason()
        ),
    );
    let is_lasting = match error.code() {
        Code::ValidationFailed | Code::Internal => true,
        // Failing cancels the rows in progress, whose speech may be paid for.
        Code::QuotaExceeded if batch.running.is_empty() => {
            let quota = &edge.config().quota;
            let row = edge.inputs.next_rows.get(batch);
            row.is_some_and(|row| quota.never_admits(&batch.new.workspace, row.cost))
        }
        _ => false,
    };
    if !is_lasting {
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
