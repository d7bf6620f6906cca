//! The boxes that a morph gives its pairs in one frame. Both sides of a pair take one pose, each in its own parent.

use std::collections::BTreeMap;

use framelane_composition::time::MediaTime;
use framelane_composition::{Element, ElementKind, Length, Size, Visual};
use framelane_types::FrameIndex;

use super::poses::Posed;
use crate::Timeline;
use crate::data::layout::sin_cos_degrees;
use crate::data::passages::Morph;
use crate::evaluating::keyframes::raster_step;
use crate::scene::Homography;

type Point = (f64, f64);

/// Values that differ by less are rounding errors of one another. Keeping an element's own lets its frames share a raster.
const EPSILON: f64 = 1e-6;
/// Pixels that the raster of an enlarged box needs for each one that it is shown with.
const OVERSAMPLING: f64 = 2.0;

/// The elements whose box is not their own, by index.
pub(crate) type Moves = BTreeMap<usize, Moved>;

/// An element's box during a morph.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Moved {
    pub(crate) size: Point,
    /// From the box to the parent, after motions and groups.
    pub(crate) transform: Homography,
    radius: f64,
    /// A factor of the resolution of its raster.
    pub(crate) detail: f64,
    pub(crate) is_resized: bool,
}

impl Moved {
    /// Sets the size and the corners, as keyframes would.
    pub(crate) fn resize(&self, visual: &mut Visual) {
        visual.width = Size::Length(Length::Px(self.size.0));
        visual.height = Size::Length(Length::Px(self.size.1));
        visual.border_radius = Length::Px(self.radius);
    }

    /// The box of `posed`, which replaces the element's `own`.
    fn of(posed: &Posed, own: &Posed) -> Self {
        Self {
            size: posed.size,
            transform: posed.transform.then(&posed.groups),
            radius: posed.radius,
            detail: 1.0,
            is_resized: posed.size != own.size,
        }
    }

    fn differs(&self, other: &Self) -> bool {
        let numbers = |moved: &Self| {
            let Homography {
                a, b, c, d, e, f, ..
            } = moved.transform;
            [a, b, c, d, e, f, moved.size.0, moved.size.1, moved.radius]
        };
        let mut both = numbers(self).into_iter().zip(numbers(other));
        both.any(|(own, other)| (own - other).abs() > EPSILON)
    }
}

/// Where an element is without the morph.
#[derive(Clone, Copy)]
pub(crate) struct Place {
    pub(crate) posed: Posed,
    /// The times of its pose and of its content.
    time: MediaTime,
    held: MediaTime,
    /// From its box to the list, and the same from its content.
    pub(crate) transform: Homography,
    content: Homography,
    /// Whether it and its scenes have an odd number of horizontal flips, which are no rotation.
    is_mirrored: bool,
}

/// The places of elements in one list and one frame. Each scene is posed once, however many pairs it holds.
pub(crate) struct Places<'a> {
    timeline: &'a Timeline,
    list: Option<usize>,
    at: MediaTime,
    known: BTreeMap<usize, Option<Place>>,
}

impl<'a> Places<'a> {
    pub(crate) fn new(timeline: &'a Timeline, list: Option<usize>, frame: FrameIndex) -> Self {
        Self {
            timeline,
            list,
            at: timeline.time_of(frame.0),
            known: BTreeMap::new(),
        }
    }

    /// `None`: it has no box, or is not within the list.
    pub(crate) fn of(&mut self, element: &Element) -> Option<Place> {
        if let Some(known) = self.known.get(&element.index) {
            return *known;
        }
        let place = self.find(element);
        self.known.insert(element.index, place);
        place
    }

    fn find(&mut self, element: &Element) -> Option<Place> {
        let timeline = self.timeline;
        let parent = if element.common().parent == self.list {
            None
        } else {
            Some(self.of(timeline.composition.parent(element)?)?)
        };
        let at = parent.map_or(self.at, |parent| parent.held);
        let (time, held) = timeline.pose_times(element, at)?;
        let posed = timeline.posed(element, time)?;
        let outer = parent.map_or(Homography::IDENTITY, |parent| parent.content);
        let transform = posed.transform.then(&posed.groups).then(&outer);
        Some(Place {
            posed,
            time,
            held,
            transform,
            content: content_to_box(timeline, element, &posed, posed.size, time).then(&transform),
            is_mirrored: element.visual()?.flip_horizontal
                != parent.is_some_and(|parent| parent.is_mirrored),
        })
    }

