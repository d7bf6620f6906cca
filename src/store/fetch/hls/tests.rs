//! Generated playlists on a faulty host. Each frame's luma is its number, and every half second has a tone.

use std::collections::HashSet;
use std::fs;
use std::process::Command;
use std::sync::{Arc, Mutex};

use aws_lc_rs::cipher::{AES_128, EncryptionContext, PaddedBlockEncryptingKey, UnboundCipherKey};
use axum::http::{HeaderMap, StatusCode, Uri};
use axum::response::{IntoResponse as _, Response};
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};

use super::*;
use crate::LocalStore;
use crate::fetch::{FetchLimits, Guard, Progress};

/// A part lasts 1.5 s, in three segments.
const FRAMES: usize = 15;
const KEY: [u8; 16] = [7; 16];

#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub(super) enum Fault {
    #[default]
    None,
    IgnoresRanges,
    /// Each URL's first response is a 503.
    Busy,
    /// The first request for the third segment, which is a concurrent one, gets a 403.
    OneConnection,
    /// These affect the second segment.
    ErrorPage,
    Truncated,
    Stale,
}

#[derive(Debug, Clone, Default)]
struct Case {
    is_mp4: bool,
    /// The first timestamp of the second part, if there is one. The first part starts at 10 s.
    second_part: Option<f64>,
    omits_discontinuity: bool,
    changes_sample_rate: bool,
    /// Separate audio, which starts this much later.
    audio_delay: Option<f64>,
    has_ranges: bool,
    is_encrypted: bool,
    fault: Fault,
}

pub(super) fn ffmpeg(directory: &Path, arguments: &str) -> Vec<u8> {
    let done = Command::new("ffmpeg")
        .args(["-v", "error", "-y"])
        .args(arguments.split_whitespace())
        .current_dir(directory)
        .output()
        .unwrap();
    assert!(done.status.success(), "{done:?}");
    done.stdout
}

fn encrypt(bytes: &mut Vec<u8>, sequence: u128) {
    let key = PaddedBlockEncryptingKey::cbc_pkcs7(UnboundCipherKey::new(&AES_128, &KEY).unwrap())
        .unwrap();
    key.less_safe_encrypt(
        bytes,
        EncryptionContext::Iv128(sequence.to_be_bytes().into()),
    )
    .unwrap();
}

impl Case {
    fn starts(&self) -> Vec<f64> {
        std::iter::once(10.0).chain(self.second_part).collect()
    }

    /// Writes `NAME.m3u8`. Only `audio` has no video.
    fn write_media_playlist(&self, directory: &Path, name: &str) {
        let mut text = "#EXTM3U\n#EXT-X-MEDIA-SEQUENCE:5\n".to_owned();
        if self.is_mp4 {
            text += &format!("#EXT-X-MAP:URI=\"{name}-init\"\n");
        }
        if self.is_encrypted {
            text += "#EXT-X-KEY:METHOD=AES-128,URI=\"key\"\n";
        }
        let mut segments: Vec<Vec<u8>> = Vec::new();
        for (part, start) in self.starts().into_iter().enumerate() {
            let delay = self
                .audio_delay
                .filter(|_| name == "audio" && part == 0)
                .unwrap_or(0.0);
            let rate = if self.changes_sample_rate && part > 0 {
                44_100
            } else {
                48_000
            };
            let video = format!(
                "-f lavfi -i color=s=32x32:r=10:d=1.5,geq=16+4*(N+{}):128:128",
                part * FRAMES
            );
            let audio = format!(
                r"-f lavfi -i aevalsrc=sin(6000*t)*between(mod(t\,0.5)\,0.2\,0.3):s={rate}:d={}",
                1.5 - delay
            );
            let inputs = match name {
                "audio" => audio,
                _ if self.audio_delay.is_some() => video,
                _ => format!("{video} {audio}"),
            };
            let container = if self.is_mp4 {
                "fmp4 -hls_segment_options movflags=+frag_discont"
            } else {
                "mpegts"
            };
            ffmpeg(
                directory,
                &format!(
                    "{inputs} -g 5 -qp 4 -sc_threshold 0 -output_ts_offset {} -hls_time 0.5 -hls_segment_type {container} -hls_fmp4_init_filename {name}-init part.m3u8",
                    start + delay
                ),
            );
            if part > 0 && !self.omits_discontinuity {
                text += "#EXT-X-DISCONTINUITY\n";
            }
            for entry in fs::read_to_string(directory.join("part.m3u8"))
                .unwrap()
                .split("#EXTINF")
                .skip(1)
            {
                let lines = Vec::from_iter(entry.lines());
                let mut bytes = fs::read(directory.join(lines[1])).unwrap();
                if self.is_encrypted {
                    encrypt(&mut bytes, 5 + segments.len() as u128);
                }
                match self.fault {
                    _ if segments.len() != 1 => {}
                    Fault::ErrorPage => bytes = b"<html>Try again</html>".to_vec(),
                    Fault::Truncated => bytes.truncate(bytes.len() - 25),
                    Fault::Stale => bytes.clone_from(&segments[0]),
                    _ => {}
                }
                let file = format!("{name}-{}", segments.len());
                fs::write(directory.join(&file), &bytes).unwrap();
                let uri = if self.has_ranges {
                    format!("#EXT-X-BYTERANGE:{}\n{name}-all", bytes.len())
                } else {
                    file
                };
                text += &format!("#EXTINF{}\n{uri}\n", lines[0]);
                segments.push(bytes);
            }
        }
        fs::write(directory.join(format!("{name}-all")), segments.concat()).unwrap();
        fs::write(
            directory.join(format!("{name}.m3u8")),
            text + "#EXT-X-ENDLIST\n",
        )
        .unwrap();
    }

