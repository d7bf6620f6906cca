//! Where an element that can be seen lies, and how it moves.

use shaders::catalogue;

use super::Z_INDEX;
use super::names::{Easing, MotionScope};
use crate::composition::fields::names::Choice;
use crate::composition::fields::nested::List;
use crate::composition::fields::numbers::{Bool, Number, Percent, Seconds};
use crate::composition::fields::object::object;
use crate::composition::fields::spelled::{ANGLE, COLOR, DISTANCE, EXTENT, FACTOR, POSITION};
use crate::composition::time::MediaTime;
use crate::composition::{Length, Rgba, Size};

object! {
    /// Where an element lies on the canvas, and how it moves there.
    Visual / VisualGiven = "visual" {
        /// Where the anchor lies, across.
        x: Length, or "\"50%\"" = POSITION;
        /// Where the anchor lies, down.
        y: Length, or "\"50%\"" = POSITION;
        /// Which point of the box is the anchor, across.
        x_anchor: Length, or "\"50%\"" = POSITION;
        /// Which point of the box is the anchor, down.
        y_anchor: Length, or "\"50%\"" = POSITION;
        /// Width of the box; that of text cannot be automatic.
        width: Size, or "\"100%\"" = EXTENT;
        /// Height of the box; that of text grows with its lines.
        height: Size, or "\"100%\"" = EXTENT;
        /// Width over height for an automatic axis.
        aspect_ratio: f64, optional = Number { min: 0.0, max: 1000.0, above: true };
        /// Turn about the anchor's x axis, in perspective: the top leans back.
        x_rotation: f64, or "0" = ANGLE;
        /// Turn about the anchor's y axis, in perspective: the right side goes back.
        y_rotation: f64, or "0" = ANGLE;
        /// Clockwise turn about the anchor.
        z_rotation: f64, or "0" = ANGLE;
        /// Width from the anchor, in percent.
        x_scale: f64, or "\"100%\"" = FACTOR;
        /// Height from the anchor, in percent.
        y_scale: f64, or "\"100%\"" = FACTOR;
        /// Mirrored left to right, within its box.
        flip_horizontal: bool, or "false" = Bool;
        /// Mirrored top to bottom, within its box.
        flip_vertical: bool, or "false" = Bool;
        /// Percent.
        opacity: f64, or "100" = Percent::FROM_ZERO;
        /// Higher lies above.
        z_index: i32, or "0" = Z_INDEX;
        /// How it mixes with what lies under it.
        blend_mode: &'static catalogue::Blend, or "\"none\"" = Choice::<&'static catalogue::Blend>::NEW;
        /// Cuts text off at its box. Pictures always end there.
        clip: bool, or "false" = Bool;
        /// A colour over all that is drawn of it, by the colour's own alpha.
        color_overlay: Rgba, optional = COLOR;
        /// Rounds the corners of the box; per cent are of its shorter side, as below.
        border_radius: Length, or "0" = DISTANCE;
        /// Colour of the border; without one there is none.
        border_color: Rgba, optional = COLOR;
        /// Width of the border, inside the box.
        border_width: Length, or "0" = DISTANCE;
        /// Colour of a shadow behind all that is drawn; without one there is none.
        shadow_color: Rgba, optional = COLOR;
        /// Softness of the shadow: twice the standard deviation of its blur.
        shadow_blur: Length, or "0" = DISTANCE;
        /// Offset of the shadow, across.
        shadow_x: Length, or "0" = POSITION;
        /// Offset of the shadow, down.
        shadow_y: Length, or "0" = POSITION;
        /// Movements.
        motion: Vec<Motion>, or "[]" = List::<Motion>::NEW;
    }

    /// A movement.
    Motion / MotionGiven = "motion" {
        /// What it looks like.
        kind ["type"]: &'static catalogue::Motion, required = Choice::<&'static catalogue::Motion>::NEW;
        /// When it begins, on the output's timeline. By default an entrance begins with its element, and an exit ends
        /// with it.
        time: MediaTime, optional = Seconds::MOMENT;
        /// How long it takes: by default a second, or as long as the element is there if that is less. A camera moves all
        /// the time.
        duration: MediaTime, optional = Seconds::LENGTH;
        /// Its course.
        easing: Easing, or "\"ease_in_out\"" = Choice::<Easing>::NEW;
        /// An exit instead of an entrance.
        reversed: bool, or "false" = Bool;
        /// What moves.
        scope: MotionScope, or "\"element\"" = Choice::<MotionScope>::NEW;
        /// Shifts time.
        delay: MediaTime, or "0" = Seconds::MOMENT;
        /// Repeats to the element's end.
        repeats ["loop"]: bool, or "false" = Bool;
    }
}
