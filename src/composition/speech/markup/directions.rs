//! Directions and pauses in square brackets and parentheses.

use std::sync::LazyLock;
use std::time::Duration;

use regex::Regex;

use super::document::{Document, is_attached, pattern, starts_sentence};
use super::{Kind, vocabulary};

/// Milliseconds of a pause that states no length.
pub(super) const PAUSE: u32 = 700;
pub(super) const SHORT_PAUSE: u32 = 300;
pub(super) const LONG_PAUSE: u32 = 1500;
/// A longer direction describes the video, and is not for a provider.
const MAX_TAG_WORDS: usize = 6;
const NUMBERS: [&str; 10] = [
    "one", "two", "three", "four", "five", "six", "seven", "eight", "nine", "ten",
];

/// With one level of nesting.
static BRACKETS: LazyLock<Regex> = LazyLock::new(|| pattern(r"\[(?:[^\[\]]|\[[^\[\]]*\])*\]"));
static PARENTHESES: LazyLock<Regex> = LazyLock::new(|| pattern(r"[(（【][^()（）【】]*[)）】]"));
static LENGTH: LazyLock<Regex> = LazyLock::new(|| {
    pattern(&format!(
        r"([0-9]*[.,]?[0-9]+|{})[ -]?(milliseconds?|ms|minutes?|mins?|seconds?|secs?|s(?-u:\b)|)",
        NUMBERS.join("|")
    ))
});
/// A position in the video: `0:05`, `0:00-0:05` or `0-3s`.
static TIMESTAMP: LazyLock<Regex> = LazyLock::new(|| {
    pattern(r"^(?:[0-9]+:[0-9][0-9][0-9:. –—-]*|[0-9]+s? ?[–-] ?[0-9]+ ?(?:s|sec|seconds))$")
});

pub(super) fn claim(document: &mut Document) {
    let text = document.unclaimed();
    let mut prose_end = None;
    for found in BRACKETS.find_iter(&text) {
        let content = &text[found.start() + 1..found.end() - 1];
        // As in `a[1][2]`.
        let kind = if prose_end == Some(found.start()) && known(content).is_none() {
            None
        } else {
            of_brackets(&text[..found.start()], content, &text[found.end()..])
        };
        match kind {
            Some(kind) => document.claim(found.range(), kind),
            None => prose_end = Some(found.end()),
        }
    }
    let text = document.unclaimed();
    for found in PARENTHESES.find_iter(&text) {
        let content = found
            .as_str()
            .trim_matches(['(', ')', '（', '）', '【', '】']);
        if let Some(kind) = of_parentheses(&text[..found.start()], content) {
            document.claim(found.range(), kind);
        }
    }
}

/// Claims only the pauses in square brackets.
pub(super) fn claim_pauses(document: &mut Document) {
    let text = document.unclaimed();
    for found in BRACKETS.find_iter(&text) {
        if let Some(millis) = pause(&text[found.start() + 1..found.end() - 1]) {
            document.claim(found.range(), Kind::Pause(Some(millis)));
        }
    }
}

fn of_brackets(before: &str, content: &str, after: &str) -> Option<Kind> {
    if let Some(millis) = pause(content) {
        return Some(Kind::Pause(Some(millis)));
    }
    let words = vocabulary::words(content).len();
    // As in `list[i]` and `[T]he`.
    let is_in_word =
        is_attached(before) || content.len() == 1 && after.starts_with(char::is_lowercase);
    let is_footnote = content.parse::<u8>().is_ok();
    let is_label = after.starts_with(':') || vocabulary::has("labels", content);
    if is_in_word && known(content).is_none() || content.contains("\n\n") {
        None
    } else if is_footnote || TIMESTAMP.is_match(content) {
        Some(Kind::Direction)
    } else if words == 0 {
        None
    } else if is_label || content.contains(':') || words > MAX_TAG_WORDS {
        Some(Kind::Direction)
    } else {
        Some(Kind::AudioTag)
    }
}

/// Prose has parentheses too, so only known words make a direction.
fn of_parentheses(before: &str, content: &str) -> Option<Kind> {
    if is_attached(before) || !content.contains(char::is_alphanumeric) {
        return known(content);
    }
    let words = vocabulary::words(content);
    let is_note = content.split_once(':').is_some_and(|(label, _)| {
        vocabulary::has("notes", label) || vocabulary::has("labels", label)
    });
    let is_direction = |words: &[String]| vocabulary::has("directions", &words.join(" "));
    let has_known_edge = (1..=words.len().min(2))
        .any(|count| is_direction(&words[..count]) || is_direction(&words[words.len() - count..]));
    let is_sentence = content.ends_with(['.', '!', '?']);
    let stands_alone = starts_sentence(before);
    let is_timestamp = TIMESTAMP.is_match(content) && (stands_alone || content.starts_with("0:"));
    let is_likely = is_note || is_timestamp || stands_alone && has_known_edge && !is_sentence;
    known(content).or(Some(if is_likely {
        Kind::Direction
    } else {
        Kind::Optional
    }))
}

/// The pause or direction that consists only of known words.
pub(super) fn known(content: &str) -> Option<Kind> {
    // "(10 minute break)" is part of an agenda.
    if let Some(millis) = pause(content).filter(|_| !content.to_lowercase().contains("break")) {
        return Some(Kind::Pause(Some(millis)));
    }
    let is_direction = vocabulary::has("directions", content)
        || consists_of(&vocabulary::words(content), "directions", "modifiers");
    is_direction.then_some(Kind::Direction)
}

/// Whether a word is in the `main` list, and the others are in either.
fn consists_of(words: &[String], main: &str, modifiers: &str) -> bool {
    let is_main = |word: &String| vocabulary::has(main, word);
    words
        .iter()
        .all(|word| is_main(word) || vocabulary::has(modifiers, word))
        && words.iter().any(is_main)
}

/// The milliseconds of a direction such as `long pause` or `pause for 2 seconds`.
pub(super) fn pause(content: &str) -> Option<u32> {
    let content = content.to_lowercase();
    let words = vocabulary::words(&LENGTH.replace_all(&content, " "));
    if !consists_of(&words, "pauses", "pause-modifiers") {
        return None;
    }
    if let Some(length) = LENGTH.find_iter(&content).last() {
        return millis(length.as_str());
    }
    let named = words.iter().find_map(|word| match word.as_str() {
        "short" | "brief" | "briefly" | "slight" | "small" | "quick" => Some(SHORT_PAUSE),
        "long" | "longer" | "dramatic" | "awkward" => Some(LONG_PAUSE),
        _ => None,
    });
    Some(named.unwrap_or(PAUSE))
}

/// The milliseconds of a length. A number without a unit is in seconds, or from 100 in milliseconds.
pub(super) fn millis(length: &str) -> Option<u32> {
    let length = length.trim().to_lowercase();
    let (whole, [number, unit]) = LENGTH.captures(&length)?.extract();
    let number: f64 = match NUMBERS.iter().position(|word| *word == number) {
        Some(index) => index as f64 + 1.0,
        None => number.replace(',', ".").parse().ok()?,
    };
    let seconds = if unit.starts_with("min") {
        number * 60.0
    } else if unit.starts_with('m') || unit.is_empty() && number >= 100.0 {
        number / 1000.0
    } else {
        number
    };
    let duration = Duration::try_from_secs_f64(seconds).unwrap_or(Duration::MAX);
    (whole == length).then(|| u32::try_from(duration.as_millis()).unwrap_or(u32::MAX))
}
