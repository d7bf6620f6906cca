//! How much of a rectangle a layer's box or outline covers.

use kurbo::{Affine, BezPath, ParamCurve as _, PathEl, Rect, Shape as _};

use crate::data::layout::Edges;
use crate::scene::{Decoration, Graphic, Layer, subpaths};

/// Commands of the longest path that is examined.
const MAX_COMMANDS: usize = 64;
/// The number of bounding boxes that approximate a segment.
const SUBDIVISIONS: u8 = 8;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Coverage {
    Outside,
    /// Anything from none of it to all.
    Partial,
    Inside,
}

/// The filled area of a graphic, in its layer's box.
pub(super) struct Outline {
    path: BezPath,
    /// Rectangles that together contain the path and its stroke.
    boundary: Vec<Rect>,
}

impl Outline {
    /// `None`: the path is too long.
    pub(super) fn of(graphic: &Graphic, size: (f64, f64)) -> Option<Self> {
        let open = graphic.outline(size);
        if open.elements().len() > MAX_COMMANDS {
            return None;
        }
        let [_, _, width, height] = graphic.view_box;
        let to_box = Affine::scale_non_uniform(size.0 / width, size.1 / height);
        let path: BezPath = subpaths(&open)
            .flat_map(|subpath| subpath.iter().copied().chain([PathEl::ClosePath]))
            .collect();
        let stroke = graphic.stroke.as_ref();
        let reach = stroke.map_or(0.0, |stroke| stroke.width / 2.0);
        let step = 1.0 / f64::from(SUBDIVISIONS);
        let mut boundary = Vec::new();
        for segment in path.segments() {
            for index in 0..SUBDIVISIONS {
                let start = f64::from(index) * step;
                let bounds = segment.subsegment(start..start + step).bounding_box();
                boundary.push(to_box.transform_rect_bbox(bounds.inflate(reach, reach)));
            }
        }
        Some(Self {
            path: to_box * path,
            boundary,
        })
    }

    pub(super) fn coverage(&self, [left, top, right, bottom]: Edges) -> Coverage {
        let region = Rect::new(left, top, right, bottom);
        if self.boundary.iter().any(|part| part.overlaps(region)) {
            return Coverage::Partial;
        }
        match self.path.winding(region.center()) {
            0 => Coverage::Outside,
            // The fill rules disagree.
            winding if winding % 2 == 0 => Coverage::Partial,
            _ => Coverage::Inside,
        }
    }
}

/// Whether a layer certainly shows all its content in a region of its box: no edge, corner or border cuts it.
pub(super) fn is_uncut(layer: &Layer, [left, top, right, bottom]: Edges) -> bool {
    let decoration = layer.decoration.unwrap_or(Decoration::NONE);
    if !layer.is_clipped && !decoration.clips && decoration.border.is_none() {
        return true;
    }
    let border = decoration.border.map_or(0.0, |(width, _)| width);
    let inner = Rect::new(border, border, layer.size.0 - border, layer.size.1 - border)
        .to_rounded_rect((decoration.radius - border).max(0.0));
    let corners = [(left, top), (right, top), (right, bottom), (left, bottom)];
    decoration.mask.is_none()
        && corners
            .into_iter()
            .all(|corner| inner.contains(corner.into()))
}
