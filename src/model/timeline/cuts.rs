//! `keep`, `remove` and `remove_silence`. The kept pieces of a source are joined into one stretch of *cut time*, which
//! starts as source time does. Trims, speeds, loops and fades work on that, and only decoding maps it back.

use num_rational::Ratio;
use serde::{Deserialize, Serialize};

use framelane_types::FrameIndex;

use super::cues::millis;
use super::mix::sample;
use super::{ResolveError, Timeline, span};
use crate::composition::time::MediaTime;
use crate::composition::{Clip, Element, SilenceRemoval, SourceRange, Warning};
use crate::speech::{self, Speech};

pub(super) type Span = (MediaTime, MediaTime);

/// The cuts of one clip.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct Cuts {
    /// Where each piece starts in cut time and in source time. There is at least one.
    pieces: Vec<Span>,
    /// In cut time.
    pub(super) end: MediaTime,
    /// The source time between the trim points.
    trim: Span,
    /// What `keep` or `remove` leave of it, pauses included.
    chosen: Vec<Span>,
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
    fn removed(&self) -> Vec<Span> {
        let ends = self
            .pieces
            .iter()
            .skip(1)
            .map(|(at, _)| *at)
            .chain([self.end]);
        let kept = self
            .pieces
            .iter()
            .zip(ends)
            .map(|(&(at, start), end)| (start, start + (end - at)));
        without(&[self.trim], kept.collect())
    }
}

