//! Outlines that are indexed by arc length.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use kurbo::{Affine, Line, ParamCurve as _, ParamCurveArclen as _, PathEl, PathSeg, Point};

use crate::scene::Graphic;

/// The error of a segment's length, as a fraction of the view box.
const ACCURACY: f64 = 1e-7;
/// The tangent is the chord over this much of a segment's parameter to each side: a derivative can be 0 at an end.
const TANGENT_STEP: f64 = 1e-4;
/// The cache is emptied beyond this many segments, about 9 MB.
const MAX_CACHED_SEGMENTS: usize = 100_000;

/// A point of an outline.
#[derive(Clone, Copy)]
pub(crate) struct Spot {
    pub(crate) point: Point,
    pub(crate) tangent: Line,
}

#[derive(Debug)]
struct Segment {
    curve: PathSeg,
    /// The outline's length before and after it.
    start: f64,
    end: f64,
}

/// An outline in view box units.
#[derive(Debug)]
pub(crate) struct Measured {
    first_point: Option<Point>,
    /// Those that have a length.
    segments: Vec<Segment>,
    accuracy: f64,
    to_box: Affine,
}

impl Measured {
    pub(crate) fn new(graphic: &Graphic, size: (f64, f64)) -> Self {
        let outline = graphic.outline(size);
        let [_, _, width, height] = graphic.view_box;
        let accuracy = ACCURACY * width.max(height).max(1.0);
        let mut segments = Vec::new();
        let mut start = 0.0;
        for curve in outline.segments() {
            let end = start + curve.arclen(accuracy);
            if end - start > accuracy {
                segments.push(Segment { curve, start, end });
                start = end;
            }
        }
        let scale = |pixels: f64, units: f64| if units > 0.0 { pixels / units } else { 1.0 };
        Self {
            first_point: outline.elements().first().and_then(PathEl::end_point),
            segments,
            accuracy,
            to_box: Affine::scale_non_uniform(scale(size.0, width), scale(size.1, height)),
        }
    }

    /// The spot at a `fraction` of the length, in the box. At a corner or a move, it is on the segment that ends there.
    /// `None`: the outline has no point.
    pub(crate) fn at(&self, fraction: f64) -> Option<Spot> {
        let length = fraction * self.segments.last().map_or(0.0, |last| last.end);
        let index = self
            .segments
            .partition_point(|segment| segment.end < length);
        let Some(Segment { curve, start, .. }) = self.segments.get(index) else {
            let point = self.to_box * self.first_point?;
            return Some(Spot {
                point,
                tangent: Line::new(point, point),
            });
        };
        let parameter = curve.inv_arclen(length - start, self.accuracy);
        let near = |step: f64| self.to_box * curve.eval((parameter + step).clamp(0.0, 1.0));
        Some(Spot {
            point: near(0.0),
            tangent: Line::new(near(-TANGENT_STEP), near(TANGENT_STEP)),
        })
    }
}

/// The outlines that a timeline has measured, so that followers and frames share that work. It is no part of the
/// timeline's value: all caches are equal, and a clone is empty.
#[derive(Debug, Default)]
pub(crate) struct OutlineCache(Mutex<Entries>);

#[derive(Debug, Default)]
struct Entries {
    /// By element index and the bits of its size.
    outlines: BTreeMap<(usize, [u64; 2]), Arc<Measured>>,
    segments: usize,
}

impl OutlineCache {
    pub(crate) fn get(
        &self,
        element: usize,
        size: (f64, f64),
        measure: impl FnOnce() -> Measured,
    ) -> Arc<Measured> {
        let key = (element, [size.0, size.1].map(f64::to_bits));
        let mut entries = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(outline) = entries.outlines.get(&key) {
            return Arc::clone(outline);
        }
        if entries.segments > MAX_CACHED_SEGMENTS {
            *entries = Entries::default();
        }
        let outline = Arc::new(measure());
        entries.segments += outline.segments.capacity() + 1;
        entries.outlines.insert(key, Arc::clone(&outline));
        outline
    }
}

impl Clone for OutlineCache {
    fn clone(&self) -> Self {
        Self::default()
    }
}

impl PartialEq for OutlineCache {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}
