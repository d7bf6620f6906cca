//! Letters out of focus: the light round them, and what a fast movement makes of them.

use shaders::programs::blur::halvings;

use super::raster::Bounds;
use crate::pixels::round_to_byte;
use framelane_composition::Rgba;

/// Standard deviations of the light round letters in em, each with its share.
const LIGHT: [(f64, f32); 3] = [(0.06, 0.5), (0.16, 0.35), (0.38, 0.35)];
/// A bell curve ends at so many standard deviations.
const REACH: f64 = 3.0;
/// Shorter movements are sampled less often.
const SHORT: f64 = 6.0;

/// Premultiplied RGBA and its place.
pub(super) type Picture = (Bounds, Vec<u8>);

/// The light round letters of `em` pixels, in `color`. Only their opacity counts.
pub(super) fn light((ink, letters): &Picture, em: f64, color: Rgba, window: Bounds) -> Picture {
    let reach = whole((REACH * LIGHT[2].0 * em).ceil()) + 1;
    let around = grown(*ink, reach, reach);
    let around = around.cut(grown(window, reach, reach)).unwrap_or(*ink);
    let mask = Mask::of(*ink, letters, 3, around);
    let mut sum = vec![0.0; mask.values.len()];
    for (sigma, share) in LIGHT {
        let soft = mask.blurred(sigma * em);
        for (sum, value) in sum.iter_mut().zip(soft.values) {
            *sum += share * value;
        }
    }
    let alphas = sum
        .into_iter()
        .map(|part| part.min(1.0) * f32::from(color.a) / 255.0);
    let pixels = alphas.flat_map(|alpha| {
        let channels = [color.r, color.g, color.b, u8::MAX];
        channels.map(|channel| round_to_byte(f64::from(f32::from(channel) * alpha)))
    });
    (around, pixels.collect())
}

/// A picture out of focus.
pub(super) fn blurred((ink, pixels): &Picture, sigma: f64, window: Bounds) -> Picture {
    let reach = whole((REACH * sigma).ceil()) + 1;
    let Some(to) = grown(*ink, reach, reach).cut(window) else {
        return (*ink, pixels.clone());
    };
    let mut soft = vec![[0; 4]; to.width() * to.height()];
    if let Some(color) = only_color(pixels.as_chunks().0) {
        let by_alpha: [[u8; 4]; 256] =
            std::array::from_fn(|alpha| color.map(|share| to_byte(share * float(alpha))));
        let alphas = Mask::of(*ink, pixels, 3, to).blurred(sigma);
        for (pixel, alpha) in soft.iter_mut().zip(alphas.values) {
            *pixel = by_alpha[usize::from(to_byte(alpha * 255.0))];
        }
    } else {
        for channel in 0..4 {
            let mask = Mask::of(*ink, pixels, channel, to).blurred(sigma);
            for (pixel, value) in soft.iter_mut().zip(mask.values) {
                pixel[channel] = to_byte(value * 255.0);
            }
        }
    }
    (to, soft.into_flattened())
}

/// Each channel as a share of alpha, if all `pixels` have that colour within their rounding.
fn only_color(pixels: &[[u8; 4]]) -> Option<[f32; 4]> {
    let densest = pixels.iter().max_by_key(|pixel| pixel[3])?.map(i32::from);
    let has_color = |pixel: &[u8; 4]| {
        let pixel = pixel.map(i32::from);
        (0..3).all(|channel| {
            (pixel[channel] * densest[3] - densest[channel] * pixel[3]).abs() <= densest[3]
        })
    };
    let shares = densest.map(|channel| narrow(f64::from(channel) / f64::from(densest[3].max(1))));
    pixels.iter().all(has_color).then_some(shares)
}

/// A picture that moves by `length` pixels along its rows while it is seen.
pub(super) fn smeared(picture: Picture, length: f64, window: Bounds) -> Picture {
    smeared_along(picture, length, (1, 0), window)
}

/// A picture that moves by `length` pixels along its columns while it is seen.
pub(super) fn smeared_down(picture: Picture, length: f64, window: Bounds) -> Picture {
    smeared_along(picture, length, (0, 1), window)
}

fn smeared_along(
    (from, pixels): Picture,
    length: f64,
    (across, down): (i32, i32),
    window: Bounds,
) -> Picture {
    let reach = whole((length / 2.0).ceil()) + 1;
    let Some(to) = grown(from, reach * across, reach * down).cut(window) else {
        return (from, pixels);
    };
    let kernel = kernel(length);
    let mut smeared = Vec::with_capacity(to.width() * to.height() * 4);
    for y in to.top..to.bottom {
        for x in to.left..to.right {
            let mut sum = [0.0_f32; 4];
            for (offset, weight) in &kernel {
                let Some(at) = from.offset(x + offset * across, y + offset * down) else {
                    continue;
                };
                let texel = pixels.get(at * 4..at * 4 + 4).unwrap_or_default();
                for (sum, channel) in sum.iter_mut().zip(texel) {
                    *sum += weight * f32::from(*channel);
                }
            }
            smeared.extend(sum.map(|channel| round_to_byte(f64::from(channel))));
        }
    }
    (to, smeared)
}

