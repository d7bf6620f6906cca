//! What an element may hide, and what fails.

use serde_json::{Value, json};

use super::outline_tests::with;
use crate::correcting::tests::{all, rendered, source, unprobed};

fn clip(fields: &Value) -> Value {
    source("video", "160x90.mp4", fields)
}

fn rectangle(fields: &Value) -> Value {
    with(
        json!({"type": "shape", "shape": "rectangle", "duration": 2}),
        fields,
    )
}

fn small() -> Value {
    json!({"width": 100, "height": 100})
}

#[test]
fn what_is_never_seen_fails_unless_it_is_a_backdrop_or_a_placeholder() {
    let none = json!({});
    let logo = source("image", "8x8.png", &small());
    let shape =
        json!({"type": "shape", "shape": "ellipse", "duration": 2, "width": 50, "height": 50});
    let title = json!({"type": "text", "text": "A", "duration": 2});
    let scene = |child: &Value| json!({"type": "scene", "elements": [child]});
    let photo = source("image", "16x9.jpg", &json!({"fit": "cover"}));
    let muted = json!({"muted": true});
    let other_clip = source("video", "320x180.mp4", &muted);
    let inset = with(other_clip.clone(), &small());
    let avatar = with(photo.clone(), &small());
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
        (clip(&json!({"width": "50%"})), logo.clone(), covered),
        (photo.clone(), logo.clone(), covered),
        (clip(&none), inset.clone(), covered),
        (rectangle(&none), photo.clone(), covered),
        (clip(&muted), other_clip.clone(), covered),
        (photo.clone(), rectangle(&small()), covered),
        (
            photo.clone(),
            source("image", "32x18.jpg", &json!({"fit": "cover"})),
            covered,
        ),
        (
            with(photo.clone(), &json!({"z_index": 1})),
            rectangle(&small()),
            hidden,
        ),
        // Side panels.
        (
            clip(&json!({"fit": "contain"})),
            rectangle(&small()),
            hidden,
        ),
        (clip(&json!({"fit": "cover"})), rectangle(&small()), covered),
        // Placeholders.
        (avatar.clone(), rectangle(&small()), hidden),
        (avatar.clone(), logo.clone(), hidden),
        (
            avatar,
            rectangle(&json!({"width": 90, "height": 100})),
            covered,
        ),
        (rectangle(&small()), rectangle(&small()), hidden),
        (
            clip(&json!({"duration": 1})),
            with(logo, &json!({"time": 0.5})),
            "",
        ),
        // Backdrops.
        (clip(&muted), with(other_clip, &json!({"blur": 20})), hidden),
        (clip(&muted), clip(&muted), hidden),
        (photo.clone(), photo.clone(), hidden),
        (photo.clone(), rectangle(&none), hidden),
        (clip(&none), with(inset, &json!({"blur": 20})), covered),
        (clip(&none), photo.clone(), hidden),
        (
            clip(&none),
            with(scene(&photo), &json!({"opacity": 90})),
            hidden,
        ),
        (
            with(photo.clone(), &json!({"type": "media"})),
            shape,
            covered,
        ),
        (photo, clip(&none), covered),
    ] {
        let body = all(&[upper, lower]);
        assert_eq!(rendered(&body).1, expected, "{body}");
    }
}

#[test]
fn a_hidden_path_or_target_does_not_fail() {
    let marker = rectangle(&with(small(), &json!({"id": "marker"})));
    for (fields, expected) in [
        (json!({}), "element_covered"),
        (json!({"offset_path": "marker"}), "element_hidden"),
        (json!({"x": {"of": "marker"}}), "element_hidden"),
    ] {
        let dot = rectangle(&with(json!({"width": 9, "height": 9}), &fields));
        let body = all(&[dot, clip(&json!({})), marker.clone()]);
        assert_eq!(rendered(&body).1, expected, "{body}");
    }
}

#[test]
fn two_audible_clips_may_not_start_together() {
    let none = json!({});
    let open = json!({"duration": null});
    let clip = |fields: &Value| clip(&with(open.clone(), fields));
    let other = |fields: &Value| source("video", "320x180.mp4", fields);
    let (overlap, covered, hidden) = ("clips_overlap", "element_covered", "element_hidden");
    for (upper, lower, expected) in [
        (clip(&none), other(&none), overlap),
        // B-roll.
        (clip(&json!({"duration": 1})), other(&none), ""),
        (clip(&json!({"out_point": 1})), other(&none), ""),
        (
            clip(&json!({"volume": 20, "in_point": 1})),
            other(&none),
            "",
        ),
        (clip(&json!({"in_point": 1})), other(&none), overlap),
        (
            source("video", "90x160.mp4", &open),
            other(&none),
            "clips_overlap, source_cropped",
        ),
        (clip(&none), other(&json!({"time": 1})), ""),
        (clip(&none), clip(&none), hidden),
        (clip(&json!({"muted": true})), other(&none), covered),
        (
            clip(&none),
            source("video", "320x180.mp4.silent", &none),
            covered,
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
    let timed = clip(&json!({"duration": 2}));
    assert_eq!(unprobed(&all(&[timed, other(&none)])), hidden);
}
