//! The frame that a PNG or JPEG shows.

use framelane_composition::output::Holds;
use framelane_composition::time::MediaTime;
use framelane_composition::{
    Aspect, Composition, Element, ElementKind, Motion, Warning, WarningCode,
};
use framelane_types::FrameIndex;
use shaders::pose::UnitPose;

use crate::Timeline;
use crate::data::cuts::Span;
use crate::data::layout;
use crate::data::motion_times::is_exit;
use crate::evaluating::drawn::{drawn, intersection};
use crate::evaluating::presets::Coming;
use crate::scene::{Evaluated, Homography, Layer, TextSplit};

/// An opacity or a scale below this draws nothing.
const INVISIBLE: f64 = 1e-3;

/// Whether it is a still image whose frame may be a later one than the first, which [`Timeline::still_frame`] decides.
pub fn may_choose_frame(composition: &Composition) -> bool {
    let may_enter = |element: &Element| {
        element.common().time > MediaTime::ZERO
            || element.has_relative_start()
            || composition.overrides(element)
            || composition.is_grouped(element)
            || element
                .visual()
                .is_some_and(|visual| !visual.motion.is_empty())
            || matches!(&element.kind, ElementKind::Text(text) if text.style.preset().is_some())
    };
    let mut drawn = composition
        .elements
        .iter()
        .filter(|one| one.is_visible() && one.visual().is_some());
    composition.output_format.facts().holds == Holds::Still
        && composition.encoding.at.is_none()
        && !composition.is_hosted()
        && drawn.any(may_enter)
}

/// The frames in which an element or a group has entered and not started to leave.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Rest {
    /// Where its entrance starts.
    entrance: u64,
    first: u64,
    last: u64,
}

impl Timeline {
    /// Leaves the one frame of a still image.
    pub(crate) fn keep_one(&mut self) -> Option<Warning> {
        let at = self.composition.encoding.at.unwrap_or(MediaTime::ZERO);
        let asked = if may_choose_frame(&self.composition) {
            self.still_frame()
        } else {
            at.frame_at(self.composition.frame_rate)
        };
        let last = self.last;
        self.first = asked.min(last);
        self.frames = 1;
        (asked > last).then(|| {
            let message = format!("encoding.at ({at}) is past the end; the last frame is used");
            Warning::of("encoding.at", WarningCode::Clamped, message)
        })
    }

    /// The first frame in which all entrances have ended, except those that end only after an earlier element has left,
    /// as on a second slide.
    pub fn still_frame(&self) -> u64 {
        let composition = &self.composition;
        let elements = composition.elements.iter().filter(|one| one.is_visible());
        let groups = composition.groups.iter().filter_map(|group| {
            let span = self.groups.span_of(group)?;
            self.rest(&group.animations, span, span.0, self.last)
        });
        let mut rests = Vec::from_iter(elements.filter_map(|one| self.rest_of(one)).chain(groups));
        rests.sort_unstable();
        let mut frame = 0;
        let mut latest = self.last;
        for rest in rests {
            if rest.first <= latest && frame <= rest.last {
                frame = frame.max(rest.first);
                latest = latest.min(rest.last);
            }
        }
        let shows = |frame| {
            let evaluated = self.evaluate_frame(FrameIndex(frame), self.output_view());
            shows_element(self, &evaluated, self.time_of(frame))
        };
        if frame > 0 && shows(frame) { frame } else { 0 }
    }

    fn rest_of(&self, element: &Element) -> Option<Rest> {
        let (visual, (start, end)) = (element.visual()?, self.span(element)?);
        let keys = element.common().keyframes.as_ref();
        let opaque = keys.and_then(|keys| {
            let from_last = keys.opacity.as_ref()?.iter().rev();
            let most = from_last.max_by(|one, other| one.value.total_cmp(&other.value))?;
            Some(most.at.time)
        });
        let aspects = [
            Aspect::Position,
            Aspect::Scale,
            Aspect::Width,
            Aspect::Height,
        ];
        let tracks = keys.into_iter().flat_map(|keys| keys.tracks(&aspects));
        // A move that lasts as long as its element is no entrance.
        let first_moves = tracks
            .filter_map(|track| track.times().get(1).copied())
            .filter(|time| start + *time < end);
        let keyframed = first_moves.chain(opaque).map(|time| start + time);
        let presets = self.comings(element, self.written(element, start), self.canvas());
        let presets = presets.iter().filter_map(Coming::end);
        let entered = keyframed.chain(presets).fold(start, Ord::max);
        self.rest(
            &visual.motion,
            (start, end),
            entered,
            self.last_frame(element),
        )
    }

