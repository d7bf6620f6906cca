//! Measures how far texts run off the canvas, or off their scene or box.

use framelane_composition::time::MediaTime;
use framelane_composition::{Element, ElementKind};

use super::visibility::{evenly, text_edges};
use crate::data::layout;
use crate::evaluating::drawn::clipped;
use crate::scene::Homography;
use crate::{Caption, Timeline};

/// Frames at which a text's position is sampled.
pub(crate) const SAMPLES: usize = 9;
/// The pixels from which a text crosses an edge.
pub(crate) const TOLERANCE: f64 = 1.0;

/// Where a text is at one time.
#[derive(Clone, Copy)]
pub(crate) struct Excess {
    pub(crate) at: MediaTime,
    /// Pixels beyond the left, top, right and bottom edge; negative within.
    pub(crate) sides: [f64; 4],
    pub(crate) transform: Homography,
    /// Whether it is partly on the canvas, or would be if its box did not overflow.
    is_partly_on: bool,
}

impl Excess {
    pub(crate) fn pixels(&self) -> f64 {
        self.worst().0
    }

    fn worst(&self) -> (f64, &'static str) {
        let sides = self
            .sides
            .into_iter()
            .zip(["left", "top", "right", "bottom"]);
        sides.max_by(|a, b| a.0.total_cmp(&b.0)).unwrap_or_default()
    }
}

impl Timeline {
    /// The pages of captions are measured without their motions, which may take most of their time.
    pub(crate) fn excess(&self, element: &Element, at: MediaTime) -> Option<Excess> {
        let text = self.written(element, at)?;
        let layer = self.unclipped_layer(element, at)?;
        let mut edges = text_edges(text, layer.size);
        if let Some(&[_, top, _, bottom]) = self.boxes.painted.get(&element.index) {
            // Accents and descenders.
            let offset = text.style.top(layer.size.1, text.lines.height);
            edges[1] = edges[1].min(offset + top);
            edges[3] = edges[3].max(offset + bottom);
        }
        if element.visual()?.clip {
            edges = clipped(edges, layer.size);
        }
        let viewport = self.viewport(element, at);
        let (width, height) = viewport.size;
        let at_rest = !self.captions_of(element.index).is_empty() && !element.is_animated();
        let transform = layer
            .rest
            .filter(|_| at_rest)
            .unwrap_or(layer.transform)
            .then(&viewport.offset);
        let [left, top, right, bottom] = layout::bounds(&transform, (width, height), edges);
        let is_on = right > 0.0 && bottom > 0.0 && left < width && top < height;
        Some(Excess {
            at,
            sides: [-left, -top, right - width, bottom - height],
            transform,
            is_partly_on: edges[0] < edges[2]
                && edges[1] < edges[3]
                && (is_on || self.is_pushed_by_box(element)),
        })
    }

    /// `None` if the page is off the canvas altogether.
    pub(crate) fn excess_of_page(&self, element: &Element, page: &Caption) -> Option<Excess> {
        let middle = MediaTime::from((page.span.0 + page.span.1).ratio() / 2);
        self.excess(element, middle)
            .filter(|excess| excess.is_partly_on)
    }

    /// The median excess of a text without pages, and how many of the [`SAMPLES`] are within `pixels` of it.
    pub(crate) fn usual_excess(&self, element: &Element, pixels: f64) -> Option<(Excess, usize)> {
        let frames = evenly(self.frames_of_element(element)?, SAMPLES as u64);
        let mut samples: Vec<_> = frames
            .filter_map(|frame| self.excess(element, self.time_of(frame)))
            .filter(|excess| excess.is_partly_on)
            .collect();
        samples.sort_by(|a, b| a.pixels().total_cmp(&b.pixels()));
        let median = *samples.get(samples.len() / 2)?;
        let is_near = |sample: &&Excess| (sample.pixels() - median.pixels()).abs() < pixels;
        Some((median, samples.iter().filter(is_near).count()))
    }

    /// The message for a text that crosses an edge.
    pub(super) fn text_overflow(&self, element: &Element) -> Option<String> {
        if !matches!(element.kind, ElementKind::Text(_)) || element.is_confined_to_mask() {
            return None;
        }
        let pages = self.captions_of(element.index);
        let excess = if pages.is_empty() {
            let (median, resting) = self.usual_excess(element, 0.02 * self.canvas().1)?;
            // A ticker or rolling credits never stay in one place.
            (resting * 3 >= SAMPLES).then_some(median)?
        } else {
            let samples = pages
                .iter()
                .filter_map(|page| self.excess_of_page(element, page));
            samples.max_by(|a, b| a.pixels().total_cmp(&b.pixels()))?
        };
        let (pixels, edge) = excess.worst();
        let remedy = self.stack_remedy(element);
        let remedy = remedy.unwrap_or("reduce font_size or the padding, let it wrap in a narrower width, or check x, y and the anchors");
        (pixels >= TOLERANCE).then(|| {
            format!(
                "text runs about {pixels:.0} px off the {edge} edge of {}; {remedy}",
                self.frame_of(element)
            )
        })
    }
}
