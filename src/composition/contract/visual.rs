//! Where an element that can be seen lies, and how it moves.

use shaders::catalogue;
use shaders::programs::frame::MaskShape;

use super::Z_INDEX;
use super::flex::FlexItem;
use super::motion_blur::Exposure;
use super::names::MotionScope;
use super::shape::{BLUR, OffsetRotate};
use super::target::{MIDDLE, OrTarget};
use crate::fields::adapters::{Replaceable, Synonym};
use crate::fields::animated::Curves;
use crate::fields::names::Choice;
use crate::fields::nested::{Limited, List};
use crate::fields::numbers::{Bool, Number, Percent, Seconds};
use crate::fields::object::object;
use crate::fields::percentages::{Fraction, SecondsOrPercent};
use crate::fields::references::SIBLING_ID;
use crate::fields::spelled::{ANGLE, COLOR, DISTANCE, EXTENT, FACTOR, NAME, POSITION};
use crate::time::MediaTime;
use crate::{Curve, Length, Rgba, Size};

object! {
    /// Position, transform and compositing of a visual element.
    Visual / VisualGiven = "visual" {
        /// Horizontal position of the anchor point from the left edge, in pixels or percent of the canvas width, or that of a
        /// point on another element.
        x: Length, or "\"50%\"" = OrTarget(POSITION, MIDDLE);
        /// Vertical position of the anchor point from the top edge, in pixels or percent of the canvas height, or that of a
        /// point on another element.
        y: Length, or "\"50%\"" = OrTarget(POSITION, MIDDLE);
        /// Anchor point from the box's left edge, in pixels or percent of the box width.
        x_anchor: Length, or "\"50%\"" = POSITION;
        /// Anchor point from the box's top edge, in pixels or percent of the box height.
        y_anchor: Length, or "\"50%\"" = POSITION;
        /// Box width in pixels or percent of the canvas width. `"auto"` keeps the aspect ratio, or fits a text.
        width: Size, or "\"100%\"" = EXTENT;
        /// Box height in pixels or percent of the canvas height. `"auto"` keeps the aspect ratio, or fits the lines of
        /// a text.
        height: Size, or "\"100%\"" = EXTENT;
        /// Aspect ratio (width / height) used for an `"auto"` dimension. Defaults to that of the cropped source.
        aspect_ratio: f64, optional = Number { min: 0.0, max: 1000.0, above: true };
        /// 3D rotation around the horizontal axis through the anchor, in degrees. Positive values tilt the top away.
        x_rotation: f64, or "0" = ANGLE;
        /// 3D rotation around the vertical axis through the anchor, in degrees. Positive values tilt the right side
        /// away.
        y_rotation: f64, or "0" = ANGLE;
        /// Clockwise rotation around the anchor, in degrees.
        z_rotation: f64, or "0" = ANGLE;
        /// Horizontal scale around the anchor, in percent: 100 is the original size.
        x_scale: f64, or "\"100%\"" = FACTOR;
        /// Vertical scale around the anchor, in percent: 100 is the original size.
        y_scale: f64, or "\"100%\"" = FACTOR;
        /// Mirrors the content horizontally within its box. Its shadow and wipes keep their direction.
        flip_horizontal: bool, or "false" = Bool;
        /// Mirrors the content vertically in the same way.
        flip_vertical: bool, or "false" = Bool;
        /// Opacity in percent, 0 (transparent) to 100.
        opacity: f64, or "100" = Percent::FROM_ZERO;
        /// Stacking order: higher values are on top. At equal values, the element listed first is on top.
        z_index: i32, or "0" = Z_INDEX;
        /// Blend mode with the layers below.
        blend_mode: &'static catalogue::Blend, or "\"none\"" = Choice::<&'static catalogue::Blend>::NEW;
        /// Clips a text, a shape or the children of a `box` to the box. Video and images are always clipped.
        clip: bool, or "false" = Bool;
        /// Tint colour, in CSS notation. Its alpha sets the strength.
        color_overlay: Rgba, optional = COLOR;
        /// Corner radius, in pixels or percent of the box's shorter side. It rounds a contained video or image itself, unless
        /// that has a border or `letterbox`.
        border_radius: Length, or "0" = DISTANCE;
        /// Border colour, in CSS notation. It implies a `border_width` of 3.
        border_color: Rgba, optional = COLOR;
        /// Border width, in pixels or percent of the box's shorter side. The border is drawn inside the box. With
        /// `remove_background`, and neither `mask_shape` nor `border_radius`, it is an outline around the people.
        border_width: Length, or "0" = DISTANCE;
        /// Drop shadow colour, in CSS notation. Required for `shadow_blur`, `shadow_x` and `shadow_y` to
        /// apply.
        shadow_color: Rgba, optional = COLOR;
        /// Shadow blur radius (twice the Gaussian sigma), in pixels or percent of the box's shorter side.
        shadow_blur: Length, or "0" = DISTANCE;
        /// Shadow offset to the right, in pixels or percent of the box's shorter side.
        shadow_x: Length, or "0" = POSITION;
        /// Shadow offset downwards, in pixels or percent of the box's shorter side.
        shadow_y: Length, or "0" = POSITION;
        /// Entrance, exit, loop and Ken Burns animations. Multiple motions are combined.
        motion: Vec<Motion>, or "[]" = Limited(List::<Motion>::NEW, |limits| limits.stacked);
        /// `id` of a shape in the same list. The anchor point follows its outline, instead of `x` and `y`.
        offset_path: String, optional = SIBLING_ID;
        /// Position along `offset_path` in percent of its length, 0 to 100. Defaults to the shape's current trim end.
        offset_distance: f64, optional = Percent::FROM_ZERO;
        /// `auto` adds the direction of `offset_path` to `z_rotation`.
        offset_rotate: OffsetRotate, or "\"none\"" = Choice::<OffsetRotate>::NEW;
        /// Smears the element along its movement. It defaults to that of its scene, its box or the composition.
        motion_blur: f64, optional = Exposure;
        /// Masks the element to a shape in the largest centred square of its box. Border and shadow follow the mask.
        mask_shape: MaskShape, optional = Choice::<MaskShape>::NEW;
        /// `id` of a visual element in the same list that masks this one, and is not drawn itself.
        mask: String, optional = SIBLING_ID;
        /// Where the element shows: where its `mask` is opaque (`alpha`) or bright (`luminance`), or the opposite.
        mask_mode: catalogue::MaskMode, or "\"alpha\"" = Choice::<catalogue::MaskMode>::NEW;
        /// Scale around the anchor, in percent. It multiplies `x_scale` and `y_scale`.
        scale: f64, or "\"100%\"" = FACTOR;
        /// Blurs the finished element beyond its box, as CSS `filter: blur()`: the Gaussian sigma in pixels, 0 to 500, or in
        /// viewport units.
        filter_blur: f64, or "0" = BLUR;
        /// In a `morph` transition, it glides to the element with the same name in the other scene. Up to 255 characters; an
        /// empty name pairs nothing.
        morph_name: String, optional = Synonym { kind: NAME, spelling: "", meaning: None };
    } derived {
        /// Hosted dialect: `x` and `y` place the box's centre, and the anchor is only the pivot.
        is_centered: bool;
        /// The index of the element whose `mask` it is.
        masked_element: Option<usize>;
    } including {
        /// Its layout, if it is a box or in one.
        item: Option<FlexItem>;
    }

