//! Which frames the changes from one element to the next take, and what they show.

use std::collections::{BTreeMap, BTreeSet};

use framelane_types::{FrameIndex, FrameRange};
use serde::{Deserialize, Serialize};
use shaders::catalogue::Blend;
use shaders::clock::Clock;

use super::carried;
use super::drawn::{Edges, both, drawn};
use super::layout;
use super::looks;
use super::morph;
use super::nesting::View;
use super::stack::{Order, Placed};
use crate::composition::time::MediaTime;
use crate::composition::{Element, Transition, Warning, WarningCode};
use crate::scene::{Change, Layer, Node, Rect};
use crate::timeline::Timeline;
use crate::timeline::resolving::covers;

/// A part of the canvas that is all of it for the eye.
const NEARLY_ALL: f64 = 0.98;
/// The transitions without IDs in one list that are tried at each cut. The first that covers a frame takes it.
const MAX_UNNAMED: usize = 8;

/// A change on the output's timeline.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Passage {
    /// Index in the transitions of the elements' scene, or of the composition.
    pub transition: usize,
    /// The element that leaves.
    pub from: usize,
    /// The element that comes.
    pub to: usize,
    /// When it happens.
    pub frames: FrameRange,
}

impl Passage {
    pub(crate) fn touches(&self, element: usize) -> bool {
        self.from == element || self.to == element
    }

    /// 0 on the first frame, under 1 on the last one.
    #[expect(clippy::cast_precision_loss, reason = "frames of one change")]
    pub(crate) fn progress(&self, frame: FrameIndex) -> f64 {
        (frame.0 - self.frames.start) as f64 / self.frames.count() as f64
    }
}

/// Two elements, and what is asked between them.
struct Pair<'a> {
    index: usize,
    transition: &'a Transition,
    from: &'a Element,
    to: &'a Element,
}

impl Timeline {
    /// The changes in which `frame` lies.
    pub(crate) fn passages_at(&self, frame: FrameIndex) -> impl Iterator<Item = &Passage> {
        super::span_index::passages_at(self, frame).into_iter()
    }

    /// When an element is drawn: from its `time` to its end, and while it comes or leaves in a change, or goes
    /// through one as a cover.
    pub(crate) fn drawn_span(&self, element: &Element) -> Option<(MediaTime, MediaTime)> {
        let rate = self.composition.frame_rate;
        let at = |frame| MediaTime::of_frame(FrameIndex(frame), rate);
        let widened = |(from, to): (MediaTime, MediaTime), frames: FrameRange| {
            (from.min(at(frames.start)), to.max(at(frames.end)))
        };
        let own = self.passage_frames(element.index).into_iter();
        let (from, to) = own.fold(self.frame_span(element)?, widened);
        let carried = self.carried.of_element(element.index).iter();
        let carried = carried.map(|cover| cover.frames);
        let Some(scene) = self.composition.parent(element) else {
            return Some(carried.fold((from, to), widened));
        };
        // The scene cuts it off, and its transitions hold the edge frames.
        let ((start, end), (first, last)) = (self.frame_span(scene)?, self.drawn_span(scene)?);
        let in_scene = (
            if from <= start { first } else { from },
            if to >= end { last } else { to.min(last) },
        );
        (from < end).then(|| carried.fold(in_scene, widened))
    }

    /// The scene whose elements a passage joins.
    pub(crate) fn list_of(&self, passage: &Passage) -> Option<usize> {
        self.composition.elements.get(passage.from)?.common().parent
    }

    pub(crate) fn transition_of(&self, passage: &Passage) -> Option<&Transition> {
        self.composition
            .transitions_in(self.list_of(passage))
            .get(passage.transition)
    }

    /// [`Change::progress`] and [`Change::speed`] after a fraction of a transition's time.
    pub(crate) fn eased_mix(&self, passage: &Passage, elapsed: f64) -> (f64, Option<f64>) {
        /// The speed is the mean within this fraction before and after.
        const STEP: f64 = 1.0 / 256.0;
        let Some(easing) = self.transition_of(passage).and_then(|asked| asked.easing) else {
            return (elapsed, None);
        };
        let mix = |elapsed: f64| easing.apply(elapsed).clamp(0.0, 1.0);
        let seconds = 2.0 * STEP * self.time_of(passage.frames.count()).as_f64();
        let speed = (mix(elapsed + STEP) - mix(elapsed - STEP)) / seconds;
        (mix(elapsed), Some(speed))
    }

