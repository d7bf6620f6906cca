//! Overlays: a layer is converted once to the frames' format with alpha, then blended into each frame's planes.
//! Samples under alpha 0 stay byte-identical.

mod canvas;
mod nv12;
mod seams;
mod sparse;
mod stencil;
#[cfg(test)]
mod twins;

use std::sync::Arc;

use framelane_media::{Frame, PixelFormat, Plane, PlaneBuffer};
use framelane_timeline::YuvColor;
use shaders::cpu::simd::to_code;
use shaders::cpu::{Channel, Rows};
use shaders::programs::planes::cpu::{
    RGB_TO_BT709, blend, multiply, store, store_component, subsample,
};

pub(crate) use self::canvas::Canvas;
pub(crate) use self::sparse::SparseOverlay;
pub(crate) use self::stencil::Stencil;
use super::PixelRect;
use super::pixels::{index, row};

/// A layer in Y, U and V.
#[derive(Debug, Clone)]
pub(crate) enum Overlay {
    Dense(PreparedOverlay),
    Sparse(Arc<SparseOverlay>),
    Stencil(Stencil),
}

impl From<PreparedOverlay> for Overlay {
    fn from(overlay: PreparedOverlay) -> Self {
        Self::Dense(overlay)
    }
}

impl From<SparseOverlay> for Overlay {
    fn from(overlay: SparseOverlay) -> Self {
        Self::Sparse(Arc::new(overlay))
    }
}

/// The premultiplied chroma of 2×2 pixels, with their alpha.
#[derive(Clone, Copy, Default)]
struct Quad {
    alpha: [u8; 4],
    chroma_alpha: u8,
    chroma: [u8; 2],
}

impl Overlay {
    /// The same samples, as whole planes.
    pub(crate) fn dense(self) -> PreparedOverlay {
        match self {
            Self::Dense(overlay) => overlay,
            Self::Sparse(overlay) => overlay.dense(),
            Self::Stencil(stencil) => stencil.under(None),
        }
    }

    /// Its size in memory.
    pub(crate) fn bytes(&self) -> usize {
        match self {
            Self::Dense(overlay) => overlay.bytes(),
            Self::Sparse(overlay) => overlay.bytes(),
            Self::Stencil(stencil) => stencil.bytes(),
        }
    }

    /// The bytes that blending it reads or fills.
    pub(crate) fn blended_bytes(&self) -> usize {
        match self {
            Self::Dense(overlay) => overlay.bytes(),
            Self::Sparse(overlay) => overlay.blended_bytes(),
            Self::Stencil(stencil) => 2 * stencil.bytes(),
        }
    }

    fn at(&self) -> PixelRect {
        match self {
            Self::Dense(overlay) => overlay.at,
            Self::Sparse(overlay) => overlay.at,
            Self::Stencil(stencil) => stencil.at,
        }
    }

    fn has_alpha(&self) -> bool {
        match self {
            Self::Dense(overlay) => !overlay.alpha.is_empty(),
            Self::Sparse(overlay) => overlay.has_alpha,
            Self::Stencil(_) => true,
        }
    }

    /// The quad at an even offset in an I420 overlay that has alpha.
    fn quad(&self, (left, top): (usize, usize)) -> Quad {
        let overlay = match self {
            Self::Dense(overlay) => overlay,
            Self::Sparse(overlay) => return overlay.quad(left, top),
            Self::Stencil(stencil) => return stencil.quad(left, top),
        };
        let chroma = |plane: &Plane| plane.data[top / 2 * plane.stride + left / 2];
        let alpha = &overlay.alpha[0];
        Quad {
            alpha: std::array::from_fn(|n| alpha.data[(top + n / 2) * alpha.stride + left + n % 2]),
            chroma_alpha: chroma(&overlay.alpha[1]),
            chroma: [1, 2].map(|n| chroma(&overlay.color.planes[n])),
        }
    }
}

/// Y, U, V and alpha of premultiplied RGBA on the scale 0–255.
fn yuva([r, g, b, a]: [f32; 4]) -> [f32; 4] {
    let [y, u, v] = RGB_TO_BT709.map(|w| component(w, [r, g, b, a]));
    [y, u, v, a]
}

