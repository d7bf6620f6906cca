//! Layers that are composited in isolation first, and the pixel grids that layouts are drawn on.

mod marquee;

use std::sync::Arc;

use framelane_composition::time::MediaTime;
use framelane_composition::{Element, Fit, Letterbox, Rgba};
use framelane_types::{Digest, FrameIndex};
use sha2::{Digest as _, Sha256};
use shaders::catalogue::Blend;
use shaders::raster::Pass;

use self::marquee::{Scroll, Strip};
use super::close_up;
use super::morph::{Moved, Moves};
use super::stack::Placed;
use crate::Timeline;
use crate::data::layout;
use crate::data::layout::Edges;
use crate::scene::{Camera, Content, Evaluated, Homography, Layer, Rect};

/// A nested canvas that would be larger is drawn at a lower resolution.
const MAX_SIDE: f64 = 8192.0;
const MAX_PIXELS: f64 = 8192.0 * 4352.0;
/// The shorter side at which a letterbox's background is blurred, and the blur's sigma, in pixels.
const LETTERBOX_SIDE: f64 = 135.0;
const LETTERBOX_SIGMA: f64 = 5.0;

/// How a layout maps to pixels.
#[derive(Debug, Clone, Copy)]
pub(crate) struct View<'a> {
    /// Pixels per layout unit.
    pub(crate) scale: f64,
    /// A further factor along each axis. One is below 1 if `render_scale` gave a size that had to be rounded.
    squeeze: (f64, f64),
    /// The pixel position of the layout's origin.
    origin: (f64, f64),
    pub(crate) size: (u32, u32),
    /// Whether it is evaluated for warnings, which need hidden layers too.
    pub(crate) is_survey: bool,
    /// Whether transitions take their covers along. A survey finds those in their place.
    pub(crate) carries_covers: bool,
    /// The box of a nested canvas that never moves, in its pixels.
    pub(crate) fixed_box: Option<Edges>,
    /// The time at which videos and animated images are sampled, if that is not the layout's.
    pub(crate) footage_time: Option<MediaTime>,
    /// Whether it is the canvas of a close-up, or nested in one.
    pub(crate) is_close_up: bool,
    /// What a morph does to the elements, in one of its sides.
    pub(crate) moves: Option<&'a Moves>,
}

