//! A transcript, as JSON, as cues, and as SRT or `WebVTT`.

use framelane_composition::speech::words::is_unspaced;
use framelane_composition::time::MediaTime;
use serde::{Deserialize, Serialize};

use super::Span;
use crate::sources::cue::{Cue, Piece};

/// A cue ends with a sentence or a pause, and holds at most two usual lines.
const PAUSE: i64 = 700;
const MAX_COLUMNS: usize = 84;
const MAX_DURATION: i64 = 7000;
/// How long a cue outlasts its last word, unless the next one starts.
const HOLD: i64 = 500;
/// The shortest gap between words that `WebVTT` marks.
const MIN_GAP: i64 = 100;

/// A spoken word.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct TimedWord {
    /// With its punctuation.
    pub text: String,
    /// Milliseconds of source time.
    pub start: i64,
    /// The same.
    pub end: i64,
    /// The lowest probability of its tokens.
    #[serde(default)]
    pub confidence: f32,
    /// Whether a line of the script ends with it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub ends_line: bool,
    /// What a local voice has read for it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub spoken: Option<String>,
}

impl TimedWord {
    /// A word whose text is certain.
    pub fn new(text: &str, (start, end): Span) -> Self {
        Self {
            text: text.to_owned(),
            start,
            end,
            confidence: 1.0,
            ends_line: false,
            spoken: None,
        }
    }
}

// JSON has no NaN.
impl Eq for TimedWord {}

/// The result of a transcription task.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Transcript {
    /// All words.
    #[serde(default)]
    pub text: String,
    /// `None`: there is no speech to detect it from.
    pub language_code: Option<String>,
    /// Seconds.
    #[serde(default)]
    pub audio_duration: f64,
    /// In order.
    pub words: Vec<TimedWord>,
}

impl Transcript {
    pub(crate) fn new(words: Vec<TimedWord>, language: Option<&str>) -> Self {
        Self {
            text: spaced(&words).collect(),
            language_code: language.map(str::to_owned),
            audio_duration: 0.0,
            words,
        }
    }

    /// The words of each cue, and its end.
    fn lines(&self) -> Vec<(&[TimedWord], i64)> {
        let (mut lines, mut rest) = (Vec::new(), &self.words[..]);
        let columns = |word: &TimedWord| {
            word.text
                .chars()
                .map(|character| 1 + usize::from(is_unspaced(character)))
                .sum::<usize>()
                + 1
        };
        while let Some(first) = rest.first() {
            let ends_cue = |[word, next]: &[TimedWord; 2]| {
                let opens_item = std::ptr::eq(word, first) && is_list_number(&word.text);
                word.ends_line
                    || !opens_item && ends_sentence(&word.text, &next.text)
                    || next.start - word.end >= PAUSE
            };
            let sentence = rest
                .array_windows()
                .take(MAX_COLUMNS)
                .position(ends_cue)
                .map_or(rest.len(), |last| last + 1);
            let mut width = 0;
            let fitting = rest[..sentence].iter().take_while(|word| {
                width += columns(word);
                width <= MAX_COLUMNS && word.end - first.start <= MAX_DURATION
            });
            let mut count = fitting.count().max(1);
            if count < sentence {
                // At a comma, and without leaving a single word.
                let comma = rest[..count]
                    .iter()
                    .rposition(|word| ends_in(&word.text, ",;:，、；"));
                count = comma.filter(|last| *last >= count / 3).map_or(
                    count.min(sentence.saturating_sub(3).max(count.div_ceil(2))),
                    |last| last + 1,
                );
            }
            let (line, following) = rest.split_at(count);
            let (end, source_end) = (
                line[count - 1].end,
                MediaTime::from_f64(self.audio_duration).round_to(1000),
            );
            let end = i64::try_from(source_end)
                .ok()
                .filter(|last| *last >= end)
                .map_or(end + HOLD, |last| last.min(end + HOLD));
            lines.push((
                line,
                following.first().map_or(end, |next| end.min(next.start)),
            ));
            rest = following;
        }
        lines
    }

    pub(crate) fn cues(&self) -> Vec<Cue> {
        let cue = |(words, end): (&[TimedWord], i64)| {
            // An empty piece ends the word.
            let pieces = words.iter().zip(spaced(words)).flat_map(|(word, text)| {
                [
                    Piece {
                        start: word.start,
                        text,
                    },
                    Piece {
                        start: word.end,
                        text: String::new(),
                    },
                ]
            });
            Cue {
                start: words[0].start,
                end,
                pieces: pieces.collect(),
            }
        };
        self.lines().into_iter().map(cue).collect()
    }

