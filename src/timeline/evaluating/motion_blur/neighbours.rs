//! Smears neighbours with one velocity as one layer. Smeared singly, each would be translucent along their shared edge.

use framelane_composition::time::MediaTime;

use super::exposure::{corners, length};
use super::{Smear, streaked, translation};
use crate::Timeline;
use crate::data::layout::Edges;
use crate::evaluating::drawn::{both, intersection};
use crate::evaluating::nesting::View;
use crate::evaluating::stack::Placed;
use crate::scene::{Layer, Node};

/// Layers move alike if their poses differ by at most these pixels.
const MAX_DRIFT: f64 = 0.25;
/// A layer looks for a neighbour among this many below it, which bounds the work per layer.
const MAX_DEPTH: usize = 64;

/// One node, or several that are smeared as one, from the bottom up.
struct Run {
    members: Vec<Placed>,
    /// The pixels that they may touch. `None`: any.
    area: Option<Edges>,
}

/// The `stack` with its neighbours joined. A layer moves down to a neighbour only past what it does not touch.
pub(crate) fn join(timeline: &Timeline, stack: Vec<Placed>, view: View<'_>) -> Vec<Placed> {
    let second = stack.iter().filter_map(|one| one.smear.as_deref()).nth(1);
    let Some(at) = second.map(|smear| smear.at) else {
        return stack;
    };
    let mut runs: Vec<Run> = Vec::new();
    for placed in stack {
        let mut own = runs.len();
        runs.push(Run {
            area: area_of(timeline, &placed, at),
            members: vec![placed],
        });
        if runs[own].smear().is_none() {
            continue;
        }
        let below = own.saturating_sub(MAX_DEPTH)..own;
        for lower in below.rev() {
            if !runs[own].touches(&runs[lower]) {
                continue;
            }
            let Some(area) = runs[own].joint_area(&runs[lower]) else {
                break;
            };
            let upper = runs.remove(own);
            runs[lower].members.extend(upper.members);
            runs[lower].area = Some(area);
            own = lower;
        }
    }
    let nodes = runs.into_iter();
    nodes
        .filter_map(|run| run.into_node(timeline, view))
        .collect()
}

fn area_of(timeline: &Timeline, placed: &Placed, at: MediaTime) -> Option<Edges> {
    match (&placed.smear, &placed.node) {
        (Some(smear), _) => Some(smear.window),
        (None, Node::Layer(layer)) if layer.backdrop.is_none() => {
            let element = timeline
                .composition
                .elements
                .get((*placed.elements.first()?)?)?;
            timeline.layer_bounds(element, layer, at)
        }
        (None, _) => None,
    }
}

impl Run {
    /// `None`: it is sharp, or has a blend mode, which needs the canvas.
    fn smear(&self) -> Option<&Smear> {
        let smear = self.members.first()?.smear.as_deref()?;
        (!smear.blends()).then_some(smear)
    }

    fn touches(&self, other: &Self) -> bool {
        let areas = self.area.zip(other.area);
        areas.is_none_or(|(own, other)| intersection(own, other).is_some())
    }

    /// The area of both, if they move alike within it.
    fn joint_area(&self, other: &Self) -> Option<Edges> {
        let area = both(self.area?, other.area?);
        let mut moves = self.smear()?.moves.iter().zip(&other.smear()?.moves);
        let is_alike = moves.all(|(own, other)| {
            let mut drifts = corners(area)
                .into_iter()
                .map(|corner| length(&[*own, *other], corner));
            drifts.all(|drift| drift <= MAX_DRIFT)
        });
        is_alike.then_some(area)
    }

    fn into_node(mut self, timeline: &Timeline, view: View<'_>) -> Option<Placed> {
        if self.members.len() == 1 {
            return self.members.pop();
        }
        let (inner_view, corner) = view.window(self.area?);
        let smears = self.members.iter().filter_map(|one| one.smear.as_deref());
        let streak = smears
            .map(|smear| &smear.streak)
            .reduce(|a, b| a.finer(b))?
            .clone();
        let lowest = *self.members.first()?.elements.first()?;
        let sharp = self.members.into_iter().filter_map(|member| {
            let Smear { sharp, window, .. } = *member.smear?;
            let shift = translation((window[0] - corner.0, window[1] - corner.1));
            let layer = Layer {
                transform: sharp.transform.then(&shift),
                rest: sharp.rest.map(|rest| rest.then(&shift)),
                ..sharp
            };
            Some(Placed::of(layer, *member.elements.first()?))
        });
        let layer = streaked(timeline, sharp.collect(), &streak, inner_view, corner)?;
        Some(Placed::of(layer, lowest))
    }
}
