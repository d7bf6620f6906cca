//! Submits and transfers per frame of the GPU backend, and its frames against the CPU's. With `FRAMELANE_CASES` set, the
//! canvas is 1080p.
#![expect(clippy::print_stdout, reason = "--nocapture shows the figures")]

use std::path::Path;

use anyhow::Result;
use chaos::node::Node;
use chaos::peaks::Peaks;
use serde_json::{Value, json};

use super::observe::metric;
use crate::support::clips::ffmpeg;
use crate::support::footage::{MAX_BLOCK_SHIFT, MIN_PSNR, errors};
use crate::support::server::{node, shared_turn};

const FRAMES: usize = 6;

/// What a frame may cost.
#[derive(Clone, Copy)]
enum Traffic {
    /// The CPU draws it.
    None,
    /// One submit, and one upload of each of this many videos.
    Videos(f64),
    /// It may exceed the texture budget, so only its pixels are checked.
    Any,
}

fn with(base: &Value, fields: &Value) -> Value {
    let mut merged = base.clone();
    for (name, value) in fields.as_object().into_iter().flatten() {
        merged[name] = value.clone();
    }
    merged
}

fn cases(url: impl Fn(&str) -> String) -> Vec<(&'static str, Traffic, Value)> {
    let video = json!({"type": "video", "source_url": url("clip.mp4")});
    let later = with(&video, &json!({"in_point": 0.6}));
    let graded = with(&video, &json!({"contrast": 20, "saturation": 20}));
    let nv12 = json!({"source_url": url("nv12.avi")});
    let inset = json!({"width": "50%", "height": "50%", "z_rotation": 7});
    let title = json!({"type": "text", "text": "Title", "duration": "end", "shadow_color": "black", "shadow_blur": 4});
    let rotated = |element: &Value| json!({"type": "scene", "time": 0, "z_rotation": 5, "elements": [element]});
    let shot = |element: &Value| json!({"type": "scene", "duration": 0.3, "elements": [element]});
    let growing = json!({"keyframes": {"width": [{"time": 0, "value": "40%"}, {"time": 0.6, "value": "90%"}]}});
    let card = json!({"type": "scene", "duration": "end", "z_index": 1, "width": "40%", "height": "30%", "opacity": 80, "elements": [title]});
    let glass = json!({"type": "shape", "shape": "rectangle", "duration": "end", "z_index": 1, "width": "50%", "height": "50%", "backdrop_blur": 8});
    let panorama = json!({"type": "image", "source_url": url("wide.png"), "duration": "end", "z_index": 1, "width": 40_000, "height": 8, "fit": "fill", "border_radius": 4});
    let deepest = (0..8).fold(graded.clone(), |inner, _| {
        with(&rotated(&inner), &json!({"contrast": 2}))
    });
    let elements = |elements: Value| json!({"elements": elements});
    let between_scenes = |name: &str| json!({"elements": [shot(&video), shot(&later)], "transitions": [{"type": name, "duration": 0.4, "handles": true}]});
    vec![
        (
            "title and card",
            Traffic::None,
            elements(json!([with(&title, &json!({"y": "10%"})), card, video])),
        ),
        (
            "dissolve between scenes",
            Traffic::None,
            between_scenes("cross_dissolve"),
        ),
        ("grade", Traffic::Videos(1.0), elements(json!([graded]))),
        (
            "grade of NV12",
            Traffic::Videos(1.0),
            elements(json!([with(&graded, &nv12)])),
        ),
        (
            "rotated over another video",
            Traffic::Videos(2.0),
            elements(json!([with(&later, &inset), video])),
        ),
        (
            "rotated over itself",
            Traffic::Videos(1.0),
            elements(json!([with(&video, &inset), video])),
        ),
        (
            "rotated scene",
            Traffic::Videos(1.0),
            elements(json!([rotated(&graded)])),
        ),
        (
            "nested twice",
            Traffic::Videos(1.0),
            elements(json!([rotated(&rotated(&graded))])),
        ),
        (
            "growing scene",
            Traffic::Videos(1.0),
            elements(json!([with(&rotated(&graded), &growing)])),
        ),
        (
            "static scene",
            Traffic::Videos(1.0),
            elements(json!([card, graded])),
        ),
        (
            "backdrop",
            Traffic::Videos(1.0),
            elements(json!([glass, video])),
        ),
        (
            "wipe between scenes",
            Traffic::Videos(2.0),
            between_scenes("wipe_left"),
        ),
        ("eight levels", Traffic::Any, elements(json!([deepest]))),
        (
            "widest image",
            Traffic::Any,
            elements(json!([panorama, with(&later, &inset), video])),
        ),
    ]
}

async fn counters(node: &Node) -> Result<[u64; 3]> {
    Ok([
        metric(node, "gpu_submits_total").await?,
        metric(node, "gpu_transfer_bytes_total{direction=\"up\"}").await?,
        metric(node, "gpu_transfer_bytes_total{direction=\"down\"}").await?,
    ])
}

