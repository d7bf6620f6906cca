//! The compositions that stand for a request until its numbers are known.

use serde_json::json;

use super::{FittedClip, LateFields, LateRequest, Phrase};
use crate::fields::object::{Part as _, read};
use crate::fields::report::Report;
use crate::output::{Container, Holds};
use crate::time::{FrameRate, MediaTime};
use crate::timing_order::Unknown;
use crate::{Clip, Composition, Element, ElementKind, Limits, Text};

/// The first visible text that follows `clip`. Phrases are found in its words, so that they agree with the captions.
pub fn captions_of<'a>(
    composition: &'a Composition,
    clip: &Element,
) -> Option<(&'a Element, &'a Text)> {
    let id = clip.common().id.as_deref()?;
    composition
        .elements
        .iter()
        .find_map(|element| match &element.kind {
            ElementKind::Text(text) if element.is_visible() && element.followed() == Some(id) => {
                Some((element, text))
            }
            _ => None,
        })
}

impl Element {
    /// `None`: it is no video or audio.
    pub fn clip_mut(&mut self) -> Option<&mut Clip> {
        match &mut self.kind {
            ElementKind::Video(video) => Some(&mut video.clip),
            ElementKind::Audio(audio) => Some(&mut audio.clip),
            _ => None,
        }
    }

    /// Whether it is a video with `freeze_at`.
    pub fn is_frozen(&self) -> bool {
        matches!(&self.kind, ElementKind::Video(video) if video.freeze_at.is_some())
    }

    /// Whether it only asks for the transcript of a phrase, whose path it has.
    pub(crate) fn is_stand_in(&self) -> bool {
        self.path().ends_with(".phrase")
    }
}

impl Phrase {
    /// Its number if the words take no time.
    pub fn zero(&self) -> f64 {
        const SHORTEST: f64 = 0.001;
        match self.time {
            Unknown::Start(_) => self.offset,
            Unknown::Duration(_) | Unknown::OutputEnd => self.offset.max(SHORTEST),
        }
    }

    /// Gives the time its number in a stand-in, as `LateRequest::written` does in the JSON.
    pub fn assume(&self, seconds: f64, composition: &mut Composition) {
        match self.time {
            Unknown::Start(index) => {
                if let Some(time) = &mut composition.elements[index].common_mut().relative_time {
                    time.with = time.with.take().or(time.after.take());
                    time.offset = seconds;
                }
            }
            Unknown::Duration(index) => {
                let common = composition.elements[index].common_mut();
                common.duration = Some(MediaTime::from_f64(seconds));
                common.relative_duration = None;
            }
            Unknown::OutputEnd => {
                composition.duration = Some(MediaTime::from_f64(seconds));
                composition.relative_end = None;
            }
        }
    }
}

impl LateFields {
    /// Makes `composition` need what the numbers may need: a clip's source at the highest speed, and transcripts.
    pub(crate) fn add_needs(&self, composition: &mut Composition) {
        for fit in &self.fits {
            if let Some(clip) = composition.elements[fit.element].clip_mut() {
                clip.speed = fit.max;
            }
        }
        for phrase in &self.phrases {
            if let Some(captions) = missing_captions(composition, phrase) {
                composition.push_element(captions);
            }
        }
    }

    /// Gives `composition` the times that quotas count: a phrase and a trim in percent take none, and a fitted clip its `duration`.
    pub(crate) fn assume_for_quotas(&self, composition: &mut Composition) {
        for fit in &self.fits {
            if let Some(clip) = composition.elements[fit.element].clip_mut() {
                clip.repeats = true;
            }
        }
        for phrase in &self.phrases {
            phrase.assume(phrase.zero(), composition);
        }
        for share in &self.shares {
            let element = &mut composition.elements[share.element];
            if element.common().duration.is_none()
                && let Some(clip) = element.clip_mut()
            {
                clip.out_point = Some(clip.in_point);
            }
        }
    }
}

/// A text that transcribes the phrase's clip, if that has no captions. It has no duration, so it extends nothing.
fn missing_captions(composition: &Composition, phrase: &Phrase) -> Option<Element> {
    let clip = &composition.elements[phrase.clip?];
    if !phrase.has_words() || captions_of(composition, clip).is_some() {
        return None;
    }
    let fields = json!({"transcript_source": clip.common().id});
    let mut text = Text::build(read::<Text>(
        &fields,
        "",
        &mut Report::new(&Limits::none()),
    )?)?;
    text.common.path = phrase.field_path();
    Some(Element {
        index: composition.elements.len(),
        kind: ElementKind::Text(text),
    })
}

impl LateRequest {
    /// A composition whose render reads every part of the sources that this request's may read.
    pub fn for_range_reads(&self, mut stand_in: Composition) -> Composition {
        // The margin around a still is counted in frames.
        stand_in.frame_rate = FrameRate::new(1, 1).unwrap_or(stand_in.frame_rate);
        // Without the speed, an output time does not give a source time.
        if !self.fields.fits.is_empty() {
            stand_in.window = None;
            if stand_in.output_format.facts().holds == Holds::Still {
                stand_in.output_format = Container::Gif;
            }
        }
        for fit in &self.fields.fits {
            let element = &mut stand_in.elements[fit.element];
            if element.gain() > 0.0 {
                // Prepare decodes the clip's tail. As with smart copy, it then needs more than the file's index.
                stand_in.encoding.smart_copy = true;
                stand_in.duration = None;
                if let Some(duration) = &mut element.common_mut().duration {
                    *duration = *duration + MediaTime::from_f64(FittedClip::TAIL_SECONDS / fit.max);
                }
            }
        }
        // A percentage may be any source time, and an untrimmed loop reads all of them.
        for share in &self.fields.shares {
            let element = &mut stand_in.elements[share.element];
            if let ElementKind::Video(video) = &mut element.kind {
                video.freeze_at = None;
            }
            if let Some(clip) = element.clip_mut() {
                clip.repeats = true;
                clip.out_point = None;
            }
        }
        stand_in
    }
}
