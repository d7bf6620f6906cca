//! Valid values that are probably in the wrong unit, or that have no effect.

use serde_json::Value;

use super::fractions::fractions;
use crate::fields::report::{Report, element_at, item, member};
use crate::output::{Container, Holds};
use crate::{
    BackgroundStyle, Composition, Element, ElementKind, Fit, Group, Length, Letterbox,
    OverflowWrap, Shape, Size, StackDirection, Text, TextFit, TextStyle, TextWrap, Visual,
    WarningCode, WordStyle,
};

/// Warns about a valid composition. `json` is the request, in which `2` and `"2%"` differ.
pub(super) fn check(composition: &Composition, json: &Value, report: &mut Report<'_>) {
    let format = composition.output_format;
    let has_alpha = composition.alpha || format == Container::Png;
    if composition.background().a < u8::MAX && !has_alpha && format.facts().holds != Holds::Sound {
        let message = "the background is transparent, but the output has no alpha channel and shows black there; set \
                       alpha to true with output_format webm or mov, or use png";
        report.warning("background_color", WarningCode::AlphaDropped, message);
    }
    for (index, group) in composition.groups.iter().enumerate() {
        pixels_for_fractions(group, composition, &item("groups", index), report);
    }
    for element in composition
        .elements
        .iter()
        .filter(|element| element.is_visible())
    {
        let (path, fields) = (element.path().to_owned(), element_at(json, element.path()));
        fractions_with_keyframes(fields, &path, report);
        for list in ["effects", "motion"] {
            for (index, entry) in fields[list].as_array().into_iter().flatten().enumerate() {
                fractions_with_keyframes(entry, &item(&member(&path, list), index), report);
            }
        }
        super::offset_path::warn(element, fields, report);
        super::animation_slips::check(element, fields, &path, report);
        super::markup::warn(element, fields, report);
        match &element.kind {
            ElementKind::Text(text) => pixels_for_em(&text.style, &path, report),
            ElementKind::Shape(shape) => outside_view_box(shape, &path, report),
            _ => {}
        }
        for (field, companion) in
            lacking_companions(&super::animation_slips::with_keyframed_colors(element))
        {
            // A trim also moves the elements that follow the shape.
            if field.starts_with("trim") && composition.is_offset_path(element) {
                continue;
            }
            let message = format!("{field} has no effect without {companion}");
            report.warning(
                &format!("{path}.{field}"),
                WarningCode::FieldWithoutEffect,
                message,
            );
        }
    }
}

fn pixels_for_fractions(
    group: &Group,
    composition: &Composition,
    path: &str,
    report: &mut Report<'_>,
) {
    let (width, height, stack) = (composition.width, composition.height, group.layout.as_ref());
    let is_row = stack.is_some_and(|stack| stack.direction == StackDirection::Row);
    // Each with its axis, and the value from which pixels are more likely.
    for (field, value, axis, min) in [
        (
            "layout.gap",
            stack.map(|stack| stack.gap),
            if is_row { width } else { height },
            1.0,
        ),
        (
            "layout.origin.x",
            stack.map(|stack| stack.origin.x),
            width,
            5.0,
        ),
        (
            "layout.origin.y",
            stack.map(|stack| stack.origin.y),
            height,
            5.0,
        ),
        ("translate.x", Some(group.translate.x), width, 5.0),
        ("translate.y", Some(group.translate.y), height, 5.0),
        (
            "pivot.x",
            group.pivot.as_ref().map(|pivot| pivot.x),
            width,
            5.0,
        ),
        (
            "pivot.y",
            group.pivot.as_ref().map(|pivot| pivot.y),
            height,
            5.0,
        ),
    ] {
        if let Some(value) = value.filter(|value| value.abs() >= min) {
            let (pixels, fraction) = (value * f64::from(axis), value / f64::from(axis));
            let message = format!(
                "{field} is a fraction of the canvas, so {value} is {pixels:.0} px; for {value} px, use {fraction:.3}"
            );
            report.warning(
                &format!("{path}.{field}"),
                WarningCode::SuspiciousUnit,
                message,
            );
        }
    }
}

