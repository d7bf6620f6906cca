//! One output frame after the other as its encoder takes it, by the cheapest path that gives the
//! right pixels. The path is a function of the frame's scene and the sources alone, never
//! of what was drawn before: any cut of the timeline gives the same bytes.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use cluster::model::{Failure, FrameIndex};

use super::cutouts::{Cutouts, Verdicts};
use super::decoders::{Decoders, Use};
use crate::composition::time::MediaTime;
use crate::damage::{BACKGROUND, Damage};
use crate::failure;
use crate::media::{Frame, MediaError, cpu_time};
use crate::memory::Budget;
use crate::render::path::{Path, PathCounts};
use crate::render::planar::{PlanarCompositor, is_faster_on_cpu};
use crate::render::{
    Backend, GpuTraffic, Graph, NestedScene, Picture, RenderError, Stage, Unfinished, occlusion,
    video_window, waveform,
};
use crate::scene::{Content, Graphic, Layer, Node, Scene};
use crate::stages::StageTimes;
use crate::timeline::{Evaluated, Timeline};
use crate::tools::Tools;

/// Draws the frames of one run.
pub(super) struct Painter<'a> {
    tools: &'a mut Tools,
    stage: Stage,
    timeline: &'a Timeline,
    decoders: Decoders,
    /// The scene of the frame that was begun last.
    last: Option<Scene>,
    /// The frame that was finished last.
    finished: Option<Frame>,
    planar: PlanarCompositor,
    /// The video frames of the current scene, and the element whose decoder has each. Layers that show the same one share it.
    decoded: BTreeMap<Content, Option<usize>>,
    /// This thread's CPU time in decoders.
    reading: Duration,
    /// The nested scenes of the current frame, each with its damaged elements.
    nested: BTreeMap<Content, (Arc<NestedScene>, BTreeSet<usize>)>,
    cutouts: Cutouts,
    verdicts: Verdicts,
    /// Whether the encoder takes NV12.
    pub(super) prefers_nv12: bool,
    /// Elements of the last scene whose pictures are damaged.
    damaged: BTreeSet<usize>,
    damage: Damage,
    paths: PathCounts,
}

/// A frame on its way.
pub(super) enum Begun {
    /// The same as the one before.
    Same,
    /// It is there.
    Finished(Frame),
    /// The compositor draws it.
    Drawing(Unfinished),
}

/// Why a layer has no picture.
enum Unseen {
    Media(MediaError),
    Render(RenderError),
    Model(anyhow::Error),
}

impl From<RenderError> for Unseen {
    fn from(error: RenderError) -> Self {
        Self::Render(error)
    }
}

impl<'a> Painter<'a> {
    pub(super) fn new(
        tools: &'a mut Tools,
        stage: Stage,
        timeline: &'a Timeline,
        decoders: Decoders,
    ) -> Self {
        Self {
            planar: PlanarCompositor::new(Budget(tools.settings().memory).textures()),
            tools,
            stage,
            timeline,
            decoders,
            last: None,
            finished: None,
            decoded: BTreeMap::new(),
            reading: Duration::ZERO,
            nested: BTreeMap::new(),
            cutouts: Cutouts::default(),
            verdicts: Verdicts::default(),
            prefers_nv12: false,
            damaged: BTreeSet::new(),
            damage: Damage::default(),
            paths: PathCounts::default(),
        }
    }

    pub(super) fn into_decoders(self) -> Decoders {
        self.decoders
    }

    /// What was damaged, or had no clear matte, since this was asked last.
    pub(super) fn take_damage(&mut self) -> Damage {
        for (element, (first, last), has_people) in std::mem::take(&mut self.verdicts).uncertain() {
            let (from, to) = (self.nanos(first), self.nanos(last + 1));
            self.damage.add_uncertain(element, from, to);
            if !has_people {
                self.damage.add_nobody(element, from, to);
            }
        }
        std::mem::take(&mut self.damage)
    }

    /// How the frames since this was asked last were made.
    pub(super) fn take_paths(&mut self) -> PathCounts {
        std::mem::take(&mut self.paths)
    }

    /// The GPU traffic since the previous call.
    pub(super) fn take_traffic(&mut self) -> GpuTraffic {
        self.tools.take_gpu_traffic()
    }

    /// The CPU time of each stage so far.
    pub(super) fn stage_times(&self) -> StageTimes {
        StageTimes::now(self.reading)
    }