/// One row of a colour matrix, applied to premultiplied RGBA on the scale 0–255.
#[inline(always)]
fn component(w: [f32; 4], [r, g, b, a]: [f32; 4]) -> f32 {
    r * (w[0] / 255.0) + g * (w[1] / 255.0) + b * (w[2] / 255.0) + a * (w[3] / 255.0)
}

/// A premultiplied RGBA region made ready for blending into frames of one format.
#[derive(Debug, Clone)]
pub struct PreparedOverlay {
    at: PixelRect,
    /// Premultiplied samples.
    pub(crate) color: Frame,
    /// Alpha for each sample of the first plane, and of the chroma planes. Empty if it is opaque.
    alpha: Vec<Plane>,
}

impl PreparedOverlay {
    pub(crate) fn opaque(color: Frame) -> Self {
        Self {
            at: PixelRect::sized(color.width, color.height),
            color,
            alpha: Vec::new(),
        }
    }

    pub(crate) fn from_planes(
        at: PixelRect,
        planes: [Plane; 3],
        alpha: Option<[Plane; 2]>,
    ) -> Self {
        let format = PixelFormat::I420(YuvColor::OUTPUT);
        let color = Frame {
            width: at.width,
            height: at.height,
            format,
            planes: planes.into(),
        };
        Self {
            at,
            color,
            alpha: alpha.map(Vec::from).unwrap_or_default(),
        }
    }

    /// Converts RGB rows to I420. An odd last column or row is doubled.
    pub(crate) fn from_rows(mut rows: Rows, at: PixelRect) -> Self {
        let at = PixelRect {
            x: at.x,
            y: at.y,
            ..PixelRect::sized(at.width, at.height).even()
        };
        let ((width, height), channels) = (at.size(), rows.channels);
        let plane = |pitch: usize| PlaneBuffer::new(width / pitch, height / pitch);
        let (mut planes, mut alpha) = (
            [1, 2, 2].map(plane),
            rows.has_alpha().then(|| [1, 2].map(plane)),
        );
        let mut pair = [rows.buffer(), rows.buffer()];
        let (mut half, mut scratch) = (
            vec![Channel::new(width / 2); channels],
            vec![0.0; width + 2],
        );
        let (last, repeats_edge) = (rows.width - 1, at.x == 0 || !rows.has_alpha());
        for y in 0..height {
            let row = &mut pair[y % 2];
            rows.read(y.min(rows.height - 1), row);
            let luma = planes[0].row(y);
            store_component(&row[..channels], RGB_TO_BT709[0], luma);
            luma[width - 1] = luma[last];
            if let Some([alpha, _]) = &mut alpha {
                let alpha = alpha.row(y);
                store(&row[3], 255.0, alpha);
                alpha[width - 1] = alpha[last];
            }
            if y % 2 == 0 {
                continue;
            }
            for (channel, half) in half.iter_mut().enumerate() {
                subsample(
                    [&pair[0][channel], &pair[1][channel]],
                    repeats_edge,
                    &mut scratch,
                    half,
                );
            }
            for n in [1, 2] {
                store_component(&half, RGB_TO_BT709[n], planes[n].row(y / 2));
            }
            if let Some([_, alpha]) = &mut alpha {
                store(&half[3], 255.0, alpha.row(y / 2));
            }
        }
        Self::from_planes(
            at,
            planes.map(PlaneBuffer::freeze),
            alpha.map(|alpha| alpha.map(PlaneBuffer::freeze)),
        )
    }

    /// The part of an I420 overlay that is within `clip` after moving by `offset`. All coordinates are even.
    pub(crate) fn moved(&self, [x, y]: [i32; 2], clip: PixelRect) -> Option<Self> {
        let read = PixelRect {
            x: clip.x.checked_add_signed(-x)?,
            y: clip.y.checked_add_signed(-y)?,
            ..clip
        };
        let read = read.cut(self.at)?;
        let (left, top) = read.offset_in(self.at);
        let crop = |(n, plane): (usize, &Plane)| {
            let pitch = n.min(1) + 1;
            Plane {
                data: plane
                    .data
                    .slice(top / pitch * plane.stride + left / pitch..),
                ..*plane
            }
        };
        let planes = self.color.planes.iter().enumerate().map(crop).collect();
        Some(Self {
            at: PixelRect {
                x: read.x.checked_add_signed(x)?,
                y: read.y.checked_add_signed(y)?,
                ..read
            },
            color: Frame {
                width: read.width,
                height: read.height,
                format: self.color.format,
                planes,
            },
            alpha: self.alpha.iter().enumerate().map(crop).collect(),
        })
    }

