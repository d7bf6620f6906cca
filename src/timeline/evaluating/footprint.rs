//! When and where each visual element is on the output, to find what covers what.

use std::ops::Range;

use framelane_composition::Aspect;
use framelane_composition::steps;
use framelane_composition::time::MediaTime;
use framelane_composition::{Element, ElementKind, Letterbox};
use framelane_composition::{Fill, Visual};
use shaders::catalogue::Blend;
use shaders::raster::Pass;

use crate::Timeline;
use crate::data::cuts::Span;
use crate::data::layout;
use crate::data::layout::Edges;
use crate::evaluating::drawn::{both, clipped, content_edges, grown, intersection};
use crate::evaluating::motions;
use crate::evaluating::stack::Order;
use crate::scene::{Homography, Layer};

/// Frames of the composition.
pub(crate) type Frames = Range<u64>;

/// How an element hides what is below its ink.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Opacity {
    /// It is no footage, or the request makes it transparent.
    Sheer,
    /// Its source may have an alpha channel.
    Unknown,
    Opaque,
}

/// A visual element on the output. Its edges are those in the middle of its time.
pub(crate) struct Footprint<'a> {
    pub(crate) element: &'a Element,
    /// Its frames within its scenes, with holds, also after the output's end.
    pub(crate) frames: Frames,
    /// The frames of its span in the output.
    pub(crate) own: Frames,
    /// Those and the frames in which transitions or holds show it.
    pub(crate) drawn: Frames,
    /// Its box on the canvas.
    pub(crate) bounds: Edges,
    /// The part of the canvas that its footage or letters take; of other elements, the box.
    pub(crate) ink: Edges,
    /// That and its ink at rest.
    pub(crate) reach: Edges,
    /// Whether keyframes, a path or a reflow take it or its scenes elsewhere at other times.
    pub(crate) travels: bool,
    /// The stacking order of its scenes from the outermost, then its own. The greater is on top.
    pub(crate) level: Vec<Order>,
    /// Its own position among all footprints, followed by those of its descendants.
    pub(crate) parts: Range<usize>,
    pub(crate) opacity: Opacity,
}

pub(crate) fn shared(one: &Frames, other: &Frames) -> Option<Frames> {
    steps::charge(steps::ACCESS);
    Some(one.start.max(other.start)..one.end.min(other.end)).filter(|frames| !frames.is_empty())
}

pub(crate) fn overlap(one: &Frames, other: &Frames) -> bool {
    shared(one, other).is_some()
}

/// Whether `outer` has all frames of `inner`.
pub(crate) fn spans(outer: &Frames, inner: &Frames) -> bool {
    outer.start <= inner.start && inner.end <= outer.end
}

/// What `holes` leave of the ascending `runs`.
pub(crate) fn without(runs: &[Frames], holes: impl IntoIterator<Item = Frames>) -> Vec<Frames> {
    let runs = Vec::from_iter(runs.iter().map(|run| (run.start, run.end)));
    let holes = holes.into_iter().map(|hole| (hole.start, hole.end));
    let left = crate::data::cuts::without(&runs, holes.collect()).into_iter();
    left.map(|(start, end)| start..end).collect()
}

pub(crate) fn count(frames: &Frames) -> u64 {
    frames.end.saturating_sub(frames.start)
}

pub(crate) fn area([left, top, right, bottom]: Edges) -> f64 {
    (right - left).max(0.0) * (bottom - top).max(0.0)
}

/// Whether `outer` contains `inner`, within a pixel.
pub(crate) fn encloses(outer: Edges, inner: Edges) -> bool {
    steps::charge(steps::ACCESS);
    let outer = grown(outer, (1.0, 1.0));
    (0..2).all(|axis| outer[axis] <= inner[axis] && inner[axis + 2] <= outer[axis + 2])
}

/// Whether two rectangles overlap by more than a rounding error.
pub(crate) fn meet(one: Edges, other: Edges) -> bool {
    steps::charge(steps::ACCESS);
    intersection(one, grown(other, (-0.25, -0.25))).is_some()
}

/// Whether `cover` takes more than half of the area of `target`.
pub(crate) fn covers_most(cover: Edges, target: Edges) -> bool {
    intersection(cover, target).is_some_and(|part| 2.0 * area(part) > area(target))
}

