//! JPEG files beyond what the `image` crate's decoder reports: whether all of a picture is
//! there, and the inks of those of four.

mod reduced;

use std::io::Cursor;

use image::{DynamicImage, GrayImage, RgbImage};
use zune_core::colorspace::ColorSpace;
use zune_core::options::DecoderOptions;
use zune_jpeg::JpegDecoder;

pub(super) use reduced::{reduced, reduced_size};

/// Every side of a JPEG is at most this; limits on pixels are the caller's.
const LONGEST_SIDE: usize = u16::MAX as usize;
/// What a strict decoder refuses and no pixel is lost by.
const HARMLESS: &str = "Extra bytes between headers";
const END_OF_IMAGE: [u8; 2] = [0xff, 0xd9];

/// How a JPEG decodes when nothing is concealed.
pub(super) enum Strictly {
    /// Every pixel is there.
    Whole(DynamicImage),
    /// It ends too early, or its data contradicts itself: what a tolerant decoder gives is partly made
    /// up.
    Damaged,
    /// The strict decoder does not decide: the fault concerns no pixel.
    Unknown,
}

fn options() -> DecoderOptions {
    DecoderOptions::default()
        .set_strict_mode(false)
        .set_max_width(LONGEST_SIDE)
        .set_max_height(LONGEST_SIDE)
}

/// Decodes a picture, and converts inks to RGB without a profile.
pub(super) fn strictly(file: &[u8]) -> Strictly {
    let decoded = decode(file);
    if !matches!(decoded, Strictly::Damaged) || file.ends_with(&END_OF_IMAGE) {
        return decoded;
    }
    match (decode(&padded(file, 0)), decode(&padded(file, 0xaa))) {
        (Strictly::Whole(one), Strictly::Whole(other)) if one == other => Strictly::Whole(one),
        _ => Strictly::Damaged,
    }
}

/// A file without an end marker, with some `byte`s and the marker. If it lacks nothing else, no pixel depends on `byte`.
fn padded(file: &[u8], byte: u8) -> Vec<u8> {
    let data = file.strip_suffix(&[0xff]).unwrap_or(file);
    [data, &[byte; 64], &END_OF_IMAGE].concat()
}

fn decode(file: &[u8]) -> Strictly {
    // Headers are read tolerantly, because their oddities lose no pixel.
    let mut decoder = JpegDecoder::new_with_options(Cursor::new(file), options());
    if decoder.decode_headers().is_err() {
        return Strictly::Unknown;
    }
    let wanted = match decoder.input_colorspace() {
        Some(ColorSpace::Luma) => ColorSpace::Luma,
        Some(ColorSpace::RGB | ColorSpace::YCbCr | ColorSpace::CMYK | ColorSpace::YCCK) => {
            ColorSpace::RGB
        }
        _ => return Strictly::Unknown,
    };
    let options = options()
        .set_strict_mode(true)
        .jpeg_set_out_colorspace(wanted);
    decoder.set_options(options);
    let samples = match decoder.decode() {
        Ok(samples) => samples,
        Err(error) if error.to_string().contains(HARMLESS) => return Strictly::Unknown,
        Err(_) => return Strictly::Damaged,
    };
    let picture = decoder.dimensions().and_then(|(width, height)| {
        let (width, height) = (u32::try_from(width).ok()?, u32::try_from(height).ok()?);
        match wanted {
            ColorSpace::Luma => GrayImage::from_raw(width, height, samples).map(Into::into),
            _ => RgbImage::from_raw(width, height, samples).map(Into::into),
        }
    });
    picture.map_or(Strictly::Unknown, Strictly::Whole)
}

/// Width, height and inks (how much of each is put on) of a JPEG of four inks.
pub(super) fn inks(file: &[u8]) -> Option<(u32, u32, Vec<u8>)> {
    let mut headers = JpegDecoder::new(Cursor::new(file));
    headers.decode_headers().ok()?;
    let stored = headers.input_colorspace()?;
    let options = options().jpeg_set_out_colorspace(stored);
    let mut decoder = JpegDecoder::new_with_options(Cursor::new(file), options);
    let mut samples = decoder.decode().ok()?;
    let (width, height) = decoder.dimensions()?;
    match stored {
        ColorSpace::CMYK => {}
        ColorSpace::YCCK => samples.chunks_exact_mut(4).for_each(without_differences),
        _ => return None,
    }
    // Adobe's writers, whose JPEGs of inks all others follow, store how much ink is left out.
    for sample in &mut samples {
        *sample = 255 - *sample;
    }
    Some((
        u32::try_from(width).ok()?,
        u32::try_from(height).ok()?,
        samples,
    ))
}

