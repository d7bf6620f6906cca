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
    /// The timeline's `outline_of` calls it, and derives the duration of a composition that states none.
    pub fn read(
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
