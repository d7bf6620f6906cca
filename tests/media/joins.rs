//! Loops, files in a row and concatenated files play without a click.
#![expect(clippy::print_stdout, reason = "--nocapture shows the figures")]

use std::f64::consts::TAU;
use std::path::{Path, PathBuf};

use framelane::composition::time::MediaTime;
use framelane::media::{Course, MediaEngine, MixClip, MixPlan};
use framelane::output::SoundCodec;

use super::engine;
use super::sound::whole;
use crate::support::clips::{bytes_of, ffmpeg};

/// 55 periods take 22,051 samples at 44.1 kHz, which is no whole number at 48 kHz.
const LENGTH: u32 = 22_051;
const PITCH: f64 = 55.0 * 44_100.0 / LENGTH as f64;

/// A mono file of samples `range` of a tone that starts at its crest.
fn tone(file: PathBuf, rate: u32, range: std::ops::Range<u32>, options: &str) -> PathBuf {
    let samples =
        range.map(|n| (0.8 * (TAU * PITCH * f64::from(n) / f64::from(rate)).cos()) as f32);
    let arguments = format!("-f f32le -ac 1 -ar {rate} -i - {options}");
    ffmpeg(
        &arguments.split_whitespace().collect::<Vec<_>>(),
        &bytes_of(&samples.collect::<Vec<_>>()),
        &file,
    );
    file
}

fn seconds(file: &Path) -> MediaTime {
    let info = engine().probe(file).unwrap();
    assert_eq!(info.notices, [], "{file:?}");
    MediaTime::from_nanos(info.audio().unwrap().end)
}

fn samples(time: MediaTime) -> u64 {
    time.round_to(48_000) as u64
}

fn mixed(files: &[PathBuf], clips: Vec<MixClip>) -> Vec<f64> {
    let samples = clips
        .iter()
        .map(|clip| clip.start + clip.length)
        .max()
        .unwrap();
    let plan = MixPlan {
        samples,
        clips,
        codec: SoundCodec::Pcm,
        kbps: 0,
        loudness: None,
    };
    let mut heard = Vec::new();
    let damaged = engine().samples(&plan, files, &mut |block| {
        heard.extend(block.iter().map(|one| f64::from(one[0])));
    });
    assert_eq!(damaged.unwrap(), []);
    heard
}

/// Asserts the tone within `error`, and that no step exceeds its own, which is 0.0115, by more than that.
fn assert_tone(what: &str, heard: &[f64], error: f64) {
    let errors = heard
        .iter()
        .zip(0..)
        .map(|(sample, n)| (sample - 0.8 * (TAU * PITCH * f64::from(n) / 48_000.0).cos()).abs());
    let step = heard
        .windows(2)
        .map(|two| (two[1] - two[0]).abs())
        .fold(0.0, f64::max);
    let worst = errors.fold(0.0, f64::max);
    println!("{what}: error {worst:.4}, step {step:.4}");
    assert!(
        worst <= error && step <= 0.0115 + error,
        "{what}: error {worst}, step {step}"
    );
}

#[test]
fn a_seamless_file_loops_without_a_click() {
    let dir = tempfile::tempdir().unwrap();
    for (name, options, error) in [
        ("a.wav", "", 0.001),
        ("a.flac", "", 0.001),
        // Encoders leave this much noise at an abrupt edge. A gap would be an error of 0.8.
        ("a.mp3", "-b:a 192k", 0.15),
        ("a.ogg", "-q:a 6", 0.15),
        ("a.m4a", "", 0.3),
        ("a.opus", "", 0.15),
    ] {
        let files = [tone(dir.path().join(name), 44_100, 0..LENGTH, options)];
        let course = Course {
            speed: Course::OWN_SPEED,
            length: seconds(&files[0]),
            repeats: true,
        };
        assert_tone(
            name,
            &mixed(
                &files,
                vec![MixClip {
                    course: Some(course),
                    ..whole(0, 96_000)
                }],
            ),
            error,
        );
    }
}

#[test]
fn files_in_a_row_and_splits_of_one_file_are_continuous() {
    let dir = tempfile::tempdir().unwrap();
    for rate in [16_000, 44_100, 96_000] {
        let files = [(0, 0..7001), (1, 7001..15_000)]
            .map(|(n, range)| tone(dir.path().join(format!("{n}.wav")), rate, range, ""));
        let [first, second] = files.each_ref().map(|file| samples(seconds(file)));
        let clips = vec![
            whole(0, 1001),
            MixClip {
                start: 1001,
                source_start: 1001,
                ..whole(0, first - 1001)
            },
            MixClip {
                start: first,
                ..whole(1, second)
            },
        ];
        // The second file starts at the nearest sample of 48 kHz.
        assert_tone(&rate.to_string(), &mixed(&files, clips), 0.007);
    }
}

