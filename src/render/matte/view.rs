//! The part of a source that the model sees: what a layer's crop and zoom show of it.

use std::ops::Range;

use framelane_timeline::scene::{Layer, Rect};

use super::map::{Part, Size};
use crate::pixels::whole;

/// The length of a side of the source, in the units of a [`View`].
const SIDE: usize = 1 << 16;
/// The edges of a view lie on a grid with at least this many steps along its side, so that the frames of an animated
/// crop or zoom share it.
const MIN_STEPS: f64 = 16.0;
/// What the compositor's filter may read beyond the box, as a fraction of the box.
const FILTER_MARGIN: f64 = 1.0 / 64.0;

/// The start and end of its columns, and of its rows. It depends on the layer alone.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct View([[usize; 2]; 2]);

impl View {
    /// All of the source.
    pub const WHOLE: Self = Self([[0, SIDE]; 2]);

    /// The layer's crop, and within that, what its zoom leaves in the box. `cover` alone cuts only one axis, and does
    /// not make a person much larger.
    #[must_use]
    pub fn of(layer: &Layer) -> Self {
        let shown = |area: Rect| {
            [
                in_box(area.x, area.width, layer.size.0),
                in_box(area.y, area.height, layer.size.1),
            ]
        };
        let at_rest = shown(layer.area);
        let moved = shown(layer.camera.sees(layer.area, layer.size));
        let mut spans = [0, 1].map(|axis| {
            at_rest[axis].start.min(moved[axis].start)..at_rest[axis].end.max(moved[axis].end)
        });
        if spans.contains(&(0.0..1.0)) {
            spans = [0.0..1.0, 0.0..1.0];
        }
        let [columns, rows] = spans;
        let axis = |span, crop_start: f64, crop_length: f64| {
            let [start, end] = snapped(span, crop_start, crop_length, MIN_STEPS);
            if layer.is_resizing {
                return [start, end];
            }
            // A body that ends inside the view, at the edge of a webcam's image, gets a soft outline there.
            let [first, last] = snapped(0.0..1.0, crop_start, crop_length, SIDE as f64);
            let start = start.clamp(first, last - 1);
            [start, end.clamp(start + 1, last)]
        };
        Self([
            axis(columns, layer.part.x, layer.part.width),
            axis(rows, layer.part.y, layer.part.height),
        ])
    }

    /// Its pixels in a frame of `size`, at least one.
    pub(super) fn pixels(self, size: Size) -> Part {
        let span = |[start, end]: [usize; 2], length: usize| {
            start * length / SIDE..(end * length).div_ceil(SIDE)
        };
        [span(self.0[0], size.0), span(self.0[1], size.1)]
    }
}

/// The fractions of content at `start` that lie in a box.
fn in_box(start: f64, length: f64, box_length: f64) -> Range<f64> {
    let margin = FILTER_MARGIN * box_length;
    let fraction = |position: f64| ((position - start) / length).clamp(0.0, 1.0);
    fraction(-margin)..fraction(box_length + margin)
}

/// The grid lines around a `span` of a crop, which is in fractions of the source. At least `steps` cells lie between them,
/// unless they would be smaller than a unit.
fn snapped(span: Range<f64>, crop_start: f64, crop_length: f64, steps: f64) -> [usize; 2] {
    let [start, end] =
        [span.start, span.end].map(|edge| (crop_start + edge * crop_length) * SIDE as f64);
    let step = libm::exp2(libm::log2((end - start) / steps).floor()).max(1.0);
    let units = |cells: f64| usize::try_from(whole(cells * step)).unwrap_or(0);
    let first = units((start / step + 1e-9).floor()).min(SIDE - 1);
    [
        first,
        units((end / step - 1e-9).ceil()).clamp(first + 1, SIDE),
    ]
}
