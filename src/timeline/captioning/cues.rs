//! What texts show when that take their captions from a file or a transcript.

use std::ops::Range;

use framelane_composition::speech::words::letters;
use framelane_composition::time::MediaTime;
use framelane_composition::{
    CaptionsOutput, Element, ElementKind, Limits, MotionScope, SourceKind, Text, Warning,
    WarningCode, Word,
};
use framelane_types::{FrameIndex, FrameRange};

use super::cue_track::{Track, file_context};
use super::subtitle_file;
use crate::data::layout;
use crate::data::timeline::ResolveError;
use crate::sources::cue::Cue;
use crate::speech::Speech;
use crate::{TextMeasure, Timeline};

impl Timeline {
    /// Ends captions that have no duration with their last cue, or after one frame if the file has none.
    pub(crate) fn default_caption_durations(&mut self) -> Result<(), ResolveError> {
        let uses = self.composition.source_urls();
        let one_frame = MediaTime::of_frame(FrameIndex(1), self.composition.frame_rate);
        for element in &mut self.composition.elements {
            if let ElementKind::Text(Text { common, style, .. }) = &mut element.kind
                && let Some(url) = &style.captions_url
                && common.visible
                && common.duration.is_none()
                && common.relative_duration.is_none()
            {
                let files = uses
                    .iter()
                    .zip(&self.sources)
                    .filter(|(used, _)| used.is_of(url, SourceKind::Captions));
                let cues = files.flat_map(|(_, source)| &source.info.cues);
                let Some(end) = cues.map(|cue| cue.end).max().map(millis) else {
                    common.duration = Some(one_frame);
                    continue;
                };
                if end <= style.in_point {
                    return Err(ResolveError {
                        code: "invalid_source".to_owned(),
                        message: format!(
                            "in_point is {}, but the captions end at {end}; lower it or set duration",
                            style.in_point
                        ),
                        path: format!("{}.in_point", element.path()),
                    });
                }
                common.duration = Some(end - style.in_point);
            }
        }
        Ok(())
    }

    /// An upper estimate of the character poses that evaluating `frames` computes: characters × motions × frames.
    pub(crate) fn character_poses(&self, frames: FrameRange) -> u64 {
        let rate = self.composition.frame_rate;
        let [first_frame, end_frame] =
            [frames.start, frames.end].map(|frame| frame.saturating_add(self.first));
        let [from, to] =
            [first_frame, end_frame].map(|frame| MediaTime::of_frame(FrameIndex(frame), rate));
        let of_element = |element: &Element| {
            let ElementKind::Text(text) = &element.kind else {
                return None;
            };
            let by_character =
                text.visual.motion.iter().filter(|motion| {
                    motion.scope != MotionScope::Element || motion.preset.is_some()
                });
            let motions = by_character.count() + usize::from(text.style.preset().is_some());
            let (begin, end) = (motions > 0).then(|| self.span(element))??;
            // A transition may show it beyond its span.
            let mut passages = self.passage_frames(element.index).into_iter();
            let is_held = passages.any(|own| own.start < end_frame && own.end > first_frame);
            let captions = self.captions_of(element.index).iter();
            let captions = captions.filter(|one| is_held || (one.span.0 < to && one.span.1 > from));
            let own = self
                .texts
                .get(element.index)?
                .filter(|_| is_held || (begin < to && end > from));
            let units = captions
                .map(|one| one.lines)
                .chain(own)
                .map(|lines| lines.units)
                .max()?;
            Some(
                (units as u64)
                    .saturating_mul(motions as u64)
                    .saturating_mul(frames.count()),
            )
        };
        self.composition
            .elements
            .iter()
            .filter_map(of_element)
            .fold(0, u64::saturating_add)
    }

