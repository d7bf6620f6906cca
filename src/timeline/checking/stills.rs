//! How much memory the decoded still pictures of a frame take.

use std::collections::BTreeMap;

use framelane_composition::ElementKind;
use framelane_composition::time::MediaTime;

use crate::Timeline;
use crate::data::intervals::Intervals;
use crate::evaluating::span_index::MARGIN;

/// Bytes of a decoded pixel.
const PIXEL: u64 = 4;

/// A moment at which the stills shown take more than they may.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StillsBeyond {
    /// When, on the output's timeline.
    pub at: MediaTime,
    /// What they take.
    pub bytes: u64,
    /// The images shown then, by index.
    pub elements: Vec<usize>,
}

impl Timeline {
    /// The first moment at which the images shown together take more than `most` bytes decoded, each
    /// source once.
    pub fn stills_beyond(&self, most: u64) -> Option<StillsBeyond> {
        let images: Vec<_> = self
            .composition
            .elements
            .iter()
            .filter(|element| element.is_visible() && matches!(element.kind, ElementKind::Image(_)))
            .filter_map(|element| {
                let (source, info) = self.source_of(element.index)?;
                let video = info.video.as_ref()?;
                let span = self.drawn_span(element)?;
                let (mut width, mut height) = (video.coded_width, video.coded_height);
                if info.is_vector()
                    && let Some(layer) =
                        self.viewed_layer(element, element.common().time, self.output_view())
                {
                    let canvas = self.composition.render_size();
                    let whole = layer.whole_vector_size(u64::from(canvas.0) * u64::from(canvas.1));
                    (width, height) = whole.unwrap_or(canvas);
                }
                let bytes = u64::from(width) * u64::from(height) * PIXEL;
                let cutout = element
                    .look()
                    .filter(|look| look.remove_background)
                    .map(|look| {
                        let view = [
                            look.crop_left,
                            look.crop_top,
                            look.crop_right,
                            look.crop_bottom,
                            look.zoom,
                        ];
                        view.map(f64::to_bits)
                    });
                Some((span, element.index, (source, cutout), bytes))
            })
            .collect();
        // What is shown grows only where an image begins.
        let mut begins: Vec<MediaTime> = images.iter().map(|image| image.0.0).collect();
        begins.sort();
        begins.dedup();
        // The picture under everything is there all the time.
        let under = self.background.and_then(|index| {
            let video = self.sources.get(index)?.info.video.as_ref()?;
            let pixels = u64::from(video.coded_width) * u64::from(video.coded_height);
            Some(((index, None), pixels * PIXEL))
        });
        let spans = images
            .iter()
            .map(|((start, end), ..)| start.as_f64() - MARGIN..=end.as_f64() + MARGIN);
        let spans = Intervals::from_iter(spans.enumerate());
        begins.into_iter().find_map(|at| {
            let near = spans.touching(at.as_f64()..=at.as_f64());
            let shown = near
                .into_iter()
                .map(|position| &images[position])
                .filter(|((start, end), ..)| *start <= at && at < *end);
            // By source, and for a copy without its background, by its crop and zoom.
            let mut sources: BTreeMap<_, u64> = under.into_iter().collect();
            let mut elements = Vec::new();
            for &(_, element, source, bytes) in shown {
                sources.extend([(source, bytes), ((source.0, None), bytes)]);
                elements.push(element);
            }
            let bytes = sources.values().sum();
            (bytes > most).then_some(StillsBeyond {
                at,
                bytes,
                elements,
            })
        })
    }
}
