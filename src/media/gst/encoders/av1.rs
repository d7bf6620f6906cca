//! AV1 by libaom.

use gstreamer as gst;

use super::super::property::set;
use super::{Encoder, int, pace, quantizer};
use crate::{EncodeSettings, MediaError};
use framelane_composition::output::VideoCodec;

pub(super) const ENCODER: Encoder = Encoder {
    codec: VideoCodec::Av1,
    element: "av1enc",
    format: |_| "I420",
    configure,
    stored,
    parser: Some("av1parse"),
    muxer: "mp4mux",
    tidy: None,
    revision: "av1 threads=1 bounded",
};

/// The library's way of working, and how much it leaves out, by the places of x264's presets.
const PACES: [(&str, i32); 10] = [
    ("realtime", 10),
    ("realtime", 10),
    ("realtime", 10),
    ("realtime", 9),
    ("realtime", 8),
    ("good-quality", 6),
    ("good-quality", 5),
    ("good-quality", 4),
    ("good-quality", 3),
    ("good-quality", 2),
];

/// The coarsest quantizer that the library has.
const COARSEST: u32 = 63;

fn stored() -> gst::Caps {
    gst::Caps::builder("video/x-av1")
        .field("stream-format", "obu-stream")
        .field("alignment", "tu")
        .build()
}

fn configure(encoder: &gst::Element, settings: &EncodeSettings) -> Result<(), MediaError> {
    let (profile, left_out) = PACES
        .get(pace(settings)?)
        .copied()
        .unwrap_or(("realtime", 10));
    set(encoder, "usage-profile", profile)?;
    set(encoder, "cpu-used", left_out)?;
    set(encoder, "threads", 1_u32)?;
    set(
        encoder,
        "keyframe-max-dist",
        int(settings.keyframe_interval.max(1)),
    )?;
    match settings.kbps {
        Some(kbps) => {
            set(encoder, "end-usage", "vbr")?;
            set(encoder, "target-bitrate", kbps)?;
            // The element's own is 0, the best at any rate.
            set(encoder, "max-quantizer", COARSEST)?;
        }
        None => {
            let quantizer = quantizer(settings);
            set(encoder, "end-usage", "q")?;
            set(encoder, "min-quantizer", quantizer)?;
            set(encoder, "max-quantizer", quantizer)?;
        }
    }
    Ok(())
}
