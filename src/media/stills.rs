//! One finished picture as a file of its own.

use std::borrow::Cow;

use framelane_timeline::Matrix;

use super::{Frame, MediaError, PixelFormat, Plane};

/// From this quality on, colours are kept in full size.
const FULL_COLORS: u8 = 90;
/// Most pixels a side that the JPEG library takes.
const JPEG_SIDE: u32 = 65_500;
/// What of this file changes the bytes of a render.
#[cfg(feature = "gst")]
pub(super) const REVISION: &str = "jpeg turbo 3, png 3, in segments";

/// Premultiplied RGBA as PNG, transparency kept. What is made in a hurry is larger.
///
/// # Errors
/// [`MediaError::Engine`] when the picture is not whole.
pub fn png(frame: &Frame, is_urgent: bool) -> Result<Vec<u8>, MediaError> {
    let whole = packed(frame)?;
    let texels = whole.as_chunks::<4>().0;
    let is_opaque = texels.iter().all(|[.., opacity]| *opacity == u8::MAX);
    let mut pixels;
    let color = if is_opaque {
        pixels = vec![0_u8; texels.len() * 3];
        for (pixel, [color @ .., _]) in pixels.as_chunks_mut::<3>().0.iter_mut().zip(texels) {
            *pixel = *color;
        }
        png::ColorType::Rgb
    } else {
        pixels = whole.into_owned();
        for [color @ .., opacity] in pixels.as_chunks_mut::<4>().0 {
            let opacity = u16::from(*opacity).max(1);
            for channel in color {
                let straight = (u16::from(*channel) * 255 + opacity / 2) / opacity;
                *channel = u8::try_from(straight).unwrap_or(u8::MAX);
            }
        }
        png::ColorType::Rgba
    };
    let failed =
        |error: png::EncodingError| MediaError::Engine(format!("failed to write PNG: {error}"));
    let mut bytes = Vec::new();
    let mut encoder = png::Encoder::new(&mut bytes, frame.width, frame.height);
    encoder.set_color(color);
    if is_urgent {
        encoder.set_compression(png::Compression::Fast);
    } else if is_photographic(&pixels, frame.width as usize * color.samples()) {
        // Half the time for about 3 % more bytes. Gradients would grow by a fifth or more.
        encoder.set_deflate_compression(png::DeflateCompression::Level(5));
        encoder.set_filter(png::Filter::Adaptive);
    } else {
        encoder.set_compression(png::Compression::Balanced);
    }
    encoder.set_source_srgb(png::SrgbRenderingIntent::Perceptual);
    let mut writer = encoder.write_header().map_err(failed)?;
    writer.write_image_data(&pixels).map_err(failed)?;
    writer.finish().map_err(failed)?;
    Ok(bytes)
}

/// Whether fine detail dominates the size of a PNG, so that a long search for matches gains little.
fn is_photographic(pixels: &[u8], stride: usize) -> bool {
    /// Prime, so that the sampled rows do not follow a grid in the image.
    const ROW_STEP: usize = 13;
    const MIN_PERCENT: usize = 3;
    let rows = pixels.chunks_exact(stride);
    let mut sampled = 0;
    let mut detailed = 0;
    for (above, below) in rows.clone().zip(rows.skip(1)).step_by(ROW_STEP) {
        let steps = above.iter().zip(below).map(|(a, b)| a.abs_diff(*b));
        // Gradients have smaller steps, and the edges of text and shapes larger ones.
        detailed += steps.filter(|step| (2..16).contains(step)).count();
        sampled += stride;
    }
    detailed * 100 > sampled * MIN_PERCENT
}

/// Premultiplied RGBA over black as JPEG of `quality` 1–100.
///
/// # Errors
/// [`MediaError::Engine`] when the picture is not whole; [`MediaError::Limit`] for a side of more than 65,500 pixels.
pub fn jpeg(frame: &Frame, quality: u8) -> Result<Vec<u8>, MediaError> {
    let pixels = packed(frame)?;
    if frame.width.max(frame.height) > JPEG_SIDE {
        let reason = format!("JPEG width and height are limited to {JPEG_SIDE} pixels");
        return Err(MediaError::Limit(reason));
    }
    let colors = if quality >= FULL_COLORS {
        turbojpeg::Subsamp::None
    } else {
        turbojpeg::Subsamp::Sub2x2
    };
    let picture = turbojpeg::Image {
        pixels: &*pixels,
        width: frame.width as usize,
        pitch: frame.width as usize * 4,
        height: frame.height as usize,
        format: turbojpeg::PixelFormat::RGBX,
    };
    let written = turbojpeg::Compressor::new().and_then(|mut encoder| {
        encoder.set_quality(quality.clamp(1, 100).into())?;
        encoder.set_subsamp(colors)?;
        encoder.compress_to_vec(picture)
    });
    written.map_err(|error| MediaError::Engine(format!("failed to write JPEG: {error}")))
}

