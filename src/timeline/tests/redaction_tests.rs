//! Hidden filters, covers in transitions, and the redactions that fail a render.

use framelane_composition::{Json, Limits, ViolationCode, validate_request};
use framelane_types::FrameIndex;
use serde_json::{Value, json};

use super::scene_tests::{block, media, scene, with};
use super::warning_tests::{check, resolved};
use crate::resolving::hold;
use crate::scene::{Evaluated, Layer, Node};
use crate::testing::Lines;

fn timed(id: &str, time: f64, duration: f64) -> Value {
    json!({"id": id, "time": time, "duration": duration})
}

fn shot(id: &str, time: f64, duration: f64) -> Value {
    with(
        media("video", json!({"in_point": 5})),
        timed(id, time, duration),
    )
}

fn inset(element: Value) -> Value {
    with(element, json!({"width": 400, "height": 300}))
}

fn bar(id: &str, time: f64, duration: f64) -> Value {
    with(
        block(json!({"width": 90, "height": 40})),
        timed(id, time, duration),
    )
}

fn filter(time: f64, duration: f64) -> Value {
    with(bar("f", time, duration), json!({"backdrop_pixelate": 20}))
}

fn z(element: Value, z_index: i32) -> Value {
    with(element, json!({"z_index": z_index}))
}

/// The `overlays` over two shots of 2 s, with a transition in frames 45 to 74.
fn joined(kind: &str, overlays: &[Value]) -> Value {
    let elements = [overlays, &[shot("a", 0.0, 2.0), shot("b", 2.0, 2.0)]].concat();
    json!({"elements": elements, "transitions": [{"type": kind, "duration": 1}]})
}

/// The IDs of what a frame draws, from the bottom up. A transition is `(from > to)`.
fn drawn(body: &Value, frame: u64) -> String {
    fn describe(evaluated: &Evaluated, ids: &[String]) -> String {
        let mut elements = evaluated.elements.iter();
        let nodes = evaluated.scene.nodes.iter().map(|node| {
            let layers = node.layers().map(|layer| {
                let id = ids[elements.next().unwrap().unwrap()].clone();
                layer
                    .nested
                    .as_ref()
                    .map_or(id, |nested| describe(nested, ids))
            });
            let layers = Vec::from_iter(layers).join(" > ");
            match node {
                Node::Layer(_) => layers,
                Node::Change(_) => format!("({layers})"),
            }
        });
        let mut nodes = Vec::from_iter(nodes);
        // A filter has a layer for its fill.
        nodes.dedup();
        nodes.join(" ")
    }
    let (timeline, warnings) = resolved(body);
    assert_eq!(
        timeline.check_warnings(&mut warnings.clone()),
        Ok(()),
        "{body}"
    );
    let elements = timeline.composition.elements.iter();
    let ids = Vec::from_iter(elements.map(|one| one.common().id.clone().unwrap_or_default()));
    describe(&timeline.evaluate(FrameIndex(frame)), &ids)
}

fn failure(body: &Value) -> Option<String> {
    let (timeline, warnings) = resolved(body);
    let error = timeline.check_warnings(&mut warnings.clone()).err()?;
    Some(format!("{} {}", error.code, error.path))
}

#[test]
fn a_hidden_filter_goes_directly_above_its_footage_and_nothing_else_moves() {
    let (clip, blur) = (shot("a", 0.0, 4.0), filter(0.0, 4.0));
    let (logo, wall) = (bar("logo", 0.0, 4.0), shot("wall", 0.0, 4.0));
    let png = media("image", timed("png", 0.0, 4.0));
    let whole = with(blur.clone(), json!({"width": null, "height": null}));
    let glass = with(blur.clone(), json!({"fill": "#ffffff40"}));
    let small = with(png.clone(), json!({"width": 60, "height": 30}));
    let cutout = with(clip.clone(), json!({"remove_background": true}));
    let (first, second) = (shot("a", 0.0, 2.0), shot("b", 2.0, 2.0));
    for (elements, expected) in [
        (json!([clip, blur]), "a f"),
        (json!([clip, glass]), "a f"),
        (json!([clip, whole]), "a f"),
        (json!([png, blur]), "png f"),
        (
            json!([with(clip.clone(), json!({"type": "media"})), blur]),
            "a f",
        ),
        (json!([logo, clip, blur]), "a f logo"),
        (json!([z(logo, 5), z(clip.clone(), 5), blur]), "a f logo"),
        (
            json!([scene(json!({}), std::slice::from_ref(&clip)), blur]),
            "a f",
        ),
        (
            json!([scene(json!({}), &[clip.clone(), blur.clone()])]),
            "a f",
        ),
        (json!([inset(clip.clone()), blur, wall]), "wall a f"),
        (json!([inset(png.clone()), wall, blur]), "wall png f"),
        (json!([first, blur, second]), "a f"),
        (json!([inset(first), inset(second), blur, wall]), "wall a f"),
        (json!([inset(shot("a", 0.0, 3.9)), blur, wall]), "wall a f"),
        // A cutaway, overlays, and blurred backgrounds.
        (json!([shot("b", 0.5, 1.0), blur, clip]), "a f b"),
        (json!([shot("b", 0.5, 1.0), clip, blur]), "a f b"),
        (json!([png, blur, clip]), "a f png"),
        (json!([small, blur, clip]), "a f png"),
        (json!([cutout, blur, wall]), "wall f a"),
        (json!([inset(clip.clone()), whole, wall]), "wall f a"),
        (json!([clip, whole, wall]), "wall f a"),
    ] {
        assert_eq!(
            drawn(&json!({"elements": elements}), 30),
            expected,
            "{elements}"
        );
    }
    let hosted = json!({"dialect": "hosted", "elements": [blur, clip]});
    assert_eq!(drawn(&hosted, 30), "a f");
    check(&json!({"elements": [clip, blur]}), "");
}

