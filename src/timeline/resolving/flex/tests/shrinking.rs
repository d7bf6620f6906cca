//! Text with `"text_fit": "shrink"`.

use super::*;
use crate::layout_warnings;

/// One line of ten glyphs, which is 200 by 20 pixels before it shrinks.
fn line(fields: &Value) -> Value {
    let text = json!({"type": "text", "text": "abcdefghij", "font_size": 20, "duration": 10,
        "text_wrap": "nowrap", "text_fit": "shrink"});
    with(text, fields)
}

#[test]
fn shrunk_text_takes_its_shrunk_height_in_a_box() {
    let padded = json!({"background": true, "x_padding": 10, "y_padding": 3});
    for (direction, fields, height) in [
        ("row", json!({}), 12.0),
        ("column", json!({}), 12.0),
        ("column", json!({"width": 100}), 10.0),
        ("column", json!({"max_width": 100}), 10.0),
        ("column", json!({"min_font_size": 16}), 16.0),
        ("column", json!({"text": "abc"}), 20.0),
        ("column", padded, 16.0),
    ] {
        let card = json!({"max_width": 120, "flex_direction": direction, "background_color": "red", "elements": [line(&fields)]});
        let (timeline, _) = resolve(&boxed(&card), Vec::new());
        assert_eq!(layers(&timeline, 0)[0][3], height, "{card}");
    }
}

#[test]
fn shrunk_text_takes_its_shrunk_height_in_a_stack() {
    let elements = ["a", "b"].map(|id| line(&json!({"id": id, "width": 120})));
    let body = json!({"elements": elements, "groups": [{"id": "g", "member_ids": ["a", "b"], "layout": {}}]});
    let (timeline, _) = resolve(&body, Vec::new());
    let expected = [[40.0, 38.0, 120.0, 12.0], [40.0, 50.0, 120.0, 12.0]];
    assert_eq!(layers(&timeline, 0), expected);
}

#[test]
fn shrunk_text_aligns_its_shrunk_baseline() {
    let large = line(&json!({"text": "a"}));
    for fields in [json!({"width": 100}), json!({"text": "a", "height": 10})] {
        let row = json!({"align_items": "baseline", "elements": [large, line(&fields)]});
        let (timeline, _) = resolve(&boxed(&row), Vec::new());
        // The baselines are at 18 and 9 pixels.
        assert_eq!(layers(&timeline, 0)[1][1], 9.0, "{fields}");
    }
}

#[test]
fn text_below_half_its_size_warns_in_validation_and_in_the_render() {
    for (width, expected) in [(102, &[][..]), (98, &["text_shrunk"])] {
        for body in [
            json!({"elements": [line(&json!({"width": width}))]}),
            boxed(&json!({"width": width, "elements": [line(&json!({}))]})),
        ] {
            assert_eq!(resolve(&body, Vec::new()).1, expected, "{body}");
            let (composition, _) = validate(&request(&body), &Limits::default()).unwrap();
            let warnings = layout_warnings(&composition, &Squares);
            let codes = Vec::from_iter(warnings.into_iter().map(|warning| warning.code));
            assert_eq!(codes, expected, "{body}");
        }
    }
}
