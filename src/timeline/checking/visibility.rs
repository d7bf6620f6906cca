//! Finds elements that no frame shows, and text that runs off the canvas, from evaluated scenes.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};

use framelane_composition::time::MediaTime;
use framelane_composition::{
    Aspect, Element, Fill, Length, Size, StackDirection, Track, Warning, WarningCode,
};
use framelane_types::FrameIndex;
use kurbo::Shape as _;
use shaders::catalogue::Blend;
use shaders::raster::Pass;

use super::overlaps::OverlapIndex;
use super::slips::{Known, frame_cost};
use super::{contrast, covering};
use crate::Timeline;
use crate::data::layout;
use crate::data::layout::Edges;
use crate::evaluating::drawn::{
    self, both, clipped, content_edges, grown, intersection, upright_bounds,
};
use crate::evaluating::written::Written;
use crate::resolving::hidden_filters;
use crate::scene::{Content, Decoration, Evaluated, Layer, Node};

/// Evenly spaced frames at which an element that seems invisible is looked for, besides those at which anything starts,
/// ends or has a keyframe.
const SAMPLES: u64 = 64;
/// Side bearings and the space above capitals, in em, which may be off the canvas.
const BEARINGS: (f64, f64) = (0.05, 0.3);
/// Transitions that leave gaps between two opaque elements.
const WITH_GAPS: [&str; 2] = ["cube", "doorway"];
const OUTSIDE_MASK: &str = "element never overlaps its mask, and is never visible; check the mask's time and position (in a \
                            box, it needs \"position\": \"absolute\")";

/// What becomes of an element that a frame draws.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Fate {
    Visible,
    OffCanvas,
    /// Behind the element with this index.
    Hidden(usize),
    /// Outside the bounds or the time of its mask.
    Masked,
}

/// The frames that were evaluated.
struct Survey<'a, 't> {
    timeline: &'a Timeline,
    contrast: &'a mut contrast::Survey<'t>,
    known: &'a [Known],
    /// Elements times frames that may still be evaluated.
    budget: usize,
    fates: BTreeMap<u64, BTreeMap<usize, Fate>>,
    changes: &'a OnceCell<BTreeSet<u64>>,
    /// The elements that any of them shows.
    seen: BTreeSet<usize>,
}

impl Timeline {
    /// `known` is by element index. Elements beyond `budget` are not checked. `contrast` observes each evaluated frame.
    pub(crate) fn visibility_warnings(
        &self,
        known: &[Known],
        budget: usize,
        contrast: &mut contrast::Survey<'_>,
    ) -> Vec<Warning> {
        let mut survey = Survey {
            timeline: self,
            contrast,
            known,
            budget,
            changes: &OnceCell::new(),
            fates: BTreeMap::new(),
            seen: BTreeSet::new(),
        };
        let elements = self.composition.elements.iter();
        let warnings = elements
            .filter(|element| {
                element.is_visible() && element.scene().is_none_or(|scene| !scene.is_plain)
            })
            .filter_map(|element| {
                let (visual, known) = (element.visual()?, known[element.index]);
                let moves = self.composition.overrides(element) || !visual.motion.is_empty();
                if self.is_cut_by_box(element) {
                    let is_shown =
                        known.bounds && (known.time || !moves) && self.is_pushed_by_box(element);
                    if let Some(message) = is_shown.then(|| self.text_overflow(element)).flatten() {
                        return Some(Warning::of(
                            element.path(),
                            WarningCode::TextOffCanvas,
                            message,
                        ));
                    }
                    let message = self.box_overflow(element).filter(|_| known.bounds)?;
                    return Some(Warning::of(
                        element.path(),
                        WarningCode::TextOverflow,
                        message,
                    ));
                }
                let fate = survey.fate(element);
                if fate.is_some_and(|fate| fate != Fate::Visible) {
                    survey.contrast.skip(element);
                }
                let (code, message) = match fate {
                    _ if moves && !known.time => return None,
                    Some(Fate::Hidden(_)) if self.is_only_followed(element) => return None,
                    Some(Fate::OffCanvas) if self.is_morphed(element) => return None,
                    Some(Fate::OffCanvas) => {
                        let remedy = self.stack_remedy(element).unwrap_or("check x and y");
                        (
                            WarningCode::ElementOffCanvas,
                            format!(
                                "element is entirely outside {}; {remedy}",
                                self.frame_of(element)
                            ),
                        )
                    }
                    Some(Fate::Hidden(cover))
                        if known.time && hidden_filters::is_behind_png(self, element, cover) =>
                    {
                        let footage = &self.composition.elements[cover];
                        return hidden_filters::failure(
                            self,
                            element,
                            footage,
                            self.span(element)?,
                        );
                    }
                    Some(Fate::Hidden(cover)) if known.time => {
                        let cover = self.composition.elements.get(cover)?;
                        (
                            covering::code_of_hidden(self, element, cover),
                            self.hidden_behind(element, cover)?,
                        )
                    }
                    Some(Fate::Masked) if known.time => {
                        (WarningCode::ElementHidden, OUTSIDE_MASK.to_owned())
                    }
                    _ if known.bounds => match self.text_overflow(element) {
                        Some(message) => (WarningCode::TextOffCanvas, message),
                        None => (WarningCode::TextOverflow, self.box_overflow(element)?),
                    },
                    _ => return None,
                };
                Some(Warning::of(element.path(), code, message))
            });
        warnings.collect()
    }

