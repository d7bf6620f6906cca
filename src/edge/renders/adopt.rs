//! The leader reads the destinations of renders that were admitted below level 26 from their stored requests. Those
//! renders then take part in the order of deliveries, and keep their undelivered outputs.

use std::sync::Arc;
use std::time::Duration;

use actors::ports::Leadership;
use cluster::command::{Adoption, Command};
use cluster::state::Job;
use futures::{StreamExt as _, stream};

use crate::accepted::AcceptedRequest;
use crate::context::Edge;
use crate::error::{ApiError, Code};
use crate::telemetry::metrics;

/// The renders of one log entry.
const RENDERS: usize = 256;
const CONCURRENT_READS: usize = 16;
/// The wait after a round that has adopted nothing.
const PAUSE: Duration = Duration::from_secs(1);

impl Edge {
    /// A 503 for a retry until all keys are known, because its delivery could replace the file of a later render.
    pub(crate) fn ensure_adopted(&self) -> Result<(), ApiError> {
        if self.state().unadopted().next().is_none() {
            return Ok(());
        }
        let problem =
            "after the upgrade, the leader is still reading the destinations of earlier renders";
        let message = format!("Cannot retry yet: {problem}.");
        Err(ApiError::new(Code::NotReady, message).with_detail("level", "unavailable", problem))
    }
}

/// Adopts renders whenever this process leads. It never returns.
pub(crate) async fn adopt_renders(edge: &Edge) {
    loop {
        if !adopt_newest(edge).await {
            tokio::time::sleep(PAUSE).await;
        }
    }
}

/// Returns whether any render was adopted. The newest go first, because they supersede the others.
async fn adopt_newest(edge: &Edge) -> bool {
    let leads = matches!(
        *edge.parts.coordinator.leadership().borrow(),
        Leadership::Leader { .. }
    );
    if !leads {
        return false;
    }
    let state = edge.state();
    let ids = state.unadopted().take(RENDERS);
    let jobs = Vec::from_iter(ids.filter_map(|id| state.jobs.get(&id).cloned()));
    drop(state);
    let results: Vec<_> = stream::iter(jobs)
        .map(|job| adoption_of(edge.clone(), job))
        .buffered(CONCURRENT_READS)
        .collect()
        .await;
    if let Some(Err(error)) = results.iter().find(|result| result.is_err()) {
        report(error);
    }
    let adoptions = Vec::from_iter(results.into_iter().flatten());
    let renders = adoptions.len();
    if renders == 0 {
        return false;
    }
    if let Err(error) = edge.propose(Command::AdoptRenders(adoptions)).await {
        report(&error);
        return false;
    }
    tracing::info!(renders, "adopted the destinations of earlier renders");
    true
}

async fn adoption_of(edge: Edge, job: Arc<Job>) -> Result<Adoption, ApiError> {
    let request = edge.accepted_request(&job).await?;
    Ok(Adoption {
        render: job.id,
        key: request.as_deref().and_then(AcceptedRequest::delivery_key),
        is_expired: !edge.keeps_files_of(&job),
    })
}

fn report(error: &ApiError) {
    metrics::operations::loop_item_failed("adoption");
    let reason = error.reason();
    tracing::warn!(%reason, "failed to adopt the destination of an earlier render");
}
