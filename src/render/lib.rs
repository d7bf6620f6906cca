//! Drawing: a scene and its pictures in, pixels out. A scene is compiled to a [`graph`] of draws, which a
//! compositor carries out. The [`mod@reference`] draws scenes themselves, slowly and obviously; everything else
//! is held to it.

mod adapter;
mod backend;
mod cache;
pub mod change;
pub mod cpu;
mod damage;
pub mod geometry;
#[cfg(feature = "gpu")]
pub mod gpu;
pub mod graph;
mod icc;
pub mod image;
mod jpeg;
pub mod lut;
pub mod matte;
mod need;
mod nested;
pub mod occlusion;
pub mod offscreen;
pub mod overlay;
pub mod path;
mod pixels;
pub mod planar;
mod redact;
pub mod reference;
mod scanlines;
mod shape;
mod shown_size;
pub mod software;
mod stage;
#[cfg(test)]
mod testing;
pub mod text;
mod video_window;
pub mod waveform;
pub mod yuv;

pub use adapter::{Adapter, AdapterKind};
pub use backend::Backend;
pub use graph::Graph;
pub use nested::NestedScene;
pub use pixels::{i420_frame, rgba_frame};
pub use shape::{Shape, Spans};
pub use shown_size::shown_size;
pub use stage::Stage;
pub use stage::StillCache;
pub use video_window::video_window;

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use shaders::programs::table::Table;

use framelane_media::{Frame, MediaError};
use framelane_timeline::scene::Rect;

/// What one layer shows, as pixels. `pictures[n]` belongs to the scene's layer `n`.
#[derive(Debug, Clone)]
pub struct Picture {
    /// Equal ids mean equal pixels: textures are kept by it.
    pub id: u64,
    /// The pixels: I420 as decoded, or premultiplied RGBA.
    pub frame: Frame,
    /// Where the whole picture lies in the layer's box coordinates. For video and image the
    /// layer's `area`; for text, where its ink was drawn.
    pub area: Rect,
    /// What of it lies side by side in the pixels, bottom first: each part has its own `area`. Empty: it is one picture.
    pub parts: Vec<Part>,
    /// The layer's earlier pictures, the latest one first.
    pub earlier: Vec<Self>,
    /// The table that its colours are looked up in.
    pub table: Option<Arc<Table>>,
    /// The scene that it shows, if that is not drawn yet. `frame` then has no planes.
    pub nested: Option<Arc<NestedScene>>,
    /// The shape that it shows. `frame` then has no planes: [`Picture::pixels`] draws them.
    pub shape: Option<Arc<Shape>>,
    /// Replaces the layer's `part` if `frame` is a window of the source. It may extend beyond the frame.
    pub crop: Option<Rect>,
    /// Whether it is an SVG, which is rasterised for the size at which it is seen.
    pub is_vector: bool,
    /// The straight RGB of all its pixels from 0 to 1, if they are known to differ only in alpha.
    pub color: Option<[f64; 3]>,
}

/// A part of a picture that can move by itself.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Part {
    /// The character that it is of, in reading order; `None`: it belongs to all.
    pub unit: Option<usize>,
    /// Where it lies among the pixels.
    pub texels: PixelRect,
    /// Where it lies in the layer's box at rest.
    pub area: Rect,
    /// The middle of its character in the box.
    pub pivot: (f64, f64),
    /// How far above that its character ends, and how far below it the baseline lies.
    pub reach: (f64, f64),
    /// Whether its pixels already have the opacity of its characters.
    pub is_faded: bool,
    /// The unit that it moves with in each of the layer's splits.
    pub split_units: [Option<PartUnit>; framelane_timeline::scene::TextSplit::MAX],
}

/// The character, word or line that a part moves with.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct PartUnit {
    /// Its index in its split.
    index: usize,
    /// As [`Part::pivot`].
    pivot: (f64, f64),
    /// As [`Part::reach`].
    reach: (f64, f64),
    /// What a slide is clipped to. It contains all of the unit's ink.
    resting_box: Rect,
}

impl Picture {
    /// A picture without anything beside it.
    #[must_use]
    pub fn new(id: u64, frame: Frame, area: Rect) -> Self {
        Self {
            id,
            frame,
            area,
            parts: Vec::new(),
            earlier: Vec::new(),
            table: None,
            nested: None,
            shape: None,
            crop: None,
            is_vector: false,
            color: None,
        }
    }

    /// Its frame, with the raster of a shape.
    #[must_use]
    pub fn pixels(&self) -> &Frame {
        self.shape.as_deref().map_or(&self.frame, Shape::raster)
    }

    /// Whether its planes hold what its size promises.
    fn is_whole(&self) -> bool {
        self.shape.is_some() || pixels::is_whole(&self.frame)
    }

    /// Its id, and those of its earlier pictures.
    fn ids(&self) -> Vec<u64> {
        let earlier = self.earlier.iter().map(|picture| picture.id);
        std::iter::once(self.id).chain(earlier).collect()
    }

    /// Width and height of the pixels.
    fn texels(&self) -> (u32, u32) {
        (self.frame.width, self.frame.height)
    }
}

/// A rectangle of whole canvas pixels.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct PixelRect {
    /// Left column.
    pub x: u32,
    /// Top row.
    pub y: u32,
    /// Columns.
    pub width: u32,
    /// Rows.
    pub height: u32,
}

impl PixelRect {
    /// A rectangle at the origin.
    fn sized(width: u32, height: u32) -> Self {
        Self {
            x: 0,
            y: 0,
            width,
            height,
        }
    }

    fn size(self) -> (usize, usize) {
        (self.width as usize, self.height as usize)
    }

