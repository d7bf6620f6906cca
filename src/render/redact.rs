//! Hides regions in a copy of a decoded frame. Every backend draws from the result.
//!
//! All styles first reduce a region to one colour per cell, and paint it from those colours alone. So a blur keeps no more
//! of the source than a pixelation, and cannot be deconvolved.

use std::ops::Range;

use framelane_composition::{RedactStyle, Rgba};
use framelane_media::{Frame, PixelFormat, PlaneBuffer, Window};
use framelane_timeline::scene::{HiddenRegion, Rect};

use crate::RenderError;
use crate::pixels::{has_planes, index, plane_size, round_to_byte, row, whole};
use crate::yuv::coefficients;

/// The weight of a cell that is not mixed with its neighbour.
const FULL_WEIGHT: u16 = 256;

/// `frame`, which holds a whole source, with `regions` hidden, each `margin` pixels wider on every side.
pub(crate) fn redacted(
    frame: &Frame,
    regions: &[HiddenRegion],
    margin: u32,
) -> Result<Frame, RenderError> {
    let mut copy = FrameCopy::of(frame)?;
    let across = f64::from(margin) / f64::from(frame.width);
    let down = f64::from(margin) / f64::from(frame.height);
    for region in regions {
        let widened = Rect {
            x: region.area.x - across,
            y: region.area.y - down,
            width: region.area.width + 2.0 * across,
            height: region.area.height + 2.0 * down,
        };
        let bounds = copy.bounds(widened.intersection(Rect::UNIT).unwrap_or(widened));
        let cells = copy.cells(region, &bounds);
        copy.paint(&cells, &bounds, region.style);
    }
    Ok(copy.finish())
}

/// `frame`, which holds `window` of a source, with `regions` hidden. The cells take their colours from `overview`, the whole
/// source in the same format: a window that moved across a cell would otherwise scan what is in it.
pub(crate) fn redacted_window(
    frame: &Frame,
    window: &Window,
    overview: &Frame,
    regions: &[HiddenRegion],
) -> Result<Frame, RenderError> {
    let mut copy = FrameCopy::of(frame)?;
    let mut overview = FrameCopy::of(overview)?;
    let [left, right] = window.columns.edges;
    let [top, bottom] = window.rows.edges;
    for region in regions {
        let bounds = overview.bounds(region.area);
        let cells = overview.cells(region, &bounds);
        overview.paint(&cells, &bounds, region.style);
        let area = Rect {
            x: (region.area.x - left) / (right - left),
            y: (region.area.y - top) / (bottom - top),
            width: region.area.width / (right - left),
            height: region.area.height / (bottom - top),
        };
        let bounds = copy.bounds(area);
        copy.paint(&cells, &bounds, region.style);
    }
    Ok(copy.finish())
}

/// A region in blocks of one chroma sample. It may extend beyond the frame.
struct Bounds {
    columns: Range<i64>,
    rows: Range<i64>,
}

/// All that remains of a region.
struct Cells {
    columns: usize,
    rows: usize,
    /// For each plane, the channels of each cell, row by row.
    colors: Vec<Vec<u8>>,
}

/// A writable copy of a frame.
struct FrameCopy {
    width: u32,
    height: u32,
    format: PixelFormat,
    planes: Vec<PlaneCopy>,
}

struct PlaneCopy {
    samples: PlaneBuffer,
    width: usize,
    height: usize,
    channels: usize,
    /// Samples along each side of a block of [`Bounds`].
    block: i64,
}

impl FrameCopy {
    fn of(frame: &Frame) -> Result<Self, RenderError> {
        let channels: &[usize] = match frame.format {
            PixelFormat::Rgba => &[4],
            PixelFormat::I420(_) if frame.is_nv12() => &[1, 2],
            PixelFormat::I420(_) => &[1, 1, 1],
        };
        if !has_planes(frame, channels) {
            let message = "failed to redact a frame: its planes are truncated";
            return Err(RenderError::Picture(message.to_owned()));
        }
        let planes = frame.planes.iter().enumerate().map(|(number, plane)| {
            let (width, height) = plane_size(frame, number);
            let length = index(width) * channels[number];
            let mut samples = PlaneBuffer::new(length, index(height));
            for y in 0..height {
                samples.row(index(y)).copy_from_slice(row(plane, y, length));
            }
            let is_luma = number == 0 && frame.format != PixelFormat::Rgba;
            PlaneCopy {
                samples,
                width: index(width),
                height: index(height),
                channels: channels[number],
                block: if is_luma { 2 } else { 1 },
            }
        });
        Ok(Self {
            width: frame.width,
            height: frame.height,
            format: frame.format,
            planes: planes.collect(),
        })
    }

