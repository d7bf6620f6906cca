//! What a worker process works with, made once and kept warm from run to run: the media
//! engine, the fonts, the compositor. Each is only made when a task needs it: a title over
//! untouched video never asks for an adapter.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fs;
use std::io::Read as _;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use cluster::model::{Digest, Failure};
use framelane_composition::capability::Capability;
use framelane_composition::characters::is_essential;
use framelane_timeline::faces::Analysis;
use sha2::{Digest as _, Sha256};

use super::caches::WorkspaceCaches;
use super::child::Run;
use super::memory::Budget;
use super::order::{self, Envelope, Order};
use super::people::Segmenter;
use super::settings::WorkerSettings;
use super::{audio, faces, failure, finish, ingest, prepare, preview, segment};
use crate::composition::{
    CaptionsOutput, ElementKind, LateRequest, SourceKind, TextStyle, Warning, WarningCode,
};
use crate::media::{CodecSelection, MediaEngine, MediaError, MediaInfo};
use crate::render::text::{FontFiles, LARGEST_FONT, TextEngine, TextNotice};
use crate::render::{Backend, Compositor, GpuTraffic, RenderError};
use crate::timeline::{LayoutCache, Timeline};

/// Sources whose probes are remembered.
const PROBED: usize = 64;

/// A worker's tools.
pub(super) struct Tools {
    settings: WorkerSettings,
    engine: Result<Arc<dyn MediaEngine>, MediaError>,
    fonts: FontFiles,
    /// The machine's fonts alone: what a composition brings along must not reach the next one.
    text: Option<Arc<TextEngine>>,
    compositor: Option<Box<dyn Compositor>>,
    segmenter: Option<Segmenter>,
    /// What sources are, those that were asked for last at the end: clients ask for many previews of one.
    probed: VecDeque<(Digest, SourceKind, MediaInfo)>,
    pub(super) caches: WorkspaceCaches,
    /// The faces of the images of recent previews.
    pub(super) still_faces: BTreeMap<Digest, Analysis>,
    /// The images of recent proofs that decoded without damage.
    pub(super) intact_images: BTreeSet<Digest>,
    /// [`Envelope::has_partial_sources`] of the current order.
    pub(super) has_partial_sources: bool,
}

impl std::fmt::Debug for Tools {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Tools")
            .field("settings", &self.settings)
            .finish_non_exhaustive()
    }
}

impl Tools {
    /// The tools of this build and machine. What is missing is reported by the tasks that need it.
    pub(super) fn new(settings: &WorkerSettings) -> Self {
        Self::with_engine(settings, media_engine(settings))
    }

    /// Tools round a given engine.
    pub(super) fn with_engine(
        settings: &WorkerSettings,
        engine: Result<Arc<dyn MediaEngine>, MediaError>,
    ) -> Self {
        Self {
            settings: settings.clone(),
            fonts: settings.library().into(),
            engine,
            text: None,
            compositor: None,
            segmenter: None,
            probed: VecDeque::new(),
            caches: WorkspaceCaches::default(),
            still_faces: BTreeMap::new(),
            intact_images: BTreeSet::new(),
            has_partial_sources: false,
        }
    }

    /// Replaces the selected encoder and decoder with the default ones.
    pub(super) fn use_default_codecs(&mut self) {
        self.settings.codecs = CodecSelection::default();
        self.engine = media_engine(&self.settings);
    }

    /// Carries out one order of the node.
    ///
    /// # Errors
    /// The failure to report for the current output of `run`.
    pub(super) fn carry_out(&mut self, order: &[u8], run: &Run) -> Result<(), Failure> {
        let Envelope {
            order,
            late,
            workspace,
            has_partial_sources,
        } = order::decode(order).map_err(|error| {
            failure::engine(format!("failed to parse the worker request: {error}"))
        })?;
        if workspace.is_none() || has_partial_sources {
            // Their open files may belong to another workspace than this order's.
            self.caches.decoders.clear();
        }
        self.has_partial_sources = has_partial_sources;
        let result = match workspace {
            Some(workspace) => self.dispatch_in(workspace, order, late.as_ref(), run),
            None => self.dispatch(order, late.as_ref(), run),
        };
        self.has_partial_sources = false;
        if has_partial_sources && result.is_err() {
            // It may have cached a damaged frame, which the retry decodes from the whole file.
            self.drop_compositor();
            self.caches.clear();
            return result.map_err(failure::of_partial_sources);
        }
        result
    }

