//! The timing of keyframes, custom animations and groups.

use super::Motion;
use crate::Curve;
use crate::fields::adapters::Array;
use crate::fields::animated::{Curves, ascending};
use crate::fields::names::{Choice, names};
use crate::fields::nested::Nested;
use crate::fields::numbers::{Number, Seconds};
use crate::fields::object::object;
use crate::fields::percentages::{Fraction, SecondsOrPercent};
use crate::fields::spelled::{ANGLE, NAME};
use crate::time::MediaTime;

const FRACTION: Number = Number {
    min: -100.0,
    max: 100.0,
    above: false,
};
const SCALE: Number = Number {
    min: 0.0,
    max: 100.0,
    above: false,
};
const ANIMATIONS: Array<Nested<CustomAnimation>> = Array {
    of: Nested::NEW,
    min: 0,
    max: 100,
};

names! {
    /// Predefined easing curves.
    CurveName {
        /// Constant speed.
        Linear = "linear";
        /// CSS `ease-in`.
        EaseIn = "ease_in";
        /// CSS `ease-out`.
        EaseOut = "ease_out";
        /// CSS `ease-in-out`.
        EaseInOut = "ease_in_out";
        /// Constant deceleration.
        QuadOut = "quad_out";
        /// Keeps the previous value, and jumps at the keyframe.
        Hold = "hold";
        /// Sinusoidal, slow at the start.
        SineIn = "sine_in";
        /// Sinusoidal, slow at the end.
        SineOut = "sine_out";
        /// Sinusoidal, slow at both ends.
        SineInOut = "sine_in_out";
        /// Quadratic, slow at the start.
        QuadIn = "quad_in";
        /// Quadratic, slow at both ends.
        QuadInOut = "quad_in_out";
        /// Cubic, slow at the start.
        CubicIn = "cubic_in";
        /// Cubic, slow at the end.
        CubicOut = "cubic_out";
        /// Cubic, slow at both ends.
        CubicInOut = "cubic_in_out";
        /// Quartic, slow at the start.
        QuartIn = "quart_in";
        /// Quartic, slow at the end.
        QuartOut = "quart_out";
        /// Quartic, slow at both ends.
        QuartInOut = "quart_in_out";
        /// Quintic, slow at the start.
        QuintIn = "quint_in";
        /// Quintic, slow at the end.
        QuintOut = "quint_out";
        /// Quintic, slow at both ends.
        QuintInOut = "quint_in_out";
        /// Exponential, slow at the start.
        ExpoIn = "expo_in";
        /// Exponential, slow at the end.
        ExpoOut = "expo_out";
        /// Exponential, slow at both ends.
        ExpoInOut = "expo_in_out";
        /// Circular, slow at the start.
        CircIn = "circ_in";
        /// Circular, slow at the end.
        CircOut = "circ_out";
        /// Circular, slow at both ends.
        CircInOut = "circ_in_out";
        /// Overshoots at the start.
        BackIn = "back_in";
        /// Overshoots at the end.
        BackOut = "back_out";
        /// Overshoots at both ends.
        BackInOut = "back_in_out";
        /// Oscillates at the start.
        ElasticIn = "elastic_in";
        /// Oscillates at the end.
        ElasticOut = "elastic_out";
        /// Oscillates at both ends.
        ElasticInOut = "elastic_in_out";
        /// Bounces at the start.
        BounceIn = "bounce_in";
        /// Bounces at the end.
        BounceOut = "bounce_out";
        /// Bounces at both ends.
        BounceInOut = "bounce_in_out";
    }

    /// How a group places its members.
    LayoutType {
        /// Next to each other.
        Stack = "stack";
    }

    /// The main axis of a stack.
    StackDirection {
        /// Left to right.
        Row = "row";
        /// Top to bottom.
        Column = "column";
    }

    /// Alignment on a stack's cross axis.
    StackAlign {
        /// Left or top edges.
        Start = "start";
        /// Centres.
        Center = "center";
        /// Right or bottom edges.
        End = "end";
    }
}

object! {
    /// The timing of a keyframe.
    KeyTime / KeyTimeGiven = "keyframe" {
        /// Seconds from the element's start, or a percentage of its duration such as `"100%"`. Ascending.
        time: MediaTime, required = SecondsOrPercent(Seconds::MOMENT);
        /// Easing from the previous keyframe to this one: a name, or Bézier control points `[x1, y1, x2, y2]`.
        easing: Curve, or "\"linear\"" = Curves;
        /// A percentage as a fraction, from which the timeline computes `time`.
        fraction ["time"]: f64, optional = Fraction;
    }