/// Luma and colour differences of the first three inks (ITU-T T.871) as those inks.
fn without_differences(pixel: &mut [u8]) {
    let &mut [luma, blue, red, _] = pixel else {
        return;
    };
    let [luma, blue, red] = [luma, blue, red].map(i32::from);
    let (blue, red) = (blue - 128, red - 128);
    // The factors 1.402, 0.344136, 0.714136 and 1.772 in parts of 65,536.
    let part = |sum: i32| (sum + 32_768) >> 16;
    let inks = [
        luma + part(91_881 * red),
        luma - part(22_554 * blue + 46_802 * red),
        luma + part(116_130 * blue),
    ];
    for (stored, ink) in pixel.iter_mut().zip(inks) {
        // An ink is what its complement leaves out.
        *stored = 255 - u8::try_from(ink.clamp(0, 255)).unwrap_or(0);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn written(picture: &DynamicImage) -> Vec<u8> {
        let mut bytes = Cursor::new(Vec::new());
        picture
            .write_to(&mut bytes, image::ImageFormat::Jpeg)
            .unwrap();
        bytes.into_inner()
    }

    fn noise(width: u32, height: u32) -> RgbImage {
        let mut state = 1_u32;
        RgbImage::from_fn(width, height, |_, _| {
            state = state.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
            let [_, blue, green, red] = state.to_le_bytes();
            image::Rgb([red, green, blue])
        })
    }

    #[test]
    fn a_whole_picture_decodes_to_what_the_usual_decoder_gives() {
        let color = DynamicImage::from(noise(75, 50));
        for picture in [color.to_luma8().into(), color] {
            let file = written(&picture);
            let usual = image::load_from_memory(&file).unwrap();
            let Strictly::Whole(found) = strictly(&file) else {
                panic!("not whole");
            };
            assert_eq!(found, usual);
        }
    }

    #[test]
    fn a_picture_that_lacks_its_end_is_damaged() {
        let file = written(&noise(200, 150).into());
        for part in [50, 60, 90] {
            let cut = &file[..file.len() * part / 100];
            assert!(matches!(strictly(cut), Strictly::Damaged), "{part} %");
        }
    }

    #[test]
    fn a_picture_that_lacks_only_its_end_marker_is_whole() {
        let file = written(&noise(200, 150).into());
        let usual = image::load_from_memory(&file).unwrap();
        for lost in [1, 2] {
            let found = strictly(&file[..file.len() - lost]);
            assert!(
                matches!(found, Strictly::Whole(found) if found == usual),
                "{lost}"
            );
        }
    }

    #[test]
    fn a_truncated_picture_is_damaged_in_inks_and_after_odd_headers() {
        let picture = noise(200, 150);
        let inks = DynamicImage::from(picture.clone()).into_rgba8().into_raw();
        let inks = turbojpeg::Image {
            pixels: &*inks,
            width: 200,
            pitch: 800,
            height: 150,
            format: turbojpeg::PixelFormat::CMYK,
        };
        let ycck = turbojpeg::compress(inks, 90, turbojpeg::Subsamp::None).unwrap();
        let plain = written(&picture.into());
        // The JFIF header ends at byte 20.
        let odd = [&plain[..20], &[0; 9], &plain[20..]].concat();
        for file in [&*ycck, &*odd] {
            let usual = image::load_from_memory(file).unwrap();
            assert!(matches!(strictly(file), Strictly::Whole(found) if found == usual));
            assert!(matches!(
                strictly(&file[..file.len() / 2]),
                Strictly::Damaged
            ));
        }
    }

    #[test]
    fn a_reduced_picture_is_damaged_if_it_lacks_more_than_its_end_marker() {
        let file = written(&noise(200, 150).into());
        let at_half = |length: usize| reduced(&file[..length], (100, 75), 10_000).unwrap();
        let whole = at_half(file.len());
        assert!(!whole.is_damaged);
        let unmarked = at_half(file.len() - 2);
        assert!(!unmarked.is_damaged && unmarked.picture == whole.picture);
        for part in [50, 60, 90] {
            assert!(at_half(file.len() * part / 100).is_damaged, "{part} %");
        }
    }

    #[test]
    fn inks_coded_as_differences_come_back() {
        // Gray differences leave luma in all three; the complement is the ink as stored.
        let mut pixel = [200, 128, 128, 7];
        without_differences(&mut pixel);
        assert_eq!(pixel, [55, 55, 55, 7]);
    }
}
