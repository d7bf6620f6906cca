//! The timeline's sound before it is encoded: decode, place, fade, duck, sum.

use std::ops::Range;
use std::path::PathBuf;
use std::time::Duration;

use framelane_timeline::SAMPLE_RATE;
use num_rational::Ratio;

use super::super::sound::automation::{Ducker, WINDOW, apply_volume, levels};
use super::super::sound::{
    Denoised, OneChannel, Part, SoundStream, Spliced, Stereo, Stretch, amplitude,
};
use super::super::{Course, MediaError, MixClip};
use super::audio_decode::AudioReader;
use super::resample::Resampled;
use crate::chunks::summary::ClipFindings;
use crate::sound::loudness::BLOCK;

/// Damaged stretches of a clip that are reported.
const MOST_DAMAGED: usize = 1_000;

/// Mixes a range of the output.
pub(super) struct Mixer<'a> {
    clips: &'a [MixClip],
    files: &'a [PathBuf],
    stall: Duration,
    voices: Vec<Voice<'a>>,
    /// The next sample.
    at: u64,
    end: u64,
}

impl<'a> Mixer<'a> {
    /// A mix of `clips`, whose source `n` is in `files[n]`. `range` starts with a block.
    pub(super) fn new(
        clips: &'a [MixClip],
        range: Range<u64>,
        files: &'a [PathBuf],
        stall: Duration,
    ) -> Result<Self, MediaError> {
        if range.is_empty() {
            return Err(MediaError::Engine("the audio mix has zero duration".into()));
        }
        Ok(Self {
            clips,
            files,
            stall,
            voices: clips.iter().map(Voice::new).collect(),
            at: range.start,
            end: range.end,
        })
    }

    /// The next block; `None` at the end.
    pub(super) fn next(&mut self) -> Result<Option<Vec<Stereo>>, MediaError> {
        let length = usize::try_from(BLOCK.min(self.end - self.at)).unwrap_or(0);
        if length == 0 {
            return Ok(None);
        }
        let mut inputs = Vec::new();
        for voice in &mut self.voices {
            inputs.push(voice.read(length, self.at, self.files, self.stall)?);
        }
        if self.clips.iter().any(|clip| clip.duck.is_some()) {
            // Triggers are measured before any ducking, so neither order nor cycles matter.
            let playing = self.clips.iter().zip(&inputs).enumerate();
            let playing = playing.filter(|(_, (_, input))| !input.is_empty()).map(
                |(index, (clip, input))| {
                    let mut levels = levels(input);
                    for (level, start) in levels.iter_mut().zip((self.at..).step_by(WINDOW)) {
                        if start + WINDOW as u64 <= clip.start
                            || start >= clip.start.saturating_add(clip.length)
                        {
                            *level = f32::NAN;
                        }
                    }
                    (index, levels)
                },
            );
            let playing: Vec<_> = playing.collect();
            for (voice, input) in self.voices.iter_mut().zip(&mut inputs) {
                if let Some(duck) = &voice.clip.duck {
                    voice.ducker.process(duck, &playing, length, input);
                }
            }
        }
        let mut block = vec![[0.0_f32; 2]; length];
        for input in inputs {
            for (slot, sample) in block.iter_mut().zip(input) {
                slot[0] += sample[0];
                slot[1] += sample[1];
            }
        }
        self.at += length as u64;
        Ok(Some(block))
    }

    /// Whether all clips have equal channels. It mixes up to the first block in which one has not.
    pub(super) fn has_equal_channels(mut self, progress: impl Fn()) -> Result<bool, MediaError> {
        while self.next()?.is_some() {
            progress();
            if self.voices.iter().any(|voice| voice.is_stereo) {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// What was found about each clip since the last call.
    pub(super) fn take_findings(&mut self) -> Vec<ClipFindings> {
        let take = |voice: &mut Voice<'_>| ClipFindings {
            damaged: std::mem::take(&mut voice.damaged),
            triggers: std::mem::take(&mut voice.ducker.levels),
            is_stereo: voice.is_stereo,
        };
        self.voices.iter_mut().map(take).collect()
    }
}

/// One clip while it is mixed. Its file is open only between its first and last sample.
struct Voice<'a> {
    clip: &'a MixClip,
    source: Option<Box<dyn SoundStream + 'a>>,
    /// Samples of the clip that have been mixed.
    done: u64,
    /// Output samples at which its sound could not be decoded.
    damaged: Vec<(u64, u64)>,
    ducker: Ducker,
    is_stereo: bool,
}

impl<'a> Voice<'a> {
    fn new(clip: &'a MixClip) -> Self {
        Self {
            clip,
            source: None,
            done: 0,
            damaged: Vec::new(),
            ducker: Ducker::default(),
            is_stereo: false,
        }
    }

