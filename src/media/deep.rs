//! Finished pictures, premultiplied RGBA, as the planes of codings that keep more of them than 8-bit 4:2:0 does:
//! transparency, or finer colours. BT.709, limited range, transparency in full range.

use std::ops::Range;

use shaders::cpu::simd::{max, min, to_int};
use shaders::programs::composite::cpu::visible_span;
use shaders::simd;

use super::{Frame, MediaError, PixelFormat, Plane, PlaneBuffer, YuvColor};

/// 10-bit samples of luma and colour for each 8-bit one, without the offset.
const TEN_BIT: f32 = 4.0;
/// The 8-bit Y, U and V of black.
const BLACK: [u8; 3] = [16, 128, 128];

/// Premultiplied RGBA.
type Pixel = [u8; 4];
/// A 10-bit sample, little endian.
type Wide = [u8; 2];

/// Y, U, V in 10 bits, little endian, U and V at half the width; black under what is translucent.
pub(super) fn ten_bit_422(frame: &Frame) -> Result<Vec<Plane>, MediaError> {
    let rows = Rows::of(frame)?;
    let (width, height) = (frame.width as usize, frame.height as usize);
    let across = width.div_ceil(2);
    let mut planes = [width, across, across].map(|samples| PlaneBuffer::new(samples * 2, height));
    let mut filter = ChromaFilter::new(width);
    for y in 0..height {
        let row = rows.row(y);
        let [luma, u, v] = planes
            .each_mut()
            .map(|plane| plane.row(y).as_chunks_mut().0);
        simd!(for (luma, pixel) in luma.iter_mut().zip(row) {
            let [r, g, b, _] = channels(*pixel);
            *luma = wide_yuv([r, g, b])[0];
        });
        simd!(for ((u, v), [r, g, b, _]) in
            u.iter_mut().zip(v).zip(filter.sums([row; 2], 0..across))
        {
            [_, *u, *v] = wide_yuv([r * 0.125, g * 0.125, b * 0.125]);
        });
    }
    Ok(planes.map(PlaneBuffer::freeze).into())
}

/// Y, U, V of the straight colours and the opacity, in 10 bits, little endian, all of full size.
pub(super) fn ten_bit_4444(frame: &Frame) -> Result<Vec<Plane>, MediaError> {
    let rows = Rows::of(frame)?;
    let (width, height) = (frame.width as usize, frame.height as usize);
    let mut planes = [(); 4].map(|()| PlaneBuffer::new(width * 2, height));
    let [no_luma, no_u, no_v] = wide_yuv([0.0; 3]);
    for y in 0..height {
        let row = rows.row(y);
        let span = visible_span(row);
        let mut samples = planes
            .each_mut()
            .map(|plane| plane.row(y).as_chunks_mut().0);
        for (samples, empty) in samples.iter_mut().zip([no_luma, no_u, no_v, wide(0.0)]) {
            samples[..span.start].fill(empty);
            samples[span.end..].fill(empty);
        }
        let visible = samples.map(|samples| &mut samples[span.clone()]);
        simd!(straight_4444(&row[span], visible));
    }
    Ok(planes.map(PlaneBuffer::freeze).into())
}

#[inline(always)]
fn straight_4444(pixels: &[Pixel], [luma, u, v, alpha]: [&mut [Wide]; 4]) {
    for ((((pixel, luma), u), v), alpha) in pixels.iter().zip(luma).zip(u).zip(v).zip(alpha) {
        [*luma, *u, *v] = wide_yuv(straight(*pixel));
        *alpha = wide(channels(*pixel)[3] * (1023.0 / 255.0));
    }
}

