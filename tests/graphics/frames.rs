//! Borders, corners, shadows and outlines against their geometry, in the reference and on both backends.

use serde_json::{Value, json};

use super::{canvas, frame, shape, with};
use crate::support::golden::{Pixels, against_reference, drawn, staged_at};

const WHITE: &str = "white.png";

fn image(name: &str, fields: &Value) -> Value {
    let url = format!("http://media.test/{name}");
    let element =
        json!({"type": "image", "source_url": url, "duration": 2, "width": 80, "height": 80});
    with(element, fields)
}

/// The reference's frame, which both backends match.
fn checked(element: &Value, index: u64) -> Pixels {
    let (scene, pictures) = staged_at(&canvas(std::slice::from_ref(element)), index);
    let pixels = drawn(&scene, &pictures);
    against_reference("frames", &scene, &pictures, &pixels);
    pixels
}

fn positions() -> impl Iterator<Item = (u32, u32)> {
    (0..100).flat_map(|y| (0..200).map(move |x| (x, y)))
}

#[track_caller]
fn assert_alike(element: &Value, twin: &Value, index: u64) {
    let actual = checked(element, index);
    let expected = frame(&canvas(std::slice::from_ref(twin)), index);
    let errors = actual.bytes.iter().zip(&expected.bytes);
    let error = errors.map(|(a, b)| a.abs_diff(*b)).max().unwrap();
    assert!(error <= 2, "{element} differs by {error}");
}

#[test]
fn nothing_leaks_outside_a_border() {
    let border = json!({"border_width": 6, "border_color": "blue", "width": 80, "height": 80});
    let card = json!({"type": "box", "duration": 2, "background_color": "white"});
    let contents = [
        image(WHITE, &json!({})),
        shape(&json!({"fill": "white"})),
        card,
    ];
    // Each outline, with the distance from the centre beyond which a pixel has none of the content.
    type Distance = fn(f64, f64) -> f64;
    let square: Distance = |x, y| x.abs().max(y.abs());
    let outlines: [(Value, Distance); 4] = [
        (json!({"border_radius": "50%"}), f64::hypot),
        (json!({"mask_shape": "circle"}), f64::hypot),
        (json!({}), square),
        (json!({"z_rotation": 90}), square),
    ];
    for content in contents {
        for (outline, distance) in &outlines {
            let placed = with(border.clone(), &json!({"x": 100.5, "y": 50.25}));
            let element = with(with(content.clone(), &placed), outline);
            let pixels = checked(&element, 0);
            pixels.is(100, 50, [255; 3]);
            for (x, y) in positions() {
                let [red, ..] = pixels.at(x, y);
                let is_outside = distance(f64::from(x) - 100.0, f64::from(y) - 49.75) > 37.0;
                assert!(!is_outside || red <= 1, "{element}: {red} at {x}, {y}");
            }
        }
    }
}

#[test]
fn a_rounded_edge_has_the_coverage_of_its_area() {
    for opacity in [1.0, 0.4] {
        let fill = format!("rgba(255, 255, 255, {opacity})");
        let fields =
            json!({"fill": fill, "x": 100.5, "width": 80, "height": 80, "border_radius": 20});
        let pixels = checked(&shape(&fields), 0);
        let area = 80.0 * 80.0 - (4.0 - std::f64::consts::PI) * 20.0 * 20.0;
        let drawn_area = pixels.mean(0) / 255.0 * 200.0 * 100.0 / opacity;
        assert!((drawn_area - area).abs() < 4.0, "{drawn_area}, not {area}");
    }
}

#[test]
fn border_radius_rounds_a_contained_picture() {
    let rounded = json!({"border_radius": 16, "shadow_color": "red", "shadow_y": 5});
    for kind in ["image", "video"] {
        let name = if kind == "image" {
            "ramp.png"
        } else {
            "bars.mp4"
        };
        let fields = json!({"type": kind, "fit": "contain", "width": 128, "height": 90});
        let contained = with(image(name, &fields), &rounded);
        assert_alike(
            &contained,
            &with(contained.clone(), &json!({"height": 72})),
            0,
        );
    }
    // The radius is at most that of a pill.
    let pill = image(
        "ramp.png",
        &json!({"width": 128, "height": 90, "border_radius": 45}),
    );
    assert_alike(&pill, &with(pill.clone(), &json!({"height": 72})), 0);
}

