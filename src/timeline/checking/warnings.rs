//! What clients should know of how their elements and sources fit together: where less is shown
//! or heard than was asked for, and what was wrong with a source where it is used.

use framelane_composition::output::Holds;
use framelane_composition::time::MediaTime;
use framelane_composition::{Clip, Element, ElementKind, Warning, WarningCode};

use crate::data::span::source_end;
use crate::sources::frame_table::{FrameTable, HOLD_NANOS};
use crate::{MediaInfo, Notice, Timeline};

/// Sound may begin so much later, or end so much earlier, than was asked for.
const AUDIO_SLACK: i64 = HOLD_NANOS;

impl Timeline {
    fn flat_waveform(&self, element: &Element) -> Option<Warning> {
        let ElementKind::Waveform(waveform) = &element.kind else {
            return None;
        };
        let source = self.composition.element(&waveform.audio_source)?;
        self.source_of(source.index)?.1.audio().is_none().then(|| {
            let message = format!(
                "{} has no audio track, so the waveform stays flat",
                source.path()
            );
            Warning::of(
                format!("{}.audio_source", element.path()),
                WarningCode::FieldWithoutEffect,
                message,
            )
        })
    }

    /// Everything worth a warning once the sources are known.
    pub(crate) fn warnings(&self, duration: MediaTime) -> Vec<Warning> {
        let mut warnings = Vec::new();
        let (width, height) = self.composition.render_size();
        let coding = self.composition.coding();
        let written = (coding.side(width), coding.side(height));
        let shows = self.composition.output_format.facts().holds != Holds::Sound;
        if written != (width, height) && shows {
            warnings.push(Warning::of(
                "",
                WarningCode::PaddedToEven,
                format!(
                    "{width}x{height} is padded to even dimensions ({}x{}) by repeating the edge",
                    written.0, written.1
                ),
            ));
        }
        for element in self.composition.elements.iter().filter(|e| e.is_visible()) {
            let path = element.path().to_owned();
            let time = element.common().time;
            // With a length of the client's own, validation has reported this already.
            if self.composition.duration.is_none() && time >= duration {
                warnings.push(Warning::of(
                    path.clone(),
                    WarningCode::ElementAfterEnd,
                    format!("element starts at {time}, but the output ends at {duration}"),
                ));
            }
            warnings.extend(self.unfinished_count(element));
            warnings.extend(self.flat_waveform(element));
            warnings.extend(self.cut_differently(element));
            let lut = self.tables.get(element.index).copied().flatten();
            if let Some(lut) = lut.and_then(|source| self.sources.get(source)) {
                let path = format!("{path}.lut_url");
                let notices = lut.info.notices.iter();
                warnings.extend(notices.map(|one| one.warning(&path)));
            }
            let Some((_, info)) = self.source_of(element.index) else {
                continue;
            };
            match element.clip() {
                Some(clip) => {
                    let used = Used::new(self, element, clip, info, &path);
                    warnings.extend(used.pictures());
                    warnings.extend(used.sound());
                    warnings.extend(info.notices.iter().filter_map(|one| used.notice(one)));
                }
                None => warnings.extend(info.notices.iter().map(|one| one.warning(&path))),
            }
        }
        if shows {
            warnings.extend(super::backdrops::warnings(self));
        }
        let background = self.background.and_then(|source| self.sources.get(source));
        let notices = background
            .into_iter()
            .flat_map(|source| &source.info.notices);
        warnings.extend(notices.map(|one| one.warning("background_image_url")));
        warnings
    }
}

/// The part of a source that an element asks for, in nanoseconds of source time.
struct Used<'a> {
    timeline: &'a Timeline,
    element: &'a Element,
    clip: &'a Clip,
    info: &'a MediaInfo,
    path: &'a str,
    from: i64,
    to: i64,
    /// Where the source ends: the picture track, or sound that lasts longer.
    end: Option<MediaTime>,
    /// Its length on the output, without a hold.
    length: MediaTime,
}