    /// Begins output frame `frame`. Frames are finished in the order in which they were begun.
    pub(super) fn begin(&mut self, frame: FrameIndex) -> Result<Begun, Failure> {
        let shown = self.timeline.evaluate(frame);
        let (path, begun) = if self.last.as_ref() == Some(&shown.scene) {
            (Path::Same, Begun::Same)
        } else {
            self.draw(&shown)?
        };
        self.paths.add(path);
        self.note_damage(frame, &shown);
        self.last = Some(shown.scene);
        Ok(begun)
    }

    /// The picture of a frame that was begun.
    pub(super) fn finish(&mut self, begun: Begun) -> Result<Frame, Failure> {
        let frame = match begun {
            Begun::Same => self.finished.clone(),
            Begun::Finished(frame) => Some(frame),
            Begun::Drawing(unfinished) => Some(unfinished().map_err(|error| {
                self.tools.drop_compositor();
                failure::of_render(&error, None)
            })?),
        };
        self.finished.clone_from(&frame);
        frame.ok_or_else(|| failure::engine("no previous frame to repeat"))
    }

    fn draw(&mut self, shown: &Evaluated) -> Result<(Path, Begun), Failure> {
        self.stage.begin_frame();
        self.decoded.clear();
        self.damaged.clear();
        // The occlusion test already decodes.
        self.keep_decoders(&shown.all_layers());
        let visible = self.unoccluded(shown)?;
        let layers = visible.all_layers();
        Budget(self.tools.settings().memory).check_layers(self.timeline, &layers)?;
        let contents: BTreeSet<Content> = layers.iter().map(|(layer, _)| layer.content).collect();
        self.nested.retain(|content, _| contents.contains(content));
        self.keep_decoders(&layers);
        self.cutouts
            .begin_frame(layers.iter().map(|(layer, _)| *layer));
        let (graph, pictures) = self.compile(&visible)?;
        self.decoders.close_released();
        let begun = self.composite(&graph, &pictures);
        self.planar.end_frame(&pictures);
        begun.map_err(|error| self.undrawn(&error))
    }

    /// Releases the decoders that none of `layers` reads.
    fn keep_decoders(&mut self, layers: &[(&Layer, Option<usize>)]) {
        let videos: Vec<_> = layers
            .iter()
            .filter_map(|(layer, element)| Some((video(layer)?, *element)))
            .collect();
        self.decoders.keep(|at| {
            let mut own = videos.iter().filter(|(_, element)| *element == at.element);
            own.any(|((now, earlier), _)| {
                !at.is_round_before || earlier.iter().any(|frame| frame > now)
            })
        });
    }

    fn compile(&mut self, shown: &Evaluated) -> Result<(Graph, Vec<Picture>), Failure> {
        let layers = || shown.scene.layers().zip(&shown.elements);
        // A cutout may read earlier frames. Other layers can then share its decoder, but not the reverse.
        for (layer, element) in layers().filter(|(layer, _)| layer.removes_background) {
            self.picture(&shown.scene, layer, *element)?;
        }
        let pictures = layers().map(|(layer, element)| self.picture(&shown.scene, layer, *element));
        let pictures = pictures.collect::<Result<Vec<_>, _>>()?;
        let graph = Graph::whole(&shown.scene, &pictures);
        Budget(self.tools.settings().memory).check_draws(
            self.timeline,
            &graph,
            &pictures,
            &shown.elements,
        )?;
        Ok((graph, pictures))
    }

    /// A layer's nested scene, which is compiled once while it does not change.
    fn compile_nested(
        &mut self,
        content: Content,
        nested: &Evaluated,
    ) -> Result<Arc<NestedScene>, Failure> {
        if !self.nested.contains_key(&content) {
            let outer = std::mem::take(&mut self.damaged);
            let visible = self.unoccluded(nested)?;
            let (graph, pictures) = self.compile(&visible)?;
            let scene = Arc::new(NestedScene::new(graph, pictures));
            let damaged = std::mem::replace(&mut self.damaged, outer);
            self.nested.insert(content, (scene, damaged));
        }
        let (scene, damaged) = &self.nested[&content];
        self.damaged.extend(damaged);
        Ok(Arc::clone(scene))
    }

    fn composite(
        &mut self,
        graph: &Graph,
        pictures: &[Picture],
    ) -> Result<(Path, Begun), RenderError> {
        let takes_planes = self.timeline.composition.coding().takes_planes();
        if self.tools.backend() == Backend::Gpu
            && !(takes_planes && is_faster_on_cpu(graph, pictures))
        {
            match self.composite_in_rgb(graph, pictures) {
                // An image exceeds the GPU's texture size. The CPU has no such limit.
                Err(RenderError::Limit(_)) => {}
                begun => return begun,
            }
        }
        if self.prefers_nv12
            && let Some((path, frame)) = self.planar.draw_over_nv12(graph, pictures)?
        {
            return Ok((path, Begun::Finished(frame)));
        }
        if takes_planes && let Some((path, frame)) = self.planar.draw_nested(graph, pictures)? {
            return Ok((path, Begun::Finished(frame)));
        }
        let pictures = self.planar.flatten(graph, pictures)?;
        self.composite_in_rgb(graph, &pictures)
    }

