//! Draws one layer.

pub mod cpu;
pub mod warp;

use super::part;
use crate::Shader;
use crate::uniform::uniform;

/// Its module.
pub const SHADER: Shader = Shader {
    name: "composite",
    parts: &[
        part!("common/sampling.wgsl"),
        part!("composite/composite.wgsl"),
    ],
    entries: &[
        "vs_layer",
        "fs_copy",
        "fs_bilinear",
        "fs_tent",
        "fs_tilted",
        "fs_face",
    ],
    uniform: Layer::LAYOUT,
};

uniform! {
    /// One layer.
    Layer {
        /// Target pixel (x, y, 1) to texel coordinate u; then the tent's radius along u.
        texel_u: [f32; 4],
        /// The same for v.
        texel_v: [f32; 4],
        /// Target pixel to distance from the region's left edge; then the region's width.
        edge_s: [f32; 4],
        /// The same from the top edge; then the height.
        edge_t: [f32; 4],
        /// Target pixel to the weight that both are divided by; then the opacity, 0.0 to 1.0.
        weight: [f32; 4],
        /// Clip-space corners: top left, top right.
        corners_top: [f32; 4],
        /// Clip-space corners: bottom right, bottom left.
        corners_bottom: [f32; 4],
        /// First column and row that are read, then the last ones.
        texels: [i32; 4],
        /// First the part of a face's light that is left; then 1 if colours are not rounded; the others are unused.
        light: [f32; 4],
    }
}
