//! Repeated frames, which are converted and encoded once. `holds` tells how often each distinct frame is shown.

use std::sync::{Mutex, PoisonError};

use framelane_composition::output::VideoCodec;
use gstreamer as gst;
use gstreamer::prelude::*;

use super::encode::time_of;
use super::encoders::vp9_skip;
use super::property::set;
use crate::{EncodeSettings, EncodedSegment, Frame, FrameSink, MediaError};

/// Below this size, libvpx writes a repeat in fewer bytes than a skip frame has.
const MIN_VP9_PIXELS: u64 = 640 * 360;

/// Whether [`insert`] applies to a segment.
pub(super) fn are_inserted(settings: &EncodeSettings) -> bool {
    match settings.coding.codec {
        Some(VideoCodec::Vp9) => {
            u64::from(settings.width) * u64::from(settings.height) >= MIN_VP9_PIXELS
        }
        codec => codec == Some(VideoCodec::Prores),
    }
}

/// How many frames repeat the distinct frame `index`.
pub(super) fn count(holds: &[u32], index: usize) -> u32 {
    holds.get(index).map_or(0, |hold| hold.saturating_sub(1))
}

/// Passes only the distinct frames to a sink that writes their repeats itself.
pub(super) struct Distinct {
    sink: Box<dyn FrameSink>,
    holds: Vec<u32>,
    passed: usize,
    /// The coming frames that repeat the last one.
    repeats: u32,
}

impl Distinct {
    pub(super) fn wrap(sink: Box<dyn FrameSink>, holds: &[u32]) -> Box<dyn FrameSink> {
        Box::new(Self {
            sink,
            holds: holds.to_vec(),
            passed: 0,
            repeats: 0,
        })
    }
}

impl FrameSink for Distinct {
    fn push(&mut self, frame: &Frame) -> Result<(), MediaError> {
        if self.repeats > 0 {
            self.repeats -= 1;
            return Ok(());
        }
        self.repeats = count(&self.holds, self.passed);
        self.passed += 1;
        self.sink.push(frame)
    }

    fn takes_nv12(&self) -> bool {
        self.sink.takes_nv12()
    }

    fn finish(self: Box<Self>) -> Result<EncodedSegment, MediaError> {
        self.sink.finish()
    }
}

/// Makes the frames of a VP9 encoder independent of the skip frames before them.
pub(super) fn configure(
    encoder: &gst::Element,
    settings: &EncodeSettings,
    holds: &[u32],
) -> Result<(), MediaError> {
    let follows_a_repeat = holds.iter().rev().skip(1).any(|hold| *hold > 1);
    if settings.coding.codec == Some(VideoCodec::Vp9) && follows_a_repeat {
        set(encoder, "error-resilient", "default")?;
    }
    Ok(())
}

/// Follows each VP9 or `ProRes` packet that leaves `pad` with those of its repeats.
pub(super) fn insert(pad: &gst::Pad, settings: &EncodeSettings, holds: &[u32]) {
    let rate = settings.rate;
    let skip_frame = (settings.coding.codec == Some(VideoCodec::Vp9)).then(|| {
        let mut packet = gst::Buffer::from_slice(vp9_skip::frame(settings.width, settings.height));
        packet.make_mut().set_flags(gst::BufferFlags::DELTA_UNIT);
        packet
    });
    let spans = holds.iter().scan(0, |end, hold| {
        let start = *end;
        *end += u64::from(*hold).max(1);
        Some(start..*end)
    });
    let spans = Mutex::new(spans.collect::<Vec<_>>().into_iter());
    pad.add_probe(gst::PadProbeType::BUFFER, move |pad, info| {
        let span = spans.lock().unwrap_or_else(PoisonError::into_inner).next();
        let (Some(span), Some(muxer), Some(packet)) = (span, pad.peer(), info.buffer().cloned())
        else {
            return gst::PadProbeReturn::Ok;
        };
        // gst-libav shifts all timestamps.
        let shift = packet
            .pts()
            .unwrap_or_default()
            .saturating_sub(time_of(span.start, rate));
        let repeat = skip_frame.as_ref().unwrap_or(&packet).clone();
        let packets = std::iter::once(packet).chain(std::iter::repeat(repeat));
        let sent = span.zip(packets).try_for_each(|(frame, mut packet)| {
            let start = time_of(frame, rate);
            let fields = packet.make_mut();
            fields.set_pts(shift + start);
            fields.set_dts(shift + start);
            fields.set_duration(time_of(frame + 1, rate).saturating_sub(start));
            muxer.chain(packet).map(drop)
        });
        info.flow_res = sent.map(|()| gst::FlowSuccess::Ok);
        gst::PadProbeReturn::Handled
    });
}
