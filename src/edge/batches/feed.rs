//! The leader admits the rows of batches a few at a time. Queuing all of them would fill the workspace's queue, and start
//! every render's deadline. Each workspace has its own rounds, so none waits for another's rows.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use actors::ports::Leadership;
use cluster::State;
use cluster::command::Command;
use cluster::model::{BatchId, JobError, JobStatus, Origin};
use cluster::state::RenderBatch;
use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::hold::{hold, waiting_rows};
use super::inputs::Reader;
use crate::access::check_plans;
use crate::context::Edge;
use crate::error::{ApiError, Code};
use crate::renders::{admit, adopt_renders};
use crate::telemetry::metrics;

/// The pause after a row was not admitted, and the longest wait for a change.
const RETRY: Duration = Duration::from_secs(1);

/// The leader's part of admission, until `stop` is cancelled: feeds batches, checks plans against a strict quota, and
/// adopts the destinations of earlier renders.
pub async fn feed_batches(edge: Edge, stop: CancellationToken) {
    let checks = stop.run_until_cancelled(check_plans(&edge));
    let adoptions = stop.run_until_cancelled(Box::pin(adopt_renders(&edge)));
    futures::future::join3(feed(&edge, &stop), checks, adoptions).await;
}

async fn feed(edge: &Edge, stop: &CancellationToken) {
    let mut applied = edge.parts.coordinator.applied();
    let mut paused = BTreeMap::<BatchId, Instant>::new();
    let mut rounds = FuturesUnordered::new();
    // The workspaces of these rounds.
    let mut busy = BTreeSet::<String>::new();
    while !stop.is_cancelled() {
        applied.mark_unchanged();
        let state = edge.state();
        let library = &state.library;
        edge.inputs.evict_stale(&state);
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
        if leads {
            for (workspace, batches) in next_rounds(edge, &state, &paused, &busy) {
                for batch in &batches {
                    paused.remove(&batch.new.id);
                }
                busy.insert(workspace.clone());
                rounds.push(feed_round(edge.clone(), workspace, batches));
            }
        }
        drop(state);
        tokio::select! {
            () = stop.cancelled() => return,
            Some((workspace, rejected)) = rounds.next() => {
                busy.remove(&workspace);
                paused.extend(rejected);
            }
            Ok(()) = applied.changed() => {}
            () = tokio::time::sleep(RETRY) => {}
        }
    }
}

/// Up to two batches for each workspace that is not `busy`: the one that has been `paused` longest, and the oldest that is
/// not paused. So no number of paused batches holds up the others.
fn next_rounds(
    edge: &Edge,
    state: &State,
    paused: &BTreeMap<BatchId, Instant>,
    busy: &BTreeSet<String>,
) -> BTreeMap<String, Vec<Arc<RenderBatch>>> {
    let mut due: Vec<&Arc<RenderBatch>> = Vec::new();
    let mut others: Vec<&Arc<RenderBatch>> = Vec::new();
    for batch in state.library.unfinished() {
        match paused.get(&batch.new.id) {
            None => others.push(batch),
            Some(since) if since.elapsed() >= RETRY => due.push(batch),
            Some(_) => {}
        }
    }
    due.sort_by_key(|batch| paused.get(&batch.new.id).copied());
    let mut rounds = BTreeMap::<String, Vec<_>>::new();
    for batches in [due, others] {
        let mut served = BTreeSet::from_iter(busy);
        for batch in batches {
            let workspace = &batch.new.workspace;
            if batch.has_waiting_rows()
                && !served.contains(workspace)
                && hold(edge, state, batch).is_none()
            {
                served.insert(workspace);
                rounds
                    .entry(workspace.clone())
                    .or_default()
                    .push(Arc::clone(batch));
            }
        }
    }
    rounds
}

/// Tries one row of each batch. Returns the workspace, and the batches to pause.
async fn feed_round(
    edge: Edge,
    workspace: String,
    batches: Vec<Arc<RenderBatch>>,
) -> (String, Vec<(BatchId, Instant)>) {
    let mut rejected = Vec::new();
    for batch in batches {
        if let Err(error) = admit_row(&edge, &batch).await {
            fail_if_lasting(&edge, &batch, &error).await;
            rejected.push((batch.new.id, Instant::now()));
        }
    }
    (workspace, rejected)
}

/// Submits the next row, unless it turns out to be held.
async fn admit_row(edge: &Edge, batch: &RenderBatch) -> Result<(), ApiError> {
    if let Some(row) = row_over_quota(edge, batch) {
        let message = format!(
            "row {} has exceeded the render quota; raise the quota, and retry the batch",
            row + 1
        );
        return Err(ApiError::new(Code::QuotaExceeded, message));
    }
    if edge.inputs.next_rows.get(batch).is_some() {
        edge.would_admit_next_row(batch, Reader::Feed).await?;
    }
    let checked = edge.expand_next_row(batch, Reader::Feed).await?;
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

/// The index of a row whose plan has exceeded a strict quota. Later rows would pay for their speech only to fail too.
fn row_over_quota(edge: &Edge, batch: &RenderBatch) -> Option<u32> {
    if !edge.quota_of(&batch.new.workspace).strict {
        return None;
    }
    let state = edge.state();
    let rows = batch.rows.iter().rev();
    rows.filter(|(_, (_, status))| *status == JobStatus::Failed)
        .take(batch.failed as usize)
        .find_map(|(index, (job, _))| {
            let error = state.jobs.get(job)?.error.as_ref()?;
            (error.code == Code::QuotaExceeded.as_str()).then_some(*index)
        })
}

/// Fails a batch whose input is lost, that has a row over the quota, or whose next row is invalid or exceeds a whole quota.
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
        Code::ValidationFailed | Code::Internal | Code::ArtifactExpired => true,
        // Failing cancels the rows in progress, whose speech may be paid for.
        Code::QuotaExceeded if batch.running.is_empty() => {
            let quota = edge.quota_of(&batch.new.workspace);
            let row = edge.inputs.next_rows.get(batch);
            row.is_some_and(|row| quota.never_admits(row.cost))
                || row_over_quota(edge, batch).is_some()
        }
        _ => false,
    };
    // Other errors are limits that a batch waits for, or concern the whole cluster.
    let is_failure = is_lasting || error.code() == Code::NotReady;
    if !is_failure {
        return tracing::debug!(batch = %id, message, "batch paused");
    }
    metrics::operations::loop_item_failed("batch_feed");
    if !is_lasting {
        return tracing::warn!(batch = %id, message, "batch paused");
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