#[test]
fn a_hidden_filter_that_cannot_move_fails() {
    let (clip, blur) = (shot("a", 0.0, 4.0), filter(0.0, 4.0));
    let stated = z(blur.clone(), 0);
    let png = inset(media("image", timed("png", 0.0, 4.0)));
    for (elements, path) in [
        (json!([clip, stated]), Some("elements[1]")),
        (json!([stated, z(clip.clone(), 1)]), Some("elements[0]")),
        (json!([png, stated]), Some("elements[1]")),
        (
            json!([shot("a", 0.0, 2.0), stated, shot("b", 2.0, 2.0)]),
            Some("elements[1]"),
        ),
        (
            json!([clip, scene(json!({}), std::slice::from_ref(&blur))]),
            Some("elements[1].elements[0]"),
        ),
        (json!([shot("b", 0.5, 3.0), stated, clip]), None),
        (json!([png, stated, clip]), None),
        (
            json!([shot("b", 0.0, 4.0), scene(json!({}), &[blur, clip.clone()])]),
            None,
        ),
    ] {
        let expected = path.map(|path| format!("filter_hidden {path}"));
        assert_eq!(
            failure(&json!({"elements": elements})),
            expected,
            "{elements}"
        );
    }
    // Only its file tells that a PNG has no alpha channel.
    let (timeline, _) = resolved(&json!({"elements": [png, stated, clip]}));
    let error = timeline.check_warnings(&mut timeline.layout_warnings(|_| true));
    assert_eq!(error.unwrap_err().code, "filter_hidden");
}