    fn composite_in_rgb(
        &mut self,
        graph: &Graph,
        pictures: &[Picture],
    ) -> Result<(Path, Begun), RenderError> {
        let compositor = self.tools.compositor()?;
        let drawing = if !self.timeline.composition.coding().takes_planes() {
            compositor.begin_rgba(graph, pictures)?
        } else if self.prefers_nv12 {
            compositor.begin_nv12(graph, pictures)?
        } else {
            compositor.begin_i420(graph, pictures)?
        };
        Ok((Path::Composite, Begun::Drawing(drawing)))
    }

    /// Adds the damaged elements of `frame`, and the verdicts on its mattes, to what is reported.
    fn note_damage(&mut self, frame: FrameIndex, shown: &Evaluated) {
        for &element in &self.damaged {
            self.damage
                .add(element, self.nanos(frame.0), self.nanos(frame.0 + 1));
        }
        if self.cutouts.is_empty() {
            return;
        }
        for (layer, element) in shown.all_layers() {
            if let Some(element) = element.filter(|_| layer.removes_background)
                && let Some(verdict) = self.cutouts.verdict(layer)
            {
                self.verdicts.add(element, frame.0, verdict);
            }
        }
    }

    /// The start of an output frame.
    fn nanos(&self, frame: u64) -> i64 {
        let time = MediaTime::of_frame(FrameIndex(frame), self.timeline.composition.frame_rate);
        i64::try_from(time.floor_nanos()).unwrap_or(i64::MAX)
    }

