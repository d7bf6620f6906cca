use std::collections::BTreeMap;

use framelane_composition::{Json, Limits, validate};
use framelane_types::FrameIndex;
use serde_json::{Value, json};

use super::yunet::{Grid, faces};
use super::*;
use crate::testing::{frames, picture, try_resolve, video};

fn face(x: f64, height: f64) -> Face {
    Face {
        centre: [x, 0.3],
        size: [height * 0.45, height],
        score: 0.9,
    }
}

/// `shade` and `detect` take the number of a frame, of which there are 30 a second for 30 s.
fn analysis(
    section: i64,
    shade: impl Fn(i64) -> u8,
    detect: impl Fn(f64) -> Vec<Face>,
) -> Analysis {
    let (from, to) = Section(section).reads();
    let frames = (0..900).map(|frame| (frame * SECOND / 30, vec![shade(frame)], frame));
    let frames = frames.filter(|(time, ..)| (from..to).contains(time));
    scan(Section(section), frames, |frame| {
        Ok::<_, ()>(detect(*frame as f64))
    })
    .unwrap()
}

fn request(fields: &Value) -> Value {
    let mut element = json!({"type": "video", "source_url": "http://a.example/a", "focus": "face"});
    element
        .as_object_mut()
        .unwrap()
        .extend(fields.as_object().unwrap().clone());
    json!({"width": 90, "height": 160, "elements": [element]})
}

/// The centre of a 9:16 crop in each frame, the sections in use, and the warnings. The source has a cut at frame 600.
fn reframed(fields: &Value, detect: impl Fn(f64) -> Vec<Face>) -> (Vec<f64>, Vec<i64>, String) {
    let (mut timeline, _) =
        try_resolve(&request(fields), vec![video(640, 360, frames(0, 30, 900))]).unwrap();
    let sections = timeline.reframe(0, &BTreeMap::new(), &mut Vec::new(), || ());
    let shade = |frame| if frame < 600 { 0 } else { 99 };
    let analysed = sections
        .iter()
        .map(|section| (*section, analysis(section.0, shade, &detect).samples));
    let mut warnings = Vec::new();
    assert!(
        timeline
            .reframe(0, &analysed.collect(), &mut warnings, || ())
            .is_empty()
    );
    let centres = (0..timeline.frames).map(|frame| {
        let scene = timeline.evaluate(FrameIndex(frame)).scene;
        let layer = scene.layers().next().unwrap();
        layer.part.x + layer.part.width * (layer.size.0 / 2.0 - layer.area.x) / layer.area.width
    });
    (
        centres.collect(),
        sections.iter().map(|section| section.0).collect(),
        warnings.into_iter().map(|warning| warning.code).collect(),
    )
}

fn jumps(centres: &[f64]) -> Vec<usize> {
    (1..centres.len())
        .filter(|frame| (centres[*frame] - centres[frame - 1]).abs() > 0.03)
        .collect()
}

#[test]
fn the_models_output_becomes_faces_without_duplicates() {
    let mut classes = [0.0; 400];
    let mut boxes = [[0.5, 0.5, 0.0, std::f32::consts::LN_2]; 400];
    // A face, the same in the next cell, a weak one, one in the padding, and one that is not a number.
    for (cell, class) in [(42, 0.81), (43, 0.7), (50, 0.3), (390, 1.0), (60, f32::NAN)] {
        classes[cell] = class;
    }
    boxes[43][0] = -0.4;
    let grid = Grid {
        stride: 32,
        classes: &classes,
        objects: &[1.0; 400],
        boxes: &boxes,
    };
    assert_eq!(
        faces(&[grid], [640, 320]),
        [Face {
            centre: [0.125, 0.25],
            size: [0.05, 0.2],
            score: 0.9
        }]
    );
}

