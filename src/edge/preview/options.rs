//! The fields that a preview request adds to a composition.

use serde_json::Value;

use super::{MOST, violation};
use crate::composition::{Json, ViolationCode};
use crate::error::ApiError;

/// The fields that belong to a preview, not to its composition.
pub(crate) struct Options {
    pub(super) at: Option<Value>,
    pub(super) sheet: Option<usize>,
    pub(super) is_dry: bool,
    pub(super) with_layout: bool,
    pub(super) is_proof: bool,
}

impl Options {
    pub(crate) fn take(json: &mut Json) -> Result<Self, ApiError> {
        let mut take = |name| json.take(name).filter(|value| !value.is_null());
        let [is_dry, with_layout, is_proof] = ["dry_run", "layout", "proof"].map(|name| {
            let flag = take(name).map_or(Some(false), |flag| flag.as_bool());
            flag.ok_or_else(|| {
                violation(
                    name,
                    ViolationCode::Type,
                    format!("`{name}` must be true or false."),
                )
            })
        });
        let sheet = match take("contact_sheet") {
            None | Some(Value::Bool(false)) => None,
            Some(Value::Bool(true)) => Some(9),
            Some(count) => {
                let count = serde_json::from_value(count)
                    .ok()
                    .filter(|count| (2..=MOST).contains(count));
                let message = format!(
                    "`contact_sheet` must be true, or a number of frames from 2 to {MOST}."
                );
                Some(
                    count
                        .ok_or_else(|| violation("contact_sheet", ViolationCode::Range, message))?,
                )
            }
        };
        let at = take("at");
        if at.is_some() && sheet.is_some() {
            return Err(violation(
                "contact_sheet",
                ViolationCode::Conflict,
                "`contact_sheet` excludes `at`.",
            ));
        }
        let is_proof = is_proof?;
        if is_proof && (at.is_some() || sheet.is_some()) {
            return Err(violation(
                "proof",
                ViolationCode::Conflict,
                "`proof` excludes `at` and `contact_sheet`.",
            ));
        }
        Ok(Self {
            at,
            sheet,
            is_dry: is_dry?,
            with_layout: with_layout? || is_proof,
            is_proof,
        })
    }
}
