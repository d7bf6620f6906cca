//! Isolated boxes with `"overflow": "visible"`, against plain boxes.

use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use serde_json::{Value, json};

use super::{canvas, frame, with};
use crate::support::golden::Pixels;

const TREES: u64 = 40;
/// The rounding of three nested 8-bit canvases.
const TOLERANCE: u8 = 4;

fn color(rng: &mut StdRng) -> String {
    format!("#{:06x}", rng.random_range(0..1 << 24))
}

/// A random element. Each box in it has the fields of `isolation`.
fn element(rng: &mut StdRng, depth: u32, isolation: &Value) -> Value {
    let mut fields = match rng.random_range(0..3) {
        _ if depth > 0 => {
            let children: Vec<_> = (0..rng.random_range(1..4))
                .map(|_| child(rng, depth, isolation))
                .collect();
            let direction = if rng.random() { "row" } else { "column" };
            let fields = json!({"type": "box", "flex_direction": direction, "padding": rng.random_range(2..8), "gap": 3,
                "background_color": color(rng), "elements": children});
            with(fields, isolation)
        }
        0 => json!({"type": "text", "text": "Jiffy", "font_size": 16, "width": 20, "height": 10}),
        1 => json!({"type": "image", "source_url": "http://host/quad.png", "width": 14}),
        _ => {
            json!({"type": "shape", "shape": "ellipse", "fill": color(rng), "width": 24, "height": 12})
        }
    };
    let mut options = vec![
        json!({"border_radius": 5}),
        json!({"border_width": 2, "border_color": color(rng)}),
        json!({"shadow_color": color(rng), "shadow_blur": 4, "shadow_x": rng.random_range(-9..9)}),
    ];
    if depth == 0 {
        options.push(json!({"z_rotation": rng.random_range(0..90)}));
        options.push(json!({"motion": [{"type": "slide_left", "duration": 1.4}]}));
    }
    for option in options {
        if rng.random_bool(0.3) {
            fields = with(fields, &option);
        }
    }
    fields
}

fn child(rng: &mut StdRng, parent_depth: u32, isolation: &Value) -> Value {
    let depth = rng.random_range(0..parent_depth);
    let position = if rng.random() {
        json!({"position": "absolute", "x": rng.random_range(-70..90), "y": rng.random_range(-40..50),
            "x_anchor": 0, "y_anchor": 0})
    } else {
        json!({"margin": rng.random_range(-6..3), "flex_shrink": 0})
    };
    with(element(rng, depth, isolation), &position)
}

fn largest_difference(a: &Pixels, b: &Pixels) -> u8 {
    let pairs = a.bytes.iter().zip(&b.bytes);
    pairs.map(|(a, b)| a.abs_diff(*b)).max().unwrap()
}

#[test]
fn a_tree_with_visible_overflow_looks_the_same_when_it_is_isolated() {
    let mut clipped = 0;
    for seed in 0..TREES {
        let tree = |isolation: &Value| {
            let root = element(&mut StdRng::seed_from_u64(seed), 3, isolation);
            canvas(&[with(
                root,
                &json!({"duration": 2, "x": 61, "y": 27, "x_anchor": 0, "y_anchor": 0}),
            )])
        };
        let plain = frame(&tree(&json!({})), 10);
        for isolation in [
            json!({"overflow": "visible", "opacity": 99.9}),
            json!({"overflow": "visible", "motion": [{"type": "fade", "duration": 0.5}]}),
        ] {
            let tree = tree(&isolation);
            let difference = largest_difference(&frame(&tree, 10), &plain);
            assert!(
                difference <= TOLERANCE,
                "seed {seed} differs by {difference}: {tree}"
            );
        }
        let default = frame(&tree(&json!({"opacity": 99.9})), 10);
        clipped += u64::from(largest_difference(&default, &plain) > TOLERANCE);
    }
    assert!(clipped > TREES * 3 / 4, "only {clipped} trees overflow");
}

/// A card from (70, 30) to (130, 70), with a badge around its top right corner.
fn card(fields: &Value) -> Value {
    let badge = json!({"type": "shape", "shape": "rectangle", "fill": "red", "position": "absolute", "x": "100%", "y": 0,
        "width": 20, "height": 20});
    let card = json!({"type": "box", "id": "card", "duration": 2, "width": 60, "height": 40, "border_radius": 6,
        "background_color": "blue", "elements": [badge]});
    with(card, fields)
}

#[test]
fn a_badge_is_whole_whatever_isolates_its_box() {
    let alone = |fields: Value| canvas(&[card(&fields)]);
    let next = card(&json!({"id": "next", "time": 2}));
    let dissolve = json!({"transitions": [{"type": "cross_dissolve", "from_id": "card", "to_id": "next", "duration": 1}]});
    let pair = [card(&json!({"overflow": "visible"})), next.clone()]
        .map(|card| with(card, &json!({"position": "absolute"})));
    let holder = json!({"type": "box", "width": 20, "height": 20, "elements": pair});
    for mut composition in [
        alone(json!({"opacity": 80})),
        alone(json!({"motion": [{"type": "fade", "duration": 2}]})),
        alone(json!({"motion": [{"type": "wipe_left", "duration": 2}]})),
        alone(
            json!({"keyframes": {"opacity": [{"time": 0, "value": 0}, {"time": 1, "value": 100}]}}),
        ),
        alone(json!({"z_rotation": 2})),
        alone(json!({"y_rotation": 10})),
        alone(json!({"scale": 103})),
        alone(json!({"blend_mode": "screen"})),
        alone(json!({"blur": 40, "saturation": 10})),
        alone(json!({"background_color": "transparent", "shadow_color": "green", "shadow_y": 4})),
        alone(json!({"opacity": 80, "width": "auto", "height": "auto", "x": 130, "y": 30})),
        alone(json!({"opacity": 80, "elements": [card(&json!({"id": "inner"}))]})),
        with(
            alone(json!({})),
            &json!({"groups": [{"id": "group", "member_ids": ["card"]}]}),
        ),
        with(canvas(&[card(&json!({})), next]), &dissolve),
        canvas(&[with(holder, &dissolve)]),
    ] {
        assert_eq!(frame(&composition, 16).at(136, 24)[0], 0, "{composition}");
        composition["elements"][0]["overflow"] = "visible".into();
        assert!(
            frame(&composition, 16).at(136, 24)[0] > 128,
            "{composition}"
        );
    }
}

#[test]
fn a_slide_starts_with_the_overflow_off_the_canvas() {
    let sliding = card(&json!({"overflow": "visible", "motion": [{"type": "slide_right"}]}));
    assert_eq!(frame(&canvas(&[sliding]), 0).mean(0), 0.0);
}
