//! A timed render on all slots.

use std::collections::{BTreeMap, BTreeSet};
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::time::Instant;
use std::{fs, thread};

use anyhow::{Context as _, anyhow, bail};
use cluster::model::{ObjectKey, ObjectRef};
use serde::Serialize;
use serde_json::json;

use super::Trials;
use super::slot::Slot;
use crate::composition::Limits;
use crate::order::{FetchedSource, JoinOrder, Made, Order, PrepareOrder, SegmentsOrder};
use crate::plan::CutSettings;
use crate::scratch::SlotDirs;
use crate::{NodeCodecs, WorkerSettings, finish, golden};

/// The result of [`Trials::render`].
#[derive(Debug, Default, Serialize)]
pub struct Measurement {
    /// The slots that rendered a segment.
    pub slots: usize,
    /// From the start of prepare to the end of the join.
    pub seconds: f64,
    /// The sum of the workers' peak resident memory.
    pub peak_memory_mib: u64,
    /// Decoded frames by implementation.
    pub decoded: BTreeMap<&'static str, u64>,
    /// Encoded frames by implementation.
    pub encoded: BTreeMap<&'static str, u64>,
    /// Submissions to the GPU.
    pub gpu_submits: u64,
    /// The distinct warnings of the workers.
    #[serde(skip)]
    pub warnings: BTreeSet<String>,
    #[serde(skip)]
    pub(super) file: PathBuf,
}

impl Trials {
    /// Renders a title over `source`, with one segment for each of `slots` workers.
    pub fn render(
        &self,
        settings: &WorkerSettings,
        codecs: &NodeCodecs,
        slots: u32,
        source: &Path,
    ) -> anyhow::Result<Measurement> {
        let out = tempfile::tempdir_in(&self.directory)?.keep();
        let prepare = self.prepare_order(source, slots, &out)?;
        let mut workers = self.start(settings, codecs, slots, &out)?;

        let start = Instant::now();
        let Some(Made::Plan { plan, .. }) = workers[0].carry_out(&prepare)?.pop() else {
            bail!("prepare produced no plan");
        };
        let count = finish::read_plan(&plan)
            .map_err(|failure| anyhow!(failure.message))?
            .segments
            .len();
        workers.truncate(count);
        let all = SegmentsOrder {
            plan: plan.clone(),
            sources: vec![source.to_owned()],
            fonts: Vec::new(),
            segments: (0..u32::try_from(count)?).collect(),
            out: out.clone(),
        };
        let mut measurement = Measurement::default();
        let mut segments: Vec<PathBuf> = Vec::new();
        for made in render_segments(&mut workers, &all)? {
            if let Made::Segment { file, gpu, .. } = made {
                segments.push(file);
                add(&mut measurement.decoded, gpu.codec_frames.decoders());
                add(&mut measurement.encoded, gpu.codec_frames.encoders());
                measurement.gpu_submits += gpu.submits;
            }
        }
        // Their names are numbered.
        segments.sort();
        let join = Order::Join(JoinOrder {
            plan,
            segments: segments.clone(),
            audio: None,
            out,
        });
        let Some(Made::Artifact { file, .. }) = workers[0].carry_out(&join)?.pop() else {
            bail!("the join produced no file");
        };
        measurement.seconds = start.elapsed().as_secs_f64();

        measurement.file = file;
        measurement.slots = workers.len();
        measurement.peak_memory_mib =
            workers.iter().filter_map(Slot::peak_memory).sum::<u64>() >> 10;
        for line in workers.iter_mut().flat_map(Slot::stop) {
            measurement
                .warnings
                .extend(actors::worker_warning(&line).map(str::to_owned));
        }
        segments.iter().try_for_each(fs::remove_file)?;
        Ok(measurement)
    }

    /// Workers that all read the trials' directory and write to `out`, so that no file has to be staged.
    fn start(
        &self,
        settings: &WorkerSettings,
        codecs: &NodeCodecs,
        slots: u32,
        out: &Path,
    ) -> anyhow::Result<Vec<Slot>> {
        let settings = WorkerSettings {
            scratch: Some(out.to_owned()),
            // No thumbnail.
            is_one_shot: true,
            ..settings.clone()
        };
        let mut environment = settings.segment_environment();
        environment.push(codecs.variable());
        let start = |index: usize| {
            let directories = SlotDirs::of(out, index);
            fs::create_dir_all(directories.input.parent().unwrap_or(out))?;
            symlink(&self.directory, directories.input)?;
            symlink(out, directories.output)?;
            Slot::start(index, &environment)
                .with_context(|| format!("slot {index} failed to start"))
        };
        (0..slots.max(1) as usize).map(start).collect()
    }

    fn prepare_order(&self, source: &Path, slots: u32, out: &Path) -> anyhow::Result<Order> {
        // The grade keeps the frames on the GPU: the CPU would draw a title alone.
        let request = json!({"width": self.scope.width, "height": self.scope.height, "frame_rate": 30, "elements": [
            {"type": "text", "text": "Qualification", "duration": "end", "font_size": self.scope.height / 10},
            {"type": "video", "source_url": "https://qualify.example.com/clip.mp4", "contrast": 10},
        ]});
        let composition = golden::composition(&request.to_string())
            .map_err(|failure| anyhow!(failure.message))?;
        let used = composition
            .source_urls()
            .pop()
            .context("the composition has no source")?;
        let (sha256, size) = crate::store::hash_file(source)?;
        let key = ObjectKey("qualify/clip.mp4".to_owned());
        let object = ObjectRef { key, sha256, size };
        let limits = Limits::default();
        Ok(Order::Prepare(PrepareOrder {
            composition,
            sources: vec![FetchedSource::new(used, (object, None), source.to_owned())],
            cuts: CutSettings {
                segment_frames: self.scope.frames().div_ceil(slots.max(1)),
                segment_pixels: u64::MAX,
                encoder_threads: 0,
                parallel_audio: false,
            },
            max_duration: limits.duration,
            max_render_pixels: limits.render_pixels,
            is_transcription: false,
            out: out.to_owned(),
        }))
    }
}

/// Deals the segments of `all` to the workers, which render concurrently.
fn render_segments(workers: &mut [Slot], all: &SegmentsOrder) -> anyhow::Result<Vec<Made>> {
    let count = workers.len();
    thread::scope(|scope| {
        let mut threads = Vec::new();
        for (index, worker) in workers.iter_mut().enumerate() {
            let order = Order::Segments(SegmentsOrder {
                segments: all
                    .segments
                    .iter()
                    .copied()
                    .skip(index)
                    .step_by(count)
                    .collect(),
                ..all.clone()
            });
            threads.push(scope.spawn(move || worker.carry_out(&order)));
        }
        let mut made: Vec<Made> = Vec::new();
        for thread in threads {
            made.extend(
                thread
                    .join()
                    .map_err(|_| anyhow!("a slot's thread panicked"))??,
            );
        }
        Ok(made)
    })
}

fn add(
    totals: &mut BTreeMap<&'static str, u64>,
    counts: impl Iterator<Item = (&'static str, u64)>,
) {
    for (implementation, frames) in counts {
        *totals.entry(implementation).or_default() += frames;
    }
}
