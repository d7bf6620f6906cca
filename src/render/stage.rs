//! Gathers what layers show: text drawn, still pictures decoded, video frames asked for. Decides no
//! placement and draws no canvas.

mod redacted;
mod shapes;
mod solid;
mod still_cache;
mod stills;
mod vector;
mod window;

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use framelane_types::Digest;
use shaders::pose::UnitPose;
use shaders::programs::table::Table;

use super::image::Level;
use super::pixels::rgba_frame;
use super::text::{Drawing, Presence, TextEngine, TextPicture};
use super::{Picture, RenderError, lut};
use framelane_composition::{ElementKind, TextStyle};
use framelane_media::Frame;
use framelane_timeline::scene::{Content, Homography, Layer, Rect, Scene, TextOverrides};
use framelane_timeline::{TextBlock, TextMeasure as _, Timeline};
use redacted::{Raster, RedactedStills};
use still_cache::Form;
use stills::Stills;

pub use still_cache::StillCache;

/// Cached text measurements, besides one for each text of a frame. Counters and keyframes add one per frame.
const MAX_BLOCKS: usize = 4096;

/// Turns what the layers of one timeline's scenes show into pictures.
#[derive(Debug)]
pub struct Stage {
    text: Arc<TextEngine>,
    styles: BTreeMap<Digest, Box<TextStyle>>,
    /// Measured texts, by digest and a hash of box width and overrides.
    blocks: BTreeMap<(Digest, u64), TextBlock>,
    files: BTreeMap<Digest, PathBuf>,
    max_pixels: u64,
    /// Sources that are drawn at the size they are seen in.
    vectors: BTreeSet<Digest>,
    /// The probed sizes of the sources that can be reduced.
    sizes: BTreeMap<Digest, (u32, u32)>,
    stills: Stills,
    redacted_stills: RedactedStills,
    /// Sources whose stills are damaged.
    damaged: BTreeSet<Digest>,
    /// Drawn texts of this frame and the one before, by their pictures' IDs.
    texts: BTreeMap<u64, Text>,
    shapes: shapes::Shapes,
    /// Frames that were begun.
    frames: u64,
    tables: BTreeMap<Digest, Arc<Table>>,
}

/// A text that is kept drawn.
#[derive(Debug)]
struct Text {
    /// The last frame that showed it.
    frame: u64,
    /// `None`: it has no ink.
    drawn: Option<TextPicture>,
}

impl Stage {
    /// A stage for a timeline whose source `n` is in `files[n]`. Still pictures of more than
    /// `max_pixels` are refused.
    #[must_use]
    pub fn new(
        text: Arc<TextEngine>,
        timeline: &Timeline,
        files: &[PathBuf],
        max_pixels: u64,
    ) -> Self {
        let elements = timeline.composition.elements.iter().zip(&timeline.texts);
        let styles = elements.filter_map(|(element, text)| match &element.kind {
            ElementKind::Text(shown) => Some(((*text)?.digest, Box::new(shown.style.clone()))),
            _ => None,
        });
        let captions = timeline.captions.iter();
        let captions =
            captions.map(|caption| (caption.lines.digest, Box::new(caption.style.clone())));
        let styles = styles.chain(captions);
        let digests = timeline.sources.iter().map(|source| source.digest);
        let vectors = timeline.sources.iter().filter(|one| one.info.is_vector());
        let reducible = timeline
            .sources
            .iter()
            .filter(|one| one.info.container != "gif");
        let sizes = reducible.filter_map(|source| {
            let video = source.info.video.as_ref()?;
            Some((source.digest, (video.width, video.height)))
        });
        Self {
            text,
            styles: styles.collect(),
            blocks: BTreeMap::new(),
            files: digests.zip(files.iter().cloned()).collect(),
            max_pixels,
            vectors: vectors.map(|source| source.digest).collect(),
            sizes: sizes.collect(),
            stills: Stills::new(max_pixels).with_han_forms(timeline.composition.han_forms()),
            redacted_stills: RedactedStills::default(),
            damaged: BTreeSet::new(),
            texts: BTreeMap::new(),
            shapes: shapes::Shapes::default(),
            frames: 0,
            tables: BTreeMap::new(),
        }
    }

    /// The same, with at most `bytes` of decoded stills kept.
    #[must_use]
    pub fn with_stills_kept(mut self, bytes: usize) -> Self {
        self.stills.budget = bytes;
        self
    }

    /// The same, with the stills that earlier stages have left in `cache`. Call it after [`Stage::with_stills_kept`].
    #[must_use]
    pub fn with_still_cache(mut self, cache: StillCache) -> Self {
        self.stills
            .resume(cache, |source| self.files.contains_key(&source));
        self
    }

    /// Begins a frame. Texts of this one and the one before stay drawn, no others: a film may have thousands.
    pub fn begin_frame(&mut self) {
        let before = self.frames;
        self.frames += 1;
        self.texts.retain(|_, kept| kept.frame == before);
        self.shapes.start_frame();
        self.stills.start_frame();
        self.redacted_stills.start_frame();
        if self.blocks.len() > MAX_BLOCKS + self.texts.len() {
            self.blocks.clear();
        }
    }

