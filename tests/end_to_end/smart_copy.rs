//! Segments that are not simply encoded: copied GOPs, conformed frames, skip frames and duplicates.

use std::path::Path;

use anyhow::Result;
use chaos::claim::Bench;
use chaos::fixture;
use chaos::measure::pictures::mean_distance;
use chaos::measure::probe::{packets, stream_digests};
use chaos::measure::{run, sound};
use serde_json::{Value, json};

use super::observe::metric;
use crate::support::server::{node, shared_turn};

const FRAME_BYTES: usize = 320 * 180 * 3 / 2;
const BT709: &str = "-colorspace bt709 -color_range tv";

async fn command(line: &str) -> Result<Vec<u8>> {
    let (program, arguments) = line.split_once(' ').unwrap_or_default();
    run(program, arguments.split_whitespace()).await
}

/// Four seconds with a keyframe every 20 frames. No two frames are alike.
pub(super) async fn source(bench: &Bench, name: &str, options: &str) -> Result<()> {
    let inputs = "-f lavfi -i testsrc2=320x180:30:4,hue=h=n*40 -f lavfi -i anoisesrc=d=4:a=0.2:c=brown:r=48000";
    let file = bench.file(name);
    let arguments = format!(
        "-v error -y {inputs} -ac 2 -aac_pns 0 -c:v libx264 -g 20 -sc_threshold 0 {BT709} {options}"
    );
    fixture::write(arguments.split_whitespace().chain(file.to_str())).await
}

pub(super) async fn decoded(file: &Path, input_options: &str) -> Result<Vec<Vec<u8>>> {
    let line = format!(
        "ffmpeg -v error -xerror -err_detect explode {input_options} -i {} -fps_mode passthrough -f rawvideo -",
        file.display()
    );
    Ok(command(&line)
        .await?
        .chunks(FRAME_BYTES)
        .map(<[u8]>::to_vec)
        .collect())
}

/// The frames of an output, which are the same in `GStreamer`, after a seek, and after a remux to Annex B.
pub(super) async fn frames(file: &Path) -> Result<Vec<Vec<u8>>> {
    let (path, remuxed) = (file.display(), file.with_extension("ts"));
    let all = decoded(file, "").await?;
    let gstreamer = command(&format!("gst-launch-1.0 -q filesrc location={path} ! qtdemux ! avdec_h264 ! video/x-raw,format=I420 ! fdsink")).await?;
    command(&format!(
        "ffmpeg -v error -y -i {path} -c copy {}",
        remuxed.display()
    ))
    .await?;
    assert!(gstreamer == all.concat(), "GStreamer");
    assert!(decoded(&remuxed, "").await? == all, "remuxed");
    assert!(
        decoded(file, "-ss 1.49").await? == all[45..],
        "after a seek"
    );
    assert!(packets(file, "v").await?.constant_step().is_some());
    Ok(all)
}

/// Source frames 15 to 109, with a title over 45 to 47.
fn trim(url: &str) -> Value {
    json!({"width": 320, "height": 180, "encoding": {"smart_copy": true}, "elements": [
        {"type": "video", "source_url": url, "in_point": 0.5, "duration": 95.0 / 30.0},
        {"type": "text", "text": ".", "time": 1, "duration": 0.1, "font_size": 12, "z_index": 1},
    ]})
}

