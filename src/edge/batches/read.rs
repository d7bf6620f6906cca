//! `GET /v1/batches` and `GET /v1/batches/{id}`.

use std::collections::BTreeMap;
use std::time::Duration;

use axum::extract::{Path, State};
use axum::response::Response;
use axum::{Extension, Json};
use cluster::model::{JobId, JobStatus};
use cluster::state::{Job, RenderBatch, Wait};
use serde::Serialize;
use utoipa::ToSchema;

use super::hold::{Hold, hold};
use super::inputs::Reader;
use super::{Details, INVALID};
use crate::access::{Cost, Standing, would_admit};
use crate::body::{ProjectRefBody, RenderErrorBody, WarningBody, status_schema};
use crate::context::Edge;
use crate::error::{ApiError, Code};
use crate::extract::Caller;
use crate::openapi::errors;
use crate::pages::Listing;
use crate::params::Params;
use crate::pool::detached;
use crate::status;
use crate::telemetry::metrics::Waiting;
use crate::timestamp::rfc3339;

/// A batch of renders.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Batch)]
pub(crate) struct BatchBody {
    /// ID: `batch_` and a ULID.
    id: String,
    /// Always `batch`.
    object: &'static str,
    /// `completed` means that every row has finished, successfully or not: see `rows`.
    #[schema(schema_with = status_schema)]
    status: &'static str,
    /// Version number; increases with every change.
    sequence: u64,
    /// Workspace name.
    workspace_id: String,
    /// Creation time.
    #[schema(format = DateTime)]
    created_at: String,
    /// Time at which the final status was reached.
    #[schema(format = DateTime)]
    finished_at: Option<String>,
    /// The fraction of rows that have finished.
    #[schema(minimum = 0, maximum = 1)]
    progress: f64,
    /// Why the next row is not submitted yet: `first_row`, `capacity`, `earlier_batch`, `speech_provider`,
    /// `quota_exceeded`, `queue_full`, `storage_full` or `suspended`.
    /// `provider_unavailable` or `provider_rate_limited` while a speech provider refuses the calls of its rows, and
    /// `source_unavailable` while an origin refuses their downloads.
    waiting_reason: Option<String>,
    /// Row counts.
    rows: CountsBody,
    /// Counts of the completed rows that have not reached their `destination`.
    deliveries: DeliveriesBody,
    /// Segments of the rows that it has completed.
    segments: u64,
    /// Number of them that were reused from the cache.
    segments_from_cache: u64,
    /// The project that it renders, if any.
    project: Option<ProjectRefBody>,
    /// The request's `metadata`.
    metadata: BTreeMap<String, String>,
    /// Warnings about the input. Each render has its own too.
    warnings: Vec<WarningBody>,
    /// Failure reason.
    error: Option<RenderErrorBody>,
    /// Whether its input and outputs were deleted.
    purged: bool,
}

/// The rows of a batch by status.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = BatchCounts)]
struct CountsBody {
    /// All rows.
    total: u32,
    /// Rows that have not started.
    queued: u32,
    /// Rows in progress.
    processing: u32,
    /// Rows with an output.
    completed: u32,
    /// Rows that failed.
    failed: u32,
    /// Rows that were cancelled, that a stopped batch never submitted, or that were erased before a retry.
    cancelled: u32,
    /// Rows that `skip_invalid` has left out, if any.
    #[serde(skip_serializing_if = "Option::is_none")]
    invalid: Option<u32>,
    /// Input rows that `where` has left out, if any. They are not stored, and not part of `total`.
    #[serde(skip_serializing_if = "Option::is_none")]
    excluded: Option<usize>,
}

/// The completed rows of a batch by the status of their delivery to `destination`.
#[derive(Debug, Default, Serialize, ToSchema)]
#[schema(as = BatchDeliveries)]
struct DeliveriesBody {
    /// Rows whose delivery is in progress.
    pending: u32,
    /// Rows whose delivery has failed. A retry of the batch delivers them again.
    failed: u32,
}

/// A page of batches, newest first.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = BatchList)]
struct ListBody {
    /// The batches.
    data: Vec<BatchBody>,
    /// Pass as `cursor` to get the next page.
    next_cursor: Option<String>,
    /// Whether there is a next page.
    has_more: bool,
}

/// The render and status of the row at `index`.
pub(super) fn row_of(batch: &RenderBatch, index: u32) -> (Option<JobId>, JobStatus) {
    match batch.rows.get(&index) {
        Some((job, status)) => ((!batch.skips(index)).then_some(*job), *status),
        None if batch.status.is_terminal() => (None, JobStatus::Cancelled),
        None => (None, JobStatus::Queued),
    }
}

/// How responses call the `status` of the row at `index`.
pub(super) fn status_name(batch: &RenderBatch, index: u32, status: JobStatus) -> &'static str {
    if batch.skips(index) {
        INVALID
    } else {
        status.name()
    }
}