    /// Carries out an order with the caches of `workspace`.
    fn dispatch_in(
        &mut self,
        workspace: String,
        order: Order,
        late: Option<&LateRequest>,
        run: &Run,
    ) -> Result<(), Failure> {
        self.caches.switch_to(workspace);
        let result = self.dispatch(order, late, run);
        if result.is_err() {
            // A font may have been unreadable.
            self.caches.layouts.expire(Duration::ZERO);
        }
        // Its caches know neither workspaces nor an expiry.
        if let Some(compositor) = &mut self.compositor {
            compositor.clear_caches();
        }
        result
    }

    fn dispatch(
        &mut self,
        order: Order,
        late: Option<&LateRequest>,
        run: &Run,
    ) -> Result<(), Failure> {
        match order {
            Order::Prepare(order) => prepare::prepare(self, order, late, run),
            Order::Segments(order) => segment::segments(self, &order, run),
            Order::Audio(order) => audio::audio(self, &order, run),
            Order::AudioStep(order, step) => audio::step(self, &order, step, run),
            Order::Join(order) => finish::join(self, &order, run),
            Order::Ingest(order) => ingest::ingest(self, &order, run),
            Order::Preview(order) => preview::preview(self, order, late, run),
            Order::Faces {
                source,
                section,
                out,
            } => faces::task(self, source, section, &out, run),
            Order::Ranges { file, spans } if run.begin(0) => {
                let ranges = self.engine()?.missing_ranges(&file, &spans);
                run.made(&order::Made::Ranges(
                    ranges.map_err(|error| failure::of_media(&error, None))?,
                ))
            }
            Order::Confirm if run.begin(0) => run.made(&order::Made::Confirmed),
            Order::Ranges { .. } | Order::Confirm => Ok(()),
        }
    }

    pub(super) fn settings(&self) -> &WorkerSettings {
        &self.settings
    }

    pub(super) fn engine(&self) -> Result<Arc<dyn MediaEngine>, Failure> {
        match &self.engine {
            Ok(engine) => Ok(Arc::clone(engine)),
            Err(error) => Err(failure::engine(error.to_string())),
        }
    }

    /// Fonts for one composition: the machine's, and those it brings along.
    pub(super) fn text(&mut self, brought: &[Font<'_>]) -> Result<Arc<TextEngine>, Failure> {
        if brought.is_empty() {
            let fonts = &self.fonts;
            let text = self
                .text
                .get_or_insert_with(|| Arc::new(TextEngine::with(fonts)));
            return Ok(Arc::clone(text));
        }
        let text = TextEngine::with(&self.fonts);
        for font in brought {
            // One byte more than is let in, so that a larger file is known for one.
            let mut bytes = Vec::new();
            fs::File::open(font.file)
                .and_then(|file| file.take(LARGEST_FONT + 1).read_to_end(&mut bytes))
                .map_err(|error| failure::of_io(&error))?;
            let family = text
                .load_font(bytes)
                .map_err(|error| failure::of_render(&error, Some(font.path)))?;
            text.bind_font(font.url, &family);
        }
        Ok(Arc::new(text))
    }

    /// The GPU or the CPU. Decided once, so that a lost GPU is never replaced by the CPU within a fingerprint.
    pub(super) fn backend(&mut self) -> Backend {
        self.settings.backend = self.settings.backend.resolve(&self.settings.adapter);
        self.settings.backend
    }

    /// The compositor for frames and layers in RGB.
    pub(super) fn compositor(&mut self) -> Result<&mut dyn Compositor, RenderError> {
        let memory = Budget(self.settings.memory).textures();
        let compositor = match (self.compositor.take(), self.settings.gpu()) {
            (Some(compositor), _) => compositor,
            // The other half is for the driver's context, buffers and codec sessions.
            (None, Some(gpu)) => gpu.open(
                self.settings
                    .gpu_memory
                    .map_or(memory, |share| memory.min(share / 2)),
            )?,
            (None, None) => self.backend().open(&self.settings.adapter, memory)?,
        };
        Ok(self.compositor.insert(compositor).as_mut())
    }

    /// Runs the model of `remove_background`.
    pub(super) fn find_people(&mut self, rgb: Vec<f32>) -> anyhow::Result<Vec<f32>> {
        let segmenter = match (&mut self.segmenter, &self.settings.people) {
            (Some(loaded), _) => loaded,
            (empty, Some(files)) => empty.insert(Segmenter::load(files)?),
            (None, None) => anyhow::bail!(Capability::People.advice()),
        };
        segmenter.infer(rgb)
    }

    /// The GPU traffic since the previous call.
    pub(super) fn take_gpu_traffic(&mut self) -> GpuTraffic {
        self.compositor
            .as_deref_mut()
            .map(Compositor::take_traffic)
            .unwrap_or_default()
    }

    /// Lets go of a compositor whose device is lost; the next one is made anew.
    pub(super) fn drop_compositor(&mut self) {
        self.compositor = None;
    }

    /// What was found out about the bytes of `digest` before.
    pub(super) fn known(&self, digest: Digest, kind: SourceKind) -> Option<MediaInfo> {
        let mut probed = self.probed.iter();
        let known = probed.find(|(other, as_kind, _)| (*other, *as_kind) == (digest, kind));
        known.map(|(.., info)| info.clone())
    }

    /// Remembers what the bytes of `digest` are.
    pub(super) fn remember(&mut self, digest: Digest, kind: SourceKind, info: MediaInfo) {
        if self.probed.len() >= PROBED {
            self.probed.pop_front();
        }
        self.probed.push_back((digest, kind, info));
    }

    /// What kind of picture file `file` is; `path` names the element that shows it.
    pub(super) fn probe_image(&self, file: &Path, path: &str) -> Result<MediaInfo, Failure> {
        if crate::render::image::has_video_codec(file) {
            let info = self.engine()?.probe(file);
            return info.map_err(|error| failure::of_media(&error, Some(path)));
        }
        let text = TextEngine::with(&self.fonts);
        crate::render::image::probe_image(file, self.settings.pixels, &text)
            .map_err(|error| failure::of_render(&error, Some(path)))
    }
}

/// A font file that a composition brings along.
#[derive(Debug, Clone, Copy)]
pub(super) struct Font<'a> {
    /// What text elements call it.
    pub(super) url: &'a str,
    /// Its bytes.
    pub(super) file: &'a Path,
    /// Who names it, like `elements[1].font_url`.
    pub(super) path: &'a str,
}

