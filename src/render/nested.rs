//! Nested scenes. A frame is a tree of graphs, so the GPU can draw all of it without a readback in between.

use std::collections::BTreeSet;

use framelane_composition::output::Coding;
use framelane_media::{Frame, PixelFormat};
use framelane_timeline::YuvColor;

use crate::{Graph, Picture};

/// A scene that is compiled, but not drawn.
#[derive(Debug)]
pub struct NestedScene {
    pub(crate) graph: Graph,
    pub(crate) pictures: Vec<Picture>,
}

impl NestedScene {
    /// The scene of `graph`, which was compiled with `pictures`.
    pub fn new(graph: Graph, pictures: Vec<Picture>) -> Self {
        Self { graph, pictures }
    }

    /// A frame without planes, with the size and format that the CPU draws the scene in: I420 if it is opaque and the
    /// encoder takes that.
    pub fn placeholder(&self, coding: Coding) -> Frame {
        let format = if coding.takes_planes() && self.graph.is_opaque(&self.pictures) {
            PixelFormat::I420(YuvColor::OUTPUT)
        } else {
            PixelFormat::Rgba
        };
        Frame {
            width: self.graph.region.width,
            height: self.graph.region.height,
            format,
            planes: Vec::new(),
        }
    }
}

/// The IDs of `pictures`, of their histories, and of everything in their nested scenes.
pub(crate) fn all_ids(pictures: &[Picture]) -> BTreeSet<u64> {
    let mut ids = BTreeSet::new();
    for picture in pictures {
        ids.extend(picture.ids());
        if let Some(scene) = &picture.nested {
            ids.extend(all_ids(&scene.pictures));
        }
    }
    ids
}