#[test]
fn a_border_and_a_letterbox_keep_the_corners_of_the_box() {
    for fields in [
        json!({"border_width": 2, "border_color": "white"}),
        json!({"letterbox": "blur"}),
    ] {
        let contained = image(WHITE, &json!({"width": 160, "border_radius": 16}));
        let pixels = checked(&with(contained, &fields), 0);
        // The corners of the picture and of the box, and the side of the box.
        pixels.is(62, 13, [255; 3]);
        pixels.is(21, 11, [0; 3]);
        pixels.is(20, 50, [255; 3]);
    }
}

#[test]
fn a_flip_moves_neither_a_shadow_nor_a_wipe() {
    let shadow = json!({"shadow_color": "red", "shadow_x": 8, "shadow_y": 6});
    let wipe = |name| json!({"motion": [{"type": name, "duration": 1, "easing": "linear"}]});
    // The picture is symmetric, so its flipped twin is itself.
    for fields in [shadow, wipe("wipe_right"), wipe("wipe_up")] {
        let plain = image(WHITE, &fields);
        for flip in ["flip_horizontal", "flip_vertical"] {
            assert_alike(&with(plain.clone(), &json!({flip: true})), &plain, 3);
        }
    }
}

#[test]
fn rotation_a_negative_scale_and_a_flipped_scene_move_a_shadow() {
    let cast = |x: i32| image(WHITE, &json!({"shadow_color": "red", "shadow_x": x}));
    for element in [
        with(cast(8), &json!({"z_rotation": 180})),
        with(cast(8), &json!({"x_scale": -100})),
        json!({"type": "scene", "flip_horizontal": true, "elements": [cast(8)]}),
    ] {
        assert_alike(&element, &cast(-8), 0);
    }
}

/// The harness runs no model, so the disc's own alpha is the matte. Its radius is 20 of 48 texels.
fn cutout(fields: &Value) -> Value {
    let outlined =
        json!({"remove_background": true, "width": 48, "height": 48, "border_color": "blue"});
    with(image("disc.png", &outlined), fields)
}

#[test]
fn a_border_outlines_a_cutout() {
    for width in [2.0, 5.0, 12.0] {
        let pixels = checked(&cutout(&json!({"border_width": width})), 0);
        // The outline of a disc this small is up to a tenth thinner than along a straight edge.
        let full = 20.0 + 0.9 * width - 1.0;
        for (x, y) in positions() {
            let radius = (f64::from(x) - 99.5).hypot(f64::from(y) - 49.5);
            let [.., blue, _] = pixels.at(x, y);
            if radius > 20.0 + width + 1.0 {
                pixels.is(x, y, [0; 3]);
            } else if (20.5..full).contains(&radius) {
                assert!(blue >= 253, "{width}: {blue} at {x}, {y}");
            }
        }
    }
}

#[test]
fn an_outline_has_its_width_along_straight_edges_and_casts_the_shadow() {
    for width in [1, 4, 9, 20] {
        let fields = json!({"remove_background": true, "width": 56, "height": 56, "border_width": width,
            "border_color": "blue", "shadow_color": "red", "shadow_x": 10});
        let pixels = checked(&image(WHITE, &fields), 0);
        let sum = |channel: usize, columns: std::ops::Range<u32>| {
            let values = columns.map(|x| f64::from(pixels.at(x, 50)[channel]));
            values.sum::<f64>() / 255.0
        };
        let drawn = sum(2, 0..72);
        assert!(
            (drawn - f64::from(width)).abs() < 0.3,
            "{drawn}, not {width}"
        );
        assert!((sum(0, 128..200) - 10.0).abs() < 0.3, "{width}");
    }
}

#[test]
fn a_cutout_with_a_mask_or_corners_keeps_its_frame() {
    for fields in [
        json!({"mask_shape": "diamond"}),
        json!({"border_radius": 4}),
    ] {
        let framed = with(cutout(&json!({"border_width": 3})), &fields);
        let twin = with(framed.clone(), &json!({"remove_background": false}));
        assert_alike(&framed, &twin, 0);
    }
}
