//! The audio task, and the auxiliary tasks that mix and encode its chunks.

use std::fs::File;
use std::io::{BufWriter, Seek, SeekFrom};
use std::path::PathBuf;

use cluster::model::Failure;

use super::child::Run;
use super::damage::Damage;
use super::finish::{read_plan, while_measured};
use super::order::{AudioOrder, AudioStep, Made};
use super::tools::Tools;
use super::{ducking, failure, loudness};
use crate::media::chunks::{self, Assembly, SAMPLE_BYTES};
use crate::media::{DamagedClip, MediaError, MixReport};
use crate::plan::Plan;
use crate::timeline::SAMPLE_RATE;

/// Mixes and encodes the output's audio.
pub(super) fn audio(tools: &Tools, order: &AudioOrder, run: &Run) -> Result<(), Failure> {
    if !run.begin(0) {
        return Ok(());
    }
    let plan = read_plan(&order.plan)?;
    let Some(mix) = plan.timeline.mix() else {
        return Err(failure::engine("the timeline has no audio to mix"));
    };
    let file = order.out.join("audio.mp4");
    if let Some(clip) = plan.copied_audio()
        && let Some(source) = order.sources.get(clip.source)
    {
        let engine = tools.engine()?;
        let copied = while_measured(&order.out, run, || {
            engine.copy_audio(source, &clip, plan.timeline.output_samples(), &file)
        });
        if copied.map_err(|error| of_mix(&error, &plan))? {
            return run.made(&Made::Audio { file });
        }
    }
    let engine = tools.engine()?;
    let window = plan.timeline.audio_window();
    let mut progress = |done: u64| run.reach(done);
    let report = engine.mix(&mix, window, &order.sources, &file, &mut progress);
    let report = report.map_err(|error| of_mix(&error, &plan))?;
    finish(&plan, report, file, run)
}

/// Carries out one step of audio in chunks.
pub(super) fn step(
    tools: &Tools,
    order: &AudioOrder,
    step: AudioStep,
    run: &Run,
) -> Result<(), Failure> {
    if !run.begin(0) {
        return Ok(());
    }
    let plan = read_plan(&order.plan)?;
    let mix = plan
        .timeline
        .mix()
        .ok_or_else(|| failure::engine("the timeline has no audio to mix"))?;
    let file = order.out.join("audio.mp4");
    let of_engine = |error| failure::of_media(&error, None);
    let engine = tools.engine()?;
    let engine = engine.audio_chunks().map_err(of_engine)?;
    let progress = |_| run.advance(1);
    match step {
        AudioStep::Mix(index) => {
            let range = mix.mix_ranges().into_iter().nth(index);
            let chunk =
                mix.chunk(range.ok_or_else(|| {
                    failure::engine(format!("the plan has no audio chunk {index}"))
                })?);
            let write = || {
                // The summary follows the samples.
                let mut pcm = File::create(&file)?;
                let mut summary = BufWriter::new(File::create(&file)?);
                summary.seek(SeekFrom::Start(
                    (chunk.stored().end - chunk.stored().start) * SAMPLE_BYTES,
                ))?;
                engine.mix_chunk(&chunk, &order.sources, &mut pcm, &mut summary, &progress)
            };
            write().map_err(|error| of_mix(&error, &plan))?;
            run.made(&Made::Auxiliary {
                file,
                is_partial: false,
            })
        }
        AudioStep::Encode(encode, pcm) => {
            engine
                .encode_chunk(&encode, &pcm, &file, &progress)
                .map_err(|error| of_mix(&error, &plan))?;
            run.made(&Made::Auxiliary {
                file,
                is_partial: false,
            })
        }
        AudioStep::Assemble { summaries, encoded } => {
            let summaries: Vec<_> = mix.mix_ranges().into_iter().zip(summaries).collect();
            let find = |wanted: &_| {
                Ok(encoded
                    .iter()
                    .find(|(encode, _)| encode == wanted)
                    .map(|(_, file)| file.clone()))
            };
            match chunks::assemble(&mix, &summaries, &mix.encode_ranges(), find, &progress)
                .map_err(of_engine)?
            {
                Assembly::Needs(encodes) => run.made(&Made::EncodesNeeded(encodes)),
                Assembly::Ready(chunks, report) => {
                    engine
                        .concatenate(&chunks, &file, &progress)
                        .map_err(of_engine)?;
                    finish(&plan, report, file, run)
                }
            }
        }
    }
}

/// Adds the warnings to the encoded audio, and reports it.
fn finish(plan: &Plan, report: MixReport, file: PathBuf, run: &Run) -> Result<(), Failure> {
    let audible = plan.timeline.heard_elements();
    let mut damage = Damage::default();
    for DamagedClip { clip, from, to } in report.damaged {
        if let Some(element) = audible.get(clip) {
            damage.add(*element, nanos(from), nanos(to));
        }
    }
    damage
        .append_to(&file)
        .map_err(|error| failure::of_io(&error))?;
    ducking::record(&file, &report.stuck).map_err(|error| failure::of_io(&error))?;
    if let (Some(target), Some(measured)) =
        (plan.timeline.composition.encoding.loudness, report.loudness)
    {
        loudness::record(&file, target, measured).map_err(|error| failure::of_io(&error))?;
    }
    run.made(&Made::Audio { file })
}

/// Samples of a mix as nanoseconds of the output.
fn nanos(samples: u64) -> i64 {
    let scaled = u128::from(samples) * 1_000_000_000 / u128::from(SAMPLE_RATE);
    i64::try_from(scaled).unwrap_or(i64::MAX)
}

/// The mix does not report which clip was at fault: it is named where there is only one.
fn of_mix(error: &MediaError, plan: &Plan) -> Failure {
    let mut audible = plan.timeline.composition.elements.iter().filter(|element| {
        element.gain() > 0.0
            && plan
                .timeline
                .source_of(element.index)
                .is_some_and(|(_, info)| info.audio().is_some())
    });
    let first = audible.next();
    let path = match (first, audible.next()) {
        (Some(only), None) => format!("{}.source_url", only.path()),
        _ => "elements".to_owned(),
    };
    failure::of_media(error, Some(&path))
}
