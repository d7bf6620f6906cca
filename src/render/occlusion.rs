//! Finds the layers that opaque video hides, so that they are neither decoded nor drawn.

use std::fs::File;
use std::io::BufReader;
use std::path::Path;

use framelane_media::{Frame, PixelFormat};
use framelane_timeline::MediaInfo;
use framelane_timeline::scene::{Content, Layer, Node, Scene};
use image::ImageDecoder as _;
use image::codecs::png::PngDecoder;
use shaders::raster::Pass;

use crate::change::canvas;
use crate::graph::{self, Draw, Source};
use crate::{Graph, Picture, PixelRect, rgba_frame};

/// The nodes that hide the whole canvas if their video decodes to a frame that [`is_opaque`], topmost first.
pub fn covering_videos(scene: &Scene) -> impl Iterator<Item = (usize, &Layer)> {
    scene
        .nodes
        .iter()
        .enumerate()
        .rev()
        .filter_map(|(index, node)| match node {
            Node::Layer(layer)
                if matches!(layer.content, Content::Video { .. }) && !layer.removes_background =>
            {
                // Coverage does not depend on the resolution.
                let stand_in = Picture::new(0, rgba_frame(1, 1, vec![255; 4]), layer.area);
                let draw = graph::draw(scene, layer, 0, &stand_in, canvas(scene));
                draw?.fills(canvas(scene)).then_some((index, layer))
            }
            Node::Layer(_) | Node::Change(_) => None,
        })
}

/// Whether the frame's format has no alpha.
#[must_use]
pub fn is_opaque(frame: &Frame) -> bool {
    matches!(frame.format, PixelFormat::I420(_))
}

/// Whether a probed source is known to have no alpha, without decoding it.
#[must_use]
pub fn is_opaque_source(info: &MediaInfo, file: &Path) -> bool {
    match info.container.as_str() {
        "png" if info.is_still() => {
            let header = File::open(file)
                .ok()
                .and_then(|file| PngDecoder::new(BufReader::new(file)).ok());
            header.is_some_and(|header| !header.color_type().has_alpha())
        }
        _ => info.is_opaque(),
    }
}

impl Draw {
    /// Whether it replaces every pixel of `rect` if its picture is opaque.
    fn fills(&self, rect: PixelRect) -> bool {
        self.opacity >= 1.0
            && !self.reads_canvas()
            && self.placement.covers(rect)
            && self
                .stages
                .iter()
                .all(|stage| stage.is_filled() && stage.passes.iter().all(Pass::preserves_opacity))
    }

    fn hides(&self, rect: PixelRect, pictures: &[Picture]) -> bool {
        self.has_opaque_picture(pictures) && self.fills(rect)
    }

    fn has_opaque_picture(&self, pictures: &[Picture]) -> bool {
        let Source::Picture(index) = self.source else {
            return false;
        };
        pictures
            .get(index)
            .is_some_and(|picture| is_opaque(&picture.frame))
    }
}

impl Graph {
    /// Whether every pixel of its region is known to be opaque.
    #[must_use]
    pub fn is_opaque(&self, pictures: &[Picture]) -> bool {
        self.background[3] == u8::MAX
            || self
                .draws
                .iter()
                .any(|draw| draw.hides(self.region, pictures))
    }

    /// The draws that touch the region and that no later draw hides.
    pub(crate) fn visible<'a>(&'a self, pictures: &'a [Picture]) -> impl Iterator<Item = &'a Draw> {
        // Only these hide a draw, or end the search for one that does.
        let is_relevant =
            |draw: &Draw| draw.backdrop.is_some() || draw.has_opaque_picture(pictures);
        let draws = self.draws.iter().enumerate();
        let relevant = Vec::from_iter(draws.clone().filter(|(_, draw)| is_relevant(draw)));
        draws.filter_map(move |(index, draw)| {
            let rect = draw.bounds.cut(self.region)?;
            let first_above = relevant.partition_point(|(other, _)| *other <= index);
            let is_hidden = relevant[first_above..]
                .iter()
                .map(|(_, above)| above)
                .take_while(|above| above.backdrop.is_none())
                .any(|above| above.hides(rect, pictures));
            (!is_hidden).then_some(draw)
        })
    }
}
