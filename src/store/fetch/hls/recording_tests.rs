//! Playlists of untidy recordings, against `FFmpeg`'s own HLS reader.

use std::fs;
use std::path::Path;

use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};

use super::tests::{Fault, ffmpeg, imported_by, number};

const SECONDS: f64 = 13.0;

#[derive(Debug, Clone, Copy, PartialEq)]
enum Flaw {
    None,
    /// The last segment is listed as long as the others.
    NominalEnd,
    /// This TS segment ends early, at a packet boundary.
    Truncated(usize),
}

#[derive(Debug)]
struct Case {
    /// Of the HLS muxer.
    options: &'static str,
    /// The seconds between which there is no audio.
    dropout: [f64; 2],
    flaw: Flaw,
}

const FMP4: &str = "-hls_time 2.4 -hls_segment_type fmp4";
const PLAIN: &str = "-hls_time 2.4";
const ROUNDED: &str = "-hls_time 2.4 -hls_flags round_durations";
const SPLIT: &str = "-hls_time 1 -hls_flags split_by_time";

/// The times of the video packets and of the audio packets, in seconds from the first frame.
fn packets(directory: &Path, file: &str) -> [Vec<f64>; 2] {
    let listing = ffmpeg(
        directory,
        &format!("-copyts -i {file} -c copy -time_base 1/1000 -f framecrc -"),
    );
    let mut streams = [Vec::new(), Vec::new()];
    for line in String::from_utf8(listing)
        .unwrap()
        .lines()
        .filter(|line| !line.starts_with('#'))
    {
        let fields = Vec::from_iter(line.split(',').map(str::trim));
        streams[usize::from(fields[0] != "0")].push(fields[2].parse::<f64>().unwrap() / 1000.0);
    }
    let origin = streams[0][0];
    streams.map(|times| times.iter().map(|time| time - origin).collect())
}

impl Case {
    async fn run(&self) {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path();
        let [from, to] = self.dropout;
        let video = format!("-f lavfi -i testsrc2=s=64x36:r=25:d={SECONDS}");
        let audio =
            format!(r"-f lavfi -i sine=d={SECONDS}:r=16000,aselect=not(between(t\,{from}\,{to}))");
        ffmpeg(
            path,
            &format!(
                "{video} {audio} -g 60 -sc_threshold 0 -hls_list_size 0 {} a.m3u8",
                self.options
            ),
        );
        let mut playlist = fs::read_to_string(path.join("a.m3u8")).unwrap();
        match self.flaw {
            Flaw::None => {}
            Flaw::NominalEnd => {
                let last = playlist.rfind("#EXTINF:").unwrap()..playlist.rfind(',').unwrap();
                playlist.replace_range(last, "#EXTINF:2.4");
            }
            Flaw::Truncated(index) => {
                let file = path.join(format!("a{index}.ts"));
                let bytes = fs::read(&file).unwrap();
                fs::write(file, &bytes[..bytes.len() / 188 / 3 * 188]).unwrap();
            }
        }
        let expected = packets(path, "a.m3u8");
        for program in ["ffmpeg", "not-installed"] {
            let lengths = imported_by(program, path, &playlist, Fault::None).await;
            let lengths = lengths.unwrap_or_else(|error| panic!("{self:?}, {program}: {error}"));
            let found = packets(path, "result.mp4");
            for (found, expected) in found.iter().zip(&expected) {
                assert_eq!(found.len(), expected.len(), "{self:?}, {program}");
                let is_in_sync = found
                    .iter()
                    .zip(expected)
                    .all(|(one, other)| (one - other).abs() < 0.003);
                assert!(is_in_sync, "{self:?}, {program}: {found:?} {expected:?}");
            }
            let warning = lengths[0].mismatch(found.concat().into_iter().fold(0.0, f64::max));
            // Concatenated segments keep their gap, which renders report.
            let keeps_gap = self.flaw == Flaw::Truncated(2) && program != "ffmpeg";
            assert_eq!(
                warning.is_some(),
                self.flaw != Flaw::None && !keeps_gap,
                "{self:?}, {program}: {warning:?}"
            );
        }
    }
}

#[tokio::test]
async fn dropouts_and_wrong_durations_are_imported() {
    for (options, dropout, flaw) in [
        (PLAIN, [4.5, 7.5], Flaw::NominalEnd),
        (FMP4, [4.5, 7.5], Flaw::None),
        (SPLIT, [3.5, 3.65], Flaw::None),
        (ROUNDED, [20.0, 20.0], Flaw::None),
        (PLAIN, [20.0, 20.0], Flaw::Truncated(2)),
    ] {
        Case {
            options,
            dropout,
            flaw,
        }
        .run()
        .await;
    }
}

#[tokio::test]
async fn an_import_has_the_packets_that_ffmpeg_reads_and_warns_of_a_loss() {
    let mut random = StdRng::seed_from_u64(number("PROPTEST_RNG_SEED", 1));
    let kinds = [
        (PLAIN, Flaw::None),
        (PLAIN, Flaw::Truncated(2)),
        (PLAIN, Flaw::Truncated(5)),
        (FMP4, Flaw::None),
        (FMP4, Flaw::NominalEnd),
        (ROUNDED, Flaw::None),
        (SPLIT, Flaw::None),
    ];
    for _ in 0..number("FRAMELANE_CASES", 6) {
        let (options, flaw) = kinds[random.random_range(0..kinds.len())];
        let start = random.random_range(0.5..12.0);
        let dropout = [start, start + random.random_range(0.0..5.0)];
        Case {
            options,
            dropout,
            flaw,
        }
        .run()
        .await;
    }
}

#[tokio::test]
async fn audio_that_is_only_declared_is_no_error() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path();
    ffmpeg(
        path,
        "-f lavfi -i color=s=32x32:d=2 -f lavfi -i sine=d=2 -bsf:a noise=dropamount=1 a.m3u8",
    );
    let playlist = fs::read_to_string(path.join("a.m3u8")).unwrap();
    imported_by("ffmpeg", path, &playlist, Fault::None)
        .await
        .unwrap();
    assert_eq!(packets(path, "result.mp4")[0].len(), 50);
}

#[tokio::test]
async fn video_that_is_only_declared_is_no_error() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path();
    ffmpeg(
        path,
        "-f lavfi -i color=s=32x32:d=2 -f lavfi -i sine=d=2 -bsf:v noise=dropamount=1 a.m3u8",
    );
    let playlist = fs::read_to_string(path.join("a.m3u8")).unwrap();
    imported_by("ffmpeg", path, &playlist, Fault::None)
        .await
        .unwrap();
    let audio = |file| packets(path, &format!("{file} -map 0:a"))[0].len();
    assert_eq!(audio("result.mp4"), audio("a0.ts"));
}
