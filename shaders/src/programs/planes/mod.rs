//! Conversions between the planes of decoders and encoders and RGBA.

pub mod cpu;

use super::part;
use crate::Shader;
use crate::uniform::uniform;

/// Planes of a decoded picture to RGBA.
pub const YUV_TO_RGB: Shader = Shader {
    name: "yuv_to_rgb",
    parts: &[
        part!("common/fullscreen.wgsl"),
        part!("planes/yuv_to_rgb.wgsl"),
    ],
    entries: &["vs_fullscreen", "fs_yuv_to_rgb"],
    uniform: YuvToRgb::LAYOUT,
};

/// The canvas to planes for the encoder.
pub const RGB_TO_YUV: Shader = Shader {
    name: "rgb_to_yuv",
    parts: &[part!("planes/rgb_to_yuv.wgsl")],
    entries: &["cs_rgb_to_yuv"],
    uniform: RgbToYuv::LAYOUT,
};

uniform! {
    /// The conversion to RGBA.
    YuvToRgb {
        /// (y, u, v, 1) to red.
        red: [f32; 4],
        /// (y, u, v, 1) to green.
        green: [f32; 4],
        /// (y, u, v, 1) to blue.
        blue: [f32; 4],
        /// Luma column and row of the first chroma sample.
        site: [f32; 2],
        /// Last column and row of the chroma planes.
        last: [i32; 2],
    }
}

uniform! {
    /// The conversion to planes.
    RgbToYuv {
        /// Last column and row of the canvas.
        last: [i32; 2],
        /// Blocks of 8×2 luma samples across and down.
        blocks: [u32; 2],
        /// Words in a luma row.
        luma_words: u32,
        /// Word at which U begins.
        u_start: u32,
        /// Word at which V begins. Equal to `u_start` for NV12.
        v_start: u32,
        /// Unused.
        padding: u32,
    }
}
