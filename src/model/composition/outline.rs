//! A composition without its elements: what is shown and counted of a render once it is accepted.

use std::collections::BTreeMap;

use serde_json::Value;

use super::contract::{CompositionGiven, ElementGiven};
use super::fields::object::{Part as _, read};
use super::fields::report::{Report, element_at};
use super::time::{FrameRate, MediaTime};
use super::{Composition, Limits, Utterance};
use crate::output::Container;

/// An accepted composition in short.
#[derive(Debug, Clone, PartialEq)]
pub struct Outline {
    /// Canvas width.
    pub width: u32,
    /// Canvas height.
    pub height: u32,
    /// Length of the output, where the request gives it.
    pub duration: Option<MediaTime>,
    /// Seconds of output as far as the request alone determines them; 0 where its sources decide.
    pub planned_seconds: f64,
    /// Output rate.
    pub frame_rate: FrameRate,
    /// The container.
    pub output_format: Container,
    /// How many elements.
    pub element_count: usize,
    /// As it was given.
    pub metadata: BTreeMap<String, String>,
    /// Bucket and key of the copy asked for.
    pub destination: Option<(String, String)>,
    /// Characters that speech providers are to speak.
    pub provider_characters: u64,
}

impl Outline {
    /// The outline of a request that was accepted, maybe by another build: what this one does not
    /// understand of it is left out. `None` if it is no composition at all.
    pub fn of(request: &Value) -> Option<Self> {
        let limits = Limits::none();
        let given = read::<Composition>(request, "", &mut Report::new(&limits))?;
        let planned_seconds = given
            .duration
            .map_or_else(|| latest_end(&given, request, None), MediaTime::as_f64);
        let provider_characters = provider_characters(&given);
        let destination = given.destination.and_then(|destination| {
            let s3 = destination.s3?;
            Some((s3.bucket?, s3.key?))
        });
        Some(Self {
            width: given.width?,
            height: given.height?,
            duration: given.duration,
            planned_seconds,
            frame_rate: given.frame_rate?,
            output_format: given.output_format?,
            element_count: given.elements.map_or(0, |elements| elements.len()),
            metadata: given.metadata.unwrap_or_default(),
            destination,
            provider_characters,
        })
    }
}

fn provider_characters(composition: &CompositionGiven) -> u64 {
    let utterances =
        composition
            .elements
            .iter()
            .flatten()
            .filter_map(|(_, element)| match element {
                ElementGiven::Audio(audio) if audio.common.visible == Some(true) => {
                    Utterance::build(audio.speech.clone()?)
                }
                _ => None,
            });
    let remote = utterances.filter(|utterance| !utterance.is_local());
    remote.map(|utterance| utterance.characters() as u64).sum()
}

/// When the last of a scene's or the top level's elements with an end of their own ends, in seconds.
fn latest_end(composition: &CompositionGiven, request: &Value, parent: Option<usize>) -> f64 {
    let (mut latest, mut scenes_end) = (0.0_f64, 0.0);
    for (index, element) in composition.elements.iter().flatten() {
        let common = element.common();
        if common.parent != parent || common.visible != Some(true) {
            continue;
        }
        let has_children = matches!(element, ElementGiven::Scene(_));
        let is_scene = has_children && !element.is_box() && !is_mask(composition, element);
        let length = common.duration.map(MediaTime::as_f64).or_else(|| {
            if has_children {
                return Some(latest_end(composition, request, Some(*index)));
            }
            element.trimmed_seconds()
        });
        let follows = is_scene && element_at(request, element.path())["time"].is_null();
        let start = if follows {
            scenes_end
        } else {
            common.time.map_or(0.0, MediaTime::as_f64)
        };
        let end = length.map_or(0.0, |length| start + length);
        if is_scene {
            scenes_end = end;
        }
        latest = latest.max(end);
    }
    latest
}

fn is_mask(composition: &CompositionGiven, element: &ElementGiven) -> bool {
    let id = &element.common().id;
    let elements = composition.elements.iter().flatten();
    let mut visuals = elements.filter_map(|(_, other)| other.visual());
    id.is_some() && visuals.any(|visual| visual.mask == *id)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn outline(request: &Value) -> Outline {
        Outline::of(request).expect("a composition")
    }

    #[test]
    fn what_is_left_out_or_null_has_its_default() {
        let short = outline(&json!({"width": null, "metadata": null}));
        assert_eq!((short.width, short.height), (1280, 720));
        assert_eq!(Some(short.frame_rate), FrameRate::new(30, 1));
        assert_eq!(
            (short.output_format, short.element_count),
            (Container::Mp4, 0)
        );
        assert_eq!((short.duration, short.planned_seconds), (None, 0.0));
    }

    #[test]
    fn the_length_is_that_of_the_request_or_of_its_latest_element() {
        let video = "https://a.example/v.mp4";
        let elements = json!([
            {"type": "text", "text": "a", "time": 1, "duration": 2.5},
            {"type": "video", "source_url": video, "time": 4, "in_point": 1, "out_point": 3, "speed": 2},
            {"type": "image", "id": "i", "source_url": video, "time": 90, "duration": 1, "visible": false},
            {"type": "video", "source_url": video},
        ]);
        let planned = |request| outline(&request).planned_seconds;
        assert_eq!(planned(json!({"elements": elements})), 5.0);
        assert_eq!(planned(json!({"duration": 2, "elements": elements})), 2.0);
    }

    #[test]
    fn what_another_build_added_is_passed_over() {
        let newer = json!({"hologram": true, "width": 640, "height": 360, "metadata": {"a": "b"}});
        assert_eq!(outline(&newer).width, 640);
        assert_eq!(outline(&newer).metadata.len(), 1);
        assert_eq!(Outline::of(&json!([])), None);
    }
}
