use framelane_composition::ViolationCode::{self, Conflict, Range, Required, Type, UnknownField};
use framelane_composition::{Json, Limits, validate};
use framelane_types::FrameIndex;
use serde_json::{Value, json};

use crate::scene::{Content, HiddenRegion, Layer};
use crate::testing::{frames, picture, try_resolve, video};
use crate::{FrameTable, MediaInfo, Timeline};

fn with(mut object: Value, fields: &Value) -> Value {
    for (name, value) in fields.as_object().unwrap() {
        object[name] = value.clone();
    }
    object
}

/// 400 × 100 pixels of [`clip`], at 100, 200.
fn region(fields: &Value) -> Value {
    let region = json!({"x": "10%", "y": "40%", "width": "40%", "height": "20%"});
    with(region, fields)
}

fn track(keys: &[(f64, &str)]) -> Value {
    let keys = keys.iter();
    Value::from_iter(keys.map(|(time, value)| json!({"time": time, "value": value})))
}

/// Three seconds at 10 frames a second.
fn clip() -> MediaInfo {
    video(1000, 500, frames(0, 10, 30))
}

fn request(element: &Value, fields: &Value) -> Value {
    let video = json!({"type": "video", "source_url": "http://a/a", "redact": [region(fields)]});
    json!({"width": 1000, "height": 500, "frame_rate": 10, "elements": [with(video, element)]})
}

fn resolved(body: &Value, source: MediaInfo) -> Timeline {
    try_resolve(body, vec![source]).unwrap().0
}

/// The layer of the source in an output frame.
fn layer(timeline: &Timeline, frame: u64) -> Layer {
    let shown = timeline.evaluate(FrameIndex(frame));
    shown.all_layers().last().unwrap().0.clone()
}

fn hidden(timeline: &Timeline, frame: u64) -> Option<HiddenRegion> {
    let layer = layer(timeline, frame);
    let regions = layer.redactions.of_frame(layer.content.source_frame()?);
    assert_eq!(layer.content.is_redacted(), !regions.is_empty());
    regions.first().copied()
}

/// The left and right edge in pixels of [`clip`].
fn edges(timeline: &Timeline, frame: u64) -> Option<[f64; 2]> {
    let area = hidden(timeline, frame)?.area;
    Some([area.x, area.x + area.width].map(|edge| (edge * 1000.0).round()))
}

fn violations(body: &Value) -> Vec<(String, ViolationCode)> {
    let json = Json::parse(body.to_string().as_bytes()).unwrap();
    let found = validate(&json, &Limits::default()).err().into_iter();
    Vec::from_iter(found.flatten().map(|one| (one.path, one.code)))
}

#[test]
fn a_region_that_would_hide_nothing_is_rejected_by_its_field() {
    let moves = |keys| json!({"x": null, "keyframes": {"x": track(keys)}});
    for (fields, expected) in [
        (json!({"x": 62}), Some(("x", Type))),
        (json!({"y": "80px"}), Some(("y", Type))),
        (json!({"width": "30vw"}), Some(("width", Type))),
        (json!({"height": "0.12"}), Some(("height", Type))),
        (json!({"height": "NaN%"}), Some(("height", Range))),
        (json!({"height": null}), Some(("height", Required))),
        (json!({"width": "0%"}), Some(("width", Range))),
        (json!({"width": "-5%"}), Some(("width", Range))),
        (json!({"width": "0.01%"}), None),
        (json!({"x": "100%"}), Some(("x", Range))),
        (json!({"x": "99.9%"}), None),
        (json!({"y": "-20%"}), Some(("y", Range))),
        (json!({"y": "-19.9%"}), None),
        (json!({"start": 2, "end": 2}), Some(("end", Range))),
        (json!({"end": 0}), Some(("end", Range))),
        (json!({"start": 2, "end": 2.001}), None),
        (json!({"color": "red"}), Some(("color", Conflict))),
        (
            json!({"style": "fill", "color": "#000000fe"}),
            Some(("color", Range)),
        ),
        (json!({"style": "fill", "color": "red"}), None),
        (json!({"duration": 2}), Some(("duration", UnknownField))),
        (moves(&[(0.0, "-50%"), (1.0, "150%")]), None),
        (moves(&[(0.0, "110%"), (1.0, "150%")]), Some(("x", Range))),
        (
            moves(&[(1.0, "0%"), (1.0, "5%")]),
            Some(("keyframes.x[1].time", Range)),
        ),
        (
            json!({"keyframes": {"width": track(&[(0.0, "0%")])}}),
            Some(("width", Range)),
        ),
        (
            json!({"keyframes": {"width": track(&[(0.0, "0%"), (1.0, "5%")])}}),
            None,
        ),
        (
            json!({"keyframes": {"x": [{"time": 0, "value": 5}]}}),
            Some(("keyframes.x[0].value", Type)),
        ),
        (
            json!({"keyframes": {"x": [{"time": "50%", "value": "5%"}]}}),
            Some(("keyframes.x[0].time", Type)),
        ),
    ] {
        let expected = expected.map(|(name, code)| (format!("elements[0].redact[0].{name}"), code));
        let found = violations(&request(&json!({}), &fields));
        assert_eq!(found, Vec::from_iter(expected), "{fields}");
    }
    let scene = json!({"type": "scene", "duration": 1, "redact": [region(&json!({}))]});
    let expected = [("elements[0].redact".to_owned(), UnknownField)];
    assert_eq!(violations(&json!({"elements": [scene]})), expected);
}

