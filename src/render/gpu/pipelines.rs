//! The shader catalogue as pipelines, made once a device.

use std::cell::OnceCell;

use super::device::Gpu;
use super::fullscreen::{Fullscreen, Variants};
use super::offscreen;
use super::passes::Passes;
use shaders::Shader;
use shaders::programs::{blend, composite, planes, ramp};
use wgpu::{BindGroupLayout, BindGroupLayoutEntry, BindingType, ShaderStages};

/// What the canvas is made of.
pub(super) const CANVAS: wgpu::TextureFormat = wgpu::TextureFormat::Rgba8Unorm;

/// How a picture's texels are read.
#[derive(Debug)]
pub(super) struct Filters {
    /// Whole-pixel copies.
    pub(super) copy: wgpu::RenderPipeline,
    /// Enlarged or turned.
    pub(super) bilinear: wgpu::RenderPipeline,
    /// Reduced.
    pub(super) tent: wgpu::RenderPipeline,
    /// Turned out of the target's plane.
    pub(super) tilted: wgpu::RenderPipeline,
}

/// Every pipeline, with the layouts of what is bound to it.
#[derive(Debug)]
pub(super) struct Pipelines {
    /// Pictures onto the canvas.
    pub(super) canvas: Filters,
    /// Pictures into textures of their own.
    raster: OnceCell<Filters>,
    /// One of several faces in space.
    face: OnceCell<wgpu::RenderPipeline>,
    drawing: wgpu::ShaderModule,
    /// Group 0 of all those above: the layer's uniform, at a dynamic offset.
    pub(super) layer_uniform: BindGroupLayout,
    /// Group 1: the picture.
    pub(super) layer_picture: BindGroupLayout,
    /// A drawn layer over a copy of what lies under it.
    pub(super) blend: Fullscreen,
    /// Two pictures, mixed pixel by pixel.
    mix: OnceCell<Fullscreen>,
    passes: OnceCell<Passes>,
    pub(super) variants: Variants,
    /// Canvas to planes.
    pub(super) rgb_to_yuv: wgpu::ComputePipeline,
    /// Its group 0.
    pub(super) canvas_planes: BindGroupLayout,
}

impl Pipelines {
    pub(super) fn new(gpu: &Gpu) -> Self {
        let both = ShaderStages::VERTEX_FRAGMENT;
        let fragment = ShaderStages::FRAGMENT;
        let compute = ShaderStages::COMPUTE;
        let layer_uniform = bindings(
            gpu,
            "layer",
            &[uniform(0, both, composite::SHADER.uniform.size, true)],
        );
        let layer_picture = bindings(gpu, "picture", &[texture(0, fragment, false)]);
        let canvas_planes = bindings(
            gpu,
            "canvas",
            &[
                uniform(0, compute, planes::RGB_TO_YUV.uniform.size, false),
                texture(1, compute, false),
                BindGroupLayoutEntry {
                    binding: 2,
                    visibility: compute,
                    ty: BindingType::Buffer {
                        ty: wgpu::BufferBindingType::Storage { read_only: false },
                        has_dynamic_offset: false,
                        min_binding_size: None,
                    },
                    count: None,
                },
            ],
        );
        let drawing = module(gpu, &composite::SHADER);
        let groups = [Some(&layer_uniform), Some(&layer_picture)];
        let canvas = Filters::new(gpu, &drawing, &groups, CANVAS);
        let blend = Fullscreen::new(gpu, &blend::SHADER, "fs_blend", 2, CANVAS);
        let rgb_to_yuv = gpu
            .device
            .create_compute_pipeline(&wgpu::ComputePipelineDescriptor {
                label: Some("rgb_to_yuv"),
                layout: Some(&layout(gpu, &[Some(&canvas_planes)])),
                module: &module(gpu, &planes::RGB_TO_YUV),
                entry_point: Some("cs_rgb_to_yuv"),
                compilation_options: wgpu::PipelineCompilationOptions::default(),
                cache: None,
            });
        Self {
            canvas,
            raster: OnceCell::new(),
            face: OnceCell::new(),
            drawing,
            layer_uniform,
            layer_picture,
            blend,
            mix: OnceCell::new(),
            passes: OnceCell::new(),
            variants: Variants::default(),
            rgb_to_yuv,
            canvas_planes,
        }
    }
}

/// A layer over what is there.
const OVER: Option<wgpu::BlendState> = Some(wgpu::BlendState::PREMULTIPLIED_ALPHA_BLENDING);

/// Light that is added to what is there.
const ADDED: wgpu::BlendComponent = wgpu::BlendComponent {
    src_factor: wgpu::BlendFactor::One,
    dst_factor: wgpu::BlendFactor::One,
    operation: wgpu::BlendOperation::Add,
};

