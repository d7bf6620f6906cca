//! Reading and writing media, behind traits: no `GStreamer` type appears in a signature.

pub mod analysis;
pub mod bitstream;
#[cfg_attr(
    not(feature = "gst"),
    expect(dead_code, reason = "there is no encoder")
)]
pub mod chunks;
#[cfg_attr(
    not(feature = "gst"),
    expect(dead_code, reason = "there are no codecs")
)]
mod codec_frames;
pub mod container;
pub mod cpu_time;
#[cfg_attr(
    all(not(feature = "gst"), not(test)),
    expect(dead_code, reason = "files are written with the feature gst")
)]
mod deep;
mod error;
mod frame;
#[cfg(feature = "gst")]
mod gif;
#[cfg(feature = "gst")]
pub mod gst;
#[cfg(feature = "gst")]
mod mp3;
mod nv12;
pub mod pixels;
mod pool;
pub mod presentation;
mod report;
mod selection;
pub mod sound;
pub mod speech;
pub mod stills;
#[cfg(feature = "gst")]
mod stored;
pub mod synthetic;
#[cfg(feature = "gst")]
mod wave;
#[cfg(feature = "gst")]
mod webm;
mod window;

use std::ops::Range;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

pub use codec_frames::CodecFrames;
pub use deep::luma_and_differences;
pub use error::MediaError;
pub use frame::{Frame, PixelFormat, Plane};
pub use pool::PlaneBuffer;
pub use report::{
    ColorReport, EditReport, NoticeReport, PictureReport, Report, SoundReport, TrackReport,
};
pub use selection::{CodecSelection, VideoDecoder, VideoEncoder};
pub use selection::{CodecUse, SelectedCodecs};
pub use window::{Window, WindowAxis};

use framelane_composition::output::{Coding, Container};
use framelane_composition::time::FrameRate;
use framelane_timeline::plan::SegmentClass;
pub use framelane_timeline::{
    AudioInfo, Course, FrameTable, Matrix, MediaInfo, MixClip, MixDuck, MixPlan, VideoInfo,
    YuvColor,
};
use framelane_types::FrameRange;

/// How the frames of a video are requested. The frames are the same for all.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Access {
    /// One after another, by a slot. Only this uses the selected [`VideoDecoder`].
    Sequential,
    /// Each alone and urgently: no later frame is decoded, and the decoder may use the whole machine.
    Single,
    /// Urgently, and perhaps the following ones later. The damage of one frame may be reported for others too.
    Stepping,
}

/// Decoded pictures of one source.
pub trait FrameSource: Send {
    /// The picture of source frame `index` (presentation order), upright (rotation applied),
    /// in coded resolution. `index` never goes backwards between calls; asking again for the
    /// same one is cheap.
    ///
    /// # Errors
    /// [`MediaError`] when the file cannot be decoded up to there.
    fn frame(&mut self, index: u64) -> Result<Frame, MediaError>;

    /// [`FrameSource::frame`], in NV12 if the decoder outputs that.
    ///
    /// # Errors
    /// As [`FrameSource::frame`].
    fn frame_or_nv12(&mut self, index: u64) -> Result<Frame, MediaError> {
        self.frame(index)
    }

    /// `window` of [`FrameSource::frame`], or `None` if that is no cheaper than the whole frame. The choice depends only
    /// on the frame and the window.
    ///
    /// # Errors
    /// As [`FrameSource::frame`].
    fn window(&mut self, _index: u64, _window: &Window) -> Result<Option<Frame>, MediaError> {
        Ok(None)
    }

    /// Tells it the new path of its file. Returns whether it can continue from there.
    fn relocate(&mut self, _file: &Path) -> bool {
        false
    }

    /// Whether the picture given last was decoded from damaged data, or stands for one that could
    /// not be decoded.
    fn is_damaged(&self) -> bool {
        false
    }

    /// Why the selected [`VideoDecoder`] failed on this source, if it did and libavcodec took over.
    fn fallback_reason(&self) -> Option<&str> {
        None
    }
}

/// A stretch of a mix in which a clip's sound could not be decoded and is silent.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct DamagedClip {
    /// Index in the mix's clips.
    pub clip: usize,
    /// First output sample.
    pub from: u64,
    /// Behind the last one.
    pub to: u64,
}

/// What was found while a mix was written.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct MixReport {
    /// Where sources could not be decoded.
    pub damaged: Vec<DamagedClip>,
    /// The levels of the encoded audio, if it was normalised.
    pub loudness: Option<Loudness>,
    /// The ducked clips whose triggers never cross the threshold.
    pub stuck: Vec<StuckDuck>,
}

/// A ducked clip whose triggers are never audible, or always.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct StuckDuck {
    /// Index in the mix's clips.
    pub clip: usize,
    /// Whether they are always audible.
    pub is_always: bool,
    /// In dBFS: their noise floor if they are always audible, otherwise their highest level. `None`: they are silent.
    pub level: Option<f64>,
}