fn pixels_for_em(style: &TextStyle, path: &str, report: &mut Report<'_>) {
    for (field, value, min) in [
        ("stroke_width", style.stroke_width, 1.0),
        ("leading", style.leading, 10.0),
    ] {
        if value >= min {
            let (pixels, em) = (value * style.font_size, value / style.font_size);
            let message = format!(
                "{field} is in em, so {value} is {pixels:.0} px; for {value} px, use {em:.3}"
            );
            report.warning(&member(path, field), WarningCode::SuspiciousUnit, message);
        }
    }
}

/// A field, what it needs, and whether it is set without that.
type Dependency = (&'static str, &'static str, bool);

fn lacking_companions(element: &Element) -> impl Iterator<Item = (&'static str, &'static str)> {
    let style = match &element.kind {
        ElementKind::Text(text) => Some(&text.style),
        _ => None,
    };
    let glows = style.is_some_and(TextStyle::glows);
    let decoration = element
        .visual()
        .into_iter()
        .flat_map(move |visual| of_decoration(visual, glows));
    decoration
        .chain(style.into_iter().flat_map(of_text))
        .chain(of_graphics(element))
        .chain(of_box(element))
        .chain(of_keyframes(element).into_iter().flatten())
        .filter_map(|(field, companion, is_lacking)| is_lacking.then_some((field, companion)))
}

fn of_keyframes(element: &Element) -> Option<[Dependency; 3]> {
    let keys = element.common().keyframes.as_ref()?;
    let has_no_stroke =
        matches!(&element.kind, ElementKind::Shape(shape) if shape.stroke_width == 0.0);
    Some([
        (
            "keyframes.volume",
            "audio: the element is muted or frozen",
            keys.volume.is_some() && element.gain() == 0.0,
        ),
        (
            "keyframes.lut_intensity",
            "lut_url",
            keys.lut_intensity.is_some() && element.table_url().is_none(),
        ),
        (
            "keyframes.stroke",
            "stroke_width",
            keys.stroke.is_some() && has_no_stroke,
        ),
    ])
}

/// A path that was probably copied from an SVG without its `viewBox`.
fn outside_view_box(shape: &Shape, path: &str, report: &mut Report<'_>) {
    /// The fraction of the view box by which a path may bleed.
    const BLEED: f64 = 0.1;
    if shape.path_fit.is_some() {
        return super::outlines::stray_points(shape, BLEED, path, report);
    }
    let [x, y, width, height] = shape.view();
    let [left, top, right, bottom] = shape.path.bounds;
    let excess = [
        (x - left) / width,
        (y - top) / height,
        (right - x) / width - 1.0,
        (bottom - y) / height - 1.0,
    ];
    if shape.primitive.is_none() && excess.iter().any(|excess| *excess > BLEED) {
        let fitting = [
            left.floor(),
            top.floor(),
            (right - left.floor()).ceil().max(1.0),
            (bottom - top.floor()).ceil().max(1.0),
        ];
        let message = format!(
            "the path reaches outside view_box {:?}, and so outside the element's box; a view_box of {fitting:?} holds it",
            shape.view()
        );
        report.warning(
            &member(path, "path"),
            WarningCode::PathOutsideViewBox,
            message,
        );
    }
}

fn of_box(element: &Element) -> [Dependency; 3] {
    let is_cover = element.fit() == Fit::Cover || element.may_cover_mask();
    let has_camera = element.visual().is_some_and(|visual| {
        visual
            .motion
            .iter()
            .any(|motion| motion.kind.name.starts_with("ken_burns"))
    });
    let keyframes = element.common().keyframes.as_ref();
    let has_zoom = element.look().is_some_and(|look| look.zoom > 1.0)
        || keyframes.is_some_and(|keys| keys.zoom.is_some());
    let has_focus = element
        .look()
        .is_some_and(|look| look.focus.is_some() || look.follows_face)
        || keyframes.is_some_and(|keys| keys.focus.is_some());
    let has_both_widths = matches!(&element.kind, ElementKind::Text(text) if text.style.max_width.is_some() && text.visual.width != Size::Auto);
    [
        (
            "letterbox",
            "\"fit\": \"contain\"",
            element.letterbox() == Letterbox::Blur && element.fit() != Fit::Contain,
        ),
        (
            "focus",
            "\"fit\": \"cover\", zoom or a Ken Burns motion",
            has_focus && !is_cover && !has_camera && !has_zoom,
        ),
        (
            "max_width",
            "\"width\": \"auto\"",
            has_both_widths && !element.is_in_flow(),
        ),
    ]
}

