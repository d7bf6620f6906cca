//! Which parts of a source a composition can read, known before the source is probed.

use crate::composition::time::MediaTime;
use crate::composition::{Composition, Element, ElementKind, SourceNeed};

/// Seconds around each part: for rounding, held frames, time-stretch windows and audio pre-roll.
const MARGIN: f64 = 0.5;
/// The highest speed of a ramp.
const MAX_SPEED: f64 = 16.0;

/// Ranges of source time in nanoseconds, sorted by their start. They may overlap.
pub type Spans = Vec<(i64, i64)>;

/// What the elements whose URL `is_source` accepts can read of it. `None`: possibly all of it.
pub fn excerpt(composition: &Composition, is_source: impl Fn(&str) -> bool) -> Option<Spans> {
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
    let users = elements().filter(|element| is_user(element));
    let mut spans = users
        .map(|element| span(composition, element, handle))
        .collect::<Option<Spans>>()?;
    spans.sort_unstable();
    spans.dedup();
    (!spans.is_empty()).then_some(spans)
}

/// `handle`: the seconds for which a transition may play the element beyond its ends.
#[expect(clippy::cast_possible_truncation, reason = "it saturates")]
fn span(composition: &Composition, element: &Element, handle: f64) -> Option<(i64, i64)> {
    let (clip, common) = (element.clip()?, element.common());
    let speed = if element.has_speed_ramp() {
        MAX_SPEED
    } else {
        clip.speed
    };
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
    let frozen = match &element.kind {
        ElementKind::Video(video) => video.freeze_at.map(MediaTime::as_f64),
        _ => None,
    };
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
    let margin = (MARGIN + handle) * speed.max(1.0);
    let (start, end) = frozen.map_or((start, end), |at| (start.min(at), end.max(at)));
    Some((
        ((start - margin) * 1e9) as i64,
        ((end + margin) * 1e9) as i64,
    ))
}