    /// `shown` without the bottom nodes that an opaque video hides. They are never decoded.
    fn unoccluded<'s>(&mut self, shown: &'s Evaluated) -> Result<Cow<'s, Evaluated>, Failure> {
        let sources = &self.timeline.sources;
        let is_plain = |layer: &Layer| {
            let mut sources = sources
                .iter()
                .filter(|one| one.info.video.as_ref().is_some_and(|video| video.plain));
            sources.any(|one| matches!(layer.content, Content::Video { source, .. } if source == one.digest))
        };
        let covering = occlusion::covering_videos(&shown.scene).filter(|(node, _)| *node > 0);
        for (rank, (node, layer)) in covering.enumerate() {
            // Only decoding shows whether a source that is not plain has alpha. The memory check comes later, so
            // that is tried for one at most.
            if rank == 0 || is_plain(layer) {
                let index = shown.scene.nodes[..node]
                    .iter()
                    .flat_map(Node::layers)
                    .count();
                let elements = shown.elements.get(index..).unwrap_or_default();
                if occlusion::is_opaque(
                    &self
                        .picture(&shown.scene, layer, elements.first().copied().flatten())?
                        .frame,
                ) {
                    let scene = Scene {
                        nodes: shown.scene.nodes[node..].to_vec(),
                        ..shown.scene
                    };
                    return Ok(Cow::Owned(Evaluated {
                        scene,
                        elements: elements.to_vec(),
                    }));
                }
            }
        }
        Ok(Cow::Borrowed(shown))
    }

    /// The layer of a waveform with its outline. `None`: it is no waveform.
    fn outlined(&mut self, layer: &Layer) -> Result<Option<Layer>, MediaError> {
        let Some((graphic, wave)) = layer
            .graphic
            .as_deref()
            .and_then(|graphic| Some((graphic, graphic.wave?)))
        else {
            return Ok(None);
        };
        let source = self
            .timeline
            .sources
            .iter()
            .position(|source| source.digest == wave.source);
        let read = |from, out: &mut [f32]| {
            self.decoders
                .audio(source.unwrap_or(usize::MAX), wave.track, from, out)
        };
        let graphic = Graphic {
            path: waveform::outline(&wave, layer.size, read)?,
            wave: None,
            ..graphic.clone()
        };
        Ok(Some(Layer {
            graphic: graphic.path.is_some().then(|| Box::new(graphic)),
            ..layer.clone()
        }))
    }

    /// What `layer` of `scene` shows.
    fn picture(
        &mut self,
        scene: &Scene,
        layer: &Layer,
        element: Option<usize>,
    ) -> Result<Picture, Failure> {
        let composition = &self.timeline.composition;
        let is_drawn = matches!(layer.content, Content::Shape | Content::Scene { .. });
        let path = || match element.map(|element| composition.path_of(element)) {
            Some(path) if is_drawn => path.to_owned(),
            None if is_drawn => "background_gradient".to_owned(),
            Some(path) => format!("{path}.source_url"),
            None => "background_image_url".to_owned(),
        };
        let outlined = self
            .outlined(layer)
            .map_err(|error| failure::of_media(&error, Some(&path())))?;
        let layer = outlined.as_ref().unwrap_or(layer);
        let nested = layer
            .nested
            .as_ref()
            .map(|nested| self.compile_nested(layer.content, nested))
            .transpose()?;
        let (decoders, timeline) = (&mut self.decoders, self.timeline);
        let (now, mut frames) = video(layer).unwrap_or_default();
        if !frames.is_empty() {
            frames.push(now);
        }
        // Effects that read earlier frames need their own decoder.
        let history = if layer.removes_background {
            Layer::MATTE_HISTORY
        } else {
            0
        };
        let needs_history = layer.removes_background && self.cutouts.needs_history(layer);
        let reader = match self.decoded.get(&layer.content.unredacted()) {
            Some(other) if frames.is_empty() && !needs_history => *other,
            _ => element,
        };
        let source = match element {
            Some(element) => timeline.source_of(element),
            None => timeline.background_source(),
        };
        let track = source.and_then(|(_, info)| info.video.as_ref());
        let mut window =
            track.and_then(|track| video_window(scene, layer, (track.width, track.height)));
        let mut decode = |frame| {
            if let Some(scene) = &nested {
                return Ok(scene.placeholder(composition.coding()));
            }
            let is_round_before = frame > now;
            let round = frames.iter().filter(|one| (**one > now) == is_round_before);
            // A cutout reads its history again when its crop moves.
            let oldest = round.min().or(layer.removes_background.then_some(&now));
            let oldest = oldest.map(|oldest| oldest.saturating_sub(history));
            let Some((source, info)) = source else {
                let message = "a layer has no source".to_owned();
                return Err(Unseen::Media(MediaError::Engine(message)));
            };
            let at = Use {
                element: reader,
                is_round_before,
            };
            let start = cpu_time::thread();
            let resampled = window.and_then(|window| {
                decoders
                    .window(at, source, frame, &window, info)
                    .transpose()
            });
            let decoded = resampled.unwrap_or_else(|| {
                window = None;
                decoders.frame(at, source, frame, oldest, info)
            });
            self.reading += cpu_time::thread().saturating_sub(start);
            decoded.map_err(Unseen::Media)
        };
        let picture = if layer.removes_background {
            let mut infer = |rgb| self.tools.find_people(rgb).map_err(Unseen::Model);
            self.cutouts
                .picture(&mut self.stage, scene, layer, &mut decode, &mut infer)
        } else {
            self.stage.picture(scene, layer, decode)
        };
        let picture = picture.map(|picture| match &window {
            Some(window) => picture.with_window(window),
            None => Picture { nested, ..picture },
        });
        let is_damaged = match layer.content {
            Content::Video { .. } => self.decoders.is_damaged(reader),
            Content::Still { source, .. } => self.stage.is_damaged(source),
            Content::Text { .. } | Content::Shape | Content::Scene { .. } => false,
        };
        self.damaged
            .extend(is_damaged.then_some(element.unwrap_or(BACKGROUND)));
        if matches!(layer.content, Content::Video { .. }) {
            self.decoded.insert(layer.content.unredacted(), reader);
        }
        picture.map_err(|error| match error {
            Unseen::Media(error) => failure::of_media(&error, Some(&path())),
            Unseen::Render(error) => failure::of_render(&error, Some(&path())),
            Unseen::Model(error) => {
                failure::engine(format!("background removal failed: {error:#}"))
            }
        })
    }

    /// A drawing that failed; a lost device is dropped, so that the next try makes another.
    fn undrawn(&mut self, error: &RenderError) -> Failure {
        if matches!(
            error,
            RenderError::DeviceLost(_) | RenderError::OutOfMemory(_)
        ) {
            self.tools.drop_compositor();
        }
        failure::of_render(error, None)
    }
}

/// The frame that a layer shows of a video, and those that its effects look back to.
fn video(layer: &Layer) -> Option<(u64, Vec<u64>)> {
    let frame = |content: &Content| match content {
        Content::Video { frame, .. } => Some(*frame),
        _ => None,
    };
    Some((
        frame(&layer.content)?,
        layer.earlier.iter().filter_map(frame).collect(),
    ))
}
