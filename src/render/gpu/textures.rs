//! Pictures as textures: uploaded once while they are shown from frame to frame, decoded planes turned
//! to RGBA on the way.

use std::collections::{BTreeMap, BTreeSet};

use shaders::programs::planes::{YUV_TO_RGB, YuvToRgb};
use wgpu::{TextureFormat, TextureUsages};

use super::device::Gpu;
use super::fullscreen::Variant;
use super::pipelines::{CANVAS, Pipelines};
use super::pool::Image;
use crate::pixels::{has_planes, is_whole, plane_size};
use crate::yuv::rgb_matrix;
use crate::{Picture, RenderError};
use framelane_media::{Frame, PixelFormat};
use framelane_timeline::YuvColor;

/// Textures by picture ID.
#[derive(Debug, Default)]
pub(super) struct Textures {
    /// RGBA, or Y, U and V.
    uploads: BTreeMap<u64, Vec<Image>>,
    /// Video as RGBA.
    converted: BTreeMap<u64, Image>,
    /// Nested scenes that are drawn.
    pub(super) scenes: BTreeMap<u64, Image>,
}

impl Textures {
    /// Evicts all but the pictures with these IDs.
    pub(super) fn retain(&mut self, ids: &BTreeSet<u64>) {
        self.uploads.retain(|id, _| ids.contains(id));
        self.converted.retain(|id, _| ids.contains(id));
        self.scenes.retain(|id, _| ids.contains(id));
    }

    /// Evicts all but `max_bytes` of nested scenes, which cost most to create again. Returns the remaining bytes.
    pub(super) fn shrink(&mut self, max_bytes: u64) -> u64 {
        self.uploads.clear();
        self.converted.clear();
        let mut bytes = 0;
        self.scenes.retain(|_, image| {
            let fits = bytes + image.bytes() <= max_bytes;
            if fits {
                bytes += image.bytes();
            }
            fits
        });
        bytes
    }

    /// `picture` without conversion: one RGBA texture, or Y, U and V.
    pub(super) fn planes(
        &mut self,
        gpu: &Gpu,
        picture: &Picture,
    ) -> Result<Vec<Image>, RenderError> {
        if let Some(scene) = self.scenes.get(&picture.id) {
            return Ok(vec![scene.clone()]);
        }
        if let Some(planes) = self.uploads.get(&picture.id) {
            planes.iter().for_each(|plane| gpu.hold(plane));
            return Ok(planes.clone());
        }
        let planes = upload(gpu, picture.pixels())?;
        self.uploads.insert(picture.id, planes.clone());
        Ok(planes)
    }

    /// The texture of `picture`, made if it isn't there; conversions are recorded in
    /// `encoder`.
    pub(super) fn image(
        &mut self,
        gpu: &Gpu,
        pipelines: &Pipelines,
        encoder: &mut wgpu::CommandEncoder,
        picture: &Picture,
    ) -> Result<Image, RenderError> {
        if let Some(image) = self.converted.get(&picture.id) {
            return Ok(image.clone());
        }
        let frame = &picture.frame;
        let planes = self.planes(gpu, picture)?;
        let ([y, u, v], PixelFormat::I420(color)) = (&planes[..], frame.format) else {
            return Ok(planes[0].clone());
        };
        let usage = TextureUsages::TEXTURE_BINDING | TextureUsages::RENDER_ATTACHMENT;
        let target = gpu.texture("picture", picture.texels(), CANVAS, usage)?;
        let variant = Variant {
            entry: "fs_yuv_to_rgb",
            textures: 3,
            format: CANVAS,
            constants: vec![v_channel(v)],
            has_sampler: false,
        };
        let program = pipelines.variants.get(gpu, &YUV_TO_RGB, variant);
        program.record(
            gpu,
            encoder,
            &target,
            None,
            &conversion(frame, color),
            &[y, u, v],
        );
        self.converted.insert(picture.id, target.clone());
        Ok(target)
    }
}

/// The planes of `frame` as textures. The chroma of NV12 is one texture, which serves as U and as V.
pub(super) fn upload(gpu: &Gpu, frame: &Frame) -> Result<Vec<Image>, RenderError> {
    let plane = |n: usize, format: TextureFormat| {
        let plane = &frame.planes[n];
        let stride = u32::try_from(plane.stride).map_err(|_| {
            RenderError::Limit(format!("a stride of {} bytes is too large", plane.stride))
        })?;
        gpu.written(
            "picture",
            plane_size(frame, n),
            format,
            (&plane.data, stride),
        )
    };
    match frame.format {
        PixelFormat::I420(_) if has_planes(frame, &[1, 2]) => {
            let chroma = plane(1, TextureFormat::Rg8Unorm)?;
            Ok(vec![
                plane(0, TextureFormat::R8Unorm)?,
                chroma.clone(),
                chroma,
            ])
        }
        _ if !is_whole(frame) => Err(RenderError::Picture("truncated frame buffer".to_owned())),
        PixelFormat::I420(_) => (0..3).map(|n| plane(n, TextureFormat::R8Unorm)).collect(),
        PixelFormat::Rgba => Ok(vec![plane(0, TextureFormat::Rgba8Unorm)?]),
    }
}

/// The pipeline constant that selects V in the texture `v`.
pub(super) fn v_channel(v: &Image) -> (&'static str, f64) {
    let is_interleaved = v.texture().format() == TextureFormat::Rg8Unorm;
    ("V_CHANNEL", f64::from(is_interleaved))
}

/// The linear map from samples (0–1) to RGB, with range and matrix folded into it.
pub(super) fn conversion(frame: &Frame, color: YuvColor) -> YuvToRgb {
    let [red, green, blue] =
        rgb_matrix(color).map(|[y, u, v, offset]| [y * 255.0, u * 255.0, v * 255.0, offset]);
    let (width, height) = plane_size(frame, 1);
    let last = |length: u32| i32::try_from(length).unwrap_or(i32::MAX) - 1;
    YuvToRgb {
        red,
        green,
        blue,
        site: [if color.centered_chroma { 0.5 } else { 0.0 }, 0.5],
        last: [last(width), last(height)],
    }
}
