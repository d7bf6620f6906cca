//! Timing, drawing and reflow of boxes. The console's tests compare the layout itself with Chromium's.

mod overflow;
mod ratios;
mod runs;

use framelane_composition::{Json, Limits, TextStyle, TextWrap, ViolationCode, validate};
use framelane_types::{Digest, FrameIndex};
use serde_json::{Value, json};

use crate::scene::Content;
use crate::testing::{frames, picture, sound, video};
use crate::{FakeMeasure, MediaInfo, Source, TextBlock, Timeline};

/// Square glyphs, with a break opportunity after each.
struct Squares;

impl FakeMeasure for Squares {
    fn block(&self, style: &TextStyle, width: f64) -> TextBlock {
        let em = style.font_size;
        let glyphs = style.text.as_ref().map_or(0, String::len) as f64;
        let columns = match style.text_wrap {
            TextWrap::Nowrap => glyphs,
            _ => ((width - 2.0 * style.x_inset) / em)
                .floor()
                .min(glyphs)
                .max(1.0),
        };
        let height = (glyphs / columns).ceil() * em;
        TextBlock {
            digest: Digest([0; 32]),
            height,
            ink: [style.x_inset, 0.0, style.x_inset + columns * em, height],
            units: 1,
        }
    }
}

fn with(mut base: Value, fields: &Value) -> Value {
    base.as_object_mut()
        .unwrap()
        .extend(fields.as_object().unwrap().clone());
    base
}

fn request(fields: &Value) -> Json {
    let body = with(
        json!({"width": 200, "height": 100, "frame_rate": 10, "duration": 10}),
        fields,
    );
    Json::parse(body.to_string().as_bytes()).unwrap()
}

/// The timeline, and the codes of all its warnings.
fn resolve(fields: &Value, sources: Vec<MediaInfo>) -> (Timeline, Vec<String>) {
    let (composition, mut warnings) = validate(&request(fields), &Limits::default()).unwrap();
    let sources = sources.into_iter().map(|info| Source {
        digest: Digest([1; 32]),
        info,
    });
    let (timeline, more) = Timeline::resolve(
        composition.clone(),
        sources.collect(),
        &[],
        &Squares,
        &Limits::default(),
    )
    .unwrap();
    assert!(timeline.is_of(composition), "{fields}");
    warnings.extend(more);
    warnings.extend(timeline.layout_warnings(|_| true));
    (
        timeline,
        warnings.into_iter().map(|warning| warning.code).collect(),
    )
}

/// A composition with one box in its top left corner.
fn boxed(fields: &Value) -> Value {
    json!({"elements": [with(json!({"type": "box", "x": 0, "y": 0, "x_anchor": 0, "y_anchor": 0}), fields)]})
}

fn square(fields: &Value) -> Value {
    with(
        json!({"type": "shape", "shape": "rectangle", "width": 20, "height": 20}),
        fields,
    )
}

/// x, y, width and height of each layer on its canvas, in the order of the elements.
fn layers(timeline: &Timeline, frame: u64) -> Vec<[f64; 4]> {
    let evaluated = timeline.evaluate(FrameIndex(frame));
    let mut layers = evaluated.all_layers();
    layers.sort_by_key(|(_, element)| *element);
    let bounds = layers.iter().map(|(layer, _)| {
        [
            layer.transform.e,
            layer.transform.f,
            layer.size.0,
            layer.size.1,
        ]
        .map(f64::round)
    });
    bounds.collect()
}