    /// `entered` is the end of the entrances other than `motions`. `None`: the span has no frame up to `last`.
    fn rest(
        &self,
        motions: &[Motion],
        (start, end): Span,
        mut entered: MediaTime,
        last: u64,
    ) -> Option<Rest> {
        let entrance = self.frame_from(start);
        let last = self.frame_from(end).checked_sub(1)?.min(last);
        let mut leaves = last;
        for motion in motions {
            if motion.preset.is_some() || motion.repeats {
                continue;
            }
            let output_end = self.composition.duration;
            let (begin, duration) =
                crate::data::motion_times::times_in(motion, (start, end), output_end);
            let is_custom = motion.custom.is_some() && !motion.reversed && begin + duration < end;
            if is_exit(motion) {
                leaves = leaves.min(begin.frame_at(self.composition.frame_rate));
            } else if motion.kind.hides || is_custom {
                entered = entered.max(begin + duration);
            }
        }
        let first = self.frame_from(entered).min(last);
        (entrance <= last).then_some(Rest {
            entrance,
            first,
            last: leaves.max(first),
        })
    }
}

fn shows_element(timeline: &Timeline, frame: &Evaluated, at: MediaTime) -> bool {
    let canvas = (f64::from(frame.scene.width), f64::from(frame.scene.height));
    // A slide starts with its edge on that of the canvas.
    let inside = [0.5, 0.5, canvas.0 - 0.5, canvas.1 - 0.5];
    let shows = |layer: &Layer, index: Option<usize>| {
        let element = timeline.composition.elements.get(index?)?;
        let text = timeline.written(element, at);
        let edges = drawn(element, text, element.visual()?, layer.size, None);
        intersection(layout::bounds(&layer.transform, canvas, edges), inside)?;
        let has_content = layer.nested.as_ref().is_none_or(|nested| {
            nested.scene.background.a > 0 || shows_element(timeline, nested, at)
        });
        Some(has_content && !is_hidden(layer))
    };
    let mut layers = frame.scene.layers().zip(&frame.elements);
    layers.any(|(layer, index)| shows(layer, *index) == Some(true))
}

/// Whether an entrance has not uncovered anything of a layer yet.
fn is_hidden(layer: &Layer) -> bool {
    let Homography { a, b, c, d, .. } = layer.transform;
    let wipe = layer.decoration.and_then(|decoration| decoration.wipe);
    let distortions = layer.distortion.iter();
    let mut breakups = distortions
        .flat_map(|one| [one.explosion, one.evaporation])
        .flatten();
    let are_hidden = |poses: &[UnitPose]| {
        let is_hidden =
            |pose: &UnitPose| pose.opacity.min((pose.scale.0 * pose.scale.1).abs()) < INVISIBLE;
        !poses.is_empty() && poses.iter().all(is_hidden)
    };
    let hides_units = |split: &TextSplit| {
        let is_outside = |(x, y): &(f64, f64)| x.abs().max(y.abs()) > 1.0 - INVISIBLE;
        are_hidden(&split.poses) || split.slides.iter().all(is_outside)
    };
    layer.opacity < INVISIBLE
        || (a * d - b * c).abs().sqrt() < INVISIBLE
        || wipe.is_some_and(|wipe| !wipe.covers && wipe.way < INVISIBLE)
        || breakups.any(|breakup| breakup.wholeness < INVISIBLE)
        || are_hidden(&layer.units)
        || layer.splits.iter().any(hides_units)
}

#[cfg(test)]
mod tests;
