//! YCbCr TIFF (TIFF 6.0, section 21), which the `image` crate rejects. The directory is relabelled as RGB, or as grey if
//! the chroma is subsampled, so that the crate decompresses the samples. They are converted here.

use std::fs::File;
use std::io::{Cursor, Read as _};
use std::path::Path;

use image::metadata::Orientation;
use image::{ColorType, DynamicImage, ImageDecoder, ImageResult};

const WIDTH: u32 = 256;
const HEIGHT: u32 = 257;
const BITS_PER_SAMPLE: u32 = 258;
const COMPRESSION: u32 = 259;
const PHOTOMETRIC: u32 = 262;
const SAMPLES_PER_PIXEL: u32 = 277;
const ROWS_PER_STRIP: u32 = 278;
const PLANAR_CONFIGURATION: u32 = 284;
const PREDICTOR: u32 = 317;
const TILE_WIDTH: u32 = 322;
const TILE_HEIGHT: u32 = 323;
const COEFFICIENTS: u32 = 529;
const SUBSAMPLING: u32 = 530;
const REFERENCE_BLACK_WHITE: u32 = 532;

const PHOTOMETRIC_GREY: u32 = 1;
const PHOTOMETRIC_RGB: u32 = 2;
const PHOTOMETRIC_YCBCR: u32 = 6;
const COMPRESSION_JPEG: u32 = 7;
const TYPE_SHORT: u32 = 3;
const TYPE_LONG: u32 = 4;
const TYPE_RATIONAL: u32 = 5;

/// Bytes of a file that are read.
const MAX_BYTES: u64 = 256 << 20;

/// A file's bytes, with access to the fields of its first directory.
struct Tiff(Vec<u8>);

impl Tiff {
    fn read(&self, at: usize, width: usize) -> Option<u32> {
        let bytes = self.0.get(at..at + width)?.iter();
        let append = |number: u32, byte: &u8| (number << 8) | u32::from(*byte);
        Some(if self.0.starts_with(b"MM") {
            bytes.fold(0, append)
        } else {
            bytes.rfold(0, append)
        })
    }

    fn entry(&self, tag: u32) -> Option<usize> {
        let directory = self.read(4, 4)? as usize;
        (0..self.read(directory, 2)? as usize)
            .map(|index| directory + 2 + 12 * index)
            .find(|&at| self.read(at, 2) == Some(tag))
    }

    /// Integer `index` of a field. A rational counts as two.
    fn get(&self, tag: u32, index: usize) -> Option<u32> {
        let entry = self.entry(tag)?;
        let count = self.read(entry + 4, 4)? as usize;
        let (width, length) = match self.read(entry + 2, 2)? {
            TYPE_SHORT => (2, count * 2),
            TYPE_LONG => (4, count * 4),
            TYPE_RATIONAL => (4, count * 8),
            _ => return None,
        };
        let start = if length <= 4 {
            entry + 8
        } else {
            self.read(entry + 8, 4)? as usize
        };
        self.read(start + index * width, width)
            .filter(|_| index * width < length)
    }

    fn rationals<const N: usize>(&self, tag: u32) -> Option<[f64; N]> {
        let mut values = [0.0; N];
        for (index, value) in values.iter_mut().enumerate() {
            let denominator = self.get(tag, 2 * index + 1).filter(|&number| number > 0)?;
            *value = f64::from(self.get(tag, 2 * index)?) / f64::from(denominator);
        }
        Some(values)
    }

    /// Replaces a field with one integer.
    fn set(&mut self, tag: u32, value: u32) -> Option<()> {
        let entry = self.entry(tag)?;
        let is_big_endian = self.0.starts_with(b"MM");
        for (offset, width, number) in [(2, 2, TYPE_LONG), (4, 4, 1), (8, 4, value)] {
            let bytes = self.0.get_mut(entry + offset..entry + offset + width)?;
            bytes.copy_from_slice(&number.to_le_bytes()[..width]);
            if is_big_endian {
                bytes.reverse();
            }
        }
        Some(())
    }

