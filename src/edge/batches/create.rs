//! Creates a batch from JSON, CSV or a workbook.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::body::Bytes;
use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use cluster::command::{NewReader, Outcome, Rejection};
use cluster::model::{BatchId, Digest, JobId, NewBatch, ObjectKey, ObjectRef};
use cluster::state::MAX_OPEN_BATCHES;
use framelane_model::capability::Capability;
use serde::Serialize;
use serde_json::{Value, json};
use utoipa::ToSchema;

use super::draft::{BoundedRows, Draft, Input, MAX_BYTES};
use super::dry_run::DryRunBody;
use super::read::BatchBody;
use super::validate::{Totals, too_large};
use super::{Details, OVERHEAD_BYTES};
use crate::access::{Cost, strict_rejection, within_bytes, within_minutes};
use crate::composition::{Json, Limits, Violation, ViolationCode, Warning, WarningCode, validate};
use crate::context::Edge;
use crate::creation::{Creation, Prologue, conflict, created, replayed};
use crate::error::{ApiError, Code, ErrorBody};
use crate::extract::{Accepts, parse};
use crate::memory::{parsed_size, until_sent};
use crate::openapi::errors;
use crate::params::Params;
use crate::preview::JudgedBody;
use crate::projects::{encode, named_assets};
use crate::store::{digest, keys};
use crate::template::{
    BatchJson, Document, Fields, Packed, Reading, RowOptions, RowSource, Table, Triage, Values,
    number_duplicates,
};

/// The query parameters of a CSV request: those that are text, and those that are JSON.
const TEXT_PARAMS: [&str; 6] = [
    "order_by",
    "project_id",
    "webhook_url",
    "charset",
    "group_by",
    "where",
];
const JSON_PARAMS: [&str; 10] = [
    "limit",
    "version",
    "values",
    "priority",
    "metadata",
    "row_events",
    "number_duplicates",
    "skip_invalid",
    "dry_run",
    "include_rows",
];

/// Request to create a batch.
#[derive(Debug, ToSchema)]
#[schema(as = BatchRequest)]
pub(crate) struct NewBody {
    /// The project to render. Excludes `render_request`.
    project_id: Option<String>,
    /// Its version; default: the newest. Later edits do not affect the batch.
    version: Option<u32>,
    /// The template to render.
    #[schema(value_type = Option<Object>)]
    render_request: Option<Values>,
    /// The values of each render: up to 10,000, after `where` and `group_by`.
    #[schema(value_type = Vec<Object>, min_items = 1, max_items = 250_000)]
    rows: Rows,
    /// A column or key. Rows with equal values in it make one render, and each adds an item to the lists whose fields it names.
    group_by: Option<String>,
    /// The column or key that fills each variable or list field, as in `{"price": "AAPL.Close"}`, or a text with
    /// placeholders over the row's cells, as in `{"km": "{{ metres / 1000 }}"}`. Others are matched by name.
    columns: Option<BTreeMap<String, String>>,
    /// An expression over an input row's cells, such as `status == "Active"`. Only the rows for which it holds are kept.
    #[schema(rename = "where")]
    condition: Option<String>,
    /// Columns or expressions that order the selected rows, such as `points desc, name`.
    order_by: Option<String>,
    /// The number of renders to keep: the first of those rows, or with `group_by` the first groups.
    #[schema(minimum = 1)]
    limit: Option<usize>,
    /// Renders the valid rows instead of rejecting the batch. The others get the status `invalid`.
    skip_invalid: Option<bool>,
    /// Values for all rows. A row's own take precedence.
    #[schema(value_type = Option<Object>)]
    values: Option<Values>,
    /// Priority of the renders, -10 to 10. Defaults to the template's, or -1, so that single renders go first.
    #[schema(minimum = -10, maximum = 10)]
    priority: Option<i8>,
    /// Custom strings returned with the batch.
    metadata: Option<BTreeMap<String, String>>,
    /// HTTP(S) URL that receives the batch's event instead of the registered webhook endpoints.
    webhook_url: Option<String>,
    /// Also sends each render's events.
    row_events: Option<bool>,
    /// Numbers the rows that repeat an earlier `output_filename`, as in `Ana-2`, instead of rejecting the batch.
    number_duplicates: Option<bool>,
    /// Validates every row without queuing any.
    dry_run: Option<bool>,
    /// With `dry_run`: also returns the parsed `rows` and their `extremes`.
    include_rows: Option<bool>,
}

