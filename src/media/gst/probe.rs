//! Finds out what a file is: its container is read, and one picture is decoded for its format.
//! Still images are not probed here.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use super::super::bitstream::{self, Chroma, Coded, SpsCrop};
use super::super::container::{
    Codec, Contents, Description, Detail, Finding, Input, Packets, Track, TrackKind, VideoFormat,
};
use super::super::{AudioInfo, MediaError, MediaInfo, Report, VideoInfo, sound};
use super::audio_decode::AudioReader;
use super::coded::decoder_name;
use super::develop::{Development, color_of};
use super::opened::{Opened, Pictured};
use super::packets::{Feeding, Part};
use super::pictures::Decoded;
use super::sounds;
use super::stream::Stream;
use framelane_composition::WarningCode;
use framelane_timeline::Notice;

/// Pictures that may be decoded until one comes out.
const TRIES: usize = 3;

/// Everything about a file; pictures of more than `max_pixels` are refused before decoding.
pub(super) fn probe(
    file: &Path,
    stall: Duration,
    max_pixels: u64,
) -> Result<MediaInfo, MediaError> {
    let opened = Opened::of(file)?;
    let contents = &opened.contents;
    let mut notices = findings(contents);
    let (sounds, refused_sound) = sounds_of(file, &opened, stall, &mut notices);
    let mut refusal = None;
    let video = match opened.video_track() {
        None => None,
        Some((index, track)) => match video_info(file, &opened, index, track, stall, max_pixels) {
            Ok((video, more)) => {
                notices.extend(more);
                Some(video)
            }
            // Of sound that can be heard the pictures may be missed.
            Err(MediaError::Unsupported(why) | MediaError::Invalid(why)) if !sounds.is_empty() => {
                notices.push(Notice::of(WarningCode::CodecUnsupported, why.clone()));
                refusal = Some(why);
                None
            }
            Err(error) => return Err(error),
        },
    };
    if video.is_none() && sounds.is_empty() {
        return Err(match refused_sound {
            Some(why) => MediaError::Unsupported(why),
            None => MediaError::Invalid("no decodable video or audio track".into()),
        });
    }
    notices.extend(missing(contents, video.as_ref(), &sounds));
    ignored(contents, &opened, &sounds, &mut notices);
    Ok(MediaInfo {
        container: contents.container.name().into(),
        video,
        sounds,
        notices,
        refusal,
        cues: Vec::new(),
    })
}

/// Everything about a file whose probe is `info`.
pub(super) fn report(file: &Path, info: &MediaInfo, stall: Duration) -> Result<Report, MediaError> {
    let opened = Opened::of(file)?;
    let contents = &opened.contents;
    let shown = info.video.as_ref().map(|video| video.track);
    let color = match shown.and_then(|index| Some((index, contents.tracks.get(index)?))) {
        None => None,
        Some((index, track)) => {
            let pictured = opened.pictured(file)?;
            let (mut development, _) = development(file, track, &pictured, u64::MAX)?;
            let first = first_picture(file, &opened, index, &pictured, stall)?;
            Some(development.decision(&first).clone())
        }
    };
    Ok(Report::of(info).with_tracks(contents, info, color.as_ref()))
}

/// What the container's reader found wrong.
fn findings(contents: &Contents) -> Vec<Notice> {
    contents
        .findings
        .iter()
        .filter_map(|finding| match finding {
            Finding::Truncated => Some(Notice::of(
                WarningCode::SourceDamaged,
                "the file is truncated; the available part is used",
            )),
            Finding::Missing { .. } => None,
            Finding::Ignored(what) => Some(Notice::of(WarningCode::TracksIgnored, what.clone())),
            Finding::Damaged { at, what } => {
                let message = format!("the file is damaged: {what}");
                Some(Notice::of(WarningCode::SourceDamaged, message).between(*at, *at))
            }
        })
        .collect()
}

