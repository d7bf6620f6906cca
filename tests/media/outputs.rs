//! Every kind of file that an output can be, judged by other tools: frames, times, colours, transparency, sound.

use std::path::{Path, PathBuf};

use framelane::composition::time::FrameRate;
use framelane::media::{
    EncodeMode, EncodeSettings, Frame, JoinSettings, MediaEngine, MixPlan, PixelFormat, Plane,
};
use framelane::output::{Coding, Container, SoundCodec, VideoCodec};

use super::writing::{picture, settings};
use crate::media::engine;
use crate::support::clips::{
    BLOCK, HEIGHT, WIDTH, decoded_numbers, decoded_sound, ffmpeg, number_of, numbered, output_of,
};

const FRAMES: u64 = 24;

/// The numbered picture in grey; the left half is seen by half where it is to be translucent.
fn rgba(number: u64, is_translucent: bool) -> Frame {
    let luma = numbered(number);
    let grey = |code: u8| {
        (f64::from(code.max(16) - 16) * 255.0 / 219.0)
            .round()
            .min(255.0) as u8
    };
    let pixels = luma[..WIDTH * HEIGHT]
        .iter()
        .enumerate()
        .flat_map(|(at, code)| {
            let opacity: u8 = if is_translucent && at % WIDTH < WIDTH / 2 {
                128
            } else {
                255
            };
            let grey = (u16::from(grey(*code)) * u16::from(opacity) / 255) as u8;
            [grey, grey, grey, opacity]
        });
    Frame {
        width: WIDTH as u32,
        height: HEIGHT as u32,
        format: PixelFormat::Rgba,
        planes: vec![Plane {
            data: pixels.collect::<Vec<u8>>().into(),
            stride: WIDTH * 4,
        }],
    }
}

/// `FRAMES` numbered pictures in three segments, with sound where the container has any.
fn made(dir: &Path, container: Container, coding: Coding, rate: FrameRate) -> PathBuf {
    let settings = EncodeSettings {
        coding,
        ..settings(rate)
    };
    let cuts = [0..7, 7..16, 16..FRAMES];
    let segments = cuts.into_iter().enumerate().map(|(part, range)| {
        let file = dir.join(format!("part{part}"));
        let mut sink = engine()
            .encode(&settings, &EncodeMode::Plain, &file)
            .expect("begun");
        for number in range {
            let frame = if coding.takes_planes() {
                picture(number)
            } else {
                rgba(number, coding.alpha)
            };
            sink.push(&frame).expect("pushed");
        }
        sink.finish().expect("finished");
        file
    });
    let segments: Vec<PathBuf> = segments.collect();
    let samples = FRAMES * 48_000 * u64::from(rate.denominator()) / u64::from(rate.numerator());
    let sound = container
        .facts()
        .sound
        .map(|codec| sound(dir, codec, samples));
    joined(
        dir,
        container,
        coding,
        (FRAMES, rate),
        &segments,
        sound.as_ref(),
    )
}

fn sound(dir: &Path, codec: SoundCodec, samples: u64) -> (PathBuf, u64) {
    let file = dir.join("sound");
    let plan = MixPlan {
        samples,
        clips: Vec::new(),
        codec,
        kbps: 128,
        loudness: None,
    };
    engine()
        .mix(&plan, None, &[], &file, &mut |_| {})
        .expect("mixed");
    (file, samples)
}

fn joined(
    dir: &Path,
    container: Container,
    coding: Coding,
    (frames, rate): (u64, FrameRate),
    segments: &[PathBuf],
    sound: Option<&(PathBuf, u64)>,
) -> PathBuf {
    let out = dir.join(format!("out.{}", container.facts().name));
    let join = JoinSettings {
        container,
        coding,
        jpeg_quality: 90,
        frames,
        rate,
        samples: sound.map(|(_, samples)| *samples),
    };
    let file = sound.map(|(file, _)| file.as_path());
    engine().join(segments, file, &join, &out).expect("joined");
    out
}

fn probed(file: &Path, entries: &str) -> String {
    let arguments = [
        "-v",
        "error",
        "-count_frames",
        "-of",
        "csv=p=0",
        "-show_entries",
        entries,
    ];
    String::from_utf8(output_of("ffprobe", &arguments, file))
        .unwrap()
        .trim()
        .to_owned()
}

