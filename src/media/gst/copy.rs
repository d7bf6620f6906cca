//! Smart copy: a source's H.264 GOPs and AAC packets, without decoding them.

use std::path::Path;
use std::time::Duration;

use gstreamer as gst;

use super::moov::{Intended, Priming, SOUND_RATE};
use super::opened::Opened;
use super::remux::PacketWriter;
use crate::bitstream::avc::{BT601, BT709, ParameterSets};
use crate::container::{Clock, Codec, Input, Packets};
use crate::pixels::{Layout, decide};
use crate::{EncodeSettings, EncodedSegment, MediaError, MixClip, sound};
use framelane_composition::output::{Container, SoundCodec};
use framelane_timeline::Matrix;
use framelane_types::{FrameRange, FrameRate};

/// Samples in an AAC-LC packet.
const PACKET: i64 = 1024;
/// The `AudioSpecificConfig` of 48 kHz stereo AAC-LC, and the suffix with which ffmpeg rules out SBR.
const AAC_CONFIG: [u8; 5] = [0x11, 0x90, 0x56, 0xe5, 0x00];
/// A channel pair element without spectral data.
const AAC_SILENCE: [u8; 6] = [0x21, 0x10, 0x04, 0x60, 0x8c, 0x1c];
/// Samples by which a packet's time may be off: Matroska counts milliseconds.
const JITTER: u64 = 48;
/// The H.273 code of an absent tag.
const UNSPECIFIED: u8 = 2;

fn unsupported(reason: &str) -> MediaError {
    MediaError::Unsupported(reason.to_owned())
}

/// The frames that the container marks as keyframes.
pub(super) fn keyframes(file: &Path) -> Result<Vec<u64>, MediaError> {
    let opened = Opened::of(file)?;
    let (pictured, track) = (opened.pictured(file)?, opened.required_video()?);
    let is_sync = |packet: u32| {
        track
            .packets
            .get(packet as usize)
            .is_some_and(|packet| packet.flags.is_sync)
    };
    Ok((0..)
        .zip(&pictured.shown.packets)
        .filter(|(_, packet)| is_sync(**packet))
        .map(|(frame, _)| frame)
        .collect())
}

/// The SPS and PPS of an H.264 source, and the `avcC` record of its copy at `rate`.
pub(super) fn parameter_sets(
    file: &Path,
    rate: FrameRate,
) -> Result<(ParameterSets, Vec<u8>), MediaError> {
    let opened = Opened::of(file)?;
    let track = opened.required_video()?;
    let keyframe = track.packets.iter().find(|packet| packet.flags.is_sync);
    let description = track
        .description(0)
        .filter(|_| track.changes().next().is_none());
    let (keyframe, description) = keyframe
        .zip(description)
        .ok_or_else(|| unsupported("its format changes"))?;
    let mut bytes = Vec::new();
    Packets::new(Input::open(file)?).read(track, keyframe, &mut bytes)?;
    let sets = ParameterSets::parse(&description.codec, &description.config, &bytes)?;
    let format = super::probe::format_of(description);
    let coded = crate::bitstream::coded(&description.codec, &description.config, &bytes);
    let color = decide(
        &format.color,
        coded.as_ref(),
        Layout::I420,
        coded.map_or(format.height, |coded| coded.height),
    );
    let tags = match color.matrix {
        Some(Matrix::Bt601) => [
            color
                .primaries
                .filter(|code| (1..=BT601).contains(code) && *code != UNSPECIFIED)
                .unwrap_or(BT601),
            BT601,
            BT601,
        ],
        _ => BT709,
    };
    let config = sets.output_config(rate, tags)?;
    Ok((sets, config))
}

/// Passes the packets from an IDR frame on to `take` in decode order, each with its position in presentation order and
/// whether it is an IDR frame. They may end wherever no later frame is decoded before one of them.
pub(super) fn read_gops(
    file: &Path,
    sets: &ParameterSets,
    frames: FrameRange,
    mut take: impl FnMut(Vec<u8>, u64, bool) -> Result<(), MediaError>,
) -> Result<(), MediaError> {
    let opened = Opened::of(file)?;
    let (pictured, track) = (opened.pictured(file)?, opened.required_video()?);
    if pictured.ranks.is_none() {
        return Err(unsupported("its container has no presentation times"));
    }
    let shown = pictured
        .shown
        .packets
        .iter()
        .skip(usize::try_from(frames.start).unwrap_or(usize::MAX));
    let mut order: Vec<_> = shown
        .map(|packet| *packet as usize)
        .zip(0..frames.count())
        .collect();
    order.sort_unstable();
    let (mut packets, mut bytes) = (Packets::new(Input::open(file)?), Vec::new());
    let open = || unsupported("its GOPs are open");
    let Some(&(first, 0)) = order.first() else {
        return Err(open());
    };
    if order
        .iter()
        .zip(first..)
        .any(|((index, _), expected)| *index != expected)
    {
        return Err(open());
    }
    for (index, position) in order {
        let packet = track.packets.get(index).ok_or_else(open)?;
        packets.read(track, packet, &mut bytes)?;
        let (slices, is_idr) = sets.slices(&bytes)?;
        // `stss` also lists recovery points, whose leading frames refer to the previous GOP.
        if index == first && !is_idr {
            return Err(open());
        }
        take(slices, position, is_idr)?;
    }
    Ok(())
}

