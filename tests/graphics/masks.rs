//! Masks against their formula, in the reference, on both backends and in the encoder's planes.

use framelane::render::planar::{PlanarCompositor, is_faster_on_cpu};
use framelane::render::{Graph, reference};
use serde_json::{Value, json};

use super::{canvas, frame, on_all_backends, shape, with};
use crate::support::backends::each_backend;
use crate::support::footage::samples;
use crate::support::golden::{Pixels, drawn, staged_at};

const MODES: [&str; 4] = ["alpha", "luminance", "alpha_inverted", "luminance_inverted"];

fn source(kind: &str, name: &str, fields: &Value) -> Value {
    let url = format!("http://media.test/{name}");
    with(
        json!({"type": kind, "source_url": url, "duration": 2, "fit": "fill"}),
        fields,
    )
}

fn title() -> Value {
    json!({"type": "text", "text": "Mask", "font_size": 64, "font_weight": 900, "duration": 2})
}

fn masked(element: &Value, mask: &Value, mode: &str) -> Value {
    canvas(&[
        with(element.clone(), &json!({"mask": "m", "mask_mode": mode})),
        with(mask.clone(), &json!({"id": "m"})),
    ])
}

fn over(color: &str, composition: Value) -> Value {
    with(composition, &json!({"background_color": color}))
}

fn luma([r, g, b]: [f64; 3]) -> f64 {
    0.2126 * r + 0.7152 * g + 0.0722 * b
}

/// The premultiplied pixels of an element without anything else.
fn alone(element: &Value) -> Vec<[f64; 4]> {
    let image = frame(
        &over("transparent", canvas(std::slice::from_ref(element))),
        0,
    );
    let pixels = image.bytes.as_chunks::<4>().0.iter();
    pixels.map(|pixel| pixel.map(f64::from)).collect()
}

/// CSS Masking, then source-over on `#3c78b4`.
fn formula(color: [f64; 4], [r, g, b, a]: [f64; 4], mode: &str) -> [f64; 4] {
    let factor = match mode {
        "alpha" => a,
        "luminance" => luma([r, g, b]),
        "alpha_inverted" => 255.0 - a,
        _ => 255.0 - luma([r, g, b]),
    } / 255.0;
    let below = [60.0, 120.0, 180.0, 255.0];
    std::array::from_fn(|n| color[n] * factor + below[n] * (1.0 - color[3] / 255.0 * factor))
}

fn largest_error(actual: &[u8], expected: &[f64]) -> f64 {
    assert_eq!(actual.len(), expected.len());
    let errors = actual
        .iter()
        .zip(expected)
        .map(|(a, b)| (f64::from(*a) - b).abs());
    errors.fold(0.0, f64::max)
}

#[test]
fn every_mode_is_within_two_levels_of_its_formula() {
    let gradient = shape(&json!({"x": 121, "width": 120, "height": 70,
        "fill": "linear-gradient(90deg, white, #ff000080, lime, transparent, blue)"}));
    let photo = source("image", "ramp.png", &json!({"x": 90, "width": 150}));
    let shadowed = json!({"shadow_color": "red", "shadow_x": 6, "opacity": 70});
    let card = json!({"type": "box", "duration": 2, "width": 90, "height": 50, "background_color": "gold"});
    for (element, mask) in [
        (photo.clone(), gradient.clone()),
        (with(photo.clone(), &json!({"opacity": 60})), title()),
        (
            with(title(), &shadowed),
            with(photo.clone(), &json!({"opacity": 80})),
        ),
        (json!({"type": "scene", "elements": [gradient]}), card),
        (photo, shape(&json!({"x": 190, "width": 10}))),
    ] {
        let inputs = Vec::from_iter(alone(&element).into_iter().zip(alone(&mask)));
        for mode in MODES {
            let composition = over("#3c78b4", masked(&element, &mask, mode));
            let expected = Vec::from_iter(
                inputs
                    .iter()
                    .map(|(color, mask)| formula(*color, *mask, mode)),
            );
            let check = |name: &str, actual: &[u8], expected: &[f64]| {
                let error = largest_error(actual, expected);
                assert!(error <= 2.0, "{name} is off by {error}: {composition}");
            };
            let (scene, pictures) = staged_at(&composition, 0);
            let graph = Graph::whole(&scene, &pictures);
            check(
                "the reference",
                &drawn(&scene, &pictures).bytes,
                expected.as_flattened(),
            );
            each_backend(|backend| {
                let actual = Pixels::of(&backend.draw(&graph, &pictures).unwrap());
                check(
                    &backend.fingerprint(),
                    &actual.bytes,
                    expected.as_flattened(),
                );
            });
            let (_, planes) = PlanarCompositor::new(0)
                .draw(&graph, &pictures)
                .unwrap()
                .unwrap();
            let lumas = expected
                .iter()
                .map(|[r, g, b, _]| 16.0 + luma([*r, *g, *b]) * 219.0 / 255.0);
            check("the Y plane", &samples(&planes)[0], &Vec::from_iter(lumas));
        }
    }
}

