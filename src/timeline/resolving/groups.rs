//! Lays groups out at rest.

use framelane_composition::{Element, Point, StackAlign, StackDirection, StackLayout};
use shaders::pose::Pose;

use crate::Timeline;
use crate::data::groups::{Extent, Groups, Membership};
use crate::data::layout;
use crate::evaluating::drawn::{background, both, drawn};
use crate::evaluating::{looks, offset_path};
use crate::scene::Homography;

impl Timeline {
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