#[derive(Debug)]
enum Rows {
    Json(Packed<Value>),
    /// Why `rows` is no array.
    Invalid(Vec<Violation>),
    /// With the name of its charset.
    Csv(Vec<u8>, Option<String>),
}

impl Rows {
    /// Reads `{"csv": "…"}`, or an object with an array for each column.
    fn of_object(rows: Value) -> Self {
        if let Some(text) = rows["csv"].as_str() {
            return Self::Csv(text.into(), None);
        }
        let packed = Table::rows_of_columns(&rows).map(|by_column| {
            let mut packed = Packed::<Value>::default();
            by_column.for_each(|row| packed.push(&row));
            packed
        });
        packed.map_or_else(
            || Self::Invalid(Table::from_json(rows).err().unwrap_or_default()),
            Self::Json,
        )
    }
}

/// An existing batch, or the result of a dry run.
#[derive(Debug, Serialize, ToSchema)]
#[serde(untagged)]
#[schema(as = BatchResult)]
enum ResultBody {
    Batch(Box<BatchBody>),
    DryRun(DryRunBody),
}

fn read_request(options: &Value, rows: Rows) -> Result<NewBody, ApiError> {
    let mut fields = Fields::of(options, "");
    // These are a render's fields.
    let shared: Value = ["priority", "metadata", "webhook_url"]
        .into_iter()
        .map(|name| (name, json!(fields.raw(name))))
        .collect();
    let (render, mut violations) =
        match validate(&parse(shared.to_string().as_bytes())?, &Limits::default()) {
            Ok((render, _)) => (Some(render), Vec::new()),
            Err(violations) => (None, violations),
        };
    let given = |name: &str| render.as_ref().filter(|_| !shared[name].is_null());
    let new = NewBody {
        project_id: fields.optional("project_id"),
        version: fields.optional("version"),
        render_request: fields.optional("render_request"),
        rows,
        group_by: fields.optional("group_by"),
        columns: fields.optional("columns"),
        condition: fields.optional("where"),
        order_by: fields.optional("order_by"),
        limit: fields.optional("limit"),
        skip_invalid: fields.optional("skip_invalid"),
        values: fields.optional("values"),
        priority: given("priority").map(|render| render.priority),
        metadata: given("metadata").map(|render| render.metadata.clone()),
        webhook_url: given("webhook_url").and_then(|render| render.webhook_url.clone()),
        row_events: fields.optional("row_events"),
        number_duplicates: fields.optional("number_duplicates"),
        dry_run: fields.optional("dry_run"),
        include_rows: fields.optional("include_rows"),
    };
    if new.include_rows == Some(true) && new.dry_run != Some(true) {
        fields.reject("include_rows", ViolationCode::Conflict, "requires dry_run");
    }
    fields.raw("rows");
    match (fields.raw("project_id"), fields.raw("render_request")) {
        (None, None) => fields.reject(
            "project_id",
            ViolationCode::Required,
            "a batch requires project_id or render_request",
        ),
        (project, Some(_)) if project.is_some() || new.version.is_some() => fields.reject(
            "render_request",
            ViolationCode::Conflict,
            "excludes project_id and version",
        ),
        _ => {}
    }
    violations.extend(fields.finish().err().unwrap_or_default());
    if !violations.is_empty() {
        return Err(ApiError::validation(violations));
    }
    Ok(new)
}

/// The `column=NAME=COLUMN` parameters, which may repeat.
fn take_columns(params: &mut Params) -> Result<BTreeMap<String, String>, ApiError> {
    let mut columns = BTreeMap::new();
    while let Some(pair) = params.take("column") {
        let (name, column) = pair.split_once('=').ok_or_else(|| {
            ApiError::parameter("column", "type", "`column` must be NAME=COLUMN.")
        })?;
        if columns.insert(name.to_owned(), column.to_owned()).is_some() {
            return Err(ApiError::parameter(
                "column",
                "conflict",
                "`column` maps a name more than once.",
            ));
        }
    }
    Ok(columns)
}

