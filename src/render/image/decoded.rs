//! An image as its decoder returns it. ICC conversion and EXIF rotation come last, so that they run on reduced pixels.

use bytes::Bytes;
use framelane_media::Frame;
use image::metadata::Orientation;
use image::{DynamicImage, RgbaImage};
use shaders::programs::composite::cpu::is_opaque;

use super::downscale::{downscale, fitted};
use super::reduce::{Level, Packed};
use super::{Still, turns_sideways};
use crate::icc;
use crate::pixels::{index, rgba_frame};

/// The side of the squares in which an image is rotated, so that their rows stay in the CPU's cache.
const TILE: usize = 64;

/// A decoded image at its full size.
#[derive(Debug, Clone)]
pub(crate) struct Decoded {
    pixels: Packed,
    /// An RGB profile that is yet to be applied. Only opaque images have one.
    profile: Option<Vec<u8>>,
    pub(super) orientation: Orientation,
    pub(super) is_damaged: bool,
}

impl Decoded {
    /// `image` has straight alpha. `jpeg` is its file, if that is a JPEG.
    pub(super) fn new(
        mut image: DynamicImage,
        mut profile: Option<Vec<u8>>,
        jpeg: Option<&[u8]>,
    ) -> Self {
        let is_opaque_rgb = match &image {
            DynamicImage::ImageRgba8(rgba) => is_opaque(rgba),
            other => other.color().has_color() && !other.color().has_alpha(),
        };
        if let Some(profile) = profile.take_if(|profile| !(is_opaque_rgb && icc::is_rgb(profile))) {
            image = icc::to_srgb(image, &profile, jpeg);
        }
        let size = (image.width(), image.height());
        let (bytes_per_pixel, mut data) = match image {
            DynamicImage::ImageRgb8(rgb) => (3, rgb.into_raw()),
            other => (4, other.into_rgba8().into_raw()),
        };
        let has_alpha = !is_opaque_rgb && bytes_per_pixel == 4 && !is_opaque(&data);
        if has_alpha {
            premultiply(&mut data);
        }
        Self {
            pixels: Packed {
                data: Bytes::from(data),
                size,
                bytes_per_pixel,
                has_alpha,
            },
            profile,
            orientation: Orientation::NoTransforms,
            is_damaged: false,
        }
    }

    pub(super) fn is_opaque(&self) -> bool {
        !self.pixels.has_alpha
    }

    /// Whether all pixels are equal.
    pub(super) fn is_flat(&self) -> bool {
        let Packed {
            data,
            bytes_per_pixel,
            ..
        } = &self.pixels;
        data.get(*bytes_per_pixel..)
            .is_some_and(|rest| data.starts_with(rest))
    }

    pub(crate) fn bytes(&self) -> usize {
        self.pixels.data.len()
    }

    /// The still at its probed size.
    pub(crate) fn into_still(self, max_pixels: u64) -> Still {
        let is_damaged = self.is_damaged;
        Still {
            frame: self.into_frame(max_pixels),
            is_damaged,
        }
    }

    /// The still at `level` of its probed size. `None`: a reduction would be visible.
    pub(crate) fn reduced(&self, level: Level, max_pixels: u64) -> Option<Still> {
        let pixels = self
            .pixels
            .reduced(fitted(self.pixels.size, max_pixels), level)?;
        Some(
            Self {
                pixels,
                ..self.clone()
            }
            .into_still(max_pixels),
        )
    }

    fn into_frame(self, max_pixels: u64) -> Frame {
        let (width, height) = self.pixels.size;
        let mut rgba = self.pixels.into_rgba();
        if let Some(profile) = &self.profile {
            let image =
                RgbaImage::from_raw(width, height, rgba).expect("there are four bytes per pixel");
            rgba = icc::to_srgb(image.into(), profile, None)
                .into_rgba8()
                .into_raw();
        }
        let (mut rgba, whole) = upright(rgba, (width, height), self.orientation);
        let size = fitted(whole, max_pixels);
        downscale(&mut rgba, whole, size);
        rgba_frame(size.0, size.1, rgba)
    }
}

fn premultiply(rgba: &mut [u8]) {
    for [color @ .., alpha] in rgba.as_chunks_mut::<4>().0 {
        for channel in color {
            let product = (u16::from(*channel) * u16::from(*alpha) + 127) / 255;
            *channel = u8::try_from(product).unwrap_or(255);
        }
    }
}

/// The pixels and size after an EXIF orientation. The `image` crate rotates with a cache miss for every pixel.
fn upright(mut rgba: Vec<u8>, size: (u32, u32), orientation: Orientation) -> (Vec<u8>, (u32, u32)) {
    use Orientation::{
        FlipHorizontal, FlipVertical, Rotate90, Rotate180, Rotate270, Rotate270FlipH,
    };

    let mut size = size;
    if turns_sideways(orientation) {
        rgba = transposed(rgba.as_chunks().0, index(size.0), index(size.1));
        size = (size.1, size.0);
    }
    let pixels = rgba.as_chunks_mut::<4>().0;
    if matches!(
        orientation,
        Rotate180 | Rotate270 | Rotate270FlipH | FlipVertical
    ) {
        pixels.reverse();
    }
    if matches!(
        orientation,
        Rotate90 | Rotate270 | FlipHorizontal | FlipVertical
    ) {
        for row in pixels.chunks_exact_mut(index(size.0)) {
            row.reverse();
        }
    }
    (rgba, size)
}

fn transposed(pixels: &[[u8; 4]], width: usize, height: usize) -> Vec<u8> {
    let mut out = vec![[0; 4]; pixels.len()];
    let mut tile = vec![[[0; 4]; TILE]; TILE];
    for top in (0..height).step_by(TILE) {
        let rows = TILE.min(height - top);
        for left in (0..width).step_by(TILE) {
            let columns = TILE.min(width - left);
            // Copying rows first lets their cache misses overlap.
            for (y, row) in tile[..rows].iter_mut().enumerate() {
                row[..columns].copy_from_slice(&pixels[(top + y) * width + left..][..columns]);
            }
            for x in 0..columns {
                for (pixel, row) in out[(left + x) * height + top..][..rows]
                    .iter_mut()
                    .zip(&tile)
                {
                    *pixel = row[x];
                }
            }
        }
    }
    out.into_flattened()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_orientation_equals_that_of_the_image_crate() {
        let stored = RgbaImage::from_fn(131, 70, |x, y| image::Rgba((y << 8 | x).to_le_bytes()));
        for code in 1..=8 {
            let orientation = Orientation::from_exif(code).unwrap();
            let mut expected = DynamicImage::from(stored.clone());
            expected.apply_orientation(orientation);
            let (pixels, size) = upright(stored.to_vec(), stored.dimensions(), orientation);
            assert_eq!(size, (expected.width(), expected.height()), "{code}");
            assert!(pixels == expected.as_bytes(), "{code}");
        }
    }
}
