//! When and where each visual element is on the output, to find what covers what.

use std::ops::Range;

use shaders::catalogue::Blend;
use shaders::raster::Pass;

use crate::composition::time::MediaTime;
use crate::composition::{Element, ElementKind, Letterbox};
use crate::scene::Layer;
use crate::timeline::Timeline;
use crate::timeline::evaluating::drawn::{Edges, clipped, content_edges, grown, intersection};
use crate::timeline::evaluating::layout;
use crate::timeline::evaluating::stack::Order;
use crate::timeline::resolving::cuts::Span;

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
    /// Its own frames within its scenes, also after the output's end.
    pub(crate) frames: Range<u64>,
    /// The time of its own frames in the output.
    pub(crate) own: Span,
    /// Those and the frames in which transitions or holds show it.
    pub(crate) drawn: Span,
    /// Its box on the canvas.
    pub(crate) bounds: Edges,
    /// The part of the canvas that its footage or letters take; of other elements, the box.
    pub(crate) ink: Edges,
    /// The stacking order of its scenes from the outermost, then its own. The greater is on top.
    pub(crate) level: Vec<Order>,
    pub(crate) opacity: Opacity,
}

pub(crate) fn shared(one: Span, other: Span) -> Option<Span> {
    Some((one.0.max(other.0), one.1.min(other.1))).filter(|(start, end)| start < end)
}

pub(crate) fn overlap(one: &Range<u64>, other: &Range<u64>) -> bool {
    one.start.max(other.start) < one.end.min(other.end)
}

/// Whether `outer` contains `inner`, within a pixel.
pub(crate) fn encloses(outer: Edges, inner: Edges) -> bool {
    let outer = grown(outer, (1.0, 1.0));
    (0..2).all(|axis| outer[axis] <= inner[axis] && inner[axis + 2] <= outer[axis + 2])
}

/// Whether `cover` takes more than half of the area of `target`.
pub(crate) fn covers_most(cover: Edges, target: Edges) -> bool {
    let area = |[left, top, right, bottom]: Edges| (right - left) * (bottom - top);
    intersection(cover, target).is_some_and(|part| 2.0 * area(part) > area(target))
}

impl Footprint<'_> {
    /// Whether their boxes overlap in a frame of both.
    pub(crate) fn meets(&self, other: &Self) -> bool {
        intersection(self.bounds, other.bounds).is_some() && shared(self.own, other.own).is_some()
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
    pub(crate) fn is_part_of(&self, other: &Self) -> bool {
        self.level.starts_with(&other.level)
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
    all
}

fn footprint<'a>(timeline: &'a Timeline, element: &'a Element) -> Option<Footprint<'a>> {
    let on_frames = |(start, end): Span, last: u64| {
        (
            timeline.time_of(timeline.frame_from(start)),
            timeline.time_of(timeline.frame_from(end).min(last + 1)),
        )
    };
    let mut level: Vec<Order> = timeline
        .lineage(element)
        .map(|part| timeline.order(part))
        .collect::<Option<_>>()?;
    level.reverse();
    let own = on_frames(timeline.span(element)?, timeline.last_frame(element));
    let middle = MediaTime::from((own.0 + own.1).ratio() / 2);
    // A layer that is transparent just then counts with its box at rest.
    let boxed = |element, layer: Option<&Layer>| match layer {
        Some(layer) => Some((layer.size, layer.transform)),
        None => timeline
            .placement(element)
            .map(|placement| (placement.size, placement.transform)),
    };
    let layer = timeline.unclipped_layer(element, middle);
    let (size, mut transform) = boxed(element, layer.as_ref())?;
    let (canvas, whole) = (timeline.canvas(), [0.0, 0.0, size.0, size.1]);
    let ink = layer.as_ref().and_then(|layer| match element.kind {
        ElementKind::Text(_) => timeline.ink(element, layer, middle),
        _ => (element.is_footage() && element.letterbox() != Letterbox::Blur)
            .then(|| content_edges(layer)),
    });
    let mut ink = Some(layout::bounds(&transform, canvas, ink.unwrap_or(whole)));
    let (start, mut end) = timeline.frame_span(element)?;
    for scene in timeline.composition.ancestors(element) {
        let (size, outer) = boxed(scene, timeline.unclipped_layer(scene, middle).as_ref())?;
        let inner = timeline.through_zoom(scene, middle, outer);
        transform = transform.then(&inner);
        ink = ink.map(|ink| layout::bounds(&inner, canvas, ink));
        if !scene.is_plain_box() && !scene.shows_overflow() {
            let window = layout::bounds(&outer, canvas, [0.0, 0.0, size.0, size.1]);
            ink = ink.and_then(|ink| intersection(ink, window));
        }
        end = end.min(timeline.frame_span(scene)?.1);
    }
    Some(Footprint {
        element,
        frames: timeline.frame_from(start)..timeline.frame_from(end),
        own,
        drawn: on_frames(timeline.drawn_span(element)?, timeline.last),
        bounds: clipped(layout::bounds(&transform, canvas, whole), canvas),
        ink: clipped(ink.unwrap_or_default(), canvas),
        level,
        opacity: opacity(timeline, element, layer.as_ref()),
    })
}

fn opacity(timeline: &Timeline, element: &Element, layer: Option<&Layer>) -> Opacity {
    let is_solid = |part: &Element| {
        part.visual().is_some_and(|visual| {
            visual.opacity >= 1.0
                && visual.mask.is_none()
                && crate::timeline::evaluating::motions::blend(visual) == Blend::NONE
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
