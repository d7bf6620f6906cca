//! Positioned glyphs to pixels: outlines as coverage of one colour, emoji as pictures.

use std::ops::Range;
use std::sync::Arc;

use shaders::simd;
use swash::FontRef;
use swash::scale::{Render, ScaleContext, Source, StrikeWith};
use swash::zeno::{Angle, Format, Join, Placement, Stroke, Style, Transform, Vector};

use super::edge::edge;
use super::fonts::{Font, Fonts};
use super::glyph_cache::{GlyphCache, GlyphKey};
use super::layout::Glyph;
use super::paint::{Paint, Slab};
use super::strike::{self, Strike};
use framelane_model::composition::Rgba;
use framelane_model::scene::Mark;

/// How far synthesised italics lean, in degrees.
pub(super) const SLANT: f32 = 14.0;
/// How far synthesised bold letters grow on every side, in em: as in browsers.
const THICKER: f32 = 1.0 / 64.0;

/// A rectangle of raster pixels; may begin left of or above the origin.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Bounds {
    pub(super) left: i32,
    pub(super) top: i32,
    pub(super) right: i32,
    pub(super) bottom: i32,
}

impl Bounds {
    fn of(placement: Placement, x: i32, y: i32) -> Self {
        let length = |value: u32| i32::try_from(value).unwrap_or(i32::MAX);
        let left = x.saturating_add(placement.left);
        let top = y.saturating_sub(placement.top);
        Self {
            left,
            top,
            right: left.saturating_add(length(placement.width)),
            bottom: top.saturating_add(length(placement.height)),
        }
    }

    pub(super) fn union(self, other: Self) -> Self {
        Self {
            left: self.left.min(other.left),
            top: self.top.min(other.top),
            right: self.right.max(other.right),
            bottom: self.bottom.max(other.bottom),
        }
    }

    /// The part within `window`, if there is one.
    pub(super) fn cut(self, window: Self) -> Option<Self> {
        let part = Self {
            left: self.left.max(window.left),
            top: self.top.max(window.top),
            right: self.right.min(window.right),
            bottom: self.bottom.min(window.bottom),
        };
        (part.left < part.right && part.top < part.bottom).then_some(part)
    }

    /// With a pixel more on every side.
    pub(super) fn framed(self) -> Self {
        Self {
            left: self.left - 1,
            top: self.top - 1,
            right: self.right + 1,
            bottom: self.bottom + 1,
        }
    }

    pub(super) fn width(self) -> usize {
        usize::try_from(self.right - self.left).unwrap_or(0)
    }

    pub(super) fn height(self) -> usize {
        usize::try_from(self.bottom - self.top).unwrap_or(0)
    }

    /// Where (`x`, `y`) lies in a row-major picture of these bounds.
    pub(super) fn offset(self, x: i32, y: i32) -> Option<usize> {
        let inside = x >= self.left && x < self.right && y >= self.top && y < self.bottom;
        inside.then(|| {
            let column = usize::try_from(x - self.left).unwrap_or(0);
            let line = usize::try_from(y - self.top).unwrap_or(0);
            line * self.width() + column
        })
    }
}

/// A glyph as pixels.
pub(super) enum Stamp {
    /// Coverage, one byte a pixel.
    Mask(Bounds, Vec<u8>),
    /// Premultiplied RGBA.
    Picture(Bounds, Vec<u8>),
}

impl Stamp {
    /// Coverage, if there is any room for it.
    fn mask(bounds: Bounds, coverage: Vec<u8>) -> Option<Self> {
        let has_room = bounds.width() > 0 && bounds.height() > 0;
        has_room.then_some(Self::Mask(bounds, coverage))
    }

    pub(super) fn bytes(&self) -> usize {
        let (Self::Mask(_, pixels) | Self::Picture(_, pixels)) = self;
        pixels.len()
    }

    fn bounds(&self) -> Bounds {
        match self {
            Self::Mask(bounds, _) | Self::Picture(bounds, _) => *bounds,
        }
    }
}