/// The source time that each usable track of a truncated file lacks.
fn missing(contents: &Contents, video: Option<&VideoInfo>, sounds: &[AudioInfo]) -> Vec<Notice> {
    let video = video.map(|video| (video.track, video.frames.end()));
    let sounds = sounds.iter().map(|sound| (sound.track, sound.end));
    let ends: Vec<(usize, i64)> = video.into_iter().chain(sounds).collect();
    let longest = ends.iter().map(|(_, end)| *end).max().unwrap_or(0);
    let of_track = |&(index, end): &(usize, i64)| {
        contents.findings.iter().find_map(|finding| {
            let (from, nanos) = match *finding {
                Finding::Missing { track: None, nanos } => (longest, nanos),
                Finding::Missing { track, nanos } if track == Some(index) => (end, nanos),
                _ => return None,
            };
            Some(Notice::missing(index, from, from.saturating_add(nanos)))
        })
    };
    ends.iter().filter_map(of_track).collect()
}

/// Sound tracks that can be decoded; those that cannot are noted. The second: why the first of
/// those cannot.
fn sounds_of(
    file: &Path,
    opened: &Opened,
    stall: Duration,
    notices: &mut Vec<Notice>,
) -> (Vec<AudioInfo>, Option<String>) {
    let mut sounds = Vec::new();
    let mut refused = None;
    for (index, track) in opened.contents.tracks.iter().enumerate() {
        if track.kind != TrackKind::Audio || track.packets.is_empty() {
            continue;
        }
        let Some(description) = track.description(0) else {
            continue;
        };
        let why =
            unreadable_sound(track).or_else(|| unreadable_flac(file, index, description, stall));
        if let Some(why) = why {
            notices.push(Notice::of(WarningCode::CodecUnsupported, why.clone()));
            refused.get_or_insert(why);
            continue;
        }
        let (start, end) = sound::audible(track, opened.origin);
        let (sample_rate, channels) = match &description.detail {
            Detail::Audio(format) => (format.sample_rate, format.channels),
            Detail::Video(_) | Detail::None => (0, 0),
        };
        sounds.push(AudioInfo {
            track: index,
            codec: description.codec.name().into(),
            sample_rate,
            channels,
            start,
            end,
            language: track.language.clone(),
            is_default: track.is_enabled && track.is_default,
        });
    }
    (sounds, refused)
}

/// libavcodec decodes 32-bit FLAC from version 60 on. GStreamer does not report that version, so the track is tried.
fn unreadable_flac(
    file: &Path,
    track: usize,
    description: &Description,
    stall: Duration,
) -> Option<String> {
    // Five bits of STREAMINFO hold the depth minus 1.
    let is_32_bit = description.codec == Codec::Flac
        && matches!(description.config.get(12..14), Some(&[high, 0xf0..=0xff]) if high & 1 == 1);
    if !is_32_bit {
        return None;
    }
    let decodes = AudioReader::open(file, track, 0, stall).and_then(AudioReader::decodes);
    matches!(decodes, Ok(false) | Err(MediaError::Invalid(_))).then(|| {
        "32-bit FLAC needs the libavcodec of FFmpeg 6.0 or later; convert it to 24-bit FLAC or WAV".to_owned()
    })
}

fn unreadable_sound(track: &Track) -> Option<String> {
    if let Some(speed) = sound::unread_speed(track) {
        return Some(format!(
            "unsupported audio edit list at {speed:.3} times normal speed"
        ));
    }
    if track.changes().nth(sound::MOST_CHANGES).is_some() {
        return Some(format!(
            "the audio format changes too often; the limit is {} changes",
            sound::MOST_CHANGES
        ));
    }
    track.used_descriptions().find_map(sounds::refusal)
}

/// Tracks beside those that are used.
fn ignored(contents: &Contents, opened: &Opened, sounds: &[AudioInfo], into: &mut Vec<Notice>) {
    let pictures = contents
        .tracks
        .iter()
        .filter(|track| track.kind == TrackKind::Video && !track.packets.is_empty())
        .count();
    if let (Some(used), 2..) = (opened.video, pictures) {
        let others = pictures - 1;
        into.push(Notice::of(
            WarningCode::TracksIgnored,
            format!("video track {used} is used, {others} more ignored"),
        ));
    }
    if sounds.len() > 1 {
        into.push(Notice::unused_audio_tracks(sounds.len()));
    }
}

