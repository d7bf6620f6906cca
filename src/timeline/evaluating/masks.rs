//! Masked elements: their node in a frame.

use framelane_composition::Element;
use framelane_composition::time::MediaTime;
use framelane_types::FrameIndex;
use shaders::catalogue::Blend;
use shaders::clock::Clock;

use super::nesting::View;
use super::stack::Placed;
use crate::Timeline;
use crate::scene::{Change, Layer, Node, Rect};

/// A masked `element`, which `frame` draws at the time `at`. `None`: nothing of it shows.
pub(crate) fn placed(
    timeline: &Timeline,
    element: &Element,
    frame: FrameIndex,
    at: MediaTime,
    view: View<'_>,
) -> Option<Placed> {
    let mode = element.visual()?.mask_mode;
    let mask = timeline.composition.mask_of(element)?;
    let layer = timeline.layer(element, at, view)?;
    let mask_time = timeline.drawn_at(mask, timeline.time_of(frame.0));
    let Some(mask_layer) = mask_time.and_then(|at| timeline.layer(mask, at, view)) else {
        return mode
            .is_inverted()
            .then(|| Placed::of(layer, Some(element.index)));
    };
    let side = |layer| {
        Box::new(Layer {
            blend: Blend::NONE,
            ..layer
        })
    };
    let (width, height) = view.pixels();
    // Nothing but the layers depends on the time, so static frames stay equal.
    let change = Change {
        transition: mode.transition(),
        progress: 0.0,
        speed: None,
        clock: Clock {
            time: (0, 1),
            seed: 0,
        },
        duration: 0.0,
        part: Rect {
            x: 0.0,
            y: 0.0,
            width,
            height,
        },
        blend: layer.blend,
        from: Some(side(layer)),
        to: Some(side(mask_layer)),
    };
    Some(Placed {
        order: timeline.order(element)?,
        elements: vec![Some(element.index), Some(mask.index)],
        node: Node::Change(change),
        smear: None,
    })
}

#[cfg(test)]
mod tests;
