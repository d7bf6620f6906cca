//! The engine's part in the startup test of the selected codecs.

use std::path::Path;
use std::sync::Arc;

use framelane_composition::output::VideoCodec;

use super::decode::VideoReader;
use super::opened::Opened;
use super::pictures::Decoded;
use super::{GstEngine, encoders, property};
use crate::{
    Access, CodecUse, FrameSource as _, MediaEngine, MediaError, SelectedCodecs, VideoEncoder,
};

impl SelectedCodecs for GstEngine {
    fn without(&self, uses: &[CodecUse]) -> Arc<dyn MediaEngine> {
        let mut engine = self.clone();
        engine.encoders.retain(|encoder| match encoder.row.codec {
            VideoCodec::H264 => !uses.contains(&CodecUse::EncodeH264),
            _ => !uses.contains(&CodecUse::EncodeH265),
        });
        if let Some(decoder) = &mut engine.decoder {
            decoder.factories.retain(|(usage, _)| !uses.contains(usage));
        }
        Arc::new(engine)
    }

    fn software_fallbacks(&self, encoder: VideoEncoder) -> Vec<VideoCodec> {
        let codecs = encoders::selected(encoder).iter().map(|row| row.codec);
        codecs
            .filter(|codec| {
                self.encoders
                    .iter()
                    .all(|loaded| loaded.row.codec != *codec)
            })
            .collect()
    }

    fn decoder_mismatch(&self, file: &Path) -> Result<Option<String>, MediaError> {
        let frames = Opened::of(file)?.pictured(file)?.shown.packets.len();
        let mut selected = VideoReader::open(
            file,
            0,
            Access::Sequential,
            self.decoder.clone(),
            self.stall,
        )?;
        let mut software = VideoReader::open(file, 0, Access::Sequential, None, self.stall)?;
        for index in 0..frames as u64 {
            let actual = selected.decode(index)?.deinterleaved()?;
            if selected.running_plugin().is_none() {
                let reason = selected
                    .fallback_reason()
                    .unwrap_or("this GPU or its driver lacks it");
                return Ok(Some(reason.to_owned()));
            }
            if !rows(&actual).eq(rows(&software.decode(index)?)) {
                return Ok(Some(format!(
                    "frame {index} of the test clip differs from libavcodec's"
                )));
            }
        }
        Ok(None)
    }

    fn cuda_device(&self) -> Option<u32> {
        let decoders = self.decoder.iter().flat_map(|decoder| &decoder.factories);
        let encoders = self.encoders.iter().map(|encoder| &encoder.factory);
        let mut devices = encoders
            .chain(decoders.map(|(_, factory)| factory))
            .filter_map(|factory| {
                property::get::<u32>(&factory.create().build().ok()?, "cuda-device-id")
            });
        let first = devices.next()?;
        devices.all(|device| device == first).then_some(first)
    }
}

/// The rows of all planes, without padding.
fn rows(frame: &Decoded) -> impl Iterator<Item = &[u8]> {
    frame.planes.iter().enumerate().flat_map(|(n, plane)| {
        let (bytes, rows) = frame.layout.plane_size(n, frame.width, frame.height);
        plane
            .data
            .chunks(plane.stride)
            .take(rows)
            .map(move |row| &row[..bytes])
    })
}