#[tokio::test]
async fn copied_gops_and_conformed_frames_decode_correctly() -> Result<()> {
    let turn = shared_turn().await?;
    let (bench, origin) = (&turn.bench, turn.bench.origin().await?);
    let server = node().with("RENDER__ENCODER_THREADS", &2).start().await?;
    let (openh264, raw) = (bench.file("openh264.mp4"), bench.file("raw.mp4"));
    source(bench, "raw.mp4", "").await?;
    let encode = "qtdemux ! avdec_h264 ! openh264enc gop-size=20 scene-change-detection=false bitrate=900000 ! h264parse ! mp4mux";
    command(&format!(
        "gst-launch-1.0 -q filesrc location={} ! {encode} ! filesink location={}",
        raw.display(),
        openh264.display()
    ))
    .await?;
    for (name, options, speed) in [
        ("high.mp4", Some("-refs 5"), "slow"),
        ("baseline.mp4", Some("-profile:v baseline"), "medium"),
        ("cavlc.mov", Some("-profile:v main -coder 0"), "veryfast"),
        (
            "matrices.mkv",
            Some("-x264-params cqm=jvt:constrained-intra=1:chroma-qp-offset=3:slices=3"),
            "ultrafast",
        ),
        (
            "stream.ts",
            Some("-x264-params nal-hrd=vbr -maxrate 2M -bufsize 2M -an"),
            "veryfast",
        ),
        ("openh264.mp4", None, "veryfast"),
        // Level 1 allows 99 macroblocks, and the frames have 240.
        (
            "understated.mp4",
            Some("-bsf:v h264_metadata=level=1"),
            "veryfast",
        ),
    ] {
        if let Some(options) = options {
            source(bench, name, options).await?;
        }
        let mut composition = trim(&origin.url(name));
        composition["encoding"]["speed"] = speed.into();
        let made = bench.rendered(&server.api()?, &composition).await?;
        assert_eq!(
            made.render["timing"]["frames_copied"], 60,
            "{name}: {}",
            made.render["warnings"]
        );
        let (output, original) = (
            frames(&made.file).await?,
            decoded(&bench.file(name), "").await?,
        );
        // Matroska has no edit list, so its video starts after the audio's priming.
        let first = original
            .iter()
            .position(|frame| *frame == output[10])
            .unwrap()
            - 10;
        assert!(first == 15 || name.ends_with("mkv"), "{name}");
        assert_eq!(output.len(), 95);
        for (index, (ours, theirs)) in (first..).zip(output.iter().zip(&original[first..])) {
            assert_eq!(
                ours == theirs,
                matches!(index / 20, 1 | 3 | 4),
                "{name}, frame {index}"
            );
            assert!(mean_distance(ours, theirs) < 3.0, "{name}, frame {index}");
        }
    }
    Ok(())
}

#[tokio::test]
async fn unprocessed_aac_is_copied_to_the_sample() -> Result<()> {
    let turn = shared_turn().await?;
    let (bench, origin, server) = (
        &turn.bench,
        turn.bench.origin().await?,
        node().start().await?,
    );
    source(bench, "a.mp4", "").await?;
    source(bench, "short.mp4", "-af atrim=end=3").await?;
    for (name, in_point, field, value, is_copied) in [
        ("a.mp4", 0.5, "volume", 100, true),
        ("a.mp4", 0.0, "volume", 100, true),
        ("short.mp4", 0.5, "volume", 100, true),
        ("a.mp4", 0.5, "gain_db", 1, false),
        ("a.mp4", 0.5, "denoise", 100, false),
        ("a.mp4", 0.5, "fade_out_duration", 1, false),
    ] {
        let mut composition = trim(&origin.url(name));
        composition["elements"][0]["in_point"] = in_point.into();
        composition["elements"][0][field] = value.into();
        let made = bench.rendered(&server.api()?, &composition).await?;
        let (output, original) = (
            sound::decode(&made.file).await?,
            sound::decode(&bench.file(name)).await?,
        );
        let (original, length) = (
            &original[if in_point > 0.0 { 24_000 } else { 0 }..],
            95 * 1600,
        );
        let error = output
            .iter()
            .zip(original)
            .take(length)
            .map(|(ours, theirs)| (ours - theirs).abs())
            .fold(0.0, f32::max);
        assert_eq!(
            error < 1e-6,
            is_copied,
            "{name} from {in_point} with {field}: {error}"
        );
        assert!(
            (length..length + 1024).contains(&output.len()),
            "{}",
            output.len()
        );
        assert!(
            output
                .iter()
                .skip(original.len() + 1024)
                .all(|sample| *sample == 0.0)
        );
    }
    Ok(())
}

#[tokio::test]
async fn aac_is_copied_without_any_video() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    let origin = bench.origin().await?;
    let server = node().start().await?;
    source(bench, "48000.mp4", "").await?;
    source(bench, "44100.mp4", "-ar 44100").await?;
    let original = sound::decode(&bench.file("48000.mp4")).await?;
    for (name, format, is_copied) in [
        ("48000.mp4", "mp4", true),
        ("48000.mp4", "m4a", true),
        ("48000.mp4", "webm", false),
        ("44100.mp4", "mp4", false),
    ] {
        let composition = json!({"width": 64, "height": 36, "output_format": format, "encoding": {"smart_copy": true},
            "elements": [{"type": "audio", "source_url": origin.url(name), "in_point": 0.5, "out_point": 2.5}]});
        let made = bench.rendered(&server.api()?, &composition).await?;
        let output = sound::decode(&made.file).await?;
        assert!((96_000..97_024).contains(&output.len()), "{format}");
        let mut pairs = output.iter().zip(&original[24_000..120_000]);
        assert_eq!(
            pairs.all(|(own, source)| (own - source).abs() < 1e-6),
            is_copied,
            "{name} as {format}"
        );
        let warnings = made.render["warnings"].to_string();
        assert_eq!(
            warnings.contains("smart_copy_unused"),
            !is_copied,
            "{warnings}"
        );
    }
    Ok(())
}

