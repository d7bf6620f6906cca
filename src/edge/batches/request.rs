//! The request for a batch: JSON, or a file whose other fields are in the query or in a form.

use std::borrow::Cow;
use std::collections::BTreeMap;

use cluster::model::Digest;
use serde_json::value::RawValue;
use serde_json::{Value, json};
use utoipa::openapi::{KnownFormat, ObjectBuilder, RefOr, Schema, SchemaFormat, Type};
use utoipa::{PartialSchema, ToSchema};

use crate::composition::{Limits, Violation, ViolationCode, validate};
use crate::context::Edge;
use crate::creation::{Creation, Prologue};
use crate::error::ApiError;
use crate::extract::parse;
use crate::params::Params;
use crate::store::digest;
use crate::template::{BatchJson, Fields, Packed, Table, Values};

/// The bytes of a URL in `files`. Every cell that names its file gets a copy.
const MAX_URL_BYTES: usize = 4096;

/// The parameters that come with a file: those that are text, JSON and booleans.
const TEXT_PARAMS: [&str; 6] = [
    "order_by",
    "project_id",
    "webhook_url",
    "charset",
    "group_by",
    "where",
];
const JSON_PARAMS: [&str; 9] = [
    "render_request",
    "columns",
    "header_row",
    "files",
    "limit",
    "version",
    "values",
    "priority",
    "metadata",
];
const BOOLEAN_PARAMS: [&str; 5] = [
    "row_events",
    "number_duplicates",
    "skip_invalid",
    "dry_run",
    "include_rows",
];

/// A batch as `multipart/form-data`, for `/openapi.json`.
pub(crate) struct FormBody;

impl ToSchema for FormBody {
    fn name() -> Cow<'static, str> {
        "BatchForm".into()
    }
}

impl PartialSchema for FormBody {
    fn schema() -> RefOr<Schema> {
        let part = |kind: Type, description: String| {
            ObjectBuilder::new()
                .schema_type(kind)
                .description(Some(description))
        };
        let file = part(
            Type::String,
            "The file: CSV, an .xlsx workbook, a JSON array or JSON Lines.".to_owned(),
        );
        let mut form = ObjectBuilder::new()
            .description(Some(
                "Request to create a batch from a file. An empty part is absent.",
            ))
            .property(
                "rows",
                file.format(Some(SchemaFormat::KnownFormat(KnownFormat::Binary))),
            )
            .required("rows");
        for name in TEXT_PARAMS.into_iter().chain(["sheet", "filtered_rows"]) {
            form = form.property(
                name,
                part(Type::String, format!("As the query parameter `{name}`.")),
            );
        }
        for name in JSON_PARAMS {
            form = form.property(
                name,
                part(Type::String, format!("The field `{name}`, as JSON.")),
            );
        }
        for name in BOOLEAN_PARAMS {
            form = form.property(name, part(Type::Boolean, format!("The field `{name}`.")));
        }
        form.into()
    }
}

/// Request to create a batch.
#[derive(Debug, ToSchema)]
#[schema(as = BatchRequest)]
pub(crate) struct NewBody {
    /// The project to render. Excludes `render_request`.
    pub(super) project_id: Option<String>,
    /// Its version; default: the newest. Later edits do not affect the batch.
    pub(super) version: Option<u32>,
    /// The template to render.
    #[schema(value_type = Option<Object>)]
    pub(super) render_request: Option<Values>,
    /// The values of each render: up to 10,000, after `where` and `group_by`.
    #[schema(value_type = Vec<Object>, min_items = 1, max_items = 250_000)]
    pub(super) rows: Rows,
    /// A column or key. Rows with equal values in it make one render, and each adds an item to the lists whose fields it names.
    /// `*` makes one render of all rows.
    pub(super) group_by: Option<String>,
    /// The column or key that fills each variable or list field, as in `{"price": "AAPL.Close"}`, or a text with
    /// placeholders over the row's cells, as in `{"km": "{{ metres / 1000 }}"}`. Others are matched by name.
    pub(super) columns: Option<BTreeMap<String, String>>,
    /// With CSV or a workbook: the header's row as a spreadsheet shows it. Default: the row that names the most variables.
    #[schema(minimum = 1)]
    pub(super) header_row: Option<usize>,
    /// With CSV or a workbook: the URL of each local file that a cell of a `url` column names, as in `{"ana.png": "https://…"}`.
    pub(super) files: Option<BTreeMap<String, String>>,
    /// An expression over an input row's cells, such as `status == "Active"`. Only the rows for which it holds are kept.
    #[schema(rename = "where")]
    pub(super) condition: Option<String>,
    /// Columns or expressions that order the selected rows, such as `points desc, name`.
    pub(super) order_by: Option<String>,
    /// The number of renders to keep: the first of those rows, or with `group_by` the first groups.
    #[schema(minimum = 1)]
    pub(super) limit: Option<usize>,
    /// Renders the valid rows instead of rejecting the batch. The others get the status `invalid`.
    pub(super) skip_invalid: Option<bool>,
    /// Values for all rows. A row's own take precedence.
    #[schema(value_type = Option<Object>)]
    pub(super) values: Option<Values>,
    /// Priority of the renders, -10 to 10. Defaults to the template's, or -1, so that single renders go first.
    #[schema(minimum = -10, maximum = 10)]
    pub(super) priority: Option<i8>,
    /// Custom strings returned with the batch.
    pub(super) metadata: Option<BTreeMap<String, String>>,
    /// HTTP(S) URL that receives the batch's event instead of the registered webhook endpoints.
    pub(super) webhook_url: Option<String>,
    /// Also sends each render's events.
    pub(super) row_events: Option<bool>,
    /// Numbers the rows that repeat an earlier `output_filename`, as in `Ana-2`, instead of rejecting the batch.
    pub(super) number_duplicates: Option<bool>,
    /// Validates every row without queuing any.
    pub(super) dry_run: Option<bool>,
    /// With `dry_run`: also returns the parsed `rows`, their `extremes`, and a file's `header` and `local_files`.
    pub(super) include_rows: Option<bool>,
}

