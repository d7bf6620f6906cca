//! What one frame shows, as pure data: the contract between deciding and drawing. Equal scenes draw equal
//! pixels.
//!
//! A scene names sources and texts by digest, never by their place in the composition: what is not
//! visible in a frame has no part in its scene.

mod graphics;
mod outline;
mod redaction;
mod text_units;
mod vector;

use std::sync::Arc;

use framelane_composition::Rgba;
use framelane_types::Digest;
pub use graphics::BaselineGrid;
pub use graphics::{Graphic, Stroke, TextOverrides, Wave};
pub use outline::subpaths;
pub use redaction::{HiddenRegion, Redactions};
use serde::{Deserialize, Serialize};
use shaders::catalogue::{Backdrop, Blend, MaskMode, Transition};
use shaders::clock::Clock;
pub use shaders::homography::Homography;
use shaders::pose::{Distortion, UnitPose};
use shaders::programs::frame::MaskShape;
use shaders::programs::ramp::Wipe;
use shaders::raster::Pass;
pub use text_units::TextSplit;

/// The longest side that every adapter takes as a texture.
const LONGEST_SIDE: f64 = 16_384.0;

/// One frame's picture, as instructions.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Scene {
    /// Canvas width in pixels.
    pub width: u32,
    /// Canvas height in pixels.
    pub height: u32,
    /// What lies under everything.
    pub background: Rgba,
    /// Back to front.
    pub nodes: Vec<Node>,
}

/// A frame's scene, with the element of each layer.
#[derive(Debug, Clone, PartialEq)]
pub struct Evaluated {
    /// What it shows.
    pub scene: Scene,
    /// The index of the element that each of the scene's layers is of; `None`: the picture under everything.
    pub elements: Vec<Option<usize>>,
}

impl Evaluated {
    /// Its layers with their elements. The layers of a nested scene follow the layer that shows it.
    pub fn all_layers(&self) -> Vec<(&Layer, Option<usize>)> {
        let mut all = Vec::new();
        for (layer, element) in self.scene.layers().zip(&self.elements) {
            all.push((layer, *element));
            all.extend(layer.nested.iter().flat_map(|nested| nested.all_layers()));
        }
        all
    }
}

/// Something that lies on the canvas.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[expect(
    clippy::large_enum_variant,
    reason = "nearly all are layers, and there are few of them"
)]
pub enum Node {
    /// One picture.
    Layer(Layer),
    /// Two pictures of which one follows or masks the other.
    Change(Change),
}

/// Two layers on their way from one to the other: each is drawn by itself, then both are mixed.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Change {
    /// How they are mixed.
    pub transition: &'static Transition,
    /// 0 is the first one alone, 1 the second.
    pub progress: f64,
    /// Progress per second, if a requested easing has shaped the progress.
    pub speed: Option<f64>,
    /// The time since it started, and its seed.
    pub clock: Clock,
    /// Its length in seconds.
    pub duration: f64,
    /// The part of the canvas that changes, in pixels.
    pub part: Rect,
    /// What leaves; `None`: nothing of it is seen.
    pub from: Option<Box<Layer>>,
    /// What comes.
    pub to: Option<Box<Layer>>,
    /// How the result mixes with what lies under it.
    pub blend: &'static Blend,
}

impl Node {
    /// Its layers, in the order of their pictures.
    pub fn layers(&self) -> impl Iterator<Item = &Layer> {
        let (one, change) = match self {
            Self::Layer(layer) => (Some(layer), None),
            Self::Change(change) => (None, Some(change)),
        };
        let both = change.into_iter().flat_map(Change::layers);
        one.into_iter().chain(both)
    }
}

impl Change {
    /// The mode, if it is no transition but an element, `from`, with its mask, `to`.
    pub fn mask_mode(&self) -> Option<MaskMode> {
        MaskMode::of(self.transition)
    }

    fn layers(&self) -> impl Iterator<Item = &Layer> {
        self.from.iter().chain(&self.to).map(AsRef::as_ref)
    }
}

impl Scene {
    /// Every layer, in the order of their pictures.
    pub fn layers(&self) -> impl Iterator<Item = &Layer> {
        self.nodes.iter().flat_map(Node::layers)
    }
}

