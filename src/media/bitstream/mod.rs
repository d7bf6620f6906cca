//! Properties of coded pictures from the bitstream: sizes, colour tags, whether decoding can
//! begin at a packet, and where access units begin in streams that have no container. Pure
//! functions of bytes, total: damaged bytes give `None` or the least promise, never a panic.

mod av1;
pub mod avc;
mod bits;
mod h264;
mod h265;
mod intra;
mod mpeg2;
mod mpeg4;
mod nal;
mod units;
mod vpx;

pub use bits::Bits;
#[cfg(feature = "gst")]
pub(crate) use nal::{START_CODE, avc_parameter_sets, hevc_parameter_sets};
pub use units::{Unit, Units};

use super::container::{Codec, ColorTags};

/// What the headers of a coded picture declare.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Coded {
    /// Width in samples, cropping applied.
    pub width: u32,
    /// Height in samples (of a whole frame, both fields), cropping applied.
    pub height: u32,
    /// Width over height of one sample, where declared.
    pub pixel_aspect: Option<(u32, u32)>,
    /// How colour is sampled.
    pub chroma: Chroma,
    /// Bits a sample.
    pub depth: u8,
    /// Colour tags that the bitstream carries; `None` in each that it leaves out.
    pub color: ColorTags,
    /// Whether it may hold pictures made of two fields.
    pub is_interlaced: bool,
    /// Whether it carries alpha.
    pub has_alpha: bool,
}

/// How colour is sampled.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Chroma {
    /// Luma alone.
    Monochrome,
    /// Half both ways.
    Yuv420,
    /// Half across.
    Yuv422,
    /// Half down.
    Yuv440,
    /// A quarter across.
    Yuv411,
    /// Full.
    Yuv444,
    /// Red, green and blue rather than luma and colour differences.
    Rgb,
}

/// What decoding from a packet on gives.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Entry {
    /// Every picture shown at or after it is right (IDR, an intra-only codec's any packet).
    Closed,
    /// The packet itself is right and so is all shown after it; pictures shown before it that
    /// follow it in decode order lean on what lies before (open group: CRA, recovery point 0).
    Open,
    /// Right from this many frames on, in decode order (gradual refresh).
    Gradual(u32),
    /// Decoding cannot begin here.
    None,
}

/// What the headers in `config` and `packet` declare; `config` as in
/// [`Description::config`](super::container::Description::config). Headers in the packet win
/// over those in `config`, as decoders have it. `None`: neither holds a whole header.
#[must_use]
pub fn coded(codec: &Codec, config: &[u8], packet: &[u8]) -> Option<Coded> {
    match codec {
        Codec::H264 | Codec::H264ByteStream => {
            h264::coded(nal::form(codec, config), config, packet)
        }
        Codec::H265 | Codec::H265ByteStream => {
            h265::sps(nal::form(codec, config), config, packet).map(|(coded, _)| coded)
        }
        Codec::Av1 => av1::coded(config, packet),
        Codec::Vp8 => vpx::coded_vp8(packet),
        Codec::Vp9 => vpx::coded_vp9(config, packet),
        Codec::Mpeg2Video => mpeg2::coded(config, packet),
        Codec::Mpeg4 => mpeg4::coded(config, packet),
        _ => intra::coded(codec, config, packet),
    }
}

/// The luma samples that an SPS crops at each side.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) struct SpsCrop {
    pub(crate) left: u32,
    right: u32,
    pub(crate) top: u32,
    bottom: u32,
}

impl SpsCrop {
    fn read(bits: &mut Bits<'_>, unit_x: u32, unit_y: u32) -> Option<Self> {
        Some(Self {
            left: bits.unsigned()?.checked_mul(unit_x)?,
            right: bits.unsigned()?.checked_mul(unit_x)?,
            top: bits.unsigned()?.checked_mul(unit_y)?,
            bottom: bits.unsigned()?.checked_mul(unit_y)?,
        })
    }

    /// That of an H.264 or H.265 packet.
    #[cfg(feature = "gst")]
    pub(crate) fn of(codec: &Codec, config: &[u8], packet: &[u8]) -> Option<Self> {
        let form = nal::form(codec, config);
        match codec {
            Codec::H264 | Codec::H264ByteStream => Some(h264::sps(form, config, packet)?.crop),
            Codec::H265 | Codec::H265ByteStream => Some(h265::sps(form, config, packet)?.1),
            _ => None,
        }
    }
}

