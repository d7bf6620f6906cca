//! The edges of audio clips: crossfades, continuous splits, and short fades where a trim breaks the waveform.

use framelane_composition::time::MediaTime;
use framelane_composition::{Clip, Element};
use framelane_types::FrameIndex;

use crate::data::ramp::sample;
use crate::{Course, MixClip, Passage, SAMPLE_RATE, Timeline};

/// Samples of the fade at a trim: 5 ms.
const DECLICK: u64 = 240;
/// Samples by which the rounding of times moves an edge of audio, and of video, which snaps to frames.
const ROUNDING: u64 = 2;
const FRAME_ROUNDING: u64 = 96;

impl MixClip {
    fn end(&self) -> u64 {
        self.start + self.length
    }

    fn speed(&self) -> u64 {
        self.course
            .map_or(Course::OWN_SPEED, |course| course.speed)
            .into()
    }

    fn in_source(&self, samples: u64) -> u64 {
        samples.saturating_mul(self.speed()) / u64::from(Course::OWN_SPEED)
    }

    fn in_output(&self, samples: u64) -> u64 {
        samples.saturating_mul(Course::OWN_SPEED.into()) / self.speed()
    }

    fn loop_length(&self) -> Option<u64> {
        self.course
            .filter(|course| course.repeats)
            .map(|course| sample(course.length).max(1))
    }

    /// The source position at its end.
    fn source_end(&self) -> u64 {
        let played = self.in_source(self.length);
        let last_round = |round| played.saturating_sub(ROUNDING) % round + ROUNDING;
        self.source_start + self.loop_length().map_or(played, last_round)
    }

    /// Plays `next` too, which continues it and is left empty. A restart of stateful processing would be audible.
    fn absorb(&mut self, next: &mut Self) {
        self.retrim(self.start, next.end());
        self.fade_out = next.fade_out;
        self.crossfade_out = next.crossfade_out;
        self.splices = std::mem::take(&mut next.splices);
        next.length = 0;
    }

    /// Moves its edges over the source, which stays in place.
    fn retrim(&mut self, start: u64, end: u64) {
        let shift = self.in_source(start.abs_diff(self.start));
        self.source_start = if start < self.start {
            self.source_start.saturating_sub(shift)
        } else {
            self.source_start + shift
        };
        let time = |samples: u64| MediaTime::new(samples.into(), SAMPLE_RATE.into());
        for keyframe in &mut self.volume {
            keyframe.at.time = keyframe.at.time + time(self.start) - time(start);
        }
        (self.start, self.length) = (start, end.saturating_sub(start));
        let played = time(self.in_source(self.length));
        if let Some(course) = self.course.as_mut().filter(|course| !course.repeats) {
            course.length = played;
        }
    }
}

/// Whether two clips could be one as far as volume keyframes and ducking go.
fn have_one_envelope(clips: &[MixClip], one: usize, other: usize) -> bool {
    let mut ducks = clips.iter().filter_map(|clip| clip.duck.as_ref());
    clips[one].volume.is_empty()
        && clips[other].volume.is_empty()
        && clips[one].duck == clips[other].duck
        && ducks.all(|duck| duck.under.contains(&one) == duck.under.contains(&other))
}

