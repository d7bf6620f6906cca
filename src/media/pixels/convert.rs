//! Pictures converted row by row.

use shaders::cpu::simd::{saturate, single, to_int};
use shaders::simd;

use super::Native;
use super::decide::ColorDecision;
use super::rows::{self, Row};
use crate::{Frame, MediaError, PixelFormat, Plane, PlaneBuffer};
use framelane_timeline::{Matrix, YuvColor};

/// The picture as a frame.
///
/// # Errors
/// [`MediaError::Engine`] when it has another number of planes than its layout.
pub fn to_frame(native: &Native<'_>, decision: &ColorDecision) -> Result<Frame, MediaError> {
    if native.planes.len() < native.layout.planes() {
        return Err(MediaError::Engine("the frame has missing planes".into()));
    }
    Ok(match decision.yuv().filter(|_| native.alpha.is_none()) {
        Some(color) => planes(native, color),
        None => rgba(native, decision),
    })
}

/// Rounds words of `bits` bits to eight.
#[inline(always)]
fn narrow(words: &[u16], bits: u8, out: &mut [u8]) {
    let shift = bits.saturating_sub(8);
    let half = (1_u16 << shift) / 2;
    for (out, word) in out.iter_mut().zip(words) {
        *out = u8::try_from(word.saturating_add(half) >> shift).unwrap_or(255);
    }
}

/// Luma and colour differences in 8 bits, halved both ways.
fn planes(native: &Native<'_>, color: YuvColor) -> Frame {
    let (width, height) = (native.width as usize, native.height as usize);
    let (half_width, half_height) = (width.div_ceil(2), height.div_ceil(2));
    let bits = native.layout.bits();
    let mut row = Row::default();
    let mut luma = PlaneBuffer::new(width, height);
    for y in 0..height {
        rows::luma(native, y, &mut row);
        simd!(narrow(&row.parts[0], bits, luma.row(y)));
    }
    let mut chroma = [(); 2].map(|()| Vec::with_capacity(half_width * half_height));
    match native.layout.halved() {
        None => {
            chroma = [
                vec![128; half_width * half_height],
                vec![128; half_width * half_height],
            ];
        }
        Some((across, down)) => {
            let mut below = Row::default();
            for y in 0..half_height {
                if down {
                    rows::chroma(native, y, &mut row);
                } else {
                    rows::chroma(native, 2 * y, &mut row);
                    // The rows of two fields are moments apart.
                    let other = if native.is_interlaced {
                        2 * y
                    } else {
                        (2 * y + 1).min(height - 1)
                    };
                    rows::chroma(native, other, &mut below);
                }
                for (out, part) in chroma.iter_mut().zip([1, 2]) {
                    let own = &row.parts[part];
                    let next = if down { own } else { &below.parts[part] };
                    halved(own, next, across, half_width, bits, out);
                }
            }
        }
    }
    let [u, v] = chroma;
    let plane = |data: Vec<u8>, stride| Plane {
        data: data.into(),
        stride,
    };
    Frame {
        width: native.width,
        height: native.height,
        format: PixelFormat::I420(color),
        planes: vec![luma.freeze(), plane(u, half_width), plane(v, half_width)],
    }
}

/// One row of halved chroma out of two: their mean, and where it is not halved across yet the
/// weights 1 2 1 about every other column.
fn halved(own: &[u16], next: &[u16], across: bool, count: usize, bits: u8, out: &mut Vec<u8>) {
    let shift = bits.saturating_sub(8);
    let at = |row: &[u16], x: usize| u32::from(row.get(x).or(row.last()).copied().unwrap_or(0));
    let pair = |x: usize| at(own, x) + at(next, x);
    let mean = |sum: u32, weight: u32| {
        let whole = weight << shift;
        u8::try_from((sum + whole / 2) >> whole.trailing_zeros()).unwrap_or(255)
    };
    if across {
        let pairs = own[..count].iter().zip(next);
        out.extend(pairs.map(|(own, next)| mean(u32::from(*own) + u32::from(*next), 2)));
        return;
    }
    out.extend((0..count).map(|x| {
        let x = 2 * x;
        mean(pair(x.saturating_sub(1)) + 2 * pair(x) + pair(x + 1), 8)
    }));
}

/// How words become numbers of 0–1, and colour differences about one half.
pub(super) struct Scale {
    luma_base: f32,
    luma: f32,
    chroma: f32,
    middle: f32,
}

impl Scale {
    /// The argument of [`normalise`] for luma and RGB.
    pub(super) fn of_luma(&self) -> [f32; 3] {
        [self.luma_base, self.luma, 0.0]
    }

    /// The argument of [`normalise`] for chroma.
    pub(super) fn of_chroma(&self) -> [f32; 3] {
        [self.middle, self.chroma, 0.5]
    }

