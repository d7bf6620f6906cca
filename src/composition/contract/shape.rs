//! The shape element and gradients.

use serde::{Deserialize, Serialize};

use super::Aspect;
use super::{Common, Point, Visual};
use crate::fields::adapters::{Anything, Array, Replaceable, Synonym};
use crate::fields::animated::{Curves, ascending};
use crate::fields::css::Viewport;
use crate::fields::graphics::{Coordinate, Fills, Paths, QrText};
use crate::fields::names::{Choice, names};
use crate::fields::nested::Nested;
use crate::fields::numbers::{Bool, Number, Seconds};
use crate::fields::object::{Change, object};
use crate::fields::spelled::{ANGLE, COLOR};
use crate::generated_path::{MAX_POINTS, PathFit};
use crate::path_data::MAX_COORDINATE;
use crate::time::MediaTime;
use crate::{Curve, Length, PathData, Rgba};

/// The largest sigma of `filter_blur` and `backdrop_blur`.
pub(super) const MAX_BLUR: f64 = 500.0;
pub(super) const BLUR: Viewport<Number> = Viewport(Number {
    min: 0.0,
    max: MAX_BLUR,
    above: false,
});

names! {
    /// A figure that needs no path.
    Primitive {
        /// The box.
        Rectangle = "rectangle";
        /// The ellipse in the box.
        Ellipse = "ellipse";
        /// A horizontal line.
        Line = "line";
    }

    /// The end of a stroke or dash.
    LineCap {
        /// Ends at the end point.
        Butt = "butt";
        /// A half circle.
        Round = "round";
        /// A half square.
        Square = "square";
    }

    /// The corner of a stroke.
    LineJoin {
        /// Pointed.
        Miter = "miter";
        /// Rounded.
        Round = "round";
        /// Cut off.
        Bevel = "bevel";
    }

    /// The rule that decides what is inside a path.
    FillRule {
        /// Points that the path winds around.
        NonZero = "nonzero";
        /// Points with an odd number of crossings to the outside.
        EvenOdd = "evenodd";
    }

    /// The rotation of an element that follows a shape's outline.
    OffsetRotate {
        /// Its own.
        None = "none";
        /// Its own, plus the angle of the tangent.
        Auto = "auto";
    }

    /// The geometry of a gradient.
    GradientKind {
        /// Along a line.
        Linear = "linear";
        /// In circles around a centre.
        Radial = "radial";
    }
}

/// The ellipse at which a radial gradient ends.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct RadialGeometry {
    /// Its centre in the box.
    pub center: (Length, Length),
    /// Its size.
    pub size: RadialSize,
}

/// The size of a radial gradient, as in CSS.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub enum RadialSize {
    /// The horizontal and the vertical radius.
    Radii(Length, Length),
    /// Up to a side or a corner of the box.
    Reaching {
        /// A circle instead of an ellipse.
        is_circle: bool,
        /// The closest instead of the farthest.
        is_closest: bool,
        /// A corner instead of a side.
        is_corner: bool,
    },
}

/// The paint inside a shape.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum Fill {
    /// One colour; transparent for `"none"`.
    Solid(Rgba),
    /// A gradient over the box.
    Gradient(Gradient),
}

pub(super) const STROKE_WIDTH: Viewport<Number> = Viewport(Number {
    min: 0.0,
    max: 10_000.0,
    above: false,
});

