//! Rules for cuts, for speech, and for captions that follow a clip.

use crate::fields::report::{Report, item, member};
use crate::fields::spelled::{MAX_SPOKEN, is_transcribable, unsupported_language};
use crate::time::MediaTime;
use crate::{Clip, Element, ElementKind, TextStyle, Utterance, ViolationCode};

pub(super) fn check(element: &Element, report: &mut Report<'_>) {
    let is_frozen = matches!(&element.kind, ElementKind::Video(video) if video.freeze_at.is_some());
    match (&element.kind, element.clip()) {
        (ElementKind::Text(text), _) => captions(&text.style, element.path(), report),
        (_, Some(clip)) => cuts(clip, is_frozen, element.path(), report),
        _ => {}
    }
    super::markup::check_pauses(element, report);
    let characters = element.utterance().map_or(0, Utterance::characters);
    if characters > 2 * MAX_SPOKEN {
        report.violation(
            &format!("{}.speech.pronunciations", element.path()),
            ViolationCode::LimitExceeded,
            format!(
                "with them, the text has {characters} characters; the limit is {}",
                2 * MAX_SPOKEN
            ),
        );
    }
}

fn cuts(clip: &Clip, is_frozen: bool, path: &str, report: &mut Report<'_>) {
    if let Some(field) = clip.cut_field().filter(|_| is_frozen) {
        report.violation(
            &member(path, field),
            ViolationCode::Conflict,
            format!("{field} cannot be combined with freeze_at"),
        );
    }
    if let Some(field) = clip
        .cut_field()
        .filter(|field| clip.follow.is_some() && *field != "follow")
    {
        let message = format!(
            "follow cannot be combined with {field}; set that on the clip that is followed"
        );
        report.violation(&member(path, "follow"), ViolationCode::Conflict, message);
    }
    if clip.keep.is_some() && !clip.remove.is_empty() {
        report.violation(
            &member(path, "remove"),
            ViolationCode::Conflict,
            "remove cannot be combined with keep; use one of them",
        );
    }
    for (field, ranges) in [
        ("keep", clip.keep.as_deref().unwrap_or_default()),
        ("remove", &clip.remove),
    ] {
        for (index, range) in ranges.iter().enumerate() {
            let path = |name| member(&item(&member(path, field), index), name);
            if range.end <= range.start {
                report.violation(
                    &path("end"),
                    ViolationCode::Range,
                    format!(
                        "must be greater than start ({}), not {}",
                        range.start, range.end
                    ),
                );
            } else if field == "keep"
                && ranges[..index]
                    .last()
                    .is_some_and(|previous| range.start < previous.start)
            {
                report.violation(
                    &path("start"),
                    ViolationCode::Range,
                    "ranges play in source order; sort them, or use several elements to reorder",
                );
            }
        }
    }
}

fn captions(style: &TextStyle, path: &str, report: &mut Report<'_>) {
    let (is_transcribed, follows) = (style.transcript_source.is_some(), style.follow.is_some());
    if let Some(language) = &style.language
        && is_transcribed
        && !is_transcribable(language)
    {
        let message = unsupported_language(&language.as_str().into());
        report.violation(&member(path, "language"), ViolationCode::Range, message);
    }
    for (field, is_wrong, message) in [
        (
            "transcript_source",
            is_transcribed && style.text.is_some(),
            "cannot be combined with text; remove one",
        ),
        (
            "transcript_source",
            is_transcribed && style.captions_url.is_some(),
            "cannot be combined with captions_url; to use that file, set follow instead",
        ),
        (
            "follow",
            is_transcribed && follows && style.follow != style.transcript_source,
            "must equal transcript_source, which implies it",
        ),
        (
            "follow",
            follows && style.cue_field().is_none() && style.word_animation.is_none(),
            "requires captions_url or word_animation.words",
        ),
        (
            "in_point",
            (follows || is_transcribed) && style.in_point > MediaTime::ZERO,
            "cannot be set on captions that follow a clip: the clip's in_point applies",
        ),
        (
            "captions_output",
            style.exports_cues() && style.cue_field().is_none(),
            "requires captions_url or transcript_source",
        ),
        (
            "script",
            !is_transcribed && style.script.is_some(),
            "requires transcript_source",
        ),
        (
            "word_boost",
            !is_transcribed && !style.word_boost.is_empty(),
            "requires transcript_source",
        ),
    ] {
        if is_wrong {
            report.violation(
                &member(path, field),
                ViolationCode::Conflict,
                format!("{field} {message}"),
            );
        }
    }
}
