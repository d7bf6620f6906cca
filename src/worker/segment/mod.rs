//! The segment task: evaluate, decode, draw, encode. Decoding runs ahead on the engine's
//! threads and encoding on the encoder's; this thread only hands pictures over, so that what
//! it costs is what it draws.

mod cutouts;
mod decoder_cache;
mod decoders;
mod painter;
#[cfg(test)]
mod tests;
mod writer;

use std::path::PathBuf;
use std::sync::Arc;

use cluster::model::{Failure, FrameIndex, FrameRange};

use super::child::Run;
use super::damage::Damage;
use super::failure;
use super::finish::read_plan;
use super::frames::FrameDigests;
use super::memory::Budget;
use super::order::{Made, SegmentsOrder};
use super::prepare::Known;
use super::stages::StageTimes;
use super::tools::{Font, Tools};
use crate::composition::Named;
use crate::media::{CodecFrames, EncodeSettings, Frame, ImageSettings};
use crate::output::{Container, Holds};
use crate::plan::Plan;
use crate::render::path::PathCounts;
use crate::render::text::TextEngine;
use crate::render::{GpuTraffic, Stage};
use crate::timeline::Timeline;
pub(crate) use decoder_cache::DecoderCache;
use decoders::Decoders;
use painter::Painter;
use writer::Writer;

/// Longer than a segment, which is then one GOP unless the encoder detects a scene cut.
const DEFAULT_KEYINT: u32 = 10_000;

/// Renders a run of segments, one output each, until it is ordered to stop or all are made.
pub(super) fn segments(tools: &mut Tools, order: &SegmentsOrder, run: &Run) -> Result<(), Failure> {
    let mut plan = read_plan(&order.plan)?;
    plan.timeline.index_spans();
    let engine = tools.engine()?;
    let stage = stage(tools, &plan, order)?;
    let has_partial_sources = tools.has_partial_sources;
    let keeps_digests = tools.settings().frame_digests;
    let pixels = tools.settings().pixels;
    let mut image = image_settings(&plan);
    if let Some(image) = &mut image {
        image.has_thumbnail = !tools.settings().is_one_shot;
    }
    let decoders = Decoders::new(engine.clone(), order.sources.clone(), pixels);
    let mut painter = Painter::new(tools, stage, &plan.timeline, decoders);
    // The frames of earlier tasks belong to no segment.
    CodecFrames::take();
    let mut codec_data: Option<Vec<u8>> = None;
    for (output, &segment) in (0_u32..).zip(&order.segments) {
        if !run.begin(output) {
            return Ok(());
        }
        let index = segment as usize;
        let range = *plan
            .segments
            .get(index)
            .ok_or_else(|| failure::engine(format!("the plan has no segment {segment}")))?;
        let file = order.out.join(format!("segment-{segment:05}.mp4"));
        if plan.reuse.duplicates.contains_key(&index) {
            // The join reads the original instead.
            std::fs::write(&file, "duplicate").map_err(|error| failure::of_io(&error))?;
            run.made(&Made::Segment {
                file,
                paths: PathCounts::default(),
                cpu: StageTimes::default(),
                gpu: GpuTraffic::default(),
            })?;
            continue;
        }
        let mut digests = keeps_digests.then(FrameDigests::default);
        let start = painter.stage_times();
        let writer = Writer {
            engine: &*engine,
            plan: &plan,
            range,
            image,
            file: &file,
            run,
        };
        let encoded = if let Some(copied) = plan.reuse.copies.get(&index) {
            let source = order
                .sources
                .get(copied.source)
                .ok_or_else(|| failure::engine("a copy has no source"))?;
            writer.copy(source, *copied, &mut painter, &mut digests)?
        } else {
            writer.encode(&mut painter, &mut digests)?
        };
        let damage = painter.take_damage();
        // With the whole file, the decoder may recover a frame from an earlier keyframe.
        if has_partial_sources && damage.is_damaged() {
            return Err(failure::engine("a frame of a source is damaged"));
        }
        let carried = damage.append_to(&file);
        let carried = carried.and_then(|()| digests.unwrap_or_default().append_to(&file));
        carried.map_err(|error| failure::of_io(&error))?;
        // What the join would refuse is better found here, where it can be made again.
        let first = codec_data.get_or_insert_with(|| encoded.codec_data.clone());
        if *first != encoded.codec_data {
            return Err(failure::engine("the encoder changed its parameters"));
        }
        let paths = painter.take_paths();
        let cpu = painter.stage_times().since(start);
        let mut gpu = painter.take_traffic();
        gpu.codec_frames = CodecFrames::take();
        run.made(&Made::Segment {
            file,
            paths,
            cpu,
            gpu,
        })?;
    }
    Ok(())
}

