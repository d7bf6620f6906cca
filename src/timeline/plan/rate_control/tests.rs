use serde_json::{Value, json};

use super::SegmentClass::{ColorShift, Graphics, Photos};
use super::*;
use crate::plan::Reuse;
use crate::testing::{frames, picture, timeline, video};

const IMAGE: &str = "https://example.com/image";
const VIDEO: &str = "https://example.com/video";

fn with(mut object: Value, fields: &Value) -> Value {
    for (name, value) in fields.as_object().unwrap() {
        object[name] = value.clone();
    }
    object
}

/// Analyses 30 frames of a composition with at most one source.
fn analyze(fields: &Value) -> SegmentAnalysis {
    analyze_with(fields, Reuse::default())
}

fn analyze_with(fields: &Value, reuse: Reuse) -> SegmentAnalysis {
    let body = with(json!({"duration": 1}), fields);
    let text = body.to_string();
    let mut sources = Vec::new();
    sources.extend(text.contains(IMAGE).then(|| picture(1280, 720)));
    sources.extend(
        text.contains(VIDEO)
            .then(|| video(16, 9, frames(0, 30, 60))),
    );
    let plan = Plan {
        timeline: timeline(&body, sources),
        sources: Vec::new(),
        fonts: Vec::new(),
        segments: Vec::new(),
        encoder_threads: 0,
        parallel_audio: false,
        reuse,
    };
    plan.analyze(FrameRange::new(0, 30).unwrap())
}

/// A shape with so many distinct frames.
fn moving_shape(distinct: u32) -> Value {
    let end = (f64::from(distinct) - 1.1) / 30.0;
    json!({"type": "shape", "shape": "ellipse", "duration": 1,
        "keyframes": {"x": [{"time": 0, "value": 0}, {"time": end, "value": 900}]}})
}

#[test]
fn the_layers_decide_the_class() {
    let image = |fields| {
        with(
            json!({"type": "image", "source_url": IMAGE, "duration": 1}),
            &fields,
        )
    };
    let scene = |elements: Value, fields| {
        with(
            json!({"type": "scene", "duration": 1, "elements": elements}),
            &fields,
        )
    };
    let zooming = |size: &str| {
        image(json!({"width": size, "height": size, "motion": [{"type": "ken_burns_in"}]}))
    };
    let fade = |seconds: f64| json!({"motion": [{"type": "fade", "duration": seconds}]});
    let still = image(json!({}));
    let shape = moving_shape(30);
    let gradient = json!({"type": "shape", "shape": "rectangle", "duration": 1, "fill": "linear-gradient(red, white)"});
    let late_video =
        json!({"type": "video", "source_url": VIDEO, "time": 0.9, "width": 64, "height": 36});
    let thumbnail = json!({"width": "20%", "height": "20%"});
    for (elements, expected) in [
        (json!([shape, gradient]), Some(Graphics)),
        (
            json!([scene(json!([shape, still]), json!({"opacity": 90}))]),
            Some(Graphics),
        ),
        (json!([zooming("20%")]), Some(Graphics)),
        (
            json!([scene(json!([zooming("100%")]), thumbnail)]),
            Some(Graphics),
        ),
        (json!([zooming("60%")]), Some(Photos)),
        (
            json!([with(zooming("100%"), &json!({"mask": "m"})), {"type": "text", "id": "m", "text": "a", "duration": 1}]),
            Some(Photos),
        ),
        (
            json!([
                image(json!({"mask": "m"})),
                with(shape.clone(), &json!({"id": "m"}))
            ]),
            None,
        ),
        (json!([gradient, zooming("100%")]), Some(Photos)),
        (json!([scene(json!([still]), fade(1.0))]), Some(Photos)),
        (json!([zooming("60%"), gradient]), None),
        (json!([image(fade(0.5))]), None),
        (json!([image(json!({"time": 0.5}))]), None),
        (json!([with(gradient.clone(), &fade(1.0))]), None),
        (
            json!([image(json!({"noise": 20, "width": 64, "height": 36}))]),
            None,
        ),
        (json!([scene(json!([late_video, shape]), json!({}))]), None),
    ] {
        let class = analyze(&json!({"elements": elements})).class;
        assert_eq!(class, expected, "{elements}");
    }
}

