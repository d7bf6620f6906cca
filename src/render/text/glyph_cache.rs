//! Rasterised glyphs. Animated text is drawn again in every frame, but most of its glyphs have not moved.

use std::collections::HashMap;
use std::sync::Arc;

use swash::scale::ScaleContext;

use super::fonts::FontId;
use super::raster::{Bounds, Stamp};

/// Bytes of one of the two generations.
const GENERATION_BYTES: usize = 4 << 20;
/// Bytes that an entry takes besides its pixels.
const ENTRY_BYTES: usize = 160;

/// Everything that decides a glyph's shape and position. Floats are held as their bits.
#[derive(PartialEq, Eq, Hash)]
pub(super) struct GlyphKey {
    pub(super) font: FontId,
    pub(super) id: u16,
    pub(super) size: u32,
    pub(super) position: [u64; 2],
    pub(super) slanted: bool,
    pub(super) thickened: bool,
}

/// What an outline goes round.
#[derive(PartialEq, Eq, Hash)]
pub(super) enum FigureKey {
    Glyph(GlyphKey),
    Bar([u64; 4]),
}

/// Everything that decides a stamp's pixels.
#[derive(PartialEq, Eq, Hash)]
pub(super) enum Key {
    Fill {
        glyph: GlyphKey,
        /// For a COLR font, the text's colour and the window.
        colr: Option<([u8; 4], Bounds)>,
    },
    Outline {
        figures: Vec<FigureKey>,
        radius: u32,
        is_united: bool,
        bounds: Bounds,
    },
}

/// Evicts the glyphs that were not used for a whole generation.
#[derive(Default)]
pub(super) struct GlyphCache {
    scaler: ScaleContext,
    current: HashMap<Key, Option<Arc<Stamp>>>,
    previous: HashMap<Key, Option<Arc<Stamp>>>,
    bytes: usize,
}

impl GlyphCache {
    pub(super) fn get(
        &mut self,
        key: Key,
        rasterise: impl FnOnce(&mut ScaleContext) -> Option<Stamp>,
    ) -> Option<Arc<Stamp>> {
        if let Some(stamp) = self.current.get(&key) {
            return stamp.clone();
        }
        let stamp = self
            .previous
            .remove(&key)
            .unwrap_or_else(|| rasterise(&mut self.scaler).map(Arc::new));
        let key_bytes = match &key {
            Key::Fill { .. } => 0,
            Key::Outline { figures, .. } => size_of_val(&figures[..]),
        };
        let bytes = ENTRY_BYTES + key_bytes + stamp.as_deref().map_or(0, Stamp::bytes);
        if bytes <= GENERATION_BYTES {
            if self.bytes + bytes > GENERATION_BYTES {
                (self.previous, self.bytes) = (std::mem::take(&mut self.current), 0);
            }
            self.bytes += bytes;
            self.current.insert(key, stamp.clone());
        }
        stamp
    }
}
