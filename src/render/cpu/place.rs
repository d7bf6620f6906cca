//! Placing an image on a target: separable filters where it is upright, a 2D tent where it is rotated or tilted.

use std::ops::Range;

use framelane_media::PixelFormat;
use framelane_timeline::YuvColor;
use shaders::cpu::simd::single;
use shaders::cpu::{Axis, Rows};
use shaders::programs::blend::Mode;
use shaders::programs::composite::warp::Warp;

use super::frames::Bitmap;
use crate::PixelRect;
use crate::geometry::{Placement, overlap};
use crate::pixels::index;

/// Where the samples of a plane are, in pixels.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Grid {
    /// Distance between samples.
    pub(crate) pitch: u8,
    /// Centre of the first sample.
    origin: [f64; 2],
}

impl Grid {
    pub(crate) const PIXELS: Self = Self {
        pitch: 1,
        origin: [0.5; 2],
    };

    /// The grid of plane `n` of an I420 frame.
    pub(crate) fn of_plane(n: usize, color: YuvColor) -> Self {
        if n == 0 {
            return Self::PIXELS;
        }
        Self {
            pitch: 2,
            origin: [if color.centered_chroma { 1.0 } else { 0.5 }, 1.0],
        }
    }
}

/// One axis of an upright placement, in pixels.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Sampling {
    count: usize,
    /// The source coordinate of the target's leading edge.
    start: f64,
    /// Source pixels per target pixel.
    step: f64,
    radius: f64,
    limits: (i64, i64),
}

impl Sampling {
    /// Both axes of `rect` of the target, for a source of `size`.
    pub(crate) fn of(placement: &Placement, rect: PixelRect, size: (usize, usize)) -> [Self; 2] {
        let start = placement
            .to_texel
            .apply((f64::from(rect.x), f64::from(rect.y)));
        let ([first, last], radius) = (limits(placement, size), placement.radius());
        let axis = |count: u32, start: f64, step: f64, radius: f64, limits: (i64, i64)| Self {
            count: index(count),
            start,
            step,
            radius,
            limits,
        };
        [
            axis(
                rect.width,
                start.0,
                placement.to_texel.a,
                radius.0,
                (first.0, last.0),
            ),
            axis(
                rect.height,
                start.1,
                placement.to_texel.d,
                radius.1,
                (first.1, last.1),
            ),
        ]
    }

    /// Copies `range` out of `length` pixels.
    pub(super) fn copy(range: Range<usize>, length: usize) -> Self {
        Self {
            count: range.len(),
            start: range.start as f64,
            step: 1.0,
            radius: 1.0,
            limits: (0, length as i64 - 1),
        }
    }

    /// The filters from a plane of the source to a plane of the target.
    pub(crate) fn axes(both: [Self; 2], source: Grid, target: Grid) -> [Axis; 2] {
        let ratio = f64::from(target.pitch) / f64::from(source.pitch);
        [0, 1].map(|n| {
            let Self {
                count,
                start,
                step,
                radius,
                limits,
            } = both[n];
            let first = (start + target.origin[n] * step - source.origin[n])
                / f64::from(source.pitch)
                + 0.5;
            let limits = (
                limits.0 / i64::from(source.pitch),
                limits.1 / i64::from(source.pitch),
            );
            Axis::tent(
                count.div_ceil(target.pitch.into()),
                (first, step * ratio),
                (radius * ratio).max(1.0),
                limits,
            )
        })
    }
}

/// The readable texels, within an image of this size: a stream may change its resolution.
fn limits(placement: &Placement, (width, height): (usize, usize)) -> [(i64, i64); 2] {
    placement
        .texels
        .map(|(x, y)| (x.clamp(0, width as i64 - 1), y.clamp(0, height as i64 - 1)))
}

/// The coverage of each column and of each row of `rect` by an upright placement.
pub(crate) fn coverage(placement: &Placement, rect: PixelRect) -> [Vec<f32>; 2] {
    let map = &placement.to_region;
    let along = |first: u32, count: u32, step: f64, offset: f64, extent: f64| {
        (first..first + count)
            .map(|at| single(overlap((f64::from(at) + 0.5) * step + offset, extent)))
            .collect()
    };
    [
        along(rect.x, rect.width, map.a, map.e, placement.region.0),
        along(rect.y, rect.height, map.d, map.f, placement.region.1),
    ]
}

/// An image that is yet to be placed.
pub(super) enum Image {
    Stored(Bitmap),
    Lazy(Rows),
}

impl Image {
    /// The image as RGBA in memory.
    pub(super) fn into_rgba(self) -> Bitmap {
        match self {
            Self::Stored(bitmap)
                if bitmap.frame.format == PixelFormat::Rgba
                    && bitmap.frame.planes[0].stride % 4 == 0 =>
            {
                bitmap
            }
            Self::Stored(bitmap) => Bitmap::collect(bitmap.all_rows()),
            Self::Lazy(rows) => Bitmap::collect(rows),
        }
    }