/// Draws single frames of `timeline`, whose source `n` is in `files[n]`, as they would go to the encoder; also what of
/// the sources is damaged there.
pub(super) fn single_frames<'a>(
    tools: &'a mut Tools,
    timeline: &'a Timeline,
    text: Arc<TextEngine>,
    files: &[PathBuf],
) -> Result<impl FnMut(u64) -> Result<(Frame, Damage), Failure> + use<'a>, Failure> {
    let stage = cached_stage(tools, text, timeline, files);
    let pixels = tools.settings().pixels;
    let decoders = Decoders::new(tools.engine()?, files.to_vec(), pixels).for_single_frames();
    let mut painter = Painter::new(tools, stage, timeline, decoders);
    Ok(move |frame| {
        let begun = painter.begin(FrameIndex(frame))?;
        Ok((painter.finish(begun)?, painter.take_damage()))
    })
}

/// Draws one frame with the decoders of the previous call, and caches its own. `None`: that failed or met damage,
/// whose concealment depends on what was decoded before, so [`single_frames`] has to decide.
pub(super) fn stepped_frame(
    tools: &mut Tools,
    known: &Known,
    frame: u64,
) -> Option<(Frame, Damage)> {
    let cache = tools.caches.decoders.clone();
    let stage = cached_stage(
        tools,
        Arc::clone(&known.text),
        &known.timeline,
        &known.files,
    );
    let decoders = Decoders::new(
        tools.engine().ok()?,
        known.files.clone(),
        tools.settings().pixels,
    );
    let decoders = decoders.resumed(&cache, &known.media);
    let mut painter = Painter::new(tools, stage, &known.timeline, decoders);
    let begun = painter.begin(FrameIndex(frame)).ok()?;
    let drawn = painter.finish(begun).ok()?;
    let damage = painter.take_damage();
    (!damage.is_damaged()).then(|| {
        painter.into_decoders().suspend(&cache, &known.media);
        (drawn, damage)
    })
}

/// What draws the plan's texts and opens its stills.
fn stage(tools: &mut Tools, plan: &Plan, order: &SegmentsOrder) -> Result<Stage, Failure> {
    let fonts: Vec<_> = plan
        .fonts
        .iter()
        .zip(&order.fonts)
        .map(|(font, file)| Font {
            url: &font.url,
            file,
            path: "elements",
        })
        .collect();
    let text = tools.text(&fonts)?;
    Ok(cached_stage(tools, text, &plan.timeline, &order.sources))
}

/// A stage that shares the worker's decoded stills.
fn cached_stage(
    tools: &Tools,
    text: Arc<TextEngine>,
    timeline: &Timeline,
    files: &[PathBuf],
) -> Stage {
    let mut stage = Stage::new(text, timeline, files, tools.settings().pixels);
    if let Some(bytes) = Budget(tools.settings().memory).stills() {
        stage = stage.with_stills_kept(usize::try_from(bytes).unwrap_or(usize::MAX));
    }
    stage.with_still_cache(tools.caches.stills.clone())
}

/// How the frame of a PNG or JPEG render is encoded.
pub(super) fn image_settings(plan: &Plan) -> Option<ImageSettings> {
    let composition = &plan.timeline.composition;
    let format = composition.output_format;
    let jpeg_quality = (format == Container::Jpg).then(|| composition.encoding.jpeg_quality());
    let settings = ImageSettings {
        jpeg_quality,
        has_thumbnail: false,
    };
    (format.facts().holds == Holds::Still).then_some(settings)
}

/// How a segment is encoded. Nothing in it depends on the other segments, so edits elsewhere keep its cache key.
pub(super) fn encode_settings(plan: &Plan, segment: FrameRange) -> EncodeSettings {
    let encoding = &plan.timeline.composition.encoding;
    let (width, height) = plan.output_size();
    EncodeSettings {
        coding: plan.timeline.composition.coding(),
        width,
        height,
        rate: plan.timeline.composition.frame_rate,
        crf: encoding.constant_rate_factor(),
        preset: encoding.speed.name().to_owned(),
        kbps: encoding.video_bitrate,
        keyframe_interval: encoding.keyframe_interval.unwrap_or(DEFAULT_KEYINT).max(1),
        frames: segment.count(),
        threads: plan.encoder_threads(),
    }
}
