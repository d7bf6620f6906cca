//! The media engine that drives `GStreamer`. No type of the library leaves this module.

mod audio_chunks;
mod audio_decode;
mod bus;
mod coded;
mod conform;
mod copy;
mod decode;
mod develop;
mod encode;
mod encoders;
mod errors;
mod excerpt;
mod feed;
mod hlg_clip;
mod image_segment;
mod init;
mod joins;
mod link;
mod mix;
mod mixer;
mod moov;
mod opened;
mod packets;
mod pictures;
mod plugins;
mod probe;
mod property;
mod remux;
mod repeats;
mod resample;
mod scratch;
mod selected;
mod self_test;
mod semi_planar;
mod sound_writer;
mod sounds;
mod still;
mod stream;
mod thumbnail;
mod upright;

use std::ops::Range;
use std::path::{Path, PathBuf};
use std::time::Duration;

use framelane_composition::output::{Container, SoundCodec, VideoCodec};
use framelane_timeline::plan::SegmentClass;
use framelane_types::{FrameRange, FrameRate};

use self::selected::{SelectedDecoder, SelectedEncoder};
use super::{
    Access, CodecSelection, Conformance, DamagedClip, EncodeMode, EncodeSettings, EncodedSegment,
    FrameSink, FrameSource, JoinSettings, MediaEngine, MediaError, MediaInfo, MixClip, MixPlan,
    MixReport, Report, VideoInfo,
};

/// How long nothing may move before a pipeline is given up.
const STALL: Duration = Duration::from_secs(60);
/// Pictures larger than this are refused before anything is decoded: 8192 × 8192.
const MAX_PIXELS: u64 = 1 << 26;

/// Probes, decodes, encodes, mixes and joins with `GStreamer`.
#[derive(Debug, Clone)]
pub struct GstEngine {
    stall: Duration,
    max_pixels: u64,
    encoders: Vec<SelectedEncoder>,
    decoder: Option<SelectedDecoder>,
}

impl GstEngine {
    /// Starts the library, once a process.
    ///
    /// # Errors
    /// [`MediaError::Engine`] when it does not start.
    pub fn new() -> Result<Self, MediaError> {
        init::ready()?;
        Ok(Self {
            stall: STALL,
            max_pixels: MAX_PIXELS,
            encoders: Vec::new(),
            decoder: None,
        })
    }

    /// Loads the selected codecs, preferably those of the GPU at the PCI address `gpu`. Call it before
    /// [`Self::forget_other_elements`]. With several NVIDIA cards, the process needs `CUDA_DEVICE_ORDER=PCI_BUS_ID`.
    ///
    /// # Errors
    /// When an element or one of its properties is missing; the message names it and the likely cause.
    pub fn with_codecs(
        mut self,
        codecs: CodecSelection,
        gpu: Option<&str>,
    ) -> Result<Self, MediaError> {
        self.encoders = SelectedEncoder::load(codecs.encoder, gpu)?;
        self.decoder = SelectedDecoder::load(codecs.decoder, gpu)?;
        Ok(self)
    }

    /// Leaves this process no element but those this module uses: none can be plugged into a
    /// pipeline by a library either. For processes that read hostile files.
    ///
    /// # Errors
    /// [`MediaError::Engine`] when the library does not start.
    pub fn forget_other_elements(self) -> Result<Self, MediaError> {
        init::forget_others()?;
        Ok(self)
    }

    /// Gives a pipeline up after `stall` without any movement.
    #[must_use]
    pub fn with_stall(mut self, stall: Duration) -> Self {
        self.stall = stall;
        self
    }

    /// Refuses sources whose pictures have more than `max_pixels`.
    #[must_use]
    pub fn with_max_pixels(mut self, max_pixels: u64) -> Self {
        self.max_pixels = max_pixels;
        self
    }

    /// The sound of `plan` before it is normalised and encoded: `take` is given its samples in order, left and right.
    /// `files[n]` is source `n` of the plan's clips.
    ///
    /// # Errors
    /// As [`MediaEngine::mix`].
    pub fn samples(
        &self,
        plan: &MixPlan,
        files: &[PathBuf],
        take: &mut dyn FnMut(&[[f32; 2]]),
    ) -> Result<Vec<DamagedClip>, MediaError> {
        let mut mixer = mixer::Mixer::new(&plan.clips, 0..plan.samples, files, self.stall)?;
        audio_chunks::limit(
            None,
            0,
            || mixer.next(),
            |samples| {
                take(samples);
                Ok(())
            },
        )?;
        Ok(crate::chunks::summary::report(plan, mixer.take_findings()).damaged)
    }

