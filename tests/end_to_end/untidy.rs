//! Files as tools save them, and warnings as users receive them.

use std::io::Write as _;
use std::path::Path;
use std::process::Output;

use anyhow::Result;
use base64::Engine as _;
use serde_json::{Value, json};

use crate::support::clips::{ffmpeg, output_of};
use crate::support::server::{node, shared_turn};

fn run(command: &str, directory: &Path, composition: &[u8], output: &str) -> Result<Output> {
    std::fs::write(directory.join("c.json"), composition)?;
    let mut framelane = crate::support::server::cli();
    framelane
        .args([command, "c.json", "-o", output])
        .current_dir(directory);
    Ok(framelane.env("FRAMELANE__RENDER__SLOTS", "1").output()?)
}

fn stderr(output: &Output) -> String {
    String::from_utf8_lossy(&output.stderr).into_owned()
}

fn gzip(content: &[u8]) -> Result<Vec<u8>> {
    let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    encoder.write_all(content)?;
    Ok(encoder.finish()?)
}

const RED: &str = "<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 1 1'><path d='M0 0h1v1H0z' fill='red'/></svg>";

#[test]
fn windows_compositions_with_svgz_and_ass_render_to_stdout() -> Result<()> {
    let directory = tempfile::tempdir()?;
    let directory = directory.path();
    std::fs::write(directory.join("é.svgz"), gzip(RED.as_bytes())?)?;
    let ass = "[Script Info]\r\n\r\n[V4+ Styles]\r\nStyle: Default,Arial,20\r\n\r\n[Events]\r\n\
        Format: Layer, Start, End, Style, Text\r\nDialogue: 0,0:00:00.00,0:00:01.00,Default,{\\b1}I\r\n";
    std::fs::write(directory.join("a.ass"), ass)?;
    let text = json!({"width": 64, "height": 64, "output_format": "png", "encoding": {"at": 0}, "elements": [
        {"type": "image", "id": "a", "source_url": "é.svgz", "duration": 1},
        {"type": "text", "captions_url": "a.ass", "font_size": 48, "font_weight": 900},
    ]});
    let marked = format!("\u{feff}{text}\r\n");
    let utf16: Vec<u8> = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
    for (command, bytes) in [("render", utf16), ("preview", marked.into_bytes())] {
        let output = run(command, directory, &bytes, "-")?;
        assert!(
            stderr(&output).contains("warning: elements[1].captions_url: "),
            "{output:?}"
        );
        let frame = image::load_from_memory(&output.stdout)?.to_rgb8();
        assert_eq!(
            [frame[(2, 2)].0, frame[(32, 32)].0],
            [[255, 0, 0], [255; 3]]
        );
    }
    Ok(())
}

#[test]
fn errors_name_raw_pcm_lottie_and_an_oversized_svgz() -> Result<()> {
    let directory = tempfile::tempdir()?;
    let directory = directory.path();
    ffmpeg(
        &["-f", "lavfi", "-i", "sine=r=24000:d=1", "-f", "s16le"],
        &[],
        &directory.join("voice.wav"),
    );
    std::fs::write(
        directory.join("a.json"),
        r#"{"v":"5.7.4","fr":30,"ip":0,"op":60,"layers":[]}"#,
    )?;
    let padded = [RED.as_bytes(), &vec![b' '; 32 << 20]].concat();
    std::fs::write(directory.join("a.svgz"), gzip(&padded)?)?;
    for (kind, file, message) in [
        ("audio", "voice.wav", "raw PCM"),
        ("image", "a.json", "Lottie"),
        ("image", "a.svgz", "larger than the limit"),
    ] {
        let composition =
            json!({"elements": [{"type": kind, "id": "a", "source_url": file, "duration": 1}]});
        let output = run(
            "render",
            directory,
            composition.to_string().as_bytes(),
            "out.mp4",
        )?;
        let error = stderr(&output);
        assert!(
            !output.status.success() && error.contains(message) && error.contains("elements[0]"),
            "{error}"
        );
    }
    Ok(())
}

#[test]
fn silent_audio_adds_a_track_of_the_videos_length() -> Result<()> {
    let directory = tempfile::tempdir()?;
    for (name, silent_audio, samples) in [
        ("a.mp4", true, 48_000),
        ("a.webm", true, 48_000),
        ("a.gif", true, 0),
        ("b.mp4", false, 0),
    ] {
        let composition = json!({"width": 64, "height": 64, "duration": 1, "encoding": {"silent_audio": silent_audio}});
        let output = run(
            "render",
            directory.path(),
            composition.to_string().as_bytes(),
            name,
        )?;
        assert!(output.status.success(), "{output:?}");
        let arguments = [
            "-v",
            "error",
            "-select_streams",
            "a",
            "-show_entries",
            "frame=nb_samples",
            "-of",
            "default=nw=1:nk=1",
        ];
        let frames = String::from_utf8(output_of(
            "ffprobe",
            &arguments,
            &directory.path().join(name),
        ))?;
        let decoded: usize = frames.lines().flat_map(str::parse::<usize>).sum();
        assert!(
            (samples..samples + 1024).contains(&decoded),
            "{name}: {decoded}"
        );
    }
    Ok(())
}