/// Holds every plane of every frame to the bounds of shortcuts. Returns the lowest PSNR.
fn compare(name: &str, files: [&Path; 2], width: usize, pixels: usize) -> f64 {
    let [gpu, cpu] = files.map(|file| {
        let raw = file.with_extension("yuv");
        ffmpeg(&["-i", &file.to_string_lossy()], &[], &raw);
        std::fs::read(raw).unwrap_or_default()
    });
    let size = pixels * 3 / 2;
    assert_eq!([gpu.len(), cpu.len()], [FRAMES * size; 2], "{name}");
    let mut lowest = f64::INFINITY;
    for (gpu, cpu) in gpu.chunks(size).zip(cpu.chunks(size)) {
        let planes = [0..pixels, pixels..pixels * 5 / 4, pixels * 5 / 4..size];
        for (n, plane) in planes.into_iter().enumerate() {
            let (psnr, shift, _) = errors(&gpu[plane.clone()], &cpu[plane], width >> n.min(1));
            assert!(
                psnr >= MIN_PSNR[n] && shift <= MAX_BLOCK_SHIFT,
                "{name}, plane {n}: {psnr} dB, shift {shift}"
            );
            lowest = lowest.min(psnr);
        }
    }
    lowest
}

#[tokio::test]
async fn a_frame_takes_one_submit_one_yuv_readback_and_one_upload_per_video() -> Result<()> {
    let (width, height) = std::env::var("FRAMELANE_CASES").map_or((640, 360), |_| (1920, 1080));
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    let footage = bench.repository_file("tests/media/bigbuckbunny.mp4")?;
    let footage = footage.to_string_lossy();
    let scale = format!("fps=10,scale={width}:{height}");
    let input = ["-i", &footage, "-t", "1.5", "-an", "-vf", &scale];
    ffmpeg(
        &[&input[..], &["-colorspace", "bt709"]].concat(),
        &[],
        &bench.file("clip.mp4"),
    );
    ffmpeg(
        &[&input[..], &["-c:v", "rawvideo", "-pix_fmt", "nv12"]].concat(),
        &[],
        &bench.file("nv12.avi"),
    );
    image::RgbImage::from_pixel(16_384, 8, image::Rgb([200, 30, 30]))
        .save(bench.file("wide.png"))?;
    let origin = bench.origin().await?;
    let cpu = node()
        .slots(1)
        .with("RENDER__BACKEND", &"cpu")
        .start()
        .await?;
    let gpu = node()
        .slots(1)
        .with("RENDER__BACKEND", &"gpu")
        .start()
        .await?;
    let mut peaks = Peaks::default();
    peaks.follow(gpu.process()?);
    let canvas = json!({"width": width, "height": height, "frame_rate": 10, "duration": 0.6, "encoding": {"crf": 1, "speed": "ultrafast"}});
    let pixels = width * height;
    for (name, traffic, body) in cases(|name| origin.url(name)) {
        let body = with(&canvas, &body);
        let before = counters(&gpu).await?;
        let actual = bench.rendered(&gpu.api()?, &body).await?;
        let after = counters(&gpu).await?;
        // A frame that is drawn in parts must equal the same frame in one submit. Against the CPU, the rounding errors
        // of its many levels add up beyond the bound of one shortcut.
        let is_split = after[0] - before[0] > FRAMES as u64;
        let expected = if is_split {
            let options = node().slots(1).with("RENDER__BACKEND", &"gpu");
            let large = options
                .with("RENDER__WORKER_MEMORY", &"8 GiB")
                .start()
                .await?;
            bench.rendered(&large.api()?, &body).await?
        } else {
            bench.rendered(&cpu.api()?, &body).await?
        };
        let psnr = compare(name, [&actual.file, &expected.file], width, pixels);
        let [submits, up, down] = [0, 1, 2].map(|n| (after[n] - before[n]) as f64 / FRAMES as f64);
        let [up, down] = [up, down].map(|bytes| bytes / pixels as f64);
        println!(
            "{name}: {submits:.2} submits, {up:.2} bytes a pixel up, {down:.2} down, {psnr:.1} dB"
        );
        match traffic {
            Traffic::None => assert_eq!(before, after, "{name}"),
            Traffic::Videos(videos) => {
                assert!(submits > 0.0 && submits <= 1.0, "{name}");
                assert!((1.5..=1.6).contains(&(down / submits)), "{name}");
                // Text and shapes are uploaded once per render.
                assert!(
                    (1.5..=1.5 * videos + 0.2).contains(&(up / submits)),
                    "{name}"
                );
            }
            Traffic::Any => assert!(!is_split || psnr.is_infinite(), "{name}"),
        }
    }
    println!("{}", peaks.text());
    Ok(())
}