#[test]
fn children_have_the_size_of_their_content_and_are_drawn_without_isolation() {
    let text = json!({"type": "text", "text": "abcdefgh", "font_size": "10vmin"});
    let image = json!({"type": "media", "source_url": "http://a/i", "crop_left": 0.5});
    let growing = json!({"keyframes": {"width": [{"time": 0, "value": 0}, {"time": 1, "value": "50%"}]}, "flex_grow": 1});
    let plain = square(&json!({}));
    for (fields, expected) in [
        (
            json!({"padding": "2 5", "background_color": "red", "elements": [text]}),
            json!([[0, 0, 90, 14], [5, 2, 80, 10]]),
        ),
        (
            json!({"max_width": "25vw", "elements": [text]}),
            json!([[0, 0, 50, 20]]),
        ),
        (
            json!({"elements": [with(text.clone(), &json!({"background": true, "x_padding": 4, "y_padding": 3}))]}),
            json!([[0, 0, 88, 16]]),
        ),
        (json!({"elements": [image]}), json!([[0, 0, 30, 60]])),
        (
            json!({"width": 40, "flex_direction": "column", "elements": [image]}),
            json!([[0, 0, 40, 80]]),
        ),
        (
            json!({"gap": 5, "elements": [square(&json!({"visible": false})), plain]}),
            json!([[0, 0, 20, 20]]),
        ),
        (
            json!({"x": 50, "elements": [plain, square(&json!({"position": "absolute", "x": "100%"}))]}),
            json!([[50, 0, 20, 20], [60, 0, 20, 20]]),
        ),
        (
            json!({"width": 100, "padding": 10, "elements": [square(&growing), plain]}),
            json!([[20, 10, 20, 20], [50, 10, 20, 20]]),
        ),
    ] {
        for dialect in ["native", "hosted"] {
            let mut body = with(boxed(&fields), &json!({"dialect": dialect}));
            // In a parent of its own, the dialect does not change the position of the outermost box.
            let mut inner = body["elements"][0].take();
            inner["margin"] = format!("0 0 0 {}", inner["x"].take()).into();
            inner["y"].take();
            body["elements"] = json!([{"type": "box", "width": "100%", "height": "100%", "align_items": "flex-start", "elements": [inner]}]);
            let (timeline, warnings) = resolve(&body, vec![picture(60, 60)]);
            assert_eq!(warnings, [""; 0], "{body}");
            let expected: Vec<[f64; 4]> = serde_json::from_value(expected.clone()).unwrap();
            assert_eq!(layers(&timeline, 5), expected, "{body}");
        }
    }
}

#[test]
fn children_decide_the_duration_of_the_scene_or_output_and_boxes_are_not_sequenced() {
    let inner = json!({"type": "box", "time": 1, "elements": [square(&json!({"duration": 2})), square(&json!({}))]});
    let outer = json!({"type": "box", "elements": [inner]});
    let scene = json!({"type": "scene", "elements": [outer]});
    for (elements, frames, transitions) in [
        (json!([outer, outer]), 30, 0),
        (json!([scene, outer, scene]), 60, 1),
    ] {
        let body = json!({"duration": null, "elements": elements, "transitions": [{"type": "cross_dissolve", "duration": 1}]});
        let (timeline, _) = resolve(&body, Vec::new());
        assert_eq!(
            (timeline.frames, timeline.passages.len()),
            (frames, transitions)
        );
    }
}

#[test]
fn reflow_eases_each_change_and_overlapping_changes_add_up() {
    let children = [
        json!({"duration": 6}),
        json!({"time": 1}),
        json!({"time": 2}),
    ]
    .map(|fields| square(&fields));
    for (justify, expected) in [
        (
            "end",
            json!({"5": [80], "10": [80, 100], "20": [70, 90, 110], "30": [50, 70, 90], "40": [40, 60, 80], "70": [60, 80]}),
        ),
        (
            "start",
            json!({"10": [0, 20], "60": [20, 40], "70": [10, 30], "99": [0, 20]}),
        ),
    ] {
        let (timeline, _) = resolve(
            &boxed(
                &json!({"width": 100, "reflow": 2, "justify_content": justify, "elements": children}),
            ),
            Vec::new(),
        );
        for (frame, expected) in expected.as_object().unwrap() {
            let actual: Vec<f64> = layers(&timeline, frame.parse().unwrap())
                .iter()
                .map(|bounds| bounds[0])
                .collect();
            assert_eq!(
                actual,
                serde_json::from_value::<Vec<f64>>(expected.clone()).unwrap(),
                "{justify}, frame {frame}"
            );
        }
    }
}

