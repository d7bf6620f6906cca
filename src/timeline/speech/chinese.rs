//! Chinese transcripts in the script that `language` asks for. Whisper has one language for both, and mixes them.

use std::cmp::Ordering;
use std::collections::BTreeSet;
use std::sync::LazyLock;

use framelane_composition::HanForms;
use framelane_composition::speech::words::is_unspaced;
use hanconv::RawDictionary;

use super::TimedWord;
use super::transcript::ends_sentence;

/// A sentence whose script and punctuation Whisper imitates.
pub(crate) fn prompt(forms: HanForms) -> Option<&'static str> {
    match forms {
        HanForms::Simplified => Some("以下是普通话的句子，带有标点。"),
        HanForms::Taiwan | HanForms::HongKong => Some("以下是普通話的句子，帶有標點。"),
        HanForms::Japanese | HanForms::Korean => None,
    }
}

/// `text` without the difference between Traditional and Simplified characters.
pub(super) fn simplified(text: &str) -> String {
    if text.contains(is_unspaced) {
        // Taiwan writes 著 for both.
        hanconv::t2s(text).replace('著', "着")
    } else {
        text.to_owned()
    }
}

/// The characters that only one script has. Many others, such as the surname 范, are valid in both, but stand for another
/// character too.
struct Exclusive(BTreeSet<char>);

static TRADITIONAL: LazyLock<Exclusive> =
    LazyLock::new(|| Exclusive::of(&RawDictionary::TSCharacters, str::to_owned));
static NOT_IN_TAIWAN: LazyLock<Exclusive> =
    LazyLock::new(|| Exclusive::of(&RawDictionary::STCharacters, |form| hanconv::t2tw(form)));
static NOT_IN_HONG_KONG: LazyLock<Exclusive> =
    LazyLock::new(|| Exclusive::of(&RawDictionary::STCharacters, |form| hanconv::t2hk(form)));

impl Exclusive {
    /// The keys of `table` that are none of their own conversions, nor the `regional` variant of one.
    fn of(table: &RawDictionary, regional: fn(&str) -> String) -> Self {
        let entries = table.var_iter();
        let exclusive = entries.filter(|(key, forms)| {
            !forms
                .iter()
                .any(|form| form == key || regional(form) == *key)
        });
        Self(exclusive.flat_map(|(key, _)| key.chars()).collect())
    }

    fn count(&self, words: &[TimedWord]) -> usize {
        let characters = words.iter().flat_map(|word| word.text.chars());
        characters.filter(|one| self.0.contains(one)).count()
    }
}

/// Converts the sentences that are in the other script, and that script's own characters elsewhere. Chinese words get
/// full-width punctuation.
pub(crate) fn convert(words: &mut [TimedWord], forms: HanForms) {
    let (own, other, converted): (&Exclusive, &Exclusive, fn(&str) -> String) = match forms {
        HanForms::Simplified => (&NOT_IN_TAIWAN, &TRADITIONAL, |text| hanconv::tw2s(text)),
        HanForms::Taiwan => (&TRADITIONAL, &NOT_IN_TAIWAN, |text| hanconv::s2tw(text)),
        HanForms::HongKong => (&TRADITIONAL, &NOT_IN_HONG_KONG, |text| hanconv::s2hk(text)),
        HanForms::Japanese | HanForms::Korean => return,
    };
    let otherness = |words: &[TimedWord]| other.count(words).cmp(&own.count(words));
    // It decides for a sentence that could be in either script. Simplifying one is rarely wrong.
    let fallback = match forms {
        HanForms::Simplified => Ordering::Greater,
        _ => otherness(words),
    };
    for sentence in words.chunk_by_mut(|word, next| !ends_sentence(&word.text, &next.text)) {
        let is_other = otherness(sentence).then(fallback).is_gt();
        for word in sentence {
            if !word.text.contains(is_unspaced) {
                continue;
            }
            let is_other = is_other && own.count(std::slice::from_ref(word)) == 0;
            // These conversions replace each character with one other.
            let whole = converted(&word.text);
            let pairs = word.text.chars().zip(whole.chars());
            word.text = String::from_iter(pairs.map(|(old, new)| {
                if is_other || other.0.contains(&old) {
                    new
                } else {
                    old
                }
            }));
            for (narrow, wide) in [(',', '，'), ('?', '？'), ('!', '！')] {
                if let Some(bare) = word.text.strip_suffix(narrow) {
                    word.text = format!("{bare}{wide}");
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::HanForms::{HongKong, Japanese, Simplified, Taiwan};
    use super::*;

    #[test]
    fn each_sentence_gets_the_script_that_is_asked_for() {
        const MIXED: &str = "廣州市 头发, 台灣 发展? OK,";
        const SURNAMES: &str = "范 先生 和 余 小姐 跟 游 老師 說話。";
        for (forms, heard, expected) in [
            (Simplified, MIXED, "广州市 头发， 台湾 发展？ OK,"),
            (Taiwan, MIXED, "廣州市 頭髮， 台灣 發展？ OK,"),
            (Japanese, MIXED, MIXED),
            (Taiwan, SURNAMES, SURNAMES),
            (HongKong, SURNAMES, SURNAMES),
            (Taiwan, "范 先生 起床。", "范 先生 起床。"),
            (Taiwan, "余 老師 說 这 句 話。", "余 老師 說 這 句 話。"),
            (
                Taiwan,
                "游 老師。 我们 在 后面。",
                "游 老師。 我們 在 後面。",
            ),
            (
                Taiwan,
                "我们 来 了。 他 在 后面。",
                "我們 來 了。 他 在 後面。",
            ),
            (Taiwan, "她 笑 着 说。", "她 笑 著 說。"),
            (HongKong, "我们 在 里面。", "我們 在 裏面。"),
            (
                Simplified,
                "她 笑著 說 著名 的 話。",
                "她 笑着 说 著名 的 话。",
            ),
            (
                Simplified,
                "我们 来 了。 她 笑 著。",
                "我们 来 了。 她 笑 着。",
            ),
            (Simplified, "这 是 鲁迅 所 著。", "这 是 鲁迅 所 著。"),
            (Simplified, "他們 說 什么 話。", "他们 说 什么 话。"),
        ] {
            let words = heard.split(' ').map(|word| TimedWord::new(word, (0, 1)));
            let mut words = Vec::from_iter(words);
            convert(&mut words, forms);
            let texts = Vec::from_iter(words.into_iter().map(|word| word.text));
            assert_eq!(texts.join(" "), expected);
        }
    }

    #[test]
    fn the_tables_preserve_the_length_of_a_word() {
        for table in [
            RawDictionary::STCharacters,
            RawDictionary::STPhrases,
            RawDictionary::TSCharacters,
            RawDictionary::TSPhrases,
            RawDictionary::TWVariantsRevPhrases,
        ] {
            for (key, value) in table.iter() {
                assert_eq!(key.chars().count(), value.chars().count(), "{key}");
            }
        }
    }

    #[test]
    fn phrases_match_across_scripts() {
        assert_eq!(simplified("笑著說什麼"), simplified("笑着说什么"));
    }
}
