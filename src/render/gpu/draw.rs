//! The draws of a graph as draw calls: one uniform and one quad each, all in one pass.

use shaders::programs::composite::Layer as LayerUniform;

use super::device::Gpu;
use super::pipelines::{CANVAS, Pipelines};
use super::pool::{Image, STEP};
use crate::PixelRect;
use crate::change::PlacedFace;
use crate::geometry::Placement;
use crate::graph::Draw;
use crate::offscreen::{Instance, Offscreen};
use framelane_timeline::scene::Homography;

/// How a layer's texels are read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Filter {
    Copy,
    Bilinear,
    Tent,
    Tilted,
    Face,
}

/// A draw in the device's numbers, without its texture.
pub(super) struct Prepared {
    uniform: LayerUniform,
    filter: Filter,
}

/// Draws `calls` over `target`, back to front, after `load`.
pub(super) fn record(
    gpu: &Gpu,
    pipelines: &Pipelines,
    encoder: &mut wgpu::CommandEncoder,
    target: &Image,
    load: wgpu::LoadOp<wgpu::Color>,
    calls: &[(Prepared, Image)],
) {
    let uniforms = uniforms(gpu, pipelines, calls);
    let pictures: Vec<wgpu::BindGroup> = calls
        .iter()
        .map(|(_, image)| {
            gpu.device.create_bind_group(&wgpu::BindGroupDescriptor {
                label: Some("picture"),
                layout: &pipelines.layer_picture,
                entries: &[wgpu::BindGroupEntry {
                    binding: 0,
                    resource: wgpu::BindingResource::TextureView(image.view()),
                }],
            })
        })
        .collect();
    let mut pass = encoder.begin_render_pass(&wgpu::RenderPassDescriptor {
        label: Some("layers"),
        color_attachments: &[Some(wgpu::RenderPassColorAttachment {
            view: target.view(),
            depth_slice: None,
            resolve_target: None,
            ops: wgpu::Operations {
                load,
                store: wgpu::StoreOp::Store,
            },
        })],
        depth_stencil_attachment: None,
        timestamp_writes: None,
        occlusion_query_set: None,
        multiview_mask: None,
    });
    let Some(uniforms) = uniforms else {
        return;
    };
    let is_canvas = target.texture().format() == CANVAS;
    let filters = if is_canvas {
        &pipelines.canvas
    } else {
        pipelines.raster(gpu)
    };
    let mut offset = 0;
    for ((prepared, _), picture) in calls.iter().zip(&pictures) {
        pass.set_pipeline(match prepared.filter {
            Filter::Copy => &filters.copy,
            Filter::Bilinear => &filters.bilinear,
            Filter::Tent => &filters.tent,
            Filter::Tilted => &filters.tilted,
            Filter::Face => pipelines.face(gpu),
        });
        pass.set_bind_group(0, &uniforms, &[offset]);
        pass.set_bind_group(1, picture, &[]);
        pass.draw(0..6, 0..1);
        offset += u32::try_from(STEP).expect("a small constant");
    }
}

/// All uniforms in one buffer, bound with a dynamic offset. None: there are none.
fn uniforms(
    gpu: &Gpu,
    pipelines: &Pipelines,
    calls: &[(Prepared, Image)],
) -> Option<wgpu::BindGroup> {
    if calls.is_empty() {
        return None;
    }
    let mut bytes = vec![0; STEP * calls.len()];
    for ((prepared, _), place) in calls.iter().zip(bytes.chunks_exact_mut(STEP)) {
        place[..LayerUniform::LAYOUT.size].copy_from_slice(bytemuck::bytes_of(&prepared.uniform));
    }
    let uniforms = gpu.uniforms(&bytes);
    Some(gpu.device.create_bind_group(&wgpu::BindGroupDescriptor {
        label: Some("layer"),
        layout: &pipelines.layer_uniform,
        entries: &[wgpu::BindGroupEntry {
            binding: 0,
            resource: uniforms.binding(LayerUniform::LAYOUT.size),
        }],
    }))
}

impl Prepared {
    /// One picture of `offscreen` on a target of its size.
    pub(super) fn filling(offscreen: &Offscreen, instance: &Instance) -> Self {
        let whole = PixelRect {
            x: 0,
            y: 0,
            width: offscreen.width,
            height: offscreen.height,
        };
        let mut prepared = Self::at(&instance.placement, whole, instance.opacity, whole);
        prepared.uniform.light = [0.0, 1.0, 0.0, 0.0];
        prepared
    }

