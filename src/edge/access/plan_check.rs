//! The second check of a strict quota. Admission cannot know the length of a remote source or of speech, so the leader
//! fails a render whose plan is longer than it was admitted for, and no longer fits.

use std::collections::BTreeMap;
use std::time::Duration;

use actors::ports::Leadership;
use cluster::command::Command;
use cluster::model::{JobError, JobId};
use cluster::state::Job;

use super::cost::Cost;
use super::reserve::{admitted_millis, plan_millis, reserved_by, used_millis};
use crate::context::Edge;
use crate::error::{ApiError, Code};
use crate::telemetry::metrics;

/// The pause after a check that could not be completed, and the longest wait for a change.
const RETRY: Duration = Duration::from_secs(1);

/// The durations of the plans that have passed, in milliseconds.
type Approved = BTreeMap<JobId, u64>;

/// Checks new plans whenever this process leads and a workspace has a quota of minutes. Returns only if the quota is
/// not strict.
pub(crate) async fn check_plans(edge: &Edge) {
    let coordinator = &edge.parts.coordinator;
    let mut applied = coordinator.applied();
    let mut approved = None;
    while edge.config().quota.strict {
        applied.mark_unchanged();
        let leads = matches!(
            *coordinator.leadership().borrow(),
            Leadership::Leader { .. }
        );
        if !leads || !edge.limits_minutes() {
            approved = None;
        } else if !check_round(
            edge,
            approved.get_or_insert_with(|| already_rendering(edge)),
        )
        .await
        {
            tokio::time::sleep(RETRY).await;
        }
        tokio::select! {
            Ok(()) = applied.changed() => {}
            () = tokio::time::sleep(RETRY) => {}
        }
    }
}

/// The renders that have finished a segment under an earlier leader. A quota that was lowered since must not fail them.
fn already_rendering(edge: &Edge) -> Approved {
    let state = edge.state();
    let jobs = state.queues.begun().filter_map(|id| state.jobs.get(&id));
    jobs.filter(|job| job.frames_done > 0)
        .filter_map(|job| Some((job.id, plan_millis(job)?)))
        .collect()
}

/// Checks the plans that are not approved, oldest render first. Returns whether every check was completed.
async fn check_round(edge: &Edge, approved: &mut Approved) -> bool {
    let state = edge.state();
    approved.retain(|id, _| state.active.contains_key(id));
    let jobs = state.queues.begun().filter_map(|id| state.jobs.get(&id));
    let new_plans: Vec<_> = jobs
        .filter(|job| job.is_render())
        .filter_map(|job| Some((job, plan_millis(job)?)))
        .filter(|(job, millis)| approved.get(&job.id).is_none_or(|passed| passed < millis))
        .collect();
    let mut is_complete = true;
    for (job, millis) in new_plans {
        let result = match check(edge, job, millis, approved).await {
            Ok(()) => {
                approved.insert(job.id, millis);
                Ok(())
            }
            Err(error) if error.code() == Code::QuotaExceeded => fail(edge, job.id, &error).await,
            Err(error) => Err(error),
        };
        if let Err(error) = result {
            tracing::warn!(job = %job.id, reason = error.reason(), "failed to check a plan against the quota");
            metrics::operations::loop_item_failed("plan_check");
            is_complete = false;
        }
    }
    is_complete
}

/// A 402 if a plan of `millis` does not fit. Other renders count as they were approved, or else admitted.
async fn check(edge: &Edge, job: &Job, millis: u64, approved: &Approved) -> Result<(), ApiError> {
    let quota = edge.quota_of(&job.workspace);
    let Some(minutes) = quota.render_minutes else {
        return Ok(());
    };
    if let Some(request) = edge.accepted_request(job).await? {
        // A plan has whole frames, and that of a still has one.
        let rate = request.composition.frame_rate;
        let frame = (1000 * u64::from(rate.denominator())).div_ceil(rate.numerator().into());
        if millis <= request.planned_millis().saturating_add(frame) {
            return Ok(());
        }
    }
    let is_unchecked = |other: &Job| !approved.contains_key(&other.id);
    let mut counted = admitted_millis(edge, &job.workspace, is_unchecked).await?;
    counted.extend(approved);
    counted.insert(job.id, 0);
    let workspace = job.workspace.clone();
    let sum = move |edge: &Edge| {
        let reserved = reserved_by(edge, &workspace);
        let millis_of = |other: &Job| counted.get(&other.id).copied();
        used_millis(edge, &edge.state(), &workspace, &reserved, None, millis_of)
    };
    let used = edge.in_turn(&job.workspace, sum).await?;
    let cost = Cost {
        millis,
        provider_characters: 0,
    };
    quota.admit_minutes(minutes, used, cost)
}

async fn fail(edge: &Edge, job: JobId, rejection: &ApiError) -> Result<(), ApiError> {
    let error = JobError {
        code: rejection.code().as_str().to_owned(),
        message: format!(
            "{} Shorten the render, or raise the quota.",
            rejection.reason()
        ),
        path: None,
    };
    edge.propose(Command::FailJob { job, error }).await?;
    // The next check must not count it.
    edge.once(|state| (!state.active.contains_key(&job)).then_some(()))
        .await
}
