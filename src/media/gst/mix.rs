//! The timeline's audio, mixed and written: in one pass, unless it is normalised.

use std::path::{Path, PathBuf};
use std::time::Duration;

use super::super::{MediaError, MixPlan, MixReport};
use super::mixer::Mixer;
use super::normalize::Normalizer;
use super::sound_writer::SoundWriter;

/// Mixes `plan` into a file at `out`.
pub(super) fn mix(
    plan: &MixPlan,
    files: &[PathBuf],
    out: &Path,
    stall: Duration,
    progress: &mut dyn FnMut(u64),
) -> Result<MixReport, MediaError> {
    if let Some(target) = plan.loudness {
        return Normalizer::new(plan, files, stall, progress).write(target, out);
    }
    let mut mixer = Mixer::new(plan, files, stall)?;
    let mut encoder = SoundWriter::create(plan, out, stall)?;
    while let Some(samples) = mixer.next()? {
        encoder.push(&samples)?;
        progress(mixer.done());
    }
    encoder.finish()?;
    Ok(mixer.report())
}
