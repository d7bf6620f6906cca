//! The frame that overlays are blended into.

use framelane_media::{Frame, PixelFormat, PlaneBuffer};
use framelane_timeline::YuvColor;
use shaders::cpu::simd::to_code;
use shaders::programs::planes::cpu::RGB_TO_BT709;

use super::seams::Seams;
use super::{Overlay, PreparedOverlay, in_plane, nv12};
use crate::PixelRect;
use crate::pixels::index;

/// A frame that overlays are blended into. It copies on write, so an opaque full-frame overlay costs nothing.
pub(crate) struct Canvas {
    pub(crate) rect: PixelRect,
    format: PixelFormat,
    content: Content,
    seams: Seams,
}

enum Content {
    Solid([u8; 3]),
    Shared(Frame),
    Owned(Vec<PlaneBuffer>),
}

impl Canvas {
    /// An I420 canvas of a premultiplied colour over black.
    pub(crate) fn new(rect: PixelRect, background: [u8; 4]) -> Self {
        let [r, g, b, _] = background.map(|code| f32::from(code) / 255.0);
        let yuv = RGB_TO_BT709.map(|w| to_code(r * w[0] + g * w[1] + b * w[2] + w[3]));
        Self {
            rect,
            format: PixelFormat::I420(YuvColor::OUTPUT),
            content: Content::Solid(yuv),
            seams: Seams::default(),
        }
    }

    /// A canvas that starts as `frame`. If that is NV12, it stays so, and takes I420 overlays.
    pub(crate) fn of(frame: Frame) -> Self {
        Self {
            rect: PixelRect::sized(frame.width, frame.height),
            format: frame.format,
            content: Content::Shared(frame),
            seams: Seams::default(),
        }
    }

    /// The canvas whose content became `frame` when `overlays` were blended into it at full opacity.
    pub(crate) fn resumed(frame: Frame, overlays: &[Overlay]) -> Self {
        let mut canvas = Self::of(frame);
        for overlay in overlays {
            if canvas.is_replaced_by(overlay) {
                canvas.seams = Seams::default();
            } else {
                canvas.seams.record(overlay, canvas.rect);
            }
        }
        canvas
    }

    /// Whether `overlay` is opaque and covers the canvas.
    pub(crate) fn is_replaced_by(&self, overlay: &Overlay) -> bool {
        matches!(overlay, Overlay::Dense(overlay) if overlay.alpha.is_empty() && overlay.at == self.rect)
    }

    pub(crate) fn blend(&mut self, overlay: &Overlay, opacity: f32) {
        if opacity >= 1.0 && self.is_replaced_by(overlay) {
            self.content = Content::Shared(overlay.clone().dense().color);
            self.seams = Seams::default();
        } else {
            let mut planes = self.take_planes();
            match overlay {
                Overlay::Dense(overlay) => overlay.blend_into(&mut planes, opacity),
                Overlay::Sparse(overlay) => overlay.blend_into(&mut planes, opacity),
                Overlay::Stencil(stencil) => stencil.blend_into(&mut planes, opacity),
            }
            if planes.len() > 1 {
                self.seams
                    .mend(overlay, opacity, self.rect, &mut planes[1..]);
            }
            self.content = Content::Owned(planes);
        }
    }

    /// An independent canvas with the same content.
    pub(crate) fn fork(&mut self) -> Self {
        match self.content {
            Content::Solid(yuv) => Self {
                content: Content::Solid(yuv),
                seams: Seams::default(),
                ..*self
            },
            Content::Shared(_) | Content::Owned(_) => Self::of(self.finish()),
        }
    }

    /// The content so far.
    pub(crate) fn finish(&mut self) -> Frame {
        if let Content::Shared(frame) = &self.content {
            return frame.clone();
        }
        let planes = self
            .take_planes()
            .into_iter()
            .map(PlaneBuffer::freeze)
            .collect();
        let frame = Frame {
            width: self.rect.width,
            height: self.rect.height,
            format: self.format,
            planes,
        };
        self.content = Content::Shared(frame.clone());
        frame
    }

    pub(super) fn take_planes(&mut self) -> Vec<PlaneBuffer> {
        let allocate = |count: usize| -> Vec<PlaneBuffer> {
            let sizes = (0..count).map(|n| in_plane(self.rect, self.format, n).size());
            sizes
                .map(|(stride, rows)| PlaneBuffer::new(stride, rows))
                .collect()
        };
        match &mut self.content {
            Content::Owned(planes) => std::mem::take(planes),
            Content::Solid(yuv) => {
                let mut planes = allocate(3);
                for (plane, code) in planes.iter_mut().zip(yuv) {
                    plane.fill(*code);
                }
                planes
            }
            Content::Shared(frame) if frame.is_nv12() => nv12::copy(frame),
            Content::Shared(frame) => {
                let mut planes = allocate(frame.planes.len());
                PreparedOverlay::opaque(frame.clone()).blend_into(&mut planes, 1.0);
                planes
            }
        }
    }
}

/// Runs `change` on two rows of luma and their U and V, in I420 or NV12 `planes`. The rows are `pair` of the even `rect`.
pub(super) fn with_row_pair(
    planes: &mut [PlaneBuffer],
    rect: PixelRect,
    pair: usize,
    change: impl FnOnce([&mut [u8]; 4]),
) {
    let (left, width) = (index(rect.x), index(rect.width));
    let y = index(rect.y) / 2 + pair;
    let [luma, chroma @ ..] = planes else {
        return;
    };
    let stride = luma.row(0).len();
    let (top, bottom) = luma[2 * y * stride..].split_at_mut(stride);
    let [top, bottom] = [top, bottom].map(|row| &mut row[left..][..width]);
    match chroma {
        [u, v] => {
            let [u, v] = [u, v].map(|plane| &mut plane.row(y)[left / 2..][..width / 2]);
            change([top, bottom, u, v]);
        }
        [interleaved] => nv12::with_planar(&mut interleaved.row(y)[left..][..width], |u, v| {
            change([top, bottom, u, v]);
        }),
        _ => {}
    }
}
