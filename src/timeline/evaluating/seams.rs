//! Moves the shared edges of abutting layers onto the pixel grid. Two antialiased edges in one pixel would let the
//! background through.

use super::drawn::{content_edges, upright_bounds};
use crate::data::layout::Edges;
use crate::scene::{Content, Homography, Layer, Node};

/// Edges this many pixels apart abut: percentages such as 33.33 miss by less, up to 4K.
const NEAR: f64 = 0.5;
/// A thinner layer could collapse.
const MIN_SIDE: f64 = 2.0;

/// Layers that fill the `outer` box of a nested canvas grow to whole pixels, because that box antialiases them again.
pub(crate) fn close(nodes: &mut [Node], canvas: (f64, f64), outer: Option<Edges>) {
    let layers = nodes.iter_mut().flat_map(|node| match node {
        Node::Layer(layer) => [Some(layer), None],
        Node::Change(change) => [change.from.as_deref_mut(), change.to.as_deref_mut()],
    });
    let (layers, boxes): (Vec<&mut Layer>, Vec<Edges>) = layers
        .flatten()
        .filter_map(|layer| {
            let edges = tile(layer)?;
            Some((layer, edges))
        })
        .unzip();
    if boxes.as_flattened().iter().all(|edge| edge.fract() == 0.0) {
        return;
    }
    let mut snapped = vec![[None; 4]; boxes.len()];
    for axis in [0, 1] {
        let mut by_start: Vec<usize> = (0..boxes.len()).collect();
        by_start.sort_by(|a, b| boxes[*a][axis].total_cmp(&boxes[*b][axis]));
        for (before, edges) in boxes.iter().enumerate() {
            let (end, cross) = (edges[axis + 2], 1 - axis);
            let first = by_start.partition_point(|other| boxes[*other][axis] < end - NEAR);
            for &after in by_start[first..]
                .iter()
                .take_while(|other| boxes[**other][axis] <= end + NEAR)
            {
                let other = boxes[after];
                if edges[cross + 2].min(other[cross + 2]) - edges[cross].max(other[cross]) > NEAR {
                    let known = snapped[before][axis + 2].or(snapped[after][axis]);
                    let line = known.unwrap_or(end.midpoint(other[axis]).round());
                    snapped[before][axis + 2].get_or_insert(line);
                    snapped[after][axis].get_or_insert(line);
                }
            }
        }
    }
    let border = [0.0, 0.0, canvas.0, canvas.1];
    for ((layer, from), mut snapped) in layers.into_iter().zip(boxes).zip(snapped) {
        for (side, edge) in outer.into_iter().flatten().enumerate() {
            if (edge - from[side]).abs() < 1e-6 && !is_whole(edge) {
                snapped[side] = Some(if side < 2 { edge.floor() } else { edge.ceil() });
            }
        }
        // The outer tiles abut the canvas's border.
        let to: Edges = std::array::from_fn(|side| {
            let on_border = Some(border[side]).filter(|border| (border - from[side]).abs() <= NEAR);
            snapped[side].or(on_border).unwrap_or(from[side])
        });
        if snapped != [None; 4] && to != from {
            stretch(layer, from, to);
        }
    }
}

/// The edges on the canvas of an upright video, image or shape.
fn tile(layer: &Layer) -> Option<Edges> {
    let Homography { b, c, .. } = layer.transform;
    let is_tile = !matches!(layer.content, Content::Text { .. })
        // The edges of a box that shows its overflow are inside its nested canvas.
        && (layer.is_clipped || layer.nested.is_none())
        && layer.distortion.is_none()
        && (b, c) == (0.0, 0.0);
    let edges = upright_bounds(&layer.transform, content_edges(layer)).filter(|_| is_tile)?;
    ((edges[2] - edges[0]).min(edges[3] - edges[1]) >= MIN_SIDE).then_some(edges)
}

fn is_whole(position: f64) -> bool {
    (position - position.round()).abs() < 1e-6
}

fn stretch(layer: &mut Layer, from: Edges, to: Edges) {
    let [x, y] = [0, 1].map(|axis| (to[axis + 2] - to[axis]) / (from[axis + 2] - from[axis]));
    let old = layer.transform;
    let (e, f) = (to[0] + (old.e - from[0]) * x, to[1] + (old.f - from[1]) * y);
    let (left, top) = old.apply((layer.area.x, layer.area.y));
    if layer.nested.is_some()
        && layer.passes.is_empty()
        && layer.rest.is_none()
        && [old.a, old.d] == [layer.detail; 2]
        && is_whole(left)
        && is_whole(top)
    {
        // A nested canvas stays on the pixel grid, and only its box changes.
        layer.area.x -= (e - old.e) / old.a;
        layer.area.y -= (f - old.f) / old.d;
        layer.size = (layer.size.0 * x, layer.size.1 * y);
        layer.transform = Homography { e, f, ..old };
        return;
    }
    if layer.content != Content::Shape {
        layer.transform = Homography {
            a: old.a * x,
            d: old.d * y,
            e,
            f,
            ..old
        };
        return;
    }
    // A shape's raster has antialiased edges of its own, so it is drawn at the new size.
    let exact = |value: f64| {
        if is_whole(value) {
            value.round()
        } else {
            value
        }
    };
    layer.transform = Homography {
        e: exact(e),
        f: exact(f),
        ..old
    };
    layer.size = (layer.size.0 * x, layer.size.1 * y);
    (layer.area.width, layer.area.height) = layer.size;
    layer.rest = layer.rest.and(Some(layer.transform));
    if old.a.abs() == old.d.abs() {
        layer.detail = old.a.abs();
    }
}
