//! The choice of a segment's rate control and skip frames.
//!
//! It depends on the segment's scenes alone. Cache keys are made of the same scenes, so equal keys give equal bytes.

mod classifier;
mod color_shift;
#[cfg(test)]
mod tests;

use classifier::Classifier;
use framelane_composition::output::VideoCodec;
use framelane_composition::{Quality, RateControl, Speed};
use framelane_types::FrameRange;

use super::Plan;
use super::content::encoded;

/// A segment is static if its frames are shown this often on average.
const MIN_MEAN_HOLD: u64 = 4;
/// In a shorter segment, skip frames save less than rewriting costs.
const MIN_STATIC_FRAMES: u64 = 15;

/// The kinds of segment that `rate_control: auto` encodes at a constant QP.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SegmentClass {
    /// Text, shapes and small images, over large images and gradients that are at rest.
    Graphics,
    /// Graphics in which a large area changes its colour gradually.
    ColorShift,
    /// Large images that move or fade almost throughout.
    Photos,
}

/// How a segment is to be encoded.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SegmentAnalysis {
    /// `None`: the segment is encoded as with `rate_control: crf`.
    pub class: Option<SegmentClass>,
    /// How often each distinct frame is shown. Empty: every frame is to be encoded.
    pub holds: Vec<u32>,
}

impl Plan {
    /// Whether `rate_control: auto` applies. Its QPs are tuned for the default encoder settings and for drafts.
    /// Segments between copied GOPs must match those instead.
    pub fn has_auto_rate_control(&self) -> bool {
        let encoding = &self.timeline.composition.encoding;
        encoding.rate_control == RateControl::Auto
            && encoding.quality != Quality::High
            && encoding.speed == Speed::Veryfast
            && self.reuse.avc_config.is_none()
            && self.is_h264()
            && self.allows_skip_frames()
    }

    fn is_h264(&self) -> bool {
        self.timeline.composition.coding().codec == Some(VideoCodec::H264)
    }

    /// Evaluates each frame of `segment` at most once.
    pub fn analyze(&self, segment: FrameRange) -> SegmentAnalysis {
        if !self.allows_skip_frames() {
            return SegmentAnalysis::default();
        }
        let frames = segment.count();
        let mut classifier = self
            .has_auto_rate_control()
            .then(|| Classifier::new(&self.timeline));
        let mut holds = Some(Vec::<u32>::new());
        let mut previous = None;
        for frame in segment.iter() {
            let evaluated = self.timeline.evaluate(frame);
            if let Some(classifier) = &mut classifier {
                classifier.add(&evaluated);
            }
            if let Some(holds) = &mut holds {
                let current = encoded(&evaluated.scene);
                match holds.last_mut() {
                    Some(hold) if current.is_some() && current == previous => *hold += 1,
                    _ => holds.push(1),
                }
                previous = current;
            }
            // The limit never rises, because no frame turns a segment back into graphics.
            let limit = if self.is_h264() {
                max_distinct_frames(frames, classifier.as_ref().and_then(Classifier::class))
            } else {
                // These codecs have no B-frames to lose, so a single repeat may count.
                frames - 1
            };
            holds = holds.filter(|holds| holds.len() as u64 <= limit);
            if holds.is_none() && classifier.as_ref().is_none_or(Classifier::is_final) {
                break;
            }
        }
        if self.timeline.composition.coding().codec == Some(VideoCodec::Vp9) {
            holds = holds.map(|holds| vp9_holds(holds, frames));
        }
        SegmentAnalysis {
            class: classifier
                .filter(|classifier| !classifier.is_scrolling())
                .and_then(|classifier| classifier.class()),
            holds: holds.unwrap_or_default(),
        }
    }
}

/// Whether a segment with these `holds` has enough repeats for skip frames, whatever its class and `rate_control`.
pub fn is_static(holds: &[u32], frames: u64) -> bool {
    holds.len() as u64 <= frames / MIN_MEAN_HOLD
}

/// A VP9 frame after a skip frame must be error-resilient, which costs bits. So a segment that is not static skips
/// only the repeats at its end.
fn vp9_holds(holds: Vec<u32>, frames: u64) -> Vec<u32> {
    match holds.last() {
        Some(&last) if !is_static(&holds, frames) => {
            (u64::from(last)..frames).map(|_| 1).chain([last]).collect()
        }
        _ => holds,
    }
}

/// The most distinct frames in a segment with skip frames. It has no B-frames, which graphics need least.
fn max_distinct_frames(frames: u64, class: Option<SegmentClass>) -> u64 {
    if frames < MIN_STATIC_FRAMES {
        0
    } else if class == Some(SegmentClass::Graphics) {
        frames - frames.div_ceil(3)
    } else {
        frames / MIN_MEAN_HOLD
    }
}
