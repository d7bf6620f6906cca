//! Text to positioned glyphs: lines one below the other, aligned, with what a caption marks in them. No pixels.

use std::collections::BTreeMap;
use std::ops::Range;

use super::fonts::{FontId, Fonts, is_ignorable};
use super::lines;
use super::shape::{Paragraph, Plans, Shaped};
use super::spans::Spans;
use framelane_composition::{OverflowWrap, Rgba, TextAlign, TextStyle, TextWrap};

/// One glyph, placed in pixels from the box's left edge and the block's top.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct Glyph {
    pub(super) font: FontId,
    pub(super) id: u16,
    /// Origin on the baseline.
    pub(super) x: f32,
    pub(super) y: f32,
    pub(super) size: f32,
    /// How far below its place on the baseline it is drawn: not rounded to whole pixels, as baselines are.
    pub(super) drop: f32,
    /// No italic was there: slant the outline.
    pub(super) slanted: bool,
    /// No bold was there: thicken it.
    pub(super) thickened: bool,
    /// The character that it belongs to, in reading order. None: it has nothing to see.
    pub(super) unit: Option<usize>,
    /// The spoken word that it belongs to.
    pub(super) word: Option<usize>,
    /// The colour of its styled word.
    pub(super) color: Option<Rgba>,
    /// Its part of a word's underline and strikethrough, in em from its origin: left, top, width and thickness.
    pub(super) decorations: [Option<[f32; 4]>; 2],
}

impl Glyph {
    /// The same in a picture with `detail` pixels for each of this one's.
    pub(super) fn enlarged(&self, detail: f64) -> Self {
        let by = narrow(detail);
        Self {
            x: self.x * by,
            y: self.y * by,
            size: self.size * by,
            drop: self.drop * by,
            ..*self
        }
    }
}

/// Lines of text, laid out.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Block {
    pub(super) glyphs: Vec<Glyph>,
    /// Those with something on them.
    pub(super) lines: Vec<Line>,
    /// Characters that can move by themselves, in reading order.
    pub(super) units: Vec<Unit>,
    /// The part of each spoken word in each line.
    pub(super) words: Vec<SpokenPart>,
    /// Height of all lines in pixels.
    pub(super) height: f64,
    /// Pixels from the top to the baseline of the first line, which may be blank.
    pub(super) baseline: f64,
}

/// The part of a spoken word in one line.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct SpokenPart {
    /// Index among the text's words.
    pub(super) word: usize,
    /// Index of the line in the block's.
    pub(super) line: usize,
    /// Left and right end.
    pub(super) extent: (f64, f64),
    /// The largest ascent and descent of its characters.
    pub(super) reach: (f64, f64),
    /// Whether its line is read from right to left.
    pub(super) is_leftward: bool,
}

/// One character: a cluster that is shaped together.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct Unit {
    /// Left and right end.
    pub(super) extent: (f64, f64),
    /// Ascent and descent of its font.
    pub(super) reach: (f64, f64),
    /// Index of its line in the block's.
    pub(super) line: usize,
    /// Its offset in the caption's text.
    pub(super) byte: usize,
    /// The spoken word that it belongs to.
    pub(super) word: Option<usize>,
}

impl Block {
    /// One character, with its part of the line along the text.
    pub(super) fn unit(&self, number: usize) -> Option<Self> {
        let unit = *self.units.get(number)?;
        let line = *self.lines.get(unit.line)?;
        // Up to whatever follows to its right: spaces have no line of their own.
        let others = self.units.iter().filter(|other| other.line == unit.line);
        let next = others.map(|other| other.extent.0);
        let next = next.filter(|left| *left > unit.extent.0);
        let glyphs = self
            .glyphs
            .iter()
            .filter(|glyph| glyph.unit == Some(number));
        Some(Self {
            glyphs: glyphs.copied().collect(),
            lines: vec![Line {
                left: unit.extent.0,
                right: next.fold(line.right, f64::min),
                reach: unit.reach,
                ..line
            }],
            units: vec![unit],
            words: Vec::new(),
            height: self.height,
            baseline: self.baseline,
        })
    }

    /// The middle of a block of one character, from the block's top.
    pub(super) fn middle(&self) -> (f64, f64) {
        let (Some(unit), Some(line)) = (self.units.first(), self.lines.first()) else {
            return (0.0, 0.0);
        };
        let (left, right) = unit.extent;
        let (ascent, descent) = line.reach;
        (
            (left + right) / 2.0,
            line.baseline + (descent - ascent) / 2.0,
        )
    }

    /// Left, top, right and bottom of the letters.
    pub(super) fn ink(&self) -> [f64; 4] {
        // Lines are in order and reach equally far, so that the first and the last have the outermost edges.
        let (Some((left, right)), Some(first), Some(last)) =
            (self.extent(), self.lines.first(), self.lines.last())
        else {
            return [0.0; 4];
        };
        let mut top = first.baseline - first.reach.0;
        let mut bottom = last.baseline + last.reach.1;
        // Styled words may reach further.
        for unit in &self.units {
            let baseline = self.lines[unit.line].baseline;
            top = top.min(baseline - unit.reach.0);
            bottom = bottom.max(baseline + unit.reach.1);
        }
        [left, top, right, bottom]
    }

