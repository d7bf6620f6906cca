//! Measures one worker's decoding, compositing and encoding, for `framelane doctor --bench`.

use std::path::Path;
use std::time::{Duration, Instant};

use cluster::model::{Failure, FrameIndex};
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::settings::WorkerSettings;
use super::test_clip::{self, TestClip};
use super::tools::Tools;
use super::{NodeCodecs, golden, trial};
use crate::media::cpu_time;
use crate::output::VideoCodec;
use crate::render::planar::PlanarCompositor;
use crate::render::{Backend, Graph, RenderError, Stage};

const TIMEOUT: Duration = Duration::from_secs(300);
/// Width, height and frame count.
const CLIPS: [(u32, u32, u32); 2] = [(1920, 1080, 60), (3840, 2160, 20)];
/// Slow compositors stop early.
const MAX_COMPOSITE_TIME: Duration = Duration::from_secs(2);

/// Seconds per frame.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct Cost {
    /// Elapsed time.
    pub wall: f64,
    /// CPU time.
    pub cpu: f64,
}

/// Decode, composite and encode.
pub type Stages = [Cost; 3];

/// Benchmarks a sandboxed worker at 1080p and 4K.
pub fn run(settings: &WorkerSettings) -> anyhow::Result<[Stages; 2]> {
    trial::run(
        "--bench",
        &WorkerSettings {
            pixels: WorkerSettings::default().pixels,
            ..settings.clone()
        },
        NodeCodecs::default().variable(),
        TIMEOUT,
    )
}

/// `framelane worker --bench`.
pub fn print() -> anyhow::Result<()> {
    trial::respond(|mut tools, directory| {
        CLIPS
            .iter()
            .map(|clip| stages(&mut tools, &directory, *clip))
            .collect::<anyhow::Result<Vec<_>>>()
    })
}

fn stages(
    tools: &mut Tools,
    directory: &Path,
    (width, height, frames): (u32, u32, u32),
) -> anyhow::Result<Stages> {
    let error = |failure: Failure| anyhow::anyhow!(failure.message);
    let engine = tools.engine().map_err(error)?;
    let clip = TestClip::new(VideoCodec::H264, width, height)?;

    let timer = Timer::start();
    let segment = clip.encode(&*engine, 0..frames.into(), directory)?;
    let encode = timer.per_frame(frames);
    let file = clip.join(&*engine, &[segment], frames.into(), directory)?;

    let timer = Timer::start();
    let mut decoder = test_clip::open(&*engine, &file)?;
    for index in 0..frames {
        decoder.frame(index.into())?;
    }
    let decode = timer.per_frame(frames);
    drop(decoder);

    let url = "https://bench.example.com/clip.mp4";
    let composition = json!({"width": width, "height": height, "frame_rate": 30, "elements": [
        {"type": "text", "text": "Benchmark", "duration": 2, "font_size": height / 10},
        {"type": "video", "source_url": url, "width": "40%", "height": "40%", "z_rotation": 7},
        {"type": "video", "source_url": url, "contrast": 20, "saturation": 20},
    ]});
    let plan = golden::plan(
        tools,
        directory,
        &composition.to_string(),
        &std::fs::read(&file)?,
    )
    .map_err(error)?;
    let mut stage = Stage::new(
        tools.text(&[]).map_err(error)?,
        &plan.timeline,
        &[file],
        u64::MAX,
    );
    let mut planar = PlanarCompositor::new(u64::MAX);
    let has_gpu = tools.backend() == Backend::Gpu;
    let decoded = clip.frame(0);
    let mut draw = |index: u32| -> Result<(), RenderError> {
        let scene = plan.timeline.evaluate(FrameIndex(index.into())).scene;
        stage.begin_frame();
        let layers = scene
            .layers()
            .map(|layer| stage.picture(&scene, layer, |_| Ok(decoded.clone())));
        let layers = layers.collect::<Result<Vec<_>, RenderError>>()?;
        let graph = Graph::whole(&scene, &layers);
        if has_gpu || planar.draw(&graph, &layers)?.is_none() {
            tools.compositor()?.draw_i420(&graph, &layers)?;
        }
        Ok(())
    };
    // The first frame compiles shaders.
    draw(0)?;
    let (timer, mut count) = (Timer::start(), 0);
    while count == 0 || count + 1 < frames && timer.wall.elapsed() < MAX_COMPOSITE_TIME {
        count += 1;
        draw(count)?;
    }
    Ok([decode, timer.per_frame(count), encode])
}

struct Timer {
    wall: Instant,
    cpu: Duration,
}

impl Timer {
    fn start() -> Self {
        Self {
            wall: Instant::now(),
            cpu: cpu_time::process(),
        }
    }

    fn per_frame(self, frames: u32) -> Cost {
        Cost {
            wall: (self.wall.elapsed() / frames).as_secs_f64(),
            cpu: (cpu_time::process().saturating_sub(self.cpu) / frames).as_secs_f64(),
        }
    }
}
