//! Earlier pictures of a layer, fainter and larger the older they are.

pub(crate) mod cpu;

use super::part;
use crate::Shader;
use crate::raster::Raster;
use crate::uniform::uniform;

/// Its module.
pub const SHADER: Shader = Shader {
    name: "trail",
    parts: &[
        part!("common/fullscreen.wgsl"),
        part!("common/sampling.wgsl"),
        part!("trail/trail.wgsl"),
    ],
    entries: &["vs_fullscreen", "fs_trail"],
    uniform: Trail::LAYOUT,
};

/// Earlier pictures that are read.
pub const COPIES: usize = 5;

uniform! {
    /// One pass.
    Trail {
        /// The last column and row that are read.
        last: [i32; 2],
        /// Unused.
        padding: [i32; 2],
        /// Of each earlier picture: how strong it is, and how large; the others are unused.
        copies: [[f32; 4]; COPIES],
    }
}

/// Each channel is the largest of the picture's and of the earlier ones', each times its strength and enlarged about the
/// middle by its size. `copies` are strengths and sizes.
pub(crate) fn draw(raster: &Raster, earlier: &[Raster], copies: &[(f64, f64)]) -> Raster {
    let centre = (
        f64::from(raster.width) / 2.0,
        f64::from(raster.height) / 2.0,
    );
    raster.drawn(|x, y| {
        #[expect(clippy::cast_precision_loss, reason = "a raster's side")]
        let at = (x as f64 + 0.5, y as f64 + 0.5);
        let copies = copies.iter().zip(earlier);
        copies.fold(raster.at(x, y), |color, (&(strength, size), earlier)| {
            let place = (
                centre.0 + (at.0 - centre.0) / size,
                centre.1 + (at.1 - centre.1) / size,
            );
            let before = earlier.between(place);
            std::array::from_fn(|n| color[n].max(strength * before[n]))
        })
    })
}