#[tokio::test]
async fn what_does_not_qualify_renders_normally_with_a_warning() -> Result<()> {
    let turn = shared_turn().await?;
    let (bench, origin, server) = (
        &turn.bench,
        turn.bench.origin().await?,
        node().start().await?,
    );
    for (name, options) in [
        ("a.mp4", ""),
        ("open.mp4", "-x264-params open-gop=1:b-adapt=0"),
        ("full.mp4", "-color_range pc"),
        ("deep.mp4", "-pix_fmt yuv420p10le -flags +ildct"),
        ("601.mp4", "-colorspace smpte170m"),
        ("25.mp4", "-r 25 -s 160x90"),
    ] {
        source(bench, name, &format!("-preset superfast -an {options}")).await?;
    }
    let changed = [
        "flip_horizontal",
        "contrast",
        "border_radius",
        "crop_left",
        "opacity",
        "speed",
        "x",
        "width",
        "z_rotation",
    ];
    let values = [
        json!(true),
        json!(5),
        json!(8),
        json!(0.1),
        json!(90),
        json!(1.1),
        json!("51%"),
        json!("90%"),
        json!(180),
    ];
    let changed = changed
        .into_iter()
        .zip(values)
        .map(|(field, value)| ("a.mp4", "/elements/0", field, value, "no whole GOP"));
    for (name, pointer, field, value, reason) in changed.chain([
        ("open.mp4", "", "metadata", json!({}), "GOPs are open"),
        ("full.mp4", "", "metadata", json!({}), "is full-range"),
        (
            "deep.mp4",
            "",
            "metadata",
            json!({}),
            "is interlaced and is 10-bit",
        ),
        ("601.mp4", "", "metadata", json!({}), "matrix bt601"),
        (
            "25.mp4",
            "",
            "metadata",
            json!({}),
            "set `width` to 160, `height` to 90, `frame_rate` to 25",
        ),
        (
            "a.mp4",
            "",
            "render_scale",
            json!(0.5),
            "`render_scale` to 1",
        ),
        ("a.mp4", "", "output_format", json!("png"), "not H.264"),
        (
            "a.mp4",
            "/encoding",
            "keyframe_interval",
            json!(9),
            "remove `keyframe_interval`",
        ),
    ]) {
        let mut composition = trim(&origin.url(name));
        composition["elements"][0]["duration"] = 1.into();
        composition["elements"].as_array_mut().unwrap().pop();
        composition.pointer_mut(pointer).unwrap()[field] = value;
        let made = bench.rendered(&server.api()?, &composition).await?;
        let warning = made.render["warnings"]
            .as_array()
            .unwrap()
            .iter()
            .find(|warning| warning["code"] == "smart_copy_unused");
        assert!(
            warning.is_some_and(|warning| warning["message"].as_str().unwrap().contains(reason)),
            "{name} with {field}: {}",
            made.render
        );
        assert_eq!(made.render["timing"]["frames_copied"], 0);
        if name == "open.mp4" {
            composition["encoding"] = json!({});
            let normal = bench.rendered(&server.api()?, &composition).await?;
            assert_eq!(
                stream_digests(&made.file).await?,
                stream_digests(&normal.file).await?
            );
        }
    }
    Ok(())
}

