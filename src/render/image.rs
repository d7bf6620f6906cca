//! Picture files: what they are, and their pixels. Sizes are checked against the
//! header before anything is decoded: a small file can claim a large picture.

mod animation;
mod apng;
pub(crate) mod crop_edges;
mod decoded;
mod downscale;
mod gif;
mod grey_alpha_tiff;
mod heif;
mod reduce;
mod svg;
mod webp;
mod ycbcr_tiff;

use std::fs::File;
use std::io::{Read, Seek};
use std::path::Path;

use image::metadata::Orientation;
use image::{DynamicImage, ImageDecoder, ImageError, ImageFormat, ImageReader, Limits};

use super::RenderError;
use super::jpeg::{self, Strictly, strictly};
use super::text::TextEngine;
use animation::Course;
use downscale::{MAX_SIDE, fitted};
use framelane_composition::WarningCode;
use framelane_media::{Frame, FrameSource, MediaError, container};
use framelane_timeline::{FrameTable, Inspected, Matrix, MediaInfo, Notice, VideoInfo, YuvColor};
use framelane_types::file_kind;
pub(crate) use svg::Svg;

pub use animation::Animation;
pub(crate) use decoded::Decoded;
pub(crate) use reduce::{Level, MIN_DENSITY, SMALL_IMAGE};

/// Bytes a decoder may hold for each pixel of the limit: RGBA at 16 bits, twice.
const BYTES_A_PIXEL: u64 = 16;

/// Reads a picture file's header: container, size as shown (EXIF orientation applied), and when each picture of
/// an animation is shown. `text` has the fonts for an SVG's text.
///
/// # Errors
/// [`RenderError::Picture`] when it is no picture that can be shown, [`RenderError::Limit`]
/// when it has more than `max_pixels`.
pub fn probe_image(
    file: &Path,
    max_pixels: u64,
    text: &TextEngine,
) -> Result<MediaInfo, RenderError> {
    if is_svg(file) {
        let svg = Svg::open(file, max_pixels, text)?;
        // It is drawn as large as it is shown: its own size may be any.
        let size = svg.size();
        return Ok(described(
            "svg",
            size,
            fitted(size, max_pixels),
            svg.notices,
        ));
    }
    if is_heif(&head(file)) {
        return heif::probe(file, max_pixels);
    }
    if is_png(file)
        && let Some(course) = apng::course(file, max_pixels)?
    {
        return animated("png", &course, max_pixels);
    }
    if is_gif(file) {
        return animated("gif", &gif::course(file, max_pixels)?, max_pixels);
    }
    if is_webp(file)
        && let Some(course) = webp::course(file, max_pixels)?
    {
        return animated("webp", &course, max_pixels);
    }
    let (mut decoder, format) = open(file, max_pixels)?;
    let whole = decoder.dimensions();
    let coded = fitted(size_of(whole, format, max_pixels)?, max_pixels);
    let orientation = decoder.orientation().unwrap_or(Orientation::NoTransforms);
    let shown = if turns_sideways(orientation) {
        (coded.1, coded.0)
    } else {
        coded
    };
    let name = match format {
        ImageFormat::Png => "png",
        ImageFormat::Jpeg => "jpeg",
        ImageFormat::Tiff => "tiff",
        ImageFormat::Bmp => "bmp",
        _ => "webp",
    };
    let notices = (coded != whole).then(|| reduced(whole, coded, max_pixels));
    Ok(described(name, shown, coded, notices.into_iter().collect()))
}

/// A picture that stands still.
fn described(
    name: &str,
    (width, height): (u32, u32),
    (coded_width, coded_height): (u32, u32),
    notices: Vec<Notice>,
) -> MediaInfo {
    MediaInfo {
        container: name.to_owned(),
        video: Some(VideoInfo {
            track: 0,
            codec: name.to_owned(),
            width,
            height,
            coded_width,
            coded_height,
            // Decoding gives the picture upright.
            rotation: 0,
            mirrored: false,
            plain: false,
            color: YuvColor {
                matrix: Matrix::Bt709,
                full_range: true,
                centered_chroma: true,
            },
            frames: FrameTable::from_nanos(&[0], 0),
        }),
        sounds: Vec::new(),
        notices,
        refusal: None,
        cues: Vec::new(),
    }
}

