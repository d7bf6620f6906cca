//! The audio that must play to its end, and so lengthens an output without `duration`.

use std::collections::BTreeSet;

use crate::composition::time::MediaTime;
use crate::composition::{Composition, Element, ElementKind};

/// What a voice may lose at its end without losing a word.
pub(crate) fn negligible_tail() -> MediaTime {
    MediaTime::new(1, 10)
}

impl Composition {
    /// The audible `speech`, and the audio that others duck under, unless the request gives it an end of its own. There are
    /// none in the hosted dialect, or in an output without audio.
    pub(crate) fn voice_overs(&self) -> Vec<&Element> {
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
        let is_voice_over = |element: &&Element| {
            let ElementKind::Audio(audio) = &element.kind else {
                return false;
            };
            let id = audio.common.id.as_deref();
            let is_recorded_voice = audio.clip.duck.is_none()
                && id.is_some_and(|id| triggers.contains(id) && !excerpts.contains(id));
            let mut scenes = self.ancestors(element).filter_map(Element::scene);
            (audio.speech.is_some() || is_recorded_voice)
                && audio.clip.out_point.is_none()
                && !audio.clip.repeats
                && !audio.common.stated.has("duration")
                && element.gain() > 0.0
                && scenes.all(|scene| scene.volume > 0.0)
        };
        visible().filter(is_voice_over).collect()
    }
}
