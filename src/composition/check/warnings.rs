//! What is allowed and probably not meant.

use shaders::catalogue::{PRESETS, Preset};

use crate::fields::report::{Report, member};
use crate::fields::suggest::nearest;
use crate::time::MediaTime;
use crate::{Composition, Element, ElementKind, WarningCode, Word, WordStyle};

/// Warns about a composition without violations.
pub(super) fn check(composition: &Composition, report: &mut Report<'_>) {
    let elements = &composition.elements;
    if !elements.iter().any(Element::is_visible) {
        let message = "no element is visible; the output contains only the background";
        report.warning("", WarningCode::NoVisibleElement, message);
    }
    for element in elements.iter().filter(|element| element.is_visible()) {
        let path = element.path();
        let time = element.common().time;
        if let Some(end) = composition
            .duration
            .filter(|end| time >= *end && element.common().parent.is_none())
        {
            let message = format!("element starts at {time}, but the output ends at {end}");
            report.warning(path, WarningCode::ElementAfterEnd, message);
        }
        words(element, path, report);
        preset(element, path, report);
        super::track_mattes::warn(element, report);
        super::caption_cuts::warn(composition, element, report);
    }
    if !composition.is_hosted() && composition.output_format.facts().sound.is_some() {
        unheard_speech(composition, report);
    }
}

/// An unused highlight colour, and words that are not those of the text or are spoken while it is not there.
fn words(element: &Element, path: &str, report: &mut Report<'_>) {
    let ElementKind::Text(text) = &element.kind else {
        return;
    };
    let Some(animation) = &text.style.word_animation else {
        return;
    };
    let path = member(path, "word_animation");
    let highlights = matches!(
        animation.style,
        WordStyle::Color | WordStyle::Box | WordStyle::Glow
    );
    if animation.color.is_some() && !highlights {
        let message = "color has no effect without the style color, box or glow";
        report.warning(
            &member(&path, "color"),
            WarningCode::FieldWithoutEffect,
            message,
        );
    }
    if text.style.cue_field().is_some() {
        return;
    }
    if !text.style.caption().is_own_text {
        let message = "word_animation.words do not match text; the words are drawn instead";
        report.warning(&path, WarningCode::WordsDiffer, message);
    }
    if element.followed().is_some() {
        return;
    }
    let (begin, base) = if element.has_relative_start() {
        (MediaTime::ZERO, "count from its start")
    } else {
        (text.common.time, "are on the output timeline")
    };
    let end = text.common.duration.map(|duration| begin + duration);
    // A word of zero length on an edge is inside.
    let is_outside = |word: &&Word| {
        word.start < begin && word.end <= begin
            || end.is_some_and(|end| word.start >= end && word.end > end)
    };
    let outside = animation.words.iter().filter(is_outside).count();
    if outside > 0 {
        let message = format!("{outside} word(s) fall outside the element; word times {base}");
        report.warning(&path, WarningCode::CaptionOutsideElement, message);
    }
}

/// Speech that starts after the stated end whatever the sources' lengths are. It is never synthesised.
fn unheard_speech(composition: &Composition, report: &mut Report<'_>) {
    let Some(end) = composition
        .duration
        .filter(|_| composition.window.is_none())
    else {
        return;
    };
    let unheard = composition.unheard_speech();
    for (element, utterance) in composition.utterances() {
        let mut scenes = composition.ancestors(element).filter_map(Element::scene);
        let is_audible = element.gain() > 0.0 && scenes.all(|scene| scene.volume > 0.0);
        if is_audible && unheard.contains(&*utterance.url()) {
            let message = format!(
                "the speech starts after the composition's duration of {end}; remove or raise that, or use window to render a part"
            );
            report.warning(element.path(), WarningCode::SpeechCutOff, message);
        }
    }
}

/// A preset that changes nothing.
fn preset(element: &Element, path: &str, report: &mut Report<'_>) {
    let ElementKind::Text(text) = &element.kind else {
        return;
    };
    let Some(name) = &text.style.animation_preset else {
        return;
    };
    let (code, message) = if text.style.word_animation.is_some() {
        let message = "animation_preset is ignored because word_animation is set";
        (WarningCode::UnknownAnimationPreset, message.to_owned())
    } else if Preset::called(name).is_some() {
        return;
    } else {
        let names = PRESETS.iter();
        let names = names.flat_map(|row| row.aliases.iter().copied().chain([row.name]));
        let remedy = nearest(name, names).map_or_else(
            || "GET /v1/capabilities lists the names".to_owned(),
            |meant| format!("did you mean {meant}?"),
        );
        let message =
            format!("unknown animation preset {name:?}: the text is not animated; {remedy}");
        (WarningCode::PresetNotFound, message)
    };
    report.warning(&member(path, "animation_preset"), code, message);
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::super::tests::{check, with};

    #[test]
    fn doubtful_compositions_are_warned_of_and_accepted() {
        let text = |fields: Value| with("text", &fields);
        let mut late = text(json!({"time": 5}));
        late["duration"] = json!(5);
        let mut stack = text(json!({"id": "a"}));
        stack["groups"] = json!([{"id": "g", "member_ids": ["a"], "layout": {"gap": 8}}]);
        let spoken = |word: &str, start: u32| {
            let words = json!([{"text": word, "start": start, "end": start + 1}]);
            text(json!({"word_animation": {"style": "box", "words": words}}))
        };
        let cases = [
            (
                text(
                    json!({"word_animation": {"style": "fly_in", "color": "red", "words": [{"text": "x", "start": 0, "end": 1}]}}),
                ),
                "elements[0].word_animation.color",
                "field_without_effect",
            ),
            (spoken("y", 0), "elements[0].word_animation", "words_differ"),
            (
                text(json!({"words": [{"word": "y", "style": {"color": "red"}}]})),
                "elements[0].words[0]",
                "words_differ",
            ),
            (
                spoken("x", 2),
                "elements[0].word_animation",
                "caption_outside_element",
            ),
            (json!({}), "", "no_visible_element"),
            (text(json!({"visible": false})), "", "no_visible_element"),
            (late, "elements[0]", "element_after_end"),
            (
                text(json!({"counter": {"to_value": 4.7}})),
                "elements[0].counter.to_value",
                "value_rounded",
            ),
            (stack, "groups[0].layout.gap", "suspicious_unit"),
            (
                with("audio", &json!({"fade_in_duration": -1})),
                "elements[0].fade_in_duration",
                "clamped",
            ),
        ];
        for (body, path, code) in cases {
            let (_, warnings) = check(&body).unwrap_or_else(|v| panic!("{body}: {v:?}"));
            let found: Vec<_> = warnings.iter().map(|w| (&*w.path, &*w.code)).collect();
            assert_eq!(found, [(path, code)], "{body}");
        }
        let words = [1, 2].map(|at| json!({"text": "a", "start": at, "end": at}));
        for fields in [
            json!({"counter": {"to_value": 2.5, "decimals": 0}}),
            json!({"text": "a a", "time": 1, "duration": 1, "word_animation": {"style": "box", "words": words}}),
        ] {
            let (_, warnings) = check(&text(fields.clone())).expect("valid");
            assert_eq!(warnings, [], "{fields}");
        }
    }
}
