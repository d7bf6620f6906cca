//! Crops the tiles of patterns to their visible part, because `resvg` rasterises a whole tile at the displayed scale.
//! A cropped tile has the same pixel grid, and covers all that shows of the pattern, so it is never seen to repeat.

use std::fmt::Write;
use std::iter::successors;
use std::sync::Arc;

use resvg::tiny_skia::Transform;
use resvg::usvg::roxmltree::{Document, Node as XmlNode};
use resvg::usvg::{Pattern, Tree};

use super::cost::{self, Uses};
use super::normalize::escape;
use super::written::{self, Survey, definitions};

/// The levels of patterns in patterns that are cropped.
const MAX_LEVELS: usize = 4;

/// `tree` with smaller tiles, for a raster of `size`. `None`: that saves nothing or is impossible.
pub(super) fn cropped(tree: &Tree, transform: Transform, size: (u32, u32)) -> Option<Tree> {
    let crop = |tree: &Tree| crop_once(tree, transform, size);
    let cropped = successors(crop(tree), crop).take(MAX_LEVELS).last()?;
    let pixels = |tree: &Tree| {
        let uses = cost::pattern_uses(tree, transform, size)?;
        Some(uses.values().map(|uses| uses.pixels).sum::<f64>())
    };
    // Where tiles meet, a pattern inside them is drawn for each.
    (pixels(&cropped)? < pixels(tree)?).then_some(cropped)
}

fn crop_once(tree: &Tree, transform: Transform, size: (u32, u32)) -> Option<Tree> {
    if tree.patterns().is_empty() {
        return None;
    }
    let uses = cost::pattern_uses(tree, transform, size)?;
    let mut saved_pixels = 0.0;
    let mut crops = Vec::new();
    for pattern in tree.patterns() {
        let uses = uses.get(&Arc::as_ptr(pattern));
        let crop = uses.and_then(|uses| Crop::of(pattern, uses));
        let kept = crop.as_ref().map_or(0.0, |crop| crop.share(pattern));
        saved_pixels += uses.map_or(0.0, |uses| uses.pixels * (1.0 - kept));
        crops.push(crop);
    }
    let mut survey = Survey::default();
    for root in definitions(tree).chain([tree.root()]) {
        survey.add(root);
    }
    // A byte of text costs about as much as a pixel of a tile. The IDs of an embedded SVG may collide with the others.
    let price = survey.bytes as f64 + f64::from(size.0) * f64::from(size.1);
    if saved_pixels < price || survey.bytes as u64 > super::LARGEST || survey.has_embedded_svg {
        return None;
    }
    let source = written::write(tree).ok()?;
    let document = Document::parse(&source).ok()?;
    let patterns = document.descendants();
    let patterns = patterns.filter(|node| node.has_tag_name("pattern"));
    let mut text = String::new();
    let mut copied = 0;
    // `usvg` writes them in the tree's order. One that does not show is left out.
    for (pattern, crop) in patterns.zip(crops) {
        text += &source[copied..pattern.range().start];
        copied = pattern.range().end;
        if let Some(crop) = crop {
            crop.write(&mut text, pattern);
        }
    }
    written::parse(&(text + &source[copied..])).ok()
}

/// The visible part of a pattern, as a tile.
struct Crop {
    x: Span,
    y: Span,
}

impl Crop {
    /// `None`: nothing of it shows.
    fn of(pattern: &Pattern, uses: &Uses) -> Option<Self> {
        let visible = uses.visible?;
        let tile = pattern.rect();
        Some(Self {
            x: Span::of(
                tile.x(),
                tile.width(),
                uses.tile.0,
                [visible.left(), visible.right()],
            ),
            y: Span::of(
                tile.y(),
                tile.height(),
                uses.tile.1,
                [visible.top(), visible.bottom()],
            ),
        })
    }

    /// Its share of the whole tile.
    fn share(&self, pattern: &Pattern) -> f64 {
        let tile = pattern.rect();
        self.x.length / f64::from(tile.width()) * self.y.length / f64::from(tile.height())
    }

    /// Writes `pattern` with this tile. Each original tile in it is a nested viewport, which clips like a tile.
    fn write(&self, text: &mut String, pattern: XmlNode<'_, '_>) {
        let Self { x, y } = self;
        let source = pattern.document().input_text();
        *text += "<pattern";
        for name in ["id", "patternTransform"] {
            if let Some(value) = pattern.attribute(name) {
                text.extend([" ", name, "=\""]);
                escape(text, value);
                text.push('"');
            }
        }
        let _ = write!(
            text,
            " patternUnits='userSpaceOnUse' x='{}' y='{}' width='{}' height='{}'>",
            x.start, y.start, x.length, y.length
        );
        for top in &y.offsets {
            for left in &x.offsets {
                let _ = write!(
                    text,
                    "<svg x='{left}' y='{top}' width='{}' height='{}'>",
                    x.period, y.period
                );
                text.extend(pattern.children().map(|child| &source[child.range()]));
                *text += "</svg>";
            }
        }
        *text += "</pattern>";
    }
}

/// A cropped tile along one axis, in the pattern's units.
struct Span {
    start: f64,
    length: f64,
    /// The length of the original tile.
    period: f64,
    /// The positions of the one or two original tiles in it.
    offsets: Vec<f64>,
}

impl Span {
    /// The `visible` range of tiles at `origin`, which have `period` units and `pixels`. It is at most one tile.
    fn of(origin: f32, period: f32, pixels: f32, visible: [f32; 2]) -> Self {
        let origin = f64::from(origin);
        let period = f64::from(period);
        let pixels = f64::from(pixels);
        let pixel = period / pixels;
        let [from, to] = visible.map(|edge| (f64::from(edge) - origin) / pixel);
        let mut first = from.floor();
        let mut count = to.ceil() - first;
        if count >= pixels {
            first = 0.0;
            count = pixels;
        }
        let skipped = first.rem_euclid(pixels);
        let mut offsets = vec![-skipped * pixel];
        if skipped + count > pixels {
            offsets.push((pixels - skipped) * pixel);
        }
        Self {
            start: origin + first * pixel,
            length: count * pixel,
            period,
            offsets,
        }
    }
}
