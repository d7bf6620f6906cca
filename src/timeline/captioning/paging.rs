//! Splits captions into pages of `max_words` words, and at clauses.

use std::ops::Range;

use framelane_composition::speech::words;
use framelane_composition::time::MediaTime;
use framelane_composition::writing::{CueContext, FileContext};
use framelane_composition::{
    ElementKind, PageBreaks, TextStyle, TextTransform, Word, WordAnimation,
};

use super::cue_track::StyledCue;
use super::cues;
use super::keywords::Keywords;
use crate::data::layout;
use crate::evaluating::written;
use crate::sources::cue::{Cue, Piece};
use crate::speech::{ends_clause, is_list_number};
use crate::{Caption, ResolveError, TextMeasure, Timeline};

type Span = (MediaTime, MediaTime);

/// A part of a caption that is shown by itself.
struct Page {
    /// Indices of its timed words.
    words: Range<usize>,
    /// Its bytes of the text.
    text: Range<usize>,
    /// When it is visible, in order.
    spans: Vec<Span>,
}

/// A whole word, with which a page can start.
struct WholeWord {
    /// The index of its first timed word.
    index: usize,
    /// Its byte offset in the text.
    offset: usize,
    starts_clause: bool,
}

fn whole_words(text: &str, ranges: &[Range<usize>]) -> Vec<WholeWord> {
    let starts = words::starts(text);
    let whole_word = |at: usize| {
        starts
            .partition_point(|start| *start <= at)
            .saturating_sub(1)
    };
    let mut found = Vec::new();
    let mut previous = None;
    for (index, range) in ranges
        .iter()
        .enumerate()
        .filter(|(_, range)| !range.is_empty())
    {
        let whole = whole_word(range.start);
        if previous < Some(whole) {
            let starts_clause = whole > 0
                && !(whole == 1 && is_list_number(text[..starts[1]].trim()))
                && ends_clause(
                    text[starts[whole - 1]..starts[whole]].trim_end(),
                    &text[starts[whole]..],
                );
            found.push(WholeWord {
                index,
                offset: starts.get(whole).copied().unwrap_or(0),
                starts_clause,
            });
        }
        // A range may include the opening punctuation of the next word.
        let last_letter = text[range.clone()].rfind(char::is_alphanumeric);
        previous = previous.max(Some(whole_word(range.start + last_letter.unwrap_or(0))));
    }
    found
}

/// The pages of a caption that lasts for `span`. `ranges` locates each of the `timed` words in `text`. They may be
/// syllables or punctuation, so pages break only where a whole word starts.
fn pages(
    text: &str,
    timed: &[Word],
    ranges: &[Range<usize>],
    style: &TextStyle,
    span: Span,
) -> Vec<Page> {
    let max_words = usize::from(style.max_words.unwrap_or(u16::MAX));
    let ends_page = |next: &WholeWord| next.starts_clause && style.breaks_at_clauses();
    // The first timed word, the byte offset and the start of each page.
    let mut breaks = vec![(0, 0, span.0)];
    let mut count = 0;
    let words = whole_words(text, &ranges[..ranges.len().min(timed.len())]);
    for clause in words.chunk_by(|_, next| !ends_page(next)) {
        for (position, word) in clause.iter().enumerate() {
            let (first, offset, _) = breaks[breaks.len() - 1];
            let start = timed[word.index].start;
            // The words from the start of the page to the end of the clause.
            let remaining = count + clause.len() - position;
            let capacity = match style.page_breaks {
                Some(PageBreaks::Balanced) => remaining.div_ceil(remaining.div_ceil(max_words)),
                _ => max_words,
            };
            // A page of words without duration would never show.
            if (count >= capacity || ends_page(word)) && start > timed[first].start {
                breaks.push((word.index, word.offset.max(offset), start));
                count = 0;
            }
            count += 1;
        }
    }
    let mut next = (timed.len(), text.len(), span.1);
    let pages = breaks.into_iter().rev().map(|(first, offset, start)| {
        let (last, end_offset, end) = next;
        let start = start.max(span.0).min(end);
        next = (first, offset, start);
        Page {
            spans: near(&timed[first..last], (start, end)),
            words: first..last,
            text: offset..end_offset,
        }
    });
    let mut pages: Vec<Page> = pages.collect();
    pages.reverse();
    pages
}

