//! Where sound lies on the sample grid.

use serde_json::{Value, json};

use super::*;
use crate::testing::{frames, sound, timeline, try_resolve, video, with_sound};

fn audio(fields: &Value) -> Value {
    let mut element = json!({"type": "audio", "source_url": "https://a.example/m.mp3"});
    for (name, value) in fields.as_object().expect("fields") {
        element[name] = value.clone();
    }
    element
}

fn mix(body: &Value, seconds: i64) -> Option<MixPlan> {
    try_resolve(body, vec![sound(seconds)])
        .expect("a test's source")
        .0
        .mix()
}

#[test]
fn edges_are_rounded_once_to_the_nearest_sample() {
    let body = json!({"duration": 10, "elements": [audio(&json!({
        "time": 0.1234567, "in_point": 1.00001, "out_point": 3.5, "volume": 50,
        "fade_in_duration": 0.25, "fade_out_duration": 0.5
    }))]});
    let plan = mix(&body, 60).expect("sound");
    assert_eq!((plan.samples, plan.kbps), (480_000, 192));
    let clip = &plan.clips[0];
    // 0.1234567 × 48000 = 5925.92; the end is 0.1234567 + 2.49999 = 2.6234467 s, 125925.44.
    assert_eq!((clip.start, clip.length), (5926, 125_925 - 5926));
    // 1.00001 × 48000 = 48000.48.
    assert_eq!(clip.source_start, 48_000);
    assert_eq!(
        (clip.gain, clip.fade_in, clip.fade_out),
        (0.5, 12_000, 24_000)
    );
}

#[test]
fn the_number_of_samples_follows_from_the_frames() {
    for (duration, rate, samples) in [
        (json!(10), json!(30), 480_000),
        // 300 frames of 1001/30000 s.
        (json!(10.01), json!(29.97), 480_480),
        // 0.01 s is no whole frame: one frame of 1/30 s.
        (json!(0.01), json!(30), 1600),
        (json!(1), json!("24000/1001"), 48_048),
    ] {
        let body =
            json!({"duration": duration, "frame_rate": rate, "elements": [audio(&json!({}))]});
        assert_eq!(mix(&body, 60).expect("sound").samples, samples, "{body}");
    }
}

#[test]
fn sound_alone_is_as_long_as_it_is_asked_for() {
    let body = json!({"duration": 1.51, "output_format": "wav", "elements": [audio(&json!({}))]});
    assert_eq!(mix(&body, 60).expect("sound").samples, 72_480);
}

#[test]
fn audio_longer_than_the_output_fades_out_at_its_end() {
    let cut = |fields: Value| {
        let body = json!({"duration": 2, "elements": [audio(&fields)]});
        mix(&body, 60).expect("sound").clips.remove(0)
    };
    let plain = cut(json!({"out_point": 5}));
    assert_eq!((plain.length, plain.fade_out), (96_000, 240));
    // The clip's own fade would start after the end of the output, or straddle it.
    for out_point in [60.0, 2.5] {
        let music = cut(json!({"out_point": out_point, "fade_out_duration": 1}));
        assert_eq!((music.length, music.fade_out), (96_000, 48_000));
    }
    let looped = cut(json!({"loop": true, "duration": 99, "fade_out_duration": 3}));
    assert_eq!((looped.length, looped.fade_out), (96_000, 96_000));
    let long = cut(json!({"out_point": 1, "fade_in_duration": 9, "fade_out_duration": 9}));
    assert_eq!((long.fade_in, long.fade_out), (48_000, 48_000));
}

#[test]
fn only_what_is_audible_is_mixed() {
    for fields in [json!({"visible": false}), json!({"time": 20})] {
        let body = json!({"duration": 10, "elements": [audio(&fields)]});
        assert_eq!(mix(&body, 60), None, "{body}");
    }
    let clip = |volume: i32| {
        json!({"elements": [
        {"type": "video", "source_url": "https://a.example/v.mp4", "volume": volume}]})
    };
    let silent = || video(64, 36, frames(0, 30, 60));
    assert_eq!(timeline(&clip(100), vec![silent()]).mix(), None);
    assert_eq!(
        timeline(&clip(0), vec![with_sound(silent(), 2)]).mix(),
        None
    );
    let plan = timeline(&clip(100), vec![with_sound(silent(), 2)])
        .mix()
        .expect("sound");
    assert_eq!((plan.samples, plan.clips[0].length), (96_000, 96_000));
}

#[test]
fn speed_and_repetition_decide_how_long_a_clip_sounds() {
    let of = |fields: Value| {
        let body = json!({"duration": 10, "elements": [audio(&fields)]});
        let clip = mix(&body, 60).expect("sound").clips.remove(0);
        let course = clip
            .course
            .map(|course| (course.speed, course.length, course.repeats));
        (clip.length, course)
    };
    let seconds = |numerator, denominator| MediaTime::new(numerator, denominator);
    let cases = [
        (json!({"out_point": 3}), 144_000, None),
        (
            json!({"out_point": 3, "speed": 2}),
            72_000,
            Some((2_000_000, seconds(3, 1), false)),
        ),
        (
            json!({"in_point": 1, "out_point": 2.5, "speed": 0.3}),
            240_000,
            Some((300_000, seconds(3, 2), false)),
        ),
        (
            json!({"in_point": 1, "out_point": 1.1, "loop": true, "duration": 4}),
            192_000,
            Some((1_000_000, seconds(1, 10), true)),
        ),
    ];
    for (fields, length, course) in cases {
        assert_eq!(of(fields.clone()), (length, course), "{fields}");
    }
}