#[test]
fn what_starts_or_ends_with_a_clip_goes_through_its_transition() {
    let own = bar("c", 0.0, 2.0);
    let exit = json!([{"type": "fade", "reversed": true, "duration": 0.1}]);
    let relative = json!({"time": {"with": "a"}, "duration": {"of": "a"}});
    let image = media("image", timed("c", 0.0, 2.0));
    let card = json!({"type": "box", "id": "c", "duration": 2, "width": 90, "height": 40, "background_color": "red"});
    let text = with(json!({"type": "text", "text": "A"}), timed("t", 0.0, 2.0));
    let label = with(text.clone(), json!({"id": "c", "background": true}));
    for (overlays, before, after) in [
        (vec![own.clone()], "(a c > b)", "(a c > b)"),
        (vec![image], "(a c > b)", "(a c > b)"),
        (vec![card], "(a c > b)", "(a c > b)"),
        (
            vec![with(filter(0.0, 1.0), relative)],
            "(a f > b)",
            "(a f > b)",
        ),
        (
            vec![scene(json!({}), std::slice::from_ref(&own))],
            "(a c > b)",
            "(a c > b)",
        ),
        (
            vec![own.clone(), filter(2.0, 2.0)],
            "(a c > b f)",
            "(a c > b f)",
        ),
        (
            vec![bar("c", 0.0, 2.1), bar("d", 1.9, 2.1)],
            "(a c > b d)",
            "(a c > b d)",
        ),
        (vec![bar("c", 1.8, 0.2)], "(a > b)", "(a c > b)"),
        (vec![bar("c", 2.0, 0.2)], "(a > b c)", "(a > b)"),
        (
            vec![with(bar("c", 2.0, 2.0), json!({"motion": exit}))],
            "(a > b c)",
            "(a > b c)",
        ),
        (vec![text.clone(), own.clone()], "(a c > b) t", "(a c > b)"),
        (vec![bar("c", 0.0, 4.0)], "(a > b) c", "(a > b) c"),
        (vec![bar("c", 1.6, 0.8)], "(a > b) c", "(a > b) c"),
        // It covers the handles of the frames that it is over.
        (vec![bar("c", 1.8, 0.4)], "(a > b c)", "(a > b) c"),
        (vec![label.clone()], "(a c > b)", "(a c > b)"),
        (
            vec![with(label, json!({"background": false}))],
            "(a > b) c",
            "(a > b)",
        ),
        (
            vec![with(text.clone(), json!({"width": 80})), own.clone()],
            "(a c t > b)",
            "(a c t > b)",
        ),
        (vec![bar("c", 0.0, 1.9)], "(a > b) c", "(a > b)"),
        (
            vec![with(own.clone(), json!({"motion": exit}))],
            "(a c > b)",
            "(a c > b)",
        ),
        (vec![z(own.clone(), -1)], "c (a > b)", "(a > b)"),
        (
            vec![own.clone(), inset(shot("i", 0.0, 2.0))],
            "(a i c > b)",
            "(a i c > b)",
        ),
        // It belongs to an inset that spans the cut, wholly or in part.
        (
            vec![own.clone(), inset(shot("i", 0.0, 4.0))],
            "(a > b) i c",
            "(a > b) i",
        ),
        (
            vec![
                own.clone(),
                with(inset(shot("i", 0.0, 4.0)), json!({"x": 440})),
            ],
            "(a c > b) i c",
            "(a c > b) i",
        ),
    ] {
        let mut body = joined("push_left", &overlays);
        body["transitions"][0] = with(
            body["transitions"][0].take(),
            json!({"from_id": "a", "to_id": "b"}),
        );
        assert_eq!(
            [50, 70].map(|frame| drawn(&body, frame)),
            [before, after],
            "{body}"
        );
    }
    let photo = media("image", timed("a", 0.0, 2.0));
    let leaving = with(own.clone(), json!({"motion": exit}));
    let mut still = joined("push_left", &[leaving]);
    still["elements"][1] = photo;
    assert_eq!(hold::extended(&resolved(&still).0).count(), 0);
    let mut grouped = joined("push_left", &[own]);
    grouped["groups"] = json!([{"id": "g", "member_ids": ["c"], "animations": exit}]);
    assert_eq!(drawn(&grouped, 70), "(a c > b)");
    let hosted = with(
        joined("push_left", &[inset(shot("i", 0.0, 2.0))]),
        json!({"dialect": "hosted"}),
    );
    let hosted = with(
        hosted,
        json!({"transitions": [{"type": "push_left", "duration": 1, "from_id": "a", "to_id": "b"}]}),
    );
    assert!(!drawn(&hosted, 70).contains('i'));
}

#[test]
fn covers_follow_clips_in_scenes_insets_and_overlaps() {
    let (a, b, c) = (shot("a", 0.0, 2.0), shot("b", 2.0, 2.0), bar("c", 0.0, 2.0));
    let push = json!([{"type": "push_up", "duration": 1}]);
    let wrapped = |clip: &Value| {
        scene(
            json!({"time": clip["time"]}),
            &[with(clip.clone(), json!({"time": 0}))],
        )
    };
    let corner = with(c.clone(), json!({"x": 50, "y": 50}));
    for (elements, expected) in [
        (json!([c, wrapped(&a), wrapped(&b)]), "(a c > b)"),
        (
            json!([
                c,
                scene(json!({"transitions": push}), &[a.clone(), b.clone()])
            ]),
            "(a c > b)",
        ),
        (
            json!([
                c,
                scene(
                    json!({"transitions": push, "opacity": 99}),
                    &[a.clone(), b.clone()]
                )
            ]),
            "(a c > b)",
        ),
        (
            json!([
                c,
                scene(
                    json!({"transitions": push, "z_rotation": 9}),
                    &[a.clone(), b.clone()]
                )
            ]),
            "(a > b) c",
        ),
        (
            json!([c, bar("d", 2.0, 2.0), inset(a.clone()), inset(b.clone())]),
            "(a c > b d)",
        ),
        (
            json!([z(corner, 1), inset(a.clone()), inset(b.clone())]),
            "(a > b) c",
        ),
        (
            json!([bar("d", 1.0, 3.0), filter(0.0, 2.0), a, shot("b", 1.0, 3.0)]),
            "(a f > b d)",
        ),
        (json!([a, filter(0.0, 2.0), b]), "(a f > b)"),
        // The transition is as high as its higher side.
        (json!([b, bar("c", 0.0, 3.0), a]), "(a c > b)"),
    ] {
        let body = json!({"elements": elements, "transitions": push});
        assert_eq!(drawn(&body, 50), expected, "{body}");
    }
    // The transition's area grows to hold a cover.
    let wide = with(c, json!({"width": 600}));
    let (timeline, _) =
        resolved(&json!({"elements": [wide, inset(a), inset(b)], "transitions": push}));
    let nodes = timeline.evaluate(FrameIndex(50)).scene.nodes;
    assert!(
        matches!(&nodes[..], [Node::Change(change)] if (change.part.width, change.part.height) == (600.0, 300.0))
    );
    let mut raised = joined("fade", &[filter(0.0, 4.0), bar("c", 0.0, 4.0)]);
    raised["transitions"][0]["z_index"] = 2.into();
    assert_eq!(drawn(&raised, 50), "c (a f > b f)");
}

