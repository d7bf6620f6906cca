//! Encodes a segment for a given SPS and PPS, with skip frames in place of repeated frames.

use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use framelane_timeline::plan::SegmentClass;

use super::encode::SegmentWriter;
use super::encoders::h264;
use super::remux::PacketWriter;
use super::repeats::{self, Distinct};
use super::scratch::Scratch;
use crate::bitstream::avc::{ParameterSets, Rewriter};
use crate::container::{self, Codec, Input, Packets, Track};
use crate::{Conformance, EncodeSettings, EncodedSegment, Frame, FrameSink, MediaError};

/// Encodes the distinct frames into a temporary file, and rewrites that at the end.
pub(super) struct ConformedWriter {
    encoder: Box<SegmentWriter>,
    encoded: Scratch,
    target: ParameterSets,
    config: Vec<u8>,
    holds: Vec<u32>,
    settings: EncodeSettings,
    out: PathBuf,
    stall: Duration,
}

impl ConformedWriter {
    pub(super) fn create(
        settings: &EncodeSettings,
        conformance: &Conformance,
        class: Option<SegmentClass>,
        out: &Path,
        stall: Duration,
    ) -> Result<Box<dyn FrameSink>, MediaError> {
        let encoded = Scratch::beside(&out.with_extension("x264"));
        let config = match &conformance.avc_config {
            Some(config) => config.clone(),
            None => default_config(settings, encoded.path(), stall)?,
        };
        let target = ParameterSets::parse(&Codec::H264, &config, &[])?;
        let holds = conformance.holds.clone();
        let configure = |encoder: &_| h264::conform(encoder, settings, &target, &holds, class);
        let writer = Self {
            encoder: Box::new(SegmentWriter::configured(
                settings,
                None,
                &configure,
                encoded.path(),
                stall,
            )?),
            encoded,
            target,
            config,
            holds,
            settings: settings.clone(),
            out: out.to_owned(),
            stall,
        };
        Ok(Distinct::wrap(Box::new(writer), &conformance.holds))
    }
}

impl FrameSink for ConformedWriter {
    fn push(&mut self, frame: &Frame) -> Result<(), MediaError> {
        self.encoder.push(frame)
    }

    fn finish(self: Box<Self>) -> Result<EncodedSegment, MediaError> {
        self.encoder.finish()?;
        let (track, config) = only_track(self.encoded.path())?;
        let sets = ParameterSets::parse(&Codec::H264, &config, &[])?;
        let mut rewriter = Rewriter::new(&sets, &self.target, self.settings.frames)?;
        let mut writer = PacketWriter::h264(&self.config, &self.settings, &self.out, self.stall)?;
        let (mut packets, mut bytes) =
            (Packets::new(Input::open(self.encoded.path())?), Vec::new());
        for (index, packet) in track.packets.iter().enumerate() {
            packets.read(&track, packet, &mut bytes)?;
            let (frame, is_idr) = rewriter.rewrite(&bytes)?;
            writer.push(frame, None, is_idr)?;
            for _ in 0..repeats::count(&self.holds, index) {
                writer.push(rewriter.repeat()?, None, false)?;
            }
        }
        writer.finish_segment(&self.out)
    }
}

/// The `avcC` record of the render's other segments. x264 derives it from the settings alone, whatever the number of
/// frames. Finding it costs an encoded frame, so the latest one is cached.
fn default_config(
    settings: &EncodeSettings,
    file: &Path,
    stall: Duration,
) -> Result<Vec<u8>, MediaError> {
    static LATEST: Mutex<Option<(EncodeSettings, Vec<u8>)>> = Mutex::new(None);
    let latest = || LATEST.lock().unwrap_or_else(PoisonError::into_inner);
    let key = EncodeSettings {
        frames: 1,
        ..settings.clone()
    };
    if let Some((_, config)) = latest().as_ref().filter(|(cached, _)| *cached == key) {
        return Ok(config.clone());
    }
    let mut encoder = Box::new(SegmentWriter::create(&key, None, file, stall)?);
    encoder.push(&Frame::grey(settings.width, settings.height))?;
    encoder.finish()?;
    let (_, config) = only_track(file)?;
    *latest() = Some((key, config.clone()));
    Ok(config)
}

/// The track of a segment, and its `avcC` record.
fn only_track(file: &Path) -> Result<(Track, Vec<u8>), MediaError> {
    let track = container::read(file)?.tracks.pop();
    let config = track
        .as_ref()
        .and_then(|track| Some(track.description(0)?.config.clone()));
    track
        .zip(config)
        .ok_or_else(|| MediaError::Engine("the segment has no video track".into()))
}
