//! Composites the coverage of a text's plates, outlines and letters.
//!
//! A letter replaces the outline below it, so that a translucent one shows what is behind the text. For an opaque letter
//! that equals source-over, which leaves no fringe between the two.

use std::sync::Arc;

use shaders::simd;

use super::raster::{Bounds, Stamp, lay_over, scaled, screen_row, shared_rows, source_over};
use super::soften::Picture;
use framelane_composition::Rgba;

/// Masks of one colour, which are painted as their union, and pictures.
#[derive(Clone)]
pub(super) struct Layer {
    pub(super) stamps: Vec<Arc<Stamp>>,
    /// `None`: only the pictures are drawn.
    pub(super) color: Option<Rgba>,
    /// How far its word or character has faded in.
    pub(super) opacity: u8,
}

/// A rasterised text. Each list is ordered by opacity.
pub(super) struct Layers {
    pub(super) plates: Vec<Layer>,
    pub(super) outlines: Vec<Layer>,
    pub(super) letters: Vec<Layer>,
    /// The alpha of the text's colour, which pictures take too. `None`: the letters are hollow.
    pub(super) fill: Option<u8>,
    /// The united edge of hollow letters that differ in colour or opacity. Their `outlines` only colour it.
    pub(super) edge: Option<Vec<Arc<Stamp>>>,
    pub(super) window: Bounds,
}

impl Layer {
    /// Its colour, and its coverage of a part of `ink`. A marked word is small against the whole text.
    fn coverage(&self, ink: Bounds) -> Option<(Rgba, Bounds, Vec<u8>)> {
        let color = self.color?;
        let own = bounds_of(std::slice::from_ref(self))?.cut(ink)?;
        Some((color, own, covered(&self.stamps, own)))
    }

    fn pictures(&self) -> impl Iterator<Item = (Bounds, &[u8])> {
        self.stamps.iter().filter_map(|stamp| match &**stamp {
            Stamp::Picture(bounds, pixels) => Some((*bounds, &pixels[..])),
            Stamp::Mask(..) => None,
        })
    }

    fn is_opaque(&self) -> bool {
        self.opacity == u8::MAX && self.color.is_some_and(|color| color.a == u8::MAX)
    }
}

impl Layers {
    /// `None`: there is no ink.
    pub(super) fn ink(&self) -> Option<Bounds> {
        let lists = [&self.plates, &self.outlines, &self.letters].into_iter();
        let bounds = lists.filter_map(|layers| bounds_of(layers));
        bounds.reduce(Bounds::union)?.cut(self.window)
    }

    /// All of it in one picture.
    pub(super) fn whole(&self) -> Option<Picture> {
        let ink = self.ink()?;
        if self.can_be_stacked() {
            let lists = [&self.plates[..], &self.outlines, &self.letters];
            return Some((ink, self.stacked(&lists, ink)));
        }
        let text = self.replaced(&self.outlines, &self.letters, ink);
        if self.plates.is_empty() {
            return Some((ink, text));
        }
        let mut pixels = self.stacked(&[&self.plates], ink);
        lay_over(&mut pixels, ink, ink, &text, u8::MAX);
        Some((ink, pixels))
    }

    /// A text without plates in two pictures: one for below its neighbours' letters, and one for above their outlines.
    /// The second over the first is the whole.
    pub(super) fn apart(&self) -> [Option<Picture>; 2] {
        if self.fill.is_none() {
            return [self.whole(), None];
        }
        if self.can_be_stacked() {
            return [&self.outlines, &self.letters].map(|layers| {
                let ink = bounds_of(layers)?.cut(self.window)?;
                Some((ink, self.stacked(&[layers], ink)))
            });
        }
        let Some((ink, mut lower)) = self.whole() else {
            return [None, None];
        };
        // A letter in a hole of the outline would get a fringe when the two are resampled. So most of a translucent
        // letter is in the lower picture, and it moves to the upper one as it becomes opaque.
        let letters = self.letters.iter().map(|layer| {
            let alpha = product(layer.opacity, layer.color.map_or(0, |color| color.a));
            Layer {
                opacity: product(layer.opacity, product(alpha, alpha)),
                ..layer.clone()
            }
        });
        let upper = self.replaced(&[], &letters.collect::<Vec<_>>(), ink);
        let outlines = self.stacked(&[&self.outlines], ink);
        let pixels = lower.as_chunks_mut().0.iter_mut();
        let others = upper.as_chunks().0.iter().zip(outlines.as_chunks().0);
        for (pixel, (above, outline)) in pixels.zip(others) {
            *pixel = below(*pixel, *above).unwrap_or(*outline);
        }
        [Some((ink, lower)), Some((ink, upper))]
    }

    /// Whether source-over gives the same as [`Self::replaced`], or there is no outline.
    fn can_be_stacked(&self) -> bool {
        let Some(fill) = self.fill.filter(|_| !self.outlines.is_empty()) else {
            return self.edge.is_none();
        };
        fill == u8::MAX
            && self.letters.iter().all(Layer::is_opaque)
            && (self.outlines.len() == 1 || self.outlines.iter().all(Layer::is_opaque))
    }

    fn picture_opacity(&self, layer: &Layer) -> u8 {
        product(self.fill.unwrap_or(u8::MAX), layer.opacity)
    }

