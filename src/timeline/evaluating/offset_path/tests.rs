use framelane_types::FrameIndex;
use serde_json::{Value, json};

use crate::Timeline;
use crate::scene::Layer;
use crate::testing::timeline;
use crate::tests::outline_tests::{findings, points, with};

/// A dot on a route that draws itself in 1 s, from (100, 100) over (400, 100) to (400, 200).
fn body(dot: &Value, route: &Value) -> Value {
    let plain_dot = json!({"type": "shape", "id": "dot", "shape": "ellipse", "duration": 2, "width": 10, "height": 10,
        "offset_path": "route", "offset_rotate": "auto"});
    let plain_route = json!({"type": "shape", "id": "route", "duration": 2, "width": 300, "height": 100, "fill": "none",
        "points": points(&[[0.0, 0.0], [3.0, 0.0], [3.0, 1.0]]), "trim_keyframes": [{"time": 0, "end": 0}, {"time": 1, "end": 1}]});
    json!({"width": 500, "height": 300, "frame_rate": 10, "elements": [with(plain_dot, dot), with(plain_route, route)]})
}

fn layer(timeline: &Timeline, id: &str, frame: u64) -> Option<Layer> {
    let index = timeline.composition.element(id)?.index;
    let evaluated = timeline.evaluate(FrameIndex(frame));
    let mut layers = evaluated.all_layers().into_iter();
    layers
        .find(|(_, element)| *element == Some(index))
        .map(|(layer, _)| layer.clone())
}

/// The dot's centre and angle.
fn pose(body: &Value, frame: u64) -> Option<[f64; 3]> {
    let transform = layer(&timeline(body, Vec::new()), "dot", frame)?.transform;
    let (x, y) = transform.apply((5.0, 5.0));
    Some([x, y, libm::atan2(transform.b, transform.a).to_degrees()].map(f64::round))
}

#[test]
fn the_anchor_follows_the_outline() {
    let backwards =
        json!({"offset_distance": [{"time": 0, "value": 100}, {"time": "100%", "value": 0}]});
    let cases = json!([
        [{}, {}, 0, [100, 100, 0]],
        [{}, {}, 5, [300, 100, 0]],
        [{}, {}, 9, [400, 160, 90]],
        [{"z_rotation": 10}, {"duration": 1}, 15, [400, 200, 100]],
        [{"offset_rotate": "none", "y_anchor": 25}, {}, 9, [400, 140, 0]],
        [{"offset_distance": 25}, {"opacity": 0}, 9, [200, 100, 0]],
        [{"keyframes": backwards}, {}, 15, [200, 100, 0]],
        [{}, {"flip_vertical": true}, 9, [400, 140, -90]],
        [{}, {"view_box": [0, 0, 9, 1]}, 6, [200, 120, 90]],
        [{}, {"points": null, "path": "M0 0H100V100"}, 6, [400, 120, 90]],
        [{}, {"points": null, "path": "M0 0H50M50 100H100"}, 6, [280, 200, 0]],
        [{}, {"points": null, "path": "M0 0C0 0 0 100 100 100"}, 0, [100, 100, 90]],
        [{"offset_distance": 25}, {"points": null, "shape": "ellipse"}, 0, [400, 150, 90]],
        [{}, {"points": null, "shape": "line", "height": 0}, 1, [130, 150, 0]],
        [{}, {"points": points(&[[7.0; 2]])}, 5, [250, 150, 0]],
        [{}, {"points": points(&[[7.0; 2]; 3]), "corner_radius": 1}, 5, [250, 150, 0]],
        [{}, {"points": []}, 5, null],
    ]);
    let cases: Vec<(Value, Value, u64, Option<[f64; 3]>)> = serde_json::from_value(cases).unwrap();
    for (dot, route, frame, expected) in cases {
        assert_eq!(
            pose(&body(&dot, &route), frame),
            expected,
            "{dot} on {route}"
        );
    }
}

