//! The layout warnings of a request whose sources are not probed yet. It is resolved with stand-ins, and whatever
//! depends on those is left to the render.

use std::collections::BTreeSet;

use framelane_composition::output::Holds;
use framelane_composition::time::MediaTime;
use framelane_composition::{
    Composition, Element, ElementKind, Fit, Limits, Size, Text, TextFit, TextStyle, Validated,
    Warning, WarningCode,
};

use crate::checking::slips::{Inspected, Known};
use crate::resolving::placeholder::Placeholder;
use crate::resolving::text_fit;
use crate::{Resolver, TextMeasure};

/// Bytes of text that are shaped. Further text is checked by the render.
const SHAPING_BUDGET: usize = 4096;
/// Layouts that fitting a text takes, about.
const FITTING: usize = 20;
/// Elements times frames that are evaluated.
const BUDGET: usize = 10_000;

/// Adds the [`layout_warnings`], unless they would be about the stand-in of late values.
#[must_use]
pub fn with_layout_warnings(mut validated: Validated, measure: &dyn TextMeasure) -> Validated {
    if validated.late.is_none() {
        validated
            .warnings
            .extend(layout_warnings(&validated.composition, measure));
        validated.composition.judge(&mut validated.warnings);
    }
    validated
}

/// Warnings about a request whose sources are not probed yet.
pub fn layout_warnings(composition: &Composition, measure: &dyn TextMeasure) -> Vec<Warning> {
    let (mut assumed, mut budget) = (composition.clone(), SHAPING_BUDGET);
    // The stand-ins may end before it.
    assumed.window = None;
    let has_length = |element: &Element| {
        let is_open = element.clip().is_some_and(|clip| clip.out_point.is_none())
            || element.has_cuts()
            || element.captions_url().is_some();
        !is_open
            || element.common().duration.is_some()
            || element.common().relative_duration.is_some()
    };
    let visible = || {
        composition
            .elements
            .iter()
            .filter(|element| element.is_visible())
    };
    let is_timed = visible().all(has_length);
    let mut known = Vec::new();
    for element in &mut assumed.elements {
        let time =
            is_timed || has_length(element) && !element.is_relative() && !element.has_open_hold();
        let (bounds, opaque) = match &mut element.kind {
            ElementKind::Text(text) => (keeps_text(text, &mut budget), false),
            ElementKind::Video(video) => assume_full_box(
                &mut video.fit,
                &video.source_url,
                [video.visual.width, video.visual.height],
            ),
            ElementKind::Image(image) => assume_full_box(
                &mut image.fit,
                &image.source_url,
                [image.visual.width, image.visual.height],
            ),
            // A reflow takes a layout per event, which is left to the render.
            ElementKind::Scene(scene) => (
                scene
                    .flex
                    .as_mut()
                    .and_then(|flex| flex.reflow.take())
                    .is_none(),
                false,
            ),
            _ => (true, false),
        };
        known.push(Known {
            time,
            bounds,
            source: Inspected::opaque(opaque),
        });
    }
    // A box's layout depends on all of its children, and is the canvas of their descendants.
    for tree in composition.flex_trees() {
        known[tree[0]].bounds = tree.iter().all(|index| known[*index].bounds);
    }
    // A target's pose may depend on any source.
    for element in visible().filter(|element| !element.aims().is_empty()) {
        known[element.index].bounds = false;
    }
    // A follower's position depends on the timing of its shape.
    for element in visible() {
        if let Some(shape) = element.offset_path().and_then(|id| composition.element(id)) {
            known[element.index].bounds &= known[shape.index].time && shape.aims().is_empty();
        }
    }
    for element in visible() {
        if let Some(parent) = composition.parent(element) {
            known[element.index].bounds &= known[parent.index].bounds;
        }
    }
    // A group's layout and motions depend on all of its members.
    let grouped = || visible().filter(|element| composition.is_grouped(element));
    if grouped().any(|element| !known[element.index].bounds || !known[element.index].time) {
        grouped().for_each(|element| known[element.index].bounds = false);
    }
    let placeholders = Placeholder::for_all(&assumed);
    let sources = placeholders
        .iter()
        .filter_map(|one| {
            let mut source = one.stand_in(&mut assumed)?;
            if one
                .elements
                .iter()
                .any(|index| known[*index].source.is_opaque)
            {
                if source.info.is_image() {
                    "jpeg".clone_into(&mut source.info.container);
                }
                source.info.video.as_mut()?.plain = true;
            }
            Some(source)
        })
        .collect();
    let limits = Limits {
        duration: MediaTime::new(i64::MAX.into(), 1),
        render_pixels: u64::MAX,
        ..Limits::default()
    };
    let resolver = Resolver {
        composition: assumed,
        sources,
        speech: &[],
        measure,
        limits: &limits,
    };
    let resolved = resolver.resolve_checked_with(|_| known.clone(), BUDGET);
    // The render judges what depends on its sources, or on the frames that it leaves out.
    let is_certain = is_timed
        && visible().all(|element| known[element.index].bounds && !element.has_hold())
        && composition.window.is_none()
        && composition.output_format.facts().holds != Holds::Still;
    let mut warnings = resolved
        .map(|checked| {
            let mut warnings = checked.warnings;
            let is_of_redaction = |warning: &Warning| {
                matches!(
                    warning.failure_code(),
                    Some(WarningCode::FilterHidden | WarningCode::RedactionUncovered)
                )
            };
            warnings.retain(|warning| is_certain && is_of_redaction(warning));
            warnings.extend(checked.layout_warnings);
            for warning in &mut warnings {
                let depends_on_source = warning.failure_code() == Some(WarningCode::ElementCovered);
                if depends_on_source || !is_certain {
                    warning.demote();
                }
            }
            warnings
        })
        .unwrap_or_default();
    let reported: BTreeSet<String> = visible().flat_map(late_tracks).collect();
    warnings.retain(|warning| !reported.contains(&warning.path));
    warnings
}

