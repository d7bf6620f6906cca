//! Effects that look at more than one pixel, noise, tables of colours, and characters that move by themselves. Numbers in
//! claims come from the definitions, worked out apart from the renderer.

use serde_json::{Value, json};

use super::{image, scene, text, video, with};
use crate::support::golden::{golden, golden_over_time};

/// `picture` with one effect.
fn effect(picture: Value, kind: &str, fields: &Value) -> Value {
    let effect = with(json!({ "type": kind }), fields);
    scene(&[with(picture, &json!({ "effects": [effect] }))])
}

/// 64 × 36 pixels as they are, with their corner at (100, 50).
fn ramp(fields: &Value) -> Value {
    let place =
        json!({ "x": 100, "y": 50, "x_anchor": 0, "y_anchor": 0, "width": 64, "height": 36 });
    image("ramp", &with(place, fields))
}

goldens! {
    // An 180th of 1080: cells of 8 px.
    effect_mosaic:
        effect(video("bars", &json!({ "z_rotation": 0 })), "mosaic", &json!({})),
        ("/elements/0/effects/0/intensity", json!(60)),
        |p| { p.is(71, 60, [255; 3]); assert_eq!(p.at(72, 60), p.at(79, 60)); p.is(88, 60, [255, 0, 0]); p.is(231, 60, [0, 255, 0]); p.is(248, 60, [0; 3]); };
    effect_mosaic_of_a_ramp:
        effect(image("ramp", &json!({ "fit": "fill" })), "mosaic", &json!({ "intensity": 100 })),
        ("/elements/0/effects/0/type", json!("box_blur")),
        |p| for (x, y) in [(0, 0), (8, 16), (312, 168)] {
            for (dx, dy) in [(7, 0), (0, 7), (7, 7)] { assert_eq!(p.at(x, y), p.at(x + dx, y + dy)); }
            assert_ne!(p.at(x, y), p.at((x + 8) % 320, y));
        };
    // On 40 px, red comes from 0.444 px to the right, and blue from as far to the left.
    effect_rgb_split:
        effect(image("quad", &json!({ "x": 100, "y": 50, "x_anchor": 0, "y_anchor": 0, "width": 40, "height": 40 })), "rgb_split", &json!({})),
        ("/elements/0/effects/0/intensity", json!(40)),
        |p| { p.is(118, 55, [255, 0, 0]); p.is(119, 55, [142, 0, 0]); p.is(120, 55, [0, 255, 0]); p.is(119, 75, [113, 0, 255]); p.is(120, 75, [255; 3]); };
    // Three means over 7 px: the middle of an edge is half of both sides, and nine pixels away nothing of it is left.
    effect_box_blur:
        effect(image("quad", &json!({ "width": 180, "height": 180 })), "box_blur", &json!({})),
        ("/elements/0/effects/0/intensity", json!(20)),
        |p| { p.is(100, 40, [255, 0, 0]); p.is(225, 40, [0, 255, 0]); let [r, g, b, _] = p.at(159, 40); assert!(r.abs_diff(132) < 12 && g.abs_diff(123) < 12 && b == 0, "{r} {g} {b}"); };
    effect_chroma_key:
        with(effect(video("bars", &json!({})), "chroma_key", &json!({})), &json!({ "background_color": "#336699" })),
        ("/elements/0/effects/0/chroma_settings", json!({ "hue_min": 200, "hue_max": 260 })),
        |p| { p.is(200, 90, [51, 102, 153]); p.is(40, 90, [255; 3]); p.is(120, 90, [255, 0, 0]); p.is(280, 90, [0; 3]); };
    effect_chroma_key_through_red:
        with(effect(video("bars", &json!({})), "chroma_key", &json!({ "intensity": 50, "chroma_settings": { "hue_min": 340, "hue_max": 20 } })), &json!({ "background_color": "#000066" })),
        ("/elements/0/effects/0/chroma_settings/hue_min", json!(10)),
        |p| { p.is(200, 90, [0, 255, 0]); let [r, _, b, _] = p.at(120, 90); assert!(r.abs_diff(64) < 2 && b.abs_diff(51) < 2, "{r} {b}"); };
    effects_one_after_the_other:
        scene(&[ramp(&json!({ "effects": [{ "type": "invert" }, { "type": "mosaic" }, { "type": "posterize" }] }))]),
        ("/elements/0/effects/1/intensity", json!(0)),
        // In cells of 2 px: 255 − 74 and 255 − 59.5, at four levels.
        |p| { assert_eq!(p.at(119, 59)[..2], [170, 255]); };
    look_noise:
        scene(&[ramp(&json!({ "id": "grain", "noise": 80 }))]),
        ("/elements/0/id", json!("other")),
        |p| { p.is(100, 50, [0, 0, 87]); p.is(105, 53, [13, 14, 121]); p.is(163, 85, [255, 255, 170]); p.is(99, 50, [0; 3]); };
    table_of_a_cube:
        scene(&[ramp(&json!({ "lut_url": "http://media.test/swap.cube" }))]),
        ("/elements/0/lut_intensity", json!(20)),
        |p| { p.is(120, 60, [128, 70, 80]); p.is(150, 80, [128, 210, 200]); p.is(99, 60, [0; 3]); };
    table_in_part:
        scene(&[ramp(&json!({ "lut_url": "http://media.test/swap.cube", "lut_intensity": 50 }))]),
        ("/elements/0/lut_intensity", json!(100)),
        |p| { p.is(120, 60, [104, 70, 104]); p.is(150, 80, [164, 210, 164]); };
    // Half of each channel's range has half of its light, of blue all.
    table_of_curves:
        scene(&[ramp(&json!({ "lut_url": "http://media.test/dark.cube" }))]),
        ("/elements/0/lut_url", json!("http://media.test/swap.cube")),
        |p| { p.is(120, 60, [40, 35, 128]); p.is(150, 80, [173, 188, 128]); };
    lut_with_a_shaper:
        scene(&[ramp(&json!({ "lut_url": "http://media.test/shaper.cube" }))]),
        ("/elements/0/lut_url", Value::Null),
        |p| { p.is(120, 60, [64, 70, 120]); };
    lut_with_video_range_input:
        scene(&[ramp(&json!({ "lut_url": "http://media.test/video-in.cube" }))]),
        ("/elements/0/lut_url", Value::Null),
        |p| { p.is(120, 60, [84, 76, 126]); };
    lut_with_video_range_output:
        scene(&[ramp(&json!({ "lut_url": "http://media.test/video-out.cube" }))]),
        ("/elements/0/lut_url", Value::Null),
        |p| { p.is(120, 60, [75, 63, 131]); };
    lut_with_10_bit_values:
        scene(&[ramp(&json!({ "lut_url": "http://media.test/10-bit.cube" }))]),
        ("/elements/0/lut_url", Value::Null),
        |p| { p.is(120, 60, [80, 35, 128]); };
    table_in_a_picture:
        scene(&[ramp(&json!({ "lut_url": "http://media.test/negative.png" }))]),
        ("/elements/0/lut_url", Value::Null),
        |p| { p.is(120, 60, [175, 185, 127]); p.is(150, 80, [55, 45, 127]); };
    background_image_covers_the_canvas:
        with(scene(&[ramp(&json!({ "z_index": -5 }))]), &json!({ "background_image_url": "http://media.test/quad.png" })),
        ("/background_image_url", Value::Null),
        |p| { p.is(20, 20, [255, 0, 0]); p.is(300, 160, [255; 3]); p.is(120, 60, [80, 70, 128]); };
    text_cut_off_by_its_box:
        scene(&[text("HHHHHHHH", &json!({ "width": 60, "height": 20, "clip": true, "text_wrap": "nowrap", "font_size": 40 }))]),
        ("/elements/0/clip", json!(false)),
        |p| { let [left, top, right, bottom] = p.ink(); assert!(left >= 130 && right < 190 && top >= 80 && bottom < 100, "{left} {top} {right} {bottom}"); };
}

