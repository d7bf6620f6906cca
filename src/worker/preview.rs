//! The preview task: single frames, drawn as the render draws them, as one picture.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::thread;

use cluster::model::{Failure, FrameIndex};

use super::child::Run;
use super::frames::FrameDigests;
use super::order::{Made, PreviewOrder};
use super::prepare::{Known, probe_all, resolve};
use super::segment::{single_frames, stepped_frame};
use super::tools::Tools;
use super::{faces, failure, late, proof};
use crate::composition::time::MediaTime;
use crate::composition::{ElementKind, Json, LateRequest, Limits, SourceKind, validate};
use crate::media::{Frame, PixelFormat, Plane, stills};
use crate::output::{Container, Holds};
use crate::render::rgba_frame;
use crate::render::text::{Drawing, TextEngine};
use crate::scene::Rect;
use crate::timeline::{Timeline, applied_corrections};

/// Quality of a picture as JPEG.
const QUALITY: u8 = 85;
/// Width that a sheet of several frames is drawn in, in pixels, and the gap between them.
const SHEET: u32 = 1920;
const GAP: u32 = 8;
const LABEL_MARGIN: u32 = 4;

/// Draws the frames that are asked for.
pub(super) fn preview(
    tools: &mut Tools,
    order: PreviewOrder,
    late: Option<&LateRequest>,
    run: &Run,
) -> Result<(), Failure> {
    if !run.begin(0) {
        return Ok(());
    }
    // An editor asks for one frame after another.
    let is_step = order.at.len() == 1
        && !order.is_proof
        && !tools.settings().is_one_shot
        && order
            .sources
            .iter()
            .any(|source| source.kind == SourceKind::Video);
    let is_source = |digest| {
        order
            .sources
            .iter()
            .any(|source| source.object.sha256 == digest)
    };
    tools
        .caches
        .decoders
        .retain(|digest| is_step && is_source(digest));
    let may_choose_frame = framelane_timeline::may_choose_frame(&order.composition);
    let mut probed = probe_all(
        tools,
        order.composition,
        order.sources,
        &order.placeholders,
        (&order.out, true),
        run,
    )?;
    if let Some(late) = late {
        let decision = late::decide(tools, late, &mut probed, run)?;
        let limits = late::limits(
            order.max_duration,
            tools.settings().pixels,
            order.max_render_pixels,
        );
        let (mut composition, warnings) = late::validate(late, &decision.numbers, &limits)?;
        composition.window = probed.composition.window.take();
        composition.render_scale = composition.preview_scale(late.preview_width, order.is_proof);
        probed.composition = composition;
        probed.warnings = [warnings, decision.warnings].concat();
    }
    let container = probed.composition.output_format;
    if container.facts().holds == Holds::Still {
        // As a film with the same pixels: the output's own moment is not the one that is asked for.
        probed.composition.output_format = Container::Gif;
    }
    let drawn_scale = probed.composition.render_scale;
    let output_scale = order.output_scale.unwrap_or(drawn_scale);
    let limits = (order.max_duration, order.max_render_pixels);
    // Only a proof stands for its render. Any other preview needs to fit the limits just at its own size.
    let reduced = (drawn_scale < output_scale && !order.is_proof).then(|| probed.clone());
    probed.composition.render_scale = output_scale;
    let request = probed.composition.clone();
    let mut known = resolve(tools, probed, &order.placeholders, limits, run).or_else(|error| {
        resolve(
            tools,
            reduced.ok_or(error)?,
            &order.placeholders,
            limits,
            run,
        )
    })?;
    known.timeline.composition.render_scale = drawn_scale;
    let mut corrections = applied_corrections(&request, &known.timeline);
    if let Some(late) = late {
        framelane_timeline::drop_expected_warnings(
            late,
            &known.timeline.composition,
            &mut known.warnings,
        );
        known
            .warnings
            .extend(framelane_timeline::dropped_frames(late, &known.timeline));
    }
    if order.is_proof {
        let damaged = proof::decode_images(tools, &known, run)?;
        known.warnings.extend(damaged);
    }
    faces::detect_in_stills(tools, &known, run)?;
    faces::reframe(&mut known, &tools.still_faces, run);
    let numbers = if may_choose_frame {
        vec![known.timeline.still_frame()]
    } else {
        frame_numbers(&known.timeline, &order.at, order.is_spread)
    };
    let mut stepped = is_step
        .then(|| stepped_frame(tools, &known, numbers[0]))
        .flatten();
    let Known {
        timeline,
        files,
        text,
        mut warnings,
        ..
    } = known;
    let rate = timeline.composition.frame_rate;
    let mut draw = single_frames(tools, &timeline, Arc::clone(&text), &files)?;
    let image = Image {
        timeline: &timeline,
        out: &order.out,
        frames: order.at.len(),
        as_jpeg: order.as_jpeg,
        with_checkerboard: order.with_checkerboard && container != Container::Jpg,
        labels: (order.is_spread || order.with_checkerboard).then_some(&text),
    };
    for (output, (index, number)) in
        (0..).zip(numbers.into_iter().enumerate().skip(order.frames_done))
    {
        if !run.begin(output) {
            break;
        }
        let (frame, damage) = match stepped.take() {
            Some(drawn) => drawn,
            None => draw(number)?,
        };
        warnings.extend(damage.warnings(&timeline));
        timeline.judge(&mut warnings);
        // Both take a while, and neither needs the other.
        let (digests, file) = thread::scope(|scope| {
            let digests = scope.spawn(|| {
                let mut digests = FrameDigests::default();
                digests.add(&frame);
                digests.hex()
            });
            let time = MediaTime::of_frame(FrameIndex(timeline.first + number), rate);
            let file = image.add(index, &frame, time);
            (digests.join(), file)
        });
        run.made(&Made::Preview {
            file: file?,
            digests: digests.map_err(|_| failure::engine("failed to compute frame digests"))?,
            warnings: std::mem::take(&mut warnings),
            corrections: std::mem::take(&mut corrections),
            layout: (order.with_layout && index == 0)
                .then(|| timeline.frame_layout(FrameIndex(number))),
        })?;
    }
    Ok(())
}

