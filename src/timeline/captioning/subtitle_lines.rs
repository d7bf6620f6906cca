//! Breaks a cue from speech into lines that subtitle guidelines accept.

use framelane_composition::speech::words;
use icu_properties::CodePointMapData;
use icu_properties::props::EastAsianWidth;
use unicode_segmentation::UnicodeSegmentation as _;

use crate::sources::cue::{Cue, Piece};

const MAX_COLUMNS: usize = 42;
/// English words that open a phrase, and those that belong to the next word.
const OPENERS: &str = "and but or so because that which who when where while if to of in on at for with from by about";
const DETERMINERS: &str = "a an the my your his our their its i we they he she mr. mrs. ms. dr.";
/// The cost of a break, in columns of imbalance. After punctuation, it has none.
const BEFORE_OPENER: usize = 12;
const ELSEWHERE: usize = 24;
const WITHIN_PHRASE: usize = 48;

/// `cue` in at most two lines, or as several cues if it needs more. A word is never split.
pub(crate) fn broken(cue: &Cue) -> Vec<Cue> {
    let text = cue.joined_text().replace(['\n', '\r'], " ");
    let with_text = |text: String| {
        vec![Cue {
            start: cue.start,
            end: cue.end,
            pieces: vec![Piece {
                start: cue.start,
                text,
            }],
        }]
    };
    if columns(&text) <= MAX_COLUMNS {
        return with_text(text);
    }
    let breaks = words::starts(&text)
        .into_iter()
        .skip(1)
        .map(|offset| text.split_at(offset));
    let Some((first, second)) =
        breaks.min_by_key(|&(first, second)| (!fits(first, second), cost(first, second)))
    else {
        return with_text(text);
    };
    if !fits(first, second)
        && let Some(halves) = split(cue, first.trim_end().len())
    {
        return halves.iter().flat_map(broken).collect();
    }
    with_text(format!("{first}\n{second}"))
}

fn columns(line: &str) -> usize {
    let is_wide = |character| {
        matches!(
            CodePointMapData::<EastAsianWidth>::new().get(character),
            EastAsianWidth::Wide | EastAsianWidth::Fullwidth
        )
    };
    line.trim()
        .graphemes(true)
        .map(|cluster| 1 + usize::from(cluster.starts_with(is_wide)))
        .sum()
}

fn fits(first: &str, second: &str) -> bool {
    columns(first).max(columns(second)) <= MAX_COLUMNS
}

fn cost(first: &str, second: &str) -> usize {
    let last = first.split_whitespace().next_back().unwrap_or_default();
    let next = second.split_whitespace().next().unwrap_or_default();
    let is_in = |list: &str, word: &str| {
        list.split(' ')
            .any(|listed| listed.eq_ignore_ascii_case(word))
    };
    let penalty = if is_in(OPENERS, last) || is_in(DETERMINERS, last) {
        WITHIN_PHRASE
    } else if last.ends_with(|sign| ",;:.!?…—،，、；。！？".contains(sign)) {
        0
    } else if is_in(OPENERS, next) {
        BEFORE_OPENER
    } else {
        ELSEWHERE
    };
    penalty + columns(first).abs_diff(columns(second))
}

/// Splits at the first timed word from the byte `offset` on.
fn split(cue: &Cue, offset: usize) -> Option<[Cue; 2]> {
    let mut position = 0;
    let index = cue.pieces.iter().position(|piece| {
        let is_after = position >= offset;
        position += piece.text.len();
        is_after && !piece.text.trim().is_empty()
    })?;
    let (first, second) = cue.pieces.split_at(index);
    let time = second[0].start;
    (cue.start < time && time < cue.end).then(|| {
        [
            Cue {
                start: cue.start,
                end: time,
                pieces: first.to_vec(),
            },
            Cue {
                start: time,
                end: cue.end,
                pieces: second.to_vec(),
            },
        ]
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_are_balanced_and_end_with_phrases() {
        for expected in [
            "This line has exactly forty-two characters",
            "When the sun is up, \nthe big rabbit leaves his hole.",
            "We walked all the way \nto the harbour that evening.",
            "明日は朝から雨が降りますが、\n午後には晴れるでしょう。",
            "Die neue und sehr lange \nDatenschutzgrundverordnung |gilt seit gestern überall im Land",
        ] {
            let text = expected.replace(['\n', '|'], "");
            let pieces = text
                .split_inclusive(' ')
                .zip(0..)
                .map(|(word, start)| Piece {
                    start,
                    text: word.to_owned(),
                });
            let cues = broken(&Cue {
                start: 0,
                end: 99,
                pieces: pieces.collect(),
            });
            assert_eq!(
                Vec::from_iter(cues.iter().map(Cue::joined_text)).join("|"),
                expected
            );
            assert!(
                cues.iter()
                    .skip(1)
                    .all(|cue| cue.start == 6 && cues[0].end == 6)
            );
        }
    }
}
