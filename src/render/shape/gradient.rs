//! Gradients by <https://www.w3.org/TR/css-images-3/#gradients>, mixed premultiplied and dithered.

use std::ops::Range;

use framelane_composition::{Gradient, GradientKind, Length, RadialGeometry, RadialSize, Rgba};
use kurbo::{Affine, Point, Vec2};
use shaders::cpu::simd::{max, min, to_int};
use shaders::simd;

use super::{SNAP, narrow};
use crate::pixels::whole;
use crate::scanlines::Pixel;

/// The thresholds of ordered dithering, in sixteenths.
const BAYER: [[u8; 4]; 4] = [[0, 8, 2, 10], [12, 4, 14, 6], [3, 11, 1, 9], [15, 7, 13, 5]];

/// The colours up to offset `end`, as a linear function of the offset from `start`.
#[derive(Clone, Copy)]
struct Ramp {
    start: f32,
    end: f32,
    color: [f32; 4],
    slope: [f32; 4],
}

impl Ramp {
    /// The number of leading `offsets` that it contains.
    #[inline(always)]
    fn run_length(&self, offsets: &[f32]) -> usize {
        const BLOCK: usize = 32;
        let contains = |offset: f32| (self.start..self.end).contains(&offset);
        let mut length = 0;
        for block in offsets.as_chunks::<BLOCK>().0 {
            // Unlike `all`, a fold vectorises.
            if !block
                .iter()
                .fold(true, |all, offset| all & contains(*offset))
            {
                break;
            }
            length += BLOCK;
        }
        length
            + offsets[length..]
                .iter()
                .take_while(|offset| contains(**offset))
                .count()
    }

    /// Replaces each pixel by its alpha times the dithered colour at its offset.
    #[inline(always)]
    fn shade(self, pixels: &mut [Pixel], offsets: &[f32], thresholds: &[f32]) {
        for ((pixel, offset), threshold) in pixels.iter_mut().zip(offsets).zip(thresholds) {
            let coverage = (*pixel >> 24) as f32 / 255.0;
            let mut codes = [0; 4];
            for (channel, code) in codes.iter_mut().enumerate() {
                let color = self.color[channel] + self.slope[channel] * (offset - self.start);
                *code = truncated(color * coverage + threshold);
            }
            let [r, g, b, a] = codes;
            *pixel = r.min(a) | g.min(a) << 8 | b.min(a) << 16 | a << 24;
        }
    }
}

/// `value as u8`, in operations that vectorise.
#[inline(always)]
fn truncated(value: f32) -> u32 {
    let value = min(max(value, 0.0), 255.0);
    let nearest = to_int(value);
    nearest.wrapping_sub(u32::from(nearest as f32 > value))
}

/// A gradient on a pixel grid.
pub(super) struct Shading {
    kind: GradientKind,
    ramps: Vec<Ramp>,
    /// From the grid to coordinates in which the offset is a sum or a length.
    to_offset: Affine,
    /// Those coordinates for each column of the first row.
    columns: [Vec<f32>; 2],
    thresholds: [Vec<f32>; 4],
    offsets: Vec<f32>,
}

impl Shading {
    /// The `gradient` of a box of `size`, on a grid with `width` columns. The dither pattern moves with the box.
    pub(super) fn new(
        gradient: &Gradient,
        size: (f64, f64),
        to_grid: Affine,
        width: usize,
    ) -> Self {
        let (center, scale) = match gradient.kind {
            GradientKind::Linear => line(gradient, size),
            GradientKind::Radial => ellipse(gradient, size),
        };
        let to_offset = Affine::scale_non_uniform(scale.x, scale.y)
            * Affine::translate(-center)
            * to_grid.inverse()
            * Affine::translate((0.5, 0.5));
        let [a, b, ..] = to_offset.as_coeffs();
        let origin = to_grid.translation();
        let [first_column, first_row] = [origin.x, origin.y].map(|origin| {
            let phase = whole(-(origin + SNAP).floor()).rem_euclid(4);
            usize::try_from(phase).unwrap_or(0)
        });
        Self {
            kind: gradient.kind,
            ramps: ramps(gradient),
            to_offset,
            columns: [a, b].map(|step| (0..width).map(|x| narrow(x as f64 * step)).collect()),
            thresholds: std::array::from_fn(|y| {
                let row = BAYER[(y + first_row) % 4].iter().cycle().skip(first_column);
                let row = row.map(|threshold| (f32::from(*threshold) + 0.5) / 16.0);
                row.take(width).collect()
            }),
            offsets: vec![0.0; width],
        }
    }

