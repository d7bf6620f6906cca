//! The bounds of what a text paints. Descenders, stacked accents, italics and fallback fonts may extend beyond its lines.

use std::collections::HashMap;

use skrifa::MetadataProvider as _;
use skrifa::instance::{LocationRef, NormalizedCoord, Size};

use super::fonts::{Font, Fonts};
use super::layout::Block;
use super::paint;
use super::raster::THICKER;
use framelane_composition::TextStyle;

/// The tangent of [`super::raster::SLANT`].
const SHEAR: f32 = 0.249_328;

/// As [`framelane_timeline::TextMeasure::painted`].
pub(super) fn painted(fonts: &Fonts, style: &TextStyle, block: &Block) -> Option<[f64; 4]> {
    let mut extents = HashMap::new();
    let glyphs = block.glyphs.iter().filter_map(|glyph| {
        let cached = extents
            .entry((glyph.font, glyph.id))
            .or_insert_with(|| extent(fonts.font(glyph.font), glyph.id));
        let [left, lowest, right, highest] = (*cached)?;
        let shear = if glyph.slanted { SHEAR } else { 0.0 };
        let thicker = if glyph.thickened { THICKER } else { 0.0 };
        let edges = [
            glyph.x + (left + shear * lowest - thicker) * glyph.size,
            glyph.y - (highest + thicker) * glyph.size,
            glyph.x + (right + shear * highest + thicker) * glyph.size,
            glyph.y - (lowest - thicker) * glyph.size,
        ];
        Some(edges.map(f64::from))
    });
    let bars = block.lines.iter().filter_map(|line| {
        let (top, thickness) = paint::bar(line, style.text_decoration)?;
        Some([line.left, top, line.right, top + thickness])
    });
    let decorations = block.glyphs.iter().flat_map(paint::decorations);
    let [left, top, right, bottom] = glyphs.chain(bars).chain(decorations).reduce(|a, b| {
        [
            a[0].min(b[0]),
            a[1].min(b[1]),
            a[2].max(b[2]),
            a[3].max(b[3]),
        ]
    })?;
    let outline = style.outline().unwrap_or(0.0) / 2.0 * style.font_size;
    Some([
        left - outline,
        top - outline,
        right + outline,
        bottom + outline,
    ])
}

/// The left, lowest, right and highest point of a glyph, in em from its origin. `None`: it has no outline.
fn extent(font: &Font, id: u16) -> Option<[f32; 4]> {
    let coords = font.coords().iter().copied();
    let coords: Vec<_> = coords.map(NormalizedCoord::from_bits).collect();
    let tables = font.tables()?;
    let metrics = tables.glyph_metrics(Size::unscaled(), LocationRef::new(&coords));
    let bounds = metrics.bounds(id.into())?;
    let em = f32::from(font.shaping().units_per_em());
    let edges = [bounds.x_min, bounds.y_min, bounds.x_max, bounds.y_max];
    (bounds.x_min < bounds.x_max).then(|| edges.map(|edge| edge / em))
}
