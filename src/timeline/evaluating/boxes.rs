//! Where and when each element is, for editors.

use framelane_composition::Element;
use framelane_composition::time::MediaTime;
use framelane_types::FrameIndex;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::data::layout::Edges;
use crate::evaluating::drawn::{self, content_edges, grown};
use crate::scene::Decoration;
use crate::scene::{Content, Homography, Layer};
use crate::{MediaInfo, Timeline};

/// The timing of a composition, and the boxes of one frame.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct FrameLayout {
    /// Canvas width in pixels, before `render_scale`.
    pub width: u32,
    /// Canvas height in pixels, before `render_scale`.
    pub height: u32,
    /// Output duration in seconds.
    pub duration: f64,
    /// Frames per second.
    pub frame_rate: f64,
    /// The elements that are not disabled, each scene before those in it.
    pub elements: Vec<ElementSpan>,
    /// The elements in the frame, from bottom to top.
    pub boxes: Vec<ElementBox>,
}

/// An element on the output timeline.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct ElementSpan {
    /// Path in the request, such as `elements[0].elements[2]`. The copies of a repeated element share it.
    pub path: String,
    /// For an element that is written in a definition: the path of the outermost use.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub used_at: Option<String>,
    /// The paths of its kept variants, in the order in which they apply.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub variants: Vec<String>,
    /// Start time in seconds.
    pub start: f64,
    /// End time in seconds.
    pub end: f64,
    /// For video and audio: what it plays, in a loop its first pass. Each part has a constant speed, and is its start and end
    /// on the output's timeline, then in the source.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub parts: Vec<[f64; 4]>,
}

/// An element in a frame.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct ElementBox {
    /// Path in the request.
    pub path: String,
    /// For an element that is written in a definition: the path of the outermost use.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub used_at: Option<String>,
    /// The corners of what it draws, in canvas pixels: x and y of its top left, top right, bottom right and bottom left.
    pub corners: [f64; 8],
    /// Its `x` and `y`, in pixels.
    pub position: [f64; 2],
    /// The width and height that percentages of `x` and `y` refer to.
    pub container: [f64; 2],
    /// The movement on the canvas for one pixel of `x` (two numbers), then of `y`, through scenes and groups.
    pub axes: [f64; 4],
    /// Whether a `box` positions it, so that it takes no `x` and `y`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub in_flow: bool,
    /// For a video or image: its source.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub source: Option<SourceBox>,
}

/// The source of a video or image in a frame, to which the regions of `redact` refer.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct SourceBox {
    /// The corners of the upright, uncropped source, in canvas pixels: x and y of its top left, top right, bottom right and
    /// bottom left.
    pub corners: [f64; 8],
    /// The source time of its frame, in seconds. A still image has none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub time: Option<f64>,
}

/// `transform` maps the layer's box to the canvas.
fn source_box(layer: &Layer, transform: &Homography, info: &MediaInfo) -> Option<SourceBox> {
    let cropped = layer.camera.sees(layer.area, layer.size);
    let width = cropped.width / layer.part.width;
    let height = cropped.height / layer.part.height;
    let left = cropped.x - layer.part.x * width;
    let top = cropped.y - layer.part.y * height;
    let corners = corners_of([left, top, left + width, top + height], transform)?;
    let nanos = match layer.content {
        Content::Video { frame, .. } if info.moves() => info.video.as_ref()?.frames.time(frame),
        _ => None,
    };
    let time = nanos.map(|nanos| MediaTime::from_nanos(nanos).as_f64());
    Some(SourceBox { corners, time })
}

/// `None`: a 3D rotation puts a corner at infinity, which JSON cannot express.
fn corners_of([left, top, right, bottom]: [f64; 4], transform: &Homography) -> Option<[f64; 8]> {
    let [a, b, c, d] = [(left, top), (right, top), (right, bottom), (left, bottom)]
        .map(|point| transform.apply(point));
    let corners = [a.0, a.1, b.0, b.1, c.0, c.1, d.0, d.1];
    let is_finite = corners.iter().all(|value| value.is_finite());
    is_finite.then_some(corners)
}