impl Footprint<'_> {
    /// Its position among all footprints. The greater is on top.
    pub(crate) fn rank(&self) -> usize {
        self.parts.start
    }

    /// Whether its ink overlaps `edges`.
    pub(crate) fn touches(&self, edges: Edges) -> bool {
        intersection(self.ink, edges).is_some()
    }

    pub(crate) fn is_footage(&self) -> bool {
        self.element.is_footage()
    }

    /// Whether it can show something that is to be redacted.
    pub(crate) fn is_content(&self) -> bool {
        self.is_footage() || matches!(self.element.kind, ElementKind::Text(_))
    }

    /// Whether it is `other`, or is in that scene.
    pub(crate) fn is_part_of(&self, other: &Footprint<'_>) -> bool {
        other.parts.contains(&self.rank())
    }

    /// Whether it hides the part of `lower` that is below its ink. Footage that may have alpha is taken for an overlay if it
    /// would hide all of that.
    pub(crate) fn conceals(&self, lower: Edges) -> bool {
        match self.opacity {
            Opacity::Sheer => false,
            Opacity::Unknown => !encloses(self.ink, lower),
            Opacity::Opaque => true,
        }
    }

    /// Its [`Self::reach`] in `frame`, or in the nearest of its own frames.
    pub(crate) fn reach_at(&self, timeline: &Timeline, frame: u64) -> Edges {
        if !self.travels {
            return self.reach;
        }
        let frame = frame
            .min(self.frames.end.saturating_sub(1))
            .max(self.frames.start);
        let place = Place::of(timeline, self.element, timeline.time_of(frame));
        place.map_or(self.reach, |place| place.reach)
    }
}

/// The elements that are drawn, from the bottom up. A scene precedes its elements.
pub(crate) fn footprints(timeline: &Timeline) -> Vec<Footprint<'_>> {
    let composition = &timeline.composition;
    let mut all: Vec<_> = composition
        .elements
        .iter()
        .filter(|element| element.is_visible() && !composition.is_part_of_mask(element))
        .filter_map(|element| footprint(timeline, element))
        .collect();
    all.sort_by(|one, other| one.level.cmp(&other.level));
    for rank in 0..all.len() {
        let level = &all[rank].level;
        let parts = all[rank..].partition_point(|other| other.level.starts_with(level));
        all[rank].parts = rank..rank + parts;
    }
    all
}

fn footprint<'a>(timeline: &'a Timeline, element: &'a Element) -> Option<Footprint<'a>> {
    let on_frames = |(start, end): Span, last: u64| {
        timeline.frame_from(start)..timeline.frame_from(end).min(last + 1)
    };
    let mut level: Vec<Order> = timeline
        .lineage(element)
        .map(|part| timeline.order(part))
        .collect::<Option<_>>()?;
    level.reverse();
    let own = on_frames(timeline.span(element)?, timeline.last_frame(element));
    let middle = MediaTime::from(timeline.time_of(own.start + own.end).ratio() / 2);
    let place = Place::of(timeline, element, middle)?;
    let (start, _) = timeline.frame_span(element)?;
    let end = timeline.holds.shown_until(timeline, element)?;
    Some(Footprint {
        element,
        frames: timeline.frame_from(start)..timeline.frame_from(end),
        own,
        drawn: on_frames(timeline.drawn_span(element)?, timeline.last),
        bounds: place.bounds,
        ink: place.ink,
        reach: place.reach,
        travels: timeline.lineage(element).any(travels),
        level,
        parts: 0..0,
        opacity: opacity(timeline, element, place.layer.as_ref()),
    })
}

fn travels(element: &Element) -> bool {
    use Aspect::{Crop, Focus, Height, Position, Rotation, Scale, Width, Zoom};
    let aspects = [Position, Width, Height, Scale, Rotation, Crop, Zoom, Focus];
    element.offset_path().is_some() || element.is_reflowed() || element.common().animates(&aspects)
}

/// The edges of a [`Footprint`] at one time.
struct Place {
    bounds: Edges,
    ink: Edges,
    reach: Edges,
    layer: Option<Layer>,
}

/// An element's box in its parent.
struct Boxed {
    edges: Edges,
    transform: Homography,
    rest: Homography,
}

impl Boxed {
    /// A layer that is transparent just then counts with its box at rest.
    fn of(timeline: &Timeline, element: &Element, layer: Option<&Layer>) -> Option<Self> {
        let (size, transform) = match layer {
            Some(layer) => (layer.size, layer.transform),
            None => {
                let placement = timeline.placement(element)?;
                (placement.size, placement.transform)
            }
        };
        Some(Self {
            edges: [0.0, 0.0, size.0, size.1],
            transform,
            rest: layer.and_then(|layer| layer.rest).unwrap_or(transform),
        })
    }
}

