//! Moves captions from a clip's source time onto the output's timeline, and drops the words that are cut.

use std::ops::Range;

use framelane_composition::time::MediaTime;
use framelane_composition::{Clip, Element, TextStyle, TextTransform, Word, WordAnimation};

use super::cues::{self, millis};
use crate::data::cuts::Span;
use crate::data::span::source_end;
use crate::sources::cue::{Cue, Piece};
use crate::{ResolveError, Timeline};

/// Cues or words, times the rounds of a loop.
const MAX_ITEMS: i128 = 100_000;

/// One round of a followed clip. Without `loop` there is only one.
#[derive(Clone, Copy)]
pub(crate) struct Round<'a> {
    timeline: &'a Timeline,
    pub(crate) element: &'a Element,
    pub(crate) clip: &'a Clip,
    /// The cut time that it plays.
    part: Span,
    /// How much of the source the earlier rounds have played.
    before: MediaTime,
}

impl Timeline {
    /// The rounds of the clip that `text` follows with `items` cues or words.
    pub(crate) fn rounds(
        &self,
        text: &Element,
        items: usize,
    ) -> Result<Vec<Round<'_>>, ResolveError> {
        let playback = || {
            let element = self.composition.element(text.followed()?)?;
            let (clip, start) = (element.clip()?, element.common().time);
            let length = self.played_length(element, clip)?;
            let length = self
                .cut_end(element)
                .map_or(length, |end| length.min(end - start));
            let in_point = self.in_point(element, clip);
            let (round, played) = (
                self.out_point(element, clip)? - in_point,
                self.played(element, clip, length),
            );
            (round.min(played) > MediaTime::ZERO)
                .then_some((element, clip, in_point, round, played))
        };
        let Some((element, clip, in_point, round, played)) = playback() else {
            return Ok(Vec::new());
        };
        let count = if clip.repeats {
            (played.ratio() / round.ratio()).ceil().to_integer()
        } else {
            1
        };
        if count > 1 && count.saturating_mul(items.max(1) as i128) > MAX_ITEMS {
            let message = format!(
                "{items} cue(s) or word(s) in {count} rounds of a loop exceed the limit of {MAX_ITEMS}"
            );
            return Err(ResolveError {
                code: "limit_exceeded".to_owned(),
                message,
                path: text.path().to_owned(),
            });
        }
        let starts = (0..count).map(|number| MediaTime::from(round.ratio() * number));
        Ok(starts
            .map(|before| Round {
                timeline: self,
                element,
                clip,
                part: (in_point, in_point + round.min(played - before)),
                before,
            })
            .collect())
    }
}

impl Round<'_> {
    /// When a source time is played, or the nearest time that is.
    pub(crate) fn output(&self, time: MediaTime) -> MediaTime {
        let played = self
            .timeline
            .cut(self.element, time)
            .clamp(self.part.0, self.part.1)
            - self.part.0;
        self.element.common().time
            + self
                .timeline
                .elapsed(self.element, self.clip, self.before + played)
    }

    /// Its start and end on the output's timeline.
    pub(crate) fn span(&self) -> Span {
        (
            self.output(self.part.0),
            self.output(self.timeline.uncut(self.element, self.part.1)),
        )
    }

    /// Whether any of this source time is played during `shown`.
    pub(crate) fn plays(&self, (from, to): Span, shown: Span) -> bool {
        self.output(from).max(shown.0) < self.output(to).min(shown.1)
    }

    /// A word stays if its middle does. One in a removed pause stays too: it was only timed badly.
    pub(crate) fn keeps(&self, word: &Word) -> bool {
        let (timeline, mut middle) = (
            self.timeline,
            MediaTime::from((word.start + word.end).ratio() / 2),
        );
        // A file's last cue may outlast the source.
        if source_end(self.element, timeline).is_some_and(|end| word.start < end && end <= middle) {
            middle = word.start;
        }
        let ends_early = timeline
            .cuts
            .get(&self.element.index)
            .is_none_or(|cuts| self.part.1 < cuts.end);
        let is_trimmed = middle < self.clip.in_point
            || ends_early && timeline.cut(self.element, middle) >= self.part.1;
        !is_trimmed && timeline.is_chosen(self.element, (middle, middle))
    }

    /// For each byte of `text`, whether it stays. `ranges` locate the `words`; what follows a word goes with it.
    fn mask(&self, text: &str, words: &[Word], ranges: &[Range<usize>]) -> Vec<bool> {
        let mut mask = vec![
            words.first().is_some_and(|word| self.keeps(word));
            ranges.first().map_or(text.len(), |first| first.start)
        ];
        for (word, end) in words.iter().zip(
            ranges
                .iter()
                .skip(1)
                .map(|next| next.start)
                .chain([text.len()]),
        ) {
            mask.resize(end.max(mask.len()), self.keeps(word));
        }
        mask
    }

    /// The cue on the output's timeline, unless nothing is left of it.
    pub(crate) fn cue(&self, cue: &Cue) -> Option<Cue> {
        let output =
            |time| i64::try_from(self.output(millis(time)).round_to(1000)).unwrap_or(i64::MAX);
        let (start, end) =
            Some((output(cue.start), output(cue.end))).filter(|(start, end)| start < end)?;
        let (text, words, ranges) = cues::located_words(cue);
        let (mask, mut offset) = (self.mask(&text, &words, &ranges), 0);
        let mut pieces: Vec<Piece> = Vec::new();
        for (index, piece) in cue.pieces.iter().enumerate() {
            let moved = Piece {
                start: output(piece.start),
                text: masked(&piece.text, &mask[offset..]),
            };
            offset += piece.text.len();
            // An empty piece at the start of the first one would mark that as a carried line.
            if !(moved.text.is_empty()
                && pieces.len() == 1
                && moved.start == start
                && cue.pieces[index - 1].start < piece.start)
            {
                pieces.push(moved);
            }
        }
        mask.contains(&true).then_some(Cue { start, end, pieces })
    }

    /// A text with timed words, on the output's timeline.
    pub(crate) fn style(&self, style: &TextStyle, animation: &WordAnimation) -> TextStyle {
        let written = TextStyle {
            text_transform: TextTransform::None,
            ..style.clone()
        };
        let caption = written.caption();
        let mask = self.mask(&caption.text, &animation.words, &caption.words);
        let words = animation.words.iter().filter(|word| self.keeps(word));
        let words = words.map(|word| Word {
            text: word.text.clone(),
            start: self.output(word.start),
            end: self.output(word.end),
        });
        let ranges = written.styled_ranges();
        let styled = if style.has_spans {
            style.cut_spans(&ranges, |range| {
                masked(&caption.text[range.clone()], &mask[range])
            })
        } else {
            style
                .words
                .iter()
                .zip(ranges)
                .filter(|(_, range)| !mask[range.clone()].contains(&false))
                .map(|(word, _)| word.clone())
                .collect()
        };
        TextStyle {
            text: Some(masked(&caption.text, &mask).trim().to_owned()),
            word_animation: Some(WordAnimation {
                style: animation.style,
                color: animation.color,
                words: words.collect(),
            }),
            words: styled,
            ..style.without_origin()
        }
    }
}

fn masked(text: &str, mask: &[bool]) -> String {
    text.char_indices()
        .filter(|(offset, _)| mask[*offset])
        .map(|(_, character)| character)
        .collect()
}
