//! Transparent nested scenes that need no isolation, such as a camera that zooms. Source-over is associative, so their
//! draws go straight into the parent's planes, and no RGBA canvas is drawn and converted.

use framelane_timeline::scene::Homography;

use crate::graph::{Draw, Source};
use crate::occlusion::is_opaque;
use crate::{Graph, NestedScene, Picture, PixelRect};

/// `graph` with the draws of such scenes in their place, and `pictures` followed by theirs. `None`: it has no such scene.
pub(super) fn spliced(graph: &Graph, pictures: &[Picture]) -> Option<(Graph, Vec<Picture>)> {
    let mut draws = graph.draws.iter();
    draws.find_map(|draw| unisolated(draw, pictures, graph.region))?;
    let mut all = pictures.to_vec();
    let mut draws = Vec::new();
    append(graph, pictures, 0, &mut draws, &mut all);
    Some((Graph { draws, ..*graph }, all))
}

/// Appends the draws of `graph`, whose `pictures` start at index `first` of `all`.
fn append(
    graph: &Graph,
    pictures: &[Picture],
    first: usize,
    draws: &mut Vec<Draw>,
    all: &mut Vec<Picture>,
) {
    for draw in &graph.draws {
        if let Some(scene) = unisolated(draw, pictures, graph.region) {
            let first = all.len();
            all.extend_from_slice(&scene.pictures);
            append(&scene.graph, &scene.pictures, first, draws, all);
        } else {
            let mut draw = draw.clone();
            offset_pictures(&mut draw, first);
            draws.push(draw);
        }
    }
}

/// The scene of `draw`, if it is transparent, has the pixels of `canvas`, and blends the same with and without isolation.
fn unisolated<'a>(
    draw: &Draw,
    pictures: &'a [Picture],
    canvas: PixelRect,
) -> Option<&'a NestedScene> {
    let Source::Picture(index) = draw.source else {
        return None;
    };
    let picture = pictures.get(index)?;
    let scene = picture.nested.as_deref()?;
    let is_copy = draw.stages.is_empty()
        && draw.opacity >= 1.0
        && !draw.reads_canvas()
        && draw.placement.to_texel == Homography::IDENTITY
        && draw.placement.covers(canvas)
        && scene.graph.region == canvas;
    let is_transparent = scene.graph.background == [0; 4] && !is_opaque(&picture.frame);
    (is_copy && is_transparent && !scene.graph.draws.iter().any(Draw::reads_canvas))
        .then_some(scene)
}

fn offset_pictures(draw: &mut Draw, offset: usize) {
    match &mut draw.source {
        Source::Picture(index) => *index += offset,
        Source::Change(change) => {
            for side in change.from.iter_mut().chain(&mut change.to) {
                offset_pictures(side, offset);
            }
        }
    }
}
