//! Square cells of one colour each.

pub(crate) mod cpu;

use super::part;
use crate::Shader;
use crate::raster::Raster;
use crate::uniform::uniform;

/// Its module.
pub const SHADER: Shader = Shader {
    name: "cells",
    parts: &[part!("common/fullscreen.wgsl"), part!("cells/cells.wgsl")],
    entries: &["vs_fullscreen", "fs_mean", "fs_cells"],
    uniform: Cells::LAYOUT,
};

uniform! {
    /// Both passes.
    Cells {
        /// Columns and rows of the raster.
        size: [i32; 2],
        /// Pixels along a side of a cell.
        side: i32,
        /// Unused.
        padding: i32,
    }
}

/// Each cell of `side` pixels is the mean of what was there. The grid begins at the top left; the last cells are cut.
pub(crate) fn draw(raster: &Raster, side: u32) -> Raster {
    let side = i64::from(side.max(1));
    let (width, height) = (i64::from(raster.width), i64::from(raster.height));
    let columns = (width + side - 1) / side;
    let rows = (height + side - 1) / side;
    let cells: Vec<[f64; 4]> = (0..rows)
        .flat_map(|row| (0..columns).map(move |column| (column * side, row * side)))
        .map(|(left, top)| {
            let lines = top..(top + side).min(height);
            let places = lines.flat_map(|y| (left..(left + side).min(width)).map(move |x| (x, y)));
            let (sum, count) = places.fold(([0.0; 4], 0.0), |(sum, count): ([f64; 4], f64), at| {
                let pixel = raster.at(at.0, at.1);
                (std::array::from_fn(|n| sum[n] + pixel[n]), count + 1.0)
            });
            sum.map(|channel| channel / count)
        })
        .collect();
    raster.drawn(|x, y| {
        let cell = usize::try_from(y / side * columns + x / side).unwrap_or(0);
        cells.get(cell).copied().unwrap_or_default()
    })
}