    /// Left and right end of the text.
    pub(super) fn extent(&self) -> Option<(f64, f64)> {
        let ends = self.lines.iter().map(|line| (line.left, line.right));
        ends.reduce(|(left, right), line| (left.min(line.0), right.max(line.1)))
    }
}

/// A line of text, in pixels from the box's left edge and the block's top.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct Line {
    pub(super) left: f64,
    pub(super) right: f64,
    pub(super) baseline: f64,
    /// Ascent above the baseline, and descent below it.
    pub(super) reach: (f64, f64),
    /// What styled words add to the line's height, above and below.
    pub(super) growth: (f64, f64),
    /// How far above the baseline the top of an underline lies.
    pub(super) underline: f64,
    /// The same of a line through the text.
    pub(super) strikethrough: f64,
    /// Thickness of both.
    pub(super) thickness: f64,
}

/// Lays `style` out in a box `width` pixels wide.
pub(super) fn lay_out(
    fonts: &mut Fonts,
    plans: &mut Plans,
    style: &TextStyle,
    width: f64,
) -> Block {
    let caption = style.caption();
    let spans = Spans::new(fonts, style, &caption.text);
    let strut = &spans.strut;
    let size = strut.size;
    let (inset, width) = (narrow(style.x_inset), narrow(width - 2.0 * style.x_inset));
    // Also follows the last letter, where nothing is to be parted.
    let tracking = narrow(style.tracking);
    let (mut glyphs, mut written) = (Vec::new(), Vec::new());
    let mut units: BTreeMap<usize, Unit> = BTreeMap::new();
    let mut clusters = Vec::new();
    let mut lines: u32 = 0;
    // Pixels that styled words have added to the lines so far.
    let mut grown = 0.0_f32;
    let mut first_baseline = None;
    let mut words: Vec<SpokenPart> = Vec::new();
    for (start, text) in lines::paragraphs(&caption.text) {
        let span = |at| spans.at(start + at);
        let direction = style.paragraph_direction(&caption.text, start..start + text.len());
        let paragraph = Paragraph::new(fonts, plans, text, &spans.choices, style, direction, span);
        for range in wrapped(fonts, plans, &paragraph, style, width.max(1.0) / size) {
            let line = placed(paragraph.line(fonts, plans, &range), size);
            let (above, below) = spans.growth(line.iter().map(|one| start + one.glyph.start));
            let baseline = line_top(lines, strut.height) + strut.baseline + grown + above;
            first_baseline.get_or_insert(baseline);
            lines += 1;
            grown += above + below;
            let end = range.start + text[range].trim_end().len();
            let (left, right) = extent(&line, end);
            let right = (right - tracking).max(left);
            let shift = inset
                + match style.text_align {
                    TextAlign::Start if paragraph.is_leftward() => width - right,
                    TextAlign::Left | TextAlign::Start => -left,
                    TextAlign::Center => (width - (right - left)) / 2.0 - left,
                    TextAlign::Right => width - right,
                };
            if left < right {
                written.push(Line {
                    left: f64::from(left + shift),
                    right: f64::from(right + shift),
                    baseline: f64::from(baseline),
                    reach: strut.reach(),
                    growth: (above.into(), below.into()),
                    underline: f64::from(strut.metrics.underline_offset),
                    strikethrough: f64::from(strut.metrics.strikeout_offset),
                    thickness: f64::from(strut.metrics.stroke_size),
                });
            }
            for Placed { glyph, x, width } in line {
                let at = start + glyph.start;
                let span = spans.at(at);
                let inline = span.map_or(strut, |span| &span.inline);
                let reach = inline.reach();
                let begun = caption.words.partition_point(|word| word.start <= at);
                let is_in = |word: &usize| caption.words[*word].contains(&at);
                let word = begun.checked_sub(1).filter(is_in);
                let first = text[glyph.start..].chars().next();
                let is_blank = first.is_none_or(|c| c.is_whitespace() || is_ignorable(c));
                if let Some(line) = written.len().checked_sub(1).filter(|_| !is_blank) {
                    let (from, to) = (x + shift, x + width - tracking + shift);
                    let own = (f64::from(from), f64::from(to));
                    let unit = units.entry(at).or_insert(Unit {
                        extent: own,
                        reach,
                        line,
                        byte: at,
                        word,
                    });
                    unit.extent = both(unit.extent, own);
                    let part = words.iter_mut().rev();
                    let mut part = part.take_while(|part| part.line == line);
                    let part = part.find(|part| Some(part.word) == word);
                    match (part, word) {
                        (Some(part), _) => {
                            part.extent = both(part.extent, own);
                            part.reach = (part.reach.0.max(reach.0), part.reach.1.max(reach.1));
                        }
                        (None, Some(word)) => words.push(SpokenPart {
                            word,
                            line,
                            extent: own,
                            reach,
                            is_leftward: paragraph.is_leftward(),
                        }),
                        (None, None) => {}
                    }
                }
                clusters.push(at);
                let decorated = span.filter(|_| glyph.start < end);
                let is_underlined = decorated.is_some_and(|span| span.is_underlined);
                let is_struck_through = decorated.is_some_and(|span| span.is_struck_through);
                let scale = inline.size / size;
                let bar = |offset: f32| {
                    [
                        -glyph.offset.0 / scale,
                        glyph.offset.1 / scale - offset / inline.size,
                        glyph.advance / scale,
                        inline.metrics.stroke_size / inline.size,
                    ]
                };
                glyphs.push(Glyph {
                    font: glyph.cut.font,
                    id: glyph.id,
                    x: x + size * glyph.offset.0 + shift,
                    y: baseline - size * glyph.offset.1,
                    size: inline.size,
                    drop: 0.0,
                    slanted: glyph.cut.slanted,
                    thickened: glyph.cut.thickened,
                    unit: None,
                    color: span.and_then(|span| span.color),
                    decorations: [
                        is_underlined.then(|| bar(inline.metrics.underline_offset)),
                        is_struck_through.then(|| bar(inline.metrics.strikeout_offset)),
                    ],
                    word,
                });
            }
        }
    }
    let order: BTreeMap<&usize, usize> = units.keys().zip(0..).collect();
    for (glyph, cluster) in glyphs.iter_mut().zip(&clusters) {
        glyph.unit = order.get(cluster).copied();
    }
    Block {
        glyphs,
        lines: written,
        units: units.into_values().collect(),
        words,
        height: f64::from(lines) * f64::from(strut.height) + f64::from(grown),
        baseline: first_baseline.unwrap_or(strut.baseline).into(),
    }
}

