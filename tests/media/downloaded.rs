//! Files as people download them: cut, concatenated, tagged, or in a rare layout. `FRAMELANE_CASES` sets the number of
//! cuts that are compared with ffprobe; 500 covers every packet.

use std::path::{Path, PathBuf};

use framelane::media::container::{self, Contents, Finding, Input, Packet};
use framelane::media::{MediaEngine, MediaError};
use framelane::render::image::{decode_image, probe_image};
use framelane::render::text::TextEngine;

use crate::media::engine;
use crate::support::clips::{ffmpeg, output_of};

/// A fixture from a `lavfi` source and further options.
fn generated(dir: &Path, name: &str, options: &str) -> PathBuf {
    let file = dir.join(name);
    let line = format!("-f lavfi -i {options}");
    ffmpeg(&Vec::from_iter(line.split_whitespace()), &[], &file);
    file
}

fn generated_bytes(name: &str, options: &str) -> Vec<u8> {
    let dir = tempfile::tempdir().unwrap();
    std::fs::read(generated(dir.path(), name, options)).unwrap()
}

fn parsed(bytes: &[u8]) -> Contents {
    container::read_input(&mut Input::from_bytes(bytes.to_vec())).unwrap()
}

/// From the earliest packet of any track to the end of the latest.
fn seconds(contents: &Contents) -> f64 {
    let mut times = Vec::new();
    for track in &contents.tracks {
        for packet in &track.packets {
            times.push(track.clock.nanos(packet.pts));
            times.push(track.clock.nanos(packet.pts + i64::from(packet.duration)));
        }
    }
    (times.iter().max().unwrap() - times.iter().min().unwrap()) as f64 / 1e9
}

#[test]
fn a_stream_cut_at_any_packet_lasts_what_ffprobe_says() {
    const GOP_SECONDS: f64 = 0.6;
    let cases: usize = std::env::var("FRAMELANE_CASES").map_or(4, |cases| cases.parse().unwrap());
    let dir = tempfile::tempdir().unwrap();
    for (name, packet, table_packets, codecs) in [
        ("aac.ts", 188_usize, 3_usize, "-c:v libx264 -c:a aac"),
        ("ac3.ts", 188, 3, "-c:v mpeg2video -q:v 20 -c:a ac3"),
        (
            "mp2.mpg",
            2048,
            0,
            "-c:v mpeg2video -q:v 20 -c:a mp2 -f vob",
        ),
    ] {
        let options = format!(
            "testsrc2=32x160:r=10:d=4 -f lavfi -i sine=r=48000:d=4 -g 6 -b:a 64k -output_ts_offset 43000 {codecs}"
        );
        let bytes = generated_bytes(name, &options);
        // ffmpeg writes SDT, PAT and PMT between PES packets. A broadcast has them anywhere, as here at each cut.
        let tables = &bytes[..table_packets * packet];
        let whole = parsed(&bytes);
        // The rest has a keyframe.
        let cuts: usize = bytes.len() / packet / 2;
        for cut in 1..cuts {
            let rest = [tables, &bytes[cut * packet..]].concat();
            let contents = parsed(&rest);
            let label = format!("{name} from packet {cut}");
            assert!(
                seconds(&contents) < seconds(&whole) + GOP_SECONDS,
                "{label}"
            );
            let [found, expected] =
                [&contents, &whole].map(|one| &one.tracks[0].descriptions[0].codec);
            assert_eq!(found, expected, "{label}");
            if !cut.is_multiple_of(cuts.div_ceil(cases)) {
                continue;
            }
            let file = dir.path().join(format!("{cut}-{name}"));
            std::fs::write(&file, rest).unwrap();
            let query = ["-show_entries", "format=duration", "-of", "csv=p=0"];
            let printed = String::from_utf8(output_of("ffprobe", &query, &file)).unwrap();
            let expected: f64 = printed.trim().parse().unwrap();
            let info = engine().probe(&file).unwrap();
            let video_end = info.video.as_ref().unwrap().frames.end();
            let found = video_end.max(info.sounds[0].end) as f64 / 1e9;
            assert!(
                (found - expected).abs() <= GOP_SECONDS,
                "{label}: {found} s, not {expected} s"
            );
        }
    }
}