#[tokio::test]
async fn warnings_arrive_with_their_message() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    for (name, signal) in [
        ("quiet.wav", "0.003*sin(999*t)"),
        ("noisy.wav", "0.05*sin(999*t)"),
        ("offset.wav", "0.2+0.3*sin(999*t)*gt(t\\,1)"),
    ] {
        ffmpeg(
            &["-f", "lavfi", "-i", &format!("aevalsrc={signal}:d=6")],
            &[],
            &bench.file(name),
        );
    }
    ffmpeg(
        &["-f", "lavfi", "-i", "sine=1000:d=1.2"],
        &[],
        &bench.file("bleep.wav"),
    );
    let (origin, node) = (bench.origin().await?, node().slots(1).start().await?);
    let api = node.api()?;
    for (voice, threshold, expected) in [
        ("quiet.wav", -40, Some("never ducks")),
        ("quiet.wav", -40, Some("never ducks")), // From the cache.
        ("noisy.wav", -40, Some("always ducks")),
        ("noisy.wav", -20, Some("never ducks")),
        ("offset.wav", -40, None),
        ("bleep.wav", -40, None),
    ] {
        let composition = json!({"output_format": "wav", "elements": [
            {"type": "audio", "id": "voice", "source_url": origin.url(voice)},
            {"type": "audio", "source_url": origin.url("noisy.wav"), "duck": {"under": ["voice"], "threshold": threshold}},
        ]});
        let warnings = &bench.rendered(&api, &composition).await?.render["warnings"];
        let found = warnings[0]["message"]
            .as_str()
            .and_then(|message| message.split(':').next());
        assert_eq!(found, expected, "{voice}: {warnings}");
        assert!(expected.is_none() || warnings[0]["path"] == "elements[1].duck");
        assert!(expected.is_none() || warnings[0]["code"] == "duck_ineffective");
    }

    let body = json!({"width": 64, "height": 64, "at": 0, "elements": [
        {"type": "text", "text": "a", "duration": 1, "font_family": "Absent", "font_size": 8, "opacity": 0.8},
    ]});
    let client = reqwest::Client::builder().no_proxy().build()?;
    let preview = |accept| {
        client
            .post(format!("{}/v1/preview", api.edge()))
            .header("accept", accept)
            .json(&body)
            .send()
    };
    let image = preview("application/json, text/plain, */*")
        .await?
        .bytes()
        .await?;
    let wrapped: Value = preview("application/json").await?.json().await?;
    let encoded = wrapped["image"].as_str().unwrap_or_default();
    assert_eq!(
        base64::engine::general_purpose::STANDARD.decode(encoded)?,
        image
    );
    let warnings = chaos::api::list(&wrapped["warnings"]);
    let codes: Vec<_> = warnings.iter().map(|warning| &warning["code"]).collect();
    assert_eq!(codes, ["unit_mistaken", "font_not_installed"]);
    assert!(warnings[1]["message"].to_string().contains("Absent"));
    Ok(())
}

#[tokio::test]
async fn hdr_video_is_reported_as_tone_mapped() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    let origin = bench.origin().await?;
    let node = node().slots(1).start().await?;
    let api = node.api()?;
    for (transfer, expected) in [
        ("smpte2084", true),
        ("arib-std-b67", true),
        ("bt709", false),
    ] {
        let name = format!("{transfer}.mp4");
        let file = bench.file(&name);
        let arguments = format!(
            "-f lavfi -i color=gray:s=64x64:d=0.2 -pix_fmt yuv420p10le -c:v libx264 \
             -x264-params colorprim=bt2020:colormatrix=bt2020nc:transfer={transfer}"
        );
        ffmpeg(&Vec::from_iter(arguments.split(' ')), &[], &file);
        let streams = String::from_utf8(output_of("ffprobe", &["-show_streams"], &file))?;
        assert!(
            streams.contains(&format!("color_transfer={transfer}")),
            "{streams}"
        );
        let composition = json!({"width": 64, "height": 64, "elements": [
            {"type": "video", "source_url": origin.url(&name)},
        ]});
        let rendered = bench.rendered(&api, &composition).await?;
        let warnings = chaos::api::list(&rendered.render["warnings"]);
        let is_reported = warnings.iter().any(|one| one["code"] == "tone_mapped");
        assert_eq!(is_reported, expected, "{transfer}: {warnings:?}");
    }
    Ok(())
}
