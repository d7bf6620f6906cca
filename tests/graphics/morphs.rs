//! The transition `morph` against compositions that state its formula's result, and the easing of transitions.

use serde_json::{Value, json};

use super::{canvas, frame, with};
use crate::support::golden::{Pixels, against_reference, drawn, staged_at};

/// Codes by which antialiasing may differ. An edge that is off by half a pixel differs by more.
const EDGE: u8 = 100;

/// What a frame shows at a progress.
type Formula = fn(f64) -> Value;

fn mix(from: f64, to: f64, progress: f64) -> f64 {
    from + (to - from) * progress
}

fn placed(element: Value, [x, y, width, height]: [f64; 4], fields: &Value) -> Value {
    let place = json!({"x": x, "y": y, "width": width, "height": height, "duration": "end"});
    with(with(element, &place), fields)
}

fn block(place: [f64; 4], fields: &Value) -> Value {
    let block = json!({"type": "shape", "shape": "rectangle", "fill": "white"});
    placed(block, place, fields)
}

/// Its quarters are red, green, blue and white.
fn photo(place: [f64; 4], fields: &Value) -> Value {
    let photo = json!({"type": "image", "source_url": "http://a/quad.png", "fit": "fill"});
    placed(photo, place, fields)
}

fn holder(kind: &str, place: [f64; 4], fields: &Value, elements: &[Value]) -> Value {
    placed(json!({"type": kind, "elements": elements}), place, fields)
}

fn named(name: &str) -> Value {
    json!({"morph_name": name})
}

fn named_with(fields: &Value) -> Value {
    with(named("a"), fields)
}

fn scene(elements: &Value) -> Value {
    json!({"type": "scene", "duration": 1, "elements": elements})
}

/// Two scenes of a second, whose transition takes the frames from 5 to 14.
fn joined(from: &Value, to: &Value, transition: &Value) -> Value {
    let transition = with(json!({"type": "morph", "duration": 1}), transition);
    let scenes = canvas(&[scene(from), scene(to)]);
    with(scenes, &json!({"transitions": [transition]}))
}

fn still(elements: &Value) -> Pixels {
    frame(&canvas(&[scene(elements)]), 0)
}

fn largest_difference(one: &Pixels, other: &Pixels) -> u8 {
    let both = one.bytes.iter().zip(&other.bytes);
    both.map(|(a, b)| a.abs_diff(*b)).max().unwrap()
}

