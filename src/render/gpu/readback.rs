//! Finished pixels back to memory: rows unpadded, or converted to planes on the device.

use bytes::Bytes;
use shaders::programs::planes::RgbToYuv;

use super::device::Gpu;
use super::pipelines::Pipelines;
use super::pool::Image;
use crate::pixels::{index, rgba_frame};
use crate::yuv::even;
use crate::{RenderError, Unfinished};
use framelane_media::{Frame, PixelFormat, Plane};
use framelane_timeline::YuvColor;

/// Luma samples a shader invocation converts across; rows are padded to whole blocks.
const BLOCK: u32 = 8;
/// Invocations across and down in a workgroup.
const GROUP: u32 = 8;

/// The layout of U and V.
#[derive(Debug, Clone, Copy)]
pub(super) enum Chroma {
    /// I420.
    Planar,
    /// NV12.
    Interleaved,
}

/// Copies `target` out as premultiplied RGBA.
pub(super) fn rgba(
    gpu: &Gpu,
    mut encoder: wgpu::CommandEncoder,
    target: &Image,
) -> Result<Unfinished, RenderError> {
    let (width, height) = target.size();
    let stride = (width * 4).next_multiple_of(wgpu::COPY_BYTES_PER_ROW_ALIGNMENT);
    let size = u64::from(stride) * u64::from(height);
    let usage = wgpu::BufferUsages::COPY_DST | wgpu::BufferUsages::MAP_READ;
    let staging = gpu.buffer("staging", size, usage);
    encoder.copy_texture_to_buffer(
        target.texture().as_image_copy(),
        wgpu::TexelCopyBufferInfo {
            buffer: &staging,
            layout: wgpu::TexelCopyBufferLayout {
                offset: 0,
                bytes_per_row: Some(stride),
                rows_per_image: Some(height),
            },
        },
        target.texture().size(),
    );
    let read = gpu.submit(encoder, staging, move |bytes| {
        let row = index(width) * 4;
        let mut pixels = Vec::with_capacity(row * index(height));
        for line in bytes.chunks_exact(index(stride)) {
            pixels.extend_from_slice(&line[..row]);
        }
        rgba_frame(width, height, pixels)
    })?;
    Ok(Box::new(read))
}

/// Converts `target` to 4:2:0 of even size and copies the planes out.
pub(super) fn yuv(
    gpu: &Gpu,
    pipelines: &Pipelines,
    mut encoder: wgpu::CommandEncoder,
    target: &Image,
    layout: Chroma,
) -> Result<Unfinished, RenderError> {
    let (columns, rows) = target.size();
    let (width, height) = (even(columns), even(rows));
    let luma_stride = width.next_multiple_of(BLOCK);
    let luma = luma_stride * height;
    let chroma = luma / 4;
    let size = u64::from(luma) + 2 * u64::from(chroma);
    let last = |length: u32| i32::try_from(length).unwrap_or(i32::MAX) - 1;
    let blocks = [luma_stride / BLOCK, height / 2];
    let params = RgbToYuv {
        last: [last(columns), last(rows)],
        blocks,
        luma_words: luma_stride / 4,
        u_start: luma / 4,
        v_start: match layout {
            Chroma::Planar => (luma + chroma) / 4,
            Chroma::Interleaved => luma / 4,
        },
        padding: 0,
    };
    let params = bytemuck::bytes_of(&params);
    let uniforms = gpu.uniforms(params);
    let usage = wgpu::BufferUsages::STORAGE | wgpu::BufferUsages::COPY_SRC;
    let planes = gpu.buffer("planes", size, usage);
    let usage = wgpu::BufferUsages::COPY_DST | wgpu::BufferUsages::MAP_READ;
    let staging = gpu.buffer("staging", size, usage);
    let group = gpu.device.create_bind_group(&wgpu::BindGroupDescriptor {
        label: Some("canvas"),
        layout: &pipelines.canvas_planes,
        entries: &[
            wgpu::BindGroupEntry {
                binding: 0,
                resource: uniforms.binding(params.len()),
            },
            wgpu::BindGroupEntry {
                binding: 1,
                resource: wgpu::BindingResource::TextureView(target.view()),
            },
            wgpu::BindGroupEntry {
                binding: 2,
                resource: planes.as_entire_binding(),
            },
        ],
    });
    {
        let mut pass = encoder.begin_compute_pass(&wgpu::ComputePassDescriptor {
            label: Some("rgb_to_yuv"),
            timestamp_writes: None,
        });
        pass.set_pipeline(&pipelines.rgb_to_yuv);
        pass.set_bind_group(0, &group, &[]);
        pass.dispatch_workgroups(blocks[0].div_ceil(GROUP), blocks[1].div_ceil(GROUP), 1);
    }
    encoder.copy_buffer_to_buffer(&planes, 0, &staging, 0, size);
    let (luma, chroma) = (index(luma), index(chroma));
    let read = gpu.submit(encoder, staging, move |bytes| {
        let data = Bytes::copy_from_slice(bytes);
        let plane = |from: usize, length: usize, stride: u32| Plane {
            data: data.slice(from..from + length),
            stride: index(stride),
        };
        Frame {
            width,
            height,
            format: PixelFormat::I420(YuvColor::OUTPUT),
            planes: match layout {
                Chroma::Interleaved => vec![
                    plane(0, luma, luma_stride),
                    plane(luma, 2 * chroma, luma_stride),
                ],
                Chroma::Planar => vec![
                    plane(0, luma, luma_stride),
                    plane(luma, chroma, luma_stride / 2),
                    plane(luma + chroma, chroma, luma_stride / 2),
                ],
            },
        }
    })?;
    Ok(Box::new(read))
}
