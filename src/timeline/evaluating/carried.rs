//! Draws the covers that a transition carries into its sides.

use framelane_composition::time::MediaTime;
use framelane_composition::{Element, ElementKind, Rgba};
use framelane_types::FrameIndex;

use super::drawn::{both, clipped, intersection, of_rect};
use super::footprint::is_open;
use super::motion_blur::translation;
use super::nesting::{View, with_nested};
use super::stack::Placed;
use crate::scene::{Camera, Content, Homography, Layer, Rect};
use crate::{Passage, Timeline};

/// From the canvas of `cover` to that of `side`, which may be in further scenes. `None`: one of those turns, stretches or crops
/// its content, or is not drawn at that time.
pub(crate) fn into_side(
    timeline: &Timeline,
    cover: &Element,
    side: &Element,
    at: MediaTime,
) -> Option<Homography> {
    let [_, branch] = timeline.stacked(cover, side)?;
    let scenes = timeline.composition.ancestors(side);
    let mut outwards = Homography::IDENTITY;
    for scene in scenes
        .take_while(|scene| scene.index >= branch.index)
        .filter(|scene| !is_open(scene))
    {
        let layer = timeline.unclipped_layer(scene, at)?;
        ((layer.camera, layer.part) == (Camera::STILL, Rect::UNIT)).then_some(())?;
        outwards = outwards.then(&timeline.through_zoom(scene, at, layer.transform));
    }
    let Homography { a, b, c, d, .. } = outwards;
    let is_uniform =
        outwards.is_affine() && (b, c) == (0.0, 0.0) && a > 0.0 && (a - d).abs() < 1e-9;
    is_uniform.then(|| outwards.inverse())?
}

/// The view of the canvas of `cover`, given the `view` of that of `side`.
fn view_of<'a>(
    timeline: &Timeline,
    cover: &Element,
    side: &Element,
    at: MediaTime,
    view: View<'a>,
) -> View<'a> {
    let inwards = into_side(timeline, cover, side, at).unwrap_or(Homography::IDENTITY);
    let mut view = view.shifted((inwards.e, inwards.f));
    view.scale *= inwards.a;
    view
}

/// The covers of both sides of a transition.
pub(crate) fn of_passage<'a>(
    timeline: &'a Timeline,
    passage: &'a Passage,
) -> impl Iterator<Item = &'a Element> {
    let frames = passage.frames.start..passage.frames.end;
    let sides = [passage.from, passage.to].into_iter();
    sides
        .flat_map(|side| timeline.carried.of_side(side))
        .filter(move |cover| frames.contains(&cover.frames.start))
        .filter_map(|cover| timeline.composition.elements.get(cover.element))
}

/// Whether transitions draw `element` in `frame`, instead of its list.
pub(crate) fn is_carried(
    timeline: &Timeline,
    element: &Element,
    frame: FrameIndex,
    view: View<'_>,
) -> bool {
    let own = timeline.carried.of_element(element.index).iter();
    let mut own = own.filter(|cover| cover.is_at(frame)).peekable();
    view.carries_covers && own.peek().is_some() && own.all(|cover| !cover.stays)
}

/// The layer that `draw` gives of the `side` of a transition, composited with its covers if it has any. `part` is the area of
/// the transition, in pixels.
pub(crate) fn with_covers(
    timeline: &Timeline,
    side: &Element,
    frame: FrameIndex,
    part: Rect,
    view: View<'_>,
    draw: impl Fn(View<'_>) -> Option<Layer>,
) -> Option<Layer> {
    let covers: Vec<&Element> = timeline
        .carried
        .of_side(side.index)
        .iter()
        .filter(|cover| view.carries_covers && cover.is_at(frame))
        .filter_map(|cover| timeline.composition.elements.get(cover.element))
        .collect();
    if covers.is_empty() {
        return draw(view);
    }
    let at = timeline.time_of(frame.0);
    let canvas = [0.0, 0.0, view.pixels().0, view.pixels().1];
    let bounds = covers.iter().chain([&side]).filter_map(|element| {
        let layer =
            timeline.viewed_layer(element, at, view_of(timeline, element, side, at, view))?;
        Some(timeline.layer_bounds(element, &layer, at).unwrap_or(canvas))
    });
    let area = clipped(bounds.fold(of_rect(part), both), view.pixels());
    let (inner, corner) = view.window(intersection(area, canvas)?);
    let mut stack = Vec::from_iter(draw(inner).map(|layer| Placed::of(layer, Some(side.index))));
    // A worker writes plans, so covers could form a cycle.
    let mut cover_view = inner;
    cover_view.carries_covers = false;
    for cover in covers {
        let Some((first, last)) = timeline.frames_of_element(cover) else {
            continue;
        };
        let held = FrameIndex(frame.0.clamp(first, last));
        let mut view = view_of(timeline, cover, side, at, cover_view);
        let at = timeline.drawn_at(cover, at).unwrap_or(at);
        // A video freezes, or it would show what was trimmed off.
        if held != frame && matches!(cover.kind, ElementKind::Video(_)) {
            view.footage_time = Some(timeline.time_of(held.0));
        }
        stack.extend(timeline.nodes_of(cover, held, at, view));
    }
    let outer = Layer {
        transform: translation(corner),
        ..Layer::plain(Content::Shape, inner.pixels())
    };
    with_nested(outer, timeline.finish(stack, Rgba::NOTHING, inner))
}
