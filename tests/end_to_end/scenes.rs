//! Nested scenes, letterboxes and waveforms, which only a worker draws.

use std::path::Path;

use anyhow::Result;
use chaos::client::Client;
use image::RgbImage;
use serde_json::{Value, json};

use super::observe::{TIMEOUT, until_finished};
use crate::support::clips::ffmpeg;
use crate::support::server::{node, shared_turn};

const SIZE: (u32, u32) = (160, 90);

fn canvas(elements: &Value) -> Value {
    json!({"width": SIZE.0, "height": SIZE.1, "frame_rate": 10, "encoding": {"crf": 1}, "elements": elements})
}

fn frames(file: &Path) -> Vec<RgbImage> {
    let raw = file.with_extension("rgb");
    ffmpeg(
        &[
            "-i",
            &file.to_string_lossy(),
            "-f",
            "rawvideo",
            "-pix_fmt",
            "rgb24",
        ],
        &[],
        &raw,
    );
    let bytes = std::fs::read(raw).unwrap_or_default();
    let frames = bytes.chunks(3 * (SIZE.0 * SIZE.1) as usize);
    frames
        .filter_map(|frame| RgbImage::from_raw(SIZE.0, SIZE.1, frame.to_vec()))
        .collect()
}

#[track_caller]
fn assert_color(frame: &RgbImage, at: (u32, u32), color: [u8; 3]) {
    let found = frame[at].0;
    assert!(
        found.iter().zip(color).all(|(a, b)| a.abs_diff(b) <= 6),
        "{at:?} is {found:?}, not {color:?}"
    );
}

#[tokio::test]
async fn scenes_and_letterboxes_are_drawn_as_one_layer_on_both_backends() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    let tags = ["-colorspace", "smpte170m"];
    ffmpeg(
        &[
            &["-f", "lavfi", "-i", "color=red:s=46x90:r=10:d=1"][..],
            &tags,
        ]
        .concat(),
        &[],
        &bench.file("red.mp4"),
    );
    let origin = bench.origin().await?;
    let square = |color, side| json!({"type": "shape", "shape": "rectangle", "fill": color, "width": side, "height": side, "duration": "end"});
    let mut body = canvas(&json!([
        {"type": "scene", "elements": [{"type": "video", "source_url": origin.url("red.mp4"), "fit": "contain", "letterbox": "blur"}]},
        {"type": "scene", "duration": 1, "background_color": "blue", "elements": [
            {"type": "scene", "duration": "end", "width": 40, "height": 40, "opacity": 50, "elements": [square("lime", 20), square("red", 80)]},
        ]},
    ]));
    body["transitions"] = json!([{"type": "push_left", "duration": 0.4}]);
    for backend in ["cpu", "gpu"] {
        let node = node()
            .slots(1)
            .with("RENDER__BACKEND", &backend)
            .start()
            .await?;
        let frames = frames(&bench.rendered(&node.api()?, &body).await?.file);
        assert_eq!(frames.len(), 20);
        assert_color(&frames[0], (4, 45), [255, 0, 0]);
        assert_color(&frames[10], (76, 4), [255, 0, 0]);
        assert_color(&frames[10], (84, 4), [0, 0, 255]);
        // Red does not show through the lime square, and the scene clips it.
        assert_color(&frames[15], (80, 45), [0, 128, 127]);
        assert_color(&frames[15], (65, 45), [128, 0, 127]);
        assert_color(&frames[15], (54, 45), [0, 0, 255]);
    }
    Ok(())
}

