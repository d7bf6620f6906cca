//! The characters, words and lines that a text's motions move.

use std::collections::BTreeMap;

use framelane_composition::speech::words;
use framelane_composition::time::MediaTime;
use framelane_composition::{ElementKind, Motion, MotionScope, TextStyle};
use shaders::pose::UnitPose;

use super::motions::Moving;
use super::written::Written;
use crate::data::layout;
use crate::data::texts::{Boundaries, ElementBoundaries};
use crate::scene::TextSplit;
use crate::{TextMeasure, Timeline};

impl Boundaries {
    fn new(style: &TextStyle, width: f64, measure: &dyn TextMeasure) -> Self {
        let starts = words::starts(&style.caption().text);
        let word_at = |byte: &usize| starts.partition_point(|start| start <= byte);
        let mut boundaries = Self::default();
        let mut characters = 0;
        for line in measure.characters_by_line(style, width) {
            boundaries.lines.push(characters);
            for word in line.chunk_by(|a, b| word_at(a) == word_at(b)) {
                boundaries.words.push(characters);
                characters += word.len();
            }
        }
        boundaries
    }
}

/// The boundaries of the texts that move by word or line, by element index. `timeline` has its texts fitted.
pub(crate) fn boundaries(
    timeline: &Timeline,
    measure: &dyn TextMeasure,
) -> BTreeMap<usize, ElementBoundaries> {
    let needs_them =
        |motion: &Motion| matches!(motion.scope, MotionScope::Word | MotionScope::Line);
    let mut all = BTreeMap::new();
    for (element, block) in timeline.composition.elements.iter().zip(&timeline.texts) {
        if let ElementKind::Text(text) = &element.kind
            && text.visual.motion.iter().any(needs_them)
        {
            let width = layout::text_width(&text.visual, timeline.canvas_of(element).0);
            let captions = timeline.captions_of(element.index).iter();
            let own: ElementBoundaries = captions
                .map(|caption| (caption.lines.digest, &caption.style))
                .chain(block.map(|block| (block.digest, &text.style)))
                .map(|(digest, style)| (digest, Boundaries::new(style, width, measure)))
                .collect();
            all.insert(element.index, own);
        }
    }
    all
}

/// The `units` and `splits` of a text's layer, both empty at rest. `None`: nothing of the text is visible.
pub(crate) fn moved(
    Written { style, lines, .. }: Written<'_>,
    boundaries: Option<&ElementBoundaries>,
    moving: &Moving<'_>,
    at: MediaTime,
) -> Option<(Vec<UnitPose>, Vec<TextSplit>)> {
    let em = style.font_size;
    let split = |scope, mut starts: Vec<usize>| {
        // The limits on a plan's cost count characters.
        starts.truncate(lines.units);
        moving.units(scope, starts, (em, em * style.leading), at)
    };
    let are_at_rest = |poses: &[UnitPose]| poses.iter().all(|pose| *pose == UnitPose::REST);
    let mut characters = split(MotionScope::Character, (0..lines.units).collect());
    // Presets add to these poses, so only the slides stay in the split.
    let units = std::mem::replace(&mut characters.poses, vec![UnitPose::REST; lines.units]);
    let mut splits = vec![characters];
    if let Some(starts) = boundaries.and_then(|all| all.get(&lines.digest)) {
        splits.push(split(MotionScope::Word, starts.words.clone()));
        splits.push(split(MotionScope::Line, starts.lines.clone()));
    }
    splits.retain(|split| {
        !are_at_rest(&split.poses) || split.slides.iter().any(|slide| *slide != (0.0, 0.0))
    });
    if splits.is_empty() && are_at_rest(&units) {
        return Some((Vec::new(), splits));
    }
    let is_visible = units.iter().any(|pose| pose.opacity > 0.0)
        && splits.iter().all(|split| split.visibility() > 0.0);
    is_visible.then_some((units, splits))
}

#[cfg(test)]
mod tests {
    use framelane_composition::{Json, Limits, validate};
    use serde_json::json;

    use crate::testing::timeline;
    use crate::tests::scene_tests::layers;

    #[test]
    fn spacing_counts_words_or_lines() {
        for (scope, starts, offsets) in [
            ("word", vec![0, 2, 3], vec![0.0, 0.5, 0.0]),
            ("line", vec![0, 3], vec![0.0, 1.0]),
        ] {
            let motion = json!({"type": "slide_up", "scope": scope, "clip": true, "spacing": 1, "duration": 3, "easing": "linear"});
            let text =
                json!({"type": "text", "text": "a, b\n\nc", "duration": 4, "motion": [motion]});
            let timeline = timeline(&json!({"elements": [text]}), Vec::new());
            let halfway = layers(&timeline, 45);
            let split = &halfway[0].splits[0];
            assert_eq!(split.starts, starts);
            for (slide, offset) in split.slides.iter().zip(offsets) {
                assert!((slide.1 - offset).abs() < 1e-3, "{split:?}");
            }
            assert!((split.visibility() - 0.5).abs() < 1e-3, "{split:?}");
            // Static frames and cached segments are recognised by their layers.
            assert_ne!(halfway, layers(&timeline, 46));
            let resting = layers(&timeline, 90);
            assert!(resting[0].splits.is_empty() && resting[0].units.is_empty());
        }
    }

    #[test]
    fn a_scope_or_clip_without_effect_is_rejected() {
        for (motion, field) in [
            (json!({"type": "wipe_up", "scope": "line"}), "scope"),
            (json!({"preset": "typewriter", "scope": "word"}), "scope"),
            (json!({"type": "slide_up", "clip": true}), "clip"),
            (
                json!({"type": "fade", "scope": "word", "clip": true}),
                "clip",
            ),
            (
                json!({"type": "slide_up", "scope": "line", "distance": 9}),
                "distance",
            ),
        ] {
            let text = json!({"type": "text", "text": "a", "duration": 1, "motion": [motion]});
            let body = Json::new(json!({"elements": [text]}));
            let violations = validate(&body, &Limits::default()).unwrap_err();
            assert_eq!(violations[0].path, format!("elements[0].motion[0].{field}"));
        }
    }
}
