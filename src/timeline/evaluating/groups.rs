//! What groups do to a member at one time.

use framelane_composition::Element;
use framelane_composition::time::MediaTime;
use shaders::pose::{Distortion, Pose};

use super::held;
use crate::Timeline;
use crate::data::groups::{Extent, Membership};
use crate::data::layout::{self, Placement};
use crate::evaluating::motions::{Moving, peak_scale};
use crate::scene::Homography;

/// The combined effect of an element's groups.
pub(crate) struct Inherited {
    pub(crate) transform: Homography,
    /// The transform and the scale without the groups' motions.
    pub(crate) rest: Homography,
    pub(crate) scale: f64,
    /// The scale of the groups' motions, and the largest that their custom animations reach.
    pub(crate) animated_scale: f64,
    pub(crate) peak_scale: f64,
    pub(crate) opacity: f64,
    pub(crate) distortion: Distortion,
}

impl Inherited {
    pub(crate) const NONE: Self = Self {
        transform: Homography::IDENTITY,
        rest: Homography::IDENTITY,
        scale: 1.0,
        animated_scale: 1.0,
        peak_scale: 1.0,
        opacity: 1.0,
        distortion: Distortion::NONE,
    };
}

impl Timeline {
    /// `None`: a group's motion hides the element.
    pub(crate) fn inherited(&self, element: &Element, at: MediaTime) -> Option<Inherited> {
        self.inherited_or(element, at, None)
    }

    /// The same, where a group that its motion hides has the pose `hidden`.
    pub(crate) fn inherited_or(
        &self,
        element: &Element,
        at: MediaTime,
        hidden: Option<Pose>,
    ) -> Option<Inherited> {
        self.inherited_from(self.memberships(element), element, at, hidden)
    }

    /// From where `target` is before its groups, to the `x` and `y` that put its sibling `follower` there. Groups around both
    /// cancel, and the motions of the follower's other groups still play. `None`: those have a scale of 0.
    pub(crate) fn groups_between(
        &self,
        target: &Element,
        follower: &Element,
        at: MediaTime,
    ) -> Option<Homography> {
        let is_unshared = |member: &&Membership| {
            [target, follower]
                .iter()
                .any(|one| self.memberships(one).all(|own| own.group != member.group))
        };
        let apart = |element: &Element| {
            let chain = self.memberships(element).take_while(is_unshared);
            self.inherited_from(chain, element, at, Some(Pose::REST))
        };
        let mut of_target = apart(target)?.transform;
        let mut of_follower = apart(follower)?.rest;
        // A shared stack has an offset for each.
        let [target_slot, follower_slot] = [target, follower].map(|element| {
            let shared = self.memberships(element).find(|one| !is_unshared(one));
            shared.map_or(Homography::IDENTITY, |member| member.transform)
        });
        if target_slot != follower_slot {
            of_target = of_target.then(&target_slot);
            of_follower = of_follower.then(&follower_slot);
        }
        Some(of_target.then(&of_follower.inverse()?))
    }

    /// That of `element`, then those of its groups.
    fn memberships<'a>(
        &'a self,
        element: &Element,
    ) -> impl Iterator<Item = &'a Membership> + use<'a> {
        let groups = &self.composition.groups;
        let id = element.common().id.as_ref();
        let own = id.and_then(|id| self.groups.members.get(id));
        let chain = std::iter::successors(own, move |member| {
            self.groups.members.get(&groups.get(member.group)?.id)
        });
        chain.take(groups.len())
    }

    fn inherited_from<'a>(
        &self,
        mut chain: impl Iterator<Item = &'a Membership>,
        element: &Element,
        at: MediaTime,
        hidden: Option<Pose>,
    ) -> Option<Inherited> {
        let (groups, canvas) = (&self.composition.groups, self.canvas_of(element));
        chain.try_fold(Inherited::NONE, |inner, member| {
            let (
                group,
                Extent {
                    boxes, drawn, span, ..
                },
            ) = (groups.get(member.group)?, member.extent);
            let exit_delay = held::delay_of_group(self, element, span.1);
            let moving = Moving {
                motions: &group.animations,
                animations: &self.composition.custom_animations,
                span,
                exit_delay,
                output_end: self.cut_end(element),
                focus: None,
                centres_focus: false,
                canvas,
                bounds: drawn,
                width: boxes[2] - boxes[0],
                height: boxes[3] - boxes[1],
                identity: group.id.clone(),
            };
            let pose = moving.pose(at).or(hidden)?;
            Some(Inherited {
                transform: inner.transform.then(&member.transform).then(&layout::about(
                    member.pivot,
                    &pose,
                    canvas,
                )),
                rest: inner.rest.then(&member.transform),
                scale: inner.scale * group.scale,
                animated_scale: inner.animated_scale * pose.scale.0.abs().max(pose.scale.1.abs()),
                peak_scale: inner.peak_scale * peak_scale(moving.motions, moving.animations),
                opacity: inner.opacity * group.opacity * pose.opacity,
                distortion: Pose {
                    distortion: inner.distortion,
                    ..Pose::REST
                }
                .and(pose)
                .distortion,
            })
        })
    }

    pub(crate) fn placement(&self, element: &Element) -> Option<Placement> {
        Some(layout::place(
            element.visual()?,
            self.canvas_of(element),
            self.natural(element, self.tallest(element))?,
        ))
    }
}
