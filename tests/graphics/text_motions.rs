//! Motions by word and line, against Chromium's CSS animations and against the text at rest.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Value, json};

use super::chromium::screenshot;
use super::{canvas, frame, on_all_backends, with};

/// Each text with the words of its two lines, and what separates them. The first one wraps.
const TEXTS: [(&str, [&[&str]; 2], &str); 3] = [
    (
        "Big type, for moving titles",
        [&["Big", "type,", "for"], &["moving", "titles"]],
        " ",
    ),
    (
        "كلمات من هنا\nنص جميل",
        [&["كلمات", "من", "هنا"], &["نص", "جميل"]],
        " ",
    ),
    (
        "東京の天気\n日本の音楽",
        [&["東京", "の", "天気"], &["日本", "の", "音楽"]],
        "",
    ),
];
const FONTS: [&str; 3] = [
    "inter/Inter-Regular.otf",
    "noto/NotoSansArabic-Regular.ttf",
    "droid/DroidSansFallbackFull.ttf",
];
/// A `b` wraps a unit. Its padding holds letters that overhang to the side.
const CSS: &str = "
    section { position: absolute; width: 200px; font: 24px/48px f0, f1, f2; color: white; text-align: center;
        text-rendering: geometricPrecision }
    b, i { display: inline-block; vertical-align: top; font: inherit; background: none }
    b { overflow: hidden; padding: 0 4px; margin: 0 -4px }
    @keyframes slide_up { from { transform: translateY(100%) } }
    @keyframes slide_down { to { transform: translateY(100%) } }
    @keyframes zoom_in { from { transform: scale(0) } }";
const SPACING: f64 = 0.2;
const TOLERANCE: u32 = 2;
/// The rows at which the two lines start and end.
const LINE_EDGES: [u32; 3] = [2, 50, 98];

/// A text of 3 s whose motions take the first 2 s.
fn title(fields: &Value, motions: &[Value]) -> Value {
    let timing = json!({"time": 0, "duration": 2, "spacing": SPACING});
    let motions: Vec<_> = motions
        .iter()
        .map(|motion| with(timing.clone(), motion))
        .collect();
    let text = json!({"type": "text", "text": TEXTS[0].0, "font_size": 24, "leading": 2, "duration": 3, "motion": motions});
    canvas(&[with(text, fields)])
}

fn slide(direction: &str, scope: &str) -> Value {
    json!({"type": format!("slide_{direction}"), "scope": scope, "clip": true})
}

/// The same as [`title`], paused at `seconds`.
fn html(lines: [&[&str]; 2], space: &str, motion: &Value, seconds: f64) -> String {
    let lines: [Vec<String>; 2] = lines.map(|words| match motion["scope"].as_str() {
        Some("line") => vec![words.join(space)],
        _ => words.iter().copied().map(String::from).collect(),
    });
    let count = lines.iter().flatten().count() as f64;
    let duration = 2.0 / (1.0 + SPACING * (count - 1.0));
    let name = motion["type"].as_str().unwrap();
    let mut delay = -seconds;
    let mut page = String::new();
    for line in lines {
        let mut units = Vec::new();
        for unit in line {
            units.push(format!("<b><i style='animation: {name} {duration}s ease-in-out {delay}s both paused'>{unit}</i></b>"));
            delay += SPACING * duration;
        }
        page += &format!("<p dir=auto>{}</p>", units.join(space));
    }
    page
}

/// A bright pixel of one image that has no ink of the other within the tolerance. At a line's edge, that ink may be clipped.
fn stray_ink(one: impl Fn(u32, u32) -> u8, other: impl Fn(u32, u32) -> u8) -> Option<(u32, u32)> {
    let near = |at: u32| at - TOLERANCE..=at + TOLERANCE;
    let rows = (0..100_u32).filter(|y| LINE_EDGES.iter().all(|edge| y.abs_diff(*edge) > TOLERANCE));
    let mut pixels = rows.flat_map(|y| (TOLERANCE..200 - TOLERANCE).map(move |x| (x, y)));
    pixels.find(|&(x, y)| one(x, y) > 128 && !near(y).any(|y| near(x).any(|x| other(x, y) > 16)))
}