/// Levels by EBU R 128.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Loudness {
    /// Integrated loudness; `None` below −70 LUFS or for less than 400 ms.
    pub lufs: Option<f64>,
    /// True peak in dBTP.
    pub true_peak: f64,
}

/// Takes the pictures of one segment and writes its closed-GOP file.
pub trait FrameSink: Send {
    /// The next picture, of the sink's size: I420 in [`YuvColor::OUTPUT`], or premultiplied RGBA where the settings'
    /// [`Coding::takes_planes`] is false. Planes of an odd size may have another column or row.
    ///
    /// # Errors
    /// [`MediaError`] when the encoder refuses or the disk is full.
    fn push(&mut self, frame: &Frame) -> Result<(), MediaError>;

    /// Whether the encoder's input is NV12, so that such frames need no conversion.
    fn takes_nv12(&self) -> bool {
        false
    }

    /// Ends the file and waits until it is complete.
    ///
    /// # Errors
    /// As [`FrameSink::push`].
    fn finish(self: Box<Self>) -> Result<EncodedSegment, MediaError>;
}

/// What a finished segment file is.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EncodedSegment {
    /// Frames in it.
    pub frames: u64,
    /// The decoder's configuration record; equal in all segments of a job.
    pub codec_data: Vec<u8>,
}

/// How pictures are encoded.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EncodeSettings {
    /// What the pictures are encoded in.
    pub coding: Coding,
    /// Width in pixels.
    pub width: u32,
    /// Height in pixels.
    pub height: u32,
    /// Frames a second.
    pub rate: FrameRate,
    /// x264 constant rate factor (when `kbps` is none).
    pub crf: u8,
    /// x264 preset name.
    pub preset: String,
    /// Average bit rate in kbit/s instead of crf.
    pub kbps: Option<u32>,
    /// Frames between keyframes; at least the segment's length unless the client asked for less.
    pub keyframe_interval: u32,
    /// Pictures of this segment.
    pub frames: u64,
    /// Slices per frame that x264 encodes in parallel; 0 means 1. It changes the bytes, so it must not depend on the
    /// machine.
    #[serde(default)]
    pub threads: u32,
}

/// What the encoder of a segment is told beyond its [`EncodeSettings`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum EncodeMode {
    /// Every frame is encoded, with the encoder's own parameter sets.
    Plain,
    /// A segment between copied ones, or with repeated frames. The sink fails if it cannot match the parameter sets.
    Conformed(Conformance),
    /// An H.264 segment for `rate_control: auto`. The SPS and PPS are the same for all classes.
    Auto {
        /// The content that x264 is tuned for.
        class: SegmentClass,
        /// As [`Conformance::holds`].
        holds: Vec<u32>,
    },
    /// The frame of a PNG or JPEG render, encoded so that the join need not decode it.
    Image(ImageSettings),
}

/// What the bitstream of an H.264 segment must match, and what that of an H.264, VP9 or `ProRes` segment may omit.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Conformance {
    /// The `avcC` record of copied segments. `None`: that of the encoder's usual output.
    pub avc_config: Option<Vec<u8>>,
    /// How often each distinct frame is pushed. Empty: every frame is encoded.
    pub holds: Vec<u32>,
}

/// How the frame of a PNG or JPEG render is encoded.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, serde::Serialize)]
pub struct ImageSettings {
    /// 1–100. `None`: PNG.
    pub jpeg_quality: Option<u8>,
    /// Whether a thumbnail is made of it.
    pub has_thumbnail: bool,
}

/// The order of a join.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct JoinSettings {
    /// The file's kind.
    pub container: Container,
    /// What the segments are encoded in.
    pub coding: Coding,
    /// Quality of a picture that is coded as JPEG, 1–100.
    pub jpeg_quality: u8,
    /// Output frames.
    pub frames: u64,
    /// Output rate.
    pub rate: FrameRate,
    /// Samples of sound that are to be heard, if there is sound.
    pub samples: Option<u64>,
}

/// The media engine: everything the worker asks of it. One implementation drives `GStreamer`,
/// one makes synthetic frames for tests without native libraries.
///
/// Only optional features have a default, which says that the engine lacks them.
pub trait MediaEngine: Send + Sync {
    /// Finds out what a file is, including every frame's time.
    ///
    /// # Errors
    /// [`MediaError::Invalid`] and its kin when the file is not usable.
    fn probe(&self, file: &Path) -> Result<MediaInfo, MediaError>;

    /// Everything about a file whose probe is `info`.
    ///
    /// # Errors
    /// As [`MediaEngine::probe`].
    fn report(&self, file: &Path, info: &MediaInfo) -> Result<Report, MediaError>;

    /// Opens a video for reading from frame `first` on.
    ///
    /// # Errors
    /// As [`MediaEngine::probe`].
    fn open(
        &self,
        file: &Path,
        info: &VideoInfo,
        first: u64,
        access: Access,
    ) -> Result<Box<dyn FrameSource>, MediaError>;

