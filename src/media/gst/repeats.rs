//! Repeated frames, which are converted and encoded once. `holds` tells how often each distinct frame is shown.

use std::sync::{Mutex, PoisonError};

use framelane_model::output::VideoCodec;
use framelane_types::FrameRate;
use gstreamer as gst;
use gstreamer::prelude::*;

use super::encode::time_of;
use crate::{EncodedSegment, Frame, FrameSink, MediaError};

/// A VP9 profile 0 frame with `show_existing_frame` of slot 0. That is `LAST_FRAME`, which every frame refreshes as
/// long as libvpx has no lag.
const VP9_REPEAT: [u8; 1] = [0x88];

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

/// Follows each VP9 or `ProRes` packet that leaves `pad` with those of its repeats.
pub(super) fn insert(pad: &gst::Pad, codec: VideoCodec, holds: &[u32], rate: FrameRate) {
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
        let repeat = repeat_of(&packet, codec);
        let packets = std::iter::once(packet).chain(std::iter::repeat(repeat));
        let sent = span.zip(packets).try_for_each(|(frame, mut packet)| {
            let start = time_of(frame, rate);
            let fields = packet.make_mut();
            fields.set_pts(start);
            fields.set_dts(start);
            fields.set_duration(time_of(frame + 1, rate).saturating_sub(start));
            muxer.chain(packet).map(drop)
        });
        info.flow_res = sent.map(|()| gst::FlowSuccess::Ok);
        gst::PadProbeReturn::Handled
    });
}

fn repeat_of(packet: &gst::Buffer, codec: VideoCodec) -> gst::Buffer {
    if codec != VideoCodec::Vp9 {
        return packet.clone();
    }
    let mut repeat = gst::Buffer::from_slice(VP9_REPEAT);
    repeat.make_mut().set_flags(gst::BufferFlags::DELTA_UNIT);
    repeat
}
