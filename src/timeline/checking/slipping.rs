//! Finds the footage that its own motions or keyframes move from under a resting redaction.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

use framelane_composition::time::MediaTime;
use framelane_composition::{Element, ElementKind};

use crate::Timeline;
use crate::evaluating::footprint::{Footprint, Frames, covers_most, encloses, shared};
use crate::evaluating::stacking::{Kinds, Stacking};

/// The pixels by which footage may move.
const TOLERANCE: f64 = 1.0;
/// Where a run of frames is sampled. The steps are uneven, so that they miss no loop.
const SAMPLES: [u64; 6] = [0, 13, 37, 58, 83, 100];

/// The frames in which elements move within their parents, by element index.
pub(super) struct Moves<'a> {
    stacking: &'a Stacking<'a>,
    known: RefCell<BTreeMap<usize, Vec<Frames>>>,
}

impl<'a> Moves<'a> {
    pub(super) fn new(stacking: &'a Stacking<'a>) -> Self {
        Self {
            stacking,
            known: RefCell::default(),
        }
    }

    /// Whether a filter may be a redaction that slips: it neither fills its frame, nor is the background of a text.
    pub(super) fn can_slip(&self, filter: &Footprint<'_>) -> bool {
        let stacking = self.stacking;
        let scene = stacking.timeline.composition.parent(filter.element);
        let (width, height) = stacking.timeline.canvas();
        let frame = scene.and_then(|scene| stacking.get(scene));
        let frame = frame.map_or([0.0, 0.0, width, height], |scene| scene.bounds);
        let mut texts = stacking.near(
            Kinds::TEXT,
            filter.bounds,
            &filter.own,
            stacking.above(filter),
        );
        !encloses(filter.bounds, frame) && !texts.any(|text| covers_most(filter.bounds, text.ink))
    }

    /// The frames in which `footage` moves under `filter`, if that rests.
    pub(super) fn slips(
        &self,
        filter: &'a Footprint<'a>,
        footage: &'a Footprint<'a>,
    ) -> Vec<Frames> {
        let Some(together) = shared(&filter.own, &footage.own) else {
            return Vec::new();
        };
        let frames = [
            together.start,
            together.start.midpoint(together.end),
            together.end - 1,
        ];
        let is_subject = frames.into_iter().any(|frame| {
            covers_most(
                footage.reach_at(self.stacking.timeline, frame),
                filter.bounds,
            )
        });
        if !is_subject
            || encloses(filter.bounds, footage.bounds)
            || !self.apart(filter, footage).is_empty()
        {
            return Vec::new();
        }
        let moves = self.apart(footage, filter).into_iter();
        moves
            .filter_map(|frames| shared(&frames, &together))
            .filter(|frames| frames.end > frames.start + 1)
            .collect()
    }

    /// The moves of `one` and of its scenes that do not hold `other`.
    fn apart(&self, one: &'a Footprint<'a>, other: &Footprint<'_>) -> Vec<Frames> {
        let mut known = self.known.borrow_mut();
        let mut all = Vec::new();
        let lineage = std::iter::once(one).chain(self.stacking.ancestors(one));
        for part in lineage.take_while(|part| !other.is_part_of(part)) {
            let own = known.entry(part.element.index);
            all.extend_from_slice(own.or_insert_with(|| moves(self.stacking.timeline, part)));
        }
        all
    }
}

/// The runs of frames in which an element's content moves within its parent.
fn moves(timeline: &Timeline, footprint: &Footprint<'_>) -> Vec<Frames> {
    let element = footprint.element;
    let own = &footprint.own;
    if element.follows_face() && matches!(element.kind, ElementKind::Video(_)) {
        return vec![own.clone()];
    }
    let has_motions = element
        .visual()
        .is_some_and(|visual| !visual.motion.is_empty());
    if own.is_empty() || !has_motions && !timeline.composition.overrides(element) {
        return Vec::new();
    }
    let last = own.end - 1;
    let frame = |time: MediaTime| {
        timeline
            .frame_from(time.max(MediaTime::ZERO))
            .clamp(own.start, last)
    };
    let marks = turning_points(timeline, element).into_iter().map(frame);
    let marks = Vec::from_iter(BTreeSet::from_iter(marks.chain([own.start, last])));
    let is_moving = |[first, last]: &&[u64; 2]| {
        let frames =
            BTreeSet::from_iter(SAMPLES.map(|percent| first + (last - first) * percent / 100));
        let mut poses = frames
            .into_iter()
            .filter_map(|frame| corners(timeline, element, frame));
        poses.next().is_some_and(|first| {
            let mut distances = poses.flat_map(|pose| pose.into_iter().zip(first));
            distances.any(|(one, other)| (one.0 - other.0).hypot(one.1 - other.1) > TOLERANCE)
        })
    };
    let runs = marks.array_windows().filter(is_moving);
    runs.map(|[first, last]| *first..last + 1).collect()
}

/// The times at which a motion or a keyframe may start or end a move.
fn turning_points(timeline: &Timeline, element: &Element) -> Vec<MediaTime> {
    let mut times = Vec::new();
    let own = element
        .visual()
        .map(|visual| &visual.motion)
        .zip(timeline.span(element));
    let group = timeline.composition.group_of(element);
    let of_group =
        group.and_then(|group| Some((&group.animations, timeline.groups.span_of(group)?)));
    for (motions, span) in own.into_iter().chain(of_group) {
        for motion in motions {
            let (begin, duration) =
                crate::data::motion_times::times_in(motion, span, timeline.cut_end(element));
            times.extend([begin, begin + duration]);
        }
    }
    if element.is_animated() {
        let start = element.common().time;
        element.clone().visit_key_times(|_, keys| {
            times.extend(keys.iter().map(|key| start + key.time));
        });
    }
    times
}

/// Where three corners of an element's whole source are in its parent. `None`: `frame` does not show it.
fn corners(timeline: &Timeline, element: &Element, frame: u64) -> Option<[(f64, f64); 3]> {
    let at = timeline.time_of(frame);
    let layer = timeline.unclipped_layer(element, at)?;
    let area = layer.camera.sees(layer.area, layer.size);
    let transform = match element.scene() {
        Some(_) => timeline.through_zoom(element, at, layer.transform),
        None => layer.transform,
    };
    let part = layer.part;
    Some([(0.0, 0.0), (1.0, 0.0), (0.0, 1.0)].map(|(x, y)| {
        transform.apply((
            area.x + (x - part.x) / part.width * area.width,
            area.y + (y - part.y) / part.height * area.height,
        ))
    }))
}

#[cfg(test)]
mod tests;
