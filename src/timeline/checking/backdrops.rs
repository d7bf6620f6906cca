//! Finds the frames in which a backdrop filter or a blend mode misses what is below it. A redaction fails there.

use std::cell::LazyCell;
use std::ops::Range;

use framelane_composition::{Element, ElementKind, Warning, WarningCode};
use shaders::catalogue::{Blend, Mixing, Transition};

use super::slipping::Moves;
use crate::evaluating::drawn::intersection;
use crate::evaluating::footprint::is_redaction;
use crate::evaluating::footprint::{
    Footprint, Frames, covers_most, encloses, overlap, shared, spans, without,
};
use crate::evaluating::motions;
use crate::evaluating::stacking::{Kinds, Stacking};
use crate::{Passage, Timeline};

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

pub(crate) fn warnings(timeline: &Timeline) -> Vec<Warning> {
    if !timeline.composition.elements.iter().any(reads_canvas) {
        return Vec::new();
    }
    let stacking = Stacking::of(timeline);
    let elements = timeline.composition.elements.iter();
    let readers = elements.filter(|element| reads_canvas(element));
    let readers = Vec::from_iter(readers.filter_map(|element| stacking.get(element)));
    let moves = Moves::new(&stacking);
    let mut warnings = Vec::new();
    for upper in &readers {
        let reader = Reader {
            stacking: &stacking,
            timeline,
            upper,
            limit: stacking.share_of(readers.len()),
        };
        warnings.extend(reader.isolated());
        if upper.element.has_backdrop() {
            warnings.extend(reader.uncovered());
        }
        if is_redaction(timeline, upper.element) && !timeline.composition.is_hosted() {
            warnings.extend(reader.slipped(&moves));
        }
    }
    warnings
}

fn frames_of(passage: &Passage) -> Frames {
    passage.frames.start..passage.frames.end
}

/// An element with a backdrop filter or a blend mode.
struct Reader<'a> {
    stacking: &'a Stacking<'a>,
    timeline: &'a Timeline,
    upper: &'a Footprint<'a>,
    /// The most elements that it is compared with, of the lowest and of the nearest.
    limit: usize,
}

impl<'a> Reader<'a> {
    /// A warning for each run of `frames`, with its times in the message too.
    fn warn(&self, code: WarningCode, mut frames: Vec<Frames>, message: &str) -> Vec<Warning> {
        /// More runs are added to the last.
        const MAX_RUNS: usize = 4;
        frames.sort_unstable_by_key(|run| (run.start, run.end));
        let mut runs: Vec<Frames> = Vec::new();
        for run in frames {
            let is_full = runs.len() == MAX_RUNS;
            match runs.last_mut() {
                Some(last) if is_full || run.start <= last.end => last.end = last.end.max(run.end),
                _ => runs.push(run),
            }
        }
        let time = |frame| self.timeline.time_of(frame);
        let path = self.upper.element.path();
        runs.into_iter()
            .map(|run| Warning::during(path, code, (time(run.start), time(run.end)), message))
            .collect()
    }