    /// An I420 overlay times the samples of `matte`, which are factors on the scale 0–255. `None`: they do not overlap.
    pub(crate) fn multiplied(&self, matte: &Self) -> Option<Self> {
        let own = self.moved([0, 0], matte.at)?;
        let factors = matte.moved([0, 0], own.at)?.color.planes;
        let product = |plane: &Plane, n: usize| {
            let rect = in_plane(own.at, own.color.format, n);
            let (width, height) = rect.size();
            let mut product = PlaneBuffer::new(width, height);
            for y in 0..rect.height {
                let out = product.row(index(y));
                multiply(row(plane, y, width), row(&factors[n], y, width), out);
            }
            product.freeze()
        };
        let color = [0, 1, 2].map(|n| product(&own.color.planes[n], n));
        let alpha = [0, 1].map(|n| match own.alpha.get(n) {
            Some(alpha) => product(alpha, n),
            None => factors[n].clone(),
        });
        Some(Self::from_planes(own.at, color, Some(alpha)))
    }

    /// An I420 overlay with the opaque `fill` in place of the share of black that `matte` gives, on the scale 0–255.
    /// `None`: they do not overlap.
    pub(crate) fn with_black_replaced(&self, fill: &Self, matte: &Self) -> Option<Self> {
        const BLACK: [f32; 3] = [16.0, 128.0, 128.0];
        let fill = fill.moved([0, 0], matte.at.cut(self.at)?)?;
        let matte = matte.moved([0, 0], fill.at)?;
        let mut planes = Canvas::of(self.color.clone()).take_planes();
        for (n, plane) in planes.iter_mut().enumerate() {
            let rect = in_plane(fill.at, self.color.format, n);
            let (left, top) = rect.offset_in(in_plane(self.at, self.color.format, n));
            for y in 0..rect.height {
                let [fill, matte] = [&fill, &matte]
                    .map(|overlay| row(&overlay.color.planes[n], y, index(rect.width)));
                shaders::simd!(replace(
                    &mut plane.row(top + index(y))[left..],
                    BLACK[n],
                    fill,
                    matte
                ));
            }
        }
        let mut replaced = self.clone();
        replaced.color.planes = planes.into_iter().map(PlaneBuffer::freeze).collect();
        Some(replaced)
    }

    pub(crate) fn bytes(&self) -> usize {
        self.color
            .planes
            .iter()
            .chain(&self.alpha)
            .map(|plane| plane.data.len())
            .sum()
    }

    fn blend_into(&self, planes: &mut [PlaneBuffer], opacity: f32) {
        if let [luma, chroma] = planes {
            nv12::blend_chroma(self, chroma, opacity);
            return self.blend_into(std::slice::from_mut(luma), opacity);
        }
        for (n, (base, color)) in planes.iter_mut().zip(&self.color.planes).enumerate() {
            let rect = in_plane(self.at, self.color.format, n);
            let width = index(rect.width);
            for y in 0..rect.height {
                let base = &mut base.row(index(rect.y + y))[index(rect.x)..][..width];
                let alpha = self.alpha.get(n.min(1)).map(|alpha| row(alpha, y, width));
                blend(base, row(color, y, width), alpha, opacity);
            }
        }
    }
}

#[inline(always)]
fn replace(samples: &mut [u8], old: f32, new: &[u8], shares: &[u8]) {
    for ((sample, new), share) in samples.iter_mut().zip(new).zip(shares) {
        let share = f32::from(*share) * (1.0 / 255.0);
        *sample = to_code(f32::from(*sample) + (f32::from(*new) - old) * share);
    }
}

