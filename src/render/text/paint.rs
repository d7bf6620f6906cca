//! What lies under and over letters: plates, lines along the text, outlines. Only sizes and colours; no glyphs.

use super::Drawing;
use super::layout::{Block, Glyph, Line, SpokenPart, narrow};
use super::magnified_rows::MagnifiedRows;
use super::raster::Bounds;
use crate::geometry::overlap;
use crate::pixels::round_to_byte;
use framelane_composition::{BackgroundStyle, Rgba, TextDecoration, TextStyle};
use framelane_timeline::scene::Mark;

/// Radius of the corners behind a marked word in em, where none is given.
const ROUND: f64 = 0.16;
/// The space between a marked word's box and its neighbours' outlines, and the box's least padding, in em.
const CLEARANCE: f64 = 0.06;
/// The default corner radius of `line_round` backgrounds in em.
const LINE_RADIUS: f64 = 0.25;

/// How a text is painted, in pixels of its picture. Plate, outline and fill lie over one another in this order.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Paint {
    /// Rectangles behind the text, and behind words of it. Those of one entry are painted as their union.
    pub(super) plates: Vec<(Vec<Slab>, Rgba)>,
    /// Width and colour of a line along the letters' edges.
    pub(super) stroke: Option<(f32, Rgba)>,
    /// Colour of the letters, unless they are hollow.
    pub(super) fill: Option<Rgba>,
    /// Words whose letters have another colour, or their outline if they are hollow.
    pub(super) words: Vec<(Mark, Rgba)>,
    /// The distinct colours of styled words. `words` takes precedence.
    pub(super) colors: Vec<Rgba>,
    /// The underlines and strikethroughs of styled words, with the word's own colour.
    pub(super) decorations: Vec<(Slab, Option<Rgba>)>,
    /// Lines along the text, in the letters' colour.
    pub(super) bars: Vec<Slab>,
}

/// A rectangle with round corners.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct Slab {
    pub(super) left: f64,
    top: f64,
    pub(super) right: f64,
    bottom: f64,
    radius: f64,
}

impl Paint {
    /// What paints nothing.
    pub(super) const NOTHING: Self = Self {
        plates: Vec::new(),
        stroke: None,
        fill: None,
        words: Vec::new(),
        bars: Vec::new(),
        colors: Vec::new(),
        decorations: Vec::new(),
    };

    /// The same for letters `scale` times as large.
    pub(super) fn sized(self, scale: f64) -> Self {
        let stroke = self.stroke;
        Self {
            stroke: stroke.map(|(width, color)| (width * narrow(scale), color)),
            ..self
        }
    }

