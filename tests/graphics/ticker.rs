//! Text with `marquee`.

use framelane_composition::{Json, Limits, validate};
use framelane_render::text::TextEngine;
use framelane_timeline::layout_warnings;
use serde_json::{Value, json};

use super::{canvas, frame, on_all_backends, with};
use crate::support::golden::staged_at;

/// It moves 3 pixels per frame.
fn ticker(fields: &Value) -> Value {
    let base = json!({"type": "text", "text": "News", "font_size": 20, "duration": 10_000, "marquee": {"speed": 30}});
    with(base, fields)
}

/// The horizontal position of each copy.
fn offsets(fields: &Value, index: u64) -> Vec<f64> {
    let (scene, _) = staged_at(&canvas(&[ticker(fields)]), index);
    let nested = scene.layers().next().unwrap().nested.as_ref().unwrap();
    nested.scene.layers().map(|copy| copy.transform.e).collect()
}

#[test]
fn a_copy_is_the_plain_line_moved_from_the_left_edge() {
    for (speed, x) in [(30, -15), (-30, 15), (0, 0)] {
        let moving = ticker(
            &json!({"text": "a\r\nb\u{2028}c", "time": 1, "marquee": {"speed": speed, "gap": "100%"}}),
        );
        let plain = ticker(
            &json!({"text": "a b c", "marquee": null, "text_align": "left", "x": x, "x_anchor": 0}),
        );
        let drawn = |element| frame(&canvas(&[element]), 15);
        assert_eq!(drawn(moving).distance(&drawn(plain)), 0.0, "{speed}");
    }
}

#[test]
fn a_right_to_left_line_opens_with_its_first_word_at_the_right_edge() {
    for count in [1, 30] {
        let rest = json!({"text": " שני".repeat(count), "style": {"color": "transparent"}});
        let fields = json!({"text": null, "spans": [{"text": "ראשון"}, rest], "marquee": {"speed": -30, "gap": "100%"}});
        let [left, _, right, _] = frame(&canvas(&[ticker(&fields)]), 0).ink();
        assert!(
            (130..170).contains(&left) && right >= 195,
            "{left} to {right}"
        );
    }
}

#[test]
fn an_automatic_height_cuts_off_no_glyph() {
    let ink_height = |element: Value| {
        let [_, top, _, bottom] = frame(&canvas(&[element]), 0).ink();
        bottom - top
    };
    for fields in [
        json!({"text": "علي"}),
        json!({"text": "Ẫg", "leading": 0.9}),
        json!({"text": "gy", "stroke_color": "red", "stroke_width": 0.3}),
    ] {
        let line = with(ticker(&fields), &json!({"font_size": 40, "width": 200}));
        let whole = ink_height(with(line.clone(), &json!({"height": 100})));
        for element in [json!({"type": "box", "elements": [line]}), line] {
            // A baseline is rounded to a whole pixel.
            assert!(ink_height(element).abs_diff(whole) <= 1, "{fields}");
        }
    }
}

#[test]
fn an_automatic_direction_follows_the_text() {
    for (text, direction, speed) in [
        ("• 24 أخبار BBC", "auto", -30),
        ("News أخبار", "auto", 30),
        ("24", "auto", 30),
        ("BBC أخبار", "rtl", -30),
        ("أخبار", "ltr", 30),
    ] {
        let moved = |marquee: Value| {
            offsets(
                &json!({"text": text, "text_direction": direction, "marquee": marquee}),
                3,
            )
        };
        assert_eq!(
            moved(json!({"speed": 30, "direction": "auto"})),
            moved(json!({"speed": speed})),
            "{text}"
        );
    }
}

