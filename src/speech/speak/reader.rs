//! Converts text to IPA with the installed eSpeak NG. It corrects known faults, and notes those that it cannot correct.

use std::collections::BTreeSet;

use serde::Serialize;
use unicode_script::{Script, UnicodeScript as _};

use super::espeak::{Espeak, TIE};

/// What eSpeak NG writes for a phoneme without an IPA name. A single `?` is the Danish stød.
const UNNAMED: &str = "??";

/// A language whose rules were revised after eSpeak NG 1.51.
struct Revision {
    language: &'static str,
    /// The first version of Piper whose voices may be trained with the new rules.
    since: [u32; 2],
    word: &'static str,
    /// A part of that word's phonemes that only the old rules have.
    outdated: &'static str,
}

#[rustfmt::skip]
const REVISIONS: [Revision; 8] = [
    Revision { language: "ca", since: [1, 3], word: "color", outdated: "ʊ" },
    Revision { language: "he", since: [1, 0], word: "התא", outdated: "ʔt" },
    Revision { language: "it", since: [1, 3], word: "server", outdated: "r" },
    Revision { language: "ml", since: [1, 0], word: "പുതിയ", outdated: "b" },
    Revision { language: "pt", since: [1, 3], word: "aceitar", outdated: "ɹ" },
    Revision { language: "pt-br", since: [1, 3], word: "barra", outdated: "æ" },
    Revision { language: "sv", since: [1, 3], word: "barn", outdated: "r" },
    Revision { language: "uk", since: [1, 0], word: "модель", outdated: "ɭ" },
];

/// Why speech may be mispronounced. The model crate has the same variants.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Misreading {
    UnknownCharacters,
    MissingVowels,
    OutdatedRules,
}

pub(super) struct Reader<'a> {
    espeak: &'a mut Espeak,
    language: &'a str,
    /// The Mandarin voice of version 1.51 reads the pinyin in its own dictionary as English.
    needs_pinyin: bool,
    pub(super) misreadings: BTreeSet<Misreading>,
}

impl<'a> Reader<'a> {
    const PINYIN: &'static str = "cmn-latn-pinyin";

    pub(super) fn new(
        espeak: &'a mut Espeak,
        language: &'a str,
        piper_version: Option<[u32; 2]>,
    ) -> anyhow::Result<Self> {
        // This also makes it forget the previous text.
        anyhow::ensure!(
            espeak.select(language),
            "eSpeak NG lacks the language `{language}`; upgrade espeak-ng-data, or choose another voice"
        );
        let is_outdated = REVISIONS.iter().any(|revision| {
            revision.language == language
                && piper_version >= Some(revision.since)
                && espeak.ipa(revision.word).contains(revision.outdated)
        });
        Ok(Self {
            needs_pinyin: language == "cmn"
                && espeak.ipa("你").contains('(')
                && espeak.select(Self::PINYIN),
            misreadings: BTreeSet::from_iter(is_outdated.then_some(Misreading::OutdatedRules)),
            espeak,
            language,
        })
    }

    /// The phonemes of `text`, with single spaces between words and without punctuation.
    pub(super) fn ipa(&mut self, text: &str) -> String {
        let mut ipa = if self.needs_pinyin {
            self.mandarin(text)
        } else {
            self.espeak.ipa(text)
        };
        if self.language == "de" {
            // Its only unnamed phoneme is the "ur" of "durch".
            ipa = ipa.replace(UNNAMED, &format!("ʊ{TIE}ɐ"));
        }
        // Loanwords and Greek letters rightly change the language.
        let may_switch =
            text.contains(|letter: char| matches!(letter.script(), Script::Latin | Script::Greek));
        if ipa.contains(UNNAMED) || (ipa.contains('(') && !may_switch) {
            self.misreadings.insert(Misreading::UnknownCharacters);
        }
        if self.language == "ar" && text.split(' ').any(lacks_vowels) {
            self.misreadings.insert(Misreading::MissingVowels);
        }
        let unmarked: String = ipa.split(['(', ')']).step_by(2).collect();
        Vec::from_iter(unmarked.split_whitespace()).join(" ")
    }

    /// Reads Latin letters as English, as later versions do.
    fn mandarin(&mut self, text: &str) -> String {
        let is_latin = |letter: &char| letter.script() == Script::Latin || *letter == '\'';
        let characters: Vec<char> = text.chars().collect();
        let mut ipa = String::new();
        for run in characters.chunk_by(|left, right| is_latin(left) == is_latin(right)) {
            let is_english = is_latin(&run[0]) && self.espeak.select("en");
            ipa += &self.espeak.ipa(&String::from_iter(run));
            if is_english {
                self.espeak.select(Self::PINYIN);
            }
        }
        ipa
    }
}

/// Whether an Arabic word has no vowel signs. Short particles often have none in vowelled text too.
fn lacks_vowels(word: &str) -> bool {
    let letters = word
        .chars()
        .filter(|letter| matches!(letter, '\u{621}'..='\u{64a}'));
    letters.count() > 2 && !word.contains(|sign| matches!(sign, '\u{64b}'..='\u{652}'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_clause_is_read_as_plain_text_without_language_markers() {
        let mut espeak = Espeak::load().unwrap();
        let mut reader = Reader::new(&mut espeak, "fr", None).unwrap();
        assert_eq!(reader.ipa("oui, oui. Oui"), "wˈi wˈi wˈi");
        assert!(reader.ipa("football").starts_with('f'));
        assert_eq!(reader.ipa("[[oui]]"), "wˈi");
        assert!(reader.ipa("<oui/>").contains('w'));
    }
}