#[test]
fn a_cover_keeps_its_place_on_the_canvas_inside_a_scaled_scene() {
    let shots = [shot("a", 0.0, 2.0), shot("b", 2.0, 2.0)];
    let fields =
        json!({"transitions": [{"type": "push_up", "duration": 1}], "scale": 50, "x": 400});
    let cover = with(bar("c", 0.0, 2.0), json!({"x": 300, "y": 400}));
    let body = json!({"elements": [cover, scene(fields, &shots)]});
    assert_eq!(drawn(&body, 50), "(a c > b)");
    // From the scene's layer through the side's to the cover's.
    let evaluated = resolved(&body).0.evaluate(FrameIndex(50));
    let layers = evaluated.all_layers();
    let [(scene, _), (side, _), _, (cover, _), ..] = layers[..] else {
        panic!("{layers:?}");
    };
    let out_of = |layer: &Layer, (x, y): (f64, f64)| {
        let inner = &layer.nested.as_ref().unwrap().scene;
        let area = layer.area;
        layer.transform.apply((
            area.x + x * area.width / f64::from(inner.width),
            area.y + y * area.height / f64::from(inner.height),
        ))
    };
    for (corner, expected) in [((0.0, 0.0), (255.0, 380.0)), (cover.size, (345.0, 420.0))] {
        let (x, y) = out_of(scene, out_of(side, cover.transform.apply(corner)));
        assert!((x - expected.0).hypot(y - expected.1) < 0.01, "{x}, {y}");
    }
}

#[test]
fn a_cover_outside_a_scene_stays_with_its_held_frame() {
    for (length, hold) in [(2.2, false), (5.0, true)] {
        let clip = media("video", json!({"id": "a", "out_point": 2, "hold": hold}));
        let held = |fields| {
            scene(
                with(json!({"duration": length}), fields),
                std::slice::from_ref(&clip),
            )
        };
        for (cover, expected) in [(bar("c", 0.0, 2.0), "a c"), (filter(0.0, 2.0), "a f")] {
            assert_eq!(
                drawn(&json!({"elements": [cover, held(json!({}))]}), 65),
                expected
            );
        }
        let body = json!({"elements": [filter(0.0, 2.0), held(json!({"scale": 90}))]});
        assert_eq!(drawn(&body, 65), "a f");
    }
}

#[test]
fn a_transition_that_uncovers_a_redaction_fails_and_frosted_glass_is_reported() {
    let blur = with(
        filter(0.0, 4.0),
        json!({"backdrop_pixelate": 0, "backdrop_blur": 9}),
    );
    let tinted = |element| with(element, json!({"fill": "#ffffff40"}));
    let strip = with(blur.clone(), json!({"width": null}));
    let next = with(filter(2.2, 1.8), json!({"id": "g"}));
    let leaving = with(
        filter(0.0, 2.0),
        json!({"motion": [{"type": "fade", "reversed": true}]}),
    );
    for (kind, overlays, expected) in [
        (
            "swirl",
            vec![filter(0.0, 4.0)],
            "redaction_uncovered [0] 45..75",
        ),
        (
            "push_left",
            vec![blur.clone()],
            "redaction_uncovered [0] 45..75",
        ),
        (
            "push_up",
            vec![strip.clone()],
            "redaction_uncovered [0] 45..75",
        ),
        (
            "push_left",
            vec![filter(0.0, 1.8)],
            "redaction_uncovered [0] 45..54",
        ),
        ("fade", vec![filter(1.0, 1.2)], ""),
        (
            "swirl",
            vec![tinted(filter(0.0, 4.0))],
            "backdrop_uncovered [0] 45..75",
        ),
        ("fade", vec![leaving], ""),
        (
            "push_left",
            vec![with(
                blur.clone(),
                json!({"border_width": 2, "border_color": "white"}),
            )],
            "",
        ),
        (
            "push_left",
            vec![with(
                blur.clone(),
                json!({"shadow_color": "black", "shadow_blur": 9}),
            )],
            "",
        ),
        ("push_left", vec![tinted(blur.clone())], ""),
        ("push_left", vec![strip.clone()], ""),
        ("swirl", vec![with(strip, json!({"height": null}))], ""),
        ("fade", vec![blur.clone()], ""),
        ("fade", vec![filter(0.0, 2.5)], ""),
        ("heart", vec![filter(1.0, 1.2), next], ""),
        ("push_left", vec![filter(0.0, 1.0)], ""),
        ("push_left", vec![filter(0.0, 2.0)], ""),
        (
            "push_left",
            vec![blur, z(inset(shot("i", 0.0, 4.0)), 1)],
            "",
        ),
    ] {
        check(&joined(kind, &overlays), expected);
    }
}

