//! Primitives, backdrop filters and scale.

use serde_json::{Value, json};

use super::{canvas, frame, on_all_backends, shape, with};

fn primitive(name: &str, fields: &Value) -> Value {
    with(
        json!({"type": "shape", "shape": name, "duration": 2}),
        fields,
    )
}

/// A white left half, below `fields` on a box of 80 × 40 in the middle.
fn over_an_edge(fields: &Value) -> Value {
    canvas(&[
        primitive(
            "rectangle",
            &with(json!({"width": 80, "height": 40}), fields),
        ),
        shape(&json!({"x": 50, "width": 100})),
    ])
}

#[test]
fn a_primitive_has_an_even_stroke_in_pixels() {
    let outlined =
        json!({"width": 160, "height": 40, "fill": "none", "stroke": "white", "stroke_width": 4});
    let cases = ["rectangle", "ellipse", "line"].map(|name| canvas(&[primitive(name, &outlined)]));
    let ink = |case: &Value| {
        let pixels = frame(case, 0);
        let sum = |points: Vec<(u32, u32)>| {
            (points
                .into_iter()
                .map(|(x, y)| u32::from(pixels.at(x, y)[0]))
                .sum::<u32>()
                + 127)
                / 255
        };
        (
            sum((0..200).map(|x| (x, 50)).collect()),
            sum((0..100).map(|y| (100, y)).collect()),
        )
    };
    assert_eq!(cases.each_ref().map(ink), [(8, 8), (8, 8), (160, 4)]);
    on_all_backends("graphics_primitives", &cases);
}

#[test]
fn a_backdrop_filter_acts_inside_its_shape_and_scales_with_it() {
    let blurred = frame(&over_an_edge(&json!({"backdrop_blur": 8})), 0);
    // One sigma from an edge, a Gaussian leaves 15%.
    assert!(blurred.at(108, 50)[0].abs_diff(37) <= 4 && blurred.at(91, 50)[0].abs_diff(218) <= 4);
    assert_eq!([blurred.at(99, 29)[0], blurred.at(100, 29)[0]], [255, 0]);
    let scaled = frame(
        &over_an_edge(
            &json!({"backdrop_blur": 4, "width": 40, "height": 20, "scale": 400, "x_scale": 50, "y_scale": 50}),
        ),
        0,
    );
    assert!(scaled.distance(&blurred) < 0.01);
    let cells = frame(&over_an_edge(&json!({"backdrop_pixelate": 16})), 0);
    assert_eq!(
        [91, 92, 107, 108].map(|x| cells.at(x, 50)[0]),
        [255, 128, 128, 0]
    );
    let glass = json!({"backdrop_blur": 5, "backdrop_pixelate": 7, "shape": "ellipse", "z_rotation": 20, "fill": "#ff000040", "opacity": 80});
    let transparent = with(
        over_an_edge(&json!({"backdrop_blur": 8})),
        &json!({"background_color": "transparent", "output_format": "png"}),
    );
    // The filter replaces what it covers, so nothing sharp remains on a transparent canvas.
    assert!(frame(&transparent, 0).at(99, 50)[3] < 140);
    on_all_backends(
        "graphics_backdrops",
        &[
            over_an_edge(&glass),
            over_an_edge(&json!({"backdrop_pixelate": 16})),
            transparent,
        ],
    );
}

#[test]
fn render_scale_matches_a_composition_doubled_by_hand() {
    let design = |k: u32| {
        let text = json!({"type": "text", "text": "Two lines of text", "duration": 2, "font_size": 22 * k, "max_width": 130 * k,
            "background": true, "background_color": "navy", "shadow": true, "x_padding": 5 * k, "y_padding": 2 * k});
        with(
            canvas(&[text]),
            &json!({"width": 200 * k, "height": 100 * k, "background_color": "gray"}),
        )
    };
    let distance =
        frame(&with(design(1), &json!({"render_scale": 2})), 0).distance(&frame(&design(2), 0));
    assert!(distance < 0.1, "{distance}");
}
