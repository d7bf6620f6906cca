//! SVG images: their sharpness under any magnification, and non-scaling strokes against Chromium.
#![expect(clippy::print_stdout, reason = "--nocapture shows the figures")]

use std::f64::consts::PI;
use std::path::Path;

use serde_json::{Value, json};

use super::chromium::screenshot;
use super::{canvas, frame, with};
use crate::support::golden::{Pixels, against_reference, drawn, staged_at};

fn svg(name: &str, fields: &Value) -> Value {
    let url = format!("http://media.test/{name}.svg");
    with(
        json!({"type": "image", "source_url": url, "duration": 2, "fit": "fill"}),
        fields,
    )
}

/// A white disc with a radius of 4 at (102, 49), on black.
fn disc(fields: &Value) -> Value {
    svg("disc", fields)
}

fn scene(fields: &Value, element: &Value) -> Value {
    with(
        json!({"type": "scene", "duration": 2, "elements": [element]}),
        fields,
    )
}

/// The frame at 1 s, which every backend must match.
fn on_backends(name: &str, composition: &Value) -> Pixels {
    let (scene, pictures) = staged_at(composition, 10);
    for nested in scene.layers().filter_map(|layer| layer.nested.as_ref()) {
        // A whole scene at 800 % would have 64 canvases.
        assert!(
            nested.scene.width * nested.scene.height <= 5 * 200 * 100,
            "{name}"
        );
    }
    let pixels = drawn(&scene, &pictures);
    against_reference(name, &scene, &pictures, &pixels);
    pixels
}

/// The centre and radius of a white disc, and the width of its edge. That is 1 if each pixel has its exact coverage.
fn measured(pixels: &Pixels) -> ([f64; 3], f64) {
    let mut area = 0.0;
    let mut centre = (0.0, 0.0);
    let mut partial = 0.0;
    for y in 0..pixels.height {
        for x in 0..pixels.width {
            let value = f64::from(pixels.at(x, y)[0]) / 255.0;
            area += value;
            centre.0 += value * (f64::from(x) + 0.5);
            centre.1 += value * (f64::from(y) + 0.5);
            partial += 6.0 * value * (1.0 - value);
        }
    }
    let radius = (area / PI).sqrt();
    let circle = [centre.0 / area, centre.1 / area, radius];
    (circle, partial / (2.0 * PI * radius))
}

#[test]
fn an_svg_is_sharp_under_any_magnification() {
    let plain = disc(&json!({}));
    // It has ended at 1 s, with a zoom of 4 about the centre.
    let ken_burns = json!({"focus": {"x": 0.5, "y": 0.5},
        "motion": [{"type": "ken_burns_in", "amount": 300, "duration": 1}]});
    let turned = json!({"scale": 800, "z_rotation": 30});
    let spinning = json!({"keyframes": {"scale": [{"time": 0, "value": 100}, {"time": 2, "value": 1500}],
        "z_rotation": [{"time": 0, "value": 0}, {"time": 2, "value": 60}]}});
    let graded = json!({"saturation": -100});
    let framed = json!({"border_radius": 10, "shadow_color": "black", "shadow_blur": 1});
    let both = |a: &Value, b: &Value| with(a.clone(), b);
    let one = |element: Value| canvas(&[element]);
    let member = scene(&json!({"id": "a"}), &plain);
    let grouped = |element: &Value| {
        let group = json!({"id": "g", "member_ids": ["a"], "scale": 8, "rotation_degrees": 30});
        with(one(element.clone()), &json!({"groups": [group]}))
    };
    let cases = [
        ("zoomed", one(disc(&json!({"zoom": 800}))), 8.0, 0.0),
        (
            "graded zoom",
            one(disc(&both(&json!({"zoom": 800}), &graded))),
            8.0,
            0.0,
        ),
        ("ken burns", one(disc(&ken_burns)), 4.0, 0.0),
        (
            "graded ken burns",
            one(disc(&both(&ken_burns, &graded))),
            4.0,
            0.0,
        ),
        (
            "framed ken burns",
            one(disc(&both(&ken_burns, &framed))),
            4.0,
            0.0,
        ),
        (
            "scene under ken burns",
            one(scene(&both(&ken_burns, &graded), &plain)),
            4.0,
            0.0,
        ),
        ("turned", one(disc(&both(&turned, &graded))), 8.0, 30.0),
        ("turned scene", one(scene(&turned, &plain)), 8.0, 30.0),
        (
            "graded scene",
            one(scene(&both(&json!({"scale": 800}), &graded), &plain)),
            8.0,
            0.0,
        ),
        (
            "framed scene",
            one(scene(&both(&turned, &framed), &plain)),
            8.0,
            30.0,
        ),
        (
            "graded in a scene",
            one(scene(&turned, &disc(&graded))),
            8.0,
            30.0,
        ),
        ("spinning scene", one(scene(&spinning, &plain)), 8.0, 30.0),
        (
            "turned in a zoomed scene",
            one(scene(
                &json!({"zoom": 800}),
                &scene(&json!({"z_rotation": 30}), &plain),
            )),
            8.0,
            30.0,
        ),
        ("scene in a group", grouped(&member), 8.0, 30.0),
    ];
    let mut wrong = Vec::new();
    for (name, composition, zoom, degrees) in cases {
        let (circle, edge) = measured(&on_backends(name, &composition));
        let (sin, cos) = f64::to_radians(degrees).sin_cos();
        let expected = [
            100.0 + zoom * (2.0 * cos + sin),
            50.0 + zoom * (2.0 * sin - cos),
            4.0 * zoom,
        ];
        println!("{name}: {circle:.2?}, edge {edge:.2}");
        let is_in_place = circle
            .iter()
            .zip(expected)
            .all(|(own, expected)| (own - expected).abs() < 0.3);
        // Each resampling widens the edge by up to 0.6. A raster that is magnified 4 times has over 6.
        if !is_in_place || edge > 2.3 {
            wrong.push(name);
        }
    }
    assert!(wrong.is_empty(), "{wrong:?}");
}

