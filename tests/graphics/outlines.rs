//! Text outlines, against distances from the plain letters and against twin compositions.

use framelane::composition::time::FrameIndex;
use framelane::composition::{Json, Limits, validate};
use framelane::render::text::TextEngine;
use framelane::timeline::Resolver;
use serde_json::{Value, json};

use super::{frame, with};
use crate::support::golden::{Pixels, against_reference, drawn, staged_at, staged_frames};

const WIDTH: u32 = 400;
const HEIGHT: u32 = 160;
const ARABIC: &str = "مستقبل";
const HINDI: &str = "नमस्ते";
const RED: [u8; 3] = [255, 0, 0];
const BLUE: [u8; 3] = [0, 0, 255];

/// Green letters on blue, for 3 s.
fn title(fields: &Value) -> Value {
    let text = json!({"type": "text", "font_size": 60, "text_color": "#00ff00", "text_wrap": "nowrap", "text_fit": "none",
        "duration": 3});
    json!({"width": WIDTH, "height": HEIGHT, "frame_rate": 10, "background_color": "#0000ff", "elements": [with(text, fields)]})
}

fn outline(em: f64) -> Value {
    json!({"stroke_color": "#ff0000", "stroke_width": em})
}

fn hollow(em: f64) -> Value {
    with(outline(em), &json!({"stroke": true}))
}

/// Over 2 s, so that frame 10 is halfway.
fn motion(name: &str, scope: &str, spacing: f64) -> Value {
    json!({"type": name, "scope": scope, "spacing": spacing, "duration": 2, "easing": "linear"})
}

fn points() -> impl Iterator<Item = (u32, u32)> {
    (0..HEIGHT).flat_map(|y| (0..WIDTH).map(move |x| (x, y)))
}

/// For each pixel, the distance to the nearest one whose green `holds`. Beyond `reach` it may be infinite.
fn distances(plain: &Pixels, reach: f64, holds: impl Fn(u8) -> bool) -> Vec<f64> {
    let held: Vec<bool> = plain.bytes.chunks(4).map(|pixel| holds(pixel[1])).collect();
    let index = |x: u32, y: u32| (y * WIDTH + x) as usize;
    let around = |at: u32, by: u32, end: u32| at.saturating_sub(by)..(at + by + 1).min(end);
    let reach = (0..).find(|pixels| f64::from(*pixels) > reach).unwrap();
    let start = |is_held: &bool| if *is_held { 0.0 } else { f64::INFINITY };
    let mut nearest: Vec<f64> = held.iter().map(start).collect();
    for (x, y) in points().filter(|&(x, y)| held[index(x, y)]) {
        let is_inner = around(x, 1, WIDTH).all(|x| held[index(x, y)])
            && around(y, 1, HEIGHT).all(|y| held[index(x, y)]);
        if is_inner {
            continue;
        }
        for row in around(y, reach, HEIGHT) {
            for column in around(x, reach, WIDTH) {
                let squared = column.abs_diff(x).pow(2) + row.abs_diff(y).pow(2);
                let own = &mut nearest[index(column, row)];
                *own = own.min(f64::from(squared).sqrt());
            }
        }
    }
    nearest
}

/// Checks that `shown` is red within `outer` pixels outside the letters of `plain` and `inner` inside them, `fill` in
/// the rest of them, and blue elsewhere. Antialiased pixels are not judged.
fn assert_outline(
    name: &str,
    shown: &Pixels,
    plain: &Pixels,
    [outer, inner]: [f64; 2],
    fill: [u8; 3],
) {
    let to_letter = distances(plain, outer + 1.5, |green| green > 128);
    let to_any_ink = distances(plain, outer + 1.5, |green| green > 0);
    let to_outside = distances(plain, inner + 1.5, |green| green < 128);
    // Two letters that abut within a pixel cover at least three quarters of it.
    let to_any_gap = distances(plain, inner + 1.5, |green| green < 190);
    let mut judged = [0; 2];
    for (index, (x, y)) in points().enumerate() {
        let green = plain.at(x, y)[1];
        let expected = if green == 255 && (inner == 0.0 || to_any_gap[index] > inner + 1.5) {
            judged[0] += 1;
            fill
        } else if (green == 0 || inner > 0.0)
            && to_letter[index] < outer - 0.75
            && to_outside[index] <= (inner - 0.75).max(0.0)
        {
            judged[1] += 1;
            RED
        } else if to_any_ink[index] > outer + 1.5 {
            BLUE
        } else {
            continue;
        };
        let actual = shown.at(x, y);
        let is_close = actual.iter().zip(expected).all(|(a, b)| a.abs_diff(b) <= 2);
        assert!(
            is_close,
            "{name}: ({x}, {y}) is {actual:?}, not {expected:?}"
        );
    }
    assert!(
        judged.iter().all(|count| *count > 100),
        "{name}: {judged:?}"
    );
}

