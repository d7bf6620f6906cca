//! Warnings about audio that is probably a voice: it is cut off, or out of sync with its camera.

use std::collections::BTreeMap;

use framelane_composition::time::MediaTime;
use framelane_composition::{Clip, Element, ElementKind, RelativeDuration, Warning, WarningCode};

use crate::Timeline;
use crate::resolving::voices::Loss;

/// The clips that one is compared with. Each comparison may visit 4,000 cuts.
const MAX_COMPARED: usize = 4;

impl Timeline {
    /// The audio elements that are probably meant to play to their end. `losses` decide for those that the detector has heard.
    /// Of the others, they are speech, those that other audio ducks under, and those with no sign of being music in a scene or
    /// beside a visual that lasts or holds until the end.
    pub(crate) fn leading_audio(&self, losses: &BTreeMap<usize, Loss>) -> Vec<usize> {
        let composition = &self.composition;
        let has_duration = composition.duration.is_some() || composition.relative_end.is_some();
        let visible = || composition.elements.iter().filter(|one| one.is_visible());
        let is_open = |one: &Element| one.common().relative_duration == Some(RelativeDuration::End);
        let has_open_visual = visible().any(|one| {
            one.common().parent.is_none()
                && one.visual().is_some()
                && (is_open(one) || one.has_open_hold())
        });
        let triggers: Vec<&String> = visible()
            .filter_map(|one| one.clip()?.duck.as_ref())
            .flat_map(|duck| &duck.under)
            .collect();
        let leads = |element: &&Element| {
            let ElementKind::Audio(audio) = &element.kind else {
                return false;
            };
            if let Some(loss) = losses.get(&element.index) {
                return *loss == Loss::PossibleWords;
            }
            let is_in_scene = !composition.ancestors(element).all(Element::is_open_box);
            let is_trigger = audio
                .common
                .id
                .as_ref()
                .is_some_and(|id| triggers.contains(&id));
            let has_ending = audio.clip.repeats
                || is_open(element)
                || audio.clip.fade_out_duration > MediaTime::ZERO;
            let is_speech = audio.speech.is_some();
            (is_speech || is_in_scene || !has_duration)
                && !has_ending
                && self.gain(element) > 0.0
                && (is_speech
                    || is_trigger
                    || (is_in_scene || has_open_visual) && !self.is_background(element))
        };
        visible()
            .filter(leads)
            .map(|element| element.index)
            .collect()
    }

    /// A warning if the end of its scene, or else of the output, cuts the audio element with this index.
    pub(crate) fn cut_off(&self, index: usize, output_end: MediaTime) -> Option<Warning> {
        let element = self.composition.elements.get(index)?;
        let (start, end) = self.span(element)?;
        let has_scene = self
            .composition
            .ancestors(element)
            .any(|parent| parent.flex().is_none());
        let scene_end = self
            .scene_end(element)
            .filter(|end| has_scene || *end < output_end);
        let cut = scene_end.unwrap_or(output_end);
        (start < cut && cut <= output_end && end > cut + Clip::max_hold()).then(|| {
            let message = match scene_end {
                Some(_) => format!(
                    "the audio lasts until {end}, but its scene ends at {cut}; to play all of it, remove the scene's duration, \
                     or else give the audio \"duration\": \"end\", with fit_speed to speed it up"
                ),
                None if self.composition.duration.is_some() && element.utterance().is_some() => format!(
                    "the speech lasts until {end}, but the output ends at {cut}; shorten the text, set fit_speed, or set the \
                     composition's duration to {{\"until\": {:?}}}",
                    element.common().id.as_deref().unwrap_or("an id of this element")
                ),
                None => format!(
                    "the audio lasts until {end}, but the output ends at {cut}; to play all of it, set the \
                     composition's duration to {{\"until\": {:?}}}",
                    element.common().id.as_deref().unwrap_or("an id of this element")
                ),
            };
            Warning::of(element.path(), WarningCode::AudioCutOff, message)
        })
    }

    /// A warning if a clip starts with another, whose cuts take the two out of sync.
    pub(crate) fn cut_differently(&self, element: &Element) -> Option<Warning> {
        let is_cut = self.cuts.contains_key(&element.index);
        let first_frame = self.frame_from(element.common().time);
        element.clip()?;
        // Of two clips with cuts, the later one is reported.
        let others = self
            .cuts
            .keys()
            .filter(|other| !is_cut || **other < element.index);
        let others = others.map(|other| &self.composition.elements[*other]);
        let together = others.filter(|other| self.frame_from(other.common().time) == first_frame);
        let other = together.take(MAX_COMPARED).find(|other| {
            (is_cut || self.is_one_take(element, other) == Some(true))
                && self.drift(element, other) == Some(true)
        })?;
        let message = format!(
            "the clip starts with {}, but is cut differently, so they lose sync; give one of them the cuts, and the other \
             follow with its id",
            other.path()
        );
        Some(Warning::of(
            element.path(),
            WarningCode::CutsDiffer,
            message,
        ))
    }

    /// Whether two clips are probably recordings of one event: the same footage, or a muted video and a voice of its length.
    fn is_one_take(&self, one: &Element, other: &Element) -> Option<bool> {
        let [own, others] = [self.trim(one)?, self.trim(other)?];
        let is_same = self.element_sources[one.index] == self.element_sources[other.index]
            && own.0 == others.0;
        let is_dubbed = [(one, other), (other, one)].iter().any(|(video, audio)| {
            video.visual().is_some()
                && video.gain() == 0.0
                && audio.visual().is_none()
                && !self.is_background(audio)
        });
        let is_frozen = matches!(&one.kind, ElementKind::Video(video) if video.freeze_at.is_some());
        let difference = (own.1 - own.0) - (others.1 - others.0);
        Some(
            !is_frozen
                && !one.clip()?.repeats
                && (is_same || is_dubbed && difference.as_f64().abs() < 1.0),
        )
    }

    /// Whether one clip has ever skipped over half a frame more than the other, while both play.
    fn drift(&self, one: &Element, other: &Element) -> Option<bool> {
        // A list may start anywhere in its source, but a leading pause counts from the `in_point`.
        let is_detected =
            one.clip()?.remove_silence.is_some() || other.clip()?.remove_silence.is_some();
        let position = |element: &Element, played: MediaTime| {
            let clip = element.clip()?;
            let start = self.in_point(element, clip);
            let origin = if is_detected { clip.in_point } else { start };
            (start + played < self.out_point(element, clip)?)
                .then(|| self.uncut(element, start + played) - origin)
        };
        let tolerance = self.time_of(1).as_f64() / 2.0;
        let leader = |element: &Element| {
            element
                .clip()?
                .follow
                .clone()
                .or(element.common().id.clone())
        };
        let [own, others] = [one, other].map(|element| self.pieces(element));
        if own == others || leader(one).is_some() && leader(one) == leader(other) {
            return Some(false);
        }
        let mut cuts = [own, others]
            .into_iter()
            .flat_map(|pieces| pieces.iter().map(|(at, _)| *at - pieces[0].0));
        Some(cuts.any(|played| {
            position(one, played)
                .zip(position(other, played))
                .is_some_and(|(own, others)| (own - others).as_f64().abs() > tolerance)
        }))
    }
}