impl Timeline {
    /// The layout at an output frame.
    pub fn frame_layout(&self, frame: FrameIndex) -> FrameLayout {
        let composition = &self.composition;
        let time = |frame| MediaTime::of_frame(FrameIndex(frame), composition.frame_rate);
        let mut layout = FrameLayout {
            width: composition.width,
            height: composition.height,
            duration: time(self.frames).as_f64(),
            frame_rate: 1.0 / time(1).as_f64(),
            elements: Vec::new(),
            boxes: Vec::new(),
        };
        self.add_spans(None, &mut layout.elements);
        self.add_boxes(
            None,
            time(frame.0 + self.first),
            &Homography::IDENTITY,
            &mut layout.boxes,
        );
        layout
    }

    fn add_spans(&self, parent: Option<usize>, spans: &mut Vec<ElementSpan>) {
        for element in self
            .composition
            .children(parent)
            .filter(|element| element.is_visible())
        {
            if let Some((start, end)) = self.span(element) {
                spans.push(ElementSpan {
                    path: element.path().to_owned(),
                    used_at: None,
                    variants: Vec::new(),
                    start: start.as_f64(),
                    end: end.as_f64(),
                    parts: self.played_parts(element).unwrap_or_default(),
                });
                self.add_spans(Some(element.index), spans);
            }
        }
    }

    /// `outer` maps the box of the scene `parent` to the canvas.
    fn add_boxes(
        &self,
        parent: Option<usize>,
        at: MediaTime,
        outer: &Homography,
        boxes: &mut Vec<ElementBox>,
    ) {
        let children = self.composition.children(parent);
        let mut stack: Vec<_> = children
            .filter_map(|element| Some((element, element.visual()?)))
            .collect();
        stack.sort_by_key(|(element, _)| self.order(element));
        for (element, visual) in stack {
            let found = self.drawn_at(element, at).and_then(|at| {
                let layer = self.unclipped_layer(element, at)?;
                Some((
                    self.ink(element, &layer, at)?,
                    self.inherited(element, at)?.transform.then(outer),
                    layer,
                ))
            });
            let Some((ink, around, layer)) = found else {
                continue;
            };
            let transform = layer.transform.then(outer);
            let (width, height) = self.canvas_at(element, Some(at));
            let (x, y) = (visual.x.pixels(width), visual.y.pixels(height));
            let [origin, along_x, along_y] =
                [(x, y), (x + 1.0, y), (x, y + 1.0)].map(|point| around.apply(point));
            let axes = [
                along_x.0 - origin.0,
                along_x.1 - origin.1,
                along_y.0 - origin.0,
                along_y.1 - origin.1,
            ];
            if let Some(corners) = corners_of(ink, &transform)
                && axes.iter().all(|value| value.is_finite())
            {
                let source = self
                    .source_of(element.index)
                    .filter(|_| element.is_footage())
                    .and_then(|(_, info)| source_box(&layer, &transform, info));
                boxes.push(ElementBox {
                    path: element.path().to_owned(),
                    used_at: None,
                    corners,
                    position: [x, y],
                    container: [width, height],
                    axes,
                    in_flow: element.is_in_flow(),
                    source,
                });
            }
            if element.scene().is_some() {
                self.add_boxes(
                    Some(element.index),
                    at,
                    &self.through_zoom(element, at, transform),
                    boxes,
                );
            }
        }
    }
}

impl Timeline {
    /// The bounds of what a layer draws, in its box. `None`: nothing.
    pub(crate) fn ink(&self, element: &Element, layer: &Layer, at: MediaTime) -> Option<Edges> {
        let visual = element.visual()?;
        let edges = match self.written(element, at) {
            Some(text)
                if layer
                    .decoration
                    .is_none_or(|decoration| decoration.border.is_none()) =>
            {
                (text.lines.ink[0] < text.lines.ink[2])
                    .then(|| drawn::written(text.style, &text.lines, layer.size))?
            }
            None if layer.is_clipped => content_edges(layer),
            None if layer.nested.is_some() => drawn::of_rect(layer.area),
            text => drawn::drawn(element, text, visual, layer.size, None),
        };
        let reach = layer.decoration.as_ref().map_or(0.0, Decoration::reach);
        Some(grown(edges, (reach, reach)))
    }
}