fn assert_same(name: &str, ours: &Pixels, expected: &Pixels, tolerance: u8) {
    let pairs = ours.bytes.iter().zip(&expected.bytes);
    let largest = pairs.map(|(a, b)| a.abs_diff(*b)).max().unwrap();
    assert!(largest <= tolerance, "{name}: differs by {largest}");
    assert!(expected.mean(0) > 0.5, "{name} has no outline");
}

#[test]
fn hollow_letters_that_touch_have_one_outline() {
    let spans = json!([{"text": "HE", "style": {"underline": true}}, {"text": "H"}]);
    let cases = [
        json!({"text": ARABIC}),
        json!({"text": HINDI}),
        json!({"text": "HOME", "font_weight": 900, "tracking": -24}),
        json!({"text": "Hyp", "font_weight": 900, "text_decoration": "underline"}),
        json!({"text": "HE", "font_weight": 900, "text_decoration": "strikethrough"}),
        json!({"spans": spans, "font_weight": 900}),
    ];
    for text in cases {
        let text = with(text, &json!({"font_size": 120}));
        let shown = frame(&title(&with(text.clone(), &hollow(0.03))), 0);
        let plain = frame(&title(&text), 0);
        assert_outline(&text.to_string(), &shown, &plain, [1.8, 1.8], BLUE);
    }
}

#[test]
fn hollow_words_in_two_colours_are_joined() {
    let spans = json!([{"text": "HO"}, {"text": "ME", "style": {"color": "#ff0100"}}]);
    let text = json!({"font_size": 120, "font_weight": 900, "tracking": -24});
    let shown = with(with(text.clone(), &hollow(0.03)), &json!({"spans": spans}));
    let plain = frame(&title(&with(text, &json!({"text": "HOME"}))), 0);
    assert_outline("spans", &frame(&title(&shown), 0), &plain, [1.8, 1.8], BLUE);
}

#[test]
fn an_outline_is_even_and_outside_the_letters() {
    let spans = json!([{"text": "no", "style": {"strikethrough": true}}, {"text": " i o", "style": {"underline": true}}]);
    let cases = [
        (json!({"text": "i.j:!?ä;", "tracking": 20}), 0.2),
        (json!({"text": "نبت شيء"}), 0.2),
        (
            json!({"text": "i.é", "font_weight": 100, "font_size": 100}),
            0.3,
        ),
        (json!({"text": "Tight", "font_weight": 800}), 0.08),
        (
            json!({"text": "a y b", "text_decoration": "underline"}),
            0.1,
        ),
        (
            json!({"text": "a y b", "text_decoration": "strikethrough"}),
            0.1,
        ),
        (json!({"spans": spans}), 0.1),
    ];
    let fills = [
        ("#00ff00", [0, 255, 0]),
        ("#00ff0080", [0, 128, 127]),
        ("transparent", BLUE),
    ];
    for (text, em) in cases {
        let plain = frame(&title(&text), 0);
        let radius = em * text["font_size"].as_f64().unwrap_or(60.0);
        for (color, fill) in fills {
            let fields = with(
                with(text.clone(), &outline(em)),
                &json!({"text_color": color}),
            );
            let shown = frame(&title(&fields), 0);
            assert_outline(&fields.to_string(), &shown, &plain, [radius, 0.0], fill);
        }
    }
}

