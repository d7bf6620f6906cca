//! Characters to glyphs: a paragraph is split where its direction, script or font changes, after its directions are
//! known, and each piece is shaped whole.

use std::collections::{BTreeSet, HashMap};
use std::ops::Range;

use harfrust::{Buffer, Direction, Feature, Script, ShapeOptions, ShapePlan, ShaperFont, Tag};
use unicode_bidi::{BidiInfo, Level};
use unicode_script::UnicodeScript;
use unicode_segmentation::UnicodeSegmentation;

use super::fonts::{Choices, Cut, FamilyId, FontId, Fonts, is_ignorable};
use super::spans::Span;
use framelane_composition::{TextDirection, TextStyle};

/// Stands for a letter or digit that no font has.
const MISSING: char = '\u{25A1}';
/// Ends a line that is broken at a soft hyphen; the second where a font lacks the first.
const HYPHENS: [char; 2] = ['\u{2010}', '-'];
pub(super) const SOFT_HYPHEN: char = '\u{AD}';
/// Has no glyph and no width; controls are shaped as it.
const NOTHING: char = '\u{200B}';
/// Spaces between two tab stops.
const TAB: f32 = 8.0;

/// A glyph of a shaped piece; lengths in em of the element's font size.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct Shaped {
    pub(super) cut: Cut,
    pub(super) id: u16,
    /// First byte in the paragraph of the characters it stands for.
    pub(super) start: usize,
    pub(super) advance: f32,
    /// From its origin to the right, and up.
    pub(super) offset: (f32, f32),
}

/// Characters that are shaped together.
#[derive(Debug, Clone, PartialEq)]
struct Piece {
    range: Range<usize>,
    level: Level,
    script: unicode_script::Script,
    cut: Cut,
    /// Its font size divided by the element's.
    scale: f32,
    /// No font has these characters.
    is_missing: bool,
}

/// Prepared features of fonts, by font, script, whether it is read to the left, whether letters are spaced,
/// and whether digits are tabular.
pub(super) type Plans = HashMap<(FontId, Option<Script>, bool, bool, bool), ShapePlan>;

/// Text without forced breaks, in pieces.
pub(super) struct Paragraph<'a> {
    pub(super) text: &'a str,
    directions: BidiInfo<'a>,
    pieces: Vec<Piece>,
    /// The glyphs of each piece, as long as no line breaks in it.
    shaped: Vec<Vec<Shaped>>,
    /// First byte and width in em of tabs.
    tabs: HashMap<usize, f32>,
    /// Space after each character in em.
    spacing: f32,
    is_tabular: bool,
    /// Characters that no font has.
    pub(super) missing: Vec<char>,
    /// The first byte of each of them.
    left_out: BTreeSet<usize>,
}

