//! Where an element's box is in its parent at any time, whether it is drawn then or not.

use shaders::pose::Pose;

use super::drawn::{Edges, drawn};
use super::layout::{self, Placement};
use super::motions::Moving;
use super::{looks, offset_path};
use crate::composition::time::MediaTime;
use crate::composition::{Element, Visual};
use crate::scene::{Camera, Homography};
use crate::timeline::Timeline;
use crate::timeline::resolving::flex::drawing::Viewport;

/// An element's box at one time.
pub(crate) struct Posed {
    pub(crate) size: (f64, f64),
    /// From the box to the parent, with keyframes, path and motions.
    pub(crate) transform: Homography,
    /// What the element's groups do afterwards.
    pub(crate) groups: Homography,
    /// The Ken Burns motion of its content.
    pub(crate) camera: Camera,
}

impl Timeline {
    /// `None`: its crops leave nothing of it, or its path has no point.
    pub(crate) fn posed(&self, element: &Element, at: MediaTime) -> Option<Posed> {
        let viewport = self.viewport(element, at);
        let animated = offset_path::follow(self, self.keyframed(element, at)?, at, || viewport)?;
        let lines = self.written(element, at).map_or(0.0, |text| text.height());
        let placement = layout::place_in(
            animated.visual()?,
            self.canvas_at(element, Some(at)),
            viewport.size,
            self.natural(&animated, lines)?,
        );
        let groups = self.inherited_or(element, at, Some(Pose::REST))?;
        let pose = self.pose(&animated, placement, &groups.rest, viewport, at);
        Some(Posed {
            size: placement.size,
            transform: pose.map_or(placement.transform, |pose| {
                placement.moved(&pose, viewport.size)
            }),
            groups: groups.transform,
            camera: pose.map_or(Camera::STILL, |pose| Camera {
                zoom: pose.zoom,
                pan: pose.pan,
            }),
        })
    }

    /// The pose that its motions give an `animated` element. `None`: it has none, or one hides it.
    pub(crate) fn pose(
        &self,
        animated: &Element,
        placement: Placement,
        groups_at_rest: &Homography,
        viewport: Viewport,
        at: MediaTime,
    ) -> Option<Pose> {
        let visual = animated
            .visual()
            .filter(|visual| !visual.motion.is_empty())?;
        let size = placement.size;
        let decoration = looks::decoration(animated, visual, size);
        let edges = drawn(
            animated,
            self.written(animated, at),
            visual,
            size,
            decoration.as_ref(),
        );
        let extent = self.with_overflow(animated, at, edges);
        let moving = Moving {
            focus: animated
                .scene()
                .and_then(|scene| self.aimed_focus(animated, at).or(scene.look.focus)),
            ..self.moving(
                animated,
                visual,
                placement,
                groups_at_rest,
                viewport,
                extent,
            )?
        };
        let pose = moving.pose(self.nearest_in(moving.span, at))?;
        Some(zoom_as_scale(animated, pose))
    }

    /// The motions of an `animated` element that draws within `extent` of its box, without a focus.
    pub(crate) fn moving<'a>(
        &'a self,
        animated: &Element,
        visual: &'a Visual,
        placement: Placement,
        groups_at_rest: &Homography,
        viewport: Viewport,
        extent: Edges,
    ) -> Option<Moving<'a>> {
        let canvas = viewport.size;
        let (width, height) = placement.size;
        let [left, top, right, bottom] = placement.bounds(canvas, [0.0, 0.0, width, height]);
        Some(Moving {
            identity: animated.common().identity.clone(),
            width: right - left,
            height: bottom - top,
            motions: &visual.motion,
            animations: &self.composition.custom_animations,
            span: self.motion_span(animated)?,
            output_end: self.cut_end(animated),
            focus: None,
            centres_focus: animated.follows_face(),
            canvas,
            bounds: placement
                .within(groups_at_rest)
                .within(&viewport.offset)
                .bounds(canvas, extent),
        })
    }
}

/// Only an image can zoom within its box. Any other element grows instead.
pub(crate) fn zoom_as_scale(element: &Element, mut pose: Pose) -> Pose {
    if element.look().is_none() {
        let zoom = std::mem::replace(&mut pose.zoom, 1.0);
        pose.scale = (pose.scale.0 * zoom, pose.scale.1 * zoom);
    }
    pose
}