fn video_info(
    file: &Path,
    opened: &Opened,
    index: usize,
    track: &Track,
    stall: Duration,
    max_pixels: u64,
) -> Result<(VideoInfo, Vec<Notice>), MediaError> {
    let description = track
        .description(0)
        .ok_or_else(|| MediaError::Invalid("the video track has no sample description".into()))?;
    track.used_descriptions().try_for_each(readable)?;
    let other = |one: &&Description| one.codec != description.codec;
    if let Some(other) = track.used_descriptions().find(other) {
        return Err(MediaError::Unsupported(format!(
            "the video codec changes mid-stream from {} to {}",
            description.codec.name(),
            other.codec.name()
        )));
    }
    let format = format_of(description);
    within(format.width, format.height, max_pixels)?;
    let pictured = opened.pictured(file)?;
    let mut notices = pictured.shown.notices.clone();
    let (mut development, codec) = development(file, track, &pictured, max_pixels)?;
    let first = first_picture(file, opened, index, &pictured, stall)?;
    within(first.width, first.height, max_pixels)?;
    let frame = development.frame(&first)?;
    if let Some(curve) = development.decision(&first).tone_mapped() {
        notices.push(Notice::of(
            WarningCode::ToneMapped,
            format!("HDR video ({curve}) is tone-mapped to SDR BT.709"),
        ));
    }
    let rotation = track.orientation.rotation;
    let is_sideways = rotation % 180 == 90;
    let (across, down) =
        without_rounding(development.aspect(&first), frame.width.min(frame.height));
    // The frame is upright already; samples keep the shape they had before the turn.
    let (width, height) = if is_sideways {
        (frame.width, stretched(frame.height, across, down))
    } else {
        (stretched(frame.width, across, down), frame.height)
    };
    let is_plain = across == down && development.is_plain(&first);
    Ok((
        VideoInfo {
            track: index,
            codec: codec.name().into(),
            width,
            height,
            coded_width: first.width,
            coded_height: first.height,
            rotation,
            mirrored: track.orientation.mirrored,
            plain: is_plain,
            color: color_of(&frame),
            frames: pictured.shown.table.clone(),
        },
        notices,
    ))
}

/// Refuses by name what is known and not decoded.
fn readable(description: &Description) -> Result<(), MediaError> {
    let codec = &description.codec;
    if let Some(scheme) = &description.encryption {
        return Err(MediaError::Unsupported(format!(
            "the video is encrypted ({scheme})"
        )));
    }
    let own = matches!(codec, Codec::Png | Codec::RawVideo(_));
    if !own && decoder_name(codec).is_none() {
        return Err(MediaError::Unsupported(format!(
            "video codec {} is not supported",
            codec.name()
        )));
    }
    if format_of(description).dolby_vision == Some(5) {
        return Err(MediaError::Unsupported(
            "Dolby Vision profile 5 needs a Dolby Vision decoder; convert the video to HDR10, \
             HLG or SDR"
                .into(),
        ));
    }
    Ok(())
}

/// Refuses depths of H.264 and H.265 that the library decodes and its wrapper has no layout for,
/// which it crashes on.
fn known_samples(codec: &Codec, coded: &Coded) -> Result<(), MediaError> {
    if coded.chroma == Chroma::Yuv440 {
        return Err(MediaError::Unsupported(format!(
            "{} video with 4:4:0 chroma subsampling is not supported",
            codec.name()
        )));
    }
    let is_known = match (codec, coded.chroma) {
        (Codec::H265 | Codec::H265ByteStream, Chroma::Monochrome) => coded.depth == 8,
        (
            Codec::H264 | Codec::H264ByteStream | Codec::H265 | Codec::H265ByteStream,
            Chroma::Yuv420 | Chroma::Yuv422 | Chroma::Yuv444 | Chroma::Rgb | Chroma::Monochrome,
        ) => matches!(coded.depth, 8 | 10 | 12),
        _ => true,
    };
    if is_known {
        return Ok(());
    }
    let colour = if coded.chroma == Chroma::Monochrome {
        " monochrome"
    } else {
        ""
    };
    Err(MediaError::Unsupported(format!(
        "{}{colour} video with {} bits per sample is not supported",
        codec.name(),
        coded.depth
    )))
}

pub(super) fn format_of(description: &Description) -> VideoFormat {
    match &description.detail {
        Detail::Video(format) => format.clone(),
        Detail::Audio(_) | Detail::None => VideoFormat::default(),
    }
}

