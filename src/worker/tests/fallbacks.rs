//! Segments whose shortcut fails, with the real encoder.

use std::ops::Range;

use cluster::model::FrameRange;

use super::*;
use crate::media::gst::GstEngine;
use crate::media::{
    Access, EncodeMode, EncodeSettings, EncodedSegment, Frame, FrameSink, FrameSource,
    JoinSettings, MediaEngine, MediaError, MediaInfo, MixClip, MixPlan, MixReport, Report,
    VideoInfo,
};
use crate::output::Container;

/// It cannot copy, and fails on repeats.
struct WithoutShortcuts(Arc<dyn MediaEngine>);

struct FailingSink;

impl FrameSink for FailingSink {
    fn push(&mut self, _: &Frame) -> Result<(), MediaError> {
        Err(MediaError::Engine("no repeats".into()))
    }

    fn finish(self: Box<Self>) -> Result<EncodedSegment, MediaError> {
        unreachable!()
    }
}

impl MediaEngine for WithoutShortcuts {
    fn probe(&self, file: &Path) -> Result<MediaInfo, MediaError> {
        self.0.probe(file)
    }

    fn report(&self, file: &Path, info: &MediaInfo) -> Result<Report, MediaError> {
        self.0.report(file, info)
    }

    fn keyframes(&self, file: &Path) -> Result<Vec<u64>, MediaError> {
        self.0.keyframes(file)
    }

    fn open(
        &self,
        file: &Path,
        info: &VideoInfo,
        first: u64,
        access: Access,
    ) -> Result<Box<dyn FrameSource>, MediaError> {
        self.0.open(file, info, first, access)
    }

    fn encode(
        &self,
        settings: &EncodeSettings,
        mode: &EncodeMode,
        file: &Path,
    ) -> Result<Box<dyn FrameSink>, MediaError> {
        let EncodeMode::Conformed(conformance) = mode else {
            unreachable!()
        };
        if conformance.holds.is_empty() {
            return self.0.encode(settings, mode, file);
        }
        Ok(Box::new(FailingSink))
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
        self.0.fingerprint()
    }
}

fn ffmpeg(directory: &Path, arguments: &str) -> Vec<u8> {
    let done = std::process::Command::new("ffmpeg")
        .args(arguments.split(' '))
        .current_dir(directory)
        .output()
        .unwrap();
    assert!(done.status.success(), "{done:?}");
    done.stdout
}

#[test]
fn a_failed_copy_and_failed_repeats_are_encoded_in_the_right_colours() {
    let engine: Arc<dyn MediaEngine> = Arc::new(GstEngine::new().unwrap());
    let settings = WorkerSettings::default();
    for rate in [30, 3] {
        let mut bench = Bench::new();
        ffmpeg(
            bench.path(),
            &format!("-f lavfi -i color=0xc04040:64x64:{rate}:1,hue=h=t*60 -f mp4 source-0"),
        );
        let request = json!({"width": 64, "height": 64, "encoding": {"smart_copy": true},
            "elements": [{"type": "video", "source_url": "http://a.example/a"}]});
        let json = Json::parse(request.to_string().as_bytes()).unwrap();
        let (composition, _) = validate(&json, &Limits::default()).unwrap();
        bench.tools = Tools::with_engine(&settings, Ok(Arc::clone(&engine)));
        let plan = bench.prepare(&composition, rate, 300).unwrap();
        assert_eq!(plan.reuse.copies.is_empty(), rate == 3);
        assert_eq!(plan.analyze(plan.segments[0]).holds.is_empty(), rate == 30);

        bench.tools = Tools::with_engine(
            &settings,
            Ok(Arc::new(WithoutShortcuts(Arc::clone(&engine)))),
        );
        let order = SegmentsOrder {
            plan: bench.path().join("plan.bin"),
            sources: bench.sources.clone(),
            fonts: Vec::new(),
            segments: vec![0],
            out: bench.path().to_owned(),
        };
        bench.work(&Order::Segments(order)).unwrap();
        let [found, expected] = ["segment-00000.mp4", "source-0"].map(|file| {
            ffmpeg(
                bench.path(),
                &format!("-i {file} -vf fps=30 -pix_fmt rgb24 -f rawvideo -"),
            )
        });
        assert_eq!(found.len(), expected.len());
        let error = found
            .iter()
            .zip(expected)
            .map(|(one, other)| one.abs_diff(other))
            .max();
        assert!(error <= Some(6), "{rate} fps: {error:?}");
    }
}
