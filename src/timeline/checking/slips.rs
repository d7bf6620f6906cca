//! Probable mistakes in layout and timing. They are checked twice: on the request alone, and again with the probed
//! sources and the fonts that are drawn.

use framelane_composition::output::Holds;
use framelane_composition::time::MediaTime;
use framelane_composition::{
    Curve, CurveName, Element, ElementKind, KeyTime, Motion, Warning, WarningCode,
};
use kurbo::PathSeg;

use crate::Timeline;
use crate::data::correction::Correction;
use crate::resolving::morphs;

/// Seconds by which `duration` may exceed a clip: container durations include audio padding.
const DURATION_TOLERANCE: f64 = 0.1;
/// Elements times frames that a render evaluates for its warnings.
pub(crate) const RENDER_BUDGET: usize = 1_000_000;
/// The most elements that one frame counts as, so that a larger composition is checked in no fewer frames.
const MAX_FRAME_COST: usize = 500;
/// The ratio of a stroke's widths from which it looks uneven.
const UNEVEN: f64 = 1.5;

/// What evaluating one frame takes of a check's budget.
pub(super) fn frame_cost(timeline: &Timeline) -> usize {
    timeline.composition.elements.len().clamp(1, MAX_FRAME_COST)
}

/// What is known about an element, as opposed to assumed.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Known {
    /// Its start and end.
    pub(crate) time: bool,
    /// Its place and size.
    pub(crate) bounds: bool,
    pub(crate) source: Inspected,
}

/// What only the content of a source tells. `false`: it is not so, or is unknown.
#[derive(Debug, Clone, Copy, Default)]
pub struct Inspected {
    /// It has no transparency.
    pub is_opaque: bool,
    /// It is an image of one colour.
    pub is_flat: bool,
    /// Its audio track holds only silence.
    pub is_silent: bool,
}

impl Inspected {
    /// A source of which only that is known.
    pub const fn opaque(is_opaque: bool) -> Self {
        Self {
            is_opaque,
            is_flat: false,
            is_silent: false,
        }
    }
}

impl Timeline {
    /// Warnings about gaps, hidden elements, text that runs off the canvas or lacks contrast, uneven strokes, and motions,
    /// keyframes or durations beyond an element. `is_opaque` tells whether an element's source is known to have no alpha.
    pub fn layout_warnings(&self, is_opaque: impl Fn(&Element) -> bool) -> Vec<Warning> {
        let known = self.all_known(|element| Inspected::opaque(is_opaque(element)));
        self.slips(&known, RENDER_BUDGET, &mut Vec::new())
    }

    /// What is known about each element once the sources are probed.
    pub(crate) fn all_known(&self, inspected: impl Fn(&Element) -> Inspected) -> Vec<Known> {
        let known = |element| Known {
            time: true,
            bounds: true,
            source: inspected(element),
        };
        self.composition.elements.iter().map(known).collect()
    }

