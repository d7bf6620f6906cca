//! The `words` of captions from a file or from speech: each entry styles every match in the cues.

use std::collections::HashMap;
use std::ops::Range;

use framelane_composition::speech::words::{folded, split};
use framelane_composition::{Emphasis, StyledWord, TextStyle};
use icu_properties::CodePointMapData;
use icu_properties::props::{GeneralCategory, GeneralCategoryGroup};
use unicode_segmentation::UnicodeSegmentation as _;

use super::word_edges::{WordEdges, is_katakana};
use crate::sources::cue::Cue;
use crate::speech::boundaries::{crosses_sentence, is_one_number};

/// The longest pause between two cues that a match may span, in milliseconds.
const MAX_GAP: i64 = 1000;

const UNSTYLED: Emphasis = Emphasis {
    color: None,
    bold: false,
    italic: false,
    underline: false,
    font_size: None,
    font_family: None,
    font_weight: None,
    strikethrough: false,
};

/// A match in a text.
#[derive(Debug, Clone)]
pub(crate) struct Keyword<'a> {
    bytes: Range<usize>,
    style: &'a Emphasis,
}

impl Keyword<'_> {
    /// What remains of it in an `excerpt` of its text, which is moved to the byte `offset`.
    pub(crate) fn within(&self, excerpt: &Range<usize>, offset: usize) -> Option<Self> {
        let moved = |byte: usize| byte.max(excerpt.start).min(excerpt.end) - excerpt.start + offset;
        let bytes = moved(self.bytes.start)..moved(self.bytes.end);
        (!bytes.is_empty()).then_some(Self {
            bytes,
            style: self.style,
        })
    }
}

/// A trie of the entries' tokens.
#[derive(Default)]
pub(crate) struct Keywords<'a> {
    entry: Option<&'a StyledWord>,
    next: HashMap<String, Self>,
}

impl<'a> Keywords<'a> {
    pub(crate) fn new(entries: &'a [StyledWord]) -> Self {
        let mut root = Self::default();
        for entry in entries {
            let last = tokens(&entry.word).fold(&mut root, |node, (_, token)| {
                node.next.entry(token).or_default()
            });
            last.entry.get_or_insert(entry);
        }
        root
    }

    /// The matches in each cue's text. One may continue in the next cue.
    pub(crate) fn find_in_cues(&self, cues: &[Cue]) -> Vec<Vec<Keyword<'a>>> {
        if self.next.is_empty() {
            return vec![Vec::new(); cues.len()];
        }
        let mut by_cue = Vec::new();
        for run in cues.chunk_by(|one, next| (0..=MAX_GAP).contains(&(next.start - one.end))) {
            let texts = Vec::from_iter(run.iter().map(Cue::joined_text));
            let found = self.find(&texts.join("\n"));
            let mut start = 0;
            for text in texts {
                let bytes = start..start + text.len();
                let later = &found[found.partition_point(|keyword| keyword.bytes.end <= start)..];
                by_cue.push(
                    later
                        .iter()
                        .map_while(|keyword| keyword.within(&bytes, 0))
                        .collect(),
                );
                start = bytes.end + 1;
            }
        }
        by_cue
    }

    /// The matches in order. Of those that start together, the longest wins.
    fn find(&self, text: &str) -> Vec<Keyword<'a>> {
        let mut found: Vec<Keyword<'a>> = Vec::new();
        if self.next.is_empty() {
            return found;
        }
        let tokens: Vec<_> = tokens(text).collect();
        let edges = WordEdges::new(text);
        let splits_number = |edge: usize| match tokens.get(edge.saturating_sub(1)..=edge) {
            Some([(before, token), (after, next)]) => {
                matches!(&text[before.end..after.start], " " | "-") && is_one_number(token, next)
            }
            _ => false,
        };
        for (first, (bytes, _)) in tokens.iter().enumerate() {
            let styled = found.last().map_or(0, |last| last.bytes.end);
            if bytes.start < styled {
                continue;
            }
            let nodes = (first..tokens.len()).scan(self, |node, last| {
                *node = node.next.get(&tokens[last].1)?;
                let entry = node
                    .entry
                    .filter(|_| !splits_number(first) && !splits_number(last + 1));
                Some(entry.map(|entry| (entry, tokens[last].0.end)))
            });
            let whole = nodes.flatten().filter(|(entry, end)| {
                edges.is_whole(bytes.start..*end)
                    && !crosses_sentence(&split(&text[bytes.start..*end]), &split(&entry.word))
            });
            if let Some((entry, end)) = whole.last() {
                // As on `text`, punctuation is styled where the entry has it too.
                let word = entry.word.trim();
                let leading = &word[..word.len() - word.trim_start_matches(is_ignored).len()];
                let trailing = &word[word.trim_end_matches(is_ignored).len()..];
                let start = text[styled..bytes.start]
                    .strip_suffix(leading)
                    .map_or(bytes.start, |before| styled + before.len());
                let end = text[end..]
                    .strip_prefix(trailing)
                    .map_or(end, |after| text.len() - after.len());
                found.push(Keyword {
                    bytes: start..end,
                    style: &entry.style,
                });
            }
        }
        found
    }
}

