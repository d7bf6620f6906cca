//! How many frames a run decodes.

use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use cluster::model::FrameRange;
use serde_json::{Value, json};

use super::paint_with;
use crate::media::synthetic::{SyntheticEngine, index_of};
use crate::media::{
    Access, EncodeMode, EncodeSettings, Frame, FrameSink, FrameSource, JoinSettings, MediaEngine,
    MediaError, MediaInfo, MixClip, MixPlan, MixReport, Report, VideoInfo,
};
use crate::output::Container;

/// Counts the decoded frames of sources whose only keyframe is the first.
#[derive(Debug, Default)]
struct CountingEngine(Arc<AtomicU64>);

struct CountingSource {
    source: Box<dyn FrameSource>,
    next: u64,
    decoded: Arc<AtomicU64>,
}

impl FrameSource for CountingSource {
    fn frame(&mut self, index: u64) -> Result<Frame, MediaError> {
        let frames = (index + 1).checked_sub(self.next).expect("reads forward");
        self.decoded.fetch_add(frames, Ordering::Relaxed);
        self.next = index + 1;
        self.source.frame(index)
    }
}

impl MediaEngine for CountingEngine {
    fn probe(&self, file: &Path) -> Result<MediaInfo, MediaError> {
        SyntheticEngine.probe(file)
    }

    fn report(&self, file: &Path, info: &MediaInfo) -> Result<Report, MediaError> {
        SyntheticEngine.report(file, info)
    }

    fn keyframes(&self, file: &Path) -> Result<Vec<u64>, MediaError> {
        SyntheticEngine.keyframes(file)
    }

    fn open(
        &self,
        file: &Path,
        info: &VideoInfo,
        first: u64,
        access: Access,
    ) -> Result<Box<dyn FrameSource>, MediaError> {
        Ok(Box::new(CountingSource {
            source: SyntheticEngine.open(file, info, first, access)?,
            next: 0,
            decoded: Arc::clone(&self.0),
        }))
    }

    fn encode(
        &self,
        _: &EncodeSettings,
        _: &EncodeMode,
        _: &Path,
    ) -> Result<Box<dyn FrameSink>, MediaError> {
        unreachable!()
    }

    fn copy_audio(&self, _: &Path, _: &MixClip, _: u64, _: &Path) -> Result<bool, MediaError> {
        unreachable!()
    }

    fn mix(
        &self,
        _: &MixPlan,
        _: Option<Range<u64>>,
        _: &[PathBuf],
        _: &Path,
        _: &mut dyn FnMut(u64),
    ) -> Result<MixReport, MediaError> {
        unreachable!()
    }

    fn join(
        &self,
        _: &[PathBuf],
        _: Option<&Path>,
        _: &JoinSettings,
        _: &Path,
    ) -> Result<(), MediaError> {
        unreachable!()
    }

    fn thumbnail(
        &self,
        _: &Path,
        _: Container,
        _: &[PathBuf],
        _: &[FrameRange],
        _: Option<u64>,
    ) -> Result<Option<Vec<u8>>, MediaError> {
        unreachable!()
    }

    fn fingerprint(&self) -> String {
        SyntheticEngine.fingerprint()
    }
}

#[test]
fn a_jump_cut_continues_with_the_previous_decoder() {
    let hidden =
        json!({"type": "text", "text": "Hi", "duration": 2, "font_size": 12, "z_index": 0});
    // The in-points of two cuts of 15 source frames, the layer below, and the decoded frames.
    let cases: [([u64; 2], Option<Value>, u64); 4] = [
        ([0, 1], None, 30),
        ([1, 3], None, 60),
        ([1, 3], Some(hidden), 60),
        ([2, 0], None, 45 + 15),
    ];
    for (in_points, below, decoded) in cases {
        let cuts = in_points.iter().enumerate().map(|(time, in_point)| {
            json!({"type": "video", "source_url": "http://host/a.mp4", "z_index": 1,
                "time": time, "duration": 1, "in_point": in_point})
        });
        let elements: Value = below.into_iter().chain(cuts).collect();
        let engine = Arc::new(CountingEngine::default());
        let (_, frames) = paint_with(engine.clone(), "mp4", 0, &elements).unwrap();
        let expected = in_points
            .into_iter()
            .flat_map(|start| (0..30).map(move |n| Some(start * 15 + n / 2)));
        assert!(frames.iter().map(index_of).eq(expected), "{elements}");
        assert_eq!(engine.0.load(Ordering::Relaxed), decoded, "{elements}");
    }
}
