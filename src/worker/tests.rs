//! Whole tasks with the synthetic engine, whose pictures carry their own index: what was
//! asked of the child, and what it made of it.

#[cfg(feature = "gst")]
mod fallbacks;

use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use actors::protocol::FromWorker;
use cluster::model::{Digest, Failure, FrameRate, ObjectKey, ObjectRef};
use serde_json::json;

use super::child::Run;
use super::order::{self, Envelope, FetchedSource, Made, Order, PrepareOrder, SegmentsOrder};
use super::settings::WorkerSettings;
use super::tools::Tools;
use crate::composition::{Composition, Json, Limits, validate};
use crate::media::synthetic::{SyntheticEngine, SyntheticFile, SyntheticSource};
use crate::plan::{CutSettings, Plan};

struct Bench {
    directory: tempfile::TempDir,
    tools: Tools,
    sources: Vec<PathBuf>,
    messages: Arc<Mutex<Vec<FromWorker>>>,
    run: Run,
}

impl Bench {
    fn new() -> Self {
        let messages = Arc::new(Mutex::new(Vec::new()));
        Self {
            directory: tempfile::tempdir().unwrap(),
            tools: Tools::with_engine(&WorkerSettings::default(), Ok(Arc::new(SyntheticEngine))),
            sources: Vec::new(),
            run: Run::collecting(Arc::clone(&messages)),
            messages,
        }
    }

    fn path(&self) -> &Path {
        self.directory.path()
    }

    fn work(&mut self, order: &Order) -> Result<Vec<Made>, Failure> {
        self.send(&Envelope::new(order.clone()))
    }

    fn work_in(&mut self, workspace: &str, order: Order) -> Result<Vec<Made>, Failure> {
        self.send(&Envelope {
            workspace: Some(workspace.to_owned()),
            ..Envelope::new(order)
        })
    }

    fn send(&mut self, envelope: &Envelope) -> Result<Vec<Made>, Failure> {
        let bytes = order::encode(envelope).unwrap();
        self.tools.carry_out(&bytes, &self.run)?;
        let messages = std::mem::take(&mut *self.messages.lock().unwrap());
        Ok(messages
            .iter()
            .map(|message| match message {
                FromWorker::Output { body, .. } => order::decode(body).unwrap(),
                other => panic!("{other:?} is no output"),
            })
            .collect())
    }

    /// A source of `rate` frames a second and 64 × 64 pixels for every file of `composition` that is missing.
    fn prepare(
        &mut self,
        composition: &Composition,
        rate: u32,
        segment_frames: u32,
    ) -> Result<Plan, Failure> {
        let mut sources = Vec::new();
        for (index, used) in composition.source_urls().into_iter().enumerate() {
            let file = self.path().join(format!("source-{index}"));
            let source = SyntheticSource {
                width: 64,
                height: 64,
                rate: FrameRate::new(rate, 1).unwrap(),
                frames: u64::from(rate) * 4,
                samples: 0,
            };
            if !file.is_file() {
                source.write(&file).unwrap();
            }
            let object = ObjectRef {
                key: ObjectKey(format!("sources/{index}")),
                sha256: Digest([u8::try_from(index).unwrap(); 32]),
                size: 1,
            };
            self.sources.push(file.clone());
            sources.push(FetchedSource {
                identity: None,
                speech: Default::default(),
                url: used.url,
                path: used.path,
                kind: used.kind,
                object,
                file,
            });
        }
        let order = Order::Prepare(PrepareOrder {
            is_transcription: false,
            composition: composition.clone(),
            sources,
            cuts: CutSettings {
                segment_frames,
                segment_pixels: u64::MAX,
                encoder_threads: 0,
                parallel_audio: false,
            },
            max_duration: Limits::default().duration,
            max_render_pixels: Limits::default().render_pixels,
            out: self.path().to_owned(),
        });
        let made = self.work(&order)?;
        let [Made::Plan { plan, .. }] = made.as_slice() else {
            panic!("prepare made {made:?}");
        };
        Ok(Plan::from_bytes(&std::fs::read(plan).unwrap()).unwrap())
    }

