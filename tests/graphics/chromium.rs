//! Shapes and gradients against Chromium's drawing of the same SVG.
#![expect(clippy::print_stdout, reason = "--nocapture shows the figures")]

use std::path::Path;
use std::process::Command;

use serde_json::{Value, json};
use tempfile::TempDir;

use super::{RECTANGLE, canvas, frame, on_all_backends, shape, with};

const CIRCLE: &str = "M50 10A40 40 0 0 1 50 90A40 40 0 0 1 50 10Z";
const ZIGZAG: &str = "M10 80L30 20 50 80 70 20 90 80";
const STAR: &str = "M50 5L76 90 7 36 93 36 24 90Z";
const WAVE: &str = "M5 50C20 0 35 0 50 50S80 100 95 50";

/// The fields of a shape that fills the 200×100 canvas, and the SVG of the same.
fn cases() -> Vec<(Value, String)> {
    let filled = |path: &str| {
        (
            json!({"path": path, "fill": "orange"}),
            format!("<path d='{path}' fill='orange' transform='scale(2 1)'/>"),
        )
    };
    let stroked = |path: &str, fields: Value, attributes: &str| {
        (
            with(
                json!({"path": path, "fill": "none", "stroke": "cyan", "stroke_width": 6}),
                &fields,
            ),
            format!(
                "<path {attributes} d='{path}' fill='none' stroke='cyan' stroke-width='6' transform='scale(2 1)'/>"
            ),
        )
    };
    let stops = json!([{"offset": 0, "color": "red"}, {"offset": 0.3, "color": "yellow"}, {"offset": 1, "color": "blue"}]);
    let gradient = |fill: Value, kind: &str, geometry: &str| {
        (
            json!({"path": RECTANGLE, "fill": fill}),
            format!(
                "<{kind}Gradient id='ID' gradientUnits='userSpaceOnUse' {geometry}><stop stop-color='red'/>\
             <stop offset='.3' stop-color='yellow'/><stop offset='1' stop-color='blue'/></{kind}Gradient>\
             <rect width='200' height='100' fill='url(#ID)'/>"
            ),
        )
    };
    let css = |fill: &str| {
        (
            json!({"fill": fill}),
            format!(
                "<foreignObject width='200' height='100'><div style='height:100px;background:{fill}'></div></foreignObject>"
            ),
        )
    };
    vec![
        css("linear-gradient(97deg, red -12%, blue 118%)"),
        css("linear-gradient(100grad, #f008, transparent 40% 50%, rgb(0 255 0 / 30%), white);"),
        css("radial-gradient(red, blue)"),
        css("radial-gradient(50% 80% at 30% 60%, yellow 10%, navy 120%)"),
        css("radial-gradient(circle closest-side at 60px 40px, white, teal)"),
        css("radial-gradient(ellipse farthest-side at top left, orange -20%, green)"),
        filled(CIRCLE),
        filled(STAR),
        filled("m10 50q20-60 40 0t40 0v40h-80z"),
        filled("M10 10H90V90H10ZM30 30V70H70V30Z"),
        filled("M20 60a35 20 30 1 1 40 15z"),
        (
            json!({"corner_radius": 0.6}),
            "<rect width='200' height='100' rx='30' fill='white'/>".into(),
        ),
        (
            json!({"path": CIRCLE, "view_box": [-20, 0, 200, 100]}),
            "<circle cx='70' cy='50' r='40' fill='white'/>".into(),
        ),
        stroked(ZIGZAG, json!({}), ""),
        stroked(
            ZIGZAG,
            json!({"stroke_linejoin": "round", "stroke_linecap": "round"}),
            "stroke-linejoin='round' stroke-linecap='round'",
        ),
        stroked(
            ZIGZAG,
            json!({"stroke_linejoin": "bevel", "stroke_linecap": "square"}),
            "stroke-linejoin='bevel' stroke-linecap='square'",
        ),
        stroked(
            WAVE,
            json!({"stroke_dash": [12, 5]}),
            "stroke-dasharray='12 5'",
        ),
        stroked(
            ZIGZAG,
            json!({"stroke_dash": [15, 5, 3]}),
            "stroke-dasharray='15 5 3'",
        ),
        stroked(
            CIRCLE,
            json!({"fill": "#ff000080", "trim": {"end": 0.6}}),
            "fill='#ff000080' pathLength='10' stroke-dasharray='6 10'",
        ),
        stroked(
            WAVE,
            json!({"trim": {"start": 0.2, "end": 0.7}}),
            "pathLength='10' stroke-dasharray='0 2 5 10'",
        ),
        stroked(
            STAR,
            json!({"trim_keyframes": [{"time": 0, "end": 0}, {"time": 2, "end": 1}]}),
            "pathLength='10' stroke-dasharray='5 10'",
        ),
        gradient(json!({"stops": stops}), "linear", "x2='0' y2='100'"),
        gradient(
            json!({"stops": stops, "angle": 45}),
            "linear",
            "x1='25' y1='125' x2='175' y2='-25'",
        ),
        gradient(
            json!("linear-gradient(to right, red, yellow 30%, blue)"),
            "linear",
            "x2='200'",
        ),
        gradient(
            json!("linear-gradient(to bottom right, red, yellow 30%, blue)"),
            "linear",
            "x1='60' y1='-30' x2='140' y2='130'",
        ),
        gradient(
            json!({"stops": stops, "kind": "radial", "center": {"x": 0.4, "y": 0.1}}),
            "radial",
            "cx='80' cy='10' r='150'",
        ),
    ]
}

