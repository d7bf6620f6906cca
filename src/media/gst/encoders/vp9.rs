//! VP9 by libvpx.

use gstreamer as gst;
use gstreamer::prelude::*;

use super::{Encoder, int, pace, quantizer};
use crate::{EncodeSettings, MediaError};
use framelane_model::output::VideoCodec;

pub(super) const ENCODER: Encoder = Encoder {
    codec: VideoCodec::Vp9,
    element: "vp9enc",
    format: |_| "I420",
    configure,
    stored,
    parser: Some("vp9parse"),
    muxer: "mp4mux",
    tidy: None,
    revision: "vp9 threads=1 lag=0",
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
    encoder.set_property("deadline", deadline);
    encoder.set_property("cpu-used", left_out);
    encoder.set_property("threads", 1_i32);
    // At the end the element takes no more of the frames that the library holds back than fit into one buffer. With a
    // fixed quantizer they gain nothing.
    encoder.set_property("lag-in-frames", 0_i32);
    encoder.set_property("keyframe-max-dist", int(settings.keyframe_interval.max(1)));
    match settings.kbps {
        Some(kbps) => {
            encoder.set_property_from_str("end-usage", "vbr");
            encoder.set_property("target-bitrate", int(kbps.saturating_mul(1000)));
        }
        None => {
            let quantizer = int(quantizer(settings));
            encoder.set_property_from_str("end-usage", "cq");
            encoder.set_property("target-bitrate", UNBOUND);
            for bound in ["cq-level", "min-quantizer", "max-quantizer"] {
                encoder.set_property(bound, quantizer);
            }
        }
    }
    Ok(())
}
