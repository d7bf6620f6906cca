//! The timeline and its sources, and the text engine that lays it out.

use std::collections::{BTreeMap, BTreeSet};

use framelane_composition::{Composition, SourceKind, SourcePositions, TextStyle, Warning};
use framelane_types::Digest;
use serde::{Deserialize, Serialize};

use super::cuts::Cuts;
use super::{holds, passages, texts};
use crate::data::ramp::Ramp;
use crate::{Caption, Groups, MediaInfo, Passage, Source};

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
    /// The source of each element's LUT, by element index.
    pub tables: Vec<Option<usize>>,
    /// Which source is the picture under everything.
    pub background: Option<usize>,
    /// The lines of each visible text element, by element index.
    pub texts: Vec<Option<TextBlock>>,
    /// What texts show that take it from a file, in the order of elements and of time.
    pub captions: Vec<Caption>,
    /// The cues of the subtitle file, in the order of elements.
    pub(crate) exported_cues: Vec<texts::ExportedCue>,
    /// Changes from one element to the next, in order.
    pub passages: Vec<Passage>,
    /// The transitions that crossfade audio, those of type `cut` included.
    pub crossfades: Vec<Passage>,
    /// What goes through transitions with their elements.
    pub(crate) carried: passages::CarriedCovers,
    /// The pairs of each morph.
    pub(crate) morphs: Vec<passages::Morph>,
    /// The sibling that each backdrop filter is drawn directly above because that would hide it, by element index.
    pub(crate) raised: BTreeMap<usize, usize>,
    /// The layout of its groups.
    pub groups: Groups,
    /// The measured outlines of the shapes that elements follow.
    #[serde(skip)]
    pub(crate) outlines: super::measured::OutlineCache,
    /// Set by [`Self::index_spans`].
    #[serde(skip)]
    pub(crate) spans: super::intervals::SpanIndex,
    /// The speed ramps, by element index.
    pub(crate) ramps: BTreeMap<usize, Ramp>,
    /// The cuts, by element index.
    pub(crate) cuts: BTreeMap<usize, Cuts>,
    /// The elements that are shown beyond their own end.
    pub(crate) holds: holds::HeldElements,
    /// The voices that play on, by element index. They lengthen what has no stated duration.
    #[serde(default)]
    pub(crate) voices: BTreeSet<usize>,
    /// The layout of its boxes.
    pub(crate) boxes: super::boxes::Layouts,
    /// The paths of `"focus": "face"`, by element index.
    pub(crate) cameras: BTreeMap<usize, crate::faces::camera::Camera>,
    /// The smallest factor by which a font size was reduced to fit, by element index.
    pub(crate) text_scales: BTreeMap<usize, f64>,
    /// What was changed in `composition` to avoid a warning.
    pub(crate) corrections: Vec<super::correction::Correction>,
    /// The words and lines that motions move, by element index.
    pub(crate) text_boundaries: BTreeMap<usize, texts::ElementBoundaries>,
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
    fn cache(&self) -> crate::LayoutCache {
        crate::LayoutCache::default()
    }
}

/// Why a composition cannot be resolved with its sources. It fails the render.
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
}

impl Timeline {
    pub(crate) fn canvas(&self) -> (f64, f64) {
        (
            f64::from(self.composition.width),
            f64::from(self.composition.height),
        )
    }
}
