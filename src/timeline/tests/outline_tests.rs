//! `points` and `qr`, from the request to the layer.

use framelane_composition::{Json, Limits, validate};
use framelane_types::FrameIndex;
use kurbo::Shape as _;
use proptest::prelude::*;
use serde_json::{Value, json};

use crate::layout_warnings;
use crate::scene::Layer;
use crate::testing::{Lines, timeline};

pub(crate) fn with(mut object: Value, fields: &Value) -> Value {
    for (name, value) in fields.as_object().unwrap() {
        object[name] = value.clone();
    }
    object
}

pub(crate) fn points(pairs: &[[f64; 2]]) -> Value {
    pairs.iter().map(|[x, y]| json!({"x": x, "y": y})).collect()
}

/// The codes and paths of the violations, or else of the warnings.
pub(crate) fn findings(body: &Value) -> String {
    let json = Json::parse(body.to_string().as_bytes()).unwrap();
    let found: Vec<_> = match validate(&json, &Limits::default()) {
        Ok((composition, mut warnings)) => {
            warnings.extend(layout_warnings(&composition, &Lines));
            warnings
                .iter()
                .map(|one| format!("{} {}", one.code, one.path))
                .collect()
        }
        Err(violations) => violations
            .iter()
            .map(|one| format!("{:?} {}", one.code, one.path))
            .collect(),
    };
    found.join(", ").replace("elements", "")
}

fn body(fields: &Value) -> Value {
    let shape = json!({"type": "shape", "duration": 1, "width": 200, "height": 100});
    json!({"elements": [with(shape, fields)]})
}

fn layer(fields: &Value) -> Option<Layer> {
    let scene = timeline(&body(fields), Vec::new())
        .evaluate(FrameIndex(0))
        .scene;
    scene.layers().next().cloned()
}

fn curves(fields: &Value) -> kurbo::BezPath {
    layer(fields)
        .unwrap()
        .graphic
        .unwrap()
        .path
        .unwrap()
        .curves()
}

#[test]
fn points_fit_the_box_or_are_stretched_by_the_view_box() {
    let cases = json!([
        [[[0, 0], [1, 1]], null, [50, 0, 150, 100]],
        [[[4, 0], [0, 1]], null, [200, 25, 0, 75]],
        [
            [[9.670_001, 45.0], [9.670_002, 45.000_001]],
            null,
            [50, 0, 150, 100]
        ],
        [[[-1.7e308, 0], [1.7e308, 1.7e308]], null, [0, 0, 200, 100]],
        [[[0, 7], [3, 7]], null, [0, 50, 200, 50]],
        [[[7, 7], [7, 7]], null, [100, 50, 100, 50]],
        [[[0, 0], [1, 1]], [0, 0, 2, 4], [0, 0, 100, 25]],
        [
            [[1.7e12, 0], [1.8e12, 1e-5]],
            [1.7e12, 0, 1e11, 1e-5],
            [0, 0, 200, 100]
        ],
        [[[0, 5], [1, 5]], [0, 5, 1, 0], [0, 50, 200, 50]],
        [[[0, 0], [1, 3]], [0, 4, 1, -4], [0, 100, 200, 25]],
        [[[0, 0], [500, 1]], [0, 0, 1, 1], [0, 0, 100_000, 100]],
    ]);
    let cases: Vec<([[f64; 2]; 2], Value, Vec<f64>)> = serde_json::from_value(cases).unwrap();
    for (pairs, view_box, expected) in cases {
        let path = curves(&json!({"points": points(&pairs), "view_box": view_box}));
        let ends = path.iter().filter_map(|element| element.end_point());
        let found: Vec<_> = ends
            .flat_map(|end| [end.x.round(), end.y.round()])
            .collect();
        assert_eq!(found, expected, "{pairs:?} in {view_box}");
    }
}

#[test]
fn a_gap_starts_a_subpath() {
    let mut route = points(&[[0.0, 0.0], [1.0, 0.0], [2.0, 1.0], [3.0, 1.0]]);
    route[2]["gap"] = json!(true);
    assert_eq!(curves(&json!({"points": route})).segments().count(), 2);
}

#[test]
fn an_automatic_side_follows_the_proportions() {
    for (fields, height) in [
        (json!({"points": points(&[[0.0, 0.0], [4.0, 1.0]])}), 50.0),
        (json!({"points": points(&[[0.0, 0.0], [0.0, 1.0]])}), 200.0),
        (json!({"qr": "a"}), 200.0),
    ] {
        let fields = with(fields, &json!({"height": "auto"}));
        assert_eq!(layer(&fields).unwrap().size, (200.0, height));
    }
}

#[test]
fn missing_data_draws_nothing() {
    for fields in [
        json!({"points": [], "view_box": [0, 0, -1, 0]}),
        json!({"points": points(&[[1.0, 2.0]])}),
        json!({"qr": ""}),
    ] {
        assert_eq!(layer(&fields), None);
        assert_eq!(findings(&body(&fields)), "");
    }
}

