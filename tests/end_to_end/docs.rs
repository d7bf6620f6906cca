//! The manual's examples: JSON blocks validate, example files render, and the tutorials run as written.

use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use chaos::claim::Bench;
use chaos::measure::probe;
use chaos::origin::Origin;
use chaos::receiver::Receiver;
use framelane::composition::{Dialect, Limits, validate_request};
use framelane_template::{Missing, Template};
use serde_json::{Value, json};
use tokio::process::Command;

use crate::support::binary::binary;
use crate::support::clips::decoded_sound;
use crate::support::server::{SLOTS, node, shared_turn};

const ROOT: &str = env!("CARGO_MANIFEST_DIR");

pub(super) fn files(directory: &Path, extension: &str) -> Result<Vec<PathBuf>> {
    let mut found = Vec::new();
    for entry in directory.read_dir()? {
        let path = entry?.path();
        if path.is_dir() {
            found.extend(files(&path, extension)?);
        } else if path.extension().is_some_and(|one| one == extension) {
            found.push(path);
        }
    }
    Ok(found)
}

/// The info string and content of each fenced block.
fn blocks(page: &str) -> Vec<(&str, String)> {
    let mut lines = page.lines();
    let mut found = Vec::new();
    while let Some(info) = lines.find_map(|line| line.trim_start().strip_prefix("```")) {
        let content = lines.by_ref().take_while(|line| line.trim() != "```");
        found.push((info, content.flat_map(|line| [line, "\n"]).collect()));
    }
    found
}

fn replace_paths(value: &mut Value) {
    value
        .as_array_mut()
        .into_iter()
        .flatten()
        .for_each(replace_paths);
    for (key, field) in value.as_object_mut().into_iter().flatten() {
        match field.as_str() {
            Some(path)
                if key.ends_with("_url") && !path.contains("://") && !path.contains("{{") =>
            {
                *field = format!("https://example.com/{path}").into();
            }
            _ => replace_paths(field),
        }
    }
}

#[test]
fn json_blocks_are_valid_compositions() -> Result<()> {
    let mut pages = files(&Path::new(ROOT).join("docs"), "md")?;
    pages.push(Path::new(ROOT).join("README.md"));
    let mut count = 0;
    for page in pages {
        for (info, content) in blocks(&std::fs::read_to_string(&page)?) {
            // .ci/schema-check validates these against the OpenAPI document.
            if info.split(' ').next() != Some("json") || info.starts_with("json schema=") {
                continue;
            }
            let mut value: Value =
                serde_json::from_str(&content).with_context(|| format!("{page:?}: {content}"))?;
            if info == "json element" {
                value = json!({"elements": [value]});
            }
            replace_paths(&mut value);
            let warnings = Template::new(value, Dialect::Native)
                .and_then(|template| template.expand(&[], Missing::Sample, 500, 1 << 20))
                .and_then(|expanded| validate_request(&expanded.json, &Limits::default()))
                .map(|validated| validated.warnings);
            ensure!(
                warnings.as_ref().is_ok_and(Vec::is_empty),
                "{page:?}: {warnings:?}"
            );
            count += 1;
        }
    }
    ensure!(count >= 6, "only {count} blocks found");
    Ok(())
}

#[tokio::test]
async fn every_example_previews_without_warnings() -> Result<()> {
    let turn = shared_turn().await?;
    let node = node().start().await?;
    let examples = files(&Path::new(ROOT).join("docs/examples"), "json")?;
    ensure!(examples.len() >= 12, "{examples:?}");
    let frame = turn.bench.file("frame.png");
    // `new` tests the templates, which have rows.
    for example in examples
        .into_iter()
        .filter(|file| !file.with_extension("csv").is_file())
        .filter(|file| !file.with_file_name("").ends_with("n8n"))
    {
        let done = Command::new(binary())
            .args(["preview", "--at", "2", "--server", node.api()?.edge(), "-o"])
            .args([&frame, &example])
            .output()
            .await?;
        ensure!(
            done.status.success() && done.stderr.is_empty(),
            "{example:?}: {done:?}"
        );
        let image = image::open(&frame)?.to_rgba8();
        let drawn = image
            .pixels()
            .filter(|pixel| *pixel != image.get_pixel(0, 0));
        ensure!(drawn.count() > 10_000, "{example:?} is blank");
    }
    Ok(())
}