/// The parts of `span` within a second of any of `words`.
fn near(words: &[Word], span: Span) -> Vec<Span> {
    let margin = MediaTime::new(1, 1);
    let mut spans: Vec<Span> = Vec::new();
    for word in words {
        let (from, to) = (
            (word.start - margin).max(span.0),
            (word.end + margin).min(span.1),
        );
        match spans.last_mut() {
            Some(last) if from <= last.1 => *last = (last.0, last.1.max(to)),
            _ if from < to => spans.push((from, to)),
            _ => {}
        }
    }
    spans
}

/// A cue for each time that a page is visible, ordered by start.
pub(crate) fn of_cues<'a>(
    cues: &[Cue],
    style: &TextStyle,
    file: FileContext,
    keywords: &Keywords<'a>,
) -> Vec<StyledCue<'a>> {
    let millis = |time: MediaTime| i64::try_from(time.round_to(1000)).unwrap_or(i64::MAX);
    let mut paged: Vec<StyledCue<'a>> = Vec::new();
    let cues = Vec::from_iter(cues.iter().map(Cue::without_carried_line));
    for (cue, found) in cues.iter().zip(keywords.find_in_cues(&cues)) {
        if cue.pieces.iter().all(|piece| piece.text.trim().is_empty()) {
            // It bridges two rolling cues.
            if let Some(previous) = paged.last_mut().filter(|page| page.cue.end == cue.start) {
                previous.cue.end = cue.end;
            }
        }
        let (text, timed, ranges) = cues::located_words(cue);
        let span = (cues::millis(cue.start), cues::millis(cue.end));
        let context = CueContext::new(&text, style, file);
        for page in pages(&text, &timed, &ranges, style, span) {
            let (mut pieces, mut from) = (Vec::new(), page.text.start);
            for index in page.words.clone() {
                let next = ranges.get(index + 1).filter(|_| index + 1 < page.words.end);
                let to = next
                    .map_or(page.text.end, |next| next.start)
                    .clamp(from, page.text.end);
                pieces.push(Piece {
                    start: millis(timed[index].start),
                    text: text[from..to].to_owned(),
                });
                // An empty piece ends the word.
                pieces.push(Piece {
                    start: millis(timed[index].end),
                    text: String::new(),
                });
                from = to;
            }
            paged.extend(page.spans.into_iter().map(|(start, end)| {
                StyledCue {
                    cue: Cue {
                        start: millis(start),
                        end: millis(end),
                        pieces: pieces.clone(),
                    },
                    writing: context.of_page(page.text.clone()),
                    keywords: Vec::from_iter(
                        found
                            .iter()
                            .filter_map(|keyword| keyword.within(&page.text, 0)),
                    ),
                }
            }));
        }
    }
    paged.sort_by_key(|page| page.cue.start);
    paged
}

