//! Finds mattes whose content is unused, and reveals that end too early.

use framelane_composition::{Element, ElementKind, Fill, Rgba, Warning, WarningCode};
use shaders::catalogue::MaskMode;

use crate::Timeline;
use crate::checking::slips::Known;
use crate::checking::visibility::solid;
use crate::data::correction::Correction;
use crate::evaluating::motions;

/// `known` is by element index.
pub(crate) fn warnings(
    timeline: &Timeline,
    known: &[Known],
    corrections: &mut Vec<Correction>,
) -> Vec<Warning> {
    let composition = &timeline.composition;
    // Any source may decide when a scene or the output ends.
    let is_timed = known.iter().all(|one| one.time);
    let mut warnings = Vec::new();
    for element in composition.elements.iter().filter(|one| one.is_visible()) {
        let Some(mask) = composition.mask_of(element) else {
            continue;
        };
        let opaque = opaque_matte(timeline, element, mask, known[mask.index]);
        if opaque.is_some() && mask.is_footage() && !element.common().stated.has("mask_mode") {
            corrections.push(Correction::LuminanceMask(element.index));
        }
        warnings.extend(opaque);
        warnings.extend(black_matte(element, mask));
        if is_timed {
            warnings.extend(early_end(timeline, element, mask));
        }
    }
    warnings
}

fn opaque_matte(
    timeline: &Timeline,
    element: &Element,
    mask: &Element,
    known: Known,
) -> Option<Warning> {
    let remedy = match element.visual()?.mask_mode {
        MaskMode::Alpha => "luminance",
        MaskMode::AlphaInverted => "luminance_inverted",
        _ => return None,
    };
    // A rectangle of one colour is meant as a window.
    if known.source.is_flat
        || matches!(&mask.kind, ElementKind::Shape(shape) if matches!(shape.fill, Fill::Solid(_)))
    {
        return None;
    }
    let (first, last) = timeline.frames_of_element(mask)?;
    let layer = timeline.unclipped_layer(mask, timeline.time_of(first.midpoint(last)))?;
    solid(&layer, known)?;
    let message = format!(
        "the mask {} is opaque, so its content has no effect; set mask_mode to {remedy:?} to use its brightness",
        mask.path()
    );
    Some(Warning::of(
        format!("{}.mask", element.path()),
        WarningCode::FieldWithoutEffect,
        message,
    ))
}

/// By luminance, black equals the transparency around it.
fn black_matte(element: &Element, mask: &Element) -> Option<Warning> {
    /// The highest 8-bit code that counts as black.
    const BLACK: u8 = 32;
    let remedy = match element.visual()?.mask_mode {
        MaskMode::Luminance => "alpha",
        MaskMode::LuminanceInverted => "alpha_inverted",
        _ => return None,
    };
    let colors = match &mask.kind {
        ElementKind::Text(text) if text.style.word_animation.is_none() => {
            let style = &text.style;
            let words = style.words.iter().map(|word| word.style.color);
            Vec::from_iter(words.chain([
                Some(style.text_color),
                style.stroke_color,
                style.background_color,
            ]))
        }
        ElementKind::Shape(shape) => match shape.fill {
            Fill::Solid(fill) => vec![Some(fill), shape.stroke],
            Fill::Gradient(_) => return None,
        },
        _ => return None,
    };
    let is_black = |color: Rgba| color.a == 0 || color.r.max(color.g).max(color.b) <= BLACK;
    (!mask.is_animated() && colors.into_iter().flatten().all(is_black)).then(|| {
        let message = format!("the mask {} is black, so it has no luminance; make it white, or set mask_mode to {remedy:?}", mask.path());
        Warning::of(format!("{}.mask", element.path()), WarningCode::FieldWithoutEffect, message)
    })
}

fn early_end(timeline: &Timeline, element: &Element, mask: &Element) -> Option<Warning> {
    if !element.is_confined_to_mask() || mask.is_blank() || motions::has_exit(mask.visual()?) {
        return None;
    }
    let (first, last) = timeline.frames_of_element(element)?;
    let (_, mask_last) = timeline.frames_of_element(mask)?;
    // Without any overlap, the warning is `element_hidden`.
    (first..last).contains(&mask_last).then(|| {
        let from = timeline.time_of(mask_last + 1);
        let to = timeline.time_of(last + 1);
        let or_hold = mask.clip().map_or("", |_| " with hold");
        let message = format!(
            "the mask {} ends at {from}, which hides the element until {to}; lengthen the mask{or_hold}, or shorten the element",
            mask.path()
        );
        Warning::of(format!("{}.mask", element.path()), WarningCode::MaskEndsEarly, message).between(from.as_f64(), to.as_f64())
    })
}
