//! Finds the frames in which a backdrop filter or a blend mode misses what is below it. A redaction fails there.

use shaders::catalogue::{Blend, Mixing, Transition};

use super::footprint::{Footprint, covers_most, encloses, footprints, shared};
use crate::composition::{Element, ElementKind, Fill, Warning, WarningCode};
use crate::timeline::evaluating::motions;
use crate::timeline::resolving::cuts::{Span, without};
use crate::timeline::{Passage, Timeline};

/// Whether an element is a backdrop filter without children, a visible fill or an exit motion. Others are frosted glass.
pub(crate) fn is_redaction(timeline: &Timeline, element: &Element) -> bool {
    let is_bare = || match &element.kind {
        ElementKind::Shape(shape) => matches!(shape.fill, Fill::Solid(color) if color.a == 0),
        ElementKind::Scene(scene) => {
            let mut children = timeline.composition.children(Some(element.index));
            scene.background_color.a == 0 && children.next().is_none()
        }
        _ => false,
    };
    element.has_backdrop() && is_bare() && !element.visual().is_some_and(motions::has_exit)
}

/// Whether a transition may show pixels away from their position.
fn displaces(transition: &Transition) -> bool {
    const IN_PLACE: [&str; 12] = [
        "angular",
        "band_wipe",
        "box_wipe",
        "burn",
        "circle_open",
        "color_phase",
        "crosshatch",
        "gradient_wipe",
        "heart",
        "pinwheel",
        "squares_wire",
        "window_slice",
    ];
    !matches!(transition.mixing, Some(Mixing::Pixels(_))) && !IN_PLACE.contains(&transition.name)
}

fn reads_canvas(element: &Element) -> bool {
    element.has_backdrop()
        || element
            .visual()
            .is_some_and(|visual| motions::blend(visual) != Blend::NONE)
}

/// A warning for each run of `spans`, with its times in the message too.
fn warn(element: &Element, code: WarningCode, mut spans: Vec<Span>, message: &str) -> Vec<Warning> {
    /// More runs are added to the last.
    const MAX_RUNS: usize = 4;
    spans.sort_unstable();
    let mut runs: Vec<Span> = Vec::new();
    for (start, end) in spans {
        let is_full = runs.len() == MAX_RUNS;
        match runs.last_mut() {
            Some(last) if is_full || start <= last.1 => last.1 = last.1.max(end),
            _ => runs.push((start, end)),
        }
    }
    runs.into_iter()
        .map(|span| Warning::during(element.path(), code, span, message))
        .collect()
}

