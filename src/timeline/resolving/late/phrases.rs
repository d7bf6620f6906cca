//! Chooses the match of each phrase, and moves it onto the output's timeline.

use std::collections::BTreeMap;

use framelane_composition::late::{Phrase, Relation};
use framelane_composition::speech::markup::Script;
use framelane_composition::speech::words;
use framelane_composition::time::MediaTime;
use framelane_composition::timing_order::Unknown;
use framelane_composition::{Element, Warning, WarningCode};

use super::played_words::PlayedWords;
use crate::captioning::cues::millis;
use crate::data::span::rounding_gap;
use crate::speech::phrases::{Index, Match, Query};
use crate::{ResolveError, Timeline};

/// Pairs of words, and of letters, that the approximate searches of one request may compare.
const MAX_COMPARISONS: usize = 200_000_000;
/// The pace at which a preview estimates words that are not transcribed.
const MILLIS_PER_LETTER: i64 = 80;

/// The phrases of one request.
pub(super) struct Phrases<'a> {
    clips: &'a BTreeMap<usize, PlayedWords>,
    comparisons: Comparisons,
    found: Vec<Found<'a>>,
    /// The output times before which phrases must start, so that later ones have a match.
    limits: BTreeMap<Unknown, MediaTime>,
    /// The clip of a phrase that is only spoken before its element starts.
    passed: Option<usize>,
}

/// The pairs that may still be compared.
struct Comparisons {
    words: usize,
    letters: usize,
}

/// A phrase, and the output time that its clip must reach.
struct Found<'a> {
    phrase: &'a Phrase,
    clip: usize,
    time: MediaTime,
    /// Where an earlier match would have to be.
    earlier: Option<Window>,
}

/// The output times in which a match is wanted.
#[derive(Clone, Copy)]
struct Window {
    /// With `until`, a match ends after it. Otherwise most of it follows it, since scenes start on frames and after offsets.
    from: MediaTime,
    /// A match starts before it.
    to: Option<MediaTime>,
}

impl<'a> Phrases<'a> {
    pub(super) fn new(clips: &'a BTreeMap<usize, PlayedWords>) -> Self {
        Self {
            clips,
            comparisons: Comparisons {
                words: MAX_COMPARISONS,
                letters: MAX_COMPARISONS,
            },
            found: Vec::new(),
            limits: BTreeMap::new(),
            passed: None,
        }
    }

    /// The offset from the clip's start, or with `until` the duration. The times that it depends on must be resolved.
    pub(super) fn resolve(
        &mut self,
        timeline: &Timeline,
        phrase: &'a Phrase,
        warnings: &mut Vec<Warning>,
    ) -> Result<MediaTime, ResolveError> {
        let elements = &timeline.composition.elements;
        let clips = self.clips;
        let known = phrase
            .clip
            .and_then(|clip| Some((&elements[clip], clips.get(&clip)?)));
        let (clip, words) = known.ok_or_else(|| timeline.unresolved(phrase.time))?;
        let element = phrase.time.element().map(|index| &elements[index]);
        let origin = match phrase.relation {
            Relation::Until => element.map_or(MediaTime::ZERO, |element| element.common().time),
            Relation::With | Relation::After => clip.common().time,
        };
        let offset = MediaTime::from_f64(phrase.offset);
        let window = match phrase.relation {
            _ if phrase.occurrence.is_some() => None,
            Relation::Until => Some(Window {
                // With a negative offset, the previous scene ends before its words do. They must not end this one too.
                from: origin + rounding_gap() - offset.min(MediaTime::ZERO),
                to: self.limits.get(&phrase.time).copied(),
            }),
            Relation::With | Relation::After => {
                phrase.scene(&timeline.composition).map(|scene| Window {
                    from: scene.common().time,
                    to: timeline.span(scene).map(|(_, end)| end),
                })
            }
        };
        let search = Search {
            timeline,
            clip,
            phrase,
            window,
        };
        let anywhere = Search {
            window: None,
            ..search
        };
        // Any estimate may have moved this phrase's element.
        let is_pending = clips.values().any(|words| words.is_pending);
        let mut result = search.run(words, &mut self.comparisons);
        if !is_pending && let Some(pause) = search.pause(words, origin, result.as_ref().ok()) {
            warnings.push(Warning::of(
                phrase.field_path(),
                WarningCode::ScriptMismatch,
                "the phrase is only markup, which is not spoken, so it ends where the next word starts",
            ));
            result = Ok(pause);
        }
        if result.is_err() && window.is_some() {
            let first = anywhere.run(words, &mut self.comparisons);
            if phrase.relation == Relation::Until {
                self.passed = first.is_ok().then_some(clip.index);
            } else {
                result = first;
            }
        }
        let found = match result {
            Err(_) if is_pending => search.estimate(origin),
            result => result?,
        };
        if words.is_pending {
            let message =
                "the time is estimated until a render or a task has transcribed this speech";
            warnings.push(Warning::of(
                phrase.field_path(),
                WarningCode::TranscriptPending,
                message,
            ));
        } else if found.errors > 0 {
            let message = format!(
                "the speech differs from the phrase in at least {} word(s)",
                found.errors
            );
            warnings.push(Warning::during(
                &phrase.field_path(),
                WarningCode::ScriptMismatch,
                (found.start, found.end),
                &message,
            ));
        }
        let mut time = offset
            + match phrase.relation {
                Relation::With => found.start,
                Relation::After | Relation::Until => found.end,
            };
        if !is_pending {
            self.found.push(Found {
                phrase,
                clip: clip.index,
                time: found.start.min(time),
                earlier: window
                    .filter(|_| phrase.relation == Relation::Until)
                    .map(|window| Window {
                        to: Some(found.start - rounding_gap()),
                        ..window
                    }),
            });
        }
        if phrase.relation == Relation::Until && element.and_then(Element::scene).is_some() {
            time = time.next_frame(timeline.composition.frame_rate);
        }
        Ok(time - origin)
    }

