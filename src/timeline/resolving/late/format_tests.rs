//! The formats and source times of any upload.

use serde_json::{Value, json};

use super::tests::{clip, resolved, span, validated};
use crate::FrameTable;
use crate::testing::{frames, picture, video};
use crate::tests::scene_tests::with;

fn rate_of(table: FrameTable, elements: &[Value]) -> f64 {
    let body = json!({"format_source": "clip", "elements": elements});
    let rate = resolved(&body, vec![video(90, 160, table)])
        .unwrap()
        .0
        .composition
        .frame_rate;
    (f64::from(rate.numerator()) / f64::from(rate.denominator())).round()
}

#[test]
fn a_low_rate_is_multiplied_for_what_changes_between_its_frames() {
    let words = json!({"word_animation": {"style": "color", "words": [{"text": "a", "start": 0.2, "end": 0.5}]}});
    for (source_rate, trim, text, expected) in [
        (1, json!({"in_point": 2}), json!({}), 1.0),
        (1, json!({"out_point": 2.4}), json!({}), 24.0),
        (1, json!({}), words.clone(), 24.0),
        (5, json!({}), json!({"motion": [{"type": "fade"}]}), 25.0),
        (10, json!({}), words, 10.0),
    ] {
        let elements = [
            clip("video", trim),
            with(
                json!({"type": "text", "text": "a", "duration": "end"}),
                text,
            ),
        ];
        assert_eq!(
            rate_of(frames(0, source_rate, 100), &elements),
            expected,
            "{elements:?}"
        );
    }
}

#[test]
fn a_variable_source_gets_the_standard_rate_of_its_motion() {
    for (steps, expected) in [
        ([vec![500; 60], vec![33; 20]].concat(), 30.0),
        (vec![32, 32, 32, 32, 32, 32, 32, 32, 32, 48], 30.0),
        (vec![34, 35, 35, 34, 24, 45], 30.0),
        (vec![17, 17, 18, 12, 22], 60.0),
        (vec![34, 46, 40], 25.0),
    ] {
        let times = Vec::from_iter(
            steps
                .repeat(20)
                .into_iter()
                .scan(0, |time, step| Some(std::mem::replace(time, *time + step))),
        );
        let table = FrameTable::new(1000, 1, &times, 0);
        assert_eq!(
            rate_of(table, &[clip("video", json!({}))]),
            expected,
            "{steps:?}"
        );
    }
}

#[test]
fn a_percentage_is_a_share_of_the_source() {
    let source = || vec![video(16, 16, frames(0, 10, 200))];
    let body = |fields| json!({"elements": [clip("video", fields)]});
    for (fields, seconds, first_frame) in [
        (json!({"in_point": "25%", "out_point": "40%"}), 3.0, 50),
        (json!({"in_point": 18, "out_point": "100%"}), 2.0, 180),
        (json!({"in_point": "50%", "duration": 1}), 1.0, 100),
        (
            json!({"in_point": "90%", "duration": 4, "fit_speed": {}}),
            4.0,
            180,
        ),
        (json!({"freeze_at": "100%", "duration": 1}), 1.0, 199),
    ] {
        let body = body(fields);
        let (timeline, _) = resolved(&body, source()).unwrap();
        assert_eq!(span(&timeline, 0), [0.0, seconds], "{body}");
        let shown = timeline.evaluate(framelane_types::FrameIndex(0));
        let content = &shown.scene.layers().last().unwrap().content;
        assert!(
            matches!(content, crate::scene::Content::Video { frame, .. } if *frame == first_frame),
            "{body}"
        );
        let request = validated(&body);
        let reader = request.late.unwrap().for_range_reads(request.composition);
        assert_eq!(crate::plan::excerpt(&reader, |_| true), None, "{body}");
    }
    let error = resolved(&body(json!({"in_point": "50%", "out_point": 3})), source()).unwrap_err();
    assert!(error.starts_with("elements[0].in_point: "), "{error}");
    let photo = json!({"elements": [clip("media", json!({"in_point": "50%", "duration": 1}))]});
    assert_eq!(
        resolved(&photo, vec![picture(16, 16)]).unwrap().0.frames,
        30
    );
}

#[test]
fn a_faster_clip_raises_a_low_rate_and_otherwise_warns() {
    for (first, second, given, rate, warnings) in [
        (1, 30, None, 30, 0),
        (1, 12, None, 24, 0),
        (16, 30, None, 16, 1),
        (15, 30, None, 15, 1),
        (24, 30, None, 24, 1),
        (30, 60, None, 30, 0),
        (30, 24, None, 30, 0),
        (16, 30, Some(16), 16, 0),
    ] {
        let body = json!({"format_source": "clip", "frame_rate": given, "elements": [clip("video", json!({})),
            {"type": "video", "source_url": "https://a.example/b", "time": {"after": "clip"}}]});
        let sources = [first, second].map(|rate| video(160, 90, frames(0, rate, 60)));
        let (timeline, _) = resolved(&body, sources.into()).unwrap();
        let dropped = crate::dropped_frames(&validated(&body).late.unwrap(), &timeline);
        let found = (timeline.composition.frame_rate.numerator(), dropped.len());
        assert_eq!(found, (rate, warnings), "{first} and {second} fps");
    }
}