    /// An SRT file.
    pub fn to_srt(&self) -> String {
        let lines = self.lines().into_iter();
        srt(lines.map(|(words, end)| ((words[0].start, end), spaced(words).collect())))
    }

    /// A `WebVTT` file with the start of each word, and its end before a pause. So that the last word's end is exact
    /// too, a cue ends with it.
    pub fn to_vtt(&self) -> String {
        let tag = |millis| format!("<{}>", timestamp(millis, '.'));
        let cue = |(words, _): (&[TimedWord], i64)| {
            let tagged = spaced(words)
                .zip(words)
                .enumerate()
                .map(|(index, (text, word))| {
                    let text = html_escape::encode_text(&text);
                    match (words.get(index + 1), text.strip_suffix(' ')) {
                        (Some(next), Some(text)) if next.start - word.end >= MIN_GAP => {
                            format!("{text}{} {}", tag(word.end), tag(next.start))
                        }
                        (Some(next), _) => format!("{text}{}", tag(next.start)),
                        (None, _) => text.into_owned(),
                    }
                });
            let (start, end) = (words[0].start, words[words.len() - 1].end);
            format!(
                "\n{} --> {}\n{}\n",
                timestamp(start, '.'),
                timestamp(end, '.'),
                tagged.collect::<String>()
            )
        };
        std::iter::once("WEBVTT\n".to_owned())
            .chain(self.lines().into_iter().map(cue))
            .collect()
    }
}

/// Whether one of `marks` follows the last letter of `word`. Quotes, brackets or emoji may come after it.
fn ends_in(word: &str, marks: &str) -> bool {
    let mut tail = word
        .chars()
        .rev()
        .take_while(|last| !last.is_alphanumeric());
    tail.any(|last| marks.contains(last))
}

/// Whether the first word of a cue is the number of a list item, such as `2.`.
pub(crate) fn is_list_number(word: &str) -> bool {
    word.strip_suffix('.')
        .is_some_and(|number| number.parse::<u8>().is_ok())
}

/// Whether a sentence ends between two words.
pub(super) fn ends_sentence(word: &str, next: &str) -> bool {
    ends_in(word, ".?!…。？！؟।") && !word.ends_with([',', ';', ':']) && !is_abbreviated(word, next)
}

/// Whether a clause ends between two words.
pub(crate) fn ends_clause(word: &str, next: &str) -> bool {
    ends_in(word, ",;:—–，、；：،؛") || ends_sentence(word, next)
}

/// Whether `word` has a full stop that does not end its sentence: a title, an initial, an acronym or an ordinal.
fn is_abbreviated(word: &str, next: &str) -> bool {
    const TITLES: &str = "Mr Mrs Ms Dr Prof St Mt Jr Sr Sra Srta Dra Mme Mlle Hr Fr Nr Sig Gen Sgt Capt Lt Rev Sen Gov vs bzw ca";
    let Some(stem) = word
        .trim_start_matches(|first: char| !first.is_alphanumeric())
        .strip_suffix('.')
    else {
        return false;
    };
    let is_letter =
        |part: &str| part.chars().count() == 1 && part.to_lowercase() != part.to_uppercase();
    let is_initial = stem != "I"
        && stem.split('.').all(is_letter)
        && (stem.contains('.') || stem.starts_with(char::is_uppercase));
    let is_number = stem == "No" && next.starts_with(char::is_numeric);
    TITLES.split(' ').any(|title| title == stem)
        || is_initial
        || is_number
        || next.starts_with(char::is_lowercase)
}

/// Each word with the space that follows it.
fn spaced(words: &[TimedWord]) -> impl Iterator<Item = String> {
    let is_tight = |character| {
        is_unspaced(character)
            || matches!(character, '\u{3000}'..='\u{303f}' | '\u{ff00}'..='\u{ff65}')
    };
    words
        .iter()
        .enumerate()
        .map(move |(index, word)| match words.get(index + 1) {
            Some(next) if !word.text.ends_with(is_tight) && !next.text.starts_with(is_tight) => {
                format!("{} ", word.text)
            }
            _ => word.text.clone(),
        })
}

/// An SRT file of these cues.
pub(crate) fn srt(cues: impl Iterator<Item = (Span, String)>) -> String {
    let cue = |(number, ((start, end), text)): (u32, (Span, String))| {
        let start = timestamp(start, ',');
        let end = timestamp(end, ',');
        format!("{number}\n{start} --> {end}\n{text}\n\n")
    };
    (1..).zip(cues).map(cue).collect()
}

fn timestamp(millis: i64, separator: char) -> String {
    format!(
        "{:02}:{:02}:{:02}{separator}{:03}",
        millis / 3_600_000,
        millis / 60_000 % 60,
        millis / 1000 % 60,
        millis % 1000
    )
}
