//! Tone mapping after resampling, so that its cost depends on the pixels drawn and not on the source's.

use shaders::cpu::{Axis, Rows};
use shaders::programs::planes::cpu::load;
use shaders::simd;

use super::convert::{Scale, normalise};
use super::{ColorDecision, Layout};
use crate::{Frame, PixelFormat, Plane, PlaneBuffer, Window, WindowAxis};

/// The share of the source's pixels above which resampling first saves nothing.
const MAX_SHARE: f64 = 0.75;
/// Crop edges this close to a pixel's edge are on it, as in the compositor.
const SNAP: f64 = 1e-7;

/// `window` of a progressive planar YUV frame, tone-mapped to RGBA. `None`: the frame has another layout, needs no tone
/// mapping, or is cheaper to convert whole.
pub(crate) fn tone_mapped_window(
    planes: &[Plane],
    layout: Layout,
    (width, height): (u32, u32),
    decision: &ColorDecision,
    window: &Window,
) -> Option<Frame> {
    let (halves_columns, halves_rows) = layout.halved()?;
    let is_planar = planes.len() == 3 && layout != Layout::Y41b;
    let pixels = f64::from(window.columns.pixels) * f64::from(window.rows.pixels);
    let is_cheaper = pixels <= MAX_SHARE * f64::from(width) * f64::from(height);
    if !(is_planar && is_cheaper && decision.needs_lut()) {
        return None;
    }
    let luma = [tent(&window.columns, width), tent(&window.rows, height)];
    // Chroma is upsampled as in `to_frame`: left-sited columns are interpolated, and rows repeat.
    let mut chroma = luma.clone();
    if halves_columns {
        chroma[0] = upsampling(width, |x| x as f64 / 2.0).followed_by(&luma[0]);
    }
    if halves_rows {
        chroma[1] = upsampling(height, |y| (y / 2) as f64).followed_by(&luma[1]);
    }
    let bits = layout.bits();
    let scale = Scale::new(bits, decision.full_range);
    let mut components = [
        (filtered(&planes[0], bits, luma), scale.of_luma()),
        (
            filtered(&planes[1], bits, chroma.clone()),
            scale.of_chroma(),
        ),
        (filtered(&planes[2], bits, chroma), scale.of_chroma()),
    ];
    let (columns, rows) = components[0].0.size();
    let mut row = components[0].0.buffer();
    let mut coded = [(); 3].map(|()| vec![0.0; columns]);
    let mut rgba = PlaneBuffer::new(columns * 4, rows);
    for y in 0..rows {
        for ((component, scale), out) in components.iter_mut().zip(&mut coded) {
            component.read(y, &mut row);
            simd!(normalise(&row[0][..], *scale, out));
        }
        simd!(decision.lut().apply(&coded, rgba.row(y).as_chunks_mut().0));
    }
    Some(Frame {
        width: window.columns.pixels,
        height: window.rows.pixels,
        format: PixelFormat::Rgba,
        planes: vec![rgba.freeze()],
    })
}

/// The compositor's filter for an axis of `length` source pixels.
#[expect(clippy::cast_possible_truncation, reason = "clamped to the frame")]
fn tent(axis: &WindowAxis, length: u32) -> Axis {
    let length = f64::from(length);
    let [start, end] = axis.edges.map(|edge| edge * length);
    let step = (end - start) / f64::from(axis.pixels);
    let first = (axis.crop[0] * length + SNAP)
        .floor()
        .clamp(0.0, length - 1.0);
    let last = ((axis.crop[1] * length - SNAP).ceil() - 1.0).clamp(first, length - 1.0);
    Axis::tent(
        axis.pixels as usize,
        (start + step / 2.0, step),
        step.clamp(1.0, length),
        (first as i64, last as i64),
    )
}

/// The filter from subsampled chroma to `length` pixels. `position` gives a pixel's fractional chroma index.
fn upsampling(length: u32, position: fn(usize) -> f64) -> Axis {
    let limits = (0, i64::from(length.div_ceil(2)) - 1);
    Axis::varying_tent(length as usize, limits, |pixel| {
        (position(pixel) + 0.5, 1.0)
    })
}

/// Resamples one plane. Only the samples under the filters are read.
fn filtered(plane: &Plane, bits: u8, [mut horizontal, vertical]: [Axis; 2]) -> Rows {
    let plane = plane.clone();
    let columns = horizontal.crop();
    let rows = Rows::new((columns.len(), vertical.span().end), 1, move |y, row| {
        let bytes = &plane.data[y * plane.stride..];
        if bits > 8 {
            simd!(load_words(&bytes[2 * columns.start..], &mut row[0]));
        } else {
            load(&bytes[columns.start..], &mut row[0]);
        }
    });
    rows.resample(horizontal, vertical)
}

#[inline(always)]
fn load_words(bytes: &[u8], out: &mut [f32]) {
    for (out, word) in out.iter_mut().zip(bytes.as_chunks().0) {
        *out = f32::from(u16::from_le_bytes(*word));
    }
}
