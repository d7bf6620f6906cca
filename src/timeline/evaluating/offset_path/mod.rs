//! The position and rotation of an element that follows a shape's outline.

#[cfg(test)]
mod tests;

use std::borrow::Cow;

use framelane_composition::time::MediaTime;
use framelane_composition::{Element, ElementKind, Length, OffsetRotate, Visual};
use kurbo::Point;

use super::flex::drawing::Viewport;
use super::{graphics, keyframes};
use crate::Timeline;
use crate::data::layout::{self, Placement};
use crate::data::measured::Measured;
use crate::scene::Homography;

/// Puts an element on its `offset_path`, if it has one. Its keyframes are applied already. `None`: the path has no point.
pub(crate) fn follow<'a>(
    timeline: &Timeline,
    mut element: Cow<'a, Element>,
    at: MediaTime,
    viewport: impl FnOnce() -> Viewport,
) -> Option<Cow<'a, Element>> {
    if let Some(id) = element.offset_path() {
        let guide = Guide::new(timeline, timeline.composition.element(id)?, at, viewport())?;
        let transform = guide.moved().unwrap_or(guide.placement.transform);
        guide.place(element.to_mut().visual_mut()?, &transform)?;
    }
    Some(element)
}

/// A follower's `visual` where it comes to rest: after all keyframes, and without the shape's motions. `None`: the element
/// follows nothing.
pub(crate) fn settled(timeline: &Timeline, element: &Element, visual: &Visual) -> Option<Visual> {
    let shape = timeline.composition.element(element.offset_path()?)?;
    let (_, end) = timeline.span(shape)?;
    let guide = Guide::new(timeline, shape, end, timeline.viewport(shape, end))?;
    // `element` may have been rotated along the path already.
    let original = timeline.composition.elements.get(element.index)?.visual()?;
    let mut visual = Visual {
        z_rotation: original.z_rotation,
        ..visual.clone()
    };
    if let Some(keys) = &element.common().keyframes {
        visual.z_rotation = keyframes::last(&keys.z_rotation).unwrap_or(visual.z_rotation);
        visual.offset_distance = keyframes::last(&keys.offset_distance).or(visual.offset_distance);
    }
    guide.place(&mut visual, &guide.placement.transform)?;
    Some(visual)
}

/// A followed shape at one time, whether it is drawn then or not.
struct Guide<'a> {
    timeline: &'a Timeline,
    element: Cow<'a, Element>,
    at: MediaTime,
    viewport: Viewport,
    placement: Placement,
}

impl<'a> Guide<'a> {
    fn new(
        timeline: &'a Timeline,
        shape: &'a Element,
        at: MediaTime,
        viewport: Viewport,
    ) -> Option<Self> {
        let element = timeline.keyframed(shape, at)?;
        let placement = layout::place_in(
            element.visual()?,
            timeline.canvas_at(shape, Some(at)),
            viewport.size,
            timeline.natural(shape, 0.0)?,
        );
        Some(Self {
            timeline,
            element,
            at,
            viewport,
            placement,
        })
    }

    /// The transform with the shape's motions. `None`: it has none, or one hides it.
    fn moved(&self) -> Option<Homography> {
        let groups = self.timeline.inherited(&self.element, self.at)?.rest;
        let pose = self.timeline.pose(
            &self.element,
            self.placement,
            &groups,
            self.viewport,
            self.at,
        )?;
        Some(self.placement.moved(&pose, self.viewport.size))
    }

    /// Moves a follower onto the outline, which `transform` maps to their parent. `None`: there is no such point, or it is
    /// behind the camera.
    fn place(&self, follower: &mut Visual, transform: &Homography) -> Option<()> {
        let ElementKind::Shape(shape) = &self.element.kind else {
            return None;
        };
        let size = self.placement.size;
        let measure = || Measured::new(&graphics::of_shape(shape, self.at, size), size);
        let outline = self
            .timeline
            .outlines
            .get(self.element.index, size, measure);
        let distance = follower
            .offset_distance
            .unwrap_or_else(|| graphics::trim_end(shape, self.at));
        let spot = outline.at(distance)?;
        let project = |Point { x, y }| {
            (transform.weight((x, y)) > 0.0).then(|| Point::from(transform.apply((x, y))))
        };
        let point = project(spot.point).filter(|point| point.is_finite())?;
        follower.x = Length::Px(point.x);
        follower.y = Length::Px(point.y);
        if follower.offset_rotate == OffsetRotate::Auto {
            let direction = project(spot.tangent.p1)? - project(spot.tangent.p0)?;
            follower.z_rotation += libm::atan2(direction.y, direction.x).to_degrees();
        }
        Some(())
    }
}