/// The lines of a paragraph in a box that is `limit` em wide.
fn wrapped(
    fonts: &Fonts,
    plans: &mut Plans,
    paragraph: &Paragraph<'_>,
    style: &TextStyle,
    limit: f32,
) -> Vec<Range<usize>> {
    /// The relative rounding error of a line's width.
    const ROUNDING: f32 = 1e-5;
    let text = paragraph.text;
    if style.text_wrap == TextWrap::Nowrap {
        return std::iter::once(0..text.len()).collect();
    }
    let (widths, hyphen) = paragraph.widths(fonts);
    let mut fits = |range: &Range<usize>| {
        let line = placed(paragraph.line(fonts, plans, range), 1.0);
        let (left, right) = extent(&line, range.start + text[range.clone()].trim_end().len());
        right - left <= limit * (1.0 + ROUNDING)
    };
    if style.overflow_wrap == OverflowWrap::Anywhere
        && let Some(lines) = lines::broken_anywhere(text, &widths, hyphen, limit, &mut fits)
    {
        return lines;
    }
    if style.text_wrap == TextWrap::Wrap {
        return lines::broken(text, &widths, hyphen, limit);
    }
    lines::balanced(text, &widths, hyphen, limit, fits)
}

/// A glyph of a line, in pixels from the line's left end.
struct Placed {
    glyph: Shaped,
    x: f32,
    width: f32,
}

/// Glyphs one after another.
fn placed(glyphs: Vec<Shaped>, size: f32) -> Vec<Placed> {
    let mut x = 0.0;
    let glyphs = glyphs.into_iter().map(|glyph| {
        let width = size * glyph.advance;
        let placed = Placed { glyph, x, width };
        x += width;
        placed
    });
    glyphs.collect()
}

/// What holds two parts of a line.
fn both(a: (f64, f64), b: (f64, f64)) -> (f64, f64) {
    (a.0.min(b.0), a.1.max(b.1))
}

/// Characters of `text`, the caption of `style`, that no font has.
pub(super) fn missing(
    fonts: &mut Fonts,
    plans: &mut Plans,
    style: &TextStyle,
    text: &str,
    spans: &Spans,
) -> Vec<char> {
    let mut missing = Vec::new();
    for (start, text) in lines::paragraphs(text) {
        let span = |at| spans.at(start + at);
        let paragraph = Paragraph::new(
            fonts,
            plans,
            text,
            &spans.choices,
            style,
            style.text_direction,
            span,
        );
        missing.extend(paragraph.missing);
    }
    missing.sort_unstable();
    missing.dedup();
    missing
}

/// Left and right end of a line's glyphs up to byte `end`: without spaces at its end.
fn extent(line: &[Placed], end: usize) -> (f32, f32) {
    let seen = || line.iter().filter(|placed| placed.glyph.start < end);
    let left = seen().map(|placed| placed.x).fold(f32::INFINITY, f32::min);
    let right = seen()
        .map(|placed| placed.x + placed.width)
        .fold(f32::NEG_INFINITY, f32::max);
    if left <= right {
        (left, right)
    } else {
        (0.0, 0.0)
    }
}

#[expect(clippy::cast_precision_loss, reason = "line numbers are small")]
fn line_top(line: u32, line_height: f32) -> f32 {
    line as f32 * line_height
}

#[expect(
    clippy::cast_possible_truncation,
    reason = "the shaping library computes in single precision"
)]
pub(super) fn narrow(value: f64) -> f32 {
    value as f32
}