#[tokio::test]
async fn a_frosted_box_fades_in_over_a_held_frame_on_both_backends() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    // Only the last frame has a white half.
    let source = "color=black:s=160x90:r=10:d=0.5,drawbox=w=80:c=white:t=fill:enable='eq(n,4)'";
    ffmpeg(&["-f", "lavfi", "-i", source], &[], &bench.file("edge.mp4"));
    let origin = bench.origin().await?;
    let body = canvas(&json!([
        {"type": "video", "source_url": origin.url("edge.mp4"), "hold": true},
        {"type": "box", "time": 1, "duration": 2, "width": 80, "height": 40, "backdrop_blur": 8, "motion": [{"type": "fade"}]},
    ]));
    for backend in ["cpu", "gpu"] {
        let node = node()
            .slots(1)
            .with("RENDER__BACKEND", &backend)
            .start()
            .await?;
        let rendered = bench.rendered(&node.api()?, &body).await?;
        assert_eq!(rendered.render["warnings"], json!([]));
        let frames = frames(&rendered.file);
        assert_eq!(frames.len(), 30);
        // One sigma from an edge, a Gaussian leaves 85%.
        for (frame, level) in [(3, 0), (9, 255), (15, 236), (29, 218)] {
            assert_color(&frames[frame], (71, 45), [level; 3]);
        }
        assert_color(&frames[29], (71, 10), [255; 3]);
    }
    Ok(())
}

#[tokio::test]
async fn a_box_reflows_a_photo_and_a_looping_clip_on_both_backends() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    let clip = [
        "-f",
        "lavfi",
        "-i",
        "color=red:s=40x40:r=10:d=0.3",
        "-colorspace",
        "smpte170m",
    ];
    ffmpeg(&clip, &[], &bench.file("red.mp4"));
    RgbImage::from_pixel(40, 40, image::Rgb([0, 255, 0])).save(bench.file("lime.png"))?;
    let origin = bench.origin().await?;
    let mut body = canvas(
        &json!([{"type": "box", "padding": 10, "reflow": 0.3, "background_color": "blue", "elements": [
            {"type": "media", "source_url": origin.url("lime.png")},
            {"type": "media", "source_url": origin.url("red.mp4"), "time": 0.5, "duration": 1.5, "border_radius": 4},
        ]}]),
    );
    body["background_color"] = "black".into();
    for backend in ["cpu", "gpu"] {
        let node = node()
            .slots(1)
            .with("RENDER__BACKEND", &backend)
            .start()
            .await?;
        let rendered = bench.rendered(&node.api()?, &body).await?;
        assert_eq!(rendered.render["warnings"], json!([]));
        let frames = frames(&rendered.file);
        assert_eq!(frames.len(), 20);
        assert_color(&frames[0], (44, 45), [0, 0, 0]);
        assert_color(&frames[0], (54, 45), [0, 0, 255]);
        assert_color(&frames[0], (94, 45), [0, 255, 0]);
        assert_color(&frames[19], (34, 45), [0, 0, 255]);
        assert_color(&frames[19], (54, 45), [0, 255, 0]);
        assert_color(&frames[19], (94, 45), [255, 0, 0]);
    }
    Ok(())
}

#[tokio::test]
async fn a_fading_box_shows_a_badge_that_moves_outside_it_on_both_backends() -> Result<()> {
    let turn = shared_turn().await?;
    let badge = json!({"type": "shape", "shape": "rectangle", "fill": "red", "position": "absolute", "y": 0, "width": 24,
        "height": 24, "keyframes": {"x": [{"time": 1.2, "value": 60}, {"time": 1.6, "value": -30}]}});
    let body = canvas(&json!([
        {"type": "box", "duration": 2, "width": 60, "height": 42, "background_color": "blue", "overflow": "visible",
            "motion": [{"type": "fade", "easing": "linear"}], "elements": [badge]},
    ]));
    for backend in ["cpu", "gpu"] {
        let node = node()
            .slots(1)
            .with("RENDER__BACKEND", &backend)
            .start()
            .await?;
        let rendered = turn.bench.rendered(&node.api()?, &body).await?;
        assert_eq!(rendered.render["warnings"], json!([]));
        let frames = frames(&rendered.file);
        // The card does not show through the badge.
        assert_color(&frames[5], (104, 30), [128, 0, 0]);
        assert_color(&frames[5], (116, 18), [128, 0, 0]);
        assert_color(&frames[11], (116, 18), [255, 0, 0]);
        assert_color(&frames[11], (116, 50), [0, 0, 0]);
        assert_color(&frames[19], (116, 18), [0, 0, 0]);
        assert_color(&frames[19], (20, 18), [255, 0, 0]);
    }
    Ok(())
}