/// One thing drawn. A layer has a *box* with its own coordinates: pixels, origin at the
/// box's top left corner, y down. `transform` takes box coordinates to the canvas.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Layer {
    /// What it shows.
    pub content: Content,
    /// The vector graphics of [`Content::Shape`].
    pub graphic: Option<Box<Graphic>>,
    /// The animated properties of [`Content::Text`].
    pub text_overrides: Option<TextOverrides>,
    /// Size of the box in pixels (before `transform`).
    pub size: (f64, f64),
    /// The part of the picture that is shown, with the whole picture from 0 to 1 on both axes.
    pub part: Rect,
    /// The same at earlier moments, the latest one first.
    pub earlier: Vec<Content>,
    /// The regions that are hidden in the frames that it [reads](Self::reads).
    pub redactions: Redactions,
    /// SHA-256 of the table that its colours are looked up in.
    pub table: Option<Digest>,
    /// Where each character of a text is on its way, in reading order. None: all are at rest.
    pub units: Vec<UnitPose>,
    /// A text's clipped characters, its words and its lines, in this order, while they move. `units` is then not empty.
    pub splits: Vec<TextSplit>,
    /// Where the middle of a band of light is on a text, from 0 at the left edge of its box to 1 at the right one.
    pub light: Option<f64>,
    /// Words of a text that look different, in order.
    pub marks: Vec<Mark>,
    /// What is done to that part before it is placed, at the size that it is seen in.
    pub passes: Vec<Pass>,
    /// Where that part lies in box coordinates. Larger than the box under `cover`: what is outside the box is not
    /// drawn. For text it is the box itself.
    pub area: Rect,
    /// How a camera moves over the picture within the box, once all that is done to it is done.
    pub camera: Camera,
    /// Whether the box cuts the content off. False for text.
    pub is_clipped: bool,
    /// What lies round it.
    pub decoration: Option<Decoration>,
    /// What motions do to its pixels after that.
    pub distortion: Option<Distortion>,
    /// Box to canvas.
    pub transform: Homography,
    /// Where it lies at rest, while something moves it: what is drawn by itself first is drawn for that place.
    pub rest: Option<Homography>,
    /// Pixels for each unit of the box, of text and of pictures that something is done to: what is enlarged stays
    /// sharp.
    pub detail: f64,
    /// Radius of the corners of a text's plate, in units of the box.
    pub corners: f64,
    /// 0–1.
    pub opacity: f64,
    /// How it mixes with what lies under it.
    pub blend: &'static Blend,
    /// The scene of [`Content::Scene`], which has its digest.
    #[serde(skip)]
    pub nested: Option<Arc<Evaluated>>,
    /// With it, the layer is only a mask, within which the canvas below is filtered.
    pub backdrop: Option<Backdrop>,
    /// Only the people in `content` and `earlier` are kept.
    pub removes_background: bool,
    /// It is an SVG or a cutout whose size or crop changes from frame to frame.
    pub is_resizing: bool,
    /// It is an SVG that nothing moves or pans, so later frames show the same part of it.
    pub is_fixed: bool,
    /// The part of the box that is drawn, if an SVG or a nested scene is magnified beyond its usual raster. It covers what
    /// the canvas shows.
    pub close_up: Option<Rect>,
}

/// What a camera sees of a picture in a box.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Camera {
    /// How much larger than at rest.
    pub zoom: f64,
    /// How far it looks past the middle, in widths and heights of the box.
    pub pan: (f64, f64),
}

impl Camera {
    /// It does not move.
    pub const STILL: Self = Self {
        zoom: 1.0,
        pan: (0.0, 0.0),
    };

    /// Where it sees what lies at `area` of a box of `size`.
    pub fn sees(&self, area: Rect, size: (f64, f64)) -> Rect {
        if *self == Self::STILL {
            return area;
        }
        let along = |at: f64, length: f64, pan: f64| {
            (at - length / 2.0 - pan * length) * self.zoom + length / 2.0
        };
        Rect {
            x: along(area.x, size.0, self.pan.0),
            y: along(area.y, size.1, self.pan.1),
            width: area.width * self.zoom,
            height: area.height * self.zoom,
        }
    }

    /// The area that it sees at `seen`.
    pub fn source_of(&self, seen: Rect, size: (f64, f64)) -> Rect {
        let inverse = Self {
            zoom: 1.0 / self.zoom,
            pan: (-self.pan.0 * self.zoom, -self.pan.1 * self.zoom),
        };
        inverse.sees(seen, size)
    }
}

/// Consecutive words of a text that look different from the others.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Mark {
    /// Index of the first one among the text's words, and the one after the last.
    pub words: (usize, usize),
    /// What they look like.
    pub look: WordLook,
}

