//! Creates a batch from JSON, CSV or a workbook.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::body::Bytes;
use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use cluster::command::{NewReader, Outcome, Rejection};
use cluster::model::{BatchId, JobId, NewBatch, ObjectKey, ObjectRef};
use cluster::state::MAX_OPEN_BATCHES;
use framelane_composition::capability::Capability;
use serde::Serialize;
use utoipa::ToSchema;

use super::draft::{BoundedRows, Draft, Input, MAX_BYTES};
use super::dry_run::DryRunBody;
use super::read::BatchBody;
use super::request::{FormBody, NewBody, Rows, begin};
use super::validate::{Totals, too_large};
use super::{Details, OVERHEAD_BYTES};
use crate::access::{Cost, strict_rejection, within_bytes, within_minutes};
use crate::composition::{Violation, Warning, WarningCode};
use crate::context::Edge;
use crate::creation::{Creation, Prologue, conflict, created, replayed};
use crate::error::{ApiError, Code, ErrorBody};
use crate::extract::Accepts;
use crate::memory::{parsed_size, until_sent};
use crate::openapi::errors;
use crate::preview::JudgedBody;
use crate::projects::{encode, named_assets};
use crate::store::keys;
use crate::template::{
    Document, Header, Reading, RowOptions, RowSource, Table, Triage, number_duplicates,
};

/// An existing batch, or the result of a dry run.
#[derive(Debug, Serialize, ToSchema)]
#[serde(untagged)]
#[schema(as = BatchResult)]
enum ResultBody {
    Batch(Box<BatchBody>),
    DryRun(Box<DryRunBody>),
}

/// Create a batch.
///
/// Every row is validated before any is queued. The body is JSON, or CSV or an .xlsx workbook with the other fields in the query,
/// or a `multipart/form-data` form with that file as `rows` and a part for each other field, such as `render_request`.
#[utoipa::path(post, path = "/v1/batches", tag = "batches", operation_id = "create_batch",
    params(
        ("Idempotency-Key" = Option<String>, Header, nullable = false, min_length = 1, max_length = 255,
            description = "1 to 255 printable ASCII characters; valid for 24 hours"),
        ("project_id" = Option<String>, Query, description = "With CSV: the project to render"),
        ("version" = Option<u32>, Query, description = "With CSV: its version"),
        ("charset" = Option<String>, Query, description = "With CSV: its encoding; detected by default"),
        ("sheet" = Option<String>, Query, description = "With a workbook: the sheet's name; default: the first visible one with data"),
        ("filtered_rows" = Option<String>, Query, description = "With a workbook: `skip` or `read` the rows that a filter hides; by default they are an error"),
        ("group_by" = Option<String>, Query, description = "With CSV: `group_by`"),
        ("column" = Option<Vec<String>>, Query, description = "With CSV: an entry of `columns`, as `NAME=COLUMN`; repeatable"),
        ("header_row" = Option<usize>, Query, description = "With CSV: `header_row`"),
        ("files" = Option<String>, Query, description = "With CSV: `files`, as JSON"),
        ("where" = Option<String>, Query, description = "With CSV: `where`"),
        ("order_by" = Option<String>, Query, description = "With CSV: `order_by`"),
        ("limit" = Option<usize>, Query, description = "With CSV: `limit`"),
        ("skip_invalid" = Option<bool>, Query, description = "With CSV: `skip_invalid`"),
        ("values" = Option<String>, Query, description = "With CSV: `values`, as JSON"),
        ("metadata" = Option<String>, Query, description = "With CSV: `metadata`, as JSON"),
        ("priority" = Option<i8>, Query, description = "With CSV: `priority`"),
        ("webhook_url" = Option<String>, Query, description = "With CSV: `webhook_url`"),
        ("row_events" = Option<bool>, Query, description = "With CSV: `row_events`"),
        ("number_duplicates" = Option<bool>, Query, description = "With CSV: `number_duplicates`"),
        ("dry_run" = Option<bool>, Query, description = "With CSV: `dry_run`"),
        ("include_rows" = Option<bool>, Query, description = "With CSV: `include_rows`"),
    ),
    request_body(content((NewBody = "application/json"), (FormBody = "multipart/form-data")), description = "Or the rows as `text/csv` or `application/vnd.openxmlformats-officedocument.spreadsheetml.sheet`"),
    responses(
        (status = 202, body = BatchBody, description = "A new batch"),
        (status = 200, body = ResultBody, description = "An idempotent replay, or the result of a dry run"),
        (status = 404, body = ErrorBody, description = "`not_found`: unknown project or version"),
        (status = 422, body = ErrorBody, description = "`validation_failed`, with paths such as `rows[11].price`"),
        (status = 429, body = ErrorBody, description = "`queue_full`: the workspace has 100 unfinished batches"),
        errors::JsonBody, errors::BadCreation, errors::OverQuota, errors::KeyReused, errors::VersionLost,
        errors::WriteOrStoreFailed,
    ))]
