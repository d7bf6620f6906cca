//! The timeline's audio as one chunk: mixed straight into the encoder, unless it is normalised.

use std::cell::{Cell, RefCell};
use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::ops::Range;
use std::path::{Path, PathBuf};

use framelane_composition::output::SoundCodec;
use framelane_types::disk_space::DiskSpace;

use super::GstEngine;
use super::audio_chunks::{encode_from, write_limited};
use super::mixer::Mixer;
use super::scratch::Scratch;
use super::sound_writer::SoundWriter;
use crate::chunks::{self, Assembly, ChunkEngine, Encode, Progress, SAMPLE_BYTES, summary};
use crate::sound::loudness::Gain;
use crate::{DamagedClip, MediaError, MixClip, MixPlan, MixReport};

/// Mixes `plan` into a file at `out`.
pub(super) fn mix(
    engine: &GstEngine,
    plan: &MixPlan,
    files: &[PathBuf],
    out: &Path,
    progress: &mut dyn FnMut(u64),
) -> Result<MixReport, MediaError> {
    let progress = RefCell::new(progress);
    let work = Cell::new(0_u64);
    let advance = |samples| {
        work.set(work.get() + samples);
        let work = u128::from(work.get());
        let total = u128::from(plan.samples);
        // The number of passes is unknown, so their progress approaches the total without stalling.
        let done = plan
            .loudness
            .map_or(work.min(total), |_| total * work / (work + total));
        progress.borrow_mut()(u64::try_from(done).unwrap_or(0));
    };
    if plan.loudness.is_none() {
        let is_joint = plan.codec == SoundCodec::Aac
            && has_equal_channels(engine, &plan.clips, 0..plan.samples, files, &advance)?;
        let encode = Encode::new(plan, 0..plan.samples, None).with_equal_channels(is_joint);
        return stream(engine, plan, files, &encode, out, &advance);
    }
    let (report, _) = normalize(engine, plan, files, out, &advance)?;
    progress.borrow_mut()(plan.samples);
    Ok(report)
}

/// Writes the samples `window` of `plan` to `out`. The gain is that of the whole mix, so a quiet part stays quiet.
pub(super) fn mix_window(
    engine: &GstEngine,
    plan: &MixPlan,
    window: &Range<u64>,
    files: &[PathBuf],
    out: &Path,
    report_steps: &mut dyn FnMut(u64),
) -> Result<MixReport, MediaError> {
    let report_steps = RefCell::new(report_steps);
    let steps = Cell::new(0_u64);
    let step = |_: u64| {
        steps.set(steps.get() + 1);
        report_steps.borrow_mut()(steps.get());
    };
    let progress: Progress<'_> = &step;
    let (whole, gain) = match plan.loudness {
        Some(_) => normalize(engine, plan, files, out, progress)?,
        // A part cannot tell whether ducking ever changes.
        None => (MixReport::default(), None),
    };
    let chunk = plan.chunk_around(window);
    let mut mixer = Mixer::new(&chunk.clips, chunk.mixed.clone(), files, engine.stall)?;
    let encode = Encode {
        is_last: true,
        is_joint_stereo: plan.codec == SoundCodec::Aac
            && has_equal_channels(engine, &chunk.clips, chunk.mixed.clone(), files, progress)?,
        ..Encode::new(plan, 0..window.end - window.start, None)
    };
    let writer = SoundWriter::create(&encode, out, engine.stall)?;
    let next = || mixer.next();
    write_limited(
        writer,
        window,
        gain.as_ref(),
        chunk.mixed.start,
        next,
        progress,
    )?;
    let in_output = |sample: u64| sample.min(window.end).saturating_sub(window.start);
    let mut damaged = Vec::new();
    for (&clip, found) in chunk.indices.iter().zip(mixer.take_findings()) {
        damaged.extend(found.damaged.into_iter().map(|(from, to)| DamagedClip {
            clip,
            from: in_output(from),
            to: in_output(to),
        }));
    }
    damaged.retain(|damage| damage.from < damage.to);
    Ok(MixReport { damaged, ..whole })
}

/// Reads ahead of an encoder that gets the mix as it is made. Noise removal is costly, and treats equal channels alike.
fn has_equal_channels(
    engine: &GstEngine,
    clips: &[MixClip],
    range: Range<u64>,
    files: &[PathBuf],
    progress: Progress<'_>,
) -> Result<bool, MediaError> {
    let clips = Vec::from_iter(clips.iter().map(|clip| MixClip {
        denoise: None,
        ..clip.clone()
    }));
    Mixer::new(&clips, range, files, engine.stall)?.has_equal_channels(|| progress(1))
}

fn stream(
    engine: &GstEngine,
    plan: &MixPlan,
    files: &[PathBuf],
    encode: &Encode,
    out: &Path,
    progress: Progress<'_>,
) -> Result<MixReport, MediaError> {
    let mut mixer = Mixer::new(&plan.clips, 0..plan.samples, files, engine.stall)?;
    encode_from(encode, || mixer.next(), out, engine.stall, progress)?;
    Ok(summary::report(plan, mixer.take_findings()))
}

/// The samples wait in a scratch file. Where the disk is short of space, each encode mixes them again. Also returns
/// the final gain.
fn normalize(
    engine: &GstEngine,
    plan: &MixPlan,
    files: &[PathBuf],
    out: &Path,
    progress: Progress<'_>,
) -> Result<(MixReport, Option<Gain>), MediaError> {
    let whole = 0..plan.samples;
    let pcm = Scratch::beside(&out.with_extension("pcm"));
    let summary = Scratch::beside(&out.with_extension("summary"));
    let mut summary_file = BufWriter::new(File::create(summary.path())?);
    let has_space = DiskSpace::of(summary.path())
        .is_ok_and(|space| plan.samples * SAMPLE_BYTES <= space.available / 8);
    let mut pcm_file: Box<dyn Write> = if has_space {
        Box::new(File::create(pcm.path())?)
    } else {
        Box::new(io::sink())
    };
    engine.mix_chunk(
        &plan.chunk(whole.clone()),
        files,
        &mut pcm_file,
        &mut summary_file,
        progress,
    )?;
    let encoded = |encode: &Encode| {
        if has_space {
            engine.encode_chunk(encode, &[(0, pcm.path().to_owned())], out, progress)?;
        } else {
            stream(engine, plan, files, encode, out, progress)?;
        }
        Ok(Some(out.to_owned()))
    };
    let summaries = [(whole.clone(), summary.path().to_owned())];
    let Assembly::Ready(chunks, report) =
        chunks::assemble(plan, &summaries, &[whole], encoded, progress)?
    else {
        return Err(MediaError::Engine("the audio was not encoded".into()));
    };
    let mut gain = None;
    for (encode, file) in chunks {
        encode.remove_levels(&file)?;
        gain = encode.gain;
    }
    Ok((report, gain))
}
