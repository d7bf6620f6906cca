//! `GET /v1/workspace/usage`: what a workspace had rendered.

use std::collections::BTreeMap;

use axum::Json;
use axum::extract::State;
use cluster::model::{Day, LogTime};
use serde::Serialize;
use utoipa::ToSchema;

use super::quota::{MILLIS_PER_MINUTE, first_day, stored};
use crate::context::Edge;
use crate::error::ApiError;
use crate::extract::Workspace;
use crate::openapi::errors;
use crate::params::Params;
use crate::timestamp::{calendar_month, rfc3339};

pub(crate) const DEFAULT_DAYS: u32 = 30;

/// As long as usage is kept.
pub(crate) const MAX_DAYS: u32 = 400;

const MILLIS_PER_DAY: u64 = 86_400_000;

/// Usage and quota of a workspace.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Usage)]
pub(crate) struct UsageBody {
    /// Workspace name.
    workspace: String,
    /// Period in days, ending today (UTC), such as `30d`.
    period: String,
    /// Start of the period.
    #[schema(format = DateTime)]
    from: String,
    /// End of the period: the current time.
    #[schema(format = DateTime)]
    to: String,
    /// Minutes of video rendered.
    render_minutes: f64,
    /// Number of completed renders.
    renders: u64,
    /// Total size of their outputs in bytes.
    bytes_out: u64,
    /// Current size of stored uploads, imports, requests and outputs in bytes.
    bytes_stored: u64,
    /// Workspace quota.
    quota: QuotaBody,
    /// Same as `from`.
    #[schema(format = DateTime)]
    period_start: String,
    /// For a calendar month, the start of the next one; otherwise the same as `to`.
    #[schema(format = DateTime)]
    period_end: String,
    /// Same as `renders`.
    renders_count: u64,
    /// Completed tasks.
    task_count: u64,
    /// Further usage by name; a counter that is 0 may be absent. `transcribed_ms`: milliseconds of transcribed audio.
    /// `voice_characters` and `provider_characters`: text that local voices and providers have spoken.
    /// `cpu_ms`: the CPU time of its tasks in milliseconds.
    counters: BTreeMap<String, u64>,
    /// Same as `bytes_out`; downloads are not metered.
    egress_bytes: u64,
    /// Same as `quota.render_minutes`.
    render_minutes_limit: Option<u64>,
}

/// Workspace quota.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Quota)]
struct QuotaBody {
    /// Minutes of video per 30 days; null if unlimited.
    render_minutes: Option<u64>,
    /// Storage in bytes; null if unlimited.
    bytes: Option<u64>,
    /// Characters of speech providers per 30 days; absent if unlimited.
    #[serde(skip_serializing_if = "Option::is_none")]
    provider_characters: Option<u64>,
}

/// Get the workspace's usage and quota.
#[utoipa::path(get, path = "/v1/workspace/usage", tag = "workspace",
    operation_id = "get_usage",
    params(("period" = Option<String>, Query, pattern = "^([1-9]|[1-9][0-9]|[1-3][0-9][0-9]|400)d$",
        description = "1 to 400 days including today, such as `7d`; default `30d`, or the calendar month in the hosted dialect")),
    responses(
        (status = 200, body = UsageBody, description = "Usage of the period"),
        errors::BadQuery,
    ))]
pub(crate) async fn usage(
    State(edge): State<Edge>,
    Workspace(workspace): Workspace,
    params: Params,
) -> Result<Json<UsageBody>, ApiError> {
    let params = params.only(&["period"])?;
    let now = edge.now();
    let (days, end) = match params.text("period").map(days) {
        Some(Some(days)) => (days, now),
        Some(None) => {
            let message = format!("`period` must be 1 to {MAX_DAYS} days, like `7d`.");
            return Err(ApiError::parameter("period", "range", message));
        }
        None if edge.config().is_hosted() => {
            let (start, end) = calendar_month(now);
            (Day::of(now).0 - Day::of(start).0 + 1, end)
        }
        None => (DEFAULT_DAYS, now),
    };
    let first = first_day(Day::of(now), days);
    let owner = workspace.clone();
    let look = move |edge: &Edge| {
        let state = edge.state();
        let used = state.usage_since(&owner, first);
        (used, stored(edge, &state, &owner))
    };
    let (used, bytes_stored) = edge.in_turn(&workspace, look).await?;
    let start = LogTime(u64::from(first.0) * MILLIS_PER_DAY);
    let counters = edge.state().counters_since(&workspace, first);
    let quota = edge.quota_of(&workspace);
    Ok(Json(UsageBody {
        period: format!("{days}d"),
        from: rfc3339(start),
        to: rfc3339(now),
        render_minutes: minutes(used.output_millis),
        renders: used.renders,
        bytes_out: used.output_bytes,
        bytes_stored,
        quota: QuotaBody {
            render_minutes: quota.render_minutes,
            bytes: quota.bytes,
            provider_characters: quota.provider_characters,
        },
        period_start: rfc3339(start),
        period_end: rfc3339(end),
        renders_count: used.renders,
        task_count: edge.state().tasks_since(&workspace, first),
        counters: counters
            .into_iter()
            .map(|(name, total)| (name.into(), total))
            .collect(),
        egress_bytes: used.output_bytes,
        render_minutes_limit: quota.render_minutes,
        workspace,
    }))
}

fn days(period: &str) -> Option<u32> {
    let digits = period.strip_suffix('d')?;
    let is_plain = !digits.starts_with('0') && digits.bytes().all(|byte| byte.is_ascii_digit());
    let days = digits.parse().ok().filter(|_| is_plain)?;
    (1..=MAX_DAYS).contains(&days).then_some(days)
}

/// Minutes to a thousandth.
#[expect(
    clippy::cast_precision_loss,
    reason = "thousandths of minutes are far below 2 to the power of 53"
)]
pub(crate) fn minutes(millis: u64) -> f64 {
    let thousandths = (millis * 1000 + MILLIS_PER_MINUTE / 2) / MILLIS_PER_MINUTE;
    thousandths as f64 / 1000.0
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_period_is_1_to_400_days() {
        for (period, expected) in [
            ("1d", Some(1)),
            ("30d", Some(30)),
            ("400d", Some(400)),
            ("401d", None),
            ("0d", None),
            ("030d", None),
            ("+7d", None),
            ("7", None),
            ("d", None),
            ("1m", None),
        ] {
            assert_eq!(days(period), expected, "{period}");
        }
    }

    #[test]
    fn minutes_have_three_decimals() {
        for (millis, expected) in [(0, 0.0), (10_000, 0.167), (60_000, 1.0), (90_000, 1.5)] {
            assert!((minutes(millis) - expected).abs() < 1e-9, "{millis}");
        }
    }
}