#[test]
fn mov_tables_may_count_frames_or_blocks() {
    let source = "sine=r=8000:d=1 -c:a";
    for codec in ["adpcm_ima_qt", "adpcm_ima_wav", "adpcm_ms"] {
        let contents = parsed(&generated_bytes("a.mov", &format!("{source} {codec}")));
        assert_eq!(contents.findings, [], "{codec}");
        assert!((1.0..1.1).contains(&seconds(&contents)), "{codec}");
    }
    for (codec, frame) in [("pcm_s16le", 2_u32), ("pcm_s24be", 3), ("pcm_alaw", 1)] {
        let mut bytes = generated_bytes("a.mov", &format!("{source} {codec}"));
        // The only chunk becomes 10 samples of 800 frames.
        for (name, offset, values) in [
            (b"stts", 12, [10, 800]),
            (b"stsz", 8, [800 * frame, 10]),
            (b"stsc", 12, [1, 10]),
        ] {
            let at = bytes.windows(4).rposition(|four| four == name).unwrap() + offset;
            bytes[at..at + 8].copy_from_slice(values.map(u32::to_be_bytes).as_flattened());
        }
        let contents = parsed(&bytes);
        let size: u32 = contents.tracks[0]
            .packets
            .iter()
            .map(|packet| packet.size)
            .sum();
        assert_eq!((seconds(&contents), size), (1.0, 8000 * frame), "{codec}");
    }
}

#[test]
fn a_concatenated_file_is_played_or_reported() {
    let fragmented = "-frag_duration 300000 -movflags empty_moov+default_base_moof";
    for (name, options, played) in [
        ("a.mp4", "", 1),
        ("a.mp4", "-movflags faststart", 1),
        ("a.mp4", fragmented, 1),
        ("a.aiff", "", 2),
    ] {
        let bytes = generated_bytes(name, &format!("sine=d=1 {options}"));
        let packets = parsed(&bytes).tracks[0].packets.len();
        let twice = parsed(&bytes.repeat(2));
        assert_eq!(
            twice.tracks[0].packets.len(),
            played * packets,
            "{name} {options}"
        );
        let warns = matches!(&twice.findings[..], [Finding::Damaged { what, .. }] if what.contains("second file"));
        assert_eq!(warns, played == 1, "{name} {options}");
    }
    // A live stream may repeat its initialisation segment.
    let bytes = generated_bytes("a.mp4", &format!("sine=d=1 {fragmented}"));
    let first = bytes.windows(4).position(|four| four == b"moof").unwrap() - 4;
    let last = bytes.windows(4).rposition(|four| four == b"moof").unwrap() - 4;
    let live = parsed(&[&bytes[..last], &bytes[..first], &bytes[last..]].concat());
    assert_eq!(live.findings, []);
    assert_eq!(seconds(&live), seconds(&parsed(&bytes)));
}

#[test]
fn an_id3_tag_before_a_container_is_skipped() {
    for name in ["a.wav", "a.aiff", "a.opus", "a.ts"] {
        let plain = generated_bytes(name, "sine=d=0.3");
        let tagged = [b"ID3\x04\0\0\0\0\x02\x01".as_slice(), &[0; 257], &plain].concat();
        let [plain, tagged] = [plain, tagged].map(|bytes| {
            let contents = parsed(&bytes);
            let summary = |packet: &Packet| (packet.pts, packet.size);
            let packets: Vec<_> = contents.tracks[0].packets.iter().map(summary).collect();
            (packets, contents.findings)
        });
        assert_eq!(tagged, plain, "{name}");
    }
}