#[test]
fn every_codec_and_container_keeps_every_frame_at_its_time() {
    use VideoCodec::{Av1, H264, H265, Prores, Vp9};
    let cases = [
        (Container::Mp4, H264, false, "h264"),
        (Container::Mp4, H265, false, "hevc"),
        (Container::Mp4, Av1, false, "av1"),
        (Container::Webm, Vp9, false, "vp9"),
        (Container::Webm, Vp9, true, "vp9"),
        (Container::Webm, Av1, false, "av1"),
        (Container::Mov, H264, false, "h264"),
        (Container::Mov, H265, false, "hevc"),
        (Container::Mov, Prores, false, "prores"),
        (Container::Mov, Prores, true, "prores"),
    ];
    let rate = FrameRate::new(30_000, 1001).unwrap();
    for (container, codec, alpha, name) in cases {
        let dir = tempfile::tempdir().unwrap();
        let coding = Coding {
            codec: Some(codec),
            alpha,
            profile: None,
        };
        let case = format!("{container:?} {codec:?} {alpha}");
        let file = made(dir.path(), container, coding, rate);
        assert_eq!(
            decoded_numbers(&file),
            (0..FRAMES).collect::<Vec<_>>(),
            "{case}"
        );
        if codec == Prores {
            let bytes = std::fs::read(&file).unwrap();
            let headers = bytes
                .windows(8)
                .filter(|header| header.starts_with(b"icpf"));
            let versions: Vec<u8> = headers.map(|header| header[7]).collect();
            assert_eq!(versions, [u8::from(alpha); FRAMES as usize], "{case}");
        }
        let stream = probed(&file, "stream=codec_name,nb_read_frames,color_space");
        let lines: Vec<&str> = stream.lines().collect();
        // The AV1 encoder leaves the colours out of the bitstream. Only newer ffprobes then report the container's.
        let color = if codec == Av1 && lines[0].contains("unknown") {
            "unknown"
        } else {
            "bt709"
        };
        assert_eq!(lines[0], format!("{name},{color},{FRAMES}"), "{case}");
        assert_eq!(lines.len(), 2, "{case}: {stream}");
        let times = probed(&file, "packet=pts_time,stream_index");
        let mut shown: Vec<f64> = times
            .lines()
            .filter_map(|line| line.strip_prefix("0,")?.parse().ok())
            .collect();
        shown.sort_by(f64::total_cmp);
        let slack = if container == Container::Webm {
            0.000_6
        } else {
            0.000_002
        };
        for (frame, time) in shown.iter().enumerate() {
            let due = frame as f64 * 1001.0 / 30_000.0;
            assert!(
                (time - due).abs() < slack,
                "{case}: frame {frame} at {time}, not {due}"
            );
        }
        let length: f64 = probed(&file, "format=duration").parse().unwrap();
        assert!(
            (length - FRAMES as f64 * 1001.0 / 30_000.0).abs() < 0.001,
            "{case}: {length}"
        );
        let again = tempfile::tempdir().unwrap();
        let second = made(again.path(), container, coding, rate);
        assert!(
            std::fs::read(&file).unwrap() == std::fs::read(second).unwrap(),
            "{case}: other bytes"
        );
    }
}

/// The first picture of a file over a colour, as RGB.
fn over(file: &Path, color: &str, decoder: &[&str]) -> Vec<u8> {
    let filter = format!(
        "color={color}:{WIDTH}x{HEIGHT}[under];[0:v]setpts=PTS-STARTPTS[over];\
         [under][over]overlay=format=rgb:shortest=1,format=rgb24"
    );
    let out = file.with_extension("raw");
    let path = file.to_str().unwrap();
    let mut arguments = decoder.to_vec();
    arguments.extend([
        "-i",
        path,
        "-filter_complex",
        &filter,
        "-frames:v",
        "1",
        "-f",
        "rawvideo",
    ]);
    ffmpeg(&arguments, &[], &out);
    std::fs::read(out).unwrap()
}

#[test]
fn transparency_is_straight_and_kept() {
    let cases: [(Container, VideoCodec, &[&str]); 2] = [
        (Container::Webm, VideoCodec::Vp9, &["-c:v", "libvpx-vp9"]),
        (Container::Mov, VideoCodec::Prores, &[]),
    ];
    let rate = FrameRate::new(30, 1).unwrap();
    for (container, codec, decoder) in cases {
        let dir = tempfile::tempdir().unwrap();
        let coding = Coding {
            codec: Some(codec),
            alpha: true,
            profile: None,
        };
        let file = made(dir.path(), container, coding, rate);
        let wanted = rgba(0, true);
        let pixels = &wanted.planes[0].data;
        for (color, under) in [("red", [255, 0, 0]), ("lime", [0, 255, 0])] {
            let shown = over(&file, color, decoder);
            // Middles of areas: edges are the codec's matter.
            for (x, y) in [(10, 10), (30, 30), (90, 10), (150, 30), (60, 60), (120, 60)] {
                let texel = &pixels[(y * WIDTH + x) * 4..][..4];
                let through = 255 - u16::from(texel[3]);
                for channel in 0..3 {
                    let due = u16::from(texel[channel]) + under[channel] * through / 255;
                    let seen = u16::from(shown[(y * WIDTH + x) * 3 + channel]);
                    assert!(
                        seen.abs_diff(due) <= 4,
                        "{codec:?} over {color} at {x}, {y}: {seen}, not {due}"
                    );
                }
            }
        }
    }
}

