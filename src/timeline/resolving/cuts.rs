//! `keep`, `remove`, `remove_silence` and `follow`. The kept pieces of a source are joined into one stretch of *cut time*, which
//! starts as source time does. Trims, speeds, loops and fades work on that, and only decoding maps it back.

use framelane_composition::time::MediaTime;
use framelane_composition::{Clip, Element, SilenceRemoval, SourceRange, Warning, WarningCode};
use framelane_types::FrameIndex;
use num_rational::Ratio;
use serde::{Deserialize, Serialize};

use crate::captioning::cues::millis;
use crate::data::cuts::without;
use crate::data::cuts::{Cuts, Span};
use crate::data::ramp::sample;
use crate::data::span;
use crate::speech::{self, Speech};
use crate::{MixClip, ResolveError, Timeline};

/// A range that ends at this multiple of its start, or later, means the rest of the source.
const OPEN_END: f64 = 10.0;

/// The source time that a clip's fields cut out, also beyond its trim points.
struct Holes {
    /// By `keep` or `remove`.
    listed: Vec<Span>,
    /// Those and the pauses.
    all: Vec<Span>,
}

/// Longer than any source.
fn all_time() -> Span {
    (MediaTime::ZERO, MediaTime::new(1 << 32, 1))
}

impl Holes {
    /// Those of a clip that follows their own, whose source time is `offset` later. A hole that reaches `end`, where the
    /// followed clip ends, also cuts whatever the follower has after that.
    fn moved(self, offset: MediaTime, end: MediaTime) -> Self {
        let [listed, all] = [self.listed, self.all].map(|holes| {
            let moved = holes.into_iter().map(|(from, to)| {
                let to = if from < end && end <= to {
                    all_time().1
                } else {
                    to
                };
                (from + offset, to + offset)
            });
            moved.collect()
        });
        Self { listed, all }
    }
}

/// What was cut out of one element, between its trim points.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Removed {
    /// The element.
    pub path: String,
    /// Seconds of source time.
    pub ranges: Vec<(f64, f64)>,
}

impl Cuts {
    /// One piece, which plays all of `trim`.
    pub(crate) fn whole(trim: Span) -> Self {
        let (start, end) = trim;
        Self {
            pieces: vec![(start, start)],
            end,
            trim,
            chosen: vec![trim],
            allowed: vec![trim],
        }
    }

    /// Each piece's start in cut time, and its source time.
    fn played(&self) -> impl Iterator<Item = (MediaTime, Span)> {
        let ends = self
            .pieces
            .iter()
            .skip(1)
            .map(|(at, _)| *at)
            .chain([self.end]);
        self.pieces
            .iter()
            .zip(ends)
            .map(|(&(at, start), end)| (at, (start, start + (end - at))))
    }

    fn removed(&self) -> Vec<Span> {
        without(&[self.trim], self.played().map(|(_, span)| span).collect())
    }
}

/// The source time that `keep` or `remove` cut out.
pub(crate) fn listed_holes(clip: &Clip) -> Vec<Span> {
    let ranges = clip.keep.as_ref().unwrap_or(&clip.remove).iter();
    let listed = ranges
        .map(|&SourceRange { start, end }| (start, end))
        .collect();
    if clip.keep.is_some() {
        return without(&[all_time()], listed);
    }
    listed
}

/// The pieces that play `kept`, each a multiple of `step` long, and their end in cut time.
fn whole_frames(kept: &[Span], step: Ratio<i128>) -> (Vec<Span>, MediaTime) {
    let mut pieces: Vec<Span> = Vec::new();
    let mut end = kept.first().map_or(MediaTime::ZERO, |(start, _)| *start);
    for &(start, until) in kept {
        // Otherwise rounding has closed the gap.
        if pieces
            .last()
            .is_none_or(|&(at, from)| start > from + (end - at))
        {
            pieces.push((end, start));
        }
        let (at, from) = pieces[pieces.len() - 1];
        let frames = ((until - from).ratio() / step).round().max(Ratio::ONE);
        end = end.max(at + MediaTime::from(frames * step));
    }
    (pieces, end)
}

