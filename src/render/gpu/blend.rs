//! Layers that mix with what lies under them: drawn alone, then mixed with a copy of the target's touched rectangle.

use shaders::programs::blend::Blend;

use super::device::Gpu;
use super::draw::{self, Prepared};
use super::passes::Bench;
use super::pipelines::{CANVAS, Pipelines};
use super::pool::Image;
use crate::graph::Draw;
use crate::{PixelRect, RenderError, change};

/// Mixes `draw`, whose picture is `picture`, into `target`, which shows `region` of the canvas.
///
/// # Errors
/// [`RenderError::Limit`] when the device can't hold the touched rectangle.
pub(super) fn record(
    gpu: &Gpu,
    pipelines: &Pipelines,
    encoder: &mut wgpu::CommandEncoder,
    (target, region): (&Image, PixelRect),
    draw: &Draw,
    picture: Image,
) -> Result<(), RenderError> {
    let Some(touched) = draw.bounds.cut(region) else {
        return Ok(());
    };
    let texture = |label, usage| {
        let usage = usage | wgpu::TextureUsages::TEXTURE_BINDING;
        gpu.texture(label, (touched.width, touched.height), CANVAS, usage)
    };
    let layer = texture("layer", wgpu::TextureUsages::RENDER_ATTACHMENT)?;
    let nothing = wgpu::LoadOp::Clear(wgpu::Color::TRANSPARENT);
    let call = [(Prepared::new(draw, touched), picture)];
    draw::record(gpu, pipelines, encoder, &layer, nothing, &call);

    let (x, y) = (touched.x - region.x, touched.y - region.y);
    let backdrop = texture("backdrop", wgpu::TextureUsages::COPY_DST)?;
    let below = wgpu::TexelCopyTextureInfo {
        origin: wgpu::Origin3d { x, y, z: 0 },
        ..target.texture().as_image_copy()
    };
    let copy = backdrop.texture();
    encoder.copy_texture_to_texture(below, copy.as_image_copy(), copy.size());

    if let Some(filter) = &draw.backdrop {
        let mut bench = Bench {
            gpu,
            passes: pipelines.passes(gpu),
            encoder,
        };
        let filtered = bench.filter(filter, &[backdrop, layer])?;
        // Drawing would blend it with the canvas, so it is converted and copied.
        let result = texture(
            "filtered",
            wgpu::TextureUsages::RENDER_ATTACHMENT | wgpu::TextureUsages::COPY_SRC,
        )?;
        let call = change::at(touched).map(|placement| {
            (
                Prepared::new(
                    &Draw {
                        placement,
                        bounds: touched,
                        opacity: 1.0,
                        ..draw.clone()
                    },
                    touched,
                ),
                filtered,
            )
        });
        draw::record(gpu, pipelines, encoder, &result, nothing, call.as_slice());
        encoder.copy_texture_to_texture(
            result.texture().as_image_copy(),
            below,
            result.texture().size(),
        );
        return Ok(());
    }
    let column = |at: u32| i32::try_from(at).unwrap_or(i32::MAX);
    let params = Blend {
        origin: [column(x), column(y)],
        mode: draw.blend as u32,
        padding: 0,
    };
    let part = PixelRect { x, y, ..touched };
    let program = &pipelines.blend;
    program.record(
        gpu,
        encoder,
        target,
        Some(part),
        &params,
        &[&layer, &backdrop],
    );
    Ok(())
}
