//! Sheets of the pictures that the renderer is held to, drawn by the renderer itself: `make pictures`.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use anyhow::{Context as _, Result, anyhow};
use cluster::model::Digest;
use framelane::composition::time::FrameIndex;
use framelane::composition::{Json, Limits, validate};
use framelane::media::Frame;
use framelane::render::image::probe_image;
use framelane::render::text::TextEngine;
use framelane::render::{PixelRect, RenderError, Stage, reference};
use framelane::timeline::{Source, Timeline};
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

/// Pictures in a row.
const COLUMNS: usize = 6;
/// Width and height of a picture with its name.
const CELL: (usize, usize) = (168, 112);
/// Most pixels of a picture.
const PIXELS: u64 = 1 << 24;

/// The sheet that a picture is on.
fn sheet(name: &str) -> &'static str {
    match name.split('_').next().unwrap_or_default() {
        "text" | "caption" => "text",
        "motion" => "motions",
        "transition" => "transitions",
        "blend" => "blends",
        "look" | "effect" | "effects" | "table" | "border" | "shadow" => "looks",
        _ => "places",
    }
}

/// The pictures called `names` in rows, each above its name.
fn composition(names: &[&str]) -> Value {
    let cells = names.iter().enumerate().flat_map(|(index, name)| {
        let x = index % COLUMNS * CELL.0 + 4;
        let y = index / COLUMNS * CELL.1 + 4;
        let width = CELL.0 - 8;
        [
            json!({
                "type": "image", "id": name, "duration": 1, "source_url": format!("http://golden/{name}"),
                "x": x, "y": y, "x_anchor": 0, "y_anchor": 0, "width": width, "height": 90,
            }),
            json!({
                "type": "text", "text": name.replace('_', " "), "duration": 1, "font_size": 9, "text_wrap": "nowrap",
                "text_align": "left", "text_color": "#d0d0d0",
                "x": x, "y": y + 92, "x_anchor": 0, "y_anchor": 0, "width": width,
            }),
        ]
    });
    json!({
        "width": COLUMNS * CELL.0, "height": names.len().div_ceil(COLUMNS) * CELL.1, "duration": 1,
        "background_color": "#404040", "elements": cells.collect::<Vec<_>>(),
    })
}

fn draw(names: &[&str], pictures: &Path, file: &Path) -> Result<()> {
    let limits = Limits::default();
    let json = Json::parse(composition(names).to_string().as_bytes())
        .map_err(|error| anyhow!("{error:?}"))?;
    let (composition, _) = validate(&json, &limits).map_err(|error| anyhow!("{error:?}"))?;
    let (mut sources, mut files) = (Vec::new(), Vec::new());
    for used in composition.source_urls() {
        let name = used.url.rsplit('/').next().unwrap_or_default();
        let file = pictures.join(format!("{name}-picture.png"));
        let info = probe_image(&file, PIXELS, &TextEngine::new())
            .with_context(|| format!("{}", file.display()))?;
        let digest = Digest(Sha256::digest(name).into());
        sources.push(Source { digest, info });
        files.push(file);
    }
    let engine = Arc::new(TextEngine::new());
    let (timeline, _) = Timeline::resolve(composition, sources, &[], engine.as_ref(), &limits)?;
    let scene = timeline.evaluate(FrameIndex(0)).scene;
    let mut stage = Stage::new(engine, &timeline, &files, PIXELS);
    let no_video = |_| Err::<Frame, _>(RenderError::Picture("a sheet has no videos".to_owned()));
    let shown = scene.layers();
    let shown = shown.map(|layer| stage.picture(&scene, layer, no_video));
    let shown = shown.collect::<Result<Vec<_>, _>>()?;
    let whole = PixelRect {
        x: 0,
        y: 0,
        width: scene.width,
        height: scene.height,
    };
    let drawn = reference::draw(&scene, &shown, whole)?;
    let pixels = drawn.planes[0].data.to_vec();
    let picture = image::RgbaImage::from_raw(drawn.width, drawn.height, pixels);
    picture.context("a frame without its pixels")?.save(file)?;
    Ok(())
}

fn main() -> Result<()> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let hashes = std::fs::read_to_string(root.join("tests/golden/hashes.txt"))?;
    let mut sheets: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for name in hashes.lines().filter_map(|line| line.split(' ').next()) {
        sheets.entry(sheet(name)).or_default().push(name);
    }
    // The catalogue page has a strip for each of these.
    sheets.retain(|sheet, _| !["motions", "transitions"].contains(sheet));
    let folder = root.join("docs/pictures");
    std::fs::create_dir_all(&folder)?;
    for (sheet, names) in sheets {
        let file = folder.join(format!("{sheet}.png"));
        draw(&names, &root.join("target/golden"), &file)?;
    }
    Ok(())
}