/// A picture whose file has frames.
fn animated(name: &str, course: &Course, max_pixels: u64) -> Result<MediaInfo, RenderError> {
    within(course.size, max_pixels)?;
    let damaged = course.is_damaged.then(|| {
        Notice::of(
            WarningCode::ImageIncomplete,
            "the animation is truncated, and lacks frames; replace the file",
        )
    });
    let notices = damaged.into_iter().collect();
    let mut info = described(name, course.size, course.size, notices);
    if let Some(video) = &mut info.video
        && course.lengths.len() > 1
    {
        video.frames = course.table()?;
    }
    Ok(info)
}

/// The size at which a picture is decoded: a photograph of too many pixels is made smaller.
fn size_of(
    whole: (u32, u32),
    format: ImageFormat,
    max_pixels: u64,
) -> Result<(u32, u32), RenderError> {
    let smaller = (format == ImageFormat::Jpeg).then(|| jpeg::reduced_size(whole, max_pixels));
    let size = smaller.flatten().unwrap_or(whole);
    within(size, max_pixels)?;
    Ok(size)
}

fn reduced(whole: (u32, u32), size: (u32, u32), max_pixels: u64) -> Notice {
    let [whole, size] = [whole, size].map(|(width, height)| format!("{width}×{height}"));
    Notice::of(
        WarningCode::Clamped,
        format!(
            "image size {whole} exceeds the limit of {max_pixels} pixels or {MAX_SIDE} per side; downscaled to {size}"
        ),
    )
}

/// The first bytes of a file.
fn head(file: &Path) -> Vec<u8> {
    let mut head = Vec::new();
    if let Ok(file) = File::open(file) {
        let most = file_kind::LOOK as u64;
        // What cannot be read is nothing that is known.
        let _ = file.take(most).read_to_end(&mut head);
    }
    head
}

/// Whether a picture file is for the media engine: its pixels are coded as those of videos.
#[must_use]
pub fn has_video_codec(file: &Path) -> bool {
    file_kind::Container::of(&head(file)) == Some(file_kind::Container::Avif)
        // Grids and premultiplied alpha go to libheif.
        && !matches!(container::read(file), Err(MediaError::Unsupported(_)))
}

fn is_heif(head: &[u8]) -> bool {
    file_kind::is_heif(head) || file_kind::Container::of(head) == Some(file_kind::Container::Avif)
}

fn is_png(file: &Path) -> bool {
    head(file).starts_with(b"\x89PNG")
}

fn is_gif(file: &Path) -> bool {
    head(file).starts_with(b"GIF8")
}

fn is_webp(file: &Path) -> bool {
    let head = head(file);
    head.starts_with(b"RIFF") && head.get(8..12) == Some(b"WEBP")
}

fn is_svg(file: &Path) -> bool {
    file_kind::is_svg(&head(file))
}

/// A decoded still.
#[derive(Debug, Clone)]
pub struct Still {
    /// Premultiplied RGBA, upright.
    pub frame: Frame,
    /// Parts of it are missing from the file and made up.
    pub is_damaged: bool,
}

/// Whether `bytes` begin like a picture file of a supported kind.
#[must_use]
pub fn is_image(bytes: &[u8]) -> bool {
    bytes.starts_with(b"GIF8")
        || image::guess_format(bytes).is_ok_and(is_supported)
        || is_heif(bytes)
        || file_kind::is_svg(bytes)
}

