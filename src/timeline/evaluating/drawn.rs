//! How far what is drawn of an element reaches out of its box.

use framelane_composition::{Element, ElementKind, TextStyle, Visual};

use super::filter_blur;
use super::written::Written;
use crate::TextBlock;
use crate::data::layout::Edges;
use crate::scene::{Decoration, Homography, Layer, Rect};

/// What is drawn of an element at rest, with its box of `size`, its shadow and its blur. `text` is what it shows, if it is one.
pub(crate) fn drawn(
    element: &Element,
    text: Option<Written<'_>>,
    visual: &Visual,
    size: (f64, f64),
    decoration: Option<&Decoration>,
) -> Edges {
    let box_edges = [0.0, 0.0, size.0, size.1];
    let edges = match (text, &element.kind) {
        (Some(Written { style, lines, .. }), _) if !visual.clip => {
            both(box_edges, written(style, &lines, size))
        }
        (_, ElementKind::Shape(shape)) if !visual.clip && shape.is_in_pixels() => {
            let outline = shape
                .fitted_path(size)
                .map_or(box_edges, |path| path.bounds);
            both(
                box_edges,
                grown(outline, (shape.half_stroke(), shape.half_stroke())),
            )
        }
        (_, ElementKind::Shape(shape)) if !visual.clip => {
            let [left, top, right, bottom] = shape.extent();
            both(
                box_edges,
                [left * size.0, top * size.1, right * size.0, bottom * size.1],
            )
        }
        _ => box_edges,
    };
    let reach = decoration.map_or(0.0, Decoration::reach) + filter_blur::reach(visual.filter_blur);
    grown(edges, (reach, reach))
}

/// Letters with what lies round them.
pub(crate) fn written(style: &TextStyle, lines: &TextBlock, size: (f64, f64)) -> Edges {
    if style.marquee.is_some() {
        return [0.0, 0.0, size.0, size.1];
    }
    let top = style.top(size.1, lines.height);
    let [left, above, right, below] = lines.ink;
    let letters = [left, top + above, right, top + below];
    let outline = style.outline().unwrap_or(0.0) / 2.0 * style.font_size;
    let mut edges = grown(letters, (outline, outline));
    edges = both(edges, background(style, lines, size).unwrap_or(edges));
    if style.word_animation.is_some() {
        edges = both(edges, grown(letters, style.word_padding(size)));
    }
    edges
}

/// The text's background with its padding, if it has one.
pub(crate) fn background(style: &TextStyle, lines: &TextBlock, size: (f64, f64)) -> Option<Edges> {
    let top = style.top(size.1, lines.height);
    style.background.then(|| {
        grown(
            [lines.ink[0], top, lines.ink[2], top + lines.height],
            style.padding(size),
        )
    })
}

pub(crate) fn grown([left, top, right, bottom]: Edges, (across, down): (f64, f64)) -> Edges {
    [left - across, top - down, right + across, bottom + down]
}

pub(crate) fn both(a: Edges, b: Edges) -> Edges {
    [
        a[0].min(b[0]),
        a[1].min(b[1]),
        a[2].max(b[2]),
        a[3].max(b[3]),
    ]
}

/// `None`: they share no area.
pub(crate) fn intersection(a: Edges, b: Edges) -> Option<Edges> {
    let edges = [
        a[0].max(b[0]),
        a[1].max(b[1]),
        a[2].min(b[2]),
        a[3].min(b[3]),
    ];
    (edges[0] < edges[2] && edges[1] < edges[3]).then_some(edges)
}

pub(crate) fn of_rect(rect: Rect) -> Edges {
    [rect.x, rect.y, rect.x + rect.width, rect.y + rect.height]
}

/// The part of a layer's box that its video, image or view box fills.
pub(crate) fn content_edges(layer: &Layer) -> Edges {
    let area = layer.camera.sees(layer.area, layer.size);
    clipped(of_rect(area), layer.size)
}

pub(crate) fn clipped([left, top, right, bottom]: Edges, (width, height): (f64, f64)) -> Edges {
    [
        left.max(0.0),
        top.max(0.0),
        right.min(width),
        bottom.min(height),
    ]
}

/// Where `transform` puts a rectangle, if its sides stay parallel to the canvas's.
pub(crate) fn upright_bounds(
    transform: &Homography,
    [left, top, right, bottom]: Edges,
) -> Option<Edges> {
    let Homography { a, b, c, d, .. } = *transform;
    let [(x0, y0), (x1, y1)] = [(left, top), (right, bottom)].map(|corner| transform.apply(corner));
    let is_upright = transform.is_affine() && ((b, c) == (0.0, 0.0) || (a, d) == (0.0, 0.0));
    is_upright.then_some([x0.min(x1), y0.min(y1), x0.max(x1), y0.max(y1)])
}
