//! Text options, mostly compared with plain text that must look the same.

use serde_json::{Value, json};

use super::{Pixels, canvas, frame, on_all_backends, with};

fn title(fields: &Value) -> Value {
    canvas(&[with(
        json!({"type": "text", "text": "Hi", "font_size": 24, "duration": 2}),
        fields,
    )])
}

/// The frame at 1 s.
fn drawn(fields: &Value) -> Pixels {
    frame(&title(fields), 10)
}

#[test]
fn options_draw_what_their_plain_equivalents_do() {
    let styled = |style| json!({"words": [{"word": "Hi", "style": style}]});
    let captions = |fields| {
        with(
            json!({"text": null, "duration": null, "captions_url": "http://media.test/a.vtt"}),
            &fields,
        )
    };
    let words =
        json!([{"text": "a", "start": 0, "end": 0.5}, {"text": "b", "start": 0.5, "end": 2}]);
    let pairs = [
        (
            json!({"text": "Straße", "text_transform": "uppercase"}),
            json!({"text": "STRASSE"}),
        ),
        (
            json!({"text_transform": "lowercase"}),
            json!({"text": "hi"}),
        ),
        (
            json!({"text": "Hi!", "text_direction": "rtl"}),
            json!({"text": "!Hi"}),
        ),
        (
            json!({"counter": {"to_value": 10, "length": 1.6, "easing": "quad_out", "decimals": 1, "prefix": "$"}}),
            json!({"text": "$8.6"}),
        ),
        (
            styled(json!({"color": "red"})),
            json!({"text_color": "red"}),
        ),
        (
            styled(json!({"bold": true, "italic": true})),
            json!({"font_style": "bolditalic"}),
        ),
        (
            styled(json!({"underline": true})),
            json!({"text_decoration": "underline"}),
        ),
        (
            json!({"keyframes": {"text_color": [{"time": 0, "value": "black"}, {"time": 2, "value": "#00c000"}]}}),
            json!({"text_color": "#006000"}),
        ),
        (
            json!({"width": "auto", "x": 0, "x_anchor": 0}),
            json!({"text_align": "left"}),
        ),
        (captions(json!({"max_words": 1})), json!({"text": "HEH"})),
        (captions(json!({"in_point": 0.7})), json!({"text": "HTH"})),
        (
            json!({"text": "a b", "max_words": 1, "background_color": "red", "word_animation": {"style": "color", "words": words}}),
            json!({"text": "b", "text_color": "red"}),
        ),
    ];
    let plain = drawn(&json!({}));
    for (option, equivalent) in &pairs {
        let expected = drawn(equivalent);
        assert!(
            drawn(option).distance(&expected) < plain.distance(&expected) / 10.0,
            "{option}"
        );
    }
    on_all_backends("graphics_text", &pairs.map(|(option, _)| title(&option)));
}

#[test]
fn a_span_is_struck_through_like_a_whole_text() {
    let span = json!({"text": null, "spans": [{"text": "Hi", "style": {"strikethrough": true}}]});
    let expected = drawn(&json!({"text_decoration": "strikethrough"}));
    assert!(drawn(&span).distance(&expected) < drawn(&json!({})).distance(&expected) / 5.0);
}

#[test]
fn a_highlight_has_its_own_color_on_a_background() {
    for (style, background) in [
        ("color", "black"),
        ("box", "black"),
        ("glow", "black"),
        ("glow", "white"),
    ] {
        let words = json!([{"text": "Hi", "start": 0, "end": 2}]);
        let pixels = drawn(
            &json!({"background": true, "background_color": background, "max_words": 1,
            "word_animation": {"style": style, "color": "lime", "words": words}}),
        );
        assert!(
            pixels.mean(1) > pixels.mean(0).max(pixels.mean(2)),
            "{style}"
        );
    }
}

#[test]
fn tabular_digits_have_one_width() {
    for is_tabular in [false, true] {
        let [ones, zeros] = ["H111H", "H000H"]
            .map(|text| drawn(&json!({"text": text, "tabular_numbers": is_tabular})).ink()[2]);
        assert_eq!(ones == zeros, is_tabular);
    }
}

#[test]
fn shrinking_fits_long_text_and_leaves_short_text() {
    let fitted = |text| {
        drawn(&json!({"text": text, "width": 160, "text_wrap": "nowrap", "text_fit": "shrink"}))
    };
    assert_eq!(fitted("Hi").ink(), drawn(&json!({})).ink());
    let [left, _, right, _] = fitted("A name that is far too long").ink();
    assert!(
        (19..24).contains(&left) && (176..181).contains(&right),
        "{left} to {right}"
    );
}

