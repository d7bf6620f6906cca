//! Writes the file of one segment. Where a copy or inserted repeats fail, every frame is encoded instead.

use std::collections::VecDeque;
use std::path::Path;

use cluster::model::{Failure, FrameRange};

use super::encode_settings;
use super::painter::Painter;
use crate::child::Run;
use crate::failure;
use crate::frames::FrameDigests;
use crate::media::{
    Access, Conformance, EncodeMode, EncodedSegment, Frame, FrameSink, ImageSettings, MediaEngine,
    MediaError, PixelFormat, YuvColor,
};
use crate::plan::{Copied, Plan, SegmentAnalysis, SegmentClass};

/// Frames that are drawn at once: while the compositor works on one, the next is prepared.
const UNDER_WAY: usize = 2;

pub(super) struct Writer<'a> {
    pub(super) engine: &'a dyn MediaEngine,
    pub(super) plan: &'a Plan,
    pub(super) range: FrameRange,
    pub(super) image: Option<ImageSettings>,
    pub(super) file: &'a Path,
    pub(super) run: &'a Run,
}

impl Writer<'_> {
    pub(super) fn copy(
        &self,
        source: &Path,
        copied: Copied,
        painter: &mut Painter<'_>,
        digests: &mut Option<FrameDigests>,
    ) -> Result<EncodedSegment, Failure> {
        if digests.is_some() {
            paint(painter, self.range, (self.run, digests), |_| Ok(()))?;
        }
        let written = self.engine.copy(
            source,
            copied.frames,
            &encode_settings(self.plan, self.range),
            self.file,
        );
        let written = self.complete(written).or_else(|error| {
            tracing::warn!(%error, "failed to copy a segment; encoding it");
            self.complete(self.transcode(source, copied))
        });
        self.run.reach(self.range.count());
        written.map_err(|error| of_encoder(&error))
    }

    /// Encodes the samples that a copy would have. The painter would convert those of BT.601.
    fn transcode(&self, source: &Path, copied: Copied) -> Result<EncodedSegment, MediaError> {
        let video = self
            .plan
            .timeline
            .sources
            .get(copied.source)
            .and_then(|source| source.info.video.as_ref());
        let video = video.ok_or_else(|| MediaError::Engine("a copy has no video".into()))?;
        let mut decoder =
            self.engine
                .open(source, video, copied.frames.start, Access::Sequential)?;
        let mut sink = self.sink(None, Vec::new())?;
        for index in copied.frames.start..copied.frames.end {
            let mut frame = decoder.frame(index)?;
            if decoder.is_damaged() {
                return Err(MediaError::Engine("a frame of a source is damaged".into()));
            }
            if let PixelFormat::I420(color) = &mut frame.format {
                *color = YuvColor::OUTPUT;
            }
            sink.push(&frame)?;
            self.run.advance(1);
        }
        sink.finish()
    }

    pub(super) fn encode(
        &self,
        painter: &mut Painter<'_>,
        digests: &mut Option<FrameDigests>,
    ) -> Result<EncodedSegment, Failure> {
        let (class, holds) = match self.image.is_none().then(|| self.plan.analyze(self.range)) {
            Some(SegmentAnalysis { class, holds }) => (class, holds),
            None => (None, Vec::new()),
        };
        let mut digests = digests;
        let mut no_digests = None;
        if !holds.is_empty() {
            let mut sink = self.sink(class, holds);
            painter.prefers_nv12 = sink.as_ref().is_ok_and(|sink| sink.takes_nv12());
            // Painting continues after an error, so that no frame is left in progress.
            paint(painter, self.range, (self.run, digests), |frame| {
                if let Ok(Err(error)) = sink.as_mut().map(|sink| sink.push(frame)) {
                    sink = Err(error);
                }
                Ok(())
            })?;
            match self.complete(sink.and_then(FrameSink::finish)) {
                Ok(encoded) => return Ok(encoded),
                Err(error) => {
                    tracing::warn!(%error, "failed to insert repeats; encoding every frame");
                }
            }
            digests = &mut no_digests;
        }
        let mut sink = self
            .sink(class, Vec::new())
            .map_err(|error| of_encoder(&error))?;
        painter.prefers_nv12 = sink.takes_nv12();
        paint(painter, self.range, (self.run, digests), |frame| {
            sink.push(frame)
        })?;
        self.complete(sink.finish())
            .map_err(|error| of_encoder(&error))
    }

    fn sink(
        &self,
        class: Option<SegmentClass>,
        holds: Vec<u32>,
    ) -> Result<Box<dyn FrameSink>, MediaError> {
        let settings = encode_settings(self.plan, self.range);
        let mode = match (self.image, class) {
            (Some(image), _) => EncodeMode::Image(image),
            (None, Some(class)) => EncodeMode::Auto { class, holds },
            (None, None) => EncodeMode::Conformed(Conformance {
                avc_config: self.plan.reuse.avc_config.clone(),
                holds,
            }),
        };
        self.engine.encode(&settings, &mode, self.file)
    }

    fn complete(
        &self,
        written: Result<EncodedSegment, MediaError>,
    ) -> Result<EncodedSegment, MediaError> {
        let encoded = written?;
        if encoded.frames != self.range.count() {
            return Err(MediaError::Engine(format!(
                "the encoder wrote {} of {} frames",
                encoded.frames,
                self.range.count()
            )));
        }
        Ok(encoded)
    }
}

fn of_encoder(error: &MediaError) -> Failure {
    failure::of_media(error, None)
}

/// Passes the frames of `range` to `take`.
fn paint(
    painter: &mut Painter<'_>,
    range: FrameRange,
    (run, digests): (&Run, &mut Option<FrameDigests>),
    mut take: impl FnMut(&Frame) -> Result<(), MediaError>,
) -> Result<(), Failure> {
    let mut push = |painter: &mut Painter<'_>, begun| {
        let picture = painter.finish(begun)?;
        if let Some(digests) = digests {
            digests.add(
                &picture
                    .deinterleaved()
                    .map_err(|error| of_encoder(&error))?,
            );
        }
        take(&picture).map_err(|error| of_encoder(&error))?;
        run.advance(1);
        Ok::<(), Failure>(())
    };
    let mut under_way = VecDeque::with_capacity(UNDER_WAY);
    for frame in range.iter() {
        if under_way.len() >= UNDER_WAY
            && let Some(begun) = under_way.pop_front()
        {
            push(painter, begun)?;
        }
        under_way.push_back(painter.begin(frame)?);
    }
    under_way
        .into_iter()
        .try_for_each(|begun| push(painter, begun))
}