    /// The blocks that `area`, in fractions of the frame, touches.
    fn bounds(&self, area: Rect) -> Bounds {
        /// Pixels by which a rounding error may move an edge that is on the pixel grid.
        const ROUNDING_ERROR: f64 = 1e-6;
        let block = self.planes[0].block as f64;
        let blocks = |start: f64, length: f64, pixels: u32| {
            let first = (start * f64::from(pixels) + ROUNDING_ERROR) / block;
            let end = ((start + length) * f64::from(pixels) - ROUNDING_ERROR) / block;
            let first = whole(first.floor());
            first..whole(end.ceil()).max(first + 1)
        };
        Bounds {
            columns: blocks(area.x, area.width, self.width),
            rows: blocks(area.y, area.height, self.height),
        }
    }

    fn cells(&self, region: &HiddenRegion, bounds: &Bounds) -> Cells {
        if region.style == RedactStyle::Fill {
            return Cells {
                columns: 1,
                rows: 1,
                colors: self.encoded(region.color),
            };
        }
        let count = |wanted: u32, blocks: &Range<i64>| {
            index(wanted).min(clamped(blocks.end - blocks.start, usize::MAX))
        };
        let columns = count(region.columns, &bounds.columns);
        let rows = count(region.rows, &bounds.rows);
        let means = self.planes.iter().map(|plane| {
            plane.means(
                &plane.edges(&bounds.columns, columns),
                &plane.edges(&bounds.rows, rows),
            )
        });
        Cells {
            columns,
            rows,
            colors: means.collect(),
        }
    }

    /// An opaque colour as the channels of each plane.
    fn encoded(&self, color: Rgba) -> Vec<Vec<u8>> {
        let PixelFormat::I420(space) = self.format else {
            return vec![vec![color.r, color.g, color.b, u8::MAX]];
        };
        let (kr, kb) = coefficients(space.matrix);
        let (black, luma_span, chroma_span) = if space.full_range {
            (0.0, 255.0, 255.0)
        } else {
            (16.0, 219.0, 224.0)
        };
        let [red, green, blue] = [color.r, color.g, color.b].map(|code| f64::from(code) / 255.0);
        let luma = kr * red + (1.0 - kr - kb) * green + kb * blue;
        let y = round_to_byte(black + luma_span * luma);
        let u = round_to_byte(128.0 + chroma_span * (blue - luma) / (2.0 - 2.0 * kb));
        let v = round_to_byte(128.0 + chroma_span * (red - luma) / (2.0 - 2.0 * kr));
        match self.planes.len() {
            2 => vec![vec![y], vec![u, v]],
            _ => vec![vec![y], vec![u], vec![v]],
        }
    }

    fn paint(&mut self, cells: &Cells, bounds: &Bounds, style: RedactStyle) {
        for (plane, colors) in self.planes.iter_mut().zip(&cells.colors) {
            let columns = plane.edges(&bounds.columns, cells.columns);
            let rows = plane.edges(&bounds.rows, cells.rows);
            plane.paint(colors, &columns, &rows, style);
        }
    }

    fn finish(self) -> Frame {
        let planes = self.planes.into_iter().map(|plane| plane.samples.freeze());
        Frame {
            width: self.width,
            height: self.height,
            format: self.format,
            planes: planes.collect(),
        }
    }
}

impl PlaneCopy {
    /// The edges, in samples, of `count` cells that divide `blocks`.
    fn edges(&self, blocks: &Range<i64>, count: usize) -> Vec<i64> {
        let length = (blocks.end - blocks.start) as f64;
        let offsets = (0..=count).map(|edge| whole((length * edge as f64 / count as f64).round()));
        offsets
            .map(|offset| (blocks.start + offset) * self.block)
            .collect()
    }