#[tokio::test]
async fn the_lower_third_fits_names_of_3_and_60_characters() -> Result<()> {
    let turn = shared_turn().await?;
    let node = node().start().await?;
    let mut body: Value =
        serde_json::from_str(include_str!("../../docs/examples/lower-third.json"))?;
    // Without the video, only the name is white.
    body["elements"]
        .as_array_mut()
        .context("no elements")?
        .pop();
    body["duration"] = json!(5);
    body["output_format"] = json!("png");
    body["encoding"] = json!({"at": 2});
    for name in [
        "Ada",
        "Professor Maximiliana Wolfeschlegelsteinhausen-Bergerdorf II",
    ] {
        body["elements"][0]["text"] = json!(name);
        let rendered = turn.bench.rendered(&node.api()?, &body).await?;
        ensure!(
            rendered.render["warnings"] == json!([]),
            "{}",
            rendered.render
        );
        let image = image::load_from_memory(&std::fs::read(&rendered.file)?)?.to_rgb8();
        let white = image
            .enumerate_pixels()
            .filter(|(_, _, pixel)| pixel.0.iter().all(|&value| value > 200));
        let inside: Vec<bool> = white
            .map(|(x, y, _)| (119..=680).contains(&x) && (533..=598).contains(&y))
            .collect();
        ensure!(inside.len() > 500, "{name} is not drawn");
        ensure!(!inside.contains(&false), "{name} leaves its box");
    }
    Ok(())
}

#[tokio::test]
async fn the_narrated_slideshow_is_as_long_as_its_voice_over() -> Result<()> {
    let turn = shared_turn().await?;
    let (examples, file) = (
        Path::new(ROOT).join("docs/examples"),
        turn.bench.file("slideshow.wav"),
    );
    let done = Command::new(binary())
        .args(["render", "-o"])
        .args([&file, &examples.join("narrated-slideshow.json")])
        .env_remove("FRAMELANE_URL")
        .output()
        .await?;
    ensure!(done.status.success(), "{done:?}");
    let [output, voice] =
        [file, examples.join("media/voice-over.mp3")].map(|file| decoded_sound(&file).len() / 2);
    // Within a frame: 1,600 samples.
    ensure!(
        output.abs_diff(voice) <= 1_600,
        "{output} samples, expected {voice}"
    );
    Ok(())
}

/// Runs Bash commands in the scratch directory, and fails if one of them does.
async fn run_script(bench: &Bench, script: &str) -> Result<()> {
    let script = format!(
        "PATH=$(dirname \"$0\"):$PATH\ntrap 'kill $(jobs -p) || true; wait' EXIT\n{script}"
    );
    let run = Command::new("bash")
        .args(["-euo", "pipefail", "-c", &script])
        .arg(binary())
        .env_remove("FRAMELANE_URL")
        .env("FRAMELANE__RENDER__SLOTS", SLOTS.to_string())
        .current_dir(bench.file("."))
        .kill_on_drop(true)
        .output();
    let done = tokio::time::timeout(Duration::from_secs(600), run).await??;
    ensure!(done.status.success(), "{done:?}");
    Ok(())
}

#[tokio::test]
async fn the_readme_runs_when_pasted_in_a_checkout() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    std::os::unix::fs::symlink(Path::new(ROOT).join("docs"), bench.file("docs"))?;
    let page = std::fs::read_to_string(Path::new(ROOT).join("README.md"))?;
    let hello = blocks(&page).into_iter().find(|(info, _)| *info == "json");
    std::fs::write(bench.file("hello.json"), hello.context("no JSON block")?.1)?;

    let address = format!("127.0.0.1:{}", chaos::node::free_port().await?);
    let mut script = String::new();
    // Code spans and fenced blocks both follow an odd number of backticks.
    let code = page.split('`').skip(1).step_by(2).flat_map(str::lines);
    for command in code.filter(|line| line.starts_with("framelane ")) {
        script += &match command.split_once("http://localhost:8080") {
            Some((serve, path)) => format!(
                "(FRAMELANE__EDGE__LISTEN={address} exec {serve}\n) &\n\
                 until curl -sfLo page.html http://{address}{path}; do kill -0 $!; sleep 0.1; done\n"
            ),
            None => format!("{command}\n"),
        };
    }
    run_script(bench, &script).await?;

    ensure!(std::fs::read_to_string(bench.file("page.html"))?.contains("<script"));
    let ads = files(&bench.file("videos"), "mp4")?;
    ensure!(ads.len() == 2, "{ads:?}");
    let ads = ads.into_iter().map(|video| (video, 6.0));
    for (video, expected) in ads.chain([(bench.file("hello.mp4"), 5.0)]) {
        let duration = probe::seconds(&probe::probe(&video).await?["format"]["duration"])?;
        ensure!(
            (duration - expected).abs() < 0.01,
            "{video:?} lasts {duration} s"
        );
    }
    Ok(())
}

