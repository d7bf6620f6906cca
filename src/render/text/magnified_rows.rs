//! Baselines and line backgrounds of a text in a moving camera.

use framelane_timeline::scene::BaselineGrid;

use super::layout::{Glyph, narrow};

/// Positions are rounded to this many steps per pixel, so that those on a whole pixel are exact.
const STEPS: f64 = 256.0;

/// A [`BaselineGrid`] in a text's raster.
#[derive(Debug, Clone, Copy)]
pub(super) struct MagnifiedRows {
    pub(super) grid: BaselineGrid,
    /// The top of the lines in the box.
    pub(super) top: f64,
    /// Pixels per unit of the box.
    pub(super) detail: f64,
    /// The position of the box's top edge, in pixels.
    pub(super) fraction: f64,
}

impl MagnifiedRows {
    /// The pixel position of the grid's edge that is nearest to `y` below the top of the lines, after a `bias` in its rows.
    pub(super) fn nearest(self, y: f64, bias: f64) -> f64 {
        let pixels = self.grid.nearest(self.top + y, bias) * self.detail + self.fraction;
        (pixels * STEPS).round() / STEPS
    }

    /// A glyph in pixels, whose `drop` leads from the baseline that the rasteriser rounds to the one on the grid.
    pub(super) fn place(self, glyph: &Glyph) -> Glyph {
        let mut enlarged = glyph.enlarged(self.detail);
        let origin = self.fraction + self.top * self.detail;
        let rounded = (f64::from(enlarged.y) + origin).round();
        enlarged.drop += narrow(self.nearest(f64::from(glyph.y), 0.0) - rounded);
        enlarged
    }
}
