//! A completed video is a right one: with real media, a known fault is corrected or fails the render.

use std::path::Path;

use anyhow::{Result, ensure};
use chaos::api::{Api, list};
use chaos::claim::{Bench, RENDER_LIMIT};
use chaos::measure::run;
use serde_json::{Value, json};

use crate::support::server::{node, shared_turn};

/// Makes a source from ffmpeg's `arguments`.
pub(super) async fn make(bench: &Bench, name: &str, arguments: &str) -> Result<()> {
    let file = bench.file(name).display().to_string();
    let arguments = format!("-v error -y {arguments}");
    run("ffmpeg", arguments.split(' ').chain([&*file])).await?;
    Ok(())
}

/// White clips of two seconds, five seconds of sound, a white and a noisy photo, and the first halves of some.
async fn make_sources(bench: &Bench) -> Result<()> {
    let clip = "-f lavfi -i color=white:320x180:10:2 -f lavfi -i sine=d=2 -pix_fmt yuv420p";
    let noise = "-f lavfi -i color=gray:320x180:10:4,noise=alls=60:allf=t";
    let streamed = format!("{noise} -pix_fmt yuv420p -g 5 -movflags faststart");
    for (name, arguments) in [
        ("a.mp4", clip),
        ("b.mp4", clip),
        ("tall.mp4", "-f lavfi -i color=white:180x320:10:1"),
        ("long.mp4", &streamed),
        (
            "voice.wav",
            "-f lavfi -i aevalsrc=0.3*sin(999*t)*gt(mod(t\\,2.5)\\,1):d=5",
        ),
        ("white.png", "-f lavfi -i color=white:320x180 -frames:v 1"),
        ("noise.jpg", &format!("{noise} -frames:v 1")),
    ] {
        make(bench, name, arguments).await?;
    }
    for name in ["long.mp4", "voice.wav", "noise.jpg"] {
        let bytes = std::fs::read(bench.file(name))?;
        std::fs::write(
            bench.file(&format!("half-{name}")),
            &bytes[..bytes.len() / 2],
        )?;
    }
    Ok(())
}

pub(super) fn composition(elements: Value) -> Value {
    let mut composition = json!({"width": 320, "height": 180, "frame_rate": 10});
    composition["elements"] = elements;
    composition
}

/// The code that a request is rejected with, or that its render fails with.
pub(super) async fn failure(api: &Api, request: &Value) -> Result<Value> {
    let response = api.post(request).await?;
    if response.status == 422 {
        return Ok(response.body["error"]["details"][0]["code"].clone());
    }
    let render = api.terminal(&response.id()?, RENDER_LIMIT).await?;
    Ok(render["error"]["code"].clone())
}

/// The mean luma of each frame.
pub(super) async fn lumas(file: &Path) -> Result<Vec<u8>> {
    let file = file.display().to_string();
    let output = "-vf scale=1:1:flags=area -pix_fmt gray -f rawvideo -".split(' ');
    run(
        "ffmpeg",
        ["-v", "error", "-i", &file].into_iter().chain(output),
    )
    .await
}

#[tokio::test]
async fn a_wrong_output_fails_unless_it_is_allowed() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    make_sources(bench).await?;
    let (origin, server) = (bench.origin().await?, node().start().await?);
    let api = server.api()?;
    let source = |kind, name| json!({"type": kind, "source_url": origin.url(name)});
    let text = |field: &str, value: Value| {
        let mut text = json!({"type": "text", "text": "Hi", "font_size": 20, "duration": 1});
        text[field] = value;
        json!([text])
    };
    let logo = json!({"type": "shape", "shape": "ellipse", "width": 40, "height": 40, "fill": "red", "duration": 1});
    let qr = json!({"type": "shape", "qr": "https://example.com/a", "width": 30, "height": 30, "duration": 1});
    let photo = json!({"type": "image", "source_url": origin.url("half-noise.jpg"), "duration": 1});
    let late_cut = json!({"type": "video", "source_url": origin.url("a.mp4"), "remove": [{"start": 500, "end": 900}]});
    let fitted = json!({"type": "audio", "source_url": origin.url("voice.wav"), "duration": 1, "fit_speed": {"max": 1.5}});
    let late_card = json!([
        {"type": "text", "text": "Hi", "font_size": 20, "duration": 4},
        {"type": "shape", "shape": "rectangle", "fill": "white", "time": 0.9, "duration": 3.1}]);
    for (code, elements) in [
        (
            "source_incomplete",
            json!([source("video", "half-long.mp4")]),
        ),
        (
            "source_incomplete",
            json!([source("audio", "half-voice.wav")]),
        ),
        ("image_incomplete", json!([photo])),
        ("element_covered", json!([source("video", "a.mp4"), logo])),
        (
            "clips_overlap",
            json!([source("video", "a.mp4"), source("video", "b.mp4")]),
        ),
        ("cuts_after_end", json!([late_cut])),
        ("speech_cut_off", json!([fitted])),
        ("qr_unreadable", json!([qr])),
        ("text_too_long", text("text", "W".repeat(300).into())),
        ("text_unreadable", late_card),
        ("glyph_unavailable", text("text", "a\u{10480}".into())),
        ("font_not_installed", text("font_family", "Absent".into())),
        (
            "preset_not_found",
            text("animation_preset", "absent".into()),
        ),
        ("placeholder_unfilled", text("text", "Hi {{name}}".into())),
        ("unit_mistaken", text("opacity", 0.8.into())),
    ] {
        let mut request = composition(elements);
        assert_eq!(failure(&api, &request).await?, code, "{request}");

        let preview = Some(request.to_string());
        let json = [("accept", "application/json")];
        let drawn = api.request("POST", "/v1/preview", &json, preview).await?;
        let mut listed = list(&drawn.body["warnings"]).iter();
        let is_listed = listed.any(|one| one["code"] == code && one["fails"] == true);
        ensure!(is_listed, "{code}: {}", drawn.body["warnings"]);

        request["allow"] = json!([code]);
        let render = &bench.rendered(&api, &request).await?.render;
        let mut warnings = list(&render["warnings"]).iter();
        ensure!(warnings.any(|one| one["code"] == code), "{code}: {render}");
    }
    Ok(())
}

