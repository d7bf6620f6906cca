//! Replaces relative times by seconds, once the sources' durations are known.

use framelane_composition::time::MediaTime;
use framelane_composition::timing_order::{Unknown, extending, scenes_of_followed, timing_order};
use framelane_composition::{
    Composition, Element, ElementKind, RelativeDuration, Warning, WarningCode,
};
use framelane_types::FrameIndex;

use super::duration::content_end;
use crate::data::ramp::Ramp;
use crate::evaluating::keyframes;
use crate::{ResolveError, Timeline};

/// As for times in a request. It keeps chains of factors from overflowing.
const MAX_SECONDS: i128 = 1_000_000;

/// How the request gives its lengths, which resolving replaces by seconds.
pub(crate) struct RequestedLengths {
    /// Whether the composition has a `duration`.
    pub(crate) has_output_end: bool,
    /// By element index.
    relative: Vec<Option<RelativeDuration>>,
}

impl RequestedLengths {
    pub(crate) fn is_relative(&self, element: &Element) -> bool {
        self.relative[element.index].is_some()
    }

    /// Whether the element lasts until `"end"`.
    pub(crate) fn is_open(&self, element: &Element) -> bool {
        self.relative[element.index] == Some(RelativeDuration::End)
    }
}

impl Timeline {
    /// Must precede [`Self::resolve_relative_times`].
    pub(crate) fn requested_lengths(&self) -> RequestedLengths {
        let composition = &self.composition;
        let elements = composition.elements.iter();
        RequestedLengths {
            has_output_end: composition.duration.is_some() || composition.relative_end.is_some(),
            relative: elements
                .map(|one| one.common().relative_duration.clone())
                .collect(),
        }
    }

    /// Whether this timeline is one of `request`: only what probing and text layout decide may differ.
    pub fn is_of(&self, request: Composition) -> bool {
        let (mut expected, actual) = (request.snapped(), &self.composition);
        let mut corrections = self.corrections.iter();
        if !corrections.all(|correction| correction.apply(&mut expected).is_some()) {
            return false;
        }
        if expected.has_relative_times() {
            (expected.duration, expected.relative_end) = (actual.duration, None);
        }
        for (element, resolved) in expected.elements.iter_mut().zip(&actual.elements) {
            if matches!(resolved.kind, ElementKind::Image(_)) {
                element.become_image();
            }
            if element.has_relative_start() {
                move_to(element, resolved.common().time);
            }
            let is_open = element.captions_url().is_some()
                || element.scene().is_some()
                || element.has_open_hold();
            let common = element.common_mut();
            if common.relative_duration.take().is_some() || is_open && common.duration.is_none() {
                common.duration = resolved.common().duration;
            }
            if let Some((start, end)) = self.own_span(resolved) {
                keyframes::resolve_percentages(element, end - start);
            }
            if let (ElementKind::Text(text), ElementKind::Text(fitted)) =
                (&mut element.kind, &resolved.kind)
            {
                super::text_fit::adopt(text, fitted);
            }
            super::flex::adopt(element, resolved);
        }
        expected == *actual
    }

    pub(crate) fn resolve_relative_times(&mut self) -> Result<Vec<Warning>, ResolveError> {
        let mut warnings = self.resolve_fixed_keyframes();
        if !self.composition.has_relative_times() {
            return Ok(warnings);
        }
        // Validation has warned about those whose start and the output's end were both numbers.
        let unchecked: Vec<_> = self
            .composition
            .elements
            .iter()
            .filter(|element| {
                element.is_visible()
                    && (element.has_relative_start() || self.composition.duration.is_none())
            })
            .map(|element| element.index)
            .collect();
        let order = timing_order(&self.composition).map_err(|unknown| self.unresolved(unknown))?;
        for unknown in order {
            let value = self
                .value_of(unknown)
                .ok_or_else(|| self.unresolved(unknown))?;
            self.settle(unknown, value, &mut warnings)?;
        }
        for element in unchecked
            .into_iter()
            .map(|index| &self.composition.elements[index])
        {
            let time = element.common().time;
            let parent_box = self
                .composition
                .parent(element)
                .filter(|parent| parent.flex().is_some());
            // A late box has one warning for all its children.
            let is_late = |end: &MediaTime| {
                time >= *end && parent_box.is_none_or(|parent| parent.common().time < *end)
            };
            if let Some(end) = self.cut_end(element).filter(is_late) {
                let what = if parent_box.is_some() {
                    "its box"
                } else if self.scene_end(element) == Some(end) {
                    "its scene"
                } else {
                    "the output"
                };
                let message = format!("element starts at {time}, but {what} ends at {end}");
                warnings.push(Warning::of(
                    element.path(),
                    WarningCode::ElementAfterEnd,
                    message,
                ));
            }
        }
        Ok(warnings)
    }