/// The elements of two scenes, and what their morph shows.
fn cases() -> Vec<(&'static str, Value, Value, Formula)> {
    let plain = json!({});
    let row = |justify: &str, fields: &Value| {
        let child = json!({"type": "shape", "shape": "rectangle", "fill": "white", "width": 20, "height": 20, "morph_name": "a"});
        let fields = with(json!({"justify_content": justify}), fields);
        [child, fields]
    };
    let in_row = |x: f64, [child, fields]: [Value; 2]| {
        holder("box", [x, 50.0, 60.0, 20.0], &fields, &[child])
    };
    let card = |place: [f64; 4], corner: f64| {
        let child = |x: f64, fields: &Value| {
            let fields = with(json!({"position": "absolute"}), fields);
            block([x, 10.0, 10.0, 10.0], &fields)
        };
        let children = [child(10.0, &json!({})), child(corner, &named("b"))];
        let fields = named_with(&json!({"background_color": "blue"}));
        holder("box", place, &fields, &children)
    };
    let window = |place: [f64; 4], fields: &Value| {
        let half = photo(
            [0.0; 4],
            &json!({"x": "75%", "y": "50%", "width": "50%", "height": "100%"}),
        );
        let inner = json!({"type": "scene", "duration": "end", "background_color": "#0000fffe", "elements": [half]});
        holder("scene", place, fields, &[inner])
    };
    let bar = block([100.0, 50.0, 10.0, 100.0], &json!({"fill": "red"}));
    vec![
        (
            "place, size and corners",
            json!([block([30.0, 30.0, 40.0, 20.0], &named("a"))]),
            json!([block(
                [150.0, 50.0, 80.0, 80.0],
                &named_with(&json!({"border_radius": "50%"}))
            )]),
            |t| {
                let place = [
                    mix(30.0, 150.0, t),
                    mix(30.0, 50.0, t),
                    mix(40.0, 80.0, t),
                    mix(20.0, 80.0, t),
                ];
                json!([block(place, &json!({"border_radius": 40.0 * t}))])
            },
        ),
        (
            "the shorter way, and a flip that is no rotation",
            json!([photo(
                [60.0, 50.0, 60.0, 40.0],
                &named_with(&json!({"z_rotation": 160, "flip_horizontal": true}))
            )]),
            json!([photo(
                [140.0, 50.0, 60.0, 40.0],
                &named_with(&json!({"z_rotation": -140, "flip_horizontal": true}))
            )]),
            |t| {
                let fields = json!({"z_rotation": mix(160.0, 220.0, t), "flip_horizontal": true});
                json!([photo([mix(60.0, 140.0, t), 50.0, 60.0, 40.0], &fields)])
            },
        ),
        (
            "the transforms around it",
            json!([block([40.0, 50.0, 40.0, 20.0], &named("a"))]),
            json!([holder(
                "box",
                [150.0, 50.0, 40.0, 40.0],
                &json!({"scale": 200, "z_rotation": 90}),
                &[block(
                    [20.0, 10.0, 30.0, 10.0],
                    &named_with(&json!({"position": "absolute", "border_radius": 5}))
                )]
            )]),
            |t| {
                let fields = json!({"z_rotation": 90.0 * t, "border_radius": 10.0 * t});
                json!([block(
                    [mix(40.0, 170.0, t), 50.0, mix(40.0, 60.0, t), 20.0],
                    &fields
                )])
            },
        ),
        (
            "out of an isolated box",
            json!([in_row(40.0, row("start", &json!({"scale": 100.0001})))]),
            json!([in_row(160.0, row("end", &plain))]),
            |t| json!([block([mix(20.0, 180.0, t), 50.0, 20.0, 20.0], &json!({}))]),
        ),
        (
            "a box with a child, and with a paired one",
            json!([card([30.0, 20.0, 60.0, 40.0], 30.0)]),
            json!([card([140.0, 60.0, 100.0, 60.0], 90.0)]),
            |t| {
                let place = [
                    mix(30.0, 140.0, t),
                    mix(20.0, 60.0, t),
                    mix(60.0, 100.0, t),
                    mix(40.0, 60.0, t),
                ];
                let child = |x: f64| block([x, 10.0 + 30.0 * t, 10.0, 10.0], &json!({}));
                json!([
                    child(10.0 + 90.0 * t),
                    child(mix(30.0, 180.0, t)),
                    block(place, &json!({"fill": "blue"}))
                ])
            },
        ),
        (
            "a scene, whose percentages follow",
            json!([window([100.0, 50.0, 200.0, 100.0], &named("a"))]),
            json!([window([160.0, 70.0, 40.0, 40.0], &named("a"))]),
            |t| {
                let [x, y, width, height] = [
                    mix(100.0, 160.0, t),
                    mix(50.0, 70.0, t),
                    mix(200.0, 40.0, t),
                    mix(100.0, 40.0, t),
                ];
                let half = photo([x + width / 4.0, y, width / 2.0, height], &json!({}));
                json!([half, block([x, y, width, height], &json!({"fill": "blue"}))])
            },
        ),
        (
            "keyframes, which hold outside their scene",
            json!([block(
                [20.0; 4],
                &named_with(
                    &json!({"keyframes": {"y": [{"time": 0, "value": 0}, {"time": 1, "value": 100}]}})
                )
            )]),
            json!([block([180.0, 20.0, 20.0, 20.0], &named("a"))]),
            |t| {
                let y = (50.0 + 100.0 * t).min(90.0);
                json!([block(
                    [mix(20.0, 180.0, t), mix(y, 20.0, t), 20.0, 20.0],
                    &json!({})
                )])
            },
        ),
        (
            "equal names in their order, below what is above them",
            json!([
                bar,
                block([20.0; 4], &named("a")),
                block([20.0, 80.0, 20.0, 20.0], &named("a"))
            ]),
            json!([
                bar,
                block([180.0, 20.0, 20.0, 20.0], &named("a")),
                block([120.0, 80.0, 20.0, 20.0], &named("a"))
            ]),
            |t| {
                let square = |to: f64, y: f64| block([mix(20.0, to, t), y, 20.0, 20.0], &json!({}));
                let bar = block([100.0, 50.0, 10.0, 100.0], &json!({"fill": "red"}));
                json!([bar, square(180.0, 20.0), square(120.0, 80.0)])
            },
        ),
        (
            "from off the canvas",
            json!([photo([-40.0, 50.0, 40.0, 40.0], &named("a"))]),
            json!([photo([160.0, 50.0, 40.0, 40.0], &named("a"))]),
            |t| json!([photo([mix(-40.0, 160.0, t), 50.0, 40.0, 40.0], &json!({}))]),
        ),
    ]
}