impl Timeline {
    /// `clips` are the audio of `elements`, in an output of `samples`.
    pub(crate) fn join_clips(&self, elements: &[&Element], clips: &mut [MixClip], samples: u64) {
        for passage in &self.crossfades {
            let [from, to] = [(passage.from, true), (passage.to, false)]
                .map(|(element, is_end)| self.clips_at_edge(element, is_end, elements, clips));
            if let ([from], [to]) = (&from[..], &to[..]) {
                self.crossfade(passage, elements, clips, [Some(*from), Some(*to)], samples);
                continue;
            }
            let (from, to) = (
                from.into_iter().map(|clip| [Some(clip), None]),
                to.into_iter().map(|clip| [None, Some(clip)]),
            );
            for pair in from.chain(to) {
                self.crossfade(passage, elements, clips, pair, samples);
            }
        }
        let mut is_joined = vec![[false; 2]; clips.len()];
        let mut order: Vec<usize> = (0..clips.len()).collect();
        order.sort_by_key(|clip| clips[*clip].start);
        for (position, &after) in order.iter().enumerate() {
            let slack = if elements[after].visual().is_some() {
                FRAME_ROUNDING
            } else {
                ROUNDING
            };
            let mut earlier = order[..position].iter().rev().copied();
            let continued = earlier.find(|before| {
                !is_joined[*before][1]
                    && self.continues(&clips[*before], &clips[after], slack)
                    && (!clips[after].is_stateful() || have_one_envelope(clips, *before, after))
            });
            if let Some(before) = continued
                && clips[after].is_stateful()
                && let Ok([first, second]) = clips.get_disjoint_mut([before, after])
            {
                first.absorb(second);
                is_joined[after] = [true; 2];
            } else if let Some(before) = continued {
                clips[before].length = clips[after].start - clips[before].start;
                clips[after].source_start = clips[before].source_end();
                (is_joined[before][1], is_joined[after][0]) = (true, true);
            }
        }
        for (clip, [joins_previous, joins_next]) in clips.iter_mut().zip(is_joined) {
            let ((first, last), fade) = (self.audible(clip), DECLICK.min(clip.length / 2));
            if !joins_previous && clip.crossfade_in == 0 && clip.source_start > first + ROUNDING {
                clip.fade_in = clip.fade_in.max(fade);
            }
            if !joins_next
                && clip.crossfade_out == 0
                && clip.source_end() + ROUNDING + clip.in_source(1) < last
            {
                clip.fade_out = clip.fade_out.max(fade);
            }
        }
    }

    /// The only audio clip, if it is at most trimmed, and plays until the output or its source ends.
    pub(crate) fn unprocessed_clip(&self) -> Option<MixClip> {
        let mix = self.mix().filter(|mix| mix.loudness.is_none())?;
        let [clip] = <[MixClip; 1]>::try_from(mix.clips).ok()?;
        let frame = sample(MediaTime::of_frame(
            FrameIndex(1),
            self.composition.frame_rate,
        ));
        let is_whole = clip.length + frame > mix.samples
            || clip.source_end() + ROUNDING >= self.audible(&clip).1;
        let is_plain = (clip.start, clip.gain, clip.course) == (0, 1.0, None)
            && clip.fade_in.max(clip.fade_out) <= DECLICK
            && clip.crossfade_in.max(clip.crossfade_out) == 0
            && clip.volume.is_empty()
            && clip.channel.is_none()
            && clip.denoise.is_none()
            && clip.splices.is_empty();
        (is_whole && is_plain).then_some(clip)
    }

    /// The clips of an element, or in a scene, that play at its start or its end.
    fn clips_at_edge(
        &self,
        index: usize,
        is_end: bool,
        elements: &[&Element],
        clips: &[MixClip],
    ) -> Vec<usize> {
        let element = &self.composition.elements[index];
        let (start, end) = self
            .span(element)
            .map_or((0, 0), |(start, end)| (sample(start), sample(end)));
        let is_whole = element.scene().is_none() && !element.has_speed_ramp();
        let plays = |clip: &usize| {
            let (owner, clip) = (elements[*clip], &clips[*clip]);
            let is_own = owner.index == index
                || self
                    .composition
                    .ancestors(owner)
                    .any(|scene| scene.index == index);
            let is_at_edge = if is_end {
                clip.end() + sample(Clip::max_hold()) >= end
            } else {
                clip.start <= start + FRAME_ROUNDING
            };
            is_own && (is_whole || is_at_edge)
        };
        (0..clips.len()).filter(plays).collect()
    }

    /// The source positions between which a clip's track has audio.
    fn audible(&self, clip: &MixClip) -> (u64, u64) {
        let tracks = self
            .sources
            .get(clip.source)
            .map(|source| &source.info.sounds);
        let track = tracks
            .into_iter()
            .flatten()
            .find(|track| track.track == clip.track);
        track.map_or((0, 0), |track| {
            let end = sample(MediaTime::from_nanos(track.end));
            (
                sample(MediaTime::from_nanos(track.start)),
                clip.splices
                    .iter()
                    .rfind(|(_, start)| *start != MixClip::SILENCE)
                    .map_or(end, |(at, start)| (end + at).saturating_sub(*start)),
            )
        })
    }