#[test]
fn every_frame_continues_the_previous_one_within_the_box() {
    // The long line is rasterised in parts.
    for text in ["fj".to_owned(), "Long news. ".repeat(60)] {
        let composition = canvas(&[ticker(
            &json!({"text": text, "width": 120, "font_style": "italic"}),
        )]);
        for index in (0..18).chain([99_000]) {
            let before = frame(&composition, index);
            let after = frame(&composition, index + 1);
            let [left, _, right, _] = after.ink();
            assert!(
                (40..65).contains(&left) && (135..=160).contains(&right),
                "{left} to {right}"
            );
            for x in 40..157 {
                for y in 36..64 {
                    let difference = after.at(x, y)[0].abs_diff(before.at(x + 3, y)[0]);
                    assert!(difference <= 1, "frame {index} at {x}, {y}");
                }
            }
        }
    }
}

#[test]
fn the_gap_defaults_to_an_em_and_widens_for_at_most_100_copies() {
    let period = |gap: Value| {
        let offsets = offsets(&json!({"marquee": {"speed": 0, "gap": gap}}), 0);
        offsets[1] - offsets[0]
    };
    assert_eq!(period(Value::Null) - period(json!(0)), 20.0);
    assert_eq!(period(json!("25%")) - period(json!(0)), 50.0);
    let dots = offsets(
        &json!({"text": ".", "font_size": 1, "marquee": {"speed": 7, "gap": 0}}),
        3,
    );
    assert!(
        dots.len() <= 100 && dots[0] < 3.0 && dots[dots.len() - 1] > 196.0,
        "{dots:?}"
    );
}

#[test]
fn in_a_box_it_takes_the_free_width_and_its_background_fills_that() {
    let fields = json!({"text": "News ".repeat(30), "flex_grow": 1, "background": true, "background_color": "blue",
        "background_opacity": 50, "y_padding": 8});
    let label = json!({"type": "box", "width": 50, "duration": 1, "background_color": "red"});
    let row = canvas(&[
        json!({"type": "box", "width": 160, "reflow": 0.2, "elements": [label, ticker(&fields)]}),
    ]);
    let first = frame(&row, 5);
    first.is(69, 50, [255, 0, 0]);
    first.is(70, 30, [0, 0, 128]);
    first.is(179, 69, [0, 0, 128]);
    first.is(180, 69, [0, 0, 0]);
    let reflowed = frame(&row, 20);
    reflowed.is(20, 30, [0, 0, 128]);
    reflowed.is(179, 69, [0, 0, 128]);
}

#[test]
fn only_its_box_and_its_height_get_warnings() {
    let engine = TextEngine::new();
    for (fields, expected) in [
        (json!({"width": 20}), None),
        (json!({"width": "150%", "z_rotation": 30}), None),
        (
            json!({"width": 10, "height": 20, "text_fit": "shrink"}),
            None,
        ),
        (json!({"height": 8}), Some("text_overflow")),
        (json!({"y": 100}), Some("text_off_canvas")),
        (json!({"width": 20, "x": -15}), Some("element_off_canvas")),
    ] {
        let json = Json::parse(canvas(&[ticker(&fields)]).to_string().as_bytes()).unwrap();
        let (composition, mut warnings) = validate(&json, &Limits::default()).unwrap();
        warnings.extend(layout_warnings(&composition, &engine));
        let codes: Vec<_> = warnings
            .iter()
            .map(|warning| warning.code.as_str())
            .collect();
        assert_eq!(codes, expected.as_slice(), "{fields}");
    }
}

#[test]
fn marquees_on_all_backends() {
    let colors = json!([{"time": 0, "value": "red"}, {"time": 2, "value": "blue"}]);
    let cases = [
        json!({"text": null, "spans": [{"text": "AB"}, {"text": "+1", "style": {"color": "lime"}}], "marquee": {"speed": 12.5}}),
        json!({"width": 150, "background": true, "y_padding": 6, "border_radius": 18, "keyframes": {"background_color": colors}}),
        json!({"z_rotation": -15, "scale": 150, "opacity": 70, "stroke_color": "red", "stroke_width": 0.08}),
    ];
    on_all_backends("marquee", &cases.map(|fields| canvas(&[ticker(&fields)])));
}