#[test]
fn outlines_are_checked() {
    let corner = points(&[[0.0, 0.0], [9.0, 0.0], [9.0, 9.0]]);
    let cases = json!([
        [{"points": points(&[[0.0; 2]; 5000])}, ""],
        [{"points": points(&[[0.0; 2]; 5001])}, "LimitExceeded [0].points"],
        [{"points": [{"x": 1}, [1, 2]]}, "Required [0].points[0].y, Type [0].points[1]"],
        [{"points": [], "path": "M0 0H1"}, "Conflict [0].path"],
        [{"points": [], "shape": "line"}, "Conflict [0].points"],
        [{"points": corner, "view_box": [0, 0, 9, 90], "stroke": "red", "stroke_width": "1vw"}, ""],
        [{"points": corner, "view_box": [0, 0, 9, 5]}, "path_outside_view_box [0].points"],
        [{"points": corner, "view_box": [0, 0, 9, 5], "clip": true}, ""],
        [{"path": "M0 0H1", "view_box": [0, 0, 2e6, 1]}, "Range [0].view_box[2]"],
        [{"qr": "é".repeat(250), "height": 200}, ""],
        [{"qr": "é".repeat(251)}, "LimitExceeded [0].qr"],
        [{"qr": 1}, "Type [0].qr"],
        [{"qr": "a", "view_box": [0, 0, 1, 1]}, "Conflict [0].view_box"],
        [{"qr": "a", "stroke": "red"}, "UnsupportedCombination [0].stroke"],
        [{"qr": "a", "corner_radius": 1}, "UnsupportedCombination [0].corner_radius"],
    ]);
    for (index, case) in cases.as_array().unwrap().iter().enumerate() {
        assert_eq!(findings(&body(&case[0])), case[1], "case {index}");
    }
    let code = json!({"type": "shape", "duration": 1, "qr": "1".repeat(500)});
    assert_eq!(
        findings(&json!({"elements": vec![code; 50]})),
        "LimitExceeded [40].qr"
    );
}

fn coordinate() -> impl Strategy<Value = f64> {
    prop_oneof![
        any::<f64>(),
        -9.0..9.0,
        Just(f64::MAX),
        Just(f64::MIN),
        Just(0.0)
    ]
}

proptest! {
    #[test]
    fn any_numbers_give_a_finite_outline_with_bounded_dashes(
        pairs in prop::collection::vec([coordinate(), coordinate()], 2..9),
        view_box in prop::option::of(prop::collection::vec(coordinate(), 4)),
    ) {
        let fields = json!({"points": points(&pairs), "view_box": view_box, "stroke": "red", "stroke_dash": [0.001]});
        let graphic = layer(&fields).unwrap().graphic.unwrap();
        let path = graphic.path.unwrap().curves();
        prop_assert!(path.is_finite());
        prop_assert_eq!(path.elements().len(), pairs.len());
        prop_assert!(path.perimeter(1.0) / graphic.stroke.unwrap().dashes[0] / 2.0 < 10_001.0);
        let frame = kurbo::Rect::new(-0.01, -0.01, 200.01, 100.01);
        prop_assert!(view_box.is_some() || frame.contains_rect(path.bounding_box()));
    }
}

#[test]
fn a_qr_code_that_may_not_scan_is_reported() {
    let code = |fields: &Value| body(&with(json!({"qr": "a", "width": 100}), fields));
    let growing = json!({"scale": [{"time": 0, "value": 10}, {"time": 0.8, "value": 100}]});
    // Each fault with a near miss.
    let cases = json!([
        [{"fill": "yellow"}, {"fill": "red"}],
        [{"fill": "#0003"}, {"fill": "#000c"}],
        [{"fill": "linear-gradient(navy, white)"}, {"fill": "linear-gradient(navy, green)"}],
        [{"width": 57}, {"width": 58}],
        [{"qr": "a".repeat(200)}, {"qr": "a".repeat(40)}],
        [{"scale": 50}, {"keyframes": growing}],
        [{"border_radius": "50%"}, {"border_radius": "50%", "width": 200}],
        [{"mask_shape": "circle"}, {"border_radius": 30}],
        [{"border_color": "red", "border_width": 14}, {"border_color": "red", "border_width": 6}],
    ]);
    for case in cases.as_array().unwrap() {
        let expected = if case[0]["fill"].is_null() {
            "qr_unreadable [0]"
        } else {
            "qr_unscannable [0]"
        };
        assert_eq!(findings(&code(&case[0])), expected, "{case}");
        assert_eq!(findings(&code(&case[1])), "", "{case}");
    }
    let draft = with(code(&json!({})), &json!({"render_scale": 0.5}));
    assert_eq!(findings(&draft), "qr_unscannable [0]");
    let scene = with(code(&json!({})), &json!({"type": "scene", "scale": 50}));
    assert_eq!(
        findings(&json!({"elements": [scene]})),
        "qr_unreadable [0].[0]"
    );
}

#[test]
fn a_box_shrinks_a_qr_code_only_on_request() {
    for (shrink, expected) in [(None, 200.0), (Some(1), 150.0)] {
        let body = json!({"duration": 1, "elements": [{"type": "box", "width": 300, "elements": [
            {"type": "shape", "qr": "a", "width": 200, "height": 200, "flex_shrink": shrink},
            {"type": "shape", "shape": "rectangle", "width": 200},
        ]}]});
        let timeline = timeline(&body, Vec::new());
        let code = timeline
            .placement(&timeline.composition.elements[1])
            .unwrap();
        assert_eq!(code.size.0, expected);
    }
}
