//! `GET /admin/v1/overview`: the queue, and the throughput of the last hour.

use axum::Json;
use axum::extract::State;
use cluster::model::{JobStatus, LogTime};
use serde::Serialize;
use utoipa::ToSchema;

use crate::context::Edge;
use crate::error::ApiError;
use crate::extract::OPERATORS;
use crate::openapi::errors;
use crate::ops::longest_wait;
use crate::params::Params;
use crate::timestamp::rfc3339;

const MINUTE: u64 = 60_000;

/// Queue and throughput of the cluster.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Overview)]
pub(crate) struct OverviewBody {
    /// Jobs that have not started.
    queued: usize,
    /// Jobs in progress.
    processing: usize,
    /// Wait of the oldest runnable job, in seconds.
    oldest_queued_seconds: f64,
    /// The last 60 minutes, oldest first.
    throughput: Vec<MinuteBody>,
}

/// The renders that finished in one minute.
#[derive(Debug, Default, Serialize, ToSchema)]
#[schema(as = ThroughputMinute)]
struct MinuteBody {
    /// Start of the minute.
    start: String,
    /// Completed renders.
    completed: u64,
    /// Failed renders.
    failed: u64,
    /// Video frames of the completed renders.
    frames: u64,
}

/// Get the queue and the throughput.
#[utoipa::path(get, path = "/admin/v1/overview", tag = "admin",
    operation_id = "get_overview",
    responses(
        (status = 200, body = OverviewBody, description = "Figures of all workspaces"),
        errors::BadQuery,
    ))]
pub(crate) async fn overview(
    State(edge): State<Edge>,
    params: Params,
) -> Result<Json<OverviewBody>, ApiError> {
    params.only(&[])?;
    let count = |edge: &Edge| {
        let (state, now) = (edge.state(), edge.now());
        let processing = state.leasing().count();
        Json(OverviewBody {
            queued: state.active.len().saturating_sub(processing),
            processing,
            oldest_queued_seconds: longest_wait(&state, now).as_secs_f64(),
            throughput: throughput(&state, now),
        })
    };
    edge.in_turn(OPERATORS, count).await
}

fn throughput(state: &cluster::State, now: LogTime) -> Vec<MinuteBody> {
    let first = (now.0 / MINUTE).saturating_sub(59);
    let empty = |minute| MinuteBody {
        start: rfc3339(LogTime(minute * MINUTE)),
        ..MinuteBody::default()
    };
    let mut minutes: Vec<_> = (first..first + 60).map(empty).collect();
    let finished = state.finished_within(LogTime(first * MINUTE)..LogTime((first + 60) * MINUTE));
    for job in finished.iter().filter_map(|(_, id)| state.jobs.get(id)) {
        let minute = job.finished_at.and_then(|at| {
            minutes.get_mut(usize::try_from((at.0 / MINUTE).checked_sub(first)?).ok()?)
        });
        match (minute, job.status) {
            (Some(minute), JobStatus::Completed) => {
                minute.completed += 1;
                minute.frames += job.video_frames_done();
            }
            (Some(minute), JobStatus::Failed) => minute.failed += 1,
            _ => {}
        }
    }
    minutes
}
