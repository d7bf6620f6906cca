//! Finds the elements that a transition without IDs joins.

use std::collections::HashSet;
use std::ops::Range;

use framelane_composition::time::MediaTime;
use framelane_composition::{Element, ElementKind, Size};
use framelane_types::FrameIndex;

use crate::Timeline;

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
            let stretches = stretches(&shots, frame);
            spans.retain(|span| self.fills_canvas(span.0) || !covers(&stretches, span, frame));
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

/// The start and end of each series of `shots` that has no gap longer than `frame`.
fn stretches(shots: &[Span<'_>], frame: f64) -> Vec<(f64, f64)> {
    let series = shots.chunk_by(|&(_, _, end), &(_, start, _)| start <= end + frame);
    series
        .filter_map(|shots| Some((shots.first()?.1, shots.last()?.2)))
        .collect()
}

/// Whether one of the `stretches` lasts throughout the span, give or take a `frame`.
fn covers(stretches: &[(f64, f64)], &(_, start, end): &Span<'_>, frame: f64) -> bool {
    let ended = stretches.partition_point(|&(_, to)| to <= start);
    stretches
        .get(ended)
        .is_some_and(|&(from, to)| from <= start + frame && to + frame >= end)
}

/// The best chain that ends with a span.
#[derive(Clone, Copy)]
struct Chain {
    score: Score,
    /// The index of the span before it.
    previous: Option<usize>,
}

/// The best chain in which each element starts and ends after the previous one. Of equal ones, the earlier element counts.
fn best_chain<'a>(spans: &[Span<'a>], frame: f64) -> Vec<Span<'a>> {
    let mut seen = HashSet::new();
    let mut spans = spans.to_vec();
    spans.retain(|&(_, start, end)| seen.insert([start, end].map(f64::to_bits)));
    let mut predecessors = Predecessors::new(&spans, frame);
    let mut chains: Vec<Chain> = Vec::with_capacity(spans.len());
    for simultaneous in spans.chunk_by(|a, b| a.1 == b.1) {
        let first = chains.len();
        chains.extend(simultaneous.iter().map(|span| predecessors.chain_to(span)));
        for (index, chain) in chains.iter().enumerate().skip(first) {
            predecessors.add(index, chain.score);
        }
    }
    let last = (0..chains.len()).reduce(|best, index| {
        if chains[index].score > chains[best].score {
            index
        } else {
            best
        }
    });
    let mut chain: Vec<_> = std::iter::successors(last, |index| chains[*index].previous)
        .map(|index| spans[index])
        .collect();
    chain.reverse();
    chain
}

/// The chains that a span may continue: a segment tree over the spans in the order of their ends, for branch and bound.
struct Predecessors {
    frame: f64,
    /// The end and the index of each span, ascending.
    ends: Vec<(f64, usize)>,
    /// The position in `ends`, by span index.
    ranks: Vec<usize>,
    /// The best score below each node. The root is 1, and the children of `n` are `2n` and `2n + 1`.
    scores: Vec<Option<Score>>,
}

