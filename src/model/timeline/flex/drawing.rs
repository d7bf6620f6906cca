//! Plain boxes, which are drawn directly on their parent's canvas.

use framelane_types::FrameIndex;

use crate::composition::time::MediaTime;
use crate::composition::{Element, Fill};
use crate::scene::{Content, Graphic, Homography, Layer, Rect};
use crate::timeline::Timeline;
use crate::timeline::layout::{self, Natural};
use crate::timeline::nesting::View;
use crate::timeline::stack::Placed;

/// The canvas that clips an element: that of its nearest ancestor that is no plain box.
#[derive(Debug, Clone, Copy)]
pub(in crate::timeline) struct Viewport {
    pub(in crate::timeline) size: (f64, f64),
    /// From the parent's box to that canvas.
    pub(in crate::timeline) offset: Homography,
}

impl Timeline {
    pub(in crate::timeline) fn viewport(&self, element: &Element, at: MediaTime) -> Viewport {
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
        Viewport {
            size: self.canvas_at(outermost, Some(at)),
            offset,
        }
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
    pub(in crate::timeline) fn box_parts(
        &self,
        element: &Element,
        frame: FrameIndex,
        at: MediaTime,
        view: View,
    ) -> Vec<Placed> {
        let background = self.box_background(element, at, view);
        let mut parts =
            Vec::from_iter(background.map(|layer| Placed::of(layer, Some(element.index))));
        parts.extend(self.stack(
            Some(element.index),
            frame,
            view.shifted(self.corner(element, at)),
        ));
        parts
    }

    fn box_background(&self, element: &Element, at: MediaTime, view: View) -> Option<Layer> {
        let scene = element.scene()?;
        if scene.background_color.a == 0 && scene.visual.border_color.is_none() {
            return None;
        }
        Some(Layer {
            content: Content::Shape,
            graphic: Some(Box::new(Graphic::rectangle(Fill::Solid(
                scene.background_color,
            )))),
            is_clipped: false,
            ..self.viewed_layer(element, at, view)?
        })
    }

    /// Whether a reflow has moved an element so far out of view that it need not be evaluated. This bounds the work per
    /// frame of a long list.
    pub(in crate::timeline) fn is_scrolled_out(
        &self,
        element: &Element,
        at: MediaTime,
        view: View,
    ) -> bool {
        let bounds = self.boxes.reflow.bounds(element.index, Some(at));
        let Some([x, y, width, height]) = bounds.filter(|_| element.is_in_flow()) else {
            return false;
        };
        let rect = view.of_rect(Rect {
            x,
            y,
            width,
            height,
        });
        let (right, bottom) = view.pixels();
        let distance = (rect.x - right)
            .max(rect.y - bottom)
            .max(-rect.x - rect.width)
            .max(-rect.y - rect.height);
        // The margin is for shadows and motions. A group or overflow can show an element anywhere.
        distance > self.canvas().1 * view.scale / 2.0
            && !self.composition.is_grouped(element)
            && self
                .composition
                .children(Some(element.index))
                .all(|child| !self.boxes.overflows.contains_key(&child.index))
    }
}
