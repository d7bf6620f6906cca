//! Which parts of a source a composition can read, known before the source is probed.

use framelane_composition::output::Holds;
use framelane_composition::time::MediaTime;
use framelane_composition::{Composition, Element, ElementKind, SourceNeed};
use framelane_types::FrameIndex;

use crate::auto_hold;
use crate::faces::Section;
use crate::speech::Remainder;

/// Seconds around each part: for rounding, held frames, time-stretch windows and audio pre-roll.
const MARGIN: f64 = 0.5;
/// Seconds between two kept ranges that are read too: the mixer decodes through a gap of up to 2 s.
const MIN_GAP: f64 = 2.5;
/// Seconds around a `window`: its rounding, and the 3 s by which `MixPlan::chunk_around` may start earlier.
const WINDOW_MARGIN: i128 = 4;
/// Seconds before each part with `remove_background`: two frames of a source with a low or variable rate.
const MATTE_MARGIN: f64 = 5.0;
/// The highest speed of a ramp.
const MAX_SPEED: f64 = 16.0;

/// Ranges of source time in nanoseconds, sorted by their start. They may overlap.
pub type Spans = Vec<(i64, i64)>;

/// What the elements whose URL `is_source` accepts can read of it. `None`: possibly all of it.
pub fn excerpt(composition: &Composition, is_source: impl Fn(&str) -> bool) -> Option<Spans> {
    spans(composition, None, is_source)
}

/// The same for a render. Unlike a preview, that of an image needs only the frame at `encoding.at`, and that of a
/// `window` only the seconds around it.
pub fn render_excerpt(
    composition: &Composition,
    is_source: impl Fn(&str) -> bool,
) -> Option<Spans> {
    let is_still = composition.output_format.facts().holds == Holds::Still
        && !composition.has_relative_times()
        && !crate::may_choose_frame(composition);
    let at = composition.encoding.at.unwrap_or(MediaTime::ZERO);
    let at = composition.duration.map_or(at, |end| end.min(at));
    let only = is_still.then_some((at, at));
    spans(
        composition,
        only.or_else(|| around_window(composition)),
        is_source,
    )
}

/// The times that the render of a `window` reads. `None`: its audio may depend on any earlier time, or its end is unknown.
fn around_window(composition: &Composition) -> Option<(MediaTime, MediaTime)> {
    let window = composition.window.as_ref()?;
    let has_history = |element: &Element| {
        element.has_speed_ramp()
            || element
                .clip()
                .is_some_and(|clip| clip.speed != 1.0 || clip.duck.is_some() || clip.denoise > 0.0)
    };
    let is_local = composition.encoding.loudness.is_none()
        && !composition.has_relative_times()
        && !composition.elements.iter().any(has_history);
    let margin = MediaTime::new(WINDOW_MARGIN, 1);
    let to = window.to.or(composition.duration)?;
    is_local.then_some((window.from - margin, to + margin))
}

/// `only`: the first and last time of the composition that is read.
#[expect(clippy::cast_possible_truncation, reason = "it saturates")]
fn spans(
    composition: &Composition,
    only: Option<(MediaTime, MediaTime)>,
    is_source: impl Fn(&str) -> bool,
) -> Option<Spans> {
    let elements = || {
        composition
            .elements
            .iter()
            .filter(|element| element.is_visible())
    };
    let is_user = |element: &Element| element.kind.source().is_some_and(|(url, _)| is_source(url));
    let needs_all = |element| match composition.need_of(element) {
        SourceNeed::Content | SourceNeed::Timing => false,
        SourceNeed::Speech(clip) => is_user(clip),
        SourceNeed::Audio => true,
    };
    if composition
        .background_image_url
        .as_deref()
        .is_some_and(&is_source)
        || elements().any(needs_all)
    {
        return None;
    }
    let scenes = elements()
        .filter_map(Element::scene)
        .flat_map(|scene| &scene.transitions);
    let transitions = composition.transitions.iter().chain(scenes);
    let handle = transitions
        .map(|transition| transition.duration.as_f64())
        .fold(0.0, f64::max);
    let mut spans = Spans::new();
    let mut users = Vec::from_iter(elements().filter(|element| is_user(element)));
    if let Some((from, to)) = only.filter(|_| composition.window.is_some())
        && !elements().any(Element::has_hold)
        && composition.possible_voices().is_empty()
    {
        let seconds = (from.as_f64() - handle, to.as_f64() + handle);
        // What overlaps a clip that is held in the window may stay with it.
        let held_since = auto_hold::possible(composition, |_| None)
            .into_iter()
            .filter(|hold| hold.start <= seconds.1 && seconds.0 <= hold.end)
            .fold(f64::INFINITY, |since, hold| since.min(hold.start));
        let is_near = |element: &&Element| may_play_in(element, seconds, held_since);
        // A source is probed even if the window shows nothing of it.
        if users.iter().any(is_near) {
            users.retain(is_near);
        }
    }
    let listened = composition.listened_urls();
    for element in users {
        // A transition may play the element beyond its ends.
        let margin = (MARGIN + handle) * top_speed(element)?.max(1.0);
        let whole = span(composition, element);
        let at = |time| span_at(composition, element, time, whole);
        let is_listened = matches!(&element.kind, ElementKind::Audio(audio) if listened.contains(audio.source_url.as_str()));
        let parts = match only.and_then(|(from, to)| Some((at(from)?.0, at(to)?.1))) {
            // The detector listens after a cut, whose time may depend on any source.
            _ if is_listened => {
                let (start, end) = whole?;
                vec![(start, end + Remainder::MAX_LENGTH as f64 / 1000.0)]
            }
            Some(part) => vec![part],
            None => kept_parts(element, whole?),
        };
        for (mut start, end) in parts {
            if element.removes_background() {
                start -= MATTE_MARGIN;
            }
            let [start, end] = [start - margin, end + margin].map(|seconds| (seconds * 1e9) as i64);
            spans.push(if element.follows_face() {
                (Section::at(start).reads().0, Section::at(end).reads().1)
            } else {
                (start, end)
            });
        }
    }
    spans.sort_unstable();
    spans.dedup();
    (!spans.is_empty()).then_some(spans)
}