#[test]
fn flac_of_32_bits_is_decoded_or_rejected_by_name() {
    // ffmpeg 5.1 cannot write it. One frame has 4096 constant samples at 8 kHz.
    let stream_info = b"\x10\x00\x10\x00\x00\x00\x00\x00\x00\x00\x01\xf4\x01\xf0\x00\x00\x10\x00";
    let frame = b"\xff\xf8\xc4\x0e\x00\x7a\x00\x40\x00\x00\x00\x21\x86";
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("a.flac");
    let parts: [&[u8]; 4] = [b"fLaC\x80\0\0\x22", stream_info, &[0; 16], frame];
    std::fs::write(&file, parts.concat()).unwrap();
    if let Err(MediaError::Unsupported(message)) = engine().probe(&file) {
        assert!(message.contains("32-bit FLAC"), "{message}");
    } else {
        let clips = vec![super::sound::whole(0, 48_000)];
        let heard = super::sound::heard(dir.path(), &[file], clips, 48_000, 1);
        assert!(heard.iter().any(|sample| *sample > 0.3));
    }
}

#[test]
fn bmp_and_ycbcr_tiff_have_their_colours() {
    let dir = tempfile::tempdir().unwrap();
    // Several strips, and sides that end inside a chroma block.
    let source = "color=0xc85028:132x132,format=rgb24,drawbox=64:64:68:68:0x2050c0:fill";
    for (name, format, options) in [
        ("a.bmp", "bgr24", ""),
        ("a.bmp", "bgra", ""),
        ("a.tiff", "yuv420p", ""),
        ("a.tiff", "yuv422p", "-compression_algo lzw"),
        ("a.tiff", "yuv444p", "-compression_algo raw"),
    ] {
        let options =
            format!("{source} -vf format={format},crop=131:129:0:0:exact=1 -frames:v 1 {options}");
        let file = generated(dir.path(), name, &options);
        assert!(
            probe_image(&file, 20_000, &TextEngine::new())
                .unwrap()
                .is_still(),
            "{format}"
        );
        assert!(
            probe_image(&file, 10_000, &TextEngine::new()).is_err(),
            "{format}"
        );
        let frame = decode_image(&file, 20_000).unwrap().frame;
        assert_eq!((frame.width, frame.height), (131, 129));
        let pixels = frame.planes[0].data.as_chunks::<4>().0;
        for (x, y) in [(0, 0), (130, 0), (0, 128), (56, 72), (72, 72), (130, 128)] {
            let expected = if x > 64 && y > 64 {
                [32, 80, 192, 255]
            } else {
                [200, 80, 40, 255]
            };
            let found: [u8; 4] = pixels[y * 131 + x];
            let is_close = found.iter().zip(expected).all(|(a, b)| a.abs_diff(b) <= 4);
            assert!(is_close, "{format} at {x}, {y}: {found:?}");
        }
    }
}

#[test]
fn a_grey_tiff_with_alpha_equals_its_png() {
    let dir = tempfile::tempdir().unwrap();
    for (format, compression) in [("ya8", "lzw"), ("ya16le", "raw")] {
        let source = format!(
            "testsrc=65x33,format=rgba,geq=r=X*3:g=X*3:b=X*3:a=Y*7,format=ya8 -frames:v 1 -vf format={format}"
        );
        let files = [
            generated(
                dir.path(),
                "a.tiff",
                &format!("{source} -compression_algo {compression}"),
            ),
            generated(dir.path(), "a.png", &source),
        ];
        probe_image(&files[0], 2000, &TextEngine::new()).unwrap_err();
        let [tiff, png] = files.map(|file| decode_image(&file, 20_000).unwrap().frame);
        let mut samples = tiff.planes[0].data.iter().zip(png.planes[0].data.iter());
        assert!(
            tiff.height == 33 && samples.all(|(a, b)| a.abs_diff(*b) <= 1),
            "{format}"
        );
    }
}
