//! Targets in `x`, `y` and `focus`, against trigonometry, and their rules.

use framelane_composition::{Json, Limits, validate};
use framelane_types::FrameIndex;
use serde_json::{Value, json};

use super::outline_tests::with;
use crate::Timeline;
use crate::scene::Layer;
use crate::testing::try_resolve;

fn block(fields: &Value) -> Value {
    with(
        json!({"type": "shape", "shape": "rectangle", "duration": 2, "width": 40, "height": 20}),
        fields,
    )
}

fn aiming(target: &Value) -> Value {
    block(&json!({"id": "dot", "x": target, "y": target}))
}

fn ramp(from: &Value, to: &Value) -> Value {
    json!([{"time": 0, "value": from}, {"time": 1, "value": to}])
}

fn canvas(elements: &[Value]) -> Value {
    json!({"width": 400, "height": 200, "frame_rate": 10, "elements": elements})
}

fn layer(timeline: &Timeline, id: &str, frame: u64) -> Layer {
    let index = timeline.composition.element(id).unwrap().index;
    let evaluated = timeline.evaluate(FrameIndex(frame));
    let mut layers = evaluated.all_layers().into_iter();
    layers
        .find(|(_, element)| *element == Some(index))
        .unwrap()
        .0
        .clone()
}

#[track_caller]
fn assert_centre(body: &Value, id: &str, frame: u64, (x, y): (f64, f64)) {
    let (timeline, _) = try_resolve(body, Vec::new()).unwrap();
    let centre = layer(&timeline, id, frame).transform.apply((20.0, 10.0));
    assert!(
        libm::hypot(centre.0 - x, centre.1 - y) < 1e-6,
        "{centre:?} in {body}"
    );
}

#[test]
fn the_point_moves_with_the_target() {
    let (sin, cos) = libm::sincos(30_f64.to_radians());
    let cases = json!([
        [{"x": 100, "y": 50}, [120, 50]],
        [{"opacity": 0, "x": 100, "flip_horizontal": true}, [120, 100]],
        [{"z_rotation": 30, "scale": 200}, [200.0 + 40.0 * cos, 100.0 + 40.0 * sin]],
        [{"x_anchor": 0, "keyframes": {"width": ramp(&json!(0), &json!(100))}}, [250, 100]],
        [{"motion": [{"type": "slide_up", "distance": 60, "easing": "linear"}]}, [220, 130]],
        [{"time": 1, "duration": 1, "keyframes": {"x": ramp(&json!(10), &json!(90))}}, [30, 100]],
        [{"duration": 0.3, "keyframes": {"x": ramp(&json!(0), &json!(100))}}, [40, 100]],
        [{"offset_path": "route", "offset_distance": 25}, [210, 100]],
    ]);
    let route = block(&json!({"id": "route", "shape": "line"}));
    let dot = aiming(&json!({"of": "a", "x_anchor": "100%"}));
    for (target, expected) in serde_json::from_value::<Vec<(Value, (f64, f64))>>(cases).unwrap() {
        let target = block(&with(target, &json!({"id": "a"})));
        assert_centre(
            &canvas(&[dot.clone(), target, route.clone()]),
            "dot",
            5,
            expected,
        );
    }
}

#[test]
fn scenes_and_boxes_between_apply_but_not_the_groups_of_the_list() {
    let dot = aiming(&json!({"of": "a"}));
    let row = json!({"type": "box", "x": 30, "y": 20, "x_anchor": 0, "y_anchor": 0, "padding": 5, "gap": 10,
        "elements": [block(&json!({})), block(&json!({"id": "a"}))]});
    // The target is at (105, 35) in the scene, and at (210, 70) after its zoom.
    let scene = json!({"type": "scene", "id": "scene", "duration": 2, "zoom": 200, "focus": {"x": 0, "y": 0},
        "z_rotation": 90, "elements": [row]});
    let mut body = canvas(&[dot, scene]);
    assert_centre(&body, "dot", 0, (230.0, 110.0));
    body["groups"] =
        json!([{"id": "both", "member_ids": ["dot", "scene"], "translate": {"x": 0.1}}]);
    assert_centre(&body, "dot", 0, (270.0, 110.0));
    body["groups"] = json!([{"id": "inner", "member_ids": ["a"], "translate": {"x": 0.1}}]);
    // A tenth of the box's width of 100, zoomed and turned.
    assert_centre(&body, "dot", 0, (230.0, 130.0));
}

