//! `GET /admin/v1/usage`: usage by day and workspace, for billing.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use axum::Json;
use axum::extract::State;
use axum::http::header;
use axum::response::{IntoResponse, Response};
use cluster::model::{Day, is_workspace_name};
use cluster::state::UsageRow;
use serde::Serialize;
use utoipa::ToSchema;

use super::workspaces::INVALID_NAME;
use crate::access::{DEFAULT_DAYS, MAX_DAYS, first_day};
use crate::context::Edge;
use crate::error::ApiError;
use crate::extract::OPERATORS;
use crate::openapi::errors;
use crate::params::Params;
use crate::store::disposition;
use crate::timestamp::{date, parse_date};

/// The CSV columns before the counters.
const COLUMNS: &str = "date,workspace,renders,output_ms,bytes_out,tasks";
const COUNTERS: [&str; 3] = ["transcribed_ms", "voice_characters", "provider_characters"];

#[derive(Debug, Clone, Copy)]
enum Format {
    Json,
    Csv,
}

/// Usage by day and workspace.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = AdminUsage)]
struct UsageBody {
    /// The rows, by date and then by workspace. Idle days are omitted.
    data: Vec<DayBody>,
}

/// The usage of one workspace on one day.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = AdminUsageDay)]
struct DayBody {
    /// The day (UTC).
    #[schema(format = Date)]
    date: String,
    /// Workspace name.
    workspace: String,
    /// Number of completed renders.
    renders: u64,
    /// Total duration of their outputs in milliseconds.
    output_ms: u64,
    /// Total size of their outputs in bytes.
    bytes_out: u64,
    /// Number of completed tasks.
    tasks: u64,
    /// `cpu_ms`, `transcribed_ms`, `voice_characters` and `provider_characters`; a counter that is 0 may be absent.
    counters: BTreeMap<String, u64>,
}

impl From<UsageRow> for DayBody {
    fn from(row: UsageRow) -> Self {
        let counters = row.counters.into_iter();
        Self {
            date: date(row.day),
            workspace: row.workspace,
            renders: row.usage.renders,
            output_ms: row.usage.output_millis,
            bytes_out: row.usage.output_bytes,
            tasks: row.tasks,
            counters: counters.map(|(name, total)| (name.into(), total)).collect(),
        }
    }
}

/// Get the usage of workspaces by day.
///
/// The period spans at most 400 days. CSV has one column for each counter.
#[utoipa::path(get, path = "/admin/v1/usage", tag = "admin", operation_id = "get_daily_usage",
    params(
        ("from" = Option<String>, Query, description = "First day (UTC), such as `2026-11-01`; default: 29 days before `to`"),
        ("to" = Option<String>, Query, description = "Last day (UTC), inclusive; default: today"),
        ("workspace" = Option<String>, Query, description = "Only this workspace"),
        ("format" = Option<String>, Query, description = "`json` (default) or `csv`"),
    ),
    responses(
        (status = 200, description = "The daily usage", content((UsageBody = "application/json"), (String = "text/csv"))),
        errors::BadQuery,
    ))]
pub(crate) async fn daily(State(edge): State<Edge>, params: Params) -> Result<Response, ApiError> {
    let params = params.only(&["from", "to", "workspace", "format"])?;
    let days = period(&params, Day::of(edge.now()))?;
    let format = params.choice("format", &[("json", Format::Json), ("csv", Format::Csv)])?;
    let workspace = params.text("workspace").map(str::to_owned);
    if !workspace.as_deref().is_none_or(is_workspace_name) {
        return Err(ApiError::parameter("workspace", "range", INVALID_NAME));
    }
    let respond = move |edge: &Edge| {
        let rows = edge.state().daily_usage(workspace.as_deref(), days.clone());
        let data: Vec<_> = rows.into_iter().map(DayBody::from).collect();
        match format.unwrap_or(Format::Json) {
            Format::Json => Json(UsageBody { data }).into_response(),
            Format::Csv => csv(&data, &days),
        }
    };
    edge.in_turn(OPERATORS, respond).await
}

fn period(params: &Params, today: Day) -> Result<RangeInclusive<Day>, ApiError> {
    let day = |name: &str, default: Day| {
        params
            .text(name)
            .map_or(Some(default), parse_date)
            .ok_or_else(|| {
                let message = format!("`{name}` must be a date from 1970 on, like `2026-11-30`.");
                ApiError::parameter(name, "type", message)
            })
    };
    let to = day("to", today)?;
    let from = day("from", first_day(to, DEFAULT_DAYS))?;
    let earliest = first_day(to, MAX_DAYS);
    if !(earliest..=to).contains(&from) {
        let message = format!(
            "`from` must be between {} and {}: a period has 1 to {MAX_DAYS} days.",
            date(earliest),
            date(to)
        );
        return Err(ApiError::parameter("from", "range", message));
    }
    Ok(from..=to)
}

/// No cell needs quoting or can be a formula: a workspace name starts with a letter or digit, and has no separator.
fn csv(rows: &[DayBody], days: &RangeInclusive<Day>) -> Response {
    let mut text = format!("{COLUMNS},{}\r\n", COUNTERS.join(","));
    for row in rows {
        let totals = [row.renders, row.output_ms, row.bytes_out, row.tasks];
        let counters = COUNTERS.map(|name| row.counters.get(name).copied().unwrap_or(0));
        let numbers: Vec<_> = totals.iter().chain(&counters).map(u64::to_string).collect();
        text += &format!("{},{},{}\r\n", row.date, row.workspace, numbers.join(","));
    }
    let filename = format!("usage-{}-{}.csv", date(*days.start()), date(*days.end()));
    let headers = [
        (header::CONTENT_TYPE, "text/csv; charset=utf-8".to_owned()),
        (
            header::CONTENT_DISPOSITION,
            disposition("attachment", &filename),
        ),
    ];
    (headers, text).into_response()
}
