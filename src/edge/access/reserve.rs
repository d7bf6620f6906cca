//! Holds new renders to what their workspace may have at once. A submission reserves its place
//! before anything is stored or proposed and gives it back with whatever comes of it: refused
//! ones count for nothing, and of many that come at the same time no more are admitted than
//! one after the other.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use axum::http::{HeaderName, HeaderValue};
use cluster::State;
use cluster::model::{IdempotencyRow, JobId};
use cluster::state::Job;
use futures::{StreamExt, TryStreamExt};

use super::backlog::backlog;
use super::cost::Cost;
use super::holdings::within_bytes;
use super::quota::{finished_millis, spoken_characters, within_share};
use super::reservations::Reserved;
use crate::context::Edge;
use crate::creation::is_replayable;
use crate::error::{ApiError, Code};

/// Requests that are read from the store at one time, to find out how long their renders are.
const READS: usize = 16;

/// What a submission is about to take.
#[derive(Debug, Clone)]
pub(crate) struct ComingRender {
    /// The render's id, if it is admitted.
    pub(crate) job: JobId,
    /// Whose it is.
    pub(crate) workspace: String,
    /// What it needs of the quotas.
    pub(crate) cost: Cost,
    /// The size of its stored request.
    pub(crate) request_bytes: u64,
    /// Its idempotency key: of several submissions with one key one makes a render.
    pub(crate) key: Option<IdempotencyRow>,
}

/// Reserves what `wanted` is about to take.
///
/// # Errors
/// 402 when the workspace has had its minutes or keeps as many bytes as it may, 429 when its
/// queue is full, 503 when the disk is short of room and the workspace keeps more than its share, or
/// when the store does not answer how long its renders under way are.
pub(crate) async fn reserve(
    edge: &Edge,
    wanted: ComingRender,
) -> Result<Reserved<ComingRender>, ApiError> {
    let add = |edge: &Edge, wanted: ComingRender| edge.coming_renders.add(wanted.job.0, wanted);
    if_admitted(edge, wanted, add).await
}

/// The error that [`reserve`] would return. It reserves nothing, so it never causes another request's rejection.
pub(crate) async fn would_admit(edge: &Edge, workspace: &str, cost: Cost) -> Result<(), ApiError> {
    let wanted = ComingRender {
        job: edge.fresh_job_id(),
        workspace: workspace.to_owned(),
        cost,
        request_bytes: 0,
        key: None,
    };
    if_admitted(edge, wanted, |_, _| ()).await
}

/// The 402 that `cost` would get, if the quota is strict.
///
/// # Errors
/// 503 if the requests in progress cannot be read.
pub(crate) async fn strict_rejection(
    edge: &Edge,
    workspace: &str,
    cost: Cost,
) -> Result<Option<ApiError>, ApiError> {
    if !edge.quota_of(workspace).strict {
        return Ok(None);
    }
    let Err(error) = would_admit(edge, workspace, cost).await else {
        return Ok(None);
    };
    match error.code() {
        Code::QuotaExceeded => Ok(Some(error)),
        Code::QueueFull | Code::StorageFull => Ok(None),
        _ => Err(error),
    }
}

