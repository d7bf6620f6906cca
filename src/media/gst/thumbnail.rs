//! Chooses, scales and encodes the thumbnail of an output.

use framelane_types::FrameRange;
use image::RgbaImage;
use shaders::cpu::{Axis, Rows};
use shaders::programs::composite::cpu::{pack, unpack};

use crate::{Frame, MediaError, PixelFormat, Plane, stills};

/// Longer side in pixels. Smaller outputs are not enlarged.
const MAX_SIDE: u32 = 640;
const QUALITY: u8 = 85;
/// A frame whose luma spans less than this is blank or nearly faded out.
const MIN_CONTRAST: u32 = 64;
/// The latest frame that stands for the middle of the first segment.
const MAX_OFFSET: u64 = 30;

/// The first candidate frame with enough contrast, or else the best one. `decode` takes the index of a segment and the
/// offset of a frame in it.
pub(super) fn jpeg(
    ranges: &[FrameRange],
    mut decode: impl FnMut(usize, u64) -> Result<Frame, MediaError>,
) -> Result<Option<Vec<u8>>, MediaError> {
    let mut best = None;
    for (segment, offset) in candidates(ranges) {
        let image = scaled(&decode(segment, offset)?)?;
        let score @ (contrast, _) = contrast_and_peak(&image);
        if best.as_ref().is_none_or(|(best, _)| score > *best) {
            best = Some((score, image));
        }
        if contrast >= MIN_CONTRAST {
            break;
        }
    }
    best.map(|(_, image)| encoded(image)).transpose()
}

/// The thumbnail of the output's frame `index`, even if it is blank.
pub(super) fn jpeg_at(
    ranges: &[FrameRange],
    index: u64,
    decode: impl FnOnce(usize, u64) -> Result<Frame, MediaError>,
) -> Result<Vec<u8>, MediaError> {
    let segment = ranges
        .iter()
        .position(|range| (range.start..range.end).contains(&index));
    let segment =
        segment.ok_or_else(|| MediaError::Invalid(format!("the output has no frame {index}")))?;
    of_frame(&decode(segment, index - ranges[segment].start)?)
}

pub(super) fn of_frame(frame: &Frame) -> Result<Vec<u8>, MediaError> {
    encoded(scaled(frame)?)
}

fn encoded(image: RgbaImage) -> Result<Vec<u8>, MediaError> {
    let (width, height) = image.dimensions();
    let planes = vec![Plane {
        data: image.into_raw().into(),
        stride: width as usize * 4,
    }];
    let frame = Frame {
        width,
        height,
        format: PixelFormat::Rgba,
        planes,
    };
    stills::jpeg(&frame, QUALITY)
}

/// The keyframes that start the segments at a half, a quarter and three quarters, then frame 0, where fades and animations
/// start. Frames inside the first and last segment come last, because every frame before them must be decoded.
fn candidates(ranges: &[FrameRange]) -> Vec<(usize, u64)> {
    let mut candidates = Vec::new();
    for quarters in [2, 1, 3] {
        let segment = ranges.len() * quarters / 4;
        if segment > 0 && !candidates.contains(&(segment, 0)) {
            candidates.push((segment, 0));
        }
    }
    if let (Some(first), Some(last)) = (ranges.first(), ranges.last()) {
        candidates.extend([
            (0, 0),
            (0, MAX_OFFSET.min(first.count() / 2)),
            (ranges.len() - 1, last.count() * 3 / 4),
        ]);
    }
    candidates.dedup();
    candidates
}

/// The frame over black.
fn scaled(frame: &Frame) -> Result<RgbaImage, MediaError> {
    let frame = stills::rgba(frame)?;
    // It rejects an incomplete frame.
    stills::packed(&frame)?;
    let longer = frame.width.max(frame.height).max(MAX_SIDE);
    let scale = |side: u32| ((side * MAX_SIDE + longer / 2) / longer).max(1);
    let filter = |side: u32| {
        let step = f64::from(side) / f64::from(scale(side));
        Axis::tent(
            scale(side) as usize,
            (step / 2.0, step),
            step,
            (0, i64::from(side) - 1),
        )
    };
    let plane = frame.planes[0].clone();
    let size = (frame.width as usize, frame.height as usize);
    let full = Rows::new(size, 3, move |y, row| {
        unpack(&plane.data[y * plane.stride..], &mut row[..3]);
    });
    let mut rows = full
        .resample(filter(frame.width), filter(frame.height))
        .with_alpha();
    let mut row = rows.buffer();
    let mut image = RgbaImage::new(scale(frame.width), scale(frame.height));
    for (y, pixels) in image.chunks_exact_mut(rows.width * 4).enumerate() {
        rows.read(y, &mut row);
        pack(&row, pixels);
    }
    Ok(image)
}

/// The span and the maximum of the approximate luma.
fn contrast_and_peak(image: &RgbaImage) -> (u32, u32) {
    let (min, max) = image.pixels().fold((255, 0), |(min, max), pixel| {
        let [red, green, blue, _] = pixel.0.map(u32::from);
        let luma = (red + 2 * green + blue) / 4;
        (luma.min(min), luma.max(max))
    });
    (max.saturating_sub(min), max)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The frames that are decoded of an output whose segments have these contrasts.
    fn decoded(contrasts: &[u8]) -> Vec<(usize, u64)> {
        let ranges = vec![FrameRange { start: 0, end: 90 }; contrasts.len()];
        let mut decoded = Vec::new();
        let thumbnail = jpeg(&ranges, |segment, offset| {
            decoded.push((segment, offset));
            let data = [[0; 4], [contrasts[segment]; 4]].concat().into();
            Ok(Frame {
                width: 2,
                height: 1,
                format: PixelFormat::Rgba,
                planes: vec![Plane { data, stride: 8 }],
            })
        });
        assert_eq!(thumbnail.unwrap().is_none(), contrasts.is_empty());
        decoded
    }

    #[test]
    fn one_keyframe_is_decoded_unless_it_is_blank() {
        assert_eq!(decoded(&[200; 60]), [(30, 0)]);
        assert_eq!(decoded(&[200, 200, 9, 200]), [(2, 0), (1, 0)]);
        assert_eq!(decoded(&[0, 0]), [(1, 0), (0, 0), (0, 30), (1, 67)]);
        assert_eq!(decoded(&[200]), [(0, 0)]);
        assert_eq!(decoded(&[9]), [(0, 0), (0, 30), (0, 67)]);
        assert_eq!(decoded(&[]), []);
    }
}
