//! The one place at which decoded frames are redacted, on their way into a [`Picture`](crate::Picture).

use std::collections::BTreeMap;
use std::path::Path;

use framelane_media::{Frame, Window};
use framelane_timeline::scene::{HiddenRegion, Layer};
use framelane_types::Digest;

use super::Stage;
use super::still_cache::Form;
use crate::RenderError;
use crate::redact::{redacted, redacted_window};

/// The pixels by which the Lanczos filter that reduces an image spreads a region.
const REDUCTION_REACH: u32 = 3;
/// The raster from which the cells of a magnified SVG take their colours.
const OVERVIEW: Form = Form::Vector((512, 512));

/// The redacted stills of the current and the previous frame, by the IDs of their pictures.
#[derive(Debug, Default)]
pub(super) struct RedactedStills {
    current: BTreeMap<u64, Frame>,
    previous: BTreeMap<u64, Frame>,
}

impl RedactedStills {
    pub(super) fn start_frame(&mut self) {
        self.previous = std::mem::take(&mut self.current);
    }
}

/// Rejects a layer that has lost the regions of a frame that it shows.
pub(super) fn check(layer: &Layer) -> Result<(), RenderError> {
    let mut shown = layer.earlier.iter().chain([&layer.content]);
    if shown.all(|content| layer.redactions.identify(*content) == *content) {
        return Ok(());
    }
    let message = "failed to redact a frame: its layer has other regions";
    Err(RenderError::Picture(message.to_owned()))
}

/// Frame `index` of a layer's video, from the whole `decoded` one.
pub(super) fn video_frame(layer: &Layer, index: u64, decoded: Frame) -> Result<Frame, RenderError> {
    match layer.redactions.of_frame(index) {
        [] => Ok(decoded),
        regions => redacted(&decoded, regions, 0),
    }
}

/// The raster of a still, as the cache shares it.
pub(super) struct Raster<'a> {
    pub(super) source: Digest,
    pub(super) file: &'a Path,
    pub(super) frame: &'a Frame,
    /// The part of an SVG that it holds, unless that is all of it.
    pub(super) window: Option<&'a Window>,
}

impl Stage {
    /// The pixels of a layer's still, whose picture has this `id`.
    pub(super) fn still_frame(
        &mut self,
        layer: &Layer,
        id: u64,
        raster: &Raster<'_>,
    ) -> Result<Frame, RenderError> {
        if !layer.content.is_redacted() {
            return Ok(raster.frame.clone());
        }
        let cache = &self.redacted_stills;
        let frame = match cache.current.get(&id).or(cache.previous.get(&id)) {
            Some(frame) => frame.clone(),
            None => self.redact_raster(raster, layer.redactions.of_frame(0))?,
        };
        self.redacted_stills.current.insert(id, frame.clone());
        Ok(frame)
    }

    fn redact_raster(
        &self,
        raster: &Raster<'_>,
        regions: &[HiddenRegion],
    ) -> Result<Frame, RenderError> {
        let (source, frame) = (raster.source, raster.frame);
        if let Some(window) = raster.window {
            let overview = self
                .stills
                .get((source, OVERVIEW), raster.file, &self.text)?;
            return redacted_window(frame, window, &overview.frame, regions);
        }
        let size = self.sizes.get(&source);
        let is_reduced = !self.vectors.contains(&source)
            && size.is_some_and(|size| *size != (frame.width, frame.height));
        redacted(frame, regions, if is_reduced { REDUCTION_REACH } else { 0 })
    }
}
