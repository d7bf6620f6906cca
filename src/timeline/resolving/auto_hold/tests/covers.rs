//! The covers of held shots.

use super::*;
use crate::tests::scene_tests::layers;

#[test]
fn a_hold_ends_where_it_or_its_cover_would_hide_something() {
    let place = json!({"width": 300, "height": 90});
    let later = |fields| {
        with(
            block(with(place.clone(), json!({"time": 3, "duration": 2}))),
            fields,
        )
    };
    let plate = block(json!({"duration": 2, "width": 900, "height": 300, "z_index": 2}));
    let long = || clip(json!({"duration": 5}));
    for (elements, last) in [
        (json!([long(), later(json!({}))]), 89),
        (json!([long(), later(json!({"z_index": 1}))]), 149),
        (json!([plate, long(), later(json!({"z_index": 1}))]), 89),
        (json!([plate, long(), later(json!({"z_index": 3}))]), 149),
    ] {
        let (timeline, _) = resolved(&json!({"elements": elements}));
        let found = (0..150).rfind(|frame| draws(&timeline, "clip", *frame));
        assert_eq!(found, Some(last), "{elements}");
    }
}

#[test]
fn the_exit_of_a_cover_moves_to_the_end_of_the_hold() {
    let exit = json!({"type": "fade", "reversed": true, "duration": 0.5});
    let body = |seconds: f64, kind: &str| {
        let bar = block(json!({"id": "bar", "duration": seconds, "width": 90, "height": 90}));
        let timed = with(exit.clone(), json!({"time": seconds - 0.5}));
        let (bar, groups) = match kind {
            "own" => (
                with(bar, json!({"motion": [{"type": "slide_up"}, exit]})),
                json!([]),
            ),
            "timed" => (with(bar, json!({"motion": [timed]})), json!([])),
            _ => (
                bar,
                json!([{"id": "group", "member_ids": ["bar"], "animations": [exit]}]),
            ),
        };
        json!({"duration": 5, "groups": groups, "elements": [bar, clip(json!({}))]})
    };
    for kind in ["own", "timed", "group"] {
        assert_same(&body(2.0, kind), &body(5.0, kind));
        assert_same(&body(3.0, kind), &body(5.0, kind));
    }
}

#[test]
fn a_redaction_covers_the_whole_hold() {
    let bar = block(json!({"id": "bar", "duration": 2, "width": 90, "height": 90, "z_index": 1}));
    let filter = with(bar.clone(), json!({"backdrop_pixelate": 9}));
    let plain = || clip(json!({}));
    let voice = || speech(json!({}));
    for bar in [bar.clone(), filter] {
        let five = || json!({"duration": 5});
        let isolated = json!({"duration": 5, "saturation": 20});
        for elements in [
            json!([bar, plain(), voice()]),
            json!([bar, clip(five()), title(five())]),
            json!([scene(five(), &[bar.clone(), plain()])]),
            json!([bar, scene(five(), &[plain()])]),
            json!([bar, scene(isolated, &[plain()])]),
            json!([bar, scene(json!({}), &[plain()]), voice()]),
            json!([bar, scene(fade_out(), &[plain()]), voice()]),
            json!([scene(fade_out(), &[bar.clone(), plain()]), voice()]),
            json!([
                with(bar.clone(), fade_out()),
                scene(fade_out(), &[plain()]),
                voice()
            ]),
            json!([
                scene(json!({"duration": 3}), &[bar.clone(), plain()]),
                voice()
            ]),
            json!([bar, scene(json!({"duration": 3}), &[plain()]), voice()]),
            json!([
                with(bar.clone(), fade_out()),
                clip(with(fade_out(), five())),
                title(five())
            ]),
        ] {
            let (timeline, warnings) = resolved(&json!({"elements": elements}));
            assert_eq!((timeline.frames, &*warnings), (150, ""), "{elements}");
            for frame in 0..150 {
                let drawn = ["clip", "bar"].map(|id| draws(&timeline, id, frame));
                assert_eq!(drawn, [true; 2], "{frame}: {elements}");
            }
        }
    }
}

#[test]
fn neither_a_cover_nor_its_footage_moves_in_a_hold() {
    let bar = block(json!({"duration": 2, "width": 90, "height": 40}));
    let closing = |child: &Value| json!({"type": "box", "reflow": 0.2, "elements": [child]});
    let zoom =
        json!({"keyframes": {"zoom": [{"time": 2, "value": 100}, {"time": 4, "value": 250}]}});
    for elements in [
        json!([closing(&bar), clip(json!({}))]),
        json!([{"type": "box", "elements": [closing(&bar)]}, clip(json!({}))]),
        json!([bar, clip(zoom.clone())]),
    ] {
        let (timeline, _) = resolved(&json!({"duration": 5, "elements": elements}));
        let places = |frame| {
            let layers = layers(&timeline, frame).into_iter();
            Vec::from_iter(
                layers.map(|layer| (layer.content, layer.area, layer.transform.apply((0.0, 0.0)))),
            )
        };
        assert_eq!(places(59).len(), 2, "{elements}");
        assert_eq!(
            [places(62), places(149)],
            [places(59), places(59)],
            "{elements}"
        );
    }
    // Without a cover, its keyframes continue.
    let (timeline, _) = resolved(&json!({"duration": 5, "elements": [clip(zoom)]}));
    assert_eq!(layers(&timeline, 149)[0].area.width, 3200.0);
}
