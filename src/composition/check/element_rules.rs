//! Rules between the fields of one element.

use serde_json::Value;

use crate::ViolationCode;
use crate::contract::stated::Stated;
use crate::contract::{ElementGiven, MotionGiven, MotionScope, TextGiven};
use crate::fields::names::Named as _;
use crate::fields::report::{Report, item, member};

/// Checks one element as a whole.
pub(super) fn check(element: &ElementGiven, fields: &Value, report: &mut Report<'_>) {
    let path = element.path();
    if matches!(element, ElementGiven::Shape(_)) {
        super::outlines::check(element.common().stated, fields, path, report);
        stroke_units(fields, path, report);
    }
    if matches!(element, ElementGiven::Audio(_)) {
        audio_source(element.common().stated, path, report);
    }
    trim(element, path, report);
    play(element, path, report);
    crop(element, path, report);
    let is_text = if let ElementGiven::Text(given) = element {
        text(given, path, report);
        true
    } else {
        false
    };
    let motions = element.visual().and_then(|visual| visual.motion.as_ref());
    for (index, motion) in motions.into_iter().flatten() {
        let path = item(&member(path, "motion"), *index);
        motion_allows(motion, is_text, &path, report);
    }
}

/// The stroke of a path is in view box units, in which a viewport unit would get the wrong size.
fn stroke_units(fields: &Value, path: &str, report: &mut Report<'_>) {
    if fields["path"].is_null() {
        return;
    }
    let mut reject = |path: String| {
        if !report.has_at(&path) {
            let message = "must be a number of view box units with path; viewport units require the field shape or points";
            report.violation(&path, ViolationCode::Type, message);
        }
    };
    if fields["stroke_width"].is_string() {
        reject(member(path, "stroke_width"));
    }
    let mut dashes = fields["stroke_dash"].as_array().into_iter().flatten();
    if let Some(index) = dashes.position(Value::is_string) {
        reject(item(&member(path, "stroke_dash"), index));
    }
}

/// An audio element has either a file or speech.
fn audio_source(stated: Stated, path: &str, report: &mut Report<'_>) {
    let has_file = stated.has("source_url");
    let has_speech = stated.has("speech");
    if has_file && has_speech {
        let message = "speech cannot be combined with source_url; remove one";
        report.violation(&member(path, "speech"), ViolationCode::Conflict, message);
    } else if !has_file && !has_speech {
        let message = "audio requires the field source_url, or speech";
        report.violation(
            &member(path, "source_url"),
            ViolationCode::Required,
            message,
        );
    }
}

fn trim(element: &ElementGiven, path: &str, report: &mut Report<'_>) {
    if let Some(clip) = element.clip()
        && let (Some(in_point), Some(out_point)) = (clip.in_point, clip.out_point)
        && out_point <= in_point
    {
        report.violation(
            &member(path, "out_point"),
            ViolationCode::Range,
            format!("must be greater than in_point ({in_point}), not {out_point}"),
        );
    }
}

/// What repeats or stands still has no end of its own.
fn play(element: &ElementGiven, path: &str, report: &mut Report<'_>) {
    let repeats = element
        .clip()
        .is_some_and(|clip| clip.repeats == Some(true));
    let is_frozen = matches!(element, ElementGiven::Video(video) if video.freeze_at.is_some());
    // Reading reports the missing duration of a media element.
    let is_media = matches!(element, ElementGiven::Video(video) if video.may_be_image);
    let endless = [("loop", repeats), ("freeze_at", is_frozen)];
    for (name, _) in endless.into_iter().filter(|(_, is_set)| *is_set) {
        if element.common().duration.is_none()
            && element.common().relative_duration.is_none()
            && !(is_media && name == "loop")
        {
            let message = format!("duration is required when {name} is set");
            report.violation(&member(path, "duration"), ViolationCode::Required, message);
        }
    }
    if repeats && matches!(element, ElementGiven::Video(video) if video.hold == Some(true)) {
        let message = "hold cannot be combined with loop; remove one";
        report.violation(&member(path, "hold"), ViolationCode::Conflict, message);
    }
    if repeats && is_frozen {
        let message = "loop cannot be combined with freeze_at";
        report.violation(&member(path, "loop"), ViolationCode::Conflict, message);
    }
}

