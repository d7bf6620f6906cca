//! Probing and decoding.

use std::path::Path;

use framelane::media::{
    Access, FrameSource, MediaEngine, MediaError, MediaInfo, PixelFormat, VideoInfo,
};
use framelane::timeline::{Matrix, YuvColor};

use crate::media::engine;
use crate::support::clips::{
    HEIGHT, WIDTH, ffmpeg, number_of, numbered, numbered_clip, output_of, sound_clip, vfr_clip,
};

const FRAMES: u64 = 75;

fn probed(file: &Path) -> (MediaInfo, VideoInfo) {
    let info = engine().probe(file).expect("probed");
    let video = info.video.clone().expect("pictures");
    (info, video)
}

fn number(source: &mut dyn FrameSource, index: u64) -> u64 {
    let frame = source.frame(index).expect("a picture");
    number_of(&frame.planes[0].data, frame.planes[0].stride, 1)
}

#[test]
fn every_frame_of_every_kind_of_clip_decodes_to_its_own_number() {
    let dir = tempfile::tempdir().unwrap();
    let dir = dir.path();
    let clips = [
        numbered_clip(dir, "24.mp4", "24", FRAMES, &[]),
        numbered_clip(dir, "25.mp4", "25", FRAMES, &["-g", "10"]),
        numbered_clip(dir, "29.97.mov", "30000/1001", FRAMES, &[]),
        numbered_clip(dir, "30.mkv", "30", FRAMES, &["-g", "20"]),
        numbered_clip(dir, "60.mp4", "60", FRAMES, &[]),
        numbered_clip(
            dir,
            "open.mp4",
            "30",
            FRAMES,
            &["-g", "15", "-x264-params", "open-gop=1"],
        ),
        numbered_clip(dir, "30.ts", "30", FRAMES, &["-g", "20"]),
        // Without presentation times.
        numbered_clip(dir, "h264.avi", "25", FRAMES, &["-g", "20"]),
        numbered_clip(
            dir,
            "xvid.avi",
            "25",
            FRAMES,
            &["-c:v", "mpeg4", "-q:v", "3", "-bf", "0"],
        ),
        numbered_clip(
            dir,
            "vp9.webm",
            "30",
            FRAMES,
            &[
                "-c:v",
                "libvpx-vp9",
                "-crf",
                "30",
                "-b:v",
                "0",
                "-deadline",
                "realtime",
                "-cpu-used",
                "8",
                "-g",
                "25",
            ],
        ),
        numbered_clip(
            dir,
            "vp8.webm",
            "30",
            FRAMES,
            &[
                "-c:v",
                "libvpx",
                "-b:v",
                "2M",
                "-deadline",
                "realtime",
                "-cpu-used",
                "8",
                "-auto-alt-ref",
                "1",
                "-lag-in-frames",
                "10",
            ],
        ),
        vfr_clip(dir, "vfr.mp4", FRAMES),
        vfr_clip(dir, "vfr.mkv", FRAMES),
    ];
    let engine = engine();
    for clip in &clips {
        let (_, video) = probed(clip);
        assert_eq!(video.frames.len(), FRAMES, "{clip:?}");
        assert_eq!(
            (video.width as usize, video.height as usize),
            (WIDTH, HEIGHT)
        );
        let mut source = engine
            .open(clip, &video, 0, Access::Sequential)
            .expect("opened");
        let seen: Vec<u64> = (0..FRAMES).map(|n| number(&mut *source, n)).collect();
        assert_eq!(seen, (0..FRAMES).collect::<Vec<_>>(), "{clip:?}");
        // The same ones where what follows them is not decoded.
        let mut source = engine
            .open(clip, &video, 40, Access::Single)
            .expect("opened");
        for wanted in [40, 41, 3, FRAMES - 1, 0] {
            assert_eq!(number(&mut *source, wanted), wanted, "{clip:?} alone");
            assert!(!source.is_damaged(), "{clip:?} alone: frame {wanted}");
        }
    }
}