pub(crate) async fn create(
    State(edge): State<Edge>,
    request: Request,
) -> Result<Response, ApiError> {
    let creation = Creation::read(&edge, request, Accepts::Rows).await?;
    let (workspace, base) = (creation.workspace.clone(), creation.base.clone());
    let params = creation.params.0.iter().map(|(_, text)| text.len());
    let bytes = parsed_size(creation.body.size() + params.sum::<usize>()) + OVERHEAD_BYTES;
    let mut memory = edge.memory.new_rows.take(&workspace, bytes).await;
    let (request, idempotency) = match begin(&edge, creation).await? {
        Prologue::New(request, row) => (request, row),
        Prologue::Made(ulid) => return respond(&edge, None, Outcome::Exists(ulid)).await,
    };
    let _request_memory = if request.files.iter().flatten().next().is_some() {
        let rows = edge.memory.attached_rows.take(&workspace, MAX_BYTES).await;
        Some(std::mem::replace(&mut memory, rows))
    } else {
        None
    };
    let numbers_duplicates = request.number_duplicates == Some(true);
    let _project_memory = match &request.project_id {
        Some(id) => Some(edge.reserve_project(&workspace, id, 0).await),
        None => None,
    };
    let (document, project) = match &request.project_id {
        Some(id) => {
            let project = edge.project(&workspace, id)?;
            let (document, version) = edge.document(&project, request.version).await?;
            (document, Some((project.id, version)))
        }
        None => (
            Document {
                render_request: request.render_request.into(),
                is_hosted: edge.config().is_hosted(),
                direction: None,
            },
            None,
        ),
    };
    let priority = request
        .priority
        .or_else(|| serde_json::from_value(document.render_request["priority"].clone()).ok())
        .unwrap_or(-1);
    let includes_rows = request.include_rows == Some(true);
    let load = move |header: &mut Option<Header>| -> Result<_, Vec<Violation>> {
        let values = Arc::new(request.values.unwrap_or_default());
        let template = document.template()?.with_shared(Arc::clone(&values));
        let mut options = RowOptions::new(
            request.group_by.as_deref(),
            request.columns.unwrap_or_default(),
        );
        options.condition = request.condition;
        options.order_by = request.order_by;
        options.limit = request.limit;
        options.header_row = request.header_row;
        options.files = request.files.unwrap_or_default();
        options.lists_local_files = includes_rows;
        if includes_rows && let Rows::Csv(bytes, charset) = &request.rows {
            *header = Header::of(bytes, charset.as_deref(), &template, &options);
        }
        let source = match &request.rows {
            Rows::Json(rows) => RowSource::Json(rows),
            Rows::Csv(bytes, charset) => RowSource::Text(bytes, charset.as_deref()),
            Rows::Invalid(violations) => return Err(violations.clone()),
        };
        let Reading {
            parsed,
            invalid,
            excluded,
            local_files,
        } = Reading::<BoundedRows>::of(source, &template, &values, &options)?;
        let BoundedRows(rows) = parsed.rows;
        if rows.bytes() > MAX_BYTES {
            return Err(vec![too_large()]);
        }
        let input = Input {
            document,
            values,
            priority,
            base,
            file_names: BTreeMap::new(),
            errors: BTreeMap::new(),
            table: Table {
                columns: parsed.columns,
                rows: Vec::new(),
            },
        };
        Ok((
            Box::new(Draft {
                input,
                template,
                rows,
            }),
            parsed.warnings,
            invalid,
            excluded,
            local_files,
        ))
    };
    let dry_run = |body| created(StatusCode::OK, ResultBody::DryRun(Box::new(body)));
    let is_dry = request.dry_run == Some(true);
    // The header is reported also if the rows cannot be read.
    let shared = edge.clone();
    let with_header = move || {
        let mut header = None;
        (shared.within_steps(|| load(&mut header)), header)
    };
    let (loaded, header) = edge.pool.run(&workspace, with_header).await?;
    let (draft, mut warnings, unreadable, excluded, local_files) = match loaded {
        Ok(loaded) => loaded,
        Err(violations) if is_dry => {
            let errors = violations.into_iter().map(JudgedBody::from);
            let mut body = DryRunBody::new(0, errors.collect());
            body.header = header;
            return Ok(dry_run(body));
        }
        Err(violations) => return Err(ApiError::validation(violations)),
    };
    memory.shrink_to(draft.memory()?);
    let has_unreadable_rows = !unreadable.by_row().is_empty();
    let mut triage = Triage::default();
    triage.invalid = unreadable;
    triage.skips_invalid = request.skip_invalid == Some(true);
    let (totals, mut draft) =
        Totals::of(&edge, &workspace, draft, triage, numbers_duplicates).await?;
    let rows = draft.rows.count();
    let refusal = totals.triage.refusal(rows);
    let invalid = totals.triage.invalid;
    let mut assets = totals.assets;
    warnings.extend(invalid.warning(rows).filter(|_| refusal.is_none()));
    warnings.extend(totals.warnings);
    let quota = exceeded_quota(&edge, &workspace, totals.seconds, totals.cost.total).await?;
    if is_dry {
        let other_rows = &totals.other_rows;
        let mut findings = Vec::new();
        for violation in refusal.iter().flat_map(|refusal| &refusal.violations) {
            findings.push(other_rows.error(violation.clone()).into());
        }
        if let Some(error) = quota {
            let finding = Warning::of("rows", WarningCode::QuotaExceeded, error.reason());
            findings.push(JudgedBody::error(finding));
        }
        findings.extend(
            warnings
                .into_iter()
                .map(|warning| other_rows.warning(warning)),
        );
        let has_rows = refusal.is_none() || !has_unreadable_rows;
        let mut body = DryRunBody::new(if has_rows { rows } else { 0 }, findings);
        body.excluded_count = (excluded > 0).then_some(excluded);
        body.header = header;
        body.local_files = local_files;
        match refusal {
            Some(refusal) => body.summary = refusal.summary,
            None => body.skip(&invalid, other_rows),
        }
        if !includes_rows || !has_rows {
            return Ok(dry_run(body));
        }
        let bytes = draft.rows.bytes();
        let serialise = move || dry_run(body.with_rows(draft));
        let response = edge.pool.run(&workspace, serialise).await?;
        return Ok(response.map(|body| until_sent(memory, bytes, body)));
    }
    if let Some(refusal) = refusal {
        return Err(ApiError::refused_rows(refusal));
    }
    if let Some(error) = quota {
        return Err(error);
    }
    if numbers_duplicates {
        draft.input.file_names = number_duplicates(&totals.file_names);
    }
    let skipped = Vec::from_iter(
        invalid
            .by_row()
            .keys()
            .filter_map(|index| Some((u32::try_from(*index).ok()?, JobId::NIL))),
    );
    draft.input.errors.clone_from(invalid.by_row());
    named_assets(&draft.input.document.render_request, &mut assets);
    let id = BatchId(edge.fresh_ulid().0);
    let details = Details {
        metadata: request.metadata.unwrap_or_default(),
        warnings,
        invalid_rows: u32::try_from(skipped.len()).unwrap_or(u32::MAX),
        excluded_rows: excluded,
        calls_providers: totals
            .capabilities
            .keys()
            .any(|needed| matches!(needed, Capability::Provider(_))),
    };
    let input = draft.encode()?;
    let (input, details) = store(&edge, &workspace, id, input, &details).await?;
    let new = NewBatch {
        id,
        workspace,
        input,
        details,
        rows: u32::try_from(rows).unwrap_or(u32::MAX),
        project,
        assets: Vec::from_iter(assets),
        webhook_url: request.webhook_url,
        row_events: request.row_events == Some(true),
        inherited: skipped,
        idempotency,
    };
    drop(memory);
    let keys = keys_of(&new.input, new.details.as_ref());
    let command = NewReader::Batch(new).reading(totals.renders);
    let outcome = edge.propose_with(command, &keys).await?;
    respond(&edge, Some(id), outcome).await
}