    /// That of `block`, whose text begins at `origin`.
    pub(super) fn new(
        style: &TextStyle,
        block: &Block,
        origin: (f64, f64),
        rows: Option<MagnifiedRows>,
        drawing: &Drawing<'_>,
    ) -> Self {
        let &Drawing {
            size,
            detail,
            corners,
            marks,
            ..
        } = drawing;
        let placed = |left: f64, top: f64, right: f64, bottom: f64, radius: f64| Slab {
            left: left * detail + origin.0,
            top: top * detail + origin.1,
            right: right * detail + origin.0,
            bottom: bottom * detail + origin.1,
            radius: radius * detail,
        };
        let em = style.font_size * detail;
        let color = style.stroke_color.unwrap_or(style.text_color);
        let padding = style.padding(size);
        let plate = block.extent().filter(|_| style.background);
        let behind_line = |line: &Line| {
            let (above, below) = line.growth;
            let centre = line.baseline + (line.reach.1 - line.reach.0 + below - above) / 2.0;
            let half = (style.font_size * style.leading + above + below) / 2.0 + padding.1;
            let (left, right) = (line.left - padding.0, line.right + padding.0);
            let radius = match style.background_style {
                BackgroundStyle::LineHard => 0.0,
                _ if corners > 0.0 => corners,
                _ => LINE_RADIUS * style.font_size,
            };
            let slab = placed(
                left,
                centre - half,
                right,
                centre + half,
                radius.min(half).min((right - left) / 2.0),
            );
            if let Some(rows) = rows {
                return Slab {
                    top: rows.nearest(centre - half, -0.01),
                    bottom: rows.nearest(centre + half, 0.01),
                    ..slab
                };
            }
            // Whole pixels leave no seam between lines.
            Slab {
                top: (slab.top - 0.01).round(),
                bottom: (slab.bottom + 0.01).round(),
                ..slab
            }
        };
        let plate = plate.map(|(left, right)| {
            if style.background_style != BackgroundStyle::Block {
                let mut slabs: Vec<_> = block.lines.iter().map(behind_line).collect();
                let seams = slabs.windows(2).filter(|_| rows.is_some());
                let seams: Vec<_> = seams.filter_map(|pair| pair[0].seam_to(&pair[1])).collect();
                slabs.extend(seams);
                return slabs;
            }
            let (top, bottom) = (-padding.1, block.height + padding.1);
            let radius = corners.min((bottom - top) / 2.0);
            vec![placed(
                left - padding.0,
                top,
                right + padding.0,
                bottom,
                radius,
            )]
        });
        let behind_words = marks
            .iter()
            .filter_map(|mark| Some((mark, mark.look.plate?)));
        let behind_words = behind_words.flat_map(|(mark, plate)| {
            let parts = block.words.iter().filter(|part| mark.holds(part.word));
            parts.filter_map(move |part| {
                let line = block.lines.get(part.line)?;
                let (mut across, down) = style.word_padding(size);
                if padding.0 <= 0.0 {
                    across = across.min(padding_beside_neighbours(style, block, mark, part));
                }
                let (left, right) = (part.extent.0 - across, part.extent.1 + across);
                let top = line.baseline - part.reach.0 - down;
                let bottom = line.baseline + part.reach.1 + down;
                let (x, y) = ((left + right) / 2.0, (top + bottom) / 2.0);
                let half = ((right - x) * plate.scale, (bottom - y) * plate.scale);
                let radius = if corners > 0.0 {
                    corners
                } else {
                    ROUND * style.font_size
                };
                let radius = radius.min(half.0.min(half.1));
                let slab = placed(x - half.0, y - half.1, x + half.0, y + half.1, radius);
                Some((vec![slab], plate.color))
            })
        });
        let color_of_plate = style.background_color.unwrap_or(Rgba::BLACK);
        let color_of_plate = faded(color_of_plate, style.background_opacity);
        let mut plates: Vec<_> = plate
            .map(|slab| (slab, color_of_plate))
            .into_iter()
            .collect();
        plates.extend(behind_words);
        let bars = block.lines.iter().filter_map(|line| {
            let (top, thickness) = bar(line, style.text_decoration)?;
            Some(placed(line.left, top, line.right, top + thickness, 0.0))
        });
        let mut colors: Vec<Rgba> = block
            .glyphs
            .iter()
            .filter_map(|glyph| glyph.color)
            .collect();
        colors.sort_unstable_by_key(|color| [color.r, color.g, color.b, color.a]);
        colors.dedup();
        let decorations = block.glyphs.iter().flat_map(|glyph| {
            let own = decorations(glyph);
            own.map(move |edges| (glyph, edges))
        });
        let decorations = decorations.map(|(glyph, [left, top, right, bottom])| {
            let slab = placed(left, top, right, bottom, 0.0);
            // Whole pixels leave no seam between glyphs.
            let slab = Slab {
                left: (slab.left - 0.01).round(),
                right: (slab.right + 0.01).round(),
                ..slab
            };
            (slab, glyph.color)
        });
        Self {
            plates,
            colors,
            decorations: decorations.collect(),
            words: marks
                .iter()
                .filter_map(|mark| Some((*mark, mark.look.fill?)))
                .collect(),
            stroke: style.outline().map(|width| (narrow(width * em), color)),
            fill: (!style.stroke).then_some(style.text_color),
            bars: bars.collect(),
        }
    }
}

impl Slab {
    /// Covers the row in which it ends and `next` starts. Their partial coverages would leave that row translucent.
    fn seam_to(&self, next: &Self) -> Option<Self> {
        let seam = Self {
            left: (self.left + self.radius).max(next.left + next.radius),
            top: next.top.floor(),
            right: (self.right - self.radius).min(next.right - next.radius),
            bottom: self.bottom.ceil(),
            radius: 0.0,
        };
        let is_split = next.top <= self.bottom && seam.bottom - seam.top == 1.0;
        (is_split && seam.left < seam.right).then_some(seam)
    }

