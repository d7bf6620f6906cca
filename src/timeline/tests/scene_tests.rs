//! Scenes, relative durations, speed ramps and the layout of the building blocks.

use framelane_composition::{Json, Limits, Rgba, validate};
use framelane_types::FrameIndex;
use serde_json::{Value, json};

use crate::scene::{Content, Layer, Node};
use crate::testing::{frames, picture, sound, timeline, try_resolve, video, with_sound};
use crate::{MediaInfo, Timeline};

pub(crate) fn with(mut base: Value, fields: Value) -> Value {
    let Value::Object(fields) = fields else {
        panic!("no object")
    };
    base.as_object_mut().unwrap().extend(fields);
    base
}

pub(crate) fn block(fields: Value) -> Value {
    with(
        json!({"type": "shape", "shape": "rectangle", "duration": "end"}),
        fields,
    )
}

pub(crate) fn media(kind: &str, fields: Value) -> Value {
    with(
        json!({"type": kind, "source_url": format!("http://a/{kind}")}),
        fields,
    )
}

pub(crate) fn scene(fields: Value, elements: &[Value]) -> Value {
    with(json!({"type": "scene", "elements": elements}), fields)
}

pub(crate) fn clip() -> MediaInfo {
    with_sound(video(1280, 720, frames(0, 30, 600)), 20)
}

pub(crate) fn span(timeline: &Timeline, id: &str) -> (f64, f64) {
    let (start, end) = timeline
        .span(timeline.composition.element(id).unwrap())
        .unwrap();
    (start.as_f64(), end.as_f64())
}

pub(crate) fn layers(timeline: &Timeline, frame: u64) -> Vec<Layer> {
    let evaluated = timeline.evaluate(FrameIndex(frame));
    evaluated
        .all_layers()
        .into_iter()
        .map(|(layer, _)| layer.clone())
        .collect()
}

fn video_frames(timeline: &Timeline, frame: u64) -> Vec<u64> {
    let number = |layer: Layer| match layer.content {
        Content::Video { frame, .. } => Some(frame),
        _ => None,
    };
    layers(timeline, frame)
        .into_iter()
        .filter_map(number)
        .collect()
}

#[test]
fn scenes_follow_each_other_and_last_as_long_as_their_elements() {
    let body = json!({"elements": [
        scene(json!({"id": "a"}), &[media("audio", json!({"id": "voice", "time": 0.5})), block(json!({"id": "bar"}))]),
        scene(json!({"visible": false, "duration": 9}), &[media("video", json!({"id": "off"})), block(json!({"time": {"after": "off"}}))]),
        scene(json!({"id": "b", "duration": 3}), &[
            block(json!({"id": "late", "time": {"after": "voice", "offset": 1}})),
            scene(json!({"id": "inner", "time": 1}), &[block(json!({"id": "half", "duration": {"of": "voice", "factor": 0.5, "offset": 0.25}}))]),
        ]),
        block(json!({"id": "top", "z_index": 1, "width": 9, "time": 1, "duration": {"until": "inner", "offset": -0.5}})),
    ]});
    let timeline = timeline(&body, vec![sound(2)]);
    let spans = ["a", "bar", "b", "late", "inner", "half", "top"].map(|id| span(&timeline, id));
    assert_eq!(
        spans,
        [
            (0.0, 2.5),
            (0.0, 2.5),
            (2.5, 5.5),
            (3.5, 5.5),
            (3.5, 4.75),
            (3.5, 4.75),
            (1.0, 4.25)
        ]
    );
    assert_eq!(timeline.frames, 165);
    let (request, _) = validate(
        &Json::parse(body.to_string().as_bytes()).unwrap(),
        &Limits::default(),
    )
    .unwrap();
    assert!(timeline.is_of(request));
    let outline = crate::outline_of(
        &json!({"elements": [scene(json!({}), &[block(json!({"duration": 2}))]), scene(json!({"duration": 3}), &[])]}),
    );
    assert_eq!(
        outline.map(|outline| (outline.planned_seconds, outline.element_count)),
        Some((5.0, 3))
    );
}