impl<'a> Used<'a> {
    fn new(
        timeline: &'a Timeline,
        element: &'a Element,
        clip: &'a Clip,
        info: &'a MediaInfo,
        path: &'a str,
    ) -> Self {
        let length = timeline
            .played_length(element, clip)
            .unwrap_or(MediaTime::ZERO);
        let shown = timeline.played(element, clip, length);
        let end = source_end(element, timeline);
        let in_point = timeline.in_point(element, clip);
        let (from, to) = match &element.kind {
            ElementKind::Video(video) if video.freeze_at.is_some() => {
                let moment = video.freeze_at.unwrap_or(MediaTime::ZERO);
                (moment, moment)
            }
            _ if clip.repeats => {
                let last = timeline.out_point(element, clip).unwrap_or(in_point);
                (in_point, last.min(in_point + shown))
            }
            _ => (in_point, in_point + shown),
        };
        Self {
            timeline,
            element,
            clip,
            info,
            path,
            from: nanos(from),
            to: nanos(timeline.uncut(element, to)),
            end,
            length,
        }
    }

    fn is_video(&self) -> bool {
        matches!(self.element.kind, ElementKind::Video(_))
    }

    /// A source time on the output's timeline, in seconds.
    fn output(&self, source: i64) -> f64 {
        let gone = self
            .timeline
            .cut(self.element, MediaTime::from_nanos(source))
            - MediaTime::from_nanos(self.from);
        let gone = self.timeline.elapsed(self.element, self.clip, gone);
        seconds(nanos(self.element.common().time + gone))
    }

    /// A warning about a part of the source, where the element shows any of it.
    fn between(&self, code: WarningCode, message: String, from: i64, to: i64) -> Option<Warning> {
        self.timed(Warning::of(self.path, code, message), from, to)
    }

    /// `warning` with the output times of a part of the source, if the element shows any of it.
    fn timed(&self, warning: Warning, from: i64, to: i64) -> Option<Warning> {
        let (from, to) = (from.max(self.from), to.min(self.to));
        let is_chosen = self.timeline.is_chosen(
            self.element,
            (MediaTime::from_nanos(from), MediaTime::from_nanos(to)),
        );
        (from <= to && is_chosen).then(|| warning.between(self.output(from), self.output(to)))
    }

    /// Pictures that are asked for before the first or after the last.
    fn pictures(&self) -> Vec<Warning> {
        let table = self.info.video.as_ref().map(|video| &video.frames);
        let table = table.filter(|_| self.is_video());
        let hold = table.map_or(HOLD_NANOS, FrameTable::hold);
        let mut found = Vec::new();
        let Some(source_end) = self.end else {
            return found;
        };
        let audio = self.info.sound(self.clip.audio_track.as_ref());
        let end = table.map_or(nanos(source_end), |table| {
            table.end().max(audio.map_or(0, |audio| audio.end))
        });
        let frozen = match &self.element.kind {
            ElementKind::Video(video) => video.freeze_at,
            _ => None,
        };
        let out_point = self.timeline.effective_out_point(self.element, self.clip);
        let wanted = frozen.or(out_point).unwrap_or(source_end);
        let loops_earlier = self.clip.repeats && table.is_some() && self.from < end;
        let is_held = match frozen {
            Some(_) => self.timeline.ends_with_source(self.element),
            None => self.element.has_hold(),
        };
        if nanos(wanted).saturating_sub(end) > hold && !loops_earlier && !is_held {
            let gap = if table.is_some() {
                "transparent"
            } else {
                "silent"
            };
            let field = if frozen.is_some() {
                "freeze_at"
            } else {
                "out_point"
            };
            let message = format!(
                "{field} is {wanted}, but the source ends at {}; the element is {gap} after that",
                MediaTime::from_nanos(end)
            );
            let code = WarningCode::SourceShorterThanOutPoint;
            found.extend(self.between(code, message, end, nanos(wanted)));
        }
        if let Some(first) = table.and_then(FrameTable::first)
            && first.saturating_sub(self.from) > hold
        {
            let message = format!(
                "in_point is {}, but the first frame is at {}; the element is transparent until then",
                self.clip.in_point,
                MediaTime::from_nanos(first)
            );
            found.extend(self.between(WarningCode::SourceStartsLate, message, self.from, first));
        }
        found
    }