#[tokio::test]
async fn repeated_frames_are_skipped_and_equal_segments_are_encoded_once() -> Result<()> {
    let turn = shared_turn().await?;
    let (bench, origin, server) = (
        &turn.bench,
        turn.bench.origin().await?,
        node().segment_frames(30).start().await?,
    );
    source(bench, "a.mp4", "-an -g 30").await?;
    let mut composition = json!({"width": 320, "height": 180, "elements": [
        {"type": "video", "source_url": origin.url("a.mp4"), "duration": 1},
        {"type": "video", "source_url": origin.url("a.mp4"), "time": 1, "duration": 4, "freeze_at": 2},
        {"type": "text", "text": "Caption", "time": 1.3, "duration": 0.4, "z_index": 1},
    ]});
    let mut painted = 0;
    for encoding in [
        json!({}),
        json!({"rate_control": "crf"}),
        json!({"speed": "ultrafast"}),
        json!({"speed": "slow", "quality": "high"}),
        json!({"smart_copy": true}),
        json!({"crf": 20}),
    ] {
        composition["encoding"] = encoding.clone();
        let output = frames(&bench.rendered(&server.api()?, &composition).await?.file).await?;
        let changes: Vec<usize> = (31..150)
            .filter(|frame| frame % 30 > 0 && output[*frame] != output[frame - 1])
            .collect();
        assert_eq!(
            changes == [39, 51],
            encoding["crf"].is_null(),
            "{encoding}: {changes:?}"
        );
        let still = &decoded(&bench.file("a.mp4"), "").await?[60];
        assert!(
            output[51..]
                .iter()
                .all(|frame| mean_distance(frame, still) < 2.0),
            "{encoding}"
        );
        let before = std::mem::replace(
            &mut painted,
            metric(&server, r#"frames_total{path="same"}"#).await?,
        );
        assert!(
            (55..60).contains(&(painted - before)),
            "two of four static segments are rendered: {}",
            painted - before
        );
    }
    Ok(())
}

/// One second of each of two clips, or all of them.
fn join([first, second]: [String; 2], duration: Option<u32>) -> Value {
    json!({"format_source": "a", "encoding": {"smart_copy": true}, "elements": [
        {"type": "video", "id": "a", "source_url": first, "duration": duration},
        {"type": "video", "source_url": second, "time": {"after": "a"}, "duration": duration}]})
}

#[tokio::test]
async fn generated_clips_are_joined_with_their_colours_or_say_why_not() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    let origin = bench.origin().await?;
    let server = node().start().await?;
    let api = server.api()?;
    for (name, options) in [("a.mp4", ""), ("crf.mp4", "-crf 10 -t 1")] {
        source(bench, name, &format!("-an -g 250 -b_strategy 0 {options}")).await?;
    }
    crate::support::clips::ffmpeg(
        &["-f", "lavfi", "-i", "testsrc2=320x180:30:1"],
        &[],
        &bench.file("sd.mp4"),
    );
    // Every fourth frame is a P-frame, so a single frame of each clip remains.
    let made = bench
        .rendered(
            &api,
            &join([origin.url("a.mp4"), origin.url("a.mp4")], Some(1)),
        )
        .await?;
    assert_eq!(made.render["timing"]["frames_copied"], 58);
    let original = decoded(&bench.file("a.mp4"), "").await?;
    for clip in frames(&made.file).await?.chunks(30) {
        assert!(clip[..29] == original[..29]);
        assert!(mean_distance(&clip[29], &original[29]) < 3.0);
    }

    let made = bench
        .rendered(
            &api,
            &join([origin.url("sd.mp4"), origin.url("sd.mp4")], None),
        )
        .await?;
    let rgb = async |file: &Path| {
        command(&format!(
            "ffmpeg -v error -i {} -pix_fmt rgb24 -f rawvideo -",
            file.display()
        ))
        .await
    };
    assert!(rgb(&made.file).await? == rgb(&bench.file("sd.mp4")).await?.repeat(2));
    assert!(
        std::fs::read(&made.file)?
            .windows(10)
            .any(|tags| tags.starts_with(b"nclx") && tags[9] == 6)
    );

    for (second, reason) in [("sd.mp4", "matrix bt601"), ("crf.mp4", "PPS differs")] {
        let render = &bench
            .rendered(&api, &join([origin.url("a.mp4"), origin.url(second)], None))
            .await?
            .render;
        assert_eq!(render["timing"]["frames_copied"], 120);
        assert_eq!(render["warnings"][0]["path"], "elements[1]");
        assert!(render["warnings"].to_string().contains(reason), "{render}");
    }
    Ok(())
}

#[tokio::test]
async fn the_thumbnail_of_a_bt601_copy_has_the_colours_that_ffmpeg_decodes() -> Result<()> {
    let turn = shared_turn().await?;
    let (bench, origin) = (&turn.bench, turn.bench.origin().await?);
    let server = node().start().await?;
    let api = server.api()?;
    source(
        bench,
        "green.mp4",
        "-colorspace smpte170m -vf drawbox=c=0x20d030:t=fill",
    )
    .await?;
    let composition = json!({"width": 320, "height": 180, "encoding": {"smart_copy": true},
        "elements": [{"type": "video", "source_url": origin.url("green.mp4")}]});
    let made = bench.rendered(&api, &composition).await?;
    assert_eq!(made.render["timing"]["frames_copied"], 120);
    let url = made.render["output"]["thumbnail_url"].as_str().unwrap();
    let thumbnail = image::load_from_memory(&api.bytes(url).await?)?.into_rgb8();
    let file = made.file.display();
    let expected = command(&format!(
        "ffmpeg -v error -i {file} -frames:v 1 -pix_fmt rgb24 -f rawvideo -"
    ))
    .await?;
    let distance = mean_distance(&thumbnail, &expected);
    assert!(distance < 3.0, "{distance}");
    Ok(())
}
