//! Reduction of large images to a little more than the size that is shown.
//!
//! A Lanczos filter removes only detail that the compositor's tent would remove as well. JPEG's scaled IDCT is not used,
//! because it aliases fine stripes.

use bytes::Bytes;
use framelane_timeline::scene::Layer;
use shaders::cpu::{Axis, Rows};
use shaders::programs::composite::cpu::{pack, unpack};
use shaders::simd;

use crate::pixels::index;
use crate::shown_size;

/// Images of up to this many pixels are cheap enough at their full size.
pub(crate) const SMALL_IMAGE: u64 = 2048 * 2048;
/// The fewest texels per shown pixel. Closer to 1, the tent turns the texel grid into moiré.
pub(crate) const MIN_DENSITY: f64 = 4.0 / 3.0;
/// The sides of each level, in 64ths of the full size. Each has about half the pixels of the previous one. A Ken Burns
/// zoom of a 12 or 24 MP photo on 1920 pixels stays within one level.
const SIDES: [u32; 7] = [64, 49, 35, 24, 17, 12, 8];
/// The lowest PSNR of full-range luma, in dB, between an image and its reduction as the compositor shows them. It
/// has a margin, because a frame may show only the most detailed part.
const MIN_PSNR: f64 = 44.0;
/// One in this many shown rows is compared.
const ROW_INTERVAL: usize = 23;
/// The weights of R, G and B in BT.709.
const LUMA: [f32; 3] = [0.2126, 0.7152, 0.0722];

/// A step of reduction, which the frames of a zoom share.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct Level(usize);

impl Level {
    pub(crate) const FULL: Self = Self(0);

    /// The smallest one that is enough for `layer`, whose upright image has this size.
    pub(crate) fn of(layer: &Layer, full: (u32, u32)) -> Self {
        if u64::from(full.0) * u64::from(full.1) <= SMALL_IMAGE {
            return Self::FULL;
        }
        let Some(shown) = shown_size(layer) else {
            return Self::FULL;
        };
        let is_enough = |level: &Self| {
            let (width, height) = level.size(full);
            (f64::from(width) / shown.0).min(f64::from(height) / shown.1) >= MIN_DENSITY
        };
        (0..SIDES.len())
            .map(Self)
            .rfind(is_enough)
            .unwrap_or(Self::FULL)
    }

    fn size(self, (width, height): (u32, u32)) -> (u32, u32) {
        let side = |length: u32| length.saturating_mul(SIDES[self.0]).div_ceil(SIDES[0]);
        (side(width), side(height))
    }
}

/// RGB or premultiplied RGBA in 8 bits, without padding.
#[derive(Debug, Clone)]
pub(super) struct Packed {
    pub(super) data: Bytes,
    pub(super) size: (u32, u32),
    pub(super) bytes_per_pixel: usize,
    /// Whether any pixel is not opaque.
    pub(super) has_alpha: bool,
}

impl Packed {
    pub(super) fn into_rgba(self) -> Vec<u8> {
        if self.bytes_per_pixel == 4 {
            return self.data.into();
        }
        let mut rgba = vec![0; self.data.len() / 3 * 4];
        simd!(add_alpha(&self.data, &mut rgba));
        rgba
    }

    /// The image at `level` of the size `full`, or at the next larger level if that would be visible, as it can be on
    /// small text and fine patterns. `None`: both would be.
    pub(super) fn reduced(&self, full: (u32, u32), level: Level) -> Option<Self> {
        let (width, height) = level.size(full);
        let largest_shown = [width, height].map(|side| f64::from(side) / MIN_DENSITY);
        let candidates = (1..=level.0).rev().take(2);
        candidates
            .map(|level| self.resized(Level(level).size(full)))
            .find(|reduced| {
                psnr(self.shown(largest_shown), reduced.shown(largest_shown)) >= MIN_PSNR
            })
    }

    fn rows(&self) -> Rows {
        let image = self.clone();
        let width = index(self.size.0);
        let stride = width * self.bytes_per_pixel;
        let channels = if self.has_alpha { 4 } else { 3 };
        let mut rgba = vec![0; width * 4];
        Rows::new((width, index(self.size.1)), channels, move |y, row| {
            let mut pixels = &image.data[y * stride..][..stride];
            if image.bytes_per_pixel == 3 {
                simd!(add_alpha(pixels, &mut rgba));
                pixels = &rgba;
            }
            unpack(pixels, &mut row[..channels]);
        })
    }

    fn resized(&self, size: (u32, u32)) -> Self {
        let horizontal = Axis::lanczos(index(self.size.0), index(size.0));
        let vertical = Axis::lanczos(index(self.size.1), index(size.1));
        let mut rows = self.rows().resample(horizontal, vertical).with_alpha();
        let mut row = rows.buffer();
        let mut rgba = vec![0; rows.width * rows.height * 4];
        for (y, out) in rgba.chunks_exact_mut(rows.width * 4).enumerate() {
            rows.read(y, &mut row);
            pack(&row, out);
        }
        if self.has_alpha {
            // The filter overshoots, but a premultiplied colour must not exceed its alpha.
            for pixel in rgba.as_chunks_mut::<4>().0 {
                *pixel = pixel.map(|channel| channel.min(pixel[3]));
            }
        }
        Self {
            data: rgba.into(),
            size,
            bytes_per_pixel: 4,
            has_alpha: self.has_alpha,
        }
    }

    /// The image as the compositor scales it.
    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "positive, and less than the image's size"
    )]
    fn shown(&self, [width, height]: [f64; 2]) -> Rows {
        let tent = |texels: u32, pixels: f64| {
            let step = f64::from(texels) / pixels;
            Axis::tent(
                pixels.ceil() as usize,
                (step / 2.0, step),
                step,
                (0, i64::from(texels) - 1),
            )
        };
        self.rows()
            .resample(tent(self.size.0, width), tent(self.size.1, height))
            .with_alpha()
    }
}

#[inline(always)]
fn add_alpha(rgb: &[u8], rgba: &mut [u8]) {
    for (out, &[r, g, b]) in rgba
        .as_chunks_mut::<4>()
        .0
        .iter_mut()
        .zip(rgb.as_chunks::<3>().0)
    {
        *out = [r, g, b, u8::MAX];
    }
}

/// The luma PSNR of a sample of rows, each pixel over black or over white, whichever is worse.
fn psnr(mut original: Rows, mut reduced: Rows) -> f64 {
    let mut expected = original.buffer();
    let mut found = reduced.buffer();
    let mut squares = 0.0;
    let mut pixels = 0;
    for y in (0..original.height).step_by(ROW_INTERVAL) {
        original.read(y, &mut expected);
        reduced.read(y, &mut found);
        let errors = (0..original.width).map(|x| {
            let [r, g, b, alpha] = [0, 1, 2, 3].map(|n| found[n][x] - expected[n][x]);
            let luma = LUMA[0] * r + LUMA[1] * g + LUMA[2] * b;
            f64::from(luma.abs().max((luma - alpha).abs()))
        });
        squares += errors.map(|error| error * error).sum::<f64>();
        pixels += original.width;
    }
    -10.0 * libm::log10(squares / pixels as f64)
}