/// The output frames at `times`, or with `is_spread` as many evenly spaced ones.
fn frame_numbers(timeline: &Timeline, times: &[MediaTime], is_spread: bool) -> Vec<u64> {
    let last = timeline.frames.saturating_sub(1);
    let number = |(index, at): (u64, &MediaTime)| {
        if is_spread {
            return timeline.frames * (2 * index + 1) / (2 * times.len() as u64);
        }
        let frame = at.frame_at(timeline.composition.frame_rate);
        frame.saturating_sub(timeline.first).min(last)
    };
    (0..).zip(times).map(number).collect()
}

/// The image of a preview. A contact sheet's tiles are files, so that other previews can be drawn between its frames.
struct Image<'a> {
    timeline: &'a Timeline,
    out: &'a Path,
    frames: usize,
    as_jpeg: bool,
    with_checkerboard: bool,
    /// Draws the time below each tile.
    labels: Option<&'a TextEngine>,
}

impl Image<'_> {
    /// Adds a frame in the encoder's format. Returns the file written: a tile, or the image after the last frame.
    fn add(&self, index: usize, frame: &Frame, time: MediaTime) -> Result<PathBuf, Failure> {
        let composition = &self.timeline.composition;
        let of_media = |error| failure::of_media(&error, None);
        let mut image = stills::rgba(&Frame {
            width: composition
                .coding()
                .side(composition.render_size().0)
                .min(frame.width),
            height: composition
                .coding()
                .side(composition.render_size().1)
                .min(frame.height),
            ..frame.clone()
        })
        .map_err(of_media)?;
        if self.with_checkerboard && frame.format == PixelFormat::Rgba {
            image = on_checkerboard(&image);
        }
        if self.frames > 1 {
            let (_, mut size) = grid(self.frames, (image.width, image.height));
            let mut pixels = reduced(&image, size);
            if let Some(text) = self.labels {
                let font_size = (size.0 / 24).clamp(12, 28);
                let height = font_size + 2 * LABEL_MARGIN;
                let mut bar = [0, 0, 0, u8::MAX].repeat((size.0 * height) as usize);
                label(text, &mut bar, size.0, font_size, time);
                pixels.extend(bar);
                size.1 += height;
            }
            let tile = self.write(&format!("tile-{index}"), &pixels)?;
            if index + 1 < self.frames {
                return Ok(tile);
            }
            let read = |index| {
                Ok(rgba_frame(
                    size.0,
                    size.1,
                    fs::read(self.out.join(format!("tile-{index}")))?,
                ))
            };
            let tiles: std::io::Result<Vec<Frame>> = (0..self.frames).map(read).collect();
            image = sheet(&tiles.map_err(|error| failure::of_io(&error))?);
        }
        if self.as_jpeg {
            self.write(
                "preview.jpg",
                &stills::jpeg(&image, QUALITY).map_err(of_media)?,
            )
        } else {
            self.write("preview.png", &stills::png(&image, true).map_err(of_media)?)
        }
    }

    fn write(&self, name: &str, bytes: &[u8]) -> Result<PathBuf, Failure> {
        let file = self.out.join(name);
        fs::write(&file, bytes).map_err(|error| failure::of_io(&error))?;
        Ok(file)
    }
}