/// The pauses around `regions`, shrunk by their padding and to multiples of `step`.
fn pauses(
    regions: &[speech::Span],
    options: &SilenceRemoval,
    end: MediaTime,
    step: Ratio<i128>,
) -> Vec<Span> {
    let gaps = without(
        &[(MediaTime::ZERO, end)],
        regions
            .iter()
            .map(|&(start, end)| (millis(start), millis(end)))
            .collect(),
    );
    let padding = MediaTime::from_f64(options.padding);
    let padded = |(from, to): Span| {
        (
            if from == MediaTime::ZERO {
                from
            } else {
                (((from + padding).ratio() / step).ceil() * step).into()
            },
            if to == end {
                to
            } else {
                (((to - padding).ratio() / step).floor() * step).into()
            },
        )
    };
    let long = gaps
        .into_iter()
        .filter(|&(from, to)| (to - from).as_f64() >= options.min_duration);
    long.map(padded).filter(|(from, to)| from < to).collect()
}

impl Timeline {
    /// `speech[n]` is that of source `n`.
    pub(crate) fn resolve_cuts(&mut self, speech: &[Speech]) -> Result<Vec<Warning>, ResolveError> {
        let mut warnings = Vec::new();
        let composition = &self.composition;
        for element in composition
            .elements
            .iter()
            .filter(|element| element.is_visible())
        {
            let Some((clip, field)) = element
                .clip()
                .and_then(|clip| Some((clip, clip.cut_field()?)))
            else {
                continue;
            };
            let holes = match clip.follow.as_ref().and_then(|id| composition.element(id)) {
                Some(leader) if !leader.has_cuts() => continue,
                Some(leader) => self.trim(leader).and_then(|(start, end)| {
                    let holes = self.holes(leader, speech, &mut Vec::new())?;
                    Some(holes.moved(clip.in_point - start, end))
                }),
                None => self.holes(element, speech, &mut warnings),
            };
            let cuts = holes.and_then(|holes| self.cuts_of(element, holes)).ok_or_else(|| ResolveError {
                code: "invalid_source".to_owned(),
                message: format!("{field} leaves nothing between in_point and the end of the clip; its times are seconds of source time"),
                path: format!("{}.{field}", element.path()),
            })?;
            self.cuts.insert(element.index, cuts);
        }
        Ok(warnings)
    }

    /// The source time between a clip's trim points, as far as the source has it.
    pub(crate) fn trim(&self, element: &Element) -> Option<Span> {
        let clip = element.clip()?;
        let end = span::source_end(element, self)?;
        Some((clip.in_point, clip.out_point.unwrap_or(end).min(end)))
    }

    /// The cut time that `keep` or `remove` leave of `trim`.
    pub(crate) fn listed_length(&self, clip: &Clip, trim: Span) -> MediaTime {
        let kept = without(&[trim], listed_holes(clip));
        let (pieces, end) = whole_frames(&kept, self.step(clip));
        pieces
            .first()
            .map_or(MediaTime::ZERO, |(start, _)| end - *start)
    }

    /// The source time of one output frame.
    fn step(&self, clip: &Clip) -> Ratio<i128> {
        MediaTime::of_frame(FrameIndex(1), self.composition.frame_rate).ratio() * span::speed(clip)
    }

    fn holes(
        &self,
        element: &Element,
        speech: &[Speech],
        warnings: &mut Vec<Warning>,
    ) -> Option<Holes> {
        let mut warn = |field: &str, code, message: String| {
            warnings.push(Warning::of(
                format!("{}.{field}", element.path()),
                code,
                message,
            ));
        };
        let clip = element.clip()?;
        let (source, info) = self.source_of(element.index)?;
        let source_end = span::source_end(element, self)?;
        let (field, ranges) = clip
            .keep
            .as_ref()
            .map_or(("remove", &clip.remove), |keep| ("keep", keep));
        let late = ranges
            .iter()
            .filter(|range| range.start >= source_end)
            .count();
        // As in `{"start": 60, "end": 9999}`, which limits a clip's length.
        let is_limit = matches!(ranges[..], [SourceRange { start, end }] if end.as_f64() >= OPEN_END * start.as_f64());
        if late > 0 && late == ranges.len() && clip.keep.is_none() && !is_limit {
            let message = format!(
                "every range starts after the source ends at {source_end}, so nothing is removed; give the ranges in seconds of source time"
            );
            warn(field, WarningCode::CutsAfterEnd, message);
        } else if late > 0 {
            warn(
                field,
                WarningCode::Clamped,
                format!(
                    "{late} range(s) start after the source ends at {source_end}, and are ignored; their times are seconds"
                ),
            );
        }
        let listed = listed_holes(clip);
        let mut all = listed.clone();
        if let Some(options) = &clip.remove_silence {
            let regions = info
                .sound(clip.audio_track.as_ref())
                .and_then(|sound| speech.get(source)?.regions.get(&sound.track));
            all.extend(pauses(
                regions.map_or(&[], Vec::as_slice),
                options,
                source_end,
                self.step(clip),
            ));
            if without(&[self.trim(element)?], all.clone()).is_empty() {
                warn(
                    "remove_silence",
                    WarningCode::NoSpeech,
                    "no speech was found in the clip, so nothing is removed".to_owned(),
                );
                all.truncate(listed.len());
            }
        }
        Some(Holes { listed, all })
    }