/// Checks every limit, and calls `then` in the same turn of the workspace.
async fn if_admitted<T: Send + 'static>(
    edge: &Edge,
    wanted: ComingRender,
    then: fn(&Edge, ComingRender) -> T,
) -> Result<T, ApiError> {
    let workspace = wanted.workspace.clone();
    let known = match edge.quota_of(&workspace).render_minutes {
        Some(_) => admitted_millis(edge, &workspace, |job| job.plan.is_none()).await?,
        None => BTreeMap::new(),
    };
    if character_limit(edge, &wanted).is_some() {
        // This caches their requests for `admits`.
        let jobs: Vec<_> = unplanned(&edge.state(), &workspace).cloned().collect();
        let read = |job: Arc<Job>| async move { edge.accepted_request(&job).await.map(drop) };
        futures::stream::iter(jobs)
            .map(read)
            .buffer_unordered(READS)
            .try_collect::<()>()
            .await?;
    }
    let check = move |edge: &Edge| {
        let storage = within_bytes(edge, &wanted.workspace, wanted.key.as_ref());
        within_share(edge, &wanted.workspace)?;
        let reserved = reserved_by(edge, &wanted.workspace);
        // Read after the reservations: what is no longer reserved by then is in it.
        let state = edge.state();
        let is_made = wanted.key.as_ref().is_some_and(|key| {
            let place = (wanted.workspace.clone(), key.scope.clone(), key.key.clone());
            is_replayable(&state, &place)
        });
        if !is_made {
            storage?;
            admits(edge, &state, &reserved, &wanted, &known)?;
        }
        Ok(then(edge, wanted))
    };
    edge.in_turn(&workspace, check).await?
}

/// Whether the workspace may have one more render.
fn admits(
    edge: &Edge,
    state: &State,
    reserved: &BTreeMap<JobId, ComingRender>,
    wanted: &ComingRender,
    known: &BTreeMap<JobId, u64>,
) -> Result<(), ApiError> {
    let coming = coming(state, reserved, wanted.key.as_ref());
    let quota = edge.quota_of(&wanted.workspace);
    if let Some(minutes) = quota.render_minutes {
        let millis_of = |job: &Job| plan_millis(job).or_else(|| known.get(&job.id).copied());
        let used = used_millis(
            edge,
            state,
            &wanted.workspace,
            reserved,
            wanted.key.as_ref(),
            millis_of,
        );
        quota.admit_minutes(minutes, used, wanted.cost)?;
    }
    if let Some(limit) = character_limit(edge, wanted) {
        let admitted = unplanned(state, &wanted.workspace).filter_map(|job| {
            let reserved = reserved
                .get(&job.id)
                .map(|other| other.cost.provider_characters);
            reserved.or_else(|| edge.details.provider_characters(job.id))
        });
        let spoken = spoken_characters(state, edge.now(), &wanted.workspace);
        let counted = admitted
            .chain(coming.iter().map(|other| other.cost.provider_characters))
            .fold(spoken, u64::saturating_add);
        quota.admit_characters(limit, counted, wanted.cost)?;
    }
    let limit = edge.config().limits.queued_per_workspace;
    let queued = backlog(edge, state, &wanted.workspace) + coming.len();
    if queued >= limit {
        let what = "renders that are queued or wait for speech";
        return Err(queue_full(queued, what, limit)?);
    }
    Ok(())
}

/// The workspace's reservations. Read them before applied state.
pub(super) fn reserved_by(edge: &Edge, workspace: &str) -> BTreeMap<JobId, ComingRender> {
    let reserved = edge
        .coming_renders
        .select(|other| other.workspace == workspace);
    reserved
        .into_iter()
        .map(|other| (other.job, other))
        .collect()
}

/// The reservations that will become further renders: one for each idempotency key other than `own_key`.
pub(super) fn coming<'a>(
    state: &State,
    reserved: &'a BTreeMap<JobId, ComingRender>,
    own_key: Option<&IdempotencyRow>,
) -> Vec<&'a ComingRender> {
    let mut keys = BTreeSet::from_iter(own_key.map(|row| (&row.scope, &row.key)));
    reserved
        .values()
        .filter(|other| !state.jobs.contains_key(&other.job))
        .filter(|other| {
            other
                .key
                .as_ref()
                .is_none_or(|row| keys.insert((&row.scope, &row.key)))
        })
        .collect()
}