    /// Whether `after` continues the waveform of `before`, within `slack` samples.
    fn continues(&self, before: &MixClip, after: &MixClip, slack: u64) -> bool {
        let signal =
            |clip: &MixClip| Some((self.sources.get(clip.source)?.digest, clip.track, clip.gain));
        before.end().abs_diff(after.start) <= slack
            && before.start < after.start
            && before.speed() == after.speed()
            && before.loop_length().or(after.loop_length()).is_none()
            && before.splices.is_empty()
            && [
                before.fade_out,
                before.crossfade_out,
                after.fade_in,
                after.crossfade_in,
            ] == [0; 4]
            && (before.source_start + before.in_source(after.start - before.start))
                .abs_diff(after.source_start)
                <= before.in_source(slack).max(slack)
            && signal(before) == signal(after)
            && before.channel == after.channel
            && before.denoise == after.denoise
    }

    /// Like the video, the audio uses handles beyond the trim points. Where the sources lack them, the crossfade takes the
    /// part of the transition that both have; if that is little, one fades out before the other fades in.
    fn crossfade(
        &self,
        passage: &Passage,
        elements: &[&Element],
        clips: &mut [MixClip],
        [from, to]: [Option<usize>; 2],
        samples: u64,
    ) {
        let at = |frame| {
            sample(MediaTime::of_frame(
                FrameIndex(frame),
                self.composition.frame_rate,
            ))
        };
        let (start, end) = (
            at(passage.frames.start),
            at(passage.frames.end).min(samples),
        );
        let has_handles = self
            .transition_of(passage)
            .is_none_or(|transition| transition.handles != Some(false));
        let available = |index: usize| {
            let (first, last) = self.audible(&clips[index]);
            self.handle_limits(elements[index])
                .map_or((first, last), |(from, to)| {
                    (first.max(sample(from)), last.min(sample(to)))
                })
        };
        // A held frame is silent, so the audio before it has no handle.
        let is_held =
            from.is_some_and(|index| crate::data::holds::has_stopped(self, elements[index]));
        let from = from.filter(|index| !is_held || clips[*index].end() > start);
        let latest = from.map_or(end, |index| {
            let clip = &clips[index];
            match clip.loop_length() {
                _ if clip.fade_out > 0 || !has_handles || is_held => clip.end(),
                Some(_) => end,
                None => {
                    clip.start
                        + clip.in_output(available(index).1.saturating_sub(clip.source_start))
                }
            }
        });
        let earliest = to.map_or(start, |index| {
            let clip = &clips[index];
            match clip.loop_length() {
                None if clip.fade_in == 0 && has_handles => clip.start.saturating_sub(
                    clip.in_output(clip.source_start.saturating_sub(available(index).0)),
                ),
                _ => clip.start,
            }
        });
        let (earliest, latest) = (
            earliest.clamp(start, end.max(start)),
            latest.clamp(start, end.max(start)),
        );
        let (fade_out_start, fade_in_end) = if latest >= earliest + end.saturating_sub(start) / 4 {
            (earliest, latest)
        } else {
            (start, end)
        };
        if let Some(clip) = from
            .map(|index| &mut clips[index])
            .filter(|clip| clip.start < latest)
        {
            clip.retrim(clip.start, latest);
            clip.crossfade_out = latest.saturating_sub(fade_out_start).min(clip.length);
        }
        if let Some(clip) = to
            .map(|index| &mut clips[index])
            .filter(|clip| earliest < clip.end())
        {
            // A loop keeps its phase.
            let earliest = if clip.loop_length().is_some() {
                clip.start
            } else {
                earliest
            };
            clip.retrim(earliest, clip.end());
            clip.crossfade_in = fade_in_end.saturating_sub(earliest).min(clip.length);
        }
    }
}