fn of_graphics(element: &Element) -> Vec<Dependency> {
    match &element.kind {
        ElementKind::Shape(shape) if shape.stroke.is_none() => vec![
            (
                "trim",
                "stroke",
                shape.trim.start > 0.0 || shape.trim.end < 1.0,
            ),
            ("trim_keyframes", "stroke", shape.trim_keyframes.is_some()),
            ("stroke_dash", "stroke", !shape.stroke_dash.is_empty()),
        ],
        ElementKind::Text(Text {
            style,
            visual,
            common,
            ..
        }) if style.text_fit == TextFit::Shrink => {
            let has_height = visual.height != Size::Auto
                || visual.is_in_flow()
                || visual.aspect_ratio.is_some()
                || common
                    .keyframes
                    .as_ref()
                    .is_some_and(|keys| keys.height.is_some());
            // A long word shrinks to the width.
            let is_word = style.overflow_wrap == OverflowWrap::Normal
                && style
                    .text
                    .as_ref()
                    .is_some_and(|text| !text.contains(char::is_whitespace));
            let wraps = style.text_wrap != TextWrap::Nowrap && style.counter.is_none() && !is_word;
            vec![
                (
                    "text_fit",
                    "height or \"text_wrap\": \"nowrap\"",
                    wraps && !has_height,
                ),
                (
                    "text_fit",
                    "a min_font_size below font_size",
                    style.min_font_size >= style.font_size,
                ),
            ]
        }
        _ => Vec::new(),
    }
}

fn of_decoration(visual: &Visual, glows: bool) -> [Dependency; 6] {
    let is_set = |length: Length| length.pixels(1.0) != 0.0;
    let [width, blur, x, y] = [
        visual.border_width,
        visual.shadow_blur,
        visual.shadow_x,
        visual.shadow_y,
    ]
    .map(is_set);
    let (border, shadow) = (visual.border_color.is_some(), visual.shadow_color.is_some());
    [
        ("border_color", "border_width", border && !width),
        ("border_width", "border_color", width && !border),
        (
            "shadow_color",
            "shadow_blur, shadow_x or shadow_y",
            shadow && !(blur || x || y || glows),
        ),
        ("shadow_blur", "shadow_color", blur && !shadow),
        ("shadow_x", "shadow_color", x && !shadow),
        ("shadow_y", "shadow_color", y && !shadow),
    ]
}

fn of_text(style: &TextStyle) -> [Dependency; 8] {
    let animation = style
        .word_animation
        .as_ref()
        .map(|animation| animation.style);
    let uses_background =
        style.background || matches!(animation, Some(WordStyle::Color | WordStyle::Box));
    let no_outline = style.outline().is_none();
    [
        (
            "stroke_color",
            "stroke_width (in em, such as 0.05)",
            style.stroke_color.is_some() && no_outline,
        ),
        (
            "stroke_width",
            "stroke_color",
            style.stroke_width > 0.0 && no_outline,
        ),
        (
            "background_color",
            "\"background\": true",
            style.background_color.is_some() && !uses_background,
        ),
        (
            "background_style",
            "\"background\": true",
            style.background_style != BackgroundStyle::Block && !style.background,
        ),
        (
            "in_point",
            "captions_url",
            style.in_point.as_f64() > 0.0 && style.captions_url.is_none(),
        ),
        (
            "markup",
            "script; for a voice, set speech.markup",
            style.markup && style.script.is_none(),
        ),
        (
            "page_breaks",
            "captions or word_animation",
            style.breaks_at_clauses() && !style.has_pages(),
        ),
        (
            "max_words",
            "captions_url or word_animation",
            style.max_words.is_some() && style.cue_field().is_none() && animation.is_none(),
        ),
    ]
}

fn fractions_with_keyframes(fields: &Value, path: &str, report: &mut Report<'_>) {
    for fraction in fractions(fields) {
        report.warning(
            &fraction.path(path),
            WarningCode::SuspiciousUnit,
            fraction.message(),
        );
    }
}
