//! Finds the elements that a transition without IDs joins.

use framelane_types::FrameIndex;

use crate::composition::time::MediaTime;
use crate::composition::{Element, ElementKind, Size};
use crate::timeline::Timeline;

/// An element with its start and end in seconds.
type Span<'a> = (&'a Element, f64, f64);

/// How well a chain of elements reads as a sequence of shots. Fields compare in order.
#[derive(Debug, Clone, Copy, Default, PartialEq, PartialOrd)]
struct Score {
    /// Consecutive elements that touch or overlap.
    cuts: usize,
    elements: usize,
    /// Seconds covered, less the seconds of overlap.
    coverage: f64,
}

impl Timeline {
    /// The shots among `candidates`, which are sorted by time. That leaves out overlays: a logo that spans several slides,
    /// a sticker within one, and any text or small element during a sequence of full-canvas ones.
    pub(crate) fn sequence<'a>(&self, candidates: Vec<&'a Element>) -> Vec<&'a Element> {
        match candidates[..] {
            [first, second] if self.is_overlaid(first, second) == Some(true) => return Vec::new(),
            [] | [_] | [_, _] => return candidates,
            _ => {}
        }
        let frame = MediaTime::of_frame(FrameIndex(1), self.composition.frame_rate).as_f64();
        let mut spans: Vec<Span<'a>> = candidates
            .into_iter()
            .filter_map(|element| {
                let (start, end) = self.span(element)?;
                Some((element, start.as_f64(), end.as_f64()))
            })
            .collect();
        let mut full = spans.clone();
        full.retain(|span| self.fills_canvas(span.0));
        let shots = best_chain(&full, frame);
        // A single one is a background.
        if shots.len() > 1 {
            spans.retain(|span| self.fills_canvas(span.0) || !covers(&shots, span, frame));
        }
        let chain = best_chain(&spans, frame);
        chain.into_iter().map(|span| span.0).collect()
    }

    /// Whether two elements are one shot and its overlay, rather than two shots.
    fn is_overlaid(&self, first: &Element, second: &Element) -> Option<bool> {
        let [one, other] = [self.span(first)?, self.span(second)?];
        let shared = one.1.min(other.1) - one.0.max(other.0);
        let shorter = (one.1 - one.0).min(other.1 - other.0);
        Some(
            one == other
                || self.fills_canvas(first) != self.fills_canvas(second)
                    && shared + shared > shorter,
        )
    }

    /// Whether the element is no text, and its box is as wide or as high as the canvas and at least half of it.
    pub(crate) fn fills_canvas(&self, element: &Element) -> bool {
        let Some(visual) = element.visual() else {
            return false;
        };
        let share = |size: Size, canvas: f64| match size {
            Size::Length(length) => Some(length.pixels(canvas) / canvas),
            Size::Auto => None,
        };
        let shares = [
            share(visual.width, self.canvas_of(element).0),
            share(visual.height, self.canvas_of(element).1),
        ];
        !matches!(element.kind, ElementKind::Text(_))
            && shares.iter().flatten().any(|share| *share >= 1.0)
            && shares.iter().flatten().all(|share| *share >= 0.5)
    }
}

/// Whether `shots` last throughout the span, with no gap longer than `frame`.
fn covers(shots: &[Span<'_>], &(_, start, end): &Span<'_>, frame: f64) -> bool {
    let reach = shots.iter().fold(start, |reach, &(_, from, to)| {
        if from <= reach + frame {
            reach.max(to)
        } else {
            reach
        }
    });
    reach > start && reach + frame >= end
}

/// The best chain in which each element starts and ends after the previous one.
fn best_chain<'a>(spans: &[Span<'a>], frame: f64) -> Vec<Span<'a>> {
    // For each element: the best chain that ends with it, and its predecessor there.
    let mut chains: Vec<(Score, Option<usize>)> = Vec::with_capacity(spans.len());
    let mut last = (Score::default(), None);
    for &(_, start, end) in spans {
        let alone = Score {
            cuts: 0,
            elements: 1,
            coverage: end - start,
        };
        let mut best = (alone, None);
        for (index, ((chain, _), &(_, from, to))) in chains.iter().zip(spans).enumerate() {
            let score = Score {
                cuts: chain.cuts + usize::from(start <= to + frame),
                elements: chain.elements + 1,
                coverage: chain.coverage + alone.coverage - 2.0 * (to - start).max(0.0),
            };
            if from < start && to < end && score > best.0 {
                best = (score, Some(index));
            }
        }
        if best.0 > last.0 {
            last = (best.0, Some(chains.len()));
        }
        chains.push(best);
    }
    let mut chain: Vec<_> = std::iter::successors(last.1, |index| chains[*index].1)
        .map(|index| spans[index])
        .collect();
    chain.reverse();
    chain
}