async fn begin(edge: &Edge, mut creation: Creation) -> Result<Prologue<NewBody, u128>, ApiError> {
    if !creation.body.is_csv {
        let max_bytes = edge.config().limits.body_bytes;
        let split =
            move |bytes: Vec<u8>| BatchJson::parse(&bytes, max_bytes).map_err(ApiError::from);
        let read = |mut json: BatchJson| {
            let rows = match json.rest.take("rows").unwrap_or_default() {
                Value::Array(_) => Rows::Json(json.rows),
                other => Rows::of_object(other),
            };
            read_request(json.rest.value(), rows)
        };
        return creation
            .begin_as(edge, split, BatchJson::digest, read)
            .await;
    }
    let columns = take_columns(&mut creation.params)?;
    let Params(params) =
        std::mem::take(&mut creation.params).only(&[&TEXT_PARAMS[..], &JSON_PARAMS].concat())?;
    let mut options = Values::new();
    for (name, text) in params {
        let value = if TEXT_PARAMS.contains(&name.as_str()) {
            Ok(text.into())
        } else {
            Json::parse(text.as_bytes()).map(Json::into_value)
        };
        let value = value.map_err(|error| {
            ApiError::parameter(&name, "type", format!("`{name}` must be JSON: {error}."))
        })?;
        options.insert(name, value);
    }
    if !columns.is_empty() {
        options.insert("columns".to_owned(), json!(columns));
    }
    options.sort_keys();
    let query = json!(options).to_string();
    let charset = options
        .remove("charset")
        .and_then(|name| name.as_str().map(str::to_owned));
    // HTTP libraries declare UTF-8 whatever the bytes are, and Unicode is detected anyway.
    let charset = charset.or(creation
        .body
        .charset
        .take()
        .filter(|name| !name.starts_with("utf")));
    let identity =
        move |bytes: &Vec<u8>| -> Digest { digest(&[query.as_bytes(), &digest(bytes).0].concat()) };
    creation
        .begin_as(edge, Ok, identity, move |bytes| {
            read_request(&options.into(), Rows::Csv(bytes, charset))
        })
        .await
}

/// Create a batch.
///
/// Every row is validated before any is queued. The body is JSON, or CSV or an .xlsx workbook with the other fields in the query.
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
    request_body(content = NewBody, content_type = "application/json", description = "Or the rows as `text/csv` or `application/vnd.openxmlformats-officedocument.spreadsheetml.sheet`"),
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
    let bytes = parsed_size(creation.body.size()) + OVERHEAD_BYTES;
    let mut memory = edge.memory.new_rows.take(&workspace, bytes).await;
    let (request, idempotency) = match begin(&edge, creation).await? {
        Prologue::New(request, row) => (request, row),
        Prologue::Made(ulid) => return respond(&edge, None, Outcome::Exists(ulid)).await,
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
    let load = move || -> Result<_, Vec<Violation>> {
        let values = Arc::new(request.values.unwrap_or_default());
        let template = document.template()?.with_shared(Arc::clone(&values));
        let mut options = RowOptions::new(
            request.group_by.as_deref(),
            request.columns.unwrap_or_default(),
        );
        options.condition = request.condition;
        options.order_by = request.order_by;
        options.limit = request.limit;
        let source = match &request.rows {
            Rows::Json(rows) => RowSource::Json(rows),
            Rows::Csv(bytes, charset) => RowSource::Text(bytes, charset.as_deref()),
            Rows::Invalid(violations) => return Err(violations.clone()),
        };
        let Reading {
            parsed,
            invalid,
            excluded,
            ..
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
        ))
    };
    let dry_run = |body| created(StatusCode::OK, ResultBody::DryRun(body));
    let is_dry = request.dry_run == Some(true);
    let (draft, mut warnings, unreadable, excluded) = match edge.pool.run(&workspace, load).await? {
        Ok(loaded) => loaded,
        Err(violations) if is_dry => {
            let errors = violations.into_iter().map(JudgedBody::from);
            return Ok(dry_run(DryRunBody::new(0, errors.collect())));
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
        match refusal {
            Some(refusal) => body.summary = refusal.summary,
            None => body.skip(&invalid, other_rows),
        }
        if request.include_rows != Some(true) || !has_rows {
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
    let command = edge.creation_of(NewReader::Batch(new), totals.renders);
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