#[test]
fn a_gif_has_one_list_of_colours_and_the_right_length() {
    let dir = tempfile::tempdir().unwrap();
    let coding = Coding {
        codec: None,
        alpha: false,
        profile: None,
    };
    let rate = FrameRate::new(24, 1).unwrap();
    let file = made(dir.path(), Container::Gif, coding, rate);
    let mut options = gif::DecodeOptions::new();
    options.set_color_output(gif::ColorOutput::Indexed);
    let mut decoder = options
        .read_info(std::fs::File::open(&file).unwrap())
        .unwrap();
    assert!(decoder.global_palette().is_some());
    let (mut frames, mut hundredths) = (0, 0);
    while let Some(frame) = decoder.read_next_frame().unwrap() {
        assert!(
            frame.palette.is_none(),
            "frame {frames} has colours of its own"
        );
        frames += 1;
        hundredths += u32::from(frame.delay);
    }
    assert_eq!((frames, hundredths), (FRAMES, 100));
    assert_eq!(decoded_numbers(&file), (0..FRAMES).collect::<Vec<_>>());
}

#[test]
fn a_picture_alone_is_the_one_that_was_drawn() {
    let rate = FrameRate::new(30, 1).unwrap();
    let coding = Coding {
        codec: None,
        alpha: false,
        profile: None,
    };
    for (container, is_translucent) in [
        (Container::Png, true),
        (Container::Png, false),
        (Container::Jpg, false),
    ] {
        let dir = tempfile::tempdir().unwrap();
        let segment = dir.path().join("part");
        let settings = EncodeSettings {
            coding,
            ..settings(rate)
        };
        let mut sink = engine()
            .encode(&settings, &EncodeMode::Plain, &segment)
            .unwrap();
        sink.push(&rgba(5, is_translucent)).unwrap();
        sink.finish().unwrap();
        let file = joined(dir.path(), container, coding, (1, rate), &[segment], None);
        let shown = image::open(&file).unwrap();
        assert_eq!(shown.color().has_alpha(), is_translucent);
        let grey = shown.to_luma8();
        assert_eq!(number_of(grey.as_raw(), WIDTH, 1), 5);
        if is_translucent {
            let pixel = shown.to_rgba8().get_pixel((BLOCK / 2) as u32, 60).0;
            let drawn = rgba(5, false).planes[0].data[(60 * WIDTH + BLOCK / 2) * 4];
            assert!(
                pixel[0].abs_diff(drawn) <= 1 && pixel[3] == 128,
                "{pixel:?}, not {drawn}"
            );
        }
    }
}

#[test]
fn an_mp3_has_every_sample_at_every_rate() {
    for kbps in [32, 48, 64, 96, 128, 320] {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("sound");
        let plan = MixPlan {
            samples: 100_000,
            clips: Vec::new(),
            codec: SoundCodec::Mp3,
            kbps,
            loudness: None,
        };
        // It is refused with fewer.
        engine()
            .mix(&plan, None, &[], &file, &mut |_| {})
            .expect("mixed");
        assert_eq!(probed(&file, "stream=sample_rate"), "48000", "{kbps}");
    }
}

#[test]
fn sound_alone_is_as_long_as_it_is_meant_to_be() {
    let rate = FrameRate::new(30, 1).unwrap();
    let coding = Coding {
        codec: None,
        alpha: false,
        profile: None,
    };
    for container in [Container::Mp3, Container::M4a, Container::Wav] {
        for samples in [1, 47_999, 100_000] {
            let dir = tempfile::tempdir().unwrap();
            let codec = container.facts().sound.unwrap();
            let sound = sound(dir.path(), codec, samples);
            let file = joined(dir.path(), container, coding, (1, rate), &[], Some(&sound));
            let length = decoded_sound(&file).len() as u64 / 2;
            // The tool drops what an edit list cuts off at the end by whole packets.
            let over = if container == Container::M4a { 1023 } else { 0 };
            assert!(
                (samples..=samples + over).contains(&length),
                "{container:?}: {length}, not {samples}"
            );
            let stated: f64 = probed(&file, "format=duration").parse().unwrap();
            let exact = samples as f64 / 48_000.0;
            // That of an MP3 is counted in packets.
            let slack = if container == Container::Mp3 {
                0.05
            } else {
                0.001
            };
            assert!(
                (stated - exact).abs() < slack,
                "{container:?}: {stated} s, not {exact}"
            );
        }
    }
}
