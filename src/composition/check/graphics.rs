//! Rules for shapes, counters and word styles.

use kurbo::Shape as _;

use crate::fields::report::{Report, item, member};
use crate::{Composition, ElementKind, Shape, Text, ViolationCode, WarningCode};

const MIN_VIEW_SIDE: f64 = 0.01;
/// The distance of a path from its view box's origin, in view boxes.
const MAX_EXTENT: f64 = 100.0;
const MAX_DASHES: f64 = 10_000.0;

pub(super) fn check(composition: &Composition, report: &mut Report<'_>) {
    for element in &composition.elements {
        let path = element.path();
        match &element.kind {
            ElementKind::Shape(shape) => {
                if let Some((field, code, message)) = shape_violation(shape) {
                    report.violation(&format!("{path}.{field}"), code, message);
                }
            }
            ElementKind::Text(text) => {
                super::changing_text::check(text, path, report);
                words(text, &member(path, "words"), report);
            }
            _ => {}
        }
    }
}

fn shape_violation(shape: &Shape) -> Option<(&'static str, ViolationCode, String)> {
    let [_, _, width, height] = shape.view();
    if width.min(height) < MIN_VIEW_SIDE {
        let message = format!("width and height must be at least {MIN_VIEW_SIDE}");
        return Some(("view_box", ViolationCode::Range, message));
    }
    if !shape.is_in_pixels() && !shape.extent().iter().all(|edge| edge.abs() <= MAX_EXTENT) {
        let message = format!(
            "the path or its stroke exceeds the limit of {MAX_EXTENT} times the view box; enlarge view_box"
        );
        return Some(("path", ViolationCode::LimitExceeded, message));
    }
    if shape.trim.end < shape.trim.start {
        let message = format!("must not be less than start ({})", shape.trim.start);
        return Some(("trim.end", ViolationCode::Range, message));
    }
    let mut keys = shape.trim_keyframes.iter().flatten();
    if let Some(key) = keys.find(|key| key.end.is_some() && key.end < key.start) {
        let message = format!("end must not be less than start, as it is at {}", key.time);
        return Some(("trim_keyframes", ViolationCode::Range, message));
    }
    // As in SVG, a pattern without length is a solid stroke.
    let period: f64 = shape.stroke_dash.iter().sum();
    let length = (period > 0.0 && !shape.is_in_pixels())
        .then(|| shape.path.curves().perimeter(width.max(height) / 1000.0))?;
    (length / period * shape.stroke_dash.len() as f64 / 2.0 > MAX_DASHES).then(|| {
        let message = format!(
            "the stroke exceeds the limit of {MAX_DASHES} dashes; use longer dashes or gaps"
        );
        ("stroke_dash", ViolationCode::LimitExceeded, message)
    })
}

fn words(text: &Text, path: &str, report: &mut Report<'_>) {
    // Keywords of captions may be missing, and in any order.
    if text.style.cue_field().is_some() {
        return;
    }
    let matched = text.style.styled_ranges().len();
    let Some(missing) = text
        .style
        .words
        .get(matched)
        .filter(|_| !text.style.has_spans)
    else {
        return;
    };
    let message = format!(
        "{:?} was not found, so it and later words are not styled; list words in text order",
        missing.word
    );
    report.warning(&item(path, matched), WarningCode::WordsDiffer, message);
}
