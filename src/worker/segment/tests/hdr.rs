//! HDR video, which its decoder resamples.

use std::process::Command;
use std::sync::Arc;

use cluster::model::{Digest, FrameIndex};
use serde_json::json;

use super::{Decoders, Painter};
use crate::composition::{Json, Limits, validate};
use crate::media::gst::GstEngine;
use crate::media::{MediaEngine, stills};
use crate::render::Stage;
use crate::settings::WorkerSettings;
use crate::timeline::{Source, Timeline};
use crate::tools::Tools;

#[test]
fn a_run_that_shares_decoders_equals_single_frames_that_do_not() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("hlg.mp4");
    let arguments = "-v error -f lavfi -i testsrc2=s=256x128:r=2:d=4 -pix_fmt yuv420p10le -c:v libx264 \
        -x264-params colorprim=bt2020:colormatrix=bt2020nc:transfer=arib-std-b67";
    let status = Command::new("ffmpeg")
        .args(arguments.split(' '))
        .arg(&file)
        .status();
    assert!(status.unwrap().success());
    // Each source frame is shown twice during a zoom, and at another size by the inset.
    let composition = json!({"width": 128, "height": 64, "duration": 2, "frame_rate": 4, "elements": [
        {"type": "video", "source_url": "http://host/a.mp4", "time": 0, "duration": 1,
            "motion": [{"type": "ken_burns_in"}]},
        {"type": "video", "source_url": "http://host/a.mp4", "time": 1, "duration": 1, "in_point": 2},
        {"type": "video", "source_url": "http://host/b.mp4", "time": 0, "duration": 2,
            "width": 41, "height": 30, "z_index": 1},
    ]});
    let json = Json::parse(composition.to_string().as_bytes()).unwrap();
    let engine: Arc<dyn MediaEngine> = Arc::new(GstEngine::new().unwrap());
    let info = engine.probe(&file).unwrap();
    let files = vec![file; 2];
    let mut tools = Tools::with_engine(&WorkerSettings::default(), Ok(Arc::clone(&engine)));
    let mut paint = |digests: [u8; 2], decoders: Decoders, frames: std::ops::Range<u64>| {
        let limits = Limits::default();
        let (composition, _) = validate(&json, &limits).unwrap();
        let sources = digests.map(|byte| Source {
            digest: Digest([byte; 32]),
            info: info.clone(),
        });
        let text = tools.text(&[]).unwrap();
        let (timeline, _) =
            Timeline::resolve(composition, sources.to_vec(), &[], text.as_ref(), &limits).unwrap();
        let stage = Stage::new(text, &timeline, &files, 1 << 20);
        let mut painter = Painter::new(&mut tools, stage, &timeline, decoders);
        let painted = frames.map(|frame| {
            let begun = painter.begin(FrameIndex(frame)).unwrap();
            let frame = painter.finish(begun).unwrap();
            stills::rgba(&frame).unwrap().planes.remove(0).data
        });
        painted.collect::<Vec<_>>()
    };
    let decoders = || Decoders::new(Arc::clone(&engine), files.clone(), 1 << 20);
    let run = paint([1, 1], decoders(), 0..8);
    assert!(run[0] != run[1], "the zoom has no effect");
    for (frame, expected) in (0..).zip(run) {
        let single = paint([1, 2], decoders().for_single_frames(), frame..frame + 1);
        assert!(single[0] == expected, "frame {frame}");
    }
}
