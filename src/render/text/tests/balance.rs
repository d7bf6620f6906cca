//! `text_wrap: "balance"`.

use super::*;

fn balanced(text: &str) -> TextStyle {
    TextStyle {
        text_wrap: TextWrap::Balance,
        ..style(text)
    }
}

/// The number of visible characters in each line.
fn lengths(block: &Block) -> Vec<usize> {
    let lines = block.units.chunk_by(|a, b| a.line == b.line);
    lines.map(<[_]>::len).collect()
}

#[test]
fn each_paragraph_gets_even_lines() {
    let engine = TextEngine::new();
    // Five words fit in a line.
    for (text, expected) in [
        ("", vec![]),
        ("nn nn", vec![4]),
        ("nn nn nn nn nn nn", vec![6, 6]),
        ("nn nn nn nn nn\nnn nn nn nn nn nn", vec![10, 6, 6]),
        ("nnnnnnnnnnnnnnnnnnnn", vec![20]),
        ("nnnnnnnnnnnnnnnnnnnn nn nn nn nn nn nn", vec![20, 6, 6]),
        ("日本語日本語日本", vec![4, 4]),
    ] {
        let block = laid_out(&engine, &balanced(text), 150.0);
        assert_eq!(lengths(&block), expected, "{text}");
    }
    let longest = laid_out(&engine, &balanced(&"nn ".repeat(3333)), 90_000.0);
    assert_eq!(lengths(&longest), [3334, 3332]);
}

#[test]
fn a_box_as_wide_as_the_widest_line_gives_the_same_lines() {
    let engine = TextEngine::new();
    for text in [
        "The quick brown fox jumps over the lazy dog\nand runs far away from here",
        "Very-Tall-Type, A-V-A-T-A-R and off-the-wall X-rays",
        "Über\u{AD}ra\u{AD}schen\u{AD}der Ver\u{AD}kehrs\u{AD}ver\u{AD}bund für Tex\u{AD}te",
        "今日は、とても良い天気ですね。「散歩」に行きましょう。",
        "مرحبا بكم في عالم الفيديو 2026 الجديد كل يوم",
    ] {
        for tracking in [0.0, 2.0, -1.0] {
            let style = TextStyle {
                tracking,
                ..balanced(text)
            };
            let wrapped = TextStyle {
                text_wrap: TextWrap::Wrap,
                ..style.clone()
            };
            for width in (110..500).step_by(13).map(f64::from) {
                let case = format!("{text} in {width} px, tracking {tracking}");
                let first = laid_out(&engine, &style, width);
                let [left, _, right, _] = first.ink();
                let again = laid_out(&engine, &style, right - left + tracking.max(0.0));
                assert_eq!(lengths(&again), lengths(&first), "{case}");
                let height = engine.measure(&wrapped, width).height;
                assert!(first.height <= height, "{case}");
            }
        }
    }
}
