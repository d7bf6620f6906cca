//! The field `focus`, which is a point or `"face"`. Each has a member of its own.

use serde_json::{Map, Value, json};

use super::animated::FocusPoint;
use super::misfit::{Misfit, keep};
use super::object::{Described, Kind};
use super::report::Report;

const FACE: &str = "face";

/// The point, which `"face"` leaves unset.
pub(crate) struct PointOrFace;

impl Described for PointOrFace {
    fn schema(&self, definitions: &mut Map<String, Value>) -> Value {
        json!({"anyOf": [FocusPoint.schema(definitions), IsFace.schema(definitions)]})
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        FocusPoint.another()
    }
}

impl Kind for PointOrFace {
    type Given = (f64, f64);

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<(f64, f64)> {
        match value {
            Value::Object(_) => FocusPoint.read(value, path, report),
            _ if value == FACE => None,
            _ => keep(
                Err(Misfit::of_type("an object or \"face\"", value)),
                path,
                report,
            ),
        }
    }
}

/// Whether it is `"face"`.
pub(crate) struct IsFace;

impl Described for IsFace {
    fn is_hidden(&self) -> bool {
        true
    }

    fn schema(&self, _: &mut Map<String, Value>) -> Value {
        json!({"const": FACE})
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        FACE.into()
    }
}

impl Kind for IsFace {
    type Given = bool;

    fn read(&self, value: &Value, _: &str, _: &mut Report<'_>) -> Option<bool> {
        Some(value == FACE)
    }

    fn implied(&self) -> Option<bool> {
        Some(false)
    }
}