impl Timeline {
    pub(crate) fn backdrop_warnings(&self) -> Vec<Warning> {
        if !self.composition.elements.iter().any(reads_canvas) {
            return Vec::new();
        }
        let mut all = footprints(self);
        all.sort_by_key(|one| one.element.index);
        let mut warnings = Vec::new();
        for upper in all.iter().filter(|one| reads_canvas(one.element)) {
            let is_below = |other: &&Footprint<'_>| {
                !other.element.has_backdrop()
                    && other.meets(upper)
                    && other.level < upper.level
                    && !upper.is_part_of(other)
            };
            let below: Vec<&Footprint<'_>> = all.iter().filter(is_below).collect();
            warnings.extend(self.isolated(upper, &below));
            if upper.element.has_backdrop() {
                warnings.extend(self.uncovered(upper, &below, &all));
            }
        }
        warnings
    }

    /// The transitions of an element, with their times.
    fn passages_of(&self, element: &Element) -> impl Iterator<Item = (&Passage, Span)> {
        let own = self
            .passages
            .iter()
            .filter(|passage| passage.touches(element.index));
        own.map(|passage| {
            (
                passage,
                (
                    self.time_of(passage.frames.start),
                    self.time_of(passage.frames.end),
                ),
            )
        })
    }

    /// Whether an opaque background or footage in `scene` hides all that is below the scene from `upper`.
    fn is_self_contained(
        &self,
        scene: &Element,
        upper: &Footprint<'_>,
        below: &[&Footprint<'_>],
    ) -> bool {
        let is_inside = |other: &Footprint<'_>| {
            self.composition
                .ancestors(other.element)
                .any(|outer| outer.index == scene.index)
        };
        scene
            .scene()
            .is_some_and(|scene| scene.background_color.a == u8::MAX)
            || below.iter().any(|other| {
                other.is_footage() && encloses(other.bounds, upper.bounds) && is_inside(other)
            })
    }

    /// Warnings if `upper` is in a scene that is composited without what `upper` is meant to read.
    fn isolated(&self, upper: &Footprint<'_>, below: &[&Footprint<'_>]) -> Vec<Warning> {
        let is_filter = upper.element.has_backdrop();
        for scene in self.composition.ancestors(upper.element) {
            let is_outside = |other: &&Footprint<'_>| self.is_below(other.element, scene);
            let misses_footage = self.background.is_some()
                || below
                    .iter()
                    .any(|other| other.is_footage() && is_outside(other));
            let reads_nothing = (is_filter || !below.is_empty()) && below.iter().all(is_outside);
            if self.is_self_contained(scene, upper, below) || !misses_footage && !reads_nothing {
                break;
            }
            let is_plain = scene.scene().is_some_and(|scene| scene.is_plain);
            let (when, spans) = if is_plain {
                let spans = self
                    .passages_of(scene)
                    .filter_map(|(_, span)| shared(span, upper.drawn));
                ("during its transitions", spans.collect())
            } else {
                ("because it is not plain", vec![upper.drawn])
            };
            if !spans.is_empty() {
                if let Some(subject) = self.missed_subject(scene, upper, below) {
                    let message = format!(
                        "the redaction does not cover {subject}: it is in {}, which is isolated {when}; move the footage \
                         into the scene, or the redaction out of it",
                        scene.path()
                    );
                    return warn(
                        upper.element,
                        WarningCode::RedactionUncovered,
                        spans,
                        &message,
                    );
                }
                let what = if is_filter {
                    "backdrop filter"
                } else {
                    "blend mode"
                };
                let code = if is_plain && !is_filter {
                    WarningCode::TransitionBlendIgnored
                } else {
                    WarningCode::FieldWithoutEffect
                };
                let message = format!(
                    "the {what} does not reach what is below {}, which is isolated {when}; move that into the scene, or this \
                     element out of it",
                    scene.path()
                );
                return warn(upper.element, code, spans, &message);
            }
        }
        Vec::new()
    }

    /// The path of what a redaction misses outside the isolated `scene`, unless it seems meant for something inside.
    fn missed_subject<'a>(
        &self,
        scene: &Element,
        filter: &Footprint<'_>,
        below: &[&Footprint<'a>],
    ) -> Option<&'a str> {
        let (outside, inside): (Vec<&Footprint<'a>>, Vec<_>) = below
            .iter()
            .filter(|other| other.is_content() && other.touches(filter.bounds))
            .partition(|other| self.is_below(other.element, scene));
        let is_subject = |other: &&Footprint<'_>| {
            covers_most(other.ink, filter.bounds)
                || !other.is_footage() && covers_most(filter.bounds, other.ink)
        };
        if !is_redaction(self, filter.element) || inside.iter().any(is_subject) {
            return None;
        }
        let is_neighbour = |other: &Footprint<'_>| {
            self.passages_of(scene).any(|(passage, _)| {
                self.lineage(other.element)
                    .any(|part| passage.touches(part.index))
            })
        };
        let subject = outside.into_iter().find(|other| !is_neighbour(other));
        subject
            .map(|other| other.element.path())
            .or(self.background.map(|_| "background_image_url"))
    }

    /// The sides that an element or its scenes go through transitions with, and the times of that.
    fn carriers<'a>(&'a self, element: &'a Element) -> impl Iterator<Item = (usize, Span)> {
        self.covers
            .iter()
            .filter(|cover| {
                self.lineage(element)
                    .any(|part| part.index == cover.element)
            })
            .map(|cover| {
                let (start, end) = (cover.frames.start, cover.frames.end);
                (cover.side, (self.time_of(start), self.time_of(end)))
            })
    }

    /// When `filter` is drawn in its place, or in the same side of a transition as `lower`.
    fn reach(&self, filter: &Footprint<'_>, lower: &Footprint<'_>) -> Vec<Span> {
        let carriers = Vec::from_iter(self.carriers(filter.element));
        let mut spans = without(&[filter.drawn], carriers.iter().map(|one| one.1).collect());
        let has_lower = |side: usize| {
            self.lineage(lower.element).any(|part| part.index == side)
                || self.carriers(lower.element).any(|(own, _)| own == side)
        };
        let together = carriers.into_iter().filter(|(side, _)| has_lower(*side));
        spans.extend(together.map(|(_, span)| span));
        spans
    }

    /// Whether a transition may move pixels out from under `filter`.
    fn moves_away(&self, passage: &Passage, filter: &Footprint<'_>) -> bool {
        let (width, height) = self.canvas();
        let [left, top, right, bottom] = filter.bounds;
        let is_full = [right - left >= width - 1.0, bottom - top >= height - 1.0];
        self.transition_of(passage)
            .is_some_and(|transition| match transition.kind.mixing {
                Some(Mixing::Shift(_, direction)) => {
                    (0..2).any(|axis| direction[axis] != 0 && !is_full[axis])
                }
                _ => displaces(transition.kind) && is_full != [true; 2],
            })
    }

    /// The times within `span` at which transitions move `lower` away from `filter`, if `is_tied`, or lift it above that.
    fn displaced(
        &self,
        filter: &Footprint<'_>,
        lower: &Footprint<'_>,
        span: Span,
        is_tied: bool,
    ) -> Vec<Span> {
        let Some([branch, filter_branch]) = self.stacked(lower.element, filter.element) else {
            return Vec::new();
        };
        let mut exposed = Vec::new();
        let carried = Vec::from_iter(self.carriers(filter.element));
        // Transitions further out carry the filter along.
        let own = self
            .lineage(lower.element)
            .take_while(|side| side.index >= branch.index)
            .map(|side| (side.index, lower.drawn));
        for (side, during) in own.chain(self.carriers(lower.element)) {
            for (passage, frames) in self.passages_of(&self.composition.elements[side]) {
                let is_raised =
                    side == branch.index && self.order_of(passage) > self.order(filter_branch);
                let is_carried = carried
                    .iter()
                    .any(|(own, time)| passage.touches(*own) && shared(*time, frames).is_some());
                if !is_carried && (is_raised || is_tied && self.moves_away(passage, filter)) {
                    exposed.extend(shared(frames, during).and_then(|time| shared(time, span)));
                }
            }
        }
        exposed
    }

    /// Warnings if what is below `filter` outlasts it, or a transition moves that away from it or above it.
    fn uncovered(
        &self,
        filter: &Footprint<'_>,
        below: &[&Footprint<'_>],
        all: &[Footprint<'_>],
    ) -> Vec<Warning> {
        /// Other filters that are considered. It bounds the work for hundreds of them.
        const MAX_STAND_INS: usize = 4;
        let continues = |(start, end): Span| {
            start < filter.drawn.0 && filter.drawn.0 <= end
                || start <= filter.drawn.1 && filter.drawn.1 < end
        };
        let stand_ins = all.iter().filter(|other| {
            other.element.has_backdrop()
                && encloses(other.bounds, filter.bounds)
                && continues(other.drawn)
                && other.element.common().parent == filter.element.common().parent
        });
        let stand_ins: Vec<&Footprint<'_>> =
            stand_ins.take(MAX_STAND_INS).chain([filter]).collect();
        let is_redaction = is_redaction(self, filter.element);
        let pixelates = matches!(&filter.element.kind, ElementKind::Shape(shape) if shape.backdrop_pixelate > 0.0);
        let home = self
            .composition
            .ancestors(filter.element)
            .find(|scene| self.is_self_contained(scene, filter, below));
        let mut exposed = Vec::new();
        let mut subject = None;
        for lower in below
            .iter()
            .filter(|lower| lower.is_content() && lower.touches(filter.bounds))
        {
            if home.is_some_and(|scene| self.is_below(lower.element, scene)) {
                continue;
            }
            // Frosted glass that spans several shots hides nothing in particular.
            let is_tied = is_redaction
                || pixelates
                || lower.drawn.0 <= filter.own.0 && filter.own.1 <= lower.drawn.1;
            let start = if filter.own.0 <= lower.own.0 {
                lower.drawn.0
            } else {
                filter.own.0
            };
            let covers_held_frame = crate::timeline::resolving::hold::start(self, lower.element)
                .is_some_and(|held| filter.own.0 < held && held <= filter.own.1)
                && !filter.element.visual().is_some_and(motions::has_exit);
            let end = if filter.own.1 >= lower.own.1 || covers_held_frame {
                lower.drawn.1
            } else {
                filter.own.1
            };
            let mut spans = self.displaced(filter, lower, (start, end), is_tied);
            if start < filter.own.0 || filter.own.1 < end {
                let covers = stand_ins.iter().filter(|other| other.level > lower.level);
                let reach = covers.flat_map(|other| self.reach(other, lower));
                spans.extend(without(
                    &[(start, end)],
                    reach.chain([filter.own]).collect(),
                ));
            }
            if !spans.is_empty() && !is_shielded(lower, filter, below) {
                subject.get_or_insert(lower.element.path());
                exposed.append(&mut spans);
            }
        }
        let (what, code) = if is_redaction {
            ("redaction", WarningCode::RedactionUncovered)
        } else {
            ("backdrop filter", WarningCode::BackdropUncovered)
        };
        let message = format!(
            "the {what} does not cover {}, which a transition or a hold shows longer or elsewhere; let it start and end with \
             that element, or put both into one scene",
            subject.unwrap_or_default()
        );
        warn(filter.element, code, exposed, &message)
    }
}

/// Whether other footage is between `lower` and `filter` throughout, so that the filter is meant for that.
fn is_shielded(lower: &Footprint<'_>, filter: &Footprint<'_>, below: &[&Footprint<'_>]) -> bool {
    let shields = below.iter().filter(|other| {
        other.level > lower.level && encloses(other.ink, filter.bounds) && other.conceals(lower.ink)
    });
    let together = Vec::from_iter(shared(lower.own, filter.own));
    without(&together, shields.map(|other| other.own).collect()).is_empty()
}
