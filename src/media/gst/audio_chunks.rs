//! Mixes, encodes and concatenates [chunks](crate::chunks) of audio.

use std::fs::File;
use std::io::{self, Read, Write};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::time::Duration;

use framelane_composition::output::{Container, SoundCodec};
use framelane_timeline::plan::MixChunk;

use super::audio_decode::AudioReader;
use super::mixer::Mixer;
use super::moov::{Intended, Priming, framing};
use super::sound_writer::SoundWriter;
use super::{GstEngine, copy};
use crate::MediaError;
use crate::chunks::{ChunkEngine, Encode, FRAME, Progress, SAMPLE_BYTES};
use crate::container::{self, Input, Packets};
use crate::sound::automation::MILLISECOND;
use crate::sound::loudness::{BLOCK, Gain, GainStage, Meter};
use crate::sound::{Limiter, SoundStream, Stereo};

fn count(samples: u64) -> usize {
    usize::try_from(samples).unwrap_or(usize::MAX)
}

impl ChunkEngine for GstEngine {
    fn mix_chunk(
        &self,
        chunk: &MixChunk,
        files: &[PathBuf],
        pcm: &mut dyn Write,
        summary: &mut dyn Write,
        progress: Progress<'_>,
    ) -> Result<(), MediaError> {
        let mut mixer = Mixer::new(&chunk.clips, chunk.mixed.clone(), files, self.stall)?;
        let mut meter = chunk.is_measured.then(Meter::new).transpose()?;
        let mut position = chunk.mixed.start;
        while let Some(block) = mixer.next()? {
            if let Some(meter) = &mut meter {
                for millisecond in block.chunks(MILLISECOND) {
                    let level = meter.measure(millisecond)?;
                    if chunk.range.contains(&position) {
                        level.write(summary)?;
                    }
                }
            }
            if position >= chunk.range.start {
                let bytes: Vec<_> = block
                    .as_flattened()
                    .iter()
                    .map(|sample| sample.to_le_bytes())
                    .collect();
                pcm.write_all(bytes.as_flattened())?;
            }
            position += block.len() as u64;
            if position == chunk.range.start {
                // The previous chunk reports the pre-roll.
                mixer.take_findings();
            } else if position == chunk.range.end {
                serde_json::to_writer(&mut *summary, &mixer.take_findings())
                    .map_err(io::Error::from)?;
            }
            progress(block.len() as u64);
        }
        pcm.flush()?;
        Ok(summary.flush()?)
    }

    fn encode_chunk(
        &self,
        encode: &Encode,
        pcm: &[(u64, PathBuf)],
        out: &Path,
        progress: Progress<'_>,
    ) -> Result<(), MediaError> {
        let mut left = encode.input();
        let mut files = pcm.iter().peekable();
        let mut current: Option<File> = None;
        let next = || {
            if left.is_empty() {
                return Ok(None);
            }
            let previous = match files.next_if(|(start, _)| *start == left.start) {
                Some((_, path)) => current.replace(File::open(path)?),
                None => None,
            };
            let file = current
                .as_ref()
                .ok_or_else(|| MediaError::Engine("an audio chunk has no samples".into()))?;
            let mut block = read_samples(file, BLOCK.min(left.end - left.start))?;
            if let Some(previous) = previous {
                crossfade(&read_samples(&previous, MixChunk::OVERLAP)?, &mut block);
            }
            left.start += BLOCK;
            Ok(Some(block))
        };
        encode_from(encode, next, out, self.stall, progress)
    }

    fn concatenate(
        &self,
        chunks: &[(Encode, PathBuf)],
        out: &Path,
        progress: Progress<'_>,
    ) -> Result<(), MediaError> {
        if let [(encode, file)] = chunks {
            io::copy(&mut File::open(file)?, &mut File::create(out)?)?;
            return Ok(encode.remove_levels(out)?);
        }
        let mut writer = copy::aac_writer(out, self.stall)?;
        let mut samples = 0;
        for (encode, file) in chunks {
            let incomplete =
                || MediaError::Engine(format!("the audio chunk at sample {samples} lacks packets"));
            let contents = container::read(file)?;
            let track = contents.tracks.first().ok_or_else(incomplete)?;
            // Every encoder delays by one packet, so their packets are on the same grid.
            let packet_at = |position| count((position - encode.encoded().start) / FRAME);
            let end = if encode.is_last {
                track.packets.len()
            } else {
                packet_at(encode.range.end)
            };
            let mut packets = Packets::new(Input::open(file)?);
            for packet in track
                .packets
                .get(packet_at(encode.range.start)..end)
                .ok_or_else(incomplete)?
            {
                let mut bytes = Vec::new();
                packets.read(track, packet, &mut bytes)?;
                writer.push(bytes, None, true)?;
            }
            samples = encode.range.end;
            progress(1);
        }
        let intended = Intended {
            container: Container::Mp4,
            video: None,
            sound: Some((SoundCodec::Aac, samples)),
            priming: Priming::Kept(0),
        };
        writer.finish(&intended, out).map(drop)
    }
}