#[test]
fn a_scene_cuts_and_scales_its_audio() {
    let inner = scene(
        json!({"volume": 50, "time": 1}),
        &[media("audio", json!({"volume": 50}))],
    );
    let body = json!({"duration": 9, "elements": [scene(json!({"time": 1, "duration": 2, "volume": 50}), &[inner])]});
    let clips = timeline(&body, vec![sound(8)]).mix().unwrap().clips;
    let clips: Vec<_> = clips
        .iter()
        .map(|clip| (clip.start, clip.length, clip.gain, clip.fade_out))
        .collect();
    assert_eq!(clips, [(96_000, 48_000, 0.125, 240)]);
}

#[test]
fn a_plain_scene_is_its_elements_and_any_other_is_one_layer() {
    let elements = [
        block(json!({"width": "50%", "blend_mode": "multiply", "duration": 1})),
        media("video", json!({"duration": 1})),
    ];
    let flat = timeline(
        &json!({"background_color": "navy", "elements": elements}),
        vec![clip()],
    )
    .evaluate(FrameIndex(3));
    let wrapped = |fields| {
        timeline(
            &json!({"elements": [scene(fields, &elements)]}),
            vec![clip()],
        )
        .evaluate(FrameIndex(3))
    };
    assert_eq!(
        wrapped(json!({"background_color": "navy", "opacity": 100})).scene,
        flat.scene
    );
    let isolated = wrapped(json!({"background_color": "navy", "opacity": 50}));
    assert_eq!(
        (isolated.scene.background, isolated.elements),
        (Rgba::BLACK, vec![Some(0)])
    );
    assert_eq!(
        isolated
            .scene
            .layers()
            .next()
            .unwrap()
            .nested
            .as_ref()
            .unwrap()
            .scene,
        flat.scene
    );
    let small = wrapped(json!({"width": 400, "height": 200}));
    assert_eq!(small.all_layers()[2].0.size, (200.0, 200.0));
    // Only the visible part of a zoomed scene is drawn, at the output's resolution.
    let zoomed = wrapped(json!({"scale": 400}));
    let nested = &zoomed
        .scene
        .layers()
        .next()
        .unwrap()
        .nested
        .as_ref()
        .unwrap()
        .scene;
    assert_eq!(
        (nested.width, nested.layers().next().unwrap().transform.a),
        (1280, 4.0)
    );
}

#[test]
fn a_transition_joins_only_the_scenes_and_holds_their_edge_frames() {
    let shot = |in_point| {
        scene(
            json!({"duration": 1}),
            &[media("video", json!({"in_point": in_point}))],
        )
    };
    let logo = block(json!({"width": 9, "z_index": -1}));
    let body = json!({"elements": [logo, shot(1), shot(5)], "transitions": [{"type": "push_left", "duration": 0.4, "audio": "crossfade"}]});
    let timeline = timeline(&body, vec![clip()]);
    let shown = [23, 24, 29, 30, 35, 36].map(|frame| video_frames(&timeline, frame));
    assert_eq!(
        shown,
        [
            vec![53],
            vec![54, 150],
            vec![59, 150],
            vec![59, 150],
            vec![59, 155],
            vec![156]
        ]
    );
    assert!(matches!(
        timeline.evaluate(FrameIndex(30)).scene.nodes[..],
        [Node::Layer(_), Node::Change(_)]
    ));
    let clips = timeline.mix().unwrap().clips;
    assert_eq!(
        (clips[0].crossfade_out, clips[1].crossfade_in),
        (19_200, 19_200)
    );
}

