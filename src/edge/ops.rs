//! What probes and scrapers ask: is the process alive, can it serve, what has it counted.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use axum::body::Bytes;
use axum::extract::{Request, State};
use axum::http::{HeaderValue, header};
use axum::middleware::from_fn;
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use axum::{Json, Router};
use cluster::model::{JobStatus, Level, LogTime, NodeState};
use serde::Serialize;
use utoipa::ToSchema;

use super::context::Edge;
use super::demand::slots_wanted;
use super::envelope;
use super::error::{ApiError, Code, ErrorBody};
use super::ports::NodeHealth;
use super::write_probe::GOOD_FOR;
use crate::store::{Outage, StoreError, keys};
use crate::telemetry::metrics::{self, Exposition};

/// How long the store may take to answer a probe.
const PROBE: Duration = Duration::from_secs(2);

/// Jobs that are looked at to find the one that has waited longest.
const LOOKED_AT: usize = 100;

/// Liveness status.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Health)]
pub(crate) struct HealthBody {
    /// Always `ok`.
    status: &'static str,
    /// Build version.
    version: String,
}

/// Readiness status.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Readiness)]
pub(crate) struct ReadyBody {
    /// Always `ready`.
    status: &'static str,
    /// Non-fatal problems, such as a rejected wall clock or shared libraries replaced since
    /// startup.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    notes: Vec<String>,
}

/// Check liveness.
#[utoipa::path(get, path = "/healthz", tag = "operations",
    operation_id = "get_health",
    responses((status = 200, body = HealthBody, description = "The process is alive")))]
pub(crate) async fn health(State(edge): State<Edge>) -> Json<HealthBody> {
    Json(HealthBody {
        status: "ok",
        version: edge.config().version.clone(),
    })
}

/// Check readiness.
///
/// Ready means that the cluster has a leader, a render node and the object store are reachable, and
/// the data directory is writable. With `cluster.scale_to_zero`, no render node is needed.
#[utoipa::path(get, path = "/readyz", tag = "operations",
    operation_id = "get_readiness",
    responses(
        (status = 200, body = ReadyBody, description = "The process is ready"),
        (status = 503, body = ErrorBody, description = "`draining`, or `not_ready`: `details` lists the failed checks"),
    ))]
pub(crate) async fn ready(State(edge): State<Edge>) -> Result<Json<ReadyBody>, ApiError> {
    if edge.parts.draining.is_cancelled() {
        return Err(ApiError::new(
            Code::Draining,
            "This server is shutting down.",
        ));
    }
    let mut missing = Vec::new();
    let is_led = edge.parts.observer.raft().leader_id.is_some();
    if !is_led || edge.parts.coordinator.catch_up().await.is_err() {
        missing.push(("leader", "the cluster has no leader"));
    }
    let level = edge.wait_for(Level::SERVING);
    missing.extend(level.as_deref().map(|problem| ("level", problem)));
    for (check, problem) in checks(&edge).await {
        missing.extend(problem.map(|problem| (check, problem)));
    }
    if missing.is_empty() {
        let observer = &edge.parts.observer;
        let notes = [observer.clock_note(), observer.libraries_note()];
        return Ok(Json(ReadyBody {
            status: "ready",
            notes: notes.into_iter().flatten().collect(),
        }));
    }
    let error = ApiError::new(Code::NotReady, "This server is not ready.");
    Err(missing.into_iter().fold(error, |error, (part, message)| {
        error.with_detail(part, "unavailable", message)
    }))
}

/// Each readiness check and its problem. The leader's is apart, because it can take longer than a scrape may.
async fn checks(edge: &Edge) -> [(&'static str, Option<&'static str>); 3] {
    let lacks_nodes = !edge.config().scale_to_zero && !has_render_node(edge);
    let (store, is_writable) = tokio::join!(store_problem(edge), edge.write_probe.succeeds());
    [
        (
            "render",
            lacks_nodes.then_some("no render node is reachable"),
        ),
        ("store", store),
        (
            "data_dir",
            (!is_writable).then_some("the data directory is not writable"),
        ),
    ]
}