#[derive(Debug)]
pub(super) enum Rows {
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
        header_row: fields.optional("header_row"),
        files: fields.optional("files"),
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
    for name in ["header_row", "files"] {
        if matches!(new.rows, Rows::Json(_)) && fields.raw(name).is_some() {
            fields.reject(name, ViolationCode::Conflict, "requires CSV or a workbook");
        }
    }
    let is_url = |url: &String| {
        url.len() <= MAX_URL_BYTES && (url.starts_with("https://") || url.starts_with("http://"))
    };
    if !new.files.iter().flat_map(BTreeMap::values).all(is_url) {
        let message = format!("each value must be an HTTP(S) URL of at most {MAX_URL_BYTES} bytes");
        fields.reject("files", ViolationCode::Type, &message);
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

pub(super) async fn begin(
    edge: &Edge,
    mut creation: Creation,
) -> Result<Prologue<NewBody, u128>, ApiError> {
    let max_bytes = edge.config().limits.body_bytes;
    if !creation.body.is_csv {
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
    let params = std::mem::take(&mut creation.params);
    let declared_charset = creation.body.charset.take();
    let read = move |bytes| Ok((options_of(params, max_bytes)?, bytes));
    let identity = |(options, bytes): &(Values, Vec<u8>)| -> Digest {
        digest(&[json!(options).to_string().as_bytes(), &digest(bytes).0].concat())
    };
    let check = move |(mut options, bytes): (Values, Vec<u8>)| {
        let charset = options
            .remove("charset")
            .and_then(|name| name.as_str().map(str::to_owned));
        // HTTP libraries declare UTF-8 whatever the bytes are, and Unicode is detected anyway.
        let charset = charset.or(declared_charset.filter(|name| !name.starts_with("utf")));
        let rows = match json_array(&bytes) {
            Some(array) => Rows::Json(
                BatchJson::parse(&[b"{\"rows\":", array, b"}"].concat(), max_bytes)?.rows,
            ),
            None => Rows::Csv(bytes, charset),
        };
        read_request(&options.into(), rows)
    };
    creation.begin_as(edge, read, identity, check).await
}

/// A file without its BOM, if it starts as an array of objects does.
fn json_array(file: &[u8]) -> Option<&[u8]> {
    let text = file.strip_prefix("\u{feff}".as_bytes()).unwrap_or(file);
    let items = text.trim_ascii_start().strip_prefix(b"[")?;
    matches!(items.trim_ascii_start().first()?, b'{' | b']').then_some(text)
}

/// The parameters as the fields of a JSON body, whose limits apply to them.
fn options_of(mut params: Params, max_bytes: usize) -> Result<Values, ApiError> {
    let columns = take_columns(&mut params)?;
    if !columns.is_empty() {
        params
            .0
            .push(("columns".to_owned(), json!(columns).to_string()));
    }
    let Params(mut params) =
        params.only(&[&TEXT_PARAMS[..], &JSON_PARAMS, &BOOLEAN_PARAMS].concat())?;
    params.sort();
    let mut members = Vec::new();
    for (name, text) in params {
        let value = if TEXT_PARAMS.contains(&name.as_str()) {
            json!(text).to_string()
        } else if BOOLEAN_PARAMS.contains(&name.as_str()) {
            // As Python, PHP and a checkbox write them.
            match text.trim().to_ascii_lowercase().as_str() {
                "true" | "1" | "on" => true,
                "false" | "0" | "off" => false,
                "null" => continue,
                _ => {
                    return Err(ApiError::parameter(
                        &name,
                        "type",
                        format!("`{name}` must be true or false."),
                    ));
                }
            }
            .to_string()
        } else {
            let raw = serde_json::from_str::<&RawValue>(text.trim_start_matches('\u{feff}'));
            let raw = raw.map_err(|error| {
                ApiError::parameter(&name, "type", format!("`{name}` must be JSON: {error}."))
            })?;
            raw.get().to_owned()
        };
        members.push(format!("\"{name}\":{value}"));
    }
    let body = format!("{{{}}}", members.join(","));
    match BatchJson::parse(body.as_bytes(), max_bytes)?
        .rest
        .into_value()
    {
        Value::Object(options) => Ok(options),
        _ => Err(ApiError::internal()),
    }
}