    /// The elements of `kinds` among `ranks` whose boxes it overlaps in a frame of both, from the bottom up.
    fn meeting(
        &self,
        kinds: Kinds,
        ranks: Range<usize>,
    ) -> impl DoubleEndedIterator<Item = &'a Footprint<'a>> + use<'a> {
        let upper = self.upper;
        let near = self.stacking.near(kinds, upper.bounds, &upper.own, ranks);
        near.filter(move |other| {
            intersection(other.bounds, upper.bounds).is_some()
                && overlap(&other.own, &upper.own)
                && !upper.is_part_of(other)
        })
    }

    /// The content that it `is_over`, from the bottom up, unless an opaque scene around it hides that.
    fn subjects(&self, is_over: impl Fn(&Footprint<'_>) -> bool) -> Vec<&'a Footprint<'a>> {
        let upper = self.upper;
        let mut scenes = self.stacking.ancestors(upper);
        let home = scenes.find(|scene| self.is_self_contained(scene));
        let ranks = home.map_or(0, Footprint::rank)..upper.rank();
        let near = self
            .stacking
            .near(Kinds::CONTENT, upper.bounds, &upper.own, ranks);
        let mut below = near.filter(|lower| overlap(&lower.own, &upper.own) && is_over(lower));
        let mut subjects = Vec::from_iter(below.by_ref().take(self.limit));
        subjects.extend(below.rev().take(self.limit));
        subjects.sort_by_key(|subject| subject.rank());
        subjects
    }

    /// Whether an opaque background or footage in `scene` hides all that is below the scene from it.
    fn is_self_contained(&self, scene: &Footprint<'_>) -> bool {
        let own = scene.element.scene();
        let mut inside = self.meeting(Kinds::FOOTAGE, scene.rank()..self.upper.rank());
        own.is_some_and(|scene| scene.background_color.a == u8::MAX)
            || inside.any(|other| encloses(other.bounds, self.upper.bounds))
    }

    /// Warnings if it is in a scene that is composited without what it is meant to read.
    fn isolated(&self) -> Vec<Warning> {
        let upper = self.upper;
        let is_filter = upper.element.has_backdrop();
        for scene in self.stacking.ancestors(upper) {
            let has = |kinds, ranks| self.meeting(kinds, ranks).next().is_some();
            let misses_footage =
                self.timeline.background.is_some() || has(Kinds::FOOTAGE, 0..scene.rank());
            let reads_nothing = (is_filter || has(Kinds::DRAWN, 0..scene.rank()))
                && !has(Kinds::DRAWN, scene.rank()..upper.rank());
            if self.is_self_contained(scene) || !misses_footage && !reads_nothing {
                break;
            }
            let is_plain = scene.element.scene().is_some_and(|scene| scene.is_plain);
            let (when, frames) = if is_plain {
                let passages = self.stacking.passages_of(scene.element.index).iter();
                let frames =
                    passages.filter_map(|passage| shared(&frames_of(passage), &upper.drawn));
                ("during its transitions", frames.collect())
            } else {
                ("because it is not plain", vec![upper.drawn.clone()])
            };
            if frames.is_empty() {
                continue;
            }
            let path = scene.element.path();
            if let Some(subject) = self.missed_subject(scene) {
                let message = format!(
                    "the redaction does not cover {subject}: it is in {path}, which is isolated {when}; give the footage \
                     redact instead, or move the redaction out of the scene"
                );
                return self.warn(WarningCode::RedactionUncovered, frames, &message);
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
                "the {what} does not reach what is below {path}, which is isolated {when}; move that into the scene, or this \
                 element out of it"
            );
            return self.warn(code, frames, &message);
        }
        Vec::new()
    }

    /// The path of what a redaction misses outside the isolated `scene`, unless it seems meant for something inside.
    fn missed_subject(&self, scene: &Footprint<'_>) -> Option<&'a str> {
        let filter = self.upper;
        let content = |ranks| {
            self.meeting(Kinds::CONTENT, ranks)
                .filter(|other| other.touches(filter.bounds))
        };
        let is_subject = |other: &Footprint<'_>| {
            covers_most(other.ink, filter.bounds)
                || !other.is_footage() && covers_most(filter.bounds, other.ink)
        };
        if !is_redaction(self.timeline, filter.element)
            || content(scene.rank()..filter.rank()).any(is_subject)
        {
            return None;
        }
        let is_neighbour = |other: &Footprint<'_>| {
            let mut passages = self.stacking.passages_of(scene.element.index).iter();
            passages.any(|passage| {
                self.timeline
                    .lineage(other.element)
                    .any(|part| passage.touches(part.index))
            })
        };
        let subject = content(0..scene.rank()).rfind(|other| !is_neighbour(other));
        subject
            .map(|other| other.element.path())
            .or(self.timeline.background.map(|_| "background_image_url"))
    }

    /// The sides that an element or its scenes go through transitions with, and the frames of that.
    fn carriers(&self, element: &'a Element) -> impl Iterator<Item = (usize, Frames)> + use<'a> {
        let timeline = self.timeline;
        let carried = timeline
            .lineage(element)
            .flat_map(|part| timeline.carried.of_element(part.index));
        carried.map(|cover| (cover.side, cover.frames.start..cover.frames.end))
    }

    /// When `filter` is drawn in its place, or in the same side of a transition as `lower`.
    fn reach(&self, filter: &'a Footprint<'a>, lower: &'a Footprint<'a>) -> Vec<Frames> {
        let carried = self.carriers(filter.element).map(|(_, frames)| frames);
        let mut frames = without(std::slice::from_ref(&filter.drawn), carried);
        let has_lower = |side: usize| {
            self.timeline
                .lineage(lower.element)
                .any(|part| part.index == side)
                || self.carriers(lower.element).any(|(own, _)| own == side)
        };
        let together = self
            .carriers(filter.element)
            .filter(|(side, _)| has_lower(*side));
        frames.extend(together.map(|(_, frames)| frames));
        frames
    }

    /// Whether a transition may move pixels out from under it.
    fn moves_away(&self, passage: &Passage) -> bool {
        let (width, height) = self.timeline.canvas();
        let [left, top, right, bottom] = self.upper.bounds;
        let is_full = [right - left >= width - 1.0, bottom - top >= height - 1.0];
        let transition = self.timeline.transition_of(passage);
        transition.is_some_and(|transition| match transition.kind.mixing {
            Some(Mixing::Shift(_, direction)) => {
                (0..2).any(|axis| direction[axis] != 0 && !is_full[axis])
            }
            _ => displaces(transition.kind) && is_full != [true; 2],
        })
    }

    /// Those of `frames` in which transitions move `lower` away from it, if `is_tied`, or lift `lower` above it.
    fn displaced(&self, lower: &'a Footprint<'a>, frames: &Frames, is_tied: bool) -> Vec<Frames> {
        let timeline = self.timeline;
        let Some([branch, filter_branch]) = timeline.stacked(lower.element, self.upper.element)
        else {
            return Vec::new();
        };
        let mut exposed = Vec::new();
        // Transitions further out carry the filter along.
        let own = timeline
            .lineage(lower.element)
            .take_while(|side| side.index >= branch.index)
            .map(|side| (side.index, lower.drawn.clone()));
        for (side, during) in own.chain(self.carriers(lower.element)) {
            for passage in self.stacking.passages_of(side) {
                let is_raised = side == branch.index
                    && timeline.order_of(passage) > timeline.order(filter_branch);
                if is_raised || is_tied && self.moves_away(passage) {
                    let moved = shared(&frames_of(passage), &during)
                        .and_then(|moved| shared(&moved, frames));
                    let carried = self
                        .carriers(self.upper.element)
                        .filter(|(own, _)| passage.touches(*own));
                    exposed.extend(without(moved.as_slice(), carried.map(|(_, frames)| frames)));
                }
            }
        }
        exposed
    }

    /// Warnings if what is below a filter outlasts it, or a transition moves that away from it or above it.
    fn uncovered(&self) -> Vec<Warning> {
        /// Other filters that are considered. It bounds the work for hundreds of them.
        const MAX_STAND_INS: usize = 4;
        let (timeline, filter) = (self.timeline, self.upper);
        let stand_ins = LazyCell::new(|| {
            let drawn = &filter.drawn;
            let edges = [drawn.start.checked_sub(1), Some(drawn.end)]
                .into_iter()
                .flatten();
            let all = 0..self.stacking.all().len();
            let continuing = edges.flat_map(|frame| {
                let near = self.stacking.near(
                    Kinds::FILTER,
                    filter.bounds,
                    &(frame..frame + 1),
                    all.clone(),
                );
                near.filter(move |other| other.drawn.contains(&frame))
            });
            let stand_ins = continuing.filter(|other| {
                encloses(other.bounds, filter.bounds)
                    && other.element.common().parent == filter.element.common().parent
            });
            Vec::from_iter(stand_ins.take(MAX_STAND_INS).chain([filter]))
        });
        let is_redaction = is_redaction(timeline, filter.element);
        let pixelates = matches!(&filter.element.kind, ElementKind::Shape(shape) if shape.backdrop_pixelate > 0.0);
        let mut exposed = Vec::new();
        let mut subject = None;
        let subjects = self.subjects(|lower| {
            intersection(lower.bounds, filter.bounds).is_some() && lower.touches(filter.bounds)
        });
        for lower in &subjects {
            // Frosted glass that spans several shots hides nothing in particular.
            let is_tied = is_redaction || pixelates || spans(&lower.drawn, &filter.own);
            let start = if filter.own.start <= lower.own.start {
                lower.drawn.start
            } else {
                filter.own.start
            };
            let end = if filter.frames.end >= lower.own.end {
                lower.drawn.end
            } else {
                filter.frames.end
            };
            let mut frames = self.displaced(lower, &(start..end), is_tied);
            let beyond = without(std::slice::from_ref(&(start..end)), [filter.own.clone()]);
            let mut beyond = without(&beyond, self.reach(filter, lower));
            if !beyond.is_empty() {
                let covers = stand_ins.iter().filter(|other| other.rank() > lower.rank());
                beyond = without(&beyond, covers.flat_map(|other| self.reach(other, lower)));
            }
            frames.append(&mut beyond);
            if !frames.is_empty() && !is_shielded(lower, filter, &subjects) {
                subject.get_or_insert(lower.element.path());
                exposed.append(&mut frames);
            }
        }
        let subject = subject.unwrap_or_default();
        let cause =
            format!("does not cover {subject}, which a transition shows longer or elsewhere");
        if is_redaction {
            let message = format!(
                "the redaction {cause}; give that element redact instead, or put both into one scene"
            );
            self.warn(WarningCode::RedactionUncovered, exposed, &message)
        } else {
            let message = format!(
                "the backdrop filter {cause}; let it start and end with that element, or put both into one scene"
            );
            self.warn(WarningCode::BackdropUncovered, exposed, &message)
        }
    }

    /// The failure of a redaction that rests while the footage below it moves.
    fn slipped(&self, moves: &Moves<'a>) -> Vec<Warning> {
        // Moving footage may be elsewhere in the middle of its time.
        let subjects = self.subjects(|lower| {
            lower.travels || intersection(lower.reach, self.upper.bounds).is_some()
        });
        let footage = subjects.iter().rev().filter(|lower| lower.is_footage());
        let slipping = footage
            .map(|lower| (lower, moves.slips(self.upper, lower)))
            .find(|(lower, frames)| {
                !frames.is_empty() && !is_shielded(lower, self.upper, &subjects)
            });
        let Some((footage, frames)) = slipping.filter(|_| moves.can_slip(self.upper)) else {
            return Vec::new();
        };
        let message = format!(
            "the redaction rests while {} moves below it; give that element redact instead, which moves with it, or put both \
             into a scene and move that",
            footage.element.path()
        );
        self.warn(WarningCode::RedactionUncovered, frames, &message)
    }
}

/// Whether other footage is between `lower` and `filter` throughout, so that the filter is meant for that.
fn is_shielded(lower: &Footprint<'_>, filter: &Footprint<'_>, below: &[&Footprint<'_>]) -> bool {
    let shields = below.iter().filter(|other| {
        other.rank() > lower.rank()
            && encloses(other.ink, filter.bounds)
            && other.conceals(lower.ink)
    });
    let together = shared(&lower.own, &filter.own);
    without(together.as_slice(), shields.map(|other| other.own.clone())).is_empty()
}