#[test]
fn cuts_are_found_but_not_flashes_or_motion() {
    type Shade = fn(i64) -> i64;
    let cases: [(&str, Shade, &[i64]); 5] = [
        (
            "cuts",
            |n| 40 * (i64::from(n >= 86) + i64::from(n >= 300) + i64::from(n >= 304)),
            &[86, 300, 304],
        ),
        ("flash", |n| 200 * i64::from(n == 50 || n == 51), &[]),
        ("fade", |n| (n * 12).min(240), &[]),
        (
            "repeated frames",
            |n| (n / 2 * 12 + 12).min(240) * i64::from(n > 0),
            &[],
        ),
        ("noise", |n| n % 5, &[]),
    ];
    for (name, shade, expected) in cases {
        let shade = |frame| u8::try_from(shade(frame)).unwrap();
        let samples = [0, 1]
            .map(|section| analysis(section, shade, |_| Vec::new()).samples)
            .concat();
        let frame = |sample: &Sample| (sample.time + 1) * 30 / SECOND;
        let cuts = samples.array_windows().filter(|[_, next]| next.is_cut);
        assert!(
            cuts.clone()
                .all(|[last, first]| frame(last) + 1 == frame(first)),
            "{name}"
        );
        assert_eq!(
            Vec::from_iter(cuts.map(|[_, first]| frame(first))),
            expected,
            "{name}"
        );
        assert!((100..=106).contains(&samples.len()), "{name}");
    }
}

#[test]
fn the_camera_holds_on_one_person() {
    type Detect = fn(f64) -> Vec<Face>;
    fn unless(is_lost: bool, face: Face) -> Vec<Face> {
        Vec::from_iter((!is_lost).then_some(face))
    }
    let two: Detect = |_| vec![face(0.75, 0.15), face(0.3, 0.2)];
    let cases: [(&str, Detect, Value, f64); 7] = [
        (
            "jitter",
            |n| vec![face(0.3 + 0.03 * libm::sin(n), 0.2)],
            json!({}),
            0.3,
        ),
        (
            "lost",
            |n| unless(n % 150.0 < 90.0, face(0.3, 0.2)),
            json!({}),
            0.3,
        ),
        ("two people", two, json!({}), 0.3),
        ("cropped", two, json!({"crop_left": 0.5}), 0.75),
        (
            "turned away",
            |n| {
                [
                    unless((99.0..180.0).contains(&n), face(0.3, 0.25)),
                    vec![face(0.75, 0.15)],
                ]
                .concat()
            },
            json!({}),
            0.3,
        ),
        (
            "passer-by",
            |n| {
                [
                    unless((114.0..126.0).contains(&n), face(0.3, 0.2)),
                    vec![face(n / 60.0 - 1.7, 0.27)],
                ]
                .concat()
            },
            json!({}),
            0.3,
        ),
        (
            "at the edge",
            |n| vec![face(0.02 + n / 4000.0, 0.2)],
            json!({}),
            0.158,
        ),
    ];
    for (name, detect, mut fields, expected) in cases {
        fields["duration"] = 15.into();
        let (centres, sections, warnings) = reframed(&fields, detect);
        assert!(
            centres.iter().all(|centre| *centre == centres[0]),
            "{name}: {centres:.2?}"
        );
        assert!(
            (centres[0] - expected).abs() < 0.01,
            "{name}: {}",
            centres[0]
        );
        assert_eq!((sections, &*warnings), (vec![0, 1], ""), "{name}");
    }
}

#[test]
fn a_larger_face_that_crosses_the_frame_is_never_the_subject() {
    const ASPECT: f64 = 16.0 / 9.0;
    let subject = face(0.25, 0.2);
    // The passer-by enters at `edge` at the time `start`, and hides the subject within `reach`.
    let check = |height: f64, edge: f64, start: f64, reach: f64| {
        let detect = |sample: i32| {
            let progress = (f64::from(sample) / 5.0 - start) / 1.5;
            let x = (edge - progress).abs();
            if !(0.0..1.0).contains(&progress) {
                vec![subject]
            } else if (x - subject.centre[0]).abs() < reach {
                vec![face(x, height)]
            } else {
                vec![face(x, height), subject]
            }
        };
        for length in [15, 30] {
            let samples = Vec::from_iter((0..length).map(detect));
            let chosen = tracks::subject(&tracks::people(&samples, ASPECT), samples.len(), ASPECT);
            let mut followed = Vec::from_iter(chosen.into_iter().flatten());
            followed.dedup();
            assert_eq!(
                followed,
                [subject],
                "{height} {edge} {start} {reach} {length}"
            );
        }
    };
    for height in [0.25, 0.3, 0.45] {
        for edge in [0.0, 1.0] {
            for start in [0.61, 0.67, 0.74] {
                for reach in [0.0, 0.1, 0.2] {
                    check(height, edge, start, reach);
                }
            }
        }
    }
}

