//! The audio of a render in chunks: each is mixed to float PCM, limited and encoded by itself, and the packets are
//! concatenated. Without `render.parallel_audio`, the whole is one chunk.

mod normalize;
pub(crate) mod summary;

use std::fs::OpenOptions;
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::ops::Range;
use std::path::{Path, PathBuf};

use framelane_composition::output::{SAMPLE_RATE, SoundCodec};
use framelane_timeline::plan::MixChunk;
use serde::{Deserialize, Serialize};

use self::normalize::Normalizer;
use self::summary::Summaries;
use crate::sound::loudness::{BLOCK, Gain, Level};
use crate::{MediaError, MixPlan, MixReport};

/// Bytes of a stereo sample in a mixed chunk: two little-endian floats.
pub const SAMPLE_BYTES: u64 = 8;
/// Samples in an AAC frame.
pub(crate) const FRAME: u64 = 1_024;
/// What the encoder gets of the previous chunk: 2 s. After 1 s its rate control has often not settled.
const PREROLL: u64 = 94 * FRAME;
/// What it gets of the next chunk, to choose the same windows as that one's encoder.
const POSTROLL: u64 = 2 * FRAME;
/// Samples by which an encoder delays the audio, at most.
const MAX_PRIMING: u64 = 1_152;

/// Is told how many samples were just processed.
pub type Progress<'a> = &'a dyn Fn(u64);

/// The steps that need codecs.
pub trait ChunkEngine {
    /// Writes the chunk's stored samples to `pcm`, and its levels and findings to `summary`. `files[n]` is source `n`.
    fn mix_chunk(
        &self,
        chunk: &MixChunk,
        files: &[PathBuf],
        pcm: &mut dyn Write,
        summary: &mut dyn Write,
        progress: Progress<'_>,
    ) -> Result<(), MediaError>;

    /// Encodes one chunk from files of PCM, each with the position of its first sample.
    fn encode_chunk(
        &self,
        encode: &Encode,
        pcm: &[(u64, PathBuf)],
        out: &Path,
        progress: Progress<'_>,
    ) -> Result<(), MediaError>;

    /// Writes the file that the join takes.
    fn concatenate(
        &self,
        chunks: &[(Encode, PathBuf)],
        out: &Path,
        progress: Progress<'_>,
    ) -> Result<(), MediaError>;
}

/// All that decides the bytes of an encoded chunk, except its input samples.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Encode {
    /// The samples whose packets are used.
    pub(crate) range: Range<u64>,
    pub(crate) is_last: bool,
    pub(crate) codec: SoundCodec,
    pub(crate) kbps: u32,
    pub(crate) gain: Option<Gain>,
    /// Whether AAC is coded as mid and side, which requires equal channels in the whole mix.
    #[serde(default)]
    pub(crate) is_joint_stereo: bool,
}

impl Encode {
    pub(crate) fn new(mix: &MixPlan, range: Range<u64>, gain: Option<&Gain>) -> Self {
        let plain = Self {
            is_last: range.end == mix.samples,
            range,
            codec: mix.codec,
            kbps: mix.kbps,
            gain: None,
            is_joint_stereo: false,
        };
        Self {
            gain: gain.map(|gain| gain.within(&plain.input())),
            ..plain
        }
    }

    pub(crate) fn with_equal_channels(self, are_equal: bool) -> Self {
        Self {
            is_joint_stereo: are_equal && self.codec == SoundCodec::Aac,
            ..self
        }
    }

    /// Whether it is a chunk of `mix`.
    pub fn is_of(&self, mix: &MixPlan) -> bool {
        mix.encode_ranges().contains(&self.range)
            && *self
                == Self::new(mix, self.range.clone(), self.gain.as_ref())
                    .with_equal_channels(self.is_joint_stereo)
    }

    /// The samples that it reads, from a whole second on. The limiter settles before the encoder starts.
    pub fn input(&self) -> Range<u64> {
        self.widened(3 * u64::from(SAMPLE_RATE), SAMPLE_RATE.into())
    }

