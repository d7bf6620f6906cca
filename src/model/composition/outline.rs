//! A composition without its elements: what is shown and counted of a render once it is accepted.

use std::collections::BTreeMap;

use serde_json::Value;

use super::check::{for_timing, read_composition};
use super::contract::{CompositionGiven, ElementGiven};
use super::fields::object::Part as _;
use super::fields::report::Report;
use super::time::{FrameRate, MediaTime};
use super::{Composition, Limits, TimeWindow, Utterance};
use crate::output::{Container, Holds};

/// An accepted composition in short.
#[derive(Debug, Clone, PartialEq)]
pub struct Outline {
    /// Canvas width.
    pub width: u32,
    /// Canvas height.
    pub height: u32,
    /// Length of the output, where the request gives it.
    pub duration: Option<MediaTime>,
    /// Seconds of output as far as the request alone determines them; 0 where its sources decide, and for an image.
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
    /// [`Self::of`], for which the timeline derives the duration of a composition that states none.
    pub(crate) fn read(
        request: &Value,
        derive_duration: impl FnOnce(Composition) -> Option<MediaTime>,
    ) -> Option<Self> {
        let limits = Limits::none();
        let mut report = Report::new(&limits);
        let mut given = read_composition(request, &mut report)?;
        let destination = given.destination.take().and_then(|destination| {
            let s3 = destination.s3?;
            Some((s3.bucket?, s3.key?))
        });
        let window = given.window.take().and_then(TimeWindow::build);
        let rendered = |whole: MediaTime| {
            window
                .as_ref()
                .map_or(whole, |window| window.length_within(whole))
        };
        let mut outline = Self {
            width: given.width?,
            height: given.height?,
            duration: given.duration.map(rendered),
            planned_seconds: 0.0,
            frame_rate: given.frame_rate?,
            output_format: given.output_format?,
            element_count: given.elements.as_ref().map_or(0, Vec::len),
            metadata: given.metadata.clone().unwrap_or_default(),
            destination,
            provider_characters: provider_characters(&given),
        };
        if outline.output_format.facts().holds != Holds::Still {
            let derived =
                || derive_duration(for_timing(given, request, &mut report)?).map(rendered);
            outline.planned_seconds = outline
                .duration
                .or_else(derived)
                .map_or(0.0, MediaTime::as_f64);
        }
        Some(outline)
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
        assert_eq!((short.duration, short.planned_seconds), (None, 10.0));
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
        let text = json!({"type": "text", "text": "a", "duration": 3, "hologram": true});
        let newer = json!({"elements": [{"type": "hologram"}, text]});
        assert_eq!(outline(&newer).planned_seconds, 3.0);
        assert_eq!(Outline::of(&json!([])), None);
    }
}
