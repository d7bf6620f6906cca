//! The summary of a mixed chunk: the [`Level`] of each millisecond if the mix is normalised, then the JSON of its
//! [`ClipFindings`].

use std::fs::File;
use std::io::{self, BufReader, Seek, SeekFrom};
use std::ops::Range;
use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use super::Progress;
use crate::sound::automation::{MILLISECOND, TriggerLevels};
use crate::sound::loudness::{BLOCK, Envelope, Gain, Level, integrated};
use crate::{DamagedClip, MixPlan, MixReport};

const RECORDS_PER_BLOCK: u64 = BLOCK / MILLISECOND as u64;

/// What mixing has found out about one clip.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct ClipFindings {
    /// Output samples at which it could not be decoded.
    pub(crate) damaged: Vec<(u64, u64)>,
    pub(crate) triggers: TriggerLevels,
    /// Whether its channels differ.
    pub(crate) is_stereo: bool,
}

/// The report of a mix, from the findings about each of its clips.
pub(crate) fn report(mix: &MixPlan, findings: Vec<ClipFindings>) -> MixReport {
    let mut report = MixReport::default();
    for (clip, found) in findings.into_iter().enumerate() {
        let duck = mix.clips[clip].duck.as_ref();
        let stuck = duck.and_then(|duck| found.triggers.stuck(clip, duck));
        report
            .stuck
            .extend(stuck.filter(|stuck| !stuck.is_always || !ducks_briefly(mix, clip)));
        report
            .damaged
            .extend(
                found
                    .damaged
                    .into_iter()
                    .map(|(from, to)| DamagedClip { clip, from, to }),
            );
    }
    report
}

/// Whether a clip ducks only under effects such as bleeps, which have no pauses, and recovers between them.
fn ducks_briefly(mix: &MixPlan, clip: usize) -> bool {
    const MAX_EFFECT: u64 = 5_000 * MILLISECOND as u64;
    let own = &mix.clips[clip];
    let triggers = own.duck.iter().flat_map(|duck| &duck.under);
    let lengths = triggers.filter_map(|trigger| Some(mix.clips.get(*trigger)?.length));
    lengths.clone().all(|length| length <= MAX_EFFECT) && lengths.sum::<u64>() < own.length
}

/// The summaries of all chunks of a mix.
#[derive(Clone, Copy)]
pub(super) struct Summaries<'a> {
    pub(super) mix: &'a MixPlan,
    pub(super) files: &'a [(Range<u64>, PathBuf)],
    pub(super) progress: Progress<'a>,
}

impl Summaries<'_> {
    pub(super) fn findings(self) -> io::Result<Vec<ClipFindings>> {
        let mut all: Vec<ClipFindings> = self
            .mix
            .clips
            .iter()
            .map(|_| ClipFindings::default())
            .collect();
        for (range, path) in self.files {
            let mut file = BufReader::new(File::open(path)?);
            if self.mix.loudness.is_some() {
                let records = (range.end - range.start).div_ceil(MILLISECOND as u64);
                file.seek(SeekFrom::Start(records * Level::BYTES))?;
            }
            let findings: Vec<ClipFindings> = serde_json::from_reader(file)?;
            for (clip, found) in self
                .mix
                .chunk(range.clone())
                .indices
                .into_iter()
                .zip(findings)
            {
                all[clip].damaged.extend(found.damaged);
                all[clip].triggers.merge(found.triggers);
                all[clip].is_stereo |= found.is_stereo;
            }
        }
        Ok(all)
    }

    /// The integrated loudness after `gain`, found by running the limiter on the records.
    pub(super) fn loudness(self, gain: &Gain) -> io::Result<Option<f64>> {
        let mut envelope = Envelope::new(gain);
        let mut blocks: Vec<f64> = Vec::new();
        let settle = |envelope: &mut Envelope<(usize, f32)>, blocks: &mut [f64]| {
            while let Some(((block, energy), from, to)) = envelope.pop() {
                blocks[block] += f64::from(energy) * from * to / RECORDS_PER_BLOCK as f64;
            }
        };
        for (range, path) in self.files {
            let mut file = BufReader::with_capacity(1 << 16, File::open(path)?);
            for block in range.start / BLOCK..range.end / BLOCK {
                let limit = gain.limit(block);
                for _ in 0..RECORDS_PER_BLOCK {
                    let level = Level::read(&mut file)?;
                    envelope.push((blocks.len(), level.energy), limit(level.peak));
                }
                blocks.push(0.0);
                settle(&mut envelope, &mut blocks);
                (self.progress)(RECORDS_PER_BLOCK);
            }
        }
        envelope.end();
        settle(&mut envelope, &mut blocks);
        Ok(integrated(&blocks))
    }
}
