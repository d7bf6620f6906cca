//! Scenes for tests.

use framelane_types::Digest;

use framelane_composition::Rgba;
use framelane_timeline::scene::{Content, Homography, Layer, Node, Scene};

/// What moves everything by so many pixels.
pub(crate) fn shift(e: f64, f: f64) -> Homography {
    Homography {
        e,
        f,
        ..Homography::IDENTITY
    }
}

/// An opaque still that fills its box.
pub(crate) fn layer(size: (f64, f64), transform: Homography) -> Layer {
    let source = Digest([0; 32]);
    Layer {
        transform,
        ..Layer::plain(Content::still(source), size)
    }
}

/// `layers` over nothing.
pub(crate) fn scene((width, height): (u32, u32), layers: Vec<Layer>) -> Scene {
    Scene {
        width,
        height,
        background: Rgba::NOTHING,
        nodes: layers.into_iter().map(Node::Layer).collect(),
    }
}