/// How far the pixels lie that a moving one passes, and how much of each is seen.
fn kernel(length: f64) -> Vec<(i32, f32)> {
    let count = if length < SHORT { 8 } else { 16 };
    let share = 1.0 / f64::from(count);
    let reach = whole((length / 2.0).ceil()) + 1;
    let samples = (0..count).map(|n| ((f64::from(n) + 0.5) * share - 0.5) * length);
    let samples: Vec<f64> = samples.collect();
    let weights = (-reach..=reach).map(|offset| {
        let near = samples
            .iter()
            .map(|at| (1.0 - (at - f64::from(offset)).abs()).max(0.0));
        (offset, narrow(near.sum::<f64>() * share))
    });
    weights.filter(|(_, weight)| *weight > 0.0).collect()
}

/// How much of each pixel is covered, 0–1, row after row; nothing lies beyond.
struct Mask {
    width: usize,
    height: usize,
    values: Vec<f32>,
}

impl Mask {
    /// One channel of a picture in `ink`, as seen in `around`.
    fn of(ink: Bounds, pixels: &[u8], channel: usize, around: Bounds) -> Self {
        let (width, height) = (around.width(), around.height());
        let mut values = vec![0.0; width * height];
        if let Some(shared) = ink.cut(around) {
            for y in shared.top..shared.bottom {
                let from = ink.offset(shared.left, y).unwrap_or(0);
                let to = around.offset(shared.left, y).unwrap_or(0);
                let row = pixels[from * 4..].chunks_exact(4).take(shared.width());
                for (value, texel) in values[to..].iter_mut().zip(row) {
                    *value = f32::from(texel[channel]) / 255.0;
                }
            }
        }
        Self {
            width,
            height,
            values,
        }
    }

    /// A Gaussian blur, a wide one on a smaller mask.
    fn blurred(&self, sigma: f64) -> Self {
        let (count, sigma) = halvings(sigma);
        if count == 0 {
            return self.bell(sigma);
        }
        let mut small = self.halved();
        for _ in 1..count {
            small = small.halved();
        }
        small.bell(sigma).enlarged(1 << count, self)
    }

    fn halved(&self) -> Self {
        let (width, height) = (self.width.div_ceil(2), self.height.div_ceil(2));
        let mut values = vec![0.0; width * height];
        let row_pairs = self.values.chunks(2 * self.width);
        for (to, rows) in values.chunks_mut(width).zip(row_pairs) {
            for row in rows.chunks(self.width) {
                let (pairs, last) = row.as_chunks::<2>();
                for (to, [left, right]) in to.iter_mut().zip(pairs) {
                    *to = *to + left + right;
                }
                to[width - 1] += last.first().unwrap_or(&0.0);
            }
            to.iter_mut().for_each(|sum| *sum /= 4.0);
        }
        Self {
            width,
            height,
            values,
        }
    }

    /// Weighted by a bell curve along both axes.
    fn bell(&self, sigma: f64) -> Self {
        let radius = whole((REACH * sigma).ceil()).max(1);
        let bell = |n: i32| {
            let distance = f64::from(n) / sigma.max(0.1);
            libm::exp(-distance * distance / 2.0)
        };
        let total: f64 = (-radius..=radius).map(bell).sum();
        let weights: Vec<f32> = (-radius..=radius)
            .map(|n| narrow(bell(n) / total))
            .collect();
        let radius = usize::try_from(radius).unwrap_or(0);
        let mut across = vec![0.0; self.values.len()];
        for (row, to) in self
            .values
            .chunks(self.width)
            .zip(across.chunks_mut(self.width))
        {
            // One tap at a time over the whole row, which vectorises.
            for (tap, weight) in weights.iter().enumerate() {
                let to = to.get_mut(radius.saturating_sub(tap)..).unwrap_or_default();
                let from = row.get(tap.saturating_sub(radius)..).unwrap_or_default();
                for (to, value) in to.iter_mut().zip(from) {
                    *to += value * weight;
                }
            }
        }
        let mut values = vec![0.0; self.values.len()];
        for (y, to) in values.chunks_mut(self.width).enumerate() {
            let first = y.saturating_sub(radius);
            let rows = across
                .chunks(self.width)
                .skip(first)
                .take(y + radius + 1 - first);
            for (row, weight) in rows.zip(&weights[radius + first - y..]) {
                for (to, value) in to.iter_mut().zip(row) {
                    *to += value * weight;
                }
            }
        }
        Self { values, ..*self }
    }

