//! A caption file over a clip with cuts: it follows detected cuts, which its author could not know, and warns of others.

use crate::fields::report::{Report, member};
use crate::time::MediaTime;
use crate::timing_order::timing_order;
use crate::{Composition, Element, ElementKind, RelativeDuration, RelativeEnd, WarningCode};

/// Lets each caption file follow the only clip with cuts under it, if `remove_silence` alone makes them.
pub(super) fn follow(composition: &mut Composition) {
    if composition.is_hosted() {
        return;
    }
    for index in 0..composition.elements.len() {
        let Some(clip) = leader(composition, &composition.elements[index]) else {
            continue;
        };
        let before = [index, clip].map(|index| composition.elements[index].clone());
        let common = composition.elements[clip].common_mut();
        let id = common.id.get_or_insert_with(|| common.path.clone()).clone();
        let mut namesakes = composition.elements.iter();
        let is_ambiguous =
            namesakes.any(|other| other.index != clip && other.common().id.as_ref() == Some(&id));
        if let ElementKind::Text(text) = &mut composition.elements[index].kind {
            if !text.common.stated.has("duration") {
                text.common.relative_duration = Some(RelativeDuration::Until(RelativeEnd {
                    until: id.clone(),
                    offset: 0.0,
                }));
            }
            text.style.follow = Some(id);
        }
        if is_ambiguous || timing_order(composition).is_err() {
            for element in before {
                let index = element.index;
                composition.elements[index] = element;
            }
        }
    }
}

/// The index of the clip that `captions` follow by default.
fn leader(composition: &Composition, captions: &Element) -> Option<usize> {
    let ElementKind::Text(text) = &captions.kind else {
        return None;
    };
    let clips = cut_clips(composition, captions);
    let clip = *clips.first()?;
    // A camera and its microphone have the same cuts.
    let origin = |one: &Element| match &one.clip()?.follow {
        Some(id) => Some(composition.element(id)?.index),
        None => Some(one.index),
    };
    let cutter = &composition.elements[origin(clip)?];
    let cuts = cutter.clip()?;
    let is_detected =
        cuts.remove_silence.is_some() && cuts.keep.is_none() && cuts.remove.is_empty();
    let is_frozen = matches!(&clip.kind, ElementKind::Video(video) if video.freeze_at.is_some());
    // Captions without a duration may be what the clip takes its own from.
    let has_end = text.common.stated.has("duration") || clip.common().relative_duration.is_none();
    let can_follow = !is_frozen && has_end && text.style.in_point == MediaTime::ZERO;
    let is_only = clips.iter().all(|one| origin(one) == Some(cutter.index));
    (is_detected && is_only && can_follow).then_some(clip.index)
}

pub(super) fn warn(composition: &Composition, captions: &Element, report: &mut Report<'_>) {
    if let Some(clip) = cut_clips(composition, captions).first() {
        let message = format!(
            "{} has cuts, but the cues do not move with them; set follow to its id, or to \"\" if the file is timed for the cut clip",
            clip.path()
        );
        report.warning(
            &member(captions.path(), "captions_url"),
            WarningCode::CutsDiffer,
            message,
        );
    }
}

/// The clips with cuts that a caption file may transcribe, unless it states what it follows.
fn cut_clips<'a>(composition: &'a Composition, captions: &Element) -> Vec<&'a Element> {
    if !captions.is_visible()
        || captions.captions_url().is_none()
        || captions.followed().is_some()
        || captions.common().stated.has("follow")
    {
        return Vec::new();
    }
    let list = captions.common().parent;
    let ends_before = |one: &Element, other: &Element| {
        let [one, other] = [one.common(), other.common()];
        one.parent == other.parent
            && one.relative_time.is_none()
            && one
                .duration
                .is_some_and(|duration| one.time + duration <= other.time)
    };
    let clips = composition.elements.iter().filter(|clip| {
        clip.is_visible()
            && clip.clip().is_some()
            && (list.is_none()
                || composition
                    .ancestors(clip)
                    .any(|scene| Some(scene.index) == list))
            && !ends_before(clip, captions)
            && !ends_before(captions, clip)
    });
    // Silent footage under a voice-over is not what the captions transcribe.
    let has_audio = clips.clone().any(|clip| clip.gain() > 0.0);
    clips
        .filter(|clip| clip.has_cuts() && (clip.gain() > 0.0 || !has_audio))
        .collect()
}
