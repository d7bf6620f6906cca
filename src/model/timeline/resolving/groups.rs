//! Groups: their layout at rest, and what they do to a member at one time.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use shaders::pose::{Distortion, Pose};

use super::hold;
use crate::composition::time::MediaTime;
use crate::composition::{Element, Group, Point, StackAlign, StackDirection, StackLayout};
use crate::scene::Homography;
use crate::timeline::Timeline;
use crate::timeline::evaluating::drawn::{Edges, background, both, drawn};
use crate::timeline::evaluating::layout::{self, Placement};
use crate::timeline::evaluating::motions::{Moving, peak_scale};
use crate::timeline::evaluating::{looks, offset_path};

/// The groups of a composition, laid out.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Groups {
    /// By the ID of an element or a group.
    members: BTreeMap<String, Membership>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
struct Membership {
    group: usize,
    /// The member's offset in a stack, followed by the group's own transform.
    transform: Homography,
    /// The group's pivot and extent after that transform.
    pivot: (f64, f64),
    extent: Extent,
}

#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
struct Extent {
    /// Of the boxes: what a stack lines up.
    boxes: Edges,
    /// With overflowing text and shadows: what a slide moves off the canvas.
    drawn: Edges,
    span: (MediaTime, MediaTime),
    /// The box of the members' scene.
    canvas: (f64, f64),
}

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

impl Groups {
    /// From a group's first start to its last end.
    pub(crate) fn span_of(&self, group: &Group) -> Option<(MediaTime, MediaTime)> {
        let mut members = group
            .member_ids
            .iter()
            .filter_map(|id| self.members.get(id));
        Some(members.next()?.extent.span)
    }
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
            let exit_delay = hold::delay_of_group(self, element, span.1);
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

    pub(crate) fn lay_out_groups(&mut self) {
        self.groups = self.group_layout();
        // The extent of a member with targets depends on the groups of those.
        let mut elements = self.composition.elements.iter();
        if elements.any(|one| !one.aims().is_empty() && self.composition.is_grouped(one)) {
            self.groups = self.group_layout();
        }
    }

    fn group_layout(&self) -> Groups {
        let (groups, mut layout) = (&self.composition.groups, Groups::default());
        for root in groups.iter().filter(|root| {
            groups
                .iter()
                .all(|group| !group.member_ids.contains(&root.id))
        }) {
            self.lay_out_member(&root.id, &mut layout);
        }
        layout
    }

    /// `None`: nothing of it is visible.
    fn lay_out_member(&self, id: &str, layout: &mut Groups) -> Option<Extent> {
        let Some((index, group)) = self
            .composition
            .groups
            .iter()
            .enumerate()
            .find(|(_, group)| group.id == id)
        else {
            return self.extent(
                self.composition
                    .element(id)
                    .filter(|element| element.is_visible())?,
            );
        };
        let (ids, extents): (Vec<_>, Vec<_>) = group
            .member_ids
            .iter()
            .filter(|id| group.layout.is_none() || !self.is_blank_member(id))
            .filter_map(|id| Some((id, self.lay_out_member(id, layout)?)))
            .unzip();
        let canvas = extents.first()?.canvas;
        let offsets = group.layout.as_ref().map_or_else(
            || vec![Homography::IDENTITY; ids.len()],
            |stack| stack_offsets(stack, &extents, canvas),
        );
        let whole = extents
            .iter()
            .zip(&offsets)
            .map(|(extent, offset)| extent.transformed(offset))
            .reduce(Extent::union)?;
        let pixels = |point: &Point| (point.x * canvas.0, point.y * canvas.1);
        let [left, top, right, bottom] = whole.boxes;
        let pivot = group
            .pivot
            .as_ref()
            .map_or((left.midpoint(right), top.midpoint(bottom)), pixels);
        let pose = Pose {
            shift: (group.translate.x * canvas.0, group.translate.y * canvas.1),
            scale: (group.scale, group.scale),
            turn: group.rotation_degrees,
            ..Pose::REST
        };
        let own = layout::about(pivot, &pose, canvas);
        let extent = whole.transformed(&own);
        for (id, offset) in ids.into_iter().zip(offsets) {
            layout.members.insert(
                id.clone(),
                Membership {
                    group: index,
                    transform: offset.then(&own),
                    pivot: own.apply(pivot),
                    extent,
                },
            );
        }
        Some(extent)
    }

