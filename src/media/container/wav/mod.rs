//! RIFF WAVE files, RF64 and BW64 too.

use super::chain::{self, Link};
use super::riff::{WaveFormat, u32_at};
use super::{
    AudioFormat, Clock, Codec, Container, Contents, Description, Detail, Finding, Input,
    MAX_PACKETS, Orientation, Packet, PacketFlags, Payload, Track, TrackKind,
};
use crate::MediaError;

/// Frames of uncompressed sound in one packet.
const FRAMES: u64 = 4096;
/// Chunks that are looked at.
const MAX_CHUNKS: usize = 100_000;

/// Parses the file at `offset`.
pub(super) fn read(input: &mut Input, offset: u64) -> Result<Link, MediaError> {
    let length = input.length();
    let mut at = offset + 12;
    let (mut format, mut data, mut declared, mut wide) = (None, None, None, None);
    for _ in 0..MAX_CHUNKS {
        let head = input.available(at, 8)?;
        let Some(size) = u32_at(head, 4) else { break };
        let kind: [u8; 4] = head[..4].try_into().unwrap_or_default();
        let size = u64::from(size);
        let body = at + 8;
        match &kind {
            b"ds64" => {
                let bytes = input.available(body, 24)?;
                wide = bytes
                    .get(8..16)
                    .and_then(|size| size.try_into().ok())
                    .map(u64::from_le_bytes);
            }
            b"fmt " => format = WaveFormat::read(input.available(body, size.min(4096))?),
            b"fact" => declared = u32_at(input.available(body, 4)?, 0),
            b"data" => {
                // Streamed files don't know their length: to the end of the file.
                let size = match size {
                    0xffff_ffff => wide.unwrap_or(length),
                    0 => length,
                    size => size,
                };
                data = Some((body, size));
                break;
            }
            _ => {}
        }
        at = body.saturating_add(size).saturating_add(size % 2);
    }
    let format = format.ok_or_else(|| MediaError::Invalid("missing WAV `fmt` chunk".into()))?;
    let (start, size) =
        data.ok_or_else(|| MediaError::Invalid("missing WAV `data` chunk".into()))?;
    // A length that is unknown or wrong is that up to the next file's header.
    let declared_end = start.saturating_add(size);
    let from = if declared_end > length {
        start
    } else {
        declared_end
    };
    let next = chain::find(input, from, (b'R', 12), |head| {
        head.starts_with(b"RIFF") && head.ends_with(b"WAVE")
    })?;
    let end = end_of_samples(
        input,
        declared_end,
        next.unwrap_or(length),
        u32::from_le_bytes,
    )?;
    // Streaming writers declare the largest length, signed or unsigned, or a round one.
    let is_cut = declared_end > length
        && !(0x7fff_0000..=0x8000_0000).contains(&size)
        && size < 0xffff_ff00
        && !(size >= 1_000_000_000 && size.is_multiple_of(100_000_000))
        && size != length;
    let (codec, config) = match format.codec() {
        // Packets of those are of no fixed size, and the file does not state where each begins.
        (codec @ (Codec::Aac | Codec::AacAdts | Codec::Ac3 | Codec::Flac), _) => {
            let name = format!("{} in a WAVE file", codec.name());
            (Codec::Other(name), Vec::new())
        }
        read => read,
    };
    let mut described = AudioFormat::default();
    format.describe(&mut described);
    if described.channels == 0 || described.sample_rate == 0 {
        return Err(MediaError::Invalid(
            "the WAV `fmt` chunk has a channel count or sample rate of 0".into(),
        ));
    }
    if codec == Codec::Mp3 || codec == Codec::Mp2 {
        let mut contents = super::mp3::read_range(input, start, end)?;
        contents.container = Container::Wav;
        return Ok((contents, next));
    }
    let per_block = u64::from(described.block_samples);
    let block = u64::from(described.block_align);
    let packets = blocks(start, end, block, per_block)?;
    let tail = match declared {
        Some(declared) if per_block > 1 && end <= declared_end => {
            let all = packets
                .iter()
                .map(|packet| u64::from(packet.duration))
                .sum::<u64>();
            all.saturating_sub(u64::from(declared))
        }
        _ => 0,
    };
    let mut contents = Contents {
        container: Container::Wav,
        tracks: vec![track(codec, config, described, packets, tail)],
        findings: Vec::from_iter(
            is_cut
                .then_some(Finding::Truncated)
                .or(further_data(input, end)?),
        ),
    };
    // Some writers overstate only the `data` chunk.
    let stated = u32_at(input.available(offset + 4, 4)?, 0).map_or(0, u64::from);
    if is_cut && next.is_none() && offset + 8 + stated > length {
        let missing = missing_blocks(&contents.tracks[0], size);
        contents.findings.extend(missing);
    }
    Ok((contents, next))
}