    /// An entrance, exit, loop or Ken Burns animation.
    Motion / MotionGiven = "motion" {
        /// Motion type. A motion has exactly one of `type`, `preset` and `custom`.
        kind ["type"]: &'static catalogue::Motion, implied =
            Replaceable(Choice::<&'static catalogue::Motion>::NEW, || catalogue::MOTIONS.first());
        /// Start time in seconds on the output timeline; from the element's start if that is relative or in a scene. By
        /// default an entrance starts with the element and an exit ends with it.
        time: MediaTime, optional = Seconds::MOMENT;
        /// Duration in seconds, or a percentage of the element's. Defaults to 1, or the element's duration if shorter. Ken
        /// Burns motions default to the element's duration. For `loop_*` types it is the period, 2 by default.
        duration: MediaTime, optional = SecondsOrPercent(Seconds::LENGTH);
        /// Easing curve: a name, or Bézier control points `[x1, y1, x2, y2]`. Types with their own curve, such as springs
        /// and most loops, ignore it.
        easing: Curve, or "\"ease_in_out\"" = Curves;
        /// Plays the motion as an exit instead of an entrance.
        reversed: bool, or "false" = Bool;
        /// Animates the whole element, or a text by character, word or line.
        scope: MotionScope, or "\"element\"" = Choice::<MotionScope>::NEW;
        /// Delay added to the start time, in seconds.
        delay: MediaTime, or "0" = Seconds::MOMENT;
        /// Repeats the motion until the element ends.
        repeats ["loop"]: bool, or "false" = Bool;
        /// The delay between characters, words or lines, as a fraction of the time of one. At 0 all
        /// move together, below 1 they overlap, at 1 each waits for the previous one. The default depends on the type.
        spacing: f64, optional = Number { min: 0.0, max: 10.0, above: false };
        /// A text animation preset, such as `typewriter`, or a motion type.
        preset: String, optional = NAME;
        /// The name of one of the composition's `custom_animations`.
        custom: String, optional = NAME;
        /// Zoom of a Ken Burns motion in percent, 0 to 300. Defaults to 20.
        amount: f64, optional = Number { min: 0.0, max: 300.0, above: false };
        /// A `duration` in percent, as a fraction.
        fraction ["duration"]: f64, optional = Fraction;
        /// How far a `slide_*` motion travels, in pixels or percent of the element's size in that direction. By default it
        /// clears the canvas. Requires `scope: "element"`.
        distance: Length, optional = DISTANCE;
        /// For a `slide_*` motion by character, word or line: each unit shows only inside its resting box, starts just
        /// outside it, and does not fade.
        clip: bool, or "false" = Bool;
    }
}

impl Visual {
    /// The horizontal and the vertical scale factor.
    pub fn scales(&self) -> (f64, f64) {
        (self.x_scale * self.scale, self.y_scale * self.scale)
    }
}

impl Motion {
    /// Its requested duration, if what it moves lasts for `length`.
    pub fn length(&self, length: MediaTime) -> Option<MediaTime> {
        let share = |fraction| length.times(fraction).max(MediaTime::from_nanos(1));
        self.duration.or(self.fraction.map(share))
    }
}
