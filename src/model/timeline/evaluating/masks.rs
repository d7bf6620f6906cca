//! Masked elements: their node in a frame, and the holds of their masks.

pub(crate) mod lints;

use std::collections::BTreeMap;
use std::ops::Range;

use framelane_types::FrameIndex;
use shaders::catalogue::Blend;
use shaders::clock::Clock;

use super::nesting::View;
use super::stack::Placed;
use crate::composition::Element;
use crate::composition::time::MediaTime;
use crate::scene::{Change, Layer, Node, Rect};
use crate::timeline::Timeline;
use crate::timeline::resolving::hold;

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

/// The timeline's holds, with those of masks: a mask on an element's last frame stays while the element holds that.
pub(crate) fn holds(timeline: &Timeline) -> BTreeMap<usize, MediaTime> {
    let composition = &timeline.composition;
    let mut holds = timeline.holds.clone();
    for element in &composition.elements {
        let Some(mask) = composition.mask_of(element) else {
            continue;
        };
        let Some(held) = held_time(timeline, element) else {
            continue;
        };
        let last = held.start - timeline.time_of(1);
        let mut pending = vec![mask];
        while let Some(part) = pending.pop() {
            if let Some((_, end)) = timeline.held_span(part)
                && hold::stays(timeline, part, last)
            {
                if *holds.get(&part.index).unwrap_or(&end) < held.end {
                    holds.insert(part.index, held.end);
                }
                pending.extend(composition.children(Some(part.index)));
            }
        }
    }
    holds
}

/// The time in which an element repeats its last frame, from an output frame on.
fn held_time(timeline: &Timeline, element: &Element) -> Option<Range<MediaTime>> {
    let (start, end) = timeline.held_span(element)?;
    let played_end = match element.clip() {
        Some(clip) => start + timeline.played_length(element, clip)?,
        None => timeline.span(element)?.1,
    };
    let first = timeline.frame_from(hold::start(timeline, element).unwrap_or(played_end));
    (first < timeline.frame_from(end)).then(|| timeline.time_of(first)..end)
}

#[cfg(test)]
mod tests;
