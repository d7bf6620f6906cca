//! Upright video that is only cropped, scaled, placed or blurred: Y, U and V are filtered separately.

use framelane_media::{Frame, PixelFormat, Plane, PlaneBuffer};
use framelane_timeline::YuvColor;
use shaders::cpu::{Axis, Rows};
use shaders::programs::blur::deviation_of_boxes;
use shaders::programs::planes::cpu::{convert_chroma, convert_luma, store};
use shaders::raster::Pass;

use crate::cpu::frames::sample_plane;
use crate::cpu::place::{Grid, Sampling, coverage};
use crate::geometry::Placement;
use crate::graph::{Draw, Source};
use crate::overlay::PreparedOverlay;
use crate::pixels::{index, plane_size, row};
use crate::yuv::output_matrix;
use crate::{Picture, PixelRect};

/// The frame of a draw that can stay in YUV.
pub(super) fn source<'a>(draw: &Draw, pictures: &'a [Picture]) -> Option<(&'a Frame, YuvColor)> {
    let Source::Picture(index) = draw.source else {
        return None;
    };
    let frame = &pictures.get(index)?.frame;
    let PixelFormat::I420(color) = frame.format else {
        return None;
    };
    let is_only_blurred = match &draw.stages[..] {
        [] => true,
        [stage] => stage.is_filled() && stage.passes.iter().all(|pass| sigma(pass).is_some()),
        _ => false,
    };
    (is_only_blurred && draw.placement.is_upright()).then_some((frame, color))
}

fn sigma(pass: &Pass) -> Option<f64> {
    match pass {
        Pass::Blur { sigma } => Some(*sigma),
        Pass::Box { radius } => Some(deviation_of_boxes(*radius)),
        _ => None,
    }
}

/// The overlay of a draw of an I420 `frame`, which must qualify as in [`source`].
pub(super) fn overlay(draw: &Draw, frame: &Frame, color: YuvColor) -> PreparedOverlay {
    let at = draw.bounds.even();
    // Coverage of luma and of chroma, unless the edges are on chroma samples.
    let edges = (!draw.placement.covers(at)).then(|| {
        let luma = coverage(&draw.placement, at);
        let chroma = luma.each_ref().map(|axis| {
            axis.as_chunks()
                .0
                .iter()
                .map(|[a, b]| (a + b) / 2.0)
                .collect()
        });
        [luma, chroma]
    });
    let planes = [0, 1, 2].map(|n| {
        let plane = in_output_matrix(frame, color, n);
        let grid = Grid::of_plane(n, YuvColor::OUTPUT);
        let from_source = |placement: &Placement, rect: PixelRect| {
            let sampling = Sampling::of(placement, rect, (index(frame.width), index(frame.height)));
            Sampling::axes(sampling, Grid::of_plane(n, color), grid)
        };
        let rows = if let Some(stage) = draw.stages.first() {
            let sharp = sample_plane(
                &plane,
                from_source(&stage.instances[0].placement, stage.rect()),
            );
            let sigmas = stage.passes.iter().filter_map(sigma);
            let blurred = sigmas.fold(sharp, |rows, sigma| {
                rows.blur(sigma / f64::from(grid.pitch))
            });
            let [horizontal, vertical] = Sampling::axes(
                Sampling::of(&draw.placement, at, stage.rect().size()),
                grid,
                grid,
            );
            blurred.resample(horizontal, vertical)
        } else {
            let axes = from_source(&draw.placement, at);
            if edges.is_none() && axes.iter().all(Axis::is_copy) {
                let start = axes[1].span().start * plane.stride + axes[0].span().start;
                return Plane {
                    data: plane.data.slice(start..),
                    ..plane
                };
            }
            sample_plane(&plane, axes)
        };
        collect(match edges.as_ref().map(|edges| edges[n.min(1)].clone()) {
            Some([per_column, per_row]) => rows.scaled(per_column, per_row),
            None => rows,
        })
    });
    PreparedOverlay::from_planes(
        at,
        planes,
        edges.map(|edges| edges.each_ref().map(alpha_plane)),
    )
}

pub(super) fn collect(mut rows: Rows) -> Plane {
    let (mut row, mut plane) = (rows.buffer(), PlaneBuffer::new(rows.width, rows.height));
    for y in 0..rows.height {
        rows.read(y, &mut row);
        store(&row[0], 1.0, plane.row(y));
    }
    plane.freeze()
}

pub(super) fn alpha_plane([per_column, per_row]: &[Vec<f32>; 2]) -> Plane {
    let mut plane = PlaneBuffer::new(per_column.len(), per_row.len());
    for (y, coverage) in per_row.iter().enumerate() {
        store(per_column, coverage * 255.0, plane.row(y));
    }
    plane.freeze()
}

/// Plane `n` in limited-range BT.709. The chroma siting does not change.
fn in_output_matrix(frame: &Frame, color: YuvColor, n: usize) -> Plane {
    if color.matrix == YuvColor::OUTPUT.matrix && !color.full_range {
        return frame.planes[n].clone();
    }
    let (weights, (width, height)) = (output_matrix(color)[n], plane_size(frame, n));
    let samples = |n: usize, y: u32| row(&frame.planes[n], y, index(plane_size(frame, n).0));
    let mut plane = PlaneBuffer::new(index(width), index(height));
    for y in 0..height {
        let out = plane.row(index(y));
        if n == 0 {
            convert_luma(
                [samples(0, y), samples(1, y / 2), samples(2, y / 2)],
                weights,
                out,
            );
        } else {
            convert_chroma([samples(1, y), samples(2, y)], weights, out);
        }
    }
    plane.freeze()
}
