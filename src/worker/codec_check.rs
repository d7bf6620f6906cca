//! Self-test of `render.encoder` and `render.decoder`: encode two segments, join, decode, compare.

use std::path::Path;

use anyhow::{Context as _, ensure};

use super::test_clip::{self, TestClip};
use crate::media::{CodecSelection, Frame, FrameSource, MediaEngine, PixelFormat, VideoEncoder};
use crate::output::VideoCodec;

const SEGMENT_FRAMES: u64 = 8;
/// Mean absolute error of a plane. Consecutive frames differ by more than twice as much in luma.
const MAX_ERROR: usize = 8;

/// Returns a warning for each codec that the device lacks.
pub(super) fn run(
    engine: &dyn MediaEngine,
    codecs: CodecSelection,
    directory: &Path,
) -> anyhow::Result<Vec<String>> {
    let lacking = engine.software_fallbacks(codecs.encoder);
    let has_h265 = matches!(codecs.encoder, VideoEncoder::Nvenc | VideoEncoder::Va)
        && !lacking.contains(&VideoCodec::H265);
    for codec in std::iter::once(VideoCodec::H264).chain(has_h265.then_some(VideoCodec::H265)) {
        round_trip(engine, &TestClip::new(codec, 320, 180)?, directory).with_context(|| {
            format!(
                "the {codec:?} self-test of render.encoder = {:?} with render.decoder = {:?} failed",
                codecs.encoder.name(),
                codecs.decoder.name()
            )
        })?;
    }
    let warning = |codec: VideoCodec| {
        format!(
            "{} is encoded in software: this GPU or its driver lacks it for render.encoder = {:?}",
            codec.name(),
            codecs.encoder.name()
        )
    };
    Ok(lacking.into_iter().map(warning).collect())
}

fn round_trip(engine: &dyn MediaEngine, clip: &TestClip, directory: &Path) -> anyhow::Result<()> {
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