#[test]
fn effect_echo() {
    let composition = with(
        effect(video("dot", &json!({})), "echo", &json!({})),
        &json!({ "frame_rate": 20 }),
    );
    let claim = |p: &[crate::support::golden::Pixels]| {
        // The square is 8 px wide; two frames before it lay 16 px to the left, and is enlarged about the middle.
        p[0].is(4, 90, [255; 3]);
        let echo = |x: u32| p[1].at(x, 90)[0];
        assert_eq!(echo(164), 255);
        assert!(echo(147).abs_diff(158) <= 2, "{}", echo(147));
        assert!(echo(131).abs_diff(98) <= 2, "{}", echo(131));
        assert_eq!((echo(155), echo(180)), (0, 0));
    };
    let mutation = ("/elements/0/effects/0/intensity", json!(50));
    golden_over_time("effect_echo", &composition, &[0, 20], claim, mutation);
}

/// Six letters that come one after the other within a second, each for half of it.
fn letters(kind: &str, fields: &Value) -> Value {
    let motion = with(
        json!({ "type": kind, "scope": "character", "duration": 1, "easing": "linear" }),
        fields,
    );
    let title = json!({
        "duration": 2, "motion": [motion], "font_size": 60, "text_align": "left", "text_decoration": "underline",
        "stroke_color": "#ff0000", "stroke_width": 0.05,
    });
    with(
        scene(&[text("HHH HHH", &title)]),
        &json!({ "duration": 2, "frame_rate": 20 }),
    )
}

