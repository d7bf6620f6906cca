//! The list of corrections, against the request that states them.

use framelane_composition::{Composition, Json, Limits, validate};
use framelane_types::FrameIndex;
use serde_json::{Value, json};

use super::tests::{all, rendered, source, text};
use super::{AppliedCorrection, applied_corrections};
use crate::resolving::placeholder::STAND_IN_DIGEST;
use crate::tests::outline_tests::with;

fn request(body: &Value) -> Composition {
    let validated = validate(&Json::new(body.clone()), &Limits::default());
    validated.unwrap().0
}

fn applied(body: &Value) -> Vec<AppliedCorrection> {
    applied_corrections(&request(body), &rendered(body).0)
}

/// Each correction as its path, field and value.
fn listed(body: &Value) -> Vec<String> {
    let line = |one: AppliedCorrection| format!("{} {} {}", one.path, one.field, one.value);
    applied(body).into_iter().map(line).collect()
}

#[test]
fn a_request_that_states_the_listed_values_needs_no_correction() {
    let none = json!({});
    let clip = source("video", "160x90.mp4", &none);
    let portrait = source("video", "90x160.mp4", &none);
    let badge = json!({"type": "shape", "shape": "rectangle", "position": "absolute", "x": "100%", "width": 40, "height": 40});
    let card = json!({"type": "box", "width": 200, "height": 100, "duration": 2, "motion": [{"type": "fade"}], "elements": [badge]});
    let masked = json!({"type": "shape", "shape": "rectangle", "duration": 2, "mask": "m"});
    let blur = json!({"type": "shape", "shape": "rectangle", "width": 100, "height": 40, "duration": 2, "backdrop_blur": 9});
    for (body, fields) in [
        (all(std::slice::from_ref(&portrait)), "width height"),
        (all(&[text(5, &none), portrait]), "fit"),
        (
            all(&[source(
                "image",
                "90x160.jpg",
                &json!({"width": 300, "height": 300, "mask_shape": "circle"}),
            )]),
            "fit",
        ),
        (all(&[card]), "overflow"),
        (
            all(&[masked, source("image", "16x9.jpg", &json!({"id": "m"}))]),
            "mask_mode",
        ),
        (
            json!({"background_color": "white", "elements": [text(60, &none)]}),
            "text_color font_size",
        ),
        (
            all(&[text(60, &json!({"background": true})), clip.clone()]),
            "font_size x_padding y_padding",
        ),
        (
            all(&[with(clip.clone(), &json!({"z_index": 3})), blur]),
            "z_index",
        ),
        (all(&[text(5, &none), clip]), ""),
    ] {
        let corrections = applied(&body);
        let names = Vec::from_iter(corrections.iter().map(|one| one.field.as_str()));
        assert_eq!(names.join(" "), fields, "{body}");
        let mut stated = body.clone();
        for correction in corrections {
            let pointer = correction
                .path
                .replace("elements[", "/elements/")
                .replace(']', "");
            stated.pointer_mut(&pointer).unwrap()[correction.field] = correction.value;
        }
        assert_eq!(listed(&stated), [""; 0], "{stated}");
        let [corrected, expected] =
            [&body, &stated].map(|body| rendered(body).0.frame_layout(FrameIndex(30)));
        assert_eq!(corrected.boxes.len(), expected.boxes.len());
        for (one, other) in corrected.boxes.iter().zip(&expected.boxes) {
            let mut corners = one.corners.iter().zip(other.corners);
            assert!(
                one.path == other.path && corners.all(|(a, b)| (a - b).abs() < 0.1),
                "{stated}"
            );
        }
    }
}

#[test]
fn caption_pages_are_listed_with_their_smallest_size() {
    let body = all(&[text(
        0,
        &json!({"text": null, "captions_url": "https://example.com/a.vtt"}),
    )]);
    let [correction] = &applied(&body)[..] else {
        panic!("not one correction");
    };
    assert_eq!(
        (&*correction.path, &*correction.field),
        ("elements[0]", "font_size")
    );
    let page = rendered(&body).0.captions[1].style.font_size;
    assert!((correction.value.as_f64().unwrap() - page).abs() < 0.001 && page < 80.0);
}

#[test]
fn holds_their_covers_and_the_length_of_a_voice_are_listed() {
    let clip = |fields: &Value| {
        source(
            "video",
            "160x90.mp4",
            &with(json!({"duration": null}), fields),
        )
    };
    let bar =
        json!({"type": "shape", "shape": "rectangle", "width": 100, "height": 40, "duration": 2});
    let none = json!({});
    let held = json!({"duration": 3.5, "elements": [bar, clip(&none)]});
    assert_eq!(
        listed(&held),
        ["elements[0] duration 3.5", "elements[1] duration 3.5"]
    );
    let stated = json!({"duration": 3.5, "elements": [bar, clip(&json!({"hold": true}))]});
    assert_eq!(listed(&stated), ["elements[0] duration 3.5"]);

    // The length of a source that a preview has not read is a guess.
    let (mut timeline, _) = rendered(&held);
    timeline.sources[0].digest = STAND_IN_DIGEST;
    assert_eq!(applied_corrections(&request(&held), &timeline), []);

    // The source has 2 s of audio.
    let voice = json!({"type": "audio", "source_url": "https://example.com/160x90.mp4", "time": 3});
    let title = text(5, &json!({"duration": "end"}));
    let lengths = |body: Value, end: Value| {
        let (mut timeline, _) = rendered(&with(body.clone(), &end));
        timeline.voices = [timeline.composition.elements.len() - 1].into();
        let mut corrections = applied_corrections(&request(&body), &timeline);
        corrections.retain(|one| one.message.contains("voice"));
        Vec::from_iter(corrections.into_iter().map(|one| (one.path, one.value)))
    };
    let five = || json!({"duration": 5});
    let short = all(&[title, clip(&none), voice.clone()]);
    assert_eq!(lengths(short.clone(), five()), [(String::new(), json!(5))]);
    assert_eq!(lengths(with(short, &five()), five()), []);
    assert_eq!(lengths(all(&[text(5, &five()), voice]), five()), []);
}
