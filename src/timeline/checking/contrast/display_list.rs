//! A frame as one list of layers, and the colours that they leave below a text.

use std::cell::OnceCell;

use framelane_composition::time::MediaTime;
use framelane_composition::{Element, ElementKind, Fill, Rgba};
use shaders::catalogue::Blend;

use super::color_range::ColorRange;
use super::coverage::{Coverage, Outline, is_uncut};
use crate::Timeline;
use crate::checking::overlaps::OverlapIndex;
use crate::data::layout;
use crate::data::layout::Edges;
use crate::evaluating::drawn::{grown, intersection, of_rect};
use crate::scene::{Camera, Decoration, Evaluated, Graphic, Homography, Layer, Node, Rect};

/// Layers below a text that are composited. Deeper ones count as unknown.
const MAX_DEPTH: usize = 16;

/// What is known of a layer's pixels.
#[derive(Clone, Copy)]
pub(super) enum Paint<'a> {
    Text,
    Graphic(&'a Graphic),
    /// The background of an isolated scene or box, whose layers follow it.
    Scene(Rgba),
    Transition,
    /// Video, an image, or anything with an effect, a mask or a blend mode.
    Unknown,
}

pub(super) struct Item<'a> {
    pub(super) layer: &'a Layer,
    pub(super) element: Option<&'a Element>,
    pub(super) paint: Paint<'a>,
    /// From its box to the output's canvas.
    pub(super) transform: Homography,
    /// It draws nothing outside this part of the canvas.
    bounds: Edges,
    /// The position of the isolated scene that contains it.
    parent: Option<usize>,
    outline: OnceCell<Option<Outline>>,
}

/// The canvas of an isolated scene, or the output's.
#[derive(Clone, Copy)]
struct Canvas {
    transform: Homography,
    bounds: Edges,
    /// The position of the scene's item.
    owner: Option<usize>,
}

pub(super) struct DisplayList<'a> {
    timeline: &'a Timeline,
    at: MediaTime,
    /// Back to front.
    pub(super) items: Vec<Item<'a>>,
    /// The bounds of the items.
    overlaps: OverlapIndex,
}

impl<'a> DisplayList<'a> {
    pub(super) fn of(timeline: &'a Timeline, frame: &'a Evaluated, at: MediaTime) -> Self {
        let (width, height) = timeline.canvas();
        let mut list = Self {
            timeline,
            at,
            items: Vec::new(),
            overlaps: OverlapIndex::new((width, height)),
        };
        let canvas = Canvas {
            transform: Homography::IDENTITY,
            bounds: [0.0, 0.0, width, height],
            owner: None,
        };
        list.add_scene(frame, canvas);
        list
    }

    fn add_scene(&mut self, evaluated: &'a Evaluated, canvas: Canvas) {
        let elements = &self.timeline.composition.elements;
        let mut owners = evaluated.elements.iter();
        for node in &evaluated.scene.nodes {
            for layer in node.layers() {
                let element = owners.next().and_then(|index| elements.get((*index)?));
                let paint = match node {
                    Node::Layer(_) => paint(layer, element),
                    Node::Change(change) if change.mask_mode().is_some() => Paint::Unknown,
                    Node::Change(_) => Paint::Transition,
                };
                self.add_layer(layer, element, paint, canvas);
            }
        }
    }

    fn add_layer(
        &mut self,
        layer: &'a Layer,
        element: Option<&'a Element>,
        paint: Paint<'a>,
        canvas: Canvas,
    ) {
        let transform = layer.transform.then(&canvas.transform);
        let may_spread = matches!(paint, Paint::Transition)
            || layer.distortion.is_some()
            || !layer.is_clipped && !layer.passes.is_empty();
        let bounds = self.ink(layer, element).and_then(|ink| {
            let bounds = layout::finite_bounds(&transform, ink).filter(|_| !may_spread);
            intersection(bounds.unwrap_or(canvas.bounds), canvas.bounds)
        });
        let Some(bounds) = bounds else {
            return;
        };
        let position = self.items.len();
        self.overlaps.push(bounds);
        self.items.push(Item {
            layer,
            element,
            paint,
            transform,
            bounds,
            parent: canvas.owner,
            outline: OnceCell::new(),
        });
        if let (Paint::Scene(_), Some(nested)) = (paint, &layer.nested) {
            let to_box = Homography {
                a: layer.area.width / f64::from(nested.scene.width),
                d: layer.area.height / f64::from(nested.scene.height),
                e: layer.area.x,
                f: layer.area.y,
                ..Homography::IDENTITY
            };
            let inner = Canvas {
                transform: to_box.then(&transform),
                bounds,
                owner: Some(position),
            };
            self.add_scene(nested, inner);
        }
    }

    /// The bounds of what a layer may draw, in its box.
    fn ink(&self, layer: &Layer, element: Option<&Element>) -> Option<Edges> {
        match element {
            // A source may be a placeholder, whose aspect ratio is arbitrary.
            _ if layer.is_clipped => {
                let reach = layer.decoration.as_ref().map_or(0.0, Decoration::reach);
                let whole = [0.0, 0.0, layer.size.0, layer.size.1];
                Some(grown(whole, (reach, reach)))
            }
            Some(element) => self.timeline.ink(element, layer, self.at),
            None => Some(of_rect(layer.area)),
        }
    }

