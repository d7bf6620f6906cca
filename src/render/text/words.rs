//! Captions: spoken words that are drawn by themselves, because they are on their way, shine or are dimmed.

use std::collections::BTreeMap;

use super::layout::{Block, Glyph, Line, SpokenPart, narrow};
use super::paint::Paint;
use super::raster::{self, Bounds};
use super::rasteriser::{Rasteriser, Run};
use super::soften::{self, Picture};
use crate::pixels::round_to_byte;
use framelane_composition::{Rgba, TextStyle};
use framelane_timeline::scene::{Mark, WordLook};

/// Pixels of a text's picture for its lengths.
#[derive(Debug, Clone, Copy)]
pub(super) struct Scale {
    /// For each unit of the box.
    pub(super) detail: f64,
    /// For the font's size.
    pub(super) em: f64,
    /// What is drawn.
    pub(super) window: Bounds,
}

/// Whether any of `marks` changes more than colours.
pub(super) fn are_apart(marks: &[Mark]) -> bool {
    marks.iter().any(|mark| !mark.look.is_in_place())
}

/// Draws `block` with its plates, the light round its words, the words of `marks` and all others, bottom first. `ink`
/// draws letters, `paint` is how. `None`: there is no ink.
pub(super) fn draw(
    block: &Block,
    style: &TextStyle,
    marks: &[Mark],
    paint: impl Fn(&Block) -> Paint,
    ink: &mut Rasteriser<'_>,
    scale: Scale,
) -> Option<Picture> {
    let plates = Paint {
        plates: paint(block).plates,
        ..Paint::NOTHING
    };
    let mut sheets: Vec<(Picture, bool)> = Vec::new();
    sheets.extend(ink.draw(&[], plates).map(|picture| (picture, false)));
    let letters = |block: &Block| Paint {
        plates: Vec::new(),
        ..paint(block)
    };
    // Screen blending would hide a chosen colour on a white background.
    let animation = style.word_animation.as_ref();
    let is_screened = animation.is_none_or(|animation| animation.color.is_none());
    let lights = marks.iter().filter_map(|mark| {
        let light = light(block, mark, ink, scale)?;
        Some((light, is_screened))
    });
    sheets.extend(lights);
    // Outlined words are drawn together, or the outline of one would cover the letters of the next.
    let mut runs = Vec::new();
    for mark in marks.iter().filter(|mark| !mark.look.is_in_place()) {
        let look = &mark.look;
        if look.opacity <= 0.0 {
            continue;
        }
        let words = block.moved(mark);
        let paint = letters(&words).sized(look.scale);
        if paint.stroke.is_some() && look.smear <= 0.0 {
            runs.push(Run {
                glyphs: words.glyphs,
                paint,
                opacity: round_to_byte(look.opacity * 255.0),
            });
        } else {
            let drawn = ink.draw(&words.glyphs, paint);
            sheets.extend(drawn.map(|picture| (seen(picture, look, scale), false)));
        }
    }
    let others = block.without(marks);
    runs.push(Run {
        paint: letters(&others),
        glyphs: others.glyphs,
        opacity: u8::MAX,
    });
    let letters = ink.layers(runs).whole();
    if sheets.is_empty() {
        return letters;
    }
    sheets.extend(letters.map(|picture| (picture, false)));
    laid_over(&sheets)
}

/// The light round the words of `mark`, if they shine.
pub(super) fn light(
    block: &Block,
    mark: &Mark,
    ink: &mut Rasteriser<'_>,
    scale: Scale,
) -> Option<Picture> {
    let color = mark.look.glow?;
    let letters = Paint {
        fill: Some(Rgba::BLACK),
        ..Paint::NOTHING
    };
    let drawn = ink.draw(&block.moved(mark).glyphs, letters)?;
    Some(soften::light(&drawn, scale.em, color, scale.window))
}

/// What is seen of a word that looks like `look`.
pub(super) fn seen(picture: Picture, look: &WordLook, scale: Scale) -> Picture {
    let (bounds, mut pixels) = if look.smear > 0.0 {
        soften::smeared(picture, look.smear * scale.detail, scale.window)
    } else {
        picture
    };
    if look.opacity < 1.0 {
        let faded: [u8; 256] =
            std::array::from_fn(|code| round_to_byte(code as f64 * look.opacity));
        for channel in &mut pixels {
            *channel = faded[usize::from(*channel)];
        }
    }
    (bounds, pixels)
}

/// Pictures over one another; light is added to what lies under it.
fn laid_over(sheets: &[(Picture, bool)]) -> Option<Picture> {
    let bounds = sheets.iter().map(|((bounds, _), _)| *bounds);
    let ink = bounds.reduce(Bounds::union)?;
    let mut pixels = vec![0; ink.width() * ink.height() * 4];
    for ((bounds, sheet), is_light) in sheets {
        if *is_light {
            raster::screen(&mut pixels, ink, *bounds, sheet);
        } else {
            raster::lay_over(&mut pixels, ink, *bounds, sheet, u8::MAX);
        }
    }
    Some((ink, pixels))
}

impl Block {
    /// The words of `mark` alone, where they are on their way.
    pub(super) fn moved(&self, mark: &Mark) -> Self {
        let own = self.words.iter().filter(|part| mark.holds(part.word));
        let ways = own.filter_map(|part| {
            let way = Way::new(part, self.lines.get(part.line)?, &mark.look);
            Some(((part.word, part.line), way))
        });
        let ways: BTreeMap<(usize, usize), Way> = ways.collect();
        let glyphs = self.glyphs.iter().filter_map(|glyph| {
            let line = self.units.get(glyph.unit?)?.line;
            Some(ways.get(&(glyph.word?, line))?.glyph(glyph))
        });
        let lines = self.stretches().into_iter().filter_map(|(line, part)| {
            let part = part?;
            Some(ways.get(&(part.word, part.line))?.line(&line))
        });
        self.with(glyphs.collect(), lines.collect())
    }

