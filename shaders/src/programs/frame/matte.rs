//! The blurred alpha of a shadow's caster on the CPU. It stays at the size at which it was blurred.

use std::sync::Arc;

use crate::cpu::Rows;
use crate::cpu::simd::{lerp, single};
use crate::homography::Homography;
use crate::programs::blur::cpu::REDUCED_MARGIN;

/// One channel, within a ring of zeros.
#[derive(Debug)]
pub struct Matte {
    samples: Vec<f32>,
    width: usize,
    /// Pixels of the caster per sample.
    pitch: f64,
    /// The samples before the caster's first pixel.
    margin: f64,
}

impl Matte {
    /// The single channel `alpha` under a Gaussian blur of `sigma` pixels.
    #[must_use]
    pub fn new(alpha: Rows, sigma: f64) -> Self {
        let (mut rows, factor) = alpha.blur_reduced(sigma);
        let width = rows.width + 2;
        let mut samples = vec![0.0; width * (rows.height + 2)];
        let mut row = rows.buffer();
        for y in 0..rows.height {
            rows.read(y, &mut row);
            samples[(y + 1) * width + 1..][..rows.width].copy_from_slice(&row[0]);
        }
        Self {
            samples,
            width,
            pitch: factor.unwrap_or(1.0),
            margin: 1.0 + factor.map_or(0.0, |_| REDUCED_MARGIN),
        }
    }

    /// Its size in memory.
    #[must_use]
    pub fn bytes(&self) -> usize {
        size_of_val(&self.samples[..])
    }

    /// From the caster's pixels to the samples of a shadow with this `offset`.
    #[must_use]
    pub fn to_sample(&self, offset: (f64, f64)) -> Homography {
        Homography {
            a: 1.0 / self.pitch,
            d: 1.0 / self.pitch,
            e: self.margin - offset.0 / self.pitch,
            f: self.margin - offset.1 / self.pitch,
            ..Homography::IDENTITY
        }
    }

    /// An image of `size`, whose pixels `to_sample` maps to samples without rotation.
    #[must_use]
    pub fn enlarged(self: Arc<Self>, to_sample: &Homography, size: (usize, usize)) -> Rows {
        let (width, height) = (self.width, self.samples.len() / self.width);
        let samples = Rows::new((width, height), 1, move |y, row| {
            row[0].copy_from_slice(&self.samples[y * width..][..width]);
        });
        samples.bilinear(to_sample, size)
    }

    /// The same under rotation and perspective. Every `pitch`-th pixel is sampled, and the others are interpolated.
    #[must_use]
    pub fn warped(
        self: Arc<Self>,
        to_sample: Homography,
        pitch: u32,
        size: (usize, usize),
    ) -> Rows {
        let nodes = |length: usize| length.div_ceil(pitch as usize) + 1;
        let grid = (nodes(size.0), nodes(size.1));
        let pitch = f64::from(pitch);
        let coarse = Rows::new(grid, 1, move |y, row| {
            for (x, out) in row[0].iter_mut().enumerate() {
                let node = (x as f64 * pitch, y as f64 * pitch);
                let is_seen = to_sample.weight(node) > 0.0;
                *out = if is_seen {
                    self.at(to_sample.apply(node))
                } else {
                    0.0
                };
            }
        });
        let to_node = Homography {
            a: 1.0 / pitch,
            d: 1.0 / pitch,
            e: 0.5,
            f: 0.5,
            ..Homography::IDENTITY
        };
        coarse.bilinear(&to_node, size)
    }

    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "within the samples"
    )]
    fn at(&self, (x, y): (f64, f64)) -> f32 {
        let (x, y) = (x - 0.5, y - 0.5);
        let is_inside = x >= 0.0 && x < (self.width - 1) as f64 && y >= 0.0;
        let (column, line) = (x as usize, y as usize);
        let first = line.saturating_mul(self.width).saturating_add(column);
        let rest = self.samples.get(first..).unwrap_or_default();
        if !is_inside || rest.len() < self.width + 2 {
            return 0.0;
        }
        let across = single(x - column as f64);
        let above = lerp(rest[0], rest[1], across);
        let below = lerp(rest[self.width], rest[self.width + 1], across);
        lerp(above, below, single(y - line as f64))
    }
}
