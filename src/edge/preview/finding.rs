//! An error or a warning as a dry run lists it.

use serde::Serialize;
use utoipa::ToSchema;

use crate::composition::{Violation, Warning};
use crate::error::Detail;

/// A validation error or warning.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Violation)]
pub(crate) struct JudgedBody {
    /// `error` or `warning`.
    pub(crate) severity: &'static str,
    /// Field path, such as `elements[1].text_color`.
    path: String,
    /// Machine-readable code.
    code: String,
    /// Human-readable message.
    message: String,
    /// The nearest known name or value.
    suggestion: Option<String>,
    /// In a batch's dry run: the number, from 1, of a row that the message names and the path does not.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub(crate) other_row: Option<usize>,
    /// True if the output would be wrong: a preview draws it, but a render, or that row of a batch, fails.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    #[schema(required = false)]
    fails: bool,
}

impl JudgedBody {
    /// A warning, which is an error if a render is rejected for it.
    pub(super) fn of_render(warning: Warning) -> Self {
        if warning.fails {
            Self::error(warning)
        } else {
            warning.into()
        }
    }

    /// An error whose code is not that of a violation.
    pub(crate) fn error(finding: Warning) -> Self {
        Self {
            severity: "error",
            ..finding.into()
        }
    }
}

impl From<Violation> for JudgedBody {
    fn from(violation: Violation) -> Self {
        Detail::from(violation).into()
    }
}

impl From<Detail> for JudgedBody {
    fn from(detail: Detail) -> Self {
        Self {
            severity: "error",
            path: detail.path,
            code: detail.code,
            message: detail.message,
            suggestion: detail.suggestion,
            other_row: detail.other_row,
            fails: false,
        }
    }
}

impl From<Warning> for JudgedBody {
    fn from(warning: Warning) -> Self {
        Self {
            severity: "warning",
            path: warning.path,
            code: warning.code,
            message: warning.message,
            suggestion: None,
            other_row: None,
            fails: warning.fails,
        }
    }
}