#[test]
fn decoding_may_begin_at_any_frame_and_jump_ahead() {
    let dir = tempfile::tempdir().unwrap();
    let clips = [
        numbered_clip(dir.path(), "a.mp4", "30000/1001", FRAMES, &["-g", "16"]),
        numbered_clip(dir.path(), "b.mkv", "24", FRAMES, &["-g", "16"]),
        numbered_clip(
            dir.path(),
            "c.mp4",
            "30",
            FRAMES,
            &["-g", "16", "-x264-params", "open-gop=1"],
        ),
        vfr_clip(dir.path(), "d.mp4", FRAMES),
    ];
    let engine = engine();
    for clip in &clips {
        let (_, video) = probed(clip);
        for first in (0..FRAMES).step_by(3) {
            let mut source = engine
                .open(clip, &video, first, Access::Sequential)
                .expect("opened");
            let mut index = first;
            for step in [0, 1, 0, 7, 29, 2] {
                index = (index + step).min(FRAMES - 1);
                assert_eq!(number(&mut *source, index), index, "{clip:?} from {first}");
            }
        }
    }
}

#[test]
fn times_are_those_of_the_container() {
    let dir = tempfile::tempdir().unwrap();
    let clip = numbered_clip(
        dir.path(),
        "a.mp4",
        "30000/1001",
        40,
        &["-g", "12", "-sc_threshold", "0"],
    );
    let (info, video) = probed(&clip);
    assert_eq!(info.container, "mp4");
    assert_eq!(video.codec, "h264");
    for (n, pts) in (0_i64..).zip(video.frames.times()) {
        let exact = n * 1001 * 1_000_000_000 / 30_000;
        assert!((pts - exact).abs() < 1_000, "frame {n} at {pts}");
    }
    let vfr = vfr_clip(dir.path(), "b.mp4", 20);
    let (_, video) = probed(&vfr);
    for (n, pts) in (0_i64..).zip(video.frames.times()) {
        let exact = (n + n / 5) * 1_000_000_000 / 30;
        assert!((pts - exact).abs() < 100_000, "frame {n} at {pts}");
    }
}

#[test]
fn only_pictures_fit_for_pass_through_are_called_plain() {
    let dir = tempfile::tempdir().unwrap();
    let tags = |matrix: &str| {
        format!(
            "-colorspace {matrix} -color_primaries {matrix} -color_trc {matrix} -color_range tv"
        )
    };
    let (hd, sd) = (tags("bt709"), tags("smpte170m"));
    let cases: [(&str, &str, bool, Matrix, bool); 6] = [
        ("bt709.mp4", &hd, true, Matrix::Bt709, false),
        ("bt601.mp4", &sd, false, Matrix::Bt601, false),
        ("untagged.mp4", "", false, Matrix::Bt601, false),
        (
            "full.mp4",
            "-color_range pc -colorspace bt709 -color_primaries bt709 -color_trc bt709",
            false,
            Matrix::Bt709,
            true,
        ),
        (
            "tenbit.mp4",
            "-pix_fmt yuv420p10le -colorspace bt709 -color_primaries bt709 -color_trc bt709",
            false,
            Matrix::Bt709,
            false,
        ),
        (
            "444.mp4",
            "-pix_fmt yuv444p -colorspace bt709 -color_primaries bt709 -color_trc bt709",
            false,
            Matrix::Bt709,
            false,
        ),
    ];
    for (name, extra, plain, matrix, full_range) in cases {
        let extra: Vec<&str> = extra.split_whitespace().collect();
        let clip = numbered_clip(dir.path(), name, "30", 12, &extra);
        let (_, video) = probed(&clip);
        assert_eq!(video.plain, plain, "{name}");
        let color = YuvColor {
            matrix,
            full_range,
            centered_chroma: false,
        };
        assert_eq!(video.color, color, "{name}");
        let mut source = engine()
            .open(&clip, &video, 0, Access::Sequential)
            .expect("opened");
        let frame = source.frame(11).expect("a picture");
        assert_eq!(frame.format, PixelFormat::I420(color), "{name}");
        assert_eq!(
            number_of(&frame.planes[0].data, frame.planes[0].stride, 1),
            11,
            "{name}"
        );
        // Range and matrix of the samples are the source's own.
        let white = frame.planes[0].data[(BLOCK_CENTRE) * frame.planes[0].stride + BLOCK_CENTRE];
        assert!(white < 40, "{name}: a black block reads {white}");
    }
}

