//! The timeline's sound as placements on a 48 kHz grid.

use std::collections::HashMap;

pub use framelane_composition::output::SAMPLE_RATE;
use framelane_composition::output::{Holds, SoundCodec};
use framelane_composition::time::MediaTime;
use framelane_composition::{AudioChannel, Element, Keyframe};
use framelane_types::FrameIndex;
use serde::{Deserialize, Serialize};

use crate::Timeline;
use crate::data::ramp::sample;
use crate::data::span;
use crate::data::span::Course;

/// One clip of sound on the output's timeline, in samples of 48 kHz.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct MixClip {
    /// Index in the timeline's sources.
    pub source: usize,
    /// The sound track, by its place among all tracks of the file.
    pub track: usize,
    /// First output sample.
    pub start: u64,
    /// Number of output samples. Where the source runs out before, the rest is silence.
    pub length: u64,
    /// First sample of the source (48 kHz grid) that is heard.
    pub source_start: u64,
    /// Amplitude factor; above 1 it amplifies.
    pub gain: f64,
    /// Samples of linear rise from silence at the clip's beginning.
    pub fade_in: u64,
    /// Samples of linear fall to silence at the clip's end.
    pub fade_out: u64,
    /// How its source goes by; `None`: once, at its own speed.
    pub course: Option<Course>,
    /// Keyframes of a further amplitude factor, 0–1, timed from the clip's start. May be empty.
    #[serde(default)]
    pub volume: Vec<Keyframe<f64>>,
    /// Attenuation while other clips are audible.
    pub duck: Option<MixDuck>,
    /// Samples of equal-power rise at the clip's beginning, in a transition.
    pub crossfade_in: u64,
    /// Samples of equal-power fall at the clip's end.
    pub crossfade_out: u64,
    /// The cuts: from each first sample on, the source continues at the second. `source_start` counts as the first do.
    /// The second may be [`Self::SILENCE`].
    #[serde(default)]
    pub splices: Vec<(u64, u64)>,
    /// What plays on both sides; `None`: stereo.
    pub channel: Option<AudioChannel>,
    /// Noise removal, after cuts and loops and before time stretching.
    pub denoise: Option<MixDenoise>,
}

impl MixClip {
    /// The source position of a splice after which nothing plays.
    pub const SILENCE: u64 = u64::MAX;

    /// Whether it can only be processed from its start, as time stretching and noise removal require.
    pub(crate) fn is_stateful(&self) -> bool {
        let is_stretched = self
            .course
            .is_some_and(|course| course.speed != Course::OWN_SPEED);
        is_stretched || self.denoise.is_some()
    }
}

/// The noise removal of a clip.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct MixDenoise {
    /// The share of the processed signal, 0–1.
    pub share: f64,
    /// Amplitude factor for the network's input, which is undone afterwards. It removes less from quiet recordings.
    pub input_gain: f64,
}

/// The ducking of a clip, with its references resolved.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct MixDuck {
    /// The clips that trigger it, as indices in [`MixPlan::clips`].
    pub under: Vec<usize>,
    /// Attenuation in dB.
    pub db: f64,
    /// Seconds to reach the attenuation.
    pub attack: f64,
    /// Seconds to return to full level.
    pub release: f64,
    /// Level above which a trigger is audible, in dBFS.
    pub threshold: f64,
}

/// The whole timeline's sound.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct MixPlan {
    /// Output samples a channel at 48 kHz: exactly the composition's length.
    pub samples: u64,
    /// What is heard.
    pub clips: Vec<MixClip>,
    /// How it is coded.
    pub codec: SoundCodec,
    /// Its rate in kbit/s, where the codec has one.
    pub kbps: u32,
    /// Target of loudness normalisation, in LUFS.
    pub loudness: Option<f64>,
}