#[test]
fn the_camera_moves_smoothly_and_jumps_only_at_cuts() {
    let x = |n: f64| {
        if n < 600.0 {
            0.25 + 0.5 * ((n - 240.0) / 90.0).clamp(0.0, 1.0)
        } else {
            0.4
        }
    };
    let walker = |n| vec![face(x(n), 0.2)];
    let (centres, ..) = reframed(&json!({}), walker);
    assert_eq!(jumps(&centres), [600]);
    assert!(
        centres
            .iter()
            .zip(0..)
            .all(|(centre, frame)| (centre - x(frame.into())).abs() < 0.06)
    );
    assert!(
        centres[..150]
            .iter()
            .all(|centre| (centre - 0.25).abs() < 1e-6)
    );
    assert!(
        centres[..600]
            .array_windows()
            .all(|[a, b, c]| (a + c - 2.0 * b).abs() < 0.001)
    );
    for (fields, expected, sections) in [
        (
            json!({"in_point": 18, "duration": 4, "zoom": 200}),
            vec![60],
            vec![1, 2],
        ),
        (json!({"in_point": 12, "speed": 4}), vec![60], vec![1, 2]),
        (
            json!({"in_point": 19, "out_point": 21, "loop": true, "duration": 4}),
            vec![30, 60, 90],
            vec![1, 2],
        ),
        (
            json!({"keep": [{"start": 1, "end": 2}, {"start": 4, "end": 5}, {"start": 25, "end": 26}]}),
            vec![60],
            vec![0, 2],
        ),
        (json!({"freeze_at": 25.1, "duration": 1}), vec![], vec![2]),
    ] {
        let (centres, used, _) = reframed(&fields, walker);
        assert_eq!((jumps(&centres), used), (expected, sections), "{fields}");
        assert!((centres[centres.len() - 1] - 0.4).abs() < 1e-6, "{fields}");
    }
    // A cut that was missed becomes a pan.
    let (centres, ..) = reframed(&json!({"duration": 10}), |n| {
        vec![face(if n < 180.0 { 0.2 } else { 0.8 }, 0.2)]
    });
    assert!(
        jumps(&centres).is_empty() && centres[150] < 0.25 && centres[210] > 0.75,
        "{centres:.2?}"
    );
}

#[test]
fn without_a_face_the_crop_is_centred() {
    // An uncertain face throughout, and a false detection in one frame.
    let ghosts = |n| {
        vec![
            Face {
                score: 0.7,
                ..face(0.2, 0.3)
            },
            face(if n == 30.0 { 0.8 } else { 2.0 }, 0.2),
        ]
    };
    let (centres, _, warnings) = reframed(&json!({"duration": 5}), ghosts);
    assert!(centres.iter().all(|centre| (centre - 0.5).abs() < 1e-6));
    assert_eq!(warnings, "no_faces");
    let (centres, _, warnings) = reframed(&json!({"in_point": 19}), |n| {
        Vec::from_iter((n < 600.0).then_some(face(0.3, 0.2)))
    });
    assert_eq!(
        format!("{:.2} {:.2}{warnings}", centres[29], centres[30]),
        "0.30 0.50"
    );
}

const VERSION_1: &str = r#"{"section":0,"samples":[{"time":0,"is_cut":false,"faces":[{"centre":[0.25,0.3],"size":[0.1,0.2],"score":0.9}]}]}"#;