fn crop(element: &ElementGiven, path: &str, report: &mut Report<'_>) {
    let Some(look) = element.look() else {
        return;
    };
    let keyframes = element.common().keyframes.as_ref();
    if look.follows_face == Some(true) && keyframes.is_some_and(|keys| keys.focus.is_some()) {
        let message = "\"face\" cannot be combined with keyframes of focus; remove one";
        report.violation(&member(path, "focus"), ViolationCode::Conflict, message);
    }
    for (one, first, other, second) in [
        ("crop_top", look.crop_top, "crop_bottom", look.crop_bottom),
        ("crop_left", look.crop_left, "crop_right", look.crop_right),
    ] {
        if let (Some(first), Some(second)) = (first, second)
            && first + second >= 1.0
        {
            let sum = first + second;
            report.violation(
                &member(path, other),
                ViolationCode::Conflict,
                format!("{one} and {other} must sum to less than 1, not {sum}"),
            );
        }
    }
}

fn text(text: &TextGiven, path: &str, report: &mut Report<'_>) {
    let (style, common, duration) = (&text.style, &text.common, member(path, "duration"));
    let is_set =
        |field: &Option<String>, name| field.is_some() || report.has_at(&member(path, name));
    let is_transcribed = is_set(&style.transcript_source, "transcript_source");
    let has_end = common.duration.is_some()
        || is_transcribed
        || is_set(&style.follow, "follow")
        || common.relative_duration.is_some()
        || style.captions_url.is_some();
    let is_reported = report
        .violations
        .iter()
        .any(|found| found.path == duration || found.path.starts_with(&format!("{duration}.")));
    if !has_end && !is_reported {
        report.violation(
            &duration,
            ViolationCode::Required,
            "text requires the field duration",
        );
    }
    spans(text, path, report);
    match (&style.text, &style.captions_url) {
        // One that is given and cannot be is reported already.
        (None, None) if report.has_at(&member(path, "text")) => {}
        (None, None) if report.has_at(&member(path, "captions_url")) => {}
        (None, None) if style.spans.is_some() || report.has_at(&member(path, "spans")) => {}
        (None, None) if style.counter.is_none() && !is_transcribed => {
            let message =
                "a text element requires text, spans, captions_url, transcript_source or counter";
            report.violation(&member(path, "text"), ViolationCode::Required, message);
        }
        (Some(_), Some(_)) => {
            let message = "captions_url cannot be combined with text; remove one";
            let path = member(path, "captions_url");
            report.violation(&path, ViolationCode::Conflict, message);
        }
        _ => {}
    }
    let words = style
        .word_animation
        .as_ref()
        .and_then(|one| one.words.as_ref());
    if style.word_animation.is_some() {
        let has_captions = is_transcribed
            || style.captions_url.is_some()
            || report.has_at(&member(path, "captions_url"));
        let path = member(&member(path, "word_animation"), "words");
        let is_empty = words.is_some_and(Vec::is_empty);
        if has_captions {
            if words.is_some() && !is_empty {
                let field = if is_transcribed {
                    "transcript_source"
                } else {
                    "captions_url"
                };
                let message =
                    format!("words cannot be combined with {field}, which provides the timing");
                report.violation(&path, ViolationCode::Conflict, message);
            }
        } else if is_empty {
            report.violation(&path, ViolationCode::Range, "must have at least one word");
        }
    }
    for (index, word) in words.into_iter().flatten() {
        if let (Some(start), Some(end)) = (word.start, word.end)
            && end < start
        {
            let words = member(&member(path, "word_animation"), "words");
            let message = format!("must not be before start ({start}); got {end}");
            report.violation(
                &member(&item(&words, *index), "end"),
                ViolationCode::Range,
                message,
            );
        }
    }
    let others = [("background", style.background), ("shadow", style.shadow)];
    if let Some((other, _)) = others.iter().find(|(_, flag)| *flag == Some(true))
        && style.stroke == Some(true)
    {
        let field = if *other == "shadow" { other } else { "stroke" };
        let message = format!(
            "stroke and {other} cannot both be true; for an outline, set stroke_color and stroke_width"
        );
        report.violation(&member(path, field), ViolationCode::Conflict, message);
    }
}