/// `rect` in the bytes and rows of plane `n`.
fn in_plane(rect: PixelRect, format: PixelFormat, n: usize) -> PixelRect {
    let PixelRect {
        x,
        y,
        width,
        height,
    } = rect;
    match (format, n) {
        (PixelFormat::Rgba, _) => PixelRect {
            x: x * 4,
            width: width * 4,
            ..rect
        },
        (PixelFormat::I420(_), 0) => rect,
        (PixelFormat::I420(_), _) => PixelRect {
            x: x / 2,
            y: y / 2,
            width: width.div_ceil(2),
            height: height.div_ceil(2),
        },
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cpu::frames::Bitmap;
    use crate::pixels::{i420_frame, rgba_frame};
    use crate::yuv::i420_from_rgba;

    fn base() -> Frame {
        let plane = |count: usize, seed: usize| {
            (0..count)
                .map(|n| u8::try_from((n * 7 + seed) % 220).unwrap())
                .collect()
        };
        i420_frame(
            16,
            8,
            YuvColor::OUTPUT,
            [plane(128, 3), plane(32, 90), plane(32, 60)],
        )
    }

    fn at(x: u32, y: u32, width: u32, height: u32) -> PixelRect {
        PixelRect {
            x,
            y,
            width,
            height,
        }
    }

    fn for_planes(overlay: &Frame, at: PixelRect) -> PreparedOverlay {
        PreparedOverlay::from_rows(Bitmap::new(overlay.clone()).all_rows(), at)
    }

    fn blend_over(base: Frame, overlay: &PreparedOverlay) -> Frame {
        let mut canvas = Canvas::of(base);
        canvas.blend(&overlay.clone().into(), 1.0);
        canvas.finish()
    }

    #[test]
    fn a_transparent_overlay_changes_no_byte() {
        let overlay = rgba_frame(8, 4, vec![0; 8 * 4 * 4]);
        let prepared = for_planes(&overlay, at(4, 2, 8, 4));
        let result = blend_over(base(), &prepared);
        for (got, want) in result.planes.iter().zip(&base().planes) {
            assert_eq!(got.data, want.data);
        }
    }

    #[test]
    fn an_opaque_overlay_of_the_whole_canvas_is_its_own_conversion() {
        let pixels: Vec<u8> = (0..16u32 * 8)
            .flat_map(|n| [n * 2 % 256, n * 5 % 256, n * 11 % 256, 255])
            .map(|value| u8::try_from(value).unwrap())
            .collect();
        let overlay = rgba_frame(16, 8, pixels);
        let prepared = for_planes(&overlay, at(0, 0, 16, 8));
        let result = blend_over(base(), &prepared);
        for (got, want) in result.planes.iter().zip(&i420_from_rgba(&overlay).planes) {
            assert_eq!(got.data, want.data);
        }
    }

    #[test]
    fn only_the_touched_rectangle_changes() {
        let overlay = rgba_frame(4, 2, [120, 60, 0, 128].repeat(8));
        let prepared = for_planes(&overlay, at(6, 4, 4, 2));
        let (before, after) = (base(), blend_over(base(), &prepared));
        for y in 0..8 {
            for x in 0..16 {
                let inside = (6..10).contains(&x) && (4..6).contains(&y);
                let n = y * 16 + x;
                let same = before.planes[0].data[n] == after.planes[0].data[n];
                assert!(same || inside, "{x},{y}");
            }
        }
        // 219/255 × (0.2126·120 + 0.7152·60) + 16·128/255 over half of what was there.
        let under = f64::from(before.planes[0].data[4 * 16 + 6]);
        let want = 219.0 / 255.0 * (0.2126 * 120.0 + 0.7152 * 60.0)
            + 16.0 * 128.0 / 255.0
            + under * 127.0 / 255.0;
        assert!((f64::from(after.planes[0].data[4 * 16 + 6]) - want).abs() <= 1.0);
    }

    #[test]
    fn rgba_is_blended_as_it_is() {
        let base = rgba_frame(4, 2, [200, 100, 50, 255].repeat(8));
        let overlay = rgba_frame(2, 1, vec![60, 30, 0, 128, 0, 0, 0, 0]);
        let prepared = PreparedOverlay {
            at: at(1, 1, 2, 1),
            color: overlay,
            alpha: vec![Plane {
                data: vec![128_u8, 128, 128, 128, 0, 0, 0, 0].into(),
                stride: 8,
            }],
        };
        let blended = blend_over(base.clone(), &prepared);
        let mut want = base.planes[0].data.to_vec();
        // 200, 100 and 50 by 127/255, and what lies over them.
        want[20..24].copy_from_slice(&[160, 80, 25, 255]);
        assert_eq!(blended.planes[0].data[..], want);
    }
}