    /// Resolves the keyframes of the elements whose duration is not relative.
    pub(crate) fn resolve_fixed_keyframes(&mut self) -> Vec<Warning> {
        let mut warnings = Vec::new();
        for index in 0..self.composition.elements.len() {
            if self.composition.elements[index]
                .common()
                .relative_duration
                .is_none()
            {
                warnings.extend(self.resolve_keyframes(index));
            }
        }
        warnings
    }

    /// Gives a relative time its `value`, clamped to its range.
    pub(crate) fn settle(
        &mut self,
        unknown: Unknown,
        value: MediaTime,
        warnings: &mut Vec<Warning>,
    ) -> Result<(), ResolveError> {
        let frame = MediaTime::of_frame(FrameIndex(1), self.composition.frame_rate);
        let path = unknown.path(&self.composition);
        if value > MediaTime::new(MAX_SECONDS, 1) {
            let message = format!("resolves to {value}; the limit is {MAX_SECONDS} seconds");
            return Err(ResolveError {
                code: "limit_exceeded".to_owned(),
                message,
                path,
            });
        }
        let min = match unknown {
            Unknown::Start(index) => self.origin(&self.composition.elements[index]),
            Unknown::Duration(_) | Unknown::OutputEnd => frame,
        };
        let value = value.snapped(self.composition.frame_rate);
        if value < min.snapped(self.composition.frame_rate) {
            warnings.push(Warning::of(
                path,
                WarningCode::Clamped,
                format!("resolves to {value}; clamped to {min}"),
            ));
        }
        self.assign(unknown, value.max(min));
        if let Unknown::Duration(index) = unknown {
            warnings.extend(self.resolve_keyframes(index));
        }
        Ok(())
    }

    /// Whether the start and duration of an element are resolved by now.
    pub(crate) fn is_timed(&self, element: &Element) -> bool {
        let has_start = |one: &Element| {
            one.common().relative_time.is_none()
                && one.scene().is_none_or(|scene| scene.follows.is_none())
        };
        let common = element.common();
        self.lineage(element).all(has_start)
            && common.relative_duration.is_none()
            && (element.scene().is_none() || common.duration.is_some())
    }

    pub(crate) fn unresolved(&self, unknown: Unknown) -> ResolveError {
        ResolveError {
            code: "invalid_source".to_owned(),
            message: "failed to resolve a relative time".to_owned(),
            path: unknown.path(&self.composition),
        }
    }

    /// Resolves the percentages and the speed ramp of an element whose duration is known. Of an open hold, only the ramp.
    pub(crate) fn resolve_keyframes(&mut self, index: usize) -> Option<Warning> {
        if !self.composition.elements[index].is_animated() {
            return None;
        }
        // A ramp in percent depends on the duration, and a clip's length on its ramp.
        let element = &mut self.composition.elements[index];
        if element.has_speed_ramp() {
            let mut timed = element.clone();
            keyframes::resolve_percentages(
                &mut timed,
                element.common().duration.unwrap_or(MediaTime::ZERO),
            );
            self.ramps
                .extend(Ramp::of(&timed).map(|ramp| (index, ramp)));
        }
        if self.composition.elements[index].has_open_hold() {
            return None;
        }
        let (start, end) = self.span(&self.composition.elements[index])?;
        let element = &mut self.composition.elements[index];
        let track = keyframes::resolve_percentages(element, end - start)?;
        let message = format!(
            "the times do not ascend in an element of {}; those out of order are delayed",
            end - start
        );
        Some(Warning::of(
            format!("{}.{track}", element.path()),
            WarningCode::Clamped,
            message,
        ))
    }

    /// The time from which an element's `time` counts.
    fn origin(&self, element: &Element) -> MediaTime {
        self.composition
            .parent(element)
            .map_or(MediaTime::ZERO, |scene| scene.common().time)
    }

