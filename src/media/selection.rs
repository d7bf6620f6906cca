//! The choice of H.264 and H.265 implementations.

use std::path::Path;
use std::sync::Arc;

use framelane_composition::output::VideoCodec;
use serde::{Deserialize, Serialize};

use crate::{MediaEngine, MediaError};

/// The encoder and decoder of a node. What they do not support uses the default software codecs.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct CodecSelection {
    /// Encodes segments.
    pub encoder: VideoEncoder,
    /// Decodes sources.
    pub decoder: VideoDecoder,
}

/// The value of `render.encoder`.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum VideoEncoder {
    /// x264 and x265.
    #[default]
    Software,
    /// NVIDIA NVENC.
    Nvenc,
    /// VA-API, on Intel and AMD GPUs.
    Va,
    /// Cisco's software H.264 encoder.
    Openh264,
}

impl VideoEncoder {
    /// Parses the setting; `None` if the value is unknown.
    #[must_use]
    pub fn from_setting(value: &str) -> Option<Self> {
        if value == "auto" {
            return Some(Self::Software);
        }
        [Self::Software, Self::Nvenc, Self::Va, Self::Openh264]
            .into_iter()
            .find(|encoder| encoder.name() == value)
    }

    /// Its name in the settings.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Software => "x264",
            Self::Nvenc => "nvenc",
            Self::Va => "va",
            Self::Openh264 => "openh264",
        }
    }
}

/// The value of `render.decoder`.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum VideoDecoder {
    /// libavcodec.
    #[default]
    Software,
    /// NVIDIA NVDEC.
    Nvdec,
    /// VA-API, on Intel and AMD GPUs.
    Va,
    /// Cisco's software H.264 decoder.
    Openh264,
}

impl VideoDecoder {
    /// Parses the setting; `None` if the value is unknown.
    #[must_use]
    pub fn from_setting(value: &str) -> Option<Self> {
        if value == "auto" {
            return Some(Self::Software);
        }
        [Self::Software, Self::Nvdec, Self::Va, Self::Openh264]
            .into_iter()
            .find(|decoder| decoder.name() == value)
    }

    /// Its name in the settings.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Software => "software",
            Self::Nvdec => "nvdec",
            Self::Va => "va",
            Self::Openh264 => "openh264",
        }
    }
}

/// A use of the selected codecs that can fall back to software by itself.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CodecUse {
    /// H.264 output.
    EncodeH264,
    /// H.265 output.
    EncodeH265,
    /// H.264 sources.
    DecodeH264,
    /// 8-bit H.265 sources.
    DecodeH265,
    /// 10-bit H.265 sources.
    DecodeMain10,
}

impl CodecUse {
    /// The start of a sentence about it.
    #[must_use]
    pub const fn phrase(self) -> &'static str {
        match self {
            Self::EncodeH264 => "h264 is encoded",
            Self::EncodeH265 => "h265 is encoded",
            Self::DecodeH264 => "h264 is decoded",
            Self::DecodeH265 => "h265 is decoded",
            Self::DecodeMain10 => "h265 Main 10 is decoded",
        }
    }
}

/// The selected codecs of an engine, for a node's startup test.
pub trait SelectedCodecs {
    /// The same engine, with software for `uses`.
    fn without(&self, uses: &[CodecUse]) -> Arc<dyn MediaEngine>;

    /// The codecs of the selected `encoder` that the device lacks, which are encoded in software.
    fn software_fallbacks(&self, encoder: VideoEncoder) -> Vec<VideoCodec>;

    /// Decodes `file` with the selected decoder and with libavcodec. Returns why they disagree, unless every sample is equal.
    ///
    /// # Errors
    /// When libavcodec cannot decode it either.
    fn decoder_mismatch(&self, file: &Path) -> Result<Option<String>, MediaError>;

    /// The CUDA device of its codecs, if they use exactly one.
    fn cuda_device(&self) -> Option<u32>;
}
