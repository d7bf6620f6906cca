//! Finds the spans in which full-frame footage or scenes have left only the default background. An element counts
//! whatever its motions and keyframes do, because a fade to black is deliberate.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::{Range, RangeInclusive};

use framelane_composition::output::Holds;
use framelane_composition::time::MediaTime;
use framelane_composition::{Composition, Element, ElementKind, Fill, Warning, WarningCode};
use framelane_types::FrameIndex;
use shaders::catalogue::Blend;

use super::slips::Known;
use crate::data::intervals::Intervals;
use crate::{Passage, Timeline};

const MAX_WARNINGS: usize = 20;

/// What a visual element does for the frame.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Role {
    Overlay,
    /// It fills the frame.
    Shot,
    /// The same, but it may be mostly transparent: an image with alpha, a masked shot, or a scene without a background or shots.
    Card,
    /// A scene that fills the frame when its elements do.
    Container,
}

/// Which elements fill which frames.
struct Coverage<'a> {
    timeline: &'a Timeline,
    /// By element index.
    roles: Vec<Role>,
    frames: Vec<Range<u64>>,
    /// The frames of the elements that fill them, for each list.
    fillers: BTreeMap<Option<usize>, Intervals>,
}

/// Whether a frame that nothing fills is black, and the request does not say so.
fn has_default_background(composition: &Composition) -> bool {
    composition.background_color.is_none()
        && composition.background_gradient.is_none()
        && composition.background_image_url.is_none()
        && !composition.alpha
}

impl Timeline {
    /// `known` is by element index.
    pub(crate) fn gap_warnings(&self, known: &[Known]) -> Vec<Warning> {
        let composition = &self.composition;
        if !has_default_background(composition)
            || composition.output_format.facts().holds == Holds::Still
        {
            return Vec::new();
        }
        let coverage = Coverage::new(self, known);
        if coverage.roles.iter().all(|role| *role == Role::Overlay) {
            return Vec::new();
        }
        coverage
            .gaps()
            .into_iter()
            .filter_map(|(shot, gap)| coverage.warning(shot, gap))
            .take(MAX_WARNINGS)
            .collect()
    }
}

fn interval(frames: &Range<u64>) -> RangeInclusive<f64> {
    frames.start as f64..=frames.end as f64 - 1.0
}

/// Whether an element is a transparent scene with nothing but audio and captions.
fn is_narration(composition: &Composition, element: &Element) -> bool {
    let children = || composition.children(Some(element.index));
    matches!(&element.kind, ElementKind::Scene(scene) if scene.background_color.a == 0)
        && children().next().is_some()
        && children().all(|child| match &child.kind {
            ElementKind::Text(text) => {
                text.style.transcript_source.is_some() || text.style.captions_url.is_some()
            }
            _ => child.visual().is_none(),
        })
}

impl<'a> Coverage<'a> {
    fn new(timeline: &'a Timeline, known: &[Known]) -> Self {
        let elements = &timeline.composition.elements;
        let frames = elements.iter().map(|element| {
            let frames = timeline
                .frames_of_element(element)
                .filter(|_| element.is_visible() && element.visual().is_some())
                .filter(|_| !timeline.composition.is_part_of_mask(element))
                .filter(|_| !is_narration(&timeline.composition, element));
            frames.map_or(0..0, |(first, last)| first..last + 1)
        });
        let mut coverage = Self {
            timeline,
            roles: vec![Role::Overlay; elements.len()],
            frames: frames.collect(),
            fillers: BTreeMap::new(),
        };
        // A scene precedes its elements.
        for element in elements.iter().rev() {
            coverage.roles[element.index] = match coverage.role(element, known[element.index]) {
                Role::Shot if element.mask_id().is_some() => Role::Card,
                role => role,
            };
        }
        let shots = (0..elements.len()).filter(|index| coverage.roles[*index] == Role::Shot);
        let shots = coverage.intervals(shots);
        let mut lists = BTreeMap::<_, Vec<_>>::new();
        for element in elements {
            if coverage.roles[element.index] == Role::Card && coverage.spans_a_shot(element, &shots)
            {
                coverage.roles[element.index] = Role::Overlay;
            }
            if coverage.roles[element.index] != Role::Overlay {
                let list = lists.entry(element.common().parent).or_default();
                list.push(element.index);
            }
        }
        let fillers = lists
            .into_iter()
            .map(|(list, fillers)| (list, coverage.intervals(fillers)));
        coverage.fillers = fillers.collect();
        coverage
    }

    fn intervals(&self, elements: impl IntoIterator<Item = usize>) -> Intervals {
        let frames = |index: usize| (index, interval(&self.frames[index]));
        elements.into_iter().map(frames).collect()
    }

