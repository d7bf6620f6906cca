//! Writes packets that are already encoded into an MP4 file.

use std::path::Path;
use std::time::Duration;

use gstreamer as gst;
use gstreamer::prelude::*;
use gstreamer_app as gst_app;

use super::encode::time_of;
use super::feed::Feed;
use super::init::element;
use super::link::{add, link, location};
use super::moov::{self, Intended, Priming, VideoTrack};
use super::property::set;
use super::scratch::Scratch;
use crate::{EncodeSettings, EncodedSegment, MediaError};
use framelane_composition::output::Container;
use framelane_types::FrameRate;

/// Packets that may wait for the muxer.
const AHEAD: usize = 32;
/// Packets by which PTS are delayed, so that none is before its DTS. `moov::rewrite` finds the real delay.
const MAX_REORDER: u64 = 16;

/// Writes one track whose packets are equally long.
pub(super) struct PacketWriter {
    feed: Feed,
    muxed: Scratch,
    rate: FrameRate,
    delay: u64,
    pushed: u64,
}

impl PacketWriter {
    /// For `rate` packets a second, in a temporary file beside `out`.
    pub(super) fn start(
        caps: &gst::Caps,
        rate: FrameRate,
        out: &Path,
        stall: Duration,
    ) -> Result<Self, MediaError> {
        let muxed = Scratch::beside(out);
        let source = gst_app::AppSrc::builder()
            .caps(caps)
            .format(gst::Format::Time)
            .max_bytes(0)
            .build();
        let (muxer, sink) = (element("mp4mux")?, element("filesink")?);
        set(&sink, "location", location(muxed.path())?)?;
        let pipeline = gst::Pipeline::new();
        // Until it starts, the source offers any caps, and would be linked to an audio pad.
        let filter = element("capsfilter")?;
        filter.set_property("caps", caps);
        let elements = [source.upcast_ref(), &filter, &muxer, &sink];
        add(&pipeline, &elements)?;
        link(&elements)?;
        Ok(Self {
            feed: Feed::start(pipeline, source, &sink, AHEAD, stall)?,
            muxed,
            rate,
            delay: 0,
            pushed: 0,
        })
    }

    /// For an H.264 segment with the `avcC` record `config`.
    pub(super) fn h264(
        config: &[u8],
        settings: &EncodeSettings,
        out: &Path,
        stall: Duration,
    ) -> Result<Self, MediaError> {
        let int = |value: u32| i32::try_from(value).unwrap_or(i32::MAX);
        let caps = gst::Caps::builder("video/x-h264")
            .field("stream-format", "avc")
            .field("alignment", "au")
            .field("codec_data", gst::Buffer::from_slice(config.to_vec()))
            .field("width", int(settings.width))
            .field("height", int(settings.height))
            .field(
                "framerate",
                gst::Fraction::new(
                    int(settings.rate.numerator()),
                    int(settings.rate.denominator()),
                ),
            )
            .field("pixel-aspect-ratio", gst::Fraction::new(1, 1));
        Ok(Self {
            delay: MAX_REORDER,
            ..Self::start(&caps.build(), settings.rate, out, stall)?
        })
    }

    /// Appends a packet. `shown` is its position in presentation order, if that differs from decode order.
    pub(super) fn push(
        &mut self,
        bytes: Vec<u8>,
        shown: Option<u64>,
        is_sync: bool,
    ) -> Result<(), MediaError> {
        let time = |packet| time_of(packet, self.rate);
        let mut buffer = gst::Buffer::from_mut_slice(bytes);
        let fields = buffer.make_mut();
        fields.set_dts(time(self.pushed));
        fields.set_pts(time(shown.unwrap_or(self.pushed) + self.delay));
        fields.set_duration(time(self.pushed + 1).saturating_sub(time(self.pushed)));
        if !is_sync {
            fields.set_flags(gst::BufferFlags::DELTA_UNIT);
        }
        self.pushed += 1;
        self.feed.push(buffer)
    }

    /// Writes the file.
    pub(super) fn finish(
        self,
        intended: &Intended,
        out: &Path,
    ) -> Result<Option<VideoTrack>, MediaError> {
        self.feed.finish()?;
        moov::rewrite(self.muxed.path(), out, intended)
    }

    /// Writes the file of a video segment.
    pub(super) fn finish_segment(self, out: &Path) -> Result<EncodedSegment, MediaError> {
        let intended = Intended {
            container: Container::Mp4,
            video: Some((self.pushed, self.rate)),
            sound: None,
            priming: Priming::Hidden(0),
        };
        let track = self
            .finish(&intended, out)?
            .ok_or_else(|| MediaError::Engine("the segment has no video track".into()))?;
        Ok(EncodedSegment {
            frames: track.frames,
            codec_data: track.codec_data,
        })
    }
}
