//! No frame shows a marker under a cover. `FRAMELANE_CASES` sets the number of random compositions.

use framelane::composition::capabilities;
use framelane::render::Graph;
use serde_json::{Value, json};

use super::{frame, with};
use crate::random::Dice;
use crate::support::backends::each_backend;
use crate::support::golden::{Pixels, drawn, staged_at, staged_frames};

/// Codes by which the marker may change a pixel. A filter spreads it to about 20, and it has 255.
const TRACE: u8 = 48;

fn canvas(elements: &[Value], transitions: &[Value]) -> Value {
    json!({"width": 96, "height": 96, "frame_rate": 10, "elements": elements, "transitions": transitions})
}

/// A white marker that moves along the middle row of a black video; along the middle column if `index` is odd.
fn clip(index: u32, size: u32) -> Value {
    json!({"type": "video", "id": format!("clip{index}"), "source_url": "http://a/dot.mp4", "fit": "fill",
           "width": size, "height": size, "z_rotation": 90 * (index % 2), "morph_name": "clip"})
}

/// A strip over the path of that marker, for as long as the clip lasts.
fn cover(index: u32, size: u32, fields: &Value) -> Value {
    let id = format!("clip{index}");
    let (width, height) = if index.is_multiple_of(2) {
        (size, 24)
    } else {
        (24, size)
    };
    let strip =
        json!({"width": width, "height": height, "time": {"with": id}, "duration": {"of": id}});
    with(strip, fields)
}

fn kinds() -> [Value; 6] {
    [
        json!({"type": "shape", "shape": "rectangle", "backdrop_pixelate": 24}),
        json!({"type": "shape", "shape": "rectangle", "backdrop_blur": 12}),
        json!({"type": "box", "backdrop_blur": 12}),
        json!({"type": "shape", "shape": "rectangle", "fill": "navy", "z_index": 1}),
        json!({"type": "image", "source_url": "http://a/ramp.png", "fit": "fill", "z_index": 1}),
        json!({"type": "box", "background_color": "navy"}),
    ]
}

/// Paints the videos black, or leaves out all else.
fn edited(composition: &Value, paints: bool) -> Value {
    let mut edited = composition.clone();
    if let Some(elements) = edited.get_mut("elements").and_then(Value::as_array_mut) {
        elements.retain(|one| paints || one["type"] == "video" || one["type"] == "scene");
        for element in elements {
            *element = self::edited(element, paints);
        }
    } else if paints && edited["type"] == "video" {
        edited["color_overlay"] = json!("black");
    }
    edited
}

/// The frames in which the marker changes a pixel. `None`: the render fails.
fn leaks(composition: &Value) -> Option<Vec<usize>> {
    let pixels = |composition: &Value| {
        let frames = staged_frames(composition, None)?.into_iter();
        Some(frames.map(|(scene, pictures)| drawn(&scene, &pictures)))
    };
    let differs = |(marked, blank): &(Pixels, Pixels)| {
        let mut both = marked.bytes.iter().zip(&blank.bytes);
        both.any(|(marked, blank)| marked.abs_diff(*blank) > TRACE)
    };
    let frames = pixels(composition)?.zip(pixels(&edited(composition, true))?);
    let leaks = frames.enumerate().filter(|(_, pair)| differs(pair));
    Some(leaks.map(|(index, _)| index).collect())
}

/// Two clips of 0.4 s.
fn pair(size: u32) -> [Value; 2] {
    [0, 1].map(|index| {
        let timing = json!({"time": 0.4 * f64::from(index), "in_point": 0.7, "duration": 0.4});
        with(clip(index, size), &timing)
    })
}

#[test]
fn a_filter_that_is_listed_after_its_video_covers_it() {
    let [video, _] = pair(96);
    let body = canvas(&[video, cover(0, 96, &kinds()[0])], &[]);
    assert_eq!(leaks(&body), Some(Vec::new()));
    assert_eq!(leaks(&edited(&body, false)), Some(vec![0, 1, 2, 3]));
}

