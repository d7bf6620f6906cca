//! What single tasks of a plan read of its sources.

use std::collections::BTreeMap;

use framelane_types::Digest;

use super::audio_chunks::plays_in;
use super::content::MAX_CHARACTER_POSES;
use super::{MixChunk, Plan, Spans};
use crate::scene::Content;
use crate::{Course, MixClip, SAMPLE_RATE};

/// Nanoseconds between two spans that are read too: the mixer decodes through a gap of up to 2 s.
const MIN_GAP: i64 = 2_500_000_000;
/// Output samples around audio, for resampling and time-stretch windows.
const MARGIN: u64 = SAMPLE_RATE as u64 / 2;

/// The spans that are read, by the digest of a source's object. `None`: all of it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Reads(pub BTreeMap<Digest, Option<Spans>>);

impl Reads {
    fn add(&mut self, object: Digest, span: Option<(i64, i64)>) {
        let known = self.0.entry(object).or_insert(Some(Spans::new()));
        let Some((spans, (mut start, mut end))) = known.as_mut().zip(span) else {
            *known = None;
            return;
        };
        let first = spans.partition_point(|span| span.1.saturating_add(MIN_GAP) < start);
        let near = spans[first..].partition_point(|span| span.0 <= end.saturating_add(MIN_GAP));
        for span in spans.drain(first..first + near) {
            start = start.min(span.0);
            end = end.max(span.1);
        }
        spans.insert(first, (start, end));
    }

    /// Adds those of another task.
    pub fn extend(&mut self, other: &Self) {
        for (object, spans) in &other.0 {
            match spans {
                Some(spans) => spans.iter().for_each(|span| self.add(*object, Some(*span))),
                None => self.add(*object, None),
            }
        }
    }
}

impl Plan {
    /// What a segment reads. `None`: finding that out would cost too much.
    pub fn segment_reads(&self, index: usize) -> Option<Reads> {
        let mut reads = Reads::default();
        if self.reuse.duplicates.contains_key(&index) {
            return Some(reads);
        }
        let frames = *self.segments.get(index)?;
        if self.timeline.character_poses(frames) > MAX_CHARACTER_POSES {
            return None;
        }
        let mut add = |digest: Digest, frame: Option<u64>| {
            let sources = self.timeline.sources.iter().zip(&self.sources);
            for (source, object) in sources.filter(|(source, _)| source.digest == digest) {
                let time = frame.and_then(|frame| source.info.video.as_ref()?.frames.time(frame));
                reads.add(object.sha256, time.map(|time| (time, time)));
            }
        };
        for frame in frames.iter() {
            for (layer, _) in self.timeline.evaluate(frame).all_layers() {
                for content in layer.reads() {
                    match content {
                        Content::Video { source, frame, .. } => add(source, Some(frame)),
                        Content::Still { source, .. } => add(source, None),
                        Content::Text { .. } | Content::Shape | Content::Scene { .. } => {}
                    }
                }
                let waveform = layer
                    .graphic
                    .as_ref()
                    .and_then(|graphic| Some(graphic.wave?.source));
                for source in layer.table.into_iter().chain(waveform) {
                    add(source, None);
                }
            }
        }
        Some(reads)
    }

    /// What mixing a chunk reads.
    pub fn audio_reads(&self, chunk: &MixChunk) -> Option<Reads> {
        let nanos =
            |sample: u64| i64::try_from(sample.saturating_mul(62_500) / 3).unwrap_or(i64::MAX);
        let mut reads = Reads::default();
        for clip in chunk
            .clips
            .iter()
            .filter(|clip| plays_in(clip, &chunk.mixed))
        {
            let object = self.sources.get(clip.source)?.sha256;
            // The index is read even where only silence plays.
            reads.0.entry(object).or_insert(Some(Spans::new()));
            let (from, to) = played(clip, chunk);
            let pieces = [(0, 0)].iter().chain(&clip.splices);
            let ends = clip.splices.iter().map(|(at, _)| *at).chain([u64::MAX]);
            for (&(at, source), end) in pieces.zip(ends) {
                if source != MixClip::SILENCE && from.max(at) < to.min(end) {
                    let first = source
                        .saturating_add(from.max(at) - at)
                        .saturating_sub(MARGIN);
                    let last = source
                        .saturating_add(to.min(end) - at)
                        .saturating_add(MARGIN);
                    reads.add(object, Some((nanos(first), nanos(last))));
                }
            }
        }
        Some(reads)
    }
}

/// The samples of its source, before cuts, that a clip reads for a chunk.
fn played(clip: &MixClip, chunk: &MixChunk) -> (u64, u64) {
    let end = clip.length.min(chunk.mixed.end - clip.start);
    let (from, to) = match clip.course {
        None if clip.is_stateful() => (0, end),
        None => (chunk.mixed.start.saturating_sub(clip.start), end),
        Some(course) => {
            let length = u64::try_from(course.length.round_to(SAMPLE_RATE)).unwrap_or(u64::MAX);
            let stretched =
                (end + MARGIN).saturating_mul(course.speed.into()) / u64::from(Course::OWN_SPEED);
            (0, length.min(stretched))
        }
    };
    (
        clip.source_start.saturating_add(from),
        clip.source_start.saturating_add(to),
    )
}
