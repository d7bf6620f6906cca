//! One frame with its nested scenes as one submission, or as several if it exceeds the texture budget.

use wgpu::{LoadOp, TextureUsages};

use super::draw::{self, Prepared};
use super::pipelines::CANVAS;
use super::pool::Image;
use super::readback::{self, Chroma};
use super::{GpuCompositor, WorkedOn, blend};
use crate::graph::Draw;
use crate::{Graph, Picture, RenderError, Unfinished, need, nested};

/// Canvas bytes that a software adapter draws per submission: a few seconds of work, well within the device's timeout.
const MAX_SOFTWARE_BYTES: u64 = 1 << 30;

/// The format that is read back.
#[derive(Debug, Clone, Copy)]
pub(super) enum Output {
    Rgba,
    Yuv(Chroma),
}

/// The state that all scenes of a frame share.
struct Recording {
    encoder: wgpu::CommandEncoder,
    /// The previous frame's processed layers.
    previous: Vec<WorkedOn>,
    /// Texture bytes since the last eviction.
    texture_bytes: u64,
    /// Canvas bytes that a software adapter has to draw for `encoder`.
    drawn_bytes: u64,
}

/// The target of one scene, with the draws that wait to share a render pass.
struct Canvas {
    target: Image,
    load: LoadOp<wgpu::Color>,
    calls: Vec<(Prepared, Image)>,
}

impl GpuCompositor {
    /// Submits a frame and its readback, without waiting for them.
    pub(super) fn begin(
        &mut self,
        graph: &Graph,
        pictures: &[Picture],
        output: Output,
    ) -> Result<Unfinished, RenderError> {
        self.textures.retain(&nested::all_ids(pictures));
        let mut recording = Recording {
            encoder: self.gpu.encoder(),
            previous: std::mem::take(&mut self.worked_on),
            texture_bytes: 0,
            drawn_bytes: 0,
        };
        let target = self.compose(graph, pictures, &mut recording);
        let encoder = recording.encoder;
        let begun = target.and_then(|target| match output {
            Output::Rgba => readback::rgba(&self.gpu, encoder, &target),
            Output::Yuv(chroma) => {
                readback::yuv(&self.gpu, &self.pipelines, encoder, &target, chroma)
            }
        });
        if let Err(error) = &begun {
            // The commands that fill cached textures may not have been submitted.
            self.evict(0);
            if let RenderError::Limit(_) = error {
                // The device stays in use, and only a submission frees the staged uploads.
                self.gpu.flush(self.gpu.encoder())?;
            }
        }
        begun
    }

    /// Records `graph`, and returns its target.
    fn compose(
        &mut self,
        graph: &Graph,
        pictures: &[Picture],
        recording: &mut Recording,
    ) -> Result<Image, RenderError> {
        let region = graph.region;
        let usage = TextureUsages::RENDER_ATTACHMENT
            | TextureUsages::COPY_SRC
            | TextureUsages::COPY_DST
            | TextureUsages::TEXTURE_BINDING;
        let [r, g, b, a] = graph.background.map(|channel| f64::from(channel) / 255.0);
        let mut canvas = Canvas {
            target: self
                .gpu
                .texture("target", (region.width, region.height), CANVAS, usage)?,
            load: LoadOp::Clear(wgpu::Color { r, g, b, a }),
            calls: Vec::new(),
        };
        for draw in graph.visible(pictures) {
            let scenes = self.compose_nested(draw, pictures, &mut canvas, recording)?;
            self.reserve(draw, pictures, &mut canvas, recording)?;
            // After `reserve`, which may evict.
            self.textures.scenes.extend(scenes);
            let draw = &mut draw.clone();
            let image = self.finished(
                draw,
                region,
                pictures,
                &mut recording.previous,
                &mut recording.encoder,
            )?;
            if draw.reads_canvas() {
                self.record_calls(&mut canvas, recording);
                let target = (&canvas.target, region);
                blend::record(
                    &self.gpu,
                    &self.pipelines,
                    &mut recording.encoder,
                    target,
                    draw,
                    image,
                )?;
            } else {
                canvas.calls.push((Prepared::new(draw, region), image));
            }
        }
        self.record_calls(&mut canvas, recording);
        Ok(canvas.target)
    }

    /// The textures of the nested scenes that `draw` shows, by picture ID.
    fn compose_nested(
        &mut self,
        draw: &Draw,
        pictures: &[Picture],
        canvas: &mut Canvas,
        recording: &mut Recording,
    ) -> Result<Vec<(u64, Image)>, RenderError> {
        let mut scenes = Vec::new();
        for picture in draw.pictures(pictures) {
            if let Some(cached) = self.textures.scenes.get(&picture.id) {
                scenes.push((picture.id, cached.clone()));
            } else if let Some(scene) = &picture.nested {
                // The scene may end the submission, and uploads are protected from reuse only until then.
                if !canvas.calls.is_empty() {
                    self.record_calls(canvas, recording);
                }
                scenes.push((
                    picture.id,
                    self.compose(&scene.graph, &scene.pictures, recording)?,
                ));
            }
        }
        Ok(scenes)
    }

    /// Accounts for `draw`. If it does not fit, the commands so far are executed first.
    fn reserve(
        &mut self,
        draw: &Draw,
        pictures: &[Picture],
        canvas: &mut Canvas,
        recording: &mut Recording,
    ) -> Result<(), RenderError> {
        let bytes = draw.bytes(pictures);
        let is_full = recording.texture_bytes > 0
            && recording.texture_bytes.saturating_add(bytes) > self.gpu.memory;
        if is_full || recording.drawn_bytes > MAX_SOFTWARE_BYTES {
            self.record_calls(canvas, recording);
            if is_full {
                recording.previous.clear();
                recording.texture_bytes = self.evict(self.gpu.memory.saturating_sub(bytes) / 2);
            }
            recording.drawn_bytes = 0;
            self.gpu.flush(std::mem::replace(
                &mut recording.encoder,
                self.gpu.encoder(),
            ))?;
        }
        recording.texture_bytes += bytes;
        if self.gpu.is_software() {
            recording.drawn_bytes += need::canvas(draw.bounds);
        }
        Ok(())
    }

    fn record_calls(&self, canvas: &mut Canvas, recording: &mut Recording) {
        let load = std::mem::replace(&mut canvas.load, LoadOp::Load);
        draw::record(
            &self.gpu,
            &self.pipelines,
            &mut recording.encoder,
            &canvas.target,
            load,
            &canvas.calls,
        );
        canvas.calls.clear();
    }

    /// Evicts cached textures down to `max_bytes`, and returns the remaining bytes.
    fn evict(&mut self, max_bytes: u64) -> u64 {
        self.worked_on.clear();
        self.tables.clear();
        self.textures.shrink(max_bytes)
    }
}