#[test]
fn line_backgrounds_follow_each_line() {
    let [block, hard, round] = ["block", "line_hard", "line_round"].map(|style| {
        drawn(&json!({"text": "A long line\ni", "background": true, "background_color": "blue", "background_style": style}))
    });
    block.is(60, 65, [0, 0, 255]);
    hard.is(60, 65, [0; 3]);
    assert_eq!(hard.ink()[0], block.ink()[0]);
    assert!(round.mean(2) < hard.mean(2));
}

#[test]
fn a_fitted_box_holds_the_background() {
    for fields in [
        json!({"width": "auto"}),
        json!({"width": "auto", "x_padding": "50%"}),
        json!({"text_fit": "shrink", "text_wrap": "nowrap", "font_size": 90}),
        json!({"text_fit": "shrink", "height": 80, "font_size": 90, "text_align": "left", "vertical_align": "top"}),
    ] {
        let label = json!({"text": "A label", "x": 20, "y": 10, "x_anchor": 0, "y_anchor": 0, "width": 160,
            "background": true, "background_color": "blue", "x_padding": 15, "y_padding": 8});
        let [left, top, right, bottom] = drawn(&with(label, &fields)).ink();
        assert!(
            (19..=21).contains(&left) && top == 10 && right <= 181 && bottom <= 91,
            "{fields}: {left} {top} {right} {bottom}"
        );
    }
}

#[test]
fn an_empty_text_draws_nothing() {
    assert_eq!(
        drawn(&json!({"text": "", "background": true, "background_color": "red", "x_padding": 9}))
            .mean(0),
        0.0
    );
}

#[test]
fn balanced_text_draws_what_forced_breaks_do() {
    let spoken = json!({"style": "box", "words": [{"text": "two", "start": 0, "end": 2}]});
    let cases = [
        json!({}),
        json!({"width": "auto", "x": 0, "x_anchor": 0, "background": true, "background_color": "blue"}),
        json!({"text_fit": "shrink", "height": 56}),
        json!({"word_animation": spoken, "max_words": 9}),
    ];
    let balanced = cases.map(|fields| {
        let forced = drawn(&with(json!({"text": "One two\nsix seven"}), &fields));
        let balanced = with(
            json!({"text": "One two six seven", "text_wrap": "balance", "width": 180}),
            &fields,
        );
        assert!(drawn(&balanced).distance(&forced) < 0.01, "{fields}");
        title(&balanced)
    });
    on_all_backends("graphics_text_balance", &balanced);
}

#[test]
fn a_word_font_draws_what_the_element_font_does() {
    let spoken = |style| json!({"style": style, "words": [{"text": "Hi", "start": 0.9, "end": 2}]});
    for font in [
        json!({"font_size": 48}),
        json!({"font_size": 48, "font_family": "Noto Sans"}),
        json!({"font_weight": 200}),
    ] {
        for fields in [
            json!({"tracking": 5, "font_weight": 900}),
            json!({"background": true, "background_color": "blue", "background_style": "line_hard"}),
            json!({"word_animation": spoken("box"), "x_padding": 4, "y_padding": 4}),
            json!({"word_animation": spoken("scale_pop")}),
        ] {
            let word = with(json!({"words": [{"word": "Hi", "style": font}]}), &fields);
            let expected = drawn(&with(fields.clone(), &font));
            let unstyled = drawn(&fields).distance(&expected);
            assert!(drawn(&word).distance(&expected) < unstyled / 20.0, "{word}");
        }
    }
}

#[test]
fn mixed_fonts_keep_their_look() {
    let price = json!({"text": "Only $29 today\nor never", "font_size": 18, "words": [
        {"word": "$29", "style": {"font_size": 40, "font_weight": 900, "color": "gold", "underline": true}},
        {"word": "never", "style": {"font_size": 12, "font_family": "Noto Sans"}},
    ]});
    let spoken = |style, word| json!({"word_animation": {"style": style, "words": [{"text": word, "start": 0.9, "end": 2}]}});
    let cases = [
        json!({"background": true, "background_color": "blue", "background_style": "line_round", "x_padding": 4}),
        json!({"stroke_color": "red", "stroke_width": 0.1}),
        json!({"text_fit": "shrink", "width": 100, "text_wrap": "nowrap"}),
        spoken("box", "$29"),
        spoken("box", "today"),
        spoken("glow", "$29"),
        json!({"motion": [{"type": "fade", "scope": "character", "duration": 2}]}),
        json!({"text": "خصم كبير اليوم", "words": [{"word": "كبير", "style": {"font_size": 44}}]}),
    ];
    let cases = cases.map(|fields| title(&with(price.clone(), &fields)));
    on_all_backends("graphics_text_word_fonts", &cases);
}
