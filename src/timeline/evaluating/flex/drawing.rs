//! Plain boxes, which are drawn directly on their parent's canvas.

use framelane_composition::time::MediaTime;
use framelane_composition::{Element, Fill, SceneElement};
use framelane_types::FrameIndex;

use crate::Timeline;
use crate::data::layout::Edges;
use crate::data::layout::{self, Natural, Placement};
use crate::evaluating::drawn::grown;
use crate::evaluating::nesting::View;
use crate::evaluating::offset_path;
use crate::evaluating::stack::Placed;
use crate::scene::{Content, Graphic, Homography, Layer};

/// The canvas that clips an element: that of its nearest ancestor that is no plain box and shows no overflow.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Viewport {
    pub(crate) size: (f64, f64),
    /// From the parent's box to that canvas.
    pub(crate) offset: Homography,
}

impl Timeline {
    pub(crate) fn viewport(&self, element: &Element, at: MediaTime) -> Viewport {
        let mut offset = Homography::IDENTITY;
        let mut outermost = element;
        for parent in self
            .composition
            .ancestors(element)
            .take_while(|parent| parent.is_plain_box())
        {
            let (x, y) = self.corner(parent, at);
            offset.e += x;
            offset.f += y;
            outermost = parent;
        }
        let parent = self.composition.parent(outermost);
        let window = parent
            .filter(|parent| parent.shows_overflow())
            .and_then(|parent| self.viewport_in_box(parent, at));
        let size = match window {
            Some([left, top, right, bottom]) => {
                offset.e -= left;
                offset.f -= top;
                (right - left, bottom - top)
            }
            None => self.canvas_at(outermost, Some(at)),
        };
        Viewport { size, offset }
    }

    /// The bounds of the viewport of a resting box, in that box.
    pub(crate) fn viewport_in_box(&self, element: &Element, at: MediaTime) -> Option<Edges> {
        let viewport = self.viewport(element, at);
        // `animated` would compute the viewport again, which doubles the work at each level of nesting.
        let animated = offset_path::follow(self, self.keyframed(element, at)?, at, || viewport)?;
        let placement = self.placement_in(&animated, at, viewport)?;
        let to_box = placement.transform.then(&viewport.offset).inverse();
        let edges = [0.0, 0.0, viewport.size.0, viewport.size.1];
        let bounds = to_box.and_then(|to_box| layout::finite_bounds(&to_box, edges));
        // There are none at a scale of 0, or if the horizon of a tilted box is in view.
        let own = [0.0, 0.0, placement.size.0, placement.size.1];
        Some(bounds.unwrap_or(grown(own, viewport.size)))
    }

    /// The placement of an `animated` element in its parent, with its groups and without motions.
    pub(crate) fn resting_placement(&self, animated: &Element, at: MediaTime) -> Option<Placement> {
        self.placement_in(animated, at, self.viewport(animated, at))
    }

    fn placement_in(
        &self,
        animated: &Element,
        at: MediaTime,
        viewport: Viewport,
    ) -> Option<Placement> {
        let lines = self.written(animated, at).map_or(0.0, |text| text.height());
        let placement = layout::place_in(
            animated.visual()?,
            self.canvas_at(animated, Some(at)),
            viewport.size,
            self.natural(animated, lines)?,
        );
        Some(placement.within(&self.inherited(animated, at)?.rest))
    }

    /// The top left corner of a plain box in its parent.
    fn corner(&self, element: &Element, at: MediaTime) -> (f64, f64) {
        let canvas = self.canvas_at(element, Some(at));
        self.sized(element, Some(at), canvas)
            .map_or((0.0, 0.0), |visual| {
                let transform =
                    layout::place(&visual, canvas, Natural::Picture(canvas.0, canvas.1)).transform;
                (transform.e, transform.f)
            })
    }

    /// The background of a plain box, then its children.
    pub(crate) fn box_parts(
        &self,
        element: &Element,
        frame: FrameIndex,
        at: MediaTime,
        view: View<'_>,
    ) -> Vec<Placed> {
        let scene = element.scene().filter(|scene| has_background(scene));
        let background = scene.and_then(|scene| {
            self.smeared(element, at, view, |layer, _| {
                background(scene, || Some(layer))
            })
        });
        let mut parts = Vec::from_iter(background.map(|smeared| smeared.placed(element)));
        let corner = match view.moved(element) {
            Some(moved) => (moved.transform.e, moved.transform.f),
            None => self.corner(element, at),
        };
        parts.extend(self.stack(Some(element.index), frame, view.shifted(corner)));
        parts
    }
}

fn has_background(scene: &SceneElement) -> bool {
    scene.background_color.a > 0 || scene.visual.border_color.is_some()
}

/// The background and border of a box, if it has any. `layer` gives their placement and decoration.
pub(super) fn background(
    scene: &SceneElement,
    layer: impl FnOnce() -> Option<Layer>,
) -> Option<Layer> {
    if !has_background(scene) {
        return None;
    }
    Some(Layer {
        content: Content::Shape,
        graphic: Some(Box::new(Graphic::rectangle(Fill::Solid(
            scene.background_color,
        )))),
        is_clipped: false,
        ..layer().filter(|layer| layer.size.0 > 0.0 && layer.size.1 > 0.0)?
    })
}