/// Whether an element may play between two seconds of a composition without `hold` and relative times, or ends
/// after `held_since`.
fn may_play_in(element: &Element, (from, to): (f64, f64), held_since: f64) -> bool {
    let common = element.common();
    let start = common.time.as_f64();
    let length = common.duration.map_or(f64::INFINITY, MediaTime::as_f64);
    let is_dependent = common.parent.is_some() || element.masked_element().is_some();
    is_dependent || (start <= to && (from <= start + length || held_since < start + length))
}

/// `None`: the element is no clip.
fn top_speed(element: &Element) -> Option<f64> {
    let clip = element.clip()?;
    Some(if element.has_speed_ramp() {
        MAX_SPEED
    } else {
        clip.speed
    })
}

fn frozen_at(element: &Element) -> Option<f64> {
    match &element.kind {
        ElementKind::Video(video) => video.freeze_at.map(MediaTime::as_f64),
        _ => None,
    }
}

/// The seconds of the source that the frame at output time `at` can show, if the clip plays linearly. Past the end of
/// the output, that is the end of `whole` or of the source.
fn span_at(
    composition: &Composition,
    element: &Element,
    at: MediaTime,
    whole: Option<(f64, f64)>,
) -> Option<(f64, f64)> {
    let clip = element.clip()?;
    let is_linear = matches!(composition.need_of(element), SourceNeed::Content)
        && !element.follows_face()
        && !clip.repeats
        && frozen_at(element).is_none()
        && composition.parent(element).is_none();
    let elapsed = (at.as_f64() - element.common().time.as_f64()).max(0.0);
    let position = clip.in_point.as_f64() + elapsed * clip.speed;
    let position = whole.map_or(position, |(_, end)| end.min(position));
    let rounding = MediaTime::of_frame(FrameIndex(2), composition.frame_rate).as_f64() * clip.speed;
    is_linear.then_some((position - rounding, position))
}

/// `whole` without the long gaps between the element's `keep` ranges.
fn kept_parts(element: &Element, whole: (f64, f64)) -> Vec<(f64, f64)> {
    let kept = element.clip().and_then(|clip| clip.keep.as_deref());
    let (mut start, end) = whole;
    let mut covered = start;
    let mut parts = Vec::new();
    for range in kept
        .filter(|_| frozen_at(element).is_none())
        .unwrap_or_default()
    {
        if (covered + MIN_GAP..end).contains(&range.start.as_f64()) {
            parts.push((start, covered));
            start = range.start.as_f64();
        }
        covered = covered.max(range.end.as_f64());
    }
    parts.push((start, end));
    parts
}

/// The first and last second of its source that an element plays. `None`: its end is unknown.
fn span(composition: &Composition, element: &Element) -> Option<(f64, f64)> {
    let (clip, common) = (element.clip()?, element.common());
    let speed = top_speed(element)?;
    let own = common
        .duration
        .filter(|_| common.relative_duration.is_none());
    let output = composition
        .duration
        .filter(|_| composition.relative_end.is_none());
    let start = clip.in_point.as_f64();
    let played = own
        .into_iter()
        .chain(output)
        .map(|duration| start + duration.as_f64() * speed);
    let frozen = frozen_at(element);
    let (start, end) = match frozen {
        Some(at) if element.gain() <= 0.0 => (at, at),
        // A transition into a loop shows the end of the loop.
        _ if clip.repeats => (start, clip.out_point?.as_f64()),
        _ if element.has_cuts() => {
            let kept = clip.keep.as_deref().unwrap_or_default();
            let end = kept
                .iter()
                .map(|range| range.end)
                .max()
                .or(clip.out_point)?;
            (
                kept.first()
                    .map_or(start, |range| range.start.as_f64().max(start)),
                end.as_f64(),
            )
        }
        _ => (
            start,
            played
                .chain(clip.out_point.map(MediaTime::as_f64))
                .reduce(f64::min)?,
        ),
    };
    Some(frozen.map_or((start, end), |at| (start.min(at), end.max(at))))
}