    /// Imports it, and checks the frames and tones of the result.
    async fn run(&self) -> Result<(), FetchError> {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path();
        let mut master =
            "#EXTM3U\n#EXT-X-STREAM-INF:BANDWIDTH=1,AUDIO=\"a\"\nvideo.m3u8\n".to_owned();
        self.write_media_playlist(path, "video");
        if self.audio_delay.is_some() {
            self.write_media_playlist(path, "audio");
            for attributes in [
                "URI=\"other.m3u8\"",
                "DEFAULT=YES,URI=\"audio.m3u8\"",
                "URI=\"other.m3u8\"",
            ] {
                master += &format!("#EXT-X-MEDIA:TYPE=AUDIO,GROUP-ID=\"a\",{attributes}\n");
            }
        }
        fs::write(path.join("key"), KEY).unwrap();
        imported(path, &master, self.fault).await?;

        let frames = ffmpeg(
            path,
            "-copyts -i result.mp4 -an -vf fps=10:start_time=0 -f rawvideo -",
        );
        let numbers = Vec::from_iter(
            frames
                .chunks(32 * 32 * 3 / 2)
                .map(|frame| usize::from(frame[0] - 14) / 4),
        );
        assert_eq!(
            numbers,
            Vec::from_iter(0..FRAMES * self.starts().len()),
            "{self:?}"
        );
        let expected = (0..3 * self.starts().len())
            .map(|tone| 0.2 + 0.5 * tone as f64)
            .filter(|time| Some(*time) > self.audio_delay);
        let found = tones(path);
        let is_in_sync = found.len() == expected.clone().count()
            && expected
                .zip(&found)
                .all(|(one, other)| (one - other).abs() < 0.025);
        assert!(is_in_sync, "{self:?}: {found:?}");
        Ok(())
    }
}

/// The seconds at which tones start in the result.
fn tones(directory: &Path) -> Vec<f64> {
    let samples = ffmpeg(
        directory,
        "-copyts -i result.mp4 -vn -af aresample=8000:async=1:min_hard_comp=0.01:first_pts=0 -f s8 -",
    );
    let loud =
        Vec::from_iter((0..samples.len()).filter(|index| samples[*index].cast_signed() > 50));
    loud.chunk_by(|one, next| next - one < 400)
        .map(|tone| tone[0] as f64 / 8000.0)
        .collect()
}

