//! Valid keyframes and counters that never show.

use std::borrow::Cow;

use serde_json::Value;

use crate::contract::inner_path;
use crate::fields::report::{Report, element_at};
use crate::{Element, ElementKind, Keyframe, Length, Rgba, WarningCode};

/// `fields` is the element as it was sent.
pub(super) fn check(element: &Element, fields: &Value, path: &str, report: &mut Report<'_>) {
    let tracks = fields["keyframes"].as_object().into_iter().flatten();
    let starts = tracks.map(|(name, track)| (format!("keyframes.{name}"), &track[0]["time"]));
    let inner = element.inner_tracks().map(|(effect, _)| {
        let field = inner_path(effect);
        let start = &element_at(fields, &field)[0]["time"];
        (field, start)
    });
    for (field, start) in starts.chain(inner).chain([(
        "counter.start_time".to_owned(),
        &fields["counter"]["start_time"],
    )]) {
        if let (Some(start), Some(duration)) = (start.as_f64(), element.common().duration)
            && start >= duration.as_f64()
        {
            let message = format!(
                "starts at {start} s, but the element lasts {duration}; times count from the element's start"
            );
            report.warning(
                &format!("{path}.{field}"),
                WarningCode::FieldWithoutEffect,
                message,
            );
        }
    }
    let counter = &fields["counter"];
    let fractional = ["to_value", "from_value"].into_iter().find(|field| {
        counter[field]
            .as_f64()
            .is_some_and(|value| value.fract() != 0.0)
    });
    if let Some(field) = fractional.filter(|_| counter["decimals"].is_null()) {
        let message = format!(
            "{field} is {}, but is shown rounded to an integer; set decimals",
            counter[field]
        );
        report.warning(
            &format!("{path}.counter.{field}"),
            WarningCode::ValueRounded,
            message,
        );
    }
    let stops = counter["keyframes"]["value"]
        .as_array()
        .into_iter()
        .flatten();
    let mut stops = stops.filter_map(|key| key["value"].as_f64());
    if let Some(value) = stops.find(|value| value.fract() != 0.0 && counter["decimals"].is_null()) {
        let message =
            format!("a keyframe has {value}, but is shown rounded to an integer; set decimals");
        report.warning(
            &format!("{path}.counter.keyframes.value"),
            WarningCode::ValueRounded,
            message,
        );
    }
    for field in ["thousands_separator", "decimal_separator"] {
        if counter["localized"] == true && !counter[field].is_null() {
            let message = format!("{field} has no effect with localized; remove one");
            report.warning(
                &format!("{path}.counter.{field}"),
                WarningCode::FieldWithoutEffect,
                message,
            );
        }
    }
    let smallest = |field: &str| {
        let values = fields["keyframes"][field]
            .as_array()
            .into_iter()
            .flatten()
            .filter_map(|key| key["value"].as_f64());
        values
            .reduce(f64::min)
            .or(fields[field].as_f64())
            .unwrap_or(0.0)
    };
    for (one, other) in [("crop_left", "crop_right"), ("crop_top", "crop_bottom")] {
        if smallest(one) + smallest(other) >= 1.0 {
            let message =
                format!("{one} and {other} always sum to 1 or more, so nothing is visible");
            report.warning(
                &format!("{path}.keyframes"),
                WarningCode::ElementHidden,
                message,
            );
        }
    }
}

/// The element with each optional colour that has keyframes set to its first value, and each length of a shadow that
/// has keyframes to one that is not 0.
pub(super) fn with_keyframed_colors(element: &Element) -> Cow<'_, Element> {
    let Some(keys) = &element.common().keyframes else {
        return Cow::Borrowed(element);
    };
    let set = |color: &mut Option<Rgba>, track: &Option<Vec<Keyframe<Rgba>>>| {
        *color = track
            .iter()
            .flatten()
            .next()
            .map(|key| key.value)
            .or(*color);
    };
    let mut element = element.clone();
    if let Some(visual) = element.visual_mut() {
        set(&mut visual.border_color, &keys.border_color);
        set(&mut visual.shadow_color, &keys.shadow_color);
        let nonzero = |track: &Option<Vec<Keyframe<Length>>>| {
            let mut values = track.iter().flatten().map(|key| key.value);
            values.find(|value| value.pixels(1.0) != 0.0)
        };
        let [blur, x, y] = [&keys.shadow_blur, &keys.shadow_x, &keys.shadow_y].map(nonzero);
        visual.shadow_blur = blur.unwrap_or(visual.shadow_blur);
        visual.shadow_x = x.unwrap_or(visual.shadow_x);
        visual.shadow_y = y.unwrap_or(visual.shadow_y);
    }
    match &mut element.kind {
        ElementKind::Text(text) => {
            set(&mut text.style.stroke_color, &keys.stroke_color);
            set(&mut text.style.background_color, &keys.background_color);
        }
        ElementKind::Shape(shape) => set(&mut shape.stroke, &keys.stroke),
        _ => {}
    }
    Cow::Owned(element)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::super::tests::{check, with};

    #[test]
    fn animation_and_fitting_without_effect_are_warnings() {
        let (red, crop) = (
            json!([{"time": 0, "value": "red"}]),
            json!([{"time": 0, "value": 0.6}]),
        );
        let shape = |keyframes| json!({"elements": [{"type": "shape", "path": "M0 0H9V9", "duration": 1, "trim": {"end": 0.5}, "keyframes": keyframes}]});
        let text = |fields| with("text", &fields);
        for (body, expected) in [
            (
                text(json!({"keyframes": {"x": [{"time": 50, "value": 9}]}})),
                &["keyframes.x"][..],
            ),
            (
                text(json!({"counter": {"to_value": 1, "start_time": 50}})),
                &["counter.start_time"],
            ),
            (
                text(
                    json!({"counter": {"to_value": 1, "localized": true, "decimal_separator": ","}}),
                ),
                &["counter.decimal_separator"],
            ),
            (
                text(json!({"keyframes": {"stroke_color": red}, "stroke_width": 0})),
                &["stroke_color"],
            ),
            (
                text(json!({"keyframes": {"stroke_color": red}, "stroke_width": 0.1})),
                &[],
            ),
            (
                text(json!({"text_fit": "shrink", "height": "auto", "text": "a b"})),
                &["text_fit"],
            ),
            (
                text(json!({"text_fit": "shrink", "height": 90, "min_font_size": 900})),
                &["text_fit"],
            ),
            (
                with(
                    "image",
                    &json!({"crop_left": 0.5, "keyframes": {"crop_right": crop}}),
                ),
                &["keyframes"],
            ),
            (
                text(json!({"text_fit": "shrink", "overflow_wrap": "anywhere"})),
                &["text_fit"],
            ),
            (shape(json!({"fill": red})), &["trim"]),
            (shape(json!({"stroke": red})), &[]),
        ] {
            let (_, warnings) = check(&body).unwrap();
            let found: Vec<_> = warnings
                .iter()
                .map(|warning| warning.path.trim_start_matches("elements[0]."))
                .collect();
            assert_eq!(found, expected, "{body}");
        }
    }
}