    /// What layer `layer` of `scene` shows. `video` is asked for the decoded frames of sources, and for frame 0 of a
    /// nested scene.
    ///
    /// # Errors
    /// What `video` answers; [`RenderError`] when a still picture or text can't be drawn.
    pub fn picture<E: From<RenderError>>(
        &mut self,
        scene: &Scene,
        layer: &Layer,
        video: impl FnMut(u64) -> Result<Frame, E>,
    ) -> Result<Picture, E> {
        self.derived_picture(scene, layer, video, |index, frames| frames(index))
    }

    /// The same, with each video frame replaced by what `derive` computes for its index. That reads the frames of `video`
    /// with the layer's redactions applied.
    ///
    /// # Errors
    /// As [`Stage::picture`], and those of `derive`.
    pub fn derived_picture<E: From<RenderError>>(
        &mut self,
        scene: &Scene,
        layer: &Layer,
        mut video: impl FnMut(u64) -> Result<Frame, E>,
        mut derive: impl FnMut(u64, &mut dyn FnMut(u64) -> Result<Frame, E>) -> Result<Frame, E>,
    ) -> Result<Picture, E> {
        redacted::check(layer)?;
        let mut frames = |index: u64| -> Result<Frame, E> {
            Ok(redacted::video_frame(layer, index, video(index)?)?)
        };
        let mut video = |index: u64| derive(index, &mut frames);
        // Decoders only go forward: the oldest picture comes first.
        let mut earlier = Vec::with_capacity(layer.earlier.len());
        for content in layer.earlier.iter().rev() {
            earlier.push(self.shown(scene, layer, *content, &mut video)?);
        }
        earlier.reverse();
        let table = layer.table.map(|table| self.table(table)).transpose()?;
        Ok(Picture {
            earlier,
            table,
            ..self.shown(scene, layer, layer.content, &mut video)?
        })
    }

    fn shown<E: From<RenderError>>(
        &mut self,
        scene: &Scene,
        layer: &Layer,
        content: Content,
        video: &mut impl FnMut(u64) -> Result<Frame, E>,
    ) -> Result<Picture, E> {
        Ok(match content {
            Content::Video { frame, .. } => Picture::new(id(&content), video(frame)?, layer.area),
            Content::Still { source, .. } => self.still(scene, layer, source)?,
            Content::Scene { .. } => Picture::new(id(&content), video(0)?, layer.area),
            Content::Shape => match solid::card(layer) {
                Some(card) => card,
                None => Picture {
                    color: solid::color(layer),
                    ..self.shapes.picture(scene, layer)?
                },
            },
            Content::Text { text } => self.text(scene, layer, text)?,
        })
    }

    /// The table in a source.
    fn table(&mut self, source: Digest) -> Result<Arc<Table>, RenderError> {
        if let Some(table) = self.tables.get(&source) {
            return Ok(Arc::clone(table));
        }
        let table = Arc::new(lut::read(self.file(source)?)?);
        self.tables.insert(source, Arc::clone(&table));
        Ok(table)
    }

    fn file(&self, source: Digest) -> Result<&Path, RenderError> {
        let file = self.files.get(&source);
        let missing = || RenderError::Picture(format!("source {source} not found"));
        file.map(PathBuf::as_path).ok_or_else(missing)
    }

    /// Whether the still of a source was found to be damaged when it was drawn.
    #[must_use]
    pub fn is_damaged(&self, source: Digest) -> bool {
        self.damaged.contains(&source)
    }

    fn still(
        &mut self,
        scene: &Scene,
        layer: &Layer,
        source: Digest,
    ) -> Result<Picture, RenderError> {
        let file = self.file(source)?.to_owned();
        let is_vector = self.vectors.contains(&source);
        let (form, window) = if is_vector {
            let (mut form, window) = vector::raster(scene, layer, self.max_pixels);
            if self.stills.needs_viewport(source, &file, &self.text)? {
                let (area, part) = (layer.area, layer.part);
                form = form.in_viewport([area.width / part.width, area.height / part.height]);
            }
            (form, window)
        } else {
            let size = self.sizes.get(&source);
            (
                Form::Raster(size.map_or(Level::FULL, |size| Level::of(layer, *size))),
                None,
            )
        };
        let still = self
            .stills
            .get_for_crop((source, form), layer.part, &file, &self.text)?;
        if still.is_damaged {
            self.damaged.insert(source);
        }
        let frame = still.frame;
        let viewport = match form {
            Form::VectorWindow { viewport, .. } => viewport,
            _ => None,
        };
        let id = id(&(layer.content, frame.width, frame.height, viewport));
        let mut picture = Picture {
            is_vector,
            ..Picture::new(id, frame, layer.area)
        };
        if let Some(window) = &window {
            picture = picture.with_window(window);
        }
        let raster = Raster {
            source,
            file: &file,
            frame: &picture.frame,
            window: window.as_ref(),
        };
        picture.frame = self.still_frame(layer, picture.id, &raster)?;
        Ok(picture)
    }