    /// Multiplies the coverage in the alpha of some `columns` of row `y` by the gradient.
    pub(super) fn shade(&mut self, y: usize, columns: Range<usize>, row: &mut [Pixel]) {
        let start = self.to_offset * Point::new(0.0, y as f64);
        let offsets = &mut self.offsets[columns.clone()];
        let steps = self.columns.each_ref().map(|all| &all[columns.clone()]);
        let start = [start.x, start.y].map(narrow);
        simd!(fill_offsets(self.kind, steps, start, offsets));
        let thresholds = &self.thresholds[y % 4][columns.clone()];
        simd!(shade_row(
            &self.ramps,
            &mut row[columns],
            offsets,
            thresholds
        ));
    }
}

#[inline(always)]
fn fill_offsets(kind: GradientKind, steps: [&[f32]; 2], start: [f32; 2], offsets: &mut [f32]) {
    for ((offset, x), y) in offsets.iter_mut().zip(steps[0]).zip(steps[1]) {
        let (x, y) = (start[0] + x, start[1] + y);
        *offset = match kind {
            GradientKind::Linear => x + y + 0.5,
            GradientKind::Radial => (x * x + y * y).sqrt(),
        };
    }
}

/// Shades a row in runs of pixels that share a ramp.
#[inline(always)]
fn shade_row(ramps: &[Ramp], pixels: &mut [Pixel], offsets: &[f32], thresholds: &[f32]) {
    let mut start = 0;
    while let Some(offset) = offsets.get(start) {
        let index = ramps.partition_point(|ramp| ramp.end <= *offset);
        let ramp = ramps[index.min(ramps.len() - 1)];
        let end = start + ramp.run_length(&offsets[start..]).max(1);
        ramp.shade(
            &mut pixels[start..end],
            &offsets[start..],
            &thresholds[start..],
        );
        start = end;
    }
}

/// The middle of a linear gradient, and its change of offset per unit of the box.
fn line(gradient: &Gradient, (width, height): (f64, f64)) -> (Vec2, Vec2) {
    let (sin, cos) = libm::sincos(gradient.angle.to_radians());
    let direction = if gradient.is_diagonal {
        Vec2::new(sin * height, -cos * width).normalize()
    } else {
        Vec2::new(sin, -cos)
    };
    let length = width * direction.x.abs() + height * direction.y.abs();
    (Vec2::new(width, height) / 2.0, direction / length)
}

/// The centre of a radial gradient, and the reciprocals of its radii.
fn ellipse(gradient: &Gradient, (width, height): (f64, f64)) -> (Vec2, Vec2) {
    let RadialGeometry { center, size } = gradient.radial.unwrap_or(RadialGeometry {
        center: (
            Length::Percent(gradient.center.x * 100.0),
            Length::Percent(gradient.center.y * 100.0),
        ),
        size: RadialSize::Reaching {
            is_circle: true,
            is_closest: false,
            is_corner: true,
        },
    });
    let pixels = |x: Length, y: Length| Vec2::new(x.pixels(width), y.pixels(height));
    let center = pixels(center.0, center.1);
    let radii = match size {
        RadialSize::Radii(x, y) => pixels(x, y),
        RadialSize::Reaching {
            is_circle,
            is_closest,
            is_corner,
        } => {
            let pick = if is_closest { f64::min } else { f64::max };
            let x = pick(center.x.abs(), (width - center.x).abs());
            let y = pick(center.y.abs(), (height - center.y).abs());
            match (is_circle, is_corner) {
                (true, true) => Vec2::splat(libm::hypot(x, y)),
                (true, false) => Vec2::splat(pick(x, y)),
                (false, true) => Vec2::new(x, y) * std::f64::consts::SQRT_2,
                (false, false) => Vec2::new(x, y),
            }
        }
    };
    (
        center,
        Vec2::new(radii.x.max(1e-3).recip(), radii.y.max(1e-3).recip()),
    )
}

/// The ramps between the stops, with constant ones before and after them.
fn ramps(gradient: &Gradient) -> Vec<Ramp> {
    const FAR: f32 = 1e12;
    let premultiplied = |Rgba { r, g, b, a }| {
        [r, g, b, 255].map(|channel| f32::from(channel) * f32::from(a) / 255.0)
    };
    let mut stops: Vec<(f32, [f32; 4])> = gradient
        .stops
        .iter()
        .map(|stop| (narrow(stop.offset), premultiplied(stop.color)))
        .collect();
    let [first, last] =
        [stops.first(), stops.last()].map(|stop| stop.map_or([0.0; 4], |stop| stop.1));
    stops.insert(0, (-FAR, first));
    stops.push((FAR, last));
    let ramps = stops
        .windows(2)
        .filter(|pair| pair[0].0 < pair[1].0)
        .map(|pair| {
            let ((start, color), (end, next)) = (pair[0], pair[1]);
            Ramp {
                start,
                end,
                color,
                slope: std::array::from_fn(|channel| {
                    (next[channel] - color[channel]) / (end - start)
                }),
            }
        });
    ramps.collect()
}