fn within(width: u32, height: u32, max_pixels: u64) -> Result<(), MediaError> {
    if u64::from(width) * u64::from(height) > max_pixels {
        return Err(MediaError::Limit(format!(
            "frame size {width}×{height} exceeds {max_pixels} pixels"
        )));
    }
    Ok(())
}

/// How pictures of a track are developed, by the container and the first packet.
pub(super) fn development(
    file: &Path,
    track: &Track,
    pictured: &Pictured,
    max_pixels: u64,
) -> Result<(Development, Codec), MediaError> {
    let first = entered_at(track, pictured);
    let packet = track
        .packets
        .get(first)
        .ok_or_else(|| MediaError::Invalid("the video track is empty".into()))?;
    let description = track
        .descriptions
        .get(usize::from(packet.description))
        .ok_or_else(|| MediaError::Invalid("the video track has no sample description".into()))?;
    let mut bytes = Vec::new();
    Packets::new(Input::open(file)?).read(track, packet, &mut bytes)?;
    let coded = bitstream::coded(&description.codec, &description.config, &bytes);
    if let Some(coded) = &coded {
        within(coded.width, coded.height, max_pixels)?;
        known_samples(&description.codec, coded)?;
    }
    let format = format_of(description);
    let crop = SpsCrop::of(&description.codec, &description.config, &bytes).unwrap_or_default();
    let made = Development::new(format, coded, crop.left, track.orientation);
    Ok((made, description.codec.clone()))
}

/// The packet that decoding begins at: the first shown one's keyframe.
fn entered_at(track: &Track, pictured: &Pictured) -> usize {
    let first = pictured
        .shown
        .packets
        .first()
        .map_or(0, |&one| one as usize);
    track
        .packets
        .get(..=first)
        .and_then(|packets| packets.iter().rposition(|packet| packet.flags.is_sync))
        .unwrap_or(0)
}

fn first_picture(
    file: &Path,
    opened: &Opened,
    index: usize,
    pictured: &Pictured,
    stall: Duration,
) -> Result<Decoded, MediaError> {
    let none = || MediaError::Invalid("failed to decode any video frame".into());
    let track = opened.contents.tracks.get(index).ok_or_else(none)?;
    let from = entered_at(track, pictured);
    let packet = track.packets.get(from).ok_or_else(none)?;
    let description = track
        .descriptions
        .get(usize::from(packet.description))
        .ok_or_else(none)?;
    let feeding = Feeding {
        contents: Arc::clone(&opened.contents),
        track: index,
        ranks: pictured.ranks.clone(),
        from,
        until: None,
        is_urgent: false,
        skip_below: 0,
        part: Part::Picture,
        fixed_crop: None,
    };
    // Fed the whole track, a decoder fills its reorder buffer and reads ahead. The keyframe alone is usually enough.
    if pictured.ranks.is_some() {
        let keyframe = Feeding {
            until: Some(from + 1),
            ..feeding.clone()
        };
        if let Ok(Some(picture)) = Stream::open(file, keyframe, description, true, stall)?.next() {
            return Ok(picture);
        }
    }
    let mut stream = Stream::open(file, feeding, description, true, stall)?;
    let mut last = None;
    for _ in 0..TRIES {
        match stream.next() {
            Ok(Some(picture)) => return Ok(picture),
            Ok(None) => break,
            Err(error) => last = Some(error),
        }
    }
    Err(last.unwrap_or_else(none))
}

/// A length with square samples.
fn stretched(length: u32, across: u32, down: u32) -> u32 {
    let (across, down) = (u64::from(across), u64::from(down.max(1)));
    let length = (u64::from(length) * across + down / 2) / down;
    u32::try_from(length).unwrap_or(u32::MAX).max(1)
}

/// Square pixels, if the ratio only makes up for a side that was rounded to an even length, as 1280:1281 does at 854×480.
fn without_rounding((across, down): (u32, u32), shorter_side: u32) -> (u32, u32) {
    const MAX_PIXELS: f64 = 2.0;
    const MAX_SHARE: f64 = 0.005;
    let share = f64::from(across.abs_diff(down)) / f64::from(down);
    if share <= MAX_SHARE && share * f64::from(shorter_side) <= MAX_PIXELS {
        (1, 1)
    } else {
        (across, down)
    }
}

#[cfg(test)]
mod tests;
