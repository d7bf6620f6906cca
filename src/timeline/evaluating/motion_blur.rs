//! `motion_blur`: each layer is smeared along its own path during the frame's exposure.

mod exposure;
pub(super) mod neighbours;

use framelane_composition::time::MediaTime;
use framelane_composition::{Aspect, Element, ElementKind, Rgba};
use shaders::catalogue::Blend;
use shaders::pose::{Distortion, Streak};
use shaders::raster::Pass;

use self::exposure::{Exposure, Subject};
use super::drawn::{self, both, grown};
use super::nesting::{View, with_nested};
use super::stack::Placed;
use crate::Timeline;
use crate::data::layout;
use crate::data::layout::Edges;
use crate::scene::{Content, Decoration, Homography, Layer};

/// How far glyphs may exceed their measured lines, in em.
const GLYPH_OVERHANG: f64 = 0.35;
/// A layer is at rest if it does not move in this fraction of the exposure before or after the frame's time.
const INSTANT: f64 = 1.0 / 128.0;

/// An element's layer with its motion blur, if it has any.
pub(crate) struct Smeared {
    pub(crate) layer: Layer,
    smear: Option<Box<Smear>>,
}

/// What it takes to smear a layer together with its [`neighbours`].
pub(crate) struct Smear {
    /// The pixels of its canvas, and the layer on that.
    window: Edges,
    sharp: Layer,
    streak: Streak,
    /// [`Exposure::moves`].
    moves: Vec<Homography>,
    at: MediaTime,
}

impl Smeared {
    pub(crate) fn placed(self, element: &Element) -> Placed {
        Placed {
            smear: self.smear,
            ..Placed::of(self.layer, Some(element.index))
        }
    }
}

impl Smear {
    fn blends(&self) -> bool {
        self.sharp.blend != Blend::NONE
    }
}