    /// Sound that begins late or ends early within what is asked for.
    fn sound(&self) -> Vec<Warning> {
        let mut found = Vec::new();
        let Some(sound) = self
            .info
            .sound(self.clip.audio_track.as_ref())
            .filter(|_| self.timeline.gain(self.element) > 0.0)
        else {
            return found;
        };
        let parts = self
            .timeline
            .audible_parts(self.element, self.clip, self.length);
        let audible = parts
            .iter()
            .fold(MediaTime::ZERO, |sum, (start, end, _)| sum + *end - *start);
        if audible < self.length {
            let field = if self.element.has_speed_ramp() {
                "keyframes.speed"
            } else {
                "speed"
            };
            let message = format!(
                "the audio is muted for {}, where speed changes or is outside 0.25 to 4; set muted to silence all of it",
                self.length - audible
            );
            found.push(Warning::of(
                format!("{}.{field}", self.path),
                WarningCode::AudioMuted,
                message,
            ));
            return found;
        }
        if self
            .timeline
            .mix_clips(self.element, u64::MAX)
            .is_none_or(|clips| clips.is_empty())
        {
            let message = "element is shorter than one audio sample and is silent".into();
            found.extend(self.between(WarningCode::AudioEndsEarly, message, self.from, self.to));
            return found;
        }
        if sound.start.saturating_sub(self.from) > AUDIO_SLACK {
            let message = format!(
                "audio starts at {} in the source; the element is silent until then",
                MediaTime::from_nanos(sound.start)
            );
            found.extend(self.between(
                WarningCode::AudioStartsLate,
                message,
                self.from,
                sound.start,
            ));
        }
        // Of an audio element this is what `source_shorter_than_out_point` reports.
        if self.is_video() && self.to.saturating_sub(sound.end) > AUDIO_SLACK {
            let message = format!(
                "audio ends at {} in the source; the element is silent after that",
                MediaTime::from_nanos(sound.end)
            );
            found.extend(self.between(WarningCode::AudioEndsEarly, message, sound.end, self.to));
        }
        found
    }

    /// What was noticed about the source, where it concerns the part that is used.
    fn notice(&self, notice: &Notice) -> Option<Warning> {
        let is_of_pictures = matches!(
            WarningCode::parse(&notice.code),
            Some(
                WarningCode::SourceStartsBetweenKeyframes
                    | WarningCode::FramesSkipped
                    | WarningCode::FramesDuplicated
                    | WarningCode::ToneMapped
            )
        );
        // `Timeline::losses` judges these.
        let is_missing = notice.code == WarningCode::SourceIncomplete.as_str();
        if is_missing || is_of_pictures && !self.is_video() {
            return None;
        }
        // No notice where the client chose a track or the element is silent.
        let is_of_sound = *notice == Notice::unused_audio_tracks(self.info.sounds.len());
        if is_of_sound && (self.clip.audio_track.is_some() || self.element.gain() <= 0.0) {
            return None;
        }
        match notice.span {
            Some((from, to)) => {
                // What is missing behind the last readable frame concerns only elements that play
                // to the end.
                let end = self.end.map_or(i64::MAX, nanos);
                let plays_to_end = from >= end && self.to >= end;
                let from = if plays_to_end {
                    from.min(self.to)
                } else {
                    from
                };
                self.timed(notice.warning(self.path), from, to)
            }
            None => Some(notice.warning(self.path)),
        }
    }
}

fn nanos(time: MediaTime) -> i64 {
    let floor = time.floor_nanos();
    i64::try_from(floor).unwrap_or(if floor < 0 { i64::MIN } else { i64::MAX })
}

#[expect(
    clippy::cast_precision_loss,
    reason = "times of an output are far below 2^52 microseconds"
)]
fn seconds(nanos: i64) -> f64 {
    (nanos.div_euclid(1_000)) as f64 / 1e6
}