    fn selected(&self, settings: &EncodeSettings) -> Option<&SelectedEncoder> {
        self.encoders
            .iter()
            .find(|encoder| Some(encoder.row.codec) == settings.coding.codec)
    }

    fn encode_plain(
        &self,
        settings: &EncodeSettings,
        file: &Path,
    ) -> Result<Box<dyn FrameSink>, MediaError> {
        if let Some(codec) = settings.coding.codec
            && matches!(codec.name(), "h264" | "h265")
            && self.selected(settings).is_none()
            && self
                .encoders
                .iter()
                .any(|encoder| encoder.plugin != plugins::Plugin::Openh264)
        {
            tracing::warn!(
                "render.encoder lacks {} on this node, encoding in software",
                codec.name()
            );
        }
        encode::begin(settings, self.selected(settings), &[], file, self.stall)
    }

    fn encode_conformed(
        &self,
        settings: &EncodeSettings,
        conformance: &Conformance,
        file: &Path,
    ) -> Result<Box<dyn FrameSink>, MediaError> {
        if let Some(VideoCodec::Vp9 | VideoCodec::Prores) = settings.coding.codec {
            return encode::begin(settings, None, &conformance.holds, file, self.stall);
        }
        // Only x264 can be conformed. Smart copy requires it, and skip frames yield to another encoder.
        if conformance.avc_config.is_none()
            && (conformance.holds.is_empty() || self.selected(settings).is_some())
        {
            return self.encode_plain(settings, file);
        }
        conform::ConformedWriter::create(settings, conformance, None, file, self.stall)
    }

    fn encode_auto(
        &self,
        settings: &EncodeSettings,
        class: SegmentClass,
        holds: &[u32],
        file: &Path,
    ) -> Result<Box<dyn FrameSink>, MediaError> {
        // Only x264 is tuned for the classes.
        if self.selected(settings).is_some() {
            return self.encode_plain(settings, file);
        }
        if holds.is_empty() {
            let configure = |encoder: &_| encoders::h264::auto(encoder, settings, class);
            let writer =
                encode::SegmentWriter::configured(settings, None, &configure, file, self.stall)?;
            return Ok(Box::new(writer));
        }
        let conformance = Conformance {
            avc_config: None,
            holds: holds.to_vec(),
        };
        conform::ConformedWriter::create(settings, &conformance, Some(class), file, self.stall)
    }

    /// The elements that rendering needs and this installation lacks.
    pub fn missing_elements() -> Vec<&'static str> {
        init::missing()
    }

    /// One sentence for each output codec that this installation cannot encode in software, with the cause.
    pub fn unavailable_encoders() -> Vec<String> {
        if let Err(error) = init::ready() {
            return vec![format!("no codec can be encoded: {error}")];
        }
        encoders::unavailable()
            .chain(sound_writer::unavailable())
            .map(|(codec, error)| format!("{codec} output is unavailable: {error}"))
            .collect()
    }

    /// The codecs that sources may have, by the names that clients see, and whether this
    /// installation decodes each: pictures, then sound.
    pub fn codecs() -> [Vec<(&'static str, bool)>; 2] {
        let here = |(name, decoder): (&'static str, &'static str)| {
            (name, decoder.is_empty() || init::element(decoder).is_ok())
        };
        [coded::NAMES, sounds::NAMES].map(|names| names.iter().copied().map(here).collect())
    }
}

impl MediaEngine for GstEngine {
    fn probe(&self, file: &Path) -> Result<MediaInfo, MediaError> {
        probe::probe(file, self.stall, self.max_pixels)
    }

    fn report(&self, file: &Path, info: &MediaInfo) -> Result<Report, MediaError> {
        probe::report(file, info, self.stall)
    }

    fn open(
        &self,
        file: &Path,
        _info: &VideoInfo,
        first: u64,
        access: Access,
    ) -> Result<Box<dyn FrameSource>, MediaError> {
        let selected = match access {
            Access::Sequential => self.decoder.clone(),
            Access::Single | Access::Stepping => None,
        };
        let reader = decode::VideoReader::open(file, first, access, selected, self.stall)?;
        Ok(Box::new(reader))
    }

    fn encode(
        &self,
        settings: &EncodeSettings,
        mode: &EncodeMode,
        file: &Path,
    ) -> Result<Box<dyn FrameSink>, MediaError> {
        match mode {
            EncodeMode::Plain => self.encode_plain(settings, file),
            EncodeMode::Conformed(conformance) => {
                self.encode_conformed(settings, conformance, file)
            }
            EncodeMode::Auto { class, holds } => self.encode_auto(settings, *class, holds, file),
            EncodeMode::Image(image) => Ok(Box::new(image_segment::Writer::new(*image, file))),
        }
    }