/// The paths of the keyframe tracks that start after the element's own `duration`, which validation reports.
fn late_tracks(element: &Element) -> Vec<String> {
    let common = element.common();
    let mut late = Vec::new();
    if let Some(duration) = common.duration.filter(|_| element.is_animated()) {
        element.clone().visit_key_times(|track, keys| {
            if keys.first().is_some_and(|first| first.time >= duration) {
                late.push(format!("{}.{track}", element.path()));
            }
        });
    }
    late
}

/// Whether a box's size is known, and whether the source is sure to fill it opaquely.
fn assume_full_box(fit: &mut Fit, url: &str, size: [Size; 2]) -> (bool, bool) {
    let path = url.split(['?', '#']).next().unwrap_or_default();
    let extension = path
        .rsplit('.')
        .next()
        .unwrap_or_default()
        .to_ascii_lowercase();
    let fills = std::mem::replace(fit, Fit::Fill) != Fit::Contain;
    (
        !size.contains(&Size::Auto),
        fills && ["mp4", "m4v", "jpg", "jpeg"].contains(&extension.as_str()),
    )
}

/// Whether the text can be laid out now. If not, it is replaced by a character.
fn keeps_text(text: &mut Text, budget: &mut usize) -> bool {
    let style = &text.style;
    let words = style
        .word_animation
        .iter()
        .flat_map(|animation| &animation.words);
    let number = style.counter.as_ref().map(|counter| counter.text(1.0));
    let own = number
        .as_ref()
        .or(style.text.as_ref())
        .map_or(0, String::len);
    let bytes = words.map(|word| word.text.len()).sum::<usize>().max(own);
    let cost = bytes
        * if text_fit::is_fitted(text) {
            FITTING
        } else {
            1
        };
    if let Some(rest) = budget.checked_sub(cost).filter(|_| {
        style.font_url.is_none() && style.cue_field().is_none() && style.follow.is_none()
    }) {
        *budget = rest;
        return true;
    }
    if text.common.duration.is_none() && text.common.relative_duration.is_none() {
        text.common.duration = Some(MediaTime::new(1, 1));
    }
    text.style = TextStyle {
        text: Some(".".to_owned()),
        font_url: None,
        word_animation: None,
        words: Vec::new(),
        counter: None,
        text_fit: TextFit::None,
        ..text.style.without_origin()
    };
    false
}
