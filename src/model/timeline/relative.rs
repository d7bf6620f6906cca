//! Replaces relative times by seconds, once the sources' durations are known.

use framelane_types::{FrameIndex, FrameRate};

use super::{ResolveError, Timeline};
use crate::composition::time::MediaTime;
use crate::composition::timing_order::{Unknown, timing_order};
use crate::composition::{Composition, Element, ElementKind, RelativeDuration, Warning};

/// As for times in a request. It keeps chains of factors from overflowing.
const MAX_SECONDS: i128 = 1_000_000;

impl Timeline {
    /// Whether this timeline is one of `request`: only what probing and text layout decide may differ.
    pub fn is_of(&self, request: Composition) -> bool {
        let (mut expected, actual) = (request.snapped(), &self.composition);
        if expected.has_relative_times() {
            (expected.duration, expected.relative_end) = (actual.duration, None);
        }
        for (element, resolved) in expected.elements.iter_mut().zip(&actual.elements) {
            let identity = super::looks::identity(element);
            if element.common().relative_time.is_some() {
                move_to(element, resolved.common().time, expected.frame_rate);
            }
            let has_cues = element.captions_url().is_some();
            let common = element.common_mut();
            common.identity = Some(identity);
            if common.relative_duration.take().is_some() || has_cues && common.duration.is_none() {
                common.duration = resolved.common().duration;
            }
            if let (ElementKind::Text(text), ElementKind::Text(fitted)) =
                (&mut element.kind, &resolved.kind)
            {
                super::text_fit::adopt(text, fitted);
            }
        }
        expected == *actual
    }

    pub(super) fn resolve_relative_times(&mut self) -> Result<Vec<Warning>, ResolveError> {
        let mut warnings = Vec::new();
        if !self.composition.has_relative_times() {
            return Ok(warnings);
        }
        let error = |time: Unknown, code: &str, message: String| ResolveError {
            code: code.to_owned(),
            message,
            path: time.path(),
        };
        let unresolved = |time| {
            error(
                time,
                "invalid_source",
                "failed to resolve a relative time".to_owned(),
            )
        };
        // Validation has warned about those whose start and the output's end were both numbers.
        let unchecked: Vec<_> = self
            .composition
            .elements
            .iter()
            .filter(|element| {
                element.is_visible()
                    && (element.common().relative_time.is_some()
                        || self.composition.duration.is_none())
            })
            .map(|element| element.index)
            .collect();
        let frame = MediaTime::of_frame(FrameIndex(1), self.composition.frame_rate);
        for unknown in timing_order(&self.composition).map_err(unresolved)? {
            let value = self.value_of(unknown).ok_or_else(|| unresolved(unknown))?;
            if value > MediaTime::new(MAX_SECONDS, 1) {
                return Err(error(
                    unknown,
                    "limit_exceeded",
                    format!("resolves to {value}; the limit is {MAX_SECONDS} seconds"),
                ));
            }
            let min = if matches!(unknown, Unknown::Start(_)) {
                MediaTime::ZERO
            } else {
                frame
            };
            let value = value.snapped(self.composition.frame_rate);
            if value < min {
                warnings.push(Warning::new(
                    unknown.path(),
                    "clamped",
                    format!("resolves to {value}; clamped to {min}"),
                ));
            }
            self.assign(unknown, value.max(min));
        }
        for index in unchecked {
            let time = self.composition.elements[index].common().time;
            if let Some(end) = self.composition.duration.filter(|end| time >= *end) {
                let message = format!("element starts at {time}, but the output ends at {end}");
                warnings.push(Warning::new(
                    format!("elements[{index}]"),
                    "element_after_end",
                    message,
                ));
            }
        }
        Ok(warnings)
    }

    fn value_of(&self, unknown: Unknown) -> Option<MediaTime> {
        let composition = &self.composition;
        let span = |id: &str| self.span(composition.element(id)?);
        Some(match unknown {
            Unknown::Start(index) => {
                let time = composition.elements[index]
                    .common()
                    .relative_time
                    .as_ref()?;
                let other = composition.element(time.with.as_ref().or(time.after.as_ref())?)?;
                let base = match &time.with {
                    Some(_) => other.common().time,
                    None => self.span(other)?.1,
                };
                let start = base + nanoseconds(time.offset);
                // The rounding errors of a cut list would add up along the chain.
                let is_cut = time.after.is_some() && other.visual().is_some();
                match composition.elements[index].visual() {
                    Some(_) if is_cut => start.on_frame(composition.frame_rate),
                    _ => start,
                }
            }
            Unknown::Duration(index) => {
                let common = composition.elements[index].common();
                match common.relative_duration.as_ref()? {
                    RelativeDuration::End => composition.duration? - common.time,
                    RelativeDuration::Of(share) => {
                        let (start, end) = span(&share.of)?;
                        nanoseconds((end - start).as_f64() * share.factor)
                    }
                }
            }
            Unknown::OutputEnd => match &composition.relative_end {
                Some(end) => span(&end.until)?.1 + nanoseconds(end.offset),
                None => self.derived_duration(),
            },
        })
    }

    fn assign(&mut self, unknown: Unknown, value: MediaTime) {
        let composition = &mut self.composition;
        match unknown {
            Unknown::Start(index) => {
                move_to(
                    &mut composition.elements[index],
                    value,
                    composition.frame_rate,
                );
            }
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

#[expect(clippy::cast_possible_truncation, reason = "the cast saturates")]
fn nanoseconds(seconds: f64) -> MediaTime {
    MediaTime::from_nanos((seconds * 1e9).round() as i64)
}

/// Sets the start, and moves the times that counted from it onto the output's timeline.
fn move_to(element: &mut Element, start: MediaTime, rate: FrameRate) {
    // Clips at different speeds would multiply the denominators along a chain.
    let start = nanoseconds(start.as_f64()).snapped(rate);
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
            .flat_map(|animation| &mut animation.words)
        {
            (word.start, word.end) = (start + word.start, start + word.end);
        }
    }
}
