//! Where text breaks into lines: forced breaks, and those that keep it within a width.

use std::ops::Range;

use icu_segmenter::LineSegmenter;
use icu_segmenter::options::{LineBreakOptions, LineBreakStrictness};
use unicode_bidi::BidiClass;
use unicode_segmentation::UnicodeSegmentation;

use super::shape::SOFT_HYPHEN;

/// Attempts to balance a paragraph in fewer lines. Each shapes it again.
const MAX_TIGHTENINGS: usize = 4;
/// Positions that are tried for one break within a word. Each shapes the line again.
const MAX_SPLIT_ATTEMPTS: usize = 4;

/// Lines that a client has asked for, each with the number of its first byte.
pub(super) fn paragraphs(text: &str) -> Vec<(usize, &str)> {
    let mut paragraphs = Vec::new();
    let mut start = 0;
    for (at, character) in text.char_indices() {
        let is_break = unicode_bidi::bidi_class(character) == BidiClass::B
            || matches!(character, '\u{B}' | '\u{C}' | '\u{2028}');
        // One break, not two.
        let is_first_half = character == '\r' && text[at + 1..].starts_with('\n');
        if is_break && !is_first_half {
            let end = if character == '\n' && text[start..at].ends_with('\r') {
                at - 1
            } else {
                at
            };
            paragraphs.push((start, &text[start..end]));
            start = at + character.len_utf8();
        }
    }
    paragraphs.push((start, &text[start..]));
    paragraphs
}

/// The lines of `text` that are at most `limit` wide, if no single word is wider. `widths` are those of what begins at each
/// byte; `hyphen` is that of a soft hyphen where a line ends. Spaces at a line's end may reach beyond.
///
/// Between words of Thai, Lao, Khmer and Burmese, which are written without spaces, a dictionary finds the breaks.
pub(super) fn broken(
    text: &str,
    widths: &[f32],
    hyphen: impl Fn(usize) -> f32,
    limit: f32,
) -> Vec<Range<usize>> {
    filled(text, &opportunities(text), widths, hyphen, limit, |_| None)
}

/// As [`broken`], with breaks within the words that are wider than `limit`, or `None` if there is no such word:
/// <https://www.w3.org/TR/css-text-3/#valdef-overflow-wrap-anywhere>. `fits` is as in [`balanced`].
pub(super) fn broken_anywhere(
    text: &str,
    widths: &[f32],
    hyphen: impl Fn(usize) -> f32,
    limit: f32,
    mut fits: impl FnMut(&Range<usize>) -> bool,
) -> Option<Vec<Range<usize>>> {
    let mut is_split = false;
    let lines = filled(text, &opportunities(text), widths, hyphen, limit, |word| {
        let at = split_point(text, word, widths, limit, &mut fits);
        is_split |= at.is_some();
        at
    });
    is_split.then_some(lines)
}

/// The end of the graphemes of `word` that fit a line, at least one. `None`: that is the whole word.
fn split_point(
    text: &str,
    word: Range<usize>,
    widths: &[f32],
    limit: f32,
    mut fits: impl FnMut(&Range<usize>) -> bool,
) -> Option<usize> {
    let mut ends = Vec::new();
    let mut end = word.start;
    let mut width = 0.0;
    for grapheme in text[word.clone()].graphemes(true) {
        let advance: f32 = widths[end..end + grapheme.len()].iter().sum();
        // The rest of a ligature and invisible characters have no advance, and stay in their line.
        if advance > 0.0 && width > 0.0 {
            if width > limit {
                break;
            }
            ends.push(end);
        }
        width += advance;
        end += grapheme.len();
    }
    // Kerning at the break makes a line's width differ from the sum.
    for earlier in ends.into_iter().rev().take(MAX_SPLIT_ATTEMPTS) {
        if fits(&(word.start..end)) {
            break;
        }
        end = earlier;
    }
    (end < word.end).then_some(end)
}

