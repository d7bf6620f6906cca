//! Nests the children of a long reflowing list in anonymous boxes, called runs, where that changes no layout. An event then
//! lays out and stores only the runs around the child that comes or goes, and the others move as a whole.

use taffy::{AlignContent, AlignItems, Dimension, FlexWrap, MaybeResolve as _, Style};

use super::solver::{insets, is_row, no_calc};
use super::tree::{CANVAS, Node, Tree};
use crate::data::boxes::Bounds;

/// The children of a run.
pub(super) const LENGTH: usize = 8;
/// Lists and reflows that are no longer than this many runs stay flat.
const MIN_RUNS: usize = 8;

const PACKED: [AlignContent; 5] = [
    AlignContent::START,
    AlignContent::END,
    AlignContent::FLEX_START,
    AlignContent::FLEX_END,
    AlignContent::CENTER,
];

/// The same tree with runs of `length` children. No node of `flat` is present yet.
pub(super) fn with_runs(mut flat: Tree<'_>, length: usize) -> Tree<'_> {
    let is_long = |count: usize| count > MIN_RUNS * length;
    if !is_long(flat.events.len()) || flat.has_baselines {
        return flat;
    }
    let lists = Vec::from_iter((0..flat.nodes.len()).filter(|list| {
        is_long(flat.nodes[*list].children.len()) && ignores_free_space(&flat, *list)
    }));
    if lists.is_empty() {
        return flat;
    }
    let expected = fullest_layout(&mut flat);
    if lists.iter().any(|list| is_widened(&flat, *list)) {
        return flat;
    }
    let mut nested = flat.clone();
    for list in &lists {
        nest(&mut nested, *list, length, &expected);
    }
    // Whether children shrink depends on their content, and shows when space is shortest.
    let actual = fullest_layout(&mut nested);
    let is_same = |list: &usize| agree(&flat.nodes[*list].children, &expected, &actual);
    if lists.iter().all(is_same) {
        nested
    } else {
        flat
    }
}

/// Whether the size of a box's children, and the distance between them, are independent of its length.
fn ignores_free_space(tree: &Tree<'_>, list: usize) -> bool {
    let Node {
        style, children, ..
    } = &tree.nodes[list];
    let wraps = style.flex_wrap != FlexWrap::NoWrap;
    let is_packed = if wraps {
        retains_lines(tree, list)
    } else {
        style.justify_content == AlignContent::STRETCH || PACKED.contains(&style.justify_content)
    };
    // Otherwise, a run is as wide as the box, and percentages of that width stay the same.
    let is_narrower = is_row(style) && !wraps;
    let is_rigid = |child: &usize| {
        let own = &tree.nodes[*child].style;
        let margins = if is_row(style) {
            own.margin.horizontal_components()
        } else {
            own.margin.vertical_components()
        };
        let is_spaced = [margins.start, margins.end].iter().all(|margin| {
            let pixels: Option<f32> = margin.maybe_resolve(None::<f32>, no_calc);
            pixels.is_some_and(|pixels| pixels >= 0.0)
        });
        own.flex_grow == 0.0
            && is_spaced
            && !has_percent_height(own)
            && !(is_narrower && has_percent_width(own))
    };
    let gaps = [style.gap.width.into_raw(), style.gap.height.into_raw()];
    is_packed && !gaps.iter().any(|gap| gap.uses_percentage()) && children.iter().all(is_rigid)
}

fn has_percent_height(style: &Style) -> bool {
    let lengths = [
        style.size.height.into_raw(),
        style.min_size.height.into_raw(),
        style.max_size.height.into_raw(),
        style.flex_basis.into_raw(),
    ];
    lengths.iter().any(|length| length.uses_percentage())
}

/// Padding and margins on all sides refer to the width.
fn has_percent_width(style: &Style) -> bool {
    let lengths = [
        style.size.width.into_raw(),
        style.min_size.width.into_raw(),
        style.max_size.width.into_raw(),
        style.margin.top.into_raw(),
        style.margin.bottom.into_raw(),
    ];
    lengths.iter().any(|length| length.uses_percentage())
        || insets(style, Some(100.0)) != insets(style, None)
}

/// Whether each child of a wrapping box stays on its line, and the lines keep their height and distance.
fn retains_lines(tree: &Tree<'_>, list: usize) -> bool {
    let node = &tree.nodes[list];
    let style = &node.style;
    let children = || node.children.iter().map(|child| &tree.nodes[*child]);
    let only_appends = children().all(|child| child.leaves.is_none() && !has_events(tree, child))
        && children().is_sorted_by_key(|child| child.enters);
    let mut ancestors = std::iter::successors(Some(node.parent), |index| {
        (*index != CANVAS).then(|| tree.nodes[*index].parent)
    });
    let has_steady_container = ancestors.all(|index| {
        let outer = &tree.nodes[index].style;
        !is_row(outer) && outer.flex_wrap == FlexWrap::NoWrap && !outer.size.width.is_auto()
    });
    let min_height: Option<f32> = style.min_size.height.maybe_resolve(f32::MAX, no_calc);
    let fits_lines = style.size.height.is_auto()
        && style.flex_basis.is_auto()
        && style.flex_grow == 0.0
        && min_height.is_none_or(|pixels| pixels <= insets(style, None).height);
    is_row(style)
        && node.ratio.is_none()
        && only_appends
        && has_steady_container
        && (PACKED.contains(&style.align_content)
            || style.align_content == AlignContent::STRETCH && fits_lines)
}

/// Whether the last layout has a child that may widen its wrapping box beyond the container. Lines break differently until it comes.
fn is_widened(tree: &Tree<'_>, list: usize) -> bool {
    const ROUNDING: f32 = 0.01;
    let outer_width =
        |node: &Node| node.layout.size.width + node.layout.margin.horizontal_axis_sum();
    let inner_width = |node: &Node| node.layout.content_box_size().width;
    let node = &tree.nodes[list];
    let available = inner_width(&tree.nodes[node.parent]) - (outer_width(node) - inner_width(node));
    let mut children = node.children.iter().map(|child| &tree.nodes[*child]);
    node.style.flex_wrap != FlexWrap::NoWrap
        && node.style.size.width.is_auto()
        && children.any(|child| outer_width(child) > available - ROUNDING)
}

/// Whether a descendant enters or leaves.
fn has_events(tree: &Tree<'_>, node: &Node) -> bool {
    let mut children = node.children.iter().map(|child| &tree.nodes[*child]);
    children.any(|child| child.enters.or(child.leaves).is_some() || has_events(tree, child))
}

/// The bounds of each node in its box if all take space at once. It leaves none present.
fn fullest_layout(tree: &mut Tree<'_>) -> Vec<Bounds> {
    for node in &mut tree.nodes {
        node.present = node.children.iter().map(|child| (*child).into()).collect();
    }
    tree.lay_out();
    let nodes = tree.nodes.iter().enumerate();
    let bounds = Vec::from_iter(nodes.map(|(index, node)| tree.in_box(index, node.bounds())));
    for node in &mut tree.nodes {
        node.present.clear();
        node.cache.clear();
    }
    bounds
}

/// Moves the children of a box into runs, and those into further runs. `bounds` tell where lines break.
fn nest(tree: &mut Tree<'_>, list: usize, length: usize, bounds: &[Bounds]) {
    let outer = &tree.nodes[list].style;
    let wraps = outer.flex_wrap != FlexWrap::NoWrap;
    let mut style = Style {
        flex_direction: outer.flex_direction,
        flex_wrap: outer.flex_wrap,
        align_items: outer.align_items,
        gap: outer.gap,
        flex_shrink: 0.0,
        align_self: Some(AlignItems::STRETCH),
        ..Style::default()
    };
    if wraps {
        style.justify_content = outer.justify_content;
        style.size.width = Dimension::percent(1.0);
    }
    let is_in_line = |previous: &usize, next: &usize| {
        let [_, top, _, height] = bounds[*previous];
        // The margin is for rounding.
        wraps && bounds[*next][1] < top + 0.99 * height
    };
    let mut lists: Vec<Vec<usize>> = Vec::new();
    for line in tree.nodes[list].children.chunk_by(is_in_line) {
        match lists.last_mut().filter(|last| last.len() < length) {
            Some(last) => last.extend_from_slice(line),
            None => lists.push(line.to_vec()),
        }
    }
    loop {
        let runs = Vec::from_iter(tree.nodes.len()..tree.nodes.len() + lists.len());
        for (run, children) in runs.iter().zip(lists) {
            for child in &children {
                tree.nodes[*child].parent = *run;
            }
            tree.nodes.push(Node {
                is_run: true,
                parent: list,
                style: style.clone(),
                children,
                ..Node::default()
            });
        }
        if runs.len() <= length {
            tree.nodes[list].children = runs;
            return;
        }
        lists = runs.chunks(length).map(<[usize]>::to_vec).collect();
    }
}

/// Whether siblings have the same bounds in two layouts, but for the rounding errors that add up along a list.
fn agree(siblings: &[usize], expected: &[Bounds], actual: &[Bounds]) -> bool {
    const PIXELS: f32 = 0.002;
    const SHARE: f32 = 2e-4;
    let extent = |axis: usize| {
        let distances = siblings.iter().map(|node| expected[*node][axis].abs());
        distances.fold(0.0, f32::max)
    };
    let extents = [extent(0), extent(1)];
    siblings.iter().all(|node| {
        let [_, _, width, height] = expected[*node];
        let scales = [extents[0], extents[1], width, height];
        (0..4).all(|n| (expected[*node][n] - actual[*node][n]).abs() <= PIXELS + SHARE * scales[n])
    })
}
