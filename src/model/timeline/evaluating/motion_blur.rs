//! `motion_blur`: each layer is smeared by its own velocity at the frame's time.

use shaders::catalogue::Blend;
use shaders::pose::{Distortion, Streak};
use shaders::raster::Pass;

use super::drawn::{self, Edges, both, grown, intersection};
use super::layout;
use super::nesting::{View, with_nested};
use super::stack::Placed;
use crate::composition::time::MediaTime;
use crate::composition::{Aspect, Element, ElementKind, Rgba};
use crate::scene::{Content, Decoration, Homography, Layer};
use crate::timeline::Timeline;

/// A shorter streak, in pixels, is not drawn.
const MIN_LENGTH: f64 = 0.5;
/// How far glyphs may exceed their measured lines, in em.
const GLYPH_OVERHANG: f64 = 0.35;
/// The sweep is bounded by the poses at this distance in steps.
const SWEEP_SPACING: usize = 16;

impl Timeline {
    /// The layer that `draw` gives for a view, smeared if `element` has a motion blur and moves.
    pub(crate) fn smeared(
        &self,
        element: &Element,
        at: MediaTime,
        view: View,
        draw: impl Fn(View) -> Option<Layer>,
    ) -> Option<Layer> {
        let Some((streak, sweep)) = self.streak(element, at, view) else {
            return draw(view);
        };
        let (inner_view, corner) = view.window(sweep?);
        let mut inner = draw(inner_view)?;
        let distortion = inner.distortion.map(|own| Distortion { smear: 0.0, ..own });
        inner.distortion = distortion.filter(|own| *own != Distortion::NONE);
        let outer = Layer {
            transform: translation(corner),
            passes: vec![Pass::filter(streak.filter(corner))],
            opacity: std::mem::replace(&mut inner.opacity, 1.0),
            blend: std::mem::replace(&mut inner.blend, Blend::NONE),
            ..Layer::plain(Content::Shape, inner_view.pixels())
        };
        let stack = vec![Placed::of(inner, Some(element.index))];
        with_nested(outer, self.finish(stack, Rgba::NOTHING, inner_view))
    }

    /// The element's streak, and the pixels that it sweeps near the view if it sweeps any. `None`: it stays sharp.
    fn streak(
        &self,
        element: &Element,
        at: MediaTime,
        view: View,
    ) -> Option<(Streak, Option<Edges>)> {
        let exposure = element.visual()?.motion_blur?;
        if exposure <= 0.0 || view.is_survey {
            return None;
        }
        let interval = self.time_of(1).times(exposure / f64::from(Streak::STEPS));
        let [before, now, after] =
            [at - interval, at, at + interval].map(|at| self.content_to_canvas(element, at));
        let [before, now, after] = [before?, now?, after?];
        if now == before || now == after {
            return None;
        }
        let layer = self.viewed_layer(element, at, view)?;
        let (width, height) = view.pixels();
        let max_length = width.max(height) / 2.0;
        let near = view.surroundings(max_length / 2.0);
        let bounds = self.layer_bounds(element, &layer, at).unwrap_or(near);
        let bounds = intersection(bounds, near)?;
        let visible = intersection(bounds, [0.0, 0.0, width, height]).unwrap_or(bounds);

        // From the canvas's layout to its pixels.
        let to_pixels = now
            .inverse()?
            .then(&from_content(element, layer.size)?)
            .then(&layer.transform);
        let from_pixels = to_pixels.inverse()?;
        let step = |from: &Homography, to: &Homography| {
            Some(from_pixels.then(&from.inverse()?).then(to).then(&to_pixels))
        };
        let steps = [step(&before, &now)?, step(&now, &after)?]
            .map(|step| (step, length_of(&step, visible)));
        // A jump, and the first and last frame of a move, have one step that is much shorter.
        let (step, length) = steps.into_iter().min_by(|a, b| a.1.total_cmp(&b.1))?;
        if !(MIN_LENGTH..f64::INFINITY).contains(&length) {
            return None;
        }
        let share = (max_length / length).min(1.0);
        let streak = Streak::new(shortened(&step, share), length * share)?;
        Some((streak, sweep(&streak, bounds, view, near)))
    }

    /// From the element's [content](from_content) to the box of the scene that it is drawn in, after that scene's
    /// zoom.
    fn content_to_canvas(&self, element: &Element, at: MediaTime) -> Option<Homography> {
        let posed = self.posed(element, at)?;
        let mut map = from_content(element, posed.size)?
            .then(&posed.transform)
            .then(&posed.groups);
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
        layout::finite_bounds(&layer.transform, grown(edges, (reach, reach)))
    }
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

/// The longest way that a corner of `edges` travels in an exposure of such steps.
fn length_of(step: &Homography, [left, top, right, bottom]: Edges) -> f64 {
    let ways = [(left, top), (right, top), (left, bottom), (right, bottom)].map(|corner| {
        let (x, y) = step.apply(corner);
        libm::hypot(x - corner.0, y - corner.1)
    });
    ways.into_iter().fold(0.0, f64::max) * f64::from(Streak::STEPS)
}

/// A `share` of a small step.
fn shortened(step: &Homography, share: f64) -> Homography {
    let mix = |own: f64, rest: f64| rest + (own / step.i - rest) * share;
    Homography {
        a: mix(step.a, 1.0),
        b: mix(step.b, 0.0),
        c: mix(step.c, 0.0),
        d: mix(step.d, 1.0),
        e: mix(step.e, 0.0),
        f: mix(step.f, 0.0),
        g: mix(step.g, 0.0),
        h: mix(step.h, 0.0),
        i: 1.0,
    }
}

/// What a layer with `bounds` covers during the exposure, of the pixels that pass through the view and are `near` it.
fn sweep(streak: &Streak, bounds: Edges, view: View, near: Edges) -> Option<Edges> {
    let half = Streak::STEPS / 2;
    let poses: Vec<_> = (-half..=half)
        .step_by(SWEEP_SPACING)
        .map(|steps| streak.after(steps))
        .collect();
    let swept = |edges: Edges| {
        let moved = poses
            .iter()
            .map(|pose| layout::finite_bounds(pose, edges).unwrap_or(near));
        moved.fold(edges, both)
    };
    let (width, height) = view.pixels();
    let frame = [0.0, 0.0, width, height];
    // The border is transparent, because the filter repeats edges.
    let covered = grown(swept(bounds), (2.0, 2.0));
    intersection(covered, frame)?;
    intersection(intersection(covered, swept(frame))?, near)
}
