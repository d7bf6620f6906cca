//! Words that are wider than their box.

use serde_json::{Value, json};

use super::{canvas, frame, with};

const MESSAGE: &str = "See https://example.com/AVATAR/office/To.Wa.Ty/4711 now";

fn label(text: &str, fields: &Value) -> Value {
    let base =
        json!({"type": "text", "text": text, "font_size": 14, "text_align": "left", "duration": 2});
    with(base, fields)
}

/// A box with a background around one element.
fn bubble(max_width: u32, element: &Value) -> Value {
    json!({"type": "box", "max_width": max_width, "background_color": "blue", "elements": [element]})
}

#[track_caller]
fn assert_same_frame(one: &Value, other: &Value) {
    let drawn = |element| frame(&canvas(std::slice::from_ref(element)), 0);
    assert_eq!(drawn(one).distance(&drawn(other)), 0.0, "{one}");
}

#[test]
fn anywhere_breaks_only_overlong_words_and_no_grapheme() {
    // Five of the letters fit in 45 pixels.
    for (text, width, wrap, lines) in [
        ("n nnnnnnn n", 45, "wrap", "n\nnnnnn\nnn n"),
        ("n nnnnnnn n", 45, "balance", "n\nnnnnn\nnn n"),
        ("nnn nnnn", 45, "wrap", "nnn\nnnnn"),
        ("n n n n", 40, "balance", "n n\nn n"),
        ("nnnnnnn", 45, "nowrap", "nnnnnnn"),
        ("e\u{301}x\u{302}n", 2, "wrap", "e\u{301}\nx\u{302}\nn"),
        ("n\u{2060}🇩🇪\u{2060}👩‍🚀", 2, "wrap", "n\n🇩🇪\n👩‍🚀"),
    ] {
        let anywhere = json!({"width": width, "text_wrap": wrap, "overflow_wrap": "anywhere"});
        let explicit = json!({"width": width, "text_wrap": "nowrap"});
        assert_same_frame(&label(text, &anywhere), &label(lines, &explicit));
    }
}

#[test]
fn a_message_with_a_url_keeps_its_font_size_and_fits_its_bubble() {
    let message = label(MESSAGE, &json!({"overflow_wrap": "anywhere"}));
    let shrinking = with(message.clone(), &json!({"text_fit": "shrink"}));
    for width in (90..180).step_by(6) {
        assert_same_frame(&bubble(width, &shrinking), &bubble(width, &message));
        let [left, _, right, _] = frame(&canvas(&[bubble(width, &message)]), 0).ink();
        assert!(right - left <= width + 1, "{left} to {right} in {width}");
    }
}

#[test]
fn an_automatic_width_keeps_the_breaks() {
    let fields = json!({"overflow_wrap": "anywhere", "x": 5, "x_anchor": 0});
    for width in (90..180).step_by(6) {
        let automatic = with(label(MESSAGE, &fields), &json!({"max_width": width}));
        let fixed = with(label(MESSAGE, &fields), &json!({"width": width}));
        assert_same_frame(&automatic, &fixed);
    }
}

#[test]
fn a_bubble_is_as_high_as_the_message_that_a_url_has_shrunk() {
    let message = label(MESSAGE, &json!({"text_fit": "shrink", "min_font_size": 2}));
    let alone = with(
        message.clone(),
        &json!({"width": 180, "background": true, "background_color": "blue"}),
    );
    let [boxed, alone] = [bubble(180, &message), alone].map(|element| {
        let [_, top, _, bottom] = frame(&canvas(&[element]), 0).ink();
        bottom - top
    });
    assert!(boxed.abs_diff(alone) <= 1, "{boxed} and {alone}");
}