/// What a `track` of equal blocks lacks of the `stated` bytes.
pub(super) fn missing_blocks(track: &Track, stated: u64) -> Option<Finding> {
    /// Streaming writers state this much or more.
    const UNKNOWN: u64 = 0x7f00_0000;
    /// A resampler in a pipe, such as `sox`, scales that, at most to this. The file then has a small part of it.
    const SCALED: u64 = 256 << 20;
    const SMALL_PART: u64 = 16;
    let present: u64 = track
        .packets
        .iter()
        .map(|packet| u64::from(packet.size))
        .sum();
    let is_placeholder = stated >= UNKNOWN || stated >= SCALED && present < stated / SMALL_PART;
    let first = track.packets.first().filter(|_| !is_placeholder)?;
    let ticks = (stated * u64::from(first.duration)).checked_div(first.size.into())?;
    Finding::short_of(track.clock.nanos(i64::try_from(ticks).ok()?), [track])
}

/// Where the samples end, at most at `limit`. A streaming writer may declare only its first buffer, so they continue unless
/// a chunk, a tag or padding follows. `size_of` reads a chunk's size.
pub(super) fn end_of_samples(
    input: &mut Input,
    declared: u64,
    limit: u64,
    size_of: fn([u8; 4]) -> u32,
) -> Result<u64, MediaError> {
    /// Fewer bytes are taken for a trailer.
    const MIN_BYTES: u64 = 1024;
    /// They count even if they are truncated.
    const TAGS: [&[u8]; 7] = [
        b"ID3",
        b"id3 ",
        b"TAG",
        b"APETAGEX",
        b"LYRICS",
        b"LIST",
        b"data",
    ];
    if limit.saturating_sub(declared) < MIN_BYTES {
        return Ok(declared.min(limit));
    }
    let mut at = declared;
    while at < limit {
        let bytes = input.available(at, 64 * 1024)?;
        let zeros = bytes.iter().take_while(|byte| **byte == 0).count();
        if zeros == 0 {
            break;
        }
        at += zeros as u64;
    }
    // Some writers pad an odd size with another byte than 0.
    for start in [at, declared + declared % 2] {
        let head = input.available(start, 8)?;
        let is_chunk = matches!(head.as_chunks::<4>().0, [name, size, ..]
            if name.iter().all(|byte| (b' '..=b'~').contains(byte)) && start + 8 + u64::from(size_of(*size)) <= limit + 1);
        if start >= limit || is_chunk || TAGS.iter().any(|tag| head.starts_with(tag)) {
            return Ok(declared);
        }
    }
    Ok(limit)
}

/// A finding if another `data` chunk follows the one that ends at `end`.
fn further_data(input: &mut Input, end: u64) -> Result<Option<Finding>, MediaError> {
    let follows = input.available(end + end % 2, 4)?.starts_with(b"data");
    Ok(follows
        .then(|| Finding::Ignored("only the first of several WAV `data` chunks is played".into())))
}

/// Packets of blocks of a constant size: several frames of uncompressed sound, or one block of
/// ADPCM, in each. Where a block's size is not known the codec is not read: one packet, which shows
/// that there is sound.
pub(super) fn blocks(
    start: u64,
    end: u64,
    block: u64,
    samples: u64,
) -> Result<Vec<Packet>, MediaError> {
    let packet = |offset: u64, size: u64, time: i64, duration: u32| Packet {
        offset,
        size: u32::try_from(size).unwrap_or(u32::MAX),
        description: 0,
        flags: PacketFlags {
            is_sync: true,
            ..PacketFlags::default()
        },
        dts: time,
        pts: time,
        duration,
    };
    if block == 0 || samples == 0 {
        return Ok(vec![packet(start, end.saturating_sub(start), 0, 0)]);
    }
    let count = if samples == 1 { FRAMES } else { 1 };
    let mut packets = Vec::new();
    let (mut at, mut time) = (start, 0_i64);
    // A last block that is cut short is no block.
    while at + block <= end {
        if packets.len() >= MAX_PACKETS {
            return Err(MediaError::Limit(format!(
                "more than {MAX_PACKETS} packets"
            )));
        }
        let blocks = ((end - at) / block).min(count);
        let size = blocks * block;
        let duration = u32::try_from(blocks * samples).unwrap_or(0);
        packets.push(packet(at, size, time, duration));
        at += size;
        time += i64::from(duration);
    }
    Ok(packets)
}

/// A sound track that counts in its samples.
pub(super) fn track(
    codec: Codec,
    config: Vec<u8>,
    format: AudioFormat,
    packets: Vec<Packet>,
    tail: u64,
) -> Track {
    Track {
        id: 1,
        kind: TrackKind::Audio,
        is_enabled: true,
        is_default: true,
        language: None,
        clock: Clock::hertz(format.sample_rate),
        descriptions: vec![Description {
            codec,
            config,
            encryption: None,
            detail: Detail::Audio(format),
        }],
        packets,
        payload: Payload::Plain,
        edits: None,
        lead: 0,
        tail,
        orientation: Orientation::default(),
        alpha: Vec::new(),
        declared_rate: None,
    }
}