#[test]
fn scenes_boxes_and_the_hosted_dialect_keep_the_anchor_on_the_path() {
    let none = json!({});
    let mut scene = body(&none, &none);
    scene["elements"] = json!([{"type": "scene", "time": 1, "elements": scene["elements"]}]);
    assert_eq!(pose(&scene, 15), Some([300.0, 100.0, 0.0]));
    let mut boxed = body(&json!({"position": "absolute"}), &none);
    boxed["elements"] =
        json!([{"type": "box", "padding": 20, "x": 260, "elements": boxed["elements"]}]);
    assert_eq!(pose(&boxed, 5), Some([310.0, 100.0, 0.0]));
    let hosted = with(
        body(&json!({"x_anchor": 0}), &none),
        &json!({"dialect": "hosted"}),
    );
    assert_eq!(pose(&hosted, 5), Some([305.0, 100.0, 0.0]));
}

#[test]
fn a_follower_stays_on_the_drawn_shape_through_every_motion() {
    for motion in shaders::catalogue::MOTIONS {
        let route = json!({"view_box": [0, 0, 3, 1], "stroke": "red", "y_rotation": 20, "motion": [{"type": motion.name}],
            "keyframes": {"width": [{"time": 0, "value": 200}, {"time": 1, "value": 300}]}});
        let mut body = body(&json!({"offset_distance": 100}), &route);
        body["groups"] = json!([{"id": "both", "member_ids": ["dot", "route"], "scale": 0.8, "rotation_degrees": 10}]);
        let timeline = timeline(&body, Vec::new());
        for frame in [3, 7, 15] {
            let Some(route) = layer(&timeline, "route", frame) else {
                assert!(frame < 15, "{}", motion.name);
                continue;
            };
            let end = route.transform.apply(route.size);
            let dot = layer(&timeline, "dot", frame)
                .unwrap()
                .transform
                .apply((5.0, 5.0));
            assert!(
                libm::hypot(end.0 - dot.0, end.1 - dot.1) < 0.01,
                "{} at {frame}",
                motion.name
            );
        }
    }
}

#[test]
fn all_frames_are_rasterised_for_the_final_position() {
    let timeline = timeline(&body(&json!({}), &json!({})), Vec::new());
    let last = layer(&timeline, "dot", 19).unwrap().transform;
    for frame in [0, 5, 9] {
        assert_eq!(layer(&timeline, "dot", frame).unwrap().rest, Some(last));
    }
}

#[test]
fn references_and_useless_fields_are_reported() {
    let cases = json!([
        [{}, {}, ""],
        [{"offset_path": "road"}, {}, "UnknownReference [0].offset_path"],
        [{"offset_path": "dot"}, {}, "Conflict [0].offset_path"],
        [{}, {"visible": false}, "Conflict [0].offset_path"],
        [{}, {"points": null, "qr": "a"}, "Conflict [0].offset_path"],
        [{"offset_distance": 101}, {}, "Range [0].offset_distance"],
        [{"offset_distance": 0.5}, {}, "suspicious_unit [0].offset_distance"],
        [{"x": 9000}, {}, "field_without_effect [0].x"],
        [{"offset_path": null}, {}, "field_without_effect [0].offset_rotate, field_without_effect [1].trim_keyframes"],
        [{}, {"x": 9000}, "element_off_canvas [0], element_off_canvas [1]"],
    ]);
    for case in cases.as_array().unwrap() {
        assert_eq!(findings(&body(&case[0], &case[1])), case[2], "{case}");
    }
    let both = body(&json!({}), &json!({}))["elements"].take();
    let cover = json!({"type": "shape", "shape": "rectangle", "duration": 2});
    for (elements, expected) in [
        (
            json!([{"type": "box", "elements": both}]),
            "Conflict [0].[0].offset_path",
        ),
        (
            json!([both[0], {"type": "scene", "elements": [both[1]]}]),
            "Conflict [0].offset_path",
        ),
        (json!([both[0], cover, both[1]]), ""),
    ] {
        assert_eq!(findings(&json!({"elements": elements})), expected);
    }
}