    fn text(&mut self, scene: &Scene, layer: &Layer, text: Digest) -> Result<Picture, RenderError> {
        let style = self
            .styles
            .get(&text)
            .ok_or_else(|| RenderError::Picture(format!("text {text} not found")))?;
        let overrides = layer.text_overrides.as_ref();
        let style = &*TextOverrides::apply(overrides, style);
        let block = self
            .blocks
            .entry((text, id(&(layer.size.0.to_bits(), overrides))))
            .or_insert_with(|| self.text.measure(style, layer.size.0));
        let (window, detail) = window::of_text(scene, layer, style, block);
        let fraction = fraction(layer.rest.unwrap_or(layer.transform), detail);
        let key = text_id(text, style, layer, fraction, window);
        let drawn = if let Some(known) = self.texts.remove(&key) {
            known.drawn
        } else {
            let drawing = Drawing {
                size: layer.size,
                detail,
                corners: layer.corners,
                fraction,
                window,
                units: &layer.units,
                splits: &layer.splits,
                light: layer.light,
                marks: &layer.marks,
            };
            let baselines = overrides.and_then(TextOverrides::baseline_grid);
            self.text.draw_on(baselines, style, &drawing)?
        };
        let kept = Text {
            frame: self.frames,
            drawn: drawn.clone(),
        };
        self.texts.insert(key, kept);
        let drawn = drawn.unwrap_or_else(nothing);
        Ok(Picture {
            parts: drawn.parts,
            ..Picture::new(key, drawn.frame, drawn.area)
        })
    }
}

fn bytes_of(frame: &Frame) -> usize {
    frame.planes.iter().map(|plane| plane.data.len()).sum()
}

/// One transparent pixel, for text without ink.
fn nothing() -> TextPicture {
    TextPicture {
        frame: rgba_frame(1, 1, vec![0; 4]),
        area: Rect {
            x: 0.0,
            y: 0.0,
            width: 1.0,
            height: 1.0,
        },
        parts: Vec::new(),
    }
}

/// Where within a canvas pixel an upright box begins whose text has as many pixels as the canvas; others are
/// sampled anyway.
fn fraction(transform: Homography, detail: f64) -> (f64, f64) {
    let Homography {
        a, b, c, d, e, f, ..
    } = transform;
    let is_whole = (a - detail).abs() < 1e-9 && (d - detail).abs() < 1e-9;
    if transform.is_affine() && is_whole && b == 0.0 && c == 0.0 {
        (e - e.floor(), f - f.floor())
    } else {
        (0.0, 0.0)
    }
}

fn text_id(
    text: Digest,
    style: &TextStyle,
    layer: &Layer,
    fraction: (f64, f64),
    window: Rect,
) -> u64 {
    let numbers = [
        layer.size.0,
        layer.size.1,
        layer.detail,
        layer.corners,
        fraction.0,
        fraction.1,
        window.x,
        window.y,
        window.width,
        window.height,
    ];
    let marks = layer.marks.iter().map(|mark| {
        let look = &mark.look;
        let plate = look.plate.map(|plate| (plate.color, plate.scale.to_bits()));
        let (forward, down) = look.shift;
        let numbers = [look.opacity, look.scale, forward, down, look.smear];
        let colors = (look.fill, plate, look.glow);
        (mark.words, colors, numbers.map(f64::to_bits))
    });
    let marks: Vec<_> = marks.collect();
    let numbers = numbers.map(f64::to_bits);
    // Characters that only lie elsewhere are drawn once.
    let split_poses = layer.splits.iter().flat_map(|split| &split.poses);
    let mut poses = layer.units.iter().chain(split_poses);
    let units = poses.clone().map(|pose| {
        let slices = pose.glitch.map(|glitch| {
            let slices = glitch.slices.map(|(from, to, shift)| [from, to, shift]);
            (
                glitch.split.to_bits(),
                slices.map(|slice| slice.map(f64::to_bits)),
            )
        });
        let is_distorted = pose.is_distorted();
        is_distorted.then(|| ([pose.blur, pose.smear].map(f64::to_bits), slices))
    });
    let distorted = poses.any(UnitPose::is_distorted);
    let units: Vec<_> = units.filter(|_| distorted).collect();
    let light = layer.light.map(f64::to_bits);
    // These decide which characters form one part.
    let are_rigid = layer.units.iter().all(|pose| *pose == UnitPose::REST);
    let splits = layer
        .splits
        .iter()
        .map(|split| (split.scope, &split.starts, are_rigid));
    let splits: Vec<_> = splits.collect();
    id(&(
        text,
        &layer.text_overrides,
        numbers,
        layer.units.is_empty(),
        splits,
        units,
        Presence::of_all(style, &layer.units, &layer.splits, &layer.marks),
        light,
        marks,
    ))
}

/// The same value in every process built by the same compiler; ids never leave a process.
fn id(content: &impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    content.hash(&mut hasher);
    hasher.finish()
}
