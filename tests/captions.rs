//! Spoken words of a text: what each style looks like when a word begins, while it is spoken, and afterwards.

use serde_json::{Value, json};

use crate::support::golden::{Pixels, drawn, golden_over_time, staged_at};

/// Frames are hundredths of a second.
const RATE: u64 = 100;

/// Three words of half a second each, the first of which begins after half a second.
fn caption(style: &str, fields: &Value) -> Value {
    let words = ["HIH", "HEH", "HTH"].iter().zip([0.5, 1.0, 1.5]);
    let words: Vec<_> = words
        .map(|(text, start)| json!({"text": text, "start": start, "end": start + 0.5}))
        .collect();
    let mut text = json!({
        "type": "text", "text": "HIH HEH HTH", "font_size": 72, "duration": 3,
        "word_animation": { "style": style, "words": words },
    });
    for (name, value) in fields.as_object().unwrap() {
        text[name] = value.clone();
    }
    json!({ "width": 640, "height": 140, "frame_rate": RATE, "elements": [text] })
}

fn at(composition: &Value, frame: u64) -> Pixels {
    let (scene, pictures) = staged_at(composition, frame);
    drawn(&scene, &pictures)
}

/// Left, top, right and bottom of the words at rest.
fn places() -> [[u32; 4]; 3] {
    let mut plain = caption("color", &json!({}));
    let text = plain["elements"][0].as_object_mut().unwrap();
    text.remove("word_animation");
    let plain = at(&plain, 0);
    let has_ink = |x: u32| (0..plain.height).any(|y| plain.at(x, y)[0] > 16);
    let [left, top, right, bottom] = plain.ink();
    let mut words = vec![[left, top, left, bottom]];
    for x in left..=right {
        let last = words.last_mut().unwrap();
        if !has_ink(x) {
            continue;
        }
        // Letters lie nearer to each other than words.
        if x - last[2] > 14 {
            words.push([x, top, x, bottom]);
        } else {
            last[2] = x;
        }
    }
    words.try_into().unwrap()
}

/// The colour within the first stem of a word.
fn stem(pixels: &Pixels, [left, top, _, bottom]: [u32; 4]) -> [u8; 3] {
    let [r, g, b, _] = pixels.at(left + 4, (top + bottom) / 2 + 12);
    [r, g, b]
}

/// Left, top, right and bottom of what is drawn right of a column.
fn ink_from(pixels: &Pixels, from: u32) -> [u32; 4] {
    let mut bytes = pixels.bytes.clone();
    for (at, pixel) in (0_u32..).zip(bytes.chunks_exact_mut(4)) {
        if at % pixels.width < from {
            pixel.fill(0);
        }
    }
    Pixels { bytes, ..*pixels }.ink()
}

#[test]
fn colored_words_have_their_colour_while_they_are_spoken() {
    let [first, second, third] = places();
    for (fields, color) in [
        (json!({}), [0xff, 0xd6, 0x0a]),
        (json!({"background_color": "#00ff00"}), [0, 255, 0]),
        (
            json!({"background_color": "#00ff00", "background": true}),
            [0xff, 0xd6, 0x0a],
        ),
    ] {
        let caption = caption("color", &fields);
        let state = |frame| {
            let pixels = at(&caption, frame);
            [first, second, third].map(|word| stem(&pixels, word))
        };
        let white = [255; 3];
        assert_eq!(state(99)[1..], [white, white], "{fields}");
        assert_eq!(state(100)[1], white, "it begins");
        assert_eq!(state(108), [white, color, white], "{fields}");
        assert_eq!(state(149), [white, color, white], "{fields}");
        assert_eq!(state(158), [white, white, color], "{fields}");
    }
}

#[test]
fn hollow_words_have_a_coloured_outline() {
    let [_, word, _] = places();
    let fields = json!({"stroke": true, "stroke_width": 0.1, "stroke_color": "#ffffff"});
    let caption = caption("color", &fields);
    // The outline's middle is the letter's edge.
    let edge = |frame| {
        let [r, g, b, _] = at(&caption, frame).at(word[0], (word[1] + word[3]) / 2 + 12);
        [r, g, b]
    };
    assert_eq!((edge(100), edge(125)), ([255; 3], [0xff, 0xd6, 0x0a]));
}

