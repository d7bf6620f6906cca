//! Finds QR codes that are cut off or covered, from layout boxes.

use std::f64::consts::FRAC_1_SQRT_2;

use framelane_composition::generated_path::QR_MARGIN;
use framelane_composition::time::MediaTime;
use framelane_composition::{Element, ElementKind, Fill, Primitive};
use shaders::catalogue::Blend;

use crate::Timeline;
use crate::checking::slips::Known;
use crate::checking::visibility::solid;
use crate::data::layout::Edges;
use crate::evaluating::drawn::{grown, intersection, upright_bounds};
use crate::scene::Homography;

/// Samples along each side of a code: one for each module of the smallest.
const GRID_SIDE: u8 = 21;
const FINDER_MODULES: f64 = 7.0;
/// Error correction level M restores at most this share of a code, so a small logo may cover its centre.
const MAX_COVERED_PERCENT: usize = 15;

struct Sample {
    point: (f64, f64),
    is_in_finder: bool,
}

/// The samples of a code's modules that are in view, on the canvas.
pub(super) struct Grid(Vec<Sample>);

impl Grid {
    /// `modules` includes the quiet zone. `None`: nothing is in view, which has its own warning.
    pub(super) fn of(
        timeline: &Timeline,
        code: &Element,
        modules: f64,
        at: MediaTime,
    ) -> Option<Self> {
        let layer = timeline.unclipped_layer(code, at)?;
        let (width, height) = layer.size;
        let module = width.min(height) / modules;
        // Offsets are in modules from the centre.
        let half = modules / 2.0 - f64::from(QR_MARGIN);
        let offset =
            |step: u8| (2.0 * f64::from(step) / f64::from(GRID_SIDE - 1) - 1.0) * (half - 0.5);
        let mut samples = Vec::new();
        for y in (0..GRID_SIDE).map(offset) {
            for x in (0..GRID_SIDE).map(offset) {
                let is_in_corner = x.abs().min(y.abs()) > half - FINDER_MODULES;
                samples.push(Sample {
                    point: layer
                        .transform
                        .apply((width / 2.0 + x * module, height / 2.0 + y * module)),
                    is_in_finder: is_in_corner && (x < 0.0 || y < 0.0),
                });
            }
        }
        for container in containers(timeline, code, at)? {
            samples.retain_mut(|sample| {
                let point = container.zoom.apply(sample.point);
                sample.point = container.transform.apply(point);
                container.clip.is_none_or(|clip| contains(clip, point))
            });
        }
        samples.retain(|sample| contains(edges_of(timeline.canvas()), sample.point));
        (!samples.is_empty()).then_some(Self(samples))
    }

    pub(super) fn cut_off(&self) -> Option<String> {
        (self.0.len() < usize::from(GRID_SIDE).pow(2)).then(|| {
            "an edge of the canvas, or of its scene or box, cuts it off; move it or reduce its size".to_owned()
        })
    }

    /// Names the first of `covers` that hides a finder pattern, or with which too much is hidden.
    pub(super) fn covered(&self, covers: Vec<(&Element, Edges)>) -> Option<String> {
        let mut visible = Vec::from_iter(&self.0);
        for (cover, edges) in covers {
            let hides_finder = visible
                .iter()
                .any(|sample| sample.is_in_finder && contains(edges, sample.point));
            visible.retain(|sample| !contains(edges, sample.point));
            let hidden = self.0.len() - visible.len();
            if hides_finder || 100 * hidden > MAX_COVERED_PERCENT * self.0.len() {
                return Some(format!(
                    "{} covers it; move one of them, or raise the code's z_index",
                    cover.path()
                ));
            }
        }
        None
    }
}

/// What a scene or box does to its content, in this order.
struct Container {
    zoom: Homography,
    clip: Option<Edges>,
    transform: Homography,
}

/// Innermost first.
fn containers(timeline: &Timeline, element: &Element, at: MediaTime) -> Option<Vec<Container>> {
    let container = |parent: &Element| {
        let layer = timeline.unclipped_layer(parent, at)?;
        let clips = !parent.is_plain_box() && !parent.shows_overflow();
        Some(Container {
            zoom: timeline.through_zoom(parent, at, Homography::IDENTITY),
            clip: clips.then_some(edges_of(layer.size)),
            transform: layer.transform,
        })
    };
    timeline
        .composition
        .ancestors(element)
        .map(container)
        .collect()
}

/// The elements above `code`, with the part of the canvas that each hides.
pub(super) fn covers<'a>(
    timeline: &'a Timeline,
    code: &Element,
    known: &[Known],
    at: MediaTime,
) -> Vec<(&'a Element, Edges)> {
    let elements = timeline.composition.elements.iter();
    elements
        .filter(|other| timeline.is_below(code, other))
        .filter_map(|other| Some((other, hidden_area(timeline, other, known, at)?)))
        .collect()
}

/// The part of the canvas that an element hides. `None` also for what may be transparent anywhere, such as a path or an
/// image with alpha.
pub(crate) fn hidden_area(
    timeline: &Timeline,
    element: &Element,
    known: &[Known],
    at: MediaTime,
) -> Option<Edges> {
    for part in timeline.lineage(element) {
        let layer = timeline.unclipped_layer(part, timeline.drawn_at(part, at)?)?;
        let is_known = known[part.index].time && known[part.index].bounds;
        if !is_known
            || part.is_mask_or_masked()
            || layer.opacity < 1.0
            || layer.blend != Blend::NONE
        {
            return None;
        }
    }
    let layer = timeline.unclipped_layer(element, at)?;
    let placed = |edges| upright_bounds(&layer.transform, edges);
    let mut edges = match &element.kind {
        ElementKind::Text(_) => placed(timeline.ink(element, &layer, at)?),
        ElementKind::Scene(scene) if scene.background_color.a == u8::MAX => {
            placed(edges_of(layer.size))
        }
        ElementKind::Shape(shape)
            if shape.primitive == Some(Primitive::Ellipse)
                && matches!(shape.fill, Fill::Solid(color) if color.a == u8::MAX) =>
        {
            // The inscribed rectangle.
            let inset = (1.0 - FRAC_1_SQRT_2) / 2.0;
            let (width, height) = layer.size;
            placed(grown(
                edges_of(layer.size),
                (-inset * width, -inset * height),
            ))
        }
        _ => solid(&layer, known[element.index]),
    }?;
    for container in containers(timeline, element, at)? {
        edges = upright_bounds(&container.zoom, edges)?;
        edges = intersection(edges, container.clip.unwrap_or(edges))?;
        edges = upright_bounds(&container.transform, edges)?;
    }
    Some(edges)
}

fn edges_of((width, height): (f64, f64)) -> Edges {
    [0.0, 0.0, width, height]
}

fn contains([left, top, right, bottom]: Edges, (x, y): (f64, f64)) -> bool {
    (left..right).contains(&x) && (top..bottom).contains(&y)
}
