//! Building blocks of the CPU backend.
//!
//! An image is a lazy sequence of planar `f32` [`Rows`]. Every pass wraps the rows of its input, so a whole chain
//! runs on one row while that row is in cache. Each program's kernel is the `cpu.rs` beside its WGSL.

mod channel;
mod resample;
mod rows;
pub mod simd;

pub use channel::Channel;
pub use resample::Axis;
pub(crate) use resample::weighted_sum;
pub use rows::{Row, Rows};
pub(crate) use rows::{RowCache, map_rgb, multiply};

use std::sync::Arc;

use crate::programs::frame::{Matte, Shadow};
use crate::programs::table::Table;
use crate::programs::{blur, cells, grade, lens, table, trail};
use crate::raster::Pass;

/// What a pass may read besides its input rows.
pub trait PassInputs {
    /// The layer's LUT.
    fn lut(&self) -> Option<Arc<Table>>;

    /// One of the layer's earlier frames, 0 being the newest, after `passes` and [`Rows::zoomed`].
    fn history(&mut self, age: usize, passes: &[Pass], zoom: f64) -> Option<Rows>;

    /// The matte of the pass's input.
    fn shadow_matte(&mut self, shadow: &Shadow) -> Arc<Matte>;
}

impl Pass {
    /// Applies the pass to RGB or premultiplied RGBA rows.
    pub fn apply(&self, input: Rows, inputs: &mut dyn PassInputs) -> Rows {
        match self {
            Self::Grade(steps) => grade::cpu::apply(input, steps),
            Self::Blur { sigma } => input.blur(*sigma),
            Self::Box { radius } => input.blur(blur::deviation_of_boxes(*radius)),
            Self::Sharpen { sigma, amount } => blur::cpu::sharpen(input, *sigma, *amount),
            Self::Cells { side } => cells::cpu::apply(input, *side),
            Self::Split { shift } => lens::cpu::split(input, *shift),
            Self::Key(key) => key.apply(input),
            Self::Table { amount } => match inputs.lut() {
                Some(lut) => table::cpu::apply(input, lut, *amount),
                None => input,
            },
            Self::Trail { copies, before } => {
                let echoes = copies
                    .iter()
                    .enumerate()
                    .filter(|(_, (strength, _))| *strength > 0.0)
                    .filter_map(|(age, (strength, zoom))| {
                        Some((inputs.history(age, before, *zoom)?, *strength))
                    });
                echoes.fold(input, trail::cpu::add_echo)
            }
            Self::Filter {
                filter,
                history,
                before,
            } => {
                let earlier = history
                    .iter()
                    .filter_map(|age| inputs.history(*age, before, 1.0));
                filter.apply(std::iter::once(input).chain(earlier).collect())
            }
            Self::Border(border) => border.apply(input),
            Self::Shadow(shadow) => shadow.apply(input, inputs.shadow_matte(shadow)),
            Self::Mask(mask) => mask.apply(input),
        }
    }

    /// Whether the alpha of its output is independent of the colours of its input.
    #[must_use]
    pub fn alpha_ignores_color(&self) -> bool {
        match self {
            Self::Key(_) | Self::Filter { .. } => false,
            Self::Trail { before, .. } => before.iter().all(Self::alpha_ignores_color),
            Self::Grade(_)
            | Self::Blur { .. }
            | Self::Box { .. }
            | Self::Sharpen { .. }
            | Self::Cells { .. }
            | Self::Split { .. }
            | Self::Table { .. }
            | Self::Border(_)
            | Self::Shadow(_)
            | Self::Mask(_) => true,
        }
    }

    /// Whether a pixel's result depends on its colour alone, and not on its position or neighbours.
    #[must_use]
    pub fn maps_colors(&self) -> bool {
        let is_placed = |step: &grade::Step| {
            matches!(step, grade::Step::Vignette { .. } | grade::Step::Noise(..))
        };
        match self {
            Self::Grade(steps) => !steps.iter().any(is_placed),
            Self::Key(_) | Self::Table { .. } => true,
            _ => false,
        }
    }

    /// Whether opaque input gives opaque output.
    #[must_use]
    pub fn preserves_opacity(&self) -> bool {
        match self {
            Self::Filter { filter, .. } => !filter.cuts_alpha,
            Self::Border(_) | Self::Mask(_) => false,
            _ => self.alpha_ignores_color(),
        }
    }
}
