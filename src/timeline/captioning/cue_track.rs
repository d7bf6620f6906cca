//! Lays out the cues of one element as captions.

use std::ops::Range;

use framelane_composition::time::MediaTime;
use framelane_composition::writing::{CueContext, FileContext};
use framelane_composition::{TextStyle, Writing};
use serde::Serialize;

use super::cues::{millis, words};
use super::keywords::{self, Keyword, Keywords};
use super::paging;
use crate::sources::cue::Cue;
use crate::{Caption, TextMeasure};

/// Captions of a file that a text shows at once, one below the other.
const AT_ONCE: usize = 8;

/// All inputs of the layout besides the fonts, and so its cache key.
#[derive(Serialize)]
pub(crate) struct Track<'a> {
    pub(crate) element: usize,
    pub(crate) style: &'a TextStyle,
    pub(crate) cues: Vec<Cue>,
    pub(crate) file: FileContext,
    /// The output time from which the cues count.
    pub(crate) origin: MediaTime,
    /// That of the element.
    pub(crate) span: Range<MediaTime>,
    pub(crate) output_end: MediaTime,
    /// Of a line, in pixels.
    pub(crate) width: f64,
    pub(crate) max_characters: usize,
}

impl Track<'_> {
    /// The captions that the output shows, or an error's code and message.
    pub(crate) fn lay_out(
        &self,
        measure: &dyn TextMeasure,
    ) -> Result<Vec<Caption>, (&'static str, String)> {
        let Range { start, end } = self.span;
        let cues = styled(&self.cues, self.style, self.file);
        let seen = shown(self.style, self.origin, &cues, self.max_characters)?
            .into_iter()
            .filter(|one| one.span.0 < end.min(self.output_end) && one.span.1 > start);
        let captions = seen.map(|one| Caption {
            element: self.element,
            span: (one.span.0, one.span.1.min(end)),
            whole: (one.whole.0, one.whole.1.min(end)),
            lines: measure.measure(&one.style, self.width),
            style: one.style,
        });
        Ok(captions.collect())
    }
}

/// A cue or a page, with the keywords in its text.
pub(crate) struct StyledCue<'a> {
    pub(crate) cue: Cue,
    pub(crate) keywords: Vec<Keyword<'a>>,
    pub(crate) writing: Writing,
}

/// What `cues` decide for one another, in a text of `style`.
pub(crate) fn file_context(cues: &[Cue], style: &TextStyle) -> FileContext {
    FileContext::new(&Vec::from_iter(cues.iter().map(Cue::joined_text)), style)
}

/// Finds the keywords of `cues`, and then pages them.
fn styled<'a>(cues: &[Cue], style: &'a TextStyle, file: FileContext) -> Vec<StyledCue<'a>> {
    let keywords = Keywords::new(&style.words);
    if style.page_words().is_some() {
        return paging::of_cues(cues, style, file, &keywords);
    }
    let found = cues.iter().cloned().zip(keywords.find_in_cues(cues));
    found
        .map(|(cue, keywords)| {
            let text = cue.joined_text();
            let writing = CueContext::new(&text, style, file).of_page(0..text.len());
            StyledCue {
                cue,
                keywords,
                writing,
            }
        })
        .collect()
}

/// What is written for a while: captions that are there together are written together.
struct Shown {
    /// As in [`Caption`].
    span: (MediaTime, MediaTime),
    whole: (MediaTime, MediaTime),
    style: TextStyle,
}

