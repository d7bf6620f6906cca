//! Rules for elements that follow a shape's outline.

use serde_json::Value;

use crate::fields::report::{Report, element_at};
use crate::{Element, ElementKind, WarningCode};

/// Why `element` cannot follow `target`.
pub(super) fn unsuitable(element: &Element, target: &Element) -> Option<&'static str> {
    if !matches!(&target.kind, ElementKind::Shape(shape) if shape.qr.is_none()) {
        Some("offset_path requires a shape with path, points or shape")
    } else if target.common().parent != element.common().parent {
        Some("both must be in one scene or box, or at the top level")
    } else if target.offset_path().is_some() {
        Some("that shape has an offset_path itself; put both in a scene, and move that")
    } else if element.is_visible() && !target.is_visible() {
        Some("that shape has visible: false; to hide its outline, set fill to \"none\" instead")
    } else {
        None
    }
}

/// Warns of the fields that `offset_path` replaces, or that need it. `fields` is the element as it was sent.
pub(super) fn warn(element: &Element, fields: &Value, report: &mut Report<'_>) {
    let (names, reason): (&[&str], _) = match element.offset_path() {
        Some(_) => (
            &["x", "y", "keyframes.x", "keyframes.y"],
            "with offset_path; shift the element with x_anchor and y_anchor",
        ),
        None => (
            &[
                "offset_distance",
                "keyframes.offset_distance",
                "offset_rotate",
            ],
            "without offset_path",
        ),
    };
    for name in names {
        let value = element_at(fields, name);
        if !value.is_null() && value != "none" {
            let path = format!("{}.{name}", element.path());
            report.warning(
                &path,
                WarningCode::FieldWithoutEffect,
                format!("{name} has no effect {reason}"),
            );
        }
    }
}
