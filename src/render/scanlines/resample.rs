//! Separable resampling of RGBA that filters only where the image changes along a row.

use std::ops::Range;

use framelane_media::Plane;
use shaders::cpu::Axis;
use shaders::cpu::simd::to_code;
use shaders::simd;

use super::{BLOCK, Pixel, Scanlines, hull, packed};
use crate::PixelRect;

impl Scanlines {
    /// An RGBA `plane`, filtered along both axes to fill `rect`. `None`: the horizontal filter is too wide.
    pub(crate) fn resampled(plane: Plane, filters: [Axis; 2], rect: PixelRect) -> Option<Self> {
        fn with_taps<const TAPS: usize>(
            plane: Plane,
            filters: [Axis; 2],
            rect: PixelRect,
        ) -> Scanlines {
            let mut resampler = Resampler::<TAPS>::new(plane, filters);
            Scanlines::new(rect, move |y, row| simd!(resampler.read(y, row)))
        }
        Some(
            match filters[0].taps().map(|(_, weights)| weights.len()).max()? {
                ..=2 => with_taps::<2>(plane, filters, rect),
                3 => with_taps::<3>(plane, filters, rect),
                4 => with_taps::<4>(plane, filters, rect),
                5..=6 => with_taps::<6>(plane, filters, rect),
                7..=10 => with_taps::<10>(plane, filters, rect),
                _ => return None,
            },
        )
    }
}

/// [`BLOCK`] columns of the output.
struct Block {
    /// The columns of the input that they read.
    inputs: Range<usize>,
    /// Whether the weights of one of them do not add up to 1, as at an antialiased edge.
    is_faded: bool,
}

struct Resampler<const TAPS: usize> {
    plane: Plane,
    /// The columns of `plane` that are the input.
    columns: Range<usize>,
    /// For each output: its first input, and its weights.
    horizontal: Vec<(usize, [f32; TAPS])>,
    vertical: Vec<(usize, Vec<f32>)>,
    blocks: Vec<Block>,
    /// For the input rows that were read last: their index, and whether each block has a pixel that differs from its left neighbour.
    scanned: Vec<(Option<usize>, Vec<bool>)>,
    /// The same for all inputs of the current row.
    has_detail: Vec<bool>,
    /// The current row after the vertical filter, and after both.
    mixed: Vec<[f32; 4]>,
    filtered: Vec<[f32; 4]>,
}

impl<const TAPS: usize> Resampler<TAPS> {
    fn new(plane: Plane, [mut horizontal, vertical]: [Axis; 2]) -> Self {
        let columns = horizontal.crop();
        let taps: Vec<(usize, &[f32])> = horizontal.taps().collect();
        let blocks = taps.chunks(BLOCK).map(|taps| Block {
            inputs: taps
                .iter()
                .map(|(start, weights)| *start..start + weights.len())
                .fold(0..0, hull),
            is_faded: taps
                .iter()
                .any(|(_, weights)| (weights.iter().sum::<f32>() - 1.0).abs() > 1e-4),
        });
        let padded =
            |weights: &[f32]| std::array::from_fn(|n| weights.get(n).copied().unwrap_or(0.0));
        let rows = vertical.taps().map(|(_, weights)| weights.len()).max();
        let has_detail = vec![false; columns.len().div_ceil(BLOCK)];
        Self {
            plane,
            horizontal: Vec::from_iter(
                taps.iter()
                    .map(|(start, weights)| (*start, padded(weights))),
            ),
            vertical: Vec::from_iter(
                vertical
                    .taps()
                    .map(|(start, weights)| (start, weights.to_vec())),
            ),
            blocks: blocks.collect(),
            scanned: vec![(None, has_detail.clone()); rows.unwrap_or(1)],
            has_detail,
            mixed: vec![[0.0; 4]; columns.len() + TAPS],
            filtered: vec![[0.0; 4]; taps.len()],
            columns,
        }
    }

