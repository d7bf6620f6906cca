//! The corrections that checks name, and that a plan stores.

use serde::{Deserialize, Serialize};

/// The longer side of a canvas that takes the shape of a video, at most, in pixels.
pub(crate) const MAX_CANVAS_SIDE: u32 = 1280;

/// A change to a field that the request leaves to its default, or to a text's size. Numbers are element indices.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub(crate) enum Correction {
    /// For `source_cropped`, if the video is the only visual element.
    Canvas { width: u32, height: u32 },
    /// For `source_cropped` otherwise.
    Contain(usize),
    /// For an opaque image that would not fill its `mask_shape`.
    Cover(usize),
    /// For `box_clipped`.
    VisibleOverflow(usize),
    /// For `low_contrast`. The default is white, so black contrasts wherever that does not.
    BlackText(usize),
    /// For an opaque image or video as the element's mask.
    LuminanceMask(usize),
    /// For `text_off_canvas`.
    FontScale { element: usize, scale: f64 },
    /// For a background that would recede from footage as its text shrinks. In pixels.
    Padding { element: usize, x: f64, y: f64 },
    /// Only a record: the smallest font size of the caption pages that were shrunk in the timeline.
    PageSize { element: usize, font_size: f64 },
}