    /// Layers over one another, and then their pictures.
    fn stacked(&self, lists: &[&[Layer]], ink: Bounds) -> Vec<u8> {
        let mut pixels = vec![0; ink.width() * ink.height() * 4];
        let layers = lists.iter().copied().flatten();
        for layer in layers.clone() {
            let Some((color, own, coverage)) = layer.coverage(ink) else {
                continue;
            };
            let opaque = u32::from_le_bytes([color.r, color.g, color.b, u8::MAX]);
            let alpha = u32::from(product(color.a, layer.opacity));
            for (from, to) in shared_rows(own, ink, 1) {
                let row = pixels.as_chunks_mut().0[to].iter_mut();
                simd!(for (pixel, covered) in row.zip(&coverage[from]) {
                    source_over(pixel, scaled(opaque, scaled((*covered).into(), alpha)));
                });
            }
        }
        for layer in layers {
            let opacity = self.picture_opacity(layer);
            for (bounds, picture) in layer.pictures() {
                lay_over(&mut pixels, ink, bounds, picture, opacity);
            }
        }
        pixels
    }

    /// Each layer instead of those before it, as far as it covers them. Within a letter, an outline shows only by as
    /// much as its own character is more opaque, so nothing jumps when a character appears.
    fn replaced(&self, outlines: &[Layer], letters: &[Layer], ink: Bounds) -> Vec<u8> {
        let mut pixels = vec![[0_u8; 4]; ink.width() * ink.height()];
        // The opacity of the outline in each pixel.
        let mut levels = vec![0_u8; pixels.len()];
        let edge = self.edge.as_ref().map(|stamps| covered(stamps, ink));
        for layer in outlines {
            let Some((color, own, mut coverage)) = layer.coverage(ink) else {
                continue;
            };
            let color = premultiplied(color, layer.opacity);
            let opacity = u32::from(layer.opacity);
            for (from, to) in shared_rows(own, ink, 1) {
                let coverage = &mut coverage[from];
                if let Some(edge) = &edge {
                    for (covered, most) in coverage.iter_mut().zip(&edge[to.clone()]) {
                        *covered = (*covered).min(*most);
                    }
                }
                let row = pixels[to.clone()].iter_mut().zip(&mut levels[to]);
                simd!(for ((pixel, level), covered) in row.zip(coverage.iter()) {
                    *pixel = mixed(u32::from_le_bytes(*pixel), color, *covered).to_le_bytes();
                    *level = mixed((*level).into(), opacity, *covered).to_le_bytes()[0];
                });
            }
        }
        let outline = self
            .fill
            .and(outlines.first().and_then(|layer| layer.color));
        let outline = outline.map_or(0, |color| premultiplied(color, u8::MAX));
        for layer in letters {
            let opacity = layer.opacity;
            let surplus = |level: u8| scaled(outline, level.saturating_sub(opacity).into());
            if let Some((color, own, coverage)) = layer.coverage(ink) {
                let color = premultiplied(color, opacity);
                for (from, to) in shared_rows(own, ink, 1) {
                    let row = pixels[to.clone()].iter_mut().zip(&levels[to]);
                    simd!(for ((pixel, level), covered) in row.zip(&coverage[from]) {
                        let letter = color + surplus(*level);
                        *pixel = mixed(u32::from_le_bytes(*pixel), letter, *covered).to_le_bytes();
                    });
                }
            }
            let alpha = u32::from(self.picture_opacity(layer));
            for (bounds, picture) in layer.pictures() {
                for (from, to) in shared_rows(bounds, ink, 1) {
                    let row = pixels[to.clone()].iter_mut().zip(&levels[to]);
                    for ((pixel, level), above) in row.zip(&picture.as_chunks().0[from]) {
                        let rest = mixed(u32::from_le_bytes(*pixel), surplus(*level), above[3]);
                        *pixel = (rest + scaled(u32::from_le_bytes(*above), alpha)).to_le_bytes();
                    }
                }
            }
        }
        pixels.into_flattened()
    }
}

fn bounds_of(layers: &[Layer]) -> Option<Bounds> {
    let stamps = layers.iter().flat_map(|layer| &layer.stamps);
    stamps.map(|stamp| stamp.bounds()).reduce(Bounds::union)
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

/// What `above` must be laid over to give `whole`. `None`: it is opaque.
fn below(whole: [u8; 4], above: [u8; 4]) -> Option<[u8; 4]> {
    let through = u32::from(u8::MAX - above[3]);
    if through == 255 || through == 0 {
        return (through > 0).then_some(whole);
    }
    let channel = |n: usize| {
        let rest = u32::from(whole[n].saturating_sub(above[n]));
        u8::try_from((rest * 255 + through / 2) / through).unwrap_or(u8::MAX)
    };
    let alpha = channel(3);
    Some([0, 1, 2, 3].map(|n| channel(n).min(alpha)))
}

/// Two fractions of 255, multiplied.
pub(super) fn product(a: u8, b: u8) -> u8 {
    scaled(a.into(), b.into()).to_le_bytes()[0]
}

fn premultiplied(color: Rgba, opacity: u8) -> u32 {
    let opaque = u32::from_le_bytes([color.r, color.g, color.b, u8::MAX]);
    scaled(opaque, product(color.a, opacity).into())
}

/// Interpolates four packed bytes.
#[inline(always)]
fn mixed(from: u32, to: u32, share: u8) -> u32 {
    scaled(from, (u8::MAX - share).into()) + scaled(to, share.into())
}
