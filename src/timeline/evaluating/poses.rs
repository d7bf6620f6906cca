//! Where an element's box is at any time, whether it is drawn then or not.

use framelane_composition::time::MediaTime;
use framelane_composition::{Element, Fit, Letterbox, Visual};
use shaders::pose::Pose;

use super::drawn::{background, both, clipped, drawn, of_rect};
use super::evaluate::content_area;
use super::flex::drawing::Viewport;
use super::held;
use super::motions::Moving;
use super::written::Written;
use super::{looks, offset_path};
use crate::Timeline;
use crate::data::layout::Edges;
use crate::data::layout::{self, Natural, Placement};
use crate::scene::{Camera, Homography, Rect};

/// An element's box in its parent at one time.
#[derive(Clone, Copy)]
pub(crate) struct Posed {
    pub(crate) size: (f64, f64),
    /// Its lines or its contained picture in the box. Anything else fills the box.
    pub(crate) content: Edges,
    /// Its `border_radius`, as drawn.
    pub(crate) radius: f64,
    /// From the box to the parent, with keyframes, path and motions.
    pub(crate) transform: Homography,
    /// What the element's groups do afterwards.
    pub(crate) groups: Homography,
    /// The Ken Burns motion of its content.
    camera: Camera,
}

impl Posed {
    /// What its Ken Burns motion does to the content, if its box has this `size`.
    pub(crate) fn camera_move(&self, size: (f64, f64)) -> Homography {
        let seen = self.camera.sees(Rect::UNIT, size);
        Homography {
            a: seen.width,
            d: seen.height,
            e: seen.x,
            f: seen.y,
            ..Homography::IDENTITY
        }
    }
}

/// An element's box after all transforms around it.
pub(crate) struct DrawnPose {
    pub(crate) size: (f64, f64),
    /// As in [`Posed`].
    pub(crate) content: Edges,
    /// From the box to a [`Space`].
    pub(crate) transform: Homography,
}

/// The coordinates of a [`DrawnPose`].
#[derive(Clone, Copy)]
pub(crate) enum Space<'a> {
    /// The content of the scene with this index before its zoom, or the canvas.
    Content(Option<usize>),
    /// Those of this element's `x` and `y`. What moves it along with the posed element is left out, so that it applies once.
    Follower(&'a Element),
}

impl Timeline {
    /// The pose of `element` through its groups, transitions and scenes. Outside its time, each of those holds its pose.
    /// `None`: it has no box, or is not within `space`.
    pub(crate) fn drawn_pose(
        &self,
        element: &Element,
        space: Space<'_>,
        mut at: MediaTime,
    ) -> Option<DrawnPose> {
        let (container, follower) = match space {
            Space::Content(scene) => (scene, None),
            Space::Follower(follower) => (follower.common().parent, Some(follower)),
        };
        let lineage = self.lineage(element);
        let lineage = Vec::from_iter(lineage.take_while(|part| Some(part.index) != container));
        if lineage.last()?.common().parent != container {
            return None;
        }
        if let Some(scene) = container.and_then(|index| self.composition.elements.get(index)) {
            at = self.nearest_in(self.held_span(scene)?, at);
        }
        let followers_transition = follower.and_then(|one| self.moving_transition(one, at));
        let mut outer = Homography::IDENTITY;
        for part in lineage.into_iter().rev() {
            let (time, held) = self.pose_times(part, at)?;
            let posed = self.posed(part, time)?;
            let sibling = follower.filter(|_| part.common().parent == container);
            // A transition that moves the follower takes the place of those in its list.
            let moved = self.transition_move(part, at).filter(|(passage, _)| {
                followers_transition.is_none_or(|own| sibling.is_none() && own != *passage)
            });
            let around = match (sibling, moved) {
                (None, None) => posed.groups,
                (None, Some((_, moved))) => posed.groups.then(&moved),
                (Some(follower), None) => self.groups_between(part, follower, time)?,
                (Some(follower), Some((_, moved))) => {
                    let groups = self.inherited_or(follower, at, Some(Pose::REST))?.transform;
                    let moved = groups.then(&moved).then(&groups.inverse()?);
                    self.groups_between(part, follower, time)?.then(&moved)
                }
            };
            let transform = posed.transform.then(&around).then(&outer);
            if part.index == element.index {
                return Some(DrawnPose {
                    size: posed.size,
                    content: posed.content,
                    transform,
                });
            }
            let camera = posed.camera_move(posed.size);
            outer = self.through_zoom(part, time, camera.then(&transform));
            at = held;
        }
        None
    }

