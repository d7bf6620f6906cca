//! H.264 by x264, the same bytes on every processor.

use gstreamer as gst;

use super::super::property::set;
use super::{Encoder, ending, pace, set_preset};
use crate::bitstream::avc::ParameterSets;
use crate::{EncodeSettings, MediaError};
use framelane_model::output::VideoCodec;
use framelane_model::plan::SegmentClass;

pub(super) const ENCODER: Encoder = Encoder {
    codec: VideoCodec::H264,
    element: "x264enc",
    format: |_| "I420",
    configure,
    stored,
    parser: Some("h264parse"),
    muxer: "mp4mux",
    tidy: None,
    revision: "x264 sliced-threads cpu-independent=1 vbv=0 bframes=3 high ending auto=2",
};

fn stored() -> gst::Caps {
    gst::Caps::builder("video/x-h264")
        .field("profile", "high")
        .field("stream-format", "avc")
        .field("alignment", "au")
        .build()
}

fn configure(encoder: &gst::Element, settings: &EncodeSettings) -> Result<(), MediaError> {
    // Frame threads are not reproducible; sliced threads are. Without cpu-independent, bytes differ between CPUs.
    set(encoder, "threads", settings.threads.max(1))?;
    set(encoder, "sliced-threads", settings.threads > 1)?;
    let options = format!("cpu-independent=1:{}", ending(settings.frames));
    set(encoder, "option-string", options)?;
    set_preset(encoder, settings)?;
    set(encoder, "key-int-max", settings.keyframe_interval.max(1))?;
    set(encoder, "bframes", 3_u32)?;
    // The default rate would otherwise cap what the quality asks for.
    set(encoder, "vbv-buf-capacity", 0_u32)?;
    match settings.kbps {
        Some(kbps) => {
            set(encoder, "pass", "cbr")?;
            set(encoder, "bitrate", kbps.max(1))?;
        }
        None => {
            set(encoder, "pass", "qual")?;
            set(encoder, "quantizer", u32::from(settings.crf.min(50)))?;
        }
    }
    Ok(())
}

/// Reconfigures the encoder for `rate_control: auto`. The QPs match the size and SSIM of the CRF at `veryfast`.
pub(in crate::gst) fn auto(
    encoder: &gst::Element,
    settings: &EncodeSettings,
    class: SegmentClass,
) -> Result<(), MediaError> {
    /// MB-tree, which `qcomp=1` turns off, and frame type decisions analyse every frame. B-frames add up to 3 to the QP.
    const SHARED: &str = "cpu-independent=1:qcomp=1:b-adapt=0:scenecut=0:subme=1:pbratio=1.41";
    let end = settings.frames.max(1);
    // MB-tree saves more at a draft's CRF, which one more step makes up for.
    let base = settings.crf.saturating_add(u8::from(settings.crf >= 28));
    let zones = |keyframe: i8, others: i8| {
        let [keyframe, others] =
            [keyframe, others].map(|offset| base.saturating_add_signed(offset).min(51));
        format!("zones=0,0,q={keyframe}/1,{end},q={others}")
    };
    // Zones set the QPs of the keyframe and the P-frames. `pass=quant` would change the PPS, and turn off adaptive
    // quantisation, without which gradients band.
    let options = match class {
        // A static segment's keyframe has the same QP, so nothing pulses between the two.
        SegmentClass::Graphics => zones(-2, 3),
        SegmentClass::Photos => {
            // Seven would change the SPS.
            set(encoder, "bframes", 5_u32)?;
            // A photo moves as a whole, so it needs no inter partitions.
            format!("aq-strength=0.5:partitions=i8x8,i4x4:{}", zones(-4, 2))
        }
    };
    set(encoder, "option-string", format!("{SHARED}:{options}"))
}

/// Reconfigures the encoder for frames that are rewritten for `target`. `holds`: how often each is shown, unless once.
pub(in crate::gst) fn conform(
    encoder: &gst::Element,
    settings: &EncodeSettings,
    target: &ParameterSets,
    holds: &[u32],
    class: Option<SegmentClass>,
) -> Result<(), MediaError> {
    let zones = if holds.is_empty() {
        ending(settings.frames)
    } else {
        hold_zones(holds, settings.frames, pace(settings)?)
    };
    // From subme 6, which starts at `fast`, psy-RD shifts the chroma QP offset, and I_PCM macroblocks are possible, whose
    // alignment a new header would break.
    let subme = if pace(settings)? >= 4 {
        ":subme=5"
    } else if class == Some(SegmentClass::Graphics) {
        ":subme=1"
    } else {
        ""
    };
    set(
        encoder,
        "option-string",
        format!(
            "cpu-independent=1:scenecut=0:{}{subme}:{zones}",
            target.x264_options()
        ),
    )?;
    if !target.allows_sliced_threads() {
        set(encoder, "threads", 1_u32)?;
        set(encoder, "sliced-threads", false)?;
    }
    set(encoder, "bframes", 0_u32)
}

/// Gives each frame the QP that MB-tree would, if it saw the repeats. Most of the first frame lasts for all `frames`.
fn hold_zones(holds: &[u32], frames: u64, pace: usize) -> String {
    /// Each preset's lookahead. The two fastest have no MB-tree, and refine static frames instead.
    const REACH: [u64; 10] = [80, 80, 12, 20, 30, 40, 50, 60, 60, 60];
    let lifetimes =
        std::iter::once(frames).chain(holds.iter().skip(1).map(|hold| u64::from(*hold)));
    let zones = lifetimes.enumerate().map(|(frame, lifetime)| {
        let factor = 0.56 * libm::cbrt(lifetime.min(REACH[pace]) as f64);
        format!("{frame},{frame},b={factor:.2}")
    });
    // `qcomp=1` turns MB-tree off, and keeps x264 from lowering the QP of simple frames.
    format!("qcomp=1:zones={}", zones.collect::<Vec<_>>().join("/"))
}