#[test]
fn both_sides_of_a_pair_take_the_interpolated_pose() {
    for (name, from, to, formula) in cases() {
        let morph = joined(&from, &to, &json!({}));
        for (index, progress) in [(7, 0.2), (10, 0.5), (13, 0.8)] {
            let (scene, pictures) = staged_at(&morph, index);
            let pixels = drawn(&scene, &pictures);
            let difference = largest_difference(&pixels, &still(&formula(progress)));
            assert!(difference <= EDGE, "{name}, frame {index}: {difference}");
            if index == 10 {
                against_reference("morph", &scene, &pictures, &pixels);
            }
        }
    }
}

#[test]
fn the_first_and_the_last_frame_are_the_scenes_own() {
    for (name, from, to, _) in cases() {
        let cut = canvas(&[scene(&from), scene(&to)]);
        let morph = joined(&from, &to, &json!({}));
        for index in [5, 15] {
            let difference = largest_difference(&frame(&morph, index), &frame(&cut, index));
            assert!(difference <= 1, "{name}, frame {index}: {difference}");
        }
    }
}

#[test]
fn a_pose_overshoots_but_the_mix_does_not() {
    let sides = [(40.0, "red"), (140.0, "lime")].map(|(x, fill)| {
        json!([block(
            [x, 50.0, 20.0, 20.0],
            &named_with(&json!({"fill": fill}))
        )])
    });
    let morph = joined(&sides[0], &sides[1], &json!({"easing": "back_out"}));
    // Penner's formula at 0.6.
    let progress = 1.0 - 2.701_58 * 0.4_f64.powi(3) + 1.701_58 * 0.4_f64.powi(2);
    let beyond = block(
        [mix(40.0, 140.0, progress), 50.0, 20.0, 20.0],
        &json!({"fill": "lime"}),
    );
    let pixels = frame(&morph, 11);
    // A resting shape's edges are exact to an eighth of a pixel.
    assert!(largest_difference(&pixels, &still(&json!([beyond]))) <= 32);
    pixels.is(155, 50, [0, 255, 0]);
}

#[test]
fn texts_share_the_centre_of_their_lines_and_their_font_size() {
    let text = |size: f64, fields: &Value| {
        let text = json!({"type": "text", "text": "HH", "font_size": size, "duration": "end"});
        with(text, fields)
    };
    let in_corner = json!({"text_align": "left", "vertical_align": "top", "x": 110, "y": 55, "width": 200, "height": 100});
    let small = json!([text(20.0, &named_with(&in_corner))]);
    let large = json!([text(60.0, &named_with(&json!({"x": 140, "y": 60})))]);
    let shape = json!([block(
        [140.0, 60.0, 8.0, 8.0],
        &named_with(&json!({"fill": "black"}))
    )]);
    let [start, end] = [&small, &large].map(|elements| still(elements).ink().map(f64::from));
    let centre = |ink: [f64; 4]| [ink[0].midpoint(ink[2]), ink[1].midpoint(ink[3])];
    let [x, y] = [0, 1].map(|axis| centre(end)[axis] - centre(start)[axis]);
    let moved = [start[0] + x, start[1] + y, start[2] + x, start[3] + y];
    // With another type, it keeps its size.
    for (partner, end) in [(&large, end), (&shape, moved)] {
        let morph = joined(&small, partner, &json!({}));
        for (index, progress) in [(7, 0.2), (10, 0.5), (12, 0.7)] {
            let ink = frame(&morph, index).ink();
            let is_near =
                |n: usize| (f64::from(ink[n]) - mix(start[n], end[n], progress)).abs() <= 1.5;
            assert!(
                (0..4).all(is_near),
                "frame {index}: {ink:?}, from {start:?} to {end:?}"
            );
        }
    }
    // The smaller text is shown at twice its size, and its raster is not enlarged for that.
    let (middle, _) = staged_at(&joined(&small, &large, &json!({})), 10);
    let outgoing = middle.layers().next().unwrap().nested.as_ref().unwrap();
    let layer = outgoing.scene.layers().next().unwrap();
    assert_eq!([layer.transform.a, layer.detail], [2.0; 2]);
}