    /// The phrases that this attempt has resolved.
    pub(super) fn resolved_count(&self) -> usize {
        self.found.len()
    }

    /// Prepares another attempt, if a phrase has failed because a previous one passed over a misheard match for an exact one.
    pub(super) fn backtrack(&mut self, timeline: &Timeline) -> Option<()> {
        let clip = self.passed.take()?;
        let previous = std::mem::take(&mut self.found).into_iter().rev();
        let mut previous = previous.filter(|found| found.clip == clip && found.earlier.is_some());
        let culprit = previous.find(|found| {
            let search = Search {
                timeline,
                clip: &timeline.composition.elements[clip],
                phrase: found.phrase,
                window: found.earlier,
            };
            search
                .run(&self.clips[&clip], &mut self.comparisons)
                .is_ok()
        })?;
        self.limits
            .insert(culprit.phrase.time, culprit.earlier?.to?);
        Some(())
    }

    /// Fails if a clip has turned out to end before its phrase, while the output continues.
    pub(super) fn check_played(&self, timeline: &Timeline) -> Result<(), ResolveError> {
        let output_end = timeline.derived_duration();
        for found in &self.found {
            let clip = &timeline.composition.elements[found.clip];
            let own_end = timeline.span(clip).map(|(_, end)| end);
            if let Some(end) = own_end.into_iter().chain(timeline.scene_end(clip)).min()
                && end + rounding_gap() < found.time.min(output_end)
            {
                let message = format!(
                    "the phrase would be spoken at {}, but {} ends at {}",
                    shown(found.time),
                    clip.path(),
                    shown(end)
                );
                return Err(failure("invalid_source", found.phrase, message));
            }
        }
        Ok(())
    }
}

/// The search for one phrase.
struct Search<'a> {
    timeline: &'a Timeline,
    clip: &'a Element,
    phrase: &'a Phrase,
    /// `None`: `occurrence` chooses the match.
    window: Option<Window>,
}

