//! Compositions with the warnings that they get, and near misses with none.

use serde_json::{Value, json};

use super::scene_tests::{block, clip, media, scene, with};
use super::testing::{picture, sound, try_resolve};
use super::{Timeline, subtitles};
use crate::composition::{Json, Limits, SourceKind, Warning, validate};

/// Videos and audio last 20 s.
fn resolved(body: &Value) -> (Timeline, Vec<Warning>) {
    let (composition, accepted) = validate(&Json::new(body.clone()), &Limits::default()).unwrap();
    let sources = composition
        .source_urls()
        .into_iter()
        .map(|used| match used.kind {
            SourceKind::Image => picture(1280, 720),
            SourceKind::Audio => sound(20),
            SourceKind::Captions => {
                subtitles::probe(b"WEBVTT\n\n00:00.000 --> 00:15.000\nA\n").unwrap()
            }
            _ => clip(),
        });
    let (timeline, probed) = try_resolve(body, sources.collect()).unwrap();
    let layout = timeline.layout_warnings(|element| element.clip().is_some());
    (timeline, [accepted, probed, layout].concat())
}

/// `expected` has each warning's code, path and frames, separated by commas.
#[track_caller]
fn check(body: &Value, expected: &str) {
    let describe = |warning: &Warning| {
        let frames = warning
            .from
            .zip(warning.to)
            .map(|(from, to)| format!(" {:.0}..{:.0}", from * 30.0, to * 30.0));
        format!(
            "{} {}{}",
            warning.code,
            warning.path.replace("elements", ""),
            frames.unwrap_or_default()
        )
    };
    let (_, warnings) = resolved(body);
    assert_eq!(
        Vec::from_iter(warnings.iter().map(describe)).join(", "),
        expected,
        "{body}\n{warnings:#?}"
    );
}

/// Two seconds of video.
fn shot(time: f64) -> Value {
    media("video", json!({"time": time, "in_point": 5, "duration": 2}))
}

fn joined(kind: &str, elements: &[Value]) -> Value {
    json!({"elements": elements, "transitions": [{"type": kind, "duration": 1}]})
}

fn logo() -> Value {
    block(json!({"width": 90, "height": 40}))
}

#[test]
fn a_single_slide_is_not_joined_to_its_overlay() {
    for slide in [shot(0.0), scene(json!({}), &[shot(0.0)])] {
        for (overlay, count) in [
            (logo(), 0),
            (media("image", json!({"duration": "end"})), 0),
            (with(logo(), json!({"time": 0.5, "duration": 1})), 0),
            (with(logo(), json!({"time": 2, "duration": 2})), 1),
        ] {
            let body = joined("fade", &[overlay, slide.clone()]);
            assert_eq!(resolved(&body).0.passages.len(), count, "{body}");
        }
    }
}

#[test]
fn name_cards_that_take_the_transition_of_clips_are_reported() {
    let card = scene(
        json!({"duration": 2, "height": 99, "z_index": 1}),
        &[logo()],
    );
    check(
        &joined("fade", &[card.clone(), card.clone(), shot(0.0), shot(2.0)]),
        "transition_ignored transitions[0]",
    );
    check(&joined("fade", &[card.clone(), shot(0.0), shot(2.0)]), "");
    check(
        &joined("fade", &[card.clone(), card, media("video", json!({}))]),
        "",
    );
}