    /// The mean of each channel of each cell between these edges, row by row.
    fn means(&self, columns: &[i64], rows: &[i64]) -> Vec<u8> {
        let channels = self.channels;
        let across = visible(columns, self.width);
        let mut means = Vec::new();
        for cell_rows in rows.windows(2) {
            let down = visible(cell_rows, self.height);
            let mut sums = vec![0_u32; across.len() * channels];
            for y in down.clone() {
                let samples = &self.samples[(y * self.width + across.start) * channels..];
                for (sum, sample) in sums.iter_mut().zip(samples) {
                    *sum += u32::from(*sample);
                }
            }
            for cell_columns in columns.windows(2) {
                let cell = visible(cell_columns, self.width);
                let count = (cell.len() * down.len()).max(1) as u64;
                let sums = &sums[(cell.start - across.start) * channels..][..cell.len() * channels];
                means.extend((0..channels).map(|channel| {
                    let own = sums.iter().skip(channel).step_by(channels);
                    let total: u64 = own.map(|sum| u64::from(*sum)).sum();
                    u8::try_from((total + count / 2) / count).unwrap_or(u8::MAX)
                }));
            }
        }
        means
    }

    /// Replaces the cells between these edges with their `colors`.
    fn paint(&mut self, colors: &[u8], columns: &[i64], rows: &[i64], style: RedactStyle) {
        let channels = self.channels;
        let across = visible(columns, self.width);
        let taps = Vec::from_iter(across.clone().map(|x| Tap::at(x, columns, style)));
        let line_of = |cells: &[u8]| {
            let mut line = Vec::with_capacity(taps.len() * channels);
            for tap in &taps {
                let first = &cells[tap.first * channels..][..channels];
                let second = &cells[tap.second * channels..];
                line.extend(first.iter().zip(second).map(|(a, b)| tap.mix(*a, *b)));
            }
            line
        };
        let cell_rows = colors.chunks_exact((columns.len() - 1) * channels);
        let lines = Vec::from_iter(cell_rows.map(line_of));
        for y in visible(rows, self.height) {
            let tap = Tap::at(y, rows, style);
            let out = &mut self.samples.row(y)[across.start * channels..across.end * channels];
            if tap.weight == 0 {
                out.copy_from_slice(&lines[tap.first]);
                continue;
            }
            let pairs = lines[tap.first].iter().zip(&lines[tap.second]);
            for (sample, (a, b)) in out.iter_mut().zip(pairs) {
                *sample = tap.mix(*a, *b);
            }
        }
    }
}

/// The two cells along one axis that a sample's colour is mixed from.
#[derive(Clone, Copy)]
struct Tap {
    first: usize,
    second: usize,
    /// The share of the second, up to [`FULL_WEIGHT`].
    weight: u16,
}

impl Tap {
    /// The tap of a sample between the first and the last of the cells' `edges`.
    fn at(sample: usize, edges: &[i64], style: RedactStyle) -> Self {
        let position = sample as f64 + 0.5;
        let last = edges.len() - 2;
        let own = edges[1..=last].partition_point(|edge| (*edge as f64) < position);
        if style != RedactStyle::Blur {
            return Self {
                first: own,
                second: own,
                weight: 0,
            };
        }
        let centre = |cell: usize| (edges[cell] + edges[cell + 1]) as f64 / 2.0;
        let (first, second) = if position < centre(own) {
            (own.saturating_sub(1), own)
        } else {
            (own, (own + 1).min(last))
        };
        let distance = centre(second) - centre(first);
        let share = if distance > 0.0 {
            (position - centre(first)) / distance
        } else {
            0.0
        };
        Self {
            first,
            second,
            weight: u16::from(round_to_byte(share * f64::from(FULL_WEIGHT))),
        }
    }

    fn mix(self, first: u8, second: u8) -> u8 {
        let sum = u16::from(first) * (FULL_WEIGHT - self.weight) + u16::from(second) * self.weight;
        (sum + FULL_WEIGHT / 2).to_be_bytes()[0]
    }
}

/// The samples from the first to the last of `edges` that a plane with `length` samples has.
fn visible(edges: &[i64], length: usize) -> Range<usize> {
    clamped(edges[0], length)..clamped(edges[edges.len() - 1], length)
}

fn clamped(value: i64, max: usize) -> usize {
    usize::try_from(value).map_or(0, |value| value.min(max))
}

#[cfg(test)]
mod tests;