impl Place {
    fn of(timeline: &Timeline, element: &Element, at: MediaTime) -> Option<Self> {
        let canvas = timeline.canvas();
        let layer = timeline.unclipped_layer(element, at);
        let own = Boxed::of(timeline, element, layer.as_ref())?;
        let content = layer.as_ref().and_then(|layer| match element.kind {
            ElementKind::Text(_) => timeline.ink(element, layer, at),
            _ => (element.is_footage() && element.letterbox() != Letterbox::Blur)
                .then(|| content_edges(layer)),
        });
        let content = content.unwrap_or(own.edges);
        let mut transform = own.transform;
        let mut ink = Some(layout::bounds(&own.transform, canvas, content));
        let mut resting = Some(layout::bounds(&own.rest, canvas, content));
        for scene in timeline.composition.ancestors(element) {
            let outer = Boxed::of(
                timeline,
                scene,
                timeline.unclipped_layer(scene, at).as_ref(),
            )?;
            let clips = !scene.is_plain_box() && !scene.shows_overflow();
            let through = |edges: Edges, transform: Homography| {
                let inner = timeline.through_zoom(scene, at, transform);
                let edges = layout::bounds(&inner, canvas, edges);
                if clips {
                    intersection(edges, layout::bounds(&transform, canvas, outer.edges))
                } else {
                    Some(edges)
                }
            };
            transform = transform.then(&timeline.through_zoom(scene, at, outer.transform));
            ink = ink.and_then(|ink| through(ink, outer.transform));
            resting = resting.and_then(|resting| through(resting, outer.rest));
        }
        let reach = ink.into_iter().chain(resting).reduce(both);
        Some(Self {
            bounds: clipped(layout::bounds(&transform, canvas, own.edges), canvas),
            ink: clipped(ink.unwrap_or_default(), canvas),
            reach: clipped(reach.unwrap_or_default(), canvas),
            layer,
        })
    }
}

fn opacity(timeline: &Timeline, element: &Element, layer: Option<&Layer>) -> Opacity {
    let is_solid = |part: &Element| {
        part.visual().is_some_and(|visual| {
            visual.opacity >= 1.0
                && visual.mask.is_none()
                && motions::blend(visual) == Blend::NONE
                && !part.removes_background()
        })
    };
    let is_keyed = layer.is_some_and(|layer| !layer.passes.iter().all(Pass::preserves_opacity));
    match timeline.source_of(element.index) {
        _ if is_keyed || !timeline.lineage(element).all(is_solid) => Opacity::Sheer,
        Some((_, info)) if info.is_opaque() => Opacity::Opaque,
        Some(_) => Opacity::Unknown,
        None => Opacity::Sheer,
    }
}

/// Whether an element is a backdrop filter without children, a visible fill, a border, a shadow or an exit motion. Others are
/// frosted glass.
pub(crate) fn is_redaction(timeline: &Timeline, element: &Element) -> bool {
    let is_bare = || match &element.kind {
        ElementKind::Shape(shape) => {
            matches!(shape.fill, Fill::Solid(color) if color.a == 0) && shape.half_stroke() == 0.0
        }
        ElementKind::Scene(scene) => {
            let mut children = timeline.composition.children(Some(element.index));
            scene.background_color.a == 0 && children.next().is_none()
        }
        _ => false,
    };
    let is_decorated = |visual: &Visual| {
        let has_border = visual.border_width.pixels(100.0) > 0.0;
        has_border
            || visual.shadow_color.is_some_and(|color| color.a > 0)
            || motions::has_exit(visual)
    };
    element.has_backdrop() && is_bare() && !element.visual().is_some_and(is_decorated)
}

/// Whether an element is a cover of the footage below it, whatever its alpha. Bare text and captions are none. A transparent
/// box or scene covers through its elements.
pub(crate) fn paints(element: &Element) -> bool {
    match &element.kind {
        ElementKind::Shape(_) | ElementKind::Image(_) | ElementKind::Video(_) => true,
        ElementKind::Text(text) => text.style.background && !is_captions(element),
        ElementKind::Scene(scene) => {
            scene.background_color.a > 0
                || scene.has_backdrop()
                || scene.visual.border_width.pixels(100.0) > 0.0
                || scene.common.animates(&[Aspect::Paint])
        }
        ElementKind::Waveform(_) | ElementKind::Audio(_) => false,
    }
}

/// Whether it is a scene whose elements are drawn as if they were in the list around it. They are covers singly.
pub(crate) fn is_open(element: &Element) -> bool {
    let scene = element.scene();
    scene.is_some_and(|scene| scene.is_plain && scene.flex.is_none() && !scene.has_backdrop())
}

/// Captions belong to the speech, not to the frame.
pub(crate) fn is_captions(element: &Element) -> bool {
    matches!(&element.kind, ElementKind::Text(text) if text.style.has_pages())
}
