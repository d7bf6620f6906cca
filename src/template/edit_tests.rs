//! Ops on elements that take fields from definitions and variants.

use serde_json::{Value, json};

use super::Document;
use super::tests::assert_violation;

#[test]
fn an_op_is_rejected_if_another_place_may_set_what_it_changes() {
    let define = json!({"pop": {"type": "fade"}, "late": {"time": 2}, "later": {"use": "late"}, "cycle": {"use": "cycle"}});
    let add = json!({"op": "add_element", "scene_id": "a", "element": {"use": "pop"}});
    let trim = json!({"op": "trim_element", "id": "a", "in_point": 1});
    let shift = json!({"op": "shift_element", "id": "a", "by": 1});
    let set = json!({"op": "set_fields", "id": "a", "fields": {"time": 1}});
    let variant = |field: &str| json!({"type": "video", "duration": 3, "variants": [{"if": "wide", field: null}]});
    let motion = |motion: Value| json!({"motion": Value::Array(vec![motion])});
    for (op, mut element, message) in [
        (&add, json!({"use": "pop", "type": "box"}), Some("`use`")),
        (&add, json!({"type": "box", "variants": [{"gap": 1}]}), None),
        (&trim, json!({"use": "pop"}), Some("`use`")),
        (&trim, variant("in_point"), Some("element's in_point")),
        (&trim, variant("duration"), Some("element's duration")),
        (&trim, variant("loop"), Some("element's loop")),
        (&trim, variant("out_point"), None),
        (&shift, json!({"use": "pop", "time": 1}), Some("`use`")),
        (&shift, variant("time"), Some("element's time")),
        (&shift, variant("motion"), Some("element's motion")),
        (&shift, variant("duration"), None),
        (&shift, motion(variant("time")), Some("element's motion")),
        (&shift, motion(json!({"use": "later"})), Some("motion")),
        (&shift, motion(json!({"use": "later", "time": 1})), None),
        (&shift, motion(json!({"use": "pop"})), None),
        (&shift, motion(json!({"use": "cycle"})), None),
        (&set, json!({"use": "pop", "variants": [{"time": 2}]}), None),
    ] {
        element["id"] = "a".into();
        let document = Document {
            render_request: json!({"define": define, "elements": [element]}),
            is_hosted: false,
            direction: None,
        };
        let edited = document.edited(std::slice::from_ref(op));
        let path = if op == &add {
            "ops[0].scene_id"
        } else {
            "ops[0].id"
        };
        match message {
            Some(message) => assert_violation(edited, path, message),
            None => assert!(edited.is_ok(), "{op} {element}: {edited:?}"),
        }
    }
}