    /// The times of an element's pose and of its content, while its list is at `at`.
    pub(crate) fn pose_times(
        &self,
        element: &Element,
        at: MediaTime,
    ) -> Option<(MediaTime, MediaTime)> {
        let held = self.nearest_in(self.held_span(element)?, at);
        // A transition plays the keyframes of its sides on, and holds their content.
        let mut passages = self.passages_at(self.transition_frame(at));
        let is_side = passages.any(|passage| passage.touches(element.index));
        Some((if is_side { at } else { held }, held))
    }

    /// `None`: its crops leave nothing of it, or its path has no point.
    pub(crate) fn posed(&self, element: &Element, at: MediaTime) -> Option<Posed> {
        self.posed_in(element, self.canvas_at(element, Some(at)), at)
    }

    /// The same in a parent whose box has the size `container`.
    pub(crate) fn posed_in(
        &self,
        element: &Element,
        container: (f64, f64),
        at: MediaTime,
    ) -> Option<Posed> {
        let viewport = self.viewport(element, at);
        let animated = offset_path::follow(self, self.keyframed(element, at)?, at, || viewport)?;
        let text = self.written(element, at);
        let natural = self.natural(&animated, text.map_or(0.0, |text| text.height()))?;
        let visual = animated.visual()?;
        let placement = layout::place_in(visual, container, viewport.size, natural);
        let groups = self.inherited_or(element, at, Some(Pose::REST))?;
        let pose = self.pose(&animated, placement, &groups.rest, viewport, at);
        let camera = pose.map_or(Camera::STILL, |pose| Camera {
            zoom: pose.zoom,
            pan: pose.pan,
        });
        let size = placement.size;
        let content = match text {
            Some(text) => lines_in_box(text, size),
            None => picture_in_box(&animated, size, natural, camera),
        };
        let shorter = size.0.min(size.1);
        Some(Posed {
            size,
            radius: visual.border_radius.pixels(shorter).min(shorter / 2.0),
            content: content.unwrap_or([0.0, 0.0, size.0, size.1]),
            transform: pose.map_or(placement.transform, |pose| {
                placement.moved(&pose, viewport.size)
            }),
            groups: groups.transform,
            camera,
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
        let (span, exit_delay) = held::motion_span(self, animated)?;
        let is_stretched = self.holds.stretched_end(animated).is_some();
        Some(Moving {
            identity: animated.common().identity.clone(),
            width: right - left,
            height: bottom - top,
            motions: &visual.motion,
            animations: &self.composition.custom_animations,
            span,
            exit_delay,
            output_end: self.cut_end(animated).filter(|_| !is_stretched),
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

/// A text's lines with their background. `None`: it has none, or they scroll through the box.
fn lines_in_box(text: Written<'_>, size: (f64, f64)) -> Option<Edges> {
    let Written { style, lines, .. } = text;
    let [left, _, right, _] = lines.ink;
    let top = style.top(size.1, lines.height);
    let edges = [left, top, right, top + lines.height];
    (left < right && style.marquee.is_none())
        .then(|| both(edges, background(style, &lines, size).unwrap_or(edges)))
}

/// A contained video or image. `None`: it is none, or its letterbox fills the box.
fn picture_in_box(
    animated: &Element,
    size: (f64, f64),
    natural: Natural,
    camera: Camera,
) -> Option<Edges> {
    if animated.fit() != Fit::Contain || animated.letterbox() != Letterbox::None {
        return None;
    }
    let area = camera.sees(content_area(animated, size, natural)?, size);
    Some(clipped(of_rect(area), size))
}

/// Only an image can zoom within its box. Any other element grows instead.
pub(crate) fn zoom_as_scale(element: &Element, mut pose: Pose) -> Pose {
    if element.look().is_none() {
        let zoom = std::mem::replace(&mut pose.zoom, 1.0);
        pose.scale = (pose.scale.0 * zoom, pose.scale.1 * zoom);
    }
    pose
}
