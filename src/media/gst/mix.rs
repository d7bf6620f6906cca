//! The timeline's audio as one chunk: mixed straight into the encoder, unless it is normalised.

use std::cell::{Cell, RefCell};
use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::path::{Path, PathBuf};

use framelane_types::disk_space::DiskSpace;

use super::GstEngine;
use super::audio_chunks::encode_from;
use super::mixer::Mixer;
use super::scratch::Scratch;
use crate::chunks::{self, Assembly, ChunkEngine, Encode, Progress, SAMPLE_BYTES, summary};
use crate::{MediaError, MixPlan, MixReport};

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
            .map_or(work, |_| total * work / (work + total));
        progress.borrow_mut()(u64::try_from(done).unwrap_or(0));
    };
    if plan.loudness.is_none() {
        return stream(
            engine,
            plan,
            files,
            &Encode::new(plan, 0..plan.samples, None),
            out,
            &advance,
        );
    }
    let report = normalize(engine, plan, files, out, &advance)?;
    progress.borrow_mut()(plan.samples);
    Ok(report)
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

/// The samples wait in a scratch file. Where the disk is short of space, each encode mixes them again.
fn normalize(
    engine: &GstEngine,
    plan: &MixPlan,
    files: &[PathBuf],
    out: &Path,
    progress: Progress<'_>,
) -> Result<MixReport, MediaError> {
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
    for (encode, file) in chunks {
        encode.remove_levels(&file)?;
    }
    Ok(report)
}
