//! What this process remembers of jobs beside applied state goes once the state has dropped them.

use std::time::Duration;

use cluster::model::JobId;
use tokio::time::MissedTickBehavior;
use tokio_util::sync::CancellationToken;
use ulid::Ulid;

use super::context::Edge;

/// Between two looks.
const PERIOD: Duration = Duration::from_secs(30);

/// Applied state may not have younger jobs yet.
const YOUNG_MILLIS: u64 = 60_000;

/// Forgets dropped and erased jobs, until `stop` is cancelled.
pub async fn forget_jobs(edge: Edge, stop: CancellationToken) {
    let mut looks = tokio::time::interval(PERIOD);
    looks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    while stop.run_until_cancelled(looks.tick()).await.is_some() {
        let (state, now) = (edge.state(), edge.now());
        let is_kept = |job: JobId| {
            let is_young = Ulid(job.0).timestamp_ms() + YOUNG_MILLIS > now.0;
            (is_young || state.jobs.contains_key(&job)) && !state.is_erased(job)
        };
        edge.jobs.retain(|job, _| is_kept(*job));
        edge.details.retain(is_kept);
    }
}