/// Writes such frames as a segment.
pub(super) fn video(
    file: &Path,
    frames: FrameRange,
    settings: &EncodeSettings,
    out: &Path,
    stall: Duration,
) -> Result<EncodedSegment, MediaError> {
    let (sets, config) = parameter_sets(file, settings.rate)?;
    let mut writer = PacketWriter::h264(&config, settings, out, stall)?;
    read_gops(file, &sets, frames, |slices, position, is_idr| {
        writer.push(slices, Some(position), is_idr)
    })?;
    writer.finish_segment(out)
}

/// Writes the packets of `samples` samples from the clip's start on, and their pre-roll. `false`: they are not 48 kHz
/// stereo AAC-LC without gaps.
pub(super) fn audio(
    file: &Path,
    clip: &MixClip,
    samples: u64,
    out: &Path,
    stall: Duration,
) -> Result<bool, MediaError> {
    let opened = Opened::of(file)?;
    let Some(track) = opened.contents.tracks.get(clip.track) else {
        return Ok(false);
    };
    let is_supported = track.used_descriptions().all(|one| {
        one.codec == Codec::Aac && (one.config == AAC_CONFIG || one.config == AAC_CONFIG[..2])
    });
    let (true, &[piece], Ok(start), Ok(length)) = (
        is_supported,
        &sound::pieces(track, opened.origin)[..],
        i64::try_from(clip.source_start),
        i64::try_from(samples),
    ) else {
        return Ok(false);
    };
    let position = |pts| {
        piece.start.saturating_add(
            Clock::hertz(SOUND_RATE).ticks_in(track.clock.nanos(pts).saturating_sub(piece.media)),
        )
    };
    let anchor = track
        .packets
        .partition_point(|packet| position(packet.pts) <= start)
        .saturating_sub(1);
    let Some(origin) = track.packets.get(anchor).map(|packet| position(packet.pts)) else {
        return Ok(false);
    };
    let offset = start.saturating_sub(origin);
    // Each packet overlaps the previous one. Where the track has none, silence is inserted.
    let wanted = (offset.div_euclid(PACKET) - 1
        ..=offset.saturating_add(length - 1).div_euclid(PACKET))
        .map(|step| {
            let index = isize::try_from(step)
                .ok()
                .and_then(|step| anchor.checked_add_signed(step));
            (
                origin.saturating_add(step.saturating_mul(PACKET)),
                index.and_then(|index| track.packets.get(index)),
            )
        });
    // Beyond priming and padding, the source's edit list hides real audio.
    let audible = piece.start.saturating_sub(4 * PACKET)..piece.end.saturating_add(2 * PACKET);
    if !wanted.clone().all(|(at, packet)| {
        packet.is_none_or(|packet| {
            packet.size > 0 && audible.contains(&at) && position(packet.pts).abs_diff(at) <= JITTER
        })
    }) {
        return Ok(false);
    }
    let mut writer = aac_writer(out, stall)?;
    let mut packets = Packets::new(Input::open(file)?);
    for (_, packet) in wanted {
        let mut bytes = AAC_SILENCE.to_vec();
        if let Some(packet) = packet {
            packets.read(track, packet, &mut bytes)?;
        }
        writer.push(bytes, None, true)?;
    }
    let priming = Priming::Kept(offset.rem_euclid(PACKET).unsigned_abs());
    writer.finish(
        &Intended {
            container: Container::Mp4,
            video: None,
            sound: Some((SoundCodec::Aac, samples)),
            priming,
        },
        out,
    )?;
    Ok(true)
}

/// A writer of 48 kHz stereo AAC-LC packets.
pub(super) fn aac_writer(out: &Path, stall: Duration) -> Result<PacketWriter, MediaError> {
    let caps = gst::Caps::builder("audio/mpeg")
        .field("mpegversion", 4_i32)
        .field("stream-format", "raw")
        .field("rate", 48_000_i32)
        .field("channels", 2_i32)
        .field("codec_data", gst::Buffer::from_slice(AAC_CONFIG));
    let rate = FrameRate::new(SOUND_RATE, 1024).expect("neither number is zero");
    PacketWriter::start(&caps.build(), rate, out, stall)
}