    /// The indices of the source frames that a run of segments shows, a list a segment.
    fn render(&mut self, segments: &[u32]) -> Result<Vec<Vec<u64>>, Failure> {
        let made = self.work(&Order::Segments(SegmentsOrder {
            plan: self.path().join("plan.bin"),
            sources: self.sources.clone(),
            fonts: Vec::new(),
            segments: segments.to_vec(),
            out: self.path().to_owned(),
        }))?;
        let plan = crate::finish::read_plan(&self.path().join("plan.bin"))?;
        let originals = (0..made.len()).map(|index| {
            plan.reuse
                .duplicates
                .get(&index)
                .map_or(index, |first| *first)
        });
        Ok(originals
            .map(|index| match &made[index] {
                Made::Segment { file, .. } => SyntheticFile::read(file).unwrap().indices,
                other => panic!("{other:?} is no segment"),
            })
            .collect())
    }
}

fn valid(composition: &serde_json::Value) -> Composition {
    let json = Json::parse(composition.to_string().as_bytes()).unwrap();
    match validate(&json, &Limits::default()) {
        Ok((composition, _)) => composition,
        Err(violations) => panic!("{violations:#?}"),
    }
}

fn video(url: &str) -> serde_json::Value {
    json!({"type": "video", "source_url": url, "in_point": 0.5, "out_point": 3.5})
}

/// Three seconds of a clip from 0.5 s on, with text at the bottom edge for the first one.
fn titled(rate: u32) -> Composition {
    valid(&json!({
        "width": 64, "height": 64, "duration": 3, "frame_rate": rate,
        "elements": [
            video("http://host/a.mp4"),
            {"type": "text", "text": "Hi", "duration": 1, "font_size": 12,
             "y": "100%", "y_anchor": "100%"},
        ]
    }))
}

#[test]
fn any_cut_shows_the_same_source_frames() {
    for (source, output) in [(30, 30), (25, 30), (60, 25), (24, 30)] {
        let want: Vec<u64> = (0..output * 3)
            .map(|n| u64::from((output + 2 * n) * source / (2 * output)))
            .collect();
        for segment_frames in [1, 7, 20, 1000] {
            let mut bench = Bench::new();
            let plan = bench
                .prepare(&titled(output), source, segment_frames)
                .unwrap();
            let all: Vec<u32> = (0..u32::try_from(plan.segments.len()).unwrap()).collect();
            let got = bench.render(&all).unwrap().concat();
            assert_eq!(got, want, "{source} → {output} in {segment_frames}s");
        }
    }
}

#[test]
fn a_run_may_begin_anywhere_and_even_go_back() {
    let mut bench = Bench::new();
    bench.prepare(&titled(30), 30, 30).unwrap();
    let whole = bench.render(&[0, 1, 2]).unwrap();
    assert_eq!(bench.render(&[2]).unwrap(), [whole[2].clone()]);
    assert_eq!(
        bench.render(&[1, 0]).unwrap(),
        [whole[1].clone(), whole[0].clone()]
    );
}

#[test]
fn a_decoded_image_serves_later_runs_of_its_workspace_until_it_expires() {
    let mut bench = Bench::new();
    let file = bench.path().join("source-0");
    let white = crate::render::rgba_frame(8, 8, vec![255; 256]);
    let png = crate::media::stills::png(&white, true).unwrap();
    std::fs::write(&file, &png).unwrap();
    let composition = valid(&json!({
        "width": 64, "height": 64, "duration": 1,
        "elements": [{"type": "image", "source_url": "http://host/a.png", "duration": 1}]
    }));
    bench.prepare(&composition, 30, 30).unwrap();
    let renders = |bench: &mut Bench, workspace: &str| {
        let order = Order::Segments(SegmentsOrder {
            plan: bench.path().join("plan.bin"),
            sources: bench.sources.clone(),
            fonts: Vec::new(),
            segments: vec![0],
            out: bench.path().to_owned(),
        });
        bench.work_in(workspace, order).is_ok()
    };
    // Without the file, only a cached image renders.
    let cache_and_remove = |bench: &mut Bench| {
        std::fs::write(&file, &png).unwrap();
        assert!(renders(bench, "a"));
        std::fs::remove_file(&file).unwrap();
        assert!(renders(bench, "a"));
    };
    cache_and_remove(&mut bench);
    assert!(!renders(&mut bench, "b"));
    assert!(!renders(&mut bench, "a"));

    cache_and_remove(&mut bench);
    let _expiry = bench.tools.caches.start_expiry(Duration::ZERO).unwrap();
    let deadline = Instant::now() + Duration::from_secs(60);
    while renders(&mut bench, "a") {
        assert!(Instant::now() < deadline, "the image did not expire");
    }
}

