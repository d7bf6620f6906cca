//! Finds a phrase among timed words, ignoring case and punctuation, and comparing numbers as they are spoken.

use std::cell::OnceCell;
use std::collections::HashMap;
use std::ops::Range;

use framelane_composition::Word;
use framelane_composition::speech::words::{self, is_unspaced};
use framelane_composition::time::MediaTime;
use icu_normalizer::{ComposingNormalizerBorrowed, DecomposingNormalizerBorrowed};

use super::boundaries::{crosses_sentence, is_number, is_one_number};
use super::chinese;
use super::spoken_forms::{self, Token};

/// A phrase of at least this many words may differ from the speech in one of this many.
const WORDS_PER_ERROR: usize = 4;
/// In a shorter phrase, one word of this many letters may differ in a third of them.
const SIMILAR_LETTERS: Range<usize> = 4..40;
/// Spellings that sound the same, but are too short or too different to count as similar.
const SPELLINGS: [(&str, &str); 5] = [
    ("ok", "okay"),
    ("o.k", "okay"),
    ("alright", "all right"),
    ("gonna", "going to"),
    ("wanna", "want to"),
];

/// Where a phrase is spoken.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Match {
    pub(crate) start: MediaTime,
    pub(crate) end: MediaTime,
    /// The tokens that are missing, added or different.
    pub(crate) errors: usize,
}

/// Tokens, joined without spaces so that "ice cream" equals "icecream".
#[derive(Default)]
struct Tokens {
    text: String,
    /// The byte offset of each token.
    starts: Vec<usize>,
    /// The index of each token's word.
    words: Vec<usize>,
}

impl Tokens {
    /// What is said. Scripts without spaces have a token per character, since their words depend on the context.
    fn spoken(words: &[String]) -> Self {
        let mut tokens = Self::default();
        let words: Vec<String> = words.iter().map(|word| uncontracted(word)).collect();
        let mut said = spoken_forms::tokens(words.iter()).into_iter().peekable();
        while let Some(Token { word, text }) = said.next() {
            let is_scale = |next: &Token| {
                matches!(
                    next.text.as_str(),
                    "hundred" | "thousand" | "million" | "billion"
                )
            };
            let text = if text == "a" && said.peek().is_some_and(is_scale) {
                "one"
            } else {
                &text
            };
            for part in text.split_inclusive(is_unspaced) {
                tokens.push(word, part);
            }
        }
        tokens
    }

    /// What is written, for notation whose reading depends on the context, as that of "$5" does on "million".
    fn written(words: &[String]) -> Self {
        let mut tokens = Self::default();
        for (index, word) in words.iter().enumerate() {
            let bare =
                word.trim_matches(|sign: char| !sign.is_alphanumeric() && !"$€£¥%".contains(sign));
            tokens.push(index, &bare.replace(['\'', '’'], ""));
        }
        tokens
    }

    /// The same with a token for each character.
    fn letters(&self) -> Self {
        let words = self
            .texts()
            .zip(&self.words)
            .flat_map(|(text, word)| text.chars().map(|_| *word));
        Self {
            text: self.text.clone(),
            starts: self.text.char_indices().map(|(start, _)| start).collect(),
            words: words.collect(),
        }
    }

    fn push(&mut self, word: usize, text: &str) {
        if !text.is_empty() {
            self.starts.push(self.text.len());
            self.words.push(word);
            self.text.push_str(&words::folded(text));
        }
    }

    fn offset(&self, token: usize) -> usize {
        self.starts.get(token).copied().unwrap_or(self.text.len())
    }

    fn texts(&self) -> impl Iterator<Item = &str> {
        (0..self.starts.len()).map(|token| self.at(token))
    }

    fn starts_word(&self, token: usize) -> bool {
        token == 0 || self.words.get(token) != self.words.get(token - 1)
    }

    fn at(&self, token: usize) -> &str {
        &self.text[self.offset(token)..self.offset(token + 1)]
    }

    /// Whether `token` continues a number that is written as one word, as "five" does in "$25".
    fn is_within_number(&self, token: usize) -> bool {
        let is_digit = |token: usize| self.at(token) == "point" || is_number(self.at(token));
        !self.starts_word(token) && is_digit(token - 1) && is_digit(token)
    }

    /// The runs of whole words in which one token is only similar to that of `wanted`, or several differ by a letter, as
    /// British and American spellings do.
    fn find_similar(&self, wanted: &Self) -> Vec<Range<usize>> {
        let length = wanted.starts.len();
        let runs = (length..=self.starts.len()).map(|end| end - length..end);
        let is_match = |run: &Range<usize>| {
            let pairs = run.clone().map(|token| self.at(token)).zip(wanted.texts());
            let differing = pairs.filter(|(heard, wanted)| heard != wanted);
            let edits = differing.map(|(heard, wanted)| {
                is_similar(heard, wanted).then(|| strsim::osa_distance(heard, wanted))
            });
            edits
                .collect::<Option<Vec<usize>>>()
                .is_some_and(|edits| edits.len() == 1 || edits.iter().max() == Some(&1))
                && self.starts_word(run.start)
                && self.starts_word(run.end)
        };
        runs.filter(is_match).collect()
    }

