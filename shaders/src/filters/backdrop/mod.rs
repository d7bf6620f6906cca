//! Filters of the canvas below a shape.

use serde::{Deserialize, Serialize};

use crate::filter::{Filter, Node, kernels};

/// Bounds the filter of a shape that is scaled far up, in pixels.
const MAX_LENGTH: f64 = 2000.0;

/// What a shape does to the canvas below it. Lengths are canvas pixels.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Backdrop {
    /// The sigma of a Gaussian blur.
    pub sigma: f64,
    /// The cell size of a mosaic.
    pub cell: f64,
}

impl Backdrop {
    /// How far beyond the shape it reads.
    #[must_use]
    pub fn reach(&self) -> f64 {
        3.0 * self.sigma.min(MAX_LENGTH)
    }

    /// Its inputs are the canvas and the shape's mask, and its output replaces the canvas.
    #[must_use]
    pub fn filter(&self) -> Filter {
        let (sharp, side) = (Node::source(), self.cell.min(MAX_LENGTH).round());
        let mut filtered = sharp.clone();
        if side > 1.0 {
            filtered = kernels::Mosaic {
                means: filtered.block_means(side),
                side,
            }
            .node();
        }
        let filtered = filtered.blur(self.sigma.min(MAX_LENGTH));
        kernels::Backdrop {
            sharp,
            filtered,
            mask: Node::input(1),
        }
        .finish()
    }
}
