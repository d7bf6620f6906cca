//! Apple `ProRes`: 422 HQ, or 4444 where transparency is kept.

use gstreamer as gst;

use super::super::property::set;
use super::Encoder;
use crate::{EncodeSettings, MediaError};
use framelane_composition::output::VideoCodec;

pub(super) const ENCODER: Encoder = Encoder {
    codec: VideoCodec::Prores,
    element: "avenc_prores_ks",
    format: |alpha| if alpha { "A444_10LE" } else { "I422_10LE" },
    configure,
    stored,
    parser: None,
    muxer: "qtmux",
    tidy: Some(tag),
    revision: "prores_ks, bitstream version 1",
};

/// Where a frame's header has its colours: behind its length, its name and fourteen bytes.
const COLORS: std::ops::Range<usize> = 22..25;
/// Offsets of `bitstream_version`, and of `chroma_format` in the top two bits.
const VERSION: usize = 11;
const CHROMA_FORMAT: usize = 20;

/// States the colours in a frame, BT.709 all three, which the encoder leaves open.
fn tag(frame: &mut [u8]) {
    if let Some(colors) = frame.get_mut(COLORS) {
        colors.fill(1);
        // SMPTE RDD 36 requires version 1 for 4:4:4 and for alpha; libavcodec 59 writes 0.
        if frame[CHROMA_FORMAT] >> 6 == 3 {
            frame[VERSION] = 1;
        }
    }
}

fn stored() -> gst::Caps {
    gst::Caps::new_empty_simple("video/x-prores")
}

/// Its quality is that of the profile: rates and presets don't apply.
fn configure(encoder: &gst::Element, settings: &EncodeSettings) -> Result<(), MediaError> {
    let profile = if settings.coding.alpha { "4444" } else { "hq" };
    set(encoder, "profile", profile)?;
    Ok(())
}