/// The rows without what pads them.
pub(crate) fn packed(frame: &Frame) -> Result<Cow<'_, [u8]>, MediaError> {
    let (row, rows) = (frame.width as usize * 4, frame.height as usize);
    let broken = || MediaError::Engine("incomplete RGBA frame".into());
    let mut planes = frame.planes.iter();
    let plane = planes.next().filter(|_| frame.format == PixelFormat::Rgba);
    let plane = plane.filter(|_| row * rows > 0).ok_or_else(broken)?;
    if plane.stride == row {
        let pixels = plane.data.get(..row * rows).ok_or_else(broken)?;
        return Ok(Cow::Borrowed(pixels));
    }
    let mut pixels = Vec::with_capacity(row * rows);
    for line in plane.data.chunks(plane.stride.max(1)).take(rows) {
        pixels.extend_from_slice(line.get(..row).ok_or_else(broken)?);
    }
    if pixels.len() == row * rows {
        Ok(Cow::Owned(pixels))
    } else {
        Err(broken())
    }
}

/// The first `length` samples of row `y`.
fn row(plane: &Plane, y: usize, length: usize) -> Option<&[u8]> {
    plane.data.get(plane.stride * y..)?.get(..length)
}

/// A finished picture as premultiplied RGBA, whatever its encoder takes.
///
/// # Errors
/// [`MediaError::Engine`] when the picture is not whole.
pub fn rgba(frame: &Frame) -> Result<Frame, MediaError> {
    let PixelFormat::I420(color) = frame.format else {
        return Ok(frame.clone());
    };
    let (black, luma_gain, chroma_gain) = if color.full_range {
        (0.0, 1.0, 1.0)
    } else {
        (16.0, 255.0 / 219.0, 255.0 / 224.0)
    };
    let [red_v, green_u, green_v, blue_u] = chroma_weights(color.matrix);
    let wrong = || MediaError::Engine("incomplete frame".into());
    let [luma, u, v] = frame.planes.as_slice() else {
        return Err(wrong());
    };
    let (width, height) = (frame.width as usize, frame.height as usize);
    let (across, down) = (width.div_ceil(2), height.div_ceil(2));
    let mut pixels = vec![u8::MAX; width * height * 4];
    // A row of colour differences: as many as there are samples, then one for each pixel.
    let mut samples = vec![0.0; across + 1];
    let mut wide = [vec![0.0; across * 2], vec![0.0; across * 2]];
    for (y, line) in pixels.chunks_exact_mut((width * 4).max(1)).enumerate() {
        // Colour samples lie between two rows, a quarter of the way from the nearer one.
        let near = y / 2;
        let far = if y % 2 == 0 {
            near.saturating_sub(1)
        } else {
            (near + 1).min(down - 1)
        };
        for (plane, wide) in [u, v].into_iter().zip(&mut wide) {
            let near = row(plane, near, across).ok_or_else(wrong)?;
            let far = row(plane, far, across).ok_or_else(wrong)?;
            for ((sample, near), far) in samples.iter_mut().zip(near).zip(far) {
                let mixed = f32::from(*near) * 0.75 + f32::from(*far) * 0.25;
                *sample = (mixed - 128.0) * chroma_gain;
            }
            // Every other pixel lies on a sample, the rest between two; the last sample stands twice.
            samples.copy_within(across - 1..across, across);
            let pairs = wide.as_chunks_mut::<2>().0.iter_mut();
            for (pair, [sample, next]) in pairs.zip(samples.array_windows()) {
                *pair = [*sample, (sample + next) * 0.5];
            }
        }
        let [u, v] = &wide;
        let luma = row(luma, y, width).ok_or_else(wrong)?;
        let texels = line.as_chunks_mut::<4>().0.iter_mut();
        for (((texel, code), u), v) in texels.zip(luma).zip(u).zip(v) {
            let grey = (f32::from(*code) - black) * luma_gain;
            let green = grey - green_u * u - green_v * v;
            let (red, blue) = (grey + red_v * v, grey + blue_u * u);
            let word = nearest(red) | nearest(green) << 8 | nearest(blue) << 16 | 0xff00_0000;
            *texel = word.to_le_bytes();
        }
    }
    Ok(Frame {
        width: frame.width,
        height: frame.height,
        format: PixelFormat::Rgba,
        planes: vec![Plane {
            data: pixels.into(),
            stride: width * 4,
        }],
    })
}

