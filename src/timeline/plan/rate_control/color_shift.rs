//! Detects flat areas whose colour changes gradually: by keyframes, a fade, a colour adjustment or a dissolve.

use framelane_composition::Rgba;
use shaders::catalogue::Mixing;
use shaders::programs::ramp::Shape;
use shaders::raster::Pass;

use super::classifier::LARGE_SHARE;
use crate::plan::content::{encoded, moment};
use crate::scene::{Change, Layer};

/// A shift changes so many frames in a row. A cut changes one.
const MIN_FRAMES: u32 = 3;

/// What the colour of an area depends on. Unlike a texture's state, it ignores movement.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Paint(Vec<u8>);

impl Paint {
    /// The paint inside `layer`, which is in a scene with this one and may take part in a `change`.
    pub(super) fn within(&self, layer: &Layer, change: Option<&Change>) -> Self {
        let grades: Vec<_> = layer
            .passes
            .iter()
            .filter(|pass| matches!(pass, Pass::Grade(_)))
            .collect();
        let dissolve = change.and_then(dissolve_progress);
        // A layer that changes no colour may come and go, as that of a motion blur does.
        if layer.opacity >= 1.0 && grades.is_empty() && dissolve.is_none() {
            return self.clone();
        }
        self.with(&(layer.opacity, grades, dissolve))
    }

    pub(super) fn with(&self, part: &impl serde::Serialize) -> Self {
        Self([self.0.as_slice(), &encoded(part).unwrap_or_default()].concat())
    }
}

/// `None`: the transition moves an edge or the layers, and leaves their colours alone.
fn dissolve_progress(change: &Change) -> Option<f64> {
    let Some(Mixing::Pixels(mix)) = change.transition.mixing else {
        return None;
    };
    (mix(&moment(change)).ramp.shape == Shape::Even).then_some(change.progress)
}

/// Takes the flat areas of a segment, frame by frame.
#[derive(Default)]
pub(super) struct ColorShift {
    /// The sorted paints of the previous frame.
    previous: Option<Vec<Paint>>,
    current: Vec<Paint>,
    /// The share of the canvas that has a new paint in the current frame.
    changed_share: f64,
    /// The latest frames in a row in which that share is large, up to [`MIN_FRAMES`].
    changed_frames: u32,
}

impl ColorShift {
    /// An area of one `color`, which covers `share` of the canvas.
    pub(super) fn add_fill(&mut self, color: Rgba, paint: &Paint, share: f64) {
        if color.a > 0 {
            self.add(paint.with(&color), share);
        }
    }

    pub(super) fn add(&mut self, paint: Paint, share: f64) {
        if let Some(previous) = &self.previous
            && previous.binary_search(&paint).is_err()
        {
            self.changed_share += share;
        }
        self.current.push(paint);
    }

    pub(super) fn end_frame(&mut self) {
        let is_large = std::mem::take(&mut self.changed_share) >= LARGE_SHARE;
        if !self.is_found() {
            self.changed_frames = if is_large { self.changed_frames + 1 } else { 0 };
        }
        let mut paints = std::mem::take(&mut self.current);
        paints.sort_unstable();
        self.previous = Some(paints);
    }

    pub(super) fn is_found(&self) -> bool {
        self.changed_frames == MIN_FRAMES
    }
}
