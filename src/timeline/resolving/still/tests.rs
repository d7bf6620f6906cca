use framelane_composition::time::MediaTime;
use serde_json::{Value, json};
use shaders::catalogue::{Exit, MOTIONS};

use crate::plan::{placeholders, render_excerpt};
use crate::tests::scene_tests::{block, media, scene, with};
use crate::tests::warning_tests::resolved;

fn title(fields: Value) -> Value {
    with(
        json!({"type": "text", "text": "Open", "duration": 4}),
        fields,
    )
}

fn entering(fields: Value) -> Value {
    with(title(json!({"motion": [{"type": "fade"}]})), fields)
}

fn frame(fields: Value, elements: &[Value]) -> u64 {
    let body = with(
        json!({"output_format": "png", "elements": elements}),
        fields,
    );
    resolved(&body).0.first
}

#[test]
fn a_still_shows_the_end_of_the_entrances() {
    let plain = || entering(json!({}));
    let keys = [(0.0, 0), (0.5, 0), (1.5, 100), (2.0, 100)];
    let keys = keys.map(|(time, value)| json!({"time": time, "value": value}));
    let slide = scene(json!({"background_color": "navy"}), &[plain()]);
    let typed = json!([{"preset": "typewriter", "duration": 1.5, "delay": 0.5}]);
    for (elements, expected) in [
        (vec![plain()], 30),
        (
            vec![plain(), entering(json!({"time": 2, "duration": 2}))],
            90,
        ),
        (vec![title(json!({"time": 0.5}))], 15),
        (vec![title(json!({"keyframes": {"opacity": keys}}))], 45),
        (vec![title(json!({"motion": typed}))], 60),
        (vec![entering(json!({"duration": 1}))], 29),
        (vec![slide.clone(), slide], 30),
        (
            vec![plain(), block(json!({"width": 90, "duration": 4}))],
            30,
        ),
        (vec![plain(), media("image", json!({"duration": 4}))], 30),
        (
            vec![title(json!({})), media("image", json!({"duration": 4}))],
            0,
        ),
    ] {
        assert_eq!(frame(json!({}), &elements), expected, "{elements:?}");
    }
    for (fields, expected) in [
        (json!({"output_format": "jpg"}), 30),
        (json!({"encoding": {"at": 0}}), 0),
        (json!({"encoding": {"at": 0.5}}), 15),
        (json!({"dialect": "hosted"}), 0),
        (json!({"output_format": "mp4"}), 0),
    ] {
        assert_eq!(frame(fields.clone(), &[plain()]), expected, "{fields}");
    }
}

#[test]
fn every_entrance_of_the_catalogue_is_awaited() {
    let entrances = MOTIONS
        .iter()
        .filter(|kind| kind.hides && kind.exit != Exit::Always);
    let is_missed =
        |name: &&str| frame(json!({}), &[title(json!({"motion": [{"type": name}]}))]) != 30;
    let missed = Vec::from_iter(entrances.map(|kind| kind.name).filter(is_missed));
    assert_eq!(missed, [""; 0]);
}

#[test]
fn the_sources_of_a_later_frame_are_read() {
    let clip = media(
        "video",
        json!({"time": 1, "duration": 9, "motion": [{"type": "fade", "duration": 3}]}),
    );
    let (timeline, _) = resolved(&json!({"output_format": "png", "elements": [clip]}));
    assert_eq!(timeline.first, 120);
    let composition = &timeline.composition;
    assert_eq!(placeholders(composition, &[MediaTime::ZERO], |_| None), []);
    assert!(render_excerpt(composition, |_| true).unwrap()[0].1 > 3_000_000_000);
}
