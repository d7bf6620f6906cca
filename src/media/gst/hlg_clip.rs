//! A test source like a phone's recording: H.265 Main 10 in HLG. No output has that format, so it has its own pipelines.

use std::path::Path;

use framelane_types::FrameRate;
use gstreamer as gst;
use gstreamer::prelude::*;
use gstreamer_app as gst_app;

use super::GstEngine;
use super::encode::time_of;
use super::feed::Feed;
use super::init::element;
use super::link::{add, link, location};
use super::property::set;
use crate::{Frame, MediaError};

const QUEUED_BUFFERS: usize = 2;

impl GstEngine {
    /// Encodes `gop`, unpadded I420 frames whose width is a multiple of 4, and writes it `repeats` times into an MP4 file.
    ///
    /// # Errors
    /// When x265 is missing or lacks 10 bits, or the file cannot be written.
    pub fn write_hlg_clip(
        &self,
        gop: impl Iterator<Item = Frame>,
        rate: FrameRate,
        repeats: usize,
        out: &Path,
    ) -> Result<(), MediaError> {
        let packets = self.encode_hlg(gop, rate)?;
        let caps = packets
            .first()
            .and_then(|sample| sample.caps_owned())
            .ok_or_else(empty)?;
        let buffers = std::iter::repeat_n(&packets, repeats)
            .flatten()
            .filter_map(|sample| sample.buffer_owned());
        let file = element("filesink")?;
        set(&file, "location", location(out)?)?;
        self.run(
            &caps,
            buffers,
            rate,
            &[&element("h265parse")?, &element("mp4mux")?, &file],
        )
    }

    fn encode_hlg(
        &self,
        gop: impl Iterator<Item = Frame>,
        rate: FrameRate,
    ) -> Result<Vec<gst::Sample>, MediaError> {
        let mut gop = gop.peekable();
        let first = gop.peek().ok_or_else(empty)?;
        let caps = gst::Caps::builder("video/x-raw")
            .field("format", "I420_10LE")
            .field("width", first.width.cast_signed())
            .field("height", first.height.cast_signed())
            .field(
                "framerate",
                gst::Fraction::new(
                    rate.numerator().cast_signed(),
                    rate.denominator().cast_signed(),
                ),
            )
            .field("colorimetry", "bt2100-hlg")
            .build();
        let encoder = element("x265enc")?;
        set(&encoder, "speed-preset", "ultrafast")?;
        // Without B-frames, the packets are in presentation order, and can simply be numbered again.
        set(
            &encoder,
            "option-string",
            "crf=24:bframes=0:rc-lookahead=0:info=0",
        )?;
        let (sender, packets) = std::sync::mpsc::channel();
        let collect = gst_app::AppSinkCallbacks::builder().new_sample(move |sink| {
            let sample = sink.pull_sample().map_err(|_| gst::FlowError::Eos)?;
            sender.send(sample).map_err(|_| gst::FlowError::Eos)?;
            Ok(gst::FlowSuccess::Ok)
        });
        let sink = gst_app::AppSink::builder()
            .sync(false)
            .callbacks(collect.build())
            .build();
        self.run(
            &caps,
            gop.map(|frame| widened(&frame)),
            rate,
            &[&encoder, sink.upcast_ref()],
        )?;
        Ok(packets.try_iter().collect())
    }

    /// Passes `buffers` through `chain`, one per frame.
    fn run(
        &self,
        caps: &gst::Caps,
        buffers: impl Iterator<Item = gst::Buffer>,
        rate: FrameRate,
        chain: &[&gst::Element],
    ) -> Result<(), MediaError> {
        let source = gst_app::AppSrc::builder()
            .caps(caps)
            .format(gst::Format::Time)
            .max_bytes(0)
            .build();
        let pipeline = gst::Pipeline::new();
        let elements = [&[source.upcast_ref()], chain].concat();
        add(&pipeline, &elements)?;
        link(&elements)?;
        let feed = Feed::start(
            pipeline,
            source,
            chain.last().ok_or_else(empty)?,
            QUEUED_BUFFERS,
            self.stall,
        )?;
        for (index, mut buffer) in (0_u64..).zip(buffers) {
            let start = time_of(index, rate);
            let fields = buffer.make_mut();
            fields.set_pts(start);
            fields.set_dts(start);
            fields.set_duration(time_of(index + 1, rate).saturating_sub(start));
            feed.push(buffer)?;
        }
        feed.finish()
    }
}

/// The samples of `frame` in 10 bits.
fn widened(frame: &Frame) -> gst::Buffer {
    let mut words: Vec<[u8; 2]> = Vec::new();
    for plane in &frame.planes {
        words.extend(
            plane
                .data
                .iter()
                .map(|sample| (u16::from(*sample) << 2).to_le_bytes()),
        );
    }
    gst::Buffer::from_mut_slice(words.into_flattened())
}

fn empty() -> MediaError {
    MediaError::Engine("the HLG test clip is empty".into())
}