    /// `known` is by element index. `budget` limits the elements times frames that each check evaluates. A check that knows
    /// the right result adds it to `corrections`.
    pub(crate) fn slips(
        &self,
        known: &[Known],
        budget: usize,
        corrections: &mut Vec<Correction>,
    ) -> Vec<Warning> {
        let visible = || {
            self.composition
                .elements
                .iter()
                .filter(|element| element.is_visible())
        };
        let timed = || visible().filter(|element| known[element.index].time);
        let mut warnings: Vec<Warning> = timed()
            .filter_map(|element| self.ends_early(element))
            .collect();
        warnings.extend(
            timed()
                .filter_map(|element| self.missed_keyframes(element))
                .flatten(),
        );
        warnings.extend(visible().filter_map(|element| self.followed_image(element)));
        if self.composition.output_format.facts().holds == Holds::Sound {
            return warnings;
        }
        for element in timed() {
            let motions = element.visual().map_or(&[][..], |visual| &visual.motion);
            let path = format!("{}.motion", element.path());
            warnings.extend(self.missed_motions(motions, self.span(element), &path));
        }
        if timed().count() == visible().count() {
            warnings.extend(self.gap_warnings(known));
            let has_bounds = visible().all(|element| known[element.index].bounds);
            warnings.extend(morphs::warnings(self, has_bounds));
            for (index, group) in self.composition.groups.iter().enumerate() {
                let path = format!("groups[{index}].animations");
                warnings.extend(self.missed_motions(
                    &group.animations,
                    self.groups.span_of(group),
                    &path,
                ));
            }
        }
        let measured = visible().filter(|element| known[element.index].bounds);
        warnings.extend(measured.filter_map(|element| self.shrunk_text(element)));
        warnings.extend(visible().filter_map(|element| self.uneven_stroke(element)));
        warnings.extend(super::qr::warnings(self, known, budget));
        warnings.extend(super::masks::warnings(self, known, corrections));
        warnings.extend(super::clipping::warnings(self, known, corrections));
        corrections.extend(super::cropping::unfilled_masks(self, known));
        warnings.extend(self.overflow_warnings(known));
        let mut contrast = super::contrast::Survey::new(self, known);
        warnings.extend(self.visibility_warnings(known, budget, &mut contrast));
        warnings.extend(contrast.warnings(budget, corrections));
        for overlap in super::covering::overlapping_clips(self, known) {
            let hidden =
                [WarningCode::ElementHidden, WarningCode::ElementCovered].map(WarningCode::as_str);
            warnings.retain(|other| {
                other.path != overlap.path || !hidden.contains(&other.code.as_str())
            });
            warnings.push(overlap);
        }
        warnings
    }

    /// A warning if captions or cuts follow a media element whose source is an image.
    fn followed_image(&self, element: &Element) -> Option<Warning> {
        let id = element
            .followed()
            .or_else(|| element.clip()?.follow.as_deref())?;
        matches!(self.composition.element(id)?.kind, ElementKind::Image(_)).then(|| {
            let message =
                format!("{id:?} is an image, which has no speech, source time or cuts to follow");
            Warning::of(element.path(), WarningCode::FieldWithoutEffect, message)
        })
    }

    pub(crate) fn ends_early(&self, element: &Element) -> Option<Warning> {
        let ((start, end), duration) = (self.span(element)?, element.common().duration?);
        let requested = self
            .cut_end(element)
            .map_or(start + duration, |output| output.min(start + duration));
        let is_held = self.holds.stretched_end(element).is_some();
        (!is_held && (requested - end).as_f64() > DURATION_TOLERANCE).then(|| {
            let or_hold = element.visual().map_or("", |_| " or hold to keep its last frame");
            let message = format!(
                "duration is {duration}, but the clip ends after {}; shorten duration, or set loop to repeat the clip{or_hold}",
                end - start
            );
            Warning::of(format!("{}.duration", element.path()), WarningCode::DurationExceedsSource, message)
                .between(end.as_f64(), requested.as_f64())
        })
    }