fn read_samples(mut file: &File, samples: u64) -> io::Result<Vec<Stereo>> {
    let mut bytes = vec![0; count(samples * SAMPLE_BYTES)];
    file.read_exact(&mut bytes)?;
    let pairs = bytes.as_chunks::<4>().0.as_chunks::<2>().0;
    Ok(pairs
        .iter()
        .map(|pair| pair.map(f32::from_le_bytes))
        .collect())
}

/// Fades from `previous` into the start of `block`. Where they are equal, nothing changes.
fn crossfade(previous: &[Stereo], block: &mut [Stereo]) {
    for (index, (old, new)) in previous.iter().zip(block).enumerate() {
        let weight = 1.0 - index as f32 / previous.len() as f32;
        *new = [0, 1].map(|side| new[side] + (old[side] - new[side]) * weight);
    }
}

/// Passes the blocks of `next`, which start at `position`, through `gain` or else the plain limiter into `sink`.
pub(super) fn limit(
    gain: Option<&Gain>,
    position: u64,
    mut next: impl FnMut() -> Result<Option<Vec<Stereo>>, MediaError>,
    mut sink: impl FnMut(&[Stereo]) -> Result<(), MediaError>,
) -> Result<(), MediaError> {
    if let Some(gain) = gain {
        let mut stage = GainStage::new(gain, position)?;
        while let Some(block) = next()? {
            sink(&stage.process(&block)?)?;
        }
        return sink(&stage.finish());
    }
    let mut limiter = Limiter::default();
    let mut limited = Vec::new();
    while let Some(block) = next()? {
        limiter.process(&block, &mut limited);
        sink(&limited)?;
        limited.clear();
    }
    limiter.finish(&mut limited);
    sink(&limited)
}

/// Limits the blocks of `next`, which start at `position`, and writes the samples in `kept`.
pub(super) fn write_limited(
    mut writer: SoundWriter,
    kept: &Range<u64>,
    gain: Option<&Gain>,
    mut position: u64,
    next: impl FnMut() -> Result<Option<Vec<Stereo>>, MediaError>,
    progress: Progress<'_>,
) -> Result<(), MediaError> {
    limit(gain, position, next, |samples| {
        let offset = |edge: u64| count(edge.saturating_sub(position)).min(samples.len());
        writer.push(&samples[offset(kept.start)..offset(kept.end)])?;
        position += samples.len() as u64;
        progress(samples.len() as u64);
        Ok(())
    })?;
    writer.finish()
}

/// Encodes a chunk from the blocks of its input. A normalised one is decoded again, and its levels are appended.
pub(super) fn encode_from(
    encode: &Encode,
    next: impl FnMut() -> Result<Option<Vec<Stereo>>, MediaError>,
    out: &Path,
    stall: Duration,
    progress: Progress<'_>,
) -> Result<(), MediaError> {
    let encoded = encode.encoded();
    let writer = SoundWriter::create(encode, out, stall)?;
    let start = encode.input().start;
    write_limited(
        writer,
        &encoded,
        encode.gain.as_ref(),
        start,
        next,
        progress,
    )?;
    if encode.gain.is_none() {
        return Ok(());
    }
    let mut reader = AudioReader::open(out, 0, 0, stall)?;
    let mut meter = Meter::new()?;
    // Short audio is measured without its priming, as a player decodes it: one block that crosses the gate changes its
    // loudness by tenths of a unit. One of several chunks is measured by the packets that the output takes from it.
    let is_whole = encode.range.start == 0 && encode.is_last;
    let skipped = if is_whole {
        framing(encode.codec).1
    } else {
        encode.range.start - encoded.start
    };
    let mut preroll = vec![[0.0; 2]; count(skipped)];
    reader.read(&mut preroll)?;
    if let Some(last) = preroll.rchunks(count(BLOCK)).next() {
        meter.measure(last)?;
    }
    let mut block = vec![[0.0; 2]; count(BLOCK)];
    let mut levels = Vec::new();
    for _ in 0..encode.measured_blocks() {
        reader.read(&mut block)?;
        meter.measure(&block)?.write(&mut levels)?;
        progress(BLOCK);
    }
    Ok(encode.append_levels(out, &levels)?)
}