#[test]
fn boxes_lie_behind_the_spoken_word_alone() {
    let [first, second, third] = places();
    let caption = caption("box", &json!({}));
    let middle = (second[1] + second[3]) / 2;
    // A tenth of an em left of the word.
    let beside = |frame: u64, word: [u32; 4]| {
        let [r, g, b, _] = at(&caption, frame).at(word[0] - 7, middle);
        [r, g, b]
    };
    let (none, violet) = ([0; 3], [0x7c, 0x3a, 0xed]);
    assert_eq!(
        [99, 100, 114, 149, 158].map(|frame| beside(frame, second)),
        [none, none, violet, violet, none]
    );
    assert_eq!([first, third].map(|word| beside(125, word)), [none, none]);
    assert_eq!(stem(&at(&caption, 125), second), [255; 3]);
}

#[test]
fn words_are_dim_until_they_glow() {
    let [first, second, third] = places();
    let caption = caption("glow", &json!({"shadow_color": "#ff0000"}));
    let state = |frame: u64| {
        let pixels = at(&caption, frame);
        let [r, g, b, _] = pixels.at(second[0] - 4, (second[1] + second[3]) / 2);
        assert_eq!((g, b), (0, 0), "light is red");
        ([first, second, third].map(|word| stem(&pixels, word)[1]), r)
    };
    let (before, begins, lit, ends, over) =
        (state(99), state(100), state(110), state(150), state(166));
    assert!(before.0[1].abs_diff(102) <= 2, "{before:?}");
    assert_eq!(begins.0[1], before.0[1]);
    assert_eq!(lit.0[..2], [255, 255]);
    assert!(lit.0[2].abs_diff(102) <= 2, "{lit:?}");
    assert!(
        lit.1 > 40 && ends.1.abs_diff(lit.1) <= 4,
        "{lit:?} {ends:?}"
    );
    assert_eq!(over.0[1], 255);
    assert!(over.1 < 20, "the next word's light alone: {over:?}");
}

#[test]
fn words_pop_up_larger_than_they_stay() {
    let [first, second, _] = places();
    let caption = caption("scale_pop", &json!({}));
    let from = first[2] + 2;
    let width = |frame| {
        let [left, _, right, _] = ink_from(&at(&caption, frame), from);
        f64::from((right + 1).saturating_sub(left))
    };
    let whole = f64::from(second[2] - second[0] + 1);
    for frame in [50, 99, 100] {
        assert_eq!(
            ink_from(&at(&caption, frame), from)[0],
            u32::MAX,
            "{frame}: nothing of it is there"
        );
    }
    let most = (101..120).map(width).fold(0.0, f64::max) / whole;
    assert!((most - 1.06).abs() < 0.012, "{most}");
    assert!(width(102) < 0.8 * whole);
    assert_eq!(ink_from(&at(&caption, 120), from), second);
    assert_eq!(ink_from(&at(&caption, 149), from), second);
}

#[test]
fn words_glide_up_to_their_place() {
    let [first, second, _] = places();
    let caption = caption("slide_up", &json!({}));
    let ink = |frame| ink_from(&at(&caption, frame), first[2] + 2);
    assert_eq!(ink(100)[0], u32::MAX);
    let tops: Vec<u32> = [103, 106, 110, 126, 149].map(|frame| ink(frame)[1]).into();
    assert!(
        tops.is_sorted_by(|a, b| a >= b) && tops[0] > second[1] + 4,
        "{tops:?}"
    );
    assert_eq!((ink(126), ink(149)), (second, second));
}

#[test]
fn words_fly_in_from_where_the_line_goes_on() {
    let [first, second, _] = places();
    let latin = caption("fly_in", &json!({}));
    let ink = |frame| ink_from(&at(&latin, frame), first[2] + 2);
    assert_eq!(ink(100)[0], u32::MAX);
    assert!(ink(104)[0] > second[0] + 50, "{:?}", ink(104));
    assert_eq!((ink(128), ink(149)), (second, second));

    let words =
        json!([{"text": "שלום", "start": 0, "end": 1}, {"text": "עולם", "start": 1, "end": 2}]);
    let fields =
        json!({"text": "שלום עולם", "word_animation": {"style": "fly_in", "words": words}});
    let hebrew = caption("fly_in", &fields);
    let (coming, there) = (at(&hebrew, 4).ink(), at(&hebrew, 99).ink());
    assert!(
        there[0] > 320 && coming[2] + 50 < there[2],
        "{coming:?} {there:?}"
    );
}

