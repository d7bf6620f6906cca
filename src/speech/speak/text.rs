//! Reduces a script to the words to speak, and their punctuation.
//!
//! Rules rewrite the whole text, in which a tab separates the items. A rule must keep every tab that it matches.

use std::collections::BTreeSet;

use framelane_notation::{Dialect, opens_sentence};
use regex::Regex;
use unicode_normalization::UnicodeNormalization as _;
use unicode_script::{Script, UnicodeScript as _};

use super::asides::Asides;

/// Applied before the rules of a language.
const MARKUP: &[(&str, &str)] = &[
    // The target of a Markdown link, and a URL's scheme and query.
    (r"\]\([^\s)]+\)", ""),
    (r"https?://(\S+?)/?([.,!?)]*(?:\s|$))", "$1$2"),
    (r"\?([A-Za-z_]+=)", ", $1"),
    // Bullets, block quotes and rules.
    (r"(?m)^([ \t]*)[-+*>]+( )|={3,}", "$1$2"),
    (r"([0-9])\*([0-9])", "$1 × $2"),
    (r"([0-9][ \t]+)\*([ \t]+[0-9])", "$1×$2"),
    (r"[*`]|~~", ""),
    ("_", " "),
];
/// Applied after them.
const PUNCTUATION: &[(&str, &str)] = &[
    // An ellipsis ends the utterance, because a voice may not pause at a comma.
    (r"\.{2,}", " . "),
    (r"(^|\s)[-–](\s)|—|-{2,}", "$1— $2"),
    (r"(^|\s)\((\s)", "$1, $2"),
    (r"(\s)\(|\)(\s)", "$1, $2"),
    (r"([,;!?])(\p{L})", "$1 $2"),
    // Decoration, which eSpeak NG would name. U+200C is part of Persian spelling.
    (
        r"[^\p{L}\p{M}\p{N}\p{Sc}\s.,:;!?—'%‰&+=@/°§×÷±\u{200c}-]",
        " ",
    ),
];
/// The mark of any dash between clauses. It sounds like a comma, but ends the utterance, so that every voice pauses.
const DASH: char = '—';
const MARKS: [char; 7] = ['.', '!', '?', ',', ';', ':', DASH];

/// Abbreviations that do not end a sentence.
const TITLES: &str = "Mr Mrs Ms Prof Mt Gen Gov Sen Rev Capt Lt Sgt Sra Srta Dra Mme Mlle Sig Dott Nr vs cf ca bzw f.eks bl.a t.ex p.ex p.ej";
/// These, initials and acronyms with dots end a sentence only before a word that usually opens one.
const ABBREVIATIONS: &str =
    "Dr St Sr Jr Inc Ltd Co Corp Ave Rd Blvd Dept Fig Vol Ph.D etc ft oz lb lbs";
/// The languages that write an ordinal as a number and a dot.
const ORDINAL_DOT: &str = "bs cs da de et eu fi hr hu is lb lv nb no pl sk sl sr tr";
/// German capitalises nouns, so its ordinals are recognised by the article before them or the month after them.
const GERMAN_ARTICLES: &str =
    "am beim das dem den der des die im ins vom zum zur ihr ihren sein seinen jeden";
const GERMAN_MONTHS: &str =
    "Januar Jänner Februar März April Mai Juni Juli August September Oktober November Dezember";

/// The languages of eSpeak NG that have a script besides Latin, which all read.
const SCRIPTS: [(Script, &str); 18] = [
    (Script::Arabic, "ar fa sd ug ur"),
    (Script::Armenian, "hy hyw"),
    (Script::Bengali, "as bn"),
    (Script::Cyrillic, "ba be bg kk ky mk ru sr tt uk"),
    (Script::Devanagari, "hi kok mr ne"),
    (Script::Ethiopic, "am"),
    (Script::Georgian, "ka"),
    (Script::Greek, "el grc"),
    (Script::Gujarati, "gu"),
    (Script::Gurmukhi, "pa"),
    (Script::Han, "cmn yue"),
    (Script::Hangul, "ko"),
    (Script::Hebrew, "he"),
    (Script::Kannada, "kn"),
    (Script::Malayalam, "ml"),
    (Script::Sinhala, "si"),
    (Script::Tamil, "ta"),
    (Script::Telugu, "te"),
];

pub(super) struct Word {
    /// The index of its item in the request.
    pub(super) item: usize,
    pub(super) text: String,
    /// The punctuation after it.
    pub(super) mark: Option<char>,
}

impl Word {
    /// Keeps the first mark, unless only a later one ends the sentence or the utterance.
    pub(super) fn punctuate(&mut self, marks: impl IntoIterator<Item = char>) {
        self.mark = self
            .mark
            .into_iter()
            .chain(marks)
            .min_by_key(|mark| (!ends_sentence(*mark), *mark != DASH));
    }

    pub(super) fn ends_utterance(&self) -> bool {
        self.mark
            .is_some_and(|mark| mark == DASH || ends_sentence(mark))
    }

