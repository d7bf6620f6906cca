//! A valid composition and probed sources become a timeline: every length in pixels, every
//! time known.

use std::collections::{BTreeMap, BTreeSet};

use framelane_types::Digest;
use serde::{Deserialize, Serialize};

use super::cuts::Cuts;
use super::flex::clipping;
use super::{auto_hold, carried, hidden_filters, hold, morphs, voices};
use crate::composition::time::MediaTime;
use crate::composition::{
    Composition, Element, ElementKind, Limits, SourceKind, SourcePositions, TextStyle, TrackChoice,
    Warning,
};
use crate::output::Holds;
use crate::speech::Speech;
use crate::timeline::Groups;
use crate::timeline::checking::cut_speech;
use crate::timeline::checking::losses::StatedEnds;
use crate::timeline::evaluating::layout;
use crate::timeline::evaluating::ramp::Ramp;
use crate::timeline::evaluating::redact;
use crate::timeline::evaluating::span;
use crate::timeline::evaluating::text_units;
use crate::timeline::{Caption, MediaInfo, Passage, Source};

/// A composition whose sources are known; `evaluate` and `mix` are functions of it alone.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Timeline {
    /// What the client asked for.
    pub composition: Composition,
    /// Each source, in the order of `Composition::source_urls`; fonts, which
    /// come last there, may be missing here.
    pub sources: Vec<Source>,
    /// Output frames; of sound alone, its length in steps of the frame rate.
    pub frames: u64,
    /// The frame of the composition that the output begins with: that of a still image, or the first of `window`.
    pub first: u64,
    /// The composition's last frame, also if the output is only a part of it.
    pub last: u64,
    /// Which source each element shows or plays, by element index.
    pub element_sources: Vec<Option<usize>>,
    /// Which source is the table of colours of each element, by element index.
    pub tables: Vec<Option<usize>>,
    /// Which source is the picture under everything.
    pub background: Option<usize>,
    /// The lines of each visible text element, by element index.
    pub texts: Vec<Option<TextBlock>>,
    /// What texts show that take it from a file, in the order of elements and of time.
    pub captions: Vec<Caption>,
    /// The cues of the subtitle file, in the order of elements.
    pub(crate) exported_cues: Vec<crate::timeline::captioning::subtitle_file::ExportedCue>,
    /// Changes from one element to the next, in order.
    pub passages: Vec<Passage>,
    /// The transitions that crossfade audio, those of type `cut` included.
    pub crossfades: Vec<Passage>,
    /// What goes through transitions with their elements.
    pub(crate) carried: carried::CarriedCovers,
    /// The pairs of each morph.
    pub(crate) morphs: Vec<morphs::Morph>,
    /// The sibling that each backdrop filter is drawn directly above because that would hide it, by element index.
    pub(crate) raised: BTreeMap<usize, usize>,
    /// The layout of its groups.
    pub groups: Groups,
    /// The measured outlines of the shapes that elements follow.
    #[serde(skip)]
    pub(crate) outlines: crate::timeline::evaluating::offset_path::OutlineCache,
    /// Set by [`Self::index_spans`].
    #[serde(skip)]
    pub(crate) spans: crate::timeline::evaluating::span_index::SpanIndex,
    /// The speed ramps, by element index.
    pub(crate) ramps: BTreeMap<usize, Ramp>,
    /// The cuts, by element index.
    pub(crate) cuts: BTreeMap<usize, Cuts>,
    /// The elements that are shown beyond their own end.
    pub(crate) holds: hold::HeldElements,
    /// The voices that play on, by element index. They lengthen what has no stated duration.
    #[serde(default)]
    pub(crate) voices: BTreeSet<usize>,
    /// The layout of its boxes.
    pub(crate) boxes: super::flex::Layouts,
    /// The paths of `"focus": "face"`, by element index.
    pub(crate) cameras: BTreeMap<usize, crate::faces::camera::Camera>,
    /// The smallest factor by which a font size was reduced to fit, by element index.
    pub(crate) text_scales: BTreeMap<usize, f64>,
    /// What was changed in `composition` to avoid a warning.
    pub(crate) corrections: Vec<crate::timeline::correcting::Correction>,
    /// The words and lines that motions move, by element index.
    pub(crate) text_boundaries: BTreeMap<usize, text_units::ElementBoundaries>,
}