    /// Whether an element or a whole group draws nothing, and so takes no space in a stack.
    fn is_blank_member(&self, id: &str) -> bool {
        match self.composition.groups.iter().find(|group| group.id == id) {
            Some(group) => group.member_ids.iter().all(|id| self.is_blank_member(id)),
            None => self.composition.element(id).is_some_and(Element::is_blank),
        }
    }

    /// An element with keyframes or an `offset_path` counts as it is at its end.
    fn extent(&self, element: &Element) -> Option<Extent> {
        let (span, canvas) = (self.span(element)?, self.canvas_of(element));
        let mut last = self.keyframed(element, span.1);
        if let Some(last) = &mut last
            && let Some(settled) = offset_path::settled(self, element, last.visual()?)
        {
            *last.to_mut().visual_mut()? = settled;
        }
        let element = last.as_deref().unwrap_or(element);
        let (visual, placement) = (element.visual()?, self.placement(element)?);
        let (size, text) = (placement.size, self.written(element, span.0));
        let own = [0.0, 0.0, size.0, size.1];
        let background = text
            .as_ref()
            .filter(|_| !visual.clip)
            .and_then(|text| background(text.style, &text.lines, size));
        let drawn = drawn(
            element,
            text,
            visual,
            size,
            looks::decoration(element, visual, size).as_ref(),
        );
        let drawn = self.with_overflow(element, span.1, drawn);
        let [boxes, drawn] = [both(own, background.unwrap_or(own)), drawn]
            .map(|edges| placement.bounds(canvas, edges));
        Some(Extent {
            boxes,
            drawn,
            span,
            canvas,
        })
    }
}

impl Extent {
    fn union(self, other: Self) -> Self {
        Self {
            boxes: both(self.boxes, other.boxes),
            drawn: both(self.drawn, other.drawn),
            span: (self.span.0.min(other.span.0), self.span.1.max(other.span.1)),
            ..self
        }
    }

    fn transformed(self, affine: &Homography) -> Self {
        let [boxes, drawn] = [self.boxes, self.drawn].map(|[left, top, right, bottom]| {
            let corners = [(left, top), (right, top), (left, bottom), (right, bottom)]
                .map(|corner| affine.apply(corner));
            corners
                .into_iter()
                .map(|(x, y)| [x, y, x, y])
                .reduce(both)
                .unwrap_or_default()
        });
        Self {
            boxes,
            drawn,
            ..self
        }
    }
}

fn stack_offsets(stack: &StackLayout, members: &[Extent], canvas: (f64, f64)) -> Vec<Homography> {
    let (main, cross, gap) = match stack.direction {
        StackDirection::Row => (0, 1, stack.gap * canvas.0),
        StackDirection::Column => (1, 0, stack.gap * canvas.1),
    };
    let origin = [stack.origin.x * canvas.0, stack.origin.y * canvas.1];
    let advance = |member: &Extent| member.boxes[main + 2] - member.boxes[main] + gap;
    let mut position = origin[main] - (members.iter().map(advance).sum::<f64>() - gap) / 2.0;
    let offsets = members.iter().map(|member| {
        let (start, end) = (member.boxes[cross], member.boxes[cross + 2]);
        let mut offset = [0.0; 2];
        offset[main] = position - member.boxes[main];
        offset[cross] = origin[cross]
            - match stack.align {
                StackAlign::Start => start,
                StackAlign::Center => start.midpoint(end),
                StackAlign::End => end,
            };
        position += advance(member);
        Homography {
            e: offset[0],
            f: offset[1],
            ..Homography::IDENTITY
        }
    });
    offsets.collect()
}