#[test]
fn covers_look_as_in_a_scene_with_their_clip() {
    for (name, kind) in [("cross_dissolve", 3), ("push_left", 0), ("cube", 1)] {
        let covers = [0, 1].map(|index| cover(index, 96, &kinds()[kind]));
        let clips = pair(96).map(|clip| with(clip, &json!({"source_url": "http://a/footage.mp4"})));
        let transitions = [json!({"type": name, "duration": 0.4, "handles": true})];
        let flat = canvas(&[covers.clone(), clips.clone()].concat(), &transitions);
        let scenes = covers.into_iter().zip(clips).map(|(cover, clip)| {
            json!({"type": "scene", "elements": [cover, with(clip, &json!({"time": 0}))]})
        });
        let nested = canvas(&Vec::from_iter(scenes), &transitions);
        for (index, (scene, pictures)) in (0..).zip(staged_frames(&flat, None).unwrap()) {
            let pixels = drawn(&scene, &pictures);
            assert!(
                pixels.bytes == frame(&nested, index).bytes,
                "{name}, frame {index}"
            );
            if index == 4 {
                let (in_scenes, their_pictures) = staged_at(&nested, index);
                each_backend(|backend| {
                    let mut draw = |scene, pictures| {
                        let graph = Graph::whole(scene, pictures);
                        Pixels::of(&backend.draw(&graph, pictures).unwrap()).bytes
                    };
                    let expected = draw(&in_scenes, &their_pictures);
                    assert!(draw(&scene, &pictures) == expected, "{name} on a backend");
                });
            }
        }
    }
}

fn pick<T: Clone>(dice: &mut Dice, options: &[T]) -> T {
    let index = dice.below(options.len().try_into().unwrap());
    options[usize::try_from(index).unwrap()].clone()
}

/// A composition, and whether it may fail: a filter outlasts its clip, or is isolated from it.
fn random(dice: &mut Dice, transitions: &[&str]) -> (Value, bool) {
    let (count, size) = (2 + dice.below(2), pick(dice, &[96, 96, 70]));
    let (is_in_scenes, has_ids) = (dice.chance(0.25), dice.chance(0.5));
    let (mut elements, mut joins, mut may_fail) = (Vec::new(), Vec::new(), false);
    let shot = |index| format!("{}{index}", if is_in_scenes { "scene" } else { "clip" });
    for index in 0..count {
        let (in_point, speed) = (dice.between(0.0, 0.8), pick(dice, &[0.5, 1.0, 1.0, 1.5]));
        let out_point = in_point + speed * dice.between(0.4, 0.7);
        let trim = json!({"in_point": in_point, "out_point": out_point, "speed": speed});
        let mut video = with(clip(index, size), &trim);
        if dice.chance(0.15) {
            video = with(video, &json!({"hold": true, "duration": 0.8}));
        }
        if is_in_scenes {
            video = json!({"type": "scene", "id": shot(index), "elements": [video]});
        }
        if index > 0 {
            let overlap = pick(dice, &[0.0, 0.0, -0.15]);
            video["time"] = json!({"after": shot(index - 1), "offset": overlap});
            let handles = pick(dice, &[None, Some(true), Some(false)]);
            let mut join =
                json!({"type": dice.next("transition", transitions), "handles": handles});
            join["duration"] = dice.between(0.2, 0.7).into();
            if has_ids {
                join = with(
                    join,
                    &json!({"from_id": shot(index - 1), "to_id": shot(index)}),
                );
            }
            joins.extend((has_ids || index == 1).then_some(join));
        }
        let kind = pick(dice, &[0, 0, 1, 2, 3, 3, 4, 5]);
        let mut cover = cover(index, size, &kinds()[kind]);
        if kind < 3 && dice.chance(0.2) {
            cover["duration"]["offset"] = dice.between(0.05, 0.5).into();
            may_fail = true;
        } else if kind < 3 && dice.chance(0.05) {
            cover = json!({"type": "scene", "time": 0, "z_index": 1, "motion": [{"type": "fade"}], "elements": [cover]});
            may_fail = true;
        }
        for element in [video, cover] {
            let position = dice.below((elements.len() + 1).try_into().unwrap());
            elements.insert(position.try_into().unwrap(), element);
        }
    }
    let dialect = pick(dice, &["native", "native", "hosted"]);
    let mut composition = with(canvas(&elements, &joins), &json!({"dialect": dialect}));
    for element in composition["elements"].as_array_mut().unwrap() {
        if element["id"] == "scene0" {
            element["time"] = 0.into();
        }
    }
    (composition, may_fail)
}

