use framelane_composition::ElementKind;
use serde_json::{Value, json};

use crate::testing::{inked_timeline, timeline};
use crate::tests::outline_tests::{findings, with};

/// Its modules are 10 pixels wide, and span 195 to 405 on both axes.
fn code(fields: &Value) -> Value {
    with(
        json!({"type": "shape", "qr": "a", "duration": 1, "width": 290, "height": 290}),
        fields,
    )
}

fn canvas(elements: &[Value]) -> Value {
    json!({"width": 600, "height": 600, "elements": elements})
}

#[test]
fn only_text_beyond_ascii_declares_its_encoding() {
    // Fourteen bytes fill the smallest code, so the ECI needs the next size.
    for (text, modules) in [("Renee Mueller.", 29), ("René Müller.", 33)] {
        let timeline = timeline(&canvas(&[code(&json!({"qr": text}))]), Vec::new());
        let ElementKind::Shape(shape) = &timeline.composition.elements[0].kind else {
            panic!("not a shape");
        };
        assert_eq!(shape.path_fit.unwrap().qr_modules, Some(modules), "{text}");
    }
}

#[test]
fn malformed_links_and_records_are_reported() {
    let found = |text: &str| findings(&canvas(&[code(&json!({"qr": text}))]));
    for (malformed, valid) in [
        ("WIFI:S:a;P:ab;cd;;", r"WIFI:S:a;P:ab\;cd;;"),
        (r"WIFI:S:a;P:ab\cd;;", r"WIFI:S:a;P:ab\\cd;;"),
        (r"WIFI:S:a;P:ab\=;;", r"WIFI:S:a;P:ab\;;;"),
        (r"WIFI:S:a;P:ab\;;", r"WIFI:S:a;P:ab\\;;"),
        (r"WIFI:S:a\;P:b;;", r"WIFI:S:a\;P\:b;;"),
        ("WIFI:S:a;P:ab;;;", "WIFI:S:Café 1;P:;H:true;"),
        ("WIFI:T:WPA;S:;P:a;;", "WiFi: ask at the bar"),
        (
            "MECARD:N:Ana; Bo;;",
            "MECARD:N:Lima,Ana;URL:https://e.com;;",
        ),
        ("https://e.com/a ", "https://e.com/a%20"),
        (" HTTPS://e.com", "See https://e.com"),
        ("https:///offer", "https://e.com:8443/José"),
        ("https://https://e.com", "https://e.com?u=https://e.com"),
        (
            "https://e.com?v=1?utm_source=qr",
            "https://e.com?q=why?&next=/a?b=1#c?d=2",
        ),
        ("https://e.com:x", "tel:+1 555 0100"),
        ("mailto:a@e.com\n", "mailto:a@e.com"),
    ] {
        assert_eq!(found(malformed), "qr_malformed [0].qr", "{malformed}");
        assert_eq!(found(valid), "", "{valid}");
    }
}

#[test]
fn a_code_that_is_cut_off_is_reported() {
    let scene =
        |width: u32| json!({"type": "scene", "width": width, "elements": [code(&json!({}))]});
    for (element, expected) in [
        (code(&json!({"x": 80})), "qr_unreadable [0]"),
        (
            code(&json!({"x": 80, "fill": "yellow"})),
            "qr_unreadable [0]",
        ),
        (code(&json!({"x": 120})), ""),
        (code(&json!({"x": -200})), "element_off_canvas [0]"),
        (scene(150), "qr_unreadable [0].[0]"),
        (scene(300), ""),
        (
            with(scene(300), &json!({"y": 550})),
            "qr_unreadable [0].[0]",
        ),
    ] {
        let body = canvas(&[element]);
        assert_eq!(findings(&body), expected, "{body}");
    }
}

#[test]
fn a_covered_code_is_reported() {
    for kind in [
        json!({"type": "shape", "shape": "rectangle"}),
        json!({"type": "shape", "shape": "ellipse"}),
        json!({"type": "box", "background_color": "red"}),
        json!({"type": "text", "text": "A"}),
    ] {
        let on_finder = with(
            kind,
            &json!({"duration": 1, "x": 230, "y": 230, "width": 50, "height": 50}),
        );
        for (fields, expected) in [
            (json!({}), true),
            (json!({"x": 300, "y": 300}), false),
            (json!({"x": 300, "y": 305, "width": 400}), true),
            (json!({"z_index": -1}), false),
            (json!({"opacity": 10}), false),
            (json!({"duration": 0.5}), false),
        ] {
            let body = canvas(&[with(on_finder.clone(), &fields), code(&json!({}))]);
            let warnings = inked_timeline(&body, Vec::new()).layout_warnings(|_| true);
            let is_reported = warnings.iter().any(|one| {
                one.code == "qr_unreadable" && one.message.contains("elements[0] covers it")
            });
            assert_eq!(is_reported, expected, "{body}");
        }
    }
}
