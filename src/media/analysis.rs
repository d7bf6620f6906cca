//! Small copies of frames, for face and cut detection. They take a few samples per pixel, so their cost does not depend on
//! the frame's size.

use super::{Frame, MediaError, PixelFormat, Plane, stills};

/// A frame in the same format at another size.
///
/// # Errors
/// When the frame is incomplete.
pub fn resized(frame: &Frame, size: [u32; 2]) -> Result<Frame, MediaError> {
    let planes = (0..frame.planes.len()).map(|index| resized_plane(frame, index, size));
    Ok(Frame {
        width: size[0],
        height: size[1],
        format: frame.format,
        planes: planes.collect::<Result<_, _>>()?,
    })
}

/// The luma of a frame at another size; of RGBA, the green channel.
///
/// # Errors
/// When the frame is incomplete.
pub fn luma(frame: &Frame, size: [u32; 2]) -> Result<Vec<u8>, MediaError> {
    let plane = resized_plane(frame, 0, size)?;
    Ok(match frame.format {
        PixelFormat::I420(_) => plane.data.into(),
        PixelFormat::Rgba => plane.data.iter().skip(1).step_by(4).copied().collect(),
    })
}

/// Three planes of `side` × `side` values from 0 to 255, in the order B, G, R, with the frame in their top left corner.
///
/// # Errors
/// When the frame is incomplete.
pub fn bgr_tensor(frame: &Frame, side: usize) -> Result<Vec<f32>, MediaError> {
    let rgba = stills::rgba(frame)?;
    let pixels = rgba.planes.first().ok_or_else(incomplete)?;
    let mut tensor = vec![0.0; 3 * side * side];
    for (plane, channel) in tensor.chunks_exact_mut(side * side).zip([2, 1, 0]) {
        for (values, row) in plane
            .chunks_exact_mut(side)
            .zip(pixels.data.chunks(pixels.stride))
        {
            let row = row.as_chunks::<4>().0.iter().take(rgba.width as usize);
            for (value, pixel) in values.iter_mut().zip(row) {
                *value = pixel[channel].into();
            }
        }
    }
    Ok(tensor)
}

fn incomplete() -> MediaError {
    MediaError::Engine("incomplete frame".into())
}

fn resized_plane(frame: &Frame, index: usize, size: [u32; 2]) -> Result<Plane, MediaError> {
    let plane = frame.planes.get(index).ok_or_else(incomplete)?;
    let channels = if frame.format == PixelFormat::Rgba {
        4
    } else {
        1
    };
    let subsampling = if index == 0 { 1 } else { 2 };
    let [from, to] = [[frame.width, frame.height], size]
        .map(|size| size.map(|side| side.div_ceil(subsampling).max(1) as usize));
    let data = if from[0] > 4 * to[0] {
        sampled::<4>(plane, channels, from, to)
    } else {
        sampled::<2>(plane, channels, from, to)
    };
    Ok(Plane {
        data: data.ok_or_else(incomplete)?.into(),
        stride: to[0] * channels,
    })
}

/// Each value is the mean of `TAPS` × `TAPS` samples that are spread evenly over its pixel.
fn sampled<const TAPS: usize>(
    plane: &Plane,
    channels: usize,
    from: [usize; 2],
    to: [usize; 2],
) -> Option<Vec<u8>> {
    let taps = |axis: usize, pixel: usize| -> [usize; TAPS] {
        std::array::from_fn(|tap| {
            (2 * (pixel * TAPS + tap) + 1) * from[axis] / (2 * TAPS * to[axis])
        })
    };
    let offsets: Vec<[usize; TAPS]> = (0..to[0] * channels)
        .map(|value| taps(0, value / channels).map(|column| column * channels + value % channels))
        .collect();
    let mut data = Vec::with_capacity(offsets.len() * to[1]);
    let mut sums = vec![0; offsets.len()];
    for y in 0..to[1] {
        sums.fill(0);
        for row in taps(1, y) {
            let row = plane
                .data
                .get(row * plane.stride..)?
                .get(..from[0] * channels)?;
            for (sum, offsets) in sums.iter_mut().zip(&offsets) {
                *sum += offsets
                    .iter()
                    .map(|offset| usize::from(row[*offset]))
                    .sum::<usize>();
            }
        }
        data.extend(
            sums.iter()
                .map(|sum| u8::try_from(sum / (TAPS * TAPS)).unwrap_or(u8::MAX)),
        );
    }
    Some(data)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_tensor_has_the_means_in_bgr_planes_with_padding() {
        let frame = Frame {
            width: 2,
            height: 1,
            format: PixelFormat::Rgba,
            planes: vec![Plane {
                data: vec![10, 20, 30, 255, 30, 40, 50, 255].into(),
                stride: 8,
            }],
        };
        assert_eq!(luma(&frame, [2, 2]).unwrap(), [20, 40, 20, 40]);
        let tensor = bgr_tensor(&resized(&frame, [1, 1]).unwrap(), 2).unwrap();
        assert_eq!(
            tensor,
            [40.0, 30.0, 20.0]
                .map(|value| [value, 0.0, 0.0, 0.0])
                .concat()
        );
        let grey = bgr_tensor(&resized(&Frame::grey(101, 7), [3, 3]).unwrap(), 3).unwrap();
        assert_eq!(grey, [130.0; 27]);
    }
}