fn respond(file: &Path, headers: &HeaderMap, fault: Fault) -> Response {
    if file.ends_with("login/index.m3u8") {
        return (
            StatusCode::FOUND,
            [
                ("location", "/index.m3u8"),
                ("set-cookie", "user=1; Path=/"),
            ],
        )
            .into_response();
    }
    let Ok(bytes) = fs::read(file) else {
        return StatusCode::NOT_FOUND.into_response();
    };
    if file.ends_with("index.m3u8") {
        return ([("set-cookie", "token=1; Path=/")], bytes).into_response();
    }
    assert_eq!(headers["cookie"], "token=1; user=1");
    let Some(range) = headers
        .get("range")
        .filter(|_| fault != Fault::IgnoresRanges)
    else {
        return bytes.into_response();
    };
    let (first, last) = range.to_str().unwrap()["bytes=".len()..]
        .split_once('-')
        .unwrap();
    let header = [(
        "content-range",
        format!("bytes {first}-{last}/{}", bytes.len()),
    )];
    (
        StatusCode::PARTIAL_CONTENT,
        header,
        bytes[first.parse::<usize>().unwrap()..=last.parse().unwrap()].to_vec(),
    )
        .into_response()
}

/// Serves `directory`, and imports `playlist` from there into `result.mp4`.
async fn imported(directory: &Path, playlist: &str, fault: Fault) -> Result<(), FetchError> {
    imported_by("ffmpeg", directory, playlist, fault)
        .await
        .map(drop)
}

pub(super) async fn imported_by(
    program: &'static str,
    directory: &Path,
    playlist: &str,
    fault: Fault,
) -> Result<Vec<ListedLength>, FetchError> {
    fs::write(directory.join("index.m3u8"), playlist).unwrap();
    let root = directory.to_owned();
    let seen = Arc::new(Mutex::new(HashSet::new()));
    let app = axum::Router::new().fallback(move |uri: Uri, headers: HeaderMap| async move {
        if fault == Fault::Busy && seen.lock().unwrap().insert(uri.clone()) {
            return StatusCode::SERVICE_UNAVAILABLE.into_response();
        }
        if fault == Fault::OneConnection
            && uri.path().ends_with("-2")
            && seen.lock().unwrap().insert(uri.clone())
        {
            return StatusCode::FORBIDDEN.into_response();
        }
        respond(&root.join(&uri.path()[1..]), &headers, fault)
    });
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}/login/index.m3u8", listener.local_addr().unwrap());
    tokio::spawn(async move { axum::serve(listener, app).await });
    let store = Arc::new(LocalStore::open(directory.join("objects")).unwrap());
    let limits = FetchLimits {
        backoff: std::time::Duration::from_millis(1),
        ..FetchLimits::default()
    };
    let mut fetcher = Fetcher::new(
        store,
        Guard::new(true),
        limits,
        &directory.join("sources.json"),
    )
    .unwrap()
    .with_playlists(true);
    fetcher.ffmpeg = program;
    let (imported, lengths) = fetcher
        .import(None, "own", &url, directory, &Progress::default())
        .await?;
    let is_remuxed = program == "ffmpeg" && imported.content_type.ends_with("mp4");
    assert_eq!(
        imported.filename.as_deref(),
        is_remuxed.then_some("index.mp4")
    );
    fs::write(
        directory.join("result.mp4"),
        fetcher.store.get(&imported.object.key).await.unwrap(),
    )
    .unwrap();
    Ok(lengths)
}

#[tokio::test]
async fn discontinuities_ranges_offsets_and_keys_are_followed() {
    let plain = Case::default;
    for case in [
        Case {
            is_mp4: true,
            second_part: Some(10.0),
            ..plain()
        },
        Case {
            second_part: Some(15.0),
            fault: Fault::OneConnection,
            ..plain()
        },
        Case {
            has_ranges: true,
            fault: Fault::IgnoresRanges,
            ..plain()
        },
        Case {
            audio_delay: Some(0.5),
            ..plain()
        },
        Case {
            is_encrypted: true,
            fault: Fault::Busy,
            ..plain()
        },
    ] {
        case.run().await.unwrap();
    }
    for omits_discontinuity in [false, true] {
        let advert = Case {
            second_part: Some(11.5),
            changes_sample_rate: true,
            omits_discontinuity,
            ..plain()
        };
        let error = advert.run().await.unwrap_err().to_string();
        assert!(
            error.contains("segment 4") && error.contains("44100 Hz"),
            "{error}"
        );
    }
}