/// Symbols count, so that `$5` does not style every 5.
fn is_ignored(character: char) -> bool {
    let category = CodePointMapData::<GeneralCategory>::new().get(character);
    character.is_whitespace()
        || GeneralCategoryGroup::Punctuation.contains(category) && !"%#@&".contains(character)
}

/// The words and symbols of a text, case-folded, with their bytes.
fn tokens(text: &str) -> impl Iterator<Item = (Range<usize>, String)> {
    let words = text
        .split_word_bound_indices()
        .filter(|(_, word)| !word.chars().all(is_ignored));
    words.flat_map(|(start, word)| {
        parts(word).into_iter().scan(start, move |position, part| {
            let bytes = *position..*position + part.len();
            *position = bytes.end;
            // Korean particles are suffixes, so a match may end within a word, but not start there.
            let mark = if bytes.start > start && part.ends_with(is_hangul) {
                "-"
            } else {
                ""
            };
            Some((bytes, folded(part) + mark))
        })
    })
}

fn is_hangul(character: char) -> bool {
    ('가'..='힣').contains(&character)
}

/// A word, split from its possessive or its elided article, or into Korean syllables or katakana.
fn parts(word: &str) -> Vec<&str> {
    const ELIDED: [&str; 8] = ["l", "d", "qu", "un", "all", "dell", "nell", "sull"];
    if word.graphemes(true).all(is_katakana) {
        return word.graphemes(true).collect();
    }
    let Some((before, after)) = word.split_once(['\'', '’']) else {
        return word.split_inclusive(is_hangul).collect();
    };
    if after.eq_ignore_ascii_case("s") {
        vec![before, &word[before.len()..]]
    } else if ELIDED
        .iter()
        .any(|article| article.eq_ignore_ascii_case(before))
    {
        vec![&word[..word.len() - after.len()], after]
    } else {
        vec![word]
    }
}

