//! Animated GIF: one list of colours for all pictures, found from the colours of them all, and patterns of two colours
//! where one is missing. The pattern stands still, so that what stands still in the picture does too.

use std::fs::File;
use std::io::{BufWriter, Write as _};
use std::path::{Path, PathBuf};

use gif::{DisposalMethod, Encoder, Repeat};
use quantette::deps::palette::Srgb;
use quantette::wu::{BinnerU8x3, WuU8x3};
use quantette::{PaletteCounts, PaletteSize};

use super::stored::{Colors, Reader};
use super::{JoinSettings, MediaError};

/// Colours in the list; one more index means that nothing changes.
const COLORS: u8 = 255;
/// Pixels are counted in such parts of their number that all of them fit into 32 bits.
const MOST_COUNTED: u64 = u32::MAX as u64 / 2;
/// Steps of each channel for which the nearest colour is looked up once.
const LOOKED_UP: usize = 64;
/// A colour of the list that is as near as this needs no pattern.
const NEAR: i32 = 12;
/// The order in which a pattern's pixels change to the other colour.
const PATTERN: [[u8; 8]; 8] = [
    [0, 32, 8, 40, 2, 34, 10, 42],
    [48, 16, 56, 24, 50, 18, 58, 26],
    [12, 44, 4, 36, 14, 46, 6, 38],
    [60, 28, 52, 20, 62, 30, 54, 22],
    [3, 35, 11, 43, 1, 33, 9, 41],
    [51, 19, 59, 27, 49, 17, 57, 25],
    [15, 47, 7, 39, 13, 45, 5, 37],
    [63, 31, 55, 23, 61, 29, 53, 21],
];

/// Makes `out` of the pictures kept in `segments`.
///
/// # Errors
/// [`MediaError::Invalid`] when they are damaged or not as many as `settings` say, [`MediaError::Limit`] for a side of
/// 65,536 pixels, [`MediaError::Io`].
pub(super) fn join(
    segments: &[PathBuf],
    settings: &JoinSettings,
    out: &Path,
) -> Result<(), MediaError> {
    let mut colors = Colors::default();
    for segment in segments {
        colors.merge(&Reader::open(segment)?.colors()?);
    }
    let mut palette = Palette::of(&colors)?;
    let first = segments
        .first()
        .ok_or_else(|| MediaError::Invalid("no frames to write".into()))?;
    let (width, height) = Reader::open(first)?.size;
    let side = |length: u32| {
        u16::try_from(length).map_err(|_| {
            MediaError::Limit("GIF width and height are limited to 65535 pixels".into())
        })
    };
    let size = (side(width)?, side(height)?);
    let failed =
        |error: gif::EncodingError| MediaError::Engine(format!("failed to write GIF: {error}"));
    let mut file = BufWriter::new(File::create(out)?);
    let mut encoder = Encoder::new(&mut file, size.0, size.1, &palette.bytes()).map_err(failed)?;
    encoder.set_repeat(Repeat::Infinite).map_err(failed)?;
    let mut shown = Dithered::default();
    let mut frame = 0;
    for segment in segments {
        let mut reader = Reader::open(segment)?;
        if reader.size != (width, height) {
            return Err(MediaError::Invalid(
                "unexpected frame size in a segment".into(),
            ));
        }
        while reader.next()?.is_some() {
            let changed = if reader.is_repeat {
                unchanged()
            } else {
                shown.advance(&reader.picture, &mut palette, size)
            };
            let written = gif::Frame {
                delay: delay(settings, frame),
                dispose: DisposalMethod::Keep,
                transparent: Some(COLORS),
                ..changed
            };
            encoder.write_frame(&written).map_err(failed)?;
            frame += 1;
        }
    }
    drop(encoder);
    file.flush()?;
    if frame != settings.frames {
        return Err(MediaError::Invalid(format!(
            "the segments have {frame} frames, expected {}",
            settings.frames
        )));
    }
    Ok(())
}

/// The latest frame, as RGBA and as indices.
#[derive(Default)]
struct Dithered {
    pixels: Vec<u8>,
    indices: Vec<u8>,
}

