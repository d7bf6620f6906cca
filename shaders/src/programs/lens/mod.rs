//! Colour channels that are seen at different places.

pub(crate) mod cpu;

use super::part;
use crate::Shader;
use crate::raster::Raster;
use crate::uniform::uniform;

/// Its module.
pub const SHADER: Shader = Shader {
    name: "lens",
    parts: &[
        part!("common/fullscreen.wgsl"),
        part!("common/sampling.wgsl"),
        part!("lens/lens.wgsl"),
    ],
    entries: &["vs_fullscreen", "fs_split"],
    uniform: Lens::LAYOUT,
};

uniform! {
    /// One pass.
    Lens {
        /// The last column and row that are read.
        last: [i32; 2],
        /// How far right of a pixel its red is found, and how far left its blue, in pixels.
        shift: f32,
        /// Unused.
        padding: f32,
    }
}

/// Red is taken from `shift` pixels to the right, blue from as far to the left.
pub(crate) fn split(raster: &Raster, shift: f64) -> Raster {
    raster.drawn(|x, y| {
        #[expect(clippy::cast_precision_loss, reason = "a raster's side")]
        let (across, down) = (x as f64 + 0.5, y as f64 + 0.5);
        let red = raster.between((across + shift, down));
        let blue = raster.between((across - shift, down));
        let green = raster.at(x, y);
        let alpha = red[3].max(green[3]).max(blue[3]);
        [red[0], green[1], blue[2], alpha]
    })
}
