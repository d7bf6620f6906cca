//! The direction and the Han forms of pages and lines.

use serde_json::{Value, json};

use crate::composition::{ElementKind, HanForms, TextDirection, TextStyle};
use crate::timeline::captioning::subtitles::probe;
use crate::timeline::testing::timeline;

/// The styles of the pages of `cues`, which all start together.
fn pages(locale: Option<&str>, cues: &[&str], mut element: Value) -> Vec<TextStyle> {
    let timed = cues
        .iter()
        .map(|cue| format!("00:00:00,000 --> 00:00:06,000\n{cue}\n\n"));
    let file = probe(String::from_iter(timed).as_bytes()).unwrap();
    element["type"] = json!("text");
    element["captions_url"] = json!("http://a.example/a");
    let timeline = timeline(
        &json!({"locale": locale, "elements": [element]}),
        vec![file],
    );
    timeline
        .captions
        .into_iter()
        .map(|page| page.style)
        .collect()
}

fn plain(locale: &str, text: &str) -> TextStyle {
    let element = json!({"type": "text", "text": text, "duration": 1});
    let mut timeline = timeline(
        &json!({"locale": locale, "elements": [element]}),
        Vec::new(),
    );
    match timeline.composition.elements.remove(0).kind {
        ElementKind::Text(text) => text.style,
        _ => unreachable!(),
    }
}

/// `<` or `>` for each line, as the Unicode bidirectional algorithm resolves it.
fn arrows(style: &TextStyle) -> String {
    let text = style.text.as_deref().unwrap();
    let mut start = 0;
    let arrow = |line: &str| {
        let direction = style.paragraph_direction(text, start..start + line.len());
        start += line.len() + 1;
        match (direction, unicode_bidi::get_base_direction(line)) {
            (TextDirection::Rtl, _) | (TextDirection::Auto, unicode_bidi::Direction::Rtl) => '<',
            _ => '>',
        }
    };
    text.split('\n').map(arrow).collect()
}

#[test]
fn pages_and_lines_take_the_direction_of_their_cue() {
    let arabic = "اشتريت أمس هاتف iPhone جديد جدا";
    let brand = "iPhone חדש יצא היום";
    for (locale, cues, fields, expected) in [
        (None, &[arabic][..], json!({"max_words": 3}), "< <"),
        (None, &[arabic], json!({"max_words": 1}), "< < < < < <"),
        (
            None,
            &[arabic],
            json!({"max_words": 3, "text_direction": "ltr"}),
            "> >",
        ),
        (None, &[brand], json!({"max_words": 2}), "> >"),
        (Some("he"), &[brand], json!({"max_words": 2}), "< <"),
        (Some("he"), &["Hello, world!"], json!({}), ">"),
        (None, &["קניתי אתמול\niPhone חדש\n15!"], json!({}), "<<<"),
        (None, &["שלום עולם\nHello world!"], json!({}), "<>"),
        (
            None,
            &["שלום עולם\nHello world!"],
            json!({"max_words": 3}),
            "<> >",
        ),
        (Some("ar"), &["Hello world!\nשלום עולם"], json!({}), "><"),
        (
            None,
            &["One\ntwo", "שלום\niPhone חדש", "Bye!"],
            json!({}),
            ">><<>",
        ),
    ] {
        let found = Vec::from_iter(pages(locale, cues, fields).iter().map(arrows));
        assert_eq!(found.join(" "), expected, "{cues:?} in {locale:?}");
    }
    let text = format!("{brand}\nHello!");
    assert_eq!(
        [arrows(&plain("he-IL", &text)), arrows(&plain("en", &text))],
        ["<>", ">>"]
    );
}

#[test]
fn the_cue_and_then_the_locale_decide_the_han_forms() {
    let forms = |style: &TextStyle| {
        style
            .han_forms(style.text.as_deref().unwrap())
            .map(HanForms::suffix)
    };
    for (locale, text, expected) in [
        ("ja-JP", "写真直送", Some("JP")),
        ("ko", "直送", Some("KR")),
        ("zh-TW", "直送", Some("TC")),
        ("zh-Hant", "直送", Some("TC")),
        ("zh_HK", "直送", Some("HK")),
        ("zh-Hans-HK", "直送", Some("SC")),
        ("zh-TW", "写真を直送", Some("JP")),
        ("de", "直送", None),
    ] {
        assert_eq!(forms(&plain(locale, text)), expected, "{locale}");
    }
    let paged = pages(Some("zh-CN"), &["写真 を 直送"], json!({"max_words": 1}));
    assert_eq!(Vec::from_iter(paged.iter().map(forms)), [Some("JP"); 3]);
}