#[test]
fn units_fade_as_the_whole_text_does() {
    let words = [("日本", 2.0), ("語", 2.5)]
        .map(|(text, start)| json!({"text": text, "start": start, "end": 3}));
    let texts = [
        with(
            json!({"text": "Big type\nhere", "leading": 1, "text_decoration": "underline"}),
            &outline(0.2),
        ),
        with(
            json!({"text": "Big type", "text_color": "#00ff0080"}),
            &outline(0.1),
        ),
        json!({"text": "Big type", "stroke_color": "#ff000080", "stroke_width": 0.2}),
        with(json!({"text": ARABIC}), &outline(0.06)),
        with(json!({"text": ARABIC}), &hollow(0.03)),
    ];
    for text in texts {
        let expected = frame(&title(&with(text.clone(), &json!({"opacity": 50}))), 10);
        for scope in ["character", "word", "line"] {
            let fading = with(
                text.clone(),
                &json!({"motion": [motion("fade", scope, 0.0)]}),
            );
            assert_same(
                &fading.to_string(),
                &frame(&title(&fading), 10),
                &expected,
                3,
            );
        }
    }
    // Words that are not spoken yet have an opacity of 40 %.
    let text = with(json!({"text": "日本語"}), &outline(0.2));
    let dimmed = with(
        text.clone(),
        &json!({"word_animation": {"style": "glow", "words": words}}),
    );
    let expected = frame(&title(&with(text, &json!({"opacity": 40}))), 10);
    assert_same("glow", &frame(&title(&dimmed), 10), &expected, 3);
}

#[test]
fn a_fading_letter_is_a_dissolve_between_the_texts_without_and_with_it() {
    let style = json!({"text_align": "left", "x": 40, "x_anchor": 0, "font_weight": 800});
    let text = |text: &str, fields: &Value| {
        let own = with(with(style.clone(), &outline(0.2)), &json!({"text": text}));
        frame(&title(&with(own, fields)), 10)
    };
    let spoken = |style: &str| {
        let words =
            json!([{"text": "日", "start": 0, "end": 0.2}, {"text": "本", "start": 2, "end": 3}]);
        json!({"word_animation": {"style": style, "words": words}})
    };
    let cases = [
        (
            ["H", "HH"],
            json!({"motion": [motion("fade", "character", 0.5)]}),
            [0.75, 0.25],
        ),
        (["日", "日本"], spoken("glow"), [1.0, 0.4]),
    ];
    for ([first, both], fields, [earlier, later]) in cases {
        let [one, two] = [first, both].map(|letters| text(letters, &json!({})));
        let shown = text(both, &fields);
        for (x, y) in points() {
            for (channel, background) in BLUE.into_iter().enumerate() {
                let [shown, one, two] =
                    [&shown, &one, &two].map(|pixels| f64::from(pixels.at(x, y)[channel]));
                let expected =
                    later * two + (earlier - later) * one + (1.0 - earlier) * f64::from(background);
                assert!(
                    (shown - expected).abs() <= 3.0,
                    "{both}: ({x}, {y}) is {shown}, not {expected}"
                );
            }
        }
    }
}

#[test]
fn moving_letters_fade_as_one_with_their_outline_and_have_no_fringe() {
    let text = with(
        json!({"text": "HOE", "font_weight": 800, "tracking": 30}),
        &outline(0.1),
    );
    for scope in ["character", "word"] {
        let zoom = motion("zoom_in", scope, 0.0);
        for (index, opacity) in [(10, 50), (15, 75), (19, 95)] {
            let fading = json!({"motion": [zoom, motion("fade", scope, 0.0)]});
            let whole = json!({"motion": [zoom], "opacity": opacity});
            let [fading, whole] =
                [fading, whole].map(|fields| frame(&title(&with(text.clone(), &fields)), index));
            // Only resampled edges differ. An outline below the letters would add up to 64 to all of their red.
            let mut inside = 0;
            for (x, y) in points() {
                let ([red, green, blue, _], expected) = (fading.at(x, y), whole.at(x, y));
                if expected[0] == 0 {
                    inside += u32::from(green > 100);
                    assert!(red <= 3, "{scope}, {opacity} %: ({x}, {y}) has {red} red");
                }
                assert!(
                    blue.abs_diff(expected[2]) <= 20,
                    "{scope}, {opacity} %: a fringe at ({x}, {y})"
                );
            }
            assert!(inside > 100, "{inside}");
        }
        let opaque = frame(&title(&with(text.clone(), &json!({"motion": [zoom]}))), 17);
        assert!(
            opaque
                .bytes
                .chunks(4)
                .all(|pixel| pixel[1] == 0 || pixel[2] == 0),
            "{scope}"
        );
    }
}