/// The milliseconds of output that are finished, in progress or reserved. A render that `millis_of` does not know counts as it
/// was admitted.
pub(super) fn used_millis(
    edge: &Edge,
    state: &State,
    workspace: &str,
    reserved: &BTreeMap<JobId, ComingRender>,
    own_key: Option<&IdempotencyRow>,
    millis_of: impl Fn(&Job) -> Option<u64>,
) -> u64 {
    let in_progress = active(state, workspace).filter_map(|job| {
        millis_of(job)
            .or_else(|| Some(reserved.get(&job.id)?.cost.millis))
            .or_else(|| edge.details.planned_millis(job.id))
    });
    let coming = coming(state, reserved, own_key);
    in_progress
        .chain(coming.iter().map(|other| other.cost.millis))
        .fold(
            finished_millis(state, edge.now(), workspace),
            u64::saturating_add,
        )
}

/// The quota of provider characters, if `wanted` needs any.
fn character_limit(edge: &Edge, wanted: &ComingRender) -> Option<u64> {
    let limit = edge.quota_of(&wanted.workspace).provider_characters;
    limit.filter(|_| wanted.cost.provider_characters > 0)
}

/// The workspace's renders and tasks that may still call a speech provider.
fn unplanned<'a>(state: &'a State, workspace: &'a str) -> impl Iterator<Item = &'a Arc<Job>> {
    let jobs = state.active.keys().filter_map(|id| state.jobs.get(id));
    jobs.filter(move |job| job.workspace == workspace && !job.is_transfer() && job.plan.is_none())
}

/// The workspace's renders that have not ended.
fn active<'a>(state: &'a State, workspace: &'a str) -> impl Iterator<Item = &'a Arc<Job>> {
    state
        .active
        .keys()
        .filter_map(|id| state.jobs.get(id))
        .filter(move |job| job.is_render() && job.workspace == workspace)
}

/// The duration of a planned render's output.
pub(super) fn plan_millis(job: &Job) -> Option<u64> {
    let rate = job.plan.as_ref()?.facts.rate;
    let seconds = u128::from(job.frames?) * u128::from(rate.denominator());
    let millis = seconds * 1000 / u128::from(rate.numerator()).max(1);
    Some(u64::try_from(millis).unwrap_or(u64::MAX))
}

/// The durations with which the workspace's unfinished renders were admitted, for those that `is_wanted` selects.
///
/// # Errors
/// 503 if a request cannot be read now: without it too little would count.
pub(super) async fn admitted_millis(
    edge: &Edge,
    workspace: &str,
    is_wanted: impl Fn(&Job) -> bool,
) -> Result<BTreeMap<JobId, u64>, ApiError> {
    let owner = workspace.to_owned();
    let look = move |edge: &Edge| -> Vec<_> {
        let state = edge.state();
        active(&state, &owner).map(Arc::clone).collect()
    };
    let mut jobs = edge.in_turn(workspace, look).await?;
    jobs.retain(|job| is_wanted(job));
    let admitted: Vec<Option<(JobId, u64)>> = futures::stream::iter(jobs)
        .map(|job| async move {
            let request = edge.accepted_request(&job).await?;
            Ok::<_, ApiError>(request.map(|request| (job.id, request.planned_millis())))
        })
        .buffer_unordered(READS)
        .try_collect()
        .await?;
    Ok(admitted.into_iter().flatten().collect())
}

/// The refusal of a workspace that has `count` of `what` and may have `limit`.
pub(super) fn queue_full(count: usize, what: &str, limit: usize) -> Result<ApiError, ApiError> {
    let error = ApiError::new(
        Code::QueueFull,
        format!("The workspace already has {count} {what}; {limit} are allowed."),
    );
    let policy = HeaderValue::from_str(&format!("\"queued\";q={limit}"));
    let policy = policy.map_err(|_| ApiError::internal())?;
    Ok(error
        .with_header(HeaderName::from_static("ratelimit-policy"), policy)
        .with_header(
            HeaderName::from_static("ratelimit"),
            HeaderValue::from_static("\"queued\";r=0;t=5"),
        ))
}