    /// A character of this text, as [`Block::unit`] has it, where its word is, and what that looks like.
    pub(super) fn unit_of_word(&self, unit: Self, marks: &[Mark]) -> (Self, WordLook) {
        let found = unit.glyphs.first().zip(unit.units.first());
        let found = found.and_then(|(glyph, own)| {
            let word = glyph.word?;
            let mark = marks.iter().find(|mark| mark.holds(word))?;
            let mut parts = self.words.iter();
            let part = parts.find(|part| (part.word, part.line) == (word, own.line))?;
            let way = Way::new(part, self.lines.get(part.line)?, &mark.look);
            Some((way, mark.look))
        });
        match found {
            Some((way, look)) => {
                let glyphs = unit.glyphs.iter().map(|glyph| way.glyph(glyph));
                let lines = unit.lines.iter().map(|line| way.line(line));
                let moved = Self {
                    glyphs: glyphs.collect(),
                    lines: lines.collect(),
                    ..unit
                };
                (moved, look)
            }
            None => (unit, WordLook::PLAIN),
        }
    }

    /// All that is drawn together: what no mark moves, shines through or hides.
    fn without(&self, marks: &[Mark]) -> Self {
        let apart = marks.iter().filter(|mark| !mark.look.is_in_place());
        let apart: Vec<&Mark> = apart.collect();
        let is_apart = |word: usize| {
            let at = apart.partition_point(|mark| mark.words.1 <= word);
            apart.get(at).is_some_and(|mark| mark.holds(word))
        };
        let glyphs = self.glyphs.iter();
        let glyphs = glyphs.filter(|glyph| !glyph.word.is_some_and(is_apart));
        let mut lines: Vec<Line> = Vec::new();
        for (line, part) in self.stretches() {
            if part.is_some_and(|part| is_apart(part.word)) {
                continue;
            }
            match lines.last_mut() {
                // In one piece, so that no seam is seen.
                Some(last) if (last.baseline, last.right) == (line.baseline, line.left) => {
                    last.right = line.right;
                }
                _ => lines.push(line),
            }
        }
        self.with(glyphs.copied().collect(), lines)
    }

    fn with(&self, glyphs: Vec<Glyph>, lines: Vec<Line>) -> Self {
        Self {
            glyphs,
            lines,
            units: Vec::new(),
            words: Vec::new(),
            height: self.height,
            baseline: self.baseline,
        }
    }

    /// Every line, cut before each of its words.
    fn stretches(&self) -> Vec<(Line, Option<SpokenPart>)> {
        let mut parts: Vec<SpokenPart> = self.words.clone();
        parts.sort_by(|a, b| (a.line.cmp(&b.line)).then(a.extent.0.total_cmp(&b.extent.0)));
        let mut parts = parts.into_iter().peekable();
        let mut stretches = Vec::new();
        for (number, line) in self.lines.iter().enumerate() {
            let (mut left, mut own) = (line.left, None);
            while let Some(part) = parts.next_if(|part| part.line == number) {
                let right = part.extent.0.max(left);
                if left < right {
                    stretches.push((
                        Line {
                            left,
                            right,
                            ..*line
                        },
                        own,
                    ));
                }
                (left, own) = (right, Some(part));
            }
            stretches.push((Line { left, ..*line }, own));
        }
        stretches
    }
}

/// Where a word is, against its place in a line.
struct Way {
    /// The word's middle.
    pivot: (f64, f64),
    scale: f64,
    /// To the right and down.
    shift: (f64, f64),
}

impl Way {
    fn new(part: &SpokenPart, line: &Line, look: &WordLook) -> Self {
        let (ascent, descent) = part.reach;
        let (forward, down) = look.shift;
        let side = if part.is_leftward { -forward } else { forward };
        Self {
            pivot: (
                (part.extent.0 + part.extent.1) / 2.0,
                line.baseline + (descent - ascent) / 2.0,
            ),
            scale: look.scale,
            shift: (side, down),
        }
    }

    fn across(&self, x: f64) -> f64 {
        self.pivot.0 + (x - self.pivot.0) * self.scale + self.shift.0
    }

    /// How far something that lies at `y` is below its place.
    fn drop(&self, y: f64) -> f64 {
        (y - self.pivot.1) * (self.scale - 1.0) + self.shift.1
    }

    fn glyph(&self, glyph: &Glyph) -> Glyph {
        Glyph {
            x: narrow(self.across(f64::from(glyph.x))),
            drop: narrow(self.drop(f64::from(glyph.y))),
            size: glyph.size * narrow(self.scale),
            ..*glyph
        }
    }

    fn line(&self, line: &Line) -> Line {
        Line {
            left: self.across(line.left),
            right: self.across(line.right),
            baseline: line.baseline + self.drop(line.baseline),
            reach: (line.reach.0 * self.scale, line.reach.1 * self.scale),
            growth: (line.growth.0 * self.scale, line.growth.1 * self.scale),
            underline: line.underline * self.scale,
            strikethrough: line.strikethrough * self.scale,
            thickness: line.thickness * self.scale,
        }
    }
}