    fn role(&self, element: &Element, known: Known) -> Role {
        let is_blended = element
            .visual()
            .is_none_or(|visual| visual.blend_mode != Blend::NONE);
        if self.frames[element.index].is_empty()
            || is_blended
            || !self.timeline.fills_canvas(element)
        {
            return Role::Overlay;
        }
        let mut children = self.timeline.composition.children(Some(element.index));
        match &element.kind {
            ElementKind::Image(_) if !known.source.is_opaque => Role::Card,
            ElementKind::Video(_) | ElementKind::Image(_) => Role::Shot,
            ElementKind::Shape(shape) if !matches!(shape.fill, Fill::Solid(color) if color.a < u8::MAX) => {
                Role::Card
            }
            ElementKind::Scene(scene) if scene.background_color.a == u8::MAX => Role::Shot,
            ElementKind::Scene(_)
                if children.any(|child| self.roles[child.index] != Role::Overlay) =>
            {
                Role::Container
            }
            ElementKind::Scene(_) => Role::Card,
            _ => Role::Overlay,
        }
    }

    /// Whether an element is above a shot for all of that shot's time, as a frame or a watermark is.
    fn spans_a_shot(&self, card: &Element, shots: &Intervals) -> bool {
        let own = &self.frames[card.index];
        let elements = &self.timeline.composition.elements;
        shots.touching(interval(own)).iter().any(|shot| {
            let frames = &self.frames[*shot];
            own.start <= frames.start
                && frames.end <= own.end
                && self.timeline.is_below(&elements[*shot], card)
        })
    }

    /// An element that fills `frame` of a scene or of the top level.
    fn filler(&self, list: Option<usize>, frame: u64) -> Option<usize> {
        let side = |index: usize| match self.roles[index] {
            Role::Overlay => None,
            Role::Shot | Role::Card => Some(index),
            // A transition holds a scene's edge frames.
            Role::Container => self.filler(
                Some(index),
                frame.clamp(self.frames[index].start, self.frames[index].end - 1),
            ),
        };
        let passages: Vec<&Passage> = self.timeline.passages_at(FrameIndex(frame)).collect();
        let fillers = self.fillers.get(&list);
        let mut elements =
            fillers.map_or_default(|all| all.touching(interval(&(frame..frame + 1))));
        let own = passages
            .iter()
            .filter(|passage| self.timeline.list_of(passage) == list);
        elements.extend(own.map(|passage| passage.to));
        elements.sort_unstable();
        elements.into_iter().find_map(|element| {
            match passages.iter().find(|passage| passage.touches(element)) {
                Some(passage) if passage.to == element => {
                    let sides = [passage.from, passage.to]
                        .into_iter()
                        .filter(|index| self.roles[*index] != Role::Overlay);
                    sides.map(side).reduce(|from, to| to.and(from))?
                }
                None if self.frames[element].contains(&frame) => side(element),
                _ => None,
            }
        })
    }

    /// The runs of frames that nothing fills, each with the shot before it.
    fn gaps(&self) -> Vec<(usize, Range<u64>)> {
        let end = self.timeline.last + 1;
        let passages = self
            .timeline
            .passages
            .iter()
            .flat_map(|passage| [passage.frames.start, passage.frames.end]);
        let edges: BTreeSet<u64> = self
            .frames
            .iter()
            .flat_map(|frames| [frames.start, frames.end])
            .chain(passages)
            .collect();
        let mut gaps: Vec<(usize, Range<u64>)> = Vec::new();
        let mut previous = None;
        for &frame in edges.range(..end) {
            let filler = self.filler(None, frame);
            match (previous, filler, gaps.last_mut()) {
                (Some(shot), None, _) => gaps.push((shot, frame..end)),
                (None, Some(_), Some((_, gap))) => gap.end = frame,
                _ => {}
            }
            previous = filler;
        }
        gaps
    }

    /// The first frame of the gap's own content, such as an end card. It may be up to a second before the gap.
    fn first_title(&self, shot: usize, gap: &Range<u64>) -> Option<u64> {
        let timeline = self.timeline;
        let second = timeline.frame_from(MediaTime::new(1, 1));
        let elements = timeline.composition.elements.iter();
        let titles = elements.zip(&self.frames).filter(|(element, frames)| {
            self.roles[element.index] == Role::Overlay
                && timeline.captions_of(element.index).is_empty()
                && frames.start > self.frames[shot].start
                && frames.start + second >= gap.start
                && gap.contains(&frames.start.midpoint(frames.end))
        });
        titles.map(|(_, frames)| frames.start).min()
    }

    /// `None`: the gap has content of its own, such as a title card, or its cause has a warning already.
    fn warning(&self, shot: usize, mut gap: Range<u64>) -> Option<Warning> {
        let timeline = self.timeline;
        let elements = &timeline.composition.elements;
        let is_graphic = matches!(elements[shot].kind, ElementKind::Shape(_));
        if is_graphic && elements[shot].common().parent.is_none()
            || timeline.ends_early(&elements[shot]).is_some()
        {
            return None;
        }
        let second = timeline.frame_from(MediaTime::new(1, 1));
        if let Some(start) = self.first_title(shot, &gap) {
            gap.end = Some(start).filter(|start| *start > gap.start + second)?;
        }
        let message = "the default background shows, because no footage or scene fills the frame after this element; \
                       lengthen or loop it, start the next one sooner, or set background_color if that is intended";
        let span = (timeline.time_of(gap.start), timeline.time_of(gap.end));
        Some(Warning::during(
            elements[shot].path(),
            WarningCode::BackgroundVisible,
            span,
            message,
        ))
    }
}