    /// `None`: the holes leave nothing.
    fn cuts_of(&self, element: &Element, holes: Holes) -> Option<Cuts> {
        let clip = element.clip()?;
        let trim = self.trim(element)?;
        let (mut pieces, mut end) =
            whole_frames(&without(&[trim], holes.all.clone()), self.step(clip));
        let (first, _) = *pieces.first()?;
        // Starts move to source frames only now, so that equal lists give equal lengths in every source.
        let (_, info) = self.source_of(element.index)?;
        if let Some(video) = info.video.as_ref().filter(|_| element.visual().is_some()) {
            let shift = video.frames.on_frame(first) - first;
            for (at, start) in &mut pieces {
                *at = *at + shift;
                *start = video.frames.on_frame(*start);
            }
            end = end + shift;
        }
        let mut allowed = without(&[all_time()], holes.all);
        allowed.retain(|(from, to)| *from < trim.1 && trim.0 < *to);
        Some(Cuts {
            pieces,
            end,
            trim: (trim.0, clip.out_point.unwrap_or(trim.1)),
            chosen: without(&[trim], holes.listed),
            allowed,
        })
    }

    /// The cut time up to which the handles of a clip with cuts reach on both sides.
    pub(crate) fn handle_limits(&self, element: &Element) -> Option<Span> {
        let cuts = self.cuts.get(&element.index)?;
        let end = self.cut(element, cuts.allowed.last()?.1);
        Some((cuts.allowed.first()?.0, end.max(cuts.end)))
    }

    /// Whether `keep` or `remove` leave any of this source time.
    pub(crate) fn is_chosen(&self, element: &Element, (from, to): Span) -> bool {
        self.cuts
            .get(&element.index)
            .is_none_or(|Cuts { chosen, .. }| {
                chosen
                    .get(chosen.partition_point(|(_, end)| *end <= from))
                    .is_some_and(|(start, _)| *start <= to)
            })
    }

    /// The value of [`MixClip::splices`]. Where rounding to frames has lengthened a piece into a cut, it is silent.
    pub(crate) fn splices(&self, element: &Element) -> Vec<(u64, u64)> {
        let Some(cuts) = self.cuts.get(&element.index) else {
            return Vec::new();
        };
        let mut splices = Vec::new();
        for (number, (at, (start, end))) in cuts.played().enumerate() {
            if number > 0 {
                splices.push((sample(at), sample(start)));
            }
            let later = cuts
                .allowed
                .iter()
                .skip(cuts.allowed.partition_point(|(_, to)| *to <= start));
            let allowed = later.take_while(|(from, _)| *from < end).copied().collect();
            for (from, to) in without(&[(start, end)], allowed) {
                if to - from > span::rounding_gap() {
                    splices.push((sample(at + (from - start)), MixClip::SILENCE));
                    splices.extend((to < end).then(|| (sample(at + (to - start)), sample(to))));
                }
            }
        }
        splices
    }

    /// What is cut out of each element that has cuts.
    pub fn removed(&self) -> Vec<Removed> {
        let seconds =
            |time: MediaTime| millis(i64::try_from(time.round_to(1000)).unwrap_or(0)).as_f64();
        let of_element = |(index, cuts): (&usize, &Cuts)| {
            let ranges = cuts
                .removed()
                .into_iter()
                .map(|(start, end)| (seconds(start), seconds(end)));
            Removed {
                path: self.composition.path_of(*index).to_owned(),
                ranges: ranges.filter(|(start, end)| start < end).collect(),
            }
        };
        self.cuts.iter().map(of_element).collect()
    }
}
