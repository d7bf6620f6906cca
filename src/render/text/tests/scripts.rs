//! Claims about writing systems: which way text runs, where lines break, what is drawn as one.

use super::*;
use framelane_composition::FontStyle;

fn laid_out(style: &TextStyle, width: f64) -> Block {
    let (mut fonts, mut plans) = (Fonts::new(&FontFiles::default()), Plans::new());
    layout::lay_out(&mut fonts, &mut plans, style, width)
}

/// What is seen of each line from left to right. A character that is drawn as one with others is seen once, by the first
/// of them.
fn read_off(text: &str, width: f64) -> Vec<String> {
    let block = laid_out(&style(text), width);
    let mut characters: Vec<(usize, f64, char)> = Vec::new();
    let seen = |c: &char| !c.is_whitespace() && !fonts::is_ignorable(*c);
    assert_eq!(
        block.units.len(),
        text.chars().filter(seen).count(),
        "{text}"
    );
    for (unit, character) in block.units.iter().zip(text.chars().filter(seen)) {
        characters.push((unit.line, unit.extent.0, character));
    }
    characters.sort_by(|a, b| a.0.cmp(&b.0).then(a.1.total_cmp(&b.1)));
    let lines = characters.chunk_by(|a, b| a.0 == b.0);
    lines
        .map(|line| line.iter().map(|one| one.2).collect())
        .collect()
}

#[test]
fn marks_and_numbers_lie_where_their_direction_puts_them() {
    for (text, seen) in [
        ("שלום!", "!םולש"),
        ("שלום (עולם)?", "?)םלוע(םולש"),
        ("Hi שלום!", "Hiםולש!"),
        ("שלום, 12.5 ₪", "₪12.5,םולש"),
        ("a漢b!", "a漢b!"),
        ("«שלום» 漢字", "漢字»םולש«"),
    ] {
        assert_eq!(read_off(text, 1000.0), [seen], "{text}");
    }
}

#[test]
fn brackets_are_mirrored_where_text_runs_to_the_left() {
    let ids = |text: &str| -> Vec<u16> {
        let glyphs = laid_out(&style(text), 400.0).glyphs;
        glyphs.iter().map(|glyph| glyph.id).collect()
    };
    let (plain, mirrored) = (ids("(a)"), ids("(א)"));
    assert_eq!((plain[0], plain[2]), (mirrored[0], mirrored[2]));
    assert_ne!(plain[0], plain[2]);
}

#[test]
fn lines_break_between_words_also_where_no_space_parts_them() {
    for (text, width, seen) in [
        ("สวัสดีชาวโลก", 60.0, &["สวัสดี", "ชาวโลก"][..]),
        ("ສະບາຍດີໂລກ", 60.0, &["ສະບາຍດີ", "ໂລກ"]),
        ("你好世界", 50.0, &["你好", "世界"]),
        ("一二。三", 50.0, &["一", "二。", "三"]),
        (
            "aa\u{85}bb\u{2028}cc\u{2029}dd\r\nee",
            400.0,
            &["aa", "bb", "cc", "dd", "ee"],
        ),
        ("one two", 40.0, &["one", "two"]),
        ("a-b and/or", 40.0, &["a-b", "and/or"]),
    ] {
        let block = laid_out(&style(text), width);
        let lines = lines_of(text, width);
        assert_eq!(lines, seen, "{text}");
        assert_eq!(block.lines.len(), seen.len(), "{text}");
    }
}

/// The text of each line without spaces at its ends.
fn lines_of(text: &str, width: f64) -> Vec<String> {
    let (mut fonts, mut plans) = (Fonts::new(&FontFiles::default()), Plans::new());
    let style = style(text);
    let font = fonts.resolve(&style.font_family, None);
    let choices = fonts.choices(&font, None);
    let mut lines = Vec::new();
    for (_, text) in lines::paragraphs(text) {
        let paragraph = shape::Paragraph::new(
            &mut fonts,
            &mut plans,
            text,
            &choices,
            &style,
            style.text_direction,
            |_| None,
        );
        let (widths, hyphen) = paragraph.widths(&fonts);
        let limit = layout::narrow(width / style.font_size);
        let broken = lines::broken(text, &widths, hyphen, limit);
        lines.extend(broken.into_iter().map(|line| text[line].trim().to_owned()));
    }
    lines
}

#[test]
fn a_soft_hyphen_is_seen_only_where_a_line_ends() {
    let glyphs = |text: &str, width| laid_out(&style(text), width).glyphs;
    let visible = |text: &str, width| {
        let glyphs = laid_out(&style(text), width);
        (glyphs.lines.len(), glyphs.extent().unwrap_or_default().1)
    };
    let word = "super\u{AD}market";
    assert_eq!(visible(word, 400.0), visible("supermarket", 400.0));
    assert_eq!(visible(word, 80.0), visible("super\u{2010}\nmarket", 80.0));
    let hyphen = glyphs("\u{2010}", 80.0)[0].id;
    let broken = glyphs(word, 80.0);
    assert_eq!(broken.iter().filter(|glyph| glyph.id == hyphen).count(), 1);
    // It moves with the letter before it.
    assert_eq!(laid_out(&style(word), 80.0).units.len(), 11);
}

