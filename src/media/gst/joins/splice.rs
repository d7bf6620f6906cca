//! Turns the packets of independently encoded segments into one stream, as they enter the muxer.
//!
//! Segments differ in reorder delay, so their own DTS step backwards at some boundaries. Here all get the largest delay.

use std::sync::{Mutex, PoisonError};

use gstreamer as gst;
use gstreamer::prelude::*;

use super::super::encode::time_of;
use super::super::moov::reorder_delay;
use crate::bitstream::avc::IdrFrames;
use framelane_types::FrameRate;

pub(super) struct Splicer {
    /// The position in presentation order of each remaining packet.
    order: std::vec::IntoIter<u64>,
    /// The next packet's position in decode order.
    packet: u64,
    delay: u64,
    rate: FrameRate,
    /// Set for H.264.
    idr_frames: Option<IdrFrames>,
}

impl Splicer {
    /// `order` gives each packet's position in presentation order.
    pub(super) fn new(order: Vec<u64>, rate: FrameRate) -> Self {
        Self {
            delay: reorder_delay(&order),
            order: order.into_iter(),
            packet: 0,
            rate,
            idr_frames: None,
        }
    }

    /// Processes everything that enters `pad`.
    pub(super) fn attach(self, pad: &gst::Pad) {
        let splicer = Mutex::new(self);
        let kinds = gst::PadProbeType::BUFFER | gst::PadProbeType::EVENT_DOWNSTREAM;
        pad.add_probe(kinds, move |_, info| {
            let mut splicer = splicer.lock().unwrap_or_else(PoisonError::into_inner);
            match &mut info.data {
                Some(gst::PadProbeData::Buffer(buffer)) => splicer.packet(buffer.make_mut()),
                // Segments share their codec data, but the demuxer guesses each one's frame rate. For new caps, the muxer
                // of GStreamer 1.26 would add a sample description.
                Some(gst::PadProbeData::Event(event))
                    if event.type_() == gst::EventType::Caps && splicer.packet > 0 =>
                {
                    return gst::PadProbeReturn::Handled;
                }
                Some(gst::PadProbeData::Event(event)) => splicer.event(event),
                _ => {}
            }
            gst::PadProbeReturn::Ok
        });
    }

    fn event(&mut self, event: &mut gst::Event) {
        match event.view() {
            // The new timestamps are running time.
            gst::EventView::Segment(_) => {
                *event = gst::event::Segment::new(&gst::FormattedSegment::<gst::ClockTime>::new());
            }
            gst::EventView::Caps(caps) if self.idr_frames.is_none() => {
                self.idr_frames = idr_frames(caps.caps());
            }
            _ => {}
        }
    }

    fn packet(&mut self, buffer: &mut gst::BufferRef) {
        // A surplus packet fails the frame count afterwards.
        let position = self.order.next().unwrap_or(self.packet);
        let dts = time_of(self.packet, self.rate);
        self.packet += 1;
        buffer.set_dts(dts);
        buffer.set_pts(time_of(position + self.delay, self.rate));
        buffer.set_duration(time_of(self.packet, self.rate).saturating_sub(dts));
        let repaired = self
            .idr_frames
            .as_mut()
            .and_then(|frames| frames.repair(&buffer.map_readable().ok()?));
        if let Some(bytes) = repaired {
            buffer.replace_all_memory(gst::Memory::from_mut_slice(bytes));
        }
    }
}

fn idr_frames(caps: &gst::CapsRef) -> Option<IdrFrames> {
    let format = caps
        .structure(0)
        .filter(|format| format.has_name("video/x-h264"))?;
    let config = format.get::<gst::Buffer>("codec_data").ok()?;
    IdrFrames::new(&config.map_readable().ok()?)
}