impl<'a> View<'a> {
    /// The box that a morph gives `element`, if that is not its own.
    pub(crate) fn moved(self, element: &Element) -> Option<&'a Moved> {
        self.moves?.get(&element.index)
    }

    pub(crate) fn pixels(self) -> (f64, f64) {
        (f64::from(self.size.0), f64::from(self.size.1))
    }

    /// From the layout to pixels.
    pub(crate) fn transform(self) -> Homography {
        Homography {
            a: self.scale * self.squeeze.0,
            d: self.scale * self.squeeze.1,
            e: self.origin.0,
            f: self.origin.1,
            ..Homography::IDENTITY
        }
    }

    /// The transform of coordinates that are squeezed already.
    fn uniform(self) -> Homography {
        Self {
            squeeze: (1.0, 1.0),
            ..self
        }
        .transform()
    }

    /// The view of a layout whose origin is at `corner` of this one.
    pub(crate) fn shifted(self, corner: (f64, f64)) -> Self {
        Self {
            origin: self.transform().apply(corner),
            ..self
        }
    }

    pub(crate) fn of_rect(self, rect: Rect) -> Rect {
        let transform = self.transform();
        let (x, y) = transform.apply((rect.x, rect.y));
        Rect {
            x,
            y,
            width: rect.width * transform.a,
            height: rect.height * transform.d,
        }
    }

    /// A layer of the layout, in pixels. The squeeze resizes its box: a raster that is squeezed afterwards would have a
    /// translucent edge. Text and waveforms are laid out in their box, and do not fill it.
    pub(crate) fn of_layer(self, mut layer: Layer) -> Layer {
        let is_laid_out = matches!(layer.content, Content::Text { .. })
            || layer
                .graphic
                .as_ref()
                .is_some_and(|graphic| graphic.wave.is_some());
        let ((x, y), outer) = if is_laid_out {
            ((1.0, 1.0), self.transform())
        } else {
            (self.squeeze, self.uniform())
        };
        for transform in layer.rest.iter_mut().chain([&mut layer.transform]) {
            transform.b *= y / x;
            transform.c *= x / y;
            transform.e *= x;
            transform.f *= y;
            transform.g /= x;
            transform.h /= y;
            *transform = transform.then(&outer);
        }
        layer.size = (layer.size.0 * x, layer.size.1 * y);
        let area = layer.area;
        layer.area = Rect {
            x: area.x * x,
            y: area.y * y,
            width: area.width * x,
            height: area.height * y,
        };
        layer
    }

    /// A layer at the layout's origin, in pixels.
    pub(crate) fn of_background(self, layer: Layer) -> Layer {
        self.of_layer(Layer {
            detail: self.scale,
            ..layer
        })
    }

    /// Edges in a box of the layout, in the box of its layer.
    pub(crate) fn squeezed(self, [left, top, right, bottom]: Edges) -> Edges {
        let (x, y) = self.squeeze;
        [left * x, top * y, right * x, bottom * y]
    }

    /// Its pixels with a `margin` on each side, as far as a nested canvas can hold that.
    pub(crate) fn surroundings(self, margin: f64) -> Edges {
        let (width, height) = self.pixels();
        let [x, y] = [width, height].map(|side| margin.min((MAX_SIDE - side) / 2.0 - 2.0).max(0.0));
        [-x, -y, width + x, height + y]
    }

    /// The view of a canvas on the same pixel grid that covers `edges`, and the position of its top left corner.
    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "at most MAX_SIDE"
    )]
    pub(crate) fn window(self, [left, top, right, bottom]: Edges) -> (Self, (f64, f64)) {
        let [left, top] = [left, top].map(|edge| 2.0 * (edge / 2.0).floor());
        let [width, height] =
            [right - left, bottom - top].map(|side| 2 * (side / 2.0).ceil() as u32);
        let view = Self {
            origin: (self.origin.0 - left, self.origin.1 - top),
            size: (width, height),
            fixed_box: None,
            ..self
        };
        (view, (left, top))
    }

    /// The canvas on which the content of `layer` is composited, which has these edges in its box. Sets the layer's `area`
    /// and `detail` to match.
    pub(crate) fn inside(self, layer: &mut Layer, [left, top, right, bottom]: Edges) -> Self {
        let Homography {
            a, b, c, d, e, f, ..
        } = layer.transform;
        let max_scale = |width: f64, height: f64| {
            (MAX_SIDE / width.max(height)).min((MAX_PIXELS / (width * height)).sqrt())
        };
        let mut edges = [e + a * left, f + d * top, e + a * right, f + d * bottom];
        if layer.decoration.is_none() && !self.is_survey {
            edges = super::drawn::clipped(edges, self.pixels());
        }
        // On the outer pixel grid, the content is resampled only once. A layer that just moves has a grid of its own, so
        // that its frames can share one result.
        let is_aligned = layer.transform.is_affine()
            && (b, c, a) == (0.0, 0.0, d)
            && a > 0.0
            && (layer.distortion, layer.camera) == (None, Camera::STILL)
            && layer.passes.is_empty()
            && (layer.rest.is_none() || a > self.scale * (1.0 + 1e-9))
            && max_scale(edges[2] - edges[0] + 4.0, edges[3] - edges[1] + 4.0) >= 1.0;
        let (scale, origin, extent) = if is_aligned {
            let [left, top] = [edges[0], edges[1]].map(|edge| 2.0 * (edge / 2.0 + 1e-9).floor());
            layer.detail = a;
            (a, (e - left, f - top), (edges[2] - left, edges[3] - top))
        } else {
            // Steps, so that the frames of a Ken Burns motion share a result.
            let zoom = (2.0 * layer.camera.zoom).ceil() / 2.0;
            let scale = (layer.detail * zoom).min(max_scale(right - left, bottom - top));
            if let Some([left, top, right, bottom]) =
                close_up::of_scene(layer, [left, top, right, bottom], scale, self)
            {
                let scale = layer.detail;
                let [x, y] = [left, top].map(|edge| -(edge * scale + 1e-6).floor());
                (scale, (x, y), (x + right * scale, y + bottom * scale))
            } else {
                // The box starts on a pixel, however far the overflow extends.
                let [x, y] = [left, top].map(|edge| (edge * scale).abs().floor());
                (scale, (x, y), (x + right * scale, y + bottom * scale))
            }
        };
        #[expect(
            clippy::cast_possible_truncation,
            clippy::cast_sign_loss,
            reason = "at most MAX_SIDE"
        )]
        let even = |length: f64| 2 * (length / 2.0 - 1e-9).ceil().max(1.0) as u32;
        let view = Self {
            scale,
            origin,
            size: (even(extent.0), even(extent.1)),
            is_close_up: self.is_close_up || layer.close_up.is_some(),
            fixed_box: None,
            ..self
        };
        let (width, height) = view.pixels();
        layer.area = Rect {
            x: -origin.0 / scale,
            y: -origin.1 / scale,
            width: width / scale,
            height: height / scale,
        };
        view
    }
}

