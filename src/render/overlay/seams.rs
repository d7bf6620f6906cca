//! Chroma samples that abutting overlays share. Each covers a part of the sample, so they add up: blending one over the
//! other would let up to a quarter of the background through.

use std::collections::VecDeque;

use framelane_media::PlaneBuffer;

use super::Overlay;
use crate::PixelRect;
use crate::pixels::index;

/// Pixels by which the rectangles of abutting overlays overlap at most, with their transparent margins.
const MAX_OVERLAP: u32 = 8;
/// The overlays that are retained: their number, and their area in canvases.
const MAX_OVERLAYS: usize = 64;
const MAX_AREA: usize = 3;

/// The rectangles of the latest I420 overlays of a canvas, topmost first, with the overlay if it has alpha and full opacity.
#[derive(Default)]
pub(super) struct Seams(VecDeque<(PixelRect, Option<Overlay>)>);

impl Seams {
    /// Corrects the `chroma` planes of an I420 or NV12 canvas into which `overlay` was just blended.
    pub(super) fn mend(
        &mut self,
        overlay: &Overlay,
        opacity: f32,
        canvas: PixelRect,
        chroma: &mut [PlaneBuffer],
    ) {
        let has_edges = opacity >= 1.0 && overlay.has_alpha();
        self.0
            .push_front((overlay.at(), has_edges.then(|| overlay.clone())));
        // Chroma is left-sited, so the sample after an overlay's last column reaches into it.
        let reach = |rect: PixelRect| PixelRect {
            width: (rect.width + 2).min(canvas.width.saturating_sub(rect.x)),
            ..rect
        };
        let neighbours = self
            .0
            .iter()
            .skip(1)
            .filter(|(_, other)| has_edges || other.is_some());
        let strips = neighbours.filter_map(|(other, _)| {
            let both = [*other, overlay.at()].map(reach);
            both[0].cut(both[1]).filter(|strip| {
                strip.width.min(strip.height) <= MAX_OVERLAP && !both.contains(strip)
            })
        });
        let mut strips: Vec<PixelRect> = strips.collect();
        strips.dedup();
        for strip in strips {
            for y in strip.y / 2..(strip.y + strip.height) / 2 {
                for x in strip.x / 2..(strip.x + strip.width) / 2 {
                    let Some(codes) = self.sum(x, y) else {
                        continue;
                    };
                    if let [interleaved] = chroma {
                        interleaved.row(index(y))[2 * index(x)..][..2].copy_from_slice(&codes);
                        continue;
                    }
                    for (plane, code) in chroma.iter_mut().zip(codes) {
                        plane.row(index(y))[index(x)] = code;
                    }
                }
            }
        }
        self.evict(canvas);
    }

    /// Adds an overlay of full opacity whose seams are already mended.
    pub(super) fn record(&mut self, overlay: &Overlay, canvas: PixelRect) {
        self.0
            .push_front((overlay.at(), overlay.has_alpha().then(|| overlay.clone())));
        self.evict(canvas);
    }

    fn evict(&mut self, canvas: PixelRect) {
        let area = |rect: PixelRect| index(rect.width) * index(rect.height);
        let mut total = 0;
        let fitting = self.0.iter().take(MAX_OVERLAYS).take_while(|(rect, _)| {
            total += area(*rect);
            total <= MAX_AREA * area(canvas)
        });
        self.0.truncate(fitting.count());
    }

    /// U and V of a chroma sample, if the topmost overlays cover each of its pixels once and opaquely.
    fn sum(&self, x: u32, y: u32) -> Option<[u8; 2]> {
        let block = PixelRect {
            x: 2 * x,
            y: 2 * y,
            width: 2,
            height: 2,
        };
        let mut alpha = 0;
        let mut color = [0; 2];
        let mut is_covered = [false; 4];
        for (rect, overlay) in self.0.iter().filter(|(rect, _)| rect.meets(block)) {
            let Some(overlay) = overlay else {
                break;
            };
            let quad = overlay.quad(block.offset_in(*rect));
            let pixels = quad.alpha;
            if pixels
                .iter()
                .zip(is_covered)
                .any(|(alpha, is_covered)| *alpha > 1 && (*alpha < 254 || is_covered))
            {
                break;
            }
            is_covered = std::array::from_fn(|n| is_covered[n] || pixels[n] > 1);
            alpha += u32::from(quad.chroma_alpha);
            color = [0, 1].map(|n| color[n] + u32::from(quad.chroma[n]));
            if alpha == 0 {
                break;
            }
        }
        (is_covered == [true; 4] && alpha > 0).then(|| {
            color.map(|sum| u8::try_from((sum * 255 + alpha / 2) / alpha).unwrap_or(u8::MAX))
        })
    }
}
