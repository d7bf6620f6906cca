//! `encoding.rate_control`.

use std::path::Path;

use anyhow::Result;
use chaos::compositions::mixed_content;
use chaos::measure::pictures::mean_distance;
use serde_json::json;

use super::smart_copy::{decoded, frames, source};
use crate::support::clips::output_of;
use crate::support::server::{node, shared_turn};

/// One letter for each frame, in presentation order.
fn frame_types(file: &Path) -> Result<String> {
    let arguments = [
        "-show_entries",
        "frame=pict_type",
        "-of",
        "default=nw=1:nk=1",
    ];
    let lines = String::from_utf8(output_of("ffprobe", &arguments, file))?;
    Ok(lines.lines().filter(|line| line.len() == 1).collect())
}

#[tokio::test]
async fn footage_photos_graphics_and_skip_frames_decode_as_one_stream() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    source(bench, "clip.mp4", "-an -g 30").await?;
    let photo = bench.repository_file("src/worker/golden/picture.jpg")?;
    tokio::fs::copy(photo, bench.file("photo.jpg")).await?;
    let origin = bench.origin().await?;
    let server = node().segment_frames(30).start().await?;
    let api = server.api()?;
    let mut composition = mixed_content(
        &origin.url("clip.mp4"),
        &origin.url("photo.jpg"),
        (320, 180),
    );
    let auto = bench.rendered(&api, &composition).await?;

    let types = frame_types(&auto.file)?;
    assert!(types[30..].starts_with("IBBBBBPBBBBBP"), "photo: {types}");
    assert_eq!(types[61..90], "P".repeat(29), "skip frames");
    assert!(
        types[90..].starts_with("IBBBPBBBPBBBP"),
        "graphics: {types}"
    );

    composition["encoding"] = json!({"quality": "draft"});
    let draft = bench.rendered(&api, &composition).await?;
    assert_eq!(frame_types(&draft.file)?[30..], types[30..]);
    assert_eq!(frames(&draft.file).await?.len(), 120);

    let decoded = frames(&auto.file).await?;
    assert_eq!(decoded.len(), 120);
    assert!(decoded[76..90].iter().all(|frame| *frame == decoded[75]));
    composition["encoding"] = json!({"crf": 1});
    let exact = frames(&bench.rendered(&api, &composition).await?.file).await?;
    composition["encoding"] = json!({"rate_control": "crf"});
    let crf = frames(&bench.rendered(&api, &composition).await?.file).await?;
    assert!(decoded[..30] == crf[..30], "footage");
    for (index, exact) in exact.iter().enumerate() {
        let error = mean_distance(&decoded[index], exact);
        let limit = 1.5 * mean_distance(&crf[index], exact) + 0.1;
        assert!(error < limit, "frame {index}: {error} exceeds {limit}");
    }
    Ok(())
}

#[tokio::test]
async fn size_and_error_stay_near_those_of_crf() -> Result<()> {
    let turn = shared_turn().await?;
    let server = node().start().await?;
    let api = server.api()?;
    let title = json!({"type": "text", "text": "Summer sale", "duration": 1, "font_size": 36});
    let growing = |seconds: f64| {
        let mut title = title.clone();
        title["keyframes"] =
            json!({"scale": [{"time": 0, "value": 80}, {"time": seconds, "value": 120}]});
        json!([title])
    };
    let shift = json!([title, {"type": "shape", "shape": "rectangle", "duration": 1,
        "keyframes": {"fill": [{"time": 0, "value": "#e11d48"}, {"time": 1, "value": "#7c3aed"}]}}]);
    for (name, rate, elements, max_error) in [
        ("graphics", 12, growing(1.0), 1.3),
        ("graphics", 60, growing(1.0), 1.3),
        ("skip frames", 60, growing(0.5), 1.3),
        ("colour shift", 30, shift, 1.0),
    ] {
        let render = async |encoding| {
            let composition = json!({"width": 320, "height": 180, "frame_rate": rate,
                "background_color": "teal", "encoding": encoding, "elements": elements});
            let made = turn.bench.rendered(&api, &composition).await?;
            let pixels = decoded(&made.file, "").await?.concat();
            anyhow::Ok((made.file.metadata()?.len(), pixels))
        };
        let (_, exact) = render(json!({"crf": 1})).await?;
        let (auto_size, auto) = render(json!({})).await?;
        let (crf_size, crf) = render(json!({"rate_control": "crf"})).await?;
        assert!(auto != crf, "{name} at {rate} fps: the default is crf");
        assert!(
            auto_size * 100 <= crf_size * 115,
            "{name} at {rate} fps: {auto_size} bytes, against {crf_size}"
        );
        let error = mean_distance(&auto, &exact) / mean_distance(&crf, &exact);
        assert!(
            error <= max_error,
            "{name} at {rate} fps: {error} × the error"
        );
    }
    Ok(())
}
