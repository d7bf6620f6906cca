//! What follows from a shape's paints and outline without a raster.

use framelane_composition::{Fill, Rgba};
use framelane_timeline::scene::{Layer, Rect};

use super::id;
use crate::pixels::premultiplied;
use crate::shape::is_box;
use crate::{Picture, rgba_frame};

/// [`Picture::color`] of a layer's shape.
pub(super) fn color(layer: &Layer) -> Option<[f64; 3]> {
    let graphic = layer.graphic.as_deref()?;
    let Fill::Solid(fill) = graphic.fill else {
        return None;
    };
    let stroke = graphic.stroke.as_ref().map(|stroke| stroke.color);
    let paints = stroke.into_iter().chain([fill]).filter(|paint| paint.a > 0);
    let mut colors = paints.map(|Rgba { r, g, b, .. }| [r, g, b]);
    let first = colors.next()?;
    let is_only = colors.all(|other| other == first) && graphic.white_area.is_none();
    is_only.then(|| first.map(|code| f64::from(code) / 255.0))
}

/// A single texel, if the shape is a rectangle of one colour with a shadow. Its stage spreads that over the box.
pub(super) fn card(layer: &Layer) -> Option<Picture> {
    let graphic = layer.graphic.as_deref()?;
    let Fill::Solid(fill) = graphic.fill else {
        return None;
    };
    // Passes work at the size of the raster, and a thinner box could not be placed.
    let qualifies = layer.decoration.is_some_and(|own| own.shadow.is_some())
        && layer.passes.is_empty()
        && layer.size.0.min(layer.size.1) >= 1.0
        && is_box(graphic, &graphic.outline(layer.size));
    let area = Rect {
        x: 0.0,
        y: 0.0,
        width: layer.size.0,
        height: layer.size.1,
    };
    qualifies.then(|| Picture {
        color: color(layer),
        ..Picture::new(
            id(&("card", fill)),
            rgba_frame(1, 1, premultiplied(fill).into()),
            area,
        )
    })
}

#[cfg(test)]
mod tests {
    use framelane_composition::{FillRule, PathData};
    use framelane_timeline::scene::{Decoration, Graphic, Homography, Shadow};
    use kurbo::BezPath;

    use super::*;
    use crate::testing::layer;

    fn shadowed(path: &str, corner_radius: f64) -> Layer {
        let graphic = Graphic {
            path: PathData::of(&BezPath::from_svg(path).unwrap()),
            view_box: [10.0, 0.0, 4.0, 2.0],
            corner_radius,
            fill: Fill::Solid(Rgba::BLACK),
            stroke: None,
            fill_rule: FillRule::NonZero,
            wave: None,
            white_area: None,
        };
        let shadow = Shadow {
            color: Rgba::BLACK,
            sigma: 5.0,
            offset: (0.0, 0.0),
        };
        Layer {
            graphic: Some(Box::new(graphic)),
            decoration: Some(Decoration {
                shadow: Some(shadow),
                ..Decoration::NONE
            }),
            ..layer((40.0, 30.0), Homography::IDENTITY)
        }
    }

    #[test]
    fn only_an_outline_that_is_the_box_is_a_card() {
        for (path, corner_radius, is_card) in [
            ("M10 0H14V2H10Z", 0.0, true),
            ("M10 0V2H14V0Z", 0.0, true),
            ("M10 0H14V2H10Z", 0.1, false),
            ("M10 0H14V2H11Z", 0.0, false),
            ("M11 0H15V2H11Z", 0.0, false),
            ("M10 0L14 2V0L10 2Z", 0.0, false),
            ("M10 0H14V2ZM10 0H14V2Z", 0.0, false),
        ] {
            let card = card(&shadowed(path, corner_radius));
            assert_eq!(card.is_some(), is_card, "{path}");
        }
    }
}
