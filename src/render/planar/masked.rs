//! Masked video and opaque images. The element's overlay is multiplied by a matte, so video stays in YUV, and each of the
//! two is cached while only the other changes.

use framelane_media::{Plane, PlaneBuffer};
use shaders::catalogue::MaskMode;
use shaders::programs::planes::cpu::{chroma_filters, store_component};

use super::{Key, Kind, PlanarCompositor, video};
use crate::cpu::frames::sample_plane;
use crate::graph::{Draw, Source};
use crate::occlusion::is_opaque;
use crate::overlay::PreparedOverlay;
use crate::{Graph, Picture, PixelRect, damage};

/// Weights from premultiplied RGBA in 0–1 to a matte's samples.
const ALPHA: [f32; 4] = [0.0, 0.0, 0.0, 255.0];
const LUMINANCE: [f32; 4] = [0.2126 * 255.0, 0.7152 * 255.0, 0.0722 * 255.0, 0.0];
/// Pixels of a graphic per pixel that can show. All of it is converted and cached.
const MAX_ELEMENT_RATIO: u64 = 4;

/// The parts of a masked draw.
pub(super) struct Masked<'a> {
    /// At full opacity: the masked draw has the element's.
    pub(super) element: &'a Draw,
    /// `None`: it is inverted, and does not touch the element.
    pub(super) mask: Option<&'a Draw>,
    mode: MaskMode,
}

impl<'a> Masked<'a> {
    pub(super) fn of(draw: &'a Draw) -> Option<Self> {
        let Source::Change(change) = &draw.source else {
            return None;
        };
        Some(Self {
            element: change.from.as_ref()?,
            mask: change.to.as_ref(),
            mode: change.mask_mode?,
        })
    }
}

impl PlanarCompositor {
    /// The overlay of a masked `draw`. `None`: it does not qualify.
    pub(super) fn masked_overlay(
        &mut self,
        draw: &Draw,
        pictures: &[Picture],
        canvas: PixelRect,
    ) -> Option<PreparedOverlay> {
        let masked = Masked::of(draw)?;
        let element = masked.element;
        let rect = damage::grown(draw.bounds, canvas.width, canvas.height);
        let pixels = |rect: PixelRect| u64::from(rect.width) * u64::from(rect.height);
        // Graphics with edges are masked in RGB: subsampled first, a hidden edge would leave a trace.
        let qualifies = element
            .pictures(pictures)
            .all(|picture| is_opaque(&picture.frame))
            || pixels(element.bounds) <= MAX_ELEMENT_RATIO * pixels(rect)
                && element.placement.covers(rect)
                && !self.cpu.layer(element, pictures, rect).has_alpha();
        if !qualifies {
            return None;
        }
        let overlay = self.overlay(element, pictures, canvas).dense();
        let Some(mask) = masked.mask else {
            return Some(overlay);
        };
        overlay.multiplied(&self.matte(mask, masked.mode, pictures, rect))
    }

    /// An overlay of the even `rect` whose samples are the opacities that `mask` leaves.
    pub(super) fn matte(
        &mut self,
        mask: &Draw,
        mode: MaskMode,
        pictures: &[Picture],
        rect: PixelRect,
    ) -> PreparedOverlay {
        let graph = Graph {
            region: rect,
            background: [0; 4],
            draws: vec![mask.clone()],
        };
        let key = Key::new(Kind::Matte(mode), graph, pictures);
        self.cached(key, |this, _| {
            let luma = this.opacities(mask, mode, pictures, rect);
            let repeats_edge = mode.is_inverted() || rect.x == 0 || mask.bounds.x < rect.x;
            let filters = chroma_filters(rect.size(), repeats_edge);
            let chroma = video::collect(sample_plane(&luma, filters));
            PreparedOverlay::from_planes(rect, [luma, chroma.clone(), chroma], None).into()
        })
        .dense()
    }

    /// The opacity that `mask` leaves at each pixel of `rect`.
    fn opacities(
        &mut self,
        mask: &Draw,
        mode: MaskMode,
        pictures: &[Picture],
        rect: PixelRect,
    ) -> Plane {
        let (width, height) = rect.size();
        let mut plane = PlaneBuffer::new(width, height);
        plane.fill(0);
        if let Some(touched) = mask.bounds.cut(rect) {
            let weights = if mode.is_luminance() {
                LUMINANCE
            } else {
                ALPHA
            };
            let (left, top) = touched.offset_in(rect);
            let mut rows = self.cpu.layer(mask, pictures, touched);
            let mut row = rows.buffer();
            for y in 0..rows.height {
                rows.read(y, &mut row);
                let samples = &mut plane.row(top + y)[left..][..rows.width];
                store_component(&row[..rows.channels], weights, samples);
            }
        }
        if mode.is_inverted() {
            for sample in plane.iter_mut() {
                *sample = u8::MAX - *sample;
            }
        }
        plane.freeze()
    }
}
