//! The duration of a request before it is planned, which quotas count. It comes from the passes that time the render,
//! with the probed end of each upload and import, and an assumed end for other sources.

use framelane_composition::time::{FrameIndex, MediaTime};
use framelane_composition::{Clip, Composition, Element, Outline, SourceKind};
use serde_json::Value;

use super::voices;
use crate::Timeline;
use crate::data::cuts::Cuts;

/// Seconds of source time that the longest `duration` plays at the highest speed.
const AMPLE_SECONDS: i128 = 16_000_000;

/// The seconds of video or audio at a URL.
type LengthOf<'a> = &'a dyn Fn(&str, SourceKind) -> Option<f64>;

/// The outline of a request that was accepted, maybe by another build: what this one does not
/// understand of it is left out. `None` if it is no composition at all.
pub fn outline_of(request: &Value) -> Option<Outline> {
    outline_with_lengths(request, &|_, _| None)
}

/// Like [`outline_of`], but `planned_seconds` includes the lengths that `length_of` knows.
pub(crate) fn outline_with_lengths(request: &Value, length_of: LengthOf<'_>) -> Option<Outline> {
    Outline::read(request, |composition| {
        planned_duration(composition, length_of)
    })
}

/// `None`: the sources alone decide it, or the times cannot be resolved.
fn planned_duration(composition: Composition, length_of: LengthOf<'_>) -> Option<MediaTime> {
    let mut timeline = Timeline::new(composition, Vec::new());
    for element in &timeline.composition.elements {
        if let Some(clip) = element.clip() {
            let source = element.kind.source();
            let out_point = match source.and_then(|(url, kind)| length_of(url, kind)) {
                Some(seconds) => {
                    probed_out_point(&timeline, element, clip, MediaTime::from_f64(seconds))
                }
                None => assumed_out_point(element, clip),
            };
            let trim = (clip.in_point, out_point);
            timeline.cuts.insert(element.index, Cuts::whole(trim));
        }
    }
    timeline.default_caption_durations().ok()?;
    // A recording may be music, which must not count. The quota is checked again once the detector has heard it.
    timeline.voices = voices::synthesised(&timeline.composition);
    // A time may exceed its limit only under those assumptions. The elements that are timed by then still count.
    if timeline.resolve_relative_times().is_err() && timeline.composition.relative_end.is_some() {
        return None;
    }
    // The elements of a purged request have no times, which is no reason for the default duration.
    for element in &timeline.composition.elements {
        if element.is_visible() && timeline.is_timed(element) {
            timeline.span(element)?;
        }
    }
    // An empty duration is clamped to a frame.
    let frame = MediaTime::of_frame(FrameIndex(1), timeline.composition.frame_rate);
    let duration = timeline.derived_duration();
    (duration > frame).then_some(duration)
}

/// The out point in cut time of a clip whose source ends at `end`. A clip whose cuts depend on speech or on another clip is empty.
fn probed_out_point(
    timeline: &Timeline,
    element: &Element,
    clip: &Clip,
    end: MediaTime,
) -> MediaTime {
    if clip.remove_silence.is_some() || clip.follow.is_some() {
        return clip.in_point;
    }
    let is_limited =
        timeline.ends_with_source(element) && !element.has_hold() && clip.in_point < end;
    let out_point = clip
        .out_point
        .filter(|out_point| !is_limited || *out_point < end);
    let out_point = out_point.unwrap_or(end);
    if clip.cut_field().is_none() {
        return out_point.max(clip.in_point);
    }
    clip.in_point + timeline.listed_length(clip, (clip.in_point, out_point.min(end)))
}

