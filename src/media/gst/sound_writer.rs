//! Mixed sound into a file for the join: encoded, in an MP4 whatever the output will be, or as plain samples.

use std::path::{Path, PathBuf};
use std::time::Duration;

use gstreamer as gst;
use gstreamer::prelude::*;
use gstreamer_app as gst_app;

use super::super::sound::Stereo;
use super::super::{MediaError, wave};
use super::feed::Feed;
use super::init::element;
use super::link::{add, link, location};
use super::moov::{self, Intended, Priming, SOUND_RATE};
use super::property::{set, set_any};
use super::scratch::Scratch;
use crate::chunks::Encode;
use framelane_composition::output::{Container, SoundCodec};

/// Buffers that may wait for the encoder.
const AHEAD: usize = 20;
/// Samples of silence behind the sound of encoders that keep the last ones back.
const SILENCE: usize = 2_400;

/// Names what besides the job's settings decides the bytes; part of the render fingerprint.
pub(super) const REVISION: &str = "aac ms=equal is=0; opus 20 ms; mp3 cbr; polyphase";

/// Kilobits a second that MP3 has.
const MP3_RATES: [u32; 14] = [
    32, 40, 48, 56, 64, 80, 96, 112, 128, 160, 192, 224, 256, 320,
];
/// From this bitrate, equal channels sound better without perceptual noise substitution.
const MIN_KBPS_WITHOUT_PNS: u32 = 128;
/// The most that Opus takes.
const MOST_OPUS: u32 = 510;

/// Writes the sound of a timeline.
pub(super) enum SoundWriter {
    /// Encoded.
    Coded(Stream),
    /// As it is.
    Plain(wave::Writer),
}

impl SoundWriter {
    /// Begins the file at `out`.
    pub(super) fn create(encode: &Encode, out: &Path, stall: Duration) -> Result<Self, MediaError> {
        let samples = encode.encoded().end - encode.encoded().start;
        if encode.codec == SoundCodec::Pcm {
            return wave::Writer::create(samples, out).map(Self::Plain);
        }
        Stream::start(encode, samples, out, stall).map(Self::Coded)
    }

    pub(super) fn push(&mut self, samples: &[Stereo]) -> Result<(), MediaError> {
        match self {
            Self::Coded(stream) => stream.push(samples),
            Self::Plain(file) => file.push(samples),
        }
    }

    pub(super) fn finish(self) -> Result<(), MediaError> {
        match self {
            Self::Coded(stream) => stream.finish(),
            Self::Plain(file) => file.finish(),
        }
    }
}

/// The encoder and the parser of each compressed codec.
const ELEMENTS: [(SoundCodec, [&str; 2]); 3] = [
    (SoundCodec::Aac, ["avenc_aac", "aacparse"]),
    (SoundCodec::Opus, ["opusenc", "opusparse"]),
    (SoundCodec::Mp3, ["lamemp3enc", "mpegaudioparse"]),
];

/// The audio codecs that this installation cannot encode, and why.
pub(super) fn unavailable() -> impl Iterator<Item = (&'static str, MediaError)> {
    ELEMENTS
        .into_iter()
        .filter_map(|(codec, _)| Some((codec.name(), coders(codec, 192).err()?)))
}

/// The audio codecs of which this installation lacks an element.
pub(super) fn uninstalled() -> impl Iterator<Item = SoundCodec> {
    ELEMENTS
        .into_iter()
        .filter_map(|(codec, elements)| (!super::init::has_all(elements)).then_some(codec))
}

