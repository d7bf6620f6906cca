//! Pictures into the file of one segment: closed groups, the same bytes every time.

use std::path::{Path, PathBuf};
use std::time::Duration;

use bytes::Bytes;
use gstreamer as gst;
use gstreamer::prelude::*;
use gstreamer_app as gst_app;
use gstreamer_video as gst_video;

use super::super::{
    EncodeSettings, EncodedSegment, Frame, FrameSink, MediaError, PixelFormat, Plane, YuvColor,
    deep, stored, webm,
};
use super::encoders::{self, Encoder};
use super::feed::Feed;
use super::init::element;
use super::link::{add, link, location};
use super::moov::{self, Intended, Priming};
use super::plugins::Plugin;
use super::property::set;
use super::repeats::{self, Distinct};
use super::scratch::Scratch;
use super::selected::SelectedEncoder;
use framelane_composition::output::{Coding, Container, VideoCodec};
use framelane_composition::time::FrameRate;

/// Pictures that may wait for the encoder.
const AHEAD: usize = 2;

/// Begins a segment file at `out`. `holds` are those of [`crate::Conformance`], and apply to VP9 and `ProRes`.
pub(super) fn begin(
    settings: &EncodeSettings,
    selected: Option<&SelectedEncoder>,
    holds: &[u32],
    out: &Path,
    stall: Duration,
) -> Result<Box<dyn FrameSink>, MediaError> {
    let holds = if repeats::are_inserted(settings) {
        holds
    } else {
        &[]
    };
    let sink: Box<dyn FrameSink> = match settings.coding {
        Coding { codec: None, .. } => Box::new(stored::Writer::create(settings, out)?),
        Coding {
            codec: Some(VideoCodec::Vp9),
            alpha: true,
            ..
        } => Box::new(PairWriter::create(settings, holds, out, stall)?),
        Coding { .. } => Box::new(SegmentWriter::with_holds(
            settings, selected, holds, out, stall,
        )?),
    };
    Ok(Distinct::wrap(sink, holds))
}

/// Writes one segment of pictures and one of their opacity, and puts both into one file.
struct PairWriter {
    settings: EncodeSettings,
    streams: [(Box<SegmentWriter>, Scratch); 2],
    out: PathBuf,
}

impl PairWriter {
    fn create(
        settings: &EncodeSettings,
        holds: &[u32],
        out: &Path,
        stall: Duration,
    ) -> Result<Self, MediaError> {
        let opaque = EncodeSettings {
            coding: Coding {
                alpha: false,
                ..settings.coding
            },
            ..settings.clone()
        };
        let stream = |name: &str| {
            let file = Scratch::beside(&out.with_extension(name));
            let writer = SegmentWriter::with_holds(&opaque, None, holds, file.path(), stall)?;
            Ok::<_, MediaError>((Box::new(writer), file))
        };
        Ok(Self {
            settings: settings.clone(),
            streams: [stream("color")?, stream("opacity")?],
            out: out.to_owned(),
        })
    }
}

impl FrameSink for PairWriter {
    fn push(&mut self, frame: &Frame) -> Result<(), MediaError> {
        for ((stream, _), picture) in self.streams.iter_mut().zip(deep::parted(frame)?) {
            stream.push(&picture)?;
        }
        Ok(())
    }

    fn finish(self: Box<Self>) -> Result<EncodedSegment, MediaError> {
        let [(color, color_file), (opacity, opacity_file)] = self.streams;
        let encoded = color.finish()?;
        opacity.finish()?;
        let frames = webm::pair(
            color_file.path(),
            opacity_file.path(),
            &self.settings,
            &self.out,
        )?;
        Ok(EncodedSegment { frames, ..encoded })
    }
}

/// Writes one segment.
pub(super) struct SegmentWriter {
    encoder: &'static Encoder,
    /// Set if `encoder` is not a default row.
    selected: Option<SelectedEncoder>,
    feed: Feed,
    settings: EncodeSettings,
    muxed: Scratch,
    out: PathBuf,
    /// The frames so far, with their repeats.
    pushed: u64,
    /// The pad that feeds the muxer.
    packets: gst::Pad,
    /// How often each of the coming frames is shown, unless once.
    holds: std::vec::IntoIter<u32>,
}

impl SegmentWriter {
    /// Begins a segment file at `out`.
    pub(super) fn create(
        settings: &EncodeSettings,
        selected: Option<&SelectedEncoder>,
        out: &Path,
        stall: Duration,
    ) -> Result<Self, MediaError> {
        Self::configured(settings, selected, &|_| Ok(()), out, stall)
    }