/// What a word looks like.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct WordLook {
    /// Colour of its letters, or of their outline if they are hollow, if it is another one.
    pub fill: Option<Rgba>,
    /// What lies behind it.
    pub plate: Option<Plate>,
    /// Colour of the light round its letters.
    pub glow: Option<Rgba>,
    /// 0–1.
    pub opacity: f64,
    /// Its size against that at rest, from its middle.
    pub scale: f64,
    /// Pixels of the box between it and its place of rest: on in the direction in which the line is read, and down.
    pub shift: (f64, f64),
    /// Length along the line over which its movement blurs it, in pixels of the box.
    pub smear: f64,
}

impl Mark {
    /// Whether a word is one of them.
    #[must_use]
    pub fn holds(&self, word: usize) -> bool {
        (self.words.0..self.words.1).contains(&word)
    }
}

impl WordLook {
    /// Like all others.
    pub const PLAIN: Self = Self {
        fill: None,
        plate: None,
        glow: None,
        opacity: 1.0,
        scale: 1.0,
        shift: (0.0, 0.0),
        smear: 0.0,
    };

    /// Not there.
    pub const HIDDEN: Self = Self {
        opacity: 0.0,
        ..Self::PLAIN
    };

    /// Whether its letters are those of a plain word, but for their colour.
    #[must_use]
    pub fn is_in_place(&self) -> bool {
        let colors = Self {
            fill: None,
            plate: None,
            ..*self
        };
        colors == Self::PLAIN
    }
}

/// A rectangle behind a word.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Plate {
    /// Its colour.
    pub color: Rgba,
    /// Its size against the whole one.
    pub scale: f64,
}

impl Layer {
    /// The source frames before a frame that `remove_background` also reads.
    pub const MATTE_HISTORY: u64 = 2;

    /// All that it reads: `content`, `earlier`, and with `remove_background` the source frames before each.
    pub fn reads(&self) -> impl Iterator<Item = Content> {
        let history = if self.removes_background {
            Self::MATTE_HISTORY
        } else {
            0
        };
        let shown = self.earlier.iter().chain([&self.content]);
        shown.flat_map(move |content| {
            (0..=history).filter_map(move |age| self.before(*content, age))
        })
    }

    /// Width and height, in whole pixels, at which the whole picture is seen at rest: at most `most` pixels
    /// together.
    pub fn whole_size(&self, most: u64) -> (u32, u32) {
        let side = |length: f64, part: f64| (length / part.max(1e-6) * self.detail).max(1.0);
        let width = side(self.area.width, self.part.width);
        let height = side(self.area.height, self.part.height);
        #[expect(
            clippy::cast_precision_loss,
            reason = "a limit, which is no exact number"
        )]
        let most = most as f64;
        let scale = (most / (width * height)).sqrt().min(1.0);
        #[expect(
            clippy::cast_possible_truncation,
            clippy::cast_sign_loss,
            reason = "within limits, and no less than one"
        )]
        let whole = |length: f64| {
            let length = length * scale;
            let length = if scale < 1.0 {
                length.floor()
            } else {
                length.round()
            };
            length.clamp(1.0, LONGEST_SIDE) as u32
        };
        (whole(width), whole(height))
    }

    /// The canvas pixels per unit of the box that the lengths of its `distortion` refer to.
    pub fn distortion_scale(&self) -> f64 {
        /// Bounds the margin, and so the memory, of an element that is scaled far down.
        const MIN_SCALE: f64 = 0.25;
        let Homography { a, b, c, d, .. } = self.rest.unwrap_or(self.transform);
        (a * d - b * c).abs().sqrt().max(MIN_SCALE)
    }

    /// A picture that fills a box of `size` at the canvas's corner, and nothing else.
    pub fn plain(content: Content, size: (f64, f64)) -> Self {
        Self {
            content,
            graphic: None,
            text_overrides: None,
            size,
            part: Rect::UNIT,
            earlier: Vec::new(),
            redactions: Redactions::default(),
            table: None,
            units: Vec::new(),
            splits: Vec::new(),
            light: None,
            marks: Vec::new(),
            passes: Vec::new(),
            area: Rect {
                x: 0.0,
                y: 0.0,
                width: size.0,
                height: size.1,
            },
            camera: Camera::STILL,
            is_clipped: true,
            decoration: None,
            distortion: None,
            transform: Homography::IDENTITY,
            rest: None,
            detail: 1.0,
            corners: 0.0,
            opacity: 1.0,
            blend: Blend::NONE,
            nested: None,
            backdrop: None,
            removes_background: false,
            is_resizing: false,
            is_fixed: false,
            close_up: None,
        }
    }
}

