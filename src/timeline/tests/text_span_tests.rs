//! Which characters the `spans` of a text style, also in pages and after cuts.

use framelane_composition::{ElementKind, TextStyle};
use proptest::prelude::*;
use serde_json::{Value, json};
use unicode_segmentation::UnicodeSegmentation as _;

use crate::testing::{sound, try_resolve};

fn text_of(spans: &[impl serde::Serialize]) -> Value {
    let spans = spans.iter().map(|text| json!({"text": text}));
    json!({"type": "text", "duration": 4, "spans": spans.collect::<Vec<_>>()})
}

fn styled_parts(style: &TextStyle) -> Vec<String> {
    let text = style.caption().text;
    let ranges = style.styled_ranges().into_iter();
    ranges.map(|range| text[range].to_owned()).collect()
}

fn parts_of(text: &Value) -> Vec<String> {
    let (timeline, _) = try_resolve(&json!({"elements": [text]}), vec![]).unwrap();
    let ElementKind::Text(text) = &timeline.composition.elements[0].kind else {
        panic!("not a text");
    };
    styled_parts(&text.style)
}

#[test]
fn spans_style_exactly_their_own_graphemes() {
    for (spans, transform, expected) in [
        (["res", ".ok ", "res"], "none", ["res", ".ok ", "res"]),
        ([" a", "", "a "], "none", [" a", "", "a "]),
        (
            ["e", "\u{301}", "\u{302}x"],
            "none",
            ["e\u{301}\u{302}", "", "x"],
        ),
        (["a\r", "\nb\r", "c"], "none", ["a\n", "b\n", "c"]),
        (["ﬁ", "ß", "e"], "uppercase", ["FI", "SS", "E"]),
    ] {
        let mut text = text_of(&spans);
        text["text_transform"] = json!(transform);
        assert_eq!(parts_of(&text), expected);
    }
}

#[test]
fn pages_and_cuts_divide_spans() {
    let words = ["one", "two", "three", "four"].into_iter().zip(0..);
    let words = words.map(|(text, start)| json!({"text": text, "start": start, "end": start + 1}));
    let mut text = text_of(&[" o", "ne two th", "ree four"]);
    text["word_animation"] = json!({"style": "color", "words": words.collect::<Vec<_>>()});
    text["max_words"] = json!(2);
    let audio = json!({"type": "audio", "id": "a", "source_url": "https://a.example/a", "remove": [{"start": 1, "end": 2}]});
    for (follow, expected) in [
        (None, ["o|ne two", "th|ree four"]),
        (Some("a"), ["o|ne th|ree", "four"]),
    ] {
        text["follow"] = json!(follow);
        let (timeline, _) =
            try_resolve(&json!({"elements": [text, audio]}), vec![sound(4)]).unwrap();
        let pages = timeline
            .captions
            .iter()
            .map(|page| styled_parts(&page.style).join("|"));
        assert_eq!(pages.collect::<Vec<_>>(), expected);
    }
}

#[test]
fn words_that_replace_the_text_are_not_styled() {
    let mut text = text_of(&["a", "b"]);
    text["word_animation"] =
        json!({"style": "color", "words": [{"text": "é", "start": 0, "end": 1}]});
    assert!(parts_of(&text).is_empty());
}

proptest! {
    #[test]
    fn spans_cover_their_text_and_split_no_grapheme(
        spans in prop::collection::vec("([ a\r\n\u{301}\u{200d}👩🇩🇪]|.){0,4}", 0..8),
    ) {
        let parts = parts_of(&text_of(&spans));
        let whole = spans.concat().replace("\r\n", "\n").replace('\r', "\n");
        let graphemes: Vec<_> = parts.iter().flat_map(|part| part.graphemes(true)).collect();
        prop_assert_eq!(graphemes, whole.graphemes(true).collect::<Vec<_>>());
        prop_assert_eq!(parts.len(), spans.len());
    }
}
