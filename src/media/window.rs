//! A request for part of a video frame, at the resolution at which it is drawn.

/// A rectangle of an upright frame and the pixels that it is resampled to.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Window {
    /// The horizontal axis.
    pub columns: WindowAxis,
    /// The vertical axis.
    pub rows: WindowAxis,
}

/// One axis of a [`Window`]. The whole frame spans 0 to 1, whatever its resolution.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct WindowAxis {
    /// Output pixels, at least one.
    pub pixels: u32,
    /// The leading edge of the first output pixel and the trailing edge of the last.
    pub edges: [f64; 2],
    /// The range that the filter may read. Its edges repeat.
    pub crop: [f64; 2],
}