    /// Its position within `outer`, which contains it.
    fn offset_in(self, outer: Self) -> (usize, usize) {
        ((self.x - outer.x) as usize, (self.y - outer.y) as usize)
    }

    /// The smallest rectangle with even edges that contains it.
    fn even(self) -> Self {
        let (x, y) = (self.x & !1, self.y & !1);
        Self {
            x,
            y,
            width: yuv::even(self.x + self.width) - x,
            height: yuv::even(self.y + self.height) - y,
        }
    }

    /// The part within `other`, if there is one.
    fn cut(self, other: Self) -> Option<Self> {
        let (x, y) = (self.x.max(other.x), self.y.max(other.y));
        let right = (self.x + self.width).min(other.x + other.width);
        let bottom = (self.y + self.height).min(other.y + other.height);
        (x < right && y < bottom).then(|| Self {
            x,
            y,
            width: right - x,
            height: bottom - y,
        })
    }

    /// The least rectangle that holds both.
    fn union(self, other: Self) -> Self {
        let (x, y) = (self.x.min(other.x), self.y.min(other.y));
        Self {
            x,
            y,
            width: (self.x + self.width).max(other.x + other.width) - x,
            height: (self.y + self.height).max(other.y + other.height) - y,
        }
    }

    /// Whether they share a pixel.
    fn meets(self, other: Self) -> bool {
        self.cut(other).is_some()
    }
}

/// Waits for a frame that is being drawn. After an error the compositor must not be used any more.
pub type Unfinished = Box<dyn FnOnce() -> Result<Frame, RenderError> + Send>;

/// Draws. Not shared: one per worker, on the worker's own thread.
pub trait Compositor: Send {
    /// Draws a graph, blended in gamma space. `pictures` are those it was compiled with. The answer is
    /// premultiplied RGBA of the region's size.
    ///
    /// # Errors
    /// [`RenderError`] when the device is lost or out of memory.
    fn draw(&mut self, graph: &Graph, pictures: &[Picture]) -> Result<Frame, RenderError> {
        self.begin_rgba(graph, pictures)?()
    }

    /// Begins to draw the same over black, converted to I420 in `YuvColor::OUTPUT`, the last column and row
    /// doubled up to even size. Others can be begun before it is finished.
    ///
    /// # Errors
    /// As [`Compositor::draw`].
    fn begin_i420(
        &mut self,
        graph: &Graph,
        pictures: &[Picture],
    ) -> Result<Unfinished, RenderError>;

    /// [`Compositor::begin_i420`], in NV12 if that costs no more.
    ///
    /// # Errors
    /// As [`Compositor::draw`].
    fn begin_nv12(
        &mut self,
        graph: &Graph,
        pictures: &[Picture],
    ) -> Result<Unfinished, RenderError> {
        self.begin_i420(graph, pictures)
    }

    /// Begins to draw premultiplied RGBA. Others can be begun before it is finished.
    ///
    /// # Errors
    /// As [`Compositor::draw`].
    fn begin_rgba(
        &mut self,
        graph: &Graph,
        pictures: &[Picture],
    ) -> Result<Unfinished, RenderError>;

    /// [`Compositor::begin_i420`] at once.
    ///
    /// # Errors
    /// As [`Compositor::draw`].
    fn draw_i420(&mut self, graph: &Graph, pictures: &[Picture]) -> Result<Frame, RenderError> {
        self.begin_i420(graph, pictures)?()
    }

    /// What of it can change pixels: adapter, driver, backend.
    fn fingerprint(&self) -> String;

    /// Evicts all that it has cached of earlier frames.
    fn clear_caches(&mut self);

    /// The GPU traffic since the previous call.
    fn take_traffic(&mut self) -> GpuTraffic {
        GpuTraffic::default()
    }
}

/// The traffic between the host and a GPU.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct GpuTraffic {
    /// Queue submissions.
    pub submits: u64,
    /// Texels and uniforms that were uploaded.
    pub bytes_up: u64,
    /// Frames that were read back.
    pub bytes_down: u64,
    /// The frames that its codecs, or the software ones in their place, have processed.
    #[serde(default)]
    pub codec_frames: framelane_media::CodecFrames,
}

/// Why nothing was drawn.
#[derive(Debug, Clone, thiserror::Error)]
pub enum RenderError {
    /// No adapter of the wanted kind is there.
    #[error("no GPU adapter: {0}")]
    NoAdapter(String),
    /// The device went away.
    #[error("GPU device lost: {0}")]
    DeviceLost(String),
    /// It is larger than what can be drawn here.
    #[error("limit exceeded: {0}")]
    Limit(String),
    /// A font that was asked for cannot be used.
    #[error("invalid font: {0}")]
    Font(String),
    /// A font file of this machine cannot be read, or has changed.
    #[error("failed to load an installed font: {0}; restart the server")]
    FontFile(String),
    /// A picture file cannot be used.
    #[error("invalid input: {0}")]
    Picture(String),
    /// Video memory is exhausted, perhaps by other processes.
    #[error("the GPU is out of memory: {0}")]
    OutOfMemory(String),
}

impl From<RenderError> for MediaError {
    fn from(error: RenderError) -> Self {
        match error {
            RenderError::Limit(why) => Self::Limit(why),
            RenderError::Picture(why) => Self::Invalid(why),
            RenderError::NoAdapter(_)
            | RenderError::DeviceLost(_)
            | RenderError::OutOfMemory(_)
            | RenderError::Font(_)
            | RenderError::FontFile(_) => Self::Engine(error.to_string()),
        }
    }
}