    fn keyframes(&self, file: &Path) -> Result<Vec<u64>, MediaError> {
        copy::keyframes(file)
    }

    fn check_copy(
        &self,
        file: &Path,
        frames: FrameRange,
        rate: FrameRate,
    ) -> Result<Vec<u8>, MediaError> {
        let (sets, config) = copy::parameter_sets(file, rate)?;
        copy::read_gops(file, &sets, frames, |_, _, _| Ok(()))?;
        Ok(config)
    }

    fn copy(
        &self,
        file: &Path,
        frames: FrameRange,
        settings: &EncodeSettings,
        out: &Path,
    ) -> Result<EncodedSegment, MediaError> {
        copy::video(file, frames, settings, out, self.stall)
    }

    fn copy_audio(
        &self,
        file: &Path,
        clip: &MixClip,
        samples: u64,
        out: &Path,
    ) -> Result<bool, MediaError> {
        copy::audio(file, clip, samples, out, self.stall)
    }

    fn missing_ranges(
        &self,
        file: &Path,
        spans: &[(i64, i64)],
    ) -> Result<Vec<Range<u64>>, MediaError> {
        let ranges = excerpt::missing_ranges(file, spans)?;
        // The probe must not find less than it would in the whole file.
        if ranges.is_empty() && self.probe(file)?.refusal.is_some() {
            return Err(MediaError::Unsupported(
                "the video cannot be decoded".into(),
            ));
        }
        Ok(ranges)
    }

    fn mix(
        &self,
        plan: &MixPlan,
        window: Option<Range<u64>>,
        files: &[PathBuf],
        out: &Path,
        progress: &mut dyn FnMut(u64),
    ) -> Result<MixReport, MediaError> {
        match window {
            Some(window) => mix::mix_window(self, plan, &window, files, out, progress),
            None => mix::mix(self, plan, files, out, progress),
        }
    }

    fn audio_chunks(&self) -> Result<&dyn crate::chunks::ChunkEngine, MediaError> {
        Ok(self)
    }

    fn open_audio<'a>(
        &self,
        file: &'a Path,
        track: usize,
        from: u64,
    ) -> Result<Box<dyn crate::sound::SoundStream + 'a>, MediaError> {
        let (rate, audible) = audio_decode::AudioReader::extent(file, track)?;
        let decode = |from| audio_decode::AudioReader::open(file, track, from, self.stall);
        mixer::resampled(decode, rate, audible, from)
    }

    fn join(
        &self,
        segments: &[PathBuf],
        audio: Option<&Path>,
        settings: &JoinSettings,
        out: &Path,
    ) -> Result<(), MediaError> {
        joins::join(segments, audio, settings, out, self.stall)
    }

    fn thumbnail(
        &self,
        joined: &Path,
        container: Container,
        segments: &[PathBuf],
        ranges: &[FrameRange],
        frame: Option<u64>,
    ) -> Result<Option<Vec<u8>>, MediaError> {
        if matches!(container, Container::Png | Container::Jpg)
            && let Some(contents) = image_segment::read(segments)?
        {
            return Ok(contents.thumbnail);
        }
        let decode = |segment: usize, offset: u64| match container {
            Container::Gif | Container::Png | Container::Jpg => {
                joins::stored_frame(segments.get(segment), offset)
            }
            _ => {
                let index = ranges.get(segment).map_or(0, |range| range.start) + offset;
                decode::VideoReader::open(joined, index, Access::Single, None, self.stall)?
                    .frame(index)
            }
        };
        match frame {
            Some(index) => thumbnail::jpeg_at(ranges, index, decode).map(Some),
            None => thumbnail::jpeg(ranges, decode),
        }
    }

    fn selected_codecs(&self) -> Option<&dyn crate::SelectedCodecs> {
        Some(self)
    }

    fn missing_encoders(&self) -> Vec<&'static str> {
        let is_selected = |codec| {
            self.encoders
                .iter()
                .any(|encoder| encoder.row.codec == codec)
        };
        let video = encoders::uninstalled().filter(|codec| !is_selected(*codec));
        let audio = sound_writer::uninstalled().map(SoundCodec::name);
        video.map(VideoCodec::name).chain(audio).collect()
    }

    fn fingerprint(&self) -> String {
        let (versions, encoders) = (init::versions(), encoders::revisions());
        let (sound, stills) = (sound_writer::REVISION, super::stills::REVISION);
        let mut parts = vec![format!("{versions}; {encoders}; {sound}; {stills}")];
        parts.extend(self.encoders.iter().map(SelectedEncoder::fingerprint));
        parts.extend(self.decoder.iter().map(SelectedDecoder::fingerprint));
        parts.join("; ")
    }
}