#[test]
fn words_and_lines_move_as_in_chromium() {
    let motions = [
        slide("up", "word"),
        slide("up", "line"),
        with(slide("down", "word"), &json!({"reversed": true})),
        json!({"type": "zoom_in", "scope": "word"}),
    ];
    let mut page = format!("<meta charset=utf-8><style>{CSS}</style>");
    for (index, file) in FONTS.iter().enumerate() {
        let path = format!("{}/config/fonts/{file}", env!("CARGO_MANIFEST_DIR"));
        let data = STANDARD.encode(std::fs::read(path).unwrap());
        page += &format!(
            "<style>@font-face {{ font-family: f{index}; src: url(data:font/sfnt;base64,{data}) }}</style>"
        );
    }
    let mut cells = Vec::new();
    for (left, (text, lines, space)) in [0_u32, 200, 400].into_iter().zip(TEXTS) {
        let mut top = 0_u32;
        for motion in &motions {
            let composition = title(&json!({"text": text}), std::slice::from_ref(motion));
            for index in [5_u32, 8, 10, 13, 16] {
                let content = html(lines, space, motion, f64::from(index) / 10.0);
                let first_line = top + LINE_EDGES[0];
                page += &format!(
                    "<section style='left: {left}px; top: {first_line}px'>{content}</section>"
                );
                let name = format!("{text:?}, {motion}, frame {index}");
                cells.push((name, left, top, frame(&composition, index.into())));
                top += 100;
            }
        }
    }
    let page = screenshot(&page);
    assert!(page.pixels().any(|pixel| pixel[1] > 128));
    for (name, left, top, pixels) in cells {
        let ours = |x: u32, y: u32| pixels.at(x, y)[1];
        let theirs = |x: u32, y: u32| page.get_pixel(left + x, top + y)[1];
        assert_eq!(stray_ink(ours, theirs), None, "extra ink: {name}");
        assert_eq!(stray_ink(theirs, ours), None, "missing ink: {name}");
    }
}

#[test]
fn a_slide_starts_hidden_and_its_box_holds_all_ink() {
    let tight = json!({"text": "ẤÅ fjy\nÉg Ñq", "leading": 0.8, "font_style": "italic", "stroke_color": "red", "stroke_width": 0.15});
    let plain = frame(&title(&tight, &[]), 29);
    for scope in ["character", "word", "line"] {
        for direction in ["up", "down", "left", "right"] {
            // Frame 20 is a tiny fraction of a pixel from rest, and still clipped.
            let timing = json!({"spacing": 0, "duration": 2.005});
            let composition = title(&tight, &[with(slide(direction, scope), &timing)]);
            let name = format!("{scope}, {direction}");
            assert_eq!(frame(&composition, 0).mean(0), 0.0, "{name}");
            let almost = frame(&composition, 20);
            let channels = almost.bytes.iter().zip(&plain.bytes);
            let largest = channels.map(|(a, b)| a.abs_diff(*b)).max().unwrap();
            // Edges of outlines that overlap are blended twice.
            assert!(largest < 128, "{name}: {largest}");
            assert!(frame(&composition, 29).bytes == plain.bytes, "{name}");
        }
    }
}

#[test]
fn a_line_takes_its_background_along() {
    let fields =
        json!({"background": true, "background_style": "line_hard", "background_color": "blue"});
    let motion = with(slide("up", "line"), &json!({"spacing": 1}));
    // The first line is halfway, and the second has not started.
    let [_, top, _, bottom] = frame(&title(&fields, &[motion]), 5).ink();
    assert!(
        top.abs_diff(26) <= 1 && bottom.abs_diff(49) <= 1,
        "{top} to {bottom}"
    );
}

#[test]
fn lines_are_those_of_the_fitted_text() {
    let fields = json!({"text_fit": "shrink", "font_size": 90, "min_font_size": 8, "height": 100});
    let motion = json!({"type": "fade", "scope": "line", "spacing": 1});
    let plain = frame(&title(&fields, &[]), 10);
    let halfway = frame(&title(&fields, &[motion]), 10);
    let middle = plain.bytes.len() / 2;
    let mut upper_half = halfway.bytes.iter().zip(&plain.bytes).take(middle);
    assert!(upper_half.all(|(a, b)| a.abs_diff(*b) <= 8));
    assert!(halfway.ink()[3] < 50 && plain.ink()[3] > 50);
}

#[test]
fn every_backend_draws_words_and_lines() {
    let fields = json!({"background": true, "background_style": "line_round", "background_color": "navy",
        "stroke_color": "red", "stroke_width": 0.05, "text_decoration": "underline"});
    let cases = [
        vec![slide("up", "line")],
        vec![slide("left", "word")],
        vec![slide("down", "character")],
        vec![json!({"type": "whip_up", "scope": "word"})],
        vec![
            json!({"type": "fade", "scope": "character"}),
            slide("up", "word"),
            json!({"type": "zoom_in", "scope": "line"}),
        ],
    ];
    on_all_backends(
        "graphics_text_motions",
        &cases.map(|motions| title(&fields, &motions)),
    );
}
