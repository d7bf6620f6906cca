//! Lays out a tree at each of its events.

use std::collections::{BTreeMap, BTreeSet};

use framelane_composition::time::MediaTime;

use super::excess::Excess;
use super::tree::{CANVAS, Tree};
use crate::data::boxes::Bounds;
use crate::data::reflow::Tracks;

/// The most steps of one tree's tracks. More would not fit into a plan.
pub(super) const MAX_STEPS: usize = 2_800_000;

/// An element in its first layout.
#[derive(Debug, Clone, Copy)]
pub(super) struct Placed {
    /// Its index among the tracks.
    pub(super) node: usize,
    pub(super) bounds: Bounds,
    /// The parent's content box, to which percentages refer.
    pub(super) container: taffy::Size<f32>,
}

pub(super) struct TreeLayout {
    /// By element index, of those that ever take space.
    pub(super) first: BTreeMap<usize, Placed>,
    /// The most pixels by which an element exceeds its parent, apart from negative margins, by element index.
    pub(super) overflows: BTreeMap<usize, f32>,
    pub(super) tracks: Tracks,
}

/// `None`: the tracks would have more than `max_steps`.
pub(super) fn lay_out(mut tree: Tree<'_>, max_steps: usize) -> Option<TreeLayout> {
    let runs = (0..tree.nodes.len()).map(|node| tree.runs_of(node).next());
    let mut tracks = Tracks::new(runs);
    let mut excess = Excess::new(tree.nodes.len());
    let mut changes = changes(&tree).into_iter().peekable();
    // The elements that take space, each as the nodes of its box and of itself.
    let mut present = BTreeSet::new();
    let mut first = BTreeMap::new();
    let mut steps = 0;
    for (at, seconds) in std::mem::take(&mut tree.events) {
        while let Some((_, node)) = changes.next_if(|(time, _)| *time <= at) {
            let takes_space = tree.nodes[node].takes_space(at);
            tree.set_present(node, takes_space);
            if takes_space {
                present.insert((tree.box_of(node), node));
            } else if present.remove(&(tree.box_of(node), node)) {
                tracks.leave(node);
            }
        }
        tracks.start_event(at, seconds);
        let mut entering = BTreeMap::new();
        for list in tree.lay_out() {
            excess.record(&tree, list);
            for child in tree.nodes[list].present.clone() {
                let node = usize::from(child);
                let bounds = tree.place(node);
                if tree.nodes[node].is_run || tracks.has_started(node) {
                    steps += tracks.move_to(node, bounds);
                } else {
                    entering.insert(node, bounds);
                }
            }
        }
        for (node, bounds) in entering {
            let parent = tree.box_of(node);
            // A new element moves with its preceding sibling, or else the next.
            let preceding = present.range((parent, 0)..(parent, node)).rev();
            let mut siblings = preceding
                .chain(present.range((parent, node)..(parent + 1, 0)))
                .map(|(_, sibling)| *sibling);
            let guide = siblings.find(|sibling| tracks.has_started(*sibling));
            steps += tracks.enter(node, bounds, guide);
            let placed = Placed {
                node,
                bounds: tree.in_box(node, bounds),
                container: tree.nodes[parent].layout.content_box_size(),
            };
            first.insert(tree.nodes[node].element, placed);
        }
        if steps > max_steps {
            return None;
        }
    }
    Some(TreeLayout {
        first,
        overflows: excess.by_element(&tree),
        tracks,
    })
}

/// The times at which the node of an element may start or stop taking space, ascending.
fn changes(tree: &Tree<'_>) -> Vec<(MediaTime, usize)> {
    let mut changes = Vec::new();
    for (index, node) in tree.nodes.iter().enumerate() {
        if index != CANVAS && !node.is_run {
            changes.push((node.enters.unwrap_or(MediaTime::ZERO), index));
            changes.extend(node.leaves.map(|time| (time, index)));
        }
    }
    changes.sort_unstable();
    changes
}
