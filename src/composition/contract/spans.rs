//! Text that is written as styled spans. Validation joins them into `text`, and keeps each as one of `words`, so that they
//! are fitted and drawn as those are. Their ranges follow from their lengths, without a search for whole words.

use std::ops::Range;

use unicode_segmentation::UnicodeSegmentation as _;

use super::{Emphasis, StyledWord, TextStyle};
use crate::fields::nested::{Nested, Text};
use crate::fields::object::object;

object! {
    /// A part of a text with its own style.
    TextSpan / TextSpanGiven = "text_span" {
        /// Its text, with any spaces and line breaks around it. It may be empty.
        text: String, required = Text;
        /// Differences from the element's style.
        style: Emphasis, or "{}" = Nested::<Emphasis>::NEW;
    }
}

impl TextStyle {
    /// Replaces `spans` with `text` and `words`. A grapheme belongs to the span in which it starts.
    pub(crate) fn join_spans(&mut self) {
        let Some(spans) = self.spans.take() else {
            return;
        };
        let joined: String = spans.iter().map(|span| span.text.as_str()).collect();
        let mut graphemes = joined.grapheme_indices(true).peekable();
        let mut end = 0;
        let words = spans.into_iter().map(|span| {
            end += span.text.len();
            let mut word = String::new();
            while let Some((_, grapheme)) = graphemes.next_if(|(start, _)| *start < end) {
                // As in `caption`, whose text the ranges refer to.
                word.push_str(if grapheme.starts_with('\r') {
                    "\n"
                } else {
                    grapheme
                });
            }
            StyledWord {
                word,
                start: None,
                end: None,
                style: span.style,
            }
        });
        self.words = words.collect();
        self.text = Some(self.joined_words());
        self.has_spans = true;
    }

    fn joined_words(&self) -> String {
        self.words.iter().map(|span| span.word.as_str()).collect()
    }

    /// The byte range of each span in `text`, which may be trimmed. Empty: other words have replaced the spans' text.
    pub(crate) fn span_ranges(&self, text: &str) -> Vec<Range<usize>> {
        let Some(trimmed) = self.joined_words().find(text) else {
            return Vec::new();
        };
        let in_text = |offset: usize| offset.saturating_sub(trimmed).min(text.len());
        let mut end = 0;
        let ranges = self.words.iter().map(|span| {
            let start = end;
            end += span.word.len();
            in_text(start)..in_text(end)
        });
        ranges.collect()
    }

    /// The spans of an excerpt of the text. `excerpt` returns what remains of each of their `ranges`.
    pub fn cut_spans(
        &self,
        ranges: &[Range<usize>],
        excerpt: impl Fn(Range<usize>) -> String,
    ) -> Vec<StyledWord> {
        let spans = self.words.iter().zip(ranges).filter_map(|(span, range)| {
            let word = excerpt(range.clone());
            (!word.is_empty()).then(|| StyledWord {
                word,
                style: span.style.clone(),
                ..*span
            })
        });
        spans.collect()
    }
}
