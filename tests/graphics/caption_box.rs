//! The box behind a spoken word clears its neighbours.

use serde_json::{Value, json};

use super::{frame, with};

/// The columns between the blue box of the middle word and the nearest red outline on each side, and the box's width.
fn clearance(fields: &Value) -> ([u32; 2], u32) {
    let words = [("HH", 0), ("II", 1), ("HH", 2)]
        .map(|(text, start)| json!({"text": text, "start": start, "end": start + 1}));
    let text = json!({"type": "text", "text": "HH II HH", "duration": 3, "font_size": 100, "font_weight": 900,
        "stroke_color": "red", "stroke_width": 0.06, "word_animation": {"style": "box", "color": "blue", "words": words}});
    let pixels = frame(
        &json!({"width": 600, "height": 200, "frame_rate": 10, "elements": [with(text, fields)]}),
        15,
    );
    let is_lit = |x: &u32| pixels.at(*x, 100)[..3] != [0; 3];
    let left = (0..300).rev().find(|x| !is_lit(x)).unwrap();
    let right = (300..600).find(|x| !is_lit(x)).unwrap();
    let before = (0..=left).rev().take_while(|x| !is_lit(x));
    let after = (right..600).take_while(|x| !is_lit(x));
    let gaps = [before.count(), after.count()].map(|count| count.try_into().unwrap());
    (gaps, right - left - 1)
}

#[test]
fn a_box_leaves_room_for_outlines_unless_its_padding_is_set() {
    let (gaps, width) = clearance(&json!({}));
    // 0.06 em, and the side bearing of an H.
    assert!(gaps.iter().all(|gap| (6..=12).contains(gap)), "{gaps:?}");
    let (narrow_gaps, padded_width) = clearance(&json!({"x_padding": 16}));
    assert!(
        narrow_gaps[0] < 6 && padded_width > width,
        "{narrow_gaps:?}"
    );
    let (_, least) = clearance(&json!({"stroke_width": 0.2}));
    assert_eq!(
        least,
        clearance(&json!({"stroke_width": 0.2, "x_padding": 6})).1
    );
}
