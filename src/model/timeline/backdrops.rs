//! Finds the frames in which a backdrop filter or a blend mode misses what is below it. A redaction fails there.

use shaders::catalogue::{Blend, Mixing, Transition};

use super::cuts::{Span, without};
use super::drawn::{Edges, clipped, grown};
use super::{Passage, Timeline, layout, motions};
use crate::composition::time::MediaTime;
use crate::composition::{Element, ElementKind, Warning, WarningCode};

/// A visual element on the output.
struct Placed<'a> {
    element: &'a Element,
    /// Its own frames.
    own: Span,
    /// Those and the frames in which transitions or holds show it.
    drawn: Span,
    /// Its box on the canvas, in the middle of its time.
    bounds: Edges,
}

fn shared(one: Span, other: Span) -> Option<Span> {
    Some((one.0.max(other.0), one.1.min(other.1))).filter(|(start, end)| start < end)
}

impl Placed<'_> {
    fn meets(&self, other: &Self) -> bool {
        let overlaps = |axis: usize| {
            self.bounds[axis].max(other.bounds[axis])
                < self.bounds[axis + 2].min(other.bounds[axis + 2])
        };
        overlaps(0) && overlaps(1) && shared(self.own, other.own).is_some()
    }

    fn encloses(&self, other: &Self) -> bool {
        let outer = grown(self.bounds, (1.0, 1.0));
        (0..2).all(|axis| {
            outer[axis] <= other.bounds[axis] && other.bounds[axis + 2] <= outer[axis + 2]
        })
    }

    fn is_footage(&self) -> bool {
        matches!(
            self.element.kind,
            ElementKind::Video(_) | ElementKind::Image(_)
        )
    }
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
    pub(super) fn backdrop_warnings(&self) -> Vec<Warning> {
        let visible = || {
            self.composition
                .elements
                .iter()
                .filter(|element| element.is_visible())
                .filter(|element| !self.composition.is_part_of_mask(element))
        };
        if !visible().any(reads_canvas) {
            return Vec::new();
        }
        let all: Vec<Placed<'_>> = visible()
            .filter_map(|element| self.placed(element))
            .collect();
        let mut warnings = Vec::new();
        for upper in all.iter().filter(|one| reads_canvas(one.element)) {
            let is_below = |other: &&Placed<'_>| {
                !other.element.has_backdrop()
                    && other.meets(upper)
                    && self.is_below(other.element, upper.element)
            };
            let below: Vec<&Placed<'_>> = all.iter().filter(is_below).collect();
            warnings.extend(self.isolated(upper, &below));
            if upper.element.has_backdrop() {
                warnings.extend(self.uncovered(upper, &below, &all));
            }
        }
        warnings
    }

    fn placed<'a>(&self, element: &'a Element) -> Option<Placed<'a>> {
        let on_frames = |(start, end): Span, last: u64| {
            (
                self.time_of(self.frame_from(start)),
                self.time_of(self.frame_from(end).min(last + 1)),
            )
        };
        let own = on_frames(self.span(element)?, self.last_frame(element));
        let middle = MediaTime::from((own.0 + own.1).ratio() / 2);
        // A layer that is transparent just then counts with its box at rest.
        let boxed = |element| match self.unclipped_layer(element, middle) {
            Some(layer) => Some((layer.size, layer.transform)),
            None => self
                .placement(element)
                .map(|placement| (placement.size, placement.transform)),
        };
        let (size, mut transform) = boxed(element)?;
        for scene in self.composition.ancestors(element) {
            transform = transform.then(&self.through_zoom(scene, middle, boxed(scene)?.1));
        }
        Some(Placed {
            element,
            own,
            drawn: on_frames(self.drawn_span(element)?, self.last),
            bounds: clipped(
                layout::bounds(&transform, self.canvas(), [0.0, 0.0, size.0, size.1]),
                self.canvas(),
            ),
        })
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
        upper: &Placed<'_>,
        below: &[&Placed<'_>],
    ) -> bool {
        let is_inside = |other: &Placed<'_>| {
            self.composition
                .ancestors(other.element)
                .any(|outer| outer.index == scene.index)
        };
        scene
            .scene()
            .is_some_and(|scene| scene.background_color.a == u8::MAX)
            || below
                .iter()
                .any(|other| other.is_footage() && other.encloses(upper) && is_inside(other))
    }

    /// Warnings if `upper` is in a scene that is composited without what `upper` is meant to read.
    fn isolated(&self, upper: &Placed<'_>, below: &[&Placed<'_>]) -> Vec<Warning> {
        let is_filter = upper.element.has_backdrop();
        for scene in self.composition.ancestors(upper.element) {
            let is_outside = |other: &&Placed<'_>| self.is_below(other.element, scene);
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

    /// Warnings if what is below `filter` outlasts it, or a transition moves that away from it or above it.
    fn uncovered(
        &self,
        filter: &Placed<'_>,
        below: &[&Placed<'_>],
        all: &[Placed<'_>],
    ) -> Vec<Warning> {
        /// Other filters that are considered. It bounds the work for hundreds of them.
        const MAX_STAND_INS: usize = 4;
        let continues = |(start, end): Span| {
            start < filter.drawn.0 && filter.drawn.0 <= end
                || start <= filter.drawn.1 && filter.drawn.1 < end
        };
        let stand_ins = all.iter().filter(|other| {
            other.element.has_backdrop() && other.encloses(filter) && continues(other.drawn)
        });
        let stand_ins: Vec<&Placed<'_>> = stand_ins.take(MAX_STAND_INS).chain([filter]).collect();
        let pixelates = matches!(&filter.element.kind, ElementKind::Shape(shape) if shape.backdrop_pixelate > 0.0);
        let home = self
            .composition
            .ancestors(filter.element)
            .find(|scene| self.is_self_contained(scene, filter, below));
        let mut exposed = Vec::new();
        let mut subject = None;
        for lower in below.iter().filter(|lower| {
            lower.is_footage() || matches!(lower.element.kind, ElementKind::Text(_))
        }) {
            let Some([branch, filter_branch]) = self.stacked(lower.element, filter.element) else {
                continue;
            };
            if home.is_some_and(|scene| self.is_below(lower.element, scene)) {
                continue;
            }
            // Frosted glass that spans several shots hides nothing in particular.
            let is_tied =
                pixelates || lower.drawn.0 <= filter.own.0 && filter.own.1 <= lower.drawn.1;
            let start = if filter.own.0 <= lower.own.0 {
                lower.drawn.0
            } else {
                filter.own.0
            };
            let covers_held_frame = super::hold::start(self, lower.element)
                .is_some_and(|held| filter.own.0 < held && held <= filter.own.1)
                && !filter.element.visual().is_some_and(motions::has_exit);
            let end = if filter.own.1 >= lower.own.1 || covers_held_frame {
                lower.drawn.1
            } else {
                filter.own.1
            };
            if start < filter.drawn.0 || filter.drawn.1 < end {
                let covers = stand_ins.iter().filter(|other| {
                    other.element.common().parent == filter.element.common().parent
                        && self.is_below(lower.element, other.element)
                });
                exposed.extend(without(
                    &[(start, end)],
                    covers.map(|other| other.drawn).collect(),
                ));
            }
            // Transitions further out carry the filter along.
            for side in self
                .lineage(lower.element)
                .take_while(|side| side.index >= branch.index)
            {
                for (passage, span) in self.passages_of(side) {
                    let moves = self
                        .transition_of(passage)
                        .is_some_and(|transition| displaces(transition.kind));
                    let is_raised = side.index == branch.index
                        && self.order_of(passage) > self.order(filter_branch);
                    exposed.extend(
                        shared(span, (start, end)).filter(|_| moves && is_tied || is_raised),
                    );
                }
            }
            subject = subject.or((!exposed.is_empty()).then_some(lower.element.path()));
        }
        let message = format!(
            "the backdrop filter does not cover {}, which a transition or a hold shows longer or elsewhere; put both into \
             one scene, and give the transition to that",
            subject.unwrap_or_default()
        );
        warn(
            filter.element,
            WarningCode::BackdropUncovered,
            exposed,
            &message,
        )
    }
}
