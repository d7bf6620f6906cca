//! Photographs of more pixels than allowed, decoded at a half, a quarter or an eighth of their size: the
//! transform that JPEG is made of gives smaller pictures at once.

use std::io::Cursor;

use image::{DynamicImage, GrayImage, RgbImage};
use jpeg_decoder::{CodingProcess, Decoder, Error, PixelFormat};

use super::padded;

/// Bytes that are held for each pixel of a progressive picture until all of it was read.
const HELD: u64 = 6;
/// Most bytes that are held so, for each pixel of the limit.
const MOST_HELD: u64 = 16;

/// The size at which a JPEG of `width` × `height` has at most `max_pixels`; `None` if it has more even at
/// an eighth.
pub(crate) fn reduced_size((width, height): (u32, u32), max_pixels: u64) -> Option<(u32, u32)> {
    let sizes = [1, 2, 4, 8].map(|part| (width.div_ceil(part), height.div_ceil(part)));
    let fits = |&(width, height): &(u32, u32)| u64::from(width) * u64::from(height) <= max_pixels;
    sizes.into_iter().find(fits)
}

/// The result of [`reduced`].
pub(crate) struct Reduced {
    pub(crate) picture: DynamicImage,
    /// Whether the file is truncated, so that a part of the picture is made up.
    pub(crate) is_damaged: bool,
}

/// A JPEG decoded at `size`, one of those that [`reduced_size`] gives.
///
/// # Errors
/// A sentence when it is corrupt, of four inks, or would take too much memory.
pub(crate) fn reduced(file: &[u8], size: (u32, u32), max_pixels: u64) -> Result<Reduced, String> {
    let decoded = |file: &[u8]| decode(file, size, max_pixels);
    let (picture, is_damaged) = match decoded(file) {
        Err(Error::Io(_)) => {
            let picture = decoded(&padded(file, 0));
            let is_damaged = decoded(&padded(file, 0xaa)).ok().as_ref() != picture.as_ref().ok();
            (picture, is_damaged)
        }
        other => (other, false),
    };
    let picture = picture.map_err(|error| match error {
        Error::Format(cause) => cause,
        other => other.to_string(),
    })?;
    Ok(Reduced {
        picture,
        is_damaged,
    })
}

fn decode(file: &[u8], size: (u32, u32), max_pixels: u64) -> Result<DynamicImage, Error> {
    let mut decoder = Decoder::new(Cursor::new(file));
    let most = usize::try_from(max_pixels.saturating_mul(4)).unwrap_or(usize::MAX);
    decoder.set_max_decoding_buffer_size(most);
    let side = |length: u32| u16::try_from(length).unwrap_or(u16::MAX);
    let refusal = |cause: &str| Error::Format(cause.to_owned());
    decoder.read_info()?;
    let whole = decoder.info().ok_or_else(|| refusal("missing header"))?;
    let pixels = u64::from(whole.width) * u64::from(whole.height);
    let is_held = whole.coding_process == CodingProcess::DctProgressive;
    if is_held && pixels.saturating_mul(HELD) > max_pixels.saturating_mul(MOST_HELD) {
        return Err(Error::Format(format!(
            "a progressive JPEG may have at most {} pixels; save it as baseline",
            max_pixels.saturating_mul(MOST_HELD) / HELD
        )));
    }
    let (width, height) = decoder.scale(side(size.0), side(size.1))?;
    let samples = decoder.decode()?;
    let (width, height) = (width.into(), height.into());
    let picture = match whole.pixel_format {
        PixelFormat::L8 => GrayImage::from_raw(width, height, samples).map(Into::into),
        PixelFormat::RGB24 => RgbImage::from_raw(width, height, samples).map(Into::into),
        PixelFormat::L16 | PixelFormat::CMYK32 => None,
    };
    picture.ok_or_else(|| refusal("this colour format can only be decoded at full size"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_photograph_beyond_the_limit_is_halved_until_it_fits() {
        assert_eq!(reduced_size((100, 50), 5000), Some((100, 50)));
        assert_eq!(reduced_size((101, 50), 5000), Some((51, 25)));
        assert_eq!(reduced_size((800, 800), 10_000), Some((100, 100)));
        assert_eq!(reduced_size((900, 900), 10_000), None);
        let picture = RgbImage::from_fn(101, 50, |x, _| {
            image::Rgb(if x < 50 { [255, 0, 0] } else { [0, 0, 255] })
        });
        let mut bytes = Cursor::new(Vec::new());
        picture
            .write_to(&mut bytes, image::ImageFormat::Jpeg)
            .unwrap();
        let half = reduced(&bytes.into_inner(), (51, 25), 5000)
            .unwrap()
            .picture
            .into_rgb8();
        assert_eq!(half.dimensions(), (51, 25));
        let [left, right] = [2, 48].map(|x| half.get_pixel(x, 12).0);
        assert!(left[0] > 240 && left[2] < 15 && right[0] < 15 && right[2] > 240);
    }
}