/// The straight colours, and the opacity as the luma of a grey picture: two pictures of 8-bit 4:2:0.
pub(super) fn parted(frame: &Frame) -> Result<[Frame; 2], MediaError> {
    let rows = Rows::of(frame)?;
    let (width, height) = (frame.width as usize, frame.height as usize);
    let [mut luma, mut opacity] = [(); 2].map(|()| PlaneBuffer::new(width, height));
    let [mut u, mut v, mut grey] =
        [(); 3].map(|()| PlaneBuffer::new(width.div_ceil(2), height.div_ceil(2)));
    let mut filter = ChromaFilter::new(width);
    let mut is_seen = vec![0; width.div_ceil(2)];
    for top in (0..height).step_by(2) {
        let bottom = (top + 1).min(height - 1);
        let spans = (top..=bottom).map(|y| part_luma(rows.row(y), luma.row(y), opacity.row(y)));
        let span = spans
            .filter(|span| !span.is_empty())
            .reduce(|a, b| a.start.min(b.start)..a.end.max(b.end));
        let span = span.map_or(0..0, |span| {
            span.start / 2..(span.end / 2 + 1).min(is_seen.len())
        });
        let (u, v) = (u.row(top / 2), v.row(top / 2));
        let is_seen = &mut is_seen[span.clone()];
        simd!(straight_chroma(
            filter.sums([rows.row(top), rows.row(bottom)], span.clone()),
            [&mut u[span.clone()], &mut v[span.clone()], is_seen],
        ));
        fill_unseen(u, span.start, is_seen, BLACK[1]);
        fill_unseen(v, span.start, is_seen, BLACK[2]);
    }
    grey.fill(128);
    let grey = grey.freeze();
    let picture = |planes: Vec<Plane>| Frame {
        width: frame.width,
        height: frame.height,
        format: PixelFormat::I420(YuvColor::OUTPUT),
        planes,
    };
    Ok([
        picture(vec![luma.freeze(), u.freeze(), v.freeze()]),
        picture(vec![opacity.freeze(), grey.clone(), grey]),
    ])
}

/// Writes the luma of a row's straight colours, and its opacity. Returns its [`visible_span`].
fn part_luma(row: &[Pixel], luma: &mut [u8], opacity: &mut [u8]) -> Range<usize> {
    let span = visible_span(row);
    opacity[..span.start].fill(0);
    opacity[span.end..].fill(0);
    let opacity = &mut opacity[span.clone()];
    let (pixels, visible) = (&row[span.clone()], &mut luma[span.clone()]);
    simd!(
        for ((pixel, luma), opacity) in pixels.iter().zip(&mut *visible).zip(&mut *opacity) {
            *luma = narrow(16.0 + luma_and_differences(straight(*pixel))[0]);
            *opacity = (u32::from_le_bytes(*pixel) >> 24) as u8;
        }
    );
    let first_seen = opacity.iter().position(|opacity| *opacity > 0);
    let first = first_seen.map_or(BLACK[0], |x| visible[x]);
    fill_unseen(luma, span.start, opacity, first);
    span
}

#[inline(always)]
fn straight_chroma(sums: impl Iterator<Item = [f32; 4]>, [u, v, is_seen]: [&mut [u8]; 3]) {
    for ((([r, g, b, weight], u), v), is_seen) in sums.zip(u).zip(v).zip(is_seen) {
        // Premultiplied colours are weighted by their opacity already.
        let straight = |total: f32| total * 255.0 / max(weight, 1.0);
        let [_, blue, red] = luma_and_differences([straight(r), straight(g), straight(b)]);
        (*u, *v) = (narrow(128.0 + blue), narrow(128.0 + red));
        *is_seen = u8::from(weight > 0.0);
    }
}

/// Replaces each transparent sample by the last visible one, or else by `first`: an edge there would spoil what is seen
/// beside it. `opacity` starts at column `start`, and the row is transparent outside it.
fn fill_unseen(samples: &mut [u8], start: usize, opacity: &[u8], first: u8) {
    const BLOCK: usize = 32;
    let (before, rest) = samples.split_at_mut(start);
    let (within, after) = rest.split_at_mut(opacity.len());
    let mut last = first;
    before.fill(last);
    let mut fill = |samples: &mut [u8], opacity: &[u8]| {
        let seen = opacity
            .iter()
            .fold(0, |count, opacity| count + u8::from(*opacity > 0));
        if seen == 0 {
            samples.fill(last);
        } else if usize::from(seen) == samples.len() {
            last = samples[samples.len() - 1];
        } else {
            for (sample, opacity) in samples.iter_mut().zip(opacity) {
                last = if *opacity > 0 { *sample } else { last };
                *sample = last;
            }
        }
    };
    let (blocks, tail) = within.as_chunks_mut::<BLOCK>();
    let (opacities, tail_opacity) = opacity.as_chunks::<BLOCK>();
    for (block, opacity) in blocks.iter_mut().zip(opacities) {
        fill(block, opacity);
    }
    fill(tail, tail_opacity);
    after.fill(last);
}

/// The filter of left-sited chroma: [1 2 1] horizontally and [1 1] vertically, clamped at the edges.
struct ChromaFilter {
    /// The sum of each column from -1 on, with 16 bits for each channel: red and blue, and green and alpha.
    columns: [Vec<u32>; 2],
}

impl ChromaFilter {
    fn new(width: usize) -> Self {
        Self {
            columns: [(); 2].map(|()| vec![0; width + 3]),
        }
    }

