//! The most by which each element exceeds its box in any layout. A run that only moves remembers its farthest positions,
//! and passes them to its children when those change.

use std::collections::BTreeMap;

use taffy::Layout;

use super::tree::{Node, Tree};

/// Pixels beyond the left, top, right and bottom edge; negative within.
type Sides = [f32; 4];

const NOWHERE: Sides = [f32::NEG_INFINITY; 4];

/// A box or run since its children last changed.
#[derive(Clone)]
struct List {
    /// The farthest that its top left corner has been beyond each edge of the box.
    corner: Sides,
    /// The node of each child, and how far that reaches beyond the corner.
    children: Vec<(usize, Sides)>,
}

const EMPTY: List = List {
    corner: NOWHERE,
    children: Vec::new(),
};

/// Both fields are by node index.
pub(super) struct Excess {
    lists: Vec<List>,
    most: Vec<f32>,
}

impl Excess {
    pub(super) fn new(nodes: usize) -> Self {
        Self {
            lists: vec![EMPTY; nodes],
            most: vec![0.0; nodes],
        }
    }

    /// Adds the current layout of a box or run, after those of the runs and the box around it.
    pub(super) fn record(&mut self, tree: &Tree<'_>, list: usize) {
        self.pass_on(tree, list);
        let node = &tree.nodes[list];
        let present = node.present.iter().copied().map(usize::from);
        self.lists[list].children =
            Vec::from_iter(present.map(|child| (child, reach(&tree.nodes[child]))));
        if !node.is_run {
            let size = node.layout.size;
            self.lists[list].corner = [0.0, 0.0, -size.width, -size.height];
        }
    }

    fn pass_on(&mut self, tree: &Tree<'_>, list: usize) {
        let List { corner, children } = std::mem::replace(&mut self.lists[list], EMPTY);
        for (child, reach) in children {
            for (side, (own, outer)) in reach.into_iter().zip(corner).enumerate() {
                let most = if tree.nodes[child].is_run {
                    &mut self.lists[child].corner[side]
                } else {
                    &mut self.most[child]
                };
                *most = most.max(own + outer);
            }
        }
    }

    /// The pixels of the elements that exceed their box, by element index.
    pub(super) fn by_element(mut self, tree: &Tree<'_>) -> BTreeMap<usize, f32> {
        let first_run = tree.nodes.partition_point(|node| !node.is_run);
        for list in (0..first_run).chain((first_run..tree.nodes.len()).rev()) {
            self.pass_on(tree, list);
        }
        let elements = tree.nodes.iter().map(|node| node.element).zip(self.most);
        elements.filter(|(_, pixels)| *pixels > 0.0).collect()
    }
}

/// How far an element, less its negative margins, or the corner of a run is beyond the corner of its parent.
fn reach(node: &Node) -> Sides {
    let Layout {
        location,
        size,
        margin,
        ..
    } = node.layout;
    if node.is_run {
        return [-location.x, -location.y, location.x, location.y];
    }
    [
        margin.left.min(0.0) - location.x,
        margin.top.min(0.0) - location.y,
        margin.right.min(0.0) + location.x + size.width,
        margin.bottom.min(0.0) + location.y + size.height,
    ]
}