/// The 402 that a batch of `seconds` and `cost` gets.
async fn exceeded_quota(
    edge: &Edge,
    workspace: &str,
    seconds: f64,
    cost: Cost,
) -> Result<Option<ApiError>, ApiError> {
    if edge.quota_of(workspace).strict {
        return strict_rejection(edge, workspace, cost).await;
    }
    let owner = workspace.to_owned();
    let check = move |edge: &Edge| {
        within_minutes(edge, &owner, seconds).and_then(|()| within_bytes(edge, &owner, None))
    };
    Ok(edge.in_turn(workspace, check).await?.err())
}

pub(super) async fn store(
    edge: &Edge,
    workspace: &str,
    id: BatchId,
    input: Bytes,
    details: &Details,
) -> Result<(ObjectRef, Option<ObjectRef>), ApiError> {
    let owner = workspace.to_owned();
    let store = &edge.parts.store;
    edge.in_turn(workspace, move |edge| within_bytes(edge, &owner, None))
        .await??;
    let input = store.put(keys::batch_input(id), input).await?;
    if *details == Details::default() {
        return Ok((input, None));
    }
    Ok((
        input,
        Some(store.put(keys::batch_details(id), encode(details)?).await?),
    ))
}

pub(super) fn keys_of(input: &ObjectRef, details: Option<&ObjectRef>) -> Vec<ObjectKey> {
    let objects = std::iter::once(input).chain(details);
    objects.map(|object| object.key.clone()).collect()
}

pub(super) async fn respond(
    edge: &Edge,
    proposed: Option<BatchId>,
    outcome: Outcome,
) -> Result<Response, ApiError> {
    let id = match (outcome, proposed) {
        (Outcome::Accepted, Some(id)) => id,
        (Outcome::Exists(ulid), _) => BatchId(ulid),
        (Outcome::Rejected(Rejection::IdempotencyConflict), _) => return Err(conflict()),
        (Outcome::Rejected(Rejection::WorkspaceFull), _) => {
            return Err(ApiError::new(
                Code::QueueFull,
                format!("The workspace already has {MAX_OPEN_BATCHES} unfinished batches."),
            ));
        }
        (other, _) => return Err(ApiError::unexpected("create a batch", other)),
    };
    let body = edge
        .describe_batch(&*edge.batch_caught_up(id, |_| true).await?)
        .await?;
    Ok(if proposed == Some(id) {
        created(StatusCode::ACCEPTED, body)
    } else {
        replayed(ResultBody::Batch(Box::new(body)))
    })
}
