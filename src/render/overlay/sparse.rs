//! Overlays that store samples only where they have detail. The rest is runs of one colour, or nothing.

use std::ops::Range;

use framelane_media::PlaneBuffer;
use shaders::cpu::simd::to_code;
use shaders::programs::planes::cpu::{RGB_TO_BT709, blend};
use shaders::simd;

use super::canvas::with_row_pair;
use super::{PreparedOverlay, Quad, component, yuva};
use crate::PixelRect;
use crate::scanlines::{BLOCK, LANES, Pixel, Scanlines, channels, hull};

/// Columns with detail are converted in batches of at least so many, because single runs are too short for vectors.
const BATCH: usize = 1024;

/// A layer in premultiplied Y, U and V with alpha, as runs along pairs of rows.
#[derive(Debug)]
pub(crate) struct SparseOverlay {
    pub(super) at: PixelRect,
    pub(super) has_alpha: bool,
    /// Row by row, from left to right.
    runs: Vec<Run>,
    /// For each pair of rows, its part of `runs`.
    pairs: Vec<Range<usize>>,
    batches: Vec<Batch>,
}

#[derive(Debug)]
struct Run {
    /// Both ends are even.
    columns: Range<usize>,
    samples: Samples,
}

#[derive(Debug, Clone, Copy)]
enum Samples {
    /// Y, U, V and alpha.
    Flat([u8; 4]),
    /// The index of a batch, and the run's first column in it.
    Stored(usize, usize),
}

/// The samples of consecutive runs with detail.
#[derive(Debug)]
struct Batch {
    /// Luma of both rows, their alpha, and then U, V and their alpha at half the length.
    samples: Vec<u8>,
    columns: usize,
}

impl Batch {
    /// The colour and the alpha of `columns` in the top row, the bottom row, U and V.
    fn rows(&self, columns: Range<usize>) -> [(&[u8], &[u8]); 4] {
        let luma = |n: usize| &self.samples[n * self.columns..][columns.clone()];
        let chroma = |n: usize| {
            &self.samples[(8 + n) * self.columns / 2..][columns.start / 2..columns.end / 2]
        };
        [
            (luma(0), luma(2)),
            (luma(1), luma(3)),
            (chroma(0), chroma(2)),
            (chroma(1), chroma(2)),
        ]
    }
}

/// The pixels of runs with detail that are not converted yet.
#[derive(Default)]
struct Pending {
    rows: [Vec<Pixel>; 2],
    /// The same, from one column further left.
    shifted: [Vec<Pixel>; 2],
}

impl SparseOverlay {
    /// Converts `layer` within the even rectangle `at`, which contains it.
    pub(crate) fn new(mut layer: Scanlines, at: PixelRect) -> Self {
        let (width, height) = at.size();
        let mut overlay = Self {
            at,
            has_alpha: !layer.is_opaque || layer.rect != at,
            runs: Vec::new(),
            pairs: Vec::with_capacity(height / 2),
            batches: Vec::new(),
        };
        let repeats_edge = at.x == 0 || !overlay.has_alpha;
        let (left, top) = layer.rect.offset_in(at);
        let (own_width, own_height) = layer.rect.size();
        // Column x is at index x + 1, after its left neighbour.
        let mut rows = [(); 2].map(|()| vec![0; 1 + width.next_multiple_of(BLOCK)]);
        let mut pending = Pending::default();
        for pair in 0..height / 2 {
            let written = [0, 1].map(|n| match (2 * pair + n).checked_sub(top) {
                Some(y) if y < own_height => {
                    let written = layer.read(y, &mut rows[n][1 + left..][..own_width]);
                    left + written.start..left + written.end
                }
                _ => 0..0,
            });
            let both = hull(written[0].clone(), written[1].clone());
            let first_run = overlay.runs.len();
            if !both.is_empty() {
                // Chroma reaches into the column after the last one.
                let blocks = both.start / BLOCK..(both.end + 1).min(width).div_ceil(BLOCK);
                let columns = blocks.start * BLOCK..blocks.end * BLOCK;
                for (row, written) in rows.iter_mut().zip(written) {
                    let written = if written.is_empty() {
                        both.start..both.start
                    } else {
                        written
                    };
                    row[columns.start..=written.start].fill(0);
                    let after = if written.end == width { row[width] } else { 0 };
                    row[written.end + 1..=columns.end].fill(after);
                    if repeats_edge && columns.start == 0 {
                        row[0] = row[1];
                    }
                }
                simd!(overlay.add_runs(&rows, columns, &mut pending));
            }
            overlay.pairs.push(first_run..overlay.runs.len());
            if pending.rows[0].len() >= BATCH || 2 * pair + 2 == height {
                overlay.batches.push(simd!(pending.convert()));
            }
        }
        overlay
    }

