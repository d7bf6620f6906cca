//! `remove_background` with a stand-in model, for which a red square is a person.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use chaos::api::{Api, list};
use chaos::claim::Bench;
use chaos::measure;
use chaos::node::NodeOptions;
use framelane_worker::OnnxModel;
use serde_json::{Value, json};

use super::stand_ins::red_people_model;
use super::{ffmpeg, finished, post, preview_warnings};
use crate::support::server::{node, shared_turn};

const WIDTH: usize = 320;

/// Options with the stand-in in a directory of its own.
pub(super) fn with_people(bench: &Bench, options: NodeOptions, margin: f32) -> Result<NodeOptions> {
    let directory = bench.file(&format!("models-{margin}"));
    std::fs::create_dir_all(&directory)?;
    std::fs::write(directory.join(OnnxModel::PEOPLE), red_people_model(margin))?;
    Ok(options.with("SPEECH__DIRECTORY", &directory.display()))
}

/// Three seconds at 10 fps, with audio. In frame `n`, a red square of 80 pixels starts at x = 40 + 4n, y = 50, on blue. It
/// fades into the wall, so that the model's opinion of its edge, and the previous frames, matter.
pub(super) async fn write_clip(bench: &Bench) -> Result<()> {
    let inputs = "-f lavfi -i color=0x2040e0:320x180:10:3 -f lavfi -i color=0xe03020:80x80:10:3 -f lavfi -i sine=d=3";
    let graph = "[0][1]overlay=40+40*t:50,gblur=2,noise=alls=4:allf=t";
    ffmpeg(
        bench,
        &format!("{inputs} -filter_complex {graph} -g 6 -crf 12 -colorspace smpte170m"),
        "a.mp4",
    )
    .await
}

/// A green bar between the clip and its cutout.
pub(super) fn behind(url: &str) -> Value {
    json!({"format_source": "talk", "elements": [
        {"type": "video", "source_url": url, "remove_background": true, "muted": true, "z_index": 2},
        {"type": "shape", "shape": "rectangle", "fill": "#00ff00", "width": "100%", "height": 40, "duration": "end", "z_index": 1},
        {"type": "video", "id": "talk", "source_url": url}]})
}

/// The frames of a file as RGBA. `options` select its decoder.
pub(super) async fn rgba(file: &Path, options: &str) -> Result<Vec<[u8; 4]>> {
    let arguments = format!(
        "-v error {options} -i {} -f rawvideo -pix_fmt rgba -",
        file.display()
    );
    Ok(measure::run("ffmpeg", arguments.split_whitespace())
        .await?
        .as_chunks()
        .0
        .to_vec())
}

/// The strongest channel at the canvas's middle row, or `-` for a transparent pixel.
fn seen(pixels: &[[u8; 4]], frame: usize, columns: [usize; 3]) -> String {
    let name = |x: usize| match pixels[(frame * 180 + 90) * WIDTH + x] {
        [.., 0..8] => '-',
        [180..=255, _, _, 248..=255] => 'r',
        [_, 180..=255, _, 248..=255] => 'g',
        [_, _, 180..=255, 248..=255] => 'b',
        _ => '?',
    };
    String::from_iter(columns.map(name))
}

async fn digests(bench: &Bench, api: &Api, composition: &Value) -> Result<Vec<String>> {
    let render = bench.rendered(api, composition).await?.render.clone();
    ensure!(list(&render["warnings"]).is_empty(), "{render}");
    api.frames(render["id"].as_str().context("no ID")?).await
}