    /// The mark that the voice gets.
    pub(super) fn spoken_mark(&self) -> Option<char> {
        self.mark.map(|mark| if mark == DASH { ',' } else { mark })
    }
}

pub(super) fn ends_sentence(mark: char) -> bool {
    matches!(mark, '.' | '!' | '?')
}

fn rewrite(text: &mut String, pattern: &str, replacement: &str) {
    let pattern = Regex::new(pattern).expect("the patterns are constants");
    *text = pattern.replace_all(text, replacement).into_owned();
}

/// The words, and the items with letters or digits that eSpeak NG's `voice` cannot read.
pub(super) fn words(items: &[String], voice: &str) -> (Vec<Word>, BTreeSet<usize>) {
    let language = voice.split('-').next().unwrap_or(voice);
    let mut unread = BTreeSet::new();
    let mut asides = Asides::new(items, |character| is_readable(character, language));
    let mut text = String::new();
    for (index, item) in items.iter().enumerate() {
        let item = plain(item, language);
        // As in "π" and "5 μm".
        let has_one_greek = item
            .chars()
            .filter(|letter| letter.script() == Script::Greek)
            .count()
            == 1;
        asides.enter(index);
        for character in item.chars() {
            let is_aside = asides.contains(character);
            if is_readable(character, language) && !asides.is_drawing(character)
                || (has_one_greek && matches!(character, 'Α'..='Ω' | 'α'..='ω'))
            {
                text.push(character);
            } else {
                text.push(' ');
                unread.extend((character.is_alphanumeric() && !is_aside).then_some(index));
            }
        }
        text.push('\t');
    }
    for (pattern, replacement) in MARKUP {
        rewrite(&mut text, pattern, replacement);
    }
    if language == "en" {
        let dialect = if voice.starts_with("en-us") {
            Dialect::American
        } else {
            Dialect::British
        };
        let items = Vec::from_iter(text.split('\t').map(str::to_owned));
        text = framelane_notation::english_in(dialect, &items).join("\t");
    } else {
        // eSpeak NG names a currency where its sign is.
        rewrite(&mut text, r"(R?\p{Sc})([0-9]+(?:[.,][0-9]+)*)", "$2 $1");
        // Alone, a group of thousands is read as three zeros.
        let groups = r"\b([0-9]{1,3}) (\t?)(?:([0-9]{3}) (\t?))?000\b";
        rewrite(&mut text, groups, "${1}${3}000 $2$4");
    }
    for (pattern, replacement) in PUNCTUATION {
        rewrite(&mut text, pattern, replacement);
    }
    if language != "en" {
        // A dash may be within a clause, as where it replaces the Russian "is".
        text = text.replace(DASH, ",");
    }
    (split(&text, language), unread)
}

/// Replaces typographic variants, and removes control and invisible characters.
fn plain(item: &str, language: &str) -> String {
    let mut text = String::new();
    for character in item.nfc() {
        match character {
            '\n' | '\u{2028}' | '\u{2029}' => text.push_str(" \n"),
            '\u{ad}'
            | '\u{200d}'
            | '\u{2060}'
            | '\u{20e3}'
            | '\u{fe00}'..='\u{fe0f}'
            | '\u{feff}' => {}
            // Emoji that count as letters.
            'ℹ' | 'Ⓜ' | '🅰' | '🅱' | '🅾' | '🅿' => text.push(' '),
            '‘' | '’' | 'ʼ' | 'ʻ' => text.push('\''),
            '‐' | '‑' | '−' => text.push('-'),
            '。' | '।' | '॥' | '۔' | '։' => text.push_str(". "),
            '、' | '،' | '؛' => text.push_str(", "),
            // As in `col·legi`.
            '·' if language == "ca" => {}
            // Armenian writes these within a word.
            '՛' | '՜' | '՞' if language.starts_with("hy") => {}
            '؟' => text.push('?'),
            'ª' | 'º' => text.push(character),
            '…' | '‼' | '⁉' | '℃' | '℉' | '①'..='⑳' | '！'..='～' | '𝟎'..='𝟿' =>
            {
                text.extend(character.nfkc());
            }
            // eSpeak NG would spell the code points of these accented letters.
            '\u{1a0}'..='\u{1dc}' | '\u{1e00}'..='\u{1eff}' if language != "vi" => {
                text.extend(character.nfd().next());
            }
            '\u{180}'..='\u{24f}' if language == "en" => text.extend(character.nfd().next()),
            '\u{300}'..='\u{36f}' if language == "en" => {}
            _ if character.is_control() || character.is_whitespace() => text.push(' '),
            _ if character.is_alphabetic() => text.extend(character.nfkc()),
            _ => text.push(character),
        }
    }
    text
}

fn is_readable(character: char, language: &str) -> bool {
    let is_foreign =
        (character > '\u{17f}' && character.is_alphabetic()) || character >= '\u{3000}';
    match character.script() {
        Script::Latin => !is_foreign || language != "en",
        Script::Common | Script::Inherited if !is_foreign => true,
        _ => SCRIPTS.iter().any(|(script, languages)| {
            is_in(languages, language) && character.script_extension().contains_script(*script)
        }),
    }
}

