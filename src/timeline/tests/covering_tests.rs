//! What a full-frame video may hide, and what fails.

use serde_json::{Value, json};

use super::outline_tests::with;
use crate::correcting::tests::{all, rendered, source, unprobed};

fn clip(fields: &Value) -> Value {
    source("video", "160x90.mp4", fields)
}

fn small() -> Value {
    json!({"width": 100, "height": 100})
}

#[test]
fn only_an_overlay_below_full_frame_footage_fails() {
    let none = json!({});
    let logo = source("image", "8x8.png", &small());
    let shape =
        json!({"type": "shape", "shape": "ellipse", "duration": 2, "width": 50, "height": 50});
    let title = json!({"type": "text", "text": "A", "duration": 2});
    let scene = |child: &Value| json!({"type": "scene", "elements": [child]});
    let photo = source("image", "16x9.jpg", &json!({"fit": "cover"}));
    let (covered, hidden) = ("element_covered", "element_hidden");
    for (upper, lower, expected) in [
        (clip(&none), logo.clone(), covered),
        (clip(&none), shape.clone(), covered),
        (clip(&none), scene(&title), covered),
        (
            clip(&none),
            with(scene(&title), &json!({"opacity": 90})),
            covered,
        ),
        (scene(&clip(&none)), logo.clone(), covered),
        (clip(&json!({"z_index": 0})), logo.clone(), hidden),
        (
            clip(&none),
            with(logo.clone(), &json!({"z_index": -1})),
            hidden,
        ),
        (clip(&json!({"width": "50%"})), logo.clone(), hidden),
        (
            clip(&json!({"duration": 1})),
            with(logo, &json!({"time": 0.5})),
            "",
        ),
        // Backdrops.
        (clip(&none), photo.clone(), hidden),
        (
            clip(&none),
            with(scene(&photo), &json!({"opacity": 90})),
            hidden,
        ),
        // A placeholder, and a video for its audio.
        (photo.clone(), shape.clone(), hidden),
        (
            with(photo.clone(), &json!({"type": "media"})),
            shape,
            hidden,
        ),
        (photo, clip(&none), hidden),
    ] {
        let body = all(&[upper, lower]);
        assert_eq!(rendered(&body).1, expected, "{body}");
    }
}

#[test]
fn two_audible_clips_may_not_start_together() {
    let none = json!({});
    let other = |fields: &Value| source("video", "320x180.mp4", fields);
    let (overlap, hidden) = ("clips_overlap", "element_hidden");
    for (upper, lower, expected) in [
        (clip(&none), other(&none), overlap),
        (clip(&json!({"duration": 1})), other(&none), overlap),
        (
            source("video", "90x160.mp4", &none),
            other(&none),
            "clips_overlap, source_cropped",
        ),
        (clip(&none), other(&json!({"time": 1})), ""),
        (clip(&none), clip(&none), hidden),
        (clip(&json!({"muted": true})), other(&none), hidden),
        (
            clip(&none),
            source("video", "320x180.mp4.silent", &none),
            hidden,
        ),
        (clip(&json!({"z_index": 1})), other(&none), hidden),
        (clip(&small()), other(&none), ""),
        (clip(&json!({"opacity": 50})), other(&none), ""),
        (
            source("video", "90x160.mp4", &json!({"fit": "contain"})),
            other(&none),
            "",
        ),
    ] {
        let body = all(&[upper, lower]);
        assert_eq!(rendered(&body).1, expected, "{body}");
    }
    // A source may turn out to be silent.
    assert_eq!(unprobed(&all(&[clip(&none), other(&none)])), hidden);
}