impl Timeline {
    /// Replaces each text that has timed words, and pages or `follow`, by captions.
    pub(crate) fn page_texts(&mut self, measure: &dyn TextMeasure) -> Result<(), ResolveError> {
        for element in &self.composition.elements {
            if let ElementKind::Text(text) = &element.kind
                && let Some(animation) = &text.style.word_animation
                && (text.style.page_words().is_some() || text.style.follow.is_some())
                && let Some((start, end)) = self.span(element)
                && self
                    .texts
                    .get_mut(element.index)
                    .and_then(Option::take)
                    .is_some()
            {
                let mut texts = vec![((start, end), text.style.clone())];
                if text.style.follow.is_some() {
                    let rounds = self.rounds(element, animation.words.len())?.into_iter();
                    texts = rounds
                        .map(|round| {
                            (
                                (round.span().0.max(start), round.span().1.min(end)),
                                round.style(&text.style, animation),
                            )
                        })
                        .collect();
                }
                let pages = texts
                    .into_iter()
                    .filter(|((from, to), _)| from < to)
                    .flat_map(
                        |(span, style)| match (&style.word_animation, style.page_words()) {
                            (Some(animation), Some(_)) => of_text(&style, animation, span),
                            _ => vec![(vec![span], style)],
                        },
                    );
                let width = layout::text_width(&text.visual, self.canvas_of(element).0);
                for (spans, style) in pages {
                    let lines = measure.measure(&style, width);
                    self.captions.extend(spans.into_iter().map(|span| Caption {
                        element: element.index,
                        span,
                        whole: span,
                        style: style.clone(),
                        lines,
                    }));
                }
            }
        }
        self.captions
            .sort_by_key(|caption| (caption.element, caption.span.0));
        let mut captions = std::mem::take(&mut self.captions);
        for pages in captions.chunk_by_mut(|one, next| one.element == next.element) {
            self.show_every_page(pages);
        }
        self.captions = captions;
        Ok(())
    }

    /// Gives a frame to each page of one element that falls between two, at the expense of its neighbours.
    fn show_every_page(&self, pages: &mut [Caption]) -> Option<()> {
        let element = &self.composition.elements[pages.first()?.element];
        let ElementKind::Text(text) = &element.kind else {
            return None;
        };
        text.style.page_words()?;
        let (first, last) = self.frames_of_element(element)?;
        let frames_of = |page: &Caption| {
            let [start, end] = [page.span.0, page.span.1].map(|time| {
                let frames = (time - written::rounding()).ceil_frames(self.composition.frame_rate);
                u64::try_from(frames).unwrap_or(0).max(first)
            });
            start..end
        };
        // The overlap of two cues is no page.
        let needed = |page: &Caption| u64::from(page.span == page.whole);
        // Words that are faster than the frame rate would otherwise drift from their audio.
        let max_shift = self.frame_from(MediaTime::new(1, 2));
        let shown = pages.partition_point(|page| page.span.0 < self.time_of(last + 1));
        let mut earliest = first;
        let delayed = pages[..shown].iter().map(|page| {
            let own = frames_of(page);
            let start = earliest.clamp(own.start, own.start + max_shift);
            earliest = own.end.max(start + needed(page));
            start..earliest
        });
        let delayed: Vec<Range<u64>> = delayed.collect();
        let mut latest = last + 1;
        for (page, frames) in pages.iter_mut().zip(delayed).rev() {
            let own = frames_of(page);
            let end = frames.end.min(latest);
            latest = frames
                .start
                .min(end.saturating_sub(needed(page)))
                .max(own.start.saturating_sub(max_shift))
                .min(end);
            if latest != own.start {
                page.span.0 = self.time_of(latest);
            }
            if end != own.end.min(last + 1) {
                page.span.1 = self.time_of(end);
            }
        }
        Some(())
    }
}