    /// Lays out the captions that the output shows, and collects those of its subtitle file. The sources need not keep theirs then.
    pub(crate) fn lay_out_captions(
        &mut self,
        measure: &dyn TextMeasure,
        speech: &[Speech],
        limits: &Limits,
    ) -> Result<Vec<Warning>, ResolveError> {
        let uses = self.composition.source_urls();
        let output_end = MediaTime::of_frame(FrameIndex(self.frames), self.composition.frame_rate);
        let (mut captions, mut warnings) = (Vec::new(), Vec::new());
        let mut exported = Vec::new();
        for element in self
            .composition
            .elements
            .iter()
            .filter(|one| one.is_visible())
        {
            let ElementKind::Text(text) = &element.kind else {
                continue;
            };
            let (Some(field), Some((begin, end))) = (text.style.cue_field(), self.span(element))
            else {
                continue;
            };
            let path = format!("{}.{field}", element.path());
            let (mut cues, mut is_pending) = (Vec::new(), false);
            if let Some(url) = element.captions_url() {
                let source = uses
                    .iter()
                    .position(|used| used.is_of(url, SourceKind::Captions));
                if let Some(source) = source.and_then(|source| self.sources.get(source)) {
                    cues.clone_from(&source.info.cues);
                    warnings.extend(source.info.notices.iter().map(|notice| {
                        // An upload only warns of it.
                        if notice.code == WarningCode::CaptionsEmpty.as_str() {
                            Warning::of(&path, WarningCode::CuesMissing, &notice.message)
                        } else {
                            notice.warning(&path)
                        }
                    }));
                }
            } else {
                let (transcript, missing) =
                    self.checked_transcript(element, text, speech, &mut warnings)?;
                warnings.extend(super::transcripts::omitted_terms(element, text, speech));
                (cues, is_pending) = (
                    transcript.cues(),
                    missing.is_none_or(|missing| !missing.is_empty()),
                );
            }
            // The cues of a file count even if they are cut. Those of a transcript may not be known then.
            let whole_file = element
                .captions_url()
                .map(|_| file_context(&cues, &text.style));
            let origin = if element.followed().is_some() {
                let rounds = self.rounds(element, cues.len())?;
                cues = rounds
                    .iter()
                    .flat_map(|round| cues.iter().filter_map(|cue| round.cue(cue)))
                    .collect();
                if is_pending {
                    warnings.push(Warning::of(
                        &path,
                        WarningCode::TranscriptPending,
                        "captions are omitted or provisional until a render or a task has transcribed this speech",
                    ));
                } else if cues.is_empty() && !self.composition.is_unspoken(element) {
                    let what = if field == "captions_url" {
                        "no cue was found in"
                    } else {
                        "no speech was found in"
                    };
                    warnings.push(Warning::of(
                        &path,
                        WarningCode::CaptionsEmpty,
                        format!("{what} the part of the source that is played"),
                    ));
                }
                MediaTime::ZERO
            } else {
                let outside = cues
                    .iter()
                    .filter(|cue| begin + millis(cue.start) >= end)
                    .count();
                // With an in_point, the element is meant to be an excerpt.
                if outside > 0 && text.style.in_point == MediaTime::ZERO {
                    let message = format!(
                        "{outside} cue(s) start after the element ends; increase its duration"
                    );
                    warnings.push(Warning::of(
                        &path,
                        WarningCode::CaptionOutsideElement,
                        message,
                    ));
                }
                begin - text.style.in_point
            };
            if text.style.exports_cues() {
                let end = self.cut_end(element).map_or(end, |cut| cut.min(end));
                exported.extend(subtitle_file::export(
                    &text.style,
                    &cues,
                    origin,
                    begin..end,
                ));
            }
            if text.style.captions_output == CaptionsOutput::File {
                continue;
            }
            let track = Track {
                element: element.index,
                style: &text.style,
                file: whole_file.unwrap_or_else(|| file_context(&cues, &text.style)),
                cues,
                origin,
                span: begin..end,
                output_end,
                width: layout::text_width(&text.visual, self.canvas_of(element).0),
                max_characters: limits.text_chars,
            };
            let own = measure.cache().try_get(&track, || track.lay_out(measure));
            captions.extend(own.map_err(|(code, message)| ResolveError {
                code: code.to_owned(),
                message,
                path,
            })?);
        }
        self.captions = captions;
        self.exported_cues = exported;
        for source in &mut self.sources {
            source.info.cues = Vec::new();
        }
        Ok(warnings)
    }
}