#[test]
fn no_frame_shows_a_marker_under_a_cover_that_spans_its_clip() {
    let cases = std::env::var("FRAMELANE_CASES").map_or(12, |cases| cases.parse().unwrap());
    let mut transitions = capabilities().transitions.supported;
    let mut dice = Dice::new(0x5eed_c0fe5);
    transitions.sort_by_cached_key(|_| dice.below(u32::MAX));
    let mut rendered = 0;
    for _ in 0..cases {
        let (composition, may_fail) = random(&mut dice, &transitions);
        match leaks(&composition) {
            Some(frames) => {
                assert!(frames.is_empty(), "frames {frames:?} of {composition}");
                rendered += 1;
            }
            None => assert!(may_fail, "{composition}"),
        }
    }
    assert!(2 * rendered > cases, "only {rendered} render");
}

/// The ways in which a cover can be with a clip that a morph would turn, move and resize.
#[derive(Clone, Copy)]
enum Arrangement {
    InScene,
    BothNamed,
    AboveScene,
    /// A filter that spans the cut.
    Throughout,
    InNamedBox,
    /// The clip's size is a percentage, and the cover's is not.
    InNamedScene,
}

fn morph(dice: &mut Dice, arrangement: Arrangement) -> Value {
    let mut elements = Vec::new();
    for index in 0..2 {
        let size = if index == 0 { 70 } else { 48 };
        let all = kinds();
        let kinds = match arrangement {
            Arrangement::Throughout => &all[..3],
            _ => &all[..],
        };
        let mut cover = with(
            cover(index, size, &pick(dice, kinds)),
            &json!({"z_index": 1}),
        );
        let timing = json!({"in_point": dice.between(0.3, 1.0), "duration": "end"});
        let mut video = with(clip(index, size), &timing);
        let holder = json!({"morph_name": "holder", "width": size, "height": size, "x": 36 + 30 * index, "duration": "end"});
        let inner = match arrangement {
            Arrangement::InScene => json!([cover, video]),
            Arrangement::BothNamed => json!([with(cover, &json!({"morph_name": "cover"})), video]),
            Arrangement::AboveScene | Arrangement::Throughout => {
                if matches!(arrangement, Arrangement::Throughout) {
                    cover = with(cover, &json!({"time": 0, "duration": 1.2}));
                }
                elements.push(cover);
                json!([video])
            }
            Arrangement::InNamedBox => {
                cover["position"] = json!("absolute");
                video["morph_name"] = pick(dice, &[Value::Null, json!("clip")]);
                json!([with(
                    holder,
                    &json!({"type": "box", "elements": [cover, video]})
                )])
            }
            Arrangement::InNamedScene => {
                video = with(
                    video,
                    &json!({"morph_name": null, "width": "100%", "height": "100%"}),
                );
                cover = with(cover, &json!({"x": size / 2, "y": size / 2}));
                json!([with(
                    holder,
                    &json!({"type": "scene", "elements": [cover, video]})
                )])
            }
        };
        elements.push(json!({"type": "scene", "duration": 0.6, "elements": inner}));
    }
    let easing = pick(dice, &["linear", "back_out", "cubic_in_out"]);
    let transition = json!({"type": "morph", "duration": dice.between(0.4, 0.8), "easing": easing});
    canvas(&elements, &[transition])
}

#[test]
fn no_morph_moves_a_marker_from_under_its_cover() {
    let cases = std::env::var("FRAMELANE_CASES").map_or(12, |cases| cases.parse().unwrap());
    let arrangements = [
        Arrangement::InScene,
        Arrangement::BothNamed,
        Arrangement::AboveScene,
        Arrangement::Throughout,
        Arrangement::InNamedBox,
        Arrangement::InNamedScene,
    ];
    let mut dice = Dice::new(0x5eed_3027);
    for arrangement in arrangements.into_iter().cycle().take(cases) {
        let composition = morph(&mut dice, arrangement);
        assert_eq!(leaks(&composition), Some(Vec::new()), "{composition}");
    }
}