#[test]
fn masking_follows_transforms_and_precedes_blending() {
    let yellow =
        shape(&json!({"fill": "yellow", "blend_mode": "multiply", "mask_shape": "circle"}));
    let bar = shape(&json!({"width": 20, "height": 200, "z_rotation": 90}));
    let blended = over("cyan", masked(&yellow, &bar, "alpha"));
    let pixels = frame(&blended, 0);
    pixels.is(60, 50, [0, 255, 0]);
    pixels.is(40, 50, [0, 255, 255]);
    pixels.is(100, 30, [0, 255, 255]);
    // An element that misses its mask must not shift the images of those above it.
    let mut missed = masked(&shape(&json!({"y": 5, "height": 10})), &bar, "alpha");
    missed["elements"].as_array_mut().unwrap().push(title());
    assert!(frame(&missed, 0).bytes == frame(&canvas(&[title()]), 0).bytes);
    let gradient = shape(&json!({"fill": "linear-gradient(90deg, gold, red)"}));
    on_all_backends(
        "track_mattes",
        &[blended, missed, masked(&gradient, &title(), "alpha")],
    );
}

#[test]
fn cached_mattes_give_the_bytes_of_a_first_frame() {
    let dot = source("video", "dot.mp4", &json!({}));
    let fading = with(
        title(),
        &json!({"text_color": "red", "motion": [{"type": "fade", "duration": 0.3}]}),
    );
    let mut warm = PlanarCompositor::new(1 << 26);
    for (element, mask) in [(&dot, &fading), (&shape(&json!({})), &dot)] {
        let by_mode = MODES.map(|mode| (mode, 4));
        for (mode, index) in (1..4).map(|index| ("luminance", index)).chain(by_mode) {
            let (scene, pictures) = staged_at(&over("teal", masked(element, mask, mode)), index);
            let graph = Graph::whole(&scene, &pictures);
            assert!(is_faster_on_cpu(&graph, &pictures));
            let [cached, plain] = [&mut warm, &mut PlanarCompositor::new(0)]
                .map(|compositor| samples(&compositor.draw(&graph, &pictures).unwrap().unwrap().1));
            assert!(cached == plain, "{mode}, frame {index}");
        }
    }
}

#[test]
fn a_fully_hidden_element_changes_no_sample() {
    let bar = shape(&json!({"x": 50.5, "width": 21, "height": 30, "fill": "red"}));
    let video = source("video", "bars.mp4", &json!({}));
    let black = shape(&json!({"fill": "black"}));
    let white = shape(&json!({"fill": "white"}));
    let (scene, pictures) = staged_at(&over("teal", canvas(&[])), 0);
    let empty = samples(&reference::draw_i420(&scene, &pictures).unwrap());
    for composition in [
        masked(&video, &black, "luminance"),
        masked(&video, &black, "alpha_inverted"),
        masked(&video, &white, "luminance_inverted"),
        masked(&title(), &white, "luminance_inverted"),
        masked(&bar, &bar, "alpha_inverted"),
    ] {
        let (scene, pictures) = staged_at(&over("teal", composition.clone()), 0);
        let graph = Graph::whole(&scene, &pictures);
        let (_, planes) = PlanarCompositor::new(0)
            .draw(&graph, &pictures)
            .unwrap()
            .unwrap();
        assert!(samples(&planes) == empty, "{composition}");
    }
}