    /// Whether it is an unpainted shape that serves as an `offset_path`.
    fn is_only_followed(&self, element: &Element) -> bool {
        covering::is_unpainted(element) && self.composition.is_offset_path(element)
    }

    fn hidden_behind(&self, element: &Element, cover: &Element) -> Option<String> {
        let [own, cover] = self.stacked(element, cover)?;
        let (z_index, subject) = (
            cover.visual()?.z_index,
            if own.index == element.index {
                "it"
            } else {
                own.path()
            },
        );
        let cover = cover.path();
        let top = if self.composition.is_hosted() {
            "last"
        } else {
            "first"
        };
        Some(format!(
            "element is hidden behind {cover} and is never visible; give {subject} a z_index above {z_index} (at equal \
             z_index, the element listed {top} is on top)"
        ))
    }

    /// What moves a member of a stack or box, or the follower of a path, off the canvas.
    pub(super) fn stack_remedy(&self, element: &Element) -> Option<&'static str> {
        if element.is_in_flow() {
            return Some("check the position, anchors and size of its outermost box");
        }
        if element.offset_path().is_some() {
            return Some("check its anchors, and the position of its offset_path");
        }
        let stack = self.composition.group_of(element)?.layout.as_ref()?;
        let is_wide = element.visual()?.width == Size::Length(Length::Percent(100.0));
        Some(if stack.direction == StackDirection::Row && is_wide {
            "each member of its row is as wide as the canvas by default: set width to \"auto\" or a size"
        } else {
            "check the gap and origin of its stack, which are fractions of the canvas, and the sizes of the members"
        })
    }

    /// The frames around each start, end, and keyframe of position or opacity.
    fn changes(&self) -> BTreeSet<u64> {
        let moments = self.composition.elements.iter().flat_map(|other| {
            let keys = other.common().keyframes.iter();
            let keyframes = keys
                .flat_map(|keys| keys.tracks(&[Aspect::Position, Aspect::Path, Aspect::Opacity]))
                .flat_map(Track::times);
            let edges = self
                .span(other)
                .into_iter()
                .flat_map(<[MediaTime; 2]>::from);
            edges.chain(keyframes.map(|time| other.common().time + time))
        });
        let frames = moments.map(|time| self.frame_from(time));
        frames
            .flat_map(|frame| [frame.saturating_sub(1), frame, frame + 1])
            .collect()
    }

    pub(super) fn frame_of(&self, element: &Element) -> &'static str {
        match self
            .composition
            .ancestors(element)
            .find(|parent| !parent.is_plain_box() && !parent.shows_overflow())
        {
            Some(parent) if parent.flex().is_some() => "its box",
            Some(_) => "its scene",
            None => "the canvas",
        }
    }
}

/// A text's letters without their bearings, and its background, in a box of `size`.
pub(crate) fn text_edges(text: Written<'_>, size: (f64, f64)) -> Edges {
    let [left, top, right, bottom] = text.lines.ink;
    let em = text.style.font_size;
    let offset = text.style.top(size.1, text.lines.height);
    let letters = grown(
        [left, offset + top, right, offset + bottom],
        (-BEARINGS.0 * em, -BEARINGS.1 * em),
    );
    if text.style.marquee.is_some() {
        // Its ends are meant to be cut off, so only its middle counts.
        let middle = size.0 / 2.0;
        return [middle - 0.5, letters[1], middle + 0.5, letters[3]];
    }
    both(
        letters,
        drawn::background(text.style, &text.lines, size).unwrap_or(letters),
    )
}

/// The middle frames of `count` equal parts.
pub(crate) fn evenly((first, last): (u64, u64), count: u64) -> impl Iterator<Item = u64> {
    (0..count).map(move |part| first + (last - first + 1) * (2 * part + 1) / (2 * count))
}

