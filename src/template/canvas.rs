//! The composition's `aspect_ratio`, and the name `canvas` that describes its size.

use std::sync::{Arc, OnceLock};

use framelane_composition::{Violation, ViolationCode};
use serde_json::{Value, json};

use super::fields::violation;
use super::record::{Datum, Entry, Fallback, Record};
use super::variables::Variables;

pub(super) const CANVAS: &str = "canvas";
pub(super) const ASPECT_RATIO: &str = "aspect_ratio";
/// The fields that decide the size.
pub(super) const SIZE_FIELDS: [&str; 4] = ["width", "height", ASPECT_RATIO, "format_source"];
/// The shorter side if only a ratio is stated, and the size if nothing is, in pixels.
const SHORTER_SIDE: f64 = 1080.0;
const DEFAULT_SIZE: [f64; 2] = [1280.0, 720.0];
const SIDES: std::ops::RangeInclusive<f64> = 16.0..=8192.0;
/// The least height of a tall canvas, in widths.
const TALL: f64 = 1.5;

/// In the order of [`record`].
fn declared_fields() -> Variables {
    let number = json!({"type": "number"});
    let flag = json!({"type": "boolean"});
    let declared = json!({
        "width": number, "height": number, "portrait": flag, "square": flag, "landscape": flag, "tall": flag,
    });
    Variables::read(&declared, CANVAS, 0, &mut Vec::new())
}

/// Replaces the `aspect_ratio` of a composition with the sides that it lacks.
pub(super) fn apply_ratio(composition: &mut Value) -> Result<(), Violation> {
    let fields = composition.as_object_mut();
    let written = fields.and_then(|fields| fields.shift_remove(ASPECT_RATIO));
    let Some(written) = written.filter(|written| !written.is_null()) else {
        return Ok(());
    };
    let reject = |code, message: &str| Err(violation(ASPECT_RATIO, code, message));
    let has = |field: &str| !composition[field].is_null();
    if has("format_source") {
        let message =
            "aspect_ratio cannot be combined with format_source, which supplies the ratio";
        return reject(ViolationCode::Conflict, message);
    }
    if has("width") && has("height") {
        let message =
            "aspect_ratio cannot be combined with both width and height; remove one of the three";
        return reject(ViolationCode::Conflict, message);
    }
    let Some([across, down]) = ratio(&written) else {
        let message = r#"must be a ratio of width to height, such as "4:5" or 1.5"#;
        return reject(ViolationCode::Range, message);
    };
    let even = |side: f64| 2.0 * (side / 2.0).round();
    let size = match ["width", "height"].map(|field| side(&composition[field])) {
        [Some(width), _] => [width, even(width * down / across)],
        [_, Some(height)] => [even(height * across / down), height],
        _ => [across, down].map(|side| even(SHORTER_SIDE * side / across.min(down))),
    };
    for (field, side) in ["width", "height"].into_iter().zip(size) {
        // Validation judges a stated side.
        if !composition[field].is_null() {
            continue;
        }
        if !SIDES.contains(&side) {
            let message = format!(
                "the ratio makes the {field} {side:.0} pixels, which must be from {} to {}",
                SIDES.start(),
                SIDES.end()
            );
            return reject(ViolationCode::Range, &message);
        }
        composition[field] = pixels(side);
    }
    Ok(())
}

/// Both terms of a ratio.
fn ratio(written: &Value) -> Option<[f64; 2]> {
    let terms = match written {
        Value::String(text) => {
            let (across, down) = text.split_once(':').unwrap_or((text, "1"));
            [across.trim().parse().ok()?, down.trim().parse().ok()?]
        }
        _ => [written.as_f64()?, 1.0],
    };
    let is_valid = |term: &f64| term.is_finite() && *term > 0.0;
    terms.iter().all(is_valid).then_some(terms)
}

/// A valid width or height.
fn side(value: &Value) -> Option<f64> {
    value.as_f64().filter(|side| SIDES.contains(side))
}

#[expect(clippy::cast_possible_truncation, reason = "a side of a canvas")]
fn pixels(side: f64) -> Value {
    (side as i64).into()
}

/// The fields of `canvas`, for a composition whose ratio has been applied.
pub(super) fn record(composition: &Value) -> Arc<Record> {
    static FIELDS: OnceLock<Variables> = OnceLock::new();
    let [width, height] = match ["width", "height"].map(|field| side(&composition[field])) {
        [Some(width), Some(height)] => [width, height],
        _ => DEFAULT_SIZE,
    };
    let values = [
        pixels(width),
        pixels(height),
        (height > width).into(),
        (height == width).into(),
        (height < width).into(),
        (height >= TALL * width).into(),
    ];
    let entry = |(index, value)| Entry {
        index,
        value: Datum::from_scalar(value),
    };
    Arc::new(Record {
        variables: FIELDS.get_or_init(declared_fields).clone(),
        given: values.iter().enumerate().map(entry).collect(),
        fallback: Fallback::Nothing,
    })
}