#[test]
fn percentages_follow_the_duration() {
    let keys = json!({"width": [{"time": 0, "value": 0}, {"time": "100%", "value": "100%"}]});
    let fade = json!([{"type": "fade", "duration": "50%", "easing": "linear"}]);
    let body = json!({"elements": [scene(json!({}), &[media("audio", json!({})), block(json!({"keyframes": keys, "motion": fade}))])]});
    let layer = &layers(&timeline(&body, vec![sound(4)]), 30)[0];
    assert_eq!(
        (layer.size.0, (layer.opacity * 1e4).round()),
        (320.0, 5000.0)
    );
    let keys = json!({"x": [{"time": 3, "value": 0}, {"time": "50%", "value": 9}]});
    let (_, warnings) = try_resolve(
        &json!({"elements": [block(json!({"duration": 4, "keyframes": keys}))]}),
        vec![],
    )
    .unwrap();
    assert_eq!(
        [&warnings[0].path, &warnings[0].code],
        ["elements[0].keyframes.x", "clamped"]
    );
}

#[test]
fn a_speed_ramp_integrates_and_mutes_only_while_it_changes() {
    let keys = json!({"speed": [{"time": 1, "value": 1}, {"time": 2, "value": 3}, {"time": 3, "value": 8, "easing": "hold"}]});
    let body = json!({"elements": [media("video", json!({"id": "a", "out_point": 14, "keyframes": keys}))]});
    let (timeline, warnings) = try_resolve(&body, vec![clip()]).unwrap();
    assert_eq!(span(&timeline, "a"), (0.0, 4.0));
    assert_eq!(
        [30, 45, 60, 90, 105].map(|frame| video_frames(&timeline, frame)[0]),
        [30, 52, 90, 180, 300]
    );
    let clips = timeline.mix().unwrap().clips;
    let clips: Vec<_> = clips
        .iter()
        .map(|clip| {
            (
                clip.start,
                clip.length,
                clip.source_start,
                clip.course.map(|course| course.speed),
            )
        })
        .collect();
    assert_eq!(
        clips,
        [
            (0, 48_000, 0, None),
            (96_000, 48_000, 144_000, Some(3_000_000))
        ]
    );
    assert_eq!(
        warnings
            .iter()
            .map(|warning| &warning.code)
            .collect::<Vec<_>>(),
        ["audio_muted"]
    );
}

#[test]
fn focus_stays_in_view_and_in_place() {
    let photo = |fields| {
        timeline(
            &json!({"elements": [with(media("image", json!({"fit": "cover", "duration": 1})), fields)]}),
            vec![picture(1280, 1440)],
        )
    };
    for (y, top) in [(0.0, 0.0), (0.375, -180.0), (0.9, -720.0)] {
        assert_eq!(layers(&photo(json!({"focus": {"y": y}})), 0)[0].area.y, top);
    }
    let motion = json!([{"type": "ken_burns_in", "amount": 100, "duration": 0.5}]);
    let layer = &layers(&photo(json!({"focus": {"x": 0.25}, "motion": motion})), 20)[0];
    let seen = layer.camera.sees(layer.area, layer.size);
    assert_eq!(
        (seen.width.round(), (seen.x + 0.25 * seen.width).round()),
        (2560.0, 320.0)
    );
}

#[test]
fn a_waveform_follows_trim_speed_and_the_end_of_its_source() {
    let body = json!({"duration": 9, "elements": [
        media("audio", json!({"id": "a", "time": 1, "in_point": 2, "speed": 2})),
        {"type": "waveform", "id": "w", "audio_source": "a"},
    ]});
    let timeline = timeline(&body, vec![sound(8)]);
    assert_eq!(span(&timeline, "w"), (0.0, 4.0));
    let wave = |frame| {
        layers(&timeline, frame)[0]
            .graphic
            .as_ref()
            .unwrap()
            .wave
            .unwrap()
    };
    assert_eq!(
        (wave(0).range, wave(60).range, wave(60).position),
        ((0, 0), (96_000, 384_000), 193_600)
    );
}