    /// The poses of both sides of a pair. `None`: one is tilted or skewed, or has no box.
    pub(crate) fn poses(&mut self, pair: [usize; 2]) -> Option<[Pose; 2]> {
        let elements = &self.timeline.composition.elements;
        let [from, to] = pair.map(|index| {
            let element = elements.get(index)?;
            Pose::of(element, &self.of(element)?)
        });
        Some([from?, to?])
    }
}

/// The zoom and the Ken Burns motion of a scene whose box has this `size`.
fn content_to_box(
    timeline: &Timeline,
    scene: &Element,
    posed: &Posed,
    size: Point,
    at: MediaTime,
) -> Homography {
    let camera = posed.camera_move(size);
    let zoom = scene
        .scene()
        .and_then(|_| timeline.zoom_in_box(scene, at, Some(size)));
    zoom.map_or(camera, |zoom| zoom.then(&camera))
}

/// An element's box, or a text's lines, in the units of the morph's list.
#[derive(Clone, Copy)]
pub(crate) struct Pose {
    centre: Point,
    size: Point,
    degrees: f64,
    radius: f64,
    /// The width and height of a text's em.
    em: Option<Point>,
    /// The units of the list for one of the box. A mirrored axis is negative.
    scale: Point,
    /// The centre of a text's lines in its box.
    lines: Option<Point>,
}

impl Pose {
    fn of(element: &Element, place: &Place) -> Option<Self> {
        let Homography { a, b, c, d, .. } = place.transform;
        let scale = (libm::hypot(a, b), libm::hypot(c, d));
        let is_rectangle = (a * c + b * d).abs() <= EPSILON * scale.0 * scale.1;
        if !place.transform.is_affine() || !is_rectangle {
            return None;
        }
        let font_size = match &element.kind {
            ElementKind::Text(text) => Some(text.style.font_size),
            _ => None,
        };
        let [left, top, right, bottom] = match font_size {
            Some(_) => place.posed.content,
            None => [0.0, 0.0, place.posed.size.0, place.posed.size.1],
        };
        let middle = (left.midpoint(right), top.midpoint(bottom));
        let sign = if place.is_mirrored { -1.0 } else { 1.0 };
        let degrees = if scale.0 > 0.0 {
            libm::atan2(sign * b, sign * a).to_degrees()
        } else {
            0.0
        };
        Some(Self {
            centre: place.transform.apply(middle),
            size: ((right - left) * scale.0, (bottom - top) * scale.1),
            degrees,
            radius: place.posed.radius * scale.0.min(scale.1),
            em: font_size.map(|size| (size * scale.0, size * scale.1)),
            scale: (sign * scale.0, scale.1.copysign(sign * (a * d - b * c))),
            lines: font_size.map(|_| middle),
        })
    }

    /// The degrees to `other` on the shorter way.
    fn turn_to(&self, other: &Self) -> f64 {
        let turn = other.degrees - self.degrees;
        turn - 360.0 * (turn / 360.0).round_ties_even()
    }

    /// Whether a morph to `other` would move, turn or resize it.
    pub(crate) fn differs(&self, other: &Self) -> bool {
        let points = [(self.centre, other.centre), (self.size, other.size)];
        let distances = points.map(|(own, other)| libm::hypot(own.0 - other.0, own.1 - other.1));
        distances[0] + distances[1] + self.turn_to(other).abs() > EPSILON
    }

    /// The pose on the way to `other`. `progress` may overshoot.
    fn towards(&self, other: &Self, progress: f64) -> Self {
        let mix = |from: f64, to: f64| from + (to - from) * progress;
        let point = |from: Point, to: Point| (mix(from.0, to.0), mix(from.1, to.1));
        let size = |from: Point, to: Point| {
            let (width, height) = point(from, to);
            (width.max(0.0), height.max(0.0))
        };
        Self {
            centre: point(self.centre, other.centre),
            size: size(self.size, other.size),
            degrees: self.degrees + self.turn_to(other) * progress,
            radius: mix(self.radius, other.radius).max(0.0),
            em: self.em.zip(other.em).map(|(from, to)| size(from, to)),
            ..*self
        }
    }