#[tokio::test]
async fn a_bar_is_behind_the_person_in_any_segmentation_trim_and_backend() -> Result<()> {
    let turn = shared_turn().await?;
    let (bench, origin) = (&turn.bench, turn.bench.origin().await?);
    write_clip(bench).await?;
    let url = origin.url("a.mp4");
    let options = with_people(bench, node().with("RENDER__FRAME_DIGESTS", &true), 0.1)?;
    for backend in ["cpu", "gpu"] {
        let options = options.clone().with("RENDER__BACKEND", &backend).slots(1);
        let servers = [
            options.clone().segment_frames(100).start().await?,
            options.segment_frames(7).start().await?,
        ];
        let (whole, split) = (servers[0].api()?, servers[1].api()?);
        let pixels = rgba(&bench.rendered(&split, &behind(&url)).await?.file, "").await?;
        assert_eq!(seen(&pixels, 0, [20, 80, 180]), "grg", "{backend}");
        assert_eq!(seen(&pixels, 25, [80, 180, 280]), "grg", "{backend}");

        let cutout = json!({"type": "video", "source_url": url, "remove_background": true});
        let with = |fields: Value| {
            let mut element = cutout.clone();
            for (name, value) in fields.as_object().into_iter().flatten() {
                element[name] = value.clone();
            }
            element
        };
        let canvas = |elements: Value| json!({"width": WIDTH, "height": 180, "frame_rate": 10, "elements": elements});
        let mixed = canvas(json!([
            with(json!({"speed": 3, "loop": true, "duration": 3, "effects": [{"type": "echo"}]})),
            {"type": "scene", "scale": 50, "elements": [with(json!({"speed": 0.5, "in_point": 1, "out_point": 2.5}))]},
        ]));
        // Two views of the same frames, one of which moves.
        let sliding = json!({"crop_left": [{"time": 0, "value": 0}, {"time": 3, "value": 0.4}]});
        let cropped = canvas(json!([
            with(json!({"keyframes": sliding, "width": "50%", "x": "25%"})),
            with(json!({"crop_top": 0.2, "width": "50%", "x": "75%", "muted": true})),
        ]));
        for mut composition in [behind(&url), mixed, cropped] {
            let frames = digests(bench, &whole, &composition).await?;
            assert_eq!(
                frames,
                digests(bench, &split, &composition).await?,
                "{backend}"
            );
            assert!(BTreeSet::from_iter(&frames).len() > 20);
            for frame in [12, 13] {
                composition["at"] = (frame as f64 / 10.0).into();
                let preview = post(&whole, "/v1/preview", &composition).await?;
                assert_eq!(preview.header("x-frame-digest"), frames[frame], "{backend}");
            }
        }
        let all = digests(bench, &whole, &canvas(json!([cutout]))).await?;
        // It starts at a keyframe, so its history is in the previous GOP.
        let trimmed = digests(
            bench,
            &whole,
            &canvas(json!([with(json!({"in_point": 1.2}))])),
        )
        .await?;
        assert_eq!(all[12..], trimmed, "{backend}");
    }
    Ok(())
}

#[tokio::test]
async fn a_task_returns_a_png_or_a_webm_with_alpha_and_audio() -> Result<()> {
    let turn = shared_turn().await?;
    let (bench, origin) = (&turn.bench, turn.bench.origin().await?);
    write_clip(bench).await?;
    let clip = format!("-i {}", bench.file("a.mp4").display());
    ffmpeg(bench, &format!("{clip} -frames:v 1"), "a.jpg").await?;
    ffmpeg(bench, &format!("{clip} -t 1"), "a.gif").await?;
    ffmpeg(bench, "-f lavfi -i color=blue:64x64:10:1", "nobody.mp4").await?;
    ffmpeg(bench, "-f lavfi -i color=red:8x8 -frames:v 1", "tiny.png").await?;
    let server = with_people(bench, node(), 0.1)?.start().await?;
    let api = server.api()?;
    assert_eq!(api.get("/v1/capabilities").await?.body["people"], true);
    let task = async |name: &str| {
        let body = json!({"source_url": origin.url(name), "metadata": {"a": "b"}});
        finished(
            &api,
            &post(&api, "/v1/tasks/remove-background", &body)
                .await?
                .id()?,
        )
        .await
    };
    for (name, format, frames) in [
        ("a.jpg", "png", 1),
        ("a.gif", "webm", 10),
        ("a.mp4", "webm", 30),
    ] {
        let done = task(name).await?;
        ensure!(
            done["output"]["format"] == format && done["metadata"]["a"] == "b",
            "{done}"
        );
        ensure!(list(&done["warnings"]).is_empty(), "{done}");
        let file = bench.file(&format!("{name}.{format}"));
        std::fs::write(
            &file,
            api.bytes(done["output"]["url"].as_str().context("no URL")?)
                .await?,
        )?;
        let pixels = rgba(
            &file,
            if format == "webm" {
                "-c:v libvpx-vp9"
            } else {
                ""
            },
        )
        .await?;
        assert_eq!(pixels.len(), frames * WIDTH * 180, "{name}");
        assert_eq!(seen(&pixels, 0, [20, 80, 180]), "-r-", "{name}");
        let probe = measure::probe::probe(&file).await?;
        assert_eq!(
            measure::probe::stream(&probe, "audio").is_some(),
            name == "a.mp4"
        );
        let path = format!("/v1/tasks/{}", done["id"].as_str().context("no ID")?);
        assert_eq!(
            api.get(&format!("{path}/download?format=srt"))
                .await?
                .status,
            400
        );
        let purged = api
            .request("POST", &format!("{path}/purge"), &[], None)
            .await?;
        ensure!(
            purged.status == 200 && purged.body["output"]["url"].is_null(),
            "{purged:?}"
        );
    }
    assert_eq!(
        list(&api.get("/v1/tasks?type=remove_background").await?.body["data"]).len(),
        3
    );
    assert!(list(&api.get("/v1/renders").await?.body["data"]).is_empty());

    let error = &task("nobody.mp4").await?["error"];
    ensure!(
        error["code"] == "person_not_found" && error["details"][0]["path"] == "source_url",
        "{error}"
    );
    let preview = behind(&origin.url("nobody.mp4"));
    assert_eq!(
        preview_warnings(&api, &preview).await?,
        ["background_uncertain"]
    );
    let error = &task("tiny.png").await?["error"];
    ensure!(error["details"][0]["path"] == "source_url", "{error}");
    Ok(())
}