/// Premultiplied RGBA over two greys, against which both black and white show.
fn on_checkerboard(image: &Frame) -> Frame {
    let side = (image.width.max(image.height) / 32).max(4);
    let mut pixels = reduced(image, (image.width, image.height));
    for (pixel, index) in pixels.as_chunks_mut::<4>().0.iter_mut().zip(0_u32..) {
        let is_light = (index % image.width / side + index / image.width / side).is_multiple_of(2);
        let grey: u16 = if is_light { 170 } else { 120 };
        let behind = u8::try_from(grey * u16::from(u8::MAX - pixel[3]) / 255).unwrap_or(0);
        *pixel = pixel.map(|channel| channel.saturating_add(behind));
        pixel[3] = u8::MAX;
    }
    rgba_frame(image.width, image.height, pixels)
}

/// Writes the time in the top left corner of `pixels`, white on black.
fn label(
    text: &TextEngine,
    pixels: &mut [u8],
    width: u32,
    size: u32,
    time: MediaTime,
) -> Option<()> {
    const MARGIN: usize = LABEL_MARGIN as usize;
    let request = format!(
        r#"{{"elements": [{{"type": "text", "text": "{:.2} s", "font_size": {size}, "duration": 1}}]}}"#,
        time.as_f64()
    );
    let (composition, _) =
        validate(&Json::parse(request.as_bytes()).ok()?, &Limits::default()).ok()?;
    let ElementKind::Text(element) = &composition.elements.first()?.kind else {
        return None;
    };
    let side = f64::from(size) * 10.0;
    let drawing = Drawing {
        size: (side, side),
        detail: 1.0,
        corners: 0.0,
        fraction: (0.0, 0.0),
        window: Rect {
            x: 0.0,
            y: 0.0,
            width: side,
            height: side,
        },
        units: &[],
        splits: &[],
        light: None,
        marks: &[],
    };
    let ink = text.draw(&element.style, &drawing).ok()??.frame;
    let plane = ink.planes.first()?;
    for (y, row) in pixels
        .chunks_exact_mut(width as usize * 4)
        .take(ink.height as usize + 2 * MARGIN)
        .enumerate()
    {
        for (x, pixel) in row
            .chunks_exact_mut(4)
            .take(ink.width as usize + 2 * MARGIN)
            .enumerate()
        {
            let inside = y
                .checked_sub(MARGIN)
                .zip(x.checked_sub(MARGIN).filter(|x| *x < ink.width as usize));
            let alpha = inside
                .and_then(|(y, x)| plane.data.get(y * plane.stride + x * 4 + 3))
                .map_or(0, |alpha| *alpha);
            pixel.copy_from_slice(&[alpha, alpha, alpha, u8::MAX]);
        }
    }
    Some(())
}

