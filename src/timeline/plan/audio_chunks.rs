//! Where `render.parallel_audio` divides the audio. Like segments, chunks depend on the plan alone.

use std::ops::Range;

use framelane_composition::output::SoundCodec;
use serde::Serialize;

use super::segments::grid;
use crate::{Course, MixClip, MixDuck, MixPlan, SAMPLE_RATE};

const SECOND: u64 = SAMPLE_RATE as u64;
/// 1,500 AAC frames.
const CHUNK: u64 = 32 * SECOND;
/// Ducking that needs a longer pre-roll is mixed in one piece.
const MAX_PREROLL: u64 = CHUNK / 2;

/// A part of a mix that can be made by itself. Positions are those of the whole output.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct MixChunk {
    /// Its own samples.
    pub range: Range<u64>,
    /// Its own samples with the pre-roll before them, which is dropped, and the overlap after them.
    pub mixed: Range<u64>,
    /// The clips that matter to it. Ducking refers to positions in this list.
    pub clips: Vec<MixClip>,
    /// Whether levels are recorded for loudness normalisation.
    pub is_measured: bool,
    /// The index of each clip in the whole mix.
    #[serde(skip)]
    pub indices: Vec<usize>,
}

impl MixChunk {
    /// Samples over which one chunk crossfades into the next: 20 ms. After a seek, a decoder may produce other noise,
    /// or follow a rounded timestamp.
    pub const OVERLAP: u64 = 960;

    /// The samples that are stored.
    pub fn stored(&self) -> Range<u64> {
        self.range.start..self.mixed.end
    }
}

impl MixPlan {
    /// Whether it is long enough for two chunks.
    pub fn is_long(&self) -> bool {
        self.grid().len() > 1
    }

    fn grid(&self) -> Vec<Range<u64>> {
        let chunks = grid(self.samples, CHUNK).into_iter();
        chunks.map(|chunk| chunk.start..chunk.end).collect()
    }

    /// The ranges that are encoded separately. Only AAC has several.
    pub fn encode_ranges(&self) -> Vec<Range<u64>> {
        match self.codec {
            SoundCodec::Aac => self.grid(),
            _ => std::iter::once(0..self.samples).collect(),
        }
    }

    /// The ranges that are mixed separately.
    pub fn mix_ranges(&self) -> Vec<Range<u64>> {
        let mut ranges = self.grid();
        ranges.dedup_by(|next, previous| {
            let is_merged = !self.can_start_at(next.start);
            if is_merged {
                previous.end = next.end;
            }
            is_merged
        });
        ranges
    }

    /// A stateful clip cannot seek, so a chunk repeats it from its start. That must be near.
    fn can_start_at(&self, start: u64) -> bool {
        let preroll = self.preroll(start);
        let from = start.saturating_sub(preroll);
        let is_far_into_state = |clip: &MixClip| {
            let speed = clip.course.map_or(Course::OWN_SPEED, |course| course.speed);
            let factor = u64::from(speed.div_ceil(Course::OWN_SPEED));
            clip.is_stateful()
                && from < end(clip)
                && from.saturating_sub(clip.start).saturating_mul(factor) > CHUNK
        };
        preroll <= MAX_PREROLL && !self.clips.iter().any(is_far_into_state)
    }

    /// Samples before `start` in which decoders and ducking settle.
    fn preroll(&self, start: u64) -> u64 {
        let ducked = self.clips.iter().filter_map(|clip| {
            let settling = settling(clip.duck.as_ref()?);
            plays_in(clip, &(start..start.saturating_add(settling))).then_some(settling)
        });
        SECOND.saturating_add(ducked.max().unwrap_or(0))
    }

    /// The chunk that contains `window`, with margins in which the limiter settles and looks ahead. It starts near the
    /// start of a clip that cannot seek, since skipping through that would report no progress.
    pub fn chunk_around(&self, window: &Range<u64>) -> MixChunk {
        let mut earlier = (0..window.start / SECOND).map(|second| second * SECOND);
        let start = earlier.rfind(|start| self.can_start_at(*start));
        self.chunk(start.unwrap_or(0)..self.samples.min(window.end + SECOND / 10))
    }

    /// The chunk for one of [`Self::mix_ranges`], or for the whole.
    pub fn chunk(&self, range: Range<u64>) -> MixChunk {
        let from = range.start.saturating_sub(self.preroll(range.start));
        let mixed = from..self.samples.min(range.end + MixChunk::OVERLAP);
        let plays = |index: usize| {
            self.clips
                .get(index)
                .is_some_and(|clip| plays_in(clip, &mixed))
        };
        // The warning about stuck ducking considers the triggers wherever they play.
        let is_triggered = |clip: &MixClip| {
            clip.duck
                .iter()
                .flat_map(|duck| &duck.under)
                .any(|trigger| plays(*trigger))
        };
        let indices: Vec<usize> = (0..self.clips.len())
            .filter(|index| plays(*index) || is_triggered(&self.clips[*index]))
            .collect();
        let mut clips: Vec<MixClip> = indices
            .iter()
            .map(|index| self.clips[*index].clone())
            .collect();
        for duck in clips.iter_mut().filter_map(|clip| clip.duck.as_mut()) {
            duck.under = duck
                .under
                .iter()
                .filter_map(|trigger| indices.binary_search(trigger).ok())
                .collect();
        }
        MixChunk {
            range,
            mixed,
            clips,
            is_measured: self.loudness.is_some(),
            indices,
        }
    }
}

fn end(clip: &MixClip) -> u64 {
    clip.start.saturating_add(clip.length)
}

pub(super) fn plays_in(clip: &MixClip, range: &Range<u64>) -> bool {
    clip.start.max(range.start) < end(clip).min(range.end)
}

/// Samples, in whole seconds, within which ducking reaches full or no attenuation, and so forgets its past.
#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "it saturates"
)]
fn settling(duck: &MixDuck) -> u64 {
    ((4.0 * (duck.attack + duck.release)).ceil() as u64).saturating_mul(SECOND)
}