impl<'a> Paragraph<'a> {
    /// Splits and shapes `text`, which holds no forced break. `span` gives the styled word at a byte of it.
    pub(super) fn new<'s>(
        fonts: &mut Fonts,
        plans: &mut Plans,
        text: &'a str,
        choices: &Choices,
        style: &TextStyle,
        direction: TextDirection,
        span: impl Fn(usize) -> Option<&'s Span>,
    ) -> Self {
        let level = match direction {
            TextDirection::Auto => None,
            TextDirection::Ltr => Some(Level::ltr()),
            TextDirection::Rtl => Some(Level::rtl()),
        };
        let mut paragraph = Self {
            text,
            directions: BidiInfo::new(text, level),
            is_tabular: style.tabular_numbers,
            pieces: Vec::new(),
            shaped: Vec::new(),
            tabs: HashMap::new(),
            spacing: super::layout::narrow(style.tracking / style.font_size),
            missing: Vec::new(),
            left_out: BTreeSet::new(),
        };
        paragraph.split(fonts, choices, style, span);
        let pieces = paragraph.pieces.iter();
        paragraph.shaped = pieces
            .map(|piece| {
                let range = piece.range.clone();
                paragraph.shape(fonts, plans, piece, range, piece.level.is_rtl(), false)
            })
            .collect();
        paragraph.place_tabs();
        paragraph
    }

    fn split<'s>(
        &mut self,
        fonts: &mut Fonts,
        choices: &Choices,
        style: &TextStyle,
        span: impl Fn(usize) -> Option<&'s Span>,
    ) {
        use unicode_script::Script::{Common, Inherited, Unknown};
        let text = self.text;
        for (start, cluster) in text.grapheme_indices(true) {
            let range = start..start + cluster.len();
            let level = self.directions.levels[start];
            let scripts = cluster.chars().map(|character| character.script());
            let mut scripts =
                scripts.filter(|script| !matches!(script, Common | Inherited | Unknown));
            let script = scripts.next();
            let last = self.pieces.last_mut().filter(|last| last.level == level);
            // What cannot be seen stays with what is before it.
            if let Some(last) = last
                && cluster.chars().all(is_ignorable)
            {
                last.range.end = range.end;
                continue;
            }
            let word = span(start);
            let choices = word
                .and_then(|word| word.choices.as_ref())
                .unwrap_or(choices);
            let found = fonts.family_with(choices, cluster);
            let found = found.or_else(|| self.leave_out_missing(fonts, choices, range.clone()));
            let is_missing = found.is_none();
            let found =
                found.or_else(|| fonts.family_with(choices, MISSING.encode_utf8(&mut [0; 4])));
            let scale = word.map_or(1.0, |word| word.scale);
            let cut = fonts.cut(
                found.unwrap_or(choices.wanted()),
                word.map_or(style.weight(), |word| word.weight),
                word.map_or(style.is_italic(), |word| word.is_italic),
            );
            let Some(cut) = cut else {
                continue;
            };
            if let Some(last) = self.pieces.last_mut()
                && (last.level, last.cut, last.scale, last.is_missing) == (level, cut, scale, false)
                && !is_missing
                && script.is_none_or(|script| script == last.script || last.script == Common)
            {
                last.range.end = range.end;
                last.script = script.unwrap_or(last.script);
                continue;
            }
            let before = self.pieces.last().map_or(Common, |last| last.script);
            self.pieces.push(Piece {
                range,
                level,
                script: script.unwrap_or(before),
                cut,
                scale,
                is_missing,
            });
        }
    }

    /// Notes the characters of a cluster that no font has. Returns the family for the others, unless a letter or digit is
    /// missing.
    fn leave_out_missing(
        &mut self,
        fonts: &mut Fonts,
        choices: &Choices,
        cluster: Range<usize>,
    ) -> Option<FamilyId> {
        let mut others = String::new();
        let mut lacks_letter = false;
        for (offset, character) in self.text[cluster.clone()].char_indices() {
            if fonts
                .family_with(choices, character.encode_utf8(&mut [0; 4]))
                .is_some()
            {
                others.push(character);
            } else {
                lacks_letter |= character.is_alphanumeric()
                    && !framelane_composition::characters::is_ornament(character);
                self.missing.push(character);
                self.left_out.insert(cluster.start + offset);
            }
        }
        fonts
            .family_with(choices, &others)
            .filter(|_| !lacks_letter)
    }

    /// Shapes the part `range` of `piece`. `is_broken`: a line ends there at a soft hyphen, which is then seen.
    fn shape(
        &self,
        fonts: &Fonts,
        plans: &mut Plans,
        piece: &Piece,
        range: Range<usize>,
        is_leftwards: bool,
        is_broken: bool,
    ) -> Vec<Shaped> {
        let font = fonts.font(piece.cut.font);
        let face = ShaperFont::new(font.shaping());
        let units = f32::from(font.shaping().units_per_em()) / piece.scale;
        let mut buffer = Buffer::new();
        buffer.set_pre_context(&self.text[..range.start]);
        let mut before = range.start;
        if piece.is_missing {
            buffer.push(MISSING.into(), number(range.start));
        } else {
            for (at, character) in self.text[range.clone()].char_indices() {
                let at = range.start + at;
                let is_hyphen = is_broken && at + character.len_utf8() == range.end;
                let (character, at) = match character {
                    // With the letter before it, so that it moves and is painted with that.
                    SOFT_HYPHEN if is_hyphen => (hyphen(&face), before),
                    '\t' => (' ', at),
                    control if control.is_control() => (NOTHING, at),
                    _ if self.left_out.contains(&at) => (NOTHING, at),
                    other => (other, at),
                };
                buffer.push(character.into(), number(at));
                before = at;
            }
        }
        if !is_broken {
            buffer.set_post_context(&self.text[range.end..]);
        }
        buffer.set_direction(if is_leftwards {
            Direction::RightToLeft
        } else {
            Direction::LeftToRight
        });
        let tag = Tag::new_checked(piece.script.short_name().as_bytes()).ok();
        let script = tag.and_then(Script::from_iso15924_tag);
        buffer.set_script(script);
        let spacing = if joins(piece.script) {
            0.0
        } else {
            self.spacing
        };
        // Letters that are moved apart are not drawn as one.
        let ligatures = [Tag::new(b"liga"), Tag::new(b"clig")].map(|tag| Feature::new(tag, 0, ..));
        let tabular = self
            .is_tabular
            .then(|| Feature::new(Tag::new(b"tnum"), 1, ..));
        let features: Vec<Feature> = ligatures
            .into_iter()
            .filter(|_| spacing != 0.0)
            .chain(tabular)
            .collect();
        let features = features.as_slice();
        let plan = plans
            .entry((
                piece.cut.font,
                script,
                is_leftwards,
                spacing != 0.0,
                self.is_tabular,
            ))
            .or_insert_with(|| {
                ShapePlan::new(font.shaping(), buffer.direction(), script, None, features)
            });
        let options = ShapeOptions::new().plan(Some(plan)).features(features);
        if harfrust::shape(&face, &mut buffer, options).is_err() {
            return Vec::new();
        }
        let glyphs = buffer.glyph_infos().iter().zip(buffer.glyph_positions());
        let mut shaped: Vec<Shaped> = glyphs
            .map(|(glyph, position)| Shaped {
                cut: piece.cut,
                id: u16::try_from(glyph.glyph_id).unwrap_or(0),
                start: usize::try_from(glyph.cluster).unwrap_or(range.start),
                advance: length(position.x_advance) / units,
                offset: (
                    length(position.x_offset) / units,
                    length(position.y_offset) / units,
                ),
            })
            .collect();
        // After each character, not after each mark on it.
        for n in 0..shaped.len() {
            let next = shaped.get(n + 1).map(|next| next.start);
            if next != Some(shaped[n].start) {
                shaped[n].advance += spacing;
            }
            if let Some(width) = self.tabs.get(&shaped[n].start) {
                shaped[n].advance = *width;
            }
        }
        shaped
    }

    /// Lengthens tabs up to the next stop, counted from the paragraph's beginning.
    fn place_tabs(&mut self) {
        let mut x = 0.0;
        for glyph in self.shaped.iter_mut().flatten() {
            if self.text[glyph.start..].starts_with('\t') {
                let stop = TAB * glyph.advance.max(0.01);
                glyph.advance = ((x / stop).floor() + 1.0) * stop - x;
                self.tabs.insert(glyph.start, glyph.advance);
            }
            x += glyph.advance;
        }
    }

    /// Width in em of what begins at each byte, and of a hyphen that ends a line before a byte.
    pub(super) fn widths(
        &self,
        fonts: &Fonts,
    ) -> (Vec<f32>, impl Fn(usize) -> f32 + Copy + use<'_, 'a>) {
        let mut widths = vec![0.0; self.text.len() + 1];
        for glyph in self.shaped.iter().flatten() {
            widths[glyph.start] += glyph.advance;
        }
        let first = self
            .pieces
            .first()
            .filter(|_| self.text.contains(SOFT_HYPHEN));
        let hyphen = first.map_or(0.0, |piece| {
            let font = fonts.font(piece.cut.font);
            let face = ShaperFont::new(font.shaping());
            let glyph = face.nominal_glyph(hyphen(&face).into());
            let advance = glyph.map_or(0, |glyph| face.glyph_h_advance(glyph));
            length(advance) / f32::from(font.shaping().units_per_em())
        });
        let scaled = move |end: usize| {
            let index = self.pieces.partition_point(|piece| piece.range.end < end);
            hyphen * self.pieces.get(index).map_or(1.0, |piece| piece.scale)
        };
        (widths, scaled)
    }

    /// Whether it is read from right to left.
    pub(super) fn is_leftward(&self) -> bool {
        let whole = self.directions.paragraphs.first();
        whole.is_some_and(|whole| whole.level.is_rtl())
    }

    /// The glyphs of a line, from left to right.
    pub(super) fn line(
        &self,
        fonts: &Fonts,
        plans: &mut Plans,
        line: &Range<usize>,
    ) -> Vec<Shaped> {
        let Some(whole) = self.directions.paragraphs.first() else {
            return Vec::new();
        };
        let is_last = line.end == self.text.len();
        let is_broken = !is_last && self.text[..line.end].ends_with(SOFT_HYPHEN);
        let (levels, runs) = self.directions.visual_runs(whole, line.clone());
        let mut glyphs = Vec::new();
        for run in runs {
            let is_leftwards = levels[run.start].is_rtl();
            let first = self
                .pieces
                .partition_point(|piece| piece.range.end <= run.start);
            let pieces = self.pieces.iter().zip(&self.shaped).skip(first);
            let mut parts: Vec<Vec<Shaped>> = pieces
                .take_while(|(piece, _)| piece.range.start < run.end)
                .map(|(piece, shaped)| {
                    let part = piece.range.start.max(run.start)..piece.range.end.min(run.end);
                    let is_broken = is_broken && part.end == line.end;
                    if part == piece.range && is_leftwards == piece.level.is_rtl() && !is_broken {
                        return shaped.clone();
                    }
                    self.shape(fonts, plans, piece, part, is_leftwards, is_broken)
                })
                .collect();
            if is_leftwards {
                parts.reverse();
            }
            glyphs.extend(parts.into_iter().flatten());
        }
        glyphs
    }
}

fn hyphen(face: &ShaperFont<'_, '_>) -> char {
    let has = |hyphen: &char| face.nominal_glyph((*hyphen).into()).is_some();
    HYPHENS.into_iter().find(has).unwrap_or(NOTHING)
}

/// Whether letters of a script are written joined, so that none can be moved away from the next.
fn joins(script: unicode_script::Script) -> bool {
    use unicode_script::Script::{
        Adlam, Arabic, Hanifi_Rohingya, Mandaic, Mongolian, Nko, Phags_Pa, Syriac,
    };
    matches!(
        script,
        Adlam | Arabic | Hanifi_Rohingya | Mandaic | Mongolian | Nko | Phags_Pa | Syriac
    )
}

fn number(at: usize) -> u32 {
    u32::try_from(at).unwrap_or(u32::MAX)
}

#[expect(clippy::cast_precision_loss, reason = "font units are small")]
fn length(units: i32) -> f32 {
    units as f32
}