impl Dithered {
    /// The GIF frame that leads to `pixels`. Only rows that have changed are dithered.
    fn advance(
        &mut self,
        pixels: &[u8],
        palette: &mut Palette,
        size: (u16, u16),
    ) -> gif::Frame<'static> {
        let width = usize::from(size.0);
        let mut previous = self
            .pixels
            .chunks_exact(width * 4)
            .zip(self.indices.chunks_exact(width));
        let mut indices = Vec::with_capacity(pixels.len() / 4);
        for (y, row) in pixels.chunks_exact(width * 4).enumerate() {
            match previous.next() {
                Some((before, dithered)) if before == row => indices.extend_from_slice(dithered),
                _ => palette.dither(row, y, &mut indices),
            }
        }
        let shown = Some(&self.indices[..]).filter(|shown| !shown.is_empty());
        let changed = change(shown, &indices, size);
        self.indices = indices;
        pixels.clone_into(&mut self.pixels);
        changed
    }
}

/// A frame of one transparent pixel, which carries the time.
fn unchanged() -> gif::Frame<'static> {
    part(vec![COLORS], (0, 0, 1, 1))
}

/// Hundredths of a second from a frame to the next. Each begins at its rounded time, so that the whole is as long as it
/// is meant to be.
fn delay(settings: &JoinSettings, frame: u64) -> u16 {
    let (numerator, denominator) = (settings.rate.numerator(), settings.rate.denominator());
    let (numerator, denominator) = (u64::from(numerator), u64::from(denominator));
    let begins = |frame: u64| (frame * denominator * 100 + numerator / 2) / numerator;
    u16::try_from(begins(frame + 1) - begins(frame)).unwrap_or(u16::MAX)
}

/// The least rectangle in which `now` differs from what is shown, with the index for "as before" where it does not.
fn change(shown: Option<&[u8]>, now: &[u8], (width, height): (u16, u16)) -> gif::Frame<'static> {
    let row = usize::from(width);
    let whole = (0, 0, width, height);
    let Some(shown) = shown else {
        return part(now.to_vec(), whole);
    };
    let rows = || now.chunks_exact(row).zip(shown.chunks_exact(row));
    let differs = |(now, shown): (&[u8], &[u8])| now != shown;
    let Some(top) = rows().position(differs) else {
        return unchanged();
    };
    let bottom = rows().rposition(differs).unwrap_or(top);
    let (mut left, mut right) = (row, 0);
    for (now, shown) in rows().take(bottom + 1).skip(top) {
        let mut pixels = now.iter().zip(shown);
        if let Some(first) = pixels.clone().position(|(now, shown)| now != shown) {
            left = left.min(first);
            right = right.max(
                pixels
                    .rposition(|(now, shown)| now != shown)
                    .unwrap_or(first),
            );
        }
    }
    let mut indices = Vec::with_capacity((bottom + 1 - top) * (right + 1 - left));
    for (now, shown) in rows().take(bottom + 1).skip(top) {
        let pixels = now.iter().zip(shown).take(right + 1).skip(left);
        indices.extend(pixels.map(|(now, shown)| if now == shown { COLORS } else { *now }));
    }
    let narrow = |length: usize| u16::try_from(length).unwrap_or(u16::MAX);
    let size = (narrow(right + 1 - left), narrow(bottom + 1 - top));
    part(indices, (narrow(left), narrow(top), size.0, size.1))
}

fn part(indices: Vec<u8>, (left, top, width, height): (u16, u16, u16, u16)) -> gif::Frame<'static> {
    gif::Frame {
        left,
        top,
        width,
        height,
        buffer: indices.into(),
        ..gif::Frame::default()
    }
}

/// The colours of a file.
struct Palette {
    colors: Vec<[i32; 3]>,
    /// The nearest colour for each step of red, green and blue, once it is asked for.
    nearest: Vec<Option<u8>>,
    /// How far a pattern goes to each side of a colour.
    reach: i32,
}

