//! `offset_path` against Chromium's CSS motion paths.
#![expect(clippy::print_stdout, reason = "--nocapture shows the figures")]

use std::fmt::Write as _;

use serde_json::json;

use super::chromium::screenshot;
use super::{canvas, frame, on_all_backends, with};

/// The centre of what is bright on the canvas.
pub(super) fn centroid(level: impl Fn(u32, u32) -> u8) -> (f64, f64) {
    let moment = |factor: fn(u32, u32) -> u32| -> f64 {
        let pixels = (0..100).flat_map(|y| (0..200).map(move |x| (x, y)));
        pixels
            .map(|(x, y)| f64::from(level(x, y)) * f64::from(factor(x, y)))
            .sum()
    };
    let mass = moment(|_, _| 1);
    (moment(|x, _| x) / mass, moment(|_, y| y) / mass)
}

#[test]
fn a_follower_is_within_a_pixel_of_chromiums() {
    let path = |data| (json!({"path": data, "view_box": [0, 0, 200, 100]}), data);
    let corner = json!([{"x": 0, "y": 0}, {"x": 1, "y": 0}, {"x": 1, "y": 900}]);
    let outlines = [
        path("M30 60C60 0 90 20 100 50S150 90 170 40"),
        path("M30 30Q70 90 90 40M110 60A30 20 20 0 1 170 60"),
        (
            json!({"points": corner, "view_box": [0, 0, 1, 900], "width": 120, "height": 40, "corner_radius": 1}),
            "M40 30H140A20 20 0 0 1 160 50V70",
        ),
        (
            json!({"shape": "ellipse", "width": 25, "height": 60, "z_rotation": 90, "scale": 200}),
            "M160 50A60 25 0 0 1 40 50A60 25 0 0 1 160 50",
        ),
    ];
    let mut html = String::new();
    let mut compositions = Vec::new();
    for (outline, data) in outlines {
        for (distance, rotate, css) in [
            (7, "auto", "auto"),
            (33, "none", "0deg"),
            (58, "auto", "auto"),
            (75, "auto", "auto"),
            (100, "none", "0deg"),
        ] {
            // The anchor is off centre, so that a wrong angle moves the centroid.
            compositions.push(canvas(&[
                json!({"type": "shape", "shape": "rectangle", "fill": "red", "duration": 2, "width": 20, "height": 6,
                    "x_anchor": 0, "offset_path": "route", "offset_rotate": rotate}),
                with(
                    json!({"type": "shape", "id": "route", "duration": 2, "fill": "none", "stroke": "cyan",
                        "trim": {"end": f64::from(distance) / 100.0}}),
                    &outline,
                ),
            ]));
            write!(
                html,
                "<div style='position:relative;height:100px'><div style='position:absolute;width:20px;height:6px;\
                 background:red;offset:path(\"{data}\") {distance}% {css} / 0 50%'></div></div>"
            )
            .unwrap();
        }
    }
    let page = screenshot(&html);
    let mut errors = Vec::new();
    for (row, composition) in (0..).zip(&compositions) {
        let pixels = frame(composition, 10);
        let ours = centroid(|x, y| pixels.at(x, y)[0]);
        let theirs = centroid(|x, y| page.get_pixel(x, row * 100 + y)[0]);
        errors.push((ours.0 - theirs.0).hypot(ours.1 - theirs.1));
    }
    println!("pixels: {errors:.2?}");
    assert!(errors.iter().all(|error| *error <= 1.0), "{errors:?}");
    on_all_backends("graphics_offset_path", &compositions);
}
