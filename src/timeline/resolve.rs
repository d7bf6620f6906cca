//! The order of the passes that resolve a composition, and the checks between them.

use framelane_composition::output::Holds;
use framelane_composition::{Composition, ElementKind, Limits};

use crate::Source;
use crate::checking::cut_speech;
use crate::checking::losses::StatedEnds;
use crate::data::layout;
use crate::data::timeline::{ResolveError, Resolved, TextMeasure, Timeline};
use crate::evaluating::text_units;
use crate::resolving::flex;
use crate::resolving::{auto_hold, carried, hidden_filters, hold, morphs, voices};
use crate::speech::Speech;

impl Timeline {
    /// Brings a composition and its probed sources together. `sources` follow
    /// [`Composition::source_urls`]; the fonts at its end may be left out. `speech[n]` is that of source `n`, for a
    /// composition with `remove_silence` or `transcript_source`.
    ///
    /// # Errors
    /// [`ResolveError`] when a source is not what its element takes it for, or the output
    /// turns out longer than `limits` allow.
    pub fn resolve(
        composition: Composition,
        sources: Vec<Source>,
        speech: &[Speech],
        measure: &dyn TextMeasure,
        limits: &Limits,
    ) -> Result<Resolved, ResolveError> {
        let mut timeline = Self::with_checked_sources(composition, sources)?;
        let stated_ends = StatedEnds::of(&timeline.composition);
        let uncut = timeline.resolve_cuts(speech)?;
        timeline.default_caption_durations()?;
        let voices = voices::find(&timeline, speech);
        timeline.voices.clone_from(&voices.playing);
        let leading_audio = timeline.leading_audio(&voices.losses);
        let open_ended = hold::open_ends(&timeline);
        let requested = timeline.requested_lengths();
        let mut clamped = timeline.resolve_relative_times()?;
        clamped.retain(|warning| !timeline.is_about_unspoken_captions(warning));
        let duration = timeline.resolve_duration(limits)?;
        for (index, length) in hold::open_durations(&timeline, duration) {
            timeline.composition.elements[index].common_mut().duration = Some(length);
            clamped.extend(timeline.resolve_keyframes(index));
        }
        timeline.lay_out_boxes(measure)?;
        timeline.texts = timeline
            .composition
            .elements
            .iter()
            .map(|element| match &element.kind {
                ElementKind::Text(text)
                    if text.common.visible && text.style.cue_field().is_none() =>
                {
                    let width = layout::text_width(&text.visual, timeline.canvas_of(element).0);
                    Some(measure.measure(&text.style, width))
                }
                _ => None,
            })
            .collect();
        let outside = timeline.lay_out_captions(measure, speech, limits)?;
        timeline.page_texts(measure)?;
        let overflowing = timeline.fit_texts(measure);
        timeline.text_boundaries = text_units::boundaries(&timeline, measure);
        timeline.lay_out_groups();
        timeline.holds = hold::over_rounding_gaps(&timeline, &open_ended);
        timeline.holds = auto_hold::to_stated_ends(&timeline, &requested, duration);
        timeline.holds = auto_hold::to_list_ends(&timeline, &requested, duration);
        // Groups and transitions see the spans of held shots.
        timeline.lay_out_groups();
        let (passages, ignored) = timeline.find_passages();
        for passage in passages {
            let transition = &timeline
                .composition
                .transitions_in(timeline.list_of(&passage))[passage.transition];
            let (crossfades, is_rendered) =
                (transition.crossfades(), transition.kind.is_rendered());
            timeline.crossfades.extend(crossfades.then_some(passage));
            timeline.passages.extend(is_rendered.then_some(passage));
        }
        timeline.boxes.painted = flex::painted_texts(&timeline, measure);
        timeline.index_passages();
        let (raised, hidden) = hidden_filters::raise(&timeline);
        timeline.raised = raised;
        // The stacking is settled, so it is known what covers what.
        timeline.holds = hold::with_covers(&timeline);
        (timeline.carried, timeline.holds) = carried::find(&timeline);
        timeline.holds = hold::with_masks(&timeline);
        timeline.morphs = morphs::find(&timeline);
        let mut warnings = timeline.warnings(duration);
        if timeline.composition.output_format.facts().holds != Holds::Sound {
            warnings.extend(hidden);
        }
        let cut_off = |index| timeline.cut_off(index, duration);
        warnings.extend(leading_audio.into_iter().filter_map(cut_off));
        warnings.extend(cut_speech::failures(&timeline, &requested, &voices, speech));
        warnings.extend(timeline.utterance_warnings(speech));
        warnings.extend(ignored);
        warnings.extend(uncut);
        warnings.extend(clamped);
        warnings.extend(outside);
        warnings.extend(overflowing);
        if timeline.composition.output_format.facts().holds == Holds::Still {
            warnings.extend(timeline.keep_one());
        } else {
            timeline.keep_window()?;
        }
        warnings.extend(timeline.losses(&stated_ends));
        warnings.extend(timeline.clamped_thumbnail());
        Ok((timeline, warnings))
    }
}

#[cfg(test)]
mod tests;
