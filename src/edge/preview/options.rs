//! The fields that a preview request adds to a composition.

use serde_json::Value;

use super::{MOST, violation};
use crate::composition::{Json, ViolationCode};
use crate::error::ApiError;

/// The fields that belong to a preview, not to its composition.
pub(crate) struct Options {
    pub(crate) at: Option<Value>,
    pub(super) sheet: Option<usize>,
    pub(super) is_dry: bool,
    pub(super) with_layout: bool,
    pub(super) is_proof: bool,
    /// Whether the request has a `window`, and asks for no image.
    pub(super) is_render: bool,
    /// The width that frames are reduced to, in pixels.
    pub(crate) width: Option<u32>,
}

/// The number of frames on a sheet, from the field `name`.
fn cells(name: &str, count: Value, expected: &str) -> Result<usize, ApiError> {
    let message = format!("`{name}` must be {expected} of frames from 2 to {MOST}.");
    serde_json::from_value::<usize>(count)
        .ok()
        .filter(|count| (2..=MOST).contains(count))
        .ok_or_else(|| violation(name, ViolationCode::Range, message))
}

fn width(pixels: Value) -> Result<u32, ApiError> {
    let message = "`preview_width` must be an integer of at least 16.";
    serde_json::from_value::<u32>(pixels)
        .ok()
        .filter(|pixels| *pixels >= 16)
        .ok_or_else(|| violation("preview_width", ViolationCode::Range, message))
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
        let max_cells = take("max_cells")
            .map(|count| cells("max_cells", count, "a number"))
            .transpose()?;
        let sheet = match take("contact_sheet") {
            None | Some(Value::Bool(false)) => None,
            Some(Value::Bool(true)) => Some(max_cells.unwrap_or(9)),
            Some(count) => {
                let count = cells("contact_sheet", count, "true, or a number")?;
                Some(count.min(max_cells.unwrap_or(MOST)))
            }
        };
        if max_cells.is_some() && sheet.is_none() {
            return Err(violation(
                "max_cells",
                ViolationCode::Conflict,
                "`max_cells` requires `contact_sheet`.",
            ));
        }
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
        let width = take("preview_width").map(width).transpose()?;
        let is_dry = is_dry?;
        let with_layout = with_layout? || is_proof;
        let is_image = at.is_some() || sheet.is_some() || with_layout;
        Ok(Self {
            at,
            sheet,
            is_dry,
            with_layout,
            is_proof,
            is_render: !is_image && !json.value()["window"].is_null(),
            width,
        })
    }
}