    /// The samples that the encoder gets.
    pub(crate) fn encoded(&self) -> Range<u64> {
        self.widened(PREROLL, POSTROLL)
    }

    fn widened(&self, before: u64, after: u64) -> Range<u64> {
        self.range.start.saturating_sub(before)
            ..self.range.end + if self.is_last { 0 } else { after }
    }

    /// The blocks that are decoded and measured if it is normalised.
    pub(crate) fn measured_blocks(&self) -> u64 {
        let delayed = if self.is_last { MAX_PRIMING } else { 0 };
        (self.range.end - self.range.start + delayed).div_ceil(BLOCK)
    }

    /// The size of the `free` box with their levels, which ends the encoded file.
    fn levels_size(&self) -> u64 {
        self.gain
            .as_ref()
            .map_or(0, |_| 8 + self.measured_blocks() * Level::BYTES)
    }

    pub(crate) fn append_levels(&self, file: &Path, levels: &[u8]) -> io::Result<()> {
        let size = u32::try_from(self.levels_size()).map_err(io::Error::other)?;
        let mut file = OpenOptions::new().append(true).open(file)?;
        file.write_all(&[&size.to_be_bytes(), &b"free"[..], levels].concat())
    }

    fn read_levels(&self, file: &Path) -> io::Result<Vec<Level>> {
        let mut file = io::BufReader::new(std::fs::File::open(file)?);
        file.seek(SeekFrom::End(-self.levels_size().cast_signed()))?;
        file.read_exact(&mut [0; 8])?;
        (0..self.measured_blocks())
            .map(|_| Level::read(&mut file))
            .collect()
    }

    pub(crate) fn remove_levels(&self, file: &Path) -> io::Result<()> {
        let file = OpenOptions::new().write(true).open(file)?;
        file.set_len(file.metadata()?.len().saturating_sub(self.levels_size()))
    }
}

/// How far the audio is.
#[derive(Debug)]
pub enum Assembly {
    /// These chunks have to be encoded first.
    Needs(Vec<Encode>),
    /// The final chunks in order, and what was found.
    Ready(Vec<(Encode, PathBuf)>, MixReport),
}

/// Decides how the `ranges` of a mix are encoded, from the summary of each mixed range. `encoded` gives the file of an
/// encode if there is one. The decisions are deterministic, so a call with more files continues where the last stopped.
pub fn assemble(
    mix: &MixPlan,
    summaries: &[(Range<u64>, PathBuf)],
    ranges: &[Range<u64>],
    mut encoded: impl FnMut(&Encode) -> Result<Option<PathBuf>, MediaError>,
    progress: Progress<'_>,
) -> Result<Assembly, MediaError> {
    let summaries = Summaries {
        mix,
        files: summaries,
        progress,
    };
    let findings = summaries.findings()?;
    let has_equal_channels = !findings.iter().any(|clip| clip.is_stereo);
    let mut report = summary::report(mix, findings);
    let mut normalizer = mix
        .loudness
        .map(|target| Normalizer::new(summaries, ranges, target))
        .transpose()?;
    loop {
        let mut chunks = Vec::new();
        let mut missing = Vec::new();
        for range in ranges {
            let encode = Encode::new(
                mix,
                range.clone(),
                normalizer.as_ref().map(Normalizer::gain),
            )
            .with_equal_channels(has_equal_channels);
            match encoded(&encode)? {
                Some(file) => chunks.push((encode, file)),
                None => missing.push(encode),
            }
        }
        if !missing.is_empty() {
            return Ok(Assembly::Needs(missing));
        }
        if let Some(normalizer) = &mut normalizer {
            report.loudness = normalizer.accept_or_correct(&chunks)?;
            if report.loudness.is_none() {
                continue;
            }
        }
        return Ok(Assembly::Ready(chunks, report));
    }
}
