//! H.264 by x264, the same bytes on every processor.

use gstreamer as gst;

use super::super::property::set;
use super::{Encoder, ending, pace, set_preset};
use crate::bitstream::avc::ParameterSets;
use crate::{EncodeSettings, MediaError};
use framelane_composition::output::VideoCodec;
use framelane_timeline::plan::{SegmentClass, is_static};
use framelane_types::FrameRate;

pub(super) const ENCODER: Encoder = Encoder {
    codec: VideoCodec::H264,
    element: "x264enc",
    format: |_| "I420",
    configure,
    stored,
    parser: Some("h264parse"),
    muxer: "mp4mux",
    tidy: None,
    revision: "x264 sliced-threads cpu-independent=1 vbv=0 bframes=3 high ending auto=3",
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
    let b_frames: u32 = if settings.coding.profile.is_some() {
        0
    } else {
        3
    };
    set(encoder, "bframes", b_frames)?;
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
    /// MB-tree, which `qcomp=1` turns off, and frame type decisions analyse every frame.
    const SHARED: &str = "cpu-independent=1:qcomp=1:scenecut=0";
    /// At lower frame rates, graphics move too far between P-frames for a fixed number of B-frames.
    const MIN_FIXED_PATTERN_FPS: f64 = 20.0;
    let end = settings.frames.max(1);
    // MB-tree saves more at a draft's CRF, which one more step makes up for.
    let base = settings.crf.saturating_add(u8::from(settings.crf >= 28));
    let base = base.saturating_add_signed(qp_offset(settings.rate));
    let zones = |keyframe: i8, others: i8| {
        let [keyframe, others] =
            [keyframe, others].map(|offset| base.saturating_add_signed(offset).min(51));
        format!("zones=0,0,q={keyframe}/1,{end},q={others}")
    };
    // Zones set the QPs of the keyframe and the P-frames. `pass=quant` would change the PPS, and turn off adaptive
    // quantisation, without which gradients band.
    // A `pbratio` of 1.41 adds up to 3 to the QP of B-frames. Decimation would drop small residuals, which on a flat
    // area add up to halos and trails.
    let (options, zones) = match class {
        // A static segment's keyframe has the same QP at 30 fps, so nothing pulses between the two.
        SegmentClass::Graphics => ("subme=1:pbratio=1.7:dct-decimate=0", zones(-2, 3)),
        // Weighted prediction of a fade needs `subme=2`.
        SegmentClass::ColorShift => (
            "subme=2:pbratio=1.41:dct-decimate=0:aq-strength=0.75",
            zones(-2, 4),
        ),
        // A photo moves as a whole, so it needs no inter partitions. Less adaptive quantisation would spend up to
        // 1.6 times the bits on sharp edges, as in a façade, a map or a screenshot.
        SegmentClass::Photos => (
            "subme=1:pbratio=1.41:aq-strength=0.8:partitions=i8x8,i4x4",
            zones(-4, 3),
        ),
    };
    if class != SegmentClass::Graphics {
        // Seven would change the SPS.
        set(encoder, "bframes", 5_u32)?;
    }
    let adapts = class != SegmentClass::Photos && fps(settings.rate) < MIN_FIXED_PATTERN_FPS;
    let b_adapt = u8::from(adapts);
    let options = format!("{SHARED}:b-adapt={b_adapt}:{options}:{zones}");
    set(encoder, "option-string", options)
}

fn fps(rate: FrameRate) -> f64 {
    f64::from(rate.numerator()) / f64::from(rate.denominator())
}

/// What CRF adds to the QPs that it has at 30 fps. With x264's default `qcomp` of 0.6, the quantiser's step grows with
/// the frame rate to the power of 0.4, between 1 and 100 fps. It doubles every 6 QP.
#[expect(clippy::cast_possible_truncation, reason = "between -12 and 4")]
fn qp_offset(rate: FrameRate) -> i8 {
    (6.0 * 0.4 * libm::log2(fps(rate).clamp(1.0, 100.0) / 30.0)).round() as i8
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
        // A static segment has the same QPs as with `rate_control: crf`. Any other would get that CRF.
        let follows_rate = class.is_some() && !is_static(holds, settings.frames);
        let offset = if follows_rate {
            qp_offset(settings.rate)
        } else {
            0
        };
        hold_zones(holds, settings.frames, pace(settings)?, offset)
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
fn hold_zones(holds: &[u32], frames: u64, pace: usize, qp_offset: i8) -> String {
    /// Each preset's lookahead. The two fastest have no MB-tree, and refine static frames instead.
    const REACH: [u64; 10] = [80, 80, 12, 20, 30, 40, 50, 60, 60, 60];
    let lifetimes =
        std::iter::once(frames).chain(holds.iter().skip(1).map(|hold| u64::from(*hold)));
    let scale = 0.56 * libm::exp2(-f64::from(qp_offset) / 6.0);
    let zones = lifetimes.enumerate().map(|(frame, lifetime)| {
        let factor = scale * libm::cbrt(lifetime.min(REACH[pace]) as f64);
        format!("{frame},{frame},b={factor:.2}")
    });
    // `qcomp=1` turns MB-tree off, and keeps x264 from lowering the QP of simple frames.
    format!("qcomp=1:zones={}", zones.collect::<Vec<_>>().join("/"))
}
