//! Text that is written as spans.

use serde_json::json;

use super::{canvas, frame, with};

#[test]
fn spans_are_drawn_and_fitted_as_the_same_styled_words() {
    let style = json!({"color": "gold", "font_size": 50, "bold": true, "underline": true});
    let words = json!({"text": "AVA every day", "words": [{"word": "every", "style": style}]});
    // Kerning continues across the first boundary.
    let spans = json!({"spans": [{"text": "A"}, {"text": "VA "}, {"text": "every", "style": style}, {"text": " day"}]});
    for fields in [
        json!({}),
        json!({"height": 30, "text_fit": "shrink"}),
        json!({"text_transform": "uppercase", "animation_preset": "typewriter"}),
    ] {
        let text = with(
            json!({"type": "text", "duration": 2, "font_size": 24}),
            &fields,
        );
        let drawn = |content| frame(&canvas(&[with(text.clone(), content)]), 5);
        assert_eq!(drawn(&spans).distance(&drawn(&words)), 0.0, "{fields}");
    }
}
