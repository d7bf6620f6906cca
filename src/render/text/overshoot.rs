//! How far glyphs extend beyond their lines, as those of a fallback font and stacked accents may.

use std::collections::HashMap;

use skrifa::MetadataProvider as _;
use skrifa::instance::{LocationRef, NormalizedCoord, Size};

use super::fonts::{Font, Fonts};
use super::layout::Block;

/// The most pixels by which a glyph crosses the top or bottom of `block`; negative if none does. `None`: it has no outlines.
pub(super) fn of(fonts: &Fonts, block: &Block) -> Option<f64> {
    let mut extents = HashMap::new();
    let overshoots = block.glyphs.iter().filter_map(|glyph| {
        let cached = extents
            .entry((glyph.font, glyph.id))
            .or_insert_with(|| extent(fonts.font(glyph.font), glyph.id));
        let (lowest, highest) = (*cached)?;
        let above = f64::from(highest * glyph.size - glyph.y);
        let below = f64::from(glyph.y - lowest * glyph.size) - block.height;
        Some(above.max(below))
    });
    overshoots.reduce(f64::max)
}

/// The lowest and highest point of a glyph, in em above its origin.
fn extent(font: &Font, id: u16) -> Option<(f32, f32)> {
    let coords = font.coords().iter().copied();
    let coords: Vec<_> = coords.map(NormalizedCoord::from_bits).collect();
    let tables = font.tables()?;
    let metrics = tables.glyph_metrics(Size::unscaled(), LocationRef::new(&coords));
    let bounds = metrics.bounds(id.into())?;
    let em = f32::from(font.shaping().units_per_em());
    Some((bounds.y_min / em, bounds.y_max / em))
}