    /// The tracks with a keyframe that the element never moves towards, or hardly.
    fn missed_keyframes(&self, element: &Element) -> Option<Vec<Warning>> {
        /// A keyframe at this multiple of the element's length is probably in milliseconds or frames.
        const FAR: f64 = 10.0;
        let (start, end) = self.span(element)?;
        let end =
            Some(self.scene_end(element).unwrap_or(end).min(end)).filter(|end| *end > start)?;
        let length = end - start;
        let warning = |field: &str, message| {
            Warning::of(
                format!("{}.{field}", element.path()),
                WarningCode::FieldWithoutEffect,
                message,
            )
        };
        let mut warnings = Vec::new();
        // A transition plays the element's keyframes on.
        let shown = self
            .drawn_span(element)
            .map_or(length, |(_, drawn)| length.max(drawn - start));
        let check = |track: &str, keys: Vec<&mut KeyTime>| {
            let missed = keys.iter().enumerate().find(|(index, key)| {
                let is_jump = key.easing == Curve::Named(CurveName::Hold);
                let approach = if is_jump {
                    key.time
                } else {
                    keys[index.saturating_sub(1)].time
                };
                approach >= shown && (key.time > shown || *index == 0)
                    || key.time.as_f64() > FAR * shown.as_f64()
            });
            warnings.extend(missed.map(|(_, key)| {
                let message = format!("a keyframe is at {}, but the element lasts {length}; times are seconds from the element's start", key.time);
                warning(track, message)
            }));
        };
        if element.is_animated() {
            element.clone().visit_key_times(check);
        }
        if let ElementKind::Shape(shape) = &element.kind
            && let Some([first, .., last]) = shape.trim_keyframes.as_deref()
            && (last.time <= start || first.time >= end)
        {
            let message = format!(
                "the keyframes last from {} to {} on the output timeline, but the shape from {start} to {end}; move them into that span",
                first.time, last.time
            );
            warnings.push(warning("trim_keyframes", message));
        }
        Some(warnings)
    }

    /// Motions whose `time` puts them outside `span`.
    fn missed_motions(
        &self,
        motions: &[Motion],
        span: Option<(MediaTime, MediaTime)>,
        path: &str,
    ) -> Vec<Warning> {
        let missed = |(index, motion): (usize, &Motion)| {
            let (time, (start, end)) = (motion.time?, span?);
            let (begin, duration) = crate::data::motion_times::times_in(
                motion,
                (start, end),
                self.composition.duration,
            );
            let is_over = begin + duration <= start && !motion.repeats && !motion.kind.loops;
            (is_over || begin >= end).then(|| {
                let message = format!(
                    "the motion starts at {time} on the output timeline, but what it moves lasts from {start} to {end}; \
                     remove time, or use delay, which counts from the default start"
                );
                Warning::of(format!("{path}[{index}].time"), WarningCode::FieldWithoutEffect, message)
            })
        };
        motions.iter().enumerate().filter_map(missed).collect()
    }

    fn uneven_stroke(&self, element: &Element) -> Option<Warning> {
        let (start, end) = self.span(element)?;
        let ElementKind::Shape(shape) = &element.kind else {
            return None;
        };
        // A box with keyframes is judged at its end.
        let layer = self
            .unclipped_layer(element, self.nearest_moment(element, end)?)
            .or_else(|| {
                self.unclipped_layer(element, MediaTime::from((start + end).ratio() / 2))
            })?;
        let width = layer
            .graphic
            .filter(|_| !shape.is_in_pixels())?
            .stroke?
            .width;
        let [_, _, view_width, view_height] = shape.view();
        let (x, y) = (
            width * layer.size.0 / view_width,
            width * layer.size.1 / view_height,
        );
        if x.max(y) < UNEVEN * x.min(y) || (x - y).abs() < 1.0 {
            return None;
        }
        // Parallel straight lines are stretched alike.
        let path = shape.path.curves();
        let mut directions = path.segments().map(|segment| match segment {
            PathSeg::Line(line) => Some(line.p1 - line.p0),
            PathSeg::Quad(_) | PathSeg::Cubic(_) => None,
        });
        let first = directions.next()?;
        let is_even = first.is_some_and(|first| {
            directions.all(|other| other.is_some_and(|other| first.cross(other) == 0.0))
        });
        (!is_even).then(|| {
            let message = format!(
                "the stroke is {x:.0} px wide where it is vertical and {y:.0} px where horizontal, because view_box is \
                 stretched onto the box; use shape instead of path, or give both one aspect ratio, for example with \
                 \"height\": \"auto\""
            );
            Warning::of(format!("{}.stroke_width", element.path()), WarningCode::UnevenStroke, message)
        })
    }
}

#[cfg(test)]
mod tests;
