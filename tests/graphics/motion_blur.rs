//! `motion_blur` against a box filter, and against the mean of 64 poses.

use serde_json::{Value, json};

use super::{canvas, frame, on_all_backends, shape, with};
use crate::support::golden::staged_at;

fn block(fields: &Value) -> Value {
    shape(&with(
        json!({"width": 60, "height": 20, "fill": "white"}),
        fields,
    ))
}

/// It is `middle` at 1 s, and changes by `step` in each frame.
fn linear(middle: f64, step: f64) -> Value {
    json!([{"time": 0.5, "value": middle - 5.0 * step}, {"time": 1.5, "value": middle + 5.0 * step}])
}

fn blurred(elements: &[Value]) -> Value {
    with(canvas(elements), &json!({"motion_blur": true}))
}

#[test]
fn a_slide_is_a_box_filter() {
    let sliding = |step: f64| block(&json!({"keyframes": {"x": linear(100.0, step)}}));
    let scene =
        |fields: Value, inner: Value| with(json!({"type": "scene", "elements": [inner]}), &fields);
    let wide_open = json!({"motion_blur": {"shutter_angle": 360, "samples": 8}});
    let card = json!({"type": "box", "width": 30, "height": 10, "duration": 2, "background_color": "white"});
    let pan = json!([{"time": 0.9, "value": {"x": 0.4}}, {"time": 1.1, "value": {"x": 0.6}}]);
    let cases = [
        (sliding(6.0), 3.0),
        (sliding(-24.0), 12.0),
        (sliding(100.0), 50.0),
        (sliding(1000.0), 100.0),
        (scene(wide_open, sliding(30.0)), 30.0),
        (
            scene(
                json!({"keyframes": {"x": linear(100.0, 40.0)}}),
                block(&json!({})),
            ),
            20.0,
        ),
        (
            scene(
                json!({"duration": 2, "zoom": 200, "keyframes": {"focus": pan}}),
                card,
            ),
            20.0,
        ),
    ];
    for (element, length) in &cases {
        let pixels = frame(&blurred(std::slice::from_ref(element)), 10);
        for x in 0..200 {
            // A pixel is itself a box of 1 px.
            let covered = |at: f64| {
                ((at + length / 2.0).min(130.0) - (at - length / 2.0).max(70.0)).max(0.0) / length
            };
            let samples =
                (0..16).map(|part| covered(f64::from(x) + (f64::from(part) + 0.5) / 16.0));
            let error = f64::from(pixels.at(x, 50)[1]) - 255.0 * samples.sum::<f64>() / 16.0;
            assert!(error.abs() <= 4.0, "{error} at {x} of {element}");
        }
    }
    on_all_backends(
        "graphics_motion_blur",
        &cases.map(|(element, _)| blurred(&[element])),
    );
}

#[test]
fn a_turn_and_a_zoom_equal_the_mean_of_64_poses() {
    let text =
        json!({"type": "text", "text": "Slam", "font_size": 40, "font_weight": 900, "duration": 2});
    for (element, field, middle, step) in [
        (block(&json!({"width": 150})), "z_rotation", 10.0, 40.0),
        (text, "z_rotation", 0.0, 20.0),
        (block(&json!({})), "y_rotation", 40.0, 16.0),
        (block(&json!({})), "scale", 200.0, 30.0),
    ] {
        let actual = frame(
            &blurred(&[with(
                element.clone(),
                &json!({"keyframes": {field: linear(middle, step)}}),
            )]),
            10,
        );
        let mut sums = vec![0.0; actual.bytes.len()];
        for pose in 0..64 {
            let value = middle + step * (f64::from(pose) - 31.5) / 128.0;
            let pixels = frame(
                &canvas(&[with(element.clone(), &json!({field: value}))]),
                10,
            );
            sums.iter_mut()
                .zip(pixels.bytes)
                .for_each(|(sum, code)| *sum += f64::from(code) / 64.0);
        }
        let greens = sums.iter().zip(&actual.bytes).skip(1).step_by(4);
        let squares: f64 = greens
            .map(|(mean, code)| (mean - f64::from(*code)).powi(2))
            .sum();
        let psnr = 10.0 * (255.0 * 255.0 * 20_000.0 / squares).log10();
        assert!(psnr >= 31.0, "{psnr} dB for {field} of {element}");
    }
}

#[test]
fn rest_jumps_and_what_a_camera_follows_stay_sharp() {
    let moving = block(&json!({"id": "a", "keyframes": {"x": linear(100.0, 8.0)}}));
    let jump = json!([{"time": 0, "value": 40}, {"time": 1, "value": 150, "easing": "hold"}]);
    let camera = json!({"type": "scene", "zoom": 200, "focus": {"of": "a"}, "elements": [moving]});
    for (element, index) in [
        (moving.clone(), 2),
        (moving.clone(), 5),
        (moving.clone(), 15),
        (with(moving.clone(), &json!({"motion_blur": false})), 10),
        (
            with(moving.clone(), &json!({"motion_blur": {"samples": 1}})),
            10,
        ),
        (block(&json!({"keyframes": {"x": jump}})), 10),
        (camera, 10),
    ] {
        let elements = [element];
        assert_eq!(
            staged_at(&blurred(&elements), index).0,
            staged_at(&canvas(&elements), index).0,
            "{}",
            elements[0]
        );
    }
}

#[test]
fn a_streak_enters_from_outside_and_keeps_opacity_and_mask() {
    let outside = block(&json!({"keyframes": {"x": linear(-32.0, 80.0)}}));
    // For 17.5 px of 40, the block covers the first column.
    frame(&blurred(&[outside]), 10).is(0, 50, [112; 3]);
    let faint =
        block(&json!({"opacity": 50, "mask": "window", "keyframes": {"x": linear(100.0, 20.0)}}));
    let window = shape(&json!({"id": "window", "x": 50, "width": 100}));
    let pixels = frame(&blurred(&[faint, window]), 10);
    pixels.is(90, 50, [128; 3]);
    pixels.is(110, 50, [0; 3]);
}
