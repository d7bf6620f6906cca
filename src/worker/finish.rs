//! The join task.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread;
use std::time::{Duration, Instant};

use cluster::model::Failure;

use super::child::Run;
use super::damage::Damage;
use super::ducking;
use super::failure;
use super::frames::FrameDigests;
use super::loudness;
use super::order::{JoinOrder, Made};
use super::scratch::bytes_in;
use super::tools::Tools;
use crate::composition::Warning;
use crate::media::{JoinSettings, MediaEngine};
use crate::output::{Container, Holds};
use crate::plan::Plan;

/// Time between two looks at how far a library has written.
const MEASURE_EVERY: Duration = Duration::from_millis(500);

/// Reads a plan object.
pub(super) fn read_plan(file: &Path) -> Result<Plan, Failure> {
    let bytes = fs::read(file).map_err(|error| failure::of_io(&error))?;
    Plan::from_bytes(&bytes).map_err(|error| failure::of_plan(&error))
}

/// Joins segments and sound into the published file, and looks at what came of it.
pub(super) fn join(tools: &Tools, order: &JoinOrder, run: &Run) -> Result<(), Failure> {
    if !run.begin(0) {
        return Ok(());
    }
    let began = Instant::now();
    let plan = read_plan(&order.plan)?;
    let originals = &plan.reuse.duplicates;
    let segments = (0..order.segments.len())
        .filter_map(|index| order.segments.get(*originals.get(&index).unwrap_or(&index)));
    let order = &JoinOrder {
        segments: segments.cloned().collect(),
        ..order.clone()
    };
    let mut warnings = damage_warnings(order, &plan)?;
    let composition = &plan.timeline.composition;
    let (rate, container) = (composition.frame_rate, composition.output_format);
    let settings = JoinSettings {
        container,
        coding: composition.coding(),
        jpeg_quality: composition.encoding.jpeg_quality(),
        frames: plan.timeline.frames,
        rate,
        samples: order.audio.as_ref().map(|_| plan.timeline.output_samples()),
    };
    let file = order.out.join(format!("output.{}", container.facts().name));
    let engine = tools.engine()?;
    while_measured(&order.out, run, || {
        engine.join(&order.segments, order.audio.as_deref(), &settings, &file)
    })
    .map_err(|error| failure::of_media(&error, None))?;
    check(engine.as_ref(), &file, &plan)?;
    if let Some(audio) = &order.audio {
        let stuck = ducking::warnings(audio, &plan.timeline);
        warnings.extend(stuck.map_err(|error| failure::of_io(&error))?);
    }
    if composition.encoding.loudness.is_some() {
        let missed = loudness::warning(order.audio.as_deref());
        warnings.extend(missed.map_err(|error| failure::of_io(&error))?);
    }
    let mut digests = FrameDigests::default();
    for segment in &order.segments {
        let read = digests.read_from(segment);
        read.map_err(|error| failure::of_io(&error))?;
    }
    let digests = digests.hex();
    let frames = order.out.join("frames.json");
    if !digests.is_empty() {
        let json =
            serde_json::to_vec(&digests).map_err(|error| failure::engine(error.to_string()))?;
        fs::write(&frames, json).map_err(|error| failure::of_io(&error))?;
    }
    let thumbnail = if tools.settings().is_one_shot {
        None
    } else {
        thumbnail(engine.as_ref(), &file, order, &plan)?
    };
    run.made(&Made::Artifact {
        thumbnail,
        file,
        frames: (!digests.is_empty()).then_some(frames),
        warnings,
        join_millis: u64::try_from(began.elapsed().as_millis()).unwrap_or(u64::MAX),
    })
}

