//! Positioned glyphs to pixels: outlines as coverage of one colour, emoji as pictures.

use std::ops::Range;
use std::sync::Arc;

use shaders::simd;
use swash::FontRef;
use swash::scale::{Render, ScaleContext, Scaler, Source, StrikeWith};
use swash::zeno::{Angle, Format, PathData as _, Placement, Transform, Vector};

use super::edge::{self, Contour};
use super::fonts::{Font, Fonts};
use super::glyph_cache::{GlyphCache, GlyphKey, Key};
use super::layout::Glyph;
use super::strike::{self, Strike};
use framelane_composition::Rgba;

/// How far synthesised italics lean, in degrees.
pub(super) const SLANT: f32 = 14.0;
/// How far synthesised bold letters grow on every side, in em: as in browsers.
pub(super) const THICKER: f32 = 1.0 / 64.0;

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
        self.grown(1)
    }

    pub(super) fn grown(self, pixels: i32) -> Self {
        Self {
            left: self.left.saturating_sub(pixels),
            top: self.top.saturating_sub(pixels),
            right: self.right.saturating_add(pixels),
            bottom: self.bottom.saturating_add(pixels),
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

    pub(super) fn bounds(&self) -> Bounds {
        match self {
            Self::Mask(bounds, _) | Self::Picture(bounds, _) => *bounds,
        }
    }
}

/// A glyph in pixels, with the position of its origin in the raster.
#[derive(Clone, Copy)]
pub(super) struct PlacedGlyph {
    glyph: Glyph,
    at: (f64, f64),
}

impl PlacedGlyph {
    /// `glyph`, moved by `origin`, if it can reach into `window`: no glyph is six times its size.
    pub(super) fn near(window: Bounds, glyph: Glyph, origin: (f64, f64)) -> Option<Self> {
        let x = f64::from(glyph.x) + origin.0;
        // Baselines lie on whole pixels, as in print: horizontal stems stay sharp.
        let y = (f64::from(glyph.y) + origin.1).round() + f64::from(glyph.drop);
        let reach = f64::from(glyph.size) * 6.0;
        let is_near = x + reach >= f64::from(window.left)
            && x - reach <= f64::from(window.right)
            && y + reach >= f64::from(window.top)
            && y - reach <= f64::from(window.bottom);
        is_near.then_some(Self { glyph, at: (x, y) })
    }

    pub(super) fn font<'a>(&self, fonts: &'a Fonts) -> &'a Font {
        fonts.font(self.glyph.font)
    }

    pub(super) fn key(&self) -> GlyphKey {
        let glyph = &self.glyph;
        GlyphKey {
            font: glyph.font,
            id: glyph.id,
            size: glyph.size.to_bits(),
            position: [self.at.0, self.at.1].map(f64::to_bits),
            slanted: glyph.slanted,
            thickened: glyph.thickened,
        }
    }

    /// Its outline as polygons in the raster.
    pub(super) fn contours(
        &self,
        fonts: &Fonts,
        context: &mut ScaleContext,
    ) -> Option<Vec<Contour>> {
        let mut scaler = self.scaler(self.font(fonts), context);
        let mut outline = scaler.scale_outline(self.glyph.id)?;
        let (thicker, transform) = self.synthesis();
        if thicker > 0.0 {
            outline.embolden(thicker, thicker);
        }
        if let Some(transform) = &transform {
            outline.transform(transform);
        }
        let size = f64::from(self.glyph.size);
        Some(edge::flattened(outline.path().commands(), self.at, size))
    }

    fn mask(&self, font: &Font, context: &mut ScaleContext) -> Option<Stamp> {
        let (column, part) = split(self.at.0);
        let (line, below) = split(self.at.1);
        let (thicker, transform) = self.synthesis();
        let image = Render::new(&[Source::Outline])
            .format(Format::Alpha)
            .offset(Vector::new(part, -below))
            .embolden(thicker)
            .transform(transform)
            .render(&mut self.scaler(font, context), self.glyph.id)?;
        Stamp::mask(Bounds::of(image.placement, column, line), image.data)
    }

    fn scaler<'a>(&self, font: &'a Font, context: &'a mut ScaleContext) -> Scaler<'a> {
        context
            .builder(font.outlines())
            .size(self.glyph.size)
            .normalized_coords(font.coords())
            .hint(false)
            .build()
    }

    /// The pixels by which synthetic bold thickens it, and the transform that follows.
    fn synthesis(&self) -> (f32, Option<Transform>) {
        let glyph = &self.glyph;
        let thicker = if glyph.thickened {
            glyph.size * THICKER
        } else {
            0.0
        };
        // Outlines grow to the right and up.
        let moved = glyph
            .thickened
            .then(|| Transform::translation(-thicker, -thicker));
        let slant = || Transform::skew(Angle::from_degrees(SLANT), Angle::from_degrees(0.0));
        let transform = match moved {
            Some(moved) if glyph.slanted => Some(moved.then(&slant())),
            None if glyph.slanted => Some(slant()),
            moved => moved,
        };
        (thicker, transform)
    }
}

/// Renders one glyph; `None` if it has no ink.
pub(super) fn stamp(
    fonts: &Fonts,
    cache: &mut GlyphCache,
    placed: &PlacedGlyph,
    fill: Option<Rgba>,
    window: Bounds,
) -> Option<Arc<Stamp>> {
    let font = placed.font(fonts);
    let (glyph, at) = (&placed.glyph, placed.at);
    let foreground = fill.map_or([0; 4], |fill| [fill.r, fill.g, fill.b, u8::MAX]);
    let is_colr = font.has_colr();
    let key = Key::Fill {
        glyph: placed.key(),
        colr: is_colr.then_some((foreground, window)),
    };
    cache.get(key, |scaler| {
        if let Some(strike) = Strike::of(scaler, font.outlines(), glyph.id) {
            let (placement, picture) = strike::scaled(&strike, at, f64::from(glyph.size))?;
            return Some(Stamp::Picture(placement, picture));
        }
        if is_colr && let Some(stamp) = super::colr::draw(font, glyph, at, foreground, window) {
            return Some(stamp);
        }
        placed.mask(font, scaler)
    })
}

/// Whole pixels and the rest.
#[expect(clippy::cast_possible_truncation, reason = "near the window by now")]
fn split(value: f64) -> (i32, f32) {
    let whole = value.floor();
    (whole as i32, (value - whole) as f32)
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

pub(super) fn screen_row(below: &mut [u8], above: &[u8]) {
    for (below, above) in below.iter_mut().zip(above) {
        let (a, b) = (u16::from(*below), u16::from(*above));
        *below = (a + b - (a * b + 127) / 255).to_le_bytes()[0];
    }
}

/// For each row that two pictures share, its range in both, with `samples` entries per pixel.
pub(super) fn shared_rows(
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
pub(super) fn scaled(pixel: u32, factor: u32) -> u32 {
    const EVEN: u32 = 0x00ff_00ff;
    let two = |bytes: u32| {
        let product = (bytes & EVEN) * factor + 0x0080_0080;
        (product + (product >> 8 & EVEN)) >> 8 & EVEN
    };
    two(pixel) | two(pixel >> 8) << 8
}

/// Premultiplied channels are at most alpha, so no sum carries into the next byte.
#[inline(always)]
pub(super) fn source_over(pixel: &mut [u8; 4], above: u32) {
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
