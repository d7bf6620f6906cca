//! The GPU's sampling shortcut: mip-mapped, with hardware filtering, and before the conversion to RGB.

use framelane_media::PixelFormat;
use framelane_timeline::YuvColor;
use framelane_timeline::scene::Homography;
use shaders::programs::reduce::{self, Reduce};
use wgpu::TextureUsages;

use super::GpuCompositor;
use super::draw::{moved, narrow};
use super::fullscreen::Variant;
use super::pipelines::CANVAS;
use super::pool::Image;
use super::textures::{conversion, v_channel};
use crate::geometry::Placement;
use crate::occlusion::is_opaque;
use crate::pixels::whole;
use crate::{Picture, PixelRect, RenderError};

/// The widest tent of one pass. Wider ones read a mip level, of which they still weigh four texels or more per axis.
const MAX_RADIUS: f64 = 4.0;

impl GpuCompositor {
    /// Resamples `picture` to the pixels of `rect` and changes `placement` to copy from the result. Returns `None`
    /// where the exact filter is as cheap, or the only one.
    pub(super) fn reduce(
        &mut self,
        picture: &Picture,
        placement: &mut Placement,
        rect: PixelRect,
        encoder: &mut wgpu::CommandEncoder,
    ) -> Result<Option<Image>, RenderError> {
        let is_yuv = is_opaque(&picture.frame) && picture.nested.is_none();
        let is_worthwhile = is_yuv || placement.radius().0.max(placement.radius().1) >= 1.5;
        if !self.shortcuts || !is_worthwhile || placement.is_tilted() || !picture.earlier.is_empty()
        {
            return Ok(None);
        }
        let mut level = self.textures.planes(&self.gpu, picture)?;
        let mut sampling = Placement {
            to_texel: moved(placement.to_texel, rect),
            ..placement.clone()
        };
        while sampling.density.0.max(sampling.density.1) > MAX_RADIUS {
            let (halving, size) = next_level(&mut sampling);
            level = vec![self.resample(picture, &level, &halving, size, encoder)?];
        }
        let image = self.resample(
            picture,
            &level,
            &sampling,
            (rect.width, rect.height),
            encoder,
        )?;
        placement.to_texel = Homography {
            e: -f64::from(rect.x),
            f: -f64::from(rect.y),
            ..Homography::IDENTITY
        };
        placement.texels = all_texels(image.size());
        placement.exact = true;
        Ok(Some(image))
    }

    fn resample(
        &self,
        picture: &Picture,
        level: &[Image],
        sampling: &Placement,
        size: (u32, u32),
        encoder: &mut wgpu::CommandEncoder,
    ) -> Result<Image, RenderError> {
        let color = match picture.frame.format {
            PixelFormat::I420(color) => color,
            PixelFormat::Rgba => YuvColor::OUTPUT,
        };
        let conversion = conversion(&picture.frame, color);
        let (map, radius, [first, last]) = (sampling.to_texel, sampling.radius(), sampling.texels);
        let (luma, chroma) = (level[0].size(), level[level.len() - 1].size());
        let params = Reduce {
            texel_u: narrow([map.a, map.c, map.e, radius.0]),
            texel_v: narrow([map.b, map.d, map.f, radius.1]),
            texels: [first.0, first.1, last.0, last.1].map(|texel| texel as f32),
            texel_size: [luma.0, luma.1, chroma.0, chroma.1].map(|side| 1.0 / side as f32),
            matrix: [conversion.red, conversion.green, conversion.blue],
            site: conversion.site,
            padding: [0.0; 2],
        };
        let pairs = |radius: f64| (radius - 1e-4).ceil();
        let (entry, textures) = if level.len() == 1 {
            ("fs_rgba", 1)
        } else {
            ("fs_planes", 3)
        };
        let mut constants = vec![("PAIRS_X", pairs(radius.0)), ("PAIRS_Y", pairs(radius.1))];
        constants.extend(level.get(2).map(v_channel));
        let variant = Variant {
            entry,
            textures,
            format: CANVAS,
            constants,
            has_sampler: true,
        };
        let program = self
            .pipelines
            .variants
            .get(&self.gpu, &reduce::SHADER, variant);
        let usage = TextureUsages::RENDER_ATTACHMENT | TextureUsages::TEXTURE_BINDING;
        let target = self.gpu.texture("reduced", size, CANVAS, usage)?;
        program.record(
            &self.gpu,
            encoder,
            &target,
            None,
            &params,
            &Vec::from_iter(level),
        );
        Ok(target)
    }
}

/// Moves `sampling` to the next mip level, and returns the sampling that creates that level and its size. A level
/// holds only the cropped part, and only the axes that need it are halved. Those get a margin of one texel, so
/// that the filter repeats the true edge and not an average.
fn next_level(sampling: &mut Placement) -> (Placement, (u32, u32)) {
    let [first, last] = sampling.texels;
    let [a, d] = [sampling.density.0, sampling.density.1]
        .map(|density| if density > MAX_RADIUS { 2.0 } else { 1.0 });
    let margin = |factor: f64| 2.0 * (factor - 1.0);
    let side = |texels: i64, factor: f64| {
        u32::try_from(whole((texels as f64 / factor).ceil() + margin(factor))).unwrap_or(1)
    };
    let size = (side(last.0 - first.0 + 1, a), side(last.1 - first.1 + 1, d));
    let (e, f) = (first.0 as f64 - margin(a), first.1 as f64 - margin(d));
    let halving = Placement {
        to_texel: Homography {
            a,
            d,
            e,
            f,
            ..Homography::IDENTITY
        },
        density: (1.0, 1.0),
        ..sampling.clone()
    };
    let into_level = Homography {
        a: 1.0 / a,
        d: 1.0 / d,
        e: -e / a,
        f: -f / d,
        ..Homography::IDENTITY
    };
    sampling.to_texel = sampling.to_texel.then(&into_level);
    sampling.density = (sampling.density.0 / a, sampling.density.1 / d);
    sampling.texels = all_texels(size);
    (halving, size)
}

fn all_texels((width, height): (u32, u32)) -> [(i64, i64); 2] {
    [(0, 0), (i64::from(width) - 1, i64::from(height) - 1)]
}
