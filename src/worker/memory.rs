//! What a frame may take of a worker's memory, looked at before it is decoded and before it is drawn: a quarter for
//! decoded stills, half for videos that are read, a quarter for what is drawn. A frame seldom needs all of that, and the
//! encoder and the program get what is left.

use std::collections::{BTreeMap, BTreeSet};

use cluster::model::Failure;

use super::failure;
use crate::render::graph::{Draw, Source};
use crate::render::matte::{Estimate, View};
use crate::render::occlusion::is_opaque;
use crate::render::{Graph, Picture};
use crate::scene::{Content, Layer};
use crate::timeline::Timeline;

/// Bytes of a pixel of a video that is read: a decoder keeps about a dozen pictures, and some are decoded ahead.
const DECODER: u64 = 24;

/// The model's session, and the planes of one matte while it is computed.
const MATTE_WORK: u64 = 64 << 20;

/// Bytes that a worker may have; 0: any number.
#[derive(Debug, Clone, Copy)]
pub(super) struct Budget(pub(super) u64);

impl Budget {
    /// Bytes of decoded stills that are kept; `None`: any number.
    pub(super) fn stills(self) -> Option<u64> {
        (self.0 > 0).then_some(self.0 / 4)
    }

    /// Refuses a timeline of which one frame shows more stills than may be decoded at once.
    pub(super) fn check_stills(self, timeline: &Timeline) -> Result<(), Failure> {
        let beyond = |most| Some((most, timeline.stills_beyond(most)?));
        let Some((most, over)) = self.stills().and_then(beyond) else {
            return Ok(());
        };
        let what = format!("the images visible at {} need", over.at);
        let (bytes, elements) = (over.bytes, &over.elements);
        Err(failure::too_much_memory(
            &what, bytes, most, timeline, elements,
        ))
    }

    /// Bytes of the compositor's textures.
    pub(super) fn textures(self) -> u64 {
        if self.0 == 0 { u64::MAX } else { self.0 / 4 }
    }

    /// Refuses a frame whose videos cannot all be open at once, or whose nested scenes cannot all be stored. `layers` are
    /// those that are drawn, with their elements.
    pub(super) fn check_layers(
        self,
        timeline: &Timeline,
        layers: &[(&Layer, Option<usize>)],
    ) -> Result<(), Failure> {
        let nested = layers.iter().filter_map(|(layer, element)| {
            let scene = &layer.nested.as_ref()?.scene;
            Some((
                (*element)?,
                4 * u64::from(scene.width) * u64::from(scene.height),
            ))
        });
        let (scenes, bytes): (Vec<usize>, Vec<u64>) = nested.unzip();
        if bytes.iter().sum::<u64>() > self.textures() {
            let what = "the simultaneous scenes, letterboxes and motion blurs need";
            return Err(failure::too_much_memory(
                what,
                bytes.iter().sum(),
                self.textures(),
                timeline,
                &scenes,
            ));
        }
        let mut open = BTreeMap::new();
        let mut cutouts = BTreeMap::new();
        let mut estimates = BTreeSet::new();
        for &(layer, element) in layers {
            let (Content::Video { .. }, Some(element)) = (layer.content, element) else {
                continue;
            };
            let video = timeline.source_of(element);
            if let Some(video) = video.and_then(|(_, info)| info.video.as_ref()) {
                let pixels = u64::from(video.coded_width) * u64::from(video.coded_height);
                open.insert(element, pixels * DECODER);
                if layer.removes_background {
                    let shown = layer.earlier.iter().chain([&layer.content]);
                    let view = View::of(layer);
                    cutouts.extend(shown.map(|content| ((content, view), 4 * pixels)));
                    estimates.extend(layer.reads().map(|content| (content, view)));
                }
            }
        }
        let work = if cutouts.is_empty() { 0 } else { MATTE_WORK };
        let mattes =
            work + estimates.len() as u64 * Estimate::BYTES + cutouts.values().sum::<u64>();
        let (bytes, most) = (open.values().sum::<u64>() + mattes, self.0 / 2);
        // One by itself has the decoder's own limits.
        if self.0 == 0 || bytes <= most || open.len() < 2 && cutouts.len() < 2 {
            return Ok(());
        }
        let elements: Vec<usize> = open.into_keys().collect();
        let what = "the simultaneous videos need about";
        Err(failure::too_much_memory(
            what, bytes, most, timeline, &elements,
        ))
    }

    /// Refuses a frame of which one picture, or two on their way from one to the other, cannot be drawn.
    pub(super) fn check_draws(
        self,
        timeline: &Timeline,
        graph: &Graph,
        pictures: &[Picture],
        elements: &[Option<usize>],
    ) -> Result<(), Failure> {
        let most = self.textures();
        // A copy of decoded planes takes no memory of its own.
        let is_copy = |draw: &Draw| {
            let is_video = |index: usize| {
                pictures
                    .get(index)
                    .is_some_and(|picture| is_opaque(&picture.frame))
            };
            draw.placement.exact
                && draw.stages.is_empty()
                && matches!(draw.source, Source::Picture(index) if is_video(index))
        };
        for draw in graph.draws.iter().filter(|draw| !is_copy(draw)) {
            let bytes = draw.bytes(pictures);
            if bytes > most {
                let layers = draw.layers().into_iter();
                let elements = layers.filter_map(|layer| *elements.get(layer)?);
                let elements: Vec<usize> = elements.collect();
                let what = "rendering these elements with their effects needs";
                return Err(failure::too_much_memory(
                    what, bytes, most, timeline, &elements,
                ));
            }
        }
        Ok(())
    }
}