/// Draws `glyphs`, moved by `origin`, as `paint` says; only what lies in `window`. Answers
/// premultiplied RGBA with its place, or `None` when there is no ink.
pub(super) fn draw(
    fonts: &Fonts,
    cache: &mut GlyphCache,
    glyphs: &[Glyph],
    origin: (f64, f64),
    paint: &Paint,
    window: Bounds,
) -> Option<(Bounds, Vec<u8>)> {
    let mut stamps = |stroke: Option<Pen>, of: &dyn Fn(&Glyph) -> bool| -> Vec<Arc<Stamp>> {
        let glyphs = glyphs.iter().filter(|glyph| of(glyph));
        let stamps = glyphs
            .filter_map(|glyph| stamp(fonts, cache, glyph, origin, stroke, paint.fill, window));
        stamps.collect()
    };
    let slab = |slab: &Slab| {
        let bounds = slab.bounds().cut(window)?;
        Some(Arc::new(Stamp::Mask(bounds, slab.mask(bounds))))
    };
    let plates = paint.plates.iter();
    let plates =
        plates.map(|(slabs, color)| (slabs.iter().filter_map(slab).collect(), Some(*color)));
    let mut layers: Vec<(Vec<Arc<Stamp>>, Option<Rgba>)> = plates.collect();
    let is_of = |glyph: &Glyph, mark: &Mark| glyph.word.is_some_and(|word| mark.holds(word));
    let is_marked = |glyph: &Glyph| paint.words.iter().any(|(mark, _)| is_of(glyph, mark));
    let has_color = |glyph: &Glyph, color: Rgba| glyph.color == Some(color) && !is_marked(glyph);
    let has_own =
        |glyph: &Glyph| is_marked(glyph) || glyph.color.is_some() && !paint.colors.is_empty();
    if let Some((width, color)) = paint.stroke {
        let pen = Pen {
            width,
            is_seen_within: paint.fill.is_none_or(|fill| fill.a < u8::MAX),
        };
        // The outline of filled letters keeps its colour.
        let own = paint.words.iter().filter(|_| paint.fill.is_none());
        let is_plain = |glyph: &Glyph| paint.fill.is_some() || !has_own(glyph);
        layers.push((stamps(Some(pen), &is_plain), Some(color)));
        for color in paint.colors.iter().filter(|_| paint.fill.is_none()) {
            layers.push((
                stamps(Some(pen), &|glyph| has_color(glyph, *color)),
                Some(*color),
            ));
        }
        for (mark, color) in own {
            let letters = stamps(Some(pen), &|glyph| is_of(glyph, mark));
            layers.push((letters, Some(*color)));
        }
    }
    let mut letters = stamps(None, &|glyph| !has_own(glyph));
    letters.extend(paint.bars.iter().filter_map(slab));
    let first_letters = layers.len();
    layers.push((letters, paint.fill));
    for color in &paint.colors {
        layers.push((
            stamps(None, &|glyph| has_color(glyph, *color)),
            paint.fill.map(|_| *color),
        ));
    }
    for (decoration, color) in &paint.decorations {
        layers.push((slab(decoration).into_iter().collect(), Some(*color)));
    }
    for (mark, color) in &paint.words {
        let color = paint.fill.map(|_| *color);
        layers.push((stamps(None, &|glyph| is_of(glyph, mark)), color));
    }
    let ink = layers
        .iter()
        .flat_map(|(stamps, _)| stamps)
        .map(|stamp| stamp.bounds())
        .reduce(Bounds::union)?
        .cut(window)?;
    let is_painted = layers.iter().any(|(_, color)| color.is_some());
    if !is_painted && !paint.has_pictures {
        return None;
    }
    let mut pixels = vec![0; ink.width() * ink.height() * 4];
    for (stamps, color) in &layers {
        // A marked word is small against the whole text.
        let own = stamps
            .iter()
            .map(|stamp| stamp.bounds())
            .reduce(Bounds::union);
        if let (Some(own), Some(color)) = (own.and_then(|own| own.cut(ink)), *color) {
            paint_over(&mut pixels, ink, (own, &covered(stamps, own)), color);
        }
    }
    let opacity = paint.fill.map_or(u8::MAX, |color| color.a);
    let letters = layers
        .iter()
        .skip(first_letters)
        .filter(|_| paint.has_pictures);
    for stamp in letters.flat_map(|(stamps, _)| stamps) {
        if let Stamp::Picture(bounds, picture) = &**stamp {
            lay_over(&mut pixels, ink, *bounds, picture, opacity);
        }
    }
    Some((ink, pixels))
}