    /// The runs of tokens that spell `wanted`, without overlaps.
    fn find(&self, wanted: &Self, unit: Unit) -> Vec<Range<usize>> {
        let is_edge = |token| match unit {
            _ if self.starts_word(token) => true,
            Unit::Token => !self.is_within_number(token),
            Unit::Character => self.at(token - 1).ends_with(is_unspaced),
            Unit::Word | Unit::SameWords => false,
        };
        let is_divided_alike = |run: Range<usize>| {
            unit != Unit::SameWords || run.map(|token| self.at(token)).eq(wanted.texts())
        };
        let mut runs: Vec<Range<usize>> = Vec::new();
        let mut next = 0;
        for (first, start) in self.starts.iter().enumerate() {
            if first >= next && self.text[*start..].starts_with(&wanted.text) {
                let length = start + wanted.text.len();
                let end = self.starts.partition_point(|start| *start < length);
                if end > first
                    && self.offset(end) == length
                    && is_edge(first)
                    && is_edge(end)
                    && is_divided_alike(first..end)
                {
                    runs.push(first..end);
                    next = end;
                }
            }
        }
        runs
    }
}

/// What a match starts and ends with.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Unit {
    /// Words that are divided as the phrase's are, so that "a part" is not "apart".
    SameWords,
    Word,
    /// Words, or characters of a script without spaces.
    Character,
    Token,
}

/// NFKC, which also folds full-width digits and letters.
fn normalized(text: &str) -> String {
    ComposingNormalizerBorrowed::new_nfkc()
        .normalize(text.trim())
        .into_owned()
}

/// The tokens of `words` without accents and vowel marks, and in one of several spellings.
fn respelled(words: &[String]) -> Tokens {
    let respell = |word: &String| {
        let decomposed = DecomposingNormalizerBorrowed::new_nfd().normalize(word);
        let letters: String = decomposed.chars().filter_map(plain_letter).collect();
        let plain = chinese::simplified(&normalized(&letters));
        let bare = plain.trim_matches(|sign: char| !sign.is_alphanumeric());
        let known = SPELLINGS
            .iter()
            .find(|(variant, _)| variant.eq_ignore_ascii_case(bare));
        known.map_or_else(|| spoken_address(&plain), |(_, usual)| (*usual).to_owned())
    };
    Tokens::spoken(&Vec::from_iter(words.iter().map(respell)))
}

/// `None` for the marks that writers may omit: accents, Hebrew points, and Arabic vowels, hamza and tatweel.
fn plain_letter(letter: char) -> Option<char> {
    match letter {
        '\u{300}'..='\u{36f}'
        | '\u{591}'..='\u{5bd}'
        | '\u{5bf}'..='\u{5c7}'
        | '\u{621}'
        | '\u{640}'
        | '\u{64b}'..='\u{65f}'
        | '\u{670}' => None,
        // Alef wasla, alef maksura, Persian yeh and kaf, and teh marbuta.
        '\u{671}' => Some('\u{627}'),
        '\u{649}' | '\u{6cc}' => Some('\u{64a}'),
        '\u{6a9}' => Some('\u{643}'),
        '\u{629}' => Some('\u{647}'),
        other => Some(other),
    }
}

/// `acme.com` as "acme dot com". Other words stay as they are, `U.S.` and `3.5` too.
fn spoken_address(word: &str) -> String {
    let starts_name = |rest: &str| {
        rest.chars()
            .take(2)
            .filter(char::is_ascii_alphabetic)
            .count()
            == 2
    };
    let mut spoken = String::new();
    for (offset, sign) in word.char_indices() {
        match sign {
            '.' if !spoken.ends_with('.') && starts_name(&word[offset + 1..]) => {
                spoken.push_str(" dot ");
            }
            '@' if offset > 0 => spoken.push_str(" at "),
            other => spoken.push(other),
        }
    }
    spoken
}

fn is_similar(one: &str, other: &str) -> bool {
    let letters = one.chars().count().max(other.chars().count());
    SIMILAR_LETTERS.contains(&letters)
        && 3 * strsim::osa_distance(one, other) <= letters
        && !is_number(one)
        && !is_number(other)
}

