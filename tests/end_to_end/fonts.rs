//! Fonts of the operator, and those that compositions bring along.

use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use chaos::measure::pictures::{Region, each_luma};
use serde_json::{Value, json};

use super::observe::TIMEOUT;
use crate::support::binary::binary;
use crate::support::server::{node, shared_turn};

const FONT: &[u8] = include_bytes!("../fonts/bebas-neue.woff2");
const OWN: &[u8] = include_bytes!("../fonts/quicksand-variable.woff2");
const CANVAS: Region = Region {
    x: 0,
    y: 0,
    width: 400,
    height: 160,
};

fn title(fields: &Value) -> Value {
    let mut title = json!({"type": "text", "text": "mmmm", "font_size": 100, "duration": 1});
    for (name, value) in fields.as_object().into_iter().flatten() {
        title[name] = value.clone();
    }
    json!({"width": CANVAS.width, "height": CANVAS.height, "frame_rate": 5, "elements": [title]})
}

/// The width of a video's bright area, in pixels.
async fn ink_width(video: &Path) -> Result<usize> {
    let mut left = CANVAS.width;
    let mut right = 0;
    each_luma(video, CANVAS, |_, luma| {
        for index in (0..luma.len()).filter(|index| luma[*index] > 128) {
            left = left.min(index % CANVAS.width);
            right = right.max(index % CANVAS.width + 1);
        }
        Ok(())
    })
    .await?;
    Ok(right.saturating_sub(left))
}

#[tokio::test]
async fn families_of_the_operator_and_of_clients_are_drawn() -> Result<()> {
    let turn = shared_turn().await?;
    let fonts = tempfile::tempdir()?;
    std::fs::write(fonts.path().join("own.woff2"), OWN)?;
    std::fs::write(fonts.path().join("broken.ttf"), b"no font")?;
    let origin = turn.bench.origin().await?;
    std::fs::write(origin.root().join("font.woff2"), FONT)?;
    std::fs::write(origin.root().join("cut.woff2"), &FONT[..5000])?;
    let directory = fonts.path().display();
    let node = node().with("FONTS__DIRECTORY", &directory).start().await?;
    let api = node.api()?;

    let capabilities = api.get("/v1/capabilities").await?.body;
    let families = capabilities["fonts"].as_array().context("no fonts")?;
    ensure!(families.contains(&json!("Quicksand")), "{families:?}");

    let wanted = json!({"content_type": "font/woff2", "filename": "font.woff2"});
    let created = api.request("POST", "/v1/uploads", &[], Some(wanted.to_string()));
    let upload = created.await?.body;
    let link = upload["upload_url"].as_str().context("no link")?;
    api.put(link, "font/woff2", FONT.to_vec()).await?;

    // The widths follow from the glyphs' advances and bounds, as fontTools reads them.
    for (fields, expected_width) in [
        (json!({}), 332),
        (json!({"font_family": "quick sand"}), 349),
        (json!({"font_url": origin.url("font.woff2")}), 207),
        (json!({"font_url": upload["source_url"]}), 207),
    ] {
        let rendered = turn.bench.rendered(&api, &title(&fields)).await?;
        let render = &rendered.render;
        ensure!(render["warnings"] == json!([]), "{fields}: {render}");
        let width = ink_width(&rendered.file).await?;
        ensure!(
            width.abs_diff(expected_width) <= 2,
            "{fields}: the text is {width} px wide instead of {expected_width}"
        );
    }
    let id = api
        .submit(&title(&json!({"font_family": "Nowhere Sans"})))
        .await?;
    let error = api.terminal(&id, TIMEOUT).await?["error"].to_string();
    ensure!(
        error.contains("font_not_installed") && error.contains("framelane fonts add"),
        "{error}"
    );
    let broken = json!({"font_url": origin.url("cut.woff2")});
    let id = api.submit(&title(&broken)).await?;
    let error = api.terminal(&id, TIMEOUT).await?["error"].clone();
    let words = error["message"].as_str().unwrap_or_default();
    ensure!(
        error["code"] == "font_unavailable" && words.contains("elements[0].font_url"),
        "{error}"
    );
    Ok(())
}

async fn fonts(directory: &Path, arguments: &[&str]) -> Result<(bool, String)> {
    let output = tokio::process::Command::new(binary())
        .arg("fonts")
        .args(arguments)
        .env("FRAMELANE__FONTS__DIRECTORY", directory)
        .output()
        .await?;
    let printed = [output.stdout, output.stderr].concat();
    let printed = String::from_utf8_lossy(&printed).into_owned();
    Ok((output.status.success(), printed))
}

#[tokio::test]
async fn fonts_are_added_and_listed_on_the_command_line() -> Result<()> {
    let home = tempfile::tempdir()?;
    let directory = home.path().join("fonts");
    let (good, bad) = (home.path().join("a.woff2"), home.path().join("b.ttf"));
    std::fs::write(&good, OWN)?;
    std::fs::write(&bad, b"no font")?;
    let (good, bad) = (good.display().to_string(), bad.display().to_string());
    let (added, printed) = fonts(&directory, &["add", &good, &bad]).await?;
    ensure!(!added && printed.contains("b.ttf"), "{printed}");
    ensure!(!directory.try_exists()?, "one of two was added");
    let (added, printed) = fonts(&directory, &["add", &good]).await?;
    ensure!(added && printed.contains("Quicksand"), "{printed}");
    let (listed, printed) = fonts(&directory, &["list", "--json"]).await?;
    let list: Value = serde_json::from_str(&printed)?;
    let weights = list["families"]["Quicksand"]["weights"].to_string();
    ensure!(listed && weights.contains("300–700"), "{printed}");
    ensure!(list["families"]["Inter"]["italic"] == true, "{printed}");
    Ok(())
}
