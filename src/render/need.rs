//! How much of a device's memory drawing takes, known before anything is drawn. Pure.

use shaders::programs::blend::Mode;
use shaders::raster::Pass;

use super::change::{Changing, Mixed};
use super::graph::{Draw, Source};
use super::offscreen::Offscreen;
use super::{Picture, PixelRect};
use framelane_media::PixelFormat;

/// Bytes of a pixel of the canvas, and of what is mixed for it.
const CANVAS: u64 = 4;
/// Bytes of a pixel of a picture that is worked on.
const RASTER: u64 = 8;

impl Draw {
    /// The most bytes that this draw holds at one time: the textures of its pictures, and what they are worked on in.
    /// `pictures` are those that it was compiled with.
    #[must_use]
    pub fn bytes(&self, pictures: &[Picture]) -> u64 {
        // One that mixes with what lies under it is drawn alone, beside a copy of that.
        let mixed = match (self.blend, &self.backdrop) {
            (_, Some(filter)) => filter.peak_images() * RASTER / CANVAS * canvas(self.bounds),
            (Mode::Normal, None) => 0,
            _ => 2 * canvas(self.bounds),
        };
        let own = match &self.source {
            Source::Picture(index) => {
                let picture = pictures.get(*index);
                let textures = picture.map_or(0, |picture| {
                    texture(picture) + picture.earlier.iter().map(texture).sum::<u64>()
                });
                // Each stage reads what the one before has made.
                let stages = self.stages.iter().scan(0, |before, stage| {
                    let one = raster(stage);
                    let held = *before + one * textures_of(&stage.passes);
                    *before = one;
                    Some(held)
                });
                textures + stages.max().unwrap_or(0)
            }
            Source::Change(change) => {
                let Changing {
                    area,
                    from,
                    to,
                    mixed,
                    ..
                } = &**change;
                let sides = [from, to].into_iter().flatten();
                let sides = sides.map(|side| side.bytes(pictures) + canvas(*area));
                let result = match mixed {
                    // Two of its images are the sides.
                    Mixed::Filter(filter) => (filter.peak_images() - 2) * RASTER / CANVAS,
                    Mixed::Pixels(_) | Mixed::Faces(_) => 1,
                };
                sides.sum::<u64>() + result * canvas(self.bounds)
            }
        };
        own + mixed
    }

    /// Those of `pictures` that it shows.
    pub(crate) fn pictures<'a>(
        &self,
        pictures: &'a [Picture],
    ) -> impl Iterator<Item = &'a Picture> + use<'a> {
        self.layers()
            .into_iter()
            .filter_map(|layer| pictures.get(layer))
    }

    /// The layers whose pictures it shows, by index.
    #[must_use]
    pub fn layers(&self) -> Vec<usize> {
        match &self.source {
            Source::Picture(index) => vec![*index],
            Source::Change(change) => {
                let sides = [&change.from, &change.to].into_iter().flatten();
                sides.flat_map(Self::layers).collect()
            }
        }
    }
}

/// Rasters of a stage that passes hold together: at least what the last one has made and what the next one makes.
fn textures_of(passes: &[Pass]) -> u64 {
    let most = passes.iter().map(|pass| match pass {
        // What is blurred in one direction lies between.
        Pass::Blur { .. } | Pass::Sharpen { .. } | Pass::Box { .. } | Pass::Shadow(_) => 4,
        Pass::Trail { copies, before } => {
            2 + u64::try_from(copies.len()).unwrap_or(u64::MAX) + textures_of(before)
        }
        Pass::Filter {
            filter, history, ..
        } => filter.peak_images() + history.len() as u64,
        _ => 2,
    });
    most.max().unwrap_or(1)
}

fn texture(picture: &Picture) -> u64 {
    let pixels = u64::from(picture.frame.width) * u64::from(picture.frame.height);
    match picture.frame.format {
        // Its planes are converted.
        PixelFormat::I420(_) if picture.nested.is_none() => pixels * CANVAS + pixels / 2 * 3,
        PixelFormat::I420(_) | PixelFormat::Rgba => pixels * CANVAS,
    }
}

fn raster(stage: &Offscreen) -> u64 {
    u64::from(stage.width) * u64::from(stage.height) * RASTER
}

/// Bytes of a part of the canvas.
pub(super) fn canvas(area: PixelRect) -> u64 {
    u64::from(area.width) * u64::from(area.height) * CANVAS
}
