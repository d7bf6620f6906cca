//! HEIC, and the AVIF images that the media engine cannot read, decoded by libheif.

mod gain_map;
mod pixels;

use std::fmt::Display;
use std::fs::File;
use std::io::Read as _;
use std::path::Path;
use std::sync::LazyLock;

use framelane_composition::WarningCode;
use framelane_timeline::{MediaInfo, Notice};
use libheif_rs::{ColorPrimaries, HeifContext, ImageHandle, LibHeif, TransferCharacteristics};
use moxcms::ColorProfile;

use super::downscale::fitted;
use super::{Decoded, described, reduced, within};
use crate::RenderError;

/// Multiple of the pixel limit that is decoded and then downscaled: phones take 48-megapixel photos.
const OVERSIZE: u64 = 2;
/// The largest file.
const MAX_BYTES: u64 = 256 << 20;

static LIBRARY: LazyLock<LibHeif> = LazyLock::new(LibHeif::new);

fn invalid(error: impl Display) -> RenderError {
    // Some of libheif's messages end with a line break.
    let error = error.to_string().trim().replace('\n', " ");
    RenderError::Picture(format!(
        "libheif failed to decode the HEIF image: {error}; export it again, or as JPEG or PNG"
    ))
}

/// The content of a file, as libheif can read it.
fn read(file: &Path) -> Result<Vec<u8>, RenderError> {
    let mut bytes = Vec::new();
    File::open(file)
        .and_then(|file| file.take(MAX_BYTES + 1).read_to_end(&mut bytes))
        .map_err(invalid)?;
    if bytes.len() as u64 > MAX_BYTES {
        return Err(RenderError::Limit(format!(
            "the HEIF image is larger than the limit of {MAX_BYTES} bytes"
        )));
    }
    gain_map::unlink(&mut bytes);
    Ok(bytes)
}

fn open(bytes: &[u8], max_pixels: u64) -> Result<(HeifContext<'_>, ImageHandle), RenderError> {
    LazyLock::force(&LIBRARY);
    let context = HeifContext::read_from_bytes(bytes);
    let context = context.map_err(|error| invalid(error.message))?;
    let handle = context
        .primary_image_handle()
        .map_err(|error| invalid(error.message))?;
    within(
        (handle.width(), handle.height()),
        max_pixels.saturating_mul(OVERSIZE),
    )?;
    Ok((context, handle))
}

/// Whether the `meta` and `mdat` boxes are known to be whole.
fn is_complete(bytes: &[u8]) -> bool {
    let boxes = || gain_map::boxes(bytes, 0..bytes.len());
    let has = |name: &[u8]| boxes().any(|(kind, _)| kind == name);
    let end = boxes().last().map_or(0, |(_, content)| content.end);
    has(b"meta") && has(b"mdat") && !matches!(bytes.get(end + 4..end + 8), Some(b"mdat"))
}

pub(super) fn probe(file: &Path, max_pixels: u64) -> Result<MediaInfo, RenderError> {
    let bytes = read(file)?;
    // Only decoding shows whether the missing part belongs to the primary image.
    if !is_complete(&bytes)
        && let Err(RenderError::Picture(cause)) = decode(file, max_pixels)
    {
        let length = bytes.len();
        return Err(RenderError::Picture(format!(
            "the file seems truncated at byte {length}: {cause}"
        )));
    }
    let (context, handle) = open(&bytes, max_pixels)?;
    let whole = (handle.width(), handle.height());
    let size = fitted(whole, max_pixels);
    let mut notices = Vec::from_iter((size != whole).then(|| reduced(whole, size, max_pixels)));
    let mut warn = |code, message: &str| notices.push(Notice::of(code, message));
    let is_sequence = matches!(
        super::head(file).get(8..12),
        Some(b"avis" | b"msf1" | b"hevc")
    );
    if is_sequence || context.number_of_top_level_images() > 1 {
        warn(
            WarningCode::FramesSkipped,
            "the file has several images; only the primary one is shown",
        );
    }
    let transfer = handle
        .color_profile_nclx()
        .map(|nclx| nclx.transfer_characteristics());
    if matches!(
        transfer,
        Some(
            TransferCharacteristics::ITU_R_BT_2100_0_PQ
                | TransferCharacteristics::ITU_R_BT_2100_0_HLG
        )
    ) {
        warn(
            WarningCode::TracksIgnored,
            "the image's HDR transfer function is ignored, so it looks flat; export it as SDR",
        );
    }
    Ok(described("heif", size, size, notices))
}

/// The primary image, which libheif has rotated.
pub(super) fn decode(file: &Path, max_pixels: u64) -> Result<Decoded, RenderError> {
    let bytes = read(file)?;
    let (_context, handle) = open(&bytes, max_pixels)?;
    let mut image = pixels::decode(&bytes, handle.width(), handle.height())?;
    if handle.is_premultiplied_alpha() {
        for pixel in image.pixels_mut() {
            let alpha = u16::from(pixel[3]).max(1);
            for channel in &mut pixel.0[..3] {
                *channel =
                    u8::try_from((u16::from(*channel) * 255 + alpha / 2) / alpha).unwrap_or(255);
            }
        }
    }
    Ok(Decoded::new(image.into(), profile(&handle), None))
}

/// The ICC profile, or one for the primaries of the `nclx` box.
fn profile(handle: &ImageHandle) -> Option<Vec<u8>> {
    if let Some(icc) = handle.color_profile_raw() {
        return Some(icc.data);
    }
    match handle.color_profile_nclx()?.color_primaries() {
        ColorPrimaries::SMPTE_EG_432_1 => ColorProfile::new_display_p3().encode().ok(),
        ColorPrimaries::ITU_R_BT_2020_2_and_2100_0 => ColorProfile::new_bt2020().encode().ok(),
        _ => None,
    }
}
