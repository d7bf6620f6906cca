//! Large opaque images that are only cropped, enlarged and placed, as in a pan or zoom over a photo.
//!
//! Scaling, edge coverage, the conversion to YUV and chroma subsampling are all linear. So the image is converted to
//! 4:4:4 once, and one filter per plane does the rest. Only the rounding differs from drawing it in RGB.

use framelane_media::{Frame, Plane, PlaneBuffer};
use shaders::cpu::Axis;
use shaders::programs::planes::cpu::{RGB_TO_BT709, chroma_filters, store_component};

use super::video::{alpha_plane, collect};
use crate::cache::{FrameCache, PictureKey};
use crate::cpu::frames::{Bitmap, sample_plane};
use crate::cpu::place::{Grid, Sampling, coverage};
use crate::graph::{Draw, Source};
use crate::overlay::PreparedOverlay;
use crate::pixels::index;
use crate::{Picture, PixelRect};

/// Smaller layers are cheap in RGB.
const MIN_PIXELS: usize = 512 * 512;
/// Image pixels per drawn pixel. The whole image is converted, however little of it shows.
const MAX_IMAGE_RATIO: usize = 2;
/// Texels per pixel. A reduction needs wide chroma filters, which cost what they save.
const MAX_DENSITY: f64 = 1.0;

/// Y, U and V of images, at full resolution. `None`: the image has transparency.
pub(super) type Photos = FrameCache<PictureKey, Option<[Plane; 3]>>;

/// The overlay of `draw` in the even rectangle `at`, which contains its bounds. `None`: it does not qualify.
pub(super) fn overlay(
    photos: &mut Photos,
    draw: &Draw,
    pictures: &[Picture],
    at: PixelRect,
) -> Option<PreparedOverlay> {
    let Source::Picture(layer) = draw.source else {
        return None;
    };
    let frame = &pictures[layer].frame;
    let placement = &draw.placement;
    let pixels = index(at.width) * index(at.height);
    let qualifies = draw.stages.is_empty()
        && draw.spans.is_none()
        && placement.is_upright()
        && !placement.exact
        && placement.density.0.max(placement.density.1) <= MAX_DENSITY
        && pixels >= MIN_PIXELS
        && index(frame.width) * index(frame.height) <= MAX_IMAGE_RATIO * pixels;
    if !qualifies {
        return None;
    }
    let key = PictureKey::of(&pictures[layer]);
    let yuv = photos.get(&key).unwrap_or_else(|| {
        let yuv = to_yuv444(pictures[layer].pixels());
        let bytes = yuv.iter().flatten().map(|plane| plane.data.len()).sum();
        photos.insert(key, bytes, yuv)
    })?;
    let sampling = Sampling::of(placement, at, (index(frame.width), index(frame.height)));
    let mut luma = Sampling::axes(sampling, Grid::PIXELS, Grid::PIXELS);
    let has_alpha = at != draw.bounds || !placement.covers(at);
    if has_alpha {
        let (left, top) = draw.bounds.offset_in(at);
        let [per_column, per_row] = coverage(placement, draw.bounds);
        luma[0].mask(left, &per_column);
        luma[1].mask(top, &per_row);
    }
    let repeats_edge = at.x == 0 || !has_alpha;
    let subsampling = chroma_filters(at.size(), repeats_edge);
    let chroma = [0, 1].map(|axis| luma[axis].followed_by(&subsampling[axis]));
    let filters = [luma, chroma];
    let planes = [0, 1, 2].map(|n| collect(sample_plane(&yuv[n], filters[n.min(1)].clone())));
    let alpha = has_alpha.then(|| filters.map(|axes| alpha_plane(&axes.each_ref().map(covered))));
    Some(PreparedOverlay::from_planes(at, planes, alpha))
}

/// The coverage of each output, without the error of summing its weights: a half must round to the same alpha along an edge.
fn covered(filter: &Axis) -> Vec<f32> {
    const STEPS: f32 = 65_536.0;
    let gains = filter.gains().into_iter();
    gains.map(|gain| (gain * STEPS).round() / STEPS).collect()
}

fn to_yuv444(frame: &Frame) -> Option<[Plane; 3]> {
    let mut rows = Bitmap::new(frame.clone()).all_rows();
    if rows.has_alpha() {
        return None;
    }
    let mut row = rows.buffer();
    let mut planes: [_; 3] = std::array::from_fn(|_| PlaneBuffer::new(rows.width, rows.height));
    for y in 0..rows.height {
        rows.read(y, &mut row);
        for (plane, weights) in planes.iter_mut().zip(RGB_TO_BT709) {
            store_component(&row[..3], weights, plane.row(y));
        }
    }
    Some(planes.map(PlaneBuffer::freeze))
}
