//! The choice between the CPU and the GPU for a whole frame. Sharing one frame would cost a blocking readback.

use shaders::raster::Pass;

use super::{Masked, stays_in_yuv};
use crate::graph::{Draw, Source};
use crate::occlusion::is_opaque;
use crate::{Graph, Picture};

/// Whether a frame for a YUV encoder is not worth an upload and a readback: it has video, which all stays in YUV, and
/// only graphics without effects beside it.
pub fn is_faster_on_cpu(graph: &Graph, pictures: &[Picture]) -> bool {
    graph.region == graph.region.even() && has_video(graph, pictures) && is_cheap(graph, pictures)
}

fn has_video(graph: &Graph, pictures: &[Picture]) -> bool {
    graph
        .visible(pictures)
        .flat_map(|draw| draw.pictures(pictures))
        .any(shows_video)
}

fn shows_video(picture: &Picture) -> bool {
    match &picture.nested {
        Some(scene) => has_video(&scene.graph, &scene.pictures),
        None => is_opaque(&picture.frame),
    }
}

fn is_cheap(graph: &Graph, pictures: &[Picture]) -> bool {
    graph.visible(pictures).all(|draw| {
        let mut scenes = draw
            .pictures(pictures)
            .filter_map(|picture| picture.nested.as_ref());
        !draw.reads_canvas()
            && is_cheap_layer(draw, pictures)
            && scenes.all(|scene| is_cheap(&scene.graph, &scene.pictures))
    })
}

fn is_cheap_layer(draw: &Draw, pictures: &[Picture]) -> bool {
    match Masked::of(draw) {
        Some(masked) => {
            is_cheap_layer(masked.element, pictures)
                && masked
                    .mask
                    .is_none_or(|mask| is_cheap_layer(mask, pictures))
        }
        None => stays_in_yuv(draw, pictures) || is_plain_graphic(draw, pictures),
    }
}

/// Whether it is text, a shape, an image or a scene of those, with at most a border, a shadow and a wipe. The CPU caches
/// its overlay.
fn is_plain_graphic(draw: &Draw, pictures: &[Picture]) -> bool {
    let mut passes = draw.stages.iter().flat_map(|stage| &stage.passes);
    matches!(draw.source, Source::Picture(_))
        && !draw.pictures(pictures).any(shows_video)
        && passes.all(|pass| matches!(pass, Pass::Border(_) | Pass::Shadow(_) | Pass::Mask(_)))
}