impl Filters {
    fn new(
        gpu: &Gpu,
        drawing: &wgpu::ShaderModule,
        groups: &[Option<&BindGroupLayout>],
        format: wgpu::TextureFormat,
    ) -> Self {
        let filter = |entry| {
            render(
                gpu,
                drawing,
                ("vs_layer", entry),
                groups,
                (format, OVER),
                &[],
            )
        };
        Self {
            copy: filter("fs_copy"),
            bilinear: filter("fs_bilinear"),
            tent: filter("fs_tent"),
            tilted: filter("fs_tilted"),
        }
    }
}

impl Pipelines {
    /// What draws pictures into textures of their own, made when the first one is drawn.
    pub(super) fn raster(&self, gpu: &Gpu) -> &Filters {
        let groups = [Some(&self.layer_uniform), Some(&self.layer_picture)];
        let make = || Filters::new(gpu, &self.drawing, &groups, offscreen::FORMAT);
        self.raster.get_or_init(make)
    }

    /// What draws faces in space, made when the first one is drawn.
    pub(super) fn face(&self, gpu: &Gpu) -> &wgpu::RenderPipeline {
        let groups = [Some(&self.layer_uniform), Some(&self.layer_picture)];
        let blend = wgpu::BlendState {
            color: ADDED,
            alpha: ADDED,
        };
        let target = (CANVAS, Some(blend));
        let make = || {
            render(
                gpu,
                &self.drawing,
                ("vs_layer", "fs_face"),
                &groups,
                target,
                &[],
            )
        };
        self.face.get_or_init(make)
    }

    /// What mixes two pictures, made when the first change is drawn.
    pub(super) fn mix(&self, gpu: &Gpu) -> &Fullscreen {
        let make = || Fullscreen::new(gpu, &ramp::SHADER, "fs_mix", 2, CANVAS);
        self.mix.get_or_init(make)
    }

    /// The programs that work on pictures, made when the first one is needed.
    pub(super) fn passes(&self, gpu: &Gpu) -> &Passes {
        self.passes.get_or_init(|| Passes::new(gpu))
    }
}

pub(super) fn module(gpu: &Gpu, shader: &Shader) -> wgpu::ShaderModule {
    gpu.device
        .create_shader_module(wgpu::ShaderModuleDescriptor {
            label: Some(shader.name),
            source: wgpu::ShaderSource::Wgsl(shader.source().into()),
        })
}

fn layout(gpu: &Gpu, groups: &[Option<&BindGroupLayout>]) -> wgpu::PipelineLayout {
    gpu.device
        .create_pipeline_layout(&wgpu::PipelineLayoutDescriptor {
            label: None,
            bind_group_layouts: groups,
            immediate_size: 0,
        })
}

pub(super) fn render(
    gpu: &Gpu,
    module: &wgpu::ShaderModule,
    (vertex, fragment): (&str, &str),
    groups: &[Option<&BindGroupLayout>],
    (format, blend): (wgpu::TextureFormat, Option<wgpu::BlendState>),
    constants: &[(&str, f64)],
) -> wgpu::RenderPipeline {
    gpu.device
        .create_render_pipeline(&wgpu::RenderPipelineDescriptor {
            label: Some(fragment),
            layout: Some(&layout(gpu, groups)),
            vertex: wgpu::VertexState {
                module,
                entry_point: Some(vertex),
                compilation_options: wgpu::PipelineCompilationOptions::default(),
                buffers: &[],
            },
            primitive: wgpu::PrimitiveState::default(),
            depth_stencil: None,
            multisample: wgpu::MultisampleState::default(),
            fragment: Some(wgpu::FragmentState {
                module,
                entry_point: Some(fragment),
                compilation_options: wgpu::PipelineCompilationOptions {
                    constants,
                    ..Default::default()
                },
                targets: &[Some(wgpu::ColorTargetState {
                    format,
                    blend,
                    write_mask: wgpu::ColorWrites::ALL,
                })],
            }),
            multiview_mask: None,
            cache: None,
        })
}

pub(super) fn bindings(
    gpu: &Gpu,
    label: &str,
    entries: &[BindGroupLayoutEntry],
) -> BindGroupLayout {
    gpu.device
        .create_bind_group_layout(&wgpu::BindGroupLayoutDescriptor {
            label: Some(label),
            entries,
        })
}

pub(super) fn uniform(
    binding: u32,
    visibility: ShaderStages,
    size: usize,
    dynamic: bool,
) -> BindGroupLayoutEntry {
    BindGroupLayoutEntry {
        binding,
        visibility,
        ty: BindingType::Buffer {
            ty: wgpu::BufferBindingType::Uniform,
            has_dynamic_offset: dynamic,
            min_binding_size: u64::try_from(size).ok().and_then(std::num::NonZeroU64::new),
        },
        count: None,
    }
}

pub(super) fn texture(
    binding: u32,
    visibility: ShaderStages,
    filterable: bool,
) -> BindGroupLayoutEntry {
    BindGroupLayoutEntry {
        binding,
        visibility,
        ty: BindingType::Texture {
            sample_type: wgpu::TextureSampleType::Float { filterable },
            view_dimension: wgpu::TextureViewDimension::D2,
            multisampled: false,
        },
        count: None,
    }
}