const BLOCK_CENTRE: usize = 10;

#[test]
fn rotation_and_stretching_are_known_and_pictures_come_upright() {
    let dir = tempfile::tempdir().unwrap();
    let plain = numbered_clip(dir.path(), "plain.mp4", "30", 12, &[]);
    let turned = dir.path().join("turned.mp4");
    let path = plain.to_str().unwrap();
    // ffmpeg 5.1 lacks the option, and 6.1 ignores the metadata.
    let help = String::from_utf8(output_of("ffmpeg", &["-h"], Path::new("long"))).unwrap();
    let arguments = if help.contains("-display_rotation") {
        ["-display_rotation", "270", "-i", path, "-c", "copy"]
    } else {
        ["-i", path, "-c", "copy", "-metadata:s:v:0", "rotate=270"]
    };
    ffmpeg(&arguments, &[], &turned);
    let streams = String::from_utf8(output_of("ffprobe", &["-show_streams"], &turned)).unwrap();
    assert!(streams.contains("rotation=-90"), "the fixture: {streams}");
    let (_, video) = probed(&turned);
    assert_eq!((video.rotation, video.plain), (90, false));
    assert_eq!(
        (video.width as usize, video.height as usize),
        (HEIGHT, WIDTH)
    );
    let mut source = engine()
        .open(&turned, &video, 0, Access::Sequential)
        .expect("opened");
    let frame = source.frame(5).expect("a picture");
    assert_eq!(
        (frame.width as usize, frame.height as usize),
        (HEIGHT, WIDTH)
    );
    // That number is `ffmpeg`'s counter-clockwise one. What was the top left corner's row becomes the right-hand column.
    let original = numbered(5);
    let stride = frame.planes[0].stride;
    for (x, y) in [(10, 10), (150, 10), (110, 30), (150, 30)] {
        let was = original[y * WIDTH + x];
        let is = frame.planes[0].data[x * stride + (HEIGHT - 1 - y)];
        assert!(was.abs_diff(is) < 40, "({x}, {y}): {was} became {is}");
    }

    let wide = numbered_clip(dir.path(), "wide.mp4", "30", 6, &["-vf", "setsar=4/3"]);
    let (_, video) = probed(&wide);
    assert_eq!(video.coded_width as usize, WIDTH);
    assert_eq!(video.width, 213);
    assert!(!video.plain);
}

#[test]
fn interlaced_pictures_are_made_progressive_one_a_frame() {
    let dir = tempfile::tempdir().unwrap();
    let clip = numbered_clip(dir.path(), "i.mp4", "25", 20, &["-flags", "+ilme+ildct"]);
    let (_, video) = probed(&clip);
    assert!(!video.plain);
    let mut source = engine()
        .open(&clip, &video, 0, Access::Sequential)
        .expect("opened");
    let seen: Vec<u64> = (0..20).map(|n| number(&mut *source, n)).collect();
    assert_eq!(seen, (0..20).collect::<Vec<_>>());
    let mut source = engine()
        .open(&clip, &video, 7, Access::Single)
        .expect("opened");
    assert_eq!([7, 13].map(|n| number(&mut *source, n)), [7, 13]);
}