#[tokio::test]
async fn a_row_with_an_empty_text_fails_alone() -> Result<()> {
    let _turn = shared_turn().await?;
    let server = node().start().await?;
    let api = server.api()?;
    let mut template = composition(
        json!([{"type": "text", "text": "Hi {{name}}", "font_size": 20, "duration": 0.2}]),
    );
    template["variables"] = json!({"name": {"type": "text"}});
    let names = std::iter::repeat_n(" ", 11).chain(["Ada"]);
    let rows: Vec<_> = names.map(|name| json!({"name": name})).collect();
    let body = json!({"render_request": template, "rows": rows}).to_string();
    let id = api
        .request("POST", "/v1/batches", &[], Some(body))
        .await?
        .id()?;
    let batch = super::observe::until_finished(&api, &format!("/v1/batches/{id}")).await?;
    assert_eq!(
        json!([
            batch["status"],
            batch["rows"]["failed"],
            batch["rows"]["completed"]
        ]),
        json!(["completed", 11, 1])
    );
    Ok(())
}

#[tokio::test]
async fn the_last_picture_holds_where_black_would_show() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    make_sources(bench).await?;
    let (origin, server) = (bench.origin().await?, node().start().await?);
    let api = server.api()?;
    let (clip, sound) = (origin.url("a.mp4"), origin.url("voice.wav"));
    let photo = json!({"type": "image", "source_url": origin.url("white.png"), "duration": 2});
    let prompt = "-t 5 -i /usr/share/asterisk/sounds/en_US_f_Allison/demo-congrats.wav";
    make(bench, "prompt.wav", prompt).await?;
    let [voice, beeps] = [origin.url("prompt.wav"), sound.clone()]
        .map(|url| json!({"type": "audio", "id": "voice", "source_url": url}));
    let music = json!({"type": "audio", "source_url": sound, "duck": {"under": ["voice"]}});
    let trimmed = json!({"type": "audio", "source_url": sound, "out_point": 3});
    let video =
        |field: &str, value: u8| json!([{"type": "video", "source_url": clip, field: value}]);
    let scene = json!({"type": "scene", "duration": 3, "elements": video("time", 0)});
    for (elements, frames) in [
        (json!([photo, voice, music]), 50),
        (json!([photo, beeps, music]), 20),
        (json!([video("duration", 3)[0], trimmed]), 30),
        (video("out_point", 4), 20),
        (json!([scene]), 30),
    ] {
        let request = composition(elements);
        let rendered = bench.rendered(&api, &request).await?;
        assert_eq!(rendered.render["warnings"], json!([]), "{request}");
        let lumas = lumas(&rendered.file).await?;
        assert_eq!(lumas.len(), frames, "{request}");
        ensure!(lumas.iter().all(|luma| *luma > 240), "{request}: {lumas:?}");
    }

    let request = json!({"elements": [{"type": "video", "source_url": origin.url("tall.mp4")}]});
    let rendered = bench.rendered(&api, &request).await?;
    let probe = chaos::measure::probe::probe(&rendered.file).await?;
    let side = |name| probe["streams"][0][name].as_u64().unwrap_or_default();
    assert_eq!(side("width") * 16, side("height") * 9);
    assert_eq!(rendered.render["output"]["height"], side("height"));
    Ok(())
}