#[tokio::test]
async fn getting_started_runs_when_pasted() -> Result<()> {
    let turn = shared_turn().await?;
    std::fs::copy(
        Path::new(ROOT).join("docs/examples/media/clip.mp4"),
        turn.bench.file("clip.mp4"),
    )?;
    let page = std::fs::read_to_string(Path::new(ROOT).join("docs/getting-started.md"))?;
    let script: String = blocks(&page)
        .into_iter()
        .map(|(_, content)| content)
        .collect();
    let script = script.replace("8080", &chaos::node::free_port().await?.to_string());
    run_script(&turn.bench, &script).await?;
    for name in ["first.mp4", "remote.mp4", "api.mp4"] {
        let found = probe::probe(&turn.bench.file(name)).await?;
        let duration = probe::seconds(&found["format"]["duration"])?;
        ensure!((duration - 3.5).abs() < 0.01, "{name} lasts {duration} s");
    }
    Ok(())
}

/// The JSON of a response, or of the last event of a stream.
fn response(text: &str) -> Result<Value> {
    let event = text
        .lines()
        .rev()
        .find_map(|line| line.strip_prefix("data: "));
    serde_json::from_str(event.unwrap_or(text)).with_context(|| format!("invalid JSON: {text}"))
}

/// Whether `actual` has every field that is shown, with the same value where that does not vary between runs.
fn agrees(shown: &Value, actual: &Value) -> bool {
    const STABLE: [&str; 7] = [
        "object", "type", "status", "warnings", "code", "message", "details",
    ];
    let mut fields = shown.as_object().into_iter().flatten();
    fields.all(|(name, value)| {
        // A queued render can start at any moment.
        let stable = STABLE.contains(&name.as_str()) && !value.is_object() && value != "queued";
        match actual.get(name) {
            Some(found) if stable => found == value,
            Some(found) => agrees(value, found),
            None => false,
        }
    })
}

#[tokio::test]
async fn the_api_page_runs_and_shows_real_responses() -> Result<()> {
    let turn = shared_turn().await?;
    let node = node().start().await?;
    let media = Path::new(ROOT).join("docs/examples/media");
    std::fs::copy(media.join("clip.mp4"), turn.bench.file("clip.mp4"))?;
    let origin = Origin::start(media).await?;
    let receiver = Receiver::start().await?;
    let page = std::fs::read_to_string(Path::new(ROOT).join("docs/api.md"))?
        .replace("http://127.0.0.1:8080", node.api()?.edge())
        .replace("https://example.com/music.mp3", &origin.url("music.mp3"))
        .replace("https://example.com/hook", &receiver.url);
    // `make clients` runs the rest.
    let (page, _) = page
        .split_once("## Client generation")
        .context("no section on clients")?;

    // A block that follows commands in their section is their output.
    let mut script = String::new();
    let mut responses = Vec::new();
    for section in page.split("\n##") {
        let mut blocks = blocks(section).into_iter().peekable();
        while let Some((_, commands)) = blocks.find(|(info, _)| *info == "sh") {
            if let Some((_, shown)) = blocks.next_if(|(info, _)| *info != "sh") {
                script += &format!("{{\n{commands}}} > {}.out\n", responses.len());
                responses.push(response(&shown)?);
            } else {
                script += &commands;
            }
        }
    }
    ensure!(responses.len() >= 7, "too few responses: {responses:?}");
    // The replayed request has created no third render.
    script += "api /v1/renders | jq -e '.data | length == 2'\n";
    run_script(&turn.bench, &script).await?;
    for (index, shown) in responses.iter().enumerate() {
        let printed = std::fs::read_to_string(turn.bench.file(&format!("{index}.out")))?;
        ensure!(
            agrees(shown, &response(&printed)?),
            "the page shows {shown}, but got {printed}"
        );
    }

    let (_, section) = page
        .split_once("### Receive a webhook")
        .context("no section on webhooks")?;
    let shown = response(&blocks(section)[0].1)?;
    let delivered = async {
        while !receiver
            .got()
            .iter()
            .any(|event| agrees(&shown, &event.body()))
        {
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    tokio::time::timeout(super::observe::TIMEOUT, delivered)
        .await
        .with_context(|| format!("no webhook like {shown} arrived"))
}

#[tokio::test]
async fn the_template_tutorial_runs_when_pasted() -> Result<()> {
    let turn = shared_turn().await?;
    let page = std::fs::read_to_string(Path::new(ROOT).join("docs/template-tutorial.md"))?;
    let script: String = blocks(&page)
        .into_iter()
        .filter(|(info, _)| *info == "sh")
        .map(|(_, commands)| commands)
        .collect();
    run_script(&turn.bench, &script).await?;
    for name in ["dock.mp4", "videos/fern.mp4", "videos/sol.mp4"] {
        let found = probe::probe(&turn.bench.file(name)).await?;
        let duration = probe::seconds(&found["format"]["duration"])?;
        ensure!((duration - 3.0).abs() < 0.01, "{name} lasts {duration} s");
    }
    Ok(())
}