#[test]
fn both_ends_of_a_move_are_evaluated_at_the_current_time() {
    let target = block(&json!({"id": "a", "keyframes": {"x": ramp(&json!(100), &json!(300))}}));
    let dot =
        block(&json!({"id": "dot", "keyframes": {"x": ramp(&json!("10%"), &json!({"of": "a"}))}}));
    let body = canvas(&[dot, target]);
    assert_centre(&body, "dot", 5, (120.0, 100.0));
    let (timeline, _) = try_resolve(&body, Vec::new()).unwrap();
    let [moving, resting] = [5, 15].map(|frame| layer(&timeline, "dot", frame));
    assert_eq!(moving.rest, Some(resting.transform));
}

#[test]
fn a_camera_centres_its_target_until_an_edge_stops_it() {
    let plane = block(&json!({"id": "a", "keyframes": {"x": ramp(&json!(0), &json!(300))}}));
    let scene = json!({"type": "scene", "zoom": 200, "focus": {"of": "a"}, "elements": [plane]});
    for (frame, x) in [(1, 60.0), (5, 200.0), (8, 200.0)] {
        assert_centre(
            &canvas(std::slice::from_ref(&scene)),
            "a",
            frame,
            (x, 100.0),
        );
    }
}

#[test]
fn an_unsuitable_target_is_rejected_by_its_path() {
    let link = |id: u8, to: u8| block(&json!({"id": id.to_string(), "x": {"of": to.to_string()}}));
    let chain = |links: u8| {
        let end = block(&json!({"id": links.to_string()}));
        Vec::from_iter((0..links).map(|id| link(id, id + 1)).chain([end]))
    };
    let scene =
        |fields: &Value, inner: Value| with(json!({"type": "scene", "elements": [inner]}), fields);
    let target = block(&json!({"id": "1"}));
    let audio = json!({"type": "audio", "id": "1", "source_url": "http://a.example/a"});
    let image = json!({"type": "image", "duration": 1, "source_url": "http://a.example/i", "focus": {"of": "1"}});
    let keyed = block(&json!({"keyframes": {"y": ramp(&json!(0), &json!({"of": "b"}))}}));
    let on_path = block(&json!({"id": "1", "offset_path": "0"}));
    let violations =
        |elements: &[Value]| validate(&Json::new(canvas(elements)), &Limits::default()).err();
    assert_eq!(violations(&chain(4)), None);
    for (elements, path, message) in [
        (chain(5), "[0].x.of", "4 links"),
        (vec![link(0, 0)], "[0].x.of", "circle"),
        (vec![link(0, 1), link(1, 0)], "[0].x.of", "circle"),
        (vec![link(0, 1), on_path], "[0].x.of", "circle"),
        (
            vec![scene(&json!({"y": {"of": "1"}}), target.clone())],
            "[0].y.of",
            "circle",
        ),
        (
            vec![scene(&json!({}), link(0, 1)), target.clone()],
            "[0].elements[0].x.of",
            "same list",
        ),
        (
            vec![
                scene(&json!({"focus": {"of": "1"}}), block(&json!({}))),
                target.clone(),
            ],
            "[0].focus.of",
            "inside",
        ),
        (vec![image, target.clone()], "[0].focus.of", "scene or box"),
        (vec![link(0, 1), audio], "[0].x.of", "visual"),
        (
            vec![link(0, 1), with(target, &json!({"visible": false}))],
            "[0].x.of",
            "opacity",
        ),
        (vec![keyed], "[0].keyframes.y[1].value.of", "no element"),
        (
            vec![aiming(&json!({"of": "a", "x_anchor": true}))],
            "[0].x.x_anchor",
            "must be",
        ),
    ] {
        let found = &violations(&elements).unwrap()[0];
        assert_eq!(found.path, format!("elements{path}"));
        assert!(found.message.contains(message), "{found:?}");
    }
}