/// Judges the damage that the segments and the audio carry. They are cached with it, so `allow` is in no cache key.
fn damage_warnings(order: &JoinOrder, plan: &Plan) -> Result<Vec<Warning>, Failure> {
    let originals = &plan.reuse.duplicates;
    let mut damage = Damage::default();
    for (index, part) in order.segments.iter().chain(&order.audio).enumerate() {
        let found = Damage::of(part).map_err(|error| failure::of_io(&error))?;
        let ranges = originals
            .get(&index)
            .and_then(|original| plan.segments.get(*original).zip(plan.segments.get(index)));
        damage.extend(&match ranges {
            Some((original, duplicate)) => {
                found.moved(plan, duplicate.start.saturating_sub(original.start))
            }
            None => found,
        });
    }
    let mut warnings = damage.warnings(&plan.timeline);
    let judged = plan.timeline.check_warnings(&mut warnings);
    judged.map_err(|error| failure::permanent(&error.code, error.message, Some(&error.path)))?;
    Ok(warnings)
}

/// Writes the thumbnail. A node may lack the decoder of a codec that it encodes; that does not fail the render.
fn thumbnail(
    engine: &dyn MediaEngine,
    joined: &Path,
    order: &JoinOrder,
    plan: &Plan,
) -> Result<Option<PathBuf>, Failure> {
    let container = plan.timeline.composition.output_format;
    let frame = plan.timeline.thumbnail_frame();
    let jpeg = engine.thumbnail(joined, container, &order.segments, &plan.segments, frame);
    let Ok(Some(jpeg)) =
        jpeg.inspect_err(|error| tracing::warn!(%error, "failed to make the thumbnail"))
    else {
        return Ok(None);
    };
    let file = order.out.join("thumbnail.jpg");
    fs::write(&file, jpeg).map_err(|error| failure::of_io(&error))?;
    Ok(Some(file))
}

/// Does `work`, which reports no progress, while the bytes in the directory it writes to are
/// counted as units.
pub(super) fn while_measured<T>(directory: &Path, run: &Run, work: impl FnOnce() -> T) -> T {
    let meter = run.meter();
    let (done, watched) = mpsc::channel::<()>();
    thread::scope(|scope| {
        scope.spawn(move || {
            while watched.recv_timeout(MEASURE_EVERY) == Err(RecvTimeoutError::Timeout) {
                meter.reach(bytes_in(directory));
            }
        });
        let result = work();
        drop(done);
        result
    })
}

/// Holds the joined file to the plan: every frame there, from 0, at a constant step, and sound where some was mixed.
fn check(engine: &dyn MediaEngine, file: &Path, plan: &Plan) -> Result<(), Failure> {
    let container = plan.timeline.composition.output_format;
    // Pictures alone are written frame by frame and counted there.
    if container == Container::Gif || container.facts().holds == Holds::Still {
        return Ok(());
    }
    let info = engine
        .probe(file)
        .map_err(|error| failure::of_media(&error, None))?;
    let wrong = |what: String| {
        Err(failure::engine(format!(
            "output verification failed: {what}"
        )))
    };
    if plan.timeline.mix().is_some() && info.audio().is_none() {
        return wrong("no audio track".to_owned());
    }
    if container.facts().holds == Holds::Sound {
        return Ok(());
    }
    let Some(video) = &info.video else {
        return wrong("no video track".to_owned());
    };
    let (width, height) = plan.output_size();
    if (video.width, video.height) != (width, height) {
        return wrong(format!(
            "frame size is {}×{}, expected {width}×{height}",
            video.width, video.height
        ));
    }
    let frames = &video.frames;
    if frames.len() != plan.timeline.frames {
        return wrong(format!(
            "found {} frames, expected {}",
            frames.len(),
            plan.timeline.frames
        ));
    }
    let rate = plan.timeline.composition.frame_rate;
    // A container tick each way, and as much again for the probe's rounding.
    let slack = frames.tolerance().saturating_mul(2);
    let step = i128::from(rate.denominator()) * 1_000_000_000;
    for (frame, time) in (0i128..).zip(frames.times()) {
        let due = frame * step / i128::from(rate.numerator());
        if (i128::from(time) - due).abs() > i128::from(slack) {
            return wrong(format!(
                "frame {frame} has PTS {time} ns, expected {due} ns"
            ));
        }
    }
    Ok(())
}