#[test]
fn what_is_not_media_is_refused_with_a_reason() {
    let dir = tempfile::tempdir().unwrap();
    let file = |name: &str, bytes: &[u8]| {
        let path = dir.path().join(name);
        std::fs::write(&path, bytes).unwrap();
        path
    };
    let clip = numbered_clip(dir.path(), "ok.mp4", "30", 30, &[]);
    let whole = std::fs::read(&clip).unwrap();
    let mut garbled = whole.clone();
    garbled[40..].fill(0x5a);
    let cases = [
        (file("empty.mp4", b""), "empty"),
        (file("text.mp4", b"hello there\n"), "text"),
        (
            file("page.mp4", b"<!DOCTYPE html><html></html>"),
            "web page",
        ),
        (file("noise.mp4", &[0x81; 5000]), "unrecognised format"),
        // The index comes last, so half a file has none.
        (file("half.mp4", &whole[..whole.len() / 2]), ""),
        (file("garbled.mp4", &garbled), ""),
        (file("head.mkv", &[0x1a, 0x45, 0xdf, 0xa3, 0, 0, 0, 0]), ""),
        (file("head.wav", b"RIFF\x24\0\0\0WAVEfmt "), ""),
    ];
    for (path, reason) in cases {
        match engine().probe(&path) {
            Err(MediaError::Invalid(text)) => assert!(text.contains(reason), "{path:?}: {text}"),
            other => panic!("{path:?}: {other:?}"),
        }
    }
}

#[test]
fn a_truncated_file_is_used_as_far_as_it_goes() {
    let dir = tempfile::tempdir().unwrap();
    let clip = numbered_clip(
        dir.path(),
        "fast.mp4",
        "30",
        60,
        &["-movflags", "+faststart", "-g", "10"],
    );
    let whole = std::fs::read(&clip).unwrap();
    let cut = dir.path().join("cut.mp4");
    std::fs::write(&cut, &whole[..whole.len() * 3 / 4]).unwrap();
    let (_, video) = probed(&cut);
    let readable = video.frames.len();
    assert!((10..60).contains(&readable), "{readable}");
    let mut source = engine()
        .open(&cut, &video, 0, Access::Sequential)
        .expect("opened");
    for n in 0..readable - 4 {
        assert_eq!(number(&mut *source, n), n);
    }
    source
        .frame(readable - 1)
        .expect("the last decodable picture is held");
    assert!(source.frame(readable).is_err());
}

#[test]
fn a_picture_beyond_the_limit_is_refused_before_it_is_decoded() {
    let dir = tempfile::tempdir().unwrap();
    let clip = numbered_clip(dir.path(), "a.mp4", "30", 6, &[]);
    let small = engine().with_max_pixels(1000);
    assert!(matches!(small.probe(&clip), Err(MediaError::Limit(_))));
}

#[test]
fn sound_is_measured_without_codec_delay() {
    let dir = tempfile::tempdir().unwrap();
    let samples: Vec<f32> = vec![0.1; 48_000 * 2 * 3];
    let cases: [(&str, &[&str], &str); 7] = [
        ("a.m4a", &["-c:a", "aac"], "aac"),
        ("a.mp3", &["-c:a", "libmp3lame"], "mp3"),
        ("a.webm", &["-c:a", "libopus"], "opus"),
        ("a.ogg", &["-c:a", "libvorbis"], "vorbis"),
        ("a.flac", &["-c:a", "flac"], "flac"),
        ("a.wav", &["-c:a", "pcm_s16le"], "pcm"),
        ("a.aac", &["-c:a", "aac"], "aac"),
    ];
    for (name, codec, expected_codec) in cases {
        let file = sound_clip(dir.path(), name, &samples, codec);
        let info = engine().probe(&file).expect(name);
        let audio = info.audio().expect(name);
        assert_eq!(
            (audio.codec.as_str(), audio.channels, audio.sample_rate),
            (expected_codec, 2, 48_000)
        );
        let allowed = match name {
            // Nowhere to declare delay and padding.
            "a.aac" => 50_000_000,
            // The demuxer keeps back a last packet that its track cuts short.
            "a.m4a" => 1024 * 1_000_000_000 / 48_000,
            // What is to be discarded of the last packet is given beside it, not in its length.
            "a.webm" => 20_000_000,
            _ => 1_000_000,
        };
        let error = audio.end - 3_000_000_000;
        assert!(error.abs() <= allowed, "{name}: {error} ns");
    }
}

#[test]
fn a_seek_into_intra_refresh_with_b_frames_gives_the_frames_of_a_full_decode() {
    seeks_equal_a_full_decode("-x264-params intra-refresh=1:keyint=30:bframes=3", 3);
}