fn has_render_node(edge: &Edge) -> bool {
    let state = edge.state();
    edge.parts.observer.nodes().iter().any(|(id, sight)| {
        sight.health == NodeHealth::Live
            && state
                .nodes
                .get(id)
                .is_some_and(|node| node.roles.render && node.state != NodeState::Quarantined)
    })
}

/// Why the store takes no object, as of the last few seconds. One that is full answers too:
/// what needs room is refused with `storage_full`, and the rest goes on.
async fn store_problem(edge: &Edge) -> Option<&'static str> {
    const UNREACHABLE: &str = "the object store is unreachable";
    let mut found = edge.store_probe.lock().await;
    if let Some((at, problem)) = *found
        && at.elapsed() < GOOD_FOR
    {
        return problem;
    }
    let put = edge
        .parts
        .store
        .put(keys::next_probe(), Bytes::from_static(b"ready"));
    let problem = match tokio::time::timeout(PROBE, put).await {
        Ok(Ok(_) | Err(StoreError::Full)) => None,
        Ok(Err(error)) => {
            tracing::error!(
                error = &error as &dyn std::error::Error,
                "the object store is not writable"
            );
            Some(Outage::of(&error).map_or(UNREACHABLE, Outage::summary))
        }
        Err(_) => Some(UNREACHABLE),
    };
    *found = Some((Instant::now(), problem));
    problem
}

/// Get Prometheus metrics.
#[utoipa::path(get, path = "/metrics", tag = "operations",
    operation_id = "get_metrics",
    responses((status = 200, body = String, content_type = "text/plain", description = "Prometheus text format")))]
pub(crate) async fn scrape(State(edge): State<Edge>) -> Response {
    for (check, problem) in checks(&edge).await {
        metrics::ready(check, problem.is_none());
    }
    metrics::demand(slots_wanted(&edge).await, edge.config().scale_to_zero);
    gauge(&edge);
    shown(&edge.parts.exposition)
}

/// `/healthz`, `/readyz` and `/metrics` of a process that only renders. It is ready once the cluster has
/// accepted it.
pub fn node_router(exposition: Exposition, is_ready: Arc<AtomicBool>) -> Router {
    let health = || async {
        Json(HealthBody {
            status: "ok",
            version: env!("CARGO_PKG_VERSION").to_owned(),
        })
    };
    let ready = move || async move {
        if is_ready.load(Ordering::Relaxed) {
            return Ok(Json(ReadyBody {
                status: "ready",
                notes: Vec::new(),
            }));
        }
        let error = ApiError::new(Code::NotReady, "This node is not registered yet.");
        Err(error.with_detail(
            "leader",
            "unavailable",
            "no coordinator has accepted this node",
        ))
    };
    Router::new()
        .route("/healthz", get(health))
        .route("/readyz", get(ready))
        .route("/metrics", get(move || async move { shown(&exposition) }))
        .fallback(|| async { ApiError::not_found("route") })
        .layer(from_fn(|request: Request, next| async {
            envelope::finish(request, next).await.into_response()
        }))
}

fn shown(exposition: &Exposition) -> Response {
    let content_type = HeaderValue::from_static("text/plain; version=0.0.4; charset=utf-8");
    ([(header::CONTENT_TYPE, content_type)], exposition.render()).into_response()
}

/// How long the first jobs that could run now have waited, at most. Operators add render nodes by this
/// figure; a render that waits for an upload would gain nothing from them.
pub(super) fn longest_wait(state: &cluster::State, now: LogTime) -> Duration {
    let active = state.active.keys().filter_map(|id| state.jobs.get(id));
    let can_run = active.filter(|job| job.status == JobStatus::Queued && job.waits_on.is_empty());
    let waits = can_run.take(LOOKED_AT).map(|job| {
        let assets = job.assets.iter();
        let arrived = assets.filter_map(|used| state.assets.get(&used.asset)?.settled_at);
        now.millis_since(arrived.fold(job.submitted_at, Ord::max))
    });
    Duration::from_millis(waits.max().unwrap_or(0))
}

