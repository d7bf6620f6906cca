//! H.265 by x265. The muxer writes it as `hvc1`, which Apple's players ask for.

use gstreamer as gst;

use super::super::property::set;
use super::{Encoder, ending, int, set_preset};
use crate::{EncodeSettings, MediaError};
use framelane_composition::output::VideoCodec;

pub(super) const ENCODER: Encoder = Encoder {
    codec: VideoCodec::H265,
    element: "x265enc",
    format: |_| "I420",
    configure,
    stored,
    parser: Some("h265parse"),
    muxer: "mp4mux",
    tidy: None,
    revision: "x265 pools=none frame-threads=1 closed ending small-frames",
};

/// x265 looks as good as x264 with a rate factor that is higher by this.
const HIGHER: u8 = 1;

fn stored() -> gst::Caps {
    gst::Caps::builder("video/x-h265")
        .field("profile", "main")
        .build()
}

fn configure(encoder: &gst::Element, settings: &EncodeSettings) -> Result<(), MediaError> {
    set_preset(encoder, settings)?;
    set(
        encoder,
        "key-int-max",
        int(settings.keyframe_interval.max(1)),
    )?;
    let rate = match settings.kbps {
        Some(kbps) => format!("bitrate={kbps}"),
        None => format!("crf={}", settings.crf.saturating_add(HIGHER).min(51)),
    };
    // Several threads don't give the same bytes every time. Segments are joined: nothing refers across keyframes.
    let ending = ending(settings.frames);
    let options = format!("{rate}:{ending}:pools=none:frame-threads=1:wpp=0:open-gop=0:info=0");
    set(
        encoder,
        "option-string",
        [options, small_frame_options(settings)].concat(),
    )
}

/// Overrides that avoid the faults of x265 3.5 and 4.1 with narrow or short frames.
fn small_frame_options(settings: &EncodeSettings) -> String {
    const MAX_SIDE: u32 = VideoCodec::H265_MAX_SIDE_WITH_SMALL_CTU;
    /// The limit of level 4.1, the highest with 16×16 CTUs.
    const MAX_KBPS: u32 = 50_000;
    let (width, height) = (settings.width, settings.height);
    let mut options = String::new();
    // The assembly code of CU-tree writes out of bounds if a row has fewer than four 16-pixel blocks.
    if width <= 48 {
        options += ":cutree=0";
    }
    // With a single CTU column, x265 does not pad the right corners of reference frames, and predicts from pixels
    // that decoders do not have. Use two columns where possible, and otherwise no inter prediction.
    if width == 16 || (width == 32 && height > MAX_SIDE) {
        options += ":keyint=1";
    }
    if width.min(height) < 32 || (width == 32 && height <= MAX_SIDE) {
        options += ":ctu=16";
        if settings.preset == "placebo" {
            options += ":tu-intra-depth=3:tu-inter-depth=3";
        }
        // `ultrafast` would pad the frame to a multiple of 16.
        if width.max(height).next_multiple_of(16) > MAX_SIDE {
            options += ":min-cu-size=8";
        }
        if settings.kbps.is_some_and(|kbps| kbps > MAX_KBPS) {
            options = format!("{options}:bitrate={MAX_KBPS}");
        }
    } else if width == 64 {
        options += ":ctu=32";
    }
    options
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Heap corruption and prediction drift do not show reliably in an encode.
    #[test]
    fn only_affected_sizes_get_workarounds() {
        for (width, height, expected) in [
            (16, 16, ":cutree=0:keyint=1:ctu=16"),
            (32, 200, ":cutree=0:ctu=16"),
            (32, 8192, ":cutree=0:keyint=1"),
            (48, 200, ":cutree=0"),
            (50, 50, ""),
            (64, 64, ":ctu=32"),
            (1920, 1080, ""),
        ] {
            let settings = EncodeSettings {
                width,
                height,
                ..ENCODER.trial_settings().unwrap()
            };
            assert_eq!(small_frame_options(&settings), expected);
        }
    }
}