    /// The stacking order of a transition within its list.
    pub(crate) fn order_of(&self, passage: &Passage) -> Option<Order> {
        let order = |index: usize| self.order(self.composition.elements.get(index)?);
        let (z_index, depth, _) = order(passage.from)?.max(order(passage.to)?);
        Some((
            self.transition_of(passage)?.z_index.unwrap_or(z_index),
            depth,
            None,
        ))
    }

    /// The [`View::footage_time`] that `handles` gives one side of a transition outside its own frames.
    fn footage_time(
        &self,
        element: &Element,
        frame: FrameIndex,
        handles: Option<bool>,
    ) -> Option<MediaTime> {
        let plays_on = handles?;
        let (first, last) = self.frames_of_element(element)?;
        let edge = FrameIndex(frame.0.clamp(first, last));
        let shown = if plays_on { frame } else { edge };
        (edge != frame).then(|| MediaTime::of_frame(shown, self.composition.frame_rate))
    }

    /// Both elements of a change at `frame`. `None`: nothing of them is seen.
    pub(crate) fn change(
        &self,
        passage: &Passage,
        frame: FrameIndex,
        view: View<'_>,
    ) -> Option<Placed> {
        let asked = self.transition_of(passage)?;
        let element = |index: usize| self.composition.elements.get(index);
        let (from, to) = (element(passage.from)?, element(passage.to)?);
        let order = self.order_of(passage)?;
        let at = MediaTime::of_frame(frame, self.composition.frame_rate);
        let (width, height) = self.canvas_at(from, Some(at));
        let mut whole = [0.0, 0.0, width, height];
        if let Some(parent) = self.composition.parent(from) {
            whole = self.with_overflow(parent, at, whole);
        }
        let part = view.of_rect(self.part_of(passage, whole, at)?);
        // A survey finds the elements in their own places.
        let morph = self.morph_of(passage).filter(|_| !view.is_survey);
        let moves = morph.and_then(|morph| morph::moves(self, morph, frame));
        let layer = |element| {
            let mut view = view;
            view.moves = moves.as_ref().or(view.moves);
            view.footage_time = self
                .footage_time(element, frame, asked.plays_on())
                .or(view.footage_time);
            let draw = |view: View<'_>| {
                let layer = self.layer(element, at, view)?;
                let blend = Blend::NONE;
                Some(Layer { blend, ..layer })
            };
            carried::with_covers(self, element, frame, part, view, draw).map(Box::new)
        };
        let seconds =
            |frames: u64| MediaTime::of_frame(FrameIndex(frames), self.composition.frame_rate);
        let (progress, speed) = self.eased_mix(passage, passage.progress(frame));
        let change = Change {
            transition: asked.kind,
            progress,
            speed,
            clock: Clock {
                time: seconds(frame.0 - passage.frames.start).ratio().into_raw(),
                seed: looks::seed(from, &to.common().identity, asked.kind.name),
            },
            duration: seconds(passage.frames.count()).as_f64(),
            part,
            from: layer(from),
            to: layer(to),
            blend: common_blend(from, to).unwrap_or(Blend::NONE),
        };
        let sides = [(&change.from, from), (&change.to, to)];
        let shown = sides.iter().filter(|(layer, _)| layer.is_some());
        let elements: Vec<_> = shown.map(|(_, element)| Some(element.index)).collect();
        (!elements.is_empty()).then_some(Placed {
            order,
            elements,
            node: Node::Change(change),
            smear: None,
        })
    }

    /// The part of the `whole` canvas that both elements and their covers take at rest; all of it, if that is nearly all, or
    /// if nothing of them is on it then.
    pub(super) fn part_of(&self, passage: &Passage, whole: Edges, at: MediaTime) -> Option<Rect> {
        let from = self.composition.elements.get(passage.from)?;
        let to = self.composition.elements.get(passage.to)?;
        let canvas = self.canvas_at(from, Some(at));
        let [left, top, right, bottom] = whole;
        let bounds = |element: &Element| {
            if element.captions_url().is_some()
                || element.followed().is_some()
                || !self.captions_of(element.index).is_empty()
                || self.composition.overrides(element)
            {
                // Its lines are not the same all the time.
                return Some(whole);
            }
            let visual = element.visual()?;
            let text = self.written(element, element.common().time);
            let natural = self.natural(element, self.tallest(element))?;
            let placement = layout::place(visual, canvas, natural);
            let decoration = looks::decoration(element, visual, placement.size);
            let drawn = drawn(element, text, visual, placement.size, decoration.as_ref());
            Some(placement.bounds(canvas, self.with_overflow(element, at, drawn)))
        };
        let covers = carried::of_passage(self, passage);
        let resting = covers.filter(|cover| !self.composition.overrides(cover));
        let a = resting.filter_map(&bounds).fold(bounds(from)?, both);
        let b = bounds(to)?;
        let (x, y) = (a[0].min(b[0]).max(left), a[1].min(b[1]).max(top));
        let part = Rect {
            x,
            y,
            width: a[2].max(b[2]).min(right) - x,
            height: a[3].max(b[3]).min(bottom) - y,
        };
        let is_off = part.width <= 0.0 || part.height <= 0.0;
        let is_nearly_all =
            part.width * part.height >= NEARLY_ALL * (right - left) * (bottom - top);
        Some(if is_off || is_nearly_all {
            Rect {
                x: left,
                y: top,
                width: right - left,
                height: bottom - top,
            }
        } else {
            part
        })
    }

    /// All changes, with what clients should know of those that do not happen as asked.
    pub(crate) fn find_passages(&self) -> (Vec<Passage>, Vec<Warning>) {
        let is_visible = |list: &Option<usize>| {
            list.is_none_or(|scene| self.composition.elements[scene].is_visible())
        };
        let lists = self
            .composition
            .lists()
            .filter(|list| is_visible(list) && !self.composition.transitions_in(*list).is_empty())
            .map(|list| self.passages_in(list));
        let (passages, warnings): (Vec<_>, Vec<_>) = lists.unzip();
        (passages.concat(), warnings.concat())
    }

    fn passages_in(&self, list: Option<usize>) -> (Vec<Passage>, Vec<Warning>) {
        let mut warnings = Vec::new();
        let mut passages: Vec<Passage> = Vec::new();
        let mut joined = BTreeSet::new();
        for pair in self.pairs(list) {
            let path = self.composition.transition_path(list, pair.index);
            let sides = (pair.from.index, pair.to.index);
            if joined.contains(&sides) {
                // What is named comes first, and holds against a change between all.
                if pair.transition.from_id.is_some() {
                    warnings.push(Warning::of(
                        path,
                        WarningCode::TransitionIgnored,
                        "transition is ignored: another transition joins the same elements",
                    ));
                }
                continue;
            }
            let frames = self.frames_of(&pair);
            joined.extend(frames.map(|_| sides));
            match frames {
                Some(frames) => passages.push(Passage {
                    transition: pair.index,
                    from: pair.from.index,
                    to: pair.to.index,
                    frames,
                }),
                None => warnings.push(Warning::of(
                    path,
                    WarningCode::TransitionIgnored,
                    format!(
                        "transition is ignored: {} and {} are not adjacent, or it covers no output frame",
                        pair.from.path(), pair.to.path()
                    ),
                )),
            }
            if pair.transition.kind.is_rendered() && common_blend(pair.from, pair.to).is_none() {
                warnings.push(Warning::of(
                    self.composition.transition_path(list, pair.index),
                    WarningCode::TransitionBlendIgnored,
                    "the elements have different blend modes; both are ignored during the transition",
                ));
            }
        }
        let between_all = self.composition.transitions_in(list).iter().enumerate();
        let between_all = between_all.filter(|(_, one)| one.from_id.is_none());
        let skipped = self.skipped_joins(list, &passages);
        if skipped.is_empty() && self.row(list).len() < 2 && !self.has_one_scene_only(list) {
            warnings.extend(between_all.map(|(index, _)| {
                let message =
                    "no two consecutive elements have the lowest z_index; set from_id and to_id";
                Warning::of(
                    self.composition.transition_path(list, index),
                    WarningCode::TransitionIgnored,
                    message,
                )
            }));
        }
        warnings.splice(..0, skipped);
        warnings.extend(self.taken_by_scenes(list, &passages));
        passages.sort_by_key(|passage| (passage.frames.start, passage.transition));
        (apart(passages), warnings)
    }

    /// A scene that repeats over a list of one item leaves no cut to join, which is no mistake.
    fn has_one_scene_only(&self, list: Option<usize>) -> bool {
        let mut shots = self.composition.children(list).filter(|element| {
            element.is_visible()
                && element.visual().is_some()
                && element.flex().is_none()
                && !element.is_mask()
        });
        shots.next().is_some_and(|shot| shot.scene().is_some()) && shots.next().is_none()
    }

    /// The index of each element that a transition leaves, with the start of the element that it leads to.
    pub(crate) fn successors(&self) -> Vec<(usize, MediaTime)> {
        let pairs = self.composition.lists().flat_map(|list| self.pairs(list));
        pairs
            .map(|pair| (pair.from.index, pair.to.common().time))
            .collect()
    }

    /// Those that are named come first: they hold against a change that is asked for between all.
    fn pairs(&self, list: Option<usize>) -> Vec<Pair<'_>> {
        let by_id = |id: &str| self.composition.element(id).filter(|one| one.is_visible());
        if self.composition.transitions_in(list).is_empty() {
            return Vec::new();
        }
        let row = self.row(list);
        let (mut named, mut between_all) = (Vec::new(), Vec::new());
        let mut unnamed = 0..MAX_UNNAMED;
        for (index, transition) in self.composition.transitions_in(list).iter().enumerate() {
            let pair = |from, to| Pair {
                index,
                transition,
                from,
                to,
            };
            match (&transition.from_id, &transition.to_id) {
                (Some(from), Some(to)) => {
                    named.extend(by_id(from).zip(by_id(to)).map(|(from, to)| pair(from, to)));
                }
                _ if unnamed.next().is_none() => {}
                _ => between_all.extend(row.windows(2).map(|two| pair(two[0], two[1]))),
            }
        }
        named.append(&mut between_all);
        named
    }

    /// The elements between which a change happens that names none: those of the lowest `z_index`, in order. Among
    /// several scenes, only scenes count. Boxes never do.
    fn row(&self, list: Option<usize>) -> Vec<&Element> {
        let seen = self
            .composition
            .children(list)
            .filter(|element| element.is_visible() && element.flex().is_none());
        let seen = seen.filter(|element| !element.has_backdrop() && !element.is_mask());
        let has_scenes = seen.filter_map(Element::scene).count() > 1;
        self.row_of(list, |element| {
            is_joinable(element)
                && element.flex().is_none()
                && (!has_scenes || element.scene().is_some())
        })
    }

    /// A warning for each shot that a transition without IDs would join but for its mask or backdrop blur.
    fn skipped_joins(&self, list: Option<usize>, passages: &[Passage]) -> Vec<Warning> {
        let mut transitions = self.composition.transitions_in(list).iter().enumerate();
        let Some((index, transition)) = transitions.find(|(_, one)| one.from_id.is_none()) else {
            return Vec::new();
        };
        let is_shot = |element: &Element| {
            element.is_visible()
                && element.flex().is_none()
                && !element.is_mask()
                && (element.scene().is_some() || !element.has_backdrop())
        };
        // As in `row`, frosted scenes do not take the transition from the footage below them.
        let shots = self
            .composition
            .children(list)
            .filter(|one| is_shot(one) && !one.has_backdrop());
        let has_scenes = shots.filter_map(Element::scene).count() > 1;
        let row = self.row_of(list, |one| {
            is_shot(one) && (!has_scenes || one.scene().is_some())
        });
        let cuts = row.array_windows().filter(|[from, to]| {
            if is_joinable(from) && is_joinable(to) {
                return false;
            }
            let pair = Pair {
                index,
                transition,
                from,
                to,
            };
            self.frames_of(&pair).is_some()
                && passages
                    .iter()
                    .all(|one| one.from != from.index && one.to != to.index)
        });
        let mut skipped = Vec::from_iter(cuts.flatten().filter(|shot| !is_joinable(shot)));
        skipped.dedup_by_key(|shot| shot.index);
        let warning = |shot: &&Element| {
            let reason = if shot.has_backdrop() {
                "backdrop_blur; put it into a scene with the footage that it blurs, or use a fade motion"
            } else {
                "a mask; put it and its mask into a scene"
            };
            Warning::of(
                self.composition.transition_path(list, index),
                WarningCode::TransitionIgnored,
                format!("the transition skips {}, which has {reason}", shot.path()),
            )
        };
        skipped.into_iter().map(warning).collect()
    }

    /// A warning if scenes have taken a transition without IDs, and left a cut between two clips without one.
    fn taken_by_scenes(&self, list: Option<usize>, passages: &[Passage]) -> Option<Warning> {
        let mut transitions = self.composition.transitions_in(list).iter().enumerate();
        let (index, transition) = transitions.find(|(_, one)| one.from_id.is_none())?;
        self.row(list)
            .iter()
            .all(|element| element.scene().is_some())
            .then_some(())?;
        let clips = self.row_of(list, |element| {
            is_joinable(element)
                && self.source_of(element.index).is_some()
                && self.fills_canvas(element)
        });
        let [from, to] = clips.array_windows().find(|[from, to]| {
            self.frames_of(&Pair {
                index,
                transition,
                from,
                to,
            })
            .is_some()
                && passages.iter().all(|passage| passage.from != from.index)
        })?;
        let message = format!(
            "the transition does not join {} and {}: in a list with several scenes, it joins only those; set from_id and \
             to_id, or put each clip into a scene",
            from.path(),
            to.path()
        );
        Some(Warning::of(
            self.composition.transition_path(list, index),
            WarningCode::TransitionIgnored,
            message,
        ))
    }

    /// The sequence among the candidates of a list that have the lowest `z_index`.
    fn row_of(
        &self,
        list: Option<usize>,
        is_candidate: impl Fn(&Element) -> bool,
    ) -> Vec<&Element> {
        let seen = self
            .composition
            .children(list)
            .filter(|element| element.is_visible() && is_candidate(element));
        let seen = seen.filter_map(|element| Some((element.visual()?.z_index, element)));
        let lowest = seen.clone().map(|(z_index, _)| z_index).min();
        let lowest = seen.filter(|(z_index, _)| Some(*z_index) == lowest);
        let shots = Vec::from_iter(lowest.map(|(_, element)| element));
        let mut row = covers::without_covers(self, &shots);
        row.sort_by_key(|element| (element.common().time, element.index));
        self.sequence(row)
    }

    /// The frames that a change takes: around the cut where both meet, else the end of their overlap. `None`: they do
    /// not meet, or no frame lies in it.
    fn frames_of(&self, pair: &Pair<'_>) -> Option<FrameRange> {
        let (from, to) = (self.span(pair.from)?, self.span(pair.to)?);
        let rate = self.composition.frame_rate;
        let frame = MediaTime::of_frame(FrameIndex(1), rate);
        let duration = pair.transition.duration;
        let (begin, end) = (from.0.max(to.0), from.1.min(to.1));
        let (first, last) = if end > begin + frame + MediaTime::rounding(rate) {
            ((end - duration).max(begin), end)
        } else if begin <= end + frame {
            let half = MediaTime::from(duration.ratio() / 2);
            ((to.0 - half).max(from.0), (to.0 + half).min(to.1))
        } else {
            return None;
        };
        let index = |time: MediaTime| {
            let frames = time.max(MediaTime::ZERO).next_frame(rate).ratio() / frame.ratio();
            let frames = u64::try_from(frames.to_integer()).unwrap_or(u64::MAX);
            frames.min(self.last_frame(pair.from) + 1)
        };
        FrameRange::new(index(first), index(last))
    }
}

fn is_joinable(element: &Element) -> bool {
    !element.has_backdrop() && !element.is_mask_or_masked()
}

/// The blend mode that both have.
fn common_blend(from: &Element, to: &Element) -> Option<&'static Blend> {
    let [from, to] = [from, to].map(|element| element.visual().map(super::motions::blend));
    from.filter(|_| from == to)
}

/// Changes of one element never overlap: where they would, each takes its half. `passages` are in order.
fn apart(mut passages: Vec<Passage>) -> Vec<Passage> {
    let mut of_elements = BTreeMap::<usize, Vec<usize>>::new();
    for next in 0..passages.len() {
        let mut earlier = BTreeSet::new();
        for side in [passages[next].from, passages[next].to] {
            let own = of_elements.entry(side).or_default();
            earlier.extend(own.iter().copied().filter(|before| *before != next));
            own.push(next);
        }
        for before in earlier {
            let (first, second) = (passages[before].frames, passages[next].frames);
            if second.start >= first.end {
                continue;
            }
            let middle = second.start.midpoint(first.end.min(second.end));
            passages[before].frames.end = middle;
            passages[next].frames.start = middle;
        }
    }
    passages.retain(|passage| passage.frames.start < passage.frames.end);
    passages
}
