//! Grey TIFF with alpha, which the `image` crate rejects.

use std::fs::File;
use std::io::BufReader;
use std::path::Path;

use image::error::DecodingError;
use image::metadata::Orientation;
use image::{ColorType, ImageDecoder, ImageError, ImageFormat, ImageResult};
use tiff::decoder::Decoder;
use tiff::tags::Tag;

/// Values of `ExtraSamples`.
const PREMULTIPLIED: u16 = 1;
const STRAIGHT: u16 = 2;

pub(super) struct GreyAlpha {
    decoder: Decoder<BufReader<File>>,
    size: (u32, u32),
    color: ColorType,
    is_premultiplied: bool,
    orientation: Orientation,
}

/// `None`: the file is another kind of TIFF.
pub(super) fn open(file: &Path) -> Option<GreyAlpha> {
    let mut decoder = Decoder::new(BufReader::new(File::open(file).ok()?)).ok()?;
    let color = match decoder.colortype().ok()? {
        tiff::ColorType::Multiband {
            bit_depth: 8,
            num_samples: 2,
        } => ColorType::La8,
        tiff::ColorType::Multiband {
            bit_depth: 16,
            num_samples: 2,
        } => ColorType::La16,
        _ => return None,
    };
    let mut first = |tag: Tag| {
        decoder
            .find_tag_unsigned_vec::<u16>(tag)
            .ok()??
            .first()
            .copied()
    };
    // Black is zero, and the samples are interleaved, unsigned integers.
    if [
        Tag::PhotometricInterpretation,
        Tag::PlanarConfiguration,
        Tag::SampleFormat,
    ]
    .into_iter()
    .any(|tag| first(tag).unwrap_or(1) != 1)
    {
        return None;
    }
    let alpha = first(Tag::ExtraSamples).unwrap_or(STRAIGHT);
    let orientation =
        first(Tag::Orientation).and_then(|code| Orientation::from_exif(code.try_into().ok()?));
    matches!(alpha, PREMULTIPLIED | STRAIGHT).then_some(GreyAlpha {
        size: decoder.dimensions().ok()?,
        decoder,
        color,
        is_premultiplied: alpha == PREMULTIPLIED,
        orientation: orientation.unwrap_or(Orientation::NoTransforms),
    })
}

impl ImageDecoder for GreyAlpha {
    fn dimensions(&self) -> (u32, u32) {
        self.size
    }

    fn color_type(&self) -> ColorType {
        self.color
    }

    fn orientation(&mut self) -> ImageResult<Orientation> {
        Ok(self.orientation)
    }

    fn read_image(mut self, pixels: &mut [u8]) -> ImageResult<()> {
        self.decoder.read_image_bytes(pixels).map_err(|error| {
            ImageError::Decoding(DecodingError::new(ImageFormat::Tiff.into(), error))
        })?;
        if self.is_premultiplied && self.color == ColorType::La8 {
            for [grey, alpha] in pixels.as_chunks_mut().0 {
                *grey = straight((*grey).into(), (*alpha).into()).to_be_bytes()[0];
            }
        } else if self.is_premultiplied {
            for [grey, alpha] in pixels.as_chunks_mut::<2>().0.as_chunks_mut().0 {
                *grey =
                    straight(u16::from_ne_bytes(*grey), u16::from_ne_bytes(*alpha)).to_ne_bytes();
            }
        }
        Ok(())
    }

    fn read_image_boxed(self: Box<Self>, pixels: &mut [u8]) -> ImageResult<()> {
        (*self).read_image(pixels)
    }
}

/// `grey` over `alpha`, in 16 bits.
fn straight(grey: u16, alpha: u16) -> u16 {
    u16::try_from(u32::from(grey) * u32::from(u16::MAX) / u32::from(alpha.max(1)))
        .unwrap_or(u16::MAX)
}