#[test]
fn a_long_chat_draws_few_messages_and_its_frames_do_not_depend_on_later_ones() {
    let chat = |last: &str| {
        let messages = (0..60).map(|n| {
            let text = json!({"type": "text", "text": if n == 59 { last } else { "hello" }, "font_size": 10});
            json!({"type": "box", "time": f64::from(n) * 0.15, "max_width": "70%", "padding": 3, "elements": [text]})
        });
        let fields = json!({"max_height": "100%", "width": "100%", "flex_direction": "column", "justify_content": "end",
            "clip": true, "reflow": 0.3, "elements": messages.collect::<Vec<_>>()});
        let (timeline, warnings) = resolve(&boxed(&fields), Vec::new());
        assert_eq!(warnings, [""; 0]);
        timeline
    };
    let short = chat("bye");
    let long = chat("a message of three lines or more");
    let first_change = (0..100)
        .map(FrameIndex)
        .position(|frame| short.evaluate(frame) != long.evaluate(frame));
    assert_eq!(first_change, Some(89));
    let last = layers(&long, 99);
    assert!(last.len() < 12, "{last:?}");
    assert_eq!(last.last(), Some(&[3.0, 67.0, 134.0, 30.0]));
}

#[test]
fn a_child_of_a_plain_box_slides_in_from_the_edge_of_the_canvas() {
    let sliding =
        square(&json!({"duration": 2, "motion": [{"type": "slide_left"}], "y_rotation": 30}));
    let [alone, child] = [
        json!([sliding]),
        json!([{"type": "box", "elements": [sliding]}]),
    ]
    .map(|elements| layers(&resolve(&json!({"elements": elements}), Vec::new()).0, 3));
    assert_eq!(alone, child);
}

#[test]
fn overflow_is_one_warning_unless_it_is_intended() {
    let row = vec![square(&json!({"flex_shrink": 0})); 15];
    for (fields, expected) in [
        (
            json!({"width": 100, "elements": row}),
            &["box_overflow"][..],
        ),
        (
            json!({"flex_direction": "column", "elements": row}),
            &["box_overflow"],
        ),
        (json!({"width": 100, "clip": true, "elements": row}), &[]),
        (json!({"flex_wrap": "wrap", "elements": row}), &[]),
        (
            json!({"flex_direction": "column", "elements": row, "y": "100%", "y_anchor": 0,
                "motion": [{"type": "slide_up", "reversed": true, "duration": "100%"}]}),
            &[],
        ),
        (
            json!({"flex_direction": "column", "elements": row, "motion": [{"type": "slide_up", "duration": 0.1}]}),
            &["box_overflow"],
        ),
        (
            json!({"elements": [{"type": "text", "text": "wider than the canvas"}]}),
            &[],
        ),
        (
            json!({"elements": [square(&json!({"width": "auto"}))]}),
            &["element_hidden"],
        ),
        (json!({"elements": [square(&json!({"margin": -5}))]}), &[]),
    ] {
        assert_eq!(resolve(&boxed(&fields), Vec::new()).1, expected, "{fields}");
    }
}

#[test]
fn fields_that_contradict_the_layout_are_rejected() {
    use ViolationCode::{Conflict, Range, Required, Type, UnknownField};
    let child = |fields: Value| boxed(&json!({"elements": [square(&fields)]}));
    let stack = json!({"groups": [{"id": "g", "member_ids": ["a"], "layout": {}}]});
    for (body, field, code) in [
        (
            json!({"elements": [square(&json!({"duration": 1, "max_width": 5}))]}),
            "max_width",
            UnknownField,
        ),
        (boxed(&json!({"flex_grow": 1})), "flex_grow", UnknownField),
        (boxed(&json!({"padding": "1 2 3 4 5"})), "padding", Type),
        (boxed(&json!({"gap": "-1vw"})), "gap", Range),
        (boxed(&json!({"zoom": 2})), "zoom", Range),
        (child(json!({"x": 5})), "elements[0].x", Conflict),
        (
            child(json!({"keyframes": {"y": [{"time": 0, "value": 1}]}})),
            "elements[0].keyframes.y",
            Conflict,
        ),
        (
            with(child(json!({"id": "a"})), &stack),
            "elements[0].id",
            Conflict,
        ),
        (
            boxed(
                &json!({"elements": [{"type": "text", "captions_url": "http://a/c", "width": 50}]}),
            ),
            "elements[0].height",
            Required,
        ),
        (
            json!({"elements": [{"type": "media", "source_url": "http://a/i"}]}),
            "duration",
            Required,
        ),
    ] {
        let violations = validate(&request(&body), &Limits::default()).unwrap_err();
        let found: Vec<_> = violations
            .into_iter()
            .map(|violation| (violation.path, violation.code))
            .collect();
        assert_eq!(found, [(format!("elements[0].{field}"), code)], "{body}");
    }
}