/// The spans and the style of each page that is visible.
fn of_text(
    style: &TextStyle,
    animation: &WordAnimation,
    span: Span,
) -> Vec<(Vec<Span>, TextStyle)> {
    let written = TextStyle {
        text_transform: TextTransform::None,
        ..style.clone()
    };
    let (caption, styled) = (written.caption(), written.styled_ranges());
    let blank = TextStyle {
        text: None,
        word_animation: None,
        words: Vec::new(),
        ..style.clone()
    };
    let file = FileContext::new(&[caption.text.to_string()], style);
    let context = CueContext::new(&caption.text, style, file);
    let pages = pages(&caption.text, &animation.words, &caption.words, style, span);
    let pages = pages
        .into_iter()
        .filter(|page| !page.spans.is_empty())
        .map(|page| {
            let on_page = |range: Range<usize>| {
                let [start, end] = [range.start, range.end]
                    .map(|offset| offset.min(page.text.end).max(page.text.start));
                caption.text[start..end].to_owned()
            };
            let words = if style.has_spans {
                style.cut_spans(&styled, on_page)
            } else {
                let first = styled.partition_point(|word| word.end <= page.text.start);
                let last = styled.partition_point(|word| word.start < page.text.end);
                Vec::from_iter((first..last).map(|index| {
                    let mut entry = style.words[index].clone();
                    if styled[index].start < page.text.start || styled[index].end > page.text.end {
                        entry.word = on_page(styled[index].clone());
                    }
                    entry
                }))
            };
            let style = TextStyle {
                writing: context.of_page(page.text.clone()),
                text: Some(caption.text[page.text].trim().to_owned()),
                word_animation: Some(WordAnimation {
                    style: animation.style,
                    color: animation.color,
                    words: animation.words[page.words].to_vec(),
                }),
                words,
                ..blank.clone()
            };
            (page.spans, style)
        });
    pages.collect()
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use crate::captioning::subtitles::probe;
    use crate::testing::{timeline, try_resolve};

    /// Each page with its start and end.
    fn pages(mut element: Value, file: Option<&str>) -> Vec<(String, f64, f64)> {
        (element["type"], element["duration"]) = (json!("text"), json!(20));
        element["captions_url"] = json!(file.map(|_| "http://a.example/a"));
        let sources = file.map(|file| probe(file.as_bytes()).unwrap());
        let timeline = timeline(&json!({"elements": [element]}), Vec::from_iter(sources));
        let pages = timeline.captions.into_iter();
        pages
            .map(|page| {
                (
                    page.style.text.unwrap(),
                    page.span.0.as_f64(),
                    page.span.1.as_f64(),
                )
            })
            .collect()
    }

    fn inline(text: &str, max_words: u32, words: &[(&str, u32, u32)]) -> Vec<(String, f64, f64)> {
        let words = words
            .iter()
            .map(|(text, start, end)| json!({"text": text, "start": start, "end": end}));
        let animation = json!({"style": "color", "words": words.collect::<Vec<_>>()});
        pages(
            json!({"text": text, "max_words": max_words, "word_animation": animation}),
            None,
        )
    }

    fn texts(pages: Vec<(String, f64, f64)>) -> String {
        pages
            .into_iter()
            .map(|page| page.0)
            .collect::<Vec<_>>()
            .join("|")
    }

    #[test]
    fn pages_have_whole_words_with_their_punctuation() {
        for (max_words, expected) in [
            (2, "Tu viens ?|Il dit"),
            (1, "Il|dit :|« Non ! »|¿Qué?"),
            (2, "Wait — what|is it"),
            (1, "10\u{a0}000|€uros"),
            (2, "我们今天|去北京。|「你好」"),
            (1, "สวัสดี|ครับ"),
            (1, "Un<00:00:02.000>believ<00:00:03.000>able|story"),
        ] {
            let text = expected.replace(
                '|',
                if expected.contains(['我', 'ส']) {
                    ""
                } else {
                    " "
                },
            );
            let file = format!("00:00:01,000 --> 00:00:05,000\n{text}");
            let expected = expected
                .replace("<00:00:02.000>", "")
                .replace("<00:00:03.000>", "");
            assert_eq!(
                texts(pages(json!({"max_words": max_words}), Some(&file))),
                expected
            );
        }
        let dialogue = "00:00:01,000 --> 00:00:05,000\n- Yes.\n- No.";
        assert_eq!(
            texts(pages(json!({"max_words": 1}), Some(dialogue))),
            "- Yes.|- No."
        );
        let rolling = "WEBVTT\n\n00:01.000 --> 00:02.000\na<00:01.500> b\n\n00:02.000 --> 00:02.010\na b\n\n\
            00:02.010 --> 00:03.000\na b\nc<00:02.500> d";
        let rolling = pages(json!({"max_words": 1}), Some(rolling));
        assert_eq!((rolling[1].2, texts(rolling)), (2.01, "a|b|c|d".to_owned()));
        let pieces = [
            (" Un", 0, 1),
            ("believ", 1, 2),
            ("able", 2, 3),
            ("!", 3, 3),
            (" So", 3, 3),
            (" true", 3, 4),
        ];
        for text in ["Unbelievable! So true", "other words"] {
            assert_eq!(texts(inline(text, 1, &pieces)), "Unbelievable!|So true");
        }
        let characters = [("我", 0, 1), ("们", 1, 2), ("今", 2, 3), ("天", 3, 4)];
        assert_eq!(
            texts(inline("我们「今天」", 1, &characters)),
            "我们|「今天」"
        );
    }

    #[test]
    fn balanced_pages_divide_each_clause_evenly() {
        for (max_words, expected) in [
            (3, "It costs|$19.99 today."),
            (3, "Hi,|aa bb cc|dd ee|ff gg;|hh ii jj"),
            (3, "aa bb cc|dd ee ff"),
            (6, "aa bb cc dd|ee ff gg"),
            (1, "aa|bb"),
            (3, "🎉"),
        ] {
            let file = format!(
                "00:00:01,000 --> 00:00:05,000\n{}",
                expected.replace('|', " ")
            );
            let element = json!({"max_words": max_words, "page_breaks": "balanced"});
            assert_eq!(texts(pages(element, Some(&file))), expected);
        }
    }

    #[test]
    fn a_page_is_blank_more_than_a_second_from_its_words() {
        let page = |text: &str, start, end| (text.to_owned(), start, end);
        let words = [("one", 4, 5), ("two", 15, 16)];
        assert_eq!(
            inline("one two", 1, &words),
            [page("one", 3.0, 6.0), page("two", 15.0, 17.0)]
        );
        assert_eq!(
            inline("one two", 2, &words),
            [page("one two", 3.0, 6.0), page("one two", 14.0, 17.0)]
        );
        let file = "WEBVTT\n\n00:04.000 --> 00:16.000\none<00:05.000> <00:15.000>two";
        assert_eq!(
            pages(json!({"max_words": 1}), Some(file)),
            [page("one", 4.0, 6.0), page("two", 15.0, 16.0)]
        );
    }

    #[test]
    fn captions_are_paged_from_their_in_point_to_the_last_cue() {
        let resolve = |in_point: u32| {
            let file = probe(b"1\n00:00:01,000 --> 00:00:06,000\naa bb cc, dd ee.\n").unwrap();
            let body = json!({"elements": [
                {"type": "text", "id": "a", "captions_url": "http://a.example/a", "time": 10, "in_point": in_point, "max_words": 2},
                {"type": "text", "text": "End", "time": {"after": "a"}, "duration": 1},
            ]});
            try_resolve(&body, vec![file])
        };
        let (timeline, _) = resolve(3).unwrap();
        let pages = timeline.captions.iter().map(|page| {
            (
                page.style.text.as_deref().unwrap(),
                page.span.0.as_f64(),
                page.span.1.as_f64(),
            )
        });
        assert_eq!(
            pages.collect::<Vec<_>>(),
            [("cc, dd", 10.0, 12.0), ("ee.", 12.0, 13.0)]
        );
        assert_eq!(timeline.frames, 14 * 30);
        assert_eq!(resolve(6).unwrap_err().path, "elements[0].in_point");
    }

    #[test]
    fn captions_without_cues_need_no_duration() {
        let captions = json!({"type": "text", "captions_url": "http://a.example/a", "width": 400, "height": 200});
        let mut excerpt = captions.clone();
        excerpt["in_point"] = 5.into();
        excerpt["time"] = 0.51.into();
        for element in [
            json!({"type": "box", "elements": [captions]}),
            captions,
            excerpt,
        ] {
            let body =
                json!({"elements": [element, {"type": "text", "text": "Title", "duration": 1}]});
            let (timeline, warnings) =
                try_resolve(&body, vec![probe(b"WEBVTT\n").unwrap()]).unwrap();
            let codes = Vec::from_iter(warnings.iter().map(|warning| warning.code.as_str()));
            assert_eq!(codes, ["cues_missing"], "{body}");
            assert_eq!(timeline.frames, 30);
        }
    }
}
