//! Gives the words of a script the times of a transcript.

use std::ops::Range;

use framelane_composition::speech::words;

use super::pairing::{Item, Pair, pairs};
use super::spoken_forms::respelled;
use super::transcript::ends_sentence;
use super::{Span, TimedWord};

/// Milliseconds per letter: of the fastest speech, and of usual speech.
const FASTEST: i64 = 30;
const USUAL: i64 = 60;
/// Consecutive words that a transcript may lose or add by mistake.
const MAX_SLIP: usize = 2;
/// Consecutive words that it may mishear.
const MAX_MISHEARD: usize = 4;
/// Further words that one numeral may stand for, unless it has more digits.
const NUMERAL_WORDS: usize = 6;

/// Who reads the script.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Reader {
    /// A person, who may skip parts of it.
    Human,
    /// A synthetic voice: all words stay.
    Voice,
}

/// A script with times.
#[derive(Debug)]
pub(crate) struct Scripted {
    pub(crate) words: Vec<TimedWord>,
    /// Where the speech differs widely, and how. The messages quote no text, because warnings outlive a purge.
    pub(crate) differences: Vec<(Span, String)>,
}

/// Times `script` by the `heard` words. Words that were not heard go into the speech `regions` between the others.
/// `None`: the texts are too long to compare.
pub(crate) fn apply(
    script: &str,
    heard: &[TimedWord],
    regions: &[Span],
    reader: Reader,
) -> Option<Scripted> {
    let written = words::split(script);
    let heard = &respelled(&written, heard);
    // A line that continues in lower case is only wrapped.
    let line_ends = words::ranges(script).into_iter().map(|word| {
        script[word.end..].starts_with(|first: char| !first.is_lowercase())
            && script[word].contains('\n')
    });
    let script = items(written.iter());
    let pairs = pairs(&script, &items(heard.iter().map(|word| &word.text)))?;
    let mut timer = Timer {
        script: &script,
        heard,
        times: vec![None; script.len()],
        differences: Vec::new(),
    };
    let mut start = (0, 0);
    let mut unequal = Vec::new();
    for pair in pairs {
        timer.times[pair.script] = Some(span(&heard[pair.heard]));
        if pair.is_equal {
            timer.differing(start.0..pair.script, start.1..pair.heard, &unequal);
            start = (pair.script + 1, pair.heard + 1);
            unequal.clear();
        } else {
            unequal.push(pair);
        }
    }
    timer.differing(start.0..script.len(), start.1..heard.len(), &unequal);
    let mut first = 0;
    while first < script.len() {
        let count = timer.times[first..]
            .iter()
            .take_while(|time| time.is_none())
            .count();
        if count > 0 {
            timer.unheard(first..first + count, regions, reader);
        }
        first += count + 1;
    }
    timer.differences.sort();
    let timed = written.iter().zip(timer.times).zip(line_ends);
    let timed = timed.filter_map(|((text, time), ends_line)| {
        Some(TimedWord {
            ends_line,
            ..TimedWord::new(text, time?)
        })
    });
    Some(Scripted {
        words: timed.collect(),
        differences: timer.differences,
    })
}

fn items<'a>(words: impl Iterator<Item = &'a String>) -> Vec<Item<'a>> {
    let mut items: Vec<Item<'a>> = Vec::new();
    for word in words {
        let starts_sentence = items
            .last()
            .is_none_or(|(previous, _)| ends_sentence(previous, word));
        items.push((word, starts_sentence));
    }
    items
}

fn span(word: &TimedWord) -> Span {
    (word.start, word.end)
}

fn length(spans: &[Span]) -> i64 {
    spans.iter().map(|(start, end)| end - start).sum()
}

/// The time `offset` into `spans`, without the gaps between them.
fn time_in(spans: &[Span], mut offset: i64) -> i64 {
    for (start, end) in spans {
        if offset < end - start {
            return start + offset;
        }
        offset -= end - start;
    }
    spans.last().map_or(0, |(_, end)| *end)
}

struct Timer<'a> {
    script: &'a [Item<'a>],
    heard: &'a [TimedWord],
    /// Of each word of the script.
    times: Vec<Option<Span>>,
    differences: Vec<(Span, String)>,
}