    /// Begins a segment file.
    ///
    /// # Errors
    /// When an element is missing or the file cannot be made.
    fn encode(
        &self,
        settings: &EncodeSettings,
        mode: &EncodeMode,
        file: &Path,
    ) -> Result<Box<dyn FrameSink>, MediaError>;

    /// The indices of a video's keyframes, where they are known.
    ///
    /// # Errors
    /// As [`MediaEngine::probe`].
    fn keyframes(&self, file: &Path) -> Result<Vec<u64>, MediaError>;

    /// Checks that `frames` of an H.264 source decode by themselves, and returns the `avcC` record of their copy at `rate`.
    ///
    /// # Errors
    /// [`MediaError::Unsupported`] says why they cannot be copied.
    fn check_copy(
        &self,
        _file: &Path,
        _frames: FrameRange,
        _rate: FrameRate,
    ) -> Result<Vec<u8>, MediaError> {
        Err(unavailable("smart copy"))
    }

    /// Writes `frames` of a source, which [`MediaEngine::check_copy`] has accepted, as a segment file.
    ///
    /// # Errors
    /// When they cannot be read or written.
    fn copy(
        &self,
        _file: &Path,
        _frames: FrameRange,
        _settings: &EncodeSettings,
        _out: &Path,
    ) -> Result<EncodedSegment, MediaError> {
        Err(unavailable("smart copy"))
    }

    /// Writes `samples` samples of a clip's source in place of a mix, without decoding them. `false`: they need encoding.
    ///
    /// # Errors
    /// When they cannot be read or written.
    fn copy_audio(
        &self,
        file: &Path,
        clip: &MixClip,
        samples: u64,
        out: &Path,
    ) -> Result<bool, MediaError>;

    /// The byte ranges that an excerpt of an MP4 file lacks for decoding `spans`, in nanoseconds of source time.
    ///
    /// # Errors
    /// When the whole file is needed.
    fn missing_ranges(
        &self,
        _file: &Path,
        _spans: &[(i64, i64)],
    ) -> Result<Vec<Range<u64>>, MediaError> {
        Err(unavailable("reading an excerpt"))
    }

    /// Mixes and encodes the timeline's sound into a file at `out` that [`MediaEngine::join`] takes. `files[n]` is source `n`
    /// of the plan's clips. `progress` is called with the samples done.
    ///
    /// With a `window`, only those samples are written: damage counts from their start, and `progress` counts steps.
    ///
    /// # Errors
    /// When a source's sound cannot be decoded, or this engine cannot mix a window.
    fn mix(
        &self,
        plan: &MixPlan,
        window: Option<Range<u64>>,
        files: &[PathBuf],
        out: &Path,
        progress: &mut dyn FnMut(u64),
    ) -> Result<MixReport, MediaError>;

    /// The steps of [`MediaEngine::mix`], for audio in chunks.
    ///
    /// # Errors
    /// When this engine mixes only as a whole.
    fn audio_chunks(&self) -> Result<&dyn chunks::ChunkEngine, MediaError> {
        Err(unavailable("render.parallel_audio"))
    }

    /// The 48 kHz samples of audio track `track`, from sample `from` on.
    ///
    /// # Errors
    /// When the track cannot be decoded.
    fn open_audio<'a>(
        &self,
        _file: &'a Path,
        _track: usize,
        _from: u64,
    ) -> Result<Box<dyn sound::SoundStream + 'a>, MediaError> {
        Err(MediaError::Engine(
            "this media engine cannot read audio samples".to_owned(),
        ))
    }

    /// Joins segment files and sound into the published file, without re-encoding: exact
    /// timestamps, `moov` first, right edit lists, colour tags.
    ///
    /// # Errors
    /// [`MediaError::Invalid`] when the inputs don't fit together.
    fn join(
        &self,
        segments: &[PathBuf],
        audio: Option<&Path>,
        settings: &JoinSettings,
        out: &Path,
    ) -> Result<(), MediaError>;

    /// A JPEG thumbnail of `joined`, which was made of `segments` with the frames `ranges`. It shows the output's `frame`,
    /// or else one that the engine selects. `None` for audio-only output.
    ///
    /// # Errors
    /// When the output cannot be decoded.
    fn thumbnail(
        &self,
        joined: &Path,
        container: Container,
        segments: &[PathBuf],
        ranges: &[FrameRange],
        frame: Option<u64>,
    ) -> Result<Option<Vec<u8>>, MediaError>;

    /// What of the engine can change pixels or bytes: versions, decoders, encoder settings.
    fn fingerprint(&self) -> String;

    /// The names of the output codecs for which it has no encoder.
    fn missing_encoders(&self) -> Vec<&'static str> {
        Vec::new()
    }

    /// Its selected codecs, if it can have any.
    fn selected_codecs(&self) -> Option<&dyn SelectedCodecs> {
        None
    }
}

fn unavailable(feature: &str) -> MediaError {
    MediaError::Unsupported(format!("this media engine does not support {feature}"))
}