    /// `rect` of a target that shows the image at `placement`. With `shortcuts`, video is scaled in YUV.
    pub(super) fn place(self, placement: &Placement, rect: PixelRect, shortcuts: bool) -> Rows {
        if !placement.is_upright() {
            return warp(self, placement, rect, shortcuts);
        }
        let axes = |sampling: [Sampling; 2]| Sampling::axes(sampling, Grid::PIXELS, Grid::PIXELS);
        let rows = match self {
            Self::Lazy(rows) => {
                let [horizontal, vertical] = axes(Sampling::of(placement, rect, rows.size()));
                rows.resample(horizontal, vertical)
            }
            Self::Stored(bitmap) => {
                let sampling = Sampling::of(placement, rect, bitmap.size());
                shortcuts
                    .then(|| bitmap.sample_planes(sampling))
                    .flatten()
                    .unwrap_or_else(|| {
                        let [mut horizontal, vertical] = axes(sampling);
                        bitmap
                            .rows(horizontal.crop())
                            .resample(horizontal, vertical)
                    })
            }
        };
        if placement.covers(rect) {
            return rows;
        }
        let [per_column, per_row] = coverage(placement, rect);
        rows.with_alpha().scaled(per_column, per_row)
    }
}

/// The horizontal filter of a layer that is tilted about a vertical axis, which is the same in every row.
fn column_filter(placement: &Placement, rect: PixelRect, limits: (i64, i64)) -> Option<Axis> {
    if placement.to_texel.c != 0.0 || placement.to_texel.h != 0.0 {
        return None;
    }
    let spots = (rect.x..rect.x + rect.width).map(|x| placement.at(f64::from(x) + 0.5, 0.0));
    let spots: Vec<_> = spots.collect::<Option<_>>()?;
    // Every column pays for the widest tent, which is too much near the horizon.
    let max_radius = 4.0 * ((limits.1 - limits.0) as f64 / f64::from(rect.width)).max(1.0);
    let is_even = spots.iter().all(|spot| spot.radius.0 <= max_radius);
    // The integer warp is faster alone.
    let is_narrow = [rect.y, rect.y + rect.height].into_iter().all(|y| {
        [rect.x, rect.x + rect.width].into_iter().all(|x| {
            let spot = placement.at(x.into(), y.into());
            spot.is_some_and(|spot| spot.radius.0.max(spot.radius.1) <= Warp::MAX_NARROW_RADIUS)
        })
    });
    (is_even && !is_narrow).then(|| {
        Axis::varying_tent(spots.len(), limits, |x| {
            (spots[x].texel.0, spots[x].radius.0)
        })
    })
}

fn warp(mut image: Image, placement: &Placement, rect: PixelRect, shortcuts: bool) -> Rows {
    let size = match &image {
        Image::Stored(bitmap) => bitmap.size(),
        Image::Lazy(rows) => rows.size(),
    };
    let [first, last] = limits(placement, size);
    let mut warp = Warp {
        to_texel: placement.to_texel,
        to_region: placement.to_region,
        region: placement.region,
        texels: [first, last],
        radius: placement.radius(),
        filtered_from: None,
        shortcuts,
    };
    if shortcuts && let Some(mut horizontal) = column_filter(placement, rect, (first.0, last.0)) {
        let rows = match image {
            Image::Stored(bitmap) => bitmap.rows(horizontal.crop()),
            Image::Lazy(rows) => rows,
        };
        image = Image::Lazy(rows.resample(
            horizontal,
            Axis::tent(size.1, (0.5, 1.0), 1.0, (first.1, last.1)),
        ));
        warp.texels = [(0, first.1), (i64::from(rect.width) - 1, last.1)];
        warp.filtered_from = Some(rect.x);
    }
    let bitmap = image.into_rgba();
    Rows::new(rect.size(), 4, move |y, row| {
        let plane = &bitmap.frame.planes[0];
        let [stride, y] =
            [plane.stride / 4, y].map(|value| u32::try_from(value).unwrap_or(u32::MAX));
        warp.sample_row(plane.data.as_chunks().0, stride, (rect.x, rect.y + y), row);
    })
}

pub(super) fn faded(rows: Rows, opacity: f64) -> Rows {
    if opacity >= 1.0 {
        return rows;
    }
    let (width, height) = rows.size();
    rows.with_alpha()
        .scaled(vec![1.0; width], vec![single(opacity); height])
}

/// `rows` at an offset in an image of `size` that is zero elsewhere.
pub(super) fn padded(mut rows: Rows, (left, top): (usize, usize), size: (usize, usize)) -> Rows {
    let mut inner = rows.buffer();
    Rows::new(size, rows.channels, move |y, row| {
        let channels = &mut row[..rows.channels];
        if !(top..top + rows.height).contains(&y) {
            return channels.iter_mut().for_each(|channel| channel.fill(0.0));
        }
        rows.read(y - top, &mut inner);
        for (channel, inner) in channels.iter_mut().zip(&inner) {
            channel[..left].fill(0.0);
            channel[left..][..inner.len()].copy_from_slice(inner);
            channel[left + inner.len()..].fill(0.0);
        }
    })
}

/// Blends `layers`, back to front, over a transparent `target` that contains their rectangles.
pub(crate) fn stack(mut layers: Vec<(PixelRect, Rows)>, target: PixelRect) -> Rows {
    if layers.len() == 1 {
        return match layers.remove(0) {
            (rect, rows) if rect == target => rows,
            (rect, rows) => padded(rows.with_alpha(), rect.offset_in(target), target.size()),
        };
    }
    let layers = layers.into_iter().map(|(rect, rows)| {
        let rows = rows.with_alpha();
        (rect.offset_in(target), rows.buffer(), rows)
    });
    let mut layers: Vec<_> = layers.collect();
    Rows::transparent(target.size()).map(move |y, row| {
        for ((left, top), buffer, rows) in &mut layers {
            if (*top..*top + rows.height).contains(&y) {
                rows.read(y - *top, buffer);
                Mode::Normal.blend_row(row, *left, buffer);
            }
        }
    })
}
