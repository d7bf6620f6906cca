//! Selected codecs and their fallbacks, through `openh264`.

use std::path::Path;

use framelane::composition::time::FrameRate;
use framelane::media::gst::GstEngine;
use framelane::media::{
    Access, CodecSelection, EncodeMode, EncodeSettings, Frame, FrameSink, MediaEngine,
    VideoDecoder, VideoEncoder,
};
use framelane::output::VideoCodec;
use framelane::plan::SegmentClass;

use super::engine;
use super::writing::{planes, settings};
use crate::support::clips::{ffmpeg, output_of};

fn selecting(encoder: VideoEncoder, decoder: VideoDecoder) -> GstEngine {
    engine()
        .with_codecs(CodecSelection { encoder, decoder }, None)
        .unwrap()
}

#[test]
fn the_fingerprint_covers_the_selection() {
    let default = selecting(VideoEncoder::Software, VideoDecoder::Software).fingerprint();
    assert_eq!(default, engine().fingerprint());
    let encoder = selecting(VideoEncoder::Openh264, VideoDecoder::Software).fingerprint();
    let decoder = selecting(VideoEncoder::Software, VideoDecoder::Openh264).fingerprint();
    assert!(default != encoder && default != decoder && encoder != decoder);
}

#[test]
fn auto_means_crf_with_a_selected_encoder_and_with_its_fallback() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("segment.mp4");
    let engine = selecting(VideoEncoder::Openh264, VideoDecoder::Software);
    for (width, height) in [(320, 180), (4096, 2320)] {
        let settings = EncodeSettings {
            width,
            height,
            frames: 1,
            ..settings(FrameRate::new(30, 1).unwrap())
        };
        let frame = Frame::grey(width, height);
        let encode = |mut sink: Box<dyn FrameSink>| {
            sink.push(&frame).unwrap();
            sink.finish().unwrap()
        };
        let expected = encode(engine.encode(&settings, &EncodeMode::Plain, &file).unwrap());
        for (class, holds) in [
            (SegmentClass::Photos, vec![]),
            (SegmentClass::ColorShift, vec![]),
            (SegmentClass::Graphics, vec![1]),
        ] {
            let mode = EncodeMode::Auto { class, holds };
            let sink = engine.encode(&settings, &mode, &file).unwrap();
            assert_eq!(encode(sink), expected, "{width}: {class:?}");
        }
    }
}

#[test]
fn unsupported_outputs_use_the_default_encoder() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("segment.mp4");
    let engine = selecting(VideoEncoder::Openh264, VideoDecoder::Software);
    for (codec, width, height, kbps, profile) in [
        (VideoCodec::H264, 320, 180, None, "Constrained Baseline"),
        (
            VideoCodec::H264,
            320,
            180,
            Some(300),
            "Constrained Baseline",
        ),
        (VideoCodec::H264, 4096, 2320, None, "High"),
        (VideoCodec::H265, 320, 180, None, "Main"),
    ] {
        let mut settings = EncodeSettings {
            width,
            height,
            kbps,
            frames: 2,
            ..settings(FrameRate::new(30, 1).unwrap())
        };
        settings.coding.codec = Some(codec);
        let (width, height) = (width as usize, height as usize);
        let frame = planes(&vec![128_u8; width * height * 3 / 2].into(), width, height);
        let mut sink = engine.encode(&settings, &EncodeMode::Plain, &file).unwrap();
        sink.push(&frame).unwrap();
        sink.push(&frame).unwrap();
        assert_eq!(sink.finish().unwrap().frames, 2);
        let arguments = ["-show_entries", "stream=profile", "-of", "csv=p=0"];
        let found = String::from_utf8(output_of("ffprobe", &arguments, &file)).unwrap();
        assert!(found.starts_with(profile), "{width}: {found}");
    }
}

/// The luma of frames 5 to 29, and whether the selected decoder failed.
fn decode(decoder: VideoDecoder, file: &Path) -> (Vec<u8>, bool) {
    let engine = selecting(VideoEncoder::Software, decoder);
    let video = engine.probe(file).unwrap().video.unwrap();
    let mut source = engine.open(file, &video, 5, Access::Sequential).unwrap();
    let mut luma = Vec::new();
    for index in 5..30 {
        let frame = source.frame(index).unwrap();
        let plane = &frame.planes[0];
        for row in plane.data.chunks(plane.stride).take(frame.height as usize) {
            luma.extend_from_slice(&row[..frame.width as usize]);
        }
    }
    (luma, source.fallback_reason().is_some())
}

fn clip(options: &str, file: &Path) {
    let arguments =
        format!("-f lavfi -i testsrc2=s=320x180:r=30:d=1 -c:v libx264 -threads 1 -g 20 {options}");
    ffmpeg(&arguments.split(' ').collect::<Vec<_>>(), &[], file);
}

#[test]
fn the_selected_decoder_does_not_change_pixels() {
    let dir = tempfile::tempdir().unwrap();
    for (name, options) in [
        ("baseline.mp4", "-profile:v baseline"),
        ("b-frames.mp4", "-bf 3"),
        ("10-bit.mp4", "-pix_fmt yuv420p10le"),
    ] {
        let file = dir.path().join(name);
        clip(options, &file);
        let (luma, has_failed) = decode(VideoDecoder::Openh264, &file);
        assert!(!has_failed, "{name}");
        assert!(luma == decode(VideoDecoder::Software, &file).0, "{name}");
    }
}

#[test]
fn libavcodec_takes_over_when_the_selected_decoder_fails() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("damaged.mp4");
    // Without one of its reference frames.
    clip(
        "-profile:v baseline -vf tpad=stop=1 -bsf:v noise=drop=eq(n\\,10)",
        &file,
    );
    let (luma, has_failed) = decode(VideoDecoder::Openh264, &file);
    assert!(has_failed);
    assert!(luma == decode(VideoDecoder::Software, &file).0);
}