object! {
    /// A filled or stroked vector path.
    Shape / ShapeGiven = "shape", tagged {
        /// SVG path data of up to 65,536 bytes, in view box units. A shape has one of `path`, `shape`, `points` and `qr`.
        path: PathData, implied = Replaceable(Paths, || PathData::new("M0 0H100V100H0Z").ok());
        /// `[x, y, width, height]`: the region of the path's coordinates that is stretched onto the box. With `points` it
        /// has no default.
        view_box: Vec<f64>, or "[0, 0, 100, 100]" = Array { of: Coordinate, min: 4, max: 4 };
        /// Fill: a CSS colour, `"none"`, a gradient object or a CSS gradient. With a backdrop filter it defaults to none.
        fill: Fill, or "\"#ffffff\"" = Fills;
        /// Stroke colour in CSS notation, or `"none"`.
        stroke: Rgba, optional = Synonym { kind: COLOR, spelling: "none", meaning: None };
        /// Stroke width, 0 to 10,000: in view box units with `path`, otherwise in pixels or viewport
        /// units, such as `"0.5vmin"`.
        stroke_width: f64, or "1" = STROKE_WIDTH;
        /// Shape of the ends of strokes and dashes.
        stroke_linecap: LineCap, or "\"butt\"" = Choice::<LineCap>::NEW;
        /// Shape of the stroke's corners. The miter limit is 4.
        stroke_linejoin: LineJoin, or "\"miter\"" = Choice::<LineJoin>::NEW;
        /// Up to 16 alternating dash and gap lengths, in the unit of `stroke_width`. A list of odd length is repeated.
        stroke_dash: Vec<f64>, or "[]" =
            Array { of: Viewport(Number { min: 0.0, max: MAX_COORDINATE, above: false }), min: 0, max: 16 };
        /// Radius of the corners between straight lines, 0 to 1 times half the box's shorter side.
        corner_radius: f64, or "0" = Number::UNIT;
        /// The part of the path that is stroked. The fill is not trimmed.
        trim: Trim, or "{}" = Nested::<Trim>::NEW;
        /// Animates `trim`. Values are held before the first keyframe and after the last.
        trim_keyframes: Vec<TrimKeyframe>, optional = ascending(Nested::<TrimKeyframe>::NEW);
        /// Not supported: animate `trim`, or fade between two shapes.
        path_keyframes: bool, optional = Anything, unsupported;
        /// Which parts of a path that overlaps itself are filled, as in SVG. With `evenodd`, inner subpaths are holes.
        fill_rule: FillRule, or "\"nonzero\"" = Choice::<FillRule>::NEW;
        /// A figure that fills the box, instead of `path`. A `line` runs from left to right through its middle.
        primitive ["shape"]: Primitive, optional = Choice::<Primitive>::NEW;
        /// Up to 5,000 points, each with an `x` and a `y`, that are joined by straight lines, instead of `path`. Fewer than two draw nothing.
        points: Vec<Vertex>, optional = Array { of: Nested::<Vertex>::NEW, min: 0, max: MAX_POINTS };
        /// Text of up to 500 bytes that is drawn as a QR code, instead of `path`. `fill` then defaults to black.
        qr: String, optional = QrText;
        /// Blurs what is below the shape: the Gaussian sigma in pixels, 0 to 500, or in viewport units.
        backdrop_blur: f64, or "0" = BLUR;
        /// Pixelates what is below the shape: the cell size in pixels, 0 to 500, or in viewport units.
        backdrop_pixelate: f64, or "0" = BLUR;
    } derived {
        /// Set once validation has converted `points` or `qr` to `path`, which empties `points`.
        path_fit: Option<PathFit>;
    } including {
        /// Its timing.
        common: Common [Change::required("duration")];
        /// Its position.
        visual: Visual;
    }

    /// A point of a polyline.
    Vertex / VertexGiven = "vertex" {
        /// Horizontal coordinate: any number, growing to the right.
        x: f64, required = Coordinate;
        /// Vertical coordinate: any number, growing downwards.
        y: f64, required = Coordinate;
        /// Starts a new subpath: no line leads to this point.
        gap: bool, or "false" = Bool;
    }

    /// The stroked part of a path.
    Trim / TrimGiven = "trim" {
        /// Start as a fraction of the path's length, 0 to 1.
        start: f64, or "0" = Number::UNIT;
        /// End as a fraction of the path's length, `start` to 1.
        end: f64, or "1" = Number::UNIT;
    }