#[test]
fn a_large_area_that_changes_its_colour_gradually_is_a_colour_shift() {
    let track = |name: &str, from: Value, to: Value| json!({"keyframes": {name: [{"time": 0.2, "value": from}, {"time": 0.5, "value": to}]}});
    let colors = |name| track(name, json!("red"), json!("blue"));
    let fade = track("opacity", json!(100), json!(20));
    let shape = json!({"type": "shape", "shape": "rectangle", "duration": 1, "fill": "red"});
    let small = with(shape.clone(), &json!({"width": "30%", "height": "30%"}));
    let outline = with(shape.clone(), &json!({"fill": "none", "stroke": "red"}));
    let scene = json!({"type": "scene", "duration": 1, "background_color": "red", "elements": [moving_shape(30)]});
    let text = json!({"type": "text", "text": "A large headline", "duration": 1, "font_size": 200});
    for (element, fields, expected) in [
        (&shape, colors("fill"), ColorShift),
        (&shape, colors("color_overlay"), ColorShift),
        (&scene, track("hue_rotate", json!(0), json!(90)), ColorShift),
        (&shape, fade.clone(), ColorShift),
        (&shape, track("x", json!(0), json!(900)), Graphics),
        (&small, colors("fill"), Graphics),
        (&outline, fade.clone(), Graphics),
        (&scene, colors("background_color"), ColorShift),
        (&scene, fade.clone(), ColorShift),
        (&text, colors("text_color"), ColorShift),
    ] {
        let element = with(element.clone(), &fields);
        let class = analyze(&json!({"elements": [element]})).class;
        assert_eq!(class, Some(expected), "{element}");
    }
}

#[test]
fn only_a_dissolve_between_backgrounds_is_a_colour_shift() {
    let scenes = ["red", "green", "blue", "white"].map(|color| {
        json!({"type": "scene", "duration": 0.25, "background_color": color, "elements": [moving_shape(30)]})
    });
    for (transition, expected) in [
        ("cross_dissolve", ColorShift),
        ("dip_to_black", ColorShift),
        ("wipe_left", Graphics),
        ("push_left", Graphics),
        ("cut", Graphics),
    ] {
        let body =
            json!({"elements": scenes, "transitions": [{"type": transition, "duration": 0.2}]});
        assert_eq!(analyze(&body).class, Some(expected), "{transition}");
    }
}

#[test]
fn motion_blur_is_no_noise_and_hides_none() {
    let slide = json!({"duration": 1, "keyframes": {"x": [{"time": 0, "value": 0}, {"time": 1, "value": 900}]}});
    let shape = json!({"type": "shape", "shape": "ellipse"});
    let effect = json!({"effects": [{"type": "glitch"}]});
    let scene = json!({"type": "scene", "elements": [moving_shape(30)]});
    for (element, expected) in [
        (shape.clone(), Some(Graphics)),
        (scene.clone(), Some(Graphics)),
        (json!({"type": "image", "source_url": IMAGE}), Some(Photos)),
        (json!({"type": "video", "source_url": VIDEO}), None),
        (with(scene, &effect), None),
    ] {
        let body = json!({"motion_blur": true, "elements": [with(element, &slide)]});
        assert_eq!(analyze(&body).class, expected, "{body}");
    }
    // Neighbours with one movement share a streak.
    let shape = with(shape, &slide);
    let body = json!({"motion_blur": true, "elements": [shape, shape]});
    assert_eq!(analyze(&body).class, Some(Graphics));
}

#[test]
fn a_credit_roll_keeps_crf() {
    for (lines, size, seconds, expected) in [
        (40, 40, 1.0, None),
        (40, 40, 0.5, Some(Graphics)),
        (1, 40, 1.0, Some(Graphics)),
        (2, 200, 1.0, Some(Graphics)),
    ] {
        let text = json!({"type": "text", "text": "A line of the credits\n".repeat(lines), "duration": 1, "font_size": size,
            "keyframes": {"y": [{"time": 0, "value": "60%"}, {"time": seconds, "value": "40%"}]}});
        assert_eq!(
            analyze(&json!({"elements": [text]})).class,
            expected,
            "{text}"
        );
    }
}