/// A text's lines, laid out.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct TextBlock {
    /// Of what is written and how, fonts included. Equal digests draw equal lines in equal boxes.
    pub digest: Digest,
    /// Height of all lines in pixels.
    pub height: f64,
    /// Left, top, right and bottom of the letters, from the box's left edge and the first line's top.
    pub ink: [f64; 4],
    /// Characters with something to see, as far as they can move by themselves.
    pub units: usize,
}

/// Lays text out; implemented by the renderer's text engine.
pub trait TextMeasure {
    /// The lines of `style` when broken to `width` pixels.
    fn measure(&self, style: &TextStyle, width: f64) -> TextBlock;

    /// Pixels from the top of the first line to its baseline.
    fn baseline(&self, style: &TextStyle, width: f64) -> f64;

    /// The bounds of the glyphs, underlines and outline as they are drawn, in the coordinates of [`TextBlock::ink`].
    /// `None`: there are none, or only bitmaps.
    fn painted(&self, style: &TextStyle, width: f64) -> Option<[f64; 4]>;

    /// For each line that is not blank, the byte offsets in the caption's text of the characters that [`TextBlock::units`]
    /// counts.
    fn characters_by_line(&self, style: &TextStyle, width: f64) -> Vec<Vec<usize>>;

    /// Where layouts with these fonts are cached. The default stores nothing.
    fn cache(&self) -> crate::timeline::LayoutCache {
        crate::timeline::LayoutCache::default()
    }
}

/// Why a composition and its sources don't fit together; a render failure of API.md §4.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct ResolveError {
    /// Such as `invalid_source` or `limit_exceeded`.
    pub code: String,
    /// A sentence.
    pub message: String,
    /// The element, like `elements[1].source_url`.
    pub path: String,
}

/// What resolving made.
pub type Resolved = (Timeline, Vec<Warning>);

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
        timeline.boxes.painted = clipping::painted_texts(&timeline, measure);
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

    /// A timeline on which no pass has run.
    pub(crate) fn new(composition: Composition, sources: Vec<Source>) -> Self {
        let uses = composition.source_urls();
        let positions = SourcePositions::new(&uses);
        let elements = composition.elements.iter();
        let element_sources = elements
            .clone()
            .map(|element| positions.of(element.kind.source()?))
            .collect();
        let tables = elements
            .map(|element| positions.of((element.table_url()?, SourceKind::Table)))
            .collect();
        let background = composition.background_image_url.as_deref();
        let background = background.and_then(|url| positions.of((url, SourceKind::Image)));
        Self {
            composition: composition.snapped(),
            sources,
            frames: 1,
            first: 0,
            last: 0,
            element_sources,
            tables,
            background,
            texts: Vec::new(),
            captions: Vec::new(),
            exported_cues: Vec::new(),
            passages: Vec::new(),
            crossfades: Vec::new(),
            carried: Default::default(),
            morphs: Vec::new(),
            raised: BTreeMap::new(),
            groups: Groups::default(),
            outlines: Default::default(),
            spans: Default::default(),
            ramps: BTreeMap::new(),
            cuts: BTreeMap::new(),
            holds: Default::default(),
            voices: BTreeSet::new(),
            boxes: Default::default(),
            cameras: BTreeMap::new(),
            text_scales: BTreeMap::new(),
            corrections: Vec::new(),
            text_boundaries: BTreeMap::new(),
        }
    }

    /// Facts of the source that an element shows or plays.
    pub fn source_of(&self, element: usize) -> Option<(usize, &MediaInfo)> {
        let source = *self.element_sources.get(element)?.as_ref()?;
        Some((source, &self.sources.get(source)?.info))
    }

    /// Facts of the picture under everything.
    pub fn background_source(&self) -> Option<(usize, &MediaInfo)> {
        let source = self.background?;
        Some((source, &self.sources.get(source)?.info))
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

#[cfg(test)]
mod tests;