    /// The trim at one time.
    TrimKeyframe / TrimKeyframeGiven = "trim_keyframe" {
        /// Time in seconds on the output timeline; from the element's start if that is relative or in a scene. Times
        /// must ascend.
        time: MediaTime, required = Seconds::MOMENT;
        /// Start as a fraction of the path's length, 0 to 1.
        start: f64, optional = Number::UNIT;
        /// End as a fraction of the path's length, 0 to 1.
        end: f64, optional = Number::UNIT;
        /// Easing curve from the previous keyframe to this one.
        easing: Curve, or "\"linear\"" = Curves;
    }

    /// A colour gradient.
    Gradient / GradientGiven = "gradient" {
        /// Gradient type. A radial gradient is circular and ends at the box's farthest corner.
        kind: GradientKind, or "\"linear\"" = Choice::<GradientKind>::NEW;
        /// Direction of a linear gradient in CSS degrees: 0 is upwards, 90 to the right.
        angle: f64, or "180" = ANGLE;
        /// Centre of a radial gradient: `x` and `y` as fractions of the box.
        center: Point, or "{\"x\": 0.5, \"y\": 0.5}" = Nested::<Point>::NEW;
        /// 2 to 64 colour stops, in order of offset.
        stops: Vec<GradientStop>, required = Array { of: Nested::<GradientStop>::NEW, min: 2, max: 64 };
    } derived {
        /// CSS `to top right` and the like: `angle` applies to a square, which is stretched onto the box.
        is_diagonal: bool;
        /// The geometry of a CSS `radial-gradient()`, which replaces `center`.
        radial: Option<RadialGeometry>;
    }

    /// A colour of a gradient.
    GradientStop / GradientStopGiven = "gradient_stop" {
        /// Position along the gradient: 0 is its start and 1 its end. Stops may lie beyond both, from −100 to 100.
        offset: f64, required = Number { min: -100.0, max: 100.0, above: false };
        /// Colour in CSS notation.
        color: Rgba, required = COLOR;
    }
}

impl Shape {
    pub(crate) fn has_backdrop(&self) -> bool {
        self.backdrop_blur > 0.0
            || self.backdrop_pixelate > 0.0
            || self.common.animates(&[Aspect::Backdrop])
    }

    /// Whether its outline is computed for the size of its box, so that strokes are in pixels.
    pub fn is_in_pixels(&self) -> bool {
        self.primitive.is_some() || self.path_fit.is_some()
    }

    /// The outline of `points` or `qr` in a box of `size`.
    pub fn fitted_path(&self, size: (f64, f64)) -> Option<PathData> {
        Some(self.path.placed(self.path_fit?.area(size)))
    }

    /// How far a stroke reaches beyond the path.
    pub fn half_stroke(&self) -> f64 {
        let is_keyframed = self
            .common
            .keyframes
            .as_ref()
            .is_some_and(|keys| keys.stroke.is_some());
        if self.stroke.is_some() || is_keyframed {
            self.stroke_width / 2.0
        } else {
            0.0
        }
    }

    /// `view_box`, which has four numbers after validation.
    pub fn view(&self) -> [f64; 4] {
        self.view_box
            .first_chunk()
            .copied()
            .unwrap_or([0.0, 0.0, 1.0, 1.0])
    }

    /// Left, top, right and bottom of the path with half its stroke, as fractions of the view box. A stroke in
    /// pixels is left out.
    pub fn extent(&self) -> [f64; 4] {
        let ([x, y, width, height], [left, top, right, bottom]) = (self.view(), self.path.bounds);
        let half = if self.is_in_pixels() {
            0.0
        } else {
            self.half_stroke()
        };
        [
            (left - half - x) / width,
            (top - half - y) / height,
            (right + half - x) / width,
            (bottom + half - y) / height,
        ]
    }
}