impl Survey<'_, '_> {
    /// `None`: it draws nothing, or the budget is spent.
    fn fate(&mut self, element: &Element) -> Option<Fate> {
        let timeline = self.timeline;
        let (first, last) = timeline.frames_of_element(element)?;
        let changes = self
            .changes
            .get_or_init(|| timeline.changes())
            .range(first..=last)
            .copied();
        let frames = evenly((first, last), 1)
            .chain(evenly((first, last), SAMPLES))
            .chain(changes);
        let mut fate = None;
        for frame in frames {
            match self.fate_at(element, frame)? {
                Some(Fate::Visible) => return Some(Fate::Visible),
                other if !matches!(fate, Some(Fate::Hidden(_))) => fate = other.or(fate),
                _ => {}
            }
        }
        fate
    }

    /// `None`: the budget is spent.
    fn fate_at(&mut self, element: &Element, frame: u64) -> Option<Option<Fate>> {
        if self.seen.contains(&element.index) {
            return Some(Some(Fate::Visible));
        }
        if !self.fates.contains_key(&frame) {
            self.budget = self.budget.checked_sub(frame_cost(self.timeline))?;
            let evaluated = self
                .timeline
                .evaluate_frame(FrameIndex(frame), self.timeline.layout_view());
            self.contrast.observe(frame, &evaluated);
            let fates = self.fates_in(&evaluated, self.timeline.time_of(frame));
            self.seen.extend(
                fates
                    .iter()
                    .filter(|(_, fate)| **fate == Fate::Visible)
                    .map(|(index, _)| index),
            );
            self.fates.insert(frame, fates);
        }
        // A scene leaves out the videos and images that are off the canvas.
        let left_out = || {
            let at = self.timeline.time_of(frame);
            let layer = self.timeline.unclipped_layer(element, at)?;
            let viewport = self.timeline.viewport(element, at);
            let is_off = layer.is_clipped
                && self.known[element.index].bounds
                && layout::is_off_canvas(
                    layer.size,
                    &layer.transform.then(&viewport.offset),
                    viewport.size,
                );
            Some(if is_off {
                Fate::OffCanvas
            } else if self.lacks_mask(element, at) {
                Fate::Masked
            } else {
                Fate::Visible
            })
        };
        Some(
            self.fates[&frame]
                .get(&element.index)
                .copied()
                .or_else(left_out),
        )
    }

    /// The mask outside which an element does not show, if its time and bounds are known.
    fn confining_mask(&self, element: &Element) -> Option<&Element> {
        let mask = self.timeline.composition.mask_of(element)?;
        let known = self.known[mask.index];
        // An empty text is blank on purpose.
        (element.is_confined_to_mask() && known.time && known.bounds && !mask.is_blank())
            .then_some(mask)
    }

    /// Whether that mask is absent at a time.
    fn lacks_mask(&self, element: &Element, at: MediaTime) -> bool {
        self.confining_mask(element).is_some_and(|mask| {
            let at = self.timeline.drawn_at(mask, at);
            at.and_then(|at| self.timeline.unclipped_layer(mask, at))
                .is_none()
        })
    }

    /// The bounds of that mask in the element's `node`.
    fn mask_bounds(&self, element: &Element, node: &Node, at: MediaTime) -> Option<Edges> {
        let mask = self.confining_mask(element)?;
        let layer = node.layers().nth(1)?;
        layout::finite_bounds(&layer.transform, self.timeline.ink(mask, layer, at)?)
            .filter(|_| layer.distortion.is_none() && layer.units.is_empty())
    }