    /// A face in space on a target that shows `region`.
    pub(super) fn face(face: &PlacedFace, region: PixelRect) -> Self {
        let mut prepared = Self::at(&face.placement, region, 1.0, region);
        prepared.uniform.light = narrow([face.light, 0.0, 0.0, 0.0]);
        prepared.filter = Filter::Face;
        prepared
    }

    /// `draw` on a target that shows `region`.
    pub(super) fn new(draw: &Draw, region: PixelRect) -> Self {
        Self::at(&draw.placement, draw.bounds, draw.opacity, region)
    }

    /// What lies at `placement`, within `bounds` of the canvas, on a target that shows `region`.
    fn at(placement: &Placement, bounds: PixelRect, opacity: f64, region: PixelRect) -> Self {
        // Moved to the target's origin in double precision: single would lose it on large canvases.
        let to_texel = moved(placement.to_texel, region);
        let to_region = moved(placement.to_region, region);
        let radius = placement.radius();
        let corners = match placement.corners.filter(|_| !placement.is_tilted()) {
            Some(corners) => grown(corners),
            None => corners_of(bounds),
        };
        let corners = corners.map(|corner| clip_space(corner, region));
        let [first, last] = placement
            .texels
            .map(|(column, line)| [column, line].map(texel));
        let uniform = LayerUniform {
            texel_u: narrow([to_texel.a, to_texel.c, to_texel.e, radius.0]),
            texel_v: narrow([to_texel.b, to_texel.d, to_texel.f, radius.1]),
            edge_s: narrow([to_region.a, to_region.c, to_region.e, placement.region.0]),
            edge_t: narrow([to_region.b, to_region.d, to_region.f, placement.region.1]),
            weight: narrow([to_texel.g, to_texel.h, to_texel.i, opacity]),
            corners_top: narrow([corners[0].0, corners[0].1, corners[1].0, corners[1].1]),
            corners_bottom: narrow([corners[2].0, corners[2].1, corners[3].0, corners[3].1]),
            texels: [first[0], first[1], last[0], last[1]],
            light: [0.0; 4],
        };
        let filter = if placement.is_tilted() {
            Filter::Tilted
        } else if placement.exact {
            Filter::Copy
        } else if radius == (1.0, 1.0) {
            Filter::Bilinear
        } else {
            Filter::Tent
        };
        Self { uniform, filter }
    }
}

/// `map` for coordinates that begin at the region's corner.
pub(super) fn moved(map: Homography, region: PixelRect) -> Homography {
    let (x, y) = (f64::from(region.x), f64::from(region.y));
    Homography {
        e: map.a * x + map.c * y + map.e,
        f: map.b * x + map.d * y + map.f,
        i: map.weight((x, y)),
        ..map
    }
}

/// A texel's column or line as the device counts them.
fn texel(at: i64) -> i32 {
    i32::try_from(at).unwrap_or(i32::MAX)
}

fn corners_of(rect: PixelRect) -> [(f64, f64); 4] {
    let [left, top] = [rect.x, rect.y].map(f64::from);
    let [right, bottom] = [rect.x + rect.width, rect.y + rect.height].map(f64::from);
    [(left, top), (right, top), (right, bottom), (left, bottom)]
}

/// Corners one canvas pixel further out: antialiased edges lie outside.
fn grown([a, b, c, d]: [(f64, f64); 4]) -> [(f64, f64); 4] {
    let (across, down) = (direction(a, b), direction(a, d));
    let out = |corner: (f64, f64), s: f64, t: f64| {
        (
            corner.0 + s * across.0 + t * down.0,
            corner.1 + s * across.1 + t * down.1,
        )
    };
    [
        out(a, -1.0, -1.0),
        out(b, 1.0, -1.0),
        out(c, 1.0, 1.0),
        out(d, -1.0, 1.0),
    ]
}

fn direction(from: (f64, f64), to: (f64, f64)) -> (f64, f64) {
    let (x, y) = (to.0 - from.0, to.1 - from.1);
    let length = libm::hypot(x, y).max(f64::MIN_POSITIVE);
    (x / length, y / length)
}

fn clip_space(corner: (f64, f64), region: PixelRect) -> (f64, f64) {
    (
        (corner.0 - f64::from(region.x)) / f64::from(region.width) * 2.0 - 1.0,
        1.0 - (corner.1 - f64::from(region.y)) / f64::from(region.height) * 2.0,
    )
}

#[expect(
    clippy::cast_possible_truncation,
    reason = "shaders compute in single precision"
)]
pub(super) fn narrow<const N: usize>(values: [f64; N]) -> [f32; N] {
    values.map(|value| value as f32)
}