#[test]
fn a_region_after_the_end_of_its_source_fails() {
    for (kind, source, start, fails) in [
        ("video", clip(), 2.999, false),
        ("video", clip(), 3.0, true),
        ("image", picture(8, 8), 0.0, false),
        ("image", picture(8, 8), 0.001, true),
        ("media", picture(8, 8), 0.001, true),
    ] {
        let element = json!({"type": kind, "duration": 1});
        let body = request(&element, &json!({"start": start}));
        let error = try_resolve(&body, vec![source]).err();
        let expected = fails.then(|| "elements[0].redact[0].start".to_owned());
        assert_eq!(error.map(|error| error.path), expected, "{body}");
    }
}

#[test]
fn every_source_frame_that_overlaps_its_time_is_hidden() {
    let animation = MediaInfo {
        container: "gif".into(),
        ..clip()
    };
    let irregular = FrameTable::from_nanos(&[0, 300_000_000, 900_000_000], 1_000_000_000);
    let whole = json!({});
    let one_to_two = json!({"start": 1.0, "end": 1.2});
    let cases: [(Value, MediaInfo, Value, &[u64]); 9] = [
        (whole.clone(), clip(), one_to_two.clone(), &[10, 11]),
        (
            whole.clone(),
            clip(),
            json!({"start": 0.999, "end": 1.201}),
            &[9, 10, 11, 12],
        ),
        (
            whole.clone(),
            clip(),
            json!({"start": 1.04, "end": 1.05}),
            &[10],
        ),
        (
            json!({"in_point": 0.8, "speed": 0.5}),
            clip(),
            one_to_two.clone(),
            &[4, 5, 6, 7],
        ),
        (
            json!({"remove": [{"start": 0.2, "end": 1.1}]}),
            clip(),
            one_to_two.clone(),
            &[2],
        ),
        (
            json!({"out_point": 1.1, "hold": true, "duration": 1.4}),
            clip(),
            one_to_two.clone(),
            &[10, 11, 12, 13],
        ),
        (
            json!({"freeze_at": 1.1, "duration": 0.3}),
            clip(),
            one_to_two.clone(),
            &[0, 1, 2],
        ),
        (
            json!({"type": "image", "duration": 5}),
            animation,
            one_to_two,
            &[10, 11, 40, 41],
        ),
        (
            whole,
            video(1000, 500, irregular),
            json!({"start": 0.7, "end": 0.8}),
            &[3, 4, 5, 6, 7, 8],
        ),
    ];
    for (element, source, fields, expected) in cases {
        let timeline = resolved(&request(&element, &fields), source);
        let found = (0..timeline.frames).filter(|frame| hidden(&timeline, *frame).is_some());
        assert_eq!(Vec::from_iter(found), expected, "{element}, {fields}");
    }
}

#[test]
fn each_kind_of_element_is_redacted_in_both_dialects() {
    for (kind, source) in [
        ("video", clip()),
        ("image", picture(1000, 500)),
        ("media", clip()),
        ("media", picture(1000, 500)),
    ] {
        for dialect in [json!({}), json!({"dialect": "hosted"})] {
            let element = json!({"type": kind, "duration": 1});
            let body = with(request(&element, &json!({})), &dialect);
            let timeline = resolved(&body, source.clone());
            assert_eq!(edges(&timeline, 9), Some([100.0, 500.0]), "{body}");
        }
    }
}