/// The status of a row that had `status`. A final one stands: in a retry, an erased row is cancelled whatever its render.
pub(super) fn latest_status(status: JobStatus, render: &Job) -> JobStatus {
    if status.is_terminal() {
        status
    } else {
        render.status
    }
}

/// The index and render of each completed row.
pub(super) fn completed_rows(batch: &RenderBatch) -> Vec<(u32, JobId)> {
    let rows = batch.rows.iter();
    rows.filter(|(_, (_, status))| *status == JobStatus::Completed)
        .map(|(index, (id, _))| (*index, *id))
        .collect()
}

impl Edge {
    /// If they are missing or damaged, a warning takes their place.
    pub(super) async fn batch_details(&self, batch: &RenderBatch) -> Result<Details, ApiError> {
        let Some(object) = &batch.new.details else {
            return Ok(Details::default());
        };
        let subject = format!("the details of {}", batch.new.id);
        match self.load(&batch.new.workspace, object, subject).await {
            Err(error) if matches!(error.code(), Code::Internal | Code::ArtifactExpired) => {
                Ok(Details::unreadable())
            }
            details => details,
        }
    }

    pub(crate) async fn describe_batch(&self, batch: &RenderBatch) -> Result<BatchBody, ApiError> {
        Ok(self
            .batch_body(batch, self.batch_details(batch).await?)
            .await)
    }

    async fn batch_body(&self, batch: &RenderBatch, details: Details) -> BatchBody {
        let new = &batch.new;
        let count = |status| u32::try_from(batch.count_rows(status)).unwrap_or(u32::MAX);
        let (processing, ended) = (count(JobStatus::Processing), batch.completed + batch.failed);
        let cancelled = if batch.status.is_terminal() {
            new.rows - ended
        } else {
            count(JobStatus::Cancelled)
        };
        let rows = CountsBody {
            total: new.rows,
            queued: new.rows.saturating_sub(ended + cancelled + processing),
            processing,
            completed: batch.completed,
            failed: batch.failed,
            cancelled: cancelled.saturating_sub(details.invalid_rows),
            invalid: Some(details.invalid_rows).filter(|count| *count > 0),
            excluded: Some(details.excluded_rows).filter(|count| *count > 0),
        };
        let mut deliveries = DeliveriesBody::default();
        for render in self.state().undelivered_rows(batch) {
            match render.delivery_error() {
                Some(_) => deliveries.failed += 1,
                None => deliveries.pending += 1,
            }
        }
        BatchBody {
            id: new.id.to_string(),
            object: "batch",
            status: batch.status.name(),
            sequence: batch.sequence.0,
            workspace_id: new.workspace.clone(),
            created_at: rfc3339(batch.created_at),
            finished_at: batch.finished_at.map(rfc3339),
            progress: f64::from(ended + cancelled) / f64::from(new.rows),
            waiting_reason: match self.outage_of_rows(batch).await {
                None => self
                    .waiting_reason(batch, &details)
                    .await
                    .map(str::to_owned),
                outage => outage,
            },
            rows,
            deliveries,
            segments: batch.segments,
            segments_from_cache: batch.segments_from_cache,
            project: new.project.map(Into::into),
            metadata: details.metadata,
            warnings: details.warnings.iter().map(WarningBody::from).collect(),
            error: batch.error.as_ref().map(RenderErrorBody::from),
            purged: batch.is_purged,
        }
    }

    async fn outage_of_rows(&self, batch: &RenderBatch) -> Option<String> {
        let state = self.state();
        let library = &state.library;
        library.open_batches.get(&batch.new.id)?;
        let calling = state.queues.begun().find_map(|id| {
            library
                .origins
                .get(&id)?
                .batch
                .filter(|(own, _)| *own == batch.new.id)?;
            state.jobs.get(&id).filter(|job| {
                job.open_calls().next().is_some() || state.wait_of(job) == Some(Wait::Origin)
            })
        });
        self.waiting_reason_of(calling?).await
    }

    async fn waiting_reason(&self, batch: &RenderBatch, details: &Details) -> Option<&'static str> {
        if !batch.has_waiting_rows() {
            return None;
        }
        let held = || hold(self, &self.state(), batch);
        let depends_on_row = details.calls_providers || self.quota_of(&batch.new.workspace).strict;
        let admitted = match held() {
            Some(hold @ Hold::Suspended) => return Some(hold.name()),
            Some(hold) if hold == Hold::FirstRow || !depends_on_row => return Some(hold.name()),
            _ if depends_on_row => {
                let edge = self.clone();
                let batch = batch.clone();
                detached(async move { edge.would_admit_next_row(&batch, Reader::Request).await })
                    .await
            }
            _ => would_admit(self, &batch.new.workspace, Cost::default()).await,
        };
        match admitted.err().map(|error| error.code()) {
            // It outlasts any hold by the rows of other batches.
            Some(code @ Code::QuotaExceeded) => Some(code.as_str()),
            code => held().map(Hold::name).or(code.map(Code::as_str)),
        }
    }
}