#[test]
fn only_a_trim_that_breaks_the_waveform_is_faded() {
    let fades = |first: Value, second: Value| {
        let (mut first, mut second) = (audio(&first), audio(&second));
        (first["id"], second["time"]) = (json!("a"), json!({"after": "a"}));
        let plan = mix(&json!({"duration": 9, "elements": [first, second]}), 2).expect("audio");
        plan.clips
            .iter()
            .flat_map(|clip| [clip.fade_in, clip.fade_out])
            .collect::<Vec<_>>()
    };
    assert_eq!(
        fades(
            json!({"out_point": 0.5023}),
            json!({"in_point": 1.0068, "out_point": 1.5})
        ),
        [0, 240, 240, 240]
    );
    assert_eq!(
        fades(json!({"out_point": 0.50231}), json!({"in_point": 0.50231})),
        [0; 4]
    );
    assert_eq!(
        fades(
            json!({"out_point": 0.5}),
            json!({"in_point": 0.5, "volume": 50})
        ),
        [0, 240, 240, 0]
    );
    assert_eq!(
        fades(json!({"speed": 3}), json!({"loop": true, "duration": 4})),
        [0; 4]
    );
    assert_eq!(
        fades(json!({"duration": 1}), json!({"loop": true, "duration": 3})),
        [0, 240, 0, 240]
    );
}

#[test]
fn a_split_video_with_rounded_times_is_continuous_to_the_sample() {
    let part = |time: Value, from: f64, to: f64| {
        json!({
            "type": "video", "id": from.to_string(), "source_url": "https://a.example/v.mp4", "time": time, "in_point": from, "out_point": to,
        })
    };
    let body = json!({"elements": [part(json!(0), 0.0, 0.233), part(json!({"after": "0"}), 0.233, 0.667), part(json!(0.667), 0.667, 2.0)]});
    let plan = timeline(&body, vec![with_sound(video(64, 36, frames(0, 30, 60)), 2)])
        .mix()
        .expect("audio");
    let mut position = 0;
    for clip in plan.clips {
        assert_eq!(
            (clip.start, clip.source_start, clip.fade_in, clip.fade_out),
            (position, position, 0, 0)
        );
        position += clip.length;
    }
}

#[test]
fn a_crossfade_takes_the_audio_beyond_the_cut_where_there_is_some() {
    // Each clip's start, end, source position, and crossfade, in milliseconds.
    let faded = |kind: &str, transition: Value, out_point: f64, time: f64, in_point: f64| {
        let mut transition = transition;
        (
            transition["duration"],
            transition["from_id"],
            transition["to_id"],
        ) = (json!(1), json!("a"), json!("b"));
        let body = json!({"duration": 5, "transitions": [transition], "elements": [
            {"type": kind, "id": "a", "source_url": "https://a.example/v.mp4", "in_point": out_point - 2.0, "out_point": out_point},
            {"type": kind, "id": "b", "source_url": "https://a.example/v.mp4", "time": time, "in_point": in_point, "duration": 2},
        ]});
        let timeline = timeline(
            &body,
            vec![with_sound(video(64, 36, frames(0, 30, 180)), 6)],
        );
        assert_eq!(
            timeline.passages.is_empty(),
            body["transitions"][0]["type"] == "cut"
        );
        let clips = timeline.mix().expect("audio").clips.into_iter();
        let figures = clips.map(|clip| {
            [
                clip.start,
                clip.start + clip.length,
                clip.source_start,
                clip.crossfade_in + clip.crossfade_out,
            ]
        });
        figures
            .map(|figures| figures.map(|samples| samples / 48))
            .collect::<Vec<_>>()
    };
    let dissolve = json!({"type": "cross_dissolve", "audio": "crossfade"});
    for (kind, transition) in [
        ("video", dissolve),
        ("video", json!({"type": "cut"})),
        ("audio", json!({"type": "cut"})),
    ] {
        let faded =
            |out_point, time, in_point| faded(kind, transition.clone(), out_point, time, in_point);
        assert_eq!(
            faded(2.0, 2.0, 3.0),
            [[0, 2500, 0, 1000], [1500, 4000, 2500, 1000]]
        );
        assert_eq!(
            faded(2.0, 2.0, 0.0),
            [[0, 2500, 0, 500], [2000, 4000, 0, 500]]
        );
        assert_eq!(
            faded(6.0, 2.0, 0.0),
            [[0, 2000, 4000, 500], [2000, 4000, 0, 500]]
        );
        assert_eq!(
            faded(6.0, 1.0, 0.0),
            [[0, 2000, 4000, 1000], [1000, 3000, 0, 1000]]
        );
    }
    let plain = faded("video", json!({"type": "cross_dissolve"}), 2.0, 2.0, 3.0);
    assert_eq!(plain, [[0, 2000, 0, 0], [2000, 4000, 3000, 0]]);
}

#[test]
fn a_silent_track_is_added_on_request() {
    for (format, samples) in [("mp4", Some(48_000)), ("webm", Some(48_000)), ("gif", None)] {
        let body =
            json!({"duration": 1, "output_format": format, "encoding": {"silent_audio": true}});
        assert_eq!(
            timeline(&body, Vec::new()).mix().map(|mix| mix.samples),
            samples
        );
    }
}

#[test]
fn filtered_audio_is_not_copied_and_denoised_audio_is_divided_only_near_its_start() {
    for (fields, is_copied, chunks) in [
        (json!({"denoise": 0}), true, 4),
        (json!({"audio_channel": "left"}), false, 4),
        (json!({"denoise": 100}), false, 2),
    ] {
        let body = json!({"duration": 128, "elements": [audio(&fields)]});
        let timeline = timeline(&body, vec![sound(128)]);
        assert_eq!(timeline.unprocessed_clip().is_some(), is_copied, "{fields}");
        assert_eq!(
            timeline.mix().unwrap().mix_ranges().len(),
            chunks,
            "{fields}"
        );
    }
}