#[tokio::test]
async fn a_tone_raises_its_bar_in_the_same_frames_of_any_segmentation() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    let signal = "aevalsrc='0.5*sin(2000*PI*t)*between(t,3,5)+0.2*(random(0)-0.5)*gt(t,7)':d=15";
    ffmpeg(&["-f", "lavfi", "-i", signal], &[], &bench.file("a.m4a"));
    let (origin, node) = (bench.origin().await?, node().slots(1).start().await?);
    let api = node.api()?;
    let body = canvas(&json!([
        {"type": "waveform", "audio_source": "a", "bars": 16, "width": "100%", "height": "100%"},
        {"type": "audio", "id": "a", "source_url": origin.url("a.m4a"), "in_point": 1},
    ]));
    let frames = frames(&bench.rendered(&api, &body).await?.file);
    let raised = |frame: usize| {
        (0..16)
            .filter(|bar| frames[frame][(10 * bar + 5, 70)][0] > 128)
            .collect::<Vec<_>>()
    };
    // 16 × log(1000 / 60) / log(12000 / 60) is 8.5.
    assert_eq!(
        [19, 20, 39, 40].map(raised),
        [vec![], vec![8], vec![8], vec![]]
    );

    let client = reqwest::Client::builder().no_proxy().build()?;
    let mut digests = Vec::new();
    for at in [json!([5.0, 9.0, 11.5]), json!([11.5])] {
        let mut body = body.clone();
        body["at"] = at;
        let request = client
            .post(format!("{}/v1/preview", api.edge()))
            .header("accept", "application/json")
            .json(&body);
        let preview: Value = request.send().await?.json().await?;
        digests.extend(chaos::api::list(&preview["frame_digests"]).to_vec());
    }
    assert!(
        digests[2] == digests[3] && digests[1] != digests[2],
        "{digests:?}"
    );
    Ok(())
}

#[tokio::test]
async fn tiles_and_rounded_sizes_leave_no_background() -> Result<()> {
    let turn = shared_turn().await?;
    let source = [
        "-f",
        "lavfi",
        "-i",
        "color=red:s=46x90:r=10:d=1",
        "-colorspace",
        "smpte170m",
    ];
    ffmpeg(&source, &[], &turn.bench.file("red.mp4"));
    let origin = turn.bench.origin().await?;
    let server = node().start().await?;
    let video = json!({"type": "video", "source_url": origin.url("red.mp4")});
    let kinds = [
        json!({"type": "shape", "shape": "rectangle", "fill": "red"}),
        json!({"type": "video", "source_url": origin.url("red.mp4"), "fit": "contain", "letterbox": "blur"}),
        json!({"type": "scene", "saturation": 1, "elements": [video]}),
        video,
    ];
    // A frame for each kind of element in each grid.
    let mut elements = Vec::new();
    let grids = [(1, 1), (3, 1), (1, 2), (3, 4)]
        .into_iter()
        .flat_map(|grid| kinds.iter().map(move |kind| (grid, kind)));
    for (frame, ((columns, rows), kind)) in (0..).zip(grids) {
        for cell in 0..columns * rows {
            let percent =
                |parts: f64, of: i32| json!(format!("{:.3}%", 100.0 * parts / f64::from(of)));
            let mut tile = kind.clone();
            tile["x"] = percent(f64::from(cell % columns) + 0.5, columns);
            tile["y"] = percent(f64::from(cell / columns) + 0.5, rows);
            tile["width"] = percent(1.0, columns);
            tile["height"] = percent(1.0, rows);
            tile["time"] = json!(f64::from(frame) / 10.0);
            tile["duration"] = json!(0.1);
            elements.push(tile);
        }
    }
    for (width, height, scale) in [(160, 90, 1.0), (320, 178, 0.5)] {
        let mut composition = canvas(&json!(elements));
        composition["width"] = width.into();
        composition["height"] = height.into();
        composition["render_scale"] = scale.into();
        let frames = frames(
            &turn
                .bench
                .rendered(&server.api()?, &composition)
                .await?
                .file,
        );
        assert_eq!(frames.len(), 16);
        let dark = |(number, frame): (usize, &RgbImage)| {
            let (x, y, pixel) = frame
                .enumerate_pixels()
                .find(|(.., pixel)| pixel[0] < 246)?;
            Some((number, x, y, pixel[0]))
        };
        assert_eq!(
            Vec::from_iter(frames.iter().enumerate().filter_map(dark)),
            [],
            "at {scale}"
        );
    }
    Ok(())
}