    /// What surrounds a `region` in the box of the item at `position`. `None`: the region is out of view.
    pub(super) fn surroundings(&self, position: usize, region: Edges) -> Option<Surroundings> {
        let own = &self.items[position];
        let bounds = intersection(layout::finite_bounds(&own.transform, region)?, own.bounds)?;
        let overlaps = |item: &&Item<'_>| intersection(item.bounds, bounds).is_some();
        let below = self.overlaps.near(bounds, 0..position).rev();
        let below = below.map(|other| &self.items[other]).filter(overlaps);
        let below: Vec<_> = below.take(MAX_DEPTH).collect();
        let mut background = ColorRange::UNKNOWN;
        if below.len() < MAX_DEPTH {
            background = background.under(self.timeline.composition.background());
        }
        let region_in = |item: &Item<'_>| {
            let to_box = own.transform.then(&item.transform.inverse()?);
            layout::finite_bounds(&to_box, region)
        };
        for item in below.iter().rev() {
            let mut painted = item.over(background, region_in(item)?);
            let mut scene = item.parent;
            while let Some(parent) = scene.map(|position| &self.items[position]) {
                painted = cut(parent.layer, region_in(parent)?, background, painted);
                scene = parent.parent;
            }
            background = painted;
        }
        let above = self.overlaps.near(bounds, position + 1..self.items.len());
        let above = above.map(|other| &self.items[other]).filter(overlaps);
        let mut above = above.peekable();
        Some(Surroundings {
            background,
            is_over_transition: below
                .iter()
                .any(|item| matches!(item.paint, Paint::Transition)),
            is_overlaid: above.peek().is_some(),
            is_under_text: above.any(|item| item.element.is_some_and(is_text)),
        })
    }
}

pub(super) struct Surroundings {
    pub(super) background: ColorRange,
    pub(super) is_over_transition: bool,
    /// Whether anything may be drawn over the region.
    pub(super) is_overlaid: bool,
    pub(super) is_under_text: bool,
}

impl Item<'_> {
    /// The colours in a `region` of its box after it is drawn.
    fn over(&self, below: ColorRange, region: Edges) -> ColorRange {
        let shadow = self.layer.decoration.and_then(|own| own.shadow);
        let shaded = shadow.map_or(below, |shadow| below.partly_under(shadow.color));
        let painted = match self.paint {
            Paint::Graphic(graphic) => self.graphic_over(graphic, shaded, region),
            Paint::Scene(color) => shaded.under(color),
            Paint::Text | Paint::Transition | Paint::Unknown => return ColorRange::UNKNOWN,
        };
        below.mixed(cut(self.layer, region, shaded, painted), self.layer.opacity)
    }

    fn graphic_over(&self, graphic: &Graphic, below: ColorRange, region: Edges) -> ColorRange {
        let filled = match &graphic.fill {
            Fill::Solid(color) => below.under(*color),
            // Interpolation is premultiplied, so the extremes are at the stops.
            Fill::Gradient(gradient) => {
                let stops = gradient.stops.iter().map(|stop| below.under(stop.color));
                stops.reduce(ColorRange::union).unwrap_or(below)
            }
        };
        let outline = self
            .outline
            .get_or_init(|| Outline::of(graphic, self.layer.size));
        match outline.as_ref().map(|outline| outline.coverage(region)) {
            Some(Coverage::Outside) => below,
            Some(Coverage::Inside) => filled,
            Some(Coverage::Partial) | None => {
                let stroke = graphic.stroke.as_ref();
                let stroke = stroke.map_or(Rgba::NOTHING, |stroke| stroke.color);
                below.union(filled).partly_under(stroke)
            }
        }
    }
}

/// The colours in a `region` of a layer's box, which would be `painted` if the box neither clipped nor had a border.
fn cut(layer: &Layer, region: Edges, below: ColorRange, painted: ColorRange) -> ColorRange {
    if is_uncut(layer, region) {
        return painted;
    }
    let border = layer.decoration.and_then(|decoration| decoration.border);
    let border = border.map_or(Rgba::NOTHING, |(_, color)| color);
    below.union(painted).partly_under(border)
}

fn is_text(element: &Element) -> bool {
    matches!(element.kind, ElementKind::Text(_))
}

fn paint<'a>(layer: &'a Layer, element: Option<&Element>) -> Paint<'a> {
    let decoration = layer.decoration.unwrap_or(Decoration::NONE);
    let is_unaltered = layer.passes.is_empty()
        && layer.table.is_none()
        && layer.backdrop.is_none()
        && layer.distortion.is_none()
        && layer.blend == Blend::NONE
        && layer.camera == Camera::STILL
        && layer.part == Rect::UNIT
        && decoration.wipe.is_none();
    match (layer.graphic.as_deref(), &layer.nested) {
        _ if !is_unaltered => Paint::Unknown,
        _ if element.is_some_and(is_text) => Paint::Text,
        (Some(graphic), _) if graphic.wave.is_none() && graphic.white_area.is_none() => {
            Paint::Graphic(graphic)
        }
        (_, Some(nested)) if layer.opacity >= 1.0 => Paint::Scene(nested.scene.background),
        _ => Paint::Unknown,
    }
}
