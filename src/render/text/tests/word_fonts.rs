//! Words with their own size, family or weight.

use serde_json::{Value, json};

use super::*;
use framelane_composition::Composition;
use framelane_timeline::Timeline;

fn composition(mut element: Value) -> Composition {
    element["type"] = json!("text");
    element["duration"] = json!(1);
    let body = json!({"elements": [element]});
    let json = Json::parse(body.to_string().as_bytes()).unwrap();
    validate(&json, &Limits::default()).unwrap().0
}

fn style_of(composition: &Composition) -> TextStyle {
    let ElementKind::Text(text) = &composition.elements[0].kind else {
        panic!("expected a text element");
    };
    text.style.clone()
}

fn styled(text: &str, word: &str, own: &Value) -> TextStyle {
    let element = json!({"text": text, "words": [{"word": word, "style": own}]});
    TextStyle {
        words: style_of(&composition(element)).words,
        ..style(text)
    }
}

#[test]
fn sizes_share_a_baseline_and_grow_only_their_lines() {
    let engine = TextEngine::new();
    let plain = engine.baseline(&style("\na"), 400.0);
    // Inter has an ascent of 0.969 em and a descent of 0.241 em.
    assert!((plain - 22.28).abs() < 0.01, "{plain}");
    for (text, word, size, width, heights) in [
        ("a big c\nd", "big", 60, 400.0, vec![90.0, 30.0]),
        ("a big c", "big", 60, 90.0, vec![30.0, 90.0, 30.0]),
        ("a big cat d", "big cat", 60, 130.0, vec![90.0, 90.0]),
        ("small", "small", 10, 400.0, vec![30.0]),
        ("שלום עולם טוב", "עולם", 40, 400.0, vec![60.0]),
    ] {
        let style = styled(text, word, &json!({"font_size": size}));
        let block = laid_out(&engine, &style, width);
        assert_eq!(block.lines.len(), heights.len(), "{text}");
        let mut top = 0.0;
        for (line, height) in block.lines.iter().zip(heights) {
            let baseline = top + plain * height / 30.0;
            assert!((line.baseline - baseline).abs() < 0.01, "{text}");
            top += height;
        }
        assert!((block.height - top).abs() < 0.01, "{text}");
        assert_eq!(engine.baseline(&style, width), block.lines[0].baseline);
        for glyph in &block.glyphs {
            let line = glyph.unit.map(|unit| block.lines[block.units[unit].line]);
            assert!(line.is_none_or(|line| line.baseline == f64::from(glyph.y)));
        }
    }
}

#[test]
fn a_word_has_its_own_font_notices_and_digest() {
    let engine = TextEngine::new();
    let with = |own: Value| styled("a b", "b", &own);
    let notice = TextNotice::FontNotInstalled("Comic Sans".to_owned());
    let unknown = with(json!({"font_family": "Comic Sans"}));
    assert_eq!(engine.word_notices(&unknown), [(0, notice)]);
    let digest = |style: &TextStyle| engine.measure(style, 400.0).digest;
    for own in [
        json!({"font_family": "Noto Sans"}),
        json!({"font_size": 21}),
        json!({"font_weight": 100}),
    ] {
        let style = with(own);
        assert_eq!(engine.word_notices(&style), []);
        assert_ne!(digest(&style), digest(&with(json!({}))));
    }
}

#[test]
fn shrinking_scales_the_words() {
    let request = composition(json!({
        "text": "Only 29 today", "font_size": 2048, "width": 300, "height": 80, "text_fit": "shrink",
        "words": [{"word": "29", "style": {"font_size": 8192, "font_family": "Noto Sans"}}],
    }));
    assert!(request.font_families().contains("Noto Sans"));
    let engine = TextEngine::new();
    let (timeline, warnings) = Timeline::resolve(
        request.clone(),
        Vec::new(),
        &[],
        &engine,
        &Limits::default(),
    )
    .unwrap();
    assert!(warnings.is_empty(), "{warnings:?}");
    let style = style_of(&timeline.composition);
    assert_eq!(style.words[0].style.font_size, Some(4.0 * style.font_size));
    let height = engine.measure(&style, 300.0).height;
    assert!((79.0..80.1).contains(&height), "{height}");
    assert!(timeline.is_of(request));
}
