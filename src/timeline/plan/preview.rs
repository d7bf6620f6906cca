//! Which sources a preview can do without. They are neither fetched nor probed: a placeholder keeps their elements on the
//! timeline, so that transitions and the output's duration stay as they are.

use framelane_composition::time::MediaTime;
use framelane_composition::{Clip, Composition, Element, ElementKind, SourceNeed};
use framelane_types::FrameIndex;
use shaders::catalogue::Blend;

pub use crate::placeholder::Placeholder;
use crate::placeholder::{requested_seconds, users};
use crate::speech::Role;
use crate::{Timeline, auto_hold, may_depend_on};

/// The placeholders for a preview at `times`, in order. `length` gives a source's duration in seconds, if that is known
/// without reading it.
pub fn placeholders(
    composition: &Composition,
    times: &[MediaTime],
    length: impl Fn(&str) -> Option<f64>,
) -> Vec<Placeholder> {
    let is_independent = |element| matches!(composition.need_of(element), SourceNeed::Content);
    let voices = composition.possible_voices();
    if composition.has_relative_times()
        || !composition.elements.iter().all(is_independent)
        || !composition.groups.is_empty()
        || composition.elements.iter().any(Element::has_backdrop)
        || voices.iter().any(|(_, role)| *role != Role::Foreground)
        || crate::may_choose_frame(composition)
    {
        // Any source may decide the time, position or stacking order of another element.
        return Vec::new();
    }
    let visible = || {
        composition
            .elements
            .iter()
            .filter(|element| element.is_visible())
    };
    let ends = |element: &Element| {
        end_bounds(
            element,
            element.kind.source().and_then(|(url, _)| length(url)),
        )
    };
    let visuals = visible().filter(|element| element.visual().is_some());
    let Some(earliest_end) = visuals.map(|element| ends(element).0).reduce(f64::max) else {
        // The audio decides the duration.
        return Vec::new();
    };
    let earliest_end = composition.duration.map_or(earliest_end, MediaTime::as_f64);
    let transitions = composition
        .transitions
        .iter()
        .map(|transition| transition.duration.as_f64());
    let margin = transitions.fold(0.0, f64::max) / 2.0
        + MediaTime::of_frame(FrameIndex(2), composition.frame_rate).as_f64();
    if !voices.is_empty() {
        let since = first_second_under_voice(composition, |element| ends(element).1);
        if times.iter().any(|time| time.as_f64() + margin >= since) {
            // Any source may decide where the recording is cut, and so whether it is a voice.
            return Vec::new();
        }
    }
    // The seconds of the elements that a frame may show held, or that decide how long a hold lasts.
    let mut held = Vec::new();
    for hold in auto_hold::possible(composition, &length) {
        for time in times.iter().map(|time| time.as_f64()) {
            if hold.start - margin <= time && time.min(earliest_end) <= hold.end + margin {
                held.push((hold.start, if hold.has_motions { hold.end } else { time }));
            }
        }
    }
    let may_be_held = |element: &Element| {
        let (start, end) = (element.common().time.as_f64(), ends(element).1);
        held.iter().any(|(from, to)| {
            (element.visual().is_some() || to.is_infinite()) && start <= *to && *from < end
        })
    };
    // A time past the end shows the last frame.
    let may_be_shown = |element: &Element| {
        // A mask shows only with its element, and may hold with that.
        let element = element
            .masked_element()
            .map_or(element, |masked| &composition.elements[masked]);
        let (start, end) = (
            element.common().time.as_f64() - margin,
            ends(element).1 + margin,
        );
        may_be_held(element)
            || element.visual().is_some()
                && times
                    .iter()
                    .any(|time| start <= time.as_f64() && time.as_f64().min(earliest_end) <= end)
    };
    let may_decide_correction = may_depend_on(composition);
    let uses = composition.source_urls();
    let uses = uses.iter().zip(users(composition, &uses)).enumerate();
    uses.filter_map(|(index, (used, users))| {
        let users = || users.iter().copied().filter(|user| user.is_visible());
        let is_needed = composition.background_image_url.as_ref() == Some(&used.url)
            || users().any(|user| may_be_shown(user) || may_decide_correction(user));
        (!is_needed).then(|| Placeholder {
            index,
            kind: used.kind,
            elements: users().map(|element| element.index).collect(),
            seconds: length(&used.url)
                .unwrap_or_else(|| users().filter_map(requested_seconds).fold(1.0, f64::max)),
        })
    })
    .collect()
}