    pub(super) fn new(bits: u8, full_range: bool) -> Self {
        let unit = f32::from(1_u16 << (bits.min(15) - 8)) * if bits == 16 { 2.0 } else { 1.0 };
        let most = unit * 256.0 - 1.0;
        if full_range {
            return Self {
                luma_base: 0.0,
                luma: 1.0 / most,
                chroma: 1.0 / most,
                middle: unit * 128.0,
            };
        }
        Self {
            luma_base: 16.0 * unit,
            luma: 1.0 / (219.0 * unit),
            chroma: 1.0 / (224.0 * unit),
            middle: 128.0 * unit,
        }
    }
}

#[inline(always)]
fn code(value: f32) -> u32 {
    to_int((saturate(value) * 255.0 + 0.5).floor())
}

/// Premultiplied RGBA.
fn rgba(native: &Native<'_>, decision: &ColorDecision) -> Frame {
    let (width, height) = (native.width as usize, native.height as usize);
    let bits = native.layout.bits();
    let scale = Scale::new(bits, decision.full_range);
    let most = f32::from(u16::try_from((1_u32 << bits) - 1).unwrap_or(u16::MAX));
    let (across, down) = native.layout.halved().unwrap_or((false, false));
    let mut row = Row::default();
    let has_chroma = decision.matrix.is_some() && native.layout.halved().is_some();
    let mut coded = [(); 3].map(|()| vec![0.5; width.next_multiple_of(2)]);
    let mut pixels = PlaneBuffer::new(width * 4, height);
    for y in 0..height {
        rows::luma(native, y, &mut row);
        let luma_like = if decision.matrix.is_none() { 3 } else { 1 };
        for (out, words) in coded.iter_mut().zip(&row.parts).take(luma_like) {
            simd!(normalise(words, scale.of_luma(), out));
        }
        if has_chroma && (!down || y % 2 == 0) {
            rows::chroma(native, if down { y / 2 } else { y }, &mut row);
            let line = scale.of_chroma();
            for (out, words) in coded.iter_mut().zip(&mut row.parts).skip(1) {
                if across {
                    words.extend(words.last().copied());
                    simd!(upsample(words, line, out));
                } else {
                    simd!(normalise(words, line, out));
                }
            }
        }
        let out = pixels.row(y).as_chunks_mut().0;
        if decision.needs_lut() {
            simd!(decision.lut().apply(&coded, out));
        } else {
            simd!(sdr(decision.matrix, &coded, out));
        }
        match native.alpha {
            // Full range, as the encoder was given it.
            Some(plane) => simd!(premultiply(out, plane.row(y, width), u32::from)),
            None => simd!(premultiply(out, &row.parts[3], |word| code(
                f32::from(word) / most
            ))),
        }
    }
    Frame {
        width: native.width,
        height: native.height,
        format: PixelFormat::Rgba,
        planes: vec![pixels.freeze()],
    }
}

#[inline(always)]
pub(super) fn normalise<T: Copy + Into<f32>>(
    words: &[T],
    [zero, scale, offset]: [f32; 3],
    out: &mut [f32],
) {
    for (out, word) in out.iter_mut().zip(words) {
        let word: f32 = (*word).into();
        *out = (word - zero) * scale + offset;
    }
}

/// Like [`normalise`], with the mean of two samples between them.
#[inline(always)]
fn upsample(words: &[u16], [zero, scale, offset]: [f32; 3], out: &mut [f32]) {
    for ((out, word), next) in out
        .as_chunks_mut()
        .0
        .iter_mut()
        .zip(words)
        .zip(words.get(1..).unwrap_or_default())
    {
        let (word, next) = (f32::from(*word), f32::from(*next));
        *out = [
            (word - zero) * scale + offset,
            ((word + next) * 0.5 - zero) * scale + offset,
        ];
    }
}

#[inline(always)]
fn premultiply<T: Copy>(pixels: &mut [[u8; 4]], alphas: &[T], to_code: impl Fn(T) -> u32) {
    for (pixel, alpha) in pixels.iter_mut().zip(alphas) {
        let (color, alpha) = (u32::from_le_bytes(*pixel), to_code(*alpha));
        let scaled = |shift: u32| (((color >> shift & 255) * alpha + 127) / 255) << shift;
        *pixel = (scaled(0) | scaled(8) | scaled(16) | alpha << 24).to_le_bytes();
    }
}

#[inline(always)]
fn sdr(matrix: Option<Matrix>, [first, second, third]: &[Vec<f32>; 3], out: &mut [[u8; 4]]) {
    let opaque =
        |r: f32, g: f32, b: f32| (code(r) | code(g) << 8 | code(b) << 16 | 255 << 24).to_le_bytes();
    let pixels = out.iter_mut().zip(first).zip(second).zip(third);
    let Some((red, blue)) = matrix.map(Matrix::weights) else {
        for (((out, r), g), b) in pixels {
            *out = opaque(*r, *g, *b);
        }
        return;
    };
    let (red, blue) = (single(red), single(blue));
    for (((out, luma), u), v) in pixels {
        let r = luma + 2.0 * (1.0 - red) * (v - 0.5);
        let b = luma + 2.0 * (1.0 - blue) * (u - 0.5);
        *out = opaque(r, (luma - red * r - blue * b) / (1.0 - red - blue), b);
    }
}
