//! Mosaic on the CPU: a box reduction, then nearest-neighbour enlargement.

use crate::cpu::{Axis, Rows};

pub(crate) fn apply(input: Rows, side: u32) -> Rows {
    let side = side.max(1) as usize;
    let mean = |length: usize| {
        Axis::new(length.div_ceil(side), Axis::all(length), |cell| {
            let count = side.min(length - cell * side);
            (
                (cell * side) as i64,
                std::iter::repeat_n(1.0 / count as f64, count),
            )
        })
    };
    let repeat =
        |length: usize| Axis::new(length, Axis::all(length), |at| ((at / side) as i64, [1.0]));
    let (width, height) = input.size();
    input
        .resample(mean(width), mean(height))
        .resample(repeat(width), repeat(height))
}
