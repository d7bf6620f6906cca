//! Colour fonts, collections, subsets and style sheets as `font_url`.

use super::*;

const COLR0: &[u8] = include_bytes!("../../../../tests/fonts/colr0.ttf");
const COLR1: &[u8] = include_bytes!("../../../../tests/fonts/colr1.ttf");
const COLLECTION: &[u8] = include_bytes!("../../../../tests/fonts/bars.ttc");

fn loaded(font: &[u8], text: &str) -> (TextEngine, TextStyle) {
    let engine = TextEngine::new();
    engine.bind_font("f", &engine.load_font(font.to_vec()).unwrap());
    (
        engine,
        TextStyle {
            font_url: Some("f".to_owned()),
            ..style(text)
        },
    )
}

/// The opaque pixels of the middle row.
fn ink(engine: &TextEngine, style: &TextStyle) -> Vec<[u8; 4]> {
    let frame = drawn(engine, style, 100.0).frame;
    let mut rows = frame.planes[0]
        .data
        .as_chunks()
        .0
        .chunks(frame.width as usize);
    let row = rows.nth(frame.height as usize / 2).unwrap();
    row.iter().copied().filter(|pixel| pixel[3] > 250).collect()
}

#[test]
fn colr_layers_take_the_palette_and_the_text_colour() {
    let (engine, mut style) = loaded(COLR0, "A");
    for green in [100, 200] {
        style.text_color = framelane_composition::Rgba {
            r: 0,
            g: green,
            b: 0,
            a: 255,
        };
        assert_eq!(
            ink(&engine, &style),
            [[[255, 0, 0, 255]; 8], [[0, green, 0, 255]; 8]].concat()
        );
    }
    assert_eq!(engine.notices(&style), []);
}

#[test]
fn colr_gradients_follow_their_transform() {
    let (engine, style) = loaded(COLR1, "A");
    let row = ink(&engine, &style);
    assert_eq!(
        (row.len(), row[3], row[12]),
        (16, [255, 0, 0, 255], [0, 0, 255, 255])
    );
    assert!(row[8][0] > 90 && row[8][2] > 90, "{row:?}");
}

#[test]
fn a_collection_gives_the_bold_face_of_its_first_family() {
    let (engine, mut style) = loaded(COLLECTION, "A");
    for (weight, width) in [(400, 4), (700, 16)] {
        style.font_weight = weight;
        assert_eq!(ink(&engine, &style).len(), width);
    }
}

#[test]
fn letters_that_the_font_lacks_or_cannot_draw_are_reported() {
    for (text, lacking) in [
        ("Жук", Some('Ж')),
        ("Ał", Some('ł')),
        ("B", Some('B')),
        ("A 🙂", None),
    ] {
        let (engine, style) = loaded(COLR0, text);
        assert_eq!(
            engine.notices(&style),
            Vec::from_iter(lacking.map(TextNotice::NotInFontUrl))
        );
    }
}

#[test]
fn files_that_are_no_fonts_are_named() {
    for (bytes, name) in [
        (&b"/* latin */\n@font-face { src: url(a.woff2) }"[..], "CSS"),
        (b"<!doctype html><style>@font-face{}", "web page"),
        (b"PK\x03\x04", "ZIP"),
    ] {
        let error = TextEngine::new().load_font(bytes.to_vec()).unwrap_err();
        assert!(error.to_string().contains(name), "{error}");
    }
}

#[test]
fn opentype_svg_colours_are_reported() {
    let (engine, style) = loaded(include_bytes!("../../../../tests/fonts/svg.ttf"), "A");
    assert_eq!(engine.notices(&style), [TextNotice::SvgGlyphs]);
}

#[test]
fn a_font_that_declares_billions_of_bitmap_sizes_is_rejected() {
    let mut font =
        include_bytes!("../../../../tests/fuzz/__fuzz__/tests__fonts/corpus/emoji.ttf").to_vec();
    assert!(TextEngine::new().load_font(font.clone()).is_ok());
    let record = font.windows(4).position(|tag| tag == b"CBLC").unwrap();
    let table = u32::from_be_bytes(*font[record + 8..].first_chunk().unwrap()) as usize;
    font[table + 4] = 0xc4;
    assert!(TextEngine::new().load_font(font).is_err());
}