/// The first second that may look different if a recording turns out to be a voice. That holds the last shot and what is over
/// it, and their motions span the hold.
fn first_second_under_voice(
    composition: &Composition,
    latest_end: impl Fn(&Element) -> f64,
) -> f64 {
    let timeline = Timeline::new(composition.clone(), Vec::new());
    let start = |element: &Element| element.common().time.as_f64();
    let output_end = composition.duration.map_or(f64::MAX, MediaTime::as_f64);
    let visible = || composition.elements.iter().filter(|one| one.is_visible());
    let is_shot = |element: &&Element| {
        let blend_mode = element.visual().map(|visual| visual.blend_mode);
        element.is_footage()
            && !element.is_mask()
            && blend_mode == Some(Blend::NONE)
            && timeline.fills_canvas(element)
            && start(element) < output_end
    };
    let last_shot = visible().filter(is_shot).map(start).fold(0.0, f64::max);
    visible()
        .filter(|one| one.visual().is_some_and(|visual| !visual.motion.is_empty()))
        .filter(|one| latest_end(one) > last_shot)
        .map(start)
        .fold(last_shot, f64::min)
}

/// The earliest and the latest time at which the element can end, if its source is at most `length` seconds long.
fn end_bounds(element: &Element, length: Option<f64>) -> (f64, f64) {
    let start = element.common().time.as_f64();
    let end = start
        + element
            .common()
            .duration
            .map_or(f64::INFINITY, MediaTime::as_f64);
    let is_frozen = matches!(&element.kind, ElementKind::Video(video) if video.freeze_at.is_some());
    let Some(clip) = element.clip().filter(|clip| !clip.repeats && !is_frozen) else {
        return (end, end);
    };
    let trimmed =
        |out_point: f64| end.min(start + (out_point - clip.in_point.as_f64()) / clip.speed);
    let held = |trimmed: f64| match element.common().duration {
        Some(_) => end.min(trimmed + Clip::max_hold().as_f64()),
        None => trimmed,
    };
    match clip.out_point.map(|out_point| trimmed(out_point.as_f64())) {
        // A video ends with its source if that is shorter.
        Some(end) if element.visual().is_some() => (start, held(end)),
        Some(end) => (end, held(end)),
        None => (start, length.map_or(end, |length| held(trimmed(length)))),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::testing::{frames, picture, sound, timeline, try_resolve, video};

    #[test]
    fn placeholders_skip_unseen_sources_and_change_no_frame() {
        let url = |name: &str| format!("https://example.com/{name}");
        let body = json!({"transitions": [{"type": "cross_dissolve", "duration": 0.5}], "elements": [
            {"type": "image", "id": "logo", "source_url": url("logo"), "duration": 6},
            {"type": "video", "source_url": url("upload")},
            {"type": "video", "source_url": url("b"), "time": 2, "duration": 2},
            {"type": "video", "source_url": url("c"), "time": 4},
            {"type": "audio", "source_url": url("music"), "volume": 30},
        ]});
        let clip = || video(16, 9, frames(0, 30, 60));
        let probed = vec![picture(8, 8), clip(), clip(), clip(), sound(60)];
        let whole = timeline(&body, probed.clone());
        let skipped = |frame: u64| {
            let time = MediaTime::new(frame.into(), 30);
            placeholders(&whole.composition, &[time], |url| {
                url.ends_with("upload").then_some(2.0)
            })
        };
        for (frame, expected) in [
            (15, &[2, 3, 4][..]),
            (60, &[3, 4]),
            (90, &[1, 3, 4]),
            (900, &[1, 2, 4]),
        ] {
            assert_eq!(
                skipped(frame)
                    .iter()
                    .map(|one| one.index)
                    .collect::<Vec<_>>(),
                expected,
                "frame {frame}"
            );
        }
        for frame in 0..200 {
            let mut sources = probed.clone();
            for placeholder in skipped(frame) {
                sources[placeholder.index] = placeholder
                    .stand_in(&mut whole.composition.clone())
                    .unwrap()
                    .info;
            }
            let (partial, _) = try_resolve(&body, sources).unwrap();
            let [a, b] = [&whole, &partial]
                .map(|timeline| timeline.evaluate(FrameIndex(frame.min(timeline.frames - 1))));
            assert_eq!(a, b, "frame {frame}");
        }
    }
}
