//! What need not be encoded: segments that equal an earlier one, GOPs that are copied from a source, and repeated frames.

use std::collections::BTreeMap;

use framelane_composition::output::{SoundCodec, VideoCodec};
use framelane_types::{FrameIndex, FrameRange};
use serde::{Deserialize, Serialize};

use super::{ContentHasher, Plan};
use crate::{MixClip, SAMPLE_RATE};

/// The segments of a plan that are not encoded.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reuse {
    /// For a segment, the earlier one with the same frames, which the join uses instead.
    pub duplicates: BTreeMap<usize, usize>,
    /// The segments that smart copy takes from a source.
    pub copies: BTreeMap<usize, Copied>,
    /// With copies, the `avcC` record that every segment conforms to.
    pub avc_config: Option<Vec<u8>>,
}

/// GOPs of a source. The last may lack its end.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Copied {
    /// Index in the plan's sources.
    pub source: usize,
    /// Source frames, in presentation order.
    pub frames: FrameRange,
}

impl Plan {
    /// Finds the segments that equal an earlier one. `progress` is called for each frame that is compared.
    pub fn find_duplicates(&self, progress: impl Fn()) -> BTreeMap<usize, usize> {
        let Some(hasher) = (self.segments.len() > 1)
            .then(|| ContentHasher::new(self.clone()))
            .flatten()
        else {
            return BTreeMap::new();
        };
        let digest = |frames| {
            let digest = hasher.segment(frames, &(), || {
                progress();
                true
            });
            Some(digest?.content)
        };
        // Most segments differ in length or in their first frame, which is cheap to find out.
        let mut similar: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (index, frames) in self
            .segments
            .iter()
            .enumerate()
            .filter(|(index, _)| !self.reuse.copies.contains_key(index))
        {
            let first = FrameRange::new(frames.start, frames.start + 1).and_then(digest);
            similar
                .entry((frames.count(), first))
                .or_default()
                .push((index, *frames));
        }
        let mut originals = BTreeMap::new();
        let candidates = similar
            .into_values()
            .filter(|group| group.len() > 1)
            .flatten();
        let pairs = candidates.filter_map(|(index, frames)| {
            Some((index, *originals.entry(digest(frames)?).or_insert(index)))
        });
        pairs
            .filter(|(index, original)| index != original)
            .collect()
    }

    /// Whether repeated frames may become skip frames. Their rate control would override a client's own.
    /// `ProRes` has none, and repeats a packet.
    pub fn allows_skip_frames(&self) -> bool {
        let composition = &self.timeline.composition;
        let encoding = &composition.encoding;
        match composition.coding().codec {
            Some(VideoCodec::H264 | VideoCodec::Vp9) => {
                encoding.crf.is_none()
                    && encoding.video_bitrate.is_none()
                    && encoding.keyframe_interval.is_none()
                    && composition.coding().profile.is_none()
            }
            codec => codec == Some(VideoCodec::Prores),
        }
    }

    /// The audio clip that smart copy may take from its source: the only one, unprocessed, and playing throughout.
    pub fn copied_audio(&self) -> Option<MixClip> {
        let composition = &self.timeline.composition;
        let is_aac = composition.output_format.facts().sound == Some(SoundCodec::Aac);
        if !(composition.encoding.smart_copy && is_aac) {
            return None;
        }
        let mut clip = self.timeline.unprocessed_clip()?;
        // Any other track is encoded, and a long one in parallel.
        self.timeline
            .sources
            .get(clip.source)?
            .info
            .sounds
            .iter()
            .find(|track| {
                track.track == clip.track
                    && track.codec == "aac"
                    && track.sample_rate == SAMPLE_RATE
                    && track.channels == 2
            })?;
        if let Some(window) = self.timeline.audio_window() {
            clip.source_start += window.start;
            clip.length = clip.length.min(window.end).saturating_sub(window.start);
        }
        (clip.length > 0).then_some(clip)
    }

    /// The element that shows in frame `to` what `element` shows in the equal frame `from`.
    pub fn counterpart(&self, element: usize, from: FrameIndex, to: FrameIndex) -> Option<usize> {
        let (from, to) = (self.timeline.evaluate(from), self.timeline.evaluate(to));
        let mut pairs = from.all_layers().into_iter().zip(to.all_layers());
        pairs.find_map(|((_, own), (_, other))| other.filter(|_| own == Some(element)))
    }
}