#[cfg(feature = "gst")]
#[test]
fn a_decoder_serves_later_previews_of_its_workspace_until_it_expires() {
    use crate::composition::time::MediaTime;

    let mut bench = Bench::new();
    let engine = Arc::new(crate::media::gst::GstEngine::new().unwrap());
    bench.tools = Tools::with_engine(&WorkerSettings::default(), Ok(engine));
    let file = bench.path().join("clip");
    let composition = valid(
        &json!({"width": 64, "height": 64, "elements": [{"type": "video", "source_url": "http://host/a"}]}),
    );
    let object = ObjectRef {
        key: ObjectKey(String::new()),
        sha256: Digest([0; 32]),
        size: 1,
    };
    let source = FetchedSource::new(
        composition.source_urls().remove(0),
        (object, None),
        file.clone(),
    );
    let draws = |bench: &mut Bench, workspace: &str, tenths| {
        let order = json!({"composition": composition, "sources": [source], "max_duration": MediaTime::new(60, 1),
            "max_render_pixels": u64::MAX, "at": [MediaTime::new(tenths, 10)], "as_jpeg": true, "out": bench.path(),
            "is_spread": false, "with_checkerboard": false, "with_layout": false, "is_proof": false, "placeholders": [], "frames_done": 0});
        let order = Order::Preview(serde_json::from_value(order).unwrap());
        bench.work_in(workspace, order).is_ok()
    };
    // Without the file, only an open decoder gives frames.
    let cache_and_remove = |bench: &mut Bench| {
        std::fs::write(&file, include_bytes!("../../tests/media/bigbuckbunny.mp4")).unwrap();
        assert!(draws(bench, "a", 1));
        std::fs::remove_file(&file).unwrap();
        assert!(draws(bench, "a", 1) && draws(bench, "a", 3));
    };
    cache_and_remove(&mut bench);
    assert!(!draws(&mut bench, "b", 3));
    assert!(!draws(&mut bench, "a", 3));

    cache_and_remove(&mut bench);
    let _expiry = bench.tools.caches.start_expiry(Duration::ZERO).unwrap();
    let deadline = Instant::now() + Duration::from_secs(60);
    while draws(&mut bench, "a", 3) {
        assert!(Instant::now() < deadline, "the decoder did not expire");
    }
}

#[test]
fn prepare_names_the_element_whose_source_is_not_media() {
    let mut bench = Bench::new();
    let composition = valid(&json!({
        "width": 64, "height": 64, "duration": 1,
        "elements": [
            {"type": "text", "text": "a", "duration": 1},
            {"type": "image", "id": "i", "source_url": "http://host/a.png", "duration": 1},
        ]
    }));
    let failure = bench.prepare(&composition, 30, 0).unwrap_err();
    assert_eq!(failure.code, "invalid_source");
    assert_eq!(failure.path.as_deref(), Some("elements[1].source_url"));
    assert!(failure.permanent);
}

#[test]
fn a_source_that_breaks_while_rendering_is_named() {
    let mut bench = Bench::new();
    bench.prepare(&titled(30), 30, 0).unwrap();
    std::fs::write(&bench.sources[0], "torn").unwrap();
    let failure = bench.render(&[0]).unwrap_err();
    assert_eq!(failure.code, "invalid_source");
    assert_eq!(failure.path.as_deref(), Some("elements[0].source_url"));
}

#[test]
fn the_plan_says_what_the_coordinator_and_the_client_need() {
    let mut bench = Bench::new();
    let plan = bench.prepare(&titled(30), 30, 30).unwrap();
    assert_eq!(plan.timeline.frames, 90);
    assert_eq!(plan.segments.len(), 3);
    let findings = std::fs::read(bench.path().join("findings.json")).unwrap();
    let findings: crate::plan::Findings = serde_json::from_slice(&findings).unwrap();
    assert_eq!(
        (findings.frames, findings.width, findings.height),
        (90, 64, 64)
    );
}
