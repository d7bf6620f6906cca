//! The audio that may be a voice, as far as the request tells.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::time::MediaTime;
use crate::{Composition, Element, ElementKind};

/// Quieter audio is background.
const MIN_GAIN: f64 = 0.5;

/// What the detector hears in the remainder of a recording.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Verdict {
    /// Music, sung or not, noise or silence.
    NoSpeech,
    /// Speech over music or noise.
    Speech,
    /// Speech with silent pauses.
    SpeechWithPauses,
}

/// Why an audio element may be a voice.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Role {
    /// It is `speech`, and so a voice for certain.
    Synthesised,
    /// Others duck under it.
    Trigger,
    /// It shows no sign of being music.
    Foreground,
}

impl Role {
    /// Whether a recording with this verdict is a voice.
    pub fn accepts(self, verdict: Verdict) -> bool {
        match verdict {
            Verdict::NoSpeech => false,
            Verdict::Speech => self == Self::Trigger,
            Verdict::SpeechWithPauses => true,
        }
    }
}

impl Composition {
    /// The audible audio elements without an end of their own that may be voices. There are none in the hosted dialect, or
    /// in an output without audio.
    pub fn possible_voices(&self) -> Vec<(&Element, Role)> {
        if self.is_hosted() || self.output_format.facts().sound.is_none() {
            return Vec::new();
        }
        let visible = || self.elements.iter().filter(|one| one.is_visible());
        let triggers: BTreeSet<&str> = visible()
            .filter_map(|one| one.clip()?.duck.as_ref())
            .flat_map(|duck| &duck.under)
            .map(String::as_str)
            .collect();
        // Captions with a length of their own select an excerpt of their recording.
        let excerpts: BTreeSet<&str> = visible()
            .filter(|one| one.common().stated.has("duration"))
            .filter_map(Element::followed)
            .collect();
        let role = |element: &Element| {
            let ElementKind::Audio(audio) = &element.kind else {
                return None;
            };
            let clip = &audio.clip;
            let is_among = |ids: &BTreeSet<&str>| {
                audio
                    .common
                    .id
                    .as_deref()
                    .is_some_and(|id| ids.contains(id))
            };
            let scenes = self.ancestors(element).filter_map(Element::scene);
            let gain = scenes.fold(element.gain(), |gain, scene| gain * scene.volume);
            let has_end =
                clip.out_point.is_some() || clip.repeats || audio.common.stated.has("duration");
            if has_end || gain <= 0.0 {
                None
            } else if audio.speech.is_some() {
                Some(Role::Synthesised)
            } else if clip.duck.is_some() || is_among(&excerpts) {
                None
            } else if is_among(&triggers) {
                Some(Role::Trigger)
            } else {
                let fades_out = clip.fade_out_duration > MediaTime::ZERO;
                (!fades_out && gain * final_volume(element) >= MIN_GAIN).then_some(Role::Foreground)
            }
        };
        visible()
            .filter_map(|element| Some((element, role(element)?)))
            .collect()
    }

    /// The URLs of the recordings that the detector may have to hear.
    pub fn listened_urls(&self) -> BTreeSet<&str> {
        let has_end = self.duration.is_some() || self.relative_end.is_some();
        if !has_end && self.elements.iter().all(|one| one.visual().is_none()) {
            // All audio plays to its end.
            return BTreeSet::new();
        }
        let mut recordings = self.possible_voices();
        recordings.retain(|(_, role)| *role != Role::Synthesised);
        recordings
            .into_iter()
            .filter_map(|(element, _)| Some(element.kind.source()?.0))
            .collect()
    }
}

/// The factor of the last volume keyframe, or 1.
fn final_volume(element: &Element) -> f64 {
    let keyframes = element.common().keyframes.as_ref();
    let last = keyframes.and_then(|keyframes| keyframes.volume.as_ref()?.last());
    last.map_or(1.0, |keyframe| keyframe.value)
}