    #[inline(always)]
    fn read(&mut self, y: usize, row: &mut [Pixel]) -> Range<usize> {
        self.find_detail(y);
        let needs_filter = |this: &Self, block: usize| {
            let Block { inputs, is_faded } = &this.blocks[block];
            let blocks = &this.has_detail[inputs.start / BLOCK..inputs.end.div_ceil(BLOCK)];
            blocks.iter().fold(*is_faded, |any, detail| any | detail)
        };
        let (mut first, mut written) = (0, 0..0);
        while first < self.blocks.len() {
            let is_filtered = needs_filter(self, first);
            let mut end = first + 1;
            while end < self.blocks.len() && needs_filter(self, end) == is_filtered {
                end += 1;
            }
            let outputs = first * BLOCK..row.len().min(end * BLOCK);
            let inputs = self.blocks[first].inputs.clone();
            if is_filtered {
                self.mix_rows(y, hull(inputs, self.blocks[end - 1].inputs.clone()));
                self.filter(outputs.clone(), row);
                written = hull(written, outputs);
            } else {
                self.mix_rows(y, inputs.start..inputs.start + 1);
                let color = packed(self.mixed[inputs.start]);
                row[outputs.clone()].fill(color);
                if color != 0 {
                    written = hull(written, outputs);
                }
            }
            first = end;
        }
        written
    }

    #[inline(always)]
    fn find_detail(&mut self, y: usize) {
        let (start, weights) = &self.vertical[y];
        let slots = self.scanned.len();
        self.has_detail.fill(false);
        for y in *start..start + weights.len() {
            let (held, blocks) = &mut self.scanned[y % slots];
            if held.replace(y) != Some(y) {
                let pixels = self.plane.data[y * self.plane.stride..].as_chunks().0;
                scan(&pixels[self.columns.clone()], blocks);
            }
            for (any, detail) in self.has_detail.iter_mut().zip(blocks) {
                *any |= *detail;
            }
        }
    }

    /// The vertical filter of output row `y`, for some `inputs`.
    #[inline(always)]
    fn mix_rows(&mut self, y: usize, inputs: Range<usize>) {
        let (start, weights) = &self.vertical[y];
        let left = 4 * (self.columns.start + inputs.start);
        let sums = self.mixed[inputs].as_flattened_mut();
        for (tap, weight) in weights.iter().enumerate() {
            let bytes = &self.plane.data[(start + tap) * self.plane.stride + left..];
            for (sum, byte) in sums.iter_mut().zip(bytes) {
                let before = if tap == 0 { 0.0 } else { *sum };
                *sum = before + f32::from(*byte) * weight;
            }
        }
    }

    /// The horizontal filter, for some `outputs`.
    #[inline(always)]
    fn filter(&mut self, outputs: Range<usize>, row: &mut [Pixel]) {
        let filtered = &mut self.filtered[..outputs.len()];
        let mixed = &self.mixed[..];
        for (out, (start, weights)) in filtered.iter_mut().zip(&self.horizontal[outputs.clone()]) {
            // The bias sends ties up, as in the reference.
            let mut sum = [0.002; 4];
            for (pixel, weight) in mixed[*start..][..TAPS].iter().zip(weights) {
                sum = std::array::from_fn(|n| sum[n] + pixel[n] * weight);
            }
            *out = sum;
        }
        let bytes: &mut [u8] = bytemuck::cast_slice_mut(&mut row[outputs]);
        for (byte, value) in bytes.iter_mut().zip(filtered.as_flattened()) {
            *byte = to_code(*value);
        }
    }
}

/// Finds the `blocks` that have a pixel which differs from its left neighbour.
#[inline(always)]
fn scan(pixels: &[[u8; 4]], blocks: &mut [bool]) {
    let differs = |pixels: &[[u8; 4]], before: Pixel| {
        let differences = pixels
            .iter()
            .map(|pixel| Pixel::from_le_bytes(*pixel) ^ before);
        differences.fold(0, |any, difference| any | difference) != 0
    };
    let (whole, rest) = pixels.as_chunks::<BLOCK>();
    let mut before = Pixel::from_le_bytes(pixels[0]);
    for (block, pixels) in blocks.iter_mut().zip(whole) {
        *block = differs(pixels, before);
        before = Pixel::from_le_bytes(pixels[BLOCK - 1]);
    }
    if let Some(last) = blocks.get_mut(whole.len()) {
        *last = differs(rest, before);
    }
}