/// A word with its English contraction or ampersand written out, since scripts and transcripts differ in those.
fn uncontracted(word: &str) -> String {
    const ENDINGS: [(&str, &str); 9] = [
        ("won't", "will not"),
        ("can't", "can not"),
        ("n't", " not"),
        ("'s", " is"),
        ("'re", " are"),
        ("'m", " am"),
        ("'ll", " will"),
        ("'ve", " have"),
        ("'d", " would"),
    ];
    let bare = words::folded(word.trim_end_matches(|sign: char| !sign.is_alphanumeric()));
    let long = ENDINGS
        .iter()
        .find_map(|(short, long)| Some(format!("{}{long}", bare.strip_suffix(short)?)));
    long.as_deref()
        .unwrap_or(word)
        .replace('&', " and ")
        .replace(['—', '…'], " ")
}

/// A phrase.
pub(crate) struct Query {
    words: Vec<String>,
    respelled: Tokens,
    spoken: Tokens,
    written: Tokens,
}

impl Query {
    pub(crate) fn new(phrase: &str) -> Self {
        let words = words::split(&normalized(phrase));
        Self {
            spoken: Tokens::spoken(&words),
            written: Tokens::written(&words),
            respelled: respelled(&words),
            words,
        }
    }

    /// The errors that a match may have.
    fn tolerance(&self) -> usize {
        let compounds = self
            .written
            .texts()
            .filter(|word| !word.split('-').any(is_number));
        let hyphens: usize = compounds.map(|word| word.matches('-').count()).sum();
        if self.written.starts.len() + hyphens < WORDS_PER_ERROR {
            0
        } else {
            self.spoken.starts.len() / WORDS_PER_ERROR
        }
    }
}

/// The words that phrases are found in.
pub(crate) struct Index {
    words: Vec<String>,
    /// Only a phrase without an exact match needs them.
    respelled: OnceCell<Tokens>,
    spoken: Tokens,
    written: Tokens,
    times: Vec<Range<MediaTime>>,
}

/// The best alignment of the phrase's first tokens that ends at a token of the speech.
#[derive(Clone, Copy)]
struct Alignment {
    errors: usize,
    start: usize,
}