    /// Left, top, right and bottom.
    pub(super) fn edges(&self) -> [f64; 4] {
        [self.left, self.top, self.right, self.bottom]
    }

    /// The pixels that it touches.
    pub(super) fn bounds(&self) -> Bounds {
        Bounds {
            left: pixel(self.left.floor()),
            top: pixel(self.top.floor()),
            right: pixel(self.right.ceil()),
            bottom: pixel(self.bottom.ceil()),
        }
    }

    /// Coverage of each pixel of `bounds`, row after row.
    pub(super) fn mask(&self, bounds: Bounds) -> Vec<u8> {
        let mut mask = Vec::with_capacity(bounds.width() * bounds.height());
        // All rows between the corners are equal.
        let straight = self.top + self.radius + 2.0..self.bottom - self.radius - 1.0;
        for y in (bounds.top..bounds.bottom).map(|y| f64::from(y) + 0.5) {
            if straight.contains(&y) && !mask.is_empty() {
                mask.extend_from_within(mask.len() - bounds.width()..);
            } else {
                let covered =
                    (bounds.left..bounds.right).map(|x| self.coverage(f64::from(x) + 0.5, y));
                mask.extend(covered.map(|part| round_to_byte(part * 255.0)));
            }
        }
        mask
    }

    fn coverage(&self, x: f64, y: f64) -> f64 {
        let straight = overlap(x - self.left, self.right - self.left)
            * overlap(y - self.top, self.bottom - self.top);
        let inside = |at: f64, from: f64, to: f64| {
            (from + self.radius - at)
                .max(at - to + self.radius)
                .max(0.0)
        };
        let from_corner = (
            inside(x, self.left, self.right),
            inside(y, self.top, self.bottom),
        );
        if from_corner.0 > 0.0 && from_corner.1 > 0.0 {
            let distance = libm::hypot(from_corner.0, from_corner.1) - self.radius;
            return (0.5 - distance).clamp(0.0, 1.0);
        }
        straight
    }
}

/// The horizontal padding with which the box of `part` clears the other words of its line.
fn padding_beside_neighbours(
    style: &TextStyle,
    block: &Block,
    mark: &Mark,
    part: &SpokenPart,
) -> f64 {
    let words = block.words.iter();
    let neighbours = words.filter(|other| other.line == part.line && !mark.holds(other.word));
    let gaps = neighbours
        .map(|other| (other.extent.0 - part.extent.1).max(part.extent.0 - other.extent.1));
    let gap = gaps.fold(f64::INFINITY, f64::min);
    let outline = style.outline().unwrap_or(0.0) / 2.0;
    (gap - (outline + CLEARANCE) * style.font_size).max(CLEARANCE * style.font_size)
}

/// Top and thickness of the line along a line of text.
pub(super) fn bar(line: &Line, decoration: TextDecoration) -> Option<(f64, f64)> {
    let above = match decoration {
        TextDecoration::None => return None,
        TextDecoration::Underline => line.underline,
        TextDecoration::Strikethrough => line.strikethrough,
    };
    Some((line.baseline - above, line.thickness))
}

/// Left, top, right and bottom of a glyph's parts of its word's underline and strikethrough.
pub(super) fn decorations(glyph: &Glyph) -> impl Iterator<Item = [f64; 4]> {
    glyph.decorations.into_iter().flatten().map(|decoration| {
        let [left, top, width, thickness] = decoration.map(|em| f64::from(em * glyph.size));
        let left = f64::from(glyph.x) + left;
        let top = f64::from(glyph.y + glyph.drop) + top;
        [left, top, left + width, top + thickness]
    })
}

fn faded(color: Rgba, opacity: f64) -> Rgba {
    Rgba {
        a: round_to_byte(f64::from(color.a) * opacity),
        ..color
    }
}

#[expect(clippy::cast_possible_truncation, reason = "the cast saturates")]
pub(super) fn pixel(at: f64) -> i32 {
    at as i32
}