#[test]
fn a_moving_region_covers_all_that_it_passes_during_a_frame() {
    let jump = json!([{"time": 0, "value": "0%"}, {"time": 1, "value": "50%", "easing": "hold"}]);
    let detour = track(&[(1.0, "10%"), (1.003, "30%"), (1.006, "10%")]);
    let leaving = track(&[(0.0, "0%"), (2.0, "200%")]);
    for (keys, frame, expected) in [
        (track(&[(1.0, "0%"), (2.0, "50%")]), 5, Some([0.0, 400.0])),
        (
            track(&[(1.0, "0%"), (2.0, "50%")]),
            12,
            Some([100.0, 550.0]),
        ),
        (
            track(&[(1.0, "0%"), (2.0, "50%")]),
            25,
            Some([500.0, 900.0]),
        ),
        (jump.clone(), 9, Some([0.0, 400.0])),
        (jump, 10, Some([500.0, 900.0])),
        (detour, 10, Some([100.0, 700.0])),
        (leaving.clone(), 9, Some([900.0, 1000.0])),
        (leaving, 11, None),
    ] {
        // Keyframes count from the start of the source, not of the element.
        let element = json!({"in_point": 0.5});
        let body = request(&element, &json!({"keyframes": {"x": keys}}));
        assert_eq!(
            edges(&resolved(&body, clip()), frame - 5),
            expected,
            "{body}"
        );
    }
    let still = json!({"type": "image", "duration": 1});
    let keys = json!({"keyframes": {"x": track(&[(1.0, "0%"), (20.0, "50%")])}});
    let timeline = resolved(&request(&still, &keys), picture(1000, 500));
    assert_eq!(edges(&timeline, 0), Some([0.0, 900.0]));
}

#[test]
fn cells_are_no_smaller_than_the_shorter_side_of_the_whole_region() {
    for (fields, expected) in [
        (json!({}), (4, 1)),
        (json!({"width": "39.9%"}), (3, 1)),
        (json!({"width": "2%"}), (1, 5)),
        (json!({"y": "98%"}), (4, 1)),
        (json!({"height": "0.2%"}), (50, 1)),
    ] {
        let timeline = resolved(&request(&json!({}), &fields), clip());
        let region = hidden(&timeline, 0).unwrap();
        assert_eq!((region.columns, region.rows), expected, "{fields}");
    }
}

#[test]
fn the_earlier_frames_of_effects_and_cutouts_have_their_own_regions() {
    let times = json!({"start": 1.0, "end": 1.2});
    for element in [
        json!({"remove_background": true}),
        json!({"effects": [{"type": "echo"}]}),
        json!({"effects": [{"type": "echo"}], "letterbox": "blur", "width": 500}),
    ] {
        let timeline = resolved(&request(&element, &times), clip());
        let shown = timeline.evaluate(FrameIndex(12));
        let mut redacted = 0;
        for (layer, _) in shown.all_layers() {
            for content in layer.reads() {
                let Content::Video { frame, .. } = content else {
                    continue;
                };
                assert_eq!(
                    content.is_redacted(),
                    [10, 11].contains(&frame),
                    "{element}"
                );
                assert_eq!(layer.redactions.identify(content), content);
                redacted += usize::from(content.is_redacted());
            }
        }
        assert!(redacted > 0, "{element}");
    }
}

#[test]
fn a_still_has_one_identity_for_each_redaction() {
    let still = json!({"type": "image", "duration": 1});
    let contents = [
        json!({}),
        json!({"x": "11%"}),
        json!({"style": "blur"}),
        json!({"style": "fill"}),
        json!({"style": "fill", "color": "red"}),
    ]
    .map(|fields| {
        let timeline = resolved(&request(&still, &fields), picture(1000, 500));
        let [first, last] = [0, 9].map(|frame| timeline.evaluate(FrameIndex(frame)));
        assert_eq!(first, last, "the frames are repeats");
        layer(&timeline, 0).content
    });
    let plain = contents[0].unredacted();
    let distinct = std::collections::BTreeSet::from_iter(contents.into_iter().chain([plain]));
    assert_eq!(distinct.len(), 6);
}
