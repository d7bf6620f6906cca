//! Lists, faces and substitutes in `font_family`, and characters that no font has.

use super::*;

fn in_family(text: &str, family: &str) -> TextStyle {
    TextStyle {
        font_family: family.to_owned(),
        ..style(text)
    }
}

fn pixels(engine: &TextEngine, style: &TextStyle) -> (u32, Vec<u8>) {
    let frame = drawn(engine, style, 400.0).frame;
    let row = |y| crate::pixels::row(&frame.planes[0], y, frame.width as usize * 4);
    (
        frame.width,
        (0..frame.height).flat_map(row).copied().collect(),
    )
}

#[test]
fn a_name_is_drawn_like_the_family_and_style_that_it_means() {
    let engine = TextEngine::new();
    for (name, family, font_weight, outcome) in [
        ("Absent, sans-serif", "Inter", 400, "named"),
        ("'Absent', \"Noto Sans\", Inter", "Noto Sans", 400, "named"),
        ("Arial, Noto Sans", "Noto Sans", 400, "named"),
        ("sans-serif, Noto Sans", "Inter", 400, "named"),
        ("NotoSans-Bold", "Noto Sans", 700, "named"),
        ("inter extra bold, serif", "Inter", 800, "named"),
        ("Inter-Thin", "Inter", 100, "named"),
        ("Arial", "Inter", 400, "substitute"),
        ("Helvetica-Bold", "Inter", 700, "substitute"),
        ("Times New Roman", "Inter", 400, "substitute"),
        ("Courier", "Inter", 400, "substitute"),
        ("Absent, monospace", "Inter", 400, "substitute"),
        ("Absent", "Inter", 400, "failure"),
        ("Absent-Bold, Gone", "Inter", 400, "failure"),
        ("Bold", "Inter", 400, "failure"),
    ] {
        let named = in_family("Hag", name);
        let meant = TextStyle {
            font_weight,
            ..in_family("Hag", family)
        };
        assert!(pixels(&engine, &named) == pixels(&engine, &meant), "{name}");
        let found = match engine.notices(&named)[..] {
            [] => "named",
            [TextNotice::FontSubstituted { .. }] => "substitute",
            [TextNotice::FontNotInstalled(_)] => "failure",
            _ => "others",
        };
        assert_eq!(found, outcome, "{name}");
    }
    let undrawn = engine.notices(&in_family(" ", "Absent"));
    assert!(matches!(undrawn[..], [TextNotice::FontSubstituted { .. }]));
}

#[test]
fn a_list_serves_each_character_and_enters_the_digest() {
    let engine = TextEngine::new();
    let width = |family| {
        drawn(&engine, &in_family("Hamburg", family), 400.0)
            .area
            .width
    };
    // The Thai font has no Latin letters.
    assert_eq!(width("Noto Sans Thai, Noto Sans"), width("Noto Sans"));
    assert_ne!(width("Noto Sans Thai"), width("Noto Sans"));
    let digest = |family| engine.measure(&in_family("a", family), 400.0).digest;
    assert_eq!(digest("Noto Sans, sans-serif"), digest("Noto Sans"));
    for other in ["Inter-Bold", "Inter-Italic", "Inter, Noto Sans"] {
        assert_ne!(digest(other), digest("Inter"), "{other}");
    }
}

#[test]
fn a_missing_letter_is_a_box_and_another_character_is_left_out() {
    let engine = TextEngine::new();
    for (text, shown, missing) in [
        ("H\u{10480}H", "H□H", '\u{10480}'),
        ("H\u{131a9}H", "HH", '\u{131a9}'),
        ("H\u{10fffd}H", "HH", '\u{10fffd}'),
        ("H\u{1e8d0}H", "HH", '\u{1e8d0}'),
    ] {
        assert!(
            pixels(&engine, &style(text)) == pixels(&engine, &style(shown)),
            "{text}"
        );
        assert_eq!(
            engine.notices(&style(text)),
            [TextNotice::MissingGlyph(missing)]
        );
    }
    // A face with bags under its eyes and a distorted face, of Emoji 16 and 17.
    assert_eq!(engine.notices(&style("\u{1fae9}\u{1faea}")), []);
}