    /// The fate of each element that has ink in a frame.
    fn fates_in(&self, evaluated: &Evaluated, at: MediaTime) -> BTreeMap<usize, Fate> {
        let (timeline, canvas) = (
            self.timeline,
            (
                f64::from(evaluated.scene.width),
                f64::from(evaluated.scene.height),
            ),
        );
        let mut owners = evaluated
            .elements
            .iter()
            .rev()
            .map(|index| timeline.composition.elements.get((*index)?));
        let (mut fates, mut covers) = (BTreeMap::new(), Vec::<(usize, Edges)>::new());
        let mut cover_index = OverlapIndex::new(canvas);
        for node in evaluated.scene.nodes.iter().rev() {
            let layers: Vec<&Layer> = node.layers().collect();
            let layers: Vec<(&Layer, &Element)> = layers
                .into_iter()
                .rev()
                .filter_map(|layer| Some((layer, owners.next()??)))
                .collect();
            for &(layer, element) in &layers {
                let Some(ink) = timeline.ink(element, layer, at) else {
                    continue;
                };
                let is_placed = self.known[element.index].bounds
                    && layer.distortion.is_none()
                    && layer.units.is_empty();
                let bounds = match node {
                    Node::Change(change) if change.mask_mode().is_none() => [
                        change.part.x,
                        change.part.y,
                        change.part.x + change.part.width,
                        change.part.y + change.part.height,
                    ],
                    _ if is_placed => layout::bounds(&layer.transform, canvas, ink),
                    _ => [0.0, 0.0, canvas.0, canvas.1],
                };
                let [left, top, right, bottom] = clipped(bounds, canvas);
                let hides = |(_, [l, t, r, b]): &&(usize, Edges)| {
                    [l - left, t - top, right - r, bottom - b]
                        .iter()
                        .all(|uncovered| *uncovered < 0.5)
                };
                // A cover that hides it starts and ends within half a pixel of its middle, or beyond.
                let (x, y) = (left.midpoint(right), top.midpoint(bottom));
                let near = cover_index.near(grown([x, y, x, y], (0.5, 0.5)), 0..covers.len());
                let fate = match near.map(|position| &covers[position]).find(hides) {
                    _ if left >= right || top >= bottom => Fate::OffCanvas,
                    _ if element.is_mask() => Fate::Visible,
                    _ if self
                        .mask_bounds(element, node, at)
                        .is_some_and(|mask| intersection(bounds, mask).is_none()) =>
                    {
                        Fate::Masked
                    }
                    Some((cover, _)) => Fate::Hidden(*cover),
                    None => Fate::Visible,
                };
                if let Some(nested) = layer.nested.as_ref().filter(|_| element.scene().is_some()) {
                    fates.extend(self.fates_in(nested, at));
                }
                // This replaces the fate of a nested background. An element may cover its own backdrop filter.
                if layer.backdrop.is_none() || !fates.contains_key(&element.index) {
                    fates.insert(element.index, fate);
                }
            }
            let solids: Vec<_> = layers
                .iter()
                .filter_map(|(layer, element)| {
                    Some((element.index, solid(layer, self.known[element.index])?))
                })
                .collect();
            let cover = match (node, &solids[..]) {
                (Node::Layer(_), &[only]) => Some(only),
                (Node::Change(change), &[(index, a), (_, b)])
                    if change.blend == Blend::NONE
                        && change.mask_mode().is_none()
                        && !WITH_GAPS.contains(&change.transition.name) =>
                {
                    Some((
                        index,
                        [
                            a[0].max(b[0]),
                            a[1].max(b[1]),
                            a[2].min(b[2]),
                            a[3].min(b[3]),
                        ],
                    ))
                }
                _ => None,
            };
            if let Some((index, edges)) = cover {
                cover_index.push(edges);
                covers.push((index, edges));
            }
        }
        fates
    }
}

/// A rectangle of the canvas that the layer covers opaquely.
pub(crate) fn solid(layer: &Layer, known: Known) -> Option<Edges> {
    let decoration = layer.decoration.unwrap_or(Decoration::NONE);
    let is_plain = known.time
        && known.bounds
        && layer.opacity >= 1.0
        && layer.backdrop.is_none()
        && !layer.removes_background
        && layer.blend == Blend::NONE
        && (layer.distortion, decoration.wipe, decoration.mask) == (None, None, None)
        && layer.passes.iter().all(Pass::preserves_opacity);
    let (edges, radius) = match (layer.content, layer.graphic.as_deref().filter(|_| is_plain)) {
        (Content::Video { .. } | Content::Still { .. }, _)
            if is_plain && known.source.is_opaque =>
        {
            (content_edges(layer), 0.0)
        }
        (Content::Scene { .. }, _)
            if is_plain && layer.nested.as_ref()?.scene.background.a == u8::MAX =>
        {
            (content_edges(layer), 0.0)
        }
        (_, Some(graphic)) if graphic.path.is_none() => {
            let is_opaque = matches!(graphic.fill, Fill::Solid(color) if color.a == u8::MAX);
            (is_opaque && graphic.wave.is_none()).then_some((content_edges(layer), 0.0))?
        }
        (_, Some(graphic)) => {
            let is_opaque = match &graphic.fill {
                Fill::Solid(color) => color.a == u8::MAX,
                Fill::Gradient(gradient) => {
                    gradient.stops.iter().all(|stop| stop.color.a == u8::MAX)
                }
            };
            let (path, [x, y, width, height]) = (
                graphic.path.as_ref().filter(|_| is_opaque)?,
                graphic.view_box,
            );
            let (mut curves, [left, top, right, bottom]) = (path.curves(), path.bounds);
            curves.close_path();
            let is_rectangle = curves.elements().len() <= 7
                && curves.area().abs() >= 0.9999 * (right - left) * (bottom - top);
            let scale = (layer.size.0 / width, layer.size.1 / height);
            let edges = [
                (left - x) * scale.0,
                (top - y) * scale.1,
                (right - x) * scale.0,
                (bottom - y) * scale.1,
            ];
            let radius = graphic.corner_radius * layer.size.0.min(layer.size.1) / 2.0;
            is_rectangle.then_some((clipped(edges, layer.size), radius))?
        }
        _ => return None,
    };
    // A round corner cuts off less than this along its diagonal.
    let inset = -0.3 * decoration.radius.max(radius);
    upright_bounds(&layer.transform, grown(edges, (inset, inset)))
}
