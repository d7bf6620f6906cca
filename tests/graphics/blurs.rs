//! `filter_blur` against a numerical Gaussian.

use framelane::render::Graph;
use framelane::render::offscreen::stages;
use serde_json::{Value, json};

use super::{canvas, frame, on_all_backends, shape, with};
use crate::support::backends::each_backend;
use crate::support::golden::{Pixels, staged_at};

/// The green channel of `sharp` after a Gaussian blur, with black beyond the frame.
fn gaussian(sharp: &Pixels, sigma: f64) -> Vec<f64> {
    let weight = |distance: u32| (-0.5 * (f64::from(distance) / sigma).powi(2)).exp();
    let weights: Vec<f64> = (0..1000).map(weight).collect();
    let total = 2.0 * weights.iter().sum::<f64>() - 1.0;
    let blurred = |line: &[f64]| -> Vec<f64> {
        let at = |centre: usize| {
            line.iter()
                .enumerate()
                .map(move |(index, value)| (index.abs_diff(centre), value))
        };
        let sum = |centre| {
            at(centre)
                .map(|(distance, value)| weights[distance] * value)
                .sum::<f64>()
        };
        (0..line.len()).map(|centre| sum(centre) / total).collect()
    };
    let row = |y| Vec::from_iter((0..sharp.width).map(|x| f64::from(sharp.at(x, y)[1])));
    let rows: Vec<_> = (0..sharp.height).map(|y| blurred(&row(y))).collect();
    let column = |x: usize| Vec::from_iter(rows.iter().map(|row| row[x]));
    let columns: Vec<_> = (0..rows[0].len()).map(|x| blurred(&column(x))).collect();
    (0..rows.len())
        .flat_map(|y| columns.iter().map(move |column| column[y]))
        .collect()
}

#[track_caller]
fn assert_blurred(element: &Value, blur: &Value, sigma: f64) -> Value {
    let sharp = frame(&canvas(std::slice::from_ref(element)), 10);
    let composition = canvas(&[with(element.clone(), blur)]);
    let actual = frame(&composition, 10);
    let greens = actual.bytes.iter().skip(1).step_by(4);
    let errors = greens
        .zip(gaussian(&sharp, sigma))
        .map(|(actual, expected)| (f64::from(*actual) - expected).abs());
    let error = errors.fold(0.0, f64::max);
    assert!(
        error <= 5.0 && actual.distance(&sharp) > 0.3,
        "{error} in {composition}"
    );
    composition
}

fn block() -> Value {
    shape(&json!({"width": 60, "height": 40, "fill": "white"}))
}

#[test]
fn every_kind_of_element_blurs_beyond_its_box() {
    let decorated = json!({"fill": "#080", "border_width": 4, "border_color": "white", "shadow_color": "lime", "shadow_x": 12});
    let elements = [
        with(block(), &decorated),
        json!({"type": "text", "text": "Blur", "font_size": 50, "font_weight": 900, "duration": 2}),
        json!({"type": "image", "source_url": "http://a.example/quad.png", "width": 50, "height": 50, "duration": 2}),
        json!({"type": "video", "source_url": "http://a.example/bars.mp4", "width": 80, "height": 44}),
        json!({"type": "box", "gap": 10, "elements": [block(), block()]}),
        json!({"type": "box", "overflow": "visible", "width": 20, "elements": [with(block(), &json!({"flex_shrink": 0}))]}),
        json!({"type": "scene", "elements": [block()]}),
    ];
    let blurred = elements.map(|element| {
        assert_blurred(
            &with(element, &json!({"duration": 2})),
            &json!({"filter_blur": 6}),
            6.0,
        )
    });
    on_all_backends("graphics_filter_blur", &blurred);
}

#[test]
fn the_blur_scales_with_its_element_and_may_be_wide() {
    assert_blurred(&block(), &json!({"filter_blur": "40vh"}), 40.0);
    assert_blurred(
        &with(block(), &json!({"scale": 50})),
        &json!({"filter_blur": 8}),
        4.0,
    );
    // The raster's scale is 200 % here, and changes in steps.
    let growing =
        json!({"keyframes": {"scale": [{"time": 0, "value": 50}, {"time": 2, "value": 250}]}});
    assert_blurred(&with(block(), &growing), &json!({"filter_blur": 4}), 6.0);
}

#[test]
fn a_layer_far_beyond_the_canvas_is_cropped_on_every_backend() {
    let large = json!({"type": "image", "source_url": "http://a.example/quad.png", "width": 700, "height": 500, "duration": 2});
    let looks = [
        json!({"filter_blur": 6}),
        json!({"x": -200, "y": -180, "border_radius": 40, "shadow_color": "lime", "shadow_x": 12}),
    ];
    for look in looks {
        let (scene, pictures) = staged_at(&canvas(&[with(large.clone(), &look)]), 10);
        let cropped = Graph::whole(&scene, &pictures);
        let mut whole = cropped.clone();
        let draw = &mut whole.draws[0];
        (draw.stages, draw.placement) =
            stages(scene.layers().next().unwrap(), &pictures[0]).unwrap();
        assert!(
            cropped.draws[0].bytes(&pictures) < draw.bytes(&pictures),
            "{look}"
        );
        each_backend(|backend| {
            let [actual, expected] = [&cropped, &whole]
                .map(|graph| Pixels::of(&backend.draw(graph, &pictures).unwrap()));
            let pairs = actual.bytes.iter().zip(&expected.bytes);
            let difference = pairs.map(|(a, b)| a.abs_diff(*b)).max();
            assert!(
                difference <= Some(1),
                "{look} on {}: {difference:?}",
                backend.fingerprint()
            );
        });
    }
}
