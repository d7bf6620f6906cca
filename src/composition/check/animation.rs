//! Rules of keyframes, and of the three ways to name a motion.

use serde_json::Value;
use shaders::catalogue::{MOTIONS, PRESETS, Preset};

use super::element_rules::motion_allows;
use crate::contract::{CompositionGiven, ElementGiven, Elements, MotionGiven};
use crate::fields::css::viewport_pixels;
use crate::fields::report::{Report, element_at, item, member};
use crate::fields::suggest::nearest;
use crate::{ViolationCode, WarningCode};

/// Also replaces a `preset` that names a motion by that `type`.
pub(super) fn check(composition: &mut CompositionGiven, request: &Value, report: &mut Report<'_>) {
    for (_, element) in composition.elements.iter_mut().flatten() {
        let (path, fields) = (
            element.path().to_owned(),
            element_at(request, element.path()),
        );
        keyframed_fields(fields, &member(&path, "keyframes"), report);
        let is_text = matches!(element, ElementGiven::Text(_));
        if is_text && fields["counter"].is_object() {
            counter_course(&fields["counter"], &member(&path, "counter"), report);
        }
        let Some(visual) = element.visual_mut() else {
            continue;
        };
        for (index, motion) in visual.motion.iter_mut().flatten() {
            name(
                motion,
                &fields["motion"][*index],
                is_text,
                &format!("{path}.motion[{index}]"),
                report,
            );
        }
    }
    for (number, group) in composition.groups.iter_mut().flatten() {
        for (index, motion) in group.animations.iter_mut().flatten() {
            let path = format!("groups[{number}].animations[{index}]");
            name(
                motion,
                &request["groups"][*number]["animations"][*index],
                false,
                &path,
                report,
            );
            motion_allows(motion, false, &path, report);
            if let Some(kind) = motion.kind
                && (kind.name.starts_with("wipe_")
                    || kind.name.starts_with("ken_burns")
                    || kind.blend.is_some())
            {
                report.warning(
                    &path,
                    WarningCode::FieldWithoutEffect,
                    format!(
                        "{} does not work on a group; put it on the members",
                        kind.name
                    ),
                );
            }
        }
    }
}

/// A counter has either keyframes, or one count to `to_value`.
fn counter_course(counter: &Value, path: &str, report: &mut Report<'_>) {
    if counter["keyframes"]["value"].is_null() {
        if counter["to_value"].is_null() {
            let message = "counter requires the field to_value, or keyframes of value";
            report.violation(&member(path, "to_value"), ViolationCode::Required, message);
        }
        return;
    }
    // Generated clients send the schema's defaults.
    let fields = [
        ("from_value", counter["from_value"] == 0.0),
        ("to_value", false),
        ("easing", counter["easing"] == "linear"),
        ("start_time", counter["start_time"] == 0.0),
        ("length", false),
        ("stepped", counter["stepped"] == false),
    ];
    for (field, is_default) in fields {
        if !is_default && !counter[field].is_null() {
            let message = format!("{field} cannot be combined with keyframes; remove it");
            report.violation(&member(path, field), ViolationCode::Conflict, message);
        }
    }
}

fn keyframed_fields(element: &Value, path: &str, report: &mut Report<'_>) {
    let table = Elements::TABLES
        .into_iter()
        .find(|table| element["type"] == table.name);
    let (Some(tracks), Some(table)) = (element["keyframes"].as_object(), table) else {
        return;
    };
    let fields = table.fields();
    for (name, _) in tracks.iter().filter(|(_, track)| !track.is_null()) {
        // On text, `stroke` is a flag. Texts inherit a colour, but no keyframes.
        let exists = fields
            .iter()
            .any(|field| field.name == name && field.is_rendered)
            && !matches!(
                (table.name, name.as_str()),
                ("text", "stroke") | ("scene" | "box", "text_color")
            );
        let path = member(path, name);
        if !exists && !report.has_at(&path) {
            report.violation(
                &path,
                ViolationCode::UnsupportedCombination,
                format!("{name} cannot be animated on {} elements", table.name),
            );
        }
    }
    stroke_widths(element, &member(path, "stroke_width"), report);
}

/// The track has the range and units of a shape in pixels. Other elements allow less.
fn stroke_widths(element: &Value, path: &str, report: &mut Report<'_>) {
    let (unit, max) = match element["type"].as_str() {
        Some("text") => ("em", 10.0),
        Some("waveform") => ("pixels", 100.0),
        _ if !element["path"].is_null() => ("view box units", 10_000.0),
        _ => return,
    };
    let keys = element["keyframes"]["stroke_width"].as_array();
    for (index, key) in keys.into_iter().flatten().enumerate() {
        let relative = key["value"].as_str().filter(|_| unit == "pixels");
        let relative = relative.and_then(|text| viewport_pixels(text, report.canvas));
        let width = key["value"].as_f64().or(relative);
        let path = member(&item(path, index), "value");
        if width.is_none_or(|width| width > max) && !report.has_at(&path) {
            let message = format!("must be a number of {unit} from 0 to {max}");
            report.violation(&path, ViolationCode::Range, message);
        }
    }
}

fn name(
    motion: &mut MotionGiven,
    fields: &Value,
    is_text: bool,
    path: &str,
    report: &mut Report<'_>,
) {
    let mut given = ["type", "preset", "custom"]
        .into_iter()
        .filter(|field| !fields[field].is_null());
    match (given.next(), given.next()) {
        (None, _) => report.violation(
            &member(path, "type"),
            ViolationCode::Required,
            "motion requires the field type, preset or custom",
        ),
        (Some(first), Some(second)) => report.violation(
            &member(path, second),
            ViolationCode::Conflict,
            format!("{second} cannot be combined with {first}; remove one"),
        ),
        _ => {}
    }
    let Some(preset) = motion.preset.as_deref() else {
        return;
    };
    let path = member(path, "preset");
    match (
        Preset::called(preset),
        MOTIONS.iter().find(|row| row.name == preset),
    ) {
        (Some(_), _) if is_text => {}
        (_, Some(row)) => (motion.kind, motion.preset) = (Some(row), None),
        (Some(_), None) => report.violation(
            &path,
            ViolationCode::UnsupportedCombination,
            format!("preset {preset} requires a text element"),
        ),
        (None, None) => {
            let names = PRESETS
                .iter()
                .map(|row| row.name)
                .chain(MOTIONS.iter().map(|row| row.name));
            let message = "must be one of the animation_presets or motions of GET /v1/capabilities";
            report.suggesting(&path, ViolationCode::Enum, message, nearest(preset, names));
        }
    }
}