/// The elements that encode a codec and describe it to the muxer.
fn coders(codec: SoundCodec, kbps: u32) -> Result<Vec<gst::Element>, MediaError> {
    let bits = |kbps: u32| i32::try_from(kbps.saturating_mul(1000)).unwrap_or(i32::MAX);
    match codec {
        SoundCodec::Aac | SoundCodec::Pcm => {
            let encoder = element("avenc_aac")?;
            set(&encoder, "bitrate", bits(kbps))?;
            // Forced joint stereo leaks a one-sided signal into the other channel, and the element has no automatic mode.
            for tool in ["aac-ms", "aac-is"] {
                // `aac-ms` is a boolean in GStreamer 1.22 and an enum in 1.26.
                set_any(&encoder, &[tool], &["false", "off"])?;
            }
            Ok(vec![encoder, element("aacparse")?])
        }
        SoundCodec::Opus => {
            let encoder = element("opusenc")?;
            set(&encoder, "bitrate", bits(kbps.min(MOST_OPUS)))?;
            Ok(vec![encoder, element("opusparse")?])
        }
        SoundCodec::Mp3 => {
            let encoder = element("lamemp3enc")?;
            set(&encoder, "target", "bitrate")?;
            set(&encoder, "cbr", true)?;
            let rates = MP3_RATES.into_iter();
            let rate = rates.min_by_key(|rate| rate.abs_diff(kbps)).unwrap_or(192);
            set(&encoder, "bitrate", i32::try_from(rate).unwrap_or(192))?;
            // Else the library takes fewer samples a second at low rates.
            let filter = element("capsfilter")?;
            let rate = i32::try_from(SOUND_RATE).unwrap_or(i32::MAX);
            let caps = gst::Caps::builder("audio/mpeg").field("rate", rate);
            set(&filter, "caps", caps.build())?;
            Ok(vec![encoder, filter, element("mpegaudioparse")?])
        }
    }
}

/// Stereo samples into an encoded track.
pub(super) struct Stream {
    feed: Feed,
    pushed: u64,
    muxed: Scratch,
    out: PathBuf,
    sound: (SoundCodec, u64),
}

impl Stream {
    fn start(
        encode: &Encode,
        samples: u64,
        out: &Path,
        stall: Duration,
    ) -> Result<Self, MediaError> {
        let muxed = Scratch::beside(out);
        let rate = i32::try_from(SOUND_RATE).unwrap_or(i32::MAX);
        let caps = gst::Caps::builder("audio/x-raw")
            .field("format", "F32LE")
            .field("layout", "interleaved")
            .field("rate", rate)
            .field("channels", 2_i32)
            .field("channel-mask", gst::Bitmask::new(3))
            .build();
        let source = gst_app::AppSrc::builder()
            .caps(&caps)
            .format(gst::Format::Time)
            .max_bytes(0)
            .build();
        let convert = element("audioconvert")?;
        let coders = coders(encode.codec, encode.kbps)?;
        if encode.is_joint_stereo {
            set_any(&coders[0], &["aac-ms"], &["true", "on"])?;
            if encode.kbps >= MIN_KBPS_WITHOUT_PNS {
                set_any(&coders[0], &["aac-pns"], &["false", "off"])?;
            }
        }
        let muxer = element("mp4mux")?;
        let sink = element("filesink")?;
        set(&sink, "location", location(muxed.path())?)?;
        let pipeline = gst::Pipeline::new();
        let mut elements = vec![source.upcast_ref(), &convert];
        elements.extend(&coders);
        elements.extend([&muxer, &sink]);
        add(&pipeline, &elements)?;
        link(&elements)?;
        Ok(Self {
            feed: Feed::start(pipeline, source, &sink, AHEAD, stall)?,
            pushed: 0,
            muxed,
            out: out.to_owned(),
            sound: (encode.codec, samples),
        })
    }

    fn push(&mut self, samples: &[Stereo]) -> Result<(), MediaError> {
        if samples.is_empty() {
            return Ok(());
        }
        let samples_as_bytes = samples
            .as_flattened()
            .iter()
            .map(|sample| sample.to_le_bytes());
        let bytes: Vec<[u8; 4]> = samples_as_bytes.collect();
        let mut buffer = gst::Buffer::from_mut_slice(bytes.into_flattened());
        if let Some(fields) = buffer.get_mut() {
            let start = time_of(self.pushed);
            fields.set_pts(start);
            let end = time_of(self.pushed + samples.len() as u64);
            fields.set_duration(end.saturating_sub(start));
        }
        self.pushed += samples.len() as u64;
        self.feed.push(buffer)
    }

    fn finish(mut self) -> Result<(), MediaError> {
        if self.sound.0 != SoundCodec::Aac {
            self.push(&[[0.0; 2]; SILENCE])?;
        }
        self.feed.finish()?;
        let intended = Intended {
            container: Container::Mp4,
            video: None,
            sound: Some(self.sound),
            priming: Priming::Kept(0),
        };
        moov::rewrite(self.muxed.path(), &self.out, &intended)?;
        Ok(())
    }
}

fn time_of(sample: u64) -> gst::ClockTime {
    let nanos = u128::from(sample) * 1_000_000_000 / u128::from(SOUND_RATE);
    gst::ClockTime::from_nseconds(u64::try_from(nanos).unwrap_or(u64::MAX - 1))
}