#[tokio::test]
async fn a_redaction_goes_through_a_push_or_fails_its_render() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    let source = "color=black:s=160x90:r=10:d=2,drawbox=x=78:y=43:w=4:h=4:c=white:t=fill";
    ffmpeg(&["-f", "lavfi", "-i", source], &[], &bench.file("dot.mp4"));
    let origin = bench.origin().await?;
    let node = node().slots(1).start().await?;
    let client = Client::open(node.api()?);
    let url = origin.url("dot.mp4");
    let filter = |duration: Value| json!({"type": "shape", "shape": "rectangle", "width": 40, "height": 40, "duration": duration, "backdrop_pixelate": 20});
    let pushed = |filter: Value, second: Value| {
        let mut body = canvas(&json!([
            {"type": "video", "id": "a", "source_url": url, "duration": 1},
            {"type": "video", "source_url": url, "time": 1, "duration": second, "color_overlay": "navy"},
            filter,
        ]));
        body["transitions"] = json!([{"type": "push_left", "duration": 0.8}]);
        body
    };

    let covered = pushed(filter(json!({"of": "a"})), json!(1));
    let rendered = bench.rendered(client.api(), &covered).await?;
    assert_eq!(rendered.render["warnings"], json!([]));
    let brightest = |frame: &RgbImage| frame.pixels().map(|pixel| pixel[0]).max();
    let levels = Vec::from_iter(frames(&rendered.file).iter().filter_map(brightest));
    assert!(
        levels.len() == 20 && levels.iter().all(|level| *level < 40),
        "{levels:?}"
    );

    // The request alone decides this one.
    let mut spanning = pushed(filter(json!(2)), json!(1));
    let rejected = client.call("POST", "/v1/renders", Some(&spanning)).await?;
    let detail = &rejected.body["error"]["details"][0];
    assert_eq!(rejected.status, 422, "{}", rejected.body);
    assert_eq!(
        [&detail["code"], &detail["path"]],
        ["redaction_uncovered", "elements[2]"]
    );

    let open = pushed(filter(json!(2)), Value::Null);
    let id = client.make("/v1/renders", &open).await?;
    let error = client.ended(&id, TIMEOUT).await?["error"].take();
    assert_eq!(
        [&error["code"], &error["details"][0]["path"]],
        ["redaction_uncovered", "elements[2]"]
    );

    let mut template = pushed(filter(json!("{{length}}")), json!(1));
    template["variables"] = json!({"length": {"type": "number"}});
    let batch = json!({"render_request": template, "rows": [{"length": 2}, {"length": 1}]});
    let path = format!("/v1/batches/{}", client.make("/v1/batches", &batch).await?);
    until_finished(client.api(), &path).await?;
    let rows = client.call("GET", &path, None).await?.body["rows"].take();
    assert_eq!([&rows["failed"], &rows["completed"]], [1, 1]);

    spanning["at"] = json!(1);
    spanning["layout"] = json!(true);
    let preview = client.call("POST", "/v1/preview", Some(&spanning)).await?;
    assert_eq!(preview.status, 200, "{}", preview.body);
    assert_eq!(preview.body["warnings"][0]["code"], "redaction_uncovered");
    Ok(())
}