#[test]
fn what_cannot_be_paired_only_dissolves() {
    let place = [40.0, 50.0, 40.0, 40.0];
    let own = |fields: Value| photo(place, &named_with(&fields));
    let skewed = holder(
        "scene",
        [100.0, 50.0, 200.0, 100.0],
        &json!({"x_scale": 50}),
        &[own(json!({"z_rotation": 30}))],
    );
    for from in [
        json!([own(json!({"morph_name": "b"}))]),
        json!([own(json!({"duration": 0.8}))]),
        json!([own(json!({"y_rotation": 30}))]),
        json!([skewed]),
        json!([
            own(json!({"mask": "mask"})),
            block(place, &json!({"id": "mask", "width": 20}))
        ]),
        json!([block([40.0, 50.0, 10.0, 10.0], &json!({})), own(json!({}))]),
    ] {
        let to = json!([photo([160.0, 50.0, 40.0, 40.0], &named("a"))]);
        let [morph, dissolve] = ["morph", "cross_dissolve"]
            .map(|kind| frame(&joined(&from, &to, &json!({"type": kind})), 7));
        assert!(morph.bytes == dissolve.bytes, "{from}");
    }
}

#[test]
fn a_clip_plays_through_a_morph() {
    let clip = |in_point: f64, x: f64| {
        let clip = json!({"type": "video", "source_url": "http://a/dot.mp4", "in_point": in_point});
        json!([placed(clip, [x, 50.0, 96.0, 96.0], &named("a"))])
    };
    let morph = joined(&clip(0.0, 50.0), &clip(1.0, 150.0), &json!({}));
    for (index, x) in [(7, 70.0), (13, 130.0)] {
        let alone = canvas(&[with(scene(&clip(0.0, x)), &json!({"duration": 2}))]);
        let difference = largest_difference(&frame(&morph, index), &frame(&alone, index));
        assert!(difference <= 2, "frame {index}: {difference}");
    }
}

#[test]
fn an_easing_replaces_the_curve_of_a_transition() {
    let sides = ["black", "white"]
        .map(|fill| json!([block([100.0, 50.0, 200.0, 100.0], &json!({"fill": fill}))]));
    // The share of white at a progress of 0.2 and of 0.6.
    for (kind, easing, shares) in [
        ("cross_dissolve", "quad_in", [0.04, 0.36]),
        ("cross_dissolve", "back_in", [0.0, 0.0]),
        ("morph", "quad_in", [0.04, 0.36]),
        ("push_left", "linear", [0.2, 0.6]),
        ("push_left", "back_out", [0.7058, 1.0]),
        ("slide_up", "quad_in", [0.04, 0.36]),
        ("whip_left", "linear", [0.2, 0.6]),
        ("box_wipe", "linear", [0.04, 0.36]),
    ] {
        let eased = joined(
            &sides[0],
            &sides[1],
            &json!({"type": kind, "easing": easing}),
        );
        for (index, share) in [7, 11].into_iter().zip(shares) {
            let white = frame(&eased, index).mean(0) / 255.0;
            assert!(
                (white - share).abs() < 0.01,
                "{kind}, {easing}, frame {index}: {white}"
            );
        }
    }
}
