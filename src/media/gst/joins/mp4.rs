//! Segments and sound into the published file, without re-encoding: `GStreamer` concatenates and
//! muxes, then the index is made exact.

use std::path::{Path, PathBuf};
use std::time::Duration;

use super::super::encode::time_of;
use super::super::encoders;
use super::super::moov::{self, Intended, Priming};
use super::super::scratch::Scratch;
use super::concat::Concatenation;
use super::splice::Splicer;
use crate::{JoinSettings, MediaError};
use framelane_composition::output::SoundCodec;

/// Limits of the muxer's video queue.
const QUEUED_BYTES: u64 = 8 << 20;
const QUEUED_FRAMES: u64 = 30;

/// Joins `segments` and `audio` into `out`.
pub(super) fn join(
    segments: &[PathBuf],
    audio: Option<&Path>,
    settings: &JoinSettings,
    out: &Path,
    stall: Duration,
) -> Result<(), MediaError> {
    let Frames {
        starts,
        order,
        frame_bytes,
    } = checked_frames(segments, settings)?;
    let sound = match (audio, settings.samples) {
        (Some(file), Some(samples)) => Some((file, samples)),
        (None, None) => None,
        _ => {
            return Err(MediaError::Invalid(
                "the audio input is missing or unexpected".into(),
            ));
        }
    };
    let muxed = Scratch::beside(out);
    let reserved = index_reserve(segments, settings)?;
    let concatenation = Concatenation {
        codec: encoders::of(settings.coding)?,
        container: settings.container,
        segments,
        audio,
        splicer: Splicer::new(order, settings.rate),
        reserved,
        queued: time_of(
            (QUEUED_BYTES / frame_bytes).min(QUEUED_FRAMES),
            settings.rate,
        )
        .into(),
    };
    concatenation.write(muxed.path(), stall)?;
    let intended = Intended {
        container: settings.container,
        video: Some((settings.frames, settings.rate)),
        sound: sound.map(|(_, samples)| (SoundCodec::Aac, samples)),
        priming: sound.map_or(Ok(Priming::Hidden(0)), |(file, samples)| {
            moov::priming(file, samples)
        })?,
    };
    let track = moov::rewrite_after(reserved, muxed.path(), out, &intended)?
        .ok_or_else(|| MediaError::Engine("the joined file has no video track".into()))?;
    if let Some(start) = starts.iter().find(|start| !track.keyframes.contains(start)) {
        return Err(MediaError::Invalid(format!(
            "the segment at frame {start} does not start with a keyframe"
        )));
    }
    Ok(())
}

/// Space for the index before the samples, so that they are written once. 0 if it would be a noticeable part of the file,
/// which is then cheap to copy.
fn index_reserve(segments: &[PathBuf], settings: &JoinSettings) -> Result<u64, MediaError> {
    const HEADERS: u64 = 16 << 10;
    /// Its size, composition offset and keyframe entry.
    const PER_FRAME: u64 = 16;
    /// The sizes of AAC packets, and the chunks of both tracks.
    const PER_SECOND: u64 = 400;
    const MIN_RATIO: u64 = 500;
    let seconds = settings.frames * u64::from(settings.rate.denominator())
        / u64::from(settings.rate.numerator());
    let reserve = HEADERS + settings.frames * PER_FRAME + seconds * PER_SECOND;
    let mut payload = 0;
    for segment in segments {
        payload += segment.metadata()?.len();
    }
    Ok(if payload >= reserve * MIN_RATIO {
        reserve
    } else {
        0
    })
}

/// The frames of all segments.
struct Frames {
    /// The first frame of each segment.
    starts: Vec<u64>,
    /// Each packet's position in presentation order.
    order: Vec<u64>,
    /// The highest mean frame size of a segment; at least 1.
    frame_bytes: u64,
}

/// Reads the segments' indexes, and checks that they fit together.
fn checked_frames(segments: &[PathBuf], settings: &JoinSettings) -> Result<Frames, MediaError> {
    let mut record: Option<Vec<u8>> = None;
    let mut starts = Vec::with_capacity(segments.len());
    let mut order = Vec::new();
    let mut frames = 0;
    let mut frame_bytes = 1;
    for (number, segment) in segments.iter().enumerate() {
        let (track, positions) = moov::video_track(segment, settings.rate)?;
        // Other settings would mux without complaint and decode to garbage.
        if *record.get_or_insert_with(|| track.codec_data.clone()) != track.codec_data {
            return Err(MediaError::Invalid(format!(
                "segment {number} has different encoder settings from the first"
            )));
        }
        starts.push(frames);
        order.extend(positions.iter().map(|position| frames + position));
        frames += track.frames;
        frame_bytes = frame_bytes.max(segment.metadata()?.len() / track.frames.max(1));
    }
    if frames != settings.frames || frames == 0 {
        return Err(MediaError::Invalid(format!(
            "the segments have {frames} frames, expected {}",
            settings.frames
        )));
    }
    Ok(Frames {
        starts,
        order,
        frame_bytes,
    })
}
