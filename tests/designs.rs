//! The benchmark's moving graphics, composited as a worker does, against the reference. They are drawn at half their
//! size, unless `FRAMELANE_CASES` is set.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use cluster::model::Digest;
use framelane::composition::time::FrameIndex;
use framelane::composition::{Dialect, Limits, validate};
use framelane::media::Frame;
use framelane::output::Coding;
use framelane::render::image::probe_image;
use framelane::render::planar::PlanarCompositor;
use framelane::render::text::TextEngine;
use framelane::render::{Backend, Graph, NestedScene, Picture, RenderError, Stage, reference};
use framelane::scene::Evaluated;
use framelane::timeline::{Source, Timeline};
use framelane_template::{Missing, Template};
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

use crate::support::footage::{MAX_BLOCK_SHIFT, MIN_PSNR, errors, samples};
use crate::support::golden::{Pixels, drawn, pictures_of};

const DESIGNS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/bench/designs");
/// Stands for the directory of the designs in their URLs.
const ORIGIN: &str = "http://media.test/?";
const MAX_PIXELS: u64 = 1 << 26;
/// What a worker of 1 GiB caches between frames.
const CACHE_BYTES: u64 = 256 << 20;

/// The design in `file` at `render_scale`, and the files of its sources.
fn load(file: &Path, render_scale: f64, text: &TextEngine) -> (Timeline, Vec<PathBuf>) {
    let body = std::fs::read_to_string(file).unwrap();
    let body = body.replace(r#"_url": ""#, &format!(r#"_url": "{ORIGIN}"#));
    let mut request: Value = serde_json::from_str(&body).unwrap();
    request["render_scale"] = json!(render_scale);
    let template = Template::new(request, Dialect::Native).unwrap();
    let expanded = template.expand(&[], Missing::Reject, 500, 1 << 20).unwrap();
    let limits = Limits::default();
    let (composition, _) = validate(&expanded.json, &limits).unwrap();
    let files: Vec<PathBuf> = composition
        .source_urls()
        .iter()
        .map(|used| Path::new(DESIGNS).join(used.url.strip_prefix(ORIGIN).unwrap()))
        .collect();
    let sources = files.iter().map(|file| Source {
        digest: Digest(Sha256::digest(std::fs::read(file).unwrap()).into()),
        info: probe_image(file, MAX_PIXELS, text).unwrap(),
    });
    let resolved = Timeline::resolve(composition, sources.collect(), &[], text, &limits);
    (resolved.unwrap().0, files)
}

/// Compiles a frame as the painter does: its nested scenes are left to the compositor.
fn compile(shown: &Evaluated, stage: &mut Stage, coding: Coding) -> (Graph, Vec<Picture>) {
    let pictures = shown.scene.layers().map(|layer| {
        let nested = layer.nested.as_ref().map(|nested| {
            let (graph, pictures) = compile(nested, stage, coding);
            Arc::new(NestedScene::new(graph, pictures))
        });
        let placeholder = |_| Ok::<_, RenderError>(nested.as_ref().unwrap().placeholder(coding));
        let picture = stage.picture(&shown.scene, layer, placeholder).unwrap();
        Picture { nested, ..picture }
    });
    let pictures: Vec<Picture> = pictures.collect();
    (Graph::whole(&shown.scene, &pictures), pictures)
}

/// The frame that the encoder gets: I420, or else RGBA.
fn composite(
    shown: &Evaluated,
    stage: &mut Stage,
    planar: &mut PlanarCompositor,
    coding: Coding,
) -> Frame {
    stage.begin_frame();
    let (graph, pictures) = compile(shown, stage, coding);
    if coding.takes_planes() {
        return planar.draw(&graph, &pictures).unwrap().unwrap().1;
    }
    let flat = planar.flatten(&graph, &pictures).unwrap();
    let mut cpu = Backend::Cpu.open("auto", CACHE_BYTES).unwrap();
    cpu.draw(&graph, &flat).unwrap()
}

fn channel(pixels: &Pixels, index: usize) -> Vec<u8> {
    pixels.bytes[index..].iter().step_by(4).copied().collect()
}

/// Describes each plane of `frames` of the design in `file` that is outside the bounds.
fn violations(file: &Path, render_scale: f64, frames: &[u64]) -> Vec<String> {
    let text = Arc::new(TextEngine::new());
    let (timeline, files) = load(file, render_scale, &text);
    let coding = timeline.composition.coding();
    let new_stage = || Stage::new(Arc::clone(&text), &timeline, &files, MAX_PIXELS);
    let mut stage = new_stage();
    let mut planar = PlanarCompositor::new(CACHE_BYTES);
    let mut found = Vec::new();
    for &frame in frames {
        // The previous frame fills the caches, as in a render.
        let previous = timeline.evaluate(FrameIndex(frame - 1));
        composite(&previous, &mut stage, &mut planar, coding);
        let shown = timeline.evaluate(FrameIndex(frame));
        let actual = composite(&shown, &mut stage, &mut planar, coding);
        let pictures = pictures_of(&shown, &timeline, &files, &mut new_stage());
        let width = actual.width as usize;
        let mut check = |name: &str, (psnr, shift, _): (f64, f64, f64), min_psnr: f64| {
            if psnr < min_psnr || shift > MAX_BLOCK_SHIFT {
                let design = file.file_stem().unwrap().display();
                found.push(format!(
                    "{design}, frame {frame}, {name}: {psnr:.1} dB, a block's mean moves by {shift:.2}"
                ));
            }
        };
        if coding.takes_planes() {
            let actual = samples(&actual);
            let expected = samples(&reference::draw_i420(&shown.scene, &pictures).unwrap());
            for (n, name) in ["Y", "U", "V"].into_iter().enumerate() {
                let measured = errors(&actual[n], &expected[n], width >> n.min(1));
                check(name, measured, MIN_PSNR[n]);
            }
        } else {
            let actual = Pixels::of(&actual);
            let expected = drawn(&shown.scene, &pictures);
            for (n, name) in ["R", "G", "B", "A"].into_iter().enumerate() {
                let measured = errors(&channel(&actual, n), &channel(&expected, n), width);
                check(name, measured, MIN_PSNR[0]);
            }
        }
    }
    found
}

#[test]
fn frames_are_within_the_bounds_of_the_shortcuts() {
    let (render_scale, frames): (f64, &[u64]) = match std::env::var_os("FRAMELANE_CASES") {
        Some(_) => (1.0, &[10, 31, 50]),
        None => (0.5, &[31]),
    };
    let entries = std::fs::read_dir(DESIGNS).unwrap();
    let designs: Vec<PathBuf> = entries
        .map(|entry| entry.unwrap().path())
        .filter(|file| {
            file.extension()
                .is_some_and(|extension| extension == "json")
        })
        .collect();
    assert!(designs.len() >= 9, "{designs:?}");
    let found: Vec<String> = designs
        .iter()
        .flat_map(|file| violations(file, render_scale, frames))
        .collect();
    assert!(found.is_empty(), "{found:#?}");
}