    fn start_of(&self, element: &Element) -> Option<MediaTime> {
        let (composition, origin) = (&self.composition, self.origin(element));
        let (other, is_after, offset) = match (
            &element.common().relative_time,
            element.scene().and_then(|scene| scene.follows),
        ) {
            (Some(time), _) => (
                composition.element(time.with.as_ref().or(time.after.as_ref())?)?,
                time.after.is_some(),
                time.offset,
            ),
            (None, Some(previous)) => (composition.elements.get(previous)?, true, 0.0),
            (None, None) => return Some(origin + element.common().time),
        };
        let base = if is_after {
            self.span(other)?.1
        } else {
            other.common().time
        };
        let mut start = base + MediaTime::from_f64(offset);
        // The rounding errors of a cut list would add up along the chain.
        if is_after && other.visual().is_some() && element.visual().is_some() {
            start = start.on_frame(composition.frame_rate);
        }
        // Clips at different speeds would multiply the denominators along a chain.
        Some(origin + (start - origin).times(1.0))
    }

    pub(crate) fn value_of(&self, unknown: Unknown) -> Option<MediaTime> {
        let composition = &self.composition;
        let span = |id: &str| self.span(composition.element(id)?);
        Some(match unknown {
            Unknown::Start(index) => self.start_of(&composition.elements[index])?,
            Unknown::Duration(index) => {
                let element = &composition.elements[index];
                let start = element.common().time;
                match &element.common().relative_duration {
                    Some(RelativeDuration::End) => match composition.parent(element) {
                        Some(scene) => self.span(scene)?.1 - start,
                        None => composition.duration? - start,
                    },
                    Some(RelativeDuration::Of(share)) => {
                        let (start, end) = span(&share.of)?;
                        (end - start).times(share.factor) + MediaTime::from_f64(share.offset)
                    }
                    Some(RelativeDuration::Until(end)) => {
                        let scenes = scenes_of_followed(composition, element, &end.until);
                        let ends = scenes.filter_map(|scene| Some(self.span(scene)?.1));
                        ends.fold(span(&end.until)?.1, Ord::min) + MediaTime::from_f64(end.offset)
                            - start
                    }
                    None => {
                        // Only an invisible scene has no such element.
                        content_end(self, Some(index), extending(composition, element))
                            .map_or(MediaTime::new(1, 1), |end| (end - start).times(1.0))
                    }
                }
            }
            Unknown::OutputEnd => match &composition.relative_end {
                Some(end) => span(&end.until)?.1 + MediaTime::from_f64(end.offset),
                None => self.derived_duration(),
            },
        })
    }

    fn assign(&mut self, unknown: Unknown, value: MediaTime) {
        let composition = &mut self.composition;
        match unknown {
            Unknown::Start(index) => move_to(&mut composition.elements[index], value),
            Unknown::Duration(index) => {
                let common = composition.elements[index].common_mut();
                (common.duration, common.relative_duration) = (Some(value), None);
            }
            Unknown::OutputEnd => {
                (composition.duration, composition.relative_end) = (Some(value), None);
            }
        }
    }
}

/// Sets the start, and moves the times that counted from it onto the output's timeline.
pub(crate) fn move_to(element: &mut Element, start: MediaTime) {
    if let ElementKind::Scene(scene) = &mut element.kind {
        scene.follows = None;
    }
    let common = element.common_mut();
    (common.time, common.relative_time) = (start, None);
    for motion in element
        .visual_mut()
        .into_iter()
        .flat_map(|visual| &mut visual.motion)
    {
        motion.time = motion.time.map(|time| start + time);
    }
    if let ElementKind::Shape(shape) = &mut element.kind {
        for key in shape.trim_keyframes.iter_mut().flatten() {
            key.time = start + key.time;
        }
    }
    if let ElementKind::Text(text) = &mut element.kind {
        for word in &mut text.style.words {
            word.start = word.start.map(|time| start + time);
            word.end = word.end.map(|time| start + time);
        }
        for word in text
            .style
            .word_animation
            .iter_mut()
            .filter(|_| text.style.follow.is_none())
            .flat_map(|animation| &mut animation.words)
        {
            (word.start, word.end) = (start + word.start, start + word.end);
        }
    }
}