impl Palette {
    fn of(colors: &Colors) -> Result<Self, MediaError> {
        let total: u64 = colors.means().map(|(_, count)| count).sum();
        let part = total / MOST_COUNTED + 1;
        let (means, counts): (Vec<_>, Vec<_>) = colors
            .means()
            .map(|([r, g, b], count)| {
                let count = u32::try_from(count / part).unwrap_or(u32::MAX).max(1);
                (Srgb::new(r, g, b), count)
            })
            .unzip();
        let failed = || MediaError::Invalid("failed to build the GIF palette: no colours".into());
        let counted = PaletteCounts::new(means, counts).map_err(|_| failed())?;
        let binner = BinnerU8x3::<32, 32, 32>::new();
        let quantizer = WuU8x3::run_palette_counts(&counted, binner).ok_or_else(failed)?;
        let found = quantizer.palette(PaletteSize::from_u8_clamped(COLORS));
        let colors: Vec<[i32; 3]> = found
            .iter()
            .map(|color| [color.red, color.green, color.blue].map(i32::from))
            .collect();
        Ok(Self {
            reach: spacing(&colors) / 2,
            colors,
            nearest: vec![None; LOOKED_UP.pow(3)],
        })
    }

    /// Red, green and blue of each colour, and black for the index that shows none.
    fn bytes(&self) -> Vec<u8> {
        let mut colors = self.colors.clone();
        colors.resize(usize::from(COLORS) + 1, [0; 3]);
        let channels = colors.into_iter().flatten();
        channels
            .map(|channel| u8::try_from(channel).unwrap_or(0))
            .collect()
    }

    /// Appends the index of each pixel of row `y`, which is premultiplied RGBA over black.
    fn dither(&mut self, row: &[u8], y: usize, indices: &mut Vec<u8>) {
        let thresholds = PATTERN[y % PATTERN.len()].iter().cycle();
        for (&[r, g, b, _], threshold) in row.as_chunks::<4>().0.iter().zip(thresholds) {
            let color = [r, g, b].map(i32::from);
            let nearest = self.nearest(color);
            let is_near = self
                .colors
                .get(usize::from(nearest))
                .is_some_and(|one| distance(*one, color) <= NEAR);
            if is_near {
                indices.push(nearest);
                continue;
            }
            let shift = (2 * i32::from(*threshold) - 63) * self.reach / 63;
            indices.push(self.nearest(color.map(|channel| (channel + shift).clamp(0, 255))));
        }
    }

    fn nearest(&mut self, color: [i32; 3]) -> u8 {
        let step = |channel: i32| usize::try_from(channel).unwrap_or(0) * LOOKED_UP / 256;
        let [r, g, b] = color.map(step);
        let place = (r * LOOKED_UP + g) * LOOKED_UP + b;
        if let Some(known) = self.nearest.get(place).copied().flatten() {
            return known;
        }
        let middle = [r, g, b]
            .map(|step| i32::try_from(step * 256 / LOOKED_UP + 128 / LOOKED_UP).unwrap_or(0));
        let colors = (0..COLORS).zip(&self.colors);
        let nearest = colors.min_by_key(|(_, one)| distance(**one, middle));
        let nearest = nearest.map_or(0, |(index, _)| index);
        if let Some(slot) = self.nearest.get_mut(place) {
            *slot = Some(nearest);
        }
        nearest
    }
}

/// How different two colours look: squares, weighted as eyes weigh red, green and blue.
fn distance(a: [i32; 3], b: [i32; 3]) -> i32 {
    let weights = [2, 4, 1];
    let squares = a.iter().zip(b).zip(weights);
    squares
        .map(|((a, b), weight)| weight * (a - b) * (a - b))
        .sum()
}

/// How far a colour is from its nearest neighbour in each channel, in the middle of all.
fn spacing(colors: &[[i32; 3]]) -> i32 {
    let apart = |(index, one): (usize, &[i32; 3])| {
        let others = colors
            .iter()
            .enumerate()
            .filter(|(other, _)| *other != index);
        let steps = |other: &[i32; 3]| one.iter().zip(other).map(|(a, b)| (a - b).abs()).max();
        others.filter_map(|(_, other)| steps(other)).min()
    };
    let mut gaps: Vec<i32> = colors.iter().enumerate().filter_map(apart).collect();
    gaps.sort_unstable();
    gaps.get(gaps.len() / 2).copied().unwrap_or(0)
}
