//! Conversion between 8-bit frames and rows of floats.

use std::ops::Range;

use framelane_media::{Frame, PixelFormat, Plane, PlaneBuffer};
use shaders::cpu::{Axis, Rows};
use shaders::programs::composite::cpu::{is_opaque, pack, unpack};
use shaders::programs::planes::cpu::{load, yuv_to_rgb};

use super::place::{Grid, Sampling};
use crate::pixels::{index, row};
use crate::yuv::rgb_matrix;

/// A frame that is read as RGB.
#[derive(Debug, Clone)]
pub(crate) struct Bitmap {
    pub(crate) frame: Frame,
    pub(super) is_opaque: bool,
}

impl Bitmap {
    /// Scans RGBA for transparency: opaque images take a quarter less work and replace what is below them.
    pub(crate) fn new(frame: Frame) -> Self {
        let is_opaque = frame.format != PixelFormat::Rgba
            || (0..frame.height)
                .all(|y| is_opaque(row(&frame.planes[0], y, index(frame.width) * 4)));
        Self { frame, is_opaque }
    }

    /// The frame over black.
    pub(crate) fn opaque(frame: Frame) -> Self {
        Self {
            frame,
            is_opaque: true,
        }
    }

    /// Computes all rows and stores them as RGBA.
    pub(crate) fn collect(rows: Rows) -> Self {
        let is_opaque = !rows.has_alpha();
        let mut rows = rows.with_alpha();
        let (mut row, mut pixels) = (rows.buffer(), PlaneBuffer::new(rows.width * 4, rows.height));
        for y in 0..rows.height {
            rows.read(y, &mut row);
            pack(&row, pixels.row(y));
        }
        Self {
            frame: rgba(rows.size(), pixels),
            is_opaque,
        }
    }

    pub(super) fn size(&self) -> (usize, usize) {
        (index(self.frame.width), index(self.frame.height))
    }

    pub(crate) fn all_rows(&self) -> Rows {
        self.rows(0..self.size().0)
    }

    /// The given columns of every row.
    pub(crate) fn rows(&self, columns: Range<usize>) -> Rows {
        let (width, height) = self.size();
        let unscaled = [
            Sampling::copy(columns.clone(), width),
            Sampling::copy(0..height, height),
        ];
        // The reference rounds converted video to 8 bits.
        self.sample_planes(unscaled)
            .map(Rows::quantized)
            .unwrap_or_else(|| {
                let (plane, channels) = (
                    self.frame.planes[0].clone(),
                    if self.is_opaque { 3 } else { 4 },
                );
                Rows::new((columns.len(), height), channels, move |y, row| {
                    unpack(
                        &plane.data[y * plane.stride + columns.start * 4..],
                        &mut row[..channels],
                    );
                })
            })
    }

    /// Resamples Y, U and V to the target's pixels and then converts to RGB. `None` for an RGBA frame.
    pub(super) fn sample_planes(&self, sampling: [Sampling; 2]) -> Option<Rows> {
        let PixelFormat::I420(color) = self.frame.format else {
            return None;
        };
        let planes = [0, 1, 2].map(|n| {
            let axes = Sampling::axes(sampling, Grid::of_plane(n, color), Grid::PIXELS);
            sample_plane(&self.frame.planes[n], axes)
        });
        Some(yuv_to_rgb(planes, rgb_matrix(color)))
    }
}

/// Resamples one 8-bit plane. Only the samples under the filters are read.
pub(crate) fn sample_plane(plane: &Plane, [mut horizontal, vertical]: [Axis; 2]) -> Rows {
    let (plane, columns) = (plane.clone(), horizontal.crop());
    let rows = Rows::new((columns.len(), vertical.span().end), 1, move |y, row| {
        load(&plane.data[y * plane.stride + columns.start..], &mut row[0]);
    });
    rows.resample(horizontal, vertical)
}

pub(crate) fn rgba((width, height): (usize, usize), pixels: PlaneBuffer) -> Frame {
    let [width, height] = [width, height].map(|side| u32::try_from(side).unwrap_or(u32::MAX));
    Frame {
        width,
        height,
        format: PixelFormat::Rgba,
        planes: vec![pixels.freeze()],
    }
}