impl Timeline {
    /// The audio of the timeline; `None` if the format has none, or if nothing is audible and no silent track is
    /// required. It is that of the whole composition, also with a `window`.
    pub fn mix(&self) -> Option<MixPlan> {
        let facts = self.composition.output_format.facts();
        let codec = facts.sound?;
        let length = MediaTime::of_frame(FrameIndex(self.last + 1), self.composition.frame_rate);
        let samples = sample(length);
        let (elements, mut clips): (Vec<&Element>, Vec<MixClip>) = self.clips(samples).unzip();
        let mut ids: HashMap<&str, Vec<usize>> = HashMap::new();
        for (clip, element) in elements.iter().enumerate() {
            ids.entry(element.common().id.as_deref().unwrap_or_default())
                .or_default()
                .push(clip);
        }
        for (element, clip) in elements.iter().zip(&mut clips) {
            clip.duck = resolve_duck(element, &ids);
        }
        self.join_clips(&elements, &mut clips, samples);
        let is_heard = !clips.is_empty()
            || facts.holds == Holds::Sound
            || self.composition.encoding.silent_audio;
        is_heard.then_some(MixPlan {
            samples,
            clips,
            codec,
            kbps: self.composition.encoding.audio_bitrate,
            loudness: self.composition.encoding.loudness,
        })
    }

    /// Indices of the elements whose sound the mix's clips are, clip by clip.
    pub fn heard_elements(&self) -> Vec<usize> {
        let samples = self.mix().map_or(0, |mix| mix.samples);
        self.clips(samples)
            .map(|(element, _)| element.index)
            .collect()
    }

    fn clips(&self, samples: u64) -> impl Iterator<Item = (&Element, MixClip)> {
        self.composition.elements.iter().flat_map(move |element| {
            let end = self
                .scene_end(element)
                .map_or(samples, |end| sample(end).min(samples));
            self.mix_clips(element, end)
                .into_iter()
                .flatten()
                .map(move |clip| (element, clip))
        })
    }

    /// The audio of an element before output sample `samples`: one clip, unless a speed ramp splits it.
    pub(crate) fn mix_clips(&self, element: &Element, samples: u64) -> Option<Vec<MixClip>> {
        let (clip, gain) = (element.clip()?, self.gain(element));
        let (source, info) = self.source_of(element.index)?;
        if !element.is_visible() || gain <= 0.0 {
            return None;
        }
        let sound = info.sound(clip.audio_track.as_ref())?;
        let (time, whole) = (element.common().time, self.played_length(element, clip)?);
        let in_point = self.in_point(element, clip);
        let trimmed = self.out_point(element, clip)? - in_point;
        let volume = element
            .common()
            .keyframes
            .as_ref()
            .and_then(|keys| keys.volume.as_ref());
        let of_part = |(from, to, speed): (MediaTime, MediaTime, f64)| {
            // Each edge is rounded once; lengths are differences of edges.
            let (start, end) = (sample(time + from), sample(time + to));
            let skipped = self.played(element, clip, from);
            let course = Course {
                speed: span::speed_steps(speed),
                length: trimmed - skipped,
                repeats: clip.repeats,
            };
            if start >= end.min(samples) || course.repeats && sample(course.length) == 0 {
                return None;
            }
            let length = end.min(samples) - start;
            let is_last = to == whole || end >= samples;
            let mut volume = volume.cloned().unwrap_or_default();
            volume
                .iter_mut()
                .for_each(|key| key.at.time = key.at.time - from);
            Some(MixClip {
                source,
                track: sound.track,
                start,
                length,
                source_start: sample(in_point + skipped),
                gain,
                // A fade longer than the clip takes all of it.
                fade_in: sample(clip.fade_in_duration - from).min(end - start),
                fade_out: if is_last {
                    sample(clip.fade_out_duration).min(length)
                } else {
                    0
                },
                course: (course.repeats || course.speed != Course::OWN_SPEED).then_some(course),
                volume,
                duck: None,
                crossfade_in: 0,
                crossfade_out: 0,
                splices: self.splices(element),
                channel: clip.audio_channel,
                denoise: (clip.denoise > 0.0).then(|| MixDenoise {
                    share: clip.denoise,
                    input_gain: libm::exp10(clip.gain_db.max(0.0) / 20.0),
                }),
            })
        };
        Some(
            self.audible_parts(element, clip, whole)
                .into_iter()
                .filter_map(of_part)
                .collect(),
        )
    }
}

/// `clips` has the clips of each element ID. Other elements are silent, and trigger nothing.
fn resolve_duck(element: &Element, clips: &HashMap<&str, Vec<usize>>) -> Option<MixDuck> {
    let duck = element.clip()?.duck.as_ref()?;
    let under = duck.under.iter().filter_map(|id| clips.get(id.as_str()));
    Some(MixDuck {
        under: under.flatten().copied().collect(),
        db: duck.db,
        attack: duck.attack,
        release: duck.release,
        threshold: duck.threshold,
    })
}

#[cfg(test)]
mod tests;