/// What V adds to red, U and V take from green, and U adds to blue.
fn chroma_weights(matrix: Matrix) -> [f32; 4] {
    match matrix {
        Matrix::Bt601 => [1.402, 0.344_136, 0.714_136, 1.772],
        Matrix::Bt709 => [1.5748, 0.187_324, 0.468_124, 1.8556],
        Matrix::Bt2020 => [1.4746, 0.164_553, 0.571_353, 1.8814],
        Matrix::Smpte240m => [1.576, 0.226_622, 0.476_622, 1.826],
    }
}

/// The nearest code of 0 to 255. Without a cast, which would keep the compiler from converting several pixels at once: what is
/// added leaves the whole number in the lowest bits.
fn nearest(value: f32) -> u32 {
    const WHOLE: f32 = 12_582_912.0;
    (value.clamp(0.0, 255.0) + WHOLE).to_bits() & 0xff
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_jpeg_shows_the_picture_over_black() {
        // Red, and blue at half its opacity; smooth enough for colours at half size.
        let line = [[200, 30, 20, 255].repeat(32), [0, 0, 100, 128].repeat(32)].concat();
        let picture = Frame {
            width: 64,
            height: 17,
            format: PixelFormat::Rgba,
            planes: vec![Plane {
                data: line.repeat(17).into(),
                stride: 256,
            }],
        };
        for (quality, samples) in [(85, 0x22), (95, 0x11)] {
            let bytes = jpeg(&picture, quality).unwrap();
            // The frame header: length, precision, height, width, components; then each one's number and sampling.
            let header = bytes.windows(2).position(|two| two == [0xff, 0xc0]);
            assert_eq!(bytes[header.unwrap() + 11], samples, "quality {quality}");
            let shown = image::load_from_memory(&bytes).unwrap().into_rgb8();
            assert_eq!(shown.dimensions(), (64, 17));
            for (x, want) in [(5, [200, 30, 20]), (60, [0, 0, 100])] {
                let got = shown.get_pixel(x, 16).0;
                let apart = got.iter().zip(want).map(|(got, want)| got.abs_diff(want));
                assert!(apart.max() <= Some(4), "{got:?} for {want:?}");
            }
        }
    }

    #[test]
    fn a_png_is_lossless_and_only_a_photo_gets_the_faster_deflate() {
        let photo = include_bytes!("../../docs/examples/media/facade.webp");
        let photo = image::load_from_memory(photo).unwrap();
        let photo = photo.crop_imm(400, 400, 256, 256).into_rgba8();
        let gradient = image::RgbaImage::from_fn(256, 256, |x, y| {
            image::Rgba([u8::try_from((x + y) / 3).unwrap(), 40, 90, 255])
        });
        for (source, is_photo) in [(photo, true), (gradient, false)] {
            let frame = Frame {
                width: 256,
                height: 256,
                format: PixelFormat::Rgba,
                planes: vec![Plane {
                    data: source.to_vec().into(),
                    stride: 1024,
                }],
            };
            let is_urgent = false;
            let bytes = png(&frame, is_urgent).unwrap();
            let decoded = image::load_from_memory(&bytes).unwrap();
            assert_eq!(is_photographic(&decoded.to_rgb8(), 768), is_photo);
            assert!(decoded.into_rgba8() == source);
        }
    }

    #[test]
    fn a_side_that_no_jpeg_has_is_refused() {
        let picture = Frame {
            width: JPEG_SIDE + 1,
            height: 1,
            format: PixelFormat::Rgba,
            planes: vec![Plane {
                data: vec![0; (JPEG_SIDE as usize + 1) * 4].into(),
                stride: (JPEG_SIDE as usize + 1) * 4,
            }],
        };
        assert!(matches!(jpeg(&picture, 85), Err(MediaError::Limit(_))));
    }
}
