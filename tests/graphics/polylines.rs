//! Polylines and QR codes.

use serde_json::{Value, json};

use super::{canvas, frame, on_all_backends, shape, with};

fn generated(fields: &Value) -> Value {
    let element = with(json!({"type": "shape", "duration": 2}), fields);
    with(canvas(&[element]), &json!({"background_color": "teal"}))
}

#[test]
fn a_polyline_equals_the_same_path_in_pixels() {
    let line = json!({"view_box": [0, 0, 10, 1000], "points": [{"x": 1, "y": 800}, {"x": 2, "y": 200}, {"x": 9, "y": 600}]});
    let path = shape(&json!({"view_box": [0, 0, 200, 100], "path": "M20 80L40 20L180 60"}));
    let styles = [
        json!({"fill": "linear-gradient(red, blue)"}),
        json!({"fill": "none", "trim": {"end": 0.6}, "stroke_dash": [12, 4]}),
        json!({"fill": "none", "corner_radius": 0.4}),
    ];
    let cases = styles.map(|style| {
        let style = with(style, &json!({"stroke": "white", "stroke_width": 6}));
        let polyline = generated(&with(line.clone(), &style));
        let expected = generated(&with(path.clone(), &style));
        assert_eq!(
            frame(&polyline, 0).distance(&frame(&expected, 0)),
            0.0,
            "{style}"
        );
        polyline
    });
    on_all_backends("graphics_points", &cases);
}

#[test]
fn a_qr_code_is_a_centred_white_square_with_a_margin_of_four_modules() {
    // 21 modules and the margin, of 3 pixels each, from (56, 6).
    let code = json!({"qr": "framelane", "width": 151, "height": 87, "x": 99.5, "y": 49.5});
    let plain = generated(&code);
    let pixels = frame(&plain, 0);
    for (x, color) in [
        (55, [0, 128, 128]),
        (56, [255; 3]),
        (67, [255; 3]),
        (68, [0; 3]),
        (130, [0; 3]),
        (142, [255; 3]),
        (143, [0, 128, 128]),
    ] {
        pixels.is(x, 18, color);
    }
    let styled = json!({"fill": "linear-gradient(navy, purple)", "width": 87, "border_radius": 9, "z_rotation": 8});
    on_all_backends("graphics_qr", &[plain, generated(&with(code, &styled))]);
}

#[test]
fn a_moving_polyline_with_an_outlier_stays_sharp() {
    let line = generated(
        &json!({"view_box": [0, 0, 1, 1], "points": [{"x": 0, "y": 0.5}, {"x": 1e9, "y": 0.5}],
        "stroke": "white", "stroke_width": 4, "keyframes": {"x": [{"time": 0, "value": 90}, {"time": 1, "value": 100}]}}),
    );
    let pixels = frame(&line, 5);
    pixels.is(100, 51, [255; 3]);
    pixels.is(100, 52, [0, 128, 128]);
}
