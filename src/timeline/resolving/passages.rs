//! Finds the elements that each transition joins, and its frames.

use std::collections::{BTreeMap, BTreeSet};

use framelane_composition::time::MediaTime;
use framelane_composition::{Element, Transition, Warning, WarningCode};
use framelane_types::{FrameIndex, FrameRange};

use crate::Timeline;
use crate::data::passages::Passage;
use crate::evaluating::transitions::common_blend;
use crate::resolving::covers;

/// The transitions without IDs in one list that are tried at each cut. The first that covers a frame takes it.
const MAX_UNNAMED: usize = 8;

/// Two elements, and what is asked between them.
struct Pair<'a> {
    index: usize,
    transition: &'a Transition,
    from: &'a Element,
    to: &'a Element,
}

impl Timeline {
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