impl Search<'_> {
    /// The match, in output time: as written or without markup, and otherwise without what a person may skip, such as a parenthesis.
    fn run(
        &self,
        words: &PlayedWords,
        comparisons: &mut Comparisons,
    ) -> Result<Match, ResolveError> {
        let script = Script::parse(&self.phrase.text);
        let mut texts = vec![self.phrase.text.clone(), script.for_voice().text];
        texts.dedup();
        self.closest(&texts, words, comparisons).or_else(|error| {
            let prose = Some(script.for_person(&[]).text).filter(|prose| !texts.contains(prose));
            self.closest(prose.as_slice(), words, comparisons)
                .or(Err(error))
        })
    }

    /// The pause from `origin` that a line such as `(Beat)` stands for. `None`: the phrase has words, or was `found` spoken.
    fn pause(
        &self,
        words: &PlayedWords,
        origin: MediaTime,
        found: Option<&Match>,
    ) -> Option<Match> {
        let is_exact = found.is_some_and(|found| found.errors == 0);
        if is_exact || self.phrase.relation != Relation::Until || self.window.is_none() {
            return None;
        }
        let spoken = Script::parse(&self.phrase.text).for_voice().text;
        if spoken.contains(char::is_alphanumeric) {
            return None;
        }
        let next_word = self.choose(&words.index.each_word());
        let end = next_word.map_or(origin, |word| word.start.max(origin));
        let pause = Match {
            start: end,
            end,
            errors: 0,
        };
        // A later approximate match is a word of another line.
        found.is_none_or(|found| found.start > end).then_some(pause)
    }

    /// Closer matches take precedence, since sentences of a list may differ in one word.
    fn closest(
        &self,
        texts: &[String],
        words: &PlayedWords,
        comparisons: &mut Comparisons,
    ) -> Result<Match, ResolveError> {
        let indices = || std::iter::once(&words.index).chain(&words.unannotated);
        let readings = Vec::from_iter(
            texts
                .iter()
                .flat_map(|text| indices().map(|index| (index, Query::new(text)))),
        );
        let mut played = Vec::new();
        for matches in readings
            .iter()
            .flat_map(|(index, query)| index.exact(query))
        {
            if let Some(found) = self.choose(&matches) {
                return Ok(found);
            }
            if matches.len() > played.len() {
                played = matches;
            }
        }
        let cost = readings
            .iter()
            .map(|(index, query)| index.comparisons(query))
            .sum::<usize>();
        if cost > comparisons.words {
            let message = "too many words differ from the speech to search for them; shorten the phrases, or give the captions a script";
            return Err(failure("limit_exceeded", self.phrase, message.to_owned()));
        }
        comparisons.words -= cost;
        let mut partial = Vec::new();
        let mut lists = Vec::new();
        for (index, query) in &readings {
            let own = index.approximate(query);
            lists.extend(index.loose(query, &own).into_iter().enumerate());
            partial.extend(own);
        }
        lists.sort_by_key(|(distance, _)| *distance);
        if let Some(found) = lists.iter().find_map(|(_, matches)| self.choose(matches)) {
            return Ok(found);
        }
        let by_letters = |(index, query): &(&Index, Query)| {
            self.choose(&index.sounding_like(query, &mut comparisons.letters))
        };
        if let Some(found) = readings.iter().find_map(by_letters) {
            return Ok(found);
        }
        Err(failure(
            "invalid_source",
            self.phrase,
            self.explanation(words, &played, &partial),
        ))
    }

    /// The wanted one of a round's `matches`, in output time.
    fn choose(&self, matches: &[Match]) -> Option<Match> {
        let Some(window) = self.window else {
            let number = self.phrase.occurrence.unwrap_or(1) - 1;
            let round = number.checked_div(matches.len())?;
            return self.output(matches[number % matches.len()], round as i128);
        };
        let played = self.timeline.played(
            self.clip,
            self.clip.clip()?,
            (window.from - self.clip.common().time).max(MediaTime::ZERO),
        );
        let current = self
            .loop_length()
            .map_or(0, |length| (played.ratio() / length.ratio()).to_integer());
        let is_early = |one: Match| match self.phrase.relation {
            Relation::Until => one.end <= window.from,
            Relation::With | Relation::After => one.end - window.from < window.from - one.start,
        };
        let first = (current..=current + 1).find_map(|round| {
            let first =
                matches.partition_point(|one| self.output(*one, round).is_some_and(is_early));
            self.output(*matches.get(first)?, round)
        });
        first.filter(|found| window.to.is_none_or(|to| found.start < to))
    }

    /// The source time of one round. `None`: the clip does not loop.
    fn loop_length(&self) -> Option<MediaTime> {
        let clip = self.clip.clip().filter(|clip| clip.repeats)?;
        let length =
            self.timeline.out_point(self.clip, clip)? - self.timeline.in_point(self.clip, clip);
        (length > MediaTime::ZERO).then_some(length)
    }

    /// `None`: the clip has no such round.
    fn output(&self, found: Match, round: i128) -> Option<Match> {
        let clip = self.clip.clip()?;
        let before = match round {
            0 => MediaTime::ZERO,
            _ => MediaTime::from(self.loop_length()?.ratio() * round),
        };
        // Nanoseconds keep the denominators of a chain of scenes small.
        let output = |played| {
            (self.clip.common().time + self.timeline.elapsed(self.clip, clip, before + played))
                .times(1.0)
        };
        Some(Match {
            start: output(found.start),
            end: output(found.end),
            ..found
        })
    }

    /// The clip's start. With `until`, the words are assumed to be spoken from `origin`, so that a preview shows every scene.
    fn estimate(&self, origin: MediaTime) -> Match {
        let start = origin.max(self.clip.common().time);
        let length = match self.phrase.relation {
            Relation::Until => millis(MILLIS_PER_LETTER * words::letters(&self.phrase.text)),
            Relation::With | Relation::After => MediaTime::ZERO,
        };
        Match {
            start,
            end: start + length,
            errors: 0,
        }
    }

    /// Why there is no match. It quotes no speech, because an error outlives a purge.
    fn explanation(&self, words: &PlayedWords, exact: &[Match], partial: &[Match]) -> String {
        let clip = self.clip.path();
        let start = |found: Option<&Match>| Some(shown(self.output(*found?, 0)?.start));
        if let Some(last) = start(exact.last()) {
            let problem = match self.phrase.occurrence {
                Some(number) => format!("occurrence is {number}"),
                None => "this element starts later".to_owned(),
            };
            format!(
                "{clip} plays the phrase {} time(s), last at {last}, but {problem}",
                exact.len()
            )
        } else if words.index.is_empty() {
            format!("the phrase was not found: {clip} plays no speech")
        } else {
            let nearest = match start(partial.iter().min_by_key(|one| one.errors)) {
                Some(time) => format!("the nearest partial match is at {time}"),
                None => "none of its words is spoken".to_owned(),
            };
            format!(
                "the phrase was not found in what {clip} plays; {nearest}. Check the trim and cuts, or give the clip's captions a script"
            )
        }
    }
}

fn shown(time: MediaTime) -> MediaTime {
    MediaTime::new(time.round_to(1000), 1000)
}

fn failure(code: &str, phrase: &Phrase, message: String) -> ResolveError {
    ResolveError {
        code: code.to_owned(),
        message,
        path: phrase.field_path(),
    }
}
