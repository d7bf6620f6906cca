//! The length of the output.

use crate::composition::time::MediaTime;
use crate::composition::{Element, ElementKind, Limits, RelativeDuration};
use crate::output::Holds;
use crate::speech::negligible_tail;
use crate::timeline::{ResolveError, Timeline};

/// Length of an output that nothing else determines.
const DEFAULT_SECONDS: i128 = 10;

impl Timeline {
    /// Sets the number of frames, and returns the output's duration.
    pub(super) fn resolve_duration(&mut self, limits: &Limits) -> Result<MediaTime, ResolveError> {
        let exceeded = |message| ResolveError {
            code: "limit_exceeded".into(),
            message,
            path: "duration".into(),
        };
        let duration = self.derived_duration();
        if duration > limits.duration {
            return Err(exceeded(format!(
                "output duration {duration} exceeds the limit of {}",
                limits.duration
            )));
        }
        self.frames = duration.frame_count(self.composition.frame_rate);
        self.last = self.frames - 1;
        let (width, height) = match self.composition.output_format.facts().holds {
            Holds::Sound => (1, 1),
            _ => self.composition.render_size(),
        };
        limits
            .refuse_render(self.frames, u64::from(width), u64::from(height))
            .map_or(Ok(duration), |message| Err(exceeded(message)))
    }

    /// The length asked for, or the latest end of the visible elements. Sound without an
    /// `out_point` counts only when nothing visual has an end, or if it is a voice-over.
    pub(crate) fn derived_duration(&self) -> MediaTime {
        if let Some(duration) = self.composition.duration {
            return duration;
        }
        let visible = || {
            self.composition
                .timed_children(None)
                .into_iter()
                .filter(|e| e.is_visible() && self.is_timed(e))
        };
        let latest = |elements: &mut dyn Iterator<Item = &Element>| {
            elements
                .filter_map(|element| Some(self.span(element)?.1))
                .max()
        };
        let visual = latest(&mut visible().filter(|e| e.visual().is_some()));
        let trimmed_sound = latest(&mut visible().filter(
            |e| matches!(&e.kind, ElementKind::Audio(audio) if audio.clip.out_point.is_some()),
        ));
        let any_sound =
            || latest(&mut visible().filter(|e| matches!(e.kind, ElementKind::Audio(_))));
        let end = match visual {
            Some(end) => trimmed_sound.map_or(end, |sound| sound.max(end)),
            None => any_sound().unwrap_or(MediaTime::new(DEFAULT_SECONDS, 1)),
        };
        let is_open =
            |scene: &Element| scene.common().relative_duration == Some(RelativeDuration::End);
        let elements = &self.composition.elements;
        let mut voices = Vec::from_iter(self.voices.iter().map(|voice| &elements[*voice]));
        voices
            .retain(|voice| self.is_timed(voice) && self.composition.ancestors(voice).all(is_open));
        latest(&mut voices.into_iter())
            .filter(|voice| *voice > end + negligible_tail())
            .unwrap_or(end)
    }
}
