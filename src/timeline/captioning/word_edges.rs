//! Whether a keyword's match is a word of its text, in the scripts that have no spaces.

use std::cell::OnceCell;
use std::ops::Range;

use framelane_composition::speech::words;
use icu_properties::CodePointMapData;
use icu_properties::props::Script;
use unicode_segmentation::UnicodeSegmentation as _;

/// Fewer katakana than this occur by chance in other loanwords, as ラム does in プログラム.
const KATAKANA_WORD: usize = 3;
/// The shorter words that start compounds.
const KATAKANA_PREFIXES: [&str; 5] = ["ミニ", "プチ", "メガ", "プレ", "エコ"];
/// These continue a syllable.
const NEVER_INITIAL: &str = "ーンッァィゥェォャュョｰﾝｯｧｨｩｪｫｬｭｮ";
/// The words on each side of a match that are segmented again.
const CONTEXT_WORDS: usize = 4;

#[derive(Clone, Copy, PartialEq)]
enum Letter {
    /// Thai, Lao, Khmer or Burmese.
    Abugida,
    Katakana,
    Han,
}

impl Letter {
    fn of(grapheme: &str) -> Option<Self> {
        let letter = grapheme.chars().next().filter(|one| one.is_alphabetic())?;
        match (letter, CodePointMapData::<Script>::new().get(letter)) {
            // The marks of repetition and abbreviation follow a whole word.
            ('ๆ' | 'ฯ' | 'ໆ' | 'ៗ', _) => None,
            ('ー' | 'ｰ', _) | (_, Script::Katakana) => Some(Self::Katakana),
            (_, Script::Thai | Script::Lao | Script::Khmer | Script::Myanmar) => {
                Some(Self::Abugida)
            }
            (_, Script::Han) => Some(Self::Han),
            _ => None,
        }
    }
}

pub(super) fn is_katakana(grapheme: &str) -> bool {
    Letter::of(grapheme) == Some(Letter::Katakana)
}

/// The katakana with which `graphemes` start, up to the length of a word.
fn leading_katakana<'a>(graphemes: impl Iterator<Item = &'a str>) -> usize {
    graphemes
        .take(KATAKANA_WORD)
        .take_while(|one| is_katakana(one))
        .count()
}

/// The word boundaries of a text.
pub(super) struct WordEdges<'a> {
    text: &'a str,
    starts: OnceCell<Vec<usize>>,
}

impl<'a> WordEdges<'a> {
    pub(super) fn new(text: &'a str) -> Self {
        Self {
            text,
            starts: OnceCell::new(),
        }
    }

    /// Whether the bytes `found` are whole words, or a part of a compound that is a word itself.
    pub(super) fn is_whole(&self, found: Range<usize>) -> bool {
        let Range { start, end } = found;
        let edges = [start, end].map(|edge| self.letter_around(edge));
        // A dictionary misplaces the boundaries around a name that it lacks, and a phrase does not occur by chance.
        let is_name_or_phrase = || words::starts(&self.text[start..end]).len() > 1;
        if edges.contains(&Some(Letter::Katakana)) {
            self.is_in_compound(start..end)
        } else if edges.contains(&Some(Letter::Abugida)) {
            self.fits_between_words(start..end) || is_name_or_phrase()
        } else if edges[0] == Some(Letter::Han) {
            // Each character has a meaning, so only a match that takes the end of one word into the next is false.
            self.has_start(start..start + 1) || !self.has_start(start..end) || is_name_or_phrase()
        } else {
            true
        }
    }

    /// ICU never splits katakana, so the lengths of the parts decide. The last part says what a compound is. An earlier
    /// one must be longer, because セール also starts セールスマン.
    fn is_in_compound(&self, found: Range<usize>) -> bool {
        let (before, after) = (&self.text[..found.start], &self.text[found.end..]);
        let length = self.text[found.clone()].graphemes(true).count();
        let starts_part = self.letter_around(found.start) != Some(Letter::Katakana)
            || leading_katakana(before.graphemes(true).rev()) == KATAKANA_WORD
            || KATAKANA_PREFIXES.iter().any(|one| before.ends_with(one));
        let ends_part = self.letter_around(found.end) != Some(Letter::Katakana)
            || length > KATAKANA_WORD
                && leading_katakana(after.graphemes(true)) == KATAKANA_WORD
                && !after.starts_with(|next| NEVER_INITIAL.contains(next));
        length >= KATAKANA_WORD && starts_part && ends_part
    }

    /// ICU takes the longest word at each position, which can swallow the start of the next: ดีม|า|ก for ดี|มาก. So a match
    /// also counts if cutting there needs no more words, and strands no letter.
    fn fits_between_words(&self, found: Range<usize>) -> bool {
        let is_joined = |edge| self.letter_around(edge) == Some(Letter::Abugida);
        let Range { start, end } = found;
        if [start, end]
            .into_iter()
            .all(|edge| !is_joined(edge) || self.has_start(edge..edge + 1))
        {
            return true;
        }
        let starts = self.starts();
        let first = starts
            .partition_point(|own| *own <= start)
            .saturating_sub(CONTEXT_WORDS);
        let last = starts.partition_point(|own| *own < end) + CONTEXT_WORDS;
        let from = starts.get(first).map_or(start, |from| start.min(*from));
        let to = starts.get(last).copied().unwrap_or(self.text.len());
        let before = words::split(&self.text[from..start]);
        let after = words::split(&self.text[end..to]);
        let is_letter = |word: Option<&String>| word.is_some_and(|word| words::letters(word) == 1);
        let strands_letter = is_joined(start) && is_letter(before.last())
            || is_joined(end) && is_letter(after.first());
        !strands_letter && before.len() + after.len() < last.min(starts.len()) - first
    }

    /// The kind of the letters on both sides of the byte `offset`, if they have the same.
    fn letter_around(&self, offset: usize) -> Option<Letter> {
        let (before, after) = self.text.split_at(offset);
        let next = Letter::of(after)?;
        (Letter::of(before.graphemes(true).next_back()?) == Some(next)).then_some(next)
    }

    fn starts(&self) -> &[usize] {
        self.starts.get_or_init(|| words::starts(self.text))
    }

    /// Whether a word starts at one of `bytes`.
    fn has_start(&self, bytes: Range<usize>) -> bool {
        let starts = self.starts();
        let first = starts.partition_point(|start| *start < bytes.start);
        starts.get(first).is_some_and(|start| *start < bytes.end)
    }
}