    /// Reusable animations, which a motion names in `custom`.
    CustomAnimations / CustomAnimationsGiven = "custom_animations" {
        /// Animations, at most 100.
        element: Vec<CustomAnimation>, or "[]" = ANIMATIONS;
        /// More animations. Both lists share one namespace, and apply to any element.
        text: Vec<CustomAnimation>, or "[]" = ANIMATIONS;
    }

    /// A named animation.
    CustomAnimation / CustomAnimationGiven = "custom_animation" {
        /// Unique name.
        name: String, required = NAME;
        /// Each property is interpolated between the keyframes that set it.
        keyframes: Vec<CustomKeyframe>, required = ascending(Nested::<CustomKeyframe>::NEW);
    }

    /// A keyframe of a custom animation.
    CustomKeyframe / CustomKeyframeGiven = "custom_keyframe" {
        /// Fraction of the motion's duration, 0 to 1, ascending.
        time: f64, required = Number::UNIT;
        /// Easing from the previous keyframe to this one.
        easing: Curve, or "\"linear\"" = Curves;
        /// Opacity factor, 0 to 1.
        opacity: f64, optional = Number::UNIT;
        /// Horizontal offset as a fraction of the canvas width.
        x: f64, optional = FRACTION;
        /// Vertical offset as a fraction of the canvas height.
        y: f64, optional = FRACTION;
        /// Scale factor, 0 to 100.
        scale: f64, optional = SCALE;
        /// Clockwise rotation in degrees.
        rotation: f64, optional = ANGLE;
    }

    /// Elements and groups that are transformed together.
    Group / GroupGiven = "group" {
        /// Unique among groups and elements.
        id: String, required = NAME;
        /// IDs of visual elements or groups. Each can be in one group.
        member_ids: Vec<String>, required = Array { of: NAME, min: 1, max: 500 };
        /// Centre of scaling and rotation, in fractions of the canvas. Defaults to the centre of the members.
        pivot: Point, optional = Nested::<Point>::NEW;
        /// Offset in fractions of the canvas.
        translate: Offset, or "{}" = Nested::<Offset>::NEW;
        /// Scale factor, 0 to 100.
        scale: f64, or "1" = SCALE;
        /// Clockwise rotation in degrees.
        rotation_degrees: f64, or "0" = ANGLE;
        /// Factor of each member's opacity, 0 to 1.
        opacity: f64, or "1" = Number::UNIT;
        /// Motions of the whole group, which lasts from its first member's start to its last member's end.
        animations: Vec<Motion>, or "[]" = Array { of: Nested::<Motion>::NEW, min: 0, max: 32 };
        /// Places the members, instead of their `x` and `y`.
        layout: StackLayout, optional = Nested::<StackLayout>::NEW;
    }

    /// A row or column of a group's members.
    StackLayout / StackLayoutGiven = "layout" {
        /// Layout type.
        kind ["type"]: LayoutType, or "\"stack\"" = Choice::<LayoutType>::NEW;
        /// Main axis.
        direction: StackDirection, or "\"column\"" = Choice::<StackDirection>::NEW;
        /// Space between members, as a fraction of the canvas along the main axis.
        gap: f64, or "0" = FRACTION;
        /// Which edge of the members, or their centre, is at `origin` on the cross axis.
        align: StackAlign, or "\"center\"" = Choice::<StackAlign>::NEW;
        /// The stack is centred here on its main axis, in fractions of the canvas.
        origin: Point, or "{\"x\": 0.5, \"y\": 0.5}" = Nested::<Point>::NEW;
    }

    /// A point in fractions of a width and a height.
    Point / PointGiven = "point" {
        /// Fraction of the width, from the left.
        x: f64, or "0.5" = FRACTION;
        /// Fraction of the height, from the top.
        y: f64, or "0.5" = FRACTION;
    }

    /// An offset in fractions of the canvas.
    Offset / OffsetGiven = "offset" {
        /// Fraction of the width, to the right.
        x: f64, or "0" = FRACTION;
        /// Fraction of the height, downwards.
        y: f64, or "0" = FRACTION;
    }
}

impl CustomAnimations {
    /// The element or text animation with that name.
    pub fn named(&self, name: &str) -> Option<&CustomAnimation> {
        self.element
            .iter()
            .chain(&self.text)
            .find(|animation| animation.name == name)
    }
}