    /// Adds the runs of some whole blocks of two `rows`.
    #[inline(always)]
    fn add_runs(&mut self, rows: &[Vec<Pixel>; 2], columns: Range<usize>, pending: &mut Pending) {
        let (top, bottom) = (&rows[0][..], &rows[1][..]);
        // The colour of a block that is flat together with the column before it.
        let color_of = |x: usize| {
            let (top, bottom) = (&top[x..][..=BLOCK], &bottom[x..][..=BLOCK]);
            let color = top[0];
            let pairs = top[1..].iter().zip(&bottom[1..]);
            let differences = pairs.fold(0, |any, (a, b)| any | (a ^ color) | (b ^ color));
            (differences | (bottom[0] ^ color) == 0).then_some(color)
        };
        let mut start = columns.start;
        let mut next = color_of(start);
        while start < columns.end {
            let color = next;
            let mut end = start + BLOCK;
            while end < columns.end {
                next = color_of(end);
                if next != color {
                    break;
                }
                end += BLOCK;
            }
            let samples = if let Some(color) = color {
                Samples::Flat(yuva(channels(color)).map(to_code))
            } else {
                let offset = pending.rows[0].len();
                for (n, row) in rows.iter().enumerate() {
                    pending.rows[n].extend_from_slice(&row[start + 1..=end]);
                    pending.shifted[n].extend_from_slice(&row[start..end]);
                }
                Samples::Stored(self.batches.len(), offset)
            };
            if color != Some(0) {
                let columns = start..end.min(self.at.size().0);
                self.runs.push(Run { columns, samples });
            }
            start = end;
        }
    }

    pub(super) fn bytes(&self) -> usize {
        let samples = self.batches.iter().map(|batch| batch.samples.len());
        samples.sum::<usize>() + size_of_val(&self.runs[..]) + size_of_val(&self.pairs[..])
    }

    pub(super) fn blended_bytes(&self) -> usize {
        let filled = self.runs.iter().map(|run| match run.samples {
            Samples::Flat(_) => 3 * run.columns.len(),
            Samples::Stored(..) => 0,
        });
        self.bytes() + filled.sum::<usize>()
    }

    /// Blends it into I420 or NV12 `planes`.
    pub(super) fn blend_into(&self, planes: &mut [PlaneBuffer], opacity: f32) {
        for (pair, runs) in self.pairs.iter().enumerate() {
            if runs.is_empty() {
                continue;
            }
            with_row_pair(planes, self.at, pair, |mut rows| {
                for Run { columns, samples } in &self.runs[runs.clone()] {
                    let rows = cut(&mut rows, columns);
                    match *samples {
                        Samples::Flat([y, u, v, alpha]) => {
                            simd!(for (base, code) in rows.into_iter().zip([y, y, u, v]) {
                                blend_flat(base, code, alpha, opacity);
                            });
                        }
                        Samples::Stored(batch, first) => {
                            let layer = self.batches[batch].rows(first..first + columns.len());
                            for (base, (color, alpha)) in rows.into_iter().zip(layer) {
                                blend(base, color, self.has_alpha.then_some(alpha), opacity);
                            }
                        }
                    }
                }
            });
        }
    }

    /// The same samples as whole planes.
    pub(super) fn dense(&self) -> PreparedOverlay {
        let (width, height) = self.at.size();
        let rect = PixelRect::sized(self.at.width, self.at.height);
        let plane = |pitch: usize| {
            let mut plane = PlaneBuffer::new(width / pitch, height / pitch);
            plane.fill(0);
            plane
        };
        let planes = |is_alpha: bool| {
            let mut planes = [1, 2, 2].map(plane);
            for (pair, runs) in self.pairs.iter().enumerate() {
                with_row_pair(&mut planes, rect, pair, |mut rows| {
                    for run in &self.runs[runs.clone()] {
                        self.copy_run(run, is_alpha, cut(&mut rows, &run.columns));
                    }
                });
            }
            planes.map(PlaneBuffer::freeze)
        };
        let alpha = self.has_alpha.then(|| {
            let [luma, chroma, _] = planes(true);
            [luma, chroma]
        });
        PreparedOverlay::from_planes(self.at, planes(false), alpha)
    }

    /// Copies the colour or the alpha of `run` to both rows of luma, U and V.
    fn copy_run(&self, run: &Run, is_alpha: bool, rows: [&mut [u8]; 4]) {
        match run.samples {
            Samples::Flat([y, u, v, alpha]) => {
                for (row, code) in rows.into_iter().zip([y, y, u, v]) {
                    row.fill(if is_alpha { alpha } else { code });
                }
            }
            Samples::Stored(batch, first) => {
                let stored = self.batches[batch].rows(first..first + run.columns.len());
                for (row, (color, alpha)) in rows.into_iter().zip(stored) {
                    row.copy_from_slice(if is_alpha { alpha } else { color });
                }
            }
        }
    }