/// What a layer shows.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Content {
    /// Frame `frame` (in presentation order) of a video.
    Video {
        /// SHA-256 of the file.
        source: Digest,
        /// Index in presentation order.
        frame: u64,
        /// SHA-256 of the regions that are hidden in this frame, which the layer's `redactions` have.
        redaction: Option<Digest>,
    },
    /// A still picture.
    Still {
        /// SHA-256 of the file.
        source: Digest,
        /// As for a video.
        redaction: Option<Digest>,
    },
    /// A text.
    Text {
        /// Of what is written and how, fonts included.
        text: Digest,
    },
    /// The layer's `graphic`.
    Shape,
    /// The layer's `nested` scene, composited in isolation.
    Scene {
        /// Of that scene.
        digest: Digest,
    },
}

impl Content {
    /// A frame of a video in which nothing is hidden.
    pub fn video(source: Digest, frame: u64) -> Self {
        Self::Video {
            source,
            frame,
            redaction: None,
        }
    }

    /// A still in which nothing is hidden.
    pub fn still(source: Digest) -> Self {
        Self::Still {
            source,
            redaction: None,
        }
    }
}

/// What lies round a layer's picture, in units of the box.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Decoration {
    /// Radius of the box's corners.
    pub radius: f64,
    /// Whether the box cuts off what is outside it, with its round corners.
    pub clips: bool,
    /// Width and colour of the border along the box's inner edge.
    pub border: Option<(f64, Rgba)>,
    /// Width and colour of an outline around the content's opaque parts.
    pub outline: Option<(f64, Rgba)>,
    /// What lies behind all that is drawn, in its shape.
    pub shadow: Option<Shadow>,
    /// What covers a part of all this.
    pub wipe: Option<Wipe>,
    /// The outline that replaces the box for clipping and the border.
    pub mask: Option<MaskShape>,
}

/// A shadow ends at so many standard deviations.
const SHADOW_REACH: f64 = 3.0;

impl Decoration {
    /// Nothing.
    pub const NONE: Self = Self {
        radius: 0.0,
        clips: false,
        border: None,
        outline: None,
        shadow: None,
        wipe: None,
        mask: None,
    };

    /// How far it reaches out of the box at most.
    #[must_use]
    pub fn reach(&self) -> f64 {
        let shadow = self.shadow.as_ref().map_or(0.0, |shadow| {
            shadow.reach() + shadow.offset.0.abs().max(shadow.offset.1.abs())
        });
        self.outline_reach() + shadow
    }

    /// The room that the outline needs around the content: its width, and a sample of its reduced blur beyond that.
    #[must_use]
    pub fn outline_reach(&self) -> f64 {
        self.outline.map_or(0.0, |(width, _)| 1.25 * width + 1.0)
    }
}

impl Shadow {
    /// How far its blur reaches.
    #[must_use]
    pub fn reach(&self) -> f64 {
        SHADOW_REACH * self.sigma
    }
}

/// A shadow, in units of the box.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Shadow {
    /// Its colour.
    pub color: Rgba,
    /// Standard deviation of its blur.
    pub sigma: f64,
    /// How far it lies to the right and below.
    pub offset: (f64, f64),
}

/// An axis-parallel rectangle, in pixels unless something else is said.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Rect {
    /// Left edge.
    pub x: f64,
    /// Top edge.
    pub y: f64,
    /// Width.
    pub width: f64,
    /// Height.
    pub height: f64,
}

impl Rect {
    /// From 0 to 1 on both axes.
    pub const UNIT: Self = Self {
        x: 0.0,
        y: 0.0,
        width: 1.0,
        height: 1.0,
    };

    /// What it shares with `other`, unless that is empty.
    pub fn intersection(self, other: Self) -> Option<Self> {
        let (x, y) = (self.x.max(other.x), self.y.max(other.y));
        let width = (self.x + self.width).min(other.x + other.width) - x;
        let height = (self.y + self.height).min(other.y + other.height) - y;
        (width > 0.0 && height > 0.0).then_some(Self {
            x,
            y,
            width,
            height,
        })
    }
}
