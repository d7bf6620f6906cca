//! Self-test of `render.encoder` and `render.decoder`. An encoder's two segments are joined, decoded and compared with their
//! source. A hardware decoder must give libavcodec's samples.
//!
//! The clips are six frames of ffmpeg's `testsrc2=s=640x360:r=25` with B-frames, by x264 and x265 at CRF 42.

use std::path::Path;

use anyhow::{Context as _, ensure};
use serde::{Deserialize, Serialize};

use super::test_clip::{self, TestClip};
use crate::media::{
    CodecSelection, CodecUse, Frame, FrameSource, MediaEngine, PixelFormat, VideoDecoder,
    VideoEncoder,
};
use crate::output::VideoCodec;

/// Above the minimum size of every known encoder.
const WIDTH: u32 = 640;
const HEIGHT: u32 = 360;
const SEGMENT_FRAMES: u64 = 8;
/// Mean absolute error of a plane. Consecutive frames differ by more than twice as much in luma.
const MAX_ERROR: usize = 8;

const DECODER_CLIPS: [(CodecUse, &[u8]); 3] = [
    (CodecUse::DecodeH264, include_bytes!("h264.mp4")),
    (CodecUse::DecodeH265, include_bytes!("h265.mp4")),
    (CodecUse::DecodeMain10, include_bytes!("main10.mp4")),
];

/// A use of the selected codecs that is left to software.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Fallback {
    pub(crate) usage: CodecUse,
    pub(crate) reason: String,
}

impl Fallback {
    pub(crate) fn warning(&self) -> String {
        format!("{} in software: {}", self.usage.phrase(), self.reason)
    }
}

/// Returns what the device lacks or gets wrong. Only a failure of the H.264 round trip is an error.
pub(super) fn run(
    engine: &dyn MediaEngine,
    codecs: CodecSelection,
    directory: &Path,
) -> anyhow::Result<Vec<Fallback>> {
    let selected = engine
        .selected_codecs()
        .context("the media engine has no selectable codecs")?;
    let encoder = format!("render.encoder = {:?}", codecs.encoder.name());
    let decoder = format!("render.decoder = {:?}", codecs.decoder.name());
    round_trip(engine, VideoCodec::H264, directory)
        .with_context(|| format!("the H264 self-test of {encoder} with {decoder} failed"))?;

    let mut fallbacks: Vec<Fallback> = Vec::new();
    let lacking = selected.software_fallbacks(codecs.encoder);
    for (codec, usage) in [
        (VideoCodec::H264, CodecUse::EncodeH264),
        (VideoCodec::H265, CodecUse::EncodeH265),
    ] {
        if lacking.contains(&codec) {
            let reason = format!(
                "this GPU or its driver lacks it for {encoder} at {WIDTH}×{HEIGHT}, or had no free session"
            );
            fallbacks.push(Fallback { usage, reason });
        }
    }
    if matches!(codecs.encoder, VideoEncoder::Nvenc | VideoEncoder::Va)
        && !lacking.contains(&VideoCodec::H265)
        && let Err(error) = round_trip(
            &*selected.without(&[CodecUse::DecodeH265]),
            VideoCodec::H265,
            directory,
        )
    {
        fallbacks.push(Fallback {
            usage: CodecUse::EncodeH265,
            reason: format!("the self-test of {encoder} failed: {error:#}"),
        });
    }
    if matches!(codecs.decoder, VideoDecoder::Nvdec | VideoDecoder::Va) {
        for (usage, clip) in DECODER_CLIPS {
            let file = directory.join(format!("{usage:?}.mp4"));
            std::fs::write(&file, clip)?;
            let mismatch = selected
                .decoder_mismatch(&file)
                .unwrap_or_else(|error| Some(error.to_string()));
            if let Some(mismatch) = mismatch {
                let reason = format!("the self-test of {decoder} failed: {mismatch}");
                fallbacks.push(Fallback { usage, reason });
            }
        }
    }
    Ok(fallbacks)
}

fn round_trip(engine: &dyn MediaEngine, codec: VideoCodec, directory: &Path) -> anyhow::Result<()> {
    let clip = &TestClip::new(codec, WIDTH, HEIGHT)?;
    let encode = |first| {
        clip.encode(engine, first..first + SEGMENT_FRAMES, directory)
            .context("encoding")
    };
    let segments = [encode(0)?, encode(SEGMENT_FRAMES)?];
    let file = clip
        .join(engine, &segments, 2 * SEGMENT_FRAMES, directory)
        .context("joining")?;
    test_clip::open(engine, &file)
        .and_then(|mut decoded| compare(clip, decoded.as_mut()))
        .context("decoding")
}

fn compare(clip: &TestClip, decoded: &mut dyn FrameSource) -> anyhow::Result<()> {
    for index in 0..2 * SEGMENT_FRAMES {
        let frame = decoded.frame(index)?;
        if let Some(reason) = decoded.fallback_reason() {
            anyhow::bail!("{reason}");
        }
        ensure!(
            !decoded.is_damaged() && is_close(&clip.frame(index), &frame),
            "frame {index} differs from its source"
        );
    }
    Ok(())
}

fn is_close(source: &Frame, decoded: &Frame) -> bool {
    (source.width, source.height) == (decoded.width, decoded.height)
        && matches!(decoded.format, PixelFormat::I420(_))
        && source.planes.iter().zip(&decoded.planes).all(|(a, b)| {
            let rows = a.data.chunks(a.stride).zip(b.data.chunks(b.stride));
            let errors = rows
                .flat_map(|(a, b)| a.iter().zip(b))
                .map(|(a, b)| usize::from(a.abs_diff(*b)));
            errors.sum::<usize>() <= MAX_ERROR * a.data.len()
        })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::media::MediaError;

    struct Decoder<F>(F);

    impl<F: Fn(u64) -> Frame + Send> FrameSource for Decoder<F> {
        fn frame(&mut self, index: u64) -> Result<Frame, MediaError> {
            Ok(self.0(index))
        }
    }

    #[test]
    fn a_dropped_frame_or_swapped_chroma_fails() {
        let clip = TestClip::new(VideoCodec::H264, 320, 180).unwrap();
        compare(&clip, &mut Decoder(|index| clip.frame(index))).unwrap();
        let mut dropping = Decoder(|index: u64| clip.frame(index + index / SEGMENT_FRAMES));
        assert_eq!(
            compare(&clip, &mut dropping).unwrap_err().to_string(),
            "frame 8 differs from its source"
        );
        let mut swapping = Decoder(|index| {
            let mut frame = clip.frame(index);
            frame.planes.swap(1, 2);
            frame
        });
        compare(&clip, &mut swapping).unwrap_err();
    }
}