/// A file is assumed to suffice for its clip's `duration`. A clip whose length only its source can tell is empty.
fn assumed_out_point(element: &Element, clip: &Clip) -> MediaTime {
    let common = element.common();
    let has_duration = common.duration.is_some() || common.relative_duration.is_some();
    match clip.out_point {
        // Cuts end with the source, whatever `out_point` says.
        Some(out_point) if !element.has_cuts() => out_point,
        None if has_duration && !element.has_cuts() && element.utterance().is_none() => {
            clip.in_point + MediaTime::new(AMPLE_SECONDS, 1)
        }
        _ => clip.in_point,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::testing::try_resolve;
    use crate::tests::scene_tests::{block, clip, media, scene, with};

    /// Requests whose duration depends on that of `element` in different ways.
    fn arrangements(element: &Value) -> Vec<Value> {
        let first = with(element.clone(), json!({"id": "a"}));
        let second = |fields| with(block(json!({"id": "b", "duration": 2})), fields);
        let next = second(json!({"time": {"after": "a"}}));
        let nested = json!({"type": "scene", "elements": [first]});
        let title = scene(json!({}), &[second(json!({}))]);
        vec![
            json!({"elements": [first]}),
            json!({"elements": [first], "duration": {"until": "a", "offset": 90}}),
            json!({"elements": [first, next], "duration": {"until": "a"}}),
            json!({"elements": [first, second(json!({"track": 1}))]}),
            json!({"elements": [first, second(json!({"duration": "end"}))]}),
            json!({"elements": [first, second(json!({"time": {"after": "a", "offset": 3600}}))]}),
            json!({"elements": [first, second(json!({"time": {"with": "a", "offset": 60}}))]}),
            json!({"elements": [first, second(json!({"duration": {"of": "a", "factor": 30}}))]}),
            json!({"elements": [first, second(json!({"duration": {"until": "a", "offset": 9}}))]}),
            json!({"elements": [first, next], "groups": [{"id": "g", "member_ids": ["b"]}]}),
            json!({"elements": [first, {"type": "box", "elements": [next]}]}),
            json!({"elements": [nested, title], "transitions": [{"type": "iris", "duration": 1}]}),
            json!({"elements": [title, {"type": "scene", "elements": [nested]}]}),
            json!({"elements": [with(nested, json!({"duration": 1})), title]}),
        ]
    }

    fn planned(request: &Value) -> f64 {
        outline_of(request).unwrap().planned_seconds
    }

    /// With a source of 20 s.
    fn resolved(request: &Value) -> f64 {
        let (timeline, _) = try_resolve(request, vec![clip()]).unwrap();
        timeline.derived_duration().as_f64()
    }

    #[test]
    fn what_the_request_determines_is_the_resolved_duration() {
        let ramp = json!({"speed": [{"time": 0, "value": 1}, {"time": 2, "value": 0.25}]});
        let elements = [
            block(json!({"time": 1, "duration": 3})),
            media("video", json!({"duration": 4})),
            media(
                "video",
                json!({"in_point": 1, "out_point": 4, "speed": 0.5}),
            ),
            media("video", json!({"out_point": 4, "duration": 50})),
            media("video", json!({"out_point": 4, "keyframes": ramp})),
            media("video", json!({"out_point": 4, "hold": true})),
            media("video", json!({"duration": 50, "hold": true})),
            media("video", json!({"duration": 50, "loop": true})),
            media("video", json!({"duration": 50, "freeze_at": 1})),
            media("audio", json!({"out_point": 7})),
            media("audio", json!({"duration": 50, "loop": true})),
        ];
        for request in elements.iter().flat_map(arrangements) {
            assert_eq!(planned(&request), resolved(&request), "{request}");
        }
    }

    /// With the length of that source known.
    fn probed(request: &Value) -> f64 {
        let outline = outline_with_lengths(request, &|_, _| Some(20.0));
        outline.unwrap().planned_seconds
    }

    #[test]
    fn a_probed_source_gives_the_resolved_duration() {
        let ranges = json!([{"start": 1, "end": 3}, {"start": 15, "end": 900}]);
        let elements = [
            media("video", json!({})),
            media("video", json!({"in_point": 5, "speed": 0.5})),
            media("video", json!({"out_point": 4})),
            media("video", json!({"out_point": 40})),
            media("video", json!({"out_point": 40, "hold": false})),
            media("video", json!({"duration": 50})),
            media("video", json!({"duration": 50, "loop": true})),
            media("video", json!({"hold": true})),
            media("video", json!({"keep": ranges})),
            media(
                "video",
                json!({"remove": ranges, "in_point": 2, "out_point": 50}),
            ),
            media("audio", json!({})),
            media("audio", json!({"keep": ranges})),
        ];
        for request in elements.iter().flat_map(arrangements) {
            assert_eq!(probed(&request), resolved(&request), "{request}");
        }
    }

    #[test]
    fn a_probed_source_without_its_pauses_counts_as_empty() {
        let request = json!({"elements": [media("video", json!({"remove_silence": {}}))]});
        assert_eq!(probed(&request), 0.0);
    }

    #[test]
    fn a_time_over_the_limit_hides_no_other() {
        let request = json!({"elements": [
            block(json!({"duration": 3600})),
            media("audio", json!({"id": "a", "duration": 1_000_000})),
            block(json!({"duration": 1, "time": {"after": "a", "offset": 1}})),
        ]});
        assert_eq!(planned(&request), resolved(&request));
    }

    #[test]
    fn what_a_source_determines_counts_as_empty() {
        let range = json!([{"start": 1, "end": 900}]);
        for element in [
            media("video", json!({"in_point": 19})),
            media("video", json!({"hold": true})),
            media("video", json!({"keep": range, "duration": 50})),
            media("video", json!({"remove": range, "out_point": 50})),
            media("audio", json!({})),
            json!({"type": "audio", "speech": {"text": "Hello"}, "duration": 50}),
        ] {
            let mut longest = 0.0_f64;
            for request in arrangements(&element) {
                assert!(planned(&request) <= resolved(&request), "{request}");
                longest = longest.max(planned(&request));
            }
            assert_eq!(longest, 3602.0, "{element}");
        }
    }
}