impl Index {
    pub(crate) fn new(words: &[Word]) -> Self {
        let texts: Vec<String> = words.iter().map(|word| normalized(&word.text)).collect();
        Self {
            spoken: Tokens::spoken(&texts),
            written: Tokens::written(&texts),
            words: texts,
            respelled: OnceCell::new(),
            times: words.iter().map(|word| word.start..word.end).collect(),
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.times.is_empty()
    }

    /// Every word as a match.
    pub(crate) fn each_word(&self) -> Vec<Match> {
        let whole = |time: &Range<MediaTime>| Match {
            start: time.start,
            end: time.end,
            errors: 0,
        };
        self.times.iter().map(whole).collect()
    }

    /// Lists of matches without errors, each in order: of the same words, of whole words, as written, and then within
    /// words.
    pub(crate) fn exact<'a>(&'a self, query: &'a Query) -> impl Iterator<Item = Vec<Match>> + 'a {
        let searches = [
            (&self.spoken, &query.spoken, Unit::SameWords),
            (&self.spoken, &query.spoken, Unit::Word),
            (&self.written, &query.written, Unit::Word),
            (&self.spoken, &query.spoken, Unit::Token),
        ];
        searches.into_iter().map(|(tokens, wanted, unit)| {
            let runs = tokens.find(wanted, unit).into_iter();
            let whole = runs.filter(|run| self.is_whole(tokens, run, query));
            whole.map(|run| self.timed(tokens, run, 0)).collect()
        })
    }

    /// Lists of matches with errors, the closest first. `partial` is the result of [`Self::approximate`].
    pub(crate) fn loose(&self, query: &Query, partial: &[Match]) -> Vec<Vec<Match>> {
        let tokens = self.respelled();
        let equal = tokens.find(&query.respelled, Unit::Character);
        let mut whole = equal.clone();
        whole.retain(|run| self.is_whole(tokens, run, query));
        // `occurrence` counts the equal ones too.
        let mut similar = [whole.clone(), tokens.find_similar(&query.respelled)].concat();
        similar.retain(|run| self.is_whole(tokens, run, query));
        similar.sort_by_key(|run| run.start);
        let timed = |runs: Vec<Range<usize>>| {
            runs.into_iter()
                .map(|run| self.timed(tokens, run, 1))
                .collect()
        };
        let close = |errors: usize| {
            partial
                .iter()
                .filter(|one| one.errors <= errors)
                .map(|one| Match { errors, ..*one })
                .collect()
        };
        [whole, similar, equal]
            .into_iter()
            .map(timed)
            .chain((1..=query.tolerance()).map(close))
            .collect()
    }

    fn respelled(&self) -> &Tokens {
        self.respelled.get_or_init(|| respelled(&self.words))
    }

    /// Whether a run neither joins two sentences nor takes a part of a number.
    fn is_whole(&self, tokens: &Tokens, run: &Range<usize>, query: &Query) -> bool {
        let splits_number = |edge: usize| {
            edge > 0
                && is_one_number(tokens.at(edge - 1), tokens.at(edge))
                && self.words[tokens.words[edge - 1]].ends_with(char::is_alphabetic)
        };
        let words = &self.words[tokens.words[run.start]..=tokens.words[run.end - 1]];
        !splits_number(run.start)
            && !splits_number(run.end)
            && !crosses_sentence(words, &query.words)
    }

    /// The cost of [`Self::approximate`].
    pub(crate) fn comparisons(&self, query: &Query) -> usize {
        self.spoken.starts.len() * query.spoken.starts.len()
    }

    /// The closest runs that share a token with the phrase.
    pub(crate) fn approximate(&self, query: &Query) -> Vec<Match> {
        self.align(self.respelled(), &query.respelled)
    }

    /// The runs that differ from a long phrase in at most a quarter of its letters, as where words are divided
    /// differently. There are none if that takes more than the `comparisons` that are left.
    pub(crate) fn sounding_like(&self, query: &Query, comparisons: &mut usize) -> Vec<Match> {
        let cost = self.spoken.text.len() * query.spoken.text.len();
        if query.tolerance() == 0 || cost > *comparisons {
            return Vec::new();
        }
        *comparisons -= cost;
        let letters = query.respelled.letters();
        let close = self
            .align(&self.respelled().letters(), &letters)
            .into_iter()
            .filter(|one| one.errors <= letters.starts.len() / WORDS_PER_ERROR);
        close
            .map(|one| Match {
                errors: query.tolerance() + 1,
                ..one
            })
            .collect()
    }

    /// The closest runs, in order and without overlaps: Sellers' algorithm, see
    /// <https://doi.org/10.1016/0196-6774(80)90016-4>.
    fn align(&self, tokens: &Tokens, phrase: &Tokens) -> Vec<Match> {
        let codes: HashMap<&str, usize> = phrase.texts().zip(0..).collect();
        let wanted: Vec<usize> = phrase.texts().map(|text| codes[text]).collect();
        let mut column: Vec<Alignment> = (0..=wanted.len())
            .map(|errors| Alignment { errors, start: 0 })
            .collect();
        let mut runs: Vec<(Alignment, usize)> = Vec::new();
        for (text, end) in tokens.texts().zip(1..) {
            let heard = codes.get(text);
            let mut diagonal = std::mem::replace(
                &mut column[0],
                Alignment {
                    errors: 0,
                    start: end,
                },
            );
            for (row, code) in wanted.iter().enumerate() {
                let mut best = diagonal;
                best.errors += usize::from(heard != Some(code));
                for gap in [column[row], column[row + 1]] {
                    if gap.errors + 1 < best.errors {
                        best = Alignment {
                            errors: gap.errors + 1,
                            ..gap
                        };
                    }
                }
                diagonal = std::mem::replace(&mut column[row + 1], best);
            }
            let whole = column[wanted.len()];
            // At equal cost, a misheard last word belongs to the match, unless a pause precedes it.
            let extends = |other: &Alignment| {
                whole.errors == other.errors
                    && whole.start == other.start
                    && !self.follows_pause(tokens.words[end - 1])
            };
            let apart = runs.partition_point(|(_, end)| *end <= whole.start);
            if whole.errors < wanted.len()
                && runs[apart..]
                    .iter()
                    .all(|(other, _)| whole.errors < other.errors || extends(other))
            {
                runs.truncate(apart);
                runs.push((whole, end));
            }
        }
        runs.into_iter()
            .map(|(run, end)| self.timed(tokens, run.start..end, run.errors))
            .collect()
    }

    fn follows_pause(&self, word: usize) -> bool {
        word > 0 && self.times[word].start - self.times[word - 1].end > MediaTime::new(1, 4)
    }

    /// A word's time is divided among its tokens by their lengths.
    fn timed(&self, tokens: &Tokens, run: Range<usize>, errors: usize) -> Match {
        let time = |word: usize, edge: usize| {
            let start = tokens.offset(tokens.words.partition_point(|other| *other < word));
            let end = tokens.offset(tokens.words.partition_point(|other| *other <= word));
            let share = (tokens.offset(edge) - start) as f64 / (end - start) as f64;
            let span = &self.times[word];
            span.start + (span.end - span.start).times(share)
        };
        Match {
            start: time(tokens.words[run.start], run.start),
            end: time(tokens.words[run.end - 1], run.end),
            errors,
        }
    }
}
