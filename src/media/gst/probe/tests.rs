//! Files from `ffmpeg`, truncated or only said to be.

use std::process::Command;

use crate::gst::GstEngine;
use crate::{MediaEngine as _, MediaInfo};

const VIDEO: &str = "-f lavfi -i testsrc=s=64x64:r=25:d=6,noise=alls=40:allf=t -pix_fmt yuv420p";
const AUDIO: &str = "-f lavfi -i anoisesrc=d=6:r=48000:seed=1";

/// The bytes that `ffmpeg` writes to `name`. `-` is a pipe, in which it cannot state a length.
fn encoded(options: &str, name: &str) -> Vec<u8> {
    let directory = tempfile::tempdir().unwrap();
    let mut ffmpeg = Command::new("ffmpeg");
    ffmpeg.current_dir(&directory).args(options.split(' '));
    let output = ffmpeg.arg(name).output().unwrap();
    assert!(output.status.success(), "{options}");
    std::fs::read(directory.path().join(name)).unwrap_or(output.stdout)
}

fn probed(bytes: &[u8]) -> MediaInfo {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, bytes).unwrap();
    GstEngine::new().unwrap().probe(file.path()).unwrap()
}

/// The milliseconds that each track lacks.
fn missing(bytes: &[u8]) -> Vec<(i64, i64)> {
    let notices = probed(bytes).notices.into_iter();
    let spans = notices.filter_map(|one| one.span.filter(|_| one.code == "source_incomplete"));
    spans
        .map(|(from, to)| (from / 1_000_000, to / 1_000_000))
        .collect()
}

fn half(bytes: &[u8]) -> &[u8] {
    &bytes[..bytes.len() / 2 + 7]
}

#[test]
fn half_a_file_lacks_the_rest_of_its_stated_length() {
    let both = format!("{AUDIO} {VIDEO}");
    for (options, name, tracks) in [
        (format!("{both} -movflags faststart"), "a.mp4", 2),
        (
            format!("{both} -c:a pcm_s16le -movflags faststart"),
            "a.mov",
            2,
        ),
        (format!("{AUDIO} -movflags faststart"), "a.m4a", 1),
        (both.clone(), "a.mkv", 2),
        (format!("{VIDEO} -c:v mjpeg -q:v 5"), "a.avi", 1),
        (AUDIO.to_owned(), "a.wav", 1),
        (format!("{AUDIO} -c:a adpcm_ms"), "a.wav", 1),
        (AUDIO.to_owned(), "a.aiff", 1),
        (AUDIO.to_owned(), "a.flac", 1),
        (AUDIO.to_owned(), "a.mp3", 1),
    ] {
        let bytes = encoded(&options, name);
        assert_eq!(missing(&bytes), [], "{name}");
        let found = missing(half(&bytes));
        let is_right =
            |(from, to): &(i64, i64)| (1500..4000).contains(from) && (to - 6000).abs() < 200;
        assert!(
            found.len() == tracks && found.iter().all(is_right),
            "{name}: {found:?}"
        );
    }
}

#[test]
fn a_file_that_states_no_length_lacks_nothing() {
    for options in [
        format!("{AUDIO} -f wav"),
        format!("{AUDIO} -f flac"),
        format!("{AUDIO} -f mp3"),
        format!("{AUDIO} -f ogg"),
        format!("{VIDEO} -f avi"),
        format!("{VIDEO} -f matroska"),
        format!("{VIDEO} -f mpegts"),
        format!("{VIDEO} -g 25 -movflags frag_keyframe+empty_moov -f mp4"),
    ] {
        assert_eq!(missing(half(&encoded(&options, "-"))), [], "{options}");
    }
}

#[test]
fn a_complete_file_that_is_called_truncated_lacks_nothing() {
    let mut wav = encoded(AUDIO, "a.wav");
    let data = wav.windows(4).position(|name| name == b"data").unwrap();
    wav[data + 4..data + 8].copy_from_slice(&50_000_000_u32.to_le_bytes());

    let flac = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&flac, encoded(AUDIO, "a.flac")).unwrap();
    let excerpt = encoded(
        &format!("-i {} -t 2 -c copy", flac.path().display()),
        "a.flac",
    );

    let mut without_cues = encoded(VIDEO, "a.mkv");
    without_cues.truncate(without_cues.len() - 10);

    for (name, bytes) in [("WAV", wav), ("FLAC", excerpt), ("Matroska", without_cues)] {
        assert_eq!(probed(&bytes).notices[0].code, "source_damaged", "{name}");
        assert!(
            missing(&bytes).iter().all(|(from, to)| to - from < 100),
            "{name}"
        );
    }
}