    /// The clip's part of the block of `length` samples at output sample `at`; empty if it does not play there.
    fn read(
        &mut self,
        length: usize,
        at: u64,
        files: &'a [PathBuf],
        stall: Duration,
    ) -> Result<Vec<Stereo>, MediaError> {
        let clip = self.clip;
        let block_end = at + length as u64;
        let from = clip.start.max(at);
        let to = clip.start.saturating_add(clip.length).min(block_end);
        if from >= to {
            return Ok(Vec::new());
        }
        let mut source = match self.source.take() {
            Some(source) => source,
            None => {
                let mut source = open(clip, files, stall)?;
                self.done = from - clip.start;
                source.skip(self.done)?;
                source
            }
        };
        let first = usize::try_from(from - at).unwrap_or(0);
        let last = usize::try_from(to - at).unwrap_or(0);
        let mut block = vec![[0.0_f32; 2]; length];
        let samples = &mut block[first..last];
        source.read(samples)?;
        self.is_stereo = self.is_stereo || samples.iter().any(|[left, right]| left != right);
        for (lost, until) in source.take_lost() {
            let on_output = |sample: u64| clip.start.saturating_add(sample.min(clip.length));
            let (lost, until) = (on_output(lost), on_output(until));
            if lost < until && self.damaged.len() < MOST_DAMAGED {
                self.damaged.push((lost, until));
            }
        }
        apply_volume(&clip.volume, self.done, samples);
        for sample in samples {
            let factor = amplitude(clip, self.done);
            sample[0] *= factor;
            sample[1] *= factor;
            self.done += 1;
        }
        if self.done < clip.length {
            self.source = Some(source);
        }
        Ok(block)
    }
}

/// The sound of a clip from its first sample on.
fn open<'a>(
    clip: &'a MixClip,
    files: &'a [PathBuf],
    stall: Duration,
) -> Result<Box<dyn SoundStream + 'a>, MediaError> {
    let file = files.get(clip.source).ok_or_else(|| {
        MediaError::Engine(format!("a clip references unknown source {}", clip.source))
    })?;
    let (rate, audible) = AudioReader::extent(file, clip.track)?;
    let decode = move |from| AudioReader::open(file, clip.track, from, stall);
    let mut stream: Stream<'a> = match clip.course.filter(|course| course.repeats) {
        looped if !clip.splices.is_empty() => {
            let open = move |from| resampled(decode, rate, audible.clone(), from);
            let spliced = move || Spliced::new(open.clone(), &clip.splices, clip.source_start);
            match looped {
                Some(course) => Box::new(Part::new(move || Ok(spliced()), course.length, true)),
                None => Box::new(spliced()),
            }
        }
        // Loops before resampling: at its own rate, a seamless file has an integer sample count.
        Some(course) => {
            let first = Ratio::new(
                i128::from(clip.source_start) * i128::from(rate),
                SAMPLE_RATE.into(),
            )
            .round();
            let (trimmed, rest) = (
                course.length.ratio() * i128::from(rate),
                -first + i128::from(audible.end),
            );
            // The probe rounds a file's end to 48 kHz.
            let error = Ratio::new(rate.into(), i128::from(SAMPLE_RATE));
            let is_whole = rate != SAMPLE_RATE && (rest - error..=rest + error).contains(&trimmed);
            let first = u64::try_from(first.to_integer()).unwrap_or(0);
            let part = Part::of_samples(
                move || decode(first),
                if is_whole { rest } else { trimmed },
                true,
            );
            resampled(|_| Ok(part), rate, 0..i64::MAX, 0)?
        }
        None => resampled(decode, rate, audible, clip.source_start)?,
    };
    if let Some(channel) = clip.channel {
        stream = Box::new(OneChannel {
            source: stream,
            channel,
        });
    }
    if let Some(settings) = clip.denoise {
        stream = Box::new(Denoised::new(stream, settings));
    }
    let Some(course) = clip
        .course
        .filter(|course| course.speed != Course::OWN_SPEED)
    else {
        return Ok(stream);
    };
    let speed = Ratio::new(course.speed.into(), Course::OWN_SPEED.into());
    if course.repeats {
        return Ok(Box::new(Stretch::new(stream, speed, None)));
    }
    // Stretching reads ahead, but not beyond the out point.
    let mut stream = Some(stream);
    let once = move || {
        stream
            .take()
            .ok_or_else(|| MediaError::Engine("an audio stream was opened twice".into()))
    };
    Ok(Box::new(Stretch::new(
        Part::new(once, course.length, false),
        speed,
        Some(course.length),
    )))
}

type Stream<'a> = Box<dyn SoundStream + 'a>;

/// What `open` opens, at 48 kHz from sample `from` on.
pub(super) fn resampled<'a, S: SoundStream + 'a>(
    open: impl FnOnce(u64) -> Result<S, MediaError>,
    rate: u32,
    audible: Range<i64>,
    from: u64,
) -> Result<Stream<'a>, MediaError> {
    Ok(match rate {
        SAMPLE_RATE => Box::new(open(from)?),
        _ => Box::new(Resampled::new(open, rate, audible, from)?),
    })
}