#[test]
fn a_zoomed_svg_is_rasterised_whole_only_for_a_pan() {
    let track =
        |from: Value, to: Value| json!([{"time": 0, "value": from}, {"time": 2, "value": to}]);
    let focus = track(json!({"x": 0.2, "y": 0.5}), json!({"x": 0.8, "y": 0.5}));
    for (fields, size) in [
        (json!({"zoom": 200}), (400, 200)),
        (json!({"zoom": 210}), (200, 100)),
        (json!({"scale": 700}), (200, 100)),
        (
            json!({"zoom": 700, "keyframes": {"focus": focus}}),
            (1400, 700),
        ),
        (
            json!({"zoom": 700, "keyframes": {"x": track(json!(90), json!(110))}}),
            (1400, 700),
        ),
    ] {
        let composition = canvas(&[disc(&fields)]);
        let [first, later] = [5, 10].map(|frame| staged_at(&composition, frame).1.remove(0));
        assert_eq!((first.frame.width, first.frame.height), size, "{fields}");
        assert_eq!(first.id, later.id, "{fields}");
    }
}

#[test]
fn a_magnified_scene_equals_one_of_that_size() {
    // The top left corner is in view, with its border and shadow.
    let card = |scale: f64, fields: &Value| {
        let size = 8.0 / scale;
        let card = json!({"x": 60, "y": 25, "x_anchor": "0%", "y_anchor": "0%", "scale": 100.0 * scale, "z_rotation": 10,
            "width": 60.0 * size, "height": 30.0 * size, "background_color": "teal", "border_radius": 4.0 * size,
            "border_width": size, "border_color": "white", "shadow_color": "red", "shadow_blur": size,
            "shadow_x": -2.0 * size, "shadow_y": size});
        let dot = disc(
            &json!({"x": 9.0 * size, "y": 6.0 * size, "width": 12.0 * size, "height": 6.0 * size}),
        );
        canvas(&[scene(&with(card, fields), &dot)])
    };
    for fields in [
        json!({}),
        json!({"hue_rotate": 90}),
        json!({"y_rotation": 12}),
    ] {
        let distance = on_backends("magnified card", &card(8.0, &fields))
            .distance(&frame(&card(1.0, &fields), 10));
        println!("{fields}: {distance:.3}");
        assert!(distance < 0.5, "{fields}: {distance}");
    }
}

#[test]
fn non_scaling_strokes_match_chromium() {
    // The drawing, its fields, and the style of the same `img`.
    let cases = [
        ("icon-strokes", json!({}), "width:200px;height:100px"),
        ("chart-strokes", json!({}), "width:200px;height:100px"),
        ("filled-only", json!({}), "width:200px;height:100px"),
        (
            "icon-strokes",
            json!({"width": 100, "height": 50, "scale": 200}),
            "width:100px;height:50px;transform:scale(2);transform-origin:0 0",
        ),
        (
            "icon-strokes",
            json!({"crop_right": 0.5, "crop_bottom": 0.5}),
            "width:400px;height:200px",
        ),
    ];
    let images = cases.iter().map(|(name, _, style)| {
        let file = Path::new(env!("CARGO_MANIFEST_DIR"))
            .join(format!("tests/graphics/drawings/{name}.svg"));
        let data = std::fs::read_to_string(file).unwrap();
        let data = data
            .replace('&', "%26")
            .replace('#', "%23")
            .replace('\n', " ");
        format!(
            "<div style='width:200px;height:100px;overflow:hidden'>\
             <img style='display:block;{style}' src='data:image/svg+xml,{data}'></div>"
        )
    });
    let page = screenshot(&images.collect::<String>());
    for (row, (name, fields, _)) in (0..).zip(&cases) {
        let ours = on_backends(name, &canvas(&[svg(name, fields)]));
        let pixels = (0..100).flat_map(|y| (0..200).map(move |x| (x, y)));
        let differences = pixels.map(|(x, y)| {
            let channels = page
                .get_pixel(x, row * 100 + y)
                .0
                .into_iter()
                .zip(ours.at(x, y));
            channels
                .map(|(theirs, ours)| theirs.abs_diff(ours))
                .max()
                .unwrap()
        });
        // Anti-aliasing differs by less. An edge that is off by half a pixel, or has none, differs by more.
        let wrong = differences.filter(|levels| *levels > 96).count();
        println!("{name} with {fields}: {wrong}");
        assert!(wrong <= 5, "{name} with {fields}: {wrong} pixels");
    }
}

#[test]
fn two_viewports_of_one_svg_do_not_share_a_raster() {
    let small = svg(
        "icon-strokes",
        &json!({"width": 100, "height": 50, "scale": 200}),
    );
    let large = svg("icon-strokes", &json!({}));
    let hidden = with(small, &json!({"opacity": 0.01}));
    let alone = frame(&canvas(std::slice::from_ref(&large)), 10);
    for elements in [[hidden.clone(), large.clone()], [large, hidden]] {
        assert!(on_backends("two viewports", &canvas(&elements)).distance(&alone) < 0.05);
    }
}