#[test]
fn every_word_has_its_own_time() {
    let spoken = |text: &str, words: &Value| {
        let fields = json!({"text": text, "font_size": 40, "word_animation": {"style": "slide_up", "words": words}});
        caption("slide_up", &fields)
    };
    // Two lines.
    let lines = spoken(
        "up\ndown",
        &json!([{"text": "up", "start": 0, "end": 1}, {"text": "down", "start": 1, "end": 2}]),
    );
    let (one, both) = (at(&lines, 90).ink(), at(&lines, 190).ink());
    assert!(
        one[1] == both[1] && one[3] + 30 < both[3],
        "{one:?} {both:?}"
    );
    // Without spaces, and of signs alone.
    for (text, words) in [("你好世界", ["你好", "世界"]), ("one ...", ["one", "..."])] {
        let words = json!([{"text": words[0], "start": 0, "end": 1}, {"text": words[1], "start": 1, "end": 2}]);
        let caption = spoken(text, &words);
        let (one, both) = (at(&caption, 90).ink(), at(&caption, 190).ink());
        assert!(
            one[0] == both[0] && one[2] + 10 < both[2],
            "{text}: {one:?} {both:?}"
        );
    }
    // At the same time.
    let words =
        json!([{"text": "HIH", "start": 0, "end": 2}, {"text": "HEH", "start": 0.5, "end": 1}]);
    let caption = caption(
        "color",
        &json!({"word_animation": {"style": "color", "words": words}}),
    );
    let [first, second, third] = places();
    let pixels = at(&caption, 75);
    assert_eq!(
        [first, second, third].map(|word| stem(&pixels, word)[2]),
        [10, 10, 255]
    );
}

#[test]
fn captions_of_a_file_are_shown_at_their_times() {
    let captions = |time: u32, style: &str| {
        let text = json!({
            "type": "text", "captions_url": "http://media.test/captions.vtt", "font_size": 72, "time": time, "duration": 2,
            "word_animation": { "style": style },
        });
        json!({ "width": 640, "height": 140, "frame_rate": RATE, "duration": 4, "elements": [text] })
    };
    let file = captions(1, "color");
    let states = [149, 150, 249, 250, 300].map(|frame| at(&file, frame).ink());
    let [none, first, last, next, over] = states;
    assert_eq!((none[0], over[0]), (u32::MAX, u32::MAX));
    assert_eq!(first, last);
    assert!(
        next[0] > first[0] + 50 && next[2] + 50 < first[2],
        "{first:?} {next:?}"
    );
    // A time within the text says when its second word is spoken.
    let file = captions(0, "slide_up");
    let ends = [99, 130].map(|frame| at(&file, frame).ink()[2]);
    assert!(ends[0] + 50 < ends[1], "{ends:?}");
}

#[test]
fn lines_along_the_text_go_with_its_words() {
    let [_, second, third] = places();
    let caption = caption("slide_up", &json!({"text_decoration": "underline"}));
    let has_line = |frame, [left, _, right, bottom]: [u32; 4]| {
        let pixels = at(&caption, frame);
        (bottom + 3..bottom + 16).any(|y| pixels.at((left + right) / 2, y)[0] > 200)
    };
    assert_eq!(
        [(99, second), (130, second), (130, third)].map(|(frame, word)| has_line(frame, word)),
        [false, true, false]
    );
}

macro_rules! styles {
    ($($name:ident: $style:literal, $fields:tt;)*) => { $(
        #[test]
        fn $name() {
            let mut composition = caption($style, &json!($fields));
            composition["width"] = json!(320);
            composition["height"] = json!(60);
            composition["elements"][0]["font_size"] = json!(34);
            golden_over_time(stringify!($name), &composition, &[99, 104, 108, 125, 154], |_| {}, ("/elements/0/word_animation/words/1/start", json!(1.02)));
        }
    )* };
}

styles! {
    caption_of_glowing_words: "glow", { "text_color": "#ffe080" };
    caption_of_popping_words: "scale_pop", { "stroke_color": "#204080", "stroke_width": 0.08 };
    caption_of_gliding_words: "slide_up", { "text_decoration": "underline", "shadow": true };
    caption_of_flying_words: "fly_in", { "background": true, "background_color": "#204080", "y_padding": 4 };
    caption_of_hollow_words: "color", { "stroke": true };
    caption_whose_characters_move: "fly_in", { "motion": [{ "type": "slide_up", "time": 1, "duration": 0.5, "scope": "character" }] };
}
