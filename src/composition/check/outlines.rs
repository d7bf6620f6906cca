//! The source of a shape's outline: `path`, `shape`, `points` or `qr`.

use serde_json::Value;

use crate::contract::stated::Stated;
use crate::fields::numbers::Number;
use crate::fields::object::Kind as _;
use crate::fields::report::{Report, item, member};
use crate::generated_path::{GeneratedPath, polyline, qr_code};
use crate::path_data::MAX_COORDINATE;
use crate::{Composition, ElementKind, Fill, Rgba, Shape, ViolationCode, WarningCode};

/// Bytes in all QR codes of a composition, which validation encodes.
const MAX_TOTAL_QR_BYTES: usize = 20_000;
const PATH_COORDINATE: Number = Number {
    min: -MAX_COORDINATE,
    max: MAX_COORDINATE,
    above: false,
};

/// A shape has exactly one source, which decides what `view_box` may be.
pub(super) fn check(stated: Stated, fields: &Value, path: &str, report: &mut Report<'_>) {
    let mut given = ["shape", "qr", "points", "path"]
        .into_iter()
        .filter(|field| stated.has(field));
    let Some(source) = given.next() else {
        let message =
            "shape requires the field path, points, qr, or shape: rectangle, ellipse or line";
        report.violation(&member(path, "path"), ViolationCode::Required, message);
        return;
    };
    let has_stray_view = matches!(source, "shape" | "qr") && stated.has("view_box");
    for field in given.chain(has_stray_view.then_some("view_box")) {
        let message = format!("{field} cannot be combined with {source}; remove one");
        report.violation(&member(path, field), ViolationCode::Conflict, message);
    }
    let view_box = fields["view_box"].as_array().filter(|_| source == "path");
    for (index, value) in view_box.into_iter().flatten().take(4).enumerate() {
        if value.is_number() {
            PATH_COORDINATE.read(value, &item(&member(path, "view_box"), index), report);
        }
    }
}

/// Converts `points` and `qr` to `path`.
pub(super) fn generate(composition: &mut Composition, report: &mut Report<'_>) {
    let mut qr_bytes = 0;
    for element in &mut composition.elements {
        let ElementKind::Shape(shape) = &mut element.kind else {
            continue;
        };
        let path = shape.common.path.clone();
        let stated = shape.common.stated;
        if let Some(points) = shape.points.take() {
            let view_box = stated.has("view_box").then(|| shape.view());
            set_path(shape, polyline(&points, view_box));
        }
        let Some(content) = shape.qr.as_ref().filter(|_| qr_bytes <= MAX_TOTAL_QR_BYTES) else {
            continue;
        };
        qr_bytes += content.len();
        let code = if qr_bytes > MAX_TOTAL_QR_BYTES {
            Err(format!(
                "the composition's QR codes exceed the limit of {MAX_TOTAL_QR_BYTES} bytes"
            ))
        } else {
            qr_code(content).map_err(|error| format!("failed to encode the QR code: {error}"))
        };
        match code {
            Ok(code) => set_path(shape, code),
            Err(message) => {
                report.violation(&member(&path, "qr"), ViolationCode::LimitExceeded, message);
            }
        }
        if !stated.has("fill") {
            shape.fill = Fill::Solid(Rgba {
                a: u8::MAX,
                ..Rgba::NOTHING
            });
        }
        reject_deformed_modules(shape, &path, report);
    }
}

fn set_path(shape: &mut Shape, generated: GeneratedPath) {
    let (width, height) = generated.fit.natural_size();
    shape.view_box = vec![0.0, 0.0, width, height];
    shape.path = generated.path;
    shape.path_fit = Some(generated.fit);
}

fn reject_deformed_modules(shape: &Shape, path: &str, report: &mut Report<'_>) {
    let keys = shape.common.keyframes.as_ref();
    let animates_stroke = keys.is_some_and(|keys| keys.stroke.is_some());
    for (field, is_set, remedy) in [
        ("stroke", shape.stroke.is_some(), "border_color"),
        ("keyframes.stroke", animates_stroke, "border_color"),
        ("corner_radius", shape.corner_radius > 0.0, "border_radius"),
    ] {
        if is_set {
            report.violation(
                &format!("{path}.{field}"),
                ViolationCode::UnsupportedCombination,
                format!("{field} would deform the modules of a QR code; use {remedy}"),
            );
        }
    }
}

/// Warns of `points` that are drawn far outside their box.
pub(super) fn stray_points(shape: &Shape, bleed: f64, path: &str, report: &mut Report<'_>) {
    let is_inside = |edge: &f64| (-bleed..=1.0 + bleed).contains(edge);
    if !shape.visual.clip && !shape.path.bounds.iter().all(is_inside) {
        let message = "the points reach outside view_box, and so outside the element's box; enlarge or remove view_box, or set clip";
        report.warning(
            &member(path, "points"),
            WarningCode::PathOutsideViewBox,
            message,
        );
    }
}
