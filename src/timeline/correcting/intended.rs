//! Texts that are meant to be larger than the canvas: those that scroll, and those with a stated width beyond it.

use framelane_composition::time::MediaTime;
use framelane_composition::{Composition, Element, Size};

use crate::Timeline;

use crate::checking::text_overflow::TOLERANCE;
use crate::checking::visibility::text_edges;
use crate::data::layout;
use crate::data::layout::Edges;
use crate::evaluating::drawn::both;
use crate::evaluating::keyframes;

/// The intervals between the frames at which a text is located.
const STEPS: u64 = 32;
/// The longest entrance or exit, in seconds and as a share of the text's time. A slower one scrolls.
const MAX_ENTRANCE: f64 = 2.0;
const MAX_ENTRANCE_SHARE: f64 = 1.0 / 3.0;
/// A text that moves by this share of the canvas scrolls, even if that does not bring its end into view.
const MIN_SCROLL: f64 = 0.25;
/// Pixels by which the edges of a resting text may differ between frames.
const ROUNDING: f64 = 0.01;

/// The boxes between a text and the canvas, scene or box that clips it, from the innermost.
fn open_boxes<'a>(timeline: &'a Timeline, text: &'a Element) -> impl Iterator<Item = &'a Element> {
    let ancestors = timeline.composition.ancestors(text);
    ancestors.take_while(|parent| parent.is_plain_box() || parent.shows_overflow())
}

/// The size of what clips a text.
fn canvas(timeline: &Timeline, text: &Element) -> [f64; 2] {
    let outermost = open_boxes(timeline, text).last().unwrap_or(text);
    timeline.canvas_of(outermost).into()
}

/// Whether the `request` makes a text, or a box around it, wider than the canvas. The timeline has only the laid-out widths.
pub(super) fn has_wide_box(request: &Composition, timeline: &Timeline, text: &Element) -> bool {
    let [canvas_width, _] = canvas(timeline, text);
    std::iter::once(text)
        .chain(open_boxes(timeline, text))
        .any(|element| {
            let stated = &request.elements[element.index];
            let keys = stated.common().keyframes.as_ref();
            let last = keys.and_then(|keys| keyframes::last(&keys.width));
            let own = stated.visual().map(|visual| visual.width);
            match last.map(Size::Length).or(own) {
                Some(Size::Length(width)) => {
                    width.pixels(timeline.canvas_of(element).0) >= canvas_width + TOLERANCE
                }
                _ => false,
            }
        })
}

/// Where a text is on its canvas at one time.
#[derive(Clone, Copy)]
struct Place {
    seconds: f64,
    edges: Edges,
    /// Those of the text and the boxes that move it, such as a page.
    carrier: Edges,
    opacity: f64,
}

impl Place {
    fn of(timeline: &Timeline, text: &Element, at: MediaTime) -> Option<Self> {
        let layer = timeline.unclipped_layer(text, at)?;
        let own = text_edges(timeline.written(text, at)?, layer.size);
        let mut edges = layout::finite_bounds(&layer.transform, own)?;
        let mut carrier = edges;
        let mut opacity = layer.opacity;
        for parent in open_boxes(timeline, text) {
            let layer = timeline.unclipped_layer(parent, at)?;
            if timeline.may_scroll(parent) {
                carrier = both(carrier, [0.0, 0.0, layer.size.0, layer.size.1]);
            }
            edges = layout::finite_bounds(&layer.transform, edges)?;
            carrier = layout::finite_bounds(&layer.transform, carrier)?;
            opacity *= layer.opacity;
        }
        Some(Self {
            seconds: at.as_f64(),
            edges,
            carrier,
            opacity,
        })
    }

    /// Whether at least half of what the canvas can hold is in view.
    fn is_in_view(&self, canvas: [f64; 2]) -> bool {
        (0..2).all(|axis| {
            let start = self.carrier[axis];
            let end = self.carrier[axis + 2];
            let shown = end.min(canvas[axis]) - start.max(0.0);
            2.0 * shown >= (end - start).min(canvas[axis])
        })
    }

    /// How far both ends are from those of `other` in one direction. A text that only grows does not move.
    fn distance(&self, other: &Self, axis: usize) -> f64 {
        let start = self.edges[axis] - other.edges[axis];
        let end = self.edges[axis + 2] - other.edges[axis + 2];
        if start * end > 0.0 {
            start.abs().min(end.abs())
        } else {
            0.0
        }
    }
}

/// The number of leading `places` in which a text is absent, and then arrives if that takes at most `limit` seconds.
fn entrance(places: &[Option<Place>], limit: f64) -> usize {
    let absent = places.iter().take_while(|place| place.is_none()).count();
    let is_moving = |pair: &&[Option<Place>]| match pair {
        [Some(place), Some(next)] => (0..2).any(|axis| place.distance(next, axis) > ROUNDING),
        _ => false,
    };
    let shown = &places[absent..];
    let moving = shown.windows(2).take_while(is_moving).count();
    match &shown[..moving] {
        [Some(first), .., Some(last)] if (last.seconds - first.seconds).abs() > limit => absent,
        _ if absent == 0 => 0,
        _ => absent + moving,
    }
}

/// Whether a text, between its entrance and its exit, moves along an axis on which it crosses an edge `at` one time.
/// `frames` are its first and last, and `em` is its font size on the canvas.
pub(super) fn scrolls(
    timeline: &Timeline,
    text: &Element,
    (first, last): (u64, u64),
    at: MediaTime,
    em: f64,
) -> bool {
    let is_movable = timeline.lineage(text).any(|part| timeline.may_scroll(part));
    let Some(usual) = is_movable.then(|| Place::of(timeline, text, at)).flatten() else {
        return false;
    };
    let canvas = canvas(timeline, text);
    let length = last.saturating_sub(first);
    let steps = length.clamp(1, STEPS);
    let mut places = Vec::from_iter((0..=steps).map(|step| {
        let place = Place::of(
            timeline,
            text,
            timeline.time_of(first + length * step / steps),
        )?;
        (place.is_in_view(canvas) && 2.0 * place.opacity >= usual.opacity).then_some(place)
    }));
    let limit = (timeline.time_of(length + 1).as_f64() * MAX_ENTRANCE_SHARE).min(MAX_ENTRANCE);
    // An exit is an entrance in reverse.
    for _ in 0..2 {
        places.drain(..entrance(&places, limit));
        places.reverse();
    }
    (0..2).any(|axis| {
        let excess = (-usual.edges[axis]).max(usual.edges[axis + 2] - canvas[axis]);
        let scroll = excess.min(MIN_SCROLL * canvas[axis]).max(em / 2.0);
        let mut shown = places.iter().flatten();
        excess >= TOLERANCE && shown.any(|place| place.distance(&usual, axis) >= scroll)
    })
}
