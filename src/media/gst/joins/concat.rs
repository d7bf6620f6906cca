//! The GStreamer pipeline that concatenates segments and muxes them with the audio.
//!
//! Each open input costs a thread, whose stack counts against the worker's memory limit. So inputs are attached to
//! `concat` shortly before their turn, and removed after it.

use std::collections::VecDeque;
use std::path::{Path, PathBuf};
use std::time::Duration;

use gstreamer as gst;
use gstreamer::FormattedSegment;
use gstreamer::format::Bytes;
use gstreamer::prelude::*;

use super::super::bus::{Moved, Running};
use super::super::encoders::Encoder;
use super::super::init::element;
use super::super::link::{add, link, location};
use super::super::property::set;
use super::splice::Splicer;
use crate::MediaError;
use framelane_composition::output::Container;

/// Segments that are read concurrently: the current one, and the next, which meanwhile parses its index.
const ACTIVE: usize = 2;

pub(super) struct Concatenation<'a> {
    pub(super) codec: &'a Encoder,
    pub(super) container: Container,
    pub(super) segments: &'a [PathBuf],
    pub(super) audio: Option<&'a Path>,
    pub(super) splicer: Splicer,
    /// Bytes that stay unused before the muxer's output.
    pub(super) reserved: u64,
    /// How much of each track may wait for the muxer. With none, every packet costs two thread switches.
    pub(super) queued: Duration,
}

impl Concatenation<'_> {
    /// Writes the muxer's file. Fails if no data moves for `stall`.
    pub(super) fn write(self, out: &Path, stall: Duration) -> Result<(), MediaError> {
        let pipeline = gst::Pipeline::new();
        let concat = element("concat")?;
        let parser = self.codec.parser()?;
        let muxer = element(match self.container {
            Container::Mov => "qtmux",
            _ => "mp4mux",
        })?;
        set(&muxer, "latency", self.queued.as_nanos())?;
        let sink = element("filesink")?;
        set(&sink, "location", location(out)?)?;
        // Without preroll, no other thread changes the pipeline's state while inputs are attached.
        set(&sink, "async", false)?;
        add(&pipeline, &[&concat, &parser, &muxer, &sink])?;
        link(&[&concat, &parser])?;
        link(&[&muxer, &sink])?;
        let video = request_pad(&muxer, "video_%u")?;
        static_pad(&parser, "src")?.link(&video).map_err(failed)?;
        self.splicer.attach(&video);
        if let Some(file) = self.audio {
            let target = request_pad(&muxer, "audio_%u")?;
            Input::add(&pipeline, file, &element("aacparse")?, target)?;
        }
        shift_writes(&static_pad(&sink, "sink")?, self.reserved);
        let moved = Moved::default();
        moved.watch(&static_pad(&sink, "sink")?);

        // `concat` ends the stream when it has no further pad, so each pad is requested before the previous input starts.
        // Requesting all at the start would take quadratic time.
        let mut next_pad = Some(request_pad(&concat, "sink_%u")?);
        let running = Running::new(pipeline.clone(), stall)?;
        running.start()?;
        let mut inputs: VecDeque<Input> = VecDeque::new();
        let mut files = self.segments.iter().peekable();
        while let Some((file, target)) = files.next().zip(next_pad.take()) {
            if inputs.len() >= ACTIVE {
                running.wait_for(gst::MessageType::Application, &moved)?;
            }
            // The input that has just ended may still be passing its EOS to `concat`; the one before it is idle.
            if inputs.len() > ACTIVE
                && let Some(idle) = inputs.pop_front()
            {
                idle.bin.set_state(gst::State::Null).map_err(failed)?;
                pipeline.remove(&idle.bin).map_err(failed)?;
                concat.release_request_pad(&idle.target);
            }
            if files.peek().is_some() {
                next_pad = Some(request_pad(&concat, "sink_%u")?);
            }
            let input = Input::add(&pipeline, file, &self.codec.parser()?, target)?;
            input.announce_eos();
            input
                .bin
                .sync_state_with_parent()
                .map_err(|error| running.failure().unwrap_or_else(|| failed(error)))?;
            inputs.push_back(input);
        }
        running.wait_end(&moved)
    }
}

/// Moves all that a `filesink` writes by `bytes`. The muxer positions it with segment events.
fn shift_writes(sink: &gst::Pad, bytes: u64) {
    sink.add_probe(gst::PadProbeType::EVENT_DOWNSTREAM, move |_, info| {
        if let Some(gst::PadProbeData::Event(event)) = &mut info.data
            && let gst::EventView::Segment(segment) = event.view()
            && let Some(position) = segment
                .segment()
                .downcast_ref::<Bytes>()
                .and_then(FormattedSegment::start)
        {
            let mut shifted = FormattedSegment::<Bytes>::new();
            shifted.set_start(position + Bytes::from_u64(bytes));
            *event = gst::event::Segment::new(&shifted);
        }
        gst::PadProbeReturn::Ok
    });
}

/// Source, demuxer and parser of a file with one track.
struct Input {
    bin: gst::Bin,
    /// The pad that it feeds.
    target: gst::Pad,
}

impl Input {
    fn add(
        pipeline: &gst::Pipeline,
        file: &Path,
        parser: &gst::Element,
        target: gst::Pad,
    ) -> Result<Self, MediaError> {
        let source = element("filesrc")?;
        set(&source, "location", location(file)?)?;
        let demuxer = element("qtdemux")?;
        let bin = gst::Bin::new();
        bin.add_many([&source, &demuxer, parser]).map_err(failed)?;
        link(&[&source, &demuxer])?;
        let parser_sink = static_pad(parser, "sink")?;
        demuxer.connect_pad_added(move |_, pad| {
            // A failure surfaces as the demuxer's own "not linked" error.
            let _ = pad.link(&parser_sink);
        });
        let output = gst::GhostPad::with_target(&static_pad(parser, "src")?).map_err(failed)?;
        bin.add_pad(&output).map_err(failed)?;
        pipeline.add(&bin).map_err(failed)?;
        output.link(&target).map_err(failed)?;
        Ok(Self { bin, target })
    }

    /// Posts an application message at the end of the file: a streaming thread cannot stop its own elements.
    fn announce_eos(&self) {
        self.target
            .add_probe(gst::PadProbeType::EVENT_DOWNSTREAM, |pad, info| {
                if info.event().map(|event| event.type_()) == Some(gst::EventType::Eos)
                    && let Some(concat) = pad.parent_element()
                {
                    let ended = gst::Structure::new_empty("input-ended");
                    // It fails only while the pipeline stops.
                    let _ = concat.post_message(gst::message::Application::new(ended));
                }
                gst::PadProbeReturn::Ok
            });
    }
}

fn static_pad(element: &gst::Element, name: &str) -> Result<gst::Pad, MediaError> {
    element
        .static_pad(name)
        .ok_or_else(|| failed(format!("{} has no pad `{name}`", element.name())))
}

fn request_pad(element: &gst::Element, template: &str) -> Result<gst::Pad, MediaError> {
    element
        .request_pad_simple(template)
        .ok_or_else(|| failed(format!("{} has no pad `{template}`", element.name())))
}

fn failed(cause: impl std::fmt::Display) -> MediaError {
    MediaError::Engine(format!("failed to build the join pipeline: {cause}"))
}