    /// The quad at an even offset.
    pub(super) fn quad(&self, left: usize, top: usize) -> Quad {
        let runs = &self.runs[self.pairs[top / 2].clone()];
        let run = runs.get(runs.partition_point(|run| run.columns.end <= left));
        let Some(run) = run.filter(|run| run.columns.start <= left) else {
            return Quad::default();
        };
        match run.samples {
            Samples::Flat([_, u, v, alpha]) => Quad {
                alpha: [alpha; 4],
                chroma_alpha: alpha,
                chroma: [u, v],
            },
            Samples::Stored(batch, first) => {
                let first = first + left - run.columns.start;
                let [(_, top), (_, bottom), (u, alpha), (v, _)] =
                    self.batches[batch].rows(first..first + 2);
                Quad {
                    alpha: [top[0], top[1], bottom[0], bottom[1]],
                    chroma_alpha: alpha[0],
                    chroma: [u[0], v[0]],
                }
            }
        }
    }
}

/// `columns` of both rows of luma, U and V.
#[inline(always)]
fn cut<'a>(
    [top, bottom, u, v]: &'a mut [&mut [u8]; 4],
    columns: &Range<usize>,
) -> [&'a mut [u8]; 4] {
    let half = columns.start / 2..columns.end / 2;
    [
        &mut top[columns.clone()],
        &mut bottom[columns.clone()],
        &mut u[half.clone()],
        &mut v[half],
    ]
}

/// Blends one premultiplied `code` over samples.
#[inline(always)]
fn blend_flat(base: &mut [u8], code: u8, alpha: u8, opacity: f32) {
    if alpha == u8::MAX && opacity >= 1.0 {
        return base.fill(code);
    }
    let remaining = 1.0 - f32::from(alpha) * (opacity / 255.0);
    let added = f32::from(code) * opacity;
    for base in base {
        *base = to_code(f32::from(*base) * remaining + added);
    }
}

impl Pending {
    /// Converts and removes all pixels.
    #[inline(always)]
    fn convert(&mut self) -> Batch {
        let columns = self.rows[0].len();
        let mut samples = vec![0; 11 * columns / 2];
        let (luma, rest) = samples.split_at_mut(2 * columns);
        let (alpha, chroma) = rest.split_at_mut(2 * columns);
        for (n, row) in self.rows.iter().enumerate() {
            let outputs = luma[n * columns..]
                .iter_mut()
                .zip(&mut alpha[n * columns..]);
            for ((luma, alpha), pixel) in outputs.zip(row) {
                *luma = to_code(component(RGB_TO_BT709[0], channels(*pixel)));
                *alpha = pixel.to_le_bytes()[3];
            }
        }
        let (u, rest) = chroma.split_at_mut(columns / 2);
        let (v, alpha) = rest.split_at_mut(columns / 2);
        // [1 2 1] is the sum of a pair of columns and of the pair one further left.
        let [top, bottom] = &mut self.rows;
        let shifted = self.shifted[0].iter().zip(&self.shifted[1]);
        for ((top, bottom), (left_top, left_bottom)) in
            top.iter_mut().zip(bottom.iter_mut()).zip(shifted)
        {
            let pixels = [*top, *bottom, *left_top, *left_bottom];
            let sum = |shift: u32| {
                pixels
                    .iter()
                    .fold(0_u32, |sum, pixel| sum.wrapping_add(pixel >> shift & LANES))
            };
            (*top, *bottom) = (sum(0), sum(8));
        }
        let sums = top.as_chunks::<2>().0.iter().zip(bottom.as_chunks::<2>().0);
        for (((u, v), alpha), (red_blue, green_alpha)) in u.iter_mut().zip(v).zip(alpha).zip(sums) {
            let red_blue = red_blue[0].wrapping_add(red_blue[1]);
            let green_alpha = green_alpha[0].wrapping_add(green_alpha[1]);
            let sums = [
                red_blue & 0xffff,
                green_alpha & 0xffff,
                red_blue >> 16,
                green_alpha >> 16,
            ];
            let mean = sums.map(|sum| sum.cast_signed() as f32 * 0.125);
            *u = to_code(component(RGB_TO_BT709[1], mean));
            *v = to_code(component(RGB_TO_BT709[2], mean));
            *alpha = to_code(mean[3]);
        }
        self.rows
            .iter_mut()
            .chain(&mut self.shifted)
            .for_each(Vec::clear);
        Batch { samples, columns }
    }
}
