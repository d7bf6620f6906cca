//! What counters and marquees cannot be combined with.

use crate::fields::report::{Report, member};
use crate::{BackgroundStyle, MotionScope, Size, Text, ViolationCode};

/// A counter's characters change and a marquee's repeat, so nothing can time or animate them.
pub(super) fn check(text: &Text, path: &str, report: &mut Report<'_>) {
    let Text { style, visual, .. } = text;
    let by_unit = visual
        .motion
        .iter()
        .any(|motion| motion.scope != MotionScope::Element || motion.preset.is_some());
    let timed = [
        ("captions_url", style.captions_url.is_some()),
        ("transcript_source", style.transcript_source.is_some()),
        ("word_animation", style.word_animation.is_some()),
        ("animation_preset", style.animation_preset.is_some()),
        ("a motion by character, word or line", by_unit),
    ];
    let mut exclude = |field: &str, others: &[(&str, bool)]| {
        for (other, _) in timed.iter().chain(others).filter(|(_, is_set)| *is_set) {
            let message = format!("{field} cannot be combined with {other}; remove one");
            report.violation(
                &member(path, field),
                ViolationCode::UnsupportedCombination,
                message,
            );
        }
    };
    if style.counter.is_some() {
        exclude("counter", &[("words", !style.words.is_empty())]);
    }
    if style.marquee.is_some() {
        let has_no_width = visual.width == Size::Auto && !visual.is_in_flow();
        let others = [
            ("counter", style.counter.is_some()),
            (
                "background_style",
                style.background_style != BackgroundStyle::Block,
            ),
            (
                "\"width\": \"auto\" or max_width outside a box",
                has_no_width,
            ),
        ];
        exclude("marquee", &others);
    }
}