/// `profile_idc` and the byte of constraint flags in the SPS of an H.264 packet.
#[must_use]
pub fn h264_profile(codec: &Codec, config: &[u8], packet: &[u8]) -> Option<(u32, u32)> {
    h264::sps(nal::form(codec, config), config, packet).map(|sps| (sps.profile, sps.constraints))
}

/// What decoding from `packet` on gives, by its own bytes.
#[must_use]
pub fn entry(codec: &Codec, config: &[u8], packet: &[u8]) -> Entry {
    match codec {
        Codec::H264 | Codec::H264ByteStream => {
            h264::entry(nal::form(codec, config), config, packet)
        }
        Codec::H265 | Codec::H265ByteStream => h265::entry(nal::form(codec, config), packet),
        Codec::Av1 => av1::entry(packet),
        Codec::Vp8 => vpx::entry_vp8(packet),
        Codec::Vp9 => vpx::entry_vp9(packet),
        Codec::Mpeg2Video => mpeg2::entry(packet),
        Codec::Mpeg4 => mpeg4::entry(packet),
        _ if codec.is_intra_only() => Entry::Closed,
        _ => intra::entry(codec, packet),
    }
}

/// Whether `packet` makes a reference picture and shows nothing: alternate references of VP8 and
/// VP9, AV1 without a shown frame. A not-coded picture of MPEG-4 part 2 shows the one before it again
/// and is not hidden.
#[must_use]
pub fn is_hidden(codec: &Codec, packet: &[u8]) -> bool {
    match codec {
        Codec::Vp8 => vpx::is_hidden_vp8(packet),
        Codec::Vp9 => vpx::is_hidden_vp9(packet),
        Codec::Av1 => av1::is_hidden(packet),
        _ => false,
    }
}

/// Whether `packet` holds one picture that no other leans on, and nothing else: decoding without it changes no other
/// picture. H.264 says so by `nal_ref_idc` 0 (ISO 14496-10 §7.4.1), and H.265 by the type and temporal layer.
#[must_use]
pub fn is_disposable(codec: &Codec, config: &[u8], packet: &[u8]) -> bool {
    match codec {
        Codec::H264 | Codec::H264ByteStream => {
            h264::is_disposable(nal::form(codec, config), packet)
        }
        Codec::H265 | Codec::H265ByteStream => {
            h265::is_disposable(nal::form(codec, config), config, packet)
        }
        _ => false,
    }
}

/// Whether the parameter sets in `packet` make [`is_disposable`] unreliable for the packets after it.
#[cfg(feature = "gst")]
pub(crate) fn adds_temporal_layers(codec: &Codec, config: &[u8], packet: &[u8]) -> bool {
    matches!(codec, Codec::H265 | Codec::H265ByteStream)
        && h265::adds_layers(nal::form(codec, config), config, packet)
}

/// The parameter sets in a packet of an Annex B stream, with start codes. `None` if it has no SPS.
#[cfg(feature = "gst")]
pub(crate) fn inband_parameter_sets(codec: &Codec, packet: &[u8]) -> Option<Vec<u8>> {
    let mut sets = Vec::new();
    let mut has_sps = false;
    for unit in nal::units(nal::Form::StartCodes, packet) {
        let header = unit.first().copied().unwrap_or(0);
        match (codec, header & 0x1f, (header >> 1) & 0x3f) {
            (Codec::H264ByteStream, 7, _) | (Codec::H265ByteStream, _, 33) => has_sps = true,
            // PPS, and H.265's VPS.
            (Codec::H264ByteStream, 8, _) | (Codec::H265ByteStream, _, 32 | 34) => {}
            _ => continue,
        }
        sets.extend_from_slice(&[0, 0, 0, 1]);
        sets.extend_from_slice(unit);
    }
    has_sps.then_some(sets)
}

/// The `av1C` record (AV1 in ISOBMFF §2.3) of a stream of 8-bit 4:2:0 that begins with `packet`.
#[must_use]
pub fn av1_record(packet: &[u8]) -> Option<Vec<u8>> {
    av1::record(packet)
}

/// Where the pictures of an MPEG-4 part 2 packet begin, and whether each is coded: a packed stream
/// puts a B picture behind the one it leans on, and a not-coded picture (`vop_coded` 0, ISO 14496-2
/// §6.3.5) into the packet where it would lie.
#[must_use]
pub fn mpeg4_pictures(packet: &[u8]) -> Vec<(usize, bool)> {
    mpeg4::pictures(packet)
}