/// A line along the edges of glyphs.
#[derive(Debug, Clone, Copy)]
struct Pen {
    /// In pixels.
    width: f32,
    /// Whether no opaque letter covers the inner half of it.
    is_seen_within: bool,
}

/// Renders one glyph, or a line along its edge; `None` if it has no ink or lies outside.
fn stamp(
    fonts: &Fonts,
    cache: &mut GlyphCache,
    glyph: &Glyph,
    origin: (f64, f64),
    stroke: Option<Pen>,
    fill: Option<Rgba>,
    window: Bounds,
) -> Option<Arc<Stamp>> {
    let font = fonts.font(glyph.font);
    let x = f64::from(glyph.x) + origin.0;
    // Baselines lie on whole pixels, as in print: horizontal stems stay sharp.
    let y = (f64::from(glyph.y) + origin.1).round() + f64::from(glyph.drop);
    if !near(window, (x, y), f64::from(glyph.size)) {
        return None;
    }
    let foreground = fill.map_or([0; 4], |fill| [fill.r, fill.g, fill.b, u8::MAX]);
    let is_colr = font.has_colr() && stroke.is_none();
    let key = GlyphKey {
        colr: is_colr.then_some((foreground, window)),
        font: glyph.font,
        id: glyph.id,
        size: glyph.size.to_bits(),
        position: [x, y].map(f64::to_bits),
        slanted: glyph.slanted,
        thickened: glyph.thickened,
        stroke: stroke.map(|pen| (pen.width.to_bits(), pen.is_seen_within)),
    };
    cache.get(key, |scaler| {
        if let Some(strike) = Strike::of(scaler, font.outlines(), glyph.id) {
            if stroke.is_some() {
                return None;
            }
            let (placement, picture) = strike::scaled(&strike, (x, y), f64::from(glyph.size))?;
            return Some(Stamp::Picture(placement, picture));
        }
        if is_colr && let Some(stamp) = super::colr::draw(font, glyph, (x, y), foreground, window) {
            return Some(stamp);
        }
        outline(scaler, font, glyph, (x, y), stroke)
    })
}

/// Whether a glyph at `at` can reach into `window`: no glyph is six times its size.
fn near(window: Bounds, at: (f64, f64), size: f64) -> bool {
    let reach = size * 6.0;
    at.0 + reach >= f64::from(window.left)
        && at.0 - reach <= f64::from(window.right)
        && at.1 + reach >= f64::from(window.top)
        && at.1 - reach <= f64::from(window.bottom)
}

fn outline(
    scaler: &mut ScaleContext,
    font: &Font,
    glyph: &Glyph,
    (x, y): (f64, f64),
    stroke: Option<Pen>,
) -> Option<Stamp> {
    let (column, part) = split(x);
    let (line, below) = split(y);
    let thicker = if glyph.thickened {
        glyph.size * THICKER
    } else {
        0.0
    };
    // Outlines grow to the right and up.
    let moved = glyph
        .thickened
        .then(|| Transform::translation(-thicker, -thicker));
    let slant = Transform::skew(Angle::from_degrees(SLANT), Angle::from_degrees(0.0));
    let transform = match moved {
        Some(moved) if glyph.slanted => Some(moved.then(&slant)),
        None if glyph.slanted => Some(slant),
        moved => moved,
    };
    let mut scaler = scaler
        .builder(font.outlines())
        .size(glyph.size)
        .normalized_coords(font.coords())
        .hint(false)
        .build();
    let offset = Vector::new(part, -below);
    let mut pen = Stroke::new(stroke.map_or(0.0, |pen| pen.width));
    pen.join(Join::Round);
    if stroke.is_some_and(|pen| pen.is_seen_within) {
        let shaped = (thicker, transform.as_ref());
        let (placement, mask) = edge(&mut scaler, glyph.id, shaped, offset, pen)?;
        return Stamp::mask(Bounds::of(placement, column, line), mask);
    }
    let style = match stroke {
        Some(_) => pen.into(),
        None => Style::default(),
    };
    let image = Render::new(&[Source::Outline])
        .style(style)
        .format(Format::Alpha)
        .offset(offset)
        .embolden(thicker)
        .transform(transform)
        .render(&mut scaler, glyph.id)?;
    Stamp::mask(Bounds::of(image.placement, column, line), image.data)
}

