//! VP9 by libvpx.

use gstreamer as gst;

use super::super::property::set;
use super::{Encoder, int, pace, quantizer};
use crate::{EncodeSettings, MediaError};
use framelane_composition::output::VideoCodec;

pub(super) const ENCODER: Encoder = Encoder {
    codec: VideoCodec::Vp9,
    element: "vp9enc",
    format: |_| "I420",
    configure,
    stored,
    parser: Some("vp9parse"),
    muxer: "mp4mux",
    tidy: None,
    revision: "vp9 threads=1 lag=0 repeats",
};

/// Microseconds for a frame, which only tell the library's two ways of working apart, and how much it leaves out. By
/// the places of x264's presets.
const PACES: [(i64, i32); 10] = [
    (1, 8),
    (1, 7),
    (1, 6),
    (1, 5),
    (1_000_000, 5),
    (1_000_000, 4),
    (1_000_000, 3),
    (1_000_000, 2),
    (1_000_000, 1),
    (0, 0),
];

/// A rate that no quality reaches.
const UNBOUND: i32 = 1_000_000_000;

fn stored() -> gst::Caps {
    gst::Caps::builder("video/x-vp9")
        .field("profile", "0")
        .build()
}

fn configure(encoder: &gst::Element, settings: &EncodeSettings) -> Result<(), MediaError> {
    let (deadline, left_out) = PACES.get(pace(settings)?).copied().unwrap_or((1, 6));
    set(encoder, "deadline", deadline)?;
    set(encoder, "cpu-used", left_out)?;
    set(encoder, "threads", 1_i32)?;
    // At the end the element takes no more of the frames that the library holds back than fit into one buffer. With a
    // fixed quantizer they gain nothing.
    set(encoder, "lag-in-frames", 0_i32)?;
    set(
        encoder,
        "keyframe-max-dist",
        int(settings.keyframe_interval.max(1)),
    )?;
    match settings.kbps {
        Some(kbps) => {
            set(encoder, "end-usage", "vbr")?;
            set(encoder, "target-bitrate", int(kbps.saturating_mul(1000)))?;
        }
        None => {
            let quantizer = int(quantizer(settings));
            set(encoder, "end-usage", "cq")?;
            set(encoder, "target-bitrate", UNBOUND)?;
            for bound in ["cq-level", "min-quantizer", "max-quantizer"] {
                set(encoder, bound, quantizer)?;
            }
        }
    }
    Ok(())
}