    /// `None`: the image is not YCbCr, or has an unsupported layout.
    fn relabel(&mut self) -> Option<Layout> {
        let format = [PHOTOMETRIC, SAMPLES_PER_PIXEL, BITS_PER_SAMPLE].map(|tag| self.get(tag, 0));
        if format != [PHOTOMETRIC_YCBCR, 3, 8].map(Some) {
            return None;
        }
        let block = match self.get(COMPRESSION, 0) {
            // The JPEG decoder upsamples.
            Some(COMPRESSION_JPEG) => [1, 1],
            _ => [0, 1].map(|axis| self.get(SUBSAMPLING, axis).unwrap_or(2)),
        };
        let layout = Layout {
            width: self.get(WIDTH, 0)?,
            height: self.get(HEIGHT, 0)?,
            block,
            weights: self
                .rationals(COEFFICIENTS)
                .unwrap_or([0.299, 0.587, 0.114]),
            levels: self
                .rationals(REFERENCE_BLACK_WHITE)
                .unwrap_or([0.0, 255.0, 128.0, 255.0, 128.0, 255.0]),
        };
        if block == [1, 1] {
            self.set(PHOTOMETRIC, PHOTOMETRIC_RGB)?;
            return Some(layout);
        }
        let storage = [PLANAR_CONFIGURATION, PREDICTOR].map(|tag| self.get(tag, 0).unwrap_or(1));
        if storage != [1, 1] || !matches!(block, [1 | 2 | 4, 1 | 2 | 4]) {
            return None;
        }
        let [columns, rows] = block;
        self.set(PHOTOMETRIC, PHOTOMETRIC_GREY)?;
        self.set(SAMPLES_PER_PIXEL, 1)?;
        self.set(BITS_PER_SAMPLE, 8)?;
        for tag in [WIDTH, TILE_WIDTH] {
            if let Some(width) = self.get(tag, 0) {
                self.set(
                    tag,
                    width.div_ceil(columns).checked_mul(columns * rows + 2)?,
                )?;
            }
        }
        for tag in [HEIGHT, TILE_HEIGHT, ROWS_PER_STRIP] {
            if let Some(height) = self.get(tag, 0) {
                self.set(tag, height.div_ceil(rows))?;
            }
        }
        Some(layout)
    }
}

struct Layout {
    width: u32,
    height: u32,
    /// The columns and rows of a block. Its luma samples are followed by one Cb and one Cr.
    block: [u32; 2],
    /// The shares of red, green and blue in luma.
    weights: [f64; 3],
    /// The codes of zero and of the maximum, for Y, Cb and Cr.
    levels: [f64; 6],
}

impl Layout {
    fn sample_count(&self) -> Option<u64> {
        let [columns, rows] = self.block;
        let blocks =
            u64::from(self.width.div_ceil(columns)) * u64::from(self.height.div_ceil(rows));
        blocks.checked_mul(u64::from(columns * rows + 2))
    }

    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "the cast saturates"
    )]
    fn rgb(&self, codes: [u8; 3]) -> [u8; 3] {
        let level = |index: usize| {
            let zero = self.levels[2 * index];
            (f64::from(codes[index]) - zero) / (self.levels[2 * index + 1] - zero)
        };
        let [red_weight, green_weight, blue_weight] = self.weights;
        let luma = 255.0 * level(0);
        let blue = luma + 254.0 * level(1) * (1.0 - blue_weight);
        let red = luma + 254.0 * level(2) * (1.0 - red_weight);
        let green = (luma - red_weight * red - blue_weight * blue) / green_weight;
        [red, green, blue].map(|value: f64| (value + 0.5) as u8)
    }
}

pub(super) struct Decoder {
    samples: Box<dyn ImageDecoder>,
    layout: Layout,
}

/// `None`: the file is another kind of TIFF.
pub(super) fn open(file: &Path, max_pixels: u64) -> ImageResult<Option<Decoder>> {
    let mut tiff = Tiff(Vec::new());
    File::open(file)?.take(MAX_BYTES).read_to_end(&mut tiff.0)?;
    let Some(layout) = tiff.relabel() else {
        return Ok(None);
    };
    let reader = super::limited(Cursor::new(tiff.0), max_pixels)?;
    let samples: Box<dyn ImageDecoder> = Box::new(reader.into_decoder()?);
    // They differ if the directory has a field twice.
    let is_consistent = layout.sample_count() == Some(samples.total_bytes());
    Ok(is_consistent.then_some(Decoder { samples, layout }))
}

impl ImageDecoder for Decoder {
    fn dimensions(&self) -> (u32, u32) {
        (self.layout.width, self.layout.height)
    }

    fn color_type(&self) -> ColorType {
        ColorType::Rgb8
    }

    fn icc_profile(&mut self) -> ImageResult<Option<Vec<u8>>> {
        self.samples.icc_profile()
    }

    fn orientation(&mut self) -> ImageResult<Orientation> {
        self.samples.orientation()
    }

    fn read_image(self, out: &mut [u8]) -> ImageResult<()> {
        let samples = DynamicImage::from_decoder(self.samples)?.into_bytes();
        let width = self.layout.width as usize;
        let [columns, rows] = self.layout.block.map(|side| side as usize);
        let lumas = columns * rows;
        for (y, line) in out.chunks_exact_mut(width * 3).enumerate() {
            let first_block = y / rows * width.div_ceil(columns);
            for (x, pixel) in line.as_chunks_mut::<3>().0.iter_mut().enumerate() {
                let block = &samples[(first_block + x / columns) * (lumas + 2)..];
                let luma = block[y % rows * columns + x % columns];
                *pixel = self.layout.rgb([luma, block[lumas], block[lumas + 1]]);
            }
        }
        Ok(())
    }

    fn read_image_boxed(self: Box<Self>, out: &mut [u8]) -> ImageResult<()> {
        (*self).read_image(out)
    }
}