/// A number from the environment.
pub(super) fn number(name: &str, default: u64) -> u64 {
    std::env::var(name)
        .ok()
        .and_then(|text| text.parse().ok())
        .unwrap_or(default)
}

#[tokio::test]
async fn an_import_has_every_frame_once_and_in_sync_or_fails() {
    let mut random = StdRng::seed_from_u64(number("PROPTEST_RNG_SEED", 1));
    let harmless = [Fault::None, Fault::IgnoresRanges, Fault::Busy];
    let faults = [
        harmless,
        harmless,
        [Fault::ErrorPage, Fault::Truncated, Fault::Stale],
    ]
    .concat();
    for _ in 0..number("FRAMELANE_CASES", 8) {
        let case = Case {
            is_mp4: random.random(),
            second_part: [
                None,
                Some(1.0),
                Some(10.0),
                Some(11.5),
                Some(13.0),
                Some(5000.0),
            ][random.random_range(0..6)],
            omits_discontinuity: random.random_bool(0.25),
            changes_sample_rate: false,
            audio_delay: [None, Some(0.0), Some(0.5)][random.random_range(0..3)],
            has_ranges: random.random(),
            is_encrypted: random.random(),
            fault: faults[random.random_range(0..faults.len())],
        };
        if let Err(error) = case.run().await {
            assert!(
                !harmless.contains(&case.fault) || case.omits_discontinuity,
                "{case:?}: {error}"
            );
            assert_eq!(error.code(), "import_unsupported");
        }
    }
}

#[tokio::test]
async fn a_stale_segment_is_rejected_under_any_iv() {
    for is_encrypted in [false, true] {
        let case = Case {
            second_part: Some(10.0),
            audio_delay: Some(0.0),
            is_encrypted,
            fault: Fault::Stale,
            ..Case::default()
        };
        let error = case.run().await.unwrap_err().to_string();
        assert!(error.contains("repeats an earlier segment"), "{error}");
    }
}

#[tokio::test]
async fn a_segment_that_starts_with_a_b_frame_is_no_discontinuity() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path();
    ffmpeg(
        path,
        r"-f lavfi -i color=s=32x32:r=10:d=3 -f lavfi -i sine=d=3,aselect=not(between(t\,0.3\,0.45))
          -c:v libx264 -c:a aac -g 5 -b_strategy 0 -f segment -break_non_keyframes 1 -segment_frames 12 -individual_header_trailer 0 %d.ts",
    );
    let playlist = "#EXTM3U\n#EXTINF:1.3,\n0.ts\n#EXTINF:1.7,\n1.ts\n#EXT-X-ENDLIST";
    imported(path, playlist, Fault::None).await.unwrap();
    let frames = ffmpeg(path, "-i result.mp4 -an -vf fps=10 -f rawvideo -");
    assert_eq!(frames.len(), 30 * 32 * 32 * 3 / 2);
}

#[tokio::test]
async fn packed_audio_starts_at_its_id3_timestamp() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path();
    ffmpeg(
        path,
        "-f lavfi -i color=s=32x32:r=10:d=1.5 -output_ts_offset 10 -muxdelay 0 video.m3u8",
    );
    let tag =
        b"ID3\x04\0\0\0\0\0\x3fPRIV\0\0\0\x35\0\0com.apple.streaming.transportStreamTimestamp\0";
    let frames = ffmpeg(
        path,
        "-f lavfi -i aevalsrc=sin(6000*t):d=1:s=48000 -f adts -",
    );
    fs::write(
        path.join("a.aac"),
        [&tag[..], &945_000_u64.to_be_bytes(), &frames].concat(),
    )
    .unwrap();
    fs::write(
        path.join("a.m3u8"),
        "#EXTM3U\n#EXTINF:1.02,\na.aac\n#EXT-X-ENDLIST",
    )
    .unwrap();
    let master = "#EXTM3U\n#EXT-X-MEDIA:TYPE=AUDIO,GROUP-ID=\"a\",URI=\"a.m3u8\"\n#EXT-X-STREAM-INF:BANDWIDTH=1,AUDIO=\"a\"\nvideo.m3u8";
    imported(path, master, Fault::None).await.unwrap();
    // The encoder's priming takes 21 ms.
    assert!((tones(path)[0] - 0.521).abs() < 0.005, "{:?}", tones(path));
}