#[test]
fn stored_analyses_keep_their_format() {
    let versions = [VERSION_1, include_str!("analysis_v2.json").trim_end()];
    for json in versions {
        let stored: Analysis = serde_json::from_str(json).unwrap();
        assert_eq!(serde_json::to_string(&stored).unwrap(), json);
    }
    let gradient = (0..36).flat_map(|y| (0..64).map(move |x| x + 4 * y));
    let frames = [(0, gradient.collect(), ())].into_iter();
    let current = scan(Section(0), frames, |()| Ok::<_, ()>(vec![face(0.25, 0.5)]));
    assert_eq!(
        serde_json::to_string(&current.unwrap()).unwrap(),
        versions[Analysis::VERSION as usize - 1]
    );
}

#[test]
fn an_image_covers_its_box_around_the_stored_face() {
    let stored: Analysis = serde_json::from_str(VERSION_1).unwrap();
    let (mut timeline, _) = try_resolve(
        &request(&json!({"type": "image", "duration": 1})),
        vec![picture(400, 160)],
    )
    .unwrap();
    timeline.reframe(
        0,
        &[(stored.section, stored.samples)].into(),
        &mut Vec::new(),
        || (),
    );
    assert_eq!(
        timeline
            .evaluate(FrameIndex(0))
            .scene
            .layers()
            .next()
            .unwrap()
            .area
            .x,
        -55.0
    );
}

#[test]
fn a_ken_burns_zoom_keeps_a_head_at_the_edge_in_view() {
    let fields = json!({"type": "image", "duration": 1, "motion": [{"type": "ken_burns_in", "amount": 100}]});
    let (mut timeline, _) = try_resolve(&request(&fields), vec![picture(90, 160)]).unwrap();
    let faces = vec![Face {
        centre: [0.5, 0.15],
        ..face(0.5, 0.2)
    }];
    let samples = vec![Sample {
        time: 0,
        is_cut: false,
        faces,
        luma: String::new(),
    }];
    timeline.reframe(0, &[(Section(0), samples)].into(), &mut Vec::new(), || ());
    let camera = timeline
        .evaluate(FrameIndex(29))
        .scene
        .layers()
        .next()
        .unwrap()
        .camera;
    let top = 0.5 + camera.pan.1 - 0.5 / camera.zoom;
    assert!(camera.zoom > 1.9 && top.abs() < 1e-9, "{camera:?}");
}

#[test]
fn a_face_that_only_the_wide_end_of_a_ken_burns_zoom_cuts_is_framed() {
    let fields = json!({"duration": 1, "motion": [{"type": "ken_burns_in", "amount": 25}]});
    let (centres, ..) = reframed(&fields, |_| vec![face(0.42, 0.11), face(0.58, 0.1)]);
    assert!((centres[0] - 0.5).abs() < 0.01, "{centres:.2?}");
}

#[test]
fn a_remote_excerpt_has_whole_sections() {
    let (timeline, _) = try_resolve(
        &request(&json!({"in_point": 14, "duration": 1})),
        vec![video(2, 2, frames(0, 30, 900))],
    )
    .unwrap();
    assert_eq!(
        crate::plan::render_excerpt(&timeline.composition, |_| true),
        Some(vec![Section(1).reads()])
    );
}

#[test]
fn face_is_rejected_where_it_cannot_apply() {
    let keyframes = json!({"keyframes": {"focus": [{"time": 0, "value": {"x": 0}}]}});
    let scene = json!({"elements": [{"type": "scene", "duration": 1, "focus": "face"}]});
    for body in [
        scene,
        request(&keyframes),
        request(&json!({"focus": "faces"})),
    ] {
        let violations = validate(
            &Json::parse(body.to_string().as_bytes()).unwrap(),
            &Limits::default(),
        )
        .unwrap_err();
        assert_eq!(violations[0].path, "elements[0].focus", "{body}");
    }
}
