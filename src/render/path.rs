//! How a frame's pixels come about.

use framelane_types::Digest;
use serde::{Deserialize, Serialize};
use shaders::catalogue::Blend;

use super::geometry::place;
use framelane_timeline::scene::{Camera, Content, Node, Scene};

/// A way to a frame's pixels. All of them give the pixels that the scene means; the first that is open to
/// a frame costs least.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Path {
    /// The finished frame before, again.
    Same,
    /// The decoded planes of a source as they are.
    Copy,
    /// Video is scaled, placed and blended in Y, U and V.
    Planes,
    /// Every layer is drawn in RGB.
    Composite,
}

impl Path {
    /// All of them.
    pub const ALL: [Self; 4] = [Self::Same, Self::Copy, Self::Planes, Self::Composite];

    /// Its name in metrics.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Same => "same",
            Self::Copy => "copy",
            Self::Planes => "planes",
            Self::Composite => "composite",
        }
    }
}

/// How many frames went each way.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct PathCounts([u64; 4]);

impl PathCounts {
    /// Counts a frame.
    pub fn add(&mut self, path: Path) {
        for (count, way) in self.0.iter_mut().zip(Path::ALL) {
            *count += u64::from(way == path);
        }
    }

    /// Frames that went by each path.
    pub fn iter(self) -> impl Iterator<Item = (Path, u64)> {
        Path::ALL.into_iter().zip(self.0)
    }
}

/// The topmost node that hides everything below it by copying its picture, texel for pixel, onto the
/// whole canvas: the output can begin with its planes. `planes` gives the size of a video whose planes are
/// in the output's format.
#[must_use]
pub fn base(scene: &Scene, planes: impl Fn(Digest) -> Option<(u32, u32)>) -> Option<usize> {
    let canvas = (scene.width, scene.height);
    if !canvas.0.is_multiple_of(2) || !canvas.1.is_multiple_of(2) {
        return None;
    }
    let base = scene.nodes.iter().rposition(|node| {
        let Node::Layer(layer) = node else {
            return false;
        };
        let Content::Video { source, .. } = layer.content else {
            return false;
        };
        layer.opacity >= 1.0
            && layer.blend == Blend::NONE
            && layer.passes.is_empty()
            && !layer.removes_background
            && !layer.content.is_redacted()
            && layer.camera == Camera::STILL
            && layer.decoration.is_none()
            && layer.distortion.is_none()
            && planes(source) == Some(canvas)
            && place(layer, canvas, &layer.area).is_some_and(|placement| {
                placement.exact
                    && placement.to_texel.e == 0.0
                    && placement.to_texel.f == 0.0
                    && placement.region == (f64::from(canvas.0), f64::from(canvas.1))
            })
    })?;
    // What mixes with the base's colours has to read them.
    let above = scene.nodes.get(base + 1..).unwrap_or_default();
    let covers = |node: &Node| match node {
        Node::Layer(layer) => layer.blend == Blend::NONE && layer.backdrop.is_none(),
        Node::Change(change) => change.blend == Blend::NONE,
    };
    above.iter().all(covers).then_some(base)
}

#[cfg(test)]
mod tests {
    use shaders::catalogue::BLENDS;

    use super::*;
    use crate::testing::{layer, scene, shift};
    use framelane_timeline::scene::Layer;

    const CLIP: Digest = Digest([1; 32]);

    fn clip(x: f64, opacity: f64) -> Layer {
        Layer {
            content: Content::video(CLIP, 0),
            opacity,
            ..layer((20.0, 10.0), shift(x, 0.0))
        }
    }

    fn found(height: u32, layers: Vec<Layer>, size: Option<(u32, u32)>) -> Option<usize> {
        let scene = scene((20, height), layers);
        base(&scene, |source| size.filter(|_| source == CLIP))
    }

    #[test]
    fn only_an_opaque_copy_of_the_whole_canvas_is_a_base() {
        let whole = || clip(0.0, 1.0);
        assert_eq!(found(10, vec![whole()], Some((20, 10))), Some(0));
        assert_eq!(found(10, vec![whole(), whole()], Some((20, 10))), Some(1));
        assert_eq!(found(12, vec![whole()], Some((20, 10))), None);
        assert_eq!(found(10, vec![whole()], None), None);
        assert_eq!(found(10, vec![whole()], Some((40, 20))), None);
        assert_eq!(found(10, vec![clip(1.0, 1.0)], Some((20, 10))), None);
        for blend in BLENDS {
            let is_base = (blend == Blend::NONE).then_some(0);
            let mixed = Layer {
                blend,
                ..clip(2.0, 1.0)
            };
            assert_eq!(found(10, vec![whole(), mixed], Some((20, 10))), is_base);
            let mixed = Layer { blend, ..whole() };
            assert_eq!(found(10, vec![mixed], Some((20, 10))), is_base);
        }
        let cutout = Layer {
            removes_background: true,
            ..whole()
        };
        assert_eq!(found(10, vec![whole(), cutout], Some((20, 10))), Some(0));
        let redacted = Layer {
            content: Content::Video {
                source: CLIP,
                frame: 0,
                redaction: Some(Digest([2; 32])),
            },
            ..whole()
        };
        assert_eq!(found(10, vec![redacted], Some((20, 10))), None);
        let faint = vec![whole(), clip(0.0, 0.5)];
        assert_eq!(found(10, faint, Some((20, 10))), Some(0));
    }
}
