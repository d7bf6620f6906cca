//! Lets the CLI's temporary server finish its deliveries to destination buckets, which start once a render is completed.

use actors::ports::Coordinator;
use cluster::model::{JobKind, LogTime};

use super::App;
use crate::roles::ClusterLog;

impl App {
    /// A future that waits for every pending delivery, and fails if that of a render submitted after this call has failed.
    pub(crate) fn finish_deliveries(&self) -> impl Future<Output = anyhow::Result<()>> + use<> {
        let coordinator = self.access.log.as_ref().map(ClusterLog::port);
        let start = coordinator.map(|coordinator| (coordinator.state().now, coordinator));
        async move {
            match start {
                Some((since, coordinator)) => finish(&*coordinator, since).await,
                None => Ok(()),
            }
        }
    }
}

async fn finish(coordinator: &dyn Coordinator, since: LogTime) -> anyhow::Result<()> {
    let mut applied = coordinator.applied();
    let is_delivering = || {
        let state = coordinator.state();
        let mut active = state.active.keys().filter_map(|id| state.jobs.get(id));
        active.any(|job| matches!(job.kind, JobKind::Deliver(_)))
    };
    while is_delivering() {
        applied.changed().await?;
    }
    let state = coordinator.state();
    let own = state.jobs.values().filter(|job| job.submitted_at >= since);
    let errors = Vec::from_iter(own.filter_map(|job| job.delivery_error()));
    match errors.first() {
        None => Ok(()),
        Some(first) => anyhow::bail!(
            "failed to deliver {} of the outputs to their destination: {}",
            errors.len(),
            first.message
        ),
    }
}