/// Draws a vector picture, `size` pixels large, with the fonts of `text`.
///
/// # Errors
/// As [`probe_image`]; also when drawing it would take too long.
pub fn draw_svg(
    file: &Path,
    size: (u32, u32),
    max_pixels: u64,
    text: &TextEngine,
) -> Result<Frame, RenderError> {
    within(size, max_pixels)?;
    Svg::open(file, max_pixels, text)?.draw(size)
}

/// Decodes a picture file; of an animation its first picture, of a vector picture at its own size.
///
/// # Errors
/// As [`probe_image`]; also when the file is damaged further in, of those that cannot be shown
/// in part.
pub fn decode_image(file: &Path, max_pixels: u64) -> Result<Still, RenderError> {
    if is_svg(file) {
        let svg = Svg::open(file, max_pixels, &TextEngine::new())?;
        return Ok(Still {
            frame: svg.draw(fitted(svg.size(), max_pixels))?,
            is_damaged: false,
        });
    }
    if is_gif(file) {
        let mut gif = Animation::open(file, max_pixels, 0)?;
        return Ok(Still {
            frame: gif.picture(0)?,
            is_damaged: gif.is_damaged(),
        });
    }
    Ok(decode_raster(file, max_pixels)?.into_still(max_pixels))
}

/// [`Still::is_damaged`] of [`decode_image`], without converting the pixels.
///
/// # Errors
/// As [`decode_image`].
pub fn is_damaged_image(file: &Path, max_pixels: u64) -> Result<bool, RenderError> {
    if is_svg(file) || is_gif(file) {
        return Ok(decode_image(file, max_pixels)?.is_damaged);
    }
    Ok(decode_raster(file, max_pixels)?.is_damaged)
}

/// What the pixels of a raster image tell. Many files have an alpha channel that they do not use.
#[must_use]
pub fn inspect_image(file: &Path, max_pixels: u64) -> Option<Inspected> {
    let decoded = decode_raster(file, max_pixels).ok()?;
    Some(Inspected {
        is_flat: decoded.is_flat(),
        ..Inspected::opaque(decoded.is_opaque())
    })
}

/// Decodes an image that is neither an SVG nor a GIF.
pub(crate) fn decode_raster(file: &Path, max_pixels: u64) -> Result<Decoded, RenderError> {
    if is_heif(&head(file)) {
        return heif::decode(file, max_pixels);
    }
    let (mut decoder, format) = open(file, max_pixels)?;
    let orientation = decoder.orientation().unwrap_or(Orientation::NoTransforms);
    let profile = decoder.icc_profile().ok().flatten();
    let jpeg = (format == ImageFormat::Jpeg).then(|| std::fs::read(file));
    let jpeg = jpeg.and_then(Result::ok);
    let whole = decoder.dimensions();
    let size = size_of(whole, format, max_pixels)?;
    let tolerantly =
        || DynamicImage::from_decoder(decoder).map_err(|error| refusal(&error, max_pixels));
    let (picture, is_damaged) = match jpeg.as_deref() {
        Some(bytes) if size != whole => {
            let smaller = jpeg::reduced(bytes, size, max_pixels).map_err(|why| {
                let (width, height) = whole;
                RenderError::Limit(format!(
                    "failed to downscale a {width}×{height} JPEG to the limit of {max_pixels} pixels: {why}"
                ))
            })?;
            (smaller.picture, smaller.is_damaged)
        }
        bytes => match bytes.map_or(Strictly::Unknown, strictly) {
            Strictly::Whole(picture) => (picture, false),
            Strictly::Damaged => (tolerantly()?, true),
            Strictly::Unknown => (tolerantly()?, false),
        },
    };
    let mut decoded = Decoded::new(picture, profile, jpeg.as_deref());
    decoded.orientation = orientation;
    decoded.is_damaged = is_damaged;
    Ok(decoded)
}

