//! The lengths of the output and of scenes that state none.

use std::cell::LazyCell;

use framelane_composition::output::Holds;
use framelane_composition::time::MediaTime;
use framelane_composition::{Element, ElementKind, Limits, RelativeDuration};

use super::auto_hold::lone_clip;
use crate::resolving::relative::RequestedLengths;
use crate::speech::negligible_tail;
use crate::{ResolveError, Timeline};

/// Length of an output that nothing else determines.
const DEFAULT_SECONDS: i128 = 10;

impl Timeline {
    /// Sets the number of frames, and returns the output's duration.
    pub(crate) fn resolve_duration(&mut self, limits: &Limits) -> Result<MediaTime, ResolveError> {
        let exceeded = |message| ResolveError {
            code: "limit_exceeded".into(),
            message,
            path: "duration".into(),
        };
        let duration = self.derived_duration();
        if duration > limits.duration {
            return Err(exceeded(format!(
                "output duration {duration} exceeds the limit of {}",
                limits.duration
            )));
        }
        self.frames = duration.frame_count(self.composition.frame_rate);
        self.last = self.frames - 1;
        let (width, height) = match self.composition.output_format.facts().holds {
            Holds::Sound => (1, 1),
            _ => self.composition.render_size(),
        };
        limits
            .refuse_render(self.frames, u64::from(width), u64::from(height))
            .map_or(Ok(duration), |message| Err(exceeded(message)))
    }

    /// The length asked for, or the latest end of the visible elements. Audio without an `out_point` counts only if nothing
    /// visual has an end, or if it is one of [`Self::voices`].
    pub(crate) fn derived_duration(&self) -> MediaTime {
        if let Some(duration) = self.composition.duration {
            return duration;
        }
        let mut timed = self.composition.timed_children(None);
        timed.retain(|element| element.is_visible() && self.is_timed(element));
        let (visual, audio): (Vec<&Element>, Vec<&Element>) = timed
            .into_iter()
            .partition(|element| element.visual().is_some());
        let is_trimmed = |one: &&Element| one.clip().is_some_and(|clip| clip.out_point.is_some());
        let lone_end = lone_clip(self).map(|(_, end)| end);
        let end = match content_end(self, None, visual).max(lone_end) {
            Some(end) => {
                let trimmed_end = latest_end(self, audio.into_iter().filter(is_trimmed));
                trimmed_end.map_or(end, |trimmed_end| trimmed_end.max(end))
            }
            None => latest_end(self, audio).unwrap_or(MediaTime::new(DEFAULT_SECONDS, 1)),
        };
        let elements = &self.composition.elements;
        let voices = self.voices.iter().filter_map(|voice| elements.get(*voice));
        let lengthening = voices
            .filter(|voice| self.is_timed(voice) && self.composition.ancestors(voice).all(is_open));
        latest_end(self, lengthening)
            .filter(|voice_end| *voice_end > end + negligible_tail())
            .unwrap_or(end)
    }
}

fn is_open(element: &Element) -> bool {
    element.common().relative_duration == Some(RelativeDuration::End)
}

fn latest_end<'a>(
    timeline: &Timeline,
    elements: impl IntoIterator<Item = &'a Element>,
) -> Option<MediaTime> {
    let spans = elements.into_iter().filter_map(|one| timeline.span(one));
    spans.map(|(_, end)| end).max()
}

/// The latest end of `elements`, which are in the scene `list` or at the top level. A caption file that outlasts the clips
/// there counts only as long as those.
pub(super) fn content_end<'a>(
    timeline: &Timeline,
    list: Option<usize>,
    elements: impl IntoIterator<Item = &'a Element>,
) -> Option<MediaTime> {
    let clips_end = LazyCell::new(|| clips_end(timeline, list));
    let end = |element: &Element| {
        let (start, end) = timeline.span(element)?;
        let ends_with_cues = element.captions_url().is_some()
            && element.followed().is_none()
            && !element.common().stated.has("duration")
            && !timeline.composition.is_hosted();
        let limit = if ends_with_cues { *clips_end } else { None };
        let limit = limit.filter(|limit| start < *limit);
        Some(limit.map_or(end, |limit| limit.min(end)))
    };
    elements.into_iter().filter_map(end).max()
}

/// The end of the clips in a list that captions may transcribe. `None`: it has none, or one of them lasts until `"end"`.
fn clips_end(timeline: &Timeline, list: Option<usize>) -> Option<MediaTime> {
    let mut clips = timeline.composition.timed_children(list);
    clips.retain(|element| !element.is_open_box() && has_clip(timeline, element));
    if clips.iter().any(|clip| !timeline.is_timed(clip)) {
        return None;
    }
    latest_end(timeline, clips)
}

/// Whether an element is or holds a video, or audio that shows no sign of being music.
fn has_clip(timeline: &Timeline, element: &Element) -> bool {
    element.is_visible()
        && match &element.kind {
            ElementKind::Video(_) => true,
            ElementKind::Audio(audio) => {
                audio.speech.is_some() || !audio.clip.repeats && !timeline.is_background(element)
            }
            ElementKind::Scene(_) => {
                let mut children = timeline.composition.children(Some(element.index));
                children.any(|child| has_clip(timeline, child))
            }
            _ => false,
        }
}

impl Timeline {
    /// Whether a clip shows a sign of being background music.
    pub(crate) fn is_background(&self, element: &Element) -> bool {
        element.clip().is_some_and(|clip| clip.duck.is_some())
            || self.gain(element) < 0.5
            || element.is_animated()
    }
}

/// The earliest stated end around an element, and whose it is. Its own counts only if that is relative.
pub(crate) fn stated_cut<'a>(
    timeline: &'a Timeline,
    requested: &RequestedLengths,
    element: &'a Element,
) -> Option<(MediaTime, &'a str)> {
    let composition = &timeline.composition;
    let scenes = composition
        .ancestors(element)
        .filter(|scene| scene.common().stated.has("duration"));
    let own = requested.is_relative(element).then_some(element);
    let parts = own.into_iter().chain(scenes).filter_map(|part| {
        let common = part.common();
        Some((common.time + common.duration?, part.path()))
    });
    let output = composition.duration.filter(|_| requested.has_output_end);
    // An outer length comes first among equal ones, because `"end"` only passes that on.
    let mut cuts = Vec::from_iter(parts.chain(output.map(|end| (end, "the composition"))));
    cuts.reverse();
    cuts.into_iter().min_by_key(|(end, _)| *end)
}
