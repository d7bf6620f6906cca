//! H.264 and H.265 by VA-API.

use std::path::Path;

use gstreamer as gst;
use gstreamer::prelude::*;

use super::super::property::{get, set, set_any};
use super::{Encoder, annex_b, constant_qp, h264, h265, pace};
use crate::{EncodeSettings, MediaError};

const H264: Encoder = Encoder {
    element: "vah264enc",
    format: |_| "NV12",
    configure: |encoder, settings| configure(encoder, settings, standard_usage),
    stored: || annex_b("video/x-h264", "high"),
    revision: "va cqp",
    ..h264::ENCODER
};

const H265: Encoder = Encoder {
    element: "vah265enc",
    format: |_| "NV12",
    configure: |encoder, settings| configure(encoder, settings, standard_usage),
    stored: || annex_b("video/x-h265", "main"),
    revision: "va cqp",
    ..h265::ENCODER
};

pub(super) const ENCODERS: &[Encoder] = &[H264, H265];
const AMD_ENCODERS: &[Encoder] = &[on_amd(&H264), on_amd(&H265)];

/// The largest `key-int-max` of the elements.
const MAX_GOP: u32 = 1024;
const AMD_VENDOR_ID: &str = "0x1002";

const fn on_amd(row: &Encoder) -> Encoder {
    Encoder {
        configure: |encoder, settings| configure(encoder, settings, amd_usage),
        revision: "va cqp amd",
        ..*row
    }
}

/// The variant of `row` for the device of `element`.
pub(in crate::gst) fn for_device(
    row: &'static Encoder,
    element: &gst::Element,
) -> &'static Encoder {
    // GStreamer 1.22 knows the path only while the device is open.
    let _ = element.set_state(gst::State::Ready);
    let device: Option<String> = get(element, "device-path");
    let _ = element.set_state(gst::State::Null);
    let is_amd = device.is_some_and(|device| is_amd(Path::new("/"), &device));
    AMD_ENCODERS
        .iter()
        .find(|amd| is_amd && amd.codec == row.codec)
        .unwrap_or(row)
}

fn is_amd(root: &Path, device: &str) -> bool {
    let node = Path::new(device).file_name().unwrap_or_default();
    let vendor = root.join("sys/class/drm").join(node).join("device/vendor");
    std::fs::read_to_string(vendor).is_ok_and(|id| id.trim() == AMD_VENDOR_ID)
}

/// VA-API's scale: 7 is the fastest and 1 the slowest.
fn standard_usage(pace: usize) -> usize {
    7 - pace.min(6)
}

/// Mesa reads bit 0 as "valid", and bits 1 and 2 as the preset. Its fastest preset is outside the element's range of 1 to 7.
fn amd_usage(pace: usize) -> usize {
    const BALANCED: usize = 0b011;
    const QUALITY: usize = 0b101;
    const HIGH_QUALITY: usize = 0b111;
    match pace {
        0..=4 => BALANCED,
        5 | 6 => QUALITY,
        _ => HIGH_QUALITY,
    }
}

fn configure(
    encoder: &gst::Element,
    settings: &EncodeSettings,
    target_usage: fn(usize) -> usize,
) -> Result<(), MediaError> {
    set(encoder, "target-usage", target_usage(pace(settings)?))?;
    set(
        encoder,
        "key-int-max",
        settings.keyframe_interval.clamp(1, MAX_GOP),
    )?;
    set(encoder, "b-frames", 0)?;
    // The enum has only the modes that the driver supports.
    if let Some(kbps) = settings.kbps {
        set_any(encoder, &["rate-control"], &["vbr", "cbr"])?;
        return set(encoder, "bitrate", kbps);
    }
    set(encoder, "rate-control", "cqp")?;
    for name in ["qpi", "qpp", "qpb"] {
        set(encoder, name, constant_qp(settings))?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_slower_speed_selects_a_slower_preset_of_mesa() {
        let presets: Vec<usize> = (0..10).map(|pace| (amd_usage(pace) >> 1) & 3).collect();
        assert!(
            presets.is_sorted() && presets[0] < presets[9],
            "{presets:?}"
        );
    }

    #[test]
    fn the_vendor_is_that_of_the_render_node() {
        let root = tempfile::tempdir().unwrap();
        for (node, vendor, expected) in [
            ("renderD128", "0x8086\n", false),
            ("renderD129", "0x1002\n", true),
        ] {
            let device = root.path().join(format!("sys/class/drm/{node}/device"));
            std::fs::create_dir_all(&device).unwrap();
            std::fs::write(device.join("vendor"), vendor).unwrap();
            assert_eq!(is_amd(root.path(), &format!("/dev/dri/{node}")), expected);
        }
    }
}