/// A directory that Chromium can read and write. A snap has a private `/tmp`, and no access to hidden directories
/// such as `~/.cache`. Its own directory suits any other Chromium too.
fn browser_directory() -> TempDir {
    let parent = match std::env::home_dir() {
        Some(home) if Path::new("/snap/bin/chromium").is_file() => {
            home.join("snap/chromium/common")
        }
        _ => std::env::temp_dir(),
    };
    std::fs::create_dir_all(&parent).unwrap();
    tempfile::tempdir_in(parent).unwrap()
}

pub(super) fn screenshot(body: &str) -> image::RgbImage {
    let directory = browser_directory();
    let directory = directory.path();
    let page = format!(
        "<!doctype html><style>*{{margin:0;background:black}}svg{{display:block}}</style>{body}"
    );
    std::fs::write(directory.join("page.html"), page).unwrap();
    // Where AppArmor restricts user namespaces, as on GitHub's runners, Chrome's package has a sandbox and an
    // unpacked Chromium has none.
    let programs = std::env::var("CHROMIUM").into_iter().chain(
        [
            "chromium-headless-shell",
            "google-chrome",
            "chromium",
            "chromium-browser",
        ]
        .map(String::from),
    );
    let flags = "--headless --disable-gpu --no-first-run --disable-background-networking --disable-component-update \
                 --disable-sync --run-all-compositor-stages-before-draw --virtual-time-budget=10000 \
                 --user-data-dir=profile --window-size=600,3200 --screenshot=page.png";
    let mut runs = programs.map(|program| {
        Command::new(program)
            .args(flags.split(' '))
            .args(
                rustix::process::geteuid()
                    .is_root()
                    .then_some("--no-sandbox"),
            )
            .arg(directory.join("page.html"))
            .current_dir(directory)
            .output()
    });
    let output = runs.find_map(Result::ok).expect("Chromium is installed");
    assert!(output.status.success(), "{output:?}");
    image::open(directory.join("page.png")).unwrap().to_rgb8()
}

fn ssim(directory: &Path) -> f64 {
    let arguments = "-v error -i ours.png -i theirs.png -lavfi [0]format=gbrp[a];[1]format=gbrp[b];[a][b]ssim=f=- -f null -";
    let output = chaos::measure::command("ffmpeg")
        .args(arguments.split(' '))
        .current_dir(directory)
        .output()
        .unwrap();
    let text = String::from_utf8_lossy(&output.stdout);
    text.split(' ')
        .find_map(|word| word.strip_prefix("All:"))
        .unwrap()
        .parse()
        .unwrap()
}

#[test]
fn shapes_and_gradients_match_chromium() {
    let (directory, cases) = (tempfile::tempdir().unwrap(), cases());
    let directory = directory.path();
    let svgs = cases.iter().enumerate().map(|(index, (_, svg))| {
        format!(
            "<svg width='200' height='100'>{}</svg>",
            svg.replace("ID", &format!("g{index}"))
        )
    });
    let page = screenshot(&svgs.collect::<String>());
    let compositions: Vec<_> = cases
        .iter()
        .map(|(fields, _)| canvas(&[shape(fields)]))
        .collect();
    let scores: Vec<f64> = (0..)
        .zip(&compositions)
        .map(|(row, composition)| {
            frame(composition, 10).save(&directory.join("ours.png"));
            image::imageops::crop_imm(&page, 0, row * 100, 200, 100)
                .to_image()
                .save(directory.join("theirs.png"))
                .unwrap();
            ssim(directory)
        })
        .collect();
    println!("SSIM: {scores:.3?}");
    assert!(scores.iter().all(|score| *score >= 0.98), "{scores:?}");
    on_all_backends("graphics_shapes", &compositions);
}