/// Get a batch, optionally waiting for it to finish.
#[utoipa::path(get, path = "/v1/batches/{id}", tag = "batches", operation_id = "get_batch",
    params(
        ("id" = String, Path, description = "Batch ID"),
        ("wait" = Option<u64>, Query, minimum = 0, maximum = 60, description = "Seconds to wait for a final status"),
    ),
    responses(
        (status = 200, body = BatchBody, description = "The batch"),
        errors::BadQuery, errors::NotFound, errors::ReadFailed,
    ))]
pub(crate) async fn read(
    State(edge): State<Edge>,
    Caller(client): Caller,
    Path(id): Path<String>,
    params: Params,
) -> Result<Json<BatchBody>, ApiError> {
    let wait = params
        .only(&["wait"])?
        .integer("wait", 0..=60)?
        .unwrap_or(0);
    let batch = edge.batch(&client.workspace, &id)?.new.id;
    if wait > 0
        && let Some(_place) = edge.places.waits.take(&client.workspace)
    {
        let _waiting = Waiting::on_long_poll();
        let mut applied = edge.parts.coordinator.applied();
        let finished = async {
            while edge.state().library.open_batches.contains_key(&batch)
                && applied.changed().await.is_ok()
            {}
        };
        tokio::select! {
            () = finished => {}
            () = tokio::time::sleep(Duration::from_secs(wait)) => {}
            () = edge.parts.draining.cancelled() => {}
            error = client.standing().ended(edge.clone()) => return Err(error),
        }
    }
    Ok(Json(
        edge.describe_batch(&*edge.batch(&client.workspace, &id)?)
            .await?,
    ))
}

/// List batches, newest first.
#[utoipa::path(get, path = "/v1/batches", tag = "batches", operation_id = "list_batches",
    params(
        ("limit" = Option<usize>, Query, minimum = 1, maximum = 100, description = "Page size; default 20"),
        ("cursor" = Option<String>, Query, description = "`next_cursor` of the previous page"),
        ("status" = Option<String>, Query, description = "Only batches with this status"),
    ),
    responses(
        (status = 200, body = ListBody, description = "A page of batches"),
        errors::BadPage, errors::ReadFailed,
    ))]
pub(crate) async fn list(
    State(edge): State<Edge>,
    Caller(client): Caller,
    params: Params,
) -> Result<Response, ApiError> {
    page(Listing::new(edge, client, "batches", params, &["status"])?).await
}

/// List the batches of every workspace, newest first.
#[utoipa::path(get, path = "/admin/v1/batches", tag = "admin", operation_id = "list_all_batches",
    params(
        ("limit" = Option<usize>, Query, minimum = 1, maximum = 100, description = "Page size; default 20"),
        ("cursor" = Option<String>, Query, description = "`next_cursor` of the previous page"),
        ("status" = Option<String>, Query, description = "Only batches with this status"),
    ),
    responses(
        (status = 200, body = ListBody, description = "A page of batches"),
        errors::BadPage, errors::NotReady,
    ))]
pub(crate) async fn list_all(
    State(edge): State<Edge>,
    Extension(standing): Extension<Standing>,
    params: Params,
) -> Result<Response, ApiError> {
    page(Listing::new(
        edge,
        standing.as_operator(),
        "batches",
        params,
        &["status"],
    )?)
    .await
}

/// Get a batch of any workspace.
#[utoipa::path(get, path = "/admin/v1/batches/{id}", tag = "admin", operation_id = "get_any_batch",
    params(("id" = String, Path, description = "Batch ID")),
    responses(
        (status = 200, body = BatchBody, description = "The batch"),
        errors::BadQuery, errors::NotFound, errors::NotReady,
    ))]
pub(crate) async fn read_any(
    State(edge): State<Edge>,
    Path(id): Path<String>,
    params: Params,
) -> Result<Json<BatchBody>, ApiError> {
    params.only(&[])?;
    let batch = edge.any_batch(&id)?;
    Ok(Json(edge.describe_batch(&batch).await?))
}

async fn page(listing: Listing) -> Result<Response, ApiError> {
    let status = listing.params.choice("status", &status::NAMES)?;
    listing
        .respond(
            move |state, workspace, page| {
                let batches = state.list_batches(page.range(workspace), status);
                page.of(batches.cloned(), |batch| batch.new.id.0)
            },
            |edge, batch| async move {
                let details = edge
                    .batch_details(&batch)
                    .await
                    .unwrap_or_else(|_| Details::unreadable());
                Ok(Some(edge.batch_body(&batch, details).await))
            },
        )
        .await
}