#[test]
fn violations_name_the_nested_field() {
    let inner = |fields| {
        scene(
            json!({"id": "s", "duration": 1}),
            &[block(json!({"id": "a"})), block(fields)],
        )
    };
    let deep = (0..9).fold(block(json!({})), |inner, _| {
        scene(json!({"duration": 1}), &[inner])
    });
    let group = json!([{"id": "g", "member_ids": ["a"]}]);
    let cases = [
        (
            json!({"elements": [inner(json!({"opacity": -1}))]}),
            "elements[0].elements[1].opacity",
            "range",
        ),
        (
            json!({"elements": [inner(json!({"id": "s"}))]}),
            "elements[0].elements[1].id",
            "used by elements[0]",
        ),
        (
            json!({"elements": [inner(json!({"duration": {"until": "b"}}))]}),
            "elements[0].elements[1].duration.until",
            "no element",
        ),
        (
            json!({"elements": [inner(json!({"time": {"after": "g"}}))], "groups": group}),
            "elements[0].elements[1].time.after",
            "scene",
        ),
        (
            json!({"elements": [inner(json!({"blur": 9}))]}),
            "elements[0].elements[1].blur",
            "mean filter_blur",
        ),
        (
            json!({"elements": [{"type": "text", "text": "a", "duration": 1, "lut_intensity": 9}]}),
            "elements[0].lut_intensity",
            "field of video, image, scene",
        ),
        (
            json!({"elements": [scene(json!({}), &[block(json!({}))])]}),
            "elements[0].duration",
            "requires duration",
        ),
        (
            json!({"elements": [scene(json!({"id": "s"}), &[block(json!({"duration": {"of": "s"}}))])]}),
            "elements[0].duration",
            "cycle",
        ),
        (
            json!({"elements": [deep]}),
            &["elements[0]"; 9].join("."),
            "deeper",
        ),
        (
            json!({"elements": [scene(json!({"duration": 1}), &vec![block(json!({})); 5000])]}),
            "elements",
            "5001 elements",
        ),
        (
            json!({"elements": [scene(json!({"duration": 1, "effects": [{"type": "compression_glitch"}]}), &[])]}),
            "elements[0].effects[0].type",
            "earlier frames",
        ),
        (
            json!({"elements": [inner(json!({}))], "transitions": [{"type": "cube", "duration": 1, "from_id": "s", "to_id": "a"}]}),
            "transitions[0].to_id",
            "beside it",
        ),
        (
            json!({"elements": [inner(json!({})), block(json!({"id": "b"}))], "groups": [{"id": "g", "member_ids": ["a", "b"]}]}),
            "groups[0].member_ids",
            "one scene",
        ),
        (
            json!({"elements": [inner(json!({})), {"type": "waveform", "audio_source": "a"}]}),
            "elements[1].audio_source",
            "video or audio",
        ),
        (
            json!({"width": 4096, "height": 16, "render_scale": 4}),
            "render_scale",
            "16384x64",
        ),
    ];
    for (body, path, text) in cases {
        let violations = validate(
            &Json::parse(body.to_string().as_bytes()).unwrap(),
            &Limits::default(),
        )
        .unwrap_err();
        let [only] = &violations[..] else {
            panic!("{path}: {violations:#?}")
        };
        assert!(
            only.path == path && json!(only).to_string().contains(text),
            "{only:?}"
        );
    }
}

#[test]
fn warnings_see_through_scenes() {
    let slide = |fields, elements| {
        with(
            scene(json!({"duration": 1, "background_color": "navy"}), elements),
            fields,
        )
    };
    let logo = block(json!({"width": 9, "height": 9}));
    let card = [
        block(json!({"x": 900, "width": 9})),
        block(json!({"time": 2, "duration": 1})),
        logo.clone(),
    ];
    let body = json!({"elements": [slide(json!({}), &[]), slide(json!({"width": 400}), &card), with(logo, json!({"duration": 1}))]});
    let (timeline, mut warnings) = try_resolve(&body, vec![]).unwrap();
    warnings.extend(timeline.layout_warnings(|_| true));
    let found: Vec<_> = warnings
        .iter()
        .map(|warning| [&warning.path, &warning.code])
        .collect();
    assert_eq!(
        found,
        [
            ["elements[1].elements[1]", "element_after_end"],
            ["elements[1].elements[0]", "element_off_canvas"],
            ["elements[2]", "element_covered"],
        ]
    );
}

