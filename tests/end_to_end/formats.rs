//! Every kind of output by the real binary, and previews.

use std::path::Path;
use std::process::Output;

use serde_json::{Value, json};

use crate::support::clips::output_of;

fn framelane(arguments: &[&str]) -> Output {
    let mut command = crate::support::server::cli();
    command.args(arguments).env("FRAMELANE__RENDER__SLOTS", "1");
    command.output().expect("the binary runs")
}

/// Half a second of a title that moves, and nothing that has to be fetched.
fn composition() -> Value {
    json!({"width": 161, "height": 91, "duration": 0.5, "frame_rate": 10, "elements": [
        {"type": "text", "text": "Format", "duration": 0.5, "font_size": 40, "text_color": "#ff8000",
         "motion": [{"type": "slide_left", "duration": 0.5}]},
    ]})
}

fn written(directory: &Path, name: &str, body: &Value) -> String {
    let file = directory.join(name);
    std::fs::write(&file, body.to_string()).expect("written");
    file.to_str().expect("unicode").to_owned()
}

#[test]
fn each_format_comes_from_the_command_line() {
    let directory = tempfile::tempdir().expect("a directory");
    let body = written(directory.path(), "composition.json", &composition());
    let cases = [
        ("a.mp4", json!({}), "h264,162,92,5"),
        (
            "b.mp4",
            json!({"encoding": {"video_codec": "av1"}}),
            "av1,161,91,5",
        ),
        ("a.webm", json!({"alpha": true}), "vp9,161,91,5"),
        ("a.mov", json!({"alpha": true}), "prores,161,91,5"),
        ("a.gif", json!({}), "gif,161,91,5"),
        ("a.png", json!({"encoding": {"at": 0.2}}), "png,161,91,1"),
        ("a.jpg", json!({}), "mjpeg,161,91,1"),
        ("a.wav", json!({}), "pcm_s16le"),
    ];
    for (name, extra, wanted) in cases {
        let mut asked = composition();
        for (field, value) in extra.as_object().into_iter().flatten() {
            asked[field] = value.clone();
        }
        let file = written(directory.path(), "asked.json", &asked);
        let out = directory.path().join(name);
        let output = framelane(&[
            "render",
            &file,
            "-o",
            out.to_str().expect("unicode"),
            "--json",
        ]);
        let text = String::from_utf8_lossy(&output.stdout).into_owned();
        assert!(
            output.status.success(),
            "{name}: {text} {}",
            String::from_utf8_lossy(&output.stderr)
        );
        let render: Value = serde_json::from_str(&text).expect("JSON");
        assert_eq!(
            render["output"]["width"].is_null(),
            name.ends_with("wav"),
            "{name}"
        );
        assert_eq!(render["progress"], 1.0);
        let entries = [
            "-v",
            "error",
            "-count_frames",
            "-of",
            "csv=p=0",
            "-show_entries",
            "stream=codec_name,width,height,nb_read_frames",
        ];
        let probed = String::from_utf8(output_of("ffprobe", &entries, &out)).expect("text");
        assert!(probed.trim().starts_with(wanted), "{name}: {probed}");
    }

    // The same frame, drawn alone.
    let still = image::open(directory.path().join("a.png"))
        .expect("a picture")
        .to_rgba8();
    let preview = directory.path().join("preview.png");
    let output = framelane(&[
        "preview",
        &body,
        "--at",
        "0.2",
        "-o",
        preview.to_str().expect("unicode"),
    ]);
    assert!(
        output.status.success(),
        "{}",
        String::from_utf8_lossy(&output.stderr)
    );
    let drawn = image::open(&preview).expect("a picture").to_rgba8();
    assert_eq!(drawn.dimensions(), (162, 92));
    let apart = still.enumerate_pixels().map(|(x, y, pixel)| {
        let other = drawn.get_pixel(x, y);
        let channels = pixel.0.iter().zip(other.0).take(3);
        channels.map(|(a, b)| u64::from(a.abs_diff(b))).sum::<u64>()
    });
    let mean = apart.sum::<u64>() as f64 / f64::from(161 * 91 * 3);
    // Colour has half the resolution in the video.
    assert!(mean < 3.0, "{mean}");
}