/// The parts of the sorted, disjoint `spans` that no hole covers.
fn without(spans: &[Span], mut holes: Vec<Span>) -> Vec<Span> {
    holes.sort_unstable();
    let (mut left, mut holes, mut covered) =
        (Vec::new(), holes.into_iter().peekable(), MediaTime::ZERO);
    for &(start, end) in spans {
        covered = covered.max(start);
        while let Some((from, to)) = holes.next_if(|(from, _)| *from < end) {
            left.push((covered, from));
            covered = covered.max(to);
        }
        left.push((covered, end));
    }
    left.retain(|(start, end)| start < end);
    left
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
    pub(super) fn resolve_cuts(&mut self, speech: &[Speech]) -> Result<Vec<Warning>, ResolveError> {
        let mut warnings = Vec::new();
        for element in self
            .composition
            .elements
            .iter()
            .filter(|element| element.is_visible())
        {
            if let Some((clip, field)) = element
                .clip()
                .and_then(|clip| Some((clip, clip.cut_field()?)))
            {
                let cuts = self.cuts_of(element, clip, speech, &mut warnings).ok_or_else(|| ResolveError {
                    code: "invalid_source".to_owned(),
                    message: format!("{field} leaves nothing between in_point and the end of the clip; its times are seconds of source time"),
                    path: format!("{}.{field}", element.path()),
                })?;
                self.cuts.insert(element.index, cuts);
            }
        }
        Ok(warnings)
    }

    fn cuts_of(
        &self,
        element: &Element,
        clip: &Clip,
        speech: &[Speech],
        warnings: &mut Vec<Warning>,
    ) -> Option<Cuts> {
        let mut warn = |field: &str, code, message: String| {
            warnings.push(Warning::new(
                format!("{}.{field}", element.path()),
                code,
                message,
            ));
        };
        let ((source, info), source_end) = (
            self.source_of(element.index)?,
            span::source_end(element, self)?,
        );
        let trim = (clip.in_point, clip.out_point.unwrap_or(source_end));
        let step = MediaTime::of_frame(FrameIndex(1), self.composition.frame_rate).ratio()
            * span::speed(clip);
        let (field, ranges) = clip
            .keep
            .as_ref()
            .map_or(("remove", &clip.remove), |keep| ("keep", keep));
        let late = ranges
            .iter()
            .filter(|range| range.start >= source_end)
            .count();
        if late > 0 {
            warn(
                field,
                "clamped",
                format!(
                    "{late} range(s) start after the source ends at {source_end}, and are ignored; their times are seconds"
                ),
            );
        }
        let ranges = ranges
            .iter()
            .map(|&SourceRange { start, end }| (start, end))
            .collect();
        let rest = without(&[(trim.0, trim.1.min(source_end))], ranges);
        let chosen = if clip.keep.is_some() {
            without(&[(trim.0, trim.1.min(source_end))], rest)
        } else {
            rest
        };
        let mut kept = chosen.clone();
        if let Some(options) = &clip.remove_silence {
            let regions = info
                .sound(clip.audio_track.as_ref())
                .and_then(|sound| speech.get(source)?.regions.get(&sound.track));
            match without(
                &chosen,
                pauses(
                    regions.map_or(&[], Vec::as_slice),
                    options,
                    source_end,
                    step,
                ),
            ) {
                spoken if spoken.is_empty() => warn(
                    "remove_silence",
                    "no_speech",
                    "no speech was found in the clip, so nothing is removed".to_owned(),
                ),
                spoken => kept = spoken,
            }
        }
        let frames = info
            .video
            .as_ref()
            .filter(|_| element.visual().is_some())
            .map(|video| &video.frames);
        let (mut pieces, mut end) = (Vec::<Span>::new(), MediaTime::ZERO);
        for (start, until) in kept {
            let start = frames.map_or(start, |frames| frames.on_frame(start));
            match pieces.last() {
                None => pieces.push((start, start)),
                Some(&(at, from)) if start > from + (end - at) => pieces.push((end, start)),
                // Rounding has closed the gap.
                Some(_) => {}
            }
            // Whole output frames, none of which shows what is cut.
            let &(at, from) = pieces.last()?;
            end = end.max(
                at + MediaTime::from(
                    ((until - from).ratio() / step).round().max(Ratio::ONE) * step,
                ),
            );
        }
        (!pieces.is_empty()).then_some(Cuts {
            pieces,
            end,
            trim,
            chosen,
        })
    }

    fn pieces(&self, element: &Element) -> &[Span] {
        self.cuts
            .get(&element.index)
            .map_or(&[], |cuts| &cuts.pieces)
    }

    /// Where a clip starts in its source.
    pub(super) fn in_point(&self, element: &Element, clip: &Clip) -> MediaTime {
        self.pieces(element)
            .first()
            .map_or(clip.in_point, |(at, _)| *at)
    }

    /// The source time of a cut time.
    pub(super) fn uncut(&self, element: &Element, time: MediaTime) -> MediaTime {
        let pieces = self.pieces(element);
        pieces[..pieces.partition_point(|(at, _)| *at <= time)]
            .last()
            .map_or(time, |&(at, start)| start + (time - at))
    }

    /// The cut time of a source time. What is cut out maps to the cut.
    pub(super) fn cut(&self, element: &Element, time: MediaTime) -> MediaTime {
        let pieces = self.pieces(element);
        let (before, after) = pieces.split_at(pieces.partition_point(|(_, start)| *start <= time));
        let time = before
            .last()
            .map_or(time, |&(at, start)| at + (time - start));
        after.first().map_or(time, |(next, _)| time.min(*next))
    }

    /// Whether `keep` or `remove` leave any of this source time.
    pub(super) fn is_chosen(&self, element: &Element, (from, to): Span) -> bool {
        self.cuts
            .get(&element.index)
            .is_none_or(|Cuts { chosen, .. }| {
                chosen
                    .get(chosen.partition_point(|(_, end)| *end <= from))
                    .is_some_and(|(start, _)| *start <= to)
            })
    }

    /// The value of [`super::MixClip::splices`].
    pub(super) fn splices(&self, element: &Element) -> Vec<(u64, u64)> {
        self.pieces(element)
            .iter()
            .skip(1)
            .map(|&(at, start)| (sample(at), sample(start)))
            .collect()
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
