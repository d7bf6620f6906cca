//! Whether a reduced image can be cropped. Its filter has spread the pixels just outside the crop over the edge. That
//! does not show within a scene, but it does where the crop removes a border or the next photo of a collage.

use std::ops::Range;

use framelane_media::Frame;
use framelane_timeline::scene::Rect;

use crate::pixels::{index, whole};

/// Texels to each side of an edge that are compared.
const REACH: usize = 2;
/// Texels along an edge that are averaged, so that texture and noise do not count.
const RUN: usize = 32;
/// The highest RMS contrast across an edge, in 8-bit codes. Less than half of it reaches the outermost pixel.
const MAX_CONTRAST: f64 = 16.0;

/// Whether no side of `part` of an RGBA frame runs along an edge in the image.
pub(crate) fn are_smooth(frame: &Frame, part: Rect) -> bool {
    let plane = &frame.planes[0];
    let axes = [
        Axis::new(part.x..part.x + part.width, frame.width, 4),
        Axis::new(part.y..part.y + part.height, frame.height, plane.stride),
    ];
    [[0, 1], [1, 0]].into_iter().all(|[across, along]| {
        let mut cuts = axes[across].cuts.iter();
        cuts.all(|cut| contrast(&plane.data, *cut, &axes[across], &axes[along]) <= MAX_CONTRAST)
    })
}

struct Axis {
    /// The texels that the crop keeps.
    kept: Range<usize>,
    /// Those of its ends at which anything is removed.
    cuts: Vec<usize>,
    texels: usize,
    /// Bytes from one texel to the next.
    pitch: usize,
}

impl Axis {
    fn new(part: Range<f64>, texels: u32, pitch: usize) -> Self {
        let texel = |share: f64| {
            let nearest = whole((share.clamp(0.0, 1.0) * f64::from(texels)).round());
            usize::try_from(nearest).unwrap_or(0)
        };
        let is_cut = |share: &f64| (1e-9..1.0 - 1e-9).contains(share);
        Self {
            kept: texel(part.start)..texel(part.end),
            cuts: [part.start, part.end]
                .into_iter()
                .filter(is_cut)
                .map(texel)
                .collect(),
            texels: index(texels),
            pitch,
        }
    }
}

/// The RMS, along a cut, of the span of the channel that changes most across it.
fn contrast(rgba: &[u8], cut: usize, across: &Axis, along: &Axis) -> f64 {
    let lines = cut.saturating_sub(REACH)..(cut + REACH).min(across.texels);
    let mut squares = 0.0;
    for start in along.kept.clone().step_by(RUN) {
        let run = start..(start + RUN).min(along.kept.end);
        let span = |channel: usize| {
            let sums = lines.clone().map(|line| {
                let samples = run
                    .clone()
                    .map(|texel| rgba[line * across.pitch + texel * along.pitch + channel]);
                samples.map(u32::from).sum::<u32>()
            });
            sums.clone().max().unwrap_or(0) - sums.min().unwrap_or(0)
        };
        let largest = f64::from((0..4).map(span).max().unwrap_or(0));
        squares += largest * largest / run.len() as f64;
    }
    (squares / along.kept.len().max(1) as f64).sqrt()
}