#[test]
fn hollow_letters_join_when_they_have_arrived() {
    let text = with(json!({"text": ARABIC, "font_size": 120}), &hollow(0.03));
    let moving = with(
        text.clone(),
        &json!({"motion": [motion("zoom_in", "character", 1.0)]}),
    );
    // The last letter, at the left, is still moving.
    let [moving, resting] = [moving, text].map(|fields| frame(&title(&fields), 18));
    let right = points().filter(|(x, _)| *x > WIDTH / 2);
    let differences = right.map(|(x, y)| moving.at(x, y)[0].abs_diff(resting.at(x, y)[0]));
    assert!(differences.max() <= Some(2));
    assert!(moving.bytes != resting.bytes);
}

#[test]
fn each_frame_of_a_fade_is_drawn_again_and_alike_on_all_backends() {
    let slide = with(motion("slide_up", "word", 0.5), &json!({"clip": true}));
    let fields = json!({"text": "Up we go", "font_size": 24, "duration": 2,
        "motion": [motion("fade", "character", 0.3), slide]});
    let composition = with(
        title(&with(fields, &outline(0.15))),
        &json!({"width": 140, "height": 50}),
    );
    let all = staged_frames(&composition, None).unwrap();
    for index in [6_u8, 7, 12, 13, 19] {
        let (scene, pictures) = staged_at(&composition, index.into());
        let alone = drawn(&scene, &pictures);
        let (_, in_sequence) = &all[usize::from(index)];
        assert!(drawn(&scene, in_sequence).bytes == alone.bytes, "{index}");
        against_reference("graphics_fading_outline", &scene, &pictures, &alone);
    }
}

#[test]
fn a_fading_box_shows_its_overflow_exactly_if_it_would_cut_its_text() {
    let engine = TextEngine::new();
    let card = |text: &Value, fields: &Value| {
        let text = with(json!({"type": "text", "font_size": 60, "leading": 1}), text);
        let card = json!({"type": "box", "duration": 2, "elements": [text]});
        json!({"width": WIDTH, "height": HEIGHT, "frame_rate": 10, "elements": [with(card, fields)]})
    };
    let corrected = |body: &Value| {
        let limits = Limits::default();
        let json = Json::parse(body.to_string().as_bytes()).unwrap();
        let resolver = Resolver {
            composition: validate(&json, &limits).unwrap().0,
            sources: Vec::new(),
            speech: &[],
            measure: &engine,
            limits: &limits,
        };
        let checked = resolver
            .resolve_checked(|_| framelane::timeline::Inspected::opaque(true))
            .unwrap();
        assert_eq!(checked.layout_warnings, [], "{body}");
        checked.timeline.evaluate(FrameIndex(15)).scene
    };
    let fading = json!({"motion": [{"type": "fade", "duration": 0.5}]});
    let visible = with(fading.clone(), &json!({"overflow": "visible"}));
    let cases = [
        (json!({"text": "Café mug 0.3 l"}), true),
        (json!({"text": "ÅẤ"}), true),
        (
            json!({"text": "HH", "leading": 0.85, "text_decoration": "underline"}),
            true,
        ),
        (with(json!({"text": "HH"}), &outline(0.2)), true),
        (json!({"text": "HHf", "font_style": "italic"}), true),
        (json!({"text": "HH"}), false),
        (json!({"text": "mug", "leading": 1.3}), false),
    ];
    for (text, is_cut) in cases {
        let text = with(text, &json!({"font_size": 52}));
        let [plain, isolated] =
            [&json!({}), &fading].map(|fields| frame(&card(&text, fields), 15).ink());
        assert_eq!(
            plain != isolated,
            is_cut,
            "{text}: {plain:?} and {isolated:?}"
        );
        let [actual, whole] = [&fading, &visible].map(|fields| corrected(&card(&text, fields)));
        assert_eq!(actual == whole, is_cut, "{text}");
    }
}
