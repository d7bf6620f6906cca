//! Right requests and their nearest wrong ones, with real media.

use std::fs;

use anyhow::{Result, ensure};
use chaos::claim::Bench;
use chaos::measure::probe::probe;
use chaos::measure::run;
use serde_json::{Value, json};

use super::wrong_outputs::{composition, failure, lumas, make};
use crate::support::server::{node, shared_turn};

const NOISE: &str = "-f lavfi -i color=gray:160x90:10:4,noise=alls=60:allf=t";

/// Writes `name` from the bytes of `original`.
fn derive(
    bench: &Bench,
    original: &str,
    name: &str,
    edit: impl FnOnce(&mut Vec<u8>),
) -> Result<()> {
    let mut bytes = fs::read(bench.file(original))?;
    edit(&mut bytes);
    Ok(fs::write(bench.file(name), bytes)?)
}

async fn make_sources(bench: &Bench) -> Result<()> {
    let clip = |seconds: u8, audio: &str| {
        format!(
            "-f lavfi -i color=white:320x180:10 -f lavfi -i {audio} -t {seconds} -pix_fmt yuv420p"
        )
    };
    let dash = format!(
        "{NOISE} -pix_fmt yuv420p -g 5 -movflags frag_keyframe+empty_moov+default_base_moof+global_sidx"
    );
    for (name, arguments) in [
        ("interview.mp4", &*clip(2, "sine")),
        ("silent.mp4", &clip(1, "anullsrc")),
        ("loud.mp4", &clip(1, "sine")),
        ("tone.wav", "-f lavfi -i sine=d=5 -fflags +bitexact"),
        (
            "screenshot.png",
            "-f lavfi -i color=white:320x180 -frames:v 1 -pix_fmt rgba",
        ),
        ("noise.png", &format!("{NOISE} -frames:v 1")),
        ("noise.gif", NOISE),
        ("noise.webp", NOISE),
        ("noise.mp4", &dash),
    ] {
        make(bench, name, arguments).await?;
    }
    for name in ["noise.png", "noise.gif", "noise.webp", "noise.mp4"] {
        derive(bench, name, &format!("half-{name}"), |bytes| {
            bytes.truncate(bytes.len() / 2);
        })?;
    }
    derive(bench, "noise.png", "endless.png", |bytes| {
        bytes.truncate(bytes.len() - 12);
    })?;
    derive(bench, "noise.gif", "endless.gif", |bytes| {
        bytes.truncate(bytes.len() - 1);
    })?;
    // `sox` states the second size when it resamples a pipe from 44.1 to 16 kHz.
    for size in [2_000_000_000_u32, 0x5ce1_3bca, 100 << 20] {
        derive(bench, "tone.wav", &format!("{size}.wav"), |bytes| {
            assert_eq!(&bytes[36..40], b"data");
            bytes[4..8].copy_from_slice(&(size + 36).to_le_bytes());
            bytes[40..44].copy_from_slice(&size.to_le_bytes());
        })?;
    }
    let label = r#"<foreignObject width="90" height="40"><div xmlns="http://www.w3.org/1999/xhtml">Start</div></foreignObject>"#;
    let svg = |inside: &str| {
        format!(r#"<svg xmlns="http://www.w3.org/2000/svg" width="90" height="40">{inside}</svg>"#)
    };
    fs::write(bench.file("html.svg"), svg(label))?;
    fs::write(
        bench.file("fallback.svg"),
        svg(&format!(
            r#"<switch>{label}<text y="20">Start</text></switch>"#
        )),
    )?;
    fs::write(bench.file("empty.vtt"), "WEBVTT\n")?;
    fs::write(
        bench.file("cue.vtt"),
        "WEBVTT\n\n00:00.000 --> 00:01.000\nHi\n",
    )?;
    Ok(())
}

fn with(mut object: Value, fields: &Value) -> Value {
    for (name, value) in fields.as_object().unwrap() {
        object[name] = value.clone();
    }
    object
}

#[tokio::test]
async fn a_right_request_completes_and_its_neighbour_fails() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    make_sources(bench).await?;
    let (origin, server) = (bench.origin().await?, node().start().await?);
    let api = server.api()?;
    let source = |kind: &str, name: &str| json!({"type": kind, "source_url": origin.url(name)});
    let image = |name: &str| with(source("image", name), &json!({"duration": 0.2}));
    let text = |words: &str| json!([{"type": "text", "text": words, "duration": 0.2}]);
    let captions =
        |name: &str| json!([{"type": "text", "captions_url": origin.url(name), "duration": 1}]);
    let qr = |fill: &str| json!([{"type": "shape", "qr": "A", "width": 150, "height": 150, "fill": fill, "duration": 0.2}]);
    let b_roll = |name| json!([source("video", name), source("video", "interview.mp4")]);
    let bar =
        json!({"type": "shape", "shape": "rectangle", "width": 90, "height": 20, "duration": 0.2});
    let fitted = |fade: f64| {
        json!([with(
            source("audio", "tone.wav"),
            &json!({"duration": 1, "fit_speed": {}, "fade_out_duration": fade})
        )])
    };
    let cut = |end: u32| {
        json!([with(
            source("video", "loud.mp4"),
            &json!({"remove": [{"start": 60, "end": end}]})
        )])
    };
    let wav = |size: u32| json!([source("audio", &format!("{size}.wav"))]);
    let video = |name| json!([source("video", name)]);
    for (right, wrong, code) in [
        (b_roll("silent.mp4"), b_roll("loud.mp4"), "clips_overlap"),
        (
            json!([bar, image("screenshot.png")]),
            json!([image("screenshot.png"), bar]),
            "element_covered",
        ),
        (fitted(0.8), fitted(0.1), "speech_cut_off"),
        (cut(9999), cut(90), "cuts_after_end"),
        (wav(2_000_000_000), wav(100 << 20), "source_incomplete"),
        (wav(0x5ce1_3bca), wav(100 << 20), "source_incomplete"),
        (
            json!([image("endless.png")]),
            json!([image("half-noise.png")]),
            "invalid_source",
        ),
        (
            json!([image("endless.gif")]),
            json!([image("half-noise.gif")]),
            "image_incomplete",
        ),
        (
            json!([image("noise.webp")]),
            json!([image("half-noise.webp")]),
            "image_incomplete",
        ),
        (
            video("noise.mp4"),
            video("half-noise.mp4"),
            "source_incomplete",
        ),
        (
            json!([image("fallback.svg")]),
            json!([image("html.svg")]),
            "svg_labels_missing",
        ),
        (text("𓆩Ana𓆪"), text("𓆩𓆪"), "glyph_unavailable"),
        (text("5 €"), text("5 \u{1e2ff}"), "glyph_unavailable"),
        (qr("#aaaaaa"), qr("white"), "qr_unreadable"),
        (captions("cue.vtt"), captions("empty.vtt"), "cues_missing"),
    ] {
        assert_eq!(
            failure(&api, &composition(right.clone())).await?,
            Value::Null,
            "{right}"
        );
        let mut wrong = composition(wrong);
        assert_eq!(failure(&api, &wrong).await?, code, "{wrong}");
        if ["cues_missing", "svg_labels_missing"].contains(&code) {
            wrong["allow"] = json!([code]);
            assert_eq!(failure(&api, &wrong).await?, Value::Null, "{wrong}");
        }
    }
    Ok(())
}