#[test]
fn a_backdrop_filter_that_isolation_defeats_is_reported() {
    let filter = [block(json!({"backdrop_blur": 9})), block(json!({}))];
    for (opacity, elements, count) in [
        (100, &filter[..1], 0),
        (99, &filter[..1], 1),
        (99, &filter[..], 0),
    ] {
        let body =
            json!({"elements": [scene(json!({"duration": 1, "opacity": opacity}), elements)]});
        assert_eq!(try_resolve(&body, vec![]).unwrap().1.len(), count, "{body}");
    }
}

#[test]
fn a_scaled_layout_fills_an_output_that_is_rounded_to_even() {
    let body = json!({"width": 480, "height": 270, "render_scale": 0.5, "duration": 1, "elements": [block(json!({}))]});
    let scene = timeline(&body, vec![]).evaluate(FrameIndex(0)).scene;
    let layer = scene.layers().next().unwrap();
    let (x, y) = layer.transform.apply(layer.size);
    assert_eq!(
        (scene.width, scene.height, x.round(), y.round()),
        (240, 136, 240.0, 136.0)
    );
}

#[test]
fn the_layout_has_boxes_in_stacking_order_through_scaled_scenes() {
    let square = |fields| block(with(json!({"width": 10, "height": 10}), fields));
    let inner = [
        square(json!({"x": "25%", "y": 20})),
        square(json!({"time": 1})),
    ];
    let body = json!({"width": 200, "height": 100, "render_scale": 0.5, "elements": [
        square(json!({"z_index": -1})),
        scene(json!({"time": 1, "duration": 2, "width": 80, "height": 40, "scale": 200}), &inner),
        square(json!({"visible": false})),
    ]});
    let layout = timeline(&body, Vec::new()).frame_layout(FrameIndex(30));
    let spans: Vec<_> = layout
        .elements
        .iter()
        .map(|span| (span.start, span.end))
        .collect();
    assert_eq!(spans, [(0.0, 3.0), (1.0, 3.0), (1.0, 3.0), (2.0, 3.0)]);
    let paths: Vec<_> = layout.boxes.iter().map(|one| &one.path).collect();
    assert_eq!(
        paths,
        ["elements[0]", "elements[1]", "elements[1].elements[0]"]
    );
    let expected = json!({"path": paths[2], "corners": [50.0, 40.0, 70.0, 40.0, 70.0, 60.0, 50.0, 60.0],
        "position": [20.0, 20.0], "container": [80.0, 40.0], "axes": [2.0, 0.0, 0.0, 2.0]});
    assert_eq!(json!(layout.boxes[2]), expected);
}

#[test]
fn empty_text_and_boxes_draw_nothing_and_take_no_space_in_a_stack() {
    let stacked = |middle: Value| {
        let text = |id| json!({"type": "text", "id": id, "text": "A"});
        let elements = [text("a"), with(middle, json!({"id": "b"})), text("c")]
            .map(|element| with(element, json!({"duration": 1})));
        let groups = json!([{"id": "g", "member_ids": ["a", "b", "c"], "layout": {"gap": 0.1}}]);
        layers(
            &timeline(
                &json!({"elements": elements, "groups": groups}),
                vec![clip()],
            ),
            0,
        )
    };
    for blank in [
        json!({"type": "text", "text": ""}),
        json!({"type": "text", "text": "A", "width": 0}),
        block(json!({"width": "0%", "stroke": "red"})),
        media("video", json!({"height": 0, "width": "auto"})),
        scene(json!({"width": 0}), &[block(json!({}))]),
    ] {
        assert_eq!(stacked(blank), stacked(block(json!({"visible": false}))));
    }
}