/// What a text of `style` shows of `cues`, which are in the order of their beginnings and count from `begin`, one after the other.
fn shown(
    style: &TextStyle,
    begin: MediaTime,
    cues: &[StyledCue<'_>],
    max_characters: usize,
) -> Result<Vec<Shown>, (&'static str, String)> {
    let mut blank = style.without_origin();
    blank.words.clear();
    let mut edges: Vec<i64> = cues
        .iter()
        .flat_map(|one| [one.cue.start, one.cue.end])
        .collect();
    edges.sort_unstable();
    edges.dedup();
    let mut shown: Vec<Shown> = Vec::new();
    // Where the captions that overlap begin among `shown`.
    let mut first = 0;
    let mut later = cues.iter().peekable();
    let mut there: Vec<&StyledCue<'_>> = Vec::new();
    for edge in edges.windows(2) {
        let (from, to) = (edge[0], edge[1]);
        there.retain(|one| one.cue.end > from);
        while let Some(cue) = later.next_if(|one| one.cue.start <= from) {
            there.push(cue);
        }
        if there.is_empty() {
            continue;
        }
        if there.len() > AT_ONCE {
            let message = format!(
                "{} caption cues overlap at {}; the limit is {AT_ONCE}: correct their end times",
                there.len(),
                millis(from)
            );
            return Err(("invalid_source", message));
        }
        let mut written = String::new();
        let mut found = Vec::new();
        let texts = Vec::from_iter(there.iter().map(|one| one.cue.joined_text()));
        for (one, line) in there.iter().zip(&texts) {
            let start = line.len() - line.trim_start().len();
            let kept = start..start + line.trim().len();
            found.extend(
                one.keywords
                    .iter()
                    .filter_map(|keyword| keyword.within(&kept, written.len())),
            );
            written.extend([line.trim(), "\n"]);
        }
        written.pop();
        let count = written.chars().count();
        if count > max_characters {
            let message = format!(
                "the caption at {} has {count} characters; the limit is {max_characters}",
                millis(from)
            );
            return Err(("limit_exceeded", message));
        }
        let parts = texts.iter().zip(&there);
        let mut style = TextStyle {
            text: Some(written),
            writing: Writing::stacked(parts.map(|(text, one)| (text.trim(), &one.writing))),
            ..blank.clone()
        };
        keywords::apply(&found, &mut style);
        if let Some(animation) = &mut style.word_animation {
            animation.words = there
                .iter()
                .flat_map(|one| words(&one.cue, begin))
                .collect();
        }
        let span = (begin + millis(from), begin + millis(to));
        if !there.iter().any(|one| one.cue.start < from) {
            first = shown.len();
        }
        let whole = shown
            .get(first)
            .map_or(span, |first| (first.span.0, span.1));
        shown.push(Shown { span, whole, style });
    }
    for group in shown.chunk_by_mut(|a, b| a.whole.0 == b.whole.0) {
        let whole = group[group.len() - 1].whole;
        for member in group {
            member.whole = whole;
        }
    }
    Ok(shown)
}

#[cfg(test)]
mod tests {
    use framelane_composition::{Limits, Text, example};
    use serde_json::json;

    use super::*;
    use crate::captioning::subtitles;

    #[test]
    fn captions_that_meet_are_written_below_each_other() {
        let style = json!({"type": "text", "captions_url": "https://a.example/a.srt", "time": 1, "duration": 60});
        let text: Text = example(&style);
        let shown = |file: &str| {
            let cues = subtitles::read(file.as_bytes()).unwrap();
            let shown = shown(
                &text.style,
                text.common.time,
                &styled(&cues, &text.style, file_context(&cues, &text.style)),
                Limits::default().text_chars,
            )?;
            let shown = shown.into_iter().map(|one| {
                let ((from, to), (begin, end)) = (one.span, one.whole);
                let whole = (begin.as_f64(), end.as_f64());
                (
                    from.as_f64(),
                    to.as_f64(),
                    one.style.text.unwrap_or_default(),
                    whole,
                )
            });
            Ok::<Vec<_>, (&str, String)>(shown.collect())
        };
        let part = |from, to, text: &str, whole| (from, to, text.to_owned(), whole);
        assert_eq!(
            shown(
                "00:00:00,0 --> 00:00:04,0\na\n\n00:00:01,0 --> 00:00:02,0\nb\n\n00:00:06,0 --> 00:00:07,0\nc\n"
            ),
            Ok(vec![
                part(1.0, 2.0, "a", (1.0, 5.0)),
                part(2.0, 3.0, "a\nb", (1.0, 5.0)),
                part(3.0, 5.0, "a", (1.0, 5.0)),
                part(7.0, 8.0, "c", (7.0, 8.0))
            ])
        );
        let crowd: String = (0..9)
            .map(|n| format!("00:00:00,0 --> 00:00:04,0\na{n}\n\n"))
            .collect();
        assert_eq!(shown(&crowd).unwrap_err().0, "invalid_source");
    }
}