impl Timer<'_> {
    /// Times the words between two equal pairs, and notes whether they differ widely.
    fn differing(&mut self, script: Range<usize>, heard: Range<usize>, pairs: &[Pair]) {
        let heard = &self.heard[heard];
        let (Some(first), Some(last)) = (heard.first(), heard.last()) else {
            return;
        };
        let paired = pairs
            .iter()
            .flat_map(|pair| [self.script[pair.script].0, &self.heard[pair.heard].text]);
        let numerals: usize = paired
            .map(|word| word.matches(char::is_numeric).count())
            .filter(|digits| *digits > 0)
            .map(|digits| digits.max(NUMERAL_WORDS))
            .sum();
        let spans: Vec<Span> = heard.iter().map(span).collect();
        let has_two_sentences = self.script[script.clone()]
            .iter()
            .skip(1)
            .any(|(_, starts)| *starts);
        let excess = script.len().abs_diff(heard.len());
        // The same speech in another number of words, such as "four sixty" and "460".
        if (1..=MAX_SLIP + numerals).contains(&excess) && !(has_two_sentences && excess > MAX_SLIP)
        {
            self.spread(script.clone(), &spans);
        }
        let has_no_match = heard.len() == self.heard.len() && heard.len() > MAX_SLIP;
        if heard.len() > MAX_MISHEARD.min(script.len() + MAX_SLIP) + numerals || has_no_match {
            let message = format!(
                "{} word(s) were heard where the script has {} other(s)",
                heard.len(),
                script.len()
            );
            self.differences.push(((first.start, last.end), message));
        }
    }

    /// Times a run of words that were not heard, unless the reader has skipped them.
    fn unheard(&mut self, run: Range<usize>, regions: &[Span], reader: Reader) {
        let previous = self.times[..run.start].last().copied().flatten();
        let next = self.times.get(run.end).copied().flatten();
        let from = previous.map_or(0, |(_, end)| end);
        let to = next
            .map(|(start, _)| start)
            .or(regions.last().map(|(_, end)| *end))
            .unwrap_or(from)
            .max(from);
        let speech: Vec<Span> = regions
            .iter()
            .map(|(start, end)| (from.max(*start), to.min(*end)))
            .filter(|(start, end)| start < end)
            .collect();
        let letters = self.letters(run.clone());
        if length(&speech) >= letters * FASTEST {
            return self.spread(run, &speech);
        }
        let starts_sentence = self.script[run.start].1;
        let is_sentence =
            starts_sentence && self.script.get(run.end).is_none_or(|(_, starts)| *starts);
        if reader == Reader::Human && (run.len() > MAX_SLIP || is_sentence) {
            let message = format!(
                "{} word(s) of the script were not heard, and are not shown",
                run.len()
            );
            return self.differences.push(((from, to), message));
        }
        // They take what they lack from the end of the previous word, so that no start moves.
        let needed = letters * USUAL;
        let end = if starts_sentence {
            to
        } else {
            to.min(from + needed)
        };
        let earliest = previous.map_or(0, |(start, end)| start.midpoint(end));
        let start = earliest.max(end - needed);
        if let Some(Some((_, end))) = self.times[..run.start].last_mut() {
            *end = start.min(*end);
        }
        self.spread(run, &[(start, end)]);
    }

    fn letters(&self, run: Range<usize>) -> i64 {
        self.script[run]
            .iter()
            .map(|(word, _)| words::letters(word))
            .sum()
    }

    /// Divides `spans` among a run of words by their lengths.
    fn spread(&mut self, run: Range<usize>, spans: &[Span]) {
        let all = self.letters(run.clone());
        let total = length(spans);
        let mut letters = 0;
        for index in run {
            let start = time_in(spans, total * letters / all);
            letters += words::letters(self.script[index].0);
            // An end on a boundary belongs to the earlier span.
            let end = time_in(spans, total * letters / all - 1) + 1;
            self.times[index] = Some((start, end.max(start)));
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// A word every 400 ms. `_` is a pause, and `?` is speech without a word.
    fn timed(script: &str, heard: &str, reader: Reader) -> Scripted {
        let slots = heard
            .split_whitespace()
            .zip((0..).map(|index| (index * 400, index * 400 + 400)));
        let speech = slots.filter(|(word, _)| *word != "_");
        let regions: Vec<Span> = speech.clone().map(|(_, span)| span).collect();
        let words = speech
            .filter(|(word, _)| *word != "?")
            .map(|(word, span)| TimedWord::new(word, span));
        apply(script, &words.collect::<Vec<_>>(), &regions, reader).unwrap()
    }

    #[test]
    fn the_script_gives_the_words_and_the_transcript_their_times() {
        for (script, heard, expected, differences) in [
            (
                "Hi, Siobhan. It’s 460 metres!",
                "hi Chevonne it's 416 meters",
                "Hi,@0 Siobhan.@400 It’s@800 460@1200 metres!@1600",
                0,
            ),
            (
                "Only $19.99 now",
                "only nineteen dollars and ninety nine cents now",
                "Only@0 $19.99@400 now@2800",
                0,
            ),
            (
                "Take four five now",
                "take 45 now",
                "Take@0 four@400 five@600 now@800",
                0,
            ),
            (
                "We left. The sky was dark. The end.",
                "We left. _ The end.",
                "We@0 left.@400 The@1200 end.@1600",
                1,
            ),
            (
                "We left. It was very dark. Niamh came too.",
                "We left. Neve came too.",
                "We@0 left.@400 Niamh@800 came@1200 too.@1600",
                1,
            ),
            (
                "Built in 1903. It was very dark. The end.",
                "Built in 1930. The end.",
                "Built@0 in@400 1903.@800 The@1200 end.@1600",
                1,
            ),
            (
                "We left. The end.",
                "We left. The sky was dark. The end.",
                "We@0 left.@400 The@2400 end.@2800",
                1,
            ),
            (
                "We left. Thank you. The end.",
                "We left. The end.",
                "We@0 left.@400 The@800 end.@1200",
                1,
            ),
            (
                "See a dog run",
                "see dog um run",
                "See@0 a@340 dog@400 run@1200",
                0,
            ),
            (
                "Go one two six now",
                "go ? _ ? ? now",
                "Go@0 one@400 two@1200 six@1600 now@2000",
                0,
            ),
            (
                "Wrong script here",
                "something else entirely",
                "Wrong@0 script@400 here@800",
                1,
            ),
            ("Nobody says this", "", "", 1),
        ] {
            let scripted = timed(script, heard, Reader::Human);
            let words: Vec<_> = scripted
                .words
                .iter()
                .map(|word| format!("{}@{}", word.text, word.start))
                .collect();
            assert_eq!(
                (&*words.join(" "), scripted.differences.len()),
                (expected, differences),
                "{script}"
            );
        }
    }

    proptest! {
        #[test]
        fn a_voice_keeps_every_word_in_order(script in "([aB1]{1,9}[.,]? ){0,30}", heard in "([aB1_?] ){0,30}") {
            let words = timed(&script, &heard, Reader::Voice).words;
            prop_assert!(words.iter().map(|word| &word.text).eq(script.split_whitespace()));
            prop_assert!(words.iter().flat_map(|word| [word.start, word.end]).is_sorted(), "{words:?}");
        }
    }
}
