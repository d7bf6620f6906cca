//! What encodes pictures: a row for each codec, in a file of its own.

mod av1;
pub(super) mod h264;
mod h265;
mod nvenc;
mod openh264;
mod prores;
pub(super) mod va;
mod vp9;
pub(super) mod vp9_skip;

use gstreamer as gst;
use gstreamer::prelude::*;

use super::super::{EncodeSettings, MediaError, VideoEncoder};
use super::init::{element, has_all};
use super::property::set;

use framelane_composition::output::{Coding, Profile, VideoCodec};
use framelane_composition::time::FrameRate;

/// The encoder of a codec.
#[derive(Debug, Clone)]
pub(super) struct Encoder {
    pub(super) codec: VideoCodec,
    pub(super) element: &'static str,
    /// The format that the element takes, by whether transparency is kept.
    pub(super) format: fn(alpha: bool) -> &'static str,
    /// Sets everything that decides the bytes.
    configure: fn(&gst::Element, &EncodeSettings) -> Result<(), MediaError>,
    /// The form in which a file holds its stream.
    stored: fn() -> gst::Caps,
    /// `None`: its packets are whole pictures that say all that a muxer asks.
    parser: Option<&'static str>,
    /// What segments are written with.
    pub(super) muxer: &'static str,
    /// Puts right what the encoder writes into a picture.
    tidy: Option<fn(&mut [u8])>,
    /// Names what besides the job's settings decides the bytes.
    pub(super) revision: &'static str,
}

const ALL: [Encoder; 5] = [
    h264::ENCODER,
    h265::ENCODER,
    vp9::ENCODER,
    av1::ENCODER,
    prores::ENCODER,
];

/// The encoder of `coding`.
pub(super) fn of(coding: Coding) -> Result<&'static Encoder, MediaError> {
    let known = ALL
        .iter()
        .find(|encoder| Some(encoder.codec) == coding.codec);
    known.ok_or_else(|| MediaError::Engine("no stream to encode".into()))
}

/// The rows that take precedence over the default ones when `encoder` is selected.
pub(super) fn selected(encoder: VideoEncoder) -> &'static [Encoder] {
    match encoder {
        VideoEncoder::Software => &[],
        VideoEncoder::Nvenc => nvenc::ENCODERS,
        VideoEncoder::Va => va::ENCODERS,
        VideoEncoder::Openh264 => openh264::ENCODERS,
    }
}

/// What besides a job's settings decides the bytes of every codec; part of the render fingerprint.
pub(super) fn revisions() -> String {
    ALL.map(|encoder| encoder.revision).join("; ")
}

/// The elements that all encoders are made of.
pub(super) fn elements() -> impl Iterator<Item = &'static str> {
    ALL.iter().flat_map(Encoder::element_names)
}

/// The video codecs of which this installation lacks an element.
pub(super) fn uninstalled() -> impl Iterator<Item = VideoCodec> {
    let lacking = ALL
        .iter()
        .filter(|encoder| !has_all(encoder.element_names()));
    lacking.map(|encoder| encoder.codec)
}

/// The video codecs that this installation cannot encode, and why.
pub(super) fn unavailable() -> impl Iterator<Item = (&'static str, MediaError)> {
    ALL.into_iter()
        .filter_map(|encoder| Some((encoder.codec.name(), encoder.check().err()?)))
}