    /// The same, with further properties that `configure` sets on the encoder element.
    pub(super) fn configured(
        settings: &EncodeSettings,
        selected: Option<&SelectedEncoder>,
        configure: &dyn Fn(&gst::Element) -> Result<(), MediaError>,
        out: &Path,
        stall: Duration,
    ) -> Result<Self, MediaError> {
        let (width, height) = (settings.width, settings.height);
        if (settings.coding.side(width), settings.coding.side(height)) != (width, height) {
            return Err(MediaError::Unsupported(format!(
                "odd frame size {width}×{height}"
            )));
        }
        let supported = selected.and_then(|selected| match selected.elements(settings) {
            Ok(coders) => Some((selected, coders)),
            Err(reason) => {
                tracing::warn!(
                    "render.encoder does not support this output, encoding in software: {reason}"
                );
                None
            }
        });
        let (encoder, selected, coders) = match supported {
            Some((selected, coders)) => (selected.row, Some(selected), coders),
            None => {
                let encoder = encoders::of(settings.coding)?;
                (encoder, None, encoder.elements(settings)?)
            }
        };
        coders.first().map(configure).transpose()?;
        let muxed = Scratch::beside(out);
        let source = gst_app::AppSrc::builder()
            .caps(&input_caps(encoder, settings)?)
            .format(gst::Format::Time)
            .max_bytes(0)
            .build();
        let muxer = element(encoder.muxer)?;
        let sink = element("filesink")?;
        set(&sink, "location", location(muxed.path())?)?;
        let pipeline = gst::Pipeline::new();
        let mut elements = vec![source.upcast_ref()];
        elements.extend(&coders);
        elements.extend([&muxer, &sink]);
        add(&pipeline, &elements)?;
        link(&elements)?;
        Ok(Self {
            encoder,
            selected: selected.cloned(),
            feed: Feed::start(pipeline, source, &sink, AHEAD, stall)
                .map_err(|error| pipeline_error(selected, error))?,
            settings: settings.clone(),
            muxed,
            out: out.to_owned(),
            pushed: 0,
            packets: coders
                .last()
                .and_then(|last| last.static_pad("src"))
                .ok_or_else(|| MediaError::Engine("missing GStreamer pad".into()))?,
            holds: Vec::new().into_iter(),
        })
    }

    /// Begins one that takes only the distinct frames.
    fn with_holds(
        settings: &EncodeSettings,
        selected: Option<&SelectedEncoder>,
        holds: &[u32],
        out: &Path,
        stall: Duration,
    ) -> Result<Self, MediaError> {
        let configure = |encoder: &_| repeats::configure(encoder, settings, holds);
        let mut writer = Self::configured(settings, selected, &configure, out, stall)?;
        repeats::insert(&writer.packets, settings, holds);
        writer.holds = Vec::from(holds).into_iter();
        Ok(writer)
    }
}

impl FrameSink for SegmentWriter {
    fn push(&mut self, frame: &Frame) -> Result<(), MediaError> {
        let mut buffer = self.buffer(frame)?;
        let rate = self.settings.rate;
        if let Some(fields) = buffer.get_mut() {
            let start = time_of(self.pushed, rate);
            fields.set_pts(start);
            fields.set_duration(time_of(self.pushed + 1, rate).saturating_sub(start));
        }
        self.feed
            .push(buffer)
            .map_err(|error| pipeline_error(self.selected.as_ref(), error))?;
        Plugin::implementation(self.selected.as_ref().map(|selected| selected.plugin))
            .count_encoded();
        self.pushed += self.holds.next().map_or(1, u64::from).max(1);
        Ok(())
    }

    fn takes_nv12(&self) -> bool {
        (self.encoder.format)(self.settings.coding.alpha) == "NV12"
    }

    fn finish(self: Box<Self>) -> Result<EncodedSegment, MediaError> {
        if self.pushed == 0 {
            return Err(MediaError::Engine("the segment has no frames".into()));
        }
        let selected = self.selected;
        self.feed
            .finish()
            .map_err(|error| pipeline_error(selected.as_ref(), error))?;
        let intended = Intended {
            container: match self.encoder.muxer {
                "qtmux" => Container::Mov,
                _ => Container::Mp4,
            },
            video: Some((self.pushed, self.settings.rate)),
            sound: None,
            priming: Priming::Hidden(0),
        };
        let track = moov::rewrite(self.muxed.path(), &self.out, &intended)?
            .ok_or_else(|| MediaError::Engine("the segment has no video track".into()))?;
        Ok(EncodedSegment {
            frames: track.frames,
            codec_data: track.codec_data,
        })
    }
}

fn pipeline_error(selected: Option<&SelectedEncoder>, error: MediaError) -> MediaError {
    match selected {
        Some(selected) => selected.retryable(error),
        None => error,
    }
}

fn input_caps(encoder: &Encoder, settings: &EncodeSettings) -> Result<gst::Caps, MediaError> {
    let too_large = |_| MediaError::Limit("the frame size or frame rate is too large".into());
    let width = i32::try_from(settings.width).map_err(too_large)?;
    let height = i32::try_from(settings.height).map_err(too_large)?;
    let numerator = i32::try_from(settings.rate.numerator()).map_err(too_large)?;
    let denominator = i32::try_from(settings.rate.denominator()).map_err(too_large)?;
    Ok(gst::Caps::builder("video/x-raw")
        .field("format", (encoder.format)(settings.coding.alpha))
        .field("width", width)
        .field("height", height)
        .field("framerate", gst::Fraction::new(numerator, denominator))
        .field("pixel-aspect-ratio", gst::Fraction::new(1, 1))
        .field("interlace-mode", "progressive")
        .field("colorimetry", "bt709")
        .field("chroma-site", "mpeg2")
        .build())
}