fn is_in(list: &str, word: &str) -> bool {
    list.split(' ').any(|entry| entry == word)
}

fn split(text: &str, language: &str) -> Vec<Word> {
    let mut tokens = Vec::new();
    for (item, text) in text.split('\t').enumerate() {
        let parts = text.split(' ').flat_map(|part| part.split_inclusive('\n'));
        tokens.extend(
            parts
                .filter(|part| !part.is_empty())
                .map(|part| (item, part)),
        );
    }
    let mut words: Vec<Word> = Vec::new();
    for (index, &(item, token)) in tokens.iter().enumerate() {
        let next = tokens.get(index + 1).map(|(_, next)| *next);
        let body = token.trim_end_matches(|last| MARKS.contains(&last) || "'-\n".contains(last));
        let mut marks = &token[body.len()..];
        let body = body.trim_start_matches(['\'', ',', ':', ';', '!', '?']);
        if marks.starts_with(".,")
            || marks.starts_with(".—")
            || next.is_some_and(|next| is_abbreviation(body, next))
        {
            marks = marks.trim_start_matches('.');
        }
        let previous = words.last().map_or("", |word| word.text.as_str());
        let mut text = body.to_owned();
        // eSpeak NG reads an ordinal only with its dot, and before lower case.
        if previous.ends_with('.') {
            text = text.to_lowercase();
        }
        if marks == "." && next.is_some_and(|next| is_ordinal(previous, body, next, language)) {
            text.push('.');
            marks = "";
        }
        // The hyphen makes it the letter rather than the article.
        if body == "A" && marks.starts_with('-') {
            text.push('-');
        }
        if !body.is_empty() {
            words.push(Word {
                item,
                text,
                mark: None,
            });
        }
        let Some(word) = words.last_mut() else {
            continue;
        };
        word.punctuate(marks.chars().filter(|mark| MARKS.contains(mark)));
        if token.ends_with('\n') {
            // Before lower case, the sentence may only be wrapped.
            let continues = next.is_some_and(|next| next.starts_with(char::is_lowercase));
            word.mark.get_or_insert(if continues { ',' } else { '.' });
        }
    }
    words
}

/// Whether a dot between the two words leaves the sentence open.
fn is_abbreviation(word: &str, next: &str) -> bool {
    // A Chinese or Korean character is a whole word.
    let is_letter = |first: char| {
        first.is_alphabetic() && !matches!(first.script(), Script::Han | Script::Hangul)
    };
    let is_initials = word
        .split('.')
        .all(|part| part.chars().count() == 1 && part.starts_with(is_letter));
    let opener = next.split(['\'', ',', DASH]).next().unwrap_or(next);
    is_in(TITLES, word) || ((is_initials || is_in(ABBREVIATIONS, word)) && !opens_sentence(opener))
}

/// Whether the dot between `word` and `next` makes an ordinal.
fn is_ordinal(previous: &str, word: &str, next: &str, language: &str) -> bool {
    let has_german_cue = is_in(GERMAN_MONTHS, next.trim_end_matches(MARKS))
        || (word.len() <= 3
            && is_in(GERMAN_ARTICLES, &previous.to_lowercase())
            && !is_in(GERMAN_ARTICLES, &next.to_lowercase()));
    is_in(ORDINAL_DOT, language)
        && word.ends_with(|last: char| last.is_ascii_digit())
        && (next.starts_with(char::is_lowercase)
            || (language == "de" && has_german_cue && next.starts_with(char::is_alphabetic)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn scripts_become_words_that_stay_with_their_items() {
        for case in include_str!("text_cases.txt")
            .lines()
            .filter(|line| !line.starts_with('#'))
        {
            let (voice, case) = case.split_once(' ').unwrap();
            let (script, expected) = case.split_once(" => ").unwrap();
            let script: String = serde_json::from_str(script).unwrap();
            let items: Vec<_> = script
                .split_inclusive([' ', '\n'])
                .map(str::to_owned)
                .collect();
            let (words, unread) = words(&items, voice);
            let mut spoken = vec![Vec::new(); items.len()];
            for word in words {
                spoken[word.item].push(word.text + &String::from_iter(word.mark));
            }
            for item in unread {
                spoken[item].push("UNREAD".to_owned());
            }
            assert_eq!(
                Vec::from_iter(spoken.iter().map(|words| words.join(" "))).join("|"),
                expected
            );
        }
    }

    #[test]
    fn the_dot_of_an_ordinal_ends_no_sentence() {
        for (voice, script, mark) in [
            ("nb", "17. mai", None),
            ("da", "1. sal", None),
            ("de", "3. Mai", None),
            ("nb", "17. Det", Some('.')),
            ("de", "17. Dann", Some('.')),
            ("fr", "17. mai", Some('.')),
        ] {
            let (words, _) = words(&[script.to_owned()], voice);
            assert_eq!(words[0].mark, mark, "{voice} {script}");
        }
    }
}