#[tokio::test]
async fn what_cannot_be_imported_is_named() {
    let directory = tempfile::tempdir().unwrap();
    ffmpeg(
        directory.path(),
        "-f lavfi -i color=s=32x32:r=10:d=1.5 a.ts",
    );
    for (head, code, cause) in [
        ("\u{feff}#EXTM3U", "import_unsupported", "byte order mark"),
        (
            "#EXTM3U\n#EXT-X-KEY:METHOD=SAMPLE-AES,URI=\"k\"",
            "import_unsupported",
            "SAMPLE-AES",
        ),
        (
            "#EXTM3U\n#EXT-X-MAP:URI=\"a\"\n#EXTINF:1,\nb\n#EXT-X-MAP:URI=\"c\"",
            "import_unsupported",
            "second EXT-X-MAP",
        ),
        (
            "#EXTM3U\n#EXTINF:1,\ngone.ts",
            "import_unsupported",
            "segment 1 of its variant: the server returned HTTP 404",
        ),
        (
            "#EXTM3U\n#EXT-X-KEY:METHOD=AES-128,URI=\"a.ts\"",
            "import_unsupported",
            "16 bytes",
        ),
        (
            "#EXTM3U\n#EXTINF:1,\nfile:///nonexistent",
            "source_forbidden",
            "",
        ),
        (
            "#EXTM3U\n#EXT-X-KEY:METHOD=AES-128,URI=\"file:///nonexistent\"",
            "source_forbidden",
            "",
        ),
        (
            "#EXTM3U\n#EXT-X-STREAM-INF:BANDWIDTH=1\nfile:///nonexistent",
            "source_forbidden",
            "",
        ),
    ] {
        let playlist = format!("{head}\n#EXTINF:1.5,\na.ts\n#EXT-X-ENDLIST\n");
        let error = imported(directory.path(), &playlist, Fault::None)
            .await
            .unwrap_err();
        assert!(
            error.code() == code && error.to_string().contains(cause),
            "{head}: {error}"
        );
    }
}

#[test]
fn the_best_variant_is_h264_up_to_1080p() {
    let variants = [
        "BANDWIDTH=9,CODECS=\"mp4a.40.2\"",
        "BANDWIDTH=8",
        "BANDWIDTH=7,RESOLUTION=3840x2160",
        "BANDWIDTH=6, RESOLUTION=1280x720,",
        "BANDWIDTH=5,RESOLUTION=1080x1920,CODECS=\"hvc1\"",
        "BANDWIDTH=3,RESOLUTION=1920x1080,CODECS=\"avc1\"",
        "BANDWIDTH=4,RESOLUTION=1920x1080,CODECS=\"avc1\"",
    ];
    let mut text = "#EXTM3U\r\n".to_owned();
    for (index, attributes) in variants.iter().enumerate() {
        text += &format!("#EXT-X-STREAM-INF:{attributes}\r\n{index}\r\n");
        let found = Playlist::parse(&text).unwrap();
        assert!(
            matches!(&found, Playlist::Master { variant, .. } if *variant == index.to_string()),
            "{found:?}"
        );
    }
}

#[tokio::test]
async fn ffmpeg_reads_only_the_files_of_its_import() {
    use landlock::{AccessFs, CompatLevel, Compatible as _, Ruleset, RulesetAttr as _};

    let data = tempfile::tempdir().unwrap();
    let own = data.path().join("import");
    fs::create_dir(&own).unwrap();
    ffmpeg(
        data.path(),
        "-f lavfi -i color=s=32x32:d=1 a.ts import/a.ts",
    );
    let progress = Progress::default();
    let program = Ffmpeg::find("ffmpeg", &own, 1 << 20, &progress).unwrap();
    program.copy("-i a.ts", "b.ts").await.unwrap();
    let rules = Ruleset::default().set_compatibility(CompatLevel::HardRequirement);
    let has_landlock = rules.handle_access(AccessFs::ReadFile).is_ok();
    assert_eq!(
        program.copy("-i ../a.ts", "b.ts").await.is_err(),
        has_landlock
    );
}