#[test]
fn korean_looks_the_same_composed_and_taken_apart() {
    let engine = TextEngine::new();
    let composed = "안녕하세요";
    let apart = icu_normalizer::DecomposingNormalizerBorrowed::new_nfd().normalize(composed);
    assert_ne!(composed, apart);
    let pixels = |text: &str| {
        drawn(&engine, &style(text), 400.0).frame.planes[0]
            .data
            .clone()
    };
    assert_eq!(pixels(composed), pixels(&apart));
    assert_eq!(engine.notices(&style(&apart)), []);
    assert_eq!(laid_out(&style(&apart), 400.0).units.len(), 5);
}

#[test]
fn what_is_written_as_one_is_one() {
    for (text, units) in [
        ("क्षि", 1),
        ("नमस्ते", 4),
        ("لا", 1),
        ("مرحبا", 5),
        ("e\u{301}", 1),
        ("👩‍👩‍👧‍👦🇩🇪👍🏽1️⃣❤️", 5),
        ("កម្ពុជា", 3),
        ("မြန်မာ", 3),
    ] {
        assert_eq!(laid_out(&style(text), 400.0).units.len(), units, "{text}");
    }
}

#[test]
fn letters_are_kerned_but_not_joined_when_they_are_spaced() {
    let width = |text: &str, tracking| {
        let spaced = TextStyle {
            tracking,
            ..style(text)
        };
        let (left, right) = laid_out(&spaced, 400.0).extent().unwrap();
        right - left
    };
    assert!(width("AV", 0.0) < width("A", 0.0) + width("V", 0.0) - 0.5);
    assert!((width("abc", 5.0) - width("abc", 0.0) - 10.0).abs() < 0.01);
    // One space after a letter and its mark, none between joined letters.
    assert!((width("e\u{301}a", 5.0) - width("ea", 5.0)).abs() < 0.01);
    assert_eq!(width("مرحبا", 5.0), width("مرحبا", 0.0) - 5.0);
}

#[test]
fn a_family_without_bold_and_italic_is_thickened_and_slanted() {
    let engine = TextEngine::new();
    let ink = |font_style, text: &str| {
        let picture = drawn(
            &engine,
            &TextStyle {
                font_style,
                font_family: "NanumGothic".to_owned(),
                font_size: 40.0,
                ..style(text)
            },
            400.0,
        );
        let alphas = picture.frame.planes[0].data.iter().skip(3).step_by(4);
        let sum: u64 = alphas.map(|alpha| u64::from(*alpha)).sum();
        (sum, picture.area.width)
    };
    let (regular, bold) = (
        ink(FontStyle::Normal, "가나다"),
        ink(FontStyle::Bold, "가나다"),
    );
    assert!(bold.0 > regular.0 * 6 / 5, "{bold:?} {regular:?}");
    let (upright, italic) = (ink(FontStyle::Normal, "l"), ink(FontStyle::Italic, "l"));
    assert!(italic.1 > upright.1 + 4.0, "{italic:?} {upright:?}");
}

#[test]
fn the_scripts_of_official_languages_have_a_bundled_font() {
    for text in ["ଓଡ଼ିଆ ଭାଷା", "ꯃꯤꯇꯩ ꯂꯣꯟ", "ᱥᱟᱱᱛᱟᱲᱤ", "ދިވެހި", "ⵜⴰⵎⴰⵣⵉⵖⵜ"]
    {
        assert_eq!(TextEngine::new().notices(&style(text)), [], "{text}");
    }
}

fn in_locale(locale: &str, text: &str) -> TextStyle {
    let body = serde_json::json!({"locale": locale, "elements": [{"type": "text", "duration": 1, "text": text}]});
    let (mut composition, _) = validate(
        &Json::parse(body.to_string().as_bytes()).unwrap(),
        &Limits::default(),
    )
    .unwrap();
    let ElementKind::Text(text) = composition.elements.remove(0).kind else {
        panic!("expected a text element");
    };
    text.style
}

/// The glyph IDs are those of `hb-shape --language` with Debian's Noto Sans CJK.
#[test]
fn a_locale_selects_the_glyphs_that_harfbuzz_does() {
    let library = Library::find(&FontPlaces::new(None), &Library::default());
    let engine = TextEngine::with(&library.into());
    for (locale, expected) in [
        ("ja-JP", [10973, 27936, 27873, 45132]),
        ("ko", [10973, 27936, 27873, 45132]),
        ("zh-TW", [10974, 27937, 27874, 45134]),
        ("zh-HK", [10974, 27938, 27875, 45132]),
        ("en", [10974, 27937, 27874, 45133]),
    ] {
        let block = super::laid_out(&engine, &in_locale(locale, "写真直骨"), 400.0);
        let ids = Vec::from_iter(block.glyphs.iter().map(|glyph| glyph.id));
        assert_eq!(ids, expected, "{locale}");
    }
}

#[test]
fn a_mixed_text_in_a_right_to_left_locale_starts_at_the_right() {
    for (locale, starts_at_right) in [("he", true), ("en", false)] {
        let units = laid_out(&in_locale(locale, "iPhone חדש"), 400.0).units;
        assert_eq!(
            units[0].extent.0 > units[8].extent.0,
            starts_at_right,
            "{locale}"
        );
    }
}
