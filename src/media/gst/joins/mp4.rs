//! Segments and sound into the published file, without re-encoding: `GStreamer` concatenates and
//! muxes, then the index is made exact.

use std::path::{Path, PathBuf};
use std::time::Duration;

use gstreamer as gst;
use gstreamer::prelude::*;

use super::super::bus::{Moved, Running};
use super::super::encoders::{self, Encoder};
use super::super::init::element;
use super::super::link::{add, link, location};
use super::super::moov::{self, Intended, Priming, VideoTrack};
use super::super::property::set;
use super::super::scratch::Scratch;
use crate::{JoinSettings, MediaError};
use framelane_model::output::{Container, SoundCodec};

/// Joins `segments` and `audio` into `out`.
pub(super) fn join(
    segments: &[PathBuf],
    audio: Option<&Path>,
    settings: &JoinSettings,
    out: &Path,
    stall: Duration,
) -> Result<(), MediaError> {
    let starts = checked_starts(segments, settings)?;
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
    let codec = encoders::of(settings.coding)?;
    let sound_file = sound.map(|(file, _)| file);
    concatenate(
        (codec, settings.container),
        segments,
        sound_file,
        muxed.path(),
        stall,
    )?;
    let intended = Intended {
        container: settings.container,
        video: Some((settings.frames, settings.rate)),
        sound: sound.map(|(_, samples)| (SoundCodec::Aac, samples)),
        priming: sound.map_or(Ok(Priming::Hidden(0)), |(file, samples)| {
            moov::priming(file, samples)
        })?,
    };
    let track = moov::rewrite(muxed.path(), out, &intended)?
        .ok_or_else(|| MediaError::Engine("the joined file has no video track".into()))?;
    if let Some(start) = starts.iter().find(|start| !track.keyframes.contains(start)) {
        return Err(MediaError::Invalid(format!(
            "the segment at frame {start} does not start with a keyframe"
        )));
    }
    Ok(())
}

/// First frame of every segment, once it is clear that they fit together.
fn checked_starts(segments: &[PathBuf], settings: &JoinSettings) -> Result<Vec<u64>, MediaError> {
    let mut record: Option<Vec<u8>> = None;
    let mut starts = Vec::with_capacity(segments.len());
    let mut frames = 0;
    for (number, segment) in segments.iter().enumerate() {
        let VideoTrack {
            codec_data,
            frames: here,
            ..
        } = moov::video_track(segment)?;
        // Other settings would mux without complaint and decode to garbage.
        if *record.get_or_insert_with(|| codec_data.clone()) != codec_data {
            return Err(MediaError::Invalid(format!(
                "segment {number} has different encoder settings from the first"
            )));
        }
        starts.push(frames);
        frames += here;
    }
    if frames != settings.frames {
        return Err(MediaError::Invalid(format!(
            "the segments have {frames} frames, expected {}",
            settings.frames
        )));
    }
    Ok(starts)
}

fn concatenate(
    (codec, container): (&Encoder, Container),
    segments: &[PathBuf],
    audio: Option<&Path>,
    out: &Path,
    stall: Duration,
) -> Result<(), MediaError> {
    let pipeline = gst::Pipeline::new();
    let concat = element("concat")?;
    let parser = codec.parser()?;
    let muxer = element(if container == Container::Mov {
        "qtmux"
    } else {
        "mp4mux"
    })?;
    let sink = element("filesink")?;
    set(&sink, "location", location(out)?)?;
    let tail = [&concat, &parser, &muxer, &sink];
    add(&pipeline, &tail)?;
    link(&tail)?;
    for segment in segments {
        let branch = branch(&pipeline, segment, &codec.parser()?, "video")?;
        let slot = concat
            .request_pad_simple("sink_%u")
            .ok_or_else(|| MediaError::Engine("failed to request a concat sink pad".into()))?;
        branch
            .link(&slot)
            .map_err(|error| MediaError::Engine(error.to_string()))?;
    }
    if let Some(file) = audio {
        let branch = branch(&pipeline, file, &element("aacparse")?, "audio")?;
        let slot = muxer.request_pad_simple("audio_%u").ok_or_else(|| {
            MediaError::Engine("failed to request an audio pad from the muxer".into())
        })?;
        branch
            .link(&slot)
            .map_err(|error| MediaError::Engine(error.to_string()))?;
    }
    let moved = Moved::default();
    let entry = sink
        .static_pad("sink")
        .ok_or_else(|| MediaError::Engine("filesink has no sink pad".into()))?;
    moved.watch(&entry);
    let running = Running::new(pipeline, stall)?;
    running.start()?;
    running.wait_end(&moved)
}

/// Source, demuxer and parser of one file; returns the pad its packets leave by.
fn branch(
    pipeline: &gst::Pipeline,
    file: &Path,
    parser: &gst::Element,
    kind: &'static str,
) -> Result<gst::Pad, MediaError> {
    let source = element("filesrc")?;
    set(&source, "location", location(file)?)?;
    let demuxer = element("qtdemux")?;
    add(pipeline, &[&source, &demuxer, parser])?;
    link(&[&source, &demuxer])?;
    let missing = || MediaError::Engine("the parser has no pads".into());
    let entry = parser.static_pad("sink").ok_or_else(missing)?;
    demuxer.connect_pad_added(move |_, pad| {
        if pad.name().starts_with(kind) && !entry.is_linked() {
            // A refusal surfaces as the demuxer's own "not linked" error.
            let _ = pad.link(&entry);
        }
    });
    parser.static_pad("src").ok_or_else(missing)
}
