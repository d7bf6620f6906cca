//! The body of `PATCH /admin/v1/workspaces/{name}`.

use cluster::model::WorkspaceChange;
use serde::Serialize;
use serde_json::Value;
use utoipa::ToSchema;

use super::keys::violation;
use crate::composition::{Violation, ViolationCode};

/// Request to update a workspace. Omitted fields stay unchanged.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = AdminWorkspaceChange)]
#[serde(deny_unknown_fields)]
pub(crate) struct ChangeBody {
    /// `active` or `suspended`.
    #[schema(nullable = false, pattern = "^(active|suspended)$")]
    status: Option<String>,
    /// Merged into the current overrides; a null value removes one.
    #[schema(nullable = false)]
    overrides: Option<OverridesBody>,
}

/// Quotas that take precedence over the settings. 0 is unlimited.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = QuotaOverrides)]
pub(super) struct OverridesBody {
    /// Minutes of video per 30 days.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) render_minutes: Option<u64>,
    /// Storage in bytes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) bytes: Option<u64>,
    /// Characters of speech providers per 30 days.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) provider_characters: Option<u64>,
}

/// The change that `body` requests, or all of its violations.
pub(super) fn validate(body: &Value) -> Result<WorkspaceChange, Vec<Violation>> {
    let Value::Object(fields) = body else {
        let message = "The body must be an object.";
        return Err(vec![violation("", ViolationCode::Type, message)]);
    };
    let mut change = WorkspaceChange::default();
    let mut violations = Vec::new();
    for (field, value) in fields {
        match (field.as_str(), value) {
            ("status", Value::String(status)) if status == "active" || status == "suspended" => {
                change.suspended = Some(status == "suspended");
            }
            ("status", _) => {
                let message = "`status` must be `active` or `suspended`.";
                violations.push(violation(field, ViolationCode::Enum, message));
            }
            ("overrides", Value::Object(overrides)) => {
                for (name, limit) in overrides {
                    violations.extend(set_override(&mut change, name, limit).err());
                }
            }
            ("overrides", _) => {
                let message = "`overrides` must be an object.";
                violations.push(violation(field, ViolationCode::Type, message));
            }
            _ => {
                let message = "Unknown field; expected `status` or `overrides`.";
                violations.push(violation(field, ViolationCode::UnknownField, message));
            }
        }
    }
    if violations.is_empty() {
        Ok(change)
    } else {
        Err(violations)
    }
}

fn set_override(change: &mut WorkspaceChange, name: &str, limit: &Value) -> Result<(), Violation> {
    let path = format!("overrides.{name}");
    let field = match name {
        "render_minutes" => &mut change.render_minutes,
        "bytes" => &mut change.bytes,
        "provider_characters" => &mut change.provider_characters,
        _ => {
            let message =
                "Unknown field; expected `render_minutes`, `bytes` or `provider_characters`.";
            return Err(violation(&path, ViolationCode::UnknownField, message));
        }
    };
    if !(limit.is_null() || limit.is_u64()) {
        let message = format!("`{name}` must be a positive integer, 0 for no limit, or null.");
        return Err(violation(&path, ViolationCode::Type, &message));
    }
    *field = Some(limit.as_u64());
    Ok(())
}
