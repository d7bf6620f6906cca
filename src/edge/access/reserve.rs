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
        Some(_) => planned_millis(edge, &workspace).await?,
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
        within_bytes(edge, &wanted.workspace)?;
        within_share(edge, &wanted.workspace)?;
        let own = |other: &ComingRender| other.workspace == wanted.workspace;
        let reserved = edge.coming_renders.select(own).into_iter();
        let reserved = reserved.map(|other| (other.job, other)).collect();
        // Read after the reservations: what is no longer reserved by then is in it.
        let state = edge.state();
        let is_made = wanted.key.as_ref().is_some_and(|key| {
            let place = (wanted.workspace.clone(), key.scope.clone(), key.key.clone());
            is_replayable(&state, &place)
        });
        if !is_made {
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
    let mut keys: BTreeSet<_> = wanted
        .key
        .iter()
        .map(|row| (&row.scope, &row.key))
        .collect();
    let coming: Vec<&ComingRender> = reserved
        .values()
        .filter(|other| !state.jobs.contains_key(&other.job))
        .filter(|other| {
            other
                .key
                .as_ref()
                .is_none_or(|row| keys.insert((&row.scope, &row.key)))
        })
        .collect();
    let quota = edge.quota_of(&wanted.workspace);
    if let Some(minutes) = quota.render_minutes {
        let millis_of = |job: &Job| {
            let remembered = || edge.details.planned_millis(job.id);
            let reserved = reserved.get(&job.id).map(|other| other.cost.millis);
            known.get(&job.id).copied().or(reserved).or_else(remembered)
        };
        let under_way = active(state, &wanted.workspace).filter_map(|job| millis_of(job));
        let admitted = under_way.chain(coming.iter().map(|other| other.cost.millis));
        let finished = finished_millis(state, edge.now(), &wanted.workspace);
        let counted = admitted.fold(finished, u64::saturating_add);
        quota.admit_minutes(minutes, counted, wanted.cost)?;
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

/// How long the workspace's renders that have not ended will be: as their sources had it where
/// that is known, else as their requests say.
///
/// # Errors
/// 503 if a request cannot be read now: without it too little would count.
async fn planned_millis(edge: &Edge, workspace: &str) -> Result<BTreeMap<JobId, u64>, ApiError> {
    let owner = workspace.to_owned();
    let look = move |edge: &Edge| -> Vec<_> {
        let state = edge.state();
        active(&state, &owner).map(Arc::clone).collect()
    };
    let jobs = edge.in_turn(workspace, look).await?;
    let planned: Vec<Option<(JobId, u64)>> = futures::stream::iter(jobs)
        .map(|job| async move {
            let probed = job.frames.zip(job.plan.as_ref());
            let millis = match probed {
                Some((frames, plan)) => {
                    let rate = plan.facts.rate;
                    let seconds = u128::from(frames) * u128::from(rate.denominator());
                    let millis = seconds * 1000 / u128::from(rate.numerator()).max(1);
                    Some(u64::try_from(millis).unwrap_or(u64::MAX))
                }
                None => {
                    let request = edge.accepted_request(&job).await?;
                    request.map(|request| request.planned_millis())
                }
            };
            Ok::<_, ApiError>(millis.map(|millis| (job.id, millis)))
        })
        .buffer_unordered(READS)
        .try_collect()
        .await?;
    Ok(planned.into_iter().flatten().collect())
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