    /// The box that takes this side, whose `own` box is given, to `target`. `outer` maps its parent to the list. `None`: a
    /// scale is 0.
    fn moved_to(&self, target: &Self, own: &Posed, outer: &Homography) -> Option<Moved> {
        let settle = |value: f64, own: f64| {
            if (value - own).abs() < EPSILON {
                own
            } else {
                value
            }
        };
        let ems = self.em.zip(target.em);
        let growth = ems.map_or((1.0, 1.0), |(own, em)| (em.0 / own.0, em.1 / own.1));
        let scale = (self.scale.0 * growth.0, self.scale.1 * growth.1);
        let shorter_scale = scale.0.abs().min(scale.1.abs());
        let size = match self.lines {
            Some(_) => own.size,
            None => (
                settle(target.size.0 / scale.0.abs(), own.size.0),
                settle(target.size.1 / scale.1.abs(), own.size.1),
            ),
        };
        let keeps_corners = self.lines.is_some() && (ems.is_none() || shorter_scale == 0.0);
        let radius = if keeps_corners {
            own.radius
        } else {
            settle(target.radius / shorter_scale, own.radius)
        };
        let middle = self.lines.unwrap_or((size.0 / 2.0, size.1 / 2.0));
        let (sin, cos) = sin_cos_degrees(target.degrees);
        let mut transform = Homography {
            a: cos * scale.0,
            b: sin * scale.0,
            c: -sin * scale.1,
            d: cos * scale.1,
            ..Homography::IDENTITY
        };
        let offset = transform.apply(middle);
        transform.e = target.centre.0 - offset.0;
        transform.f = target.centre.1 - offset.1;
        let detail = match self.lines {
            Some(_) => raster_step(growth.0.max(growth.1) - EPSILON),
            // The box of an element that is scaled far down becomes far larger than it is shown.
            None => (own.size.0 * own.size.1 / (size.0 * size.1))
                .sqrt()
                .max(OVERSAMPLING * scale.0.abs().max(scale.1.abs()))
                .min(1.0),
        };
        let is_finite = (size.0 + size.1 + radius + transform.e + transform.f).is_finite();
        is_finite.then_some(Moved {
            size,
            transform: transform.then(&outer.inverse()?),
            radius,
            detail,
            is_resized: size != own.size,
        })
    }
}

/// What `morph` does in `frame` to the elements of both its sides.
pub(crate) fn moves(timeline: &Timeline, morph: &Morph, frame: FrameIndex) -> Option<Moves> {
    let passage = &morph.passage;
    let mut frames = timeline.passages_at(frame);
    let elapsed = frames.find(|one| *one == passage)?.progress(frame);
    let easing = timeline.transition_of(passage)?.easing;
    let progress = easing.map_or(elapsed, |easing| easing.apply(elapsed));
    let mut walk = Walk {
        morph,
        places: Places::new(timeline, timeline.list_of(passage), frame),
        targets: BTreeMap::new(),
        moves: Moves::new(),
    };
    for pair in &morph.pairs {
        if let Some([from, to]) = walk.places.poses(*pair) {
            let target = from.towards(&to, progress);
            walk.targets.insert(pair[0], (from, target));
            walk.targets.insert(pair[1], (to, target));
        }
    }
    for side in [passage.from, passage.to] {
        let side = timeline.composition.elements.get(side)?;
        walk.visit(side, &Homography::IDENTITY, None);
    }
    Some(walk.moves)
}

/// The descent from a side to its pairs, whose parents may have moved.
struct Walk<'a> {
    morph: &'a Morph,
    places: Places<'a>,
    /// The own pose of each paired element, and that of its pair.
    targets: BTreeMap<usize, (Pose, Pose)>,
    moves: Moves,
}

impl Walk<'_> {
    /// `outer` maps the parent's content to the list. `container` is the parent's size, if the element follows a change of that.
    fn visit(
        &mut self,
        element: &Element,
        outer: &Homography,
        container: Option<Point>,
    ) -> Option<()> {
        let timeline = self.places.timeline;
        // Only pairs and their scenes have been placed.
        if container.is_none() && !self.places.known.contains_key(&element.index) {
            return None;
        }
        let Place { posed, time, .. } = self.places.of(element)?;
        let own = Moved::of(&posed, &posed);
        let moved = match self.targets.get(&element.index) {
            Some((pose, target)) => pose.moved_to(target, &posed, outer),
            None => container
                .and_then(|container| timeline.posed_in(element, container, time))
                .map(|resized| Moved::of(&resized, &posed)),
        };
        let moved = moved.filter(|moved| moved.differs(&own));
        self.moves.extend(moved.map(|moved| (element.index, moved)));
        let has_percentages =
            element.scene()?.flex.is_none() && !self.morph.rigid.contains(&element.index);
        let Moved {
            size,
            transform,
            is_resized,
            ..
        } = moved.unwrap_or(own);
        let content = content_to_box(timeline, element, &posed, size, time);
        let content = content.then(&transform).then(outer);
        let container = (has_percentages && is_resized).then_some(size);
        for child in timeline.composition.children(Some(element.index)) {
            self.visit(child, &content, container);
        }
        Some(())
    }
}