#[test]
fn a_gradient_that_is_dark_on_its_background_keeps_crf() {
    for (background, expected) in [("#2563eb", Some(Graphics)), ("#101830", None)] {
        let body = json!({"background_color": background, "background_gradient": "linear-gradient(#ffffff55, #00000077)"});
        assert_eq!(analyze(&body).class, expected, "{background}");
    }
}

#[test]
fn a_transition_with_a_filter_counts_as_noise() {
    let scene = json!({"type": "scene", "duration": 0.5, "elements": [moving_shape(30)]});
    for (transition, expected) in [("push_left", Some(Graphics)), ("crosshatch", None)] {
        let body = json!({"elements": [scene, scene], "transitions": [{"type": transition, "duration": 0.2}]});
        assert_eq!(analyze(&body).class, expected, "{transition}");
    }
}

#[test]
fn only_graphics_get_skip_frames_from_a_third_of_repeats() {
    let slowed = |speed: f64| json!({"type": "video", "source_url": VIDEO, "speed": speed});
    for (rate_control, element, has_skip_frames) in [
        ("auto", moving_shape(20), true),
        ("auto", moving_shape(21), false),
        ("auto", slowed(0.5), false),
        ("auto", slowed(0.2), true),
        ("crf", moving_shape(8), false),
        ("crf", moving_shape(7), true),
    ] {
        let body = json!({"encoding": {"rate_control": rate_control}, "elements": [element]});
        let held: u32 = analyze(&body).holds.iter().sum();
        assert_eq!(held, if has_skip_frames { 30 } else { 0 }, "{body}");
    }
}

#[test]
fn other_encoder_settings_turn_auto_off() {
    for fields in [
        json!({"rate_control": "crf"}),
        json!({"quality": "high"}),
        json!({"speed": "fast"}),
        json!({"crf": 20}),
        json!({"video_bitrate": 900}),
        json!({"keyframe_interval": 60}),
        json!({"video_codec": "h265"}),
    ] {
        let encoding = with(json!({"rate_control": "auto"}), &fields);
        let body = json!({"encoding": encoding, "elements": [moving_shape(15)]});
        assert_eq!(analyze(&body), SegmentAnalysis::default(), "{fields}");
    }
}

#[test]
fn smart_copy_turns_auto_off_only_if_it_copies_video() {
    let body = json!({"encoding": {"smart_copy": true}, "elements": [moving_shape(15)]});
    assert_eq!(analyze(&body).class, Some(Graphics));
    let copying = Reuse {
        avc_config: Some(vec![1]),
        ..Reuse::default()
    };
    assert_eq!(analyze_with(&body, copying), SegmentAnalysis::default());
}

#[test]
fn vp9_and_prores_skip_even_a_few_final_repeats() {
    for (format, encoding, distinct) in [
        ("webm", json!({}), 28),
        ("webm", json!({"crf": 20}), 0),
        ("webm", json!({"video_codec": "av1"}), 0),
        ("mov", json!({"video_codec": "prores", "crf": 20}), 28),
    ] {
        let body =
            json!({"output_format": format, "encoding": encoding, "elements": [moving_shape(28)]});
        assert_eq!(analyze(&body).holds.len(), distinct, "{body}");
    }
}

#[test]
fn auto_applies_to_drafts() {
    let body = json!({"encoding": {"quality": "draft"}, "elements": [moving_shape(30)]});
    assert_eq!(analyze(&body).class, Some(Graphics));
}

#[test]
fn only_a_static_vp9_segment_skips_repeats_before_its_end() {
    assert_eq!(vp9_holds(vec![3, 1, 8], 12), [3, 1, 8]);
    assert_eq!(vp9_holds(vec![3, 1, 7], 11), [1, 1, 1, 1, 7]);
}
