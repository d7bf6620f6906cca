//! Audio files that were concatenated, as speech services stream them, read as one track.

use super::{Clock, Codec, Contents, Edit, Finding, Input, MAX_PACKETS, Payload, Track, TrackKind};
use crate::MediaError;

/// Bytes that are searched at a time.
const WINDOW: u64 = 256 * 1024;
/// Ticks per second for parts of different sample rates: every usual rate divides it.
const COMMON_CLOCK: Clock = Clock::hertz(28_224_000);
const MAX_PARTS: usize = 100_000;
const MAX_FORMATS: usize = 1_000;
const MAX_FINDINGS: usize = 100;

/// A file's content, and the offset of the file that follows it.
pub(super) type Link = (Contents, Option<u64>);

/// The first offset from `from` on with bytes that `is_header` accepts. It gets `length` bytes that start with `first`.
pub(super) fn find(
    input: &mut Input,
    mut from: u64,
    (first, length): (u8, usize),
    is_header: fn(&[u8]) -> bool,
) -> Result<Option<u64>, MediaError> {
    loop {
        let bytes = input.available(from, WINDOW)?;
        if bytes.len() < length {
            return Ok(None);
        }
        let mut candidates = memchr::memchr_iter(first, bytes);
        if let Some(found) =
            candidates.find(|at| bytes.get(*at..at + length).is_some_and(is_header))
        {
            return Ok(Some(from + found as u64));
        }
        from += (bytes.len() - length + 1) as u64;
    }
}

/// Reads the file at `start` and all that follow it with `read_link`.
pub(super) fn read(
    input: &mut Input,
    start: u64,
    mut read_link: impl FnMut(&mut Input, u64) -> Result<Link, MediaError>,
) -> Result<Contents, MediaError> {
    let (mut contents, mut next) = read_link(input, start)?;
    let is_audio = |contents: &Contents| matches!(&contents.tracks[..], [only] if only.kind == TrackKind::Audio);
    let duration = |track: &Track| track.clock.nanos(audible(track).1);
    let (mut later, mut packets) = (
        Vec::new(),
        contents
            .tracks
            .first()
            .map_or(0, |track| track.packets.len()),
    );
    let mut elapsed = contents.tracks.first().map_or(0, duration);
    while let Some(offset) = next.take() {
        let (mut link, following) = match read_link(input, offset) {
            Ok(link) if is_audio(&link.0) && is_audio(&contents) => link,
            Ok(_) | Err(MediaError::Invalid(_)) => {
                let what =
                    format!("the chained stream at byte {offset} and all after it are ignored");
                contents
                    .findings
                    .push(Finding::Damaged { at: elapsed, what });
                break;
            }
            Err(error) => return Err(error),
        };
        let room = MAX_FINDINGS.saturating_sub(contents.findings.len());
        contents
            .findings
            .extend(
                link.findings
                    .into_iter()
                    .take(room)
                    .map(|finding| match finding {
                        Finding::Damaged { at, what } => Finding::Damaged {
                            at: at.saturating_add(elapsed),
                            what,
                        },
                        other => other,
                    }),
            );
        let track = link.tracks.remove(0);
        (elapsed, packets) = (
            elapsed.saturating_add(duration(&track)),
            packets + track.packets.len(),
        );
        later.push(track);
        if packets > MAX_PACKETS || later.len() > MAX_PARTS {
            return Err(MediaError::Limit(format!(
                "more than {MAX_PACKETS} packets or {MAX_PARTS} concatenated files"
            )));
        }
        next = following.filter(|following| *following > offset);
    }
    if !later.is_empty() {
        later.insert(0, contents.tracks.remove(0));
        contents.tracks = vec![joined(later)?];
    }
    Ok(contents)
}

/// The first and last tick of a track's packets.
fn coded(track: &Track) -> (i64, i64) {
    let ends = track.packets.first().zip(track.packets.last());
    ends.map_or((0, 0), |(first, last)| {
        (first.pts, last.pts.saturating_add(last.duration.into()))
    })
}

/// Where a track's audio starts, and its length, in ticks. These readers count ticks in samples.
fn audible(track: &Track) -> (i64, i64) {
    let (start, end) = coded(track);
    let start = start.saturating_add_unsigned(track.lead);
    (
        start,
        end.saturating_sub_unsigned(track.tail)
            .saturating_sub(start)
            .max(0),
    )
}

/// One track of `parts`, of which there is at least one. An edit list leaves out each part's priming and padding.
fn joined(mut parts: Vec<Track>) -> Result<Track, MediaError> {
    let has_one_clock = parts.iter().all(|part| part.clock == parts[0].clock);
    let clock = if has_one_clock {
        parts[0].clock
    } else {
        COMMON_CLOCK
    };
    let needs_edits = parts.iter().any(|part| part.lead > 0 || part.tail > 0);
    let (mut packets, mut descriptions, mut extents, mut edits) =
        (Vec::new(), Vec::new(), Vec::new(), Vec::new());
    let mut end = 0_i64;
    for part in parts.iter_mut().filter(|part| !part.packets.is_empty()) {
        let ticks = |own: i64| clock.ticks_in(part.clock.nanos(own));
        let ((first, last), (start, length)) = (coded(part), audible(part));
        let place = |own: i64| end.saturating_add(ticks(own.saturating_sub(first)));
        let description = &part.descriptions[0];
        let known = descriptions
            .iter()
            .position(|known| known == description)
            .unwrap_or(descriptions.len());
        if known == descriptions.len() {
            descriptions.push(description.clone());
        }
        let index = u16::try_from(known).ok().filter(|_| known < MAX_FORMATS);
        let index = index
            .ok_or_else(|| MediaError::Limit(format!("more than {MAX_FORMATS} audio formats")))?;
        // MP3 without priming may be one stream with tags in between, whose bit reservoir spans them.
        part.packets[0].flags.is_break = part.lead > 0 || description.codec != Codec::Mp3;
        for mut packet in part.packets.iter().copied() {
            packet.duration = u32::try_from(ticks(packet.duration.into())).unwrap_or(u32::MAX);
            (packet.pts, packet.dts, packet.description) =
                (place(packet.pts), place(packet.dts), index);
            packet.offset += extents.len() as u64;
            packets.push(packet);
        }
        if let Payload::Scattered(own) = &mut part.payload {
            extents.append(own);
        }
        edits.push(Edit {
            media_time: Some(place(start)),
            duration: Some(ticks(length).unsigned_abs()),
            clock,
            rate: 0x1_0000,
        });
        end = place(last);
    }
    let first = parts.swap_remove(0);
    if packets.is_empty() {
        return Ok(first);
    }
    Ok(Track {
        clock,
        descriptions,
        packets,
        payload: if extents.is_empty() {
            Payload::Plain
        } else {
            Payload::Scattered(extents)
        },
        edits: needs_edits.then_some(edits),
        lead: 0,
        tail: 0,
        ..first
    })
}