/// When each word of a caption is spoken: a part's time is spread over its words by their letters.
pub(crate) fn words(cue: &Cue, begin: MediaTime) -> Vec<Word> {
    let ends = cue.pieces.iter().skip(1).map(|piece| piece.start);
    let ends = ends.chain([cue.end]);
    let mut words = Vec::new();
    for (piece, end) in cue.pieces.iter().zip(ends) {
        let spoken = framelane_composition::speech::words::spoken(&piece.text).into_iter();
        let spoken: Vec<(&str, i64)> = spoken.map(|word| (word, letters(word))).collect();
        let all: i64 = spoken.iter().map(|(_, letters)| letters).sum();
        let at = |letters: i64| piece.start + (end - piece.start) * letters / all.max(1);
        let mut before = 0;
        for (word, letters) in spoken {
            words.push(Word {
                text: word.to_owned(),
                start: begin + millis(at(before)),
                end: begin + millis(at(before + letters)),
            });
            before += letters;
        }
    }
    words
}

/// The text of a cue, its words, and their bytes in it.
pub(crate) fn located_words(cue: &Cue) -> (String, Vec<Word>, Vec<Range<usize>>) {
    let text = cue.joined_text();
    let timed = words(cue, MediaTime::ZERO);
    let ranges = timed.iter().scan(0, |position, word| {
        let start = *position + text[*position..].find(&word.text)?;
        *position = start + word.text.len();
        Some(start..*position)
    });
    let ranges = ranges.collect();
    (text, timed, ranges)
}

pub(crate) fn millis(time: i64) -> MediaTime {
    MediaTime::new(i128::from(time), 1000)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::captioning::subtitles;

    fn spoken(file: &str) -> Vec<(String, f64, f64)> {
        let cues = subtitles::read(file.as_bytes()).unwrap();
        let words = cues
            .iter()
            .flat_map(|cue| words(cue, MediaTime::new(10, 1)));
        let words = words.map(|word| (word.text, word.start.as_f64(), word.end.as_f64()));
        words.collect()
    }

    #[test]
    fn words_have_as_much_time_as_they_have_letters() {
        let word = |text: &str, start, end| (text.to_owned(), start, end);
        assert_eq!(
            spoken("00:00:01,0 --> 00:00:02,0\nOh, good-bye !\n"),
            [
                word("Oh,", 11.0, 11.2),
                word("good-bye", 11.2, 11.9),
                word("!", 11.9, 12.0)
            ]
        );
        assert_eq!(
            spoken("WEBVTT\n\n00:01.000 --> 00:04.000\none <00:02.000>two six\n"),
            [
                word("one", 11.0, 12.0),
                word("two", 12.0, 13.0),
                word("six", 13.0, 14.0)
            ]
        );
        assert_eq!(spoken("00:00:01,0 --> 00:00:03,0\n你好，世界\n").len(), 2);
        let thai = spoken("00:00:01,0 --> 00:00:03,0\nสวัสดีครับ\n");
        let thai: Vec<&str> = thai.iter().map(|(word, ..)| word.as_str()).collect();
        assert_eq!(thai, ["สวัสดี", "ครับ"]);
    }

    #[test]
    fn a_carried_over_line_is_not_spoken_again() {
        let file = "WEBVTT\n\n00:02.000 --> 00:04.000\nred boats sail\npast<00:00:02.800><c> the</c>\n\n\
            00:04.000 --> 00:04.010\npast the\n \n\n00:04.010 --> 00:05.000\npast the\npier\n";
        let mut words = spoken(file);
        assert_eq!(words.len(), 10);
        words.retain(|(_, start, end)| start < end);
        let expected = [
            ("past", 12.0, 12.8),
            ("the", 12.8, 14.0),
            ("pier", 14.01, 15.0),
        ];
        assert_eq!(
            words,
            expected.map(|(text, start, end)| (text.to_owned(), start, end))
        );
    }

    #[test]
    fn only_the_cues_before_the_outputs_end_are_laid_out() {
        let cue = |n: u32| {
            format!(
                "00:{:02}:{:02},0 --> 00:{0:02}:{1:02},900\ncue\n\n",
                n / 60,
                n % 60
            )
        };
        let file: String = (0..1000).map(cue).collect();
        let body = json!({"duration": 2, "elements": [
            {"type": "text", "captions_url": "https://a.example/a.srt", "text_fit": "shrink"},
        ]});
        let source = subtitles::probe(file.as_bytes()).unwrap();
        let (timeline, _) = crate::testing::try_resolve(&body, vec![source]).unwrap();
        assert_eq!(timeline.captions.len(), 2);
    }
}
