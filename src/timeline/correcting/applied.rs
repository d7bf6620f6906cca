//! The list of what was changed without being asked for, in the request's terms.

use std::collections::BTreeMap;

pub use framelane_composition::AppliedCorrection;
use framelane_composition::time::MediaTime;
use framelane_composition::{Composition, Element, ElementKind, RelativeDuration};
use serde_json::Value;

use crate::Timeline;
use crate::data::correction::Correction;
use crate::resolving::hold;

fn applied(
    element: Option<&Element>,
    field: &str,
    value: impl Into<Value>,
    reason: &str,
) -> AppliedCorrection {
    let value = value.into();
    AppliedCorrection {
        path: element.map_or("", Element::path).to_owned(),
        used_at: None,
        field: field.to_owned(),
        message: format!("{field} is {value}, {reason}"),
        value,
    }
}

/// Rounds to thousandths. An integer gets no decimals.
fn number(value: f64) -> Value {
    let rounded = (value * 1000.0).round() / 1000.0;
    serde_json::from_str(&rounded.to_string()).unwrap_or_default()
}

/// The corrections of `timeline`, which was resolved from `request`.
pub fn applied_corrections(request: &Composition, timeline: &Timeline) -> Vec<AppliedCorrection> {
    let corrections = timeline.corrections.iter();
    let mut applied = Vec::from_iter(corrections.flat_map(|one| fields(timeline, *one)));
    applied.extend(raised_filters(timeline));
    if has_known_ends(timeline) {
        applied.extend(lengthened_lists(request, timeline));
        applied.extend(extended_elements(timeline));
    }
    applied
}

fn fields(timeline: &Timeline, correction: Correction) -> Vec<AppliedCorrection> {
    let elements = &timeline.composition.elements;
    let element = correction.element().map(|index| &elements[index]);
    let (values, reason) = match correction {
        Correction::Canvas { width, height } => (
            vec![("width", Value::from(width)), ("height", height.into())],
            "so that the output has the shape of its only video",
        ),
        Correction::Contain(_) => (
            vec![("fit", "contain".into())],
            "because the canvas would crop much of the video",
        ),
        Correction::Cover(_) => (
            vec![("fit", "cover".into())],
            "so that the image fills its mask_shape",
        ),
        Correction::VisibleOverflow(_) => (
            vec![("overflow", "visible".into())],
            "because the box would cut off a child",
        ),
        Correction::BlackText(_) => (
            vec![("text_color", "#000000".into())],
            "because the background is light",
        ),
        Correction::LuminanceMask(_) => (
            vec![("mask_mode", "luminance".into())],
            "because the mask is an opaque image",
        ),
        Correction::FontScale { element, .. } => {
            let ElementKind::Text(text) = &elements[element].kind else {
                return Vec::new();
            };
            (
                vec![("font_size", number(text.style.font_size))],
                "so that the text stays on the canvas",
            )
        }
        Correction::Padding { x, y, .. } => (
            vec![("x_padding", number(x)), ("y_padding", number(y))],
            "so that the background of the smaller text still covers its footage",
        ),
        Correction::PageSize { font_size, .. } => (
            vec![("font_size", number(font_size))],
            "on the smallest of the pages that shrink to stay on the canvas",
        ),
    };
    let applied = |(field, value)| applied(element, field, value, reason);
    values.into_iter().map(applied).collect()
}

/// Each has the lowest `z_index` that is above its footage in any order of the list.
fn raised_filters(timeline: &Timeline) -> impl Iterator<Item = AppliedCorrection> {
    let elements = &timeline.composition.elements;
    timeline.raised.iter().filter_map(|(filter, sibling)| {
        Some(applied(
            Some(&elements[*filter]),
            "z_index",
            elements[*sibling].visual()?.z_index + 1,
            "in effect: the filter is drawn directly above the footage that would hide it",
        ))
    })
}

/// Whether no hold depends on the length of a source that a preview has not read.
fn has_known_ends(timeline: &Timeline) -> bool {
    timeline.composition.elements.iter().all(|element| {
        let is_open = element.clip().is_some_and(|clip| clip.out_point.is_none())
            && !element.common().stated.has("duration");
        let is_timing = element.visual().is_some() || timeline.voices.contains(&element.index);
        !(element.is_visible() && is_open && is_timing) || timeline.probed_source(element).is_some()
    })
}

/// The latest ends in a scene or the output.
#[derive(Default)]
struct Ends {
    voice: Option<MediaTime>,
    visual: Option<MediaTime>,
}

/// The scenes, and the output, that last until a voice ends although their last visual element ends before.
fn lengthened_lists(request: &Composition, timeline: &Timeline) -> Vec<AppliedCorrection> {
    let composition = &timeline.composition;
    // It ends with its list, and its children count for that.
    let is_open = |element: &Element| {
        let stated = &request.elements[element.index];
        stated.common().relative_duration == Some(RelativeDuration::End) || stated.has_open_hold()
    };
    let mut lists = BTreeMap::<Option<usize>, Ends>::new();
    for element in composition.elements.iter().filter(|one| one.is_visible()) {
        let scene = composition.ancestors(element).find(|scene| !is_open(scene));
        let ends = lists.entry(scene.map(|scene| scene.index)).or_default();
        let end = timeline.own_span(element).map(|(_, end)| end);
        let is_captions =
            matches!(&element.kind, ElementKind::Text(text) if text.style.has_pages());
        if timeline.voices.contains(&element.index) {
            ends.voice = ends.voice.max(end);
        } else if element.visual().is_some() && !is_captions && !is_open(element) {
            ends.visual = ends.visual.max(end);
        }
    }
    let lengthened = |(list, ends): (Option<usize>, Ends)| {
        let scene = list.map(|index| &composition.elements[index]);
        let is_stated = match scene {
            Some(scene) => scene.common().stated.has("duration"),
            None => request.duration.is_some() || request.relative_end.is_some(),
        };
        let (start, end) = match scene {
            Some(scene) => timeline.own_span(scene)?,
            None => (MediaTime::ZERO, timeline.time_of(timeline.last + 1)),
        };
        let last = timeline.frame_from(end);
        // The output's length is rounded to frames.
        let ends_with_voice = last.abs_diff(timeline.frame_from(ends.voice?)) <= 1;
        let is_lengthened = ends_with_voice && timeline.frame_from(ends.visual?) < last;
        (is_lengthened && !is_stated).then(|| {
            let duration = number((end - start).as_f64());
            applied(scene, "duration", duration, "so that a voice can finish")
        })
    };
    lists.into_iter().filter_map(lengthened).collect()
}

fn extended_elements(timeline: &Timeline) -> impl Iterator<Item = AppliedCorrection> {
    hold::extended(timeline).filter_map(|(element, end)| {
        let (start, _) = timeline.own_span(element)?;
        let duration = number((end - start).as_f64());
        let reason = format!("because it is held until {} s", number(end.as_f64()));
        Some(applied(Some(element), "duration", duration, &reason))
    })
}