/// Spans are the whole content of a text, and share its limit.
fn spans(text: &TextGiven, path: &str, report: &mut Report<'_>) {
    let style = &text.style;
    let Some(spans) = &style.spans else {
        return;
    };
    let path = member(path, "spans");
    for (other, is_set) in [
        ("text", style.text.is_some()),
        (
            "words",
            style.words.as_ref().is_some_and(|words| !words.is_empty()),
        ),
        ("captions_url", style.captions_url.is_some()),
        ("transcript_source", style.transcript_source.is_some()),
        ("counter", style.counter.is_some()),
    ] {
        if is_set {
            let message = format!("spans cannot be combined with {other}; remove one");
            report.violation(&path, ViolationCode::Conflict, message);
        }
    }
    let texts = spans.iter().filter_map(|(_, span)| span.text.as_deref());
    let count = texts.flat_map(str::chars).count();
    let limit = report.limits.text_chars;
    if count > limit {
        let message = format!("spans have {count} characters in all; the limit is {limit}");
        report.violation(&path, ViolationCode::LimitExceeded, message);
    }
}

pub(super) fn motion_allows(
    motion: &MotionGiven,
    is_text: bool,
    path: &str,
    report: &mut Report<'_>,
) {
    let Some(kind) = motion.kind else {
        return;
    };
    let scope = motion.scope.unwrap_or(MotionScope::Element);
    let by_unit = scope != MotionScope::Element;
    let unit = scope.name();
    let wrong_scope = if !is_text {
        Some(format!("scope \"{unit}\" requires a text element"))
    } else if !kind.moves_characters {
        Some(format!(
            "motion {} cannot animate individual {unit}s",
            kind.name
        ))
    } else if motion.preset.is_some() && scope != MotionScope::Character {
        Some(format!(
            "a text preset cannot animate individual {unit}s; use type instead"
        ))
    } else {
        None
    };
    if let Some(message) = wrong_scope.filter(|_| by_unit) {
        report.violation(
            &member(path, "scope"),
            ViolationCode::UnsupportedCombination,
            message,
        );
    }
    if motion.amount.is_some() && !kind.name.starts_with("ken_burns") {
        report.violation(
            &member(path, "amount"),
            ViolationCode::UnsupportedCombination,
            "amount requires a Ken Burns motion",
        );
    }
    if motion.distance.is_some() && (by_unit || !kind.name.starts_with("slide_")) {
        report.violation(
            &member(path, "distance"),
            ViolationCode::UnsupportedCombination,
            "distance requires a slide_* type with scope \"element\"",
        );
    }
    if motion.clip == Some(true) && !(by_unit && kind.name.starts_with("slide_")) {
        report.violation(
            &member(path, "clip"),
            ViolationCode::UnsupportedCombination,
            "clip requires a slide_* type with scope \"character\", \"word\" or \"line\"",
        );
    }
    if motion.spacing.is_some() && (!by_unit || kind.loops) {
        report.violation(
            &member(path, "spacing"),
            ViolationCode::UnsupportedCombination,
            "spacing requires an entrance or exit with scope \"character\", \"word\" or \"line\"",
        );
    }
    if motion.reversed == Some(true) && !kind.leaves(by_unit) {
        report.violation(
            &member(path, "reversed"),
            ViolationCode::UnsupportedCombination,
            format!("motion {} cannot be reversed into an exit", kind.name),
        );
    }
}