/// Brings the gauges that applied state is the source of up to date.
fn gauge(edge: &Edge) {
    let state = edge.state();
    // A queue can be long: only what has begun, and the first jobs that have not, are looked at.
    let processing = state.queues.begun().count() + state.queues.transferring().count();
    let queued = state.active.len().saturating_sub(processing);
    metrics::queue(queued, processing, longest_wait(&state, edge.now()));
    metrics::applied_index(state.applied.0);
    metrics::retained_jobs(state.jobs.len());
    metrics::webhooks_pending(state.due.len());
    let (mut slots, mut busy, mut live) = (0, 0, 0);
    let sights = edge.parts.observer.nodes();
    for (id, sight) in &sights {
        let Some(node) = state.nodes.get(id).filter(|node| node.roles.render) else {
            continue;
        };
        if sight.health == NodeHealth::Live {
            live += u32::from(node.state == NodeState::Ready);
            slots += node.slots;
            busy += sight.busy_slots;
        }
    }
    metrics::nodes(live, slots, busy);
}

#[cfg(test)]
mod tests {
    use cluster::State;
    use cluster::command::{Command, Stamped};
    use cluster::model::{
        Admission, AssetId, AssetKind, AssetUse, Digest, JobId, Level, LogIndex, NewAsset,
        ObjectKey, ObjectRef, RanTime, Submission,
    };

    use super::*;

    const UPLOAD: AssetId = AssetId {
        kind: AssetKind::Upload,
        ulid: 1,
    };

    fn apply(state: &mut State, at: u64, command: Command) {
        let stamped = Stamped {
            at: LogTime(at),
            ran: Some(RanTime(at)),
            command,
        };
        state.apply(LogIndex(state.applied.0 + 1), stamped);
    }

    fn render(id: u128, assets: Vec<AssetUse>) -> Command {
        let request = ObjectRef {
            key: ObjectKey("request".to_owned()),
            sha256: Digest([0; 32]),
            size: 1,
        };
        let submission = Submission {
            job: JobId(id),
            workspace: "w".to_owned(),
            priority: 0,
            request,
            idempotency: None,
        };
        Command::Admit(Admission {
            submission,
            assets,
            webhook_url: None,
            has_destination: false,
        })
    }

    #[test]
    fn a_render_waits_for_a_node_only_once_its_upload_is_there() {
        let mut state = State::default();
        state.level = Level::NEWEST;
        let wait = |state: &State, now| longest_wait(state, LogTime(now)).as_millis();
        let upload = NewAsset {
            asset: UPLOAD,
            workspace: "w".to_owned(),
            content_type: None,
            filename: None,
            size: Some(1),
            parts: None,
            url: None,
            base: String::new(),
            valid_for_millis: 3_600_000,
            idempotency: None,
        };
        apply(&mut state, 1_000, Command::CreateAsset(upload));
        let path = "elements[0].source_url".to_owned();
        let used = AssetUse {
            asset: UPLOAD,
            path,
        };
        apply(&mut state, 1_000, render(2, vec![used]));
        assert_eq!(wait(&state, 60_000), 0);
        apply(&mut state, 50_000, render(3, Vec::new()));
        assert_eq!(wait(&state, 60_000), 10_000);
        let upload = state.assets.get_mut(&UPLOAD).map(Arc::make_mut);
        upload.unwrap().settled_at = Some(LogTime(30_000));
        let first = state.jobs.get_mut(&JobId(2)).map(Arc::make_mut);
        first.unwrap().waits_on.clear();
        assert_eq!(wait(&state, 60_000), 30_000, "from when it was there");
    }
}
