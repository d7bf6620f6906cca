//! Every value of every list that decides pixels, in the order of its list: no two look alike, and each keeps its look. Whoever
//! exchanges two of them changes the picture of their list.

use framelane::composition::capabilities;
use serde_json::{Value, json};

use crate::support::golden::{drawn, golden_of_many, staged_at};

/// Two pictures, the first of which is a gradient with a corner cut off; the second one follows with a change.
fn pictures() -> Value {
    let picture = |id: &str, name: &str, time: u32| {
        json!({
            "type": "image", "id": id, "source_url": format!("http://media.test/{name}.png"), "time": time, "duration": 1,
            "width": 160, "height": 80, "x": 88,
        })
    };
    json!({
        "width": 192, "height": 108, "frame_rate": 10, "background_color": "#604020",
        "elements": [picture("a", "ramp", 0), picture("b", "quad", 1)],
        "transitions": [{ "type": "cross_dissolve", "duration": 1 }],
    })
}

fn titles() -> Value {
    let words = json!([{ "text": "Ab", "start": 0, "end": 0.5 }, { "text": "gone", "start": 0.5, "end": 1 }]);
    json!({
        "width": 96, "height": 54, "frame_rate": 10,
        "elements": [{
            "type": "text", "text": "Ab gone away", "duration": 1, "font_size": 14, "width": 70, "height": 48,
            "background_color": "#203040", "word_animation": { "style": "color", "words": words },
        }],
    })
}

fn titles_without_words() -> Value {
    let mut composition = titles();
    let text = composition["elements"][0].as_object_mut().unwrap();
    text.remove("word_animation");
    text.remove("background_color");
    text.insert("duration".into(), json!(2));
    // Light is seen on colours.
    text.insert("text_color".into(), json!("#4080c0"));
    composition
}

/// Draws `composition` with each of `values` at `place`, at some moments.
fn each(name: &str, composition: &Value, place: &str, values: &[&str], frames: &[u64]) {
    let mut seen: Vec<(&str, Vec<u8>)> = Vec::new();
    let mut all = Vec::new();
    for value in values {
        let mut composition = composition.clone();
        let (parent, field) = place.rsplit_once('/').unwrap();
        composition.pointer_mut(parent).unwrap()[field] = json!(value);
        let mut bytes = Vec::new();
        for frame in frames {
            let (scene, pictures) = staged_at(&composition, *frame);
            let pixels = drawn(&scene, &pictures);
            bytes.extend_from_slice(&pixels.bytes);
            all.push((scene, pictures, pixels));
        }
        let alike = seen.iter().find(|(_, other)| *other == bytes);
        assert!(alike.is_none(), "{value} looks like {}", alike.unwrap().0);
        seen.push((value, bytes));
    }
    golden_of_many(name, &all);
}

macro_rules! lists {
    ($($name:ident: $composition:expr, $place:literal, $values:expr, $frames:expr;)*) => {
        $(
            #[test]
            fn $name() {
                each(stringify!($name), &$composition, $place, &$values, &$frames);
            }
        )*
    };
}

/// `composition` with something else at a place.
fn with(mut composition: Value, place: &str, value: Value) -> Value {
    let (parent, field) = place.rsplit_once('/').unwrap();
    composition.pointer_mut(parent).unwrap()[field] = value;
    composition
}

// These effects, transitions and motions have an independent f64 reference. src/render/tests/catalogue covers all.
lists! {
    every_effect:
        with(pictures(), "/elements/0/effects", json!([{ "type": "invert" }])),
        "/elements/0/effects/0/type",
        ["rgb_split", "posterize", "mosaic", "invert", "box_blur", "sepia", "echo", "duotone", "chroma_key"], [0];
    every_blend_mode:
        pictures(), "/elements/0/blend_mode",
        // `graphics_blends` has those two.
        capabilities().blend_modes.supported.into_iter().filter(|mode| !["difference", "add"].contains(mode)).collect::<Vec<_>>(), [0];
    every_fit:
        pictures(), "/elements/1/fit", capabilities().fits.supported, [18];
    every_transition:
        with(with(pictures(), "/elements/0/source_url", json!("http://media.test/quad.png")), "/elements/0/flip_horizontal", json!(true)), "/transitions/0/type",
        ["cross_dissolve", "dip_to_black", "dip_to_white", "wipe_left", "wipe_right", "wipe_up", "wipe_down",
         "diagonal_wipe", "iris", "cube"], [7, 10, 13];
    every_motion:
        with(pictures(), "/elements/0/motion", json!([{ "type": "fade", "duration": 0.5 }])),
        "/elements/0/motion/0/type",
        ["fade", "slide_up", "slide_down", "slide_left", "slide_right", "zoom_in", "zoom_out", "rotate_cw",
         "rotate_ccw", "bounce", "wipe_left", "wipe_right", "wipe_up", "wipe_down", "ken_burns_in", "ken_burns_out",
         "ken_burns_in_out"], [0, 1, 3];
    every_easing:
        with(pictures(), "/elements/0/motion", json!([{ "type": "fade", "duration": 0.5 }])),
        "/elements/0/motion/0/easing", ["linear", "ease_in", "ease_out", "ease_in_out"], [1, 3];
    every_motion_of_characters:
        with(titles(), "/elements/0/motion", json!([{ "type": "fade", "duration": 0.9, "scope": "character" }])),
        "/elements/0/motion/0/type",
        ["fade", "slide_up", "slide_down", "slide_left", "slide_right", "zoom_in"], [1, 3];
    every_scope:
        with(titles(), "/elements/0/motion", json!([{ "type": "fade", "duration": 0.9 }])),
        "/elements/0/motion/0/scope", ["element", "character"], [1, 3];
    every_font_style:
        titles(), "/elements/0/font_style", ["normal", "italic", "bold", "bolditalic"], [0];
    every_text_align:
        titles(), "/elements/0/text_align", ["left", "center", "right"], [0];
    every_vertical_align:
        titles(), "/elements/0/vertical_align", ["top", "middle", "bottom"], [0];
    every_text_decoration:
        titles(), "/elements/0/text_decoration", ["none", "underline", "strikethrough"], [0];
    every_text_wrap:
        titles(), "/elements/0/text_wrap", ["wrap", "nowrap"], [0];
    every_animation_preset:
        titles_without_words(), "/elements/0/animation_preset", capabilities().animation_presets.supported, [1, 3, 9];
    every_word_style:
        titles(), "/elements/0/word_animation/style", capabilities().word_animations.supported, [0, 6];
}