    /// Eight times the filtered RGBA of each of the chroma `samples`.
    #[inline(always)]
    fn sums(
        &mut self,
        [top, bottom]: [&[Pixel]; 2],
        samples: Range<usize>,
    ) -> impl Iterator<Item = [f32; 4]> {
        let width = top.len();
        let read = (2 * samples.start).saturating_sub(1)..(2 * samples.end).min(width);
        for (sums, shift) in self.columns.iter_mut().zip([0, 8]) {
            let spread = |pixel: &Pixel| u32::from_le_bytes(*pixel) >> shift & 0x00ff_00ff;
            let pixels = top[read.clone()].iter().zip(&bottom[read.clone()]);
            for (sum, (top, bottom)) in sums[read.start + 1..].iter_mut().zip(pixels) {
                *sum = spread(top) + spread(bottom);
            }
            sums[0] = sums[1];
            sums[width + 1] = sums[width];
        }
        let [red_blue, green_alpha] = self.columns.each_ref().map(|sums| {
            let pairs = |first: usize| &sums[first..].as_chunks::<2>().0[samples.clone()];
            let taps = pairs(0).iter().zip(pairs(1));
            taps.map(|([a, b], [c, d])| a + b + c + d)
        });
        red_blue.zip(green_alpha).map(|(red_blue, green_alpha)| {
            [
                (red_blue & 0xffff) as f32,
                (green_alpha & 0xffff) as f32,
                (red_blue >> 16) as f32,
                (green_alpha >> 16) as f32,
            ]
        })
    }
}

/// Rows of RGBA.
struct Rows<'a> {
    data: &'a [u8],
    stride: usize,
    length: usize,
}

impl<'a> Rows<'a> {
    fn of(frame: &'a Frame) -> Result<Self, MediaError> {
        let wrong = || MediaError::Engine("the encoder input is not a complete RGBA frame".into());
        let plane = frame
            .planes
            .first()
            .filter(|_| frame.format == PixelFormat::Rgba);
        let plane = plane.ok_or_else(wrong)?;
        let length = frame.width as usize * 4;
        let rows = (frame.height as usize).checked_sub(1).ok_or_else(wrong)?;
        let is_whole = plane.stride >= length && plane.data.len() >= rows * plane.stride + length;
        is_whole
            .then_some(Self {
                data: &plane.data,
                stride: plane.stride,
                length,
            })
            .ok_or_else(wrong)
    }

    fn row(&self, y: usize) -> &'a [Pixel] {
        self.data[y * self.stride..][..self.length].as_chunks().0
    }
}

#[inline(always)]
fn channels(pixel: Pixel) -> [f32; 4] {
    let channel = |shift: u32| (u32::from_le_bytes(pixel) >> shift & 255) as f32;
    [channel(0), channel(8), channel(16), channel(24)]
}

/// The straight colour in 0–255. A transparent pixel is black.
#[inline(always)]
fn straight(pixel: Pixel) -> [f32; 3] {
    let [r, g, b, opacity] = channels(pixel);
    let most = if opacity > 0.0 { 255.0 } else { 0.0 };
    let straight = |channel: f32| min(channel * 255.0 / opacity, most);
    [straight(r), straight(g), straight(b)]
}

/// Luma and colour differences of an RGB colour in 0–255, as BT.709 in steps of the limited range, without offsets.
#[must_use]
#[inline(always)]
pub fn luma_and_differences([r, g, b]: [f32; 3]) -> [f32; 3] {
    let luma = 0.2126 * r + 0.7152 * g + 0.0722 * b;
    [
        luma * (219.0 / 255.0),
        (b - luma) * (224.0 / 255.0 / 1.8556),
        (r - luma) * (224.0 / 255.0 / 1.5748),
    ]
}

#[inline(always)]
fn wide_yuv(color: [f32; 3]) -> [Wide; 3] {
    let [luma, u, v] = luma_and_differences(color);
    [
        wide(64.0 + luma * TEN_BIT),
        wide(512.0 + u * TEN_BIT),
        wide(512.0 + v * TEN_BIT),
    ]
}

#[inline(always)]
fn narrow(value: f32) -> u8 {
    code(value, 255.0).to_le_bytes()[0]
}

#[inline(always)]
#[expect(clippy::cast_possible_truncation, reason = "clamped before the cast")]
fn wide(value: f32) -> Wide {
    (code(value, 1023.0) as u16).to_le_bytes()
}

/// The nearest integer from 0 to `most`. Halves round up.
#[inline(always)]
fn code(value: f32, most: f32) -> u32 {
    let raised = min(max(value + 0.5, 0.0), most);
    let nearest = to_int(raised);
    nearest - u32::from(nearest as f32 > raised)
}

#[cfg(test)]
mod tests;