impl Timeline {
    /// What `complete` makes of the element's layer in a view, smeared if it has a motion blur and moves.
    pub(crate) fn smeared(
        &self,
        element: &Element,
        at: MediaTime,
        view: View<'_>,
        complete: impl Fn(Layer, View<'_>) -> Option<Layer>,
    ) -> Option<Smeared> {
        let Some(exposure) = self.exposure(element, at, view) else {
            let layer = complete(self.viewed_layer(element, at, view)?, view)?;
            return Some(Smeared { layer, smear: None });
        };
        let (inner_view, (left, top)) = view.window(exposure.sweep?);
        let mut sharp = self.viewed_layer(element, at, inner_view)?;
        if let Some(transform) = exposure.transform {
            sharp.rest = sharp.rest.or(Some(sharp.transform));
            sharp.transform = transform.then(&translation((-left, -top)));
        }
        let mut sharp = complete(sharp, inner_view)?;
        let distortion = sharp.distortion.map(|own| Distortion { smear: 0.0, ..own });
        sharp.distortion = distortion.filter(|own| *own != Distortion::NONE);
        let inner = Layer {
            opacity: 1.0,
            blend: Blend::NONE,
            ..sharp.clone()
        };
        let stack = vec![Placed::of(inner, Some(element.index))];
        let layer = Layer {
            opacity: sharp.opacity,
            blend: sharp.blend,
            ..streaked(self, stack, &exposure.streak, inner_view, (left, top))?
        };
        let (width, height) = inner_view.pixels();
        let smear = Smear {
            window: [left, top, left + width, top + height],
            sharp,
            streak: exposure.streak,
            moves: exposure.moves,
            at,
        };
        Some(Smeared {
            layer,
            smear: Some(Box::new(smear)),
        })
    }

    /// `None`: the element stays sharp.
    fn exposure(&self, element: &Element, at: MediaTime, view: View<'_>) -> Option<Exposure> {
        let frames = element.visual()?.motion_blur?;
        if frames <= 0.0 || view.is_survey || view.moved(element).is_some() {
            return None;
        }
        let to_canvas = |exposures: f64| {
            let at = at + self.time_of(1).times(frames * exposures);
            let posed = self.posed(element, at)?;
            let to_parent = from_content(element, posed.size)?
                .then(&posed.transform)
                .then(&posed.groups);
            Some(to_parent.then(&self.parent_to_canvas(element, at)?))
        };
        let now = to_canvas(0.0)?;
        if now == to_canvas(-INSTANT)? || now == to_canvas(INSTANT)? {
            return None;
        }
        let layer = self.viewed_layer(element, at, view)?;
        let to_content = from_content(element, layer.size)?.inverse()?;
        let to_pixels = self
            .parent_to_canvas(element, at)?
            .inverse()?
            .then(&view.transform());
        let subject = Subject {
            pose: |exposures: f64| Some(to_content.then(&to_canvas(exposures)?).then(&to_pixels)),
            size: layer.size,
            edges: self.layer_edges(element, &layer, at),
            view,
        };
        subject.exposure()
    }

    /// From the element's parent to the box of the scene that it is drawn in, after that scene's zoom.
    fn parent_to_canvas(&self, element: &Element, at: MediaTime) -> Option<Homography> {
        let mut map = Homography::IDENTITY;
        for scene in self.composition.ancestors(element) {
            if !scene.scene()?.is_plain {
                return Some(
                    self.scene_zoom(scene, at)
                        .map_or(map, |zoom| map.then(&zoom)),
                );
            }
            map = map.then(&self.posed(scene, at)?.transform);
        }
        Some(map)
    }

    /// The pixels that `layer` may touch. `None`: any.
    pub(crate) fn layer_bounds(
        &self,
        element: &Element,
        layer: &Layer,
        at: MediaTime,
    ) -> Option<Edges> {
        layout::finite_bounds(&layer.transform, self.layer_edges(element, layer, at)?)
    }

    /// The same in its box.
    fn layer_edges(&self, element: &Element, layer: &Layer, at: MediaTime) -> Option<Edges> {
        let blur = layer.distortion.map_or(0.0, |distortion| distortion.blur);
        let only_blurs = layer.distortion.is_none_or(|own| {
            Distortion {
                blur: 0.0,
                smear: 0.0,
                ..own
            } == Distortion::NONE
        });
        if !only_blurs
            || !layer.units.is_empty()
            || !layer.marks.is_empty()
            || element.shows_overflow()
        {
            return None;
        }
        let visual = element.visual()?;
        let has_border = layer
            .decoration
            .is_some_and(|decoration| decoration.border.is_some());
        let text = self.written(element, at);
        let mut edges = drawn::drawn(element, text, visual, layer.size, None);
        if let Some(text) = text {
            let overhang = GLYPH_OVERHANG * text.style.largest_font_size();
            let lines = grown(
                drawn::written(text.style, &text.lines, layer.size),
                (overhang, overhang),
            );
            // Keyframes of `width` wrap it differently from its measured lines.
            if element.common().animates(&[Aspect::Width]) {
                return None;
            }
            edges = if has_border {
                both(edges, lines)
            } else {
                lines
            };
        }
        let shadow = layer.decoration.as_ref().map_or(0.0, Decoration::reach);
        let reach = shadow + super::filter_blur::reach(blur / layer.distortion_scale());
        Some(grown(edges, (reach, reach)))
    }
}

/// The layer that smears `stack`, whose canvas is `window` and has its top left corner at `corner`.
fn streaked(
    timeline: &Timeline,
    stack: Vec<Placed>,
    streak: &Streak,
    window: View<'_>,
    corner: (f64, f64),
) -> Option<Layer> {
    let outer = Layer {
        transform: translation(corner),
        passes: vec![Pass::filter(streak.filter(corner))],
        ..Layer::plain(Content::Shape, window.pixels())
    };
    with_nested(outer, timeline.finish(stack, Rgba::NOTHING, window))
}

/// From coordinates that stay with the content while its box of `size` changes, to that box. An image or a shape
/// stretches with its box; a text or a scene does not, and stays with its anchor.
fn from_content(element: &Element, size: (f64, f64)) -> Option<Homography> {
    let visual = element.visual()?;
    Some(match element.kind {
        ElementKind::Text(_) | ElementKind::Scene(_) => translation((
            visual.x_anchor.pixels(size.0),
            visual.y_anchor.pixels(size.1),
        )),
        _ => Homography {
            a: size.0,
            d: size.1,
            ..Homography::IDENTITY
        },
    })
}

pub(crate) fn translation((e, f): (f64, f64)) -> Homography {
    Homography {
        e,
        f,
        ..Homography::IDENTITY
    }
}