impl Encoder {
    fn element_names(&self) -> impl Iterator<Item = &'static str> {
        [Some(self.element), self.parser, Some(self.muxer)]
            .into_iter()
            .flatten()
    }

    /// Settings that every encoder must support.
    pub(super) fn trial_settings(&self) -> Result<EncodeSettings, MediaError> {
        Ok(EncodeSettings {
            coding: Coding {
                codec: Some(self.codec),
                alpha: false,
                profile: None,
            },
            // AMD's VCN 5 encodes H.265 from a width of 384.
            width: 640,
            height: 360,
            rate: FrameRate::new(30, 1)
                .ok_or_else(|| MediaError::Engine("invalid frame rate".into()))?,
            crf: 20,
            preset: "veryfast".into(),
            kbps: None,
            keyframe_interval: 30,
            frames: 30,
            threads: 1,
        })
    }

    /// Creates and configures its elements for both kinds of rate control.
    fn check(&self) -> Result<(), MediaError> {
        for kbps in [None, Some(1000)] {
            self.elements(&EncodeSettings {
                kbps,
                ..self.trial_settings()?
            })?;
        }
        element(self.muxer).map(drop)
    }

    /// The elements that turn pictures into a stream for a file, in order.
    pub(super) fn elements(
        &self,
        settings: &EncodeSettings,
    ) -> Result<Vec<gst::Element>, MediaError> {
        self.elements_with(element(self.element)?, settings)
    }

    /// [`Self::elements`] with the encoder element of a particular device.
    pub(super) fn elements_with(
        &self,
        encoder: gst::Element,
        settings: &EncodeSettings,
    ) -> Result<Vec<gst::Element>, MediaError> {
        (self.configure)(&encoder, settings)?;
        let filter = self.filter(settings.coding.profile)?;
        if let (Some(tidy), Some(pad)) = (self.tidy, filter.static_pad("src")) {
            pad.add_probe(gst::PadProbeType::BUFFER, move |_, info| {
                if let Some(gst::PadProbeData::Buffer(buffer)) = &mut info.data
                    && let Ok(mut bytes) = buffer.make_mut().map_writable()
                {
                    tidy(&mut bytes);
                }
                gst::PadProbeReturn::Ok
            });
        }
        Ok([encoder, filter, self.parser()?].into())
    }

    /// The parser of its streams, or an element that lets them pass and nothing else.
    pub(super) fn parser(&self) -> Result<gst::Element, MediaError> {
        match self.parser {
            Some(parser) => element(parser),
            None => self.filter(None),
        }
    }

    /// An H.264 `profile` replaces High. A lower one of the encoder's own stays.
    fn filter(&self, profile: Option<Profile>) -> Result<gst::Element, MediaError> {
        let mut caps = (self.stored)();
        let is_high = caps
            .iter()
            .any(|fields| fields.get::<&str>("profile") == Ok("high"));
        if let Some(profile) = profile.filter(|_| is_high) {
            let name = match profile {
                Profile::High => "high",
                Profile::Main => "main",
                Profile::Baseline => "constrained-baseline",
            };
            caps.make_mut().set("profile", name);
        }
        let filter = element("capsfilter")?;
        set(&filter, "caps", caps)?;
        Ok(filter)
    }
}

/// The caps of an Annex B stream, which the parser converts for the muxer.
fn annex_b(media_type: &str, profile: &str) -> gst::Caps {
    gst::Caps::builder(media_type)
        .field("profile", profile)
        .field("stream-format", "byte-stream")
        .field("alignment", "au")
        .build()
}

/// The QP for H.264 and H.265 encoders that have no CRF mode.
fn constant_qp(settings: &EncodeSettings) -> u8 {
    settings.crf.saturating_add(3).min(51)
}

/// The constant quantizer, 1–63, at which VP9 and AV1 look about as good as x264 does with the settings' rate factor.
/// Found by SSIM on a film of 720p.
fn quantizer(settings: &EncodeSettings) -> u32 {
    (2 * u32::from(settings.crf))
        .saturating_sub(25)
        .clamp(1, 63)
}

/// An option of x264 and x265 that gives the last pictures of a segment more bits. Both save on a picture that little
/// leans on, and nothing that they see leans on these: they would look worse than the film does elsewhere.
fn ending(frames: u64) -> String {
    let frames = frames.max(1);
    // From and to so many pictures before the end: times as many bits.
    let parts = [(10, 7, "1.1"), (6, 4, "1.25"), (3, 1, "1.5")];
    let zones = parts.into_iter().filter_map(|(from, to, factor)| {
        let (first, last) = (frames.saturating_sub(from), frames.checked_sub(to)?);
        Some(format!("{first},{last},b={factor}"))
    });
    let zones: Vec<String> = zones.collect();
    format!("zones={}", zones.join("/"))
}

/// The place of the settings' preset among x264's, from the fastest on.
fn pace(settings: &EncodeSettings) -> Result<usize, MediaError> {
    let presets = [
        "ultrafast",
        "superfast",
        "veryfast",
        "faster",
        "fast",
        "medium",
        "slow",
        "slower",
        "veryslow",
        "placebo",
    ];
    let place = presets.iter().position(|preset| *preset == settings.preset);
    place.ok_or_else(|| unknown_preset(settings))
}

fn unknown_preset(settings: &EncodeSettings) -> MediaError {
    MediaError::Unsupported(format!("encoder preset `{}`", settings.preset))
}

/// Sets x264's and x265's preset.
fn set_preset(encoder: &gst::Element, settings: &EncodeSettings) -> Result<(), MediaError> {
    pace(settings)?;
    set(encoder, "speed-preset", &settings.preset)
}

/// A property of type `int`, from a number that may be larger.
fn int(value: u32) -> i32 {
    i32::try_from(value).unwrap_or(i32::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::gst::GstEngine;

    #[test]
    fn a_missing_property_makes_only_its_codec_unavailable() {
        assert_eq!(GstEngine::unavailable_encoders(), Vec::<String>::new());
        // Like `av1enc` in GStreamer 1.20, `vp9enc` has no `usage-profile`.
        let old = Encoder {
            element: "vp9enc",
            ..av1::ENCODER
        };
        let error = old.check().unwrap_err().to_string();
        assert!(error.contains("`usage-profile`"), "{error}");
    }
}
