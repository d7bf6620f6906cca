//! Programs that make every pixel of a texture from others.

use wgpu::{BindGroupLayout, RenderPipeline, TextureFormat};

use super::device::Gpu;
use super::pipelines::{bindings, module, render, texture, uniform};
use super::pool::Image;
use crate::PixelRect;

/// A program that begins at `vs_fullscreen`. Bound are its uniform, then the textures that it reads.
#[derive(Debug)]
pub(super) struct Fullscreen {
    pipeline: RenderPipeline,
    bound: BindGroupLayout,
}

impl Fullscreen {
    /// `entry` of `shader`, which reads `textures` textures and writes one of `format`.
    pub(super) fn new(
        gpu: &Gpu,
        shader: &shaders::Shader,
        entry: &str,
        textures: u32,
        format: TextureFormat,
    ) -> Self {
        let fragment = wgpu::ShaderStages::FRAGMENT;
        let mut entries = vec![uniform(0, fragment, shader.uniform.size, false)];
        entries.extend((1..=textures).map(|binding| texture(binding, fragment)));
        let bound = bindings(gpu, shader.name, &entries);
        let entries = ("vs_fullscreen", entry);
        let groups = [Some(&bound)];
        let pipeline = render(gpu, &module(gpu, shader), entries, &groups, (format, None));
        Self { pipeline, bound }
    }

    /// Fills `part` of `target`, or all of it.
    pub(super) fn record(
        &self,
        gpu: &Gpu,
        encoder: &mut wgpu::CommandEncoder,
        target: &Image,
        part: Option<PixelRect>,
        params: &impl bytemuck::NoUninit,
        read: &[&Image],
    ) {
        let params = bytemuck::bytes_of(params);
        let uniforms = gpu.uniforms(params);
        let mut entries = vec![wgpu::BindGroupEntry {
            binding: 0,
            resource: uniforms.binding(params.len()),
        }];
        let read = (1..).zip(read);
        entries.extend(read.map(|(binding, image)| wgpu::BindGroupEntry {
            binding,
            resource: wgpu::BindingResource::TextureView(image.view()),
        }));
        let group = gpu.device.create_bind_group(&wgpu::BindGroupDescriptor {
            label: None,
            layout: &self.bound,
            entries: &entries,
        });
        let mut pass = encoder.begin_render_pass(&wgpu::RenderPassDescriptor {
            label: None,
            color_attachments: &[Some(wgpu::RenderPassColorAttachment {
                view: target.view(),
                depth_slice: None,
                resolve_target: None,
                ops: wgpu::Operations {
                    load: match part {
                        Some(_) => wgpu::LoadOp::Load,
                        None => wgpu::LoadOp::Clear(wgpu::Color::TRANSPARENT),
                    },
                    store: wgpu::StoreOp::Store,
                },
            })],
            depth_stencil_attachment: None,
            timestamp_writes: None,
            occlusion_query_set: None,
            multiview_mask: None,
        });
        if let Some(part) = part {
            pass.set_scissor_rect(part.x, part.y, part.width, part.height);
        }
        pass.set_pipeline(&self.pipeline);
        pass.set_bind_group(0, &group, &[]);
        pass.draw(0..3, 0..1);
    }
}
