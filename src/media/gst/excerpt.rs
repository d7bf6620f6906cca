//! Finds the bytes of an MP4 file that decoding some spans of it needs.

use std::ops::Range;
use std::path::Path;

use super::decode::WORTH_SEEKING;
use super::opened::{Opened, entry};
use crate::bitstream::Entry;
use crate::container::{Input, Packet, Packets, TrackKind};
use crate::{MediaError, sound};

/// Packets after the last wanted frame. Smart copy reads the next keyframe, and decoders hold frames back.
const VIDEO_MARGIN: usize = 8;
/// Nanoseconds of a source between the last output frame and the end: two frames at 1 fps and the highest speed.
const MAX_TAIL: i64 = 32_000_000_000;
/// Ranges that are closer than this are cheaper in one request.
const MIN_GAP: u64 = 256 << 10;

/// The byte ranges that `file`, an excerpt with the index, still lacks for `spans`. Each answer may lead to a further one.
pub(super) fn missing_ranges(
    file: &Path,
    spans: &[(i64, i64)],
) -> Result<Vec<Range<u64>>, MediaError> {
    let (opened, input) = (Opened::of(file)?, Input::open(file)?);
    let video = opened.video_track().map(|(_, track)| track);
    // The presentation order depends on the first keyframe, and the probe decodes the one of the first frame.
    let first = missing(
        &input,
        video.and_then(|track| track.packets.iter().find(|packet| packet.flags.is_sync)),
    );
    if !first.is_empty() {
        return Ok(first);
    }
    let (mut wanted, mut entries): (Vec<&[Packet]>, _) = (Vec::new(), Vec::new());
    if let Some(track) = video {
        let pictured = opened.pictured(file)?;
        let times: Vec<i64> = pictured.shown.table.times().collect();
        let frame = |time| {
            times
                .partition_point(|start| *start <= time)
                .saturating_sub(1)
        };
        // A time past the end of the source shows the output's last frame, which is up to a span's length before that end.
        let end = times.last().copied().unwrap_or(0);
        let within = |from: i64, to: i64| {
            if to > end {
                from.min(end.saturating_sub(to.saturating_sub(from).min(MAX_TAIL)))
            } else {
                from
            }
        };
        let mut previous_end = 0;
        for (frames, margin) in spans
            .iter()
            .map(|&(from, to)| (frame(within(from, to))..=frame(to), VIDEO_MARGIN))
            .chain([(0..=0, 0)])
        {
            let shown = pictured
                .shown
                .packets
                .get(frames)
                .unwrap_or_default()
                .iter()
                .map(|index| *index as usize);
            let (Some(first), Some(last)) = (shown.clone().min(), shown.clone().max()) else {
                continue;
            };
            // The leading frames of an open GOP need the previous one.
            let earliest = shown
                .filter_map(|index| Some(track.packets.get(index)?.pts))
                .min();
            let mut before = track.packets.iter().take(first + 1);
            let keyframe = before
                .rposition(|packet| packet.flags.is_sync && Some(packet.pts) <= earliest)
                .unwrap_or(0);
            entries.push((track, keyframe));
            // The decoder reads through a short gap between two spans instead of seeking.
            let start = if keyframe <= previous_end + WORTH_SEEKING {
                keyframe.min(previous_end)
            } else {
                keyframe
            };
            let until = (last + 1 + margin).min(track.packets.len());
            wanted.extend(track.packets.get(start..until));
            previous_end = previous_end.max(until);
        }
    }
    for track in opened
        .contents
        .tracks
        .iter()
        .filter(|track| track.kind == TrackKind::Audio)
    {
        for piece in sound::pieces(track, opened.origin) {
            let [start, end] =
                [piece.start, piece.end].map(|sample| sample.saturating_mul(62_500) / 3);
            for &(from, to) in spans.iter().filter(|(from, to)| *from < end && start < *to) {
                let media = |time: i64| {
                    piece
                        .media
                        .saturating_add(time.clamp(start, end.max(start)).saturating_sub(start))
                };
                let last = track
                    .packets
                    .partition_point(|packet| track.clock.nanos(packet.pts) <= media(to));
                wanted.extend(
                    track
                        .packets
                        .get(sound::entry(track, media(from))..(last + 2).min(track.packets.len())),
                );
            }
        }
    }
    let ranges = missing(&input, wanted.into_iter().flatten());
    let mut packets = Packets::new(input);
    for (track, keyframe) in entries.into_iter().filter(|_| ranges.is_empty()) {
        if !matches!(
            entry(&mut packets, track, keyframe)?,
            Entry::Closed | Entry::Open
        ) {
            return Err(MediaError::Unsupported(
                "the video uses gradual refresh instead of keyframes".into(),
            ));
        }
    }
    Ok(ranges)
}

fn missing<'a>(input: &Input, packets: impl IntoIterator<Item = &'a Packet>) -> Vec<Range<u64>> {
    let ranges = packets
        .into_iter()
        .map(|packet| packet.offset..packet.offset.saturating_add(packet.size.into()));
    let mut ranges: Vec<_> = ranges
        .filter(|range| input.available_end(range.start) < range.end)
        .collect();
    ranges.sort_unstable_by_key(|range| range.start);
    ranges.dedup_by(|next, merged| {
        let is_near = next.start <= merged.end.saturating_add(MIN_GAP);
        if is_near {
            merged.end = merged.end.max(next.end);
        }
        is_near
    });
    ranges
}
