//! Why a JSON value is not what its field takes.

use serde_json::Value;

use super::report::Report;
use crate::ViolationCode;

/// Why a value does not fit its field: `Type` when it cannot be read at all, `Range` when it
/// can and lies outside.
#[derive(Debug)]
pub struct Misfit {
    pub code: ViolationCode,
    pub message: String,
    pub(crate) suggestion: Option<&'static str>,
}

impl Misfit {
    pub(crate) fn of_type(wanted: &str, value: &Value) -> Self {
        Self {
            code: ViolationCode::Type,
            message: format!("must be {wanted}, not {}", type_name(value)),
            suggestion: None,
        }
    }

    pub(crate) fn range(message: impl Into<String>) -> Self {
        Self {
            code: ViolationCode::Range,
            message: message.into(),
            suggestion: None,
        }
    }
}

/// What a value is, for messages.
pub fn type_name(value: &Value) -> String {
    const SHOWN: usize = 40;
    match value {
        Value::Null => "null".into(),
        Value::Bool(flag) => flag.to_string(),
        Value::Number(number) => number.to_string(),
        Value::String(text) if text.chars().count() <= SHOWN => format!("{text:?}"),
        Value::String(_) => "a long string".into(),
        Value::Array(_) => "an array".into(),
        Value::Object(_) => "an object".into(),
    }
}

/// The value, or its misfit into the report.
pub(crate) fn keep<T>(read: Result<T, Misfit>, path: &str, report: &mut Report<'_>) -> Option<T> {
    match read {
        Ok(value) => Some(value),
        Err(misfit) => {
            report.suggesting(path, misfit.code, misfit.message, misfit.suggestion);
            None
        }
    }
}