/// What a client should know of how its texts are drawn.
///
/// # Errors
/// When a font file of this machine cannot be read any more.
pub(super) fn text_warnings(
    text: &TextEngine,
    cache: &LayoutCache,
    timeline: &Timeline,
    run: &Run,
) -> Result<Vec<Warning>, Failure> {
    let mut warnings = Vec::new();
    let elements = timeline.composition.elements.iter();
    let texts = elements.filter_map(|element| match &element.kind {
        ElementKind::Text(shown) if shown.style.captions_output == CaptionsOutput::File => None,
        ElementKind::Text(shown) if shown.style.has_spans => {
            Some((element.index, &shown.style, "spans"))
        }
        ElementKind::Text(shown) => Some((element.index, &shown.style, "text")),
        _ => None,
    });
    let notices = |style: &TextStyle| -> Vec<_> {
        run.advance(1);
        let own = text.notices(style).into_iter().map(|notice| (None, notice));
        let words = text.word_notices(style).into_iter();
        own.chain(words.map(|(word, notice)| (Some(word), notice)))
            .collect()
    };
    let texts = texts.map(|(element, style, written)| {
        (element, style, written, cache.get(style, || notices(style)))
    });
    let captions = timeline
        .captions
        .chunk_by(|one, next| one.element == next.element);
    let captions = captions.filter_map(|pages| {
        let element = pages[0].element;
        let ElementKind::Text(shown) = &timeline.composition.elements[element].kind else {
            return None;
        };
        let style = &shown.style;
        // A page's digest covers its style, except the names of its fonts.
        let digests: Vec<_> = pages.iter().map(|page| page.lines.digest.0).collect();
        let inputs = (style, Sha256::digest(digests.as_flattened()).to_vec());
        let found: Box<[_]> = cache.get(&inputs, || {
            let of_pages = pages.iter().flat_map(|page| {
                let found = notices(&page.style).into_iter();
                found.map(|(word, notice)| {
                    (
                        word.and_then(|word| requested_word(style, &page.style, word)),
                        notice,
                    )
                })
            });
            of_pages.collect()
        });
        let written = match style.transcript_source {
            Some(_) => "transcript_source",
            None => "captions_url",
        };
        Some((element, style, written, found.into_vec()))
    });
    let mut incomplete = BTreeSet::new();
    let mut reported = BTreeSet::new();
    let mut seen = BTreeSet::new();
    for (element, style, written, notices) in texts.chain(captions) {
        for (word, notice) in notices {
            let (field, code, message) = match notice {
                TextNotice::FontNotInstalled(wanted) => (
                    "font_family",
                    WarningCode::FontNotInstalled,
                    format!(
                        "font family `{wanted}` is not installed. Run `framelane fonts install` to \
                         download the standard families, add a font file with `framelane fonts \
                         add`, set `font_url`, or name a fallback: `{wanted}, sans-serif`"
                    ),
                ),
                TextNotice::FontSubstituted { wanted, used } => (
                    "font_family",
                    WarningCode::FontSubstituted,
                    format!(
                        "font family `{wanted}` is not installed; using {used}. Run `framelane \
                         fonts install` to download the standard families, add a font file with \
                         `framelane fonts add`, or set `font_url`"
                    ),
                ),
                TextNotice::NotInFontUrl(_) if !incomplete.insert(element) => continue,
                TextNotice::NotInFontUrl(character) => (
                    "font_url",
                    WarningCode::FontSubstituted,
                    format!(
                        "the font has no usable glyph for characters such as `{character}`; using \
                         a fallback font for them. Use a font file or subset that covers the text"
                    ),
                ),
                TextNotice::SvgGlyphs => (
                    if style.font_url.is_some() {
                        "font_url"
                    } else {
                        "font_family"
                    },
                    WarningCode::FontSubstituted,
                    "OpenType-SVG colour glyphs are unsupported; using plain outlines. Use the \
                     font's COLR version"
                        .to_owned(),
                ),
                TextNotice::MissingGlyph(character)
                    if is_essential(character, &style.caption().text) =>
                {
                    (
                        written,
                        WarningCode::GlyphUnavailable,
                        format!(
                            "no font has a glyph for `{character}`; add a \
                         font that covers it with `framelane fonts add`, and name it in `font_family`"
                        ),
                    )
                }
                TextNotice::MissingGlyph(character) => (
                    written,
                    WarningCode::MissingGlyph,
                    format!("no font has a glyph for `{character}`; it is left out"),
                ),
            };
            // What is wrong with all captions of a file is said once.
            if seen.insert((element, message.clone())) {
                let element = &timeline.composition.elements[element];
                let list = if style.has_spans { "spans" } else { "words" };
                let path = match word {
                    Some(word) => format!("{}.{list}[{word}].style.font_family", element.path()),
                    None => timeline.composition.field_path(element, field),
                };
                let mut warning = Warning::of(path, code, message);
                // The path of an inherited font does not tell the judge whether a text with it is shown.
                if timeline.output_frames(element).is_none() {
                    warning.demote();
                }
                // What is wrong with a font that many texts inherit is said once too.
                if reported.insert((
                    warning.path.clone(),
                    warning.code.clone(),
                    warning.message.clone(),
                )) {
                    warnings.push(warning);
                }
            }
        }
    }
    let checked = text.check();
    checked.map_err(|error| failure::of_render(&error, None))?;
    Ok(warnings)
}

/// The index of the styled word of `element` that gives the word `index` of one of its pages its font.
fn requested_word(element: &TextStyle, page: &TextStyle, index: usize) -> Option<usize> {
    let family = &page.words.get(index)?.style.font_family;
    element
        .words
        .iter()
        .position(|word| word.style.font_family == *family)
}

/// The media engine of this build.
pub(super) fn media_engine(settings: &WorkerSettings) -> Result<Arc<dyn MediaEngine>, MediaError> {
    #[cfg(feature = "gst")]
    {
        let gpu = settings.gpu().and_then(|gpu| gpu.pci_address.as_deref());
        let engine = crate::media::gst::GstEngine::new()?
            .with_codecs(settings.codecs, gpu)?
            .forget_other_elements()?;
        let engine: Arc<dyn MediaEngine> = Arc::new(engine.with_max_pixels(settings.pixels));
        if settings.codecs == CodecSelection::default() {
            return Ok(engine);
        }
        crate::NodeCodecs::from_environment()?.apply(engine)
    }
    #[cfg(not(feature = "gst"))]
    {
        let _ = settings;
        Err(MediaError::Engine(
            "this build has no media engine".to_owned(),
        ))
    }
}