pub(super) fn time_of(frame: u64, rate: FrameRate) -> gst::ClockTime {
    let nanos = u128::from(frame) * u128::from(rate.denominator()) * 1_000_000_000
        / u128::from(rate.numerator());
    gst::ClockTime::from_nseconds(u64::try_from(nanos).unwrap_or(u64::MAX - 1))
}

impl SegmentWriter {
    /// A picture in the form that the encoder takes.
    fn buffer(&self, frame: &Frame) -> Result<gst::Buffer, MediaError> {
        let refused = |what: &str| MediaError::Engine(format!("the encoder input frame {what}"));
        let Coding { codec, alpha, .. } = self.settings.coding;
        // Where the output's last column or row is odd, planes may come with another beside it.
        let side = |length: u32| {
            if self.settings.coding.takes_planes() {
                length.next_multiple_of(2)
            } else {
                length
            }
        };
        let (width, height) = (self.settings.width, self.settings.height);
        if (side(frame.width), side(frame.height)) != (side(width), side(height)) {
            return Err(refused("does not match the output size"));
        }
        let (columns, rows) = (width as usize, height as usize);
        let (across, down) = (columns.div_ceil(2), rows.div_ceil(2));
        match codec {
            Some(VideoCodec::Prores) if alpha => {
                let format = gst_video::VideoFormat::A44410le;
                let sides = [(columns * 2, rows); 4];
                wrapped(&deep::ten_bit_4444(frame)?, &sides, format, (width, height))
            }
            Some(VideoCodec::Prores) => {
                let format = gst_video::VideoFormat::I42210le;
                let sides = [(columns * 2, rows), (across * 2, rows), (across * 2, rows)];
                wrapped(&deep::ten_bit_422(frame)?, &sides, format, (width, height))
            }
            _ if frame.format != PixelFormat::I420(YuvColor::OUTPUT) => {
                Err(refused("does not match the output pixel format"))
            }
            _ if self.takes_nv12() => {
                let planes = frame.to_nv12()?.planes;
                let format = gst_video::VideoFormat::Nv12;
                let sides = [(columns, rows), (across * 2, down)];
                wrapped(&planes, &sides, format, (width, height))
            }
            _ => {
                let format = gst_video::VideoFormat::I420;
                let sides = [(columns, rows), (across, down), (across, down)];
                wrapped(
                    &frame.deinterleaved()?.planes,
                    &sides,
                    format,
                    (width, height),
                )
            }
        }
    }
}

/// Planes as one buffer, without copying them. `sides` are the bytes of a row, and the rows, of each.
fn wrapped(
    planes: &[Plane],
    sides: &[(usize, usize)],
    format: gst_video::VideoFormat,
    (width, height): (u32, u32),
) -> Result<gst::Buffer, MediaError> {
    let refused = |what: &str| MediaError::Engine(format!("the encoder input frame {what}"));
    if planes.len() != sides.len() {
        return Err(refused("has the wrong number of planes"));
    }
    let mut buffer = gst::Buffer::new();
    let (mut offsets, mut strides, mut offset) = (Vec::new(), Vec::new(), 0);
    for (plane, &(columns, rows)) in planes.iter().zip(sides) {
        let bytes = whole_rows(plane, columns, rows).ok_or_else(|| refused("is truncated"))?;
        offsets.push(offset);
        strides.push(i32::try_from(plane.stride).map_err(|_| refused("is too wide"))?);
        offset += bytes.len();
        if let Some(fields) = buffer.get_mut() {
            fields.append_memory(gst::Memory::from_slice(bytes));
        }
    }
    if let Some(fields) = buffer.get_mut() {
        let flags = gst_video::VideoFrameFlags::empty();
        gst_video::VideoMeta::add_full(fields, flags, format, width, height, &offsets, &strides)
            .map_err(|error| refused(&format!("has an unsupported layout: {error}")))?;
    }
    Ok(buffer)
}

/// Exactly `rows` rows of `stride` bytes; the last one is filled up if it ends with its pixels.
fn whole_rows(plane: &Plane, columns: usize, rows: usize) -> Option<Bytes> {
    let whole = plane.stride.checked_mul(rows)?;
    if plane.stride < columns {
        return None;
    }
    if plane.data.len() >= whole {
        return Some(plane.data.slice(..whole));
    }
    if plane.data.len() + (plane.stride - columns) < whole {
        return None;
    }
    let mut filled = plane.data.to_vec();
    filled.resize(whole, 0);
    Some(filled.into())
}