/// Columns and rows of a sheet of `count` frames, and the size of a tile.
fn grid(count: usize, (width, height): (u32, u32)) -> ((u32, u32), (u32, u32)) {
    let count = u32::try_from(count).unwrap_or(u32::MAX);
    let columns = (1..=count)
        .find(|columns| columns * columns >= count)
        .unwrap_or(1);
    let across = width.min((SHEET.saturating_sub(GAP * (columns - 1)) / columns).max(1));
    let down = (u64::from(height) * u64::from(across) / u64::from(width)).max(1);
    (
        (columns, count.div_ceil(columns)),
        (across, u32::try_from(down).unwrap_or(1)),
    )
}

/// Pictures of one size in rows, made smaller until a row is as wide as a sheet.
fn sheet(pictures: &[Frame]) -> Frame {
    let frame = pictures
        .first()
        .map_or((1, 1), |one| (one.width, one.height));
    let ((columns, rows), (across, down)) = grid(pictures.len(), frame);
    let size = (columns * (across + GAP) - GAP, rows * (down + GAP) - GAP);
    let stride = size.0 as usize * 4;
    let mut pixels = vec![0; stride * size.1 as usize];
    for (picture, place) in pictures.iter().zip(0..) {
        let (left, top) = (
            place % columns * (across + GAP),
            place / columns * (down + GAP),
        );
        let small = reduced(picture, (across, down));
        for (row, y) in small.chunks_exact(across as usize * 4).zip(top..) {
            let start = y as usize * stride + left as usize * 4;
            if let Some(line) = pixels.get_mut(start..start + row.len()) {
                line.copy_from_slice(row);
            }
        }
    }
    Frame {
        width: size.0,
        height: size.1,
        format: PixelFormat::Rgba,
        planes: vec![Plane {
            data: pixels.into(),
            stride,
        }],
    }
}

/// RGBA pixels of `picture` at a size that is not larger: each the mean of those that it lies on.
fn reduced(picture: &Frame, (across, down): (u32, u32)) -> Vec<u8> {
    let Some(plane) = picture.planes.first() else {
        return Vec::new();
    };
    let span = |place: u32, parts: u32, length: u32| {
        let edge = |place: u32| u64::from(place) * u64::from(length) / u64::from(parts);
        let (from, to) = (edge(place), edge(place + 1));
        let narrow = |edge: u64| usize::try_from(edge).unwrap_or(0);
        narrow(from)..narrow(to.max(from + 1))
    };
    let mut pixels = Vec::with_capacity(across as usize * down as usize * 4);
    for y in 0..down {
        for x in 0..across {
            let (mut sum, mut count) = ([0_u32; 4], 0);
            for line in span(y, down, picture.height) {
                for column in span(x, across, picture.width) {
                    let start = line * plane.stride + column * 4;
                    let texel = plane.data.get(start..start + 4).unwrap_or_default();
                    for (sum, channel) in sum.iter_mut().zip(texel) {
                        *sum += u32::from(*channel);
                    }
                    count += 1;
                }
            }
            pixels.extend(
                sum.map(|sum| u8::try_from((sum + count / 2) / count.max(1)).unwrap_or(u8::MAX)),
            );
        }
    }
    pixels
}

#[cfg(test)]
mod tests {
    use super::*;

    fn flat(color: [u8; 4]) -> Frame {
        Frame {
            width: 1000,
            height: 500,
            format: PixelFormat::Rgba,
            planes: vec![Plane {
                data: color.repeat(500_000).into(),
                stride: 4000,
            }],
        }
    }

    #[test]
    fn several_frames_lie_on_a_sheet_in_their_order() {
        let colors = [[255, 0, 0, 255], [0, 255, 0, 255], [0, 0, 255, 255]];
        let sheet = sheet(&colors.map(flat));
        assert_eq!((sheet.width, sheet.height), (1920, 964));
        let at = |x: usize, y: usize| sheet.planes[0].data[(y * 1920 + x) * 4..][..4].to_vec();
        assert_eq!(at(10, 10), colors[0]);
        assert_eq!(at(1900, 470), colors[1]);
        assert_eq!(at(10, 950), colors[2]);
        assert_eq!(at(960, 10), [0; 4], "a gap");
        assert_eq!(at(1900, 950), [0; 4], "no frame");
    }
}