#[tokio::test]
async fn masks_trims_and_long_texts_show_what_was_meant() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    make(
        bench,
        "black.png",
        "-f lavfi -i color=black:320x180 -frames:v 1",
    )
    .await?;
    make(
        bench,
        "matte.mp4",
        "-f lavfi -i color=white:160x180:10:1,pad=320:180 -pix_fmt yuv420p",
    )
    .await?;
    make(bench, "tone.wav", "-f lavfi -i sine=d=1").await?;
    let (origin, server) = (bench.origin().await?, node().start().await?);
    let api = server.api()?;
    let card = json!({"type": "shape", "shape": "rectangle", "duration": 1, "mask": "mask"});
    let mask = |name| json!({"type": "media", "id": "mask", "source_url": origin.url(name), "duration": 1});
    let trimmed = json!({"type": "audio", "source_url": origin.url("tone.wav"), "out_point": 7});
    for (elements, luma) in [
        (json!([card, mask("black.png")]), 255),
        (json!([card, mask("matte.mp4")]), 128),
        (json!([trimmed]), 0),
    ] {
        let request = composition(elements);
        let rendered = bench.rendered(&api, &request).await?;
        assert_eq!(rendered.render["warnings"], json!([]), "{request}");
        let lumas = lumas(&rendered.file).await?;
        ensure!(
            lumas.len() == 10 && lumas.iter().all(|one| one.abs_diff(luma) < 6),
            "{request}: {lumas:?}"
        );
    }

    let text = |words: &str, size: u8| json!({"type": "text", "text": words, "font_size": size, "duration": 1});
    let boxed =
        |text: Value| json!({"type": "box", "padding": 8, "duration": 1, "elements": [text]});
    for element in [
        text(&"Ägypsy\n".repeat(7)[..55], 40),
        text(&"gypsy\n".repeat(5)[..29], 33),
        boxed(text("Internationalisierungsstrategien", 28)),
        boxed(text(
            &"The results exceeded every expectation. ".repeat(4),
            28,
        )),
    ] {
        let request = with(
            composition(json!([element])),
            &json!({"output_format": "png"}),
        );
        let file = &bench.rendered(&api, &request).await?.file;
        let frame = image::load_from_memory(&fs::read(file)?)?.into_luma8();
        let mut lit = frame
            .enumerate_pixels()
            .filter(|(.., pixel)| pixel[0] > 0)
            .peekable();
        ensure!(lit.peek().is_some(), "{request}");
        ensure!(
            lit.all(|(x, y, _)| (2..318).contains(&x) && (2..178).contains(&y)),
            "{request}"
        );
    }
    Ok(())
}

#[tokio::test]
async fn a_profile_decides_the_stream() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    make(
        bench,
        "clip.mp4",
        "-f lavfi -i testsrc2=320x180:10:2 -pix_fmt yuv420p",
    )
    .await?;
    let (origin, server) = (bench.origin().await?, node().start().await?);
    let api = server.api()?;
    let request = composition(json!([
        {"type": "video", "source_url": origin.url("clip.mp4")},
        {"type": "text", "text": "End", "time": 2, "duration": 10}]));
    for (profile, name, has_b_frames) in [
        ("high", "High", true),
        ("main", "Main", false),
        ("baseline", "Constrained Baseline", false),
    ] {
        let request = with(request.clone(), &json!({"encoding": {"profile": profile}}));
        let file = &bench.rendered(&api, &request).await?.file;
        assert_eq!(probe(file).await?["streams"][0]["profile"], name);
        let arguments = "-v error -show_entries frame=pict_type -of csv=p=0".split(' ');
        let types = run("ffprobe", arguments.chain(file.to_str())).await?;
        assert_eq!(types.contains(&b'B'), has_b_frames, "{profile}");
        assert_eq!(lumas(file).await?.len(), 120);
    }
    for encoding in [
        json!({"profile": "main", "smart_copy": true}),
        json!({"profile": "main", "video_codec": "h265"}),
    ] {
        let request = with(request.clone(), &json!({"encoding": encoding}));
        assert_eq!(failure(&api, &request).await?, "unsupported_combination");
    }
    Ok(())
}