    /// As large as `like`, with `scale` pixels for each of its own, and even colours between them.
    fn enlarged(&self, scale: u16, like: &Self) -> Self {
        let axis = |length: usize| -> Vec<(usize, f32)> {
            let places = (0..length).map(|at| {
                let at = (float(at) + 0.5) / f32::from(scale) + 0.5;
                // Counted from one pixel before the first, so that it is never negative.
                let whole = at.floor();
                (index(whole), at - whole)
            });
            places.collect()
        };
        let (columns, rows) = (axis(like.width), axis(like.height));
        // Each row at the full width, between two rows of zeros.
        let mut widened = vec![0.0; like.width * (self.height + 2)];
        let mut padded = vec![0.0; self.width + 2];
        let inner_rows = widened.chunks_mut(like.width).skip(1);
        for (to, row) in inner_rows.zip(self.values.chunks(self.width)) {
            padded[1..=self.width].copy_from_slice(row);
            for (to, &(x, right)) in to.iter_mut().zip(&columns) {
                *to = padded[x] * (1.0 - right) + padded[x + 1] * right;
            }
        }
        let mut values = Vec::with_capacity(like.values.len());
        for (y, below) in rows {
            let (upper, lower) = widened[y * like.width..].split_at(like.width);
            let pairs = upper.iter().zip(lower);
            values.extend(pairs.map(|(upper, lower)| upper * (1.0 - below) + lower * below));
        }
        Self { values, ..*like }
    }
}

#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "the cast saturates"
)]
fn to_byte(value: f32) -> u8 {
    (value + 0.5) as u8
}

fn grown(bounds: Bounds, across: i32, down: i32) -> Bounds {
    Bounds {
        left: bounds.left.saturating_sub(across),
        top: bounds.top.saturating_sub(down),
        right: bounds.right.saturating_add(across),
        bottom: bounds.bottom.saturating_add(down),
    }
}

#[expect(clippy::cast_possible_truncation, reason = "the cast saturates")]
fn whole(value: f64) -> i32 {
    value as i32
}

#[expect(
    clippy::cast_possible_truncation,
    reason = "masks are in single precision"
)]
fn narrow(value: f64) -> f32 {
    value as f32
}

#[expect(clippy::cast_precision_loss, reason = "pixels of a text")]
fn float(at: usize) -> f32 {
    at as f32
}

#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "whole, and not negative"
)]
fn index(at: f32) -> usize {
    at as usize
}

#[cfg(test)]
mod tests {
    use super::*;

    const INK: Bounds = Bounds {
        left: 100,
        top: 100,
        right: 200,
        bottom: 140,
    };
    const WINDOW: Bounds = Bounds {
        left: 0,
        top: 0,
        right: 300,
        bottom: 240,
    };

    fn alpha((bounds, pixels): &Picture, x: i32, y: i32) -> u8 {
        bounds.offset(x, y).map_or(0, |at| pixels[at * 4 + 3])
    }

    #[test]
    fn light_is_strongest_in_the_middle_and_ends() {
        let letters = (INK, vec![u8::MAX; INK.width() * INK.height() * 4]);
        let light = light(
            &letters,
            50.0,
            Rgba {
                r: 200,
                ..Rgba::BLACK
            },
            WINDOW,
        );
        let down = |y: i32| alpha(&light, 150, y);
        assert_eq!((down(120), down(30)), (255, 0));
        // Each blur has a little more than a half there: (0.5 + 0.35 + 0.35) / 2 are 153.
        assert!((155..=168).contains(&down(100)), "{}", down(100));
        let falls: Vec<u8> = (35..=100).map(down).collect();
        assert!(falls.is_sorted(), "{falls:?}");
        // The same on both sides.
        assert!(down(90).abs_diff(down(149)) <= 1);
    }

    #[test]
    fn one_colour_and_several_are_blurred_as_by_the_error_function() {
        let orange = [200, 100, 0, 200];
        let mut mixed = orange.repeat(INK.width() * INK.height());
        mixed[2] = 9;
        for (pixels, is_one) in [
            (orange.repeat(INK.width() * INK.height()), true),
            (mixed, false),
        ] {
            assert_eq!(only_color(pixels.as_chunks().0).is_some(), is_one);
            for sigma in [1.5, 9.0, 21.0] {
                let (bounds, soft) = blurred(&(INK, pixels.clone()), sigma, WINDOW);
                let share = |at: i32, from: i32, to: i32| {
                    let edge =
                        |edge: i32| libm::erf((f64::from(at - edge) + 0.5) / sigma / 2_f64.sqrt());
                    (edge(from) - edge(to)) / 2.0
                };
                for x in bounds.left..bounds.right {
                    let covered = share(x, INK.left, INK.right) * share(135, INK.top, INK.bottom);
                    let pixel = &soft[4 * bounds.offset(x, 135).unwrap()..][..4];
                    for (actual, full) in pixel.iter().zip(orange) {
                        let error = f64::from(*actual) - covered * f64::from(full);
                        assert!(error.abs() < 4.0, "sigma {sigma}, x {x}: {pixel:?}");
                    }
                }
            }
        }
    }

    #[test]
    fn a_movement_keeps_what_is_seen_in_sum() {
        let letters = (INK, vec![u8::MAX; INK.width() * INK.height() * 4]);
        let smeared = smeared(letters, 40.0, WINDOW);
        let row = |x: i32| u32::from(alpha(&smeared, x, 120));
        assert_eq!((row(79), row(150), row(221)), (0, 255, 0));
        assert!(row(99).abs_diff(128) < 10, "{}", row(99));
        let sum: u32 = (0..300).map(row).sum();
        assert!(sum.abs_diff(100 * 255) < 60, "{sum}");
    }
}
