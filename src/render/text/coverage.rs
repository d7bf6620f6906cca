//! Polygons to coverage, by accumulating signed areas. The time is linear in the length of the edges, however many cross
//! one row, as they do in a wide stroke or a long run of joined letters.

use super::edge::{Contour, sides};
use super::paint::pixel;
use super::raster::{Bounds, Stamp};
use crate::shape::add_crossing;

/// The rows that are accumulated together, which bounds the memory.
const STRIP: usize = 128;

/// The part of `polygons` within `window`, by the non-zero rule. Their winding number must have one sign.
#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "coverage is 0 to 1"
)]
pub(super) fn filled(polygons: &[Contour], window: Bounds) -> Option<Stamp> {
    let points = polygons.iter().flatten();
    let [left, top, right, bottom] = points.map(|&[x, y]| [x, y, x, y]).reduce(|a, b| {
        [
            a[0].min(b[0]),
            a[1].min(b[1]),
            a[2].max(b[2]),
            a[3].max(b[3]),
        ]
    })?;
    let bounds = Bounds {
        left: pixel(left.floor()),
        top: pixel(top.floor()),
        right: pixel(right.ceil()),
        bottom: pixel(bottom.ceil()),
    };
    let bounds = bounds.cut(window)?;
    let width = bounds.width();
    let mut mask = vec![0; width * bounds.height()];
    let mut strip = Vec::new();
    let tops = (bounds.top..bounds.bottom).step_by(STRIP);
    for (top, mask) in tops.zip(mask.chunks_mut(STRIP * width)) {
        strip.clear();
        strip.resize(mask.len() / width * (width + 1), 0.0);
        let local = |[x, y]: [f64; 2]| [x - f64::from(bounds.left), y - f64::from(top)];
        for (from, to) in polygons.iter().flat_map(|polygon| sides(polygon)) {
            add_edge(&mut strip, width + 1, local(from), local(to));
        }
        let rows = mask.chunks_exact_mut(width);
        for (row, changes) in rows.zip(strip.chunks_exact(width + 1)) {
            let mut winding = 0.0_f32;
            for (covered, change) in row.iter_mut().zip(changes) {
                winding += change;
                // The cast saturates.
                *covered = (winding.abs() * 255.0 + 0.5) as u8;
            }
        }
    }
    Some(Stamp::Mask(bounds, mask))
}

/// Adds to each pixel how much an edge changes its coverage from that of the pixel to its left.
#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "the casts saturate"
)]
fn add_edge(strip: &mut [f32], stride: usize, from: [f64; 2], to: [f64; 2]) {
    let (upper, lower, sign) = if from[1] < to[1] {
        (from, to, 1.0)
    } else {
        (to, from, -1.0)
    };
    if lower[1] <= 0.0 || lower[1] - upper[1] < 1e-9 {
        return;
    }
    let slope = (lower[0] - upper[0]) / (lower[1] - upper[1]);
    let mut y = upper[1].max(0.0);
    let mut x = upper[0] + (y - upper[1]) * slope;
    let mut row = y as usize;
    while y < lower[1]
        && let Some(changes) = row
            .checked_mul(stride)
            .and_then(|start| strip.get_mut(start..)?.get_mut(..stride))
    {
        row += 1;
        let next_y = lower[1].min(row as f64);
        let next_x = upper[0] + (next_y - upper[1]) * slope;
        add_crossing(changes, x.min(next_x), x.max(next_x), sign * (next_y - y));
        (x, y) = (next_x, next_y);
    }
}
