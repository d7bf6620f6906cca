//! `motion_blur` of neighbours and of bent paths, against the mean of sharp frames within the exposure.

use serde_json::{Value, json};

use super::{canvas, frame, shape, with};
use crate::support::golden::{Pixels, against_reference, drawn, staged_at};

const SUBFRAMES: u32 = 32;

/// Multiplies every time by `factor`.
fn slow_down(value: &mut Value, factor: f64) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(|item| slow_down(item, factor)),
        Value::Object(fields) => {
            for (name, field) in fields {
                match field.as_f64() {
                    Some(time) if name == "time" || name == "duration" => {
                        *field = json!(time * factor);
                    }
                    _ => slow_down(field, factor),
                }
            }
        }
        _ => {}
    }
}

/// The colours that a shutter of 180° collects around frame 10.
fn exposed(composition: &Value) -> Vec<f64> {
    let mut slow = composition.clone();
    slow_down(&mut slow, f64::from(4 * SUBFRAMES));
    let mut means = vec![0.0; 200 * 100 * 4];
    for index in 0..SUBFRAMES {
        let pixels = frame(&slow, (39 * SUBFRAMES + 2 * index + 1).into());
        for (mean, code) in means.iter_mut().zip(pixels.bytes) {
            *mean += f64::from(code) / f64::from(SUBFRAMES);
        }
    }
    means
}

/// Frame 10 with a motion blur, on which the backends agree.
fn smeared(composition: &Value) -> Pixels {
    let blurred = with(composition.clone(), &json!({"motion_blur": true}));
    let (scene, pictures) = staged_at(&blurred, 10);
    let pixels = drawn(&scene, &pictures);
    against_reference("graphics_streaks", &scene, &pictures, &pixels);
    pixels
}

#[track_caller]
fn assert_exposed(composition: &Value, tolerance: f64) {
    let pairs = smeared(composition)
        .bytes
        .into_iter()
        .zip(exposed(composition));
    let errors = pairs.map(|(code, mean)| (f64::from(code) - mean).abs());
    let (index, error) = errors
        .enumerate()
        .max_by(|a, b| a.1.total_cmp(&b.1))
        .unwrap();
    let pixel = (index / 4 % 200, index / 800);
    assert!(error <= tolerance, "{error} at {pixel:?} of {composition}");
}

fn track(keys: &[(f64, f64)]) -> Value {
    keys.iter()
        .map(|(time, value)| json!({"time": time, "value": value}))
        .collect()
}

/// A square that is at `x` in frame 10, and moves by `step` in each frame.
fn tile(x: f64, step: f64, fields: &Value) -> Value {
    let keyframes = json!({"x": track(&[(0.9, x - step), (1.1, x + step)])});
    shape(&with(
        json!({"width": 40, "height": 40, "fill": "white", "keyframes": keyframes}),
        fields,
    ))
}

#[test]
fn neighbours_with_one_velocity_are_smeared_as_one() {
    let plain = |x: f64| tile(x, 32.0, &json!({}));
    let red = |x: f64| tile(x, 32.0, &json!({"fill": "red"}));
    let bar = |y: u32| shape(&json!({"y": y, "width": 200, "height": 10, "fill": "blue"}));
    let scene = |inner: Value| json!({"type": "scene", "time": 0, "elements": [inner]});
    let photo = json!({"type": "image", "source_url": "http://host/quad.png", "duration": 2, "width": 40, "height": 40,
        "keyframes": plain(120.0)["keyframes"]});
    for elements in [
        vec![plain(80.0), plain(120.0)],
        vec![plain(100.0), red(60.0), red(140.0)],
        vec![scene(plain(80.0)), scene(photo)],
        vec![
            tile(90.0, 32.0, &json!({"fill": "red", "opacity": 50})),
            plain(110.0),
        ],
        // Between them in the stack, but elsewhere on the canvas.
        vec![plain(80.0), bar(90), plain(120.0)],
        // These must not join: one would pass the bar, take the other's velocity, or lose what it blends with.
        vec![plain(70.0), bar(50), red(126.0)],
        vec![plain(70.0), tile(122.0, -12.0, &json!({}))],
        vec![
            tile(70.0, 32.0, &json!({"blend_mode": "difference"})),
            red(126.0),
            bar(50),
        ],
    ] {
        assert_exposed(&canvas(&elements), 4.0);
    }
}

#[test]
fn the_members_of_a_turning_group_have_no_seam() {
    let half = |id: &str, x: u32| {
        shape(&json!({"id": id, "x": x, "width": 60, "height": 60, "fill": "white"}))
    };
    let spin = json!({"name": "spin", "keyframes": [{"time": 0, "rotation": -300}, {"time": 1, "rotation": 300}]});
    let group = json!({"id": "g", "member_ids": ["a", "b"], "animations": [{"custom": "spin", "duration": 2}]});
    let pixels = smeared(&with(
        canvas(&[half("a", 70), half("b", 130)]),
        &json!({"groups": [group], "custom_animations": {"element": [spin]}}),
    ));
    for y in 30..70 {
        pixels.is(100, y, [255; 3]);
    }
}

#[test]
fn a_streak_stays_on_a_bent_path() {
    let ball = |keyframes: Value| json!({"type": "shape", "shape": "ellipse", "duration": 2, "width": 24, "height": 24, "fill": "white", "keyframes": keyframes});
    let bounce = |time: f64| track(&[(time - 0.1, -30.0), (time, 60.0), (time + 0.1, -30.0)]);
    let across = track(&[(0.9, 40.0), (1.1, 160.0)]);
    for keyframes in [
        json!({"y": bounce(1.0)}),
        json!({"y": bounce(1.01), "x": across}),
        json!({"y": bounce(0.982), "x": across}),
        // It lands within the exposure.
        json!({"y": track(&[(0.9, -39.0), (1.01, 60.0)])}),
    ] {
        let composition = canvas(&[ball(keyframes)]);
        assert_exposed(&composition, 8.0);
        assert!(smeared(&composition).ink()[3] < 72, "{composition}");
    }
}

#[test]
fn a_square_that_turns_edge_on_leaves_no_ghost() {
    let square = |field: &str, middle: f64, step: f64| {
        let keyframes = json!({field: track(&[(0.9, middle - step), (1.1, middle + step)])});
        shape(&json!({"width": 60, "height": 60, "fill": "white", "keyframes": keyframes}))
    };
    for element in [
        square("y_rotation", 90.0, 80.0),
        square("y_rotation", 88.0, 80.0),
        square("x_rotation", 95.0, 80.0),
        square("x_scale", 1.0, 200.0),
        with(square("y_rotation", 89.0, 80.0), &json!({"z_rotation": 30})),
    ] {
        assert_exposed(&canvas(&[element]), 16.0);
    }
}

#[test]
fn a_streak_ends_at_a_jump() {
    let x = json!([{"time": 0.9, "value": 10}, {"time": 0.9999, "value": 40},
        {"time": 1, "value": 140, "easing": "hold"}, {"time": 1.1, "value": 180}]);
    let pixels = smeared(&canvas(&[tile(0.0, 0.0, &json!({"keyframes": {"x": x}}))]));
    // It moves on by 10 px.
    let [left, _, right, _] = pixels.ink();
    assert!(
        (120..=121).contains(&left) && (168..=169).contains(&right),
        "{left} to {right}"
    );
}
