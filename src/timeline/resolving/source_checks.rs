//! Checks that each probed source is what its element takes it for.

use framelane_composition::time::MediaTime;
use framelane_composition::{Composition, Element, ElementKind, TrackChoice};

use crate::data::span;
use crate::data::timeline::{ResolveError, Timeline};
use crate::evaluating::redact;
use crate::{MediaInfo, Source};

impl Timeline {
    /// A timeline whose sources are what their elements take them for.
    pub(crate) fn with_checked_sources(
        composition: Composition,
        sources: Vec<Source>,
    ) -> Result<Self, ResolveError> {
        let mut timeline = Self::new(composition, sources);
        for index in 0..timeline.composition.elements.len() {
            if timeline
                .source_of(index)
                .is_some_and(|(_, info)| info.is_image())
            {
                timeline.composition.elements[index].become_image();
            }
        }
        for element in timeline
            .composition
            .elements
            .iter()
            .filter(|e| e.is_visible())
        {
            timeline.check_source(element)?;
            if let Some(source) = timeline.probed_source(element) {
                redact::check_times(element, source)?;
            }
        }
        timeline.check_background()?;
        Ok(timeline)
    }

    fn check_background(&self) -> Result<(), ResolveError> {
        let source = self.background.and_then(|source| self.sources.get(source));
        match source {
            Some(source) if !source.info.is_image() => Err(ResolveError {
                code: "invalid_source".into(),
                message: "the background source is not an image".into(),
                path: "background_image_url".into(),
            }),
            _ => Ok(()),
        }
    }

    fn check_source(&self, element: &Element) -> Result<(), ResolveError> {
        let problem = match &element.kind {
            ElementKind::Video(_) => "has no video track",
            ElementKind::Image(_) => "is not an image",
            ElementKind::Audio(_) => "has no audio track",
            _ => return Ok(()),
        };
        let fits = self
            .source_of(element.index)
            .is_some_and(|(_, info)| match &element.kind {
                ElementKind::Video(_) => {
                    let frames = info.video.as_ref().map(|video| &video.frames);
                    !info.is_image() && frames.is_some_and(|frames| !frames.is_empty())
                }
                ElementKind::Image(_) => info.is_image() && info.video.is_some(),
                ElementKind::Audio(_) => info.audio().is_some(),
                _ => true,
            });
        if !fits {
            let refusal = self
                .source_of(element.index)
                .filter(|_| matches!(element.kind, ElementKind::Video(_)))
                .and_then(|(_, info)| info.refusal.clone());
            let advice = self.source_of(element.index).map(|(_, info)| {
                let kind = match &info.video {
                    _ if info.is_image() => "image",
                    Some(video) if !video.frames.is_empty() => "video",
                    _ => "audio",
                };
                format!(
                    ": it is {} {kind}; use an element of type `{kind}`",
                    info.container.to_uppercase()
                )
            });
            let advice = advice.unwrap_or_default();
            return Err(ResolveError {
                code: "invalid_source".into(),
                message: refusal.unwrap_or_else(|| format!("the source {problem}{advice}")),
                path: format!("{}.source_url", element.path()),
            });
        }
        let Some(clip) = element.clip() else {
            return Ok(());
        };
        if let (Some(choice), Some((_, info))) = (&clip.audio_track, self.source_of(element.index))
            && info.sound(Some(choice)).is_none()
        {
            return Err(ResolveError {
                code: "invalid_source".into(),
                message: no_such_track(choice, info),
                path: format!("{}.audio_track", element.path()),
            });
        }
        let end = span::source_end(element, self);
        if clip.out_point.is_none() && end.is_some_and(|end| end <= clip.in_point) {
            return Err(ResolveError {
                code: "invalid_source".into(),
                message: format!(
                    "in_point is {}, but the source ends at {}",
                    clip.in_point,
                    end.unwrap_or(MediaTime::ZERO)
                ),
                path: format!("{}.in_point", element.path()),
            });
        }
        Ok(())
    }
}

/// Which tracks there are instead of the one that was asked for.
fn no_such_track(choice: &TrackChoice, info: &MediaInfo) -> String {
    let wanted = match choice {
        TrackChoice::Number(number) => format!("audio track {number}"),
        TrackChoice::Language(language) => format!("audio track with language `{language}`"),
    };
    if info.sounds.is_empty() {
        return format!("the source has no {wanted}: the file contains no audio");
    }
    let there: Vec<String> = info
        .sounds
        .iter()
        .enumerate()
        .map(|(number, sound)| match &sound.language {
            Some(language) => format!("{number} ({language})"),
            None => number.to_string(),
        })
        .collect();
    format!(
        "the source has no {wanted}; available tracks: {}",
        there.join(", ")
    )
}