impl Timeline {
    /// One pixel per layout unit.
    pub(crate) fn layout_view(&self) -> View<'static> {
        View {
            scale: 1.0,
            squeeze: (1.0, 1.0),
            origin: (0.0, 0.0),
            size: (self.composition.width, self.composition.height),
            is_survey: true,
            carries_covers: false,
            is_close_up: false,
            moves: None,
            footage_time: None,
            fixed_box: None,
        }
    }

    pub(crate) fn output_view(&self) -> View<'static> {
        let (size, (width, height)) = (self.composition.render_size(), self.canvas());
        let scales = (f64::from(size.0) / width, f64::from(size.1) / height);
        let scale = scales.0.max(scales.1);
        View {
            scale,
            squeeze: (scales.0 / scale, scales.1 / scale),
            origin: (0.0, 0.0),
            size,
            is_survey: false,
            carries_covers: true,
            is_close_up: false,
            moves: None,
            footage_time: None,
            fixed_box: None,
        }
    }

    /// [`View::inside`] for the `layer` of `element`.
    fn view_inside<'a>(&self, element: &Element, layer: &mut Layer, outer: View<'a>) -> View<'a> {
        let view = outer.inside(layer, [0.0, 0.0, layer.size.0, layer.size.1]);
        let is_fixed = !self.composition.overrides(element)
            && outer.moved(element).is_none()
            && element
                .visual()
                .is_some_and(|visual| visual.motion.is_empty());
        let (right, bottom) = view.uniform().apply(layer.size);
        View {
            fixed_box: is_fixed.then_some([view.origin.0, view.origin.1, right, bottom]),
            ..view
        }
    }

    /// Completes the layer of a scene, a marquee or a letterboxed element.
    pub(crate) fn nest(
        &self,
        element: &Element,
        mut layer: Layer,
        at: MediaTime,
        view: View<'_>,
    ) -> Option<Layer> {
        let nested = if element.scene().is_some() {
            // A transition holds the edge frames.
            let (first, last) = self.frames_of_element(element)?;
            let frame = FrameIndex(at.frame_at(self.composition.frame_rate).clamp(first, last));
            if element.shows_overflow() {
                self.overflowing_scene(element, &mut layer, frame, at, view)?
            } else {
                let mut view = self.view_inside(element, &mut layer, view);
                let size = view.moved(element).map(|moved| moved.size);
                if let Some(zoom) = self.zoom_in_box(element, at, size) {
                    view = view.shifted((zoom.e, zoom.f));
                    view.scale *= zoom.a;
                }
                self.finish(
                    self.stack(Some(element.index), frame, view),
                    self.animated(element, at)?.scene()?.background_color,
                    view,
                )
            }
        } else if element.letterbox() == Letterbox::Blur && leaves_bars(&layer) {
            self.letterboxed(element, &mut layer, at, view)?
        } else if element.marquee().is_some() {
            self.marquee(element, &mut layer, at, view)?
        } else {
            return Some(self.sharpen_vector(element, layer, at, view));
        };
        with_nested(layer, nested)
    }

    /// The copies of the text of `outer`, over its background.
    fn marquee(
        &self,
        element: &Element,
        outer: &mut Layer,
        at: MediaTime,
        view: View<'_>,
    ) -> Option<Evaluated> {
        let marquee = element.marquee()?;
        let text = self.written(element, at)?;
        // The final width: a gap that changed would move the copies.
        let (width, _) = self.placement(element)?.size;
        let start = if marquee.starts_at_right(text.style) {
            // Whole pixels keep the text sharp.
            (text.lines.ink[2] + text.style.x_inset - width).ceil()
        } else {
            0.0
        };
        let scroll = Scroll {
            distance: start + marquee.velocity(text.style) * (at - element.common().time).as_f64(),
            gap: marquee
                .gap
                .map_or(text.style.font_size, |gap| gap.pixels(width)),
        };
        let strip = Strip::take(outer, text.style);
        let view = self.view_inside(element, outer, view);
        // Warnings need only the box.
        let copies = if view.is_survey {
            Vec::new()
        } else {
            strip.copies(text, scroll, view.uniform())
        };
        let stack = copies
            .into_iter()
            .map(|copy| Placed::of(copy, Some(element.index)));
        Some(self.finish(stack.collect(), strip.background, view))
    }

    /// The content of `outer` over its blurred copy. `outer` keeps only its placement and decoration.
    fn letterboxed(
        &self,
        element: &Element,
        outer: &mut Layer,
        at: MediaTime,
        view: View<'_>,
    ) -> Option<Evaluated> {
        let (sharp, size) = (outer.clone(), outer.size);
        *outer = Layer {
            decoration: sharp.decoration,
            distortion: sharp.distortion,
            transform: sharp.transform,
            rest: sharp.rest,
            detail: sharp.detail,
            opacity: sharp.opacity,
            blend: sharp.blend,
            ..Layer::plain(sharp.content, size)
        };
        let small = View {
            scale: LETTERBOX_SIDE / size.0.min(size.1) * view.scale / sharp.detail,
            ..view
        };
        let mut blurred = self.viewed_layer(element, at, small)?;
        blurred.area =
            layout::content_rect(Fit::Cover, size, (sharp.area.width, sharp.area.height));
        blurred.passes.push(Pass::Blur {
            sigma: LETTERBOX_SIGMA,
        });
        blurred.camera = Camera::STILL;
        let view = self.view_inside(element, outer, view);
        let [blurred, sharp] = [blurred, sharp].map(|layer| {
            let (transform, blend) = (view.uniform(), Blend::NONE);
            Layer {
                decoration: None,
                distortion: None,
                transform,
                rest: None,
                opacity: 1.0,
                blend,
                ..layer
            }
        });
        let sharp = self.sharpen_vector(element, sharp, at, view);
        let stack = [blurred, sharp].map(|layer| Placed::of(layer, Some(element.index)));
        // An opaque background lets the renderer work in YUV.
        let is_jpeg = self
            .source_of(element.index)
            .is_some_and(|(_, info)| info.container == "jpeg");
        let is_opaque = is_jpeg
            && stack
                .iter()
                .flat_map(|placed| placed.node.layers())
                .flat_map(|layer| &layer.passes)
                .all(Pass::preserves_opacity);
        Some(self.finish(
            stack.into(),
            if is_opaque {
                Rgba::BLACK
            } else {
                Rgba::NOTHING
            },
            view,
        ))
    }
}

/// `layer` with the scene `nested` as its content.
pub(crate) fn with_nested(layer: Layer, nested: Evaluated) -> Option<Layer> {
    let bytes = bincode::serde::encode_to_vec(&nested.scene, bincode::config::standard()).ok()?;
    let content = Content::Scene {
        digest: Digest(Sha256::digest(bytes).into()),
    };
    Some(Layer {
        content,
        nested: Some(Arc::new(nested)),
        ..layer
    })
}

fn leaves_bars(layer: &Layer) -> bool {
    layer.area.x.max(layer.area.y) > 0.01
}