/// As [`broken`], at the smallest limit that adds no line: <https://www.w3.org/TR/css-text-4/#valdef-text-wrap-style-balance>.
/// `fits` tells whether a line, shaped by itself, is within `limit`.
///
/// The breaks depend only on the number of lines, so a box that shrinks to the widest line keeps them.
pub(super) fn balanced(
    text: &str,
    widths: &[f32],
    hyphen: impl Fn(usize) -> f32,
    limit: f32,
    mut fits: impl FnMut(&Range<usize>) -> bool,
) -> Vec<Range<usize>> {
    let breaks = opportunities(text);
    let fill = |limit: f32| filled(text, &breaks, widths, &hyphen, limit, |_| None);
    let narrowest = |count: usize| {
        // Positive floats are ordered as their bits, so the bisection is exact.
        let mut low = 0_u32;
        let mut high = f32::MAX.to_bits();
        while low < high {
            let middle = low.midpoint(high);
            if fill(f32::from_bits(middle)).len() <= count {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        fill(f32::from_bits(high))
    };
    let wrapped = fill(limit);
    if wrapped.len() == 1 {
        return wrapped;
    }
    let mut lines = narrowest(wrapped.len());
    // Kerning at a break and rounding can make a line narrower than the sum of its widths.
    for _ in 0..MAX_TIGHTENINGS {
        let fewer = narrowest(lines.len() - 1);
        if fewer.len() >= lines.len() || !fewer.iter().all(&mut fits) {
            break;
        }
        lines = fewer;
    }
    // A soft hyphen that does not fit joins two syllables, which may then overflow.
    let overflows = text.contains(SOFT_HYPHEN) && !lines.iter().all(&mut fits);
    if overflows && wrapped.iter().all(fits) {
        return wrapped;
    }
    lines
}

/// The bytes before which a line may break, and the text's end.
fn opportunities(text: &str) -> Vec<usize> {
    // As in browsers: Japanese lines may begin with a small kana or a mark of length.
    let mut options = LineBreakOptions::default();
    options.strictness = Some(LineBreakStrictness::Normal);
    let segmenter = LineSegmenter::new_dictionary(options);
    let breaks = segmenter.segment_str(text);
    breaks
        .filter(|next| *next > 0 && !is_within_word(text, *next))
        .collect()
}

/// Greedy line breaking at `breaks`. `split` may give a break within a word that is too wide, or within its rest.
fn filled(
    text: &str,
    breaks: &[usize],
    widths: &[f32],
    hyphen: impl Fn(usize) -> f32,
    limit: f32,
    mut split: impl FnMut(Range<usize>) -> Option<usize>,
) -> Vec<Range<usize>> {
    let (mut lines, mut start, mut end) = (Vec::new(), 0, 0);
    // Up to `end`, with the spaces there.
    let mut width = 0.0;
    for &next in breaks {
        let part = &text[end..next];
        let seen = end + part.trim_end().len();
        let mut own: f32 = widths[end..seen].iter().sum();
        let hyphen = if part.ends_with(SOFT_HYPHEN) && next < text.len() {
            hyphen(next)
        } else {
            0.0
        };
        if start < end && width + own + hyphen > limit {
            if width + own <= limit {
                // The word may still end within the line.
                continue;
            }
            lines.push(start..end);
            start = end;
            width = 0.0;
        }
        if start == end && own + hyphen > limit {
            while let Some(at) = split(start..seen) {
                lines.push(start..at);
                start = at;
            }
            own = widths[start..seen].iter().sum();
        }
        width += own + widths[seen..next].iter().sum::<f32>();
        end = next;
    }
    if start < text.len() || lines.is_empty() {
        lines.push(start..text.len());
    }
    lines
}

/// Whether browsers keep a line from breaking at `at`, where Unicode's rules would let it: after most marks between
/// letters, as in `and/or`.
fn is_within_word(text: &str, at: usize) -> bool {
    let (before, after) = (text[..at].chars().next_back(), text[at..].chars().next());
    let (Some(before), Some(after)) = (before, after) else {
        return false;
    };
    let are_seen = before.is_ascii_graphic() && after.is_ascii_graphic();
    are_seen && !matches!(before, '-' | '?') && !matches!(after, '(' | '<' | '[' | '{')
}