#[test]
fn equal_shots_of_photos_and_clips_cover_every_frame_of_a_voice() {
    // Each shot is just over ten frames long, so every start snaps back.
    for milliseconds in [7_710, 7_700, 9_001] {
        let voice = json!({"type": "audio", "id": "voice", "source_url": "http://a/v", "out_point": f64::from(milliseconds) / 1000.0});
        let shots = (0..23).map(|n| {
            json!({"type": "scene", "duration": {"of": "voice", "factor": 1.0 / 23.0},
                "elements": [{"type": "media", "source_url": format!("http://a/{}", n % 2), "duration": "end"}]})
        });
        let elements: Vec<_> = std::iter::once(voice).chain(shots).collect();
        let body = json!({"frame_rate": 30, "duration": {"until": "voice"}, "elements": elements});
        let (timeline, warnings) = resolve(
            &body,
            vec![sound(10), picture(8, 8), video(8, 8, frames(0, 30, 4))],
        );
        assert_eq!(warnings, [""; 0]);
        let mut stills = Vec::new();
        for frame in 0..timeline.frames {
            let scene = timeline.evaluate(FrameIndex(frame)).scene;
            let layer = scene
                .layers()
                .last()
                .unwrap_or_else(|| panic!("frame {frame} is empty"));
            stills.push(matches!(layer.content, Content::Still { .. }));
        }
        stills.dedup();
        assert_eq!(stills.len(), 23);
    }
}

#[test]
fn zoom_centres_the_focus_as_far_as_the_edges_allow() {
    let clip = json!({"type": "video", "source_url": "http://a/v", "duration": 1});
    let zoom = json!({"focus": {"x": 0.6, "y": 1}, "keyframes": {"zoom": [{"time": 0, "value": 100}, {"time": 0.5, "value": 400}]}});
    for element in [clip.clone(), json!({"type": "scene", "elements": [clip]})] {
        let body = json!({"duration": 1, "elements": [with(element, &zoom)]});
        let (timeline, warnings) = resolve(&body, vec![video(200, 100, frames(0, 10, 10))]);
        assert_eq!(warnings, [""; 0]);
        let evaluated = timeline.evaluate(FrameIndex(9));
        let (layer, _) = *evaluated.all_layers().last().unwrap();
        assert_eq!(
            layer.transform.apply((layer.area.x, layer.area.y)),
            (-380.0, -300.0)
        );
        assert_eq!(layer.area.width * layer.transform.a, 800.0);
    }
}

#[test]
fn following_a_media_element_that_is_an_image_warns() {
    let media = json!({"type": "media", "id": "m", "source_url": "http://a/i", "duration": 10});
    let words = json!({"style": "box", "words": [{"text": "hi", "start": 0, "end": 1}]});
    for follower in [
        json!({"type": "text", "text": "hi", "follow": "m", "word_animation": words}),
        json!({"type": "text", "transcript_source": "m"}),
        json!({"type": "audio", "source_url": "http://a/a", "follow": "m"}),
    ] {
        let (_, warnings) = resolve(
            &json!({"elements": [media, follower]}),
            vec![picture(8, 8), sound(10)],
        );
        assert!(
            warnings.contains(&"field_without_effect".to_owned()),
            "{follower}"
        );
    }
}

mod shrinking;