#[test]
fn concatenated_files_play_whole() {
    let dir = tempfile::tempdir().unwrap();
    for (name, rates, options, error) in [
        ("wav", [24_000; 3], "", 0.001),
        ("streamed.wav", [24_000; 3], "", 0.001),
        ("rates.wav", [24_000, 44_100, 16_000], "", 0.001),
        ("flac", [24_000; 3], "", 0.001),
        ("opus", [48_000; 3], "", 0.15),
        ("ogg", [44_100; 3], "", 0.15),
        ("mp3", [44_100; 3], "-b:a 192k", 0.15),
    ] {
        let mut bytes = Vec::new();
        for (rate, part) in rates.into_iter().zip(0..) {
            let file = tone(
                dir.path().join(format!("part.{name}")),
                rate,
                part * rate / 4..(part + 1) * rate / 4,
                options,
            );
            let mut part = std::fs::read(file).unwrap();
            if name == "streamed.wav" {
                let data = part.windows(4).position(|kind| kind == b"data").unwrap();
                part[data + 4..data + 8].fill(0xff);
            }
            bytes.extend(part);
        }
        let files = [dir.path().join(name)];
        std::fs::write(&files[0], bytes).unwrap();
        assert_eq!(samples(seconds(&files[0])), 36_000, "{name}");
        let heard = mixed(&files, vec![whole(0, 36_000)]);
        if name == "rates.wav" {
            // The resampler rings where the rate changes.
            let is_near = |n: usize| {
                (heard[n] - 0.8 * (TAU * PITCH * n as f64 / 48_000.0).cos()).abs() < 0.02
            };
            assert!(
                (0..36_000)
                    .filter(|n| (300..11_700).contains(&(n % 12_000)))
                    .all(is_near)
            );
        } else {
            assert_tone(name, &heard, error);
        }
    }
}

#[test]
fn a_step_between_concatenated_files_is_smoothed() {
    let dir = tempfile::tempdir().unwrap();
    let part = std::fs::read(tone(dir.path().join("a.wav"), 24_000, 0..6000, "")).unwrap();
    let files = [dir.path().join("both.wav")];
    std::fs::write(&files[0], part.repeat(2)).unwrap();
    let heard = mixed(&files, vec![whole(0, 24_000)]);
    assert!(heard.windows(2).all(|two| (two[1] - two[0]).abs() < 0.02));
}

#[test]
fn aac_has_a_roll_group() {
    let dir = tempfile::tempdir().unwrap();
    let plan = MixPlan {
        samples: 48_000,
        clips: Vec::new(),
        codec: SoundCodec::Aac,
        kbps: 64,
        loudness: None,
    };
    let audio = dir.path().join("mix.m4a");
    engine().mix(&plan, None, &[], &audio, &mut |_| {}).unwrap();
    let rate = framelane::composition::time::FrameRate::new(30, 1).unwrap();
    let video = std::fs::read(super::writing::joined(
        dir.path(),
        rate,
        30,
        1,
        Some((&audio, 48_000)),
    ))
    .unwrap();
    // One entry with a distance of -1, for all 48 packets.
    for expected in [
        &b"sgpd\x01\0\0\0roll\0\0\0\x02\0\0\0\x01\xff\xff"[..],
        b"sbgp\0\0\0\0roll\0\0\0\x01\0\0\0\x30\0\0\0\x01",
    ] {
        assert!(video.windows(expected.len()).any(|bytes| bytes == expected));
    }
}

#[test]
fn samples_beyond_the_declared_size_are_played_and_tags_are_not() {
    let dir = tempfile::tempdir().unwrap();
    for (format, codec, size) in [
        ("wav", "s16le", 4000_u32.to_le_bytes()),
        ("aiff", "s16be", 4000_u32.to_be_bytes()),
    ] {
        let file = dir.path().join("audio");
        let encoded = |format| {
            ffmpeg(
                &["-f", "lavfi", "-i", "sine=d=1:r=24000", "-f", format],
                &[],
                &file,
            );
            std::fs::read(&file).unwrap()
        };
        let first = encoded(format);
        let samples = encoded(codec);
        let silence = vec![0; samples.len()];
        for (rest, seconds) in [
            ([&samples[..], &samples].concat(), 3),
            ([&silence[..], &samples].concat(), 3),
            ([b"iXML", &size[..], &samples[..4000]].concat(), 1),
            ([b"ID3", &samples[..]].concat(), 1),
            (silence, 1),
        ] {
            let file = tempfile::NamedTempFile::new_in(&dir)
                .unwrap()
                .keep()
                .unwrap()
                .1;
            std::fs::write(&file, [&first[..], &rest].concat()).unwrap();
            assert_eq!(
                engine().probe(&file).unwrap().sounds[0].end,
                seconds * 1_000_000_000,
                "{format}"
            );
        }
    }
}