/// A decoder whose header is read and within limits.
fn open(file: &Path, max_pixels: u64) -> Result<(Box<dyn ImageDecoder>, ImageFormat), RenderError> {
    let unreadable =
        |error: std::io::Error| RenderError::Picture(format!("file access failed: {error}"));
    let bytes = apng::with_end(file).map_err(unreadable)?;
    let reader = limited(bytes, max_pixels).map_err(unreadable)?;
    let Some(format) = reader.format().filter(|format| is_supported(*format)) else {
        return Err(RenderError::Picture(unread(file)));
    };
    let decoder: Box<dyn ImageDecoder> = match reader.into_decoder() {
        Ok(decoder) => Box::new(decoder),
        Err(error @ ImageError::Unsupported(_)) if format == ImageFormat::Tiff => {
            if let Some(decoder) = grey_alpha_tiff::open(file) {
                Box::new(decoder)
            } else {
                let decoder =
                    ycbcr_tiff::open(file, max_pixels).and_then(|found| found.ok_or(error));
                Box::new(decoder.map_err(|error| refusal(&error, max_pixels))?)
            }
        }
        Err(error) => return Err(refusal(&error, max_pixels)),
    };
    size_of(decoder.dimensions(), format, max_pixels)?;
    Ok((decoder, format))
}

/// Refuses a picture without pixels and one with too many.
fn within((width, height): (u32, u32), max_pixels: u64) -> Result<(), RenderError> {
    let pixels = u64::from(width) * u64::from(height);
    if pixels > max_pixels {
        return Err(RenderError::Limit(format!(
            "image size {width}×{height} is {pixels} pixels; the maximum is {max_pixels}"
        )));
    }
    if pixels == 0 {
        return Err(RenderError::Picture("the image is empty".to_owned()));
    }
    Ok(())
}

/// Why a file is not shown: the name of a kind that is known and not read.
fn unread(file: &Path) -> String {
    const FORMATS: &str = "PNG, JPEG, WebP, GIF, TIFF, BMP, AVIF, HEIC or SVG";
    let head = head(file);
    match file_kind::search::unsupported(&head) {
        Some(message) => message.to_owned(),
        None if head.starts_with(b"\x1f\x8b") => {
            format!("gzip-compressed images are not supported; use {FORMATS}")
        }
        None => format!("unrecognised image format; use {FORMATS}"),
    }
}

fn limited<R: Read + Seek + std::io::BufRead>(
    bytes: R,
    max_pixels: u64,
) -> std::io::Result<ImageReader<R>> {
    let mut reader = ImageReader::new(bytes).with_guessed_format()?;
    let mut limits = Limits::default();
    limits.max_alloc = Some(max_pixels.saturating_mul(BYTES_A_PIXEL));
    reader.limits(limits);
    Ok(reader)
}

fn is_supported(format: ImageFormat) -> bool {
    matches!(
        format,
        ImageFormat::Png
            | ImageFormat::Jpeg
            | ImageFormat::WebP
            | ImageFormat::Tiff
            | ImageFormat::Bmp
    )
}

fn turns_sideways(orientation: Orientation) -> bool {
    matches!(
        orientation,
        Orientation::Rotate90
            | Orientation::Rotate270
            | Orientation::Rotate90FlipH
            | Orientation::Rotate270FlipH
    )
}

fn refusal(error: &ImageError, max_pixels: u64) -> RenderError {
    match error {
        ImageError::Limits(_) => RenderError::Limit(format!(
            "decoding the image exceeds the limit of {} bytes of memory; downscale it",
            max_pixels.saturating_mul(BYTES_A_PIXEL)
        )),
        ImageError::Unsupported(_) => {
            RenderError::Picture(format!("{error}; convert the image to PNG"))
        }
        ImageError::Decoding(_)
        | ImageError::Encoding(_)
        | ImageError::Parameter(_)
        | ImageError::IoError(_) => RenderError::Picture(error.to_string()),
    }
}

#[cfg(test)]
mod tests;