#[test]
fn text_fades_by_character() {
    let claim = |p: &[crate::support::golden::Pixels]| {
        assert_eq!(p[0].ink()[0], u32::MAX, "nothing is there yet");
        // The first letter is whole after half of the time, the last one begins then.
        let [left, _, right, _] = p[2].ink();
        // The underline's outline reaches 1.5 pixels into the last letter's advance.
        assert!(left < 10 && right > 150 && right < 242, "{left} {right}");
        let rest = p[3].ink();
        assert!(rest[2] > 270, "{rest:?}");
    };
    let mutation = ("/elements/0/motion/0/scope", json!("element"));
    let frames = [0, 5, 10, 20];
    golden_over_time(
        "text_fades_by_character",
        &letters("fade", &json!({})),
        &frames,
        claim,
        mutation,
    );
}

#[test]
fn text_slides_up_by_character() {
    let claim = |p: &[crate::support::golden::Pixels]| {
        let [rest, moving] = [p[3].ink(), p[1].ink()];
        // Half way, the first letter is half a line of 72 px below its place.
        assert!(moving[1].abs_diff(rest[1] + 36) <= 2, "{moving:?} {rest:?}");
    };
    let mutation = ("/elements/0/motion/0/type", json!("slide_down"));
    let frames = [0, 5, 10, 20];
    golden_over_time(
        "text_slides_up_by_character",
        &letters("slide_up", &json!({})),
        &frames,
        claim,
        mutation,
    );
}

#[test]
fn text_leaves_by_character() {
    let claim = |p: &[crate::support::golden::Pixels]| {
        assert!(p[0].ink()[2] > 270, "all are at rest");
        assert!(p[2].ink()[0] > 40, "the first letter has gone");
        assert_eq!(p[3].ink()[0], u32::MAX, "nothing is left");
    };
    let mutation = ("/elements/0/motion/0/reversed", json!(false));
    let fields = json!({ "reversed": true, "time": 0 });
    let frames = [0, 5, 10, 20];
    golden_over_time(
        "text_leaves_by_character",
        &letters("zoom_in", &fields),
        &frames,
        claim,
        mutation,
    );
}

/// Three words of half a second each.
fn caption(style: &str, fields: &Value) -> Value {
    let word = |text: &str, start: f64| json!({ "text": text, "start": start, "end": start + 0.5 });
    let words = [word("HI", 0.0), word("HO", 0.5), word("HA", 1.0)];
    let caption = json!({
        "duration": 2, "font_size": 60, "text_align": "left", "word_animation": { "style": style, "words": words },
    });
    with(
        scene(&[text("HI HO HA", &with(caption, fields))]),
        &json!({ "duration": 2, "frame_rate": 20 }),
    )
}

#[test]
fn caption_by_colour() {
    let claim = |p: &[crate::support::golden::Pixels]| {
        // The stems of the three H: the spoken one is #ffd60a.
        let stems = [7, 97, 213].map(|x| p[1].at(x, 90));
        assert_eq!(stems[0], [255; 4]);
        assert_eq!(stems[1], [255, 214, 10, 255], "{stems:?}");
        assert_eq!(p[2].at(7, 90), [255; 4]);
    };
    let mutation = ("/elements/0/background_color", json!("#00ff00"));
    golden_over_time(
        "caption_by_colour",
        &caption("color", &json!({})),
        &[5, 15, 39],
        claim,
        mutation,
    );
}

#[test]
fn caption_in_boxes() {
    let claim = |p: &[crate::support::golden::Pixels]| {
        // Between the second word and its box's left edge, 0.16 em from it.
        p[1].is(72, 90, [124, 58, 237]);
        p[1].is(64, 90, [0; 3]);
        p[2].is(72, 90, [0; 3]);
    };
    let mutation = ("/elements/0/background_opacity", json!(40));
    golden_over_time(
        "caption_in_boxes",
        &caption("box", &json!({})),
        &[5, 15, 39],
        claim,
        mutation,
    );
}
