//! Which pixels layers can touch, so that the rest of a frame need not be drawn. No drawing.

use super::PixelRect;
use super::yuv::even;

/// `rect` on a canvas, grown so that it begins at even coordinates and holds every chroma sample that it reaches. It
/// ends at the canvas's edge at the latest, even if that is odd.
///
/// Chroma sample *i* reads luma columns 2i − 1 to 2i + 1: the pair right of an even edge is
/// reached too. Rows are paired without overlap.
pub(crate) fn grown(rect: PixelRect, width: u32, height: u32) -> PixelRect {
    let x = rect.x - rect.x % 2;
    let y = rect.y - rect.y % 2;
    let right = ((rect.x + rect.width) / 2 * 2 + 2).min(width);
    let bottom = even(rect.y + rect.height).min(height);
    PixelRect {
        x,
        y,
        width: right - x,
        height: bottom - y,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::pixels::{index, rgba_frame};
    use crate::testing::{layer, scene, shift};
    use crate::{Graph, Picture};
    use framelane_timeline::scene::Layer;

    fn at(x: f64, y: f64, width: u32, height: u32) -> (Layer, Picture) {
        let layer = layer((f64::from(width), f64::from(height)), shift(x, y));
        let frame = rgba_frame(width, height, vec![9; index(width * height * 4)]);
        let picture = Picture::new(0, frame, layer.area);
        (layer, picture)
    }

    fn touched(layer: Layer, picture: Picture) -> Option<PixelRect> {
        let scene = scene((20, 10), vec![layer]);
        let graph = Graph::whole(&scene, &[picture]);
        Some(grown(graph.draws.first()?.bounds, 20, 10))
    }

    #[test]
    fn the_rectangle_is_even_and_holds_the_chroma_it_reaches() {
        let cases = [
            ((3.0, 5.0, 4, 3), (2, 4, 6, 4)),
            ((4.0, 4.0, 4, 2), (4, 4, 6, 2)),
            ((18.0, 8.0, 4, 4), (18, 8, 2, 2)),
            ((-3.0, -3.0, 4, 4), (0, 0, 2, 2)),
        ];
        for ((x, y, width, height), want) in cases {
            let (layer, picture) = at(x, y, width, height);
            let got = touched(layer, picture).unwrap();
            assert_eq!((got.x, got.y, got.width, got.height), want, "{x},{y}");
        }
    }

    #[test]
    fn nothing_is_touched_by_what_cannot_be_seen() {
        let (layer, picture) = at(30.0, 0.0, 4, 4);
        assert_eq!(touched(layer, picture), None);
        let (mut layer, picture) = at(0.0, 0.0, 4, 4);
        layer.opacity = 0.0;
        assert_eq!(touched(layer, picture), None);
    }
}
