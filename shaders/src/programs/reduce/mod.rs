//! Resampling through the GPU's bilinear sampler, from RGBA or directly from Y, U and V.

use super::part;
use crate::Shader;
use crate::uniform::uniform;

/// Its module.
pub const SHADER: Shader = Shader {
    name: "reduce",
    parts: &[part!("common/fullscreen.wgsl"), part!("reduce/reduce.wgsl")],
    entries: &["vs_fullscreen", "fs_rgba", "fs_planes"],
    uniform: Reduce::LAYOUT,
};

uniform! {
    /// One pass.
    Reduce {
        /// Target pixel (x, y, 1) to texel coordinate u; then the tent's radius along u.
        texel_u: [f32; 4],
        /// The same for v.
        texel_v: [f32; 4],
        /// First readable column and row, then the last ones.
        texels: [f32; 4],
        /// Reciprocal width and height of the first plane, then of the chroma planes.
        texel_size: [f32; 4],
        /// (y, u, v, 1) to red, green and blue.
        matrix: [[f32; 4]; 3],
        /// Luma column and row of the first chroma sample.
        site: [f32; 2],
        /// Unused.
        padding: [f32; 2],
    }
}
