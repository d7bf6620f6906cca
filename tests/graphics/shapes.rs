//! Positions, masks, colours and errors of shapes.

use framelane::composition::{Json, Limits, ViolationCode, validate};
use serde_json::json;

use super::{Pixels, canvas, frame, on_all_backends, shape, with};

fn centroid(pixels: &Pixels) -> (f64, f64) {
    let mut sums = [0.0; 3];
    for (x, y) in (0..pixels.height).flat_map(|y| (0..pixels.width).map(move |x| (x, y))) {
        for (sum, value) in sums
            .iter_mut()
            .zip([f64::from(x) + 0.5, f64::from(y) + 0.5, 1.0])
        {
            *sum += value * f64::from(pixels.at(x, y)[0]);
        }
    }
    (sums[0] / sums[2], sums[1] / sums[2])
}

#[test]
fn keyframed_and_grouped_shapes_are_drawn_within_a_quarter_pixel() {
    let keyframes = json!({"x": [{"time": 0, "value": 80}, {"time": 1, "value": 93}]});
    let alone = canvas(&[shape(
        &json!({"id": "a", "width": 10, "height": 6, "y": 40.3, "keyframes": keyframes}),
    )]);
    let group = json!({"id": "g", "member_ids": ["a"], "pivot": {"x": 0.5, "y": 0.5}, "scale": 1.5, "rotation_degrees": 90});
    let grouped = with(alone.clone(), &json!({"groups": [group]}));
    for index in 0..=10_u32 {
        let x = 80.0 + 1.3 * f64::from(index);
        for (composition, expected) in [
            (&alone, (x, 40.3)),
            (&grouped, (114.55, 50.0 + 1.5 * (x - 100.0))),
        ] {
            let (x, y) = centroid(&frame(composition, index.into()));
            assert!(
                (x - expected.0).hypot(y - expected.1) <= 0.25,
                "({x}, {y}), not {expected:?}"
            );
        }
    }
    on_all_backends("graphics_groups", &[alone, grouped]);
}

#[test]
fn masks_keep_the_centre_and_cut_the_corner() {
    let masked = ["circle", "diamond", "hexagon", "star", "heart", "triangle"]
        .map(|mask| canvas(&[shape(&json!({"width": 100, "mask_shape": mask}))]));
    let areas = masked.each_ref().map(|composition| {
        let pixels = frame(composition, 0);
        pixels.is(100, 50, [255; 3]);
        pixels.is(51, 1, [0; 3]);
        pixels.mean(0) / 255.0 * 2.0
    });
    assert!(
        (areas[0] - std::f64::consts::FRAC_PI_4).abs() < 0.01 && (areas[1] - 0.5).abs() < 0.01,
        "{areas:?}"
    );
    on_all_backends("graphics_masks", &masked);
}

#[test]
fn blend_modes_and_colour_keyframes_apply_over_a_gradient() {
    let fill = json!([{"time": 0, "value": "#000000"}, {"time": 2, "value": "#8040c0"}]);
    let compositions = [
        ("none", [64, 32, 96]),
        ("add", [255, 48, 96]),
        ("difference", [160, 16, 96]),
    ]
    .map(|(mode, expected)| {
        let element =
            shape(&json!({"width": 100, "blend_mode": mode, "keyframes": {"fill": fill}}));
        let composition = with(
            canvas(&[element]),
            &json!({"background_gradient": "linear-gradient(90deg, #e01000 80%, blue 90%)"}),
        );
        let pixels = frame(&composition, 10);
        pixels.is(100, 50, expected);
        pixels.is(195, 50, [0, 0, 255]);
        composition
    });
    on_all_backends("graphics_blends", &compositions);
}

#[test]
fn invalid_shapes_name_their_field() {
    for (field, value, is_limit) in [
        ("path", json!("M0 0 L10"), false),
        ("path", json!("L5 5"), false),
        ("path", json!(""), false),
        ("path", json!("M0 0H99999"), true),
        ("path", json!("M0 0".repeat(20_000)), true),
        ("view_box", json!([0, 0, 0, 100]), false),
        ("stroke_dash", json!([0.0001]), true),
        ("fill", json!("linear-gradient(red"), false),
        ("path_keyframes", json!([]), false),
    ] {
        let body = canvas(&[shape(&json!({field: value}))]).to_string();
        let violations =
            validate(&Json::parse(body.as_bytes()).unwrap(), &Limits::default()).unwrap_err();
        assert_eq!(violations[0].path, format!("elements[0].{field}"));
        assert_eq!(
            violations[0].code == ViolationCode::LimitExceeded,
            is_limit,
            "{violations:?}"
        );
    }
}

#[test]
fn abutting_layers_have_no_seam() {
    let image = json!({"type": "image", "source_url": "http://media.test/ramp.png", "fit": "cover", "color_overlay": "white", "duration": 2});
    let slide =
        json!({"id": "g", "member_ids": ["0", "1", "2"], "scale": 1.3, "translate": {"x": 0.011}});
    for tile in [shape(&json!({})), shape(&json!({"opacity": 50})), image] {
        for (position, size, groups) in [
            ("x", "width", json!([])),
            ("y", "height", json!([])),
            ("x", "width", json!([slide])),
        ] {
            let tiles = ["16.67%", "50%", "83.33%"].iter().zip(0..).map(|(at, id)| {
                with(
                    tile.clone(),
                    &json!({"id": id.to_string(), position: at, size: "33.33%"}),
                )
            });
            let composition = with(
                canvas(&tiles.collect::<Vec<_>>()),
                &json!({"groups": groups}),
            );
            let pixels = frame(&composition, 0);
            let mut cross = (0..200).map(|x| (x, 10)).chain((0..100).map(|y| (10, y)));
            assert_eq!(
                cross.find(|(x, y)| pixels.at(*x, *y) != pixels.at(10, 10)),
                None,
                "{composition}"
            );
        }
    }
}

#[test]
fn a_dark_ramp_is_dithered() {
    let ramp = json!({"background_gradient": "linear-gradient(90deg, #101010, #141414)"});
    let pixels = frame(&with(canvas(&[]), &ramp), 0);
    for left in (0..200).step_by(4) {
        let sum: f64 = (0..16)
            .map(|at| f64::from(pixels.at(left + at % 4, at / 4)[0]))
            .sum();
        let exact = 16.0 + f64::from(left + 2) / 50.0;
        assert!((sum / 16.0 - exact).abs() < 0.1, "{} at {left}", sum / 16.0);
    }
}

#[test]
fn the_even_odd_rule_makes_holes() {
    for (rule, middle) in [("nonzero", 255), ("evenodd", 0)] {
        let ring = shape(&json!({"path": "M0 0H100V100H0Z M25 25H75V75H25Z", "fill_rule": rule}));
        frame(&canvas(&[ring]), 0).is(100, 50, [middle; 3]);
    }
}

#[test]
fn css_in_the_wrong_place_is_answered_with_the_right_one() {
    let eased = json!({"keyframes": {"x": [{"time": 0, "value": 0, "easing": "cubic-bezier(0.4, 0, 0.2, 1)"}]}});
    for (body, remedy) in [
        (
            json!({"background_color": "linear-gradient(red, blue)"}),
            "background_gradient",
        ),
        (canvas(&[shape(&eased)]), "[x1, y1, x2, y2]"),
    ] {
        let json = Json::parse(body.to_string().as_bytes()).unwrap();
        let violations = validate(&json, &Limits::default()).unwrap_err();
        assert!(violations[0].message.contains(remedy), "{violations:?}");
    }
}