#[test]
fn a_redaction_in_an_isolated_scene_fails_if_its_footage_is_outside() {
    let fading = |elements: &[Value]| scene(json!({"motion": [{"type": "fade"}]}), elements);
    let (blur, clip) = (filter(0.0, 2.0), shot("a", 0.0, 2.0));
    let frosted =
        json!({"type": "box", "duration": 2, "width": 90, "height": 40, "backdrop_blur": 9});
    let narrow = with(shot("i", 0.0, 2.0), json!({"width": 80}));
    let glass = with(blur.clone(), json!({"fill": "#ffffff40"}));
    for (elements, expected) in [
        (vec![blur.clone()], "redaction_uncovered [0].[0] 0..60"),
        (vec![frosted], "redaction_uncovered [0].[0] 0..60"),
        (vec![glass], "field_without_effect [0].[0] 0..60"),
        (
            vec![blur.clone(), narrow],
            "field_without_effect [0].[0] 0..60",
        ),
        (vec![blur, inset(shot("i", 0.0, 2.0))], ""),
    ] {
        check(&json!({"elements": [fading(&elements), clip]}), expected);
    }
}

#[test]
fn only_the_frames_of_the_output_fail_it() {
    let body = joined("push_left", &[filter(0.0, 4.0)]);
    for (fields, fails) in [
        (json!({"window": {"to": 1.5}}), false),
        (json!({"window": {"from": 2.5}}), false),
        (json!({"window": {"from": 2.46}}), true),
        (json!({"output_format": "png"}), false),
        (
            json!({"output_format": "png", "encoding": {"at": 1.5}}),
            true,
        ),
        (json!({"output_format": "mp3"}), false),
    ] {
        let body = with(body.clone(), fields);
        assert_eq!(failure(&body).is_some(), fails, "{body}");
    }
}

#[test]
fn validation_rejects_what_does_not_depend_on_sources() {
    let pushed = joined("push_left", &[filter(0.0, 4.0)]);
    let (mp4, stated) = (
        json!({"source_url": "http://a/a.mp4"}),
        z(filter(0.0, 4.0), 0),
    );
    let (clip, wall) = (with(shot("a", 0.0, 4.0), mp4), shot("wall", 0.0, 4.0));
    for (body, expected) in [
        (
            pushed.clone(),
            Some(ViolationCode::Failure(
                framelane_composition::WarningCode::RedactionUncovered,
            )),
        ),
        (
            json!({"elements": [clip, stated]}),
            Some(ViolationCode::Failure(
                framelane_composition::WarningCode::FilterHidden,
            )),
        ),
        (with(pushed, json!({"window": {"to": 1}})), None),
        (
            json!({"elements": [media("video", json!({})), stated]}),
            None,
        ),
        (
            json!({"elements": [inset(clip), filter(0.0, 4.0), wall]}),
            None,
        ),
    ] {
        let validated = validate_request(&Json::new(body.clone()), &Limits::default()).unwrap();
        let validated = crate::with_layout_warnings(validated, &Lines);
        let codes = Vec::from_iter(
            validated
                .warnings
                .iter()
                .filter_map(|one| Some(one.violation()?.code)),
        );
        assert_eq!(codes, Vec::from_iter(expected), "{body}");
        assert!(
            expected.is_some()
                || validated
                    .warnings
                    .iter()
                    .all(|one| one.code != "element_hidden"),
            "{body}"
        );
    }
}