impl Predecessors {
    fn new(spans: &[Span<'_>], frame: f64) -> Self {
        let mut ends = Vec::from_iter(spans.iter().map(|span| span.2).zip(0..));
        ends.sort_by(|a, b| a.0.total_cmp(&b.0));
        let mut ranks = vec![0; spans.len()];
        for (rank, &(_, index)) in ends.iter().enumerate() {
            ranks[index] = rank;
        }
        Self {
            frame,
            ends,
            ranks,
            scores: vec![None; 2 * spans.len().next_power_of_two()],
        }
    }

    fn leaves(&self) -> usize {
        self.scores.len() / 2
    }

    fn add(&mut self, span: usize, score: Score) {
        let mut node = self.leaves() + self.ranks[span];
        while node > 0 && self.scores[node] < Some(score) {
            self.scores[node] = Some(score);
            node /= 2;
        }
    }

    fn chain_to(&self, span: &Span<'_>) -> Chain {
        let mut best = Chain {
            score: Score {
                cuts: 0,
                elements: 1,
                coverage: span.2 - span.1,
            },
            previous: None,
        };
        self.search(1, 0..self.leaves(), span, &mut best);
        best
    }

    /// Improves `best` by the chains below `node`, whose last spans have these `ranks`.
    fn search(&self, node: usize, ranks: Range<usize>, span: &Span<'_>, best: &mut Chain) {
        let Some(score) = self.scores[node] else {
            return;
        };
        let &(_, start, end) = span;
        let (earliest, index) = self.ends[ranks.start];
        let (latest, _) = self.ends[ranks.end.min(self.ends.len()) - 1];
        // It is exact for a leaf.
        let bound = Score {
            cuts: score.cuts + usize::from(start <= latest + self.frame),
            elements: score.elements + 1,
            coverage: score.coverage + (end - start) - 2.0 * (earliest - start).max(0.0),
        };
        if earliest >= end || bound < best.score {
            return;
        }
        if ranks.len() > 1 {
            let middle = ranks.start.midpoint(ranks.end);
            self.search(2 * node + 1, middle..ranks.end, span, best);
            self.search(2 * node, ranks.start..middle, span, best);
        } else if bound > best.score || Some(index) < best.previous {
            *best = Chain {
                score: bound,
                previous: Some(index),
            };
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde_json::json;

    use super::*;
    use crate::testing::timeline;

    const FRAME: f64 = 0.1;

    /// Tries every predecessor of every span.
    fn chain_by_scan(spans: &[Span<'_>]) -> Vec<usize> {
        let mut chains: Vec<(Score, Vec<usize>)> = Vec::new();
        let mut best_of_all = (Score::default(), Vec::new());
        for &(element, start, end) in spans {
            let alone = Score {
                cuts: 0,
                elements: 1,
                coverage: end - start,
            };
            let mut best = (alone, Vec::new());
            for ((chain, elements), &(_, from, to)) in chains.iter().zip(spans) {
                let score = Score {
                    cuts: chain.cuts + usize::from(start <= to + FRAME),
                    elements: chain.elements + 1,
                    coverage: chain.coverage + alone.coverage - 2.0 * (to - start).max(0.0),
                };
                if from < start && to < end && score > best.0 {
                    best = (score, elements.clone());
                }
            }
            best.1.push(element.index);
            if best.0 > best_of_all.0 {
                best_of_all = best.clone();
            }
            chains.push(best);
        }
        best_of_all.1
    }

    fn covers_by_scan(shots: &[Span<'_>], &(_, start, end): &Span<'_>) -> bool {
        let mut reach = start;
        for &(_, from, to) in shots {
            if from <= reach + FRAME {
                reach = reach.max(to);
            }
        }
        reach > start && reach + FRAME >= end
    }

    #[test]
    fn chains_and_stretches_are_those_of_a_scan() {
        let texts = vec![json!({"type": "text", "text": "a", "duration": 1}); 40];
        let timeline = timeline(&json!({"elements": texts}), Vec::new());
        let length = prop_oneof![0..8_u8, 0..60_u8];
        proptest!(|(times in prop::collection::vec((0..60_u8, length), 0..40))| {
            let mut times = times;
            times.sort_by_key(|(start, _)| *start);
            let elements = timeline.composition.elements.iter();
            let spans = Vec::from_iter(elements.zip(times).map(|(element, (start, length))| {
                (element, f64::from(start) * FRAME, f64::from(start + length) * FRAME)
            }));
            let shots = best_chain(&spans, FRAME);
            prop_assert_eq!(Vec::from_iter(shots.iter().map(|span| span.0.index)), chain_by_scan(&spans));
            let stretches = stretches(&shots, FRAME);
            for span in &spans {
                prop_assert_eq!(covers(&stretches, span, FRAME), covers_by_scan(&shots, span));
            }
        });
    }
}