/// Gives a caption the `keywords` of its text as spans, whose positions need no second search.
pub(crate) fn apply(keywords: &[Keyword<'_>], caption: &mut TextStyle) {
    let Some(text) = caption.text.as_deref().filter(|_| !keywords.is_empty()) else {
        return;
    };
    let mut start = 0;
    let edges = keywords.iter().flat_map(|keyword| {
        [
            (keyword.bytes.start, UNSTYLED),
            (keyword.bytes.end, keyword.style.clone()),
        ]
    });
    for (end, style) in edges.chain([(text.len(), UNSTYLED)]) {
        if let Some(span) = text.get(start..end).filter(|span| !span.is_empty()) {
            caption.words.push(StyledWord {
                word: span.to_owned(),
                start: None,
                end: None,
                style,
            });
            start = end;
        }
    }
    caption.has_spans = true;
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use crate::captioning::subtitles;
    use crate::testing;

    /// The pages of one cue, with brackets around what is styled.
    fn styled(cue: &str, entries: &[&str], fields: &Value) -> String {
        let words = Vec::from_iter(
            entries
                .iter()
                .map(|word| json!({"word": word, "style": {"bold": true}})),
        );
        let mut text = fields.clone();
        text["type"] = json!("text");
        text["captions_url"] = json!("https://a.example/a.srt");
        text["words"] = json!(words);
        let file =
            subtitles::probe(format!("00:00:00,0 --> 00:00:04,0\n{cue}\n").as_bytes()).unwrap();
        let timeline = testing::timeline(&json!({"elements": [text]}), vec![file]);
        let pages = timeline.captions.iter().map(|page| {
            let mut text = page.style.caption().text.into_owned();
            for (range, span) in page
                .style
                .styled_ranges()
                .iter()
                .zip(&page.style.words)
                .rev()
            {
                if span.style.bold {
                    text.insert(range.end, ']');
                    text.insert(range.start, '[');
                }
            }
            text
        });
        pages.collect::<Vec<_>>().join("|")
    }

    #[test]
    fn every_match_of_every_entry_is_styled() {
        for (entries, expected) in [
            (
                &["now", "absent", "free"][..],
                "[Free] [now], freedom for [free].",
            ),
            (
                &["free shipping", "five", "cafe"],
                "It is free. Shipping twenty-five, or [five], café",
            ),
            (&["new", "New York"], "[new] in [New\nYork]"),
            (&["$5", "C++", "10%"], "5 for [$5], C or [C++], 10 is [10%]"),
            (
                &["well", "15", "apart", "don't"],
                "We'll 1.5 a part [well] [Don’t]",
            ),
            (
                &["¿qué?", "STRASSE", "🔥", "!"],
                "[¿Que\u{301}?] [qué] [Straße] [🔥]!",
            ),
            (
                &["Nike", "amour", "서울", "말"],
                "[Nike]’s l'[amour] [서울]에 정말",
            ),
            (&["ışık", "istanbul", "AI"], "[IŞIK] [İstanbul] [ＡＩ]"),
            (&["東京", "ครับ"], "明日は[東京]へ สวัสดี[ครับ]"),
        ] {
            assert_eq!(
                styled(&expected.replace(['[', ']'], ""), entries, &json!({})),
                expected
            );
        }
    }

    #[test]
    fn scripts_without_spaces_match_words_and_not_letters() {
        let cases = [
            ("ตา", "ติดตาม[ตา]ของฉัน ตาราง"),
            ("มาก", "ดี[มาก]ๆ"),
            ("มาก", "สินค้าดี[มาก]เลย"),
            ("มา", "ดีมาก [มา]แล้ว"),
            ("ยา", "พยายามกิน[ยา]ทุกวัน"),
            ("ราคา", "ลด[ราคา]วันนี้"),
            ("ส่งฟรี", "วันนี้[ส่งฟรี]ทั่วประเทศ"),
            ("ลาซาด้า", "ชอบ[ลาซาด้า]มาก"),
            ("ຕາ", "ຕິດຕາມ [ຕາ]"),
            (
                "セール",
                "本日タイム[セール]開催 バーゲン[セール] [セール]中",
            ),
            ("セール", "セールスマン ﾀｲﾑ[ｾｰﾙ] プチ[セール]"),
            ("アメリカ", "アメリカンコーヒー"),
            ("クリスマス", "[クリスマス]セール"),
            ("タイムセール", "[タイムセール]と[タイム・セール]"),
            ("ライス", "プライス カレー[ライス]"),
            ("ラム", "プログラム インスタグラム [ラム]"),
            ("ポート", "サポート パスポート"),
            ("国家", "中国家庭 [国家]"),
            ("京都", "東京都と[京都]"),
            ("学生", "大[学生]"),
            ("東京", "[東京]タワー [東京]都"),
        ];
        let found = cases.map(|(entry, expected)| {
            styled(&expected.replace(['[', ']'], ""), &[entry], &json!({}))
        });
        assert_eq!(found, cases.map(|(_, expected)| expected));
    }

    #[test]
    fn a_match_continues_in_the_next_cue() {
        let cues = "get free\n\n00:00:04,0 --> 00:00:05,0\nshipping free\n\n00:00:08,0 --> 00:00:09,0\nshipping";
        for fields in [json!({}), json!({"max_words": 3})] {
            assert_eq!(
                styled(cues, &["free shipping"], &fields),
                "get [free]|[shipping] free|shipping"
            );
        }
    }

    #[test]
    fn keywords_are_matched_before_paging_and_case_conversion() {
        let fields = json!({"max_words": 3, "text_transform": "uppercase"});
        assert_eq!(
            styled("new Straße New York is big", &["new york"], &fields),
            "NEW STRASSE [NEW]|[YORK] IS BIG"
        );
    }
}