/// Whole pixels and the rest.
#[expect(clippy::cast_possible_truncation, reason = "near the window by now")]
fn split(value: f64) -> (i32, f32) {
    let whole = value.floor();
    (whole as i32, (value - whole) as f32)
}

/// The union of all masks: overlapping glyphs don't darken a translucent colour.
fn covered(stamps: &[Arc<Stamp>], ink: Bounds) -> Vec<u8> {
    let mut coverage = vec![0; ink.width() * ink.height()];
    for stamp in stamps {
        let Stamp::Mask(bounds, mask) = &**stamp else {
            continue;
        };
        for (from, to) in shared_rows(*bounds, ink, 1) {
            screen_row(&mut coverage[to], &mask[from]);
        }
    }
    coverage
}

/// Lays one colour over a picture, as much as is covered in a part of it.
fn paint_over(pixels: &mut [u8], ink: Bounds, (own, coverage): (Bounds, &[u8]), color: Rgba) {
    let opaque = u32::from_le_bytes([color.r, color.g, color.b, u8::MAX]);
    for (from, to) in shared_rows(own, ink, 1) {
        simd!(
            for (pixel, covered) in pixels.as_chunks_mut().0[to].iter_mut().zip(&coverage[from]) {
                source_over(
                    pixel,
                    scaled(opaque, scaled((*covered).into(), color.a.into())),
                );
            }
        );
    }
}

/// Source-over of a premultiplied picture, made as opaque as the text's colour is.
pub(super) fn lay_over(
    pixels: &mut [u8],
    ink: Bounds,
    bounds: Bounds,
    picture: &[u8],
    opacity: u8,
) {
    for (from, to) in shared_rows(bounds, ink, 1) {
        simd!(for (pixel, above) in pixels.as_chunks_mut().0[to]
            .iter_mut()
            .zip(&picture.as_chunks().0[from])
        {
            source_over(pixel, scaled(u32::from_le_bytes(*above), opacity.into()));
        });
    }
}

/// Adds a premultiplied picture of light: no channel gets darker.
pub(super) fn screen(pixels: &mut [u8], ink: Bounds, bounds: Bounds, picture: &[u8]) {
    for (from, to) in shared_rows(bounds, ink, 4) {
        screen_row(&mut pixels[to], &picture[from]);
    }
}

fn screen_row(below: &mut [u8], above: &[u8]) {
    for (below, above) in below.iter_mut().zip(above) {
        let (a, b) = (u16::from(*below), u16::from(*above));
        *below = (a + b - (a * b + 127) / 255).to_le_bytes()[0];
    }
}

/// For each row that two pictures share, its range in both, with `samples` entries per pixel.
fn shared_rows(
    from: Bounds,
    to: Bounds,
    samples: usize,
) -> impl Iterator<Item = (Range<usize>, Range<usize>)> {
    from.cut(to).into_iter().flat_map(move |shared| {
        let range = move |bounds: Bounds, y: i32| {
            let start = bounds.offset(shared.left, y)?;
            Some(start * samples..(start + shared.width()) * samples)
        };
        (shared.top..shared.bottom).filter_map(move |y| range(from, y).zip(range(to, y)))
    })
}

/// Each of four packed bytes times `factor` ÷ 255, rounded.
#[inline(always)]
fn scaled(pixel: u32, factor: u32) -> u32 {
    const EVEN: u32 = 0x00ff_00ff;
    let two = |bytes: u32| {
        let product = (bytes & EVEN) * factor + 0x0080_0080;
        (product + (product >> 8 & EVEN)) >> 8 & EVEN
    };
    two(pixel) | two(pixel >> 8) << 8
}

/// Premultiplied channels are at most alpha, so no sum carries into the next byte.
#[inline(always)]
fn source_over(pixel: &mut [u8; 4], above: u32) {
    *pixel = (above + scaled(u32::from_le_bytes(*pixel), 255 - (above >> 24))).to_le_bytes();
}

/// Emoji come as one large picture each.
pub(super) fn largest_strike(
    scaler: &mut ScaleContext,
    font: FontRef<'_>,
    glyph: u16,
) -> Option<(u16, swash::scale::image::Image)> {
    let ppem = font.color_strikes().find_by_largest_ppem(glyph)?.ppem();
    let mut scaler = scaler.builder(font).size(0.0).build();
    let image = scaler.scale_color_bitmap(glyph, StrikeWith::LargestSize)?;
    Some((ppem, image))
}