#[test]
fn a_seek_into_an_open_gop_gives_the_frames_of_a_full_decode() {
    for encoder in [
        "-x264-params open-gop=1:keyint=14:b-adapt=0:ref=16",
        "-x264-params open-gop=1:keyint=5:interlaced=1",
        "-c:v libx265 -preset ultrafast -x265-params log-level=error:open-gop=1:keyint=14:ref=4",
        "-c:v mpeg2video -g 14 -bf 2",
    ] {
        seeks_equal_a_full_decode(encoder, 11);
    }
}

#[test]
fn a_seek_finds_the_parameter_sets_of_an_earlier_keyframe() {
    let dir = tempfile::tempdir().unwrap();
    let open_gop = ["-x264-params", "open-gop=1:keyint=16:scenecut=0:b-adapt=0"];
    let clip = numbered_clip(dir.path(), "a.mp4", "30", 60, &open_gop);
    let remuxed = dir.path().join("a.ts");
    ffmpeg(&["-i", clip.to_str().unwrap(), "-c", "copy"], &[], &remuxed);
    let (_, video) = probed(&remuxed);
    for index in [16, 31, 50] {
        let mut reader = engine()
            .open(&remuxed, &video, index, Access::Sequential)
            .unwrap();
        let frame = reader.frame(index).unwrap();
        let luma = &frame.planes[0];
        assert_eq!(number_of(&luma.data, luma.stride, 1), index);
    }
}

#[test]
fn a_seek_past_references_that_are_labelled_disposable_gives_the_frames_of_a_full_decode() {
    const TRAIL_N: u8 = 0;
    const TRAIL_R: u8 = 1;
    let encoder =
        "-c:v libx265 -preset ultrafast -x265-params log-level=error:open-gop=0:keyint=30";
    edited_seeks_equal_a_full_decode(encoder, 31, |file| {
        let mut at = file.windows(4).position(|kind| kind == b"mdat").unwrap() + 4;
        let mut relabelled = 0;
        while &file[at + 4..at + 8] != b"moov" {
            if file[at + 4] == TRAIL_R << 1 {
                file[at + 4] = TRAIL_N << 1;
                relabelled += 1;
            }
            at += 4 + u32::from_be_bytes(file[at..at + 4].try_into().unwrap()) as usize;
        }
        assert!(relabelled > 30);
    });
}

/// Seeks to every `step`th frame of a clip with these encoder options.
fn seeks_equal_a_full_decode(encoder: &str, step: usize) {
    edited_seeks_equal_a_full_decode(encoder, step, |_| {});
}

/// The same after an `edit` of the file, which must not change its frames.
fn edited_seeks_equal_a_full_decode(encoder: &str, step: usize, edit: fn(&mut [u8])) {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("clip.mp4");
    let arguments = format!("-f lavfi -i testsrc2=s=320x180:r=30:d=8 -pix_fmt yuv420p {encoder}");
    ffmpeg(&Vec::from_iter(arguments.split(' ')), &[], &file);
    let engine = engine();
    let video = engine.probe(&file).unwrap().video.unwrap();
    let mut whole = engine.open(&file, &video, 0, Access::Sequential).unwrap();
    let frames: Vec<_> = (0..240)
        .map(|index| crate::support::footage::samples(&whole.frame(index).unwrap()))
        .collect();
    let mut bytes = std::fs::read(&file).unwrap();
    edit(&mut bytes);
    let file = dir.path().join("edited.mp4");
    std::fs::write(&file, bytes).unwrap();
    let is_wrong = |first: &u64| {
        let readers = [
            engine.open(&file, &video, *first, Access::Sequential),
            engine.open(&file, &video, *first, Access::Single),
        ];
        readers.into_iter().map(Result::unwrap).any(|mut reader| {
            (*first..first + 2).any(|index| {
                crate::support::footage::samples(&reader.frame(index).unwrap())
                    != frames[index as usize]
                    || reader.is_damaged()
            })
        })
    };
    assert_eq!(
        Vec::from_iter((30..238).step_by(step).filter(is_wrong)),
        [0; 0],
        "{encoder}"
    );
}
